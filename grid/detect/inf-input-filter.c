#include "grid/detect/inf-input-filter.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-ignore-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-tools.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define MAX_IGNORE_FILE_BYTES (1024 * 1024)

/* An ignore file cannot re-include these, because it may come from an untrusted project. */
static gboolean
is_skipped_name (const char *name)
{
  return inf_file_name_is_private (name) || inf_tools_match (INF_TOOL_CACHES, name);
}

/* Only hidden folders have such files, and most paths can skip the patterns. */
static gboolean
is_tool_secret (const char *path)
{
  return strstr (path, "/.") && inf_tools_match (INF_TOOL_SECRETS, path);
}

typedef struct
{
  InfIgnoreFile *file; /* the directory's ignore file, or NULL */
  char *dir;           /* the directory's path, with a final slash */
  char *real_dir;      /* @dir with symbolic links resolved */
  gboolean is_node_state;
} Level;

struct _InfInputFilter
{
  const InfInputNames *names;
  char *root;
  /* One Level per directory: first the parents of the input directory with links resolved, then
   * the directories from "/" down to the one being scanned. */
  GArray *levels;
};

static void
level_clear (gpointer data)
{
  Level *level = data;

  inf_ignore_file_free (level->file);
  g_free (level->dir);
  g_free (level->real_dir);
}

/**
 * inf_input_filter_enter:
 * @dir: the input directory itself, or a child of the directory that was entered last
 * @error: #INF_ERROR_FAILED if the ignore file of @dir can't be read; sending everything instead
 *   could disclose files
 *
 * Descends into @dir and loads its ignore file, if it has one.
 */
gboolean
inf_input_filter_enter (InfInputFilter *filter, const char *dir, GError **error)
{
  g_autofree char *path = g_build_filename (dir, INF_IGNORE_FILE_NAME, NULL);
  g_autofree char *real_dir = realpath (dir, NULL);
  Level level = { 0 };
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
    return inf_error_set (error, INF_ERROR_FAILED, "cannot read '%s': %s", path, problem);
  level.dir = g_build_filename (dir, "/", NULL);
  level.real_dir = g_build_filename (real_dir ? real_dir : dir, "/", NULL);
  level.is_node_state = inf_dir_is_node_state (level.real_dir);
  g_array_append_val (filter->levels, level);
  return TRUE;
}

void
inf_input_filter_leave (InfInputFilter *filter)
{
  g_array_set_size (filter->levels, filter->levels->len - 1);
}

