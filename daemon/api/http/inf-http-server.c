#include "daemon/api/http/inf-http-connections.h"
#include "daemon/api/http/inf-http-form.h"
#include "daemon/api/http/inf-http-router.h"

#include "common/inf-error.h"
#include "common/record/inf-record-json.h"

#include <errno.h>
#include <glib-unix.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* libmicrohttpd runs in the server thread's main loop. A connection is suspended while the main
 * context handles its request. */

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
/* The memory for the headers of one request and its response. */
#define CONNECTION_MEMORY_BYTES ((size_t)128 * 1024)
/* Larger bodies are sent in blocks of this size, each of which renews the timeout. */
#define BLOCK_BYTES (256 * 1024)
#define ACCEPT_PAUSE_US (G_USEC_PER_SEC / 10)

struct _InfHttpServer
{
  gatomicrefcount ref_count; /* one for the creator and one per pending call */
  const InfHttpRoute *routes;
  const InfWebKey *key;
  InfWeb *web;
  GMainContext *main_context; /* where the handlers run */
  gboolean is_stopped;        /* the thread has ended; used in the main context only */

  GThread *thread;
  GMainContext *context;
  GMainLoop *loop;
  struct MHD_Daemon *daemon;
  GSource *daemon_source;
  GPtrArray *listeners; /* of GSocket */
  InfHttpConnections *connections;
  guint16 port;        /* the TCP port; 0 if not listening */
  GHashTable *pending; /* from each InfHttpCall that awaits a response to its Request */

  /* The cached response of a route with cache_ms. */
  const InfHttpRoute *cached_route;
  GBytes *cached_json;
  gint64 cached_until_us;
};

/* The server thread's state of one request. */
typedef struct
{
  InfHttpServer *server;
  struct MHD_Connection *connection;
  int fd;
  InfHttpCall *call; /* NULL while the main context has it */
  GByteArray *body;  /* NULL if the body is a form, or is discarded */
  InfHttpForm *form;
  gsize ignored_bytes;
} Request;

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
  g_clear_pointer (&server->listeners, g_ptr_array_unref);
  g_hash_table_unref (server->pending);
  inf_http_connections_free (server->connections);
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

static gboolean
run_daemon (int fd, GIOCondition condition, gpointer user_data)
{
  InfHttpServer *server = user_data;
  MHD_UNSIGNED_LONG_LONG timeout_ms;

  MHD_run (server->daemon);
  g_source_set_ready_time (server->daemon_source,
                           MHD_get_timeout (server->daemon, &timeout_ms) == MHD_YES
                               ? g_get_monotonic_time () + (gint64)timeout_ms * 1000
                               : -1);
  return G_SOURCE_CONTINUE;
}

/* Anonymous clients keep the deadline that they got when they connected. */
static void
renew_timeout (Request *request, guint timeout_s)
{
  if (request->call->caller != INF_WEB_CALLER_ANONYMOUS)
    inf_http_connections_set_timeout (request->server->connections, request->fd, timeout_s);
}

static ssize_t
read_block (void *data, uint64_t position, char *buffer, size_t size_bytes)
{
  Request *request = data;
  const InfHttpCall *call = request->call;

  renew_timeout (request, RESPONSE_S);
  size_bytes = MIN (size_bytes, call->size_bytes - position);
  if (call->text)
    {
      memcpy (buffer, (const char *)g_bytes_get_data (call->text, NULL) + position, size_bytes);
      return (ssize_t)size_bytes;
    }
  /* If the file has shrunk, the client sees that the body is shorter than Content-Length. */
  ssize_t n = pread (call->fd, buffer, size_bytes, (off_t)(call->offset + position));
  return n > 0 ? n : MHD_CONTENT_READER_END_WITH_ERROR;
}

