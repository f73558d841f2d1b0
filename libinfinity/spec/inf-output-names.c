#include "libinfinity/spec/inf-output-names.h"

#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-tools.h"

/* The names that a host's files must not have even in a new folder. The export of a result and the
 * copy from a running job share these rules. Paths are relative to the destination. */

/* Tools run code from these files as soon as the user starts them in the folder. */
gboolean
inf_output_path_is_refused (const char *path)
{
  g_auto (GStrv) components = g_strsplit (path, "/", -1);

  for (char **name = components; *name; name++)
    if (inf_file_name_is_version_control (*name) || inf_tools_match (INF_TOOL_NEVER_COPIED, *name))
      return TRUE;
  return FALSE;
}

/* Returns whether @path has a name that turns its folder into a venv, a conda environment, a node's
 * state directory or a project. That changes what later jobs send. */
gboolean
inf_output_path_changes_folder_kind (const char *path)
{
  g_auto (GStrv) components = g_strsplit (path, "/", -1);

  for (char **name = components; *name; name++)
    if (inf_tools_match (INF_TOOL_FOLDER_MARKERS, *name))
      return TRUE;
  return FALSE;
}

/* @folder_length: how much of @path names the folder, including its slash */
static gboolean
is_repository (const char *path, int folder_length, InfHasPathFunc has_path,
               gconstpointer user_data)
{
  g_autofree char *head = g_strdup_printf ("%.*sHEAD", folder_length, path);

  if (!has_path (head, user_data))
    return FALSE;
  g_autofree char *refs = g_strdup_printf ("%.*srefs", folder_length, path);
  /* The file "commondir" says that "refs" is elsewhere. */
  g_autofree char *commondir = g_strdup_printf ("%.*scommondir", folder_length, path);
  return has_path (refs, user_data) || has_path (commondir, user_data);
}

/* Returns whether Git would take a parent of @path for a repository. A repository needs no special
 * name, and its configuration can run commands. */
gboolean
inf_output_path_is_in_repository (const char *path, InfHasPathFunc has_path,
                                  gconstpointer user_data)
{
  for (int i = 0; path[i]; i++)
    {
      gboolean starts_component = i == 0 || path[i - 1] == '/';

      if (starts_component && is_repository (path, i, has_path, user_data))
        return TRUE;
    }
  return FALSE;
}
