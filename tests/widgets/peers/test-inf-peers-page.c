#include "widgets/peers/inf-peers-page.h"

#include "tests/widgets/inf-desktop-node.h"
#include "tests/widgets/inf-gui-test.h"
#include "tests/widgets/inf-keyboard-walk.h"
#include "widgets/inf-adaptive.h"
#include "widgets/peers/inf-graph-button.h"
#include "widgets/peers/inf-graph-edges.h"
#include "widgets/peers/inf-peer-graph.h"

typedef struct
{
  char *dir;
  InfDesktopNode *node;
  InfService *service;
  InfPeerList *list;
  GtkWidget *page;
  GtkWidget *window;
  char *browsed;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = inf_gui_test_make_dir ();
  fixture->node = inf_desktop_node_new (fixture->dir);
  fixture->service = inf_service_new ();
  fixture->list = g_object_new (INF_TYPE_PEER_LIST, NULL);
  inf_peer_list_follow (fixture->list, fixture->service);
  inf_desktop_node_set (fixture->node, "Node1.State", "'connected'");
  inf_desktop_node_set (fixture->node, "Node1.PeerId", "'id0'");
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  gtk_window_destroy (GTK_WINDOW (fixture->window));
  inf_service_close (fixture->service);
  g_object_unref (fixture->list);
  g_object_unref (fixture->service);
  inf_desktop_node_free (fixture->node);
  while (g_main_context_iteration (NULL, FALSE))
    ;
  inf_gui_test_remove_dir (fixture->dir);
  g_free (fixture->browsed);
}

/* The nodes have the ids "id0" (this node), "id1" and so on, and two free cores each. */
static void
set_nodes (Fixture *fixture, guint n_nodes)
{
  static const char *const trees[] = { "oak", "elm", "ash", "fir", "yew" };
  GVariantBuilder peers = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = 0; i < n_nodes; i++)
    {
      g_autofree char *name = i < 5 ? g_strdup (trees[i]) : g_strdup_printf ("lab-%u", i);
      g_autofree char *text = g_strdup_printf (
          "{'id': <'id%u'>, 'name': <'%s'>, 'state': <'%s'>, 'address': <'10.99.0.%u:7848'>,"
          " 'cores': <@u 2>, 'load-milli': <@u 25800>, 'slots-total': <@u 2>, 'slots-free': <@u 2>,"
          " 'hosting': <true>, 'price': <@t 1000000>, 'memory-bytes': <@t 12884901888>,"
          " 'rtt-us': <@x %d>, 'os': <'Debian GNU/Linux 12'>, 'arch': <'x86_64'>,"
          " 'neighbors': <[('id%u', @x 400, 0), ('id%u', 400, 0)]>}",
          i, name, i ? "alive" : "self", i + 1, i ? 300 + (int)i * 70 : -1, (i + 1) % n_nodes,
          (i + 3) % n_nodes);

      g_variant_builder_add_value (&peers, g_variant_new_parsed (text));
    }
  inf_desktop_node_answer (fixture->node, "Node1.ListPeers", g_variant_new ("(aa{sv})", &peers));
}

static void
on_narrow (InfAdaptive *adaptive, GParamSpec *pspec, InfPeersPage *page)
{
  g_object_set (page, "is-narrow", inf_adaptive_is_narrow (adaptive), NULL);
}

static void
on_browse (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  ((Fixture *)user_data)->browsed = g_variant_print (parameter, FALSE);
}

static void
open_window (Fixture *fixture, GtkWidget *content, int width, int height)
{
  const GActionEntry browse = { "browse-files", on_browse, "(ss)" };
  g_autoptr (GSimpleActionGroup) actions = g_simple_action_group_new ();

  g_action_map_add_action_entries (G_ACTION_MAP (actions), &browse, 1, fixture);
  fixture->window
      = g_object_new (ADW_TYPE_WINDOW, "default-width", width, "default-height", height, "content",
                      g_object_new (ADW_TYPE_TOAST_OVERLAY, "child", content, NULL), NULL);
  gtk_widget_insert_action_group (fixture->window, "win", G_ACTION_GROUP (actions));
  gtk_window_present (GTK_WINDOW (fixture->window));
  inf_service_open (fixture->service);
}

