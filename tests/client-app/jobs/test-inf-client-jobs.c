#include "client-app/submit/inf-form-row.h"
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
choose (InfClientFixture *fixture, const char *chip)
{
  GtkWidget *button = inf_gui_test_find (fixture->root, GTK_TYPE_TOGGLE_BUTTON, chip);

  g_assert_nonnull (button);
  gtk_toggle_button_set_active (GTK_TOGGLE_BUTTON (button), TRUE);
  inf_gui_test_settle (fixture->root);
}

static void
search (InfClientFixture *fixture, const char *text)
{
  gtk_editable_set_text (
      GTK_EDITABLE (inf_gui_test_find (fixture->root, GTK_TYPE_SEARCH_ENTRY, NULL)), text);
}

static GtkColumnView *
get_view (InfClientFixture *fixture)
{
  return GTK_COLUMN_VIEW (inf_gui_test_find (fixture->root, GTK_TYPE_COLUMN_VIEW, NULL));
}

/* Returns: the name of the job at @position */
static char *
dup_name (InfClientFixture *fixture, guint position)
{
  GListModel *model = G_LIST_MODEL (gtk_column_view_get_model (get_view (fixture)));
  g_autoptr (InfJobItem) item = g_list_model_get_item (model, position);

  return item ? g_strdup (inf_job_item_get_facts (item)->name) : NULL;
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
  GtkSelectionModel *model = gtk_column_view_get_model (get_view (fixture));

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
test_lists_jobs_with_reason_and_progress (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Waiting: 4 of 12 hosts are free"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Failed: numbers.txt, line 4,711"));
  g_assert_true (inf_gui_test_shows (fixture->root, "42 %"));
  g_assert_true (inf_gui_test_shows (fixture->root, "12 requested"));
  g_assert_true (inf_gui_test_shows (fixture->root, "7 jobs, 3 active"));
  assert_name (fixture, 0, "protein-fold");
  inf_client_fixture_shoot (fixture, "jobs");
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
test_offline_notice (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *notice;

  open_jobs (fixture);
  notice = gtk_widget_get_first_child (inf_gui_test_find (fixture->root, GTK_TYPE_REVEALER, NULL));
  gtk_test_accessible_assert_state (notice, GTK_ACCESSIBLE_STATE_HIDDEN, TRUE);
  inf_desktop_node_set (fixture->node, "Node1.State", "'offline'");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "disconnected from the grid"));
  gtk_test_accessible_assert_state (notice, GTK_ACCESSIBLE_STATE_HIDDEN, FALSE);
  inf_client_fixture_shoot (fixture, "jobs-offline");
  inf_gui_test_click (fixture->root, "Conn_ect");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Node1.Connect"));
}

static void
test_filter_is_saved (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  choose (fixture, "_Failed");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "2 of 7 jobs"));
  g_assert_false (inf_gui_test_shows (fixture->root, "heat-flow"));
  inf_client_fixture_shoot (fixture, "jobs-failed");
  choose (fixture, "Ac_tive");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "3 of 7 jobs"));
  gtk_window_destroy (GTK_WINDOW (fixture->window));
  fixture->window = inf_client_window_new (NULL, fixture->model, fixture->settings);
  fixture->root = GTK_WIDGET (fixture->window);
  inf_client_window_show_page (fixture->window, "jobs");
  gtk_window_present (GTK_WINDOW (fixture->window));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "3 of 7 jobs"));
}

static void
test_ended_job_leaves_active_filter (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  choose (fixture, "Ac_tive");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "heat-flow"));
  inf_jobs_scenario_tell (fixture->node, "job5running23456723456723456", "{'state': <'done'>}");
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "heat-flow"));
  g_assert_true (inf_gui_test_shows (fixture->root, "2 of 7 jobs"));
}

static void
test_searches (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  search (fixture, "TASKMULT");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "1 of 7 jobs"));
  assert_name (fixture, 0, "product of primes");
  search (fixture, "fir");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "3 of 7 jobs"));
  search (fixture, "nothing like it");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Jobs Found"));
  inf_client_fixture_shoot (fixture, "jobs-nothing-found");
  inf_gui_test_click (fixture->root, "Show _All Jobs");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "7 jobs, 3 active"));
}

