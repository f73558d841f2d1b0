#include "client-app/inf-client-settings.h"
#include "common/inf-error.h"
#include "tests/client-app/inf-client-fixture.h"
#include "tests/client-app/inf-jobs-scenario.h"

#define JOB "job5running23456723456723456"
#define N_HOSTILE_PATHS 20
#define REFUSAL "the job would also get something"

/* Refuses the job until the next approval. @offers is in GVariant text; "~" is the home folder. */
static void
offer (InfDesktopNode *node, const char *offers)
{
  g_autoptr (GString) text = g_string_new (NULL);

  g_string_printf (text, "({'offers': <[%s]>},)", offers);
  g_string_replace (text, "~", g_get_home_dir (), 0);
  inf_desktop_node_answer (node, "Jobs1.Preview", g_variant_new_parsed (text->str));
  inf_desktop_node_fail_with (node, "Jobs1.Submit", INF_ERROR_NEEDS_APPROVAL, REFUSAL);
  inf_desktop_node_fail_with (node, "Jobs1.Retry", INF_ERROR_NEEDS_APPROVAL, REFUSAL);
}

static void
offer_thesis (InfDesktopNode *node)
{
  offer (node, "{'path': <'~/thesis'>, 'kind': <'repository'>, 'files': <@u 212>,"
               " 'size-bytes': <@t 14680064>},"
               " {'path': <'~/labs/raw'>, 'kind': <'named'>, 'source': <'~/thesis/run/job.sh'>,"
               " 'files': <@u 15>, 'size-bytes': <@t 2254857830>},"
               " {'path': <'/data/earlier'>, 'kind': <'named'>, 'approved': <true>}");
}

static void
accept_jobs (InfDesktopNode *node)
{
  inf_desktop_node_fail (node, "Jobs1.Submit", NULL);
  inf_desktop_node_fail (node, "Jobs1.Retry", NULL);
}

static GtkWidget *
await_dialog (void)
{
  GtkWidget *dialog = NULL;

  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  inf_gui_test_settle (dialog);
  return dialog;
}

static gboolean
can_run (InfClientFixture *fixture)
{
  GtkWidget *button = inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Run");

  return button && gtk_widget_is_sensitive (button);
}

static GtkWidget *
run (InfClientFixture *fixture)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (can_run (fixture));
  inf_gui_test_click (fixture->root, "_Run");
  return await_dialog ();
}

/* Returns: (transfer none): the call that has saved the yes */
static const char *
approve (InfClientFixture *fixture, GtkWidget *dialog)
{
  inf_desktop_node_forget_calls (fixture->node);
  inf_client_fixture_approve_paths (dialog, "_Send");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Approve"));
  return inf_desktop_node_find_call (fixture->node, "Jobs1.Approve");
}

static void
test_yes_saves_the_list_and_submits (InfClientFixture *fixture, gconstpointer data)
{
  offer_thesis (fixture->node);
  GtkWidget *dialog = run (fixture);

  g_assert_true (inf_gui_test_shows (dialog, "Send 2 Paths?"));
  g_assert_true (inf_gui_test_shows (dialog, "~/labs/raw"));
  g_assert_true (inf_gui_test_shows (dialog, "Named in “job.sh”\n15 files, 2.1"));
  g_assert_false (inf_gui_test_shows (dialog, "earlier"));
  g_assert_null (adw_message_dialog_get_default_response (ADW_MESSAGE_DIALOG (dialog)));
  g_assert_false (GTK_IS_BUTTON (gtk_window_get_focus (GTK_WINDOW (dialog))));
  inf_gui_test_screenshots (GTK_WINDOW (dialog), "client-question");

  /* The approved script names more. */
  offer (fixture->node, "{'path': <'/data/more'>, 'kind': <'named'>}");
  const char *call = approve (fixture, dialog);
  g_assert_nonnull (strstr (call, "/thesis'"));
  g_assert_nonnull (strstr (call, "/labs/raw'"));
  g_assert_null (strstr (call, "/data/"));
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Preview"));
  dialog = await_dialog ();
  g_assert_true (inf_gui_test_shows (dialog, "/data/more"));

  accept_jobs (fixture->node);
  approve (fixture, dialog);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "Number of Nodes"));
}

