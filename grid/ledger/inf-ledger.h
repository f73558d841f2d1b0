#pragma once

#include "common/views/inf-credits-view.h"
#include "grid/ledger/inf-entry.h"

#include <glib.h>

typedef struct _InfLedger InfLedger;

#define INF_LEDGER_MAX_HISTORY 1000

/**
 * InfLedgerEscrow:
 * @lease_id: the lease, 16 bytes
 * @job_id: the job, 16 bytes
 * @host: the lease's host
 * @amount_ucredits: set aside (asked for, or held now)
 * @signed_ucredits: the highest voucher that may have been sent; ignored by inf_ledger_escrow()
 * @lease: (nullable): the lease's bytes, kept for settling after a restart
 * @name: (nullable): the job's name, for the statement; %NULL in listings
 *
 * Credits set aside for one lease, on the client's side.
 */
typedef struct
{
  guint8 lease_id[INF_ENTRY_ID_SIZE_BYTES];
  guint8 job_id[INF_ENTRY_ID_SIZE_BYTES];
  InfPeerId host;
  guint64 amount_ucredits;
  guint64 signed_ucredits;
  GBytes *lease;
  const char *name;
} InfLedgerEscrow;

/**
 * InfLedgerClaim:
 * @lease_id: the lease, 16 bytes
 * @job_id: the job, 16 bytes
 * @client: the lease's client
 * @prepaid_ucredits: the highest voucher received
 * @served_ms: running time when that voucher was recorded, or of the bill
 * @is_billed: whether the job is over and @served_ms final
 * @voucher: (nullable): that voucher's bytes
 * @lease: (nullable): the lease's bytes
 * @name: (nullable): the program's name, for the statement; %NULL in listings
 *
 * What a host holds for one lease that is not settled yet. It is no part of the balance.
 */
typedef struct
{
  guint8 lease_id[INF_ENTRY_ID_SIZE_BYTES];
  guint8 job_id[INF_ENTRY_ID_SIZE_BYTES];
  InfPeerId client;
  guint64 prepaid_ucredits;
  guint64 served_ms;
  gboolean is_billed;
  GBytes *voucher;
  GBytes *lease;
  const char *name;
} InfLedgerClaim;

/**
 * InfLedgerSettlement:
 * @lease_id: the lease, 16 bytes
 * @host: to whom it is to be sent
 * @settlement: the settlement's bytes
 *
 * A settlement that is booked here and that the host has not confirmed yet.
 */
typedef struct
{
  guint8 lease_id[INF_ENTRY_ID_SIZE_BYTES];
  InfPeerId host;
  GBytes *settlement;
} InfLedgerSettlement;

/**
 * InfLedgerAccrual:
 * @is_income: whether this node is the host
 * @amount_ucredits: the cost of the running time up to @time_us, which is monotonic
 * @rate_ucredits: the price per second while the program runs, otherwise 0
 * @limit_ucredits: the amount that vouchers cover, at which the cost stops rising
 *
 * The cost so far of a lease that is not settled yet.
 */
typedef struct
{
  guint8 lease_id[INF_ENTRY_ID_SIZE_BYTES];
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
 * The sum of all entries of one submitted job, of one hosted job, or of the grant.
 */
typedef struct
{
  guint64 number;
  InfTransactionKind kind;
  guint8 job_id[INF_ENTRY_ID_SIZE_BYTES];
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
void inf_ledger_set_changed (InfLedger *ledger, InfLedgerChanged changed, gpointer user_data);
const char *inf_ledger_get_path (InfLedger *ledger);
GBytes *inf_ledger_serialize (InfLedger *ledger, GError **error);

guint64 inf_ledger_get_balance (InfLedger *ledger);
guint64 inf_ledger_get_escrowed (InfLedger *ledger);
guint64 inf_ledger_get_earned (InfLedger *ledger);
guint64 inf_ledger_get_paid (InfLedger *ledger);
guint64 inf_ledger_get_granted (InfLedger *ledger);

void inf_ledger_accrue (InfLedger *ledger, const InfLedgerAccrual *accrual);
InfCreditsView inf_ledger_get_totals (InfLedger *ledger, gint64 now_us);
GPtrArray *inf_ledger_list_transactions (InfLedger *ledger, guint offset, guint limit,
                                         gint64 now_us, GError **error);

gboolean inf_ledger_grant (InfLedger *ledger, const guint8 grid_id[INF_ENTRY_REFERENCE_SIZE_BYTES],
                           guint64 serial, guint64 amount_ucredits, gint64 now_unix_us,
                           GError **error);

/* The client's side of a lease */
gboolean inf_ledger_escrow (InfLedger *ledger, const InfLedgerEscrow *escrows, guint n_escrows,
                            gint64 now_unix_us, GError **error);
gboolean inf_ledger_note_signed (InfLedger *ledger, const guint8 *lease_id,
                                 guint64 cumulative_ucredits, GError **error);
gboolean inf_ledger_settle_paid (InfLedger *ledger, const guint8 *lease_id, guint64 amount_ucredits,
                                 GBytes *settlement, gint64 now_unix_us, GError **error);
gboolean inf_ledger_settlement_delivered (InfLedger *ledger, const guint8 *lease_id,
                                          GError **error);
GPtrArray *inf_ledger_list_escrows (InfLedger *ledger, GError **error);
GPtrArray *inf_ledger_list_settlements (InfLedger *ledger, GError **error);

/* The host's side of a lease */
gboolean inf_ledger_record_earned (InfLedger *ledger, const InfLedgerClaim *claim, GError **error);
gboolean inf_ledger_close_earned (InfLedger *ledger, const guint8 *lease_id,
                                  guint64 amount_ucredits, GBytes *settlement, gint64 now_unix_us,
                                  GError **error);
gboolean inf_ledger_get_closed_earned (InfLedger *ledger, const guint8 *lease_id,
                                       guint64 *ret_amount_ucredits);
GPtrArray *inf_ledger_list_claims (InfLedger *ledger, GError **error);

GArray *inf_ledger_list_history (InfLedger *ledger, guint offset, guint limit, GError **error);
GBytes *inf_ledger_dup_last_entry (InfLedger *ledger, GError **error);
gboolean inf_ledger_verify (InfLedger *ledger, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLedger, inf_ledger_close)
