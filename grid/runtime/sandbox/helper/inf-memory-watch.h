#pragma once

#include "grid/runtime/sandbox/inf-process-usage.h"

/**
 * InfMemoryWatch:
 *
 * Polls the memory of a sandbox that has no cgroup.
 */
typedef struct _InfMemoryWatch InfMemoryWatch;

InfMemoryWatch *inf_memory_watch_new (guint64 limit_bytes, GError **error);
void inf_memory_watch_allow_pauses (InfMemoryWatch *self, gboolean may_pause);
guint64 inf_memory_watch_check (InfMemoryWatch *self, const InfProcessUsage *usage,
                                guint64 direct_bytes, guint *ret_wait_ms);
