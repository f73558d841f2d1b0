#include "discovery/link/inf-links-private.h"

#include "common/inf-backoff.h"
#include "common/inf-error.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Tracks the sessions to each peer and the operations that wait for one. Two nodes that dial
 * each other at the same time get two sessions, which is harmless. Each side uses the newest
 * session, because an older one may have failed without being detected yet. */

#define MAX_SESSIONS_PER_PEER 4
#define MAX_ENROLLMENTS 64
#define ENROLLMENT_MS 60000
#define MAX_HANDSHAKES_PER_RELAY 32
#define MAX_RELAYED_HANDSHAKES 128

static const InfBackoff direct_backoff
    = { 250 * G_TIME_SPAN_MILLISECOND, 8, 15 * G_TIME_SPAN_SECOND };

typedef struct
{
  InfPeerId id;
  GPtrArray *sessions; /* established sessions, newest last; not owned */
  InfLinksDial *dialing;
  GSource *direct_timer; /* of the next try to take the links off their relays; not owned */
  guint n_direct_tries;
  InfEndpoint *located; /* the addresses at the last inf_links_peer_changed() */
  GQueue waiting;       /* of InfLinksOp waiting for a session; owned */
} Peer;

static void
peer_free (gpointer data)
{
  Peer *peer = data;

  g_clear_pointer (&peer->direct_timer, g_source_destroy);
  g_ptr_array_unref (peer->sessions);
  inf_endpoint_unref (peer->located);
  g_assert (g_queue_is_empty (&peer->waiting));
  g_free (peer);
}

static Peer *
ensure_peer (InfLinks *links, const InfPeerId *id)
{
  Peer *peer = g_hash_table_lookup (links->peers, id);

  if (peer)
    return peer;
  peer = g_new0 (Peer, 1);
  peer->id = *id;
  peer->located = inf_links_locate (links, id);
  peer->sessions = g_ptr_array_new ();
  g_hash_table_insert (links->peers, &peer->id, peer);
  return peer;
}

static void
remove_idle_peer (InfLinks *links, Peer *peer)
{
  if (peer->sessions->len == 0 && !peer->dialing && g_queue_is_empty (&peer->waiting))
    g_hash_table_remove (links->peers, &peer->id);
}

static void
free_session (gpointer data)
{
  inf_link_session_finish (data);
  inf_link_session_unref (data);
}

static void
start_op (InfLinksOp *op, InfLinkSession *session)
{
  op->session = inf_link_session_ref (session);
  op->funcs->start (op);
}

static gboolean
is_relayed (InfLinkSession *session)
{
  return inf_link_session_get_route (session).is_relayed;
}

/* Starts the operations that can use @session. The others keep waiting. */
static void
start_waiting (Peer *peer, InfLinkSession *session)
{
  GList *each = peer->waiting.head;

  while (each)
    {
      InfLinksOp *op = each->data;

      if (op->needs_direct && is_relayed (session))
        {
          each = each->next;
          continue;
        }
      g_queue_delete_link (g_steal_pointer (&op->queue), each);
      start_op (op, session);
      inf_links_op_unref (op);
      each = peer->waiting.head; /* a callback may have changed the queue */
    }
}

static void
fail_waiting (Peer *peer, const GError *error)
{
  GQueue waiting = peer->waiting;
  InfLinksOp *op;

  g_queue_init (&peer->waiting);
  for (GList *link = waiting.head; link; link = link->next)
    ((InfLinksOp *)link->data)->queue = NULL;
  while ((op = g_queue_pop_head (&waiting)))
    {
      inf_links_op_fail (op, error);
      inf_links_op_unref (op);
    }
}

