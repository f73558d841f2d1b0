/* Checks a job script's calls of srun and mpirun against the job's size. Most scripts would go on
 * after a call that fails. */

#include "grid/detect/script/inf-launcher-calls.h"

#include "common/inf-hint.h"
#include "common/inf-slurm-options.h"
#include "grid/detect/script/inf-pattern.h"
#include "grid/detect/script/inf-wrappers.h"

#include <string.h>

/* An option or variable that lets ranks share slots. */
#define OVERSUBSCRIBES "(?i)(?<!no)oversubscribe|overcommit"
#define SRUN_OVERSUBSCRIBES "^-[Os]$"
/* An option that tells mpirun its slots, so that those of the job don't count. */
#define MPIRUN_NAMES_SLOTS "^--?(H|hosts?|hostfile|machinefile|use-hwthread-cpus)(=|$)"
/* The options for the numbers of ranks and CPUs, each followed by its number. */
#define NUMBER "[= ]?[0-9]{1,9}( |$)"
#define SRUN_RANKS "^(-n|--ntasks)" NUMBER
#define MPIRUN_RANKS "^--?(n|np|c)" NUMBER
#define SRUN_NODES "^(-N|--nodes)" NUMBER
#define SRUN_RANKS_PER_NODE "^--ntasks-per-node" NUMBER
#define SRUN_CPUS_OPTION "^(-c|--cpus-per-task)"
/* Gives srun another default for --cpus-per-task than the job's. */
#define CPUS_VARIABLE "^(SRUN|SLURM)_CPUS_PER_TASK=(?!\\$\\{?SLURM_CPUS_PER_TASK)"

/* Returns: the number after an option, or 0 if @words does not start with what @pattern matches */
static guint64
read_number (const char *pattern, char **words)
{
  g_autofree char *text = g_strjoin (" ", words[0], words[1], NULL);

  if (!inf_pattern_matches (pattern, text))
    return 0;
  return g_ascii_strtoull (strpbrk (text, G_CSET_DIGITS), NULL, 10);
}

static bool
has_match (const char *pattern, char **words)
{
  for (; *words; words++)
    if (inf_pattern_matches (pattern, *words))
      return true;
  return false;
}

/* Returns: the slots that @call needs at least. Any word that may be the program ends the options,
 *   because the program can have a -n too */
static guint64
count_slots (const InfJobCall *call, guint64 n_cpus)
{
  const char *name = inf_job_call_get_name (call);
  const char *const *args = (const char *const *)call->argv + 1;
  bool is_srun = g_str_equal (name, "srun");
  bool is_in_options = true;
  bool names_ranks = false; /* perhaps with a variable */
  guint64 n_ranks = 0;
  guint64 n_nodes = 0;
  guint64 n_per_node = 0;
  guint64 n_given_cpus = 0;

  if (has_match (OVERSUBSCRIBES, call->argv)
      || has_match (is_srun ? SRUN_OVERSUBSCRIBES : MPIRUN_NAMES_SLOTS, call->argv))
    return 0;
  for (char **word = call->argv + 1; *word; word++)
    {
      if (g_str_equal (*word, ":"))
        is_in_options = true;
      else if (is_in_options)
        is_in_options = **word == '-' || inf_wrapper_is_value (name, args, (const char **)word);
      if (is_in_options)
        n_ranks += read_number (is_srun ? SRUN_RANKS : MPIRUN_RANKS, word);
      if (is_in_options && is_srun)
        {
          names_ranks |= inf_pattern_matches ("^(-n|--ntasks(=|$))", *word);
          n_nodes = read_number (SRUN_NODES, word) ?: n_nodes;
          n_per_node = read_number (SRUN_RANKS_PER_NODE, word) ?: n_per_node;
        }

      /* Even after the options, a -c may be srun's. One CPU is the safe guess then. */
      if (!is_srun || !inf_pattern_matches (SRUN_CPUS_OPTION, *word))
        continue;
      n_given_cpus = is_in_options ? read_number (SRUN_CPUS_OPTION NUMBER, word) : 0;
      n_cpus = MAX (n_given_cpus, 1);
    }
  /* The script may test the job's size first. */
  if (n_ranks == 0 && !call->command->is_conditional && (n_per_node > 0 || n_given_cpus > 0))
    n_ranks = names_ranks ? 1 : MAX (n_nodes, 1) * MAX (n_per_node, 1);
  return MIN (n_ranks, INF_JOB_SPEC_MAX_RANKS) * n_cpus;
}

static void
add_slots (InfLauncherUse *use, const InfJobSpec *spec, const InfJobCall *call)
{
  g_auto (GStrv) env = inf_job_call_dup_env (call);

  if (!call->command->is_exact || has_match (OVERSUBSCRIBES, env))
    return;
  guint n_cpus = has_match (CPUS_VARIABLE, env) ? 1 : MAX (spec->cpus_per_rank, 1);
  guint64 n_slots = count_slots (call, n_cpus);
  use->step_slots = MAX (use->step_slots, (guint)MIN (n_slots, INF_JOB_SPEC_MAX_RANKS));
}

/* Reads the options with the parser of the job's srun, as far as they are known. */
static void
check_srun (InfLauncherUse *use, const InfJobSpec *spec, const InfJobCall *call)
{
  InfSlurmReader reader = { .context = INF_SLURM_IN_SRUN, .skips_expansions = true };
  const InfShellCommand *command = call->command;
  const char *file = basename (command->file ?: spec->program);
  bool is_certain = !command->is_conditional && command->is_exact;

  if (!inf_slurm_read_arguments (&reader, call->argv + 1))
    {
      if (is_certain)
        inf_script_problems_add (use->problems, "'%s' calls srun, which would fail: %s", file,
                                 reader.problem);
      else if (!command->is_alternative)
        inf_script_problems_add (use->doubts, "%s", reader.problem);
    }
  else if (is_certain && inf_slurm_gpus_are_requested (&reader.options.gpus) && spec->gpus == 0
           && !spec->ignores_gpus)
    inf_script_problems_add (use->problems,
                             "'%s' calls srun with --%s, but the job requests no GPU" INF_HINT
                             "before the script's name, "
                             "give '--gpus 1', or '--gpus 0' to run it on processors",
                             file, reader.options.gpus.option);
}

/* @call: of a launcher */
void
inf_launcher_use_add_call (InfLauncherUse *use, const InfJobSpec *spec, const InfJobCall *call)
{
  add_slots (use, spec, call);
  if (g_str_equal (inf_job_call_get_name (call), "srun"))
    check_srun (use, spec, call);
}
