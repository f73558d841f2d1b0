#include "cli/job/inf-watch.h"

#include "cli/inf-copy-call.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-signal-trap.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-log-output.h"
#include "cli/job/inf-log-reader.h"
#include "cli/job/inf-report.h"
#include "cli/job/inf-status-line.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "libinfinity/spec/inf-time-limit.h"
#include "libinfinity/views/inf-report-filter.h"

#include <gio/gunixfdlist.h>
#include <signal.h>
#include <unistd.h>

/* Follows one job until it reaches a final state and its log, if requested, has been read to the
 * end.
 *
 *   new ── submit ──▶ submitting ──▶ known ── final state ──▶ draining ── log read ──▶ over
 *    └───── attach ───────────────────┘└──── final state, no log ──────────────────────▶ over
 *
 * A signal in the submitting or known state cancels the job. The watch then waits up to
 * CANCEL_TIMEOUT_S for the program to stop, and up to SETTLE_TIMEOUT_S more for the output files
 * to arrive and the leases to close. A second signal or a lost connection ends the wait in any
 * state. */

#define CANCEL_TIMEOUT_S 45 /* includes 30 s for the program to exit */
#define SETTLE_TIMEOUT_S 30
#define ERROR_TAIL_BYTES 8192
#define BANNER_WAIT_MS 500
#define BANNER_FRAME_END "--------------------\n"

struct _InfJobWatch
{
  InfDBusJobs1 *jobs;
  InfDBusNode1 *node;
  InfJobWatchFlags flags;
  GCancellable *cancellable;
  guint n_pending;

  char *id;
  InfPlanView *plan; /* NULL once it has been printed */
  InfJobView *job;
  gboolean is_final;
  gboolean is_over;
  GError *error;

  InfJobStatus *status;  /* reports retries; NULL without INF_JOB_WATCH_PROGRESS */
  InfProgress *progress; /* NULL without INF_JOB_WATCH_PROGRESS */
  guint redraw_source;   /* 0 if there is no status line */
  InfLogOutput *output;
  InfLogOutput *errors; /* for the job's stderr; NULL if that goes to @output */
  gboolean has_banners; /* Open MPI's were left out of @errors */
  GString *error_tail;
  InfLogReader *reader; /* NULL without @output, or until the job is known */
  guint read_source;
  gboolean has_awaited_banner;
  gboolean is_drained;

  int signal; /* the first signal received, or 0 */
  gboolean is_cancel_sent;
  InfSignalTrap *trap;
  guint timeout_source;
  gulong handlers[2];
  gulong closed_handler;
};

static gboolean on_read_log (gpointer user_data);

/* Prints the log up to its current end, one piece per main loop iteration. */
static void
read_log (InfJobWatch *watch)
{
  if (watch->reader && !watch->read_source && !watch->is_drained)
    watch->read_source = g_idle_add (on_read_log, watch);
}

/* Ends the wait and takes ownership of @error. Only the first error is kept. */
static void
end_wait (InfJobWatch *watch, GError *error)
{
  if (error && !watch->error && !watch->is_over)
    watch->error = error;
  else
    g_clear_error (&error);
  watch->is_over = TRUE;
}

static void
check_over (InfJobWatch *watch)
{
  if (!watch->is_final)
    return;
  if (watch->output && !watch->is_drained)
    read_log (watch);
  else
    end_wait (watch, NULL);
}

static void
show_progress (InfJobWatch *watch)
{
  if (watch->redraw_source && watch->job && !watch->is_final && !watch->is_over
      && (!watch->output || inf_log_output_allows_status_line (watch->output))
      && (!watch->errors || inf_log_output_allows_status_line (watch->errors)))
    inf_job_status_draw (watch->job, watch->progress);
}

static gboolean
on_redraw (gpointer user_data)
{
  show_progress (user_data);
  return G_SOURCE_CONTINUE;
}

/* Erases the status line and ends any partial output line, so that a message starts on an empty
 * line. */
static void
prepare_message (InfJobWatch *watch)
{
  if (watch->progress)
    inf_progress_hide (watch->progress);
  if (watch->output)
    inf_log_output_end_line (watch->output);
  if (watch->errors)
    inf_log_output_end_line (watch->errors);
}

