#include "client-app/jobs/inf-array-map.h"
#include "client-app/jobs/inf-node-card.h"
#include "client-app/jobs/inf-output-item.h"
#include "tests/client-app/inf-client-fixture.h"
#include "tests/client-app/inf-jobs-scenario.h"
#include "widgets/app/inf-sidebar.h"
#include "widgets/inf-progress-bar.h"
#include "widgets/log/inf-log-view.h"
#include "widgets/preview/inf-csv-plot.h"

#define CAN_RETRY(code) " 'can-retry': <true>, 'remedy': <{'code': <'" code "'>, 'retry': <true>}>,"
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
  return inf_gui_test_find (fixture->root, GTK_TYPE_TEXT_VIEW, text) != NULL;
}

static void
report_usage (InfClientFixture *fixture, guint n_nodes, guint cpu_milli)
{
  static const char *const names[] = { "ash", "elm", "oak" };
  g_autoptr (GString) text = g_string_new ("{'usage': <[");

  for (guint i = 0; i < n_nodes; i++)
    g_string_append_printf (
        text,
        "%s{'id': <'%s%.0u'>, 'name': <'%s%.0u'>, 'cores': <@u 2>, 'cpu-milli': <@x %u>,"
        " 'idle': <%s>}",
        i ? ", " : "", names[i % 3], i / 3, names[i % 3], i / 3, cpu_milli,
        cpu_milli ? "false" : "true");
  g_string_append (text, "]>}");
  inf_jobs_scenario_tell (fixture->node, RUNNING, text->str);
}

static gboolean
is_log_in_window (InfClientFixture *fixture)
{
  GtkWidget *log = inf_gui_test_find (fixture->root, INF_TYPE_LOG_VIEW, NULL);
  graphene_rect_t bounds;

  inf_gui_test_settle (fixture->root);
  return gtk_widget_compute_bounds (log, fixture->root, &bounds)
         && bounds.origin.y + bounds.size.height <= gtk_widget_get_height (fixture->root);
}

static void
test_running_job (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GString) log = g_string_new (NULL);

  for (guint i = 0; i < 4200; i += 10)
    g_string_append_printf (log, "step %u of 10,000, residual %.5f\n", i, 1.3 / (i + 1));
  inf_desktop_node_set_log (fixture->node, log->str);
  open_job (fixture, RUNNING);
  INF_GUI_WAIT (prints (fixture, "step 4190 of 10,000"));
  g_assert_true (inf_gui_test_shows (fixture->root, "about 8 min"));
  g_assert_true (inf_gui_test_shows (fixture->root, "step 4,200 of 10,000, residual 0.00031"));
  g_assert_true (inf_gui_test_shows (fixture->root, "10.99.0.3"));
  g_assert_true (inf_gui_test_shows (fixture->root, "412\u00a0MiB"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "1.9 of 2 cores"));
  report_usage (fixture, 3, 700);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "0.7 of 2 cores"));
  INF_GUI_WAIT (is_log_in_window (fixture));
  inf_client_fixture_shoot (fixture, "job-running");
  report_usage (fixture, 7, 0);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Almost no processor time on ash, elm, oak"));
  INF_GUI_WAIT (is_log_in_window (fixture));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "client-job-idle");
  inf_jobs_scenario_tell (fixture->node, RUNNING, "{'condition': <'cancelling'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Cancelling"));
}

static void
test_network (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  g_assert_false (inf_gui_test_shows (fixture->root, "Network"));
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'unencrypted': <true>, 'usage': <["
      "{'id': <'a'>, 'name': <'ash'>, 'direct-sockets': <true>, 'network-rate': <@x 5242880>},"
      "{'id': <'e'>, 'name': <'elm'>, 'forward-reason': <'dial-failed'>},"
      "{'id': <'o'>, 'name': <'oak'>, 'forward-reason': <'refused'>}]>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Network 5\u00a0MiB/s"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Network Details"));
  inf_jobs_scenario_tell (fixture->node, RUNNING, "{'uses-mpi': <true>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Network Details"));
  gtk_widget_activate (inf_gui_test_find (fixture->root, GTK_TYPE_EXPANDER, NULL));
  INF_GUI_WAIT (inf_gui_test_shows (
      fixture->root, "direct sockets, unencrypted; partly forwarded: on oak, the owner has "
                     "turned off direct sockets (ask them, or use other hosts); on elm, a direct "
                     "connection failed"));
  inf_client_fixture_shoot (fixture, "job-network");
}

static void
test_log_is_appended (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_set_log (fixture->node, "first\n");
  open_job (fixture, RUNNING);
  INF_GUI_WAIT (prints (fixture, "first"));
  inf_desktop_node_set_log (fixture->node, "first\nsecond\n");
  inf_desktop_node_emit (fixture->node, "Jobs1.LogAppended",
                         g_variant_new ("(st)", RUNNING, (guint64)13));
  INF_GUI_WAIT (prints (fixture, "second"));
  /* Each job shows only its own output. */
  inf_desktop_node_set_log (fixture->node, "other\n");
  inf_client_window_show_job (fixture->window, "job6staging23456723456723456");
  INF_GUI_WAIT (prints (fixture, "other"));
  g_assert_false (prints (fixture, "first"));
}

