#include "widgets/app/inf-invite-window.h"

#include "common/inf-hint.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-identity-view.h"
#include "libinfinity/views/inf-member-view.h"
#include "widgets/app/inf-login-start.h"
#include "widgets/app/inf-sharing-switch.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-message-dialog.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

#define NEW_GRID_HEIGHT 620

/**
 * InfInviteWindow:
 *
 * Creates an invite for one or many nodes, and shows its code and the nodes that join. The first
 * invite replaces the automatic single-node grid with one that has a name and a recovery key.
 */
struct _InfInviteWindow
{
  AdwWindow parent_instance;

  InfDBusNode1 *node;
  GCancellable *cancellable;
  GHashTable *known_ids; /* of the members when the window opened */
  char *token;

  GtkStack *stack;
  GtkWidget *new_grid;
  GtkEditable *grid_name;
  GtkSwitch *sharing;
  GtkCheckButton *earn;
  GtkSpinButton *uses;
  AdwComboRow *lifetime;
  GtkSwitch *grant;
  GtkLabel *error;
  GtkWidget *create;
  GtkLabel *text;
  GtkLabel *code;
  GtkLabel *arrivals;
  GtkButton *copy;
};

G_DEFINE_FINAL_TYPE (InfInviteWindow, inf_invite_window, ADW_TYPE_WINDOW)

static void
on_copy_clicked (InfInviteWindow *self)
{
  gdk_clipboard_set_text (gtk_widget_get_clipboard (GTK_WIDGET (self)), self->token);
  gtk_button_set_label (self->copy, _ ("Copied"));
}

static void
show_error (InfInviteWindow *self, GError *error)
{
  /* After cancellation, the window may already be destroyed. */
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  inf_hint_remove_from_error (error);
  error->message[0] = g_ascii_toupper (error->message[0]);
  gtk_label_set_text (self->error, error->message);
  gtk_stack_set_visible_child_name (self->stack, "form");
  gtk_widget_grab_focus (self->create);
}

static void
on_invited (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfInviteWindow *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autofree char *token = NULL, *code = NULL;
  gint64 expires_unix;
  gboolean is_local;

  if (!inf_dbus_node1_call_invite_finish (INF_DBUS_NODE1 (source), &token, &expires_unix, &is_local,
                                          &code, result, &error))
    {
      show_error (self, error);
      return;
    }
  guint n_uses = (guint)gtk_spin_button_get_value_as_int (self->uses);
  g_autofree char *until = inf_ui_format_until (expires_unix, g_get_real_time ());
  g_autofree char *text = g_strdup_printf (
      /* Translators: %s is a time, such as "tomorrow at 16:00" */
      ngettext ("Give this code to someone you trust. It lets %u node join and expires %s.",
                "Give this code to people you trust. It lets %u nodes join and expires %s.",
                n_uses),
      n_uses, until);
  g_autofree char *advice
      = g_strdup_printf (_ ("It works only on this network or its VPN. For a friend elsewhere, "
                            "forward port %u on your router and set the public address in Infinity "
                            "Host, or invite from a node that is reachable from the internet."),
                         inf_dbus_node1_get_port (self->node));
  g_autofree char *whole = g_strjoin (
      "\n\n", text, is_local ? advice : _ ("For a node on another network, send the link instead."),
      NULL);
  gtk_label_set_text (self->text, whole);
  gtk_label_set_text (self->code, code);
  g_free (self->token);
  self->token = g_steal_pointer (&token);
  gtk_stack_set_visible_child_name (self->stack, "invite");
  gtk_widget_grab_focus (GTK_WIDGET (self->copy));
}

static gboolean
is_several (InfInviteWindow *self, double n_uses)
{
  return n_uses > 1;
}

/* As with 'infinity grid invite', a single node always gets the welcome grant. */
static void
create_invite (InfInviteWindow *self)
{
  static const guint lifetimes_h[] = { 1, 24, 7 * 24, 30 * 24 }; /* the choices in the template */

  gtk_spin_button_update (self->uses);
  guint n_uses = (guint)gtk_spin_button_get_value_as_int (self->uses);
  inf_dbus_node1_call_invite (
      self->node, lifetimes_h[adw_combo_row_get_selected (self->lifetime)] * 3600, n_uses,
      n_uses == 1 || gtk_switch_get_active (self->grant), self->cancellable, on_invited, self);
}

static void
on_copy_key_clicked (GtkButton *button, GtkLabel *key)
{
  gdk_clipboard_set_text (gtk_widget_get_clipboard (GTK_WIDGET (button)), gtk_label_get_text (key));
}

