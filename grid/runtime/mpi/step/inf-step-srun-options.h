#pragma once

#include <stdbool.h>

/* Numbers are 0 and strings are %NULL if they were not given. */
typedef struct
{
  unsigned n_tasks;
  unsigned min_nodes, max_nodes;
  unsigned cpus_per_task;
  unsigned tasks_per_node;
  const char *node_list, *excluded;
  const char *input, *output, *error;
  const char *dir;
  char *exported;
  bool has_labels, is_unbuffered, overlaps, overcommits, appends, kills_on_failure;
  char **command;
} InfSrunOptions;

bool inf_srun_options_parse (InfSrunOptions *options, int argc, char **argv);
