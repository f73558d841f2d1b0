#pragma once

#include "common/inf-rate-limiter.h"

/**
 * InfChatRateLimit:
 *
 * Allows normal typing speed and an occasional pasted page. Initialize it with zeros.
 */
typedef struct
{
  InfRateLimiter messages;
  InfRateLimiter bytes;
} InfChatRateLimit;

gboolean inf_chat_rate_limit_take (InfChatRateLimit *rate_limit, gsize size_bytes, gint64 now_us);
