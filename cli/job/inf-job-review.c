#include "cli/job/inf-job-review.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-software-request.h"
#include "common/inf-activation.h"
#include "common/inf-error.h"
#include "common/inf-job-paths.h"

#include <string.h>

static const char *const risks[] = {
  [INF_JOB_PATH_UNRESOLVED] = "cannot be resolved",
  [INF_JOB_PATH_OUTSIDE] = "is outside the job file's folder",
  [INF_JOB_PATH_IN_GENERAL_FOLDER]
  = "may be unrelated, because the job file is not in a folder of its own",
  [INF_JOB_PATH_HIDDEN] = "is hidden",
};

static void
add_line (GString *listing, const char *action, const char *text)
{
  g_autofree char *safe = inf_text_make_safe (text);

  g_string_append_printf (listing, "\n  %s %s", action, safe);
}

/* Lists the paths that the user chose: on the command line, or by activating an environment. */
static GPtrArray *
list_approved (const InfJobOptions *options, const char *active_prefix)
{
  GPtrArray *approved = g_ptr_array_new_null_terminated (1, g_free, TRUE);

  for (char **input = options->inputs; input && *input; input++)
    g_ptr_array_add (approved, inf_job_request_split_input (*input, NULL));
  for (char **item = options->with; item && *item; item++)
    {
      g_autofree char *resolved = inf_software_request_resolve_with (*item);

      if (g_path_is_absolute (resolved))
        g_ptr_array_add (approved, g_steal_pointer (&resolved));
    }
  if (options->image)
    g_ptr_array_add (approved, g_canonicalize_filename (options->image, NULL));
  if (active_prefix)
    g_ptr_array_add (approved, g_canonicalize_filename (active_prefix, NULL));
  return approved;
}

/* Returns @spec as the job file is responsible for it: with the prefix that it activates, and
 * without the variables that the user set with --env. */
static GVariant *
attribute_to_file (GVariant *spec, const InfJobOptions *options, const char *active_prefix)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (spec);
  g_autofree const char **variables = NULL;
  g_auto (GStrv) env = NULL;

  g_variant_lookup (spec, "software-env", "^a&s", &variables);
  const char *prefix = inf_activation_get_prefix (variables);
  if (prefix && g_strcmp0 (prefix, active_prefix) != 0)
    g_variant_dict_insert (&dict, "activate", "s", prefix);
  g_variant_lookup (spec, "env", "^as", &env);
  for (char **given = options->env; env && given && *given; given++)
    {
      g_autofree char *name = g_strndup (*given, strcspn (*given, "="));

      env = g_environ_unsetenv (env, name);
    }
  if (env)
    g_variant_dict_insert (&dict, "env", "^as", env);
  return g_variant_ref_sink (g_variant_dict_end (&dict));
}

static const char *
choose_option (GVariant *spec, const InfJobPath *path)
{
  if (path->is_destination)
    return "--to";
  if (g_variant_lookup (spec, "image", "&s", NULL))
    return path->is_software && !g_file_test (path->path, G_FILE_TEST_IS_EXECUTABLE) ? "--image"
                                                                                     : "--input";
  return path->is_software && g_file_test (path->path, G_FILE_TEST_IS_DIR) ? "--with" : "--input";
}

/**
 * inf_job_review_confirm:
 * @path: the job file
 * @spec: its specification, with @options applied
 * @is_quiet: whether to list the local paths only if confirmation is needed
 * @error: %INF_ERROR_DENIED if the user did not confirm, or there is no terminal to ask on
 */
gboolean
inf_job_review_confirm (const char *path, GVariant *spec, const InfJobOptions *options,
                        gboolean is_quiet, GError **error)
{
  g_auto (GStrv) environment = g_get_environ ();
  const char *active_prefix = inf_activation_get_prefix ((const char *const *)environment);
  g_autoptr (GPtrArray) approved = list_approved (options, active_prefix);
  g_autoptr (GVariant) from_file = attribute_to_file (spec, options, active_prefix);
  g_autoptr (GString) listing = g_string_new (NULL);
  g_autoptr (GVariantIter) puts = NULL;
  const InfJobPath *risky = NULL;
  const char *text;

  g_autoptr (GPtrArray) paths
      = inf_job_paths_list (path, from_file, (const char *const *)approved->pdata);
  for (guint i = 0; i < paths->len; i++)
    {
      const InfJobPath *used = paths->pdata[i];

      if (used->is_destination && options->to)
        continue;
      add_line (listing, used->is_destination ? "copies output files to" : "sends", used->path);
      if (!risky && used->risk != INF_JOB_PATH_SAFE)
        risky = used;
    }
  g_variant_lookup (spec, "put", "as", &puts);
  while (puts && g_variant_iter_next (puts, "&s", &text))
    add_line (listing, "stores in the hash table:", text);
  if (g_variant_lookup (spec, "internet", "&s", &text))
    add_line (listing, "requests internet access to",
              g_str_equal (text, "*") ? "any domain" : text);

  if (listing->len > 0 && (!is_quiet || risky))
    inf_terminal_message ("The job in %s:%s", path, listing->str);
  if (!risky
      || inf_terminal_confirm ("These paths may include your private files. Run the job anyway?"))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
               "the job file %s '%s', which %s; to allow this, name it with %s",
               risky->is_destination ? "writes to" : "sends", risky->path, risks[risky->risk],
               choose_option (spec, risky));
  return FALSE;
}
