#include "grid/host/inf-host-lease-private.h"

#include "common/inf-error.h"
#include "grid/mpi/inf-launch.h"
#include "grid/mpi/inf-step-protocol.h"
#include "grid/software/inf-software-cache.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Starts a lease's sandbox, checks connectivity and runs infinity-step in the sandbox. */

#define GOSSIP_TIMEOUT_US (INF_LEASE_GOSSIP_TIMEOUT_MS * 1000)
#define GOSSIP_POLL_MS 20

/* The state of a `lease.check` request in progress. The check starts the sandbox and, in
 * parallel, pings each node that comes before this one in the job's list of nodes. */
typedef struct
{
  InfHostLease *lease;
  InfRpcCall *call;
  guint pending;
  InfLeaseChecked reply;
  GError *error; /* the first local failure */
} Check;

static void
check_step_done (Check *check, GError *error)
{
  if (error && !check->error)
    check->error = g_error_copy (error);
  if (--check->pending > 0)
    return;
  if (inf_error_is_cancelled (check->error) && check->lease->end_reason)
    inf_host_lease_refuse_if_ended (check->lease, check->call);
  else if (check->error)
    inf_rpc_return_error (check->call, check->error);
  else
    inf_rpc_return (check->call, &check->reply);
  g_free (check->reply.reason);
  g_clear_error (&check->error);
  g_object_unref (check->lease);
  g_free (check);
}

static void
on_sandbox_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Check *check = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_sandbox_start_finish (INF_SANDBOX (source), result, &error))
    g_prefix_error (&error, "cannot start the sandbox: ");
  check_step_done (check, error);
}

typedef struct
{
  Check *check;
  InfEndpoint *other;
  gint64 deadline_us;
  guint n_tries;
} Ping;

static void on_pinged (GObject *source, GAsyncResult *result, gpointer user_data);

static void
send_ping (Ping *ping, guint timeout_ms)
{
  InfHostLease *lease = ping->check->lease;

  ping->n_tries++;
  inf_rpc_call_with_timeout_async (lease->context->links, ping->other, &inf_method_host_ping, NULL,
                                   timeout_ms, lease->cancellable, on_pinged, ping);
}

static void
on_pinged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Ping *ping = user_data;
  Check *check = ping->check;
  g_autoptr (GError) error = NULL;
  gint64 left_ms = (ping->deadline_us - g_get_monotonic_time ()) / 1000;

  inf_rpc_call_finish (result, NULL, &error);
  /* Retry once: an old link can fail after an outage has ended, because of TCP's backoff. */
  if (inf_error_is_unreachable (error) && ping->n_tries == 1 && left_ms > 0)
    {
      send_ping (ping, (guint)left_ms);
      return;
    }
  /* Report an unreachable node in the reply, not as an error of this host. The submitter then
   * avoids using these two hosts together. */
  if (error && !g_cancellable_is_cancelled (check->lease->cancellable))
    {
      const InfPeerId *other = inf_endpoint_get_peer_id (ping->other);
      g_autofree char *name = inf_links_dup_peer_name (check->lease->context->links, other);

      g_message ("cannot reach participant %s of a job: %s", name, error->message);
      if (!check->reply.has_unreachable)
        check->reply = (InfLeaseChecked){ TRUE, *other, g_strdup (error->message) };
      g_clear_error (&error);
    }
  check_step_done (check, error);
  inf_endpoint_unref (ping->other);
  g_free (ping);
}

static void
on_sandbox_ended (InfSandbox *sandbox, const char *reason, gpointer user_data)
{
  InfHostLease *self = user_data;

  if (reason)
    inf_host_lease_end_async (self, reason, NULL, NULL);
}

static InfSandboxLimits
limits_of (InfHostLease *self)
{
  guint64 memory = inf_lease_get_terms (self->lease)->memory_bytes;

  return (InfSandboxLimits){ .memory_bytes = memory, .lowest_priority = TRUE };
}

static void
add_software (InfHostLease *self, InfSandboxConfig *config)
{
  inf_sandbox_config_set_software (config, inf_cached_software_get_tree (self->software),
                                   inf_cached_software_is_layer (self->software),
                                   inf_cached_software_overlays_usr (self->software));
  for (guint i = 0; i < self->manifest->mount_points->len; i++)
    inf_sandbox_config_add_software_mount (config, self->manifest->mount_points->pdata[i]);
}

