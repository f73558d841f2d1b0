#include "client-app/inf-client-notifications.h"
#include "tests/client-app/inf-client-fixture.h"
#include "tests/client-app/inf-jobs-scenario.h"

#include <string.h>

static void
open_jobs (InfClientFixture *fixture)
{
  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_some (fixture->node);
  inf_client_fixture_open (fixture, "jobs");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "lattice-24"));
}

static void
search (InfClientFixture *fixture, const char *text)
{
  gtk_editable_set_text (
      GTK_EDITABLE (inf_gui_test_find (fixture->root, GTK_TYPE_SEARCH_ENTRY, NULL)), text);
}

static GtkListView *
get_view (InfClientFixture *fixture)
{
  return GTK_LIST_VIEW (inf_gui_test_find (fixture->root, GTK_TYPE_LIST_VIEW, NULL));
}

static guint
count_rows (InfClientFixture *fixture)
{
  GtkListView *view = get_view (fixture);

  return view ? g_list_model_get_n_items (G_LIST_MODEL (gtk_list_view_get_model (view))) : 0;
}

/* Returns: the name of the job at @position */
static char *
dup_name (InfClientFixture *fixture, guint position)
{
  GListModel *model = G_LIST_MODEL (gtk_list_view_get_model (get_view (fixture)));
  g_autoptr (InfJobItem) item = g_list_model_get_item (model, position);

  return item ? g_strdup (INF_JOB_ITEM (item)->view.name) : NULL;
}

static void
assert_name (InfClientFixture *fixture, guint position, const char *expected)
{
  g_autofree char *name = dup_name (fixture, position);

  g_assert_cmpstr (name, ==, expected);
}

static void
select_job (InfClientFixture *fixture, const char *name)
{
  GtkSelectionModel *model = gtk_list_view_get_model (get_view (fixture));

  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (model)); i++)
    {
      g_autofree char *found = dup_name (fixture, i);

      if (g_str_equal (found, name))
        gtk_selection_model_select_item (model, i, TRUE);
    }
}

/* Activates @action on the list, as its menu and shortcuts do. */
static gboolean
activate (InfClientFixture *fixture, const char *action)
{
  return gtk_widget_activate_action (GTK_WIDGET (get_view (fixture)), action, NULL);
}

static void
test_no_jobs_yet (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_fixture_open (fixture, "jobs");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Jobs Yet"));
  inf_client_fixture_shoot (fixture, "jobs-empty");
}

static void
test_loading_and_error (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_hold (fixture->node, "Jobs1.ListRange");
  inf_client_fixture_open (fixture, "jobs");
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_SPINNER, NULL));
  inf_client_fixture_shoot (fixture, "jobs-loading");
  inf_desktop_node_answer (fixture->node, "Jobs1.ListRange",
                           g_variant_new_parsed ("(@u 0, @aa{sv} [])"));
  inf_desktop_node_fail (fixture->node, "Jobs1.ListRange", "the job store can't be read");
  inf_job_list_reload (inf_client_model_get_jobs (fixture->model));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "the job store can't be read"));
  inf_client_fixture_shoot (fixture, "jobs-problem");
  inf_jobs_scenario_some (fixture->node);
  inf_gui_test_click (fixture->root, "T_ry Again");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "lattice-24"));
}

static void
test_cancel_needs_confirmation (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  open_jobs (fixture);
  select_job (fixture, "product of primes");
  activate (fixture, "job.cancel");
  inf_gui_test_settle (fixture->root);
  g_assert_null (inf_client_fixture_find_dialog ());
  select_job (fixture, "heat-flow");
  g_assert_true (activate (fixture, "job.cancel"));
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Cancel"));
  inf_gui_test_screenshot (GTK_WINDOW (dialog), "client-jobs-cancel-asks-light");
  inf_gui_test_click (dialog, "_Cancel Job");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Cancel ('job5running"));
}

static void
test_remove_ended_job (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  open_jobs (fixture);
  select_job (fixture, "product of primes");
  activate (fixture, "job.remove");
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Remove"));
  inf_gui_test_click (dialog, "_Keep Files");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Remove ('job"));
  g_assert_false (inf_client_fixture_was_called (fixture, "Results1.Remove"));

  /* The result stays reachable. */
  inf_desktop_node_emit (fixture->node, "Jobs1.JobRemoved",
                         g_variant_new ("(s)", "job4done723456723456723456ab"));
  inf_client_window_show_job (fixture->window, "job4done723456723456723456ab");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "its output files were kept"));
}

