#include "grid/runtime/internet/inf-proxy.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-name-list.h"
#include "common/inf-thread-pool.h"
#include "grid/runtime/internet/inf-forwarder.h"
#include "grid/runtime/internet/inf-outside-address.h"
#include "grid/runtime/internet/inf-proxy-request.h"

#include <errno.h>
#include <fcntl.h>
#include <gio/gio.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

/* One thread accepts connections. Each connection takes a thread from a pool. It reads the request,
 * resolves the name, checks the addresses, connects and forwards data. A name is resolved only once
 * and the proxy connects to the address that it checked, which defeats DNS rebinding. Further
 * requests for the same host and port reuse the connection. */

#define REQUEST_TIMEOUT_MS 30000
#define CONNECT_TIMEOUT_MS 10000
/* The most addresses to try for one name, because a DNS server may return thousands. */
#define MAX_ADDRESSES 6
/* How long to back off when the machine runs out of file descriptors. */
#define RETRY_MS 200
/* poll() does not notice that the listening socket was replaced. */
#define NEW_SOCKET_POLL_MS 1000
#define DRAIN_TIMEOUT_MS 1000
#define MAX_DRAIN_READS 256
/* Block plain HTTP to other well-known ports, where it could be used to attack other protocols. */
#define HTTP_PORT 80
#define FIRST_FREE_PORT 1024
/* The number of log lines remembered in order to suppress duplicates. When there are more, lines
 * can repeat. */
#define MAX_LOGGED 4096
/* The bytes counted toward a job's traffic limit for each DNS lookup and connection attempt. A
 * job could otherwise make any number of them. */
#define ATTEMPT_BYTES 1024
#define MAX_NONCE_DIGITS 64

/* Shared by the proxies of all jobs, each of which has a lower limit of its own. */
static InfThreadPool pool = { .name = "internet", .max_threads = 8192 };

struct _InfProxy
{
  gatomicrefcount ref_count;
  InfInternetPolicy policy;
  char *job_names;
  int stop_fd;       /* readable once the proxy is stopping */
  int overload_fd;   /* readable while the connection limit delays a client */
  int is_overloaded; /* atomic; whether @overload_fd is readable */
  int listening_fd;
  guint max_connections;
  InfForwarderBudget *budget;

  GMutex mutex; /* protects the following fields */
  GCond slot_freed;
  guint n_connections;
  gboolean is_stopped;
  GArray *members; /* of InfAddress: the grid's nodes, which jobs may not reach */
  GHashTable *logged;

  InfProxyLogFunc log; /* main thread only; NULL after stopping */
  gpointer user_data;
};

static InfProxy *
proxy_ref (InfProxy *self)
{
  g_atomic_ref_count_inc (&self->ref_count);
  return self;
}

static void
proxy_unref (InfProxy *self)
{
  if (!g_atomic_ref_count_dec (&self->ref_count))
    return;
  g_free (self->job_names);
  g_array_unref (self->members);
  g_hash_table_unref (self->logged);
  inf_forwarder_budget_free (self->budget);
  close (self->stop_fd);
  close (self->overload_fd);
  inf_fd_clear (&self->listening_fd);
  g_mutex_clear (&self->mutex);
  g_cond_clear (&self->slot_freed);
  g_free (self);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfProxy, proxy_unref)

typedef struct
{
  InfProxy *proxy;
  char *line;
  gboolean is_failure;
} LogLine;

static void
log_line_free (gpointer data)
{
  LogLine *line = data;

  proxy_unref (line->proxy);
  g_free (line->line);
  g_free (line);
}

static gboolean
on_log_line (gpointer data)
{
  const LogLine *line = data;

  if (line->proxy->log)
    line->proxy->log (line->line, line->is_failure, line->proxy->user_data);
  return G_SOURCE_REMOVE;
}

