#include "widgets/peers/inf-peer-window.h"

#include "common/inf-hint.h"
#include "libinfinity/views/host/inf-remote.h"
#include "libinfinity/views/inf-job-state.h"
#include "libinfinity/views/inf-member-view.h"
#include "widgets/files/inf-send-file.h"
#include "widgets/inf-message-dialog.h"
#include "widgets/inf-property.h"
#include "widgets/inf-toast.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfPeerWindow:
 *
 * The details of one node, with Send File, Browse Files and the actions of administrators.
 */
struct _InfPeerWindow
{
  AdwWindow parent_instance;

  GtkWidget *parent;
  InfPeerList *list;
  InfPeerItem *peer;
  GCancellable *cancellable;
  AdwPreferencesGroup *jobs;
  GtkListBox *details;
  GtkWidget *appoint;
  GtkWidget *remove;
  GtkLabel *error;
};

G_DEFINE_FINAL_TYPE (InfPeerWindow, inf_peer_window, ADW_TYPE_WINDOW)

static InfDBusNode1 *
get_node (InfPeerWindow *self)
{
  return inf_service_get_node (inf_peer_list_get_service (self->list));
}

static gboolean
has_text (GBinding *binding, const GValue *text, GValue *result, gpointer user_data)
{
  g_value_set_boolean (result, *g_value_get_string (text) != '\0');
  return TRUE;
}

static gboolean
format_neighbors (GBinding *binding, const GValue *from, GValue *result, gpointer list)
{
  GString *names = g_string_new (NULL);

  for (char **id = g_value_get_boxed (from); id && *id; id++)
    {
      InfPeerItem *neighbor = inf_keyed_list_find (INF_KEYED_LIST (list), *id);

      if (neighbor)
        g_string_append_printf (names, "%s%s", names->len ? ", " : "", neighbor->view.name);
    }
  g_value_take_string (result, g_string_free (names, FALSE));
  return TRUE;
}

/* Adds a row that shows a property of the node, and is hidden while that is empty. */
static void
add_detail (InfPeerWindow *self, const char *title, const char *property,
            GBindingTransformFunc format)
{
  GtkWidget *row = g_object_new (ADW_TYPE_ACTION_ROW, "title", title, NULL);
  GtkWidget *label = g_object_new (GTK_TYPE_LABEL, "wrap", TRUE, "wrap-mode", PANGO_WRAP_WORD_CHAR,
                                   "natural-wrap-mode", GTK_NATURAL_WRAP_NONE, "max-width-chars",
                                   28, "xalign", 1.0, "justify", GTK_JUSTIFY_RIGHT, NULL);

  gtk_widget_add_css_class (label, "dim-label");
  g_object_bind_property_full (self->peer, property, label, "label", G_BINDING_SYNC_CREATE, format,
                               NULL, g_object_ref (self->list), g_object_unref);
  g_object_bind_property_full (label, "label", row, "visible", G_BINDING_SYNC_CREATE, has_text,
                               NULL, NULL, NULL);
  adw_action_row_add_suffix (ADW_ACTION_ROW (row), label);
  gtk_list_box_append (self->details, row);
}

static void
add_job (InfPeerWindow *self, const InfLeaseView *job)
{
  g_autofree char *since = inf_ui_format_time (job->since_unix);
  g_autofree char *limit = inf_ui_format_duration ((gint64)job->time_limit_us);
  /* Translators: a node's name, a number, a date and time */
  g_autofree char *use = g_strdup_printf (
      ngettext ("From %s · %u core · since %s", "From %s · %u cores · since %s", job->slots),
      job->submitter_name, job->slots, since);
  g_autofree char *end = job->is_array ? g_strdup (_ ("Runs until its tasks are done"))
                                       : g_strdup_printf (_ ("Time limit: %s"), limit);
  g_autofree char *title = g_markup_escape_text (job->job_name, -1);
  const char *state = inf_state_get_label (inf_lease_view_get_state_name (job));
  g_autofree char *subtitle = g_markup_printf_escaped ("%s\n%s · %s", use, state, end);

  adw_preferences_group_add (
      self->jobs, g_object_new (ADW_TYPE_ACTION_ROW, "title", title, "subtitle", subtitle, NULL));
}

static void
on_jobs_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfPeerWindow) self = user_data;
  g_autoptr (GVariant) value = NULL;
  g_autoptr (GPtrArray) replies = NULL;

  if (inf_dbus_host1_call_call_nodes_finish (INF_DBUS_HOST1 (source), &value, result, NULL))
    replies = inf_record_list_from_variant (&inf_remote_reply_type, value, NULL);
  if (g_cancellable_is_cancelled (self->cancellable))
    return;
  const InfRemoteReply *reply = replies && replies->len == 1 ? replies->pdata[0] : NULL;
  if (!reply || reply->outcome != INF_REMOTE_DONE)
    {
      adw_preferences_group_set_description (self->jobs, _ ("The node did not report its jobs"));
      return;
    }
  adw_preferences_group_set_description (self->jobs,
                                         reply->leases->len > 0 ? "" : _ ("No jobs are running"));
  for (guint i = 0; i < reply->leases->len; i++)
    add_job (self, reply->leases->pdata[i]);
}

