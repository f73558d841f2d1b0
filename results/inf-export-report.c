#include "results/inf-export-report.h"

#include "common/views/inf-result-view.h"
#include "results/inf-result-notice.h"

InfExportReport *
inf_export_report_new (const char *name, const char *directory, const char *backup_directory)
{
  InfExportReport *report = g_new0 (InfExportReport, 1);

  report->name = g_strdup (name);
  report->directory = g_strdup (directory);
  report->backup_directory = g_strdup (backup_directory);
  for (guint i = 0; i < INF_EXPORT_N_NOTES; i++)
    report->paths[i] = g_ptr_array_new_null_terminated (0, g_free, TRUE);
  return report;
}

void
inf_export_report_free (InfExportReport *report)
{
  if (!report)
    return;
  g_free (report->name);
  g_free (report->directory);
  g_free (report->backup_directory);
  for (guint i = 0; i < INF_EXPORT_N_NOTES; i++)
    g_ptr_array_unref (report->paths[i]);
  g_clear_error (&report->error);
  g_free (report);
}

/**
 * inf_export_report_is_complete:
 *
 * Returns: whether the destination has all outputs, apart from those withheld for safety or
 *   outside the working directory
 */
gboolean
inf_export_report_is_complete (const InfExportReport *report)
{
  for (guint i = INF_EXPORT_CONFLICT; i < INF_EXPORT_N_NOTES; i++)
    if (report->paths[i]->len > 0)
      return FALSE;
  return TRUE;
}

/* Returns: (transfer floating): an #InfExportView */
GVariant *
inf_export_report_to_variant (const InfExportReport *report)
{
  g_autoptr (GString) notice = g_string_new (NULL);

  inf_result_notice_add_export (notice, report);
  const InfExportView view = {
    .is_complete = inf_export_report_is_complete (report),
    .notice = notice->str,
    .replaced = (char **)report->paths[INF_EXPORT_REPLACED]->pdata,
    .not_executable = (char **)report->paths[INF_EXPORT_NOT_EXECUTABLE]->pdata,
    .withheld = (char **)report->paths[INF_EXPORT_WITHHELD]->pdata,
    .outside = (char **)report->paths[INF_EXPORT_OUTSIDE]->pdata,
    .conflicts = (char **)report->paths[INF_EXPORT_CONFLICT]->pdata,
    .protected = (char **)report->paths[INF_EXPORT_PROTECTED]->pdata,
    .blocked = (char **)report->paths[INF_EXPORT_BLOCKED]->pdata,
    .failed = (char **)report->paths[INF_EXPORT_FAILED]->pdata,
  };
  return inf_record_to_variant (&inf_export_view_type, &view);
}
