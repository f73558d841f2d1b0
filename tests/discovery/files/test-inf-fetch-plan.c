#include "common/inf-error.h"
#include "discovery/files/inf-fetch-plan.h"

#include <string.h>

/* Tests the fetch plan with a simulated clock, without links or disks. */

#define SECOND ((gint64)G_USEC_PER_SEC)
#define MIB ((guint64)1 << 20)

typedef struct
{
  InfFetchPlan *plan;
  gint64 now_us;
} Fixture;

static const InfPeerId oak = { { 1 } }, elm = { { 2 } }, ash = { { 3 } };

static char *
dup_name (const InfPeerId *source, gpointer user_data)
{
  return g_strdup (inf_peer_id_equal (source, &oak) ? "oak" : "another node");
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->plan = inf_fetch_plan_new (dup_name, NULL);
  f->now_us = 1000 * SECOND;
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_fetch_plan_free (f->plan);
}

static InfObject
object (guint number, guint64 size_bytes)
{
  InfObject made = { .size_bytes = size_bytes };

  memcpy (made.id.bytes, &number, sizeof number);
  return made;
}

/* Returns the request id. */
static guint
assert_requests (Fixture *f, const InfPeerId *source, guint n_objects)
{
  g_autoptr (InfFetchAction) action = inf_fetch_plan_next (f->plan, f->now_us);

  g_assert_nonnull (action);
  g_assert_cmpint (action->type, ==, INF_FETCH_REQUEST);
  g_assert_true (inf_peer_id_equal (&action->source, source));
  g_assert_cmpuint (action->objects->len, ==, n_objects);
  return action->request;
}

static void
assert_stops (Fixture *f, guint request)
{
  g_autoptr (InfFetchAction) action = inf_fetch_plan_next (f->plan, f->now_us);

  g_assert_nonnull (action);
  g_assert_cmpint (action->type, ==, INF_FETCH_STOP);
  g_assert_cmpuint (action->request, ==, request);
}

static void
assert_ends (Fixture *f, guint want, InfError code)
{
  g_autoptr (InfFetchAction) action = inf_fetch_plan_next (f->plan, f->now_us);

  g_assert_nonnull (action);
  g_assert_cmpuint (action->want, ==, want);
  if (code)
    g_assert_error (action->error, INF_ERROR, (int)code);
  else
    g_assert_cmpint (action->type, ==, INF_FETCH_DONE);
}

static void
assert_waits (Fixture *f)
{
  g_autoptr (InfFetchAction) action = inf_fetch_plan_next (f->plan, f->now_us);

  g_assert_null (action);
}

static void
arrive (Fixture *f, guint request, guint n_objects)
{
  for (guint i = 0; i < n_objects; i++)
    g_assert_true (inf_fetch_plan_arrived (f->plan, request, i));
  inf_fetch_plan_ended (f->plan, request, NULL);
}

static void
fail (Fixture *f, guint request, InfError code)
{
  g_autoptr (GError) error = g_error_new_literal (INF_ERROR, (int)code, "no");

  inf_fetch_plan_ended (f->plan, request, error);
}

/* Advances the clock by @seconds while @request receives @bytes_per_s. */
static void
move (Fixture *f, guint request, guint64 *position, guint64 bytes_per_s, guint seconds)
{
  for (guint i = 0; i < seconds; i++)
    {
      f->now_us += SECOND;
      *position += bytes_per_s;
      inf_fetch_plan_set_position (f->plan, request, *position, f->now_us);
    }
}

static void
test_one_object (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint request = assert_requests (f, &oak, 1);

  assert_waits (f);
  arrive (f, request, 1);
  assert_ends (f, want, 0);
  assert_waits (f);
}

static void
test_batches_small_objects (Fixture *f, gconstpointer data)
{
  g_autofree InfObject *many = g_new (InfObject, 4096);
  guint requests[5];

  for (guint i = 0; i < 4096; i++)
    many[i] = object (i, 1024);
  guint want = inf_fetch_plan_want (f->plan, many, 4096, &oak);
  requests[0] = assert_requests (f, &oak, 1000);
  requests[1] = assert_requests (f, &oak, 1000);
  assert_waits (f);
  for (guint i = 2; i < 5; i++)
    {
      arrive (f, requests[i - 2], 1000);
      requests[i] = assert_requests (f, &oak, i < 4 ? 1000 : 96);
      assert_waits (f);
    }
  arrive (f, requests[3], 1000);
  arrive (f, requests[4], 96);
  assert_ends (f, want, 0);
}