static void
on_send_clicked (InfPeerWindow *self)
{
  inf_send_file_choose (self->parent, inf_peer_list_get_service (self->list), self->peer->view.id,
                        self->peer->view.name);
  gtk_window_destroy (GTK_WINDOW (self));
}

static void
on_browse_clicked (InfPeerWindow *self)
{
  gtk_widget_activate_action (self->parent, "win.browse-files", "(ss)", self->peer->view.id,
                              self->peer->view.name);
  gtk_window_destroy (GTK_WINDOW (self));
}

static void
show_outcome (InfPeerWindow *self, GtkWidget *button, const char *message, gboolean has_failed)
{
  GtkWidget *toasts = gtk_widget_get_ancestor (self->parent, ADW_TYPE_TOAST_OVERLAY);
  gboolean is_closed = g_cancellable_is_cancelled (self->cancellable);

  if (has_failed && !is_closed)
    {
      gtk_label_set_text (self->error, message);
      gtk_widget_set_visible (GTK_WIDGET (self->error), TRUE);
      gtk_widget_set_sensitive (button, TRUE);
      return;
    }
  g_autofree char *markup = g_markup_escape_text (message, -1);
  if (toasts)
    inf_toast_show (ADW_TOAST_OVERLAY (toasts), adw_toast_new (markup));
  if (!is_closed)
    gtk_window_destroy (GTK_WINDOW (self));
}

static void
on_removed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfPeerWindow) self = user_data;
  const char *name = self->peer->view.name;
  g_autoptr (GError) error = NULL;
  g_autofree char *message = NULL;

  if (inf_dbus_node1_call_remove_member_finish (INF_DBUS_NODE1 (source), result, &error))
    {
      message = g_strdup_printf (_ ("Removed %s from the grid"), name);
      inf_keyed_list_remove (INF_KEYED_LIST (self->list), self->peer->view.id);
    }
  else
    {
      inf_hint_remove_from_error (error);
      /* Translators: a node's name, an error message */
      message = g_strdup_printf (_ ("Could not remove %s: %s"), name, error->message);
    }
  show_outcome (self, self->remove, message, error != NULL);
}

static void
on_remove_confirmed (InfPeerWindow *self)
{
  gtk_widget_set_sensitive (self->remove, FALSE);
  inf_dbus_node1_call_remove_member (get_node (self), self->peer->view.id, NULL, on_removed,
                                     g_object_ref (self));
}

static void
on_remove_clicked (InfPeerWindow *self)
{
  g_autofree char *heading
      = g_strdup_printf (_ ("Remove %s from the Grid?"), self->peer->view.name);
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      GTK_WINDOW (self), heading,
      _ ("The node will no longer be able to run jobs, host jobs or share files in this grid."),
      _ ("_Remove"), ADW_RESPONSE_DESTRUCTIVE);

  g_signal_connect_object (dialog, "response::confirm", G_CALLBACK (on_remove_confirmed), self,
                           G_CONNECT_SWAPPED);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_appointed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfPeerWindow) self = user_data;
  const char *name = self->peer->view.name;
  g_autoptr (GError) error = NULL;
  g_autofree char *message = NULL;

  if (inf_dbus_node1_call_appoint_administrator_finish (INF_DBUS_NODE1 (source), result, &error))
    message = g_strdup_printf (_ ("%s is now an administrator"), name);
  else
    {
      inf_hint_remove_from_error (error);
      /* Translators: a node's name, an error message */
      message = g_strdup_printf (_ ("Could not appoint %s: %s"), name, error->message);
    }
  show_outcome (self, self->appoint, message, error != NULL);
}

static void
on_appoint_confirmed (InfPeerWindow *self)
{
  gtk_widget_set_sensitive (self->appoint, FALSE);
  inf_dbus_node1_call_appoint_administrator (get_node (self), self->peer->view.id, "", NULL,
                                             on_appointed, g_object_ref (self));
}

static void
on_appoint_clicked (InfPeerWindow *self)
{
  g_autofree char *heading
      = g_strdup_printf (_ ("Appoint %s as Administrator?"), self->peer->view.name);
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      GTK_WINDOW (self), heading,
      _ ("Administrators can invite and remove nodes, and control managed nodes. You need the "
         "recovery key to undo this."),
      _ ("_Appoint"), ADW_RESPONSE_SUGGESTED);

  g_signal_connect_object (dialog, "response::confirm", G_CALLBACK (on_appoint_confirmed), self,
                           G_CONNECT_SWAPPED);
  gtk_window_present (GTK_WINDOW (dialog));
}

