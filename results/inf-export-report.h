#pragma once

#include <glib.h>

/**
 * InfExportNote:
 * @INF_EXPORT_REPLACED: replaced an unchanged input, whose old version is now in the result
 * @INF_EXPORT_NOT_EXECUTABLE: was copied without its execute permission
 * @INF_EXPORT_WITHHELD: was not copied, because it is hidden, a link or named like an option
 * @INF_EXPORT_CONFLICT: was not copied, because a different file exists
 * @INF_EXPORT_PROTECTED: the same, and the existing file is a program or script
 * @INF_EXPORT_BLOCKED: was not copied, because a link, directory or file is in its path
 * @INF_EXPORT_FAILED: could not be written
 *
 * A note to the user about an output. The last four make an export incomplete.
 */
typedef enum
{
  INF_EXPORT_REPLACED,
  INF_EXPORT_NOT_EXECUTABLE,
  INF_EXPORT_WITHHELD,
  INF_EXPORT_CONFLICT,
  INF_EXPORT_PROTECTED,
  INF_EXPORT_BLOCKED,
  INF_EXPORT_FAILED,
  INF_EXPORT_N_NOTES,
} InfExportNote;

/**
 * InfExportReport:
 * @name: the result's name
 * @directory: the destination
 * @backup_directory: where the old versions of replaced inputs are
 * @is_partial: whether only some outputs were requested
 * @paths: (element-type utf8): for each note, the outputs that it applies to
 * @error: (nullable): why the first %INF_EXPORT_FAILED output could not be written
 */
typedef struct
{
  char *name;
  char *directory;
  char *backup_directory;
  gboolean is_partial;
  GPtrArray *paths[INF_EXPORT_N_NOTES];
  GError *error;
} InfExportReport;

InfExportReport *inf_export_report_new (const char *name, const char *directory,
                                        const char *backup_directory);
void inf_export_report_free (InfExportReport *report);

gboolean inf_export_report_is_complete (const InfExportReport *report);
GVariant *inf_export_report_to_variant (const InfExportReport *report);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfExportReport, inf_export_report_free)
