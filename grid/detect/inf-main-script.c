#include "grid/detect/inf-main-script.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"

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

/* Returns: whether the user's umask has made even the script owner-only, so that modes don't tell
 *   which files are private */
gboolean
inf_script_shows_strict_umask (const InfJobSpec *spec, const InfJobFindings *findings)
{
  g_autofree char *script = inf_script_find (spec, findings, 0);

  return *script == '/' && inf_umask_hides_file (spec->has_strict_umask, script);
}
