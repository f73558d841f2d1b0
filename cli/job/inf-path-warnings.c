#include "cli/job/inf-path-warnings.h"

#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-job-preview.h"
#include "libinfinity/spec/inf-batch-script.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-unsent-arguments.h"

#include <stdlib.h>

#define MAX_NAMED 5

static void
print_unsent (char **unsent)
{
  g_autoptr (GString) names = g_string_new (NULL);
  guint n = g_strv_length (unsent);

  for (guint i = 0; i < MIN (n, MAX_NAMED); i++)
    {
      g_autofree char *safe = inf_text_make_safe (unsent[i]);

      g_string_append_printf (names, "%s'%s'", i > 0 ? ", " : "", safe);
    }
  if (n > MAX_NAMED)
    g_string_append_printf (names, " and %u more", n - MAX_NAMED);
  if (n > 0)
    inf_terminal_message (n > 1 ? "Warning: %s are not sent to the hosts. Send the files that the "
                                  "program reads with --input."
                                : "Warning: %s is not sent to the hosts. If the program reads it, "
                                  "send it with --input.",
                          names->str);
}

static void
print_unsent_variables (const InfJobSpec *spec)
{
  g_auto (GStrv) env = g_get_environ ();
  g_auto (GStrv) names = inf_batch_script_list_unsent_variables (spec, env);

  for (char **name = names; *name; name++)
    inf_terminal_message ("Warning: the script uses $%s, which is not sent to the hosts. Send it "
                          "with '-x %s'.",
                          *name, *name);
}

/**
 * inf_path_warnings_print:
 * @spec: a job whose program is not a built-in task
 * @error: from Jobs1.Preview, which is called only if an argument is not among the inputs
 *
 * Warns if the job won't have the working directory, a local file that an argument names, or a
 * variable that its script uses. The last two are printed even with --quiet, because a program may
 * ignore that they are missing.
 */
gboolean
inf_path_warnings_print (const InfJobSpec *spec, GError **error)
{
  g_autofree char *current_dir = realpath (".", NULL);
  gboolean has_working_dir = spec->working_dir != NULL;
  g_auto (GStrv) unsent = inf_unsent_arguments_list (spec, spec->working_dir ?: current_dir ?: "/");

  if (!has_working_dir && !inf_list_options.is_quiet)
    inf_terminal_message ("The job starts in " INF_JOB_FOLDER_DEFAULT_DIR ", because the working "
                          "directory is a system directory or has an unprintable name.");
  g_autofree char *project = inf_text_make_safe (inf_job_spec_get_project_dir (spec));
  if (spec->project_dir && spec->is_folder_implied)
    inf_terminal_message ("The project folder is %s, because the script changes to it.", project);
  if (inf_project_folder_sends_history (spec))
    inf_terminal_message ("Warning: .git sends the project's whole history to the hosts.");
  /* A directive can request this, so the command line may not show it. */
  g_autofree char *domains = spec->internet ? inf_text_make_safe (spec->internet) : NULL;
  if (spec->is_script && domains && !inf_list_options.is_quiet)
    inf_terminal_message ("The job script requests internet access to %s.", domains);
  if (spec->is_script || spec->is_workflow)
    print_unsent_variables (spec);
  if (!unsent[0])
    return TRUE;
  /* Only infinityd knows which files are part of the software. */
  g_autoptr (InfPreviewView) preview = inf_job_preview_fetch (spec, error);
  if (!preview)
    return FALSE;
  /* Without a working directory, infinityd cannot find the files with relative names. */
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  for (char **name = unsent; *name; name++)
    if ((!has_working_dir && **name != '/')
        || g_strv_contains ((const char *const *)preview->unsent, *name))
      g_strv_builder_add (builder, *name);
  g_auto (GStrv) names = g_strv_builder_end (builder);
  print_unsent (names);
  return TRUE;
}
