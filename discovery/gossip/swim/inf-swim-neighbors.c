#include "discovery/gossip/swim/inf-swim-private.h"

/* Chooses the neighbors: the peers whose round-trip time and packet loss this node publishes in
 * its record. Half of them are the nodes that follow this node in ID order, so that the
 * measurements of all nodes form a connected graph. The other half are the peers with the lowest
 * latency. Current neighbors are preferred over slightly nearer peers, so that noise does not
 * cause new records.
 *
 * Prospective neighbors get a few extra pings. The regular probes alone would take minutes to
 * measure them in a grid of 100, and nodes would keep publishing partial results. */
#define N_SUCCESSORS (INF_PEER_RECORD_MAX_NEIGHBORS / 2)
#define MAX_STEPS_IN_RING 64
#define N_CANDIDATES 16

/* Measurements of a peer are no longer published after it has been silent for this long. In a
 * large grid, the limit is SILENT_CYCLES times the time it takes to probe every peer. */
#define MIN_SILENCE_US (60 * INF_SWIM_SECOND_US)
#define SILENT_CYCLES 3

#define LOSS_WEIGHT 16
/* The minimum number of pings for a loss estimate. */
#define MIN_PINGS 4
/* The smallest change in packet loss that is published. It is about four standard deviations of
 * the estimate at 20% loss. */
#define MIN_LOSS_CHANGE_PERMILLE 300
#define MIN_RTT_CHANGE_US 5000

typedef struct
{
  InfSwim *swim;
  GArray *list; /* InfNeighbor: the peers chosen so far */
  gint64 seen_since_us;
} Choice;

/**
 * inf_swim_count_ping:
 * @was_acked: whether the first ping was acknowledged in time
 *
 * Updates the loss estimate for @peer. It is the mean of the first 16 samples, then a moving
 * average with a gain of 1/16.
 */
void
inf_swim_count_ping (InfPeer *peer, gboolean was_acked)
{
  InfContact *contact = inf_peer_ensure_contact (peer);
  int sample = was_acked ? 0 : 1000;

  contact->n_pings = (guint8)MIN (contact->n_pings + 1, LOSS_WEIGHT);
  contact->loss_permille
      = (guint16)(contact->loss_permille + (sample - contact->loss_permille) / contact->n_pings);
}

static gboolean
is_neighbor (const Choice *choice, const InfPeer *peer)
{
  if (!peer || peer->is_self || peer->state != INF_PEER_ALIVE)
    return FALSE;
  const InfContact *contact = inf_peer_get_contact (peer);
  return inf_rtt_is_known (&contact->rtt) && contact->last_seen_us > choice->seen_since_us;
}

static const InfNeighbor *
find_neighbor (GArray *list, const InfPeerId *id)
{
  for (guint i = 0; list && i < list->len; i++)
    if (inf_peer_id_equal (&g_array_index (list, InfNeighbor, i).id, id))
      return &g_array_index (list, InfNeighbor, i);
  return NULL;
}

static void
add_neighbor (Choice *choice, const InfPeer *peer)
{
  if (!is_neighbor (choice, peer)
      || find_neighbor (choice->list, inf_peer_record_get_peer_id (peer->record)))
    return;
  const InfContact *contact = inf_peer_get_contact (peer);
  const InfNeighbor neighbor = {
    .id = *inf_peer_record_get_peer_id (peer->record),
    .rtt_us = inf_rtt_get_min_us (&contact->rtt),
    .loss_permille = contact->n_pings >= MIN_PINGS ? contact->loss_permille : INF_LOSS_UNKNOWN,
  };
  g_array_append_val (choice->list, neighbor);
}

static void
add_successors (Choice *choice)
{
  const InfRoster *roster = choice->swim->roster;
  guint n_peers = inf_roster_get_size (roster);
  InfRosterIter iter;

  inf_roster_iter_init (&iter, roster, choice->swim->self.hint);
  for (guint i = 0; i < MIN (n_peers, MAX_STEPS_IN_RING) && choice->list->len < N_SUCCESSORS; i++)
    {
      const InfPeer *peer = inf_roster_iter_next (&iter);
      if (!peer)
        {
          inf_roster_iter_init (&iter, roster, 0);
          peer = inf_roster_iter_next (&iter);
        }
      add_neighbor (choice, peer);
    }
}

