#include "grid/runtime/sandbox/inf-process-tree.h"

#include "grid/runtime/sandbox/inf-process-usage.h"

#include <stdio.h>
#include <string.h>

/* Measures a sandbox's resource usage from outside. All processes in a sandbox are descendants
 * of its outermost process (the supervisor), whichever namespaces they are in. */

typedef struct
{
  gint64 pid;
  gint64 parent_pid;
  guint64 cpu_ticks;
} Process;

struct _InfProcessTree
{
  char *proc_dir;
  GArray *processes;  /* of Process */
  GHashTable *by_pid; /* pid → index in processes, plus 1 */
};

/**
 * parse_stat:
 * @stat: the contents of /proc/PID/stat, see proc(5)
 * @ret_parent_pid: (out): the parent's pid
 * @ret_cpu_ticks: (out): the CPU time of the process and of its children that have exited
 *
 * Returns: whether @stat could be parsed
 */
static gboolean
parse_stat (const char *stat, gint64 *ret_parent_pid, guint64 *ret_cpu_ticks)
{
  /* The parenthesized name may contain any character, including parentheses. */
  const char *after_name = strrchr (stat, ')');
  gint64 parent_pid;
  guint64 user, system;
  gint64 children_user, children_system;

  if (!after_name
      || sscanf (after_name + 1,
                 " %*c %" G_GINT64_FORMAT " %*d %*d %*d %*d %*u %*u %*u %*u %*u %" G_GUINT64_FORMAT
                 " %" G_GUINT64_FORMAT " %" G_GINT64_FORMAT " %" G_GINT64_FORMAT,
                 &parent_pid, &user, &system, &children_user, &children_system)
             != 5)
    return FALSE;
  *ret_parent_pid = parent_pid;
  *ret_cpu_ticks
      = user + system + (guint64)MAX (children_user, 0) + (guint64)MAX (children_system, 0);
  return TRUE;
}

static char *
read_of (InfProcessTree *tree, gint64 pid, const char *name)
{
  g_autofree char *path = g_strdup_printf ("%s/%" G_GINT64_FORMAT "/%s", tree->proc_dir, pid, name);
  char *text = NULL;

  return g_file_get_contents (path, &text, NULL, NULL) ? text : NULL;
}

static gboolean
read_stat (InfProcessTree *tree, Process *process)
{
  g_autofree char *stat = read_of (tree, process->pid, "stat");

  return stat && parse_stat (stat, &process->parent_pid, &process->cpu_ticks);
}

static gboolean
read_parent (InfProcessTree *tree, Process *process)
{
  g_autofree char *status = read_of (tree, process->pid, "status");
  const char *line = status ? strstr (status, "\nPPid:") : NULL;

  if (!line)
    return FALSE;
  process->parent_pid = g_ascii_strtoll (line + strlen ("\nPPid:"), NULL, 10);
  return TRUE;
}

static InfProcessTree *
read_tree (const char *proc_dir, gboolean (*read_process) (InfProcessTree *, Process *))
{
  InfProcessTree *tree = g_new0 (InfProcessTree, 1);
  g_autoptr (GDir) dir = g_dir_open (proc_dir, 0, NULL);
  const char *name;

  tree->proc_dir = g_strdup (proc_dir);
  tree->processes = g_array_new (FALSE, TRUE, sizeof (Process));
  tree->by_pid = g_hash_table_new (NULL, NULL);
  while (dir && (name = g_dir_read_name (dir)))
    {
      Process process = { .pid = g_ascii_strtoll (name, NULL, 10) };
      if (process.pid <= 0 || !read_process (tree, &process))
        continue;
      g_array_append_val (tree->processes, process);
      g_hash_table_insert (tree->by_pid, GSIZE_TO_POINTER ((gsize)process.pid),
                           GUINT_TO_POINTER (tree->processes->len));
    }
  return tree;
}

/**
 * inf_process_tree_read:
 * @proc_dir: normally "/proc"
 *
 * Reads all processes. This blocks on a process that is in exec(), which may itself be waiting for
 * a shared folder's server.
 *
 * Returns: (transfer full): the snapshot
 */
InfProcessTree *
inf_process_tree_read (const char *proc_dir)
{
  return read_tree (proc_dir, read_stat);
}

/**
 * inf_process_tree_read_without_times:
 * @proc_dir: normally "/proc"
 *
 * Works like inf_process_tree_read(), but never blocks on a process and leaves all CPU times at 0.
 *
 * Returns: (transfer full): the snapshot
 */
InfProcessTree *
inf_process_tree_read_without_times (const char *proc_dir)
{
  return read_tree (proc_dir, read_parent);
}

void
inf_process_tree_free (InfProcessTree *tree)
{
  if (!tree)
    return;
  g_array_unref (tree->processes);
  g_hash_table_unref (tree->by_pid);
  g_free (tree->proc_dir);
  g_free (tree);
}

