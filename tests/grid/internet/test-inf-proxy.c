#include "grid/internet/inf-proxy.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The proxy between a client and a web server of this machine's own, which its owner may allow. */

#define TIMEOUT_S 20
#define CROWD 300
#define PLACES 128
#define ATTEMPT_BYTES 1024 /* as the proxy has it */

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
  g_assert_cmpint (listen (fd, CROWD), ==, 0);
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

/* Sends back what it gets, up to an empty line, and after “/much” a MiB more. */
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
  inf_proxy_serve (fixture->proxy, listen_here (&fixture->port), PLACES);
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
  char *answer = read_all (fd);

  close (fd);
  return answer;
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
test_passes_on (Fixture *fixture, gconstpointer data)
{
  start (fixture, "*");
  g_autofree char *expected
      = g_strdup_printf ("GET /a HTTP/1.1\r\nHost: localhost:%u\r\n\r\n", fixture->server.port);
  g_autofree char *name = g_strdup_printf ("[internet] localhost:%u\n", fixture->server.port);

  for (guint i = 0; i < 3; i++)
    {
      g_autofree char *answer = get (fixture, "localhost", "/a");
      g_assert_cmpstr (answer, ==, expected);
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
  g_autofree char *answer = read_all (fd);
  g_assert_cmpstr (answer, ==, "anything\r\n\r\n");
  close (fd);
}

static void
expect_refused (Fixture *fixture, const char *host, const char *why)
{
  g_autofree char *answer = get (fixture, host, "/");

  if (!g_str_has_prefix (answer, "HTTP/1.1 403 Forbidden\r\n") || !strstr (answer, why))
    g_error ("%s: %s", host, answer);
  g_assert_cmpint (g_atomic_int_get (&fixture->server.n_served), ==, 0);
  expect_in_log (fixture, why);
}

static void
test_refuses (Fixture *fixture, gconstpointer data)
{
  start (fixture, "127.0.0.1,other.test,0x7f000001");
  expect_refused (fixture, "127.0.0.1", "is no address of the internet");
  expect_refused (fixture, "localhost", "the job did not say that it wants to reach it");
  expect_refused (fixture, "other.test", "this machine's owner does not let jobs reach it");
}

/* However an address is written. */
static void
test_refuses_odd_addresses (Fixture *fixture, gconstpointer data)
{
  static const char *const hosts[]
      = { "127.1", "2130706433", "0x7f.1", "0177.0.0.1", "0", "[::1]", "[::ffff:127.0.0.1]" };

  g_strlcpy (fixture->policy.names, "*", sizeof fixture->policy.names);
  start (fixture, "*");
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    {
      g_autofree char *answer = get (fixture, hosts[i], "/");

      /* without IPv6 there is no way to some */
      if (!g_str_has_prefix (answer, "HTTP/1.1 403 ")
          && !g_str_has_prefix (answer, "HTTP/1.1 502 "))
        g_error ("%s: %s", hosts[i], answer);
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
  g_autofree char *answer = read_all (fd);
  g_assert_nonnull (strstr (answer, "jobs may not connect to port 22 by CONNECT"));
  close (fd);
}

static void
test_a_volume (Fixture *fixture, gconstpointer data)
{
  fixture->policy.volume_bytes = 100000;
  start (fixture, "*");
  g_autofree char *answer = get (fixture, "localhost", "/much");
  g_autofree char *then = get (fixture, "localhost", "/");

  g_assert_nonnull (strstr (then, "as much as this machine's owner allows"));
  g_assert_cmpint (g_atomic_int_get (&fixture->server.n_served), ==, 1);
}

/* What a job sends counts too, the head of a request included. */
static void
test_requests_count (Fixture *fixture, gconstpointer data)
{
  fixture->policy.volume_bytes = ATTEMPT_BYTES + 50;
  start (fixture, "*");
  g_autofree char *answer = get (fixture, "localhost", "/a-long-path-with-much-in-it");
  g_autofree char *then = get (fixture, "localhost", "/");

  g_assert_cmpstr (answer, ==, "");
  g_assert_nonnull (strstr (then, "as much as this machine's owner allows"));
}

/* A client that reads to the end must not take a part for all. */
static void
test_a_part_is_no_whole (Fixture *fixture, gconstpointer data)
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

/* Clients keep tunnels for later, more of them than there are places for. */
static void
test_kept_tunnels_make_room (Fixture *fixture, gconstpointer data)
{
  int fds[PLACES];
  char byte;

  start (fixture, "*");
  for (guint i = 0; i < PLACES; i++)
    {
      fds[i] = send_request (fixture, "CONNECT", "", "localhost", "");
      g_assert_cmpint (recv (fds[i], &byte, 1, 0), ==, 1);
    }
  g_autofree char *answer = get (fixture, "localhost", "/");
  g_assert_true (g_str_has_prefix (answer, "GET / HTTP/1.1"));
  for (guint i = 0; i < PLACES; i++)
    close (fds[i]);
}

/* More at once than there are places for. */
static void
test_a_crowd (Fixture *fixture, gconstpointer data)
{
  int fds[CROWD];

  start (fixture, "*");
  for (guint i = 0; i < CROWD; i++)
    fds[i] = send_request (fixture, "GET", "http://", "localhost", "/");
  for (guint i = 0; i < CROWD; i++)
    {
      g_autofree char *answer = read_all (fds[i]);
      g_assert_true (g_str_has_prefix (answer, "GET / HTTP/1.1"));
      close (fds[i]);
    }
}

/* Asking for a name and knocking at a port are traffic too. */
static void
test_attempts_count (Fixture *fixture, gconstpointer data)
{
  fixture->policy.volume_bytes = ATTEMPT_BYTES;
  start (fixture, "*");
  expect_refused (fixture, "127.0.0.1", "is no address of the internet");
  expect_refused (fixture, "127.0.0.1", "as much as this machine's owner allows");
}

#define ANSWER "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi"

/* Both ends of a connection through the proxy, for the test to play. */
typedef struct
{
  int client;
  int server;
  char *asked; /* the beginning of a request, as the client sends it */
  char *heard; /* and as the server gets it */
} Ends;

static void
ends_clear (Ends *ends)
{
  close (ends->client);
  close (ends->server);
  g_free (ends->asked);
  g_free (ends->heard);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Ends, ends_clear)

static void
say (int fd, const char *text)
{
  g_assert_cmpint (write (fd, text, strlen (text)), ==, strlen (text));
}

static void
hear (int fd, const char *text)
{
  g_autofree char *got = g_malloc0 (strlen (text) + 1);

  g_assert_cmpint (recv (fd, got, strlen (text), MSG_WAITALL), ==, strlen (text));
  g_assert_cmpstr (got, ==, text);
}

static void
hear_the_end (int fd)
{
  char byte;

  g_assert_cmpint (recv (fd, &byte, 1, 0), ==, 0);
}

/* @client has asked a new server, which takes no second connection and has not answered yet. */
static Ends
ask_new_server (int client)
{
  const struct timeval timeout = { .tv_sec = TIMEOUT_S };
  guint port;
  int listening_fd = listen_here (&port);
  Ends ends = { .client = client,
                .asked = g_strdup_printf ("PUT http://localhost:%u/ HTTP/1.1\r\n", port),
                .heard = g_strdup_printf ("PUT / HTTP/1.1\r\nHost: localhost:%u\r\n", port) };

  setsockopt (listening_fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  say (client, ends.asked);
  say (client, "\r\n");
  ends.server = accept (listening_fd, NULL, NULL);
  close (listening_fd);
  hear (ends.server, ends.heard);
  hear (ends.server, "\r\n");
  return ends;
}

static void
pass_answer (const Ends *ends)
{
  say (ends->server, ANSWER);
  hear (ends->client, ANSWER);
}

static void
test_keeps_connections (Fixture *fixture, gconstpointer data)
{
  static const char rest[] = "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n";

  start (fixture, "*");
  g_auto (Ends) ends = ask_new_server (connect_here (fixture->port));
  pass_answer (&ends);
  say (ends.client, ends.asked);
  say (ends.client, rest);
  hear (ends.server, ends.heard);
  hear (ends.server, rest);
  pass_answer (&ends);

  g_auto (Ends) other = ask_new_server (dup (ends.client));
  hear_the_end (ends.server);
  pass_answer (&other);
  shutdown (other.server, SHUT_WR);
  hear_the_end (other.client);
}

/* What follows a request is looked at as the first one was, and does not just reach the server. */
static void
test_checks_every_request (Fixture *fixture, gconstpointer data)
{
  start (fixture, "*");
  g_auto (Ends) ends = ask_new_server (connect_here (fixture->port));
  g_autoptr (GString) second = g_string_new (ends.asked);
  g_string_replace (second, "localhost", "other.test", 1);
  say (ends.client, g_string_append (second, "\r\n")->str);
  pass_answer (&ends);
  hear (ends.client, "HTTP/1.1 403 ");
  hear_the_end (ends.server);
}

static void
test_one_answer_a_request (Fixture *fixture, gconstpointer data)
{
  start (fixture, "*");
  g_auto (Ends) ends = ask_new_server (connect_here (fixture->port));
  say (ends.server, ANSWER ANSWER);
  hear (ends.client, ANSWER);
  hear_the_end (ends.client);
}

static void
test_kept_connections_make_room (Fixture *fixture, gconstpointer data)
{
  Ends ends[PLACES];

  start (fixture, "*");
  for (guint i = 0; i < PLACES; i++)
    {
      ends[i] = ask_new_server (connect_here (fixture->port));
      pass_answer (&ends[i]);
    }
  g_autofree char *answer = get (fixture, "localhost", "/");
  g_assert_true (g_str_has_prefix (answer, "GET / HTTP/1.1"));
  for (guint i = 0; i < PLACES; i++)
    ends_clear (&ends[i]);
}

/* Those who say nothing too. */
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
  ADD ("passes-on", test_passes_on);
  ADD ("a-tunnel", test_a_tunnel);
  ADD ("refuses", test_refuses);
  ADD ("refuses-odd-addresses", test_refuses_odd_addresses);
  ADD ("refuses-ports", test_refuses_ports);
  ADD ("a-volume", test_a_volume);
  ADD ("requests-count", test_requests_count);
  ADD ("a-part-is-no-whole", test_a_part_is_no_whole);
  ADD ("kept-tunnels-make-room", test_kept_tunnels_make_room);
  ADD ("attempts-count", test_attempts_count);
  ADD ("keeps-connections", test_keeps_connections);
  ADD ("checks-every-request", test_checks_every_request);
  ADD ("one-answer-a-request", test_one_answer_a_request);
  ADD ("kept-connections-make-room", test_kept_connections_make_room);
  ADD ("a-crowd", test_a_crowd);
  ADD ("stops", test_stops);
  return g_test_run ();
}
