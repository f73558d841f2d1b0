#include "discovery/table/inf-dht-item.h"

#include "common/inf-base32.h"
#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-owned-id.h"
#include "discovery/identity/inf-signed.h"
#include "discovery/table/inf-dht-codec.h"

#include <string.h>

/* What a key has, as its writer signed it: key, value, time to live, time, public key. So those who
 * keep it can lose it, or keep an older one, but not make one up, nor pass one key's for another's.
 */
#define CONTEXT "infinity table item"
#define TYPE G_VARIANT_TYPE ("(sayuxay)")

void
inf_dht_item_clear (InfDhtItem *item)
{
  g_clear_pointer (&item->value, g_bytes_unref);
}

/**
 * inf_dht_item_sign:
 * @keypair: who writes
 * @key: where to
 * @value: what; at most %INF_DHT_VALUE_MAX_BYTES
 * @ttl_s: for how long; 0: for good
 * @now_unix_us: the writer's clock
 *
 * Returns: (transfer full): the item as it is kept and travels
 */
GBytes *
inf_dht_item_sign (const InfKeypair *keypair, const char *key, GBytes *value, guint32 ttl_s,
                   gint64 now_unix_us)
{
  return inf_signed_new (
      INF_KIND_DHT_ITEM, CONTEXT, keypair,
      g_variant_new ("(s@ayux@ay)", key, inf_wire_variant_from_bytes (value), ttl_s, now_unix_us,
                     inf_public_key_to_variant (inf_keypair_get_public_key (keypair))));
}

static GVariant *
parse (GBytes *bytes, InfPublicKey *ret_key, GError **error)
{
  g_autoptr (GVariant) body
      = inf_signed_parse (bytes, INF_KIND_DHT_ITEM, TYPE, INF_DHT_ITEM_MAX_BYTES, error);

  if (!body)
    return NULL;
  g_autoptr (GVariant) key = g_variant_get_child_value (body, 4);
  if (inf_public_key_from_variant (key, ret_key))
    return g_steal_pointer (&body);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "DHT item has an invalid public key");
  return NULL;
}

/**
 * inf_dht_item_peek:
 * @bytes: an item, from anyone
 * @ret_writer: (out): who it says has signed it
 * @ret_ttl_s: (out): how long it is to be kept
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * For those who keep it: proves nothing.
 */
gboolean
inf_dht_item_peek (GBytes *bytes, InfPeerId *ret_writer, guint32 *ret_ttl_s, GError **error)
{
  InfPublicKey key;
  g_autoptr (GVariant) body = parse (bytes, &key, error);

  if (!body)
    return FALSE;
  inf_peer_id_of_key (&key, ret_writer);
  g_variant_get_child (body, 2, "u", ret_ttl_s);
  return TRUE;
}

/**
 * inf_dht_item_open:
 * @ret: (out): what it says; left alone on failure
 * @key: what was asked for
 * @bytes: the item, from anyone
 * @error: #INF_ERROR_CORRUPT when it is not @key's or was not signed so
 */
gboolean
inf_dht_item_open (InfDhtItem *ret, const char *key, GBytes *bytes, GError **error)
{
  InfPublicKey public_key;
  g_autoptr (GVariant) body = parse (bytes, &public_key, error);
  const char *own_key;

  if (!body)
    return FALSE;
  g_variant_get_child (body, 0, "&s", &own_key);
  if (!g_str_equal (own_key, key)
      || !inf_signed_verify (bytes, INF_KIND_DHT_ITEM, CONTEXT, &public_key))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT,
                   "the value of '%s' has an invalid signature", key);
      return FALSE;
    }
  InfPeerId writer;
  inf_peer_id_of_key (&public_key, &writer);
  if (!inf_dht_key_may_write (key, &writer, NULL))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT,
                   "the value of '%s' was signed by a node that has no permission to write it",
                   key);
      return FALSE;
    }
  g_autoptr (GVariant) value = g_variant_get_child_value (body, 1);
  ret->value = inf_wire_bytes_from_variant (value);
  g_variant_get_child (body, 2, "u", &ret->ttl_s);
  g_variant_get_child (body, 3, "x", &ret->written_unix_us);
  ret->writer = writer;
  return TRUE;
}

/**
 * inf_dht_key_check:
 * @key: text, from anyone
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Returns: whether there can be such a key
 */
gboolean
inf_dht_key_check (const char *key, GError **error)
{
  gsize length = strlen (key);

  if (length > INF_DHT_KEY_MAX_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "the key is too long (%zu bytes; the limit is %d)", length,
                   INF_DHT_KEY_MAX_BYTES);
      return FALSE;
    }
  const char *slash = strchr (key, '/');
  if (slash && slash > key && slash[1] && g_utf8_validate (key, -1, NULL))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
               "invalid key '%s': a key must start with a namespace, as in 'user/NAME'", key);
  return FALSE;
}

/* Returns: whether the hosts of a job may have had a say in what @key has */
gboolean
inf_dht_key_is_of_job (const char *key)
{
  return g_str_has_prefix (key, "job/");
}

static gboolean
may_write_peer (const char *key, const InfPeerId *writer, GError **error)
{
  g_autofree char *id = inf_peer_id_to_text (writer);
  g_autofree char *own = g_strdup_printf ("peer/%s/", id);

  if (g_str_has_prefix (key, own))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
               "cannot write '%s': it belongs to another node; this node's keys start with '%s'",
               key, own);
  return FALSE;
}

static gboolean
may_write_job (const char *key, const InfPeerId *writer, GError **error)
{
  const char *rest = key + strlen ("job/");
  g_autofree char *text = g_strndup (rest, strcspn (rest, "/"));
  gsize size_bytes;
  g_autofree guint8 *id = inf_base32_decode (text, &size_bytes);

  if (id && size_bytes == INF_OWNED_ID_SIZE_BYTES && inf_owned_id_belongs_to (id, writer))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
               "cannot write '%s': only the job's submitter can write it", key);
  return FALSE;
}

/**
 * inf_dht_key_may_write:
 * @writer: a member
 * @error: #INF_ERROR_DENIED
 *
 * What everybody can tell from key and writer: `peer/ID/…` is that peer's, and `job/ID/…` its
 * submitter's.
 */
gboolean
inf_dht_key_may_write (const char *key, const InfPeerId *writer, GError **error)
{
  if (g_str_has_prefix (key, "peer/"))
    return may_write_peer (key, writer, error);
  return !inf_dht_key_is_of_job (key) || may_write_job (key, writer, error);
}
