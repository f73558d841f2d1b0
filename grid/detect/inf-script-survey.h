#pragma once

#include "grid/detect/script/inf-container-script.h"
#include "grid/detect/script/inf-launcher-calls.h"

/* The first use of a command or a directive. @name is NULL if there is none. */
typedef struct
{
  char *name;
  char *file; /* the script's base name, or NULL for the command line */
} InfScriptUse;

/**
 * InfScriptSurvey:
 * @directive: only in the first script, as in Slurm
 * @foreign_directive: of PBS or LSF
 * @foreign_launcher: one that works in no job
 * @unsent_script: (nullable): the first script that was not read, because the job would not get it
 * @shell_scripts: the set of the base names of the files that shells read. They need not exist
 * @is_complete: whether all commands were read
 *
 * What a job's shell scripts launch. Those with directives, and those that call a launcher or
 * Apptainer, are job scripts and run once. Any other program runs as the ranks, where a call to
 * mpirun would fail. Calls that are not found here fail the job at run time
 * (grid/runtime/tee/infinity-tee.c).
 */
typedef struct
{
  InfScriptUse directive;
  InfScriptUse foreign_directive;
  InfScriptUse launcher;
  InfScriptUse foreign_launcher;
  InfScriptUse sbatch;
  InfLauncherUse launches;
  InfContainerUse container;
  char *unsent_script;
  GHashTable *shell_scripts;
  bool is_complete;
} InfScriptSurvey;

InfScriptSurvey *inf_script_survey_new (const InfJobSpec *spec, const InfJobFindings *findings);
void inf_script_survey_free (InfScriptSurvey *self);

bool inf_script_survey_finds_job_script (const InfScriptSurvey *self);
void inf_script_survey_apply (const InfScriptSurvey *self, InfJobSpec *spec);
InfScriptProblems *inf_script_survey_list_problems (const InfScriptSurvey *self,
                                                    const InfJobSpec *spec, bool may_get_more);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfScriptSurvey, inf_script_survey_free)
