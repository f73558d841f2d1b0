#include "client-app/submit/inf-client-submit.h"
#include "client-app/submit/inf-form-row.h"
#include "client-app/submit/inf-plan-summary.h"
#include "common/inf-hint.h"
#include "libinfinity/client/inf-item.h"
#include "tests/client-app/inf-client-fixture.h"

#include <glib/gstdio.h>
#include <unistd.h>

#define TITLE "Runs on ash, elm, fir and 1 more"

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
expand (InfClientFixture *fixture, const char *title)
{
  GtkWidget *more = inf_gui_test_find (fixture->root, ADW_TYPE_EXPANDER_ROW, title);

  adw_expander_row_set_expanded (ADW_EXPANDER_ROW (more), TRUE);
  inf_gui_test_settle (fixture->root);
}

/* Returns whether Run would submit the job at once. */
static gboolean
can_run (InfClientFixture *fixture)
{
  GtkWidget *button = inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Run");

  return button && gtk_widget_is_sensitive (button)
         && !INF_PLAN_SUMMARY (gtk_widget_get_template_child (GTK_WIDGET (get_page (fixture)),
                                                              INF_TYPE_CLIENT_SUBMIT, "plan"))
                 ->text.is_outdated;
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
select_task (InfClientFixture *fixture, const char *id)
{
  GtkWidget *tile = inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Run a program");

  g_assert_true (gtk_widget_activate_action (tile, "task.select", "s", id));
}

static gboolean
has_planned (InfClientFixture *fixture, const char *text)
{
  const char *call = inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan");

  return call && strstr (call, text);
}

static void
test_defaults_run_with_one_click (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_answer (fixture->node, "Jobs1.Submit",
                           g_variant_new_parsed ("('jobid1', ['.env', '.git/'], @u 3)"));
  open_ready (fixture);
  g_assert_true (inf_gui_test_shows (fixture->root, "4 available · 26 cores"));
  inf_client_fixture_shoot (fixture, "submit");
  g_assert_true (can_run (fixture));
  gtk_widget_activate_action (fixture->root, "win.run", NULL);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
  const char *call = inf_desktop_node_find_call (fixture->node, "Jobs1.Submit");
  g_assert_nonnull (strstr (call, "'args': <['--generate', '1000000']>"));
  g_assert_nonnull (strstr (call, "'nodes': <uint32 3>"));
  g_assert_nonnull (strstr (call, "'all-slots': <true>"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Skipped 3 inputs: .env, .git/ and 1 more"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Number of Nodes"));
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
  g_assert_false (inf_gui_test_shows (fixture->root, "Preparing files"));
}

static void
test_typed_number_counts_at_once (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_fail (fixture->node, "Jobs1.Submit", "the disk is full");
  open_ready (fixture);
  GtkWidget *row = inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Number of Nodes");
  GtkWidget *spin = inf_gui_test_find (row, GTK_TYPE_SPIN_BUTTON, NULL);

  gtk_widget_grab_focus (spin);
  gtk_editable_select_region (GTK_EDITABLE (spin), 0, -1);
  g_signal_emit_by_name (gtk_editable_get_delegate (GTK_EDITABLE (spin)), "backspace");
  g_signal_emit_by_name (gtk_editable_get_delegate (GTK_EDITABLE (spin)), "insert-at-cursor", "2");
  gtk_widget_activate_action (fixture->root, "win.run", NULL);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
  g_assert_true (has_planned (fixture, "'nodes': <uint32 2>"));
  g_assert_nonnull (
      strstr (inf_desktop_node_find_call (fixture->node, "Jobs1.Submit"), "'nodes': <uint32 2>"));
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
  select_task (fixture, "builtin:pi");
  g_assert_true (inf_gui_test_shows (fixture->root, "Estimate Pi"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "“Label” is required."));
  g_assert_false (can_run (fixture));
  g_assert_null (inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Random Integers"));
  type (fixture, "Label", "mine");
  expand (fixture, "Task Options");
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
  g_assert_true (inf_gui_test_shows (fixture->root, "The job is not ready"));
  g_assert_false (can_run (fixture));
  type (fixture, "Random Integers", "1,5");
  g_assert_true (gtk_widget_has_css_class (row, "error"));
  type (fixture, "Random Integers", "5,000,000");
  g_assert_false (gtk_widget_has_css_class (row, "error"));
  INF_GUI_WAIT (can_run (fixture));
  g_assert_nonnull (
      strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"), "'5000000'"));
}

static void
test_impossible_job_shows_reason (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_scenario_lack (fixture->node);
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "The job cannot run now"));
  g_assert_true (inf_gui_test_shows (fixture->root, "4 of 5 available."));
  g_assert_false (inf_gui_test_shows (fixture->root, "yew: not accepting jobs"));
  gtk_widget_activate (inf_gui_test_find (fixture->root, GTK_TYPE_EXPANDER, NULL));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "yew: not accepting jobs"));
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
test_stale_plan_is_dropped (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  inf_desktop_node_forget_calls (fixture->node);
  inf_desktop_node_hold (fixture->node, "Jobs1.Plan");
  type (fixture, "Number of Nodes", "2");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Plan"));
  g_assert_false (can_run (fixture));
  inf_client_scenario_refuse (fixture->node, "only 3 slots are free");
  type (fixture, "Number of Nodes", "3");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "only 3 slots are free"));
}

