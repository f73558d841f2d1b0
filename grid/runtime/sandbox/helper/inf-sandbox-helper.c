#include "grid/runtime/sandbox/helper/inf-sandbox-helper.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/runtime/folder/inf-folder-mount.h"
#include "grid/runtime/sandbox/helper/inf-cgroup.h"
#include "grid/runtime/sandbox/helper/inf-freezer.h"
#include "grid/runtime/sandbox/helper/inf-job-network.h"
#include "grid/runtime/sandbox/helper/inf-meminfo.h"
#include "grid/runtime/sandbox/helper/inf-memory-watch.h"
#include "grid/runtime/sandbox/helper/inf-namespaces.h"
#include "grid/runtime/sandbox/helper/inf-netlink.h"
#include "grid/runtime/sandbox/helper/inf-sandbox-command.h"
#include "grid/runtime/sandbox/helper/inf-scratch.h"
#include "grid/runtime/sandbox/helper/inf-socket-memory.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"
#include "grid/runtime/sandbox/inf-autogroup.h"
#include "grid/runtime/sandbox/inf-process-tree.h"
#include "grid/runtime/sandbox/inf-process-usage.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "grid/runtime/sandbox/inf-sandbox-message.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* The helper is process 1 of the sandbox's outer PID namespace, so the kernel kills all other
 * processes when it exits. It runs without capabilities, creates the job's connections, and
 * starts commands in bubblewrap.
 *
 *   set up ──ready──▶ serving ──stop, control socket closed, limit exceeded──▶ exit */

#define MAX_WAITING_MESSAGES 4096
#define FOLDER_EXIT_TIMEOUT_MS 1000
#define MAX_EVENTS 64
#define DEFAULT_PROCESSES 1024
#define MAX_WATCH_MS 500
/* The poll interval while waiting for the program to exit. */
#define TERMINATING_WATCH_MS 50
/* How long to wait for the last output after the program has exited. */
#define LAST_OUTPUT_US (500 * 1000)
/* The process name of infinity-tee, which is the parent of each rank. */
#define RANK_WRAPPER "tee"
/* Open MPI's ranks listen on the first free ports from 1024. Its daemons, the step server and the
 * shared folder use higher ones. */
#define MIN_RANK_PORT 1024
#define MAX_RANK_PORT 2047

/* Tags for epoll events. A connecting socket is tagged with CONNECTING plus its descriptor. */
enum
{
  CONTROL,
  CHILDREN,
  NETWORK,
  CONNECTING,
};

typedef struct
{
  const InfHelperSetup *setup;
  InfSandboxRoot *root;
  InfJobNetwork network;
  InfSocketGuard *guard;  /* NULL if the job gets no direct sockets */
  GHashTable *stand_ins;  /* local connections for direct sockets: descriptor → request id */
  guint64 direct_bytes;   /* the buffers of the direct sockets */
  GHashTable *commands;   /* running commands: pid → request id */
  GHashTable *connecting; /* sockets that are connecting: descriptor → request id */
  GQueue outgoing;        /* of InfSocketMessage: not sent to infinityd yet */
  int epoll_fd;
  int children_fd;
  int proxy_fd;     /* the internet proxy's socket, sent to infinityd when ready */
  pid_t folder_pid; /* the shared folder process, or 0 */
  pid_t flush_pid;  /* the process that flushes the shared folder, or 0 */
  gint64 next_check_us;
  guint64 peak_memory_bytes;
  InfMemoryWatch *memory_watch; /* NULL if a cgroup limits memory */
  InfFreezer *freezer;
  gboolean has_host_connection;
  gboolean waits_to_send;
  GArray *signalled;       /* of gint64: pids sent SIGTERM; NULL before it is sent */
  gboolean is_terminating; /* infinityd awaits the "terminated" message */
  gint64 gone_us;          /* when the last process that got SIGTERM exited, or 0 */
  gboolean ended;
} Helper;

