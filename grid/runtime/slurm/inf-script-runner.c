#include "grid/runtime/slurm/inf-script-runner.h"

#include "grid/runtime/folder/inf-write-mark.h"
#include "grid/runtime/mpi/inf-step-exec.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-text.h"
#include "grid/runtime/workflow/inf-workflow.h"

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

/* Runs a job script in a Slurm-like environment, and copies its output to its output files. */

/* How long output is still copied after the script has exited, if it left processes behind. */
#define DRAIN_MS 500
/* A full pipe is one read. */
#define READ_BYTES 65536

static InfStepHosts hosts;

static void
set_variables (void)
{
  unsigned ranks[INF_STEP_MAX_HOSTS] = { 0 }, cpus[INF_STEP_MAX_HOSTS] = { 0 }, n_ranks = 0;

  for (unsigned i = 0; i < hosts.n; i++)
    {
      n_ranks += ranks[i] = hosts.items[i].n_ranks;
      cpus[i] = hosts.items[i].n_cpus;
    }
  inf_step_set_number ("SLURM_NTASKS", n_ranks);
  inf_step_set_number ("SLURM_NPROCS", n_ranks);
  inf_step_set_number ("SLURM_NNODES", hosts.n);
  inf_step_set_number ("SLURM_JOB_NUM_NODES", hosts.n);
  inf_step_set_number ("SLURM_CPUS_ON_NODE", cpus[0]);
  inf_step_set_cpu_count (getenv ("SLURM_CPUS_ON_NODE"));
  if (ranks[0] * hosts.n == n_ranks)
    inf_step_set_number ("SLURM_NTASKS_PER_NODE", ranks[0]);
  setenv ("SLURM_JOB_NODELIST", inf_step_hosts_format_names (&hosts, cpus), 1);
  setenv ("SLURM_NODELIST", inf_step_hosts_format_names (&hosts, cpus), 1);
  /* Given that variable, an Open MPI 4 program without a launcher starts only if it has its Slurm
   * component. mpirun excludes the component again. */
  if (getenv ("OMPI_MCA_schizo"))
    setenv (INF_STEP_SCHIZO_VARIABLE, getenv ("OMPI_MCA_schizo"), 1);
  unsetenv ("OMPI_MCA_schizo");
  setenv ("OMPI_MCA_ess_singleton_isolated", "1", 0);
  /* Open MPI 5's mpirun then runs Infinity's, even if the script calls it by its path. */
  if (getenv ("PRTE_MCA_prte_default_hostfile"))
    setenv ("OMPI_PRTERUN", INF_STEP_COMMAND_DIR "/mpirun", 1);
  setenv ("SLURM_TASKS_PER_NODE", inf_step_hosts_format_counts (&hosts, ranks), 1);
  setenv ("SLURM_JOB_CPUS_PER_NODE", inf_step_hosts_format_counts (&hosts, cpus), 1);
  inf_step_set_number ("SLURM_JOB_UID", getuid ());
  inf_step_set_number ("SLURM_JOB_GID", getgid ());
  inf_srun_rank_set_place (0, 0, 0, hosts.items[0].name);
}

/* Returns whether a line of @script sets OMP_NUM_THREADS without using its old value. */
static bool
replaces_threads (const char *script)
{
  FILE *file = fopen (script, "re");
  bool is_found = false;

  for (char line[4096]; file && !is_found && fgets (line, sizeof line, file);)
    {
      const char *name = strstr (line, "OMP_NUM_THREADS=");

      is_found = name && line[strspn (line, " \t")] != '#' && !strstr (name + 1, "OMP_NUM_THREADS");
    }
  if (file)
    fclose (file);
  return is_found;
}

/* If @script may set the same number itself, a space tells the two apart. OpenMP allows that. */
static void
set_threads (const char *script)
{
  const char *rank_threads = getenv (INF_STEP_THREADS_VARIABLE);
  char threads[16];

  if (!rank_threads || (unsigned)atoi (rank_threads) == hosts.items[0].n_cpus)
    return;
  snprintf (threads, sizeof threads, replaces_threads (script) ? "%u " : "%u",
            hosts.items[0].n_cpus);
  setenv ("OMP_NUM_THREADS", threads, 1);
  setenv (INF_STEP_SCRIPT_THREADS_VARIABLE, threads, 1);
}

