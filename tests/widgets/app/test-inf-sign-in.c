#include "widgets/app/inf-sign-in.h"

#include "common/inf-error.h"
#include "tests/widgets/inf-desktop-node.h"
#include "tests/widgets/inf-gui-test.h"
#include "widgets/app/inf-gate.h"

#include <string.h>

typedef struct
{
  char *dir;
  InfDesktopNode *node;
  InfService *service;
  GtkWidget *page;
  GtkWidget *window;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = inf_gui_test_make_dir ();
  fixture->node = inf_desktop_node_new (fixture->dir);
  inf_desktop_node_answer (fixture->node, "Node1.ResolveInvite",
                           g_variant_new ("(sss)", "infinity:abc234", "lab", "oak"));
  fixture->service = inf_service_new ();
}

static void
open_page (Fixture *fixture, const char *state)
{
  g_autofree char *text = g_strdup_printf ("'%s'", state);

  inf_desktop_node_set (fixture->node, "Identity1.State", text);
  inf_desktop_node_set (fixture->node, "Identity1.Name", "'birch'");
  inf_service_open (fixture->service);
  INF_GUI_WAIT (inf_service_get_state (fixture->service) == INF_SERVICE_UP);
  fixture->page = g_object_new (INF_TYPE_SIGN_IN, NULL);
  inf_sign_in_set_service (INF_SIGN_IN (fixture->page), fixture->service);
  fixture->window = adw_window_new ();
  gtk_window_set_default_size (GTK_WINDOW (fixture->window), 640, 720);
  adw_window_set_content (ADW_WINDOW (fixture->window), fixture->page);
  gtk_window_present (GTK_WINDOW (fixture->window));
  inf_gui_test_settle (fixture->window);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  if (fixture->window)
    gtk_window_destroy (GTK_WINDOW (fixture->window));
  inf_service_close (fixture->service);
  g_object_unref (fixture->service);
  inf_desktop_node_free (fixture->node);
  while (g_main_context_iteration (NULL, FALSE))
    ;
  inf_gui_test_remove_dir (fixture->dir);
}

static void
shoot (Fixture *fixture, const char *name)
{
  inf_gui_test_screenshots (GTK_WINDOW (fixture->window), name);
}

static gboolean
is_possible (Fixture *fixture, const char *button)
{
  return gtk_widget_is_sensitive (inf_gui_test_find (fixture->page, GTK_TYPE_BUTTON, button));
}

static void
agree (Fixture *fixture)
{
  INF_GUI_WAIT (inf_gui_test_shows (fixture->page, "Join “lab”, Invited by oak?"));
  inf_gui_test_click (fixture->page, "_Join Without Sharing");
}

static void
test_registers (Fixture *fixture, gconstpointer data)
{
  open_page (fixture, "unregistered");
  shoot (fixture, "register");
  inf_gui_test_type (fixture->page, "Node Name", "birch");
  g_assert_true (is_possible (fixture, "_Register"));
  inf_gui_test_type (fixture->page, "Passphrase", "correct horse");
  g_assert_true (inf_gui_test_shows (fixture->page, "stays off the grid until you sign in"));
  g_assert_false (is_possible (fixture, "_Register"));
  inf_gui_test_type (fixture->page, "Confirm Passphrase", "correct horse");
  g_assert_true (is_possible (fixture, "_Register"));
  inf_gui_test_click (fixture->page, "_Register");
  INF_GUI_WAIT (
      inf_desktop_node_find_call (fixture->node, "Identity1.Register ('birch', 'correct horse')"));
}

static void
test_validates_passphrase (Fixture *fixture, gconstpointer data)
{
  open_page (fixture, "unregistered");
  inf_gui_test_type (fixture->page, "Passphrase", "short");
  g_assert_true (inf_gui_test_shows (fixture->page, "at least 8 characters"));
  inf_gui_test_type (fixture->page, "Passphrase", "äöüäöüä");
  g_assert_true (inf_gui_test_shows (fixture->page, "at least 8 characters"));
  inf_gui_test_type (fixture->page, "Passphrase", "long enough");
  g_assert_false (inf_gui_test_shows (fixture->page, "at least 8 characters"));
  inf_gui_test_type (fixture->page, "Confirm Passphrase", "long enouhg");
  g_assert_true (inf_gui_test_shows (fixture->page, "passphrases do not match"));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->window), "register-differs");
}

static void
test_wrong_passphrase (Fixture *fixture, gconstpointer data)
{
  inf_desktop_node_fail (fixture->node, "Identity1.Unlock", "wrong passphrase");
  open_page (fixture, "locked");
  shoot (fixture, "unlock");
  inf_gui_test_type (fixture->page, "Passphrase", "wrong horse");
  inf_gui_test_click (fixture->page, "_Sign In");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->page, "Incorrect passphrase."));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->window), "unlock-wrong");
}

