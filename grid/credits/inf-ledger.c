#include "grid/credits/inf-ledger-private.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "grid/lease/inf-price.h"

#include <sodium.h>
#include <string.h>

/* The ledger is a node's own view of its account. Other nodes trust only the pair records, so
 * editing or deleting it gains nothing. Each operation is one database transaction. */

/* A lease's price, this node's clocks when it began, its age in microseconds when it was settled,
 * and the most that its host has claimed. */
#define BILL_CHECK                                                                                 \
  "ALTER TABLE escrows ADD price INTEGER;"                                                         \
  "ALTER TABLE escrows ADD boot_id TEXT;"                                                          \
  "ALTER TABLE escrows ADD began_boottime INTEGER;"                                                \
  "ALTER TABLE escrows ADD began INTEGER;"                                                         \
  "ALTER TABLE escrows ADD age INTEGER;"                                                           \
  "ALTER TABLE escrows ADD billed INTEGER NOT NULL DEFAULT 0;"                                     \
  "CREATE INDEX overbilled ON escrows (host) WHERE " INF_LEDGER_IS_OVERBILLED

/* See inf-ledger-core-time.c. */
#define CORE_TIME                                                                                  \
  "CREATE TABLE counted_leases ("                                                                  \
  "  lease BLOB NOT NULL,"                                                                         \
  "  is_given INTEGER NOT NULL,"                                                                   \
  "  served INTEGER NOT NULL,"                                                                     \
  "  PRIMARY KEY (lease, is_given)"                                                                \
  ") STRICT, WITHOUT ROWID;"                                                                       \
  "CREATE TABLE core_time ("                                                                       \
  "  day TEXT NOT NULL,"                                                                           \
  "  is_given INTEGER NOT NULL,"                                                                   \
  "  submitter TEXT NOT NULL,"                                                                     \
  "  job TEXT NOT NULL,"                                                                           \
  "  seconds REAL NOT NULL,"                                                                       \
  "  PRIMARY KEY (day, is_given, submitter, job)"                                                  \
  ") STRICT, WITHOUT ROWID;"

static const char tables[]
    = "CREATE TABLE account (owner BLOB NOT NULL) STRICT;"
      "CREATE TABLE transactions ("
      "  number INTEGER PRIMARY KEY,"
      "  job BLOB NOT NULL,"
      "  kind INTEGER NOT NULL,"
      "  is_income INTEGER NOT NULL,"
      "  time INTEGER NOT NULL,"
      "  amount INTEGER NOT NULL,"
      "  peer BLOB NOT NULL,"
      "  UNIQUE (job, kind, is_income)"
      ") STRICT;"
      "CREATE TABLE escrows ("
      "  lease BLOB PRIMARY KEY,"
      "  job BLOB NOT NULL,"
      "  listed_job BLOB NOT NULL," /* the job of its transaction */
      "  host BLOB NOT NULL,"
      "  number INTEGER NOT NULL,"
      "  amount INTEGER NOT NULL CHECK (amount >= 0),"
      "  signed INTEGER NOT NULL CHECK (signed >= 0),"
      "  paid INTEGER,"
      "  lease_bytes BLOB,"
      "  delivered INTEGER NOT NULL DEFAULT 0,"
      "  name TEXT,"
      "  CHECK (paid IS NULL OR (paid >= 0 AND amount = 0))"
      ") STRICT, WITHOUT ROWID;"
      "CREATE INDEX escrows_by_job ON escrows (listed_job, host, paid, name);"
      "CREATE INDEX escrows_by_host ON escrows (host, number, paid);"
      "CREATE INDEX escrows_open ON escrows (lease) WHERE paid IS NULL;"
      "CREATE INDEX settlements_open ON escrows (lease)"
      "  WHERE paid IS NOT NULL AND delivered = 0;"
      /* An array adds thousands of escrows per slot and day. */
      "CREATE TABLE escrow_sums ("
      "  host BLOB PRIMARY KEY,"
      "  paid INTEGER NOT NULL,"
      "  n_open INTEGER NOT NULL"
      ") STRICT, WITHOUT ROWID;"
      "CREATE TRIGGER escrow_added AFTER INSERT ON escrows BEGIN"
      "  INSERT INTO escrow_sums VALUES (new.host, 0, 1)"
      "  ON CONFLICT DO UPDATE SET n_open = n_open + 1;"
      "END;"
      "CREATE TRIGGER escrow_paid AFTER UPDATE OF paid ON escrows"
      "  WHEN new.paid IS NOT NULL BEGIN"
      "  UPDATE escrow_sums SET paid = paid + new.paid - ifnull (old.paid, 0),"
      "  n_open = n_open - (old.paid IS NULL) WHERE host = new.host;"
      "END;"
      "CREATE TABLE claims ("
      "  lease BLOB PRIMARY KEY,"
      "  listed_job BLOB,"
      "  payer BLOB NOT NULL,"
      "  number INTEGER NOT NULL,"
      "  voucher BLOB,"
      "  prepaid INTEGER NOT NULL,"
      "  served INTEGER NOT NULL CHECK (served BETWEEN 0 AND prepaid),"
      "  is_open INTEGER NOT NULL,"
      "  expires INTEGER NOT NULL DEFAULT 0,"
      "  ended INTEGER,"
      "  name TEXT,"
      "  UNIQUE (payer, number)"
      ") STRICT, WITHOUT ROWID;"
      "CREATE INDEX claims_open ON claims (lease) WHERE is_open;"
      "CREATE INDEX claims_by_job ON claims (listed_job, payer, served, is_open, name);"
      "CREATE INDEX claims_by_end ON claims (ended, served);"
      "CREATE TABLE pairs ("
      "  peer BLOB NOT NULL,"
      "  is_income INTEGER NOT NULL,"
      "  record BLOB NOT NULL,"
      "  PRIMARY KEY (peer, is_income)"
      ") STRICT;"
      "CREATE TABLE checks ("
      "  payer BLOB PRIMARY KEY,"
      "  elsewhere INTEGER NOT NULL,"
      "  served INTEGER NOT NULL"
      ") STRICT, WITHOUT ROWID;" CORE_TIME BILL_CHECK;

