#include "grid/runtime/workflow/inf-workflow.h"

#include "grid/runtime/slurm/inf-script-runner.h"
#include "grid/runtime/slurm/inf-srun.h"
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

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* The queue process of a workflow. It runs the command, serves the Slurm commands, and starts the
 * steps. Its peers send and receive each message at once, so it blocks only while a host is
 * unreachable. */

#define MAX_CONNECTIONS 4096
#define REPORT_INTERVAL_US 1000000
/* There is no event when the command's own srun frees its slots. */
#define SRUN_RETRY_MS 20
/* If a step's connection ends because its host is lost, the job is stopped within this time. */
#define LOST_TIMEOUT_US 120000000

enum
{
  SIGNALS,
  LISTENER,
  FIRST_CONNECTION
};

typedef struct
{
  InfQueuedStep *step; /* NULL for a Slurm command */
  int slots_fd;
  unsigned n_slots;
  long long lost_us; /* 0 while it is open */
} Connection;

static InfStepHosts hosts;
static struct pollfd fds[MAX_CONNECTIONS];
static Connection connections[MAX_CONNECTIONS];
static unsigned n_connections = FIRST_CONNECTION, n_lost;
static unsigned n_idle_slots; /* that no step uses */
static bool waits_for_srun, is_in_grace;
static bool is_watched; /* whether any step was queried, cancelled or waited for */
static int command_status = -1;

static void
end_step (InfQueuedStep *step, const InfStepResult *result)
{
  const char *lines = result->last_lines;
  InfQueuedState state = step->is_cancelled      ? INF_QUEUED_CANCELLED
                         : result->has_timed_out ? INF_QUEUED_TIMEOUT
                         : result->status != 0   ? INF_QUEUED_FAILED
                                                 : INF_QUEUED_COMPLETED;

  step->status = result->status ?: result->has_timed_out;
  if (state >= INF_QUEUED_FAILED)
    fprintf (stderr, "Step %s (%s) failed with status %d on %s%s\n%s%s",
             inf_workflow_query_format (step, 'i'), step->submission->options.name, step->status,
             step->nodes ?: hosts.items[0].name, *lines ? ":" : ".", lines,
             *lines && lines[strlen (lines) - 1] != '\n' ? "\n" : "");
  /* A shell continues after a missing command. The submitter looks for its message in the log. */
  else if (strstr (lines, ": command not found") || strstr (lines, ": not found"))
    fprintf (stderr, "Step %s (%s) did not find a command:\n%s\n",
             inf_workflow_query_format (step, 'i'), step->submission->options.name, lines);
  inf_workflow_queue_set_state (step, state);
}

static void
lose_connection (unsigned i)
{
  close (fds[i].fd);
  fds[i].fd = -1;
  connections[i].lost_us = inf_step_now_us ();
  n_lost++;
}

/* Returns the descriptor that holds the slots, or -1 if there are not enough. */
static int
reserve_slots (const InfSrunOptions *options, unsigned *ranks, unsigned *ret_n_slots)
{
  unsigned n_free[INF_STEP_MAX_HOSTS], n_all_free = 0;
  int fd = inf_step_slots_open (INF_STEP_SLOTS_QUEUE);

  for (unsigned i = 0; fd >= 0 && i < hosts.n; i++)
    n_all_free += n_free[i] = inf_step_slots_count_free (fd, i, hosts.items[i].n_cpus);
  if (fd < 0 || !inf_srun_place_script (options, n_free, ranks))
    {
      waits_for_srun |= n_all_free < n_idle_slots;
      close (fd);
      return -1;
    }
  for (unsigned i = 0; i < hosts.n; i++)
    {
      unsigned n_slots = inf_srun_count_cpus (options, &hosts.items[i], ranks[i]);

      inf_step_slots_take (fd, i, n_slots);
      *ret_n_slots += n_slots;
    }
  inf_step_slots_commit (fd);
  return fd;
}

