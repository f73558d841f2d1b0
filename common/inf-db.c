#include "common/inf-db.h"

#include "common/inf-damaged-file.h"
#include "common/inf-db-sync.h"
#include "common/inf-error.h"
#include "common/inf-state-file.h"

#include <errno.h>
#include <glib/gstdio.h>
#include <string.h>

static const char settings[] = "PRAGMA synchronous = NORMAL;"
                               "PRAGMA temp_store = MEMORY;"
                               "PRAGMA foreign_keys = ON;"
                               "PRAGMA cell_size_check = ON;";

/* The position of user_version in an SQLite file. */
#define VERSION_OFFSET_BYTES 60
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
static struct
{
  GMutex lock;
  GCond changed;
  GSList *open;
  GSList *closing;   /* those open paths that a background thread is closing */
  guint n_abandoned; /* see inf_db_close_when_opened() */
} paths;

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

static void
bind_value (sqlite3_stmt *statement, int index, const InfDbValue *value)
{
  gsize size = value->size;
  gconstpointer data = value->bytes ? g_bytes_get_data (value->bytes, &size) : value->data;

  if (value->type == INF_DB_TYPE_INT64)
    sqlite3_bind_int64 (statement, index, value->integer);
  else if (value->type == INF_DB_TYPE_DOUBLE)
    sqlite3_bind_double (statement, index, value->real);
  else if (value->type == INF_DB_TYPE_TEXT)
    sqlite3_bind_text (statement, index, value->text, -1, SQLITE_TRANSIENT);
  else if (data || value->bytes) /* an empty GBytes has no data, but is not SQL NULL */
    sqlite3_bind_blob64 (statement, index, data ? data : "", size, SQLITE_TRANSIENT);
}

/**
 * inf_db_queryv:
 * @sql: a single statement. It is prepared once and cached, so it must not be built from data, and
 *   can have only one user at a time.
 * @values: (array zero-terminated=1): the parameters, which are copied. Unused ones are ignored.
 * @error: as for inf_db_fail(). inf_db_next() sets it too, so it must outlive the query.
 */
InfDbQuery
inf_db_queryv (InfDb *db, const char *sql, const InfDbValue *values, GError **error)
{
  sqlite3_stmt *statement = db ? g_hash_table_lookup (db->statements, sql) : NULL;

  if (db && !statement
      && sqlite3_prepare_v3 (db->db, sql, -1, SQLITE_PREPARE_PERSISTENT, &statement, NULL)
             == SQLITE_OK)
    g_hash_table_insert (db->statements, g_strdup (sql), statement);
  if (!statement)
    inf_db_fail (db, error);
  for (int i = 0; i < sqlite3_bind_parameter_count (statement) && values[i].type; i++)
    bind_value (statement, i + 1, &values[i]);
  return (InfDbQuery){ db, statement, error, .has_failed = !statement };
}

static void
read_column (sqlite3_stmt *statement, int index, const InfDbColumn *column)
{
  gboolean is_null = sqlite3_column_type (statement, index) == SQLITE_NULL;
  gpointer variable = column->variable;

  if (column->type == INF_DB_TYPE_INT32)
    *(int *)variable = sqlite3_column_int (statement, index);
  else if (column->type == INF_DB_TYPE_INT64)
    *(gint64 *)variable = sqlite3_column_int64 (statement, index);
  else if (column->type == INF_DB_TYPE_UINT64)
    *(guint64 *)variable = (guint64)MAX (sqlite3_column_int64 (statement, index), 0);
  else if (column->type == INF_DB_TYPE_DOUBLE)
    *(double *)variable = sqlite3_column_double (statement, index);
  else if (column->type == INF_DB_TYPE_TEXT)
    *(char **)variable = g_strdup ((const char *)sqlite3_column_text (statement, index));
  else
    {
      const void *data = sqlite3_column_blob (statement, index);
      gsize size = (gsize)sqlite3_column_bytes (statement, index);

      if (column->type == INF_DB_TYPE_BYTES)
        *(GBytes **)variable = is_null ? NULL : g_bytes_new (data, size);
      else if (data && size == column->size)
        memcpy (variable, data, size);
      else
        memset (variable, 0, column->size);
    }
}

