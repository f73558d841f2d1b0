#include "client-app/submit/inf-client-submit.h"
#include "client-app/submit/inf-form-row.h"
#include "tests/client-app/inf-client-fixture.h"

#include <glib/gstdio.h>

#define TITLE "Runs on 4 nodes: ash, elm, fir, oak"

static void
open_ready (InfClientFixture *fixture)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, TITLE));
}

static InfClientSubmit *
get_page (InfClientFixture *fixture)
{
  return INF_CLIENT_SUBMIT (inf_gui_test_find (fixture->root, INF_TYPE_CLIENT_SUBMIT, NULL));
}

/* Changes a row's control as a user would, so that it emits its signal. */
static void
type (InfClientFixture *fixture, const char *title, const char *text)
{
  GtkWidget *row = inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, title);
  GtkWidget *control;

  if (!row)
    g_error ("no field is called “%s”", title);
  if ((control = inf_gui_test_find (row, GTK_TYPE_SPIN_BUTTON, NULL)))
    gtk_spin_button_set_value (GTK_SPIN_BUTTON (control), g_ascii_strtod (text, NULL));
  else if ((control = inf_gui_test_find (row, GTK_TYPE_SWITCH, NULL)))
    gtk_switch_set_active (GTK_SWITCH (control), g_str_equal (text, "true"));
  else if ((control = inf_gui_test_find (row, GTK_TYPE_DROP_DOWN, NULL)))
    gtk_drop_down_set_selected (GTK_DROP_DOWN (control), (guint)g_ascii_strtoull (text, NULL, 10));
  else
    gtk_editable_set_text (GTK_EDITABLE (inf_gui_test_find (row, GTK_TYPE_ENTRY, NULL)), text);
}

static void
expand (InfClientFixture *fixture)
{
  GtkWidget *more = inf_gui_test_find (fixture->root, ADW_TYPE_EXPANDER_ROW, "Advanced");

  adw_expander_row_set_expanded (ADW_EXPANDER_ROW (more), TRUE);
  inf_gui_test_settle (fixture->root);
}

static gboolean
can_run (InfClientFixture *fixture)
{
  GtkWidget *button = inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Run");

  return button && gtk_widget_is_sensitive (button);
}

/* Returns: (transfer full): an existing file in the state directory of the node */
static char *
make_file (InfClientFixture *fixture, const char *name, const char *content)
{
  g_autoptr (GError) error = NULL;
  char *path = g_build_filename (fixture->dir, name, NULL);

  g_file_set_contents (path, content, -1, &error);
  g_assert_no_error (error);
  return path;
}

static void
drop (InfClientFixture *fixture, const char *path)
{
  g_autoptr (GFile) file = g_file_new_for_path (path);

  g_assert_true (inf_client_fixture_drop (GTK_WIDGET (get_page (fixture)), file));
}

static void
test_plan_and_run_task (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_answer (fixture->node, "Jobs1.Submit",
                           g_variant_new_parsed ("('jobid1', ['.env', '.git/'], @u 3)"));
  open_ready (fixture);
  g_assert_true (inf_gui_test_shows (
      fixture->root,
      "0.21 credits per minute · at most 12.60 in total · balance afterward at least 971.75"));
  inf_client_fixture_shoot (fixture, "submit");
  type (fixture, "Nodes", "4");
  g_assert_false (can_run (fixture));
  INF_GUI_WAIT (can_run (fixture));
  gtk_widget_activate_action (fixture->root, "win.run", NULL);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
  g_assert_nonnull (strstr (inf_desktop_node_find_call (fixture->node, "Jobs1.Submit"),
                            "'args': <['--generate', '1000000']>"));
  g_assert_nonnull (
      strstr (inf_desktop_node_find_call (fixture->node, "Jobs1.Submit"), "'nodes': <uint32 4>"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Skipped 3 inputs: .env, .git/, …"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "submitted from another node"));
}

static void
test_copying_shows_progress_and_can_be_cancelled (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_hold (fixture->node, "Jobs1.Submit");
  open_ready (fixture);
  INF_GUI_WAIT (can_run (fixture));
  gtk_widget_activate_action (fixture->root, "win.run", NULL);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
  g_autofree char *id = inf_client_fixture_get_copy_id (fixture, "Jobs1.Submit");
  inf_desktop_node_emit (fixture->node, "Copies1.Progress",
                         g_variant_new ("(stt)", id, (guint64)9500000, (guint64)19000000));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "9.1\u00a0MiB of 18.1\u00a0MiB"));
  inf_gui_test_click (fixture->root, "Cancel");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Copies1.Cancel"));
  inf_desktop_node_cancel_held (fixture->node, "Jobs1.Submit");
  INF_GUI_WAIT (can_run (fixture));
  g_assert_false (inf_gui_test_shows (fixture->root, "Copying input files"));
}

