#include "grid/submit/inputs/inf-script-reading.h"

#include "grid/detect/inf-script-survey.h"
#include "grid/submit/inputs/inf-approvals.h"
#include "grid/submit/inputs/inf-file-gate.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-job-script.h"
#include "libinfinity/views/inf-notices.h"

static InfScriptSurvey *
survey_job (const InfJobSpec *spec, const char *state_dir)
{
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
  g_autoptr (InfApprovals) approvals
      = inf_approvals_load (state_dir, inf_job_spec_get_answers_owner (spec));

  inf_file_gate_put_answers (findings, spec, approvals);
  return inf_script_survey_new (spec, findings);
}

/* Without a working directory, a job script starts in its own folder. */
static bool
is_job_script (const InfJobSpec *spec, const char *state_dir)
{
  if (spec->is_script || spec->kind != INF_PROGRAM_OWN || spec->commands->len > 0
      || !g_path_is_absolute (spec->program)
      || (spec->image && inf_activation_is_image_path (spec->program)))
    return false;
  InfScriptKind kind = inf_job_script_classify (spec->program);
  if (kind != INF_SCRIPT_SHELL)
    return kind == INF_SCRIPT_WITH_DIRECTIVES;

  g_autoptr (InfJobSpec) placed = inf_job_spec_copy (spec);
  if (!spec->working_dir && !inf_job_spec_has_input (spec, spec->program))
    placed->working_dir = g_path_get_dirname (spec->program);
  g_autoptr (InfScriptSurvey) survey = survey_job (placed, state_dir);
  return inf_script_survey_finds_job_script (survey);
}

static bool
apply_directives (InfJobSpec *spec, GPtrArray *notices, GError **error)
{
  /* The arguments may come from a job file, so they send nothing that needs the user's approval. */
  gboolean gets_named_files = spec->gets_named_files || spec->never_asks;

  if (!inf_job_script_apply (spec, spec->program, notices, error))
    return false;
  if (!gets_named_files)
    spec->gets_named_files = FALSE;
  return true;
}

/**
 * inf_script_reading_apply:
 * @spec: as a client has sent it
 * @notices: (nullable): gets those about the script
 * @error: as for inf_job_script_apply()
 *
 * Makes @spec the job of a job script, if its program is one. Blocks.
 *
 * Returns: (transfer full) (nullable): what the job's commands show
 */
InfScriptView *
inf_script_reading_apply (InfJobSpec *spec, const char *state_dir, GPtrArray *notices,
                          GError **error)
{
  if (is_job_script (spec, state_dir) && !apply_directives (spec, notices, error))
    return NULL;

  g_autoptr (InfScriptSurvey) survey = survey_job (spec, state_dir);
  const InfScriptProblems *doubts = survey->launches.doubts;
  if (spec->is_script)
    inf_script_survey_apply (survey, spec);
  if (spec->is_script && notices && doubts->len > 0)
    inf_notices_add (notices, &(InfCause){ INF_CAUSE_SRUN_WILL_FAIL, .detail = doubts->pdata[0] });

  g_autoptr (InfScriptProblems) problems = inf_script_survey_list_problems (survey, spec, true);
  g_autofree char *refusal = inf_script_problems_format (problems);
  const InfScriptView view
      = { spec->is_script, survey->sbatch.name != NULL,
          spec->is_image_from_script ? spec->image : "", spec->step_slots, refusal };
  return inf_record_copy (&inf_script_view_type, &view);
}
