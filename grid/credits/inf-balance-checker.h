#pragma once

#include "grid/credits/inf-pair-sync.h"

/* The running time that a host serves a submitter, in total, while the DHT has no answer. */
#define INF_UNCHECKED_CREDIT_S 300

/**
 * InfBalanceChecker:
 *
 * Decides for a host whether a submitter can pay. It gets the sum of the submitter's other records
 * from an #InfAccountReader, caches it, and adds the host's own record from the ledger.
 */
typedef struct _InfBalanceChecker InfBalanceChecker;

typedef enum
{
  INF_BALANCE_ACCEPTED,
  INF_BALANCE_PENDING,
  INF_BALANCE_REFUSED,
} InfBalanceVerdict;

InfBalanceChecker *inf_balance_checker_new (InfLedger *ledger, InfMembership *membership,
                                            InfDht *dht, InfLinks *links);
InfBalanceChecker *inf_balance_checker_ref (InfBalanceChecker *checker);
void inf_balance_checker_unref (InfBalanceChecker *checker);
void inf_balance_checker_stop (InfBalanceChecker *checker);

InfBalanceVerdict inf_balance_checker_poll (InfBalanceChecker *checker, const InfPeerId *payer,
                                            guint64 price_ucredits, gboolean is_new_lease,
                                            GError **error);
gboolean inf_balance_checker_has_answer (InfBalanceChecker *checker, const InfPeerId *payer);
void inf_balance_checker_wait (InfBalanceChecker *checker, GSourceOnceFunc func,
                               gpointer user_data);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfBalanceChecker, inf_balance_checker_unref)