static void
report_status (InfJobWatch *watch)
{
  g_autofree char *message
      = inf_job_status_update (watch->status, watch->job, g_get_monotonic_time ());

  if (!message && !watch->redraw_source)
    message = inf_job_status_describe_transfer (watch->status, watch->job, g_get_monotonic_time ());
  if (message)
    {
      prepare_message (watch);
      inf_terminal_message ("%s", message);
    }
  show_progress (watch);
}

static void
warn_of_time_limit (InfJobWatch *watch)
{
  g_autofree char *name = inf_text_make_safe (watch->job->name);
  gint64 ran_us = inf_job_view_get_attempt_us (watch->job);
  g_autofree char *warning = inf_time_limit_format_warning (name, watch->job->time_limit_us,
                                                            watch->job->kept_us + ran_us);

  prepare_message (watch);
  inf_terminal_message ("%s", warning);
}

static void
report_start (InfJobWatch *watch, const InfJobView *job)
{
  if (!watch->plan || (job->state != INF_JOB_LAUNCHING && job->started_unix == 0))
    return;
  prepare_message (watch);
  inf_job_report_running (watch->plan, job);
  g_clear_pointer (&watch->plan, inf_record_unref);
}

static void
take_job (InfJobWatch *watch, InfJobView *job)
{
  /* An update that arrives after the final state is stale. */
  if (watch->is_final)
    return;
  gboolean was_warned = watch->job && watch->job->is_near_time_limit;
  inf_record_unref (watch->job);
  watch->job = inf_record_ref (job);
  if (job->is_workflow && watch->output)
    inf_log_output_drop_reports (watch->output);
  report_start (watch, job);
  /* The log has the same warning. */
  if (job->is_near_time_limit && !was_warned && watch->status && !watch->output)
    warn_of_time_limit (watch);
  watch->is_final = job->state >= INF_JOB_DONE;
  /* The caller prints the final state. */
  if (watch->status && !watch->is_final)
    report_status (watch);
  check_over (watch);
}

static void
on_job_changed (InfDBusJobs1 *jobs, const char *id, GVariant *info, gpointer user_data)
{
  InfJobWatch *watch = user_data;
  GError *error = NULL;

  if (g_strcmp0 (id, watch->id) != 0)
    return;
  g_autoptr (InfJobView) job = inf_record_from_variant (&inf_job_view_type, info, &error);
  if (job)
    take_job (watch, job);
  else
    end_wait (watch, error);
}

static void
on_log_appended (InfDBusJobs1 *jobs, const char *id, guint64 size_bytes, gpointer user_data)
{
  InfJobWatch *watch = user_data;

  if (g_strcmp0 (id, watch->id) == 0)
    read_log (watch);
}

static void
on_closed (GDBusConnection *connection, gboolean peer_vanished, GError *error, gpointer user_data)
{
  InfJobWatch *watch = user_data;

  /* The rest of the log can be read without infinityd. */
  if (watch->is_final)
    return;
  end_wait (watch, watch->id
                       ? g_error_new (INF_ERROR, INF_ERROR_UNREACHABLE,
                                      "infinityd exited while the job was active; run 'infinity "
                                      "job wait %s' to restart it and keep waiting",
                                      watch->id)
                       : g_error_new_literal (
                           INF_ERROR, INF_ERROR_UNREACHABLE,
                           "infinityd exited before it accepted the job; submit the job again"));
}

static void
on_node_state (InfDBusNode1 *node, GParamSpec *property, InfJobWatch *watch)
{
  const char *state = inf_dbus_node1_get_state (node) ?: "";
  gboolean is_locked = g_str_equal (state, "locked");

  if (watch->is_final || !(is_locked || g_str_equal (state, "offline")))
    return;
  prepare_message (watch);
  inf_terminal_message (
      "This node is disconnected from its grid. Waiting until you run 'infinity %s'.",
      is_locked ? "identity unlock" : "connect");
}

static void
report_banners (InfJobWatch *watch)
{
  g_autofree char *safe = inf_text_make_safe (watch->job->name);
  g_autofree char *name = inf_hint_quote (safe);

  prepare_message (watch);
  inf_terminal_message ("Open MPI reported a failed rank; see 'infinity job log %s'.", name);
}

