#pragma once

#include "grid/runtime/internet/inf-http-framing.h"

/**
 * InfForwarderBudget:
 *
 * A rate limit and a total traffic limit that several forwarders share. Thread-safe.
 */
typedef struct _InfForwarderBudget InfForwarderBudget;

InfForwarderBudget *inf_forwarder_budget_new (guint64 rate_bytes_s, guint64 volume_bytes);
void inf_forwarder_budget_free (InfForwarderBudget *budget);
gboolean inf_forwarder_budget_is_used_up (InfForwarderBudget *budget);
gint64 inf_forwarder_budget_take (InfForwarderBudget *budget, gsize size_bytes, gint64 now_us);

/**
 * InfForwarder:
 * @client_fd: a connected, non-blocking socket
 * @server_fd: a connected, non-blocking socket
 * @stop_fd: readable when the forwarder must stop
 * @overload_fd: readable while new connections must wait because the connection limit is reached
 * @to_server: data to send to the server first; afterwards, any data that followed the request
 * @to_client: data to send to the client first, which does not count toward @budget
 *
 * The two connections between which the proxy forwards data. The caller owns all fields.
 */
typedef struct
{
  int client_fd;
  int server_fd;
  int stop_fd;
  int overload_fd;
  InfForwarderBudget *budget;
  GString *to_server;
  GString *to_client;
} InfForwarder;

/**
 * InfForwarderEnd:
 * @INF_FORWARDER_BROKEN: the response was not delivered completely
 * @INF_FORWARDER_OVER: the response was delivered, and the connections must be closed
 * @INF_FORWARDER_REUSABLE: the response was delivered, and both connections can carry another
 * request
 */
typedef enum
{
  INF_FORWARDER_BROKEN,
  INF_FORWARDER_OVER,
  INF_FORWARDER_REUSABLE,
} InfForwarderEnd;

gboolean inf_forwarder_charge (const InfForwarder *forwarder, gsize size_bytes);
InfForwarderEnd inf_forwarder_run (const InfForwarder *forwarder, InfHttpFramingKind response_kind);
gboolean inf_forwarder_await_request (const InfForwarder *forwarder);
