#pragma once

#include "tasks/fetch/inf-fetch-options.h"

#include <curl/curl.h>

#define INF_FETCH_NONCE_BYTES 16

typedef struct
{
  char *data; /* followed by a NUL byte */
  size_t size_bytes;
} InfFetchBytes;

/* How the redirects so far have changed the request for one URL. All false at first. */
typedef struct
{
  bool is_get;     /* the method is GET, and the body is dropped */
  bool is_foreign; /* a redirect has left the listed server, so secret headers are dropped */
} InfFetchHop;

/* The method, headers and body that are sent for every URL. Initialize the first two members, and
 * the others with zeros. */
typedef struct
{
  const InfFetchOptions *options;
  bool is_on_grid;

  /* Set by inf_fetch_request_read(). */
  InfFetchBytes header_lines;
  InfFetchBytes body;

  /* Set by inf_fetch_request_build(). */
  struct curl_slist *headers[2][2]; /* indexed by the members of an InfFetchHop */
  struct curl_slist *proxy_headers;
  char nonce[2 * INF_FETCH_NONCE_BYTES + 1]; /* the proxy repeats it in its own errors */
} InfFetchRequest;

bool inf_fetch_request_read (InfFetchRequest *request, InfBuiltinError *error);
void inf_fetch_request_build (InfFetchRequest *request);
void inf_fetch_request_clear (InfFetchRequest *request);

void inf_fetch_request_prepare (const InfFetchRequest *request, InfFetchHop hop, CURL *easy);
InfFetchHop inf_fetch_request_redirect (const InfFetchRequest *request, InfFetchHop hop,
                                        long status, const char *from, const char *to);
bool inf_fetch_request_may_retry (const InfFetchRequest *request, InfFetchHop hop, CURLcode code,
                                  long status, bool is_from_proxy);
