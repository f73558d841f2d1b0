#include "tests/system/fixture/grid-checks.h"

#include <stdio.h>
#include <string.h>

/* The distributed hash table from a user's point of view. See test-dht-faults.py for failures. */

#define N_RACES 8

static void
assert_value (Grid *grid, const char *host, const char *key, const char *value)
{
  g_autoptr (GridResult) result = grid_call (grid, host, "get", key, NULL);

  g_assert_cmpstr (result->err, ==, "");
  g_assert_cmpstr (result->out, ==, value);
}

static void
test_consistency (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "put", "user/a", "1", NULL);
  assert_value (grid, "elm", "user/a", "1");
  grid_must (grid, "elm", "put", "user/a", "2", NULL);
  assert_value (grid, "ash", "user/a", "2");
  grid_must (grid, "ash", "del", "user/a", NULL);
  grid_refused (grid, 1, "key 'user/a' not found", "oak", "get", "user/a", NULL);
  grid_refused (grid, 1, "'user/a' not found", "oak", "del", "user/a", NULL);
}

static void
test_limits (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *large = g_strnfill (64 * 1024 + 1, 'x');

  grid_write (grid, "oak", "large", large);
  grid_refused (grid, 1, "infinity files add", "oak", "put", "user/a", "--file", "/tmp/large",
                NULL);
  large[64 * 1024] = '\0';
  grid_write (grid, "oak", "large", large);
  grid_must (grid, "oak", "put", "user/a", "--file", "/tmp/large", NULL);
  assert_value (grid, "elm", "user/a", large);

  grid_refused (grid, 1, "reserved for Infinity", "oak", "put", "account/a", "1", NULL);
  grid_refused (grid, 1, "belongs to another node", "oak", "put", "peer/elm/a", "1", NULL);
  grid_refused (grid, 1, "only the job's submitter", "oak", "put", "job/a/b", "1", NULL);
  grid_refused (grid, 1, "invalid key", "oak", "put", "a\tb", "1", NULL);
  grid_must (grid, "oak", "put", "abc", "def", NULL);
  assert_value (grid, "elm", "abc", "def");
}

static gboolean
has_expired (gpointer data)
{
  g_autoptr (GridResult) result = grid_call (data, "elm", "get", "user/a", NULL);

  return result->status == 1 && strstr (result->err, "key 'user/a' not found");
}

static void
test_a_key_expires (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "put", "--ttl", "2s", "user/a", "1", NULL);
  assert_value (grid, "elm", "user/a", "1");
  grid_poll (has_expired, grid, GRID_TIMEOUT_MS, "the key is gone");
}

static const char *awaited;

static gboolean
has_watched (gpointer grid)
{
  g_autofree char *lines = grid_read (grid, "elm", "watch.out");

  return g_strcmp0 (lines, awaited) == 0;
}

static void
test_a_watcher_gets_a_line_for_each_change (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autoptr (InfLabProcess) watcher
      = grid_spawn (grid, "elm", "watch", "dht", "watch", "user/a", NULL);

  grid_must (grid, "oak", "put", "user/a", "1", NULL);
  awaited = "1\n";
  grid_poll (has_watched, grid, GRID_TIMEOUT_MS, "the first value");
  grid_must (grid, "ash", "put", "user/a", "2", NULL);
  awaited = "1\n2\n";
  grid_poll (has_watched, grid, GRID_TIMEOUT_MS, "the second value");

  g_autoptr (JsonNode) replicas = grid_json (grid, "elm", "dht", "stats", "user/a", NULL);
  g_assert_cmpuint (json_array_get_length (json_node_get_array (replicas)), ==, 3);
}

/* Both writers require that the key does not exist yet. */
static void
test_one_of_two_writers_wins (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  for (guint i = 0; i < N_RACES; i++)
    {
      g_autofree char *key = g_strdup_printf ("user/%u", i);
      g_autoptr (InfLabProcess) elm
          = grid_spawn (grid, "elm", "put", "put", "--if-version", "0", key, "elm", NULL);
      g_autoptr (InfLabProcess) ash
          = grid_spawn (grid, "ash", "put", "put", "--if-version", "0", key, "ash", NULL);
      int elm_status = grid_await_exit (elm), ash_status = grid_await_exit (ash);
      g_assert_cmpint (elm_status + ash_status, ==, 1);
      assert_value (grid, "oak", key, elm_status == 0 ? "elm" : "ash");
    }
}

