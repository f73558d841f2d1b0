#include "inf-host-resources.h"
#include "libinfinity/views/inf-lease-view.h"
#include "tests/host-app/inf-host-fixture.h"
#include "tests/host-app/inf-host-scenario.h"
#include "widgets/app/inf-sidebar.h"
#include "widgets/plot/inf-plot.h"

static void
test_status_and_reason (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Ready for Jobs"));
  g_assert_true (inf_gui_test_shows (fixture->root,
                                     "Sharing 6 of 8 cores and 8\u00a0GiB at 1 credit per second"));
  inf_host_fixture_shoot (fixture, "overview-ready");
  inf_desktop_node_set (fixture->node, "Host1.State",
                        "{'state': <'paused'>, 'reason': <'in-use'>, 'until-unix': <@x 0>,"
                        " 'leases': <@u 0>, 'running': <'suspend'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Paused: Node in Use"));
  inf_host_fixture_shoot (fixture, "overview-paused");
}

static void
test_overview_shows_running_jobs (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_add_peers (fixture->node, 4);
  inf_host_scenario_hosting (fixture->node);
  inf_host_fixture_open (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "taskmult for elm"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Running 2 Jobs"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "12.6 credits"));
  for (guint i = 0; i < 70; i++)
    inf_host_scenario_sample (fixture->node, i);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "41.6 credits"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Grid 25 %"));
  g_assert_true (inf_gui_test_shows (fixture->root, "You 42 %"));
  g_assert_true (inf_gui_test_shows (fixture->root, "of 16\u00a0GiB"));
  g_assert_true (inf_gui_test_shows (fixture->root, "431\u00a0MiB for the grid"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Network 5\u00a0MiB/s"));
  g_assert_true (inf_gui_test_shows (fixture->root, "+3.8"));
  inf_host_fixture_shoot (fixture, "overview-hosting");
  GtkWidget *grid = inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, "Grid");
  INF_GUI_WAIT (inf_gui_test_shows (grid, "7 peers online · 4 neighbors"));
  inf_desktop_node_set (fixture->node, "Node1.PeersAlive", "@u 4");
  INF_GUI_WAIT (inf_gui_test_shows (grid, "4 peers online"));
  gtk_widget_activate (grid);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "cores busy"));
}

