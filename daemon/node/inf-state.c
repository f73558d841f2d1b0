#include "daemon/node/inf-state.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-state-file.h"
#include "discovery/files/inf-owner-files.h"
#include "discovery/identity/inf-secret-file.h"

#include <fnmatch.h>
#include <glib/gstdio.h>
#include <glob.h>
#include <string.h>

/* An upgrade first checks all versions and tries all migrations, so that a refusal changes nothing.
 * Converted files wait in NAME.upgrade-VERSION. Writing the version file commits them, and they are
 * renamed then, or at the next start after a crash. */

/* In 0.9.0, `submitters=ask` ran the jobs of unlisted submitters only with the owner's approval.
 * All other bytes stay as they are, so that loading the settings still detects a damaged file. */
static GBytes *
replace_ask_with_listed (GBytes *contents, GError **error)
{
  g_autoptr (GRegex) regex = g_regex_new ("^\\s*submitters\\s*=\\s*(ask)\\s*$",
                                          G_REGEX_MULTILINE | G_REGEX_RAW, 0, NULL);
  GString *text
      = g_string_new_len (g_bytes_get_data (contents, NULL), (gssize)g_bytes_get_size (contents));

  for (;;)
    {
      g_autoptr (GMatchInfo) match = NULL;
      int start, end;

      if (!g_regex_match_full (regex, text->str, (gssize)text->len, 0, 0, &match, NULL))
        return g_string_free_to_bytes (text);
      g_match_info_fetch_pos (match, 1, &start, &end);
      g_string_erase (text, start, end - start);
      g_string_insert (text, start, "listed");
    }
}

/* Oldest first. Each adds 1 to the version, which starts at 1. See CONTRIBUTING.md. */
const InfStateMigration inf_state_migrations[] = {
  { "settings.ini", replace_ask_with_listed },
  { "files", inf_owner_files_convert_list },
  { 0 },
};

/* These are not in the stores' headers, whose other users don't depend on SQLite. */
extern const InfDbSchema inf_chat_store_schema, inf_dht_store_schema, inf_history_schema,
    inf_job_store_schema, inf_ledger_schema, inf_owner_files_schema, inf_provenance_schema,
    inf_standby_store_schema;

static const struct
{
  const char *pattern;
  const InfDbSchema *schema;
} databases[] = {
  { "chat.db", &inf_chat_store_schema },       { "dht-*.db", &inf_dht_store_schema },
  { "history.db", &inf_history_schema },       { "jobs.db", &inf_job_store_schema },
  { "ledger-*.db", &inf_ledger_schema },       { "provenance.db", &inf_provenance_schema },
  { "standby.db", &inf_standby_store_schema }, { "standby/*/jobs.db", &inf_job_store_schema },
  { "files", &inf_owner_files_schema },
};

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (glob_t, globfree)

static glob_t
find_files (const char *state_dir, const char *pattern, const char *suffix)
{
  /* This escapes all of glob's special characters too. */
  g_autofree char *escaped = g_regex_escape_string (state_dir, -1);
  g_autofree char *full = g_strconcat (escaped, "/", pattern, suffix, NULL);
  glob_t found = { 0 };

  glob (full, 0, NULL, &found);
  return found;
}

static int
get_version (const InfStateMigration *migrations)
{
  int version = 1;

  while (migrations[version - 1].pattern)
    version++;
  return version;
}

/* Returns: (transfer full): the contents of the version file after all @migrations */
GBytes *
inf_state_encode_version (const InfStateMigration *migrations)
{
  char *text = g_strdup_printf ("%d\n", get_version (migrations));

  return g_bytes_new_take (text, strlen (text));
}

/* Returns: the version in @file, 1 if that is NULL, or 0 if it is invalid or too new */
static int
decode_version (const char *name, GBytes *file, const InfStateMigration *migrations, GError **error)
{
  g_autofree char *text
      = file ? g_strndup (g_bytes_get_data (file, NULL), g_bytes_get_size (file)) : g_strdup ("1");
  gint64 version = 0;

  if (!text || !g_ascii_string_to_signed (g_strchomp (text), 10, 1, G_MAXINT, &version, NULL))
    inf_error_set (error, INF_ERROR_UNSUPPORTED,
                   "invalid " INF_STATE_VERSION_FILE " in '%s'; if this release was the last to "
                   "use it, write %d to that file",
                   name, get_version (migrations));
  return version
                 && inf_state_file_check_version (name, (int)version, get_version (migrations),
                                                  error)
             ? (int)version
             : 0;
}

/* Replaces @contents with the result of @step and all later steps. */
static gboolean
convert (const InfStateMigration *step, const char *name, GBytes **contents, GError **error)
{
  for (; step->pattern; step++)
    if (fnmatch (step->pattern, name, FNM_PATHNAME) == 0)
      {
        g_autoptr (GError) reason = NULL;
        GBytes *converted = step->convert (*contents, &reason);

        if (!converted)
          return inf_error_set (
              error, INF_ERROR_UNSUPPORTED,
              "cannot upgrade '%s': %s; nothing was changed: use the previous release", name,
              reason->message);
        g_bytes_unref (*contents);
        *contents = converted;
      }
  return TRUE;
}

