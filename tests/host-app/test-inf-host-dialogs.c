#include "common/inf-error.h"
#include "host-app/inf-host-application.h"
#include "host-app/inf-host-settings.h"
#include "host-app/jobs/inf-lease-row.h"
#include "inf-host-resources.h"
#include "tests/host-app/inf-host-fixture.h"
#include "tests/host-app/inf-host-scenario.h"
#include "widgets/app/inf-about.h"
#include "widgets/app/inf-help-window.h"

/* Tests for the dialogs of the host app. */

static void
shoot_dialog (GtkWidget *dialog, const char *name)
{
  inf_gui_test_screenshots (GTK_WINDOW (dialog), name);
}

/* Waits for a dialog above @parent. */
static GtkWidget *
await_dialog_of (GtkWidget *parent)
{
  GtkWidget *dialog;

  INF_GUI_WAIT ((dialog = inf_host_fixture_find_dialog (parent)) != NULL);
  return dialog;
}

static void
test_disconnecting_during_job_needs_confirmation (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  inf_host_scenario_hosting (fixture->node);
  inf_host_fixture_open (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "taskmult for elm"));
  inf_gui_test_click (fixture->root, "_Disconnect");
  INF_GUI_WAIT ((dialog = inf_host_fixture_find_dialog (fixture->root)) != NULL);
  g_assert_false (inf_host_fixture_was_called (fixture, "Node1.Disconnect"));
  shoot_dialog (dialog, "disconnect-asks");
  inf_gui_test_click (dialog, "_Stop Now");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Node1.Disconnect ('stop',)"));
  INF_GUI_WAIT (!inf_host_fixture_find_dialog (fixture->root));
}

static GtkWidget *
open_details (InfHostFixture *fixture)
{
  GtkWidget *dialog;

  inf_host_scenario_hosting (fixture->node);
  inf_host_fixture_open (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "taskmult for elm"));
  g_signal_emit_by_name (inf_gui_test_find (fixture->root, INF_TYPE_LEASE_ROW, NULL), "activate");
  INF_GUI_WAIT ((dialog = inf_host_fixture_find_dialog (fixture->root)) != NULL);
  return dialog;
}

/* Replies to log reads with the rest of @log from the requested offset, as infinityd does. */
static void
serve_log (InfDesktopNode *node, const char *method, GVariant *arguments, gpointer user_data)
{
  const char *log = user_data;
  guint64 offset;

  if (!g_str_equal (method, "Host1.ReadLeaseLog"))
    return;
  g_variant_get (arguments, "(&st)", NULL, &offset);
  g_assert_cmpuint (offset, <=, strlen (log));
  inf_desktop_node_answer (
      node, method,
      g_variant_new (
          "(t@ay)", (guint64)0,
          g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, log + offset, strlen (log) - offset, 1)));
}

static gboolean
sees_line (GtkWidget *dialog, const char *line)
{
  return inf_gui_test_find (dialog, GTK_TYPE_TEXT_VIEW, line) != NULL;
}

static void
test_details_show_the_log (InfHostFixture *fixture, gconstpointer data)
{
  char log[64] = "step 1\nstep 2\nna\xc3";
  GtkWidget *dialog;

  inf_desktop_node_set_hook (fixture->node, serve_log, log);
  dialog = open_details (fixture);
  INF_GUI_WAIT (sees_line (dialog, "step 2"));
  /* A UTF-8 character may be split across two reads. */
  strcat (log, "\xafve\n");
  INF_GUI_WAIT (sees_line (dialog, "na\xc3\xafve"));
  g_assert_true (sees_line (dialog, "step 1"));
  shoot_dialog (dialog, "job-log");
  gtk_window_destroy (GTK_WINDOW (dialog));
}

static void
test_details_explain_missing_log (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  inf_desktop_node_fail (fixture->node, "Host1.ReadLeaseLog", "the log can't be read");
  dialog = open_details (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (dialog, "the log can't be read"));
  gtk_window_destroy (GTK_WINDOW (dialog));
}

