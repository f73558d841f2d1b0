#include "widgets/chat/inf-chat-notifications.h"

#include "widgets/chat/inf-chat-format.h"
#include "widgets/inf-notification.h"

#include <glib/gi18n.h>

/**
 * InfChatNotifications:
 *
 * Shows a desktop notification for the latest unread message of each room, and withdraws it when
 * the room is read. Clicking it opens the room with the action "win.show-room".
 */
struct _InfChatNotifications
{
  GObject parent_instance;

  InfApplication *application; /* not owned; it owns this object */
  InfConversationList *list;
  GHashTable *notified; /* set of the rooms that have a notification showing */
};

G_DEFINE_FINAL_TYPE (InfChatNotifications, inf_chat_notifications, G_TYPE_OBJECT)

static char *
make_notification_id (const char *room)
{
  return g_strconcat ("chat-", room, NULL);
}

static void
on_unread_message (InfConversationList *list, InfConversation *conversation, InfChatLine *line,
                   gpointer user_data)
{
  InfChatNotifications *self = user_data;
  const InfChatLineInfo *info = inf_chat_line_get_info (line);
  const char *room = inf_conversation_get_room (conversation);
  GSettings *settings = inf_application_get_settings (self->application);
  /* Translators: title of a chat notification; the author's name, then the room's name */
  g_autofree char *title = g_strdup_printf (_ ("%s in %s"), info->author, room);
  g_autofree char *id = make_notification_id (room);
  g_autofree char *excerpt = inf_chat_format_excerpt (info->text);
  g_autoptr (GNotification) notification = g_notification_new (title);

  if (!g_settings_get_boolean (settings, "notify-chat"))
    return;
  g_notification_set_body (notification, excerpt ? excerpt : info->text);
  g_notification_set_default_action_and_target (notification, "app.show-room", "s", room);
  inf_notification_send (G_APPLICATION (self->application), id, notification);
  g_hash_table_add (self->notified, g_strdup (room));
}

/* Withdraws the notifications of rooms that have no unread messages. */
static void
withdraw_read (InfChatNotifications *self)
{
  GHashTableIter iter;
  gpointer room;

  g_hash_table_iter_init (&iter, self->notified);
  while (g_hash_table_iter_next (&iter, &room, NULL))
    {
      InfConversation *conversation = inf_conversation_list_find (self->list, room);
      g_autofree char *id = make_notification_id (room);
      if (conversation && inf_conversation_get_n_unread (conversation))
        continue;
      inf_notification_withdraw (G_APPLICATION (self->application), id);
      g_hash_table_iter_remove (&iter);
    }
}

static void
do_show_room (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  GtkWindow *window = inf_application_present (user_data);

  gtk_widget_activate_action_variant (GTK_WIDGET (window), "win.show-room", parameter);
}

static void
inf_chat_notifications_finalize (GObject *object)
{
  InfChatNotifications *self = INF_CHAT_NOTIFICATIONS (object);

  g_signal_handlers_disconnect_by_data (self->list, self);
  g_object_unref (self->list);
  g_hash_table_unref (self->notified);
  G_OBJECT_CLASS (inf_chat_notifications_parent_class)->finalize (object);
}

static void
inf_chat_notifications_class_init (InfChatNotificationsClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_chat_notifications_finalize;
}

static void
inf_chat_notifications_init (InfChatNotifications *self)
{
  self->notified = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
}

/**
 * inf_chat_notifications_new:
 * @application: must outlive the result and have the setting "notify-chat"
 *
 * Returns: (transfer full): an object that sends notifications until it is freed
 */
InfChatNotifications *
inf_chat_notifications_new (InfApplication *application, InfConversationList *list)
{
  static const GActionEntry entries[] = { { "show-room", do_show_room, "s" } };
  InfChatNotifications *self = g_object_new (INF_TYPE_CHAT_NOTIFICATIONS, NULL);

  self->application = application;
  self->list = g_object_ref (list);
  g_action_map_add_action_entries (G_ACTION_MAP (application), entries, G_N_ELEMENTS (entries),
                                   application);
  g_signal_connect (list, "unread-message", G_CALLBACK (on_unread_message), self);
  g_signal_connect_swapped (list, "changed", G_CALLBACK (withdraw_read), self);
  return self;
}
