#include "grid/sandbox/helper/inf-memory-watch.h"

#include "common/inf-fd.h"
#include "grid/sandbox/helper/inf-socket-memory.h"
#include "grid/sandbox/helper/inf-staging.h"

#include <fcntl.h>
#include <linux/kcmp.h>
#include <linux/major.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Memory is measured in two ways:
 *
 * - A *check* adds up the resident sizes and the tmpfs mounts. It is fast and never blocks, but
 *   misses kernel memory, and counts the pages that forked processes share several times.
 * - A *scan* has neither fault. It is slower, and blocks on a process that is waiting for the
 *   shared folder, so it runs in a thread. A check that exceeds the limit requests an early scan.
 *
 * The seccomp filter denies the kinds of memory that neither can see. */

/* Checks become more frequent near the limit, assuming that memory fills at most at this rate. */
#define FILL_BYTES_PER_MS (G_GUINT64_CONSTANT (8) << 20)
#define MIN_CHECK_MS 10
/* The shortest interval while usage is unchanged. MIN_CHECK_MS would cost 1% of a core. */
#define MIN_STEADY_CHECK_MS 100
#define MIN_SCAN_PAUSE_US (250 * G_TIME_SPAN_MILLISECOND)
#define MAX_SCAN_PAUSE_US (2 * G_TIME_SPAN_SECOND)
/* The pause after a scan, as a multiple of its CPU time. */
#define SCAN_PAUSE_FACTOR 200
#define EARLY_SCAN_PAUSE_FACTOR 10
/* If a scan is stuck on one process for this long, the check decides alone. */
#define STALL_US (5 * G_TIME_SPAN_SECOND)

/* Estimates of kernel memory. A pipe or terminal is assumed to be full. */
#define THREAD_BYTES (24 << 10)
#define PIPE_BYTES (16 * (guint64)getpagesize ())
/* A mapping, open file, file lock, or epoll or inotify watch. */
#define OBJECT_BYTES 256
/* The lines of /proc/PID/fdinfo/FD beyond one for each object. */
#define FDINFO_HEADER_LINES 3

struct _InfMemoryWatch
{
  guint64 limit_bytes;
  guint64 checked_bytes;
  InfSocketMemory sockets;

  GMutex lock; /* for the fields below */
  GCond wakeup;
  gboolean wants_scan;
  gint64 progress_us;     /* when the scan reached its current process; 0 between scans */
  guint64 kernel_bytes;   /* what checks miss, as of the last scan */
  guint64 exceeded_bytes; /* the usage that scans found above the limit, or 0 */
};

typedef struct
{
  gboolean is_exact; /* otherwise the result is an upper bound */
  guint64 user_bytes;
  guint64 kernel_bytes;
  GHashTable *pipes; /* a set of gint64: those that have been counted */
} Scan;

static guint64
count_lines (const char *path)
{
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC);
  char buffer[4096];
  guint64 n_lines = 0;
  gssize size;

  while (fd >= 0 && (size = read (fd, buffer, sizeof buffer)) > 0)
    for (gssize i = 0; i < size; i++)
      n_lines += buffer[i] == '\n';
  return n_lines;
}

static void
scan_file (Scan *scan, const char *dir, const char *fd)
{
  g_autofree char *path = g_strconcat (dir, "/fd/", fd, NULL);
  g_autofree char *info_path = g_strconcat (dir, "/fdinfo/", fd, NULL);
  guint64 n_lines = count_lines (info_path);
  struct statx info;

  scan->kernel_bytes += (n_lines - MIN (n_lines, FDINFO_HEADER_LINES)) * OBJECT_BYTES;
  if (statx (AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_TYPE | STATX_INO, &info) < 0)
    return;
  guint64 id = info.stx_ino ^ ((guint64)info.stx_dev_minor << 44);
  if (S_ISFIFO (info.stx_mode) ? g_hash_table_add (scan->pipes, g_memdup2 (&id, sizeof id))
                               : info.stx_rdev_major == TTYAUX_MAJOR)
    scan->kernel_bytes += PIPE_BYTES;
}

