#pragma once

#include "grid/submit/task/inf-task-lines.h"
#include "grid/submit/task/inf-task-table.h"

/* A `wrote` record. */
typedef struct
{
  guint index;           /* of the task among the ended ones */
  gboolean has_failed;   /* that task */
  gboolean has_finished; /* that task, or an earlier one that wrote the file */
  char path[];           /* in the sandbox */
} InfTaskWrite;

/**
 * InfBatchReport:
 * @ended: (element-type InfTaskRow): the tasks that have ended, without their batch and host
 * @running: the task that is running, if its state says so
 * @next_place: the place in the list after the last task that has started
 * @interrupted_us: the longest running time of a task that was interrupted
 * @is_done: whether the job folder has the work of exactly the tasks in @ended
 * @n_saved: how many of them were ended when the runner last requested a savepoint
 * @n_discarded: the tasks that were interrupted, or dropped from @ended; they took @discarded_us
 * @is_invalid: whether the host broke the protocol
 *
 * The untrusted records that a batch's task runner has printed; see inf-batch-protocol.h.
 */
typedef struct
{
  GArray *ended;
  InfTaskRow running;
  guint next_place;
  guint n_failed;
  gint64 interrupted_us;
  gboolean is_done;
  guint n_saved;
  guint n_discarded;
  gint64 discarded_us;
  GPtrArray *writes; /* of InfTaskWrite, in the order of the tasks */
  gboolean is_invalid;

  /*< private >*/
  guint32 offset;
  guint saved_place;
  InfTaskLines *output; /* of the running task, or NULL */
  guint64 start_us;     /* of that task on its host's clock, or 0 */
  GStringChunk *lines;  /* of the ended tasks */
} InfBatchReport;

/* Returns: whether to continue */
typedef gboolean (*InfTaskOutputFunc) (GBytes *data, gboolean is_error, gpointer user_data);

void inf_batch_report_update (InfBatchReport *report, const InfJobBatch *batch,
                              const char *log_path);
gboolean inf_batch_report_has_failed_early (const InfBatchReport *report, const InfRun *run);
void inf_batch_report_discard (InfBatchReport *report, guint n_kept);
void inf_batch_report_clear (InfBatchReport *report);
gboolean inf_batch_report_read_output (const char *log_path, guint32 *offset, guint32 end,
                                       InfTaskOutputFunc func, gpointer user_data);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfBatchReport, inf_batch_report_clear)
