#pragma once

#include "libinfinity/views/inf-chat-view.h"

#include <glib-object.h>

/**
 * InfChatLineInfo:
 * @kind: the Chat1 event kind "message" or "direct-message", or "status" for a status line
 * @author_id: the author's peer id; "" for a status line
 * @author: the author's label, see inf_chat_label_new(); "" if unknown
 * @display_name: the part of @author that the author chose, or ""
 * @target: the recipient of a direct message from this node
 * @text: the message, sanitized for display
 * @is_pending: this node's message is not confirmed yet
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
  gint64 time_unix_us;
  gboolean is_pending;
} InfChatLineInfo;

#define INF_TYPE_CHAT_LINE (inf_chat_line_get_type ())

G_DECLARE_FINAL_TYPE (InfChatLine, inf_chat_line, INF, CHAT_LINE, GObject)

InfChatLine *inf_chat_line_new (const InfChatEventView *event);
InfChatLine *inf_chat_line_new_pending (const char *text);
InfChatLine *inf_chat_line_new_status (const char *text);

const InfChatLineInfo *inf_chat_line_get_info (InfChatLine *self);
