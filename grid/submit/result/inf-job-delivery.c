#include "grid/submit/result/inf-job-delivery.h"

#include "grid/detect/inf-installation.h"
#include "grid/submit/inputs/inf-approvals.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-export-notices.h"
#include "results/inf-output-folders.h"

#include <string.h>

/* Hosts decide how many there are, and the job's record must stay small. */
#define MAX_OUTPUT_FOLDERS 100

#define MAX_PENDING 100

static gboolean
has_hidden_name (const char *path)
{
  return *path == '.' || strstr (path, "/.");
}

static gboolean
is_visible_in (const char *place, const char *folder)
{
  return g_str_equal (place, folder)
         || !has_hidden_name (inf_path_get_below (place, folder) ?: ".");
}

/* Returns: whether the output with the job path @path has no hidden name below the folder where the
 *   job starts, or below one of its inputs. Those folders may be hidden themselves */
gboolean
inf_job_delivery_is_visible (const InfJob *job, const char *path)
{
  const InfJobSpec *spec = job->spec;
  const char *working_dir = inf_job_spec_get_working_dir (spec);

  if (!has_hidden_name (path))
    return TRUE;
  g_autofree char *place = inf_job_path_to_absolute (inf_job_spec_get_project_dir (spec), path);
  if (is_visible_in (place, working_dir))
    return TRUE;
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      g_autofree char *folder = g_canonicalize_filename (input->name, working_dir);

      if (is_visible_in (place, folder))
        return TRUE;
    }
  for (char **input = job->findings->chosen_inputs; *input; input++)
    if (is_visible_in (place, *input))
      return TRUE;
  return FALSE;
}

/* Returns: (transfer full): the outputs with a note from @first to @last, in the form of
 *   InfJob.undelivered. Visible ones come first, so that hidden ones cannot displace them */
static char **
list_pending (const InfJob *job, const InfExportSummary *report, InfExportNote first,
              InfExportNote last)
{
  g_autoptr (GPtrArray) visible = g_ptr_array_new (), hidden = g_ptr_array_new ();
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();

  for (InfExportNote note = first; note <= last; note++)
    for (guint i = 0; note != INF_EXPORT_OUTSIDE && i < report->paths[note]->len; i++)
      {
        char *path = report->paths[note]->pdata[i];

        g_ptr_array_add (inf_job_delivery_is_visible (job, path) ? visible : hidden, path);
      }
  g_ptr_array_extend (visible, hidden, NULL, NULL);
  for (guint i = 0; i < MIN (visible->len, MAX_PENDING); i++)
    g_strv_builder_add (paths, visible->pdata[i]);
  if (visible->len > MAX_PENDING)
    g_strv_builder_add (paths, INF_JOB_ALL_OUTPUTS);
  return g_strv_builder_end (paths);
}

/* Adds the paths before the first hidden one. These may end with %INF_JOB_ALL_OUTPUTS. */
static void
add_visible (GStrvBuilder *paths, const InfJob *job, char **pending)
{
  for (; *pending; pending++)
    {
      if (!g_str_equal (*pending, INF_JOB_ALL_OUTPUTS)
          && !inf_job_delivery_is_visible (job, *pending))
        return;
      g_strv_builder_add (paths, *pending);
    }
}

/* Returns: (transfer full): the visible outputs that were withheld or could not be copied */
char **
inf_job_delivery_list_pending (const InfJob *job)
{
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();

  add_visible (paths, job, job->delivery.undelivered);
  add_visible (paths, job, job->delivery.withheld);
  return g_strv_builder_end (paths);
}

/* Removes the delivered outputs from @pending. Returns whether that emptied it. */
static gboolean
remove_delivered (const InfExportSummary *report, char **pending, gboolean is_all_delivered)
{
  guint n_left = 0, i;

  for (i = 0; pending[i]; i++)
    {
      char *path = g_steal_pointer (&pending[i]);
      /* An output for an input folder is left out of a copy to another directory. */
      gboolean is_left_out = g_ptr_array_find_with_equal_func (report->paths[INF_EXPORT_OUTSIDE],
                                                               path, g_str_equal, NULL);
      gboolean is_delivered = is_all_delivered && !report->is_partial && !is_left_out;

      for (InfExportNote note = 0; note <= INF_EXPORT_NOT_EXECUTABLE; note++)
        is_delivered
            |= g_ptr_array_find_with_equal_func (report->paths[note], path, g_str_equal, NULL);
      if (is_delivered)
        g_free (path);
      else
        pending[n_left++] = path;
    }
  return i > 0 && n_left == 0;
}

