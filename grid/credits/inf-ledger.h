#pragma once

#include "grid/credits/inf-pair-record.h"
#include "libinfinity/views/inf-credits-view.h"

#include <glib.h>

typedef struct _InfLedger InfLedger;

#define INF_LEDGER_MAX_HISTORY 1000

/**
 * InfLedgerEscrow:
 * @lease_id: the lease, 16 bytes
 * @job_id: the job, 16 bytes
 * @host: the lease's host
 * @number: the lease's number; 0 in listings
 * @amount_ucredits: set aside (asked for, or held now)
 * @signed_ucredits: the highest voucher that may have been sent; ignored by inf_ledger_escrow()
 * @lease: (nullable): the lease's bytes, kept for settling after a restart
 * @name: (nullable): the job's name, for the statement
 * @array_id: (nullable): the array under which the statement lists a batch; %NULL in listings
 * @price_ucredits: the rate per second, for checking the bill; 0 in listings
 * @listed_job: only in listings: the decoded @array_id, or else @job_id
 *
 * Credits set aside for one lease, on the client's side.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  InfPeerId host;
  guint64 number;
  guint64 amount_ucredits;
  guint64 signed_ucredits;
  GBytes *lease;
  const char *name;
  const char *array_id;
  guint64 price_ucredits;
  guint8 listed_job[INF_JOB_ID_SIZE_BYTES];
} InfLedgerEscrow;

/**
 * InfLedgerClaim:
 * @voucher: (nullable): a verified voucher
 * @prepaid_ucredits: the amount of @voucher, or 0
 * @served_ucredits: the cost of the running time so far
 * @name: (nullable): the program's name, for the statement
 * @expires_unix_us: from the lease's current terms
 *
 * The progress of a lease on its host.
 */
typedef struct
{
  GBytes *voucher;
  guint64 prepaid_ucredits;
  guint64 served_ucredits;
  const char *name;
  gint64 expires_unix_us;
} InfLedgerClaim;

/**
 * InfLedgerCheck:
 * @elsewhere_ucredits: the submitter's earnings, minus its payments and vouchers to other hosts
 * @served_ucredits: the cost of all running time that this host had served it until then
 *
 * The result of a host's last successful balance check of one submitter.
 */
typedef struct
{
  gint64 elsewhere_ucredits;
  guint64 served_ucredits;
} InfLedgerCheck;

/* A lease that is settled here, and whose host has not confirmed closing it. */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfPeerId host;
} InfLedgerSettlement;

/* A lease whose host billed clearly more time than had passed. */
typedef struct
{
  gint64 billed_us;
  gint64 age_us;
} InfOverbill;

/* The income from one lease, and the time when it ended. */
typedef struct
{
  gint64 time_unix_us;
  guint64 amount_ucredits;
} InfEarning;

/**
 * InfLedgerAccrual:
 * @is_income: whether this node is the host
 * @amount_ucredits: the cost of the running time up to @time_us, which is monotonic
 * @rate_ucredits: the price per second while the program runs, otherwise 0
 * @limit_ucredits: the amount that vouchers cover, at which the cost stops rising
 *
 * The cost so far of a lease that is not settled yet. A host measures the time itself, so its
 * income rises at the rate. An expense is what the job shows: it rises only with the host's
 * reports.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  gboolean is_income;
  guint64 amount_ucredits;
  guint64 rate_ucredits;
  guint64 limit_ucredits;
  gint64 time_us;
} InfLedgerAccrual;

/* The part of a transaction that one other node paid (positive) or was paid (negative). */
typedef struct
{
  InfPeerId peer;
  gint64 amount_ucredits;
  guint n_leases;
} InfTransactionShare;

/**
 * InfTransaction:
 * @number: the number of its last entry
 * @name: (nullable): the name of the job, or of the program of a hosted job
 * @amount_ucredits: the change of the balance, including the running leases of a submitted job
 * @balance_ucredits: the balance afterward, without unsettled leases
 * @is_pending: whether a submitted job has unsettled leases
 * @shares: (element-type InfTransactionShare): one for each other node
 *
 * The sum of all entries of one submitted job, of one hosted job, of one grant, or of the
 * corrections for one node.
 */
typedef struct
{
  guint64 number;
  InfTransactionKind kind;
  gboolean is_income;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  char *name;
  gint64 time_unix_us;
  gint64 amount_ucredits;
  gint64 balance_ucredits;
  gint64 reserved_ucredits;
  gboolean is_pending;
  GArray *shares;
} InfTransaction;

/**
 * InfLedgerChanged:
 *
 * Called when entries were added, or a lease started or stopped running. It must not change the
 * ledger.
 */
typedef void (*InfLedgerChanged) (gpointer user_data);

