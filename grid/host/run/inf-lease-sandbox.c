#include "grid/host/run/inf-lease-sandbox.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/cache/inf-file-cache.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "grid/runtime/mpi/inf-launch.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/preload/inf-lookup-table.h"
#include "grid/runtime/sandbox/inf-sandbox-probe.h"
#include "libinfinity/spec/inf-tools.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

struct _InfLeaseSandbox
{
  GObject parent;

  InfJobContext *context;
  InfLease *lease;
  InfLeaseFiles *files;
  InfLeaseLog *log;
  int controls_fd;            /* the FIFO for the task runner of a batch, or -1 */
  int last_file_fd;           /* the FIFO at %INF_LAST_FILE_PATH, or -1 */
  InfLeaseInternet *internet; /* NULL without internet access */
  InfGpuClaim *gpus;          /* NULL without cards, and once the lease has ended */
  InfDevice *device;          /* those cards, once they have passed the self-test */
  gboolean has_opened_device; /* in a sandbox that was replaced */
  InfSandbox *sandbox;
  InfJobNetMember *net_member;
  InfDirectSockets *direct; /* NULL with one host, or with a @forward_reason */
  InfForwardReason forward_reason;
  GSList *holds;            /* InfLinkHold: keeps links to the job's nodes open */
  InfLeaseSpool *spool;     /* set while the program runs */
  InfLeaseTasks *tasks;     /* NULL unless the program is the task runner of a batch */
  int out_fd, error_fd;     /* the program's ends of the spool's pipes, or -1 */
  InfResourceUse past_use;  /* of the sandboxes that were replaced */
  GByteArray *past_lookups; /* likewise */
  InfLeasePace restarts;
  gboolean is_frozen;
  gint64 frozen_us; /* how long the current sandbox has been frozen, as of @counted_us */
  gint64 counted_us;
  gboolean is_slice_ended;
  gboolean withholds_status;
  gboolean has_succeeded;
  GCancellable *cancellable;
};

G_DEFINE_FINAL_TYPE (InfLeaseSandbox, inf_lease_sandbox, G_TYPE_OBJECT)

static void
inf_lease_sandbox_finalize (GObject *object)
{
  InfLeaseSandbox *self = INF_LEASE_SANDBOX (object);

  inf_lease_sandbox_disconnect (self);
  g_clear_object (&self->tasks);
  g_clear_object (&self->direct);
  g_clear_object (&self->sandbox);
  inf_lease_sandbox_release_gpus (self);
  inf_record_unref (self->device);
  g_object_unref (self->cancellable);
  g_byte_array_unref (self->past_lookups);
  inf_lease_log_free (self->log);
  g_object_unref (self->files);
  inf_lease_unref (self->lease);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_lease_sandbox_parent_class)->finalize (object);
}

static void
inf_lease_sandbox_class_init (InfLeaseSandboxClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_lease_sandbox_finalize;
  g_signal_new ("ended", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 2, G_TYPE_POINTER, G_TYPE_POINTER);
}

static void
inf_lease_sandbox_init (InfLeaseSandbox *self)
{
  self->controls_fd = -1;
  self->last_file_fd = -1;
  self->out_fd = -1;
  self->error_fd = -1;
  self->past_lookups = g_byte_array_new ();
  self->log = inf_lease_log_new ();
  self->cancellable = g_cancellable_new ();
}

InfLeaseSandbox *
inf_lease_sandbox_new (InfJobContext *context, InfLease *lease, InfLeaseFiles *files)
{
  InfLeaseSandbox *self = g_object_new (INF_TYPE_LEASE_SANDBOX, NULL);

  self->context = inf_job_context_ref (context);
  self->lease = inf_lease_ref (lease);
  self->files = g_object_ref (files);
  return self;
}

