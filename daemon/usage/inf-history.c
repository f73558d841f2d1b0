#include "daemon/usage/inf-history.h"

#include "common/inf-db.h"

#define RETENTION_US (7 * 24 * 3600 * (gint64)G_USEC_PER_SEC)

struct _InfHistory
{
  InfDb *db;
};

static const char tables[]
    = "CREATE TABLE samples (time INTEGER PRIMARY KEY, cpu REAL, cpu_jobs REAL,"
      "  memory REAL, memory_jobs REAL, earned REAL);"
      "CREATE TABLE leases (id TEXT PRIMARY KEY, job TEXT, client TEXT,"
      "  client_name TEXT, program TEXT, end_reason TEXT, slots INTEGER, since INTEGER,"
      "  ended INTEGER, price INTEGER, earned INTEGER);"
      "CREATE INDEX leases_by_end ON leases (ended);";

/* A table of the ids of running leases. Their records are saved but left out of listings. The
 * table is temporary, so after a crash it is empty and those leases are listed. */
static const char running_table[] = "CREATE TEMP TABLE running (id TEXT PRIMARY KEY)";

static const InfDbSchema schema
    = { .label = "history", .application_id = 0x496e6648 /* "InfH" */, .sql = tables };

/**
 * inf_history_open:
 * @path: the database file; created if missing
 * @error: as inf_db_fail()
 *
 * Returns: (transfer full) (nullable): the history
 */
InfHistory *
inf_history_open (const char *path, GError **error)
{
  g_autoptr (InfHistory) history = g_new0 (InfHistory, 1);

  history->db = inf_db_open (path, &schema, error);
  if (!history->db || !inf_db_run (history->db, running_table, error))
    return NULL;
  return g_steal_pointer (&history);
}

void
inf_history_close (InfHistory *history)
{
  if (!history)
    return;
  inf_db_close (history->db);
  g_free (history);
}

static gboolean
forget_samples (InfHistory *history, gint64 before_unix_us, GError **error)
{
  g_autoptr (InfDbStatement) statement
      = inf_db_prepare (history->db, "DELETE FROM samples WHERE time < ?", error);

  if (!statement)
    return FALSE;
  sqlite3_bind_int64 (statement, 1, before_unix_us);
  return inf_db_step (history->db, statement, NULL, error);
}

/**
 * inf_history_add_sample:
 * @sample: the average of one minute
 * @error: as inf_db_fail()
 *
 * Adds @sample and deletes samples older than a week.
 */
gboolean
inf_history_add_sample (InfHistory *history, const InfSample *sample, GError **error)
{
  g_autoptr (InfDbStatement) statement = inf_db_prepare (
      history->db, "INSERT OR REPLACE INTO samples VALUES (?, ?, ?, ?, ?, ?)", error);

  if (!statement)
    return FALSE;
  sqlite3_bind_int64 (statement, 1, sample->time_unix_us);
  for (int i = 0; i < INF_N_SAMPLE_KINDS; i++)
    sqlite3_bind_double (statement, 2 + i, sample->values[i]);
  return inf_db_step (history->db, statement, NULL, error)
         && forget_samples (history, sample->time_unix_us - RETENTION_US, error);
}

/**
 * inf_history_list_samples:
 * @error: as inf_db_fail()
 *
 * Returns: (transfer full) (element-type InfSample) (nullable): the samples, oldest first
 */
GArray *
inf_history_list_samples (InfHistory *history, gint64 since_unix_us, GError **error)
{
  g_autoptr (InfDbStatement) statement
      = inf_db_prepare (history->db, "SELECT * FROM samples WHERE time >= ? ORDER BY time", error);
  g_autoptr (GArray) samples = g_array_new (FALSE, FALSE, sizeof (InfSample));
  gboolean has_row;

  if (!statement)
    return NULL;
  sqlite3_bind_int64 (statement, 1, since_unix_us);
  while (inf_db_step (history->db, statement, &has_row, error))
    {
      if (!has_row)
        return g_steal_pointer (&samples);
      InfSample sample = { .time_unix_us = sqlite3_column_int64 (statement, 0) };
      for (int i = 0; i < INF_N_SAMPLE_KINDS; i++)
        sample.values[i] = sqlite3_column_double (statement, 1 + i);
      g_array_append_val (samples, sample);
    }
  return NULL;
}

