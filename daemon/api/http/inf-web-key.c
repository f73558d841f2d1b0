#include "daemon/api/http/inf-web-key.h"

#include "common/inf-base32.h"
#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "discovery/identity/inf-name.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <string.h>

/* The secret is also the owner's token, and is stored in a file that only the owner can read.
 * Other credentials are signed with it (HMAC, RFC 2104), so they need no storage: a node token
 * is NAME.MAC, and a cookie is EXPIRY.MAC. Replacing the secret revokes them all. */

#define SECRET_BYTES 32
#define MAC_BYTES 20
#define MAX_COOKIE_CHARS 128
#define FILE_NAME "web-token"

struct _InfWebKey
{
  char *secret;
  char *host;
  char *page_token;
};

/* Returns the MAC of "PURPOSE SUBJECT" as a new base32 string. */
static char *
sign (const char *secret, const char *purpose, const char *subject)
{
  g_autofree char *message = g_strconcat (purpose, " ", subject, NULL);
  guint8 mac[EVP_MAX_MD_SIZE];

  HMAC (EVP_sha256 (), secret, (int)strlen (secret), (const guint8 *)message, strlen (message), mac,
        NULL);
  return inf_base32_encode (mac, MAC_BYTES);
}

/* Compares in constant time. */
static gboolean
is_same (const char *given, const char *right)
{
  gsize length = strlen (right);

  return strlen (given) == length && CRYPTO_memcmp (given, right, length) == 0;
}

/**
 * inf_web_key_new:
 * @secret: the owner's token
 *
 * Returns: (transfer full): a new key
 */
InfWebKey *
inf_web_key_new (const char *secret)
{
  InfWebKey *key = g_new0 (InfWebKey, 1);
  g_autofree char *label = sign (secret, "host", "");
  guint8 bytes[SECRET_BYTES];

  RAND_bytes (bytes, sizeof bytes);
  key->page_token = inf_base32_encode (bytes, sizeof bytes);
  label[16] = '\0';
  key->secret = g_strdup (secret);
  key->host = g_strconcat ("infinity-", label, ".localhost", NULL);
  return key;
}

static char *
make_secret (const char *path, GError **error)
{
  g_autoptr (GError) local_error = NULL;
  guint8 bytes[SECRET_BYTES];

  RAND_bytes (bytes, sizeof bytes);
  g_autofree char *secret = inf_base32_encode (bytes, sizeof bytes);
  g_autofree char *line = g_strconcat (secret, "\n", NULL);
  if (g_file_set_contents_full (path, line, -1, G_FILE_SET_CONTENTS_CONSISTENT, 0600, &local_error))
    return g_steal_pointer (&secret);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, local_error->message);
  return NULL;
}

/**
 * inf_web_key_load:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): this node's key, created if it is missing or damaged
 */
InfWebKey *
inf_web_key_load (const char *state_dir, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, FILE_NAME, NULL);
  g_autoptr (GError) local_error = NULL;
  g_autofree char *secret = NULL;

  if (g_file_get_contents (path, &secret, NULL, &local_error))
    {
      g_autofree guint8 *bytes = NULL;
      gsize size_bytes = 0;

      g_strstrip (secret);
      bytes = inf_base32_decode (secret, &size_bytes);
      if (!bytes || size_bytes != SECRET_BYTES)
        {
          g_clear_pointer (&secret, g_free);
          if (inf_damaged_file_quarantine (path, "invalid HTTP token", error))
            secret = make_secret (path, error);
        }
    }
  else if (g_error_matches (local_error, G_FILE_ERROR, G_FILE_ERROR_NOENT))
    secret = make_secret (path, error);
  else
    g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, local_error->message);
  return secret ? inf_web_key_new (secret) : NULL;
}

void
inf_web_key_free (InfWebKey *key)
{
  if (!key)
    return;
  g_free (key->secret);
  g_free (key->host);
  g_free (key->page_token);
  g_free (key);
}

/**
 * inf_web_key_get_host:
 *
 * Browsers send the cookies of 127.0.0.1 to all its ports, including those of other users. They
 * also resolve every name under .localhost to this machine (RFC 6761, section 6.3). The owner's
 * browser therefore uses a name that others cannot guess.
 *
 * Returns: (transfer none): this node's secret host name under .localhost
 */
