#include "grid/host/lease/inf-lease-followers.h"

struct _InfLeaseFollowers
{
  GObject parent;

  InfPeerId payer;
  InfPeerId reader; /* the payer until a reader is admitted */
  InfPeerId latest;
};

G_DEFINE_FINAL_TYPE (InfLeaseFollowers, inf_lease_followers, G_TYPE_OBJECT)

static void
inf_lease_followers_class_init (InfLeaseFollowersClass *klass)
{
  g_signal_new ("latest-changed", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_lease_followers_init (InfLeaseFollowers *self)
{
}

InfLeaseFollowers *
inf_lease_followers_new (const InfPeerId *payer)
{
  InfLeaseFollowers *self = g_object_new (INF_TYPE_LEASE_FOLLOWERS, NULL);

  self->payer = *payer;
  self->reader = *payer;
  self->latest = *payer;
  return self;
}

/* Replaces the reader. The caller has verified its ticket. */
void
inf_lease_followers_admit (InfLeaseFollowers *self, const InfPeerId *reader)
{
  self->reader = *reader;
  if (!inf_lease_followers_contains (self, &self->latest))
    inf_lease_followers_note_follow (self, &self->payer);
}

/* Returns: (nullable) */
const InfPeerId *
inf_lease_followers_get_reader (InfLeaseFollowers *self)
{
  return inf_peer_id_equal (&self->reader, &self->payer) ? NULL : &self->reader;
}

gboolean
inf_lease_followers_contains (InfLeaseFollowers *self, const InfPeerId *peer_id)
{
  return inf_peer_id_equal (peer_id, &self->payer) || inf_peer_id_equal (peer_id, &self->reader);
}

/* @peer_id: the payer or the reader, which has called `lease.follow` */
void
inf_lease_followers_note_follow (InfLeaseFollowers *self, const InfPeerId *peer_id)
{
  g_assert (inf_lease_followers_contains (self, peer_id));
  if (inf_peer_id_equal (peer_id, &self->latest))
    return;
  self->latest = *peer_id;
  g_signal_emit_by_name (self, "latest-changed");
}

/* Returns: the node that has followed last, or else the payer */
const InfPeerId *
inf_lease_followers_get_latest (InfLeaseFollowers *self)
{
  return &self->latest;
}
