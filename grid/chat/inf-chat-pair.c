#include "grid/chat/inf-chat-pair.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/chat/inf-chat-pair-message.h"
#include "grid/chat/inf-chat-rank.h"
#include "grid/lease/inf-lease-request.h"
#include "grid/chat/inf-agent-server.h"
#include "grid/sandbox/inf-sandbox.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

/* An MPI pair, the two-process program that carries a chat connection, needs three sandboxes.
 * Two are on this node, for the local rank and for mpiexec, and one is on the room's server, for
 * the other rank. The sandboxes start in parallel. Then mpiexec starts both ranks through its
 * launch agents, which replace ssh. */

#define LAUNCH_TIMEOUT_S 60
/* The time that the MPI processes keep running after inf_chat_pair_free(), so that the last data
 * can reach the room. */
#define LINGER_MS 1000
#define MEMORY_BYTES (64 * 1024 * 1024)
#define SCRATCH_BYTES (8 * 1024 * 1024)

struct _InfChatPair
{
  InfJobContext *context;
  InfEndpoint *server;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  InfChatPairFunc func; /* NULL once the pair is freed */
  gpointer user_data;

  InfChatRank *rank;
  InfSandbox *launcher;
  InfAgentServer *agents;
  InfJobNetMember *net_member; /* used by the sandbox that runs mpiexec */
  char *dir;                   /* used by the sandbox that runs mpiexec */
  InfLinkChannel *channel;     /* channel to mpiexec's daemon on the server, or NULL */
  guint n_pending;
  guint timer;
  gboolean is_connected; /* the stream to the room was passed to @func */
};

static void
pair_clear (gpointer data)
{
  InfChatPair *pair = data;

  inf_endpoint_unref (pair->server);
  inf_job_context_unref (pair->context);
}

static void
pair_unref (InfChatPair *pair)
{
  g_rc_box_release_full (pair, pair_clear);
}

static void
on_launcher_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree char *dir = user_data;

  inf_sandbox_stop_finish (INF_SANDBOX (source), result, NULL);
  inf_tree_remove (dir, NULL);
}

/* Stops the sandboxes and connections of the MPI pair. Callbacks that run after this do nothing. */
static gboolean
stop_pair (gpointer user_data)
{
  InfChatPair *pair = user_data;

  if (pair->channel)
    inf_link_channel_close (pair->channel);
  g_clear_pointer (&pair->rank, inf_chat_rank_free);
  g_clear_pointer (&pair->net_member, inf_job_net_member_leave);
  if (pair->agents)
    inf_agent_server_stop (pair->agents);
  g_clear_object (&pair->agents);
  if (pair->launcher)
    inf_sandbox_stop_async (pair->launcher, NULL, on_launcher_stopped,
                            g_steal_pointer (&pair->dir));
  else if (pair->dir)
    inf_tree_remove (pair->dir, NULL);
  g_clear_object (&pair->launcher);
  g_clear_pointer (&pair->dir, g_free);
  pair_unref (pair);
  return G_SOURCE_REMOVE;
}

static gboolean
report_end (gpointer user_data)
{
  InfChatPair *pair = user_data;

  pair->timer = 0;
  if (pair->func)
    pair->func (-1, pair->user_data);
  return G_SOURCE_REMOVE;
}

/* Reports the end of the MPI connection to pair->func. The call is deferred to the main loop,
 * because that function frees @pair. */
static void
end_soon (InfChatPair *pair, const char *reason)
{
  if (!pair->func)
    return;
  g_debug ("chat: not using MPI: %s", reason);
  g_clear_handle_id (&pair->timer, g_source_remove);
  pair->timer = g_idle_add (report_end, pair);
}

static void
on_rank (InfChatRank *rank, int fd, gpointer user_data)
{
  InfChatPair *pair = user_data;

  if (fd < 0)
    {
      end_soon (pair, "the local rank exited");
      return;
    }
  g_clear_handle_id (&pair->timer, g_source_remove);
  pair->is_connected = TRUE;
  pair->func (fd, pair->user_data);
}

/* A running mpiexec daemon, and the request from mpiexec's launch agent (its ssh replacement)
 * that waits for the daemon's exit status. */
typedef struct
{
  InfChatPair *pair;
  InfAgentCall *call;
} MpiDaemon;

static void
daemon_end (MpiDaemon *daemon, int status)
{
  inf_agent_call_return (daemon->call, status < 0 ? 255 : status, NULL);
  g_object_unref (daemon->call);
  pair_unref (daemon->pair);
  g_free (daemon);
}

static void
on_own_daemon_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  daemon_end (user_data, inf_chat_rank_run_finish (result, NULL));
}

static void
on_channel_closed (InfLinkChannel *channel, int exit_status, gpointer user_data)
{
  MpiDaemon *daemon = user_data;

  g_signal_handlers_disconnect_by_data (channel, daemon);
  g_clear_object (&daemon->pair->channel);
  daemon_end (daemon, exit_status);
}