/* Puts Infinity's commands first in PATH. A launcher that is only a name is looked up before. */
static bool
add_commands (void)
{
  const char *launcher = getenv (INF_STEP_LAUNCHER_VARIABLE);
  const char *path = getenv ("PATH") ? getenv ("PATH") : "/usr/bin:/bin";
  char *text;

  for (const char *dir = path; launcher && *launcher != '/' && *dir; dir += *dir == ':')
    {
      if (asprintf (&text, "%.*s/%s", (int)strcspn (dir, ":"), dir, launcher) < 0)
        return false;
      if (access (text, X_OK) == 0)
        setenv (INF_STEP_LAUNCHER_VARIABLE, launcher = text, 1);
      dir += strcspn (dir, ":");
    }
  return inf_step_has_prefix (path, INF_STEP_COMMAND_DIR ":")
         || (asprintf (&text, "PATH=" INF_STEP_COMMAND_DIR ":%s", path) > 0 && putenv (text) == 0);
}

/* Calls the interpreter itself, because a job script needs no execute permission or "#!" line.
 * @may_be_program: whether @path may also be a binary, or a name in PATH */
int
inf_script_runner_exec (char *path, char **args, bool may_be_program)
{
  size_t n_args = (size_t)inf_step_count_strings (args);
  /* Up to four words are added in front. */
  char **argv = (char **)inf_step_need (calloc (n_args + 6, sizeof *argv)) + 4;
  sigset_t none;
  static char line[256];
  FILE *file = may_be_program && !strchr (path, '/') ? NULL : fopen (path, "re");
  char *interpreter = (char *)"/bin/bash", *option = NULL;

  argv[0] = path;
  memcpy (argv + 1, args, n_args * sizeof *args);
  /* Scripts end their background steps with "kill 0". */
  setpgid (0, 0);
  sigemptyset (&none);
  sigprocmask (SIG_SETMASK, &none, NULL);
  signal (SIGPIPE, SIG_DFL);
  bool has_line = file && fgets (line, sizeof line, file);
  if (may_be_program && (!file || inf_step_has_prefix (line, "\177ELF")))
    {
      inf_step_exec (argv);
      inf_step_fail ("cannot run '%s'", path);
      return INF_STEP_EXIT_NOT_FOUND;
    }
  if (has_line && strncmp (line, "#!", 2) == 0)
    {
      for (size_t n = strlen (line); strchr (" \t\n", line[n - 1]);)
        line[--n] = '\0';
      option = line + 2 + strspn (line + 2, " \t");
      interpreter = strsep (&option, " \t");
      option = option ? option + strspn (option, " \t") : NULL;
    }
  /* A login shell is how clusters provide "module". Here its profile would only reset PATH. */
  if (option && strstr (interpreter, "sh")
      && (!strcmp (option, "-l") || !strcmp (option, "--login")))
    option = NULL;
  /* Only bash reads BASH_ENV. */
  const char *name = strrchr (interpreter, '/');
  if (name && (!strcmp (name, "/sh") || !strcmp (name, "/dash") || !strcmp (name, "/zsh"))
      && access (INF_STEP_FUNCTIONS_FILE, F_OK) == 0)
    {
      *--argv = (char *)". " INF_STEP_FUNCTIONS_FILE "; . \"$0\"";
      *--argv = (char *)"-c";
    }
  if (option)
    *--argv = option;
  *--argv = interpreter;
  execv (interpreter, argv);
  inf_step_fail ("cannot run '%s'", interpreter);
  return INF_STEP_EXIT_NOT_FOUND;
}

/* Removes the harmless warning that inf-mpiexec-output.c describes. Returns the new size. */
size_t
inf_step_remove_warnings (char *data, size_t size_bytes)
{
  static const char words[] = "sh: Warning: setpgid(";

  for (char *found; (found = memmem (data, size_bytes, words, sizeof words - 1));)
    {
      char *start = memrchr (data, '[', (size_t)(found - data));
      char *end = memchr (found, '\n', size_bytes - (size_t)(found - data));

      if (!start || !end || memchr (start, '\n', (size_t)(found - start)))
        break;
      memmove (start, end + 1, size_bytes - (size_t)(end + 1 - data));
      size_bytes -= (size_t)(end + 1 - start);
    }
  return size_bytes;
}

static bool has_lost_output;
static bool is_in_line; /* whether standard output has an incomplete line */

