#include "libinfinity/spec/inf-private-files.h"
#include "common/inf-dir.h"
#include "common/inf-paths.h"
#include "common/inf-umask.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>
#include <sys/stat.h>

gboolean
inf_file_name_is_version_control (const char *name)
{
  return inf_tools_match (INF_TOOL_VERSION_CONTROL, name);
}

/* Returns whether files or directories called @name hold credentials or a project's history. */
gboolean
inf_file_name_is_never_sent (const char *name)
{
  return inf_file_name_is_version_control (name) || inf_tools_match (INF_TOOL_NEVER_SENT, name);
}

/* Returns whether @name is hidden, but belongs to a data set or to a tool's record of its work.
 * Such files are sent and copied back like visible ones. */
gboolean
inf_file_name_is_metadata (const char *name)
{
  return inf_tools_match (INF_TOOL_METADATA, name);
}

static gboolean
has_neighbor (const char *path, const char *const *names)
{
  g_autofree char *dir = g_path_get_dirname (path);

  for (; *names; names++)
    if (inf_dir_has_marker (dir, *names))
      return TRUE;
  return FALSE;
}

/* Returns whether the absolute @path holds a tool's login. */
gboolean
inf_file_is_login_token (const char *path)
{
  const char *name = basename (path);

  for (const char *const *end = inf_tools_get (INF_TOOL_LOGINS); *end; end++)
    if (g_str_has_suffix (path, *end))
      return !g_file_test (path, G_FILE_TEST_IS_DIR);
  if (!inf_tools_match (INF_TOOL_LOGIN_NAMES, name))
    return FALSE;
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    if (g_strv_contains (tool->values[INF_TOOL_LOGIN_NAMES], name)
        && has_neighbor (path, tool->values[INF_TOOL_LOGIN_NEIGHBORS]))
      return g_file_test (path, G_FILE_TEST_IS_REGULAR);
  return FALSE;
}

/* Returns whether this process makes only owner-only files, as with umask 077. Unlike umask(), it
 * is thread-safe. */
gboolean
inf_umask_is_strict (void)
{
  guint mask;

  return inf_umask_read (&mask) && (mask & S_IRGRP) && (mask & S_IROTH);
}

/* Returns whether only its owner can read a file or folder of this @mode. */
gboolean
inf_file_mode_is_private (guint mode)
{
  return !(mode & (S_IRGRP | S_IROTH));
}

/* Returns whether a whole word of @name says that the file or folder is private. */
gboolean
inf_file_name_suggests_secret (const char *name)
{
  g_autofree char *lower = g_ascii_strdown (name, -1);

  return inf_tools_match (INF_TOOL_PRIVATE_WORDS, lower);
}

/* Returns whether a strict umask has made even @path owner-only, so that modes say nothing. */
gboolean
inf_umask_hides_file (gboolean is_strict, const char *path)
{
  struct stat info;

  return is_strict && lstat (path, &info) == 0 && inf_file_mode_is_private (info.st_mode);
}

/* Returns whether @path, or a folder between it and @top, is private by its name or its mode. This
 * is for a path that the user has not chosen, so no answer or pattern makes an exception. */
gboolean
inf_path_is_private (const char *top, const char *path, gboolean ignores_modes)
{
  g_autofree char *part = g_strdup (path);
  struct stat info;

  for (; *part && !inf_path_is_within (top, part); *strrchr (part, '/') = '\0')
    {
      const char *name = strrchr (part, '/') + 1;

      if (inf_file_name_is_never_sent (name) || inf_file_name_suggests_secret (name))
        return TRUE;
      if (!ignores_modes && stat (part, &info) == 0 && inf_file_mode_is_private (info.st_mode))
        return TRUE;
    }
  return FALSE;
}

/* Returns whether @path is the state directory of any Infinity node, which contains a private
 * key. It need not be this node's, because a home directory on a network file system has a state
 * directory for each machine. Their parts on the local disk count too. */
gboolean
inf_dir_is_node_state (const char *path)
{
  return g_str_has_prefix (path, INF_PATHS_LOCAL_PREFIX)
         || (inf_dir_has_marker (path, "identity") && inf_dir_has_marker (path, "jobs.db"));
}