static void
test_log_is_opened_when_it_appears (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.OpenLog"));
  inf_desktop_node_set_log (fixture->node, "late\n");
  inf_desktop_node_emit (fixture->node, "Jobs1.LogAppended",
                         g_variant_new ("(st)", RUNNING, (guint64)5));
  INF_GUI_WAIT (prints (fixture, "late"));
}

static void
test_long_log_loads_completely (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GString) log = g_string_new (NULL);

  for (guint i = 0; i < 20000; i++)
    g_string_append_printf (log, "line %u\n", i);
  inf_desktop_node_set_log (fixture->node, log->str);
  open_job (fixture, RUNNING);
  INF_GUI_WAIT (prints (fixture, "line 19999"));
}

static void
test_queued_job_shows_reason (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, "job7waiting23456723456723456");
  g_assert_true (inf_gui_test_shows (fixture->root, "4 of 12 hosts are free; fir and oak"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Output"));
  inf_jobs_scenario_tell (fixture->node, "job7waiting23456723456723456",
                          "{'cause': <{'code': <'hosts-busy'>,"
                          " 'unusable': <[('fir', {'code': <'offline'>})]>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Other jobs or the owners are using"));
  g_assert_false (inf_gui_test_shows (fixture->root, "fir: offline"));
  gtk_widget_activate (inf_gui_test_find (fixture->root, GTK_TYPE_EXPANDER, NULL));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "fir: offline"));
  inf_client_fixture_shoot (fixture, "job-waiting");
}

static void
test_failed_job_shows_reason_and_advice (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_set_log (fixture->node,
                            "taskadd: numbers.txt, line 4,711: “12,5” is no number\n");
  open_job (fixture, "job3failed23456723456723456a");
  g_assert_true (inf_gui_test_shows (fixture->root, "numbers.txt, line 4,711"));
  inf_jobs_scenario_tell (fixture->node, "job3failed23456723456723456a",
                          "{'log-bytes': <@t 58>, 'remedy': <{'code': <'fix'>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Fix the cause first"));
  INF_GUI_WAIT (prints (fixture, "taskadd: numbers.txt"));
  inf_client_fixture_shoot (fixture, "job-failed");
  inf_gui_test_click (fixture->root, "_Edit Job");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.GetSpec ('job3failed"));
}

static void
test_retry_with_more_memory (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'state': <'failed'>, 'failure': <'JobFailed'>, 'can-retry': <true>, 'can-extend': <false>,"
      " 'cause': <{'code': <'out-of-memory'>, 'host': <'elm'>, 'bytes': <@t 33554432>}>,"
      " 'remedy': <{'code': <'memory'>, 'value': <@t 50331648>, 'retry': <true>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "The retry will get 48"));
  inf_client_fixture_shoot (fixture, "job-out-of-memory");
  inf_gui_test_click (fixture->root, "Re_try with More Memory");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Retry"));
  g_assert_nonnull (strstr (inf_desktop_node_find_call (fixture->node, "Jobs1.Retry"),
                            "'memory-bytes': <uint64 50331648>"));
  inf_jobs_scenario_tell (fixture->node, RUNNING, "{'remedy': <{'code': <'smaller-job'>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Its nodes allow no more"));
  g_assert_false (inf_gui_test_shows (fixture->root, "More Memory"));
}

static void
test_another_gpu (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_desktop_node_answer (fixture->node, "Jobs1.GetSpec",
                           g_variant_new_parsed ("({'program': <'/bin/true'>, 'gpus': <@u 2>},)"));
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'command': <'true'>, 'gpus': <@u 2>, 'gpu-model': <'Stand-in 1000'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "2 × Stand-in 1000"));
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'state': <'failed'>, 'failure': <'JobFailed'>, 'can-extend': <false>,"
      " 'cause': <{'code': <'exited'>, 'status': <1>}>,"
      " 'remedy': <{'code': <'other-gpu'>, 'value': <@t 2>, 'names': <['Stand-in 2000']>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "The grid also has Stand-in 2000."));
  inf_client_fixture_shoot (fixture, "job-other-gpu");
  inf_desktop_node_forget_calls (fixture->node);
  inf_gui_test_click (fixture->root, "Use Another GPU");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Plan"));
  g_assert_nonnull (strstr (inf_desktop_node_find_last_call (fixture->node, "Jobs1.Plan"),
                            "'gpu-type': <'Stand-in 2000'>"));
}

