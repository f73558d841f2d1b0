#include "grid/detect/inf-main-script.h"

#include "grid/detect/inf-source-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <string.h>
#include <sys/stat.h>

#define INTERPRETER "(^|/)((ba|da|k|z)?sh|python|perl|Rscript)[\\d.]*$"

/* Returns: (transfer full): the script that the program interprets, or else the program */
char *
inf_script_find (const InfJobSpec *spec, const InfJobFindings *findings, guint command)
{
  const char *program = inf_job_spec_get_program (spec, command);
  gboolean is_in_project = inf_path_is_within (program, inf_job_spec_get_project_dir (spec));
  gboolean is_interpreter = g_regex_match_simple (INTERPRETER, program, G_REGEX_RAW, 0);

  for (char **arg = inf_job_spec_get_args (spec, command); *arg; arg++)
    {
      g_autofree char *path = inf_job_spec_find_local_path (spec, findings, *arg);

      if (path && g_file_test (path, G_FILE_TEST_IS_REGULAR))
        {
          gboolean is_named_script
              = !is_in_project && g_regex_match_simple (INF_SCRIPT_NAME, path, G_REGEX_RAW, 0);

          return g_strdup (is_interpreter || is_named_script ? path : program);
        }
      /* After a word that is no option, or after -m, a file is only an argument. */
      if (**arg != '-' || g_str_has_prefix (*arg, "-m"))
        is_interpreter = FALSE;
    }
  return g_strdup (program);
}

static gboolean
is_owner_only (const char *path)
{
  struct stat info;

  return stat (path, &info) == 0 && !(info.st_mode & (S_IRGRP | S_IROTH));
}

/* @script: from inf_script_find() for @command
 * Returns: whether it shows that all of the user's files are owner-only, as with umask 077 */
gboolean
inf_script_shows_strict_umask (const InfJobSpec *spec, const char *script, guint command)
{
  const char *dir = inf_job_spec_get_working_dir (spec);

  if (*script != '/' || !is_owner_only (script))
    return FALSE;
  if (!is_owner_only (dir) || inf_project_folder_is_general (dir))
    return FALSE;
  if (g_str_equal (script, inf_job_spec_get_program (spec, command)))
    return TRUE;
  /* Any private file can be an argument, so its mode alone shows nothing. */
  g_autofree char *head = inf_source_read (script, strlen ("#!"));
  return g_regex_match_simple (INF_SCRIPT_NAME, script, G_REGEX_RAW, 0)
         || g_strcmp0 (head, "#!") == 0;
}
