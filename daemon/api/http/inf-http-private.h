#pragma once

#include "common/inf-error.h"
#include "daemon/api/http/inf-http-server.h"

/* A call is created in the server thread, handled in the main context, and then passed back to
 * the server thread, which sends the response. */

struct _InfHttpCall
{
  InfHttpServer *server;
  int connection_fd; /* open until the call has its response, or the server stops */
  void (*on_response) (InfHttpCall *call); /* passes the call back to the server thread */

  const InfHttpRoute *route;
  char *name;          /* the part of the path that matches the route's {…} */
  GHashTable *query;   /* decoded name → NULL-terminated GPtrArray of its values */
  GHashTable *headers; /* by lowercase name; repeated headers are joined with commas */
  char *remote_address;
  InfWebCaller caller;
  char *node;
  JsonObject *object;
  GBytes *body;
  GPtrArray *form_parts; /* nullable; see inf_http_form_finish() */
  InfOp *op;             /* nullable; used in the main context only */

  guint status;                     /* 0 until there is a response */
  GPtrArray *response_headers;      /* alternating names and values */
  GVariant *value;                  /* the response as JSON, unless @text or @fd is set */
  const InfRecordType *record_type; /* of @value; nullable */
  GBytes *text;
  int fd;
  const char *type; /* the media type of @text or @fd */
  guint64 offset;   /* the part of @fd to send */
  guint64 size_bytes;
};

InfHttpCall *inf_http_call_new (void);
void inf_http_call_free (InfHttpCall *call);
void inf_http_call_set_problem (InfHttpCall *call, guint status, InfError code, const char *detail);
