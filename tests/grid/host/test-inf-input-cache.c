#include "common/inf-tree.h"
#include "grid/host/inf-input-cache.h"

#define SIZE_BYTES 100000000
#define ROOM_BYTES (2 * SIZE_BYTES)

static InfStore *store;
static InfInputCache *cache;

/* Submitters and objects are identified by their first byte. */
static void
offer (guint8 submitter, guint8 object, guint took_s)
{
  g_autoptr (GArray) objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
  const InfFetchedInputs inputs
      = { &(InfPeerId){ { submitter } }, objects, SIZE_BYTES, took_s * G_TIME_SPAN_SECOND };

  g_array_append_vals (objects, &(InfObject){ { { object } }, SIZE_BYTES }, 1);
  inf_input_cache_offer (cache, &inputs, ROOM_BYTES, 0);
  inf_input_cache_trim (cache, ROOM_BYTES, 0);
}

static gboolean
is_cached (guint8 submitter, guint8 object)
{
  return inf_store_is_granted (store, &(InfObjectId){ { object } }, &(InfPeerId){ { submitter } });
}

static void
test_caches_latest_slow_inputs_per_submitter (void)
{
  offer ('a', 1, 60);
  offer ('a', 2, 60);
  offer ('a', 3, 6);
  g_assert_false (is_cached ('a', 1));
  g_assert_true (is_cached ('a', 2));
  g_assert_false (is_cached ('b', 2));
  g_assert_false (is_cached ('a', 3));
}

static void
test_evicts_least_recently_used (void)
{
  offer ('a', 1, 60);
  offer ('b', 2, 60);
  inf_input_cache_touch (cache, &(InfPeerId){ { 'a' } }, 1);
  offer ('c', 3, 60);
  g_assert_false (is_cached ('b', 2));
  g_assert_true (is_cached ('c', 3));
  inf_input_cache_trim (cache, ROOM_BYTES, INF_INPUT_CACHE_MAX_AGE_US);
  g_assert_false (is_cached ('c', 3));
  g_assert_true (is_cached ('a', 1));
  g_assert_false (inf_input_cache_trim (cache, SIZE_BYTES - 1, INF_INPUT_CACHE_MAX_AGE_US));
}

static void
run_case (gconstpointer test)
{
  g_autofree char *dir = g_dir_make_tmp ("infinity-cache-XXXXXX", NULL);

  store = inf_store_new (dir, NULL);
  cache = inf_input_cache_new (store);
  ((GTestFunc)test) ();
  inf_input_cache_free (cache);
  inf_store_unref (store);
  g_assert_true (inf_tree_remove (dir, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_data_func ("/input-cache/caches-latest-slow-inputs-per-submitter",
                        test_caches_latest_slow_inputs_per_submitter, run_case);
  g_test_add_data_func ("/input-cache/evicts-least-recently-used", test_evicts_least_recently_used,
                        run_case);
  return g_test_run ();
}
