#include "grid/runtime/sandbox/inf-sandbox.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-paths.h"
#include "grid/runtime/preload/inf-lookup-table.h"
#include "grid/runtime/sandbox/inf-device-watch.h"
#include "grid/runtime/sandbox/inf-sandbox-requests.h"

#include <glib-unix.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

/* The states of a sandbox in the daemon:
 *
 *   NEW ──start──▶ STARTING ──ready──▶ RUNNING ──stop──▶ STOPPING ──supervisor exits──▶ ENDED
 *                     └────────── supervisor exits ──────────┴────────────────────────────▲
 *
 * Only the supervisor's exit proves that all processes have ended. The last message does not. */

#define START_TIMEOUT_S 20
#define STOP_STEP_S 3

typedef enum
{
  STATE_NEW,
  STATE_STARTING,
  STATE_RUNNING,
  STATE_STOPPING,
  STATE_ENDED,
} State;

struct _InfSandbox
{
  GObject parent_instance;

  InfSandboxConfig *config;
  State state;
  GMainContext *context;
  GSubprocess *supervisor;
  int control_fd;
  int overlay_fd;
  int lookups_fd;  /* the #InfLookupTable while the sandbox runs, or -1 */
  GBytes *lookups; /* its text once the sandbox has ended, or NULL */
  GSource *reading;
  GSource *writing;
  GSource *timer;      /* start timeout, later the stop timeout */
  GSource *cancelling; /* stops the sandbox if its startup is cancelled */
  guint stop_signals_sent;
  GQueue outgoing; /* of InfSocketMessage: not sent yet */
  InfSandboxRequests *requests;
  guint last_request_id;
  GTask *start;
  GPtrArray *terminating; /* GTasks waiting for the job to exit after SIGTERM */
  GTask *stop;
  InfCause *cause; /* why the sandbox ended by itself */
  gboolean is_over_limit;
  InfSandboxDiscarded *discarded; /* nullable */
  InfResourceUse use;
  InfDeviceWatch *device_watch; /* NULL unless the sandbox is running with a device */
  gboolean has_opened_device;   /* the watch's last result */

  InfSandboxConnectFunc connect_func;
  gpointer connect_data;

  InfSandboxProxyFunc proxy_func;
  gpointer proxy_data;
};

G_DEFINE_FINAL_TYPE (InfSandbox, inf_sandbox, G_TYPE_OBJECT)

static void
clear_source (GSource **source)
{
  if (*source)
    g_source_destroy (*source);
  g_clear_pointer (source, g_source_unref);
}

static void
add_source (InfSandbox *self, GSource **slot, GSource *source, GSourceFunc func)
{
  *slot = source;
  g_source_set_callback (source, func, self, NULL);
  g_source_attach (source, self->context);
}

static void
inf_sandbox_dispose (GObject *object)
{
  InfSandbox *self = INF_SANDBOX (object);

  clear_source (&self->reading);
  clear_source (&self->writing);
  clear_source (&self->timer);
  clear_source (&self->cancelling);
  /* Closing the control socket ends the infinity-sandbox process and all its descendants. */
  inf_fd_clear (&self->control_fd);
  inf_fd_clear (&self->overlay_fd);
  inf_fd_clear (&self->lookups_fd);
  G_OBJECT_CLASS (inf_sandbox_parent_class)->dispose (object);
}

static void
inf_sandbox_finalize (GObject *object)
{
  InfSandbox *self = INF_SANDBOX (object);

  g_queue_clear_full (&self->outgoing, (GDestroyNotify)inf_socket_message_free);
  inf_sandbox_requests_free (self->requests);
  g_ptr_array_unref (self->terminating);
  g_clear_object (&self->supervisor);
  g_clear_pointer (&self->context, g_main_context_unref);
  inf_record_unref (self->config);
  g_clear_pointer (&self->device_watch, inf_device_watch_free);
  inf_record_unref (self->cause);
  g_bytes_unref (self->lookups);
  inf_record_unref (self->discarded);
  G_OBJECT_CLASS (inf_sandbox_parent_class)->finalize (object);
}

