#pragma once

#include "discovery/link/inf-link-admission.h"
#include "discovery/link/session/inf-link-session.h"
#include "discovery/link/transport/inf-link-circuits.h"
#include "discovery/link/transport/inf-link-dialer.h"

typedef struct _InfLinksOp InfLinksOp;

/**
 * InfLinksOpFuncs:
 * @start: called when a session to the peer is up
 * @start_local: called instead of @start, from the main loop, if the peer is this node
 * @abandon: (nullable): called when the operation fails, times out or is cancelled
 */
typedef struct
{
  void (*start) (InfLinksOp *op);
  void (*start_local) (InfLinksOp *op);
  void (*abandon) (InfLinksOp *op);
} InfLinksOpFuncs;

/**
 * InfLinksOp:
 * @task: the caller's task; %NULL once it has completed
 * @queue: (nullable): the queue in which it waits for a session, which holds a reference
 * @session: the session that carries the operation; %NULL until there is one
 *
 * An outgoing operation: a call, a channel or a plain connect. It waits for a link, runs on it, and
 * completes exactly once by success, failure, timeout or cancellation.
 */
struct _InfLinksOp
{
  grefcount ref_count;
  const InfLinksOpFuncs *funcs;
  InfLinks *links;
  InfEndpoint *endpoint;
  GTask *task;
  char *name;
  guint timeout_ms;
  GSource *timer;
  guint n_ticks, n_stalled_ticks; /* of the timer */
  gboolean is_bulk;               /* whether progress restarts the timeout */
  guint64 transferred_bytes;      /* of the session, when it last made progress */
  GSource *cancel_watch;
  GQueue *queue;
  gboolean needs_direct; /* it must not run on a relayed link */
  InfLinkSession *session;

  InfLinkExchange *exchange;
  InfLinkCall *local_call;
  GBytes *request;

  InfLinkPort *port;
  InfSplice splice;
  gboolean owns_splice;
};

typedef struct
{
  InfLinkMethodFlags flags;
  InfLinkMethodFunc func;
  gpointer user_data;
  GDestroyNotify destroy;
} InfLinksMethod;

typedef struct
{
  InfLinkServiceFunc func;
  gpointer user_data;
  GDestroyNotify destroy;
} InfLinksService;

typedef struct _InfLinksDial InfLinksDial;

/**
 * InfLinksDial:
 * @link: (nullable): the link that gets the connection as a replacement
 * @op: (nullable): the enrollment that waits for the connection
 * @secret: (nullable): the invite's secret, if there is an @op
 * @failed: (nullable): called if no handshake succeeds; the dial is freed afterward
 * @name: of the latest handshake
 * @follows_reset: whether the connection of @link had been reset when the dial began
 *
 * The search for one connection to a peer. Without @link and @op, it makes a new link.
 */
struct _InfLinksDial
{
  InfLinks *links;
  InfEndpoint *endpoint;
  InfLinkSession *link;
  InfLinksOp *op;
  GBytes *secret;
  void (*failed) (InfLinksDial *dial, const GError *error);
  InfLinkName name;
  gboolean follows_reset;
  InfLinkDialer *dialer;
};

struct _InfLinks
{
  GObject parent_instance;

  InfKeypair *keypair;
  GMainContext *context;
  InfLinkSource *source;
  GBytes *certificate;
  guint64 rekey_bytes;

  InfLinksAuthorizeFunc authorize;
  gpointer authorize_data;
  InfLinksEnrollFunc enroll;
  gpointer enroll_data;
  InfLinksNameFunc find_name;
  gpointer find_name_data;
  InfLinksLocateFunc locate;
  gpointer locate_data;
  InfLinksRelaysFunc list_relays;
  gpointer list_relays_data;

  InfLinkSessionFuncs session_funcs;
  GHashTable *methods;  /* name → InfLinksMethod */
  GHashTable *services; /* name → InfLinksService */
  GHashTable *peers;    /* InfPeerId → Peer (inf-links-peers.c) */
  GPtrArray *sessions;  /* all started sessions */
  GPtrArray *dials;     /* all unfinished InfLinksDial; removing one cancels it */
  GList *holds;         /* of InfLinkHold (keepalive extensions), not owned */
  GHashTable *usages;   /* InfLinkSession → Usage (inf-links-idle.c) */
  /* The peers that this node last dialed with success: InfPeerId → the InfLinkRoute of the last
   * link if it closed as idle, or else zeros */
  GHashTable *dialable;
  GSource *idle_timer; /* not owned */
  InfLinkAdmission *admission;
  InfLinkCircuits *circuits;
  GPtrArray *tickets, *callers; /* see inf-links-socket.c */
  GSocket *listener;
  GSource *listener_source;
  guint16 port;
  gboolean is_stopped;
};