static gboolean
on_authorize (InfLinkSession *session, const InfPublicKey *key, GBytes *certificate)
{
  InfLinks *links = inf_link_session_get_owner (session);
  const InfPublicKey *own = inf_keypair_get_public_key (links->keypair);
  g_autoptr (GError) error = NULL;
  InfPeerId peer_id;

  inf_peer_id_of_key (key, &peer_id);
  if (inf_links_is_attempt (session) && !inf_links_find_resumed (links, session, &peer_id))
    return FALSE;
  if (!links->authorize || memcmp (own->bytes, key->bytes, sizeof own->bytes) == 0)
    return FALSE;
  if (links->authorize (key, certificate, links->authorize_data, &error))
    return TRUE;
  g_info ("links: rejected a peer: %s", error ? error->message : "no reason given");
  return FALSE;
}

static guint
count_enrollments (InfLinks *links)
{
  guint n = 0;

  for (guint i = 0; i < links->sessions->len; i++)
    {
      InfLinkSession *session = links->sessions->pdata[i];
      if (inf_link_session_is_up (session) && !inf_link_session_is_dialed (session)
          && inf_link_session_get_mode (session) == INF_LINK_SESSION_ENROLLMENT)
        n++;
    }
  return n;
}

static gboolean
on_enroll (InfLinkSession *session, GBytes *secret)
{
  InfLinks *links = inf_link_session_get_owner (session);

  return links->enroll && !is_relayed (session) && count_enrollments (links) < MAX_ENROLLMENTS
         && links->enroll (secret, links->enroll_data);
}

static gboolean
on_enrollment_timeout (gpointer data)
{
  inf_link_session_close (data, "enrollment timed out");
  return G_SOURCE_REMOVE;
}

static void
limit_enrollment (InfLinks *links, InfLinkSession *session)
{
  g_autoptr (GSource) timer = g_timeout_source_new (ENROLLMENT_MS);

  g_source_set_callback (timer, on_enrollment_timeout, inf_link_session_ref (session),
                         (GDestroyNotify)inf_link_session_unref);
  g_source_attach (timer, links->context);
}

static void
emit_for_peer (InfLinks *links, const char *signal, const InfPeerId *peer_id)
{
  InfPeerId id = *peer_id;

  g_signal_emit_by_name (links, signal, &id);
}

static void schedule_direct_try (Peer *peer);
static void dial (InfLinks *links, Peer *peer);

static gboolean
on_direct_timer (gpointer data)
{
  Peer *peer = data;

  peer->direct_timer = NULL;
  peer->n_direct_tries++;
  for (guint i = 0; i < peer->sessions->len; i++)
    if (is_relayed (peer->sessions->pdata[i]))
      inf_links_try_direct (inf_link_session_get_owner (peer->sessions->pdata[i]),
                            peer->sessions->pdata[i]);
  schedule_direct_try (peer);
  return G_SOURCE_REMOVE;
}

/* Both ends of a relayed link do this, so it is enough that one can dial the other. */
static void
schedule_direct_try (Peer *peer)
{
  for (guint i = 0; i < peer->sessions->len && !peer->direct_timer; i++)
    if (is_relayed (peer->sessions->pdata[i]))
      {
        InfLinks *links = inf_link_session_get_owner (peer->sessions->pdata[i]);
        g_autoptr (GSource) timer = g_timeout_source_new (
            inf_backoff_get_delay_us (&direct_backoff, peer->n_direct_tries) / 1000);

        g_source_set_callback (timer, on_direct_timer, peer, NULL);
        g_source_attach (timer, links->context);
        peer->direct_timer = timer;
      }
}

static void
restart_direct_tries (Peer *peer)
{
  g_clear_pointer (&peer->direct_timer, g_source_destroy);
  peer->n_direct_tries = 0;
  schedule_direct_try (peer);
}

