#include "grid/runtime/step/inf-step-ranks.h"

#include "grid/runtime/step/inf-step-client.h"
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
  if (more->lowest_status > 0
      && (sum->lowest_status == 0 || more->lowest_status < sum->lowest_status))
    sum->lowest_status = more->lowest_status & 0xff;
}

/* Open MPI's ranks are connected to their daemon from MPI_Init() to MPI_Finalize(). Hydra's are
 * always connected, so having loaded the library counts there. */
static bool
is_mpi_in_use (unsigned launch, unsigned pmix_port)
{
  char text[64];
  bool is_found = false;

  snprintf (text, sizeof text, " %08X:%04X 01 ", htonl (INADDR_LOOPBACK), pmix_port);
  if (pmix_port > 0)
    return inf_step_proc_has (getpid (), "net/tcp", '\n', text, strlen (text));
  snprintf (text, sizeof text, INF_STEP_LAUNCH_VARIABLE "=%u", launch);
  DIR *proc = opendir ("/proc");
  for (struct dirent *entry; proc && !is_found && (entry = readdir (proc));)
    is_found
        = inf_step_proc_has (atoi (entry->d_name), "environ", '\0', text, strlen (text) + 1)
          && inf_step_proc_has (atoi (entry->d_name), "maps", '\n', "/libmpi", strlen ("/libmpi"));
  if (proc)
    closedir (proc);
  return is_found;
}

static bool
add_local_ranks (unsigned launch, InfStepRanksQuery query, InfStepRanks *sum)
{
  struct flock lock = { .l_type = F_WRLCK, .l_start = launch, .l_len = 1 };
  FILE *file = fopen (INF_STEP_RANKS_FILE, "r+e");
  bool is_valid
      = file && (query != INF_STEP_RANKS_AWAIT || fcntl (fileno (file), F_OFD_SETLKW, &lock) == 0);
  unsigned pmix_port = 0;
  int n_running = 0;

  for (InfStepRankRecord record; is_valid && fread (&record, sizeof record, 1, file) == 1;)
    if (record.launch == launch)
      {
        add_ranks (sum, record.has_exited
                            ? &(InfStepRanks){ .n_exited = 1,
                                               .lowest_status = record.value & 0xff,
                                               .highest_status = record.value }
                            : &(InfStepRanks){ .n_started = 1, .n_expected = record.value });
        n_running += record.has_exited ? -1 : 1;
        pmix_port = record.pmix_port;
      }
  if (file)
    fclose (file);
  sum->uses_mpi
      |= query == INF_STEP_RANKS_INSPECT && n_running > 0 && is_mpi_in_use (launch, pmix_port);
  return is_valid;
}

/* The other end of ask_host(). */
int
inf_step_ranks_print (unsigned launch, InfStepRanksQuery query)
{
  InfStepRanks ranks = { 0 };

  if (!add_local_ranks (launch, query, &ranks))
    return INF_STEP_EXIT_FAILED;
  printf ("%u %u %u %u %u %u\n", ranks.n_started, ranks.n_exited, ranks.n_expected,
          ranks.lowest_status, ranks.highest_status, ranks.uses_mpi);
  return 0;
}

/* Starts a process that writes the reply of the host at @address to @reply_fd, in one piece. */
static pid_t
ask_host (const char *address, unsigned launch, InfStepRanksQuery query, int reply_fd)
{
  char command[64];
  pid_t pid = fork ();

  if (pid != 0)
    return pid;
  int null = open ("/dev/null", O_RDWR);
  snprintf (command, sizeof command, INF_STEP_PATH " --ranks %u %d", launch, query);
  alarm (query == INF_STEP_RANKS_AWAIT ? 0 : REPLY_TIMEOUT_S);
  _exit (dup2 (null, STDIN_FILENO) < 0 || dup2 (reply_fd, STDOUT_FILENO) < 0
         || dup2 (null, STDERR_FILENO) < 0
         || inf_step_client_run (address, (char *[]){ command, NULL }, false));
}

/* Asks all hosts at once. Returns false unless all of them have replied. */
bool
inf_step_ranks_read (unsigned launch, InfStepRanksQuery query, InfStepRanks *ranks)
{
  static InfStepHosts hosts;
  pid_t pids[INF_STEP_MAX_HOSTS] = { 0 };
  int fds[2];

  *ranks = (InfStepRanks){ 0 };
  if (!inf_step_hosts_read (&hosts) || pipe2 (fds, O_CLOEXEC) != 0)
    return false;
  for (unsigned i = 1; i < hosts.n; i++)
    pids[i] = ask_host (hosts.items[i].address, launch, query, fds[1]);
  close (fds[1]);
  unsigned n_replies = add_local_ranks (launch, query, ranks);
  FILE *replies = fdopen (fds[0], "r");
  for (InfStepRanks more;
       replies
       && fscanf (replies, "%u %u %u %u %u %u", &more.n_started, &more.n_exited, &more.n_expected,
                  &more.lowest_status, &more.highest_status, &more.uses_mpi)
              == 6;
       n_replies++)
    add_ranks (ranks, &more);
  if (replies)
    fclose (replies);
  for (unsigned i = 1; i < hosts.n; i++)
    if (pids[i] > 0)
      waitpid (pids[i], NULL, 0);
  return n_replies == hosts.n;
}