static void
test_alone_offers_join_and_invite (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open (fixture);
  g_assert_null (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Join a Grid…"));
  inf_desktop_node_set (fixture->node, "Node1.StateDetail", "{'reason': <'alone'>}");
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Invite Nodes…"));
  inf_host_fixture_shoot (fixture, "overview-alone");
  inf_gui_test_click (fixture->root, "_Join a Grid…");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Invite Code"));
}

/* Encodes the lease as infinityd does, so that a field that is omitted while 0 stays stale. */
static void
emit_suspension (InfHostFixture *fixture, guint suspended_slots, InfSuspensionReason reason)
{
  const InfLeaseView lease = {
    .id = "lease",
    .submitter_name = "oak",
    .job_name = "heat-3",
    .state = INF_HOST_LEASE_RUNNING,
    .since_unix = g_get_real_time (),
    .slots = 4,
    .progress = 0.5,
    .cpu_milli = -1,
    .memory_used_bytes = -1,
    .network_bytes_s = -1,
    .suspended_slots = suspended_slots,
    .suspension = reason,
  };

  inf_desktop_node_emit (
      fixture->node, "Host1.LeaseChanged",
      g_variant_new ("(@a{sv})", inf_record_to_variant (&inf_lease_view_type, &lease)));
}

static void
test_suspended_job_says_why (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  inf_host_scenario_ready (fixture->node);
  inf_desktop_node_set (fixture->node, "Host1.State",
                        "{'state': <'paused'>, 'reason': <'snoozed'>, 'leases': <@u 1>}");
  inf_host_fixture_open (fixture);
  emit_suspension (fixture, 1, INF_SUSPENSION_IN_USE);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Running · 1 core suspended"));
  emit_suspension (fixture, 4, INF_SUSPENSION_PAUSED);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Suspended (paused)"));
  inf_host_fixture_shoot (fixture, "overview-suspended");
  g_assert_true (
      gtk_widget_is_sensitive (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Stop")));
  inf_gui_test_click (fixture->root, "Stop");
  INF_GUI_WAIT (inf_host_fixture_find_dialog (fixture->root));
  dialog = inf_host_fixture_find_dialog (fixture->root);
  inf_gui_test_click (dialog, "_Stop Job");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.StopLease ('lease',)"));

  inf_gui_test_click (fixture->root, "_Resume");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.Resume"));
  emit_suspension (fixture, 0, INF_SUSPENSION_NONE);
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "uspended"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Running"));
}

static void
test_ended_job_moves_to_history (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_hosting (fixture->node);
  inf_host_fixture_open_page (fixture, "history");
  inf_main_window_show_page (INF_MAIN_WINDOW (fixture->window), "overview");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "taskmult for elm"));
  g_assert_true (
      g_action_group_get_action_enabled (G_ACTION_GROUP (fixture->window), "stop-lease"));
  inf_desktop_node_emit (fixture->node, "Host1.LeaseChanged",
                         g_variant_new_parsed ("({'id': <'lease2'>, 'state': <'closed'>,"
                                               " 'ended-unix': <@x 1700000000000000>},)"));
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "taskmult for elm"));
  g_assert_cmpuint (g_list_model_get_n_items (inf_host_model_get_past_leases (fixture->model)), ==,
                    1);
  inf_desktop_node_emit (fixture->node, "Host1.LeaseChanged",
                         g_variant_new_parsed ("({'id': <'lease1'>, 'state': <'stopped'>},)"));
  INF_GUI_WAIT (
      !gtk_widget_is_sensitive (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Stop")));
  inf_desktop_node_emit (fixture->node, "Host1.LeaseChanged",
                         g_variant_new_parsed ("({'id': <'lease1'>, 'state': <'closed'>},)"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No jobs are running"));
  g_assert_false (
      g_action_group_get_action_enabled (G_ACTION_GROUP (fixture->window), "stop-lease"));
}

static void
test_connects_and_disconnects (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open (fixture);
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Disconnect"));
  inf_gui_test_click (fixture->root, "_Disconnect");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Node1.Disconnect ('',)"));
  inf_desktop_node_set (fixture->node, "Node1.State", "'offline'");
  inf_desktop_node_set (fixture->node, "Node1.StateDetail", "{'reason': <'owner'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "not visible to the grid"));
  inf_host_fixture_shoot (fixture, "overview-offline");
  inf_gui_test_click (fixture->root, "_Connect");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Node1.Connect"));
  inf_desktop_node_set (fixture->node, "Node1.State", "'connecting'");
  inf_desktop_node_set (fixture->node, "Node1.StateDetail", "{'reason': <'searching'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Searching for Nodes"));
  inf_host_fixture_shoot (fixture, "overview-connecting");
}

/* Checks the status text of transient states. */
static void
test_other_states (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_desktop_node_set (fixture->node, "Host1.BlockedReason",
                        "'bubblewrap is missing: apt install bubblewrap'");
  inf_desktop_node_set (fixture->node, "Host1.State",
                        "{'state': <'unable'>, 'reason': <'no-sandbox'>}");
  inf_host_fixture_open (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Sandbox Unavailable"));
  g_assert_true (inf_gui_test_shows (fixture->root, "apt install bubblewrap"));
  inf_host_fixture_shoot (fixture, "overview-unable");
  inf_desktop_node_set (fixture->node, "Node1.State", "'disconnecting'");
  inf_desktop_node_set (fixture->node, "Node1.StateDetail",
                        "{'reason': <'finishing'>, 'leases-left': <@u 1>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "1 job is still running."));
  inf_host_fixture_shoot (fixture, "overview-disconnecting");
  inf_desktop_node_set (fixture->node, "Node1.State", "'offline'");
  inf_desktop_node_set (fixture->node, "Node1.StateDetail",
                        "{'reason': <'failed'>, 'message': <'port 7848 is in use'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "port 7848 is in use"));
  inf_host_fixture_shoot (fixture, "overview-failed");
}

static void
test_pauses_and_resumes (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open (fixture);
  gtk_widget_activate_action (fixture->root, "win.pause", "s", "hour");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.Pause ('time', 3600, '')"));
  gtk_widget_activate_action (fixture->root, "win.pause", "s", "tomorrow");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.Pause ('tomorrow', 0, '')"));
  inf_desktop_node_set (fixture->node, "Host1.State",
                        "{'state': <'paused'>, 'reason': <'snoozed'>, 'until-unix': <@x 0>,"
                        " 'leases': <@u 0>, 'running': <'suspend'>}");
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "_Resume"));
  inf_gui_test_click (fixture->root, "_Resume");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.Resume"));
}

static void
test_shows_error (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_desktop_node_fail (fixture->node, "Host1.Pause", "it is too late for that");
  inf_host_fixture_open (fixture);
  gtk_widget_activate_action (fixture->root, "win.pause", "s", "hour");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "it is too late for that"));
  inf_host_fixture_shoot (fixture, "refused");
}

static void
test_history_leads_with_the_week (InfHostFixture *fixture, gconstpointer data)
{
  static const char *const texts[] = {
    "65 hours",
    "2.5 hours",
    "41 hours for oak’s heat",
    "hours for ash’s R&D",
    "45 minutes for other jobs",
    "39,000 credits",
    "14,200.0",
    "Your balance buys 21 minutes",
    "taskadd for oak",
    "47 minutes ago",
    "The owner stopped it",
  };

  inf_host_scenario_hosting (fixture->node);
  inf_host_scenario_add_past (fixture->node, 20);
  inf_host_fixture_open_page (fixture, "history");
  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    INF_GUI_WAIT (inf_gui_test_shows (fixture->root, texts[i]));
  g_assert_false (inf_gui_test_shows (fixture->root, "Job ended"));
  inf_host_fixture_shoot (fixture, "history");
  inf_host_scenario_sample (fixture->node, 50);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "39,010 credits"));
}

