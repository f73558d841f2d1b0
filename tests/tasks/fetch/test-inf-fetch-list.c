#include "tasks/fetch/inf-fetch-list.h"

#include <glib.h>

typedef struct
{
  InfFetchList list;
  GPtrArray *texts;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->texts = g_ptr_array_new_with_free_func (g_free);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_fetch_list_clear (&fixture->list);
  g_ptr_array_unref (fixture->texts);
}

static void
add (Fixture *fixture, const char *host, int n)
{
  for (int i = 0; i < n; i++)
    {
      char *url = g_strdup_printf ("http://%s/%d", host, i);

      g_ptr_array_add (fixture->texts, url);
      inf_fetch_list_add (&fixture->list, url, strlen (url));
    }
}

static gboolean
is_next (Fixture *fixture, int rank, const char *expected)
{
  const InfFetchUrl *url = inf_fetch_list_take (&fixture->list, rank);

  return url ? strlen (expected) == url->length && memcmp (url->text, expected, url->length) == 0
             : *expected == '\0';
}

static void
test_lines (Fixture *fixture, gconstpointer data)
{
  const char *text = "# a list\n\n http://a/ \r\nnothing\nHTTPS://b:81/?c#d\nhttp://a/\n"
                     "http://[::1]/";

  inf_fetch_list_add_lines (&fixture->list, text, strlen (text));
  g_assert_cmpuint (fixture->list.n_urls, ==, 4);
  g_assert_true (fixture->list.urls[1].is_malformed);
  inf_fetch_list_partition (&fixture->list, 1, FALSE, 1);
  g_assert_cmpuint (fixture->list.n_waiting, ==, 3);
}

static void
test_same_server (Fixture *fixture, gconstpointer data)
{
  g_assert_true (inf_fetch_url_is_same_server ("http://a/x", "HTTP://A:80/y"));
  g_assert_true (inf_fetch_url_is_same_server ("http://a/", "https://a/"));
  g_assert_false (inf_fetch_url_is_same_server ("https://a/", "http://a/"));
  g_assert_false (inf_fetch_url_is_same_server ("https://a:8443/", "http://a:8443/"));
  g_assert_false (inf_fetch_url_is_same_server ("http://a/", "http://a:81/"));
  g_assert_false (inf_fetch_url_is_same_server ("http://a/", "http://a@b/"));
  g_assert_false (inf_fetch_url_is_same_server ("http://a/", "http://b.a/"));
}

static void
test_urls (Fixture *fixture, gconstpointer data)
{
  const char *good[]
      = { "http://a", "https://a.b/c?d=e&f#g", "http://u:p@a:1/", "http://\xc3\xa4/" };
  const char *bad[]
      = { "",         "a",           "http:",         "http://",     "http:///a",
          "ftp://a/", "http://a b/", "http://a/\x01", "http://a:b/", "javascript:alert(1)",
          "//a/" };
  g_autofree char *longest = g_strnfill (INF_FETCH_MAX_URL_BYTES + 1, 'a');

  memcpy (longest, "http://a/", 9);
  for (guint i = 0; i < G_N_ELEMENTS (good); i++)
    g_assert_true (inf_fetch_is_url (good[i], strlen (good[i])));
  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    g_assert_false (inf_fetch_is_url (bad[i], strlen (bad[i])));
  g_assert_true (inf_fetch_is_url (longest, INF_FETCH_MAX_URL_BYTES));
  g_assert_false (inf_fetch_is_url (longest, INF_FETCH_MAX_URL_BYTES + 1));
}

/* The per-host limit applies across ranks, and ignores the user name, port and case. */
static void
test_per_host_limit (Fixture *fixture, gconstpointer data)
{
  const InfFetchUrl *url;

  add (fixture, "a", 2);
  add (fixture, "me@A:81", 2);
  inf_fetch_list_partition (&fixture->list, 3, FALSE, 3);
  g_assert_true (is_next (fixture, 0, "http://a/0"));
  url = inf_fetch_list_take (&fixture->list, 1);
  g_assert_nonnull (url);
  g_assert_true (is_next (fixture, 2, "http://me@A:81/0"));
  g_assert_true (is_next (fixture, 0, ""));
  inf_fetch_list_release (&fixture->list, url->site);
  g_assert_true (is_next (fixture, 2, "http://me@A:81/1"));
  g_assert_cmpuint (fixture->list.n_waiting, ==, 0);
}

