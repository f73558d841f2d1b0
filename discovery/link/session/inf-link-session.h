#pragma once

#include "discovery/identity/inf-keypair.h"
#include "discovery/link/inf-endpoint.h"
#include "discovery/link/session/inf-link-exchange.h"
#include "discovery/link/session/inf-link-login.h"
#include "discovery/link/session/inf-link-port.h"
#include "discovery/link/session/inf-link-route.h"
#include "discovery/link/session/inf-link-source.h"

#include <gio/gio.h>
#include <netinet/in.h>

/**
 * InfLinkSessionFuncs:
 * @authorize: decides whether to admit a peer with @key and @certificate; the session thread blocks
 *   meanwhile
 * @enroll: decides whether to admit a joining node that presents the invite @secret; the session
 *   thread blocks meanwhile
 * @up: the handshake has completed
 * @down: the session has ended with @error; this is the last callback
 * @stalled: the connection is silent or lost, and should be replaced
 * @reconnected: called instead of @up for a replacement connection; returns the link that gets it,
 *   or %NULL
 * @moved: (nullable): the link has switched to a replacement connection
 * @call: the peer called a method; the callback takes ownership of @exchange and must reply
 * @call_abandoned: the peer no longer waits for the reply
 * @channel: the peer opened a channel; the callback takes ownership of @port and must accept or
 *   refuse it
 *
 * All callbacks run in the main context in which the session was created.
 */
typedef struct
{
  gboolean (*authorize) (InfLinkSession *session, const InfPublicKey *key, GBytes *certificate);
  gboolean (*enroll) (InfLinkSession *session, GBytes *secret);
  void (*up) (InfLinkSession *session);
  void (*down) (InfLinkSession *session, const GError *error);
  void (*stalled) (InfLinkSession *session);
  InfLinkSession *(*reconnected) (InfLinkSession *session);
  void (*moved) (InfLinkSession *session);
  void (*call) (InfLinkSession *session, InfLinkExchange *exchange, GBytes *request);
  void (*call_abandoned) (InfLinkSession *session, InfLinkExchange *exchange);
  void (*channel) (InfLinkSession *session, InfLinkPort *port);
} InfLinkSessionFuncs;

InfLinkSession *inf_link_session_new_dialed (InfLinkSource *source, InfKeypair *keypair, int fd,
                                             const InfLinkRoute *route, InfEndpoint *endpoint,
                                             const char *peer_name, const InfLinkName *name,
                                             GBytes *credential, const InfLinkSessionFuncs *funcs,
                                             gpointer owner);
InfLinkSession *inf_link_session_new_accepted (InfLinkSource *source, InfKeypair *keypair, int fd,
                                               const InfLinkRoute *route,
                                               const InfLinkSessionFuncs *funcs, gpointer owner);
InfLinkSession *inf_link_session_ref (InfLinkSession *session);
void inf_link_session_unref (InfLinkSession *session);

gpointer inf_link_session_get_owner (InfLinkSession *session);
gboolean inf_link_session_is_dialed (InfLinkSession *session);
gboolean inf_link_session_is_up (InfLinkSession *session);
gboolean inf_link_session_is_ending (InfLinkSession *session);
gboolean inf_link_session_is_lost (InfLinkSession *session);
gboolean inf_link_session_is_reset (InfLinkSession *session);
gboolean inf_link_session_is_idle (InfLinkSession *session, guint n_calls);
guint inf_link_session_count_opened (InfLinkSession *session);
const InfLinkName *inf_link_session_get_name (InfLinkSession *session);
InfEndpoint *inf_link_session_get_endpoint (InfLinkSession *session);
InfLinkSessionMode inf_link_session_get_mode (InfLinkSession *session);
const InfPeerId *inf_link_session_get_peer_id (InfLinkSession *session);
const InfPublicKey *inf_link_session_get_public_key (InfLinkSession *session);

const struct in6_addr *inf_link_session_get_remote_host (InfLinkSession *session);
InfLinkRoute inf_link_session_get_route (InfLinkSession *session);
GSocketAddress *inf_link_session_dup_address (InfLinkSession *session, gboolean is_remote);

void inf_link_session_set_remote_host (InfLinkSession *session, const struct in6_addr *host);
void inf_link_session_set_rekey_bytes (InfLinkSession *session, guint64 size_bytes);
void inf_link_session_set_hold_timeout (InfLinkSession *session, int hold_timeout_ms);
guint64 inf_link_session_get_transferred_bytes (InfLinkSession *session);
void inf_link_session_start (InfLinkSession *session);
void inf_link_session_close (InfLinkSession *session, const char *reason);
void inf_link_session_finish (InfLinkSession *session);

gboolean inf_link_session_name_replacement (InfLinkSession *session, InfLinkName *ret_name);
void inf_link_session_replacement_ended (InfLinkSession *session, const InfLinkName *name);

void inf_link_session_send (InfLinkSession *session, InfLinkExchange *exchange);
void inf_link_session_abandon (InfLinkSession *session, InfLinkExchange *exchange);
void inf_link_session_reply (InfLinkSession *session, InfLinkExchange *exchange, GBytes *reply,
                             const GError *error);

void inf_link_session_open_port (InfLinkSession *session, InfLinkPort *port, GBytes *header,
                                 const InfSplice *splice);
void inf_link_session_attach_port (InfLinkSession *session, InfLinkPort *port,
                                   const InfSplice *splice);
void inf_link_session_accept_port (InfLinkSession *session, InfLinkPort *port,
                                   const InfSplice *splice);
void inf_link_session_refuse_port (InfLinkSession *session, InfLinkPort *port, const GError *error);
void inf_link_session_close_port (InfLinkSession *session, InfLinkPort *port);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLinkSession, inf_link_session_unref)
