#pragma once

#include "common/record/inf-record.h"
#include "daemon/api/http/inf-web-key.h"
#include "daemon/api/http/inf-web.h"
#include "daemon/api/ops/inf-op.h"

#include <gio/gio.h>
#include <json-glib/json-glib.h>

/**
 * InfHttpServer:
 *
 * An HTTP server. Connections, TLS, headers and JSON are handled in a separate thread, so that no
 * client can block the node. Route handlers run in the main context, like D-Bus method handlers.
 */
typedef struct _InfHttpServer InfHttpServer;

/**
 * InfHttpCall:
 *
 * An authorized request. The handler either sets its error, or responds exactly once, immediately
 * or later, in the main context.
 */
typedef struct _InfHttpCall InfHttpCall;

/**
 * InfHttpRoute:
 * @method: GET, POST, PUT or DELETE; a GET route also serves HEAD
 * @path: the URL path; may contain one parameter: `{…}`, or `{+…}` (RFC 6570) if the value can
 *   include slashes
 * @caller: the minimum access level that a caller needs
 * @body_type: (nullable): a content type that is accepted besides JSON. JSON must be an object in a
 *   POST, and is passed on unparsed in a PUT
 * @handler: the handler, called in the main context
 * @cache_ms: how long the server thread may cache the response; only for routes that return the
 *   same JSON text to every caller
 * @max_body_bytes: the size limit for the request body; 0 for %INF_HTTP_MAX_BODY_BYTES
 * @repeatable: (nullable): the query parameters that the handler reads with
 *   inf_http_call_get_query_list(). A request that repeats any other parameter is refused.
 */
typedef struct
{
  const char *method;
  const char *path;
  InfWebCaller caller;
  const char *body_type;
  void (*handler) (InfHttpCall *call, InfWeb *web, GError **error);
  guint cache_ms;
  gsize max_body_bytes;
  const char *const *repeatable;
} InfHttpRoute;

#define INF_WEB_BYTES_TYPE "application/octet-stream"
#define INF_HTTP_MAX_BODY_BYTES (4 * 1024 * 1024)

/**
 * InfHttpListenOptions:
 * @address: (nullable): the address to listen on; "0.0.0.0" or "::" for all; %NULL for localhost
 *   only
 * @port: the preferred port; a free one is used if it is taken
 * @certificate: (nullable): the TLS certificate; %NULL for plain HTTP
 */
typedef struct
{
  const char *address;
  guint16 port;
  GTlsCertificate *certificate;
} InfHttpListenOptions;

InfHttpServer *inf_http_server_new (const InfHttpListenOptions *listen_options,
                                    const InfHttpRoute *routes, const InfWebKey *key, InfWeb *web,
                                    GError **error);
void inf_http_server_free (InfHttpServer *server);
guint16 inf_http_server_get_port (InfHttpServer *server);
int inf_http_server_connect (InfHttpServer *server, GError **error);

const char *inf_http_call_get_name (InfHttpCall *call);
const char *inf_http_call_get_header (InfHttpCall *call, const char *name);
const char *inf_http_call_get_query (InfHttpCall *call, const char *key);
gpointer inf_http_call_read_query (InfHttpCall *call, const InfRecordType *type, GError **error);
const char *const *inf_http_call_get_query_list (InfHttpCall *call, const char *key);
gboolean inf_http_call_get_number (InfHttpCall *call, const char *key, guint *value,
                                   GError **error);
gboolean inf_http_call_get_number64 (InfHttpCall *call, const char *key, guint64 *value,
                                     GError **error);
GBytes *inf_http_call_get_body (InfHttpCall *call);
const GPtrArray *inf_http_call_get_form_parts (InfHttpCall *call);
JsonObject *inf_http_call_get_object (InfHttpCall *call);
gboolean inf_http_call_accepts (InfHttpCall *call, const char *type);
InfWebCaller inf_http_call_get_caller (InfHttpCall *call);
const char *inf_http_call_get_node (InfHttpCall *call);
const char *inf_http_call_get_remote_address (InfHttpCall *call);
gboolean inf_http_call_is_abandoned (InfHttpCall *call);

void inf_http_call_set_header (InfHttpCall *call, const char *name, const char *value);
void inf_http_call_respond (InfHttpCall *call, guint status, GVariant *value);
void inf_http_call_respond_record (InfHttpCall *call, guint status, const InfRecordType *type,
                                   GVariant *value);
void inf_http_call_respond_text (InfHttpCall *call, guint status, const char *type, GBytes *text);
void inf_http_call_respond_file (InfHttpCall *call, const char *type, int fd, guint64 size_bytes);
void inf_http_call_respond_attachment (InfHttpCall *call, const char *name, int fd,
                                       guint64 size_bytes);
void inf_http_call_respond_error (InfHttpCall *call, GError *error);
InfOp *inf_http_call_begin_op (InfHttpCall *call, InfNode *node, InfOpValueFunc send);