static const InfDbMigration migrations[] = { { BILL_CHECK }, { CORE_TIME }, { 0 } };

const InfDbSchema inf_ledger_schema = { .label = "ledger",
                                        .application_id = 0x496e664c /* "InfL" */,
                                        .sql = tables,
                                        .migrations = migrations };

static gboolean
load_sums (InfLedger *ledger, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error,
      "SELECT sum (amount * (kind = ?1)), sum (amount * (kind = ?2)),"
      " sum (amount * (kind NOT IN (?1, ?2) AND is_income)),"
      " -sum (amount * (NOT is_income)), (SELECT sum (amount) FROM escrows WHERE paid IS NULL)"
      " FROM transactions",
      INF_DB_INT (INF_TRANSACTION_GRANT), INF_DB_INT (INF_TRANSACTION_ALLOWANCE));
  InfLedgerSums *sums = &ledger->sums;

  if (!inf_db_next (&query, INF_DB_INTO (sums->granted), INF_DB_INTO (sums->allowances),
                    INF_DB_INTO (sums->earned), INF_DB_INTO (sums->paid),
                    INF_DB_INTO (sums->escrowed)))
    return FALSE;
  gboolean has_negative_sum = sums->granted < 0 || sums->allowances < 0 || sums->earned < 0
                              || sums->paid < 0 || sums->escrowed < 0;
  if (has_negative_sum)
    return inf_error_set (error, INF_ERROR_CORRUPT, "ledger '%s' has a negative total",
                          ledger->path);
  return TRUE;
}

/* Records the owner in a new file. */
static gboolean
ensure_account (InfLedger *ledger, GError **error)
{
  return inf_db_execute (ledger->db, error,
                         "INSERT INTO account SELECT ?1"
                         " WHERE NOT EXISTS (SELECT 1 FROM account)"
                         " AND NOT EXISTS (SELECT 1 FROM transactions)",
                         INF_DB_ID (*inf_keypair_get_public_key (ledger->owner)));
}

