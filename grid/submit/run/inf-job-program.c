#include "grid/submit/run/inf-job-program.h"

#include "common/inf-error.h"
#include "grid/lease/inf-spool-frame.h"
#include "grid/runtime/mpi/inf-mpiexec-output.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/net/inf-job-net.h"
#include "grid/submit/job/inf-retry-policy.h"
#include "grid/submit/plan/inf-job-planner.h"
#include "grid/submit/run/inf-job-launcher.h"
#include "grid/submit/stage/inf-software-repair.h"
#include "grid/submit/task/inf-batch-report.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#define LINES_INTERVAL_MS 50

typedef struct _Stop Stop;

struct _InfJobProgram
{
  GObject parent;

  InfLeaseClients *hosts;
  InfRunDriver *driver;
  InfJob *job;
  InfRun *run;
  InfJobStreams *streams;
  InfJobLog *log;      /* that of @streams, or NULL */
  InfStepTable *steps; /* likewise */

  /* The latest progress, summary and answer texts; NULL once the job has them. */
  char *step;
  char *summary;
  char *answer;
  double fraction;
  gboolean has_new_steps;
  guint lines_timer;

  InfJobLauncher *launcher;
  InfJobNetMember *net_member;
  gboolean is_running;
  gboolean is_stopping;
  Stop *stop;               /* NULL unless a stop is in progress */
  guint n_terminating;      /* hosts that have not yet replied to a terminate request */
  gboolean has_lost_daemon; /* mpiexec reported that it lost a host */
};

G_DEFINE_FINAL_TYPE (InfJobProgram, inf_job_program, G_TYPE_OBJECT)

static void
inf_job_program_finalize (GObject *object)
{
  InfJobProgram *self = INF_JOB_PROGRAM (object);

  g_clear_handle_id (&self->lines_timer, g_source_remove);
  g_free (self->step);
  g_free (self->summary);
  g_free (self->answer);
  g_object_unref (self->streams);
  g_object_unref (self->hosts);
  G_OBJECT_CLASS (inf_job_program_parent_class)->finalize (object);
}

static void
inf_job_program_class_init (InfJobProgramClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_program_finalize;
}

static void
inf_job_program_init (InfJobProgram *self)
{
}

/* Returns: (transfer none) (nullable): this node in the network of the current attempt */
InfJobNetMember *
inf_job_program_get_net_member (InfJobProgram *self)
{
  return self->net_member;
}

/* Passes the pending report lines to the job. */
static void
flush_lines (InfJobProgram *self)
{
  g_autofree char *step = g_steal_pointer (&self->step);
  g_autofree char *summary = g_steal_pointer (&self->summary);
  g_autofree char *answer = g_steal_pointer (&self->answer);
  InfStepCounts counts = self->run->program.workflow;

  g_clear_handle_id (&self->lines_timer, g_source_remove);
  if (self->has_new_steps)
    {
      counts = inf_step_table_summarize (self->steps);
      inf_set_string (&step, inf_step_counts_describe (&counts, 0));
      /* Tools submit their steps as they go, so the counts give no fraction. */
      self->fraction = -1;
      self->has_new_steps = FALSE;
    }
  if (step || summary || answer)
    inf_run_driver_handle (self->driver, &(InfJobEvent){ .type = INF_JOB_EVENT_REPORTED,
                                                         .report = { step, self->fraction, summary,
                                                                     answer, counts } });
}

static void
on_lines_timer (gpointer user_data)
{
  g_autoptr (InfJobProgram) self = g_object_ref (user_data);

  flush_lines (self);
}

/* A program may print millions of report lines. Only the last one of each kind in an interval is
 * passed to the job. */
