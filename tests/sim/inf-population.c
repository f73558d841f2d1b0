#include "tests/sim/inf-population.h"

#include "discovery/gossip/message/inf-gossip-kinds.h"

typedef struct
{
  InfMembership *membership;
  guint64 hint;
} Member;

struct _InfPopulation
{
  Member *members;
  guint n_members;
  GHashTable *numbers; /* hint → member number */
};

static InfKeypair *
make_keypair (guint number)
{
  guint8 seed[INF_SEED_SIZE_BYTES]
      = { 's', 'i', 'm', (guint8)(number >> 16), (guint8)(number >> 8), (guint8)number };

  return inf_keypair_from_seed (seed);
}

/* Builds a grid with a fixed ID. Creating one normally would use a random nonce and make runs
 * irreproducible. */
static InfGrid *
make_grid (const InfPublicKey *founder)
{
  const InfGrid grid
      = { .name = (char *)"simulated", .founder = *founder, .nonce = { 1 }, .key = { 2 } };

  return inf_record_copy (&inf_grid_type, &grid);
}

static InfMembership *
make_membership (InfGrid *grid, InfKeypair *founder, guint number)
{
  g_autoptr (InfKeypair) keypair = make_keypair (number);
  g_autofree char *name = g_strdup_printf ("node %u", number);
  g_autoptr (GError) error = NULL;
  const InfCertificateTerms terms = {
    .grid = grid->id,
    .subject = *inf_keypair_get_public_key (keypair),
    .name = name,
    .issued_unix_us = INF_POPULATION_UNIX_US,
  };
  g_autoptr (InfCertificate) certificate = inf_certificate_issue (founder, &terms, &error);
  g_assert_no_error (error);
  InfMembership *membership = inf_membership_join (keypair, grid, certificate->bytes, NULL,
                                                   INF_POPULATION_UNIX_US, &error);
  g_assert_no_error (error);
  return membership;
}

/**
 * inf_population_new:
 *
 * Returns: (transfer full): a new population, which takes about 200 µs per member to create
 */
InfPopulation *
inf_population_new (guint n_members)
{
  InfPopulation *population = g_new0 (InfPopulation, 1);
  g_autoptr (InfKeypair) founder = make_keypair (0);
  g_autoptr (InfGrid) grid = make_grid (inf_keypair_get_public_key (founder));

  population->n_members = n_members;
  population->members = g_new0 (Member, n_members);
  population->numbers = g_hash_table_new (g_int64_hash, g_int64_equal);
  for (guint i = 0; i < n_members; i++)
    {
      Member *member = &population->members[i];
      member->membership = make_membership (grid, founder, i);
      const InfKeypair *keypair = inf_membership_get_keypair (member->membership);
      member->hint = inf_peer_hint (inf_keypair_get_peer_id (keypair));
      g_hash_table_insert (population->numbers, &member->hint, GUINT_TO_POINTER (i));
    }
  return population;
}

void
inf_population_free (InfPopulation *population)
{
  if (!population)
    return;
  for (guint i = 0; i < population->n_members; i++)
    inf_membership_unref (population->members[i].membership);
  g_hash_table_unref (population->numbers);
  g_free (population->members);
  g_free (population);
}

guint
inf_population_get_size (const InfPopulation *population)
{
  return population->n_members;
}

InfMembership *
inf_population_get_membership (const InfPopulation *population, guint number)
{
  return population->members[number].membership;
}

guint64
inf_population_get_hint (const InfPopulation *population, guint number)
{
  return population->members[number].hint;
}

/**
 * inf_population_find:
 *
 * Finds the member with this @hint. Returns %FALSE if there is none.
 */
gboolean
inf_population_find (const InfPopulation *population, guint64 hint, guint *ret_number)
{
  gpointer value;

  if (!g_hash_table_lookup_extended (population->numbers, &hint, NULL, &value))
    return FALSE;
  *ret_number = GPOINTER_TO_UINT (value);
  return TRUE;
}
