#pragma once

#include "discovery/link/inf-links.h"
#include "discovery/link/session/inf-link-route.h"

/**
 * InfLinkTarget:
 * @address: "host:port", unless @route is relayed
 *
 * One place at which a peer may be reachable.
 */
typedef struct
{
  InfPeerId peer_id;
  InfLinkRoute route;
  const char *address;
} InfLinkTarget;

/**
 * InfLinkTransport:
 * @connect: takes @task, and completes it with the descriptor of a connected stream socket. Nothing
 *   is known yet about who is at its other end.
 * @describe: names the target in error messages
 * @delay_ms: the head start of the previous target
 * @timeout_ms: the time allowed for @connect
 *
 * A way to get the byte stream on which SSH runs.
 */
typedef struct
{
  void (*connect) (InfLinks *links, const InfLinkTarget *target, GTask *task);
  char *(*describe) (InfLinks *links, const InfLinkTarget *target);
  guint delay_ms;
  guint timeout_ms;
} InfLinkTransport;

extern const InfLinkTransport inf_link_tcp_transport;
extern const InfLinkTransport inf_link_relay_transport;

GSocketAddress *inf_link_parse_address (const char *text);
void inf_link_connect_address (GSocketAddress *address, GTask *task);
