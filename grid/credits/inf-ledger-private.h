#pragma once

#include "common/inf-db.h"
#include "grid/credits/inf-ledger.h"

/* The sums of the ledger's tables, in micro-credits. None is negative. */
typedef struct
{
  gint64 granted;
  gint64 allowances;
  gint64 earned;
  gint64 paid;
  gint64 escrowed;
} InfLedgerSums;

/**
 * InfLedger:
 * @db: %NULL once the ledger is closed
 * @sums: includes the changes of an open database transaction
 * @committed: the same without them, while @is_in_transaction is set
 * @accruals: (element-type InfLedgerAccrual): the unsettled leases
 */
struct _InfLedger
{
  gatomicrefcount ref_count;
  InfDb *db;
  char *path;
  InfKeypair *owner;
  InfLedgerSums sums;
  InfLedgerSums committed;
  gboolean is_in_transaction;
  GArray *accruals;
  gboolean is_rebuilding;
  InfLedgerChanged changed;
  gpointer changed_data;
};

/**
 * InfLedgerEntry:
 * @job_id: entries with the same kind, direction and id add up to one row of the statement
 * @amount_ucredits: the change of the balance
 * @peer: only for a correction
 */
typedef struct
{
  InfTransactionKind kind;
  gboolean is_income;
  const guint8 *job_id;
  gint64 amount_ucredits;
  gint64 time_unix_us;
  InfPeerId peer;
} InfLedgerEntry;

/* Whether an escrow's bill clearly exceeds its age. The margin of a tenth and 10 seconds covers
 * clock drift, and the advance that a lost host keeps. */
#define INF_LEDGER_IS_OVERBILLED "billed * 1e6 / price > age * 1.1 + 10e6"

#define INF_DB_LEASE_ID(id) INF_DB_DATA (id, INF_LEASE_ID_SIZE_BYTES)
#define INF_DB_JOB_ID(id) INF_DB_DATA (id, INF_JOB_ID_SIZE_BYTES)

/* inf-ledger-transaction.c */
gboolean inf_ledger_begin (InfLedger *ledger, GError **error);
gboolean inf_ledger_append (InfLedger *ledger, const InfLedgerEntry *entry, GError **error);
gboolean inf_ledger_end (InfLedger *ledger, gboolean keep, GError **error);
void inf_ledger_get_listed_job (const guint8 *job_id, const char *array_id, guint8 *ret_id);

/* inf-ledger-claim.c */
gboolean inf_ledger_open_standby_claim (InfLedger *ledger, const InfGridId *grid,
                                        InfLeaseTerms *terms, GError **error);
gboolean inf_ledger_has_standby_claim (InfLedger *ledger, const guint8 *lease_id);

/* inf-ledger-balance.c */
gint64 inf_ledger_get_settled_balance (InfLedger *ledger);
guint64 inf_ledger_get_accrued (InfLedger *ledger, const guint8 *lease_id, gboolean is_income,
                                gint64 now_us);
gboolean inf_ledger_end_settlement (InfLedger *ledger, const guint8 *lease_id, gboolean is_income,
                                    gboolean keep, GError **error);

/* inf-ledger-pairs.c; both need an open database transaction */
gboolean inf_ledger_save_record (InfLedger *ledger, const InfPairRecord *record, gboolean is_income,
                                 GError **error);
gboolean inf_ledger_correct_paid (InfLedger *ledger, const InfPeerId *host, gint64 now_unix_us,
                                  GError **error);
