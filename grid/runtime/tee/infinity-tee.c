/* infinity-tee PROGRAM ARGUMENT…
 *   Open MPI starts each rank through this wrapper. It copies the rank's output to the FIFO that
 *   the host's infinityd reads, if there is one. The copying process is not a child of PROGRAM, so
 *   PROGRAM does not notice it.
 *
 *   If INFINITY_STDIN is ADDRESS:PORT, rank 0 reads its standard input from there. With
 *   INFINITY_STDIN_ALL, every rank does. With INFINITY_OUTPUT, the output goes to the srun at that
 *   address (inf-srun-output.c).
 *
 *   It records the rank's start and exit for the supervisor of mpiexec (inf-step-launcher.c).
 *
 *   The wrapper exits as PROGRAM does, except after SIGURG, which marks the start of the
 *   grace period. mpiexec would otherwise kill the ranks that are still writing a checkpoint.
 *   Likewise, a failed rank of srun exits only when the supervisor allows it.
 *
 * infinity-tee --alone PROGRAM ARGUMENT…
 *   Runs a single process without Open MPI, and exits with its status as a shell would.
 *   INFINITY_COLUMNS marks the job's only process, and says which of its streams are terminals.
 *
 * infinity-tee --script PROGRAM ARGUMENT…
 *   Likewise for a job script, which may call launchers.
 *
 * infinity-tee --select N_RANKS =PROGRAM =ARGUMENT… [N_RANKS =PROGRAM =ARGUMENT…]…
 *   Runs the command that belongs to this rank. The "=" hides each word from mpiexec's parser.
 *
 * Called as mpirun, srun and so on, it reports that a rank cannot start other ranks.
 *
 * It is linked statically, because the sandbox may contain any C library, or none. */

#include "grid/runtime/mpi/inf-step-exec.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/step/inf-last-file.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-socket.h"
#include "grid/runtime/step/inf-step-text.h"
#include "grid/runtime/tee/inf-tee-input.h"
#include "grid/runtime/tee/inf-tee-output.h"
#include "grid/runtime/tee/inf-tee-rank.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#define EXIT_NOT_RUN 127
#define DRAIN_TIMEOUT_MS 2000
#define TERMINAL_ROWS 24
#define TERMINAL_COLUMNS 80
/* From this ptrace_scope on, Yama forbids reading the memory of other processes. */
#define YAMA_ADMIN_ONLY '2'

/* The descriptors of a rank's wrapper. Each may be -1. */
typedef struct
{
  int copier_fd;         /* from inf_tee_output_start_copier() */
  int ranks_fd;          /* from inf_tee_rank_record_start() */
  int launcher_error_fd; /* for messages that are not part of the output of a rank of srun */
} Rank;

/* This file exists once a rank of this launch has called a launcher. */
static char marker_path[sizeof INF_STEP_MARKER_FILE + 16];
static uint32_t n_earlier_mapping_conflicts;
static volatile sig_atomic_t is_in_grace;

/* Tries the program in each of the colon-separated @dirs. Returns if none has it. */
static void
exec_in_dirs (const char *dirs, char **argv)
{
  const char *dir = dirs;

  while (*dir != '\0')
    {
      size_t dir_length = strcspn (dir, ":");
      char path[PATH_MAX];
      int length = snprintf (path, sizeof path, "%.*s/%s", (int)dir_length, dir, argv[0]);

      if (length < (int)sizeof path)
        execv (path, argv);
      dir += dir_length;
      if (*dir == ':')
        dir++;
    }
}

/* Reads the program that the first line of the script at @path names. */
static bool
read_interpreter (const char *path, char interpreter[256])
{
  FILE *script = fopen (path, "r");

  if (!script)
    return false;
  int n_fields = fscanf (script, "#! %255[^ \t\n]", interpreter);
  fclose (script);
  return n_fields == 1;
}

static void
explain_exec_error (const char *program, int error)
{
  char interpreter[256];

  /* ENOENT may also mean that a script's interpreter is missing. */
  if (error != ENOENT || !read_interpreter (program, interpreter))
    fprintf (stderr, "%s: %s\n", program, strerror (error));
  else if (strchr (interpreter, '\r'))
    fprintf (stderr, "%s has Windows line endings; convert it with dos2unix\n", program);
  else
    fprintf (stderr, "%s needs the interpreter %s, which is missing in the job\n", program,
             interpreter);
}

