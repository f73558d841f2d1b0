#include "grid/submit/inf-job-runner-private.h"

#include "common/inf-db.h"

/* Hosts that don't answer while the program runs. Unreachable is not dead: the job waits as long as
 * the lease says, unless the host's node is known to have ended, or the job is ending anyway. */

#define NOTABLE_SILENCE_US (2 * G_TIME_SPAN_SECOND)

/* Whether the program runs, and is to go on. */
gboolean
inf_job_runner_bears_silence (InfJobRunner *runner)
{
  return inf_job_get_state (runner->job) == INF_JOB_RUNNING && !inf_job_get_reason (runner->job);
}

/* Says who is waited for, and gives up those who aren't any more. */
void
inf_job_runner_review_silence (InfJobRunner *runner)
{
  GPtrArray *hosts = inf_job_get_hosts (runner->job);
  g_autofree char *text = NULL;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_job_runner_get_client (runner, &host->peer_id);
      gint64 silence_us = client ? inf_lease_client_get_silence_us (client) : 0;

      if (silence_us < NOTABLE_SILENCE_US || host->is_dead)
        continue;
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (runner->context->gossip, &host->peer_id);
      if (info && info->session != inf_lease_client_get_session (client))
        inf_job_runner_host_lost (runner, &host->peer_id, TRUE, "it was restarted");
      else if (!inf_job_runner_bears_silence (runner) && (!info || info->state > INF_PEER_SUSPECT))
        inf_job_runner_host_lost (runner, &host->peer_id, TRUE, NULL);
      else if (!text)
        text = g_strdup_printf ("%s has not answered for %d s", host->name,
                                (int)(silence_us / G_TIME_SPAN_SECOND));
    }
  InfJobEvent event = { .type = INF_JOB_EVENT_HELD_UP, .text = text };
  if (inf_job_get_state (runner->job) == INF_JOB_RUNNING && !inf_db_is_disk_full ())
    inf_job_runner_handle (runner, &event);
}