/* Returns: whether the offer of @path is left out in the text of a @call */
static gboolean
is_left_out (const char *call, const char *path)
{
  const char *start = strstr (call, path);
  g_autofree char *entry = g_strndup (start, strcspn (start, "}"));

  return strstr (entry, "'left-out': <true>") != NULL;
}

static void
test_private_files_have_a_choice (InfClientFixture *fixture, gconstpointer data)
{
  offer (fixture->node, "{'path': <'/sw/env'>, 'kind': <'installation'>, 'all-projects': <true>},"
                        " {'path': <'/p/secrets.yaml'>, 'kind': <'private'>, 'files': <@u 1>},"
                        " {'path': <'BETAS'>, 'kind': <'variable'>, 'source': <'/p/sim.py'>}");
  GtkWidget *dialog = run (fixture);

  g_assert_true (inf_gui_test_shows (dialog, "For all projects"));
  g_assert_true (inf_gui_test_shows (dialog, "Your variable, named in “sim.py”"));
  GtkWidget *item = gtk_widget_get_parent (inf_gui_test_find (dialog, GTK_TYPE_LABEL, "BETAS"));
  gtk_widget_activate (gtk_widget_get_last_child (gtk_widget_get_last_child (item)));
  inf_gui_test_screenshots (GTK_WINDOW (dialog), "client-question-choice");
  accept_jobs (fixture->node);
  inf_client_fixture_approve_paths (dialog, "C_ontinue");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Approve"));

  const char *call = inf_desktop_node_find_call (fixture->node, "Jobs1.Approve");
  g_assert_false (is_left_out (call, "/sw/env"));
  g_assert_true (is_left_out (call, "/p/secrets.yaml"));
  g_assert_false (is_left_out (call, "BETAS"));
}

static void
test_preferences_remove_answers (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_desktop_node_answer (
      fixture->node, "Jobs1.ListPlaces",
      g_variant_new_parsed ("([{'path': <'/data/<b>raw'>, 'kind': <'data'>, 'project': <'/p'>},"
                            " {'path': <'/sw/env'>, 'kind': <'software'>, 'project': <''>}],)"));
  inf_client_fixture_open (fixture, "submit");
  INF_GUI_WAIT (can_run (fixture));
  GtkWidget *window
      = inf_client_settings_show (GTK_WINDOW (fixture->window), fixture->model, fixture->settings);

  INF_GUI_WAIT (inf_gui_test_shows (window, "2 answers"));
  adw_expander_row_set_expanded (
      ADW_EXPANDER_ROW (inf_gui_test_find (window, ADW_TYPE_EXPANDER_ROW, "Saved Answers")), TRUE);
  INF_GUI_WAIT (inf_gui_test_shows (window, "/data/<b>raw"));
  g_assert_true (inf_gui_test_shows (window, "For all projects"));
  gtk_widget_grab_focus (inf_gui_test_find (window, GTK_TYPE_BUTTON, "Withdraw"));
  inf_gui_test_screenshots (GTK_WINDOW (window), "client-places");
  inf_desktop_node_answer (fixture->node, "Jobs1.ListPlaces",
                           g_variant_new_parsed ("(@aa{sv} [],)"));
  inf_gui_test_click (window, "Withdraw");
  INF_GUI_WAIT (inf_gui_test_shows (window, "No saved answers"));
  g_assert_true (
      inf_client_fixture_was_called (fixture, "Jobs1.RemovePlaces ('/p', ['/data/<b>raw'])"));
  gtk_window_destroy (GTK_WINDOW (window));
}

static void
test_no_saves_and_submits_nothing (InfClientFixture *fixture, gconstpointer data)
{
  offer_thesis (fixture->node);
  GtkWidget *dialog = run (fixture);

  inf_desktop_node_forget_calls (fixture->node);
  inf_gui_test_click (dialog, "_Cancel");
  INF_GUI_WAIT (can_run (fixture));
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Approve"));
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Submit"));
  g_assert_false (inf_gui_test_shows (fixture->root, REFUSAL));

  inf_gui_test_click (fixture->root, "_Run");
  gtk_window_close (GTK_WINDOW (await_dialog ()));
  INF_GUI_WAIT (can_run (fixture));
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Approve"));

  /* The window is closed while it asks. */
  inf_gui_test_click (fixture->root, "_Run");
  await_dialog ();
}

