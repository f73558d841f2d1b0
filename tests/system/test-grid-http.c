#include "tests/system/fixture/grid-views.h"

#include "tests/lab/tests/lab-fixture.h"

#include <string.h>

/* Uses a grid with curl alone. oak and elm are supernodes, ash and fir are ordinary nodes, and
 * the fifth machine runs a short script (http-guest.py) instead of Infinity. */

#define GUEST_GONE_WITHIN_MS 10000
#define MEMBER_GONE_WITHIN_MS 5000
#define FOUND_WITHIN_MS 10000
#define N_MEMBERS 4

/* Returns the output of `infinity web address` or `infinity web token` on @host. */
static char *
get_web_setting (Grid *grid, const char *host, const char *verb)
{
  g_autoptr (GridResult) result = grid_call (grid, host, "web", verb, NULL);

  g_assert_cmpint (result->status, ==, 0);
  return g_strdup (g_strstrip (result->out));
}

/* Requests @path from @host with curl on fir, and returns the body. An HTTP error fails the
 * test. */
static char *
curl (Grid *grid, const char *host, const char *path)
{
  g_autofree char *address = get_web_setting (grid, host, "address"),
                  *token = get_web_setting (grid, host, "token");
  g_autofree char *script = g_strdup_printf (
      "curl -sSf --max-time 20 -H 'Authorization: Bearer %s' '%s%s'", token, address, path);
  g_autofree char *out = NULL;
  int status = lab_fixture_sh (grid->lab, "fir", script, &out);

  g_test_message ("%s%s: %s", host, path, out);
  g_assert_cmpint (status, ==, 0);
  return g_steal_pointer (&out);
}

static JsonNode *
curl_json (Grid *grid, const char *host, const char *path)
{
  g_autofree char *text = curl (grid, host, path);
  g_autoptr (GError) error = NULL;
  JsonNode *node = json_from_string (text, &error);

  g_assert_no_error (error);
  return node;
}

typedef struct
{
  Grid *grid;
  const char *host; /* the node to query */
  const char *path;
  const char *key;
  const char *value;
} Query;

static gboolean
is_listed (gpointer data)
{
  const Query *query = data;
  g_autoptr (JsonNode) list = curl_json (query->grid, query->host, query->path);

  return grid_find (list, query->key, query->value) != NULL;
}

static gboolean
is_gone (gpointer data)
{
  return !is_listed (data);
}

/* Writes @name to the file /tmp/NAME/NAME on @host and returns its hash, which the caller frees. */
static char *
write_file (Grid *grid, const char *host, const char *name)
{
  g_autofree char *script
      = g_strdup_printf ("mkdir /tmp/%s && printf %s >/tmp/%s/%s && sha256sum /tmp/%s/%s", name,
                         name, name, name, name, name);
  g_autofree char *out = NULL;

  g_assert_cmpint (lab_fixture_sh (grid->lab, host, script, &out), ==, 0);
  return g_strndup (out, 64);
}

static Grid *
start (void)
{
  Grid *grid = grid_new (N_MEMBERS + 1);

  grid_create (grid, NULL);
  for (guint i = 2; i <= N_MEMBERS; i++)
    grid_join (grid, grid_host (grid, i));
  grid_await_views (grid, "oak elm ash fir", "oak elm ash fir", "alive", GRID_TIMEOUT_MS);
  for (guint i = 1; i <= N_MEMBERS; i++)
    {
      grid_must (grid, grid_host (grid, i), "host", "set", "--supernode", i <= 2 ? "yes" : "no",
                 NULL);
      grid_must (grid, grid_host (grid, i), "web", "address", "--plain", "all", NULL);
    }
  return grid;
}

/* Starts http-guest.py on @host, which shares /tmp/NAME and registers with elm. */
static InfLabProcess *
start_guest (Grid *grid, const char *host, const char *name)
{
  g_autofree char *script = g_test_build_filename (G_TEST_DIST, "system", "http-guest.py", NULL);
  g_autofree char *address = get_web_setting (grid, "elm", "address");
  g_autofree char *folder = g_build_filename ("/tmp", name, NULL);
  g_autoptr (GridResult) token = grid_call (grid, "elm", "web", "token", "--node", host, NULL);
  const char *argv[]
      = { "/usr/bin/python3", script, address, g_strstrip (token->out), "8001", folder, NULL };
  InfLabCommand command = { .argv = argv, .in_fd = -1, .out_fd = -1, .err_fd = -1 };
  g_autoptr (GError) error = NULL;
  InfLabProcess *process = inf_lab_exec (grid->lab, host, &command, &error);

  g_assert_no_error (error);
  return process;
}