/* INF_STEP_LAUNCHER_NAME. In a job script, mpiexec descends from a wrapper too, and it would kill
 * its ranks on SIGTERM. */
#define LAUNCHER_NAME "infinity-launch"

static gboolean
has_name (InfProcessTree *tree, gint64 pid, const char *name)
{
  g_autofree char *found = read_of (tree, pid, "comm");

  return found && g_str_equal (g_strchomp (found), name);
}

/* Returns whether @process is @root_pid or a descendant of it. If @ancestor is not NULL, a process
 * between the two, or the root, must also have that name, with no launcher below it. */
static gboolean
is_below (InfProcessTree *tree, const Process *process, gint64 root_pid, const char *ancestor)
{
  /* Bound the loop, because a snapshot taken while processes change can contain a cycle. */
  for (guint steps = 0; steps <= tree->processes->len; steps++)
    {
      if (process->pid == root_pid)
        return ancestor == NULL;
      if (ancestor && has_name (tree, process->pid, LAUNCHER_NAME))
        return FALSE;
      gsize parent = (gsize)process->parent_pid;
      guint slot = GPOINTER_TO_UINT (g_hash_table_lookup (tree->by_pid, GSIZE_TO_POINTER (parent)));
      if (slot == 0)
        return FALSE;
      process = &g_array_index (tree->processes, Process, slot - 1);
      if (ancestor && has_name (tree, process->pid, ancestor))
        ancestor = NULL;
    }
  return FALSE;
}

/* Returns: (transfer full) (element-type gint64): @root_pid and its descendants */
GArray *
inf_process_tree_list (InfProcessTree *tree, gint64 root_pid)
{
  GArray *pids = g_array_new (FALSE, FALSE, sizeof (gint64));

  for (guint i = 0; i < tree->processes->len; i++)
    {
      const Process *process = &g_array_index (tree->processes, Process, i);

      if (is_below (tree, process, root_pid, NULL))
        g_array_append_val (pids, process->pid);
    }
  return pids;
}

static gboolean
has_signal_in_masks (InfProcessTree *tree, gint64 pid, int number)
{
  g_autofree char *status = read_of (tree, pid, "status");

  return status && inf_process_handles_signal (status, number);
}

/* Returns whether the process is in sigwait(). The kernel unblocks the awaited signals during
 * sigwait(), so the signal masks don't show them. Only /proc/PID/syscall would identify those
 * signals, but reading that file can block. */
static gboolean
is_in_sigwait (InfProcessTree *tree, gint64 pid)
{
  g_autofree char *function = read_of (tree, pid, "wchan");

  return function && strstr (function, "sigtimedwait");
}

/**
 * inf_process_tree_find_handlers:
 * @ancestor: (nullable): consider only the descendants of processes with this name
 * @name: (nullable): the only process name to consider, as in /proc/PID/comm
 * @number: a signal number
 *
 * Returns: (transfer full) (element-type gint64): the descendants that catch or block the signal,
 *   or whose main thread waits for any signal in sigwait()
 */
GArray *
inf_process_tree_find_handlers (InfProcessTree *tree, gint64 root_pid, const char *ancestor,
                                const char *name, int number)
{
  GArray *handlers = g_array_new (FALSE, FALSE, sizeof (gint64));

  for (guint i = 0; i < tree->processes->len; i++)
    {
      const Process *process = &g_array_index (tree->processes, Process, i);
      if (!is_below (tree, process, root_pid, ancestor)
          || (name && !has_name (tree, process->pid, name)))
        continue;
      /* Check for sigwait() twice, because the process may enter or leave it between two reads. */
      if (is_in_sigwait (tree, process->pid) || has_signal_in_masks (tree, process->pid, number)
          || is_in_sigwait (tree, process->pid))
        g_array_append_val (handlers, process->pid);
    }
  return handlers;
}

/**
 * inf_process_tree_sum:
 * @ret_total: (out): the usage of @root_pid and its descendants; zero if the process does not exist
 */
void
inf_process_tree_sum (InfProcessTree *tree, gint64 root_pid, InfProcessTotal *ret_total)
{
  InfProcessTotal total = { 0 };

  for (guint i = 0; i < tree->processes->len; i++)
    {
      const Process *process = &g_array_index (tree->processes, Process, i);
      InfProcessUsage usage;
      if (!is_below (tree, process, root_pid, NULL))
        continue;
      g_autofree char *dir = g_strdup_printf ("%s/%" G_GINT64_FORMAT, tree->proc_dir, process->pid);
      g_autofree char *status = inf_process_read_status (dir, NULL);
      total.cpu_ticks += process->cpu_ticks;
      total.n_processes++;
      if (status && inf_process_usage_parse (status, &usage))
        total.memory_bytes += usage.memory_bytes;
    }
  *ret_total = total;
}
