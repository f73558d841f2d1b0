#include "discovery/membership/inf-relay-keeper.h"

#include "common/inf-little-endian.h"
#include "common/inf-sha256.h"

/* Every node ranks the relays for a peer in the same way, by rendezvous hashing (Thaler and
 * Ravishankar, 1998). The peer stays connected to the first two that it can reach. Callers try
 * more, because views of the grid differ and a relay may lie. */
#define N_KEPT 2
#define N_TRIED 5

#define TICK_S 5
#define RECONNECT_MS 500
/* The hold only keeps an idle link open. It must not delay the detection of a failure. */
#define HOLD_US G_TIME_SPAN_SECOND
/* A former relay remains a last resort for this long. It may only have restarted. */
#define MEMORY_US (10 * G_TIME_SPAN_MINUTE)

/* One dead peer gets a hello in each tick. After connecting to a relay, more do for a few ticks. */
#define N_EAGER_HELLOS 16
#define N_EAGER_TICKS 3

typedef enum
{
  LINK_NONE,
  LINK_DIALING,
  LINK_UP,
} LinkState;

typedef struct
{
  InfRelayKeeper *keeper; /* NULL once removed */
  InfPeerInfo *info;
  gint64 serving_us; /* when it was last known to be a live relay */
  guint64 rank;      /* for the peer of the last sort_for() */
  InfLinkHold *hold;
  LinkState link;
  gboolean has_failed; /* the last dial */
} Relay;

struct _InfRelayKeeper
{
  InfGossip *gossip;
  InfLinks *links;
  InfGossipCarrier *carrier;
  GPtrArray *relays; /* Relay: present and former ones, except this node */
  guint tick_id, review_id;
  guint n_eager_ticks;
};

static void
relay_remove (gpointer data)
{
  Relay *relay = data;

  relay->keeper = NULL;
  inf_link_hold_release (relay->hold);
  inf_peer_info_unref (relay->info);
  g_rc_box_release (relay);
}

static gboolean
is_live (const Relay *relay)
{
  return relay->info->state == INF_PEER_ALIVE || relay->info->state == INF_PEER_SUSPECT;
}

static gboolean
is_serving (const Relay *relay)
{
  return relay->info->is_relay && is_live (relay);
}

static Relay *
find (InfRelayKeeper *self, const InfPeerId *id)
{
  for (guint i = 0; i < self->relays->len; i++)
    if (inf_peer_id_equal (&((Relay *)self->relays->pdata[i])->info->id, id))
      return self->relays->pdata[i];
  return NULL;
}

static int
compare_relays (gconstpointer left, gconstpointer right)
{
  const Relay *a = *(Relay *const *)left, *b = *(Relay *const *)right;
  int order = (is_serving (b) + is_live (b)) - (is_serving (a) + is_live (a));

  return order ? order : (a->rank > b->rank) - (a->rank < b->rank);
}

/* Returns: (transfer container): the relays of @peer, best first */
static GPtrArray *
sort_for (InfRelayKeeper *self, const InfPeerId *peer)
{
  GPtrArray *sorted = g_ptr_array_new ();

  for (guint i = 0; i < self->relays->len; i++)
    {
      Relay *relay = self->relays->pdata[i];
      const InfPeerId pair[] = { *peer, relay->info->id };
      guint8 digest[INF_SHA256_SIZE_BYTES];

      inf_sha256_of_data (pair, sizeof pair, digest);
      relay->rank = inf_le_read (digest, 8);
      if (!inf_peer_id_equal (peer, &relay->info->id))
        g_ptr_array_add (sorted, relay);
    }
  g_ptr_array_sort (sorted, compare_relays);
  return sorted;
}

static GArray *
list_relays (const InfPeerId *peer, gpointer self)
{
  g_autoptr (GPtrArray) sorted = sort_for (self, peer);
  GArray *ids = g_array_new (FALSE, FALSE, sizeof (InfPeerId));

  for (guint i = 0; i < MIN (sorted->len, N_TRIED); i++)
    g_array_append_val (ids, ((Relay *)sorted->pdata[i])->info->id);
  return ids;
}

static void
greet_eagerly (InfRelayKeeper *self)
{
  inf_gossip_carrier_reset_backoff (self->carrier);
  inf_gossip_greet_dead (self->gossip, N_EAGER_HELLOS);
}

static void
on_connected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Relay *relay = user_data;
  InfRelayKeeper *self = relay->keeper;

  relay->has_failed = !inf_links_connect_finish (INF_LINKS (source), result, NULL);
  relay->link = relay->has_failed || !relay->hold ? LINK_NONE : LINK_UP;
  /* A relay that keeps closing its link must not cause a flood of hellos. */
  if (self && relay->link == LINK_UP)
    {
      if (self->n_eager_ticks == 0)
        greet_eagerly (self);
      self->n_eager_ticks = N_EAGER_TICKS;
    }
  g_rc_box_release (relay);
}

static void
keep (InfRelayKeeper *self, Relay *relay)
{
  if (!relay->hold)
    relay->hold = inf_links_hold (self->links, &relay->info->id, HOLD_US);
  if (relay->link != LINK_NONE)
    return;
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (&relay->info->id, (const char *const *)relay->info->addresses);
  relay->link = LINK_DIALING;
  inf_links_connect_async (self->links, endpoint, NULL, on_connected, g_rc_box_acquire (relay));
}

