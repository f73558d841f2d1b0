#pragma once

#include "discovery/link/mux/inf-link-mux.h"
#include "discovery/link/session/inf-link-budget.h"

#include <glib.h>

#define INF_LINK_CALL_MAX_BYTES (4 * 1024 * 1024)

/**
 * InfLinkEnd:
 * @kind: whether this is part of a call (#InfLinkExchange) or a channel (#InfLinkPort)
 * @stream: the multiplexer's stream; %NULL before it opens and after it closes
 * @is_scheduled: whether this end is in the session's send queue
 * @charge: refunded when the call or channel is freed
 *
 * The local end of a stream. Only the session's event loop uses it.
 */
typedef struct
{
  InfLinkStreamKind kind;
  InfLinkStream *stream;
  gboolean is_scheduled;
  InfLinkCharge charge;
} InfLinkEnd;

typedef struct _InfLinkExchange InfLinkExchange;

/**
 * InfLinkExchangeFunc:
 * @reply: (nullable): the peer's reply, or %NULL on failure
 * @error: (nullable): the error, or %NULL on success
 *
 * Reports the result of a call. It is called exactly once, in the main context.
 */
typedef void (*InfLinkExchangeFunc) (InfLinkExchange *exchange, GBytes *reply, const GError *error,
                                     gpointer user_data);

/**
 * InfLinkExchange:
 * @out: the request or reply to send
 * @n_out_sent: the number of bytes of @out that have been sent
 * @in: the part of the reply or request that has been received
 * @is_done: whether the call has ended and the session no longer tracks it
 *
 * One end of a remote call. The node that makes the call uses @finished and @user_data. The node
 * that handles it uses @handler_data, and only in the main context.
 */
struct _InfLinkExchange
{
  InfLinkEnd end;
  gatomicrefcount ref_count;
  gboolean is_own;
  char *method;
  GBytes *out;
  gsize n_out_sent;
  GByteArray *in;
  gboolean is_done;
  gboolean is_waiting;
  InfLinkExchangeFunc finished;
  gpointer user_data;
  gpointer handler_data;
};

InfLinkExchange *inf_link_exchange_new (const char *method, GBytes *request,
                                        InfLinkExchangeFunc finished, gpointer user_data);
InfLinkExchange *inf_link_exchange_new_incoming (const char *method);
InfLinkExchange *inf_link_exchange_ref (InfLinkExchange *exchange);
void inf_link_exchange_unref (InfLinkExchange *exchange);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLinkExchange, inf_link_exchange_unref)