static bool
is_error (const InfCause *notice)
{
  return notice->severity == INF_SEVERITY_ERROR;
}

/* Replaces either the errors of the copy, or its other notices. */
static void
replace_notices (InfJob *job, const InfExportSummary *report, bool are_errors)
{
  GPtrArray *notices = job->delivery.notices;
  g_autoptr (GPtrArray) new_notices = inf_record_list_new ();

  inf_export_notices_add (new_notices, report);
  for (guint i = new_notices->len; i-- > 0;)
    if (is_error (new_notices->pdata[i]) != are_errors)
      g_ptr_array_remove_index (new_notices, i);
  for (guint i = notices->len; i-- > 0;)
    if (is_error (notices->pdata[i]) == are_errors)
      g_ptr_array_remove_index (notices, i);
  inf_notices_add_abridged (notices, new_notices);
}

/**
 * inf_job_delivery_update:
 * @is_first: whether this is the copy to the job's own destination, when the job ends
 *
 * Records in @job which outputs have not reached the user. A later export only delivers some.
 *
 * Returns: whether @job may have changed
 */
gboolean
inf_job_delivery_update (const InfExportSummary *report, InfJob *job, gboolean is_first)
{
  g_auto (GStrv) withheld = list_pending (job, report, INF_EXPORT_REBUILT, INF_EXPORT_REFUSED);
  g_auto (GStrv) undelivered = list_pending (job, report, INF_EXPORT_CONFLICT, INF_EXPORT_FAILED);
  gboolean is_complete_copy = !report->is_partial && !undelivered[0];

  /* A dependent job looks for the outputs there. */
  if (is_complete_copy)
    {
      char **folders = inf_output_folders_list (report);

      job->delivery.n_copied = report->n_delivered;
      job->delivery.copied_bytes = report->delivered_bytes;
      job->delivery.n_output_folders = g_strv_length (folders);
      inf_output_folders_truncate (folders, MAX_OUTPUT_FOLDERS);
      inf_set_strv (&job->delivery.output_folders, folders);
      inf_set_string (&job->delivery.copied_to, g_strdup (report->directory));
    }
  if (!is_first && !job->delivery.withheld[0] && !job->delivery.undelivered[0])
    return is_complete_copy;
  gboolean has_all = remove_delivered (report, job->delivery.undelivered, !undelivered[0]);
  gboolean has_withheld
      = remove_delivered (report, job->delivery.withheld, !undelivered[0] && !withheld[0]);
  /* Only a copy of all outputs can tell which of the unlisted ones are left. */
  gboolean has_unlisted
      = g_strv_contains ((const char *const *)job->delivery.withheld, INF_JOB_ALL_OUTPUTS);
  has_withheld |= has_unlisted && !report->is_partial;
  /* A first copy that failed altogether found nothing to withhold, so its retry is recorded too. */
  if (is_first || has_withheld || (has_all && !report->is_partial))
    {
      job->delivery.withholds_data = report->withholds_data;
      inf_set_strv (&job->delivery.withheld, g_steal_pointer (&withheld));
      replace_notices (job, report, false);
    }
  if (is_first || has_all)
    {
      inf_set_string (&job->delivery.copied_to,
                      undelivered[0] ? NULL : g_strdup (report->directory));
      inf_set_strv (&job->delivery.undelivered, g_steal_pointer (&undelivered));
      replace_notices (job, report, true);
    }
  return TRUE;
}

/* Records the first problems of a job that is still running. Its last report replaces them. */
void
inf_job_delivery_update_early (const InfExportSummary *report, InfJob *job)
{
  if (!job->delivery.undelivered[0]
      && (!job->delivery.withheld[0] || !inf_export_summary_is_complete (report)))
    inf_job_delivery_update (report, job, TRUE);
}

