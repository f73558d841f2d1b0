#include "results/inf-export-summary.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-result-path.h"

#include <string.h>

InfExportSummary *
inf_export_summary_new (const char *name, const char *directory, const char *backup_directory)
{
  InfExportSummary *report = g_new0 (InfExportSummary, 1);

  report->name = g_strdup (name);
  report->directory = g_strdup (directory);
  report->backup_directory = g_strdup (backup_directory);
  for (guint i = 0; i < INF_EXPORT_N_NOTES; i++)
    report->paths[i] = g_ptr_array_new_null_terminated (0, g_free, TRUE);
  report->reasons = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  report->folders = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  report->deleted = g_ptr_array_new_null_terminated (0, g_free, TRUE);
  report->not_deleted = g_ptr_array_new_null_terminated (0, g_free, TRUE);
  report->disabled_links = inf_record_list_new ();
  report->enabled_links = inf_record_list_new ();
  return report;
}

void
inf_export_summary_free (InfExportSummary *report)
{
  if (!report)
    return;
  g_free (report->name);
  g_free (report->job_id);
  g_free (report->first_beside);
  g_free (report->directory);
  g_free (report->backup_directory);
  for (guint i = 0; i < INF_EXPORT_N_NOTES; i++)
    g_ptr_array_unref (report->paths[i]);
  g_hash_table_unref (report->reasons);
  g_hash_table_unref (report->folders);
  g_ptr_array_unref (report->deleted);
  g_ptr_array_unref (report->not_deleted);
  g_ptr_array_unref (report->disabled_links);
  g_ptr_array_unref (report->enabled_links);
  g_clear_error (&report->error);
  g_free (report);
}

/* Returns: (transfer none): @job_path, or its absolute path if it is outside the project */
const char *
inf_export_get_shown_path (const char *job_path)
{
  if (g_str_has_prefix (job_path, INF_JOB_FOLDER_OUTSIDE "/"))
    return job_path + strlen (INF_JOB_FOLDER_OUTSIDE);
  return job_path;
}

/* Adds an #InfLinkView to @links. @target is a job path, or a local absolute one. A link
 * into the job's cache folder, as to a debug log, is left out, because its target no longer exists.
 */
void
inf_export_links_add (GPtrArray *links, const char *job_path, const char *target)
{
  g_autofree char *shown = g_filename_display_name (inf_export_get_shown_path (target));
  const InfLinkView link
      = { .name = inf_export_get_shown_path (job_path), .target = *shown ? shown : "." };

  if (!inf_path_is_within (target, INF_JOB_FOLDER_OUTSIDE INF_JOB_CACHE_DIR))
    inf_record_list_add (links, &inf_link_view_type, &link);
}

/* Like inf_export_links_add(), for a @link in a result's manifest. */
void
inf_export_links_add_output (GPtrArray *links, const InfTreeEntry *link)
{
  g_autofree char *target = inf_link_get_destination (link->path, link->target);

  inf_export_links_add (links, inf_result_path_get_job_path (link->path),
                        inf_result_path_get_job_path (target + 1));
}

void
inf_export_summary_add (InfExportSummary *report, const char *job_path, InfExportNote note,
                        InfExportReason reason)
{
  g_ptr_array_add (report->paths[note], g_strdup (job_path));
  if (reason != INF_REASON_USUAL)
    g_hash_table_insert (report->reasons, g_strdup (job_path), GUINT_TO_POINTER (reason));
}

InfExportReason
inf_export_summary_get_reason (const InfExportSummary *report, const char *job_path)
{
  return GPOINTER_TO_UINT (g_hash_table_lookup (report->reasons, job_path));
}

/* Gives the outputs in the set @job_paths the reason %INF_REASON_OFFERED. */
void
inf_export_summary_set_offered (InfExportSummary *report, GHashTable *job_paths)
{
  GHashTableIter iter;
  gpointer path;

  g_hash_table_iter_init (&iter, job_paths);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    g_hash_table_insert (report->reasons, g_strdup (path), GUINT_TO_POINTER (INF_REASON_OFFERED));
}

/**
 * inf_export_summary_is_complete:
 *
 * Returns: whether the destination has all outputs, apart from those withheld for safety or
 *   outside the job's folders
 */
gboolean
inf_export_summary_is_complete (const InfExportSummary *report)
{
  for (guint i = INF_EXPORT_CONFLICT; i < INF_EXPORT_N_NOTES; i++)
    if (report->paths[i]->len > 0)
      return FALSE;
  return TRUE;
}
