#include "grid/chat/inf-chat-rate-limit.h"

#include "grid/chat/inf-chat-frame.h"

/* The burst size and the sustained rate. */
#define BURST_MESSAGES 20
#define MESSAGES_PER_S 5
#define BURST_BYTES (4 * INF_CHAT_MAX_TEXT_BYTES)
#define BYTES_PER_S (INF_CHAT_MAX_TEXT_BYTES / 4)

void
inf_chat_rate_limit_init (InfChatRateLimit *rate_limit, gint64 now_us)
{
  *rate_limit = (InfChatRateLimit){ BURST_MESSAGES, BURST_BYTES, now_us };
}

/**
 * inf_chat_rate_limit_take:
 *
 * Returns whether a message with @size_bytes of text is within the limit, and if so counts the
 * message against the limit. @now_us is the monotonic time.
 */
gboolean
inf_chat_rate_limit_take (InfChatRateLimit *rate_limit, gsize size_bytes, gint64 now_us)
{
  double passed_s = MAX (now_us - rate_limit->filled_us, 0) / (double)G_USEC_PER_SEC;

  rate_limit->filled_us = now_us;
  rate_limit->messages = MIN (rate_limit->messages + passed_s * MESSAGES_PER_S, BURST_MESSAGES);
  rate_limit->bytes = MIN (rate_limit->bytes + passed_s * BYTES_PER_S, BURST_BYTES);
  if (rate_limit->messages < 1 || rate_limit->bytes < size_bytes)
    return FALSE;
  rate_limit->messages -= 1;
  rate_limit->bytes -= size_bytes;
  return TRUE;
}