static void
on_line (InfJobStreams *streams, const InfProgressLine *line, InfJobProgram *self)
{
  switch (line->kind)
    {
    case INF_PROGRESS_FRACTION:
      inf_set_string (&self->step, g_strdup (line->text));
      self->fraction = line->fraction;
      break;
    case INF_PROGRESS_SUMMARY:
      inf_set_string (&self->summary, g_strdup (line->text));
      break;
    case INF_PROGRESS_ANSWER:
      inf_set_string (&self->answer, g_strdup (line->text));
      break;
    case INF_PROGRESS_STEP:
      if (!self->steps)
        return;
      inf_step_table_add_report (self->steps, line->text);
      self->has_new_steps = TRUE;
      break;
    case INF_PROGRESS_PLAIN:
      g_assert_not_reached ();
    }
  if (self->lines_timer == 0)
    self->lines_timer = g_timeout_add_once (LINES_INTERVAL_MS, on_lines_timer, self);
}

/* Returns: (transfer full): the program. Call inf_job_program_reset() before releasing it */
InfJobProgram *
inf_job_program_new (InfLeaseClients *hosts, InfJobStreams *streams)
{
  InfJobProgram *self = g_object_new (INF_TYPE_JOB_PROGRAM, NULL);

  self->hosts = g_object_ref (hosts);
  self->driver = hosts->driver;
  self->job = hosts->driver->job;
  self->run = hosts->driver->run;
  self->streams = g_object_ref (streams);
  self->log = streams->log;
  self->steps = streams->steps;
  return self;
}

static void
mark_log_truncated (InfJobProgram *self)
{
  if (self->streams->log_state->is_truncated)
    return;
  self->streams->log_state->is_truncated = TRUE;
  inf_run_driver_save (self->driver, NULL);
}

static void
on_output_lost (InfJobLauncher *launcher, InfJobProgram *self)
{
  if (self->log)
    inf_job_log_begin_gap (self->log);
  mark_log_truncated (self);
}

static void
on_event (InfJobLauncher *launcher, const InfJobEvent *event, InfJobProgram *self)
{
  if (!self->is_stopping)
    inf_lease_clients_report (self->hosts, event);
}

static void
on_output (InfJobLauncher *launcher, GBytes *data, gboolean is_error, gpointer user_data)
{
  InfJobProgram *self = user_data;

  /* mpiexec blames firewalls or the network when its daemons are stopped, by this node or by a
   * host. Drop that, because the job reports the real cause. */
  if (is_error && (self->has_lost_daemon || inf_job_launcher_has_lost_host (launcher)))
    return;
  gsize size_bytes;
  const char *text = g_bytes_get_data (data, &size_bytes);
  gssize loss = is_error ? inf_epilogue_find_lost_daemon (text, size_bytes) : -1;
  /* A stop also provokes other messages from mpiexec, which all begin with a line of dashes. */
  const char *rule = is_error && self->is_stopping
                         ? g_strstr_len (text, (gssize)size_bytes, INF_MPIEXEC_FRAME "\n")
                         : NULL;
  if (rule)
    loss = rule - text;
  g_autoptr (GBytes) shown = loss < 0 ? g_bytes_ref (data) : g_bytes_new (text, (gsize)loss);
  self->has_lost_daemon |= loss >= 0;
  /* The log of a batch has only the records of its task runner. */
  if (self->log && loss != 0 && is_error && inf_run_is_batch (self->run))
    inf_job_log_scan_errors (self->log, shown);
  else if (self->log && loss != 0)
    inf_job_log_add (self->log, shown, is_error);
  if (self->log && loss >= 0 && !self->is_stopping)
    inf_job_log_get_epilogue (self->log)->has_lost_daemon = TRUE;
  if (!self->log || inf_job_log_is_truncated (self->log))
    mark_log_truncated (self);
  inf_job_streams_notify_log (self->streams);
}

static void
on_timed (InfJobLauncher *launcher, const InfSpoolFrame *frame, InfJobProgram *self)
{
  guint64 time_us;

  if (!self->log || frame->size_bytes < sizeof time_us)
    return;
  InfEpilogue *epilogue = inf_job_log_get_epilogue (self->log);
  memcpy (&time_us, frame->data, sizeof time_us);
  time_us = GUINT64_FROM_BE (time_us);
  if (frame->type == INF_SPOOL_TIME)
    inf_epilogue_set_time (epilogue, time_us);
  else
    inf_epilogue_set_last_file (epilogue, (const char *)frame->data + sizeof time_us,
                                frame->size_bytes - sizeof time_us, time_us);
}