static enum MHD_Result
send_response (Request *request)
{
  InfHttpCall *call = request->call;
  struct MHD_Response *response;

  if (call->value)
    {
      char *json = inf_record_json_write (call->record_type, call->value);

      call->type = INF_HTTP_JSON_TYPE;
      call->text = g_bytes_new_take (json, strlen (json));
    }
  if (call->text)
    call->size_bytes = g_bytes_get_size (call->text);
  if (call->text && call->size_bytes <= BLOCK_BYTES)
    response = MHD_create_response_from_buffer (
        call->size_bytes, (void *)g_bytes_get_data (call->text, NULL), MHD_RESPMEM_MUST_COPY);
  else
    response = MHD_create_response_from_callback (call->size_bytes, BLOCK_BYTES, read_block,
                                                  request, NULL);
  if (!response)
    return MHD_NO;
  MHD_add_response_header (response, "Cache-Control", "no-store");
  MHD_add_response_header (response, "X-Content-Type-Options", "nosniff");
  if (call->type)
    MHD_add_response_header (response, "Content-Type", call->type);
  for (guint i = 0; i < call->response_headers->len; i += 2)
    MHD_add_response_header (response, call->response_headers->pdata[i],
                             call->response_headers->pdata[i + 1]);
  renew_timeout (request, RESPONSE_S);
  enum MHD_Result result = MHD_queue_response (request->connection, call->status, response);
  MHD_destroy_response (response);
  return result;
}

static gboolean
resume_request (gpointer user_data)
{
  InfHttpCall *call = user_data;
  InfHttpServer *server = call->server;
  Request *request = g_hash_table_lookup (server->pending, call);

  g_hash_table_remove (server->pending, call);
  if (call->route->cache_ms > 0)
    {
      g_bytes_unref (server->cached_json);
      server->cached_route = call->route;
      server->cached_json = g_bytes_ref (call->text);
      server->cached_until_us = g_get_monotonic_time () + call->route->cache_ms * 1000;
    }
  request->call = call;
  MHD_resume_connection (request->connection);
  run_daemon (-1, 0, server);
  server_unref (server);
  return G_SOURCE_REMOVE;
}

/* Runs in the main context. Drops the response if the server has stopped. */
static void
on_response (InfHttpCall *call)
{
  InfHttpServer *server = call->server;

  g_clear_pointer (&call->op, inf_op_free);
  if (!server->is_stopped)
    {
      run_in (server->context, resume_request, call);
      return;
    }
  inf_http_call_free (call);
  server_unref (server);
}

/* Returns whether the client has closed the connection, or the server has stopped. */
gboolean
inf_http_call_is_abandoned (InfHttpCall *call)
{
  return call->server->is_stopped
         || poll (&(struct pollfd){ call->connection_fd, POLLRDHUP, 0 }, 1, 0) > 0;
}

static gboolean
dispatch_call (gpointer user_data)
{
  InfHttpCall *call = user_data;
  GError *error = NULL;

  if (call->server->is_stopped)
    on_response (call);
  else
    call->route->handler (call, call->server->web, &error);
  if (error)
    inf_http_call_respond_error (call, error);
  return G_SOURCE_REMOVE;
}

/* Passes a complete request to the main context, or sets its response. */
static void
handle_request (Request *request)
{
  InfHttpServer *server = request->server;
  InfHttpCall *call = request->call;

  call->body = request->body ? g_byte_array_free_to_bytes (g_steal_pointer (&request->body))
                             : g_bytes_new (NULL, 0);
  if (request->form)
    call->form_parts = inf_http_form_finish (request->form);
  if (call->route == server->cached_route && g_get_monotonic_time () < server->cached_until_us)
    {
      call->status = MHD_HTTP_OK;
      call->type = INF_HTTP_JSON_TYPE;
      call->text = g_bytes_ref (server->cached_json);
    }
  else if (g_hash_table_size (server->pending) >= MAX_CALLS)
    inf_http_call_set_problem (call, MHD_HTTP_SERVICE_UNAVAILABLE, INF_ERROR_REFUSED,
                               "too many pending requests; try again later");
  else if (inf_http_parse_body (call))
    {
      renew_timeout (request, 0);
      call->server = server_ref (server);
      call->connection_fd = request->fd;
      call->on_response = on_response;
      g_hash_table_insert (server->pending, call, request);
      MHD_suspend_connection (request->connection);
      run_in (server->main_context, dispatch_call, g_steal_pointer (&request->call));
    }
}