static void
copy_output (struct pollfd *from, int stream, int file)
{
  static char data[READ_BYTES];
  ssize_t n = read (from->fd, data, sizeof data);

  if (n <= 0)
    {
      from->fd = -1;
      return;
    }
  size_t size_bytes
      = stream == STDERR_FILENO ? inf_step_remove_warnings (data, (size_t)n) : (size_t)n;
  if (!inf_step_write_all (file, data, size_bytes) && !has_lost_output)
    has_lost_output = inf_step_fail ("cannot write the script's output file");
  inf_step_write_all (stream, data, size_bytes);
  if (stream == STDOUT_FILENO)
    is_in_line = data[n - 1] != '\n';
}

/* Prints the latest counts of a workflow's queue between two lines of its command. */
static void
report_steps (const struct pollfd *from, bool is_last)
{
  static InfQueueTotals totals;

  while (from->revents && read (from->fd, &totals, sizeof totals) > 0)
    ;
  if (totals.n_steps == 0 || (is_in_line && !is_last))
    return;
  dprintf (STDOUT_FILENO, "%s@infinity steps %u %u %u\n", is_in_line ? "\n" : "", totals.n_ended,
           totals.n_failed, totals.n_steps);
  totals.n_steps = 0;
}

static volatile sig_atomic_t is_in_grace;
static int error_file;

static void
on_grace (int number)
{
  static const char notice[]
      = "infinity: this job is being stopped; 'infinity job show' gives the reason\n";
  int saved = errno;

  /* The job may be killed at any moment now. */
  inf_step_write_all (error_file, notice, sizeof notice - 1);
  errno = saved;
  is_in_grace = 1;
}

/* Returns the script's exit status. @fds: its standard output and error, a signalfd, and a
 * workflow's reports */
static int
forward (pid_t pid, struct pollfd fds[4], const int files[2])
{
  struct signalfd_siginfo info;
  long long deadline_us = 0;
  int status = -1, wait_status;

  for (bool is_last = false; !is_last;)
    {
      bool is_draining = status >= 0 && !is_in_grace;

      is_last
          = is_draining && (inf_step_now_us () >= deadline_us || (fds[0].fd < 0 && fds[1].fd < 0));
      if (poll (fds, 4, is_last ? 0 : is_draining ? DRAIN_MS : -1) < 0)
        continue;
      for (int i = 0; i < 2; i++)
        if (fds[i].revents)
          copy_output (&fds[i], STDOUT_FILENO + i, files[i]);
      report_steps (&fds[3], is_last);
      if (fds[2].revents && read (fds[2].fd, &info, sizeof info) > 0
          && waitpid (pid, &wait_status, WNOHANG) == pid)
        {
          status = inf_step_exit_status (wait_status);
          deadline_us = inf_step_now_us () + DRAIN_MS * 1000;
        }
    }
  return status == 0 && has_lost_output ? 1 : status;
}

