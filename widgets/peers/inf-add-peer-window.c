#include "widgets/peers/inf-add-peer-window.h"

#include "common/inf-hint.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-closures.h"

#include <glib/gi18n.h>

/* In 8 seconds, infinityd tries the address six times, over UDP and then also over TCP. */
#define POLL_INTERVAL_MS 250
#define MAX_POLLS 32

/**
 * InfAddPeerWindow:
 *
 * Contacts a node of the grid at an address that the user enters, and reports whether it responded.
 */
struct _InfAddPeerWindow
{
  AdwWindow parent_instance;

  InfDBusNode1 *node;
  GCancellable *cancellable;
  char *address;
  guint n_polls;
  guint poll_id;
  GtkStack *stack;
  GtkWidget *entry;
  GtkLabel *error;
  AdwStatusPage *found;
  GtkWidget *done;
};

G_DEFINE_FINAL_TYPE (InfAddPeerWindow, inf_add_peer_window, ADW_TYPE_WINDOW)

static gboolean poll_peer (gpointer user_data);

static void
show_error (InfAddPeerWindow *self, const char *message)
{
  gtk_label_set_text (self->error, message);
  gtk_stack_set_visible_child_name (self->stack, "form");
  gtk_widget_grab_focus (self->entry);
}

/* Returns whether a call failed. After a cancellation, @self may have been freed. */
static gboolean
check_error (InfAddPeerWindow *self, GError *error)
{
  if (error && !g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    {
      inf_hint_remove_from_error (error);
      error->message[0] = g_ascii_toupper (error->message[0]);
      show_error (self, error->message);
    }
  return error != NULL;
}

static void
on_polled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfAddPeerWindow *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autofree char *name = NULL;
  g_autofree char *text = NULL;

  inf_dbus_node1_call_get_peer_at_address_finish (INF_DBUS_NODE1 (source), &name, result, &error);
  if (check_error (self, error))
    return;
  if (*name)
    {
      /* Translators: %s is a node's name */
      text = g_strdup_printf (_ ("Found %s"), name);
      adw_status_page_set_title (self->found, text);
      gtk_stack_set_visible_child_name (self->stack, "found");
      gtk_widget_grab_focus (self->done);
    }
  else if (++self->n_polls < MAX_POLLS)
    self->poll_id = g_timeout_add (POLL_INTERVAL_MS, poll_peer, self);
  else
    {
      text = g_strdup_printf (_ ("No response from %s. Check that the node is connected to this "
                                 "grid and that no firewall blocks it. Infinity will keep trying."),
                              self->address);
      show_error (self, text);
    }
}

static gboolean
poll_peer (gpointer user_data)
{
  InfAddPeerWindow *self = user_data;

  self->poll_id = 0;
  inf_dbus_node1_call_get_peer_at_address (self->node, self->address, self->cancellable, on_polled,
                                           self);
  return G_SOURCE_REMOVE;
}

static void
on_added (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  inf_dbus_node1_call_add_peer_address_finish (INF_DBUS_NODE1 (source), result, &error);
  if (!check_error (user_data, error))
    poll_peer (user_data);
}

static void
on_add (InfAddPeerWindow *self)
{
  g_free (self->address);
  self->address = g_strstrip (g_strdup (gtk_editable_get_text (GTK_EDITABLE (self->entry))));
  if (!*self->address)
    return;
  self->n_polls = 0;
  gtk_stack_set_visible_child_name (self->stack, "waiting");
  inf_dbus_node1_call_add_peer_address (self->node, self->address, self->cancellable, on_added,
                                        self);
}

static void
inf_add_peer_window_dispose (GObject *object)
{
  InfAddPeerWindow *self = INF_ADD_PEER_WINDOW (object);

  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_handle_id (&self->poll_id, g_source_remove);
  g_clear_object (&self->node);
  g_clear_pointer (&self->address, g_free);
  G_OBJECT_CLASS (inf_add_peer_window_parent_class)->dispose (object);
}

static void
inf_add_peer_window_class_init (InfAddPeerWindowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_add_peer_window_dispose;
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-add-peer-window.ui");
  gtk_widget_class_bind_template_child (widget_class, InfAddPeerWindow, stack);
  gtk_widget_class_bind_template_child (widget_class, InfAddPeerWindow, entry);
  gtk_widget_class_bind_template_child (widget_class, InfAddPeerWindow, error);
  gtk_widget_class_bind_template_child (widget_class, InfAddPeerWindow, found);
  gtk_widget_class_bind_template_child (widget_class, InfAddPeerWindow, done);
  inf_closures_bind (widget_class);
  gtk_widget_class_bind_template_callback (widget_class, on_add);
}

static void
inf_add_peer_window_init (InfAddPeerWindow *self)
{
  self->cancellable = g_cancellable_new ();
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
}

/* @service must be connected. */
void
inf_add_peer_window_show (GtkWindow *parent, InfService *service)
{
  InfAddPeerWindow *self = g_object_new (INF_TYPE_ADD_PEER_WINDOW, "transient-for", parent, NULL);

  self->node = g_object_ref (inf_service_get_node (service));
  gtk_window_present (GTK_WINDOW (self));
  gtk_widget_grab_focus (self->entry);
}