static void send_cancel (InfJobWatch *watch);

static gboolean
write_log (InfJobWatch *watch, GBytes *bytes, gboolean is_error, GError **error)
{
  /* The first output can be read before the signal that the job has started. */
  g_autoptr (InfJobView) job
      = watch->plan ? inf_client_fetch_job (watch->jobs, watch->id, NULL) : NULL;
  if (job)
    report_start (watch, job);
  g_autoptr (GString) banners = g_string_new (NULL);
  g_autoptr (GBytes) shown = is_error && watch->errors
                                 ? inf_report_filter_take_banners (bytes, banners)
                                 : g_bytes_ref (bytes);

  if (is_error)
    g_string_append_len (watch->error_tail, g_bytes_get_data (bytes, NULL),
                         (gssize)g_bytes_get_size (bytes));
  if (watch->error_tail->len > ERROR_TAIL_BYTES)
    g_string_erase (watch->error_tail, 0, (gssize)(watch->error_tail->len - ERROR_TAIL_BYTES));
  if (watch->progress)
    inf_progress_hide (watch->progress);
  if (!inf_log_output_write (is_error && watch->errors ? watch->errors : watch->output, shown,
                             error))
    return FALSE;
  if (banners->len > 0 && !watch->has_banners && watch->status)
    report_banners (watch);
  watch->has_banners |= banners->len > 0;
  return TRUE;
}

/* Handles a write error, usually a closed pipe. Like any program in a pipeline, `run` then stops
 * its work. */
static void
handle_write_error (InfJobWatch *watch, GError *error)
{
  if (!(watch->flags & INF_JOB_WATCH_CANCEL))
    {
      end_wait (watch, error);
      return;
    }
  if (watch->error)
    g_error_free (error);
  else
    watch->error = error;
  watch->is_drained = TRUE;
  send_cancel (watch);
}

static void
resume_reading (gpointer user_data)
{
  InfJobWatch *watch = user_data;

  watch->read_source = g_idle_add (on_read_log, watch);
}

static gboolean
on_read_log (gpointer user_data)
{
  InfJobWatch *watch = user_data;
  GError *error = NULL;
  gboolean is_error;
  g_autoptr (GBytes) bytes = inf_log_reader_next (watch->reader, &is_error, &error);
  gsize size_bytes = bytes ? g_bytes_get_size (bytes) : 0;

  /* Open MPI 5 writes a banner line by line, so give it one chance to finish. */
  watch->has_awaited_banner = !watch->has_awaited_banner && !watch->is_final && size_bytes > 0
                              && is_error && watch->errors
                              && memmem (g_bytes_get_data (bytes, NULL), size_bytes,
                                         BANNER_FRAME_END, strlen (BANNER_FRAME_END))
                              && inf_log_reader_unread_end (watch->reader, size_bytes);
  if (watch->has_awaited_banner)
    {
      watch->read_source = g_timeout_add_once (BANNER_WAIT_MS, resume_reading, watch);
      return G_SOURCE_REMOVE;
    }
  if (!bytes)
    {
      /* on_closed() has a better message for a lost connection. */
      if (!watch->is_final && g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CLOSED))
        g_error_free (error);
      else
        end_wait (watch, error);
    }
  else if (size_bytes == 0)
    watch->is_drained = watch->is_final;
  else if (write_log (watch, bytes, is_error, &error))
    return G_SOURCE_CONTINUE;
  else
    handle_write_error (watch, error);
  show_progress (watch);
  check_over (watch);
  watch->read_source = 0;
  return G_SOURCE_REMOVE;
}

static gboolean
on_cancel_timeout (gpointer user_data)
{
  InfJobWatch *watch = user_data;

  watch->timeout_source = 0;
  end_wait (watch, g_error_new (INF_ERROR, INF_ERROR_TIMED_OUT,
                                "the job was cancelled but has not stopped yet; run 'infinity job "
                                "show %s' to check on it",
                                watch->id ? watch->id : ""));
  return G_SOURCE_REMOVE;
}

static void
set_timeout (InfJobWatch *watch, guint seconds)
{
  g_clear_handle_id (&watch->timeout_source, g_source_remove);
  watch->timeout_source = g_timeout_add_seconds (seconds, on_cancel_timeout, watch);
}

