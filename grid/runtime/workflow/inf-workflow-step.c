#include "grid/runtime/workflow/inf-workflow-step.h"

#include "grid/runtime/slurm/inf-script-runner.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/slurm/inf-srun.h"
#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-text.h"

#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* Runs one step of a workflow as a job script, in a process of the step server on its first host.
 */

#define KILL_DELAY_US 10000000
#define MAX_LAST_LINES 40
#define NEVER LLONG_MAX

static InfStepHosts hosts;
static InfSrunOptions options;
static InfStepResult result;
static char dir[64], script_path[80];
static pid_t script;

static char **
receive_strings (int fd)
{
  InfStepFrame frame;

  if (!inf_step_frame_read (fd, &frame))
    _exit (INF_STEP_EXIT_FAILED);
  return inf_step_frame_split (&frame);
}

static void
put_variables (char **entries)
{
  for (; *entries; entries++)
    if (!inf_step_has_prefix (*entries, "INFINITY_HOST="))
      putenv (*entries);
}

static void
set_variables (const InfStepStart *start, const char *submit_dir)
{
  char list[INF_STEP_MAX_HOSTS * 64] = "";

  for (unsigned i = 0; i < hosts.n; i++)
    if (start->ranks[i] > 0)
      sprintf (list + strlen (list), "%s slots=%u # cpus=%u,", hosts.items[i].address,
               start->ranks[i], inf_srun_count_cpus (&options, &hosts.items[i], start->ranks[i]));
  inf_step_unset_variables (
      "SLURM_ARRAY_ SLURM_STEP SLURM_MEM_PER_ SLURM_CPUS_PER_TASK= SLURM_NTASKS_PER_NODE= "
      "SLURM_OPEN_MODE= INFINITY_STDIN " INF_STEP_ALL_SLOTS_VARIABLE);
  setenv (INF_STEP_HOSTS_VARIABLE, list, 1);
  setenv (INF_STEP_DIR_VARIABLE, dir, 1);
  setenv ("SLURM_SUBMIT_DIR", submit_dir, 1);
  setenv ("SLURM_JOB_NAME", options.name, 1);
  inf_step_set_number ("SLURM_JOB_ID", start->id);
  inf_step_set_number ("SLURM_JOBID", start->id);
  inf_step_set_number ("SLURM_CPUS_PER_TASK", options.cpus_per_rank);
  if (options.memory_mib > 0)
    inf_step_set_number (options.is_memory_per_cpu ? "SLURM_MEM_PER_CPU" : "SLURM_MEM_PER_NODE",
                         options.memory_mib);
  if (options.appends)
    setenv ("SLURM_OPEN_MODE", "a", 1);
  if (!options.array)
    return;
  inf_step_set_number ("SLURM_ARRAY_JOB_ID", start->array_id);
  inf_step_set_number ("SLURM_ARRAY_TASK_ID", start->index);
  inf_step_set_number ("SLURM_ARRAY_TASK_COUNT", start->n_indices);
  inf_step_set_number ("SLURM_ARRAY_TASK_MIN", start->first_index);
  inf_step_set_number ("SLURM_ARRAY_TASK_MAX", start->last_index);
  inf_step_set_number ("SLURM_ARRAY_TASK_STEP", start->second_index - start->first_index ?: 1);
}