static void
inf_sandbox_class_init (InfSandboxClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->dispose = inf_sandbox_dispose;
  object_class->finalize = inf_sandbox_finalize;
  g_signal_new ("ended", INF_TYPE_SANDBOX, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("damaged", INF_TYPE_SANDBOX, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
  g_signal_new ("dial", INF_TYPE_SANDBOX, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
}

static void
inf_sandbox_init (InfSandbox *self)
{
  self->overlay_fd = -1;
  self->lookups_fd = -1;
  self->control_fd = -1;
  self->requests = inf_sandbox_requests_new ();
  self->terminating = g_ptr_array_new_with_free_func (g_object_unref);
}

/**
 * inf_sandbox_new:
 * @config: (transfer full): the configuration
 *
 * Returns: (transfer full): a sandbox that has not been started
 */
InfSandbox *
inf_sandbox_new (InfSandboxConfig *config)
{
  InfSandbox *self = g_object_new (INF_TYPE_SANDBOX, NULL);

  self->config = config;
  return self;
}

gboolean
inf_sandbox_is_running (InfSandbox *self)
{
  return self->state == STATE_RUNNING;
}

/* Returns whether the sandbox ended because the job exceeded its memory or process limit. */
gboolean
inf_sandbox_is_over_limit (InfSandbox *self)
{
  return self->is_over_limit;
}

/* Returns whether the job has opened a node of its device that is not shared. This may wrongly be
 * %TRUE, if another program on this machine has opened it while the sandbox was running. */
gboolean
inf_sandbox_has_opened_device (InfSandbox *self)
{
  return self->device_watch ? inf_device_watch_was_opened (self->device_watch)
                            : self->has_opened_device;
}

/* Returns: (transfer none): the overlay of the job directory while one is mounted, otherwise -1 */
int
inf_sandbox_get_overlay_fd (InfSandbox *self)
{
  return self->overlay_fd;
}

/**
 * inf_sandbox_get_pid:
 *
 * Returns: the pid of the supervisor process, which is the ancestor of all sandboxed processes, or
 *   0 if it is not running
 */
gint64
inf_sandbox_get_pid (InfSandbox *self)
{
  const char *pid = self->supervisor ? g_subprocess_get_identifier (self->supervisor) : NULL;

  return pid ? g_ascii_strtoll (pid, NULL, 10) : 0;
}

/**
 * inf_sandbox_get_discarded:
 * @self: a sandbox that has ended
 *
 * Returns: (transfer none) (nullable): absolute paths of the first files that the job left in
 *   `/tmp` and `/dev/shm`. The job chose the names, so they may not be printable
 */
const char *const *
inf_sandbox_get_discarded (InfSandbox *self)
{
  return self->discarded ? (const char *const *)self->discarded->paths : NULL;
}

/* Returns: (transfer full): the text of the #InfLookupTable so far. It is the job's, so untrusted
 */
GBytes *
inf_sandbox_dup_lookups (InfSandbox *self)
{
  guint32 size_bytes = 0;

  if (self->lookups)
    return g_bytes_ref (self->lookups);
  /* The file is in memory, so reading it does not block. */
  if (pread (self->lookups_fd, &size_bytes, sizeof size_bytes,
             offsetof (InfLookupTable, text_bytes))
      < 0)
    return g_bytes_new (NULL, 0);
  size_bytes = MIN (size_bytes, INF_LOOKUP_MAX_TEXT_BYTES);
  char *text = g_malloc (size_bytes);
  gssize n_read = pread (self->lookups_fd, text, size_bytes, offsetof (InfLookupTable, text));
  return g_bytes_new_take (text, MAX (n_read, 0));
}

/* Returns zeros until the sandbox has ended. The reserved CPU time is never set. */
InfResourceUse
inf_sandbox_get_resource_use (InfSandbox *self)
{
  return self->use;
}

/**
 * inf_sandbox_set_connect_func:
 *
 * Sets the function that handles connections to other participants. Call this before starting the
 * sandbox.
 */
void
inf_sandbox_set_connect_func (InfSandbox *self, InfSandboxConnectFunc func, gpointer user_data)
{
  self->connect_func = func;
  self->connect_data = user_data;
}

/**
 * inf_sandbox_set_proxy_func:
 * @user_data: must stay valid until the sandbox has started or been stopped
 *
 * Sets the function that receives the listening socket for the job's internet proxy when the
 * sandbox starts. If no function is set, the socket is closed.
 */
void
inf_sandbox_set_proxy_func (InfSandbox *self, InfSandboxProxyFunc func, gpointer user_data)
{
  self->proxy_func = func;
  self->proxy_data = user_data;
}

static void
set_cause (InfSandbox *self, const InfCause *cause)
{
  if (!self->cause)
    self->cause = inf_cause_copy (cause);
}

static GError *
new_ended_error (InfSandbox *self)
{
  if (self->state == STATE_STOPPING || self->stop)
    return g_error_new (INF_ERROR, INF_ERROR_CANCELLED, "the sandbox was stopped");
  g_autofree char *text = inf_cause_explain (self->cause, INF_CAUSE_STYLE_MESSAGE);
  return g_error_new (INF_ERROR, INF_ERROR_FAILED, "the sandbox ended: %s",
                      text ?: inf_cause_code_get_text (INF_CAUSE_HELPER_EXITED));
}

static gboolean on_writable (int fd, GIOCondition condition, gpointer user_data);

static void
flush (InfSandbox *self)
{
  /* A broken socket is detected by the next read. */
  inf_socket_message_flush (&self->outgoing, self->control_fd);
  if (g_queue_is_empty (&self->outgoing))
    clear_source (&self->writing);
  else if (!self->writing)
    add_source (self, &self->writing, g_unix_fd_source_new (self->control_fd, G_IO_OUT),
                G_SOURCE_FUNC (on_writable));
}

static gboolean
on_writable (int fd, GIOCondition condition, gpointer user_data)
{
  flush (user_data);
  return G_SOURCE_CONTINUE;
}

static void
send_message (InfSandbox *self, InfSocketMessage *message)
{
  g_queue_push_tail (&self->outgoing, message);
  flush (self);
}

static void
send_record (InfSandbox *self, const InfRecordType *type, gconstpointer record)
{
  send_message (self, inf_socket_message_new (type, record));
}

static void
handle_ready (InfSandbox *self, InfSocketMessage *message)
{
  if (self->state != STATE_STARTING)
    return;
  if (self->proxy_func && message->n_fds == 1)
    self->proxy_func (self, inf_socket_message_steal_fd (message), self->proxy_data);
  g_autoptr (GTask) start = g_steal_pointer (&self->start);
  clear_source (&self->timer);
  clear_source (&self->cancelling);
  if (inf_sandbox_config_has_device (self->config))
    self->device_watch = inf_device_watch_new (self->config->device_nodes);
  self->state = STATE_RUNNING;
  g_task_return_boolean (start, TRUE);
}

static void
complete_terminating (InfSandbox *self)
{
  g_autoptr (GPtrArray) tasks = g_steal_pointer (&self->terminating);

  self->terminating = g_ptr_array_new_with_free_func (g_object_unref);
  for (guint i = 0; i < tasks->len; i++)
    g_task_return_boolean (tasks->pdata[i], TRUE);
}

static gboolean
handle_message (InfSandbox *self, InfSocketMessage *message)
{
  if (message->type == &inf_sandbox_reply_type)
    return inf_sandbox_requests_complete (self->requests, message);
  if (message->type == &inf_sandbox_ready_type)
    handle_ready (self, message);
  else if (message->type == &inf_sandbox_descriptor_type)
    {
      inf_fd_clear (&self->overlay_fd);
      self->overlay_fd = inf_socket_message_steal_fd (message);
    }
  else if (message->type == &inf_sandbox_lookups_type)
    {
      inf_fd_clear (&self->lookups_fd);
      self->lookups_fd = inf_socket_message_steal_fd (message);
    }
  else if (message->type == &inf_sandbox_terminated_type)
    complete_terminating (self);
  else if (message->type == &inf_sandbox_failure_type)
    {
      const InfSandboxFailure *failure = message->record;

      self->is_over_limit |= failure->is_over_limit;
      set_cause (self, failure->cause);
    }
  else if (message->type == &inf_sandbox_discarded_type)
    {
      inf_record_unref (self->discarded);
      self->discarded = inf_record_ref (message->record);
    }
  else if (message->type == &inf_resource_use_type)
    self->use = *(const InfResourceUse *)message->record;
  else if (message->type == &inf_sandbox_dial_type && message->n_fds == 1)
    g_signal_emit_by_name (self, "dial", message);
  else if (message->type == &inf_sandbox_damage_type)
    g_signal_emit_by_name (self, "damaged");
  else if (message->type == &inf_sandbox_syn_type && self->connect_func
           && inf_sandbox_is_running (self))
    self->connect_func (self, message->record, self->connect_data);
  return TRUE;
}

static gboolean
on_readable (int fd, GIOCondition condition, gpointer user_data)
{
  g_autoptr (InfSandbox) self = g_object_ref (user_data);

  while (self->control_fd >= 0)
    {
      g_autoptr (GError) error = NULL;
      g_autoptr (InfSocketMessage) message
          = inf_socket_message_receive (self->control_fd, inf_sandbox_event_types, &error);

      if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_WOULD_BLOCK))
        return G_SOURCE_CONTINUE;
      if (message && handle_message (self, message))
        continue;
      if ((message || error->domain == INF_ERROR) && self->state != STATE_STOPPING)
        set_cause (self, &(InfCause){ INF_CAUSE_HELPER_PROTOCOL_VIOLATED });
      /* After a closed socket or a protocol error, terminate the infinity-sandbox process. The
       * sandbox counts as ended once that process has exited. */
      clear_source (&self->writing);
      close (self->control_fd);
      self->control_fd = -1;
      g_subprocess_send_signal (self->supervisor, SIGTERM);
      break;
    }
  clear_source (&self->reading);
  return G_SOURCE_REMOVE;
}

static void
finish_ended (InfSandbox *self)
{
  g_autoptr (GTask) start = g_steal_pointer (&self->start);
  g_autoptr (GTask) stop = g_steal_pointer (&self->stop);
  gboolean wanted = self->state == STATE_STOPPING;

  clear_source (&self->timer);
  clear_source (&self->cancelling);
  clear_source (&self->reading);
  clear_source (&self->writing);
  inf_fd_clear (&self->control_fd);
  g_autoptr (GError) error = new_ended_error (self);
  /* Set the state first, because the callbacks may stop the sandbox. */
  self->state = STATE_ENDED;
  inf_fd_clear (&self->overlay_fd);
  self->has_opened_device = inf_sandbox_has_opened_device (self);
  g_clear_pointer (&self->device_watch, inf_device_watch_free);
  self->lookups = inf_sandbox_dup_lookups (self);
  inf_fd_clear (&self->lookups_fd);
  if (start)
    g_task_return_error (start, g_error_copy (error));
  inf_sandbox_requests_fail_all (self->requests, error);
  complete_terminating (self);
  if (!wanted)
    set_cause (self, &(InfCause){ INF_CAUSE_HELPER_EXITED });
  /* Report the cause of the end even after a requested stop, because the job may have exceeded
   * a limit first. */
  g_signal_emit_by_name (self, "ended", self->cause);
  if (stop)
    g_task_return_boolean (stop, TRUE);
}

/* Reads the remaining messages from the exited infinity-sandbox process, which may include the
 * reason for the exit. */
static void
drain (InfSandbox *self)
{
  if (self->reading)
    on_readable (self->control_fd, G_IO_IN, self);
}

static void
on_supervisor_exited (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree GWeakRef *weak = user_data;
  g_autoptr (InfSandbox) self = g_weak_ref_get (weak);

  g_subprocess_wait_finish (G_SUBPROCESS (source), result, NULL);
  g_weak_ref_clear (weak);
  if (!self || self->state == STATE_ENDED)
    return;
  drain (self);
  finish_ended (self);
}

static gboolean
on_start_timeout (gpointer user_data)
{
  InfSandbox *self = user_data;

  set_cause (self, &(InfCause){ INF_CAUSE_HELPER_TIMEOUT });
  clear_source (&self->timer);
  g_subprocess_send_signal (self->supervisor, SIGTERM);
  return G_SOURCE_REMOVE;
}

static gboolean
spawn (InfSandbox *self, GError **error)
{
  /* G_SUBPROCESS_FLAGS_INHERIT_FDS lets GLib use posix_spawn() instead of forking infinityd.
   * infinity-sandbox closes the inherited descriptors itself. */
  g_autoptr (GSubprocessLauncher) launcher
      = g_subprocess_launcher_new (G_SUBPROCESS_FLAGS_INHERIT_FDS);
  g_autofree char *program = inf_paths_helper ("infinity-sandbox");
  int fds[2];

  if (socketpair (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, fds) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED,
                                "cannot create the sandbox's control socket");
  g_subprocess_launcher_take_stdin_fd (launcher, fds[1]);
  self->supervisor = g_subprocess_launcher_spawn (launcher, error, program, NULL);
  if (!self->supervisor)
    {
      close (fds[0]);
      return FALSE;
    }
  self->control_fd = fds[0];
  return TRUE;
}

static gboolean
on_stop_timeout (gpointer user_data)
{
  InfSandbox *self = user_data;
  static const int order[] = { SIGTERM, SIGKILL };

  if (self->stop_signals_sent < G_N_ELEMENTS (order))
    {
      g_subprocess_send_signal (self->supervisor, order[self->stop_signals_sent++]);
      return G_SOURCE_CONTINUE;
    }
  g_autoptr (GTask) stop = g_steal_pointer (&self->stop);
  clear_source (&self->timer);
  if (stop)
    g_task_return_new_error (stop, INF_ERROR, INF_ERROR_TIMED_OUT,
                             "the sandbox did not stop within %d s", 3 * STOP_STEP_S);
  return G_SOURCE_REMOVE;
}

/* Asks the sandbox to stop. A timer then sends SIGTERM and SIGKILL until all processes have
 * ended, even if no caller is waiting. */
static void
begin_stop (InfSandbox *self)
{
  self->state = STATE_STOPPING;
  clear_source (&self->timer);
  clear_source (&self->cancelling);
  send_record (self, &inf_sandbox_stop_type, NULL);
  add_source (self, &self->timer, g_timeout_source_new_seconds (STOP_STEP_S),
              G_SOURCE_FUNC (on_stop_timeout));
}

static gboolean
on_start_cancelled (GCancellable *cancellable, gpointer user_data)
{
  begin_stop (user_data);
  return G_SOURCE_REMOVE;
}

/**
 * inf_sandbox_start_async:
 * @cancellable: (nullable): stops the sandbox while it is starting
 * @callback: called when the sandbox can run commands
 *
 * Starts the sandbox. The calling thread must outlive the sandbox, because the infinity-sandbox
 * process exits with the thread that spawned it.
 */
void
inf_sandbox_start_async (InfSandbox *self, GCancellable *cancellable, GAsyncReadyCallback callback,
                         gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, cancellable, callback, user_data);
  g_autoptr (GError) error = NULL;

  if (self->state != STATE_NEW)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_EXISTS,
                               "the sandbox has already been started");
      return;
    }
  g_autoptr (InfSocketMessage) config
      = inf_socket_message_new (&inf_sandbox_config_type, self->config);
  if (g_bytes_get_size (config->bytes) > INF_SANDBOX_MAX_MESSAGE_BYTES)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_TOO_LARGE,
                               "the job has too many inputs or mount points");
      return;
    }
  if (!spawn (self, &error))
    {
      g_task_return_error (task, g_steal_pointer (&error));
      return;
    }
  self->state = STATE_STARTING;
  self->start = g_steal_pointer (&task);
  self->context = g_main_context_ref_thread_default ();
  add_source (self, &self->reading, g_unix_fd_source_new (self->control_fd, G_IO_IN),
              G_SOURCE_FUNC (on_readable));
  add_source (self, &self->timer, g_timeout_source_new_seconds (START_TIMEOUT_S),
              G_SOURCE_FUNC (on_start_timeout));
  if (cancellable)
    add_source (self, &self->cancelling, g_cancellable_source_new (cancellable),
                G_SOURCE_FUNC (on_start_cancelled));
  GWeakRef *weak = g_new0 (GWeakRef, 1);
  g_weak_ref_init (weak, self);
  g_subprocess_wait_async (self->supervisor, NULL, on_supervisor_exited, weak);
  send_message (self, g_steal_pointer (&config));
}

