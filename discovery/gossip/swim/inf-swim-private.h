#pragma once

#include "common/inf-rate-limiter.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-heartbeat.h"
#include "discovery/gossip/message/inf-messages.h"
#include "discovery/gossip/swim/inf-local-health.h"
#include "discovery/gossip/swim/inf-observed.h"
#include "discovery/gossip/swim/inf-rumor-queue.h"
#include "discovery/gossip/swim/inf-suspicion.h"
#include "discovery/gossip/swim/inf-swim.h"
#include "discovery/gossip/swim/inf-want-list.h"

#define INF_SWIM_SECOND_US G_GINT64_CONSTANT (1000000)

/* How urgently a changed peer record is spread to other nodes. */
typedef enum
{
  INF_SWIM_PIGGYBACK, /* send only its version, along with other traffic */
  INF_SWIM_BRIEF,     /* send only its version, immediately */
  INF_SWIM_URGENT,
} InfSwimUrgency;

/* A peer that this node saved in an earlier run and has not heard from in this run. */
typedef struct
{
  guint64 hint;
  InfCertificate *certificate;
  InfPeerRecord *record;
} InfSwimSavedPeer;

/* The description that this node publishes about itself (its record), and when to publish it
 * next; see inf-swim-self.c. */
typedef struct
{
  guint64 hint;
  guint64 session; /* identifies this run; normally its start time */
  InfPeerInfo *capacity;
  InfPeerInfo *published;
  InfAddress addresses[INF_PEER_RECORD_MAX_ADDRESSES];
  guint n_addresses;
  guint16 port;
  guint32 incarnation;
  guint32 sequence;
  gint64 published_us;
  gint64 publish_us;         /* when to publish the next record */
  InfRateLimiter measured;   /* limits updates that only contain measurements */
  guint n_load_records;      /* consecutive load updates; each doubles the delay */
  gboolean has_major_change; /* whether the pending record is urgent */
  InfSupernode supernode;
  gboolean is_relay;
  char public_address[INF_PEER_PUBLIC_ADDRESS_MAX_BYTES + 1];
  InfAddress public_ip;      /* what it resolves to; the port is 0 if unknown */
  gint64 away_until_unix_us; /* the announced return time, or 0 if not away */
  gboolean has_left;
} InfSwimSelf;

/* Each of these structures is private to the source file that defines it. */
typedef struct _InfSwimProbing InfSwimProbing;
typedef struct _InfSwimSuspicion InfSwimSuspicion;
typedef struct _InfSwimRefutation InfSwimRefutation;
typedef struct _InfSwimSpread InfSwimSpread;
typedef struct _InfSwimSync InfSwimSync;
typedef struct _InfSwimSeeds InfSwimSeeds;
typedef struct _InfSwimBootstrap InfSwimBootstrap;

/* The files inf-swim*.c call each other. inf-swim.c initializes this struct. Afterward, any of
 * them may queue @actions, set @now_us on entry, and call the functions of @roster, @rumors and
 * @verify_cache. The other fields are written only by these files:
 *
 *   inf-swim.c                random_state, has_links, health, next_housekeeping_us, is_review_due
 *   inf-swim-self.c           self, unix_offset_us
 *   inf-swim-refutation.c     refutation, health; the incarnation, sequence and away time in self
 *   inf-swim-probes.c         probing, health
 *   inf-swim-indirect.c       indirect_probes
 *   inf-swim-suspects.c       suspicion
 *   inf-swim-peers.c          n_reviews
 *   inf-swim-introductions.c  next_housekeeping_us, is_review_due
 *   inf-swim-location.c       vivaldi, observed
 *   inf-swim-NAME.c           the field NAME, for neighbors, spread, sync, seeds and bootstrap
 */
struct _InfSwim
{
  InfMembership *membership;
  InfSwimTiming timing;
  guint64 random_state;
  gint64 now_us;         /* the time passed to the current call */
  gint64 unix_offset_us; /* wall-clock time minus monotonic time */
  GQueue actions;
  InfVerifyCache *verify_cache;
  InfRoster *roster;
  InfRumorQueue *rumors;
  InfLocalHealth health;
  gboolean has_links;

  /* Latency and loss measurements to other nodes; see inf-swim-neighbors.c. */
  GArray *neighbors; /* InfNeighbor: the latest measurements chosen, or NULL */

  /* Probes on behalf of other nodes; see inf-swim-indirect.c. */
  GArray *indirect_probes;

