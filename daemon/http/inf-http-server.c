#include "daemon/http/inf-http-access.h"
#include "daemon/http/inf-http-body.h"
#include "daemon/http/inf-http-private.h"
#include "daemon/http/inf-http-problem.h"
#include "daemon/http/inf-soup-leaks.h"

#include "common/inf-error.h"
#include "common/inf-json.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>
#define IGNORE_LEAKS(statement) (__lsan_disable (), (statement), __lsan_enable ())
#else
#define IGNORE_LEAKS(statement) (statement)
#endif

#define JSON_TYPE "application/json"
#define OWN_SOCKET "inf-own-socket"

/* Timeouts in seconds: for the request headers, for the request body, for each write of the
 * response, and between requests. Idle connections have the shortest timeout and are evicted
 * first. An unauthenticated client gets HEAD_S for its whole exchange, so it cannot displace
 * active clients. */
#define HEAD_S 10
#define BODY_S 60
#define RESPONSE_S 30
#define IDLE_S 10

/* When a request is refused on its headers, up to this much of its body is read and discarded,
 * because many clients read the response only after sending the body. */
#define MAX_IGNORED_BYTES (16 * 1024 * 1024)
/* The most requests that may await a response. Each request holds a file descriptor, even after
 * its client has left. */
#define MAX_CALLS (2 * INF_HTTP_MAX_CONNECTIONS)

struct _InfHttpServer
{
  gatomicrefcount ref_count; /* one for the creator and one per pending request */
  const InfHttpRoute *routes;
  const InfWebKey *key;
  gpointer user_data;
  GMainContext *main_context; /* where the handlers run */
  gboolean is_stopped;        /* the thread has ended; used in the main context only */

  GThread *thread;
  GMainContext *context;
  GMainLoop *loop;
  SoupServer *soup;
  InfHttpConnections *connections;
  GPtrArray *handshakes; /* of SoupServerMessage, one per pending TLS handshake */
  InfSoupLeaks *leaks;   /* frees what libsoup 3.2 leaks; NULL for other versions */
  guint16 port;          /* the TCP port; 0 if not listening */
  guint n_calls;         /* calls awaiting a response */

  /* The cached response of a route with cache_ms. */
  const InfHttpRoute *cached_route;
  GBytes *cached_json;
  gint64 cached_until_us;
};

static InfHttpServer *
server_ref (InfHttpServer *server)
{
  g_atomic_ref_count_inc (&server->ref_count);
  return server;
}

static void
server_unref (InfHttpServer *server)
{
  if (!g_atomic_ref_count_dec (&server->ref_count))
    return;
  g_bytes_unref (server->cached_json);
  g_main_loop_unref (server->loop);
  g_main_context_unref (server->context);
  g_main_context_unref (server->main_context);
  g_free (server);
}

/* Unlike g_main_context_invoke(), always defers @func to the thread that runs @context. */
static void
run_in (GMainContext *context, GSourceFunc func, gpointer data)
{
  GSource *source = g_idle_source_new ();

  g_source_set_priority (source, G_PRIORITY_DEFAULT);
  g_source_set_callback (source, func, data, NULL);
  g_source_attach (source, context);
  g_source_unref (source);
}

/* Returns the socket that @message arrived on, or %NULL once the connection is closed. */
static GSocket *
get_socket (SoupServerMessage *message)
{
  GSocket *own = g_object_get_data (G_OBJECT (message), OWN_SOCKET);

  if (own)
    return g_socket_is_closed (own) ? NULL : own;
  return soup_server_message_get_socket (message);
}

static void
set_timeout (InfHttpServer *server, SoupServerMessage *message, guint seconds)
{
  GSocket *socket = get_socket (message);

  if (socket)
    inf_http_connections_set_timeout (server->connections, socket, seconds);
}

/* libsoup writes the headers and the body separately. Corking merges a short response into one
 * packet. */
