#include "common/inf-db.h"

#include "common/inf-damaged-file.h"
#include "common/inf-db-sync.h"
#include "common/inf-error.h"

#include <errno.h>
#include <glib/gstdio.h>
#include <string.h>

static const char settings[] = "PRAGMA synchronous = NORMAL;"
                               "PRAGMA temp_store = MEMORY;"
                               "PRAGMA foreign_keys = ON;"
                               "PRAGMA cell_size_check = ON;";

#define SCHEMA_VERSION 1
/* How long to wait for a locked database. An exiting infinityd may hold its files a moment
 * longer than its socket. */
#define OPEN_TIMEOUT_MS 3000

struct _InfDb
{
  sqlite3 *db;
  InfDbSync *sync; /* syncs commits to disk; NULL while opening the file */
  char *path;
  const InfDbSchema *schema;
  GHashTable *statements; /* SQL → sqlite3_stmt, prepared once */
};

/* The paths of the databases that this process has open. SQLite's lock only excludes other
 * processes. If this process opened the credit ledger twice, it could sign two entries with the
 * same sequence number, which is double spending. */
G_LOCK_DEFINE_STATIC (open_paths);
static GSList *open_paths;

static gboolean
is_out_of_space (InfDb *db)
{
  int code = sqlite3_errcode (db->db), saved = sqlite3_system_errno (db->db);

  return code == SQLITE_FULL
         || ((code == SQLITE_IOERR || code == SQLITE_CANTOPEN)
             && (saved == ENOSPC || saved == EDQUOT));
}

/**
 * inf_db_fail:
 * @db: (nullable): a database whose last SQLite call failed. Functions that take a database treat
 *   %NULL as a closed one.
 * @error: #INF_ERROR_DENIED if another process has the file open, #INF_ERROR_CORRUPT,
 *   #INF_ERROR_TOO_LARGE if the disk is full, or #INF_ERROR_FAILED
 *
 * Converts the last SQLite error to a #GError.
 *
 * Returns: %FALSE
 */
gboolean
inf_db_fail (InfDb *db, GError **error)
{
  InfError code = INF_ERROR_FAILED;

  if (!db)
    return inf_error_set (error, INF_ERROR_FAILED, "the database is closed");
  if (sqlite3_extended_errcode (db->db) == SQLITE_CONSTRAINT_COMMITHOOK)
    return inf_error_set (
        error, INF_ERROR_FAILED,
        "cannot save '%s' after a disk error; check the disk and restart infinityd", db->path);
  if (is_out_of_space (db))
    {
      code = INF_ERROR_TOO_LARGE;
      if (db->sync)
        inf_db_sync_set_full (db->sync);
    }
  switch (sqlite3_errcode (db->db))
    {
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
                   "%s '%s' is in use by another infinityd; stop that one first", db->schema->label,
                   db->path);
      return FALSE;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT, "%s %s: %s%s", db->schema->label, db->path,
                   sqlite3_errmsg (db->db),
                   db->sync ? "; restart infinityd to replace the damaged file" : "");
      return FALSE;
    case SQLITE_CONSTRAINT:
      code = INF_ERROR_CORRUPT;
      break;
    default:
      break;
    }
  return inf_error_set (error, code, "%s %s: %s", db->schema->label, db->path,
                        sqlite3_errmsg (db->db));
}

/**
 * inf_db_run:
 * @sql: statements without parameters or results
 * @error: as for inf_db_fail()
 */
gboolean
inf_db_run (InfDb *db, const char *sql, GError **error)
{
  return (db && sqlite3_exec (db->db, sql, NULL, NULL, NULL) == SQLITE_OK)
         || inf_db_fail (db, error);
}

gboolean
inf_db_begin (InfDb *db, GError **error)
{
  return inf_db_run (db, "BEGIN IMMEDIATE", error);
}

/**
 * inf_db_end:
 * @commit: %TRUE to commit, %FALSE to roll back
 * @error: set only if the commit fails
 *
 * Ends the open transaction.
 *
 * Returns: whether it was committed
 */