static void
test_job_details (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog = open_details (fixture);

  INF_GUI_WAIT (inf_gui_test_shows (dialog, "No Output Yet"));
  g_assert_true (inf_gui_test_shows (dialog, "1 hour"));
  for (guint i = 1; i <= 2; i++)
    {
      g_autofree char *id = g_strdup_printf ("lease%u", i);

      inf_desktop_node_emit (
          fixture->node, "Host1.LeaseChanged",
          g_variant_new_parsed ("({'id': <%s>, 'state': <'running'>, 'submitter-away': <true>,"
                                " 'time-limit-us': <@t 18000000000>},)",
                                id));
    }
  INF_GUI_WAIT (inf_gui_test_shows (dialog, "5 hours"));
  g_assert_true (inf_gui_test_shows (dialog, "Submitter away"));
  shoot_dialog (dialog, "job");
  inf_gui_test_click (dialog, "_Stop Job");
  dialog = await_dialog_of (fixture->root);
  shoot_dialog (dialog, "stop-asks");
  g_assert_false (inf_host_fixture_was_called (fixture, "Host1.StopLease"));
  inf_gui_test_click (dialog, "_Stop Job");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.StopLease ('lease"));
}

/* GTK holds a row while it handles an event. A binding that names the template as an object, as in
 * <lookup name="item">InfLeaseWindow</lookup>, then makes GTK 4.8 crash. */
static void
test_row_outlives_details (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog = open_details (fixture);
  GtkWidget *label = inf_gui_test_find (dialog, GTK_TYPE_LABEL, "Earned");
  g_autoptr (GtkWidget) row = g_object_ref (gtk_widget_get_ancestor (label, ADW_TYPE_ACTION_ROW));

  g_object_add_weak_pointer (G_OBJECT (dialog), (gpointer *)&dialog);
  gtk_window_destroy (GTK_WINDOW (dialog));
  INF_GUI_WAIT (!dialog);
}

static GtkWidget *
open_settings (InfHostFixture *fixture)
{
  GtkWidget *settings;

  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open (fixture);
  settings
      = inf_host_settings_show (GTK_WINDOW (fixture->window), fixture->model, fixture->settings);
  INF_GUI_WAIT (gtk_widget_get_mapped (settings));
  return settings;
}

static void
activate_row (GtkWidget *root, const char *title)
{
  GtkWidget *row;

  INF_GUI_WAIT ((row = inf_gui_test_find (root, ADW_TYPE_ACTION_ROW, title)) != NULL);
  adw_action_row_activate (ADW_ACTION_ROW (row));
}

static void
test_settings (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *settings = open_settings (fixture);

  g_assert_true (inf_gui_test_shows (settings, "birch · birc hid2"));
  shoot_dialog (settings, "settings");
  gtk_window_destroy (GTK_WINDOW (settings));
}

static void
test_change_passphrase (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *settings = open_settings (fixture);
  GtkWidget *dialog;

  activate_row (settings, "Change Passphrase");
  dialog = await_dialog_of (settings);
  shoot_dialog (dialog, "settings-passphrase");
  inf_gui_test_type (dialog, "Current Passphrase", "correct horse");
  inf_gui_test_type (dialog, "New Passphrase", "battery staple");
  inf_gui_test_type (dialog, "Confirm New Passphrase", "battery stable");
  inf_gui_test_click (dialog, "C_hange");
  INF_GUI_WAIT (inf_gui_test_shows (settings, "passphrases do not match"));
  g_assert_false (inf_host_fixture_was_called (fixture, "Identity1.ChangePassphrase"));
  shoot_dialog (settings, "settings-passphrases-differ");
  activate_row (settings, "Change Passphrase");
  dialog = await_dialog_of (settings);
  inf_gui_test_type (dialog, "Current Passphrase", "correct horse");
  inf_gui_test_type (dialog, "New Passphrase", "battery staple");
  inf_gui_test_type (dialog, "Confirm New Passphrase", "battery staple");
  inf_gui_test_click (dialog, "C_hange");
  INF_GUI_WAIT (inf_host_fixture_was_called (
      fixture, "Identity1.ChangePassphrase ('correct horse', 'battery staple')"));
  gtk_window_destroy (GTK_WINDOW (settings));
}

static void
test_exporting_asks_for_the_passphrase (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *settings = open_settings (fixture);
  GtkWidget *dialog;

  inf_desktop_node_fail (fixture->node, "Identity1.Export", "the passphrase is wrong");
  activate_row (settings, "Export Identity");
  dialog = await_dialog_of (settings);
  shoot_dialog (dialog, "settings-export");
  inf_gui_test_type (dialog, "Passphrase", "correct horse");
  inf_gui_test_click (dialog, "_Export");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Identity1.Export ('correct horse', {})"));
  INF_GUI_WAIT (inf_gui_test_shows (settings, "the passphrase is wrong"));
  activate_row (settings, "Move Identity");
  dialog = await_dialog_of (settings);
  shoot_dialog (dialog, "settings-move");
  inf_gui_test_type (dialog, "Passphrase", "correct horse");
  inf_gui_test_click (dialog, "_Move");
  INF_GUI_WAIT (inf_host_fixture_was_called (
      fixture, "Identity1.Export ('correct horse', {'move': <true>})"));
  gtk_window_destroy (GTK_WINDOW (settings));
}

static void
test_leaving_grid_needs_confirmation (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *settings = open_settings (fixture);
  GtkWidget *dialog;

  activate_row (settings, "Leave Grid");
  dialog = await_dialog_of (settings);
  shoot_dialog (dialog, "settings-leave");
  g_assert_false (inf_host_fixture_was_called (fixture, "Node1.LeaveGrid"));
  inf_desktop_node_fail_with (fixture->node, "Node1.LeaveGrid", INF_ERROR_NEEDS_APPROVAL, "keys");
  inf_gui_test_click (dialog, "_Leave");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Node1.LeaveGrid (false,)"));

  /* Losing DHT keys needs a second confirmation. */
  dialog = await_dialog_of (settings);
  g_assert_false (inf_host_fixture_was_called (fixture, "Node1.LeaveGrid (true,)"));
  inf_gui_test_click (dialog, "_Leave");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Node1.LeaveGrid (true,)"));
  gtk_window_destroy (GTK_WINDOW (settings));
}

static void
test_signing_out_during_job_needs_confirmation (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  inf_host_scenario_hosting (fixture->node);
  inf_host_fixture_open (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "taskmult for elm"));
  gtk_widget_activate_action (fixture->root, "win.sign-out", NULL);
  dialog = await_dialog_of (fixture->root);
  shoot_dialog (dialog, "sign-out-asks");
  inf_gui_test_click (dialog, "_Let Jobs Finish");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Identity1.Lock ('finish',)"));
}