static void
test_lockout_after_repeated_failures (Fixture *fixture, gconstpointer data)
{
  g_autofree char *retry = g_strdup_printf ("@x %" G_GINT64_FORMAT,
                                            g_get_real_time () + 3600 * (gint64)G_USEC_PER_SEC);

  inf_desktop_node_set (fixture->node, "Identity1.Failures", "@u 5");
  inf_desktop_node_set (fixture->node, "Identity1.RetryUnix", retry);
  open_page (fixture, "locked");
  inf_gui_test_type (fixture->page, "Passphrase", "correct horse");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->page, "Try again in"));
  g_assert_false (is_possible (fixture, "_Sign In"));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->window), "unlock-waits");
}

static void
test_reclaims_moved_identity (Fixture *fixture, gconstpointer data)
{
  inf_desktop_node_set (fixture->node, "Identity1.Sealed", "true");
  open_page (fixture, "moved");
  shoot (fixture, "moved");
  inf_gui_test_type (fixture->page, "Passphrase", "correct horse");
  inf_gui_test_click (fixture->page, "_Reclaim Identity");
  INF_GUI_WAIT (inf_desktop_node_find_call (
      fixture->node, "Identity1.Unlock ('correct horse', {'reclaim': <true>})"));
}

static void
test_clone_joins_as_new_node (Fixture *fixture, gconstpointer data)
{
  open_page (fixture, "unlocked");
  inf_desktop_node_set (fixture->node, "Node1.State", "'cloned'");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->page, "This Node Is a Copy"));
  shoot (fixture, "cloned");
  g_assert_false (inf_gui_test_shows (fixture->page, "Back"));
  g_assert_true (is_possible (fixture, "_Keep This Identity"));
  inf_sign_in_set_invite (INF_SIGN_IN (fixture->page), "infinity:abc234");
  inf_gui_test_click (fixture->page, "_Join as New Node");
  agree (fixture);
  INF_GUI_WAIT (inf_desktop_node_find_call (fixture->node, "Node1.JoinGrid ('infinity:abc234'"));
}

static void
test_gets_own_grid (Fixture *fixture, gconstpointer data)
{
  inf_desktop_node_set (fixture->node, "Node1.State", "'no-grid'");
  inf_desktop_node_fail (fixture->node, "Node1.EnsureGrid", "the disk is full");
  open_page (fixture, "unlocked");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->page, "the disk is full"));
  shoot (fixture, "join");
}

static void
test_asks_about_sharing_before_joining (Fixture *fixture, gconstpointer data)
{
  open_page (fixture, "unlocked");
  inf_sign_in_set_invite (INF_SIGN_IN (fixture->page), "infinity:abc234");
  inf_gui_test_click (fixture->page, "_Join");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->page, "Invited by oak"));
  inf_gui_test_screenshot (GTK_WINDOW (fixture->window), "share");

  /* The node must not join until the choice is saved. */
  inf_desktop_node_fail (fixture->node, "Host1.SetPolicy", "the disk is full");
  agree (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->page, "the disk is full"));
  g_assert_nonnull (
      inf_desktop_node_find_call (fixture->node, "Host1.SetPolicy ({'hosting': <false>},)"));
  g_assert_null (inf_desktop_node_find_call (fixture->node, "Node1.JoinGrid"));

  inf_desktop_node_fail (fixture->node, "Host1.SetPolicy", NULL);
  agree (fixture);
  INF_GUI_WAIT (inf_desktop_node_find_call (fixture->node, "Node1.JoinGrid ('infinity:abc234'"));
}

static GtkDropTarget *
find_drop_target (GtkWidget *widget)
{
  g_autoptr (GListModel) controllers = gtk_widget_observe_controllers (widget);
  GtkDropTarget *target = NULL;

  for (guint i = 0; i < g_list_model_get_n_items (controllers); i++)
    {
      g_autoptr (GObject) controller = g_list_model_get_item (controllers, i);
      if (GTK_IS_DROP_TARGET (controller))
        return GTK_DROP_TARGET (controller);
    }
  for (GtkWidget *child = gtk_widget_get_first_child (widget); child && !target;
       child = gtk_widget_get_next_sibling (child))
    if (gtk_widget_get_child_visible (child))
      target = find_drop_target (child);
  return target;
}

static void
test_joins_with_dropped_invite (Fixture *fixture, gconstpointer data)
{
  g_auto (GValue) text = G_VALUE_INIT;
  GtkDropTarget *target;
  gboolean is_taken = FALSE;

  open_page (fixture, "unlocked");
  inf_sign_in_set_invite (INF_SIGN_IN (fixture->page), "");
  target = find_drop_target (fixture->page);
  g_assert_nonnull (target);
  g_value_init (&text, G_TYPE_STRING);
  g_value_set_static_string (&text, "Come in: infinity:abc234 \n");
  g_signal_emit_by_name (target, "drop", &text, 0.0, 0.0, &is_taken);
  g_assert_true (is_taken);
  inf_gui_test_click (fixture->page, "_Join");
  agree (fixture);
  INF_GUI_WAIT (
      inf_desktop_node_find_call (fixture->node, "Node1.JoinGrid ('infinity:abc234', '', false)"));
}

