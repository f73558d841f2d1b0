#include "common/inf-damaged-file.h"

#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/record/inf-field.h"

#include <errno.h>
#include <glib/gi18n.h>
#include <glib/gstdio.h>
#include <string.h>

#define INFIX ".damaged-"
#define WAL_SUFFIX "-wal"

static const struct
{
  const char *prefix;
  const char *consequence;
} kinds[] = {
  { "identity", N_ ("This node has no identity: restore the file from a backup, or import or "
                    "create an identity") },
  { "membership", N_ ("This node lost its grid membership: restore the file from a backup, or join "
                      "the grid again") },
  { "ledger-", N_ ("The balance is rebuilt from the records of the grid") },
  { "jobs.db", N_ ("Earlier jobs, including unfinished ones, are lost; their results are kept") },
  { "provenance.db", N_ ("The outputs of earlier jobs now count as your own files, so later jobs "
                         "no longer delete them") },
  { "settings.ini", N_ ("The settings were reset and hosting was turned off: check them, and then "
                        "start sharing again") },
  { "invites", N_ ("Unused invites no longer work") },
  { "contacts", N_ ("The saved addresses of peers are lost") },
  { "gossip", N_ ("The saved addresses of peers are lost") },
  { "dht-", N_ ("This node's DHT replicas will be restored from other nodes that have copies") },
  { "chat.db", N_ ("The chat history is lost") },
  { "history.db", N_ ("The usage history is lost") },
  { "files", N_ ("The list of added files is lost: add them again") },
  { "folders", N_ ("The list of shared folders is lost: share them again") },
  { "traffic", N_ ("This month's traffic is counted from zero") },
  { "web-token", N_ ("HTTP clients need the new token") },
  { "web-certificate", N_ ("HTTPS clients need the new certificate") },
};

static char *
format_warning (const char *moved_path)
{
  g_autofree char *name = g_path_get_basename (moved_path);
  g_autofree char *abbreviated = inf_display_path (moved_path);
  g_autofree char *display_path = g_filename_display_name (abbreviated);
  GString *text = g_string_new (NULL);

  g_string_printf (text, _ ("a damaged file was moved to %s. "), display_path);
  for (guint i = 0; i < G_N_ELEMENTS (kinds); i++)
    if (g_str_has_prefix (name, kinds[i].prefix))
      g_string_append_printf (text, "%s. ", _ (kinds[i].consequence));
  g_string_append (text, _ ("Delete the damaged file to dismiss this warning."));
  return g_string_free (text, FALSE);
}

/**
 * inf_damaged_file_quarantine:
 * @path: a state file that is not open
 * @reason: a description of the damage, for the log
 * @error: #INF_ERROR_FAILED
 *
 * Renames the file, together with its SQLite WAL if it has one, and logs a warning.
 */
gboolean
inf_damaged_file_quarantine (const char *path, const char *reason, GError **error)
{
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();
  g_autofree char *stamp = g_date_time_format (now, "%Y%m%d-%H%M%S");
  g_autofree char *moved = g_strconcat (path, INFIX, stamp, NULL);

  for (guint n = 2; g_file_test (moved, G_FILE_TEST_EXISTS); n++)
    {
      g_free (moved);
      moved = g_strdup_printf ("%s" INFIX "%s-%u", path, stamp, n);
    }
  g_autofree char *wal = g_strconcat (path, WAL_SUFFIX, NULL);
  g_autofree char *moved_wal = g_strconcat (moved, WAL_SUFFIX, NULL);
  if (g_rename (path, moved) != 0 || (g_rename (wal, moved_wal) != 0 && errno != ENOENT))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot rename damaged file '%s'", path);
  g_autofree char *warning = format_warning (moved);
  g_warning ("%s; %s", reason, warning);
  return TRUE;
}

static GPtrArray *
list_names (const char *state_dir)
{
  GPtrArray *names = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GDir) dir = g_dir_open (state_dir, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    if (strstr (name, INFIX) && !g_str_has_suffix (name, WAL_SUFFIX))
      g_ptr_array_add (names, g_strdup (name));
  g_ptr_array_sort (names, inf_compare_strings);
  return names;
}

/* Returns: whether a damaged file called @name was quarantined, and the user has not deleted it
 *   yet */
gboolean
inf_damaged_file_exists (const char *state_dir, const char *name)
{
  g_autoptr (GPtrArray) names = list_names (state_dir);
  g_autofree char *prefix = g_strconcat (name, INFIX, NULL);

  for (guint i = 0; i < names->len; i++)
    if (g_str_has_prefix (names->pdata[i], prefix))
      return TRUE;
  return FALSE;
}

/* Returns: (transfer full): one warning per quarantined file, with its path and what was lost */
char **
inf_damaged_file_list_warnings (const char *state_dir)
{
  g_autoptr (GPtrArray) names = list_names (state_dir);
  char **warnings = g_new0 (char *, names->len + 1);

  for (guint i = 0; i < names->len; i++)
    {
      g_autofree char *path = g_build_filename (state_dir, names->pdata[i], NULL);
      warnings[i] = format_warning (path);
    }
  return warnings;
}