static void
test_does_not_batch_large_objects (Fixture *f, gconstpointer data)
{
  InfObject large[] = { object (1, 1000 * MIB), object (2, 1000 * MIB), object (3, 1000 * MIB) };

  inf_fetch_plan_want (f->plan, large, 3, &oak);
  assert_requests (f, &oak, 1);
  assert_requests (f, &oak, 1);
  assert_waits (f);
}

static void
test_wants_share_a_request (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100);
  guint first = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint request = assert_requests (f, &oak, 1);
  guint second = inf_fetch_plan_want (f->plan, &one, 1, &oak);

  assert_waits (f);
  inf_fetch_plan_drop (f->plan, first);
  assert_waits (f);
  arrive (f, request, 1);
  assert_ends (f, second, 0);
}

static void
test_stops_unwanted_request (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint request = assert_requests (f, &oak, 1);

  inf_fetch_plan_drop (f->plan, want);
  assert_stops (f, request);
  g_assert_false (inf_fetch_plan_arrived (f->plan, request, 0));
  /* A later want starts a new request. */
  inf_fetch_plan_want (f->plan, &one, 1, &oak);
  assert_requests (f, &oak, 1);
}

static void
test_tries_each_source_once (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);

  inf_fetch_plan_add_source (f->plan, want, &elm);
  fail (f, assert_requests (f, &oak, 1), INF_ERROR_CORRUPT);
  fail (f, assert_requests (f, &elm, 1), INF_ERROR_UNREACHABLE);
  assert_ends (f, want, INF_ERROR_UNREACHABLE);
  assert_waits (f);
}

/* Only the object that the first peer lacks is requested from the second. */
static void
test_retries_only_missing_objects (Fixture *f, gconstpointer data)
{
  InfObject three[] = { object (1, 10), object (2, 20), object (3, 30) };
  guint want = inf_fetch_plan_want (f->plan, three, 3, &oak);
  guint request = assert_requests (f, &oak, 3);
  g_autoptr (GError) error = g_error_new_literal (INF_ERROR, INF_ERROR_NOT_FOUND, "gone");

  inf_fetch_plan_add_source (f->plan, want, &elm);
  inf_fetch_plan_arrived (f->plan, request, 0);
  inf_fetch_plan_missed (f->plan, request, 1, error);
  inf_fetch_plan_arrived (f->plan, request, 2);
  inf_fetch_plan_ended (f->plan, request, NULL);
  arrive (f, assert_requests (f, &elm, 1), 1);
  assert_ends (f, want, 0);
}

static void
test_stalled_request_times_out (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100 * MIB);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint request = assert_requests (f, &oak, 1);
  guint64 position = 0;

  move (f, request, &position, MIB, 5);
  move (f, request, &position, 0, 59);
  assert_waits (f);
  move (f, request, &position, 0, 1);
  assert_stops (f, request);
  g_autoptr (InfFetchAction) action = inf_fetch_plan_next (f->plan, f->now_us);
  g_assert_cmpuint (action->want, ==, want);
  g_assert_error (action->error, INF_ERROR, INF_ERROR_TIMED_OUT);
  g_assert_true (g_str_has_prefix (action->error->message, "the download from oak "));
}

/* The only source sends one byte every 59 seconds for two days. */
static void
test_slow_request_does_not_time_out (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100 * MIB);
  guint request;
  guint64 position = 0;

  inf_fetch_plan_want (f->plan, &one, 1, &oak);
  request = assert_requests (f, &oak, 1);
  for (guint i = 0; i < 3000; i++)
    {
      move (f, request, &position, 0, 58);
      move (f, request, &position, 1, 1);
      assert_waits (f);
    }
}