static bool
start_step (InfQueuedStep *step)
{
  const InfSubmission *submission = step->submission;
  const InfSrunOptions *options = &submission->options;
  Connection connection = { step };
  unsigned id = submission->id, n = submission->n_steps, position = 0;

  if (n_lost > 0 || n_connections >= MAX_CONNECTIONS / 2
      || options->n_ranks * options->cpus_per_rank > n_idle_slots)
    return false;
  InfStepStart start = { step->id,
                         step->index,
                         id,
                         n,
                         inf_workflow_queue_get (id)->index,
                         inf_workflow_queue_get (id + (n > 1))->index,
                         inf_workflow_queue_get (id + n - 1)->index };
  if ((connection.slots_fd = reserve_slots (options, start.ranks, &connection.n_slots)) < 0)
    return false;
  n_idle_slots -= connection.n_slots;
  const char *nodes = inf_step_hosts_format_names (&hosts, start.ranks);
  step->nodes = inf_workflow_queue_intern (nodes, strlen (nodes))->data;
  step->start_unix = time (NULL);
  inf_workflow_queue_set_state (step, INF_QUEUED_RUNNING);
  while (start.ranks[position] == 0)
    position++;
  int fd = inf_step_client_connect (hosts.items[position].address, INF_STEP_PORT);
  inf_step_cork (fd, true);
  bool is_sent = inf_step_frame_write (fd, INF_STEP_START, &start, sizeof start)
                 && inf_step_frame_write_strings (fd, INF_STEP_ENV, environ);
  for (int i = 0; is_sent && i < INF_SUBMISSION_N_PARTS; i++)
    is_sent = inf_step_frame_write (fd, INF_STEP_SUBMIT, submission->parts[i]->data,
                                    submission->parts[i]->size_bytes);
  inf_step_cork (fd, false);
  fds[n_connections] = (struct pollfd){ fd, POLLIN };
  connections[n_connections++] = connection;
  if (!is_sent)
    lose_connection (n_connections - 1);
  return true;
}

/* A step that a tool cancels because the job is being stopped stays unfinished. */
void
inf_workflow_cancel (InfQueuedStep *step)
{
  if (step->state > INF_QUEUED_RUNNING || is_in_grace)
    return;
  step->is_cancelled = true;
  for (unsigned i = FIRST_CONNECTION; i < n_connections; i++)
    if (connections[i].step == step)
      inf_step_frame_write (fds[i].fd, INF_STEP_CANCEL, "", 0);
  inf_workflow_queue_set_state (step, step->state == INF_QUEUED_PENDING ? INF_QUEUED_CANCELLED
                                                                        : step->state);
}

static bool
has_entry (char **entries, const char *text, size_t length)
{
  while (*entries && (**entries != *text || strncmp (*entries, text, length) != 0))
    entries++;
  return *entries != NULL;
}

/* The job's own variables are left out. They may be secret, and change with each attempt. */
static const InfStepFrame *
intern_changes (const InfStepFrame *frame)
{
  char **entries = inf_step_frame_split (frame), *data;
  size_t size_bytes;
  FILE *stream = inf_step_need (open_memstream (&data, &size_bytes));

  for (char **entry = environ; *entry; entry++)
    if (!has_entry (entries, *entry, strcspn (*entry, "=") + 1)
        && !inf_step_is_always_exported (*entry))
      fprintf (stream, "%.*s%c", (int)strcspn (*entry, "="), *entry, '\0');
  for (char **entry = entries; *entry; entry++)
    if (!has_entry (environ, *entry, strlen (*entry) + 1))
      fwrite (*entry, 1, strlen (*entry) + 1, stream);
  fclose (stream);
  const InfStepFrame *changes = inf_workflow_queue_intern (data, size_bytes);
  free (data);
  free (entries);
  return changes;
}

