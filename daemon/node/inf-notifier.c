#include "daemon/node/inf-notifier.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-quantity.h"
#include "grid/submit/job/inf-job-status.h"
#include "libinfinity/views/inf-job-exit.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

/* Runs the owner's notification command when one of this node's own jobs ends. A standby's guests
 * have other queues, so their jobs never get here.
 *
 * A job that has yet to notify has an empty file, named by its id, in the folder "notify". The file
 * is removed just before the command starts. So a restart neither loses nor repeats a command that
 * is waiting, and a job that ends again to save a standby's run does not notify again. */

#define TIMEOUT_S 60
#define KILL_AFTER "--kill-after=5"
/* The exit status of timeout(1). */
#define EXIT_TIMED_OUT 124

struct _InfNotifier
{
  GObject parent;

  InfJobQueue *jobs;           /* NULL once stopped */
  const InfSettings *settings; /* borrowed until then */
  char *folder;
  GHashTable *unfinished; /* the ids of the jobs that have a file, and are not in @due */
  GQueue due;             /* of Call; the commands run one at a time */
  bool is_running;
};

G_DEFINE_FINAL_TYPE (InfNotifier, inf_notifier, G_TYPE_OBJECT)

/* One run of the command. No member has text from a host. */
typedef struct
{
  char *job_id;
  char *job_name;
  char *folder;
  char *command;
  char *summary;
  char **environment;
} Call;

static void
call_free (gpointer data)
{
  Call *call = data;

  g_free (call->job_id);
  g_free (call->job_name);
  g_free (call->folder);
  g_free (call->command);
  g_free (call->summary);
  g_strfreev (call->environment);
  g_free (call);
}

static void
set_variable (Call *call, const char *name, const char *value)
{
  call->environment = g_environ_setenv (call->environment, name, value, TRUE);
}

static void
set_number (Call *call, const char *name, gint64 number)
{
  g_autofree char *text = g_strdup_printf ("%" G_GINT64_FORMAT, number);

  set_variable (call, name, text);
}

static void
set_time (Call *call, const char *name, gint64 unix_us)
{
  g_autoptr (GDateTime) time = g_date_time_new_from_unix_local (unix_us / G_USEC_PER_SEC);
  g_autofree char *text = time ? g_date_time_format (time, "%Y-%m-%dT%H:%M:%S%:z") : NULL;

  set_variable (call, name, text ?: "");
}

/* Returns: the status of `infinity job wait` */
static int
get_exit_status (const InfJob *job, const InfJobStatus *status)
{
  if (status->state != INF_JOB_DONE)
    return inf_job_exit_from_cause (status->cause);
  return inf_job_is_delivery_incomplete (job) ? INF_JOB_EXIT_INFINITY_FAILED : 0;
}

static Call *
call_new (const InfJob *job, const char *folder)
{
  Call *call = g_new0 (Call, 1);
  g_auto (InfJobStatus) status = { 0 };

  inf_job_status_init (&status, job, g_get_real_time ());
  const char *state = inf_job_state_to_text (status.state);
  int exit_status = get_exit_status (job, &status);
  g_autofree char *duration = inf_quantity_format_duration (status.elapsed_us);

  call->job_id = g_strdup (job->id_text);
  call->job_name = g_strdup (job->name);
  call->folder = g_strdup (folder);
  /* The name does not start the line, where mail(1) would take "~!" for a command. */
  call->summary = g_strdup_printf ("Job %s: %s after %s, exit status %d\n", job->name, state,
                                   duration, exit_status);
  call->environment = g_get_environ ();
  set_variable (call, "INFINITY_JOB_NAME", job->name);
  set_variable (call, "INFINITY_JOB_STATE", state);
  set_number (call, "INFINITY_JOB_STATUS", exit_status);
  set_number (call, "INFINITY_JOB_SECONDS", status.elapsed_us / G_USEC_PER_SEC);
  set_time (call, "INFINITY_JOB_SUBMITTED", job->submitted_unix_us);
  set_time (call, "INFINITY_JOB_ENDED", job->ended_unix_us);
  return call;
}

/* Blocks. */
static gboolean
remove_file (const Call *call, GError **error)
{
  inf_autofd int fd = open (call->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  bool is_removed = fd >= 0 && unlinkat (fd, call->job_id, 0) == 0;

  /* A full disk may have prevented the file. */
  if (!is_removed && errno == ENOENT)
    return TRUE;
  if (!is_removed)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write to '%s'", call->folder);
  fsync (fd);
  return TRUE;
}

/* timeout(1) stops the command's children too, and even if infinityd has exited. Blocks. */
static gboolean
run_command (const Call *call, GError **error)
{
  g_autoptr (GSubprocessLauncher) launcher
      = g_subprocess_launcher_new (G_SUBPROCESS_FLAGS_STDOUT_SILENCE);
  guint timeout_s = inf_clock_scale_timeout (TIMEOUT_S);
  g_autofree char *timeout = g_strdup_printf ("%u", timeout_s);
  const char *home = g_get_home_dir ();
  int input_fd = memfd_create ("summary", MFD_CLOEXEC);

  g_subprocess_launcher_take_stdin_fd (launcher, input_fd);
  if (input_fd < 0 || !inf_fd_pwrite_all (input_fd, call->summary, strlen (call->summary), 0))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write its input");
  g_subprocess_launcher_set_environ (launcher, call->environment);
  g_subprocess_launcher_set_cwd (launcher, g_file_test (home, G_FILE_TEST_IS_DIR) ? home : "/");
  g_autoptr (GSubprocess) process = g_subprocess_launcher_spawn (
      launcher, error, "timeout", KILL_AFTER, timeout, "/bin/sh", "-c", call->command, NULL);
  if (!process || !g_subprocess_wait (process, NULL, error))
    return FALSE;

  if (!g_subprocess_get_if_exited (process))
    return inf_error_set (error, INF_ERROR_FAILED, "it was killed");
  int status = g_subprocess_get_exit_status (process);
  if (status == EXIT_TIMED_OUT)
    return inf_error_set (error, INF_ERROR_FAILED, "it was stopped after %u seconds", timeout_s);
  if (status != 0)
    return inf_error_set (error, INF_ERROR_FAILED, "exit status %d", status);
  return TRUE;
}

static void
notify_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Call *call = task_data;
  g_autoptr (GError) error = NULL;

  if (remove_file (call, &error) && *call->command)
    run_command (call, &error);
  if (error)
    g_message ("the notification command failed for job %s: %s", call->job_name, error->message);
  g_task_return_boolean (task, TRUE);
}