static gboolean
watch_fd (Helper *helper, int fd, guint32 tag, guint32 events)
{
  struct epoll_event event = { .events = events, .data.u32 = tag };

  return epoll_ctl (helper->epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0;
}

static void
want_to_send (Helper *helper, gboolean wanted)
{
  struct epoll_event event = { .events = EPOLLIN | (wanted ? EPOLLOUT : 0), .data.u32 = CONTROL };

  if (helper->waits_to_send == wanted)
    return;
  helper->waits_to_send = wanted;
  epoll_ctl (helper->epoll_fd, EPOLL_CTL_MOD, helper->setup->control_fd, &event);
}

static void
flush (Helper *helper)
{
  if (!inf_socket_message_flush (&helper->outgoing, helper->setup->control_fd))
    helper->ended = TRUE;
  want_to_send (helper, !g_queue_is_empty (&helper->outgoing));
}

static void
send_fd (Helper *helper, const InfRecordType *type, gconstpointer record, int fd)
{
  InfSocketMessage *message = inf_socket_message_new (type, record);

  if (fd >= 0)
    inf_socket_message_add_fd (message, fd);
  g_queue_push_tail (&helper->outgoing, message);
  flush (helper);
}

static void
send_plain (Helper *helper, const InfRecordType *type, gconstpointer record)
{
  send_fd (helper, type, record, -1);
}

static void
end_with_cause (Helper *helper, InfCause *cause)
{
  send_plain (helper, &inf_sandbox_failure_type, &(InfSandboxFailure){ cause });
  helper->ended = TRUE;
}

/* A retry would only fail again. */
static void
end_over_limit (Helper *helper, InfCause *cause)
{
  send_plain (helper, &inf_sandbox_failure_type,
              &(InfSandboxFailure){ cause, .is_over_limit = TRUE });
  helper->ended = TRUE;
}

/* Makes check_usage() run at once when ranks of two hosts first connect, because it also lowers
 * the job's CPU priority. Until then the job runs at normal priority, which speeds up its start.
 * Connected ranks busy-wait for messages, and at normal priority they would take CPU time from
 * infinityd, which forwards those messages. */
static void
note_connection (Helper *helper, guint port)
{
  if (helper->has_host_connection || port < MIN_RANK_PORT || port > MAX_RANK_PORT)
    return;
  helper->has_host_connection = TRUE;
  helper->next_check_us = 0;
}

/* Reports the job's connection attempts (SYNs) to infinityd. If the queue to infinityd is full,
 * the SYNs are dropped, and TCP resends them. */
static void
report_syns (Helper *helper)
{
  InfTcpSyn syn;

  while (inf_job_network_receive (&helper->network, &syn))
    {
      note_connection (helper, syn.peer_port);
      if (g_queue_get_length (&helper->outgoing) < MAX_WAITING_MESSAGES)
        send_plain (helper, &inf_sandbox_syn_type, &syn);
    }
}

static void
reply_to_connect (Helper *helper, guint id, int fd, const GError *error)
{
  const InfSandboxReply reply
      = { id, .is_refused = inf_error_is_refused (error),
          .is_unregistered = g_error_matches (error, INF_ERROR, INF_ERROR_UNSUPPORTED),
          .problem = error ? error->message : NULL };

  send_fd (helper, &inf_sandbox_reply_type, &reply, fd);
}

static void
handle_connect (Helper *helper, InfSocketMessage *message)
{
  const InfSandboxConnect *request = message->record;
  gboolean is_direct = message->n_fds == 1 && helper->guard;
  g_autoptr (GError) error = NULL;
  inf_autofd int fd = -1;

  note_connection (helper, request->dst_port);
  if (!is_direct
      || inf_socket_guard_expect (helper->guard, request, inf_socket_message_steal_fd (message),
                                  &error))
    fd = inf_job_network_connect (&helper->network, request->src_index, request->src_port,
                                  request->dst_port, &error);
  if (fd >= 0 && !watch_fd (helper, fd, CONNECTING + (guint32)fd, EPOLLOUT))
    inf_error_set_errno (&error, INF_ERROR_FAILED, "cannot watch a socket");
  if (error)
    {
      if (is_direct)
        inf_socket_guard_withdraw (helper->guard, request->id);
      reply_to_connect (helper, request->id, -1, error);
      return;
    }
  if (is_direct)
    {
      /* The caller is blocked, so don't retry if the backlog is full. */
      setsockopt (fd, SOL_TCP, TCP_USER_TIMEOUT, &(int){ 1 }, sizeof (int));
      g_hash_table_insert (helper->stand_ins, GINT_TO_POINTER (fd), GUINT_TO_POINTER (request->id));
    }
  g_hash_table_insert (helper->connecting, GINT_TO_POINTER (g_steal_fd (&fd)),
                       GUINT_TO_POINTER (request->id));
}

/* Called when a connection to the job is made or has failed. A stand-in for a direct socket comes
 * here again when the job has accepted it, or has closed the listener. */
static void
advance_connection (Helper *helper, int fd)
{
  g_autoptr (GError) error = NULL;
  gpointer key = GINT_TO_POINTER (fd), id;
  gboolean is_new = g_hash_table_steal_extended (helper->connecting, key, NULL, &id);
  gboolean is_made = is_new && inf_job_network_connected (fd, &error);

  epoll_ctl (helper->epoll_fd, EPOLL_CTL_DEL, fd, NULL);
  if (is_made && !g_hash_table_contains (helper->stand_ins, key))
    {
      reply_to_connect (helper, GPOINTER_TO_UINT (id), fd, NULL);
      return;
    }
  if (is_new)
    reply_to_connect (helper, GPOINTER_TO_UINT (id), is_made ? fcntl (fd, F_DUPFD_CLOEXEC, 0) : -1,
                      error);
  if (is_made)
    {
      /* TCP resends the FIN, which completes a handshake that a full backlog has dropped. */
      setsockopt (fd, SOL_TCP, TCP_USER_TIMEOUT, &(int){ 0 }, sizeof (int));
      shutdown (fd, SHUT_WR);
      watch_fd (helper, fd, CONNECTING + (guint32)fd, EPOLLRDHUP);
      return;
    }
  if (g_hash_table_steal_extended (helper->stand_ins, key, NULL, &id))
    inf_socket_guard_withdraw (helper->guard, GPOINTER_TO_UINT (id));
  close (fd);
}

static void
handle_sockets (Helper *helper, const InfSandboxSockets *report)
{
  inf_socket_guard_forget (helper->guard, report->closed);
  helper->direct_bytes = report->buffer_bytes;
}

static void
handle_exec (Helper *helper, InfSocketMessage *message)
{
  g_autoptr (GError) error = NULL;
  const InfSandboxExec *request = message->record;
  pid_t pid = -1;

  if (message->n_fds == 3)
    pid = inf_sandbox_command_start (helper->setup->config, helper->root, helper->guard, request,
                                     message->fds, &error);
  else
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_INVALID,
                         "a command needs three standard streams");
  if (pid < 0)
    send_plain (helper, &inf_sandbox_reply_type,
                &(InfSandboxReply){ request->id, .problem = error->message });
  else
    g_hash_table_insert (helper->commands, GINT_TO_POINTER (pid), GUINT_TO_POINTER (request->id));
  if (inf_freezer_is_frozen (helper->freezer))
    inf_freezer_freeze (helper->freezer);
}