static void
open_page (Fixture *fixture, const char *awaited)
{
  fixture->page = g_object_new (INF_TYPE_PEERS_PAGE, NULL);
  GtkWidget *adaptive = g_object_new (INF_TYPE_ADAPTIVE, "child", fixture->page, NULL);

  g_signal_connect (adaptive, "notify::narrow", G_CALLBACK (on_narrow), fixture->page);
  inf_peers_page_set_list (INF_PEERS_PAGE (fixture->page), fixture->list);
  open_window (fixture, adaptive, 770, 610);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, awaited));
}

static void
emit (Fixture *fixture, const char *signal, const char *arguments)
{
  inf_desktop_node_emit (fixture->node, signal, g_variant_new_parsed (arguments));
}

static GtkWidget *
find_node (Fixture *fixture, const char *text)
{
  return inf_gui_test_find (fixture->window, INF_TYPE_GRAPH_BUTTON, text);
}

static gboolean
has_link (Fixture *fixture, InfActivityKind kind, const char *from, const char *to)
{
  GArray *links = inf_peer_list_get_links (fixture->list);

  for (guint i = 0; i < links->len; i++)
    {
      InfPeerLink *link = &g_array_index (links, InfPeerLink, i);

      if (link->kind == kind
          && link->from == inf_keyed_list_find (INF_KEYED_LIST (fixture->list), from)
          && link->to == inf_keyed_list_find (INF_KEYED_LIST (fixture->list), to))
        return TRUE;
    }
  return FALSE;
}

static GtkWidget *
find_dialog (GtkWidget *parent)
{
  GListModel *windows = gtk_window_get_toplevels ();

  for (guint i = 0; i < g_list_model_get_n_items (windows); i++)
    {
      g_autoptr (GtkWindow) window = g_list_model_get_item (windows, i);

      if (gtk_window_get_transient_for (window) == GTK_WINDOW (parent))
        return GTK_WIDGET (window);
    }
  return NULL;
}

static GtkWidget *
open_dialog (GtkWidget *parent, const char *button)
{
  inf_gui_test_click (parent, button);
  INF_GUI_WAIT (find_dialog (parent));
  inf_gui_test_settle (find_dialog (parent));
  return find_dialog (parent);
}

