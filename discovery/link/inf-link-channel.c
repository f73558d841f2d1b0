#include "discovery/link/inf-link-channel-private.h"

struct _InfLinkChannel
{
  GObject parent_instance;

  const InfLinkChannelEnd *funcs;
  gpointer end;
  gboolean is_closed;
};

G_DEFINE_FINAL_TYPE (InfLinkChannel, inf_link_channel, G_TYPE_OBJECT)

static void
inf_link_channel_finalize (GObject *object)
{
  InfLinkChannel *self = INF_LINK_CHANNEL (object);

  self->funcs->free (self->end);
  G_OBJECT_CLASS (inf_link_channel_parent_class)->finalize (object);
}

static void
inf_link_channel_class_init (InfLinkChannelClass *class)
{
  G_OBJECT_CLASS (class)->finalize = inf_link_channel_finalize;

  g_signal_new ("closed", G_TYPE_FROM_CLASS (class), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_link_channel_init (InfLinkChannel *self)
{
}

/**
 * inf_link_channel_new:
 * @funcs: (transfer none): a static table of functions
 * @end: (transfer full): the transport's data, passed to @funcs
 *
 * Returns: (transfer full): the channel, which holds a reference to itself until
 *   inf_link_channel_emit_closed()
 */
InfLinkChannel *
inf_link_channel_new (const InfLinkChannelEnd *funcs, gpointer end)
{
  InfLinkChannel *channel = g_object_new (INF_TYPE_LINK_CHANNEL, NULL);

  channel->funcs = funcs;
  channel->end = end;
  return g_object_ref (channel);
}

void
inf_link_channel_emit_closed (InfLinkChannel *channel)
{
  if (channel->is_closed)
    return;
  channel->is_closed = TRUE;
  g_signal_emit_by_name (channel, "closed");
  g_object_unref (channel);
}

/**
 * inf_link_channel_attach:
 * @channel: a channel that this node opened without descriptors
 * @splice: (transfer full): the descriptors to connect to the channel
 *
 * Attaches descriptors and delivers everything that has arrived so far, including an end of file or
 * a reset if the other side has already closed. Call this only once.
 */
void
inf_link_channel_attach (InfLinkChannel *channel, const InfSplice *splice)
{
  channel->funcs->attach (channel->end, splice);
}

/**
 * inf_link_channel_close:
 *
 * Aborts the channel. Unsent data is lost, the sockets at both ends are reset, and `closed` is
 * emitted later.
 */
void
inf_link_channel_close (InfLinkChannel *channel)
{
  if (!channel->is_closed)
    channel->funcs->close (channel->end);
}

gboolean
inf_link_channel_is_closed (InfLinkChannel *channel)
{
  return channel->is_closed;
}

guint64
inf_link_channel_get_sent_bytes (InfLinkChannel *channel)
{
  return channel->funcs->get_sent_bytes (channel->end);
}

guint64
inf_link_channel_get_received_bytes (InfLinkChannel *channel)
{
  return channel->funcs->get_received_bytes (channel->end);
}