static void
on_member_up (InfLinks *links, InfLinkSession *session)
{
  Peer *peer = ensure_peer (links, inf_link_session_get_peer_id (session));
  InfLinksDial *finished = inf_links_find_dial (links, session);

  if (finished != peer->dialing)
    g_ptr_array_remove (links->dials, finished);
  g_ptr_array_remove (links->dials, g_steal_pointer (&peer->dialing));
  if (!inf_link_session_is_dialed (session) && !is_relayed (session))
    inf_link_admission_remember (links->admission, &peer->id,
                                 inf_link_session_get_remote_host (session));
  if (peer->sessions->len >= MAX_SESSIONS_PER_PEER)
    inf_link_session_close (peer->sessions->pdata[0], "the peer opened too many links");
  g_ptr_array_add (peer->sessions, session);
  inf_links_track_usage (links, session);
  inf_links_apply_holds (links, &peer->id);
  restart_direct_tries (peer);
  start_waiting (peer, session);
  if (!peer->dialing)
    dial (links, peer);
  if (peer->sessions->len == 1)
    emit_for_peer (links, "link-up", inf_link_session_get_peer_id (session));
  else
    emit_for_peer (links, "route-changed", inf_link_session_get_peer_id (session));
}

static void
start_enrollment (InfLinks *links, InfLinkSession *session)
{
  InfLinksDial *finished = inf_links_find_dial (links, session);

  if (finished)
    start_op (finished->op, session);
  else
    inf_link_session_close (session, "another address answered first");
  g_ptr_array_remove (links->dials, finished);
}

static void
on_up (InfLinkSession *session)
{
  InfLinks *links = inf_link_session_get_owner (session);

  if (inf_link_session_get_mode (session) == INF_LINK_SESSION_MEMBER)
    on_member_up (links, session);
  else if (inf_link_session_is_dialed (session))
    start_enrollment (links, session);
  else
    limit_enrollment (links, session);
}

static void
on_stalled (InfLinkSession *session)
{
  inf_links_resume (inf_link_session_get_owner (session), session);
}

static InfLinkSession *
on_reconnected (InfLinkSession *attempt)
{
  InfLinks *links = inf_link_session_get_owner (attempt);
  const InfPeerId *peer_id = inf_link_session_get_peer_id (attempt);

  g_ptr_array_remove (links->dials, inf_links_find_dial (links, attempt));
  if (!inf_link_session_is_dialed (attempt) && !is_relayed (attempt))
    inf_link_admission_remember (links->admission, peer_id,
                                 inf_link_session_get_remote_host (attempt));
  return inf_links_find_resumed (links, attempt, peer_id);
}

static void
on_moved (InfLinkSession *link)
{
  InfLinks *links = inf_link_session_get_owner (link);
  Peer *peer = g_hash_table_lookup (links->peers, inf_link_session_get_peer_id (link));

  if (!peer)
    return;
  /* Circuits must not run inside other circuits. */
  if (is_relayed (link) && !inf_links_find_link (links, &peer->id, TRUE))
    inf_link_circuits_close_peer (links->circuits, &peer->id);
  restart_direct_tries (peer);
  if (inf_links_find_link (links, &peer->id, FALSE) == link)
    start_waiting (peer, link);
  emit_for_peer (links, "route-changed", inf_link_session_get_peer_id (link));
}

static void
on_member_down (InfLinks *links, InfLinkSession *session)
{
  const InfPeerId id = *inf_link_session_get_peer_id (session);
  Peer *peer = g_hash_table_lookup (links->peers, &id);

  if (!peer)
    return;
  inf_links_cancel_attempts (links, session);
  gboolean was_up = g_ptr_array_remove (peer->sessions, session);
  gboolean was_idle = inf_links_is_retired (links, session);
  InfLinkRoute *idle_route = g_hash_table_lookup (links->dialable, &id);
  if (was_up && idle_route)
    *idle_route = was_idle ? inf_link_session_get_route (session) : (InfLinkRoute){ 0 };
  gboolean is_lost = was_up && peer->sessions->len == 0 && !was_idle;
  remove_idle_peer (links, peer);
  if (is_lost)
    emit_for_peer (links, "link-down", &id);
  else if (was_up)
    emit_for_peer (links, "route-changed", &id);
}

