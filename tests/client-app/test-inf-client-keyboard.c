#include "tests/client-app/inf-client-fixture.h"
#include "tests/client-app/inf-jobs-scenario.h"
#include "tests/widgets/inf-keyboard-walk.h"

/* Checks that every control on every page can be reached with the keyboard. */

static void
open_all (InfClientFixture *fixture, const char *page)
{
  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_some (fixture->node);
  inf_client_scenario_own_some (fixture->node);
  inf_client_fixture_open (fixture, page);
}

static void
test_every_screen (InfClientFixture *fixture, gconstpointer data)
{
  static const char *const pages[][2]
      = { { "submit", "Runs on ash" }, { "jobs", "lattice-24" }, { "credits", "Welcome Grant" },
          { "files", "numbers.txt" },  { "grid", "oak" },        { "chat", "lobby" } };

  open_all (fixture, "submit");
  for (guint i = 0; i < G_N_ELEMENTS (pages); i++)
    {
      gtk_widget_activate_action (fixture->root, "win.show-page", "s", pages[i][0]);
      INF_GUI_WAIT (inf_gui_test_shows (fixture->root, pages[i][1]));
      inf_keyboard_walk_check (fixture->root, pages[i][0]);
    }
}

static void
test_jobs (InfClientFixture *fixture, gconstpointer data)
{
  static const char *const jobs[][2] = { { "job5running23456723456723456", "_Cancel" },
                                         { "job4done723456723456723456ab", "Run Again" } };

  open_all (fixture, "jobs");
  for (guint i = 0; i < G_N_ELEMENTS (jobs); i++)
    {
      gtk_widget_activate_action (fixture->root, "win.show-job", "s", jobs[i][0]);
      INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, jobs[i][1]));
      inf_keyboard_walk_check (fixture->root, jobs[i][0]);
    }
}

static void
test_room (InfClientFixture *fixture, gconstpointer data)
{
  open_all (fixture, "chat");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "lobby"));
  gtk_widget_activate_action (fixture->root, "win.show-room", "s", "lobby");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Chat1.Enter"));
  inf_client_scenario_talk (fixture->node);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Good morning!"));
  inf_keyboard_walk_check (fixture->root, "a room");
}

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  INF_CLIENT_TEST ("/client-keyboard/every-screen", test_every_screen);
  INF_CLIENT_TEST ("/client-keyboard/jobs", test_jobs);
  INF_CLIENT_TEST ("/client-keyboard/room", test_room);
  return g_test_run ();
}