/* Call this before inf_lease_sandbox_create(). See inf_lease_internet_new(). */
void
inf_lease_sandbox_allow_internet (InfLeaseSandbox *self, const InfInternetPolicy *policy,
                                  const char *names, const char *submitter_name)
{
  self->internet = inf_lease_internet_new (self->context->gossip, policy, names,
                                           inf_lease_get_terms (self->lease)->slots, submitter_name,
                                           self->log);
}

/* Rules out direct sockets, unless @reason is none. Call this before inf_lease_sandbox_create(). */
void
inf_lease_sandbox_set_forward_reason (InfLeaseSandbox *self, InfForwardReason reason)
{
  self->forward_reason = reason;
}

/* Takes the lease's cards. The caller has checked that they are free. */
void
inf_lease_sandbox_claim_gpus (InfLeaseSandbox *self, guint64 min_memory_bytes)
{
  self->gpus = inf_gpu_pool_claim (self->context->gpus, inf_lease_get_terms (self->lease)->gpus,
                                   min_memory_bytes);
}

static void
on_gpus_tested (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfLeaseSandbox *self = g_task_get_source_object (task);
  g_autoptr (GError) error = NULL;

  self->device = inf_gpu_claim_test_finish (result, &error);
  if (self->device)
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_REFUSED, "%s", error->message);
}

/* Runs the self-test on the lease's cards, because CUDA often breaks after a sleep.
 * Call this once, before inf_lease_sandbox_create(). */
void
inf_lease_sandbox_test_gpus_async (InfLeaseSandbox *self, GAsyncReadyCallback callback,
                                   gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, self->cancellable, callback, user_data);

  if (self->gpus)
    inf_gpu_claim_test_async (self->gpus, self->cancellable, on_gpus_tested,
                              g_steal_pointer (&task));
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_REFUSED, "the lease has no GPU");
}

/* @error: #INF_ERROR_REFUSED, which makes the submitter try other hosts, or %G_IO_ERROR_CANCELLED
 */
gboolean
inf_lease_sandbox_test_gpus_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/* Returns: (transfer none) (nullable): the cards that the lease holds */
InfGpuClaim *
inf_lease_sandbox_get_gpus (InfLeaseSandbox *self)
{
  return self->gpus;
}

/* Returns whether the owner has taken back one of the lease's cards. */
gboolean
inf_lease_sandbox_has_lost_gpus (InfLeaseSandbox *self)
{
  return self->gpus && inf_gpu_claim_is_revoked (self->gpus);
}

/* Call this once the lease's program has ended, or can no longer start. */
void
inf_lease_sandbox_release_gpus (InfLeaseSandbox *self)
{
  g_clear_pointer (&self->gpus, inf_gpu_claim_free);
}

static void
add_software (InfSandboxConfig *config, InfCachedSoftware *software, InfManifest *manifest)
{
  inf_sandbox_config_set_software (config, inf_cached_software_get_tree (software),
                                   inf_cached_software_is_layer (software),
                                   inf_cached_software_overlays_usr (software));
  for (guint i = 0; i < manifest->mount_points->len; i++)
    inf_sandbox_config_add_software_mount (config, manifest->mount_points->pdata[i]);
}