static GtkColumnViewColumn *
find_column (InfClientFixture *fixture, const char *title)
{
  GListModel *columns = gtk_column_view_get_columns (get_view (fixture));

  for (guint i = 0; i < g_list_model_get_n_items (columns); i++)
    {
      g_autoptr (GtkColumnViewColumn) column = g_list_model_get_item (columns, i);

      if (g_str_equal (gtk_column_view_column_get_title (column), title))
        return column;
    }
  g_assert_not_reached ();
}

static void
test_sort_order_is_saved (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *sort = NULL;

  open_jobs (fixture);
  gtk_column_view_sort_by_column (get_view (fixture), find_column (fixture, "Cost"),
                                  GTK_SORT_DESCENDING);
  inf_gui_test_settle (fixture->root);
  assert_name (fixture, 0, "product of primes");
  sort = g_settings_get_string (fixture->settings, "jobs-sort");
  g_assert_cmpstr (sort, ==, "spent");
  g_assert_true (g_settings_get_boolean (fixture->settings, "jobs-sort-descending"));
  gtk_column_view_sort_by_column (get_view (fixture), find_column (fixture, "Name"),
                                  GTK_SORT_ASCENDING);
  inf_gui_test_settle (fixture->root);
  assert_name (fixture, 0, "climate-2100");
  g_assert_false (g_settings_get_boolean (fixture->settings, "jobs-sort-descending"));
  gtk_window_destroy (GTK_WINDOW (fixture->window));
  fixture->window = inf_client_window_new (NULL, fixture->model, fixture->settings);
  fixture->root = GTK_WIDGET (fixture->window);
  inf_client_window_show_page (fixture->window, "jobs");
  gtk_window_present (GTK_WINDOW (fixture->window));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "climate-2100"));
  assert_name (fixture, 0, "climate-2100");
}

static void
test_elapsed_time_updates_in_place (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *label;
  g_autofree char *before = NULL;

  open_jobs (fixture);
  INF_GUI_WAIT ((label = inf_gui_test_find (fixture->root, GTK_TYPE_LABEL, "6 min ")) != NULL);
  g_object_add_weak_pointer (G_OBJECT (label), (gpointer *)&label);
  before = g_strdup (gtk_label_get_text (GTK_LABEL (label)));
  INF_GUI_WAIT (!g_str_equal (gtk_label_get_text (GTK_LABEL (label)), before));
  g_assert_nonnull (label);
  g_object_remove_weak_pointer (G_OBJECT (label), (gpointer *)&label);
}

