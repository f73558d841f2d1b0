#include "discovery/link/inf-links-private.h"

#include "common/inf-error.h"
#include "discovery/link/inf-link-channel-private.h"
#include "discovery/link/inf-link-loopback.h"

#include <string.h>

/* Incoming and outgoing channels (byte streams between nodes). This is the part that runs in the
 * main context. */

#define OPEN_TIMEOUT_MS 60000

struct _InfLinkIncoming
{
  InfPeerId peer_id;
  GBytes *header;
  InfLinkSession *session; /* set for a channel over a link */
  InfLinkPort *port;
  InfLinksOp *local_op; /* set for a channel from this node to itself */
};

/* The transport data of a channel that runs over a link. */

typedef struct
{
  InfLinkSession *session;
  InfLinkPort *port;
} LinkEnd;

static void
link_end_attach (gpointer data, const InfSplice *splice)
{
  LinkEnd *end = data;

  inf_link_session_attach_port (end->session, end->port, splice);
}

static void
link_end_close (gpointer data)
{
  LinkEnd *end = data;

  inf_link_session_close_port (end->session, end->port);
}

static guint64
link_end_get_sent_bytes (gpointer data)
{
  LinkEnd *end = data;

  return __atomic_load_n (&end->port->sent_bytes, __ATOMIC_RELAXED);
}

static guint64
link_end_get_received_bytes (gpointer data)
{
  LinkEnd *end = data;

  return __atomic_load_n (&end->port->received_bytes, __ATOMIC_RELAXED);
}

static void
link_end_free (gpointer data)
{
  LinkEnd *end = data;

  inf_link_session_unref (end->session);
  inf_link_port_unref (end->port);
  g_free (end);
}

static const InfLinkChannelEnd link_end_funcs = {
  .attach = link_end_attach,
  .close = link_end_close,
  .get_sent_bytes = link_end_get_sent_bytes,
  .get_received_bytes = link_end_get_received_bytes,
  .free = link_end_free,
};

static void
on_port_closed (InfLinkPort *port, gpointer user_data)
{
  inf_link_channel_emit_closed (user_data);
}

static const InfLinkPortFuncs channel_port_funcs = { NULL, on_port_closed };

static InfLinkChannel *
channel_on_link (InfLinkSession *session, InfLinkPort *port)
{
  LinkEnd *end = g_new (LinkEnd, 1);

  *end = (LinkEnd){ inf_link_session_ref (session), inf_link_port_ref (port) };
  InfLinkChannel *channel = inf_link_channel_new (&link_end_funcs, end);
  inf_link_port_set_funcs (port, &channel_port_funcs, channel);
  return channel;
}

static void
incoming_free (InfLinkIncoming *incoming)
{
  g_clear_pointer (&incoming->local_op, inf_links_op_unref);
  g_clear_pointer (&incoming->session, inf_link_session_unref);
  g_clear_pointer (&incoming->port, inf_link_port_unref);
  g_bytes_unref (incoming->header);
  g_free (incoming);
}

static void
dispatch (InfLinks *links, const char *name, InfLinkIncoming *incoming)
{
  const InfLinksService *service = g_hash_table_lookup (links->services, name);
  g_autoptr (GError) error = NULL;

  if (service)
    {
      service->func (incoming, service->user_data);
      return;
    }
  error = g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND, "the peer does not support service '%s'",
                       name);
  inf_link_incoming_reject (incoming, error);
}

/**
 * inf_links_handle_channel:
 * @port: (transfer full): this node's end of the incoming channel
 *
 * Dispatches a channel that the peer opened on @session to the service that it names.
 */
void
inf_links_handle_channel (InfLinkSession *session, InfLinkPort *port)
{
  InfLinkIncoming *incoming = g_new0 (InfLinkIncoming, 1);

  incoming->peer_id = *inf_link_session_get_peer_id (session);
  incoming->header = g_bytes_ref (port->header);
  incoming->session = inf_link_session_ref (session);
  incoming->port = port;
  dispatch (inf_link_session_get_owner (session), port->service, incoming);
}

