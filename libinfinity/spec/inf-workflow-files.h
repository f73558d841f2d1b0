#pragma once

#include <glib.h>

/* What a job path is to the workflow tools in assets/tools.ini. */
typedef enum
{
  INF_WORKFLOW_FILE_OTHER,
  INF_WORKFLOW_FILE_RECORD,    /* is copied back although it is hidden; nothing runs it unasked */
  INF_WORKFLOW_FILE_GENERATED, /* follows the usual rules, but without warnings */
} InfWorkflowFile;

InfWorkflowFile inf_workflow_file_classify (const char *path);
gboolean inf_workflow_file_is_queue (const char *path);
gboolean inf_program_is_from_slurm (const char *program);
