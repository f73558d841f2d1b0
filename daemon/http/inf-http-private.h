#pragma once

#include "daemon/http/inf-http-connections.h"
#include "daemon/http/inf-http-server.h"

#include <libsoup/soup.h>

/* What the files of the server share. A call is made and sent in the server's thread, and belongs
 * to the main context in between. */

struct _InfHttpCall
{
  InfHttpServer *server;
  SoupServerMessage *message; /* the server's thread alone touches it */
  const InfHttpRoute *route;

  char *name; /* what stands for the {…} of the path */
  GHashTable *query;
  char *accept;
  char *if_match;
  char *if_none_match;
  char *remote_address;
  InfWebCaller caller;
  char *node;
  gboolean has_object; /* whether the body is to be one */
  JsonObject *object;
  GBytes *body;

  guint status;
  GPtrArray *headers; /* names and values by turns */
  GVariant *value;    /* one of these three */
  GBytes *text;
  int fd;
  const char *type; /* of the text, or the file */
  guint64 size_bytes;
};

void inf_http_call_free (InfHttpCall *call);

/* Main context: brings an answered call back to the thread */
void inf_http_server_return (InfHttpServer *server, InfHttpCall *call);

/* Server's thread */
void inf_http_send_problem (SoupServerMessage *message, guint status, const char *code,
                            const char *detail);
void inf_http_send_file (SoupServerMessage *message, const char *type, int fd, guint64 size_bytes,
                         gboolean has_tls);