/* @report: (nullable): of the first copy
 * @has_conflict: between the job's tasks */
void
inf_job_delivery_set_losses (InfJob *job, const InfExportSummary *report, gboolean has_lost_data,
                             gboolean has_conflict)
{
  job->delivery.has_lost_outputs = has_lost_data || has_conflict || job->log.is_truncated;
  job->delivery.had_conflict
      = has_conflict || (report && report->paths[INF_EXPORT_CONFLICT]->len > 0);
}

/* @unsent_folders: (nullable): from inf_output_folders_find_unsent() */
void
inf_job_delivery_set_folders (InfJob *job, gboolean has_outputs, char **unsent_folders)
{
  job->delivery.has_outputs = has_outputs;
  inf_set_strv (&job->delivery.unsent_folders, g_strdupv (unsent_folders) ?: g_new0 (char *, 1));
}

/* Like inf_output_offer_new(), with the software that the user has approved. Blocks. */
InfOutputOffer *
inf_job_delivery_make_offer (InfResults *results, const char *state_dir,
                             const InfResultManifest *manifest, const InfJobSpec *spec,
                             InfCopy *copy, GError **error)
{
  g_autoptr (InfApprovals) approvals
      = inf_approvals_load (state_dir, inf_job_spec_get_answers_owner (spec));
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_addv (builder, (const char **)approvals->installations);
  g_strv_builder_addv (builder, (const char **)approvals->software);
  g_strv_builder_addv (builder, (const char **)approvals->reported_software);
  g_auto (GStrv) software = g_strv_builder_end (builder);
  return inf_output_offer_new (results, manifest, spec, software, inf_installation_contains, copy,
                               error);
}

/* Records how many outputs a yes would deliver. */
void
inf_job_delivery_set_offered (InfJob *job, guint n_offered)
{
  job->delivery.n_offered = n_offered;
}

void
inf_job_delivery_decline (InfJob *job)
{
  job->delivery.is_declined = TRUE;
}

/* Returns: (transfer full): @first, followed by those of @second that it lacks */
static char **
join_folders (char **first, char **second)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_addv (builder, (const char **)first);
  for (char **folder = second; *folder; folder++)
    if (!g_strv_contains ((const char *const *)first, *folder))
      g_strv_builder_add (builder, *folder);
  return g_strv_builder_end (builder);
}

/* @report: from inf_output_offer_deliver() */
void
inf_job_delivery_add_accepted (InfJob *job, const InfExportSummary *report)
{
  InfJobDelivery *delivery = &job->delivery;
  g_auto (GStrv) folders = inf_output_folders_list (report);

  inf_set_strv (&delivery->accepted_folders, join_folders (delivery->accepted_folders, folders));
  inf_output_folders_truncate (delivery->accepted_folders, MAX_OUTPUT_FOLDERS);
  delivery->n_accepted += report->n_delivered;
  delivery->accepted_bytes += report->delivered_bytes;
}

/* Returns: (transfer full): the first folders that got outputs
 * @ret_n_folders: (out): the number of all */
char **
inf_job_delivery_list_folders (const InfJob *job, guint *ret_n_folders)
{
  const InfJobDelivery *delivery = &job->delivery;
  char *none[] = { NULL };
  char **copied = delivery->copied_to ? delivery->output_folders : none;
  char **folders = join_folders (copied, delivery->accepted_folders);
  guint n_unlisted = delivery->copied_to ? delivery->n_output_folders - g_strv_length (copied) : 0;

  *ret_n_folders = g_strv_length (folders) + n_unlisted;
  inf_output_folders_truncate (folders, MAX_OUTPUT_FOLDERS);
  return folders;
}

/* Notes that a salvaged job has delivered none of its outputs. */
void
inf_job_delivery_withhold_all (InfJob *job)
{
  inf_set_strv (&job->delivery.withheld, g_strsplit (INF_JOB_ALL_OUTPUTS, " ", -1));
  job->delivery.withholds_data = TRUE;
  g_ptr_array_set_size (job->delivery.notices, 0);
  inf_notices_add (job->delivery.notices,
                   &(InfCause){ INF_CAUSE_RAN_AFTER_CANCEL, .other = job->name });
}