gboolean
inf_sandbox_start_finish (InfSandbox *self, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

static gboolean
require_running (InfSandbox *self, GTask *task)
{
  if (self->state == STATE_RUNNING)
    return TRUE;
  if (self->state == STATE_NEW || self->state == STATE_STARTING)
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_FAILED, "the sandbox has not started");
  else
    g_task_return_error (task, new_ended_error (self));
  return FALSE;
}

/**
 * inf_sandbox_refuse:
 *
 * Makes the connect() call that sent @syn fail with ECONNREFUSED.
 */
void
inf_sandbox_refuse (InfSandbox *self, const InfTcpSyn *syn)
{
  send_record (self, &inf_sandbox_syn_type, syn);
}

/**
 * inf_sandbox_connect_async:
 * @src_index: the number of the job's sandbox that the connection comes from
 * @src_port: the source port that the sandboxed process sees
 * @dst_port: a port on which a sandboxed process is listening or waiting in connect()
 * @direct: (nullable): a direct socket that a listening rank gets instead. Takes its descriptor
 * @callback: called within 10 s
 *
 * Opens a TCP connection to a process in the sandbox.
 */
void
inf_sandbox_connect_async (InfSandbox *self, guint src_index, guint src_port, guint dst_port,
                           const InfDirectEnd *direct, GAsyncReadyCallback callback,
                           gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);
  const InfSandboxConnect request = { ++self->last_request_id, src_index, src_port, dst_port,
                                      direct ? direct->keys : (InfSealKeys){ 0 } };
  g_autoptr (InfSocketMessage) message
      = inf_socket_message_new (&inf_sandbox_connect_type, &request);

  if (direct)
    inf_socket_message_add_fd (message, direct->fd);
  if (!require_running (self, task))
    return;
  inf_sandbox_requests_add_connection (self->requests, request.id, task, self->context);
  send_message (self, g_steal_pointer (&message));
}

