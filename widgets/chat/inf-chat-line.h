#pragma once

#include "views/inf-chat-view.h"

#include <glib-object.h>

/**
 * InfChatMark:
 * @INF_CHAT_WAITING: sent, but not yet accepted by the room
 * @INF_CHAT_ACCEPTED: stored, but only on this node
 * @INF_CHAT_DELIVERED: another node has the message
 * @INF_CHAT_UNMARKED: the state is not known, as in search results
 */
typedef enum
{
  INF_CHAT_WAITING,
  INF_CHAT_ACCEPTED,
  INF_CHAT_DELIVERED,
  INF_CHAT_UNMARKED,
} InfChatMark;

/**
 * InfChatLineInfo:
 * @kind: the Chat1 event kind "message" or "direct-message", or "status" for a status line
 * @author_id: the author's peer id; "" for a status line
 * @author: the author's label, see inf_chat_label_new(); "" if unknown
 * @display_name: the part of @author that the author chose, or ""
 * @target: the recipient of a direct message from this node
 * @text: the message, sanitized for display
 * @number: identifies the message among those of its author; 0 if it has none
 * @mark: the delivery state of this node's own message
 */
typedef struct
{
  char *kind;
  char *author_id;
  char *author;
  char *display_name;
  char *target;
  char *text;
  gboolean is_own;
  guint64 number;
  gint64 time_unix_us;
  InfChatMark mark;
} InfChatLineInfo;

#define INF_TYPE_CHAT_LINE (inf_chat_line_get_type ())

G_DECLARE_FINAL_TYPE (InfChatLine, inf_chat_line, INF, CHAT_LINE, GObject)

InfChatLine *inf_chat_line_new (const InfChatEventView *event);
InfChatLine *inf_chat_line_new_status (const char *text);

const InfChatLineInfo *inf_chat_line_get_info (InfChatLine *self);

void inf_chat_line_set_mark (InfChatLine *self, InfChatMark mark);
