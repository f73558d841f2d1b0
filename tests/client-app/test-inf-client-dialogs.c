#include "client-app/inf-client-application.h"
#include "client-app/inf-client-settings.h"
#include "tests/client-app/inf-client-fixture.h"
#include "widgets/app/inf-about.h"
#include "widgets/app/inf-help-window.h"

/* Tests for the dialogs of the client app. */

static GtkWidget *
await_dialog (void)
{
  GtkWidget *dialog = NULL;

  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  inf_gui_test_settle (dialog);
  return dialog;
}

static void
shoot_dialog (GtkWidget *dialog, const char *name)
{
  inf_gui_test_screenshots (GTK_WINDOW (dialog), name);
  gtk_window_destroy (GTK_WINDOW (dialog));
}

static void
test_settings (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *settings;
  GtkWidget *jobs;

  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_set (fixture->node, "Host1.Policy", "{'hosting': <false>}");
  inf_client_fixture_open (fixture, "submit");
  settings
      = inf_client_settings_show (GTK_WINDOW (fixture->window), fixture->model, fixture->settings);
  INF_GUI_WAIT (gtk_widget_get_mapped (settings));
  g_assert_true (inf_gui_test_shows (settings, "birch · birc hid2"));
  gtk_switch_set_active (GTK_SWITCH (inf_gui_test_find (settings, GTK_TYPE_SWITCH, NULL)), TRUE);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Host1.SetPolicy ({'hosting': <true>},)"));
  jobs = gtk_widget_get_ancestor (inf_gui_test_find (settings, GTK_TYPE_LABEL, "Finished Jobs"),
                                  ADW_TYPE_ACTION_ROW);
  jobs = adw_action_row_get_activatable_widget (ADW_ACTION_ROW (jobs));
  g_assert_true (gtk_switch_get_active (GTK_SWITCH (jobs)));
  gtk_switch_set_active (GTK_SWITCH (jobs), FALSE);
  g_assert_false (g_settings_get_boolean (fixture->settings, "notify-jobs"));
  shoot_dialog (settings, "client-settings");
}

static void
test_signing_out (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_fixture_open (fixture, "submit");
  gtk_widget_activate_action (fixture->root, "win.sign-out", NULL);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Identity1.Lock ('',)"));
  g_assert_null (inf_client_fixture_find_dialog ());
}

/* infinityd refuses to sign out while jobs are running. */
static void
test_signing_out_during_job_needs_confirmation (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_refuse (fixture->node, "Identity1.Lock", "2 jobs run");
  inf_client_fixture_open (fixture, "submit");
  gtk_widget_activate_action (fixture->root, "win.sign-out", NULL);
  dialog = await_dialog ();
  g_assert_true (inf_gui_test_shows (dialog, "2 jobs run"));
  inf_gui_test_screenshot (GTK_WINDOW (dialog), "client-sign-out-asks-light");
  inf_gui_test_click (dialog, "_Stop Now");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Identity1.Lock ('stop',)"));
}

static void
test_help (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_fixture_open (fixture, "submit");
  inf_help_window_show (GTK_WINDOW (fixture->window), "/org/infinitygrid/Client/help.ui");
  shoot_dialog (await_dialog (), "client-help");
}

static void
test_about (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *about;

  inf_client_scenario_ready (fixture->node);
  inf_client_fixture_open (fixture, "submit");
  inf_about_show (GTK_WINDOW (fixture->window), INF_CLIENT_APPLICATION_ID, "Infinity Client",
                  "Run programs on the nodes of a grid");
  about = await_dialog ();
  g_assert_true (inf_gui_test_shows (about, "Infinity Client"));
  shoot_dialog (about, "client-about");
}

/* Shortcuts and file opening need a real application object. */
static void
test_shortcuts_and_a_job_file (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (InfClientApplication) application = inf_client_application_new ();
  g_autofree char *path = g_build_filename (fixture->dir, "my.infinity-job", NULL);
  g_autoptr (GFile) file = g_file_new_for_path (path);
  GtkWindow *window;
  GtkWidget *shortcuts;

  g_assert_true (g_file_set_contents (
      path, "[Infinity Job]\nVersion=1\nProgram=pi\nArguments=hello;\n", -1, NULL));
  inf_client_scenario_ready (fixture->node);
  g_application_set_flags (G_APPLICATION (application),
                           G_APPLICATION_NON_UNIQUE | G_APPLICATION_HANDLES_OPEN);
  g_assert_true (g_application_register (G_APPLICATION (application), NULL, NULL));
  g_application_open (G_APPLICATION (application), &file, 1, "");
  window = gtk_application_get_active_window (GTK_APPLICATION (application));
  INF_GUI_WAIT (inf_gui_test_shows (GTK_WIDGET (window), "Estimate Pi"));
  gtk_widget_activate_action (GTK_WIDGET (window), "app.shortcuts", NULL);
  shortcuts = await_dialog ();
  g_assert_true (inf_gui_test_shows (shortcuts, "Run Job"));
  shoot_dialog (shortcuts, "client-shortcuts");
  gtk_window_destroy (window);
}

#define ADD(path, function) INF_CLIENT_TEST ("/client-dialogs/" path, function)

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  ADD ("settings", test_settings);
  ADD ("signing-out", test_signing_out);
  ADD ("signing-out-during-job-needs-confirmation", test_signing_out_during_job_needs_confirmation);
  ADD ("help", test_help);
  ADD ("about", test_about);
  ADD ("shortcuts-and-a-job-file", test_shortcuts_and_a_job_file);
  return g_test_run ();
}
