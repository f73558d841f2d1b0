#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-node-name.h"

static gboolean
looks_like_elm (const char *name)
{
  g_autofree char *folded = inf_name_fold (name);

  return g_str_equal (folded, "elm");
}

static void
test_look_alikes (void)
{
  const char *const same[] = { "ELM",      "eIm",       "e1m",       "\u0435lm", "\u0395LM",
                               "\uff45lm", "elm\u00a0", "elm\u3164", "el\ufe00m" };

  for (guint i = 0; i < G_N_ELEMENTS (same); i++)
    g_assert_true (looks_like_elm (same[i]));
  g_assert_false (looks_like_elm ("eim"));
  g_assert_false (looks_like_elm ("elm-2"));
}

static void
test_abbreviated_ids (void)
{
  g_autoptr (InfKeypair) keypair = inf_keypair_generate ();
  g_autoptr (InfMembership) membership
      = inf_membership_create_grid (keypair, NULL, "wood", "oak-1", NULL, g_get_real_time (), NULL);
  g_autofree char *full = inf_peer_id_to_text (inf_keypair_get_peer_id (keypair));
  InfPeerId id;

  for (gssize length = 0; full[length]; length++)
    {
      g_autofree char *prefix = g_ascii_strup (full, length);
      g_assert_cmpint (inf_node_name_resolve (membership, prefix, &id, NULL), ==, length >= 8);
    }
  g_assert_true (inf_peer_id_equal (&id, inf_keypair_get_peer_id (keypair)));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/node-name/look-alikes", test_look_alikes);
  g_test_add_func ("/node-name/abbreviated-ids", test_abbreviated_ids);
  return g_test_run ();
}
