#include "discovery/gossip/swim/inf-swim-private.h"

#include <string.h>

/* The minimum interval between updates of this node's published description (record) for minor
 * changes, such as the load. It grows with the grid size to limit the total update rate. */
#define MINOR_GAP_US (10 * INF_SWIM_SECOND_US)
#define MINOR_GAP_PER_PEER_US (INF_SWIM_SECOND_US / 10)
/* Each consecutive update of the published load average doubles the minimum interval between
 * updates, up to MAX_DOUBLINGS times. The interval is reset after N_GAPS_OF_QUIET intervals
 * without a change. */
#define MAX_DOUBLINGS 4
#define N_GAPS_OF_QUIET 3
/* The load changes on every busy node, so its interval grows faster with the grid size. */
#define LOAD_GAP_PER_PEER_US (INF_SWIM_SECOND_US / 2)
/* The rate limit for updates that only contain new latency measurements. A burst of two is
 * allowed, which a new node needs. After that, the interval grows with the grid size so that the
 * whole grid publishes at most one such update every ten seconds. */
#define MEASURED_GAP_US (100 * INF_SWIM_SECOND_US)
#define MEASURED_GAP_PER_PEER_US (10 * INF_SWIM_SECOND_US)
#define N_MEASURED_AT_ONCE 2
#define MAJOR_GAP_US (INF_SWIM_SECOND_US / 2)
/* Records are renewed long before they expire, so that a node that is suspended or partitioned
 * for some hours is not forgotten. */
#define RENEWAL_US (INF_PEER_RECORD_DEFAULT_LIFETIME_S / 3 * INF_SWIM_SECOND_US)
#define MINOR_LOAD_MILLI 250
#define SUPERSEDE_FANOUT 4

/* Returns how long this node's next record is valid. An announced absence is added to the
 * default, because the node cannot renew its record while it is away. */
static guint32
lifetime_s (const InfSwim *swim, gint64 now_us)
{
  gint64 away_us = MAX (swim->self.away_until_unix_us - (now_us + swim->unix_offset_us), 0);

  return (guint32)MIN (INF_PEER_RECORD_DEFAULT_LIFETIME_S + away_us / INF_SWIM_SECOND_US,
                       INF_PEER_RECORD_MAX_LIFETIME_S);
}

static gboolean
load_has_changed (const InfPeerInfo *published, const InfPeerInfo *now)
{
  guint before = published->load_milli, after = now->load_milli;

  return MAX (before, after) - MIN (before, after) >= MINOR_LOAD_MILLI;
}

