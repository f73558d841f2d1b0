#include "discovery/link/session/inf-link-session-private.h"

#include "common/inf-error.h"

#include <errno.h>
#include <unistd.h>

/* A session runs the streams of a link on an InfLinkConnection. The main context sends commands to
 * the session through a queue. The session sends events back, in order, through the node's
 * InfLinkSource.
 *
 *                                    parked (no thread)
 *                                        ↕
 *   new ── start ── handshake ── up ── loop ── down
 *                     ├── reconnected ──────────┤
 *                     └── failed or refused ────┘ */

typedef struct
{
  InfLinkCommandFunc func;
  gpointer data;
} Command;

static gpointer run_thread (gpointer data);

static InfLinkSession *
session_new (InfLinkSource *source, InfKeypair *keypair, int fd, const InfLinkRoute *route,
             const InfLinkSessionFuncs *funcs, gpointer owner)
{
  InfLinkSession *session = g_new0 (InfLinkSession, 1);

  g_atomic_ref_count_init (&session->ref_count);
  session->keypair = inf_keypair_ref (keypair);
  session->context = g_main_context_ref_thread_default ();
  session->source = inf_link_source_ref (source);
  session->funcs = *funcs;
  session->owner = owner;
  g_mutex_init (&session->lock);
  g_mutex_init (&session->loop_lock);
  g_cond_init (&session->cond);
  g_queue_init (&session->commands);
  session->wake_fd = -1;
  session->first_route = *route;
  session->connection = inf_link_connection_new (fd, route);
  session->epoll_fd = -1;
  return session;
}

/**
 * inf_link_session_new_dialed:
 * @keypair: this node's key pair
 * @fd: (transfer full): a socket that is connected over @route
 * @endpoint: the peer that was dialed; a server with any other key is rejected
 * @name: (nullable): the link that the connection is for; %NULL to join a grid
 * @credential: (nullable): this node's certificate, or the invite's secret
 * @funcs: (transfer none): copied
 * @owner: data for the callbacks; must stay valid until inf_link_session_finish()
 *
 * Returns: (transfer full): a session that has not been started
 */
InfLinkSession *
inf_link_session_new_dialed (InfLinkSource *source, InfKeypair *keypair, int fd,
                             const InfLinkRoute *route, InfEndpoint *endpoint,
                             const char *peer_name, const InfLinkName *name, GBytes *credential,
                             const InfLinkSessionFuncs *funcs, gpointer owner)
{
  InfLinkSession *session = session_new (source, keypair, fd, route, funcs, owner);

  session->is_dialed = TRUE;
  session->endpoint = inf_endpoint_ref (endpoint);
  session->peer_name = g_strdup (peer_name);
  session->login.mode = name ? INF_LINK_SESSION_MEMBER : INF_LINK_SESSION_ENROLLMENT;
  if (name)
    {
      session->public_name = *name;
      session->login.name = session->public_name;
    }
  session->credential = credential ? g_bytes_ref (credential) : NULL;
  session->peer_id = *inf_endpoint_get_peer_id (endpoint);
  return session;
}

/**
 * inf_link_session_new_accepted:
 * @keypair: this node's key pair
 * @fd: (transfer full): an unauthenticated incoming connection
 * @funcs: (transfer none): copied
 * @owner: data for the callbacks; must stay valid until inf_link_session_finish()
 *
 * Returns: (transfer full): a session that has not been started
 */
InfLinkSession *
inf_link_session_new_accepted (InfLinkSource *source, InfKeypair *keypair, int fd,
                               const InfLinkRoute *route, const InfLinkSessionFuncs *funcs,
                               gpointer owner)
{
  return session_new (source, keypair, fd, route, funcs, owner);
}

InfLinkSession *
inf_link_session_ref (InfLinkSession *session)
{
  g_atomic_ref_count_inc (&session->ref_count);
  return session;
}

void
inf_link_session_unref (InfLinkSession *session)
{
  if (!session || !g_atomic_ref_count_dec (&session->ref_count))
    return;
  g_assert (!session->thread);
  inf_link_connection_free (session->connection);
  g_clear_pointer (&session->endpoint, inf_endpoint_unref);
  g_clear_pointer (&session->peer_name, g_free);
  g_clear_pointer (&session->credential, g_bytes_unref);
  g_free (session->close_reason);
  inf_keypair_unref (session->keypair);
  g_main_context_unref (session->context);
  inf_link_source_unref (session->source);
  g_clear_error (&session->version_error);
  g_mutex_clear (&session->lock);
  g_mutex_clear (&session->loop_lock);
  g_cond_clear (&session->cond);
  g_free (session);
}

gpointer
inf_link_session_get_owner (InfLinkSession *session)
{
  return session->owner;
}

