#pragma once

#include "common/record/inf-record.h"

/* What the commands in a job's scripts show. */
typedef struct
{
  gboolean is_script;
  gboolean calls_sbatch;
  const char *image;
  guint step_slots;
  const char *refusal;
} InfScriptView;

extern const InfRecordType inf_script_view_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfScriptView, inf_record_unref)