/**
 * inf_db_nextv:
 * @columns: (array zero-terminated=1): the variables for the row's first columns. They are
 *   overwritten without being freed, and are unchanged if there is no row.
 *
 * Returns: %TRUE if a row was read, %FALSE after the last row or an error
 */
gboolean
inf_db_nextv (InfDbQuery *query, const InfDbColumn *columns)
{
  if (query->has_failed)
    return FALSE;
  int code = sqlite3_step (query->statement);
  query->has_failed = code != SQLITE_ROW && code != SQLITE_DONE;
  if (query->has_failed)
    return inf_db_fail (query->db, query->error);
  for (int i = 0; code == SQLITE_ROW && columns[i].type; i++)
    read_column (query->statement, i, &columns[i]);
  return code == SQLITE_ROW;
}

/* Ends the query, so that its statement can be used again. */
void
inf_db_query_clear (InfDbQuery *query)
{
  if (!query->statement)
    return;
  sqlite3_reset (query->statement);
  sqlite3_clear_bindings (g_steal_pointer (&query->statement));
}

/* Runs a statement that returns no rows. The arguments are as for inf_db_queryv(). */
gboolean
inf_db_executev (InfDb *db, const char *sql, const InfDbValue *values, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_queryv (db, sql, values, error);

  inf_db_next (&query);
  return !query.has_failed;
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
  g_auto (InfDbQuery) query = inf_db_query (db, error, sql);

  inf_db_next (&query, INF_DB_INTO (*ret_number));
  return !query.has_failed;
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

static int
get_version (const InfDbSchema *schema)
{
  int version = 1;

  for (const InfDbMigration *step = schema->migrations; step && (step->sql || step->convert);
       step++)
    version++;
  return version;
}

/* Returns: (transfer full) (nullable): an in-memory database with the tables of @schema and no
 *   rows */
static InfDb *
make_template (const char *path, const InfDbSchema *schema, GError **error)
{
  g_autoptr (InfDb) db = db_new (path, schema);
  g_autofree char *sql
      = g_strdup_printf ("PRAGMA application_id = %d; PRAGMA user_version = %d; %s",
                         schema->application_id, get_version (schema), schema->sql);

  sqlite3_open (":memory:", &db->db);
  return inf_db_run (db, sql, error) ? g_steal_pointer (&db) : NULL;
}

/* Creates the file atomically, so that an empty file always indicates damage. */
static gboolean
create_if_missing (InfDb *template, GError **error)
{
  if (g_file_test (template->path, G_FILE_TEST_EXISTS))
    return TRUE;
  g_autoptr (GBytes) bytes = inf_db_serialize (template, error);
  if (!bytes)
    return FALSE;
  /* SQLite would otherwise apply a stale WAL from a deleted database. */
  g_autofree char *wal = g_strconcat (template->path, "-wal", NULL);
  g_unlink (wal);
  return inf_state_file_write (template->path, bytes, error);
}

/* Returns: (transfer full) (nullable): the first value that @sql selects */
static char *
read_text (InfDb *db, const char *sql, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (db, error, sql);
  g_autofree char *text = NULL;

  inf_db_next (&query, INF_DB_INTO (text));
  return query.has_failed ? NULL : g_utf8_make_valid (text ? text : "", -1);
}

static gboolean
report_damage (InfDb *db, const char *reason, GError **error)
{
  return inf_error_set (error, INF_ERROR_CORRUPT, "%s %s: %s", db->schema->label, db->path, reason);
}

/* Reads the whole file. Damage is reported as INF_ERROR_CORRUPT. */
static gboolean
check_integrity (InfDb *db, GError **error)
{
  g_autofree char *verdict = read_text (db, "PRAGMA integrity_check (1)", error);

  /* SQLite returns this code for an invalid format number in the header. */
  if (!verdict && error && sqlite3_errcode (db->db) == SQLITE_ERROR)
    (*error)->code = INF_ERROR_CORRUPT;
  return verdict
         && (g_str_equal (verdict, "ok")
             || report_damage (db, g_strdelimit (verdict, "\n", ' '), error));
}

static gboolean
check_tables (InfDb *db, InfDb *template, GError **error)
{
  /* ALTER TABLE chooses its own spacing and quoting, and ANALYZE adds tables. */
  static const char list_schema[]
      = "SELECT replace (replace (replace (group_concat (sql), ' ', ''), '\n', ''), '\"', '')"
        " FROM (SELECT sql FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*' ORDER BY name)";
  g_autofree char *expected = read_text (template, list_schema, error);
  g_autofree char *found = expected ? read_text (db, list_schema, error) : NULL;

  if (!found || g_str_equal (found, expected))
    return found != NULL;
  return inf_error_set (error, INF_ERROR_UNSUPPORTED, "its tables differ from those of version %d",
                        get_version (db->schema));
}

static gboolean
apply_migrations (InfDb *db, InfDb *template, int version, GError **error)
{
  for (; version < get_version (db->schema); version++)
    {
      const InfDbMigration *step = &db->schema->migrations[version - 1];

      if ((step->sql && !inf_db_run (db, step->sql, error))
          || (step->convert && !step->convert (db, error)))
        return FALSE;
    }
  g_autofree char *set_version = g_strdup_printf ("PRAGMA user_version = %d", version);
  g_autofree char *table = read_text (db, "PRAGMA foreign_key_check", error);
  if (table && *table)
    return inf_error_set (error, INF_ERROR_FAILED, "table '%s' violates a foreign key", table);
  return table && check_tables (db, template, error) && inf_db_run (db, set_version, error);
}

/* Copies @db page by page to a private file, and blocks until that is on disk. */
static gboolean
copy_to_file (InfDb *db, const char *path, GError **error)
{
  g_autoptr (InfDb) copy = db_new (path, db->schema);
  g_autoptr (GBytes) empty = g_bytes_new_static ("", 0);

  if (!inf_state_file_write (path, empty, error))
    return FALSE;
  if (sqlite3_open_v2 (path, &copy->db, SQLITE_OPEN_READWRITE, INF_DB_VFS) != SQLITE_OK)
    return inf_db_fail (copy, error);
  if (!inf_db_run (copy, "PRAGMA journal_mode = OFF; PRAGMA synchronous = FULL", error))
    return FALSE;
  sqlite3_backup *backup = sqlite3_backup_init (copy->db, "main", db->db, "main");
  gboolean is_copied = backup && sqlite3_backup_step (backup, -1) == SQLITE_DONE;
  return (sqlite3_backup_finish (backup) == SQLITE_OK && is_copied) || inf_db_fail (copy, error);
}

static gboolean
back_up (InfDb *db, int version, GError **error)
{
  g_autofree char *dir = g_path_get_dirname (db->path);
  g_autofree char *name = g_path_get_basename (db->path);
  g_autofree char *path = inf_state_file_prepare_backup (dir, name, version, error);

  if (!path)
    return FALSE;
  g_autofree char *partial = g_strconcat (path, ".partial", NULL);
  if (copy_to_file (db, partial, error) && inf_state_file_rename (partial, path, error))
    return TRUE;
  g_unlink (partial);
  return FALSE;
}

static gboolean
migrate (InfDb *db, InfDb *template, int version, gboolean is_dry_run, GError **error)
{
  if (!is_dry_run && !back_up (db, version, error))
    return FALSE;
  /* With foreign keys on, rebuilding a table would delete the rows that refer to it. */
  if (!inf_db_run (db, "PRAGMA foreign_keys = OFF; PRAGMA synchronous = FULL", error)
      || !inf_db_begin (db, error))
    return FALSE;
  gboolean is_applied = apply_migrations (db, template, version, error);
  gboolean is_committed = inf_db_end (db, is_applied && !is_dry_run, error);
  return is_dry_run ? is_applied : is_committed && inf_db_run (db, settings, error);
}

/* Brings an intact file to the current schema. No failure here counts as damage. */
static gboolean
match_schema (InfDb *db, InfDb *template, int version, gboolean is_dry_run, GError **error)
{
  g_autoptr (GError) reason = NULL;
  gboolean is_current = version == get_version (db->schema);

  if (is_current ? check_tables (db, template, &reason)
                 : migrate (db, template, version, is_dry_run, &reason))
    return TRUE;
  if (reason->code == INF_ERROR_TOO_LARGE)
    return inf_error_set (
        error, INF_ERROR_TOO_LARGE,
        "cannot upgrade %s '%s': %s; free some disk space and start infinityd again",
        db->schema->label, db->path, reason->message);
  return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                        "cannot %s %s '%s': %s; the file is unchanged: use the release of Infinity "
                        "that wrote it, or move it away to start without its data",
                        is_current ? "open" : "upgrade", db->schema->label, db->path,
                        reason->message);
}