static void
check_suspension (Helper *helper)
{
  if (!inf_freezer_is_frozen (helper->freezer))
    return;

  gboolean is_at_rest = inf_freezer_enforce (helper->freezer);
  if (!is_at_rest)
    end_with_cause (helper, &(InfCause){ INF_CAUSE_RAN_WHILE_SUSPENDED });
}

static void
handle_freeze (Helper *helper, const InfSandboxFreeze *request)
{
  if (request->is_frozen)
    inf_freezer_freeze (helper->freezer);
  else
    inf_freezer_thaw (helper->freezer);
  /* A job that is suspended and resumed in quick turns could miss every periodic check. */
  check_suspension (helper);
}

static void
handle_kill (Helper *helper, const InfSandboxKill *request)
{
  GHashTableIter iter;
  gpointer pid, id;

  g_hash_table_iter_init (&iter, helper->commands);
  while (g_hash_table_iter_next (&iter, &pid, &id))
    if (GPOINTER_TO_UINT (id) == request->id)
      kill (GPOINTER_TO_INT (pid), SIGKILL);
}

/* Returns the pids of the job's processes that handle the signal @number, selected by @ancestor
 * and @name as in inf_process_tree_find_handlers(). If @is_sent, also sends that signal to them.
 * The caller unrefs the array. */
