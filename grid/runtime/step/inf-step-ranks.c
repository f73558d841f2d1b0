#include "grid/runtime/step/inf-step-ranks.h"

#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-processes.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Adds up the records that infinity-tee writes to each host's INF_STEP_RANKS_FILE. */

/* This is longer than the network outages that a job survives. */
#define REPLY_TIMEOUT_S 120
/* A host's reply has the members of #InfStepRanks, in their order. */
#define REPLY_FORMAT "%u %u %u %u %u %u"
#define N_REPLY_FIELDS 6
/* How /proc/net/tcp shows the state of a connection. */
#define STATE_ESTABLISHED "01"

/* Returns the plain exit status in a @recorded one, which may include %INF_STEP_SIGNALED. */
static unsigned
remove_signal_mark (unsigned recorded)
{
  return recorded % INF_STEP_SIGNALED;
}

/* Returns the highest exit status of a rank, or 0. Ranks that a signal has killed come first. */
int
inf_step_ranks_get_highest_status (const InfStepRanks *ranks)
{
  return (int)remove_signal_mark (ranks->highest_status);
}

/* Returns whether a signal has killed any of the ranks. */
bool
inf_step_ranks_has_killed_rank (const InfStepRanks *ranks)
{
  return ranks->highest_status > INF_STEP_SIGNALED;
}

static void
add_ranks (InfStepRanks *sum, const InfStepRanks *more)
{
  sum->n_started += more->n_started;
  sum->n_exited += more->n_exited;
  sum->uses_mpi |= more->uses_mpi;
  if (more->n_expected > sum->n_expected)
    sum->n_expected = more->n_expected;
  if (more->highest_status > sum->highest_status)
    sum->highest_status = more->highest_status;
  if (more->lowest_status == 0)
    return;
  if (sum->lowest_status == 0 || more->lowest_status < sum->lowest_status)
    sum->lowest_status = remove_signal_mark (more->lowest_status);
}

static void
add_record (InfStepRanks *sum, const InfStepRankRecord *record)
{
  InfStepRanks rank = { 0 };

  if (record->has_exited)
    {
      rank.n_exited = 1;
      rank.lowest_status = remove_signal_mark (record->value);
      rank.highest_status = record->value;
    }
  else
    {
      rank.n_started = 1;
      rank.n_expected = record->value;
    }
  add_ranks (sum, &rank);
}

static bool
has_local_connection (unsigned port)
{
  char text[64];

  snprintf (text, sizeof text, " %08X:%04X " STATE_ESTABLISHED " ", htonl (INADDR_LOOPBACK), port);
  return inf_step_proc_has (getpid (), "net/tcp", '\n', text, strlen (text));
}

/* Returns whether any process of @launch has loaded an MPI library. */
static bool
has_loaded_mpi (unsigned launch)
{
  DIR *proc = opendir ("/proc");
  struct dirent *entry;
  bool is_found = false;
  char variable[64];

  if (!proc)
    return false;
  snprintf (variable, sizeof variable, INF_STEP_LAUNCH_VARIABLE "=%u", launch);
  while (!is_found && (entry = readdir (proc)))
    {
      pid_t pid = atoi (entry->d_name);

      if (inf_step_proc_has (pid, "environ", '\0', variable, strlen (variable) + 1))
        is_found = inf_step_proc_has (pid, "maps", '\n', "/libmpi", strlen ("/libmpi"));
    }
  closedir (proc);
  return is_found;
}

/* Returns whether a rank on this host uses MPI. Open MPI's ranks are connected to their daemon from
 * MPI_Init() to MPI_Finalize(). Hydra's are always connected, so having loaded the library counts
 * there. */
static bool
is_mpi_in_use (unsigned launch, unsigned pmix_port)
{
  if (pmix_port > 0)
    return has_local_connection (pmix_port);
  return has_loaded_mpi (launch);
}

/* Waits until no rank is running on this host. Each running rank holds a read lock, so a write lock
 * is granted when none is left. */
static bool
await_local_ranks (int fd, unsigned launch)
{
  struct flock lock = { .l_type = F_WRLCK, .l_start = launch, .l_len = 1 };

  return fcntl (fd, F_OFD_SETLKW, &lock) == 0;
}

