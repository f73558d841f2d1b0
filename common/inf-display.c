#include "common/inf-display.h"

#include <glib/gi18n.h>
#include <string.h>

/* Lists and paths as every message shows them. Nothing here escapes untrusted text. */

#define MAX_NAME_CHARS 160

/* Returns: (transfer full): @name, without its middle if it is long. A host can choose names */
static char *
shorten (const char *name)
{
  if (strlen (name) <= MAX_NAME_CHARS)
    return g_strdup (name);

  g_autofree char *valid = g_utf8_make_valid (name, -1);
  glong n_chars = g_utf8_strlen (valid, -1);
  if (n_chars <= MAX_NAME_CHARS)
    return g_steal_pointer (&valid);

  g_autofree char *start = g_utf8_substring (valid, 0, MAX_NAME_CHARS / 2);
  return g_strconcat (start, "…", g_utf8_offset_to_pointer (valid, n_chars - MAX_NAME_CHARS / 2),
                      NULL);
}

/**
 * inf_display_names:
 * @names: the first of the items. It may end with %NULL before @n_names of them
 * @n_names: the number of all items
 *
 * Returns: (transfer full): a text such as "elm and oak" or "ash, elm, oak and 2 more"; "" if
 *   there are no items
 */
char *
inf_display_names (const char *const *names, guint64 n_names)
{
  g_autoptr (GString) leading = g_string_new (NULL);
  g_auto (GStrv) shown = g_new0 (char *, INF_DISPLAY_MAX_NAMES + 1);
  guint n_shown = 0;

  for (; n_shown < MIN (n_names, INF_DISPLAY_MAX_NAMES) && names[n_shown]; n_shown++)
    shown[n_shown] = shorten (names[n_shown]);
  guint64 n_more = n_names - n_shown;
  gboolean ends_with_name = n_more == 0 && n_shown > 1;
  guint n_leading = ends_with_name ? n_shown - 1 : n_shown;

  for (guint i = 0; i < n_leading; i++)
    g_string_append_printf (leading, "%s%s", i > 0 ? ", " : "", shown[i]);
  if (ends_with_name)
    /* Translators: a list of names, and the last name */
    return g_strdup_printf (_ ("%s and %s"), leading->str, shown[n_leading]);
  if (n_more == 0)
    return g_strdup (leading->str);
  /* Translators: a list of names, and the number of further names */
  return g_strdup_printf (ngettext ("%s and %lu more", "%s and %lu more", n_more), leading->str,
                          (gulong)n_more);
}

/* Like inf_display_names(), for a complete list. */
char *
inf_display_strv (char **names)
{
  return inf_display_names ((const char *const *)names, g_strv_length (names));
}

/* Returns: (transfer full): @path with "~" for the home directory */
char *
inf_display_path (const char *path)
{
  const char *home = g_get_home_dir ();

  if (g_str_equal (home, "/") || !g_str_has_prefix (path, home))
    return g_strdup (path);
  const char *rest = path + strlen (home);
  return *rest == '/' || *rest == '\0' ? g_strconcat ("~", rest, NULL) : g_strdup (path);
}

/* Like inf_display_names(), with each name as inf_display_path() shows it. */
char *
inf_display_paths (const char *const *paths, guint64 n_paths)
{
  g_auto (GStrv) shown = g_new0 (char *, INF_DISPLAY_MAX_NAMES + 1);

  for (guint i = 0; i < MIN (n_paths, INF_DISPLAY_MAX_NAMES) && paths[i]; i++)
    shown[i] = inf_display_path (paths[i]);
  return inf_display_names ((const char *const *)shown, n_paths);
}
