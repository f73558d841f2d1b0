#include "discovery/gossip/message/inf-peer-info.h"

static InfPeerInfo *
peer_at (const char *addresses)
{
  InfPeerInfo *info = inf_peer_info_new ();

  g_strfreev (info->addresses);
  info->addresses = g_strsplit (addresses, " ", -1);
  return info;
}

static void
test_usable_address (void)
{
  static const struct
  {
    const char *peer;
    const char *own;
    gboolean is_usable;
  } cases[] = {
    { "", "192.0.2.1:7848", FALSE },
    { "", "127.0.0.1:7848", FALSE },
    { "127.0.0.1:7848", "192.0.2.1:7848", FALSE },
    { "127.0.0.1:7849", "127.0.0.1:7848", TRUE },
    { "127.0.0.1:7848 192.0.2.2:7848", "192.0.2.1:7848", TRUE },
    { "[2001:db8::2]:7848", "192.0.2.1:7848", TRUE },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfPeerInfo) peer = peer_at (cases[i].peer);
      g_autoptr (InfPeerInfo) own = peer_at (cases[i].own);

      g_assert_cmpint (inf_peer_info_has_usable_address (peer, own), ==, cases[i].is_usable);
      peer->is_self = TRUE;
      g_assert_true (inf_peer_info_has_usable_address (peer, peer));
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/peer-info/usable-address", test_usable_address);
  return g_test_run ();
}
