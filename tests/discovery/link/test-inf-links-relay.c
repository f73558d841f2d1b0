#include "common/inf-error.h"
#include "tests/discovery/link/link-fixture.h"

#include <glib-unix.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Two homes that cannot dial each other, and two relays to which both have links. */

typedef enum
{
  HONEST,
  KILLED,
  SWITCHED_OFF,
  CORRUPTS,
  REFLECTS,
  STALLS,
} Fault;

typedef struct
{
  Node *homes[2], *relays[2];
  InfEndpoint *hidden[2];
  InfTraffic *traffic;
  InfLinkCall *pending;
  Fault fault;
  int fds[2]; /* of the faulty relay's circuit */
} Grid;

static GArray *
list_relays (const InfPeerId *peer_id, gpointer data)
{
  Grid *grid = data;
  GArray *relays = g_array_new (FALSE, FALSE, sizeof *peer_id);

  for (guint i = 0; i < 2; i++)
    g_array_append_vals (relays, grid->relays[i]->id, 1);
  return relays;
}

static void
serve_echo (InfLinkCall *call, gpointer data)
{
  inf_link_call_return (call, inf_link_call_get_request (call));
}

static void
serve_later (InfLinkCall *call, gpointer grid)
{
  ((Grid *)grid)->pending = call;
}

