#include "grid/detect/inf-replay.h"

#include <gio/gio.h>

/* GLib creates the newest static resource first. These delay the creation of the real one. */
static GStaticResource fillers[100000];

static gpointer
load_script (gpointer data)
{
  return inf_replay_dup_script ("replay.sh");
}

/* No other test may have used a resource before this one. */
static void
test_two_threads_load_the_first_script (void)
{
  static const _Alignas(8) guint8 empty_bundle[24] = "GVariant";
  GStaticResource *newest = &fillers[G_N_ELEMENTS (fillers) - 1];

  for (guint i = 0; i < G_N_ELEMENTS (fillers); i++)
    {
      fillers[i] = (GStaticResource){ empty_bundle, sizeof empty_bundle };
      g_static_resource_init (&fillers[i]);
    }
  GThread *thread = g_thread_new ("first", load_script, NULL);
  while (!g_atomic_pointer_get (&newest->resource))
    g_thread_yield ();
  g_autofree char *second = load_script (NULL);
  g_autofree char *first = g_thread_join (thread);

  g_assert_nonnull (first);
  g_assert_cmpstr (second, ==, first);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/replay/two-threads-load-the-first-script",
                   test_two_threads_load_the_first_script);
  return g_test_run ();
}
