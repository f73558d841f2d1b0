#include "common/inf-error.h"
#include "daemon/node/inf-settings-file.h"
#include "libinfinity/views/inf-standby-view.h"

#include <glib/gstdio.h>
#include <string.h>
#include <unistd.h>

typedef struct
{
  char *dir;
  char *path;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = g_dir_make_tmp ("infinity-settings-XXXXXX", NULL);
  fixture->path = g_build_filename (fixture->dir, "settings.ini", NULL);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_unlink (fixture->path);
  g_rmdir (fixture->dir);
  g_free (fixture->path);
  g_free (fixture->dir);
}

static void
test_no_file_gives_the_defaults (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  InfSettings settings;

  g_assert_true (inf_settings_load (&settings, fixture->dir, &error));
  g_assert_no_error (error);
  g_assert_cmpuint (settings.port, ==, 7848);
  g_assert_true (settings.hosting);
  g_assert_true (settings.rules.mains_only && settings.inhibits_suspend);
  g_assert_true (settings.stands_by);
  g_assert_cmpstr (settings.standby, ==, INF_STANDBY_AUTO);
  g_assert_cmpuint (settings.slots, ==, 0);
  g_assert_cmpuint (settings.price_ucredits, ==, 1000000);
  g_assert_cmpstr (settings.offers, ==, "");
}

static void
test_save_and_load (Fixture *fixture, gconstpointer data)
{
  InfSettings saved = {
    .port = 4000,
    .slots = 3,
    .memory_bytes = G_GUINT64_CONSTANT (1) << 40,
    .price_ucredits = 7,
    .max_lease_s = 86400,
    .offers = "lammps, gmx;mpi",
  };
  g_autoptr (GError) error = NULL;
  InfSettings loaded;

  g_assert_true (inf_settings_save (&saved, fixture->dir, &error));
  g_assert_true (inf_settings_load (&loaded, fixture->dir, &error));
  g_assert_no_error (error);
  g_assert_cmpuint (loaded.port, ==, saved.port);
  g_assert_cmpint (loaded.hosting, ==, saved.hosting);
  g_assert_false (loaded.rules.mains_only || loaded.inhibits_suspend);
  g_assert_cmpuint (loaded.slots, ==, saved.slots);
  g_assert_cmpuint (loaded.memory_bytes, ==, saved.memory_bytes);
  g_assert_cmpuint (loaded.price_ucredits, ==, saved.price_ucredits);
  g_assert_cmpuint (loaded.max_lease_s, ==, saved.max_lease_s);
  g_assert_cmpstr (loaded.offers, ==, saved.offers);
}

static void
test_reads_a_file_from_windows (Fixture *fixture, gconstpointer data)
{
  static const char *const encodings[] = { "UTF-8", "UTF-16LE", "UTF-16BE" };

  for (guint i = 0; i < G_N_ELEMENTS (encodings); i++)
    {
      gsize size_bytes;
      g_autofree char *text = g_convert ("\ufeff[host]\r\nslots=3\r\n", -1, encodings[i], "UTF-8",
                                         NULL, &size_bytes, NULL);
      InfSettings settings;

      g_assert_true (g_file_set_contents (fixture->path, text, (gssize)size_bytes, NULL));
      g_assert_true (inf_settings_load (&settings, fixture->dir, NULL));
      g_assert_cmpuint (settings.slots, ==, 3);
    }
}

