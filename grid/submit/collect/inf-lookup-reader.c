#include "grid/submit/collect/inf-lookup-reader.h"

#include "grid/submit/collect/inf-missed-paths.h"
#include "grid/submit/task/inf-batch-report.h"

/* Downloads the paths that a job did not find on one host, and adds those that matter to its run.
 * They lead only to advice and retries, so errors are ignored. */

/* A host can name a path on a file server that does not respond. */
#define SEARCH_TIMEOUT_MS 5000

/* What the thread needs. It may outlive the reading. */
typedef struct
{
  InfJobContext *context;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  GBytes *lookups;
  gint64 launched_unix_us;
} Query;

typedef struct
{
  GTask *task; /* its source object is the driver */
  InfJobState state;
  guint timer;
} Reading;

static void
query_free (gpointer data)
{
  Query *query = data;

  inf_job_context_unref (query->context);
  inf_job_spec_unref (query->spec);
  inf_job_findings_unref (query->findings);
  g_bytes_unref (query->lookups);
  g_free (query);
}

static void
finish (Reading *reading)
{
  g_task_return_boolean (reading->task, TRUE);
  g_object_unref (reading->task);
  g_free (reading);
}

static void
search_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Query *query = task_data;
  InfMissedPaths *missed = inf_missed_paths_find (query->lookups, query->spec, query->findings,
                                                  query->context->software_finder,
                                                  query->launched_unix_us, cancellable);

  g_task_return_pointer (task, missed, (GDestroyNotify)inf_missed_paths_free);
}

static void
add_to_run (InfRun *run, const InfMissedPaths *missed)
{
  g_auto (InfBatchReport) report = { 0 };

  inf_misses_add (&run->misses, missed->paths, missed->software);
  if (run->batch.positions)
    inf_misses_add_tolerated (&run->misses, missed->tolerated);
  if (!missed->software[0] || !run->batch.positions)
    return;
  inf_batch_report_update (&report, &run->batch, run->log.path);
  inf_run_set_failed_early (run, inf_batch_report_has_failed_early (&report, run));
}

static void
on_searched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Reading *reading = user_data;
  InfRunDriver *driver = g_task_get_source_object (reading->task);
  g_autoptr (InfMissedPaths) missed = g_task_propagate_pointer (G_TASK (result), NULL);

  /* Without a result, the timer has fired. */
  if (missed)
    g_source_remove (reading->timer);
  if (missed && inf_run_driver_is_at (driver, reading->state))
    add_to_run (driver->run, missed);
  finish (reading);
}

static gboolean
on_timeout (gpointer cancellable)
{
  g_cancellable_cancel (cancellable);
  return G_SOURCE_REMOVE;
}

static void
on_downloaded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Reading *reading = user_data;
  InfRunDriver *driver = g_task_get_source_object (reading->task);
  g_autoptr (GBytes) lookups
      = inf_lease_client_read_finish (INF_LEASE_CLIENT (source), result, NULL);

  /* The submitter looks at its own disk when the standby hands the run back. */
  if (!lookups || g_bytes_get_size (lookups) == 0 || !inf_run_driver_is_at (driver, reading->state)
      || inf_job_context_is_guest (driver->context))
    {
      finish (reading);
      return;
    }
  if (!driver->job->spec->internet)
    inf_misses_add_hosts (&driver->run->misses, lookups);
  const Query query = {
    .context = inf_job_context_ref (driver->context),
    .spec = inf_job_spec_ref (driver->job->spec),
    .findings = inf_job_findings_ref (driver->job->findings),
    .lookups = g_steal_pointer (&lookups),
    .launched_unix_us = driver->run->state_times[INF_JOB_LAUNCHING].began_unix_us,
  };
  GCancellable *timeout = g_cancellable_new ();
  g_autoptr (GTask) search = g_task_new (NULL, timeout, on_searched, reading);

  reading->timer = g_timeout_add_full (G_PRIORITY_DEFAULT, SEARCH_TIMEOUT_MS, on_timeout, timeout,
                                       g_object_unref);
  g_task_set_task_data (search, g_memdup2 (&query, sizeof query), query_free);
  g_task_set_return_on_cancel (search, TRUE);
  g_task_run_in_thread (search, search_in_thread);
}

/**
 * inf_lookup_reader_run_async:
 * @client: of a host of the driver's run, which is running or collecting
 * @callback: gets a #GTask that succeeds unless it is cancelled
 *
 * Adds the missed paths and host names to the notices of the run, unless that has left its state
 * meanwhile.
 */
void
inf_lookup_reader_run_async (InfRunDriver *driver, InfLeaseClient *client,
                             GCancellable *cancellable, GAsyncReadyCallback callback,
                             gpointer user_data)
{
  Reading *reading = g_new0 (Reading, 1);

  reading->task = g_task_new (driver, cancellable, callback, user_data);
  reading->state = driver->run->state;
  inf_lease_client_read_lookups_async (client, cancellable, on_downloaded, reading);
}