/* Opens the file and reads only its header, because a newer release's tables may need a newer
 * SQLite. */
static gboolean
open_file (InfDb *db, int *ret_version, GError **error)
{
  gint64 version = 0, application_id = 0;

  if (sqlite3_open_v2 (db->path, &db->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_FULLMUTEX, INF_DB_VFS)
      != SQLITE_OK)
    return inf_db_fail (db, error);
  sqlite3_busy_timeout (db->db, OPEN_TIMEOUT_MS);
  /* Don't checkpoint on close, so that a file that fails a check is left unchanged. */
  sqlite3_db_config (db->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, TRUE, NULL);
  if (!read_number (db, "PRAGMA user_version", &version, error)
      || !read_number (db, "PRAGMA application_id", &application_id, error))
    return FALSE;
  if (application_id != db->schema->application_id || version <= 0)
    return report_damage (db, "the file is empty or is the wrong kind of database", error);
  *ret_version = (int)version;
  return inf_state_file_check_version (db->path, *ret_version, get_version (db->schema), error);
}

/**
 * inf_db_check:
 * @path: a database that is not open
 * @ret_is_outdated: (out): whether inf_db_open() will migrate it
 * @error: #INF_ERROR_UNSUPPORTED
 *
 * Checks that inf_db_open() will accept the file's schema, without changing the file: migrations
 * are rolled back. A damaged or unreadable file passes, and is left to inf_db_open().
 */
