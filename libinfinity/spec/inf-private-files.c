#include "libinfinity/spec/inf-private-files.h"
#include "common/inf-dir.h"
#include "common/inf-paths.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>
#include <sys/stat.h>

#define MAX_SECRET_BYTES (64 * 1024)

gboolean
inf_file_name_is_version_control (const char *name)
{
  return inf_tools_match (INF_TOOL_VERSION_CONTROL, name);
}

/* Returns whether files or directories called @name hold credentials or a project's history. */
gboolean
inf_file_name_is_private (const char *name)
{
  return inf_file_name_is_version_control (name) || inf_tools_match (INF_TOOL_PRIVATE, name);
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
  g_autofree char *status = NULL;

  if (!g_file_get_contents ("/proc/self/status", &status, NULL, NULL))
    return FALSE;
  const char *line = strstr (status, "\nUmask:");
  guint64 mask = line ? g_ascii_strtoull (line + strlen ("\nUmask:"), NULL, 8) : 0;
  return (mask & S_IRGRP) && (mask & S_IROTH);
}

/* Returns whether a file is small, and only its owner can read it. */
gboolean
inf_file_mode_is_private (guint mode, guint64 size_bytes)
{
  return S_ISREG (mode) && size_bytes < MAX_SECRET_BYTES && !(mode & (S_IRGRP | S_IROTH));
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
