#pragma once

#include "grid/submit/driver/inf-run-driver.h"
#include "grid/submit/lease/inf-lease-client.h"

#define INF_TYPE_LEASE_CLIENTS (inf_lease_clients_get_type ())
G_DECLARE_FINAL_TYPE (InfLeaseClients, inf_lease_clients, INF, LEASE_CLIENTS, GObject)

/**
 * InfLeaseClients:
 *
 * The lease clients of a run's hosts. Reports their progress, cost and outages to the run,
 * and the run's status to them. The fields are read-only.
 */
struct _InfLeaseClients
{
  GObject parent;

  InfRunDriver *driver;

  /*< private >*/
  GHashTable *clients; /* InfPeerId → InfLeaseClient */
  guint status_timer;  /* runs while the job is leasing or running */
};

InfLeaseClients *inf_lease_clients_new (InfRunDriver *driver);
void inf_lease_clients_add (InfLeaseClients *self, InfLeaseClient *client);
void inf_lease_clients_set_keeper (InfLeaseClients *self, const InfPeerId *keeper,
                                   GBytes *checkpoint);
void inf_lease_clients_clear (InfLeaseClients *self);

InfLeaseClient *inf_lease_clients_get_client (InfLeaseClients *self, const InfJobHost *host);
InfLeaseClient *inf_lease_clients_need_client (InfLeaseClients *self, const InfJobHost *host);
gboolean inf_lease_clients_holds_slots (InfLeaseClients *self, const InfJobHost *host);
GPtrArray *inf_lease_clients_list_participants (InfLeaseClients *self);

void inf_lease_clients_report (InfLeaseClients *self, const InfJobEvent *event);
void inf_lease_clients_report_loss (InfLeaseClients *self, const InfPeerId *peer_id,
                                    gboolean is_dead, InfCause *because);
void inf_lease_clients_report_end (InfLeaseClients *self);
void inf_lease_clients_check_outages (InfLeaseClients *self);
void inf_lease_clients_report_progress (InfLeaseClients *self, const char *local_text);
void inf_lease_clients_send_status (InfLeaseClients *self);