static void
test_plan_error (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  inf_desktop_node_fail (fixture->node, "Jobs1.Plan", "a job needs luck");
  type (fixture, "Number of Nodes", "2");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "a job needs luck"));
  g_assert_false (can_run (fixture));

  inf_desktop_node_fail (fixture->node, "Jobs1.Plan", NULL);
  inf_desktop_node_answer (
      fixture->node, "Jobs1.Plan",
      g_variant_new_parsed ("({'possible': <true>, 'hosts': <[('oak', @u 1, @t 0)]>, "
                            "'large-result-bytes': <@t 19000000000>},)"));
  type (fixture, "Number of Nodes", "1");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "The result will need about"));
  g_assert_true (can_run (fixture));
  inf_desktop_node_answer (
      fixture->node, "Jobs1.Plan",
      g_variant_new_parsed ("({'cause': <{'code': <'unsuitable-input'>, 'other': <'job.sh'>}>},)"));
  type (fixture, "Number of Nodes", "2");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Input 'job.sh' is not a text file"));
  g_assert_false (can_run (fixture) || inf_gui_test_shows (fixture->root, "Queue Job"));
}

static void
test_dropped_file_becomes_task_input (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *numbers = make_file (fixture, "numbers.txt", "1\n2\n3\n");
  g_autofree char *input = g_strdup_printf ("'inputs': <[('numbers.txt', '%s')]>", numbers);

  open_ready (fixture);
  drop (fixture, numbers);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "3 lines · 6"));
  INF_GUI_WAIT (can_run (fixture) && has_planned (fixture, input));
  g_assert_null (inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Random Integers"));
  inf_client_fixture_shoot (fixture, "submit-files");
  inf_gui_test_click (fixture->root, "Use Random Integers");
  g_assert_false (inf_gui_test_shows (fixture->root, "numbers.txt"));
  INF_GUI_WAIT (has_planned (fixture, "--generate"));
}

static char *
make_script (InfClientFixture *fixture, const char *directive)
{
  g_autofree char *folder = g_build_filename (fixture->dir, "melt", NULL);
  g_autofree char *text = g_strdup_printf ("#!/bin/bash\n"
                                           "#SBATCH --nodes=2 --time=02:30:00 -o melt-%%j.log\n"
                                           "#SBATCH %s\n"
                                           "srun hostname\n",
                                           directive);

  g_assert_cmpint (g_mkdir_with_parents (folder, 0700), ==, 0);
  return make_file (fixture, "melt/job.sh", text);
}