/* Returns: (transfer full): the path of the offer with this @index in offer_hostile_paths() */
static char *
make_hostile_path (guint index)
{
  g_autofree char *filler = g_strnfill (index % 4 * 60, 'w');

  return g_strdup_printf ("/data/%u/<span size=\"1\">a_b</span>&%s", index, filler);
}

static void
offer_hostile_paths (InfDesktopNode *node)
{
  g_autofree char *blanks = g_strnfill (2000, ' ');
  g_autoptr (GString) offers = g_string_new (NULL);

  for (guint i = 0; i < N_HOSTILE_PATHS; i++)
    {
      g_autofree char *path = make_hostile_path (i);

      g_string_append_printf (offers,
                              "%s{'path': <'%s'>, 'kind': <'linked'>, 'files': <@u 10001>,"
                              " 'source': <'~/x\\nThe project\\u202e\\u2028%s'>}",
                              i > 0 ? ", " : "", path, blanks);
    }
  offer (node, offers->str);
}

/* Checks that @dialog is on the screen, and that no container cuts off any part of @label. */
static void
assert_wholly_visible (GtkWidget *dialog, GtkWidget *label)
{
  GListModel *monitors = gdk_display_get_monitors (gtk_widget_get_display (dialog));
  g_autoptr (GdkMonitor) monitor = g_list_model_get_item (monitors, 0);
  PangoLayout *layout = gtk_label_get_layout (GTK_LABEL (label));
  GdkRectangle screen;
  int text_height;

  gdk_monitor_get_geometry (monitor, &screen);
  g_assert_cmpint (gtk_widget_get_height (dialog), <=, screen.height);
  g_assert_false (pango_layout_is_ellipsized (layout));
  pango_layout_get_pixel_size (layout, NULL, &text_height);
  g_assert_cmpint (text_height, <=, gtk_widget_get_height (label));
  for (GtkWidget *parent = label; (parent = gtk_widget_get_parent (parent));)
    {
      graphene_rect_t inner;
      graphene_rect_t outer;

      g_assert_true (gtk_widget_compute_bounds (label, parent, &inner));
      g_assert_true (gtk_widget_compute_bounds (parent, parent, &outer));
      g_assert_true (graphene_rect_contains_rect (&outer, &inner));
    }
}

/* Returns: the index after the last path that @dialog has, starting at @index */
static guint
check_page (GtkWidget *dialog, guint index)
{
  for (; index < N_HOSTILE_PATHS; index++)
    {
      g_autofree char *path = make_hostile_path (index);
      GtkWidget *label = inf_gui_test_find (dialog, GTK_TYPE_LABEL, path);

      if (!label)
        break;
      assert_wholly_visible (dialog, label);
    }
  return index;
}

static void
test_every_path_is_seen (InfClientFixture *fixture, gconstpointer data)
{
  offer_hostile_paths (fixture->node);
  GtkWidget *dialog = run (fixture);

  g_assert_true (inf_gui_test_shows (dialog, "Send 20 Paths?"));
  g_assert_true (inf_gui_test_shows (dialog, "“~/x\\x0aThe project\\u202e\\u2028\\x20\\x20"));
  g_assert_true (inf_gui_test_shows (dialog, "More than 10,000 files"));
  inf_gui_test_screenshots (GTK_WINDOW (dialog), "client-question-hostile");

  /* The later pages belong to a small window. */
  gtk_window_set_default_size (GTK_WINDOW (fixture->window), 360, 400);
  INF_GUI_WAIT (gtk_widget_get_width (fixture->root) <= 360);
  guint n_seen = check_page (dialog, 0);
  g_assert_cmpuint (n_seen, <, N_HOSTILE_PATHS);
  while (n_seen < N_HOSTILE_PATHS)
    {
      inf_client_fixture_approve_paths (dialog, "_Send");
      /* The second half of a double click would find this dialog. */
      dialog = inf_client_fixture_find_dialog ();
      g_assert_false (
          adw_message_dialog_get_response_enabled (ADW_MESSAGE_DIALOG (dialog), "confirm"));
      inf_gui_test_settle (dialog);
      g_assert_cmpint (gtk_widget_get_width (dialog), <=, 360);
      n_seen = check_page (dialog, n_seen);
    }
  inf_gui_test_screenshot (GTK_WINDOW (dialog), "client-question-last-page");
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Approve"));
  accept_jobs (fixture->node);
  const char *call = approve (fixture, dialog);
  g_assert_nonnull (strstr (call, "/data/0/"));
  g_assert_nonnull (strstr (call, "/data/19/"));
}

