#pragma once

#include "discovery/identity/inf-keypair.h"
#include "discovery/link/inf-endpoint.h"
#include "discovery/link/inf-link-channel.h"
#include "discovery/link/inf-splice.h"

#include <gio/gio.h>

#define INF_TYPE_LINKS (inf_links_get_type ())
G_DECLARE_FINAL_TYPE (InfLinks, inf_links, INF, LINKS, GObject)

/**
 * InfLinks:
 *
 * Manages a node's links: the incoming and outgoing SSH connections to its peers. A link carries
 * calls (a request and a reply) and channels (byte streams).
 *
 * Use it only from the main context in which it was created.
 *
 * Signals: `link-up`, `link-down` and `route-changed`, each with an `InfPeerId *peer`. The last one
 * means that the result of inf_links_get_relay() may have changed. Closing an idle link is not a
 * loss, and does not emit `link-down`.
 */

/**
 * InfLinksAuthorizeFunc:
 * @key: the key that the peer authenticated with
 * @certificate: the untrusted certificate that the peer presented
 * @error: the reason for rejection, which is logged but not sent to the peer
 *
 * Returns: whether @key belongs to a member of the grid
 */
typedef gboolean (*InfLinksAuthorizeFunc) (const InfPublicKey *key, GBytes *certificate,
                                           gpointer user_data, GError **error);

/**
 * InfLinksEnrollFunc:
 * @secret: the invite secret that the peer presented as its password
 *
 * Returns: whether the peer may call the methods for joining the grid (enrollment). This check does
 *   not use up the invite.
 */
typedef gboolean (*InfLinksEnrollFunc) (GBytes *secret, gpointer user_data);

/**
 * InfLinksNameFunc:
 *
 * Returns: (transfer full) (nullable): the peer's name, or %NULL if it is unknown
 */
typedef char *(*InfLinksNameFunc) (const InfPeerId *peer_id, gpointer user_data);

/**
 * InfLinksMembersFunc:
 *
 * Returns: (transfer full) (element-type InfEndpoint): the members and their last known addresses
 */
typedef GPtrArray *(*InfLinksMembersFunc) (gpointer user_data);

/**
 * InfLinksLocateFunc:
 *
 * Returns: (transfer full) (nullable): the peer's last known addresses, or %NULL if it is unknown
 */
typedef InfEndpoint *(*InfLinksLocateFunc) (const InfPeerId *peer_id, gpointer user_data);

/**
 * InfLinksRelaysFunc:
 *
 * Returns: (transfer full) (nullable) (element-type InfPeerId): the relays that may have a link to
 *   the peer, best first
 */
typedef GArray *(*InfLinksRelaysFunc) (const InfPeerId *peer_id, gpointer user_data);

typedef struct _InfLinkCall InfLinkCall;

/**
 * InfLinkMethodFunc:
 * @call: (transfer full): complete it exactly once, now or later, with inf_link_call_return() or
 *   inf_link_call_return_error()
 */
typedef void (*InfLinkMethodFunc) (InfLinkCall *call, gpointer user_data);

typedef struct _InfLinkIncoming InfLinkIncoming;

/**
 * InfLinkServiceFunc:
 * @incoming: (transfer full): complete it exactly once, now or later, with
 *   inf_link_incoming_accept() or inf_link_incoming_reject()
 */
typedef void (*InfLinkServiceFunc) (InfLinkIncoming *incoming, gpointer user_data);

/**
 * InfLinkMethodFlags:
 * @INF_LINK_METHOD_MEMBERS: only authenticated members can call the method
 * @INF_LINK_METHOD_ENROLLMENT: only sessions that authenticated with an invite secret can call it
 */
typedef enum
{
  INF_LINK_METHOD_MEMBERS,
  INF_LINK_METHOD_ENROLLMENT,
} InfLinkMethodFlags;

InfLinks *inf_links_new (InfKeypair *keypair);
gboolean inf_links_listen (InfLinks *links, guint16 port, GError **error);
guint16 inf_links_get_port (InfLinks *links);
void inf_links_stop (InfLinks *links);