static void
on_cancelled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobWatch *watch = user_data;
  g_autoptr (GError) error = NULL;

  watch->n_pending--;
  if (inf_dbus_jobs1_call_cancel_finish (watch->jobs, result, &error))
    set_timeout (watch, SETTLE_TIMEOUT_S);
  else if (!watch->is_final && !g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    end_wait (watch, g_steal_pointer (&error));
}

static void
send_cancel (InfJobWatch *watch)
{
  if (watch->is_cancel_sent || !watch->id || watch->is_final)
    return;
  watch->is_cancel_sent = TRUE;
  watch->n_pending++;
  inf_dbus_jobs1_call_cancel (watch->jobs, watch->id, watch->cancellable, on_cancelled, watch);
  set_timeout (watch, CANCEL_TIMEOUT_S);
}

static void
on_signal (int number, gpointer user_data)
{
  InfJobWatch *watch = user_data;

  if (watch->signal)
    {
      end_wait (watch, g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED,
                                            "interrupted before the job ended"));
      return;
    }
  watch->signal = number;
  if (!(watch->flags & INF_JOB_WATCH_CANCEL))
    {
      end_wait (watch, NULL);
      return;
    }
  prepare_message (watch);
  inf_terminal_message ("Cancelling the job. Press Ctrl+C again to exit without waiting.");
  set_timeout (watch, CANCEL_TIMEOUT_S);
  send_cancel (watch);
}

/**
 * inf_job_watch_new:
 *
 * Creates a watch without a job. It handles SIGINT, SIGTERM and SIGHUP from now on, unless they are
 * ignored.
 *
 * Returns: (transfer full) (nullable): the watch
 */
InfJobWatch *
inf_job_watch_new (InfJobWatchFlags flags, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  InfDBusNode1 *node = jobs ? inf_client_get_node (inf_daemon_connection_open (NULL), error) : NULL;
  InfJobWatch *watch;

  if (!node)
    return NULL;
  watch = g_new0 (InfJobWatch, 1);
  watch->jobs = g_object_ref (jobs);
  watch->node = g_object_ref (node);
  watch->flags = flags;
  watch->error_tail = g_string_new ("\n");
  watch->cancellable = g_cancellable_new ();
  if (flags & INF_JOB_WATCH_PROGRESS)
    {
      watch->status = inf_job_status_new ();
      watch->progress = inf_progress_new_delayed ();
    }
  if (watch->status && inf_terminal_is_stderr ())
    watch->redraw_source = g_timeout_add_seconds (1, on_redraw, watch);
  if (flags & INF_JOB_WATCH_STREAMS)
    {
      watch->output = inf_log_output_new_for_data (
          flags & INF_JOB_WATCH_LOG_TO_MESSAGES ? STDERR_FILENO : STDOUT_FILENO);
      watch->errors = inf_log_output_new_for_data (STDERR_FILENO);
    }
  else if (flags & INF_JOB_WATCH_LOG)
    watch->output = inf_log_output_new (STDOUT_FILENO);
  watch->handlers[0] = g_signal_connect (jobs, "job-changed", G_CALLBACK (on_job_changed), watch);
  watch->handlers[1] = g_signal_connect (jobs, "log-appended", G_CALLBACK (on_log_appended), watch);
  g_signal_connect (node, "notify::state", G_CALLBACK (on_node_state), watch);
  watch->closed_handler
      = g_signal_connect (inf_client_get_connection (inf_daemon_connection_open (NULL)), "closed",
                          G_CALLBACK (on_closed), watch);
  watch->trap = inf_signal_trap_new (TRUE, on_signal, watch);
  /* SIGPIPE would kill this process before it could cancel the job. See handle_write_error(). */
  signal (SIGPIPE, SIG_IGN);
  return watch;
}

