#include "discovery/identity/inf-grid.h"

#include "common/inf-base32.h"
#include "common/inf-sha256.h"
#include "discovery/identity/inf-name.h"

#include <sodium.h>
#include <string.h>

G_STATIC_ASSERT (INF_GRID_ID_SIZE_BYTES == INF_SHA256_SIZE_BYTES);

/* An invite contains the id, so its issuer cannot substitute other keys, amounts or dates. */
static gboolean
compute_id (gpointer record, GError **error)
{
  InfGrid *grid = record;
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  const guint64 numbers[]
      = { GUINT64_TO_LE (grid->credits.grant_ucredits),
          GUINT64_TO_LE (grid->credits.allowance_ucredits), GUINT64_TO_LE (grid->created_unix_us) };

  inf_sha256_update (hash, grid->founder.bytes, sizeof grid->founder.bytes);
  inf_sha256_update (hash, grid->recovery.bytes, sizeof grid->recovery.bytes);
  inf_sha256_update (hash, numbers, sizeof numbers);
  inf_sha256_update (hash, grid->nonce, sizeof grid->nonce);
  inf_sha256_update (hash, grid->name, strlen (grid->name));
  inf_sha256_finish (hash, grid->id.bytes);
  return TRUE;
}

static void
wipe_key (gpointer record)
{
  sodium_memzero (((InfGrid *)record)->key, INF_GRID_KEY_SIZE_BYTES);
}

static const InfField grid_fields[] = {
  { "nonce", INF_FIXED_BYTES (InfGrid, nonce) },
  { "name", INF_STRING (InfGrid, name), .is_valid = inf_name_is_valid },
  { "founder", INF_FIXED_BYTES (InfGrid, founder) },
  { "recovery", INF_FIXED_BYTES (InfGrid, recovery) },
  { "grant", INF_UINT64 (InfGrid, credits.grant_ucredits) },
  { "allowance", INF_UINT64 (InfGrid, credits.allowance_ucredits) },
  { "created", INF_INT64 (InfGrid, created_unix_us) },
  { "key", INF_FIXED_BYTES (InfGrid, key) },
};
const InfRecordType inf_grid_type
    = { "grid", INF_FIELDS (InfGrid, grid_fields), .check = compute_id, .clear = wipe_key };

/**
 * inf_grid_create:
 * @founder: the key of the first administrator
 * @recovery: (nullable): the public half of the recovery key
 * @credits: (nullable): %NULL for none
 * @error: #INF_ERROR_INVALID if @name fails inf_name_is_valid()
 *
 * Returns: (transfer full) (nullable): a new grid with a random id and key
 */
InfGrid *
inf_grid_create (const InfPublicKey *founder, const InfPublicKey *recovery, const char *name,
                 const InfGridCredits *credits, gint64 now_unix_us, GError **error)
{
  if (!inf_name_check (name, "grid", error))
    return NULL;

  InfGrid *grid = inf_record_new (&inf_grid_type);
  inf_set_string (&grid->name, g_strdup (name));
  grid->founder = *founder;
  if (recovery)
    grid->recovery = *recovery;
  if (credits)
    grid->credits = *credits;
  grid->created_unix_us = now_unix_us;
  randombytes_buf (grid->nonce, sizeof grid->nonce);
  randombytes_buf (grid->key, sizeof grid->key);
  compute_id (grid, NULL);
  return grid;
}

gboolean
inf_grid_has_recovery_key (const InfGrid *grid)
{
  return !sodium_is_zero (grid->recovery.bytes, sizeof grid->recovery.bytes);
}

gboolean
inf_grid_id_equal (const InfGridId *a, const InfGridId *b)
{
  return memcmp (a, b, sizeof *a) == 0;
}

char *
inf_grid_id_to_text (const InfGridId *id)
{
  return inf_base32_encode (id->bytes, sizeof id->bytes);
}
