#include "daemon/api/views/inf-views.h"

#define LINK_LOCAL "[fe80::2%1]:7848"

static void
assert_shown (const char *const *addresses, const char *expected)
{
  g_autoptr (InfPeerInfo) info = inf_peer_info_new ();
  const char *shown = NULL;

  inf_set_strv (&info->addresses, g_strdupv ((char **)addresses));
  g_autoptr (GVariant) view = g_variant_take_ref (inf_view_describe_peer (NULL, info));
  g_variant_lookup (view, "address", "&s", &shown);
  g_assert_cmpstr (shown, ==, expected);
}

static void
test_prefers_routable_address (void)
{
  assert_shown ((const char *[]){ LINK_LOCAL, "192.0.2.1:7848", "192.0.2.2:7848", NULL },
                "192.0.2.1:7848");
}

static void
test_falls_back_to_link_local_address (void)
{
  assert_shown ((const char *[]){ LINK_LOCAL, NULL }, LINK_LOCAL);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/peers-view/prefers-routable-address", test_prefers_routable_address);
  g_test_add_func ("/peers-view/falls-back-to-link-local-address",
                   test_falls_back_to_link_local_address);
  return g_test_run ();
}
