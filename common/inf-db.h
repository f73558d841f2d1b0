#pragma once

#include <glib.h>
#include <sqlite3.h>

/**
 * InfDb:
 *
 * An SQLite database, used by one thread at a time and locked against other processes. A commit
 * does not wait for the disk, so call inf_db_when_saved() before reporting a change to a client or
 * peer.
 */
typedef struct _InfDb InfDb;

/**
 * InfDbMigration:
 * @sql: (nullable): statements that change the tables
 * @convert: (nullable): runs after @sql, for example to rewrite encoded records
 *
 * The step from one schema version to the next. It runs in a transaction, with foreign keys off.
 */
typedef struct
{
  const char *sql;
  gboolean (*convert) (InfDb *db, GError **error);
} InfDbMigration;

/**
 * InfDbSchema:
 * @label: the name of the database in messages, such as "ledger"
 * @application_id: identifies the kind of file
 * @sql: statements that create the tables and indexes of the current version
 * @migrations: (array zero-terminated=1) (nullable): oldest first. Each adds 1 to the version,
 *   which starts at 1.
 */
typedef struct
{
  const char *label;
  gint32 application_id;
  const char *sql;
  const InfDbMigration *migrations;
} InfDbSchema;

/**
 * InfDbSavedFunc:
 * @is_saved: %TRUE if the changes are on disk, %FALSE after a permanent disk error
 */
typedef void (*InfDbSavedFunc) (gboolean is_saved, gpointer user_data);

gboolean inf_db_check (const char *path, const InfDbSchema *schema, gboolean *ret_is_outdated,
                       GError **error);
gboolean inf_db_check_image (GBytes *image, const InfDbSchema *schema, GError **error);
InfDb *inf_db_open (const char *path, const InfDbSchema *schema, GError **error);
InfDb *inf_db_open_in_memory (const InfDbSchema *schema, GError **error);
void inf_db_close (InfDb *db);
void inf_db_close_in_background (InfDb *db);
void inf_db_close_when_opened (GThread *opener);
void inf_db_wait_closed (void);
void inf_db_when_saved (InfDbSavedFunc saved, gpointer user_data);
gboolean inf_db_wait_saved (void);
gboolean inf_db_is_disk_full (void);

GBytes *inf_db_serialize (InfDb *db, GError **error);
gboolean inf_db_run (InfDb *db, const char *sql, GError **error);
gboolean inf_db_begin (InfDb *db, GError **error);
gboolean inf_db_end (InfDb *db, gboolean commit, GError **error);
gboolean inf_db_fail (InfDb *db, GError **error);

typedef enum
{
  INF_DB_TYPE_NONE,
  INF_DB_TYPE_INT32,
  INF_DB_TYPE_INT64,
  INF_DB_TYPE_UINT64,
  INF_DB_TYPE_DOUBLE,
  INF_DB_TYPE_TEXT,
  INF_DB_TYPE_BYTES,
  INF_DB_TYPE_DATA,
} InfDbType;

/* A parameter of a statement. %NULL text or bytes are SQL NULL. */
typedef struct
{
  InfDbType type;
  gint64 integer;
  double real;
  const char *text;
  GBytes *bytes;
  gconstpointer data;
  gsize size;
} InfDbValue;

#define INF_DB_INT(value) ((InfDbValue){ INF_DB_TYPE_INT64, .integer = (value) })
/* SQLite integers are signed, so numbers above %G_MAXINT64 are clamped. */
#define INF_DB_UINT(value) INF_DB_INT ((gint64)MIN (value, (guint64)G_MAXINT64))
#define INF_DB_DOUBLE(value) ((InfDbValue){ INF_DB_TYPE_DOUBLE, .real = (value) })
#define INF_DB_TEXT(value) ((InfDbValue){ INF_DB_TYPE_TEXT, .text = (value) })
#define INF_DB_BYTES(value) ((InfDbValue){ INF_DB_TYPE_BYTES, .bytes = (value) })
#define INF_DB_DATA(start, n) ((InfDbValue){ INF_DB_TYPE_DATA, .data = (start), .size = (n) })
/* An id, key or hash: an array of bytes, or a struct that holds only one. */
#define INF_DB_ID(id) INF_DB_DATA (&(id), INF_DB_ID_SIZE (id))
/* Fails to compile for a pointer. */
#define INF_DB_ID_SIZE(id) sizeof (char[_Alignof(typeof (id)) == 1 ? (int)sizeof (id) : -1])

/* The variable that receives a column. */
typedef struct
{
  InfDbType type;
  gpointer variable;
  gsize size;
} InfDbColumn;

/* Reads a column into a number, a `char *` or a `GBytes *`. The caller frees the last two, which
 * are %NULL for SQL NULL. A negative number reads as 0 in a guint64. */
#define INF_DB_INTO(variable) ((InfDbColumn){ INF_DB_TYPE_OF (variable), &(variable) })
/* clang-format off */
#define INF_DB_TYPE_OF(variable)                                                                   \
  _Generic (&(variable), int *: INF_DB_TYPE_INT32, guint *: INF_DB_TYPE_INT32,                     \
            gint64 *: INF_DB_TYPE_INT64, guint64 *: INF_DB_TYPE_UINT64,                            \
            double *: INF_DB_TYPE_DOUBLE, char **: INF_DB_TYPE_TEXT, GBytes **: INF_DB_TYPE_BYTES)
/* clang-format on */
/* A blob of another size means that the file is damaged, and reads as zeros. */
#define INF_DB_INTO_ID(id) ((InfDbColumn){ INF_DB_TYPE_DATA, &(id), INF_DB_ID_SIZE (id) })

/**
 * InfDbQuery:
 * @has_failed: whether the query's error is set. Check it when inf_db_next() returns %FALSE.
 *
 * A running statement. Declare it with g_auto().
 */
typedef struct
{
  InfDb *db;
  sqlite3_stmt *statement;
  GError **error;
  gboolean has_failed;
} InfDbQuery;

InfDbQuery inf_db_queryv (InfDb *db, const char *sql, const InfDbValue *values, GError **error);
gboolean inf_db_nextv (InfDbQuery *query, const InfDbColumn *columns);
gboolean inf_db_executev (InfDb *db, const char *sql, const InfDbValue *values, GError **error);
void inf_db_query_clear (InfDbQuery *query);

/* The same functions, with the values or columns as arguments. */
#define INF_DB_ARRAY(Type, ...) ((const Type[]){ __VA_ARGS__ __VA_OPT__ (, ){ 0 } })
#define inf_db_query(db, error, sql, ...)                                                          \
  inf_db_queryv (db, sql, INF_DB_ARRAY (InfDbValue, __VA_ARGS__), error)
#define inf_db_next(query, ...) inf_db_nextv (query, INF_DB_ARRAY (InfDbColumn, __VA_ARGS__))
#define inf_db_execute(db, error, sql, ...)                                                        \
  inf_db_executev (db, sql, INF_DB_ARRAY (InfDbValue, __VA_ARGS__), error)

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDb, inf_db_close)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfDbQuery, inf_db_query_clear)