/**
 * inf_sandbox_connect_finish:
 * @error: #INF_ERROR_REFUSED if nothing is listening, #INF_ERROR_DENIED if the listener cannot
 *   encrypt, #INF_ERROR_UNREACHABLE or #INF_ERROR_TIMED_OUT
 *
 * Returns: (transfer full): a connected, non-blocking TCP socket in the job's virtual network,
 *   bound to the address of the connecting sandbox, or -1 on failure
 */
int
inf_sandbox_connect_finish (InfSandbox *self, GAsyncResult *result, GError **error)
{
  return (int)g_task_propagate_int (G_TASK (result), error);
}

/* Sends an #InfSandboxSockets. Its buffers count toward the memory limit. */
void
inf_sandbox_report_sockets (InfSandbox *self, guint64 buffer_bytes, GBytes *closed)
{
  if (self->state == STATE_RUNNING)
    send_record (self, &inf_sandbox_sockets_type, &(InfSandboxSockets){ buffer_bytes, closed });
}

static void
on_exec_cancelled (GCancellable *cancellable, gpointer user_data)
{
  GTask *task = user_data;

  send_record (g_task_get_source_object (task), &inf_sandbox_kill_type,
               &(InfSandboxKill){ GPOINTER_TO_UINT (g_task_get_task_data (task)) });
}