static gboolean
forget_leases (InfHistory *history, GError **error)
{
  g_autoptr (InfDbStatement) statement
      = inf_db_prepare (history->db,
                        "DELETE FROM leases WHERE id IN"
                        " (SELECT id FROM leases ORDER BY ended DESC LIMIT -1 OFFSET ?)",
                        error);

  if (!statement)
    return FALSE;
  sqlite3_bind_int (statement, 1, INF_HISTORY_MAX_LEASES);
  return inf_db_step (history->db, statement, NULL, error);
}

static gboolean
mark_running (InfHistory *history, const InfPastLease *lease, GError **error)
{
  g_autoptr (InfDbStatement) statement
      = inf_db_prepare (history->db,
                        lease->is_running ? "INSERT OR IGNORE INTO running VALUES (?)"
                                          : "DELETE FROM running WHERE id = ?",
                        error);

  if (!statement)
    return FALSE;
  sqlite3_bind_text (statement, 1, lease->id, -1, SQLITE_STATIC);
  return inf_db_step (history->db, statement, NULL, error);
}

/**
 * inf_history_put_lease:
 * @error: as inf_db_fail()
 *
 * Saves a lease, replacing any earlier record of it. The record of a running lease is listed only
 * if the node crashes before replacing it, so it should describe the lease as ended by a crash.
 */
gboolean
inf_history_put_lease (InfHistory *history, const InfPastLease *lease, GError **error)
{
  const char *texts[] = { lease->id,      lease->job,       lease->submitter, lease->submitter_name,
                          lease->program, lease->end_reason };
  const gint64 numbers[] = { lease->slots, lease->since_unix_us, lease->ended_unix_us,
                             (gint64)lease->price_ucredits, (gint64)lease->earned_ucredits };
  g_autoptr (InfDbStatement) statement = inf_db_prepare (
      history->db, "INSERT OR REPLACE INTO leases VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", error);
  int position = 1;

  if (!statement || !mark_running (history, lease, error))
    return FALSE;
  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    sqlite3_bind_text (statement, position++, texts[i], -1, SQLITE_STATIC);
  for (guint i = 0; i < G_N_ELEMENTS (numbers); i++)
    sqlite3_bind_int64 (statement, position++, numbers[i]);
  return inf_db_step (history->db, statement, NULL, error) && forget_leases (history, error);
}

static char *
text_of (InfDbStatement *statement, int column)
{
  const char *text = (const char *)sqlite3_column_text (statement, column);

  return g_strdup (text && g_utf8_validate (text, -1, NULL) ? text : "");
}

/**
 * inf_history_list_leases:
 * @offset: the number of newest leases to skip
 * @limit: the maximum number of leases, capped at %INF_HISTORY_MAX_LISTED
 * @error: as inf_db_fail()
 *
 * Returns: (transfer full) (element-type InfPastLease) (nullable): the leases, newest first
 */
GPtrArray *
inf_history_list_leases (InfHistory *history, guint offset, guint limit, GError **error)
{
  g_autoptr (InfDbStatement) statement = inf_db_prepare (
      history->db,
      "SELECT * FROM leases WHERE id NOT IN running ORDER BY ended DESC, id LIMIT ? OFFSET ?",
      error);
  g_autoptr (GPtrArray) leases
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_past_lease_free);
  gboolean has_row;

  if (!statement)
    return NULL;
  sqlite3_bind_int64 (statement, 1, MIN (limit, INF_HISTORY_MAX_LISTED));
  sqlite3_bind_int64 (statement, 2, offset);
  while (inf_db_step (history->db, statement, &has_row, error))
    {
      if (!has_row)
        return g_steal_pointer (&leases);
      InfPastLease *lease = g_new0 (InfPastLease, 1);
      lease->id = text_of (statement, 0);
      lease->job = text_of (statement, 1);
      lease->submitter = text_of (statement, 2);
      lease->submitter_name = text_of (statement, 3);
      lease->program = text_of (statement, 4);
      lease->end_reason = text_of (statement, 5);
      lease->slots = (guint)sqlite3_column_int64 (statement, 6);
      lease->since_unix_us = sqlite3_column_int64 (statement, 7);
      lease->ended_unix_us = sqlite3_column_int64 (statement, 8);
      lease->price_ucredits = (guint64)sqlite3_column_int64 (statement, 9);
      lease->earned_ucredits = (guint64)sqlite3_column_int64 (statement, 10);
      g_ptr_array_add (leases, lease);
    }
  return NULL;
}

void
inf_past_lease_free (InfPastLease *lease)
{
  if (!lease)
    return;
  g_free (lease->id);
  g_free (lease->job);
  g_free (lease->submitter);
  g_free (lease->submitter_name);
  g_free (lease->program);
  g_free (lease->end_reason);
  g_free (lease);
}