static void
test_job_script_fills_the_form (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *script = make_script (fixture, "--partition=short");
  g_autofree char *to = g_strdup_printf ("'to': <'%s/melt'>", fixture->dir);
  g_autofree char *input = g_strdup_printf ("'%s/melt')]>", fixture->dir);

  open_ready (fixture);
  drop (fixture, script);
  INF_GUI_WAIT (can_run (fixture) && has_planned (fixture, "'batch': <true>"));
  g_assert_true (inf_gui_test_shows (fixture->root, "--partition"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Time limit 2 h 30 min"));
  g_assert_true (has_planned (fixture, "'nodes': <uint32 2>"));
  g_assert_true (has_planned (fixture, "melt-%j.log"));
  g_assert_true (has_planned (fixture, to));
  g_assert_true (has_planned (fixture, input));
  inf_client_fixture_shoot (fixture, "submit-script");

  select_task (fixture, "builtin:taskadd");
  INF_GUI_WAIT (has_planned (fixture, "taskadd"));
  g_assert_false (has_planned (fixture, "melt"));
  select_task (fixture, "own");
  g_assert_true (inf_gui_test_shows (fixture->root, "Also set for this job: OutputFile"));
  g_autofree char *second = make_file (fixture, "melt/second.sh", "#!/bin/sh\n#SBATCH -t 5\n");
  drop (fixture, second);
  INF_GUI_WAIT (has_planned (fixture, "second.sh"));
  g_assert_false (has_planned (fixture, "melt-%j.log"));

  type (fixture, "Command", "/bin/true");
  INF_GUI_WAIT (has_planned (fixture, "/bin/true"));
  g_assert_false (has_planned (fixture, "'batch': <true>"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Time limit 1 hour"));
}

static void
test_job_script_is_refused (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *script = make_script (fixture, "--gpus=9");

  open_ready (fixture);
  inf_gui_test_click (fixture->root, "Run a program");
  type (fixture, "Command", script);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "--gpus"));
  g_assert_false (can_run (fixture));
  inf_client_fixture_shoot (fixture, "submit-script-refused");
}

static void
test_gpus_are_offered_if_the_grid_has_some (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  inf_gui_test_click (fixture->root, "Run a program");
  type (fixture, "Command", "/bin/true");
  INF_GUI_WAIT (has_planned (fixture, "/bin/true"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Number of GPUs"));
  inf_desktop_node_answer (
      fixture->node, "Node1.ListPeers",
      g_variant_new_parsed ("([{'id': <'peer00000000'>, 'name': <'ash'>, 'state': <'alive'>,"
                            " 'hosting': <true>, 'slots-free': <@u 8>, 'gpus-total': <@u 2>}],)"));
  inf_desktop_node_emit (fixture->node, "Node1.PeerChanged",
                         g_variant_new_parsed ("('peer00000000', {'gpus-total': <@u 2>})"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Experimental: not yet run on a real card"));
  type (fixture, "Number of GPUs", "2");
  INF_GUI_WAIT (has_planned (fixture, "'gpus': <uint32 2>"));
}

static void
test_gpu_script_runs_without_gpus (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *script = make_script (fixture, "--nodes=1 --gres=gpu:a100:2");

  open_ready (fixture);
  inf_desktop_node_answer (
      fixture->node, "Jobs1.Plan",
      g_variant_new_parsed ("({'possible': <false>, 'cause': <{'code': <'no-gpus'>,"
                            " 'requested': <@u 2>}>},)"));
  inf_gui_test_click (fixture->root, "Run a program");
  type (fixture, "Command", script);
  INF_GUI_WAIT (has_planned (fixture, "'gpus': <uint32 2>"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "An owner can share a card"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Number of GPUs"));
  g_assert_false (can_run (fixture));
  inf_gui_test_settle (fixture->root);
  GtkWidget *row = inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Number of GPUs");
  GtkWidget *scroller = gtk_widget_get_ancestor (row, GTK_TYPE_SCROLLED_WINDOW);
  gtk_adjustment_set_value (gtk_scrolled_window_get_vadjustment (GTK_SCROLLED_WINDOW (scroller)),
                            200);
  inf_client_fixture_shoot (fixture, "submit-gpus");

  inf_client_scenario_plan (fixture->node);
  inf_gui_test_click (fixture->root, "Use No GPU");
  INF_GUI_WAIT (has_planned (fixture, "'ignore-gpus': <true>"));
  g_assert_false (has_planned (fixture, "'gpus':"));
  g_assert_false (has_planned (fixture, "a100"));
  INF_GUI_WAIT (can_run (fixture));

  type (fixture, "Number of GPUs", "1");
  INF_GUI_WAIT (has_planned (fixture, "'gpus': <uint32 1>"));
  g_assert_false (has_planned (fixture, "ignore-gpus"));
}

static void
test_custom_program (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *program = make_file (fixture, "solver", "#!/bin/true\n");

  open_ready (fixture);
  inf_gui_test_click (fixture->root, "Run a program");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Enter a command to run."));
  drop (fixture, program);
  g_assert_true (inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, "solver") != NULL);
  inf_gui_test_click (inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, "solver"), "Remove");
  g_assert_cmpint (g_chmod (program, 0755), ==, 0);
  drop (fixture, program);
  INF_GUI_WAIT (has_planned (fixture, program));
  type (fixture, "Command", "echo -n 4 'two words'");
  inf_desktop_node_forget_calls (fixture->node);
  INF_GUI_WAIT (can_run (fixture));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'args': <['-n', '4', 'two words']>"));
  inf_client_fixture_shoot (fixture, "submit-own");
}

static void
test_plan_describes_the_project (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *program = make_file (fixture, "sim.sh", "echo\n");
  g_autofree char *bash = g_find_program_in_path ("bash");
  g_autofree char *line = g_strdup_printf ("Sends %s (20,000 files, 4", fixture->dir);

  inf_desktop_node_answer (
      fixture->node, "Jobs1.Preview",
      g_variant_new_parsed ("({'inputs': <[{'files': <@u 20000>, 'size-bytes': <@t 4096>},"
                            " {'path': <%s>, 'files': <@u 1>}]>,"
                            " 'skipped': <['__pycache__/']>},)",
                            bash));
  open_ready (fixture);
  select_task (fixture, "own");
  drop (fixture, fixture->dir);
  drop (fixture, program);
  INF_GUI_WAIT (can_run (fixture) && has_planned (fixture, "'args': <['sim.sh']>"));
  GtkWidget *row = inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Command");
  GtkEditable *entry = GTK_EDITABLE (inf_gui_test_find (row, GTK_TYPE_ENTRY, NULL));
  g_assert_cmpint (gtk_editable_get_position (entry), >, 0);

  /* Edit Job shows the interpreter by its name. */
  InfJobDraft *draft = INF_JOB_DRAFT (gtk_widget_get_template_child (
      GTK_WIDGET (get_page (fixture)), INF_TYPE_CLIENT_SUBMIT, "draft"));
  g_autoptr (InfJobSpec) spec = inf_record_ref (inf_job_draft_get_spec (draft));
  inf_client_submit_load_spec (get_page (fixture), spec);
  g_assert_cmpstr (gtk_editable_get_text (entry), ==, "bash sim.sh");
  g_assert_cmpstr (inf_job_draft_get_spec (draft)->program, ==, spec->program);
  g_assert_cmpstrv (inf_job_draft_get_spec (draft)->args, spec->args);

  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, line));
  g_assert_false (inf_gui_test_shows (fixture->root, "__pycache__"));
  expand (fixture, "File Details");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "__pycache__"));
}

static void
test_script_in_repository_opens_without_question (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *script = make_script (fixture, "--partition=short");

  g_free (make_file (fixture, ".git", ""));
  open_ready (fixture);
  drop (fixture, script);
  INF_GUI_WAIT (has_planned (fixture, "'implied-project': <true>"));
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Preview"));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Preview"),
                            "'implied-project': <true>"));
}