static void
on_channel_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  MpiDaemon *daemon = user_data;
  InfChatPair *pair = daemon->pair;
  g_autoptr (GError) error = NULL;
  InfLinkChannel *channel = inf_links_open_channel_finish (INF_LINKS (source), result, &error);

  if (!channel)
    {
      g_debug ("chat: not using MPI: %s", error->message);
      daemon_end (daemon, -1);
      return;
    }
  pair->channel = channel;
  if (inf_link_channel_is_closed (channel))
    on_channel_closed (channel, -1, daemon);
  else
    g_signal_connect (channel, "closed", G_CALLBACK (on_channel_closed), daemon);
  if (!pair->func && pair->channel)
    inf_link_channel_close (channel);
}

static void
on_agent (InfAgentCall *call, gpointer user_data)
{
  InfChatPair *pair = user_data;
  const char *command_line = inf_agent_call_get_command_line (call);
  MpiDaemon *daemon = g_new0 (MpiDaemon, 1);
  int fds[3];

  daemon->pair = g_rc_box_acquire (pair);
  daemon->call = g_object_ref (call);
  for (guint i = 0; i < G_N_ELEMENTS (fds); i++)
    fds[i] = inf_agent_call_steal_fd (call, i);
  if (inf_agent_call_get_host_index (call) == INF_CHAT_GUEST_INDEX)
    {
      inf_chat_rank_run_async (pair->rank, command_line, fds, on_own_daemon_ended, daemon);
      for (guint i = 0; i < G_N_ELEMENTS (fds); i++)
        close (fds[i]);
      return;
    }
  const InfSplice splice = { fds[0], fds[1], fds[2] };
  g_autoptr (GBytes) command = g_bytes_new (command_line, strlen (command_line));
  InfChatRunRequest request = { .command_line = command };
  memcpy (request.job_id, pair->job_id, sizeof request.job_id);
  g_autoptr (GBytes) header = inf_message_encode (&inf_chat_run_request_type, &request);
  inf_links_open_channel_async (pair->context->links, pair->server, INF_SERVICE_CHAT_RUN, header,
                                &splice, NULL, on_channel_opened, daemon);
}

static void
on_mpiexec_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfChatPair *pair = user_data;
  int wait_status;

  inf_sandbox_exec_finish (INF_SANDBOX (source), result, &wait_status, NULL);
  end_soon (pair, "mpiexec exited");
  pair_unref (pair);
}

static void
run_mpiexec (InfChatPair *pair)
{
  g_autofree char *room = inf_sandbox_address_text (INF_CHAT_ROOM_INDEX);
  g_autofree char *guest = inf_sandbox_address_text (INF_CHAT_GUEST_INDEX);
  g_autofree char *hosts = g_strdup_printf ("%s:1,%s:1", room, guest);
  const char *argv[] = { "mpiexec", "--host", hosts, "-np", "2", INF_CHAT_RANK_PROGRAM, NULL };
  int null_fd = open ("/dev/null", O_RDWR | O_CLOEXEC);
  const int fds[3] = { null_fd, null_fd, null_fd };

  inf_sandbox_exec_async (pair->launcher, argv, NULL, INF_SANDBOX_JOB_DIR, fds, NULL,
                          on_mpiexec_ended, g_rc_box_acquire (pair));
  close (null_fd);
}

static void
step_done (InfChatPair *pair, const GError *error)
{
  if (error)
    end_soon (pair, error->message);
  else if (--pair->n_pending == 0 && pair->func)
    run_mpiexec (pair);
  pair_unref (pair);
}

static void
on_server_ready (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  inf_rpc_call_finish (result, NULL, &error);
  step_done (user_data, error);
}

static void
on_rank_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  inf_chat_rank_start_finish (result, &error);
  step_done (user_data, error);
}

static void
on_launcher_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  inf_sandbox_start_finish (INF_SANDBOX (source), result, &error);
  step_done (user_data, error);
}

static gboolean
make_launcher (InfChatPair *pair, GPtrArray *participants, GError **error)
{
  g_autofree char *template
      = g_build_filename (pair->context->state_dir, "launch", "chat-XXXXXX", NULL);
  const InfOpenMpi *mpi = inf_chat_rank_find_open_mpi (pair->context, error);
  const InfSandboxLimits limits
      = { .memory_bytes = MEMORY_BYTES, .scratch_bytes = SCRATCH_BYTES, .lowest_priority = FALSE };

  if (!mpi)
    return FALSE;
  pair->dir = g_mkdtemp (template) ? g_steal_pointer (&template) : NULL;
  g_autofree char *job_dir = g_build_filename (pair->dir ? pair->dir : "", "job", NULL);
  g_autofree char *agent_dir = g_build_filename (pair->dir ? pair->dir : "", "agent", NULL);
  if (!pair->dir || g_mkdir (job_dir, 0700) != 0 || g_mkdir (agent_dir, 0700) != 0)
    return inf_error_set (error, INF_ERROR_FAILED, "cannot create a directory for mpiexec");
  pair->agents = inf_agent_server_new (agent_dir, on_agent, pair, NULL, error);
  if (!pair->agents)
    return FALSE;
  InfSandboxConfig *config = inf_sandbox_config_new (job_dir, INF_SANDBOX_SUBMITTER_INDEX);
  inf_sandbox_config_add_participant (config, INF_CHAT_ROOM_INDEX);
  inf_sandbox_config_add_participant (config, INF_CHAT_GUEST_INDEX);
  inf_sandbox_config_set_limits (config, &limits);
  inf_chat_rank_configure_open_mpi (mpi, config, INF_SANDBOX_AGENT_PATH);
  inf_sandbox_config_set_agent_dir (config, agent_dir);
  pair->launcher = inf_sandbox_new (config);
  pair->net_member
      = inf_job_net_join (pair->context->net, pair->job_id, INF_SANDBOX_SUBMITTER_INDEX,
                          participants, pair->launcher, error);
  return pair->net_member != NULL;
}