static void
set_corked (SoupServerMessage *message, gboolean is_corked)
{
  GSocket *socket = get_socket (message);

  if (socket)
    g_socket_set_option (socket, IPPROTO_TCP, TCP_CORK, is_corked, NULL);
}

static gboolean
is_last_request (SoupServerMessage *message)
{
  return soup_message_headers_header_contains (soup_server_message_get_request_headers (message),
                                               "Connection", "close");
}

/* Removes the Range header, which only file responses support. For other responses, libsoup
 * would accept ranges beyond the end, and repeat the body for each of thousands of ranges. */
static void
ignore_ranges (SoupServerMessage *message)
{
  soup_message_headers_remove (soup_server_message_get_request_headers (message), "Range");
}

void
inf_http_send_problem (SoupServerMessage *message, guint status, const char *code,
                       const char *detail)
{
  char *json = inf_http_problem_to_json (status, code, detail);

  soup_server_message_set_status (message, status, NULL);
  soup_server_message_set_response (message, INF_HTTP_PROBLEM_TYPE, SOUP_MEMORY_TAKE, json,
                                    strlen (json));
}

static void
on_wrote (SoupServerMessage *message, guint size_bytes, gpointer server)
{
  set_timeout (server, message, RESPONSE_S);
}

static void
cache_response (InfHttpServer *server, const InfHttpCall *call)
{
  g_bytes_unref (server->cached_json);
  server->cached_route = call->route;
  server->cached_json = g_bytes_ref (call->text);
  server->cached_until_us = g_get_monotonic_time () + call->route->cache_ms * 1000;
}

static gboolean
send_cached_response (InfHttpServer *server, const InfHttpRoute *route, SoupServerMessage *message)
{
  if (route != server->cached_route || g_get_monotonic_time () >= server->cached_until_us)
    return FALSE;
  ignore_ranges (message);
  set_corked (message, TRUE);
  soup_server_message_set_status (message, SOUP_STATUS_OK, NULL);
  soup_server_message_set_response (message, JSON_TYPE, SOUP_MEMORY_COPY,
                                    g_bytes_get_data (server->cached_json, NULL),
                                    g_bytes_get_size (server->cached_json));
  return TRUE;
}

static gboolean
send_response (gpointer user_data)
{
  InfHttpCall *call = user_data;
  InfHttpServer *server = call->server;
  SoupServerMessage *message = call->message;
  SoupMessageHeaders *headers = soup_server_message_get_response_headers (message);

  server->n_calls--;
  if (!get_socket (message)) /* the server is closing */
    {
      inf_http_call_free (call);
      server_unref (server);
      return G_SOURCE_REMOVE;
    }
  if (call->caller != INF_WEB_CALLER_ANONYMOUS)
    {
      set_timeout (server, message, RESPONSE_S);
      g_signal_connect (message, "wrote-body-data", G_CALLBACK (on_wrote), server);
    }
  soup_server_message_set_status (message, call->status, NULL);
  for (guint i = 0; call->headers && i < call->headers->len; i += 2)
    soup_message_headers_append (headers, call->headers->pdata[i], call->headers->pdata[i + 1]);
  if (call->route->cache_ms > 0)
    cache_response (server, call);
  if (call->fd >= 0)
    {
      inf_http_send_file (message, call->type, call->fd, call->size_bytes,
                          soup_server_is_https (server->soup));
      call->fd = -1;
    }
  else
    {
      char *json = call->value ? inf_json_from_variant (call->value) : NULL;
      gsize size_bytes = json ? strlen (json) : 0;
      const char *text = json ? json : g_bytes_get_data (call->text, &size_bytes);

      soup_server_message_set_response (message, json ? JSON_TYPE : call->type,
                                        json ? SOUP_MEMORY_TAKE : SOUP_MEMORY_COPY, text,
                                        size_bytes);
      ignore_ranges (message);
      set_corked (message, TRUE);
      soup_server_message_unpause (message);
    }
  inf_http_call_free (call);
  server_unref (server);
  return G_SOURCE_REMOVE;
}

