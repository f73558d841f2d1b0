#pragma once

#include "grid/submit/array/inf-array-inputs.h"
#include "grid/submit/array/inf-batch.h"

/**
 * InfTaskPool:
 * @n_wanted: how many new batches would get tasks that nobody is running
 * @n_repeats: how many more would repeat overdue tasks
 * @slow_hosts: (element-type InfPeerId): the hosts of those tasks
 * @max_running: the array's limit of running tasks, or 0
 *
 * The tasks that an array can give to new batches at one moment.
 */
typedef struct
{
  guint n_wanted;
  guint n_repeats;
  GPtrArray *slow_hosts;
  guint max_running;

  /*< private >*/
  InfTaskTable *table;
  GPtrArray *batches;
  gint64 mean_us;
  GArray *unassigned; /* positions, ascending */
  GArray *overdue;    /* positions, ascending */
} InfTaskPool;

void inf_task_pool_init (InfTaskPool *self, InfTaskTable *table, GPtrArray *batches,
                         gint64 mean_us);
void inf_task_pool_clear (InfTaskPool *self);
GArray *inf_task_pool_take (InfTaskPool *self, const InfArrayInputs *inputs, const InfPeerId *host,
                            guint64 space_bytes, guint n_batches);
GArray *inf_task_pool_take_few (InfTaskPool *self, const InfArrayInputs *inputs,
                                const InfPeerId *host, guint64 space_bytes, guint n_batches);
void inf_task_pool_reclaim (InfTaskPool *self, const InfPeerId *submitter);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfTaskPool, inf_task_pool_clear)
