#include "grid/runtime/workflow/inf-workflow-step.h"

#include "grid/runtime/slurm/inf-rank-placement.h"
#include "grid/runtime/slurm/inf-script-info.h"
#include "grid/runtime/slurm/inf-script-process.h"
#include "grid/runtime/slurm/inf-script-timer.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/slurm/inf-step-gpus.h"
#include "grid/runtime/slurm/inf-step-request.h"
#include "grid/runtime/step/inf-last-file.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-text.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* Runs one step of a workflow as a job script. The step server on the step's first host has forked
 * this process for it, so the state below is that of one step. */

#define KILL_DELAY_US 10000000
#define MAX_LAST_LINES 40

/* When the supervisor must act next. Each is INF_SCRIPT_NEVER if it does not apply. */
typedef struct
{
  long long start_us;  /* when the step began; always set */
  long long signal_us; /* of --signal */
  long long limit_us;
  long long kill_us; /* once the step has got SIGTERM */
  bool has_signaled;
} Deadlines;

static InfStepHosts hosts;
static InfSlurmOptions options;
static InfStepResult result;
static char private_dir[64];
static char script_path[80];
static int output_file = -1;
static int error_file = -1;
static pid_t script;            /* 0 unless it is running */
static long long last_error_us; /* when it last printed one, on the job's clock */

static char **
receive_strings (int fd)
{
  InfStepFrame frame;

  if (!inf_step_frame_read (fd, &frame))
    _exit (INF_STEP_EXIT_FAILED);
  return inf_step_frame_split (&frame);
}

/* An entry without "=" unsets its variable. This host keeps its own name. */
static void
put_variables (char **entries)
{
  for (; *entries; entries++)
    if (!inf_step_has_prefix (*entries, "INFINITY_HOST="))
      putenv (*entries);
}

/* Makes the step's srun and mpirun see only the step's own slots. */
static void
set_host_variables (const InfStepStart *start)
{
  char list[INF_STEP_MAX_HOSTS * 64] = "";

  for (unsigned i = 0; i < hosts.n; i++)
    {
      const InfStepHost *host = &hosts.items[i];
      unsigned n_ranks = start->ranks[i];

      if (n_ranks > 0)
        sprintf (list + strlen (list), "%s slots=%u # cpus=%u,", host->address, n_ranks,
                 inf_rank_placement_count_slots (&options, host, n_ranks));
    }
  setenv (INF_STEP_HOSTS_VARIABLE, list, 1);
  setenv (INF_STEP_DIR_VARIABLE, private_dir, 1);
}

static void
set_array_variables (const InfStepStart *start)
{
  inf_step_set_number ("SLURM_ARRAY_JOB_ID", start->array_id);
  inf_step_set_number ("SLURM_ARRAY_TASK_ID", start->index);
  inf_step_set_number ("SLURM_ARRAY_TASK_COUNT", start->n_indices);
  inf_step_set_number ("SLURM_ARRAY_TASK_MIN", start->first_index);
  inf_step_set_number ("SLURM_ARRAY_TASK_MAX", start->last_index);
  inf_step_set_number ("SLURM_ARRAY_TASK_STEP", inf_slurm_find_stride (options.array));
}

/* As in Slurm, only the counts that the step has requested get variables. */
static void
set_count_variables (void)
{
  if (options.has_ranks || options.ranks_per_node > 0)
    {
      inf_step_set_number ("SLURM_NTASKS", options.n_ranks);
      inf_step_set_number ("SLURM_NPROCS", options.n_ranks);
    }
  else if (options.is_exclusive == INF_SLURM_YES)
    setenv (INF_STEP_ALL_SLOTS_VARIABLE, "1", 1);
  if (options.ranks_per_node > 0)
    inf_step_set_number ("SLURM_NTASKS_PER_NODE", options.ranks_per_node);
  if (options.has_cpus)
    inf_step_set_number ("SLURM_CPUS_PER_TASK", options.cpus_per_rank);
}

