#include "discovery/dht/inf-dht-item.h"

#include "common/inf-error.h"
#include "discovery/dht/inf-dht-shard.h"
#include "discovery/identity/inf-signed.h"

#include <sodium.h>

#define MAX_CACHED_CERTIFICATES 4096

struct _InfDhtSigner
{
  InfMembership *membership;
  const InfDhtNamespace *namespaces;
  GHashTable *certificates; /* GBytes → the verified InfCertificate */
  guint32 n_signed;
};

static void
clear_item (gpointer record)
{
  InfDhtItem *item = record;

  g_bytes_unref (item->header);
  g_bytes_unref (item->value);
}

static const InfField item_fields[] = {
  { "key", INF_STRING (InfDhtItem, key) },
  { "version", INF_INT64 (InfDhtItem, version), .min = 1, .max = INF_DHT_MAX_VERSION },
  { "expires", INF_INT64 (InfDhtItem, expires_unix_us), .max = INF_DHT_MAX_VERSION },
  { "serial", INF_UINT32 (InfDhtItem, serial) },
  { "value-hash", INF_FIXED_BYTES (InfDhtItem, value_hash) },
  { "certificate", INF_BYTES (InfDhtItem, certificate), .max = INF_CERTIFICATE_MAX_SIZE_BYTES },
};
const InfRecordType inf_dht_item_type
    = { "DHT item", INF_FIELDS (InfDhtItem, item_fields), .clear = clear_item,
        .max_size_bytes = INF_DHT_HEADER_MAX_BYTES - INF_SIGNATURE_SIZE_BYTES };

/* @namespaces: (nullable): must be static */
InfDhtSigner *
inf_dht_signer_new (InfMembership *membership, const InfDhtNamespace *namespaces)
{
  InfDhtSigner *self = g_new0 (InfDhtSigner, 1);

  self->membership = inf_membership_ref (membership);
  self->namespaces = namespaces;
  self->certificates = g_hash_table_new_full (g_bytes_hash, g_bytes_equal,
                                              (GDestroyNotify)g_bytes_unref, inf_record_unref);
  return self;
}

void
inf_dht_signer_free (InfDhtSigner *self)
{
  inf_membership_unref (self->membership);
  g_hash_table_unref (self->certificates);
  g_free (self);
}

/* Items outlive their writer's membership, so this ignores revocation.
 *
 * Returns: (transfer none) (nullable): the certificate, valid until the next call */
static const InfCertificate *
verify_certificate (InfDhtSigner *self, GBytes *bytes, GError **error)
{
  const InfCertificate *cached = g_hash_table_lookup (self->certificates, bytes);

  if (cached)
    return cached;
  /* Copy the bytes, or the cache would keep alive the whole message that they are part of. */
  g_autoptr (GBytes) copy = g_bytes_new (g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes));
  g_autoptr (InfCertificate) certificate = inf_certificate_from_bytes (copy, error);
  if (!certificate
      || !inf_certificate_verify (certificate, inf_membership_get_grid (self->membership), error))
    return NULL;
  if (g_hash_table_size (self->certificates) >= MAX_CACHED_CERTIFICATES)
    g_hash_table_remove_all (self->certificates);
  g_hash_table_insert (self->certificates, g_steal_pointer (&copy), certificate);
  return g_steal_pointer (&certificate);
}

static InfDhtRankFunc
find_rank_func (InfDhtSigner *self, const char *key)
{
  for (const InfDhtNamespace *space = self->namespaces; space && space->prefix; space++)
    if (g_str_has_prefix (key, space->prefix))
      return space->rank;
  return NULL;
}

gboolean
inf_dht_signer_is_ranked (InfDhtSigner *signer, const char *key)
{
  return find_rank_func (signer, key) != NULL;
}

static gboolean
check_permission (InfDhtSigner *signer, const InfDhtItem *item, GError **error)
{
  if (!inf_dht_key_check (item->key, error)
      || !inf_dht_key_check_writer (item->key, &item->writer, error))
    return FALSE;
  if (item->expires_unix_us != 0 && find_rank_func (signer, item->key))
    return inf_error_set (error, INF_ERROR_DENIED, "key '%s' cannot be deleted or expire",
                          item->key);
  return TRUE;
}

static gboolean
set_value (InfDhtItem *item, InfDhtSigner *signer, GBytes *value, GError **error)
{
  InfDhtRankFunc rank = find_rank_func (signer, item->key);

  if (rank
      && !rank (&inf_membership_get_grid (signer->membership)->id, item->key, &item->writer, value,
                &item->rank, error))
    return FALSE;
  item->value = g_bytes_ref (value);
  return TRUE;
}

static void
hash_bytes (GBytes *bytes, guint8 *ret_hash, gsize hash_size_bytes)
{
  crypto_generichash (ret_hash, hash_size_bytes, g_bytes_get_data (bytes, NULL),
                      g_bytes_get_size (bytes), NULL, 0);
}

