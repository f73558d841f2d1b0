#include "grid/runtime/internet/inf-outside-address.h"

static InfAddress
address_of (const char *text)
{
  InfAddress address;

  if (!inf_address_from_text (text, 80, &address))
    g_error ("%s is no address", text);
  return address;
}

static void
expect_global (const char *const *texts, gboolean expected)
{
  for (; *texts; texts++)
    {
      InfAddress address = address_of (*texts);

      if (inf_outside_address_is_global (&address) != expected)
        g_error ("%s is %s", *texts, expected ? "refused" : "let through");
    }
}

/* These addresses are just outside the blocked ranges. */
static void
test_public_addresses (void)
{
  static const char *const texts[] = { "1.1.1.1",
                                       "9.255.255.255",
                                       "11.0.0.0",
                                       "100.63.255.255",
                                       "100.128.0.0",
                                       "126.255.255.255",
                                       "128.0.0.1",
                                       "169.253.255.255",
                                       "169.255.0.0",
                                       "172.15.255.255",
                                       "172.32.0.0",
                                       "192.0.1.1",
                                       "192.167.255.255",
                                       "192.169.0.0",
                                       "198.17.255.255",
                                       "198.20.0.0",
                                       "223.255.255.255",
                                       "[2606:4700::1]",
                                       "[2a00::1]",
                                       "[2001:200::1]",
                                       "[2003::1]",
                                       "[64:ff9b::8.8.8.8]",
                                       NULL };

  expect_global (texts, TRUE);
}

static void
test_private_addresses (void)
{
  static const char *const texts[] = { "0.0.0.0",         "0.1.2.3",
                                       "10.0.0.1",        "10.255.255.255",
                                       "100.64.0.1",      "100.127.255.255",
                                       "127.0.0.1",       "127.255.255.255",
                                       "168.63.129.16",   "169.254.169.254",
                                       "172.16.0.1",      "172.31.255.255",
                                       "192.0.0.1",       "192.0.2.1",
                                       "192.88.99.1",     "192.168.0.1",
                                       "192.168.255.255", "198.18.0.1",
                                       "198.19.255.255",  "198.51.100.1",
                                       "203.0.113.1",     "224.0.0.1",
                                       "239.255.255.255", "240.0.0.1",
                                       "255.255.255.255", "[::]",
                                       "[::1]",           "[fc00::1]",
                                       "[fd12:3456::1]",  "[ff02::1]",
                                       "[2001:db8::1]",   "[3fff::1]",
                                       "[100::1]",        "[fec0::1]",
                                       "[5f00::1]",       "[64:ff9b:1::1]",
                                       "[4000::1]",       NULL };

  expect_global (texts, FALSE);
}

/* An IPv6 address that embeds a private IPv4 address is not public. */
static void
test_ipv4_within_ipv6 (void)
{
  static const char *const texts[] = { "[::ffff:127.0.0.1]",
                                       "[::ffff:10.0.0.1]",
                                       "[::127.0.0.1]",
                                       "[64:ff9b::127.0.0.1]",
                                       "[64:ff9b::192.168.1.1]",
                                       "[2002:7f00:1::1]",
                                       "[2002:c0a8:101::1]",
                                       "[2001:0:4136:e378:8000:63bf:3fff:fdd2]",
                                       NULL };

  expect_global (texts, FALSE);
}

/* An IPv6-only machine could reach its own IPv4 network through NAT64. */
static void
test_nat64 (void)
{
  InfAddress address = address_of ("[64:ff9b::5.6.7.8]:80"), expected = address_of ("5.6.7.8:80");
  InfAddress found, other = address_of ("[2a00::5]");

  g_assert_true (inf_outside_address_find_translated (&address, &found));
  g_assert_true (inf_address_equal (&found, &expected));
  g_assert_false (inf_outside_address_find_translated (&other, &found));
  g_assert_false (inf_outside_address_find_translated (&expected, &found));
}

static void
expect_reason (const char *text, InfOutsideRoute route, const char *expected)
{
  const InfAddress members[] = { address_of ("5.6.7.8:7848"), address_of ("[2a00::5]:7848") };
  InfAddress address = address_of (text);

  g_assert_cmpstr (
      inf_outside_address_get_denial_reason (&address, &route, members, G_N_ELEMENTS (members)), ==,
      expected);
}

static void
test_route_checks (void)
{
  const InfOutsideRoute by_default = { 0, TRUE, TRUE, address_of ("5.6.7.1") };
  const char *own = "is on a local network of this machine";

  expect_reason ("1.1.1.1", by_default, NULL);
  /* A full-tunnel VPN's /1 routes and the IPv6 /3 route count as default routes. */
  expect_reason ("1.1.1.1", (InfOutsideRoute){ 1, TRUE, FALSE, { { 0 } } }, NULL);
  expect_reason ("[2a00::1]", (InfOutsideRoute){ 3, TRUE, FALSE, { { 0 } } }, NULL);
  /* A campus network can have public addresses. */
  expect_reason ("1.1.1.1", (InfOutsideRoute){ 16, TRUE, TRUE, address_of ("5.6.7.1") }, own);
  expect_reason ("1.1.1.1", (InfOutsideRoute){ 2, TRUE, FALSE, { { 0 } } }, own);
  expect_reason ("[2a00::1]", (InfOutsideRoute){ 32, TRUE, FALSE, { { 0 } } }, own);
  expect_reason ("1.1.1.1", (InfOutsideRoute){ 0, FALSE, FALSE, { { 0 } } },
                 "belongs to this machine or is unreachable");
  expect_reason ("5.6.7.1", by_default, "is this machine's router");
  expect_reason ("5.6.7.8", by_default, "belongs to a grid member");
  expect_reason ("[2a00::5]", by_default, "belongs to a grid member");
  expect_reason ("10.0.0.1", by_default, "is not public");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/outside-address/public-addresses", test_public_addresses);
  g_test_add_func ("/outside-address/private-addresses", test_private_addresses);
  g_test_add_func ("/outside-address/ipv4-within-ipv6", test_ipv4_within_ipv6);
  g_test_add_func ("/outside-address/nat64", test_nat64);
  g_test_add_func ("/outside-address/route-checks", test_route_checks);
  return g_test_run ();
}
