#include "tests/system/fixture/grid-checks.h"

/* What the DHT's clients see when nodes go offline or leave, and on kept-alive connections. */

#define CURL                                                                                       \
  "curl -s -H \"Authorization: Bearer $(infinity web token)\" $(infinity web address | sed "       \
  "'s,/$,,')"

typedef struct
{
  Grid *grid;
  const char *key;
  gint64 number;
} Statistic;

static gboolean
has_statistic (gpointer data)
{
  const Statistic *expected = data;
  g_autoptr (JsonNode) stats = grid_json (expected->grid, "oak", "dht", "stats", NULL);

  return grid_number (stats, expected->key) == expected->number;
}

static void
await_statistic (Grid *grid, const char *key, gint64 number)
{
  grid_poll (has_statistic, &(Statistic){ grid, key, number }, GRID_TIMEOUT_MS, key);
}

static Grid *
start_with_key (void)
{
  Grid *grid = grid_start (2);

  await_statistic (grid, "nodes", 2);
  grid_must (grid, "elm", "put", "color", "blue", NULL);
  await_statistic (grid, "under-replicated-keys", 0);
  return grid;
}

static void
test_offline_replicas_are_reported (void)
{
  g_autoptr (Grid) grid = start_with_key ();

  grid_assert_prints (
      grid, "infinity status 2>&1 | grep -c under-replicated; infinity get color 2>&1", "0\nblue");
  grid_must (grid, "elm", "daemon", "stop", NULL);
  await_statistic (grid, "nodes", 1);
  g_autoptr (JsonNode) status = grid_json (grid, "oak", "status", NULL);
  g_assert_cmpint (grid_number (status, "dht-under-replicated-keys"), >, 0);
  grid_assert_prints (grid, "infinity status", "*DHT:* under-replicated key*");
  grid_assert_prints (grid, CURL "/metrics | grep -c '^infinity_dht_under_replicated_keys [1-9]'",
                      "1\n");

  /* After a restart, oak cannot know what elm has written in the meantime. */
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_assert_prints (grid, "infinity get color 2>&1", "Warning: *out of date*\nblue");
  grid_assert_prints (grid, "infinity get none 2>&1; echo $?",
                      "Warning: *out of date*not found\n1\n");
  grid_assert_prints (grid, "infinity dht list -q col 2>&1",
                      "*Warning: keys may be missing*\ncolor\n");
  grid_assert_prints (grid, "infinity dht export 2>&1; echo $?",
                      "*\"blue\"*may be incomplete*\n3\n");
  grid_assert_prints (grid, CURL "/api/dht/color -i",
                      "* 200 *Infinity-Stale: true*\"stale\" : true*");
  grid_assert_prints (grid, CURL "/api/dht/none -i", "* 404 *Infinity-Stale: true*");
  grid_assert_prints (grid, CURL "/api/dht", "*\"incomplete\" : true*");
}

