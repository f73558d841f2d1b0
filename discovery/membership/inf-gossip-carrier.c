#include "discovery/membership/inf-gossip-carrier.h"

#include "common/inf-backoff.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/rpc/inf-rpc.h"

/* Each datagram is sent as a call with an empty reply. Datagrams are dropped when too many calls
 * to a peer are pending, and during the backoff after a failed call. */
#define MAX_PENDING 32
#define MAX_PEERS 4096

typedef struct
{
  GBytes *datagram;
} Carried;

static const InfField carried_fields[] = { { "datagram", INF_BYTES (Carried, datagram) } };
static const InfRecordType carried_type = { "gossip", INF_FIELDS (Carried, carried_fields),
                                            .max_size_bytes = INF_CARRIED_MAX_SIZE_BYTES + 1024 };
static const InfRpcMethod gossip_method = { "gossip", &carried_type, .timeout_ms = 10000 };

static const InfBackoff backoff
    = { .first_us = 2 * G_TIME_SPAN_SECOND, .factor = 2, .max_us = 120 * G_TIME_SPAN_SECOND };

typedef struct
{
  InfPeerId id;
  guint n_pending;
  guint n_failures; /* the number of consecutive failed calls */
  gint64 paused_until_us;
} Peer;

struct _InfGossipCarrier
{
  grefcount ref_count;
  InfGossip *gossip; /* NULL after inf_gossip_carrier_free() */
  InfLinks *links;
  GCancellable *cancellable;
  GHashTable *peers; /* InfPeerId → Peer */
};

typedef struct
{
  InfGossipCarrier *carrier;
  InfPeerId id;
} Delivery;

static void
unref (InfGossipCarrier *carrier)
{
  if (!g_ref_count_dec (&carrier->ref_count))
    return;
  g_object_unref (carrier->cancellable);
  g_hash_table_unref (carrier->peers);
  g_free (carrier);
}

static gboolean
is_idle (gpointer key, gpointer value, gpointer data)
{
  const Peer *peer = value;
  const gint64 *now_us = data;

  return peer->n_pending == 0 && peer->paused_until_us < *now_us;
}

static Peer *
ensure_peer (InfGossipCarrier *carrier, const InfPeerId *id, gint64 now_us)
{
  Peer *peer = g_hash_table_lookup (carrier->peers, id);

  if (peer)
    return peer;
  if (g_hash_table_size (carrier->peers) >= MAX_PEERS)
    g_hash_table_foreach_remove (carrier->peers, is_idle, &now_us);
  peer = g_new0 (Peer, 1);
  peer->id = *id;
  g_hash_table_insert (carrier->peers, &peer->id, peer);
  return peer;
}

static void
note_result (Peer *peer, gboolean is_delivered)
{
  peer->n_pending--;
  if (is_delivered)
    {
      peer->n_failures = 0;
      peer->paused_until_us = 0;
      return;
    }
  /* All calls that waited for one dial fail together, which is one failure. */
  if (g_get_monotonic_time () < peer->paused_until_us)
    return;
  peer->paused_until_us
      = g_get_monotonic_time () + inf_backoff_get_delay_us (&backoff, peer->n_failures++);
}

static void
on_delivered (GObject *source, GAsyncResult *result, gpointer data)
{
  Delivery *delivery = data;
  InfGossipCarrier *carrier = delivery->carrier;
  Peer *peer = g_hash_table_lookup (carrier->peers, &delivery->id);
  gboolean is_delivered = inf_rpc_call_finish (result, NULL, NULL);

  if (peer)
    note_result (peer, is_delivered);
  unref (carrier);
  g_free (delivery);
}

static void
carry (const InfPeerId *id, const char *const *addresses, GBytes *datagram, gpointer data)
{
  InfGossipCarrier *carrier = data;
  gint64 now_us = g_get_monotonic_time ();
  Peer *peer = ensure_peer (carrier, id, now_us);

  if (peer->n_pending >= MAX_PENDING || now_us < peer->paused_until_us)
    return;
  g_autoptr (InfEndpoint) endpoint = inf_endpoint_new (id, addresses);
  Delivery *delivery = g_new0 (Delivery, 1);
  delivery->carrier = carrier;
  delivery->id = *id;
  g_ref_count_inc (&carrier->ref_count);
  peer->n_pending++;
  /* On first contact, the peer has no record from which the links could take its addresses. */
  inf_links_connect_async (carrier->links, endpoint, carrier->cancellable, NULL, NULL);
  inf_rpc_call_async (carrier->links, id, &gossip_method, &(Carried){ datagram },
                      carrier->cancellable, on_delivered, delivery);
}

static void
on_call (InfRpcCall *call, gpointer request, gpointer data)
{
  InfGossipCarrier *carrier = data;
  const InfPeerId id = *inf_rpc_get_peer_id (call);
  Peer *peer = g_hash_table_lookup (carrier->peers, &id);

  inf_rpc_return (call, NULL);
  /* The peer has just sent a datagram, so it is reachable. End the backoff. */
  if (peer)
    peer->paused_until_us = 0;
  if (carrier->gossip)
    inf_gossip_receive_carried (carrier->gossip, &id, ((Carried *)request)->datagram);
}

/**
 * inf_gossip_carrier_new:
 * @gossip: the gossip service, not started yet; must outlive the carrier
 * @links: the SSH connections to tunnel over; must outlive the carrier
 *
 * Returns: (transfer full): a new carrier
 */
InfGossipCarrier *
inf_gossip_carrier_new (InfGossip *gossip, InfLinks *links)
{
  InfGossipCarrier *carrier = g_new0 (InfGossipCarrier, 1);

  g_ref_count_init (&carrier->ref_count);
  carrier->gossip = gossip;
  carrier->links = links;
  carrier->cancellable = g_cancellable_new ();
  carrier->peers = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, g_free);
  g_ref_count_inc (&carrier->ref_count);
  inf_rpc_add_handler (links, &gossip_method, on_call, carrier, (GDestroyNotify)unref);
  inf_gossip_set_carrier (gossip, carry, carrier);
  return carrier;
}

/**
 * inf_gossip_carrier_free:
 * @carrier: (nullable): a carrier whose gossip has stopped
 */
void
inf_gossip_carrier_free (InfGossipCarrier *carrier)
{
  if (!carrier)
    return;
  inf_gossip_set_carrier (carrier->gossip, NULL, NULL);
  carrier->gossip = NULL;
  g_cancellable_cancel (carrier->cancellable);
  unref (carrier);
}

/* Forgets all failures. Call this when peers may have become reachable. */
void
inf_gossip_carrier_reset_backoff (InfGossipCarrier *carrier)
{
  GHashTableIter iter;
  Peer *peer;

  g_hash_table_iter_init (&iter, carrier->peers);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&peer))
    {
      peer->n_failures = 0;
      peer->paused_until_us = 0;
    }
}
