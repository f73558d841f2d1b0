#pragma once

#include "grid/submit/array/inf-batch-report.h"
#include "grid/submit/inf-job-runner.h"

typedef enum
{
  INF_BATCH_OPEN,
  INF_BATCH_ACCEPTED, /* its tasks are committed, and its outputs must be merged */
  INF_BATCH_DISCARDED,
} InfBatchVerdict;

/**
 * InfBatch:
 * @positions: (element-type guint32): its list
 * @host: as in #InfTaskRow
 * @stalled_us: for how long it has neither changed its state nor started or ended a task
 * @silent_us: for how long its host has not replied, while this node was online
 * @age_us: the most running time that would be lost with it
 * @is_current: whether @report can be trusted to be only moments old
 * @keeps_slot: whether its turn must not end, because this node could not start the next one
 *
 * What an array knows about one of its batches.
 */
typedef struct
{
  InfJobRunner *runner;
  InfRun *run;
  GArray *positions;
  guint16 host;
  InfBatchReport report;
  InfBatchVerdict verdict;
  gint64 stalled_us;
  gint64 silent_us;
  gint64 age_us;
  gboolean is_current;
  gboolean keeps_slot;

  /*< private >*/
  InfJobState state;
  gboolean is_first_turn;
  gint64 updated_us;
  gint64 current_from_us;
} InfBatch;

InfBatch *inf_batch_new (InfJobRunner *runner, const InfJob *array, const InfTaskTable *table);
void inf_batch_free (InfBatch *self);

void inf_batch_update (InfBatch *self, const InfTaskTable *table);
gboolean inf_batch_is_over (const InfBatch *self);
gboolean inf_batch_is_working (const InfBatch *self);
const InfTaskRow *inf_batch_get_running (const InfBatch *self);
guint inf_batch_count_unstarted (const InfBatch *self);

void inf_batch_control (InfBatch *self, const InfTaskTable *table, guint n_allowed);
void inf_batch_stop (InfBatch *self, gboolean is_final);