/**
 * inf_sandbox_exec_async:
 * @argv: (array zero-terminated=1): a program name without a slash is looked up in the sandbox's
 *   $PATH
 * @cwd: (nullable): the working directory in the sandbox; defaults to /job
 * @fds: (array fixed-size=3): stdin, stdout and stderr, borrowed; -1 means /dev/null
 * @cancellable: (nullable): kills the command; cancel it only from the sandbox's main context
 * @callback: called after the command and all its descendants have exited
 */
void
inf_sandbox_exec_async (InfSandbox *self, const char *const *argv, const char *cwd,
                        const int fds[3], GCancellable *cancellable, GAsyncReadyCallback callback,
                        gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, cancellable, callback, user_data);
  const InfSandboxExec request = { ++self->last_request_id, argv, cwd ? cwd : INF_SANDBOX_JOB_DIR };
  g_autoptr (InfSocketMessage) message = inf_socket_message_new (&inf_sandbox_exec_type, &request);
  g_autoptr (GError) error = NULL;

  if (!require_running (self, task) || g_task_return_error_if_cancelled (task))
    return;
  if (g_bytes_get_size (message->bytes) > INF_SANDBOX_MAX_MESSAGE_BYTES / 2)
    inf_error_set (&error, INF_ERROR_TOO_LARGE, "command line is too long (%zu bytes)",
                   g_bytes_get_size (message->bytes));
  if (error || !inf_socket_message_add_streams (message, fds, &error))
    {
      g_task_return_error (task, g_steal_pointer (&error));
      return;
    }
  inf_sandbox_requests_add_command (self->requests, request.id, task);
  send_message (self, g_steal_pointer (&message));
  g_task_set_task_data (task, GUINT_TO_POINTER (request.id), NULL);
  if (cancellable)
    g_signal_connect_object (cancellable, "cancelled", G_CALLBACK (on_exec_cancelled), task, 0);
}