static void
test_no_on_a_later_page_saves_nothing (InfClientFixture *fixture, gconstpointer data)
{
  offer_hostile_paths (fixture->node);
  inf_client_fixture_approve_paths (run (fixture), "_Send");
  inf_gui_test_click (await_dialog (), "_Cancel");
  INF_GUI_WAIT (can_run (fixture));
  g_assert_null (inf_client_fixture_find_dialog ());
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Approve"));
}

static void
test_too_long_path_is_refused (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *blanks = g_strnfill (2000, ' ');
  g_autofree char *offers = g_strdup_printf ("{'path': <'/data/%s'>, 'kind': <'named'>}", blanks);

  offer (fixture->node, offers);
  GtkWidget *dialog = run (fixture);
  g_assert_true (inf_gui_test_shows (dialog, "Path Too Long"));
  inf_gui_test_click (dialog, "_Close");
  INF_GUI_WAIT (can_run (fixture));
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Approve"));
}

static void
check_job_action (InfClientFixture *fixture, const char *action, const char *method)
{
  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_some (fixture->node);
  inf_desktop_node_answer (
      fixture->node, "Jobs1.GetSpec",
      g_variant_new_parsed ("({'program': <'/a/job.sh'>, 'implied-project': <true>},)"));
  offer_thesis (fixture->node);
  inf_client_fixture_open (fixture, "jobs");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "heat-flow"));
  gtk_widget_activate_action (fixture->root, "win.show-job", "s", JOB);
  inf_jobs_scenario_tell (fixture->node, JOB,
                          "{'state': <'failed'>, 'can-retry': <true>,"
                          " 'remedy': <{'code': <'fix'>, 'retry': <true>}>}");
  GtkWidget *button;
  INF_GUI_WAIT ((button = inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Re_try")));

  gtk_widget_activate_action (button, action, NULL);
  inf_gui_test_click (await_dialog (), "_Cancel");
  INF_GUI_WAIT (!inf_client_fixture_find_dialog ());
  gtk_widget_activate_action (button, action, NULL);
  GtkWidget *dialog = await_dialog ();
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Approve"));

  accept_jobs (fixture->node);
  g_assert_nonnull (strstr (approve (fixture, dialog), "'implied-project': <true>"));
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, method));
}

static void
test_retry_asks (InfClientFixture *fixture, gconstpointer data)
{
  check_job_action (fixture, "job.retry", "Jobs1.Retry ('" JOB);
}

static void
test_run_again_asks (InfClientFixture *fixture, gconstpointer data)
{
  check_job_action (fixture, "job.run-again", "Jobs1.Submit");
}

#define ADD(path, function) INF_CLIENT_TEST ("/offer-dialog/" path, function)

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  ADD ("yes-saves-the-list-and-submits", test_yes_saves_the_list_and_submits);
  ADD ("private-files-have-a-choice", test_private_files_have_a_choice);
  ADD ("preferences-remove-answers", test_preferences_remove_answers);
  ADD ("no-saves-and-submits-nothing", test_no_saves_and_submits_nothing);
  ADD ("every-path-is-seen", test_every_path_is_seen);
  ADD ("no-on-a-later-page-saves-nothing", test_no_on_a_later_page_saves_nothing);
  ADD ("too-long-path-is-refused", test_too_long_path_is_refused);
  ADD ("retry-asks", test_retry_asks);
  ADD ("run-again-asks", test_run_again_asks);
  return g_test_run ();
}
