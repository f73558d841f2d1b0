#pragma once

#include "grid/credits/inf-pair-sync.h"

/**
 * InfAccountReader:
 *
 * Adds up a submitter's records with all other members, which are in the DHT. That takes two reads
 * for each member. So in a larger grid, only three nodes read them, and share the sum with all of
 * the submitter's hosts. These *accountants* are the first replicas of the key `account/SUBMITTER`.
 */
typedef struct _InfAccountReader InfAccountReader;

/**
 * InfAccountSum:
 * @elsewhere_ucredits: the submitter's earnings, minus its payments and vouchers to all hosts but
 *   the one that asks
 * @misses_income: whether a record of earnings was unreadable, so that the sum may be too low
 */
typedef struct
{
  gint64 elsewhere_ucredits;
  gboolean misses_income;
} InfAccountSum;

/* @sum: (nullable): %NULL if most records are unreadable, or most accountants have no sum */
typedef void (*InfAccountSumFunc) (const InfAccountSum *sum, gpointer user_data);

InfAccountReader *inf_account_reader_new (InfMembership *membership, InfDht *dht, InfLinks *links);
void inf_account_reader_stop (InfAccountReader *reader);

void inf_account_reader_sum (InfAccountReader *reader, const InfPeerId *payer, guint32 max_age_ms,
                             InfAccountSumFunc func, gpointer user_data);
