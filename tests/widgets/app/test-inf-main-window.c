#include "widgets/app/inf-main-window.h"

#include "tests/widgets/inf-desktop-node.h"
#include "tests/widgets/inf-gui-test.h"

#include <gdk/x11/gdkx.h>

/* A window with two pages. The second one has a title and a subtitle of its own. */
G_DECLARE_FINAL_TYPE (TestWindow, test_window, TEST, WINDOW, InfMainWindow)

struct _TestWindow
{
  InfMainWindow parent_instance;
};

G_DEFINE_FINAL_TYPE (TestWindow, test_window, INF_TYPE_MAIN_WINDOW)

static void
test_window_class_init (TestWindowClass *klass)
{
}

static void
test_window_init (TestWindow *self)
{
}

typedef struct
{
  char *dir;
  InfDesktopNode *node;
  InfService *service;
  GSettings *settings;
  GtkWidget *window;
  GtkWidget *entry_page;
  GtkWidget *titled_page;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  static const char *const properties[][2] = {
    { "Identity1.State", "'unlocked'" },
    { "Node1.Name", "'oak'" },
    { "Node1.GridName", "'Physics Lab'" },
    { "Node1.State", "'connected'" },
    { "Node1.PeersAlive", "@u 4" },
    { "Node1.Port", "@q 7848" },
    { "Host1.Policy", "{'hosting': <true>}" },
  };

  fixture->dir = inf_gui_test_make_dir ();
  fixture->node = inf_desktop_node_new (fixture->dir);
  fixture->service = inf_service_new ();
  fixture->settings = g_settings_new ("org.infinitygrid.Client");
  for (guint i = 0; i < G_N_ELEMENTS (properties); i++)
    inf_desktop_node_set (fixture->node, properties[i][0], properties[i][1]);
  inf_desktop_node_answer (fixture->node, "Node1.CheckPort", g_variant_new ("(sb)", "elm", TRUE));
}

static void
make_window (Fixture *fixture, int width)
{
  AdwViewStack *pages = ADW_VIEW_STACK (adw_view_stack_new ());

  fixture->entry_page = gtk_entry_new ();
  fixture->titled_page = adw_window_title_new ("", "");
  adw_view_stack_add_titled (pages, fixture->entry_page, "first", "First");
  adw_view_stack_add_titled (pages, fixture->titled_page, "second", "Second");
  fixture->window = g_object_new (test_window_get_type (), "title", "App", "pages", pages, NULL);
  g_settings_set_int (fixture->settings, "window-width", width);
  inf_main_window_start (INF_MAIN_WINDOW (fixture->window), fixture->service, fixture->settings);
  inf_main_window_add_node_controls (INF_MAIN_WINDOW (fixture->window));
}

static void
open_window (Fixture *fixture, int width)
{
  make_window (fixture, width);
  gtk_window_present (GTK_WINDOW (fixture->window));
  inf_service_open (fixture->service);
  INF_GUI_WAIT (gtk_widget_get_mapped (fixture->entry_page));
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  gtk_window_destroy (GTK_WINDOW (fixture->window));
  inf_service_close (fixture->service);
  g_object_unref (fixture->service);
  g_object_unref (fixture->settings);
  inf_desktop_node_free (fixture->node);
  while (g_main_context_iteration (NULL, FALSE))
    ;
  inf_gui_test_remove_dir (fixture->dir);
}

static void
assert_title (Fixture *fixture, const char *title, const char *subtitle)
{
  AdwWindowTitle *widget
      = ADW_WINDOW_TITLE (inf_gui_test_find (fixture->window, ADW_TYPE_WINDOW_TITLE, NULL));

  g_assert_cmpstr (adw_window_title_get_title (widget), ==, title);
  g_assert_cmpstr (adw_window_title_get_subtitle (widget), ==, subtitle);
}

static void
test_title_follows_page (Fixture *fixture, gconstpointer data)
{
  open_window (fixture, 900);
  assert_title (fixture, "First", "App");
  gtk_widget_activate_action (fixture->window, "win.show-nth-page", "i", 1);
  assert_title (fixture, "Second", "App");
  g_object_set (fixture->titled_page, "title", "Add Integers", "subtitle", "Running", NULL);
  assert_title (fixture, "Add Integers", "Running");
}

