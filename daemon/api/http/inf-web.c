#include "daemon/api/http/inf-web-private.h"

#include "common/inf-base32.h"
#include "common/inf-error.h"
#include "daemon/api/http/inf-web-certificate.h"
#include "discovery/gossip/socket/inf-interfaces.h"

#include <openssl/rand.h>
#include <string.h>

#define LOGIN_BYTES 20
#define LOGIN_US (60 * G_USEC_PER_SEC)

static gboolean
is_everywhere (const char *address)
{
  return g_str_equal (address, "0.0.0.0") || g_str_equal (address, "::");
}

/* Returns the address to advertise. For a wildcard, that is the machine's first non-loopback
 * address. */
static char *
make_reachable (const char *address)
{
  InfAddress first;

  if (!is_everywhere (address) || inf_interfaces_list_addresses (0, &first, 1) == 0)
    return g_strdup (address);
  g_autofree char *text = inf_address_to_text (&first);
  *strrchr (text, ':') = '\0';
  return *text == '[' ? g_strndup (text + 1, strlen (text) - 2) : g_steal_pointer (&text);
}

static char *
make_address (const char *host, guint16 port, gboolean is_plain)
{
  gboolean is_ipv6 = strchr (host, ':') != NULL;

  return g_strdup_printf ("%s://%s%s%s:%u", is_plain ? "http" : "https", is_ipv6 ? "[" : "", host,
                          is_ipv6 ? "]" : "", port);
}

static gboolean
start_server (InfWeb *web, GError **error)
{
  const InfSettings *settings = inf_node_get_settings (web->node);
  gboolean is_local = !*settings->web_address;
  gboolean is_plain = is_local || settings->web_is_plain;
  g_autoptr (GTlsCertificate) certificate = NULL;
  g_autofree char *host
      = is_local ? g_strdup ("127.0.0.1") : make_reachable (settings->web_address);

  g_clear_pointer (&web->server, inf_http_server_free);
  g_free (web->address);
  g_free (web->fingerprint);
  web->address = g_strdup ("");
  web->fingerprint = g_strdup ("");
  if (!is_plain)
    {
      certificate
          = inf_web_certificate_load (inf_node_get_storage (web->node)->state_dir, host, error);
      if (!certificate)
        return FALSE;
    }
  const InfHttpListenOptions listen_options = { .address = is_local ? NULL : settings->web_address,
                                                .port = settings->web_port,
                                                .certificate = certificate };
  web->server = inf_http_server_new (&listen_options, inf_web_routes, web->key, web, error);
  if (!web->server)
    return FALSE;
  g_free (web->address);
  web->address = make_address (host, inf_http_server_get_port (web->server), is_plain);
  if (certificate)
    {
      g_free (web->fingerprint);
      web->fingerprint = inf_web_certificate_dup_fingerprint (certificate);
    }
  return TRUE;
}

/**
 * inf_web_new:
 * @node: must outlive the returned object
 * @error: set if the token cannot be loaded or created
 *
 * A failure to listen is only logged, and can be corrected with inf_web_listen().
 *
 * Returns: (transfer full) (nullable): the HTTP interface
 */
InfWeb *
inf_web_new (InfNode *node, GError **error)
{
  g_autoptr (InfWebKey) key = inf_web_key_load (inf_node_get_storage (node)->state_dir, error);
  g_autoptr (GError) local_error = NULL;

  if (!key)
    return NULL;
  InfWeb *web = g_new0 (InfWeb, 1);
  web->node = node;
  web->key = g_steal_pointer (&key);
  web->guests = inf_guests_new (node);
  web->downloads = inf_web_downloads_new ();
  inf_web_start_serving_ranks (web);
  if (!start_server (web, &local_error))
    g_warning ("cannot start the HTTP server: %s", local_error->message);
  return web;
}

void
inf_web_free (InfWeb *web)
{
  inf_web_stop_serving_ranks (web);
  inf_guests_free (web->guests);
  inf_http_server_free (web->server);
  inf_web_downloads_unref (web->downloads);
  inf_web_key_free (web->key);
  g_free (web->address);
  g_free (web->fingerprint);
  g_free (web->login);
  g_free (web);
}

/* Returns the base URL, such as "http://127.0.0.1:7849", or "" if the server is not listening. */
const char *
inf_web_get_address (InfWeb *web)
{
  return web->address;
}

/* Returns the certificate's SHA-256 fingerprint, or "" for plain HTTP. */
const char *
inf_web_get_fingerprint (InfWeb *web)
{
  return web->fingerprint;
}

/**
 * inf_web_listen:
 * @address: an IP address of this machine; "0.0.0.0" or "::" for all; "" for localhost only
 * @is_plain: whether to serve without TLS; ignored for localhost only
 * @error: #INF_ERROR_INVALID, or the error from listening
 *
 * Saves the address in the settings and restarts the server. On failure, restores the previous
 * settings.
 */
gboolean
inf_web_listen (InfWeb *web, const char *address, gboolean is_plain, GError **error)
{
  InfSettings before = *inf_node_get_settings (web->node);
  InfSettings settings = before;

  if (*address && !g_hostname_is_ip_address (address))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not an IP address", address);
  g_strlcpy (settings.web_address, address, sizeof settings.web_address);
  settings.web_is_plain = is_plain;
  if (!inf_node_set_settings (web->node, &settings, error))
    return FALSE;
  if (start_server (web, error))
    return TRUE;
  if (!inf_node_set_settings (web->node, &before, NULL) || !start_server (web, NULL))
    g_warning ("cannot restart the HTTP server on its previous address");
  return FALSE;
}

char *
inf_web_make_token (InfWeb *web, const char *node, GError **error)
{
  return inf_web_key_make_token (web->key, node, error);
}

/**
 * inf_web_make_login:
 *
 * Creates a login URL for the owner's browser. It works once, expires after a minute, and
 * invalidates the previous one.
 *
 * Returns: (transfer full): the URL, or "" if the server is not listening
 */
char *
inf_web_make_login (InfWeb *web)
{
  guint8 bytes[LOGIN_BYTES];
  g_autofree char *base = NULL;

  if (!web->server)
    return g_strdup ("");
  RAND_bytes (bytes, sizeof bytes);
  g_free (web->login);
  web->login = inf_base32_encode (bytes, sizeof bytes);
  web->login_expires_us = g_get_monotonic_time () + LOGIN_US;
  base = *inf_node_get_settings (web->node)->web_address
             ? g_strdup (web->address)
             : make_address (inf_web_key_get_host (web->key),
                             inf_http_server_get_port (web->server), TRUE);
  return g_strconcat (base, "/?login=", web->login, NULL);
}
