#include "tasks/fetch/inf-fetch-request.h"

#include "common/inf-plain-text.h"
#include "tasks/fetch/inf-fetch-url.h"
#include "tasks/inf-builtin-memory.h"
#include "tasks/inf-input-file.h"

#include <openssl/rand.h>
#include <stdlib.h>
#include <string.h>

#define MAX_HEADER_BYTES ((size_t)64 << 10)
/* Every rank keeps the body in memory. */
#define MAX_BODY_BYTES ((size_t)256 << 20)
#define TOKEN_CHARACTERS                                                                           \
  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789!#$%&'*+-.^_`|~"

/* Any other header may hold a secret, such as X-Api-Key, and is sent only to the listed server. */
static const char *const public_headers[]
    = { "Accept",        "Accept-Encoding",  "Accept-Language",
        "Cache-Control", "Content-Encoding", "Content-Type",
        "Range",         "User-Agent",       NULL };
/* The headers that describe the body, and are dropped with it. */
static const char *const body_headers[]
    = { "Content-Encoding", "Content-Language", "Content-Type", NULL };
/* The headers that libcurl derives from the body. */
static const char *const framing_headers[] = { "Content-Length", "Transfer-Encoding", NULL };
/* The methods that have the same effect when they are repeated (RFC 9110, section 9.2.2). */
static const char *const idempotent_methods[] = { "GET", "HEAD", "OPTIONS", "PUT", "DELETE", NULL };

/* Returns whether the header or method @text has one of the @names. */
static bool
is_one_of (const char *text, const char *const *names)
{
  size_t length = strspn (text, TOKEN_CHARACTERS);

  for (; *names; names++)
    if (strlen (*names) == length && strncasecmp (text, *names, length) == 0)
      return true;
  return false;
}

static void
append (InfFetchBytes *bytes, const char *data, size_t size_bytes)
{
  bytes->data = inf_builtin_realloc (bytes->data, bytes->size_bytes + size_bytes + 1, 1);
  memcpy (bytes->data + bytes->size_bytes, data, size_bytes);
  bytes->size_bytes += size_bytes;
  bytes->data[bytes->size_bytes] = '\0';
}

/* Adds a header in one of curl's forms: "Name: value", "Name:" to remove a default header, or
 * "Name;" for an empty value. Errors don't show the value, which may be secret. */
static bool
add_header (InfFetchRequest *self, const char *line, size_t length, InfBuiltinError *error)
{
  int name_length = (int)strspn (line, TOKEN_CHARACTERS);

  if (name_length == 0
      || !(line[name_length] == ':' || (line[name_length] == ';' && length == name_length + 1u)))
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE, "--header: expected 'Name: value'");
  for (size_t i = 0; i < length; i++)
    if (((unsigned char)line[i] < ' ' && line[i] != '\t') || line[i] == 0x7f)
      return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                    "--header: the value of '%.*s' contains a control character",
                                    name_length, line);
  if (is_one_of (line, framing_headers))
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                  "--header: cannot set '%.*s', which follows from the data",
                                  name_length, line);
  if (self->is_on_grid && is_one_of (line, (const char *const[]){ "Host", NULL }))
    return inf_builtin_error_set (
        error, INF_BUILTIN_USAGE,
        "--header: cannot set 'Host', which the proxy takes from the URL");
  append (&self->header_lines, line, length);
  append (&self->header_lines, "\n", 1);
  if (self->header_lines.size_bytes > MAX_HEADER_BYTES)
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                  "--header: more than %zu bytes in total", MAX_HEADER_BYTES);
  return true;
}

static bool
read_header_file (InfFetchRequest *self, const char *path, InfBuiltinError *error)
{
  size_t size_bytes;
  char *data = inf_input_file_read (path, MAX_HEADER_BYTES, &size_bytes, error);
  char *text = data ? inf_plain_text_convert (data, size_bytes, &size_bytes) : NULL;

  free (data);
  for (size_t at = 0, length; error->status == INF_BUILTIN_OK && at < size_bytes; at += length + 1)
    {
      length = strcspn (text + at, "\n");
      if (length > 0)
        add_header (self, text + at, length, error);
    }
  free (text);
  return error->status == INF_BUILTIN_OK;
}

static bool
read_data (InfFetchRequest *self, const InfFetchData *data, InfBuiltinError *error)
{
  size_t size_bytes, n_kept = 0;
  char *text;

  if (*data->text != '@')
    {
      append (&self->body, data->text, strlen (data->text));
      return true;
    }
  text = inf_input_file_read (data->text + 1, MAX_BODY_BYTES, &size_bytes, error);
  if (!text)
    return false;
  for (size_t i = 0; i < size_bytes; i++)
    if (data->is_binary || (text[i] != '\r' && text[i] != '\n'))
      text[n_kept++] = text[i];
  append (&self->body, text, n_kept);
  free (text);
  if (self->body.size_bytes > MAX_BODY_BYTES)
    return inf_builtin_error_set (error, INF_BUILTIN_BAD_DATA,
                                  "--data: more than %zu bytes in total", MAX_BODY_BYTES);
  return true;
}

/* Reads and checks the headers and the data that the options give. As in curl, several pieces of
 * data are joined with "&". */
bool
inf_fetch_request_read (InfFetchRequest *self, InfBuiltinError *error)
{
  const InfFetchOptions *options = self->options;

  append (&self->header_lines, "", 0);
  append (&self->body, "", 0);
  for (int i = 0; i < options->n_headers; i++)
    {
      const char *text = options->headers[i];

      if (*text == '@' ? !read_header_file (self, text + 1, error)
                       : !add_header (self, text, strlen (text), error))
        return false;
    }
  for (int i = 0; i < options->n_data; i++)
    {
      append (&self->body, "&", i > 0);
      if (!read_data (self, &options->data[i], error))
        return false;
    }
  return true;
}

