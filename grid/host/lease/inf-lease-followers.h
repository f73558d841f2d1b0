#pragma once

#include "discovery/identity/inf-peer-id.h"

#include <glib-object.h>

#define INF_TYPE_LEASE_FOLLOWERS (inf_lease_followers_get_type ())
G_DECLARE_FINAL_TYPE (InfLeaseFollowers, inf_lease_followers, INF, LEASE_FOLLOWERS, GObject)

/**
 * InfLeaseFollowers:
 *
 * The nodes that may follow one lease: its payer, and at most one reader. It is not saved, because
 * a reader presents its ticket again after a restart.
 *
 * Signals:
 * `latest-changed`: inf_lease_followers_get_latest() returns another node
 */

InfLeaseFollowers *inf_lease_followers_new (const InfPeerId *payer);
void inf_lease_followers_admit (InfLeaseFollowers *self, const InfPeerId *reader);
const InfPeerId *inf_lease_followers_get_reader (InfLeaseFollowers *self);
gboolean inf_lease_followers_contains (InfLeaseFollowers *self, const InfPeerId *peer_id);
void inf_lease_followers_note_follow (InfLeaseFollowers *self, const InfPeerId *peer_id);
const InfPeerId *inf_lease_followers_get_latest (InfLeaseFollowers *self);
