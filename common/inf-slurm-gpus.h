#pragma once

#include <stdbool.h>
#include <stddef.h>

#define INF_SLURM_GPU_TYPE_MAX_BYTES 32

/* What --gpus, --gres and their relatives request. A job with GPUs has one host, so a count for
 * each node or socket is the job's count. */
typedef struct
{
  const char *option; /* the name of the last option that gave a count, even 0; or NULL */
  unsigned count;
  bool is_per_rank;
  unsigned min_total;     /* the job's count, if there is also one for each rank */
  unsigned ranks_per_gpu; /* from --ntasks-per-gpu, or 0 */
  char type[INF_SLURM_GPU_TYPE_MAX_BYTES + 1]; /* may be empty */
  /* Why no host can meet the request, or NULL. It is no error if the user runs without GPUs. */
  const char *refusal;
} InfSlurmGpus;

void inf_slurm_gpus_add (InfSlurmGpus *gpus, const char *item, size_t length, bool needs_count);
bool inf_slurm_gpus_are_requested (const InfSlurmGpus *gpus);
unsigned inf_slurm_gpus_count (const InfSlurmGpus *gpus, unsigned n_ranks);
