#pragma once

#include "grid/internet/inf-http-framing.h"

/**
 * InfRelayBudget:
 *
 * What several relays may pass on together: so much in a second, and so much in all. May be used
 * from several threads.
 */
typedef struct _InfRelayBudget InfRelayBudget;

InfRelayBudget *inf_relay_budget_new (guint64 rate_bytes_s, guint64 volume_bytes);
void inf_relay_budget_free (InfRelayBudget *budget);
gboolean inf_relay_budget_is_used_up (InfRelayBudget *budget);
gint64 inf_relay_budget_take (InfRelayBudget *budget, gsize size_bytes, gint64 now_us);

/**
 * InfRelay:
 * @client_fd: a connected, non-blocking socket
 * @server_fd: another
 * @stop_fd: readable when it is to end
 * @crowd_fd: readable while others wait for a place
 * @budget: what may pass
 * @to_server: what the server gets first; afterwards, what the client has sent behind its request
 * @to_client: what the client gets first, which doesn't count
 *
 * The two ends between which bytes are passed on. All of it is the caller's.
 */
typedef struct
{
  int client_fd;
  int server_fd;
  int stop_fd;
  int crowd_fd;
  InfRelayBudget *budget;
  GString *to_server;
  GString *to_client;
} InfRelay;

/**
 * InfRelayEnd:
 * @INF_RELAY_BROKEN: the client has not got all that the server wanted to send
 * @INF_RELAY_OVER: it has, and the connections are of no more use
 * @INF_RELAY_REUSABLE: it has, and both connections can carry another request
 */
typedef enum
{
  INF_RELAY_BROKEN,
  INF_RELAY_OVER,
  INF_RELAY_REUSABLE,
} InfRelayEnd;

gboolean inf_relay_charge (const InfRelay *relay, gsize size_bytes);
InfRelayEnd inf_relay_run (const InfRelay *relay, InfHttpFramingKind answer_kind);
gboolean inf_relay_await_request (const InfRelay *relay);
