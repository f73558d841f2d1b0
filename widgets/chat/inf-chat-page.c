#include "widgets/chat/inf-chat-page.h"

#include "widgets/chat/inf-conversation-view.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-message-dialog.h"
#include "widgets/inf-property.h"
#include "widgets/inf-toast.h"

#include <glib/gi18n.h>

#define DEFAULT_ROOM "lobby"

/**
 * InfChatPage:
 *
 * Shows the list of rooms, or one room. The property "n-unread" counts the unread messages of all
 * rooms.
 */
struct _InfChatPage
{
  AdwBin parent_instance;

  InfConversationList *list;
  AdwToastOverlay *toasts;
  GtkStack *pages;
  AdwStatusPage *problem;
  GtkListBox *rooms;
  InfConversationView *view;
  gboolean shows_room;
  guint n_unread;
};

G_DEFINE_FINAL_TYPE (InfChatPage, inf_chat_page, ADW_TYPE_BIN)

static const char *
choose_page (InfChatPage *self)
{
  if (self->shows_room)
    return "room";
  if (g_list_model_get_n_items (G_LIST_MODEL (self->list)))
    return "rooms";
  if (inf_conversation_list_get_problem (self->list))
    return "problem";
  return inf_conversation_list_is_loaded (self->list) ? "empty" : "loading";
}

/* Updates the visible page. The room list is refreshed only while it is on screen. */
static void
update_chat_page (InfChatPage *self)
{
  const char *problem;

  if (!self->list)
    return;
  problem = inf_conversation_list_get_problem (self->list);
  if (problem)
    adw_status_page_set_description (self->problem, problem);
  gtk_stack_set_visible_child_name (self->pages, choose_page (self));
  inf_conversation_list_set_watched (self->list, !self->shows_room
                                                     && gtk_widget_get_mapped (GTK_WIDGET (self)));
  self->n_unread = inf_conversation_list_count_unread (self->list);
  g_object_notify (G_OBJECT (self), "n-unread");
}

static void
show_room_row (InfConversation *conversation, gpointer user_data)
{
  AdwActionRow *row = user_data;
  GtkLabel *unread = g_object_get_data (G_OBJECT (row), "unread");
  guint n_unread = inf_conversation_get_n_unread (conversation);
  guint n_people = inf_conversation_count_people (conversation);
  const char *server = inf_conversation_get_server (conversation);
  const char *problem = inf_conversation_get_problem (conversation);
  g_autofree char *count = g_strdup_printf ("%u", n_unread);
  g_autofree char *people
      = n_people ? g_strdup_printf (ngettext ("%u member", "%u members", n_people), n_people)
                 : g_strdup (_ ("No members"));
  /* Translators: subtitle of a chat room; the number of members, then the node that serves it */
  g_autofree char *subtitle
      = server ? g_strdup_printf (_ ("%s, on %s"), people, server) : g_steal_pointer (&people);

  adw_action_row_set_subtitle (row, problem ? problem : subtitle);
  gtk_label_set_text (unread, count);
  gtk_widget_set_visible (GTK_WIDGET (unread), n_unread > 0);
  g_free (count);
  /* Translators: the number of unread chat messages */
  count = g_strdup_printf (ngettext ("%u unread", "%u unread", n_unread), n_unread);
  gtk_accessible_update_property (GTK_ACCESSIBLE (unread), GTK_ACCESSIBLE_PROPERTY_LABEL, count,
                                  -1);
}

static GtkWidget *
make_row (gpointer item, gpointer user_data)
{
  GtkWidget *row = adw_action_row_new ();
  GtkWidget *unread = gtk_label_new (NULL);

  /* The room's name comes from another node and must not be parsed as markup. */
  adw_preferences_row_set_use_markup (ADW_PREFERENCES_ROW (row), FALSE);
  adw_preferences_row_set_title (ADW_PREFERENCES_ROW (row), inf_conversation_get_room (item));
  gtk_list_box_row_set_activatable (GTK_LIST_BOX_ROW (row), TRUE);
  gtk_widget_add_css_class (unread, "unread");
  gtk_widget_set_valign (unread, GTK_ALIGN_CENTER);
  adw_action_row_add_suffix (ADW_ACTION_ROW (row), unread);
  adw_action_row_add_suffix (ADW_ACTION_ROW (row),
                             gtk_image_new_from_icon_name ("go-next-symbolic"));
  g_object_set_data (G_OBJECT (row), "unread", unread);
  g_signal_connect_object (item, "changed", G_CALLBACK (show_room_row), row, 0);
  show_room_row (item, row);
  return row;
}

