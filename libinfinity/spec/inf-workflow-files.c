#include "libinfinity/spec/inf-workflow-files.h"

#include <string.h>

/* The names that workflow tools give their own files. A host chooses the paths, so a record has no
 * part that could be hidden, look like an option, or name a module. */

#define VISIBLE_FOLDERS "^(?:[^./-][^/]*+/)*"
#define NEXTFLOW_TASK "[0-9a-f]{2}/[0-9a-f]{30}/"

enum
{
  RECORD,
  GENERATED,
  STAGED_INPUT,
};

static const char *const patterns[] = {
  [RECORD]
  = VISIBLE_FOLDERS "(" NEXTFLOW_TASK "\\.(exitcode|command\\.(begin|env|err|log|out|run|sh|trace))"
                    "|\\.nextflow\\.log(\\.\\d)?"
                    "|\\.future/(\\w[^/]*+/)*\\w[^/]*\\.(rds|log|txt))$",
  [GENERATED] = "(^|/)(\\.(snakemake|nextflow|future)(/|$)|" NEXTFLOW_TASK "\\."
                /* Parsl */
                "|submit_scripts/parsl\\.|cmd_parsl\\.[^/]*\\.sh$"
                /* submitit */
                "|\\d+_submission\\.sh$|\\.?submission_file_\\w+\\.sh$"
                /* batchtools */
                "|jobs/job[0-9a-f]{32}\\.job$)",
  [STAGED_INPUT] = "(^|/)" NEXTFLOW_TASK,
};

static gboolean
matches (guint index, const char *path)
{
  static GRegex *regexes[G_N_ELEMENTS (patterns)];

  if (g_once_init_enter (&regexes[index]))
    g_once_init_leave (&regexes[index], g_regex_new (patterns[index], G_REGEX_RAW, 0, NULL));
  return g_regex_match (regexes[index], path, 0, NULL);
}

InfWorkflowFile
inf_workflow_file_classify (const char *path, gboolean is_link)
{
  if (!is_link && matches (RECORD, path))
    return INF_WORKFLOW_FILE_RECORD;
  return matches (GENERATED, path) || (is_link && matches (STAGED_INPUT, path))
             ? INF_WORKFLOW_FILE_GENERATED
             : INF_WORKFLOW_FILE_OTHER;
}

/* Returns whether @path is INF_STEP_QUEUE_FILE, which only passes from one attempt to the next. */
gboolean
inf_workflow_file_is_queue (const char *path)
{
  return g_str_equal (basename (path), ".infinity-steps")
         || g_str_equal (basename (path), ".infinity-steps.new");
}

/* Returns whether @program, a name or path, is one that a workflow gets from Infinity. */
gboolean
inf_program_is_from_slurm (const char *program)
{
  static const char *const names[]
      = { "sacct", "sbatch", "scancel", "scontrol", "sinfo", "squeue", "srun", NULL };

  return g_strv_contains (names, basename (program));
}
