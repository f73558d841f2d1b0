#pragma once

#include "discovery/link/inf-splice.h"

#include <glib-object.h>

#define INF_TYPE_LINK_CHANNEL (inf_link_channel_get_type ())
G_DECLARE_FINAL_TYPE (InfLinkChannel, inf_link_channel, INF, LINK_CHANNEL, GObject)

/**
 * InfLinkChannel:
 *
 * One end of an open channel: a two-way byte stream between file descriptors on two nodes. Dropping
 * the last reference does not close it. It stays open until both directions have ended,
 * inf_link_channel_close() is called, or the connection to the peer goes down.
 *
 * The signal `closed` is emitted once.
 */

void inf_link_channel_attach (InfLinkChannel *channel, const InfSplice *splice);
void inf_link_channel_close (InfLinkChannel *channel);
gboolean inf_link_channel_is_closed (InfLinkChannel *channel);
guint64 inf_link_channel_get_sent_bytes (InfLinkChannel *channel);
guint64 inf_link_channel_get_received_bytes (InfLinkChannel *channel);