static InfSandbox *
make_sandbox (InfHostLease *self)
{
  InfLeasePrepare *prepare = self->prepare;
  InfSandboxConfig *config
      = inf_sandbox_config_new (inf_lease_dir_get_job_path (self->dir), prepare->own_index);
  const char *program = inf_lease_dir_get_program_path (self->dir);
  InfSandboxLimits limits = limits_of (self);
  g_autoptr (GError) error = NULL;
  g_autofree char *log = inf_host_lease_open_log (self, &error);
  g_autoptr (InfPeerInfo) own
      = inf_gossip_lookup (self->context->gossip, inf_keypair_get_peer_id (self->context->keypair));

  for (guint i = 0; i < prepare->participants->len; i++)
    {
      const InfLeaseParticipant *participant = prepare->participants->pdata[i];
      g_autoptr (InfPeerInfo) info
          = inf_gossip_lookup (self->context->gossip, &participant->peer_id);

      inf_sandbox_config_add_participant (config, participant->index);
      /* The submitter's node may appear twice, as the submitter and as a host. Only the host entry
       * gets the node's name. */
      if (info && participant->index != INF_SANDBOX_SUBMITTER_INDEX)
        inf_sandbox_config_set_name (config, participant->index, info->name);
    }
  for (char **path = prepare->shared_paths; *path; path++)
    inf_sandbox_config_add_shared_path (config, *path);
  inf_sandbox_config_set_home (config, prepare->home_dir);
  if (prepare->program_kind == INF_PROGRAM_BUILTIN)
    {
      g_autofree char *inside = g_build_filename ("/app", prepare->program_name, NULL);
      inf_sandbox_config_add_bind (config, program, inside);
    }
  /* The log is only for the owner, so the job can run without it. */
  if (!log)
    g_warning ("cannot capture a job's output for 'infinity host log': %s", error->message);
  /* Pass the node's name in a variable, because it may contain characters that are invalid in a
   * hostname. */
  if (own)
    inf_sandbox_config_set_env (config, "INFINITY_HOST", own->name);
  if (prepare->shares_folder)
    {
      inf_sandbox_config_share_folder (config, inf_lease_get_terms (self->lease)->slots == 1);
      /* Disable HDF5's file locking. The shared folder uses FUSE, which releases a flock() only
       * after close() has returned, and HDF5 fails if it finds the file still locked. */
      inf_sandbox_config_set_env (config, "HDF5_USE_FILE_LOCKING", "FALSE");
    }
  else if (prepare->participants->len > 2) /* the job has more than one host */
    {
      /* Prefer ROMIO to OMPIO for MPI-IO. If a file exists on only some hosts, MPI_File_open()
       * hangs with OMPIO, whereas with ROMIO it fails on all ranks. */
      inf_sandbox_config_set_env (config, "OMPI_MCA_io_ompio_priority", "1");
    }
  inf_launch_configure_sandbox (config, log);
  if (self->software)
    add_software (self, config);
  inf_sandbox_config_set_limits (config, &limits);
  return inf_host_lease_make_sandbox (self, config);
}

/* Replaces the participants' addresses with those from gossip. The submitter is not trusted, so
 * this host connects only to members, at the addresses that they announce themselves. */
static gboolean
find_participants (InfHostLease *self, GError **error)
{
  const InfPeerId *own = inf_keypair_get_peer_id (self->context->keypair);

  for (guint i = 0; i < self->prepare->participants->len; i++)
    {
      InfLeaseParticipant *each = self->prepare->participants->pdata[i];
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, &each->peer_id);
      g_autofree char *name = inf_peer_id_to_short (&each->peer_id);
      if (inf_peer_id_equal (&each->peer_id, own))
        continue;
      if (!info)
        {
          g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                       "participant %u of the job (%s) is not a grid member known to this host",
                       each->index, name);
          return FALSE;
        }
      g_strfreev (each->addresses);
      each->addresses = g_strdupv (info->addresses);
    }
  return TRUE;
}