/* The apps present their window after they have connected to infinityd. */
static void
test_passphrase_has_focus_at_startup (Fixture *fixture, gconstpointer data)
{
  inf_desktop_node_set (fixture->node, "Identity1.State", "'locked'");
  make_window (fixture, 900);
  inf_service_open (fixture->service);
  INF_GUI_WAIT (inf_service_get_state (fixture->service) == INF_SERVICE_UP);
  gtk_window_present (GTK_WINDOW (fixture->window));
  inf_gui_test_settle (fixture->window);
  g_assert_nonnull (gtk_widget_get_ancestor (gtk_root_get_focus (GTK_ROOT (fixture->window)),
                                             ADW_TYPE_PASSWORD_ENTRY_ROW));
}

static void
test_footer_follows_connection (Fixture *fixture, gconstpointer data)
{
  open_window (fixture, 900);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "Physics Lab · 5 nodes"));
  g_assert_true (inf_gui_test_shows (fixture->window, "oak"));
  g_assert_false (inf_gui_test_shows (fixture->window, "Warning"));
  inf_desktop_node_set (fixture->node, "Node1.State", "'offline'");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "Physics Lab · Disconnected"));
  inf_gui_test_click (fixture->window, "Connect");
  INF_GUI_WAIT (inf_desktop_node_find_call (fixture->node, "Node1.Connect"));
}

static void
test_footer_follows_standby (Fixture *fixture, gconstpointer data)
{
  open_window (fixture, 900);
  inf_desktop_node_set (fixture->node, "Node1.Standby", "{'state': <'ready'>, 'name': <'elm'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "You can switch off: elm takes over."));
  inf_desktop_node_set (fixture->node, "Node1.Standby",
                        "{'state': <'needed'>, 'need-count': <@u 2>,"
                        " 'needs': <[('night-1', 'no-standby'), ('night-2', 'no-standby')]>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "2 jobs need this node"));
  g_assert_false (inf_gui_test_shows (fixture->window, "You can switch off"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "sidebar-standby");
  inf_desktop_node_set (fixture->node, "Node1.Standby", "@a{sv} {}");
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->window, "need this node"));
}

static void
test_narrow_sidebar (Fixture *fixture, gconstpointer data)
{
  GtkWidget *list;

  open_window (fixture, 360);
  INF_GUI_WAIT (!inf_gui_test_shows (fixture->window, "Second"));
  /* GTK moves the focus out of the hidden sidebar only after the next frame. */
  inf_gui_test_settle (fixture->window);
  gtk_widget_activate_action (fixture->window, "win.toggle-sidebar", NULL);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "Second"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "sidebar-narrow");
  list = inf_gui_test_find (fixture->window, GTK_TYPE_LIST_BOX, NULL);
  g_assert_true (gtk_widget_is_ancestor (gtk_root_get_focus (GTK_ROOT (fixture->window)), list));
  gtk_widget_activate (GTK_WIDGET (gtk_list_box_get_row_at_index (GTK_LIST_BOX (list), 1)));
  INF_GUI_WAIT (!gtk_widget_get_mapped (list));
  g_assert_true (gtk_widget_get_mapped (fixture->titled_page));
}

static GtkWidget *
find_dialog (Fixture *fixture)
{
  g_autoptr (GList) windows = gtk_window_list_toplevels ();

  for (GList *l = windows; l; l = l->next)
    if (gtk_window_get_transient_for (l->data) && gtk_widget_get_mapped (l->data))
      return l->data;
  return NULL;
}