/* Passes a completed call to the server thread, which sends the response. Drops the response if
 * the server has stopped. */
void
inf_http_server_return (InfHttpServer *server, InfHttpCall *call)
{
  if (!server->is_stopped)
    {
      run_in (server->context, send_response, call);
      return;
    }
  inf_http_call_free (call);
  server_unref (server);
}

static gboolean
dispatch_call (gpointer user_data)
{
  InfHttpCall *call = user_data;
  InfHttpServer *server = call->server;

  if (server->is_stopped)
    inf_http_server_return (server, call);
  else
    call->route->handler (call, server->user_data);
  return G_SOURCE_REMOVE;
}

/* Matches the percent-encoded @path against @pattern, and stores the decoded parameter in
 * @ret_name. */
static gboolean
match_path (const char *pattern, const char *path, char **ret_name)
{
  const char *brace = strchr (pattern, '{');

  if (!brace)
    return g_str_equal (pattern, path);
  gsize begin = (gsize)(brace - pattern);
  const char *rest = strchr (brace, '}') + 1;
  if (strncmp (pattern, path, begin) != 0 || !g_str_has_suffix (path + begin, rest))
    return FALSE;
  gsize length = strlen (path + begin) - strlen (rest);
  if (length == 0 || (brace[1] != '+' && memchr (path + begin, '/', length)))
    return FALSE;
  *ret_name = g_uri_unescape_segment (path + begin, path + begin + length, NULL);
  return *ret_name && g_utf8_validate (*ret_name, -1, NULL);
}

static const InfHttpRoute *
find_route (const InfHttpRoute *routes, const char *method, const char *path, char **ret_name,
            GString *allowed)
{
  const char *wanted = g_str_equal (method, "HEAD") ? "GET" : method;

  for (const InfHttpRoute *route = routes; route->path; route++)
    {
      g_autofree char *name = NULL;
      if (!match_path (route->path, path, &name))
        continue;
      if (g_str_equal (route->method, wanted))
        {
          *ret_name = g_steal_pointer (&name);
          return route;
        }
      g_string_append_printf (allowed, "%s%s", allowed->len ? ", " : "", route->method);
    }
  return NULL;
}

static gboolean
is_text (GHashTable *query)
{
  GHashTableIter iter;
  gpointer key, value;

  if (query)
    g_hash_table_iter_init (&iter, query);
  while (query && g_hash_table_iter_next (&iter, &key, &value))
    if (!g_utf8_validate (key, -1, NULL) || !g_utf8_validate (value, -1, NULL))
      return FALSE;
  return TRUE;
}

/* Checks that the body has a known length within the limit, and a content type that the route
 * accepts. Returns an HTTP error status, or 0. */
static guint
check_body (const InfHttpRoute *route, SoupMessageHeaders *headers, gboolean *ret_has_object,
            const char **ret_reason)
{
  const char *type = soup_message_headers_get_content_type (headers, NULL);
  gboolean is_json = type && g_ascii_strcasecmp (type, JSON_TYPE) == 0;
  gboolean takes_body = g_str_equal (route->method, "POST") || g_str_equal (route->method, "PUT");
  goffset size_bytes = soup_message_headers_get_content_length (headers);

  *ret_has_object = is_json && g_str_equal (route->method, "POST");
  *ret_reason = g_str_equal (route->method, "PUT")
                    ? "Content-Type must be application/octet-stream or application/json"
                : g_strcmp0 (route->body_type, "multipart/form-data") == 0
                    ? "Content-Type must be multipart/form-data"
                    : "Content-Type must be application/json";
  if (takes_body && !is_json
      && (!type || !route->body_type || g_ascii_strcasecmp (type, route->body_type) != 0))
    return SOUP_STATUS_UNSUPPORTED_MEDIA_TYPE;
  *ret_reason = "Content-Length is required; chunked encoding is not supported";
  if (soup_message_headers_get_encoding (headers) == SOUP_ENCODING_CHUNKED)
    return SOUP_STATUS_LENGTH_REQUIRED;
  *ret_reason = route->max_body_bytes ? "the request body is too large for this path"
                                      : "the request body is larger than 4 MiB";
  if (size_bytes < 0
      || (gsize)size_bytes
             > (route->max_body_bytes ? route->max_body_bytes : INF_HTTP_MAX_BODY_BYTES))
    return SOUP_STATUS_REQUEST_ENTITY_TOO_LARGE;
  return 0;
}

