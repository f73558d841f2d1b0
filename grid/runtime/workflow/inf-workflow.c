#include "grid/runtime/workflow/inf-workflow.h"

#include "grid/runtime/slurm/inf-rank-placement.h"
#include "grid/runtime/slurm/inf-script-process.h"
#include "grid/runtime/slurm/inf-script-runner.h"
#include "grid/runtime/slurm/inf-script-timer.h"
#include "grid/runtime/slurm/inf-step-gpus.h"
#include "grid/runtime/slurm/inf-step-request.h"
#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-server.h"
#include "grid/runtime/step/inf-step-slots.h"
#include "grid/runtime/step/inf-step-socket.h"
#include "grid/runtime/workflow/inf-workflow-query.h"
#include "grid/runtime/workflow/inf-workflow-report.h"
#include "grid/runtime/workflow/inf-workflow-step.h"

#include <assert.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* The queue process of a workflow. It runs the command, serves the Slurm commands, and starts the
 * steps. Its peers send and receive each message at once, so it blocks only while a host is
 * unreachable. */

#define MAX_CONNECTIONS 4096
/* The rest stays free for the Slurm commands that the steps call. */
#define MAX_CONNECTIONS_TO_START (MAX_CONNECTIONS / 2)
#define REPORT_INTERVAL_US 1000000
/* There is no event when the command's own srun frees its slots, or a lost step times out. */
#define RETRY_MS 20
/* If a step's connection ends because its host is lost, the job is stopped within this time. */
#define LOST_TIMEOUT_US 120000000

/* The first elements of `fds`. */
enum
{
  SIGNALS,
  LISTENER,
  TIMER,
  FIRST_CONNECTION
};

/* Either a running step, or a Slurm command that has not sent its request yet. */
typedef struct
{
  InfQueuedStep *step; /* NULL for a Slurm command */
  int slots_fd;        /* holds the step's slots */
  unsigned n_slots;
  long long lost_us; /* when the connection broke, or 0 */
} Connection;

static InfStepHosts hosts;
/* These two arrays have the same indices. */
static struct pollfd fds[MAX_CONNECTIONS];
static Connection connections[MAX_CONNECTIONS];
static unsigned n_fds = FIRST_CONNECTION;
static unsigned n_lost;       /* connections to steps */
static unsigned n_idle_slots; /* that no step uses; the command's own srun may */
static bool waits_for_srun;   /* whether a step lacks slots that the command's srun has */
static bool is_in_grace;
static bool is_watched;    /* whether any step was queried, cancelled or waited for */
static pid_t command;      /* 0 after it has exited, or if it ran in an earlier attempt */
static int command_status; /* 0 until it has exited */

static InfQueuedState
choose_end_state (const InfQueuedStep *step, const InfStepResult *result)
{
  if (step->is_cancelled)
    return INF_QUEUED_CANCELLED;
  if (result->has_timed_out)
    return INF_QUEUED_TIMEOUT;
  return result->status == 0 ? INF_QUEUED_COMPLETED : INF_QUEUED_FAILED;
}

static void
print_failure (const InfQueuedStep *step, const char *lines)
{
  bool has_lines = *lines != '\0';
  bool lacks_newline = has_lines && lines[strlen (lines) - 1] != '\n';

  fprintf (stderr, "Step %s (%s) failed with status %d on %s%s\n%s%s",
           inf_workflow_query_format_id (step), step->submission->options.name, step->status,
           step->nodes ? step->nodes : hosts.items[0].name, has_lines ? ":" : ".", lines,
           lacks_newline ? "\n" : "");
}

/* Steps share their folder, so the newest file may be that of a step that ran beside @step. */
static bool
has_run_alone (const InfQueuedStep *step)
{
  const InfQueueTotals *totals = inf_workflow_queue_get_totals ();

  for (unsigned i = 0; i < totals->n_steps; i++)
    {
      const InfQueuedStep *other = inf_workflow_queue_get (totals->first_id + i);

      if (other == step)
        continue;
      if (other->state == INF_QUEUED_RUNNING || other->start_us + other->run_us > step->start_us)
        return false;
    }
  return true;
}

