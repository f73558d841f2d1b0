#include "discovery/table/inf-dht-proof.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/table/inf-dht-codec.h"

#include <string.h>

#define CONTEXT "infinity table epoch"
#define CONTENT_TYPE G_VARIANT_TYPE ("(ay" INF_DHT_EPOCH_TYPE ")")
#define TYPE G_VARIANT_TYPE ("(aya(ayay))")
#define MAX_SIZE_BYTES (16 * 1024)
/* Former members, members and the founder */
#define MAX_SIGNATURES (2 * INF_DHT_MAX_MEMBERS + 1)

typedef struct
{
  InfPublicKey key;
  InfPeerId id;
  guint8 bytes[INF_SIGNATURE_SIZE_BYTES];
} Signature;

struct _InfDhtProof
{
  InfDhtEpoch epoch;
  GBytes *content; /* what is signed */
  GArray *signatures;
};

static InfDhtProof *
proof_new (GBytes *content, const InfDhtEpoch *epoch)
{
  InfDhtProof *proof = g_new0 (InfDhtProof, 1);

  proof->epoch = *epoch;
  proof->content = g_bytes_ref (content);
  proof->signatures = g_array_new (FALSE, FALSE, sizeof (Signature));
  return proof;
}

/**
 * inf_dht_proof_new:
 * @grid: whose table it is about
 *
 * Returns: (transfer full): a proof that nobody has signed
 */
InfDhtProof *
inf_dht_proof_new (const InfGridId *grid, const InfDhtEpoch *epoch)
{
  g_autoptr (GVariant) content = g_variant_ref_sink (
      g_variant_new ("(@ay@" INF_DHT_EPOCH_TYPE ")", inf_grid_id_to_variant (grid),
                     inf_dht_epoch_to_variant (epoch)));
#if G_BYTE_ORDER == G_BIG_ENDIAN
  g_autoptr (GVariant) little = g_variant_byteswap (content);
#else
  g_autoptr (GVariant) little = g_variant_ref (content);
#endif
  g_autoptr (GBytes) bytes = g_variant_get_data_as_bytes (little);

  return proof_new (bytes, epoch);
}

void
inf_dht_proof_free (InfDhtProof *proof)
{
  if (!proof)
    return;
  g_bytes_unref (proof->content);
  g_array_unref (proof->signatures);
  g_free (proof);
}

GBytes *
inf_dht_proof_encode (const InfDhtProof *proof)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(ayay)"));

  for (guint i = 0; i < proof->signatures->len; i++)
    {
      const Signature *signature = &g_array_index (proof->signatures, Signature, i);
      g_variant_builder_add (
          &builder, "(@ay@ay)", inf_public_key_to_variant (&signature->key),
          inf_wire_variant_from_data (signature->bytes, sizeof signature->bytes));
    }
  return inf_wire_encode (INF_KIND_DHT_EPOCH,
                          g_variant_new ("(@ay@a(ayay))",
                                         inf_wire_variant_from_bytes (proof->content),
                                         g_variant_builder_end (&builder)));
}

static gboolean
has_signed (const InfDhtProof *proof, const InfPeerId *id)
{
  for (guint i = 0; i < proof->signatures->len; i++)
    if (inf_peer_id_equal (&g_array_index (proof->signatures, Signature, i).id, id))
      return TRUE;
  return FALSE;
}

static gboolean
take_signature (InfDhtProof *proof, GVariant *value)
{
  g_autoptr (GVariant) key = g_variant_get_child_value (value, 0);
  g_autoptr (GVariant) bytes = g_variant_get_child_value (value, 1);
  gsize size, content_size;
  const void *data = g_variant_get_fixed_array (bytes, &size, 1);
  const void *content = g_bytes_get_data (proof->content, &content_size);
  Signature signature;

  if (!inf_public_key_from_variant (key, &signature.key)
      || !inf_public_key_verify (&signature.key, CONTEXT, content, content_size, data, size))
    return FALSE;
  inf_peer_id_of_key (&signature.key, &signature.id);
  memcpy (signature.bytes, data, sizeof signature.bytes);
  if (!has_signed (proof, &signature.id))
    g_array_append_val (proof->signatures, signature);
  return TRUE;
}

