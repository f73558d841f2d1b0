#include "grid/runtime/slurm/inf-srun-rank.h"

#include "grid/runtime/mpi/inf-step-exec.h"
#include "grid/runtime/slurm/inf-step-gpus.h"
#include "grid/runtime/step/inf-last-file.h"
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

/* Starts one rank of srun on its host, and opens the output files of ranks and scripts. */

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

/* A symbol such as "%j" in a file name; see "filename pattern" in sbatch(1). */
typedef struct
{
  char letter;
  bool can_be_padded; /* with zeros, as in "%4j" */
  const char *variable;
  const char *fallback; /* if @variable is not set */
} Symbol;

/* The first row with a value applies. */
static const Symbol symbols[] = {
  { 'j', .can_be_padded = true, .variable = "SLURM_JOB_ID" },
  { 'J', .can_be_padded = true, .variable = "SLURM_JOB_ID" },
  { 'A', .can_be_padded = true, .variable = "SLURM_ARRAY_JOB_ID" },
  { 'A', .can_be_padded = true, .variable = "SLURM_JOB_ID" },
  /* Slurm uses this number for a job that is not in an array. */
  { 'a', .can_be_padded = true, .variable = "SLURM_ARRAY_TASK_ID", .fallback = "4294967294" },
  { 'n', .can_be_padded = true, .variable = "SLURM_NODEID" },
  { 't', .can_be_padded = true, .variable = "SLURM_PROCID" },
  { 's', .can_be_padded = true, .variable = "SLURM_STEP_ID", .fallback = "batch" },
  { 'x', .variable = "SLURM_JOB_NAME" },
  { 'u', .variable = "SLURM_JOB_USER" },
  { 'N', .variable = "SLURMD_NODENAME" },
  { '%', .fallback = "%" },
};

static const char *
get_symbol_value (const Symbol *symbol)
{
  const char *value = symbol->variable ? getenv (symbol->variable) : NULL;

  return value ? value : symbol->fallback;
}

static const Symbol *
find_symbol (char letter)
{
  for (size_t i = 0; i < sizeof symbols / sizeof *symbols; i++)
    if (symbols[i].letter == letter && get_symbol_value (&symbols[i]))
      return &symbols[i];
  return NULL;
}

/* Writes the value of the symbol at the start of @text. Returns the symbol's length, or 0 if there
 * is none. */
static size_t
expand_symbol (const char *text, FILE *path)
{
  if (*text != '%')
    return 0;
  size_t n_digits = strspn (text + 1, "0123456789");
  const Symbol *symbol = find_symbol (text[1 + n_digits]);
  if (!symbol)
    return 0;

  const char *value = get_symbol_value (symbol);
  size_t width = symbol->can_be_padded ? strtoul (text + 1, NULL, 10) : 0;
  for (size_t i = strlen (value); i < width && i < MAX_FIELD_WIDTH; i++)
    fputc ('0', path);
  fputs (value, path);
  if (symbol->letter == 'J' && getenv ("SLURM_STEP_ID"))
    fprintf (path, ".%s", getenv ("SLURM_STEP_ID"));
  return n_digits + strlen ("%j");
}

/* Returns whether @pattern names a file for each rank or host. */
bool
inf_srun_rank_has_own_file (const char *pattern)
{
  for (const char *at = strchr (pattern, '%'); at; at = strchr (at + 1, '%'))
    {
      at += 1 + strspn (at + 1, "0123456789");
      if (*at == '\0')
        break;
      if (strchr ("tnN", *at))
        return true;
    }
  return false;
}

/* Returns: (transfer full) (nullable): the path that @pattern names */
static char *
expand_pattern (const char *pattern)
{
  char *path = NULL;
  size_t size_bytes;
  FILE *stream = open_memstream (&path, &size_bytes);

  if (!stream)
    return NULL;
  while (*pattern)
    {
      size_t length = expand_symbol (pattern, stream);

      if (length == 0)
        {
          fputc (*pattern, stream);
          length = 1;
        }
      pattern += length;
    }
  if (fclose (stream) != 0)
    return NULL;
  return path;
}

/* Failures are ignored, because opening the file reports them. */
static void
create_parents (char *path)
{
  for (char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      *slash = '\0';
      mkdir (path, 0777);
      *slash = '/';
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
  char *path = expand_pattern (strcmp (pattern, "none") == 0 ? "/dev/null" : pattern);

  if (!path)
    return -1;
  create_parents (path);
  int fd = open (path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | flags, 0666);
  if (fd < 0)
    inf_step_fail ("cannot create the output file '%s'", path);
  else
    inf_last_file_ignore (fd);
  free (path);
  return fd;
}

/* Returns the number that the launcher gave this rank, or 0 if there is no launcher. */
static unsigned
get_own_rank (void)
{
  const char *text = getenv ("PMI_RANK");

  if (!text)
    text = getenv ("OMPI_COMM_WORLD_RANK");
  return text ? (unsigned)atoi (text) : 0;
}

/* Lists the ranks of this host. */
static void
set_neighbors (unsigned first_rank, unsigned n_ranks)
{
  char *list = inf_step_need (calloc (n_ranks + 1, sizeof "4294967295,"));
  char *end = list;

  for (unsigned i = 0; i < n_ranks; i++)
    end += sprintf (end, "%s%u", i > 0 ? "," : "", first_rank + i);
  setenv ("SLURM_GTIDS", list, 1);
  free (list);
}

/* Ranks fill the step's hosts in order. @counts: see %INF_SRUN_RANK_COUNTS */
static void
set_own_place (char *counts, const char *host)
{
  unsigned rank = get_own_rank ();
  unsigned local_rank = rank;
  unsigned node = 0;

  for (char *count = strtok (counts, ","); count; count = strtok (NULL, ","))
    {
      unsigned n_ranks = (unsigned)atoi (count);

      if (local_rank < n_ranks)
        {
          set_neighbors (rank - local_rank, n_ranks);
          break;
        }
      local_rank -= n_ranks;
      node++;
    }
  inf_srun_rank_set_place (rank, node, local_rank, host);
}

/* @args: see #InfSrunRankArgument. Returns an exit status if the program cannot be started. */
int
inf_srun_rank_run (char **args)
{
  static InfStepHosts hosts;
  char host[HOST_NAME_MAX + 1] = "";
  size_t n_args = 0;

  /* Remove the "=" in front of each argument. */
  while (args[n_args] && args[n_args][0] == '=')
    {
      args[n_args] += strlen ("=");
      n_args++;
    }
  if (n_args <= INF_SRUN_RANK_PROGRAM)
    return INF_STEP_EXIT_FAILED;
  gethostname (host, sizeof host - 1);
  set_own_place (args[INF_SRUN_RANK_COUNTS], host);
  inf_step_gpus_set_for_rank ((unsigned)atoi (getenv ("SLURM_PROCID")));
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