static void
end_step (InfQueuedStep *step, const InfStepResult *result)
{
  const char *lines = result->last_lines;
  InfQueuedState state = choose_end_state (step, result);

  if (step->is_requeued && !step->is_cancelled)
    {
      inf_workflow_queue_mark_pending (step);
      return;
    }
  step->status = result->status;
  step->signal = result->signal;
  if (step->status == 0 && result->has_timed_out)
    step->status = EXIT_FAILURE;
  if (inf_queued_state_is_failure (state))
    {
      InfStepEnding ending = result->ending;

      if (*ending.file && !has_run_alone (step))
        *ending.file = '\0';
      print_failure (step, lines);
      inf_workflow_report_keep_errors (step, lines, &ending);
    }
  /* A shell continues after a missing command. The submitter looks for its message in the log. */
  else if (strstr (lines, ": command not found") || strstr (lines, ": not found"))
    fprintf (stderr, "Step %s (%s) did not find a command:\n%s\n",
             inf_workflow_query_format_id (step), step->submission->options.name, lines);
  if (state == INF_QUEUED_COMPLETED)
    step->error_lines = inf_step_need (strndup (result->last_output, sizeof result->last_output));
  inf_workflow_queue_mark_ended (step, state);
}

/* Returns its index. */
static unsigned
add_connection (int fd, Connection connection)
{
  unsigned index = n_fds;

  assert (index < MAX_CONNECTIONS);
  fds[index] = (struct pollfd){ .fd = fd, .events = POLLIN };
  connections[index] = connection;
  n_fds++;
  return index;
}

/* The last connection takes its place. */
static void
remove_connection (unsigned index)
{
  assert (index >= FIRST_CONNECTION && index < n_fds);
  n_fds--;
  fds[index] = fds[n_fds];
  connections[index] = connections[n_fds];
}

/* The step keeps running in the queue for a while, because its host may be the one at fault. */
static void
lose_connection (unsigned index)
{
  assert (connections[index].step);
  assert (connections[index].lost_us == 0);
  close (fds[index].fd);
  fds[index].fd = -1;
  connections[index].lost_us = inf_step_now_us ();
  n_lost++;
}

/* Stores the slots in @connection, and the ranks and cards in @start. Returns false if there are
 * not enough free slots or cards. */
static bool
reserve_slots (const InfSlurmOptions *options, Connection *connection, InfStepStart *start)
{
  unsigned *ranks = start->ranks;
  unsigned n_free[INF_STEP_MAX_HOSTS];
  unsigned n_all_free = 0;
  int fd = inf_step_slots_open (INF_STEP_SLOTS_QUEUE);

  /* The command's srun is choosing its slots. */
  if (fd < 0)
    {
      waits_for_srun = true;
      return false;
    }
  for (unsigned i = 0; i < hosts.n; i++)
    {
      n_free[i] = inf_step_slots_count_free (fd, i, hosts.items[i].n_cpus);
      n_all_free += n_free[i];
    }
  if (!inf_rank_placement_pack (&hosts, options, n_free, ranks)
      || !inf_step_gpus_choose (fd, inf_step_gpus_get_all (), inf_step_gpus_count_wanted (options),
                                &start->cards))
    {
      if (n_all_free < n_idle_slots)
        waits_for_srun = true;
      close (fd);
      return false;
    }

  for (unsigned i = 0; i < hosts.n; i++)
    {
      unsigned n_slots = inf_rank_placement_count_slots (options, &hosts.items[i], ranks[i]);

      inf_step_slots_take (fd, i, n_slots);
      connection->n_slots += n_slots;
    }
  inf_step_gpus_take (fd, start->cards);
  inf_step_slots_commit (fd);
  connection->slots_fd = fd;
  n_idle_slots -= connection->n_slots;
  return true;
}

/* The result has no ranks yet. */
static InfStepStart
describe_start (const InfQueuedStep *step)
{
  const InfSubmission *submission = step->submission;
  unsigned first_id = submission->id;
  unsigned last_id = first_id + submission->n_steps - 1;

  return (InfStepStart){
    .id = step->job_id,
    .index = step->index,
    .n_restarts = step->n_restarts,
    .array_id = first_id,
    .n_indices = submission->n_steps,
    .first_index = inf_workflow_queue_get (first_id)->index,
    .last_index = inf_workflow_queue_get (last_id)->index,
    .left_us = inf_script_timer_get_left_us (),
  };
}