static void
test_approvals_can_be_withdrawn (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_answer (
      fixture->node, "Jobs1.Preview",
      g_variant_new_parsed ("({'offers': <[{'path': <'/data/<b>raw'>, 'approved': <true>},"
                            " {'path': <'/data/new'>}]>},)"));
  open_ready (fixture);
  select_task (fixture, "own");
  type (fixture, "Command", "true");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "File Details"));
  expand (fixture, "File Details");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "/data/<b>raw"));
  g_assert_false (inf_gui_test_shows (fixture->root, "/data/new"));
  gtk_widget_grab_focus (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Withdraw"));
  inf_client_fixture_shoot (fixture, "submit-approved");
  inf_desktop_node_answer (fixture->node, "Jobs1.Preview", g_variant_new_parsed ("(@a{sv} {},)"));
  inf_desktop_node_forget_calls (fixture->node);
  inf_gui_test_click (fixture->root, "Withdraw");
  INF_GUI_WAIT (
      inf_client_fixture_was_called (fixture, "Jobs1.RemovePlaces ('/job', ['/data/<b>raw'])"));
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Preview"));
  g_assert_false (inf_gui_test_shows (fixture->root, "File Details"));
}

static void
test_snakefile_selects_workflow (InfClientFixture *fixture, gconstpointer data)
{
  g_free (make_file (fixture, "Snakefile", ""));
  open_ready (fixture);
  select_task (fixture, "own");
  drop (fixture, fixture->dir);
  InfJobDraft *draft = INF_JOB_DRAFT (gtk_widget_get_template_child (
      GTK_WIDGET (get_page (fixture)), INF_TYPE_CLIENT_SUBMIT, "draft"));
  INF_GUI_WAIT (g_str_has_prefix (inf_job_draft_get (draft, "command"), "snakemake --"));
  inf_client_fixture_shoot (fixture, "submit-workflow");

  /* Snakemake need not be installed. */
  type (fixture, "Command", "echo steps");
  INF_GUI_WAIT (has_planned (fixture, "'workflow': <true>") && has_planned (fixture, "['steps']"));
  g_autoptr (InfJobSpec) spec = inf_record_ref (inf_job_draft_get_spec (draft));
  g_assert_true (spec->all_slots);
  inf_client_submit_load_spec (get_page (fixture), spec);
  g_assert_cmpstr (inf_job_draft_get (draft, "run"), ==, "workflow");
}

static void
test_sbatch_preselects_workflow (InfClientFixture *fixture, gconstpointer data)
{
  g_free (make_file (fixture, "all.sh", "sbatch step.sh\n"));
  inf_desktop_node_answer (fixture->node, "Jobs1.Inspect",
                           g_variant_new_parsed ("({'calls-sbatch': <true>},)"));
  inf_desktop_node_fail (fixture->node, "Jobs1.Submit", "the disk is full" INF_HINT "add --to");
  open_ready (fixture);
  select_task (fixture, "own");
  drop (fixture, fixture->dir);
  INF_GUI_WAIT (can_run (fixture) && has_planned (fixture, "'workflow': <true>"));
  g_assert_true (inf_gui_test_shows (fixture->root, "As a Workflow"));

  inf_gui_test_click (fixture->root, "_Run");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "the disk is full"));
  g_assert_false (inf_gui_test_shows (fixture->root, "--to"));
  inf_client_fixture_shoot (fixture, "submit-refusal");
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Submit"),
                            "'workflow': <true>"));
  type (fixture, "Command", "true");
  g_assert_false (inf_gui_test_shows (fixture->root, "the disk is full"));
}

static void
test_number_is_passed (InfClientFixture *fixture, gconstpointer data)
{
  g_free (make_file (fixture, "sim.sh", "echo $1\n"));
  open_ready (fixture);
  select_task (fixture, "own");
  drop (fixture, fixture->dir);
  INF_GUI_WAIT (has_planned (fixture, "['sim.sh']"));
  type (fixture, "Run", "3");
  type (fixture, "Numbers", "5-9");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "First command: bash sim.sh 5"));
  g_assert_true (has_planned (fixture, "['sim.sh', '{}']"));
  inf_client_fixture_shoot (fixture, "submit-numbers");
  type (fixture, "Run", "0");
  INF_GUI_WAIT (has_planned (fixture, "['sim.sh']"));
  type (fixture, "Run", "3");
  type (fixture, "Command", "bash sim.sh");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Every task runs the same command"));
  type (fixture, "Numbers", "0.25-1");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "a range and its step"));
  type (fixture, "Numbers", "0.25-1:0.25");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "First command: bash sim.sh 0.25"));
  inf_client_fixture_shoot (fixture, "submit-decimals");
}

static void
test_for_each_line (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *path = make_file (fixture, "params.txt", "1 2\n3 4\n");
  g_autofree char *setting = g_strdup_printf ("'each-line': <'%s'>", path);

  g_free (make_file (fixture, "sim.sh", "echo $1\n"));
  open_ready (fixture);
  select_task (fixture, "own");
  drop (fixture, fixture->dir);
  INF_GUI_WAIT (has_planned (fixture, "['sim.sh']"));
  g_assert_false (inf_gui_test_shows (fixture->root, "The whole line"));
  type (fixture, "Run", "4");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Select a text file"));
  InfJobDraft *draft = INF_JOB_DRAFT (gtk_widget_get_template_child (
      GTK_WIDGET (get_page (fixture)), INF_TYPE_CLIENT_SUBMIT, "draft"));
  inf_job_draft_set (draft, "each-line", path);
  INF_GUI_WAIT (has_planned (fixture, setting) && can_run (fixture));
  g_assert_true (inf_gui_test_shows (fixture->root, "The whole line"));
  inf_client_fixture_shoot (fixture, "submit-lines");

  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (inf_job_draft_get_spec (draft));
  type (fixture, "Run", "0");
  INF_GUI_WAIT (!has_planned (fixture, setting));
  inf_job_draft_load (draft, spec, NULL);
  INF_GUI_WAIT (has_planned (fixture, setting));
  g_assert_true (inf_gui_test_shows (fixture->root, "params.txt"));

  g_autofree char *job
      = make_file (fixture, "lines.infinity-job",
                   "[Infinity Job]\nVersion=1\nProgram=echo\nEachLine=params.txt\n");
  drop (fixture, job);
  INF_GUI_WAIT (has_planned (fixture, "echo") && has_planned (fixture, setting));
  select_task (fixture, "builtin:taskadd");
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "The whole line"));
}