/* Replaces this process with the program. Returns an exit status if that fails. */
static int
exec_program (char **argv)
{
  /* Open MPI 4 leaves the directories of "mpirun --path" to its wrapper. */
  const char *dirs = getenv ("OMPI_exec_path");

  if (dirs && !strchr (argv[0], '/'))
    exec_in_dirs (dirs, argv);
  inf_step_exec (argv);
  explain_exec_error (argv[0], errno);
  return EXIT_NOT_RUN;
}

static void
on_grace (int number)
{
  is_in_grace = 1;
}

/* Never returns during the grace period. Exiting would make mpiexec or the sandbox kill the
 * processes that are still writing a checkpoint. */
static void
stay_during_grace (void)
{
  while (is_in_grace)
    pause ();
}

/* Returns the exit status that a shell would report for the program. Most scripts ignore the
 * failure of a launcher, so a program that has called one fails even if it has returned 0. So does
 * one whose process was refused a mapping. */
static int
judge_exit (int wait_status)
{
  int status = inf_step_exit_status (wait_status);
  const char *explanation = inf_step_explain_marker (marker_path);

  if (status == 0 && inf_step_count_mapping_conflicts () != n_earlier_mapping_conflicts)
    {
      fputs (INF_STEP_MAPPING_CONFLICT_TEXT, stderr);
      return EXIT_FAILURE;
    }
  if (status != 0 || !explanation)
    return status;
  fputs (explanation, stderr);
  return INF_STEP_EXIT_LAUNCHER_CALLED;
}

/* Runs the launcher that the stub hides, which follows it in PATH. Returns if there is none. */
static void
exec_real_launcher (const char *name, char **argv)
{
  const char *path = getenv ("PATH") ?: "";
  const char *stubs = strstr (path, INF_STEP_STUB_DIR ":");

  if (!stubs)
    return;
  if (setenv ("PATH", stubs + strlen (INF_STEP_STUB_DIR ":"), 1) == 0)
    execvp (name, argv);
}

static int
run_launcher_stub (const char *name, char **argv)
{
  const char *option = argv[1] ?: "";
  bool is_sbatch = strcmp (name, "sbatch") == 0;

  if (inf_step_is_listed ("--version,-version,-V,--help,-h", option, strlen (option)))
    exec_real_launcher (name, argv);
  else
    inf_step_write_file (marker_path, is_sbatch ? name : "", 0600);
  if (is_sbatch)
    fputs (INF_SLURM_NEEDS_WORKFLOW_TEXT "\n", stderr);
  else
    fprintf (stderr, "%s cannot run inside a job; pass the program itself to infinity run\n", name);
  return INF_STEP_EXIT_LAUNCHER_CALLED;
}

/* Runs `infinity-tee --select`. */
static int
run_selected (char **words)
{
  long rank = inf_tee_rank_get_number ();
  long n_covered_ranks = 0;

  while (*words)
    {
      char **command = words + 1;
      size_t n_words = 0;

      n_covered_ranks += atol (words[0]);
      for (; command[n_words] && *command[n_words] == '='; n_words++)
        command[n_words] += strlen ("=");
      if (rank < n_covered_ranks && n_words > 0)
        {
          command[n_words] = NULL;
          return exec_program (command);
        }
      words = command + n_words;
    }
  fprintf (stderr, "infinity-tee: this rank has no command\n");
  return EXIT_NOT_RUN;
}

/* Opens a terminal that translates nothing, or a pipe if @n_columns is 0. */
static bool
open_stream (unsigned short n_columns, int fds[2])
{
  const struct winsize size = { .ws_row = TERMINAL_ROWS, .ws_col = n_columns };
  struct termios raw = { 0 };

  cfmakeraw (&raw);
  if (n_columns > 0 && openpty (&fds[0], &fds[1], NULL, &raw, &size) == 0)
    return true;
  return pipe (fds) == 0;
}

/* Reads and removes %INF_STEP_COLUMNS_VARIABLE. Returns whether it was set. */
static bool
take_columns (unsigned short *output_columns, unsigned short *error_columns)
{
  const char *text = getenv (INF_STEP_COLUMNS_VARIABLE) ?: "";
  int n_fields = sscanf (text, "%hu %hu", output_columns, error_columns);

  unsetenv (INF_STEP_COLUMNS_VARIABLE);
  return n_fields == 2;
}