static void run_next (InfNotifier *self);

static void
create_file (InfNotifier *self, const char *job_id)
{
  g_autofree char *path = g_build_filename (self->folder, job_id, NULL);

  mkdir (self->folder, 0700);
  inf_autofd int fd = open (path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0)
    g_message ("cannot create '%s': %s", path, g_strerror (errno));
}

static void
on_notified (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfNotifier *self = INF_NOTIFIER (source);
  const Call *call = g_task_get_task_data (G_TASK (result));

  self->is_running = false;
  /* The user has retried the job in the meantime. */
  if (g_hash_table_contains (self->unfinished, call->job_id))
    create_file (self, call->job_id);
  run_next (self);
}

static void
run_next (InfNotifier *self)
{
  if (!self->jobs || self->is_running || g_queue_is_empty (&self->due))
    return;
  Call *call = g_queue_pop_head (&self->due);
  g_autoptr (GTask) task = g_task_new (self, NULL, on_notified, NULL);

  call->command = g_strdup (self->settings->notify_command);
  self->is_running = true;
  g_task_set_task_data (task, call, call_free);
  g_task_run_in_thread (task, notify_in_thread);
}

static void
on_job_changed (InfNotifier *self, InfJob *job)
{
  if (!job->spec->notifies)
    return;
  if (!inf_job_is_finished (job))
    {
      /* A job that only saves its result again has ended before. */
      bool will_end = job->ended_unix_us == 0;

      if (will_end && g_hash_table_add (self->unfinished, g_strdup (job->id_text)))
        create_file (self, job->id_text);
      return;
    }
  /* A job stays active until its end is on disk. */
  if (inf_job_queue_lookup (self->jobs, job))
    return;
  if (!g_hash_table_remove (self->unfinished, job->id_text))
    return;
  g_queue_push_tail (&self->due, call_new (job, self->folder));
  run_next (self);
}

static void
on_job_activated (InfNotifier *self, InfActiveJob *active)
{
  on_job_changed (self, active->job);
}

/* Some of these jobs may have ended just before infinityd did. */
static void
load_files (InfNotifier *self)
{
  g_autoptr (GDir) dir = g_dir_open (self->folder, 0, NULL);

  if (!dir)
    return;
  for (const char *id = g_dir_read_name (dir); id; id = g_dir_read_name (dir))
    {
      g_autoptr (GError) error = NULL;
      g_autoptr (InfJob) job = inf_job_queue_get (self->jobs, id, &error);
      g_autofree char *path = g_build_filename (self->folder, id, NULL);

      if (job)
        {
          g_hash_table_add (self->unfinished, g_strdup (job->id_text));
          on_job_changed (self, job);
        }
      else if (inf_error_is_not_found (error))
        unlink (path);
    }
}

static void
inf_notifier_finalize (GObject *object)
{
  InfNotifier *self = INF_NOTIFIER (object);

  g_queue_clear_full (&self->due, call_free);
  g_hash_table_unref (self->unfinished);
  g_free (self->folder);
  G_OBJECT_CLASS (inf_notifier_parent_class)->finalize (object);
}

static void
inf_notifier_class_init (InfNotifierClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_notifier_finalize;
}

static void
inf_notifier_init (InfNotifier *self)
{
  self->unfinished = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
}

/* Call this before inf_job_queue_resume(). @jobs and @settings are borrowed until
 * inf_notifier_stop(). */
InfNotifier *
inf_notifier_new (InfJobQueue *jobs, const InfSettings *settings, const char *state_dir)
{
  InfNotifier *self = g_object_new (INF_TYPE_NOTIFIER, NULL);

  self->jobs = jobs;
  self->settings = settings;
  self->folder = g_build_filename (state_dir, "notify", NULL);
  g_signal_connect_swapped (jobs, "job-changed", G_CALLBACK (on_job_changed), self);
  g_signal_connect_swapped (jobs, "job-activated", G_CALLBACK (on_job_activated), self);
  load_files (self);
  return self;
}

/* A running command goes on. The next notifier runs those that are waiting. */
void
inf_notifier_stop (InfNotifier *self)
{
  g_signal_handlers_disconnect_by_data (self->jobs, self);
  self->jobs = NULL;
  self->settings = NULL;
}
