#include "results/inf-export-report.h"

#include "results/inf-result-notice.h"

InfExportReport *
inf_export_report_new (const char *name, const char *directory, const char *backup_directory)
{
  InfExportReport *report = g_new0 (InfExportReport, 1);

  report->name = g_strdup (name);
  report->directory = g_strdup (directory);
  report->backup_directory = g_strdup (backup_directory);
  for (guint i = 0; i < INF_EXPORT_N_NOTES; i++)
    report->paths[i] = g_ptr_array_new_with_free_func (g_free);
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

/**
 * inf_export_report_to_variant:
 *
 * Returns: (transfer floating): `a{sv}`, the reply to `Results1.Export`
 */
GVariant *
inf_export_report_to_variant (const InfExportReport *report)
{
  static const char *const keys[INF_EXPORT_N_NOTES]
      = { "replaced",  "not-executable", "withheld", "outside",
          "conflicts", "protected",      "blocked",  "failed" };
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autoptr (GString) notice = g_string_new (NULL);

  inf_result_notice_add_export (notice, report);
  g_variant_dict_insert (&dict, "complete", "b", inf_export_report_is_complete (report));
  g_variant_dict_insert (&dict, "notice", "s", notice->str);
  for (guint i = 0; i < INF_EXPORT_N_NOTES; i++)
    g_variant_dict_insert_value (
        &dict, keys[i],
        g_variant_new_strv ((const char *const *)report->paths[i]->pdata, report->paths[i]->len));
  return g_variant_dict_end (&dict);
}
