#include "grid/detect/inf-script-scan-private.h"

#include <string.h>

/* Keeps the variables that a script sets from choosing the code that detection runs. */

/* Variables that select code. */
#define CODE_NAMES "PATH$|^LD_|^PYTHON(HOME|PYCACHEPREFIX)$"

/* Records that the entries of @env are the user's or a tool's, and not a script's. */
void
inf_scan_trust_variables (InfScan *scan, char **env)
{
  for (; env && *env; env++)
    {
      int length = (int)strcspn (*env, "=");
      const char *equals = strchr (*env, '=');
      g_auto (GStrv) items = g_strsplit (equals ? equals + 1 : "", ":", -1);

      for (char **item = items; *item; item++)
        g_hash_table_add (scan->trusted, g_strdup_printf ("%.*s=%s", length, *env, *item));
    }
}

/* Returns: whether the entry @item of the variable @name is the user's or a tool's */
gboolean
inf_scan_is_trusted (InfScan *scan, const char *name, const char *item)
{
  g_autofree char *key = g_strconcat (name, "=", item, NULL);

  return g_hash_table_contains (scan->trusted, key);
}

/* Returns: whether the entry @item of the variable @name could let a script choose a tool's code */
static gboolean
needs_mask (InfScan *scan, const InfScanContext *context, const char *name, const char *item,
            gboolean keeps_approved)
{
  g_autofree char *path = g_canonicalize_filename (item, context->dir);
  g_autofree char *escaped = g_uri_escape_string (item, NULL, FALSE);
  gboolean exists = g_file_test (path, G_FILE_TEST_EXISTS);
  gboolean selects_code = inf_scan_matches (CODE_NAMES, name);

  if (inf_scan_is_trusted (scan, name, item))
    return FALSE;
  if (!exists)
    return selects_code || !g_str_equal (escaped, item);
  if (!keeps_approved)
    return TRUE;
  return selects_code ? !inf_trust_is_software (scan->trust, path)
                      : !inf_trust_may_read (scan->trust, path);
}

/**
 * inf_scan_mask_variables:
 * @keeps_approved: %FALSE masks each entry that the script has set, unless it is a plain word
 *
 * Variables such as BASH_ENV and PYTHONPATH make a tool run code. The entries that a script has
 * set are therefore encoded as names of missing files. inf_scan_unmask() restores them.
 *
 * Returns: (transfer full): the environment for a program that detection runs
 */
char **
inf_scan_mask_variables (InfScan *scan, const InfScanContext *context, gboolean keeps_approved)
{
  g_autoptr (GStrvBuilder) masked = g_strv_builder_new ();

  for (char **entry = context->env; *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);
      g_auto (GStrv) items = g_strsplit (pair[1], ":", -1);
      gboolean is_setting = inf_scan_matches (INF_SCAN_SETTING_NAMES, *pair);

      for (char **item = items; *item && !is_setting; item++)
        if (needs_mask (scan, context, *pair, *item, keeps_approved))
          {
            g_autofree char *escaped = g_uri_escape_string (*item, NULL, FALSE);

            inf_set_string (item, g_strconcat (INF_SCAN_MASK, escaped, "=", NULL));
          }
      g_autofree char *value = g_strjoinv (":", items);
      g_autofree char *joined = g_strconcat (*pair, "=", value, NULL);
      g_strv_builder_add (masked, joined);
    }
  return g_strv_builder_end (masked);
}

static gboolean
append_unmasked (const GMatchInfo *match, GString *result, gpointer user_data)
{
  g_autofree char *escaped = g_match_info_fetch (match, 1);
  g_autofree char *text = g_uri_unescape_string (escaped, NULL);

  g_string_append (result, text ?: "");
  return FALSE;
}

char *
inf_scan_unmask (const char *text)
{
  g_autoptr (GRegex) mask = g_regex_new (INF_SCAN_MASK "([^=/]*)=", G_REGEX_RAW, 0, NULL);

  return g_regex_replace_eval (mask, text, -1, 0, 0, append_unmasked, NULL, NULL);
}