/* A standby would use the DHT in its own name. The run is given up, so that the program's reaction
 * to the refusal cannot become its result. */
static void
on_dht_refused (gpointer program)
{
  InfJobProgram *self = program;

  inf_run_driver_reply_later (self->driver, INF_JOB_EVENT_NEEDS_SUBMITTER, NULL, NULL);
}

/**
 * inf_job_program_prepare:
 * @software: (nullable): the job's environment
 * @needs_mpi: whether even a single process may load MPI
 *
 * Joins the job's network, on which this node serves the DHT and standard input.
 */
void
inf_job_program_prepare (InfJobProgram *self, InfSoftware *software, gboolean needs_mpi)
{
  g_autoptr (GPtrArray) participants = inf_lease_clients_list_participants (self->hosts);
  g_autoptr (GError) error = NULL;

  if (self->steps)
    inf_step_table_begin_attempt (self->steps);
  g_signal_connect_object (self->streams, "line", G_CALLBACK (on_line), self, 0);
  self->launcher = inf_job_launcher_new (self->driver, software, needs_mpi);
  g_signal_connect_object (self->launcher, "output", G_CALLBACK (on_output), self, 0);
  g_signal_connect_object (self->launcher, "timed", G_CALLBACK (on_timed), self, 0);
  g_signal_connect_object (self->launcher, "output-lost", G_CALLBACK (on_output_lost), self, 0);
  g_signal_connect_object (self->launcher, "event", G_CALLBACK (on_event), self, 0);
  if (self->run->is_foreign)
    return;
  self->net_member = inf_job_net_join (self->driver->context->net, self->run->public_id,
                                       INF_SANDBOX_SUBMITTER_INDEX, participants, NULL, &error);
  if (error)
    g_warning ("job %s: %s", self->job->name, error->message);
  else if (inf_job_context_is_guest (self->driver->context))
    inf_job_net_member_refuse_dht (self->net_member, on_dht_refused, self);
}

/* Returns the name of the host whose rank failed, or NULL if unknown. If mpiexec did not name
 * the host, it is derived from the rank number, because ranks fill the hosts in order. That is
 * done only if the job uses all of its slots. With free slots, ranks may be placed differently,
 * and spawned processes have their own rank numbers. */
static const char *
find_failed_host (InfRun *run, const InfEpilogue *epilogue)
{
  const InfJobSpec *spec = run->job->spec;
  GPtrArray *hosts = run->hosts;
  const char *name = NULL;
  guint capacity = 0;

  /* A job script may have failed by itself. */
  if (spec->is_script && !epilogue->has_rank)
    return NULL;
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      g_autofree char *address = inf_sandbox_address_text (host->index);

      capacity += inf_job_spec_fit_ranks (spec, host->slots);
      if (hosts->len == 1 || g_strcmp0 (epilogue->node, address) == 0
          || g_strcmp0 (epilogue->node, host->name) == 0
          || (i == 0 && g_strcmp0 (epilogue->node, INF_STEP_FIRST_HOST_ALIAS) == 0))
        return host->name;
      if (!name && epilogue->has_rank && epilogue->rank < capacity)
        name = host->name;
    }
  return !spec->is_script && (spec->all_slots || capacity == inf_job_spec_count_ranks (spec))
             ? name
             : NULL;
}

/* A batch exits with status 0 even if its tasks have failed. */
static gboolean
has_failed (InfJobProgram *self, int wait_status)
{
  g_auto (InfBatchReport) tasks = { 0 };

  if (inf_run_is_batch (self->run))
    inf_batch_report_update (&tasks, &self->run->batch, self->streams->log_state->path);
  return wait_status != 0 || tasks.n_failed > 0;
}

