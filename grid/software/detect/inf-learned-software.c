#include "grid/software/detect/inf-learned-software.h"

#include "grid/software/detect/inf-script-scan-private.h"

#include <glib/gstdio.h>

/* Remembers the software that retries have added for a program, so that its next job needs no
 * retry. Each program has one file, with one item such as "python scipy" per line. Items are names
 * and not paths, so they are searched for again in each job's own environment.
 *
 * A host can cause an item to be learned by lying. Therefore the lists are short, and expire. */

#define DIR_NAME "learned-software"
#define MAX_AGE_S (30 * 24 * 3600)
#define MAX_FILE_BYTES 8192

static char *
dup_path (const char *cache_dir, const InfJobSpec *spec)
{
  g_autofree char *program = inf_script_identify (spec);
  g_autofree char *name = g_compute_checksum_for_string (G_CHECKSUM_SHA256, program, -1);

  return g_build_filename (cache_dir, DIR_NAME, name, NULL);
}

static void
add_item (GPtrArray *list, const char *item)
{
  InfMissing missing;

  if (!inf_missing_from_text (item, &missing)
      || g_ptr_array_find_with_equal_func (list, item, g_str_equal, NULL))
    return;
  if (list->len == INF_LEARNED_MAX_ITEMS)
    g_ptr_array_remove_index (list, 0);
  g_ptr_array_add (list, g_strdup (item));
}

static GPtrArray *
read_list (const char *path)
{
  GPtrArray *list = g_ptr_array_new_with_free_func (g_free);
  GStatBuf info;

  if (g_stat (path, &info) != 0 || info.st_mtime + MAX_AGE_S < g_get_real_time () / G_USEC_PER_SEC)
    return list;
  g_autofree char *text = inf_source_read (path, MAX_FILE_BYTES);
  g_auto (GStrv) lines = g_strsplit (text ? text : "", "\n", 0);
  for (char **line = lines; *line; line++)
    add_item (list, *line);
  return list;
}

/**
 * inf_learned_software_load:
 *
 * Returns: (transfer full): the items that were learned for the program of @spec, for
 *   inf_missing_from_text()
 */
char **
inf_learned_software_load (const char *cache_dir, const InfJobSpec *spec)
{
  g_autofree char *path = dup_path (cache_dir, spec);
  GPtrArray *list = read_list (path);

  g_ptr_array_add (list, NULL);
  return (char **)g_ptr_array_free (list, FALSE);
}

static void
evict_oldest (const char *dir_path)
{
  g_autoptr (GDir) dir = g_dir_open (dir_path, 0, NULL);
  g_autofree char *oldest = NULL;
  gint64 oldest_unix_s = G_MAXINT64;
  guint n_programs = 0;

  for (const char *name; dir && (name = g_dir_read_name (dir)); n_programs++)
    {
      g_autofree char *path = g_build_filename (dir_path, name, NULL);
      GStatBuf info;

      if (g_stat (path, &info) == 0 && info.st_mtime < oldest_unix_s)
        {
          oldest_unix_s = info.st_mtime;
          g_free (oldest);
          oldest = g_steal_pointer (&path);
        }
    }
  if (oldest && n_programs >= INF_LEARNED_MAX_PROGRAMS)
    g_unlink (oldest);
}

/**
 * inf_learned_software_add:
 * @items: from inf_missing_reports_list(). They replace the oldest ones if the list is full
 * @error: a #GFileError
 *
 * Blocks, and is thread-safe.
 */
gboolean
inf_learned_software_add (const char *cache_dir, const InfJobSpec *spec, const char *const *items,
                          GError **error)
{
  static GMutex lock;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);
  g_autofree char *path = dup_path (cache_dir, spec);
  g_autofree char *dir = g_path_get_dirname (path);
  g_autoptr (GPtrArray) list = read_list (path);

  for (; *items; items++)
    add_item (list, *items);
  g_ptr_array_add (list, NULL);
  if (!g_file_test (path, G_FILE_TEST_EXISTS))
    evict_oldest (dir);
  /* If this fails, so does writing the file. */
  g_mkdir_with_parents (dir, 0700);

  g_autofree char *text = g_strjoinv ("\n", (char **)list->pdata);
  return g_file_set_contents (path, text, -1, error);
}

/* Forgets what was learned for all programs. Blocks. */
void
inf_learned_software_clear (const char *cache_dir)
{
  g_autofree char *dir_path = g_build_filename (cache_dir, DIR_NAME, NULL);
  g_autoptr (GDir) dir = g_dir_open (dir_path, 0, NULL);

  for (const char *name; dir && (name = g_dir_read_name (dir));)
    {
      g_autofree char *path = g_build_filename (dir_path, name, NULL);

      g_unlink (path);
    }
}

/**
 * inf_learned_software_resolve:
 * @added: (nullable): more items, which the job's own retries have added
 * @error: #INF_ERROR_CANCELLED
 *
 * Searches for the items that were learned for the program of @spec. Blocks.
 *
 * Returns: (transfer full) (nullable): the `extra` argument for inf_software_finder_find()
 */
char **
inf_learned_software_resolve (const InfJobSpec *spec, const char *const *added,
                              InfSoftwareFinder *finder, InfCopy *copy, GError **error)
{
  g_autofree char *list_path = dup_path (inf_software_finder_get_cache_dir (finder), spec);
  g_autoptr (GPtrArray) items = read_list (list_path);
  g_autoptr (GStrvBuilder) extra = g_strv_builder_new ();
  g_autoptr (InfDpkg) dpkg = inf_software_finder_ref_dpkg (finder);

  for (; added && *added; added++)
    add_item (items, *added);
  for (guint i = 0; i < items->len; i++)
    {
      g_autofree char *path = NULL;
      InfMissing missing;

      if (!inf_missing_from_text (items->pdata[i], &missing))
        continue;
      g_autoptr (GPtrArray) paths
          = inf_script_scan_missing (spec, dpkg, &missing, &path, copy, error);
      if (!paths)
        return NULL;
      for (guint j = 0; path && j < paths->len; j++)
        g_strv_builder_add (extra, paths->pdata[j]);
    }
  return g_strv_builder_end (extra);
}
