#include "daemon/node/inf-capacity.h"

#include "grid/host/stage/inf-host-disk.h"

G_STATIC_ASSERT (sizeof (InfPeerId) == INF_SETTINGS_NODE_ID_SIZE_BYTES);

#define LOAD_INTERVAL_S 15
/* The smallest change of the load average, in thousandths, that is announced to peers. */
#define LOAD_CHANGE_MILLI 250

struct _InfCapacity
{
  const InfMachine *machine;
  const InfSettings *settings;
  InfHostService *host;
  InfGossip *gossip;
  InfCapacityChanged changed;
  gpointer user_data;

  char **offers;
  GHashTable *allowed;       /* of InfPeerId: the allow list */
  const char *paused_reason; /* why sharing is paused; NULL if it is not */
  gint64 hours_end_unix_us;
  gboolean admits_own_jobs; /* despite the pause */
  guint owner_cores;
  guint slots_withheld; /* see #InfHostPolicy */
  gboolean is_alone;
  gboolean is_draining;
  gboolean is_withdrawn;

  guint announced_load_milli;
  guint load_timer;
  guint publish_source;
  GCancellable *probe; /* set while the machine is probed again */
};

static void
publish (InfCapacity *self)
{
  g_autoptr (InfPeerInfo) info = inf_peer_info_new ();
  const InfMachine *machine = self->machine;
  gboolean is_host = (self->settings->hosting || self->is_alone) && !machine->blocked_reason
                     && !self->is_withdrawn;
  gboolean hosting = is_host && !self->is_draining;
  gboolean is_paused = hosting && self->paused_reason;
  guint used = inf_host_admission_get_slots_used (self->host->admission);

  info->cores = machine->cores;
  info->processor = machine->processor;
  info->memory_bytes = inf_settings_get_memory_bytes (self->settings, self->machine->memory_bytes);
  info->disk_mib
      = (guint32)MIN (inf_host_disk_get_limit (self->host->leases->disk) >> 20, G_MAXUINT32);
  if (is_host)
    info->gpus = inf_host_admission_get_gpus (self->host->admission);
  info->max_time_s = self->settings->max_lease_s;
  /* Submitters plan and quote for the return of a host that restarts or shuts down. */
  info->slots_total = is_host ? inf_settings_get_slots (self->settings, self->machine->cores) : 0;
  gboolean takes_jobs = hosting && (!is_paused || self->admits_own_jobs);
  guint unused = takes_jobs ? info->slots_total - MIN (used, info->slots_total) : 0;
  info->slots_withheld = is_paused ? unused : MIN (self->slots_withheld, unused);
  info->slots_free = unused - info->slots_withheld;
  info->owner_cores = self->owner_cores;
  self->announced_load_milli = inf_machine_load_milli ();
  info->load_milli = self->announced_load_milli;
  inf_set_string (&info->arch, g_strdup (machine->arch));
  inf_set_string (&info->os, g_strdup (machine->os));
  inf_set_string (
      &info->open_mpi_version,
      g_strdup (machine->report->open_mpi_version ? machine->report->open_mpi_version : ""));
  info->price_ucredits = self->settings->price_ucredits;
  info->hosting = hosting && !is_paused;
  info->is_reclaimed = is_paused;
  info->stops_jobs_unix_us = self->hours_end_unix_us;
  info->can_share_folder = machine->report->can_share_folder;
  info->internet = inf_name_list_has_all (self->settings->internet.names) ? INF_PEER_INTERNET_ALL
                   : *self->settings->internet.names                      ? INF_PEER_INTERNET_SOME
                                                                          : INF_PEER_INTERNET_NONE;
  if (self->offers)
    {
      g_strfreev (info->offers);
      info->offers = g_strdupv (self->offers);
    }
  inf_gossip_set_self (self->gossip, info);
}

static gboolean
publish_now (gpointer user_data)
{
  InfCapacity *self = user_data;

  self->publish_source = 0;
  publish (self);
  self->changed (self->user_data);
  return G_SOURCE_REMOVE;
}

/* Announces the capacity to peers from an idle callback. This merges updates, because several
 * leases often start or end together. */
