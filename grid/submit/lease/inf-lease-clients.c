#include "grid/submit/lease/inf-lease-clients.h"

#include "common/inf-db.h"
#include "grid/runtime/mpi/inf-launch.h"
#include "grid/submit/lease/inf-lease-command.h"
#include "grid/submit/plan/inf-job-planner.h"

#include <string.h>

#define MIN_REPORTED_OUTAGE_US (2 * G_TIME_SPAN_SECOND)
/* Timers in seconds fire together, so the costs of all jobs and the balance change at once. */
#define STATUS_INTERVAL_S 1

G_DEFINE_FINAL_TYPE (InfLeaseClients, inf_lease_clients, G_TYPE_OBJECT)

static void
inf_lease_clients_finalize (GObject *object)
{
  InfLeaseClients *self = INF_LEASE_CLIENTS (object);

  g_clear_handle_id (&self->status_timer, g_source_remove);
  g_hash_table_unref (self->clients);
  g_object_unref (self->driver);
  G_OBJECT_CLASS (inf_lease_clients_parent_class)->finalize (object);
}

static void
inf_lease_clients_class_init (InfLeaseClientsClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_lease_clients_finalize;
  /* Gets each new #InfLeaseClient. */
  g_signal_new ("added", INF_TYPE_LEASE_CLIENTS, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, INF_TYPE_LEASE_CLIENT);
}

static void
inf_lease_clients_init (InfLeaseClients *self)
{
  self->clients
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_object_unref);
}

/* This is not called for each reply, so that a host cannot keep the job store and the log busy. */
static void
report_suspension (InfLeaseClients *self)
{
  const InfRun *run = self->driver->run;
  InfJobEvent event = { .type = INF_JOB_EVENT_SUSPENSION };

  if (run->state != INF_JOB_RUNNING)
    return;
  InfLeaseClient *first = inf_lease_clients_get_client (self, run->hosts->pdata[0]);
  gboolean is_new = FALSE;
  if (first)
    is_new = inf_lease_client_take_suspension (first, &event.suspension);
  if (is_new)
    inf_run_driver_handle (self->driver, &event);
}

/* Passes the cost and running time so far to the job, and the job's figure to the balance. */
static void
report_spent (InfLeaseClients *self, const InfJobHost *host)
{
  InfLeaseClient *client = inf_lease_clients_get_client (self, host);

  if (!client || host->lease != INF_JOB_LEASE_HELD || host->contact != INF_JOB_CONTACT_OK)
    return;
  guint64 spent_ucredits = MAX (host->spent_ucredits, inf_lease_client_get_spent_ucredits (client));
  inf_lease_client_show_spent (client, spent_ucredits);
  inf_run_driver_handle (self->driver,
                         &(InfJobEvent){
                             .type = INF_JOB_EVENT_SPENT,
                             .host = &host->peer_id,
                             .spent.ucredits = spent_ucredits,
                             .spent.served_us = inf_lease_client_get_served_us (client),
                         });
}

/* A host's network use and the time of its last report must outlast a crash of this node. The time
 * is shown to the minute. */
static void
save_host_reports (InfLeaseClients *self)
{
  InfRun *run = self->driver->run;
  gboolean has_changed = FALSE;

  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      InfLeaseClient *client = inf_lease_clients_get_client (self, host);
      gint64 seen_unix_us = client ? inf_lease_client_get_seen_unix_us (client) : 0;

      if (client && run->hosts->len > 1 && run->is_metered)
        has_changed
            |= inf_network_use_merge (&host->network, inf_lease_client_get_network_use (client));
      if (seen_unix_us == 0)
        continue;
      has_changed |= seen_unix_us / G_TIME_SPAN_MINUTE != host->seen_unix_us / G_TIME_SPAN_MINUTE;
      host->seen_unix_us = seen_unix_us;
    }
  if (has_changed && !self->driver->is_suspended)
    inf_run_driver_save (self->driver, NULL);
}