static void
add_current (Choice *choice)
{
  GArray *chosen = choice->swim->neighbors;

  for (guint i = 0; chosen && i < chosen->len; i++)
    {
      guint64 hint = inf_peer_hint (&g_array_index (chosen, InfNeighbor, i).id);
      add_neighbor (choice, inf_roster_find (choice->swim->roster, hint));
    }
}

static void
add_random (Choice *choice)
{
  InfPeer *peers[N_CANDIDATES];
  guint n_peers = inf_swim_choose_live (choice->swim, 0, N_CANDIDATES, peers);

  for (guint i = 0; i < n_peers; i++)
    add_neighbor (choice, peers[i]);
}

static int
compare_rtt (gconstpointer a, gconstpointer b)
{
  const InfNeighbor *first = a, *second = b;

  return (first->rtt_us > second->rtt_us) - (first->rtt_us < second->rtt_us);
}

/* Returns the key for sorting candidate neighbors by round-trip time. If the peer is already in
 * @chosen, its round-trip time is halved and reduced by a constant, so on a LAN such peers are
 * never replaced. */
static gint64
rank (const InfNeighbor *neighbor, GArray *chosen)
{
  if (find_neighbor (chosen, &neighbor->id))
    return (gint64)neighbor->rtt_us / 2 - MIN_RTT_CHANGE_US;
  return neighbor->rtt_us;
}

static int
compare_rank (gconstpointer a, gconstpointer b, gpointer chosen)
{
  gint64 first = rank (a, chosen), second = rank (b, chosen);

  return (first > second) - (first < second);
}

static void
keep_nearest (Choice *choice, guint n_successors)
{
  GArray *list = choice->list;

  if (list->len <= INF_PEER_RECORD_MAX_NEIGHBORS)
    return;
  g_qsort_with_data (&g_array_index (list, InfNeighbor, n_successors),
                     (int)(list->len - n_successors), sizeof (InfNeighbor), compare_rank,
                     choice->swim->neighbors);
  g_array_set_size (list, INF_PEER_RECORD_MAX_NEIGHBORS);
}

/* Returns: (transfer full) (element-type InfNeighbor): the latency and loss measurements to
 *   publish in this node's record, nearest peer first */
GArray *
inf_swim_choose_neighbors (InfSwim *swim, gint64 now_us)
{
  gint64 round_us = SILENT_CYCLES * inf_roster_count_live (swim->roster) * INF_SWIM_SECOND_US;
  Choice choice = {
    .swim = swim,
    .list = g_array_new (FALSE, FALSE, sizeof (InfNeighbor)),
    .seen_since_us = now_us - MAX (round_us, MIN_SILENCE_US),
  };

  add_successors (&choice);
  guint n_successors = choice.list->len;
  add_current (&choice);
  add_random (&choice);
  keep_nearest (&choice, n_successors);
  g_array_sort (choice.list, compare_rtt);
  g_clear_pointer (&swim->neighbors, g_array_unref);
  swim->neighbors = g_array_ref (choice.list);
  return choice.list;
}

/* Returns the normal variation in the round-trip time to @neighbor. Smaller changes are not
 * published. */
static guint
get_usual_change_us (const InfSwim *swim, const InfNeighbor *neighbor)
{
  const InfPeer *peer = inf_roster_find (swim->roster, inf_peer_hint (&neighbor->id));

  return peer ? MAX (inf_peer_get_contact (peer)->rtt.deviation_us, MIN_RTT_CHANGE_US)
              : MIN_RTT_CHANGE_US;
}