/* @frame: the first of the submission */
static bool
submit (int fd, InfStepFrame *frame, FILE *reply)
{
  const InfStepFrame *parts[INF_SUBMISSION_N_PARTS];

  for (int i = 0; i < INF_SUBMISSION_N_PARTS; i++)
    {
      if (i > 0 && !inf_step_frame_read (fd, frame))
        return false;
      parts[i] = i == INF_SUBMISSION_ENV
                     ? intern_changes (frame)
                     : inf_workflow_queue_intern (frame->data, frame->size_bytes);
    }
  if (command_status > 0)
    return !fprintf (reply, "the workflow's command has failed");
  InfSubmission *submission = inf_workflow_queue_add (parts, reply);
  return submission && fprintf (reply, "%u", submission->id);
}

/* Takes over @fd. */
static void
serve_request (int fd)
{
  InfStepFrame frame = { 0 };
  char *text;
  size_t size_bytes;

  inf_step_frame_read (fd, &frame);
  is_watched |= frame.type != INF_STEP_SUBMIT;
  InfQueuedStep *step
      = frame.type == INF_STEP_WAIT ? inf_workflow_queue_get ((unsigned)atoi (frame.data)) : NULL;
  if (step && step->submission->n_ended < step->submission->n_steps)
    {
      step->submission->wait_fd = fd;
      return;
    }
  FILE *reply = inf_step_need (open_memstream (&text, &size_bytes));
  bool is_done = frame.type == INF_STEP_SUBMIT
                     ? submit (fd, &frame, reply)
                     : frame.type == INF_STEP_COMMAND && inf_workflow_query_run (&frame, reply);
  fclose (reply);
  inf_step_reply (fd, step ? step->submission->highest_status : !is_done, text);
  free (text);
}

static void
serve_connection (unsigned i)
{
  static const InfStepResult lost
      = { INF_STEP_EXIT_FAILED, false, "infinity: lost the connection to this step" };
  Connection *connection = &connections[i];
  InfStepFrame frame;

  if (!connection->step)
    serve_request (fds[i].fd);
  else if (!connection->lost_us
           && !(inf_step_frame_read (fds[i].fd, &frame) && frame.size_bytes >= 2))
    {
      lose_connection (i);
      return;
    }
  else
    {
      const InfStepResult *result = connection->lost_us ? &lost : (InfStepResult *)frame.data;

      /* A host reports nothing in its own grace period, but another host's may have ended a rank.
       */
      if (!is_in_grace || (result->status == 0 && !strchr (connection->step->nodes, ',')))
        end_step (connection->step, result);
      n_lost -= connection->lost_us != 0;
      n_idle_slots += connection->n_slots;
      close (connection->slots_fd);
      close (fds[i].fd);
    }
  fds[i] = fds[--n_connections];
  *connection = connections[n_connections];
}

static void
check_command (pid_t command)
{
  const InfQueueTotals *totals = inf_workflow_queue_get_totals ();
  int status;

  is_in_grace |= inf_step_read_signals (fds[SIGNALS].fd);
  if (command_status >= 0 || waitpid (command, &status, WNOHANG) != command
      || (is_in_grace |= inf_step_read_signals (fds[SIGNALS].fd)))
    return;
  command_status = inf_step_exit_status (status);
  /* A script that only submits must fail with a broken chain, even if that broke very early. */
  if (command_status == 0 && !is_watched)
    inf_workflow_queue_count_broken_chains ();
  if (command_status == 0 && (totals->n_ended < totals->n_steps || totals->status != 0))
    inf_workflow_queue_save ();
  for (unsigned i = 0; command_status > 0 && i < totals->n_steps; i++)
    inf_workflow_cancel (inf_workflow_queue_get (totals->first_id + i));
}