/* Returns: (nullable): the client of @host, if it can be sent messages about its lease */
static InfLeaseClient *
get_reachable_client (InfLeaseClients *self, const InfJobHost *host)
{
  return host->contact == INF_JOB_CONTACT_OK && host->lease == INF_JOB_LEASE_HELD
                 && !self->driver->is_suspended
             ? inf_lease_clients_get_client (self, host)
             : NULL;
}

/* Sends a running job's progress and a batch's controls now, as also happens once a second. */
void
inf_lease_clients_send_status (InfLeaseClients *self)
{
  InfRun *run = self->driver->run;
  const char *text = inf_run_is_blocked (run) ? NULL : inf_run_get_progress_text (run);
  g_autoptr (GBytes) controls = inf_lease_command_encode_controls (run);

  for (guint i = 0; run->state == INF_JOB_RUNNING && i < run->hosts->len; i++)
    {
      InfLeaseClient *client = get_reachable_client (self, run->hosts->pdata[i]);

      if (client)
        inf_lease_client_send_status (client, run->program.progress, text,
                                      i == 0 ? controls : NULL);
    }
}

static gboolean
on_status_timer (gpointer user_data)
{
  g_autoptr (InfLeaseClients) self = g_object_ref (user_data);

  report_suspension (self);
  GPtrArray *hosts = self->driver->run->hosts;
  inf_lease_clients_send_status (self);
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = get_reachable_client (self, host);

      if (!client)
        continue;
      /* Keep the granted leases while other hosts wait for their owners. */
      if (self->driver->run->state == INF_JOB_LEASING)
        inf_lease_client_send_keepalive (client);
      else
        report_spent (self, host);
    }
  if (self->driver->run->state == INF_JOB_RUNNING)
    inf_lease_clients_check_outages (self);
  return G_SOURCE_CONTINUE;
}

/* Starts or stops the periodic messages to the hosts, according to the job's state. */
static void
follow_state (InfLeaseClients *self)
{
  InfJobState state = self->driver->run->state;
  GHashTableIter iter;
  gpointer client;

  save_host_reports (self);
  /* Hosts start to return outputs at different times. Until then, their uploads must not count. */
  g_hash_table_iter_init (&iter, self->clients);
  while (state == INF_JOB_LAUNCHING && g_hash_table_iter_next (&iter, NULL, &client))
    inf_lease_client_reset_progress (client);
  if (state != INF_JOB_LEASING && state != INF_JOB_RUNNING)
    g_clear_handle_id (&self->status_timer, g_source_remove);
  else if (self->status_timer == 0)
    self->status_timer = g_timeout_add_seconds (STATUS_INTERVAL_S, on_status_timer, self);
}

InfLeaseClients *
inf_lease_clients_new (InfRunDriver *driver)
{
  InfLeaseClients *self = g_object_new (INF_TYPE_LEASE_CLIENTS, NULL);

  self->driver = g_object_ref (driver);
  g_signal_connect_object (driver, "handled", G_CALLBACK (follow_state), self, G_CONNECT_SWAPPED);
  return self;
}

/* Passes the last reports to the job, because its program has ended. */
void
inf_lease_clients_report_end (InfLeaseClients *self)
{
  GPtrArray *hosts = self->driver->run->hosts;

  report_suspension (self);
  for (guint i = 0; i < hosts->len; i++)
    report_spent (self, hosts->pdata[i]);
}

/* Passes an event about a host to the job. Fills in whether a lost host was unpaid. */
void
inf_lease_clients_report (InfLeaseClients *self, const InfJobEvent *event)
{
  InfLeaseClient *client = event->host ? g_hash_table_lookup (self->clients, event->host) : NULL;
  InfLease *lease = client ? inf_lease_client_get_lease (client) : NULL;
  InfJobEvent extended = *event;

  if (lease && event->type == INF_JOB_EVENT_HOST_LOST && event->loss.kind != INF_JOB_LOSS_DEAD)
    extended.loss.is_unpaid = inf_lease_client_is_unpaid (client);
  /* A host's last report may have announced its sleep. */
  if (event->type == INF_JOB_EVENT_HOST_LOST)
    report_suspension (self);
  inf_run_driver_handle (self->driver, &extended);
}

