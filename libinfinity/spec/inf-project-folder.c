#include "libinfinity/spec/inf-project-folder.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-unsent-arguments.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A job runs in a copy of its working directory, the project folder, and its outputs are copied
 * back there. These functions may block, but never read a directory. */

#define LARGE_FILES 10000
#define LARGE_BYTES (100 * 1024 * 1024)

/* Returns: whether @path leads into a folder such as ~/.ssh, or into a node's state directory apart
 *   from its job results */
static gboolean
is_private (const char *path)
{
  g_autofree char *real = inf_path_resolve (path);
  const char *child = "";

  for (char *slash; (slash = strrchr (real, '/')); *slash = '\0', child = slash + 1)
    if (inf_file_name_is_private (slash + 1)
        || (inf_dir_is_node_state (real) && !g_str_equal (child, "results")))
      return TRUE;
  return FALSE;
}

gboolean
inf_project_folder_is_usable (const char *folder)
{
  return inf_job_folder_can_cover (folder) && !is_private (folder);
}

/* Returns: whether @folder is a place where unrelated files collect, such as Downloads, or is in a
 *   hidden folder of the home directory, such as ~/.config */
gboolean
inf_project_folder_is_general (const char *folder)
{
  g_autofree char *real = inf_path_resolve (folder), *home = inf_path_resolve (g_get_home_dir ());
  g_autofree char *downloads = g_build_filename (g_get_home_dir (), "Downloads", NULL);
  const char *others[G_USER_N_DIRECTORIES + 3] = { downloads, "/tmp", g_get_tmp_dir () };

  for (GUserDirectory i = 0; i < G_USER_N_DIRECTORIES; i++)
    others[3 + i] = g_get_user_special_dir (i);
  for (guint i = 0; i < G_N_ELEMENTS (others); i++)
    {
      g_autofree char *other = others[i] ? inf_path_resolve (others[i]) : NULL;

      if (g_strcmp0 (other, real) == 0)
        return TRUE;
    }
  return inf_path_is_within (home, real) || *(inf_path_get_below (real, home) ?: "") == '.';
}

/* Returns: whether a program, an argument or the array's files of @spec, which has no inputs yet,
 *   are in its working directory */
gboolean
inf_project_folder_is_used (const InfJobSpec *spec)
{
  if (!spec->working_dir)
    return FALSE;
  const char *list = spec->each ?: spec->each_line;
  g_autofree char *path
      = list && *list != '~' ? g_canonicalize_filename (list, spec->working_dir) : NULL;
  if (path && inf_path_is_within (path, spec->working_dir))
    return TRUE;
  for (guint i = 0; i <= spec->commands->len; i++)
    if (inf_path_is_within (inf_job_spec_get_program (spec, i), spec->working_dir))
      return TRUE;
  g_auto (GStrv) names = inf_unsent_arguments_list_inside (spec);
  return names[0] != NULL;
}

/* An argument such as "Documents" or ".ssh/id_rsa" is no consent to send that path. */
static void
add_named_files (InfJobSpec *spec)
{
  g_auto (GStrv) names = inf_unsent_arguments_list_inside (spec);

  for (char **name = names; *name; name++)
    {
      g_autofree char *path = g_build_filename (spec->working_dir, *name, NULL);

      if (**name != '.' && !strstr (*name, "/.") && g_file_test (path, G_FILE_TEST_IS_REGULAR)
          && !is_private (path))
        inf_job_spec_add_input (spec, *name, path);
    }
}

/**
 * inf_project_folder_add:
 * @spec: with its arguments, and the project folder as its working directory
 *
 * Sends the folder, or only the files that the arguments or the job script name if it is a general
 * folder.
 *
 * Unless @spec has a destination, the outputs are copied to the folder, if that is writable.
 * A private folder is neither sent nor written to.
 *
 * Returns: whether the whole folder is sent
 */
gboolean
inf_project_folder_add (InfJobSpec *spec)
{
  const char *folder = spec->working_dir;
  InfJobInput top = { (char *)INF_JOB_INPUT_TOP, spec->working_dir };

  if (!folder || !inf_project_folder_is_usable (folder))
    return FALSE;
  if (!spec->to && access (folder, W_OK) == 0)
    spec->to = g_strdup (folder);
  if (inf_job_spec_has_input (spec, folder))
    return TRUE;
  if (inf_project_folder_is_general (folder))
    {
      add_named_files (spec);
      return FALSE;
    }
  /* It comes first, because a later input replaces the files of an earlier one. */
  g_ptr_array_insert (spec->inputs, 0, inf_record_copy (&inf_job_input_type, &top));
  return TRUE;
}

/* Returns: whether the user must confirm before a program's folder of this size is sent */
gboolean
inf_project_folder_is_large (guint64 n_files, guint64 size_bytes)
{
  return n_files > LARGE_FILES || size_bytes > LARGE_BYTES;
}
