#pragma once

#include <glib.h>

/**
 * InfProcessUsage:
 * @memory_bytes: private memory: anonymous pages, swap and page tables
 * @largest_bytes: the private memory of the largest process
 */
typedef struct
{
  guint64 memory_bytes;
  guint64 largest_bytes;
  guint n_threads;
} InfProcessUsage;

char *inf_proc_read (const char *dir, const char *name);
gboolean inf_proc_write (const char *dir, const char *name, const char *value);
guint64 inf_proc_field (const char *text, const char *name);
char *inf_process_read_status (const char *dir, char **ret_thread_dir);

gboolean inf_process_usage_parse (const char *status, InfProcessUsage *ret_usage);
gboolean inf_process_handles_signal (const char *status, int number);
int inf_process_read_newest_pid (void);
void inf_process_usage_of_others (InfProcessUsage *ret_usage);
