#include "discovery/gossip/swim/inf-swim-private.h"

/* Every direct reply to a ping carries location data. This is the sender's Vivaldi network
 * coordinate, followed by the ping's source address if the pinging node does not advertise that
 * address. Nodes behind NAT learn their public address this way. */
#define MAX_LOCATION_BYTES (INF_COORDINATE_SIZE_BYTES + 18)

#define N_WITNESSES 2

/* This node publishes its network coordinate again only if the coordinate has moved by more than
 * all three of these: an absolute distance, a fraction of its distance from the origin, and a
 * multiple of the average prediction error. */
#define MIN_SHIFT_US 2000.0f
#define MIN_SHIFT_SHARE 0.2f
#define MIN_SHIFT_IN_RESIDUALS 2.0f
/* A coordinate whose relative error estimate exceeds this is not published. */
#define MAX_PUBLISHED_ERROR 0.7f

/* Returns: (transfer full): the location data for a reply to a ping from @recipient: this node's
 *   network coordinate, and the recipient's public address if it is behind NAT */
GBytes *
inf_swim_encode_location (const InfSwim *swim, const InfPeer *recipient)
{
  const InfContact *contact = inf_peer_get_contact (recipient);
  guint8 data[MAX_LOCATION_BYTES];
  gsize size = INF_COORDINATE_SIZE_BYTES;

  inf_coordinate_to_bytes (&swim->vivaldi.own, data);
  if (contact->is_confirmed && !inf_address_is_link_local (&contact->address)
      && !inf_address_is_loopback (&contact->address)
      && !inf_peer_record_has_address (recipient->record, &contact->address))
    size += inf_address_to_bytes (&contact->address, data + size);
  return g_bytes_new (data, size);
}

static void
receive_observed_address (InfSwim *swim, const InfPeer *witness, const guint8 *data,
                          gsize size_bytes, gint64 now_us)
{
  const InfPeer *self = inf_roster_find (swim->roster, swim->self.hint);
  InfAddress seen;

  if (!inf_address_from_bytes (data, size_bytes, &seen)
      || inf_peer_record_has_address (self->record, &seen))
    inf_observed_add (&swim->observed, witness->hint, NULL, now_us);
  else
    inf_observed_add (&swim->observed, witness->hint, &seen, now_us);
}

/* Handles the location data in a ping reply from @sender: the sender's network coordinate, and
 * the address at which it sees this node. @rtt_us is the round-trip time, or 0 if unknown. */
void
inf_swim_receive_location (InfSwim *swim, const InfPeer *sender, GBytes *location, guint rtt_us,
                           gint64 now_us)
{
  gsize size = 0;
  const guint8 *data = location ? g_bytes_get_data (location, &size) : NULL;
  InfCoordinate coordinate;

  if (size < INF_COORDINATE_SIZE_BYTES)
    return;
  if (inf_coordinate_from_bytes (data, INF_COORDINATE_SIZE_BYTES, &coordinate))
    inf_vivaldi_update (&swim->vivaldi, &coordinate, rtt_us, (guint32)inf_swim_random (swim));
  receive_observed_address (swim, sender, data + INF_COORDINATE_SIZE_BYTES,
                            size - INF_COORDINATE_SIZE_BYTES, now_us);
}

/* Finds this node's public address behind NAT. Returns FALSE unless enough peers report the same
 * address and it is not one of this node's interface addresses, or the owner configured one. */
gboolean
inf_swim_find_observed (const InfSwim *swim, gint64 now_us, InfAddress *ret_address)
{
  guint n_others = inf_roster_count_live (swim->roster) - 1;

  if (swim->self.public_ip.port != 0)
    {
      *ret_address = swim->self.public_ip;
      return TRUE;
    }
  return inf_observed_find (&swim->observed, CLAMP (n_others, 1, N_WITNESSES), now_us, ret_address);
}

/* Returns this node's Vivaldi network coordinate, or an unknown coordinate while its estimated
 * error is too large to publish it. */
InfCoordinate
inf_swim_get_coordinate (const InfSwim *swim)
{
  const InfCoordinate unknown = { 0 };

  return swim->vivaldi.own.error <= MAX_PUBLISHED_ERROR ? swim->vivaldi.own : unknown;
}

/* Returns whether this node's current network coordinate, @own, is far enough from the published
 * one to be published again. */
static gboolean
coordinate_is_stale (const InfSwim *swim, const InfCoordinate *own)
{
  const InfCoordinate *published = &swim->self.published->coordinate;
  float shift_us = inf_coordinate_get_shift_us (own, published);

  return shift_us > MIN_SHIFT_US
         && shift_us > MIN_SHIFT_SHARE * inf_coordinate_get_norm_us (published)
         && shift_us > MIN_SHIFT_IN_RESIDUALS * swim->vivaldi.mean_residual_us;
}

static void
review_coordinate (InfSwim *swim, gint64 now_us)
{
  const InfCoordinate own = inf_swim_get_coordinate (swim);

  if (!inf_coordinate_is_known (&own))
    return;
  if (!inf_coordinate_is_known (&swim->self.published->coordinate))
    inf_swim_publish_later (swim, now_us);
  else if (coordinate_is_stale (swim, &own))
    inf_swim_publish_measured (swim, now_us);
}

/* Schedules an update of this node's published record if its public address or its network
 * coordinate has changed. */
void
inf_swim_review_location (InfSwim *swim, gint64 now_us)
{
  const InfPeer *self = inf_roster_find (swim->roster, swim->self.hint);
  InfAddress seen = { 0 }, published = { 0 };
  gboolean is_seen = inf_swim_find_observed (swim, now_us, &seen);
  gboolean is_published = inf_peer_record_get_observed_address (self->record, &published);

  if (is_seen != is_published || !inf_address_equal (&seen, &published))
    inf_swim_publish_later (swim, now_us);
  review_coordinate (swim, now_us);
}