static void
on_ignored (SoupServerMessage *message, GBytes *chunk, gpointer user_data)
{
  gsize *left_bytes = user_data;
  gsize size_bytes = g_bytes_get_size (chunk);

  if (size_bytes <= *left_bytes)
    *left_bytes -= size_bytes;
  else
    inf_http_connections_abort (get_socket (message));
}

static void
free_closure_data (gpointer data, GClosure *closure)
{
  g_free (data);
}

static void
refuse (SoupServerMessage *message, guint status, const char *code, const char *reason)
{
  SoupMessageHeaders *request = soup_server_message_get_request_headers (message);
  SoupMessageHeaders *response = soup_server_message_get_response_headers (message);

  if (soup_message_headers_get_encoding (request) == SOUP_ENCODING_CHUNKED
      || soup_message_headers_get_content_length (request) > 0)
    {
      gsize *left_bytes = g_new (gsize, 1);
      *left_bytes = MAX_IGNORED_BYTES;
      g_signal_connect_data (message, "got-chunk", G_CALLBACK (on_ignored), left_bytes,
                             free_closure_data, 0);
      soup_message_headers_replace (response, "Connection", "close");
    }
  if (status == SOUP_STATUS_UNAUTHORIZED)
    soup_message_headers_replace (response, "WWW-Authenticate", "Bearer");
  inf_http_send_problem (message, status, code, reason);
}

static char *
dup_remote_address (SoupServerMessage *message)
{
  GSocketAddress *address = soup_server_message_get_remote_address (message);

  return G_IS_INET_SOCKET_ADDRESS (address) ? g_inet_address_to_string (
             g_inet_socket_address_get_address (G_INET_SOCKET_ADDRESS (address)))
                                            : g_strdup ("");
}