static void
test_long_history (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_hosting (fixture->node);
  inf_host_scenario_add_past (fixture->node, 5000);
  inf_host_fixture_open_page (fixture, "history");
  INF_GUI_WAIT (g_list_model_get_n_items (inf_host_model_get_past_leases (fixture->model)) == 5000);
  GtkListBoxRow *row
      = GTK_LIST_BOX_ROW (inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, NULL));
  GtkListBox *list = GTK_LIST_BOX (gtk_widget_get_parent (GTK_WIDGET (row)));
  g_assert_null (gtk_list_box_get_row_at_index (list, 30));
  inf_gui_test_click (fixture->root, "Show _Older");
  g_assert_nonnull (gtk_list_box_get_row_at_index (list, 59));

  inf_desktop_node_emit (
      fixture->node, "Host1.LeaseChanged",
      g_variant_new_parsed ("({'id': <'new'>, 'state': <'closed'>, 'job-name': <'melt<1>'>,"
                            " 'submitter-name': <'fir'>, 'ended-unix': <%x>},)",
                            g_get_real_time ()));
  INF_GUI_WAIT (
      inf_gui_test_shows (GTK_WIDGET (gtk_list_box_get_row_at_index (list, 0)), "melt<1> for fir"));
  gtk_widget_activate (GTK_WIDGET (gtk_list_box_get_row_at_index (list, 0)));
  INF_GUI_WAIT (inf_host_fixture_find_dialog (fixture->root));
  g_assert_true (inf_gui_test_shows (inf_host_fixture_find_dialog (fixture->root), "melt<1>"));
  gtk_window_destroy (GTK_WINDOW (inf_host_fixture_find_dialog (fixture->root)));
}

