#include "discovery/membership/inf-reachability.h"

#include "common/inf-backoff.h"
#include "discovery/gossip/message/inf-address.h"
#include "discovery/membership/inf-port-check.h"

#include <string.h>

/* Addresses prove nothing: a firewall can hide a public one, and NAT may preserve ports. So in each
 * round, a few peers (witnesses) dial this node, and half of those that reply must succeed. */
#define MAX_WITNESSES 3
#define SETTLE_MS 200

static const InfBackoff backoff
    = { .first_us = G_TIME_SPAN_SECOND, .factor = 3, .max_us = 5 * G_TIME_SPAN_MINUTE };

struct _InfReachability
{
  InfGossip *gossip; /* NULL once freed */
  InfLinks *links;
  GHookFunc changed;
  gpointer user_data;

  InfPeerInfo *own; /* NULL until gossip runs */
  gboolean is_dialable;
  InfRemoteness remoteness; /* of the last round's witnesses */
  guint timer;
  guint n_rounds; /* since the last reason to doubt the result */
  guint n_pending, n_reached, n_failed;
};

/* A campus has many subnets behind one firewall, so a site is taken to be a /16 or a /48. */
static gboolean
is_same_site (const InfAddress *a, const InfAddress *b)
{
  return memcmp (a->ip, b->ip, inf_address_is_ipv4 (a) ? 14 : 6) == 0;
}

/* @own describes this node. */
InfRemoteness
inf_remoteness_of_peer (const InfPeerInfo *peer, const InfPeerInfo *own)
{
  InfAddress address, own_address;

  if (peer->is_self || !peer->addresses[0]
      || !inf_address_from_text (peer->addresses[0], 0, &address)
      || inf_address_is_loopback (&address) || inf_address_is_link_local (&address))
    return INF_REMOTENESS_SAME_SITE;
  for (char **text = own->addresses; *text && !peer->is_behind_nat; text++)
    if ((text == own->addresses || !g_str_equal (*text, own->observed_address))
        && inf_address_from_text (*text, 0, &own_address) && is_same_site (&address, &own_address))
      return peer->is_udp_blocked ? INF_REMOTENESS_PRIVATE : INF_REMOTENESS_SAME_SITE;
  return inf_address_is_private (&address) ? INF_REMOTENESS_PRIVATE : INF_REMOTENESS_INTERNET;
}

static void
set_dialable (InfReachability *self, gboolean is_dialable)
{
  if (is_dialable == self->is_dialable)
    return;
  self->is_dialable = is_dialable;
  /* Confirm a change soon, because a busy witness can time out. */
  self->n_rounds = MIN (self->n_rounds, 2);
  self->changed (self->user_data);
}

static void start_round (gpointer user_data);

static void
schedule (InfReachability *self)
{
  guint delay_ms
      = self->n_rounds ? inf_backoff_get_delay_us (&backoff, self->n_rounds - 1) / 1000 : SETTLE_MS;

  g_clear_handle_id (&self->timer, g_source_remove);
  if (self->n_pending == 0)
    self->timer = g_timeout_add_once (delay_ms, start_round, self);
}

static void
on_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfReachability *self = user_data;
  gboolean is_reached = FALSE;
  g_autofree char *witness = inf_port_check_finish (result, &is_reached);

  self->n_pending--;
  self->n_reached += is_reached;
  self->n_failed += witness && !is_reached;
  if (self->gossip)
    {
      if (self->n_reached > 0 && self->n_reached >= self->n_failed + self->n_pending)
        set_dialable (self, TRUE);
      else if (self->n_failed > self->n_reached + self->n_pending)
        set_dialable (self, FALSE);
      schedule (self);
    }
  g_rc_box_release (self);
}