static void
test_named_values (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *table = make_file (fixture, "samples.csv", "mass,rate\n1,2\n");
  g_autofree char *setting = g_strdup_printf ("'each-row': <'%s'>", table);

  g_free (make_file (fixture, "sim.sh", "echo $1\n"));
  open_ready (fixture);
  select_task (fixture, "own");
  drop (fixture, fixture->dir);
  INF_GUI_WAIT (has_planned (fixture, "['sim.sh']"));
  type (fixture, "Run", "6");
  type (fixture, "Parameters", "mass=1, 2");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Put spaces only between parameters"));
  type (fixture, "Parameters", "mass=1,2 rate=0.5-1.5:0.1");
  type (fixture, "Command", "bash sim.sh {rate} {mass}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "First command: bash sim.sh 0.5 1"));
  g_assert_true (has_planned (fixture, "'sweep': <['mass=1,2', 'rate=0.5-1.5:0.1']>"));
  inf_client_fixture_shoot (fixture, "submit-sweep");

  InfJobDraft *draft = INF_JOB_DRAFT (gtk_widget_get_template_child (
      GTK_WIDGET (get_page (fixture)), INF_TYPE_CLIENT_SUBMIT, "draft"));
  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (inf_job_draft_get_spec (draft));
  type (fixture, "Run", "5");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Select a table"));
  inf_job_draft_set (draft, "each-row", table);
  INF_GUI_WAIT (has_planned (fixture, setting) && can_run (fixture));
  g_assert_false (has_planned (fixture, "mass=1,2"));
  inf_client_fixture_shoot (fixture, "submit-rows");

  inf_job_draft_load (draft, spec, NULL);
  INF_GUI_WAIT (has_planned (fixture, "mass=1,2") && !has_planned (fixture, setting));
  inf_client_fixture_check_narrow (fixture);
}

static void
test_recent_project (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *script = make_script (fixture, "--partition=short");
  g_autofree char *folder = g_path_get_dirname (script);

  inf_desktop_node_fail (fixture->node, "Jobs1.Submit", "the disk is full");
  open_ready (fixture);
  g_assert_false (inf_gui_test_shows (fixture->root, "Recent Projects"));
  select_task (fixture, "own");
  drop (fixture, folder);
  INF_GUI_WAIT (has_planned (fixture, "'batch': <true>"));
  type (fixture, "Command", "./job.sh hot");
  INF_GUI_WAIT (can_run (fixture));
  inf_gui_test_click (fixture->root, "_Run");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "./job.sh hot"));
  type (fixture, "Command", "echo {}");
  INF_GUI_WAIT (has_planned (fixture, "echo"));
  inf_gui_test_click (fixture->root, folder);
  INF_GUI_WAIT (has_planned (fixture, "'batch': <true>") && has_planned (fixture, "['hot']"));

  type (fixture, "Command", "echo {}");
  type (fixture, "Run", "3");
  type (fixture, "Numbers", "1-9");
  INF_GUI_WAIT (can_run (fixture));
  inf_gui_test_click (fixture->root, "_Run");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "echo {}"));
  g_assert_false (inf_gui_test_shows (fixture->root, "./job.sh hot"));
  type (fixture, "Run", "0");
  INF_GUI_WAIT (!has_planned (fixture, "'1-9'"));
  inf_gui_test_click (fixture->root, folder);
  INF_GUI_WAIT (has_planned (fixture, "'1-9'"));
  inf_client_fixture_shoot (fixture, "submit-recent");
  inf_client_fixture_check_narrow (fixture);
}

static void
open_with_projects (InfClientFixture *fixture, const char *last_folder)
{
  g_settings_set_value (fixture->settings, "recent-projects",
                        g_variant_new_parsed ("[{'folder': %s, 'command': 'echo last'},"
                                              " {'folder': '/usr', 'command': 'echo older'},"
                                              " {'folder': '/a/heat', 'command': './heat 4000'},"
                                              " {'folder': '/a/slurm', 'command': './job.sh'}]",
                                              last_folder));
  open_ready (fixture);
}

static void
test_opens_on_last_project (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *script = make_script (fixture, "");
  g_autofree char *folder = g_path_get_dirname (script);

  open_with_projects (fixture, folder);
  INF_GUI_WAIT (has_planned (fixture, "['last']"));
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
  inf_client_fixture_shoot (fixture, "submit-last-project");
  select_task (fixture, "builtin:taskadd");
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "Project Folder"));
}