/* As under mpiexec, a job ends when its only process fails, even if that leaves others behind.
 * @program has exited, and stays waitable. */
static bool
has_failed_job (pid_t program)
{
  siginfo_t info;

  if (is_in_grace)
    return false;
  if (waitid (P_PID, (id_t)program, &info, WEXITED | WNOWAIT) != 0)
    return true;
  return info.si_status != 0;
}

/* Starts a program without a launcher, on the given streams. Returns its process id, or -1. */
static pid_t
start_alone (char **argv, int output_fd, int error_fd, bool is_only_process)
{
  bool is_step_rank = inf_tee_output_has_srun () && getenv (INF_STEP_WORKFLOW_VARIABLE);
  sigset_t all;
  sigset_t original_mask;

  /* The program may signal its process group before this process runs again. */
  sigfillset (&all);
  sigprocmask (SIG_BLOCK, &all, &original_mask);
  pid_t pid = fork ();
  if (pid < 0)
    return -1;
  if (pid == 0)
    {
      sigprocmask (SIG_SETMASK, &original_mask, NULL);
      dup2 (output_fd, STDOUT_FILENO);
      dup2 (error_fd, STDERR_FILENO);
      closefrom (STDERR_FILENO + 1);
      _exit (exec_program (argv));
    }

  if (is_only_process)
    inf_step_ignore_signals ();
  if (is_only_process || is_step_rank)
    signal (SIGURG, on_grace);
  sigprocmask (SIG_SETMASK, &original_mask, NULL);
  return pid;
}

static void print_failure (int wait_status, int status);

/* Runs `infinity-tee --alone` and `--script`. */
static int
run_alone (char **argv)
{
  /* By default, standard output is a terminal, as under Open MPI, so that it is line-buffered. */
  unsigned short output_columns = inf_tee_output_needs_pipes () ? 0 : TERMINAL_COLUMNS;
  unsigned short error_columns = 0;
  bool is_only_process = take_columns (&output_columns, &error_columns);
  int log_fd = inf_tee_output_open_log ();
  int output[2];
  int errors[2];
  int wait_status;
  pid_t pid = -1;

  if (!inf_tee_input_open ())
    return EXIT_NOT_RUN;
  inf_last_file_begin ();
  if (open_stream (output_columns, output) && open_stream (error_columns, errors))
    pid = start_alone (argv, output[1], errors[1], is_only_process);
  if (pid < 0)
    {
      perror ("infinity-tee");
      return EXIT_NOT_RUN;
    }
  close (STDIN_FILENO);
  close (output[1]);
  close (errors[1]);
  signal (SIGPIPE, SIG_IGN);

  InfTeeEndFunc ends_with_program = is_only_process ? has_failed_job : NULL;
  if (!inf_tee_output_copy (output[0], errors[0], log_fd, pid, ends_with_program))
    return EXIT_NOT_RUN;
  if (waitpid (pid, &wait_status, 0) != pid)
    return EXIT_NOT_RUN;
  inf_tee_input_stop ();
  stay_during_grace ();
  if (is_only_process && wait_status != 0)
    inf_last_file_report ();
  if (inf_tee_output_has_srun () && wait_status != 0)
    print_failure (wait_status, inf_step_exit_status (wait_status));
  return judge_exit (wait_status);
}

/* Lets the copying process pass on the last output, because mpiexec may exit as soon as it learns
 * that a rank has failed. The timeout applies if the program left processes behind. */
static void
drain_output (const Rank *rank)
{
  inf_tee_input_stop ();
  close (STDERR_FILENO);
  if (rank->copier_fd >= 0)
    inf_step_wait_for (rank->copier_fd, POLLIN, DRAIN_TIMEOUT_MS);
}

/* MPI_Finalize() shuts down the connection to Hydra, which this process shares. */
static bool
has_finalized_with_hydra (void)
{
  const char *hydra_fd = getenv ("PMI_FD");

  if (!hydra_fd)
    return false;
  return inf_step_wait_for (atoi (hydra_fd), 0, 0) == 1;
}

/* Notifies the supervisor, because other ranks may wait forever for one that has failed before
 * MPI_Finalize(). Returns whether to hide the failure from the launcher. */