  /* This node's network coordinate and public address; see inf-swim-location.c. */
  InfVivaldi vivaldi;
  InfObserved observed;

  gint64 next_housekeeping_us;
  guint n_reviews;
  gboolean is_review_due;

  InfSwimSelf self;
  InfSwimProbing *probing;
  InfSwimSuspicion *suspicion;
  InfSwimRefutation *refutation;
  InfSwimSpread *spread;
  InfSwimSync *sync;
  InfSwimSeeds *seeds;
  InfSwimBootstrap *bootstrap;
};

/* Collects peers' certificates and records for one recipient, and sends several per datagram. */
typedef struct
{
  InfSwim *swim;
  const InfPeer *recipient;
  InfIntroduction introductions[6];
  guint n;
  gsize size_bytes;
} InfIntroducer;

/* Defined in inf-swim.c. */
gboolean inf_peer_is_among (InfPeer *const *peers, guint n_peers, const InfPeer *peer);
guint64 inf_swim_mix (guint64 value);
guint64 inf_swim_random (InfSwim *swim);
gint64 inf_swim_jitter (InfSwim *swim, gint64 interval_us);
void inf_swim_emit (InfSwim *swim, InfSwimActionType type, const InfPeer *peer);
void inf_swim_send_to (InfSwim *swim, const InfPeer *peer, const InfAddress *address,
                       GBytes *payload);
void inf_swim_send (InfSwim *swim, const InfPeer *peer, GBytes *payload);
void inf_swim_send_over_link (InfSwim *swim, const InfPeer *peer, GBytes *payload);
void inf_swim_send_everywhere (InfSwim *swim, const InfPeer *peer, GBytes *payload);
guint inf_swim_choose_live (InfSwim *swim, guint64 except, guint n_wanted, InfPeer **ret_peers);

/* Messages of other modules; see inf-swim-messages.c. */
void inf_swim_emit_message (InfSwim *swim, const InfPeer *sender, GBytes *payload);

/* Adding, updating and removing peers; see inf-swim-peers.c. */
InfCertificate *inf_swim_check_member (InfSwim *swim, GBytes *certificate);
InfPeer *inf_swim_admit (InfSwim *swim, GBytes *certificate, GBytes *record, gint64 now_us,
                         gboolean *ret_is_new);
void inf_swim_admit_record (InfSwim *swim, const InfPeer *sender, GBytes *record, gint64 now_us);
void inf_swim_note_contact (InfSwim *swim, InfPeer *peer, const InfAddress *from, gint64 now_us);
void inf_swim_set_state (InfSwim *swim, InfPeer *peer, InfPeerState state, gint64 now_us);
void inf_swim_review_away (InfSwim *swim, gint64 now_us);
void inf_swim_drop_former_members (InfSwim *swim, gint64 now_us);
void inf_swim_review_some_peers (InfSwim *swim, gint64 now_us);

/* Publishing this node's description of itself; see inf-swim-self.c. */
void inf_swim_publish (InfSwim *swim, gint64 now_us);
void inf_swim_publish_due (InfSwim *swim, gint64 now_us);
void inf_swim_publish_to_many (InfSwim *swim, gint64 now_us);
void inf_swim_publish_later (InfSwim *swim, gint64 now_us);
void inf_swim_publish_measured (InfSwim *swim, gint64 now_us);

/* Latency and loss measurements to other nodes; see inf-swim-neighbors.c. */
void inf_swim_count_ping (InfPeer *peer, gboolean was_acked);
GArray *inf_swim_choose_neighbors (InfSwim *swim, gint64 now_us);
void inf_swim_review_neighbors (InfSwim *swim, gint64 now_us);

/* This node's network coordinate and public address; see inf-swim-location.c. */
GBytes *inf_swim_encode_location (const InfSwim *swim, const InfPeer *recipient);
void inf_swim_receive_location (InfSwim *swim, const InfPeer *sender, GBytes *location,
                                guint rtt_us, gint64 now_us);
InfCoordinate inf_swim_get_coordinate (const InfSwim *swim);
gboolean inf_swim_find_observed (const InfSwim *swim, gint64 now_us, InfAddress *ret_address);
void inf_swim_review_location (InfSwim *swim, gint64 now_us);

/* Probing peers to detect failures; see inf-swim-probes.c. */
void inf_swim_init_probes (InfSwim *swim, gint64 now_us);
void inf_swim_clear_probes (InfSwim *swim);
void inf_swim_drop_all_probes (InfSwim *swim);
guint32 inf_swim_take_sequence (InfSwim *swim);
GBytes *inf_swim_make_probe (InfSwim *swim, InfPeer *recipient, InfProbeType type, guint32 sequence,
                             guint64 target);