static void
publish (InfSwim *swim, InfSwimUrgency urgency, gint64 now_us)
{
  InfPeer *self = inf_roster_find (swim->roster, swim->self.hint);
  InfPeerInfo *published = inf_peer_info_copy (swim->self.capacity);
  InfAddress observed;
  gboolean is_observed = self && inf_swim_find_observed (swim, now_us, &observed);

  g_array_unref (published->neighbors);
  published->neighbors = inf_swim_choose_neighbors (swim, now_us);
  published->coordinate = inf_swim_get_coordinate (swim);
  const InfPeerRecordDraft draft = {
    .incarnation = swim->self.incarnation,
    .sequence = ++swim->self.sequence,
    .session = swim->self.session,
    .signed_unix_us = now_us + swim->unix_offset_us,
    .lifetime_s = lifetime_s (swim, now_us),
    .has_left = swim->self.has_left,
    .away_until_unix_us = swim->self.away_until_unix_us,
    .port = swim->self.port,
    .addresses = swim->self.addresses,
    .n_addresses = swim->self.n_addresses,
    .observed_address = is_observed ? &observed : NULL,
    .coordinate = &published->coordinate,
    .supernode = swim->self.supernode,
    .is_relay = swim->self.is_relay,
    .public_address = swim->self.public_address,
    .neighbors = published->neighbors,
    .capacity = published,
  };
  g_autoptr (InfPeerRecord) record
      = inf_peer_record_new (inf_membership_get_keypair (swim->membership),
                             inf_membership_get_grid (swim->membership), &draft);
  if (urgency == INF_SWIM_PIGGYBACK && load_has_changed (swim->self.published, published))
    swim->self.n_load_records = MIN (swim->self.n_load_records + 1, MAX_DOUBLINGS);
  g_clear_pointer (&swim->self.published, inf_peer_info_unref);
  swim->self.published = published;
  swim->self.published_us = now_us;
  swim->self.publish_us = now_us + inf_swim_jitter (swim, RENEWAL_US);
  swim->self.has_major_change = FALSE;
  inf_swim_note_change (swim, now_us);
  if (!self)
    {
      /* The first record is not gossiped, so backdate it to exempt the next record from the rate
       * limit. */
      swim->self.published_us = now_us - MAJOR_GAP_US;
      self = inf_roster_add (swim->roster, inf_membership_get_certificate (swim->membership),
                             record, INF_PEER_ALIVE);
      self->is_self = TRUE;
    }
  else
    {
      inf_roster_set_record (swim->roster, self, record);
      if (swim->self.has_left)
        inf_roster_set_state (swim->roster, self, INF_PEER_LEFT);
      inf_swim_queue_record (swim, self, urgency, now_us);
      inf_swim_emit (swim, INF_SWIM_CHANGED, self);
    }
}

/* Signs a new description (record) of this node and gossips it immediately. */
void
inf_swim_publish (InfSwim *swim, gint64 now_us)
{
  publish (swim, INF_SWIM_URGENT, now_us);
}

/* Publishes the scheduled update of this node's record if it is due. An update with only minor
 * changes is piggybacked on other traffic instead of being sent immediately. */
void
inf_swim_publish_due (InfSwim *swim, gint64 now_us)
{
  if (now_us >= swim->self.publish_us)
    publish (swim, swim->self.has_major_change ? INF_SWIM_URGENT : INF_SWIM_PIGGYBACK, now_us);
}

/* Signs a new description (record) of this node and sends it twice to up to 16 peers, because
 * this node is about to stop and cannot retransmit it later. */
void
inf_swim_publish_to_many (InfSwim *swim, gint64 now_us)
{
  InfPeer *peers[16];

  inf_swim_publish (swim, now_us);
  guint n_peers = inf_swim_choose_live (swim, 0, G_N_ELEMENTS (peers), peers);
  const InfPeer *self = inf_roster_find (swim->roster, swim->self.hint);
  for (guint i = 0; i < 2 * n_peers; i++)
    {
      inf_swim_queue_record (swim, self, INF_SWIM_URGENT, now_us);
      inf_swim_send_updates (swim, peers[i % n_peers]);
    }
}

/**
 * inf_swim_set_wall_clock:
 *
 * Updates the offset of the wall clock, which changes after a suspend or when the clock is set.
 */
void
inf_swim_set_wall_clock (InfSwim *swim, gint64 now_unix_us, gint64 now_us)
{
  gint64 before_us = swim->unix_offset_us;

  swim->unix_offset_us = now_unix_us - now_us;
  if (ABS (swim->unix_offset_us - before_us) > swim->timing.probe_period_us / 10)
    inf_swim_schedule_probe (swim, now_us);
}

/**
 * inf_swim_set_session:
 *
 * Sets the session number, which identifies this run. Peers include it when they encrypt datagrams
 * for this node. It must be greater than in every earlier run.
 */
void
inf_swim_set_session (InfSwim *swim, guint64 session, gint64 now_us)
{
  if (session == swim->self.session)
    return;
  swim->self.session = session;
  inf_swim_publish (swim, now_us);
}

static void
publish_after (InfSwim *swim, gint64 gap_us, gint64 now_us)
{
  gint64 due_us = MAX (now_us, swim->self.published_us + gap_us);

  swim->self.publish_us = MIN (swim->self.publish_us, due_us);
}

