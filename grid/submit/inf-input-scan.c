#include "grid/submit/inf-input-scan.h"

#include "common/inf-error.h"
#include "grid/job/inf-job-name.h"
#include "grid/job/inf-job-text.h"
#include "grid/submit/inf-input-filter.h"

#include <errno.h>
#include <string.h>

/* Lists a job's inputs. Links within an input directory stay links. Other links would dangle on
 * the host, so their targets are copied instead. Sockets, pipes and devices are left out. */

#define MAX_SKIPPED_PATH_BYTES 256

typedef struct
{
  InfInputScan *scan;
  const InfJobSpec *spec;
  InfCopy *copy;
  char *program_job_path; /* the path of the user's program in /job; NULL for other programs */
  GHashTable *entries;    /* a path in /job → InfListedFile */
  GHashTable *skipped;    /* a path in /job → whether it is a directory */
  InfInputFilter *filter; /* for the input directory being scanned, or NULL */
} Walk;

void
inf_input_scan_free (InfInputScan *scan)
{
  if (!scan)
    return;
  g_hash_table_unref (scan->sources);
  g_ptr_array_unref (scan->skipped);
  inf_file_list_unref (scan->files);
  g_free (scan);
}

static gboolean
set_read_error (const char *source, GError **error)
{
  g_set_error (error, INF_ERROR, errno == ENOENT ? INF_ERROR_NOT_FOUND : INF_ERROR_FAILED,
               "cannot read input '%s': %s", source, g_strerror (errno));
  return FALSE;
}

/* Returns: (transfer none): the list entry for @job_path, which is created if needed. If two
 *   inputs have the same path, the later input replaces the earlier one. */
static InfListedFile *
put_entry (Walk *walk, const char *job_path, InfListedKind kind, const struct stat *info)
{
  InfListedFile *file = g_hash_table_lookup (walk->entries, job_path);

  if (!file)
    {
      file = inf_file_list_add (walk->scan->files, job_path, kind);
      g_hash_table_insert (walk->entries, file->path, file);
    }
  g_free (file->target);
  *file = (InfListedFile){
    .path = file->path,
    .kind = kind,
    .mtime_unix_ns = inf_file_time_from_timespec (&info->st_mtim),
  };
  return file;
}

static gboolean add_path (Walk *walk, const char *source, const char *job_path, const char *below,
                          const struct stat *info, GError **error);

/* Adds one entry of an input directory. @below is the path of @source relative to the top of the
 * directory tree being copied. A symbolic link is sent as a link only if it stays inside that
 * tree. */
static gboolean
add_child (Walk *walk, const char *source, const char *job_path, const char *below,
           gboolean *ret_is_added, GError **error)
{
  struct stat own, info;

  if (lstat (source, &own) != 0)
    return errno == ENOENT || set_read_error (source, error);
  gboolean is_link = S_ISLNK (own.st_mode);
  int stat_errno = is_link && stat (source, &info) != 0 ? errno : 0;
  if (!is_link || stat_errno != 0)
    info = own;
  if (inf_input_filter_skips (walk->filter, source, &info, is_link))
    {
      if (g_strcmp0 (job_path, walk->program_job_path) != 0)
        g_hash_table_insert (walk->skipped, g_strdup (job_path),
                             GINT_TO_POINTER (S_ISDIR (info.st_mode)));
      return TRUE;
    }

  g_autofree char *target = is_link ? g_file_read_link (source, NULL) : NULL;
  g_autofree char *resolved
      = target && *target != '/' ? inf_link_target_resolve (below, target) : NULL;
  if (resolved && inf_job_path_is_safe (job_path)
      && g_strcmp0 (job_path, walk->program_job_path) != 0)
    {
      put_entry (walk, job_path, INF_LISTED_LINK, &own)->target = g_steal_pointer (&resolved);
      *ret_is_added = TRUE;
      return TRUE;
    }
  if (stat_errno == ENOENT)
    {
      g_hash_table_insert (walk->skipped, g_strdup (job_path), GINT_TO_POINTER (FALSE));
      return TRUE;
    }
  errno = stat_errno;
  if (stat_errno != 0)
    return set_read_error (source, error);
  if (!S_ISDIR (info.st_mode) && !S_ISREG (info.st_mode))
    return TRUE;
  *ret_is_added = TRUE;
  /* If @source is a link whose target is copied, treat the target as the top of a new directory
   * tree. Links in it that lead upward must not be sent as links, because ".." of the target is
   * not the same directory as ".." of its copy in /job. */
  return add_path (walk, source, job_path, is_link ? "" : below, &info, error);
}

