#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Jobs on the web, through hosts whose owners allow it: elm doesn't, ash does; fir is the internet.
 * Every machine has a web server, which only the internet's may be asked. */

#define NOT_ENOUGH 125
#define ANSWERED "\"status\": 200,"
#define REFUSED "\"error\": \"the proxy says: it is no address of the internet\""

/* As web-server.py has it */
#define N_BEFORE_THE_GATE 20
#define N_GATED 100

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
expect (const char *url, const char *text)
{
  fetch (url);
  expect_in_output (text);
}

static void
test_by_who_allows_it (void)
{
  expect ("http://example.org/hello", ANSWERED);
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
                             "https://loopback.test/hello "
                             "http://example.org/elsewhere/http://loopback.test/hello";

  fetch (urls);
  g_autofree char *output = grid_read (grid, "oak", "out/fetch.jsonl");
  g_auto (GStrv) lines = g_strsplit (g_strchomp (output), "\n", -1);
  g_assert_cmpuint (g_strv_length (lines), ==, 6);
  for (guint i = 0; lines[i]; i++)
    if (!strstr (lines[i], REFUSED))
      g_error ("not refused: %s", lines[i]);
}

/* A campus has public addresses inside. */
static void
test_never_a_public_address_inside (void)
{
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "ash", "ip route add 93.184.216.0/24 via 10.99.0.4", NULL), ==, 0);
  expect ("http://example.org/hello", "it is in a network of this machine's own");
  g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", "ip route delete 93.184.216.0/24", NULL), ==,
                   0);
  expect ("http://example.org/hello", ANSWERED);
}

static void
test_where_the_owner_allows_it (void)
{
  grid_must (grid, "ash", "host", "set", "--internet-inside=elm-by-another-name.test", NULL);
  expect ("http://elm-by-another-name.test/hello", ANSWERED);
  expect ("http://loopback.test/hello", REFUSED);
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
      = grid_submit (grid, "oak", "taskfetch", "--ignore-robots", "http://example.org/stall", NULL);

  grid_poll (is_in_log, (gpointer) "[internet] example.org:80\n", GRID_TIMEOUT_MS,
             "whom the job asks in the log");
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_await_state (grid, "oak", job, "cancelled");
  g_autofree char *log = NULL;
  lab_fixture_sh (grid->lab, "ash", "cat $INFINITY_HOME/daemon.log", &log);
  g_assert_nonnull (strstr (log, "job of oak: [internet] example.org:80"));
}

/* The proxy neither hides what a server does wrong, nor suffers from it. */
static void
test_odd_servers (void)
{
  static const char *const errors[][2] = {
    { "reset", "[Rr]eset" },
    { "short", "end of response|transfer closed" },
    { "loop/x", "it redirects more than 10 times" },
    { "zeros/10737418240", "its body is longer than" },
    { "bomb/1", "its body is longer than" },
  };
  g_autoptr (GString) urls = g_string_new ("http://example.org/long");

  for (guint i = 0; i < G_N_ELEMENTS (errors); i++)
    g_string_append_printf (urls, " http://example.org/%s", errors[i][0]);
  grid_must (grid, "oak", "run", "--wait", "--force", "--to", "/tmp/out", "taskfetch", "--retries",
             "0", "--max-size", "5000000", urls->str, NULL);
  expect_in_output ("/long\", \"status\": 200, \"bytes\": 4,");
  g_autofree char *lines = grid_read (grid, "oak", "out/fetch.jsonl");
  for (guint i = 0; i < G_N_ELEMENTS (errors); i++)
    {
      g_autofree char *pattern
          = g_strdup_printf ("/%s\", \"error\": \"[^\"]*(%s)", errors[i][0], errors[i][1]);
      if (!g_regex_match_simple (pattern, lines, 0, 0))
        g_error ("no %s in: %s", pattern, lines);
    }
}

static void
test_a_server_stalls (void)
{
  grid_must (grid, "oak", "run", "--wait", "--force", "--to", "/tmp/out", "taskfetch",
             "--ignore-robots", "--retries", "0", "--timeout", "1", "http://example.org/stall",
             NULL);
  expect_in_output ("/stall\", \"error\": ");
}

static gboolean
is_done (gpointer job)
{
  g_autoptr (JsonNode) told = grid_job (grid, "oak", job);

  g_assert_cmpstr (grid_text (told, "state"), !=, "failed");
  return g_str_equal (grid_text (told, "state"), "done");
}

