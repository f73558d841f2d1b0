#pragma once

#include <glib.h>

#define INF_HTTP_FORM_TYPE "multipart/form-data"

struct MHD_Connection;

/* The names are untrusted, need not be UTF-8, and may be %NULL. */
typedef struct
{
  char *name;
  char *file_name;
  GByteArray *content;
} InfHttpFormPart;

/* Parses a request body of the type %INF_HTTP_FORM_TYPE (RFC 7578) while it arrives. */
typedef struct _InfHttpForm InfHttpForm;

InfHttpForm *inf_http_form_new (struct MHD_Connection *connection);
void inf_http_form_add_data (InfHttpForm *self, const char *data, gsize size_bytes);
GPtrArray *inf_http_form_finish (InfHttpForm *self);
void inf_http_form_free (InfHttpForm *self);