static void
test_missing_project_is_not_opened (InfClientFixture *fixture, gconstpointer data)
{
  open_with_projects (fixture, "/nonexistent/sweep");
  g_assert_true (inf_gui_test_shows (fixture->root, "Recent Projects"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Project Folder"));
}

static void
test_software_is_shown (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_fail (fixture->node, "Jobs1.Preview", "cannot find <libmesh.so>");
  open_ready (fixture);
  inf_gui_test_click (fixture->root, "Run a program");
  type (fixture, "Command", "true");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "cannot find <libmesh.so>"));
  expand (fixture, "Advanced");
  INF_GUI_WAIT (has_planned (fixture, "/bin/true'>"));

  inf_desktop_node_fail (fixture->node, "Jobs1.Preview", NULL);
  inf_desktop_node_answer (
      fixture->node, "Jobs1.Preview",
      g_variant_new_parsed ("({'software': <{'size-bytes': <@t 1288490189>}>, 'variables': "
                            "<['PATH=/home/ann/sim/bin']>,"
                            " 'parts': <[{'kind': <'conda'>, 'name': <'/home/ann/sim'>, "
                            "'size-bytes': <@t 1200000000>},"
                            " {'kind': <'package'>, 'name': <'bash'>}, {'kind': <'package'>, "
                            "'name': <'libc6'>}]>},)"));
  type (fixture, "Command", "true sim.py");
  g_assert_true (inf_gui_test_shows (fixture->root, "Looking for the program’s software…"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "sim · 2 packages · 1.2\u00a0GiB"));
  expand (fixture, "Software to Send");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "bash, libc6"));
  gtk_widget_grab_focus (inf_gui_test_find (
      inf_gui_test_find (fixture->root, ADW_TYPE_EXPANDER_ROW, "Software to Send"),
      ADW_TYPE_ACTION_ROW, "2 packages"));
  inf_client_fixture_shoot (fixture, "submit-software");

  /* Run waits for the software. An edit during that time cancels it. */
  inf_desktop_node_hold (fixture->node, "Jobs1.Preview");
  type (fixture, "Command", "true other.py");
  INF_GUI_WAIT (can_run (fixture));
  inf_gui_test_click (fixture->root, "_Run");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Starting…"));
  type (fixture, "Command", "true third.py");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "The job was not started"));
  INF_GUI_WAIT (can_run (fixture));
}

static void
test_program_offered_by_hosts (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  GtkWidget *more = inf_gui_test_find (fixture->root, GTK_TYPE_MENU_BUTTON, "Other tasks");
  gtk_menu_button_popup (GTK_MENU_BUTTON (more));
  INF_GUI_WAIT (inf_gui_test_shows (more, "gromacs") && inf_gui_test_shows (more, "Estimate Pi"));
  gtk_widget_activate (gtk_widget_get_parent (inf_gui_test_find (more, GTK_TYPE_LABEL, "gromacs")));
  INF_GUI_WAIT (has_planned (fixture, "'program': <'gromacs'>"));
  g_assert_true (has_planned (fixture, "'kind': <'installed'>"));
}

static void
test_advanced_options (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  expand (fixture, "Advanced");
  GtkWidget *cores
      = inf_gui_test_find (inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Cores per Node"),
                           GTK_TYPE_SPIN_BUTTON, NULL);
  type (fixture, "Cores per Node", "1");
  INF_GUI_WAIT (!has_planned (fixture, "'all-slots': <true>"));
  type (fixture, "Cores per Node", "0");
  gtk_spin_button_update (GTK_SPIN_BUTTON (cores));
  g_assert_cmpstr (gtk_editable_get_text (GTK_EDITABLE (cores)), ==, "All");
  INF_GUI_WAIT (has_planned (fixture, "'all-slots': <true>"));
  type (fixture, "Memory per Node", "lots");
  g_assert_true (inf_gui_test_shows (fixture->root, "Memory per Node: Enter a size"));
  /* Focus the row to scroll it into view. */
  gtk_widget_grab_focus (inf_gui_test_find (
      inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Retries"), GTK_TYPE_TEXT, NULL));
  inf_client_fixture_shoot (fixture, "submit-more");
  type (fixture, "Memory per Node", "2 GiB");
  type (fixture, "Job Name", "x");
  type (fixture, "Maximum Price", "3.6");
  inf_desktop_node_forget_calls (fixture->node);
  INF_GUI_WAIT (can_run (fixture));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'max-price-ucredits': <uint64 3600000>"));
  g_assert_true (inf_gui_test_shows (fixture->root, "3 retries · 3 other settings"));

  GtkWidget *row = inf_gui_test_find (fixture->root, INF_TYPE_FORM_ROW, "Allowed Nodes");
  GtkMenuButton *select = GTK_MENU_BUTTON (inf_gui_test_find (row, GTK_TYPE_MENU_BUTTON, NULL));
  gtk_menu_button_popup (select);
  INF_GUI_WAIT (inf_gui_test_shows (row, "elm"));
  gtk_widget_activate (gtk_widget_get_parent (inf_gui_test_find (row, GTK_TYPE_LABEL, "elm")));
  INF_GUI_WAIT (has_planned (fixture, "'hosts': <['elm']>"));
  /* If a window is destroyed with an open popover, GTK's tooltip timer uses a missing surface. */
  gtk_menu_button_popdown (select);
  inf_gui_test_settle (fixture->root);
  g_assert_false (inf_gui_test_shows (fixture->root, "Environment Variables"));
}

static void
test_edit_copy_of_job (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *numbers = make_file (fixture, "numbers.txt", "1 2 3\n");
  g_autoptr (GVariant) spec = g_variant_ref_sink (g_variant_new_parsed (
      "{'kind': <'builtin'>, 'program': <'taskadd'>, 'args': <['--input', 'numbers.txt']>,"
      " 'inputs': <[('numbers.txt', %s)]>, 'nodes': <@u 3>, 'name': <'again'>,"
      " 'exclude': <['yew']>}",
      numbers));

  open_ready (fixture);
  inf_desktop_node_forget_calls (fixture->node);
  gtk_widget_activate_action_variant (fixture->root, "win.submit-again", spec);
  INF_GUI_WAIT (can_run (fixture));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'args': <['--input', 'numbers.txt']>"));
  g_assert_nonnull (
      strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"), "'name': <'again'>"));
  g_assert_true (has_planned (fixture, "yew"));
  inf_gui_test_click (fixture->root, "Reset");
  INF_GUI_WAIT (!has_planned (fixture, "yew") && !has_planned (fixture, "again"));
  g_assert_true (has_planned (fixture, numbers));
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
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Estimate Pi"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Opened my.infinity-job"));
  drop (fixture, wrong);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "version is not supported"));
}

