#include "common/inf-error.h"
#include "discovery/files/inf-fetch-plan.h"

#include <string.h>

/* What is asked of whom, with a clock of its own: no link, no disk. */

#define SECOND ((gint64)G_USEC_PER_SEC)
#define MIB ((guint64)1 << 20)

typedef struct
{
  InfFetchPlan *plan;
  gint64 now_us;
} Fixture;

static const InfPeerId oak = { { 1 } }, elm = { { 2 } }, ash = { { 3 } };

static void
set_up (Fixture *f, gconstpointer data)
{
  f->plan = inf_fetch_plan_new ();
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

/* Returns the request's number. */
static guint
assert_asks (Fixture *f, const InfPeerId *source, guint n_objects)
{
  g_autoptr (InfFetchAction) action = inf_fetch_plan_next (f->plan, f->now_us);

  g_assert_nonnull (action);
  g_assert_cmpint (action->type, ==, INF_FETCH_ASK);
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

/* Lets @seconds pass, in each of which @bytes_per_s more arrive with @request. */
static void
move (Fixture *f, guint request, guint64 *position, guint64 bytes_per_s, guint seconds)
{
  for (guint i = 0; i < seconds; i++)
    {
      f->now_us += SECOND;
      *position += bytes_per_s;
      inf_fetch_plan_moved (f->plan, request, *position, f->now_us);
    }
}

static void
test_one_object (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint request = assert_asks (f, &oak, 1);

  assert_waits (f);
  arrive (f, request, 1);
  assert_ends (f, want, 0);
  assert_waits (f);
}

static void
test_small_ones_come_together (Fixture *f, gconstpointer data)
{
  g_autofree InfObject *many = g_new (InfObject, 4096);
  guint requests[5];

  for (guint i = 0; i < 4096; i++)
    many[i] = object (i, 1024);
  guint want = inf_fetch_plan_want (f->plan, many, 4096, &oak);
  requests[0] = assert_asks (f, &oak, 1000);
  requests[1] = assert_asks (f, &oak, 1000);
  assert_waits (f);
  for (guint i = 2; i < 5; i++)
    {
      arrive (f, requests[i - 2], 1000);
      requests[i] = assert_asks (f, &oak, i < 4 ? 1000 : 96);
      assert_waits (f);
    }
  arrive (f, requests[3], 1000);
  arrive (f, requests[4], 96);
  assert_ends (f, want, 0);
}

static void
test_large_ones_come_alone (Fixture *f, gconstpointer data)
{
  InfObject large[] = { object (1, 1000 * MIB), object (2, 1000 * MIB), object (3, 1000 * MIB) };

  inf_fetch_plan_want (f->plan, large, 3, &oak);
  assert_asks (f, &oak, 1);
  assert_asks (f, &oak, 1);
  assert_waits (f);
}

static void
test_who_wants_the_same_shares_it (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100);
  guint first = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint request = assert_asks (f, &oak, 1);
  guint second = inf_fetch_plan_want (f->plan, &one, 1, &oak);

  assert_waits (f);
  inf_fetch_plan_drop (f->plan, first);
  assert_waits (f);
  arrive (f, request, 1);
  assert_ends (f, second, 0);
}

static void
test_what_nobody_wants_is_stopped (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint request = assert_asks (f, &oak, 1);

  inf_fetch_plan_drop (f->plan, want);
  assert_stops (f, request);
  g_assert_false (inf_fetch_plan_arrived (f->plan, request, 0));
  /* and who wants it later begins anew */
  inf_fetch_plan_want (f->plan, &one, 1, &oak);
  assert_asks (f, &oak, 1);
}

static void
test_each_source_is_asked_once (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);

  inf_fetch_plan_offer (f->plan, want, &elm);
  fail (f, assert_asks (f, &oak, 1), INF_ERROR_CORRUPT);
  fail (f, assert_asks (f, &elm, 1), INF_ERROR_UNREACHABLE);
  assert_ends (f, want, INF_ERROR_UNREACHABLE);
  assert_waits (f);
}

/* What one peer lacks of many is asked of another; the rest is not asked for again. */
static void
test_only_what_is_missing_is_asked_elsewhere (Fixture *f, gconstpointer data)
{
  InfObject three[] = { object (1, 10), object (2, 20), object (3, 30) };
  guint want = inf_fetch_plan_want (f->plan, three, 3, &oak);
  guint request = assert_asks (f, &oak, 3);
  g_autoptr (GError) error = g_error_new_literal (INF_ERROR, INF_ERROR_NOT_FOUND, "gone");

  inf_fetch_plan_offer (f->plan, want, &elm);
  inf_fetch_plan_arrived (f->plan, request, 0);
  inf_fetch_plan_missed (f->plan, request, 1, error);
  inf_fetch_plan_arrived (f->plan, request, 2);
  inf_fetch_plan_ended (f->plan, request, NULL);
  arrive (f, assert_asks (f, &elm, 1), 1);
  assert_ends (f, want, 0);
}

