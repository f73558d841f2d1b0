#include "results/inf-results-private.h"

#include "common/inf-error.h"
#include "results/inf-result-file.h"
#include "results/inf-result-place.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* An output with the path that it is to have. The strings are the manifest's. */
typedef struct
{
  InfManifestOutput output;
  const char *kept_path;
} Exported;

static gboolean
check_no_conflict (GPtrArray *outputs, int to_fd, const char *to_dir, GError **error)
{
  for (guint i = 0; i < outputs->len; i++)
    {
      const InfManifestOutput *output = outputs->pdata[i];
      /* a directory that is there is as good as a new one */
      if (!inf_result_file_exists (to_fd, output->path)
          || (output->kind == INF_LISTED_DIRECTORY
              && inf_result_file_check_shape (output, to_fd) == INF_RESULT_VERIFIED))
        continue;
      g_set_error (error, INF_ERROR, INF_ERROR_EXISTS,
                   "%s/%s exists already; nothing was written, choose another directory or "
                   "replace what is there",
                   to_dir, output->path);
      return FALSE;
    }
  return TRUE;
}

/* No link is followed: what a stranger's machine sends stays below the directory that was named. */
static gboolean
check_no_link (GPtrArray *outputs, int to_fd, const char *to_dir, GError **error)
{
  for (guint i = 0; i < outputs->len; i++)
    {
      const char *path = ((const InfManifestOutput *)outputs->pdata[i])->path;

      for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
        {
          g_autofree char *directory = g_strndup (path, (gsize)(slash - path));
          struct stat status;

          if (fstatat (to_fd, directory, &status, AT_SYMLINK_NOFOLLOW) != 0
              || !S_ISLNK (status.st_mode))
            continue;
          g_set_error (error, INF_ERROR, INF_ERROR_FAILED,
                       "%s/%s is a link, which outputs don't follow; nothing was written, choose "
                       "another directory",
                       to_dir, directory);
          return FALSE;
        }
    }
  return TRUE;
}

/* What a stranger's machine calls ".profile" must not become one. */
static gboolean
check_hidden (GPtrArray *outputs, int to_fd, GError **error)
{
  struct stat to, home;

  if (fstat (to_fd, &to) != 0 || stat (g_get_home_dir (), &home) != 0 || to.st_dev != home.st_dev
      || to.st_ino != home.st_ino)
    return TRUE;
  for (guint i = 0; i < outputs->len; i++)
    {
      const InfManifestOutput *output = outputs->pdata[i];
      if (output->path[0] != '.')
        continue;
      g_set_error (
          error, INF_ERROR, INF_ERROR_INVALID,
          "the hidden file %s can't go to your home directory itself; nothing was written, "
          "choose a directory below it",
          output->path);
      return FALSE;
    }
  return TRUE;
}

static gboolean
copy_output (const Exported *exported, int from_fd, int to_fd, InfCopy *copy, GError **error)
{
  const InfManifestOutput *output = &exported->output;

  if (output->kind != INF_LISTED_FILE)
    return inf_result_file_put (output, -1, to_fd, copy, error);
  int fd = inf_result_file_open (from_fd, exported->kept_path, error);
  if (fd < 0)
    return FALSE;
  gboolean ok = inf_result_file_put (output, fd, to_fd, copy, error);
  close (fd);
  return ok;
}

/* Returns: (transfer full) (element-type utf8): the directories that copying is going to make, each
 * before those in it */
static GPtrArray *
list_missing (GPtrArray *outputs, int to_fd)
{
  GPtrArray *missing = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GHashTable) seen = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < outputs->len; i++)
    {
      const InfManifestOutput *output = outputs->pdata[i];
      g_autofree char *path
          = g_strconcat (output->path, output->kind == INF_LISTED_DIRECTORY ? "/" : NULL, NULL);
      for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
        {
          char *directory = g_strndup (path, (gsize)(slash - path));
          if (inf_result_file_exists (to_fd, directory) || g_hash_table_contains (seen, directory))
            {
              g_free (directory);
              continue;
            }
          g_hash_table_add (seen, directory);
          g_ptr_array_add (missing, directory);
        }
    }
  return missing;
}

/* As far as nobody has put something else there. */
static void
take_back (GPtrArray *outputs, guint n_moved, GPtrArray *made, int to_fd)
{
  for (guint i = 0; i < n_moved; i++)
    unlinkat (to_fd, ((const InfManifestOutput *)outputs->pdata[i])->path, 0);
  for (guint i = made->len; i > 0; i--)
    unlinkat (to_fd, made->pdata[i - 1], AT_REMOVEDIR);
}

/* Copies them to a folder beside their places, of which nothing stays whatever happens. */
static gboolean
copy_aside (GPtrArray *outputs, int from_fd, int aside_fd, InfCopy *copy, GError **error)
{
  for (guint i = 0; i < outputs->len; i++)
    if (!copy_output (outputs->pdata[i], from_fd, aside_fd, copy, error))
      return FALSE;
  return inf_result_file_sync (aside_fd, outputs, error);
}

/* They appear only once the disk has all of them. What replaces nothing is taken back when not all
 * can be put in their places. */