/**
 * inf_lease_clients_report_loss:
 * @peer_id: ignored unless it is one of the job's hosts
 * @is_dead: %TRUE if the peer is dead, %FALSE if only the link was lost
 * @because: (nullable): how the loss was detected
 */
void
inf_lease_clients_report_loss (InfLeaseClients *self, const InfPeerId *peer_id, gboolean is_dead,
                               InfCause *because)
{
  InfJobEvent event = {
    .type = INF_JOB_EVENT_HOST_LOST,
    .host = peer_id,
    .loss = { is_dead ? INF_JOB_LOSS_DEAD : INF_JOB_LOSS_UNREACHABLE, .cause = because },
  };

  /* This node may be the one that is offline. The launcher or the collector decides. A job
   * with a terminal cannot outlive its link, which carries the standard input. */
  if (inf_run_is_detached (self->driver->run) || inf_run_waits_for_outputs (self->driver->run))
    return;
  const InfJobHost *host = inf_run_get_host (self->driver->run, peer_id);
  event.loss.has_survivors = host && host != self->driver->run->hosts->pdata[0];
  if (host && !inf_run_driver_is_resuming (self->driver))
    inf_lease_clients_report (self, &event);
}

/* Reports which host is unresponsive, and marks hosts as dead when waiting for them is
 * pointless. The job waits for the lease's grace period, unless it is terminating anyway. */
void
inf_lease_clients_check_outages (InfLeaseClients *self)
{
  GPtrArray *hosts = self->driver->run->hosts;
  InfJobEvent event = { .type = INF_JOB_EVENT_BLOCKED };

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_lease_clients_get_client (self, host);
      gint64 outage_us = client ? inf_lease_client_get_outage_us (client) : 0;

      if (outage_us < MIN_REPORTED_OUTAGE_US || host->contact == INF_JOB_CONTACT_DEAD)
        continue;
      g_autoptr (InfPeerInfo) info
          = inf_gossip_lookup (self->driver->context->gossip, &host->peer_id);
      gboolean is_online = info && info->state <= INF_PEER_SUSPECT;
      /* After an upgrade of either node, the host's replies may be unreadable. */
      int order = is_online ? inf_protocols_compare (&info->protocols, INF_PROTOCOL_JOBS) : 0;

      if (!inf_run_driver_tolerates_outage (self->driver) && !is_online)
        inf_lease_clients_report_loss (self, &host->peer_id, TRUE, NULL);
      else if (!event.host)
        event = (InfJobEvent){ .type = INF_JOB_EVENT_HOST_SILENT,
                               .host = &host->peer_id,
                               .release_order = order };
    }
  if (self->driver->run->state == INF_JOB_RUNNING && !inf_db_is_disk_full ())
    inf_run_driver_handle (self->driver, &event);
}

static void
report_progress (InfLeaseClients *self, const char *text, double fraction)
{
  InfJobEvent event = { .type = INF_JOB_EVENT_TRANSFER_PROGRESS,
                        .transfer.text = text,
                        .transfer.fraction = fraction };
  GHashTableIter iter;
  gpointer client;

  g_hash_table_iter_init (&iter, self->clients);
  while (self->driver->run->state == INF_JOB_STAGING
         && g_hash_table_iter_next (&iter, NULL, &client))
    inf_lease_client_send_keepalive (client);
  inf_run_driver_handle (self->driver, &event);
}

/**
 * inf_lease_clients_report_progress:
 * @local_text: (nullable): the progress on this node, which is reported until a transfer starts
 *
 * Reports the combined transfer progress of all hosts. Each report is shown to the user and
 * restarts the timeout of the job's current state.
 */
