#include "grid/runtime/sandbox/helper/inf-memory-watch.h"

#include "common/inf-fd.h"
#include "grid/runtime/sandbox/helper/inf-socket-memory.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"

#include <fcntl.h>
#include <linux/kcmp.h>
#include <linux/major.h>
#include <signal.h>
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
 * A scan is not a snapshot. If processes start or exit meanwhile, it can miss shared pages or count
 * them twice. If an upper bound exceeds the limit and exact scans stay inconclusive, the processes
 * are paused for one scan. Programs can notice that, so it is the last resort.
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
/* If scans are blocked for this long in total without a conclusion, the check decides alone. */
#define STALL_US (5 * G_TIME_SPAN_SECOND)
#define PAUSED_STALL_US G_TIME_SPAN_SECOND
/* How long scans may stay inconclusive. The factor applies to the duration of the last pause. */
#define MIN_DOUBT_US (2 * G_TIME_SPAN_SECOND)
#define MAX_DOUBT_US (10 * G_TIME_SPAN_SECOND)
#define DOUBT_FACTOR 50
/* The exact scans above the limit, consecutive or not, that lead to a pause. */
#define MAX_EXCESSES 3
/* A process finishes its current fork() or exit() before it stops. */
#define MAX_PAUSED_SCANS 20
#define PAUSED_RETRY_US (20 * G_TIME_SPAN_MILLISECOND)
#define MAX_NEW_PIDS 4096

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
  gint64 checked_us;
  InfSocketMemory sockets;

  /* Only the thread uses these. */
  guint n_excesses;
  gint64 doubt_since_us; /* when scans became inconclusive, or 0 */
  gint64 last_pause_us;  /* a duration */

  GMutex lock; /* for the fields below */
  GCond wakeup;
  gboolean wants_scan;
  gboolean may_pause;
  GArray *paused;       /* of pid_t */
  pid_t scanning_tid;   /* 0 between scans */
  gint64 stalled_us;    /* how long scans were blocked since the last conclusive one */
  guint64 kernel_bytes; /* what checks miss, as of the last scan */
  guint64 direct_bytes;
  guint64 exceeded_bytes; /* the usage that scans found above the limit, or 0 */
};

typedef enum
{
  SCAN_RESIDENT, /* never blocks, and omits the processes' kernel memory */
  SCAN_BOUND,
  SCAN_EXACT,
} ScanMode;

