#include "grid/chat/inf-chat-pace.h"

#include "grid/chat/inf-chat-frame.h"

/* So much at once, and then so much a second */
#define BURST_MESSAGES 20
#define MESSAGES_PER_S 5
#define BURST_BYTES (4 * INF_CHAT_MAX_TEXT_BYTES)
#define BYTES_PER_S (INF_CHAT_MAX_TEXT_BYTES / 4)

void
inf_chat_pace_init (InfChatPace *pace, gint64 now_us)
{
  *pace = (InfChatPace){ BURST_MESSAGES, BURST_BYTES, now_us };
}

/**
 * inf_chat_pace_take:
 * @pace: somebody's
 * @size_bytes: of the text that has come from there
 * @now_us: the monotonic time
 *
 * Returns: whether it came slowly enough; it counts only then
 */
gboolean
inf_chat_pace_take (InfChatPace *pace, gsize size_bytes, gint64 now_us)
{
  double passed_s = MAX (now_us - pace->filled_us, 0) / (double)G_USEC_PER_SEC;

  pace->filled_us = now_us;
  pace->messages = MIN (pace->messages + passed_s * MESSAGES_PER_S, BURST_MESSAGES);
  pace->bytes = MIN (pace->bytes + passed_s * BYTES_PER_S, BURST_BYTES);
  if (pace->messages < 1 || pace->bytes < size_bytes)
    return FALSE;
  pace->messages -= 1;
  pace->bytes -= size_bytes;
  return TRUE;
}