static void
test_submit_error (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_fail (fixture->node, "Jobs1.Submit", "the disk is full");
  open_ready (fixture);
  INF_GUI_WAIT (can_run (fixture));
  gtk_widget_activate_action (fixture->root, "win.run", NULL);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "the disk is full"));
  INF_GUI_WAIT (can_run (fixture));
}

static void
test_form_matches_task (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  type (fixture, "Task", "1");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "By throwing darts."));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "“Label” is required."));
  g_assert_false (can_run (fixture));
  g_assert_null (inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Random Integers"));
  inf_client_fixture_shoot (fixture, "submit-missing");
  type (fixture, "Label", "mine");
  type (fixture, "Random Numbers", "1");
  type (fixture, "Draw the Darts", "true");
  inf_desktop_node_forget_calls (fixture->node);
  INF_GUI_WAIT (can_run (fixture));
  g_assert_nonnull (
      strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
              "'args': <['mine', '--block', '1048576', '--source', 'good', '--trace']>"));
}

static void
test_invalid_fields_are_marked (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *row;

  open_ready (fixture);
  type (fixture, "Random Integers", "many");
  row = inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Random Integers");
  g_assert_true (gtk_widget_has_css_class (row, "error"));
  g_assert_true (inf_gui_test_shows (row, "Enter a whole number"));
  g_assert_true (inf_gui_test_shows (fixture->root, "A setting is invalid"));
  g_assert_false (can_run (fixture));
  inf_client_fixture_shoot (fixture, "submit-wrong");
  type (fixture, "Random Integers", "12");
  g_assert_false (gtk_widget_has_css_class (row, "error"));
  INF_GUI_WAIT (can_run (fixture));
}

static void
test_impossible_job_shows_reason (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_scenario_lack (fixture->node);
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "The job cannot run now"));
  g_assert_true (inf_gui_test_shows (
      fixture->root, "4 of 5 requested nodes are available (yew is not accepting jobs)."));
  g_assert_false (inf_gui_test_shows (fixture->root, "try --nodes"));
  g_assert_false (can_run (fixture));
  inf_client_fixture_shoot (fixture, "submit-refused");
  inf_client_scenario_plan (fixture->node);
  inf_desktop_node_forget_calls (fixture->node);
  inf_gui_test_click (fixture->root, "Use 4 Nodes");
  INF_GUI_WAIT (can_run (fixture));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'nodes': <uint32 4>"));
}

static void
test_submit_job_that_must_wait (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_scenario_refuse (fixture->node, "no host is there");
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Queue Job"));
  inf_gui_test_click (fixture->root, "Queue Job");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "The job will be queued until it can run"));
  g_assert_true (can_run (fixture));
}

static void
test_stale_plan_is_dropped (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  inf_desktop_node_forget_calls (fixture->node);
  inf_desktop_node_hold (fixture->node, "Jobs1.Plan");
  type (fixture, "Slots per Node", "2");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Plan"));
  g_assert_false (can_run (fixture));
  inf_client_scenario_refuse (fixture->node, "only 3 slots are free");
  type (fixture, "Slots per Node", "3");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "only 3 slots are free"));
}

