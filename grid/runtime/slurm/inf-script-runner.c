#include "grid/runtime/slurm/inf-script-runner.h"

#include "grid/runtime/preload/inf-first-access.h"
#include "grid/runtime/preload/inf-write-mark.h"
#include "grid/runtime/slurm/inf-script-info.h"
#include "grid/runtime/slurm/inf-script-process.h"
#include "grid/runtime/slurm/inf-script-timer.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-processes.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

/* Runs a job script, and copies its output to both its output files and the job's log. This file
 * also has the script's module command. */

/* How long output is still copied after the script has exited, if it left processes behind. */
#define DRAIN_MS 500
/* A full pipe is one read. */
#define READ_BYTES 65536
/* How much of the report lines may wait for the end of a line of output. */
#define MAX_REPORTS_BYTES (16 << 20)

/* The descriptors that the runner waits for. */
enum
{
  OUTPUT,
  ERRORS,
  CHILDREN,
  PROGRESS,
  TIMER,
  N_FDS,
};

static struct
{
  struct pollfd fds[N_FDS];
  int output_file;
  int error_file;
  pid_t script;           /* 0 after it has exited */
  int status;             /* of the script, after it has exited */
  long long drain_end_us; /* likewise */
  bool has_lost_output;   /* whether a write to one of the files has failed */
  bool is_in_line;        /* whether standard output has an incomplete line */
  char *reports;          /* not printed yet */
  size_t reports_bytes;
} runner;

static volatile sig_atomic_t is_in_grace;

/* Removes the harmless warning that inf-mpiexec-output.c describes. It is a line such as
 * "[elm:7] plm:rsh: Warning: setpgid(…) failed…". Returns the new size. */
size_t
inf_step_remove_warnings (char *data, size_t size_bytes)
{
  static const char words[] = "sh: Warning: setpgid(";
  char *found;

  while ((found = memmem (data, size_bytes, words, strlen (words))))
    {
      char *start = memrchr (data, '[', (size_t)(found - data));
      char *end = memchr (found, '\n', size_bytes - (size_t)(found - data));

      if (!start || !end || memchr (start, '\n', (size_t)(found - start)))
        break;
      char *next_line = end + 1;
      memmove (start, next_line, size_bytes - (size_t)(next_line - data));
      size_bytes -= (size_t)(next_line - start);
    }
  return size_bytes;
}

/* Copies the next piece from the script's pipe to @file and to this process's own @stream. */
static void
copy_output (struct pollfd *from, int stream, int file)
{
  static char data[READ_BYTES];
  ssize_t n_read = read (from->fd, data, sizeof data);

  if (n_read <= 0)
    {
      from->fd = -1;
      return;
    }
  size_t size_bytes = (size_t)n_read;
  if (stream == STDERR_FILENO)
    size_bytes = inf_step_remove_warnings (data, size_bytes);
  else
    runner.is_in_line = data[size_bytes - 1] != '\n';

  bool is_written = inf_step_write_all (file, data, size_bytes);
  if (!is_written && !runner.has_lost_output)
    {
      inf_step_fail ("cannot write the script's output file");
      runner.has_lost_output = true;
    }
  inf_step_write_all (stream, data, size_bytes);
}

/* A full pipe is read at once, so nothing is left when the script has exited. */
static void
read_progress (void)
{
  runner.reports = inf_step_need (realloc (runner.reports, runner.reports_bytes + READ_BYTES));
  ssize_t n_read
      = read (runner.fds[PROGRESS].fd, runner.reports + runner.reports_bytes, READ_BYTES);

  if (n_read > 0)
    runner.reports_bytes += (size_t)n_read;
}