static void
test_shows_job_and_transfers (Fixture *fixture, gconstpointer data)
{
  set_nodes (fixture, 5);
  open_page (fixture, "5 nodes · 0 of 10 cores busy");
  g_assert_nonnull (find_node (fixture, "elm · 10.99.0.2 · 2 cores free"));
  inf_keyboard_walk_check (fixture->window, "grid");
  emit (
      fixture, "Jobs1.JobChanged",
      "('j', {'id': <'j'>, 'state': <'running'>, 'usage': <[{'id': <'id1'>}, {'id': <'id2'>}]>})");
  emit (fixture, "Node1.PeerChanged", "('id1', {'slots-free': <@u 0>})");
  emit (fixture, "Node1.PeerChanged", "('id2', {'slots-free': <@u 1>})");
  emit (fixture, "Files1.TransferChanged",
        "({'id': <'1'>, 'state': <'fetching'>, 'from-id': <'id4'>},)");
  inf_desktop_node_answer (fixture->node, "Files1.ListRecipients",
                           g_variant_new_parsed ("(['id2'],)"));
  emit (fixture, "Files1.UploadStarted", "()");
  INF_GUI_WAIT (has_link (fixture, INF_ACTIVITY_TRANSFER, "id0", "id2"));
  g_assert_true (has_link (fixture, INF_ACTIVITY_TRANSFER, "id4", "id0"));
  g_assert_true (has_link (fixture, INF_ACTIVITY_JOB, "id0", "id1"));
  g_assert_nonnull (find_node (fixture, "elm · 10.99.0.2 · 2 of 2 cores busy"));
  g_assert_true (gtk_widget_has_css_class (find_node (fixture, "elm"), "busy"));
  g_assert_true (gtk_widget_has_css_class (find_node (fixture, "fir"), "free"));
  gtk_window_set_focus (GTK_WINDOW (fixture->window), NULL);
  inf_gui_test_screenshots (GTK_WINDOW (fixture->window), "grid");

  emit (fixture, "Jobs1.JobChanged", "('j', {'id': <'j'>, 'state': <'done'>})");
  emit (fixture, "Files1.TransferChanged", "({'id': <'1'>, 'state': <'done'>},)");
  emit (fixture, "Node1.PeerGone", "('id3', {'state': <'dead'>})");
  inf_desktop_node_answer (fixture->node, "Files1.ListRecipients",
                           g_variant_new_parsed ("(@as [],)"));
  INF_GUI_WAIT (inf_peer_list_get_links (fixture->list)->len == 0);
  g_assert_null (find_node (fixture, "submitter"));
  g_assert_nonnull (find_node (fixture, "fir · 10.99.0.4 · Offline"));
  gtk_widget_set_visible (fixture->window, FALSE);
  INF_GUI_WAIT (inf_desktop_node_find_call (fixture->node, "Node1.UnsubscribePeers"));
}

static void
test_embedded_graph_shows_lease (Fixture *fixture, gconstpointer data)
{
  InfPeerGraph *graph = g_object_new (INF_TYPE_PEER_GRAPH, NULL);

  set_nodes (fixture, 5);
  inf_desktop_node_answer (
      fixture->node, "Host1.ListLeases",
      g_variant_new_parsed ("([{'id': <'l'>, 'state': <'running'>, 'submitter':"
                            " <'id2'>, 'hosts': <['id0', 'id3', 'gone']>}],)"));
  inf_peer_graph_set_list (graph, fixture->list);
  open_window (fixture, GTK_WIDGET (graph), 600, 220);
  INF_GUI_WAIT (find_node (fixture, "ash · submitter"));
  g_assert_true (has_link (fixture, INF_ACTIVITY_JOB, "id2", "id3"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "grid-card");

  GtkWidget *details = open_dialog (fixture->window, "elm");
  g_assert_true (inf_gui_test_shows (details, "ash, yew"));
  g_assert_false (inf_gui_test_shows (details, "Remove from Grid"));
  inf_gui_test_click (details, "_Browse Files");
  g_assert_cmpstr (fixture->browsed, ==, "('id1', 'elm')");
}

static void
test_large_grid (Fixture *fixture, gconstpointer data)
{
  set_nodes (fixture, 200);
  open_page (fixture, "200 nodes");
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "grid-200");
  GtkWidget *list = inf_gui_test_find (fixture->window, GTK_TYPE_COLUMN_VIEW, NULL);
  GtkWidget *name = inf_gui_test_find (list, GTK_TYPE_LABEL, "lab-10");
  g_assert_cmpint (gtk_label_get_ellipsize (GTK_LABEL (name)), ==, PANGO_ELLIPSIZE_MIDDLE);
  for (guint i = 0; i < 3; i++)
    inf_gui_test_click (fixture->window, "Zoom In");
  inf_gui_test_settle (fixture->window);

  GtkWidget *search = inf_gui_test_find (fixture->window, GTK_TYPE_SEARCH_ENTRY, NULL);
  GtkWidget *match = find_node (fixture, "lab-177");
  graphene_rect_t bounds;
  gtk_editable_set_text (GTK_EDITABLE (search), "LAB-177");
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "grid-200-search");
  g_assert_true (inf_gui_test_shows (fixture->window, "lab-177"));
  g_assert_false (inf_gui_test_shows (fixture->window, "ash"));
  g_assert_cmpint (inf_graph_button_get_node (INF_GRAPH_BUTTON (match))->label, <=,
                   INF_GRAPH_LABEL_STACKED);
  g_assert_true (gtk_widget_compute_bounds (match, gtk_widget_get_parent (match), &bounds));
  g_assert_true (
      gtk_widget_contains (gtk_widget_get_parent (match), bounds.origin.x, bounds.origin.y));

  gtk_widget_grab_focus (match);
  g_assert_true (gtk_widget_child_focus (fixture->window, GTK_DIR_LEFT));
  g_assert_true (INF_IS_GRAPH_BUTTON (gtk_window_get_focus (GTK_WINDOW (fixture->window))));
  g_assert_true (gtk_widget_child_focus (fixture->window, GTK_DIR_TAB_FORWARD));
  g_assert_false (INF_IS_GRAPH_BUTTON (gtk_window_get_focus (GTK_WINDOW (fixture->window))));
  gtk_editable_set_text (GTK_EDITABLE (search), "nobody");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "No Nodes Found"));
}