static void
set_variables (const InfStepStart *start, const char *submit_dir)
{
  unsigned memory_mib = inf_step_request_get_memory_mib (&options);

  /* These describe the job or the step that has called sbatch. */
  inf_step_unset_variables (
      "SLURM_ARRAY_ SLURM_STEP SLURM_MEM_PER_ SLURM_CPUS_PER_TASK= SLURM_NTASKS SLURM_NPROCS= "
      "SLURM_OPEN_MODE= INFINITY_STDIN " INF_STEP_ALL_SLOTS_VARIABLE);
  set_host_variables (start);
  inf_step_gpus_set_for_script (start->cards);
  if (start->cards != 0 && options.gpus.is_per_rank)
    inf_step_set_number ("SLURM_GPUS_PER_TASK", options.gpus.count);
  setenv ("SLURM_SUBMIT_DIR", submit_dir, 1);
  setenv ("SLURM_JOB_NAME", options.name, 1);
  inf_step_set_number ("SLURM_JOB_ID", start->id);
  inf_step_set_number ("SLURM_JOBID", start->id);
  set_count_variables ();
  if (start->n_restarts > 0)
    inf_step_set_number ("SLURM_RESTART_COUNT",
                         (unsigned)inf_script_info_get_number ("SLURM_RESTART_COUNT")
                             + start->n_restarts);
  if (memory_mib > 0)
    inf_step_set_number (options.is_memory_per_cpu ? "SLURM_MEM_PER_CPU" : "SLURM_MEM_PER_NODE",
                         memory_mib);
  if (options.appends == INF_SLURM_YES)
    setenv ("SLURM_OPEN_MODE", "a", 1);
  if (options.array)
    set_array_variables (start);
}

/* Returns false after printing an error, like the next three functions. */
static bool
change_dir (const char *dir)
{
  if (chdir (dir) == 0)
    return true;
  inf_step_fail ("cannot change to '%s'", dir);
  return false;
}

static bool
enter_working_dir (const char *submit_dir)
{
  /* The directory of sbatch may exist only on its own host, so it is entered only if needed. */
  bool is_absolute = options.dir && *options.dir == '/';

  if (!is_absolute && !change_dir (submit_dir))
    return false;
  if (options.dir && !change_dir (options.dir))
    return false;
  char *dir = get_current_dir_name ();
  setenv ("PWD", dir ? dir : ".", 1);
  setenv (INF_STEP_CHDIR_VARIABLE, dir ? dir : ".", 1);
  return true;
}

static bool
open_streams (void)
{
  const char *default_output = options.array ? "slurm-%A_%a.out" : "slurm-%j.out";
  int flags = options.appends == INF_SLURM_YES ? 0 : O_TRUNC;

  if (options.input && !freopen (options.input, "r", stdin))
    {
      inf_step_fail ("cannot read '%s'", options.input);
      return false;
    }
  output_file = inf_srun_rank_open_output (options.output ? options.output : default_output, flags);
  if (output_file < 0)
    return false;
  error_file = options.error ? inf_srun_rank_open_output (options.error, flags) : output_file;
  return error_file >= 0;
}

/* Receives the rest of the step from @fd, and sets up everything that its script inherits. */
static bool
prepare (int fd, const InfStepStart *start)
{
  char **job_variables = receive_strings (fd);
  char **words = receive_strings (fd);
  char **step_variables = receive_strings (fd);
  const char *submit_dir = words[0];
  InfSlurmReader reader;
  InfStepFrame text;

  put_variables (job_variables);
  char *n_job_restarts = getenv ("SLURM_RESTART_COUNT");
  put_variables (step_variables);
  /* A step does not inherit the count of a requeued step that has submitted it. */
  if (n_job_restarts)
    setenv ("SLURM_RESTART_COUNT", n_job_restarts, 1);
  else
    unsetenv ("SLURM_RESTART_COUNT");
  snprintf (private_dir, sizeof private_dir, INF_STEP_DIR "/step-%u", start->id);
  snprintf (script_path, sizeof script_path, "%s/script", private_dir);
  if (!submit_dir || !inf_step_frame_read (fd, &text))
    return false;
  if (!inf_step_request_read_sbatch (&reader, words + 1))
    {
      errno = 0;
      inf_step_fail ("%s", reader.problem);
      return false;
    }
  options = reader.options;

  /* The step's ranks are given for all of the job's hosts. */
  unsetenv (INF_STEP_HOSTS_VARIABLE);
  if (!inf_step_hosts_read (&hosts))
    return false;
  set_variables (start, submit_dir);
  if (mkdir (private_dir, 0700) != 0 || !inf_step_write_file (script_path, text.data, 0700)
      || !inf_script_process_prepare (script_path, options.cpus_per_rank))
    {
      inf_step_fail ("cannot create files in %s", INF_STEP_DIR);
      return false;
    }
  if (!enter_working_dir (submit_dir) || !open_streams ())
    return false;
  inf_step_set_number (INF_STEP_REQUESTED_LIMIT_VARIABLE, (unsigned)options.limit_s);
  inf_script_info_set_paths (options.command[0], output_file, error_file);
  inf_script_info_set_times (options.limit_s > 0
                                 ? MIN ((long long)options.limit_s * 1000000, start->left_us)
                                 : start->left_us);
  return true;
}

