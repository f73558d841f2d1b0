#include "grid/host/collect/inf-lease-tasks.h"

#include "common/inf-blocking.h"
#include "common/inf-fd.h"
#include "discovery/identity/inf-signed.h"
#include "grid/host/collect/inf-checkpoint-dir.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "grid/runtime/sandbox/inf-sandbox.h"

#include <fcntl.h>
#include <gio/gunixinputstream.h>
#include <sys/mman.h>

/* A savepoint lists all outputs so far, and replaces the previous one. Its steps are:
 *
 *   the report is in the spool ─▶ copy the changed files ─▶ check the disk limit ─▶ sync */

/* A batch ends well before its list of outputs is full. */
#define MAX_FILES 100000
/* Savepoints and restarts are work outside the job's limits. Each kind may take a tenth of the
 * time, and may use its share of the next minute in advance. An honest runner saves less often. */
#define TIME_PER_COST 10
#define ADVANCE_US G_TIME_SPAN_MINUTE

struct _InfLeaseTasks
{
  GObject parent;

  InfJobContext *context; /* @files keeps it alive */
  InfLeaseFiles *files;
  InfLeaseCheckpoints *checkpoints;
  int state_fd;
  InfBatchState *state; /* untrusted */
  InfCopy *copy;
  InfCheckpointFiles *latest; /* empty at first */
  InfCheckpointFiles *next;   /* NULL between savepoints */
  guint64 disk_bytes;
  InfLeasePace pace;
  guint timer;
  GError *error; /* no savepoint follows one that has failed */
};

G_DEFINE_FINAL_TYPE (InfLeaseTasks, inf_lease_tasks, G_TYPE_OBJECT)

static void
inf_lease_tasks_finalize (GObject *object)
{
  InfLeaseTasks *self = INF_LEASE_TASKS (object);

  g_clear_handle_id (&self->timer, g_source_remove);
  munmap (self->state, sizeof *self->state);
  close (self->state_fd);
  g_clear_error (&self->error);
  inf_checkpoint_files_free (self->latest);
  inf_copy_unref (self->copy);
  g_object_unref (self->checkpoints);
  g_object_unref (self->files);
  G_OBJECT_CLASS (inf_lease_tasks_parent_class)->finalize (object);
}

static void
inf_lease_tasks_class_init (InfLeaseTasksClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_lease_tasks_finalize;
}

static void
inf_lease_tasks_init (InfLeaseTasks *self)
{
  self->copy = inf_copy_new ();
}

/* Returns how many milliseconds the next piece of work must wait. */
guint
inf_lease_pace_begin (InfLeasePace *self)
{
  gint64 now_us = g_get_monotonic_time ();

  self->began_us = MAX (now_us, self->used_until_us - ADVANCE_US);
  return (guint)((self->began_us - now_us) / G_TIME_SPAN_MILLISECOND);
}

void
inf_lease_pace_end (InfLeasePace *self)
{
  if (self->began_us > 0)
    self->used_until_us = MAX (self->used_until_us, self->began_us)
                          + TIME_PER_COST * (g_get_monotonic_time () - self->began_us);
}

static InfCheckpointFiles *
make_savepoint (InfLeaseTasks *self)
{
  const InfCheckpointFiles files
      = { NULL, inf_record_new (&inf_checkpoint_type), inf_file_list_new (),
          inf_store_pins_new (self->context->store) };

  files.checkpoint->generation = self->state->n_saved;
  return g_memdup2 (&files, sizeof files);
}

static void
copy_in_thread (gpointer data, GError **error)
{
  InfLeaseTasks *self = data;
  InfCheckpointFiles *next = self->next;
  InfStore *store = self->context->store;

  if (inf_lease_dir_copy (inf_lease_files_get_dir (self->files), store, next->pins, self->copy,
                          next->list, &self->error))
    inf_stored_list_put (store, next->pins, next->list, &next->checkpoint->list, &self->error);
  next->checkpoint->disk_bytes
      = inf_checkpoint_count_bytes (next->list) + next->checkpoint->list.size_bytes;
}

