#pragma once

#include "grid/submit/run/inf-job-runner.h"
#include "grid/submit/task/inf-batch-report.h"

typedef enum
{
  INF_BATCH_OPEN,      /* more of its tasks may be committed */
  INF_BATCH_ACCEPTED,  /* its last tasks are committed */
  INF_BATCH_DISCARDED, /* its uncommitted tasks may run elsewhere */
} InfBatchVerdict;

/**
 * InfBatch:
 * @positions: (element-type guint32): for each place in its list, the task's position in the array
 * @host: as in #InfTaskRow
 * @stalled_us: for how long it has not changed its state, transferred files, or started or ended a
 *   task
 * @silent_us: for how long its host has not replied, while this node was online, or has
 *   suspended it
 * @age_us: the most running time that would be lost with it
 * @is_current: whether @report can be trusted to be only moments old
 * @n_committed: how many of the report's ended tasks are committed
 * @n_merged_tasks: how many of them have their outputs in the result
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
  guint n_committed;
  guint n_merged_tasks;
  guint n_final; /* the ended tasks that the final outputs cover; 0 until it is over */

  /*< private >*/
  InfJobState state; /* of the run, at the last update */
  guint n_advances;  /* likewise */
  gboolean is_contended;
  GCancellable *download;   /* NULL unless a savepoint is being downloaded */
  GAsyncResult *downloaded; /* (nullable): keeps the files of the last one in the store */
  InfJobPart savepoint;     /* describes @downloaded, and owns only its outputs */
  gint64 downloaded_us;
  gint64 next_download_us;
  gint64 updated_us;
  gint64 halted_us;         /* when its grace period began, or 0; see inf_batch_halt() */
  gint64 shortened_unix_us; /* when its list was last cut while it ran, or 0 */
  gint64 current_from_us;   /* when the report will have caught up after an outage */
} InfBatch;

InfBatch *inf_batch_new (InfJobRunner *runner, const InfJob *array, const InfTaskTable *table);
void inf_batch_free (InfBatch *self);

void inf_batch_update (InfBatch *self, const InfTaskTable *table);
gboolean inf_batch_is_over (const InfBatch *self);
gboolean inf_batch_is_working (const InfBatch *self);
gboolean inf_batch_is_silent (const InfBatch *self);
guint inf_batch_get_position (const InfBatch *self, guint place);
const InfTaskRow *inf_batch_get_ended (const InfBatch *self, guint index);
const InfTaskRow *inf_batch_get_running (const InfBatch *self);
guint inf_batch_count_unstarted (const InfBatch *self);

guint inf_batch_count_failed (const InfBatch *self, guint start, guint end);
void inf_batch_download (InfBatch *self);
guint inf_batch_count_acceptable (const InfBatch *self);
InfJobCommit *inf_batch_decide (InfBatch *self, const InfTaskTable *table, guint n_tasks,
                                gboolean carries_over, GError **error);
gboolean inf_batch_accept (InfBatch *self, InfTaskTable *table, guint n_tasks,
                           InfJobCommit *outputs, GError **error);
gboolean inf_batch_must_merge (const InfBatch *self);
void inf_batch_note_merged (InfBatch *self);
void inf_batch_discard (InfBatch *self);

void inf_batch_set_contended (InfBatch *self, gboolean is_contended);
gboolean inf_batch_may_finish (const InfBatch *self);
void inf_batch_update_controls (InfBatch *self, const InfTaskTable *table);
void inf_batch_shorten (InfBatch *self, const InfTaskTable *table, guint n_allowed);
gboolean inf_batch_knows_its_length (const InfBatch *self);
void inf_batch_halt (InfBatch *self, const InfTaskTable *table);
void inf_batch_stop (InfBatch *self, gboolean is_final);
