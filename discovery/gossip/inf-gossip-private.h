#pragma once

#include "discovery/gossip/inf-clone-watch.h"
#include "discovery/gossip/inf-gossip-core.h"
#include "discovery/gossip/inf-gossip-storage.h"
#include "discovery/gossip/inf-gossip.h"
#include "discovery/gossip/inf-peer-cache.h"
#include "discovery/gossip/socket/inf-gossip-socket.h"
#include "discovery/gossip/socket/inf-interface-watch.h"
#include "discovery/gossip/socket/inf-tcp-prober.h"

struct _InfGossip
{
  GObject parent_instance;

  InfMembership *membership;
  guint16 port;
  InfGossipStorage *storage;
  gboolean uses_multicast;

  InfPeerInfo *capacity; /* the latest value given to inf_gossip_set_self() */

  InfGossipCore *core; /* the protocol state, or NULL if not running */
  InfPeerCache *peers;
  InfGossipSocket *socket;
  InfInterfaceWatch *interface_watch; /* NULL if rtnetlink is unavailable */
  GBytes *own_addresses;              /* the InfAddress array from the last interface scan */
  InfCloneWatch *clone_watch;
  gboolean has_reported_clone;
  InfTcpProber *prober;
  InfGossipCarryFunc carry; /* sends datagrams over TCP links; may be NULL */
  gpointer carry_data;
  gboolean is_listening; /* whether the handlers of a message are running */
  InfSupernode supernode;
  gboolean is_relay;
  char public_address[INF_PEER_PUBLIC_ADDRESS_MAX_BYTES + 1];
  guint n_lookups; /* pending DNS lookups */
  GSource *timer;
  gint64 deadline_us;  /* when the timer can fire at the earliest */
  gint64 suspended_us; /* total suspend time since boot */
  gint64 refresh_us;
  gint64 save_us; /* when to save the state, or G_MAXINT64 if not needed */
};

/* Defined in inf-gossip-delivery.c. */
void inf_gossip_deliver (InfGossip *self, const InfSwimAction *action);
void inf_gossip_tcp_probe (InfGossip *self, const InfSwimAction *action);
void inf_gossip_tcp_probed (InfGossip *self, const InfPeerId *peer, const InfAddress *address,
                            InfSwimTcpProbe tcp_probe);
