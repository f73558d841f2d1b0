#include "discovery/identity/inf-grid.h"

#include "common/inf-base32.h"
#include "common/inf-sha256.h"
#include "discovery/identity/inf-name.h"

#include <sodium.h>
#include <string.h>

G_STATIC_ASSERT (INF_GRID_ID_SIZE_BYTES == INF_SHA256_SIZE_BYTES);

/* The id is a hash of the founder, nonce and name, so a second grid cannot have the same id. */
static gboolean
compute_id (gpointer record, GError **error)
{
  InfGrid *grid = record;
  g_autoptr (InfSha256) hash = inf_sha256_new ();

  inf_sha256_update (hash, grid->founder.bytes, sizeof grid->founder.bytes);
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
  { "key", INF_FIXED_BYTES (InfGrid, key) },
};
const InfRecordType inf_grid_type
    = { "grid", INF_FIELDS (InfGrid, grid_fields), .check = compute_id, .clear = wipe_key };

/**
 * inf_grid_create:
 * @founder: the key that will sign the grid's certificates
 * @error: #INF_ERROR_INVALID if @name fails inf_name_is_valid()
 *
 * Returns: (transfer full) (nullable): a new grid with a random id and key
 */
InfGrid *
inf_grid_create (const InfPublicKey *founder, const char *name, GError **error)
{
  if (!inf_name_check (name, "grid", error))
    return NULL;

  InfGrid *grid = inf_record_new (&inf_grid_type);
  inf_set_string (&grid->name, g_strdup (name));
  grid->founder = *founder;
  randombytes_buf (grid->nonce, sizeof grid->nonce);
  randombytes_buf (grid->key, sizeof grid->key);
  compute_id (grid, NULL);
  return grid;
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