static bool
report_failure (void)
{
  const char *place = getenv (INF_STEP_SUPERVISOR_VARIABLE);
  bool is_independent = getenv (INF_STEP_INDEPENDENT_VARIABLE) != NULL;
  char permission;

  if (has_finalized_with_hydra ())
    return is_independent;
  if (!place)
    return false;
  int fd = inf_step_connect_to_endpoint (place);
  if (fd < 0 || !is_independent)
    return false;
  return read (fd, &permission, 1) == 1;
}

/* @status: from judge_exit() */
static void
print_failure (int wait_status, int status)
{
  long rank = inf_tee_rank_get_number ();
  char host[HOST_NAME_MAX + 1] = "";

  gethostname (host, sizeof host - 1);
  if (WIFEXITED (wait_status))
    dprintf (STDERR_FILENO, INF_STEP_RANK_NOTICE "%ld on %s exited with status %d\n", rank, host,
             status);
  else
    dprintf (STDERR_FILENO, INF_STEP_RANK_NOTICE "%ld on %s: %s\n", rank, host,
             strsignal (WTERMSIG (wait_status)));
}

/* Closes the wrapper's copies of the program's descriptors, whose readers wait for their end. */
static void
close_program_fds (Rank *rank)
{
  close (STDIN_FILENO);
  close (STDOUT_FILENO);
  dup2 (rank->launcher_error_fd, STDERR_FILENO);
  /* Move these below the descriptors that are closed next. */
  rank->copier_fd = dup (rank->copier_fd);
  rank->ranks_fd = dup (rank->ranks_fd);
  /* Hydra kills all ranks as soon as one has closed its connection. */
  if (!inf_tee_rank_uses_hydra ())
    closefrom (STDERR_FILENO + 1);
}

/* Takes a pending signal of the blocked set @termination. Returns whether the launcher sent it. */
static bool
was_stopped_by_launcher (const sigset_t *termination)
{
  const struct timespec no_wait = { 0 };
  siginfo_t sender;

  if (sigtimedwait (termination, &sender, &no_wait) < 0)
    return false;
  return sender.si_pid == getppid ();
}

/* Waits for the program @pid, records its exit, and ends as it did. */
static int
supervise_rank (Rank *rank, pid_t pid)
{
  sigset_t termination;
  int wait_status;

  sigemptyset (&termination);
  sigaddset (&termination, SIGTERM);
  inf_step_ignore_signals ();
  sigprocmask (SIG_BLOCK, &termination, NULL);
  close_program_fds (rank);
  if (waitpid (pid, &wait_status, 0) != pid)
    return EXIT_NOT_RUN;
  stay_during_grace ();

  int status = judge_exit (wait_status);
  bool is_signaled = WIFSIGNALED (wait_status);
  /* A rank that its launcher has stopped did not finish, whatever its status. */
  if (!was_stopped_by_launcher (&termination))
    inf_tee_rank_record_exit (rank->ranks_fd, is_signaled ? INF_STEP_SIGNALED + status : status);
  sigprocmask (SIG_UNBLOCK, &termination, NULL);
  if (status == 0)
    return EXIT_SUCCESS;

  bool hides_failure = report_failure ();
  if (hides_failure)
    {
      print_failure (wait_status, status);
      return EXIT_SUCCESS;
    }
  drain_output (rank);
  if (is_signaled)
    {
      signal (WTERMSIG (wait_status), SIG_DFL);
      raise (WTERMSIG (wait_status));
    }
  return status;
}

/* Gives a rank its own thread and CPU counts, if it has inherited those of its job script. */
static void
restore_rank_threads (void)
{
  const char *inherited = getenv ("OMP_NUM_THREADS");
  const char *for_rank = getenv (INF_STEP_THREADS_VARIABLE);
  const char *for_script = getenv (INF_STEP_SCRIPT_THREADS_VARIABLE);
  bool is_unchanged = inherited && for_script && strcmp (inherited, for_script) == 0;

  if (for_rank && is_unchanged)
    setenv ("OMP_NUM_THREADS", for_rank, 1);
  inf_step_set_cpu_count (getenv ("SLURM_CPUS_PER_TASK") ?: "1");
}

/* Ranks of Open MPI 5 inherit the library that only its launcher and daemons need. */
static void
remove_preloaded_fixes (void)
{
  char *libraries = getenv ("LD_PRELOAD");

  if (!libraries)
    return;
  char *fixes = strstr (libraries, INF_MPI_LIBRARY_PATH);
  if (fixes == libraries)
    unsetenv ("LD_PRELOAD");
  else if (fixes)
    fixes[-1] = '\0'; /* It is the last one, so this cuts the list at its colon. */
}