static void
start_round (gpointer user_data)
{
  InfReachability *self = user_data;
  g_autoptr (GPtrArray) peers = inf_gossip_list (self->gossip);
  g_autoptr (GPtrArray) witnesses = g_ptr_array_new ();

  self->timer = 0;
  self->n_reached = 0;
  self->n_failed = 0;
  self->n_rounds++;
  self->remoteness = INF_REMOTENESS_SAME_SITE;
  for (guint i = 0; i < peers->len; i++)
    {
      InfPeerInfo *peer = peers->pdata[i];
      InfRemoteness remoteness = inf_remoteness_of_peer (peer, self->own);

      if (peer->state != INF_PEER_ALIVE
          || remoteness < MAX (self->remoteness, INF_REMOTENESS_PRIVATE))
        continue;
      if (remoteness > self->remoteness)
        g_ptr_array_set_size (witnesses, 0);
      self->remoteness = remoteness;
      g_ptr_array_add (witnesses, peer);
    }
  /* Without a witness, trust the owner. A node that is cut off from all peers learns nothing. */
  if (witnesses->len == 0
      && (*self->own->public_address || inf_gossip_has_alive_peers (self->gossip)))
    set_dialable (self, *self->own->public_address != '\0');
  for (; witnesses->len > 0 && self->n_pending < MAX_WITNESSES; self->n_pending++)
    inf_port_check_from_async (
        self->links,
        g_ptr_array_steal_index_fast (witnesses, g_random_int_range (0, witnesses->len)),
        on_checked, g_rc_box_acquire (self));
  schedule (self);
}

static void
check_soon (InfReachability *self)
{
  if (self->n_rounds == 0 && self->timer)
    return;
  self->n_rounds = 0;
  schedule (self);
}

static void
refresh_own (InfReachability *self)
{
  g_autoptr (InfPeerInfo) old = self->own;

  self->own = inf_gossip_lookup (self->gossip, inf_gossip_get_self_id (self->gossip));
  if (old && g_str_equal (old->public_address, self->own->public_address)
      && g_strv_equal ((const char *const *)old->addresses,
                       (const char *const *)self->own->addresses))
    return;
  check_soon (self);
  if (self->remoteness == INF_REMOTENESS_SAME_SITE)
    set_dialable (self, FALSE);
}

static void
on_peer_changed (InfReachability *self, const InfPeerId *id)
{
  g_autoptr (InfPeerInfo) peer = inf_gossip_lookup (self->gossip, id);

  if (peer && (peer->is_self || !self->own))
    refresh_own (self);
  else if (peer && peer->state == INF_PEER_ALIVE
           && inf_remoteness_of_peer (peer, self->own) > self->remoteness)
    check_soon (self);
}

/* The new peer's NAT shows only with its first datagrams, which emit no signal. */
static void
on_peer_joined (InfReachability *self, const InfPeerId *id)
{
  on_peer_changed (self, id);
  if (self->own && self->remoteness == INF_REMOTENESS_SAME_SITE)
    check_soon (self);
}

/**
 * inf_reachability_new:
 * @gossip: not started yet; it and @links must outlive the result
 * @changed: called when the result of inf_reachability_is_dialable() changes
 */
InfReachability *
inf_reachability_new (InfGossip *gossip, InfLinks *links, GHookFunc changed, gpointer user_data)
{
  InfReachability *self = g_rc_box_new (InfReachability);

  *self = (InfReachability){ gossip, links, changed, user_data };
  g_signal_connect_swapped (gossip, "peer-joined", G_CALLBACK (on_peer_joined), self);
  g_signal_connect_swapped (gossip, "peer-changed", G_CALLBACK (on_peer_changed), self);
  return self;
}

void
inf_reachability_free (InfReachability *self)
{
  g_signal_handlers_disconnect_by_data (self->gossip, self);
  self->gossip = NULL;
  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_pointer (&self->own, inf_peer_info_unref);
  g_rc_box_release (self);
}

/* Returns whether peers in other networks dialed this node when they last tried. If there are
 * none, returns whether the owner configured a public address. */
gboolean
inf_reachability_is_dialable (InfReachability *self)
{
  return self->is_dialable;
}

/* Returns whether machines on the internet are unlikely to reach this node. Without a witness
 * there, this is a guess. IPv6 does not count then, because home routers filter it. */
gboolean
inf_reachability_is_local_only (InfReachability *self)
{
  g_auto (GStrv) addresses = inf_gossip_dup_own_addresses (self->gossip);
  InfAddress address;

  if (self->own && *self->own->public_address)
    return inf_address_from_text (self->own->public_address, self->own->port, &address)
           && inf_address_is_private (&address);
  if (self->remoteness == INF_REMOTENESS_INTERNET && (self->is_dialable || self->n_failed > 0))
    return !self->is_dialable;
  for (char **text = addresses; *text; text++)
    if (inf_address_from_text (*text, 0, &address) && inf_address_is_ipv4 (&address)
        && !inf_address_is_private (&address))
      return FALSE;
  return TRUE;
}
