#pragma once

#include "grid/host/collect/inf-lease-checkpoints.h"
#include "grid/host/run/inf-lease-spool.h"
#include "libinfinity/views/inf-cause.h"

/* The host's side of a batch's task runner: it holds the #InfBatchState, and takes the savepoints
 * that the runner requests. */
#define INF_TYPE_LEASE_TASKS (inf_lease_tasks_get_type ())
G_DECLARE_FINAL_TYPE (InfLeaseTasks, inf_lease_tasks, INF, LEASE_TASKS, GObject)

InfLeaseTasks *inf_lease_tasks_new (InfJobContext *context, InfLeaseFiles *files,
                                    InfLeaseCheckpoints *checkpoints, InfLeaseSpool *spool,
                                    GError **error);
void inf_lease_tasks_read_setup_async (InfLeaseTasks *tasks, int fd, GCancellable *cancellable,
                                       GAsyncReadyCallback callback, gpointer user_data);
int inf_lease_tasks_rewind (InfLeaseTasks *tasks);
InfFileList *inf_lease_tasks_get_resumable (InfLeaseTasks *tasks, gboolean is_over_limit);
void inf_lease_tasks_set_cause (InfLeaseTasks *tasks, const InfCause *cause);
void inf_lease_tasks_end_slice (InfLeaseTasks *tasks);
void inf_lease_tasks_convert_clock (InfLeaseTasks *tasks, gint64 frozen_us);
void inf_lease_tasks_end (InfLeaseTasks *tasks);
gboolean inf_lease_tasks_have_succeeded (InfLeaseTasks *self);
guint64 inf_lease_tasks_get_disk_bytes (InfLeaseTasks *tasks);

/* Limits the time that the host spends on one kind of request of a runner. All zero at first. */
typedef struct
{
  gint64 began_us, used_until_us;
} InfLeasePace;

guint inf_lease_pace_begin (InfLeasePace *self);
void inf_lease_pace_end (InfLeasePace *self);
