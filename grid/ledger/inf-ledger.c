#include "grid/ledger/inf-ledger-private.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"

#include <string.h>

/* Entries are the truth, signed and chained; the other tables are what they come to, kept beside
 * them so that no operation has to read the whole chain, and what is not money yet: vouchers and
 * leases. All of one operation is written in one transaction. */

static const char tables[] = "CREATE TABLE entries ("
                             "  number INTEGER PRIMARY KEY,"
                             "  kind INTEGER NOT NULL,"
                             "  lease BLOB NOT NULL,"
                             "  statement BLOB NOT NULL,"
                             "  hash BLOB NOT NULL UNIQUE"
                             ") STRICT;"
                             "CREATE TABLE account ("
                             "  id INTEGER PRIMARY KEY CHECK (id = 1),"
                             "  owner BLOB NOT NULL,"
                             "  number INTEGER NOT NULL,"
                             "  head BLOB NOT NULL,"
                             "  balance INTEGER NOT NULL CHECK (balance >= 0),"
                             "  escrowed INTEGER NOT NULL CHECK (escrowed >= 0),"
                             "  granted INTEGER NOT NULL CHECK (granted >= 0),"
                             "  earned INTEGER NOT NULL CHECK (earned >= 0),"
                             "  paid INTEGER NOT NULL CHECK (paid >= 0)"
                             ") STRICT;"
                             "CREATE TABLE grants ("
                             "  reference BLOB PRIMARY KEY,"
                             "  entry INTEGER NOT NULL UNIQUE REFERENCES entries (number)"
                             ") STRICT, WITHOUT ROWID;"
                             "CREATE TABLE escrows ("
                             "  lease BLOB PRIMARY KEY,"
                             "  job BLOB NOT NULL,"
                             "  host BLOB NOT NULL,"
                             "  amount INTEGER NOT NULL CHECK (amount >= 0),"
                             "  signed INTEGER NOT NULL CHECK (signed >= 0),"
                             "  paid INTEGER,"
                             "  lease_bytes BLOB,"
                             "  settlement BLOB,"
                             "  delivered INTEGER NOT NULL DEFAULT 0,"
                             "  name TEXT,"
                             "  CHECK (paid IS NULL OR (paid >= 0 AND amount = 0))"
                             ") STRICT, WITHOUT ROWID;"
                             "CREATE INDEX escrows_by_job ON escrows (job);"
                             "CREATE INDEX escrows_open ON escrows (lease) WHERE paid IS NULL;"
                             "CREATE INDEX settlements_open ON escrows (lease)"
                             "  WHERE settlement IS NOT NULL AND delivered = 0;"
                             "CREATE TABLE claims ("
                             "  lease BLOB PRIMARY KEY,"
                             "  job BLOB NOT NULL,"
                             "  client BLOB NOT NULL,"
                             "  prepaid INTEGER NOT NULL CHECK (prepaid >= 0),"
                             "  served_ms INTEGER NOT NULL CHECK (served_ms >= 0),"
                             "  billed INTEGER NOT NULL,"
                             "  voucher BLOB,"
                             "  lease_bytes BLOB,"
                             "  earned INTEGER CHECK (earned >= 0),"
                             "  settlement BLOB,"
                             "  name TEXT"
                             ") STRICT, WITHOUT ROWID;"
                             "CREATE INDEX claims_open ON claims (lease) WHERE earned IS NULL;"
                             "CREATE INDEX claims_by_job ON claims (job);"
                             "CREATE TABLE transactions ("
                             "  number INTEGER PRIMARY KEY,"
                             "  job BLOB NOT NULL,"
                             "  kind INTEGER NOT NULL,"
                             "  time INTEGER NOT NULL,"
                             "  amount INTEGER NOT NULL,"
                             "  UNIQUE (job, kind)"
                             ") STRICT;";

static const InfDbSchema schema
    = { .label = "ledger", .application_id = 0x496e664c /* "InfL" */, .sql = tables };

static gboolean
check_head (InfLedger *ledger, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error, "SELECT number, hash FROM entries ORDER BY number DESC LIMIT 1");
  guint64 number = 0;
  guint8 head[INF_SHA256_SIZE_BYTES] = { 0 };

  inf_db_next (&query, INF_DB_INTO (number), INF_DB_INTO_ID (head));
  if (query.has_failed)
    return FALSE;
  if (number == ledger->account.number && memcmp (head, ledger->account.head, sizeof head) == 0)
    return TRUE;
  return inf_error_set (error, INF_ERROR_CORRUPT,
                        "ledger '%s' is corrupt: the last entry is number %" G_GUINT64_FORMAT
                        ", but the totals are for entry %" G_GUINT64_FORMAT,
                        ledger->path, number, ledger->account.number);
}