/* Submits a job and downloads its result over HTTP, as a notebook would. */
static void
run_a_job (Grid *grid)
{
  g_autofree char *address = get_web_setting (grid, "oak", "address"),
                  *token = get_web_setting (grid, "oak", "token");
  g_autofree char *script = g_strdup_printf (
      "curl -sSf -H 'Authorization: Bearer %s' %s/api/jobs --json "
      "'{\"program\": \"taskadd\", \"args\": [\"--generate\", \"100\"], \"name\": \"sum\"}'",
      token, address);
  g_autofree char *out = NULL;
  Query done = { grid, "oak", "/api/jobs", "state", "done" };

  g_assert_cmpint (lab_fixture_sh (grid->lab, "fir", script, &out), ==, 0);
  grid_poll (is_listed, &done, GRID_TIMEOUT_MS, "the job is done");
  g_autoptr (JsonNode) result = curl_json (grid, "oak", "/api/results/sum-1");
  g_autofree char *sum = curl (grid, "oak", "/api/results/sum-1/output?name=sum.txt");
  g_autofree char *line = g_strconcat (sum, "\n", NULL);
  g_autofree char *hash = g_compute_checksum_for_string (G_CHECKSUM_SHA256, line, -1);
  g_assert_nonnull (grid_find (json_object_get_member (json_node_get_object (result), "outputs"),
                               "sha256", hash));
}

static void
test_curl_client (void)
{
  g_autoptr (Grid) grid = start ();
  const char *guest = grid_host (grid, N_MEMBERS + 1);
  g_autofree char *numbers = write_file (grid, "ash", "numbers");
  g_autofree char *weather = write_file (grid, guest, "weather");
  g_autofree char *by_hash = g_strconcat ("/api/supernode/search/", numbers, NULL);
  g_autofree char *resource = g_strconcat ("/api/node/resources/", weather, NULL);
  g_autoptr (GError) error = NULL;

  grid_must (grid, "ash", "files", "add", "/tmp/numbers/numbers", NULL);
  g_autoptr (InfLabProcess) process = start_guest (grid, guest, "weather");

  /* List a node's resources, then get one of them. */
  g_autoptr (JsonNode) listed = curl_json (grid, "ash", "/api/node/resources");
  g_assert_nonnull (grid_find (listed, "sha256", numbers));
  g_autofree char *own = g_strconcat ("/api/node/resources/", numbers, NULL);
  g_autoptr (JsonNode) one = curl_json (grid, "ash", own);
  g_assert_cmpstr (json_object_get_string_member (json_node_get_object (one), "name"), ==,
                   "numbers");

  /* Query oak for a file that is registered only with elm, then download it from the guest. */
  Query guests = { grid, "oak", "/api/supernode/search?file_name=weather", "guest", guest };
  grid_poll (is_listed, &guests, FOUND_WITHIN_MS, "oak finds what is registered with elm");
  g_autoptr (JsonNode) found = curl_json (grid, "oak", resource);
  JsonObject *finding = json_array_get_object_element (
      json_object_get_array_member (json_node_get_object (found), "found"), 0);
  g_assert_cmpstr (json_object_get_string_member (finding, "peer-name"), ==, "elm");
  g_autofree char *script = g_strdup_printf (
      "curl -sSf http://%s%s", json_object_get_string_member (finding, "guest-address"), resource);
  g_autofree char *bytes = NULL;
  g_assert_cmpint (lab_fixture_sh (grid->lab, "fir", script, &bytes), ==, 0);
  g_assert_cmpstr (bytes, ==, "weather");

  run_a_job (grid);

  /* The files of a dead node disappear from search results. */
  Query members = { grid, "oak", by_hash, "peer-name", "ash" };
  grid_poll (is_listed, &members, FOUND_WITHIN_MS, "oak finds what ash shares");
  Query located = { grid, "oak", by_hash, "peer-address", "10.99.0.3:7848" };
  g_assert_true (is_listed (&located));
  Query of_member = { grid, "fir", "/api/supernode/search?node_name=ash", "name", "numbers" };
  grid_poll (is_listed, &of_member, FOUND_WITHIN_MS, "fir finds all that ash shares");
  g_autofree char *by_guest = g_strconcat ("/api/supernode/search?node_name=", guest, NULL);
  Query of_guest = { grid, "fir", by_guest, "name", "weather" };
  g_assert_true (is_listed (&of_guest));
  inf_lab_request_host (grid->lab, "kill", "ash", NULL, 0, &error);
  g_assert_no_error (error);
  g_test_timer_start ();
  grid_poll (is_gone, &members, MEMBER_GONE_WITHIN_MS, "ash is gone");
  g_test_message ("a member is gone after %.1f s", g_test_timer_elapsed ());
  inf_lab_request_host (grid->lab, "kill", guest, NULL, 0, &error);
  g_assert_no_error (error);
  g_test_timer_start ();
  grid_poll (is_gone, &guests, GUEST_GONE_WITHIN_MS, "the guest is gone");
  g_test_message ("a guest is gone after %.1f s", g_test_timer_elapsed ());
  Query living = { grid, "elm", "/api/supernode/alive", "name", guest };
  g_assert_false (is_listed (&living));
}

static void
add_tests (void)
{
  g_test_add_func ("/system/http/curl-client", test_curl_client);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
