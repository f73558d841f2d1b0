#pragma once

#include "common/inf-gpu-offer.h"
#include "common/inf-protocols.h"
#include "discovery/gossip/message/inf-coordinate.h"
#include "discovery/identity/inf-certificate.h"
#include "discovery/identity/inf-peer-id.h"

#include <glib-object.h>

/**
 * InfPeerState:
 * @INF_PEER_ALIVE: responds to probes, or was just discovered
 * @INF_PEER_SUSPECT: failed a probe and will be declared dead unless it announces that it is alive
 * @INF_PEER_DEAD: was suspect and did not announce in time that it is alive
 * @INF_PEER_LEFT: announced that it was leaving
 * @INF_PEER_AWAY: announced a temporary absence, such as a suspend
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
 * @INF_PEER_INTERNET_NONE: no access
 * @INF_PEER_INTERNET_SOME: only certain destinations, which the peer lists in reply to a lease
 *   request
 * @INF_PEER_INTERNET_ALL: any destination
 *
 * The internet access that a peer grants to jobs.
 */
typedef enum
{
  INF_PEER_INTERNET_NONE,
  INF_PEER_INTERNET_SOME,
  INF_PEER_INTERNET_ALL,
} InfPeerInternet;

/**
 * InfSupernode:
 * @INF_SUPERNODE_NEVER: the owner has disabled the role
 * @INF_SUPERNODE_READY: eligible for election
 * @INF_SUPERNODE_ELECTED: currently elected
 * @INF_SUPERNODE_ALWAYS: the owner has enabled the role permanently
 *
 * Whether a peer is a supernode, which indexes the files that other nodes share. The values are
 * part of the wire format.
 */
typedef enum
{
  INF_SUPERNODE_NEVER = 0,
  INF_SUPERNODE_READY = 1,
  INF_SUPERNODE_ELECTED = 2,
  INF_SUPERNODE_ALWAYS = 3,
} InfSupernode;

#define INF_LOSS_UNKNOWN G_MAXUINT16
#define INF_PEER_PUBLIC_ADDRESS_MAX_BYTES 80

/**
 * InfNeighbor:
 * @rtt_us: the round-trip time that the reporting node measured to the neighbor
 * @loss_permille: unanswered pings per thousand, or %INF_LOSS_UNKNOWN
 *
 * A node's measurements of the network path to one other node (a neighbor).
 */
typedef struct
{
  InfPeerId id;
  guint rtt_us;
  guint16 loss_permille;
} InfNeighbor;

/* Each field is 0 if it is unknown. */
typedef struct
{
  guint16 speed; /* of one core, in millions of benchmark steps per second of CPU time */
  guint16 physical_cores;
  guint8 level; /* 3 for x86-64-v3 */
} InfProcessor;

/**
 * InfPeerInfo:
 * @certificate: (transfer none) (nullable): the peer's verified certificate; %NULL only in the
 *   argument of inf_gossip_set_self()
 * @name: the name that is bound to the peer's key
 * @is_self: whether this describes the local node
 * @state: the state as seen by the local node
 * @addresses: (array zero-terminated=1): the peer's addresses as "ip:port" or "[ip]:port", for both
 *   UDP gossip and TCP links; an address that is known to work comes first
 * @port: the port that the peer listens on
 * @incarnation: a counter that the peer raises when it restarts or denies a report that it has
 *   failed
 * @session: a number that changes when the peer's process restarts
 * @signed_unix_us: when the peer signed this data (its record), by the peer's clock
 * @expires_unix_us: when the record expires
 * @away_until_unix_us: when the peer expects to return, or 0 if it is not away
 * @observed_address: the "ip:port" that other nodes see if the peer is behind NAT, otherwise ""
 * @public_address: the "HOST[:PORT]" that the peer's owner configured, or ""
 * @coordinate: the peer's Vivaldi coordinate, which predicts round-trip times; may be unknown
 * @version: the peer's Infinity version, such as "0.9.0+1a2b3c4d", or ""
 * @protocols: the protocol versions that the peer supports
 * @is_relay: whether the peer is a supernode that other networks can dial, and relays links now
 * @slots_total: the most ranks that the peer will run, or 0 if it is not hosting
 * @slots_free: the slots that are available now
 * @slots_withheld: further free slots, which only its own jobs get, because its owner uses the
 *   cores or it is on battery
 * @owner_cores: the cores that the peer's owner is using
 * @load_milli: the one-minute load average, in thousandths
 * @arch: the CPU architecture, such as "x86_64"
 * @os: the operating system, such as "Debian GNU/Linux 12"
 * @open_mpi_version: for example "4.1.4", or "" if Open MPI is not installed
 * @price_ucredits: the price per node and second
 * @hosting: whether the peer accepts jobs
 * @is_reclaimed: whether hosting is paused because the owner is using the machine
 * @stops_jobs_unix_us: when the end of its sharing hours will suspend or stop running jobs, or 0
 * @can_share_folder: whether the peer supports a job folder that is shared between hosts
 * @offers: (array zero-terminated=1): the names of the peer's installed programs
 * @neighbors: (element-type InfNeighbor): the peer's latency and loss measurements to some other
 *   nodes, nearest first
 * @rtt_us: the round-trip time from the local node, or 0 if unknown
 * @loss_permille: unanswered pings from the local node per thousand, or %INF_LOSS_UNKNOWN
 * @last_seen_us: the monotonic time of the last datagram from the peer, or 0 if there was none
 * @last_seen_unix_us: the calendar time of that datagram, or @signed_unix_us if that is later
 * @is_behind_nat: whether its datagrams come from an address that none of its interfaces has
 * @is_udp_blocked: whether all its datagrams have arrived over a link
 *
 * A snapshot of a peer, as shown by `infinity peers`. @state and the fields from
 * @rtt_us on are local observations; the other fields are signed. The structure is reference
 * counted and must not be modified once it is shared.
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
  char public_address[INF_PEER_PUBLIC_ADDRESS_MAX_BYTES + 1];
  InfCoordinate coordinate;
  char version[32];
  InfProtocols protocols;
  InfSupernode supernode;
  gboolean is_relay;
  guint cores;
  InfProcessor processor;
  guint64 memory_bytes;
  InfGpuOffer gpus;
  guint32 disk_mib;   /* the limit for all jobs, or 0 if unknown */
  guint32 max_time_s; /* the limit for one job, or 0 for none */
  guint slots_total;
  guint slots_free;
  guint slots_withheld;
  guint owner_cores;
  guint load_milli;
  char *arch;
  char *os;
  char *open_mpi_version;
  guint64 price_ucredits;
  gboolean hosting;
  gboolean is_reclaimed;
  gint64 stops_jobs_unix_us;
  InfPeerInternet internet;
  gboolean can_share_folder;
  char **offers;
  GArray *neighbors;
  guint rtt_us;
  guint16 loss_permille;
  gint64 last_seen_us;
  gint64 last_seen_unix_us;
  gboolean is_behind_nat;
  gboolean is_udp_blocked;

  /*< private >*/
  gatomicrefcount ref_count;
} InfPeerInfo;

InfPeerInfo *inf_peer_info_new (void);
InfPeerInfo *inf_peer_info_copy (const InfPeerInfo *info);
InfPeerInfo *inf_peer_info_ref (InfPeerInfo *info);
void inf_peer_info_unref (InfPeerInfo *info);

gboolean inf_peer_info_is_owner_using_all (const InfPeerInfo *info);
gboolean inf_peer_info_has_usable_address (const InfPeerInfo *info, const InfPeerInfo *own);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPeerInfo, inf_peer_info_unref)
