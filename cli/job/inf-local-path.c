#include "cli/job/inf-local-path.h"

#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "common/inf-disabled-link.h"
#include "common/inf-error.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* Resolves and checks the paths on a job's command line. The checks set a #GFileError, or
 * %INF_ERROR_INVALID for a folder that must not be sent. */

/* Returns the current directory without symbolic links, unlike the shell's name for it. */
char *
inf_local_path_dup_current_dir (void)
{
  char *real = realpath (".", NULL);

  return real ? real : g_get_current_dir ();
}

/* Returns: (transfer full): the project of a job script in the current directory */
char *
inf_local_path_dup_project (void)
{
  g_autoptr (InfJobSpec) spec = inf_record_new (&inf_job_spec_type);
  g_autofree char *dir = inf_local_path_dup_current_dir ();

  inf_job_spec_set_dirs (spec, dir);
  inf_project_folder_apply (spec, TRUE);
  return g_strdup (inf_job_spec_get_project_dir (spec));
}

/* Resolves @path as the kernel would: ".." is the parent of the real current directory. */
char *
inf_local_path_make_absolute (const char *path)
{
  g_autofree char *real_dir = inf_local_path_dup_current_dir (), *shell_dir = g_get_current_dir ();
  g_autofree char *absolute = g_canonicalize_filename (path, real_dir);
  const char *below = inf_path_get_below (absolute, shell_dir);

  return below ? g_build_filename (real_dir, below, NULL) : g_steal_pointer (&absolute);
}

/* Arguments are valid UTF-8, as D-Bus requires, but the working directory may not be. */
gboolean
inf_local_path_check_encoding (const char *path, GError **error)
{
  if (g_utf8_validate (path, -1, NULL))
    return TRUE;
  g_autofree char *shown = g_filename_display_name (path);
  g_set_error (error, G_FILE_ERROR, G_FILE_ERROR_INVAL,
               "the path '%s' is not valid UTF-8; rename the folder", shown);
  return FALSE;
}

/* Returns: whether @path is missing, but a job that @spec depends on may create it. Says so,
 *   because a typo would otherwise be noticed only when that job has ended */
gboolean
inf_local_path_may_appear (const InfJobSpec *spec, const char *path)
{
  if (!spec->after[0] || !g_utf8_validate (path, -1, NULL))
    return FALSE;
  if (access (path, F_OK) == 0 || errno != ENOENT)
    return FALSE;
  g_autofree char *safe = inf_text_make_safe (path);
  if (!inf_list_options.is_quiet)
    inf_terminal_message ("'%s' does not exist yet; an earlier job must create it.", safe);
  return TRUE;
}

/* Checks the file here so that a wrong path is reported at once. infinityd reads it only later,
 * from another working directory. */
gboolean
inf_local_path_check_file (const char *path, int access_mode, GError **error)
{
  struct stat info;

  if (!inf_local_path_check_encoding (path, error) || !inf_disabled_link_check_path (path, error))
    return FALSE;
  if (stat (path, &info) == 0 && !S_ISREG (info.st_mode))
    {
      g_set_error (error, G_FILE_ERROR, G_FILE_ERROR_FAILED, "'%s' is not a regular file", path);
      return FALSE;
    }
  if (access (path, access_mode) != 0)
    {
      int saved = errno;
      g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (saved), "cannot access '%s': %s",
                   path, g_strerror (saved));
      return FALSE;
    }
  return TRUE;
}

/* Rejects a folder that contains the home directory, because that would send keys and passwords
 * to other nodes. */
static gboolean
check_folder (const char *path, GError **error)
{
  g_autofree char *inside
      = g_str_has_suffix (path, "/") ? g_strdup (path) : g_strconcat (path, "/", NULL);
  g_autofree char *home = g_strconcat (g_get_home_dir (), "/", NULL);

  if (!inf_local_path_check_encoding (path, error))
    return FALSE;
  if (g_str_has_prefix (home, inside))
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "cannot send '%s': it contains your whole home directory; choose a subfolder", path);
  if (access (path, R_OK | X_OK) == 0)
    return TRUE;
  int saved = errno;
  g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (saved), "cannot access '%s': %s", path,
               g_strerror (saved));
  return FALSE;
}

gboolean
inf_local_path_check_input (const char *absolute, GError **error)
{
  return g_file_test (absolute, G_FILE_TEST_IS_DIR)
             ? check_folder (absolute, error)
             : inf_local_path_check_file (absolute, R_OK, error);
}

/* Checks the destination now. Outputs are copied only after the job has been paid for, which is
 * too late to report an unwritable directory. */
gboolean
inf_local_path_check_destination (const char *directory, GError **error)
{
  g_autofree char *nearest = g_strdup (directory);
  int saved;

  while (!g_file_test (nearest, G_FILE_TEST_EXISTS) && !g_str_equal (nearest, "/"))
    {
      char *parent = g_path_get_dirname (nearest);
      g_free (nearest);
      nearest = parent;
    }
  if (access (nearest, W_OK | X_OK) == 0 && g_file_test (nearest, G_FILE_TEST_IS_DIR))
    return TRUE;
  saved = g_file_test (nearest, G_FILE_TEST_IS_DIR) ? EACCES : ENOTDIR;
  g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (saved),
               "cannot write output files to '%s': %s: %s", directory, nearest, g_strerror (saved));
  return FALSE;
}