static void
report_exit (InfJobProgram *self, int wait_status)
{
  const InfEpilogue *epilogue
      = self->log ? inf_job_log_get_epilogue (self->log) : &(InfEpilogue){ 0 };
  g_autoptr (InfCause) because
      = inf_epilogue_explain (epilogue, WEXITSTATUS (wait_status),
                              find_failed_host (self->run, epilogue), self->run->hosts->len > 1);
  const InfMissingMessages *reports = self->log ? inf_job_log_get_missing (self->log) : NULL;
  gboolean may_be_cause = reports && (reports->n_items > 0 || reports->needs_internet)
                          && has_failed (self, wait_status);
  g_auto (GStrv) missing = reports ? inf_missing_messages_list (reports, !may_be_cause) : NULL;
  InfJobEvent event = {
    .type = INF_JOB_EVENT_PROGRAM_EXITED,
    .exit.wait_status = wait_status,
    .because = because,
    .exit.error_line = inf_epilogue_get_error_line (epilogue, WEXITSTATUS (wait_status)),
    .exit.last_file = inf_epilogue_get_last_file (epilogue),
    .exit.is_missing_old
    = missing && !inf_epilogue_blames_missing (epilogue, WEXITSTATUS (wait_status)),
    .exit.missing = (const char *const *)missing,
    .exit.is_aborted = epilogue->is_aborted,
  };

  /* Typed input counts only once there was some. A retry without it could give a wrong result. */
  if (self->streams->in && inf_job_stdin_is_consumed (self->streams->in))
    inf_job_note_read_stdin (self->job);
  if (inf_run_uses_leases (self->run) && !self->driver->is_suspended
      && inf_retry_policy_wants_other_host (self->run, wait_status))
    {
      const char *host = find_failed_host (self->run, epilogue)
                             ?: ((InfJobHost *)self->run->hosts->pdata[0])->name;

      if (inf_job_planner_fits_without (self->driver->context, self->job->spec, self->job->findings,
                                        host))
        event.exit.unfit_host = host;
    }
  flush_lines (self);
  if (self->steps && self->launcher)
    inf_step_table_end_attempt (self->steps);
  inf_lease_clients_report_end (self->hosts);
  if (may_be_cause && reports->needs_internet && !self->job->spec->internet)
    inf_misses_suggest (&self->run->misses, INF_REMEDY_REQUEST_INTERNET);
  if (reports && reports->needs_workflow && !inf_run_is_batch (self->run))
    inf_misses_suggest (&self->run->misses, INF_REMEDY_WORKFLOW);
  if (missing && self->run->state <= INF_JOB_RUNNING
      && !inf_job_context_is_guest (self->driver->context))
    inf_software_repair_learn (self->driver->context, self->run, event.exit.missing);
  inf_run_driver_handle (self->driver, &event);
}

/* The state of stopping the program. Replies from the launcher and from the
 * hosts arrive in any order, possibly after the run has ended. Each pending reply
 * holds a reference. */
struct _Stop
{
  InfJobProgram *program;
  guint pending;
  int wait_status;
};

static void
stop_clear (gpointer data)
{
  Stop *stop = data;

  g_object_unref (stop->program);
}

static Stop *
stop_new (InfJobProgram *self)
{
  Stop *stop = g_rc_box_new0 (Stop);

  stop->program = g_object_ref (self);
  stop->wait_status = SIGTERM;
  return stop;
}

static void
stop_unref (Stop *stop)
{
  g_rc_box_release_full (stop, stop_clear);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Stop, stop_unref)

static Stop *
stop_add_pending (Stop *stop)
{
  stop->pending++;
  return g_rc_box_acquire (stop);
}

static void
stop_reply_received (Stop *stop)
{
  g_autoptr (Stop) self_ref = g_rc_box_acquire (stop);

  if (--stop->pending > 0 || stop->program->stop != stop)
    return;
  g_clear_pointer (&stop->program->stop, stop_unref);
  report_exit (stop->program, stop->wait_status);
}