static gboolean
add_directory (Walk *walk, const char *source, const char *job_path, const char *below,
               const struct stat *info, GError **error)
{
  g_autoptr (GDir) dir = g_dir_open (source, 0, error);
  gboolean is_top = g_str_equal (job_path, INF_JOB_INPUT_TOP);
  gboolean has_children = FALSE;
  const char *name;

  if (!dir || !inf_input_filter_enter (walk->filter, source, error))
    return FALSE;
  while ((name = g_dir_read_name (dir)))
    {
      g_autofree char *child = g_build_filename (source, name, NULL);
      g_autofree char *child_job_path = g_build_filename (is_top ? "" : job_path, name, NULL);
      g_autofree char *child_below = g_build_filename (below, name, NULL);

      if (!add_child (walk, child, child_job_path, child_below, &has_children, error))
        return FALSE;
    }
  inf_input_filter_leave (walk->filter);
  if (!is_top && has_children)
    inf_file_list_set_parent_time (walk->scan->files, job_path,
                                   inf_file_time_from_timespec (&info->st_mtim));
  else if (!is_top)
    put_entry (walk, job_path, INF_LISTED_DIRECTORY, info);
  return TRUE;
}

/* Adds @source, which is a directory or a regular file with the status @info. */
static gboolean
add_path (Walk *walk, const char *source, const char *job_path, const char *below,
          const struct stat *info, GError **error)
{
  if (!inf_copy_advance (walk->copy, 0, error))
    return FALSE;
  if (!g_str_equal (job_path, INF_JOB_INPUT_TOP) && !inf_job_path_is_safe (job_path))
    {
      g_autofree char *shown = g_filename_display_name (source);
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "cannot send input '%s': its name is reserved or not printable UTF-8, "
                   "or it is nested too deeply; rename it, or add it to .infinityignore",
                   shown);
      return FALSE;
    }
  if (walk->scan->files->files->len >= INF_FILE_LIST_MAX_FILES
      || g_hash_table_size (walk->scan->files->parent_times) >= INF_FILE_LIST_MAX_FILES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "more than %d input files; pack some of them into an archive",
                   INF_FILE_LIST_MAX_FILES);
      return FALSE;
    }
  if (g_strcmp0 (job_path, walk->program_job_path) == 0)
    {
      if (g_str_equal (source, walk->spec->program))
        return TRUE;
      g_set_error (
          error, INF_ERROR, INF_ERROR_INVALID,
          "'%s' and '%s' would both be copied to '%s' in the job folder; rename one of them",
          source, walk->spec->program, job_path);
      return FALSE;
    }
  if (S_ISDIR (info->st_mode))
    return add_directory (walk, source, job_path, below, info, error);

  InfListedFile *file = put_entry (walk, job_path, INF_LISTED_FILE, info);
  file->mode = info->st_mode & 0777;
  file->object.size_bytes = (guint64)info->st_size;
  g_hash_table_insert (walk->scan->sources, g_strdup (job_path), g_strdup (source));
  return TRUE;
}

/* Adds an input that the user named. The input itself is never filtered out, but the contents of
 * a directory are. */
static gboolean
add_named (Walk *walk, const char *source, const char *job_path, GError **error)
{
  g_autoptr (InfInputFilter) filter = NULL;
  struct stat info;

  if (stat (source, &info) != 0)
    return set_read_error (source, error);
  if (!S_ISDIR (info.st_mode) && !S_ISREG (info.st_mode))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "cannot read input '%s': not a regular file or directory", source);
      return FALSE;
    }
  if (S_ISDIR (info.st_mode) && !(filter = inf_input_filter_new (source, error)))
    return FALSE;
  walk->filter = filter;
  gboolean is_added = add_path (walk, source, job_path, "", &info, error);
  walk->filter = NULL;
  return is_added;
}