static void
test_warnings (Fixture *fixture, gconstpointer data)
{
  GtkWidget *dialog;

  inf_desktop_node_answer (fixture->node, "Node1.CheckPort", g_variant_new ("(sb)", "elm", FALSE));
  inf_desktop_node_set (fixture->node, "Node1.ConfiguredPort", "@q 7000");
  inf_desktop_node_set (fixture->node, "Node1.Capabilities",
                        "[('shared-folder', false, 'not <b>installed', 'used to enforce limits',"
                        " 'sudo apt install dbus-user-session'), ('bubblewrap', true, '', '', ''),"
                        " ('direct-sockets', false, '', '', '')]");
  open_window (fixture, 900);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "3 Warnings"));
  g_assert_true (inf_gui_test_shows (fixture->window, "Other nodes cannot reach this node"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "warnings-banner");
  inf_gui_test_click (fixture->window, "Details");
  INF_GUI_WAIT ((dialog = find_dialog (fixture)) != NULL);
  g_assert_true (inf_gui_test_shows (dialog, "not <b>installed"));
  g_assert_true (inf_gui_test_shows (dialog, "sudo apt install dbus-user-session"));
  g_assert_true (inf_gui_test_shows (dialog, "Port 7000 is in use"));
  g_assert_true (inf_gui_test_shows (dialog, "elm cannot reach port 7848"));
  inf_gui_test_screenshot (GTK_WINDOW (dialog), "warnings");

  inf_desktop_node_answer (fixture->node, "Node1.CheckPort", g_variant_new ("(sb)", "elm", TRUE));
  gtk_widget_activate_action (dialog, "warnings.check", NULL);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "2 Warnings"));
  g_assert_false (inf_gui_test_shows (dialog, "cannot reach"));
  g_assert_false (inf_gui_test_shows (fixture->window, "Details"));

  inf_desktop_node_set (fixture->node, "Node1.Capabilities", "[('bubblewrap', false, '', '', '')]");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "Missing requirement: bubblewrap"));
  inf_desktop_node_set (fixture->node, "Node1.StateDetail", "{'reason': <'no-response'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "No other node responds"));
  inf_desktop_node_set (fixture->node, "Node1.StateDetail",
                        "{'reason': <'no-response'>, 'removed': <true>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "This node was removed from the grid"));
}

static void
test_sharing_switch (Fixture *fixture, gconstpointer data)
{
  GtkSwitch *toggle;

  open_window (fixture, 900);
  toggle = GTK_SWITCH (inf_gui_test_find (fixture->window, GTK_TYPE_SWITCH, NULL));
  g_assert_true (gtk_switch_get_active (toggle));
  inf_desktop_node_set (fixture->node, "Host1.Policy", "{'hosting': <false>}");
  INF_GUI_WAIT (!gtk_switch_get_active (toggle));

  inf_desktop_node_fail (fixture->node, "Host1.SetPolicy", "this node cannot host jobs");
  gtk_switch_set_active (toggle, TRUE);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->window, "This node cannot host jobs"));
  g_assert_false (gtk_switch_get_active (toggle));
  g_assert_cmpstr (inf_desktop_node_find_call (fixture->node, "Host1.SetPolicy"), ==,
                   "Host1.SetPolicy ({'hosting': <true>},)");
}

/* An X11 window manager minimizes a window by unmapping it. */
static void
test_minimizing_unmaps_pages (Fixture *fixture, gconstpointer data)
{
  Display *display = gdk_x11_display_get_xdisplay (gdk_display_get_default ());
  GtkWidget *focus;
  Window id;

  open_window (fixture, 900);
  inf_gui_test_settle (fixture->window);
  gtk_widget_grab_focus (fixture->entry_page);
  focus = gtk_root_get_focus (GTK_ROOT (fixture->window));
  id = gdk_x11_surface_get_xid (gtk_native_get_surface (GTK_NATIVE (fixture->window)));
  XUnmapWindow (display, id);
  INF_GUI_WAIT (!gtk_widget_get_mapped (fixture->entry_page));
  XMapWindow (display, id);
  INF_GUI_WAIT (gtk_widget_get_mapped (fixture->entry_page));
  inf_gui_test_settle (fixture->window);
  g_assert_true (gtk_root_get_focus (GTK_ROOT (fixture->window)) == focus);
}

#define ADD(path, function)                                                                        \
  g_test_add ("/main-window/" path, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  inf_gui_test_init (&argc, &argv);
  ADD ("title-follows-page", test_title_follows_page);
  ADD ("passphrase-has-focus-at-startup", test_passphrase_has_focus_at_startup);
  ADD ("footer-follows-connection", test_footer_follows_connection);
  ADD ("footer-follows-standby", test_footer_follows_standby);
  ADD ("narrow-sidebar", test_narrow_sidebar);
  ADD ("warnings", test_warnings);
  ADD ("sharing-switch", test_sharing_switch);
  ADD ("minimizing-unmaps-pages", test_minimizing_unmaps_pages);
  return g_test_run ();
}