static void
test_typo_in_array (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'state': <'failed'>, 'failure': <'JobFailed'>, 'can-extend': <false>," CAN_RETRY (
          "fix") " 'cause': <{'code': <'tasks-failed'>, 'found': <@u 3>, 'requested': <@u 8>,"
                 " 'then': <{'code': <'task-failed'>, 'other': <'a-1_3'>, 'first': <{'code': "
                 "<'exited'>,"
                 " 'status': <1>, 'error-line': <'ZeroDivisionError: division by zero'>}>}>}>,"
                 " 'array': <{'tasks': <@u 8>, 'done': <@u 5>, 'failed': <@u 3>, 'map': "
                 "<'ddfdfdfd'>,"
                 " 'group-size': <@u 1>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "3 of 8 tasks"));
  g_assert_true (inf_gui_test_shows (fixture->root, "ZeroDivisionError"));
  g_assert_nonnull (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Re_try"));
  inf_client_fixture_shoot (fixture, "job-typo");
  inf_gui_test_click (fixture->root, "_Edit Job");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.GetSpec"));
}

static void
test_job_stopped_by_owner (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'state': <'failed'>, 'failure': <'JobFailed'>, 'cause': <{'code': <'host-stopped'>,"
      " 'host': <'elm'>, 'detail': <'the owner stopped it'>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Host elm stopped the job"));
  g_assert_true (inf_gui_test_shows (fixture->root, "the owner stopped it"));
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'cause': <{'code': <'host-died'>, 'host': <'elm'>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Host elm died"));
  GtkWidget *mark = inf_gui_test_find (fixture->root, GTK_TYPE_LABEL, "Left the job");
  g_assert_true (inf_gui_test_shows (gtk_widget_get_parent (mark), "elm"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "client-job-lost-host");
  g_assert_nonnull (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Run Again"));
}

static void
test_sidebar_returns_to_list (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  GtkWidget *sidebar = inf_gui_test_find (fixture->root, INF_TYPE_SIDEBAR, NULL);
  GtkListBox *list = GTK_LIST_BOX (adw_bin_get_child (ADW_BIN (sidebar)));

  gtk_widget_activate (GTK_WIDGET (gtk_list_box_get_selected_row (list)));
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "All Jobs"));
}

static void
test_cancelled_job (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, "job1cancelled3456723456723456");
  g_assert_true (inf_gui_test_shows (fixture->root, "Cancelled"));
  g_assert_null (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Cancel"));
  inf_client_fixture_shoot (fixture, "job-cancelled");
}

static void
test_retry (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  g_assert_null (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Re_try"));
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'can-retry': <true>, 'remedy': <{'code': <'leave-host'>, 'retry': <true>}>,"
      " 'condition': <'unreachable'>, 'blocked': <true>, 'cause': <{'code': "
      "<'host-silent'>, 'host': <'elm'>, 'time': <@x 1790000000000000>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Waiting for elm, not seen since"));
  inf_client_fixture_shoot (fixture, "job-silent-host");
  g_assert_nonnull (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Re_try"));
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'state': <'failed'>, 'cause': <{'code': <'host-died'>, 'host': <'elm'>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Host elm died"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "client-job-retry");
  inf_gui_test_click (fixture->root, "Re_try");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Retry ('job5running"));
}

static void
test_retry_names_failed_outputs (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'state': <'failed'>, 'failure': <'JobFailed'>, " CAN_RETRY (
                              "fix") " 'cause': <{'code': <'exited'>, 'status': <1>}>}");
  inf_desktop_node_answer (
      fixture->node, "Jobs1.Retry",
      g_variant_new_parsed ("({'state': <'queued'>, 'failed-output-count': <@u 120>,"
                            " 'failed-outputs': <['<b>.txt', 'out/temperatures-0001.csv',"
                            " 'out/temperatures-0002.csv', 'last']>},)"));
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Re_try"));
  inf_client_fixture_check_narrow (fixture);
  inf_gui_test_click (fixture->root, "Re_try");
  INF_GUI_WAIT (inf_client_fixture_find_dialog ());
  GtkWidget *dialog = inf_client_fixture_find_dialog ();
  g_assert_true (inf_gui_test_shows (dialog, "wrote to 120 files"));
  g_assert_true (inf_gui_test_shows (dialog, "They stay as they are: <b>.txt, "
                                             "out/temperatures-0001.csv, "
                                             "out/temperatures-0002.csv and 117 more"));
  inf_gui_test_screenshot (GTK_WINDOW (dialog), "client-job-failed-outputs");
  inf_gui_test_click (dialog, "_Close");
}

static void
test_retry_save (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  g_assert_null (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Sa_ve Result"));
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'name': <'heat-flow'>, 'state': <'failed'>," CAN_RETRY (
                              "save") " 'save-error': <'the disk is full'>}");
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Sa_ve Result"));
  inf_gui_test_click (fixture->root, "Sa_ve Result");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Retry ('" RUNNING));
}