/* Returns the opacity, up to 255, of the first of @n_edges parallel lines of a job. */
static guint
measure_job_edge (Fixture *fixture, guint n_edges)
{
  g_autoptr (GArray) edges = g_array_new (FALSE, FALSE, sizeof (InfGraphEdge));
  guint32 pixel = 0;
  cairo_surface_t *surface = cairo_image_surface_create_for_data (
      (guchar *)&pixel, CAIRO_FORMAT_ARGB32, 1, 1, sizeof pixel);
  cairo_t *cr = cairo_create (surface);

  for (guint i = 0; i < n_edges; i++)
    inf_graph_edges_add (edges, INF_GRAPH_EDGE_JOB, GRAPHENE_POINT_INIT (-50, 10 * i + 0.5f),
                         GRAPHENE_POINT_INIT (50, 10 * i + 0.5f));
  inf_graph_edges_draw (edges, cr, gtk_widget_get_style_context (fixture->window), 0);
  cairo_destroy (cr);
  cairo_surface_destroy (surface);
  return pixel >> 24;
}

static void
test_large_job_has_faint_lines (Fixture *fixture, gconstpointer data)
{
  set_nodes (fixture, 5);
  open_page (fixture, "5 nodes");
  g_assert_cmpuint (measure_job_edge (fixture, 4), ==, 255);
  g_assert_cmpuint (measure_job_edge (fixture, 99), >, 0);
  g_assert_cmpuint (measure_job_edge (fixture, 99), <, 128);
}

/* The 13th node also makes the zoom buttons appear. */
static void
test_joining_node_moves_nothing (Fixture *fixture, gconstpointer data)
{
  graphene_rect_t before, after;

  set_nodes (fixture, INF_GRAPH_MAX_RING_NODES);
  open_page (fixture, "12 nodes");
  inf_gui_test_settle (fixture->window);
  g_assert_true (gtk_widget_compute_bounds (find_node (fixture, "fir"), fixture->window, &before));
  emit (fixture, "Node1.PeerJoined",
        "('new', {'id': <'new'>, 'name': <'box'>, 'state': <'alive'>})");
  INF_GUI_WAIT (find_node (fixture, "box"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "grid-13");
  g_assert_true (gtk_widget_compute_bounds (find_node (fixture, "fir"), fixture->window, &after));
  g_assert_true (graphene_rect_equal (&before, &after));
}

static void
test_administrator_removes_node (Fixture *fixture, gconstpointer data)
{
  set_nodes (fixture, 5);
  inf_desktop_node_answer (
      fixture->node, "Node1.ListMembers",
      g_variant_new_parsed ("([{'id': <'id0'>, 'role': <'administrator'>}],)"));
  open_page (fixture, "5 nodes");

  GtkWidget *details = open_dialog (fixture->window, "elm");
  INF_GUI_WAIT (inf_gui_test_shows (details, "Remove from Grid"));
  inf_gui_test_screenshots (GTK_WINDOW (details), "grid-details");
  g_assert_false (inf_gui_test_shows (details, "Appoint as"));
  GtkWidget *question = open_dialog (details, "_Remove from Grid");
  g_assert_null (inf_desktop_node_find_call (fixture->node, "Node1.RemoveMember"));
  inf_gui_test_click (question, "_Remove");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "Removed elm"));
  g_assert_nonnull (inf_desktop_node_find_call (fixture->node, "Node1.RemoveMember ('id1',)"));
  INF_GUI_WAIT (!find_node (fixture, "elm"));

  inf_desktop_node_fail (fixture->node, "Node1.RemoveMember", "the disk is full");
  details = open_dialog (fixture->window, "ash");
  INF_GUI_WAIT (inf_gui_test_shows (details, "Remove from Grid"));
  inf_gui_test_click (open_dialog (details, "_Remove from Grid"), "_Remove");
  INF_GUI_WAIT (inf_gui_test_shows (details, "Could not remove ash: the disk is full"));
}

