#include "tests/discovery/link/link-fixture.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#define NONCE "0123456789abcdef"

static Node *dialer, *listener;

static int
open_socket (Node *from, Node *to, InfSocketToken *ret_token, GError **error)
{
  g_autoptr (GAsyncResult) result = NULL;

  inf_links_open_socket_async (from->links, to->id, ret_token, on_result, &result);
  wait_until (result);
  return inf_links_open_socket_finish (from->links, result, error);
}

/* Returns whether the listener accepts a call with the token that @number stands for. */
static gboolean
call_with_token (Node *from, const char *method, guint number)
{
  g_autofree char *token = g_strdup_printf ("%*u", (int)sizeof (InfSocketToken), number);
  g_autoptr (GBytes) reply = call (from, listener, method, token, 0, NULL);

  return reply != NULL;
}

/* Connects to the listener, and presents a token unless @number is 0. */
static int
dial_from (const char *source, guint number)
{
  struct sockaddr_in own = { AF_INET, 0, { inet_addr (source) } };
  struct sockaddr_in remote
      = { AF_INET, htons (inf_links_get_port (listener->links)), { htonl (INADDR_LOOPBACK) } };
  int fd = socket (AF_INET, SOCK_STREAM, 0);

  g_assert_no_errno (bind (fd, &own, sizeof own));
  g_assert_no_errno (connect (fd, &remote, sizeof remote));
  if (number > 0)
    dprintf (fd, "INF-SOCK%*u" NONCE, (int)sizeof (InfSocketToken), number);
  return fd;
}

/* Waits until the listener closes @fd or greets it as a link. A direct socket would stay silent. */
static void
await_rejection (int fd)
{
  while (g_poll (&(GPollFD){ fd, G_IO_IN }, 1, 1) < 1)
    settle_main_context ();
  close (fd);
}

static void
expire (GPtrArray *tickets)
{
  for (guint i = 0; i < tickets->len; i++)
    g_source_set_ready_time (g_main_context_find_source_by_user_data (NULL, tickets->pdata[i]), 0);
  wait_until (tickets->len == 0);
}

static void
check_socket (Node *from, Node *to)
{
  InfSocketToken token;
  inf_autofd int near_fd = open_socket (from, to, &token, NULL);
  char byte;

  g_assert_cmpint (inf_links_claim_socket (to->links, to->id, &token), ==, -1);
  inf_autofd int far_fd = inf_links_claim_socket (to->links, from->id, &token);
  g_assert_no_errno (far_fd);
  g_assert_cmpint (inf_links_claim_socket (to->links, from->id, &token), ==, -1);
  g_assert_no_errno (write (near_fd, "x", 1));
  g_poll (&(GPollFD){ far_fd, G_IO_IN }, 1, -1);
  g_assert_true (read (far_fd, &byte, 1) == 1 && byte == 'x');
}

static void
test_both_directions (void)
{
  check_socket (dialer, listener);
  check_socket (listener, dialer);
}

static void
test_advertised_address_is_not_dialed (void)
{
  g_autoptr (GSocketListener) service = g_socket_listener_new ();
  guint16 port = g_socket_listener_add_any_inet_port (service, NULL, NULL);
  g_autoptr (InfEndpoint) false_listener = dialer->override = endpoint_of (listener, port);
  g_autoptr (InfEndpoint) false_dialer = listener->override = endpoint_of (dialer, port);

  /* A connection to the service would not reach the other node. */
  test_both_directions ();
  dialer->override = listener->override = NULL;
}

static void
reply_with_text (InfLinkCall *incoming, gpointer text)
{
  g_autoptr (GBytes) bytes = g_bytes_new (text, strlen (text));

  inf_link_call_return (incoming, bytes);
}

static void
check_lie (Node *victim, Node *liar, const char *method, const char *text)
{
  g_autoptr (GError) error = NULL;
  InfSocketToken token;

  g_hash_table_remove (liar->links->methods, method);
  inf_links_add_method (liar->links, method, INF_LINK_METHOD_MEMBERS, reply_with_text,
                        (gpointer)text, NULL);
  g_assert_cmpint (open_socket (victim, liar, &token, &error), ==, -1);
  g_assert_error (error, INF_ERROR, INF_ERROR_UNREACHABLE);
}

static void
test_false_confirmation (void)
{
  InfSocketToken token;

  check_lie (dialer, listener, "socket.confirm", "");
  check_lie (dialer, listener, "socket.confirm", NONCE);
  /* The liar gains nothing by requesting the connection itself. */
  g_assert_cmpint (open_socket (listener, dialer, &token, NULL), ==, -1);
  g_assert_cmpint (inf_links_claim_socket (dialer->links, listener->id, &token), ==, -1);
  check_lie (listener, dialer, "socket.dial", "");
  /* The listener has authenticated no address, so it never dials. */
  g_assert_false (call_with_token (dialer, "socket.dial", 1));
}

static void
test_token_has_one_use (void)
{
  g_autoptr (Node) other = node_new ();

  g_assert_true (call_with_token (dialer, "socket.expect", 1));
  g_assert_true (call_with_token (dialer, "socket.expect", 2));
  g_assert_false (call_with_token (other, "socket.expect", 1));
  await_rejection (dial_from ("127.0.0.2", 1));
  await_rejection (dial_from ("127.0.0.1", 3));
  int fd = dial_from ("127.0.0.1", 1);
  g_assert_false (call_with_token (other, "socket.confirm", 1));
  g_assert_true (call_with_token (dialer, "socket.confirm", 1));
  await_rejection (dial_from ("127.0.0.1", 1));

  expire (listener->links->tickets);
  await_rejection (fd);
  await_rejection (dial_from ("127.0.0.1", 2));
  g_assert_false (call_with_token (dialer, "socket.confirm", 2));
}

static void
test_tokens_are_bounded (void)
{
  g_autoptr (Node) other = node_new ();

  for (guint i = 1; call_with_token (dialer, "socket.expect", i); i++)
    g_assert_cmpuint (i, <, 1000);
  check_socket (other, listener);
}

static void
test_silent_callers_are_bounded (void)
{
  int fds[50];

  g_assert_true (call_with_token (dialer, "socket.expect", 1));
  for (guint i = 0; i < G_N_ELEMENTS (fds); i++)
    {
      fds[i] = dial_from ("127.0.0.1", 0);
      settle_main_context ();
      g_assert_cmpuint (listener->links->callers->len, <, 10);
    }
  for (guint i = 0; i < G_N_ELEMENTS (fds); i++)
    close (fds[i]);
  wait_until (listener->links->callers->len == 0);
  test_both_directions ();
}

static void
run_linked (gconstpointer test)
{
  dialer = node_new ();
  listener = node_new ();
  g_assert_null (call (dialer, listener, "unknown", "", 0, NULL));
  ((GTestFunc)test) ();
  node_free (dialer);
  node_free (listener);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_data_func ("/links/socket/both-directions", test_both_directions, run_linked);
  g_test_add_data_func ("/links/socket/false-address", test_advertised_address_is_not_dialed,
                        run_linked);
  g_test_add_data_func ("/links/socket/false-confirmation", test_false_confirmation, run_linked);
  g_test_add_data_func ("/links/socket/token-has-one-use", test_token_has_one_use, run_linked);
  g_test_add_data_func ("/links/socket/many-tokens", test_tokens_are_bounded, run_linked);
  g_test_add_data_func ("/links/socket/many-callers", test_silent_callers_are_bounded, run_linked);
  return g_test_run ();
}