/* A report must be a line of its own, so it waits for the end of the script's current line. */
static void
print_progress (bool must_end_line)
{
  if (runner.reports_bytes == 0 || (runner.is_in_line && !must_end_line))
    return;
  const char *last_end = memrchr (runner.reports, '\n', runner.reports_bytes);
  if (!last_end)
    return;

  size_t size_bytes = (size_t)(last_end + 1 - runner.reports);
  if (runner.is_in_line)
    inf_step_write_all (STDOUT_FILENO, "\n", 1);
  inf_step_write_all (STDOUT_FILENO, runner.reports, size_bytes);
  runner.reports_bytes -= size_bytes;
  memmove (runner.reports, last_end + 1, runner.reports_bytes);
}

static void
reap_script (void)
{
  struct signalfd_siginfo info;
  int wait_status;

  if (read (runner.fds[CHILDREN].fd, &info, sizeof info) <= 0 || runner.script == 0)
    return;
  if (waitpid (runner.script, &wait_status, WNOHANG) != runner.script)
    return;
  runner.script = 0;
  runner.status = inf_step_exit_status (wait_status);
  runner.drain_end_us = inf_step_now_us () + DRAIN_MS * 1000;
}

static void
on_grace (int number)
{
  static const char notice[]
      = "infinity: this job is being stopped; 'infinity job show' gives the reason\n";
  int saved = errno;

  /* The job may be killed at any moment now. */
  inf_step_write_all (runner.error_file, notice, sizeof notice - 1);
  errno = saved;
  is_in_grace = 1;
}

static void
handle_events (int timeout_ms)
{
  struct pollfd *fds = runner.fds;

  fds[TIMER].fd = inf_script_timer_get_fd ();
  if (poll (fds, N_FDS, inf_script_timer_shorten_timeout (timeout_ms)) < 0)
    return;
  /* Output may have come between the checks of the two pipes, and before the errors. */
  if (fds[ERRORS].revents && !fds[OUTPUT].revents)
    poll (&fds[OUTPUT], 1, 0);
  if (fds[OUTPUT].revents)
    copy_output (&fds[OUTPUT], STDOUT_FILENO, runner.output_file);
  if (fds[ERRORS].revents)
    copy_output (&fds[ERRORS], STDERR_FILENO, runner.error_file);
  if (fds[PROGRESS].revents)
    read_progress ();
  if (fds[CHILDREN].revents)
    reap_script ();
  if (fds[TIMER].revents)
    inf_script_timer_read_limit ();
  inf_script_timer_signal_if_due (is_in_grace ? 0 : runner.script);
}

static bool
is_drained (void)
{
  bool has_open_pipe = runner.fds[OUTPUT].fd >= 0 || runner.fds[ERRORS].fd >= 0;

  return !has_open_pipe || inf_step_now_us () >= runner.drain_end_us;
}

/* Returns the script's exit status, when its output has ended. */
static int
supervise (void)
{
  for (;;)
    {
      bool is_draining = runner.script == 0 && !is_in_grace;

      if (is_draining && is_drained ())
        break;
      handle_events (is_draining ? DRAIN_MS : -1);
      print_progress (is_in_grace || runner.reports_bytes > MAX_REPORTS_BYTES);
    }
  handle_events (0);
  print_progress (true);
  if (runner.status == 0 && runner.has_lost_output)
    return EXIT_FAILURE;
  return runner.status;
}

/* Returns false after printing an error. */
static bool
open_files (const char *output, const char *error)
{
  int flags = inf_srun_rank_appends_by_default () ? 0 : O_TRUNC;

  runner.output_file = inf_srun_rank_open_output (output, flags);
  if (runner.output_file < 0)
    return false;
  runner.error_file = inf_srun_rank_open_output (error, flags);
  if (runner.error_file < 0)
    return false;
  inf_first_access_note_open (runner.output_file, AT_FDCWD, "", O_WRONLY | flags, "");
  inf_write_mark_note_open (runner.output_file, O_WRONLY | O_APPEND | flags, "");
  inf_first_access_note_open (runner.error_file, AT_FDCWD, "", O_WRONLY | flags, "");
  inf_write_mark_note_open (runner.error_file, O_WRONLY | O_APPEND | flags, "");
  if (getenv ("SLURM_RESTART_COUNT"))
    dprintf (runner.error_file, "infinity: this job was restarted; 'infinity job log' has the "
                                "output of its earlier attempts\n");
  return true;
}