/**
 * inf_script_runner_run:
 * @output: the pattern for the output file
 * @error: the pattern for the error file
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
  int out[2], err[2], reports[2], files[2];
  sigset_t children;

  if (!inf_script_runner_prepare (argv[0], 0) || !inf_step_is_first_time (INF_STEP_SCRIPT_FILE))
    return inf_step_fail ("cannot create files in %s", INF_STEP_DIR);
  int flags = inf_srun_rank_appends_by_default () ? 0 : O_TRUNC;
  if ((files[0] = inf_srun_rank_open_output (output, flags)) < 0
      || (files[1] = inf_srun_rank_open_output (error, flags)) < 0)
    return 1;
  for (int i = 0; i < 2; i++)
    inf_write_mark_note_open (files[i], O_WRONLY | O_APPEND | flags, "");
  if (getenv ("SLURM_RESTART_COUNT"))
    dprintf (files[1], "infinity: this job was restarted; 'infinity job log' has the output of its "
                       "earlier attempts\n");
  error_file = files[1];
  prctl (PR_SET_NAME, INF_STEP_WRAPPER_NAME);
  signal (SIGURG, on_grace);
  sigemptyset (&children);
  sigaddset (&children, SIGCHLD);
  sigprocmask (SIG_BLOCK, &children, NULL);
  int children_fd = signalfd (-1, &children, SFD_CLOEXEC);
  pid_t pid = -1;
  if (children_fd < 0 || pipe2 (out, O_CLOEXEC) != 0 || pipe2 (err, O_CLOEXEC) != 0
      || pipe2 (reports, O_CLOEXEC | O_NONBLOCK) != 0 || (pid = fork ()) < 0)
    return inf_step_fail ("cannot start the script");
  if (pid == 0)
    {
      inf_step_set_number ("SLURM_TASK_PID", (unsigned)getpid ());
      _exit (dup2 (out[1], STDOUT_FILENO) < 0 || dup2 (err[1], STDERR_FILENO) < 0
                 ? INF_STEP_EXIT_FAILED
             : getenv (INF_STEP_WORKFLOW_VARIABLE)
                 ? inf_workflow_run (argv, reports[1])
                 : inf_script_runner_exec (argv[0], argv + 1, false));
    }
  close (out[1]);
  close (err[1]);
  return forward (
      pid,
      (struct pollfd[]){
          { out[0], POLLIN }, { err[0], POLLIN }, { children_fd, POLLIN }, { reports[0], POLLIN } },
      files);
}

static const char *
get_variable (const char *name)
{
  return getenv (name) ? getenv (name) : "";
}

/* @args: (array zero-terminated=1): the arguments, without argv[0] */
int
inf_step_scontrol (char **args)
{
  const char *subject = args[0] && args[1] && strcmp (args[0], "show") == 0 ? args[1] : "";

  if (strcmp (subject, "hostnames") == 0 || strcmp (subject, "hostname") == 0)
    {
      const char *list = args[2] ? args[2] : get_variable ("SLURM_JOB_NODELIST");

      errno = 0;
      if (strchr (list, '['))
        return !!inf_step_fail ("Infinity does not support ranges such as '%s'", list);
      for (; *list; list++)
        putchar (*list == ',' ? '\n' : *list);
      return putchar ('\n') == EOF;
    }
  errno = 0;
  if (strncmp (subject, "job", strlen ("job")) != 0)
    return !!inf_step_fail ("Infinity supports only 'show hostnames' and 'show job'");
  if (getenv (INF_STEP_WORKFLOW_VARIABLE) && args[2] && atoi (args[2]) > 0
      && strcmp (args[2], get_variable ("SLURM_JOB_ID")) != 0)
    return !!inf_step_fail ("Infinity shows only the current step; use sacct for others");
  printf ("JobId=%s JobName=%s\n   NodeList=%s\n   NumNodes=%s NumTasks=%s\n   WorkDir=%s\n",
          get_variable ("SLURM_JOB_ID"), get_variable ("SLURM_JOB_NAME"),
          get_variable ("SLURM_JOB_NODELIST"), get_variable ("SLURM_JOB_NUM_NODES"),
          get_variable ("SLURM_NTASKS"), get_variable ("SLURM_SUBMIT_DIR"));
  return 0;
}

/* Gives a process beside the script the variables and commands that the script starts with. */
void
inf_script_runner_set_environment (void)
{
  if (inf_step_hosts_read (&hosts) && add_commands ())
    set_variables ();
}

int
inf_step_module (void)
{
  if (inf_step_is_first_time (INF_STEP_DIR "/module-called"))
    fprintf (stderr, INF_STEP_MODULE_NOTICE "\n");
  return 0;
}

/* Sets the variables of a script. @cpus_per_rank: of a workflow's step; 0 for the job's script */
bool
inf_script_runner_prepare (const char *path, unsigned cpus_per_rank)
{
  const char *initial
      = getenv (INF_STEP_SCRIPT_THREADS_VARIABLE) ?: getenv (INF_STEP_THREADS_VARIABLE);
  const char *threads = getenv ("OMP_NUM_THREADS");

  if (!inf_step_hosts_read (&hosts)
      || !inf_step_hosts_select (&hosts, NULL, false, inf_step_get_path (".")) || !add_commands ())
    return false;
  set_variables ();
  if (cpus_per_rank > 0 && (!threads || (initial && strcmp (threads, initial) == 0)))
    {
      inf_step_set_number ("OMP_NUM_THREADS", cpus_per_rank);
      inf_step_set_number (INF_STEP_THREADS_VARIABLE, cpus_per_rank);
      inf_step_set_number (INF_STEP_SCRIPT_THREADS_VARIABLE, cpus_per_rank);
    }
  else if (cpus_per_rank > 0)
    return unsetenv (INF_STEP_THREADS_VARIABLE) == 0;
  set_threads (path);
  return true;
}