/* Logs a request, or its failure if @error is set. Duplicate lines are suppressed. */
static void
log_request (InfProxy *self, const InfProxyRequest *request, const GError *error)
{
  g_autofree char *line = g_strdup_printf ("[internet] %s:%u%s%s", request->host, request->port,
                                           error ? ": " : "", error ? error->message : "");
  gboolean is_new;

  g_mutex_lock (&self->mutex);
  if (g_hash_table_size (self->logged) >= MAX_LOGGED)
    g_hash_table_remove_all (self->logged);
  is_new = g_hash_table_add (self->logged, g_strdup (line));
  g_mutex_unlock (&self->mutex);
  if (!is_new)
    return;
  LogLine *data = g_new (LogLine, 1);
  *data = (LogLine){ proxy_ref (self), g_steal_pointer (&line), error != NULL };
  g_idle_add_full (G_PRIORITY_DEFAULT, on_log_line, data, log_line_free);
}

static gboolean
is_port_allowed (InfProxy *self, const InfProxyRequest *request)
{
  g_autofree char *port = g_strdup_printf ("%u", request->port);

  return request->is_tunnel ? inf_name_list_has (self->policy.ports, port)
                            : request->port == HTTP_PORT || request->port >= FIRST_FREE_PORT;
}

/* Returns whether the host of @request is local, as far as that is known without a lookup. */
static gboolean
is_plainly_local (const InfProxyRequest *request)
{
  const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST };
  struct addrinfo *found = NULL;
  InfAddress address;

  if (getaddrinfo (request->host, "80", &hints, &found) != 0)
    return g_str_equal (request->host, "localhost");
  gboolean is_local = inf_address_from_sockaddr (found->ai_addr, &address)
                      && !inf_outside_address_is_global (&address);
  freeaddrinfo (found);
  return is_local;
}

/* Each option replaces a list, but jobs must not learn the names that are on it. */
static void
append_option (GString *text, const char *option, const char *list, const char *name)
{
  g_string_append_printf (text, " %s %s%s", option, *list ? "...," : "", name);
}

/* Refuses @request, and names all the options that the owner must set to allow it. */
static gboolean
deny (InfProxy *self, const InfProxyRequest *request, const char *reason, gboolean is_local,
      GError **error)
{
  g_autoptr (GString) options = g_string_new (NULL);
  gboolean is_inside_allowed = inf_name_list_has (self->policy.inside, request->host);

  is_local |= is_plainly_local (request);
  if (!inf_name_list_has (self->policy.names, request->host))
    append_option (options, "--internet", self->policy.names, request->host);
  if (is_local && !is_inside_allowed)
    append_option (options, "--internet-inside", self->policy.inside, request->host);
  if (!is_port_allowed (self, request))
    g_string_append_printf (options, " --internet-ports %s%s%u", self->policy.ports,
                            *self->policy.ports ? "," : "", request->port);
  g_string_append_c (options, '\'');
  /* A refused name is not looked up, because the lookup would reveal it to a DNS server. */
  if (!is_local && !is_inside_allowed && !g_hostname_is_ip_address (request->host))
    {
      g_string_append (options, "; a server on a local network also needs");
      append_option (options, "--internet-inside", self->policy.inside, request->host);
    }
  return inf_error_set (error, INF_ERROR_DENIED,
                        "%s; the host's owner can allow it with 'infinity host set%s", reason,
                        options->str);
}

static gboolean
check_port (InfProxy *self, const InfProxyRequest *request, GError **error)
{
  if (is_port_allowed (self, request))
    return TRUE;
  if (!request->is_tunnel)
    return inf_error_set (error, INF_ERROR_DENIED,
                          "jobs may not connect to port %u; plain HTTP may use only port %d and "
                          "ports from %d",
                          request->port, HTTP_PORT, FIRST_FREE_PORT);
  g_autofree char *reason
      = g_strdup_printf ("jobs may not connect to port %u with CONNECT", request->port);
  return deny (self, request, reason, FALSE, error);
}

static gboolean
check_name (InfProxy *self, const InfProxyRequest *request, GError **error)
{
  if (!inf_name_list_has (self->job_names, request->host))
    return inf_error_set (error, INF_ERROR_DENIED,
                          "the job did not request access to %s; add it to --internet=DOMAINS",
                          request->host);
  return inf_name_list_has (self->policy.names, request->host)
         || deny (self, request, "the host does not allow access to this name", FALSE, error);
}

