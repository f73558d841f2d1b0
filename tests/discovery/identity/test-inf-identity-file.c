#include "common/inf-error.h"
#include "discovery/identity/inf-identity-file.h"

#include <glib/gstdio.h>
#include <string.h>

#define PASSPHRASE "correct horse battery"

typedef struct
{
  char *dir;
  char *path;
  InfKeypair *keypair;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  inf_sealed_identity_set_test_cost (1, 8192);
  fixture->dir = g_dir_make_tmp ("infinity-test-XXXXXX", NULL);
  fixture->path = g_build_filename (fixture->dir, "identity", NULL);
  fixture->keypair = inf_keypair_generate ();
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_unlink (fixture->path);
  g_assert_cmpint (g_rmdir (fixture->dir), ==, 0);
  inf_keypair_unref (fixture->keypair);
  g_free (fixture->path);
  g_free (fixture->dir);
}

static InfIdentityFile *
save_and_load (Fixture *fixture, InfIdentityFile *made)
{
  g_autoptr (InfIdentityFile) saved = made;
  g_autoptr (GError) error = NULL;
  GStatBuf info;

  g_assert_true (inf_identity_file_save (saved, fixture->path, &error));
  g_assert_no_error (error);
  g_assert_cmpint (g_stat (fixture->path, &info), ==, 0);
  g_assert_cmpuint (info.st_mode & 0777, ==, 0600);
  InfIdentityFile *loaded = inf_identity_file_load (fixture->path, &error);
  g_assert_no_error (error);
  g_assert_cmpmem (&loaded->public_key, sizeof loaded->public_key,
                   inf_keypair_get_public_key (fixture->keypair), sizeof loaded->public_key);
  return loaded;
}

static void
test_plain_key_round_trip (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfIdentityFile) file
      = save_and_load (fixture, inf_identity_file_new_plain (fixture->keypair, "oak"));

  g_assert_cmpstr (file->name, ==, "oak");
  g_assert_nonnull (file->keypair);
  g_assert_null (file->sealed);
}

static void
test_a_file_without_a_name_is_read (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfIdentityFile) file
      = save_and_load (fixture, inf_identity_file_new_plain (fixture->keypair, ""));

  g_assert_cmpstr (file->name, ==, "");
}

static void
test_a_damaged_seed_is_not_another_identity (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfIdentityFile) file = inf_identity_file_new_plain (fixture->keypair, "");
  g_autoptr (GBytes) bytes = inf_identity_file_encode (file);
  gsize size_bytes = g_bytes_get_size (bytes);

  for (gsize i = 0; i < size_bytes; i++)
    {
      guint8 *copy = g_memdup2 (g_bytes_get_data (bytes, NULL), size_bytes);
      copy[i] ^= 1;
      g_autoptr (GBytes) damaged = g_bytes_new_take (copy, size_bytes);
      g_assert_null (inf_identity_file_parse (damaged, NULL));
    }
}

static void
test_sealed_key_round_trip (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfSealedIdentity) sealed
      = inf_sealed_identity_new (fixture->keypair, "oak", NULL, PASSPHRASE, &error);
  g_assert_no_error (error);
  g_autoptr (InfIdentityFile) file = save_and_load (fixture, inf_identity_file_new_sealed (sealed));

  g_assert_cmpstr (file->name, ==, "oak");
  g_assert_null (file->keypair);
  g_assert_nonnull (file->sealed);
}

static void
test_the_seed_is_not_in_a_sealed_file (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfSealedIdentity) sealed
      = inf_sealed_identity_new (fixture->keypair, "oak", NULL, PASSPHRASE, NULL);
  g_autoptr (InfIdentityFile) file = inf_identity_file_new_sealed (sealed);
  g_autoptr (GBytes) bytes = inf_identity_file_encode (file);

  g_assert_null (memmem (g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes),
                         inf_keypair_get_seed (fixture->keypair), INF_SEED_SIZE_BYTES));
}

static void
test_a_file_that_others_can_read_is_refused (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfIdentityFile) file
      = save_and_load (fixture, inf_identity_file_new_plain (fixture->keypair, ""));
  g_autoptr (GError) error = NULL;

  g_assert_cmpint (g_chmod (fixture->path, 0644), ==, 0);
  g_assert_null (inf_identity_file_load (fixture->path, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
}

static void
test_missing_and_malformed_differ (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_identity_file_load (fixture->path, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  g_clear_error (&error);
  g_assert_true (
      g_file_set_contents_full (fixture->path, "junk", 4, G_FILE_SET_CONTENTS_NONE, 0600, NULL));
  g_assert_null (inf_identity_file_load (fixture->path, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_assert_nonnull (strstr (error->message, fixture->path));
}

static void
test_invalid_name_is_rejected (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfIdentityFile) file = inf_identity_file_new_plain (fixture->keypair, "\033[2J");
  g_autoptr (GBytes) bytes = inf_identity_file_encode (file);
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_identity_file_parse (bytes, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add ("/identity-file/" path, Fixture, NULL, set_up, func, tear_down)
  ADD ("plain-key-round-trip", test_plain_key_round_trip);
  ADD ("a-file-without-a-name-is-read", test_a_file_without_a_name_is_read);
  ADD ("damaged-seed", test_a_damaged_seed_is_not_another_identity);
  ADD ("sealed-key-round-trip", test_sealed_key_round_trip);
  ADD ("the-seed-is-not-in-a-sealed-file", test_the_seed_is_not_in_a_sealed_file);
  ADD ("a-file-that-others-can-read-is-refused", test_a_file_that_others_can_read_is_refused);
  ADD ("missing-and-malformed-differ", test_missing_and_malformed_differ);
  ADD ("invalid-name-is-rejected", test_invalid_name_is_rejected);
  return g_test_run ();
}