static GArray *
find_handlers (Helper *helper, const char *ancestor, const char *name, int number, gboolean is_sent)
{
  g_autoptr (InfProcessTree) tree = inf_process_tree_read_without_times ("/proc");
  GArray *all = g_array_new (FALSE, FALSE, sizeof (gint64));
  GHashTableIter iter;
  gpointer pid;

  g_hash_table_iter_init (&iter, helper->commands);
  while (g_hash_table_iter_next (&iter, &pid, NULL))
    {
      g_autoptr (GArray) handlers
          = inf_process_tree_find_handlers (tree, GPOINTER_TO_INT (pid), ancestor, name, number);
      g_array_append_vals (all, handlers->data, handlers->len);
    }
  for (guint i = 0; is_sent && i < all->len; i++)
    kill ((pid_t)g_array_index (all, gint64, i), number);
  return all;
}

/* Returns whether any process may still be saving its state after SIGTERM. This includes a
 * process that got the signal but no longer has a handler, because a process may reset its
 * handler while writing a checkpoint. */
static gboolean
is_saving (Helper *helper)
{
  for (guint i = 0; i < helper->signalled->len; i++)
    if (kill ((pid_t)g_array_index (helper->signalled, gint64, i), 0) == 0)
      return TRUE;
  g_autoptr (GArray) handlers = find_handlers (helper, RANK_WRAPPER, NULL, SIGTERM, FALSE);
  return handlers->len > 0;
}

static void
report_terminated (Helper *helper)
{
  helper->is_terminating = FALSE;
  send_plain (helper, &inf_sandbox_terminated_type, NULL);
}

/* If no process handles SIGTERM, there is nothing to wait for and the daemon can stop the
 * sandbox. */
static void
report_terminated_if_idle (Helper *helper)
{
  if (helper->is_terminating && helper->signalled->len == 0 && helper->flush_pid == 0)
    report_terminated (helper);
}

static void
handle_terminate (Helper *helper)
{
  if (!helper->is_terminating)
    helper->gone_us = 0;
  helper->is_terminating = TRUE;
  /* Send SIGTERM only once. Many programs treat a second SIGTERM as a request to exit without
   * saving. */
  if (!helper->signalled)
    {
      /* SIGURG makes infinity-tee, the wrapper around each rank, hide the rank's exit from
       * mpiexec. Open MPI's own processes would forward the signal and report that in the log. */
      g_array_unref (find_handlers (helper, NULL, RANK_WRAPPER, SIGURG, TRUE));
      helper->signalled = find_handlers (helper, RANK_WRAPPER, NULL, SIGTERM, TRUE);
    }
  if (helper->flush_pid == 0 && inf_sandbox_config_mounts_folder (helper->setup->config))
    helper->flush_pid = inf_folder_start_flush (INF_STAGING_SHARED);
  report_terminated_if_idle (helper);
}

static void
watch_termination (Helper *helper)
{
  gint64 now_us = g_get_monotonic_time ();

  if (helper->gone_us == 0 && !is_saving (helper))
    helper->gone_us = now_us;
  if (g_hash_table_size (helper->commands) == 0
      || (helper->gone_us > 0 && now_us - helper->gone_us >= LAST_OUTPUT_US))
    report_terminated (helper);
}