typedef struct
{
  ScanMode mode;
  guint64 user_bytes;
  guint64 kernel_bytes;
  GHashTable *pipes;     /* a set of gint64: those that have been counted */
  GHashTable *processes; /* a set of PIDs, likewise */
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

static gboolean
has_memory (const char *dir)
{
  g_autofree char *status = inf_proc_read (dir, "status");

  return inf_proc_field (status, "\nVmSize:") > 0;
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
    return has_memory (dir) ? resident_bytes : 0;
  return (inf_proc_field (rollup, "\nPss_Anon:") + inf_proc_field (rollup, "\nSwapPss:")
          + inf_proc_field (status, "\nVmPTE:"))
         << 10;
}

/* @id is that of a process or of one of its threads. */
static void
scan_process (Scan *scan, pid_t id)
{
  g_autofree char *process_dir = g_strdup_printf ("/proc/%d", id);
  g_autofree char *dir = NULL;
  g_autofree char *status = inf_process_read_status (process_dir, &dir);
  pid_t pid = (pid_t)inf_proc_field (status, "\nTgid:");
  InfProcessUsage usage;

  if (!status || !inf_process_usage_parse (status, &usage) || pid == getpid ()
      || g_hash_table_contains (scan->processes, GINT_TO_POINTER (pid)))
    return;
  scan->user_bytes += scan->mode == SCAN_EXACT ? measure_share (dir, status, usage.memory_bytes)
                                               : usage.memory_bytes;
  if (scan->mode != SCAN_RESIDENT)
    {
      g_autofree char *maps = g_strconcat (dir, "/maps", NULL);
      scan->kernel_bytes += usage.n_threads * THREAD_BYTES + count_lines (maps) * OBJECT_BYTES;
      scan_files (scan, dir);
    }
  /* If this thread has exited meanwhile, a newer one may show what was missed. */
  if (has_memory (dir))
    g_hash_table_add (scan->processes, GINT_TO_POINTER (pid));
}

/* Adds the processes and threads that started after @pid, and returns whether it caught up with
 * them. A process that exits before it is scanned can only leave its memory to one of those. */
static gboolean
scan_new_processes (Scan *scan, pid_t pid)
{
  pid_t max_pid = pid + MAX_NEW_PIDS;
  pid_t last_pid;

  while ((last_pid = inf_process_read_newest_pid ()) > pid && last_pid <= max_pid)
    while (pid < last_pid)
      scan_process (scan, ++pid);
  return last_pid == pid;
}

/* Returns the sandbox's memory in bytes. It stops counting above the limit. @ret_is_complete is
 * set to whether the result accounts for all the processes that started meanwhile. */
static guint64
scan_all (InfMemoryWatch *self, ScanMode mode, gboolean *ret_is_complete)
{
  pid_t last_pid = inf_process_read_newest_pid ();
  g_autoptr (GDir) dir = g_dir_open ("/proc", 0, NULL);
  g_autoptr (GHashTable) pipes = g_hash_table_new_full (g_int64_hash, g_int64_equal, g_free, NULL);
  g_autoptr (GHashTable) processes = g_hash_table_new (NULL, NULL);
  Scan scan = { mode, inf_staging_count_scratch_bytes (), .pipes = pipes, .processes = processes };
  const char *name;

  g_mutex_lock (&self->lock);
  scan.kernel_bytes = mode == SCAN_BOUND ? inf_socket_memory_get_bound (&self->sockets)
                                         : inf_socket_memory_measure (&self->sockets);
  scan.kernel_bytes += self->direct_bytes;
  if (mode != SCAN_RESIDENT)
    self->scanning_tid = gettid ();
  g_mutex_unlock (&self->lock);
  while (dir && scan.user_bytes + scan.kernel_bytes <= self->limit_bytes
         && (name = g_dir_read_name (dir)))
    if (g_ascii_isdigit (*name))
      scan_process (&scan, atoi (name));
  if (mode == SCAN_EXACT || scan.user_bytes + scan.kernel_bytes > self->limit_bytes)
    *ret_is_complete = inf_process_read_newest_pid () == last_pid;
  else
    *ret_is_complete = scan_new_processes (&scan, last_pid);
  if (mode != SCAN_RESIDENT)
    {
      g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
      self->scanning_tid = 0;
      self->kernel_bytes = scan.kernel_bytes;
    }
  return scan.user_bytes + scan.kernel_bytes;
}

/* Measures the sandbox's memory, and returns whether it is certain on which side of the limit the
 * result is. */
static gboolean
scan_exactly (InfMemoryWatch *self, guint64 *ret_bytes)
{
  InfProcessUsage before, after;
  gboolean is_complete;

  inf_process_usage_of_others (&before);
  *ret_bytes = scan_all (self, SCAN_EXACT, &is_complete);
  inf_process_usage_of_others (&after);
  /* Releasing shared pages changes the shares of the other processes. */
  guint64 freed_bytes = before.memory_bytes - MIN (before.memory_bytes, after.memory_bytes);
  return is_complete && (freed_bytes == 0 || *ret_bytes + freed_bytes <= self->limit_bytes);
}

static char *
read_status (pid_t id)
{
  g_autofree char *dir = g_strdup_printf ("/proc/%d", id);

  return inf_proc_read (dir, "status");
}

static gboolean
is_running (pid_t id)
{
  g_autofree char *status = read_status (id);

  return status && strstr (status, "\nState:\tR");
}

/* Returns whether pausing and resuming a process leaves it as it was. That is not so if it is
 * already stopped or catches SIGCONT, like mpiexec, which can fail when it forwards the signal. */
static gboolean
tolerates_pause (pid_t pid)
{
  g_autofree char *status = read_status (pid);
  const char *caught = status ? strstr (status, "\nSigCgt:") : NULL;

  return caught && !strstr (status, "\nState:\tT")
         && !(g_ascii_strtoull (caught + strlen ("\nSigCgt:"), NULL, 16) & (1 << (SIGCONT - 1)));
}

/* A @pid of -1 pauses all other processes at once, including those that are being forked. */
static void
pause_process (InfMemoryWatch *self, pid_t pid)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  if (!self->may_pause)
    return;
  if (kill (pid, SIGSTOP) == 0)
    g_array_append_val (self->paused, pid);
}