/* Routes and authorizes a request on its headers, before the body is read. */
static void
on_head (SoupServer *soup, SoupServerMessage *message, const char *path, GHashTable *query,
         gpointer user_data)
{
  InfHttpServer *server = user_data;
  SoupMessageHeaders *headers = soup_server_message_get_request_headers (message);
  SoupMessageHeaders *response = soup_server_message_get_response_headers (message);
  const char *host = soup_message_headers_get_one (headers, "Host");
  const char *method = soup_server_message_get_method (message);
  gboolean only_reads = g_str_equal (method, "GET") || g_str_equal (method, "HEAD");
  const InfHttpClaims claims = {
    .host = host ? host : "",
    .origin = soup_message_headers_get_one (headers, "Origin"),
    .authorization = soup_message_headers_get_one (headers, "Authorization"),
    /* Browsers send the cookie to the machine's other ports too, so it must not allow changes. */
    .cookie = only_reads ? soup_message_headers_get_one (headers, "Cookie") : NULL,
  };
  g_autoptr (GString) allowed = g_string_new (NULL);
  g_autofree char *name = NULL, *node = NULL;
  gboolean has_object;
  const char *reason;
  guint status;

  soup_message_headers_append (response, "Cache-Control", "no-store");
  soup_message_headers_append (response, "X-Content-Type-Options", "nosniff");
  /* Send "Connection: close" (RFC 9112, section 9.6). libsoup closes the connection without it,
   * and some clients treat that as an error. */
  /* Also close connections made by inf_http_server_connect(). libsoup 3.2 would leak them, and
   * the workaround in inf-soup-leaks.c sees only connections from a listening socket. */
  if (is_last_request (message) || (server->port == 0 && inf_soup_leaks_connections ()))
    soup_message_headers_append (response, "Connection", "close");
  if ((reason = inf_http_access_refuse (server->key, &claims)) != NULL)
    {
      refuse (message, SOUP_STATUS_FORBIDDEN, "Denied", reason);
      return;
    }
  if (!is_text (query))
    {
      refuse (message, SOUP_STATUS_BAD_REQUEST, "Invalid", "the query string is not valid UTF-8");
      return;
    }
  const InfHttpRoute *route = find_route (server->routes, method, path, &name, allowed);
  if (!route)
    {
      if (allowed->len)
        soup_message_headers_append (response, "Allow", allowed->str);
      refuse (message, allowed->len ? SOUP_STATUS_METHOD_NOT_ALLOWED : SOUP_STATUS_NOT_FOUND,
              "NotFound", "unknown path or method; see /api/openapi.json");
      return;
    }
  InfWebCaller caller = server->port == 0
                            ? INF_WEB_CALLER_OWNER
                            : inf_http_access_identify (server->key, &claims,
                                                        g_get_real_time () / G_USEC_PER_SEC, &node);
  if (caller < route->caller)
    {
      refuse (message,
              caller == INF_WEB_CALLER_ANONYMOUS ? SOUP_STATUS_UNAUTHORIZED : SOUP_STATUS_FORBIDDEN,
              "Denied",
              caller == INF_WEB_CALLER_ANONYMOUS
                  ? "a token is required; get one with 'infinity web token'"
                  : "a node token is only valid for /api/supernode/");
      return;
    }
  if ((status = check_body (route, headers, &has_object, &reason)) != 0)
    {
      refuse (message, status, "Invalid", reason);
      return;
    }
  if (send_cached_response (server, route, message))
    return;
  if (server->n_calls >= MAX_CALLS)
    {
      refuse (message, SOUP_STATUS_SERVICE_UNAVAILABLE, "Refused",
              "too many pending requests; try again later");
      return;
    }
  if (!only_reads)
    {
      set_timeout (server, message, BODY_S);
      soup_message_body_set_accumulate (soup_server_message_get_request_body (message), TRUE);
    }

  InfHttpCall *call = g_new0 (InfHttpCall, 1);
  call->route = route;
  call->name = g_steal_pointer (&name);
  call->query = query ? g_hash_table_ref (query) : NULL;
  call->accept = g_strdup (soup_message_headers_get_list (headers, "Accept"));
  call->if_match = g_strdup (soup_message_headers_get_list (headers, "If-Match"));
  call->content_type = g_strdup (soup_message_headers_get_one (headers, "Content-Type"));
  call->if_none_match = g_strdup (soup_message_headers_get_list (headers, "If-None-Match"));
  call->has_object = has_object;
  call->caller = caller;
  call->node = g_steal_pointer (&node);
  call->remote_address = dup_remote_address (message);
  call->fd = -1;
  g_object_set_data_full (G_OBJECT (message), "call", call, (GDestroyNotify)inf_http_call_free);
}

static void
on_request (SoupServer *soup, SoupServerMessage *message, const char *path, GHashTable *query,
            gpointer user_data)
{
  InfHttpServer *server = user_data;
  InfHttpCall *call = g_object_steal_data (G_OBJECT (message), "call");
  SoupMessageBody *body = soup_server_message_get_request_body (message);
  g_autoptr (GError) error = NULL;

  if (call->caller != INF_WEB_CALLER_ANONYMOUS)
    set_timeout (server, message, 0);
  call->body = soup_message_body_get_accumulate (body) ? soup_message_body_flatten (body)
                                                       : g_bytes_new (NULL, 0);
  if (call->has_object && !(call->object = inf_http_body_parse (call->body, &error)))
    {
      set_timeout (server, message, RESPONSE_S);
      inf_http_send_problem (message, SOUP_STATUS_BAD_REQUEST, "Invalid", error->message);
      inf_http_call_free (call);
      return;
    }
  server->n_calls++;
  call->server = server_ref (server);
  call->message = g_object_ref (message);
  soup_server_message_pause (message);
  run_in (server->main_context, dispatch_call, call);
}