void inf_swim_probe (InfSwim *swim, InfPeer *peer, gint64 now_us);
void inf_swim_measure (InfSwim *swim, InfPeer *peer, gint64 now_us);
void inf_swim_drop_probe (InfSwim *swim, guint64 target);
void inf_swim_probe_succeeded (InfSwim *swim, InfPeer *peer);
void inf_swim_measure_ack (InfSwim *swim, InfPeer *sender, const InfProbe *ack, gint64 now_us);
gint64 inf_swim_get_retry_us (const InfPeer *peer);
void inf_swim_tcp_probe (InfSwim *swim, const InfPeer *peer);
void inf_swim_schedule_probe (InfSwim *swim, gint64 now_us);
void inf_swim_receive_probe (InfSwim *swim, InfPeer *sender, const InfAddress *from,
                             const InfProbe *probe, gint64 now_us);
void inf_swim_tick_probes (InfSwim *swim, gint64 now_us);
gint64 inf_swim_get_probes_deadline_us (const InfSwim *swim);
void inf_swim_postpone_probes (InfSwim *swim, gint64 by_us);

/* Probes on behalf of other nodes; see inf-swim-indirect.c. */
void inf_swim_init_indirect (InfSwim *swim);
void inf_swim_drop_all_indirect (InfSwim *swim);
void inf_swim_postpone_indirect (InfSwim *swim, gint64 by_us);
void inf_swim_start_indirect (InfSwim *swim, const InfPeer *requester, const InfProbe *request,
                              gint64 now_us);
void inf_swim_ack_indirect (InfSwim *swim, guint64 target);
void inf_swim_indirect_tcp_probed (InfSwim *swim, guint64 target, InfSwimTcpProbe tcp_probe,
                                   gint64 now_us);
void inf_swim_tick_indirect (InfSwim *swim, gint64 now_us);
gint64 inf_swim_get_indirect_deadline_us (const InfSwim *swim);

/* Handling reports that a peer has failed; see inf-swim-suspects.c. */
void inf_swim_init_suspects (InfSwim *swim);
void inf_swim_clear_suspects (InfSwim *swim);
gint64 inf_swim_get_suspects_deadline_us (const InfSwim *swim);
void inf_swim_drop_heartbeat (InfSwim *swim, guint64 hint);
void inf_swim_add_evidence (InfSwim *swim, guint64 hint, GPtrArray *list);
void inf_swim_refresh_evidence (InfSwim *swim, GPtrArray *list);
void inf_swim_send_evidence (InfSwim *swim, InfPeer *recipient, const InfPeer *peer);
void inf_swim_add_own_accusation (InfSwim *swim, InfPeer *peer, gint64 now_us);
void inf_swim_suspect_locally (InfSwim *swim, InfPeer *peer, gint64 now_us);
void inf_swim_accuse (InfSwim *swim, InfPeer *peer, gint64 now_us);
void inf_swim_clear_local_suspicion (InfSwim *swim, InfPeer *peer, gint64 now_us);
void inf_swim_clear_suspicion (InfSwim *swim, InfPeer *peer, gint64 now_us);
void inf_swim_drop_suspect (InfSwim *swim, guint64 hint);
void inf_swim_drop_superseded_evidence (InfSwim *swim, const InfPeer *peer);
void inf_swim_expire_evidence (InfSwim *swim, gint64 now_us);
void inf_swim_clear_all_suspicions (InfSwim *swim, gint64 now_us);
void inf_swim_postpone_suspects (InfSwim *swim, gint64 late_us);
void inf_swim_receive_liveness (InfSwim *swim, InfPeer *sender, GBytes *item, gint64 now_us);
void inf_swim_tick_suspects (InfSwim *swim, gint64 now_us);

/* Denying reports that this node has failed; see inf-swim-refutation.c. */
void inf_swim_init_refutation (InfSwim *swim, gint64 now_us);
void inf_swim_refute (InfSwim *swim, const InfAccusation *accusation, InfPeer *sender,
                      gint64 now_us);
void inf_swim_refute_death (InfSwim *swim, const InfPeer *sender, guint32 incarnation,
                            gint64 now_us);