static void
pause_tolerant_processes (InfMemoryWatch *self)
{
  g_autoptr (GDir) dir = g_dir_open ("/proc", 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    if (atoi (name) > 1 && tolerates_pause (atoi (name)))
      pause_process (self, atoi (name));
}

/* Resumes the newest processes first, so that parents don't find their children stopped. */
static void
resume_locked (InfMemoryWatch *self)
{
  for (guint i = self->paused->len; i > 0; i--)
    kill (g_array_index (self->paused, pid_t, i - 1), SIGCONT);
  g_array_set_size (self->paused, 0);
}

static guint64
scan_paused (InfMemoryWatch *self)
{
  gint64 start_us = g_get_monotonic_time ();
  gboolean is_certain = FALSE;
  guint64 used_bytes = 0;

  for (guint i = 0; i < MAX_PAUSED_SCANS && !is_certain; i++)
    {
      if (i < MAX_PAUSED_SCANS / 2)
        pause_tolerant_processes (self);
      else
        pause_process (self, -1);
      g_usleep (i > 0 ? PAUSED_RETRY_US : 1000);
      is_certain = scan_exactly (self, &used_bytes);
    }
  /* The job resumes itself, for example with a timer that sends SIGCONT. Assume the worst. */
  if (!is_certain)
    used_bytes = scan_all (self, SCAN_BOUND, &is_certain);
  g_mutex_lock (&self->lock);
  resume_locked (self);
  g_mutex_unlock (&self->lock);
  self->last_pause_us = g_get_monotonic_time () - start_us;
  self->n_excesses = 0;
  return is_certain ? used_bytes : MAX (used_bytes, self->limit_bytes + 1);
}

/* Measures the sandbox's memory with the least intrusive scan that is conclusive. Returns %FALSE
 * if the decision can wait for the next scan. */
static gboolean
measure (InfMemoryWatch *self, guint64 *ret_bytes)
{
  gint64 max_doubt_us = CLAMP (self->last_pause_us * DOUBT_FACTOR, MIN_DOUBT_US, MAX_DOUBT_US);
  gboolean is_certain;

  *ret_bytes = scan_all (self, SCAN_BOUND, &is_certain);
  if (is_certain && *ret_bytes <= self->limit_bytes)
    return TRUE;
  if (self->doubt_since_us == 0)
    self->doubt_since_us = g_get_monotonic_time ();
  while (self->n_excesses < MAX_EXCESSES
         && g_get_monotonic_time () - self->doubt_since_us < max_doubt_us)
    {
      is_certain = scan_exactly (self, ret_bytes);
      if (*ret_bytes <= self->limit_bytes)
        return is_certain;
      self->n_excesses++;
    }
  *ret_bytes = scan_paused (self);
  return TRUE;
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

  for (;;)
    {
      wait_for_next_scan (self, cost_us);
      gint64 start_us = get_thread_time_us ();
      gboolean is_conclusive = measure (self, &used_bytes);
      cost_us = get_thread_time_us () - start_us;
      g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
      if (!is_conclusive)
        {
          self->wants_scan = TRUE;
          continue;
        }
      self->doubt_since_us = 0;
      self->stalled_us = 0;
      if (used_bytes > self->limit_bytes)
        {
          self->exceeded_bytes = used_bytes;
          return NULL;
        }
    }
}

/**
 * inf_memory_watch_new:
 * @error: a #G_THREAD_ERROR
 *
 * Starts watching the other processes in this PID namespace, of which the caller must be process 1.
 * The new thread inherits the caller's capabilities, signal mask and network namespace.
 *
 * Returns: (transfer none) (nullable): the watch, which lasts as long as the process
 */
InfMemoryWatch *
inf_memory_watch_new (guint64 limit_bytes, GError **error)
{
  g_assert (getpid () == 1); /* kill (-1) must not reach anything but the sandbox */
  g_autofree InfMemoryWatch *self = g_new0 (InfMemoryWatch, 1);

  self->limit_bytes = limit_bytes;
  self->may_pause = TRUE;
  self->paused = g_array_new (FALSE, FALSE, sizeof (pid_t));
  inf_socket_memory_init (&self->sockets);
  g_mutex_init (&self->lock);
  g_cond_init (&self->wakeup);
  g_autoptr (GThread) thread = g_thread_try_new ("memory", scan_until_exceeded, self, error);
  if (!thread)
    g_array_unref (self->paused);
  return thread ? g_steal_pointer (&self) : NULL;
}

/* Ends any pause of the watch. While pauses are not allowed, it sends no signals. */
void
inf_memory_watch_allow_pauses (InfMemoryWatch *self, gboolean may_pause)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  resume_locked (self);
  self->may_pause = may_pause;
}