static gboolean end_if_out_of_memory (Helper *helper);

static void
handle_message (Helper *helper, InfSocketMessage *message)
{
  if (message->type == &inf_sandbox_syn_type)
    inf_job_network_refuse (&helper->network, message->record);
  else if (message->type == &inf_sandbox_connect_type)
    handle_connect (helper, message);
  else if (message->type == &inf_sandbox_sockets_type)
    handle_sockets (helper, message->record);
  else if (message->type == &inf_sandbox_exec_type)
    handle_exec (helper, message);
  else if (message->type == &inf_sandbox_kill_type)
    handle_kill (helper, message->record);
  else if (message->type == &inf_sandbox_freeze_type)
    handle_freeze (helper, message->record);
  else if (message->type == &inf_sandbox_terminate_type)
    handle_terminate (helper);
  else if (!end_if_out_of_memory (helper)) /* a stop request */
    helper->ended = TRUE;
}

static void
receive_all (Helper *helper)
{
  while (!helper->ended)
    {
      g_autoptr (GError) error = NULL;
      g_autoptr (InfSocketMessage) message = inf_socket_message_receive (
          helper->setup->control_fd, inf_sandbox_request_types, &error);

      if (message)
        handle_message (helper, message);
      else if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_WOULD_BLOCK))
        return;
      else
        helper->ended = TRUE;
    }
}

static gboolean
end_if_out_of_memory (Helper *helper)
{
  guint64 limit_bytes = helper->setup->config->limits.memory_bytes;

  if (!inf_cgroup_has_killed (helper->setup->cgroup))
    return FALSE;
  helper->peak_memory_bytes = limit_bytes;
  end_over_limit (helper, &(InfCause){ INF_CAUSE_OVER_MEMORY_LIMIT, .memory_bytes = limit_bytes });
  return TRUE;
}

/* Handles the exit of the shared folder process. If that process exited because the job's first
 * host disconnected, the sandbox keeps running, so that the job's failure is attributed to the
 * first host. */
static void
note_folder_ended (Helper *helper, int wait_status)
{
  helper->folder_pid = 0;
  if (WIFEXITED (wait_status) && WEXITSTATUS (wait_status) == INF_FOLDER_EXIT_PROTOCOL_ERROR)
    end_with_cause (helper, &(InfCause){ INF_CAUSE_FOLDER_PROTOCOL_VIOLATED });
  else if (wait_status != 0)
    end_with_cause (helper, &(InfCause){ INF_CAUSE_FOLDER_PROCESS_FAILED });
}

/* A command fails to start if the shared folder process exits, and may be reaped before it. The
 * exit status of that process gives the real reason. */
static void
await_folder_exit (Helper *helper)
{
  int status;

  for (guint ms = 0; helper->folder_pid > 0 && ms < FOLDER_EXIT_TIMEOUT_MS; ms++)
    if (waitpid (helper->folder_pid, &status, WNOHANG) > 0)
      note_folder_ended (helper, status);
    else
      g_usleep (G_TIME_SPAN_MILLISECOND);
}

static void
reap_all (Helper *helper)
{
  struct signalfd_siginfo info;
  gpointer id;
  int status;
  pid_t pid;

  while (read (helper->children_fd, &info, sizeof info) == sizeof info)
    ;
  if (end_if_out_of_memory (helper))
    return;
  while ((pid = waitpid (-1, &status, WNOHANG)) > 0)
    if (pid == helper->folder_pid)
      note_folder_ended (helper, status);
    else if (pid == helper->flush_pid)
      {
        helper->flush_pid = 0;
        report_terminated_if_idle (helper);
      }
    else if (g_hash_table_steal_extended (helper->commands, GINT_TO_POINTER (pid), NULL, &id))
      {
        if (WIFEXITED (status) && !inf_sandbox_root_is_ready (helper->root))
          await_folder_exit (helper);
        send_plain (helper, &inf_sandbox_reply_type,
                    &(InfSandboxReply){ GPOINTER_TO_UINT (id), status });
      }
}

