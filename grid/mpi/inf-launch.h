#pragma once

#include "grid/mpi/inf-open-mpi.h"

#include <glib.h>

/**
 * InfLaunchHost:
 * @index: its place in the job network, 2 and up
 * @n_slots: ranks it takes
 */
typedef struct
{
  guint index;
  guint n_slots;
} InfLaunchHost;

/**
 * InfLaunchCommand:
 *
 * A further program; the fields are as in #InfLaunch, but @n_ranks is not 0.
 */
typedef struct
{
  guint n_ranks;
  const char *program;
  const char *const *args;
} InfLaunchCommand;

/**
 * InfLaunch:
 * @hosts: (array length=n_hosts): in the order in which ranks are placed
 * @n_hosts: at least one
 * @n_ranks: how many processes, 0 for one per slot
 * @program: absolute path inside the sandbox, or the bare name of an installed program
 * @args: (nullable) (array zero-terminated=1): its arguments
 * @env: (nullable) (array zero-terminated=1): NAME=VALUE, set for every rank
 * @further: (array length=n_further): programs whose ranks follow
 * @n_further: their number
 * @working_dir: (nullable): an absolute path in the sandbox; the default is /job
 * @mpi: (nullable): whose mpiexec it is; needed with @further
 */
typedef struct
{
  const InfLaunchHost *hosts;
  guint n_hosts;
  guint n_ranks;
  const char *program;
  const char *const *args;
  const char *const *env;
  const InfLaunchCommand *further;
  guint n_further;
  const char *working_dir;
  const InfOpenMpi *mpi;
} InfLaunch;

char **inf_launch_argv (const InfLaunch *launch, GError **error);