gboolean
inf_db_end (InfDb *db, gboolean commit, GError **error)
{
  if (commit && inf_db_run (db, "COMMIT", error))
    return TRUE;
  if (db && !sqlite3_get_autocommit (db->db))
    inf_db_run (db, "ROLLBACK", NULL);
  return FALSE;
}

/**
 * inf_db_prepare:
 * @sql: a single statement. It is prepared once and cached, so it must not be built from data, and
 *   can have only one user at a time.
 * @error: as for inf_db_fail()
 *
 * Returns: (transfer full) (nullable): the statement, with no bindings
 */
InfDbStatement *
inf_db_prepare (InfDb *db, const char *sql, GError **error)
{
  sqlite3_stmt *statement = db ? g_hash_table_lookup (db->statements, sql) : NULL;

  if (statement)
    return statement;
  if (!db
      || sqlite3_prepare_v3 (db->db, sql, -1, SQLITE_PREPARE_PERSISTENT, &statement, NULL)
             != SQLITE_OK)
    {
      inf_db_fail (db, error);
      return NULL;
    }
  g_hash_table_insert (db->statements, g_strdup (sql), statement);
  return statement;
}

void
inf_db_statement_done (InfDbStatement *statement)
{
  if (!statement)
    return;
  sqlite3_reset (statement);
  sqlite3_clear_bindings (statement);
}

/**
 * inf_db_step:
 * @ret_has_row: (out) (optional): whether there is a row to read
 * @error: as for inf_db_fail()
 */
gboolean
inf_db_step (InfDb *db, InfDbStatement *statement, gboolean *ret_has_row, GError **error)
{
  int code = sqlite3_step (statement);

  if (code != SQLITE_ROW && code != SQLITE_DONE)
    return inf_db_fail (db, error);
  if (ret_has_row)
    *ret_has_row = code == SQLITE_ROW;
  return TRUE;
}

void
inf_db_bind_uint64 (InfDbStatement *statement, int index, guint64 number)
{
  sqlite3_bind_int64 (statement, index, (gint64)MIN (number, (guint64)G_MAXINT64));
}

void
inf_db_bind_data (InfDbStatement *statement, int index, gconstpointer data, gsize size)
{
  sqlite3_bind_blob64 (statement, index, data, size, SQLITE_TRANSIENT);
}

/* @bytes: (nullable): %NULL binds SQL NULL */
void
inf_db_bind_bytes (InfDbStatement *statement, int index, GBytes *bytes)
{
  gsize size;

  if (!bytes)
    return; /* unbound parameters are NULL */
  const void *data = g_bytes_get_data (bytes, &size);
  inf_db_bind_data (statement, index, data ? data : "", size);
}

guint64
inf_db_get_uint64 (InfDbStatement *statement, int column)
{
  return (guint64)MAX (sqlite3_column_int64 (statement, column), 0);
}

/* Reads a fixed-size blob. A blob of another size means that the file is damaged, and reads as
 * zeros. */
void
inf_db_get_data (InfDbStatement *statement, int column, gpointer ret_data, gsize size)
{
  const void *data = sqlite3_column_blob (statement, column);

  if (data && (gsize)sqlite3_column_bytes (statement, column) == size)
    memcpy (ret_data, data, size);
  else
    memset (ret_data, 0, size);
}

/* Returns: (transfer full) (nullable): the blob, or %NULL for SQL NULL */
GBytes *
inf_db_get_bytes (InfDbStatement *statement, int column)
{
  const void *data = sqlite3_column_blob (statement, column);

  if (sqlite3_column_type (statement, column) == SQLITE_NULL)
    return NULL;
  return g_bytes_new (data, (gsize)sqlite3_column_bytes (statement, column));
}

/**
 * inf_db_serialize:
 * @error: as for inf_db_fail()
 *
 * Returns: (transfer full) (nullable): an image of the database, including the changes in its WAL
 */
GBytes *
inf_db_serialize (InfDb *db, GError **error)
{
  sqlite3_int64 size;
  guchar *data = db ? sqlite3_serialize (db->db, "main", &size, 0) : NULL;

  if (data)
    return g_bytes_new_with_free_func (data, (gsize)size, sqlite3_free, data);
  inf_db_fail (db, error);
  return NULL;
}