static gboolean
add_all (Walk *walk, GError **error)
{
  const InfJobSpec *spec = walk->spec;

  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      if (!add_named (walk, input->path, input->name, error))
        return FALSE;
    }
  for (guint i = 0; i < spec->commands->len; i++)
    {
      const char *program = ((const InfJobCommand *)spec->commands->pdata[i])->program;
      g_autofree char *job_path = inf_job_spec_find_job_path (spec, program);

      if (!g_str_equal (program, spec->program) && !g_hash_table_contains (walk->entries, job_path)
          && !add_named (walk, program, job_path, error))
        return FALSE;
    }
  return TRUE;
}

/* Checks that no entry has a file or link as its parent. That can happen when one input replaces
 * a directory of another input. */
static gboolean
check_parents (Walk *walk, GError **error)
{
  GPtrArray *files = walk->scan->files->files;

  for (guint i = 0; i < files->len; i++)
    {
      g_autofree char *parent = g_strdup (((const InfListedFile *)files->pdata[i])->path);

      for (char *slash = strrchr (parent, '/'); slash; slash = strrchr (parent, '/'))
        {
          *slash = '\0';
          const InfListedFile *file = g_hash_table_lookup (walk->entries, parent);
          if (!file || file->kind == INF_LISTED_DIRECTORY)
            continue;
          g_set_error (
              error, INF_ERROR, INF_ERROR_INVALID,
              "'%s' is a directory in one input and a file or link in another; rename one of them",
              parent);
          return FALSE;
        }
    }
  return TRUE;
}

static guint
count_parents (const char *path)
{
  guint n = 0;

  for (const char *c = path; *c; c++)
    n += *c == '/' && c[1];
  return n;
}

static int
compare_skipped (gconstpointer a, gconstpointer b)
{
  const char *one = *(const char *const *)a, *other = *(const char *const *)b;
  int order = (int)count_parents (one) - (int)count_parents (other);

  return order != 0 ? order : strcmp (one, other);
}

/* Builds the list of entries that were filtered out. Entries that the user also named as inputs
 * are not listed, because they are sent after all. */
static void
list_skipped (Walk *walk)
{
  GHashTableIter iter;
  gpointer job_path, is_directory;

  for (guint i = 0; i < walk->spec->inputs->len; i++)
    g_hash_table_remove (walk->skipped, ((const InfJobInput *)walk->spec->inputs->pdata[i])->name);
  g_hash_table_iter_init (&iter, walk->skipped);
  while (g_hash_table_iter_next (&iter, &job_path, &is_directory))
    if (!g_hash_table_contains (walk->entries, job_path))
      {
        g_autofree char *clean = inf_job_text_clean (job_path, -1, MAX_SKIPPED_PATH_BYTES);
        g_ptr_array_add (walk->scan->skipped, g_strconcat (clean, is_directory ? "/" : "", NULL));
      }
  g_ptr_array_sort (walk->scan->skipped, compare_skipped);
}

/**
 * inf_input_scan_run:
 * @spec: a valid job description
 * @copy: (nullable): cancels the scan
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CANCELLED,
 *   #INF_ERROR_FAILED, or a #GFileError
 *
 * Lists the input files without reading them. This function blocks.
 *
 * Returns: (transfer full) (nullable): the inputs and the additional programs of @spec
 */
InfInputScan *
inf_input_scan_run (const InfJobSpec *spec, InfCopy *copy, GError **error)
{
  g_autoptr (InfInputScan) scan = g_new0 (InfInputScan, 1);
  g_autofree char *program_job_path
      = spec->kind == INF_PROGRAM_OWN ? inf_job_spec_program_name (spec) : NULL;
  g_autoptr (GHashTable) entries = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GHashTable) skipped = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  Walk walk = { scan, spec, copy, program_job_path, entries, skipped, NULL };

  scan->files = inf_file_list_new ();
  scan->sources = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  scan->skipped = g_ptr_array_new_with_free_func (g_free);
  if (!add_all (&walk, error) || !check_parents (&walk, error))
    return NULL;
  list_skipped (&walk);
  return g_steal_pointer (&scan);
}
