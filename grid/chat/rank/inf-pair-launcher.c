#include "grid/chat/rank/inf-pair-launcher.h"

#include <arpa/inet.h>
#include <pmix.h>
#include <pmix_server.h>
#include <semaphore.h>
#include <spawn.h>
#include <sys/socket.h>

/* Starts one rank of an MPI pair through PMIx, as Slurm's srun does. mpiexec is not an option: it
 * and its daemons run any command that the other end requests.
 *
 * The launchers of a pair exchange only the data of MPI_Init()'s fences, which holds the ranks'
 * addresses. It is sent as a 32-bit big-endian size and that many bytes. */

#define MAX_FENCE_BYTES 16384

static const pmix_nspace_t job_name = "chat";
static const char *const host_names[] = { "guest", "server" };

/* PMIx passes no user data to its callbacks. */
static int fence_fd;
static sem_t has_fence_fd;

static bool
send_all (const void *data, size_t size)
{
  return size == 0 || send (fence_fd, data, size, MSG_NOSIGNAL) == (ssize_t)size;
}

static bool
receive_all (void *data, size_t size)
{
  return size == 0 || recv (fence_fd, data, size, MSG_WAITALL) == (ssize_t)size;
}

/* Blocks PMIx's thread, whose only client is waiting too. infinityd enforces the timeout. */
static pmix_status_t
on_fence (const pmix_proc_t procs[], size_t n_procs, const pmix_info_t info[], size_t n_info,
          char *data, size_t size, pmix_modex_cbfunc_t callback, void *user_data)
{
  uint32_t header = htonl ((uint32_t)size);
  char *both = malloc (size + MAX_FENCE_BYTES);

  sem_wait (&has_fence_fd);
  sem_post (&has_fence_fd);
  if (!both || !send_all (&header, sizeof header) || !send_all (data, size)
      || !receive_all (&header, sizeof header) || ntohl (header) > MAX_FENCE_BYTES
      || !receive_all (both + size, ntohl (header)))
    _exit (1);
  if (size > 0)
    memcpy (both, data, size);
  callback (PMIX_SUCCESS, both, size + ntohl (header), user_data, free, both);
  return PMIX_SUCCESS;
}

static bool
is_success (pmix_status_t status)
{
  return status == PMIX_SUCCESS || status == PMIX_OPERATION_SUCCEEDED;
}

static bool
start_server (unsigned rank)
{
  static pmix_server_module_t module = { .fence_nb = on_fence };
  pmix_info_t info = { 0 };

  PMIx_Info_load (&info, PMIX_HOSTNAME, host_names[rank], PMIX_STRING);
  return is_success (PMIx_server_init (&module, &info, 1));
}

/* Describes a job with one rank on each of two hosts. */
static bool
register_job (void)
{
  const uint32_t n_ranks = 2, application = 0;
  pmix_info_t info[6] = { 0 };
  char *hosts, *ranks;

  if (!is_success (PMIx_generate_regex ("guest,server", &hosts))
      || !is_success (PMIx_generate_ppn ("0;1", &ranks)))
    return false;
  PMIx_Info_load (&info[0], PMIX_JOB_SIZE, &n_ranks, PMIX_UINT32);
  PMIx_Info_load (&info[1], PMIX_UNIV_SIZE, &n_ranks, PMIX_UINT32);
  PMIx_Info_load (&info[2], PMIX_MAX_PROCS, &n_ranks, PMIX_UINT32);
  PMIx_Info_load (&info[3], PMIX_APPNUM, &application, PMIX_UINT32);
  PMIx_Info_load (&info[4], PMIX_NODE_MAP, hosts, PMIX_REGEX);
  PMIx_Info_load (&info[5], PMIX_PROC_MAP, ranks, PMIX_REGEX);
  return is_success (
      PMIx_server_register_nspace (job_name, 1, info, sizeof info / sizeof *info, NULL, NULL));
}

/**
 * inf_pair_launcher_start:
 * @rank: 0 or 1
 * @program: the path of an MPI program, which gets no arguments
 *
 * Starts a PMIx server and @program, which waits in MPI_Init() until inf_pair_launcher_serve().
 * Call this once. The server and its memory last until the process exits.
 *
 * Returns: the pid of @program, or -1
 */
pid_t
inf_pair_launcher_start (unsigned rank, char *program)
{
  pmix_proc_t process = { .rank = rank };
  char **env = NULL;
  pid_t pid;

  memcpy (process.nspace, job_name, sizeof job_name);
  sem_init (&has_fence_fd, 0, 0);
  if (!start_server (rank) || !register_job ()
      || !is_success (
          PMIx_server_register_client (&process, getuid (), getgid (), NULL, NULL, NULL))
      || !is_success (PMIx_server_setup_fork (&process, &env)))
    return -1;
  for (; *env; env++)
    putenv (*env);
  /* Open MPI 4 otherwise takes a rank without mpiexec for a job of its own. */
  setenv ("OMPI_MCA_schizo", "ompi", 1);
  setenv ("OMPI_MCA_ess", "pmi", 1);
  return posix_spawn (&pid, program, NULL, NULL, (char *[]){ program, NULL }, environ) ? -1 : pid;
}

/* Starts to use @peer_fd, a blocking socket to the other node's untrusted launcher. The process
 * exits if that breaks the protocol. */
void
inf_pair_launcher_serve (int peer_fd)
{
  fence_fd = peer_fd;
  sem_post (&has_fence_fd);
}