static gboolean
stage_files (const char *state_dir, const InfStateMigration *migrations, int version,
             const char *suffix, gboolean is_dry_run, GError **error)
{
  const InfStateMigration *pending = &migrations[version - 1];

  for (const InfStateMigration *step = pending; step->pattern; step++)
    {
      g_auto (glob_t) found = find_files (state_dir, step->pattern, "");

      for (gsize i = 0; i < found.gl_pathc; i++)
        {
          const char *name = found.gl_pathv[i] + strlen (state_dir) + 1;

          if (g_str_has_suffix (name, suffix))
            continue;
          g_autofree char *staged = g_strconcat (found.gl_pathv[i], suffix, NULL);
          g_autoptr (GBytes) contents = inf_secret_file_load (state_dir, name, error);
          if (!contents
              || !(is_dry_run || inf_state_file_back_up (state_dir, name, version, contents, error))
              || !convert (pending, name, &contents, error)
              || !(is_dry_run || inf_state_file_write (staged, contents, error)))
            return FALSE;
        }
    }
  return TRUE;
}

/* Renames the files that were committed with @version. */
static gboolean
install_files (const char *state_dir, const InfStateMigration *migrations, int version,
               GError **error)
{
  g_autofree char *suffix = g_strdup_printf (".upgrade-%d", version);

  for (int step = 0; step < version - 1; step++)
    {
      g_auto (glob_t) found = find_files (state_dir, migrations[step].pattern, suffix);

      for (gsize i = 0; i < found.gl_pathc; i++)
        {
          const char *staged = found.gl_pathv[i];
          g_autofree char *path = g_strndup (staged, strlen (staged) - strlen (suffix));

          /* The previous release may have deleted the original after an interrupted upgrade. */
          if ((g_file_test (path, G_FILE_TEST_EXISTS) ? g_rename (staged, path) : g_unlink (staged))
              != 0)
            return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot replace '%s'", path);
        }
    }
  return TRUE;
}

/* Adds the path and schema of each database that needs a migration to @outdated. */
static gboolean
check_databases (const char *state_dir, GHashTable *outdated, GError **error)
{
  for (guint k = 0; k < G_N_ELEMENTS (databases); k++)
    {
      g_auto (glob_t) found = find_files (state_dir, databases[k].pattern, "");
      gboolean is_outdated;

      for (gsize i = 0; i < found.gl_pathc; i++)
        if (!inf_db_check (found.gl_pathv[i], databases[k].schema, &is_outdated, error))
          return FALSE;
        else if (is_outdated)
          g_hash_table_insert (outdated, g_strdup (found.gl_pathv[i]),
                               (gpointer)databases[k].schema);
    }
  return TRUE;
}

static gboolean
migrate_databases (GHashTable *outdated, GError **error)
{
  GHashTableIter iter;
  gpointer path, schema;

  g_hash_table_iter_init (&iter, outdated);
  while (g_hash_table_iter_next (&iter, &path, &schema))
    {
      g_autoptr (InfDb) db = inf_db_open (path, schema, error);

      if (!db)
        return FALSE;
      g_message ("upgraded '%s'", (char *)path);
    }
  return TRUE;
}

/**
 * inf_state_upgrade:
 * @state_dir: must be locked, and not yet in use
 * @error: #INF_ERROR_UNSUPPORTED if any state is too new or cannot be migrated; #INF_ERROR_FAILED
 *
 * Backs up and migrates the state of an older release. Blocks.
 */
gboolean
inf_state_upgrade (const char *state_dir, const InfStateMigration *migrations, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, INF_STATE_VERSION_FILE, NULL);
  g_autofree char *suffix = g_strdup_printf (".upgrade-%d", get_version (migrations));
  g_autoptr (GHashTable) outdated = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GBytes) current = inf_state_encode_version (migrations);
  g_autoptr (GBytes) saved = NULL;

  if (g_file_test (path, G_FILE_TEST_EXISTS))
    {
      saved = inf_secret_file_load (state_dir, INF_STATE_VERSION_FILE, error);
      if (!saved)
        return FALSE;
    }
  int version = decode_version (state_dir, saved, migrations, error);
  if (!version || !check_databases (state_dir, outdated, error)
      || !install_files (state_dir, migrations, version, error)
      || !stage_files (state_dir, migrations, version, suffix, TRUE, error)
      || !stage_files (state_dir, migrations, version, suffix, FALSE, error)
      || !migrate_databases (outdated, error))
    return FALSE;
  if (saved && version == get_version (migrations))
    return TRUE;
  return inf_state_file_write (path, current, error)
         && install_files (state_dir, migrations, get_version (migrations), error);
}

/**
 * inf_state_convert_import:
 * @version_file: (nullable): the untrusted version file of the node that exported the file @name
 * @contents: (inout) (transfer full): untrusted
 * @error: #INF_ERROR_UNSUPPORTED
 *
 * Migrates a file from another state directory. A database is only checked, because opening it
 * migrates it.
 */
gboolean
inf_state_convert_import (const char *name, GBytes *version_file, GBytes **contents, GError **error)
{
  int version = decode_version ("exported identity", version_file, inf_state_migrations, error);
  const InfStateMigration *step = inf_state_migrations;

  for (guint k = 0; version && k < G_N_ELEMENTS (databases); k++)
    if (fnmatch (databases[k].pattern, name, 0) == 0)
      return inf_db_check_image (*contents, databases[k].schema, error);
  return version && convert (step + version - 1, name, contents, error);
}
