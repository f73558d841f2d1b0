#include "tests/daemon/node-fixture.h"

#include "common/inf-error.h"
#include "daemon/node/inf-identity-export.h"

#include <glib/gstdio.h>
#include <sodium.h>
#include <string.h>

#define PASSPHRASE "correct horse battery"
#define OTHER "another passphrase"

#define NO_OPTIONS g_variant_new_array (G_VARIANT_TYPE ("{sv}"), NULL, 0)

static gboolean is_out_of_memory;

/* Replaces libsodium's function, so that tests can make it fail. */
int
crypto_pwhash (unsigned char *const key, unsigned long long key_bytes, const char *const text,
               unsigned long long text_bytes, const unsigned char *const salt,
               unsigned long long passes, size_t memory_bytes, int algorithm)
{
  return is_out_of_memory ? -1
                          : crypto_pwhash_argon2id (key, key_bytes, text, text_bytes, salt, passes,
                                                    memory_bytes, algorithm);
}

static GVariant *
option (const char *name)
{
  return g_variant_new_parsed ("{%s: <true>}", name);
}

static void
do_register (NodeFixture *fixture, const char *passphrase)
{
  node_fixture_must (fixture, "Identity1.Register", g_variant_new ("(ss)", "oak", passphrase));
}

static void
create_grid (NodeFixture *fixture)
{
  node_fixture_must (fixture, "Node1.CreateGrid",
                     g_variant_new ("(ss@a{sv})", "lab", "", NO_OPTIONS));
}

static GVariant *
unlock_with (const char *passphrase)
{
  return g_variant_new ("(s@a{sv})", passphrase, NO_OPTIONS);
}

static void
assert_state (NodeFixture *fixture, const char *identity, const char *node)
{
  node_fixture_assert_text (fixture, "Identity1.State", identity);
  node_fixture_assert_text (fixture, "Node1.State", node);
}

static void
assert_sealed (NodeFixture *fixture, gboolean sealed)
{
  g_autoptr (GVariant) value = node_fixture_get (fixture, "Identity1.Sealed");

  g_assert_cmpint (g_variant_get_boolean (value), ==, sealed);
}

static void
test_new_node_is_unregistered (NodeFixture *fixture, gconstpointer data)
{
  assert_state (fixture, "unregistered", "unregistered");
  node_fixture_assert_text (fixture, "Identity1.PeerId", "");
  node_fixture_must_fail (fixture, "Identity1.Unlock", unlock_with (PASSPHRASE),
                          INF_ERROR_NOT_FOUND);
  node_fixture_must_fail (fixture, "Identity1.Lock", g_variant_new ("(s)", ""),
                          INF_ERROR_NOT_FOUND);
}

/* Creating a grid needs no prior registration. */
static void
test_a_grid_makes_an_identity_without_a_passphrase (NodeFixture *fixture, gconstpointer data)
{
  create_grid (fixture);
  assert_state (fixture, "unlocked", "connected");
  assert_sealed (fixture, FALSE);
  node_fixture_restart (fixture);
  assert_state (fixture, "unlocked", "connected");
  node_fixture_assert_text (fixture, "Node1.GridName", "lab");
}

static void
test_register_encrypts_the_identity (NodeFixture *fixture, gconstpointer data)
{
  do_register (fixture, PASSPHRASE);
  assert_state (fixture, "unlocked", "no-grid");
  assert_sealed (fixture, TRUE);
  node_fixture_assert_text (fixture, "Identity1.Name", "oak");
  node_fixture_must_fail (fixture, "Identity1.Register", g_variant_new ("(ss)", "elm", PASSPHRASE),
                          INF_ERROR_EXISTS);
}

static void
test_register_rejects_invalid_arguments (NodeFixture *fixture, gconstpointer data)
{
  node_fixture_must_fail (fixture, "Identity1.Register", g_variant_new ("(ss)", "oak", "short"),
                          INF_ERROR_INVALID);
  node_fixture_must_fail (fixture, "Identity1.Register", g_variant_new ("(ss)", "oak", "äöüäöüä"),
                          INF_ERROR_INVALID);
  node_fixture_must_fail (fixture, "Identity1.Register", g_variant_new ("(ss)", "", PASSPHRASE),
                          INF_ERROR_INVALID);
  node_fixture_must_fail (fixture, "Identity1.Register", g_variant_new ("(ss)", "-rf", PASSPHRASE),
                          INF_ERROR_INVALID);
  assert_state (fixture, "unregistered", "unregistered");
}