/* Ends the sandbox if it exceeds a limit. Otherwise returns the delay until the next check, in
 * ms. */
static int
check_usage (Helper *helper)
{
  const InfSandboxLimits *limits = &helper->setup->config->limits;
  gboolean yields = !limits->lowest_priority || inf_autogroup_lower_others ();
  guint max_wait_ms = yields ? MAX_WATCH_MS : INF_AUTOGROUP_RETRY_MS;
  guint max_threads = limits->n_processes ? limits->n_processes : DEFAULT_PROCESSES;
  guint wait_ms = max_wait_ms;
  InfProcessUsage usage;

  if (end_if_out_of_memory (helper))
    return 0;
  inf_process_usage_of_others (&usage);
  guint64 used_bytes
      = helper->memory_watch
            ? inf_memory_watch_check (helper->memory_watch, &usage, helper->direct_bytes, &wait_ms)
            : inf_cgroup_count_with_tcp (helper->setup->cgroup) + helper->direct_bytes;
  /* Below the limit, the memory watch counts only the largest process. */
  guint64 total_bytes = helper->memory_watch ? MAX (used_bytes, usage.memory_bytes) : used_bytes;
  helper->peak_memory_bytes = MAX (helper->peak_memory_bytes, total_bytes);
  if (used_bytes > limits->memory_bytes)
    {
      end_over_limit (
          helper, &(InfCause){ INF_CAUSE_OVER_MEMORY_LIMIT, .memory_bytes = limits->memory_bytes });
      return 0;
    }
  inf_meminfo_update (limits->memory_bytes, used_bytes);
  /* Allow for bubblewrap's own processes, which RLIMIT_NPROC does not count. */
  if (usage.n_threads > max_threads + 2 * g_hash_table_size (helper->commands))
    {
      end_over_limit (helper, &(InfCause){ INF_CAUSE_OVER_PROCESS_LIMIT, .found = usage.n_threads,
                                           .requested = max_threads });
      return 0;
    }
  return (int)MIN (wait_ms, max_wait_ms);
}

static void
dispatch (Helper *helper, const struct epoll_event *event)
{
  guint tag = event->data.u32;

  if (tag == CONTROL && (event->events & EPOLLOUT))
    flush (helper);
  if (tag == CONTROL && (event->events & ~(guint32)EPOLLOUT))
    receive_all (helper);
  else if (tag == CHILDREN)
    reap_all (helper);
  else if (tag == NETWORK)
    report_syns (helper);
  else if (tag >= CONNECTING)
    advance_connection (helper, (int)(tag - CONNECTING));
}

static void
serve (Helper *helper)
{
  struct epoll_event events[MAX_EVENTS];

  while (!helper->ended)
    {
      int wait_ms = -1;

      if (helper->is_terminating)
        watch_termination (helper);
      if (g_hash_table_size (helper->commands) > 0 || helper->folder_pid > 0)
        {
          gint64 now_us = g_get_monotonic_time ();

          if (now_us >= helper->next_check_us)
            {
              int delay_ms = check_usage (helper);
              check_suspension (helper);
              helper->next_check_us = now_us + delay_ms * 1000;
            }
          wait_ms = (int)MAX ((helper->next_check_us - now_us) / 1000, 1);
        }
      if (helper->is_terminating)
        wait_ms = MIN (wait_ms, TERMINATING_WATCH_MS);
      if (helper->ended)
        break;
      int n = epoll_wait (helper->epoll_fd, events, MAX_EVENTS, wait_ms);
      for (int i = 0; i < n && !helper->ended; i++)
        dispatch (helper, &events[i]);
    }
}

static void
raise_file_limit (void)
{
  struct rlimit limit;

  if (getrlimit (RLIMIT_NOFILE, &limit) == 0)
    {
      limit.rlim_cur = limit.rlim_max;
      setrlimit (RLIMIT_NOFILE, &limit);
    }
}

