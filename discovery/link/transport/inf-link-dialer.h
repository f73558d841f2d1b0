#pragma once

#include "discovery/link/session/inf-link-session.h"
#include "discovery/link/transport/inf-link-transport.h"

/**
 * InfLinkDialer:
 *
 * Tries a peer's addresses and relays side by side, until a handshake succeeds on one of them.
 */
typedef struct _InfLinkDialer InfLinkDialer;

/**
 * InfLinkDialerFuncs:
 * @connected: takes @fd, and returns the session that it started on it
 * @failed: no target is left, or the peer has rejected this node; must free the dialer
 *
 * Both are called from the main loop.
 */
typedef struct
{
  InfLinkSession *(*connected) (int fd, const InfLinkRoute *route, gpointer user_data);
  void (*failed) (const GError *error, gpointer user_data);
} InfLinkDialerFuncs;

InfLinkDialer *inf_link_dialer_new (InfLinks *links, GMainContext *context, InfEndpoint *endpoint,
                                    const InfLinkDialerFuncs *funcs, gpointer user_data);
void inf_link_dialer_free (InfLinkDialer *self);
void inf_link_dialer_add_addresses (InfLinkDialer *self, InfEndpoint *endpoint);
void inf_link_dialer_add_relay (InfLinkDialer *self, const InfPeerId *relay);
gboolean inf_link_dialer_has_session (InfLinkDialer *self, InfLinkSession *session);
void inf_link_dialer_handshake_failed (InfLinkDialer *self, InfLinkSession *session,
                                       const GError *error);