const InfPeerId *
inf_link_incoming_get_peer_id (InfLinkIncoming *incoming)
{
  return &incoming->peer_id;
}

/* Returns whether @incoming arrived on a link that is not relayed. */
gboolean
inf_link_incoming_is_direct (InfLinkIncoming *incoming)
{
  return incoming->session && !inf_link_session_get_route (incoming->session).is_relayed;
}

/**
 * inf_link_incoming_get_header:
 *
 * Returns: (transfer none): the untrusted header that the opener sent to the service
 */
GBytes *
inf_link_incoming_get_header (InfLinkIncoming *incoming)
{
  return incoming->header;
}

/* Returns @channel to the opener, or closes it if the opener is no longer waiting. */
static void
give_channel (InfLinksOp *op, InfLinkChannel *channel)
{
  g_autoptr (GTask) task = inf_links_op_take_task (op);

  if (task)
    g_task_return_pointer (task, channel, g_object_unref);
  else
    {
      inf_link_channel_close (channel);
      g_object_unref (channel);
    }
}

static InfLinkChannel *
accept_local (InfLinksOp *op, const InfSplice *splice)
{
  InfLinkChannel *opening, *serving;

  inf_link_loopback_start (op->owns_splice ? &op->splice : NULL, splice, &opening, &serving);
  op->owns_splice = FALSE;
  give_channel (op, opening);
  return serving;
}

/**
 * inf_link_incoming_accept:
 * @incoming: (transfer full): the channel request
 * @splice: (transfer full): the descriptors to connect
 *
 * Accepts a channel. It ends when both directions have ended.
 *
 * Returns: (transfer full): this node's end of the channel, which closes soon if the opener has
 *   already disconnected
 */
InfLinkChannel *
inf_link_incoming_accept (InfLinkIncoming *incoming, const InfSplice *splice)
{
  InfLinkChannel *channel;

  if (incoming->local_op)
    channel = accept_local (incoming->local_op, splice);
  else
    {
      channel = channel_on_link (incoming->session, incoming->port);
      inf_link_session_accept_port (incoming->session, incoming->port, splice);
    }
  incoming_free (incoming);
  return channel;
}

/**
 * inf_link_incoming_reject:
 * @incoming: (transfer full): the channel request
 * @error: the error whose code and message are sent to the opener
 */
void
inf_link_incoming_reject (InfLinkIncoming *incoming, const GError *error)
{
  if (incoming->local_op)
    inf_links_op_fail (incoming->local_op, error);
  else
    inf_link_session_refuse_port (incoming->session, incoming->port, error);
  incoming_free (incoming);
}

static void
on_port_opened (InfLinkPort *port, const GError *error, gpointer user_data)
{
  InfLinksOp *op = user_data;

  if (error)
    inf_links_op_fail (op, error);
  else
    give_channel (op, channel_on_link (op->session, port));
  inf_links_op_unref (op);
}

static const InfLinkPortFuncs opening_funcs = { on_port_opened, NULL };

static void
open_start_local (InfLinksOp *op)
{
  InfLinkIncoming *incoming = g_new0 (InfLinkIncoming, 1);

  incoming->peer_id = *inf_keypair_get_peer_id (op->links->keypair);
  incoming->header = g_bytes_ref (op->request);
  incoming->local_op = inf_links_op_ref (op);
  dispatch (op->links, op->name, incoming);
}

static void
open_start (InfLinksOp *op)
{
  const InfSplice *splice = op->owns_splice ? &op->splice : NULL;
  op->port = inf_link_port_new (op->name, FALSE);
  inf_link_port_set_funcs (op->port, &opening_funcs, inf_links_op_ref (op));
  op->owns_splice = FALSE;
  inf_link_session_open_port (op->session, op->port, op->request, splice);
}

static void
open_abandon (InfLinksOp *op)
{
  if (op->port)
    inf_link_session_close_port (op->session, op->port);
}

static const InfLinksOpFuncs open_funcs = { open_start, open_start_local, open_abandon };

