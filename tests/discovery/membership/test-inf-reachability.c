#include "discovery/membership/inf-reachability.h"

static void
test_remoteness (void)
{
  static const struct
  {
    const char *own, *peer;
    InfRemoteness expected;
    gboolean is_behind_nat;
  } cases[] = {
    { "192.168.1.2:1", "192.168.1.3:1", INF_REMOTENESS_SAME_SITE },
    { "192.168.1.2:1", "[fe80::1%2]:1", INF_REMOTENESS_SAME_SITE },
    { "192.168.1.2:1", "127.0.0.1:1", INF_REMOTENESS_SAME_SITE, TRUE },
    { "192.168.1.2:1", NULL, INF_REMOTENESS_SAME_SITE },
    /* Two subnets of a campus. */
    { "198.51.100.2:1", "198.51.7.3:1", INF_REMOTENESS_SAME_SITE },
    { "[2001:db8:1:1::2]:1", "[2001:db8:1:2::2]:1", INF_REMOTENESS_SAME_SITE },
    /* A virtual machine and a VPN. */
    { "192.168.1.2:1", "192.168.1.3:1", INF_REMOTENESS_PRIVATE, TRUE },
    { "192.168.1.2:1", "100.100.0.1:1", INF_REMOTENESS_PRIVATE },
    { "192.168.1.2:1", "203.0.113.1:1", INF_REMOTENESS_INTERNET },
    { "203.0.113.1:1", "203.0.113.2:1", INF_REMOTENESS_INTERNET, TRUE },
    { "[2001:db8:1::2]:1", "[2001:db8:2::2]:1", INF_REMOTENESS_INTERNET },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      const char *own_addresses[] = { cases[i].own, "203.0.113.9:1", NULL };
      const char *peer_addresses[] = { cases[i].peer, NULL };
      const InfPeerInfo own
          = { .addresses = (char **)own_addresses, .observed_address = (char *)own_addresses[1] };
      const InfPeerInfo peer
          = { .addresses = (char **)peer_addresses, .is_behind_nat = cases[i].is_behind_nat };

      g_test_message ("case %u", i);
      g_assert_cmpint (inf_remoteness_of_peer (&peer, &own), ==, cases[i].expected);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/reachability/remoteness", test_remoteness);
  return g_test_run ();
}
