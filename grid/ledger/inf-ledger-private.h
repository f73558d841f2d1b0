#pragma once

#include "common/inf-db.h"
#include "grid/ledger/inf-account.h"
#include "grid/ledger/inf-ledger.h"

/**
 * InfLedger:
 * @db: the file, locked for as long as the ledger is open; %NULL once it is closed
 * @path: its name, for messages
 * @owner: who signs
 * @account: what all entries come to, those of an open transaction included
 * @committed: the same without them
 * @accruals: (element-type InfLedgerAccrual): the unsettled leases
 * @changed: (nullable): hears of new entries
 * @changed_data: for @changed
 */
struct _InfLedger
{
  gatomicrefcount ref_count;
  InfDb *db;
  char *path;
  InfKeypair *owner;
  InfAccount account;
  InfAccount committed;
  GArray *accruals;
  InfLedgerChanged changed;
  gpointer changed_data;
};

#define INF_DB_LEASE_ID(id) INF_DB_DATA (id, INF_ENTRY_ID_SIZE_BYTES)

/* inf-ledger-transaction.c */
gboolean inf_ledger_begin (InfLedger *ledger, GError **error);
gboolean inf_ledger_end (InfLedger *ledger, gboolean keep, GError **error);

/* inf-ledger.c: adds an entry within a transaction */
gboolean inf_ledger_append (InfLedger *ledger, InfAccountSubject *subject, InfEntry *entry,
                            GError **error);

/* inf-ledger-balance.c */
guint64 inf_ledger_get_accrued (InfLedger *ledger, const guint8 *lease_id, gboolean is_income,
                                gint64 now_us);
gboolean inf_ledger_end_settlement (InfLedger *ledger, const guint8 *lease_id, gboolean is_income,
                                    gboolean keep, GError **error);

/* inf-ledger-statement.c */
gboolean inf_ledger_add_to_statement (InfLedger *ledger, const InfEntry *entry, GError **error);
