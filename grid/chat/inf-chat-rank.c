#include "grid/chat/inf-chat-rank.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-paths.h"
#include "common/inf-tree.h"
#include "grid/runtime/mpi/inf-open-mpi.h"
#include "grid/runtime/sandbox/inf-sandbox.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <glib/gstdio.h>
#include <sys/socket.h>
#include <unistd.h>

#define PROGRAM "/app/infinity-chat-rank"

/* The program limits its own CPU time; see rank/inf-rank-limits.h. */
static const InfSandboxLimits limits = {
  .memory_bytes = 64 << 20,
  .scratch_bytes = 1 << 20,
  .n_processes = 32,
  .lowest_priority = TRUE,
};

/* The ends of a socket pair. Each is -1 once it has been passed on. */
enum
{
  OUTSIDE,
  INSIDE,
};

struct _InfChatRank
{
  InfChatRole role;
  char *dir;
  InfSandbox *sandbox; /* NULL once the rank is freed; pending callbacks hold a reference */
  InfJobNetMember *net_member;
  int wire_fds[2];
  int launcher_fds[2];
  guint source;
  InfChatRankFunc func;
  gpointer user_data;
};

static void
report_end (InfChatRank *rank, const char *reason)
{
  if (!rank->sandbox)
    return;
  g_debug ("chat: an MPI rank ended: %s", reason);
  g_clear_handle_id (&rank->source, g_source_remove);
  rank->func (-1, rank->user_data);
}

static gboolean
on_connected (int fd, GIOCondition condition, gpointer user_data)
{
  InfChatRank *rank = user_data;
  char byte;

  rank->source = 0;
  if (recv (fd, &byte, 1, MSG_DONTWAIT) == 1)
    rank->func (g_steal_fd (&rank->wire_fds[OUTSIDE]), rank->user_data);
  else
    report_end (rank, "it could not connect");
  return G_SOURCE_REMOVE;
}

static void
on_exited (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  int wait_status;

  if (inf_sandbox_exec_finish (INF_SANDBOX (source), result, &wait_status, &error))
    g_spawn_check_wait_status (wait_status, &error);
  report_end (user_data, error ? error->message : "its stream was closed");
  g_rc_box_release (user_data);
}

static void
run_program (InfChatRank *rank)
{
  const char *argv[] = { PROGRAM, rank->role == INF_CHAT_ROLE_GUEST ? "0" : "1", NULL };
  inf_autofd int wire_fd = g_steal_fd (&rank->wire_fds[INSIDE]);
  inf_autofd int launcher_fd = g_steal_fd (&rank->launcher_fds[INSIDE]);
  inf_autofd int null_fd = open ("/dev/null", O_WRONLY | O_CLOEXEC);

  rank->source = g_unix_fd_add (rank->wire_fds[OUTSIDE], G_IO_IN, on_connected, rank);
  inf_sandbox_exec_async (rank->sandbox, argv, NULL, (int[]){ wire_fd, launcher_fd, null_fd }, NULL,
                          on_exited, g_rc_box_acquire (rank));
}

static void
on_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfChatRank *rank = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_sandbox_start_finish (INF_SANDBOX (source), result, &error))
    report_end (rank, error->message);
  else if (rank->sandbox)
    run_program (rank);
  g_rc_box_release (rank);
}

/* A pair's network has no submitter, because that participant offers the DHT to the others. */
static guint
index_of (InfChatRole role)
{
  return INF_SANDBOX_FIRST_HOST_INDEX + role;
}

