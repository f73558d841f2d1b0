#include "grid/detect/inf-learned-software.h"

#include "common/inf-error.h"
#include "grid/detect/inf-script-scan.h"
#include "grid/detect/inf-source-file.h"

#include <glib/gstdio.h>

/* Remembers the software that retries have added for a program, so that its next job needs no
 * retry. Each program has one file, with one item such as "python scipy" per line. Items are names
 * and not paths, so they are searched for again in each job's own environment.
 *
 * A host can cause an item to be learned by lying. Therefore the lists are short and expire, and
 * each job checks again that the items add nothing of the user's own. */

#define DIR_NAME "learned-software"
#define MAX_AGE_S (30 * 24 * 3600)
#define MAX_FILE_BYTES 8192

static char *
dup_path (const char *cache_dir, const InfJobSpec *spec, const InfJobFindings *findings)
{
  g_autofree char *program = inf_script_identify (spec, findings);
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
inf_learned_software_load (const char *cache_dir, const InfJobSpec *spec,
                           const InfJobFindings *findings)
{
  g_autofree char *path = dup_path (cache_dir, spec, findings);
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
          inf_set_string (&oldest, g_steal_pointer (&path));
        }
    }
  if (oldest && n_programs >= INF_LEARNED_MAX_PROGRAMS)
    g_unlink (oldest);
}

/**
 * inf_learned_software_add:
 * @items: from inf_missing_messages_list(). They replace the oldest ones if the list is full
 * @error: a #GFileError
 *
 * Blocks, and is thread-safe.
 */
gboolean
inf_learned_software_add (const char *cache_dir, const InfJobSpec *spec,
                          const InfJobFindings *findings, const char *const *items, GError **error)
{
  static GMutex lock;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);
  g_autofree char *path = dup_path (cache_dir, spec, findings);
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

  inf_tree_remove (dir_path, NULL);
}

typedef struct
{
  InfSoftwareFinder *finder;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  const char *const *programs;
  InfCopy *copy;
  InfSoftware *software; /* the result so far, or NULL */
  GPtrArray *extra;      /* the paths that it was found with */
} Search;

/* Searches with the paths in `extra` from index @n_accepted on, and removes them if that fails. */
static gboolean
accept_paths (Search *search, guint n_accepted, GError **error)
{
  InfSoftware *software
      = inf_software_finder_find (search->finder, search->spec, search->findings, search->programs,
                                  (const char *const *)search->extra->pdata, search->copy, error);

  if (!software)
    {
      g_ptr_array_set_size (search->extra, (int)n_accepted);
      return FALSE;
    }
  inf_record_unref (search->software);
  search->software = software;
  return TRUE;
}

/* Adds all of @items to the result, or else as many as may be added. */
static gboolean
add_items (Search *search, char **items, guint n_items, GError **error)
{
  g_autoptr (InfPackageDb) package_db = inf_software_finder_ref_package_db (search->finder);
  g_autofree char *command = NULL;
  guint n_accepted = search->extra->len;

  for (guint i = 0; i < n_items; i++)
    {
      g_autofree char *path = NULL;
      InfMissing missing;

      if (!inf_missing_from_text (items[i], &missing) || missing.kind == INF_MISSING_COPY)
        continue;
      g_autoptr (GPtrArray) paths = inf_script_scan_missing (
          search->spec, search->findings, package_db, NULL, &missing, &path, search->copy, error);
      if (!paths)
        return FALSE;
      for (guint j = 0; path && j < paths->len; j++)
        g_ptr_array_add (search->extra, g_strdup (paths->pdata[j]));
      if (missing.kind == INF_MISSING_COMMAND && paths->len > 1)
        inf_set_string (&command, g_steal_pointer (&path));
    }
  if (search->extra->len == n_accepted)
    return TRUE;

  g_autoptr (GError) local = NULL;
  gboolean is_accepted = accept_paths (search, n_accepted, &local);
  /* The scan only guesses what a command such as make will run. That may be the user's own. */
  if (n_items == 1 && command && g_error_matches (local, INF_ERROR, INF_ERROR_DENIED))
    {
      g_clear_error (&local);
      g_ptr_array_add (search->extra, g_steal_pointer (&command));
      is_accepted = accept_paths (search, n_accepted, &local);
    }
  if (is_accepted)
    return TRUE;
  if (!g_error_matches (local, INF_ERROR, INF_ERROR_DENIED))
    {
      g_propagate_error (error, g_steal_pointer (&local));
      return FALSE;
    }
  return n_items == 1
         || (add_items (search, items, n_items / 2, error)
             && add_items (search, items + n_items / 2, n_items - n_items / 2, error));
}

/**
 * inf_learned_software_find:
 * @added: (nullable): more items, which the job's own retries have added
 *
 * Calls inf_software_finder_find() with the items that were learned for the program of @spec. Skips
 * those that would add anything but unmodified packages and the active environment. Blocks.
 *
 * Returns: (transfer full) (nullable): the job's software environment
 */
InfSoftware *
inf_learned_software_find (InfSoftwareFinder *finder, const InfJobSpec *spec,
                           const InfJobFindings *findings, const char *const *programs,
                           const char *const *added, InfCopy *copy, GError **error)
{
  g_autofree char *list_path
      = dup_path (inf_software_finder_get_cache_dir (finder), spec, findings);
  g_autoptr (GPtrArray) items = read_list (list_path);
  g_autoptr (GPtrArray) extra = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  Search search = { finder, spec, findings, programs, copy, NULL, extra };

  for (; added && *added; added++)
    add_item (items, *added);
  if (items->len > 0 && !spec->image
      && !add_items (&search, (char **)items->pdata, items->len, error))
    {
      inf_record_unref (search.software);
      return NULL;
    }
  return search.software
             ?: inf_software_finder_find (finder, spec, findings, programs, NULL, copy, error);
}
