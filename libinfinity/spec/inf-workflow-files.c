#include "libinfinity/spec/inf-workflow-files.h"

#include "libinfinity/spec/inf-tools.h"

#include <string.h>

InfWorkflowFile
inf_workflow_file_classify (const char *path)
{
  if (inf_tools_match (INF_TOOL_RECORDS, path))
    return INF_WORKFLOW_FILE_RECORD;
  if (inf_tools_match (INF_TOOL_GENERATED, path))
    return INF_WORKFLOW_FILE_GENERATED;
  return INF_WORKFLOW_FILE_OTHER;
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
  static const char *const names[] = { "sacct", "sacctmgr", "sbatch", "scancel", "scontrol",
                                       "sinfo", "squeue",   "srun",   "sshare",  NULL };

  return g_strv_contains (names, basename (program));
}
