#include "grid/runtime/slurm/inf-srun.h"

#include "grid/runtime/slurm/inf-srun-options.h"
#include "grid/runtime/slurm/inf-srun-output.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-input.h"
#include "grid/runtime/step/inf-step-mpirun.h"
#include "grid/runtime/step/inf-step-ranks.h"
#include "grid/runtime/step/inf-step-slots.h"
#include "grid/runtime/step/inf-step-text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

/* The srun of a job script. It places the ranks on free slots. A single rank then starts through
 * the remote shell, and several start through the job's MPI launcher. */

#define RETRY_US 20000
#define WAIT_NOTICE_US 10000000
#define N_WRAPPER_WORDS 4

static InfStepHosts hosts;

static unsigned
get_number (const char *variable, unsigned fallback)
{
  const char *text = getenv (variable);

  return text && atoi (text) > 0 ? (unsigned)atoi (text) : fallback;
}

static bool
is_allowed (const InfSrunOptions *options, const InfStepHost *host)
{
  return (!options->node_list
          || inf_step_is_listed (options->node_list, host->name, strlen (host->name)))
         && !inf_step_is_listed (options->excluded, host->name, strlen (host->name));
}

static void
apply_defaults (InfSrunOptions *options)
{
  unsigned n_nodes = 0, n_ranks = 0;

  if (options->cpus_per_rank == 0)
    options->cpus_per_rank
        = get_number ("SRUN_CPUS_PER_TASK", get_number ("SLURM_CPUS_PER_TASK", 1));
  if (options->node_list && options->min_nodes == 0)
    for (const char *item = options->node_list; item; item = strchr (item + 1, ','))
      options->max_nodes = ++options->min_nodes;
  for (unsigned i = 0; i < hosts.n && (options->max_nodes == 0 || n_nodes < options->max_nodes);
       i++)
    if (is_allowed (options, &hosts.items[i]))
      {
        n_nodes++;
        n_ranks += options->ranks_per_node ? options->ranks_per_node : hosts.items[i].n_ranks;
      }
  if (options->n_ranks == 0)
    options->n_ranks = options->ranks_per_node || n_nodes < hosts.n
                           ? n_ranks
                           : get_number ("SLURM_NTASKS", n_ranks);
  options->max_nodes = MIN (options->max_nodes ? options->max_nodes : n_nodes, options->n_ranks);
  options->min_nodes = MIN (options->min_nodes, options->n_ranks);
}

/* Spreads the ranks evenly over the hosts with the most free slots. Returns whether they fit.
 *
 * @n_free: the free slots of each host; NULL if all are */
static bool
place_ranks (const InfSrunOptions *options, const unsigned *n_free, unsigned *counts)
{
  unsigned room[INF_STEP_MAX_HOSTS] = { 0 }, n_nodes = 0, n_left = options->n_ranks;

  for (unsigned i = 0; i < hosts.n; i++)
    {
      unsigned n_cpus = n_free ? n_free[i] : hosts.items[i].n_cpus;

      counts[i] = 0;
      if (is_allowed (options, &hosts.items[i]))
        room[i] = MIN (options->overcommits && !n_free ? n_left : n_cpus / options->cpus_per_rank,
                       options->ranks_per_node ? options->ranks_per_node : n_left + n_cpus);
    }
  for (; n_nodes < options->max_nodes; n_nodes++, n_left--)
    {
      unsigned best = hosts.n;

      for (unsigned i = 0; i < hosts.n; i++)
        if (counts[i] == 0 && room[i] > (best < hosts.n ? room[best] : 0))
          best = i;
      if (best == hosts.n)
        break;
      counts[best] = 1;
    }
  for (unsigned before = 0; n_left > 0 && n_left != before;)
    {
      before = n_left;
      for (unsigned i = 0; n_left > 0 && i < hosts.n; i++)
        if (counts[i] > 0 && counts[i] < room[i])
          counts[i]++, n_left--;
    }
  return n_left == 0 && n_nodes > 0 && n_nodes >= options->min_nodes;
}

static const unsigned *
count_free (int slots_fd)
{
  static unsigned n_free[INF_STEP_MAX_HOSTS];

  for (unsigned i = 0; i < hosts.n; i++)
    n_free[i] = inf_step_slots_count_free (slots_fd, i, hosts.items[i].n_cpus);
  return n_free;
}