/* Receives the step, and opens its standard streams. Returns false after printing an error. */
static bool
prepare (int fd, const InfStepStart *start, int files[2])
{
  InfStepFrame text;

  put_variables (receive_strings (fd));
  char **words = receive_strings (fd);
  put_variables (receive_strings (fd));
  snprintf (dir, sizeof dir, INF_STEP_DIR "/step-%u", start->id);
  snprintf (script_path, sizeof script_path, "%s/script", dir);
  unsetenv (INF_STEP_HOSTS_VARIABLE);
  if (!inf_step_frame_read (fd, &text) || !inf_sbatch_options_parse (&options, words)
      || !inf_step_hosts_read (&hosts))
    return false;
  set_variables (start, words[0]);
  if (mkdir (dir, 0700) != 0 || !inf_step_write_file (script_path, text.data, 0700)
      || !inf_script_runner_prepare (script_path, options.cpus_per_rank))
    return !inf_step_fail ("cannot create files in %s", INF_STEP_DIR);
  /* The directory of sbatch may exist only on its own host. */
  if ((!(options.dir && *options.dir == '/') && chdir (words[0]) != 0)
      || (options.dir && chdir (options.dir) != 0))
    return !inf_step_fail ("cannot change to '%s'", options.dir ?: words[0]);
  setenv ("PWD", get_current_dir_name () ?: ".", 1);
  if (options.input && !freopen (options.input, "r", stdin))
    return !inf_step_fail ("cannot read '%s'", options.input);
  const char *output = options.output ?: options.array ? "slurm-%A_%a.out" : "slurm-%j.out";
  int flags = options.appends ? 0 : O_TRUNC;
  return (files[0] = inf_srun_rank_open_output (output, flags)) >= 0
         && (files[1] = options.error ? inf_srun_rank_open_output (options.error, flags) : files[0])
                >= 0;
}

/* The ranks of srun and mpirun are below the step servers, and not below this process. */
static void
signal_ranks (int number)
{
  char command[64];

  snprintf (command, sizeof command, INF_STEP_PATH " --signal %d", number);
  inf_step_hosts_read (&hosts);
  for (unsigned i = 0; i < hosts.n; i++)
    if (fork () == 0)
      _exit (!freopen ("/dev/null", "r", stdin)
             || inf_step_client_run (hosts.items[i].address, (char *[]){ command, NULL }, false));
}

/* Adds the next piece of error output to the result, and drops the oldest. */
static bool
read_errors (int fd)
{
  char data[sizeof result.last_lines / 2], *text = result.last_lines;
  ssize_t n = read (fd, data, sizeof data);

  if (n <= 0)
    return false;
  size_t length = strlen (text), kept = MIN (length, sizeof result.last_lines - 1 - (size_t)n);
  memmove (text, text + length - kept, kept);
  *(char *)mempcpy (text + kept, data, (size_t)n) = '\0';
  return true;
}

/* Returns when the script has exited. After SIGTERM, its other processes get time to exit too. */
static void
supervise (int fd, int signals_fd, int errors_fd)
{
  long long now_us = inf_step_now_us (), limit_us = (long long)options.limit_s * 1000000;
  long long end_us = limit_us > 0 ? now_us + limit_us : NEVER, warn_us = NEVER, kill_us = NEVER;

  if (limit_us > 0 && options.signal > 0)
    warn_us = end_us
              - (options.signal_lead_s < options.limit_s ? options.signal_lead_s * 1000000LL
                                                         : limit_us / 2);
  for (pid_t child = 0; now_us < kill_us && (script > 0 || (kill_us != NEVER && child == 0));)
    {
      struct pollfd fds[] = { { fd, POLLIN }, { signals_fd, POLLIN }, { errors_fd, POLLIN } };
      long long next_us = kill_us != NEVER ? kill_us : MIN (warn_us, end_us);
      InfStepFrame frame;
      int status;

      poll (fds, 3, (int)MIN ((next_us - now_us) / 1000 + 1, INT_MAX));
      now_us = inf_step_now_us ();
      read_errors (errors_fd);
      bool is_in_grace = inf_step_read_signals (signals_fd);
      while ((child = waitpid (-1, &status, WNOHANG)) > 0)
        if (child == script)
          {
            result.status = (unsigned char)inf_step_exit_status (status);
            script = 0;
            is_in_grace |= inf_step_read_signals (signals_fd);
          }
      /* The job is being stopped, and the step will run again. It must not write its results twice.
       */
      if (is_in_grace && !inf_step_may_be_saving ())
        inf_step_kill_descendants ();
      while (is_in_grace)
        if (wait (NULL) < 0)
          pause ();
      if (fds[0].revents && !inf_step_frame_read (fd, &frame))
        return;
      if (script > 0 && now_us >= warn_us)
        {
          if (options.signals_script)
            kill (script, options.signal);
          else
            signal_ranks (options.signal);
          warn_us = NEVER;
        }
      if (script > 0 && kill_us == NEVER && (now_us >= end_us || fds[0].revents))
        {
          result.has_timed_out = now_us >= end_us;
          kill_us = now_us + KILL_DELAY_US;
          kill (script, SIGTERM);
          inf_step_signal_programs (SIGTERM, getpid (), script);
          signal_ranks (SIGTERM);
        }
    }
}

