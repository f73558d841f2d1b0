#include "grid/submit/inf-input-filter.h"

#include "common/inf-error.h"
#include "grid/submit/inf-ignore-file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define MAX_IGNORE_FILE_BYTES (1024 * 1024)
#define MAX_LINK_HOPS 40 /* as in Linux */

/* An ignore file can't include these again: it may be part of somebody else's project. */
static const char *const skipped_names[] = {
  ".git",   ".hg",  ".svn", ".bzr",   ".jj",         "CVS",
  "_darcs", ".env", ".ssh", ".gnupg", "__pycache__", NULL,
};

typedef struct
{
  InfIgnoreFile *file; /* NULL if the directory has none */
  gsize prefix_length; /* of the directory's path, with a final slash */
} Level;

struct _InfInputFilter
{
  char *real_root;
  GArray *levels; /* of Level, from "/" down to the current directory */
};

static void
level_clear (gpointer data)
{
  inf_ignore_file_free (((Level *)data)->file);
}

/**
 * inf_input_filter_enter:
 * @dir: the root, or a child of the current directory
 * @error: #INF_ERROR_FAILED if its ignore file can't be read; sending everything instead could
 *   disclose files
 */
gboolean
inf_input_filter_enter (InfInputFilter *filter, const char *dir, GError **error)
{
  g_autofree char *path = g_build_filename (dir, INF_IGNORE_FILE_NAME, NULL);
  Level level = { .prefix_length = strlen (path) - strlen (INF_IGNORE_FILE_NAME) };
  g_autoptr (GError) local = NULL;
  g_autofree char *text = NULL;
  const char *problem = NULL;
  gsize size_bytes;
  struct stat info;

  if (lstat (path, &info) == 0)
    {
      if (stat (path, &info) != 0)
        problem = g_strerror (errno);
      else if (!S_ISREG (info.st_mode) || info.st_size > MAX_IGNORE_FILE_BYTES)
        problem = "not a regular file of at most 1 MiB";
      else if (!g_file_get_contents (path, &text, &size_bytes, &local))
        problem = local->message;
      else if (strlen (text) != size_bytes)
        problem = "not a text file; save it as UTF-8";
      else
        level.file = inf_ignore_file_parse (text);
    }
  if (problem)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "cannot read '%s': %s", path, problem);
      return FALSE;
    }
  g_array_append_val (filter->levels, level);
  return TRUE;
}

void
inf_input_filter_leave (InfInputFilter *filter)
{
  g_array_set_size (filter->levels, filter->levels->len - 1);
}

/**
 * inf_input_filter_new:
 * @root: the canonical absolute path of a directory that the user named
 * @error: as inf_input_filter_enter()
 *
 * Reads the ignore files above @root, so that a project's file also applies to `--input data`.
 *
 * Returns: (transfer full) (nullable): a filter that has not entered @root yet
 */
InfInputFilter *
inf_input_filter_new (const char *root, GError **error)
{
  g_autoptr (InfInputFilter) filter = g_new0 (InfInputFilter, 1);
  g_autofree char *real_root = realpath (root, NULL);

  filter->real_root = g_strdup (real_root ? real_root : root);
  filter->levels = g_array_new (FALSE, FALSE, sizeof (Level));
  g_array_set_clear_func (filter->levels, level_clear);
  for (const char *slash = strchr (root, '/'); slash && slash[1]; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *dir = g_strndup (root, (gsize)(slash - root) + 1);
      struct stat info;

      /* Anybody could have put a file into a directory such as /tmp. */
      if (stat (dir, &info) == 0 && !(info.st_mode & S_ISVTX)
          && !inf_input_filter_enter (filter, dir, error))
        return NULL;
    }
  return g_steal_pointer (&filter);
}

void
inf_input_filter_free (InfInputFilter *filter)
{
  if (!filter)
    return;
  g_array_unref (filter->levels);
  g_free (filter->real_root);
  g_free (filter);
}

/* The directories that @path shares with the root don't count: the user named them. */
static gboolean
has_skipped_name (const InfInputFilter *filter, const char *path)
{
  g_auto (GStrv) names = g_strsplit (path, "/", -1);
  g_auto (GStrv) root = g_strsplit (filter->real_root, "/", -1);
  guint i = 0;

  while (names[i] && root[i] && g_str_equal (names[i], root[i]))
    i++;
  for (; names[i]; i++)
    if (g_strv_contains (skipped_names, names[i]))
      return TRUE;
  return FALSE;
}

/* A state directory contains a private key. It need not be this node's: a home directory on a
 * network file system has one for each machine. */
static gboolean
is_state_dir (const char *path)
{
  g_autofree char *identity = g_build_filename (path, "identity", NULL);
  g_autofree char *jobs = g_build_filename (path, "jobs.db", NULL);

  return g_file_test (identity, G_FILE_TEST_EXISTS) && g_file_test (jobs, G_FILE_TEST_EXISTS);
}

/* Results are also in the state directory, in subdirectories, and are valid inputs. */
static gboolean
is_state_file (const char *real_path)
{
  g_autofree char *dir = g_path_get_dirname (real_path);

  return is_state_dir (dir) && !g_file_test (real_path, G_FILE_TEST_IS_DIR);
}

/* Checks every hop as it is written, too: ~/.ssh may itself be a link to another name. */
static gboolean
link_leads_to_skipped (const InfInputFilter *filter, const char *link)
{
  g_autofree char *real = realpath (link, NULL);
  g_autofree char *path = g_strdup (link);

  for (guint hop = 0; hop < MAX_LINK_HOPS; hop++)
    {
      g_autofree char *target = g_file_read_link (path, NULL);
      g_autofree char *dir = g_path_get_dirname (path);
      g_autofree char *real_dir = target ? realpath (dir, NULL) : NULL;

      if (!real_dir)
        break;
      g_free (path);
      path = g_canonicalize_filename (target, real_dir);
      if (has_skipped_name (filter, path))
        return TRUE;
    }
  return real && (has_skipped_name (filter, real) || is_state_file (real));
}

/**
 * inf_input_filter_skips:
 * @path: a child of the current directory
 * @info: its status; for a symbolic link, that of the target if there is one
 * @is_link: whether @path is a symbolic link
 */
gboolean
inf_input_filter_skips (const InfInputFilter *filter, const char *path, const struct stat *info,
                        gboolean is_link)
{
  if (g_strv_contains (skipped_names, strrchr (path, '/') + 1)
      || (S_ISDIR (info->st_mode) && is_state_dir (path))
      || (is_link && link_leads_to_skipped (filter, path)))
    return TRUE;
  for (guint i = filter->levels->len; i-- > 0;)
    {
      const Level *level = &g_array_index (filter->levels, Level, i);
      InfIgnoreMatch match = level->file ? inf_ignore_file_match (
                                 level->file, path + level->prefix_length, S_ISDIR (info->st_mode))
                                         : INF_IGNORE_NO_MATCH;

      if (match != INF_IGNORE_NO_MATCH)
        return match == INF_IGNORE_EXCLUDED;
    }
  return FALSE;
}