static void
show_conversation (InfChatPage *self, InfConversation *conversation)
{
  if (!inf_conversation_is_active (conversation))
    inf_conversation_list_enter (self->list, conversation);
  self->shows_room = TRUE;
  inf_conversation_view_set_conversation (self->view, self->list, conversation);
  update_chat_page (self);
  inf_conversation_view_focus_entry (self->view);
}

static void
on_row_activated (InfChatPage *self, GtkListBoxRow *row)
{
  g_autoptr (InfConversation) conversation
      = g_list_model_get_item (G_LIST_MODEL (self->list), (guint)gtk_list_box_row_get_index (row));

  show_conversation (self, conversation);
}

static void
on_room_closed (InfChatPage *self)
{
  InfConversation *conversation = inf_conversation_view_get_conversation (self->view);

  /* The user has seen why the chat session ended, so clear that error message. */
  if (!inf_conversation_is_active (conversation))
    inf_conversation_end (conversation, NULL);
  self->shows_room = FALSE;
  inf_conversation_view_set_conversation (self->view, NULL, NULL);
  update_chat_page (self);
}

static void
open_room (InfChatPage *self, const char *name)
{
  InfConversation *conversation = inf_conversation_list_open (self->list, name);

  if (conversation)
    show_conversation (self, conversation);
}

static void
on_open_first (InfChatPage *self)
{
  open_room (self, DEFAULT_ROOM);
}

static void
on_name_response (AdwMessageDialog *dialog, const char *response, gpointer user_data)
{
  GtkWidget *entry = adw_message_dialog_get_extra_child (dialog);
  g_autofree char *name = g_strdup (gtk_editable_get_text (GTK_EDITABLE (entry)));

  if (g_str_equal (response, "confirm") && *g_strstrip (name))
    open_room (user_data, name);
}

static void
on_name_typed (GtkEditable *entry, gpointer dialog)
{
  g_autofree char *name = g_strdup (gtk_editable_get_text (entry));

  adw_message_dialog_set_response_enabled (dialog, "confirm", *g_strstrip (name) != '\0');
}

static void
on_open_another (InfChatPage *self)
{
  GtkWindow *window = GTK_WINDOW (gtk_widget_get_root (GTK_WIDGET (self)));
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      window, _ ("New Room"), _ ("Anyone in this grid can join the room."), _ ("C_reate"),
      ADW_RESPONSE_SUGGESTED);
  GtkWidget *entry = gtk_entry_new ();

  gtk_entry_set_activates_default (GTK_ENTRY (entry), TRUE);
  gtk_accessible_update_property (GTK_ACCESSIBLE (entry), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Room Name"), -1);
  adw_message_dialog_set_extra_child (dialog, entry);
  adw_message_dialog_set_response_enabled (dialog, "confirm", FALSE);
  g_signal_connect_object (entry, "changed", G_CALLBACK (on_name_typed), dialog, 0);
  g_signal_connect_object (dialog, "response", G_CALLBACK (on_name_response), self, 0);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_display_name_response (AdwMessageDialog *dialog, const char *response, gpointer user_data)
{
  GtkEditable *entry = GTK_EDITABLE (adw_message_dialog_get_extra_child (dialog));

  if (g_str_equal (response, "confirm"))
    inf_conversation_list_set_display_name (INF_CHAT_PAGE (user_data)->list,
                                            gtk_editable_get_text (entry));
}

static void
on_display_name_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfChatPage) self = user_data;
  g_autofree char *name = inf_conversation_list_get_display_name_finish (result);
  GtkRoot *window = gtk_widget_get_root (GTK_WIDGET (self));

  if (!name || !window)
    return;
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      GTK_WINDOW (window), _ ("Display Name"),
      _ ("Other members see this name next to the name of your node."), _ ("_Save"),
      ADW_RESPONSE_SUGGESTED);
  GtkWidget *entry = gtk_entry_new ();
  gtk_editable_set_text (GTK_EDITABLE (entry), name);
  gtk_entry_set_activates_default (GTK_ENTRY (entry), TRUE);
  gtk_accessible_update_property (GTK_ACCESSIBLE (entry), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Display Name"), -1);
  adw_message_dialog_set_extra_child (dialog, entry);
  g_signal_connect_object (dialog, "response", G_CALLBACK (on_display_name_response), self, 0);
  gtk_window_present (GTK_WINDOW (dialog));
  gtk_widget_grab_focus (entry);
}

