#include "common/inf-slurm-variables.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The source is "Input environment variables" in sbatch(1). Options that a grid ignores need no
 * row, except for the partition, which may show that a script expects a GPU. */
static const struct
{
  const char *name;
  const char *option;
  bool is_flag;
} variables[] = {
  { "SBATCH_ARRAY_INX", "array" },
  { "SBATCH_CONTAINER", "container" },
  { "SBATCH_CPUS_PER_GPU", "cpus-per-gpu" },
  { "SBATCH_ERROR", "error" },
  { "SBATCH_EXCLUSIVE", "exclusive", true },
  { "SBATCH_EXPORT", "export" },
  { "SBATCH_GPUS", "gpus" },
  { "SBATCH_GPUS_PER_NODE", "gpus-per-node" },
  { "SBATCH_GPUS_PER_TASK", "gpus-per-task" },
  { "SBATCH_GRES", "gres" },
  { "SBATCH_INPUT", "input" },
  { "SBATCH_JOB_NAME", "job-name" },
  { "SBATCH_MEM_PER_CPU", "mem-per-cpu" },
  { "SBATCH_MEM_PER_GPU", "mem-per-gpu" },
  { "SBATCH_MEM_PER_NODE", "mem" },
  { "SBATCH_NO_REQUEUE", "no-requeue", true },
  { "SBATCH_OPEN_MODE", "open-mode" },
  { "SBATCH_OUTPUT", "output" },
  { "SBATCH_PARTITION", "partition" },
  { "SBATCH_REQUEUE", "requeue", true },
  { "SBATCH_SIGNAL", "signal" },
  { "SBATCH_TIMELIMIT", "time" },
  { "SBATCH_TRES_PER_TASK", "tres-per-task" },
  { "SBATCH_WAIT", "wait", true },
};

#define N_VARIABLES (sizeof variables / sizeof *variables)

bool
inf_slurm_variable_is_read (const char *name)
{
  for (size_t i = 0; i < N_VARIABLES; i++)
    if (strcmp (variables[i].name, name) == 0)
      return true;
  return false;
}

static const char *
find_value (char **environment, const char *name)
{
  char start[64];
  size_t length = (size_t)snprintf (start, sizeof start, "%s=", name);

  for (; *environment; environment++)
    if (strncmp (*environment, start, length) == 0)
      return *environment + length;
  return nullptr;
}

/* As in Slurm, any other text leaves a flag off. */
static bool
means_yes (const char *value)
{
  return *value == '\0' || strcasecmp (value, "yes") == 0 || strcmp (value, "exclusive") == 0
         || strtol (value, nullptr, 10) != 0;
}

static size_t
measure_words (char **environment)
{
  size_t size_bytes = 0;

  for (size_t i = 0; i < N_VARIABLES; i++)
    {
      const char *value = find_value (environment, variables[i].name);

      if (value)
        size_bytes += sizeof "--=" + strlen (variables[i].option) + strlen (value);
    }
  return size_bytes;
}

/**
 * inf_slurm_variables_read:
 * @reader: checks the values. After a failure, its message names the variable
 *
 * Returns: (transfer full) (nullable): the options that the variables in @environment stand for, in
 *   one allocation for free(). The strings in @reader point into it
 */
char **
inf_slurm_variables_read (InfSlurmReader *reader, char **environment)
{
  size_t list_bytes = (N_VARIABLES + 1) * sizeof (char *);
  char **words = (char **)calloc (1, list_bytes + measure_words (environment));

  if (!words)
    abort ();
  char **word = words;
  char *text = (char *)words + list_bytes;
  for (size_t i = 0; i < N_VARIABLES; i++)
    {
      const char *value = find_value (environment, variables[i].name);

      if (!value || (variables[i].is_flag ? !means_yes (value) : *value == '\0'))
        continue;
      *word = text;
      text = stpcpy (stpcpy (text, "--"), variables[i].option);
      if (!variables[i].is_flag)
        text = stpcpy (stpcpy (text, "="), value);
      text++;
      if (!inf_slurm_read_directive (reader, word))
        {
          char problem[sizeof reader->problem];

          memcpy (problem, reader->problem, sizeof problem);
          snprintf (reader->problem, sizeof reader->problem, "the variable %.32s: %.400s",
                    variables[i].name, problem);
          free ((void *)words);
          return nullptr;
        }
      word++;
    }
  return words;
}
