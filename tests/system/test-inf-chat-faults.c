#include "tests/system/fixture/grid-talker.h"

/* Members who go on writing to each other while machines and networks fail. */

static void
test_another_goes_on_when_the_server_dies (void)
{
  g_autoptr (Grid) grid = grid_start (4);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  g_autoptr (GridTalker) ash = grid_talker_enter (grid, "ash");
  grid_talker_say (elm, "before");
  grid_talker_await (ash, "said", "text", "before");
  grid_signal_node (grid, "oak", SIGKILL);
  grid_talker_say (ash, "meanwhile");
  grid_talker_await (elm, "said", "text", "meanwhile");
  grid_talker_await (ash, "said", "text", "meanwhile");
  grid_talker_await (elm, "entered", "server", "elm");

  /* somebody who was not there finds it, with all that was said */
  g_autoptr (GridTalker) fir = grid_talker_enter (grid, "fir");
  grid_talker_await (fir, "said", "text", "before");
  grid_talker_await (fir, "said", "text", "meanwhile");

  /* and so does the former server, which had the room open */
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  grid_talker_await (oak, "said", "text", "meanwhile");
  grid_talker_say (oak, "back");
  grid_talker_await (elm, "said", "text", "back");
}

static void
test_a_network_falls_apart_and_heals (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autoptr (GError) error = NULL;

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  g_autoptr (GridTalker) ash = grid_talker_enter (grid, "ash");
  grid_talker_await (oak, "here", "name", "ash");
  g_assert_true (inf_lab_cut (grid->lab, "oak", &error));
  grid_talker_say (elm, "without oak");
  grid_talker_await (ash, "said", "text", "without oak");
  grid_talker_await (oak, "gone", "name", "ash");
  grid_talker_say (oak, "alone");
  grid_talker_await (oak, "said", "text", "alone");

  g_assert_true (inf_lab_heal (grid->lab, "oak", &error));
  grid_talker_await (ash, "said", "text", "alone");
  grid_talker_await (oak, "said", "text", "without oak");
  grid_talker_say (oak, "together");
  grid_talker_await (ash, "said", "text", "together");
  grid_talker_say (ash, "again");
  grid_talker_await (oak, "said", "text", "again");
}

/* Kills all whose name matches. */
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
test_who_dies_holds_up_nobody (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  g_autoptr (GridTalker) ash = grid_talker_enter (grid, "ash");
  grid_talker_await_way (grid, "elm", "mpi");
  grid_talker_await_way (grid, "ash", "mpi");
  grid_talker_say (elm, "by MPI");
  grid_talker_await (ash, "said", "text", "by MPI");

  /* a process of the pair, or what has started both: the visit goes on by link, and nothing is lost
   */
  kill_processes (grid, "elm", "infinity-chat-r");
  kill_processes (grid, "ash", "mpiexec|prterun");
  grid_talker_say (elm, "still here");
  grid_talker_await (ash, "said", "text", "still here");
  grid_talker_await (elm, "way", "way", "link");
  grid_talker_await (ash, "way", "way", "link");
  g_assert_cmpuint (grid_talker_find (oak, "gone", "name", "elm"), ==, 0);
  g_assert_cmpuint (grid_talker_find (oak, "gone", "name", "ash"), ==, 0);

  /* a whole node */
  grid_signal_node (grid, "ash", SIGKILL);
  grid_talker_await (oak, "gone", "name", "ash");
  grid_talker_say (oak, "and on");
  grid_talker_await (elm, "said", "text", "and on");
}

/* Else the founder, when it is back, would find its room in the hands of whom it has silenced. */
static void
test_who_is_muted_does_not_take_over (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridTalker) ash = grid_talker_enter (grid, "ash");
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  grid_talker_say (oak, "/mute ash");
  grid_talker_await (ash, "muted", NULL, NULL);
  grid_talker_await (elm, "muted", NULL, NULL);
  grid_signal_node (grid, "oak", SIGKILL);
  grid_talker_await (ash, "entered", "server", "elm");
  g_assert_cmpuint (grid_talker_find (ash, "entered", "server", "ash"), ==, 0);
}