gboolean
inf_link_session_is_dialed (InfLinkSession *session)
{
  return session->is_dialed;
}

gboolean
inf_link_session_is_up (InfLinkSession *session)
{
  return session->is_up;
}

/* Returns whether the session has failed or closed, even if its owner has not been notified yet. */
gboolean
inf_link_session_is_ending (InfLinkSession *session)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&session->lock);

  return session->is_ending;
}

/* Returns whether the connection has ended and has no replacement yet. */
gboolean
inf_link_session_is_lost (InfLinkSession *session)
{
  return g_atomic_int_get (&session->is_lost);
}

/* Returns whether the connection was reset. The link then ends unless it is replaced at once. */
gboolean
inf_link_session_is_reset (InfLinkSession *session)
{
  return g_atomic_int_get (&session->is_reset);
}

/* Returns: (transfer none): the name of the session's first connection. For an incoming session, it
 *   is all zero until the `authorize` callback. */
const InfLinkName *
inf_link_session_get_name (InfLinkSession *session)
{
  return &session->public_name;
}

/* Returns: (transfer none) (nullable): the endpoint that was dialed, or %NULL if incoming */
InfEndpoint *
inf_link_session_get_endpoint (InfLinkSession *session)
{
  return session->endpoint;
}

InfLinkSessionMode
inf_link_session_get_mode (InfLinkSession *session)
{
  return session->login.mode;
}

/**
 * inf_link_session_get_peer_id:
 * @session: an outgoing session, or an incoming one that has completed its handshake
 *
 * Returns: (transfer none): the peer's id; all zero if the peer connected with an invite in order
 *   to join the grid
 */
const InfPeerId *
inf_link_session_get_peer_id (InfLinkSession *session)
{
  return &session->peer_id;
}

const InfPublicKey *
inf_link_session_get_public_key (InfLinkSession *session)
{
  return &session->public_key;
}

/**
 * inf_link_session_get_remote_host:
 * @session: an incoming session
 *
 * Returns: (transfer none): the peer's address, as set with inf_link_session_set_remote_host()
 */
const struct in6_addr *
inf_link_session_get_remote_host (InfLinkSession *session)
{
  return &session->remote_host;
}

void
inf_link_session_set_remote_host (InfLinkSession *session, const struct in6_addr *host)
{
  session->remote_host = *host;
}

/**
 * inf_link_session_set_rekey_bytes:
 * @session: a session that has not been started
 * @size_bytes: the rekeying interval, or 0 for the cipher's default (64 GiB)
 */
void
inf_link_session_set_rekey_bytes (InfLinkSession *session, guint64 size_bytes)
{
  session->rekey_bytes = size_bytes;
}

/* Wakes the session thread, or starts one if the session is parked. The thread then runs the queued
 * commands and one round of its loop. */
void
inf_link_session_wake (InfLinkSession *session)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&session->lock);
  const guint64 one = 1;

  if (session->thread_state == INF_LINK_THREAD_PARKED)
    {
      g_thread_join (session->thread);
      session->thread = g_thread_new ("infinity-link", run_thread, session);
    }
  else if (session->wake_fd >= 0)
    while (write (session->wake_fd, &one, sizeof one) < 0 && errno == EINTR)
      ;
  session->thread_state = INF_LINK_THREAD_WOKEN;
}

static void
queue_command (InfLinkSession *session, Command command, gboolean needs_thread)
{
  g_mutex_lock (&session->lock);
  gboolean is_ended = session->is_ended;
  gboolean was_empty = g_queue_is_empty (&session->commands);
  gboolean must_wake = needs_thread && !session->needs_thread;
  if (!is_ended)
    g_queue_push_tail (&session->commands, g_memdup2 (&command, sizeof command));
  session->needs_thread |= needs_thread;
  g_mutex_unlock (&session->lock);

  if (is_ended)
    command.func (session, command.data, FALSE);
  else if (must_wake)
    inf_link_session_wake (session);
  else if (was_empty)
    inf_link_source_flush_later (session->source, session);
}

/**
 * inf_link_session_run:
 *
 * Queues @func to run in the session thread. If the session has ended, calls @func immediately with
 * `is_alive` set to %FALSE.
 */
void
inf_link_session_run (InfLinkSession *session, InfLinkCommandFunc func, gpointer data)
{
  queue_command (session, (Command){ func, data }, TRUE);
}

/**
 * inf_link_session_run_anywhere:
 * @func: must not use the descriptors of channels
 *
 * Like inf_link_session_run(), but @func may also run in the main context, before the main loop
 * polls again. Call this in the main context.
 */
void
inf_link_session_run_anywhere (InfLinkSession *session, InfLinkCommandFunc func, gpointer data)
{
  queue_command (session, (Command){ func, data }, FALSE);
}

