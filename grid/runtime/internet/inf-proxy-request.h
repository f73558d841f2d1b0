#pragma once

#include <glib.h>

#define INF_PROXY_REQUEST_MAX_BYTES 16384

/**
 * InfProxyRequest:
 * @is_tunnel: whether the method is CONNECT
 * @is_last: whether the connection closes after the response
 * @host: an unresolved lowercase name without a trailing dot, or an address
 * @head: the rewritten request line and headers for the server; empty for a tunnel
 *
 * A parsed proxy request.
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
