#pragma once

#include <glib.h>

#define INF_PROXY_REQUEST_MAX_BYTES 16384

/**
 * InfProxyRequest:
 * @is_tunnel: whether it asks for a connection alone (CONNECT)
 * @is_last: whether the connection ends after its answer
 * @host: a name in small letters without a final dot, or an address; not resolved yet
 * @port: the port there
 * @head: what the server gets in the place of what the client sent; empty for a tunnel
 *
 * What a client asks a proxy for.
 */
typedef struct
{
  gboolean is_tunnel;
  gboolean is_last;
  char *host;
  guint16 port;
  GString *head;
} InfProxyRequest;

gsize inf_proxy_request_find_end (const char *data, gsize size_bytes);
gboolean inf_proxy_request_parse (InfProxyRequest *request, const char *head, gsize size_bytes,
                                  GError **error);
void inf_proxy_request_make_last (InfProxyRequest *request);
void inf_proxy_request_clear (InfProxyRequest *request);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfProxyRequest, inf_proxy_request_clear)