static void
release (Relay *relay)
{
  g_clear_pointer (&relay->hold, inf_link_hold_release);
  if (relay->link == LINK_UP)
    relay->link = LINK_NONE;
}

static void
review (gpointer user_data)
{
  InfRelayKeeper *self = user_data;
  g_autoptr (GPtrArray) sorted = sort_for (self, inf_gossip_get_self_id (self->gossip));
  guint n_kept = 0;
  InfPeerId via;

  self->review_id = 0;
  for (guint i = 0; i < sorted->len; i++)
    {
      Relay *relay = sorted->pdata[i];

      if (n_kept < N_KEPT && i < N_TRIED && is_live (relay))
        {
          keep (self, relay);
          n_kept
              += !relay->has_failed && !inf_links_get_relay (self->links, &relay->info->id, &via);
        }
      else
        release (relay);
    }
}

static void
review_after (InfRelayKeeper *self, guint delay_ms)
{
  if (!self->review_id)
    self->review_id = g_timeout_add_once (delay_ms, review, self);
}

static void
on_peer_changed (InfRelayKeeper *self, const InfPeerId *id)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->gossip, id);
  Relay *relay = find (self, id);

  if (!relay && info && info->is_relay && !info->is_self)
    {
      relay = g_rc_box_new (Relay);
      *relay = (Relay){ self, .serving_us = g_get_monotonic_time () };
      g_ptr_array_add (self->relays, relay);
    }
  if (!relay)
    return;
  review_after (self, 0);
  if (!info)
    {
      g_ptr_array_remove (self->relays, relay);
      return;
    }
  /* After a restart, the old link may linger until it is used. */
  gboolean has_restarted = relay->info && relay->info->session != info->session;
  inf_peer_info_unref (relay->info);
  relay->info = g_steal_pointer (&info);
  if (has_restarted || !is_live (relay))
    release (relay);
}

static void
on_link_down (InfRelayKeeper *self, const InfPeerId *id)
{
  Relay *relay = find (self, id);

  if (!relay || relay->link != LINK_UP)
    return;
  relay->link = LINK_NONE;
  review_after (self, RECONNECT_MS);
}

static gboolean
on_tick (gpointer user_data)
{
  InfRelayKeeper *self = user_data;
  gint64 now_us = g_get_monotonic_time ();

  for (guint i = self->relays->len; i-- > 0;)
    {
      Relay *relay = self->relays->pdata[i];

      if (is_serving (relay))
        relay->serving_us = now_us;
      else if (now_us - relay->serving_us > MEMORY_US)
        g_ptr_array_remove_index (self->relays, i);
    }
  if (self->relays->len > 0)
    review_after (self, 0);
  if (!inf_relay_keeper_get_relay_name (self))
    {
      if (inf_gossip_seek_relay (self->gossip))
        inf_gossip_carrier_reset_backoff (self->carrier);
    }
  else if (self->n_eager_ticks > 0)
    greet_eagerly (self);
  else
    inf_gossip_greet_dead (self->gossip, 1);
  self->n_eager_ticks -= self->n_eager_ticks > 0;
  return G_SOURCE_CONTINUE;
}

/**
 * inf_relay_keeper_new:
 * @gossip: not started yet; it, @links and @carrier must outlive the keeper
 *
 * Handlers of `peer-dead` that are connected later see the link to a dead relay as not held.
 */
InfRelayKeeper *
inf_relay_keeper_new (InfGossip *gossip, InfLinks *links, InfGossipCarrier *carrier)
{
  static const char *const signals[] = { "peer-joined", "peer-changed", "peer-dead", "peer-left" };
  InfRelayKeeper *self = g_new (InfRelayKeeper, 1);

  *self = (InfRelayKeeper){ gossip, links, carrier, g_ptr_array_new_with_free_func (relay_remove) };
  for (guint i = 0; i < G_N_ELEMENTS (signals); i++)
    g_signal_connect_swapped (gossip, signals[i], G_CALLBACK (on_peer_changed), self);
  g_signal_connect_swapped (links, "link-down", G_CALLBACK (on_link_down), self);
  inf_links_set_relays_func (links, list_relays, self);
  self->tick_id = g_timeout_add_seconds (TICK_S, on_tick, self);
  return self;
}

void
inf_relay_keeper_free (InfRelayKeeper *self)
{
  inf_links_set_relays_func (self->links, NULL, NULL);
  g_signal_handlers_disconnect_by_data (self->gossip, self);
  g_signal_handlers_disconnect_by_data (self->links, self);
  g_clear_handle_id (&self->tick_id, g_source_remove);
  g_clear_handle_id (&self->review_id, g_source_remove);
  g_ptr_array_unref (self->relays);
  g_free (self);
}

/* Returns: (transfer none) (nullable): the name of a relay through which peers reach this node */
const char *
inf_relay_keeper_get_relay_name (InfRelayKeeper *self)
{
  for (guint i = 0; i < self->relays->len; i++)
    {
      const Relay *relay = self->relays->pdata[i];
      if (relay->link == LINK_UP && is_serving (relay))
        return relay->info->name;
    }
  return NULL;
}
