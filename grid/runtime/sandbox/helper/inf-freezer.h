#pragma once

#include "grid/runtime/sandbox/helper/inf-cgroup.h"
#include "grid/runtime/sandbox/helper/inf-memory-watch.h"

/**
 * InfFreezer:
 *
 * Suspends and resumes the processes of a job, and its #InfJobClock.
 */
typedef struct _InfFreezer InfFreezer;

InfFreezer *inf_freezer_new (InfCgroup *cgroup, InfMemoryWatch *memory_watch, pid_t folder_pid,
                             GError **error);
gboolean inf_freezer_is_frozen (InfFreezer *self);
void inf_freezer_freeze (InfFreezer *self);
void inf_freezer_thaw (InfFreezer *self);
gboolean inf_freezer_enforce (InfFreezer *self);
