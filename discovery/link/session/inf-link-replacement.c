#include "discovery/link/session/inf-link-session-private.h"

#include "common/inf-error.h"

/* Moves a link to a replacement connection. A short-lived session makes the handshake, and passes
 * its connection to the link's session.
 *
 * Both sides may dial at once, so connections have a generation, and each side uses the highest one
 * that it has. Closing a connection ends its link. A side therefore leaves the earlier connections
 * open, but unread, until it has heard from the peer on the new one. */

#define MAX_RETIRED 4

static gboolean
is_newer (const InfLinkConnection *a, const InfLinkConnection *b)
{
  return inf_link_connection_get_generation (a) > inf_link_connection_get_generation (b);
}

static void
notify_moved (InfLinkSession *session, gpointer data)
{
  if (session->owner && session->is_up && session->funcs.moved)
    session->funcs.moved (session);
}

static void
replace_connection (InfLinkSession *session, InfLinkConnection *connection)
{
  InfLinkConnection *earlier = session->connection;

  inf_link_loop_detach (session);
  inf_link_connection_stop (earlier);
  g_mutex_lock (&session->lock);
  session->earlier_transferred_bytes += inf_link_connection_get_transferred_bytes (earlier);
  session->connection = connection;
  g_mutex_unlock (&session->lock);
  if (session->retired.length == MAX_RETIRED)
    inf_link_connection_free (g_queue_pop_head (&session->retired));
  g_queue_push_tail (&session->retired, earlier);
  inf_link_replay_resume (inf_link_mux_get_replay (session->mux));
  inf_link_loop_attach (session);
  inf_link_session_post (session, notify_moved, NULL);
}

static void
adopt_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  g_mutex_lock (&session->lock);
  InfLinkConnection *connection = g_steal_pointer (&session->offered);
  g_mutex_unlock (&session->lock);

  if (is_alive && !session->error && is_newer (connection, session->connection))
    replace_connection (session, g_steal_pointer (&connection));
  inf_link_connection_free (connection);
}

/* Only the newest connection waits, in case the link's thread is blocked. */
static void
offer_connection (InfLinkSession *session, gpointer data)
{
  InfLinkConnection *connection = data;

  inf_peer_id_of_key (&session->login.remote_key, &session->peer_id);
  InfLinkSession *link = session->owner ? session->funcs.reconnected (session) : NULL;
  if (link)
    {
      link->newest_generation = MAX (link->newest_generation, session->login.name.generation);
      g_mutex_lock (&link->lock);
      InfLinkConnection *waiting = link->offered;
      if (!waiting || is_newer (connection, waiting))
        {
          link->offered = connection;
          connection = waiting;
        }
      g_mutex_unlock (&link->lock);
      if (!waiting)
        inf_link_session_run (link, adopt_command, NULL);
    }
  inf_link_connection_free (connection);
}

/* Passes the connection of @session, whose handshake has completed, to the link that it names. */
void
inf_link_session_hand_over (InfLinkSession *session)
{
  g_mutex_lock (&session->lock);
  InfLinkConnection *connection = g_steal_pointer (&session->connection);
  g_mutex_unlock (&session->lock);
  inf_link_session_post (session, offer_connection, connection);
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