/**
 * inf_memory_watch_check:
 * @usage: from inf_process_usage_of_others()
 * @direct_bytes: the buffers of direct sockets, which are in another network namespace
 * @ret_wait_ms: (out): the longest delay until the next check
 *
 * Returns: the bytes that the sandbox is known to use, to compare with the limit
 */
guint64
inf_memory_watch_check (InfMemoryWatch *self, const InfProcessUsage *usage, guint64 direct_bytes,
                        guint *ret_wait_ms)
{
  guint64 scratch_bytes = inf_staging_count_scratch_bytes ();
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  guint64 bound_bytes = usage->memory_bytes + scratch_bytes + self->kernel_bytes;
  guint64 free_bytes = self->limit_bytes - MIN (bound_bytes, self->limit_bytes);
  gboolean is_steady = bound_bytes == self->checked_bytes;
  gint64 now_us = g_get_monotonic_time ();
  /* A scan that is only slow, because the job is large or the machine is busy, has not stalled. */
  gboolean is_blocked = self->scanning_tid > 0 && !is_running (self->scanning_tid);
  gboolean is_complete;

  if (is_blocked)
    self->stalled_us += MIN (now_us - self->checked_us, G_TIME_SPAN_SECOND);
  /* The scan may be waiting for the shared folder process, which is paused too. */
  if (is_blocked && self->stalled_us > PAUSED_STALL_US)
    resume_locked (self);
  self->direct_bytes = direct_bytes;
  self->checked_us = now_us;
  self->checked_bytes = bound_bytes;
  *ret_wait_ms = CLAMP (free_bytes / FILL_BYTES_PER_MS,
                        is_steady ? MIN_STEADY_CHECK_MS : MIN_CHECK_MS, G_MAXUINT);
  if (free_bytes == 0)
    {
      self->wants_scan = TRUE;
      g_cond_signal (&self->wakeup);
    }
  if (self->stalled_us > STALL_US)
    {
      g_clear_pointer (&locker, g_mutex_locker_free);
      return scan_all (self, SCAN_RESIDENT, &is_complete);
    }
  return MAX (self->exceeded_bytes, usage->largest_bytes + scratch_bytes);
}