static gboolean
make_sandbox (InfChatRank *rank, const char *state_dir, const InfOpenMpi *mpi, GError **error)
{
  g_autofree char *parent = g_build_filename (state_dir, "launch", NULL);
  g_autofree char *template = g_build_filename (parent, "chat-XXXXXX", NULL);
  g_autofree char *program = inf_paths_helper ("infinity-chat-rank");
  g_auto (GStrv) env = inf_open_mpi_build_env (mpi);

  if (g_mkdir_with_parents (parent, 0700) != 0 || !g_mkdtemp (template))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", template);
  rank->dir = g_steal_pointer (&template);
  g_autofree char *job_dir = g_build_filename (rank->dir, "job", NULL);
  if (g_mkdir (job_dir, 0700) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", job_dir);

  InfSandboxConfig *config = inf_sandbox_config_new (job_dir, index_of (rank->role));
  inf_sandbox_config_add_participant (config, index_of (!rank->role));
  /* This makes /job read-only, so the rank cannot write to any disk. */
  inf_sandbox_config_add_bind (config, job_dir, INF_SANDBOX_JOB_DIR);
  inf_sandbox_config_add_bind (config, program, PROGRAM);
  config->limits = limits;
  env = g_environ_setenv (env, "OMPI_MCA_btl", "self,tcp", TRUE);
  for (char **entry = env; *entry; entry++)
    {
      g_auto (GStrv) parts = g_strsplit (*entry, "=", 2);
      inf_sandbox_config_set_env (config, parts[0], parts[1]);
    }
  rank->sandbox = inf_sandbox_new (config);
  return TRUE;
}

static char *
series_of (const InfPeerInfo *info)
{
  g_auto (GStrv) parts
      = g_strsplit (info && info->open_mpi_version ? info->open_mpi_version : "", ".", 3);

  return g_strv_length (parts) < 2 ? g_strdup ("none")
                                   : g_strdup_printf ("%s.%s", parts[0], parts[1]);
}

static const InfOpenMpi *
find_common_mpi (const InfPeerInfo *own, const InfPeerInfo *peer, GError **error)
{
  g_autofree char *own_series = series_of (own);
  g_autofree char *peer_series = series_of (peer);
  const InfOpenMpi *mpi = inf_open_mpi_find (own_series);

  if (mpi && g_str_equal (own_series, peer_series))
    return mpi;
  inf_error_set (error, INF_ERROR_UNSUPPORTED, "incompatible Open MPI versions: %s and %s",
                 own_series, peer_series);
  return NULL;
}

static void
add_participant (GPtrArray *participants, InfChatRole role, const InfPeerInfo *info)
{
  g_ptr_array_add (participants, inf_participant_new (index_of (role), &info->public_key, 1));
}

/**
 * inf_chat_rank_new:
 * @peer: the node that runs the other rank
 * @func: called when the ranks are connected, and when this one ends
 * @error: #INF_ERROR_UNSUPPORTED without a common Open MPI, #INF_ERROR_DENIED if @job_id is not
 *   the guest's, #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): a rank that is starting
 */
InfChatRank *
inf_chat_rank_new (InfJobContext *context, const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                   InfChatRole role, const InfPeerInfo *peer, InfChatRankFunc func,
                   gpointer user_data, GError **error)
{
  g_autoptr (InfPeerInfo) own
      = inf_gossip_lookup (context->gossip, inf_keypair_get_peer_id (context->keypair));
  const InfOpenMpi *mpi = find_common_mpi (own, peer, error);
  g_autoptr (GPtrArray) participants = inf_record_list_new ();
  g_autoptr (InfChatRank) rank = g_rc_box_new (InfChatRank);

  *rank = (InfChatRank){ .role = role,
                         .wire_fds = { -1, -1 },
                         .launcher_fds = { -1, -1 },
                         .func = func,
                         .user_data = user_data };
  if (!mpi || !make_sandbox (rank, context->state_dir, mpi, error))
    return NULL;
  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, rank->wire_fds) != 0
      || socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, rank->launcher_fds) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create a socket");
      return NULL;
    }
  add_participant (participants, INF_CHAT_ROLE_GUEST, role == INF_CHAT_ROLE_GUEST ? own : peer);
  add_participant (participants, INF_CHAT_ROLE_SERVER, role == INF_CHAT_ROLE_GUEST ? peer : own);
  rank->net_member = inf_job_net_join (context->net, job_id, index_of (role), participants,
                                       rank->sandbox, error);
  if (!rank->net_member)
    return NULL;
  inf_sandbox_start_async (rank->sandbox, NULL, on_started, g_rc_box_acquire (rank));
  return g_steal_pointer (&rank);
}

/* Returns: (transfer full): the launcher's socket, for a channel to the peer's. Call this once. */
InfSplice
inf_chat_rank_steal_splice (InfChatRank *rank)
{
  int fd = g_steal_fd (&rank->launcher_fds[OUTSIDE]);

  return (InfSplice){ fd, fd };
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree char *dir = user_data;
  g_autoptr (GError) error = NULL;

  inf_sandbox_stop_finish (INF_SANDBOX (source), result, NULL);
  if (!inf_tree_remove (dir, &error))
    g_warning ("cannot remove the directory of a chat rank: %s", error->message);
}

/* Frees a rank in any state. Its processes stop asynchronously. */
void
inf_chat_rank_free (InfChatRank *rank)
{
  g_autoptr (InfSandbox) sandbox = g_steal_pointer (&rank->sandbox);

  g_clear_handle_id (&rank->source, g_source_remove);
  for (guint end = OUTSIDE; end <= INSIDE; end++)
    {
      inf_fd_clear (&rank->wire_fds[end]);
      inf_fd_clear (&rank->launcher_fds[end]);
    }
  g_clear_pointer (&rank->net_member, inf_job_net_member_leave);
  if (sandbox)
    inf_sandbox_stop_async (sandbox, on_stopped, g_steal_pointer (&rank->dir));
  else if (rank->dir)
    inf_tree_remove (rank->dir, NULL);
  g_free (rank->dir);
  g_rc_box_release (rank);
}
