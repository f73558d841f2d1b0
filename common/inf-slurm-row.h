#pragma once

/* A job, an array task or a workflow's step, as Slurm's commands show it. The static infinity-step
 * uses this file too, so it must not use GLib. */

#include <limits.h>

#define INF_SLURM_UNLIMITED LLONG_MAX
#define INF_SLURM_PARTITION "infinity"

typedef enum
{
  INF_SLURM_PENDING,
  INF_SLURM_RUNNING,
  INF_SLURM_COMPLETING, /* the script has ended, but its outputs are still on their way */
  INF_SLURM_COMPLETED,
  INF_SLURM_CANCELLED,
  INF_SLURM_FAILED,
  INF_SLURM_TIMEOUT,
} InfSlurmState;

typedef struct
{
  unsigned id;     /* that sbatch has printed; the tasks of an array share it */
  unsigned job_id; /* its SLURM_JOB_ID */
  bool is_task;
  unsigned index;
  const char *name;
  const char *user;
  InfSlurmState state;
  const char *reason; /* one of Slurm's, such as "Resources" or "None" */
  bool has_started;
  const char *nodes; /* separated by commas, or NULL */
  unsigned n_nodes;
  unsigned n_cpus; /* that it has or waits for */
  long long elapsed_s;
  long long limit_s; /* this and the next may be INF_SLURM_UNLIMITED */
  long long left_s;
  long long age_s; /* since its end; 0 until then */
  int status;
  int signal; /* that has killed its script, or 0 */
} InfSlurmRow;

/* What `scontrol show job` adds to a row. It leaves out the strings that are NULL. */
typedef struct
{
  unsigned n_restarts;
  unsigned n_ranks;
  unsigned cpus_per_rank;
  const char *command;
  const char *dir;
  const char *error_path;
  const char *output_path;
} InfSlurmDetails;

const char *inf_slurm_state_get_name (InfSlurmState state);
const char *inf_slurm_state_get_code (InfSlurmState state);
bool inf_slurm_state_has_ended (InfSlurmState state);
