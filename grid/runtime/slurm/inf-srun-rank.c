#include "grid/runtime/slurm/inf-srun-rank.h"

#include "grid/runtime/mpi/inf-step-exec.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Starts one rank of srun, on the rank's host. */

#define MAX_FIELD_WIDTH 10

/* Sets the variables that say where a rank runs. */
void
inf_srun_rank_set_place (unsigned rank, unsigned node, unsigned local_rank, const char *host)
{
  inf_step_set_number ("SLURM_PROCID", rank);
  inf_step_set_number ("SLURM_NODEID", node);
  inf_step_set_number ("SLURM_LOCALID", local_rank);
  setenv ("SLURMD_NODENAME", host, 1);
}

static const char *
get_field (char letter)
{
  static const char *const variables[]
      = { "jSLURM_JOB_ID",        "JSLURM_JOB_ID",   "ASLURM_ARRAY_JOB_ID", "ASLURM_JOB_ID",
          "aSLURM_ARRAY_TASK_ID", "xSLURM_JOB_NAME", "uSLURM_JOB_USER",     "NSLURMD_NODENAME",
          "nSLURM_NODEID",        "tSLURM_PROCID",   "sSLURM_STEP_ID" };

  for (size_t i = 0; i < sizeof variables / sizeof *variables; i++)
    if (*variables[i] == letter && getenv (variables[i] + 1))
      return getenv (variables[i] + 1);
  /* Slurm uses this number for a job that is not in an array. */
  return letter == 's' ? "batch" : letter == 'a' ? "4294967294" : letter == '%' ? "%" : NULL;
}

/* See "filename pattern" in sbatch(1). */
static void
expand_pattern (const char *pattern, FILE *path)
{
  while (*pattern)
    {
      size_t n_digits = *pattern == '%' ? strspn (pattern + 1, "0123456789") : 0;
      char letter = *pattern == '%' ? pattern[1 + n_digits] : '\0';
      const char *value = get_field (letter);

      if (!value)
        {
          fputc (*pattern++, path);
          continue;
        }
      size_t width = n_digits > 0 && !strchr ("xuN%", letter) ? strtoul (pattern + 1, NULL, 10) : 0;
      for (size_t i = strlen (value); i < width && i < MAX_FIELD_WIDTH; i++)
        fputc ('0', path);
      fputs (value, path);
      if (letter == 'J' && getenv ("SLURM_STEP_ID"))
        fprintf (path, ".%s", getenv ("SLURM_STEP_ID"));
      pattern += n_digits + 2;
    }
}

/* Returns whether the script has "#SBATCH --open-mode=append". */
bool
inf_srun_rank_appends_by_default (void)
{
  const char *mode = getenv ("SLURM_OPEN_MODE");

  return mode && *mode == 'a';
}

/**
 * inf_srun_rank_open_output:
 * @pattern: a Slurm file name pattern, whose fields come from the SLURM_ variables
 * @flags: added to those for appending
 *
 * Creates missing directories too.
 *
 * Returns: a descriptor, or -1 after printing an error
 */
int
inf_srun_rank_open_output (const char *pattern, int flags)
{
  char *path = NULL;
  size_t size_bytes;
  FILE *stream = open_memstream (&path, &size_bytes);

  if (stream)
    expand_pattern (strcmp (pattern, "none") == 0 ? "/dev/null" : pattern, stream);
  if (!stream || fclose (stream) != 0)
    return -1;
  for (char *slash = path; *slash && (slash = strchr (slash + 1, '/'));)
    {
      *slash = '\0';
      mkdir (path, 0777);
      *slash = '/';
    }
  int fd = open (path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | flags, 0666);
  if (fd < 0)
    inf_step_fail ("cannot create the output file '%s'", path);
  free (path);
  return fd;
}

/* @args: see #InfSrunRankArgument. Returns an exit status if the program cannot be started. */
int
inf_srun_rank_run (char **args)
{
  static InfStepHosts hosts;
  const char *rank_text = getenv (getenv ("PMI_RANK") ? "PMI_RANK" : "OMPI_COMM_WORLD_RANK");
  unsigned rank = rank_text ? (unsigned)atoi (rank_text) : 0, local_rank = rank, node = 0,
           n_ranks = 0;
  char host[HOST_NAME_MAX + 1] = "";
  size_t n_args = 0;

  for (; args[n_args] && *args[n_args] == '='; n_args++)
    args[n_args]++;
  if (n_args <= INF_SRUN_RANK_PROGRAM)
    return INF_STEP_EXIT_FAILED;
  for (char *count = strtok (args[INF_SRUN_RANK_COUNTS], ","); count; count = strtok (NULL, ","))
    if ((n_ranks += (unsigned)atoi (count)) <= rank)
      {
        local_rank = rank - n_ranks;
        node++;
      }
  gethostname (host, sizeof host - 1);
  inf_srun_rank_set_place (rank, node, local_rank, host);
  inf_step_set_number ("SLURM_TASK_PID", (unsigned)getpid ());
  inf_step_hosts_read (&hosts);
  for (unsigned i = 0; i < hosts.n; i++)
    if (strcmp (hosts.items[i].name, host) == 0)
      inf_step_set_number ("SLURM_CPUS_ON_NODE", hosts.items[i].n_cpus);
  if (chdir (args[INF_SRUN_RANK_DIR]) != 0)
    return inf_step_fail ("cannot change to '%s' on %s", args[INF_SRUN_RANK_DIR], host);
  inf_step_exec (args + INF_SRUN_RANK_PROGRAM);
  inf_step_fail ("cannot run '%s'", args[INF_SRUN_RANK_PROGRAM]);
  return INF_STEP_EXIT_NOT_FOUND;
}
