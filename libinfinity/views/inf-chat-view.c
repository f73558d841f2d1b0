#include "libinfinity/views/inf-chat-view.h"

#include <string.h>

const char *const inf_chat_event_names[]
    = { "message", "direct-message", "entered", "transport", "present", "left",
        "typing",  "notice",         "refused", "lost",      "closed",  NULL };

static const InfField chat_event_fields[] = {
  { "event", INF_ENUM (InfChatEventView, kind, inf_chat_event_names), .flags = INF_FIELD_REQUIRED,
    .help = "See Chat1" },
  { "id", INF_STRING (InfChatEventView, id), INF_PRESENCE (InfChatEventView, has_person),
    .help = "The peer id of the author or member" },
  { "own", INF_BOOLEAN (InfChatEventView, is_own), INF_PRESENCE (InfChatEventView, has_person),
    .help = "Whether that is this node" },
  { "name", INF_STRING (InfChatEventView, name), .flags = INF_FIELD_OPTIONAL,
    .help = "Its name; missing in a direct message from this node" },
  { "display-name", INF_STRING (InfChatEventView, display_name), .flags = INF_FIELD_OPTIONAL,
    .help = "The name that its owner chose; show it only together with name" },
  { "text", INF_STRING (InfChatEventView, text), INF_PRESENCE (InfChatEventView, has_text),
    .help = "The message, or the reason for the event" },
  { "time-unix", INF_INT64 (InfChatEventView, time_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .flags = INF_FIELD_OPTIONAL, .help = "When the message was accepted" },
  { "number", INF_UINT64 (InfChatEventView, number), .flags = INF_FIELD_OPTIONAL,
    .help = "Identifies the message among those of its author" },
  { "history", INF_BOOLEAN (InfChatEventView, is_history),
    INF_PRESENCE (InfChatEventView, has_history),
    .help = "Whether the message is older than this session" },
  { "target", INF_STRING (InfChatEventView, target), .flags = INF_FIELD_OPTIONAL,
    .help = "The recipient of a direct message from this node" },
  { "transport", INF_STRING (InfChatEventView, transport), .flags = INF_FIELD_OPTIONAL,
    .help = "link or mpi" },
  { "reason", INF_STRING (InfChatEventView, reason), .flags = INF_FIELD_OPTIONAL,
    .help = "Why the message was refused" },
  { "room", INF_STRING (InfChatEventView, room), INF_PRESENCE (InfChatEventView, has_room),
    .help = "The room that was entered" },
  { "server", INF_STRING (InfChatEventView, server), INF_PRESENCE (InfChatEventView, has_room),
    .help = "The node that serves it" },
  { "serving", INF_BOOLEAN (InfChatEventView, is_serving),
    INF_PRESENCE (InfChatEventView, has_room), .help = "Whether that is this node" },
};
const InfRecordType inf_chat_event_view_type
    = { "chat event", INF_FIELDS (InfChatEventView, chat_event_fields), INF_RECORD_DICTIONARY };

static const InfField chat_member_fields[] = {
  { "room", INF_STRING (InfChatMemberView, room), .help = "The room's name" },
  { "server", INF_STRING (InfChatMemberView, server), .help = "The node that serves it" },
  { "member", INF_STRING (InfChatMemberView, member),
    .help = "The member's name; empty for a room without members" },
  { "transport", INF_STRING (InfChatMemberView, transport), .help = "link, mpi or empty" },
  { "since-unix", INF_INT64 (InfChatMemberView, since_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When the member entered" },
};
const InfRecordType inf_chat_member_view_type
    = { "room member", INF_FIELDS (InfChatMemberView, chat_member_fields), INF_RECORD_DICTIONARY };

/**
 * inf_chat_label_new:
 * @display_name: may be empty
 *
 * Returns: (transfer full): "Ada Lovelace (oak)", or only the node's name. A node name that could
 *   pass for such a label is quoted.
 */
char *
inf_chat_label_new (const char *display_name, const char *node_name)
{
  const char *quote = strpbrk (node_name, "()") ? "\"" : "";

  return *display_name ? g_strdup_printf ("%s (%s%s%s)", display_name, quote, node_name, quote)
                       : g_strconcat (quote, node_name, quote, NULL);
}