static void
assert_echo (Node *from, Node *to)
{
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;

  inf_links_add_method (to->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  inf_links_call_async (from->links, to->id, "echo", NULL, 0, NULL, on_result, &result);
  wait_until (result);
  g_bytes_unref (inf_links_call_finish (from->links, result, &error));
  g_assert_no_error (error);
}

static void
set_up (Grid *grid, gconstpointer data)
{
  grid->traffic = inf_traffic_new (NULL);
  for (guint i = 0; i < 2; i++)
    {
      grid->homes[i] = node_new ();
      grid->relays[i] = node_new ();
      inf_links_set_relay_policy (grid->relays[i]->links, grid->traffic);
    }
  for (guint i = 0; i < 2; i++)
    {
      Node *home = grid->homes[i];

      /* Both homes have the same private address. */
      home->override = grid->hidden[i]
          = endpoint_of (grid->homes[!i], inf_links_get_port (home->links));
      assert_echo (home, grid->relays[0]);
      assert_echo (home, grid->relays[1]);
      inf_links_set_relays_func (home->links, list_relays, grid);
      inf_links_add_method (home->links, "later", INF_LINK_METHOD_MEMBERS, serve_later, grid, NULL);
    }
}

static void
tear_down (Grid *grid, gconstpointer data)
{
  while (g_source_remove_by_user_data (grid))
    ;
  for (guint i = 0; i < 2; i++)
    node_free (grid->homes[i]);
  for (guint i = 0; i < 2; i++)
    {
      node_free (grid->relays[i]);
      inf_endpoint_unref (grid->hidden[i]);
      if (grid->fds[i] > 0)
        close (grid->fds[i]);
    }
  inf_traffic_unref (grid->traffic);
}

/* @relay: (nullable): %NULL for a direct link */
static gboolean
uses_relay (Grid *grid, Node *relay)
{
  InfPeerId id;

  if (!inf_links_get_relay (grid->homes[0]->links, grid->homes[1]->id, &id))
    return !relay;
  return relay && inf_peer_id_equal (&id, relay->id);
}

static void
test_idle (Grid *grid, gconstpointer data)
{
  assert_echo (grid->homes[0], grid->homes[1]);
  while (grid->homes[0]->links->sessions->len + grid->homes[1]->links->sessions->len > 0)
    {
      for (guint i = 0; i < 2; i++)
        {
          inf_links_check_idle (grid->homes[i]->links);
          inf_links_check_idle (grid->relays[i]->links);
        }
      if (!g_main_context_iteration (NULL, FALSE))
        g_usleep (1000);
    }
  g_assert_cmpuint (grid->homes[0]->n_down + grid->homes[1]->n_down, ==, 0);
  g_assert_false (uses_relay (grid, NULL));
}

/* Sends a request that is larger than all buffers. finish_call() echoes it. */
static void
start_call (Grid *grid, GAsyncResult **ret_result)
{
  g_autoptr (GByteArray) numbers = g_byte_array_new ();

  for (guint32 i = 0; i < INF_LINK_CALL_MAX_BYTES / sizeof i; i++)
    g_byte_array_append (numbers, (const guint8 *)&i, sizeof i);
  g_autoptr (GBytes) request = g_bytes_new (numbers->data, numbers->len);
  inf_links_call_async (grid->homes[0]->links, grid->homes[1]->id, "later", request, 0, NULL,
                        on_result, ret_result);
  wait_until (grid->pending || *ret_result);
  g_assert_null (*ret_result);
  g_assert_true (g_bytes_equal (request, inf_link_call_get_request (grid->pending)));
}

static void
finish_call (Grid *grid, GAsyncResult **result)
{
  g_autoptr (GBytes) request = g_bytes_ref (inf_link_call_get_request (grid->pending));
  g_autoptr (GError) error = NULL;

  inf_link_call_return (g_steal_pointer (&grid->pending), request);
  wait_until (*result);
  g_autoptr (GBytes) reply = inf_links_call_finish (grid->homes[0]->links, *result, &error);
  g_assert_no_error (error);
  g_assert_true (g_bytes_equal (reply, request));
}

static gboolean
forward_badly (int fd, GIOCondition condition, gpointer data)
{
  Grid *grid = data;
  guint8 buffer[32768];
  gssize n = grid->fault == STALLS ? 0 : read (fd, buffer, sizeof buffer);

  if (n <= 0)
    return G_SOURCE_REMOVE;
  buffer[n - 1] ^= grid->fault == CORRUPTS;
  send (grid->fault == REFLECTS ? fd : grid->fds[fd == grid->fds[0]], buffer, n,
        MSG_NOSIGNAL | (grid->fault == HONEST ? 0 : MSG_DONTWAIT));
  return G_SOURCE_CONTINUE;
}

static void
serve_badly (InfLinkIncoming *incoming, gpointer data)
{
  g_autoptr (GError) error = g_error_new_literal (INF_ERROR, INF_ERROR_REFUSED, "busy");
  Grid *grid = data;
  int pairs[2][2];

  if (grid->fds[0] > 0)
    {
      inf_link_incoming_reject (incoming, error);
      return;
    }
  for (guint i = 0; i < 2; i++)
    {
      stream_pair (pairs[i]);
      grid->fds[i] = pairs[i][0];
      g_unix_fd_add (grid->fds[i], G_IO_IN, forward_badly, grid);
    }
  inf_links_open_direct_channel_async (grid->relays[0]->links, grid->homes[1]->id, "relayed", NULL,
                                       &(InfSplice){ pairs[1][1], pairs[1][1] }, 0, NULL, NULL,
                                       NULL);
  g_object_unref (inf_link_incoming_accept (incoming, &(InfSplice){ pairs[0][1], pairs[0][1] }));
}

static void
test_relay_fails (Grid *grid, gconstpointer data)
{
  const Fault fault = GPOINTER_TO_INT (data);
  InfLinks *relay = grid->relays[0]->links;
  g_autoptr (GAsyncResult) result = NULL;

  if (fault >= CORRUPTS)
    inf_links_add_service (relay, "relay", serve_badly, grid, NULL);
  inf_links_set_relay_policy (grid->relays[1]->links, NULL);
  start_call (grid, &result);
  g_assert_true (uses_relay (grid, grid->relays[0]));
  inf_links_set_relay_policy (grid->relays[1]->links, grid->traffic);
  grid->fault = fault;
  if (fault == KILLED)
    inf_links_stop (relay);
  else if (fault == SWITCHED_OFF)
    inf_links_set_relay_policy (relay, NULL);
  finish_call (grid, &result);
  g_assert_true (uses_relay (grid, grid->relays[1]));
  g_assert_cmpuint (inf_traffic_get_month_bytes (grid->traffic), >, 2 * INF_LINK_CALL_MAX_BYTES);
}

static gboolean
send_junk (gpointer grid)
{
  static const char junk[100];

  for (guint i = 0; i < 2; i++)
    send (((Grid *)grid)->fds[i], junk, sizeof junk, MSG_NOSIGNAL | MSG_DONTWAIT);
  return G_SOURCE_CONTINUE;
}

/* Both ends wait for the rest of a long packet, and receive only pings or junk. */
static void
test_false_length (Grid *grid, gconstpointer data)
{
  const guint32 length = GUINT32_TO_BE (128 * 1024);

  inf_links_add_service (grid->relays[0]->links, "relay", serve_badly, grid, NULL);
  assert_echo (grid->homes[0], grid->homes[1]);
  for (guint i = 0; i < 2; i++)
    g_assert_cmpint (write (grid->fds[i], &length, sizeof length), ==, sizeof length);
  if (data)
    g_timeout_add (200, send_junk, grid);
  assert_echo (grid->homes[0], grid->homes[1]);
  g_assert_true (uses_relay (grid, grid->relays[1]));
}

static void
test_direct_and_back (Grid *grid, gconstpointer data)
{
  const guint side = GPOINTER_TO_UINT (data);
  Node *dialer = grid->homes[side], *other = grid->homes[!side];
  g_autoptr (GAsyncResult) result = NULL;

  start_call (grid, &result);
  g_assert_false (uses_relay (grid, NULL));
  dialer->override = NULL;
  wait_until (uses_relay (grid, NULL));
  assert_echo (dialer, other);
  inf_links_stop_listening (other->links);
  inf_links_resume (dialer->links, inf_links_find_link (dialer->links, other->id, TRUE));
  wait_until (!uses_relay (grid, NULL));
  finish_call (grid, &result);
}

static void
test_peer_stops (Grid *grid, gconstpointer data)
{
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;

  start_call (grid, &result);
  inf_links_stop (grid->homes[1]->links);
  inf_link_call_return (grid->pending, NULL);
  wait_until (result);
  g_assert_null (inf_links_call_finish (grid->homes[0]->links, result, &error));
  g_assert_cmpstr (error->message, ==, "the peer closed the connection");
}

static void
test_no_relay_through_relay (Grid *grid, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  int fds[2];

  stream_pair (fds);
  g_assert_null (open_channel (grid->homes[0], grid->homes[1], "relayed", "", fds[0], &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);
  close (fds[1]);
}

static void
test_handshakes_per_relay (Grid *grid, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  int fds[64][2];
  guint n;

  for (n = 0; !error && n < G_N_ELEMENTS (fds); n++)
    {
      stream_pair (fds[n]);
      InfLinkChannel *channel
          = open_channel (grid->relays[0], grid->homes[1], "relayed", "", fds[n][0], &error);
      g_clear_object (&channel);
    }
  g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);
  assert_echo (grid->homes[0], grid->homes[1]);
  while (n > 0)
    close (fds[--n][1]);
}

static void
test_name_after_silent_address (Grid *grid, gconstpointer data)
{
  g_autoptr (GSocketListener) listener = g_socket_listener_new ();
  g_autofree char *silent = g_strdup_printf (
      "127.0.0.1:%u", g_socket_listener_add_any_inet_port (listener, NULL, NULL));
  g_autofree char *name
      = g_strdup_printf ("localhost:%u", inf_links_get_port (grid->homes[1]->links));
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (grid->homes[1]->id, (const char *[]){ silent, name, NULL });

  grid->homes[0]->override = endpoint;
  assert_echo (grid->homes[0], grid->homes[1]);
  wait_until (uses_relay (grid, NULL));
  grid->homes[0]->override = NULL;
}

/* One member opens as many circuits as it can, and the other only one. */
static void
test_limits (void)
{
  static const InfPeerId modest = { { 1 } }, greedy = { { 2 } }, target = { { 3 } };
  static char block[60000];
  g_autoptr (InfTraffic) traffic = inf_traffic_new (NULL);
  InfLinkCircuits *circuits = inf_link_circuits_new (NULL);
  int fds[64][2];
  guint n = 1;

  inf_traffic_set_limits (traffic,
                          &(InfTrafficLimits){ .up_bytes_s = 200000, .month_bytes = 200000 });
  inf_link_circuits_set_traffic (circuits, traffic);
  while (inf_link_circuits_open (circuits, &greedy, &target, fds[n], NULL))
    g_assert_cmpuint (++n, <, G_N_ELEMENTS (fds));
  g_assert_true (inf_link_circuits_open (circuits, &modest, &(InfPeerId){ { 4 } }, fds[0], NULL));
  for (guint i = 0; i < n; i++)
    g_assert_cmpint (write (fds[i][0], block, sizeof block), ==, sizeof block);
  gint64 start_us = g_get_monotonic_time ();
  wait_until (!inf_traffic_check_month (traffic, NULL));
  g_assert_cmpint (g_get_monotonic_time () - start_us, >, G_TIME_SPAN_SECOND / 4);
  g_assert_cmpint (read (fds[0][1], block, sizeof block), >, 40000);
  g_assert_cmpint (read (fds[0][1], block, sizeof block), ==, 0);
  g_assert_false (inf_link_circuits_open (circuits, &modest, &target, fds[n], NULL));
  for (guint i = 0; i < n; i++)
    inf_splice_close (&(InfSplice){ fds[i][0], fds[i][1] });
  inf_link_circuits_free (circuits);
}

static void
test_monthly_share (void)
{
  static const InfPeerId greedy = { { 1 } }, others[] = { { { 2 } }, { { 3 } }, { { 4 } } };
  static char block[1000];
  g_autoptr (InfTraffic) traffic = inf_traffic_new (NULL);
  InfLinkCircuits *circuits = inf_link_circuits_new (NULL);
  int fds[2];

  inf_traffic_set_limits (traffic, &(InfTrafficLimits){ .month_bytes = 4 * sizeof block });
  inf_link_circuits_set_traffic (circuits, traffic);
  g_assert_true (inf_link_circuits_open (circuits, &greedy, &others[0], fds, NULL));
  g_assert_cmpint (write (fds[0], block, sizeof block), ==, sizeof block);
  wait_until (read (fds[0], block, 1) == 0);
  inf_splice_close (&(InfSplice){ fds[0], fds[1] });
  g_assert_false (inf_link_circuits_open (circuits, &greedy, &others[1], fds, NULL));
  g_assert_false (inf_link_circuits_open (circuits, &others[1], &greedy, fds, NULL));
  g_assert_true (inf_link_circuits_open (circuits, &others[1], &others[2], fds, NULL));
  inf_splice_close (&(InfSplice){ fds[0], fds[1] });
  inf_link_circuits_free (circuits);
}

static void
test_address_during_dial (Grid *grid, gconstpointer data)
{
  InfLinks *links = grid->homes[0]->links;
  g_autoptr (InfEndpoint) right
      = endpoint_of (grid->homes[1], inf_links_get_port (grid->homes[1]->links));
  g_autoptr (GAsyncResult) result = NULL;

  inf_links_set_relays_func (links, NULL, NULL);
  inf_links_connect_async (links, grid->hidden[0], NULL, NULL, NULL);
  inf_links_connect_async (links, right, NULL, on_result, &result);
  wait_until (result);
  g_assert_true (inf_links_connect_finish (links, result, NULL));
}

static void
add_test (const char *name, void (*func) (Grid *, gconstpointer), int argument)
{
  g_autofree char *path = g_strconcat ("/links/relay/", name, NULL);

  g_test_add (path, Grid, GINT_TO_POINTER (argument), set_up, func, tear_down);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  add_test ("idle", test_idle, 0);
  g_test_add_func ("/links/relay/limits", test_limits);
  g_test_add_func ("/links/relay/monthly-share", test_monthly_share);
  add_test ("address-during-dial", test_address_during_dial, 0);
  add_test ("killed", test_relay_fails, KILLED);
  add_test ("switched-off", test_relay_fails, SWITCHED_OFF);
  add_test ("corrupts", test_relay_fails, CORRUPTS);
  add_test ("reflects", test_relay_fails, REFLECTS);
  if (g_test_slow ())
    {
      add_test ("stalls/silence", test_relay_fails, STALLS);
      add_test ("stalls/false-length", test_false_length, 0);
      add_test ("stalls/trickle", test_false_length, 1);
    }
  add_test ("direct-and-back", test_direct_and_back, 0);
  add_test ("reversed-and-back", test_direct_and_back, 1);
  add_test ("no-relay-through-relay", test_no_relay_through_relay, 0);
  add_test ("handshakes-per-relay", test_handshakes_per_relay, 0);
  add_test ("name-after-silent-address", test_name_after_silent_address, 0);
  add_test ("peer-stops", test_peer_stops, 0);
  return g_test_run ();
}