static void
test_name_is_the_default_node_name (NodeFixture *fixture, gconstpointer data)
{
  do_register (fixture, PASSPHRASE);
  create_grid (fixture);
  node_fixture_assert_text (fixture, "Node1.Name", "oak");
}

static void
test_a_sealed_node_starts_locked (NodeFixture *fixture, gconstpointer data)
{
  g_autoptr (GVariant) before = NULL;

  do_register (fixture, PASSPHRASE);
  create_grid (fixture);
  before = node_fixture_get (fixture, "Identity1.PeerId");
  node_fixture_restart (fixture);
  assert_state (fixture, "locked", "locked");
  node_fixture_assert_text (fixture, "Identity1.PeerId", g_variant_get_string (before, NULL));
  node_fixture_assert_text (fixture, "Node1.GridName", "");
  node_fixture_must_fail (fixture, "Node1.CreateGrid",
                          g_variant_new ("(ss@a{sv})", "lab", "", NO_OPTIONS), INF_ERROR_DENIED);
  node_fixture_must_fail (fixture, "Node1.Connect", NULL, INF_ERROR_DENIED);
  node_fixture_must_fail (fixture, "Node1.ListPeers", NULL, INF_ERROR_DENIED);
  node_fixture_must_fail (fixture, "Identity1.Export",
                          g_variant_new ("(s@a{sv})", PASSPHRASE, NO_OPTIONS), INF_ERROR_DENIED);

  node_fixture_must (fixture, "Identity1.Unlock", unlock_with (PASSPHRASE));
  assert_state (fixture, "unlocked", "connected");
  node_fixture_assert_text (fixture, "Node1.GridName", "lab");
  node_fixture_must_fail (fixture, "Identity1.Unlock", unlock_with (PASSPHRASE), INF_ERROR_EXISTS);
}

static void
test_signing_out_locks (NodeFixture *fixture, gconstpointer data)
{
  do_register (fixture, PASSPHRASE);
  create_grid (fixture);
  node_fixture_must (fixture, "Identity1.Lock", g_variant_new ("(s)", ""));
  assert_state (fixture, "locked", "locked");
  node_fixture_must (fixture, "Identity1.Unlock", unlock_with (PASSPHRASE));
  assert_state (fixture, "unlocked", "connected");
}

static void
test_lock_needs_a_passphrase (NodeFixture *fixture, gconstpointer data)
{
  do_register (fixture, "");
  assert_sealed (fixture, FALSE);
  node_fixture_must_fail (fixture, "Identity1.Lock", g_variant_new ("(s)", ""), INF_ERROR_REFUSED);
  assert_state (fixture, "unlocked", "no-grid");
}

static void
assert_failures (NodeFixture *fixture, guint failures, gboolean must_wait)
{
  g_autoptr (GVariant) found = node_fixture_get (fixture, "Identity1.Failures");
  g_autoptr (GVariant) retry = node_fixture_get (fixture, "Identity1.RetryUnix");

  g_assert_cmpuint (g_variant_get_uint32 (found), ==, failures);
  g_assert_cmpint (g_variant_get_int64 (retry) > g_get_real_time (), ==, must_wait);
}

static void
test_wrong_passphrases_cause_a_lockout (NodeFixture *fixture, gconstpointer data)
{
  do_register (fixture, PASSPHRASE);
  node_fixture_must (fixture, "Identity1.Lock", g_variant_new ("(s)", ""));
  for (guint i = 0; i < 3; i++)
    {
      assert_failures (fixture, i, FALSE);
      node_fixture_must_fail (fixture, "Identity1.Unlock", unlock_with (OTHER), INF_ERROR_DENIED);
    }
  assert_failures (fixture, 3, TRUE);
  node_fixture_must_fail (fixture, "Identity1.Unlock", unlock_with (PASSPHRASE), INF_ERROR_REFUSED);
  node_fixture_restart (fixture);
  assert_failures (fixture, 3, TRUE);
  node_fixture_must_fail (fixture, "Identity1.Unlock", unlock_with (PASSPHRASE), INF_ERROR_REFUSED);
}

static void
test_correct_passphrase_resets_failures (NodeFixture *fixture, gconstpointer data)
{
  do_register (fixture, PASSPHRASE);
  node_fixture_must_fail (fixture, "Identity1.ChangePassphrase",
                          g_variant_new ("(ss)", OTHER, OTHER), INF_ERROR_DENIED);
  assert_failures (fixture, 1, FALSE);
  node_fixture_must (fixture, "Identity1.ChangePassphrase",
                     g_variant_new ("(ss)", PASSPHRASE, OTHER));
  assert_failures (fixture, 0, FALSE);
}