static void
test_cancel_error (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  open_jobs (fixture);
  inf_desktop_node_fail (fixture->node, "Jobs1.Cancel", "it is over already");
  select_job (fixture, "heat-flow");
  activate (fixture, "job.cancel");
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  inf_gui_test_click (dialog, "_Cancel Job");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "it is over already"));
}

static void
test_runs_again (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  inf_desktop_node_answer (fixture->node, "Jobs1.GetSpec",
                           g_variant_new_parsed ("({'program': <'taskmult'>, 'nodes': <@u 4>},)"));
  inf_desktop_node_answer (fixture->node, "Jobs1.Submit",
                           g_variant_new_parsed ("('job5running23456723456723456', @as [], @u 0)"));
  select_job (fixture, "product of primes");
  activate (fixture, "job.run-again");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.GetSpec ('job4done"));
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Submit ({'program': <'taskmult'>"));
  /* The app opens the new job. */
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "All Jobs"));
  g_assert_true (inf_gui_test_shows (fixture->root, "heat-flow"));
}

static void
test_jobs_load_in_pages (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_many (fixture->node, 1000);
  inf_client_fixture_open (fixture, "jobs");
  INF_GUI_WAIT (count_rows (fixture) == 1000);
  g_assert_cmpuint (inf_job_list_get_n_active (inf_client_model_get_jobs (fixture->model)), ==, 20);
}

static void
test_survives_a_restart (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  inf_desktop_node_free (fixture->node);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Infinity Is Not Running"));
  fixture->node = inf_desktop_node_new (fixture->dir);
  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_some (fixture->node);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "lattice-24"));
  g_assert_cmpuint (count_rows (fixture), ==, 7);
}

