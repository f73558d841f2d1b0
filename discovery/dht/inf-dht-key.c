#include "discovery/dht/inf-dht-key.h"

#include "common/inf-base32.h"
#include "common/inf-error.h"
#include "discovery/identity/inf-owned-id.h"

#include <sodium.h>

/**
 * inf_dht_key_check:
 * @key: untrusted
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Control characters are rejected, so that a list of keys is safe to print, one per line.
 */
gboolean
inf_dht_key_check (const char *key, GError **error)
{
  gsize length = strlen (key);

  if (length > INF_DHT_KEY_MAX_BYTES)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "the key is too long (%zu bytes; the limit is %d)", length,
                          INF_DHT_KEY_MAX_BYTES);
  if (length == 0)
    return inf_error_set (error, INF_ERROR_INVALID, "invalid key: it is empty");
  if (!g_utf8_validate (key, -1, NULL))
    return inf_error_set (error, INF_ERROR_INVALID, "invalid key: it is not UTF-8");
  for (const char *c = key; *c; c = g_utf8_next_char (c))
    if (g_unichar_iscntrl (g_utf8_get_char (c)))
      return inf_error_set (error, INF_ERROR_INVALID,
                            "invalid key: it contains a control character");
  return TRUE;
}

gboolean
inf_dht_key_is_of_job (const char *key)
{
  return g_str_has_prefix (key, "job/");
}

static gboolean
check_peer_writer (const char *key, const InfPeerId *writer, GError **error)
{
  g_autofree char *id = inf_peer_id_to_text (writer);
  g_autofree char *own = g_strdup_printf ("peer/%s/", id);

  if (!g_str_has_prefix (key, own))
    return inf_error_set (
        error, INF_ERROR_DENIED,
        "cannot write '%s': it belongs to another node; this node's keys start with '%s'", key,
        own);
  return TRUE;
}

static gboolean
check_job_writer (const char *key, const InfPeerId *writer, GError **error)
{
  const char *rest = key + strlen ("job/");
  g_autofree char *text = g_strndup (rest, strcspn (rest, "/"));
  gsize size_bytes;
  g_autofree guint8 *id = inf_base32_decode (text, &size_bytes);

  if (id && size_bytes == INF_OWNED_ID_SIZE_BYTES && inf_owned_id_belongs_to (id, writer))
    return TRUE;
  return inf_error_set (error, INF_ERROR_DENIED,
                        "cannot write '%s': only the job's submitter can write it", key);
}

/**
 * inf_dht_key_check_writer:
 * @error: #INF_ERROR_DENIED
 *
 * Only the node ID can write `peer/ID/…`, and only a job's submitter can write `job/ID/…`.
 */
gboolean
inf_dht_key_check_writer (const char *key, const InfPeerId *writer, GError **error)
{
  if (g_str_has_prefix (key, "peer/"))
    return check_peer_writer (key, writer, error);
  return !inf_dht_key_is_of_job (key) || check_job_writer (key, writer, error);
}

guint
inf_dht_key_get_shard (const char *key)
{
  guint8 hash[crypto_generichash_BYTES_MIN];

  crypto_generichash (hash, sizeof hash, (const guint8 *)key, strlen (key), NULL, 0);
  return hash[0];
}
