#include "discovery/gossip/socket/inf-tcp-prober.h"

#include <gio/gio.h>

/* These tests use the loopback interface, where connections complete immediately. */
typedef struct
{
  GSocketListener *listener;
  guint16 port;
  InfPeerId peer;
  guint n_told;
  InfSwimTcpProbe tcp_probe;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->listener = g_socket_listener_new ();
  g_socket_listener_set_backlog (fixture->listener, 0); /* allows one pending connection */
  fixture->port = g_socket_listener_add_any_inet_port (fixture->listener, NULL, NULL);
  fixture->peer.bytes[0] = 7;
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_clear_object (&fixture->listener);
}

static void
on_tcp_probed (const InfPeerId *peer, const InfAddress *address, InfSwimTcpProbe tcp_probe,
               gpointer data)
{
  Fixture *fixture = data;

  g_assert_true (inf_peer_id_equal (peer, &fixture->peer));
  g_assert_cmpuint (address->port, ==, fixture->port);
  fixture->tcp_probe = tcp_probe;
  fixture->n_told++;
}

static void
begin_tcp_probe (Fixture *fixture, InfTcpProber *prober)
{
  InfAddress address;

  g_assert_true (inf_address_from_text ("127.0.0.1", fixture->port, &address));
  inf_tcp_prober_start (prober, &fixture->peer, &address);
}

static InfSwimTcpProbe
wait_for_result (Fixture *fixture)
{
  while (fixture->n_told == 0)
    g_main_context_iteration (NULL, TRUE);
  g_assert_cmpuint (fixture->n_told, ==, 1);
  return fixture->tcp_probe;
}

static InfSwimTcpProbe
probe_port (Fixture *fixture)
{
  g_autoptr (InfTcpProber) prober = inf_tcp_prober_new (NULL, on_tcp_probed, fixture);

  begin_tcp_probe (fixture, prober);
  return wait_for_result (fixture);
}

/* Fills the accept queue, so that the kernel drops the next SYN as a lossy network would. */
static GSocket *
fill_queue (Fixture *fixture)
{
  g_autoptr (GInetAddress) loopback = g_inet_address_new_loopback (G_SOCKET_FAMILY_IPV4);
  g_autoptr (GSocketAddress) address = g_inet_socket_address_new (loopback, fixture->port);
  GSocket *client
      = g_socket_new (G_SOCKET_FAMILY_IPV4, G_SOCKET_TYPE_STREAM, G_SOCKET_PROTOCOL_TCP, NULL);

  g_assert_true (g_socket_connect (client, address, NULL, NULL));
  return client;
}

static void
make_room (Fixture *fixture)
{
  g_autoptr (GSocketConnection) accepted
      = g_socket_listener_accept (fixture->listener, NULL, NULL, NULL);

  g_assert_nonnull (accepted);
}

static void
test_open_port_connects (Fixture *fixture, gconstpointer data)
{
  g_assert_cmpint (probe_port (fixture), ==, INF_SWIM_TCP_PROBE_CONNECTED);
}

static void
test_closed_port_refuses (Fixture *fixture, gconstpointer data)
{
  g_socket_listener_close (fixture->listener);
  g_assert_cmpint (probe_port (fixture), ==, INF_SWIM_TCP_PROBE_REFUSED);
}

/* The prober must retry by itself. The kernel retransmits after a second, which is too late. */
static void
test_retries_after_lost_syn (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfTcpProber) prober = inf_tcp_prober_new (NULL, on_tcp_probed, fixture);
  g_autoptr (GSocket) client = fill_queue (fixture);

  begin_tcp_probe (fixture, prober);
  g_assert_cmpuint (fixture->n_told, ==, 0);
  make_room (fixture);
  g_assert_cmpint (wait_for_result (fixture), ==, INF_SWIM_TCP_PROBE_CONNECTED);
}

static void
test_silent_port_times_out (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GSocket) client = fill_queue (fixture);

  g_assert_cmpint (probe_port (fixture), ==, INF_SWIM_TCP_PROBE_NO_RESPONSE);
}

static void
test_no_callback_after_free (Fixture *fixture, gconstpointer data)
{
  InfTcpProber *prober = inf_tcp_prober_new (NULL, on_tcp_probed, fixture);

  begin_tcp_probe (fixture, prober);
  inf_tcp_prober_free (prober);
  while (g_main_context_iteration (NULL, FALSE))
    continue;
  g_assert_cmpuint (fixture->n_told, ==, 0);
}

static void
add (const char *path, void (*test) (Fixture *, gconstpointer))
{
  g_test_add (path, Fixture, NULL, set_up, test, tear_down);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  add ("/tcp-prober/open-port-connects", test_open_port_connects);
  add ("/tcp-prober/closed-port-refuses", test_closed_port_refuses);
  add ("/tcp-prober/retries-after-lost-syn", test_retries_after_lost_syn);
  add ("/tcp-prober/silent-port-times-out", test_silent_port_times_out);
  add ("/tcp-prober/no-callback-after-free", test_no_callback_after_free);
  return g_test_run ();
}