static gboolean
charge_attempt (InfProxy *self, const InfForwarder *forwarder, GError **error)
{
  if (inf_forwarder_charge (forwarder, ATTEMPT_BYTES))
    return TRUE;
  g_autofree char *limit = g_format_size_full (self->policy.volume_bytes, G_FORMAT_SIZE_IEC_UNITS);
  return inf_error_set (error, INF_ERROR_DENIED,
                        "the job has reached the host's internet traffic limit of %s; its owner "
                        "can raise it with 'infinity host set --internet-volume'",
                        limit);
}

/* Checks that jobs may connect to @address. The error message omits the address, so that a job
 * cannot use the proxy to resolve internal names. */
static gboolean
check_route (InfProxy *self, const InfProxyRequest *request, const InfAddress *address,
             const InfOutsideRoute *route, GError **error)
{
  const char *reason;

  g_mutex_lock (&self->mutex);
  reason = inf_outside_address_get_denial_reason (address, route, (InfAddress *)self->members->data,
                                                  self->members->len);
  g_mutex_unlock (&self->mutex);
  if (!reason)
    return TRUE;
  g_autofree char *text = g_strconcat ("the address ", reason, NULL);
  return deny (self, request, text, TRUE, error);
}

#define MESSAGE_BYTES 8192

static int
read_gateway (const struct nlattr *attribute, void *user_data)
{
  InfOutsideRoute *found = user_data;
  gsize size = mnl_attr_get_payload_len (attribute);

  if (mnl_attr_get_type (attribute) == RTA_GATEWAY && (size == 4 || size == 16))
    {
      found->gateway = (InfAddress){ .ip = { [10] = 0xff, [11] = 0xff } }; /* IPv4-mapped */
      memcpy (found->gateway.ip + 16 - size, mnl_attr_get_payload (attribute), size);
      found->has_gateway = TRUE;
    }
  return MNL_CB_OK;
}

static int
read_route (const struct nlmsghdr *response, void *user_data)
{
  const struct rtmsg *route = mnl_nlmsg_get_payload (response);
  InfOutsideRoute *found = user_data;

  errno = EBADMSG;
  if (response->nlmsg_type != RTM_NEWROUTE || mnl_nlmsg_get_payload_len (response) < sizeof *route)
    return MNL_CB_ERROR;
  *found = (InfOutsideRoute){ .prefix_length = route->rtm_dst_len,
                              .is_unicast = route->rtm_type == RTN_UNICAST };
  return mnl_attr_parse (response, sizeof *route, read_gateway, found);
}

/**
 * query_route:
 * @ret_route: (out): the route that the kernel selects, considering all tables and rules
 * @error: a G_IO_ERROR, for example if there is no route
 */
static gboolean
query_route (const InfAddress *address, InfOutsideRoute *ret_route, GError **error)
{
  _Alignas(struct nlmsghdr) char buffer[MESSAGE_BYTES] = { 0 };
  struct nlmsghdr *request = mnl_nlmsg_put_header (buffer);
  struct rtmsg *route = mnl_nlmsg_put_extra_header (request, sizeof *route);
  gsize ip_bytes = inf_address_is_ipv4 (address) ? 4 : 16;
  gssize size;

  request->nlmsg_type = RTM_GETROUTE;
  request->nlmsg_flags = NLM_F_REQUEST;
  route->rtm_family = ip_bytes == 4 ? AF_INET : AF_INET6;
  route->rtm_dst_len = (guint8)(ip_bytes * 8);
  /* Request the matching routing table entry, not the resolved route. */
  route->rtm_flags = RTM_F_FIB_MATCH;
  mnl_attr_put (request, RTA_DST, ip_bytes, address->ip + 16 - ip_bytes);

  struct mnl_socket *netlink = mnl_socket_open2 (NETLINK_ROUTE, SOCK_CLOEXEC);
  gboolean is_found = netlink && mnl_socket_sendto (netlink, request, request->nlmsg_len) >= 0
                      && (size = mnl_socket_recvfrom (netlink, buffer, sizeof buffer)) > 0
                      && mnl_cb_run (buffer, (gsize)size, 0, 0, read_route, ret_route) == MNL_CB_OK;
  int code = errno;
  g_clear_pointer (&netlink, mnl_socket_close);
  if (is_found)
    return TRUE;
  g_set_error (error, G_IO_ERROR, g_io_error_from_errno (code),
               "cannot find a route to the address: %s", g_strerror (code));
  return FALSE;
}

