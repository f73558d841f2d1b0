#include "discovery/gossip/message/inf-digest-message.h"

#include "common/inf-little-endian.h"
#include "common/inf-wire.h"

#include <string.h>

/* The decoders report no errors, because malformed messages are simply dropped. Numbers in the
 * packed lists are little-endian and unpadded. */
#define BUCKETS_TYPE G_VARIANT_TYPE ("(yay)")  /* the fields of InfBuckets */
#define DIGEST_TYPE G_VARIANT_TYPE ("(yayay)") /* n_bits, covered, entries */

static GVariant *
decode (GBytes *bytes, guint8 kind, const GVariantType *type)
{
  return inf_wire_decode (bytes, kind, type, INF_PAYLOAD_MAX_SIZE_BYTES, NULL);
}

/* @digest: the hash of the sender's membership statements */
GBytes *
inf_membership_digest_encode (guint64 digest)
{
  return inf_wire_encode (INF_KIND_MEMBERSHIP_DIGEST, g_variant_new ("(t)", digest));
}

gboolean
inf_membership_digest_decode (GBytes *bytes, guint64 *ret_digest)
{
  g_autoptr (GVariant) body = decode (bytes, INF_KIND_MEMBERSHIP_DIGEST, G_VARIANT_TYPE ("(t)"));

  if (body)
    g_variant_get (body, "(t)", ret_digest);
  return body != NULL;
}

GBytes *
inf_buckets_encode (const InfBuckets *buckets)
{
  guint n_buckets = 1u << buckets->n_bits;
  guint32 hashes[INF_BUCKETS_MAX];

  for (guint i = 0; i < n_buckets; i++)
    hashes[i] = GUINT32_TO_LE (buckets->hashes[i]);
  return inf_wire_encode (
      INF_KIND_BUCKETS,
      g_variant_new ("(y@ay)", (guint8)buckets->n_bits,
                     inf_wire_variant_from_data (hashes, n_buckets * sizeof *hashes)));
}

/**
 * inf_buckets_decode:
 *
 * Parses an untrusted buckets message. @ret_buckets is unchanged on failure.
 */
gboolean
inf_buckets_decode (GBytes *bytes, InfBuckets *ret_buckets)
{
  g_autoptr (GVariant) body = decode (bytes, INF_KIND_BUCKETS, BUCKETS_TYPE);
  if (!body)
    return FALSE;

  g_autoptr (GVariant) list = g_variant_get_child_value (body, 1);
  gsize size;
  const guint8 *data = g_variant_get_fixed_array (list, &size, 1);
  guint8 n_bits;
  g_variant_get_child (body, 0, "y", &n_bits);
  if (n_bits > INF_BUCKETS_MAX_BITS || size != sizeof (guint32) << n_bits)
    return FALSE;
  ret_buckets->n_bits = n_bits;
  memcpy (ret_buckets->hashes, data, size);
  for (guint i = 0; i < 1u << n_bits; i++)
    ret_buckets->hashes[i] = GUINT32_FROM_LE (ret_buckets->hashes[i]);
  return TRUE;
}

void
inf_digest_init (InfDigest *digest, guint n_bits)
{
  digest->n_bits = n_bits;
  digest->n_covered = 0;
  digest->entries = g_array_new (FALSE, FALSE, sizeof (InfDigestEntry));
}

void
inf_digest_clear (InfDigest *digest)
{
  g_clear_pointer (&digest->entries, g_array_unref);
}

/**
 * inf_digest_count_bytes:
 *
 * Returns how much of %INF_DIGEST_CAPACITY_BYTES the digest uses.
 */
gsize
inf_digest_count_bytes (const InfDigest *digest)
{
  return digest->n_covered + (gsize)digest->entries->len * INF_DIGEST_ENTRY_SIZE_BYTES;
}

static GVariant *
entries_to_variant (const InfDigest *digest)
{
  g_autoptr (GByteArray) packed = g_byte_array_new ();

  for (guint i = 0; i < digest->entries->len; i++)
    {
      const InfDigestEntry *entry = &g_array_index (digest->entries, InfDigestEntry, i);
      guint8 data[INF_DIGEST_ENTRY_SIZE_BYTES] = { [16] = (guint8)entry->state };
      inf_le_write (data, 8, entry->hint);
      inf_le_write (data + 8, 4, entry->incarnation);
      inf_le_write (data + 12, 4, entry->sequence);
      g_byte_array_append (packed, data, sizeof data);
    }
  return inf_wire_variant_from_data (packed->data, packed->len);
}

/**
 * inf_digest_encode:
 * @digest: must fit in %INF_DIGEST_CAPACITY_BYTES
 *
 * Returns: (transfer full): the wire form
 */
GBytes *
inf_digest_encode (const InfDigest *digest)
{
  return inf_wire_encode (INF_KIND_DIGEST, g_variant_new ("(y@ay@ay)", (guint8)digest->n_bits,
                                                          inf_wire_variant_from_data (
                                                              digest->covered, digest->n_covered),
                                                          entries_to_variant (digest)));
}

static gboolean
read_covered (GVariant *body, InfDigest *digest)
{
  g_autoptr (GVariant) list = g_variant_get_child_value (body, 1);
  gsize size;
  const guint8 *data = g_variant_get_fixed_array (list, &size, 1);

  if (size > 1u << digest->n_bits)
    return FALSE;
  for (gsize i = 0; i < size; i++)
    {
      /* The bucket numbers must be in ascending order, which rules out duplicates. */
      if (data[i] >= 1u << digest->n_bits || (i > 0 && data[i] <= data[i - 1]))
        return FALSE;
      digest->covered[i] = data[i];
    }
  digest->n_covered = (guint)size;
  return TRUE;
}

static gboolean
read_entries (GVariant *body, InfDigest *digest)
{
  g_autoptr (GVariant) list = g_variant_get_child_value (body, 2);
  gsize size;
  const guint8 *data = g_variant_get_fixed_array (list, &size, 1);

  if (size % INF_DIGEST_ENTRY_SIZE_BYTES != 0)
    return FALSE;
  for (; size > 0; size -= INF_DIGEST_ENTRY_SIZE_BYTES, data += INF_DIGEST_ENTRY_SIZE_BYTES)
    {
      InfDigestEntry entry;
      if (data[16] > INF_PEER_AWAY)
        return FALSE;
      entry.hint = inf_le_read (data, 8);
      entry.incarnation = inf_le_read (data + 8, 4);
      entry.sequence = inf_le_read (data + 12, 4);
      entry.state = (InfPeerState)data[16];
      g_array_append_val (digest->entries, entry);
    }
  return TRUE;
}

/**
 * inf_digest_decode:
 *
 * Parses an untrusted digest message. @ret_digest is unchanged on failure.
 */
gboolean
inf_digest_decode (GBytes *bytes, InfDigest *ret_digest)
{
  g_autoptr (GVariant) body = decode (bytes, INF_KIND_DIGEST, DIGEST_TYPE);
  g_auto (InfDigest) digest = { 0 };
  guint8 n_bits;

  if (!body)
    return FALSE;
  g_variant_get_child (body, 0, "y", &n_bits);
  if (n_bits > INF_BUCKETS_MAX_BITS)
    return FALSE;
  inf_digest_init (&digest, n_bits);
  if (!read_covered (body, &digest) || !read_entries (body, &digest))
    return FALSE;
  *ret_digest = digest;
  digest.entries = NULL;
  return TRUE;
}