static void
start_script (int error_fd)
{
  pid_t pid = fork ();

  if (pid < 0)
    {
      inf_step_fail ("cannot start the script");
      return;
    }
  if (pid == 0)
    {
      /* The command starts with the script's name, unless sbatch read it from its input. */
      char **args = options.command[0] ? options.command + 1 : options.command;

      dup2 (output_file, STDOUT_FILENO);
      dup2 (error_fd, STDERR_FILENO);
      inf_step_set_number ("SLURM_TASK_PID", (unsigned)getpid ());
      _exit (inf_script_process_exec (script_path, args, false));
    }
  script = pid;
  /* This remains if the script has to be killed. */
  result.status = 128 + SIGKILL;
}

/* Adds the next piece of error output to the result, and drops the oldest. Returns false if @fd has
 * nothing more. */
static bool
read_errors (int fd)
{
  char data[sizeof result.last_lines / 2];
  char *text = result.last_lines;
  ssize_t n_read = read (fd, data, sizeof data);

  if (n_read <= 0)
    return false;
  size_t old_bytes = strlen (text);
  size_t new_bytes = (size_t)n_read;
  size_t kept_bytes = MIN (old_bytes, sizeof result.last_lines - 1 - new_bytes);
  memmove (text, text + old_bytes - kept_bytes, kept_bytes);
  memcpy (text + kept_bytes, data, new_bytes);
  text[kept_bytes + new_bytes] = '\0';
  return true;
}

static void
read_all_errors (int fd)
{
  while (read_errors (fd))
    continue;
}

/* The job is being stopped, and the step will run again in the next attempt. It reports nothing,
 * and must not write its results twice, so only a step that may be saving its state runs on. */
static _Noreturn void
wait_out_grace_period (void)
{
  if (!inf_step_may_be_saving ())
    inf_step_kill_descendants ();
  for (;;)
    if (wait (NULL) < 0)
      pause ();
}

/* Returns whether any child is still running. Does not return once the job is being stopped. */
static bool
reap_children (int signals_fd)
{
  bool is_in_grace = inf_step_read_signals (signals_fd);
  int wait_status;
  pid_t child;

  while ((child = waitpid (-1, &wait_status, WNOHANG)) > 0)
    {
      if (child != script)
        continue;
      result.status = (unsigned char)inf_step_exit_status (wait_status);
      result.signal = WIFSIGNALED (wait_status) ? (unsigned char)WTERMSIG (wait_status) : 0;
      script = 0;
      /* If the host's SIGTERM has ended the script, its earlier SIGURG has arrived by now. */
      if (inf_step_read_signals (signals_fd))
        is_in_grace = true;
    }
  if (is_in_grace)
    wait_out_grace_period ();
  return child == 0;
}

/* The signal comes before the step's limit or the workflow's, whichever is earlier.
 *
 * @left_us: the time that the workflow has from @now_us on, or INF_SCRIPT_NEVER */
static void
schedule_signal (Deadlines *deadlines, long long now_us, long long left_us)
{
  long long end_us = deadlines->limit_us;

  if (left_us < end_us - now_us && left_us != INF_SCRIPT_NEVER)
    end_us = now_us + left_us;
  if (options.signal.number == 0 || end_us == INF_SCRIPT_NEVER)
    return;
  long long delay_us
      = inf_script_signal_get_delay_us (&options.signal, end_us - deadlines->start_us);
  long long signal_us = deadlines->start_us + delay_us;
  /* If the workflow is extended after the signal, another one comes before the new limit. */
  if (!deadlines->has_signaled || signal_us > now_us)
    deadlines->signal_us = signal_us;
}

