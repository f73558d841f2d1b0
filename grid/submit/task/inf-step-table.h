#pragma once

#include "grid/submit/job/inf-job-store.h"
#include "grid/submit/task/inf-task-query.h"

/**
 * InfStepTable:
 *
 * The steps of a workflow's last attempt, as its first host has reported them. They are untrusted,
 * and only shown.
 */
typedef struct _InfStepTable InfStepTable;

InfStepTable *inf_step_table_load (InfJobStore *store, InfJob *job);
void inf_step_table_free (InfStepTable *self);
gboolean inf_step_table_is_of_job (const InfStepTable *self, const InfJob *job);

void inf_step_table_begin_attempt (InfStepTable *self);
void inf_step_table_add_report (InfStepTable *self, const char *text);
void inf_step_table_end_attempt (InfStepTable *self);
InfStepCounts inf_step_table_summarize (InfStepTable *self);

void inf_step_table_query (const InfStepTable *self, InfTaskQuery *query);
GBytes *inf_step_table_read_error (const InfStepTable *self, guint id, guint64 offset,
                                   GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStepTable, inf_step_table_free)