static gboolean
copy_outputs (GPtrArray *outputs, int from_fd, int to_fd, gboolean replace, InfCopy *copy,
              GError **error)
{
  static gint counter = 0;
  g_autofree char *aside
      = g_strdup_printf (".infinity-%d-%d", (int)getpid (), g_atomic_int_add (&counter, 1));
  int aside_fd = mkdirat (to_fd, aside, 0700) == 0
                     ? openat (to_fd, aside, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
                     : -1;
  g_autoptr (GPtrArray) made = list_missing (outputs, to_fd);
  guint64 total_bytes = 0;
  guint n_moved = 0;

  if (aside_fd < 0)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "can't write: %s", g_strerror (errno));
      return FALSE;
    }
  for (guint i = 0; i < outputs->len; i++)
    total_bytes += ((const InfManifestOutput *)outputs->pdata[i])->size_bytes;
  inf_copy_expect (copy, total_bytes);
  gboolean ok = copy_aside (outputs, from_fd, aside_fd, copy, error);
  while (ok && n_moved < outputs->len)
    {
      const InfManifestOutput *output = outputs->pdata[n_moved];
      ok = output->kind == INF_LISTED_DIRECTORY
               ? inf_result_file_put (output, -1, to_fd, NULL, error)
               : inf_result_file_move (aside_fd, to_fd, output->path, error);
      n_moved += ok;
    }
  if (!ok && !replace)
    take_back (outputs, n_moved, made, to_fd);
  close (aside_fd);
  inf_result_file_remove_tree (to_fd, aside, NULL);
  return ok;
}

static void
add_exported (gpointer data, gpointer outputs)
{
  const InfManifestOutput *output = data;
  Exported exported = { *output, output->path };

  g_ptr_array_add (outputs, g_memdup2 (&exported, sizeof exported));
}

/* A program's "log.txt" makes way for Infinity's in the result's folder, but need not elsewhere.
 * Those of several hosts stay apart. */
static void
restore_name (GPtrArray *outputs, const char *name)
{
  InfManifestOutput *found = NULL;

  for (guint i = 0; i < outputs->len; i++)
    {
      InfManifestOutput *output = outputs->pdata[i];
      const char *slash = strchr (output->path, '/');

      if (output->kind != INF_LISTED_FILE || !slash || !g_str_equal (slash + 1, name)
          || !g_str_has_prefix (output->path, INF_RESULT_PLACE_PREFIX))
        continue;
      if (found)
        return;
      found = output;
    }
  if (found)
    found->path = strchr (found->path, '/') + 1;
}

/* Returns: (transfer full) (element-type Exported): the outputs of these names, all of them for
 * %NULL */
static GPtrArray *
choose_outputs (const InfManifest *manifest, const char *const *names, GError **error)
{
  g_autoptr (GPtrArray) outputs = g_ptr_array_new_with_free_func (g_free);

  if (!names)
    {
      g_ptr_array_foreach (manifest->outputs, add_exported, outputs);
      restore_name (outputs, INF_RESULTS_LOG);
      restore_name (outputs, INF_RESULTS_MANIFEST);
      restore_name (outputs, INF_RESULTS_MANIFEST_HASH);
      return g_steal_pointer (&outputs);
    }
  for (; *names; names++)
    {
      const InfManifestOutput *output = inf_manifest_find_output (manifest, *names);
      if (!output)
        {
          g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "result %s has no output “%s”",
                       manifest->job_name, *names);
          return NULL;
        }
      add_exported ((gpointer)output, outputs);
    }
  if (outputs->len > 0)
    return g_steal_pointer (&outputs);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "no output was named");
  return NULL;
}

static int
open_export_dir (const char *to_dir, GError **error)
{
  int fd = -1;

  if (g_mkdir_with_parents (to_dir, 0777) == 0)
    fd = open (to_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0)
    {
      int saved = errno;
      g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "can't use the directory %s: %s", to_dir,
                   g_strerror (saved));
    }
  return fd;
}

/**
 * inf_results_export:
 * @results: results
 * @name: a job's name
 * @outputs: (nullable) (array zero-terminated=1): which, by their relative names; %NULL for all
 * @to_dir: a directory, made when it does not exist
 * @replace: whether files there that have an output's name are replaced
 * @copy: (nullable): told how far it is
 * @error: #INF_ERROR_EXISTS when one is there and may not be; #INF_ERROR_NOT_FOUND when there is no
 *   such output; #INF_ERROR_CORRUPT when an output was changed since the job; #INF_ERROR_INVALID;
 *   #INF_ERROR_CANCELLED by @copy; as inf_results_load()
 *
 * Copies outputs, verified once more. Each file appears whole or not at all; unless they @replace
 * others, all of them do or none.
 *
 * Returns: whether all of them are in @to_dir
 */
gboolean
inf_results_export (InfResults *results, const char *name, const char *const *outputs,
                    const char *to_dir, gboolean replace, InfCopy *copy, GError **error)
{
  int from_fd = inf_results_open_folder (results, name, error);
  g_autoptr (InfManifest) manifest
      = from_fd >= 0 ? inf_results_load_from (from_fd, NULL, error) : NULL;
  g_autoptr (GPtrArray) chosen = manifest ? choose_outputs (manifest, outputs, error) : NULL;
  gboolean is_new = !g_file_test (to_dir, G_FILE_TEST_EXISTS);
  int to_fd = chosen ? open_export_dir (to_dir, error) : -1;
  gboolean ok = to_fd >= 0 && check_hidden (chosen, to_fd, error)
                && check_no_link (chosen, to_fd, to_dir, error)
                && (replace || check_no_conflict (chosen, to_fd, to_dir, error))
                && copy_outputs (chosen, from_fd, to_fd, replace, copy, error);

  if (from_fd >= 0)
    close (from_fd);
  if (to_fd >= 0)
    close (to_fd);
  /* when it is empty */
  if (!ok && is_new)
    g_rmdir (to_dir);
  return ok;
}