/* Returns the milliseconds until the next report is due, or -1. */
static int
report (int fd, bool is_last)
{
  static InfQueueTotals reported;
  static long long due_us;
  const InfQueueTotals *totals = inf_workflow_queue_get_totals ();
  long long now_us = inf_step_now_us ();

  if (totals->n_steps == reported.n_steps && totals->n_ended == reported.n_ended)
    return -1;
  if (now_us < due_us && !is_last)
    return (int)((due_us - now_us) / 1000) + 1;
  reported = *totals;
  due_us = now_us + REPORT_INTERVAL_US;
  inf_step_write_all (fd, totals, sizeof *totals);
  return -1;
}

/* The hosts of this attempt may be smaller than those for which the steps were submitted. */
static void
fail_oversized_steps (unsigned id)
{
  static const InfStepResult result
      = { 1, false, "infinity: this step does not fit on the hosts of this attempt" };
  unsigned ranks[INF_STEP_MAX_HOSTS];

  for (InfQueuedStep *step; (step = inf_workflow_queue_get (id)); id++)
    if (step->state == INF_QUEUED_PENDING
        && !inf_srun_place_script (&step->submission->options, NULL, ranks))
      end_step (step, &result);
}

/* Returns the job's exit status. @report_fd: receives an #InfQueueTotals after changes */
int
inf_workflow_run (char **argv, int report_fd)
{
  const InfQueueTotals *totals = inf_workflow_queue_get_totals ();
  pid_t command = 0;

  /* Tools behave differently if they seem to run in a Slurm job themselves. */
  inf_step_unset_variables ("SLURM_JOB_ID= SLURM_JOBID= SLURM_NODELIST= SLURM_NTASKS SLURM_NPROCS= "
                            "SLURM_PROCID= SLURM_LOCALID= SLURM_NODEID= SLURM_TASK_PID=");
  inf_step_hosts_read (&hosts);
  for (unsigned i = 0; i < hosts.n; i++)
    n_idle_slots += hosts.items[i].n_cpus;
  signal (SIGPIPE, SIG_IGN);
  fds[SIGNALS] = (struct pollfd){ inf_step_watch_signals (), POLLIN };
  fds[LISTENER] = (struct pollfd){ inf_step_server_listen (INF_STEP_QUEUE_PORT), POLLIN };
  if (inf_workflow_queue_open ((unsigned)atoi (getenv (INF_STEP_WORKFLOW_VARIABLE))))
    command_status = 0;
  else if ((command = fork ()) == 0)
    _exit (inf_script_runner_exec (argv[0], argv + 1, true));
  if (command < 0 || fds[SIGNALS].fd < 0 || fds[LISTENER].fd < 0)
    return inf_step_fail ("cannot start the workflow");
  fail_oversized_steps (totals->first_id);
  for (;;)
    {
      waits_for_srun = false;
      if (!is_in_grace)
        inf_workflow_queue_offer (start_step);
      if (!is_in_grace && command_status >= 0 && totals->n_ended == totals->n_steps)
        break;
      int timeout_ms = report (report_fd, is_in_grace);
      fds[LISTENER].events = n_connections < MAX_CONNECTIONS ? POLLIN : 0;
      if (poll (fds, n_connections, waits_for_srun || n_lost > 0 ? SRUN_RETRY_MS : timeout_ms) < 0)
        continue;
      if (fds[SIGNALS].revents)
        check_command (command);
      for (unsigned i = n_connections - 1; i >= FIRST_CONNECTION; i--)
        if (connections[i].lost_us ? inf_step_now_us () > connections[i].lost_us + LOST_TIMEOUT_US
                                   : fds[i].revents)
          serve_connection (i);
      int fd = fds[LISTENER].revents ? inf_step_server_accept (fds[LISTENER].fd) : -1;
      if (fd >= 0)
        {
          fds[n_connections] = (struct pollfd){ fd, POLLIN };
          connections[n_connections++] = (Connection){ 0 };
        }
    }
  report (report_fd, true);
  inf_workflow_queue_close ();
  return command_status ?: totals->status;
}
