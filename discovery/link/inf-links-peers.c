#include "discovery/link/inf-links-private.h"

#include "common/inf-error.h"

#include <netinet/in.h>
#include <sodium.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Tracks the sessions to each peer and the operations that wait for one. Two nodes that dial
 * each other at the same time get two sessions, which is harmless. Each side uses the newest
 * session, because an older one may have failed without being detected yet. */

#define MAX_SESSIONS_PER_PEER 4
#define MAX_ENROLLMENTS 64
#define ENROLLMENT_MS 60000

typedef struct
{
  InfPeerId id;
  GPtrArray *sessions; /* established sessions, newest last; not owned */
  InfLinkSession *dialing;
  InfEndpoint *located; /* the addresses at the last inf_links_peer_changed() */
  GQueue waiting;       /* of InfLinksOp waiting for a session; owned */
} Peer;

static void
peer_free (gpointer data)
{
  Peer *peer = data;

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

static void
start_waiting (Peer *peer, InfLinkSession *session)
{
  InfLinksOp *op;

  while ((op = g_queue_pop_head (&peer->waiting)))
    {
      op->queue = NULL;
      start_op (op, session);
      inf_links_op_unref (op);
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

  return links->enroll && count_enrollments (links) < MAX_ENROLLMENTS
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

static void
on_member_up (InfLinks *links, InfLinkSession *session)
{
  Peer *peer = ensure_peer (links, inf_link_session_get_peer_id (session));

  if (peer->dialing == session)
    peer->dialing = NULL;
  if (!inf_link_session_is_dialed (session))
    inf_link_admission_remember (links->admission, &peer->id,
                                 inf_link_session_get_remote_host (session));
  if (peer->sessions->len >= MAX_SESSIONS_PER_PEER)
    inf_link_session_close (peer->sessions->pdata[0], "the peer opened too many links");
  g_ptr_array_add (peer->sessions, session);
  inf_links_apply_holds (links, &peer->id);
  start_waiting (peer, session);
  if (peer->sessions->len == 1)
    emit_for_peer (links, "link-up", inf_link_session_get_peer_id (session));
}

static void
start_enrollment (InfLinks *links, InfLinkSession *session)
{
  InfLinksOp *op = g_hash_table_lookup (links->enrolling, session);

  if (!op)
    return;
  start_op (inf_links_op_ref (op), session);
  g_hash_table_remove (links->enrolling, session);
  inf_links_op_unref (op);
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

  if (!inf_link_session_is_dialed (attempt))
    inf_link_admission_remember (links->admission, peer_id,
                                 inf_link_session_get_remote_host (attempt));
  return inf_links_find_resumed (links, attempt, peer_id);
}

static void
on_member_down (InfLinks *links, InfLinkSession *session, const GError *error)
{
  const InfPeerId id = *inf_link_session_get_peer_id (session);
  Peer *peer = g_hash_table_lookup (links->peers, &id);

  if (!peer)
    return;
  inf_links_cancel_attempts (links, session);
  gboolean was_up = g_ptr_array_remove (peer->sessions, session);
  if (peer->dialing == session)
    peer->dialing = NULL;
  if (!peer->dialing)
    fail_waiting (peer, error);
  gboolean is_last = was_up && peer->sessions->len == 0;
  remove_idle_peer (links, peer);
  if (is_last)
    emit_for_peer (links, "link-down", &id);
}

static void
on_down (InfLinkSession *session, const GError *error)
{
  g_autoptr (InfLinks) links = g_object_ref (inf_link_session_get_owner (session));
  InfLinksOp *op = g_hash_table_lookup (links->enrolling, session);

  g_debug ("links: %s", error->message);
  if (op)
    {
      inf_links_op_fail (op, error);
      g_hash_table_remove (links->enrolling, session);
    }
  else if (inf_links_is_attempt (session))
    inf_links_attempt_ended (links, session, error);
  else
    on_member_down (links, session, error);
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
  links->peers = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, peer_free);
  links->sessions = g_ptr_array_new_with_free_func (free_session);
  links->enrolling = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)inf_links_op_unref);
}

/* Dials a new link for the operations that wait for @peer. An earlier dial continues, and may still
 * succeed. */
