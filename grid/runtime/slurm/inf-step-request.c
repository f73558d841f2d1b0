#include "grid/runtime/slurm/inf-step-request.h"

#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

/* What the options of srun and sbatch mean inside a job. common/inf-slurm-options.c reads them. */

/* Returns the number of items in a comma-separated @list, or 0 if it is NULL. */
unsigned
inf_step_count_items (const char *list)
{
  unsigned n_items = 1;

  if (!list)
    return 0;
  for (; *list; list++)
    if (*list == ',')
      n_items++;
  return n_items;
}

static const char *
choose_name (const InfSlurmOptions *options)
{
  if (options->name)
    return options->name;
  if (options->wrapped)
    return "wrap";
  return options->command[0] ? basename (options->command[0]) : "sbatch";
}

static void
apply_sbatch_defaults (InfSlurmOptions *options)
{
  options->name = choose_name (options);
  if (options->cpus_per_rank == 0)
    options->cpus_per_rank = 1;
  if (options->min_nodes == 0)
    options->min_nodes = MAX (inf_step_count_items (options->node_list), 1);
  if (options->max_nodes == 0)
    options->max_nodes = INF_SLURM_MAX_COUNT;
  if (options->n_ranks == 0)
    {
      uint64_t n_ranks = (uint64_t)options->min_nodes * MAX (options->ranks_per_node, 1);

      options->n_ranks = (unsigned)MIN (n_ranks, INF_SLURM_MAX_COUNT);
    }
  /* Slurm leaves out the nodes that would get no rank. */
  options->min_nodes = MIN (options->min_nodes, options->n_ranks);
  options->max_nodes = MIN (options->max_nodes, options->n_ranks);
}

/* Initializes @reader from the options of sbatch in @words. The name and the numbers of ranks, CPUs
 * and nodes get their defaults. */
bool
inf_step_request_read_sbatch (InfSlurmReader *reader, char **words)
{
  *reader = (InfSlurmReader){ .context = INF_SLURM_IN_STEP };
  if (!inf_slurm_read_arguments (reader, words))
    return false;
  apply_sbatch_defaults (&reader->options);
  return true;
}

/* Returns 0 for any amount. */
unsigned
inf_step_request_get_memory_mib (const InfSlurmOptions *options)
{
  return (unsigned)MIN (options->memory_bytes / (1024 * 1024), INT32_MAX);
}

/* Slurm's variables stay, and so do those that the launcher and the job's software need. */
bool
inf_step_is_always_exported (const char *entry)
{
  static const char *const prefixes[]
      = { "SLURM", "INFINITY_", "OMPI_", "PMIX_", "PRTE_", "HWLOC_",           "HYDRA_",
          "UCX_",  "FI_",       "PATH=", "HOME=", "PWD=",  "LD_LIBRARY_PATH=", "TMPDIR=" };

  for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
    if (inf_step_has_prefix (entry, prefixes[i]))
      return true;
  return false;
}

/* Returns whether the value of --export passes on the variable @entry. @item: space for one item */
static bool
is_exported (const char *list, const char *entry, char *item)
{
  size_t name_length = strcspn (entry, "=");

  while (*list)
    {
      inf_slurm_read_export_item (&list, item);
      bool is_named = strlen (item) == name_length && strncmp (item, entry, name_length) == 0;
      if (is_named || strcasecmp (item, "ALL") == 0)
        return true;
    }
  return inf_step_is_always_exported (entry);
}

/* Changes the variables of this process as --export=@list requests. */
void
inf_step_apply_export (const char *list)
{
  char *item = inf_step_need (malloc (strlen (list) + 1));
  char **kept = environ;

  for (char **entry = environ; *entry; entry++)
    if (is_exported (list, *entry, item))
      *kept++ = *entry;
  *kept = NULL;
  while (*list)
    {
      inf_slurm_read_export_item (&list, item);
      if (strchr (item, '='))
        putenv (inf_step_need (strdup (item)));
    }
  free (item);
}