void
inf_lease_clients_report_progress (InfLeaseClients *self, const char *local_text)
{
  gboolean is_download = self->driver->run->state == INF_JOB_COLLECTING;
  GPtrArray *hosts = self->driver->run->hosts;
  const char *name = NULL;
  guint64 done_bytes = 0, size_bytes = 0, rate = 0;
  guint n_moving = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_lease_clients_get_client (self, host);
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
  if (local_text && (size_bytes == 0 || self->driver->run->state != INF_JOB_STAGING))
    {
      report_progress (self, local_text, 0);
      return;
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
  report_progress (self, text, n_moving > 0 ? MIN ((double)done_bytes / (double)size_bytes, 1) : 0);
}

static void
on_payment_failed (InfLeaseClient *client, const char *reason, InfLeaseClients *self)
{
  inf_run_driver_handle (self->driver,
                         &(InfJobEvent){ .type = INF_JOB_EVENT_NODE_FAILED, .reason = reason });
}

static void
on_usage (InfLeaseClient *client, const InfLeaseUsage *usage, InfLeaseClients *self)
{
  InfJobEvent event = {
    .type = INF_JOB_EVENT_USAGE,
    .host = inf_lease_client_get_host_id (client),
    .usage.cpu_milli = usage->cpu_milli,
    .usage.memory_bytes = usage->memory_bytes,
    .usage.network_bytes_s = usage->network_bytes_s,
  };

  if (self->driver->run->state == INF_JOB_RUNNING)
    inf_run_driver_handle (self->driver, &event);
}

static void
on_progress (InfLeaseClient *client, InfLeaseClients *self)
{
  inf_lease_clients_report_progress (self, NULL);
}

static gboolean
awaits_keeper (InfLeaseClients *self)
{
  InfRunDriver *driver = self->driver;

  return driver->run->state <= INF_JOB_COLLECTING && !driver->is_suspended
         && inf_job_driver_is_withheld (driver->job_driver);
}

/* @client: (transfer full): replaces any client for the same host */
void
inf_lease_clients_add (InfLeaseClients *self, InfLeaseClient *client)
{
  g_signal_connect_object (client, "payment-failed", G_CALLBACK (on_payment_failed), self, 0);
  g_signal_connect_object (client, "usage", G_CALLBACK (on_usage), self, 0);
  g_signal_connect_object (client, "awaits-keeper", G_CALLBACK (awaits_keeper), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (client, "progress", G_CALLBACK (on_progress), self, 0);
  g_hash_table_replace (self->clients, inf_peer_id_copy (inf_lease_client_get_host_id (client)),
                        client);
  g_signal_emit_by_name (self, "added", client);
}

/* Sends all further calls about the run's leases to @keeper; see #InfRun. */
void
inf_lease_clients_set_keeper (InfLeaseClients *self, const InfPeerId *keeper, GBytes *checkpoint)
{
  GHashTableIter iter;
  gpointer client;

  inf_run_set_keeper (self->driver->run, keeper, checkpoint);
  inf_run_driver_save (self->driver, NULL);
  g_hash_table_iter_init (&iter, self->clients);
  while (g_hash_table_iter_next (&iter, NULL, &client))
    inf_lease_client_set_keeper (client, keeper);
}

/* Forgets the clients, when the run has ended. */
void
inf_lease_clients_clear (InfLeaseClients *self)
{
  g_hash_table_remove_all (self->clients);
}

/* Returns: (transfer none) (nullable): the client for @host */
InfLeaseClient *
inf_lease_clients_get_client (InfLeaseClients *self, const InfJobHost *host)
{
  return g_hash_table_lookup (self->clients, &host->peer_id);
}

/* Returns whether the credit reservation @held belongs to the lease of @host. The ledger is
 * written before the job, so after a crash the saved job may lack the lease id. */
static gboolean
is_lease_of (InfLeaseClients *self, const InfJobHost *host, const InfLedgerEscrow *held)
{
  static const guint8 unknown[sizeof held->lease_id];

  if (memcmp (host->lease_id, unknown, sizeof unknown) != 0)
    return memcmp (held->lease_id, host->lease_id, sizeof held->lease_id) == 0;
  return inf_peer_id_equal (&held->host, &host->peer_id)
         && memcmp (held->job_id, self->driver->run->public_id, sizeof held->job_id) == 0;
}

/* Recreates a lease client after a node restart. The ledger stores every lease that has reserved
 * credits, and the lease contains the host's key. The job also stores free leases. */
static InfLeaseClient *
restore_client (InfLeaseClients *self, const InfJobHost *host)
{
  const InfRun *run = self->driver->run;
  g_autoptr (GPtrArray) escrows
      = run->is_foreign ? NULL : inf_ledger_list_escrows (self->driver->context->ledger, NULL);
  g_autoptr (InfLease) lease = NULL;
  guint64 signed_ucredits = 0;

  for (guint i = 0; escrows && !lease && i < escrows->len; i++)
    {
      const InfLedgerEscrow *held = escrows->pdata[i];
      if (held->lease && is_lease_of (self, host, held))
        {
          lease = inf_lease_from_bytes (held->lease, NULL);
          if (lease)
            signed_ucredits = held->signed_ucredits;
        }
    }
  if (!lease && host->signed_lease && host->lease == INF_JOB_LEASE_HELD)
    lease = inf_lease_from_bytes (host->signed_lease, NULL);
  if (!lease)
    return NULL;
  InfLeaseClient *client
      = inf_lease_client_new_held (self->driver->context, &inf_lease_get_terms (lease)->host,
                                   host->name, lease, signed_ucredits);
  if (run->is_foreign)
    inf_lease_client_set_foreign (client, host->ticket);
  if (run->is_kept)
    inf_lease_client_set_keeper (client, &run->keeper);
  inf_lease_clients_add (self, client);
  return client;
}

/**
 * inf_lease_clients_need_client:
 *
 * Like inf_lease_clients_get_client(), but also restores a lease from before a node restart.
 *
 * Returns: (transfer none) (nullable): the client, or %NULL if no lease with @host is known
 */
InfLeaseClient *
inf_lease_clients_need_client (InfLeaseClients *self, const InfJobHost *host)
{
  InfLeaseClient *client = inf_lease_clients_get_client (self, host);

  return client ? client : restore_client (self, host);
}

/**
 * inf_lease_clients_holds_slots:
 *
 * Returns: whether the job holds or has requested slots on @host. The slots are already free while
 *   the outputs are downloading
 */
gboolean
inf_lease_clients_holds_slots (InfLeaseClients *self, const InfJobHost *host)
{
  InfLeaseClient *client = inf_lease_clients_get_client (self, host);

  return host->lease != INF_JOB_LEASE_NONE && host->lease != INF_JOB_LEASE_CLOSED
         && !(client && inf_lease_client_is_stopped (client));
}

/* Returns: (transfer full) (element-type InfParticipant): the nodes of the job's virtual
 *   network: this node, and then the hosts, which must all have leases */
GPtrArray *
inf_lease_clients_list_participants (InfLeaseClients *self)
{
  GPtrArray *participants = inf_record_list_new ();
  GPtrArray *hosts = self->driver->run->hosts;

  g_ptr_array_add (participants,
                   inf_participant_new (INF_SANDBOX_SUBMITTER_INDEX,
                                        inf_keypair_get_public_key (self->driver->context->keypair),
                                        0));
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = inf_lease_clients_get_client (self, host);
      g_ptr_array_add (
          participants,
          inf_participant_new (host->index, inf_lease_client_get_host_key (client), host->slots));
    }
  return participants;
}