/**
 * inf_sandbox_exec_finish:
 * @ret_wait_status: (out): as from waitpid(2), except that death by a signal appears as exit status
 *   128 + signal
 * @error: #INF_ERROR_CANCELLED or #INF_ERROR_FAILED
 *
 * Returns: whether the command exited by itself
 */
gboolean
inf_sandbox_exec_finish (InfSandbox *self, GAsyncResult *result, int *ret_wait_status,
                         GError **error)
{
  g_autoptr (GError) failed = NULL;
  gssize status = g_task_propagate_int (G_TASK (result), &failed);

  if (failed)
    {
      g_propagate_error (error, g_steal_pointer (&failed));
      return FALSE;
    }
  *ret_wait_status = (int)status;
  return TRUE;
}

/* Freezes or thaws the job's processes and its clock, including commands that start later. Does
 * nothing unless the sandbox is running. A sandbox whose job keeps running all the same ends. */
void
inf_sandbox_set_frozen (InfSandbox *self, gboolean is_frozen)
{
  if (self->state == STATE_RUNNING)
    send_record (self, &inf_sandbox_freeze_type, &(InfSandboxFreeze){ is_frozen });
}

/**
 * inf_sandbox_terminate_async:
 * @callback: called after the signaled processes have exited; there is no timeout, so use
 *   inf_sandbox_stop_async() to enforce one
 *
 * Sends SIGTERM to each of the job's processes that handles this signal. If no process does, there
 * is nothing to wait for. A second call waits without sending the signal again.
 */