static void
test_task_list_error (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_fail (fixture->node, "Jobs1.ListTasks", "the catalog can't be read");
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "the catalog can't be read"));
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
}

static void
test_disconnected_node_connects (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_set (fixture->node, "Node1.State", "'offline'");
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "This node is not connected to the grid"));
  inf_gui_test_click (fixture->root, "Connect");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Node1.Connect"));
  inf_desktop_node_set (fixture->node, "Node1.State", "'connected'");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, TITLE));
}

static void
test_plan_follows_grid_while_visible (InfClientFixture *fixture, gconstpointer data)
{
  open_ready (fixture);
  inf_desktop_node_answer (
      fixture->node, "Node1.ListPeers",
      g_variant_new_parsed ("([{'name': <'ash'>, 'state': <'alive'>, 'hosting': <true>,"
                            " 'slots-free': <@u 2>}],)"));
  inf_desktop_node_emit (fixture->node, "Node1.PeerChanged",
                         g_variant_new_parsed ("('peer00000001', {'hosting': <false>})"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "1 available · 2 cores"));
  INF_GUI_WAIT (has_planned (fixture, "'nodes': <uint32 1>"));
  inf_desktop_node_forget_calls (fixture->node);
  gtk_widget_activate_action (fixture->root, "win.show-page", "s", "credits");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Node1.UnsubscribePeers"));
}

static void
test_job_file_marks_only_chosen_paths (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *secret = make_file (fixture, "secret", "key");
  g_autofree char *chosen = make_file (fixture, "chosen", "1");
  g_autofree char *text = g_strdup_printf ("[Infinity Job]\nVersion=1\nProgram=/bin/true\n"
                                           "SaveTo=/out\nEnvironment=A=1;\n[Input 1]\nPath=%s\n",
                                           secret);
  g_autofree char *path = make_file (fixture, "a.infinity-job", text);

  open_ready (fixture);
  InfJobDraft *draft = INF_JOB_DRAFT (gtk_widget_get_template_child (
      GTK_WIDGET (get_page (fixture)), INF_TYPE_CLIENT_SUBMIT, "draft"));
  drop (fixture, path);
  INF_GUI_WAIT (has_planned (fixture, secret));
  g_assert_null (inf_client_fixture_find_dialog ());
  g_assert_cmpstr (inf_job_draft_get_spec (draft)->job_file, ==, path);
  g_assert_null (inf_job_draft_get_spec (draft)->own_paths[0]);

  /* Text that was only typed on the way names nothing. */
  inf_job_draft_set (draft, "command", "/bin");
  inf_job_draft_set (draft, "command", "/bin/echo a");
  inf_job_draft_reset_advanced (draft);
  drop (fixture, chosen);
  INF_GUI_WAIT (has_planned (fixture, chosen));
  g_autoptr (InfJobSpec) edited = inf_record_ref (inf_job_draft_get_spec (draft));
  const char *const own[] = { "/bin/echo", chosen, NULL };
  g_assert_cmpstrv (edited->own_paths, own);

  /* As for Edit Job. */
  inf_client_submit_load_spec (get_page (fixture), edited);
  INF_GUI_WAIT (inf_job_draft_get_spec (draft));
  g_assert_cmpstr (inf_job_draft_get_spec (draft)->job_file, ==, path);
  g_assert_cmpstrv (inf_job_draft_get_spec (draft)->own_paths, own);
  g_assert_cmpstr (inf_job_draft_get_spec (draft)->script_variables[0], ==, "A");
  g_assert_null (inf_job_draft_save_project (draft));
}