static void
on_handshake_ended (SoupServerMessage *message, InfHttpServer *server)
{
  g_signal_handlers_disconnect_by_func (message, on_handshake_ended, server);
  g_ptr_array_remove_fast (server->handshakes, message);
}

static void
note_handshake (InfHttpServer *server, SoupServerMessage *message)
{
  GObject *socket = G_OBJECT (get_socket (message));

  if (!g_object_replace_data (socket, "inf-has-begun", NULL, socket, NULL, NULL))
    return;
  g_ptr_array_add (server->handshakes, g_object_ref (message));
  g_signal_connect (message, "connected", G_CALLBACK (on_handshake_ended), server);
  g_signal_connect (message, "disconnected", G_CALLBACK (on_handshake_ended), server);
}

static void
on_started (SoupServer *soup, SoupServerMessage *message, InfHttpServer *server)
{
  if (server->port == 0)
    {
      GObject *address = G_OBJECT (soup_server_message_get_remote_address (message));
      g_object_set_data_full (G_OBJECT (message), OWN_SOCKET,
                              g_object_ref (g_object_get_data (address, OWN_SOCKET)),
                              g_object_unref);
    }
  if (soup_server_is_https (soup))
    note_handshake (server, message);
  if (server->leaks)
    inf_soup_leaks_note_request (server->leaks, message);
  /* Do not buffer bodies by default, because libsoup also reads those of requests that it
   * rejects itself. */
  soup_message_body_set_accumulate (soup_server_message_get_request_body (message), FALSE);
  set_timeout (server, message, HEAD_S);
}

static void
on_done (SoupServer *soup, SoupServerMessage *message, gpointer server)
{
  if (is_last_request (message))
    return; /* closing flushes the corked data together with the FIN */
  set_corked (message, FALSE);
  set_timeout (server, message, IDLE_S);
}

static gpointer
serve (gpointer user_data)
{
  InfHttpServer *server = user_data;

  g_main_context_push_thread_default (server->context);
  g_main_loop_run (server->loop);
  g_main_context_pop_thread_default (server->context);
  return NULL;
}

/* libsoup handles a kernel without IPv6, but fails if IPv6 is only disabled, as in Docker. */
static gboolean
listen_on_loopback (SoupServer *soup, guint16 port, SoupServerListenOptions options, GError **error)
{
  g_autoptr (GError) local_error = NULL;

  if (soup_server_listen_local (soup, port, options, &local_error))
    return TRUE;
  if (!g_error_matches (local_error, G_IO_ERROR, G_IO_ERROR_ADDRESS_IN_USE))
    return soup_server_listen_local (soup, port, options | SOUP_SERVER_LISTEN_IPV4_ONLY, error);
  g_propagate_error (error, g_steal_pointer (&local_error));
  return FALSE;
}

static gboolean
listen_at (InfHttpServer *server, const InfHttpListenOptions *listen_options, guint16 port,
           GError **error)
{
  SoupServerListenOptions options = listen_options->certificate ? SOUP_SERVER_LISTEN_HTTPS : 0;

  if (!listen_options->address)
    return listen_on_loopback (server->soup, port, options, error);
  if (g_str_equal (listen_options->address, "0.0.0.0")
      || g_str_equal (listen_options->address, "::"))
    return soup_server_listen_all (server->soup, port, options, error);
  g_autoptr (GSocketAddress) address
      = g_inet_socket_address_new_from_string (listen_options->address, port);
  if (address)
    return soup_server_listen (server->soup, address, options, error);
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "'%s' is not an IP address",
               listen_options->address);
  return FALSE;
}