static void
test_joining_can_be_cancelled (Fixture *fixture, gconstpointer data)
{
  inf_desktop_node_hold (fixture->node, "Node1.JoinGrid");
  open_page (fixture, "unlocked");
  inf_sign_in_set_invite (INF_SIGN_IN (fixture->page), "infinity:abc234");
  inf_gui_test_click (fixture->page, "_Join");
  agree (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->page, "Joining the grid…"));
  INF_GUI_WAIT (inf_desktop_node_find_call (fixture->node, "Node1.JoinGrid"));
  inf_gui_test_screenshots (GTK_WINDOW (fixture->window), "joining");
  inf_gui_test_click (fixture->page, "_Cancel");
  INF_GUI_WAIT (inf_gui_test_find (fixture->page, GTK_TYPE_BUTTON, "_Join"));
}

static void
test_invalid_invite (Fixture *fixture, gconstpointer data)
{
  open_page (fixture, "unlocked");
  inf_sign_in_set_invite (INF_SIGN_IN (fixture->page), "https://example.org/");
  inf_desktop_node_fail_with (fixture->node, "Node1.ResolveInvite", INF_ERROR_INVALID, "malformed");
  inf_gui_test_click (fixture->page, "_Join");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->page, "This is not a valid invite"));
  inf_desktop_node_fail_with (fixture->node, "Node1.ResolveInvite", INF_ERROR_UNREACHABLE,
                              "no reply");
  inf_gui_test_click (fixture->page, "_Join");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->page, "CODE@ADDRESS"));
}

static void
test_finds_invites (void)
{
  const char *const texts[][2] = {
    { "infinity:abc", "infinity:abc" },
    { "  infinity:abc234\nmore", "infinity:abc234" },
    { "<infinity:abc>", "infinity:abc" },
    { "infinity://abc", "infinity:abc" },
    { " k4xm-2f7q-9hte@oak\n", "k4xm-2f7q-9hte@oak" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    {
      g_autofree char *invite = inf_sign_in_find_invite (texts[i][0]);
      g_assert_cmpstr (invite, ==, texts[i][1]);
    }
}

static AdwMessageDialog *
find_dialog (void)
{
  g_autoptr (GList) windows = gtk_window_list_toplevels ();

  for (GList *l = windows; l; l = l->next)
    if (ADW_IS_MESSAGE_DIALOG (l->data))
      return l->data;
  return NULL;
}

static void
test_warns_of_damaged_files (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = g_build_filename (fixture->dir, "identity.damaged-1", NULL);
  g_autofree char *state_dir = g_strdup_printf ("'%s'", fixture->dir);
  InfGate *gate = g_object_new (INF_TYPE_GATE, "content", gtk_label_new (NULL), NULL);

  g_assert_true (g_file_set_contents (path, "", 0, NULL));
  inf_desktop_node_set (fixture->node, "Node1.StateDirectory", state_dir);
  fixture->window = adw_window_new ();
  adw_window_set_content (ADW_WINDOW (fixture->window), GTK_WIDGET (gate));
  gtk_window_present (GTK_WINDOW (fixture->window));
  inf_gate_set_service (gate, fixture->service);
  inf_service_open (fixture->service);
  INF_GUI_WAIT (find_dialog () != NULL);
  g_assert_nonnull (strstr (adw_message_dialog_get_body (find_dialog ()), path));
  gtk_window_destroy (GTK_WINDOW (find_dialog ()));
}

#define ADD(path, function)                                                                        \
  g_test_add ("/sign-in/" path, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  inf_gui_test_init (&argc, &argv);
  ADD ("registers", test_registers);
  ADD ("validates-passphrase", test_validates_passphrase);
  ADD ("wrong-passphrase", test_wrong_passphrase);
  ADD ("lockout-after-repeated-failures", test_lockout_after_repeated_failures);
  ADD ("reclaims-moved-identity", test_reclaims_moved_identity);
  ADD ("clone-joins-as-new-node", test_clone_joins_as_new_node);
  ADD ("gets-own-grid", test_gets_own_grid);
  ADD ("asks-about-sharing-before-joining", test_asks_about_sharing_before_joining);
  ADD ("joins-with-dropped-invite", test_joins_with_dropped_invite);
  ADD ("joining-can-be-cancelled", test_joining_can_be_cancelled);
  ADD ("invalid-invite", test_invalid_invite);
  ADD ("warns-of-damaged-files", test_warns_of_damaged_files);
  g_test_add_func ("/sign-in/finds-invites", test_finds_invites);
  return g_test_run ();
}
