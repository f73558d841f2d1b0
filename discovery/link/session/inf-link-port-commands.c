#include "discovery/link/session/inf-link-session-private.h"

#include "common/inf-error.h"

/* Channel commands that the main context sends to the session thread. The channel state machine
 * is in inf-link-port-stream.c. */

typedef struct
{
  InfLinkPort *port;
  GBytes *header;
  gboolean has_splice;
  InfSplice splice;
  GError *error;
} PortCommand;

static PortCommand *
command_new (InfLinkPort *port, const InfSplice *splice)
{
  PortCommand *command = g_new0 (PortCommand, 1);

  command->port = inf_link_port_ref (port);
  command->has_splice = splice != NULL;
  command->splice = splice ? *splice : (InfSplice){ -1, -1 };
  return command;
}

static void
command_free (PortCommand *command)
{
  inf_link_port_unref (command->port);
  g_clear_pointer (&command->header, g_bytes_unref);
  g_clear_error (&command->error);
  g_free (command);
}

static void
open_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  PortCommand *command = data;
  InfLinkPort *port = command->port;
  const InfLinkOpen open = { INF_LINK_STREAM_CHANNEL, port->service, command->header };
  InfLinkStream *stream = NULL;
  g_autoptr (GError) error = NULL;

  if (is_alive && session->mux)
    stream = inf_link_mux_open (session->mux, &open);
  if (stream)
    {
      port->is_slow = command->has_splice && command->splice.is_slow;
      inf_link_port_hold (session, port, stream);
      if (command->has_splice)
        inf_link_port_attach (session, port, &command->splice);
    }
  else
    {
      error = is_alive ? g_error_new (INF_ERROR, INF_ERROR_TOO_LARGE,
                                      "too many open channels to this peer (the limit is %d)",
                                      INF_LINK_MAX_CHANNELS)
                       : inf_link_session_new_ended_error (session);
      inf_splice_close (&command->splice);
      port->is_finished = TRUE;
      inf_link_port_post_opened (session, port, error);
    }
  command_free (command);
}

/**
 * inf_link_session_open_port:
 * @session: an established session
 * @port: this node's end of the new channel, with its callbacks set
 * @header: data for the peer's service
 * @splice: (transfer full) (nullable): the descriptors, or %NULL to supply them later with
 *   inf_link_session_attach_port()
 */
void
inf_link_session_open_port (InfLinkSession *session, InfLinkPort *port, GBytes *header,
                            const InfSplice *splice)
{
  PortCommand *command = command_new (port, splice);

  command->header = g_bytes_ref (header);
  g_atomic_int_inc (&session->n_opened);
  inf_link_session_run (session, open_command, command);
}

/* Attaches the descriptors and writes the data that has arrived so far. */
static void
attach_late (InfLinkSession *session, PortCommand *command)
{
  inf_link_port_attach (session, command->port, &command->splice);
  inf_link_port_flush (session, command->port);
  inf_link_port_check_finished (session, command->port);
}

static void
attach_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  PortCommand *command = data;

  if (is_alive && !command->port->is_finished)
    attach_late (session, command);
  else
    inf_splice_reset (&command->splice);
  command_free (command);
}

/**
 * inf_link_session_attach_port:
 * @port: a channel that this node opened without descriptors, and that the peer has accepted
 * @splice: (transfer full): the descriptors to connect to the channel
 */
void
inf_link_session_attach_port (InfLinkSession *session, InfLinkPort *port, const InfSplice *splice)
{
  inf_link_session_run (session, attach_command, command_new (port, splice));
}

static void
accept_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  PortCommand *command = data;
  InfLinkPort *port = command->port;

  port->is_slow = command->splice.is_slow;
  port->is_accepted = TRUE;
  if (!is_alive || port->is_finished)
    {
      inf_splice_close (&command->splice);
      inf_link_port_post_closed (session, port);
      command_free (command);
      return;
    }
  if (port->end.stream)
    {
      inf_link_mux_accept (session->mux, port->end.stream);
      inf_link_port_widen (session, port);
    }
  attach_late (session, command);
  command_free (command);
}

/**
 * inf_link_session_accept_port:
 * @port: a channel that the peer has just opened, with its callbacks set
 * @splice: (transfer full): the descriptors to connect to the channel
 */
void
inf_link_session_accept_port (InfLinkSession *session, InfLinkPort *port, const InfSplice *splice)
{
  inf_link_session_run (session, accept_command, command_new (port, splice));
}

static void
refuse_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  PortCommand *command = data;

  if (is_alive && !command->port->is_finished)
    {
      if (command->port->end.stream)
        inf_link_mux_refuse (session->mux, command->port->end.stream, command->error);
      inf_link_port_finish (session, command->port, FALSE, NULL);
    }
  command_free (command);
}

void
inf_link_session_refuse_port (InfLinkSession *session, InfLinkPort *port, const GError *error)
{
  PortCommand *command = command_new (port, NULL);

  command->error = g_error_copy (error);
  inf_link_session_run (session, refuse_command, command);
}

static void
close_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  PortCommand *command = data;
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the channel was closed");

  if (is_alive && !command->port->is_finished)
    inf_link_port_abort (session, command->port, error);
  command_free (command);
}

/**
 * inf_link_session_close_port:
 *
 * Aborts the channel end @port, unless it has already finished.
 */
void
inf_link_session_close_port (InfLinkSession *session, InfLinkPort *port)
{
  inf_link_session_run (session, close_command, command_new (port, NULL));
}