static Deadlines
make_deadlines (long long start_us, long long left_us)
{
  Deadlines deadlines = {
    .start_us = start_us,
    .signal_us = INF_SCRIPT_NEVER,
    .limit_us = INF_SCRIPT_NEVER,
    .kill_us = INF_SCRIPT_NEVER,
  };
  long long limit_us = (long long)options.limit_s * 1000000;

  if (limit_us > 0)
    deadlines.limit_us = start_us + limit_us;
  schedule_signal (&deadlines, start_us, left_us);
  return deadlines;
}

/* Reads the queue's next frame. Returns false if the queue is gone. */
static bool
read_order (int queue_fd, Deadlines *deadlines, bool *ret_is_cancelled)
{
  InfStepFrame frame;
  long long left_us;

  if (!inf_step_frame_read (queue_fd, &frame))
    return false;
  *ret_is_cancelled = frame.type == INF_STEP_CANCEL;
  if (frame.type == INF_STEP_TIME_LEFT && frame.size_bytes == sizeof left_us)
    {
      memcpy (&left_us, frame.data, sizeof left_us);
      schedule_signal (deadlines, inf_step_now_us (), left_us);
    }
  return true;
}

static int
get_timeout_ms (const Deadlines *deadlines, long long now_us)
{
  long long next_us = deadlines->kill_us;

  if (next_us == INF_SCRIPT_NEVER)
    next_us = MIN (deadlines->signal_us, deadlines->limit_us);
  return (int)MIN ((next_us - now_us) / 1000 + 1, INT_MAX);
}

static void
terminate (void)
{
  kill (script, SIGTERM);
  inf_step_signal_programs (SIGTERM, getpid (), script);
  inf_script_signal_ranks (SIGTERM);
}

/* Returns when the script has exited, or the queue is gone. After SIGTERM, the script's other
 * processes get time to exit too. */
static void
supervise (int queue_fd, int signals_fd, int errors_fd, long long left_us)
{
  long long now_us = inf_step_now_us ();
  Deadlines deadlines = make_deadlines (now_us, left_us);

  while (now_us < deadlines.kill_us)
    {
      struct pollfd fds[] = {
        { .fd = queue_fd, .events = POLLIN },
        { .fd = signals_fd, .events = POLLIN },
        { .fd = errors_fd, .events = POLLIN },
      };
      bool is_terminating = deadlines.kill_us != INF_SCRIPT_NEVER;
      bool is_cancelled = false;

      poll (fds, sizeof fds / sizeof *fds, get_timeout_ms (&deadlines, now_us));
      now_us = inf_step_now_us ();
      if (read_errors (errors_fd))
        last_error_us = now_us;
      bool has_children = reap_children (signals_fd);
      if (fds[0].revents && !read_order (queue_fd, &deadlines, &is_cancelled))
        return;
      if (script == 0 && is_terminating && has_children)
        continue;
      if (script == 0)
        return;

      if (now_us >= deadlines.signal_us)
        {
          deadlines.signal_us = INF_SCRIPT_NEVER;
          deadlines.has_signaled = true;
          inf_script_signal_send (&options.signal, script);
        }
      bool has_timed_out = now_us >= deadlines.limit_us;
      if (!is_terminating && (has_timed_out || is_cancelled))
        {
          result.has_timed_out = has_timed_out;
          deadlines.kill_us = now_us + KILL_DELAY_US;
          terminate ();
        }
    }
}

/* Adds the end of the error file to the result. The step has only a descriptor for writing. */
static void
read_error_file (void)
{
  char path[32];

  snprintf (path, sizeof path, "/proc/self/fd/%d", error_file);
  int fd = open (path, O_RDONLY);
  if (fd < 0)
    return;
  lseek (fd, -(off_t)sizeof result.last_lines, SEEK_END);
  read_all_errors (fd);
  close (fd);
}

/* Puts the last whole lines of the output file into the result, because they have the answers.
 * @start_bytes: the size of the file before the step, which may append to it */
static void
read_output_file (off_t start_bytes)
{
  char path[32];
  char text[sizeof result.last_output];

  snprintf (path, sizeof path, "/proc/self/fd/%d", output_file);
  int fd = open (path, O_RDONLY);
  if (fd < 0)
    return;
  off_t offset = MAX (lseek (fd, 0, SEEK_END) - (off_t)sizeof text + 1, start_bytes);
  ssize_t n_read = pread (fd, text, sizeof text - 1, offset);
  close (fd);
  text[MAX (n_read, 0)] = '\0';
  for (char *c = text; *c; c++)
    if (*c == '\r')
      *c = '\n';
  strcpy (result.last_output, offset > start_bytes ? text + strcspn (text, "\n") : text);
}