static void
test_shows_notice (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'name': <'heat-flow'>, 'state': <'done'>,"
                          " 'notices': <[{'code': <'discarded'>, 'paths': <['/tmp/a']>},"
                          " {'code': <'appended'>, 'paths': <['rows.csv']>}]>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "were discarded: /tmp/a."));
  g_assert_false (inf_gui_test_shows (fixture->root, "rows.csv"));
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'remedy': <{'code': <'send-files'>, 'names': <['/data/digits']>}>,"
                          " 'missed-software': <['fc-list']>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "looked for /data/digits, which was not sent"));
  g_assert_false (inf_gui_test_shows (fixture->root, "fc-list"));
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'remedy': <{'code': <'request-internet'>, 'names': <['pypi.org']>}>,"
                          " 'unsent-variables': <['HF_TOKEN']>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "tried to reach pypi.org"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Request Internet Access"));
  g_assert_true (inf_gui_test_shows (fixture->root, "variable HF_TOKEN, which was not sent"));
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
  inf_gui_test_click (fixture->root, "_Cancel");
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  inf_gui_test_click (dialog, "_Keep Running");
  INF_GUI_WAIT (!inf_client_fixture_find_dialog ());
  g_assert_false (inf_client_fixture_was_called (fixture, "Jobs1.Cancel"));
  inf_gui_test_click (fixture->root, "All Jobs");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "lattice-24"));
}

static void
test_prepaid_job (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  g_assert_false (inf_gui_test_shows (fixture->root, "Prepaid Time"));
  inf_jobs_scenario_tell (fixture->node, RUNNING, "{'prepaid-us': <@t 3600000000>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "per second. Prepaid for 1 hour"));
  inf_client_fixture_shoot (fixture, "job-prepaid");
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'prepaid-us': <@t 60000000>, 'paid-until-unix': <@x 1800000000000000>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Paid until "));
}

static void
test_extend (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  open_job (fixture, RUNNING);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "1 hour · 54 minutes left"));
  inf_desktop_node_answer (
      fixture->node, "Jobs1.Extend",
      g_variant_new_parsed ("({'time-limit-us': <@t 7200000000>, 'worst-case': <@t 17000000>},)"));
  inf_gui_test_click (fixture->root, "E_xtend…");
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  INF_GUI_WAIT (inf_gui_test_shows (dialog, "New time limit: 2 hours · at most 18"));
  inf_gui_test_screenshot (GTK_WINDOW (dialog), "client-extend-dialog");
  inf_gui_test_click (dialog, "_Extend");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "New time limit: 2 hours · at most 17"));
  g_assert_true (
      inf_client_fixture_was_called (fixture, "Jobs1.Extend ('" RUNNING "', uint64 3600000000)")
      || inf_client_fixture_was_called (fixture, "Jobs1.Extend ('" RUNNING "', 3600000000)"));
}

/* The button of the notification opens the same dialog. */
static void
test_extension_is_refused (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  open_job (fixture, RUNNING);
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'time-limit-us': <@t 420000000>, 'near-time-limit': <true>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "7 minutes · "));
  inf_client_fixture_shoot (fixture, "job-near-time-limit");
  inf_desktop_node_fail (fixture->node, "Jobs1.Extend", "elm refused: paused");
  inf_client_window_extend_job (fixture->window, RUNNING);
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()) != NULL);
  inf_gui_test_click (dialog, "_Extend");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "refused: paused"));
}

static void
test_last_checkpoint (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *changed = g_strdup_printf ("{'checkpoint-unix': <@x %" G_GINT64_FORMAT ">}",
                                              g_get_real_time () - 3 * G_TIME_SPAN_MINUTE);

  open_job (fixture, RUNNING);
  g_assert_false (inf_gui_test_shows (fixture->root, "Last Checkpoint"));
  inf_jobs_scenario_tell (fixture->node, RUNNING, changed);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "3 minutes ago"));
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'notices': <[{'code': <'checkpoint-files-open'>, 'paths': <['a & b']>}]>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "3 minutes ago · The checkpoint lacks a & b"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "client-job-checkpoint");
}

