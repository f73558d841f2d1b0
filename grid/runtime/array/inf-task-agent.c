#include "grid/runtime/array/inf-task-agent.h"

#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-processes.h"

#include <ftw.h>
#include <signal.h>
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

static int
remove_state (const char *path, const struct stat *info, int type, struct FTW *place)
{
  if (place->level == 1 && type == FTW_D && strcmp (path, INF_STEP_SESSION_DIR) != 0)
    return FTW_SKIP_SUBTREE;
  if (type != FTW_D && place->level > 0 && strcmp (path, INF_STEP_HOST_FILE) != 0)
    remove (path);
  return FTW_CONTINUE;
}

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
  if (request == INF_TASK_AGENT_RESET && !reset ())
    return INF_TASK_AGENT_LOST;
  if (request == INF_TASK_AGENT_TERMINATE)
    inf_step_terminate_descendants (root);
  return inf_step_is_terminating () ? INF_TASK_AGENT_SAVING : 0;
}

/* Runs `infinity-step --agent`. */
int
inf_task_agent_run (void)
{
  InfTaskAgentState stopping = 0;
  sigset_t grace;
  siginfo_t sender;

  sigemptyset (&grace);
  sigaddset (&grace, SIGURG);
  sigprocmask (SIG_BLOCK, &grace, NULL);
  signal (SIGTERM, SIG_IGN);
  prctl (PR_SET_NAME, INF_STEP_WRAPPER_NAME);
  server_pid = inf_step_get_parent (getppid ());
  for (unsigned char byte; read (STDIN_FILENO, &byte, 1) == 1;)
    {
      byte = carry_out (byte, server_pid);
      if (sigtimedwait (&grace, &sender, &(struct timespec){ 0 }) > 0 && sender.si_pid == 0)
        stopping = INF_TASK_AGENT_STOPPING;
      byte |= stopping;
      inf_step_write_all (STDOUT_FILENO, &byte, 1);
    }
  return 0;
}

/* Call this in the runner's parent. @server: the first host's step server, or 0 */
bool
inf_task_agents_start (pid_t server)
{
  static InfStepHosts hosts;
  int fds[2];
  pid_t pid;

  server_pid = server;
  if (!inf_step_hosts_read (&hosts))
    return false;
  for (unsigned i = 1; i < hosts.n; i++)
    {
      if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0 || (pid = fork ()) < 0)
        return false;
      if (pid == 0)
        {
          dup2 (fds[1], STDIN_FILENO);
          dup2 (fds[1], STDOUT_FILENO);
          closefrom (STDERR_FILENO + 1);
          _exit (inf_step_client_run (hosts.items[i].address,
                                      (char *[]){ (char *)INF_STEP_PATH " --agent", NULL }, false));
        }
      close (fds[1]);
      agent_fds[n_agents++] = fds[0];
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
    state |= read (agent_fds[i], &byte, 1) == 1 ? byte : INF_TASK_AGENT_LOST;
  return state;
}