/* Spreading updates to other nodes; see inf-swim-spread.c. */
void inf_swim_init_spread (InfSwim *swim, gint64 now_us);
gint64 inf_swim_get_spread_deadline_us (const InfSwim *swim);
void inf_swim_queue_rumor (InfSwim *swim, const InfRumor *rumor, gint64 now_us);
void inf_swim_queue_record (InfSwim *swim, const InfPeer *peer, InfSwimUrgency urgency,
                            gint64 now_us);
void inf_swim_queue_liveness (InfSwim *swim, guint64 subject, guint64 key, GBytes *bytes,
                              gint64 now_us);
guint inf_swim_piggyback_updates (InfSwim *swim, const InfPeer *recipient, InfProbe *probe);
void inf_swim_send_updates (InfSwim *swim, InfPeer *recipient);
void inf_swim_receive_updates (InfSwim *swim, const InfPeer *sender, const InfProbe *probe,
                               gint64 now_us);
void inf_swim_tick_spread (InfSwim *swim, gint64 now_us);

/* Synchronizing the peer list with other nodes; see inf-swim-sync.c. */
void inf_swim_init_sync (InfSwim *swim, gint64 now_us);
void inf_swim_clear_sync (InfSwim *swim);
void inf_swim_note_change (InfSwim *swim, gint64 now_us);
void inf_swim_add_want (InfSwim *swim, guint64 hint, guint64 source, gint64 now_us);
void inf_swim_drop_want (InfSwim *swim, guint64 hint);
void inf_swim_sync_with (InfSwim *swim, const InfPeer *peer, gint64 now_us);
void inf_swim_compare_summary (InfSwim *swim, const InfPeer *sender, guint64 summary,
                               gint64 now_us);
void inf_swim_receive_version (InfSwim *swim, const InfPeer *sender, guint64 hint,
                               guint32 incarnation, guint32 sequence, gint64 now_us);
void inf_swim_receive_buckets (InfSwim *swim, const InfPeer *sender, const InfBuckets *buckets,
                               gint64 now_us);
void inf_swim_receive_digest (InfSwim *swim, InfPeer *sender, const InfDigest *digest,
                              gint64 now_us);
void inf_swim_pump_wants (InfSwim *swim, gint64 now_us);
void inf_swim_tick_sync (InfSwim *swim, gint64 now_us);
gint64 inf_swim_get_sync_deadline_us (const InfSwim *swim);

/* Sending peer records and membership statements; see inf-swim-introductions.c. */
void inf_introducer_add (InfIntroducer *introducer, const InfPeer *peer, gboolean with_certificate);
void inf_introducer_finish (InfIntroducer *introducer);
void inf_swim_receive_want (InfSwim *swim, const InfPeer *sender, const InfWant *want);
void inf_swim_receive_introduction (InfSwim *swim, const InfIntroduction *introduction,
                                    gint64 now_us);
void inf_swim_receive_statement (InfSwim *swim, GBytes *statement, gint64 now_us);

/* Making the first contact with other nodes; see inf-swim-bootstrap.c. */
void inf_swim_init_bootstrap (InfSwim *swim, gint64 now_us);
void inf_swim_clear_bootstrap (InfSwim *swim);
void inf_swim_note_loss (InfSwim *swim);
void inf_swim_delay_first_multicast (InfSwim *swim, gint64 until_us);
void inf_swim_send_hello (InfSwim *swim, const InfPeer *peer);
void inf_swim_send_hello_to (InfSwim *swim, guint64 hint, const InfAddress *address,
                             gboolean over_link);
void inf_swim_update_address (InfSwim *swim, InfPeer *peer, const InfAddress *from,
                              gboolean is_round_trip, gint64 now_us);
void inf_swim_tick_bootstrap (InfSwim *swim, gint64 now_us);
gint64 inf_swim_get_bootstrap_deadline_us (const InfSwim *swim);

/* Addresses at which to look for the grid; see inf-swim-seeds.c. */
gint64 inf_swim_get_seeds_deadline_us (const InfSwim *swim);
void inf_swim_init_seeds (InfSwim *swim);
void inf_swim_clear_seeds (InfSwim *swim);
const InfSwimSavedPeer *inf_swim_get_saved_peer (const InfSwim *swim, guint64 hint);
InfPeer *inf_swim_restore_peer (InfSwim *swim, guint64 hint, gint64 now_us);
void inf_swim_seed_replied (InfSwim *swim, guint64 hint, const InfAddress *address);
void inf_swim_retry_seeds (InfSwim *swim, gint64 now_us);
void inf_swim_tick_seeds (InfSwim *swim, gint64 now_us);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfIntroducer, inf_introducer_finish)
