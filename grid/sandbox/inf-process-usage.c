#include "grid/sandbox/inf-process-usage.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STATUS_SIZE_BYTES 4096

static guint64
field (const char *status, const char *name)
{
  const char *found = strstr (status, name);

  return found ? strtoull (found + strlen (name), NULL, 10) : 0;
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
      = (field (status, "\nRssAnon:") + field (status, "\nVmSwap:") + field (status, "\nVmPTE:"))
        << 10;
  ret_usage->n_threads = (guint)field (status, "\nThreads:");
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

static gboolean
read_status (const char *pid, char *buffer)
{
  g_autofree char *path = g_strconcat ("/proc/", pid, "/status", NULL);
  int fd = open (path, O_RDONLY | O_CLOEXEC);
  gssize size;

  if (fd < 0)
    return FALSE;
  size = read (fd, buffer, STATUS_SIZE_BYTES - 1);
  close (fd);
  if (size <= 0)
    return FALSE;
  buffer[size] = '\0';
  return TRUE;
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
  char buffer[STATUS_SIZE_BYTES];
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      InfProcessUsage usage;

      if (!g_ascii_isdigit (*name) || (pid_t)atoi (name) == getpid () || !read_status (name, buffer)
          || !inf_process_usage_parse (buffer, &usage))
        continue;
      total.memory_bytes += usage.memory_bytes;
      total.n_threads += usage.n_threads;
    }
  *ret_usage = total;
}
