#pragma once

#include <glib.h>

/* Has a file for each output that a step of Snakemake is still writing. */
#define INF_WORKFLOW_MARKERS ".snakemake/incomplete"

/* What a job path is to Snakemake, Nextflow, Parsl, submitit, batchtools or future. */
typedef enum
{
  INF_WORKFLOW_FILE_OTHER,
  INF_WORKFLOW_FILE_RECORD,    /* is copied back although it is hidden; nothing runs it unasked */
  INF_WORKFLOW_FILE_GENERATED, /* follows the usual rules, but without warnings */
} InfWorkflowFile;

InfWorkflowFile inf_workflow_file_classify (const char *path, gboolean is_link);
gboolean inf_workflow_file_is_queue (const char *path);
gboolean inf_program_is_from_slurm (const char *program);
