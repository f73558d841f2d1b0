#pragma once

#include "discovery/gossip/message/inf-address.h"

#include <glib.h>

/**
 * InfSourceLimiter:
 *
 * Rate-limits datagrams by source before they are decrypted. It does no I/O, and its size is fixed
 * however many addresses an attacker spoofs.
 */
typedef struct _InfSourceLimiter InfSourceLimiter;

InfSourceLimiter *inf_source_limiter_new (guint64 seed);
void inf_source_limiter_free (InfSourceLimiter *limiter);

gboolean inf_source_limiter_admit (InfSourceLimiter *limiter, const InfAddress *from,
                                   gint64 now_us);
void inf_source_limiter_trust (InfSourceLimiter *limiter, const InfAddress *from, gint64 now_us);
void inf_source_limiter_penalize (InfSourceLimiter *limiter, const InfAddress *from, gint64 now_us);
