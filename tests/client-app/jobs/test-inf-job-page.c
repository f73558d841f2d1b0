#include "tests/client-app/inf-client-fixture.h"
#include "tests/client-app/inf-jobs-scenario.h"
#include "client-app/jobs/inf-live-file-group.h"

#define RUNNING "job5running23456723456723456"

static void
open_job (InfClientFixture *fixture, const char *id)
{
  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_some (fixture->node);
  inf_client_fixture_open (fixture, "jobs");
  inf_client_window_show_job (fixture->window, id);
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "All Jobs"));
  inf_gui_test_settle (fixture->root);
}

static gboolean
prints (InfClientFixture *fixture, const char *text)
{
  return inf_gui_test_find (fixture->root, GTK_TYPE_INSCRIPTION, text) != NULL;
}

static void
test_running_job (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GString) log = g_string_new (NULL);

  for (guint i = 0; i < 4200; i += 10)
    g_string_append_printf (log, "step %u of 10,000, residual %.5f\n", i, 1.3 / (i + 1));
  inf_jobs_scenario_print (fixture->node, log->str);
  open_job (fixture, RUNNING);
  INF_GUI_WAIT (prints (fixture, "step 4190 of 10,000"));
  g_assert_true (inf_gui_test_shows (fixture->root, "42 %, about 8 min"));
  g_assert_true (inf_gui_test_shows (fixture->root, "step 4,200 of 10,000, residual 0.00031"));
  g_assert_true (inf_gui_test_shows (fixture->root, "9.00 credits per hour"));
  g_assert_true (inf_gui_test_shows (fixture->root, "9.00 credits"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Connected · 0.0 of 8 cores busy"));
  inf_client_fixture_shoot (fixture, "job-running");
  inf_client_window_show_job (fixture->window, RUNNING);
}

static void
test_progress_and_cost_update (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'progress': <0.5>, 'progress-text': <'half'>, 'spent': <@t 2000000>,"
                          " 'host-spent': <[('ash', @t 700000)]>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "half"));
  g_assert_true (inf_gui_test_shows (fixture->root, "50 %, about"));
  g_assert_true (inf_gui_test_shows (fixture->root, "2.00"));
  /* With animations enabled, the cost keeps rising between updates. */
  g_object_set (gtk_settings_get_default (), "gtk-enable-animations", TRUE, NULL);
  inf_jobs_scenario_tell (fixture->node, RUNNING, "{'spent': <@t 2100000>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "2.10"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "2.11"));
  g_object_set (gtk_settings_get_default (), "gtk-enable-animations", FALSE, NULL);
}

static void
test_host_load_updates (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Connected · 0.0 of 8 cores busy"));
  inf_desktop_node_emit (fixture->node, "Node1.PeerChanged",
                         g_variant_new_parsed ("('peer00000001', {'load-milli': <@u 6400>})"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Connected · 6.4 of 8 cores busy"));
}

static void
test_log_is_appended (InfClientFixture *fixture, gconstpointer data)
{
  inf_jobs_scenario_print (fixture->node, "first\n");
  open_job (fixture, RUNNING);
  INF_GUI_WAIT (prints (fixture, "first"));
  inf_jobs_scenario_print (fixture->node, "first\nsecond\n");
  inf_desktop_node_emit (fixture->node, "Jobs1.LogAppended",
                         g_variant_new ("(st)", RUNNING, (guint64)13));
  INF_GUI_WAIT (prints (fixture, "second"));
  /* Each job shows only its own output. */
  inf_client_window_show_job (fixture->window, "job6staging23456723456723456");
  inf_jobs_scenario_print (fixture->node, "");
  inf_gui_test_settle (fixture->root);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "protein-fold"));
}

static void
test_long_log_loads_completely (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GString) log = g_string_new (NULL);

  for (guint i = 0; i < 20000; i++)
    g_string_append_printf (log, "line %u\n", i);
  inf_jobs_scenario_print (fixture->node, log->str);
  open_job (fixture, RUNNING);
  INF_GUI_WAIT (prints (fixture, "line 19999"));
}

static void
test_queued_job_shows_reason (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, "job7waiting23456723456723456");
  g_assert_true (inf_gui_test_shows (fixture->root, "4 of 12 hosts are free; fir and oak"));
  g_assert_true (inf_gui_test_shows (fixture->root, "will start automatically"));
  g_assert_true (inf_gui_test_shows (fixture->root, "None yet"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Output Yet"));
  inf_client_fixture_shoot (fixture, "job-waiting");
}

static void
test_failed_job_shows_reason_and_advice (InfClientFixture *fixture, gconstpointer data)
{
  inf_jobs_scenario_print (fixture->node,
                           "taskadd: numbers.txt, line 4,711: “12,5” is no number\n");
  open_job (fixture, "job3failed23456723456723456a");
  g_assert_true (inf_gui_test_shows (fixture->root, "numbers.txt, line 4,711"));
  g_assert_true (inf_gui_test_shows (fixture->root, "An input file is invalid."));
  INF_GUI_WAIT (prints (fixture, "taskadd: numbers.txt"));
  inf_client_fixture_shoot (fixture, "job-failed");
}

static void
test_finished_job_links_to_results (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, "job4done723456723456723456ab");
  g_assert_true (inf_gui_test_shows (fixture->root, "Took 11 minutes"));
  g_assert_true (inf_gui_test_shows (fixture->root, "19,234,112 digits"));
  inf_client_fixture_shoot (fixture, "job-done");
  inf_gui_test_click (fixture->root, "_Show Results");
  INF_GUI_WAIT (!inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "All Jobs"));
}

