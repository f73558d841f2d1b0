#pragma once

#include "discovery/identity/inf-membership.h"

struct _InfMembership
{
  gatomicrefcount ref_count;
  InfKeypair *keypair;
  InfGrid *grid;
  InfCertificate *certificate;
  InfRevocations *revocations;
  guint64 next_serial;
  guint64 grant_ucredits;
  GPtrArray *issued;
  GPtrArray *inviters; /* InfPeerId: members that may invite; founder only */
};

InfMembership *inf_membership_new (InfKeypair *keypair, InfGrid *grid);
