#include "grid/runtime/tee/inf-tee-rank.h"

#include "grid/runtime/mpi/inf-step-protocol.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* What the launcher has told this rank, and the rank's records in INF_STEP_RANKS_FILE. */

bool
inf_tee_rank_uses_hydra (void)
{
  return getenv ("PMI_FD") != NULL;
}

/* Returns a variable that Open MPI or Hydra sets for a rank, or @fallback. */
static long
get_variable (const char *open_mpi_name, const char *hydra_name, long fallback)
{
  const char *text = getenv (inf_tee_rank_uses_hydra () ? hydra_name : open_mpi_name);

  return text ? atol (text) : fallback;
}

long
inf_tee_rank_get_number (void)
{
  return get_variable ("OMPI_COMM_WORLD_RANK", "PMI_RANK", 0);
}

long
inf_tee_rank_get_world_size (void)
{
  return get_variable ("OMPI_COMM_WORLD_SIZE", "PMI_SIZE", 1);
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
add_record (int fd, bool has_exited, long value)
{
  const InfStepRankRecord record = { .launch = get_launch (),
                                     .has_exited = has_exited,
                                     .value = (uint32_t)value,
                                     .pmix_port = get_pmix_port () };

  if (fd < 0)
    return;
  if (write (fd, &record, sizeof record) != sizeof record)
    perror ("infinity-tee: cannot record the rank's state");
}

/* Returns a descriptor, or -1. The rank counts as running while any process has it open. */
int
inf_tee_rank_record_start (void)
{
  struct flock lock = { .l_type = F_RDLCK, .l_start = get_launch (), .l_len = 1 };
  int fd = open (INF_STEP_RANKS_FILE, O_RDWR | O_APPEND | O_CLOEXEC);

  fcntl (fd, F_OFD_SETLKW, &lock);
  add_record (fd, false, inf_tee_rank_get_world_size ());
  return fd;
}

/* @fd: from inf_tee_rank_record_start(). @status may include %INF_STEP_SIGNALED. */
void
inf_tee_rank_record_exit (int fd, int status)
{
  add_record (fd, true, status);
}
