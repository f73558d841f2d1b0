#include "grid/chat/inf-chat-rank.h"

#include "grid/chat/inf-sandbox-listener.h"
#include "common/inf-error.h"
#include "common/inf-paths.h"
#include "common/inf-tree.h"
#include "grid/chat/inf-daemon-command.h"
#include "grid/sandbox/inf-sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <glib/gstdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* The memory limit for the rank and mpiexec's daemon together. They use about half of this
 * amount. */
#define MEMORY_BYTES (64 * 1024 * 1024)
#define SCRATCH_BYTES (8 * 1024 * 1024)
#define N_PROCESSES 64
#define SOCKET_NAME "wire"

struct _InfChatRank
{
  const InfOpenMpi *mpi;
  char *dir;
  InfSandbox *sandbox;
  InfJobNetMember *net_member;
  int listen_fd; /* listens for the rank; -1 once the rank has connected */
  guint source;
  InfChatRankFunc func;
  gpointer user_data;
};

static InfLeaseParticipant *
describe_participant (InfJobContext *context, guint index, const InfPeerId *id, GError **error)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (context->gossip, id);

  if (!info)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                           "cannot start an MPI pair with an unknown node");
      return NULL;
    }
  return inf_lease_participant_new (index, &info->public_key, (const char *const *)info->addresses,
                                    1);
}

/**
 * inf_chat_rank_find_open_mpi:
 * @error: #INF_ERROR_UNSUPPORTED
 *
 * Returns: (transfer none) (nullable): the Open MPI installation on this machine
 */
const InfOpenMpi *
inf_chat_rank_find_open_mpi (InfJobContext *context, GError **error)
{
  g_autoptr (InfPeerInfo) own
      = inf_gossip_lookup (context->gossip, inf_keypair_get_peer_id (context->keypair));
  const InfOpenMpi *mpi = own ? inf_open_mpi_find (own->open_mpi_version) : NULL;

  if (!mpi)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                         "no usable Open MPI is installed on this node");
  return mpi;
}

/* Sets up Open MPI in a sandbox for chat. Only mpiexec runs its @remote_shell. */
void
inf_chat_rank_configure_open_mpi (const InfOpenMpi *mpi, InfSandboxConfig *config,
                                  const char *remote_shell)
{
  g_auto (GStrv) env = inf_open_mpi_build_env (mpi, remote_shell);

  for (char **entry = env; *entry; entry++)
    {
      g_auto (GStrv) parts = g_strsplit (*entry, "=", 2);
      inf_sandbox_config_set_env (config, parts[0], parts[1]);
    }
}

/**
 * inf_chat_rank_list_participants:
 * @room: the id of the node that serves the room
 * @error: #INF_ERROR_NOT_FOUND
 *
 * Lists the participants of the virtual network for a chat connection over MPI. The guest's node
 * and the room's server compute the same list independently.
 *
 * Returns: (transfer full) (element-type InfLeaseParticipant) (nullable): the list
 */
GPtrArray *
inf_chat_rank_list_participants (InfJobContext *context, const InfPeerId *room,
                                 const InfPeerId *guest, GError **error)
{
  const InfPeerId *ids[] = { guest, room, guest };
  g_autoptr (GPtrArray) participants = inf_record_list_new ();

  for (guint i = 0; i < G_N_ELEMENTS (ids); i++)
    {
      InfLeaseParticipant *participant
          = describe_participant (context, INF_SANDBOX_SUBMITTER_INDEX + i, ids[i], error);
      if (!participant)
        return NULL;
      g_ptr_array_add (participants, participant);
    }
  return g_steal_pointer (&participants);
}

static gboolean
on_process (int fd, GIOCondition condition, gpointer user_data)
{
  InfChatRank *rank = user_data;
  int connection = accept4 (fd, NULL, NULL, SOCK_CLOEXEC);

  if (connection < 0)
    return G_SOURCE_CONTINUE;
  rank->source = 0;
  close (rank->listen_fd);
  rank->listen_fd = -1;
  rank->func (rank, connection, rank->user_data);
  return G_SOURCE_REMOVE;
}

static void
on_ended (InfSandbox *sandbox, const char *reason, gpointer user_data)
{
  InfChatRank *rank = user_data;

  if (reason)
    g_debug ("chat: an MPI rank ended: %s", reason);
  rank->func (rank, -1, rank->user_data);
}

/* Creates the rank's sandbox. /job is mounted read-only, so the rank can write only to private
 * memory. */
static InfSandbox *
make_sandbox (const InfOpenMpi *mpi, const char *dir, guint index)
{
  g_autofree char *job_dir = g_build_filename (dir, "job", NULL);
  g_autofree char *wire_dir = g_build_filename (dir, "wire", NULL);
  g_autofree char *program = inf_paths_helper ("infinity-chat-rank");
  const InfSandboxLimits limits = {
    .memory_bytes = MEMORY_BYTES,
    .scratch_bytes = SCRATCH_BYTES,
    .n_processes = N_PROCESSES,
    .lowest_priority = FALSE, /* chat is interactive and uses little CPU */
  };
  InfSandboxConfig *config = inf_sandbox_config_new (job_dir, index);

  inf_sandbox_config_add_participant (config, INF_SANDBOX_SUBMITTER_INDEX);
  inf_sandbox_config_add_participant (config, INF_CHAT_ROOM_INDEX);
  inf_sandbox_config_add_participant (config, INF_CHAT_GUEST_INDEX);
  inf_sandbox_config_add_bind (config, wire_dir, INF_SANDBOX_JOB_DIR);
  inf_sandbox_config_add_bind (config, program, INF_CHAT_RANK_PROGRAM);
  inf_chat_rank_configure_open_mpi (mpi, config, "/bin/false");
  inf_sandbox_config_set_limits (config, &limits);
  return inf_sandbox_new (config);
}