static bool
reserve_slots (const InfSrunOptions *options, unsigned *counts)
{
  errno = 0;
  if (!place_ranks (options, NULL, counts))
    return !inf_step_fail (
        "cannot place %u tasks of %u CPUs as requested; the job has %s CPUs on %s",
        options->n_ranks, options->cpus_per_rank, getenv ("SLURM_JOB_CPUS_PER_NODE"),
        getenv ("SLURM_JOB_NODELIST"));
  if (options->overlaps || options->overcommits)
    return true;
  int fd = inf_step_slots_open (INF_STEP_SLOTS_SRUN);
  if (fd < 0)
    return !inf_step_fail ("cannot reserve slots");
  for (unsigned long waited_us = 0; !place_ranks (options, count_free (fd), counts);
       waited_us += RETRY_US)
    {
      if (waited_us == WAIT_NOTICE_US && inf_step_is_first_time (INF_STEP_DIR "/waited"))
        fprintf (stderr, "srun: waiting for slots that other steps use; --overlap shares them\n");
      usleep (RETRY_US);
    }
  for (unsigned i = 0; i < hosts.n; i++)
    inf_step_slots_take (fd, i, counts[i] * options->cpus_per_rank);
  inf_step_slots_commit (fd);
  return true;
}

static void
set_variables (const InfSrunOptions *options, const InfStepLaunch *launch, const unsigned *counts)
{
  unsigned n_nodes = 0;

  for (unsigned i = 0; i < hosts.n; i++)
    n_nodes += counts[i] > 0;
  inf_step_set_number ("SLURM_STEP_ID", launch->step_id);
  inf_step_set_number ("SLURM_STEPID", launch->step_id);
  inf_step_set_number ("SLURM_NTASKS", options->n_ranks);
  inf_step_set_number ("SLURM_NPROCS", options->n_ranks);
  inf_step_set_number ("SLURM_STEP_NUM_TASKS", options->n_ranks);
  inf_step_set_number ("SLURM_NNODES", n_nodes);
  inf_step_set_number ("SLURM_STEP_NUM_NODES", n_nodes);
  if (options->cpus_per_rank > 1 || getenv ("SLURM_CPUS_PER_TASK"))
    inf_step_set_number ("SLURM_CPUS_PER_TASK", options->cpus_per_rank);
  setenv ("SLURM_LAUNCH_NODE_IPADDR", inf_step_hosts_get_first_address (), 1);
  setenv ("SLURM_STEP_NODELIST", inf_step_hosts_format_names (&hosts, counts), 1);
  setenv ("SLURM_STEP_TASKS_PER_NODE", inf_step_hosts_format_counts (&hosts, counts), 1);
  setenv ("SLURM_TASKS_PER_NODE", inf_step_hosts_format_counts (&hosts, counts), 1);
}

static char *
hide_word (const char *word)
{
  char *hidden;

  if (asprintf (&hidden, "=%s", word ? word : "") < 0)
    exit (inf_step_fail ("cannot build the command"));
  return hidden;
}

/* Returns the rank's command, after N_WRAPPER_WORDS elements for the caller to fill in. */
static char **
build_command (const InfSrunOptions *options, const char *dir, const unsigned *counts)
{
  char list[INF_STEP_MAX_HOSTS * 12] = "";
  size_t n_words = (size_t)inf_step_count_strings (options->command);
  char **words = inf_step_need (
      calloc (N_WRAPPER_WORDS + INF_SRUN_RANK_PROGRAM + n_words + 1, sizeof *words));
  for (unsigned i = 0; i < hosts.n; i++)
    if (counts[i] > 0)
      sprintf (list + strlen (list), "%u,", counts[i]);
  char **args = words + N_WRAPPER_WORDS;
  args[-2] = (char *)INF_STEP_PATH;
  args[-1] = (char *)"--task";
  args[INF_SRUN_RANK_DIR] = hide_word (dir);
  args[INF_SRUN_RANK_COUNTS] = hide_word (list);
  for (size_t i = 0; i < n_words; i++)
    args[INF_SRUN_RANK_PROGRAM + i] = hide_word (options->command[i]);
  return words;
}

/* Scripts run many single ranks at once, and a launcher for each would fill the first host. */
static int
run_one_rank (char **words, const unsigned *counts)
{
  unsigned position = 0;

  while (counts[position] == 0)
    position++;
  words[0] = (char *)INF_TEE_PATH;
  words[1] = (char *)"--alone";
  /* Open MPI 4 would start a daemon for an MPI program that has no launcher. */
  setenv ("OMPI_MCA_ess_singleton_isolated", "1", 1);
  /* With this variable, version 4 insists on Slurm's process manager. SLURM_JOB_NODELIST remains.
   */
  if (getenv (INF_STEP_SCHIZO_VARIABLE))
    unsetenv ("SLURM_NODELIST");
  int status = inf_step_client_run (hosts.items[position].address, words, true);
  /* A lost host is no failure of the rank. This waits for it until the job is stopped. */
  if (status == INF_STEP_EXIT_FAILED)
    inf_step_ranks_read (0, INF_STEP_RANKS_COUNT, &(InfStepRanks){ 0 });
  return status;
}

