#include "grid/runtime/step/inf-step-hosts.h"

#include "grid/runtime/step/inf-step-frame.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The job's hosts, and the lists of them that launchers and scripts read. Arrays of counts have one
 * element per host; a host whose count is 0 is left out. */

/* The C library's resolver does not work in a static program. */
static void
read_names (InfStepHosts *hosts)
{
  FILE *file = fopen ("/etc/hosts", "re");
  char line[256], address[16], name[65];

  while (file && fgets (line, sizeof line, file))
    if (sscanf (line, "%15s %64s", address, name) == 2)
      for (unsigned i = 0; i < hosts->n; i++)
        if (strcmp (hosts->items[i].address, address) == 0)
          strcpy (hosts->items[i].name, name);
  if (file)
    fclose (file);
}

/* Reads the hosts of the job, or of the workflow's step. Returns false if there are none. */
bool
inf_step_hosts_read (InfStepHosts *hosts)
{
  char *list = getenv (INF_STEP_HOSTS_VARIABLE), line[256];
  FILE *file = list ? fmemopen (list, strlen (list), "r") : fopen (INF_STEP_HOST_FILE, "re");

  hosts->n = 0;
  if (!file)
    return false;
  while (hosts->n < INF_STEP_MAX_HOSTS && fscanf (file, " %255[^,\n],", line) == 1)
    {
      InfStepHost *host = &hosts->items[hosts->n];

      host->n_cpus = host->memory_mib = 0;
      if (sscanf (line + (*line == '#'), "%15[0-9.] slots=%u # cpus=%u mem=%u", host->address,
                  &host->n_ranks, &host->n_cpus, &host->memory_mib)
          < 2)
        continue;
      memcpy (host->name, host->address, sizeof host->address);
      hosts->n++;
    }
  fclose (file);
  read_names (hosts);
  return hosts->n > 0;
}

/* Returns the address of the host @name, or @name itself if no host has that name. */
const char *
inf_step_hosts_resolve (const InfStepHosts *hosts, const char *name)
{
  if (strcmp (name, INF_STEP_FIRST_HOST_ALIAS) == 0)
    return inf_step_hosts_get_first_address ();
  for (unsigned i = 0; i < hosts->n; i++)
    if (strcmp (hosts->items[i].name, name) == 0)
      return hosts->items[i].address;
  return name;
}

bool
inf_step_uses_hydra (void)
{
  return getenv ("HYDRA_LAUNCHER_EXEC") != NULL;
}

/* Returns how many ranks mpirun may start on @host. @is_beyond_ranks: whether it was asked for more
 * ranks than the job has ranks */
unsigned
inf_step_hosts_count_slots (const InfStepHost *host, bool is_beyond_ranks)
{
  const char *text = getenv ("SLURM_CPUS_PER_TASK");
  unsigned n_fitting = host->n_cpus / (text && atoi (text) > 0 ? (unsigned)atoi (text) : 1);

  return (is_beyond_ranks || getenv (INF_STEP_ALL_SLOTS_VARIABLE)) && n_fitting > host->n_ranks
             ? n_fitting
             : host->n_ranks;
}

/**
 * inf_step_hosts_select:
 * @n_ranks: (nullable): the slots to offer on each host; %NULL for mpirun's default
 * @may_spawn: whether the ranks may start more ranks; see %INF_STEP_FIRST_HOST_ALIAS
 * @dir: where to write the host file
 *
 * Makes the launchers that this process starts use these hosts.
 */
bool
inf_step_hosts_select (const InfStepHosts *hosts, const unsigned *n_ranks, bool may_spawn,
                       const char *dir)
{
  bool is_hydra = inf_step_uses_hydra ();
  char path[256];

  snprintf (path, sizeof path, "%s/selected-hosts", dir);
  FILE *file = fopen (path, "we");
  if (!file)
    return false;
  for (unsigned i = 0; i < hosts->n; i++)
    {
      unsigned count = n_ranks ? n_ranks[i] : inf_step_hosts_count_slots (&hosts->items[i], false);
      bool needs_alias = i == 0 && may_spawn && hosts->n > 1 && !is_hydra;

      if (count > 0)
        fprintf (file, "%s%s%u\n", needs_alias ? INF_STEP_FIRST_HOST_ALIAS : hosts->items[i].name,
                 is_hydra ? ":" : " slots=", count);
    }
  if (is_hydra)
    setenv ("HYDRA_HOST_FILE", path, 1);
  else if (getenv ("PRTE_MCA_prte_default_hostfile"))
    setenv ("PRTE_MCA_prte_default_hostfile", path, 1);
  else
    setenv ("OMPI_MCA_orte_default_hostfile", path, 1);
  return fclose (file) == 0;
}

/* Returns: (transfer none): a list such as "elm,ash", valid until the next call */
char *
inf_step_hosts_format_names (const InfStepHosts *hosts, const unsigned *counts)
{
  static char text[INF_STEP_MAX_HOSTS * sizeof hosts->items->name + 1];
  char *end = text;

  *end = '\0';
  for (unsigned i = 0; i < hosts->n; i++)
    if (counts[i] > 0)
      end = stpcpy (stpcpy (end, end == text ? "" : ","), hosts->items[i].name);
  return text;
}

/* Returns: (transfer none): Slurm's notation, such as "2(x3),1", valid until the next call */
char *
inf_step_hosts_format_counts (const InfStepHosts *hosts, const unsigned *counts)
{
  static char text[INF_STEP_MAX_HOSTS * 32];
  char *end = text;

  *end = '\0';
  for (unsigned i = 0, n_equal; i < hosts->n; i += n_equal)
    {
      for (n_equal = 1; i + n_equal < hosts->n && counts[i + n_equal] == counts[i];)
        n_equal++;
      if (counts[i] > 0)
        end += sprintf (end, "%s%u", end == text ? "" : ",", counts[i]);
      if (counts[i] > 0 && n_equal > 1)
        end += sprintf (end, "(x%u)", n_equal);
    }
  return text;
}

/* Returns the address of the host that runs the job's command, or the script of this step. */
const char *
inf_step_hosts_get_first_address (void)
{
  static char address[16] = INF_STEP_FIRST_HOST_ADDRESS;

  sscanf (getenv (INF_STEP_HOSTS_VARIABLE) ?: "", "%15s", address);
  return address;
}
