#pragma once

#include <glib.h>

/**
 * InfProcessUsage:
 * @memory_bytes: private memory: anonymous pages, swap and page tables
 */
typedef struct
{
  guint64 memory_bytes;
  guint n_threads;
} InfProcessUsage;

gboolean inf_process_usage_parse (const char *status, InfProcessUsage *ret_usage);
gboolean inf_process_handles_signal (const char *status, int number);
void inf_process_usage_of_others (InfProcessUsage *ret_usage);