static void
test_empty_history (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open_page (fixture, "history");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "runs for others will appear here"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Past Jobs"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Today"));
  inf_host_fixture_shoot (fixture, "history-empty");
}

static void
test_past_jobs_error (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_desktop_node_fail (fixture->node, "Host1.ListPastLeases", "cannot read <history.db>");
  inf_desktop_node_fail (fixture->node, "Credits1.GetCoreTime", "cannot read the ledger");
  inf_host_fixture_open_page (fixture, "history");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Could not load this week’s core time"));
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "cannot read <history.db>"));
}

/* Returns whether @plot draws its blue line at @fraction of its width. */
static gboolean
has_line_at (GtkWidget *plot, double fraction)
{
  int width = gtk_widget_get_width (plot);
  int height = gtk_widget_get_height (plot);
  cairo_surface_t *surface = cairo_image_surface_create (CAIRO_FORMAT_ARGB32, 1, height);
  cairo_t *cr = cairo_create (surface);
  GtkSnapshot *snapshot = gtk_snapshot_new ();
  g_autoptr (GskRenderNode) node = NULL;
  gboolean has_line = FALSE;

  GTK_WIDGET_GET_CLASS (plot)->snapshot (plot, snapshot);
  node = gtk_snapshot_free_to_node (snapshot);
  cairo_translate (cr, -(int)(width * fraction), 0);
  gsk_render_node_draw (node, cr);
  cairo_surface_flush (surface);
  for (int y = 0; y < height; y++)
    {
      guint32 pixel = ((guint32 *)cairo_image_surface_get_data (surface))[y];

      has_line |= (pixel & 0xff) > (pixel >> 16 & 0xff) + 80;
    }
  cairo_destroy (cr);
  cairo_surface_destroy (surface);
  return has_line;
}

/* There are no samples for the middle third of the plot. */
static void
test_plot_leaves_gaps (InfHostFixture *fixture, gconstpointer data)
{
  gint64 start_us = g_get_real_time () - 2 * G_TIME_SPAN_MINUTE;
  GVariantBuilder samples;
  GtkWidget *plot;

  inf_host_scenario_ready (fixture->node);
  g_variant_builder_init (&samples, G_VARIANT_TYPE ("a(xd)"));
  for (guint second = 0; second < 120; second++)
    if (second / 40 != 1)
      g_variant_builder_add (&samples, "(xd)", start_us + second * G_TIME_SPAN_SECOND, 60.0);
  inf_desktop_node_answer (fixture->node, "Resources1.GetHistory",
                           g_variant_new ("(a(xd))", &samples));
  inf_host_fixture_open (fixture);
  plot = inf_gui_test_find (fixture->root, INF_TYPE_PLOT, NULL);
  INF_GUI_WAIT (has_line_at (plot, 0.2) && has_line_at (plot, 0.85));
  g_assert_false (has_line_at (plot, 0.5));
}

static void
test_plots_update_while_visible (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_hosting (fixture->node);
  inf_host_fixture_open_page (fixture, "history");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Resources1.Subscribe"));
  inf_desktop_node_forget_calls (fixture->node);
  inf_main_window_show_page (INF_MAIN_WINDOW (fixture->window), "sharing");
  inf_gui_test_settle (fixture->root);
  g_assert_false (inf_host_fixture_was_called (fixture, "Resources1.Unsubscribe"));
  gtk_widget_set_visible (fixture->root, FALSE);
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Resources1.Unsubscribe"));
}