static void
test_plan_error (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  inf_desktop_node_fail (fixture->node, "Jobs1.Plan", "a job needs luck");
  type (fixture, "Slots per Node", "2");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "a job needs luck"));
  g_assert_false (can_run (fixture));
}

static void
test_dropped_file_becomes_task_input (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *numbers = make_file (fixture, "numbers.txt", "1 2 3\n");
  g_autofree char *other = make_file (fixture, "other.txt", "x");
  g_autofree char *input = NULL;

  open_ready (fixture);
  drop (fixture, numbers);
  drop (fixture, other);
  inf_desktop_node_forget_calls (fixture->node);
  INF_GUI_WAIT (can_run (fixture));
  input = g_strdup_printf ("'inputs': <[('numbers.txt', '%s'), ('other.txt', '%s')]>", numbers,
                           other);
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"), input));
  g_assert_false (gtk_widget_is_sensitive (
      inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Random Integers")));
  inf_client_fixture_shoot (fixture, "submit-files");
  inf_gui_test_click (inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, "other.txt"),
                      "Remove");
  g_assert_null (inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, "other.txt"));
}

static void
test_missing_file_error (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  drop (fixture, "/nonexistent/numbers.txt");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "“/nonexistent/numbers.txt” does not exist"));
  g_assert_false (can_run (fixture));
}

static void
test_custom_program (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *program = make_file (fixture, "solver", "#!/bin/true\n");

  open_ready (fixture);
  type (fixture, "Task", "2");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Select a program to run."));
  drop (fixture, program);
  g_assert_true (inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, "solver") != NULL);
  inf_gui_test_click (inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, "solver"), "Remove");
  g_assert_cmpint (g_chmod (program, 0755), ==, 0);
  drop (fixture, program);
  type (fixture, "Arguments", "-n 4 'two words'");
  inf_desktop_node_forget_calls (fixture->node);
  INF_GUI_WAIT (can_run (fixture));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'args': <['-n', '4', 'two words']>"));
  inf_client_fixture_shoot (fixture, "submit-own");
}

static void
test_program_offered_by_hosts (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  INF_GUI_WAIT (inf_desktop_node_find_call (fixture->node, "Node1.ListPeers"));
  inf_gui_test_settle (fixture->root);
  type (fixture, "Task", "3");
  inf_desktop_node_forget_calls (fixture->node);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Plan"));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'program': <'gromacs'>"));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'kind': <'installed'>"));
}

static void
test_advanced_options (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  expand (fixture);
  type (fixture, "Memory per Node", "lots");
  type (fixture, "Job Name", "-x");
  g_assert_true (inf_gui_test_shows (fixture->root, "Enter a size"));
  g_assert_true (inf_gui_test_shows (fixture->root, "The name cannot contain"));
  /* Focus the row to scroll it into view. */
  gtk_widget_grab_focus (inf_gui_test_find (
      inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Job Name"), GTK_TYPE_TEXT, NULL));
  inf_client_fixture_shoot (fixture, "submit-more");
  type (fixture, "Memory per Node", "2 GiB");
  type (fixture, "Job Name", "x");
  type (fixture, "Maximum Price", "3.6");
  inf_desktop_node_forget_calls (fixture->node);
  INF_GUI_WAIT (can_run (fixture));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'max-price-ucredits': <uint64 1000>"));
}

static void
test_edit_copy_of_job (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *numbers = make_file (fixture, "numbers.txt", "1 2 3\n");
  g_autoptr (GVariant) spec = g_variant_ref_sink (g_variant_new_parsed (
      "{'kind': <'builtin'>, 'program': <'taskadd'>, 'args': <['--input', 'numbers.txt']>,"
      " 'inputs': <[('numbers.txt', %s)]>, 'nodes': <@u 3>, 'name': <'again'>}",
      numbers));

  open_ready (fixture);
  inf_desktop_node_forget_calls (fixture->node);
  gtk_widget_activate_action_variant (fixture->root, "win.submit-again", spec);
  INF_GUI_WAIT (can_run (fixture));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'args': <['--input', 'numbers.txt']>"));
  g_assert_nonnull (
      strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"), "'name': <'again'>"));
}

static void
test_open_job_file (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *path = make_file (
      fixture, "my.infinity-job",
      "[Infinity Job]\nVersion=1\nProgram=pi\nKind=builtin\nArguments=hello;\nNodes=2\n");
  g_autofree char *wrong = make_file (fixture, "wrong.infinity-job", "[Infinity Job]\nVersion=7\n");

  open_ready (fixture);
  drop (fixture, path);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "By throwing darts."));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Opened my.infinity-job"));
  drop (fixture, wrong);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "version is not supported"));
}