void inf_links_set_certificate (InfLinks *links, GBytes *certificate);
void inf_links_set_authorize (InfLinks *links, InfLinksAuthorizeFunc func, gpointer user_data);
void inf_links_set_enroll (InfLinks *links, InfLinksEnrollFunc func, gpointer user_data);
void inf_links_set_members_func (InfLinks *links, InfLinksMembersFunc func, gpointer user_data);
void inf_links_set_name_func (InfLinks *links, InfLinksNameFunc func, gpointer user_data);
void inf_links_set_locate_func (InfLinks *links, InfLinksLocateFunc func, gpointer user_data);
char *inf_links_dup_peer_name (InfLinks *links, const InfPeerId *peer_id);
void inf_links_disconnect (InfLinks *links, const InfPeerId *peer_id);
void inf_links_network_changed (InfLinks *links);
void inf_links_peer_changed (InfLinks *links, const InfPeerId *peer_id);

typedef struct _InfTraffic InfTraffic;

void inf_links_set_relays_func (InfLinks *links, InfLinksRelaysFunc func, gpointer user_data);
void inf_links_set_relay_policy (InfLinks *links, InfTraffic *traffic);
gboolean inf_links_get_relay (InfLinks *links, const InfPeerId *peer_id, InfPeerId *ret_relay);

typedef struct _InfLinkHold InfLinkHold;

InfLinkHold *inf_links_hold (InfLinks *links, const InfPeerId *peer_id, gint64 timeout_us);
void inf_link_hold_release (InfLinkHold *hold);
gboolean inf_links_is_held (InfLinks *links, const InfPeerId *peer_id);

void inf_links_connect_async (InfLinks *links, InfEndpoint *endpoint, GCancellable *cancellable,
                              GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_links_connect_finish (InfLinks *links, GAsyncResult *result, GError **error);

void inf_links_enroll_async (InfLinks *links, InfEndpoint *endpoint, GBytes *secret,
                             const char *method, GBytes *request, guint timeout_ms,
                             GCancellable *cancellable, GAsyncReadyCallback callback,
                             gpointer user_data);

void inf_links_call_async (InfLinks *links, const InfPeerId *peer_id, const char *method,
                           GBytes *request, guint timeout_ms, GCancellable *cancellable,
                           GAsyncReadyCallback callback, gpointer user_data);
void inf_links_call_bulk_async (InfLinks *links, const InfPeerId *peer_id, const char *method,
                                GBytes *request, guint timeout_ms, GCancellable *cancellable,
                                GAsyncReadyCallback callback, gpointer user_data);
GBytes *inf_links_call_finish (InfLinks *links, GAsyncResult *result, GError **error);

void inf_links_add_method (InfLinks *links, const char *method, InfLinkMethodFlags flags,
                           InfLinkMethodFunc func, gpointer user_data, GDestroyNotify destroy);
const InfPeerId *inf_link_call_get_peer_id (InfLinkCall *call);
const InfPublicKey *inf_link_call_get_public_key (InfLinkCall *call);
GBytes *inf_link_call_get_request (InfLinkCall *call);
/* The returned #GCancellable is cancelled when the calling peer cancels the call or its link
 * fails. */
GCancellable *inf_link_call_get_cancellable (InfLinkCall *call);
void inf_link_call_return (InfLinkCall *call, GBytes *reply);
void inf_link_call_return_error (InfLinkCall *call, const GError *error);

void inf_links_open_channel_async (InfLinks *links, const InfPeerId *peer_id, const char *service,
                                   GBytes *header, const InfSplice *splice,
                                   GCancellable *cancellable, GAsyncReadyCallback callback,
                                   gpointer user_data);
InfLinkChannel *inf_links_open_channel_finish (InfLinks *links, GAsyncResult *result,
                                               GError **error);

void inf_links_add_service (InfLinks *links, const char *service, InfLinkServiceFunc func,
                            gpointer user_data, GDestroyNotify destroy);
const InfPeerId *inf_link_incoming_get_peer_id (InfLinkIncoming *incoming);
GBytes *inf_link_incoming_get_header (InfLinkIncoming *incoming);
InfLinkChannel *inf_link_incoming_accept (InfLinkIncoming *incoming, const InfSplice *splice);
void inf_link_incoming_reject (InfLinkIncoming *incoming, const GError *error);

/* Names a TCP connection beside a link. It is random, and valid once. */
typedef struct
{
  guint8 bytes[16];
} InfSocketToken;

void inf_links_open_socket_async (InfLinks *links, const InfPeerId *peer_id,
                                  InfSocketToken *ret_token, GAsyncReadyCallback callback,
                                  gpointer user_data);
int inf_links_open_socket_finish (InfLinks *links, GAsyncResult *result, GError **error);
int inf_links_claim_socket (InfLinks *links, const InfPeerId *peer_id, const InfSocketToken *token);