static void
test_log_survives_restart (InfClientFixture *fixture, gconstpointer data)
{
  inf_desktop_node_set_log (fixture->node, "before\n");
  open_job (fixture, RUNNING);
  INF_GUI_WAIT (prints (fixture, "before"));
  inf_desktop_node_free (fixture->node);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Infinity Is Not Running"));
  fixture->node = inf_desktop_node_new (fixture->dir);
  inf_client_scenario_ready (fixture->node);
  inf_jobs_scenario_some (fixture->node);
  inf_desktop_node_set_log (fixture->node, "before\nafter\n");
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
  gint64 now = g_get_real_time ();
  g_autofree char *text = NULL;

  open_job (fixture, RUNNING);
  inf_desktop_node_answer (
      fixture->node, "Jobs1.ListFiles",
      g_variant_new_parsed ("([('log.<foam>', @t 4, 'ash', %x, ''), ('input.txt', 4, 'ash', 1, ''),"
                            " ('a.png', 4, 'ash', %x, ''), ('b.png', 4, 'ash', %x, '')],)",
                            now, now + 1, now));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "log.<foam>"));
  g_assert_true (inf_gui_test_shows (fixture->root, "a.png"));
  g_assert_false (inf_gui_test_shows (fixture->root, "b.png")
                  || inf_gui_test_shows (fixture->root, "input.txt"));

  g_autoptr (InfOutputItem) file
      = inf_output_item_new (&(InfJobFileView){ "log.<foam>", 4, "ash" },
                             inf_service_get_jobs (fixture->service), RUNNING);
  inf_desktop_node_set_hook (fixture->node, serve_two_parts, NULL);
  inf_output_item_save (file, fixture->model, target);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Saved a snapshot"));
  /* A failed download leaves the saved file unchanged. */
  inf_desktop_node_set_hook (fixture->node, NULL, NULL);
  inf_desktop_node_fail (fixture->node, "Jobs1.ReadFile", "the job has ended");
  inf_output_item_save (file, fixture->model, target);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "job has ended"));
  g_assert_true (g_file_load_contents (target, NULL, &text, NULL, NULL, NULL));
  g_assert_cmpstr (text, ==, "abcd");

  /* The file chooser closes when the job ends. */
  inf_gui_test_click (fixture->root, "Save File");
  INF_GUI_WAIT (inf_client_fixture_find_dialog ());
  inf_jobs_scenario_tell (fixture->node, RUNNING, "{'state': <'done'>}");
  INF_GUI_WAIT (!inf_client_fixture_find_dialog ());
}

static void
test_pulses_only_while_mapped (InfClientFixture *fixture, gconstpointer data)
{
  GtkWidget *bar;

  open_job (fixture, RUNNING);
  bar = inf_gui_test_find (fixture->root, INF_TYPE_PROGRESS_BAR, NULL);
  g_assert_null (g_main_context_find_source_by_user_data (NULL, bar));
  inf_jobs_scenario_tell (fixture->node, RUNNING, "{'progress': <-1.0>}");
  INF_GUI_WAIT (g_main_context_find_source_by_user_data (NULL, bar));
  inf_main_window_show_page (INF_MAIN_WINDOW (fixture->window), "chat");
  INF_GUI_WAIT (!g_main_context_find_source_by_user_data (NULL, bar));
}

static GtkAdjustment *
get_scroll_position (InfClientFixture *fixture)
{
  GtkWidget *card = inf_gui_test_find (fixture->root, INF_TYPE_NODE_CARD, NULL);

  return gtk_scrollable_get_vadjustment (
      GTK_SCROLLABLE (gtk_widget_get_ancestor (card, GTK_TYPE_VIEWPORT)));
}

static void
test_many_nodes_and_next_job_opens_at_top (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  report_usage (fixture, 100, 2000);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Show All 100 Nodes"));
  g_assert_false (inf_gui_test_shows (fixture->root, "ash33"));
  inf_gui_test_click (fixture->root, "Show All 100");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "ash33"));
  inf_gui_test_settle (fixture->root);
  gtk_adjustment_set_value (get_scroll_position (fixture), 500);
  g_assert_cmpfloat (gtk_adjustment_get_value (get_scroll_position (fixture)), ==, 500);
  g_assert_null (gtk_widget_get_ancestor (
      inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "All Jobs"), GTK_TYPE_VIEWPORT));

  inf_client_window_show_job (fixture->window, "job6staging23456723456723456");
  inf_gui_test_settle (fixture->root);
  g_assert_cmpfloat (gtk_adjustment_get_value (get_scroll_position (fixture)), ==, 0);
}

/* Tasks 5, 6 and 902 have failed. The first @n_answers of the others have printed a number. */
static void
serve_table (InfClientFixture *fixture, guint n_tasks, guint n_answers)
{
  g_autoptr (GString) csv = g_string_new ("task,value,state,energy,time_s,host,failure\n");

  for (guint i = 1; i <= n_tasks; i++)
    if (i == 5 || i == 6 || i == 902)
      g_string_append_printf (csv, "%u,%u,failed,,0.1,elm,NameError: tau\n", i, i);
    else if (i <= n_answers)
      g_string_append_printf (csv, "%u,%u,done,%u.5,1.5,elm,\n", i, i, i);
    else
      g_string_append_printf (csv, "%u,%u,done,,1.5,elm,\n", i, i);
  inf_desktop_node_answer (fixture->node, "Jobs1.OpenTaskTable", g_variant_new_string (csv->str));
}