static bool
send_step (int fd, const InfStepStart *start, const InfSubmission *submission)
{
  if (!inf_step_frame_write (fd, INF_STEP_START, start, sizeof *start)
      || !inf_step_frame_write_strings (fd, INF_STEP_ENV, environ))
    return false;
  for (int i = 0; i < INF_SUBMISSION_N_PARTS; i++)
    {
      const InfStepFrame *part = submission->parts[i];

      if (!inf_step_frame_write (fd, INF_STEP_SUBMIT, part->data, part->size_bytes))
        return false;
    }
  return true;
}

/* An #InfQueueStartFunc. */
static bool
start_step (InfQueuedStep *step)
{
  const InfSlurmOptions *options = &step->submission->options;
  Connection connection = { .step = step };

  /* After a lost host, the job is about to be stopped. */
  if (n_lost > 0 || n_fds >= MAX_CONNECTIONS_TO_START)
    return false;
  if ((uint64_t)options->n_ranks * options->cpus_per_rank > n_idle_slots)
    return false;
  InfStepStart start = describe_start (step);
  if (!reserve_slots (options, &connection, &start))
    return false;

  const char *nodes = inf_step_hosts_format_names (&hosts, start.ranks);
  step->nodes = inf_workflow_queue_intern (nodes, strlen (nodes))->data;
  step->n_slots = connection.n_slots;
  inf_workflow_queue_mark_running (step);

  unsigned position = inf_rank_placement_find_first_host (&hosts, start.ranks);
  int fd = inf_step_client_connect (hosts.items[position].address, INF_STEP_PORT);
  inf_step_cork (fd, true);
  bool is_sent = send_step (fd, &start, step->submission);
  inf_step_cork (fd, false);
  unsigned index = add_connection (fd, connection);
  if (!is_sent)
    lose_connection (index);
  return true;
}

/* An #InfStepCancelFunc. A step that a tool cancels because the job is being stopped stays
 * unfinished, so that the next attempt runs it. */
static void
cancel_step (InfQueuedStep *step, bool requeues)
{
  if (inf_queued_step_has_ended (step) || is_in_grace)
    return;
  for (unsigned i = FIRST_CONNECTION; i < n_fds; i++)
    if (connections[i].step == step)
      inf_step_frame_write (fds[i].fd, INF_STEP_CANCEL, "", 0);
  if (requeues)
    step->is_requeued = true;
  else
    inf_workflow_queue_mark_cancelled (step);
}

/* Returns whether one of @entries starts with the first @length bytes of @text. */
static bool
has_entry (char **entries, const char *text, size_t length)
{
  /* Comparing the first byte saves most of the calls. */
  for (; *entries; entries++)
    if (**entries == *text && strncmp (*entries, text, length) == 0)
      return true;
  return false;
}

/* Returns how the variables in @frame differ from the job's own; see %INF_SUBMISSION_ENV. The job's
 * variables are not stored, because they may be secret, and change with each attempt. */
static const InfStepFrame *
intern_changes (const InfStepFrame *frame)
{
  char **entries = inf_step_frame_split (frame);
  char *data;
  size_t size_bytes;
  FILE *stream = inf_step_need (open_memstream (&data, &size_bytes));

  for (char **own = environ; *own; own++)
    {
      size_t name_length = strcspn (*own, "=");
      bool is_unset = !has_entry (entries, *own, name_length + strlen ("="));

      if (is_unset && !inf_step_is_always_exported (*own))
        fprintf (stream, "%.*s%c", (int)name_length, *own, '\0');
    }
  for (char **entry = entries; *entry; entry++)
    {
      size_t entry_bytes = strlen (*entry) + 1;

      if (!has_entry (environ, *entry, entry_bytes))
        fwrite (*entry, 1, entry_bytes, stream);
    }
  fclose (stream);

  const InfStepFrame *changes = inf_workflow_queue_intern (data, size_bytes);
  free (data);
  free (entries);
  return changes;
}