static enum MHD_Result
add_header (void *data, enum MHD_ValueKind kind, const char *name, const char *value)
{
  InfHttpCall *call = data;
  char *key = g_ascii_strdown (name, -1);
  const char *earlier = g_hash_table_lookup (call->headers, key);

  g_hash_table_insert (call->headers, key,
                       g_strchomp (earlier ? g_strconcat (earlier, ", ", value, NULL)
                                           : g_strdup (value ? value : "")));
  return MHD_YES;
}

static enum MHD_Result
add_parameter (void *data, enum MHD_ValueKind kind, const char *raw_name, const char *raw_value)
{
  InfHttpCall *call = data;
  g_autofree char *name = g_uri_unescape_string (raw_name, NULL);
  g_autofree char *value = g_uri_unescape_string (raw_value ? raw_value : "", NULL);

  if (!name || !value || !g_utf8_validate (name, -1, NULL) || !g_utf8_validate (value, -1, NULL))
    {
      inf_http_call_set_problem (call, MHD_HTTP_BAD_REQUEST, INF_ERROR_INVALID,
                                 "the query string is not valid percent-encoded UTF-8");
      return MHD_NO;
    }
  if (!raw_value)
    return MHD_YES;
  GPtrArray *values = g_hash_table_lookup (call->query, name);
  if (!values)
    {
      values = g_ptr_array_new_null_terminated (1, g_free, TRUE);
      g_hash_table_insert (call->query, g_steal_pointer (&name), values);
    }
  g_ptr_array_add (values, g_steal_pointer (&value));
  return MHD_YES;
}

/* Routes are matched on the encoded path, so that "%2f" is not a separator. */
static size_t
keep_escapes (void *data, struct MHD_Connection *connection, char *text)
{
  return strlen (text);
}

