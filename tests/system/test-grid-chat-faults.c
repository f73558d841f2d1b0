#include "tests/system/fixture/grid-chatter.h"

#include <string.h>

/* Chat continues while nodes and networks fail. */

static void
test_server_restarts (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  g_autoptr (GridChatter) ash = grid_chatter_enter (grid, "ash");
  grid_chatter_send (elm, "before");
  grid_chatter_await (ash, "message", "text", "before");
  grid_signal_node (grid, "oak", SIGKILL);
  grid_chatter_await (ash, "lost", NULL, NULL);
  grid_chatter_send (ash, "meanwhile");
  grid_chatter_send (elm, "/msg ash no server needed");
  grid_chatter_await (ash, "direct-message", "text", "no server needed");

  grid_must (grid, "oak", "daemon", "start", NULL);
  grid_chatter_await (elm, "message", "text", "meanwhile");
  g_assert_cmpuint (grid_chatter_count (elm, "message", "text", "before"), ==, 1);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  grid_chatter_await (oak, "message", "text", "before");
}

static void
test_partition (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autoptr (GError) error = NULL;

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  g_autoptr (GridChatter) ash = grid_chatter_enter (grid, "ash");
  grid_chatter_await (oak, "present", "name", "ash");
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "oak", NULL, 0, &error));
  grid_chatter_send (elm, "without oak");
  grid_chatter_await (oak, "left", "name", "ash");
  grid_chatter_send (oak, "alone");
  grid_chatter_await (oak, "message", "text", "alone");

  g_assert_true (inf_lab_request_host (grid->lab, "heal", "oak", NULL, 0, &error));
  grid_chatter_await (ash, "message", "text", "alone");
  grid_chatter_await (oak, "message", "text", "without oak");
  grid_chatter_send (oak, "together");
  grid_chatter_await (ash, "message", "text", "together");
  grid_chatter_send (ash, "again");
  grid_chatter_await (oak, "message", "text", "again");
}

/* Kills all processes on @host whose name matches the regular expression @name. */
static void
kill_processes (Grid *grid, const char *host, const char *name)
{
  const char *const argv[]
      = { "sh", "-c",
          "for p in /proc/[0-9]*; do grep -Eqs $0 $p/comm && kill -9 ${p#/proc/}; done; true", name,
          NULL };
  int status;

  g_assert_true (inf_lab_run (grid->lab, host, argv, GRID_TIMEOUT_MS, NULL, NULL, &status, NULL));
}

static void
test_guest_dies (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  g_autoptr (GridChatter) ash = grid_chatter_enter (grid, "ash");
  grid_chatter_await_transport (grid, "elm", "mpi");
  grid_chatter_await_transport (grid, "ash", "mpi");
  grid_chatter_send (elm, "by MPI");
  grid_chatter_await (ash, "message", "text", "by MPI");

  /* If an MPI helper or its launcher dies, the session falls back to the link and loses nothing. */
  kill_processes (grid, "elm", "infinity-chat-r");
  g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", "pkill -o -KILL infinity-chat-r", NULL), ==,
                   0);
  grid_chatter_send (elm, "still here");
  grid_chatter_await (ash, "message", "text", "still here");
  grid_chatter_await (elm, "transport", "transport", "link");
  grid_chatter_await (ash, "transport", "transport", "link");
  g_assert_cmpuint (grid_chatter_find (oak, "left", "name", "elm"), ==, 0);
  g_assert_cmpuint (grid_chatter_find (oak, "left", "name", "ash"), ==, 0);

  /* Now a whole node dies. */
  grid_signal_node (grid, "ash", SIGKILL);
  grid_chatter_await (oak, "left", "name", "ash");
  grid_chatter_send (oak, "and on");
  grid_chatter_await (elm, "message", "text", "and on");
}

/* Sending the history takes longer than any single timeout, and the MPI helpers fail while the
 * link is saturated. */
