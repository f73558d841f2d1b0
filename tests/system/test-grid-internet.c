#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Internet access for jobs. ash allows it, elm does not, and fir plays the internet. Every
 * machine runs a web server, but jobs may only reach the one on fir. */

#define JOB_REFUSED 125
#define NOTHING_FETCHED 69
#define SUCCEEDED "\"status\": 200,"
#define REFUSED "\"error\": \"proxy error: the address is not public; "

/* Must match web-server.py. */
#define N_BEFORE_GATE 20
#define N_GATED 100

static Grid *grid;

static void
expect_in_output (const char *text)
{
  g_autofree char *lines = grid_read (grid, "oak", "out/fetch.jsonl");

  if (!strstr (lines, text))
    g_error ("no %s in: %s", text, lines);
}

/* Uses --wait, because oak may not have received ash's current policy yet. */
static void
fetch (const char *urls)
{
  g_autoptr (GridResult) result
      = grid_call (grid, "oak", "run", "--wait", "--force", "--to", "/tmp/out", "taskfetch",
                   "--ignore-robots", "--retries", "0", urls, NULL);
  g_autofree char *lines = grid_read (grid, "oak", "out/fetch.jsonl");

  if (!lines || result->status != (strstr (lines, SUCCEEDED) ? 0 : NOTHING_FETCHED))
    g_error ("exit status %d: %s", result->status, result->err);
}

static void
expect (const char *url, const char *text)
{
  fetch (url);
  expect_in_output (text);
}

static void
test_only_on_hosts_that_allow_it (void)
{
  expect ("http://example.org/hello", SUCCEEDED);
  expect_in_output ("\"ash\"");
  grid_refused (grid, JOB_REFUSED, "elm: does not allow internet access", "oak", "run", "--nodes",
                "2", "taskfetch", "http://example.org/hello", NULL);
}

/* Private addresses are refused, whether they are reached directly, by name or by a redirect. */
static void
test_private_addresses_are_refused (void)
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

/* A campus network can use public addresses internally. */
static void
test_local_public_address_is_refused (void)
{
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "ash", "ip route add 93.184.216.0/24 via 10.99.0.4", NULL), ==, 0);
  expect ("http://example.org/hello", "on a local network");
  g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", "ip route delete 93.184.216.0/24", NULL), ==,
                   0);
  expect ("http://example.org/hello", SUCCEEDED);
}

static void
test_allowed_local_host (void)
{
  grid_must (grid, "ash", "host", "set", "--internet-inside=elm-by-another-name.test", NULL);
  expect ("http://elm-by-another-name.test/hello", SUCCEEDED);
  expect ("http://loopback.test/hello", REFUSED);
  grid_must (grid, "ash", "host", "set", "--internet-inside=", NULL);
}

