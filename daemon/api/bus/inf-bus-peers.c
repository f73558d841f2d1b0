#include "daemon/api/bus/inf-bus-views.h"

#include "daemon/api/bus/inf-bus-subscribers.h"
#include "daemon/api/bus/inf-peer-notifier.h"

#define INTERFACE "org.infinitygrid.Node1"

/* The state needed to send D-Bus signals about peers to subscribed clients. The Node1 interface
 * skeleton owns it. */
typedef struct
{
  InfNode *node;
  InfBusSubscribers *subscribers;
  InfPeerNotifier *notifier;
  gboolean is_watched;
  guint source;
} Peers;

static GVariant *
describe_peer (const InfPeerId *id, gpointer user_data)
{
  Peers *peers = user_data;
  InfGossip *gossip = inf_node_get_gossip (peers->node);
  g_autoptr (InfPeerInfo) info = gossip ? inf_gossip_lookup (gossip, id) : NULL;

  return info ? inf_view_describe_peer (peers->node, info) : NULL;
}

static void
emit_peer_signal (InfPeerNotifierType type, const InfPeerId *id, GVariant *fields,
                  gpointer user_data)
{
  static const char *const signals[] = {
    [INF_PEER_NOTIFIER_JOINED] = "PeerJoined",
    [INF_PEER_NOTIFIER_CHANGED] = "PeerChanged",
    [INF_PEER_NOTIFIER_GONE] = "PeerGone",
  };
  Peers *peers = user_data;
  g_autofree char *text = inf_peer_id_to_text (id);
  g_autoptr (GVariant) arguments = g_variant_ref_sink (g_variant_new ("(s@a{sv})", text, fields));

  if (peers->is_watched)
    inf_bus_subscribers_emit (peers->subscribers, INTERFACE, signals[type], arguments);
}

static void schedule (Peers *peers);

static gboolean
on_deadline (gpointer user_data)
{
  Peers *peers = user_data;

  peers->source = 0;
  inf_peer_notifier_tick (peers->notifier, g_get_monotonic_time ());
  schedule (peers);
  return G_SOURCE_REMOVE;
}

static void
schedule (Peers *peers)
{
  gint64 deadline_us = inf_peer_notifier_get_deadline_us (peers->notifier);
  gint64 left_us = deadline_us - g_get_monotonic_time ();
  gint64 wait_us = MAX (left_us, 0);

  if (peers->source == 0 && deadline_us != G_MAXINT64)
    peers->source = g_timeout_add ((guint)(wait_us / 1000) + 1, on_deadline, peers);
}

static void
on_peer_changed (InfNode *node, const InfPeerId *id, gpointer user_data)
{
  Peers *peers = g_object_get_data (user_data, "peers");

  if (!peers->is_watched)
    return;
  inf_peer_notifier_changed (peers->notifier, id, g_get_monotonic_time ());
  schedule (peers);
}

static void
on_peer_gone (InfNode *node, const InfPeerId *id, gpointer user_data)
{
  Peers *peers = g_object_get_data (user_data, "peers");

  if (peers->is_watched)
    inf_peer_notifier_gone (peers->notifier, id, g_get_monotonic_time ());
}

/* Describing a peer is expensive, so changes are tracked only while a client subscribes. */
static void
on_subscribers_changed (gpointer subscribers, gpointer user_data)
{
  Peers *peers = user_data;
  InfGossip *gossip = inf_node_get_gossip (peers->node);
  gboolean is_watched = inf_bus_subscribers_get_length (subscribers) > 0;

  if (is_watched == peers->is_watched)
    return;
  inf_peer_notifier_forget_all (peers->notifier);
  /* The present peers must not be reported as joined, so this comes before any signal is sent. */
  g_autoptr (GPtrArray) present = is_watched && gossip ? inf_gossip_list (gossip) : NULL;
  for (guint i = 0; present && i < present->len; i++)
    inf_peer_notifier_changed (peers->notifier, &((const InfPeerInfo *)present->pdata[i])->id, 0);
  peers->is_watched = is_watched;
}

/* Forgets all peers when this node disconnects, so that each peer is reported as joined when it
 * is seen again. */
static void
on_state_changed (InfNode *node, gpointer user_data)
{
  Peers *peers = g_object_get_data (user_data, "peers");

  if (!inf_node_get_gossip (node))
    inf_peer_notifier_forget_all (peers->notifier);
}

static const InfBusMethod methods[] = {
  { "SubscribePeers", G_CALLBACK (inf_bus_handle_subscribe), INF_BUS_OP },
  { "UnsubscribePeers", G_CALLBACK (inf_bus_handle_unsubscribe), INF_BUS_OP },
  { NULL },
};

static void
peers_free (gpointer data)
{
  Peers *peers = data;

  g_clear_handle_id (&peers->source, g_source_remove);
  inf_peer_notifier_free (peers->notifier);
  inf_bus_subscribers_free (peers->subscribers);
  g_free (peers);
}

/**
 * inf_bus_peers_watch:
 * @skeleton: (type InfDBusNode1)
 *
 * Adds SubscribePeers, UnsubscribePeers and the peer signals to @skeleton.
 */
void
inf_bus_peers_watch (InfNode *node, GDBusInterfaceSkeleton *skeleton)
{
  Peers *peers = g_new0 (Peers, 1);

  peers->node = node;
  peers->subscribers = inf_bus_subscribers_new (on_subscribers_changed, peers);
  peers->notifier = inf_peer_notifier_new (describe_peer, emit_peer_signal, peers);
  g_object_set_data_full (G_OBJECT (skeleton), "peers", peers, peers_free);
  inf_bus_add_methods (skeleton, methods, node, peers->subscribers);
  g_signal_connect_object (node, "peer-changed", G_CALLBACK (on_peer_changed), skeleton, 0);
  g_signal_connect_object (node, "peer-gone", G_CALLBACK (on_peer_gone), skeleton, 0);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (on_state_changed), skeleton, 0);
  g_signal_connect_object (node, "state-changed", G_CALLBACK (on_state_changed), skeleton, 0);
}