static gboolean
mount_proc (GError **error)
{
  if (mount ("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) == 0)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot mount /proc");
}

static gboolean
watch_everything (Helper *helper, GError **error)
{
  sigset_t children;
  gboolean ok;

  sigemptyset (&children);
  sigaddset (&children, SIGCHLD);
  sigprocmask (SIG_SETMASK, &children, NULL);
  helper->epoll_fd = epoll_create1 (EPOLL_CLOEXEC);
  helper->children_fd = signalfd (-1, &children, SFD_CLOEXEC | SFD_NONBLOCK);
  ok = helper->epoll_fd >= 0 && watch_fd (helper, helper->setup->control_fd, CONTROL, EPOLLIN)
       && watch_fd (helper, helper->children_fd, CHILDREN, EPOLLIN)
       && watch_fd (helper, helper->network.packet_fd, NETWORK, EPOLLIN);
  if (!ok)
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot set up the event loop");
  return ok;
}

#define BACKLOG 128

/**
 * open_proxy_socket:
 * @error: #INF_ERROR_FAILED
 *
 * Adds %INF_SANDBOX_PROXY_ADDRESS to the job's network namespace, which this thread must be in, and
 * listens there. infinityd serves the proxy on this socket.
 *
 * Returns: (transfer full): a non-blocking listening socket, or -1 on failure
 */
static int
open_proxy_socket (GError **error)
{
  const struct sockaddr_in address = { .sin_family = AF_INET,
                                       .sin_addr.s_addr = inet_addr (INF_SANDBOX_PROXY_ADDRESS),
                                       .sin_port = htons (INF_SANDBOX_PROXY_PORT) };
  g_autoptr (InfNetlink) netlink = inf_netlink_open (error);
  inf_autofd int fd = -1;

  if (!netlink
      || !inf_netlink_add_address (netlink, "lo", ntohl (address.sin_addr.s_addr), 32, error))
    return -1;
  fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd >= 0 && bind (fd, (const struct sockaddr *)&address, sizeof address) == 0
      && listen (fd, BACKLOG) == 0)
    return g_steal_fd (&fd);
  inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create the proxy socket");
  return -1;
}

static gboolean
set_up (Helper *helper, GError **error)
{
  InfSandboxConfig *config = helper->setup->config;
  int folder_fd = -1;

  raise_file_limit ();
  if (!mount_proc (error) || !inf_job_network_set_up (&helper->network, config->own_index, error))
    return FALSE;
  if (config->polls_memory)
    inf_socket_memory_limit_tcp ();
  helper->proxy_fd = open_proxy_socket (error);
  if (helper->proxy_fd < 0)
    return FALSE;
  if (*config->folder_program)
    {
      folder_fd = inf_sandbox_config_mounts_folder (config)
                      ? inf_folder_mount (INF_STAGING_SHARED, error)
                      : inf_folder_listen (error);
      if (folder_fd < 0)
        return FALSE;
    }
  helper->root = inf_sandbox_root_new (config, error);
  if (!helper->root)
    return FALSE;
  if (config->guards_sockets)
    {
      helper->guard = inf_socket_guard_new (config, helper->setup->control_fd, error);
      if (!helper->guard)
        return FALSE;
    }
  if (!inf_namespaces_drop_capabilities (0, error) || !watch_everything (helper, error))
    return FALSE;
  if (config->polls_memory)
    {
      helper->memory_watch = inf_memory_watch_new (config->limits.memory_bytes, error);
      if (!helper->memory_watch)
        return FALSE;
    }
  if (folder_fd >= 0)
    helper->folder_pid = inf_sandbox_command_start_folder (config, folder_fd, error);
  if (helper->folder_pid < 0)
    return FALSE;
  helper->freezer
      = inf_freezer_new (helper->setup->cgroup, helper->memory_watch, helper->folder_pid, error);
  return helper->freezer != NULL;
}