void
inf_job_watch_free (InfJobWatch *watch)
{
  g_signal_handler_disconnect (watch->jobs, watch->handlers[0]);
  g_signal_handler_disconnect (watch->jobs, watch->handlers[1]);
  g_signal_handler_disconnect (inf_client_get_connection (inf_daemon_connection_open (NULL)),
                               watch->closed_handler);
  g_signal_handlers_disconnect_by_data (watch->node, watch);
  inf_signal_trap_free (watch->trap);
  g_clear_handle_id (&watch->timeout_source, g_source_remove);
  g_clear_handle_id (&watch->redraw_source, g_source_remove);
  g_clear_handle_id (&watch->read_source, g_source_remove);
  watch->is_over = TRUE;
  g_cancellable_cancel (watch->cancellable);
  while (watch->n_pending)
    g_main_context_iteration (NULL, TRUE);

  g_clear_pointer (&watch->status, inf_job_status_free);
  g_clear_pointer (&watch->progress, inf_progress_free);
  g_clear_pointer (&watch->reader, inf_log_reader_free);
  g_clear_pointer (&watch->output, inf_log_output_free);
  g_clear_pointer (&watch->errors, inf_log_output_free);
  g_clear_pointer (&watch->plan, inf_record_unref);
  g_clear_pointer (&watch->job, inf_record_unref);
  g_clear_object (&watch->cancellable);
  g_clear_object (&watch->jobs);
  g_clear_object (&watch->node);
  g_clear_error (&watch->error);
  g_string_free (watch->error_tail, TRUE);
  g_free (watch->id);
  g_free (watch);
}

static void
on_submitted (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobWatch *watch = user_data;
  GError *error = NULL;
  g_autoptr (GVariant) reply
      = g_dbus_proxy_call_with_unix_fd_list_finish (G_DBUS_PROXY (source), NULL, result, &error);

  watch->n_pending--;
  if (!reply)
    {
      end_wait (watch, error);
      return;
    }
  g_variant_get_child (reply, 0, "s", &watch->id);
}

static void
on_copy_progress (InfDBusCopies1 *copies, const char *id, guint64 done_bytes, guint64 total_bytes,
                  gpointer user_data)
{
  InfJobWatch *watch = user_data;

  if (watch->progress && !watch->signal)
    inf_copy_call_show_progress (watch->progress, "Preparing files", done_bytes, total_bytes);
}

/* Calls Submit without a timeout, because infinityd copies the input files before it replies. */
static gboolean
send_submission (InfJobWatch *watch, const InfJobSpec *spec, InfRunInput *input, GError **error)
{
  g_autoptr (GUnixFDList) fds = input ? g_unix_fd_list_new () : NULL;
  int fd_index = input ? g_unix_fd_list_append (fds, inf_run_input_get_fd (input), error) : 0;

  if (fd_index < 0)
    return FALSE;
  watch->n_pending++;
  g_dbus_proxy_call_with_unix_fd_list (
      G_DBUS_PROXY (watch->jobs), input ? "SubmitWithInput" : "Submit",
      input ? g_variant_new ("(@a{sv}hbs)", inf_job_spec_to_dictionary (spec), fd_index,
                             !inf_run_input_is_typed (input), INF_COPY_ID)
            : g_variant_new ("(@a{sv}s)", inf_job_spec_to_dictionary (spec), INF_COPY_ID),
      G_DBUS_CALL_FLAGS_NONE, G_MAXINT, fds, watch->cancellable, on_submitted, watch);
  return TRUE;
}

static gboolean
report_error (InfJobWatch *watch, GError **error)
{
  /* With --quiet and no error, no message follows, so do not add a newline to the program's
   * output. */
  if (watch->status || watch->error || watch->has_banners)
    prepare_message (watch);
  if (!watch->error)
    return TRUE;
  /* The reader of our output has gone, and the job needs no more cleanup. Die from SIGPIPE like
   * any program in a pipeline. */
  if (g_error_matches (watch->error, G_FILE_ERROR, G_FILE_ERROR_PIPE))
    {
      signal (SIGPIPE, SIG_DFL);
      raise (SIGPIPE);
    }
  g_propagate_error (error, g_steal_pointer (&watch->error));
  return FALSE;
}

/**
 * inf_job_watch_submit:
 * @watch: a watch without a job
 * @spec: the specification for Jobs1.Submit
 * @plan: (nullable): the plan to print when the program starts
 * @input: (nullable): the program's standard input
 *
 * Submits a job and starts watching it. A signal during the call cancels the copying of the inputs,
 * or the job as soon as it has an id.
 */
