#include "tests/system/fixture/grid-checks.h"

/* The state directory of elm is copied to ash. oak submits jobs. */

static void
must_sh (Grid *grid, const char *host, const char *script)
{
  g_assert_cmpint (lab_fixture_sh (grid->lab, host, script, NULL), ==, 0);
}

static void
copy_from_elm (Grid *grid, const char *host, const char *name)
{
  g_autofree char *from = grid_path (grid, "elm", name);
  g_autofree char *to = grid_path (grid, host, name);
  g_autofree char *bytes = NULL;
  gsize size;

  g_assert_true (g_file_get_contents (from, &bytes, &size, NULL));
  g_assert_true (g_file_set_contents (to, bytes, (gssize)size, NULL));
}

static void
restore_image (Grid *grid, const char *host)
{
  copy_from_elm (grid, host, "image");
  must_sh (grid, host,
           "rm -rf $INFINITY_HOME; mkdir -p $INFINITY_HOME; tar -C $INFINITY_HOME -xf /tmp/image");
}

/* Leaves elm stopped. */
static void
clone_elm (Grid *grid)
{
  grid_must (grid, "elm", "daemon", "stop", NULL);
  must_sh (grid, "elm", "tar -C $INFINITY_HOME -cf /tmp/image .");
  restore_image (grid, "ash");
}

typedef struct
{
  Grid *grid;
  const char *host;
  const char *state;
} Expected;

static gboolean
has_state (gpointer data)
{
  const Expected *expected = data;
  g_autoptr (JsonNode) status = grid_json (expected->grid, expected->host, "status", NULL);

  return g_str_equal (grid_text (status, "connection"), expected->state);
}

static void
start_until (Grid *grid, const char *host, const char *state)
{
  grid_must (grid, host, "daemon", "start", NULL);
  grid_poll (has_state, &(Expected){ grid, host, state }, GRID_TIMEOUT_MS, state);
}

static Grid *
start_grid (void)
{
  Grid *grid = grid_new (3);

  grid_create (grid, NULL);
  grid_join (grid, "elm");
  start_until (grid, "elm", "connected");
  return grid;
}

static void
run_on (Grid *grid, const char *name)
{
  grid_await_peer_state (grid, "oak", name, "alive");
  grid_must (grid, "oak", "run", "--host", name, "--retries", "2", "--no-software", "/bin/true",
             NULL);
}

static void
test_copy_yields_and_enrolls (void)
{
  g_autoptr (Grid) grid = start_grid ();
  g_autofree char *queued = grid_submit (grid, "elm", "--max-price", "0.000001", "--host", "oak",
                                         "--no-software", "/bin/true", NULL);

  clone_elm (grid);
  start_until (grid, "elm", "connected");
  g_autofree char *job = grid_submit (grid, "oak", "--no-requeue", "--host", "elm", "--no-software",
                                      "/bin/sleep", "1000", NULL);
  grid_await_state (grid, "oak", job, "running");
  start_until (grid, "ash", "cloned");
  grid_refused (grid, 125, "copy of another node", "ash", "run", "/bin/true", NULL);
  grid_must (grid, "ash", "connect", NULL);
  start_until (grid, "ash", "cloned");

  grid_join (grid, "ash");
  run_on (grid, "ash");
  grid_await_state (grid, "ash", queued, "cancelled");
  grid_await_state (grid, "elm", queued, "queued");
  grid_await_state (grid, "oak", job, "running");
}

/* Until the original returns, the copy is the same node on new hardware. */
static void
test_copy_starts_first (void)
{
  g_autoptr (Grid) grid = start_grid ();

  clone_elm (grid);
  start_until (grid, "ash", "connected");
  run_on (grid, "elm");
  g_autofree char *job = grid_submit (grid, "ash", "--no-requeue", "--host", "oak,elm",
                                      "--no-software", "/bin/sleep", "1000", NULL);
  grid_await_state (grid, "ash", job, "running");
  start_until (grid, "elm", "connected");
  start_until (grid, "ash", "cloned");
  run_on (grid, "elm");

  /* The copy stays disconnected, and a restored backup is not a copy. */
  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_must (grid, "ash", "daemon", "stop", NULL);
  start_until (grid, "ash", "cloned");
  restore_image (grid, "elm");
  start_until (grid, "elm", "connected");
  run_on (grid, "elm");
}

/* Like an imported identity, this copy does not know the original's address. It learns it from oak,
 * which by then ignores the original. */
static void
test_copy_on_another_network (void)
{
  g_autoptr (Grid) grid = start_grid ();
  g_autofree char *oak = inf_lab_dup_host_address (grid->lab, "oak");

  clone_elm (grid);
  start_until (grid, "elm", "connected");
  must_sh (grid, "ash", "rm $INFINITY_HOME/gossip && ip link set eth0 multicast off");
  grid_must (grid, "ash", "daemon", "start", NULL);
  grid_result_free (grid_call (grid, "ash", "peers", "add", oak, NULL));
  start_until (grid, "ash", "cloned");
  run_on (grid, "elm");
  grid_await_peer_state (grid, "elm", "oak", "alive");
}

static void
test_image_enrolls_by_itself (void)
{
  g_autoptr (Grid) grid = grid_new (3);

  grid_create (grid, NULL);
  g_autoptr (GridResult) invite = grid_call (grid, "oak", "grid", "invite", "--uses", "2", NULL);
  grid_write (grid, "elm", "invite", invite->out);
  must_sh (grid, "elm", "umask 77; mkdir -p $INFINITY_HOME; cp /tmp/invite $INFINITY_HOME");
  start_until (grid, "elm", "connected");
  clone_elm (grid);
  start_until (grid, "elm", "connected");
  grid_must (grid, "ash", "daemon", "start", NULL);
  grid_await_peer_state (grid, "oak", "ash", "alive");
  grid_await_agreement (grid);
}

static void
add_tests (void)
{
  g_test_add_func ("/clone/copy-yields-and-enrolls", test_copy_yields_and_enrolls);
  g_test_add_func ("/clone/copy-starts-first", test_copy_starts_first);
  g_test_add_func ("/clone/copy-on-another-network", test_copy_on_another_network);
  g_test_add_func ("/clone/image-enrolls-by-itself", test_image_enrolls_by_itself);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
