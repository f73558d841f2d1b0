#pragma once

#include "client-app/submit/inf-input-file.h"
#include "common/inf-job-spec.h"
#include "common/inf-task.h"

#include <gio/gio.h>

#define INF_TYPE_JOB_DRAFT (inf_job_draft_get_type ())
G_DECLARE_FINAL_TYPE (InfJobDraft, inf_job_draft, INF, JOB_DRAFT, InfItem)

void inf_job_draft_set_tasks (InfJobDraft *self, GPtrArray *tasks);
void inf_job_draft_select (InfJobDraft *self, const char *id);
const InfTask *inf_job_draft_get_task (InfJobDraft *self);

const char *inf_job_draft_get (InfJobDraft *self, const char *field);
void inf_job_draft_set (InfJobDraft *self, const char *field, const char *text);
const char *inf_job_draft_get_error (InfJobDraft *self, const char *field);
gboolean inf_job_draft_is_excluded (InfJobDraft *self, const char *field);

GListModel *inf_job_draft_get_inputs (InfJobDraft *self);
void inf_job_draft_add_input (InfJobDraft *self, const char *path);
void inf_job_draft_remove_input (InfJobDraft *self, InfInputFile *input);
void inf_job_draft_clear_inputs (InfJobDraft *self);

void inf_job_draft_load (InfJobDraft *self, const InfJobSpec *spec);
InfJobSpec *inf_job_draft_get_spec (InfJobDraft *self);
const char *inf_job_draft_get_problem (InfJobDraft *self);
