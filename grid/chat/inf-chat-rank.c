#include "grid/chat/inf-chat-rank.h"

#include "common/inf-error.h"
#include "common/inf-paths.h"
#include "common/inf-tree.h"
#include "grid/mpi/inf-daemon-command.h"
#include "grid/sandbox/inf-sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <glib/gstdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

/* Of the process and mpiexec's daemon together, which take half of it */
#define MEMORY_BYTES (64 * 1024 * 1024)
#define SCRATCH_BYTES (8 * 1024 * 1024)
#define N_PROCESSES 64
#define SOCKET_NAME "wire"

struct _InfChatRank
{
  const InfOpenMpi *mpi;
  char *dir;
  InfSandbox *sandbox;
  InfJobSeat *seat;
  int listen_fd; /* -1 once the process has come */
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
                           "a member that is not known here");
      return NULL;
    }
  return inf_lease_participant_new (index, &info->public_key, (const char *const *)info->addresses,
                                    1);
}

/**
 * inf_chat_rank_find_open_mpi:
 * @error: #INF_ERROR_UNSUPPORTED
 *
 * Returns: (transfer none) (nullable): this machine's
 */
const InfOpenMpi *
inf_chat_rank_find_open_mpi (InfJobContext *context, GError **error)
{
  g_autoptr (InfPeerInfo) own
      = inf_gossip_lookup (context->gossip, inf_keypair_get_peer_id (context->keypair));
  const InfOpenMpi *mpi = own ? inf_open_mpi_find (own->open_mpi_version) : NULL;

  if (!mpi)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_UNSUPPORTED, "there is no Open MPI here");
  return mpi;
}

/**
 * inf_chat_rank_list_participants:
 * @room: who serves the room
 * @guest: who enters it
 * @error: #INF_ERROR_NOT_FOUND
 *
 * Returns: (transfer full) (element-type InfLeaseParticipant) (nullable): the pair's job network,
 * as both nodes know it without a word from the other
 */
GPtrArray *
inf_chat_rank_list_participants (InfJobContext *context, const InfPeerId *room,
                                 const InfPeerId *guest, GError **error)
{
  const InfPeerId *ids[] = { guest, room, guest };
  g_autoptr (GPtrArray) participants
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_lease_participant_free);

  for (guint i = 0; i < G_N_ELEMENTS (ids); i++)
    {
      InfLeaseParticipant *participant
          = describe_participant (context, INF_SANDBOX_LAUNCHER_INDEX + i, ids[i], error);
      if (!participant)
        return NULL;
      g_ptr_array_add (participants, participant);
    }
  return g_steal_pointer (&participants);
}

/* Through the directory's descriptor: its own path may be longer than a socket address holds. The
 * process may be a user of the sandbox's own. */
static int
listen_in (const char *dir, GError **error)
{
  struct sockaddr_un address = { .sun_family = AF_UNIX };
  g_autofree char *path = g_build_filename (dir, SOCKET_NAME, NULL);
  int dir_fd = open (dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
  int fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

  g_snprintf (address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/" SOCKET_NAME, dir_fd);
  gboolean ok = dir_fd >= 0 && fd >= 0
                && bind (fd, (struct sockaddr *)&address, sizeof address) == 0
                && g_chmod (path, 0666) == 0 && g_chmod (dir, 0711) == 0 && listen (fd, 1) == 0;
  if (!ok)
    g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", path, g_strerror (errno));
  if (dir_fd >= 0)
    close (dir_fd);
  if (!ok && fd >= 0)
    close (fd);
  return ok ? fd : -1;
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
    g_debug ("chat: an MPI process ended: %s", reason);
  rank->func (rank, -1, rank->user_data);
}

/* Nothing of it can be written but private memory: what lies over /job is read-only. */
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
    .lowest_priority = FALSE, /* somebody waits for what it carries, and it does nothing else */
  };
  InfSandboxConfig *config = inf_sandbox_config_new (job_dir, index);

  inf_sandbox_config_add_participant (config, INF_SANDBOX_LAUNCHER_INDEX);
  inf_sandbox_config_add_participant (config, INF_CHAT_ROOM_INDEX);
  inf_sandbox_config_add_participant (config, INF_CHAT_GUEST_INDEX);
  inf_sandbox_config_add_bind (config, wire_dir, INF_SANDBOX_JOB_DIR);
  inf_sandbox_config_add_bind (config, program, INF_CHAT_RANK_PROGRAM);
  inf_open_mpi_configure (mpi, config, NULL);
  inf_sandbox_config_set_limits (config, &limits);
  return inf_sandbox_new (config);
}

/**
 * inf_chat_rank_new:
 * @job_id: of the pair's job network
 * @index: %INF_CHAT_ROOM_INDEX or %INF_CHAT_GUEST_INDEX
 * @participants: (element-type InfLeaseParticipant): of inf_chat_rank_list_participants()
 * @func: called when the process has come, and when it has ended
 * @user_data: for @func
 * @error: #INF_ERROR_UNSUPPORTED without Open MPI, #INF_ERROR_FAILED, #INF_ERROR_EXISTS for the
 *   job id
 *
 * Returns: (transfer full) (nullable): a rank that has not started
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
      g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", parent, g_strerror (errno));
      return NULL;
    }
  rank->listen_fd = listen_in (wire_dir, error);
  if (rank->listen_fd < 0)
    return NULL;
  rank->source = g_unix_fd_add (rank->listen_fd, G_IO_IN, on_process, rank);
  rank->sandbox = make_sandbox (rank->mpi, rank->dir, index);
  rank->seat = inf_job_net_join (context->net, job_id, index, participants, rank->sandbox, error);
  if (!rank->seat)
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
    g_warning ("a chat's process left something behind: %s", error->message);
}

/**
 * inf_chat_rank_free:
 * @rank: (nullable) (transfer full): a rank, in whatever state; what runs of it ends soon
 */
void
inf_chat_rank_free (InfChatRank *rank)
{
  if (!rank)
    return;
  g_clear_handle_id (&rank->source, g_source_remove);
  if (rank->listen_fd >= 0)
    close (rank->listen_fd);
  g_clear_pointer (&rank->seat, inf_job_seat_leave);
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
 * @rank: a new rank
 * @callback: when its sandbox runs
 * @user_data: for @callback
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
 * @rank: a started rank
 * @command_line: what mpiexec gave its agent: from anyone, and read by no shell
 * @fds: (array fixed-size=3): its standard streams; copied
 * @callback: when it has ended
 * @user_data: for @callback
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
 * @error: #INF_ERROR_REFUSED for the command, #INF_ERROR_FAILED, #INF_ERROR_CANCELLED
 *
 * Returns: its exit status; -1 when it was not run
 */
int
inf_chat_rank_run_finish (GAsyncResult *result, GError **error)
{
  return (int)g_task_propagate_int (G_TASK (result), error);
}