static void
on_program_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobProgram) self = user_data;
  g_autoptr (GError) error = NULL;
  int wait_status = SIGKILL;
  gboolean ran
      = inf_job_launcher_run_finish (INF_JOB_LAUNCHER (source), result, &wait_status, &error);

  if (self->launcher != INF_JOB_LAUNCHER (source))
    return;
  self->is_running = FALSE;
  if (self->log)
    {
      inf_job_log_end_output (self->log);
      if (inf_job_log_is_truncated (self->log))
        mark_log_truncated (self);
      self->has_lost_daemon |= inf_job_log_get_epilogue (self->log)->has_lost_daemon;
    }
  /* mpiexec 5.0 exits with status 0 when it loses a host. */
  if (ran && wait_status == 0
      && (self->has_lost_daemon || inf_job_launcher_has_lost_host (self->launcher)))
    wait_status = W_EXITCODE (1, 0);
  if (self->stop)
    {
      self->stop->wait_status = wait_status;
      stop_reply_received (self->stop);
    }
  else if (ran)
    report_exit (self, wait_status);
  else
    inf_run_driver_reply (self->driver, INF_JOB_EVENT_LAUNCH_FAILED, NULL, error);
}

/* Opens the standard input of rank 0. It is not sent through mpiexec, which reads ahead without
 * limit and fails if the program exits meanwhile. The input does not survive a restart of this
 * node. */
static gboolean
open_stdin (InfJobProgram *self, GError **error)
{
  if (!self->streams->in && !inf_job_needs_stdin (self->job))
    return TRUE;
  if (!self->streams->in)
    return inf_error_set (
        error, INF_ERROR_FAILED,
        "the job's standard input was lost when this node restarted; submit the job again");
  if (!self->net_member)
    return inf_error_set (error, INF_ERROR_FAILED,
                          "cannot send standard input: the job network is not available");
  int fd = inf_job_stdin_open (self->streams->in, error);
  if (fd >= 0)
    inf_job_net_member_offer_stdin (self->net_member, fd);
  return fd >= 0;
}

void
inf_job_program_launch (InfJobProgram *self)
{
  GPtrArray *hosts = self->run->hosts;
  g_autoptr (GPtrArray) clients = g_ptr_array_new ();
  g_autoptr (GError) error = NULL;

  if (!open_stdin (self, &error))
    {
      inf_run_driver_reply (self->driver, INF_JOB_EVENT_LAUNCH_FAILED, NULL, error);
      return;
    }
  for (guint i = 0; i < hosts->len; i++)
    g_ptr_array_add (clients, inf_lease_clients_get_client (self->hosts, hosts->pdata[i]));
  if (self->log)
    inf_job_log_begin_attempt (self->log);
  /* A program that starts over prints the lost output again. */
  if (self->log && !inf_job_spec_resumes (self->job->spec))
    self->streams->log_state->is_truncated = inf_job_log_is_truncated (self->log);
  self->streams->log_state->start_bytes = inf_job_streams_get_log_size_bytes (self->streams);
  self->is_running = TRUE;
  inf_job_launcher_run_async (self->launcher, clients, self->streams->in != NULL, on_program_ended,
                              g_object_ref (self));
}

/* Follows a prepaid program that was launched before this node restarted. */
void
inf_job_program_attach (InfJobProgram *self)
{
  GPtrArray *hosts = self->run->hosts;
  g_autoptr (GPtrArray) clients = g_ptr_array_new ();

  for (guint i = 0; i < hosts->len; i++)
    g_ptr_array_add (clients, inf_lease_clients_need_client (self->hosts, hosts->pdata[i]));
  if (g_ptr_array_find (clients, NULL, NULL))
    {
      inf_run_driver_handle (self->driver,
                             &(InfJobEvent){ .type = INF_JOB_EVENT_NODE_FAILED,
                                             .because = &(InfCause){ INF_CAUSE_LEASE_LOST } });
      return;
    }
  inf_job_program_prepare (self, NULL, FALSE);
  if (self->log)
    inf_job_log_replay_from (self->log, self->streams->log_state->start_bytes);
  /* The host sends this attempt's output again. */
  if (self->log && (self->run->attempt == 1 || !inf_job_spec_resumes (self->job->spec)))
    self->streams->log_state->is_truncated = inf_job_log_is_truncated (self->log);
  self->is_running = TRUE;
  inf_job_launcher_attach_async (self->launcher, clients, on_program_ended, g_object_ref (self));
}

