#include "grid/runtime/internet/inf-proxy.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Tests the proxy against a local web server, which the policy explicitly allows. */

#define TIMEOUT_S 20
#define N_CLIENTS 300
#define MAX_CONNECTIONS 128
#define ATTEMPT_BYTES 1024 /* must match inf-proxy.c */

typedef struct
{
  int listening_fd;
  guint port;
  GThread *thread;
  int n_served;
} Server;

typedef struct
{
  Server server;
  InfInternetPolicy policy;
  InfProxy *proxy;
  guint port;
  GString *log;
} Fixture;

static int
listen_here (guint *ret_port)
{
  struct sockaddr_in address
      = { .sin_family = AF_INET, .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
  socklen_t length = sizeof address;
  int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

  g_assert_cmpint (bind (fd, (struct sockaddr *)&address, sizeof address), ==, 0);
  g_assert_cmpint (listen (fd, N_CLIENTS), ==, 0);
  getsockname (fd, (struct sockaddr *)&address, &length);
  *ret_port = ntohs (address.sin_port);
  return fd;
}

static int
connect_here (guint port)
{
  const struct timeval timeout = { .tv_sec = TIMEOUT_S };
  const struct sockaddr_in address = { .sin_family = AF_INET,
                                       .sin_addr.s_addr = htonl (INADDR_LOOPBACK),
                                       .sin_port = htons ((guint16)port) };
  int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

  setsockopt (fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  g_assert_cmpint (connect (fd, (const struct sockaddr *)&address, sizeof address), ==, 0);
  return fd;
}

/* Echoes the request head. If it contains "/much", also sends 1 MiB. */
static gpointer
serve (gpointer data)
{
  Server *server = data;
  int fd;

  while ((fd = accept (server->listening_fd, NULL, NULL)) >= 0)
    {
      char head[4096] = "";
      gsize size = 0;
      gssize n;

      while (!strstr (head, "\r\n\r\n") && (n = read (fd, head + size, sizeof head - 1 - size)) > 0)
        size += (gsize)n;
      g_atomic_int_inc (&server->n_served);
      if (send (fd, head, size, MSG_NOSIGNAL) == (gssize)size && strstr (head, "/much"))
        {
          g_autofree char *much = g_malloc0 (1 << 20);
          (void)!send (fd, much, 1 << 20, MSG_NOSIGNAL);
        }
      close (fd);
    }
  return NULL;
}

static void
on_line (const char *line, gboolean is_failure, gpointer user_data)
{
  Fixture *fixture = user_data;

  g_assert_cmpint (is_failure, ==, strstr (line, ": ") != NULL);
  g_string_append_printf (fixture->log, "%s\n", line);
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->server.listening_fd = listen_here (&fixture->server.port);
  fixture->server.thread = g_thread_new ("server", serve, &fixture->server);
  fixture->policy = (InfInternetPolicy){ .names = "localhost,127.0.0.1", .inside = "localhost" };
  g_snprintf (fixture->policy.ports, sizeof fixture->policy.ports, "443,%u", fixture->server.port);
  fixture->log = g_string_new (NULL);
}

static void
start (Fixture *fixture, const char *job_names)
{
  fixture->proxy = inf_proxy_new (&fixture->policy, job_names, on_line, fixture);
  inf_proxy_serve (fixture->proxy, listen_here (&fixture->port), MAX_CONNECTIONS);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_clear_pointer (&fixture->proxy, inf_proxy_stop);
  shutdown (fixture->server.listening_fd, SHUT_RDWR);
  g_thread_join (fixture->server.thread);
  close (fixture->server.listening_fd);
  g_string_free (fixture->log, TRUE);
}

static char *
read_all (int fd)
{
  GString *text = g_string_new (NULL);
  char part[65536];
  gssize n;

  while ((n = read (fd, part, sizeof part)) > 0)
    g_string_append_len (text, part, n);
  return g_string_free (text, FALSE);
}

static int
send_request (Fixture *fixture, const char *method, const char *before, const char *host,
              const char *after)
{
  g_autofree char *request = g_strdup_printf ("%s %s%s:%u%s HTTP/1.1\r\n\r\n", method, before, host,
                                              fixture->server.port, after);
  int fd = connect_here (fixture->port);

  g_assert_cmpint (write (fd, request, strlen (request)), ==, strlen (request));
  return fd;
}

static char *
get (Fixture *fixture, const char *host, const char *path)
{
  int fd = send_request (fixture, "GET", "http://", host, path);
  char *response = read_all (fd);

  close (fd);
  return response;
}

static void
expect_in_log (Fixture *fixture, const char *text)
{
  gint64 deadline_us = g_get_monotonic_time () + TIMEOUT_S * G_USEC_PER_SEC;

  while (!strstr (fixture->log->str, text))
    {
      g_assert_cmpint (g_get_monotonic_time (), <, deadline_us);
      if (!g_main_context_iteration (NULL, FALSE))
        g_usleep (1000);
    }
}

static void
test_forwards_requests (Fixture *fixture, gconstpointer data)
{
  start (fixture, "*");
  g_autofree char *expected
      = g_strdup_printf ("GET /a HTTP/1.1\r\nHost: localhost:%u\r\n\r\n", fixture->server.port);
  g_autofree char *name = g_strdup_printf ("[internet] localhost:%u\n", fixture->server.port);

  for (guint i = 0; i < 3; i++)
    {
      g_autofree char *response = get (fixture, "localhost", "/a");
      g_assert_cmpstr (response, ==, expected);
    }
  expect_in_log (fixture, name);
  while (g_main_context_iteration (NULL, FALSE))
    ;
  g_assert_cmpstr (fixture->log->str, ==, name);
}

static void
test_a_tunnel (Fixture *fixture, gconstpointer data)
{
  start (fixture, "localhost");
  int fd = send_request (fixture, "CONNECT", "", "localhost", "");
  char established[40] = "";
  static const char expected[] = "HTTP/1.1 200 Connection established\r\n\r\n";

  g_assert_cmpint (recv (fd, established, sizeof expected - 1, MSG_WAITALL), ==,
                   sizeof expected - 1);
  g_assert_cmpstr (established, ==, expected);
  g_assert_cmpint (write (fd, "anything\r\n\r\n", 12), ==, 12);
  g_autofree char *response = read_all (fd);
  g_assert_cmpstr (response, ==, "anything\r\n\r\n");
  close (fd);
}

static void
expect_refused (Fixture *fixture, const char *host, const char *reason)
{
  g_autofree char *response = get (fixture, host, "/");

  if (!g_str_has_prefix (response, "HTTP/1.1 403 Forbidden\r\n") || !strstr (response, reason))
    g_error ("%s: %s", host, response);
  g_assert_cmpint (g_atomic_int_get (&fixture->server.n_served), ==, 0);
  expect_in_log (fixture, reason);
}

static void
test_refuses (Fixture *fixture, gconstpointer data)
{
  start (fixture, "127.0.0.1,other.test,0x7f000001");
  expect_refused (fixture, "127.0.0.1", "is not public");
  expect_refused (fixture, "localhost", "--internet=DOMAINS");
  expect_refused (fixture, "other.test", "does not allow");
}

/* Servers never see the nonce, so it proves to the client that a refusal is the proxy's. */
static void
test_only_refusals_have_the_nonce (Fixture *fixture, gconstpointer data)
{
  static const char *const hosts[] = { "localhost", "other.test", "in valid" };

  start (fixture, "*");
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    {
      g_autofree char *request
          = g_strdup_printf ("GET http://%s:%u/ HTTP/1.1\r\nProxy-Nonce: 12ab\r\n\r\n", hosts[i],
                             fixture->server.port);
      int fd = connect_here (fixture->port);

      g_assert_cmpint (write (fd, request, strlen (request)), ==, strlen (request));
      g_autofree char *response = read_all (fd);
      g_assert_cmpint (strstr (response, "\r\nProxy-Nonce: 12ab\r\n") != NULL, ==, i > 0);
      close (fd);
    }
}

/* Local addresses are refused in every notation. */
static void
test_refuses_odd_addresses (Fixture *fixture, gconstpointer data)
{
  static const char *const hosts[]
      = { "127.1", "2130706433", "0x7f.1", "0177.0.0.1", "0", "[::1]", "[::ffff:127.0.0.1]" };

  g_strlcpy (fixture->policy.names, "*", sizeof fixture->policy.names);
  start (fixture, "*");
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    {
      g_autofree char *response = get (fixture, hosts[i], "/");

      /* Without IPv6, some of these fail with 502. */
      if (!g_str_has_prefix (response, "HTTP/1.1 403 ")
          && !g_str_has_prefix (response, "HTTP/1.1 502 "))
        g_error ("%s: %s", hosts[i], response);
    }
  g_assert_cmpint (g_atomic_int_get (&fixture->server.n_served), ==, 0);
}

static void
test_refuses_ports (Fixture *fixture, gconstpointer data)
{
  static const char request[] = "CONNECT localhost:22 HTTP/1.1\r\n\r\n";

  start (fixture, "*");
  int fd = connect_here (fixture->port);
  g_assert_cmpint (write (fd, request, sizeof request - 1), ==, sizeof request - 1);
  g_autofree char *response = read_all (fd);
  g_assert_nonnull (strstr (response, "port 22 with CONNECT"));
  close (fd);
}

static void
test_volume_limit (Fixture *fixture, gconstpointer data)
{
  fixture->policy.volume_bytes = 100000;
  start (fixture, "*");
  g_autofree char *response = get (fixture, "localhost", "/much");
  g_autofree char *then = get (fixture, "localhost", "/");

  g_assert_nonnull (strstr (then, "traffic limit"));
  g_assert_cmpint (g_atomic_int_get (&fixture->server.n_served), ==, 1);
}

/* Outgoing data counts toward the limit, including the request head. */
static void
test_requests_count (Fixture *fixture, gconstpointer data)
{
  fixture->policy.volume_bytes = ATTEMPT_BYTES + 50;
  start (fixture, "*");
  g_autofree char *response = get (fixture, "localhost", "/a-long-path-with-much-in-it");
  g_autofree char *then = get (fixture, "localhost", "/");

  g_assert_cmpstr (response, ==, "");
  g_assert_nonnull (strstr (then, "traffic limit"));
}

/* A truncated response ends with a reset, so the client cannot mistake it for a complete one. */
static void
test_truncation_resets_connection (Fixture *fixture, gconstpointer data)
{
  char part[65536];
  gssize n;

  fixture->policy.volume_bytes = 100000;
  start (fixture, "*");
  int fd = send_request (fixture, "GET", "http://", "localhost", "/much");
  while ((n = read (fd, part, sizeof part)) > 0)
    ;
  g_assert_cmpint (n, ==, -1);
  g_assert_cmpint (errno, ==, ECONNRESET);
  close (fd);
}

/* Idle tunnels are closed when the connection limit is reached. */
static void
test_idle_tunnels_are_evicted (Fixture *fixture, gconstpointer data)
{
  int fds[MAX_CONNECTIONS];
  char byte;

  start (fixture, "*");
  for (guint i = 0; i < MAX_CONNECTIONS; i++)
    {
      fds[i] = send_request (fixture, "CONNECT", "", "localhost", "");
      g_assert_cmpint (recv (fds[i], &byte, 1, 0), ==, 1);
    }
  g_autofree char *response = get (fixture, "localhost", "/");
  g_assert_true (g_str_has_prefix (response, "GET / HTTP/1.1"));
  for (guint i = 0; i < MAX_CONNECTIONS; i++)
    close (fds[i]);
}

/* Connections beyond the limit wait and are served later. */
static void
test_queues_excess_connections (Fixture *fixture, gconstpointer data)
{
  int fds[N_CLIENTS];

  start (fixture, "*");
  for (guint i = 0; i < N_CLIENTS; i++)
    fds[i] = send_request (fixture, "GET", "http://", "localhost", "/");
  for (guint i = 0; i < N_CLIENTS; i++)
    {
      g_autofree char *response = read_all (fds[i]);
      g_assert_true (g_str_has_prefix (response, "GET / HTTP/1.1"));
      close (fds[i]);
    }
}

/* Lookups and connection attempts count toward the traffic limit. */
static void
test_attempts_count (Fixture *fixture, gconstpointer data)
{
  fixture->policy.volume_bytes = ATTEMPT_BYTES;
  start (fixture, "*");
  expect_refused (fixture, "127.0.0.1", "is not public");
  expect_refused (fixture, "127.0.0.1", "traffic limit");
}

#define RESPONSE "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi"

/* Both ends of a proxied connection, controlled by the test. */
typedef struct
{
  int client;
  int server;
  char *sent_head;     /* the start of a request, as the client sends it */
  char *received_head; /* the same, as the server receives it */
} Ends;

static void
ends_clear (Ends *ends)
{
  close (ends->client);
  close (ends->server);
  g_free (ends->sent_head);
  g_free (ends->received_head);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Ends, ends_clear)

static void
send_text (int fd, const char *text)
{
  g_assert_cmpint (write (fd, text, strlen (text)), ==, strlen (text));
}

static void
expect_text (int fd, const char *text)
{
  g_autofree char *got = g_malloc0 (strlen (text) + 1);

  g_assert_cmpint (recv (fd, got, strlen (text), MSG_WAITALL), ==, strlen (text));
  g_assert_cmpstr (got, ==, text);
}

static void
expect_eof (int fd)
{
  char byte;

  g_assert_cmpint (recv (fd, &byte, 1, 0), ==, 0);
}

/* Sends a request from @client to a new server, which accepts only one connection and has not
 * responded yet. */
static Ends
request_from_new_server (int client)
{
  const struct timeval timeout = { .tv_sec = TIMEOUT_S };
  guint port;
  int listening_fd = listen_here (&port);
  Ends ends
      = { .client = client,
          .sent_head = g_strdup_printf ("PUT http://localhost:%u/ HTTP/1.1\r\n", port),
          .received_head = g_strdup_printf ("PUT / HTTP/1.1\r\nHost: localhost:%u\r\n", port) };

  setsockopt (listening_fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  send_text (client, ends.sent_head);
  send_text (client, "\r\n");
  ends.server = accept (listening_fd, NULL, NULL);
  close (listening_fd);
  expect_text (ends.server, ends.received_head);
  expect_text (ends.server, "\r\n");
  return ends;
}

static void
pass_response (const Ends *ends)
{
  send_text (ends->server, RESPONSE);
  expect_text (ends->client, RESPONSE);
}

static void
test_reuses_connections (Fixture *fixture, gconstpointer data)
{
  static const char rest[] = "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n";

  start (fixture, "*");
  g_auto (Ends) ends = request_from_new_server (connect_here (fixture->port));
  pass_response (&ends);
  send_text (ends.client, ends.sent_head);
  send_text (ends.client, rest);
  expect_text (ends.server, ends.received_head);
  expect_text (ends.server, rest);
  pass_response (&ends);

  g_auto (Ends) other = request_from_new_server (dup (ends.client));
  expect_eof (ends.server);
  pass_response (&other);
  shutdown (other.server, SHUT_WR);
  expect_eof (other.client);
}

/* A pipelined request is checked like the first one and is not forwarded blindly. */
static void
test_checks_every_request (Fixture *fixture, gconstpointer data)
{
  start (fixture, "*");
  g_auto (Ends) ends = request_from_new_server (connect_here (fixture->port));
  g_autoptr (GString) second = g_string_new (ends.sent_head);
  g_string_replace (second, "localhost", "other.test", 1);
  send_text (ends.client, g_string_append (second, "\r\n")->str);
  pass_response (&ends);
  expect_text (ends.client, "HTTP/1.1 403 ");
  expect_eof (ends.server);
}

static void
test_one_response_per_request (Fixture *fixture, gconstpointer data)
{
  start (fixture, "*");
  g_auto (Ends) ends = request_from_new_server (connect_here (fixture->port));
  send_text (ends.server, RESPONSE RESPONSE);
  expect_text (ends.client, RESPONSE);
  expect_eof (ends.client);
}

static void
test_idle_connections_are_evicted (Fixture *fixture, gconstpointer data)
{
  Ends ends[MAX_CONNECTIONS];

  start (fixture, "*");
  for (guint i = 0; i < MAX_CONNECTIONS; i++)
    {
      ends[i] = request_from_new_server (connect_here (fixture->port));
      pass_response (&ends[i]);
    }
  g_autofree char *response = get (fixture, "localhost", "/");
  g_assert_true (g_str_has_prefix (response, "GET / HTTP/1.1"));
  for (guint i = 0; i < MAX_CONNECTIONS; i++)
    ends_clear (&ends[i]);
}

/* Stopping also closes connections that have not sent a request. */
static void
test_stops (Fixture *fixture, gconstpointer data)
{
  start (fixture, "*");
  int tunnel = send_request (fixture, "CONNECT", "", "localhost", "");
  int silent = connect_here (fixture->port);
  char byte;

  g_assert_cmpint (recv (tunnel, &byte, 1, 0), ==, 1);
  g_clear_pointer (&fixture->proxy, inf_proxy_stop);
  g_autofree char *rest = read_all (tunnel);
  g_autofree char *nothing = read_all (silent);
  close (tunnel);
  close (silent);
}

int
main (int argc, char **argv)
{
  signal (SIGPIPE, SIG_IGN);
  g_test_init (&argc, &argv, NULL);
#define ADD(name, func) g_test_add ("/proxy/" name, Fixture, NULL, set_up, func, tear_down)
  ADD ("forwards-requests", test_forwards_requests);
  ADD ("a-tunnel", test_a_tunnel);
  ADD ("refuses", test_refuses);
  ADD ("only-refusals-have-the-nonce", test_only_refusals_have_the_nonce);
  ADD ("refuses-odd-addresses", test_refuses_odd_addresses);
  ADD ("refuses-ports", test_refuses_ports);
  ADD ("volume-limit", test_volume_limit);
  ADD ("requests-count", test_requests_count);
  ADD ("truncation-resets-connection", test_truncation_resets_connection);
  ADD ("idle-tunnels-are-evicted", test_idle_tunnels_are_evicted);
  ADD ("attempts-count", test_attempts_count);
  ADD ("reuses-connections", test_reuses_connections);
  ADD ("checks-every-request", test_checks_every_request);
  ADD ("one-response-per-request", test_one_response_per_request);
  ADD ("idle-connections-are-evicted", test_idle_connections_are_evicted);
  ADD ("queues-excess-connections", test_queues_excess_connections);
  ADD ("stops", test_stops);
  return g_test_run ();
}