/* @fd: (inout): -1 until the FIFO exists */
static gboolean
open_fifo (const char *path, mode_t mode, int *fd, GError **error)
{
  /* The job may run as a different user. The directory's mode keeps all other users out. */
  if (*fd < 0 && mkfifo (path, mode) == 0 && chmod (path, mode) == 0)
    *fd = open (path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
  if (*fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", path);
  return TRUE;
}

/* Replaces the controls that the job has not read yet. They mean nothing to this node. */
void
inf_lease_sandbox_set_controls (InfLeaseSandbox *self, GBytes *controls)
{
  char unread[INF_BATCH_MAX_CONTROLS_BYTES];
  gsize size_bytes;
  const char *data = g_bytes_get_data (controls, &size_bytes);

  if ((read (self->controls_fd, unread, sizeof unread) < 0 && errno != EAGAIN)
      || write (self->controls_fd, data, size_bytes) < 0)
    g_debug ("cannot pass on the controls of a batch: %s", g_strerror (errno));
}

static void
add_tool_settings (InfSandboxConfig *config, InfToolKey key)
{
  for (const char *const *setting = inf_tools_get (key); *setting; setting++)
    {
      g_auto (GStrv) parts = g_strsplit (*setting, "=", 2);

      inf_sandbox_config_set_env (config, parts[0], parts[1]);
    }
}

static InfSandbox *
make_sandbox (InfLeaseSandbox *self, const char *controls_path, const char *last_file_path,
              gboolean guards_sockets)
{
  const InfLeasePrepare *prepare = inf_lease_files_get_prepare (self->files);
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  InfLeaseDir *dir = inf_lease_files_get_dir (self->files);
  InfManifest *manifest;
  InfCachedSoftware *software = inf_lease_files_get_software (self->files, &manifest);
  InfSandboxConfig *config
      = inf_sandbox_config_new (inf_lease_dir_get_job_path (dir), prepare->own_index);
  const char *program = inf_lease_dir_get_program_path (dir);
  InfSandboxLimits limits
      = { .memory_bytes = terms->memory_bytes, .n_cpus = terms->slots, .lowest_priority = TRUE };
  g_autoptr (GError) error = NULL;
  g_autofree char *log = inf_lease_log_open_fifo (self->log, inf_lease_dir_get_path (dir), &error);
  g_autoptr (InfPeerInfo) own
      = inf_gossip_lookup (self->context->gossip, inf_keypair_get_peer_id (self->context->keypair));

  for (guint i = 0; i < prepare->participants->len; i++)
    {
      const InfParticipant *participant = prepare->participants->pdata[i];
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
  inf_set_string (&config->cache_dir, inf_lease_dir_dup_cache_path (dir));
  add_tool_settings (config, INF_TOOL_CACHE_SETTINGS);
  inf_set_strv (&config->input_layers, inf_lease_files_dup_layers (self->files));
  inf_set_string (&config->home, g_strdup (prepare->home_dir));
  inf_sandbox_config_set_env (config, "USER", prepare->user);
  inf_sandbox_config_set_env (config, "LOGNAME", prepare->user);
  if (prepare->program_kind == INF_PROGRAM_BUILTIN)
    {
      g_autofree char *inside = g_build_filename ("/app", prepare->program_name, NULL);
      inf_sandbox_config_add_bind (config, program, inside);
    }
  /* The log is only for the owner, so the job can run without it. */
  if (!log)
    g_warning ("cannot capture a job's output for the host's log: %s", error->message);
  /* Pass the node's name in a variable, because it may contain characters that are invalid in a
   * hostname. */
  if (own)
    inf_sandbox_config_set_env (config, "INFINITY_HOST", own->name);
  if (prepare->shares_folder)
    {
      inf_sandbox_config_share_folder (config, terms->slots == 1);
      add_tool_settings (config, INF_TOOL_SHARED_FOLDER_SETTINGS);
    }
  else if (prepare->participants->len > 2) /* the job has more than one host */
    {
      /* Prefer ROMIO to OMPIO for MPI-IO. If a file exists on only some hosts, MPI_File_open()
       * hangs with OMPIO, whereas with ROMIO it fails on all ranks. */
      inf_sandbox_config_set_env (config, "OMPI_MCA_io_ompio_priority", "1");
    }
  if (!self->internet)
    add_tool_settings (config, INF_TOOL_OFFLINE_SETTINGS);
  inf_launch_configure_sandbox (config, log);
  inf_sandbox_config_add_bind (config, controls_path, INF_BATCH_CONTROLS_PATH);
  inf_sandbox_config_add_bind (config, last_file_path, INF_LAST_FILE_PATH);
  if (software)
    add_software (config, software, manifest);
  if (self->device)
    inf_sandbox_config_set_device (config, self->device);
  config->limits = limits;
  if (guards_sockets)
    inf_direct_sockets_configure_sandbox (config, prepare->is_unencrypted);
  InfSandbox *sandbox = inf_sandbox_new (config);
  if (self->internet)
    inf_lease_internet_attach (self->internet, sandbox, config, manifest);
  return sandbox;
}

/* See inf_lease_tasks_get_resumable(). */
static InfFileList *
get_resumable (InfLeaseSandbox *self)
{
  if (!self->tasks || !self->spool || self->withholds_status
      || g_cancellable_is_cancelled (self->cancellable))
    return NULL;
  return inf_lease_tasks_get_resumable (self->tasks, inf_sandbox_is_over_limit (self->sandbox));
}

static void
emit_ended (InfLeaseSandbox *self, const InfCause *cause)
{
  const InfHostFault fault = { .is_over_limit = inf_sandbox_is_over_limit (self->sandbox) };

  g_signal_emit_by_name (self, "ended", cause, &fault);
}

static void
on_sandbox_ended (InfSandbox *sandbox, const InfCause *cause, InfLeaseSandbox *self)
{
  if (cause && get_resumable (self))
    inf_lease_tasks_set_cause (self->tasks, cause);
  else if (cause)
    emit_ended (self, cause);
}

static void
on_socket_broken (InfDirectSockets *direct, const InfCause *cause, gpointer user_data)
{
  g_signal_emit_by_name (user_data, "ended", cause, NULL);
}

/**
 * inf_lease_sandbox_create:
 * @error: #INF_ERROR_FAILED, or as for inf_job_net_join()
 *
 * Configures the sandbox for the staged files, and connects it to the job's network.
 *
 * Returns: (transfer none) (nullable): the sandbox, for the caller to start
 */
InfSandbox *
inf_lease_sandbox_create (InfLeaseSandbox *self, GError **error)
{
  const InfLeasePrepare *prepare = inf_lease_files_get_prepare (self->files);
  const char *dir = inf_lease_dir_get_path (inf_lease_files_get_dir (self->files));
  g_autofree char *controls_path = g_build_filename (dir, "controls", NULL);
  g_autofree char *last_file_path = g_build_filename (dir, "last-file", NULL);

  if (inf_lease_get_terms (self->lease)->gpus > 0 && !(self->gpus && self->device))
    {
      inf_error_set (error, INF_ERROR_FAILED, "the lease has no working GPU");
      return NULL;
    }
  if (!open_fifo (controls_path, 0644, &self->controls_fd, error))
    return NULL;
  if (!open_fifo (last_file_path, 0622, &self->last_file_fd, error))
    return NULL;
  if (!self->forward_reason && !prepare->is_unencrypted && !inf_direct_sockets_can_encrypt ())
    self->forward_reason = INF_FORWARD_NO_CIPHER;
  gboolean is_direct
      = !self->forward_reason && prepare->participants->len > INF_SANDBOX_FIRST_HOST_INDEX;
  g_autoptr (InfSandbox) sandbox = make_sandbox (self, controls_path, last_file_path, is_direct);
  self->net_member = inf_job_net_join (self->context->net, prepare->job_id, prepare->own_index,
                                       prepare->participants, sandbox, error);
  if (!self->net_member)
    return NULL;
  inf_job_net_member_allow_access (self->net_member,
                                   &inf_lease_files_get_tenant (self->files)->principal);
  if (is_direct)
    {
      self->direct = inf_direct_sockets_new (
          self->context->links, sandbox, prepare->job_id, prepare->own_index, prepare->participants,
          prepare->is_unencrypted, inf_lease_get_terms (self->lease)->grace_us);
      g_signal_connect_object (self->direct, "broken", G_CALLBACK (on_socket_broken), self, 0);
      inf_job_net_member_set_direct (self->net_member, self->direct);
    }
  g_signal_connect_object (sandbox, "ended", G_CALLBACK (on_sandbox_ended), self, 0);
  if (self->sandbox)
    self->has_opened_device |= inf_sandbox_has_opened_device (self->sandbox);
  g_set_object (&self->sandbox, sandbox);
  return self->sandbox;
}

static int
exit_status_of (int wait_status)
{
  return WIFEXITED (wait_status) ? WEXITSTATUS (wait_status) : 128 + WTERMSIG (wait_status);
}

static void
count_frozen_time (InfLeaseSandbox *self)
{
  gint64 now_us = g_get_monotonic_time ();

  if (self->is_frozen)
    self->frozen_us += now_us - self->counted_us;
  self->counted_us = now_us;
}

/* After a task of a batch was killed, the program continues in a new sandbox:
 *
 *   stop the sandbox ─▶ pause ─▶ roll the folder back ─▶ start a sandbox ─▶ run the step
 *
 * Each of these functions takes over the task of inf_lease_sandbox_exec(). */
static void run_step (GTask *task, int in_fd);

/* @error: (nullable): why the program cannot continue */
static void
end_program (GTask *task, const GError *error)
{
  InfLeaseSandbox *self = g_task_get_source_object (task);

  g_clear_object (&self->spool);
  inf_fd_clear (&self->out_fd);
  inf_fd_clear (&self->error_fd);
  if (self->tasks)
    inf_lease_tasks_end (self->tasks);
  if (error && !g_cancellable_is_cancelled (self->cancellable))
    emit_ended (self, &(InfCause){ INF_CAUSE_SYSTEM_MESSAGE, .detail = error->message });
  g_task_return_boolean (task, TRUE);
  g_object_unref (task);
}

/* If the sandbox has failed to start, so does the step. */
static void
on_ready_for_runner (GObject *source, GAsyncResult *result, gpointer task)
{
  InfLeaseSandbox *self = g_task_get_source_object (task);

  inf_lease_pace_end (&self->restarts);
  inf_sandbox_set_frozen (self->sandbox, self->is_frozen);
  run_step (task, inf_lease_tasks_rewind (self->tasks));
}

static void
on_rolled_back (GObject *source, GAsyncResult *result, gpointer task)
{
  InfLeaseSandbox *self = g_task_get_source_object (task);
  const InfResourceUse use = inf_lease_sandbox_get_resource_use (self);
  g_autoptr (GBytes) lookups = inf_lease_sandbox_dup_lookups (self);
  g_autoptr (GError) error = NULL;

  g_clear_pointer (&self->net_member, inf_job_net_member_leave);
  if (!inf_lease_files_roll_back_finish (self->files, result, &error)
      || !inf_lease_sandbox_create (self, &error))
    {
      end_program (task, error);
      return;
    }
  count_frozen_time (self);
  inf_lease_tasks_convert_clock (self->tasks, self->frozen_us);
  self->frozen_us = 0;
  self->past_use = use;
  g_byte_array_unref (self->past_lookups);
  self->past_lookups = g_bytes_unref_to_array (g_steal_pointer (&lookups));
  inf_sandbox_start_async (self->sandbox, NULL, on_ready_for_runner, task);
}

static gboolean
on_pause_over (GCancellable *cancellable, gpointer task)
{
  InfLeaseSandbox *self = g_task_get_source_object (task);
  InfFileList *outputs = get_resumable (self);

  if (outputs)
    inf_lease_files_roll_back_async (self->files, outputs, on_rolled_back, task);
  else
    end_program (task, NULL);
  return G_SOURCE_REMOVE;
}

static void
on_stopped_to_resume (GObject *source, GAsyncResult *result, gpointer task)
{
  InfLeaseSandbox *self = g_task_get_source_object (task);
  g_autoptr (GSource) pause = g_cancellable_source_new (self->cancellable);
  g_autoptr (GSource) timeout = g_timeout_source_new (inf_lease_pace_begin (&self->restarts));
  g_autoptr (GError) error = NULL;

  g_source_set_dummy_callback (timeout);
  g_source_add_child_source (pause, timeout);
  if (inf_sandbox_stop_finish (self->sandbox, result, &error))
    g_task_attach_source (task, pause, G_SOURCE_FUNC (on_pause_over));
  else
    end_program (task, error);
}

static void
pass_on_last_file (InfLeaseSandbox *self)
{
  char text[G_ASCII_DTOSTR_BUF_SIZE + INF_LAST_FILE_MAX_BYTES] = "";
  char *end;

  if (read (self->last_file_fd, text, sizeof text - 1) <= 0)
    return;
  guint64 written_unix_us = g_ascii_strtoull (text, &end, 10);
  if (*end == ' ')
    inf_lease_spool_note_last_file (self->spool, written_unix_us, end + 1);
}

static void
on_step_ended (GObject *source, GAsyncResult *result, gpointer task)
{
  InfLeaseSandbox *self = g_task_get_source_object (task);
  int wait_status = 0;
  gboolean has_status = inf_sandbox_exec_finish (INF_SANDBOX (source), result, &wait_status, NULL)
                        && !self->withholds_status;

  if (get_resumable (self)
      && ((has_status && wait_status == 0) || inf_sandbox_is_over_limit (self->sandbox)))
    {
      inf_sandbox_stop_async (self->sandbox, on_stopped_to_resume, task);
      return;
    }
  if (has_status && wait_status != 0)
    pass_on_last_file (self);
  if (has_status)
    inf_lease_spool_set_exit_status (self->spool, (guint8)exit_status_of (wait_status));
  self->has_succeeded = has_status && wait_status == 0
                        && (!self->tasks || inf_lease_tasks_have_succeeded (self->tasks));
  end_program (task, NULL);
}

static void
run_step (GTask *task, int in_fd)
{
  InfLeaseSandbox *self = g_task_get_source_object (task);

  inf_sandbox_exec_async (self->sandbox, (const char *[]){ INF_STEP_PATH, NULL }, "/",
                          (int[]){ in_fd, self->out_fd, self->error_fd }, NULL, on_step_ended,
                          task);
}

static gboolean
make_pipes (int pipes[3][2], GError **error)
{
  for (guint i = 0; i < 3; i++)
    {
      pipes[i][0] = -1;
      pipes[i][1] = -1;
    }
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

/* A held link survives an outage. Once it has closed, the submitter sends no more vouchers. */
static void
on_link_down (InfLinks *links, const InfPeerId *peer_id, InfLeaseSandbox *self)
{
  const InfParticipant *submitter
      = inf_lease_files_get_prepare (self->files)->participants->pdata[0];

  if (self->holds && self->spool && !inf_lease_is_prepaid (self->lease)
      && inf_peer_id_equal (peer_id, &submitter->peer_id))
    g_signal_emit_by_name (self, "ended", &(InfCause){ INF_CAUSE_SUBMITTER_LOST }, NULL);
}

/* Holds the links open during outages, because MPI cannot recover from a lost connection. */
static void
hold_links (InfLeaseSandbox *self)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  GPtrArray *participants = inf_lease_files_get_prepare (self->files)->participants;

  for (guint i = 0; i < participants->len; i++)
    {
      const InfParticipant *other = participants->pdata[i];
      gint64 timeout_us = INF_LEASE_ADVANCE_US + terms->grace_us;

      /* The heartbeats detect a lost host. If mpiexec did, it would cut the grace period short. */
      if (inf_lease_files_get_prepare (self->files)->own_index == INF_SANDBOX_FIRST_HOST_INDEX
          && other->index > INF_SANDBOX_FIRST_HOST_INDEX)
        timeout_us += G_TIME_SPAN_MINUTE;
      if (other->index == INF_SANDBOX_SUBMITTER_INDEX && inf_lease_is_prepaid (self->lease))
        continue;
      self->holds = g_slist_prepend (
          self->holds, inf_links_hold (self->context->links, &other->peer_id, timeout_us));
    }
}

/**
 * inf_lease_sandbox_exec:
 * @incoming: the submitter's channel; consumed on success
 * @spool: receives the output and exit status
 * @tasks: (nullable): for the first host of a batch
 * @on_exit: called when the program has exited, if this succeeds
 *
 * Starts `infinity-step`, which reads the job's command from the channel. This node does not parse
 * the command, because the sandbox contains whatever it does.
 */
gboolean
inf_lease_sandbox_exec (InfLeaseSandbox *self, InfLinkIncoming *incoming, InfLeaseSpool *spool,
                        InfLeaseTasks *tasks, GAsyncReadyCallback on_exit, gpointer user_data,
                        GError **error)
{
  int pipes[3][2];

  if (!make_pipes (pipes, error))
    return FALSE;
  inf_autofd int in_fd = pipes[0][0];
  GTask *task = g_task_new (self, NULL, on_exit, user_data);
  const InfSplice splice = { .in_fd = -1, .out_fd = pipes[0][1] };

  self->spool = g_object_ref (spool);
  inf_lease_spool_capture (spool, pipes[1][0], pipes[2][0]);
  g_object_unref (inf_link_incoming_accept (incoming, &splice));
  self->out_fd = pipes[1][1];
  self->error_fd = pipes[2][1];
  g_set_object (&self->tasks, tasks);
  if (tasks && self->is_slice_ended)
    inf_lease_tasks_end_slice (tasks);
  if (tasks)
    inf_lease_tasks_read_setup_async (tasks, g_steal_fd (&in_fd), self->cancellable,
                                      on_ready_for_runner, task);
  else
    run_step (task, in_fd);
  hold_links (self);
  g_signal_connect_object (self->context->links, "link-down", G_CALLBACK (on_link_down), self, 0);
  return TRUE;
}

/* Called when one host has finished checkpointing. An error counts as finished too, because
 * there is no point in waiting for an unreachable host. */
static void
on_host_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  guint *n_saving = g_task_get_task_data (task);

  if (--*n_saving == 0)
    g_task_return_boolean (task, TRUE);
}

/* Sends SIGTERM to the job's ranks on this host, and asks the other hosts to do the same. The
 * job cannot continue without this host, and all ranks must take part in a checkpoint. @callback is
 * called when they have all exited. @lost_index: a host to leave out, or 0 */
void
inf_lease_sandbox_terminate_all_async (InfLeaseSandbox *self, guint lost_index,
                                       GAsyncReadyCallback callback, gpointer user_data)
{
  const InfLeasePrepare *prepare = inf_lease_files_get_prepare (self->files);
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);
  guint *n_saving = g_new (guint, 1);

  *n_saving = 1;
  g_task_set_task_data (task, n_saving, g_free);
  for (guint i = 0; inf_lease_sandbox_is_running_program (self) && i < prepare->participants->len;
       i++)
    {
      const InfParticipant *other = prepare->participants->pdata[i];

      if (other->index == prepare->own_index || other->index == INF_SANDBOX_SUBMITTER_INDEX
          || other->index == lost_index)
        continue;
      ++*n_saving;
      inf_rpc_call_async (self->context->links, &other->peer_id, &inf_method_lease_notice,
                          prepare->job_id, self->cancellable, on_host_saved, g_object_ref (task));
    }
  inf_sandbox_terminate_async (self->sandbox, on_host_saved, g_object_ref (task));
}

/* Freezes or thaws the job's processes, also in a sandbox that replaces this one. There must be a
 * sandbox. */
void
inf_lease_sandbox_set_frozen (InfLeaseSandbox *self, gboolean is_frozen)
{
  count_frozen_time (self);
  self->is_frozen = is_frozen;
  if (self->spool)
    inf_lease_spool_set_frozen (self->spool, is_frozen);
  inf_sandbox_set_frozen (self->sandbox, is_frozen);
}

/* Makes the task runner of a batch start no further task, whatever the submitter's controls say. A
 * batch that has not begun still runs its first task. Other jobs are not affected. */
void
inf_lease_sandbox_end_slice (InfLeaseSandbox *self)
{
  self->is_slice_ended = TRUE;
  if (self->tasks)
    inf_lease_tasks_end_slice (self->tasks);
}

/* Makes the spool end without the program's exit status. That shows the submitter that the host
 * ended the job. */
void
inf_lease_sandbox_withhold_status (InfLeaseSandbox *self)
{
  self->withholds_status = TRUE;
}

/* Cuts the sandbox off from the job's nodes and the internet. Its processes keep running, and keep
 * their direct sockets, until the sandbox is stopped. */
void
inf_lease_sandbox_disconnect (InfLeaseSandbox *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_pointer (&self->net_member, inf_job_net_member_leave);
  if (self->direct)
    inf_direct_sockets_stop (self->direct);
  g_clear_slist (&self->holds, (GDestroyNotify)inf_link_hold_release);
  g_clear_pointer (&self->internet, inf_lease_internet_free);
  inf_fd_clear (&self->controls_fd);
  inf_fd_clear (&self->last_file_fd);
}

/* Returns: (transfer none) (nullable): %NULL before inf_lease_sandbox_create() */
InfSandbox *
inf_lease_sandbox_get_sandbox (InfLeaseSandbox *self)
{
  return self->sandbox;
}

/* Returns: (transfer none): cancelled by inf_lease_sandbox_disconnect() */
GCancellable *
inf_lease_sandbox_get_cancellable (InfLeaseSandbox *self)
{
  return self->cancellable;
}

InfLeaseLog *
inf_lease_sandbox_get_log (InfLeaseSandbox *self)
{
  return self->log;
}

gboolean
inf_lease_sandbox_is_running_program (InfLeaseSandbox *self)
{
  return self->spool != NULL;
}

/* Returns whether the program has exited here with status 0, as have all tasks of a batch. */
gboolean
inf_lease_sandbox_has_succeeded (InfLeaseSandbox *self)
{
  return self->has_succeeded;
}

/* Returns what the sandboxes that have ended have used. There must be a sandbox. */
InfResourceUse
inf_lease_sandbox_get_resource_use (InfLeaseSandbox *self)
{
  InfResourceUse use = inf_sandbox_get_resource_use (self->sandbox);

  inf_resource_use_add (&use, &self->past_use);
  use.n_gpu_leases = self->device != NULL;
  use.n_idle_gpu_leases
      = self->device && !self->has_opened_device && !inf_sandbox_has_opened_device (self->sandbox);
  return use;
}

/* Returns: (transfer full): as for inf_sandbox_dup_lookups(), of all sandboxes so far */
GBytes *
inf_lease_sandbox_dup_lookups (InfLeaseSandbox *self)
{
  GByteArray *text = g_byte_array_new ();

  g_byte_array_append (text, self->past_lookups->data, self->past_lookups->len);
  if (self->sandbox)
    {
      g_autoptr (GBytes) latest = inf_sandbox_dup_lookups (self->sandbox);
      gsize size_bytes;
      const guint8 *data = g_bytes_get_data (latest, &size_bytes);

      g_byte_array_append (text, data, MIN (size_bytes, INF_LOOKUP_MAX_TEXT_BYTES - text->len));
    }
  return g_byte_array_free_to_bytes (text);
}

/* Returns the size of a batch's savepoint. */
guint64
inf_lease_sandbox_get_saved_bytes (InfLeaseSandbox *self)
{
  return self->tasks ? inf_lease_tasks_get_disk_bytes (self->tasks) : 0;
}

InfNetworkUse
inf_lease_sandbox_get_network_use (InfLeaseSandbox *self)
{
  return self->direct ? inf_direct_sockets_get_use (self->direct)
                      : (InfNetworkUse){ .reason = self->forward_reason };
}

/* Returns the bytes that a running job has sent and received in its network, and otherwise 0. */
guint64
inf_lease_sandbox_get_traffic_bytes (InfLeaseSandbox *self)
{
  if (!self->net_member)
    return 0;
  return inf_job_net_member_count_forwarded_bytes (self->net_member)
         + (self->direct ? inf_direct_sockets_get_traffic_bytes (self->direct) : 0);
}
