#pragma once

#include <glib.h>

/* The most bytes that can be added at once. They fill two SSH packets, and are few enough for the
 * kernel to pass through TCP in one piece. */
#define INF_LINK_CHUNK_BYTES 65000

/**
 * InfLinkReplay:
 *
 * Makes a link's two byte streams independent of its connection. It counts the received bytes, and
 * holds the outgoing ones until the peer has acknowledged them. It does no I/O.
 *
 * On a replacement connection, each side first sends its count of received bytes (64 bits). It then
 * continues from the count that it gets from the peer, even in the middle of a frame.
 */
typedef struct _InfLinkReplay InfLinkReplay;

InfLinkReplay *inf_link_replay_new (void);
void inf_link_replay_free (InfLinkReplay *replay);

guint8 *inf_link_replay_reserve (InfLinkReplay *replay);
void inf_link_replay_commit (InfLinkReplay *replay, gsize size_bytes);
gsize inf_link_replay_peek (InfLinkReplay *replay, const guint8 **ret_data);
void inf_link_replay_advance (InfLinkReplay *replay, gsize size_bytes);
gboolean inf_link_replay_acknowledge (InfLinkReplay *replay, guint64 count_bytes, GError **error);
guint64 inf_link_replay_get_unacknowledged_bytes (InfLinkReplay *replay);
void inf_link_replay_trim (InfLinkReplay *replay);

gboolean inf_link_replay_receive (InfLinkReplay *replay, const guint8 **data, gsize *size_bytes,
                                  GError **error);
guint64 inf_link_replay_get_received_bytes (InfLinkReplay *replay);

void inf_link_replay_resume (InfLinkReplay *replay);
gboolean inf_link_replay_is_resuming (InfLinkReplay *replay);
