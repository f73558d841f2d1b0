#pragma once

#include "grid/standby/guest/inf-kept-runs.h"

#define INF_TYPE_RUN_RECORDER (inf_run_recorder_get_type ())
G_DECLARE_FINAL_TYPE (InfRunRecorder, inf_run_recorder, INF, RUN_RECORDER, GObject)

/**
 * InfRunRecorder:
 *
 * Watches the jobs of a guest's queue, and fills its #InfKeptRuns.
 *
 * Signals:
 * `run-ended`: the cost of a run is known
 * `failed`: something could not be kept, so the queue must stop before it closes a lease
 */

InfRunRecorder *inf_run_recorder_new (InfJobContext *context, InfKeptRuns *runs);
void inf_run_recorder_set_quota (InfRunRecorder *self, guint64 quota_bytes);
guint64 inf_run_recorder_get_free_bytes (InfRunRecorder *self);
InfOutputSink inf_run_recorder_get_sink (InfRunRecorder *self);
void inf_run_recorder_watch (InfRunRecorder *self, InfActiveJob *active, bool has_dependents);
void inf_run_recorder_stop (InfRunRecorder *self);