static void
test_cancel_needs_confirmation (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  open_jobs (fixture);
  select_job (fixture, "product of primes");
  activate (fixture, "jobs.cancel");
  inf_gui_test_settle (fixture->root);
  g_assert_null (inf_client_fixture_find_dialog ());
  select_job (fixture, "heat-flow");
  g_assert_true (activate (fixture, "jobs.cancel"));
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
  activate (fixture, "jobs.remove");
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Remove"));
  inf_gui_test_click (dialog, "_Remove");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Remove ('job"));
}

static void
test_cancel_error (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  open_jobs (fixture);
  inf_desktop_node_fail (fixture->node, "Jobs1.Cancel", "it is over already");
  select_job (fixture, "heat-flow");
  activate (fixture, "jobs.cancel");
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
  activate (fixture, "jobs.run-again");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.GetSpec ('job4done"));
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Submit ({'program': <'taskmult'>"));
  /* The app opens the new job. */
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "All Jobs"));
  g_assert_true (inf_gui_test_shows (fixture->root, "heat-flow"));
}

/* Returns: (nullable): the row below @widget that edits @field */
static InfFormRow *
find_row (GtkWidget *widget, const char *field)
{
  InfFormRow *found = NULL;

  if (INF_IS_FORM_ROW (widget)
      && g_str_equal (inf_form_row_get_field (INF_FORM_ROW (widget)), field))
    return INF_FORM_ROW (widget);
  for (GtkWidget *child = gtk_widget_get_first_child (widget); child && !found;
       child = gtk_widget_get_next_sibling (child))
    found = find_row (child, field);
  return found;
}

/* @planned: the arguments of a call */
static void
assert_same_spec (GVariant *planned, GVariant *spec)
{
  g_autoptr (GVariant) found = g_variant_get_child_value (planned, 0);
  GVariantIter iter;
  const char *key;
  GVariant *value;

  g_assert_cmpuint (g_variant_n_children (found), ==, g_variant_n_children (spec));
  g_variant_iter_init (&iter, spec);
  while (g_variant_iter_loop (&iter, "{&sv}", &key, &value))
    {
      g_autoptr (GVariant) same = g_variant_lookup_value (found, key, NULL);

      g_test_message ("%s", key);
      g_assert_nonnull (same);
      g_assert_cmpvariant (same, value);
    }
}

/* Every value differs from the form's default. */
static GVariant *
make_full_spec (InfClientFixture *fixture)
{
  g_autofree char *points = g_build_filename (fixture->dir, "points.txt", NULL);
  g_autofree char *walls = g_build_filename (fixture->dir, "walls.txt", NULL);
  const char *const args[]
      = { "mine", "--block", "4096", "--source", "good", "--trace", "--deep", "two words", NULL };
  const char *const outputs[] = { "*.txt", "plots/*", NULL };
  const char *const env[] = { "OMP_NUM_THREADS=2", "TITLE=two words", NULL };
  GVariantBuilder inputs;
  GVariantDict dict;

  g_assert_true (g_file_set_contents (points, "1 2\n", -1, NULL));
  g_assert_true (g_file_set_contents (walls, "3 4\n", -1, NULL));
  g_variant_builder_init (&inputs, G_VARIANT_TYPE ("a(ss)"));
  g_variant_builder_add (&inputs, "(ss)", "points.txt", points);
  g_variant_builder_add (&inputs, "(ss)", "walls.txt", walls);
  g_variant_dict_init (&dict, NULL);
  g_variant_dict_insert (&dict, "kind", "s", "builtin");
  g_variant_dict_insert (&dict, "program", "s", "pi");
  g_variant_dict_insert (&dict, "args", "^as", args);
  g_variant_dict_insert (&dict, "env", "^as", env);
  g_variant_dict_insert (&dict, "inputs", "a(ss)", &inputs);
  g_variant_dict_insert (&dict, "outputs", "^as", outputs);
  g_variant_dict_insert (&dict, "name", "s", "darts");
  g_variant_dict_insert (&dict, "to", "s", fixture->dir);
  g_variant_dict_insert (&dict, "nodes", "u", 5);
  g_variant_dict_insert (&dict, "slots", "u", 3);
  g_variant_dict_insert (&dict, "memory-bytes", "t", (guint64)3 << 30);
  g_variant_dict_insert (&dict, "time-limit-us", "t", (guint64)45 * 60 * G_USEC_PER_SEC);
  g_variant_dict_insert (&dict, "max-price-ucredits", "t", (guint64)1000);
  g_variant_dict_insert (&dict, "retries", "u", 2);
  g_variant_dict_insert (&dict, "wait-for-hosts", "b", TRUE);
  g_variant_dict_insert (&dict, "internet", "s", "*");
  return g_variant_ref_sink (g_variant_dict_end (&dict));
}

static void
assert_form (InfClientFixture *fixture)
{
  const char *const expected[][2] = {
    { "what", "builtin:pi" },
    { "parameter:label", "mine" },
    { "parameter:block", "4 KiB" },
    { "parameter:source", "good" },
    { "parameter:trace", "true" },
    { "arguments", "--deep 'two words'" },
    { "nodes", "5" },
    { "slots", "3" },
    { "minutes", "45" },
    { "retries", "2" },
    { "waits", "true" },
    { "internet", "true" },
    { "memory", "3 GiB" },
    { "max-price", "3.6" },
    { "outputs", "'*.txt' 'plots/*'" },
    { "name", "darts" },
    { "to", fixture->dir },
  };

  for (guint i = 0; i < G_N_ELEMENTS (expected); i++)
    {
      InfFormRow *row = find_row (fixture->root, expected[i][0]);

      g_test_message ("%s", expected[i][0]);
      g_assert_nonnull (row);
      g_assert_true (gtk_widget_get_visible (GTK_WIDGET (row)));
      g_assert_cmpstr (inf_form_row_get_value (row), ==, expected[i][1]);
    }
  g_assert_nonnull (inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, "points.txt"));
  g_assert_nonnull (inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, "walls.txt"));
}

