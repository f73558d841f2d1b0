#include "daemon/node/usage/inf-history.h"

#include "common/inf-db.h"
#include "common/record/inf-field.h"

#define MAX_CHANGES 10000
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
      "  ended INTEGER, price INTEGER, earned INTEGER, closed INTEGER, job_name TEXT);"
      "CREATE INDEX leases_by_end ON leases (ended);"
      "CREATE TABLE changes (id INTEGER PRIMARY KEY, time INTEGER, administrator TEXT,"
      "  administrator_id TEXT, command TEXT);";

/* A table of the ids of running leases. Their records are saved but left out of listings. The
 * table is temporary, so after a crash it is empty and those leases are listed. */
static const char running_table[] = "CREATE TEMP TABLE running (id TEXT PRIMARY KEY)";

static const InfDbMigration migrations[] = { { "ALTER TABLE leases ADD job_name TEXT" }, { 0 } };

const InfDbSchema inf_history_schema = { .label = "history",
                                         .application_id = 0x496e6648 /* "InfH" */,
                                         .sql = tables,
                                         .migrations = migrations };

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

  history->db = inf_db_open (path, &inf_history_schema, error);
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
  InfDbValue values[INF_N_SAMPLE_KINDS + 2] = { INF_DB_INT (sample->time_unix_us) };

  for (int i = 0; i < INF_N_SAMPLE_KINDS; i++)
    values[1 + i] = INF_DB_DOUBLE (sample->values[i]);
  return inf_db_executev (history->db, "INSERT OR REPLACE INTO samples VALUES (?, ?, ?, ?, ?, ?)",
                          values, error)
         && inf_db_execute (history->db, error, "DELETE FROM samples WHERE time < ?",
                            INF_DB_INT (sample->time_unix_us - RETENTION_US));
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
  g_auto (InfDbQuery) query
      = inf_db_query (history->db, error, "SELECT * FROM samples WHERE time >= ? ORDER BY time",
                      INF_DB_INT (since_unix_us));
  g_autoptr (GArray) samples = g_array_new (FALSE, FALSE, sizeof (InfSample));
  InfSample sample = { 0 };
  InfDbColumn columns[INF_N_SAMPLE_KINDS + 2] = { INF_DB_INTO (sample.time_unix_us) };

  for (int i = 0; i < INF_N_SAMPLE_KINDS; i++)
    columns[1 + i] = INF_DB_INTO (sample.values[i]);
  while (inf_db_nextv (&query, columns))
    g_array_append_val (samples, sample);
  return query.has_failed ? NULL : g_steal_pointer (&samples);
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
  g_autofree char *cause = inf_cause_to_text (lease->end_cause);

  return inf_db_execute (history->db, error,
                         lease->is_running ? "INSERT OR IGNORE INTO running VALUES (?)"
                                           : "DELETE FROM running WHERE id = ?",
                         INF_DB_TEXT (lease->id))
         && inf_db_execute (
             history->db, error,
             "INSERT OR REPLACE INTO leases VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
             INF_DB_TEXT (lease->id), INF_DB_TEXT (lease->job), INF_DB_TEXT (lease->submitter),
             INF_DB_TEXT (lease->submitter_name), INF_DB_TEXT (lease->program), INF_DB_TEXT (cause),
             INF_DB_INT (lease->slots), INF_DB_INT (lease->since_unix_us),
             INF_DB_INT (lease->ended_unix_us), INF_DB_UINT (lease->price_ucredits),
             INF_DB_UINT (lease->earned_ucredits), INF_DB_UINT (lease->closed_ucredits),
             INF_DB_TEXT (lease->job_name ?: ""))
         && inf_db_execute (history->db, error,
                            "DELETE FROM leases WHERE id IN"
                            " (SELECT id FROM leases ORDER BY ended DESC LIMIT -1 OFFSET ?)",
                            INF_DB_INT (INF_HISTORY_MAX_LEASES));
}

void
inf_past_lease_free (InfPastLease *lease)
{
  g_free (lease->id);
  g_free (lease->job);
  g_free (lease->job_name);
  g_free (lease->submitter);
  g_free (lease->submitter_name);
  g_free (lease->program);
  inf_record_unref (lease->end_cause);
  g_free (lease);
}

