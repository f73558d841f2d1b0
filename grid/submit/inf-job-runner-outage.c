#include "grid/submit/inf-job-runner-private.h"

#include "common/inf-db.h"

/* Handles hosts that stop responding while the program is running. The job waits for the lease's
 * grace period, unless the host is known to have restarted or the job is terminating anyway. */

#define MIN_REPORTED_OUTAGE_US (2 * G_TIME_SPAN_SECOND)

/* Returns whether the job waits for unresponsive hosts: it is running and not terminating. */
gboolean
inf_job_runner_tolerates_outage (InfJobRunner *runner)
{
  return runner->job->state == INF_JOB_RUNNING && !runner->job->reason;
}

/* Reports which host is unresponsive, and marks hosts as dead when waiting for them is
 * pointless. */
void
inf_job_runner_check_outages (InfJobRunner *runner)
{
  GPtrArray *hosts = runner->job->hosts;
  g_autofree char *text = NULL;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_job_runner_get_client (runner, &host->peer_id);
      gint64 outage_us = client ? inf_lease_client_get_outage_us (client) : 0;

      if (outage_us < MIN_REPORTED_OUTAGE_US || host->is_dead)
        continue;
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (runner->context->gossip, &host->peer_id);
      if (info && info->session != inf_lease_client_get_session (client))
        inf_job_runner_host_lost (runner, &host->peer_id, TRUE, "it restarted");
      else if (!inf_job_runner_tolerates_outage (runner)
               && (!info || info->state > INF_PEER_SUSPECT))
        inf_job_runner_host_lost (runner, &host->peer_id, TRUE, NULL);
      else if (!text)
        text = g_strdup_printf ("%s has not responded for %d s", host->name,
                                (int)(outage_us / G_TIME_SPAN_SECOND));
    }
  InfJobEvent event = { .type = INF_JOB_EVENT_BLOCKED, .text = text };
  if (runner->job->state == INF_JOB_RUNNING && !inf_db_is_disk_full ())
    inf_job_runner_handle (runner, &event);
}