static void
do_set_name (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfChatPage *self = INF_CHAT_PAGE (widget);

  inf_conversation_list_get_display_name_async (self->list, on_display_name_read,
                                                g_object_ref (self));
}

static void
on_failed (InfConversationList *list, const char *message, gpointer user_data)
{
  g_autofree char *escaped = g_markup_escape_text (message, -1);

  inf_toast_show (INF_CHAT_PAGE (user_data)->toasts, adw_toast_new (escaped));
}

static void
inf_chat_page_map (GtkWidget *widget)
{
  GTK_WIDGET_CLASS (inf_chat_page_parent_class)->map (widget);
  update_chat_page (INF_CHAT_PAGE (widget));
}

static void
inf_chat_page_unmap (GtkWidget *widget)
{
  GTK_WIDGET_CLASS (inf_chat_page_parent_class)->unmap (widget);
  update_chat_page (INF_CHAT_PAGE (widget));
}

static void
inf_chat_page_dispose (GObject *object)
{
  InfChatPage *self = INF_CHAT_PAGE (object);

  if (self->list)
    {
      g_signal_handlers_disconnect_by_data (self->list, self);
      inf_conversation_list_set_watched (self->list, FALSE);
    }
  g_clear_object (&self->list);
  G_OBJECT_CLASS (inf_chat_page_parent_class)->dispose (object);
}

static void
inf_chat_page_class_init (InfChatPageClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  object_class->dispose = inf_chat_page_dispose;
  widget_class->map = inf_chat_page_map;
  widget_class->unmap = inf_chat_page_unmap;
  inf_property_install (
      klass, g_param_spec_uint ("n-unread", NULL, NULL, 0, G_MAXUINT, 0, G_PARAM_READABLE),
      offsetof (InfChatPage, n_unread), NULL);
  g_type_ensure (INF_TYPE_CONVERSATION_VIEW);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-chat-page.ui");
  gtk_widget_class_bind_template_child (widget_class, InfChatPage, toasts);
  gtk_widget_class_bind_template_child (widget_class, InfChatPage, pages);
  gtk_widget_class_bind_template_child (widget_class, InfChatPage, problem);
  gtk_widget_class_bind_template_child (widget_class, InfChatPage, rooms);
  gtk_widget_class_bind_template_child (widget_class, InfChatPage, view);
  gtk_widget_class_bind_template_callback (widget_class, on_row_activated);
  gtk_widget_class_bind_template_callback (widget_class, on_room_closed);
  gtk_widget_class_bind_template_callback (widget_class, on_open_first);
  gtk_widget_class_bind_template_callback (widget_class, on_open_another);
  gtk_widget_class_install_action (widget_class, "chat.set-name", NULL, do_set_name);
}

static void
inf_chat_page_init (InfChatPage *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->pages));
}

/* Sets the room list. Call this only once. */
void
inf_chat_page_set_list (InfChatPage *self, InfConversationList *list)
{
  g_return_if_fail (!self->list);

  self->list = g_object_ref (list);
  g_signal_connect_swapped (list, "changed", G_CALLBACK (update_chat_page), self);
  g_signal_connect_swapped (list, "items-changed", G_CALLBACK (update_chat_page), self);
  g_signal_connect (list, "failed", G_CALLBACK (on_failed), self);
  gtk_list_box_bind_model (self->rooms, G_LIST_MODEL (list), make_row, NULL, NULL);
  update_chat_page (self);
}

/* Enters and shows @room, if it is in the list. */
void
inf_chat_page_show_room (InfChatPage *self, const char *room)
{
  InfConversation *conversation = inf_conversation_list_find (self->list, room);

  if (conversation)
    show_conversation (self, conversation);
}