static void
test_search_jobs (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *search;

  inf_host_scenario_hosting (fixture->node);
  inf_host_scenario_add_past (fixture->node, 4);
  inf_host_fixture_open_page (fixture, "history");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "taskmult for elm"));
  search = inf_gui_test_find (fixture->root, GTK_TYPE_SEARCH_ENTRY, NULL);
  gtk_editable_set_text (GTK_EDITABLE (search), "HEAT");
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "taskmult for elm"));
  g_assert_true (inf_gui_test_shows (fixture->root, "heat-flow for ash"));
  gtk_editable_set_text (GTK_EDITABLE (search), "nothing like it");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Jobs Found"));
  inf_host_fixture_shoot (fixture, "history-nothing-found");
}

/* Returns the control of type @type in the row titled @title. */
static gpointer
find_control (InfHostFixture *fixture, const char *title, GType type)
{
  return inf_gui_test_find (inf_gui_test_find (fixture->root, ADW_TYPE_PREFERENCES_ROW, title),
                            type, NULL);
}

static void
open_advanced (InfHostFixture *fixture)
{
  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open_page (fixture, "sharing");
  adw_expander_row_set_expanded (find_control (fixture, "Advanced", ADW_TYPE_EXPANDER_ROW), TRUE);
  inf_gui_test_settle (fixture->root);
}

static void
test_rules_are_shown_and_set (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_desktop_node_answer (
      fixture->node, "Node1.ListPeers",
      g_variant_new_parsed ("([{'id': <%s>, 'name': <'elm'>}],)", INF_HOST_SCENARIO_ALLOWED_ID));
  inf_host_fixture_open_page (fixture, "sharing");
  inf_host_fixture_shoot (fixture, "sharing");
  g_assert_true (inf_gui_test_shows (fixture->root, "6 of 8 cores"));
  g_assert_cmpfloat (gtk_range_get_value (find_control (fixture, "Cores", GTK_TYPE_SCALE)), ==, 6);
  gtk_spin_button_set_value (find_control (fixture, "Price", GTK_TYPE_SPIN_BUTTON), 0.25);
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.SetPolicy"));
  g_assert_cmpstr (inf_desktop_node_find_call (fixture->node, "Host1.SetPolicy"), ==,
                   "Host1.SetPolicy ({'price': <uint64 250000>},)");
  gtk_range_set_value (find_control (fixture, "Cores", GTK_TYPE_SCALE), 2);
  g_assert_true (inf_gui_test_shows (fixture->root, "2 of 8 cores"));
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'slots': <uint32 2>},)"));
  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_BUTTON, "Stop Allowing elm"));
  inf_gui_test_click (fixture->root, "Stop Allowing elm");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'allowed': <@as []>},)"));
  gtk_switch_set_active (find_control (fixture, "Only During Set Hours", GTK_TYPE_SWITCH), TRUE);
  INF_GUI_WAIT (
      inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'hours': <[(uint32 1, uint32 1080"));
}

static void
test_busy_rule_is_shown_only_if_set (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open_page (fixture, "sharing");
  g_assert_false (inf_gui_test_shows (fixture->root, "Pause When Busy"));
  inf_desktop_node_set (fixture->node, "Host1.Policy", "{'busy-percent': <@u 40>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Pause When Busy"));
  inf_gui_test_settle (fixture->root);
  GtkWidget *scroller = gtk_widget_get_ancestor (
      find_control (fixture, "Pause When Busy", GTK_TYPE_SWITCH), GTK_TYPE_SCROLLED_WINDOW);
  gtk_adjustment_set_value (gtk_scrolled_window_get_vadjustment (GTK_SCROLLED_WINDOW (scroller)),
                            500);
  inf_host_fixture_shoot (fixture, "sharing-busy");

  gtk_switch_set_active (find_control (fixture, "Pause When Busy", GTK_TYPE_SWITCH), FALSE);
  INF_GUI_WAIT (
      inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'busy-percent': <uint32 0>},)"));
  g_assert_true (inf_gui_test_shows (fixture->root, "Pause When Busy"));
  gtk_widget_activate_action (fixture->root, "win.show-page", "s", "overview");
  inf_gui_test_settle (fixture->root);
  gtk_widget_activate_action (fixture->root, "win.show-page", "s", "sharing");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Only During Set Hours"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Pause When Busy"));
}

