#include "discovery/identity/inf-owned-id.h"

#include "common/inf-sha256.h"

#include <sodium.h>
#include <string.h>

/* An owned id is an id that is tied to one node. Any node can check whether it belongs to a
 * given node, without a lookup. The first half of the id is random. The second half is a hash of
 * the first half and the owning node's peer id. */
#define HALF_BYTES (INF_OWNED_ID_SIZE_BYTES / 2)

static void
hash_with_owner (const guint8 *half, const InfPeerId *owner,
                 guint8 ret_digest[INF_SHA256_SIZE_BYTES])
{
  g_autoptr (InfSha256) hash = inf_sha256_new ();

  inf_sha256_update (hash, half, HALF_BYTES);
  inf_sha256_update (hash, owner->bytes, sizeof owner->bytes);
  inf_sha256_finish (hash, ret_digest);
}

/**
 * inf_owned_id_generate:
 * @ret_id: (out): a new random id that is tied to the node @owner; see inf_owned_id_belongs_to()
 */
void
inf_owned_id_generate (const InfPeerId *owner, guint8 ret_id[INF_OWNED_ID_SIZE_BYTES])
{
  guint8 digest[INF_SHA256_SIZE_BYTES];

  randombytes_buf (ret_id, HALF_BYTES);
  hash_with_owner (ret_id, owner, digest);
  memcpy (ret_id + HALF_BYTES, digest, HALF_BYTES);
}

/**
 * inf_owned_id_belongs_to:
 *
 * Returns: whether the untrusted @id was generated for @owner
 */
gboolean
inf_owned_id_belongs_to (const guint8 id[INF_OWNED_ID_SIZE_BYTES], const InfPeerId *owner)
{
  guint8 digest[INF_SHA256_SIZE_BYTES];

  hash_with_owner (id, owner, digest);
  return memcmp (id + HALF_BYTES, digest, HALF_BYTES) == 0;
}
