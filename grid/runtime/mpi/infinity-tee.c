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
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-processes.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#define EXIT_NOT_RUN 127
/* Writes to a FIFO are atomic up to this size. */
#define PART_SIZE_BYTES 4096
#define INPUT_PART_BYTES 65536
#define LOG_TIMEOUT_MS 1000
#define DRAIN_TIMEOUT_MS 2000
/* This many reads empty the largest pipe. */
#define N_LAST_POLLS 512
#define LAST_POLL_MS 4
#define GATHER_US 500
#define N_STREAMS 2
#define TERMINAL_ROWS 24
#define TERMINAL_COLUMNS 80
#define CHECKPOINT_REQUEST "@infinity checkpoint\n"

typedef struct
{
  int from;         /* the program's output; -1 after its end */
  int to;           /* the original destination; -1 once it is closed */
  size_t n_matched; /* of CHECKPOINT_REQUEST, at the end of the output so far */
} Stream;

static char marker_path[sizeof INF_STEP_MARKER_FILE + 16];
static int srun_fd = -1;
/* For messages that are not part of the output of a rank of srun. */
static int launcher_error_fd = -1;
/* On a script's host, the ranks' output reaches the log as part of the script's. */
static int is_script_logged;
static int is_only_process;
static volatile sig_atomic_t is_in_grace;

/* Returns a variable that Open MPI or Hydra sets for a rank, or @fallback. */
static long
get_rank_variable (const char *open_mpi_name, const char *hydra_name, long fallback)
{
  const char *text = getenv (getenv ("PMI_FD") ? hydra_name : open_mpi_name);

  return text ? atol (text) : fallback;
}

/* The ranks of a launcher that is not supervised belong to no launch. */
static uint32_t
get_launch (void)
{
  const char *text = getenv (INF_STEP_LAUNCH_VARIABLE);

  return text ? (uint32_t)atol (text) : UINT32_MAX;
}

/* PMIx has a variable for each version of its protocol, with a value such as
 * "NAME;tcp4://127.0.0.1:PORT". */
static uint32_t
get_pmix_port (void)
{
  unsigned short port = 0;

  for (char **entry = environ; *entry && port == 0; entry++)
    sscanf (*entry, "PMIX_SERVER_URI%*[^;];tcp4://%*[0-9.]:%hu", &port);
  return port;
}

/* A lost record can only make the supervisor report a failure. */
static void
add_record (int fd, int has_exited, long value)
{
  const InfStepRankRecord record
      = { get_launch (), (uint32_t)has_exited, (uint32_t)value, get_pmix_port () };

  if (fd >= 0 && write (fd, &record, sizeof record) != sizeof record)
    perror ("infinity-tee: cannot record the rank's state");
}

/* Returns a descriptor, or -1. The rank counts as running while any process has it open. */
static int
record_start (void)
{
  struct flock lock = { .l_type = F_RDLCK, .l_start = get_launch (), .l_len = 1 };
  int fd = open (INF_STEP_RANKS_FILE, O_RDWR | O_APPEND | O_CLOEXEC);

  fcntl (fd, F_OFD_SETLKW, &lock);
  add_record (fd, 0, get_rank_variable ("OMPI_COMM_WORLD_SIZE", "PMI_SIZE", 1));
  return fd;
}