/**
 * inf_chat_rank_new:
 * @index: %INF_CHAT_ROOM_INDEX or %INF_CHAT_GUEST_INDEX
 * @participants: (element-type InfLeaseParticipant): from inf_chat_rank_list_participants()
 * @func: called when the process connects and when it ends
 * @error: #INF_ERROR_UNSUPPORTED without Open MPI, #INF_ERROR_EXISTS if @job_id is in use,
 *   #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): a rank that is not started yet
 */
InfChatRank *
inf_chat_rank_new (InfJobContext *context, const guint8 job_id[INF_JOB_ID_SIZE_BYTES], guint index,
                   GPtrArray *participants, InfChatRankFunc func, gpointer user_data,
                   GError **error)
{
  g_autoptr (InfChatRank) rank = g_new0 (InfChatRank, 1);
  g_autofree char *parent = g_build_filename (context->state_dir, "launch", NULL);
  g_autofree char *template = g_build_filename (parent, "chat-XXXXXX", NULL);

  rank->listen_fd = -1;
  rank->func = func;
  rank->user_data = user_data;
  rank->mpi = inf_chat_rank_find_open_mpi (context, error);
  if (!rank->mpi)
    return NULL;
  g_mkdir_with_parents (parent, 0700);
  if (g_mkdtemp (template))
    rank->dir = g_steal_pointer (&template);
  g_autofree char *job_dir = rank->dir ? g_build_filename (rank->dir, "job", NULL) : NULL;
  g_autofree char *wire_dir = rank->dir ? g_build_filename (rank->dir, "wire", NULL) : NULL;
  if (!rank->dir || g_mkdir (job_dir, 0700) != 0 || g_mkdir (wire_dir, 0700) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "%s", parent);
      return NULL;
    }
  rank->listen_fd = inf_sandbox_listener_open (wire_dir, SOCKET_NAME, SOCK_STREAM, 1, error);
  if (rank->listen_fd < 0)
    return NULL;
  rank->source = g_unix_fd_add (rank->listen_fd, G_IO_IN, on_process, rank);
  rank->sandbox = make_sandbox (rank->mpi, rank->dir, index);
  rank->net_member
      = inf_job_net_join (context->net, job_id, index, participants, rank->sandbox, error);
  if (!rank->net_member)
    return NULL;
  g_signal_connect (rank->sandbox, "ended", G_CALLBACK (on_ended), rank);
  return g_steal_pointer (&rank);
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

/**
 * inf_chat_rank_free:
 *
 * Frees a rank in any state. Its processes stop asynchronously. @rank may be %NULL.
 */
void
inf_chat_rank_free (InfChatRank *rank)
{
  if (!rank)
    return;
  g_clear_handle_id (&rank->source, g_source_remove);
  if (rank->listen_fd >= 0)
    close (rank->listen_fd);
  g_clear_pointer (&rank->net_member, inf_job_net_member_leave);
  if (rank->sandbox)
    {
      g_signal_handlers_disconnect_by_data (rank->sandbox, rank);
      inf_sandbox_stop_async (rank->sandbox, NULL, on_stopped, g_steal_pointer (&rank->dir));
      g_object_unref (rank->sandbox);
    }
  else if (rank->dir)
    inf_tree_remove (rank->dir, NULL);
  g_free (rank->dir);
  g_free (rank);
}

static void
on_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  GError *error = NULL;

  if (inf_sandbox_start_finish (INF_SANDBOX (source), result, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

/**
 * inf_chat_rank_start_async:
 *
 * Starts the sandbox of a new rank.
 */
void
inf_chat_rank_start_async (InfChatRank *rank, GAsyncReadyCallback callback, gpointer user_data)
{
  inf_sandbox_start_async (rank->sandbox, NULL, on_started,
                           g_task_new (NULL, NULL, callback, user_data));
}

gboolean
inf_chat_rank_start_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

static void
on_daemon_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  GError *error = NULL;
  int status;

  if (!inf_sandbox_exec_finish (INF_SANDBOX (source), result, &status, &error))
    g_task_return_error (task, error);
  else
    g_task_return_int (task, WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status));
}

/**
 * inf_chat_rank_run_async:
 * @command_line: the command that mpiexec passed to its agent; untrusted, and never given to a
 *   shell
 * @fds: (array fixed-size=3): the daemon's standard streams; they are duplicated
 *
 * Runs mpiexec's daemon in the sandbox of a started rank. Completes when the daemon exits.
 */
void
inf_chat_rank_run_async (InfChatRank *rank, const char *command_line, const int fds[3],
                         GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  GError *error = NULL;
  g_auto (GStrv) argv = inf_daemon_command_read (rank->mpi, command_line, &error);

  if (!argv)
    {
      g_task_return_error (task, error);
      return;
    }
  inf_sandbox_exec_async (rank->sandbox, (const char *const *)argv, NULL, INF_SANDBOX_JOB_DIR, fds,
                          NULL, on_daemon_ended, g_steal_pointer (&task));
}

/**
 * inf_chat_rank_run_finish:
 * @error: #INF_ERROR_REFUSED for a bad command line, #INF_ERROR_FAILED, #INF_ERROR_CANCELLED
 *
 * Returns: the daemon's exit status, or -1 if it did not run
 */
int
inf_chat_rank_run_finish (GAsyncResult *result, GError **error)
{
  return (int)g_task_propagate_int (G_TASK (result), error);
}