static void
test_unchecked_passphrase_keeps_failures (NodeFixture *fixture, gconstpointer data)
{
  do_register (fixture, PASSPHRASE);
  node_fixture_must (fixture, "Identity1.Lock", g_variant_new ("(s)", ""));
  node_fixture_must_fail (fixture, "Identity1.Unlock", unlock_with (OTHER), INF_ERROR_DENIED);
  is_out_of_memory = TRUE;
  node_fixture_must_fail (fixture, "Identity1.Unlock", unlock_with (OTHER), INF_ERROR_FAILED);
  is_out_of_memory = FALSE;
  assert_failures (fixture, 1, FALSE);
  node_fixture_restart (fixture);
  assert_failures (fixture, 1, FALSE);
}

static void
test_a_passphrase_changes (NodeFixture *fixture, gconstpointer data)
{
  do_register (fixture, PASSPHRASE);
  node_fixture_must_fail (fixture, "Identity1.ChangePassphrase",
                          g_variant_new ("(ss)", PASSPHRASE, "short"), INF_ERROR_INVALID);
  node_fixture_must (fixture, "Identity1.ChangePassphrase",
                     g_variant_new ("(ss)", PASSPHRASE, OTHER));
  node_fixture_must (fixture, "Identity1.Lock", g_variant_new ("(s)", ""));
  node_fixture_must_fail (fixture, "Identity1.Unlock", unlock_with (PASSPHRASE), INF_ERROR_DENIED);
  node_fixture_must (fixture, "Identity1.Unlock", unlock_with (OTHER));
}

static void
test_add_and_remove_a_passphrase (NodeFixture *fixture, gconstpointer data)
{
  create_grid (fixture);
  node_fixture_must (fixture, "Identity1.ChangePassphrase", g_variant_new ("(ss)", "", PASSPHRASE));
  assert_sealed (fixture, TRUE);
  node_fixture_restart (fixture);
  assert_state (fixture, "locked", "locked");
  node_fixture_must (fixture, "Identity1.Unlock", unlock_with (PASSPHRASE));
  node_fixture_must (fixture, "Identity1.ChangePassphrase", g_variant_new ("(ss)", PASSPHRASE, ""));
  node_fixture_restart (fixture);
  assert_state (fixture, "unlocked", "connected");
}

static GVariant *
export_from (NodeFixture *fixture, GVariant *options)
{
  g_autoptr (GVariant) reply = node_fixture_call (fixture, "Identity1.Export",
                                                  g_variant_new ("(s@a{sv})", PASSPHRASE, options));

  return g_variant_get_child_value (reply, 0);
}

static void
assert_moves_from (NodeFixture *fixture, const char *passphrase)
{
  NodeFixture other = { 0 };
  g_autoptr (GVariant) id = NULL, balance = NULL, file = NULL, moved_balance = NULL;

  do_register (fixture, passphrase);
  create_grid (fixture);
  id = node_fixture_get (fixture, "Identity1.PeerId");
  balance = node_fixture_get (fixture, "Credits1.Balance");
  g_assert_cmpint (g_variant_get_int64 (balance), >, 0);
  file = export_from (fixture, option ("move"));
  assert_state (fixture, "moved", "moved");

  node_fixture_set_up (&other, NULL);
  node_fixture_must_fail (&other, "Identity1.Import", g_variant_new ("(@ays)", file, OTHER),
                          INF_ERROR_DENIED);
  node_fixture_must (&other, "Identity1.Import", g_variant_new ("(@ays)", file, PASSPHRASE));
  assert_state (&other, "unlocked", "connected");
  node_fixture_assert_text (&other, "Identity1.PeerId", g_variant_get_string (id, NULL));
  node_fixture_assert_text (&other, "Node1.GridName", "lab");
  moved_balance = node_fixture_get (&other, "Credits1.Balance");
  g_assert_cmpvariant (balance, moved_balance);
  node_fixture_restart (&other);
  assert_state (&other, "locked", "locked");
  node_fixture_tear_down (&other, NULL);
}

static void
test_an_identity_moves_with_its_grid_and_account (NodeFixture *fixture, gconstpointer data)
{
  assert_moves_from (fixture, PASSPHRASE);
}

static void
test_an_identity_without_a_passphrase_moves_sealed (NodeFixture *fixture, gconstpointer data)
{
  assert_moves_from (fixture, "");
}

