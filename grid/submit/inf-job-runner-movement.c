#include "grid/submit/inf-job-runner-private.h"

/* Reports the progress of a job's files: read here, sent to the hosts, fetched back. People read
 * it, and the core does not time out a step while files move. */

#define HASHING_INTERVAL_S 1

static void
report_movement (InfJobRunner *self, const char *text)
{
  InfJobEvent event = { .type = INF_JOB_EVENT_MOVED, .text = text };
  GHashTableIter iter;
  gpointer client;

  g_hash_table_iter_init (&iter, self->clients);
  while (inf_job_get_state (self->job) == INF_JOB_STAGING
         && g_hash_table_iter_next (&iter, NULL, &client))
    inf_lease_client_reassure (client);
  inf_job_runner_handle (self, &event);
}

static gboolean
on_hashing_timer (gpointer user_data)
{
  InfJobRunner *self = user_data;
  guint64 done_bytes, total_bytes;

  inf_copy_look (self->hashing, &done_bytes, &total_bytes);
  if (done_bytes == self->hashed_bytes)
    return G_SOURCE_CONTINUE;
  self->hashed_bytes = done_bytes;
  g_autofree char *done = g_format_size (done_bytes);
  g_autofree char *text = g_strdup_printf ("reading files: %s", done);
  report_movement (self, text);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_job_runner_watch_hashing:
 * @copy: (transfer full): of the files that are hashed here, until inf_job_runner_forget_hashing()
 */
void
inf_job_runner_watch_hashing (InfJobRunner *runner, InfCopy *copy)
{
  inf_job_runner_forget_hashing (runner);
  runner->hashing = copy;
  runner->hashed_bytes = 0;
  runner->hashing_timer = g_timeout_add_seconds (HASHING_INTERVAL_S, on_hashing_timer, runner);
}

void
inf_job_runner_forget_hashing (InfJobRunner *runner)
{
  g_clear_handle_id (&runner->hashing_timer, g_source_remove);
  if (runner->hashing)
    inf_copy_cancel (runner->hashing);
  g_clear_pointer (&runner->hashing, inf_copy_unref);
}

/* All hosts together. */
void
inf_job_runner_tell_moved (InfJobRunner *runner)
{
  gboolean is_home = inf_job_get_state (runner->job) == INF_JOB_COLLECTING;
  GPtrArray *hosts = inf_job_get_hosts (runner->job);
  const char *name = NULL;
  guint64 done_bytes = 0, size_bytes = 0, rate = 0;
  guint n_moving = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_job_runner_get_client (runner, &host->peer_id);
      const InfLeaseMoved *moved = client ? inf_lease_client_get_moved (client) : NULL;

      if (!moved || moved->size_bytes == 0)
        continue;
      done_bytes += moved->done_bytes;
      size_bytes += moved->size_bytes;
      if (moved->done_bytes == moved->size_bytes)
        continue;
      rate += moved->rate;
      name = host->name;
      n_moving++;
    }
  g_autofree char *done = g_format_size (done_bytes);
  g_autofree char *size = g_format_size (size_bytes);
  g_autofree char *speed = g_format_size (rate);
  /* a host that reads its outputs doesn't know yet how much there is */
  g_autofree char *amount
      = g_str_equal (done, size) ? g_strdup (done) : g_strdup_printf ("%s of %s", done, size);
  g_autofree char *at = rate > 0 ? g_strdup_printf (", %s/s", speed) : g_strdup ("");
  g_autofree char *whom = n_moving == 1 ? g_strdup (name) : g_strdup_printf ("%u hosts", n_moving);
  g_autofree char *text
      = n_moving == 0
            ? g_strdup_printf ("files: %s", amount)
            : g_strdup_printf ("files %s %s: %s%s", is_home ? "from" : "to", whom, amount, at);
  report_movement (runner, text);
}
