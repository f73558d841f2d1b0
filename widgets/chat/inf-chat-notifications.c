#include "widgets/chat/inf-chat-notifications.h"

#include "widgets/chat/inf-chat-format.h"
#include "widgets/inf-notification.h"

#include <glib/gi18n.h>

/* The list's set of the rooms that have a notification showing. */
#define NOTIFIED_KEY "inf-notified-rooms"

static char *
make_notification_id (const char *room)
{
  return g_strconcat ("chat-", room, NULL);
}

static void
on_unread_message (InfConversationList *list, InfConversation *conversation, InfChatLine *line,
                   gpointer application)
{
  const InfChatLineInfo *info = inf_chat_line_get_info (line);
  const char *room = inf_conversation_get_room (conversation);
  GSettings *settings = inf_application_get_settings (application);
  /* Translators: title of a chat notification; the author's name, then the room's name */
  g_autofree char *title = g_strdup_printf (_ ("%s in %s"), info->author, room);
  g_autofree char *id = make_notification_id (room);
  g_autofree char *excerpt = inf_chat_format_excerpt (info->text);
  g_autoptr (GNotification) notification = g_notification_new (title);

  if (!g_settings_get_boolean (settings, "notify-chat"))
    return;
  g_notification_set_body (notification, excerpt ? excerpt : info->text);
  g_notification_set_default_action_and_target (notification, "app.show-room", "s", room);
  inf_notification_send (application, id, notification);
  g_hash_table_add (g_object_get_data (G_OBJECT (list), NOTIFIED_KEY), g_strdup (room));
}

/* Withdraws the notifications of rooms that have no unread messages. */
static void
withdraw_read (InfConversationList *list, gpointer application)
{
  GHashTableIter iter;
  gpointer room;

  g_hash_table_iter_init (&iter, g_object_get_data (G_OBJECT (list), NOTIFIED_KEY));
  while (g_hash_table_iter_next (&iter, &room, NULL))
    {
      InfConversation *conversation = inf_conversation_list_find (list, room);
      g_autofree char *id = make_notification_id (room);
      if (conversation && inf_conversation_get_n_unread (conversation))
        continue;
      inf_notification_withdraw (application, id);
      g_hash_table_iter_remove (&iter);
    }
}

static void
do_show_room (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  GtkWindow *window = inf_application_present (user_data);

  gtk_widget_activate_action_variant (GTK_WIDGET (window), "win.show-room", parameter);
}

/* Shows a desktop notification for the latest unread message of each room, and withdraws it when
 * the room is read. Clicking it opens the room. @application must have the setting "notify-chat".
 */
void
inf_chat_notifications_start (InfApplication *application, InfConversationList *list)
{
  static const GActionEntry entries[] = { { "show-room", do_show_room, "s" } };

  g_object_set_data_full (G_OBJECT (list), NOTIFIED_KEY,
                          g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
                          (GDestroyNotify)g_hash_table_unref);
  g_action_map_add_action_entries (G_ACTION_MAP (application), entries, G_N_ELEMENTS (entries),
                                   application);
  g_signal_connect_object (list, "unread-message", G_CALLBACK (on_unread_message), application, 0);
  g_signal_connect_object (list, "changed", G_CALLBACK (withdraw_read), application, 0);
}