/* Pressing Escape by habit must not lose the key. */
static gboolean
on_key_pressed (GtkEventControllerKey *controller, guint key)
{
  return key == GDK_KEY_Escape;
}

static void
on_saved (InfInviteWindow *self)
{
  create_invite (self);
  if (gtk_switch_get_active (self->sharing))
    inf_login_start_offer (GTK_WIDGET (self));
}

/* Shows the recovery key of a new grid, which the app does not store. */
static void
show_recovery_dialog (GtkWindow *parent, const char *recovery_key)
{
  AdwMessageDialog *dialog = inf_message_dialog_new (
      parent, _ ("Save the Recovery Key"),
      _ ("You need this key if an administrator’s node is lost or stolen. Keep it secret, and not "
         "on this node. It will not be shown again."));
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_VERTICAL, 12);
  GtkWidget *key = g_object_new (GTK_TYPE_LABEL, "label", recovery_key, "selectable", TRUE, "wrap",
                                 TRUE, "max-width-chars", 25, "justify", GTK_JUSTIFY_CENTER, NULL);
  GtkWidget *copy = gtk_button_new_with_mnemonic (_ ("_Copy Key"));
  GtkEventController *keys = gtk_event_controller_key_new ();

  gtk_widget_add_css_class (key, "monospace");
  gtk_widget_set_halign (copy, GTK_ALIGN_CENTER);
  g_signal_connect (copy, "clicked", G_CALLBACK (on_copy_key_clicked), key);
  gtk_box_append (GTK_BOX (box), key);
  gtk_box_append (GTK_BOX (box), copy);
  adw_message_dialog_set_extra_child (dialog, box);
  adw_message_dialog_add_response (dialog, "close", _ ("I _Saved the Key"));
  g_signal_connect_object (dialog, "response", G_CALLBACK (on_saved), parent, G_CONNECT_SWAPPED);
  gtk_event_controller_set_propagation_phase (keys, GTK_PHASE_CAPTURE);
  g_signal_connect (keys, "key-pressed", G_CALLBACK (on_key_pressed), NULL);
  gtk_widget_add_controller (GTK_WIDGET (dialog), keys);
  gtk_window_set_focus (GTK_WINDOW (dialog), copy);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_grid_created (GObject *node, GAsyncResult *result, gpointer user_data)
{
  InfInviteWindow *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autofree char *key = NULL;

  inf_dbus_node1_call_create_grid_finish (INF_DBUS_NODE1 (node), &key, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  gtk_window_set_deletable (GTK_WINDOW (self), TRUE);
  gtk_widget_set_visible (self->new_grid, error != NULL);
  if (error)
    show_error (self, error);
  else
    show_recovery_dialog (GTK_WINDOW (self), key);
}

static void
on_create_clicked (InfInviteWindow *self)
{
  gtk_stack_set_visible_child_name (self->stack, "waiting");
  if (!gtk_widget_get_visible (self->new_grid))
    {
      create_invite (self);
      return;
    }
  const InfGridOptions options
      = { .has_allowance = gtk_check_button_get_active (self->earn), .allowance_ucredits = 0 };
  /* Closing the window now would lose the recovery key. */
  gtk_window_set_deletable (GTK_WINDOW (self), FALSE);
  inf_dbus_node1_call_create_grid (self->node, gtk_editable_get_text (self->grid_name), "",
                                   inf_record_to_variant (&inf_grid_options_type, &options),
                                   self->cancellable, on_grid_created, self);
}

static gboolean
on_close_request (GtkWindow *window)
{
  return !gtk_window_get_deletable (window);
}

/* Returns: (transfer full) (nullable) (element-type InfMemberView) */
static GPtrArray *
list_members_finish (GObject *node, GAsyncResult *result)
{
  g_autoptr (GVariant) reply = NULL;

  if (!inf_dbus_node1_call_list_members_finish (INF_DBUS_NODE1 (node), &reply, result, NULL))
    return NULL;
  return inf_record_list_from_variant (&inf_member_view_type, reply, NULL);
}

static void
show_arrivals (GObject *node, GAsyncResult *result, gpointer user_data)
{
  InfInviteWindow *self = user_data; /* invalid after cancellation, which gives no members */
  g_autoptr (GPtrArray) members = list_members_finish (node, result);
  g_autoptr (GString) names = g_string_new (NULL);
  guint n = 0;

  for (guint i = 0; members && i < members->len; i++)
    {
      const InfMemberView *member = members->pdata[i];

      if (!g_hash_table_contains (self->known_ids, member->id))
        g_string_append_printf (names, "%s%s", n++ ? ", " : "", member->name);
    }
  if (n == 0)
    return;
  /* Translators: %s is a list of node names */
  g_autofree char *text
      = g_strdup_printf (ngettext ("%s has joined", "%s have joined", n), names->str);
  gtk_label_set_text (self->arrivals, text);
  gtk_widget_add_css_class (GTK_WIDGET (self->arrivals), "success");
}

static void
on_peers_changed (InfInviteWindow *self)
{
  if (self->node)
    inf_dbus_node1_call_list_members (self->node, self->cancellable, show_arrivals, self);
}

static void
inf_invite_window_dispose (GObject *object)
{
  InfInviteWindow *self = INF_INVITE_WINDOW (object);

  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_object (&self->node);
  g_clear_pointer (&self->known_ids, g_hash_table_unref);
  g_clear_pointer (&self->token, g_free);
  G_OBJECT_CLASS (inf_invite_window_parent_class)->dispose (object);
}

static void
inf_invite_window_class_init (InfInviteWindowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_invite_window_dispose;
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-invite-window.ui");
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, text);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, stack);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, uses);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, lifetime);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, grant);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, error);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, create);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, code);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, arrivals);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, new_grid);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, grid_name);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, sharing);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, earn);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, copy);
  gtk_widget_class_bind_template_callback (widget_class, on_copy_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_create_clicked);
  gtk_widget_class_bind_template_callback (widget_class, is_several);
  gtk_widget_class_bind_template_callback (widget_class, on_close_request);
}