static void
scan_files (Scan *scan, const char *dir)
{
  g_autofree char *path = g_strconcat (dir, "/fd", NULL);
  g_autoptr (GDir) fds = g_dir_open (path, 0, NULL);
  const char *name;

  while (fds && (name = g_dir_read_name (fds)))
    scan_file (scan, dir, name);
  if (fds)
    return;
  /* A process that runs an unreadable program hides its files, so assume the worst. */
  g_autofree char *status = inf_proc_read (dir, "status");
  if (inf_proc_field (status, "\nVmSize:") > 0)
    scan->kernel_bytes += inf_proc_field (status, "\nFDSize:") * PIPE_BYTES;
}

/* Returns the process's private memory, with each page divided among the processes that share it.
 */
static guint64
measure_share (const char *dir, const char *status, guint64 resident_bytes)
{
  /* After vfork(), the memory is the parent's. */
  if (syscall (SYS_kcmp, (pid_t)inf_proc_field (status, "\nPid:"),
               (pid_t)inf_proc_field (status, "\nPPid:"), KCMP_VM, 0L, 0L)
      == 0)
    return 0;
  g_autofree char *rollup = inf_proc_read (dir, "smaps_rollup");
  if (!rollup || !strstr (rollup, "\nPss_Anon:"))
    {
      g_autofree char *current = inf_proc_read (dir, "status");
      return inf_proc_field (current, "\nVmSize:") > 0 ? resident_bytes : 0;
    }
  return (inf_proc_field (rollup, "\nPss_Anon:") + inf_proc_field (rollup, "\nSwapPss:")
          + inf_proc_field (status, "\nVmPTE:"))
         << 10;
}

static void
scan_process (Scan *scan, const char *pid)
{
  g_autofree char *process_dir = g_strconcat ("/proc/", pid, NULL);
  g_autofree char *dir = NULL;
  g_autofree char *status = inf_process_read_status (process_dir, &dir);
  InfProcessUsage usage;

  if (!status || !inf_process_usage_parse (status, &usage))
    return;
  g_autofree char *maps = g_strconcat (dir, "/maps", NULL);
  scan->user_bytes
      += scan->is_exact ? measure_share (dir, status, usage.memory_bytes) : usage.memory_bytes;
  scan->kernel_bytes += usage.n_threads * THREAD_BYTES + count_lines (maps) * OBJECT_BYTES;
  scan_files (scan, dir);
}

/* Returns the sandbox's memory in bytes. It stops counting above the limit. */
static guint64
scan_all (InfMemoryWatch *self, gboolean is_exact)
{
  g_autoptr (GDir) processes = g_dir_open ("/proc", 0, NULL);
  g_autoptr (GHashTable) pipes = g_hash_table_new_full (g_int64_hash, g_int64_equal, g_free, NULL);
  Scan scan = { is_exact, inf_staging_count_scratch_bytes (), .pipes = pipes };
  const char *name;

  scan.kernel_bytes = is_exact ? inf_socket_memory_measure (&self->sockets)
                               : inf_socket_memory_get_bound (&self->sockets);
  while (processes && scan.user_bytes + scan.kernel_bytes <= self->limit_bytes
         && (name = g_dir_read_name (processes)))
    {
      if (!g_ascii_isdigit (*name) || atoi (name) == getpid ())
        continue;
      g_mutex_lock (&self->lock);
      self->progress_us = g_get_monotonic_time ();
      g_mutex_unlock (&self->lock);
      scan_process (&scan, name);
    }
  g_mutex_lock (&self->lock);
  self->progress_us = 0;
  self->kernel_bytes = scan.kernel_bytes;
  g_mutex_unlock (&self->lock);
  return scan.user_bytes + scan.kernel_bytes;
}