/* With far less memory than that */
static void
test_ten_gibibytes (void)
{
  grid_must (grid, "ash", "host", "set", "--internet-rate=0", "--internet-volume=0", NULL);
  g_autofree char *job
      = grid_submit (grid, "oak", "--memory", "512M", "--force", "--to", "/tmp/out", "taskfetch",
                     "--max-size", "20000000000", "http://example.org/zeros/10737418240", NULL);

  grid_poll (is_done, job, 15 * GRID_TIMEOUT_MS, "all of it is fetched");
  expect_in_output ("\"bytes\": 10737418240, \"sha256\": "
                    "\"732377e7f4a2abdc13ddfa1eb4c9c497fd2a2b294674d056cf51581b47dd586d\"");
}

static guint
ask_gate (const char *what)
{
  g_autofree char *script = g_strconcat ("curl -sSf http://127.0.0.1/", what, NULL);
  g_autofree char *out = NULL;

  g_assert_cmpint (lab_fixture_sh (grid->lab, "fir", script, &out), ==, 0);
  return (guint)g_ascii_strtoull (out, NULL, 10);
}

static gboolean
are_both_held (gpointer unused)
{
  return ask_gate ("count") == 2 * (N_BEFORE_THE_GATE + 1);
}

static guint
count_lines (const char *path)
{
  g_autofree char *text = grid_read (grid, "oak", path);

  g_assert_nonnull (text);
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
  return g_strv_length (lines) - 1;
}

/* The one with rank 0, which hands the list out. It stays dead, so this comes last. */
static void
test_a_host_dies_in_mid_list (void)
{
  g_autoptr (GString) urls = g_string_new (NULL);

  for (guint i = 0; i < N_GATED; i++)
    g_string_append_printf (urls, "http://example.org/gate/%u\n", i);
  grid_write (grid, "oak", "urls", urls->str);
  grid_must (grid, "elm", "host", "set", "--internet=yes", NULL);
  grid_must (grid, "oak", "host", "set", "--internet=yes", NULL);
  g_autofree char *job
      = grid_submit (grid, "oak", "--nodes", "2", "--to", "/tmp/rest", "taskfetch", "-i",
                     "/tmp/urls", "--bodies", "--concurrency", "1", "--timeout", "600", NULL);
  grid_poll (are_both_held, NULL, GRID_TIMEOUT_MS, "both ranks are in the middle of the list");
  ask_gate ("open");
  grid_set_hosting (grid, "oak", TRUE);
  g_autoptr (JsonNode) running = grid_job (grid, "oak", job);
  JsonArray *hosts = json_object_get_array_member (json_node_get_object (running), "hosts");
  g_assert_true (inf_lab_kill (grid->lab, json_array_get_string_element (hosts, 0), NULL));
  grid_poll (is_done, job, 2 * GRID_TIMEOUT_MS, "the next attempt is done");

  g_assert_cmpuint (count_lines ("rest/fetch.jsonl"), ==, N_GATED);
  g_assert_cmpuint (ask_gate ("count"), ==, N_GATED - N_BEFORE_THE_GATE);
  g_autofree char *before = grid_read (grid, "oak", "rest/fetch-1.warc.gz");
  g_autofree char *after = grid_read (grid, "oak", "rest/fetch-1-after-20.warc.gz");
  g_assert_true (before && after);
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
      g_autofree char *command = g_strdup_printf ("/usr/bin/python3 -B '%s'", WEB_SERVER);
      if (lab_fixture_sh (grid->lab, grid_host (grid, i), command, &out) != 0)
        g_error ("no web server: %s", out);
    }
  grid_set_hosting (grid, "oak", FALSE);
  grid_must (grid, "ash", "host", "set", "--internet=yes", NULL);
  g_test_add_func ("/internet/by-who-allows-it", test_by_who_allows_it);
  g_test_add_func ("/internet/never-inside", test_never_inside);
  g_test_add_func ("/internet/never-a-public-address-inside", test_never_a_public_address_inside);
  g_test_add_func ("/internet/where-the-owner-allows-it", test_where_the_owner_allows_it);
  g_test_add_func ("/internet/some-names", test_some_names);
  g_test_add_func ("/internet/the-owner-sees-whom-it-asks", test_the_owner_sees_whom_it_asks);
  g_test_add_func ("/internet/odd-servers", test_odd_servers);
  g_test_add_func ("/internet/a-server-stalls", test_a_server_stalls);
  if (g_test_slow ())
    g_test_add_func ("/internet/ten-gibibytes", test_ten_gibibytes);
  g_test_add_func ("/internet/a-host-dies", test_a_host_dies_in_mid_list);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
