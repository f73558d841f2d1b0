#include "tests/system/grid-checks.h"

#include <string.h>

/* Jobs on the web, through hosts whose owners allow it: elm doesn't, ash does; fir is the internet.
 * Every machine has a web server, which only the internet's may be asked. */

#define NOT_ENOUGH 125

static Grid *grid;

static void
expect_in_output (const char *text)
{
  g_autofree char *lines = grid_read (grid, "oak", "out/fetch.jsonl");

  if (!strstr (lines, text))
    g_error ("no %s in: %s", text, lines);
}

/* It waits, for oak may not have heard yet what ash allows. */
static void
fetch (const char *urls)
{
  grid_must (grid, "oak", "run", "--wait", "--force", "--to", "/tmp/out", "taskfetch",
             "--ignore-robots", "--retries", "0", urls, NULL);
}

static void
expect (const char *url, const char *status)
{
  g_autofree char *expected = g_strdup_printf ("\"status\": %s,", status);

  fetch (url);
  expect_in_output (expected);
}

static void
test_by_who_allows_it (void)
{
  expect ("http://example.org/hello", "200");
  expect_in_output ("\"ash\"");
  grid_refused (grid, NOT_ENOUGH, "elm: gives jobs no way to the internet", "oak", "run", "--nodes",
                "2", "taskfetch", "http://example.org/hello", NULL);
}

/* Whatever it is called, and whoever leads there. */
static void
test_never_inside (void)
{
  static const char urls[] = "http://elm-by-another-name.test/hello http://loopback.test/hello "
                             "http://router.test/hello http://10.99.0.3/hello "
                             "http://example.org/to?http://loopback.test/hello";

  fetch (urls);
  g_autofree char *output = grid_read (grid, "oak", "out/fetch.jsonl");
  g_auto (GStrv) lines = g_strsplit (g_strchomp (output), "\n", -1);
  g_assert_cmpuint (g_strv_length (lines), ==, 5);
  for (guint i = 0; lines[i]; i++)
    if (!strstr (lines[i], "\"status\": 403,"))
      g_error ("not refused: %s", lines[i]);
}

static void
test_where_the_owner_allows_it (void)
{
  grid_must (grid, "ash", "host", "set", "--internet-inside=elm-by-another-name.test", NULL);
  expect ("http://elm-by-another-name.test/hello", "200");
  expect ("http://loopback.test/hello", "403");
  grid_must (grid, "ash", "host", "set", "--internet-inside=", NULL);
}

static void
test_some_names (void)
{
  grid_must (grid, "ash", "host", "set", "--internet=example.org", NULL);
  grid_refused (grid, NOT_ENOUGH, "ash: ", "oak", "run", "--reach=example.net", "taskfetch",
                "http://example.org/hello", NULL);
  grid_must (grid, "oak", "run", "--reach=example.org", "--force", "--to", "/tmp/out", "taskfetch",
             "--ignore-robots", "http://example.org/hello", NULL);
  expect_in_output ("\"status\": 200,");
  grid_must (grid, "ash", "host", "set", "--internet=yes", NULL);
}

static gboolean
is_in_log (gpointer data)
{
  g_autoptr (GridResult) leases = grid_call (grid, "ash", "host", "leases", "--quiet", NULL);
  g_autoptr (GridResult) log
      = grid_call (grid, "ash", "host", "log", g_strstrip (leases->out), NULL);

  return strstr (log->out, data) != NULL;
}

static void
test_the_owner_sees_whom_it_asks (void)
{
  g_autofree char *job
      = grid_submit (grid, "oak", "taskfetch", "--ignore-robots", "http://example.org/never", NULL);

  grid_poll (is_in_log, (gpointer) "[internet] example.org:80\n", GRID_TIMEOUT_MS,
             "whom the job asks in the log");
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_await_state (grid, "oak", job, "cancelled");
}

static void
add_tests (void)
{
  static const char *const outside[]
      = { "example.org=93.184.216.34", "elm-by-another-name.test=10.99.0.2",
          "loopback.test=127.0.0.1", "router.test=10.99.0.4", NULL };

  grid = grid_start_with_internet (3, outside);
  for (guint i = 1; i <= 4; i++)
    {
      g_autofree char *out = NULL;
      g_autofree char *command = g_strdup_printf ("/usr/bin/python3 '%s'", WEB_SERVER);
      if (lab_fixture_sh (grid->lab, grid_host (grid, i), command, &out) != 0)
        g_error ("no web server: %s", out);
    }
  grid_set_hosting (grid, "oak", FALSE);
  grid_must (grid, "ash", "host", "set", "--internet=yes", NULL);
  g_test_add_func ("/internet/by-who-allows-it", test_by_who_allows_it);
  g_test_add_func ("/internet/never-inside", test_never_inside);
  g_test_add_func ("/internet/where-the-owner-allows-it", test_where_the_owner_allows_it);
  g_test_add_func ("/internet/some-names", test_some_names);
  g_test_add_func ("/internet/the-owner-sees-whom-it-asks", test_the_owner_sees_whom_it_asks);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
