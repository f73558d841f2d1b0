#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The options of sbatch that have no meaning in a grid, by the kind of their value. */
#define INF_SLURM_IGNORED_WITH_VALUE                                                               \
  "partition account qos constraint clusters licenses distribution extra-node-info core-spec "     \
  "mail-type mail-user comment reservation wckey priority prefer time-min tmp switches network "   \
  "hint threads-per-core cores-per-socket sockets-per-node ntasks-per-core ntasks-per-socket "     \
  "mincpus mem-bind cpu-freq profile acctg-freq kill-on-invalid-dep wait-all-nodes"
#define INF_SLURM_IGNORED_WITH_OPTIONAL_VALUE "no-kill nice get-user-env propagate"
#define INF_SLURM_IGNORED_FLAGS                                                                    \
  "oversubscribe overcommit quiet verbose contiguous spread-job use-min-nodes parsable ignore-pbs"

bool inf_slurm_read_word (const char **line, char *word);
bool inf_slurm_parse_time (const char *text, uint64_t *ret_seconds);
unsigned inf_slurm_parse_range (const char *text, unsigned max_indices, uint32_t **ret_indices,
                                unsigned *ret_max_running);