gboolean
inf_job_watch_submit (InfJobWatch *watch, const InfJobSpec *spec, const InfPlanView *plan,
                      InfRunInput *input, GError **error)
{
  InfDBusCopies1 *copies = inf_client_get_copies (inf_daemon_connection_open (error), error);
  gboolean is_copy_cancelled = FALSE;

  if (!copies || !send_submission (watch, spec, input, error))
    return FALSE;
  watch->plan = plan ? inf_record_copy (&inf_plan_view_type, plan) : NULL;
  gulong handler = g_signal_connect (copies, "progress", G_CALLBACK (on_copy_progress), watch);
  while (!watch->id && !watch->is_over)
    {
      if (watch->signal && !is_copy_cancelled)
        inf_dbus_copies1_call_cancel (copies, INF_COPY_ID, NULL, NULL, NULL);
      is_copy_cancelled = watch->signal != 0;
      g_main_context_iteration (NULL, TRUE);
    }
  g_signal_handler_disconnect (copies, handler);
  if (!watch->id)
    {
      if (!watch->error)
        watch->error = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED,
                                            "interrupted before infinityd accepted the job");
      return report_error (watch, error);
    }
  return inf_job_watch_attach (watch, watch->id, error);
}

/**
 * inf_job_watch_attach:
 * @job: a job name or id prefix
 * @error: %INF_ERROR_NOT_FOUND
 *
 * Starts watching an existing job.
 */
gboolean
inf_job_watch_attach (InfJobWatch *watch, const char *job, GError **error)
{
  g_autoptr (InfJobView) info = inf_client_fetch_job (watch->jobs, job, error);

  if (!info)
    return FALSE;
  inf_set_string (&watch->id, g_strdup (info->id));
  if (watch->signal)
    send_cancel (watch);
  prepare_message (watch);
  if (watch->flags & INF_JOB_WATCH_CANCEL)
    inf_job_report_skipped (info);
  if (watch->flags & INF_JOB_WATCH_SOFTWARE && info->has_software)
    inf_job_report_software_warnings (&info->software);
  if (watch->output)
    watch->reader = inf_log_reader_new (watch->jobs, watch->id);
  /* No D-Bus signal announces the output that was written before this client connected. */
  read_log (watch);
  take_job (watch, info);
  return TRUE;
}

/* See inf_log_reader_set_tail(). @watch must have a job, and print its log. */
void
inf_job_watch_set_tail (InfJobWatch *watch, int n_lines)
{
  inf_log_reader_set_tail (watch->reader, n_lines);
}

/**
 * inf_job_watch_wait:
 * @watch: a watch that has a job
 * @error: %INF_ERROR_UNREACHABLE if infinityd exited, %INF_ERROR_TIMED_OUT if a cancelled job did
 *   not end, %INF_ERROR_CANCELLED after a second signal, or the error of a call
 *
 * Returns: (transfer full) (nullable): the job in its last known state, which is final unless a
 *   signal ended the wait (see inf_job_watch_get_signal())
 */
InfJobView *
inf_job_watch_wait (InfJobWatch *watch, GError **error)
{
  show_progress (watch);
  while (!watch->is_over)
    g_main_context_iteration (NULL, TRUE);
  if (watch->progress)
    inf_progress_hide (watch->progress);
  /* A job script can continue after a failed step. Then only the banners report that failure. */
  if (watch->has_banners && !watch->status && !watch->error && watch->job->state == INF_JOB_DONE)
    report_banners (watch);
  if (watch->output && watch->is_drained && !watch->error)
    inf_log_output_finish (watch->output, &watch->error);
  if (watch->errors && watch->is_drained && !watch->error)
    inf_log_output_finish (watch->errors, &watch->error);
  return report_error (watch, error) ? inf_record_ref (watch->job) : NULL;
}

/* Returns: (transfer none): the end of the program's error output that the watch has printed. A
 *   newline precedes each complete line */
const char *
inf_job_watch_get_errors (InfJobWatch *watch)
{
  return watch->error_tail->str;
}

/**
 * inf_job_watch_get_signal:
 *
 * Returns: the first signal received, or 0
 */
int
inf_job_watch_get_signal (InfJobWatch *watch)
{
  return watch->signal;
}