static void
test_slow_server (void)
{
  static const char *const hosts[] = { "elm", "ash", "fir" };
  g_autoptr (Grid) grid = grid_start (4);
  g_autofree char *large = g_strnfill (60000, 'x');
  GridChatter *chatters[G_N_ELEMENTS (hosts)];

  grid_must (grid, "oak", "chat", "serve", NULL);
  for (guint i = 1; i <= 4; i++)
    {
      g_autoptr (GridChatter) chatter = grid_chatter_enter (grid, grid_host (grid, i));
      for (guint k = 0; k < 4; k++)
        grid_chatter_send (chatter, large);
      grid_chatter_send (chatter, grid_host (grid, i));
      grid_chatter_await (chatter, "message", "text", grid_host (grid, i));
    }
  g_assert_true (inf_lab_request_host (grid->lab, "rate", "oak", NULL, 1, NULL));
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    chatters[i] = grid_chatter_start (grid, hosts[i]);
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    grid_chatter_await (chatters[i], "entered", "server", "oak");
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    grid_chatter_await (chatters[i], "transport", "transport", "mpi");

  kill_processes (grid, "oak", "infinity-chat-r");
  grid_chatter_send (chatters[0], "still one room");
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    {
      grid_chatter_await (chatters[i], "message", "text", "still one room");
      g_assert_cmpuint (grid_chatter_find (chatters[i], "lost", NULL, NULL), ==, 0);
      grid_chatter_free (chatters[i]);
    }
}

static void
test_hung_mpi_helper (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  grid_chatter_await (elm, "transport", "transport", "mpi");
  g_assert_cmpint (lab_fixture_sh (grid->lab, "elm", "pkill -STOP infinity-chat-r", NULL), ==, 0);
  grid_chatter_send (elm, "anybody?");
  grid_chatter_await (oak, "message", "text", "anybody?");
}

static void
test_full_disk_refuses_messages (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_shrink_disk (grid, "oak");
  grid_must (grid, "oak", "daemon", "start", NULL);
  grid_await_agreement (grid);
  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  g_autofree char *large = g_strnfill (65536, 'x');
  grid_set_disk_full (grid, "oak", TRUE);
  grid_chatter_send (elm, large);
  grid_chatter_await (elm, "refused", "text", large);
  g_assert_cmpuint (grid_chatter_count (elm, "message", NULL, NULL), ==, 0);

  grid_set_disk_full (grid, "oak", FALSE);
  grid_chatter_send (elm, large);
  grid_chatter_await (elm, "message", "text", large);
}

static void
test_display_name (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_refused (grid, 1, "another node", "elm", "chat", "name", "OAK", NULL);
  grid_refused (grid, 1, "invalid display name", "elm", "chat", "name", "Ada (oak)", NULL);
  grid_must (grid, "elm", "chat", "name", " Ada  Lovelace", NULL);
  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_await_agreement (grid);
  g_autoptr (GridResult) name = grid_call (grid, "elm", "chat", "name", NULL);
  g_assert_cmpstr (name->out, ==, "Ada Lovelace\n");

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  grid_chatter_await (oak, "present", "display-name", "Ada Lovelace");
  grid_chatter_send (elm, "hello");
  grid_chatter_send (elm, "/name Grace Hopper");
  grid_chatter_send (elm, "/msg oak psst");
  grid_chatter_await (oak, "present", "display-name", "Grace Hopper");
  grid_chatter_await (oak, "direct-message", "display-name", "Grace Hopper");
  g_autoptr (GridResult) found = grid_call (grid, "oak", "chat", NULL);
  g_assert_nonnull (strstr (found->out, " Ada Lovelace (elm): hello\n"));
}

static void
add_tests (void)
{
  if (g_test_slow ())
    {
      g_test_add_func ("/grid/chat-faults/slow-server", test_slow_server);
      g_test_add_func ("/grid/chat-faults/hung-mpi-helper", test_hung_mpi_helper);
      return;
    }
  g_test_add_func ("/grid/chat-faults/server-restarts", test_server_restarts);
  g_test_add_func ("/grid/chat-faults/partition", test_partition);
  g_test_add_func ("/grid/chat-faults/guest-dies", test_guest_dies);
  g_test_add_func ("/grid/chat-faults/full-disk", test_full_disk_refuses_messages);
  g_test_add_func ("/grid/chat-faults/display-name", test_display_name);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
