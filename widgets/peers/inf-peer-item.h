#pragma once

#include <glib-object.h>

/**
 * InfPeerDetails:
 * @state: "self", "alive", "reclaimed", "suspect", "away", "dead" or "left"
 * @address: "" if unknown
 * @rtt_us: the round-trip time, or -1 if unknown
 * @price: microcredits per second
 *
 * A peer as reported by Node1.
 */
typedef struct
{
  char *id;
  char *name;
  char *state;
  char *address;
  char *os;
  guint cores;
  guint slots_total;
  guint slots_free;
  guint64 memory_bytes;
  guint64 price;
  guint load_milli;
  gint64 rtt_us;
  gint64 last_seen_ms;
  gboolean is_hosting;
  GVariant *neighbors; /* a(sxi): peer id, round-trip time, loss; or NULL */
} InfPeerDetails;

#define INF_TYPE_PEER_ITEM (inf_peer_item_get_type ())

G_DECLARE_FINAL_TYPE (InfPeerItem, inf_peer_item, INF, PEER_ITEM, GObject)

InfPeerItem *inf_peer_item_new (GVariant *peer);

const InfPeerDetails *inf_peer_item_get_details (InfPeerItem *self);
gboolean inf_peer_item_matches (InfPeerItem *self, const char *folded);

void inf_peer_item_update (InfPeerItem *self, GVariant *peer);

char *inf_peer_item_describe_state (const char *state);