/* Raises GLib's listen backlog of 10. Clients beyond the backlog would be delayed by a second. */
static void
raise_backlog (SoupServer *soup)
{
  GSList *sockets = soup_server_get_listeners (soup);

  for (const GSList *link = sockets; link; link = link->next)
    listen (g_socket_get_fd (link->data), INF_HTTP_MAX_CONNECTIONS);
  g_slist_free (sockets);
}

static guint16
read_port (SoupServer *soup)
{
  GSList *uris = soup_server_get_uris (soup);
  int port = uris ? g_uri_get_port (uris->data) : 0;

  g_slist_free_full (uris, (GDestroyNotify)g_uri_unref);
  return (guint16)port;
}

/* Listens on the preferred port or, if that port is taken, on any free port. */
static gboolean
start_listening (InfHttpServer *server, const InfHttpListenOptions *listen_options, GError **error)
{
  g_autoptr (GError) local_error = NULL;

  if (!listen_at (server, listen_options, listen_options->port, &local_error))
    {
      if (!g_error_matches (local_error, G_IO_ERROR, G_IO_ERROR_ADDRESS_IN_USE))
        {
          g_propagate_error (error, g_steal_pointer (&local_error));
          return FALSE;
        }
      if (!listen_at (server, listen_options, 0, error))
        return FALSE;
    }
  raise_backlog (server->soup);
  server->port = read_port (server->soup);
  return TRUE;
}

/* Creates the SoupServer. Must be called while the server thread is not running, because that
 * thread owns the libsoup objects. */
static gboolean
open_soup (InfHttpServer *server, const InfHttpListenOptions *listen_options, GError **error)
{
  gboolean is_listening;

  server->soup = g_object_new (SOUP_TYPE_SERVER, "raw-paths", TRUE, "tls-certificate",
                               listen_options ? listen_options->certificate : NULL, NULL);
  server->connections = inf_http_connections_new ();
  server->handshakes = g_ptr_array_new_with_free_func (g_object_unref);
  soup_server_add_early_handler (server->soup, NULL, on_head, server, NULL);
  soup_server_add_handler (server->soup, NULL, on_request, server, NULL);
  g_signal_connect (server->soup, "request-started", G_CALLBACK (on_started), server);
  g_signal_connect (server->soup, "request-finished", G_CALLBACK (on_done), server);
  /* libsoup emits "request-aborted" for responses with status 500, although the connection stays
   * open. */
  g_signal_connect (server->soup, "request-aborted", G_CALLBACK (on_done), server);
  if (!listen_options)
    return TRUE;
  /* libsoup 3.2 never frees the address of a listening socket, and offers no way to reach it. */
  IGNORE_LEAKS (is_listening = start_listening (server, listen_options, error));
  if (is_listening)
    server->leaks = inf_soup_leaks_new ();
  return is_listening;
}

/* Ends pending TLS handshakes before the server closes. Otherwise libsoup up to 3.6.5 would free
 * their connections and then use them. */
static void
end_handshakes (InfHttpServer *server)
{
  g_autoptr (GSList) listeners = soup_server_get_listeners (server->soup);

  for (const GSList *link = listeners; link; link = link->next)
    g_socket_shutdown (link->data, TRUE, TRUE, NULL);
  for (guint i = 0; i < server->handshakes->len; i++)
    inf_http_connections_abort (get_socket (server->handshakes->pdata[i]));
  while (server->handshakes->len > 0)
    g_main_context_iteration (server->context, TRUE);
}

static void
close_soup (InfHttpServer *server)
{
  end_handshakes (server);
  soup_server_disconnect (server->soup);
  while (g_main_context_iteration (server->context, FALSE))
    ;
  g_clear_object (&server->soup);
  g_clear_pointer (&server->handshakes, g_ptr_array_unref);
  g_clear_pointer (&server->leaks, inf_soup_leaks_free);
  g_clear_pointer (&server->connections, inf_http_connections_free);
}