static void
run_queue (InfLinkSession *session, GQueue *commands, gboolean is_alive)
{
  Command *command;

  while ((command = g_queue_pop_head (commands)))
    {
      command->func (session, command->data, is_alive);
      g_free (command);
    }
}

static void
take_commands (InfLinkSession *session, GQueue *ret_commands)
{
  *ret_commands = session->commands;
  g_queue_init (&session->commands);
  session->needs_thread = FALSE;
}

/* Runs the queued commands, unless one of them needs the session thread.
 *
 * Returns: whether it ran them */
gboolean
inf_link_session_run_commands_in_main (InfLinkSession *session)
{
  GQueue commands = G_QUEUE_INIT;

  g_mutex_lock (&session->lock);
  gboolean can_run = !session->needs_thread;
  if (can_run)
    take_commands (session, &commands);
  g_mutex_unlock (&session->lock);
  run_queue (session, &commands, TRUE);
  return can_run;
}

/**
 * inf_link_session_run_commands:
 *
 * Runs the queued commands in the session thread.
 *
 * Returns: %FALSE if the main context has requested that the session close
 */
gboolean
inf_link_session_run_commands (InfLinkSession *session)
{
  GQueue commands;
  guint64 count;

  while (read (session->wake_fd, &count, sizeof count) < 0 && errno == EINTR)
    ;
  g_mutex_lock (&session->lock);
  take_commands (session, &commands);
  session->thread_state = INF_LINK_THREAD_RUNNING;
  gboolean is_closing = session->is_closing;
  g_mutex_unlock (&session->lock);
  run_queue (session, &commands, TRUE);
  return !is_closing;
}

/* Returns: the number of streams that either side has opened, which may wrap around */
guint
inf_link_session_count_opened (InfLinkSession *session)
{
  return g_atomic_int_get (&session->n_opened);
}

/* Returns whether the link is connected, and has no work except for @n_calls open calls. A link
 * counts as busy while another thread runs its loop. */
gboolean
inf_link_session_is_idle (InfLinkSession *session, guint n_calls)
{
  if (!g_mutex_trylock (&session->loop_lock))
    return FALSE;
  g_mutex_lock (&session->lock);
  gboolean is_idle = session->is_in_main && !session->is_lost && session->commands.length == 0
                     && session->ports.length == 0 && session->exchanges.length == n_calls;
  g_mutex_unlock (&session->lock);
  g_mutex_unlock (&session->loop_lock);
  return is_idle;
}

/* Returns: the number of bytes that have arrived at either end of the link */
guint64
inf_link_session_get_transferred_bytes (InfLinkSession *session)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&session->lock);

  return session->earlier_transferred_bytes
         + inf_link_connection_get_transferred_bytes (session->connection);
}

/**
 * inf_link_session_dup_address:
 * @is_remote: whether to return the peer's end of the connection instead of this node's
 *
 * Returns: (transfer full) (nullable): the address, or %NULL without a direct connection
 */
GSocketAddress *
inf_link_session_dup_address (InfLinkSession *session, gboolean is_remote)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&session->lock);

  return session->connection ? inf_link_connection_dup_address (session->connection, is_remote)
                             : NULL;
}

/* Returns: the route of the present connection, or of the one that was handed over to a link */
InfLinkRoute
inf_link_session_get_route (InfLinkSession *session)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&session->lock);

  return session->connection ? inf_link_connection_get_route (session->connection)
                             : session->first_route;
}

/**
 * inf_link_session_post:
 * @data: passed to @func, which must free it
 *
 * Queues @func to run in the main context, after all events that were posted earlier.
 */
void
inf_link_session_post (InfLinkSession *session, InfLinkEventFunc func, gpointer data)
{
  inf_link_source_post (session->source, session, func, data);
}

/**
 * inf_link_session_fail:
 * @error: (transfer full): the reason; only the first error is recorded
 *
 * Ends the session.
 */
void
inf_link_session_fail (InfLinkSession *session, GError *error)
{
  if (session->error)
    g_error_free (error);
  else
    session->error = error;
}

/* Returns: (transfer full): the error for a command that runs after the session has ended. A link
 *   between incompatible releases usually ends before its first command. */
GError *
inf_link_session_new_ended_error (InfLinkSession *session)
{
  if (session->version_error)
    return g_error_copy (session->version_error);
  return g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE, "the connection was lost");
}

static void
notify_up (InfLinkSession *session, gpointer data)
{
  InfPublicKey *key = data;

  g_clear_pointer (&session->handshake_timer, g_source_destroy);
  session->public_key = *key;
  if (session->login.mode == INF_LINK_SESSION_MEMBER || session->is_dialed)
    inf_peer_id_of_key (key, &session->peer_id);
  session->is_up = TRUE;
  g_free (key);
  if (session->owner)
    session->funcs.up (session);
}

