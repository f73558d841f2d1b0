#pragma once

#include "discovery/identity/inf-membership.h"

/* The founder's record of a certificate that it issued. */
typedef struct
{
  guint64 serial;
  InfPeerId peer_id;
  const char *name;
  gint64 issued_unix_us;
} InfIssued;

struct _InfMembership
{
  InfKeypair *keypair;
  InfGrid *grid;
  InfCertificate *certificate;
  InfRevocations *revocations;
  guint64 next_serial;
  guint64 grant_ucredits;
  GPtrArray *issued;   /* InfIssued, oldest first; founder only */
  GPtrArray *inviters; /* InfPeerId: members that may invite; founder only */
  GHashTable *members; /* InfPeerId → InfMember */
  GHookList watches;
  gatomicrefcount ref_count;
};
