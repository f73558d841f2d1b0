#pragma once

#include "grid/internet/inf-http-framing.h"

/**
 * InfRelayBudget:
 *
 * A rate limit and a total traffic limit that several relays share. Thread-safe.
 */
typedef struct _InfRelayBudget InfRelayBudget;

InfRelayBudget *inf_relay_budget_new (guint64 rate_bytes_s, guint64 volume_bytes);
void inf_relay_budget_free (InfRelayBudget *budget);
gboolean inf_relay_budget_is_used_up (InfRelayBudget *budget);
gint64 inf_relay_budget_take (InfRelayBudget *budget, gsize size_bytes, gint64 now_us);

/**
 * InfRelay:
 * @client_fd: a connected, non-blocking socket
 * @server_fd: a connected, non-blocking socket
 * @stop_fd: readable when the relay must stop
 * @overload_fd: readable while new connections must wait because the connection limit is reached
 * @to_server: data to send to the server first; afterwards, any data that followed the request
 * @to_client: data to send to the client first, which does not count toward @budget
 *
 * The two connections between which the proxy relays data. The caller owns all fields.
 */
typedef struct
{
  int client_fd;
  int server_fd;
  int stop_fd;
  int overload_fd;
  InfRelayBudget *budget;
  GString *to_server;
  GString *to_client;
} InfRelay;

/**
 * InfRelayEnd:
 * @INF_RELAY_BROKEN: the response was not delivered completely
 * @INF_RELAY_OVER: the response was delivered, and the connections must be closed
 * @INF_RELAY_REUSABLE: the response was delivered, and both connections can carry another request
 */
typedef enum
{
  INF_RELAY_BROKEN,
  INF_RELAY_OVER,
  INF_RELAY_REUSABLE,
} InfRelayEnd;

gboolean inf_relay_charge (const InfRelay *relay, gsize size_bytes);
InfRelayEnd inf_relay_run (const InfRelay *relay, InfHttpFramingKind response_kind);
gboolean inf_relay_await_request (const InfRelay *relay);
