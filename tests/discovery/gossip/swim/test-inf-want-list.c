#include "discovery/gossip/swim/inf-want-list.h"

#define SECOND_US G_USEC_PER_SEC

typedef struct
{
  InfWantList *wants;
  GArray *items;
  guint64 source;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->wants = inf_want_list_new ();
  fixture->items = g_array_new (FALSE, FALSE, sizeof (guint64));
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_want_list_free (fixture->wants);
  g_array_unref (fixture->items);
}

static gboolean
take (Fixture *fixture, gint64 now_us)
{
  return inf_want_list_take (fixture->wants, now_us, 32, &fixture->source, fixture->items);
}

static void
test_requests_are_batched (Fixture *fixture, gconstpointer data)
{
  for (guint64 i = 0; i < 20; i++)
    inf_want_list_add (fixture->wants, i, i % 2, 0);
  g_assert_true (take (fixture, 0));
  g_assert_cmpuint (fixture->source, ==, 0);
  g_assert_cmpuint (fixture->items->len, ==, 10);
  g_assert_true (take (fixture, 0));
  g_assert_cmpuint (fixture->source, ==, 1);
  g_assert_cmpuint (fixture->items->len, ==, 10);
  g_assert_false (take (fixture, 0));
}

static void
test_outstanding_requests_are_limited (Fixture *fixture, gconstpointer data)
{
  guint n_asked = 0;

  for (guint64 i = 0; i < 1000; i++)
    inf_want_list_add (fixture->wants, i, 7, 0);
  while (take (fixture, 0))
    n_asked += fixture->items->len;
  g_assert_cmpuint (n_asked, ==, 64);
  inf_want_list_remove (fixture->wants, 0);
  g_assert_true (take (fixture, 0));
  g_assert_cmpuint (fixture->items->len, ==, 1);
  g_assert_cmpuint (inf_want_list_get_size (fixture->wants), ==, 999);
}

static void
test_requests_are_retried_then_dropped (Fixture *fixture, gconstpointer data)
{
  guint n_asked = 0;
  gint64 now_us = 0;

  inf_want_list_add (fixture->wants, 1, 7, 0);
  while (inf_want_list_get_size (fixture->wants) > 0)
    {
      while (take (fixture, now_us))
        n_asked++;
      gint64 deadline_us = inf_want_list_get_deadline_us (fixture->wants);
      g_assert_true (inf_want_list_get_size (fixture->wants) == 0 || deadline_us > now_us);
      now_us = deadline_us;
    }
  g_assert_cmpuint (n_asked, ==, 5);
  g_assert_cmpint (inf_want_list_get_deadline_us (fixture->wants), ==, G_MAXINT64);
}

static void
test_slow_source_is_replaced (Fixture *fixture, gconstpointer data)
{
  inf_want_list_add (fixture->wants, 1, 7, 0);
  g_assert_true (take (fixture, 0));
  inf_want_list_add (fixture->wants, 1, 8, SECOND_US / 20);
  g_assert_false (take (fixture, SECOND_US / 20));
  inf_want_list_add (fixture->wants, 1, 9, SECOND_US / 5);
  g_assert_true (take (fixture, SECOND_US / 5));
  g_assert_cmpuint (fixture->source, ==, 9);
}

#define ADD(path, func) g_test_add (path, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("/want-list/requests-are-batched", test_requests_are_batched);
  ADD ("/want-list/outstanding-requests-are-limited", test_outstanding_requests_are_limited);
  ADD ("/want-list/requests-are-retried-then-dropped", test_requests_are_retried_then_dropped);
  ADD ("/want-list/slow-source-is-replaced", test_slow_source_is_replaced);
  return g_test_run ();
}