/* A new file has none yet. */
static gboolean
ensure_account (InfLedger *ledger, GError **error)
{
  return inf_db_execute (ledger->db, error,
                         "INSERT INTO account SELECT 1, ?1, 0, zeroblob (?2), 0, 0, 0, 0, 0"
                         " WHERE NOT EXISTS (SELECT 1 FROM account)"
                         " AND NOT EXISTS (SELECT 1 FROM entries)",
                         INF_DB_ID (*inf_keypair_get_public_key (ledger->owner)),
                         INF_DB_INT (INF_SHA256_SIZE_BYTES));
}

static gboolean
load_account (InfLedger *ledger, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error,
      "SELECT owner, number, head, balance, escrowed, granted, earned, paid FROM account");
  InfAccount *account = &ledger->account;
  InfPublicKey owner;

  if (!inf_db_next (&query, INF_DB_INTO_ID (owner), INF_DB_INTO (account->number),
                    INF_DB_INTO_ID (account->head), INF_DB_INTO (account->balance_ucredits),
                    INF_DB_INTO (account->escrowed_ucredits),
                    INF_DB_INTO (account->granted_ucredits), INF_DB_INTO (account->earned_ucredits),
                    INF_DB_INTO (account->paid_ucredits)))
    return !query.has_failed
           && inf_error_set (error, INF_ERROR_CORRUPT, "ledger '%s' has no account", ledger->path);
  if (memcmp (&owner, inf_keypair_get_public_key (ledger->owner), sizeof owner) != 0)
    return inf_error_set (
        error, INF_ERROR_DENIED,
        "ledger '%s' belongs to a different identity; restore that identity or move the "
        "ledger elsewhere",
        ledger->path);
  return check_head (ledger, error);
}

static gboolean
open_file (InfLedger *ledger, GError **error)
{
  ledger->db = inf_db_open (ledger->path, &schema, error);
  return ledger->db && ensure_account (ledger, error) && load_account (ledger, error);
}

/**
 * inf_ledger_open:
 * @path: the file, made with mode 0600 when it is missing; one per grid, as grids' credits differ
 * @owner: the account's key pair; a reference is taken
 * @error: #INF_ERROR_DENIED: open elsewhere, or another identity's; #INF_ERROR_UNSUPPORTED: of a
 *   newer version; #INF_ERROR_TOO_LARGE, #INF_ERROR_FAILED
 *
 * Opens this node's account, or an empty one if the file is damaged and has to be moved aside.
 *
 * However the process ended, it is as some operation left it, at least
 * the last of which inf_db_when_saved() has told that it is on the disk. What is said to others on
 * the strength of an operation must wait for that.
 *
 * Returns: (transfer full) (nullable): the ledger, closed with inf_ledger_close()
 */
InfLedger *
inf_ledger_open (const char *path, InfKeypair *owner, GError **error)
{
  g_autoptr (InfLedger) ledger = g_new0 (InfLedger, 1);
  g_autoptr (GError) local_error = NULL;

  g_atomic_ref_count_init (&ledger->ref_count);
  ledger->path = g_strdup (path);
  ledger->accruals = g_array_new (FALSE, FALSE, sizeof (InfLedgerAccrual));
  ledger->owner = inf_keypair_ref (owner);
  if (open_file (ledger, &local_error))
    return g_steal_pointer (&ledger);
  if (!g_error_matches (local_error, INF_ERROR, INF_ERROR_CORRUPT))
    {
      g_propagate_error (error, g_steal_pointer (&local_error));
      return NULL;
    }
  g_clear_pointer (&ledger->db, inf_db_close);
  if (!inf_damaged_file_quarantine (path, local_error->message, error)
      || !open_file (ledger, error))
    return NULL;
  return g_steal_pointer (&ledger);
}

/**
 * inf_ledger_close:
 * @ledger: (nullable) (transfer full): a ledger
 *
 * Closes the file, so that it can be opened again. Whoever else holds on to the ledger is told so
 * by whatever he tries to book.
 */
void
inf_ledger_close (InfLedger *ledger)
{
  if (!ledger)
    return;
  g_clear_pointer (&ledger->db, inf_db_close);
  inf_ledger_unref (ledger);
}

InfLedger *
inf_ledger_ref (InfLedger *ledger)
{
  g_atomic_ref_count_inc (&ledger->ref_count);
  return ledger;
}

void
inf_ledger_unref (InfLedger *ledger)
{
  if (!ledger || !g_atomic_ref_count_dec (&ledger->ref_count))
    return;
  g_clear_pointer (&ledger->db, inf_db_close);
  inf_keypair_unref (ledger->owner);
  g_array_unref (ledger->accruals);
  g_free (ledger->path);
  g_free (ledger);
}

/**
 * inf_ledger_get_path:
 *
 * Returns: (transfer none): its file
 */
const char *
inf_ledger_get_path (InfLedger *ledger)
{
  return ledger->path;
}

/**
 * inf_ledger_serialize:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): what a file of it would hold, its journal included
 */
GBytes *
inf_ledger_serialize (InfLedger *ledger, GError **error)
{
  return inf_db_serialize (ledger->db, error);
}