static void
on_down (InfLinkSession *session, const GError *error)
{
  g_autoptr (InfLinks) links = g_object_ref (inf_link_session_get_owner (session));
  InfLinksDial *pending = inf_links_find_dial (links, session);

  g_debug ("links: %s", error->message);
  if (pending)
    inf_link_dialer_handshake_failed (pending->dialer, session, error);
  else if (!inf_links_is_attempt (session))
    on_member_down (links, session);
  g_hash_table_remove (links->usages, session);
  g_ptr_array_remove_fast (links->sessions, session);
}

/* @request_funcs: the handlers for incoming calls and channels; its other members are ignored */
void
inf_links_peers_init (InfLinks *links, const InfLinkSessionFuncs *request_funcs)
{
  links->session_funcs = *request_funcs;
  links->session_funcs.authorize = on_authorize;
  links->session_funcs.enroll = on_enroll;
  links->session_funcs.up = on_up;
  links->session_funcs.down = on_down;
  links->session_funcs.stalled = on_stalled;
  links->session_funcs.reconnected = on_reconnected;
  links->session_funcs.moved = on_moved;
  links->peers = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, peer_free);
  links->sessions = g_ptr_array_new_with_free_func (free_session);
  links->dials = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_links_dial_free);
}

static void
on_peer_unreachable (InfLinksDial *failed, const GError *error)
{
  const InfPeerId *id = inf_endpoint_get_peer_id (failed->endpoint);
  Peer *peer = g_hash_table_lookup (failed->links->peers, id);

  if (!peer || peer->dialing != failed)
    return;
  peer->dialing = NULL;
  g_hash_table_remove (failed->links->dialable, id);
  fail_waiting (peer, error);
  peer = g_hash_table_lookup (failed->links->peers, id);
  if (peer)
    remove_idle_peer (failed->links, peer);
}

static void
extend_dial (gpointer data, gpointer user_data)
{
  InfLinksOp *op = data;
  InfLinksDial *pending = user_data;

  inf_link_dialer_add_addresses (pending->dialer, op->endpoint);
  if (!op->needs_direct)
    inf_links_dial_add_relays (pending);
}

/* Dials a new link for the operations that wait for @peer. An earlier dial continues, and may still
 * succeed. */
static void
dial (InfLinks *links, Peer *peer)
{
  InfLinksOp *op = g_queue_peek_head (&peer->waiting);

  if (!op)
    return;
  g_autoptr (InfEndpoint) endpoint = inf_links_update_endpoint (links, op->endpoint);
  peer->dialing = inf_links_dial (links, endpoint);
  peer->dialing->failed = on_peer_unreachable;
  g_queue_foreach (&peer->waiting, extend_dial, peer->dialing);
}

/* Returns: (transfer none) (nullable): the link to @peer_id on which new streams start */
InfLinkSession *
inf_links_find_link (InfLinks *links, const InfPeerId *peer_id, gboolean needs_direct)
{
  Peer *peer = g_hash_table_lookup (links->peers, peer_id);

  /* A failed call is reported before its session is removed, and a retry must not use that one. */
  for (guint i = peer ? peer->sessions->len : 0; i-- > 0;)
    {
      InfLinkSession *link = peer->sessions->pdata[i];

      if (!inf_link_session_is_ending (link) && !inf_link_session_is_lost (link)
          && !inf_links_is_retired (links, link) && !(needs_direct && is_relayed (link)))
        return link;
    }
  return NULL;
}

static void
fail_stopped (InfLinksOp *op)
{
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE, "this node is shutting down");

  inf_links_op_fail (op, error);
}

/**
 * inf_links_submit:
 *
 * Starts @op as soon as there is a session to its peer, and dials one if necessary. An operation on
 * this node itself starts without a session.
 */
void
inf_links_submit (InfLinks *links, InfLinksOp *op)
{
  const InfPeerId *id = inf_endpoint_get_peer_id (op->endpoint);

  if (links->is_stopped)
    {
      fail_stopped (op);
      return;
    }
  if (inf_peer_id_equal (id, inf_keypair_get_peer_id (links->keypair)))
    {
      inf_links_op_start_local (op);
      return;
    }
  InfLinkSession *link = inf_links_find_link (links, id, op->needs_direct);
  if (link)
    {
      start_op (op, link);
      return;
    }
  Peer *peer = ensure_peer (links, id);
  op->queue = &peer->waiting;
  g_queue_push_tail (op->queue, inf_links_op_ref (op));
  if (!peer->dialing)
    dial (links, peer);
  else
    extend_dial (op, peer->dialing);
}