static gint64
get_cpu_us (const struct rusage *usage)
{
  return (usage->ru_utime.tv_sec + usage->ru_stime.tv_sec) * G_USEC_PER_SEC
         + usage->ru_utime.tv_usec + usage->ru_stime.tv_usec;
}

/* @listed_us: the job's CPU time according to /proc */
static void
report_use (Helper *helper, gint64 listed_us)
{
  guint64 limit_bytes = helper->setup->config->limits.memory_bytes;
  struct rusage children;

  getrusage (RUSAGE_CHILDREN, &children);
  guint64 peak_bytes = MAX (helper->peak_memory_bytes, (guint64)children.ru_maxrss << 10);
  const InfResourceUse use = {
    .cpu_us = (guint64)MAX (listed_us, get_cpu_us (&children)),
    /* Resident sizes include shared pages and mapped files, which the limit does not. */
    .peak_memory_bytes = MIN (peak_bytes, limit_bytes),
    .memory_limit_bytes = limit_bytes,
  };
  send_plain (helper, &inf_resource_use_type, &use);
}

/* Kills the job's processes, and reports what they have used. getrusage() covers even those that
 * lived between two checks, but not those that die with their PID namespace, so /proc is read
 * first. */
static void
kill_and_report_use (Helper *helper)
{
  struct rusage own;
  InfProcessTotal total;

  g_assert (getpid () == 1); /* kill (-1) must not reach anything but the sandbox */
  kill (-1, SIGSTOP);
  /* Reading /proc could block on a process that waits for the shared folder. */
  if (helper->folder_pid > 0 && inf_sandbox_config_mounts_folder (helper->setup->config))
    kill (helper->folder_pid, SIGKILL);
  g_autoptr (InfProcessTree) tree = inf_process_tree_read ("/proc");
  inf_process_tree_sum (tree, getpid (), &total);
  getrusage (RUSAGE_SELF, &own);
  gint64 listed_us
      = (gint64)total.cpu_ticks * G_USEC_PER_SEC / sysconf (_SC_CLK_TCK) - get_cpu_us (&own);
  /* On a busy host, this process may be killed before the others have exited. */
  report_use (helper, listed_us);
  kill (-1, SIGKILL);
  while (wait (NULL) > 0)
    ;
  report_use (helper, listed_us);
}

/**
 * inf_sandbox_helper_run:
 *
 * Runs the helper's event loop. The caller must be process 1 of its PID namespace.
 *
 * Returns: the exit status; exiting kills all remaining processes in the sandbox
 */
int
inf_sandbox_helper_run (const InfHelperSetup *setup)
{
  g_autoptr (GError) error = NULL;
  Helper helper = { .setup = setup, .epoll_fd = -1, .children_fd = -1 };

  helper.commands = g_hash_table_new (NULL, NULL);
  helper.connecting = g_hash_table_new (NULL, NULL);
  helper.stand_ins = g_hash_table_new (NULL, NULL);
  prctl (PR_SET_PDEATHSIG, SIGKILL);
  signal (SIGPIPE, SIG_IGN);
  if (!set_up (&helper, &error))
    {
      end_with_cause (&helper, &(InfCause){ INF_CAUSE_SYSTEM_MESSAGE, .detail = error->message });
      return 1;
    }
  if (setup->config->input_layers[0])
    send_fd (&helper, &inf_sandbox_descriptor_type, NULL,
             open (INF_STAGING_JOB, O_PATH | O_CLOEXEC));
  send_fd (&helper, &inf_sandbox_lookups_type, NULL,
           open (INF_STAGING_LOOKUPS, O_RDONLY | O_CLOEXEC));
  send_fd (&helper, &inf_sandbox_ready_type, NULL, helper.proxy_fd);
  serve (&helper);
  g_auto (GStrv) discarded
      = inf_scratch_list_files (inf_sandbox_config_get_scratch_dir (setup->config));
  if (discarded[0])
    send_plain (&helper, &inf_sandbox_discarded_type, &(InfSandboxDiscarded){ discarded });
  kill_and_report_use (&helper);
  return 0;
}
