#include "grid/runtime/array/inf-task-agent.h"

#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-processes.h"

#include <assert.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

/* Acts for the task runner on all hosts of a batch. The other hosts run an agent below their step
 * server, which replies to each byte of its input with one byte. */

#define KILL_RETRY_US 1000
#define MAX_OPEN_DIRS 16

static int agent_fds[INF_STEP_MAX_HOSTS];
static unsigned n_agents;
static pid_t server_pid; /* of this host's step server, or 0 */

/* Removes what launchers have left. The host file and the folders of commands stay. */
static int
remove_state (const char *path, const struct stat *info, int type, struct FTW *walk)
{
  if (walk->level == 1 && type == FTW_D && strcmp (path, INF_STEP_SESSION_DIR) != 0)
    return FTW_SKIP_SUBTREE;
  if (type != FTW_D && walk->level > 0 && strcmp (path, INF_STEP_HOST_FILE) != 0)
    remove (path);
  return FTW_CONTINUE;
}

/* Makes this host ready for the next task. The parent of an agent is its connection to the runner,
 * so it is spared. */
static bool
reset (void)
{
  while (server_pid > 0 && inf_step_kill_children (server_pid, getppid ()))
    usleep (KILL_RETRY_US);
  nftw (INF_STEP_SESSION_DIR, remove_state, MAX_OPEN_DIRS, FTW_PHYS | FTW_DEPTH);
  nftw (INF_STEP_DIR, remove_state, MAX_OPEN_DIRS, FTW_PHYS | FTW_ACTIONRETVAL);
  return inf_step_is_first_time (INF_STEP_RANKS_FILE);
}

/* @root: an ancestor of all the task's processes on this host */
static InfTaskAgentState
carry_out (InfTaskAgentRequest request, pid_t root)
{
  if (request == INF_TASK_AGENT_RESET)
    {
      if (!reset ())
        return INF_TASK_AGENT_LOST;
    }
  if (request == INF_TASK_AGENT_TERMINATE)
    inf_step_terminate_descendants (root);
  return inf_step_is_terminating () ? INF_TASK_AGENT_SAVING : 0;
}

/* Takes a pending signal of the blocked set @grace. Returns whether it is from the host, which is
 * outside the namespace and so has no process id. */
static bool
has_host_begun_grace (const sigset_t *grace)
{
  const struct timespec no_wait = { 0 };
  siginfo_t sender;

  if (sigtimedwait (grace, &sender, &no_wait) < 0)
    return false;
  return sender.si_pid == 0;
}

/* Runs `infinity-step --agent`. */
int
inf_task_agent_run (void)
{
  bool is_stopping = false;
  unsigned char request;
  sigset_t grace;

  sigemptyset (&grace);
  sigaddset (&grace, SIGURG);
  sigprocmask (SIG_BLOCK, &grace, NULL);
  signal (SIGTERM, SIG_IGN);
  prctl (PR_SET_NAME, INF_STEP_WRAPPER_NAME);
  server_pid = inf_step_get_parent (getppid ());
  while (read (STDIN_FILENO, &request, 1) == 1)
    {
      unsigned char reply = carry_out (request, server_pid);

      if (has_host_begun_grace (&grace))
        is_stopping = true;
      if (is_stopping)
        reply |= INF_TASK_AGENT_STOPPING;
      inf_step_write_all (STDOUT_FILENO, &reply, 1);
    }
  return 0;
}

/* Starts an agent through the remote shell. Returns a socket for its input and output, or -1. */
static int
start_agent (const char *address)
{
  char *words[] = { (char *)INF_STEP_PATH " --agent", NULL };
  int fds[2];

  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    return -1;
  pid_t pid = fork ();
  if (pid < 0)
    return -1;
  if (pid == 0)
    {
      dup2 (fds[1], STDIN_FILENO);
      dup2 (fds[1], STDOUT_FILENO);
      closefrom (STDERR_FILENO + 1);
      _exit (inf_step_client_run (address, words, false));
    }
  close (fds[1]);
  return fds[0];
}

/* Starts an agent on each of the other hosts. Call this in the runner's parent.
 * @server: the first host's step server, or 0 */
bool
inf_task_agents_start (pid_t server)
{
  static InfStepHosts hosts;

  assert (n_agents == 0);
  server_pid = server;
  if (!inf_step_hosts_read (&hosts))
    return false;
  for (unsigned i = 1; i < hosts.n; i++)
    {
      int fd = start_agent (hosts.items[i].address);

      if (fd < 0)
        return false;
      agent_fds[n_agents++] = fd;
    }
  return true;
}

/* Returns the combined state of all hosts. Waits for a silent host until the lease ends. */
InfTaskAgentState
inf_task_agents_call (InfTaskAgentRequest request)
{
  unsigned char byte = request;

  for (unsigned i = 0; i < n_agents; i++)
    send (agent_fds[i], &byte, 1, MSG_NOSIGNAL);
  InfTaskAgentState state = carry_out (request, getppid ());
  for (unsigned i = 0; i < n_agents; i++)
    {
      unsigned char reply;

      if (read (agent_fds[i], &reply, 1) != 1)
        reply = INF_TASK_AGENT_LOST;
      state |= reply;
    }
  return state;
}
