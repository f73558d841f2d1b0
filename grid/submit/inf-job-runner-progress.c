#include "grid/submit/inf-job-runner-private.h"

/* Reports the progress of hashing, uploading and downloading a job's files. Each report is shown
 * to the user and restarts the timeout of the job's current state. While the program runs,
 * exchanges its progress and resource use with the hosts. */

#define HASHING_INTERVAL_S 1
#define STATUS_INTERVAL_MS 1000

static void
report_progress (InfJobRunner *self, const char *text, double fraction)
{
  InfJobEvent event
      = { .type = INF_JOB_EVENT_TRANSFER_PROGRESS, .text = text, .fraction = fraction };
  GHashTableIter iter;
  gpointer client;

  g_hash_table_iter_init (&iter, self->clients);
  while (self->job->state == INF_JOB_STAGING && g_hash_table_iter_next (&iter, NULL, &client))
    inf_lease_client_send_keepalive (client);
  inf_job_runner_handle (self, &event);
}

static gboolean
has_host_progress (InfJobRunner *self)
{
  GHashTableIter iter;
  gpointer client;

  g_hash_table_iter_init (&iter, self->clients);
  while (g_hash_table_iter_next (&iter, NULL, &client))
    if (inf_lease_client_get_progress (client)->size_bytes > 0)
      return TRUE;
  return FALSE;
}

static gboolean
on_hashing_timer (gpointer user_data)
{
  InfJobRunner *self = user_data;
  guint64 done_bytes, total_bytes;

  inf_copy_get_progress (self->hashing, &done_bytes, &total_bytes);
  if (done_bytes == self->hashed_bytes)
    return G_SOURCE_CONTINUE;
  self->hashed_bytes = done_bytes;
  g_autofree char *done = g_format_size_full (done_bytes, G_FORMAT_SIZE_IEC_UNITS);
  g_autofree char *text
      = g_strdup_printf ("%s: %s", self->upload ? "packing software" : "reading files", done);
  if (self->upload && has_host_progress (self))
    inf_job_runner_report_progress (self);
  else
    report_progress (self, text, 0);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_job_runner_watch_hashing:
 * @copy: (transfer full): the progress of the threads that read files
 *
 * Reports the progress of hashing the input files or packing the software, until
 * inf_job_runner_forget_hashing() is called.
 */
void
inf_job_runner_watch_hashing (InfJobRunner *runner, InfCopy *copy)
{
  inf_job_runner_forget_hashing (runner);
  runner->hashing = copy;
  runner->hashed_bytes = 0;
  runner->hashing_timer = g_timeout_add_seconds (HASHING_INTERVAL_S, on_hashing_timer, runner);
}

/* Stops hashing and packing, and removes the packs. */
void
inf_job_runner_forget_hashing (InfJobRunner *runner)
{
  g_clear_handle_id (&runner->hashing_timer, g_source_remove);
  if (runner->hashing)
    inf_copy_cancel (runner->hashing);
  g_clear_pointer (&runner->hashing, inf_copy_unref);
  g_clear_object (&runner->upload);
}

/* Reports the combined transfer progress of all hosts. */
void
inf_job_runner_report_progress (InfJobRunner *runner)
{
  gboolean is_download = runner->job->state == INF_JOB_COLLECTING;
  GPtrArray *hosts = runner->job->hosts;
  const char *name = NULL;
  guint64 done_bytes = 0, size_bytes = 0, rate = 0;
  guint n_moving = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_job_runner_get_client (runner, &host->peer_id);
      const InfLeaseProgress *progress = client ? inf_lease_client_get_progress (client) : NULL;

      if (!progress || progress->size_bytes == 0)
        continue;
      done_bytes += progress->done_bytes;
      size_bytes += progress->size_bytes;
      if (progress->done_bytes == progress->size_bytes)
        continue;
      rate += progress->rate;
      name = host->name;
      n_moving++;
    }
  g_autofree char *done = g_format_size_full (done_bytes, G_FORMAT_SIZE_IEC_UNITS);
  g_autofree char *size = g_format_size_full (size_bytes, G_FORMAT_SIZE_IEC_UNITS);
  g_autofree char *speed = g_format_size_full (rate, G_FORMAT_SIZE_IEC_UNITS);
  /* Omit the total if it equals the amount done. A host that is still hashing its outputs does
   * not know their total size yet. */
  g_autofree char *amount
      = g_str_equal (done, size) ? g_strdup (done) : g_strdup_printf ("%s of %s", done, size);
  g_autofree char *at = rate > 0 ? g_strdup_printf (", %s/s", speed) : g_strdup ("");
  g_autofree char *peer_text
      = n_moving == 1 ? g_strdup (name) : g_strdup_printf ("%u hosts", n_moving);
  g_autofree char *text = n_moving == 0
                              ? g_strdup_printf ("files: %s", amount)
                              : g_strdup_printf ("files %s %s: %s%s", is_download ? "from" : "to",
                                                 peer_text, amount, at);
  report_progress (runner, text,
                   n_moving > 0 ? MIN ((double)done_bytes / (double)size_bytes, 1) : 0);
}

static gboolean
on_status_timer (gpointer user_data)
{
  g_autoptr (InfJobRunner) self = g_object_ref (user_data);
  GPtrArray *hosts = self->job->hosts;
  const char *text = inf_job_is_blocked (self->job) ? NULL : inf_job_get_progress_text (self->job);

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_job_runner_get_client (self, &host->peer_id);

      if (!client || host->is_lost || host->lease != INF_JOB_LEASE_HELD)
        continue;
      /* Keep the granted leases while other hosts wait for their owners. */
      if (self->job->state == INF_JOB_LEASING)
        {
          inf_lease_client_send_keepalive (client);
          continue;
        }
      inf_lease_client_send_status (client, self->job->progress, text);
      /* Payments are less frequent, so update the cost between them. */
      InfJobEvent spent = {
        .type = INF_JOB_EVENT_SPENT,
        .host = &host->peer_id,
        .ucredits = inf_lease_client_get_spent_ucredits (client),
      };
      inf_job_runner_handle (self, &spent);
    }
  return G_SOURCE_CONTINUE;
}

/* Starts or stops the periodic messages to the hosts, according to the job's state. */
void
inf_job_runner_watch_hosts (InfJobRunner *runner)
{
  InfJobState state = runner->job->state;
  GHashTableIter iter;
  gpointer client;

  /* Hosts start to return outputs at different times. Until then, their uploads must not count. */
  g_hash_table_iter_init (&iter, runner->clients);
  while (state == INF_JOB_LAUNCHING && g_hash_table_iter_next (&iter, NULL, &client))
    inf_lease_client_reset_progress (client);
  if ((state != INF_JOB_LEASING && state != INF_JOB_RUNNING) || runner->is_suspended)
    g_clear_handle_id (&runner->status_timer, g_source_remove);
  else if (runner->status_timer == 0)
    runner->status_timer = g_timeout_add (STATUS_INTERVAL_MS, on_status_timer, runner);
}