/**
 * inf_links_network_changed:
 *
 * Call this when this node's addresses have changed. Links that used a former address continue on
 * new connections.
 */
void
inf_links_network_changed (InfLinks *links)
{
  GHashTableIter iter;
  Peer *peer;

  g_hash_table_remove_all (links->dialable);
  g_hash_table_iter_init (&iter, links->peers);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&peer))
    {
      for (guint i = 0; i < peer->sessions->len; i++)
        inf_links_check_local_address (links, peer->sessions->pdata[i]);
      restart_direct_tries (peer);
      dial (links, peer);
    }
}

/**
 * inf_links_peer_changed:
 *
 * Call this when the result of the #InfLinksLocateFunc for @peer_id may have changed. Links to a
 * former address continue on new connections.
 */
void
inf_links_peer_changed (InfLinks *links, const InfPeerId *peer_id)
{
  Peer *peer = g_hash_table_lookup (links->peers, peer_id);

  if (!peer)
    return;
  g_autoptr (InfEndpoint) earlier = peer->located;
  peer->located = inf_links_locate (links, peer_id);
  /* If no addresses were known, the peer has not moved but is new. */
  if (!inf_endpoint_get_addresses (earlier)[0]
      || g_strv_equal (inf_endpoint_get_addresses (earlier),
                       inf_endpoint_get_addresses (peer->located)))
    return;
  for (guint i = 0; i < peer->sessions->len; i++)
    inf_links_check_remote_address (links, peer->sessions->pdata[i], peer->located);
  restart_direct_tries (peer);
  dial (links, peer);
}

static void
on_issuer_unreachable (InfLinksDial *failed, const GError *error)
{
  inf_links_op_fail (failed->op, error);
}

/**
 * inf_links_dial_to_enroll:
 *
 * Dials a dedicated session that authenticates with the invite's @secret, and starts @op when that
 * session is up.
 */
void
inf_links_dial_to_enroll (InfLinks *links, InfLinksOp *op, GBytes *secret)
{
  if (links->is_stopped)
    {
      fail_stopped (op);
      return;
    }
  InfLinksDial *started = inf_links_dial (links, op->endpoint);
  started->op = inf_links_op_ref (op);
  started->secret = secret ? g_bytes_ref (secret) : NULL;
  started->failed = on_issuer_unreachable;
}

static gboolean
get_remote_host (int fd, struct in6_addr *ret_host)
{
  struct sockaddr_storage native = { 0 };
  socklen_t length = sizeof native;

  if (getpeername (fd, (struct sockaddr *)&native, &length) != 0)
    return FALSE;
  *ret_host = inf_link_host_from_native ((struct sockaddr *)&native);
  return TRUE;
}

/* Relayed and direct connections have separate limits, so a flood of one kind spares the other. */
static gboolean
may_accept (InfLinks *links, const InfLinkRoute *route, const struct in6_addr *host)
{
  g_autoptr (GArray) pending = g_array_new (FALSE, FALSE, sizeof *host);
  guint n_from_relay = 0;

  for (guint i = 0; i < links->sessions->len; i++)
    {
      InfLinkSession *session = links->sessions->pdata[i];
      InfLinkRoute other = inf_link_session_get_route (session);

      if (inf_link_session_is_dialed (session) || inf_link_session_is_up (session)
          || other.is_relayed != route->is_relayed)
        continue;
      g_array_append_vals (pending, inf_link_session_get_remote_host (session), 1);
      n_from_relay += inf_peer_id_equal (&other.relay, &route->relay);
    }
  if (route->is_relayed)
    return n_from_relay < MAX_HANDSHAKES_PER_RELAY && pending->len < MAX_RELAYED_HANDSHAKES;
  return inf_link_admission_allows (links->admission, host, pending, g_get_monotonic_time ());
}

