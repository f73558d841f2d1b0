#include "widgets/app/inf-invite-window.h"

#include "libinfinity/views/inf-member-view.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-message-dialog.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfInviteWindow:
 *
 * Creates an invite for one or many nodes, and displays it for copying.
 */
struct _InfInviteWindow
{
  AdwWindow parent_instance;

  InfDBusNode1 *node;
  GCancellable *cancellable;
  GtkStack *stack;
  GtkSpinButton *uses;
  AdwComboRow *lifetime;
  GtkSwitch *grant;
  GtkLabel *error;
  GtkWidget *create;
  GtkLabel *text;
  GtkTextView *token;
  GtkButton *copy;
};

G_DEFINE_FINAL_TYPE (InfInviteWindow, inf_invite_window, ADW_TYPE_WINDOW)

static void
on_copy_clicked (InfInviteWindow *self)
{
  GtkTextBuffer *buffer = gtk_text_view_get_buffer (self->token);
  GtkTextIter begin;
  GtkTextIter end;
  g_autofree char *token = NULL;

  gtk_text_buffer_get_bounds (buffer, &begin, &end);
  token = gtk_text_buffer_get_text (buffer, &begin, &end, FALSE);
  gdk_clipboard_set_text (gtk_widget_get_clipboard (GTK_WIDGET (self)), token);
  gtk_button_set_label (self->copy, _ ("Copied"));
}

/* Disables Pango's hyphenation, because the hyphens would look like part of the invite. */
static void
show_token (InfInviteWindow *self, const char *token)
{
  GtkTextBuffer *buffer = gtk_text_view_get_buffer (self->token);
  GtkTextIter begin;
  GtkTextIter end;

  gtk_text_buffer_set_text (buffer, token, -1);
  gtk_text_buffer_get_bounds (buffer, &begin, &end);
  gtk_text_buffer_apply_tag (
      buffer, gtk_text_buffer_create_tag (buffer, NULL, "insert-hyphens", FALSE, NULL), &begin,
      &end);
}

static void
on_invited (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfInviteWindow *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autofree char *token = NULL;
  gint64 expires_unix;
  gboolean is_local;

  if (!inf_dbus_node1_call_invite_finish (INF_DBUS_NODE1 (source), &token, &expires_unix, &is_local,
                                          NULL, result, &error))
    {
      /* After cancellation, the window may already be destroyed. */
      if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
        return;
      g_dbus_error_strip_remote_error (error);
      error->message[0] = g_ascii_toupper (error->message[0]);
      gtk_label_set_text (self->error, error->message);
      gtk_stack_set_visible_child_name (self->stack, "form");
      gtk_widget_grab_focus (self->create);
      return;
    }
  guint n_uses = (guint)gtk_spin_button_get_value_as_int (self->uses);
  g_autofree char *until = inf_ui_format_until (expires_unix, g_get_real_time ());
  g_autofree char *text = g_strdup_printf (
      /* Translators: %s is a time, such as "tomorrow at 16:00" */
      ngettext ("Send this invite to someone you trust. It lets %u node join and expires %s.",
                "Send this invite to people you trust. It lets %u nodes join and expires %s.",
                n_uses),
      n_uses, until);
  g_autofree char *advice
      = g_strdup_printf (_ ("It works only on this network or its VPN. For a friend elsewhere, "
                            "forward port %u on your router and set the public address in Infinity "
                            "Host, or invite from a node that is reachable from the internet."),
                         inf_dbus_node1_get_port (self->node));
  g_autofree char *whole = g_strjoin ("\n\n", text, is_local ? advice : NULL, NULL);
  gtk_label_set_text (self->text, whole);
  show_token (self, token);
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
on_create_clicked (InfInviteWindow *self)
{
  static const guint lifetimes_h[] = { 1, 24, 7 * 24, 30 * 24 }; /* the choices in the template */

  gtk_spin_button_update (self->uses);
  guint n_uses = (guint)gtk_spin_button_get_value_as_int (self->uses);
  gtk_stack_set_visible_child_name (self->stack, "waiting");
  inf_dbus_node1_call_invite (
      self->node, lifetimes_h[adw_combo_row_get_selected (self->lifetime)] * 3600, n_uses,
      n_uses == 1 || gtk_switch_get_active (self->grant), self->cancellable, on_invited, self);
}

static void
inf_invite_window_dispose (GObject *object)
{
  InfInviteWindow *self = INF_INVITE_WINDOW (object);

  if (self->cancellable)
    g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_object (&self->node);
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
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, token);
  gtk_widget_class_bind_template_child (widget_class, InfInviteWindow, copy);
  gtk_widget_class_bind_template_callback (widget_class, on_copy_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_create_clicked);
  gtk_widget_class_bind_template_callback (widget_class, is_several);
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
list_inviters (InfDBusNode1 *node, GVariant *reply)
{
  g_autoptr (GPtrArray) members = inf_record_list_from_variant (&inf_member_view_type, reply, NULL);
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
  g_autoptr (GVariant) reply = NULL;
  g_autofree char *inviters = NULL;

  /* After a failure, creating the invite reports what is wrong. */
  if (inf_dbus_node1_call_list_members_finish (node, &reply, result, NULL))
    inviters = list_inviters (node, reply);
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
  gtk_window_present (GTK_WINDOW (self));
  gtk_widget_grab_focus (self->create);
}

/* Shows the window, or names the nodes that can invite if this one cannot. @service must be
 * connected. */
void
inf_invite_window_show (GtkWindow *parent, InfService *service)
{
  inf_dbus_node1_call_list_members (inf_service_get_node (service), NULL, on_members_listed,
                                    g_object_ref (parent));
}