static void
test_error_names_the_invalid_key (Fixture *fixture, gconstpointer data)
{
  static const struct
  {
    const char *content, *named;
  } cases[] = {
    { "[node]\nport=65536\n", "port" },
    { "[node]\nport=ssh\n", "port" },
    { "[host]\nslots=-1\n", "slots" },
    { "[host]\nslots=1025\n", "slots" },
    { "[host]\nprice-ucredits=1000000000001\n", "price-ucredits" },
    { "[host]\nmemory-bytes=9223372036854775808\n", "memory-bytes" },
    { "[host]\nmax-seconds=1e9\n", "max-seconds" },
    { "[host]\nhosting=perhaps\n", "hosting" },
    { "[node]\nsupernode=perhaps\n", "supernode" },
    { "[rules]\nhours=monday;\n", "hours" },
    { "[rules]\npause-stops=stop\n", "pause-stops" },
    { "[host]\nallowed=oak;\n", "allowed" },
    { "[internet]\ninside=*\n", "inside" },
    { "[web]\naddress=oak\n", "address must be an IP address" },
    { "[host]\nsubmiters=listed\n", "[host] submiters" },
    { "[hots]\nsubmitters=listed\n", "[hots] submitters" },
    { "[join]\nnmae=a\n", "[join] nmae" },
    { "no key file\n", "settings.ini" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GError) error = NULL;
      InfSettings settings = { .slots = 99 };

      g_assert_true (g_file_set_contents (fixture->path, cases[i].content, -1, NULL));
      g_assert_false (inf_settings_load (&settings, fixture->dir, &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
      g_assert_nonnull (strstr (error->message, cases[i].named));
      g_assert_cmpuint (settings.slots, ==, 99);
    }
}

/* The lost keys would otherwise get their defaults, which admit every submitter. */
static void
test_a_truncated_file_turns_hosting_off (Fixture *fixture, gconstpointer data)
{
  const InfSettings saved = { .hosting = TRUE, .submitters = INF_ADMIT_LISTED };

  for (off_t size_bytes = 0; size_bytes < 600; size_bytes += 37)
    {
      InfSettings loaded;
      const char *name;

      g_assert_true (inf_settings_save (&saved, fixture->dir, NULL));
      g_assert_no_errno (truncate (fixture->path, size_bytes));
      g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "*truncated*");
      g_assert_true (inf_settings_load (&loaded, fixture->dir, NULL));
      g_test_assert_expected_messages ();
      g_assert_false (loaded.hosting);

      g_autoptr (GDir) dir = g_dir_open (fixture->dir, 0, NULL);
      while ((name = g_dir_read_name (dir)))
        {
          g_autofree char *path = g_build_filename (fixture->dir, name, NULL);
          g_unlink (path);
        }
    }
}

static void
test_offers_that_are_too_long_are_refused (Fixture *fixture, gconstpointer data)
{
  g_autofree char *name = g_strnfill (INF_SETTINGS_MAX_OFFERS_BYTES + 1, 'a');
  g_autofree char *content = g_strdup_printf ("[host]\noffers=%s\n", name);
  g_autoptr (GError) error = NULL;
  InfSettings settings;

  g_assert_true (g_file_set_contents (fixture->path, content, -1, NULL));
  g_assert_false (inf_settings_load (&settings, fixture->dir, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

/* The packages copy defaults.ini, which has this group, to settings.ini. */
static void
test_join_group_is_accepted (Fixture *fixture, gconstpointer data)
{
  InfSettings settings;

  g_assert_true (g_file_set_contents (
      fixture->path, "[join]\ninvite=/a\nname=a\n[rules]\nbusy-percent=5 \n", -1, NULL));
  g_assert_true (inf_settings_load (&settings, fixture->dir, NULL));
  g_assert_cmpuint (settings.rules.busy_percent, ==, 5);
}

static void
test_keys_with_their_own_syntax (Fixture *fixture, gconstpointer data)
{
  g_autofree char *text = NULL;
  InfSettings settings;

  g_assert_true (g_file_set_contents (fixture->path,
                                      "[host]\ngrace-seconds=1\nupload-rate=5\n[rules]\nhours=1:"
                                      "540-1080;7:0-60\npause-stops=true\n",
                                      -1, NULL));
  g_assert_true (inf_settings_load (&settings, fixture->dir, NULL));
  g_assert_cmpuint (settings.grace_s, ==, 5);
  g_assert_cmpuint (settings.when_paused, ==, INF_PAUSE_STOP);
  g_assert_true (inf_settings_save (&settings, fixture->dir, NULL));
  g_assert_true (g_file_get_contents (fixture->path, &text, NULL, NULL));
  g_assert_nonnull (strstr (text, "\nhours=1:540-1080;7:0-60;\n"));
  g_assert_nonnull (strstr (text, "\npause-stops=true\n"));
  g_assert_nonnull (strstr (text, "\nports=443\n"));
}

static void
test_limits_are_checked (Fixture *fixture, gconstpointer data)
{
  const InfSettings good = { .slots = 1024, .grace_s = 30 };
  const InfSettings bad[] = {
    { .grace_s = 4 },
    { .grace_s = 91 },
    { .slots = 1025, .grace_s = 30 },
    { .price_ucredits = G_MAXUINT64, .grace_s = 30 },
    { .memory_bytes = G_MAXUINT64, .grace_s = 30 },
    { .max_lease_s = G_MAXUINT, .grace_s = 30 },
    { .upload_bytes_s = 1023, .grace_s = 30 },
    { .rules.hours = { { { 0, 0, 1 } }, 1 }, .grace_s = 30 },
    { .rules.hours = { { { 8, 0, 1 } }, 1 }, .grace_s = 30 },
    { .rules.hours = { { { 1, 5, 5 } }, 1 }, .grace_s = 30 },
    { .rules.hours = { { { 1, 6, 5 } }, 1 }, .grace_s = 30 },
    { .rules.hours = { { { 1, 0, 1441 } }, 1 }, .grace_s = 30 },
    { .rules.idle_minutes = 1441, .grace_s = 30 },
    { .rules.busy_percent = 101, .grace_s = 30 },
  };

  g_assert_true (inf_record_validate (&inf_settings_type, &good, NULL));
  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    {
      g_autoptr (GError) error = NULL;
      g_assert_false (inf_record_validate (&inf_settings_type, &bad[i], &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
    }
}

static void
test_missing_directory_is_an_error (Fixture *fixture, gconstpointer data)
{
  g_autofree char *gone = g_build_filename (fixture->dir, "gone", NULL);
  g_autoptr (GError) error = NULL;
  const InfSettings settings = { 0 };

  g_assert_false (inf_settings_save (&settings, gone, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_FAILED);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add ("/settings/" path, Fixture, NULL, set_up, func, tear_down)
  ADD ("no-file-gives-the-defaults", test_no_file_gives_the_defaults);
  ADD ("save-and-load", test_save_and_load);
  ADD ("reads-a-file-from-windows", test_reads_a_file_from_windows);
  ADD ("error-names-the-invalid-key", test_error_names_the_invalid_key);
  ADD ("truncated-file", test_a_truncated_file_turns_hosting_off);
  ADD ("offers-that-are-too-long-are-refused", test_offers_that_are_too_long_are_refused);
  ADD ("join-group-is-accepted", test_join_group_is_accepted);
  ADD ("keys-with-their-own-syntax", test_keys_with_their_own_syntax);
  ADD ("limits-are-checked", test_limits_are_checked);
  ADD ("missing-directory-is-an-error", test_missing_directory_is_an_error);
  return g_test_run ();
}
