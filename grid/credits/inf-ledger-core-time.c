#include "grid/credits/inf-ledger-core-time.h"

#include "grid/credits/inf-ledger-private.h"

#include <string.h>

/* The core time that this node has given and used, by day, for its owner to look at. Unlike the
 * credits, it includes free leases. The ledger remembers how much of each lease it has counted, so
 * callers pass the running total as often as they like, also after a restart. */

#define N_LARGEST 5
#define LOCAL_DAY "date (?1 / 1000000, 'unixepoch', 'localtime')"

static guint64
get_counted_ms (InfLedger *ledger, const InfLeaseTerms *terms, gboolean is_given)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, NULL, "SELECT served FROM counted_leases WHERE lease = ?1 AND is_given = ?2",
      INF_DB_ID (terms->lease_id), INF_DB_INT (is_given));
  guint64 counted_ms = 0;

  inf_db_next (&query, INF_DB_INTO (counted_ms));
  return counted_ms;
}

/* A failure must not disturb the lease, and the next call makes up for it. */
static void
count (InfLedger *ledger, const InfLeaseTerms *terms, gboolean is_given, const char *submitter_name,
       const char *job_name, guint64 served_ms, gint64 now_unix_us)
{
  gboolean is_own_lease = memcmp (&terms->submitter, &terms->host, sizeof terms->host) == 0;
  /* A node pays itself only as a standby, for the job of another node. */
  gboolean is_given_as_standby = is_given && terms->price_ucredits > 0;

  if ((is_own_lease && !is_given_as_standby) || served_ms == 0)
    return;
  guint64 counted_ms = get_counted_ms (ledger, terms, is_given);
  if (served_ms <= counted_ms)
    return;
  if (!inf_ledger_begin (ledger, NULL))
    return;
  /* Seconds are stored as a real number, so that no sum can overflow. */
  double core_s = (double)(served_ms - counted_ms) / 1000 * terms->slots;
  gboolean ok = inf_db_execute (ledger->db, NULL, "REPLACE INTO counted_leases VALUES (?1, ?2, ?3)",
                                INF_DB_ID (terms->lease_id), INF_DB_INT (is_given),
                                INF_DB_UINT (served_ms));
  if (ok)
    ok = inf_db_execute (ledger->db, NULL,
                         "INSERT INTO core_time VALUES (" LOCAL_DAY ", ?2, ?3, ?4, ?5)"
                         " ON CONFLICT DO UPDATE SET seconds = seconds + ?5",
                         INF_DB_INT (now_unix_us), INF_DB_INT (is_given),
                         INF_DB_TEXT (submitter_name), INF_DB_TEXT (job_name),
                         INF_DB_DOUBLE (core_s));
  inf_ledger_end (ledger, ok, NULL);
}

/* Counts a lease of one of this node's jobs. @served_ms is its whole running time so far. */
void
inf_ledger_count_used_time (InfLedger *ledger, const InfLeaseTerms *terms, guint64 served_ms,
                            gint64 now_unix_us)
{
  count (ledger, terms, FALSE, "", "", served_ms, now_unix_us);
}

/* Returns: (transfer full): "heat" for "heat-3" */
static char *
strip_number (const char *job_name)
{
  const char *dash = strrchr (job_name, '-');
  gboolean is_numbered = dash && dash > job_name && g_ascii_isdigit (dash[1])
                         && dash[1 + strspn (dash + 1, "0123456789")] == '\0';

  return is_numbered ? g_strndup (job_name, dash - job_name) : g_strdup (job_name);
}

/* Counts a lease on this host. @served_ms is its whole running time so far. A submitter's jobs add
 * up if their names differ only in their numbers. */
void
inf_ledger_count_given_time (InfLedger *ledger, const InfLeaseTerms *terms,
                             const char *submitter_name, const char *job_name, guint64 served_ms,
                             gint64 now_unix_us)
{
  g_autofree char *name = strip_number (job_name);

  count (ledger, terms, TRUE, submitter_name, name, served_ms, now_unix_us);
}

static gboolean
list_largest (InfLedger *ledger, gint64 since_unix_us, GPtrArray *largest, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error,
      "SELECT submitter, job, CAST (total (seconds) * 1e6 AS INTEGER) FROM core_time"
      " WHERE day >= " LOCAL_DAY " AND is_given GROUP BY 1, 2 ORDER BY 3 DESC, 1, 2 LIMIT ?2",
      INF_DB_INT (since_unix_us), INF_DB_INT (N_LARGEST));
  char *submitter;
  char *job;
  gint64 given_us;

  while (inf_db_next (&query, INF_DB_INTO (submitter), INF_DB_INTO (job), INF_DB_INTO (given_us)))
    {
      g_autofree char *submitter_name = g_utf8_make_valid (submitter, -1);
      g_autofree char *job_name = g_utf8_make_valid (job, -1);

      inf_record_list_add (largest, &inf_given_time_view_type,
                           &(InfGivenTimeView){ submitter_name, job_name, given_us });
      g_free (submitter);
      g_free (job);
    }
  return !query.has_failed;
}

/**
 * inf_ledger_sum_core_time:
 * @since_unix_us: any time of the first day, in local time
 * @error: a database error
 *
 * Returns: (transfer full) (nullable): the core time of that day and all later ones
 */
InfCoreTimeView *
inf_ledger_sum_core_time (InfLedger *ledger, gint64 since_unix_us, GError **error)
{
  g_autoptr (InfCoreTimeView) view = inf_record_new (&inf_core_time_view_type);
  g_auto (InfDbQuery) query
      = inf_db_query (ledger->db, error,
                      "SELECT CAST (total (seconds * is_given) * 1e6 AS INTEGER),"
                      " CAST (total (seconds * (NOT is_given)) * 1e6 AS INTEGER)"
                      " FROM core_time WHERE day >= " LOCAL_DAY,
                      INF_DB_INT (since_unix_us));

  if (!inf_db_next (&query, INF_DB_INTO (view->given_us), INF_DB_INTO (view->used_us)))
    return NULL;
  if (!list_largest (ledger, since_unix_us, view->largest, error))
    return NULL;
  return g_steal_pointer (&view);
}
