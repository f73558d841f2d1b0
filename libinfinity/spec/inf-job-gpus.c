#include "libinfinity/spec/inf-job-gpus.h"

#include "common/inf-error.h"
#include "common/inf-gpu-offer.h"
#include "common/inf-hint.h"
#include "common/inf-slurm-options.h"

#include <string.h>

static gboolean
refuse (const InfSlurmGpus *gpus, const char *reason, GError **error)
{
  return inf_error_set (error, INF_ERROR_INVALID,
                        "--%s: %s" INF_HINT
                        "to run on processors, give '--gpus 0' before the program's name",
                        gpus->option, reason);
}

/**
 * inf_job_gpus_apply:
 * @spec: has its number of ranks already
 * @error: %INF_ERROR_INVALID if no host could meet the request
 *
 * Makes @spec request the cards that Slurm's options ask for, if any.
 */
gboolean
inf_job_gpus_apply (InfJobSpec *spec, const InfSlurmGpus *gpus, GError **error)
{
  guint n_ranks = spec->ranks ?: spec->slots / MAX (spec->cpus_per_rank, 1);
  guint count = inf_slurm_gpus_count (gpus, n_ranks);

  if (count == 0)
    return TRUE;
  if (gpus->refusal)
    return refuse (gpus, gpus->refusal, error);
  if (count > INF_GPU_MAX_CARDS)
    return refuse (gpus, "a job gets at most " G_STRINGIFY (INF_GPU_MAX_CARDS) " GPUs, on one host",
                   error);
  spec->gpus = count;
  spec->gpus_per_rank = gpus->is_per_rank ? gpus->count : 0;
  if (*gpus->type)
    inf_set_string (
        &spec->gpu_type,
        g_str_to_ascii (g_utf8_validate (gpus->type, -1, NULL) ? gpus->type : "?", "C"));
  return TRUE;
}

/**
 * inf_job_gpus_parse:
 * @text: the value of --gpus or --gres: "2", "a100:2" or "gpu:a100:2". A count of 0 makes the job
 *   run on processors, whatever its scripts request
 * @error: %INF_ERROR_INVALID
 */
gboolean
inf_job_gpus_parse (InfJobSpec *spec, const char *text, GError **error)
{
  InfSlurmReader reader = { .context = INF_SLURM_IN_JOB };
  gboolean has_name = g_str_equal (text, "gpu") || g_str_has_prefix (text, "gpu:");
  char *words[] = { (char *)(has_name ? "--gres" : "--gpus"), (char *)text, NULL };

  /* An unset shell variable must not silently move the job to processors. */
  if (!*text)
    return inf_error_set (error, INF_ERROR_INVALID, "the number of GPUs is missing");
  if (!inf_slurm_read_directive (&reader, words))
    return inf_error_set (error, INF_ERROR_INVALID, "the only generic resource is a whole GPU");
  spec->gpus = 0;
  spec->ignores_gpus = !inf_slurm_gpus_are_requested (&reader.options.gpus);
  g_clear_pointer (&spec->gpu_type, g_free);
  return inf_job_gpus_apply (spec, &reader.options.gpus, error);
}

/* Returns whether a cluster would probably give the jobs of the partition @name a GPU. */
gboolean
inf_job_gpus_is_partition (const char *name)
{
  g_autofree char *lower = g_ascii_strdown (name, -1);

  return strstr (lower, "gpu") && !strstr (lower, "nogpu");
}
