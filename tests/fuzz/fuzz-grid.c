#include "fuzz-grid.h"

/* Number 1 is the founder. */
InfKeypair *
fuzz_keypair (guint8 number)
{
  const guint8 seed[INF_SEED_SIZE_BYTES] = { number, 'f', 'u', 'z', 'z' };

  return inf_keypair_from_seed (seed);
}

InfGrid *
fuzz_grid (void)
{
  g_autoptr (InfKeypair) founder = fuzz_keypair (1);
  const InfGrid grid = { .name = (char *)"lab",
                         .founder = *inf_keypair_get_public_key (founder),
                         .nonce = { 1 },
                         .key = { 2 } };

  return inf_record_copy (&inf_grid_type, &grid);
}

InfCertificate *
fuzz_certificate (guint8 number)
{
  g_autoptr (InfKeypair) founder = fuzz_keypair (1);
  g_autoptr (InfKeypair) subject = fuzz_keypair (number);
  g_autoptr (InfGrid) grid = fuzz_grid ();
  g_autofree char *name = g_strdup_printf ("node %u", number);
  const InfCertificateTerms terms = {
    .grid = grid->id,
    .subject = *inf_keypair_get_public_key (subject),
    .name = name,
    .issued_unix_us = FUZZ_NOW_UNIX_US,
  };

  return inf_certificate_issue (founder, &terms, NULL);
}

InfMembership *
fuzz_membership (guint8 number)
{
  g_autoptr (InfKeypair) keypair = fuzz_keypair (number);
  g_autoptr (InfGrid) grid = fuzz_grid ();
  g_autoptr (InfCertificate) certificate = fuzz_certificate (number);
  InfMembership *membership
      = inf_membership_join (keypair, grid, certificate->bytes, NULL, FUZZ_NOW_UNIX_US, NULL);

  g_assert (membership);
  return membership;
}