/* The warning goes to the job's log, because tools hide the output of sbatch. They submit many
 * steps with the same limit, so only the first gets one. */
static void
warn_if_too_long (const InfSubmission *submission)
{
  static bool has_warned;
  unsigned long long limit_s = submission->options.limit_s;
  unsigned long long left_s = (unsigned long long)inf_script_timer_get_left_us () / 1000000;
  const char *job_name = getenv (INF_STEP_JOB_NAME_VARIABLE);

  if (has_warned || limit_s <= left_s)
    return;
  has_warned = true;
  bool needs_quotes = !job_name || strpbrk (job_name, " !\"#$&'()*;<>?[\\]^`{|}~");
  fprintf (stderr,
           "infinity: warning: step %u (%s) requests %llu:%02llu:%02llu, but the workflow has only "
           "%llu:%02llu:%02llu left; to add time, run 'infinity job extend %s %llum'\n",
           submission->id, submission->options.name, limit_s / 3600, limit_s / 60 % 60,
           limit_s % 60, left_s / 3600, left_s / 60 % 60, left_s % 60,
           needs_quotes ? "JOB" : job_name, (limit_s - left_s) / 60 + 1);
}

/* Writes the id of the new submission or an error to @reply.
 *
 * @words: the first frame of the submission; the others follow on @fd */
static bool
submit (int fd, const InfStepFrame *words, FILE *reply)
{
  const InfStepFrame *parts[INF_SUBMISSION_N_PARTS];
  InfStepFrame frame;

  parts[INF_SUBMISSION_WORDS] = inf_workflow_queue_intern (words->data, words->size_bytes);
  if (!inf_step_frame_read (fd, &frame))
    return false;
  parts[INF_SUBMISSION_ENV] = intern_changes (&frame);
  if (!inf_step_frame_read (fd, &frame))
    return false;
  parts[INF_SUBMISSION_SCRIPT] = inf_workflow_queue_intern (frame.data, frame.size_bytes);
  if (command_status != 0)
    {
      fputs ("the workflow's command has failed", reply);
      return false;
    }

  const InfSubmission *submission = inf_workflow_queue_add (parts, reply);
  if (!submission)
    return false;
  warn_if_too_long (submission);
  fprintf (reply, "%u", submission->id);
  return true;
}

/* Replies when all steps of the submission have ended. Takes over @fd. */
static void
serve_wait (int fd, const char *id_text)
{
  const InfQueuedStep *step = inf_workflow_queue_get ((unsigned)atoi (id_text));

  if (!step)
    inf_step_reply (fd, EXIT_FAILURE, "");
  else if (step->submission->n_ended < step->submission->n_steps)
    step->submission->wait_fd = fd;
  else
    inf_step_reply (fd, step->submission->highest_status, "");
}

/* Serves one Slurm command. Takes over @fd. */
static void
serve_request (int fd)
{
  InfStepFrame frame = { 0 };
  bool is_done = false;
  char *text;
  size_t size_bytes;

  inf_step_frame_read (fd, &frame);
  if (frame.type != INF_STEP_SUBMIT)
    is_watched = true;
  if (frame.type == INF_STEP_WAIT)
    {
      serve_wait (fd, frame.data);
      return;
    }

  FILE *reply = inf_step_need (open_memstream (&text, &size_bytes));
  if (frame.type == INF_STEP_SUBMIT)
    is_done = submit (fd, &frame, reply);
  else if (frame.type == INF_STEP_COMMAND)
    is_done = inf_workflow_query_run (&frame, cancel_step, reply);
  fclose (reply);
  inf_step_reply (fd, is_done ? EXIT_SUCCESS : EXIT_FAILURE, text);
  free (text);
}

/* While the job is being stopped, a failure may be a consequence of that. So may the success of a
 * step on several hosts, if another host has ended its ranks. Such steps stay unfinished. */
static bool
is_result_reliable (const InfQueuedStep *step, const InfStepResult *result)
{
  if (!is_in_grace)
    return true;
  return result->status == 0 && inf_step_count_items (step->nodes) == 1;
}

