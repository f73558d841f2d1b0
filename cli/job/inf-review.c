#include "cli/job/inf-review.h"

#include "cli/inf-paged-question.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-input-options.h"
#include "cli/job/inf-software-request.h"
#include "common/inf-error.h"
#include "common/inf-sanitize.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-path-review.h"

#include <string.h>

static const char *const risks[] = {
  [INF_JOB_PATH_UNRESOLVED] = "cannot be resolved",
  [INF_JOB_PATH_OUTSIDE] = "is outside the job file's folder",
  [INF_JOB_PATH_IN_GENERAL_FOLDER]
  = "may be unrelated, because the job file is not in a folder of its own",
  [INF_JOB_PATH_HIDDEN] = "is hidden",
};

static void
add_line (GPtrArray *listing, const char *action, const char *text)
{
  g_autofree char *safe = inf_sanitize_path (text);

  g_ptr_array_add (listing, g_strdup_printf ("  %s %s", action, safe));
}

/* Lists the paths that the user chose: on the command line, or by activating an environment. */
static GPtrArray *
list_approved (const InfJobSpec *spec, const InfJobOptions *options, const char *active_prefix)
{
  GPtrArray *approved = g_ptr_array_new_null_terminated (1, g_free, TRUE);

  for (char **input = inf_record_options_get (&options->fields, "input"); input && *input; input++)
    g_ptr_array_add (approved, inf_job_inputs_split (*input, NULL));
  for (char **item = inf_record_options_get (&options->fields, "with"); item && *item; item++)
    {
      g_autofree char *resolved = inf_software_request_resolve_with (*item);

      if (g_path_is_absolute (resolved))
        g_ptr_array_add (approved, g_steal_pointer (&resolved));
    }
  if (inf_record_options_get (&options->fields, "image"))
    g_ptr_array_add (approved, g_strdup (spec->image));
  if (active_prefix)
    g_ptr_array_add (approved, g_canonicalize_filename (active_prefix, NULL));
  return approved;
}

/* Lists the paths that the job file is responsible for: with the prefix that it activates, and
 * without the variables that the user set with --env. */
static GPtrArray *
list_paths (const char *job_file, const InfJobSpec *spec, const InfJobOptions *options)
{
  g_auto (GStrv) environment = g_get_environ (), env = g_strdupv (spec->env);
  const char *active_prefix = inf_activation_get_prefix ((const char *const *)environment);
  const char *prefix = inf_activation_get_prefix ((const char *const *)spec->software_env);
  g_autoptr (GPtrArray) approved = list_approved (spec, options, active_prefix);
  InfJobSpec from_file = *spec;

  for (char **given = inf_record_options_get (&options->fields, "env"); given && *given; given++)
    {
      g_autofree char *name = g_strndup (*given, strcspn (*given, "="));

      env = g_environ_unsetenv (env, name);
    }
  from_file.env = env;
  if (inf_record_options_get (&options->fields, "each")
      || inf_record_options_get (&options->fields, "each-line"))
    {
      from_file.each = NULL;
      from_file.each_line = NULL;
    }
  if (prefix && g_strcmp0 (prefix, active_prefix) != 0)
    from_file.activate = (char *)prefix;
  return inf_job_paths_list (job_file, &from_file, (const char *const *)approved->pdata);
}

static const char *
choose_option (const InfJobSpec *spec, const InfJobPath *path)
{
  if (path->is_destination)
    return "--to";
  if (spec->image)
    return path->is_software && !g_file_test (path->path, G_FILE_TEST_IS_EXECUTABLE) ? "--image"
                                                                                     : "--input";
  return path->is_software && g_file_test (path->path, G_FILE_TEST_IS_DIR) ? "--with" : "--input";
}

/**
 * inf_job_review_confirm:
 * @path: the job file
 * @spec: its specification, with @options applied
 * @is_quiet: whether to list the local paths only if confirmation is needed
 * @error: %INF_ERROR_DENIED if the user did not confirm, or cannot be asked
 */
gboolean
inf_job_review_confirm (const char *path, const InfJobSpec *spec, const InfJobOptions *options,
                        gboolean is_quiet, GError **error)
{
  g_autoptr (GPtrArray) paths = list_paths (path, spec, options);
  g_autoptr (GPtrArray) listing = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  const InfJobPath *risky = NULL;

  for (guint i = 0; i < paths->len; i++)
    {
      const InfJobPath *used = paths->pdata[i];

      if (used->is_destination && inf_record_options_get (&options->fields, "to"))
        continue;
      add_line (listing, used->is_destination ? "copies output files to" : "sends", used->path);
      if (!risky && used->risk != INF_JOB_PATH_SAFE)
        risky = used;
    }
  if (spec->each)
    add_line (listing, "sends the files that match", spec->each);
  if (spec->internet)
    add_line (listing, "requests internet access to",
              g_str_equal (spec->internet, "*") ? "any domain" : spec->internet);

  g_autofree char *safe_path = inf_sanitize_path (path);
  g_autofree char *heading = g_strdup_printf ("The job in %s:", safe_path);
  char **lines = (char **)listing->pdata;
  if (!risky)
    {
      g_autofree char *text = g_strjoinv ("\n", lines);

      if (*text && !is_quiet)
        inf_terminal_message ("%s\n%s", heading, text);
      return TRUE;
    }
  const char *question = "These paths may include your private files. Run the job anyway?";
  if (inf_paged_question_ask (heading, lines, question) == INF_ANSWER_YES)
    return TRUE;
  return inf_error_set (error, INF_ERROR_DENIED,
                        "the job file %s '%s', which %s; to allow this, name it with %s",
                        risky->is_destination ? "writes to" : "sends", risky->path,
                        risks[risky->risk], choose_option (spec, risky));
}