InfLedger *inf_ledger_open (const char *path, InfKeypair *owner, GError **error);
void inf_ledger_close (InfLedger *ledger);
InfLedger *inf_ledger_ref (InfLedger *ledger);
void inf_ledger_unref (InfLedger *ledger);
gboolean inf_ledger_has_partner (InfLedger *ledger, const InfPeerId *peer);
gboolean inf_ledger_is_rebuilding (InfLedger *ledger);
void inf_ledger_end_rebuild (InfLedger *ledger);
void inf_ledger_set_changed (InfLedger *ledger, InfLedgerChanged changed, gpointer user_data);
const char *inf_ledger_get_path (InfLedger *ledger);
GBytes *inf_ledger_serialize (InfLedger *ledger, GError **error);

guint64 inf_ledger_get_balance (InfLedger *ledger);
guint64 inf_ledger_get_escrowed (InfLedger *ledger);
guint64 inf_ledger_get_earned (InfLedger *ledger);
guint64 inf_ledger_get_paid (InfLedger *ledger);

void inf_ledger_accrue (InfLedger *ledger, const InfLedgerAccrual *accrual);
InfCreditsView inf_ledger_get_totals (InfLedger *ledger, gint64 now_us);
GPtrArray *inf_ledger_list_transactions (InfLedger *ledger, guint offset, guint limit,
                                         gint64 now_us, GError **error);
GArray *inf_ledger_list_job_shares (InfLedger *ledger, const guint8 *job_id, gint64 now_us);
GArray *inf_ledger_list_earnings (InfLedger *ledger, gint64 since_unix_us, GError **error);

gboolean inf_ledger_set_granted (InfLedger *ledger, guint64 total_ucredits, gint64 now_unix_us,
                                 GError **error);
gboolean inf_ledger_set_allowances (InfLedger *ledger, guint64 total_ucredits, gint64 now_unix_us,
                                    GError **error);

/* The client's side of a lease */
gboolean inf_ledger_escrow (InfLedger *ledger, const InfLedgerEscrow *escrows, guint n_escrows,
                            gint64 now_unix_us, GError **error);
gboolean inf_ledger_can_raise_escrows (InfLedger *ledger, const InfLedgerEscrow *escrows,
                                       guint n_escrows, GError **error);
gboolean inf_ledger_raise_escrows (InfLedger *ledger, const InfLedgerEscrow *escrows,
                                   guint n_escrows, gint64 now_unix_us, GError **error);
gboolean inf_ledger_note_signed (InfLedger *ledger, const guint8 *lease_id,
                                 guint64 cumulative_ucredits, GError **error);
gboolean inf_ledger_settle_paid (InfLedger *ledger, const guint8 *lease_id, guint64 amount_ucredits,
                                 gint64 now_unix_us, GError **error);
gboolean inf_ledger_settlement_confirmed (InfLedger *ledger, const guint8 *lease_id,
                                          GError **error);
GPtrArray *inf_ledger_list_escrows (InfLedger *ledger, GError **error);
GPtrArray *inf_ledger_list_settlements (InfLedger *ledger, GError **error);
gboolean inf_ledger_find_overbill (InfLedger *ledger, const InfPeerId *host, const guint8 *job_id,
                                   InfOverbill *ret_overbill);
gboolean inf_ledger_merge_expense (InfLedger *ledger, const InfPairRecord *record,
                                   gint64 now_unix_us, GError **error);
GBytes *inf_ledger_sign_total (InfLedger *ledger, const InfPairRecord *record, gint64 now_unix_us,
                               GError **error);

/* The host's side of a lease */
gboolean inf_ledger_open_claim (InfLedger *ledger, const InfGridId *grid, InfLeaseTerms *terms,
                                const char *array_id, GError **error);
gboolean inf_ledger_update_claim (InfLedger *ledger, const guint8 *lease_id,
                                  const InfLedgerClaim *claim, GError **error);
gboolean inf_ledger_end_claim (InfLedger *ledger, const guint8 *lease_id, gint64 now_unix_us,
                               GError **error);
gboolean inf_ledger_get_served (InfLedger *ledger, const guint8 *lease_id, guint64 *ret_ucredits);
gboolean inf_ledger_end_all_claims (InfLedger *ledger, gint64 now_unix_us, GError **error);
gboolean inf_ledger_get_income (InfLedger *ledger, const InfPeerId *payer,
                                InfPairRecord **ret_record, GError **error);
gboolean inf_ledger_merge_income (InfLedger *ledger, const InfPairRecord *record,
                                  gint64 now_unix_us, GError **error);
gboolean inf_ledger_settle_own_claims (InfLedger *ledger, gint64 now_unix_us, GError **error);
gboolean inf_ledger_get_check (InfLedger *ledger, const InfPeerId *payer,
                               InfLedgerCheck *ret_check);
gboolean inf_ledger_set_check (InfLedger *ledger, const InfPeerId *payer,
                               const InfLedgerCheck *check, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLedger, inf_ledger_close)