/* Ends the step of a connection, and frees its slots. */
static void
finish_connection (unsigned index, const InfStepResult *result)
{
  const Connection *connection = &connections[index];

  assert (connection->step->state == INF_QUEUED_RUNNING);
  if (is_result_reliable (connection->step, result))
    end_step (connection->step, result);
  if (connection->lost_us != 0)
    {
      assert (n_lost > 0);
      n_lost--;
    }
  else
    close (fds[index].fd);
  n_idle_slots += connection->n_slots;
  close (connection->slots_fd);
  remove_connection (index);
}

static void
receive_result (unsigned index)
{
  InfStepFrame frame;
  bool is_received = inf_step_frame_read (fds[index].fd, &frame);

  if (is_received && frame.size_bytes >= offsetof (InfStepResult, last_lines))
    finish_connection (index, (const InfStepResult *)frame.data);
  else
    lose_connection (index);
}

/* Handles any event of a connection, which may remove it. */
static void
serve_connection (unsigned index)
{
  static const InfStepResult lost = {
    .status = INF_STEP_EXIT_FAILED,
    .last_lines = "infinity: lost the connection to this step",
  };
  const Connection *connection = &connections[index];

  if (connection->lost_us != 0)
    {
      if (inf_step_now_us () > connection->lost_us + LOST_TIMEOUT_US)
        finish_connection (index, &lost);
      return;
    }
  if (!fds[index].revents)
    return;
  if (connection->step)
    receive_result (index);
  else
    {
      serve_request (fds[index].fd);
      remove_connection (index);
    }
}

static void
read_signals (void)
{
  if (inf_step_read_signals (fds[SIGNALS].fd))
    is_in_grace = true;
}

static void
on_command_ended (void)
{
  const InfQueueTotals *totals = inf_workflow_queue_get_totals ();

  if (command_status != 0)
    {
      for (unsigned i = 0; i < totals->n_steps; i++)
        cancel_step (inf_workflow_queue_get (totals->first_id + i), false);
      return;
    }
  /* A script that only submits must fail with a broken chain, even if that broke very early. */
  if (!is_watched)
    inf_workflow_queue_count_broken_chains ();
  /* The next attempt or retry must run the remaining steps, and not the command. */
  if (totals->n_ended < totals->n_steps || totals->status != 0)
    inf_workflow_queue_save ();
}

static void
reap_command (void)
{
  int wait_status;

  if (command == 0 || waitpid (command, &wait_status, WNOHANG) != command)
    return;
  command = 0;
  /* If the host's SIGTERM has ended the command, its earlier SIGURG has arrived by now. The next
   * attempt then runs the command again. */
  read_signals ();
  if (is_in_grace)
    return;
  command_status = inf_step_exit_status (wait_status);
  on_command_ended ();
}

/* Reports the changed steps, but at most once in REPORT_INTERVAL_US, so that a short step takes
 * only one line. Returns the milliseconds until the next report is due. */
static int
report_progress (FILE *stream, bool is_urgent)
{
  static long long due_us;
  long long now_us = inf_step_now_us ();

  if (now_us >= due_us || is_urgent)
    {
      inf_workflow_report_changes (stream);
      due_us = now_us + REPORT_INTERVAL_US;
    }
  return (int)((due_us - now_us) / 1000) + 1;
}

/* The hosts of this attempt may be smaller than those for which the steps were submitted. */
static void
fail_oversized_steps (void)
{
  static const InfStepResult result = {
    .status = EXIT_FAILURE,
    .last_lines = "infinity: this step does not fit on the hosts of this attempt",
  };
  const InfQueueTotals *totals = inf_workflow_queue_get_totals ();
  unsigned ranks[INF_STEP_MAX_HOSTS];

  for (unsigned i = 0; i < totals->n_steps; i++)
    {
      InfQueuedStep *step = inf_workflow_queue_get (totals->first_id + i);

      if (step->state != INF_QUEUED_PENDING)
        continue;
      if (!inf_rank_placement_pack (&hosts, &step->submission->options, NULL, ranks))
        end_step (step, &result);
    }
}

static bool
start_command (char **argv)
{
  pid_t pid = fork ();

  if (pid < 0)
    return false;
  if (pid == 0)
    {
      if (!inf_script_process_enter_dir ())
        _exit (EXIT_FAILURE);
      _exit (inf_script_process_exec (argv[0], argv + 1, true));
    }
  command = pid;
  return true;
}

