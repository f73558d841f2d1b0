#pragma once

#include <glib.h>

/**
 * InfChatRateLimit:
 * @messages: the number of messages allowed now
 * @bytes: the bytes of text allowed now
 * @filled_us: the monotonic time of the last refill
 *
 * A token bucket that allows normal typing speed and an occasional pasted page.
 */
typedef struct
{
  double messages;
  double bytes;
  gint64 filled_us;
} InfChatRateLimit;

void inf_chat_rate_limit_init (InfChatRateLimit *rate_limit, gint64 now_us);
gboolean inf_chat_rate_limit_take (InfChatRateLimit *rate_limit, gsize size_bytes, gint64 now_us);