static void
test_lists_progress_and_outcomes (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  g_assert_true (inf_gui_test_shows (fixture->root, "Queued · 4 of 12 hosts are free"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Running · 42 % · step 4,200"));
  g_assert_true (inf_gui_test_shows (fixture->root, "500,000,500,000 · Product of"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Failed · numbers.txt, line 4,711"));
  g_assert_true (inf_gui_test_shows (fixture->root, "6 minutes ago"));
  assert_name (fixture, 0, "protein-fold");
  inf_client_fixture_shoot (fixture, "jobs");
}

static void
test_new_job_is_in_view (InfClientFixture *fixture, gconstpointer data)
{
  GtkAdjustment *adjustment;

  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_many (fixture->node, 30);
  inf_client_fixture_open (fixture, "jobs");
  INF_GUI_WAIT (count_rows (fixture) == 30);
  inf_gui_test_settle (fixture->root);
  adjustment = gtk_scrollable_get_vadjustment (GTK_SCROLLABLE (get_view (fixture)));
  inf_jobs_scenario_tell (fixture->node, "new",
                          "{'state': <'queued'>, 'submitted-unix': <@x 9000000000000000>}");
  INF_GUI_WAIT (count_rows (fixture) == 31);
  inf_gui_test_settle (fixture->root);
  g_assert_cmpfloat (gtk_adjustment_get_value (adjustment), ==, 0);
}

static void
test_offline_notice (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  g_assert_false (inf_gui_test_shows (fixture->root, "Jobs will wait"));
  inf_desktop_node_set (fixture->node, "Node1.State", "'offline'");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Jobs will wait"));
  inf_gui_test_click (fixture->root, "Conn_ect");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Node1.Connect"));
}

static void
test_search_and_filter (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  search (fixture, "TASKMULT");
  INF_GUI_WAIT (count_rows (fixture) == 1);
  assert_name (fixture, 0, "product of primes");
  search (fixture, "fir");
  INF_GUI_WAIT (count_rows (fixture) == 3);
  search (fixture, "nothing like it");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Jobs Found"));
  inf_gui_test_click (fixture->root, "Show _All Jobs");
  INF_GUI_WAIT (count_rows (fixture) == 7);

  /* A job leaves the filter "Active" when it ends. */
  g_object_set (inf_gui_test_find (fixture->root, GTK_TYPE_DROP_DOWN, NULL), "selected", 1, NULL);
  INF_GUI_WAIT (count_rows (fixture) == 3);
  inf_jobs_scenario_tell (fixture->node, "job5running23456723456723456", "{'state': <'done'>}");
  INF_GUI_WAIT (count_rows (fixture) == 2);
}

static void
test_edit_submits_nothing (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  inf_desktop_node_answer (fixture->node, "Jobs1.GetSpec",
                           g_variant_new_parsed ("({'program': <'/bin/cat'>},)"));
  select_job (fixture, "product of primes");
  activate (fixture, "job.edit");
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "lattice-24"));
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
}

static void
test_run_again_warns_about_stdin (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  inf_desktop_node_answer (
      fixture->node, "Jobs1.GetSpec",
      g_variant_new_parsed ("({'program': <'/bin/cat'>, 'needs-stdin': <true>},)"));
  select_job (fixture, "product of primes");
  activate (fixture, "job.run-again");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "read standard input"));
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
}

/* These tests have no session bus, and a critical would abort them. */
static void
test_job_ends_without_session_bus (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GApplication) application = g_application_new ("org.infinitygrid.Test", 0);
  g_autoptr (InfClientNotifications) notifications = NULL;

  g_assert_true (g_application_register (application, NULL, NULL));
  notifications = inf_client_notifications_new (application, fixture->model, fixture->settings);
  open_jobs (fixture);
  inf_jobs_scenario_tell (fixture->node, "job5running23456723456723456",
                          "{'state': <'done'>, 'summary': <'all of it'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "all of it"));
}

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  INF_CLIENT_TEST ("/client-jobs/no-jobs-yet", test_no_jobs_yet);
  INF_CLIENT_TEST ("/client-jobs/loading-and-error", test_loading_and_error);
  INF_CLIENT_TEST ("/client-jobs/cancel-needs-confirmation", test_cancel_needs_confirmation);
  INF_CLIENT_TEST ("/client-jobs/remove-ended-job", test_remove_ended_job);
  INF_CLIENT_TEST ("/client-jobs/cancel-error", test_cancel_error);
  INF_CLIENT_TEST ("/client-jobs/runs-again", test_runs_again);
  INF_CLIENT_TEST ("/client-jobs/jobs-load-in-pages", test_jobs_load_in_pages);
  INF_CLIENT_TEST ("/client-jobs/survives-a-restart", test_survives_a_restart);
  INF_CLIENT_TEST ("/client-jobs/lists-progress-and-outcomes", test_lists_progress_and_outcomes);
  INF_CLIENT_TEST ("/client-jobs/new-job-is-in-view", test_new_job_is_in_view);
  INF_CLIENT_TEST ("/client-jobs/offline-notice", test_offline_notice);
  INF_CLIENT_TEST ("/client-jobs/search-and-filter", test_search_and_filter);
  INF_CLIENT_TEST ("/client-jobs/edit-submits-nothing", test_edit_submits_nothing);
  INF_CLIENT_TEST ("/client-jobs/run-again-warns-about-stdin", test_run_again_warns_about_stdin);
  INF_CLIENT_TEST ("/client-jobs/job-ends-without-session-bus", test_job_ends_without_session_bus);
  return g_test_run ();
}