static void
sync_in_thread (gpointer data, GError **error)
{
  /* After a reboot, the savepoint is useless without the report and the saved lease. */
  static const char *const needed[] = { "spool", "started", ".", ".." };
  InfLeaseTasks *self = data;
  InfCheckpointFiles *next = self->next;
  InfLeaseDir *dir = inf_lease_files_get_dir (self->files);

  for (guint i = 0; i < G_N_ELEMENTS (needed) && !self->error; i++)
    {
      g_autofree char *path = g_build_filename (inf_lease_dir_get_path (dir), needed[i], NULL);

      if (!inf_fd_sync_path (path) && errno != ENOENT)
        inf_error_set_errno (&self->error, INF_ERROR_FAILED, "cannot sync '%s'", path);
    }
  next->statement
      = inf_signed_encode (&inf_checkpoint_type, next->checkpoint, self->context->keypair);
  if (!self->error && inf_store_pins_sync (next->pins, &self->error))
    inf_checkpoint_dir_save (dir, self->context->store, next, &self->error);
  inf_stored_tree_pin (next->pins, next->list->files);
}

static void
on_synced (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseTasks) self = user_data;
  g_autoptr (InfCheckpointFiles) unused = self->error ? self->next : self->latest;

  if (self->error)
    g_message ("cannot save the finished tasks of a job: %s", self->error->message);
  else
    self->latest = self->next;
  self->next = NULL;
  inf_lease_pace_end (&self->pace);
  self->disk_bytes = self->latest->checkpoint->disk_bytes;
  /* After the runner's end, the collector may be reading the folder. */
  if (inf_copy_advance (self->copy, 0, NULL))
    inf_lease_dir_note_saved (inf_lease_files_get_dir (self->files), self->latest->list);
  /* A runner that is being stopped does not wait. */
  if (self->state->phase == INF_BATCH_PHASE_SAVING)
    self->state->phase = self->error || self->latest->list->files->len > MAX_FILES
                             ? INF_BATCH_PHASE_UNSAVED
                             : INF_BATCH_PHASE_IDLE;
}

static void
on_copied (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseTasks) self = user_data;
  guint64 size_bytes = self->next->checkpoint->disk_bytes;

  if (!self->error && inf_copy_advance (self->copy, 0, &self->error)
      && size_bytes > self->disk_bytes
      && inf_lease_checkpoints_make_space (self->checkpoints, size_bytes - self->disk_bytes,
                                           &self->error))
    self->disk_bytes = size_bytes;
  inf_blocking_run (sync_in_thread, self, NULL, on_synced, g_object_ref (self));
}

static void
on_pause_over (gpointer user_data)
{
  InfLeaseTasks *self = user_data;

  self->timer = 0;
  if (self->state->phase != INF_BATCH_PHASE_SAVING)
    return;
  self->next = make_savepoint (self);
  inf_blocking_run (copy_in_thread, self, NULL, on_copied, g_object_ref (self));
}

static void
on_report_written (InfLeaseSpool *spool, InfLeaseTasks *self)
{
  if (!self->timer && !self->next && !self->error && self->state->phase == INF_BATCH_PHASE_SAVING
      && inf_lease_spool_is_written (spool))
    self->timer = g_timeout_add_once (inf_lease_pace_begin (&self->pace), on_pause_over, self);
}

static gboolean
has_one_host (InfLeaseTasks *self)
{
  return inf_lease_files_get_prepare (self->files)->participants->len
         == INF_SANDBOX_FIRST_HOST_INDEX;
}