static char *
series_of (const InfPeerInfo *info)
{
  g_auto (GStrv) parts
      = g_strsplit (info && info->open_mpi_version ? info->open_mpi_version : "", ".", 3);

  return g_strv_length (parts) < 2 ? NULL : g_strdup_printf ("%s.%s", parts[0], parts[1]);
}

/* Checks that this node and @server can run an MPI program together, before any sandbox is
 * started. */
static gboolean
check_can_pair (InfJobContext *context, const InfPeerId *server, GError **error)
{
  const InfPeerId *own_id = inf_keypair_get_peer_id (context->keypair);
  g_autoptr (InfPeerInfo) own = inf_gossip_lookup (context->gossip, own_id);
  g_autoptr (InfPeerInfo) other = inf_gossip_lookup (context->gossip, server);
  g_autofree char *own_series = series_of (own);
  g_autofree char *other_series = series_of (other);

  if (inf_peer_id_equal (own_id, server))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_UNSUPPORTED, "the room is on this node");
  else if (context->blocked_reason)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_UNSUPPORTED, context->blocked_reason);
  else if (!own_series || g_strcmp0 (own_series, other_series) != 0)
    g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                 "incompatible Open MPI versions: %s on this node, %s on the peer",
                 own_series ? own_series : "none", other_series ? other_series : "none");
  else
    return TRUE;
  return FALSE;
}

/**
 * inf_chat_pair_new:
 * @room_id: the room to connect to, or all zeros to carry direct messages to @server
 * @func: called when the connection is ready, and again when it fails or ends; after that last
 *   call, the caller must free the pair
 * @error: #INF_ERROR_UNSUPPORTED if the two nodes cannot run an MPI program together
 *
 * Returns: (transfer full) (nullable): a pair that is starting
 */
InfChatPair *
inf_chat_pair_new (InfJobContext *context, const InfPeerId *server,
                   const guint8 room_id[INF_CHAT_ROOM_ID_SIZE_BYTES], InfChatPairFunc func,
                   gpointer user_data, GError **error)
{
  const InfPeerId *own = inf_keypair_get_peer_id (context->keypair);
  g_autoptr (GPtrArray) participants = NULL;

  if (check_can_pair (context, server, error))
    participants = inf_chat_rank_list_participants (context, server, own, error);
  if (!participants)
    return NULL;
  const InfLeaseParticipant *room = participants->pdata[INF_CHAT_ROOM_INDEX - 1];
  g_autoptr (InfChatPair) pair = g_rc_box_new0 (InfChatPair);
  pair->context = inf_job_context_ref (context);
  pair->server = inf_endpoint_new (server, (const char *const *)room->addresses);
  pair->func = func;
  pair->user_data = user_data;
  randombytes_buf (pair->job_id, sizeof pair->job_id);
  pair->rank = inf_chat_rank_new (context, pair->job_id, INF_CHAT_GUEST_INDEX, participants,
                                  on_rank, pair, error);
  if (!pair->rank || !make_launcher (pair, participants, error))
    return NULL;

  InfChatPairRequest request;
  memcpy (request.job_id, pair->job_id, sizeof request.job_id);
  memcpy (request.room, room_id, sizeof request.room);
  pair->n_pending = 3;
  inf_rpc_call_async (context->links, pair->server, &inf_chat_pair_method, &request, NULL,
                      on_server_ready, g_rc_box_acquire (pair));
  inf_chat_rank_start_async (pair->rank, on_rank_started, g_rc_box_acquire (pair));
  inf_sandbox_start_async (pair->launcher, NULL, on_launcher_started, g_rc_box_acquire (pair));
  pair->timer = g_timeout_add_seconds (LAUNCH_TIMEOUT_S, report_end, pair);
  return g_steal_pointer (&pair);
}

/**
 * inf_chat_pair_free:
 *
 * Frees a pair in any state. Its processes stop asynchronously. @pair may be %NULL.
 */
void
inf_chat_pair_free (InfChatPair *pair)
{
  if (!pair)
    return;
  pair->func = NULL;
  g_clear_handle_id (&pair->timer, g_source_remove);
  if (pair->is_connected)
    g_timeout_add (LINGER_MS, stop_pair, pair);
  else
    stop_pair (pair);
}