/* Returns a descriptor that is readable after SIGCHLD, or -1. */
static int
watch_children (void)
{
  sigset_t children;

  sigemptyset (&children);
  sigaddset (&children, SIGCHLD);
  sigprocmask (SIG_BLOCK, &children, NULL);
  return signalfd (-1, &children, SFD_CLOEXEC);
}

static bool
start_script (char **argv, InfScriptMain run_main)
{
  int output[2], errors[2], progress[2];
  int children_fd = watch_children ();

  if (children_fd < 0 || pipe2 (output, O_CLOEXEC) != 0 || pipe2 (errors, O_CLOEXEC) != 0
      || pipe2 (progress, O_CLOEXEC) != 0)
    return false;
  runner.script = fork ();
  if (runner.script < 0)
    return false;
  if (runner.script == 0)
    {
      inf_step_set_number ("SLURM_TASK_PID", (unsigned)getpid ());
      if (dup2 (output[1], STDOUT_FILENO) < 0 || dup2 (errors[1], STDERR_FILENO) < 0)
        _exit (INF_STEP_EXIT_FAILED);
      _exit (run_main (argv, progress[1]));
    }

  close (output[1]);
  close (errors[1]);
  runner.fds[OUTPUT].fd = output[0];
  runner.fds[ERRORS].fd = errors[0];
  runner.fds[CHILDREN].fd = children_fd;
  runner.fds[PROGRESS].fd = progress[0];
  for (int i = 0; i < N_FDS; i++)
    runner.fds[i].events = POLLIN;
  return true;
}

static int
exec_script (char **argv, int progress_fd)
{
  if (!inf_script_process_enter_dir ())
    return EXIT_FAILURE;
  return inf_script_process_exec (argv[0], argv + 1, false);
}

/* Like inf_script_runner_run(), but calls @run_main in place of the script. That function is also
 * responsible for the timer of inf-script-timer.c. */
int
inf_script_runner_run_main (const char *output, const char *error, char **argv,
                            InfScriptMain run_main)
{
  if (!inf_script_process_prepare (argv[0], 0) || !inf_step_is_first_time (INF_STEP_SCRIPT_FILE))
    return inf_step_fail ("cannot create files in %s", INF_STEP_DIR);
  if (!open_files (output, error))
    return EXIT_FAILURE;
  const char *limit_us = getenv (INF_STEP_LIMIT_VARIABLE);
  inf_script_info_set_paths (argv[0], runner.output_file, runner.error_file);
  inf_script_info_set_times (limit_us ? atoll (limit_us) : INF_SCRIPT_NEVER);
  prctl (PR_SET_NAME, INF_STEP_WRAPPER_NAME);
  signal (SIGURG, on_grace);
  if (!start_script (argv, run_main))
    return inf_step_fail ("cannot start the script");
  return supervise ();
}

/**
 * inf_script_runner_run:
 * @output: the pattern for the output file, relative to the job's working directory
 * @error: likewise for the error file
 * @argv: the script and its arguments
 *
 * Like `infinity-tee`, this does not return during the grace period, because ending the job would
 * kill the ranks that are writing a checkpoint.
 *
 * Returns: the script's exit status
 */
int
inf_script_runner_run (const char *output, const char *error, char **argv)
{
  inf_script_timer_start ();
  return inf_script_runner_run_main (output, error, argv, exec_script);
}

/* Gives a process beside the script the variables and commands that the script starts with. */
void
inf_script_runner_set_environment (void)
{
  inf_script_process_set_variables ();
}

/* Runs `module` or `ml`, which do nothing. Only the first call says so. */
int
inf_step_module (void)
{
  if (inf_step_is_first_time (INF_STEP_DIR "/module-called"))
    fprintf (stderr, INF_STEP_MODULE_NOTICE "\n");
  return EXIT_SUCCESS;
}