/* A program that is linked with the other MPI would silently run as rank 0 of 1. Make it fail. */
static void
disable_other_mpi (void)
{
  if (inf_tee_rank_get_world_size () == 1)
    return;
  if (inf_tee_rank_uses_hydra ())
    setenv ("OMPI_MCA_pml", "this-job-uses-MPICH", 1);
  else
    setenv ("PMI_PORT", "this-job-uses-Open-MPI:1", 1);
}

static bool
is_tracing_allowed (void)
{
  int fd = open ("/proc/sys/kernel/yama/ptrace_scope", O_RDONLY | O_CLOEXEC);
  char scope;

  if (fd < 0)
    return true;
  ssize_t n = read (fd, &scope, 1);
  close (fd);
  return n == 1 && scope < YAMA_ADMIN_ONLY;
}

static bool
can_read_process_memory (void)
{
  char byte = 0;
  struct iovec range = { .iov_base = &byte, .iov_len = 1 };

  return process_vm_readv (getpid (), &range, 1, &range, 1, 0) == 1;
}

/* Lets Open MPI 4 copy large messages straight from another rank's memory, if this host allows it.
 * It would not notice by itself that the kernel, a container or Yama denies that. */
static void
enable_single_copy (void)
{
  static const char name[] = "OMPI_MCA_btl_vader_single_copy_mechanism";
  const char *chosen = getenv (name) ?: "";

  if (strcmp (chosen, "emulated") == 0 && is_tracing_allowed () && can_read_process_memory ())
    setenv (name, "cma", 1);
}

/* Runs one rank of an MPI launcher. */
static int
run_rank (char **argv)
{
  Rank rank = { .launcher_error_fd = -1 };

  remove_preloaded_fixes ();
  disable_other_mpi ();
  enable_single_copy ();
  if (inf_tee_rank_uses_hydra ())
    inf_step_preload_mpi_fixes ();

  rank.ranks_fd = inf_tee_rank_record_start ();
  if (getenv (INF_STEP_INDEPENDENT_VARIABLE))
    rank.launcher_error_fd = fcntl (STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
  rank.copier_fd = inf_tee_output_start_copier ();
  if (rank.copier_fd < 0 && inf_tee_output_has_srun ())
    {
      fprintf (stderr, "infinity-tee: cannot send the output to srun\n");
      return EXIT_NOT_RUN;
    }
  if (!inf_tee_input_open ())
    return EXIT_NOT_RUN;

  signal (SIGURG, on_grace);
  signal (SIGCHLD, SIG_DFL);
  pid_t pid = fork ();
  if (pid > 0)
    return supervise_rank (&rank, pid);
  if (pid == 0)
    prctl (PR_SET_PDEATHSIG, SIGKILL);
  /* If fork() has failed, the program runs without a wrapper. */
  return exec_program (argv);
}

int
main (int argc, char **argv)
{
  const char *name = argc > 0 ? basename (argv[0]) : "tee";
  const char *launch = getenv (INF_STEP_LAUNCH_VARIABLE) ?: "";

  snprintf (marker_path, sizeof marker_path, INF_STEP_MARKER_FILE "%.10s", launch);
  n_earlier_mapping_conflicts = inf_step_count_mapping_conflicts ();
  if (!strstr (name, "tee"))
    return run_launcher_stub (name, argv);
  if (argc < 2)
    {
      fprintf (stderr, "usage: infinity-tee PROGRAM [ARGUMENT…]\n");
      return EXIT_NOT_RUN;
    }
  if (strcmp (argv[1], "--select") == 0)
    return run_selected (argv + 2);
  if (argc > 2 && strcmp (argv[1], "--script") == 0)
    {
      int status = run_alone (argv + 2);

      if (status != 0)
        inf_last_file_report ();
      inf_step_collect_cpu_time ();
      return status;
    }

  inf_step_intercept_launchers (marker_path);
  restore_rank_threads ();
  if (!inf_tee_output_connect_to_srun ())
    return EXIT_NOT_RUN;
  if (argc > 2 && strcmp (argv[1], "--alone") == 0)
    return run_alone (argv + 2);
  return run_rank (argv + 1);
}