static gboolean
load_account (InfLedger *ledger, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (ledger->db, error, "SELECT owner FROM account");
  InfPublicKey owner;

  gboolean has_account = inf_db_next (&query, INF_DB_INTO_ID (owner));
  if (query.has_failed)
    return FALSE;
  if (!has_account)
    return inf_error_set (error, INF_ERROR_CORRUPT, "ledger '%s' has no account", ledger->path);
  if (memcmp (&owner, inf_keypair_get_public_key (ledger->owner), sizeof owner) != 0)
    return inf_error_set (
        error, INF_ERROR_DENIED,
        "ledger '%s' belongs to a different identity; restore that identity or move the "
        "ledger elsewhere",
        ledger->path);
  return load_sums (ledger, error);
}

static gboolean
open_file (InfLedger *ledger, GError **error)
{
  ledger->is_rebuilding = !g_file_test (ledger->path, G_FILE_TEST_EXISTS);
  ledger->db = inf_db_open (ledger->path, &inf_ledger_schema, error);
  if (!ledger->db || !ensure_account (ledger, error))
    return FALSE;
  return load_account (ledger, error);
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
 * Each operation is atomic, but a crash can undo those that inf_db_when_saved() has not confirmed.
 * A message to another node that relies on an operation must therefore wait for that.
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
 * Closes the file, so that it can be opened again. Operations through any remaining reference then
 * fail.
 */
void
inf_ledger_close (InfLedger *ledger)
{
  if (!ledger)
    return;
  g_assert (!ledger->is_in_transaction);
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

/* Returns: whether the file is new, and may still lack the payments that the DHT records */
gboolean
inf_ledger_is_rebuilding (InfLedger *ledger)
{
  return ledger->is_rebuilding;
}

void
inf_ledger_end_rebuild (InfLedger *ledger)
{
  ledger->is_rebuilding = FALSE;
  if (ledger->changed)
    ledger->changed (ledger->changed_data);
}

/**
 * inf_ledger_set_changed:
 * @changed: (nullable): replaces the callback for new entries
 * @user_data: for @changed
 */
void
inf_ledger_set_changed (InfLedger *ledger, InfLedgerChanged changed, gpointer user_data)
{
  ledger->changed = changed;
  ledger->changed_data = user_data;
}

guint64
inf_ledger_get_escrowed (InfLedger *ledger)
{
  return (guint64)ledger->sums.escrowed;
}

guint64
inf_ledger_get_earned (InfLedger *ledger)
{
  return (guint64)ledger->sums.earned;
}

guint64
inf_ledger_get_paid (InfLedger *ledger)
{
  return (guint64)ledger->sums.paid;
}

static gboolean
book_difference (InfLedger *ledger, InfTransactionKind kind, gint64 booked_ucredits,
                 guint64 total_ucredits, gint64 now_unix_us, GError **error)
{
  gint64 change_ucredits = (gint64)MIN (total_ucredits, INF_UCREDITS_MAX) - booked_ucredits;
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  const InfLedgerEntry entry = {
    .kind = kind,
    .is_income = TRUE,
    .job_id = id,
    .amount_ucredits = change_ucredits,
    .time_unix_us = now_unix_us,
  };

  if (change_ucredits == 0)
    return TRUE;
  randombytes_buf (id, sizeof id);
  if (!inf_ledger_begin (ledger, error))
    return FALSE;
  gboolean ok = inf_ledger_append (ledger, &entry, error);
  return inf_ledger_end (ledger, ok, error);
}

/**
 * inf_ledger_set_granted:
 * @total_ucredits: all that this node was ever granted, according to the grid's membership
 * @error: a database error
 *
 * Books the difference to the previous total, which may be negative.
 */
gboolean
inf_ledger_set_granted (InfLedger *ledger, guint64 total_ucredits, gint64 now_unix_us,
                        GError **error)
{
  return book_difference (ledger, INF_TRANSACTION_GRANT, ledger->sums.granted, total_ucredits,
                          now_unix_us, error);
}

/* Like inf_ledger_set_granted(), for the sum of the daily allowances. */
gboolean
inf_ledger_set_allowances (InfLedger *ledger, guint64 total_ucredits, gint64 now_unix_us,
                           GError **error)
{
  return book_difference (ledger, INF_TRANSACTION_ALLOWANCE, ledger->sums.allowances,
                          total_ucredits, now_unix_us, error);
}
