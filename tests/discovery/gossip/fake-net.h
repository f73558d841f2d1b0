#pragma once

#include "discovery/gossip/inf-gossip-core.h"

#include <glib.h>

#define FAKE_NET_MAX_NODES 32
#define FAKE_NET_NOW_UNIX_US G_GINT64_CONSTANT (1700000000000000)

typedef struct
{
  InfMembership *membership;
  InfGossipCore *core; /* NULL unless running */
  InfAddress address;
  guint32 incarnation; /* the value that the driver would have saved */
  gint64 stalled_until_us;
  guint island;          /* its side of a partition */
  gboolean is_unplugged; /* TCP probes get no response */
  guint n_sent;
  guint64 sent_bytes;
  guint n_joined, n_dead, n_left; /* event counters */
} FakeNode;

/* A deterministic LAN in virtual time. Every node receives multicasts, and datagrams take 100 to
 * 1100 µs and may be lost. TCP probes connect to running and stalled nodes, and are refused by
 * killed ones. */
typedef struct
{
  gint64 now_us;
  guint loss_percent;
  gint64 delay_us; /* added to each datagram's travel time */
  guint64 seed;
  GRand *rand;
  gboolean has_multicast;
  gboolean is_blocked[FAKE_NET_MAX_NODES][FAKE_NET_MAX_NODES]; /* from, to */
  InfKeypair *founder;
  InfMembership *founder_membership;
  FakeNode nodes[FAKE_NET_MAX_NODES];
  guint n_nodes;
  guint n_multicasts;
  GSequence *flights;
  /* The most recent datagram, which tests can capture and replay. */
  GBytes *last_datagram;
  guint last_recipient;
} FakeNet;

typedef gboolean (*FakeNetPredicate) (FakeNet *net, gpointer data);

FakeNet *fake_net_new (guint64 seed, guint loss_percent);
void fake_net_free (FakeNet *net);

guint fake_net_add_node (FakeNet *net);
void fake_net_start (FakeNet *net, guint node);
void fake_net_kill (FakeNet *net, guint node);
void fake_net_unplug (FakeNet *net, guint node);
void fake_net_stall (FakeNet *net, guint node, gint64 for_us);
void fake_net_collect (FakeNet *net, guint node);

void fake_net_run (FakeNet *net, gint64 for_us);
gint64 fake_net_run_until (FakeNet *net, FakeNetPredicate predicate, gpointer data,
                           gint64 at_most_us);

gint64 fake_net_get_unix_us (const FakeNet *net);
InfSwim *fake_net_swim (FakeNet *net, guint node);
InfPeer *fake_net_peer (FakeNet *net, guint at, guint node);
gboolean fake_net_sees (FakeNet *net, guint at, guint node, InfPeerState state);
gboolean fake_net_all_see (FakeNet *net, guint node, InfPeerState state);
gboolean fake_net_all_know_all (FakeNet *net, gpointer data);
