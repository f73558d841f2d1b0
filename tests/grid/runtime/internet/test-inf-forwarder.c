#include "grid/runtime/internet/inf-forwarder.h"

#include <fcntl.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#define TIMEOUT_S 20

static void
test_a_rate_is_shared (void)
{
  InfForwarderBudget *budget = inf_forwarder_budget_new (1000, 0);

  g_assert_cmpint (inf_forwarder_budget_take (budget, 500, 0), ==, 500000);
  /* A second caller waits for the first. */
  g_assert_cmpint (inf_forwarder_budget_take (budget, 250, 0), ==, 750000);
  g_assert_cmpint (inf_forwarder_budget_take (budget, 250, 500000), ==, 500000);
  /* Unused capacity does not accumulate. */
  g_assert_cmpint (inf_forwarder_budget_take (budget, 1, 9000000), ==, 1000);
  inf_forwarder_budget_free (budget);
}

static void
test_a_volume_ends (void)
{
  InfForwarderBudget *budget = inf_forwarder_budget_new (0, 1000);

  g_assert_cmpint (inf_forwarder_budget_take (budget, 900, 0), ==, 0);
  g_assert_false (inf_forwarder_budget_is_used_up (budget));
  g_assert_cmpint (inf_forwarder_budget_take (budget, 200, 0), ==, -1);
  g_assert_true (inf_forwarder_budget_is_used_up (budget));
  g_assert_cmpint (inf_forwarder_budget_take (budget, 1, 0), ==, -1);
  inf_forwarder_budget_free (budget);
}

static void
test_no_limit (void)
{
  InfForwarderBudget *budget = inf_forwarder_budget_new (0, 0);

  g_assert_cmpint (inf_forwarder_budget_take (budget, G_MAXSIZE, 0), ==, 0);
  g_assert_false (inf_forwarder_budget_is_used_up (budget));
  inf_forwarder_budget_free (budget);
}

/* A client and a server, connected by a forwarder that runs in its own thread. */
typedef struct
{
  int client, server;             /* the test's ends */
  int inner_client, inner_server; /* the forwarder's ends */
  int stop, overload;
  gboolean is_whole; /* whether the forwarder returned INF_FORWARDER_OVER */
  GThread *thread;
} Line;

static gpointer
run_line (gpointer data)
{
  Line *line = data;
  InfForwarderBudget *budget = inf_forwarder_budget_new (0, 0);
  g_autoptr (GString) to_server = g_string_new ("to the server ");
  g_autoptr (GString) to_client = g_string_new ("to the client ");
  const InfForwarder forwarder
      = { line->inner_client, line->inner_server, line->stop, line->overload, budget,
          to_server,          to_client };

  line->is_whole = inf_forwarder_run (&forwarder, INF_HTTP_FRAMING_TUNNEL) == INF_FORWARDER_OVER;
  close (line->inner_client);
  close (line->inner_server);
  inf_forwarder_budget_free (budget);
  return NULL;
}

static void
make_pair (int *ret_outer, int *ret_inner)
{
  const struct timeval timeout = { .tv_sec = TIMEOUT_S };
  int pair[2];

  g_assert_cmpint (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), ==, 0);
  setsockopt (pair[0], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  g_assert_cmpint (fcntl (pair[1], F_SETFL, O_NONBLOCK), ==, 0);
  *ret_outer = pair[0];
  *ret_inner = pair[1];
}

static void
line_start (Line *line)
{
  make_pair (&line->client, &line->inner_client);
  make_pair (&line->server, &line->inner_server);
  line->stop = eventfd (0, EFD_CLOEXEC);
  line->overload = eventfd (0, EFD_CLOEXEC);
  line->thread = g_thread_new ("forwarder", run_line, line);
}

static void
line_end (Line *line)
{
  g_thread_join (line->thread);
  close (line->stop);
  close (line->overload);
}