static gboolean
read_number (InfDb *db, const char *sql, gint64 *ret_number, GError **error)
{
  g_autoptr (InfDbStatement) statement = inf_db_prepare (db, sql, error);

  if (!statement || !inf_db_step (db, statement, NULL, error))
    return FALSE;
  *ret_number = sqlite3_column_int64 (statement, 0);
  return TRUE;
}

static void
statement_free (gpointer statement)
{
  sqlite3_finalize (statement);
}

static InfDb *
db_new (const char *path, const InfDbSchema *schema)
{
  InfDb *db = g_new0 (InfDb, 1);

  db->path = g_canonicalize_filename (path, NULL);
  db->schema = schema;
  db->statements = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, statement_free);
  return db;
}

static void
disconnect (InfDb *db)
{
  g_hash_table_remove_all (db->statements);
  if (db->sync)
    inf_db_sync_free (g_steal_pointer (&db->sync));
  else
    sqlite3_close (db->db);
  db->db = NULL;
}

/* Returns: (transfer full) (nullable): an in-memory database with the tables of @schema and no
 *   rows */
static InfDb *
make_template (const char *path, const InfDbSchema *schema, GError **error)
{
  g_autoptr (InfDb) db = db_new (path, schema);
  g_autofree char *sql
      = g_strdup_printf ("PRAGMA application_id = %d; PRAGMA user_version = %d; %s",
                         schema->application_id, SCHEMA_VERSION, schema->sql);

  sqlite3_open (":memory:", &db->db);
  return inf_db_run (db, sql, error) ? g_steal_pointer (&db) : NULL;
}

/* Creates the file atomically, so that an empty file always indicates damage. */
static gboolean
create_if_missing (InfDb *template, GError **error)
{
  g_autoptr (GError) local_error = NULL;

  if (g_file_test (template->path, G_FILE_TEST_EXISTS))
    return TRUE;
  g_autoptr (GBytes) bytes = inf_db_serialize (template, error);
  if (!bytes)
    return FALSE;
  /* SQLite would otherwise apply a stale WAL from a deleted database. */
  g_autofree char *wal = g_strconcat (template->path, "-wal", NULL);
  g_unlink (wal);
  if (g_file_set_contents_full (
          template->path, g_bytes_get_data (bytes, NULL), (gssize)g_bytes_get_size (bytes),
          G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, 0600, &local_error))
    return TRUE;
  return inf_error_set (error, INF_ERROR_FAILED, "cannot create '%s': %s", template->path,
                        local_error->message);
}

/* Returns: (transfer full) (nullable): the first value that @sql selects */
static char *
read_text (InfDb *db, const char *sql, GError **error)
{
  g_autoptr (InfDbStatement) statement = inf_db_prepare (db, sql, error);

  if (!statement || !inf_db_step (db, statement, NULL, error))
    return NULL;
  const char *text = (const char *)sqlite3_column_text (statement, 0);
  return g_utf8_make_valid (text ? text : "", -1);
}

static gboolean
report_damage (InfDb *db, const char *reason, GError **error)
{
  return inf_error_set (error, INF_ERROR_CORRUPT, "%s %s: %s", db->schema->label, db->path, reason);
}

/* Verifies the file's schema and integrity, which reads the whole file. Damage is reported as
 * INF_ERROR_CORRUPT. */