static void
test_founder_appoints (Fixture *fixture, gconstpointer data)
{
  set_nodes (fixture, 5);
  inf_desktop_node_answer (fixture->node, "Node1.ListMembers",
                           g_variant_new_parsed ("([{'id': <'id0'>, 'role': <'founder'>}],)"));
  open_page (fixture, "5 nodes");

  GtkWidget *details = open_dialog (fixture->window, "elm");
  INF_GUI_WAIT (inf_gui_test_shows (details, "Appoint as"));
  inf_gui_test_screenshot (GTK_WINDOW (details), "grid-appoint");
  GtkWidget *question = open_dialog (details, "_Appoint as");
  g_assert_null (inf_desktop_node_find_call (fixture->node, "Node1.AppointAdministrator"));
  inf_gui_test_click (question, "_Appoint");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "elm is now an administrator"));
  g_assert_nonnull (
      inf_desktop_node_find_call (fixture->node, "Node1.AppointAdministrator ('id1', '')"));
}

static void
create_grid (Fixture *fixture, gboolean earns, const char *call)
{
  GtkWidget *dialog = open_dialog (fixture->window, "_Invite Nodes");

  if (earns)
    adw_action_row_activate (ADW_ACTION_ROW (
        inf_gui_test_find (dialog, ADW_TYPE_ACTION_ROW, "Members Earn What They Spend")));
  else
    inf_gui_test_screenshots (GTK_WINDOW (dialog), "invite-first");
  inf_gui_test_click (dialog, "C_reate Invite");
  INF_GUI_WAIT (inf_gui_test_shows (dialog, "Not today"));
  g_assert_cmpstr (inf_desktop_node_find_last_call (fixture->node, "Node1.CreateGrid"), ==, call);
  gtk_window_destroy (GTK_WINDOW (dialog));
}

static void
test_first_invite_offers_allowance (Fixture *fixture, gconstpointer data)
{
  set_nodes (fixture, 1);
  inf_desktop_node_set (fixture->node, "Node1.StateDetail", "{'reason': <'alone'>}");
  inf_desktop_node_fail (fixture->node, "Node1.CreateGrid", "not today");
  open_page (fixture, "No Other Nodes Yet");
  create_grid (fixture, FALSE, "Node1.CreateGrid ('my-grid', '', {})");
  create_grid (fixture, TRUE, "Node1.CreateGrid ('my-grid', '', {'allowance': <uint64 0>})");
}