static void
publish_soon (InfCapacity *self)
{
  if (self->publish_source == 0)
    self->publish_source = g_idle_add (publish_now, self);
}

static gboolean
on_load_timer (gpointer user_data)
{
  InfCapacity *self = user_data;
  int change = (int)inf_machine_load_milli () - (int)self->announced_load_milli;

  if (ABS (change) >= LOAD_CHANGE_MILLI)
    publish_soon (self);
  return G_SOURCE_CONTINUE;
}

static void
on_probed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfSandboxSupport) found = inf_machine_probe_again_finish (result);
  InfCapacity *self = user_data;

  if (!found)
    return;
  g_clear_object (&self->probe);
  /* If no sandbox starts at all, the cause may be temporary, and the other results mean nothing. */
  if (!found->can_sandbox)
    return;
  self->machine->report->can_overlay = found->can_overlay;
  self->machine->report->can_mount_inputs = found->can_mount_inputs;
  inf_capacity_apply (self);
}

static void
probe_again (InfCapacity *self)
{
  if (self->probe)
    return;
  self->probe = g_cancellable_new ();
  inf_machine_probe_again_async (self->machine, self->probe, on_probed, self);
}

/**
 * inf_capacity_new:
 * @machine: a probed machine; must outlive the returned object
 * @settings: must outlive the returned object
 * @changed: called after each announcement to peers
 *
 * Returns: (transfer full): a capacity that offers nothing until inf_capacity_apply()
 */
InfCapacity *
inf_capacity_new (const InfMachine *machine, const InfSettings *settings, InfHostService *host,
                  InfGossip *gossip, InfCapacityChanged changed, gpointer user_data)
{
  InfCapacity *self = g_new0 (InfCapacity, 1);
  InfMembership *membership = inf_gossip_get_membership (gossip);
  g_autoptr (GPtrArray) members = inf_membership_list (membership);

  /* The first announcement must be right, because gossip delays the second. */
  self->is_alone = inf_membership_is_founder (membership) && members->len <= 1;
  self->machine = machine;
  self->settings = settings;
  self->host = g_object_ref (host);
  self->gossip = g_object_ref (gossip);
  self->changed = changed;
  self->user_data = user_data;
  self->allowed = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  self->load_timer = g_timeout_add_seconds (LOAD_INTERVAL_S, on_load_timer, self);
  g_signal_connect_swapped (host->leases, "capacity-changed", G_CALLBACK (publish_soon), self);
  g_signal_connect_swapped (host->gpus, "changed", G_CALLBACK (publish_soon), self);
  g_signal_connect_swapped (host->leases, "sandbox-failed", G_CALLBACK (probe_again), self);
  return self;
}

void
inf_capacity_free (InfCapacity *capacity)
{
  g_clear_handle_id (&capacity->load_timer, g_source_remove);
  g_clear_handle_id (&capacity->publish_source, g_source_remove);
  g_cancellable_cancel (capacity->probe);
  g_clear_object (&capacity->probe);
  g_signal_handlers_disconnect_by_data (capacity->host->leases, capacity);
  g_signal_handlers_disconnect_by_data (capacity->host->gpus, capacity);
  /* Reset the host's policy, because it borrows the allow list that is freed below. */
  inf_host_admission_set_policy (capacity->host->admission,
                                 &(InfHostPolicy){ .disk_bytes = capacity->settings->disk_bytes });
  g_object_unref (capacity->host);
  g_object_unref (capacity->gossip);
  g_hash_table_unref (capacity->allowed);
  g_strfreev (capacity->offers);
  g_free (capacity);
}

static void
fill_allowed (InfCapacity *self)
{
  g_hash_table_remove_all (self->allowed);
  for (guint i = 0;
       (self->settings->hosting || !self->is_alone) && i < self->settings->allowed.n_ids; i++)
    g_hash_table_add (self->allowed,
                      g_memdup2 (self->settings->allowed.ids[i], sizeof (InfPeerId)));
}

