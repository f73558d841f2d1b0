#include "daemon/node/inf-settings-file.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "common/inf-text-file.h"
#include "common/record/inf-record-key-file.h"

#include <string.h>

/* The first and last line of a saved settings file. They distinguish a truncated file from a
 * short file that was written by hand. */
#define FIRST_LINE "# Saved by Infinity. If you edit this file, keep the last line."
#define LAST_LINE "# End of settings"

static char *
settings_path (const char *state_dir)
{
  return g_build_filename (state_dir, "settings.ini", NULL);
}

/* The system package reads these keys on first start. */
static gboolean
is_join_key (const char *group, const char *key)
{
  return g_str_equal (group, "join") && (g_str_equal (key, "invite") || g_str_equal (key, "name"));
}

/* Rejects unknown keys, because ignoring a mistyped rule would share the machine against the
 * owner's will. */
static gboolean
check_keys (GKeyFile *file, GError **error)
{
  g_auto (GStrv) groups = g_key_file_get_groups (file, NULL);

  for (char **group = groups; *group; group++)
    {
      g_auto (GStrv) keys = g_key_file_get_keys (file, *group, NULL, NULL);

      for (char **key = keys; *key; key++)
        if (!inf_record_find_key (&inf_settings_type, *group, *key) && !is_join_key (*group, *key))
          return inf_error_set (error, INF_ERROR_INVALID,
                                "settings.ini: unknown key [%s] %s; correct or remove it", *group,
                                *key);
    }
  return TRUE;
}

/* Returns whether the settings file is truncated or is not text. A typing error does not count
 * as damage, because the user can correct it. */
static gboolean
is_damaged (const char *text, gsize size)
{
  g_autoptr (GKeyFile) file = g_key_file_new ();
  gboolean is_utf8 = g_utf8_validate_len (text, size, NULL);

  if (strncmp (text, FIRST_LINE, MIN (size, strlen (FIRST_LINE))) == 0)
    return !is_utf8 || !strstr (text, LAST_LINE);
  return !is_utf8
         && (strlen (text) != size
             || !g_key_file_load_from_data (file, text, size, G_KEY_FILE_NONE, NULL));
}

/* Replaces a damaged settings file with the defaults. Hosting is turned off, because the owner's
 * limits were lost with the file. */
static gboolean
replace_if_damaged (const char *state_dir, GError **error)
{
  g_autofree char *path = settings_path (state_dir);
  gsize size;
  g_autofree char *text = inf_text_file_read_unchecked (path, &size, NULL);
  InfSettings settings;

  if (!text || !is_damaged (text, size))
    return TRUE;
  inf_record_init (&inf_settings_type, &settings);
  settings.hosting = FALSE;
  return inf_damaged_file_quarantine (path, "the settings are truncated or not text", error)
         && inf_settings_save (&settings, state_dir, error);
}

/**
 * inf_settings_load:
 * @settings: (out caller-allocates): the settings, with defaults for missing keys
 * @error: #INF_ERROR_INVALID, naming the invalid or unknown key
 */
gboolean
inf_settings_load (InfSettings *settings, const char *state_dir, GError **error)
{
  g_autofree char *path = settings_path (state_dir);
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autoptr (GError) local_error = NULL;
  InfSettings read;

  inf_record_init (&inf_settings_type, &read);
  if (!replace_if_damaged (state_dir, error))
    return FALSE;
  g_autofree char *text = inf_text_file_read_unchecked (path, NULL, &local_error);
  if (text)
    g_key_file_load_from_data (file, text, (gsize)-1, G_KEY_FILE_NONE, &local_error);
  if (local_error && !g_error_matches (local_error, G_FILE_ERROR, G_FILE_ERROR_NOENT))
    return inf_error_set (error, INF_ERROR_INVALID, "%s: %s", path, local_error->message);
  /* A damaged settings file was moved aside, but a full disk may have prevented writing a new
   * file. Keep hosting off in that case too. */
  if (local_error && inf_damaged_file_exists (state_dir, "settings.ini"))
    read.hosting = FALSE;
  g_clear_error (&local_error);
  if (!check_keys (file, error))
    return FALSE;
  if (!inf_record_read_key_file (&inf_settings_type, &read, file, NULL, &local_error))
    return inf_error_set (error, INF_ERROR_INVALID, "settings.ini: %s", local_error->message);
  *settings = read;
  return TRUE;
}

/**
 * inf_settings_save:
 * @error: #INF_ERROR_FAILED
 */
gboolean
inf_settings_save (const InfSettings *settings, const char *state_dir, GError **error)
{
  g_autofree char *path = settings_path (state_dir);
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autoptr (GError) local_error = NULL;

  inf_record_write_key_file (&inf_settings_type, settings, file, NULL);
  g_autofree char *keys = g_key_file_to_data (file, NULL, NULL);
  g_autofree char *text = g_strconcat (FIRST_LINE "\n\n", keys, "\n" LAST_LINE "\n", NULL);
  if (g_file_set_contents (path, text, -1, &local_error))
    return TRUE;
  return inf_error_set (error, INF_ERROR_FAILED, "%s: %s", path, local_error->message);
}