static void
test_large_script_is_fitted (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *script = make_script (fixture, "--ntasks=1 --cpus-per-task=32 --mem=128G");

  open_ready (fixture);
  inf_desktop_node_answer (
      fixture->node, "Jobs1.Plan",
      g_variant_new_parsed (
          "({'possible': <false>, 'cause': <{'code': <'too-large'>, 'try': <'fit'>,"
          " 'then': <{'code': <'excess-rank-cores'>, 'requested': <@u 32>, 'found': <@u 8>}>,"
          " 'settings': <{'cpus-per-rank': <@u 8>, 'memory-bytes': <@t 16106127360>,"
          " 'time-limit-us': <@t 7200000000>}>}>},)"));
  inf_gui_test_click (fixture->root, "Run a program");
  type (fixture, "Command", script);
  INF_GUI_WAIT (has_planned (fixture, "'cpus-per-rank': <uint32 32>"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "32 cores per process requested, at most 8"));

  inf_client_scenario_plan (fixture->node);
  inf_gui_test_click (fixture->root, "Fit to the Grid");
  INF_GUI_WAIT (has_planned (fixture, "'cpus-per-rank': <uint32 8>"));
  g_assert_true (has_planned (fixture, "'memory-bytes': <uint64 16106127360>"));
  g_assert_true (has_planned (fixture, "'time-limit-us': <uint64 7200000000>"));
}

static void
test_default_uses_only_suitable_nodes (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_answer (
      fixture->node, "Jobs1.Plan",
      g_variant_new_parsed ("({'possible': <false>, 'cause': <{'code': <'too-few-hosts'>,"
                            " 'found': <@u 2>, 'requested': <@u 3>}>},)"));
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (has_planned (fixture, "'nodes': <uint32 2>"));
}

static gboolean
has_chosen_file (GtkFileChooser *chooser, GFile *expected)
{
  g_autoptr (GFile) file = gtk_file_chooser_get_file (chooser);

  return file && g_file_equal (file, expected);
}

static void
test_save_job_file (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GFile) file = g_file_new_build_filename (fixture->dir, "sum.infinity-job", NULL);
  g_autofree char *text = NULL;
  GtkWidget *dialog;

  open_ready (fixture);
  gtk_widget_activate_action (fixture->root, "win.save-job-file", NULL);
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()));
  gtk_file_chooser_set_current_name (GTK_FILE_CHOOSER (dialog), g_file_peek_path (file));
  INF_GUI_WAIT (has_chosen_file (GTK_FILE_CHOOSER (dialog), file));
  gtk_dialog_response (GTK_DIALOG (dialog), GTK_RESPONSE_ACCEPT);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Job file saved"));
  g_assert_true (g_file_load_contents (file, NULL, &text, NULL, NULL, NULL));
  g_assert_nonnull (strstr (text, "Nodes=3\nAllSlots=true\n"));
}

#define ADD(path, function) INF_CLIENT_TEST ("/client-submit/" path, function)

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  ADD ("defaults-run-with-one-click", test_defaults_run_with_one_click);
  ADD ("copying-shows-progress-and-can-be-cancelled",
       test_copying_shows_progress_and_can_be_cancelled);
  ADD ("typed-number-counts-at-once", test_typed_number_counts_at_once);
  ADD ("submit-error", test_submit_error);
  ADD ("form-matches-task", test_form_matches_task);
  ADD ("invalid-fields-are-marked", test_invalid_fields_are_marked);
  ADD ("impossible-job-shows-reason", test_impossible_job_shows_reason);
  ADD ("stale-plan-is-dropped", test_stale_plan_is_dropped);
  ADD ("plan-error", test_plan_error);
  ADD ("dropped-file-becomes-task-input", test_dropped_file_becomes_task_input);
  ADD ("job-script-fills-the-form", test_job_script_fills_the_form);
  ADD ("job-script-is-refused", test_job_script_is_refused);
  ADD ("gpus-are-offered-if-the-grid-has-some", test_gpus_are_offered_if_the_grid_has_some);
  ADD ("gpu-script-runs-without-gpus", test_gpu_script_runs_without_gpus);
  ADD ("large-script-is-fitted", test_large_script_is_fitted);
  ADD ("custom-program", test_custom_program);
  ADD ("plan-describes-the-project", test_plan_describes_the_project);
  ADD ("script-in-repository-opens-without-question",
       test_script_in_repository_opens_without_question);
  ADD ("approvals-can-be-withdrawn", test_approvals_can_be_withdrawn);
  ADD ("snakefile-selects-workflow", test_snakefile_selects_workflow);
  ADD ("sbatch-preselects-workflow", test_sbatch_preselects_workflow);
  ADD ("number-is-passed", test_number_is_passed);
  ADD ("for-each-line", test_for_each_line);
  ADD ("named-values", test_named_values);
  ADD ("recent-project", test_recent_project);
  ADD ("opens-on-last-project", test_opens_on_last_project);
  ADD ("missing-project-is-not-opened", test_missing_project_is_not_opened);
  ADD ("software-is-shown", test_software_is_shown);
  ADD ("program-offered-by-hosts", test_program_offered_by_hosts);
  ADD ("advanced-options", test_advanced_options);
  ADD ("edit-copy-of-job", test_edit_copy_of_job);
  ADD ("open-job-file", test_open_job_file);
  ADD ("task-list-error", test_task_list_error);
  ADD ("slow-task-list", test_slow_task_list);
  ADD ("disconnected-node-connects", test_disconnected_node_connects);
  ADD ("plan-follows-grid-while-visible", test_plan_follows_grid_while_visible);
  ADD ("job-file-marks-only-chosen-paths", test_job_file_marks_only_chosen_paths);
  ADD ("default-uses-only-suitable-nodes", test_default_uses_only_suitable_nodes);
  ADD ("save-job-file", test_save_job_file);
  return g_test_run ();
}