/* Pings the nodes that come before this one in the job's list of nodes. An open link does not
 * prove that a node is reachable, because a link stays open for ten seconds after the network
 * fails. */
static void
ping_others (InfHostLease *self, Check *check)
{
  for (guint i = 0; i < self->prepare->participants->len; i++)
    {
      const InfLeaseParticipant *other = self->prepare->participants->pdata[i];
      if (other->index >= self->prepare->own_index)
        continue;
      Ping *ping = g_new0 (Ping, 1);
      ping->check = check;
      ping->other = inf_endpoint_new (&other->peer_id, (const char *const *)other->addresses);
      ping->deadline_us = g_get_monotonic_time () + inf_method_host_ping.timeout_ms * 1000;
      check->pending++;
      send_ping (ping, inf_method_host_ping.timeout_ms);
    }
}

static void
start_check (InfHostLease *lease, InfRpcCall *call)
{
  g_autoptr (GError) error = NULL;

  if (inf_host_lease_refuse_if_ended (lease, call))
    return;
  if (lease->state != INF_HOST_LEASE_READY || lease->sandbox || lease->is_stopping)
    {
      inf_rpc_return_new_error (call, INF_ERROR_INVALID, "the lease is not ready to be checked");
      return;
    }
  /* All of the job's hosts have their software now, so none needs this host's packs. */
  g_clear_object (&lease->download);
  g_autoptr (InfSandbox) sandbox = make_sandbox (lease);
  if (find_participants (lease, &error) && inf_host_lease_open_claim (lease, &error))
    lease->net_member
        = inf_job_net_join (lease->context->net, lease->prepare->job_id, lease->prepare->own_index,
                            lease->prepare->participants, sandbox, &error);
  if (!lease->net_member)
    {
      inf_rpc_return_error (call, error);
      return;
    }
  inf_meter_host_note_progress (lease->meter, g_get_monotonic_time ());
  Check *check = g_new0 (Check, 1);
  check->lease = g_object_ref (lease);
  check->call = call;
  check->pending = 1;
  lease->sandbox = g_steal_pointer (&sandbox);
  g_signal_connect_object (lease->sandbox, "ended", G_CALLBACK (on_sandbox_ended), lease, 0);
  ping_others (lease, check);
  inf_sandbox_start_async (lease->sandbox, lease->cancellable, on_sandbox_started, check);
}

typedef struct
{
  InfHostLease *lease;
  InfRpcCall *call;
  gint64 deadline_us;
} WaitingCheck;

/* Returns whether an address is known for every other node of the job. The first gossip record
 * of a node that has just joined may not have an address yet. */
static gboolean
knows_all_addresses (InfHostLease *self)
{
  if (!find_participants (self, NULL))
    return FALSE;
  for (guint i = 0; i < self->prepare->participants->len; i++)
    {
      const InfLeaseParticipant *each = self->prepare->participants->pdata[i];

      if (!inf_peer_id_equal (&each->peer_id, inf_keypair_get_peer_id (self->context->keypair))
          && !each->addresses[0])
        return FALSE;
    }
  return TRUE;
}

/* Starts the check once gossip has supplied the addresses of all of the job's nodes, or after a
 * short timeout. The submitter may learn about a new node before this host does. */
static gboolean
check_once_all_are_known (gpointer user_data)
{
  WaitingCheck *waiting = user_data;
  InfHostLease *lease = waiting->lease;

  if (lease->state == INF_HOST_LEASE_READY && !lease->sandbox && !lease->is_stopping
      && g_get_monotonic_time () < waiting->deadline_us && !knows_all_addresses (lease))
    return G_SOURCE_CONTINUE;
  start_check (lease, waiting->call);
  g_object_unref (lease);
  g_free (waiting);
  return G_SOURCE_REMOVE;
}

/**
 * inf_host_lease_check:
 * @lease: a lease whose input files are in place
 * @call: (transfer full): the `lease.check` request, answered after the sandbox has started and the
 *   job's other nodes have been pinged
 */