static gboolean
check_address (InfProxy *self, const InfProxyRequest *request, const InfAddress *address,
               GError **error)
{
  InfOutsideRoute route, direct = { .is_unicast = TRUE };
  g_autoptr (GError) local = NULL;
  InfAddress translated;

  if (inf_name_list_has (self->policy.inside, request->host))
    return TRUE;
  if (!query_route (address, &route, error) || !check_route (self, request, address, &route, error))
    return FALSE;
  if (!inf_outside_address_find_translated (address, &translated))
    return TRUE;
  /* Also check the IPv4 address inside a NAT64 address. Do so even if this machine is IPv6-only
   * and has no route to it, because that address may belong to a node of the grid. */
  if (query_route (&translated, &direct, &local)
      || g_error_matches (local, G_IO_ERROR, G_IO_ERROR_NETWORK_UNREACHABLE))
    return check_route (self, request, &translated, &direct, error);
  g_propagate_error (error, g_steal_pointer (&local));
  return FALSE;
}

/* Waits until @fd is ready, the timeout expires or the proxy stops. */
static gboolean
wait_for (InfProxy *self, int fd, short events, int timeout_ms, GError **error)
{
  struct pollfd fds[] = { { fd, events, 0 }, { self->stop_fd, POLLIN, 0 } };
  int n;

  while ((n = poll (fds, G_N_ELEMENTS (fds), timeout_ms)) < 0 && errno == EINTR)
    ;
  if (n > 0 && !fds[1].revents)
    return TRUE;
  if (n > 0)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_CANCELLED, "the job has ended");
  else
    g_set_error_literal (error, INF_ERROR, INF_ERROR_TIMED_OUT, "connection timed out");
  return FALSE;
}

static int
connect_to (InfProxy *self, const InfAddress *address, GError **error)
{
  struct sockaddr_storage sockaddr;
  socklen_t length = inf_address_to_sockaddr (address, &sockaddr);
  inf_autofd int fd = socket (sockaddr.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  int code = 0, one = 1;

  if (fd < 0 || (connect (fd, (struct sockaddr *)&sockaddr, length) < 0 && errno != EINPROGRESS))
    code = errno;
  else if (!wait_for (self, fd, POLLOUT, CONNECT_TIMEOUT_MS, error))
    return -1;
  else
    {
      length = sizeof code;
      getsockopt (fd, SOL_SOCKET, SO_ERROR, &code, &length);
    }
  if (code == 0)
    {
      setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
      return g_steal_fd (&fd);
    }
  g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE, "%s", g_strerror (code));
  return -1;
}

/* Resolves the host and connects to the first address that is allowed and reachable. */
static int
resolve_and_connect (InfProxy *self, const InfProxyRequest *request, GError **error)
{
  const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG };
  g_autofree char *port = g_strdup_printf ("%u", request->port);
  g_autoptr (GError) first = NULL;
  struct addrinfo *found = NULL;
  guint n_tried = 0;
  int code, fd = -1;

  code = getaddrinfo (request->host, port, &hints, &found);
  if (code != 0)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "%s", gai_strerror (code));
      return -1;
    }
  for (const struct addrinfo *each = found; each && fd < 0 && n_tried < MAX_ADDRESSES;
       each = each->ai_next)
    {
      InfAddress address;
      g_autoptr (GError) local = NULL;

      if (!inf_address_from_sockaddr (each->ai_addr, &address))
        continue;
      n_tried++;
      if (check_address (self, request, &address, &local))
        fd = connect_to (self, &address, &local);
      if (local && !first)
        first = g_steal_pointer (&local);
    }
  freeaddrinfo (found);
  if (fd < 0 && first)
    g_propagate_error (error, g_steal_pointer (&first));
  else if (fd < 0)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND, "the name has no usable address");
  return fd;
}

typedef struct
{
  InfProxy *proxy;
  InfForwarder forwarder;
  char *host; /* the name of the connected server, or NULL */
  guint16 port;
} Connection;