/* Each file below uses only those before it, and inf-links.c uses them all. Dialing reaches
 * inf-links-relay.c only through #InfLinkTransport. */

/* Defined in inf-links-op.c. */
InfLinksOp *inf_links_op_new (InfLinks *links, const InfLinksOpFuncs *funcs, InfEndpoint *endpoint,
                              guint timeout_ms, GTask *task, const char *name);
void inf_links_op_set_stall_timeout (InfLinksOp *op, guint timeout_ms);
InfLinksOp *inf_links_op_ref (InfLinksOp *op);
void inf_links_op_unref (InfLinksOp *op);
void inf_links_op_start_local (InfLinksOp *op);
void inf_links_op_fail (InfLinksOp *op, const GError *error);
GTask *inf_links_op_take_task (InfLinksOp *op);

/* Defined in inf-links-hold.c. */
void inf_links_apply_holds (InfLinks *links, const InfPeerId *peer_id);

/* Defined in inf-links-dial.c. */
InfEndpoint *inf_links_locate (InfLinks *links, const InfPeerId *peer_id);
InfEndpoint *inf_links_update_endpoint (InfLinks *links, InfEndpoint *known);
void inf_links_start_session (InfLinks *links, InfLinkSession *session);
InfLinkSession *inf_links_shake_hands (InfLinks *links, int fd, const InfLinkRoute *route,
                                       InfEndpoint *endpoint, const InfLinkName *name,
                                       GBytes *credential);
InfLinksDial *inf_links_dial (InfLinks *links, InfEndpoint *endpoint);
void inf_links_dial_add_relays (InfLinksDial *dial);
void inf_links_dial_free (InfLinksDial *dial);
InfLinksDial *inf_links_find_dial (InfLinks *links, InfLinkSession *session);

/* Defined in inf-links-resume.c. */
void inf_links_resume (InfLinks *links, InfLinkSession *link);
void inf_links_check_local_address (InfLinks *links, InfLinkSession *link);
void inf_links_check_remote_address (InfLinks *links, InfLinkSession *link, InfEndpoint *current);
gboolean inf_links_is_attempt (InfLinkSession *session);
InfLinkSession *inf_links_find_resumed (InfLinks *links, InfLinkSession *attempt,
                                        const InfPeerId *peer_id);
void inf_links_try_direct (InfLinks *links, InfLinkSession *link);
void inf_links_cancel_attempts (InfLinks *links, InfLinkSession *link);

/* Defined in inf-links-idle.c. */
void inf_links_idle_init (InfLinks *links);
void inf_links_track_usage (InfLinks *links, InfLinkSession *link);
gboolean inf_links_check_idle (gpointer links);
gboolean inf_links_is_retired (InfLinks *links, InfLinkSession *link);
gboolean inf_links_handle_idle_call (InfLinks *links, InfLinkSession *link,
                                     InfLinkExchange *exchange);

/* Defined in inf-links-peers.c. */
void inf_links_submit (InfLinks *links, InfLinksOp *op);
void inf_links_dial_to_enroll (InfLinks *links, InfLinksOp *op, GBytes *secret);
gboolean inf_links_accept_fd (InfLinks *links, int fd, const InfLinkRoute *route);
InfLinkSession *inf_links_find_link (InfLinks *links, const InfPeerId *peer_id,
                                     gboolean needs_direct);
void inf_links_peers_init (InfLinks *links, const InfLinkSessionFuncs *request_funcs);
void inf_links_peers_stop (InfLinks *links);

/* Defined in inf-links-call.c. */
void inf_links_handle_call (InfLinkSession *session, InfLinkExchange *exchange, GBytes *request);
void inf_links_abandon_call (InfLinkSession *session, InfLinkExchange *exchange);

/* Defined in inf-links-channel.c. */
void inf_links_handle_channel (InfLinkSession *session, InfLinkPort *port);
gboolean inf_link_incoming_is_direct (InfLinkIncoming *incoming);
void inf_links_open_direct_channel_async (InfLinks *links, const InfPeerId *peer_id,
                                          const char *service, GBytes *header,
                                          const InfSplice *splice, guint timeout_ms,
                                          GCancellable *cancellable, GAsyncReadyCallback callback,
                                          gpointer user_data);

/* Defined in inf-links-socket.c. */
void inf_links_socket_init (InfLinks *links);
gboolean inf_links_intercept_socket (InfLinks *links, int fd, const struct sockaddr *remote);

/* Defined in inf-links-listen.c. */
void inf_links_stop_listening (InfLinks *links);

/* Defined in inf-links-relay.c. */
void inf_links_relay_init (InfLinks *links);

/* Makes new links rekey after every @size_bytes. Only tests use this. */
void inf_links_set_rekey_bytes (InfLinks *links, guint64 size_bytes);
