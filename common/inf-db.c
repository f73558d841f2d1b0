#include "common/inf-db.h"

#include "common/inf-db-disk.h"
#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* EXCLUSIVE: two nodes on one account would make two entries of one number, which is what double
 * spending is. NORMAL: inf-db-disk.c syncs when somebody waits for it. */
static const char settings[] = "PRAGMA locking_mode = EXCLUSIVE;"
                               "PRAGMA journal_mode = WAL;"
                               "PRAGMA synchronous = NORMAL;"
                               "PRAGMA temp_store = MEMORY;"
                               "PRAGMA foreign_keys = ON;"
                               "PRAGMA cell_size_check = ON;";

#define SCHEMA_VERSION 1

struct _InfDb
{
  sqlite3 *db;
  char *path;
  const InfDbSchema *schema;
  GHashTable *statements; /* SQL → sqlite3_stmt, prepared once */
};

/**
 * inf_db_fail:
 * @db: (nullable): a file whose last SQLite call has failed; %NULL: one that was closed, which all
 *   functions take for one
 * @error: (out): set from SQLite's words: #INF_ERROR_DENIED when another process has the file,
 *   #INF_ERROR_CORRUPT, #INF_ERROR_TOO_LARGE when the disk is full, #INF_ERROR_FAILED
 *
 * Returns: FALSE
 */
gboolean
inf_db_fail (InfDb *db, GError **error)
{
  InfError code = INF_ERROR_FAILED;

  if (!db)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, "the file is closed");
      return FALSE;
    }
  switch (sqlite3_errcode (db->db) & 0xff)
    {
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
                   "%s %s is open in another infinityd; stop that one first", db->schema->what,
                   db->path);
      return FALSE;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
    case SQLITE_CONSTRAINT:
      code = INF_ERROR_CORRUPT;
      break;
    case SQLITE_FULL:
      code = INF_ERROR_TOO_LARGE;
      break;
    default:
      break;
    }
  g_set_error (error, INF_ERROR, code, "%s %s: %s", db->schema->what, db->path,
               sqlite3_errmsg (db->db));
  return FALSE;
}

/**
 * inf_db_run:
 * @db: a file
 * @sql: statements that take and give nothing
 * @error: as inf_db_fail()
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
 * @db: a file with an open transaction
 * @keep: whether all of it went well, so that it is to be kept
 * @error: why it could not be kept; not touched when @keep is %FALSE
 *
 * Returns: whether the transaction was kept
 */
gboolean
inf_db_end (InfDb *db, gboolean keep, GError **error)
{
  if (keep && inf_db_run (db, "COMMIT", error))
    return TRUE;
  if (db && !sqlite3_get_autocommit (db->db))
    inf_db_run (db, "ROLLBACK", NULL);
  return FALSE;
}

/**
 * inf_db_prepare:
 * @db: a file
 * @sql: one statement, of which there are not many: it is prepared once and kept. It has one user
 *   at a time
 * @error: as inf_db_fail()
 *
 * Returns: (transfer full) (nullable): the statement, with nothing bound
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
 * @db: a file
 * @statement: one of its statements
 * @ret_has_row: (out) (optional): whether there is a row to read
 * @error: as inf_db_fail()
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

/* @bytes: (nullable): as NULL */
void
inf_db_bind_bytes (InfDbStatement *statement, int index, GBytes *bytes)
{
  gsize size;

  if (!bytes)
    return; /* NULL is what nothing was bound to */
  const void *data = g_bytes_get_data (bytes, &size);
  inf_db_bind_data (statement, index, data ? data : "", size);
}

guint64
inf_db_get_uint64 (InfDbStatement *statement, int column)
{
  return (guint64)MAX (sqlite3_column_int64 (statement, column), 0);
}

/* A field of another length can only come from a damaged file: it reads as zeros. */
void
inf_db_get_data (InfDbStatement *statement, int column, gpointer ret_data, gsize size)
{
  const void *data = sqlite3_column_blob (statement, column);

  if (data && (gsize)sqlite3_column_bytes (statement, column) == size)
    memcpy (ret_data, data, size);
  else
    memset (ret_data, 0, size);
}

/* Returns: (transfer full) (nullable): %NULL for NULL */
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
 * @db: a file
 * @error: as inf_db_fail()
 *
 * Returns: (transfer full) (nullable): what a file of it would hold, its journal included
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

static gboolean
create_schema (InfDb *db, GError **error)
{
  g_autofree char *mark = g_strdup_printf ("PRAGMA application_id = %d; PRAGMA user_version = %d;",
                                           db->schema->application_id, SCHEMA_VERSION);

  return inf_db_begin (db, error)
         && inf_db_end (db, inf_db_run (db, db->schema->sql, error) && inf_db_run (db, mark, error),
                        error);
}

static gboolean
ensure_schema (InfDb *db, GError **error)
{
  gint64 version, application_id, n_tables;

  if (!read_number (db, "PRAGMA user_version", &version, error)
      || !read_number (db, "PRAGMA application_id", &application_id, error)
      || !read_number (db, "SELECT count(*) FROM sqlite_schema", &n_tables, error))
    return FALSE;
  if (version == 0 && n_tables == 0)
    return create_schema (db, error);
  if (application_id != db->schema->application_id)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "%s is no %s", db->path, db->schema->what);
  else if (version != SCHEMA_VERSION)
    g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                 "%s %s was written by another version of Infinity", db->schema->what, db->path);
  else
    return TRUE;
  return FALSE;
}

/* SQLite gives its journal the mode of the file itself. */
static gboolean
create_file (const char *path, const char *what, GError **error)
{
  int fd = open (path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

  if (fd < 0)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s %s: %s", what, path, g_strerror (errno));
      return FALSE;
    }
  close (fd);
  return TRUE;
}

static void
statement_free (gpointer statement)
{
  sqlite3_finalize (statement);
}

/**
 * inf_db_open:
 * @path: the file, made when it is missing
 * @schema: what it is to be; a constant
 * @error: as inf_db_fail(); #INF_ERROR_UNSUPPORTED when its schema has another version
 *
 * Returns: (transfer full) (nullable): the open database
 */
InfDb *
inf_db_open (const char *path, const InfDbSchema *schema, GError **error)
{
  if (!create_file (path, schema->what, error))
    return NULL;

  g_autoptr (InfDb) db = g_new0 (InfDb, 1);
  db->path = g_strdup (path);
  db->schema = schema;
  db->statements = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, statement_free);
  if (sqlite3_open_v2 (path, &db->db, SQLITE_OPEN_READWRITE, inf_db_disk_get_vfs_name ())
      != SQLITE_OK)
    {
      inf_db_fail (db, error);
      return NULL;
    }
  if (!inf_db_run (db, settings, error) || !ensure_schema (db, error))
    return NULL;
  return g_steal_pointer (&db);
}

void
inf_db_close (InfDb *db)
{
  if (!db)
    return;
  g_hash_table_unref (db->statements);
  sqlite3_close (db->db);
  g_free (db->path);
  g_free (db);
}