/**
 * inf_ledger_set_changed:
 * @changed: (nullable): hears of new entries from now on, instead of who did before
 * @user_data: for @changed
 */
void
inf_ledger_set_changed (InfLedger *ledger, InfLedgerChanged changed, gpointer user_data)
{
  ledger->changed = changed;
  ledger->changed_data = user_data;
}

guint64
inf_ledger_get_balance (InfLedger *ledger)
{
  return ledger->account.balance_ucredits;
}

guint64
inf_ledger_get_escrowed (InfLedger *ledger)
{
  return ledger->account.escrowed_ucredits;
}

guint64
inf_ledger_get_earned (InfLedger *ledger)
{
  return ledger->account.earned_ucredits;
}

guint64
inf_ledger_get_paid (InfLedger *ledger)
{
  return ledger->account.paid_ucredits;
}

guint64
inf_ledger_get_granted (InfLedger *ledger)
{
  return ledger->account.granted_ucredits;
}

static gboolean
update_account (InfLedger *ledger, GError **error)
{
  const InfAccount *account = &ledger->account;

  return inf_db_execute (
      ledger->db, error,
      "UPDATE account SET number = ?1, head = ?2, balance = ?3, escrowed = ?4, granted = ?5,"
      " earned = ?6, paid = ?7",
      INF_DB_UINT (account->number), INF_DB_ID (account->head),
      INF_DB_UINT (account->balance_ucredits), INF_DB_UINT (account->escrowed_ucredits),
      INF_DB_UINT (account->granted_ucredits), INF_DB_UINT (account->earned_ucredits),
      INF_DB_UINT (account->paid_ucredits));
}

/**
 * inf_ledger_append:
 * @ledger: a ledger with an open transaction
 * @subject: (inout): how the entry's lease, or grant, stands
 * @entry: (inout): what it moves and why; the account's part of it is filled in
 * @error: as inf_account_apply()
 *
 * Signs @entry and makes it the last of the account.
 */
gboolean
inf_ledger_append (InfLedger *ledger, InfAccountSubject *subject, InfEntry *entry, GError **error)
{
  guint8 hash[INF_SHA256_SIZE_BYTES];

  entry->account = *inf_keypair_get_public_key (ledger->owner);
  if (!inf_account_prepare (&ledger->account, subject, entry, error))
    return FALSE;
  g_autoptr (GBytes) bytes = inf_entry_sign (entry, ledger->owner);
  inf_entry_hash (bytes, hash);
  return inf_account_apply (&ledger->account, subject, entry, hash, error)
         && inf_db_execute (ledger->db, error, "INSERT INTO entries VALUES (?1, ?2, ?3, ?4, ?5)",
                            INF_DB_UINT (entry->number), INF_DB_INT (entry->kind),
                            INF_DB_ID (entry->lease_id), INF_DB_BYTES (bytes), INF_DB_ID (hash))
         && update_account (ledger, error) && inf_ledger_add_to_statement (ledger, entry, error);
}

static gboolean
append_grant (InfLedger *ledger, InfEntry *entry, GError **error)
{
  InfAccountSubject subject = { 0 };

  return inf_ledger_append (ledger, &subject, entry, error)
         && inf_db_execute (ledger->db, error, "INSERT INTO grants VALUES (?1, ?2)",
                            INF_DB_ID (entry->reference), INF_DB_UINT (entry->number));
}

/**
 * inf_ledger_grant:
 * @grid_id: the grid of the certificate, 32 bytes
 * @serial: the certificate's serial
 * @amount_ucredits: its welcome grant; 0 books nothing
 * @now_unix_us: the time
 * @error: #INF_ERROR_TOO_LARGE, #INF_ERROR_FAILED
 *
 * Books the welcome grant of a grid once: call it whenever the node starts with a certificate. A
 * renewed certificate, or one of a second joining, grants nothing more.
 */
gboolean
inf_ledger_grant (InfLedger *ledger, const guint8 grid_id[INF_ENTRY_REFERENCE_SIZE_BYTES],
                  guint64 serial, guint64 amount_ucredits, gint64 now_unix_us, GError **error)
{
  InfEntry entry = { .kind = INF_ENTRY_GRANT,
                     .amount_ucredits = amount_ucredits,
                     .serial = serial,
                     .time_unix_us = now_unix_us };

  if (amount_ucredits == 0)
    return TRUE;
  memcpy (entry.reference, grid_id, sizeof entry.reference);
  g_auto (InfDbQuery) known = inf_db_query (
      ledger->db, error, "SELECT 1 FROM grants WHERE reference = ?1", INF_DB_ID (entry.reference));
  if (inf_db_next (&known))
    return TRUE;
  if (known.has_failed || !inf_ledger_begin (ledger, error))
    return FALSE;
  return inf_ledger_end (ledger, append_grant (ledger, &entry, error), error);
}