static void
test_what_stands_still_is_given_up (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100 * MIB);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint request = assert_asks (f, &oak, 1);
  guint64 position = 0;

  move (f, request, &position, MIB, 5);
  move (f, request, &position, 0, 59);
  assert_waits (f);
  move (f, request, &position, 0, 1);
  assert_stops (f, request);
  assert_ends (f, want, INF_ERROR_TIMED_OUT);
}

/* A byte every 59 seconds, for two days: there is nobody else. */
static void
test_what_moves_is_never_given_up (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100 * MIB);
  guint request;
  guint64 position = 0;

  inf_fetch_plan_want (f->plan, &one, 1, &oak);
  request = assert_asks (f, &oak, 1);
  for (guint i = 0; i < 3000; i++)
    {
      move (f, request, &position, 0, 58);
      move (f, request, &position, 1, 1);
      assert_waits (f);
    }
}

static void
test_a_trickle_is_passed_over (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100 * MIB);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint slow = assert_asks (f, &oak, 1);
  guint64 slow_position = 0, position = 0;

  move (f, slow, &slow_position, 1, 30);
  assert_waits (f);
  inf_fetch_plan_offer (f->plan, want, &elm);
  guint good = assert_asks (f, &elm, 1);
  move (f, good, &position, MIB, 9);
  assert_waits (f);
  move (f, good, &position, MIB, 1);
  assert_stops (f, slow);
  assert_waits (f);
  arrive (f, good, 1);
  assert_ends (f, want, 0);
}

/* One after the other is tried, and the one that is furthest is kept all the while. */
static void
test_among_tricklers_the_best_stays (Fixture *f, gconstpointer data)
{
  InfObject one = object (1, 100 * MIB);
  guint want = inf_fetch_plan_want (f->plan, &one, 1, &oak);
  guint first = assert_asks (f, &oak, 1);
  guint64 first_position = 0;

  inf_fetch_plan_offer (f->plan, want, &elm);
  inf_fetch_plan_offer (f->plan, want, &ash);
  move (f, first, &first_position, 1000, 10);
  for (guint i = 0; i < 2; i++)
    {
      g_autoptr (InfFetchAction) asked = inf_fetch_plan_next (f->plan, f->now_us);
      g_assert_cmpint (asked->type, ==, INF_FETCH_ASK);
      for (guint s = 0; s < 10; s++)
        {
          move (f, first, &first_position, 1000, 1);
          inf_fetch_plan_moved (f->plan, asked->request, s * 10, f->now_us);
        }
      assert_stops (f, asked->request);
    }
  move (f, first, &first_position, 1000, 100);
  assert_waits (f);
}

static void
test_another_length_is_another_object (Fixture *f, gconstpointer data)
{
  InfObject lie = object (1, 100 * MIB), truth = object (1, 10);

  inf_fetch_plan_want (f->plan, &lie, 1, &oak);
  assert_asks (f, &oak, 1);
  guint want = inf_fetch_plan_want (f->plan, &truth, 1, &elm);
  arrive (f, assert_asks (f, &elm, 1), 1);
  assert_ends (f, want, 0);
}

static void
test_movement_is_told (Fixture *f, gconstpointer data)
{
  InfObject two[] = { object (1, 10 * MIB), object (2, 100 * MIB) };
  guint want = inf_fetch_plan_want (f->plan, two, 2, &oak);
  guint request = assert_asks (f, &oak, 2);
  guint64 position = 0;
  InfMovement movement;

  move (f, request, &position, 2 * MIB, 20);
  assert_waits (f);
  g_assert_true (inf_fetch_plan_look (f->plan, want, &movement));
  g_assert_cmpuint (movement.got_bytes, ==, 40 * MIB);
  g_assert_cmpuint (movement.size_bytes, ==, 110 * MIB);
  g_assert_cmpuint (movement.rate, ==, 2 * MIB);
  g_assert_true (inf_peer_id_equal (&movement.source, &oak));
  arrive (f, request, 2);
  assert_ends (f, want, 0);
  g_assert_false (inf_fetch_plan_look (f->plan, want, &movement));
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
    { "small-ones-come-together", test_small_ones_come_together },
    { "large-ones-come-alone", test_large_ones_come_alone },
    { "who-wants-the-same-shares-it", test_who_wants_the_same_shares_it },
    { "what-nobody-wants-is-stopped", test_what_nobody_wants_is_stopped },
    { "each-source-is-asked-once", test_each_source_is_asked_once },
    { "only-what-is-missing-is-asked-elsewhere", test_only_what_is_missing_is_asked_elsewhere },
    { "what-stands-still-is-given-up", test_what_stands_still_is_given_up },
    { "what-moves-is-never-given-up", test_what_moves_is_never_given_up },
    { "a-trickle-is-passed-over", test_a_trickle_is_passed_over },
    { "among-tricklers-the-best-stays", test_among_tricklers_the_best_stays },
    { "another-length-is-another-object", test_another_length_is_another_object },
    { "movement-is-told", test_movement_is_told },
  };

  g_test_init (&argc, &argv, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *path = g_strconcat ("/fetch-plan/", cases[i].name, NULL);
      g_test_add (path, Fixture, NULL, set_up, cases[i].func, tear_down);
    }
  return g_test_run ();
}