static void
test_invite_many (Fixture *fixture, gconstpointer data)
{
  set_nodes (fixture, 1);
  inf_desktop_node_answer (fixture->node, "Node1.Invite",
                           g_variant_new ("(sxbs)", "token", g_get_real_time () + G_TIME_SPAN_DAY,
                                          TRUE, "k4xm-2f7q-9hte"));
  open_page (fixture, "No Other Nodes Yet");
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "grid-alone");

  GtkWidget *dialog = open_dialog (fixture->window, "_Invite Nodes");
  g_object_set (inf_gui_test_find (dialog, GTK_TYPE_SPIN_BUTTON, NULL), "value", 30.0, NULL);
  g_object_set (inf_gui_test_find (dialog, ADW_TYPE_COMBO_ROW, NULL), "selected", 2, NULL);
  inf_gui_test_screenshots (GTK_WINDOW (dialog), "invite");
  inf_gui_test_click (dialog, "C_reate Invite");
  INF_GUI_WAIT (inf_gui_test_shows (dialog, "It lets 30 nodes join"));
  g_assert_true (inf_gui_test_shows (dialog, "only on this network"));
  g_assert_true (inf_gui_test_shows (dialog, "k4xm-2f7q-9hte"));
  inf_gui_test_screenshots (GTK_WINDOW (dialog), "invite-local");
  g_assert_nonnull (inf_desktop_node_find_call (fixture->node, "Node1.Invite (604800, 30, false)"));
  gtk_window_destroy (GTK_WINDOW (dialog));

  inf_desktop_node_answer (
      fixture->node, "Node1.ListMembers",
      g_variant_new_parsed ("([{'id': <'id0'>}, {'name': <'elm'>, 'role': <'founder'>}],)"));
  dialog = open_dialog (fixture->window, "_Invite Nodes");
  g_assert_true (inf_gui_test_shows (dialog, "can invite nodes: elm"));
  inf_gui_test_click (dialog, "_Close");
}

static void
test_add_by_address_while_alone (Fixture *fixture, gconstpointer data)
{
  set_nodes (fixture, 1);
  inf_desktop_node_set (fixture->node, "Node1.State", "'connecting'");
  open_page (fixture, "No Other Nodes Yet");

  GtkWidget *dialog = open_dialog (fixture->window, "_Add Node by Address");
  inf_gui_test_type (dialog, "IP Address", " 192.0.2.7 ");
  inf_gui_test_click (dialog, "_Add");
  INF_GUI_WAIT (inf_gui_test_shows (dialog, "No response from 192.0.2.7."));
  g_assert_nonnull (
      inf_desktop_node_find_call (fixture->node, "Node1.AddPeerAddress ('192.0.2.7',)"));
  inf_gui_test_screenshot (GTK_WINDOW (dialog), "grid-add");
  inf_desktop_node_answer (fixture->node, "Node1.GetPeerAtAddress", g_variant_new ("(s)", "elm"));
  inf_gui_test_click (dialog, "_Add");
  INF_GUI_WAIT (inf_gui_test_shows (dialog, "Found elm"));
}

static void
test_error_and_offline (Fixture *fixture, gconstpointer data)
{
  inf_desktop_node_fail (fixture->node, "Node1.ListPeers", "the <store> is damaged");
  open_page (fixture, "the <store> is damaged");
  inf_desktop_node_set (fixture->node, "Node1.State", "'offline'");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "Connect this node"));
}

#define ADD(name, function)                                                                        \
  g_test_add ("/peers-page/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  inf_gui_test_init (&argc, &argv);
  ADD ("shows-job-and-transfers", test_shows_job_and_transfers);
  ADD ("embedded-graph-shows-lease", test_embedded_graph_shows_lease);
  ADD ("large-grid", test_large_grid);
  ADD ("joining-node-moves-nothing", test_joining_node_moves_nothing);
  ADD ("large-job-has-faint-lines", test_large_job_has_faint_lines);
  ADD ("founder-appoints", test_founder_appoints);
  ADD ("administrator-removes-node", test_administrator_removes_node);
  ADD ("first-invite-offers-allowance", test_first_invite_offers_allowance);
  ADD ("invite-many", test_invite_many);
  ADD ("add-by-address-while-alone", test_add_by_address_while_alone);
  ADD ("error-and-offline", test_error_and_offline);
  return g_test_run ();
}