static int
run_ranks (const InfSrunOptions *options, const InfStepLaunch *launch, char **words,
           const unsigned *counts)
{
  const char *launcher = getenv (INF_STEP_LAUNCHER_VARIABLE);
  char n_ranks[16];

  errno = 0;
  if (!launcher)
    return inf_step_fail ("several tasks need MPI; install openmpi-bin on the submitting node");
  if (!inf_step_hosts_select (&hosts, counts, false, launch->dir)
      || !inf_step_input_serve (!options->input || strcmp (options->input, "0") != 0))
    return inf_step_fail ("cannot prepare the launch");
  snprintf (n_ranks, sizeof n_ranks, "%u", options->n_ranks);
  if (!options->kills_on_failure)
    setenv (INF_STEP_INDEPENDENT_VARIABLE, "1", 1);
  words[0] = (char *)"-n";
  words[1] = n_ranks;
  return inf_step_mpirun_launch (launch, launcher, words);
}

static bool
open_input (const char *name)
{
  return !name || strcmp (name, "all") == 0 || strcmp (name, "0") == 0
         || freopen (strcmp (name, "none") == 0 ? "/dev/null" : name, "r", stdin);
}

/* Returns the ranks' highest exit status, without those of ranks that the launcher has stopped. */
int
inf_srun_main (int argc, char **argv)
{
  unsigned counts[INF_STEP_MAX_HOSTS] = { 0 };
  InfSrunOptions options;
  InfStepLaunch launch;

  if (!inf_srun_options_parse (&options, argc, argv))
    return 1;
  if (!inf_step_hosts_read (&hosts) || !inf_step_launch_begin (&launch))
    return inf_step_fail ("cannot prepare the launch");
  if (!open_input (options.input))
    return inf_step_fail ("cannot read '%s'", options.input);
  if (options.dir && chdir (options.dir) != 0)
    return inf_step_fail ("cannot change to '%s'", options.dir);
  char *dir = get_current_dir_name ();
  if (!dir || setenv ("PWD", dir, 1) != 0)
    return inf_step_fail ("cannot find the current directory");
  apply_defaults (&options);
  if (!reserve_slots (&options, counts))
    return 1;
  if (options.exported)
    inf_step_apply_export (options.exported);
  set_variables (&options, &launch, counts);
  if (!inf_srun_output_collect (&options, &hosts, counts))
    return 1;
  char **words = build_command (&options, dir, counts);
  return options.n_ranks == 1 ? run_one_rank (words, counts)
                              : run_ranks (&options, &launch, words, counts);
}

/* Slurm's variables stay, and so do those that the launcher and the job's software need. */
bool
inf_step_is_always_exported (const char *entry)
{
  static const char *const prefixes[]
      = { "SLURM", "INFINITY_", "OMPI_", "PMIX_", "PRTE_", "HWLOC_",           "HYDRA_",
          "UCX_",  "FI_",       "PATH=", "HOME=", "PWD=",  "LD_LIBRARY_PATH=", "TMPDIR=" };

  for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
    if (strncmp (entry, prefixes[i], strlen (prefixes[i])) == 0)
      return true;
  return false;
}

void
inf_step_apply_export (char *list)
{
  if (!inf_step_is_listed (list, "ALL", 3) && !inf_step_is_listed (list, "all", 3))
    {
      char **kept = environ;

      for (char **entry = environ; *entry; entry++)
        if (inf_step_is_always_exported (*entry)
            || inf_step_is_listed (list, *entry, strcspn (*entry, "=")))
          *kept++ = *entry;
      *kept = NULL;
    }
  for (char *item = strtok (list, ","); item; item = strtok (NULL, ","))
    if (strchr (item, '='))
      putenv (item);
}

/* Places the ranks of sbatch on as few hosts as possible. Otherwise like place_ranks(). */
bool
inf_srun_place_script (const InfSrunOptions *options, const unsigned *n_free, unsigned *counts)
{
  unsigned n_usable[INF_STEP_MAX_HOSTS];
  InfSrunOptions narrow = *options;

  if (hosts.n == 0)
    inf_step_hosts_read (&hosts);
  for (unsigned i = 0; i < hosts.n; i++)
    {
      const InfStepHost *host = &hosts.items[i];
      unsigned n_fitting = options->memory_mib && host->memory_mib
                               ? host->memory_mib / options->memory_mib
                               : host->n_cpus;

      n_usable[i] = n_free ? n_free[i] : host->n_cpus;
      if (n_fitting == 0 || (options->is_exclusive && n_usable[i] < host->n_cpus))
        n_usable[i] = 0;
      if (options->is_memory_per_cpu)
        n_usable[i] = MIN (n_usable[i], n_fitting);
    }
  for (narrow.max_nodes = options->min_nodes; narrow.max_nodes <= MIN (options->max_nodes, hosts.n);
       narrow.max_nodes++)
    if (place_ranks (&narrow, n_usable, counts))
      return true;
  return false;
}

/* Returns the slots that a step of sbatch takes for @n_ranks on @host. */
unsigned
inf_srun_count_cpus (const InfSrunOptions *options, const InfStepHost *host, unsigned n_ranks)
{
  return options->is_exclusive && n_ranks > 0 ? host->n_cpus : n_ranks * options->cpus_per_rank;
}