static void
expect (int fd, const char *text)
{
  gsize size = strlen (text);
  g_autofree char *got = g_malloc0 (size + 1);

  g_assert_cmpint (recv (fd, got, size, MSG_WAITALL), ==, size);
  g_assert_cmpstr (got, ==, text);
}

static void
expect_end (int fd)
{
  char byte;

  g_assert_cmpint (recv (fd, &byte, 1, 0), ==, 0);
}

/* A client that has shut down its sending side still receives the response. */
static void
test_both_directions (void)
{
  Line line;

  line_start (&line);
  expect (line.client, "to the client ");
  g_assert_cmpint (write (line.client, "question", 8), ==, 8);
  shutdown (line.client, SHUT_WR);
  expect (line.server, "to the server question");
  expect_end (line.server);
  g_assert_cmpint (write (line.server, "answer", 6), ==, 6);
  close (line.server);
  expect (line.client, "answer");
  expect_end (line.client);
  close (line.client);
  line_end (&line);
  g_assert_true (line.is_whole);
}

/* When connections are waiting, an idle tunnel closes but one with a pending request does not. */
static void
test_evicts_idle_tunnel (void)
{
  const guint64 one = 1;
  Line idle, busy;

  line_start (&idle);
  line_start (&busy);
  expect (idle.client, "to the client ");
  expect (busy.client, "to the client ");
  g_assert_cmpint (write (busy.client, "question", 8), ==, 8);
  expect (busy.server, "to the server question");
  g_assert_cmpint (write (idle.overload, &one, sizeof one), ==, sizeof one);
  g_assert_cmpint (write (busy.overload, &one, sizeof one), ==, sizeof one);
  expect_end (idle.client);
  g_assert_cmpint (write (busy.server, "answer", 6), ==, 6);
  expect (busy.client, "answer");
  close (busy.server);
  expect_end (busy.client);
  close (busy.client);
  close (idle.client);
  close (idle.server);
  line_end (&idle);
  line_end (&busy);
}

static gpointer
write_much (gpointer data)
{
  g_autofree char *block = g_malloc0 (1 << 20);
  int fd = GPOINTER_TO_INT (data);

  for (guint i = 0; i < 64; i++)
    for (gssize sent = 0, n; sent < 1 << 20; sent += n)
      {
        n = send (fd, block, (gsize)((1 << 20) - sent), MSG_NOSIGNAL);
        g_assert_cmpint (n, >, 0);
      }
  close (fd);
  return NULL;
}

static void
test_large_transfer (void)
{
  g_autofree char *block = g_malloc (1 << 20);
  gsize total = 0;
  gssize n;
  Line line;

  line_start (&line);
  expect (line.client, "to the client ");
  GThread *writer = g_thread_new ("writer", write_much, GINT_TO_POINTER (line.server));
  while ((n = read (line.client, block, 1 << 20)) > 0)
    total += (gsize)n;
  g_assert_cmpint (n, ==, 0);
  g_assert_cmpuint (total, ==, 64 << 20);
  close (line.client);
  g_thread_join (writer);
  line_end (&line);
}

static void
test_stops (void)
{
  const guint64 one = 1;
  Line line;

  line_start (&line);
  expect (line.client, "to the client ");
  g_assert_cmpint (write (line.stop, &one, sizeof one), ==, sizeof one);
  expect_end (line.client);
  close (line.client);
  close (line.server);
  line_end (&line);
  g_assert_false (line.is_whole);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/forwarder/a-rate-is-shared", test_a_rate_is_shared);
  g_test_add_func ("/forwarder/a-volume-ends", test_a_volume_ends);
  g_test_add_func ("/forwarder/no-limit", test_no_limit);
  g_test_add_func ("/forwarder/both-directions", test_both_directions);
  g_test_add_func ("/forwarder/evicts-idle-tunnel", test_evicts_idle_tunnel);
  g_test_add_func ("/forwarder/large-transfer", test_large_transfer);
  g_test_add_func ("/forwarder/stops", test_stops);
  return g_test_run ();
}