static void
add_to_list (struct curl_slist **list, const char *line)
{
  *list = curl_slist_append (*list, line);
  if (!*list)
    abort ();
}

/* Generates a random nonce, and the headers that send it to the proxy but not to the web server.
 * The proxy repeats the nonce in its own error responses, which tells them apart from the
 * server's. */
static void
build_proxy_headers (InfFetchRequest *self)
{
  unsigned char bytes[INF_FETCH_NONCE_BYTES];
  char header[64];

  if (RAND_bytes (bytes, sizeof bytes) != 1)
    abort ();
  for (size_t i = 0; i < sizeof bytes; i++)
    snprintf (self->nonce + 2 * i, 3, "%02x", bytes[i]);
  snprintf (header, sizeof header, "Proxy-Nonce: %s", self->nonce);
  add_to_list (&self->proxy_headers, header);
  /* Listing Proxy-Nonce in the Connection header makes other proxies drop it too (RFC 9110,
   * 7.6.1). */
  add_to_list (&self->proxy_headers, "Connection: Proxy-Nonce");
}

/* Builds the header lists from `header_lines`, which it consumes. */
void
inf_fetch_request_build (InfFetchRequest *self)
{
  char *rest = NULL;

  build_proxy_headers (self);
  for (char *line = strtok_r (self->header_lines.data, "\n", &rest); line;
       line = strtok_r (NULL, "\n", &rest))
    for (int is_get = 0; is_get <= !is_one_of (line, body_headers); is_get++)
      for (int is_foreign = 0; is_foreign <= is_one_of (line, public_headers); is_foreign++)
        add_to_list (&self->headers[is_get][is_foreign], line);
}

void
inf_fetch_request_clear (InfFetchRequest *self)
{
  for (int i = 0; i < 4; i++)
    curl_slist_free_all (self->headers[i / 2][i % 2]);
  curl_slist_free_all (self->proxy_headers);
  free (self->header_lines.data);
  free (self->body.data);
}

static const char *
get_method (const InfFetchRequest *self, InfFetchHop hop)
{
  return hop.is_get ? "GET" : self->options->method;
}

/* Sets the method, headers and body of @easy, which may have been used for another request. */
void
inf_fetch_request_prepare (const InfFetchRequest *self, InfFetchHop hop, CURL *easy)
{
  const char *method = get_method (self, hop);
  bool is_head = strcmp (method, "HEAD") == 0;
  /* Servers expect a Content-Length with these methods, even if there is no data. */
  bool has_body = !hop.is_get
                  && (self->options->n_data > 0
                      || is_one_of (method, (const char *const[]){ "POST", "PUT", "PATCH", NULL }));
  /* libcurl silently repeats a request if a reused connection closes without a response. */
  long needs_own_connection = !is_one_of (method, idempotent_methods);

  curl_easy_setopt (easy, CURLOPT_HTTPGET, 1L);
  if (is_head)
    curl_easy_setopt (easy, CURLOPT_NOBODY, 1L);
  if (has_body)
    {
      curl_easy_setopt (easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)self->body.size_bytes);
      curl_easy_setopt (easy, CURLOPT_POSTFIELDS, self->body.data);
    }
  curl_easy_setopt (easy, CURLOPT_CUSTOMREQUEST, method);
  curl_easy_setopt (easy, CURLOPT_HTTPHEADER, self->headers[hop.is_get][hop.is_foreign]);
  curl_easy_setopt (easy, CURLOPT_PROXYHEADER, self->proxy_headers);
  curl_easy_setopt (easy, CURLOPT_FRESH_CONNECT, needs_own_connection);
  curl_easy_setopt (easy, CURLOPT_FORBID_REUSE, needs_own_connection);
  /* A job's no_proxy lists localhost, but no web server runs in the sandbox. The proxy can reach
   * the host's own server, or explain how to allow that. */
  if (self->is_on_grid)
    curl_easy_setopt (easy, CURLOPT_NOPROXY, "");
}

/* Returns the request that follows a redirect with @status (RFC 9110, section 15.4). */
InfFetchHop
inf_fetch_request_redirect (const InfFetchRequest *self, InfFetchHop hop, long status,
                            const char *from, const char *to)
{
  const char *method = get_method (self, hop);

  if (status == 303 ? strcmp (method, "HEAD") != 0
                    : status != 307 && status != 308 && strcmp (method, "POST") == 0)
    hop.is_get = true;
  if (!inf_fetch_url_is_same_server (from, to))
    hop.is_foreign = true;
  return hop;
}

/**
 * inf_fetch_request_may_retry:
 * @is_from_proxy: whether @status is that of the proxy's own error response
 *
 * Temporary failures are those that curl's --retry covers, plus broken connections. A request that
 * is not idempotent, such as a POST, is retried only if the server cannot have processed it.
 */
bool
inf_fetch_request_may_retry (const InfFetchRequest *self, InfFetchHop hop, CURLcode code,
                             long status, bool is_from_proxy)
{
  bool is_idempotent = is_one_of (get_method (self, hop), idempotent_methods);

  if (is_from_proxy)
    return status == 502; /* The proxy could not connect. */
  switch (code)
    {
    case CURLE_OK:
      return status == 408 || status == 429
             || (is_idempotent && (status == 500 || (status >= 502 && status <= 504)));
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT:
    case CURLE_SSL_CONNECT_ERROR:
      return true;
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_PARTIAL_FILE:
    case CURLE_GOT_NOTHING:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_HTTP2:
    case CURLE_HTTP2_STREAM:
      return is_idempotent;
    default:
      return false;
    }
}