static void
collect_last_lines (int pipe_fd, int file)
{
  char path[32], *start;

  snprintf (path, sizeof path, "/proc/self/fd/%d", file);
  int fd = open (path, O_RDONLY);
  lseek (fd, -(off_t)sizeof result.last_lines, SEEK_END);
  while (read_errors (fd) || read_errors (pipe_fd))
    ;
  start = strchr (result.last_lines, '\0');
  for (int n = 0; start > result.last_lines && (n += start[-1] == '\n') <= MAX_LAST_LINES;)
    start--;
  memmove (result.last_lines, start, strlen (start) + 1);
}

static int
remove_file (const char *path, const struct stat *info, int type, struct FTW *place)
{
  return remove (path);
}

/* @frame: the %INF_STEP_START that the queue has sent on @fd. Returns after sending the result. */
int
inf_workflow_step_serve (int fd, const InfStepFrame *frame)
{
  int errors[2], files[2] = { -1, -1 }, signals_fd = inf_step_watch_signals ();
  struct stat info;
  InfStepStart start;

  memcpy (&start, frame->data, sizeof start);
  if (signals_fd < 0 || pipe2 (errors, O_CLOEXEC) != 0 || dup2 (errors[1], STDERR_FILENO) < 0)
    return inf_step_fail ("cannot start a step");
  fcntl (errors[0], F_SETFL, O_NONBLOCK);
  bool is_ready = prepare (fd, &start, files);
  /* Errors that would go to /dev/null stay in the pipe, for the job's log. */
  bool has_file = is_ready && fstat (files[1], &info) == 0 && S_ISREG (info.st_mode);
  alarm (0);
  if (is_ready && (script = fork ()) < 0)
    inf_step_fail ("cannot start the script");
  if (is_ready && script == 0)
    {
      dup2 (files[0], STDOUT_FILENO);
      dup2 (has_file ? files[1] : errors[1], STDERR_FILENO);
      inf_step_set_number ("SLURM_TASK_PID", (unsigned)getpid ());
      _exit (inf_script_runner_exec (script_path, options.command + (*options.command != NULL),
                                     false));
    }
  result.status = script > 0 ? 128 + SIGKILL : 1;
  supervise (fd, signals_fd, errors[0]);
  inf_step_kill_descendants ();
  /* A full pipe would block the next message. */
  while (read_errors (errors[0]))
    ;
  if (result.has_timed_out)
    dprintf (has_file ? files[1] : errors[1], "infinity: this step reached its time limit\n");
  collect_last_lines (errors[0], has_file ? files[1] : -1);
  nftw (dir, remove_file, 1, FTW_DEPTH | FTW_PHYS);
  inf_step_frame_write (fd, INF_STEP_EXIT, &result,
                        (size_t)(strchr (result.last_lines, '\0') - (char *)&result));
  /* Closing with an unread frame would reset the connection and could discard the result. */
  shutdown (fd, SHUT_WR);
  while (inf_step_frame_read (fd, &(InfStepFrame){ 0 }))
    ;
  return 0;
}
