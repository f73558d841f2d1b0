#pragma once

#include "common/inf-protocols.h"
#include "discovery/gossip/message/inf-coordinate.h"
#include "discovery/identity/inf-certificate.h"
#include "discovery/identity/inf-peer-id.h"

#include <glib-object.h>

/**
 * InfPeerState:
 * @INF_PEER_ALIVE: answers, or has just been heard of
 * @INF_PEER_SUSPECT: did not answer; dead soon unless it objects
 * @INF_PEER_DEAD: did not answer and did not object
 * @INF_PEER_LEFT: said goodbye
 * @INF_PEER_AWAY: said that it sleeps for a while
 */
typedef enum
{
  INF_PEER_ALIVE,
  INF_PEER_SUSPECT,
  INF_PEER_DEAD,
  INF_PEER_LEFT,
  INF_PEER_AWAY,
} InfPeerState;

const char *inf_peer_state_to_text (InfPeerState state);

/**
 * InfPeerInternet:
 * @INF_PEER_INTERNET_NONE: nobody
 * @INF_PEER_INTERNET_SOME: some hosts, which the peer names when it is asked for a lease
 * @INF_PEER_INTERNET_ALL: everybody
 *
 * Whom on the internet a peer lets jobs reach.
 */
typedef enum
{
  INF_PEER_INTERNET_NONE,
  INF_PEER_INTERNET_SOME,
  INF_PEER_INTERNET_ALL,
} InfPeerInternet;

/**
 * InfSupernode:
 * @INF_SUPERNODE_NEVER: its owner does not want it to be one
 * @INF_SUPERNODE_READY: will be one when the grid needs it
 * @INF_SUPERNODE_ELECTED: is one, as the grid needs it
 * @INF_SUPERNODE_ALWAYS: is one, as its owner wants it
 *
 * Whether a peer keeps a registry of what others share. These are the numbers that travel.
 */
typedef enum
{
  INF_SUPERNODE_NEVER = 0,
  INF_SUPERNODE_READY = 1,
  INF_SUPERNODE_ELECTED = 2,
  INF_SUPERNODE_ALWAYS = 3,
} InfSupernode;

#define INF_LOSS_UNKNOWN G_MAXUINT16

/**
 * InfNeighbor:
 * @id: a peer that the subject exchanges traffic with
 * @rtt_us: the round-trip time that the subject measured
 * @loss_permille: how many of a thousand probes got no answer, or %INF_LOSS_UNKNOWN
 */
typedef struct
{
  InfPeerId id;
  guint rtt_us;
  guint16 loss_permille;
} InfNeighbor;

/**
 * InfPeerInfo:
 * @id: the peer
 * @public_key: its key
 * @certificate: (transfer none) (nullable): its certificate, verified; %NULL only in what is given
 *   to inf_gossip_set_self()
 * @name: its name, from the certificate
 * @is_self: whether this is the node that asks
 * @state: as this node sees it
 * @addresses: (array zero-terminated=1): where it is reached, "ip:port" or "[ip]:port", the one
 *   that is known to work first; UDP for gossip and TCP for links alike
 * @port: the port of its own in @addresses
 * @incarnation: how often it has restarted or refuted a suspicion
 * @session: which run of its process this is: another number after every restart
 * @signed_unix_us: when it said all this, by its own clock
 * @expires_unix_us: when that ceases to hold unless it says so again
 * @away_until_unix_us: when it means to be back from being away, 0 while it is not
 * @observed_address: how others see it where that is none of its own addresses ("ip:port"); empty
 *   otherwise
 * @coordinate: where it is in the network; may be unknown
 * @version: of its release, "0.1.0" for example; empty if it does not say
 * @protocols: what its release speaks
 * @supernode: whether it keeps a registry for others
 * @cores: processors
 * @memory_bytes: main memory
 * @slots_total: ranks it would run at most, 0 while it hosts nothing
 * @slots_free: ranks it would run now
 * @load_milli: load average over a minute, in thousandths
 * @arch: "x86_64" for example
 * @os: "Debian GNU/Linux 12" for example
 * @open_mpi_version: "4.1.4" for example; empty where there is none
 * @price_ucredits: per node and second
 * @hosting: whether it takes jobs
 * @is_reclaimed: whether it would take jobs, but its owner needs the machine now
 * @internet: whom on the internet jobs can reach there
 * @can_share_folder: whether a job there can have one /job with its other hosts
 * @offers: (array zero-terminated=1): names of programs that are installed there
 * @neighbors: (element-type InfNeighbor): whom it exchanges probes with, nearest first
 * @rtt_us: the round-trip time measured from here, 0 while unknown
 * @loss_permille: how many of a thousand probes from here it does not answer, or
 *   %INF_LOSS_UNKNOWN
 * @last_heard_us: monotonic time at which it was last heard of directly, 0 for never
 *
 * What one node knows of a peer: all that `infinity peers` shows. Everything but @state, @rtt_us,
 * @loss_permille and @last_heard_us is the peer's own signed word. Reference counted; never changes
 * once it was given out.
 */
typedef struct
{
  InfPeerId id;
  InfPublicKey public_key;
  InfCertificate *certificate;
  char *name;
  gboolean is_self;
  InfPeerState state;
  char **addresses;
  guint16 port;
  guint32 incarnation;
  guint64 session;
  gint64 signed_unix_us;
  gint64 expires_unix_us;
  gint64 away_until_unix_us;
  char *observed_address;
  InfCoordinate coordinate;
  char version[16];
  InfProtocols protocols;
  InfSupernode supernode;
  guint cores;
  guint64 memory_bytes;
  guint slots_total;
  guint slots_free;
  guint load_milli;
  char *arch;
  char *os;
  char *open_mpi_version;
  guint64 price_ucredits;
  gboolean hosting;
  gboolean is_reclaimed;
  InfPeerInternet internet;
  gboolean can_share_folder;
  char **offers;
  GArray *neighbors;
  guint rtt_us;
  guint16 loss_permille;
  gint64 last_heard_us;

  /*< private >*/
  gatomicrefcount ref_count;
} InfPeerInfo;

InfPeerInfo *inf_peer_info_new (void);
InfPeerInfo *inf_peer_info_copy (const InfPeerInfo *info);
InfPeerInfo *inf_peer_info_ref (InfPeerInfo *info);
void inf_peer_info_unref (InfPeerInfo *info);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPeerInfo, inf_peer_info_unref)