/* Reads until @buffer contains a complete request head. Returns its size, or 0 on failure. */
static gsize
read_head (InfProxy *self, int fd, GString *buffer, GError **error)
{
  gint64 deadline_us = g_get_monotonic_time () + REQUEST_TIMEOUT_MS * 1000;
  char part[INF_PROXY_REQUEST_MAX_BYTES];
  gsize end;

  while (!(end = inf_proxy_request_find_end (buffer->str, MIN (buffer->len, sizeof part))))
    {
      if (buffer->len >= sizeof part)
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "invalid proxy request: the headers exceed %zu bytes", sizeof part);
          return 0;
        }
      gint64 left_us = deadline_us - g_get_monotonic_time ();
      gssize n = recv (fd, part, sizeof part, 0);
      if (n > 0)
        g_string_append_len (buffer, part, n);
      else if (n == 0 || errno != EAGAIN)
        {
          g_set_error_literal (error, INF_ERROR, INF_ERROR_CANCELLED, "the client disconnected");
          return 0;
        }
      else if (!wait_for (self, fd, POLLIN, (int)MAX (left_us / 1000, 0), error))
        return 0;
    }
  return end;
}

static const char *
status_of (const GError *error)
{
  if (error->domain == INF_ERROR && error->code == INF_ERROR_INVALID)
    return "400 Bad Request";
  if (error->domain == INF_ERROR && error->code == INF_ERROR_DENIED)
    return "403 Forbidden";
  return "502 Bad Gateway";
}

/* Drains unread input before closing. Otherwise close() would reset the connection, and the
 * client could lose the response. */
static void
drain_connection (InfProxy *self, int fd)
{
  char rest[4096];

  if (shutdown (fd, SHUT_WR) < 0)
    return;
  for (guint i = 0; i < MAX_DRAIN_READS; i++)
    if (!wait_for (self, fd, POLLIN, DRAIN_TIMEOUT_MS, NULL)
        || recv (fd, rest, sizeof rest, 0) <= 0)
      return;
}

/* Makes close() send a reset, so that the client does not mistake a truncated response for a
 * complete one. */
static void
reset_when_closed (int fd)
{
  const struct linger now = { .l_onoff = 1 };

  setsockopt (fd, SOL_SOCKET, SO_LINGER, &now, sizeof now);
}

/* Returns the request's Proxy-Nonce header line, or "". The request need not be valid. */
static char *
dup_nonce_line (const char *request)
{
  static const char start[] = "\r\nProxy-Nonce: ";
  const char *found = strcasestr (request, start);

  if (!found)
    return g_strdup ("");
  const char *nonce = found + strlen (start);
  int length = (int)MIN (strspn (nonce, "0123456789abcdef"), MAX_NONCE_DIGITS);
  return g_strdup_printf ("Proxy-Nonce: %.*s\r\n", length, nonce);
}

/* Sends an error response, with the reason in a Proxy-Status header (RFC 9209). A server could send
 * that header too, so the response also repeats the client's nonce, which no server receives. */
static void
refuse (int fd, const char *request, const GError *error)
{
  g_autofree char *details = g_strdelimit (g_str_to_ascii (error->message, "C"), "\"\\", '\'');
  g_autofree char *nonce_line = dup_nonce_line (request);
  g_autofree char *response = g_strdup_printf (
      "HTTP/1.1 %s\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: %zu\r\n"
      "Connection: close\r\n%sProxy-Status: infinity; details=\"%s\"\r\n\r\n%s\n",
      status_of (error), strlen (error->message) + 1, nonce_line, details, error->message);

  send (fd, response, strlen (response), MSG_NOSIGNAL);
}

static void
close_server (Connection *connection)
{
  if (connection->host)
    close (connection->forwarder.server_fd);
  g_clear_pointer (&connection->host, g_free);
}

/* Connects the forwarder to the destination of @request, unless it is already connected. @error
 * must not be %NULL. */
static gboolean
ensure_server (Connection *connection, const InfProxyRequest *request, GError **error)
{
  InfProxy *self = connection->proxy;
  InfForwarder *forwarder = &connection->forwarder;

  if (!request->is_tunnel && g_strcmp0 (connection->host, request->host) == 0
      && connection->port == request->port && !inf_forwarder_budget_is_used_up (self->budget))
    return TRUE;
  close_server (connection);
  forwarder->server_fd = -1;
  if (charge_attempt (self, forwarder, error) && check_port (self, request, error)
      && check_name (self, request, error))
    {
      /* Log first, because the lookup reveals the name to a DNS server and may outlast the job. */
      log_request (self, request, NULL);
      forwarder->server_fd = resolve_and_connect (self, request, error);
    }
  if (forwarder->server_fd < 0)
    {
      log_request (self, request, *error);
      return FALSE;
    }
  connection->host = g_strdup (request->host);
  connection->port = request->port;
  return TRUE;
}