/* Restores the steps of an earlier attempt, or else starts the command. */
static bool
start_workflow (char **argv)
{
  unsigned first_id = (unsigned)atoi (getenv (INF_STEP_WORKFLOW_VARIABLE));

  /* Tools behave differently if they seem to run in a Slurm job themselves. */
  inf_step_unset_variables ("SLURM_JOB_ID= SLURM_JOBID= SLURM_NODELIST= SLURM_NTASKS SLURM_NPROCS= "
                            "SLURM_PROCID= SLURM_LOCALID= SLURM_NODEID= SLURM_TASK_PID=");
  inf_step_hosts_read (&hosts);
  for (unsigned i = 0; i < hosts.n; i++)
    n_idle_slots += hosts.items[i].n_cpus;
  signal (SIGPIPE, SIG_IGN);
  inf_script_timer_start ();
  fds[SIGNALS].fd = inf_step_watch_signals ();
  fds[LISTENER].fd = inf_step_server_listen (INF_STEP_QUEUE_PORT);
  if (fds[SIGNALS].fd < 0 || fds[LISTENER].fd < 0)
    return false;

  bool is_restored = inf_workflow_queue_open (first_id);
  if (!is_restored)
    return start_command (argv);
  fail_oversized_steps ();
  return true;
}

/* After `infinity job extend`, the steps that have a --signal move it. */
static void
read_limit (void)
{
  if (!inf_script_timer_read_limit ())
    return;
  long long left_us = inf_script_timer_get_left_us ();
  for (unsigned i = FIRST_CONNECTION; i < n_fds; i++)
    {
      const InfQueuedStep *step = connections[i].step;

      if (step && step->submission->options.signal.number != 0)
        inf_step_frame_write (fds[i].fd, INF_STEP_TIME_LEFT, &left_us, sizeof left_us);
    }
}

static void
handle_events (int timeout_ms)
{
  fds[SIGNALS].events = POLLIN;
  fds[LISTENER].events = n_fds < MAX_CONNECTIONS ? POLLIN : 0;
  fds[TIMER] = (struct pollfd){ .fd = inf_script_timer_get_fd (), .events = POLLIN };
  if (poll (fds, n_fds, inf_script_timer_shorten_timeout (timeout_ms)) < 0)
    return;

  if (fds[SIGNALS].revents)
    {
      read_signals ();
      reap_command ();
    }
  if (fds[TIMER].revents)
    read_limit ();
  inf_script_timer_signal_if_due (is_in_grace ? 0 : command);
  /* Going backwards, a removal moves only a connection that was already served. */
  for (unsigned i = n_fds - 1; i >= FIRST_CONNECTION; i--)
    serve_connection (i);
  if (fds[LISTENER].revents & POLLIN)
    {
      int fd = inf_step_server_accept (fds[LISTENER].fd);

      if (fd >= 0)
        add_connection (fd, (Connection){ .step = NULL });
    }
}

/* During the grace period, this process stays, because its exit would kill the saving steps. */
static bool
is_finished (void)
{
  const InfQueueTotals *totals = inf_workflow_queue_get_totals ();

  return !is_in_grace && command == 0 && totals->n_ended == totals->n_steps;
}

/* An #InfScriptMain, which returns the job's exit status. */
int
inf_workflow_run (char **argv, int progress_fd)
{
  FILE *progress = inf_step_need (fdopen (progress_fd, "w"));

  if (!start_workflow (argv))
    return inf_step_fail ("cannot start the workflow");
  for (;;)
    {
      waits_for_srun = false;
      if (!is_in_grace)
        inf_workflow_queue_offer (start_step);
      if (is_finished ())
        break;
      int report_timeout_ms = report_progress (progress, is_in_grace);
      bool must_poll = waits_for_srun || n_lost > 0;
      handle_events (must_poll ? RETRY_MS : report_timeout_ms);
    }
  report_progress (progress, true);
  inf_workflow_queue_close ();
  if (command_status != 0)
    return command_status;
  return inf_workflow_queue_get_totals ()->status;
}