static void
test_edit_is_saved_on_quitting (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open_page (fixture, "sharing");
  gtk_range_set_value (find_control (fixture, "Cores", GTK_TYPE_SCALE), 2);
  gtk_widget_set_visible (fixture->root, FALSE);
  inf_service_close (fixture->service);
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'slots': <uint32 2>},)"));
}

static void
test_defaults_are_real_amounts (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_desktop_node_set (fixture->node, "Host1.Policy",
                        "{'slots': <@u 0>, 'memory-bytes': <@t 0>, 'disk-bytes': <@t 0>}");
  inf_host_fixture_open_page (fixture, "sharing");
  g_assert_true (inf_gui_test_shows (fixture->root, "8 of 8 cores"));
  g_assert_true (inf_gui_test_shows (fixture->root, "12\u00a0GiB of 16\u00a0GiB"));
  g_assert_true (inf_gui_test_shows (fixture->root, "62.5\u00a0GiB of 250\u00a0GiB"));
}

static void
test_traffic_is_limited (InfHostFixture *fixture, gconstpointer data)
{
  GtkSwitch *limit;

  open_advanced (fixture);
  limit = find_control (fixture, "Limit Upload Speed", GTK_TYPE_SWITCH);
  g_assert_false (gtk_switch_get_active (limit));
  gtk_switch_set_active (limit, TRUE);
  INF_GUI_WAIT (inf_host_fixture_was_called (
      fixture, "Host1.SetPolicy ({'upload-rate': <uint64 10485760>},)"));
  gtk_spin_button_set_value (find_control (fixture, "Upload Speed in MiB/s", GTK_TYPE_SPIN_BUTTON),
                             2);
  INF_GUI_WAIT (inf_host_fixture_was_called (
      fixture, "Host1.SetPolicy ({'upload-rate': <uint64 2097152>},)"));
  gtk_widget_grab_focus (find_control (fixture, "Limit Monthly Data", GTK_TYPE_SWITCH));
  inf_host_fixture_shoot (fixture, "sharing-advanced");
  gtk_switch_set_active (limit, FALSE);
  INF_GUI_WAIT (
      inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'upload-rate': <uint64 0>},)"));
}

static void
test_held_jobs_are_listed (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_ready (fixture->node);
  inf_host_fixture_open (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Ready for Jobs"));
  g_assert_false (inf_gui_test_shows (fixture->root, "Holding"));
  inf_desktop_node_set (fixture->node, "Node1.Standby", "{'state': <'ready'>, 'name': <'elm'>}");
  inf_desktop_node_set (fixture->node, "Host1.HeldJobs",
                        "[{'submitter': <'ash'>, 'jobs': <@u 11>, 'size-bytes': <@t 12582912>,"
                        " 'prepaid-ucredits': <@t 500000000>, 'spent-ucredits': <@t 1500000>,"
                        " 'acting': <true>}, {'submitter': <'a<b'>, 'jobs': <@u 1>}]");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Holding 1 job for a<b"));
  g_assert_true (inf_gui_test_shows (fixture->root, "12\u00a0MiB · 1.5 of 500"));
  gtk_widget_grab_focus (
      inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, "Holding 1 job for a<b"));
  inf_host_fixture_shoot (fixture, "overview-standby");
  inf_desktop_node_set (fixture->node, "Host1.HeldJobs", "@aa{sv} []");
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->root, "Holding"));
}

static void
test_standing_by_is_turned_off (InfHostFixture *fixture, gconstpointer data)
{
  open_advanced (fixture);
  GtkSwitch *toggle = find_control (fixture, "Act as a Standby", GTK_TYPE_SWITCH);
  g_assert_true (gtk_switch_get_active (toggle));
  gtk_switch_set_active (toggle, FALSE);
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'hold-jobs': <false>},)"));
}