static void
test_moved_identity_is_locked_until_reclaimed (NodeFixture *fixture, gconstpointer data)
{
  g_autoptr (GVariant) file = NULL;

  do_register (fixture, PASSPHRASE);
  create_grid (fixture);
  file = export_from (fixture, option ("move"));
  node_fixture_restart (fixture);
  assert_state (fixture, "moved", "moved");
  node_fixture_must_fail (fixture, "Identity1.Unlock", unlock_with (PASSPHRASE), INF_ERROR_DENIED);
  node_fixture_must_fail (fixture, "Identity1.Import", g_variant_new ("(@ays)", file, PASSPHRASE),
                          INF_ERROR_EXISTS);
  node_fixture_must (fixture, "Identity1.Unlock",
                     g_variant_new ("(s@a{sv})", PASSPHRASE, option ("reclaim")));
  assert_state (fixture, "unlocked", "connected");
  node_fixture_restart (fixture);
  assert_state (fixture, "locked", "locked");
}

static void
test_refused_move_stays_connected (NodeFixture *fixture, gconstpointer data)
{
  create_grid (fixture);
  node_fixture_must_fail (fixture, "Identity1.Export",
                          g_variant_new ("(s@a{sv})", "short", option ("move")), INF_ERROR_INVALID);
  assert_state (fixture, "unlocked", "connected");
  node_fixture_must (fixture, "Identity1.ChangePassphrase", g_variant_new ("(ss)", "", PASSPHRASE));
  node_fixture_must_fail (fixture, "Identity1.Export",
                          g_variant_new ("(s@a{sv})", OTHER, option ("move")), INF_ERROR_DENIED);
  assert_state (fixture, "unlocked", "connected");
}

static void
test_backup_export_changes_nothing (NodeFixture *fixture, gconstpointer data)
{
  g_autoptr (GVariant) file = NULL;

  do_register (fixture, PASSPHRASE);
  create_grid (fixture);
  node_fixture_must_fail (fixture, "Identity1.Export",
                          g_variant_new ("(s@a{sv})", OTHER, NO_OPTIONS), INF_ERROR_DENIED);
  file = export_from (fixture, NO_OPTIONS);
  g_assert_cmpuint (g_variant_n_children (file), >, 1000);
  assert_state (fixture, "unlocked", "connected");
}

static void
test_an_import_backs_up_what_it_replaces (NodeFixture *fixture, gconstpointer data)
{
  g_autofree char *identity = g_build_filename (fixture->dir, "identity", NULL);

  do_register (fixture, PASSPHRASE);
  create_grid (fixture);
  g_autoptr (GVariant) file = export_from (fixture, NO_OPTIONS);
  g_autofree char *backup = g_strconcat (
      inf_ledger_get_path (inf_node_get_account (fixture->node)->ledger), ".before-import-1", NULL);
  g_assert_cmpint (g_unlink (identity), ==, 0);
  node_fixture_restart (fixture);
  node_fixture_must (fixture, "Identity1.Import", g_variant_new ("(@ays)", file, PASSPHRASE));
  assert_state (fixture, "unlocked", "connected");
  g_assert_true (g_file_test (backup, G_FILE_TEST_EXISTS));
}

static void
test_import_rejects_junk (NodeFixture *fixture, gconstpointer data)
{
  node_fixture_must_fail (fixture, "Identity1.Import",
                          g_variant_new ("(^ays)", "not an identity", PASSPHRASE),
                          INF_ERROR_INVALID);
  node_fixture_must_fail (fixture, "Identity1.Import", g_variant_new ("(^ays)", "", PASSPHRASE),
                          INF_ERROR_INVALID);
  assert_state (fixture, "unregistered", "unregistered");
}

static void
test_an_unknown_option_is_an_error (NodeFixture *fixture, gconstpointer data)
{
  do_register (fixture, PASSPHRASE);
  node_fixture_must_fail (fixture, "Identity1.Export",
                          g_variant_new ("(s@a{sv})", PASSPHRASE, option ("moved")),
                          INF_ERROR_INVALID);
  node_fixture_must_fail (
      fixture, "Identity1.Unlock",
      g_variant_new ("(s@a{sv})", PASSPHRASE, g_variant_new_parsed ("{'reclaim': <'yes'>}")),
      INF_ERROR_INVALID);
}

/* A disconnect can interrupt the DHT while a thread is still reading its database. If the next
 * DHT then cannot open it, the node logs a warning, which fails the test. */