/**
 * inf_http_server_new:
 * @listen_options: (nullable): where to listen; %NULL to accept connections only through
 *   inf_http_server_connect()
 * @routes: (array zero-terminated=1): the first match is used; must outlive the server
 * @key: authenticates callers; must outlive the server
 * @user_data: passed to the route handlers
 *
 * Returns: (transfer full) (nullable): a running server
 */
InfHttpServer *
inf_http_server_new (const InfHttpListenOptions *listen_options, const InfHttpRoute *routes,
                     const InfWebKey *key, gpointer user_data, GError **error)
{
  InfHttpServer *server = g_new0 (InfHttpServer, 1);

  g_atomic_ref_count_init (&server->ref_count);
  server->routes = routes;
  server->key = key;
  server->user_data = user_data;
  server->main_context = g_main_context_ref_thread_default ();
  server->context = g_main_context_new ();
  server->loop = g_main_loop_new (server->context, FALSE);

  g_main_context_push_thread_default (server->context);
  gboolean is_open = open_soup (server, listen_options, error);
  if (!is_open)
    close_soup (server);
  g_main_context_pop_thread_default (server->context);
  if (is_open)
    server->thread = g_thread_new ("http", serve, server);
  else
    g_clear_pointer (&server, server_unref);
  return server;
}

static gboolean
quit (gpointer loop)
{
  g_main_loop_quit (loop);
  return G_SOURCE_REMOVE;
}

/**
 * inf_http_server_free:
 * @server: (nullable)
 *
 * Closes all connections. Responses to pending calls are dropped.
 */
void
inf_http_server_free (InfHttpServer *server)
{
  if (!server)
    return;
  run_in (server->context, quit, server->loop);
  g_thread_join (server->thread);
  server->is_stopped = TRUE;
  g_main_context_push_thread_default (server->context);
  close_soup (server);
  g_main_context_pop_thread_default (server->context);
  server_unref (server);
}

guint16
inf_http_server_get_port (InfHttpServer *server)
{
  return server->port;
}

typedef struct
{
  InfHttpServer *server;
  int fd;
} Arrival;

static gboolean
accept_own (gpointer user_data)
{
  g_autofree Arrival *arrival = user_data;
  InfHttpServer *server = arrival->server;
  g_autoptr (GSocket) socket = server->is_stopped ? NULL : g_socket_new_from_fd (arrival->fd, NULL);

  if (!socket)
    {
      close (arrival->fd);
      return G_SOURCE_REMOVE;
    }
  /* libsoup requires an IP address, even for a Unix socket, and does not expose the socket
   * later. Use a dummy address, and store the socket as object data on that address for
   * get_socket(). */
  g_autoptr (GSocketAddress) address = g_inet_socket_address_new_from_string ("127.0.0.1", 0);
  g_autoptr (GSocketConnection) stream = g_socket_connection_factory_create_connection (socket);
  g_object_set_data_full (G_OBJECT (address), OWN_SOCKET, g_object_ref (socket), g_object_unref);
  soup_server_accept_iostream (server->soup, G_IO_STREAM (stream), address, address, NULL);
  return G_SOURCE_REMOVE;
}

/**
 * inf_http_server_connect:
 * @server: a server that is not listening
 * @error: #INF_ERROR_REFUSED
 *
 * Returns: (transfer full): a connected socket whose requests are treated as the owner's, or -1 on
 *   error
 */
int
inf_http_server_connect (InfHttpServer *server, GError **error)
{
  int fds[2];

  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_REFUSED, "cannot create a socket pair");
      return -1;
    }
  run_in (server->context, accept_own, g_memdup2 (&(Arrival){ server, fds[0] }, sizeof (Arrival)));
  return fds[1];
}