static void
test_service_log (InfHostFixture *fixture, gconstpointer data)
{
  g_autofree char *path = g_build_filename (fixture->dir, "daemon.log", NULL);
  GtkWidget *log;

  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open (fixture);
  gtk_widget_activate_action (fixture->root, "win.show-log", NULL);
  log = await_dialog_of (fixture->root);
  INF_GUI_WAIT (inf_gui_test_shows (log, "Log Is Empty"));
  shoot_dialog (log, "log-empty");
  g_assert_true (g_file_set_contents (path, "infinityd 0.1.0\noak joined\n", -1, NULL));
  INF_GUI_WAIT (sees_line (log, "oak joined"));
  shoot_dialog (log, "log");
  gtk_window_destroy (GTK_WINDOW (log));
}

static void
test_help (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *help;

  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open (fixture);
  help = inf_help_window_show (GTK_WINDOW (fixture->window), "/org/infinitygrid/Host/help.ui");
  INF_GUI_WAIT (gtk_widget_get_mapped (help));
  shoot_dialog (help, "help");
  gtk_window_destroy (GTK_WINDOW (help));
}

/* Shortcuts need a real application object. */
static void
test_shortcuts (InfHostFixture *fixture, gconstpointer data)
{
  g_autoptr (InfHostApplication) application = inf_host_application_new ();
  GtkWindow *window;
  GtkWidget *shortcuts;

  g_application_set_flags (G_APPLICATION (application), G_APPLICATION_NON_UNIQUE);
  g_assert_true (g_application_register (G_APPLICATION (application), NULL, NULL));
  inf_application_present (INF_APPLICATION (application));
  window = gtk_application_get_active_window (GTK_APPLICATION (application));
  gtk_widget_activate_action (GTK_WIDGET (window), "app.shortcuts", NULL);
  shortcuts = await_dialog_of (GTK_WIDGET (window));
  g_assert_true (inf_gui_test_shows (shortcuts, "Search"));
  g_assert_nonnull (inf_gui_test_find (shortcuts, GTK_TYPE_LABEL,
                                       "?")); /* an accelerator looked up by action name */
  shoot_dialog (shortcuts, "shortcuts");
  gtk_window_destroy (GTK_WINDOW (shortcuts));
  gtk_window_destroy (window);
}

static void
test_about (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *about;

  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open (fixture);
  inf_about_show (GTK_WINDOW (fixture->window), "org.infinitygrid.Host", "Infinity Host",
                  "Share this node with a grid");
  about = await_dialog_of (fixture->root);
  g_assert_true (inf_gui_test_shows (about, "Infinity Host"));
  shoot_dialog (about, "about");
  gtk_window_destroy (GTK_WINDOW (about));
}

#define ADD(path, function)                                                                        \
  g_test_add ("/host-dialogs/" path, InfHostFixture, NULL, inf_host_fixture_set_up, function,      \
              inf_host_fixture_tear_down)

int
main (int argc, char **argv)
{
  inf_gui_test_init (&argc, &argv);
  g_resources_register (inf_host_get_resource ());
  ADD ("disconnecting-during-job-needs-confirmation",
       test_disconnecting_during_job_needs_confirmation);
  ADD ("signing-out-during-job-needs-confirmation", test_signing_out_during_job_needs_confirmation);
  ADD ("job-details", test_job_details);
  ADD ("row-outlives-details", test_row_outlives_details);
  ADD ("details-show-the-log", test_details_show_the_log);
  ADD ("details-explain-missing-log", test_details_explain_missing_log);
  ADD ("settings", test_settings);
  ADD ("change-passphrase", test_change_passphrase);
  ADD ("exporting-asks-for-the-passphrase", test_exporting_asks_for_the_passphrase);
  ADD ("leaving-grid-needs-confirmation", test_leaving_grid_needs_confirmation);
  ADD ("service-log", test_service_log);
  ADD ("help", test_help);
  ADD ("shortcuts", test_shortcuts);
  ADD ("about", test_about);
  return g_test_run ();
}