static guint64
get_digest (GBytes *header)
{
  guint64 hash[2];

  hash_bytes (header, (guint8 *)hash, sizeof hash);
  return GUINT64_FROM_LE (hash[0]) >> (64 - INF_DHT_DIGEST_BITS);
}

static void
set_header (InfDhtItem *item, GBytes *header)
{
  item->header = g_bytes_ref (header);
  item->position
      = inf_dht_shard_get_first_position (inf_dht_key_get_shard (item->key)) | get_digest (header);
}

/**
 * inf_dht_item_sign:
 * @value: (nullable): %NULL for a tombstone, whose @expires_unix_us is %INF_DHT_DELETED
 * @error: if the key or value is invalid, or this node may not write it
 *
 * Returns: (transfer full) (nullable): an item written by this node
 */
InfDhtItem *
inf_dht_item_sign (InfDhtSigner *signer, const char *key, GBytes *value, gint64 version,
                   gint64 expires_unix_us, GError **error)
{
  const InfCertificate *certificate = inf_membership_get_certificate (signer->membership);
  g_autoptr (InfDhtItem) item = inf_record_new (&inf_dht_item_type);

  inf_set_string (&item->key, g_strdup (key));
  item->version = version;
  item->serial = signer->n_signed++;
  item->expires_unix_us = expires_unix_us;
  item->writer = certificate->peer_id;
  g_bytes_unref (item->certificate);
  item->certificate = g_bytes_ref (certificate->bytes);
  if (!check_permission (signer, item, error) || (value && !set_value (item, signer, value, error)))
    return NULL;
  if (value)
    hash_bytes (value, item->value_hash, sizeof item->value_hash);
  g_autoptr (GBytes) header = inf_signed_encode (&inf_dht_item_type, item,
                                                 inf_membership_get_keypair (signer->membership));
  set_header (item, header);
  return g_steal_pointer (&item);
}

/**
 * inf_dht_item_decode:
 * @header: untrusted
 * @checks_signature: %FALSE if the signature is known to be valid
 *
 * Checks that a member wrote @header and was allowed to.
 *
 * Returns: (transfer full) (nullable): the item, without its value and rank
 */
InfDhtItem *
inf_dht_item_decode (InfDhtSigner *signer, GBytes *header, gboolean checks_signature,
                     GError **error)
{
  g_autoptr (InfDhtItem) item = inf_signed_decode (&inf_dht_item_type, header, error);
  const InfCertificate *certificate
      = item ? verify_certificate (signer, item->certificate, error) : NULL;

  if (!certificate)
    return NULL;
  item->writer = certificate->peer_id;
  if (!check_permission (signer, item, error))
    return NULL;
  if (checks_signature
      && !inf_signed_is_from (&inf_dht_item_type, header, &certificate->terms.subject))
    {
      inf_error_set (error, INF_ERROR_CORRUPT, "key '%s' has an invalid signature", item->key);
      return NULL;
    }
  set_header (item, header);
  return g_steal_pointer (&item);
}

/**
 * inf_dht_item_attach_value:
 * @item: from inf_dht_item_decode()
 * @value: (nullable): untrusted; %NULL is the same as empty. An expired item needs no value.
 */
gboolean
inf_dht_item_attach_value (InfDhtItem *item, InfDhtSigner *signer, GBytes *value,
                           gint64 now_unix_us, GError **error)
{
  g_autoptr (GBytes) bytes = value ? g_bytes_ref (value) : g_bytes_new (NULL, 0);
  guint8 hash[sizeof item->value_hash];

  hash_bytes (bytes, hash, sizeof hash);
  if (memcmp (hash, item->value_hash, sizeof hash) == 0)
    return set_value (item, signer, bytes, error);
  if (inf_dht_item_is_live (item, now_unix_us))
    return inf_error_set (error, INF_ERROR_CORRUPT,
                          "the value of '%s' does not match its signature", item->key);
  return TRUE;
}

/* @item: (nullable) */
gboolean
inf_dht_item_is_live (const InfDhtItem *item, gint64 now_unix_us)
{
  return item && (item->expires_unix_us == 0 || item->expires_unix_us > now_unix_us);
}

/* Returns: the version that clients see, which is 0 if the key has no value */
gint64
inf_dht_item_get_live_version (const InfDhtItem *item, gint64 now_unix_us)
{
  return inf_dht_item_is_live (item, now_unix_us) ? item->version : 0;
}

/**
 * inf_dht_item_supersedes:
 * @other: (nullable): an item of the same key
 *
 * Orders the items of a key in the same way on all nodes.
 */
gboolean
inf_dht_item_supersedes (const InfDhtItem *item, const InfDhtItem *other)
{
  if (!other)
    return TRUE;
  if (item->rank != other->rank)
    return item->rank > other->rank;
  if (item->version != other->version)
    return item->version > other->version;
  return item->position > other->position;
}
