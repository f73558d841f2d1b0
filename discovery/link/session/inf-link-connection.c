#include "discovery/link/session/inf-link-session-private.h"

#include "common/inf-error.h"

#include <libssh/server.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Moves a link to a replacement connection. A short-lived session makes the handshake, and passes
 * its connection to the link's session.
 *
 * Both sides may dial at once, so connections have a generation, and each side uses the highest one
 * that it has. Closing a connection ends its link. A side therefore leaves the earlier connections
 * open, but unread, until it has heard from the peer on the new one. */

struct _InfLinkConnection
{
  guint generation;
  ssh_session ssh;
  ssh_event event;
  ssh_channel out_channel;
  ssh_channel in_channel;
  int guard_fd;
};

static void
free_ssh (ssh_session ssh, ssh_event event)
{
  if (event)
    {
      ssh_event_remove_session (event, ssh);
      ssh_event_free (event);
    }
  /* Avoid ssh_disconnect(), which leaks a socket that libssh did not open itself. */
  ssh_free (ssh);
}

static void
connection_free (InfLinkConnection *connection)
{
  if (!connection)
    return;
  free_ssh (connection->ssh, connection->event);
  if (connection->guard_fd >= 0)
    close (connection->guard_fd);
  g_free (connection);
}

static int
reject_message (ssh_session ssh, ssh_message message, void *user_data)
{
  return 1;
}

static InfLinkConnection *
take_connection (InfLinkSession *session)
{
  static struct ssh_server_callbacks_struct no_callbacks = { .size = sizeof no_callbacks };
  InfLinkConnection *connection = g_new (InfLinkConnection, 1);

  /* The handshake's callbacks point to @session, which the connection outlives. */
  ssh_set_message_callback (session->ssh, reject_message, NULL);
  if (!session->is_dialed)
    ssh_set_server_callbacks (session->ssh, &no_callbacks);
  connection->generation = session->name.generation;
  connection->ssh = g_steal_pointer (&session->ssh);
  connection->event = g_steal_pointer (&session->event);
  connection->out_channel = g_steal_pointer (&session->out_channel);
  connection->in_channel = g_steal_pointer (&session->in_channel);
  g_mutex_lock (&session->lock);
  connection->guard_fd = g_steal_fd (&session->guard_fd);
  g_mutex_unlock (&session->lock);
  return connection;
}

static void
retire_socket (InfLinkSession *session, int fd)
{
  if (session->n_retired_fds == G_N_ELEMENTS (session->retired_fds))
    {
      close (session->retired_fds[0]);
      memmove (session->retired_fds, session->retired_fds + 1,
               --session->n_retired_fds * sizeof *session->retired_fds);
    }
  session->retired_fds[session->n_retired_fds++] = fd;
}

void
inf_link_connection_close_retired (InfLinkSession *session)
{
  while (session->n_retired_fds > 0)
    close (session->retired_fds[--session->n_retired_fds]);
}

static void
replace_connection (InfLinkSession *session, InfLinkConnection *connection)
{
  guint64 transferred_bytes = inf_link_session_get_transferred_bytes (session);

  inf_link_loop_detach (session);
  free_ssh (session->ssh, session->event);
  session->generation = connection->generation;
  session->ssh = g_steal_pointer (&connection->ssh);
  session->event = g_steal_pointer (&connection->event);
  session->out_channel = connection->out_channel;
  session->in_channel = connection->in_channel;
  g_mutex_lock (&session->lock);
  retire_socket (session, session->guard_fd);
  session->guard_fd = g_steal_fd (&connection->guard_fd);
  session->earlier_transferred_bytes = transferred_bytes;
  inf_link_connection_read_addresses (session);
  g_mutex_unlock (&session->lock);
  inf_link_replay_resume (inf_link_mux_get_replay (session->mux));
  inf_link_loop_attach (session);
}

static void
adopt_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  g_mutex_lock (&session->lock);
  InfLinkConnection *connection = g_steal_pointer (&session->offered);
  g_mutex_unlock (&session->lock);

  if (is_alive && !session->error && connection->generation > session->generation
      && connection->guard_fd >= 0)
    replace_connection (session, connection);
  connection_free (connection);
}