static bool
add_local_ranks (unsigned launch, InfStepRanksQuery query, InfStepRanks *sum)
{
  FILE *file = fopen (INF_STEP_RANKS_FILE, "r+e");
  InfStepRankRecord record;
  unsigned pmix_port = 0;
  int n_running = 0;

  if (!file)
    return false;
  if (query == INF_STEP_RANKS_AWAIT && !await_local_ranks (fileno (file), launch))
    {
      fclose (file);
      return false;
    }
  while (fread (&record, sizeof record, 1, file) == 1)
    {
      if (record.launch != launch)
        continue;
      add_record (sum, &record);
      n_running += record.has_exited ? -1 : 1;
      pmix_port = record.pmix_port;
    }
  fclose (file);

  if (query == INF_STEP_RANKS_INSPECT && n_running > 0 && is_mpi_in_use (launch, pmix_port))
    sum->uses_mpi = true;
  return true;
}

/* Runs `infinity-step --ranks`, which prints this host's reply to query_host(). */
int
inf_step_ranks_print (unsigned launch, InfStepRanksQuery query)
{
  InfStepRanks ranks = { 0 };

  if (!add_local_ranks (launch, query, &ranks))
    return INF_STEP_EXIT_FAILED;
  printf (REPLY_FORMAT "\n", ranks.n_started, ranks.n_exited, ranks.n_expected, ranks.lowest_status,
          ranks.highest_status, ranks.uses_mpi);
  return 0;
}

/* Starts a process that writes the reply of the host at @address to @reply_fd, in one piece. */
static pid_t
query_host (const char *address, unsigned launch, InfStepRanksQuery query, int reply_fd)
{
  char command[64];
  char *words[] = { command, NULL };
  pid_t pid = fork ();

  if (pid != 0)
    return pid;

  int null_fd = open ("/dev/null", O_RDWR);
  if (dup2 (null_fd, STDIN_FILENO) < 0 || dup2 (reply_fd, STDOUT_FILENO) < 0
      || dup2 (null_fd, STDERR_FILENO) < 0)
    _exit (EXIT_FAILURE);
  if (query != INF_STEP_RANKS_AWAIT)
    inf_step_set_timeout (REPLY_TIMEOUT_S);
  snprintf (command, sizeof command, INF_STEP_PATH " --ranks %u %d", launch, query);
  _exit (inf_step_client_run (address, words, false));
}

/* Adds the replies in @fd to @sum, and closes @fd. Returns their number. */
static unsigned
add_replies (int fd, InfStepRanks *sum)
{
  FILE *replies = fdopen (fd, "r");
  unsigned n_replies = 0;

  if (!replies)
    return 0;
  for (;;)
    {
      InfStepRanks more;
      int n_fields
          = fscanf (replies, REPLY_FORMAT, &more.n_started, &more.n_exited, &more.n_expected,
                    &more.lowest_status, &more.highest_status, &more.uses_mpi);

      if (n_fields != N_REPLY_FIELDS)
        break;
      add_ranks (sum, &more);
      n_replies++;
    }
  fclose (replies);
  return n_replies;
}

/* Queries all hosts at once. Returns false unless all of them have replied. */
bool
inf_step_ranks_read (unsigned launch, InfStepRanksQuery query, InfStepRanks *ranks)
{
  static InfStepHosts hosts;
  pid_t pids[INF_STEP_MAX_HOSTS] = { 0 };
  unsigned n_replies = 0;
  int fds[2];

  *ranks = (InfStepRanks){ 0 };
  if (!inf_step_hosts_read (&hosts) || pipe2 (fds, O_CLOEXEC) != 0)
    return false;

  /* The first host is this one. */
  for (unsigned i = 1; i < hosts.n; i++)
    pids[i] = query_host (hosts.items[i].address, launch, query, fds[1]);
  close (fds[1]);
  if (add_local_ranks (launch, query, ranks))
    n_replies++;
  n_replies += add_replies (fds[0], ranks);

  for (unsigned i = 1; i < hosts.n; i++)
    if (pids[i] > 0)
      waitpid (pids[i], NULL, 0);
  return n_replies == hosts.n;
}