void
inf_host_lease_check (InfHostLease *lease, InfRpcCall *call)
{
  WaitingCheck *waiting = g_new (WaitingCheck, 1);

  *waiting
      = (WaitingCheck){ g_object_ref (lease), call, g_get_monotonic_time () + GOSSIP_TIMEOUT_US };
  if (check_once_all_are_known (waiting) == G_SOURCE_CONTINUE)
    g_timeout_add (GOSSIP_POLL_MS, check_once_all_are_known, waiting);
}

static int
exit_status_of (int wait_status)
{
  return WIFEXITED (wait_status) ? WEXITSTATUS (wait_status) : 128 + WTERMSIG (wait_status);
}

static void
on_step_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;
  g_autoptr (InfLinkChannel) channel = g_steal_pointer (&self->channel);
  int wait_status;

  if (inf_sandbox_exec_finish (INF_SANDBOX (source), result, &wait_status, NULL)
      && !self->end_reason)
    inf_link_channel_set_exit_status (channel, exit_status_of (wait_status));
  else
    inf_link_channel_close (channel);
  inf_meter_host_stop_clock (self->meter, g_get_monotonic_time ());
  inf_host_lease_accrue (self);
  g_signal_handlers_disconnect_by_data (channel, self);
}

/* The submitter closed the channel, so there is no reason to keep the job running. */
static void
on_channel_closed (InfLinkChannel *channel, int exit_status, gpointer user_data)
{
  inf_host_lease_end_async (user_data, NULL, NULL, NULL);
}

static gboolean
make_pipes (int pipes[3][2], GError **error)
{
  for (guint i = 0; i < 3; i++)
    pipes[i][0] = pipes[i][1] = -1;
  for (guint i = 0; i < 3; i++)
    if (!g_unix_open_pipe (pipes[i], FD_CLOEXEC, error))
      {
        for (guint k = 0; k < i; k++)
          {
            close (pipes[k][0]);
            close (pipes[k][1]);
          }
        return FALSE;
      }
  return TRUE;
}

static gboolean
start_step (InfHostLease *self, InfLinkIncoming *incoming, GError **error)
{
  int pipes[3][2];

  if (!make_pipes (pipes, error))
    return FALSE;
  const int fds[3] = { pipes[0][0], pipes[1][1], pipes[2][1] };
  InfSplice splice = { .in_fd = pipes[1][0], .out_fd = pipes[0][1], .err_fd = pipes[2][0] };

  self->channel = inf_link_incoming_accept (incoming, &splice);
  g_signal_connect (self->channel, "closed", G_CALLBACK (on_channel_closed), self);
  inf_sandbox_exec_async (self->sandbox, (const char *[]){ INF_STEP_PATH, NULL }, NULL, "/", fds,
                          NULL, on_step_ended, g_object_ref (self));
  for (guint i = 0; i < 3; i++)
    close (fds[i]);
  return TRUE;
}

/* Holds the links open during outages, because MPI cannot recover from a lost connection. */
static void
hold_links (InfHostLease *self)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);

  for (guint i = 0; i < self->prepare->participants->len; i++)
    {
      const InfLeaseParticipant *other = self->prepare->participants->pdata[i];

      self->holds
          = g_slist_prepend (self->holds, inf_links_hold (self->context->links, &other->peer_id,
                                                          terms->step_us + terms->grace_us));
    }
}

/**
 * inf_host_lease_exec:
 * @lease: must have been checked
 * @incoming: (transfer full): the submitter's channel for the standard streams
 *
 * Starts `infinity-step`, which reads the job's command from the channel. This node does not parse
 * the command, because the sandbox contains whatever it does.
 */
void
inf_host_lease_exec (InfHostLease *lease, InfLinkIncoming *incoming)
{
  g_autoptr (GError) error = NULL;

  if (lease->end_reason)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_DECLINED, lease->end_reason);
  else if (!lease->sandbox || lease->state != INF_HOST_LEASE_READY || lease->is_stopping)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_INVALID, "the lease is not ready to run");
  if (error || !start_step (lease, incoming, &error))
    {
      inf_link_incoming_reject (incoming, error);
      return;
    }
  hold_links (lease);
  inf_meter_host_launched (lease->meter, g_get_monotonic_time ());
  inf_host_lease_set_state (lease, INF_HOST_LEASE_RUNNING);
  inf_host_lease_arm_timer (lease);
}
