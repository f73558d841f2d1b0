#include "grid/chat/inf-chat-rate-limit.h"

#include "grid/chat/inf-chat-frame.h"

static const InfRate message_rate = { .per_s = 5, .burst = 20 };
static const InfRate byte_rate
    = { .per_s = INF_CHAT_MAX_TEXT_BYTES / 4, .burst = 4 * INF_CHAT_MAX_TEXT_BYTES };

/**
 * inf_chat_rate_limit_take:
 *
 * Returns whether a message with @size_bytes of text is within the limit, and if so counts the
 * message against the limit. @now_us is the monotonic time.
 */
gboolean
inf_chat_rate_limit_take (InfChatRateLimit *rate_limit, gsize size_bytes, gint64 now_us)
{
  return inf_rate_limiter_allows (rate_limit->bytes, byte_rate, size_bytes, now_us)
         && inf_rate_limiter_take (&rate_limit->messages, message_rate, 1, now_us)
         && inf_rate_limiter_take (&rate_limit->bytes, byte_rate, size_bytes, now_us);
}