static gint64
get_thread_time_us (void)
{
  struct timespec now;

  clock_gettime (CLOCK_THREAD_CPUTIME_ID, &now);
  return now.tv_sec * G_TIME_SPAN_SECOND + now.tv_nsec / 1000;
}

static void
wait_for_next_scan (InfMemoryWatch *self, gint64 cost_us)
{
  gint64 due_us = g_get_monotonic_time ()
                  + CLAMP (cost_us * SCAN_PAUSE_FACTOR, MIN_SCAN_PAUSE_US, MAX_SCAN_PAUSE_US);

  g_usleep (MIN (cost_us * EARLY_SCAN_PAUSE_FACTOR, MAX_SCAN_PAUSE_US));
  g_mutex_lock (&self->lock);
  while (!self->wants_scan && g_cond_wait_until (&self->wakeup, &self->lock, due_us))
    ;
  self->wants_scan = FALSE;
  g_mutex_unlock (&self->lock);
}

static gpointer
scan_until_exceeded (gpointer data)
{
  InfMemoryWatch *self = data;
  guint64 used_bytes = 0;
  gint64 cost_us = 0;

  while (used_bytes <= self->limit_bytes)
    {
      wait_for_next_scan (self, cost_us);
      gint64 start_us = get_thread_time_us ();
      used_bytes = scan_all (self, FALSE);
      /* Repeat, because a scan counts shared pages again if a process forks or exits meanwhile. */
      for (guint i = 0; i < 3 && used_bytes > self->limit_bytes; i++)
        used_bytes = scan_all (self, TRUE);
      cost_us = get_thread_time_us () - start_us;
    }
  g_mutex_lock (&self->lock);
  self->exceeded_bytes = used_bytes;
  g_mutex_unlock (&self->lock);
  return NULL;
}

/**
 * inf_memory_watch_new:
 * @error: a #G_THREAD_ERROR
 *
 * Starts watching the other processes in this PID namespace. The new thread inherits the caller's
 * capabilities, signal mask and network namespace.
 *
 * Returns: (transfer none) (nullable): the watch, which lasts as long as the process
 */
InfMemoryWatch *
inf_memory_watch_new (guint64 limit_bytes, GError **error)
{
  g_autofree InfMemoryWatch *self = g_new0 (InfMemoryWatch, 1);

  self->limit_bytes = limit_bytes;
  inf_socket_memory_init (&self->sockets);
  g_mutex_init (&self->lock);
  g_cond_init (&self->wakeup);
  g_autoptr (GThread) thread = g_thread_try_new ("memory", scan_until_exceeded, self, error);
  return thread ? g_steal_pointer (&self) : NULL;
}

/**
 * inf_memory_watch_check:
 * @usage: from inf_process_usage_of_others()
 * @ret_wait_ms: (out): the longest delay until the next check
 *
 * Returns: the bytes that the sandbox is known to use, to compare with the limit
 */
guint64
inf_memory_watch_check (InfMemoryWatch *self, const InfProcessUsage *usage, guint *ret_wait_ms)
{
  guint64 scratch_bytes = inf_staging_count_scratch_bytes ();
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  guint64 bound_bytes = usage->memory_bytes + scratch_bytes + self->kernel_bytes;
  guint64 free_bytes = self->limit_bytes - MIN (bound_bytes, self->limit_bytes);
  gboolean is_steady = bound_bytes == self->checked_bytes;

  self->checked_bytes = bound_bytes;
  *ret_wait_ms = CLAMP (free_bytes / FILL_BYTES_PER_MS,
                        is_steady ? MIN_STEADY_CHECK_MS : MIN_CHECK_MS, G_MAXUINT);
  if (free_bytes == 0)
    {
      self->wants_scan = TRUE;
      g_cond_signal (&self->wakeup);
    }
  if (self->progress_us > 0 && g_get_monotonic_time () - self->progress_us > STALL_US)
    return usage->memory_bytes + scratch_bytes + inf_socket_memory_measure (&self->sockets);
  return MAX (self->exceeded_bytes, usage->largest_bytes + scratch_bytes);
}