/* An ordinary member can be removed by any administrator, and appointed by the founder. */
static void
on_members_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfDBusNode1 *node = INF_DBUS_NODE1 (source);
  InfPeerWindow *self = user_data;
  g_autoptr (GVariant) reply = NULL;
  InfRole own_role = INF_ROLE_MEMBER, peer_role = INF_ROLE_MEMBER;

  if (!inf_dbus_node1_call_list_members_finish (node, &reply, result, NULL))
    return;
  g_autoptr (GPtrArray) members = inf_record_list_from_variant (&inf_member_view_type, reply, NULL);
  for (guint i = 0; members && i < members->len; i++)
    {
      const InfMemberView *member = members->pdata[i];
      if (g_str_equal (member->id, self->peer->view.id))
        peer_role = member->role;
      if (g_strcmp0 (member->id, inf_dbus_node1_get_peer_id (node)) == 0)
        own_role = member->role;
    }
  gtk_widget_set_visible (self->appoint,
                          own_role == INF_ROLE_FOUNDER && peer_role == INF_ROLE_MEMBER);
  gtk_widget_set_visible (self->remove,
                          own_role != INF_ROLE_MEMBER && peer_role == INF_ROLE_MEMBER);
}

static void
inf_peer_window_unrealize (GtkWidget *widget)
{
  g_cancellable_cancel (INF_PEER_WINDOW (widget)->cancellable);
  GTK_WIDGET_CLASS (inf_peer_window_parent_class)->unrealize (widget);
}

static void
inf_peer_window_finalize (GObject *object)
{
  InfPeerWindow *self = INF_PEER_WINDOW (object);

  g_clear_object (&self->parent);
  g_clear_object (&self->list);
  g_clear_object (&self->peer);
  g_clear_object (&self->cancellable);
  G_OBJECT_CLASS (inf_peer_window_parent_class)->finalize (object);
}

static void
inf_peer_window_class_init (InfPeerWindowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_peer_window_finalize;
  widget_class->unrealize = inf_peer_window_unrealize;
  inf_property_install_object (klass, "peer", INF_TYPE_PEER_ITEM, offsetof (InfPeerWindow, peer));
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-peer-window.ui");
  gtk_widget_class_bind_template_child (widget_class, InfPeerWindow, jobs);
  gtk_widget_class_bind_template_child (widget_class, InfPeerWindow, details);
  gtk_widget_class_bind_template_child (widget_class, InfPeerWindow, remove);
  gtk_widget_class_bind_template_child (widget_class, InfPeerWindow, appoint);
  gtk_widget_class_bind_template_child (widget_class, InfPeerWindow, error);
  gtk_widget_class_bind_template_callback (widget_class, on_send_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_browse_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_remove_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_appoint_clicked);
}

static void
inf_peer_window_init (InfPeerWindow *self)
{
  self->cancellable = g_cancellable_new ();
  gtk_widget_init_template (GTK_WIDGET (self));
}

/* @parent is a widget in a main window. The details close if the connection to infinityd does. */
void
inf_peer_window_show (GtkWidget *parent, InfPeerList *list, InfPeerItem *peer)
{
  InfService *service = inf_peer_list_get_service (list);
  InfDBusNode1 *node = inf_service_get_node (service);

  if (!node)
    return;
  InfPeerWindow *self = g_object_new (INF_TYPE_PEER_WINDOW, "transient-for",
                                      gtk_widget_get_root (parent), "peer", peer, NULL);
  self->parent = g_object_ref (parent);
  self->list = g_object_ref (list);
  g_object_bind_property (peer, "name", self, "title", G_BINDING_SYNC_CREATE);
  add_detail (self, _ ("Address"), "address", NULL);
  add_detail (self, _ ("Capacity"), "capacity", NULL);
  add_detail (self, _ ("Processor"), "processor", NULL);
  add_detail (self, _ ("Memory"), "memory-text", NULL);
  add_detail (self, _ ("GPUs"), "gpus-text", NULL);
  add_detail (self, _ ("Price"), "price-text", NULL);
  add_detail (self, _ ("System"), "system", NULL);
  add_detail (self, _ ("Infinity Version"), "version", NULL);
  add_detail (self, _ ("Round Trip"), "rtt-text", NULL);
  add_detail (self, _ ("Neighbors"), "neighbor-ids", format_neighbors);
  add_detail (self, _ ("Node ID"), "short-id", NULL);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (gtk_window_close), self,
                           G_CONNECT_SWAPPED);
  inf_dbus_host1_call_call_nodes (
      inf_service_get_host (service), peer->view.id,
      inf_record_to_variant (&inf_remote_request_type, &(InfRemoteRequest){ INF_REMOTE_JOBS }),
      self->cancellable, on_jobs_listed, g_object_ref (self));
  if (peer->is_remote)
    inf_dbus_node1_call_list_members (node, self->cancellable, on_members_listed, self);
  gtk_window_present (GTK_WINDOW (self));
}
