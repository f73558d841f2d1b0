#include "grid/runtime/sandbox/inf-process-usage.h"

#include "common/inf-fd.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns: (transfer full) (nullable): the contents of a small file in /proc or /sys */
char *
inf_proc_read (const char *dir, const char *name)
{
  g_autofree char *path = g_strconcat (dir, "/", name, NULL);
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC);
  char buffer[4096];
  gssize size;

  if (fd < 0)
    return NULL;
  GString *text = g_string_new (NULL);
  while ((size = read (fd, buffer, sizeof buffer)) > 0)
    g_string_append_len (text, buffer, size);
  return g_string_free (text, size < 0);
}

/* Writes a setting in /proc or /sys. Sets errno on failure. */
gboolean
inf_proc_write (const char *dir, const char *name, const char *value)
{
  g_autofree char *path = g_strconcat (dir, "/", name, NULL);
  inf_autofd int fd = open (path, O_WRONLY | O_CLOEXEC);

  return fd >= 0 && write (fd, value, strlen (value)) >= 0;
}

/* Returns the number that follows @name in @text, or 0 if there is none or @text is %NULL. */
guint64
inf_proc_field (const char *text, const char *name)
{
  const char *found = text ? strstr (text, name) : NULL;

  return found ? strtoull (found + strlen (name), NULL, 10) : 0;
}

static gboolean
shows_memory (const char *status)
{
  return status && strstr (status, "\nRssAnon:");
}

/**
 * inf_process_read_status:
 * @dir: /proc/PID
 * @ret_thread_dir: (out) (optional): the directory that the status is from
 *
 * Reads the status of a process, without blocking on it. Once its main thread has exited, only the
 * directories of the other threads show its memory and files.
 *
 * Returns: (transfer full) (nullable): the status, or %NULL if the process does not exist
 */
char *
inf_process_read_status (const char *dir, char **ret_thread_dir)
{
  g_autofree char *thread_dir = g_strdup (dir);
  char *status = inf_proc_read (dir, "status");

  if (status && !shows_memory (status))
    {
      g_autofree char *path = g_strconcat (dir, "/task", NULL);
      g_autoptr (GDir) threads = g_dir_open (path, 0, NULL);
      const char *name;

      while (threads && !shows_memory (status) && (name = g_dir_read_name (threads)))
        {
          g_free (thread_dir);
          g_free (status);
          thread_dir = g_build_filename (path, name, NULL);
          status = inf_proc_read (thread_dir, "status");
        }
    }
  if (status && ret_thread_dir)
    *ret_thread_dir = g_steal_pointer (&thread_dir);
  return status;
}

/**
 * inf_process_usage_parse:
 * @status: the contents of /proc/PID/status, see proc(5)
 * @ret_usage: (out): unchanged on failure
 *
 * Parses a process's usage. Shared memory is excluded, because it would count once per process and
 * a job's tmpfs mounts are measured separately.
 *
 * Returns: whether @status could be parsed
 */
gboolean
inf_process_usage_parse (const char *status, InfProcessUsage *ret_usage)
{
  if (!strstr (status, "\nThreads:"))
    return FALSE;
  ret_usage->memory_bytes
      = (inf_proc_field (status, "\nRssAnon:") + inf_proc_field (status, "\nVmSwap:")
         + inf_proc_field (status, "\nVmPTE:"))
        << 10;
  ret_usage->largest_bytes = ret_usage->memory_bytes;
  ret_usage->n_threads = (guint)inf_proc_field (status, "\nThreads:");
  return TRUE;
}

/**
 * inf_process_handles_signal:
 * @status: the contents of /proc/PID/status, see proc(5)
 * @number: a signal number
 *
 * Returns: whether the process catches the signal, or blocks it in order to wait for it
 */
gboolean
inf_process_handles_signal (const char *status, int number)
{
  static const char *const masks[] = { "\nSigCgt:", "\nSigBlk:" };

  for (guint i = 0; i < G_N_ELEMENTS (masks); i++)
    {
      const char *found = strstr (status, masks[i]);
      guint64 mask = found ? g_ascii_strtoull (found + strlen (masks[i]), NULL, 16) : 0;
      if (mask & (G_GUINT64_CONSTANT (1) << (number - 1)))
        return TRUE;
    }
  return FALSE;
}

/**
 * inf_process_usage_of_others:
 *
 * Sums the usage of all processes in this PID namespace except the caller.
 */
void
inf_process_usage_of_others (InfProcessUsage *ret_usage)
{
  g_autoptr (GDir) dir = g_dir_open ("/proc", 0, NULL);
  InfProcessUsage total = { 0 };
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      InfProcessUsage usage;

      if (!g_ascii_isdigit (*name) || (pid_t)atoi (name) == getpid ())
        continue;
      g_autofree char *path = g_strconcat ("/proc/", name, NULL);
      g_autofree char *status = inf_process_read_status (path, NULL);
      if (!status || !inf_process_usage_parse (status, &usage))
        continue;
      total.largest_bytes = MAX (total.largest_bytes, usage.memory_bytes);
      total.memory_bytes += usage.memory_bytes;
      total.n_threads += usage.n_threads;
    }
  *ret_usage = total;
}

/* Returns the ID of the newest process or thread in this PID namespace. */
int
inf_process_read_newest_pid (void)
{
  g_autofree char *text = inf_proc_read ("/proc", "loadavg");
  const char *field = text ? strrchr (text, ' ') : NULL;

  return field ? atoi (field) : 0;
}