static InfForwarderEnd
serve_request (Connection *connection)
{
  InfForwarder *forwarder = &connection->forwarder;
  g_auto (InfProxyRequest) request = { .head = NULL };
  g_autoptr (GError) error = NULL;
  gsize end = read_head (connection->proxy, forwarder->client_fd, forwarder->to_server, &error);

  if (end == 0 || !inf_proxy_request_parse (&request, forwarder->to_server->str, end, &error)
      || !ensure_server (connection, &request, &error))
    {
      if (forwarder->to_server->len > 0) /* If the client sent nothing, do not respond. */
        refuse (forwarder->client_fd, forwarder->to_server->str, error);
      return INF_FORWARDER_OVER;
    }
  if (g_atomic_int_get (&connection->proxy->is_overloaded))
    inf_proxy_request_make_last (&request);
  g_string_erase (forwarder->to_server, 0, (gssize)end);
  g_string_prepend (forwarder->to_server, request.head->str);
  if (request.is_tunnel)
    {
      g_string_assign (forwarder->to_client, "HTTP/1.1 200 Connection established\r\n\r\n");
      return inf_forwarder_run (forwarder, INF_HTTP_FRAMING_TUNNEL);
    }
  return inf_forwarder_run (forwarder, g_str_has_prefix (request.head->str, "HEAD ")
                                           ? INF_HTTP_FRAMING_HEAD_RESPONSE
                                           : INF_HTTP_FRAMING_RESPONSE);
}

static void
release_slot (InfProxy *self)
{
  g_mutex_lock (&self->mutex);
  self->n_connections--;
  g_cond_signal (&self->slot_freed);
  g_mutex_unlock (&self->mutex);
}