/* Two ranks race to create one key, using curl as a third-party program would. */
static void
test_ranks_use_the_dht (void)
{
  static const char script[]
      = "ask () { curl -s -H 'Accept: application/octet-stream' \"$@\"; }\n"
        "put () { ask -o /dev/null -w '%{http_code}\\n' -X PUT -d $INFINITY_HOST "
        "-H 'Content-Type: application/octet-stream' \"$@\"; }\n"
        "own=$INFINITY_DHT/job/$INFINITY_JOB\n"
        "echo $(ask $INFINITY_DHT/user/step) $(put $INFINITY_DHT/user/step) "
        "$(ask -o /dev/null -w '%{http_code}' ${INFINITY_DHT%dht}jobs) "
        "$(put -H 'If-None-Match: *' $own/first) $INFINITY_HOST $INFINITY_JOB\n";
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "put", "user/step", "0.05", NULL);
  g_autoptr (GridResult) result = grid_call (grid, "oak", "run", "--quiet", "--host", "elm,ash",
                                             "/bin/sh", "-c", script, NULL);
  const char *won = strstr (result->out, "0.05 403 404 200 ");
  char winner[4], id[32];
  g_assert_cmpstr (result->err, ==, "");
  g_assert_nonnull (won);
  g_assert_nonnull (strstr (result->out, "0.05 403 404 412 "));
  g_assert_cmpint (sscanf (won, "%*s %*s %*s %*s %3s %31s", winner, id), ==, 2);

  g_autofree char *key = g_strdup_printf ("job/%s/first", id);
  assert_value (grid, "ash", key, winner);
  grid_refused (grid, 1, "only the job's submitter", "oak", "put", key, "late", NULL);
  grid_must (grid, "oak", "del", key, NULL);
}

/* The rank starts more long polls than a link allows calls, and exits before the key changes. */
static void
test_hostile_ranks (void)
{
  static const char script[]
      = "ask () { exec 3<>/dev/tcp/10.77.0.1/7849; printf \"$1\\r\\n\\r\\n\" >&3; }\n"
        "version='HTTP/1.1\\r\\nHost: 10.77.0.1'\n"
        "ask 'GET /api/dht/user/a HTTP/1.0'; head -c 12 <&3\n"
        "ask \"PUT /api/dht/job/$INFINITY_JOB/a $version\\r\\nContent-Type: application/json"
        "\\r\\nExpect: 100-continue\\r\\nContent-Length: 65537\"; head -c 12 <&3\n"
        "for i in $(seq 300); do ask \"GET /api/dht/user/a?after=0 $version\"; done\n"
        "head -c 12 <&3\n";
  g_autoptr (Grid) grid = grid_start (2);

  /* The host is a replica, so each long poll uses the link that the job also needs. */
  g_autoptr (GridResult) result
      = grid_call (grid, "elm", "run", "--quiet", "--host", "oak", "/bin/bash", "-c", script, NULL);
  g_assert_cmpstr (result->out, ==, "HTTP/1.1 403HTTP/1.1 413HTTP/1.1 503");
  g_assert_cmpint (result->status, ==, 0);
  grid_must (grid, "elm", "put", "user/b", "1", NULL);
}

static void
add_tests (void)
{
  g_test_add_func ("/system/dht/consistency", test_consistency);
  g_test_add_func ("/system/dht/limits", test_limits);
  g_test_add_func ("/system/dht/ranks", test_ranks_use_the_dht);
  g_test_add_func ("/system/dht/hostile-ranks", test_hostile_ranks);
  g_test_add_func ("/system/dht/expires", test_a_key_expires);
  g_test_add_func ("/system/dht/watch", test_a_watcher_gets_a_line_for_each_change);
  g_test_add_func ("/system/dht/two-writers", test_one_of_two_writers_wins);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