static void
test_domain_allowlist (void)
{
  grid_must (grid, "ash", "host", "set", "--internet=example.org", NULL);
  grid_refused (grid, JOB_REFUSED, "ash: ", "oak", "run", "--internet=example.net", "taskfetch",
                "http://example.org/hello", NULL);
  grid_must (grid, "oak", "run", "--internet=example.org", "--force", "--to", "/tmp/out",
             "taskfetch", "--ignore-robots", "http://example.org/hello", NULL);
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
test_destinations_are_logged (void)
{
  g_autofree char *job
      = grid_submit (grid, "oak", "taskfetch", "--ignore-robots", "http://example.org/stall", NULL);

  grid_poll (is_in_log, (gpointer) "[internet] example.org:80\n", GRID_TIMEOUT_MS,
             "the log lists the job's destination");
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_await_state (grid, "oak", job, "cancelled");
  g_autofree char *log = NULL;
  lab_fixture_sh (grid->lab, "ash", "cat $INFINITY_HOME/daemon.log", &log);
  g_assert_nonnull (strstr (log, "job from oak: [internet] example.org:80"));
}

/* The proxy passes on a server's misbehavior and is not harmed by it. */
static void
test_misbehaving_servers (void)
{
  static const char *const errors[][2] = {
    { "reset", "[Rr]eset" },
    { "short", "end of response|transfer closed" },
    { "loop/x", "more than 10 redirects" },
    { "zeros/10737418240", "the response body is larger than" },
    { "bomb/1", "the response body is larger than" },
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
  grid_refused (grid, NOTHING_FETCHED, "no URL was fetched", "oak", "run", "--wait", "--force",
                "--to", "/tmp/out", "taskfetch", "--ignore-robots", "--retries", "0", "--timeout",
                "1", "http://example.org/stall", NULL);
  expect_in_output ("/stall\", \"error\": ");
}

static gboolean
is_done (gpointer job)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  g_assert_cmpstr (grid_text (shown, "state"), !=, "failed");
  return g_str_equal (grid_text (shown, "state"), "done");
}

/* Downloads 10 GiB with a memory limit of 512 MiB. */
static void
test_ten_gibibytes (void)
{
  grid_must (grid, "ash", "host", "set", "--internet-rate=0", "--internet-volume=0", NULL);
  g_autofree char *job
      = grid_submit (grid, "oak", "--memory", "512M", "--force", "--to", "/tmp/out", "taskfetch",
                     "--max-size", "20000000000", "http://example.org/zeros/10737418240", NULL);

  grid_poll (is_done, job, 15 * GRID_TIMEOUT_MS, "the download is complete");
  expect_in_output ("\"bytes\": 10737418240, \"sha256\": "
                    "\"732377e7f4a2abdc13ddfa1eb4c9c497fd2a2b294674d056cf51581b47dd586d\"");
}

static guint
request_gate (const char *endpoint)
{
  g_autofree char *script = g_strconcat ("curl -sSf http://127.0.0.1/", endpoint, NULL);
  g_autofree char *out = NULL;

  g_assert_cmpint (lab_fixture_sh (grid->lab, "fir", script, &out), ==, 0);
  return (guint)g_ascii_strtoull (out, NULL, 10);
}

static gboolean
are_both_held (gpointer unused)
{
  return request_gate ("count") == 2 * (N_BEFORE_GATE + 1);
}

static guint
count_lines (const char *path)
{
  g_autofree char *text = grid_read (grid, "oak", path);

  g_assert_nonnull (text);
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
  return g_strv_length (lines) - 1;
}

/* Kills the host of rank 0, which distributes the list. The host stays dead, so this test runs
 * last. */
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
                     "/tmp/urls", "--concurrency", "1", "--timeout", "600", NULL);
  grid_poll (are_both_held, NULL, GRID_TIMEOUT_MS, "both ranks are in the middle of the list");
  request_gate ("open");
  grid_set_hosting (grid, "oak", TRUE);
  g_autoptr (JsonNode) running = grid_job (grid, "oak", job);
  JsonArray *hosts = json_object_get_array_member (json_node_get_object (running), "hosts");
  g_assert_true (inf_lab_request_host (grid->lab, "kill", json_array_get_string_element (hosts, 0),
                                       NULL, 0, NULL));
  grid_poll (is_done, job, 2 * GRID_TIMEOUT_MS, "the next attempt is done");

  g_assert_cmpuint (count_lines ("rest/fetch.jsonl"), ==, N_GATED);
  g_assert_cmpuint (request_gate ("count"), ==, N_GATED - N_BEFORE_GATE);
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
  g_test_add_func ("/internet/only-on-hosts-that-allow-it", test_only_on_hosts_that_allow_it);
  g_test_add_func ("/internet/private-addresses-are-refused", test_private_addresses_are_refused);
  g_test_add_func ("/internet/local-public-address-is-refused",
                   test_local_public_address_is_refused);
  g_test_add_func ("/internet/allowed-local-host", test_allowed_local_host);
  g_test_add_func ("/internet/domain-allowlist", test_domain_allowlist);
  g_test_add_func ("/internet/destinations-are-logged", test_destinations_are_logged);
  g_test_add_func ("/internet/misbehaving-servers", test_misbehaving_servers);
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
