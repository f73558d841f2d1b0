#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Numbers are 0 and strings are %NULL if they were not given. */
typedef struct
{
  unsigned n_ranks;
  unsigned min_nodes, max_nodes;
  unsigned cpus_per_rank;
  unsigned ranks_per_node;
  const char *node_list, *excluded;
  const char *input, *output, *error;
  const char *dir;
  char *exported;
  bool has_labels, is_unbuffered, overlaps, overcommits, appends, kills_on_failure;
  char **command;
  /* Only sbatch uses these. */
  const char *name, *wrapped, *array, *dependency;
  uint64_t limit_s;
  unsigned memory_mib, signal_lead_s;
  int signal;
  bool signals_script, is_memory_per_cpu, is_exclusive, is_parsable, is_quiet, waits;
} InfSrunOptions;

bool inf_srun_options_parse (InfSrunOptions *options, int argc, char **argv);
bool inf_sbatch_options_parse (InfSrunOptions *options, char **argv);