static void
publish_soon (InfSwim *swim, gint64 now_us)
{
  swim->self.has_major_change = TRUE;
  publish_after (swim, MAJOR_GAP_US, now_us);
}

static gint64
get_minor_gap_us (const InfSwim *swim)
{
  return MAX (MINOR_GAP_US, inf_roster_count_live (swim->roster) * MINOR_GAP_PER_PEER_US);
}

/* Returns whether this node's next record is already scheduled for at most 1.5 times @gap_us
 * after the previous one. */
static gboolean
is_due_after (const InfSwim *swim, gint64 gap_us)
{
  return swim->self.publish_us <= swim->self.published_us + gap_us + gap_us / 2;
}

/* Schedules this node's next record to be published @gap_us after the previous one. Up to 50% of
 * jitter is added, so that nodes that started together don't publish together. */
static void
publish_after_about (InfSwim *swim, gint64 gap_us, gint64 now_us)
{
  if (is_due_after (swim, gap_us))
    return;
  publish_after (swim, gap_us + (gint64)(inf_swim_random (swim) % (guint64)gap_us) / 2, now_us);
}

/* Schedules an update of this node's published record for a change that is not urgent. */
void
inf_swim_publish_later (InfSwim *swim, gint64 now_us)
{
  publish_after_about (swim, get_minor_gap_us (swim), now_us);
}

/* Schedules an update of this node's published record because its latency or loss measurements
 * have changed. These updates are rate-limited, because measurements change constantly and would
 * otherwise dominate the traffic. */
void
inf_swim_publish_measured (InfSwim *swim, gint64 now_us)
{
  gint64 gap_us
      = MAX (MEASURED_GAP_US, inf_roster_count_live (swim->roster) * MEASURED_GAP_PER_PEER_US);
  const InfRate rate
      = { .per_s = (double)INF_SWIM_SECOND_US / gap_us, .burst = N_MEASURED_AT_ONCE };

  if (!is_due_after (swim, get_minor_gap_us (swim))
      && inf_rate_limiter_take (&swim->self.measured, rate, 1, now_us))
    inf_swim_publish_later (swim, now_us);
}

static void
publish_load_later (InfSwim *swim, gint64 now_us)
{
  gint64 first_gap_us
      = MAX (MINOR_GAP_US, inf_roster_count_live (swim->roster) * LOAD_GAP_PER_PEER_US);
  gint64 gap_us = first_gap_us << swim->self.n_load_records;

  if (now_us - swim->self.published_us > N_GAPS_OF_QUIET * gap_us)
    {
      swim->self.n_load_records = 0;
      gap_us = first_gap_us;
    }
  publish_after_about (swim, gap_us, now_us);
}

/* Raises this node's incarnation number above @incarnation. Peers remember that number from
 * before this node lost its state directory, and ignore announcements with lower numbers. */
void
inf_swim_supersede_incarnation (InfSwim *swim, guint32 incarnation, gint64 now_us)
{
  InfPeer *peers[SUPERSEDE_FANOUT];

  if (incarnation == G_MAXUINT32)
    return;
  swim->self.incarnation = incarnation + 1;
  swim->self.sequence = 0;
  inf_swim_publish (swim, now_us);
  inf_swim_emit (swim, INF_SWIM_INCARNATION, NULL);
  guint n_peers = inf_swim_choose_live (swim, 0, SUPERSEDE_FANOUT, peers);
  for (guint i = 0; i < n_peers; i++)
    inf_swim_send_updates (swim, peers[i]);
}

