#include "libinfinity/views/inf-script-view.h"

static const InfField fields[] = {
  { "batch", INF_BOOLEAN (InfScriptView, is_script),
    .help = "Whether the program runs once, as a job script" },
  { "calls-sbatch", INF_BOOLEAN (InfScriptView, calls_sbatch),
    .help = "Whether it works only as a workflow" },
  { "image", INF_STRING (InfScriptView, image),
    .help = "The image that it gives to Apptainer; empty for none" },
  { "step-slots", INF_UINT32 (InfScriptView, step_slots),
    .help = "The slots that its largest call of srun or mpirun needs; 0 if unknown" },
  { "refusal", INF_STRING (InfScriptView, refusal),
    .help = "All reasons why its commands would not work, one in each line; empty for none" },
};
const InfRecordType inf_script_view_type
    = { "script", INF_FIELDS (InfScriptView, fields), INF_RECORD_DICTIONARY };