static int
get_fd (struct MHD_Connection *connection)
{
  return MHD_get_connection_info (connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

/* Returns the client's IP address. A socket pair counts as localhost. */
static char *
dup_remote_address (int fd)
{
  struct sockaddr_storage native;
  socklen_t size = sizeof native;

  if (getpeername (fd, (struct sockaddr *)&native, &size) != 0)
    return g_strdup ("");
  if (native.ss_family == AF_UNIX)
    return g_strdup ("127.0.0.1");
  g_autoptr (GSocketAddress) address = g_socket_address_new_from_native (&native, size);
  return g_inet_address_to_string (
      g_inet_socket_address_get_address (G_INET_SOCKET_ADDRESS (address)));
}

/* Returns whether a proxy could disagree with libmicrohttpd about where the body ends, and so pass
 * on a request that is hidden in it. Version 0.9.75 appends a folded line to the header's name. */
static gboolean
has_ambiguous_length (InfHttpCall *call)
{
  const char *encoding = inf_http_call_get_header (call, "transfer-encoding");
  GHashTableIter iter;
  gpointer name;
  guint n_headers = 0;

  g_hash_table_iter_init (&iter, call->headers);
  while (g_hash_table_iter_next (&iter, &name, NULL))
    n_headers += g_str_has_prefix (name, "content-length")
                 || g_str_has_prefix (name, "transfer-encoding");
  if (encoding)
    return n_headers > 1 || g_ascii_strcasecmp (encoding, "chunked") != 0;
  return n_headers > (inf_http_call_get_header (call, "content-length") ? 1 : 0);
}

static enum MHD_Result
on_headers (Request *request, const char *method, const char *target)
{
  InfHttpServer *server = request->server;
  InfHttpCall *call = request->call = inf_http_call_new ();
  const char *scheme_end = *target != '/' ? strstr (target, "://") : NULL;

  request->fd = get_fd (request->connection);
  call->remote_address = dup_remote_address (request->fd);
  call->caller = server->port == 0 ? INF_WEB_CALLER_OWNER : INF_WEB_CALLER_ANONYMOUS;
  MHD_get_connection_values (request->connection, MHD_HEADER_KIND, add_header, call);
  if (has_ambiguous_length (call))
    {
      inf_http_call_set_problem (call, MHD_HTTP_LENGTH_REQUIRED, INF_ERROR_INVALID,
                                 "one Content-Length is required, without Transfer-Encoding");
      return send_response (request);
    }
  MHD_get_connection_values (request->connection, MHD_GET_ARGUMENT_KIND, add_parameter, call);
  if (!call->status
      && inf_http_route (call, method, scheme_end ? strchrnul (scheme_end + 3, '/') : target,
                         server->routes, server->key))
    {
      if (g_strcmp0 (call->route->body_type, INF_HTTP_FORM_TYPE) == 0)
        request->form = inf_http_form_new (request->connection);
      else if (!g_str_equal (call->route->method, "GET"))
        request->body = g_byte_array_new ();
      renew_timeout (request, BODY_S);
      return MHD_YES;
    }
  /* A response that is queued before the body has arrived closes the connection. */
  const char *length = inf_http_call_get_header (call, "content-length");
  if (inf_http_call_get_header (call, "expect")
      || (length && !g_ascii_string_to_unsigned (length, 10, 0, MAX_IGNORED_BYTES, NULL, NULL)))
    return send_response (request);
  return MHD_YES;
}

/* Called for the headers, for each part of the body, at its end, and when a request is resumed. */
static enum MHD_Result
on_request (void *server, struct MHD_Connection *connection, const char *target, const char *method,
            const char *version, const char *data, size_t *size_bytes, void **state)
{
  Request *request = *state;

  if (!request)
    {
      request = g_memdup2 (&(Request){ server, connection }, sizeof *request);
      *state = request;
      return on_headers (request, method, target);
    }
  if (*size_bytes > 0)
    {
      if (request->form)
        inf_http_form_add_data (request->form, data, *size_bytes);
      else if (request->body)
        g_byte_array_append (request->body, (const guint8 *)data, (guint)*size_bytes);
      else
        request->ignored_bytes += *size_bytes;
      *size_bytes = 0;
      return request->ignored_bytes <= MAX_IGNORED_BYTES ? MHD_YES : MHD_NO;
    }
  if (request->call && !request->call->status)
    handle_request (request);
  return request->call ? send_response (request) : MHD_YES;
}

static void
on_request_done (void *data, struct MHD_Connection *connection, void **state,
                 enum MHD_RequestTerminationCode code)
{
  g_autofree Request *request = g_steal_pointer (state);

  if (!request)
    return;
  inf_http_connections_set_timeout (request->server->connections, request->fd, IDLE_S);
  g_clear_pointer (&request->call, inf_http_call_free);
  g_clear_pointer (&request->body, g_byte_array_unref);
  g_clear_pointer (&request->form, inf_http_form_free);
}

static void
on_connection (void *data, struct MHD_Connection *connection, void **state,
               enum MHD_ConnectionNotificationCode code)
{
  InfHttpServer *server = data;

  if (code == MHD_CONNECTION_NOTIFY_STARTED)
    inf_http_connections_add (server->connections, get_fd (connection), HEAD_S);
  else
    inf_http_connections_remove (server->connections, get_fd (connection));
}

/* Takes ownership of the connected socket @fd. */
static void
add_connection (InfHttpServer *server, int fd)
{
  struct sockaddr_storage address = { 0 };
  socklen_t size = sizeof address;

  getsockname (fd, (struct sockaddr *)&address, &size);
  MHD_add_connection (server->daemon, fd, (struct sockaddr *)&address, size);
  run_daemon (-1, 0, server);
}

static gboolean
on_incoming (int listener_fd, GIOCondition condition, gpointer server)
{
  int fd = accept4 (listener_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

  if (fd >= 0)
    add_connection (server, fd);
  else if (errno == EMFILE || errno == ENFILE) /* the socket stays readable, so don't spin */
    g_usleep (ACCEPT_PAUSE_US);
  return G_SOURCE_CONTINUE;
}

/* Returns: (transfer none): a source that lasts as long as the server's context */
static GSource *
watch (InfHttpServer *server, int fd, GUnixFDSourceFunc func)
{
  g_autoptr (GSource) source = g_unix_fd_source_new (fd, G_IO_IN);

  g_source_set_callback (source, G_SOURCE_FUNC (func), server, NULL);
  g_source_attach (source, server->context);
  return source;
}

static gboolean
start_daemon (InfHttpServer *server, GTlsCertificate *certificate, GError **error)
{
  g_autofree char *key_pem = NULL, *certificate_pem = NULL;

  if (certificate)
    g_object_get (certificate, "private-key-pem", &key_pem, "certificate-pem", &certificate_pem,
                  NULL);
  struct MHD_OptionItem tls_options[] = {
    { MHD_OPTION_HTTPS_MEM_KEY, 0, key_pem },
    { MHD_OPTION_HTTPS_MEM_CERT, 0, certificate_pem },
    { MHD_OPTION_HTTPS_PRIORITIES, 0, (char *)"NORMAL:-VERS-TLS1.1:-VERS-TLS1.0" },
    { MHD_OPTION_END },
  };
  struct MHD_OptionItem no_options[] = { { MHD_OPTION_END } };
  server->daemon = MHD_start_daemon (
      MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME
          | (certificate ? MHD_USE_TLS : 0),
      0, NULL, NULL, on_request, server, MHD_OPTION_NOTIFY_COMPLETED, on_request_done, NULL,
      MHD_OPTION_NOTIFY_CONNECTION, on_connection, server, MHD_OPTION_UNESCAPE_CALLBACK,
      keep_escapes, NULL, MHD_OPTION_CONNECTION_MEMORY_LIMIT, CONNECTION_MEMORY_BYTES,
      MHD_OPTION_ARRAY, certificate ? tls_options : no_options, MHD_OPTION_END);
  if (!server->daemon)
    return inf_error_set (error, INF_ERROR_FAILED, "cannot start libmicrohttpd");
  server->daemon_source = watch (
      server, MHD_get_daemon_info (server->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, run_daemon);
  return TRUE;
}

static gpointer
serve (gpointer loop)
{
  g_main_loop_run (loop);
  return NULL;
}

/* Adds a listening socket to @sockets. If *@port is 0, stores the port that the kernel chose. */
static gboolean
add_socket (GPtrArray *sockets, const char *ip, guint16 *port, GError **error)
{
  g_autoptr (GSocketAddress) address = g_inet_socket_address_new_from_string (ip, *port);

  if (!address)
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not an IP address", ip);
  GSocketFamily family = g_socket_address_get_family (address);
  g_autoptr (GSocket) socket
      = g_socket_new (family, G_SOCKET_TYPE_STREAM, G_SOCKET_PROTOCOL_DEFAULT, error);
  if (!socket)
    return FALSE;
  if (family == G_SOCKET_FAMILY_IPV6)
    g_socket_set_option (socket, IPPROTO_IPV6, IPV6_V6ONLY, TRUE, NULL);
  /* Clients beyond GLib's default backlog of 10 would be delayed by a second. */
  g_socket_set_listen_backlog (socket, INF_HTTP_MAX_CONNECTIONS);
  if (!g_socket_bind (socket, address, TRUE, error) || !g_socket_listen (socket, error))
    return FALSE;
  g_autoptr (GSocketAddress) local = g_socket_get_local_address (socket, error);
  if (!local)
    return FALSE;
  *port = g_inet_socket_address_get_port (G_INET_SOCKET_ADDRESS (local));
  g_ptr_array_add (sockets, g_steal_pointer (&socket));
  return TRUE;
}

static GPtrArray *
listen_at_port (const char *address, guint16 *port, GError **error)
{
  g_autoptr (GPtrArray) sockets = g_ptr_array_new_with_free_func (g_object_unref);
  g_autoptr (GError) ipv6_error = NULL;

  if (address && !g_str_equal (address, "0.0.0.0") && !g_str_equal (address, "::"))
    return add_socket (sockets, address, port, error) ? g_steal_pointer (&sockets) : NULL;
  if (!add_socket (sockets, address ? "0.0.0.0" : "127.0.0.1", port, error))
    return NULL;
  /* IPv6 may be disabled, as in Docker. But another program must not have the same port there,
   * because clients of "localhost" would send it their tokens. */
  if (add_socket (sockets, address ? "::" : "::1", port, &ipv6_error)
      || !g_error_matches (ipv6_error, G_IO_ERROR, G_IO_ERROR_ADDRESS_IN_USE))
    return g_steal_pointer (&sockets);
  g_propagate_error (error, g_steal_pointer (&ipv6_error));
  return NULL;
}

/**
 * open_listeners:
 * @address: (nullable): an IP address; "0.0.0.0" or "::" for all; %NULL for localhost only
 * @port: (inout): the preferred port; changed to a free one if it is 0 or taken
 * @error: #INF_ERROR_INVALID or a #GIOErrorEnum
 *
 * Returns: (transfer full) (element-type GSocket) (nullable): the listening sockets
 */
static GPtrArray *
open_listeners (const char *address, guint16 *port, GError **error)
{
  for (guint n_tries = 1;; n_tries++, *port = 0)
    {
      g_autoptr (GError) local_error = NULL;
      GPtrArray *sockets = listen_at_port (address, port, &local_error);

      if (sockets)
        return sockets;
      /* A port that is free for IPv4 can be taken for IPv6. */
      if (n_tries == 10 || !g_error_matches (local_error, G_IO_ERROR, G_IO_ERROR_ADDRESS_IN_USE))
        {
          g_propagate_error (error, g_steal_pointer (&local_error));
          return NULL;
        }
    }
}

/**
 * inf_http_server_new:
 * @listen_options: (nullable): where to listen; %NULL to accept connections only through
 *   inf_http_server_connect()
 * @routes: (array zero-terminated=1): the first match is used; must outlive the server
 * @key: authenticates callers; must outlive the server
 * @web: passed to the route handlers
 *
 * Returns: (transfer full) (nullable): a running server
 */
InfHttpServer *
inf_http_server_new (const InfHttpListenOptions *listen_options, const InfHttpRoute *routes,
                     const InfWebKey *key, InfWeb *web, GError **error)
{
  InfHttpServer *server = g_new0 (InfHttpServer, 1);

  g_atomic_ref_count_init (&server->ref_count);
  server->routes = routes;
  server->key = key;
  server->web = web;
  server->main_context = g_main_context_ref_thread_default ();
  server->context = g_main_context_new ();
  server->loop = g_main_loop_new (server->context, FALSE);
  server->connections = inf_http_connections_new (server->context);
  server->pending = g_hash_table_new (NULL, NULL);
  server->port = listen_options ? listen_options->port : 0;
  server->listeners = listen_options
                          ? open_listeners (listen_options->address, &server->port, error)
                          : g_ptr_array_new ();
  if (!server->listeners
      || !start_daemon (server, listen_options ? listen_options->certificate : NULL, error))
    {
      server_unref (server);
      return NULL;
    }
  for (guint i = 0; i < server->listeners->len; i++)
    watch (server, g_socket_get_fd (server->listeners->pdata[i]), on_incoming);
  server->thread = g_thread_new ("http", serve, server->loop);
  return server;
}

static gboolean
stop (gpointer user_data)
{
  InfHttpServer *server = user_data;
  GHashTableIter iter;
  gpointer request;

  g_main_loop_quit (server->loop);
  /* libmicrohttpd cannot stop while a connection is suspended. */
  g_hash_table_iter_init (&iter, server->pending);
  while (g_hash_table_iter_next (&iter, NULL, &request))
    MHD_resume_connection (((Request *)request)->connection);
  g_source_destroy (server->daemon_source);
  MHD_stop_daemon (server->daemon);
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
  /* Responses and connections that were passed to the thread earlier are handled first. */
  run_in (server->context, stop, server);
  g_thread_join (server->thread);
  server->is_stopped = TRUE;
  g_clear_pointer (&server->listeners, g_ptr_array_unref);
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

  add_connection (arrival->server, arrival->fd);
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
