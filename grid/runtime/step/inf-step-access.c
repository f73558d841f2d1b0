#include "grid/runtime/step/inf-step-access.h"

#include "grid/runtime/slurm/inf-script-runner.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-server.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The first host's step server for the submitter's `job exec` and `job forward`. */

/* Open MPI gets the ranks' variables as arguments: "-np N -x NAME=VALUE …". */
static void
set_rank_variables (char **words)
{
  while (*words && strcmp (*words, "-np") != 0)
    words++;
  for (; words[0] && words[1] && words[2] && words[3] && strcmp (words[2], "-x") == 0; words += 2)
    putenv (words[3]);
}

/* Starts the server in the background. It ends with the sandbox, when the job's @command does. */
void
inf_step_access_start (char **command, bool is_script)
{
  if (fork () != 0)
    return;
  /* The job's streams belong to its command. */
  unsetenv ("INFINITY_STDIN");
  unsetenv (INF_STEP_COLUMNS_VARIABLE);
  dup2 (STDIN_FILENO, STDOUT_FILENO);
  dup2 (STDIN_FILENO, STDERR_FILENO);
  /* A node that was started in the background passes these on as ignored. */
  signal (SIGINT, SIG_DFL);
  signal (SIGQUIT, SIG_DFL);
  if (is_script)
    inf_script_runner_set_environment ();
  else if (strcmp (command[0], INF_TEE_PATH) != 0)
    set_rank_variables (command);
  _exit (inf_step_server_run (INF_STEP_ACCESS_PORT));
}

static int
connect_to (const struct sockaddr *address, socklen_t length)
{
  int fd = socket (address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

  if (connect (fd, address, length) != 0)
    {
      close (fd);
      return -1;
    }
  setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof (int));
  return fd;
}

/* Returns a connection to @port on any of this host's addresses, or -1. */
int
inf_step_access_connect (unsigned port)
{
  struct sockaddr_in ipv4 = { AF_INET, htons (port), { htonl (INADDR_LOOPBACK) } };
  struct sockaddr_in6 ipv6 = { AF_INET6, htons (port), .sin6_addr = IN6ADDR_LOOPBACK_INIT };
  int fd = connect_to ((struct sockaddr *)&ipv4, sizeof ipv4);

  if (fd < 0)
    fd = connect_to ((struct sockaddr *)&ipv6, sizeof ipv6);
  inet_pton (AF_INET, INF_STEP_FIRST_HOST_ADDRESS, &ipv4.sin_addr);
  return fd >= 0 ? fd : connect_to ((struct sockaddr *)&ipv4, sizeof ipv4);
}
