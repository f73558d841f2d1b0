#pragma once

#include "discovery/identity/inf-grid.h"
#include "grid/lease/inf-lease.h"

#define INF_PAIR_KEY_PREFIX "account/"
/* This many leases with the largest vouchers fit in one DHT value. */
#define INF_PAIR_MAX_LEASES 160

/* If a host has not billed a lease this long after it expired, the unused part of its voucher is no
 * longer reserved. */
#define INF_PAIR_BILL_TIMEOUT_US (7 * G_TIME_SPAN_DAY)

/* A payer and a host in one grid. */
typedef struct
{
  InfGridId grid;
  InfPublicKey payer;
  InfPeerId host;
} InfPair;

/**
 * InfRunningTotal:
 * @open: (element-type guint64): the numbers of the leases that had not ended, in ascending order
 *
 * The payer's signed statement of all that it has paid the host. It covers the leases numbered up
 * to @last_number, except the @open ones.
 */
typedef struct
{
  InfPair pair;
  guint64 amount_ucredits;
  guint64 last_number;
  GPtrArray *open;
} InfRunningTotal;

/**
 * InfPairLease:
 * @voucher: (nullable): the payer's highest voucher, for @prepaid_ucredits
 * @served_ucredits: the host's bill, or the cost so far; at most @prepaid_ucredits
 * @expires_unix_us: when an open lease ends at the latest, according to the host
 */
typedef struct
{
  guint64 number;
  GBytes *voucher;
  guint64 prepaid_ucredits;
  guint64 served_ucredits;
  gboolean is_open;
  gint64 expires_unix_us;
} InfPairLease;

/**
 * InfPairRecord:
 * @signed_total: (nullable): %NULL until the payer has signed one
 * @leases: (element-type InfPairLease): those that @total does not cover, in ascending order
 * @total: the content of @signed_total, or zero
 *
 * All that a payer has paid or promised one host. The host publishes it in the DHT. It needs no
 * trust, because the payer's signatures cover every amount, and no lease can count twice.
 */
typedef struct
{
  InfPair pair;
  GBytes *signed_total;
  GPtrArray *leases;

  InfRunningTotal *total;
} InfPairRecord;

/**
 * InfPairSums:
 * @paid_ucredits: the running total and the bills of ended leases
 * @reserved_ucredits: the vouchers of open leases
 * @accrued_ucredits: the part of @reserved_ucredits that has been served
 */
typedef struct
{
  guint64 paid_ucredits;
  guint64 reserved_ucredits;
  guint64 accrued_ucredits;
  guint n_ended;
} InfPairSums;

extern const InfRecordType inf_pair_record_type, inf_pair_lease_type;

InfPair inf_pair_of_lease (const InfGridId *grid, const InfLeaseTerms *terms);
void inf_pair_make_lease_id (const InfPair *pair, guint64 number,
                             guint8 ret_id[INF_LEASE_ID_SIZE_BYTES]);
char *inf_pair_make_key (const InfPeerId *payer, const InfPeerId *host);

gboolean inf_running_total_covers (const InfRunningTotal *total, guint64 number);
int inf_running_total_compare (const InfRunningTotal *a, const InfRunningTotal *b);

InfPairRecord *inf_pair_record_new (const InfPair *pair);
gboolean inf_pair_record_verify (const InfPairRecord *record, const InfGridId *grid,
                                 const InfPeerId *host, GError **error);
void inf_pair_record_release_overdue (InfPairRecord *record, gint64 now_unix_us);
InfPairSums inf_pair_record_sum (const InfPairRecord *record);
gint64 inf_pair_sums_get_owed (const InfPairSums *sums);
GBytes *inf_pair_record_sign_total (const InfPairRecord *record, const InfKeypair *payer);
InfPairRecord *inf_pair_record_apply_total (const InfPairRecord *record, GBytes *signed_total,
                                            GError **error);
gboolean inf_pair_record_rank (const InfGridId *grid, const char *key, const InfPeerId *writer,
                               GBytes *value, gint64 *ret_rank, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPairRecord, inf_record_unref)