static void
test_dht_survives_quick_reconnects (NodeFixture *fixture, gconstpointer data)
{
  node_fixture_must (fixture, "Node1.CreateGrid",
                     g_variant_new ("(ss@a{sv})", "wood", "oak", NO_OPTIONS));
  for (int i = 0; i < 30; i++)
    {
      node_fixture_must (fixture, "Node1.Disconnect", g_variant_new ("(s)", "stop"));
      node_fixture_must (fixture, "Node1.Connect", NULL);
    }
}

static void
test_dht_rejects_mistyped_options (NodeFixture *fixture, gconstpointer data)
{
  node_fixture_must (fixture, "Node1.CreateGrid",
                     g_variant_new ("(ss@a{sv})", "wood", "oak", NO_OPTIONS));
  node_fixture_must (fixture, "Dht1.Put",
                     g_variant_new_parsed ("('a', b'', {'if-version': <@t 0>})"));
  node_fixture_must_fail (fixture, "Dht1.Put",
                          g_variant_new_parsed ("('a', b'', {'if-version': <0>})"),
                          INF_ERROR_INVALID);
  node_fixture_must_fail (fixture, "Dht1.Put", g_variant_new_parsed ("('a', b'', {'ttl': <@u 1>})"),
                          INF_ERROR_INVALID);
  node_fixture_must_fail (fixture, "Dht1.Delete", g_variant_new_parsed ("('a', {'ttl-s': <@u 1>})"),
                          INF_ERROR_INVALID);
}

static void
test_import_refuses_a_newer_release (void)
{
  g_autofree char *high_version = g_strnfill (100, 'x');
  GVariant *exports[] = {
    g_variant_new_parsed ("[('state-version', b'999'), ('membership', b'new')]"),
    g_variant_new_parsed ("[('membership', b'new'), ('ledger-aaaaaaaaaaaaaaaa.db', %^ay)]",
                          high_version),
  };

  for (guint i = 0; i < G_N_ELEMENTS (exports); i++)
    {
      g_autoptr (GVariant) files = g_variant_ref_sink (exports[i]);
      g_autoptr (GError) error = NULL;

      /* Writing a file would fail with another error. */
      g_assert_false (inf_identity_export_unpack (files, "/dev/null", &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func)                                                                            \
  g_test_add ("/bus-identity/" path, NodeFixture, NULL, node_fixture_set_up, func,                 \
              node_fixture_tear_down)
  ADD ("new-node-is-unregistered", test_new_node_is_unregistered);
  ADD ("a-grid-makes-an-identity-without-a-passphrase",
       test_a_grid_makes_an_identity_without_a_passphrase);
  ADD ("register-encrypts-the-identity", test_register_encrypts_the_identity);
  ADD ("register-rejects-invalid-arguments", test_register_rejects_invalid_arguments);
  ADD ("name-is-the-default-node-name", test_name_is_the_default_node_name);
  ADD ("a-sealed-node-starts-locked", test_a_sealed_node_starts_locked);
  ADD ("signing-out-locks", test_signing_out_locks);
  ADD ("dht-survives-quick-reconnects", test_dht_survives_quick_reconnects);
  ADD ("dht-rejects-mistyped-options", test_dht_rejects_mistyped_options);
  ADD ("lock-needs-a-passphrase", test_lock_needs_a_passphrase);
  ADD ("wrong-passphrases-cause-a-lockout", test_wrong_passphrases_cause_a_lockout);
  ADD ("correct-passphrase-resets-failures", test_correct_passphrase_resets_failures);
  ADD ("unchecked-passphrase-keeps-failures", test_unchecked_passphrase_keeps_failures);
  ADD ("a-passphrase-changes", test_a_passphrase_changes);
  ADD ("add-and-remove-a-passphrase", test_add_and_remove_a_passphrase);
  ADD ("an-identity-moves-with-its-grid-and-account",
       test_an_identity_moves_with_its_grid_and_account);
  ADD ("an-identity-without-a-passphrase-moves-sealed",
       test_an_identity_without_a_passphrase_moves_sealed);
  ADD ("moved-identity-is-locked-until-reclaimed", test_moved_identity_is_locked_until_reclaimed);
  ADD ("refused-move-stays-connected", test_refused_move_stays_connected);
  ADD ("backup-export-changes-nothing", test_backup_export_changes_nothing);
  ADD ("an-import-backs-up-what-it-replaces", test_an_import_backs_up_what_it_replaces);
  ADD ("import-rejects-junk", test_import_rejects_junk);
  ADD ("an-unknown-option-is-an-error", test_an_unknown_option_is_an_error);
  g_test_add_func ("/identity-export/refuses-a-newer-release", test_import_refuses_a_newer_release);
  return g_test_run ();
}