static void
inf_invite_window_init (InfInviteWindow *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
}

/* Returns: (transfer full) (nullable): the administrators' names, if this node is not one of them
 */
static char *
list_inviters (InfDBusNode1 *node, GPtrArray *members)
{
  g_autoptr (GString) names = g_string_new (NULL);
  gboolean is_denied = FALSE;

  for (guint i = 0; members && i < members->len; i++)
    {
      const InfMemberView *member = members->pdata[i];

      if (member->role != INF_ROLE_MEMBER)
        g_string_append_printf (names, "%s%s", names->len ? ", " : "", member->name);
      else if (g_strcmp0 (member->id, inf_dbus_node1_get_peer_id (node)) == 0)
        is_denied = TRUE;
    }
  return is_denied ? g_strdup (names->len ? names->str : _ ("None")) : NULL;
}

static void
on_members_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfDBusNode1 *node = INF_DBUS_NODE1 (source);
  g_autoptr (GtkWindow) parent = user_data;
  /* After a failure, creating the invite reports what is wrong. */
  g_autoptr (GPtrArray) members = list_members_finish (source, result);
  g_autofree char *inviters = list_inviters (node, members);
  g_autoptr (InfConnectionView) detail = inf_client_read_connection (node);

  if (!gtk_widget_get_visible (GTK_WIDGET (parent)))
    return;
  if (inviters)
    {
      /* Translators: %s is a list of node names */
      g_autofree char *body
          = g_strdup_printf (_ ("Only the grid’s administrators can invite nodes: %s"), inviters);

      inf_message_dialog_show (parent, _ ("Ask an Administrator"), body);
      return;
    }
  InfInviteWindow *self = g_object_new (INF_TYPE_INVITE_WINDOW, "transient-for", parent, NULL);
  self->node = g_object_ref (node);
  self->cancellable = g_cancellable_new ();
  self->known_ids = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  for (guint i = 0; members && i < members->len; i++)
    g_hash_table_add (self->known_ids, g_strdup (((InfMemberView *)members->pdata[i])->id));
  g_signal_connect_object (node, "notify::peers-alive", G_CALLBACK (on_peers_changed), self,
                           G_CONNECT_SWAPPED);
  gtk_widget_set_visible (self->new_grid, g_strcmp0 (detail->reason, "alone") == 0
                                              && !inf_dbus_node1_get_has_recovery_key (node));
  if (gtk_widget_get_visible (self->new_grid))
    g_object_set (self, "default-height", NEW_GRID_HEIGHT, NULL);
  inf_sharing_switch_bind (self->sharing, g_object_get_data (G_OBJECT (parent), "invite-service"));
  gtk_window_present (GTK_WINDOW (self));
  gtk_widget_grab_focus (self->create);
}

/* Shows the window, or names the nodes that can invite if this one cannot. @service must be
 * connected. */
void
inf_invite_window_show (GtkWindow *parent, InfService *service)
{
  g_object_set_data_full (G_OBJECT (parent), "invite-service", g_object_ref (service),
                          g_object_unref);
  inf_dbus_node1_call_list_members (inf_service_get_node (service), NULL, on_members_listed,
                                    g_object_ref (parent));
}