/* @files must be staged. Fails with #INF_ERROR_FAILED. */
InfLeaseTasks *
inf_lease_tasks_new (InfJobContext *context, InfLeaseFiles *files, InfLeaseCheckpoints *checkpoints,
                     InfLeaseSpool *spool, GError **error)
{
  inf_autofd int fd = memfd_create ("tasks", MFD_CLOEXEC | MFD_ALLOW_SEALING);
  InfBatchState *state = MAP_FAILED;

  /* Without the seals, a job could crash this node by truncating the file. */
  if (ftruncate (fd, sizeof *state) == 0
      && fcntl (fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) == 0)
    state = mmap (NULL, sizeof *state, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (state == MAP_FAILED)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot start the task runner");
      return NULL;
    }
  InfLeaseTasks *self = g_object_new (INF_TYPE_LEASE_TASKS, NULL);
  self->context = context;
  self->files = g_object_ref (files);
  self->checkpoints = g_object_ref (checkpoints);
  self->state_fd = g_steal_fd (&fd);
  self->state = state;
  self->latest = make_savepoint (self);
  state->can_save = has_one_host (self) || inf_lease_files_get_prepare (files)->shares_folder;
  g_signal_connect_object (spool, "written", G_CALLBACK (on_report_written), self, 0);
  return self;
}

/* Reads the job's command from @fd (transfer full). @self must exist until @callback, which need
 * not finish the result: the runner reports an incomplete command. */
void
inf_lease_tasks_read_setup_async (InfLeaseTasks *self, int fd, GCancellable *cancellable,
                                  GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GInputStream) stream = g_unix_input_stream_new (fd, TRUE);

  g_input_stream_read_all_async (stream, self->state->setup, sizeof self->state->setup,
                                 G_PRIORITY_DEFAULT, cancellable, callback, user_data);
}

/* Returns: (transfer none): the standard input for a new runner */
int
inf_lease_tasks_rewind (InfLeaseTasks *self)
{
  lseek (self->state_fd, 0, SEEK_SET);
  return self->state_fd;
}

/* Returns: (transfer none) (nullable): the outputs from which a new runner can continue, if the
 *   last one has ended because a task was killed */
InfFileList *
inf_lease_tasks_get_resumable (InfLeaseTasks *self, gboolean is_over_limit)
{
  gboolean is_killed = self->state->phase == INF_BATCH_PHASE_SKIPPED
                       || (self->state->phase == INF_BATCH_PHASE_IN_TASK && is_over_limit);

  return is_killed && has_one_host (self) && !self->next && self->latest->list->n_missing == 0
             ? self->latest->list
             : NULL;
}

/* Passes the limit that the running task has exceeded to the next runner. */
void
inf_lease_tasks_set_cause (InfLeaseTasks *self, const InfCause *cause)
{
  g_autofree char *text = inf_cause_to_text (cause);
  bool is_memory = cause->code == INF_CAUSE_OVER_MEMORY_LIMIT;

  self->state->exceeded_memory_mib = is_memory ? (guint32)(cause->memory_bytes >> 20) : 0;
  g_strlcpy (self->state->reason, text, sizeof self->state->reason);
}

/* Makes this and any later runner end the batch after its current task. */
void
inf_lease_tasks_end_slice (InfLeaseTasks *self)
{
  self->state->is_slice_ended = TRUE;
}

/* Keeps the batch's age when a new sandbox replaces one whose clock has stood still for
 * @frozen_us. */
void
inf_lease_tasks_convert_clock (InfLeaseTasks *self, gint64 frozen_us)
{
  gint64 start_us = self->state->start_us;

  if (start_us > 0 && start_us < G_MAXINT64 - frozen_us)
    self->state->start_us = start_us + frozen_us;
}

/* Call this after the last runner. If that ended between tasks, the folder itself is the result. */
void
inf_lease_tasks_end (InfLeaseTasks *self)
{
  g_clear_handle_id (&self->timer, g_source_remove);
  inf_copy_cancel (self->copy);
  if (self->state->phase == INF_BATCH_PHASE_DONE)
    inf_checkpoint_dir_mark_complete (inf_lease_files_get_dir (self->files), "");
}

/* Returns whether the runner has ended between tasks, and none has failed. */
gboolean
inf_lease_tasks_have_succeeded (InfLeaseTasks *self)
{
  return self->state->phase == INF_BATCH_PHASE_DONE && !self->state->has_failed_task;
}

guint64
inf_lease_tasks_get_disk_bytes (InfLeaseTasks *self)
{
  return self->disk_bytes;
}