/* The form plans the same job, which can be edited before it runs. */
static void
test_duplicates_into_a_submission (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GVariant) spec = make_full_spec (fixture);
  g_autoptr (GVariant) planned = NULL;
  const char *call;

  open_jobs (fixture);
  inf_desktop_node_answer (fixture->node, "Jobs1.GetSpec", g_variant_new ("(@a{sv})", spec));
  select_job (fixture, "product of primes");
  inf_desktop_node_forget_calls (fixture->node);
  activate (fixture, "jobs.duplicate");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.GetSpec ('job4done"));
  INF_GUI_WAIT (find_row (fixture->root, "parameter:trace"));
  assert_form (fixture);
  INF_GUI_WAIT ((call = inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan")) != NULL
                && strstr (call, "'darts'"));
  planned = g_variant_parse (NULL, call + strlen ("Jobs1.Plan "), NULL, NULL, NULL);
  g_assert_nonnull (planned);
  assert_same_spec (planned, spec);
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
}

/* @action opens the form with a warning, and submits nothing. */
static void
assert_warns_about_stdin (InfClientFixture *fixture, const char *action)
{
  open_jobs (fixture);
  inf_desktop_node_answer (
      fixture->node, "Jobs1.GetSpec",
      g_variant_new_parsed ("({'program': <'/bin/cat'>, 'needs-stdin': <true>},)"));
  select_job (fixture, "product of primes");
  activate (fixture, action);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "read standard input"));
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
  inf_gui_test_screenshot (GTK_WINDOW (gtk_widget_get_root (fixture->root)), "submit-stdin-light");
  gtk_widget_activate_action_variant (fixture->root, "win.submit-again",
                                      g_variant_new_parsed ("{'program': <'/bin/true'>}"));
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "read standard input"));
}

static void
test_duplicate_warns_about_stdin (InfClientFixture *fixture, gconstpointer data)
{
  assert_warns_about_stdin (fixture, "jobs.duplicate");
}

static void
test_run_again_warns_about_stdin (InfClientFixture *fixture, gconstpointer data)
{
  assert_warns_about_stdin (fixture, "jobs.run-again");
}

static void
test_unavailable_actions_are_disabled (InfClientFixture *fixture, gconstpointer data)
{
  open_jobs (fixture);
  select_job (fixture, "heat-flow");
  activate (fixture, "jobs.show-result");
  inf_gui_test_settle (fixture->root);
  g_assert_true (inf_gui_test_shows (fixture->root, "7 jobs, 3 active"));
  select_job (fixture, "product of primes");
  activate (fixture, "jobs.show-result");
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "7 jobs, 3 active"));
}

static void
test_jobs_load_in_pages (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_many (fixture->node, 10000);
  inf_client_fixture_open (fixture, "jobs");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "10000 jobs, 20 active"));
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
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "7 jobs, 3 active"));
}

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  INF_CLIENT_TEST ("/client-jobs/lists-jobs-with-reason-and-progress",
                   test_lists_jobs_with_reason_and_progress);
  INF_CLIENT_TEST ("/client-jobs/no-jobs-yet", test_no_jobs_yet);
  INF_CLIENT_TEST ("/client-jobs/loading-and-error", test_loading_and_error);
  INF_CLIENT_TEST ("/client-jobs/offline-notice", test_offline_notice);
  INF_CLIENT_TEST ("/client-jobs/filter-is-saved", test_filter_is_saved);
  INF_CLIENT_TEST ("/client-jobs/ended-job-leaves-active-filter",
                   test_ended_job_leaves_active_filter);
  INF_CLIENT_TEST ("/client-jobs/searches", test_searches);
  INF_CLIENT_TEST ("/client-jobs/sort-order-is-saved", test_sort_order_is_saved);
  INF_CLIENT_TEST ("/client-jobs/elapsed-time-updates-in-place",
                   test_elapsed_time_updates_in_place);
  INF_CLIENT_TEST ("/client-jobs/cancel-needs-confirmation", test_cancel_needs_confirmation);
  INF_CLIENT_TEST ("/client-jobs/remove-ended-job", test_remove_ended_job);
  INF_CLIENT_TEST ("/client-jobs/cancel-error", test_cancel_error);
  INF_CLIENT_TEST ("/client-jobs/runs-again", test_runs_again);
  INF_CLIENT_TEST ("/client-jobs/duplicates-into-a-submission", test_duplicates_into_a_submission);
  INF_CLIENT_TEST ("/client-jobs/unavailable-actions-are-disabled",
                   test_unavailable_actions_are_disabled);
  INF_CLIENT_TEST ("/client-jobs/jobs-load-in-pages", test_jobs_load_in_pages);
  INF_CLIENT_TEST ("/client-jobs/duplicate-warns-about-stdin", test_duplicate_warns_about_stdin);
  INF_CLIENT_TEST ("/client-jobs/run-again-warns-about-stdin", test_run_again_warns_about_stdin);
  INF_CLIENT_TEST ("/client-jobs/survives-a-restart", test_survives_a_restart);
  return g_test_run ();
}
