#pragma once

#include <glib.h>

/**
 * InfProcessTree:
 *
 * A snapshot of all processes on this machine and their parents.
 */
typedef struct _InfProcessTree InfProcessTree;

/**
 * InfProcessTotal:
 * @cpu_ticks: total CPU time, including that of children that have exited
 * @memory_bytes: private memory
 *
 * The resource usage of a set of processes.
 */
typedef struct
{
  guint64 cpu_ticks;
  guint64 memory_bytes;
  guint n_processes;
} InfProcessTotal;

InfProcessTree *inf_process_tree_read (const char *proc_dir);
InfProcessTree *inf_process_tree_read_without_times (const char *proc_dir);
void inf_process_tree_free (InfProcessTree *tree);
GArray *inf_process_tree_list (InfProcessTree *tree, gint64 root_pid);
GArray *inf_process_tree_find_handlers (InfProcessTree *tree, gint64 root_pid, const char *ancestor,
                                        const char *name, int number);
void inf_process_tree_sum (InfProcessTree *tree, gint64 root_pid, InfProcessTotal *ret_total);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfProcessTree, inf_process_tree_free)
