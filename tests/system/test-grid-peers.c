#include "tests/system/fixture/grid-fixture.h"

/* The information that nodes publish about themselves, as `infinity peers` shows it. */

/* Returns TRUE if @host has a value in every column of `infinity peers` for every peer. */
static gboolean
is_filled (Grid *grid, const char *host)
{
  static const char *const texts[]
      = { "id", "name", "state", "address", "open-mpi", "arch", "os", "version" };
  static const char *const numbers[] = { "cores", "memory-bytes", "slots-total", "price" };
  g_autoptr (JsonNode) peers = grid_json (grid, host, "peers", NULL);

  for (guint i = 1; i <= inf_lab_get_n_hosts (grid->lab); i++)
    {
      JsonObject *peer = grid_find (peers, "name", grid_host (grid, i));

      g_assert_nonnull (peer);
      for (guint j = 0; j < G_N_ELEMENTS (texts); j++)
        if (!*json_object_get_string_member (peer, texts[j]))
          return FALSE;
      for (guint j = 0; j < G_N_ELEMENTS (numbers); j++)
        if (json_object_get_int_member (peer, numbers[j]) <= 0)
          return FALSE;
      if (json_array_get_length (json_object_get_array_member (peer, "neighbors")) == 0)
        return FALSE;
      if (!g_str_equal (grid_host (grid, i), host)
          && (json_object_get_int_member (peer, "rtt-us") <= 0
              || json_object_get_int_member (peer, "loss-permille") < 0
              || json_object_get_int_member (peer, "last-seen-ms") < 0))
        return FALSE;
    }
  return TRUE;
}

static gboolean
all_are_filled (gpointer data)
{
  Grid *grid = data;

  for (guint i = 1; i <= inf_lab_get_n_hosts (grid->lab); i++)
    if (!is_filled (grid, grid_host (grid, i)))
      return FALSE;
  return TRUE;
}

static void
test_every_column_is_filled (void)
{
  g_autoptr (Grid) grid = grid_start (5);

  grid_poll (all_are_filled, grid, GRID_TIMEOUT_MS,
             "every column of every peer is known everywhere");
}

/* In a small grid, every pair of nodes exchanges probes. */
static gboolean
graph_is_complete (gpointer data)
{
  Grid *grid = data;
  guint n_hosts = inf_lab_get_n_hosts (grid->lab);
  g_autoptr (JsonNode) peers = grid_json (grid, "elm", "peers", NULL);

  for (guint i = 1; i <= n_hosts; i++)
    {
      JsonObject *peer = grid_find (peers, "name", grid_host (grid, i));
      if (json_array_get_length (json_object_get_array_member (peer, "neighbors")) != n_hosts - 1)
        return FALSE;
    }
  return TRUE;
}

static void
test_graph_becomes_complete (void)
{
  g_autoptr (Grid) grid = grid_start (4);

  grid_poll (graph_is_complete, grid, GRID_TIMEOUT_MS, "every edge is known from both ends");
}

typedef struct
{
  Grid *grid;
  guint slots_free;
} Expected;

static gboolean
has_slots_free (gpointer data)
{
  Expected *expected = data;
  g_autoptr (JsonNode) peers = grid_json (expected->grid, "oak", "peers", NULL);
  JsonObject *elm = grid_find (peers, "name", "elm");

  return json_object_get_int_member (elm, "slots-free") == expected->slots_free;
}

/* Other nodes see a host's number of free slots change when a job starts and ends. */
static void
test_free_slots_are_published (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autofree char *program = grid_built ("tests/system/system-mpi");
  Expected all = { grid, 5 }, some = { grid, 2 };

  grid_must (grid, "elm", "host", "set", "--slots", "5", NULL);
  grid_poll (has_slots_free, &all, GRID_TIMEOUT_MS, "elm has five slots");
  grid_must (grid, "oak", "host", "stop", NULL);
  g_free (grid_submit (grid, "oak", "--name", "hang", "--slots", "3", program, "hang", NULL));
  grid_poll_log (grid, "oak", "hang-1", "up\n");
  grid_poll (has_slots_free, &some, GRID_TIMEOUT_MS, "elm has two slots left");
  grid_must (grid, "oak", "job", "cancel", "hang-1", NULL);
  grid_poll (has_slots_free, &all, GRID_TIMEOUT_MS, "elm has five slots again");
}

/* A paused host remains a member of the grid. */
static void
test_paused_host_is_reclaimed (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_must (grid, "elm", "host", "pause", NULL);
  grid_await_peer_state (grid, "oak", "elm", "reclaimed");
  grid_must (grid, "elm", "host", "resume", NULL);
  grid_await_peer_state (grid, "oak", "elm", "alive");
}

static void
add_tests (void)
{
  g_test_add_func ("/system/peers/every-column-is-filled", test_every_column_is_filled);
  g_test_add_func ("/system/peers/graph-becomes-complete", test_graph_becomes_complete);
  g_test_add_func ("/system/peers/paused-host-is-reclaimed", test_paused_host_is_reclaimed);
  g_test_add_func ("/system/peers/free-slots-are-published", test_free_slots_are_published);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