static void
test_leaving_needs_another_copy (void)
{
  g_autoptr (Grid) grid = start_with_key ();

  /* oak seems to be online, so elm notices only during the handover that it gets no response. */
  grid_signal_node (grid, "oak", SIGSTOP);
  grid_assert_prints_on (grid, "elm", "infinity grid leave 2>&1; echo $?",
                         "*may lose 1 DHT key *--force*\n1\n");
  grid_signal_node (grid, "oak", SIGCONT);
  grid_await_agreement (grid);
  await_statistic (grid, "nodes", 2);
  await_statistic (grid, "under-replicated-keys", 0);

  /* A node that has left no longer counts as a missing replica. */
  grid_must (grid, "elm", "grid", "leave", NULL);
  await_statistic (grid, "copies", 1);
  grid_assert_prints (grid, "infinity get color", "blue");
  /* Jobs do not wait for it either. */
  grid_await_peer_state (grid, "oak", "elm", "left");
  grid_must (grid, "oak", "host", "start", NULL);
  grid_assert_prints (grid, "infinity job wait $(infinity submit --time-limit 1m true) && echo ran",
                      "*ran\n");

  grid_refused (grid, 1, "may lose 1 DHT key", "oak", "grid", "leave", NULL);
  grid_must (grid, "oak", "disconnect", NULL);
  grid_refused (grid, 1, "disconnected node", "oak", "grid", "leave", NULL);
  grid_must (grid, "oak", "connect", NULL);
  grid_assert_prints (grid, "infinity get color", "blue");
  grid_must (grid, "oak", "grid", "leave", "--force", NULL);
  grid_refused (grid, 1, "not in a grid", "oak", "get", "color", NULL);

  /* Creating or joining a grid also leaves a one-member grid. */
  grid_must (grid, "oak", "grid", "create", "other", NULL);
  g_autofree char *token = grid_invite (grid);
  grid_must (grid, "elm", "grid", "create", "alone", NULL);
  grid_must (grid, "elm", "put", "color", "red", NULL);
  grid_refused (grid, 1, "deletes its 1 DHT key", "elm", "grid", "create", "new", NULL);
  grid_refused (grid, 1, "deletes its 1 DHT key", "elm", "grid", "join", token, NULL);
  grid_assert_prints_on (grid, "elm", "infinity get color", "red");
  grid_must (grid, "elm", "grid", "join", "--force", token, NULL);
}

static void
test_cancelled_disconnect_stays_a_replica (void)
{
  g_autoptr (Grid) grid = start_with_key ();
  g_autofree char *job = grid_submit (grid, "oak", "--host", "elm", "/bin/sleep", "600", NULL);

  grid_await_state (grid, "oak", job, "running");
  grid_must (grid, "elm", "disconnect", "--finish", NULL);
  grid_must (grid, "elm", "connect", NULL);
  grid_must (grid, "oak", "put", "color", "red", NULL);
  g_autoptr (JsonNode) stats = grid_json (grid, "elm", "dht", "stats", NULL);
  g_assert_cmpint (grid_number (stats, "shards"), ==, 256);
  g_assert_cmpint (grid_number (stats, "nodes"), ==, 2);
}

static void
test_ranks_keep_their_connection (void)
{
  static const char script[]
      = "import http.client, os, urllib.parse\n"
        "url = urllib.parse.urlsplit(os.environ['INFINITY_DHT'])\n"
        "connection = http.client.HTTPConnection(url.netloc)\n"
        "connection.connect()\n"
        "first = connection.sock\n"
        "for method, body in (('PUT', b'1'), ('DELETE', None), ('DELETE', None)) * 2:\n"
        "    connection.request(method, url.path + '/job/' + os.environ['INFINITY_JOB'] + '/a', "
        "body,\n"
        "                       {'Content-Type': 'application/octet-stream'})\n"
        "    response = connection.getresponse()\n"
        "    response.read()\n"
        "    print(response.status, connection.sock is first, end=',')\n";
  g_autoptr (Grid) grid = grid_start (2);
  g_autoptr (GridResult) result = grid_call (grid, "oak", "run", "--quiet", "--host", "elm",
                                             "/usr/bin/python3", "-c", script, NULL);

  g_assert_cmpstr (result->out, ==, "200 True,204 True,404 True,200 True,204 True,404 True,");
  g_assert_cmpint (result->status, ==, 0);
  grid_must (grid, "oak", "put", "abc", "done", NULL);

  /* The payment publishes account heads, which could not be imported again. */
  grid_assert_prints (
      grid,
      "until infinity dht export account/ 2>/dev/null | grep -q key; do sleep 0.1; done; "
      "infinity dht export 2>/dev/null",
      "{\"key\":\"abc\",\"value\":\"done\"}\n");
}

static void
add_tests (void)
{
  g_test_add_func ("/system/dht-clients/offline-replicas", test_offline_replicas_are_reported);
  g_test_add_func ("/system/dht-clients/leave", test_leaving_needs_another_copy);
  g_test_add_func ("/system/dht-clients/cancelled-disconnect",
                   test_cancelled_disconnect_stays_a_replica);
  g_test_add_func ("/system/dht-clients/ranks", test_ranks_keep_their_connection);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