/**
 * inf_links_open_channel_async:
 * @peer_id: the peer; a channel to this node itself needs no link
 * @header: (nullable): data for the service, at most 32 KiB
 * @splice: (transfer full) (nullable): the descriptors to connect, which are read even before the
 *   service accepts; pass %NULL to attach them later with inf_link_channel_attach()
 * @cancellable: (nullable): cancels opening, but does not close an open channel
 *
 * Opens a channel to @service. Opening times out after 60 seconds.
 */
void
inf_links_open_channel_async (InfLinks *links, const InfPeerId *peer_id, const char *service,
                              GBytes *header, const InfSplice *splice, GCancellable *cancellable,
                              GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (InfEndpoint) endpoint = inf_links_locate (links, peer_id);
  GTask *task = g_task_new (links, cancellable, callback, user_data);
  gsize size = header ? g_bytes_get_size (header) : 0;

  /* If the channel has no descriptors yet, return it to the caller even if the operation was
   * cancelled meanwhile, because only the caller can close it. */
  g_task_set_check_cancellable (task, splice != NULL);
  if (size > INF_LINK_CHANNEL_HEADER_MAX_BYTES || strlen (service) > INF_LINK_NAME_MAX_BYTES)
    {
      if (splice)
        inf_splice_close (splice);
      g_task_return_new_error (
          task, INF_ERROR, INF_ERROR_TOO_LARGE,
          "cannot open a channel to '%s': the header is too large (%" G_GSIZE_FORMAT
          " bytes; the limit is %d)",
          service, size, INF_LINK_CHANNEL_HEADER_MAX_BYTES);
      g_object_unref (task);
      return;
    }
  InfLinksOp *op = inf_links_op_new (links, &open_funcs, endpoint, OPEN_TIMEOUT_MS, task, service);
  op->request = header ? g_bytes_ref (header) : g_bytes_new (NULL, 0);
  op->owns_splice = splice != NULL;
  if (splice)
    op->splice = *splice;
  inf_links_submit (links, op);
  inf_links_op_unref (op);
}

/* Like inf_links_open_channel_async(), but never through a relay. */
void
inf_links_open_direct_channel_async (InfLinks *links, const InfPeerId *peer_id, const char *service,
                                     GBytes *header, const InfSplice *splice, guint timeout_ms,
                                     GCancellable *cancellable, GAsyncReadyCallback callback,
                                     gpointer user_data)
{
  GTask *task = g_task_new (links, cancellable, callback, user_data);
  g_autoptr (InfEndpoint) endpoint = inf_links_locate (links, peer_id);
  InfLinksOp *op = inf_links_op_new (links, &open_funcs, endpoint, timeout_ms, task, service);

  op->request = header ? g_bytes_ref (header) : g_bytes_new (NULL, 0);
  op->splice = *splice;
  op->owns_splice = TRUE;
  op->needs_direct = TRUE;
  inf_links_submit (links, op);
  inf_links_op_unref (op);
}

/**
 * inf_links_open_channel_finish:
 * @error: #INF_ERROR_UNREACHABLE, #INF_ERROR_CANCELLED, #INF_ERROR_TOO_LARGE, #INF_ERROR_NOT_FOUND
 *   if the peer lacks the service, or the service's error
 *
 * Returns: (transfer full) (nullable): this node's end of the channel, which the peer's service has
 *   accepted
 */
InfLinkChannel *
inf_links_open_channel_finish (InfLinks *links, GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

/**
 * inf_links_add_service:
 * @service: the service's name, at most 64 bytes
 * @func: called in the main context for each channel that a member opens
 * @destroy: (nullable): frees @user_data
 *
 * Registers a service, replacing any service with the same name.
 */
void
inf_links_add_service (InfLinks *links, const char *service, InfLinkServiceFunc func,
                       gpointer user_data, GDestroyNotify destroy)
{
  InfLinksService *added = g_new (InfLinksService, 1);

  *added = (InfLinksService){ func, user_data, destroy };
  g_hash_table_insert (links->services, g_strdup (service), added);
}
