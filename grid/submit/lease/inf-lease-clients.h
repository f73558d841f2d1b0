#pragma once

#include "grid/submit/driver/inf-run-driver.h"
#include "grid/submit/lease/inf-lease-client.h"

#define INF_TYPE_JOB_HOSTS (inf_job_hosts_get_type ())
G_DECLARE_FINAL_TYPE (InfJobHosts, inf_job_hosts, INF, JOB_HOSTS, GObject)

/**
 * InfJobHosts:
 *
 * The lease clients of a run's hosts. Reports their progress, cost and outages to the run,
 * and the run's status to them. The fields are read-only.
 */
struct _InfJobHosts
{
  GObject parent;

  InfRunDriver *driver;

  /*< private >*/
  GHashTable *clients; /* InfPeerId → InfLeaseClient */
  guint status_timer;  /* runs while the job is leasing or running */
};

InfJobHosts *inf_job_hosts_new (InfRunDriver *driver);
void inf_job_hosts_add (InfJobHosts *self, InfLeaseClient *client);
void inf_job_hosts_clear (InfJobHosts *self);

InfLeaseClient *inf_job_hosts_get_client (InfJobHosts *self, const InfJobHost *host);
InfLeaseClient *inf_job_hosts_need_client (InfJobHosts *self, const InfJobHost *host);
gboolean inf_job_hosts_holds_slots (InfJobHosts *self, const InfJobHost *host);
GPtrArray *inf_job_hosts_list_participants (InfJobHosts *self);

void inf_job_hosts_report (InfJobHosts *self, const InfJobEvent *event);
void inf_job_hosts_report_loss (InfJobHosts *self, const InfPeerId *peer_id, gboolean is_dead,
                                const char *detail);
void inf_job_hosts_report_end (InfJobHosts *self);
void inf_job_hosts_check_outages (InfJobHosts *self);
void inf_job_hosts_report_progress (InfJobHosts *self, const char *local_text);
void inf_job_hosts_send_status (InfJobHosts *self);