static void
test_a_server_learns_the_orders_it_missed (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  grid_talker_free (grid_talker_enter (grid, "elm"));
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  for (guint i = 0; i < 5; i++)
    grid_talker_say (oak, "what elm misses");
  grid_talker_say (oak, "/remove ash");
  grid_talker_await (oak, "removed", NULL, NULL);
  grid_must (grid, "oak", "chat", "close", NULL);

  grid_must (grid, "elm", "chat", "serve", NULL);
  g_autoptr (GridTalker) ash = grid_talker_enter (grid, "ash");
  g_autoptr (GridTalker) founder = grid_talker_enter (grid, "oak");
  grid_talker_await (ash, "closed", "text", "the founder has removed you");
  grid_talker_say (founder, "/readmit ash");
  grid_talker_await (founder, "readmitted", NULL, NULL);

  /* The later order counts, though the other server has given it the lower place. */
  grid_must (grid, "elm", "chat", "close", NULL);
  grid_must (grid, "oak", "chat", "serve", NULL);
  grid_talker_free (grid_talker_enter (grid, "ash"));
}

/* With more guests, it would be the one to go on. */
static void
test_who_was_muted_while_cut_off_gives_way (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  g_autoptr (GridTalker) ash = grid_talker_enter (grid, "ash");
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  g_assert_true (inf_lab_cut (grid->lab, "oak", NULL));
  grid_talker_say (oak, "/mute elm");
  grid_talker_await (ash, "entered", "server", "elm");
  grid_talker_await (oak, "gone", "name", "ash");
  g_assert_true (inf_lab_heal (grid->lab, "oak", NULL));
  grid_talker_say (ash, "together");
  grid_talker_await (oak, "said", "text", "together");
  grid_talker_await (elm, "muted", NULL, NULL);
}

/* A history that takes longer than any single wait, and programs that fail while the line is full
 */
static void
test_a_slow_server_keeps_its_room (void)
{
  static const char *const hosts[] = { "elm", "ash", "fir" };
  g_autoptr (Grid) grid = grid_start (4);
  g_autofree char *large = g_strnfill (60000, 'x');
  GridTalker *talkers[G_N_ELEMENTS (hosts)];

  grid_must (grid, "oak", "chat", "serve", NULL);
  for (guint i = 1; i <= 4; i++)
    {
      g_autoptr (GridTalker) talker = grid_talker_enter (grid, grid_host (grid, i));
      for (guint k = 0; k < 4; k++)
        grid_talker_say (talker, large);
      grid_talker_say (talker, grid_host (grid, i));
      grid_talker_await (talker, "said", "text", grid_host (grid, i));
    }
  g_assert_true (inf_lab_rate (grid->lab, "oak", 1, NULL));
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    talkers[i] = grid_talker_start (grid, hosts[i]);
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    grid_talker_await (talkers[i], "entered", "server", "oak");
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    grid_talker_await (talkers[i], "way", "way", "mpi");

  kill_processes (grid, "oak", "infinity-chat-r");
  grid_talker_say (talkers[0], "still one room");
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    {
      grid_talker_await (talkers[i], "said", "text", "still one room");
      g_assert_cmpuint (grid_talker_find (talkers[i], "lost", NULL, NULL), ==, 0);
      grid_talker_free (talkers[i]);
    }
}

static void
test_a_program_that_stands_still_is_given_up (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  grid_talker_await (elm, "way", "way", "mpi");
  g_assert_cmpint (lab_fixture_sh (grid->lab, "elm", "pkill -STOP infinity-chat-r", NULL), ==, 0);
  grid_talker_say (elm, "anybody?");
  grid_talker_await (oak, "said", "text", "anybody?");
}

static void
add_tests (void)
{
  if (g_test_slow ())
    {
      g_test_add_func ("/grid/chat-faults/slow-server", test_a_slow_server_keeps_its_room);
      g_test_add_func ("/grid/chat-faults/stands-still",
                       test_a_program_that_stands_still_is_given_up);
      g_test_add_func ("/grid/chat-faults/muted-while-cut-off",
                       test_who_was_muted_while_cut_off_gives_way);
      return;
    }
  g_test_add_func ("/grid/chat-faults/missed-orders", test_a_server_learns_the_orders_it_missed);
  g_test_add_func ("/grid/chat-faults/muted", test_who_is_muted_does_not_take_over);
  g_test_add_func ("/grid/chat-faults/server-dies", test_another_goes_on_when_the_server_dies);
  g_test_add_func ("/grid/chat-faults/falls-apart", test_a_network_falls_apart_and_heals);
  g_test_add_func ("/grid/chat-faults/guest-dies", test_who_dies_holds_up_nobody);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