static void
keep_last_lines (void)
{
  char *start = result.last_lines + strlen (result.last_lines);
  unsigned n_newlines = 0;

  for (; start > result.last_lines; start--)
    {
      if (start[-1] == '\n')
        n_newlines++;
      if (n_newlines > MAX_LAST_LINES)
        break;
    }
  memmove (result.last_lines, start, strlen (start) + 1);
}

/* Only the calendar clock dates a file, and it runs on during a suspension. So this assumes that
 * any suspension came after the last write to the error file.
 *
 * @start_us, @start_unix_us: when the step began, on both clocks */
static void
describe_ending (long long start_us, long long start_unix_us)
{
  long long end_us = inf_step_now_us ();
  struct stat info;

  if (fstat (error_file, &info) == 0 && S_ISREG (info.st_mode))
    last_error_us = start_us + inf_step_timespec_to_us (&info.st_mtim) - start_unix_us;
  result.ending.line_age_us = MAX (end_us - last_error_us, 0);

  const InfLastFile *file = inf_last_file_find ();
  long long file_us = start_us + file->written_unix_us - start_unix_us;
  result.ending.file_age_us = *file->path ? MAX (end_us - file_us, 0) : 0;
  strcpy (result.ending.file, file->path);
}

static int
remove_file (const char *path, const struct stat *info, int type, struct FTW *place)
{
  return remove (path);
}

static void
send_result (int fd)
{
  size_t size_bytes = offsetof (InfStepResult, last_lines) + strlen (result.last_lines);
  InfStepFrame unread;

  inf_step_frame_write (fd, INF_STEP_EXIT, &result, size_bytes);
  /* Closing with an unread frame would reset the connection and could discard the result. */
  shutdown (fd, SHUT_WR);
  while (inf_step_frame_read (fd, &unread))
    continue;
}

static bool
is_regular_file (int fd)
{
  struct stat info;

  return fstat (fd, &info) == 0 && S_ISREG (info.st_mode);
}

/* @frame: the %INF_STEP_START that the queue has sent on @fd. Returns after sending the result. */
int
inf_workflow_step_serve (int fd, const InfStepFrame *frame)
{
  int signals_fd = inf_step_watch_signals ();
  int errors[2]; /* a pipe for the messages that the result must have */
  InfStepStart start;

  memcpy (&start, frame->data, sizeof start);
  if (signals_fd < 0 || pipe2 (errors, O_CLOEXEC) != 0 || dup2 (errors[1], STDERR_FILENO) < 0)
    return inf_step_fail ("cannot start a step");
  fcntl (errors[0], F_SETFL, O_NONBLOCK);
  bool is_ready = prepare (fd, &start);
  /* This ends the step server's timeout for receiving a request. */
  inf_step_clear_timeout ();

  /* Errors that would go to /dev/null go to the pipe instead, for the job's log. */
  bool has_error_file = is_ready && is_regular_file (error_file);
  int error_fd = has_error_file ? error_file : errors[1];
  bool has_output_file = is_ready && is_regular_file (output_file);
  off_t output_start_bytes = has_output_file ? lseek (output_file, 0, SEEK_END) : 0;
  result.status = EXIT_FAILURE;
  struct timespec start_time;
  clock_gettime (CLOCK_REALTIME, &start_time);
  long long start_us = inf_step_now_us ();
  inf_last_file_begin ();
  if (is_ready)
    start_script (error_fd);
  if (script > 0)
    supervise (fd, signals_fd, errors[0], start.left_us);
  inf_step_kill_descendants ();

  /* A full pipe would block the next message. */
  if (read_errors (errors[0]))
    last_error_us = inf_step_now_us ();
  read_all_errors (errors[0]);
  if (result.has_timed_out)
    dprintf (error_fd, "infinity: this step reached its time limit\n");
  else if (is_ready && result.status != 0)
    describe_ending (start_us, inf_step_timespec_to_us (&start_time));
  if (has_output_file && result.status == 0)
    read_output_file (output_start_bytes);
  if (has_error_file)
    read_error_file ();
  read_all_errors (errors[0]);
  keep_last_lines ();
  nftw (private_dir, remove_file, 1, FTW_DEPTH | FTW_PHYS);
  send_result (fd);
  return EXIT_SUCCESS;
}