static void
test_form_is_saved (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  type (fixture, "Nodes", "3");
  INF_GUI_WAIT (can_run (fixture));
  gtk_widget_activate_action (fixture->root, "win.run", NULL);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
  gtk_window_destroy (GTK_WINDOW (fixture->window));
  inf_desktop_node_forget_calls (fixture->node);
  fixture->window = inf_client_window_new (NULL, fixture->model, fixture->settings);
  fixture->root = GTK_WIDGET (fixture->window);
  gtk_window_present (GTK_WINDOW (fixture->window));
  INF_GUI_WAIT (can_run (fixture));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'nodes': <uint32 3>"));
}

static void
test_task_list_error (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_fail (fixture->node, "Jobs1.ListTasks", "the catalog can't be read");
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "the catalog can't be read"));
  inf_client_fixture_shoot (fixture, "submit-problem");
  inf_desktop_node_fail (fixture->node, "Jobs1.ListTasks", NULL);
  inf_gui_test_click (fixture->root, "_Try Again");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, TITLE));
}

static void
test_slow_task_list (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_hold (fixture->node, "Jobs1.ListTasks");
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Loading Tasks"));
  inf_client_fixture_shoot (fixture, "submit-loading");
}

static void
test_disconnected_node_connects (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_set (fixture->node, "Node1.State", "'offline'");
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "This node is not connected to the grid"));
  inf_client_fixture_shoot (fixture, "submit-offline");
  inf_gui_test_click (fixture->root, "Connect");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Node1.Connect"));
  inf_desktop_node_set (fixture->node, "Node1.State", "'connected'");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, TITLE));
}

#define ADD(path, function) INF_CLIENT_TEST ("/client-submit/" path, function)

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  ADD ("plan-and-run-task", test_plan_and_run_task);
  ADD ("submit-error", test_submit_error);
  ADD ("copying-can-be-cancelled", test_copying_shows_progress_and_can_be_cancelled);
  ADD ("form-matches-task", test_form_matches_task);
  ADD ("invalid-fields-are-marked", test_invalid_fields_are_marked);
  ADD ("impossible-job-shows-reason", test_impossible_job_shows_reason);
  ADD ("submit-job-that-must-wait", test_submit_job_that_must_wait);
  ADD ("stale-plan-is-dropped", test_stale_plan_is_dropped);
  ADD ("plan-error", test_plan_error);
  ADD ("dropped-file-becomes-task-input", test_dropped_file_becomes_task_input);
  ADD ("missing-file-error", test_missing_file_error);
  ADD ("custom-program", test_custom_program);
  ADD ("program-offered-by-hosts", test_program_offered_by_hosts);
  ADD ("advanced-options", test_advanced_options);
  ADD ("edit-copy-of-job", test_edit_copy_of_job);
  ADD ("open-job-file", test_open_job_file);
  ADD ("form-is-saved", test_form_is_saved);
  ADD ("task-list-error", test_task_list_error);
  ADD ("slow-task-list", test_slow_task_list);
  ADD ("disconnected-node-connects", test_disconnected_node_connects);
  return g_test_run ();
}
