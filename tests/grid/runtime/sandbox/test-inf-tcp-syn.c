#include "grid/runtime/sandbox/inf-tcp-syn.h"

#include <string.h>

/* A SYN as Linux sends it from 10.77.0.2:40000 to 10.77.1.3:5000, without the TCP options. */
static const guint8 syn_packet[]
    = { 0x45, 0x00, 0x00, 0x3c, 0x1c, 0x46, 0x40, 0x00, 0x40, 0x06, 0x00, 0x00, 10,   77,
        0,    2,    10,   77,   1,    3,    0x9c, 0x40, 0x13, 0x88, 0x01, 0x02, 0x03, 0x04,
        0x00, 0x00, 0x00, 0x00, 0xa0, 0x02, 0xff, 0xd7, 0x00, 0x00, 0x00, 0x00 };

static gboolean
is_accepted_with (gsize offset, guint8 value)
{
  guint8 packet[sizeof syn_packet];
  InfTcpSyn syn;

  memcpy (packet, syn_packet, sizeof packet);
  packet[offset] = value;
  return inf_tcp_syn_decode (&syn, 2, packet, sizeof packet);
}

static void
test_decodes_syn (void)
{
  InfTcpSyn syn;

  g_assert_true (inf_tcp_syn_decode (&syn, 2, syn_packet, sizeof syn_packet));
  g_assert_cmpuint (syn.peer_index, ==, 259);
  g_assert_cmpuint (syn.peer_port, ==, 5000);
  g_assert_cmpuint (syn.own_port, ==, 40000);
  g_assert_cmpuint (syn.sequence, ==, 0x01020304);
}

static void
test_rejects_other_packets (void)
{
  InfTcpSyn syn;

  for (gsize size = 0; size < sizeof syn_packet; size++)
    g_assert_false (inf_tcp_syn_decode (&syn, 2, syn_packet, size));
  g_assert_false (inf_tcp_syn_decode (&syn, 3, syn_packet, sizeof syn_packet));
  g_assert_false (is_accepted_with (0, 0x65));  /* IPv6 */
  g_assert_false (is_accepted_with (0, 0x44));  /* IP header too short */
  g_assert_false (is_accepted_with (0, 0x46));  /* no space left for the TCP header */
  g_assert_false (is_accepted_with (9, 17));    /* UDP */
  g_assert_false (is_accepted_with (17, 78));   /* another network */
  g_assert_false (is_accepted_with (33, 0x12)); /* SYN and ACK */
  g_assert_false (is_accepted_with (33, 0x10)); /* ACK */
}

static guint
sum_words (const guint8 *bytes, gsize size_bytes, guint sum)
{
  for (gsize i = 0; i < size_bytes; i += 2)
    sum += (guint)bytes[i] << 8 | bytes[i + 1];
  while (sum >> 16)
    sum = (sum & 0xffff) + (sum >> 16);
  return sum;
}

static void
test_refuses_as_a_closed_port_would (void)
{
  static const guint8 expected[]
      = { 10,   77,   1,    3,    10,   77,   0,    2,    /* from, to */
          0x13, 0x88, 0x9c, 0x40,                         /* ports */
          0x00, 0x00, 0x00, 0x00, 0x01, 0x02, 0x03, 0x05, /* sequence, acknowledgment */
          0x50, 0x14 };                                   /* RST, ACK */
  guint8 packet[INF_TCP_RESET_BYTES];
  InfTcpSyn syn;

  g_assert_true (inf_tcp_syn_decode (&syn, 2, syn_packet, sizeof syn_packet));
  inf_tcp_syn_refuse (&syn, 2, packet);
  g_assert_cmpmem (packet + 12, sizeof expected, expected, sizeof expected);
  g_assert_cmphex (sum_words (packet, 20, 0), ==, 0xffff);
  /* The checksum covers the TCP header, the addresses, the protocol and the length. */
  g_assert_cmphex (sum_words (packet + 12, 28, 6 + 20), ==, 0xffff);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/tcp-syn/decodes-syn", test_decodes_syn);
  g_test_add_func ("/tcp-syn/rejects-other-packets", test_rejects_other_packets);
  g_test_add_func ("/tcp-syn/refuses-as-a-closed-port-would", test_refuses_as_a_closed_port_would);
  return g_test_run ();
}
