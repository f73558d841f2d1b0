#pragma once

#include "grid/submit/array/inf-batch.h"
#include "grid/submit/inputs/inf-job-snapshot.h"
#include "grid/submit/plan/inf-schedule.h"
#include "grid/submit/run/inf-active-job.h"
#include "grid/submit/task/inf-task-table.h"

#define INF_TYPE_ARRAY (inf_array_get_type ())
G_DECLARE_FINAL_TYPE (InfArray, inf_array, INF, ARRAY, GObject)

/**
 * InfArray:
 *
 * Runs the tasks of an active job array in batches.
 *
 * Signals:
 * `slice-ended`: a batch is about to give up its slots
 * `delays-commit` (InfBatch *batch, guint n_tasks): returns whether those tasks must wait
 */

InfArray *inf_array_new (InfActiveJob *active);
void inf_array_resume (InfArray *self);

gboolean inf_array_is_working (InfArray *self);
gboolean inf_array_is_starting (InfArray *self);
gboolean inf_array_lacks_slots (InfArray *self);
void inf_array_set_contended (InfArray *self, gboolean is_contended);
gboolean inf_array_wants_hosts (InfArray *self);
gboolean inf_array_place (InfArray *self, InfSchedule *schedule, InfScheduleJob *job);

gboolean inf_array_adopt (InfArray *self, InfRun *run, InfJobSnapshot *inputs, GError **error);
void inf_array_set_groups (InfArray *self, GBytes *groups);
const GPtrArray *inf_array_get_batches (InfArray *self);
gboolean inf_array_is_accepting (InfArray *self);
gboolean inf_array_is_ending (InfArray *self);

gboolean inf_array_awaits_tasks (const InfJob *job);
InfTaskTable *inf_array_get_table (InfArray *self);
void inf_array_show_reports (InfArray *self, const InfTaskRow **rows);
const char *inf_array_find_log (InfArray *self, const InfTaskRow *row);
gboolean inf_array_cancel_tasks (InfArray *self, const char *indices, GError **error);
