#pragma once

#include "daemon/http/inf-web-key.h"

#include <gio/gio.h>
#include <json-glib/json-glib.h>

/**
 * InfHttpServer:
 *
 * Answers HTTP. Connections, encryption, headers and JSON are the work of a thread of its own, so
 * that no client holds up the node; what a request is about is looked at in the main context, one
 * call after the other, as those of D-Bus.
 */
typedef struct _InfHttpServer InfHttpServer;

/**
 * InfHttpCall:
 *
 * A request that may be made, until it is answered: exactly once, at any time. Belongs to the main
 * context.
 */
typedef struct _InfHttpCall InfHttpCall;

/**
 * InfHttpRoute:
 * @method: GET, POST, PUT or DELETE; who asks for HEAD gets what GET would, without the body
 * @path: with `{…}` where something is named; `{+…}` (RFC 6570) for what may have slashes
 * @caller: who may call it
 * @body_type: (nullable): the type of a body that is no JSON. JSON is an object in a POST, and in a
 *   PUT what it is
 * @answer: answers a call, in the main context
 * @fresh_ms: of a route that always answers with a JSON text, the same for all: for how long that
 *   is repeated without asking the main thread
 * @max_body_bytes: 0: %INF_HTTP_MAX_BODY_BYTES
 *
 * One thing that can be asked for.
 */
typedef struct
{
  const char *method;
  const char *path;
  InfWebCaller caller;
  const char *body_type;
  void (*answer) (InfHttpCall *call, gpointer user_data);
  guint fresh_ms;
  gsize max_body_bytes;
} InfHttpRoute;

#define INF_HTTP_MAX_BODY_BYTES (4 * 1024 * 1024)

/**
 * InfHttpPlace:
 * @address: (nullable): the address to listen at; "0.0.0.0" and "::" are all; %NULL for this
 *   machine alone
 * @port: the port to try first; another where it is taken
 * @certificate: (nullable): for TLS; %NULL for plain HTTP
 */
typedef struct
{
  const char *address;
  guint16 port;
  GTlsCertificate *certificate;
} InfHttpPlace;

InfHttpServer *inf_http_server_new (const InfHttpPlace *place, const InfHttpRoute *routes,
                                    const InfWebKey *key, gpointer user_data, GError **error);
void inf_http_server_free (InfHttpServer *server);
guint16 inf_http_server_get_port (InfHttpServer *server);
int inf_http_server_connect (InfHttpServer *server, GError **error);

/* What was asked */
const char *inf_http_call_get_name (InfHttpCall *call);
const char *inf_http_call_get_if_match (InfHttpCall *call);
const char *inf_http_call_get_if_none_match (InfHttpCall *call);
const char *inf_http_call_get_query (InfHttpCall *call, const char *key);
gboolean inf_http_call_get_number (InfHttpCall *call, const char *key, guint *value,
                                   GError **error);
gboolean inf_http_call_get_number64 (InfHttpCall *call, const char *key, guint64 *value,
                                     GError **error);
GBytes *inf_http_call_get_body (InfHttpCall *call);
JsonObject *inf_http_call_get_object (InfHttpCall *call);
gboolean inf_http_call_accepts (InfHttpCall *call, const char *type);
InfWebCaller inf_http_call_get_caller (InfHttpCall *call);
const char *inf_http_call_get_node (InfHttpCall *call);
const char *inf_http_call_get_remote_address (InfHttpCall *call);

/* How it is answered */
void inf_http_call_set_header (InfHttpCall *call, const char *name, const char *value);
void inf_http_call_answer (InfHttpCall *call, guint status, GVariant *value);
void inf_http_call_answer_text (InfHttpCall *call, guint status, const char *type, GBytes *text);
void inf_http_call_answer_file (InfHttpCall *call, const char *type, int fd, guint64 size_bytes);
void inf_http_call_answer_error (InfHttpCall *call, GError *error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfHttpServer, inf_http_server_free)