static gboolean
major_fields_differ (const InfPeerInfo *a, const InfPeerInfo *b)
{
  return a->cores != b->cores || a->memory_bytes != b->memory_bytes || a->disk_mib != b->disk_mib
         || a->slots_total != b->slots_total || a->slots_free != b->slots_free
         || a->slots_withheld != b->slots_withheld || a->owner_cores != b->owner_cores
         || a->price_ucredits != b->price_ucredits || a->hosting != b->hosting
         || a->is_reclaimed != b->is_reclaimed || a->internet != b->internet
         || a->stops_jobs_unix_us != b->stops_jobs_unix_us || a->max_time_s != b->max_time_s
         || memcmp (&a->gpus, &b->gpus, sizeof a->gpus) != 0
         || a->can_share_folder != b->can_share_folder || !g_str_equal (a->arch, b->arch)
         || !g_str_equal (a->os, b->os) || !g_str_equal (a->open_mpi_version, b->open_mpi_version)
         || !g_strv_equal ((const char *const *)a->offers, (const char *const *)b->offers);
}

/**
 * inf_swim_set_capacity:
 * @capacity: the new values; only the fields from @cores to @offers are used
 *
 * Updates the cores, slots, price and other capacity that this node advertises. Changes are
 * published immediately, at most twice a second. The load average is published when it has changed
 * by 0.25, at most every ten seconds, and less often in a large grid or if it keeps changing.
 */
void
inf_swim_set_capacity (InfSwim *swim, const InfPeerInfo *capacity, gint64 now_us)
{
  inf_peer_info_unref (swim->self.capacity);
  swim->self.capacity = inf_peer_info_copy (capacity);
  if (major_fields_differ (capacity, swim->self.published))
    publish_soon (swim, now_us);
  else if (load_has_changed (swim->self.published, capacity))
    publish_load_later (swim, now_us);
  inf_swim_publish_due (swim, now_us);
}

void
inf_swim_set_supernode (InfSwim *swim, InfSupernode supernode, gboolean is_relay, gint64 now_us)
{
  if (supernode == swim->self.supernode && is_relay == swim->self.is_relay)
    return;
  swim->self.supernode = supernode;
  swim->self.is_relay = is_relay;
  publish_soon (swim, now_us);
  inf_swim_publish_due (swim, now_us);
}

/**
 * inf_swim_set_public_address:
 * @text: the "HOST[:PORT]" that the owner configured, or ""
 * @ip: what @text resolves to, which replaces the observed address; all zeros if unknown
 */
void
inf_swim_set_public_address (InfSwim *swim, const char *text, const InfAddress *ip, gint64 now_us)
{
  if (g_str_equal (text, swim->self.public_address)
      && inf_address_equal (ip, &swim->self.public_ip))
    return;
  g_strlcpy (swim->self.public_address, text, sizeof swim->self.public_address);
  swim->self.public_ip = *ip;
  /* The next invite is made from the record, so this cannot wait. */
  inf_swim_publish (swim, now_us);
}

/**
 * inf_swim_set_addresses:
 * @addresses: (array length=n_addresses): this node's addresses, best first; truncated to
 *   %INF_PEER_RECORD_MAX_ADDRESSES
 */
void
inf_swim_set_addresses (InfSwim *swim, const InfAddress *addresses, guint n_addresses,
                        gint64 now_us)
{
  guint n = MIN (n_addresses, INF_PEER_RECORD_MAX_ADDRESSES);

  if (n == swim->self.n_addresses)
    {
      guint n_equal = 0;
      while (n_equal < n && inf_address_equal (&addresses[n_equal], &swim->self.addresses[n_equal]))
        n_equal++;
      if (n_equal == n)
        return;
    }
  memcpy (swim->self.addresses, addresses, n * sizeof *addresses);
  swim->self.n_addresses = n;
  publish_soon (swim, now_us);
}

/**
 * inf_swim_leave:
 *
 * Announces that this node is leaving. Once the caller has taken the resulting actions, @swim
 * produces no further actions.
 */
void
inf_swim_leave (InfSwim *swim, gint64 now_us)
{
  if (swim->self.has_left)
    return;
  swim->self.has_left = TRUE;
  inf_swim_publish_to_many (swim, now_us);
}
