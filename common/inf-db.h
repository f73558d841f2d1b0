#pragma once

#include <glib.h>
#include <sqlite3.h>

/**
 * InfDb:
 *
 * An SQLite file, used by one thread at a time and locked against other processes. A commit does
 * not wait for the disk: call inf_db_when_saved() before telling anyone about it.
 */
typedef struct _InfDb InfDb;

/**
 * InfDbSchema:
 * @what: what the file is, for messages: "ledger"
 * @application_id: identifies the kind of file
 * @sql: statements that create its tables and indexes
 *
 * What a file of one kind looks like.
 */
typedef struct
{
  const char *what;
  gint32 application_id;
  const char *sql;
} InfDbSchema;

/**
 * InfDbSavedFunc:
 * @is_saved: whether the disk has it; %FALSE when it has failed for good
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
gboolean inf_db_end (InfDb *db, gboolean keep, GError **error);
gboolean inf_db_fail (InfDb *db, GError **error);

/**
 * InfDbStatement:
 *
 * A statement in use. Given back by g_autoptr().
 */
typedef struct sqlite3_stmt InfDbStatement;

InfDbStatement *inf_db_prepare (InfDb *db, const char *sql, GError **error);
gboolean inf_db_step (InfDb *db, InfDbStatement *statement, gboolean *ret_has_row, GError **error);
void inf_db_statement_done (InfDbStatement *statement);

/* Numbers are at most %G_MAXINT64. */
void inf_db_bind_uint64 (InfDbStatement *statement, int index, guint64 number);
void inf_db_bind_data (InfDbStatement *statement, int index, gconstpointer data, gsize size);
void inf_db_bind_bytes (InfDbStatement *statement, int index, GBytes *bytes);
guint64 inf_db_get_uint64 (InfDbStatement *statement, int column);
void inf_db_get_data (InfDbStatement *statement, int column, gpointer ret_data, gsize size);
GBytes *inf_db_get_bytes (InfDbStatement *statement, int column);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDb, inf_db_close)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDbStatement, inf_db_statement_done)
