#pragma once

#include <glib.h>

/**
 * InfChatPace:
 * @messages: how many messages may come now
 * @bytes: how many bytes of text
 * @filled_us: when the two were counted
 *
 * How fast somebody may talk: a person's pace, with room for a pasted page.
 */
typedef struct
{
  double messages;
  double bytes;
  gint64 filled_us;
} InfChatPace;

void inf_chat_pace_init (InfChatPace *pace, gint64 now_us);
gboolean inf_chat_pace_take (InfChatPace *pace, gsize size_bytes, gint64 now_us);