static void
set_cards (InfHostFixture *fixture, const char *first, const char *second)
{
  g_autofree char *cards = g_strdup_printf (
      "[{'address': <'0000:01:00.0'>, %s}, {'address': <'0000:02:00.0'>, %s}]", first, second);

  inf_desktop_node_set (fixture->node, "Host1.Gpus", cards);
}

static GtkSwitch *
find_card_switch (InfHostFixture *fixture, const char *title)
{
  GtkWidget *row = inf_gui_test_find (fixture->root, ADW_TYPE_ACTION_ROW, title);

  return GTK_SWITCH (inf_gui_test_find (row, GTK_TYPE_SWITCH, NULL));
}

static void
test_gpus_are_shared_and_tested (InfHostFixture *fixture, gconstpointer data)
{
  const char *off = "'state': <'off'>";
  const char *passed
      = "'state': <'free'>, 'model': <'Stand-in 1000'>, 'memory-bytes': <@t 8589934592>,"
        " 'details': <'compute capability 8.6, CUDA 12.4'>";

  inf_host_scenario_ready (fixture->node);
  inf_desktop_node_answer (fixture->node, "Host1.TestGpus", g_variant_new_parsed ("(@aa{sv} [],)"));
  inf_host_fixture_open_page (fixture, "sharing");
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.TestGpus"));
  g_assert_false (inf_gui_test_shows (fixture->root, "GPUs"));
  set_cards (fixture, off, off);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Experimental: not yet run on a real card"));
  GtkSwitch *first = find_card_switch (fixture, "NVIDIA Card (0000:01:00.0)");
  GtkSwitch *second = find_card_switch (fixture, "NVIDIA Card (0000:02:00.0)");
  g_assert_false (gtk_switch_get_active (first));

  inf_desktop_node_forget_calls (fixture->node);
  gtk_switch_set_active (first, TRUE);
  g_assert_true (inf_gui_test_shows (fixture->root, "Testing…"));
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.TestGpus"));
  g_assert_true (
      inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'gpus': <'0000:01:00.0'>},)"));

  inf_desktop_node_set (fixture->node, "Host1.Policy", "{'gpus': <'all'>}");
  set_cards (fixture, passed,
             "'state': <'unavailable'>, 'problem': <'the card computed wrong numbers'>");
  INF_GUI_WAIT (
      inf_gui_test_shows (fixture->root, "0000:02:00.0: the card computed wrong numbers"));
  g_assert_true (
      inf_gui_test_shows (fixture->root, "Stand-in 1000, 8\u00a0GiB, compute capability"));
  g_assert_true (gtk_switch_get_active (second));
  GtkWidget *scroller = gtk_widget_get_ancestor (GTK_WIDGET (second), GTK_TYPE_SCROLLED_WINDOW);
  inf_gui_test_settle (fixture->root);
  gtk_adjustment_set_value (gtk_scrolled_window_get_vadjustment (GTK_SCROLLED_WINDOW (scroller)),
                            400);
  inf_host_fixture_shoot (fixture, "sharing-gpus");

  gtk_switch_set_active (first, FALSE);
  INF_GUI_WAIT (
      inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'gpus': <'0000:02:00.0'>},)"));
}

static void
test_internet_access (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *names, *choice;

  open_advanced (fixture);
  names = inf_gui_test_find (fixture->root, ADW_TYPE_ENTRY_ROW, NULL);
  choice = inf_gui_test_find (fixture->root, ADW_TYPE_COMBO_ROW, "Internet Access");
  INF_GUI_WAIT (g_str_equal (gtk_editable_get_text (GTK_EDITABLE (names)), "example.org"));
  g_assert_true (gtk_widget_get_visible (names));
  gtk_editable_set_text (GTK_EDITABLE (names), "*.example.net");
  g_signal_emit_by_name (names, "apply");
  INF_GUI_WAIT (
      inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'internet': <'*.example.net'>},)"));
  adw_combo_row_set_selected (ADW_COMBO_ROW (choice), 2);
  g_assert_cmpstr (
      gtk_string_object_get_string (adw_combo_row_get_selected_item (ADW_COMBO_ROW (choice))), ==,
      "Allowed");
  g_assert_false (gtk_widget_get_visible (names));
  INF_GUI_WAIT (inf_host_fixture_was_called (fixture, "Host1.SetPolicy ({'internet': <'*'>},)"));
}

