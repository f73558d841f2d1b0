#pragma once

#include "daemon/http/inf-http-connections.h"
#include "daemon/http/inf-http-server.h"

#include <libsoup/soup.h>

/* A call is created in the server thread, handled in the main context, and then passed back to
 * the server thread, which sends the response. */

struct _InfHttpCall
{
  InfHttpServer *server;
  SoupServerMessage *message; /* server thread only */
  const InfHttpRoute *route;

  char *name; /* the part of the path that matches the route's {…} */
  GHashTable *query;
  char *accept;
  char *if_match;
  char *if_none_match;
  char *content_type;
  char *remote_address;
  InfWebCaller caller;
  char *node;
  gboolean has_object; /* parse the body as a JSON object */
  JsonObject *object;
  GBytes *body;

  guint status;
  GPtrArray *headers; /* alternating names and values */
  GVariant *value;    /* response to send as JSON, unless @text or @fd is set */
  GBytes *text;
  int fd;
  const char *type; /* the media type of @text or @fd */
  guint64 size_bytes;
};

void inf_http_call_free (InfHttpCall *call);

/* Passes a completed call back to the server thread. Call it in the main context. */
void inf_http_server_return (InfHttpServer *server, InfHttpCall *call);

/* These functions must be called in the HTTP server's thread. */
void inf_http_send_problem (SoupServerMessage *message, guint status, const char *code,
                            const char *detail);
void inf_http_send_file (SoupServerMessage *message, const char *type, int fd, guint64 size_bytes,
                         gboolean has_tls);