static void
test_cancelled_job (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, "job1cancelled3456723456723456");
  g_assert_true (inf_gui_test_shows (fixture->root, "Cancelled"));
  g_assert_null (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Cancel…"));
  inf_client_fixture_shoot (fixture, "job-cancelled");
}

static void
test_retry_save (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  g_assert_null (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Sa_ve Result"));
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'name': <'heat-flow'>, 'state': <'failed'>, 'save-error': <'the disk is full'>}");
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Sa_ve Result"));
  inf_gui_test_click (fixture->root, "Sa_ve Result");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.RetrySave ('" RUNNING));
}

static void
test_shows_notice (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'name': <'heat-flow'>, 'state': <'done'>, 'notice': <'/tmp/a was discarded'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "/tmp/a was discarded"));
}

static void
test_unknown_job (InfClientFixture *fixture, gconstpointer data)
{
  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_some (fixture->node);
  inf_client_fixture_open (fixture, "jobs");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "heat-flow"));
  inf_client_window_show_job (fixture->window, "job9");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Job Not Found"));
  inf_client_fixture_shoot (fixture, "job-unknown");
  /* The job is shown as soon as infinityd reports it. */
  inf_jobs_scenario_tell (fixture->node, "job9",
                          "{'name': <'newcomer'>, 'state': <'queued'>, 'nodes': <@u 1>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "newcomer"));
}

static void
test_cancel_confirmation_and_back (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  open_job (fixture, RUNNING);
  inf_gui_test_click (fixture->root, "_Cancel…");
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  inf_gui_test_click (dialog, "_Keep Running");
  INF_GUI_WAIT (!inf_client_fixture_find_dialog ());
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Cancel"));
  inf_gui_test_click (fixture->root, "All Jobs");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "7 jobs, 3 active"));
}

static void
test_log_survives_restart (InfClientFixture *fixture, gconstpointer data)
{
  inf_jobs_scenario_print (fixture->node, "before\n");
  open_job (fixture, RUNNING);
  INF_GUI_WAIT (prints (fixture, "before"));
  inf_desktop_node_free (fixture->node);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Infinity Is Not Running"));
  fixture->node = inf_desktop_node_new (fixture->dir);
  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_some (fixture->node);
  inf_jobs_scenario_print (fixture->node, "before\nafter\n");
  INF_GUI_WAIT (prints (fixture, "after"));
  g_assert_true (prints (fixture, "before"));
}

static void
serve_two_parts (InfDesktopNode *node, const char *method, GVariant *arguments, gpointer user_data)
{
  guint64 offset;

  if (!g_str_equal (method, "Jobs1.ReadFile"))
    return;
  g_variant_get_child (arguments, 3, "t", &offset);
  inf_desktop_node_answer (
      node, method,
      g_variant_new ("(@ay)", g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, &"abcd"[offset],
                                                         offset < 4 ? 2 : 0, 1)));
}

static void
test_view_and_save_files (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GFile) target = g_file_new_build_filename (fixture->dir, "saved", NULL);
  g_autofree char *text = NULL;

  open_job (fixture, RUNNING);
  inf_desktop_node_answer (fixture->node, "Jobs1.ListFiles",
                           g_variant_new_parsed ("([('log.<foam>', @t 4, 'ash')],)"));
  inf_gui_test_click (fixture->root, "List Files");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "log.<foam>"));
  gtk_widget_grab_focus (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Save log.<foam>"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "job-files-light");

  InfLiveFileGroup *files
      = INF_LIVE_FILE_GROUP (inf_gui_test_find (fixture->root, INF_TYPE_LIVE_FILE_GROUP, NULL));
  inf_desktop_node_set_hook (fixture->node, serve_two_parts, NULL);
  inf_live_file_group_save (files, "ash", "log.<foam>", target);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Saved a snapshot"));
  /* A failed download leaves the saved file unchanged. */
  inf_desktop_node_set_hook (fixture->node, NULL, NULL);
  inf_desktop_node_fail (fixture->node, "Jobs1.ReadFile", "the job has ended");
  inf_live_file_group_save (files, "ash", "log.<foam>", target);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "job has ended"));
  g_assert_true (g_file_load_contents (target, NULL, &text, NULL, NULL, NULL));
  g_assert_cmpstr (text, ==, "abcd");
}

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  INF_CLIENT_TEST ("/job-page/running-job", test_running_job);
  INF_CLIENT_TEST ("/job-page/progress-and-cost-update", test_progress_and_cost_update);
  INF_CLIENT_TEST ("/job-page/host-load-updates", test_host_load_updates);
  INF_CLIENT_TEST ("/job-page/log-is-appended", test_log_is_appended);
  INF_CLIENT_TEST ("/job-page/long-log-loads-completely", test_long_log_loads_completely);
  INF_CLIENT_TEST ("/job-page/queued-job-shows-reason", test_queued_job_shows_reason);
  INF_CLIENT_TEST ("/job-page/failed-job-shows-reason-and-advice",
                   test_failed_job_shows_reason_and_advice);
  INF_CLIENT_TEST ("/job-page/finished-job-links-to-results", test_finished_job_links_to_results);
  INF_CLIENT_TEST ("/job-page/cancelled-job", test_cancelled_job);
  INF_CLIENT_TEST ("/job-page/unknown-job", test_unknown_job);
  INF_CLIENT_TEST ("/job-page/cancel-confirmation-and-back", test_cancel_confirmation_and_back);
  INF_CLIENT_TEST ("/job-page/shows-notice", test_shows_notice);
  INF_CLIENT_TEST ("/job-page/retry-save", test_retry_save);
  INF_CLIENT_TEST ("/job-page/log-survives-restart", test_log_survives_restart);
  INF_CLIENT_TEST ("/job-page/view-and-save-files", test_view_and_save_files);
  return g_test_run ();
}
