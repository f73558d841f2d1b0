#include "grid/submit/inputs/inf-job-software.h"

#include "common/inf-portable.h"
#include "grid/detect/inf-learned-software.h"

static void
mark_program_package (InfSoftwareFinder *finder, InfSoftware *software, const char *program)
{
  g_autofree char *package = inf_software_finder_dup_owner (finder, program);

  for (guint i = 0; i < software->parts->len; i++)
    {
      InfSoftwarePart *part = software->parts->pdata[i];

      part->has_program = g_strcmp0 (part->name, package) == 0;
    }
}

/**
 * inf_job_software_find:
 * @spec: a valid job for which inf_job_spec_uses_host_software() is false
 * @added: (nullable): the items of #InfJob.added
 *
 * Calls inf_software_finder_find() with the job's programs, and with the software that retries of
 * earlier jobs have added for them. Blocks.
 *
 * Returns: (transfer full) (nullable): the job's software environment
 */
InfSoftware *
inf_job_software_find (InfSoftwareFinder *finder, const InfJobSpec *spec,
                       const InfJobFindings *findings, const char *const *added, InfCopy *copy,
                       GError **error)
{
  g_autoptr (GPtrArray) programs = g_ptr_array_new ();
  g_autofree char *task
      = spec->kind == INF_PROGRAM_BUILTIN ? inf_portable_find_builtin (spec->program) : NULL;

  if (spec->kind != INF_PROGRAM_INSTALLED)
    g_ptr_array_add (programs, task ? task : spec->program);
  for (guint i = 0; i < spec->commands->len; i++)
    {
      const InfJobCommand *command = spec->commands->pdata[i];

      if (inf_job_spec_is_local_program (spec, command->program))
        g_ptr_array_add (programs, command->program);
    }
  g_ptr_array_add (programs, NULL);
  InfSoftware *software = inf_learned_software_find (
      finder, spec, findings, (const char *const *)programs->pdata, added, copy, error);
  if (software && spec->kind == INF_PROGRAM_OWN && !spec->image)
    mark_program_package (finder, software, spec->program);
  return software;
}