/* Describes the tasks of serve_table(). */
static void
serve_tasks (InfDesktopNode *node, const char *method, GVariant *arguments, gpointer user_data)
{
  GVariantBuilder tasks = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));
  guint first, limit;
  guint64 offset;

  if (g_str_equal (method, "Jobs1.ListArrayTasks"))
    {
      g_variant_get (arguments, "(ssuu)", NULL, NULL, &first, &limit);
      for (guint i = first + 1; i <= first + limit; i++)
        {
          g_autofree char *answer = g_strdup_printf ("%u.5", i);

          if (i == 5 || i == 6 || i == 902)
            g_variant_builder_add_parsed (
                &tasks,
                "{'index': <%u>, 'state': <'failed'>, 'host': <'elm'>,"
                " 'cause': <{'code': <'exited'>, 'error-line': <'NameError: tau'>}>}",
                i);
          else
            g_variant_builder_add_parsed (
                &tasks,
                "{'index': <%u>, 'state': <'done'>, 'answer': <%s>, 'run-us': <@x 1500000>}", i,
                answer);
        }
      inf_desktop_node_answer (node, method, g_variant_new ("(uaa{sv})", 3000, &tasks));
    }
  if (g_str_equal (method, "Jobs1.ReadTaskLog"))
    {
      g_variant_get (arguments, "(sut)", NULL, &first, &offset);
      g_autofree char *text = g_strdup_printf ("seed %u.\n", first);
      GVariant *bytes
          = g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, text, offset ? 0 : strlen (text), 1);
      inf_desktop_node_answer (node, method, g_variant_new_tuple (&bytes, 1));
    }
}

static void
press_key (GtkWidget *widget, guint key)
{
  g_autoptr (GListModel) controllers = gtk_widget_observe_controllers (widget);
  gboolean is_handled = FALSE;

  for (guint i = 0; !is_handled && i < g_list_model_get_n_items (controllers); i++)
    {
      g_autoptr (GObject) controller = g_list_model_get_item (controllers, i);

      if (GTK_IS_EVENT_CONTROLLER_KEY (controller))
        g_signal_emit_by_name (controller, "key-pressed", key, 0, 0, &is_handled);
    }
  g_assert_true (is_handled);
}

static gboolean
has_cell (InfClientFixture *fixture, const char *text)
{
  return inf_gui_test_find (fixture->root, GTK_TYPE_INSCRIPTION, text) != NULL;
}

static void
report_tasks (InfClientFixture *fixture, guint n_done, int error_position)
{
  g_autofree char *array = g_strdup_printf (
      "{'array': <{'tasks': <@u 100000>, 'done': <@u %u>, 'group-size': <@u 100>, 'map': <'dfdr'>,"
      " 'failed': <@u %d>, 'error-count': <@u %d>, 'error-position': <@u %d>}>}",
      n_done, error_position >= 0, error_position >= 0, MAX (error_position, 0));

  inf_jobs_scenario_tell (fixture->node, RUNNING, array);
}

static void
test_table_and_plot (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_desktop_node_set_hook (fixture->node, serve_tasks, NULL);
  serve_table (fixture, 100000, 0);
  report_tasks (fixture, 1, -1);
  INF_GUI_WAIT (has_cell (fixture, "1.5") && has_cell (fixture, "NameError: tau"));
  g_assert_null (inf_gui_test_find (fixture->root, INF_TYPE_CSV_PLOT, NULL));
  g_assert_true (inf_gui_test_shows (fixture->root, "Select a task"));
  g_assert_true (inf_gui_test_shows (fixture->root, "For a plot"));

  serve_table (fixture, 100000, 2000);
  report_tasks (fixture, 4, -1);
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, INF_TYPE_CSV_PLOT, NULL));
  GtkWidget *plot = inf_gui_test_find (fixture->root, INF_TYPE_CSV_PLOT, NULL);
  gtk_test_accessible_assert_property (inf_gui_test_find (plot, GTK_TYPE_DRAWING_AREA, NULL),
                                       GTK_ACCESSIBLE_PROPERTY_DESCRIPTION,
                                       "energy from 1.5 to 2000.5, against value from 1 to 100000");
  g_assert_true (has_cell (fixture, "3.5"));
  g_assert_false (inf_gui_test_shows (fixture->root, "For a plot"));

  /* The selection follows the most common error, until the user chooses a task. */
  report_tasks (fixture, 4, 4);
  INF_GUI_WAIT (prints (fixture, "seed 5."));
  report_tasks (fixture, 4, 901);
  INF_GUI_WAIT (prints (fixture, "seed 902.") && has_cell (fixture, "901.5"));
  inf_client_fixture_shoot (fixture, "job-plot");
  GtkWidget *table = inf_gui_test_find (fixture->root, GTK_TYPE_COLUMN_VIEW, NULL);
  GtkSelectionModel *selection = gtk_column_view_get_model (GTK_COLUMN_VIEW (table));
  gtk_selection_model_select_item (selection, 99999, TRUE);
  INF_GUI_WAIT (prints (fixture, "seed 100000."));
  report_tasks (fixture, 5, 4);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "5 of 100,000"));
  g_assert_true (gtk_selection_model_is_selected (selection, 99999));

  /* Tab does not visit every row. */
  g_assert_true (gtk_widget_child_focus (table, GTK_DIR_TAB_FORWARD));
  press_key (table, GDK_KEY_Tab);
  g_assert_null (gtk_widget_get_focus_child (table));

  inf_desktop_node_set_hook (fixture->node, NULL, NULL);
  inf_desktop_node_fail (fixture->node, "Jobs1.OpenTaskTable", "the list is damaged");
  report_tasks (fixture, 6, 4);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Could not update the table"));
}