static void
test_replaces_slow_source (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100 * MIB);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint slow = assert_requests (f, &oak, 1);
  guint64 slow_position = 0, position = 0;

  move (f, slow, &slow_position, 1, 30);
  assert_waits (f);
  inf_fetch_plan_add_source (f->plan, want, &elm);
  guint good = assert_requests (f, &elm, 1);
  move (f, good, &position, MIB, 9);
  assert_waits (f);
  move (f, good, &position, MIB, 1);
  assert_stops (f, slow);
  assert_waits (f);
  arrive (f, good, 1);
  assert_ends (f, want, 0);
}

/* The other slow sources are tried in turn, and the fastest request is kept throughout. */
static void
test_keeps_best_slow_source (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100 * MIB);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint first = assert_requests (f, &oak, 1);
  guint64 first_position = 0;

  inf_fetch_plan_add_source (f->plan, want, &elm);
  inf_fetch_plan_add_source (f->plan, want, &ash);
  move (f, first, &first_position, 1000, 10);
  for (guint i = 0; i < 2; i++)
    {
      g_autoptr (InfFetchAction) action = inf_fetch_plan_next (f->plan, f->now_us);
      g_assert_cmpint (action->type, ==, INF_FETCH_REQUEST);
      for (guint s = 0; s < 10; s++)
        {
          move (f, first, &first_position, 1000, 1);
          inf_fetch_plan_set_position (f->plan, action->request, s * 10, f->now_us);
        }
      assert_stops (f, action->request);
    }
  move (f, first, &first_position, 1000, 100);
  assert_waits (f);
}

static void
test_different_size_is_different_object (Fixture *f, gconstpointer data)
{
  InfObject lie = object (1, 100 * MIB), truth = object (1, 10);

  inf_fetch_plan_want (f->plan, &lie, 1, &oak);
  assert_requests (f, &oak, 1);
  guint want = inf_fetch_plan_want (f->plan, &truth, 1, &elm);
  arrive (f, assert_requests (f, &elm, 1), 1);
  assert_ends (f, want, 0);
}

static void
test_reports_progress (Fixture *f, gconstpointer data)
{
  InfObject two[] = { object (1, 10 * MIB), object (2, 100 * MIB) };
  guint want = inf_fetch_plan_want (f->plan, two, 2, &oak);
  guint request = assert_requests (f, &oak, 2);
  guint64 position = 0;
  InfFetchProgress progress;

  move (f, request, &position, 2 * MIB, 20);
  assert_waits (f);
  g_assert_true (inf_fetch_plan_get_progress (f->plan, want, &progress));
  g_assert_cmpuint (progress.got_bytes, ==, 40 * MIB);
  g_assert_cmpuint (progress.size_bytes, ==, 110 * MIB);
  g_assert_cmpuint (progress.rate, ==, 2 * MIB);
  g_assert_true (inf_peer_id_equal (&progress.source, &oak));
  arrive (f, request, 2);
  assert_ends (f, want, 0);
  g_assert_false (inf_fetch_plan_get_progress (f->plan, want, &progress));
}

int
main (int argc, char **argv)
{
  static const struct
  {
    const char *name;
    void (*func) (Fixture *, gconstpointer);
  } cases[] = {
    { "one-object", test_one_object },
    { "batches-small-objects", test_batches_small_objects },
    { "does-not-batch-large-objects", test_does_not_batch_large_objects },
    { "wants-share-a-request", test_wants_share_a_request },
    { "stops-unwanted-request", test_stops_unwanted_request },
    { "tries-each-source-once", test_tries_each_source_once },
    { "retries-only-missing-objects", test_retries_only_missing_objects },
    { "stalled-request-times-out", test_stalled_request_times_out },
    { "slow-request-does-not-time-out", test_slow_request_does_not_time_out },
    { "replaces-slow-source", test_replaces_slow_source },
    { "keeps-best-slow-source", test_keeps_best_slow_source },
    { "different-size-is-different-object", test_different_size_is_different_object },
    { "reports-progress", test_reports_progress },
  };

  g_test_init (&argc, &argv, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *path = g_strconcat ("/fetch-plan/", cases[i].name, NULL);
      g_test_add (path, Fixture, NULL, set_up, cases[i].func, tear_down);
    }
  return g_test_run ();
}
