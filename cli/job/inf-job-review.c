#include "cli/job/inf-job-review.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "common/inf-error.h"
#include "common/inf-job-paths.h"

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
  g_autoptr (GPtrArray) approved = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GString) listing = g_string_new (NULL);
  g_autoptr (GVariantIter) puts = NULL;
  const InfJobPath *risky = NULL;
  const char *text;

  for (char **input = options->inputs; input && *input; input++)
    g_ptr_array_add (approved, inf_job_request_split_input (*input, NULL));
  g_ptr_array_add (approved, NULL);
  g_autoptr (GPtrArray) paths
      = inf_job_paths_list (path, spec, (const char *const *)approved->pdata);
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
               risky->is_destination ? "--to" : "--input");
  return FALSE;
}