static void
on_terminated (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobProgram) self = user_data;
  g_autoptr (GError) error = NULL;

  /* If the request failed, there is nothing to wait for on that host. */
  if (!inf_lease_client_call_finish (INF_LEASE_CLIENT (source), result, &error))
    g_debug ("%s", error->message);
  /* When the run has ended, the requests are cancelled, and the reset has cleared their count. */
  if (self->n_terminating > 0 && --self->n_terminating == 0)
    inf_run_driver_reply (self->driver, INF_JOB_EVENT_TERMINATED, NULL, NULL);
}

/**
 * inf_job_program_terminate:
 *
 * Sends SIGTERM to the program on the hosts of @action.
 */
void
inf_job_program_terminate (InfJobProgram *self, const InfJobAction *action)
{
  gboolean has_lost_host = FALSE;

  for (guint i = 0; i < self->run->hosts->len; i++)
    has_lost_host |= ((InfJobHost *)self->run->hosts->pdata[i])->contact != INF_JOB_CONTACT_OK;
  self->n_terminating = action->hosts->len;
  for (guint i = 0; i < action->hosts->len; i++)
    inf_lease_client_terminate_async (
        inf_lease_clients_get_client (self->hosts, action->hosts->pdata[i]), has_lost_host,
        self->driver->cancellable, on_terminated, g_object_ref (self));
}

static void
on_host_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Stop) stop = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_lease_client_call_finish (INF_LEASE_CLIENT (source), result, &error))
    g_debug ("%s", error->message);
  stop_reply_received (stop);
}

/* Reports the exit from the main loop, even if there is nothing else to wait for. */
static void
complete_stop_later (gpointer user_data)
{
  g_autoptr (Stop) stop = user_data;

  stop_reply_received (stop);
}

/**
 * inf_job_program_stop:
 *
 * Kills the program on every host. Reports %INF_JOB_EVENT_PROGRAM_EXITED
 * when all of them have replied.
 */
void
inf_job_program_stop (InfJobProgram *self)
{
  GPtrArray *hosts = self->run->hosts;

  if (self->stop)
    return; /* the stop in progress will report the exit */
  Stop *stop = self->stop = stop_new (self);
  self->is_stopping = TRUE;
  stop->pending = self->is_running ? 1 : 0;
  if (self->launcher)
    inf_job_launcher_stop (self->launcher);
  g_idle_add_once (complete_stop_later, stop_add_pending (stop));
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      if (host->contact != INF_JOB_CONTACT_OK || host->lease != INF_JOB_LEASE_HELD)
        continue;
      InfLeaseClient *client = inf_lease_clients_need_client (self->hosts, host);
      if (client && inf_lease_client_get_lease (client))
        inf_lease_client_stop_async (client, "the job was stopped", 0, on_host_stopped,
                                     stop_add_pending (stop));
    }
}

/**
 * inf_job_program_reset:
 *
 * Stops following the hosts and leaves the job's network at the end of a run. Late replies
 * to a stop request are ignored.
 */
void
inf_job_program_reset (InfJobProgram *self)
{
  g_clear_handle_id (&self->lines_timer, g_source_remove);
  g_clear_pointer (&self->stop, stop_unref);
  g_clear_pointer (&self->net_member, inf_job_net_member_leave);
  self->n_terminating = 0;
  if (!self->launcher)
    return;

  if (self->steps)
    inf_step_table_end_attempt (self->steps);
  g_signal_handlers_disconnect_by_data (self->streams, self);
  g_signal_handlers_disconnect_by_data (self->launcher, self);
  inf_job_launcher_detach (self->launcher);
  g_clear_object (&self->launcher);
}