static gboolean
check_file (InfDb *db, InfDb *template, GError **error)
{
  static const char list_schema[]
      = "SELECT group_concat (sql) FROM (SELECT sql FROM sqlite_schema ORDER BY name)";
  gint64 version, application_id;

  if (!inf_db_run (db, settings, error) || !read_number (db, "PRAGMA user_version", &version, error)
      || !read_number (db, "PRAGMA application_id", &application_id, error))
    return FALSE;
  if (application_id != db->schema->application_id || version <= 0)
    return report_damage (db, "the file is empty or is the wrong kind of database", error);
  if (version != SCHEMA_VERSION)
    return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                          "%s '%s' was written by another version of Infinity", db->schema->label,
                          db->path);
  g_autofree char *expected = read_text (template, list_schema, error);
  g_autofree char *found = expected ? read_text (db, list_schema, error) : NULL;
  if (!found)
    return FALSE;
  if (!g_str_equal (found, expected))
    return report_damage (db, "unexpected tables", error);
  g_autofree char *verdict = read_text (db, "PRAGMA integrity_check (1)", error);
  return verdict
         && (g_str_equal (verdict, "ok")
             || report_damage (db, g_strdelimit (verdict, "\n", ' '), error));
}

static gboolean
connect_to_file (InfDb *db, InfDb *template, GError **error)
{
  g_autoptr (GError) local_error = NULL;

  if (!create_if_missing (template, error))
    return FALSE;
  if (sqlite3_open_v2 (db->path, &db->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_FULLMUTEX, INF_DB_VFS)
      != SQLITE_OK)
    return inf_db_fail (db, error);
  sqlite3_busy_timeout (db->db, OPEN_TIMEOUT_MS);
  /* Don't checkpoint on close, so that a file that fails the check is left unchanged. */
  sqlite3_db_config (db->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, TRUE, NULL);
  if (!check_file (db, template, &local_error))
    {
      /* SQLite returns this code for an invalid format number in the header. */
      if (sqlite3_errcode (db->db) == SQLITE_ERROR)
        local_error->code = INF_ERROR_CORRUPT;
      g_propagate_error (error, g_steal_pointer (&local_error));
      return FALSE;
    }
  if (!inf_db_run (db, "PRAGMA journal_mode = WAL; PRAGMA user_version", error))
    return FALSE;
  int code = inf_db_sync_new (db->db, &db->sync);
  if (code != SQLITE_OK)
    g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "cannot open '%s': %s", db->path,
                 sqlite3_errstr (code));
  return code == SQLITE_OK;
}

static gboolean
claim_path (InfDb *db, GError **error)
{
  G_LOCK (open_paths);
  gboolean is_free = !g_slist_find_custom (open_paths, db->path, (GCompareFunc)strcmp);
  if (is_free)
    open_paths = g_slist_prepend (open_paths, db->path);
  G_UNLOCK (open_paths);
  if (!is_free)
    g_set_error (error, INF_ERROR, INF_ERROR_DENIED, "%s '%s' is already open", db->schema->label,
                 db->path);
  return is_free;
}

/**
 * inf_db_open:
 * @path: created with mode 0600 if it is missing
 * @schema: must be static
 * @error: as for inf_db_fail(), or #INF_ERROR_UNSUPPORTED for another schema version
 *
 * Opens a database and checks its integrity. A damaged file is quarantined with a warning and
 * replaced by an empty one.
 *
 * Returns: (transfer full) (nullable): the open database
 */
InfDb *
inf_db_open (const char *path, const InfDbSchema *schema, GError **error)
{
  g_autoptr (InfDb) template = make_template (path, schema, error);
  g_autoptr (InfDb) db = db_new (path, schema);
  g_autoptr (GError) local_error = NULL;

  if (!template || !claim_path (db, error))
    return NULL;
  if (connect_to_file (db, template, &local_error))
    return g_steal_pointer (&db);
  if (!g_error_matches (local_error, INF_ERROR, INF_ERROR_CORRUPT))
    {
      g_propagate_error (error, g_steal_pointer (&local_error));
      return NULL;
    }
  disconnect (db);
  if (!inf_damaged_file_quarantine (db->path, local_error->message, error)
      || !connect_to_file (db, template, error))
    return NULL;
  return g_steal_pointer (&db);
}

/* Blocks until all commits are on disk. */
void
inf_db_close (InfDb *db)
{
  if (!db)
    return;
  disconnect (db);
  G_LOCK (open_paths);
  open_paths = g_slist_remove (open_paths, db->path);
  G_UNLOCK (open_paths);
  g_hash_table_unref (db->statements);
  g_free (db->path);
  g_free (db);
}