static void
dial (InfLinks *links, Peer *peer)
{
  InfLinksOp *op = g_queue_peek_head (&peer->waiting);
  InfLinkName name = { 0 };

  if (!op)
    return;
  while (name.id == 0)
    randombytes_buf (&name.id, sizeof name.id);
  /* An endpoint without addresses asks for an existing link only. */
  g_autoptr (InfEndpoint) endpoint = inf_endpoint_get_addresses (op->endpoint)[0]
                                         ? inf_links_update_endpoint (links, op->endpoint)
                                         : inf_endpoint_ref (op->endpoint);
  peer->dialing = inf_links_dial (links, endpoint, &name, links->certificate);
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
  Peer *peer = ensure_peer (links, id);
  /* A failed call is reported before its session is removed, and a retry must not use that one. */
  for (guint i = peer->sessions->len; i > 0; i--)
    if (!inf_link_session_is_ending (peer->sessions->pdata[i - 1])
        && !inf_link_session_is_reset (peer->sessions->pdata[i - 1]))
      {
        start_op (op, peer->sessions->pdata[i - 1]);
        return;
      }
  op->queue = &peer->waiting;
  g_queue_push_tail (op->queue, inf_links_op_ref (op));
  if (!peer->dialing)
    dial (links, peer);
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

  g_hash_table_iter_init (&iter, links->peers);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&peer))
    {
      for (guint i = 0; i < peer->sessions->len; i++)
        inf_links_check_local_address (links, peer->sessions->pdata[i]);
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
  dial (links, peer);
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
  InfLinkSession *session = inf_links_dial (links, op->endpoint, NULL, secret);
  g_hash_table_insert (links->enrolling, session, inf_links_op_ref (op));
}

static gboolean
get_remote_host (int fd, struct in6_addr *ret_host)
{
  struct sockaddr_storage native = { 0 };
  socklen_t length = sizeof native;

  if (getpeername (fd, (struct sockaddr *)&native, &length) != 0)
    return FALSE;
  g_autoptr (GSocketAddress) address = g_socket_address_new_from_native (&native, length);
  *ret_host = inf_link_host_from_address (address);
  return TRUE;
}

static gboolean
may_accept (InfLinks *links, const struct in6_addr *host)
{
  g_autoptr (GArray) pending = g_array_new (FALSE, FALSE, sizeof *host);

  for (guint i = 0; i < links->sessions->len; i++)
    {
      InfLinkSession *session = links->sessions->pdata[i];
      if (!inf_link_session_is_dialed (session) && !inf_link_session_is_up (session))
        g_array_append_vals (pending, inf_link_session_get_remote_host (session), 1);
    }
  return inf_link_admission_allows (links->admission, host, pending, g_get_monotonic_time ());
}

/**
 * inf_links_accept_fd:
 * @fd: (transfer full): an incoming connection
 *
 * Starts a session on @fd, or closes @fd if there are too many unauthenticated connections.
 */
void
inf_links_accept_fd (InfLinks *links, int fd)
{
  struct in6_addr host;

  if (!get_remote_host (fd, &host) || !may_accept (links, &host))
    {
      close (fd);
      return;
    }
  InfLinkSession *session = inf_link_session_new_accepted (
      links->source, links->keypair, fd, &(InfLinkRoute){ 0 }, &links->session_funcs, links);
  inf_link_session_set_remote_host (session, &host);
  inf_links_start_session (links, session);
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

static void
fail_enrollment_stopped (gpointer key, gpointer value, gpointer user_data)
{
  inf_links_op_fail (value, user_data);
}

void
inf_links_peers_stop (InfLinks *links)
{
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE, "this node is shutting down");

  for (guint i = 0; i < links->sessions->len; i++)
    inf_link_session_close (links->sessions->pdata[i], error->message);
  g_ptr_array_set_size (links->sessions, 0);
  g_hash_table_foreach (links->peers, clear_sessions, NULL);
  g_hash_table_foreach (links->peers, fail_peer_stopped, error);
  g_hash_table_foreach (links->enrolling, fail_enrollment_stopped, error);
  g_hash_table_remove_all (links->enrolling);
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
