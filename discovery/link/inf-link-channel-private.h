#pragma once

#include "discovery/link/inf-link-channel.h"

/**
 * InfLinkChannelEnd:
 * @attach: attaches descriptors to a channel that was opened without any
 * @close: aborts the channel
 * @get_sent_bytes: returns the number of bytes read from the local descriptors
 * @get_received_bytes: returns the number of bytes received from the other end
 * @free: frees the transport's data
 *
 * The transport of a channel: either an SSH link to a peer, or a loopback thread within this
 * process.
 */
typedef struct
{
  void (*attach) (gpointer end, const InfSplice *splice);
  void (*close) (gpointer end);
  guint64 (*get_sent_bytes) (gpointer end);
  guint64 (*get_received_bytes) (gpointer end);
  void (*free) (gpointer end);
} InfLinkChannelEnd;

InfLinkChannel *inf_link_channel_new (const InfLinkChannelEnd *funcs, gpointer end);
void inf_link_channel_emit_closed (InfLinkChannel *channel);