/* Only the newest connection waits, in case the link's thread is blocked. */
static void
offer_connection (InfLinkSession *session, gpointer data)
{
  InfLinkConnection *connection = data;

  inf_peer_id_of_key (&session->remote_key, &session->peer_id);
  InfLinkSession *link = session->owner ? session->funcs.reconnected (session) : NULL;
  if (link)
    {
      link->newest_generation = MAX (link->newest_generation, connection->generation);
      g_mutex_lock (&link->lock);
      InfLinkConnection *waiting = link->offered;
      if (!waiting || waiting->generation < connection->generation)
        {
          link->offered = connection;
          connection = waiting;
        }
      g_mutex_unlock (&link->lock);
      if (!waiting)
        inf_link_session_run (link, adopt_command, NULL);
    }
  connection_free (connection);
}

/* Passes the connection of @session, whose handshake has completed, to the link that it names. */
void
inf_link_connection_hand_over (InfLinkSession *session)
{
  inf_link_session_post (session, offer_connection, take_connection (session));
}

/**
 * inf_link_session_name_replacement:
 * @ret_name: (out): the name for the next connection that this node dials for the link
 *
 * Returns: %FALSE if the link cannot be resumed
 */
gboolean
inf_link_session_name_replacement (InfLinkSession *session, InfLinkName *ret_name)
{
  guint generation = session->newest_generation + 1;

  if (generation % 2 != (session->is_dialed ? 1 : 0))
    generation++;
  if (session->public_name.id == 0 || generation > G_MAXINT32)
    return FALSE;
  session->newest_generation = generation;
  *ret_name = (InfLinkName){ session->public_name.id, generation };
  return TRUE;
}

static void
fail_if_reset_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  if (is_alive && inf_link_session_is_reset (session))
    inf_link_session_fail (session, g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE,
                                                         "the peer closed the connection"));
}

/* Reports that dialing @name has ended. If the link's connection was reset and the last attempt did
 * not replace it, the link fails. */
void
inf_link_session_replacement_ended (InfLinkSession *session, const InfLinkName *name)
{
  if (name->generation == session->newest_generation)
    inf_link_session_run (session, fail_if_reset_command, NULL);
}

/* Closes all connections of a session that has ended. Runs in the session thread. */
void
inf_link_connection_close (InfLinkSession *session)
{
  free_ssh (g_steal_pointer (&session->ssh), g_steal_pointer (&session->event));
  inf_link_connection_close_retired (session);
  /* guard_fd keeps the connection open until the session is freed. Shut it down now so that the
   * peer sees the disconnect. */
  g_mutex_lock (&session->lock);
  if (session->guard_fd >= 0)
    shutdown (session->guard_fd, SHUT_RDWR);
  g_mutex_unlock (&session->lock);
}

/* Saves the socket's addresses, which the kernel forgets on a reset. Call this with the lock. */
void
inf_link_connection_read_addresses (InfLinkSession *session)
{
  getsockname (session->guard_fd, (struct sockaddr *)&session->local_address,
               &(socklen_t){ sizeof session->local_address });
  getpeername (session->guard_fd, (struct sockaddr *)&session->remote_address,
               &(socklen_t){ sizeof session->remote_address });
}

/* Returns whether the connection ended without an orderly close by the peer. */
gboolean
inf_link_connection_is_reset (InfLinkSession *session)
{
  struct tcp_info info = { 0 };

  getsockopt (session->guard_fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){ sizeof info });
  return info.tcpi_state == TCP_CLOSE;
}

/**
 * inf_link_session_dup_address:
 * @is_remote: whether to return the peer's end of the connection instead of this node's
 *
 * Returns: (transfer full) (nullable): the address, or %NULL if there has been no connection
 */
GSocketAddress *
inf_link_session_dup_address (InfLinkSession *session, gboolean is_remote)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&session->lock);
  struct sockaddr_storage *address = is_remote ? &session->remote_address : &session->local_address;

  return g_socket_address_new_from_native (address, sizeof *address);
}