static gboolean
has_cell_in_view (InfClientFixture *fixture, const char *text)
{
  GtkWidget *cell = inf_gui_test_find (fixture->root, GTK_TYPE_INSCRIPTION, text);
  GtkWidget *table = cell ? gtk_widget_get_ancestor (cell, GTK_TYPE_COLUMN_VIEW) : NULL;
  graphene_rect_t bounds;
  gboolean has_bounds = table && gtk_widget_compute_bounds (cell, table, &bounds);

  return has_bounds && bounds.size.height > 0 && bounds.origin.y > bounds.size.height
         && bounds.origin.y + bounds.size.height <= gtk_widget_get_height (table);
}

static void
test_table_opens_at_failure (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_desktop_node_set_hook (fixture->node, serve_tasks, NULL);
  serve_table (fixture, 100000, 0);
  report_tasks (fixture, 4, 901);
  INF_GUI_WAIT (has_cell_in_view (fixture, "902"));
}

static gboolean
has_chosen_file (GtkWidget *dialog, GFile *expected)
{
  g_autoptr (GFile) file = gtk_file_chooser_get_file (GTK_FILE_CHOOSER (dialog));

  return file && g_file_equal (file, expected);
}

static gboolean
has_message (InfClientFixture *fixture, const char *text)
{
  GtkWidget *dialog = inf_client_fixture_find_dialog ();

  return dialog && inf_gui_test_shows (dialog, text);
}

static void
test_saving_table_needs_daemon (InfClientFixture *fixture, gconstpointer data)
{
  g_autoptr (GFile) file = g_file_new_build_filename (fixture->dir, "tasks.csv", NULL);
  GtkWidget *dialog;

  open_job (fixture, RUNNING);
  serve_table (fixture, 3, 3);
  report_tasks (fixture, 3, -1);
  INF_GUI_WAIT (has_cell (fixture, "3.5"));
  inf_gui_test_click (fixture->root, "Save Table…");
  INF_GUI_WAIT ((dialog = inf_client_fixture_find_dialog ()));
  gtk_file_chooser_set_current_name (GTK_FILE_CHOOSER (dialog), g_file_peek_path (file));
  INF_GUI_WAIT (has_chosen_file (dialog, file));

  inf_desktop_node_free (fixture->node);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Infinity Is Not Running"));
  gtk_dialog_response (GTK_DIALOG (dialog), GTK_RESPONSE_ACCEPT);
  INF_GUI_WAIT (has_message (fixture, "Could Not Save File"));
  gtk_window_destroy (GTK_WINDOW (inf_client_fixture_find_dialog ()));
  fixture->node = inf_desktop_node_new (fixture->dir);
}

static void
test_workflow (InfClientFixture *fixture, gconstpointer data)
{
  open_job (fixture, RUNNING);
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'progress': <-1.0>,"
                          " 'workflow': <{'ended': <@u 12>, 'failed': <@u 1>, 'steps': <@u 40>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "12 of 40 steps, 1 failed"));
  inf_desktop_node_set_hook (fixture->node, serve_tasks, NULL);
  serve_table (fixture, 6, 0);
  inf_jobs_scenario_tell (
      fixture->node, RUNNING,
      "{'workflow-steps': <{'tasks': <@u 6>, 'failed': <@u 2>, 'group-size': <@u 1>,"
      " 'map': <'ddddff'>, 'error-count': <@u 2>, 'error-position': <@u 4>}>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Step 5 · Failed") && has_cell (fixture, "1.5"));
  inf_client_fixture_shoot (fixture, "job-workflow");
  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'state': <'failed'>, 'failure': <'JobFailed'>, 'attempt': <@u 3>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "0 of 6 done, 2 failed, 2 restarts"));
}

