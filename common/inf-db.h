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
 * InfDbSchema:
 * @label: the name of the database in messages, such as "ledger"
 * @application_id: identifies the kind of file
 * @sql: statements that create the tables and indexes
 */
typedef struct
{
  const char *label;
  gint32 application_id;
  const char *sql;
} InfDbSchema;

/**
 * InfDbSavedFunc:
 * @is_saved: %TRUE if the changes are on disk, %FALSE after a permanent disk error
 */
typedef void (*InfDbSavedFunc) (gboolean is_saved, gpointer user_data);

InfDb *inf_db_open (const char *path, const InfDbSchema *schema, GError **error);
void inf_db_close (InfDb *db);
void inf_db_when_saved (InfDbSavedFunc saved, gpointer user_data);
gboolean inf_db_wait_saved (void);
gboolean inf_db_is_disk_full (void);

GBytes *inf_db_serialize (InfDb *db, GError **error);
gboolean inf_db_run (InfDb *db, const char *sql, GError **error);
gboolean inf_db_begin (InfDb *db, GError **error);
gboolean inf_db_end (InfDb *db, gboolean commit, GError **error);
gboolean inf_db_fail (InfDb *db, GError **error);

/**
 * InfDbStatement:
 *
 * A cached prepared statement. g_autoptr() resets it for reuse.
 */
typedef struct sqlite3_stmt InfDbStatement;

InfDbStatement *inf_db_prepare (InfDb *db, const char *sql, GError **error);
gboolean inf_db_step (InfDb *db, InfDbStatement *statement, gboolean *ret_has_row, GError **error);
void inf_db_statement_done (InfDbStatement *statement);

/* SQLite integers are signed, so numbers above %G_MAXINT64 are clamped. */
void inf_db_bind_uint64 (InfDbStatement *statement, int index, guint64 number);
void inf_db_bind_data (InfDbStatement *statement, int index, gconstpointer data, gsize size);
void inf_db_bind_bytes (InfDbStatement *statement, int index, GBytes *bytes);
guint64 inf_db_get_uint64 (InfDbStatement *statement, int column);
void inf_db_get_data (InfDbStatement *statement, int column, gpointer ret_data, gsize size);
GBytes *inf_db_get_bytes (InfDbStatement *statement, int column);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDb, inf_db_close)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDbStatement, inf_db_statement_done)