static GPtrArray *
read_leases (InfDbQuery *query)
{
  g_autoptr (GPtrArray) leases
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_past_lease_free);
  InfPastLease row = { 0 };
  char *cause = NULL;
  char **texts[] = { &row.id,      &row.job, &row.job_name, &row.submitter, &row.submitter_name,
                     &row.program, &cause };

  while (inf_db_next (query, INF_DB_INTO (row.id), INF_DB_INTO (row.job),
                      INF_DB_INTO (row.submitter), INF_DB_INTO (row.submitter_name),
                      INF_DB_INTO (row.program), INF_DB_INTO (cause), INF_DB_INTO (row.slots),
                      INF_DB_INTO (row.since_unix_us), INF_DB_INTO (row.ended_unix_us),
                      INF_DB_INTO (row.price_ucredits), INF_DB_INTO (row.earned_ucredits),
                      INF_DB_INTO (row.closed_ucredits), INF_DB_INTO (row.job_name)))
    {
      for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
        if (!*texts[i] || !g_utf8_validate (*texts[i], -1, NULL))
          inf_set_string (texts[i], g_strdup (""));
      row.end_cause = inf_cause_from_host_text (cause);
      g_clear_pointer (&cause, g_free);
      g_ptr_array_add (leases, g_memdup2 (&row, sizeof row));
    }
  return query->has_failed ? NULL : g_steal_pointer (&leases);
}

/* Returns: (transfer full) (nullable): the record with @id */
InfPastLease *
inf_history_find_lease (InfHistory *history, const char *id)
{
  g_auto (InfDbQuery) query
      = inf_db_query (history->db, NULL, "SELECT * FROM leases WHERE id = ?", INF_DB_TEXT (id));
  g_autoptr (GPtrArray) leases = read_leases (&query);

  return leases && leases->len > 0 ? g_ptr_array_steal_index (leases, 0) : NULL;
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
  g_auto (InfDbQuery) query = inf_db_query (
      history->db, error,
      "SELECT * FROM leases WHERE id NOT IN running ORDER BY ended DESC, id LIMIT ? OFFSET ?",
      INF_DB_INT (MIN (limit, INF_HISTORY_MAX_LISTED)), INF_DB_INT (offset));

  return read_leases (&query);
}

/* Adds an #InfRemoteChange with the current time, and deletes the oldest if there are too many. */
gboolean
inf_history_add_change (InfHistory *history, const char *administrator,
                        const char *administrator_id, const char *command, GError **error)
{
  return inf_db_execute (history->db, error,
                         "DELETE FROM changes WHERE id <= (SELECT max(id) FROM changes) - ?",
                         INF_DB_INT (MAX_CHANGES))
         && inf_db_execute (history->db, error, "INSERT INTO changes VALUES (NULL, ?, ?, ?, ?)",
                            INF_DB_INT (g_get_real_time ()), INF_DB_TEXT (administrator),
                            INF_DB_TEXT (administrator_id), INF_DB_TEXT (command));
}

/* Undoes inf_history_add_change(), for a change that then failed or had no effect. */
gboolean
inf_history_remove_last_change (InfHistory *history, GError **error)
{
  return inf_db_run (history->db, "DELETE FROM changes WHERE id = (SELECT max(id) FROM changes)",
                     error);
}

/* Returns: (transfer full) (element-type InfRemoteChange) (nullable): the changes, newest first */
GPtrArray *
inf_history_list_changes (InfHistory *history, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      history->db, error,
      "SELECT time, administrator, administrator_id, command FROM changes ORDER BY id DESC LIMIT ?",
      INF_DB_INT (MAX_CHANGES));
  g_autoptr (GPtrArray) changes = inf_record_list_new ();
  InfRemoteChange row = { 0 };

  while (inf_db_next (&query, INF_DB_INTO (row.time_unix_us), INF_DB_INTO (row.administrator),
                      INF_DB_INTO (row.administrator_id), INF_DB_INTO (row.command)))
    {
      inf_set_string (&row.administrator, g_utf8_make_valid (row.administrator ?: "", -1));
      inf_set_string (&row.administrator_id, g_utf8_make_valid (row.administrator_id ?: "", -1));
      inf_set_string (&row.command, g_utf8_make_valid (row.command ?: "", -1));
      inf_record_list_add (changes, &inf_remote_change_type, &row);
      inf_record_clear (&inf_remote_change_type, &row);
    }
  return query.has_failed ? NULL : g_steal_pointer (&changes);
}