static void
test_array (InfClientFixture *fixture, gconstpointer data)
{
  static const char *const failures[] = { "seed 6.", "seed 902.", "seed 5." };
  g_autofree char *states = g_strnfill (1000, 'q');

  memset (states, 'r', 406);
  memset (states, 'd', 400);
  states[1] = states[300] = 'f';
  g_autofree char *array = g_strdup_printf (
      "{'can-extend': <false>, 'array': <{'tasks': <@u 3000>, 'done': <@u 1197>, 'failed': <@u 3>,"
      " 'left-us': <@x 120000000>, 'group-size': <@u 3>, 'map': <'%s'>}>}",
      states);
  open_job (fixture, RUNNING);
  inf_desktop_node_set_hook (fixture->node, serve_tasks, NULL);
  serve_table (fixture, 3000, 1200);
  inf_jobs_scenario_tell (fixture->node, RUNNING, array);
  INF_GUI_WAIT (has_cell (fixture, "3.5"));
  g_assert_true (inf_gui_test_shows (fixture->root, "1,197 of 3,000 done, 3 failed"));
  g_assert_true (inf_gui_test_shows (fixture->root, "about 2 min"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Upload"));

  GtkWidget *map = inf_gui_test_find (fixture->root, INF_TYPE_ARRAY_MAP, NULL);
  press_key (map, GDK_KEY_Home);
  INF_GUI_WAIT (prints (fixture, "seed 1."));
  press_key (map, GDK_KEY_Right);
  INF_GUI_WAIT (prints (fixture, "seed 5."));
  gtk_test_accessible_assert_property (map, GTK_ACCESSIBLE_PROPERTY_LABEL, "Task 5 · Failed · elm");
  for (guint i = 0; i < G_N_ELEMENTS (failures); i++)
    {
      inf_gui_test_click (fixture->root, "Next Failed");
      INF_GUI_WAIT (prints (fixture, failures[i]));
    }
  inf_client_fixture_shoot (fixture, "job-array");
  inf_client_fixture_check_narrow (fixture);

  inf_jobs_scenario_tell (fixture->node, RUNNING,
                          "{'state': <'failed'>," CAN_RETRY ("fix") " 'failure': <'JobFailed'>}");
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Re_try"));
  inf_gui_test_click (fixture->root, "Re_try");
  INF_GUI_WAIT (inf_client_fixture_was_called (fixture, "Jobs1.Retry"));
}

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  INF_CLIENT_TEST ("/job-page/running-job", test_running_job);
  INF_CLIENT_TEST ("/job-page/network", test_network);
  INF_CLIENT_TEST ("/job-page/log-is-appended", test_log_is_appended);
  INF_CLIENT_TEST ("/job-page/log-is-opened-when-it-appears", test_log_is_opened_when_it_appears);
  INF_CLIENT_TEST ("/job-page/long-log-loads-completely", test_long_log_loads_completely);
  INF_CLIENT_TEST ("/job-page/queued-job-shows-reason", test_queued_job_shows_reason);
  INF_CLIENT_TEST ("/job-page/failed-job-shows-reason-and-advice",
                   test_failed_job_shows_reason_and_advice);
  INF_CLIENT_TEST ("/job-page/array", test_array);
  INF_CLIENT_TEST ("/job-page/table-and-plot", test_table_and_plot);
  INF_CLIENT_TEST ("/job-page/table-opens-at-failure", test_table_opens_at_failure);
  INF_CLIENT_TEST ("/job-page/saving-table-needs-daemon", test_saving_table_needs_daemon);
  INF_CLIENT_TEST ("/job-page/extend", test_extend);
  INF_CLIENT_TEST ("/job-page/extension-is-refused", test_extension_is_refused);
  INF_CLIENT_TEST ("/job-page/last-checkpoint", test_last_checkpoint);
  INF_CLIENT_TEST ("/job-page/cancelled-job", test_cancelled_job);
  INF_CLIENT_TEST ("/job-page/retry-with-more-memory", test_retry_with_more_memory);
  INF_CLIENT_TEST ("/job-page/typo-in-array", test_typo_in_array);
  INF_CLIENT_TEST ("/job-page/stopped-by-owner", test_job_stopped_by_owner);
  INF_CLIENT_TEST ("/job-page/sidebar-returns-to-list", test_sidebar_returns_to_list);
  INF_CLIENT_TEST ("/job-page/unknown-job", test_unknown_job);
  INF_CLIENT_TEST ("/job-page/prepaid-job", test_prepaid_job);
  INF_CLIENT_TEST ("/job-page/cancel-confirmation-and-back", test_cancel_confirmation_and_back);
  INF_CLIENT_TEST ("/job-page/shows-notice", test_shows_notice);
  INF_CLIENT_TEST ("/job-page/retry-names-failed-outputs", test_retry_names_failed_outputs);
  INF_CLIENT_TEST ("/job-page/retry-save", test_retry_save);
  INF_CLIENT_TEST ("/job-page/workflow", test_workflow);
  INF_CLIENT_TEST ("/job-page/retry", test_retry);
  INF_CLIENT_TEST ("/job-page/log-survives-restart", test_log_survives_restart);
  INF_CLIENT_TEST ("/job-page/view-and-save-files", test_view_and_save_files);
  INF_CLIENT_TEST ("/job-page/pulses-only-while-mapped", test_pulses_only_while_mapped);
  INF_CLIENT_TEST ("/job-page/many-nodes-and-next-job-opens-at-top",
                   test_many_nodes_and_next_job_opens_at_top);
  INF_CLIENT_TEST ("/job-page/another-gpu", test_another_gpu);
  return g_test_run ();
}
