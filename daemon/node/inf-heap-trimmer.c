#include "daemon/node/inf-heap-trimmer.h"

#include "common/inf-blocking.h"

#include <malloc.h>
#include <time.h>
#include <unistd.h>

/* glibc keeps freed memory unless it is at the end of the heap, so one large job would leave
 * infinityd at its peak size. The trimmer returns that memory after a time of work.
 *
 *   asleep ── the process has worked ──▶ trims after each interval ── small, or quiet ──▶ asleep
 *
 * While it is asleep, it has no timer, and only checks in iterations that the main loop makes
 * anyway. */

/* Processor time in one interval that counts as work. An idle node needs a quarter of it. */
#define MIN_WORK_US (100 * G_TIME_SPAN_MILLISECOND)
/* A smaller process has too little to return. */
#define MIN_RESIDENT_BYTES ((guint64)48 * 1024 * 1024)
/* Caches and idle threads free their memory some time after the work. */
#define MAX_QUIET_INTERVALS 3
#define MAX_HEAP_BLOCK_BYTES (4 * 1024 * 1024)

typedef struct
{
  GSource source;
  gint64 interval_us;
  gint64 began_us;     /* the monotonic time at which the current interval began */
  gint64 began_cpu_us; /* the processor time then */
  guint n_quiet;       /* intervals since the last one with work */
} Trimmer;

static gint64
read_cpu_us (void)
{
  struct timespec used = { 0 };

  clock_gettime (CLOCK_PROCESS_CPUTIME_ID, &used);
  return (used.tv_sec * G_USEC_PER_SEC) + (used.tv_nsec / 1000);
}

static bool
is_process_large (void)
{
  g_autofree char *sizes = NULL;
  char *resident;

  if (!g_file_get_contents ("/proc/self/statm", &sizes, NULL, NULL))
    return true;
  g_ascii_strtoull (sizes, &resident, 10);
  return g_ascii_strtoull (resident, NULL, 10) * (guint64)getpagesize () >= MIN_RESIDENT_BYTES;
}

static bool
has_worked (const Trimmer *self)
{
  return read_cpu_us () - self->began_cpu_us >= MIN_WORK_US;
}

static void
begin_interval (Trimmer *self)
{
  self->began_us = g_source_get_time (&self->source);
  self->began_cpu_us = read_cpu_us ();
}

static void
schedule (Trimmer *self)
{
  g_source_set_ready_time (&self->source, g_source_get_time (&self->source) + self->interval_us);
}

static gboolean
prepare (GSource *source, int *ret_timeout_ms)
{
  Trimmer *self = (Trimmer *)source;
  bool is_asleep = g_source_get_ready_time (source) < 0;

  *ret_timeout_ms = -1;
  if (!is_asleep)
    return FALSE;
  if (has_worked (self))
    schedule (self);
  else if (g_source_get_time (source) - self->began_us >= self->interval_us)
    begin_interval (self);
  return FALSE;
}

static void
trim_in_thread (gpointer data, GError **error)
{
  malloc_trim (0);
}

static gboolean
dispatch (GSource *source, GSourceFunc callback, gpointer user_data)
{
  Trimmer *self = (Trimmer *)source;

  self->n_quiet = has_worked (self) ? 0 : self->n_quiet + 1;
  begin_interval (self);
  g_source_set_ready_time (source, -1);
  if (!is_process_large ())
    return G_SOURCE_CONTINUE;
  inf_blocking_run (trim_in_thread, NULL, NULL, NULL, NULL);
  if (self->n_quiet < MAX_QUIET_INTERVALS)
    schedule (self);
  return G_SOURCE_CONTINUE;
}

/* Call this before there are threads. malloc_trim() skips the end of each thread's arena, and once
 * large blocks have been freed, glibc would let that grow to 64 MiB. */
void
inf_heap_trimmer_limit_arenas (void)
{
  mallopt (M_MMAP_THRESHOLD, MAX_HEAP_BLOCK_BYTES);
  mallopt (M_TRIM_THRESHOLD, 2 * MAX_HEAP_BLOCK_BYTES);
}

/* Returns: (transfer full): a source that works once it is attached. Its ready time is -1 while it
 *   is asleep */
GSource *
inf_heap_trimmer_new (gint64 interval_us)
{
  static GSourceFuncs funcs = { .prepare = prepare, .dispatch = dispatch };
  Trimmer *self = (Trimmer *)g_source_new (&funcs, sizeof (Trimmer));

  self->interval_us = interval_us;
  self->began_us = g_get_monotonic_time ();
  self->began_cpu_us = read_cpu_us ();
  return &self->source;
}