void
inf_sandbox_terminate_async (InfSandbox *self, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);

  if (self->state != STATE_RUNNING)
    {
      g_task_return_boolean (task, TRUE);
      return;
    }
  g_ptr_array_add (self->terminating, g_steal_pointer (&task));
  send_record (self, &inf_sandbox_terminate_type, NULL);
}

static void
complete_stop (GTask *task)
{
  g_task_return_boolean (task, TRUE);
  g_object_unref (task);
}

/**
 * inf_sandbox_stop_async:
 * @callback: called within 10 s, normally after all processes have ended
 *
 * Stops a sandbox in any state, even while it is starting.
 */
void
inf_sandbox_stop_async (InfSandbox *self, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);

  if (self->state == STATE_NEW || self->state == STATE_ENDED)
    {
      self->state = STATE_ENDED;
      g_task_return_boolean (task, TRUE);
      return;
    }
  if (self->stop)
    {
      g_signal_connect_swapped (self, "ended", G_CALLBACK (complete_stop), g_steal_pointer (&task));
      return;
    }
  self->stop = g_steal_pointer (&task);
  if (self->state != STATE_STOPPING)
    begin_stop (self);
}

/**
 * inf_sandbox_stop_finish:
 * @error: #INF_ERROR_TIMED_OUT if the sandbox could not be stopped
 */
gboolean
inf_sandbox_stop_finish (InfSandbox *self, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}