static void
serve_connection (gpointer data)
{
  g_autofree Connection *connection = data;
  g_autoptr (InfProxy) self = connection->proxy;
  InfForwarder *forwarder = &connection->forwarder;
  g_autoptr (GString) to_server = forwarder->to_server = g_string_new (NULL);
  g_autoptr (GString) to_client = forwarder->to_client = g_string_new (NULL);
  const int one = 1;
  InfForwarderEnd end;

  /* This thread wakes for every packet and should not preempt other processes. */
  sched_setscheduler (0, SCHED_BATCH, &(struct sched_param){ 0 });
  setsockopt (forwarder->client_fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  do
    end = serve_request (connection);
  while (end == INF_FORWARDER_REUSABLE && inf_forwarder_await_request (forwarder));
  close_server (connection);
  if (end == INF_FORWARDER_BROKEN)
    reset_when_closed (forwarder->client_fd);
  else
    drain_connection (self, forwarder->client_fd);
  close (forwarder->client_fd);
  release_slot (self);
}

/* Waits until the number of connections is below the limit, and meanwhile makes idle connections
 * close. Returns FALSE if the proxy is stopping. */
static gboolean
acquire_slot (InfProxy *self)
{
  const guint64 one = 1;
  gboolean is_stopped, is_overloaded;
  guint64 count;

  g_mutex_lock (&self->mutex);
  is_overloaded = self->n_connections >= self->max_connections
                  && write (self->overload_fd, &one, sizeof one) > 0;
  g_atomic_int_set (&self->is_overloaded, is_overloaded);
  while (self->n_connections >= self->max_connections && !self->is_stopped)
    g_cond_wait (&self->slot_freed, &self->mutex);
  g_atomic_int_set (&self->is_overloaded, FALSE);
  self->n_connections++;
  is_stopped = self->is_stopped;
  g_mutex_unlock (&self->mutex);
  if (is_overloaded && read (self->overload_fd, &count, sizeof count) < 0)
    g_warning ("cannot reset the proxy's connection limit event: %s", g_strerror (errno));
  return !is_stopped;
}

static gpointer
accept_all (gpointer data)
{
  g_autoptr (InfProxy) self = data;

  for (;;)
    {
      wait_for (self, self->listening_fd, POLLIN, NEW_SOCKET_POLL_MS, NULL);
      if (!acquire_slot (self))
        break;
      int fd = accept4 (self->listening_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
      Connection *connection;

      if (fd < 0)
        {
          gboolean is_gone = errno == EAGAIN || errno == ECONNABORTED || errno == EINTR;

          release_slot (self);
          if (!is_gone)
            wait_for (self, -1, 0, RETRY_MS, NULL);
          continue;
        }
      connection = g_new (Connection, 1);
      *connection = (Connection){
        .proxy = proxy_ref (self),
        .forwarder = { .client_fd = fd,
                       .stop_fd = self->stop_fd,
                       .overload_fd = self->overload_fd,
                       .budget = self->budget },
      };
      /* If no thread is available, serve the connection here. Further clients wait meanwhile. */
      if (!inf_thread_pool_try_run (&pool, serve_connection, connection, NULL))
        serve_connection (connection);
    }
  return NULL;
}

/**
 * inf_proxy_new:
 * @policy: the access that the machine's owner allows; it is copied
 * @job_names: the hostnames that the job asked to reach, see common/inf-name-list.c
 * @log: called for each requested hostname
 *
 * Returns: (transfer full): a proxy that is not serving yet; see also inf_proxy_set_members()
 */
InfProxy *
inf_proxy_new (const InfInternetPolicy *policy, const char *job_names, InfProxyLogFunc log,
               gpointer user_data)
{
  InfProxy *self = g_new0 (InfProxy, 1);

  g_atomic_ref_count_init (&self->ref_count);
  self->policy = *policy;
  self->job_names = g_strdup (job_names);
  self->budget = inf_forwarder_budget_new (policy->rate_bytes_s, policy->volume_bytes);
  self->members = g_array_new (FALSE, FALSE, sizeof (InfAddress));
  self->logged = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->log = log;
  self->user_data = user_data;
  self->listening_fd = -1;
  self->stop_fd = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
  self->overload_fd = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
  g_mutex_init (&self->mutex);
  g_cond_init (&self->slot_freed);
  return self;
}

/**
 * inf_proxy_set_members:
 * @members: (transfer full) (element-type InfAddress): the addresses of all grid members, including
 *   this node
 *
 * Replaces the list of member addresses, which jobs may not connect to.
 */
void
inf_proxy_set_members (InfProxy *proxy, GArray *members)
{
  GArray *former;

  g_mutex_lock (&proxy->mutex);
  former = proxy->members;
  proxy->members = members;
  g_mutex_unlock (&proxy->mutex);
  g_array_unref (former);
}

/**
 * inf_proxy_serve:
 * @listening_fd: (transfer full): a listening, non-blocking TCP socket
 * @max_connections: the limit on concurrent connections; further ones wait
 *
 * Starts serving. A later call replaces the socket.
 */
void
inf_proxy_serve (InfProxy *proxy, int listening_fd, guint max_connections)
{
  if (proxy->listening_fd >= 0)
    {
      dup3 (listening_fd, proxy->listening_fd, O_CLOEXEC);
      close (listening_fd);
      return;
    }
  proxy->listening_fd = listening_fd;
  proxy->max_connections = max_connections;
  g_thread_unref (g_thread_new ("internet", accept_all, proxy_ref (proxy)));
}

/**
 * inf_proxy_stop:
 * @proxy: (transfer full) (nullable)
 *
 * Stops the proxy without waiting for its connections to close. The log function is not called
 * again.
 */
void
inf_proxy_stop (InfProxy *proxy)
{
  const guint64 one = 1;

  if (!proxy)
    return;
  proxy->log = NULL;
  g_mutex_lock (&proxy->mutex);
  proxy->is_stopped = TRUE;
  g_cond_broadcast (&proxy->slot_freed);
  g_mutex_unlock (&proxy->mutex);
  if (write (proxy->stop_fd, &one, sizeof one) < 0)
    g_warning ("cannot stop the internet proxy: %s", g_strerror (errno));
  proxy_unref (proxy);
}