gboolean
inf_db_check (const char *path, const InfDbSchema *schema, gboolean *ret_is_outdated,
              GError **error)
{
  g_autoptr (InfDb) template = make_template (path, schema, error);
  g_autoptr (InfDb) db = db_new (path, schema);
  g_autofree char *wal = g_strconcat (path, "-wal", NULL);
  gboolean had_wal = g_file_test (wal, G_FILE_TEST_EXISTS);
  g_autoptr (GError) reason = NULL;
  int version = 0;

  if (!template)
    return FALSE;
  if (open_file (db, &version, &reason) && !match_schema (db, template, version, TRUE, &reason)
      && !check_integrity (db, NULL))
    g_clear_error (&reason);
  /* Let SQLite delete the WAL if it has just created it. */
  sqlite3_db_config (db->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, had_wal, NULL);
  if (g_error_matches (reason, INF_ERROR, INF_ERROR_UNSUPPORTED))
    {
      g_propagate_error (error, g_steal_pointer (&reason));
      return FALSE;
    }
  *ret_is_outdated = version > 0 && version < get_version (schema);
  return TRUE;
}

/* Fails with #INF_ERROR_UNSUPPORTED if a newer release has serialized the untrusted @image. */
gboolean
inf_db_check_image (GBytes *image, const InfDbSchema *schema, GError **error)
{
  gint32 version = 0;
  const void *field = g_bytes_get_region (image, sizeof version, VERSION_OFFSET_BYTES, 1);

  if (field)
    memcpy (&version, field, sizeof version);
  return inf_state_file_check_version (schema->label, GINT32_FROM_BE (version),
                                       get_version (schema), error);
}