static gboolean
differs (const InfNeighbor *old, const InfNeighbor *new, guint usual_change_us)
{
  guint rtt_us = MAX (old->rtt_us, new->rtt_us) - MIN (old->rtt_us, new->rtt_us);
  guint loss_permille
      = MAX (old->loss_permille, new->loss_permille) - MIN (old->loss_permille, new->loss_permille);

  if (rtt_us > usual_change_us && rtt_us > old->rtt_us / 2)
    return TRUE;
  return old->loss_permille != INF_LOSS_UNKNOWN
         && new->loss_permille != INF_LOSS_UNKNOWN &&loss_permille > MIN_LOSS_CHANGE_PERMILLE;
}

typedef enum
{
  CHANGE_NONE,
  CHANGE_MEASURED, /* other measurements or nearer peers than published */
  CHANGE_NUMBER,   /* a different number of neighbors */
} Change;

static Change
compare_with_published (const InfSwim *swim, GArray *neighbors)
{
  GArray *old = swim->self.published->neighbors;
  guint n_kept = 0, n_measured = 0, n_published = 0;

  if (neighbors->len != old->len)
    return CHANGE_NUMBER;
  for (guint i = 0; i < neighbors->len; i++)
    {
      const InfNeighbor *neighbor = &g_array_index (neighbors, InfNeighbor, i);
      const InfNeighbor *named = find_neighbor (old, &neighbor->id);
      if (named && differs (named, neighbor, get_usual_change_us (swim, neighbor)))
        return CHANGE_MEASURED;
      n_kept += named ? 1 : 0;
      n_measured += neighbor->loss_permille != INF_LOSS_UNKNOWN ? 1 : 0;
      n_published += named && named->loss_permille != INF_LOSS_UNKNOWN ? 1 : 0;
    }
  if (n_kept < neighbors->len || (n_measured == neighbors->len && n_published < neighbors->len))
    return CHANGE_MEASURED;
  return CHANGE_NONE;
}

static void
measure_if_needed (InfSwim *swim, InfPeer *peer, gint64 now_us)
{
  if (peer && !peer->is_self && peer->state == INF_PEER_ALIVE
      && inf_peer_get_contact (peer)->n_pings < MIN_PINGS)
    inf_swim_measure (swim, peer, now_us);
}

/* Pings the peers whose measurements this node publishes (its neighbors) or may soon publish, if
 * they have too few samples. Also pings random peers if there are too few neighbors. */
static void
measure_neighbors (InfSwim *swim, GArray *neighbors, gint64 now_us)
{
  guint n_live = inf_roster_count_live (swim->roster);
  guint own = inf_roster_rank_live (swim->roster, swim->self.hint);
  InfPeer *others[INF_PEER_RECORD_MAX_NEIGHBORS];

  for (guint i = 1; i <= N_SUCCESSORS && i < n_live; i++)
    measure_if_needed (swim, inf_roster_get_live (swim->roster, (own + i) % n_live), now_us);
  for (guint i = 0; i < neighbors->len; i++)
    {
      guint64 hint = inf_peer_hint (&g_array_index (neighbors, InfNeighbor, i).id);
      measure_if_needed (swim, inf_roster_find (swim->roster, hint), now_us);
    }
  guint n_others
      = inf_swim_choose_live (swim, 0, INF_PEER_RECORD_MAX_NEIGHBORS - neighbors->len, others);
  for (guint i = 0; i < n_others; i++)
    measure_if_needed (swim, others[i], now_us);
}

/* Refreshes the latency and loss measurements to other nodes, and schedules an update of this
 * node's record if they differ from the published ones. */
void
inf_swim_review_neighbors (InfSwim *swim, gint64 now_us)
{
  g_autoptr (GArray) neighbors = inf_swim_choose_neighbors (swim, now_us);

  if (swim->self.away_until_unix_us == 0)
    measure_neighbors (swim, neighbors, now_us);
  switch (compare_with_published (swim, neighbors))
    {
    case CHANGE_NUMBER:
      inf_swim_publish_later (swim, now_us);
      break;
    case CHANGE_MEASURED:
      inf_swim_publish_measured (swim, now_us);
      break;
    case CHANGE_NONE:
      break;
    }
}