static gboolean
enter_parents (InfInputFilter *filter, const char *root, GError **error)
{
  for (const char *slash = strchr (root, '/'); slash && slash[1]; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *dir = g_strndup (root, (gsize)(slash - root) + 1);
      struct stat info;

      /* Skip shared directories such as /tmp, where any user could have created an ignore file. */
      if (stat (dir, &info) == 0 && !(info.st_mode & S_ISVTX)
          && !inf_input_filter_enter (filter, dir, error))
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_input_filter_new:
 * @root: the canonical absolute path of a directory that the user named
 * @error: as inf_input_filter_enter()
 *
 * Reads the ignore files in the parent directories of @root. The ignore file at the top of a
 * project therefore also applies when only a subdirectory is sent, as with `--input data`.
 *
 * Returns: (transfer full) (nullable): a filter that has not entered @root yet
 */
InfInputFilter *
inf_input_filter_new (const char *root, const InfInputNames *names, GError **error)
{
  g_autoptr (InfInputFilter) filter = g_new0 (InfInputFilter, 1);
  g_autofree char *real_root = inf_path_resolve (root);

  filter->names = names;
  filter->root = g_strdup (root);
  filter->levels = g_array_new (FALSE, FALSE, sizeof (Level));
  g_array_set_clear_func (filter->levels, level_clear);
  if ((!g_str_equal (root, real_root) && !enter_parents (filter, real_root, error))
      || !enter_parents (filter, root, error))
    return NULL;
  return g_steal_pointer (&filter);
}

void
inf_input_filter_free (InfInputFilter *filter)
{
  g_array_unref (filter->levels);
  g_free (filter->root);
  g_free (filter);
}

/* Matches @path against the ignore files of its parent directories, innermost first. @is_real
 * says whether @path has its symbolic links resolved. */
static InfIgnoreMatch
match_levels (const InfInputFilter *filter, const char *path, gboolean is_real,
              gboolean is_directory)
{
  InfIgnoreMatch match = INF_IGNORE_NO_MATCH;

  for (guint i = filter->levels->len; match == INF_IGNORE_NO_MATCH && i-- > 0;)
    {
      const Level *level = &g_array_index (filter->levels, Level, i);
      const char *dir = is_real ? level->real_dir : level->dir;

      if (level->file && g_str_has_prefix (path, dir))
        match = inf_ignore_file_match (level->file, path + strlen (dir), is_directory);
    }
  return match;
}

/* Returns whether @path is hidden, in a hidden folder or only for its owner, and the user has not
 * selected it. The input directory and its parents don't count. */
static gboolean
is_secret (const InfInputFilter *filter, const char *path, const struct stat *info)
{
  if (!strstr (path, "/.") && !inf_input_names_has_secret_mode (filter->names, info))
    return FALSE;
  g_autofree char *part = g_strdup (path);
  gboolean has_secret_mode = inf_input_names_has_secret_mode (filter->names, info);
  gboolean is_hidden = FALSE;

  for (; *part && !inf_path_is_within (filter->root, part); *strrchr (part, '/') = '\0')
    {
      const char *name = strrchr (part, '/') + 1;

      if (inf_input_names_is_selected (filter->names, part))
        break;
      if (*name == '.'
          && (inf_tools_match (INF_TOOL_NEEDED, name) || inf_file_name_is_metadata (name)))
        has_secret_mode = FALSE;
      else if (*name == '.')
        is_hidden |= match_levels (filter, part, FALSE,
                                   S_ISDIR (info->st_mode) || !g_str_equal (part, path))
                     != INF_IGNORE_INCLUDED;
    }
  return (is_hidden || has_secret_mode) && !inf_input_names_leads_to_selected (filter->names, path);
}

static gboolean
is_venv (const char *dir)
{
  g_autofree char *marker = g_build_filename (dir, "pyvenv.cfg", NULL);
  struct stat info;

  return lstat (marker, &info) == 0 && S_ISREG (info.st_mode);
}

/**
 * inf_input_filter_check:
 * @path: an entry of the directory that was entered last
 * @info: the status of @path; for a symbolic link to a directory, that of the directory
 */
InfInputVerdict
inf_input_filter_check (const InfInputFilter *filter, const char *path, const struct stat *info)
{
  const Level *current = &g_array_index (filter->levels, Level, filter->levels->len - 1);
  const char *name = strrchr (path, '/') + 1;
  g_autofree char *real_path = g_strconcat (current->real_dir, name, NULL);
  gboolean is_directory = S_ISDIR (info->st_mode);
  InfIgnoreMatch match = match_levels (filter, path, FALSE, is_directory);

  if (match == INF_IGNORE_NO_MATCH && !g_str_equal (path, real_path))
    match = match_levels (filter, real_path, TRUE, is_directory);
  if (match == INF_IGNORE_EXCLUDED)
    return INF_INPUT_IGNORED;
  if (is_skipped_name (name) || is_tool_secret (path) || is_tool_secret (real_path))
    return INF_INPUT_SKIPPED;
  if (is_directory ? inf_dir_is_node_state (path) || is_venv (path)
                   : current->is_node_state || inf_file_is_login_token (real_path))
    return INF_INPUT_SKIPPED;
  if (match != INF_IGNORE_INCLUDED && is_secret (filter, path, info)
      && !inf_input_names_is_record (filter->names, path, is_directory))
    return INF_INPUT_SKIPPED;
  return INF_INPUT_SENT;
}

/**
 * inf_input_filter_skips:
 * @root: as for inf_input_filter_new(), or a file
 * @path: @root itself, or a path in it
 *
 * Returns: whether sending @root leaves out @path; also after an error
 */
gboolean
inf_input_filter_skips (const char *root, const InfInputNames *names, const char *path)
{
  g_auto (GStrv) components = g_strsplit (inf_path_get_below (path, root), "/", -1);
  g_autofree char *current = g_strdup (root);

  if (!components[0])
    return FALSE;
  g_autoptr (InfInputFilter) filter = inf_input_filter_new (root, names, NULL);
  for (char **name = components; filter && *name; name++)
    {
      struct stat info;

      if (!inf_input_filter_enter (filter, current, NULL))
        return TRUE;
      inf_set_string (&current, g_build_filename (current, *name, NULL));
      if (stat (current, &info) != 0
          || inf_input_filter_check (filter, current, &info) != INF_INPUT_SENT)
        return TRUE;
    }
  return filter == NULL;
}