static gboolean
connect_to_file (InfDb *db, InfDb *template, GError **error)
{
  int version = 0;

  if (!create_if_missing (template, error) || !open_file (db, &version, error)
      || !check_integrity (db, error) || !inf_db_run (db, settings, error)
      || !match_schema (db, template, version, FALSE, error))
    return FALSE;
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
  g_mutex_lock (&paths.lock);
  while (g_slist_find_custom (paths.closing, db->path, (GCompareFunc)strcmp))
    g_cond_wait (&paths.changed, &paths.lock);
  gboolean is_free = !g_slist_find_custom (paths.open, db->path, (GCompareFunc)strcmp);
  if (is_free)
    paths.open = g_slist_prepend (paths.open, db->path);
  g_mutex_unlock (&paths.lock);
  if (!is_free)
    g_set_error (error, INF_ERROR, INF_ERROR_DENIED, "%s '%s' is already open", db->schema->label,
                 db->path);
  return is_free;
}

/**
 * inf_db_open:
 * @path: created with mode 0600 if it is missing
 * @schema: must be static
 * @error: as for inf_db_fail(), or #INF_ERROR_UNSUPPORTED if the file is too new, has other tables
 *   or cannot be migrated. It is then unchanged.
 *
 * Opens a database and checks its integrity. A damaged file is quarantined with a warning and
 * replaced by an empty one. If @path is being closed in the background, waits for that first.
 * An older file is backed up, and then migrated in one transaction.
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

/* Returns: (transfer full) (nullable): an empty database without a file, for simulations */
InfDb *
inf_db_open_in_memory (const InfDbSchema *schema, GError **error)
{
  return make_template (":memory:", schema, error);
}

/* Blocks until all commits are on disk. */
void
inf_db_close (InfDb *db)
{
  if (!db)
    return;
  disconnect (db);
  g_mutex_lock (&paths.lock);
  paths.open = g_slist_remove (paths.open, db->path);
  paths.closing = g_slist_remove (paths.closing, db->path);
  g_cond_broadcast (&paths.changed);
  g_mutex_unlock (&paths.lock);
  g_hash_table_unref (db->statements);
  g_free (db->path);
  g_free (db);
}

static gpointer
run_close (gpointer db)
{
  inf_db_close (db);
  return NULL;
}

/**
 * inf_db_close_in_background:
 * @db: (transfer full) (nullable)
 *
 * Like inf_db_close(), but returns at once. Closing syncs the file several times, which takes
 * seconds on a busy disk. Call inf_db_wait_closed() before moving or deleting the file.
 */
void
inf_db_close_in_background (InfDb *db)
{
  if (!db)
    return;
  g_mutex_lock (&paths.lock);
  paths.closing = g_slist_prepend (paths.closing, db->path);
  g_mutex_unlock (&paths.lock);
  g_thread_unref (g_thread_new ("db-close", run_close, db));
}

static gpointer
run_close_when_opened (gpointer opener)
{
  InfDb *db = g_thread_join (opener);

  inf_db_close (db);
  g_mutex_lock (&paths.lock);
  paths.n_abandoned--;
  g_cond_broadcast (&paths.changed);
  g_mutex_unlock (&paths.lock);
  return NULL;
}

/**
 * inf_db_close_when_opened:
 * @opener: (transfer full): a thread that returns an open database, or %NULL
 *
 * Like inf_db_close_in_background(), for a database that may still be being opened.
 */
void
inf_db_close_when_opened (GThread *opener)
{
  g_mutex_lock (&paths.lock);
  paths.n_abandoned++;
  g_mutex_unlock (&paths.lock);
  g_thread_unref (g_thread_new ("db-close", run_close_when_opened, opener));
}

/* Blocks until all databases that are being closed in the background are closed. */
void
inf_db_wait_closed (void)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&paths.lock);

  while (paths.closing || paths.n_abandoned > 0)
    g_cond_wait (&paths.changed, &paths.lock);
}
