#include "grid/detect/inf-locale-files.h"

#include "grid/detect/inf-source-file.h"

#include <string.h>

/* Finds the files that the C library reads for a locale and a time zone. Without them, it silently
 * uses the C locale and UTC. A script can set the variables to any path, so a file counts only if
 * it has the right format. */

#define LOCALE_DIR "/usr/lib/locale"
#define ZONE_DIR "/usr/share/zoneinfo"

static const char *const category_files[] = {
  "LC_ADDRESS",     "LC_COLLATE",  "LC_CTYPE", "LC_IDENTIFICATION",
  "LC_MEASUREMENT", "LC_MONETARY", "LC_NAME",  "LC_MESSAGES/SYS_LC_MESSAGES",
  "LC_NUMERIC",     "LC_PAPER",    "LC_TIME",  "LC_TELEPHONE",
};

static guint32
read_magic (const char *path)
{
  g_autofree char *head = inf_source_read (path, 4);
  guint32 magic = 0;

  if (head && strlen (head) == 4)
    memcpy (&magic, head, 4);
  return magic;
}

/* See LIMAGIC in glibc's locale/localeinfo.h. The last byte depends on the category. */
static gboolean
is_category_file (const char *path)
{
  guint32 date = read_magic (path) >> 8;

  return date == 0x200311 || date == 0x200510 || date == 0x200907;
}

/* For "de_DE.UTF-8", the C library also tries names such as "de_DE.utf8", "de_DE" and "de". */
static void
add_locale_dirs (const char *top, const char *locale, GHashTable *paths)
{
  g_autoptr (GDir) dir = g_path_is_absolute (top) ? g_dir_open (top, 0, NULL) : NULL;

  for (const char *name; dir && (name = g_dir_read_name (dir));)
    {
      gsize length = strcspn (name, ".@");

      if (strncmp (name, locale, length) != 0 || !strchr ("_.@", locale[length]))
        continue;
      for (guint i = 0; i < G_N_ELEMENTS (category_files); i++)
        {
          g_autofree char *path = g_build_filename (top, name, category_files[i], NULL);

          if (!g_hash_table_contains (paths, path) && is_category_file (path))
            g_hash_table_add (paths, g_steal_pointer (&path));
        }
    }
}

static void
add_locale (const char *locale, const char *search_path, GHashTable *paths)
{
  g_autofree char *joined = g_strconcat (search_path ?: "", ":" LOCALE_DIR, NULL);
  g_auto (GStrv) dirs = g_strsplit (joined, ":", -1);

  if (!*locale || g_str_equal (locale, "C") || g_str_equal (locale, "POSIX"))
    return;
  if (!g_str_has_prefix (locale, "C."))
    g_hash_table_add (paths, g_strdup (LOCALE_DIR "/locale-archive"));
  for (char **dir = dirs; *dir; dir++)
    add_locale_dirs (*dir, locale, paths);
}

static void
add_zone (const char *zone, const char *dir, GHashTable *paths)
{
  g_autofree char *path
      = g_canonicalize_filename (zone + (*zone == ':'), dir && *dir == '/' ? dir : ZONE_DIR);
  guint32 magic = read_magic (path);

  if (memcmp (&magic, "TZif", 4) == 0)
    g_hash_table_add (paths, g_steal_pointer (&path));
}

/**
 * inf_locale_files_list:
 * @env: the variables of a process
 * @paths: a set that owns its strings
 *
 * Adds the absolute paths of the process's locale and time zone data, which need not exist. Blocks.
 */
void
inf_locale_files_list (char **env, GHashTable *paths)
{
  for (char **entry = env; entry && *entry; entry++)
    if (g_str_has_prefix (*entry, "LANG=") || g_str_has_prefix (*entry, "LC_"))
      add_locale (strchr (*entry, '=') + 1, g_environ_getenv (env, "LOCPATH"), paths);
  add_zone (g_environ_getenv (env, "TZ") ?: "/etc/localtime", g_environ_getenv (env, "TZDIR"),
            paths);
}
