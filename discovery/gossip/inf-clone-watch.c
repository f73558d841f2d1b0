#include "discovery/gossip/inf-clone-watch.h"

#include "discovery/gossip/inf-clone-check.h"
#include "discovery/gossip/socket/inf-interfaces.h"

/* Peers would mistake a copy's first datagram for a restart of the original, and fail its jobs. A
 * node that starts on other hardware or at another address therefore looks for the original first,
 * and is muted for this long. */
#define MUTE_US G_USEC_PER_SEC
#define MAX_CANDIDATES 8
/* A copy stops right after its last datagram, so it cannot retransmit. */
#define N_LAST_REPLIES 3

struct _InfCloneWatch
{
  InfGossipCore *core;
  InfGossipSocket *socket;
  InfGossipPlace *place; /* owned by the storage */
  InfCloneCheck *check;
  InfAddress candidates[MAX_CANDIDATES]; /* a ring of addresses that other runs have used */
  guint n_candidates;
  InfAddress address;
  gint64 unmute_us; /* G_MAXINT64 unless waiting for the original */
  gboolean has_new_hardware;
  gboolean has_had_network;
  gboolean is_copy;
};

/**
 * inf_clone_watch_new:
 * @storage: a loaded storage, in which this function notes the current hardware
 *
 * @core, @socket and @storage must outlive the watch. Call inf_clone_watch_set_address() next.
 */
InfCloneWatch *
inf_clone_watch_new (InfMembership *membership, InfGossipCore *core, InfGossipSocket *socket,
                     InfGossipStorage *storage)
{
  InfCloneWatch *self = g_new (InfCloneWatch, 1);
  InfGossipPlace *place = inf_gossip_storage_get_place (storage);
  guint64 session = inf_gossip_storage_get_session (storage);
  guint64 mac = inf_interfaces_choose_mac (place->mac) ?: place->mac;

  *self = (InfCloneWatch){ core, socket, place, .unmute_us = G_MAXINT64,
                           .has_new_hardware = place->mac != 0 && mac != place->mac };
  /* The session number is the start time, but it increases even if the clock is wrong. */
  if (self->has_new_hardware || place->installed_unix_us == 0)
    place->installed_unix_us = (gint64)session;
  place->mac = mac;
  self->check = inf_clone_check_new (inf_membership_get_keypair (membership),
                                     inf_membership_get_grid (membership), place->installed_unix_us,
                                     session);
  return self;
}

void
inf_clone_watch_free (InfCloneWatch *self)
{
  inf_clone_check_free (self->check);
  g_free (self);
}

/* Looks for another node with this identity, on the LAN and at the addresses of other runs. */
void
inf_clone_watch_query (InfCloneWatch *self)
{
  if (self->is_copy)
    return;
  g_autoptr (GBytes) query = inf_clone_check_make_query (self->check, g_get_monotonic_time ());
  inf_gossip_socket_multicast (self->socket, query);
  for (guint i = 0; i < MIN (self->n_candidates, MAX_CANDIDATES); i++)
    inf_gossip_socket_send (self->socket, &self->candidates[i], query);
}

/* Queries @address, which another run of this identity has used, now and in later rounds. */
void
inf_clone_watch_add_candidate (InfCloneWatch *self, const InfAddress *address)
{
  if (self->is_copy || inf_address_equal (address, &self->address))
    return;
  for (guint i = 0; i < MIN (self->n_candidates, MAX_CANDIDATES); i++)
    if (inf_address_equal (address, &self->candidates[i]))
      return;
  self->candidates[self->n_candidates++ % MAX_CANDIDATES] = *address;
  g_autoptr (GBytes) query = inf_clone_check_make_query (self->check, g_get_monotonic_time ());
  inf_gossip_socket_send (self->socket, address, query);
}

/* Sets this node's best address. The first one on a network can start the muted period. */
void
inf_clone_watch_set_address (InfCloneWatch *self, const InfAddress *address, gint64 now_us)
{
  const InfAddress *former = &self->place->address;

  if (self->is_copy || inf_address_is_loopback (address))
    return;
  self->address = *address;
  if (!self->has_had_network && former->port != 0
      && (self->has_new_hardware || !inf_address_equal (former, address)))
    {
      self->unmute_us = now_us + MUTE_US;
      inf_clone_watch_add_candidate (self, former);
    }
  self->has_had_network = TRUE;
  self->place->address = *address;
}

/* Handles any untrusted datagram, and ignores those that are not from this node's own key. */
void
inf_clone_watch_receive (InfCloneWatch *self, const guint8 *data, gsize size_bytes,
                         const InfAddress *from)
{
  gint64 now_us = g_get_monotonic_time ();
  g_autoptr (GBytes) reply = NULL;
  InfCloneCounters copy;

  if (self->is_copy)
    return;
  InfCloneVerdict verdict
      = inf_clone_check_receive (self->check, data, size_bytes, now_us, &reply, &copy);
  self->is_copy = verdict == INF_CLONE_COPY;
  for (guint i = 0; reply && i < (self->is_copy ? N_LAST_REPLIES : 1); i++)
    inf_gossip_socket_send (self->socket, from, reply);
  /* Save the original's address, so that another attempt to connect starts muted too. */
  if (self->is_copy)
    self->place->address = *from;
  else if (verdict == INF_CLONE_ORIGINAL && copy.session != 0)
    inf_gossip_core_supersede (self->core, copy.session, copy.incarnation, now_us);
}

/* Notes that peers may now know this node's current session and incarnation numbers. */
void
inf_clone_watch_note_sent (InfCloneWatch *self)
{
  const InfSwim *swim = inf_gossip_core_get_swim (self->core);

  inf_clone_check_set_counters (self->check, (InfCloneCounters){ inf_swim_get_session (swim),
                                                                 inf_swim_get_incarnation (swim) });
}

void
inf_clone_watch_tick (InfCloneWatch *self, gint64 now_us)
{
  if (now_us < self->unmute_us)
    return;
  self->unmute_us = G_MAXINT64;
  inf_swim_network_changed (inf_gossip_core_get_swim (self->core), now_us);
}

gint64
inf_clone_watch_get_deadline_us (const InfCloneWatch *self)
{
  return self->unmute_us;
}

/* Returns whether all datagrams to and from peers must be dropped. */
gboolean
inf_clone_watch_is_muted (const InfCloneWatch *self)
{
  return self->is_copy || self->unmute_us != G_MAXINT64;
}

/* Returns: (nullable): the address of the original, if this node is a copy */
const InfAddress *
inf_clone_watch_get_original (const InfCloneWatch *self)
{
  return self->is_copy ? &self->place->address : NULL;
}