static void
notify_down (InfLinkSession *session, gpointer data)
{
  GError *error = data;

  g_clear_pointer (&session->handshake_timer, g_source_destroy);
  session->is_up = FALSE;
  if (session->owner)
    session->funcs.down (session, error);
  g_error_free (error);
}

static GError *
take_close_error (InfLinkSession *session)
{
  g_mutex_lock (&session->lock);
  if (session->is_closing)
    {
      g_clear_error (&session->error);
      session->error
          = g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE, session->close_reason);
    }
  g_mutex_unlock (&session->lock);
  if (!session->error)
    session->error
        = g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE, "the peer closed the connection");
  return g_steal_pointer (&session->error);
}

/* Returns whether the handshake has produced a new link. */
static gboolean
establish (InfLinkSession *session)
{
  const InfLinkHandshakeOptions options = {
    .keypair = session->keypair,
    .rekey_bytes = session->rekey_bytes,
    .peer_id = session->is_dialed ? inf_endpoint_get_peer_id (session->endpoint) : NULL,
    .peer_name = session->peer_name,
    .credential = session->credential,
    .authorize = inf_link_session_authorize,
    .user_data = session,
  };

  if (!inf_link_connection_authenticate (session->connection, &options, &session->login,
                                         &session->error))
    return FALSE;
  if (session->login.name.generation > 0)
    {
      inf_link_session_hand_over (session);
      return FALSE;
    }
  inf_link_session_post (session, notify_up,
                         g_memdup2 (&session->login.remote_key, sizeof (InfPublicKey)));
  return TRUE;
}

/* A session's threads run one after another, and share one reference to it. */
static gpointer
run_thread (gpointer data)
{
  InfLinkSession *session = data;
  GQueue commands;

  if ((session->mux || establish (session)) && inf_link_loop (session))
    return NULL;

  g_autoptr (GError) error = take_close_error (session);
  if (g_error_matches (error, INF_ERROR, INF_ERROR_UNSUPPORTED))
    session->version_error = g_error_copy (error);
  g_mutex_lock (&session->lock);
  session->is_ending = TRUE;
  g_mutex_unlock (&session->lock);
  inf_link_exchange_fail_all (session, error);
  inf_link_port_fail_all (session, error);
  inf_link_loop_free (session);
  g_mutex_lock (&session->lock);
  session->is_ended = TRUE;
  take_commands (session, &commands);
  g_mutex_unlock (&session->lock);
  run_queue (session, &commands, FALSE);
  /* Close first: after `down`, the owner shuts the socket down, which would lose the goodbye. */
  if (session->connection)
    inf_link_connection_close (session->connection);
  inf_link_session_post (session, notify_down, g_error_copy (error));
  inf_link_session_unref (session);
  return NULL;
}

static void
shut_down (InfLinkSession *session, const char *reason)
{
  g_mutex_lock (&session->lock);
  if (!session->is_closing)
    {
      session->is_closing = TRUE;
      session->close_reason = g_strdup (reason);
    }
  g_cond_broadcast (&session->cond);
  /* Interrupt a thread that is blocked inside libssh. */
  if (session->connection && !session->is_up)
    inf_link_connection_shut_down (session->connection);
  g_mutex_unlock (&session->lock);
  inf_link_session_wake (session);
}

static gboolean
on_handshake_timer (gpointer data)
{
  InfLinkSession *session = data;

  session->handshake_timer = NULL;
  shut_down (session, "the SSH handshake timed out");
  return G_SOURCE_REMOVE;
}

/**
 * inf_link_session_start:
 *
 * Starts the handshake in a new thread.
 */
void
inf_link_session_start (InfLinkSession *session)
{
  g_autoptr (GSource) timer = g_timeout_source_new (INF_LINK_HANDSHAKE_MS);

  g_source_set_callback (timer, on_handshake_timer, session, NULL);
  g_source_attach (timer, session->context);
  session->handshake_timer = timer;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&session->lock);
  session->thread = g_thread_new ("infinity-link", run_thread, inf_link_session_ref (session));
}

/**
 * inf_link_session_close:
 * @reason: the error message for the `down` callback and all pending operations
 *
 * Closes a started session asynchronously.
 */
void
inf_link_session_close (InfLinkSession *session, const char *reason)
{
  shut_down (session, reason);
}

/**
 * inf_link_session_finish:
 *
 * Closes a started session, if it is not down yet, and waits for its thread. No callback runs
 * afterward.
 */
void
inf_link_session_finish (InfLinkSession *session)
{
  session->owner = NULL;
  shut_down (session, "this node closed the link");
  g_clear_pointer (&session->handshake_timer, g_source_destroy);
  if (session->thread)
    g_thread_join (g_steal_pointer (&session->thread));
}
