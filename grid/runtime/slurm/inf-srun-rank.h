#pragma once

#include <stdbool.h>

/* The arguments of `infinity-step --task`. Each has a "=" in front, which hides it from mpiexec. */
typedef enum
{
  INF_SRUN_RANK_DIR,
  INF_SRUN_RANK_COUNTS,  /* the ranks on each of the step's hosts, such as "2,2,1" */
  INF_SRUN_RANK_PROGRAM, /* followed by its arguments */
} InfSrunRankArgument;

int inf_srun_rank_run (char **args);
bool inf_srun_rank_appends_by_default (void);
bool inf_srun_rank_has_own_file (const char *pattern);
int inf_srun_rank_open_output (const char *pattern, int flags);
void inf_srun_rank_set_place (unsigned rank, unsigned node, unsigned local_rank, const char *host);