/* A rank stays with its host, and takes over another rank's host only when it is idle. */
static void
test_a_host_stays_with_its_rank (Fixture *fixture, gconstpointer data)
{
  add (fixture, "a", 3);
  add (fixture, "b", 3);
  inf_fetch_list_partition (&fixture->list, 2, FALSE, 10);
  g_assert_true (is_next (fixture, 0, "http://a/0"));
  g_assert_true (is_next (fixture, 1, "http://b/0"));
  g_assert_true (is_next (fixture, 0, "http://a/1"));
  g_assert_true (is_next (fixture, 0, "http://a/2"));
  g_assert_true (is_next (fixture, 1, "http://b/1"));
  g_assert_true (is_next (fixture, 0, "http://b/2"));
  g_assert_true (is_next (fixture, 1, ""));
}

static void
test_static_parts_are_equal (Fixture *fixture, gconstpointer data)
{
  add (fixture, "a", 10);
  g_assert_true (inf_fetch_list_set_done (&fixture->list, "http://a/0", 10));
  g_assert_false (inf_fetch_list_set_done (&fixture->list, "http://a/0", 10));
  g_assert_false (inf_fetch_list_set_done (&fixture->list, "http://a/x", 10));
  inf_fetch_list_partition (&fixture->list, 3, TRUE, 4);
  for (int rank = 0; rank < 3; rank++)
    {
      int n = 0;

      for (const InfFetchUrl *url; (url = inf_fetch_list_take (&fixture->list, rank)); n++)
        inf_fetch_list_release (&fixture->list, url->site);
      g_assert_cmpint (n, ==, 3);
    }
}

/* With random requests, every URL is assigned exactly once and the limits always hold. */
static void
test_random_runs (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GRand) random = g_rand_new_with_seed (7);
  const InfFetchUrl *out[64];
  guint n_out = 0, n_taken = 0, n_released = 0;

  for (int i = 0; i < 20; i++)
    {
      g_autofree char *host = g_strdup_printf ("h%d", i);
      add (fixture, host, i * i);
    }
  inf_fetch_list_partition (&fixture->list, 5, FALSE, 3);
  while (n_released < fixture->list.n_urls)
    {
      const InfFetchUrl *url = NULL;

      if (n_out < G_N_ELEMENTS (out) && g_rand_boolean (random))
        url = inf_fetch_list_take (&fixture->list, g_rand_int_range (random, 0, 5));
      if (url)
        {
          g_assert_cmpuint (fixture->list.sites[url->site].n_out, <=, 3);
          out[n_out++] = url;
          n_taken++;
        }
      else if (n_out > 0)
        {
          guint i = (guint)g_rand_int_range (random, 0, (gint32)n_out);

          inf_fetch_list_release (&fixture->list, out[i]->site);
          out[i] = out[--n_out];
          n_released++;
        }
      else
        g_assert_cmpuint (fixture->list.n_waiting, >, 0);
    }
  g_assert_cmpuint (n_taken, ==, fixture->list.n_urls);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(name, test) g_test_add ("/fetch-list/" name, Fixture, NULL, set_up, test, tear_down)
  ADD ("lines", test_lines);
  ADD ("same-server", test_same_server);
  ADD ("urls", test_urls);
  ADD ("per-host-limit", test_per_host_limit);
  ADD ("a-host-stays-with-its-rank", test_a_host_stays_with_its_rank);
  ADD ("static-parts-are-equal", test_static_parts_are_equal);
  ADD ("random-runs", test_random_runs);
#undef ADD
  return g_test_run ();
}