static void
test_rejected_rule_is_reverted (InfHostFixture *fixture, gconstpointer data)
{
  GtkWidget *hosting;

  inf_host_scenario_ready (fixture->node);
  inf_desktop_node_fail (fixture->node, "Host1.SetPolicy", "this machine can't host");
  inf_host_fixture_open_page (fixture, "sharing");
  hosting = inf_gui_test_find (fixture->root, GTK_TYPE_SWITCH, NULL);
  gtk_switch_set_active (GTK_SWITCH (hosting), FALSE);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "This machine can't host"));
  INF_GUI_WAIT (gtk_switch_get_active (GTK_SWITCH (hosting)));
}

static void
test_survives_a_restart_of_the_service (InfHostFixture *fixture, gconstpointer data)
{
  inf_host_scenario_hosting (fixture->node);
  inf_host_fixture_open (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "taskmult for elm"));
  inf_desktop_node_free (fixture->node);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Infinity Is Not Running"));
  inf_host_fixture_shoot (fixture, "window-service-down");
  fixture->node = inf_desktop_node_new (fixture->dir);
  inf_host_scenario_ready (fixture->node);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "Ready for Jobs"));
}

#define ADD(path, function)                                                                        \
  g_test_add ("/host-window/" path, InfHostFixture, NULL, inf_host_fixture_set_up, function,       \
              inf_host_fixture_tear_down)

int
main (int argc, char **argv)
{
  inf_gui_test_init (&argc, &argv);
  g_resources_register (inf_host_get_resource ());
  ADD ("status-and-reason", test_status_and_reason);
  ADD ("overview-shows-running-jobs", test_overview_shows_running_jobs);
  ADD ("ended-job-moves-to-history", test_ended_job_moves_to_history);
  ADD ("connects-and-disconnects", test_connects_and_disconnects);
  ADD ("other-states", test_other_states);
  ADD ("pauses-and-resumes", test_pauses_and_resumes);
  ADD ("shows-error", test_shows_error);
  ADD ("alone-offers-join-and-invite", test_alone_offers_join_and_invite);
  ADD ("suspended-job-says-why", test_suspended_job_says_why);
  ADD ("history-leads-with-the-week", test_history_leads_with_the_week);
  ADD ("long-history", test_long_history);
  ADD ("empty-history", test_empty_history);
  ADD ("past-jobs-error", test_past_jobs_error);
  ADD ("plot-leaves-gaps", test_plot_leaves_gaps);
  ADD ("plots-update-while-visible", test_plots_update_while_visible);
  ADD ("search-jobs", test_search_jobs);
  ADD ("rules-are-shown-and-set", test_rules_are_shown_and_set);
  ADD ("busy-rule-is-shown-only-if-set", test_busy_rule_is_shown_only_if_set);
  ADD ("edit-is-saved-on-quitting", test_edit_is_saved_on_quitting);
  ADD ("defaults-are-real-amounts", test_defaults_are_real_amounts);
  ADD ("traffic-is-limited", test_traffic_is_limited);
  ADD ("held-jobs-are-listed", test_held_jobs_are_listed);
  ADD ("standing-by-is-turned-off", test_standing_by_is_turned_off);
  ADD ("gpus-are-shared-and-tested", test_gpus_are_shared_and_tested);
  ADD ("internet-access", test_internet_access);
  ADD ("rejected-rule-is-reverted", test_rejected_rule_is_reverted);
  ADD ("survives-a-restart-of-the-service", test_survives_a_restart_of_the_service);
  return g_test_run ();
}