/**
 * inf_links_accept_fd:
 * @fd: (transfer full): an incoming connection
 *
 * Starts a session on @fd.
 *
 * Returns: %FALSE if @fd was closed because there are too many unauthenticated connections
 */
gboolean
inf_links_accept_fd (InfLinks *links, int fd, const InfLinkRoute *route)
{
  struct in6_addr host = in6addr_any;

  if ((!route->is_relayed && !get_remote_host (fd, &host)) || !may_accept (links, route, &host))
    {
      close (fd);
      return FALSE;
    }
  InfLinkSession *session = inf_link_session_new_accepted (links->source, links->keypair, fd, route,
                                                           &links->session_funcs, links);
  inf_link_session_set_remote_host (session, &host);
  inf_links_start_session (links, session);
  return TRUE;
}

/**
 * inf_links_disconnect:
 *
 * Closes all links to @peer_id, for example after its certificate was revoked. This does not
 * prevent the peer from reconnecting.
 */
void
inf_links_disconnect (InfLinks *links, const InfPeerId *peer_id)
{
  for (guint i = 0; i < links->sessions->len; i++)
    {
      InfLinkSession *session = links->sessions->pdata[i];
      if (inf_peer_id_equal (inf_link_session_get_peer_id (session), peer_id))
        inf_link_session_close (session, "this node closed the link");
    }
}

static void
clear_sessions (gpointer key, gpointer value, gpointer user_data)
{
  Peer *peer = value;

  peer->dialing = NULL;
  g_ptr_array_set_size (peer->sessions, 0);
}

static void
fail_peer_stopped (gpointer key, gpointer value, gpointer user_data)
{
  fail_waiting (value, user_data);
}

void
inf_links_peers_stop (InfLinks *links)
{
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE, "this node is shutting down");

  g_hash_table_foreach (links->peers, clear_sessions, NULL);
  /* A relayed link needs the link to its relay in order to notify the peer. */
  for (guint i = links->sessions->len; i-- > 0;)
    if (is_relayed (links->sessions->pdata[i]))
      {
        inf_link_session_close (links->sessions->pdata[i], error->message);
        g_ptr_array_remove_index (links->sessions, i);
      }
  for (guint i = 0; i < links->sessions->len; i++)
    inf_link_session_close (links->sessions->pdata[i], error->message);
  g_hash_table_remove_all (links->usages);
  g_ptr_array_set_size (links->sessions, 0);
  g_hash_table_foreach (links->peers, fail_peer_stopped, error);
  while (links->dials->len > 0)
    {
      InfLinksDial *pending = g_ptr_array_steal_index (links->dials, 0);

      if (pending->op)
        inf_links_op_fail (pending->op, error);
      inf_links_dial_free (pending);
    }
  g_hash_table_remove_all (links->peers);
}

static void
connect_start (InfLinksOp *op)
{
  g_autoptr (GTask) task = inf_links_op_take_task (op);

  if (task)
    g_task_return_boolean (task, TRUE);
}

static const InfLinksOpFuncs connect_funcs = { connect_start, connect_start };

/**
 * inf_links_connect_async:
 *
 * Establishes a link to @endpoint if there is none, so that later operations do not have to wait
 * for it.
 */
void
inf_links_connect_async (InfLinks *links, InfEndpoint *endpoint, GCancellable *cancellable,
                         GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (links, cancellable, callback, user_data);
  InfLinksOp *op = inf_links_op_new (links, &connect_funcs, endpoint, 0, task, "link");

  inf_links_submit (links, op);
  inf_links_op_unref (op);
}

/**
 * inf_links_connect_finish:
 * @error: #INF_ERROR_UNREACHABLE, #INF_ERROR_DENIED, #INF_ERROR_CANCELLED
 */
gboolean
inf_links_connect_finish (InfLinks *links, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}