static InfDhtProof *
parse (GVariant *body, const InfGridId *grid)
{
  g_autoptr (GVariant) content_field = g_variant_get_child_value (body, 0);
  g_autoptr (GVariant) signatures = g_variant_get_child_value (body, 1);
  g_autoptr (GBytes) content = inf_wire_bytes_from_variant (content_field);
  g_autoptr (GVariant) native
      = g_variant_ref_sink (g_variant_new_from_bytes (CONTENT_TYPE, content, FALSE));
  gsize n = g_variant_n_children (signatures);
  InfDhtEpoch epoch;
  InfGridId grid_id;

  if (!g_variant_is_normal_form (native) || n > MAX_SIGNATURES)
    return NULL;
#if G_BYTE_ORDER == G_BIG_ENDIAN
  g_autoptr (GVariant) value = g_variant_byteswap (native);
#else
  g_autoptr (GVariant) value = g_variant_ref (native);
#endif
  g_autoptr (GVariant) id = g_variant_get_child_value (value, 0);
  g_autoptr (GVariant) epoch_field = g_variant_get_child_value (value, 1);
  if (!inf_grid_id_from_variant (id, &grid_id) || !inf_grid_id_equal (&grid_id, grid)
      || !inf_dht_epoch_from_variant (epoch_field, &epoch))
    return NULL;

  g_autoptr (InfDhtProof) proof = proof_new (content, &epoch);
  for (gsize i = 0; i < n; i++)
    {
      g_autoptr (GVariant) signature = g_variant_get_child_value (signatures, i);
      if (!take_signature (proof, signature))
        return NULL;
    }
  return g_steal_pointer (&proof);
}

/**
 * inf_dht_proof_decode:
 * @bytes: a proof, from anyone
 * @grid: the grid whose table it must be about
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the proof; every signature in it is true, which says nothing
 *   about who has signed
 */
InfDhtProof *
inf_dht_proof_decode (GBytes *bytes, const InfGridId *grid, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_DHT_EPOCH, TYPE, MAX_SIZE_BYTES, error);
  InfDhtProof *proof = body ? parse (body, grid) : NULL;

  if (body && !proof)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "malformed or unsigned DHT epoch");
  return proof;
}

const InfDhtEpoch *
inf_dht_proof_get_epoch (const InfDhtProof *proof)
{
  return &proof->epoch;
}

void
inf_dht_proof_sign (InfDhtProof *proof, const InfKeypair *keypair)
{
  Signature signature
      = { .key = *inf_keypair_get_public_key (keypair), .id = *inf_keypair_get_peer_id (keypair) };
  gsize size;
  const void *data = g_bytes_get_data (proof->content, &size);

  if (has_signed (proof, &signature.id) || proof->signatures->len >= MAX_SIGNATURES)
    return;
  inf_keypair_sign (keypair, CONTEXT, data, size, signature.bytes);
  g_array_append_val (proof->signatures, signature);
}

/**
 * inf_dht_proof_merge:
 * @other: another
 *
 * Returns: whether @other is about the same epoch and had signatures that @proof now has too
 */
gboolean
inf_dht_proof_merge (InfDhtProof *proof, const InfDhtProof *other)
{
  guint n_before = proof->signatures->len;

  if (!g_bytes_equal (proof->content, other->content))
    return FALSE;
  for (guint i = 0; i < other->signatures->len; i++)
    {
      const Signature *signature = &g_array_index (other->signatures, Signature, i);
      if (!has_signed (proof, &signature->id) && proof->signatures->len < MAX_SIGNATURES)
        g_array_append_val (proof->signatures, *signature);
    }
  return proof->signatures->len > n_before;
}

static gboolean
has_majority (const InfDhtProof *proof, const InfDhtMember *members, guint n_members)
{
  guint n = 0;

  for (guint i = 0; i < n_members; i++)
    n += has_signed (proof, &members[i].id);
  return n >= n_members / 2 + 1;
}

/* Returns: whether a majority of those who kept the table before has signed */
gboolean
inf_dht_proof_is_complete (const InfDhtProof *proof)
{
  return has_majority (proof, proof->epoch.former, proof->epoch.n_former);
}

/**
 * inf_dht_proof_convinces:
 * @known: the epoch that this node is in
 * @founder: the grid's founder
 *
 * Who has slept through some epochs does not know who kept the table last. It takes the word of a
 * majority of those that it knows, or the founder's.
 *
 * Returns: whether a later epoch was decided on
 */
gboolean
inf_dht_proof_convinces (const InfDhtProof *proof, const InfDhtEpoch *known,
                         const InfPeerId *founder)
{
  return proof->epoch.number > known->number
         && (has_signed (proof, founder) || has_majority (proof, known->members, known->n_members));
}