static void
apply_policy (InfCapacity *self)
{
  /* The empty allow list of an unshared node refuses a member that has only just joined. */
  gboolean is_private = self->is_alone && !self->settings->hosting;
  InfHostPolicy policy = {
    .hosting = self->settings->hosting || self->is_alone,
    .paused_reason = self->paused_reason,
    .admits_own_jobs = self->admits_own_jobs,
    .slots_withheld = self->slots_withheld,
    .slots = inf_settings_get_slots (self->settings, self->machine->cores),
    .memory_bytes = inf_settings_get_memory_bytes (self->settings, self->machine->memory_bytes),
    .disk_bytes = self->settings->disk_bytes,
    .price_ucredits = self->settings->price_ucredits,
    .max_duration_us = (gint64)self->settings->max_lease_s * G_USEC_PER_SEC,
    .notice_s = self->settings->grace_s,
    .grace_us = (gint64)self->settings->submitter_timeout_s * G_USEC_PER_SEC,
    .allowed_submitters
    = is_private || self->settings->submitters == INF_ADMIT_LISTED ? self->allowed : NULL,
    .internet = &self->settings->internet,
    .forward_reason = !self->settings->allows_direct_sockets      ? INF_FORWARD_REFUSED
                      : !self->machine->report->can_guard_sockets ? INF_FORWARD_UNSUPPORTED
                                                                  : INF_FORWARD_NONE,
  };

  inf_host_admission_set_policy (self->host->admission, &policy);
}

/**
 * inf_capacity_apply:
 *
 * Applies the settings. Call it whenever they change.
 */
void
inf_capacity_apply (InfCapacity *capacity)
{
  const InfMachine *machine = capacity->machine;

  g_strfreev (capacity->offers);
  capacity->offers = inf_machine_list_offers (capacity->settings->offers);
  fill_allowed (capacity);
  apply_policy (capacity);
  inf_host_admission_set_machine (
      capacity->host->admission, machine->arch, machine->report->open_mpi_version,
      (const char *const *)capacity->offers, machine->report->can_overlay,
      machine->report->can_mount_inputs, machine->blocked_reason);
  publish (capacity);
  publish_soon (capacity);
}

/**
 * inf_capacity_set_paused:
 * @reason: (nullable): a static string that says why sharing is paused; %NULL to resume
 * @hours_end_unix_us: when the next scheduled pause begins, or 0
 *
 * Existing leases are not affected.
 */
void
inf_capacity_set_paused (InfCapacity *capacity, const char *reason, gboolean admits_own_jobs,
                         gint64 hours_end_unix_us)
{
  if (g_strcmp0 (capacity->paused_reason, reason) == 0
      && capacity->hours_end_unix_us == hours_end_unix_us)
    return;
  capacity->paused_reason = reason;
  capacity->admits_own_jobs = admits_own_jobs;
  capacity->hours_end_unix_us = hours_end_unix_us;
  apply_policy (capacity);
  publish_soon (capacity);
}

/**
 * inf_capacity_set_load:
 * @owner_cores: the cores that the owner is using
 * @slots_withheld: the shared slots that other nodes don't get because of that
 */
void
inf_capacity_set_load (InfCapacity *capacity, guint owner_cores, guint slots_withheld)
{
  if (capacity->owner_cores == owner_cores && capacity->slots_withheld == slots_withheld)
    return;
  capacity->owner_cores = owner_cores;
  capacity->slots_withheld = slots_withheld;
  apply_policy (capacity);
  publish_soon (capacity);
}

/**
 * inf_capacity_set_draining:
 * @is_draining: whether to refuse new jobs because the node is about to disconnect
 */
void
inf_capacity_set_draining (InfCapacity *capacity, gboolean is_draining)
{
  capacity->is_draining = is_draining;
  inf_host_admission_set_draining (capacity->host->admission, is_draining);
  publish_soon (capacity);
}

/* The only member of a grid runs its own jobs even if hosting is off. */
void
inf_capacity_set_alone (InfCapacity *capacity, gboolean is_alone)
{
  if (capacity->is_alone == is_alone)
    return;
  capacity->is_alone = is_alone;
  if (!capacity->settings->hosting)
    inf_capacity_apply (capacity);
}

/* Announces no slots from now on, so that no job waits for a node that has left the grid. */
void
inf_capacity_withdraw (InfCapacity *capacity)
{
  capacity->is_withdrawn = TRUE;
  publish (capacity);
}