const char *
inf_web_key_get_host (const InfWebKey *key)
{
  return key->host;
}

/**
 * inf_web_key_get_page_token:
 *
 * The web page sends this token with every change. It is never saved, because another user could
 * listen on the port after infinityd has stopped, and read the token from the browser's storage.
 *
 * Returns: (transfer none): a token with the owner's rights, valid for the lifetime of @key
 */
const char *
inf_web_key_get_page_token (const InfWebKey *key)
{
  return key->page_token;
}

/**
 * inf_web_key_make_token:
 * @node: (nullable): the name of the guest node to create a token for; %NULL for the owner's token
 * @error: #INF_ERROR_INVALID for an invalid name
 *
 * Returns: (transfer full) (nullable): the token
 */
char *
inf_web_key_make_token (const InfWebKey *key, const char *node, GError **error)
{
  if (!node)
    return g_strdup (key->secret);
  if (!inf_name_is_valid (node))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "invalid node name '%s'", node);
      return NULL;
    }
  g_autofree char *name = inf_base32_encode ((const guint8 *)node, strlen (node));
  g_autofree char *mac = sign (key->secret, "node", node);
  return g_strconcat (name, ".", mac, NULL);
}

/* Returns a copy of the node name in @token, or %NULL if the token is invalid. */
static char *
read_node (const InfWebKey *key, const char *token, const char *dot)
{
  g_autofree char *encoded = g_strndup (token, (gsize)(dot - token));
  gsize size_bytes = 0;
  g_autofree guint8 *bytes = inf_base32_decode (encoded, &size_bytes);

  if (!bytes || size_bytes > INF_NAME_MAX_BYTES)
    return NULL;
  g_autofree char *name = g_strndup ((const char *)bytes, size_bytes);
  g_autofree char *mac = sign (key->secret, "node", name);
  if (!inf_name_is_valid (name) || !is_same (dot + 1, mac))
    return NULL;
  return g_steal_pointer (&name);
}

/**
 * inf_web_key_check_token:
 * @token: an untrusted bearer token
 * @ret_node: (out): the guest's name, if the token was issued to a guest node; unchanged otherwise
 *
 * Returns: the access level that @token grants
 */
InfWebCaller
inf_web_key_check_token (const InfWebKey *key, const char *token, char **ret_node)
{
  const char *dot = strchr (token, '.');
  char *node;

  if (!dot)
    return is_same (token, key->secret) || is_same (token, key->page_token)
               ? INF_WEB_CALLER_OWNER
               : INF_WEB_CALLER_ANONYMOUS;
  if (dot - token > 2 * INF_NAME_MAX_BYTES)
    return INF_WEB_CALLER_ANONYMOUS;
  node = read_node (key, token, dot);
  if (!node)
    return INF_WEB_CALLER_ANONYMOUS;
  *ret_node = node;
  return INF_WEB_CALLER_NODE;
}

/**
 * inf_web_key_make_cookie:
 *
 * Returns: (transfer full): a cookie value for the owner's browser, valid until @expires_unix_s
 */
char *
inf_web_key_make_cookie (const InfWebKey *key, gint64 expires_unix_s)
{
  g_autofree char *expiry = g_strdup_printf ("%" G_GINT64_FORMAT, expires_unix_s);
  g_autofree char *mac = sign (key->secret, "browser", expiry);

  return g_strconcat (expiry, ".", mac, NULL);
}

/**
 * inf_web_key_check_cookie:
 * @cookie: untrusted
 *
 * Returns: whether @cookie was signed with @key and has not expired
 */
gboolean
inf_web_key_check_cookie (const InfWebKey *key, const char *cookie, gint64 now_unix_s)
{
  const char *dot = strchr (cookie, '.');
  gint64 expires_unix_s;

  if (!dot || strlen (cookie) > MAX_COOKIE_CHARS)
    return FALSE;
  g_autofree char *expiry = g_strndup (cookie, (gsize)(dot - cookie));
  g_autofree char *mac = sign (key->secret, "browser", expiry);
  return is_same (dot + 1, mac)
         && g_ascii_string_to_signed (expiry, 10, 0, G_MAXINT64, &expires_unix_s, NULL)
         && expires_unix_s > now_unix_s;
}