static int
open_log (void)
{
  is_script_logged = access (INF_STEP_SCRIPT_FILE, F_OK) == 0;
  return open (INF_TEE_LOG_PATH, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
}

static void
wait_for (int fd, short events, int timeout_ms)
{
  struct pollfd wait = { .fd = fd, .events = events };

  poll (&wait, 1, timeout_ms);
}

/* Waits only briefly for a full log, so that a slow reader cannot stall the job. */
static void
write_log (int log, const char *data, size_t size, unsigned long *n_omitted)
{
  char text[64];

  if (log < 0)
    return;
  if (*n_omitted > 0)
    {
      int length = snprintf (text, sizeof text,
                             "\n"
                             "[%lu bytes omitted]\n",
                             *n_omitted);
      if (write (log, text, (size_t)length) == length)
        *n_omitted = 0;
    }
  if (write (log, data, size) == (ssize_t)size)
    return;
  wait_for (log, POLLOUT, LOG_TIMEOUT_MS);
  if (write (log, data, size) != (ssize_t)size)
    *n_omitted += size;
}

/* Returns whether @data completes a request for a checkpoint. */
static int
requests_checkpoint (Stream *stream, const char *data, size_t size)
{
  int is_found = 0;

  for (; size > 0; data++, size--)
    {
      stream->n_matched = *data == CHECKPOINT_REQUEST[stream->n_matched]
                              ? stream->n_matched + 1
                              : *data == CHECKPOINT_REQUEST[0];
      if (stream->n_matched == strlen (CHECKPOINT_REQUEST))
        {
          stream->n_matched = 0;
          is_found = 1;
        }
    }
  return is_found;
}

/* @size: at most PART_SIZE_BYTES */
static int
send_to_srun (InfStepFrameType type, const char *data, size_t size)
{
  struct
  {
    InfStepFrameHeader header;
    char data[PART_SIZE_BYTES];
  } frame;

  frame.header = (InfStepFrameHeader){ htonl (type), htonl ((uint32_t)size) };
  memcpy (frame.data, data, size);
  return inf_step_write_all (srun_fd, (const char *)&frame, sizeof frame.header + size);
}

/* @child has exited, and stays waitable. */
static int
has_failed (pid_t child)
{
  siginfo_t info;

  return waitid (P_PID, (id_t)child, &info, WEXITED | WNOWAIT) != 0 || info.si_status != 0;
}

/* Returns false if srun did not get all of the output. As in Slurm, a rank of srun ends with its
 * @process, even if it leaves others behind. As under mpiexec, so does a job whose only process
 * fails. */
static int
copy (Stream streams[N_STREAMS], int log, pid_t process)
{
  int process_fd = srun_fd >= 0 || is_only_process ? (int)syscall (SYS_pidfd_open, process, 0) : -1;
  int has_exited = srun_fd >= 0 && process_fd < 0 && errno == ESRCH;
  unsigned long n_omitted = 0;
  char data[PART_SIZE_BYTES];

  for (int n_polls_left = N_LAST_POLLS;
       n_polls_left > 0 && (streams[0].from >= 0 || streams[1].from >= 0);
       n_polls_left -= has_exited)
    {
      struct pollfd wait[] = { { .fd = streams[0].from, .events = POLLIN },
                               { .fd = streams[1].from, .events = POLLIN },
                               { .fd = process_fd, .events = POLLIN } };
      ssize_t n_copied = 0;

      if (poll (wait, N_STREAMS + 1, has_exited ? LAST_POLL_MS : -1) < 0)
        continue;
      if (wait[N_STREAMS].revents)
        {
          has_exited = !is_only_process || (has_failed (process) && !is_in_grace);
          close (process_fd);
          process_fd = -1;
        }
      for (int i = 0; i < N_STREAMS; i++)
        {
          Stream *stream = &streams[i];
          ssize_t n;

          if (!wait[i].revents)
            continue;
          n = read (stream->from, data, sizeof data);
          if (n < 0 && (errno == EINTR || errno == EAGAIN))
            continue;
          /* A terminal reports its end with EIO. */
          if (n <= 0)
            {
              close (stream->from);
              /* The launcher must wait until srun has written everything. */
              if (srun_fd < 0)
                close (stream->to);
              stream->from = stream->to = -1;
              continue;
            }
          /* Write the log first, so that it is complete when the job ends. */
          if (!is_script_logged)
            write_log (log, data, (size_t)n, &n_omitted);
          /* The host finds this request in the log, and the script may send it to a file. */
          else if (requests_checkpoint (stream, data, (size_t)n))
            write_log (log, CHECKPOINT_REQUEST, strlen (CHECKPOINT_REQUEST), &n_omitted);
          if (srun_fd >= 0
              && !send_to_srun (i == 0 ? INF_STEP_STDOUT : INF_STEP_STDERR, data, (size_t)n))
            return 0;
          if (srun_fd < 0 && stream->to >= 0 && !inf_step_write_all (stream->to, data, (size_t)n))
            {
              close (stream->to);
              stream->to = -1;
            }
          n_copied += n;
        }
      /* Batch short writes, because each one wakes up several processes on two nodes. */
      if (n_copied > 0 && n_copied < PART_SIZE_BYTES / 8)
        usleep (GATHER_US);
    }
  return srun_fd < 0 || (shutdown (srun_fd, SHUT_WR) == 0 && read (srun_fd, data, 1) == 0);
}

/* Creates a terminal if @like is one, so that output stays line-buffered; otherwise a pipe. */
static int
make_channel (int like, int *ret_reading, int *ret_writing)
{
  struct termios attributes;
  int fds[2];

  if (tcgetattr (like, &attributes) == 0)
    {
      /* Open MPI's terminal translates nothing, but output processing still makes the kernel pass
       * on each line separately. */
      if (attributes.c_oflag == OPOST)
        attributes.c_oflag = 0;
      tcsetattr (like, TCSANOW, &attributes);
      return openpty (ret_reading, ret_writing, NULL, &attributes, NULL);
    }
  if (pipe (fds) != 0)
    return -1;
  *ret_reading = fds[0];
  *ret_writing = fds[1];
  return 0;
}

/* Copies in a separate process group, so that the last output survives when the rank is killed. A
 * new session would start at normal priority, and the kernel limits how often that can be lowered.
 * Returns whether the copying has started. */
static int
copy_in_background (Stream streams[N_STREAMS], const int writing[N_STREAMS], int log)
{
  pid_t rank = getpid (), pid = fork ();
  int status = 0;

  if (pid == 0)
    {
      setpgid (0, 0);
      pid = fork ();
      if (pid != 0)
        _exit (pid < 0);
      signal (SIGPIPE, SIG_IGN);
      for (int i = 0; i < N_STREAMS; i++)
        {
          close (writing[i]);
          close (i == 0 ? STDOUT_FILENO : STDERR_FILENO);
        }
      close (STDIN_FILENO);
      if (!copy (streams, log, rank))
        kill (rank, SIGKILL);
      _exit (0);
    }
  return pid > 0 && waitpid (pid, &status, 0) == pid && status == 0;
}

/* Redirects standard output and error through the copying process. Changes nothing on failure.
 * Returns a descriptor that reports end of file when that process has exited, or -1. */
static int
begin_copying (void)
{
  int lifetime[2] = { -1, -1 };
  Stream streams[N_STREAMS] = { { -1, -1 }, { -1, -1 } };
  int writing[N_STREAMS] = { -1, -1 };
  int log = open_log ();
  int is_ready = log >= 0 && pipe2 (lifetime, O_CLOEXEC) == 0;

  for (int i = 0; i < N_STREAMS && is_ready; i++)
    {
      int fd = i == 0 ? STDOUT_FILENO : STDERR_FILENO;

      streams[i].to = dup (fd);
      is_ready = streams[i].to >= 0 && make_channel (fd, &streams[i].from, &writing[i]) == 0;
    }
  is_ready = is_ready && copy_in_background (streams, writing, log);
  for (int i = 0; i < N_STREAMS; i++)
    {
      if (is_ready)
        dup2 (writing[i], i == 0 ? STDOUT_FILENO : STDERR_FILENO);
      close (writing[i]);
      close (streams[i].from);
      close (streams[i].to);
    }
  close (log);
  close (lifetime[1]);
  return is_ready ? lifetime[0] : -1;
}

/* Signals to the process group are meant for the program. */
static void
ignore_signals (void)
{
  for (int number = 1; number < NSIG; number++)
    if (number != SIGURG && number != SIGCHLD)
      signal (number, SIG_IGN);
}

/* Returns a socket that is connected to ADDRESS:PORT, or -1. */
static int
connect_to (const char *place)
{
  struct sockaddr_in address = { .sin_family = AF_INET };
  char host[INET_ADDRSTRLEN];
  unsigned short port;
  int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

  if (sscanf (place, "%15[^:]:%hu", host, &port) != 2
      || inet_pton (AF_INET, host, &address.sin_addr) != 1)
    return -1;
  address.sin_port = htons (port);
  return connect (fd, (struct sockaddr *)&address, sizeof address) == 0 ? fd : -1;
}

static int
open_output (void)
{
  const char *place = getenv (INF_STEP_OUTPUT_VARIABLE);
  char rank[32];

  if (!place)
    return 1;
  snprintf (rank, sizeof rank, "%ld", get_rank_variable ("OMPI_COMM_WORLD_RANK", "PMI_RANK", 0));
  srun_fd = connect_to (place);
  if (srun_fd < 0 || !send_to_srun (INF_STEP_RANK, rank, strlen (rank)))
    {
      perror ("infinity-tee: cannot connect to srun");
      return 0;
    }
  setsockopt (srun_fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof (int));
  unsetenv (INF_STEP_OUTPUT_VARIABLE);
  return 1;
}

/* Returns false if the connection failed before the program stopped reading. */
static int
fetch_input (const char *place, int to)
{
  static char data[INPUT_PART_BYTES];
  int from = connect_to (place);
  ssize_t n;

  if (from < 0)
    return 0;
  do
    n = read (from, data, sizeof data);
  while (n > 0 && inf_step_write_all (to, data, (size_t)n));
  return n >= 0;
}

static pid_t input_pid; /* the process that fetches standard input, or 0 */

/* Replaces standard input with a pipe that a child process fills. If the connection fails, the
 * child kills the rank's process group, so that the program cannot mistake partial input for all of
 * it. */
static int
begin_fetching_input (const char *place)
{
  pid_t rank = getpid (), pid;
  int fds[2];

  setpgid (0, 0);
  if (pipe (fds) != 0 || (pid = fork ()) < 0)
    return -1;
  if (pid == 0)
    {
      prctl (PR_SET_PDEATHSIG, SIGKILL);
      ignore_signals ();
      dup2 (fds[1], STDOUT_FILENO);
      closefrom (STDERR_FILENO + 1);
      if (getppid () != rank || fetch_input (place, STDOUT_FILENO))
        _exit (0);
      perror ("infinity-tee: lost the connection for standard input");
      kill (0, SIGKILL);
      _exit (1);
    }
  input_pid = pid;
  dup2 (fds[0], STDIN_FILENO);
  close (fds[0]);
  close (fds[1]);
  return 0;
}

/* Processes from MPI_Comm_spawn() have a rank 0 too, which does not count. */
static int
is_first_rank (void)
{
  return get_rank_variable ("OMPI_COMM_WORLD_RANK", "PMI_RANK", 0) == 0
         && !getenv ("OMPI_PARENT_PORT") && !getenv ("PMI_SPAWNED");
}

static int
open_input (void)
{
  const char *place = getenv ("INFINITY_STDIN_ALL");

  if (!place && is_first_rank ())
    place = getenv ("INFINITY_STDIN");
  if (place && begin_fetching_input (place) != 0)
    {
      perror ("infinity-tee: cannot open standard input");
      return 0;
    }
  unsetenv ("INFINITY_STDIN");
  unsetenv ("INFINITY_STDIN_ALL");
  return 1;
}

static int
exec_program (char **argv)
{
  char interpreter[256], path[PATH_MAX];

  /* Open MPI 4 leaves the directories of "mpirun --path" to its wrapper. */
  for (const char *dir = strchr (argv[0], '/') ? NULL : getenv ("OMPI_exec_path"); dir && *dir;
       dir += strcspn (dir, ":"), dir += *dir == ':')
    if (snprintf (path, sizeof path, "%.*s/%s", (int)strcspn (dir, ":"), dir, argv[0]) < PATH_MAX)
      execv (path, argv);
  inf_step_exec (argv);
  int saved = errno;
  /* ENOENT may also mean that a script's interpreter is missing. */
  FILE *script = saved == ENOENT ? fopen (argv[0], "r") : NULL;
  if (!script || fscanf (script, "#! %255[^ \t\n]", interpreter) != 1)
    fprintf (stderr, "%s: %s\n", argv[0], strerror (saved));
  else if (strchr (interpreter, '\r'))
    fprintf (stderr, "%s has Windows line endings; convert it with dos2unix\n", argv[0]);
  else
    fprintf (stderr, "%s needs the interpreter %s, which is missing in the job\n", argv[0],
             interpreter);
  if (script)
    fclose (script);
  return EXIT_NOT_RUN;
}

static void
on_grace (int number)
{
  is_in_grace = 1;
}

/* Returns the exit status of a rank whose program returned @status. Most scripts ignore the failure
 * of a launcher, so the rank fails if one was called. */
static int
check_launcher_calls (int status)
{
  if (status != 0 || access (marker_path, F_OK) != 0)
    return status;
  fprintf (stderr, INF_STEP_LAUNCHER_CALLED_TEXT);
  return INF_STEP_EXIT_LAUNCHER_CALLED;
}

/* A program that is linked with the other MPI would silently run as rank 0 of 1. Make it fail. */
static void
disable_other_mpi (void)
{
  if (get_rank_variable ("OMPI_COMM_WORLD_SIZE", "PMI_SIZE", 1) == 1)
    return;
  if (getenv ("PMI_FD"))
    setenv ("OMPI_MCA_pml", "this-job-uses-MPICH", 1);
  else
    setenv ("PMI_PORT", "this-job-uses-Open-MPI:1", 1);
}

static void
restore_rank_threads (void)
{
  const char *threads = getenv ("OMP_NUM_THREADS"), *own = getenv (INF_STEP_THREADS_VARIABLE);
  const char *initial = getenv (INF_STEP_SCRIPT_THREADS_VARIABLE);

  if (own && threads && initial && strcmp (threads, initial) == 0)
    setenv ("OMP_NUM_THREADS", own, 1);
  inf_step_set_cpu_count (getenv ("SLURM_CPUS_PER_TASK") ?: "1");
}

/* Runs the launcher that the stub hides, which follows it in PATH. Returns if there is none. */
static void
exec_real_launcher (const char *name, char **argv)
{
  const char *path = getenv ("PATH");
  const char *rest = path ? strstr (path, INF_STEP_STUB_DIR ":") : NULL;

  if (rest && setenv ("PATH", rest + sizeof INF_STEP_STUB_DIR, 1) == 0)
    execvp (name, argv);
}

static int
run_launcher_stub (const char *name, char **argv)
{
  if (argv[1] && inf_step_is_listed ("--version,-version,-V,--help,-h", argv[1], strlen (argv[1])))
    exec_real_launcher (name, argv);
  else
    close (open (marker_path, O_WRONLY | O_CREAT, 0600));
  fprintf (stderr, "%s cannot run inside a job; pass the program itself to infinity run\n", name);
  return INF_STEP_EXIT_LAUNCHER_CALLED;
}

static int
run_selected (char **words)
{
  long rank = get_rank_variable ("OMPI_COMM_WORLD_RANK", "PMI_RANK", 0);

  while (*words)
    {
      char **command = words + 1;

      rank -= atol (*words);
      for (words = command; *words && **words == '='; words++)
        ++*words;
      if (rank < 0 && words > command)
        {
          *words = NULL;
          return exec_program (command);
        }
    }
  fprintf (stderr, "infinity-tee: this rank has no command\n");
  return EXIT_NOT_RUN;
}

/* Lets the copying process pass on the last output, because mpiexec may exit as soon as it learns
 * that a rank has failed. The timeout applies if the program left processes behind. */
static void
drain_output (int copier_fd)
{
  if (input_pid > 0)
    kill (input_pid, SIGKILL);
  close (STDERR_FILENO);
  if (copier_fd >= 0)
    wait_for (copier_fd, POLLIN, DRAIN_TIMEOUT_MS);
}

/* Other ranks may wait forever for one that has failed, unless it has called MPI_Finalize(). That
 * shuts down the connection to Hydra, which this process shares. Returns whether to hide the
 * failure from the launcher. */
static int
report_failure (void)
{
  const char *place = getenv (INF_STEP_SUPERVISOR_VARIABLE), *hydra_fd = getenv ("PMI_FD");
  int is_independent = getenv (INF_STEP_INDEPENDENT_VARIABLE) != NULL;

  if (hydra_fd && poll (&(struct pollfd){ .fd = atoi (hydra_fd) }, 1, 0) == 1)
    return is_independent;
  int fd = place ? connect_to (place) : -1;
  return is_independent && read (fd, &(char){ 0 }, 1) == 1;
}

/* @exit_status: -1 after a signal */
static void
print_failure (int exit_status, int signal_number)
{
  long rank = get_rank_variable ("OMPI_COMM_WORLD_RANK", "PMI_RANK", 0);
  char host[HOST_NAME_MAX + 1] = "";

  gethostname (host, sizeof host - 1);
  if (exit_status >= 0)
    dprintf (STDERR_FILENO, INF_STEP_RANK_NOTICE "%ld on %s exited with status %d\n", rank, host,
             exit_status);
  else
    dprintf (STDERR_FILENO, INF_STEP_RANK_NOTICE "%ld on %s: %s\n", rank, host,
             strsignal (signal_number));
}

static int
run_rank (char **argv, int copier_fd, int ranks_fd)
{
  int status;

  signal (SIGURG, on_grace);
  signal (SIGCHLD, SIG_DFL);
  pid_t pid = fork ();
  if (pid == 0)
    prctl (PR_SET_PDEATHSIG, SIGKILL);
  if (pid <= 0)
    return exec_program (argv);
  sigset_t termination;
  sigemptyset (&termination);
  sigaddset (&termination, SIGTERM);
  ignore_signals ();
  sigprocmask (SIG_BLOCK, &termination, NULL);
  close (STDIN_FILENO);
  close (STDOUT_FILENO);
  dup2 (launcher_error_fd, STDERR_FILENO);
  /* Move these below the descriptors that are closed next. */
  copier_fd = dup (copier_fd);
  ranks_fd = dup (ranks_fd);
  /* Hydra kills all ranks as soon as one has closed its connection. */
  if (!getenv ("PMI_FD"))
    closefrom (STDERR_FILENO + 1);
  if (waitpid (pid, &status, 0) != pid)
    return EXIT_NOT_RUN;
  while (is_in_grace)
    pause ();
  int exit_status = WIFEXITED (status) ? check_launcher_calls (WEXITSTATUS (status)) : -1;
  /* A rank that its launcher has stopped did not finish, whatever its status. */
  siginfo_t sender;
  if (sigtimedwait (&termination, &sender, &(struct timespec){ 0 }) < 0
      || sender.si_pid != getppid ())
    add_record (ranks_fd, 1,
                exit_status >= 0 ? exit_status : INF_STEP_SIGNALED + 128 + WTERMSIG (status));
  sigprocmask (SIG_UNBLOCK, &termination, NULL);
  if (exit_status != 0 && report_failure ())
    {
      print_failure (exit_status, WTERMSIG (status));
      return 0;
    }
  if (exit_status != 0)
    drain_output (copier_fd);
  if (exit_status >= 0)
    return exit_status;
  signal (WTERMSIG (status), SIG_DFL);
  raise (WTERMSIG (status));
  return 128 + WTERMSIG (status);
}

/* Opens a terminal that translates nothing, or a pipe if @n_columns is 0. */
static int
open_stream (unsigned short n_columns, int fds[2])
{
  const struct winsize size = { .ws_row = TERMINAL_ROWS, .ws_col = n_columns };
  struct termios raw = { 0 };

  cfmakeraw (&raw);
  return (n_columns > 0 && openpty (&fds[0], &fds[1], NULL, &raw, &size) == 0) || pipe (fds) == 0;
}

/* By default, standard output is a terminal, as under Open MPI, so that it is line-buffered. */
static int
run_alone (char **words)
{
  const char *widths = getenv (INF_STEP_COLUMNS_VARIABLE);
  unsigned short out_columns = TERMINAL_COLUMNS, err_columns = 0;
  int out[2], err[2], status, log = open_log ();
  pid_t pid;

  is_only_process = widths && sscanf (widths, "%hu %hu", &out_columns, &err_columns) == 2;
  unsetenv (INF_STEP_COLUMNS_VARIABLE);
  if (!open_input ())
    return EXIT_NOT_RUN;
  /* The program may signal its process group before this process runs again. */
  sigset_t all, original;
  sigfillset (&all);
  sigprocmask (SIG_BLOCK, &all, &original);
  if (!open_stream (out_columns, out) || !open_stream (err_columns, err) || (pid = fork ()) < 0)
    {
      perror ("infinity-tee");
      return EXIT_NOT_RUN;
    }
  if (pid > 0 && is_only_process)
    ignore_signals ();
  if (pid > 0 && (is_only_process || (srun_fd >= 0 && getenv (INF_STEP_WORKFLOW_VARIABLE))))
    signal (SIGURG, on_grace);
  sigprocmask (SIG_SETMASK, &original, NULL);
  if (pid == 0)
    {
      dup2 (out[1], STDOUT_FILENO);
      dup2 (err[1], STDERR_FILENO);
      closefrom (STDERR_FILENO + 1);
      _exit (exec_program (words));
    }
  close (STDIN_FILENO);
  close (out[1]);
  close (err[1]);
  signal (SIGPIPE, SIG_IGN);
  /* Keep the original descriptors open, because closing them would look like the program's exit. */
  Stream streams[N_STREAMS] = { { out[0], dup (STDOUT_FILENO) }, { err[0], dup (STDERR_FILENO) } };
  if (!copy (streams, log, pid) || waitpid (pid, &status, 0) != pid)
    return EXIT_NOT_RUN;
  if (input_pid > 0)
    kill (input_pid, SIGKILL);
  /* Exiting would kill the processes that are still writing a checkpoint. */
  while (is_in_grace)
    pause ();
  return WIFEXITED (status) ? check_launcher_calls (WEXITSTATUS (status)) : 128 + WTERMSIG (status);
}

/* Lets Open MPI 4 copy large messages straight from another rank's memory, if this host allows it.
 * It would not notice by itself that the kernel, a container or Yama denies that. */
static void
enable_single_copy (void)
{
  static const char name[] = "OMPI_MCA_btl_vader_single_copy_mechanism";
  int fd = open ("/proc/sys/kernel/yama/ptrace_scope", O_RDONLY | O_CLOEXEC);
  const char *chosen = getenv (name);
  char scope = '0';
  struct iovec byte = { &scope, 1 };

  if (chosen && strcmp (chosen, "emulated") == 0 && (fd < 0 || read (fd, &scope, 1) == 1)
      && scope < '2' && process_vm_readv (getpid (), &byte, 1, &byte, 1, 0) == 1)
    setenv (name, "cma", 1);
  if (fd >= 0)
    close (fd);
}

int
main (int argc, char **argv)
{
  const char *name = argc > 0 ? basename (argv[0]) : "tee";

  snprintf (marker_path, sizeof marker_path, INF_STEP_MARKER_FILE "%.10s",
            getenv (INF_STEP_LAUNCH_VARIABLE) ? getenv (INF_STEP_LAUNCH_VARIABLE) : "");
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

      inf_step_collect_cpu_time ();
      return status;
    }
  inf_step_intercept_launchers (marker_path);
  restore_rank_threads ();
  if (!open_output ())
    return EXIT_NOT_RUN;
  if (argc > 2 && strcmp (argv[1], "--alone") == 0)
    return run_alone (argv + 2);
  /* Ranks of Open MPI 5 inherit the library that only its launcher and daemons need. */
  char *preload = getenv ("LD_PRELOAD"), *fixes = strstr (preload ?: "", INF_MPI_LIBRARY_PATH);
  if (fixes == preload)
    unsetenv ("LD_PRELOAD");
  else if (fixes)
    fixes[-1] = '\0';
  disable_other_mpi ();
  enable_single_copy ();
  if (getenv ("PMI_FD"))
    inf_step_preload_mpi_fixes ();
  int ranks_fd = record_start ();
  if (getenv (INF_STEP_INDEPENDENT_VARIABLE))
    launcher_error_fd = fcntl (STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
  int copier_fd = begin_copying ();
  if (copier_fd < 0 && srun_fd >= 0)
    {
      fprintf (stderr, "infinity-tee: cannot send the output to srun\n");
      return EXIT_NOT_RUN;
    }
  return open_input () ? run_rank (argv + 1, copier_fd, ranks_fd) : EXIT_NOT_RUN;
}
