#include "daemon/node/inf-heap-trimmer.h"

#include <string.h>
#include <time.h>
#include <unistd.h>

#define INTERVAL_US (20 * G_TIME_SPAN_MILLISECOND)
#define MIB ((gsize)1024 * 1024)
/* Smaller than the blocks that glibc maps on their own. */
#define BLOCK_BYTES ((gsize)32 * 1024)
#define N_BLOCKS (96 * MIB / BLOCK_BYTES)

static gsize
read_resident_bytes (void)
{
  g_autofree char *sizes = NULL;

  g_assert_true (g_file_get_contents ("/proc/self/statm", &sizes, NULL, NULL));
  return g_ascii_strtoull (strchr (sizes, ' '), NULL, 10) * (gsize)getpagesize ();
}

static void
work (void)
{
  clock_t end = clock () + (CLOCKS_PER_SEC / 8);

  while (clock () < end)
    g_thread_yield ();
}

static bool
is_asleep (GSource *trimmer)
{
  g_main_context_iteration (NULL, FALSE);
  return g_source_get_ready_time (trimmer) < 0;
}

static void
await_sleep (GSource *trimmer)
{
  while (!is_asleep (trimmer))
    g_usleep (1000);
}

static void
test_has_a_timer_only_after_work (void)
{
  g_autoptr (GSource) trimmer = inf_heap_trimmer_new (INTERVAL_US);

  g_source_attach (trimmer, NULL);
  g_assert_true (is_asleep (trimmer));
  work ();
  g_assert_false (is_asleep (trimmer));
  await_sleep (trimmer);
  g_assert_true (is_asleep (trimmer));
  g_source_destroy (trimmer);
}

static void
test_returns_freed_memory (void)
{
#ifdef __SANITIZE_ADDRESS__
  g_test_skip ("the sanitizer has its own heap");
  return;
#endif
  g_autoptr (GSource) trimmer = inf_heap_trimmer_new (INTERVAL_US);
  static char *blocks[N_BLOCKS];

  g_source_attach (trimmer, NULL);
  for (gsize i = 0; i < N_BLOCKS; i++)
    blocks[i] = g_strnfill (BLOCK_BYTES, 'x');
  work ();
  /* The last block keeps the end of the heap in place. */
  for (gsize i = 0; i < N_BLOCKS - 1; i++)
    g_free (blocks[i]);
  g_assert_cmpuint (read_resident_bytes (), >, 64 * MIB);

  await_sleep (trimmer);
  /* The last trim may still be running in its thread. */
  gint64 deadline_us = g_get_monotonic_time () + (20 * G_TIME_SPAN_SECOND);
  while (read_resident_bytes () >= 32 * MIB && g_get_monotonic_time () < deadline_us)
    g_usleep (1000);
  g_assert_cmpuint (read_resident_bytes (), <, 32 * MIB);
  g_free (blocks[N_BLOCKS - 1]);
  g_source_destroy (trimmer);
}

/* A process that really needs its memory must not be woken for ever. */
static void
test_sleeps_while_memory_is_in_use (void)
{
  g_autoptr (GSource) trimmer = inf_heap_trimmer_new (INTERVAL_US);
  g_autofree char *used = g_strnfill (64 * MIB, 'x');

  g_source_attach (trimmer, NULL);
  work ();
  g_assert_false (is_asleep (trimmer));
  await_sleep (trimmer);
  g_assert_cmpuint (read_resident_bytes (), >, strlen (used));
  g_source_destroy (trimmer);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/heap-trimmer/timer", test_has_a_timer_only_after_work);
  g_test_add_func ("/heap-trimmer/returns-memory", test_returns_freed_memory);
  g_test_add_func ("/heap-trimmer/memory-in-use", test_sleeps_while_memory_is_in_use);
  return g_test_run ();
}
