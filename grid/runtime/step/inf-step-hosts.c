#include "grid/runtime/step/inf-step-hosts.h"

#include "grid/runtime/mpi/inf-step-protocol.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The job's hosts, and the lists of them that launchers and scripts read. Arrays of counts have one
 * element per host; a host whose count is 0 is left out. */

/* Looks up the hosts' names in /etc/hosts, because the C library's resolver does not work in a
 * static program. */
static void
read_names (InfStepHosts *hosts)
{
  FILE *file = fopen ("/etc/hosts", "re");
  char line[256];

  if (!file)
    return;
  while (fgets (line, sizeof line, file))
    {
      InfStepHost entry;

      if (sscanf (line, "%15s %64s", entry.address, entry.name) != 2)
        continue;
      for (unsigned i = 0; i < hosts->n; i++)
        if (strcmp (hosts->items[i].address, entry.address) == 0)
          strcpy (hosts->items[i].name, entry.name);
    }
  fclose (file);
}

/* Parses "ADDRESS slots=N # cpus=N mem=N", in which the comment is optional. */
static bool
parse_host (const char *line, InfStepHost *host)
{
  /* If the first host has an alias, its own line is commented out for mpiexec. */
  if (*line == '#')
    line++;
  host->n_cpus = 0;
  host->memory_mib = 0;
  int n_fields = sscanf (line, "%15[0-9.] slots=%u # cpus=%u mem=%u", host->address, &host->n_ranks,
                         &host->n_cpus, &host->memory_mib);
  if (n_fields < 2)
    return false;
  strcpy (host->name, host->address);
  return true;
}

/* Reads the hosts of the job, or of the workflow's step. Returns false if there are none. */
bool
inf_step_hosts_read (InfStepHosts *hosts)
{
  char *step_hosts = getenv (INF_STEP_HOSTS_VARIABLE);
  char line[256];
  FILE *file;

  hosts->n = 0;
  if (step_hosts)
    file = fmemopen (step_hosts, strlen (step_hosts), "r");
  else
    file = fopen (INF_STEP_HOST_FILE, "re");
  if (!file)
    return false;

  /* The file separates its lines with newlines, and the variable with commas. */
  while (hosts->n < INF_STEP_MAX_HOSTS && fscanf (file, " %255[^,\n],", line) == 1)
    if (parse_host (line, &hosts->items[hosts->n]))
      hosts->n++;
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

static unsigned
get_cpus_per_rank (void)
{
  const char *text = getenv ("SLURM_CPUS_PER_TASK");
  int n_cpus = text ? atoi (text) : 0;

  return n_cpus > 0 ? (unsigned)n_cpus : 1;
}

/* Returns how many ranks mpirun may start on @host.
 *
 * @is_beyond_ranks: whether mpirun was asked for more ranks than the job has requested. It may then
 *   start as many as the host's CPUs allow */
unsigned
inf_step_hosts_count_slots (const InfStepHost *host, bool is_beyond_ranks)
{
  unsigned n_fitting = host->n_cpus / get_cpus_per_rank ();
  bool may_use_all_cpus = is_beyond_ranks || getenv (INF_STEP_ALL_SLOTS_VARIABLE);

  if (may_use_all_cpus && n_fitting > host->n_ranks)
    return n_fitting;
  return host->n_ranks;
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
      bool needs_alias = i == 0 && may_spawn && hosts->n > 1;

      if (count == 0)
        continue;
      if (is_hydra)
        fprintf (file, "%s:%u\n", hosts->items[i].name, count);
      else if (needs_alias)
        fprintf (file, INF_STEP_FIRST_HOST_ALIAS " slots=%u\n", count);
      else
        fprintf (file, "%s slots=%u\n", hosts->items[i].name, count);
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
    {
      if (counts[i] == 0)
        continue;
      if (end > text)
        end = stpcpy (end, ",");
      end = stpcpy (end, hosts->items[i].name);
    }
  return text;
}

/* Returns: (transfer none): Slurm's notation, such as "2(x3),1", valid until the next call */
char *
inf_step_hosts_format_counts (const InfStepHosts *hosts, const unsigned *counts)
{
  static char text[INF_STEP_MAX_HOSTS * 32];
  char *end = text;
  unsigned next = 0;

  *end = '\0';
  while (next < hosts->n)
    {
      unsigned count = counts[next];
      unsigned n_equal = 0;

      for (; next < hosts->n && counts[next] == count; next++)
        n_equal++;
      if (count == 0)
        continue;
      if (end > text)
        end = stpcpy (end, ",");
      end += sprintf (end, "%u", count);
      if (n_equal > 1)
        end += sprintf (end, "(x%u)", n_equal);
    }
  return text;
}

/* Returns the address of the host that runs the job's command, or the script of this step. */
const char *
inf_step_hosts_get_first_address (void)
{
  static char address[16] = INF_STEP_FIRST_HOST_ADDRESS;
  const char *step_hosts = getenv (INF_STEP_HOSTS_VARIABLE);

  if (step_hosts)
    sscanf (step_hosts, "%15s", address);
  return address;
}
