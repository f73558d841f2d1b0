#pragma once

#include "common/inf-tree.h"
#include "libinfinity/views/inf-result-view.h"

/**
 * InfExportNote:
 * @INF_EXPORT_REPLACED: the output replaced a file or link, whose old version is in the result
 * @INF_EXPORT_APPENDED: the lines that the job added to an input were appended to the local file
 * @INF_EXPORT_NOT_EXECUTABLE: the output was copied without its execute permission
 * @INF_EXPORT_REBUILT: the output was not copied, because it would replace the user's program
 * @INF_EXPORT_OUTSIDE: the output was not copied, because it is outside the job's folders
 * @INF_EXPORT_WITHHELD: the output is not copied unless the user names it
 * @INF_EXPORT_REFUSED: the output is never copied
 * @INF_EXPORT_CONFLICT: the output was written under another name, because a different file exists
 * @INF_EXPORT_PROTECTED: the output was not copied, because a different script exists
 * @INF_EXPORT_BLOCKED: the output was not copied, because a link, directory or file is in its path
 * @INF_EXPORT_FAILED: the output could not be written
 *
 * What to tell the user about an output file after copying a result to a directory. The last four
 * values make the export incomplete.
 */
typedef enum
{
  INF_EXPORT_NO_NOTE,
  INF_EXPORT_REPLACED,
  INF_EXPORT_APPENDED,
  INF_EXPORT_NOT_EXECUTABLE,
  INF_EXPORT_REBUILT,
  INF_EXPORT_OUTSIDE,
  INF_EXPORT_WITHHELD,
  INF_EXPORT_REFUSED,
  INF_EXPORT_CONFLICT,
  INF_EXPORT_PROTECTED,
  INF_EXPORT_BLOCKED,
  INF_EXPORT_FAILED,
  INF_EXPORT_N_NOTES,
} InfExportNote;

/* Why an output has its note, if that can have several reasons. */
typedef enum
{
  INF_REASON_USUAL,
  INF_REASON_DISPENSABLE,    /* it is withheld without a note */
  INF_REASON_TOOL_STATE,     /* of %INF_EXPORT_OUTSIDE; see inf_result_folders_is_tool_state() */
  INF_REASON_OFFERED,        /* likewise; the user is asked instead of told */
  INF_REASON_ROUTINE,        /* of %INF_EXPORT_REPLACED; nothing of the user's is gone */
  INF_REASON_WORKING_LINK,   /* of %INF_EXPORT_CONFLICT */
  INF_REASON_IN_ENVIRONMENT, /* this and the rest are for %INF_EXPORT_WITHHELD */
  INF_REASON_CACHE_STAMP,
  INF_REASON_FOLDER_MARKER,
  INF_REASON_NEW_CODE,
  INF_REASON_HIDDEN,
  INF_REASON_OPTION_LIKE,
  INF_REASON_UNSENT_FOLDER,
} InfExportReason;

/**
 * InfExportSummary:
 * @name: the result's name
 * @directory: the directory that the outputs were copied to
 * @backup_directory: the directory that holds the old versions of replaced files
 * @is_partial: whether only some outputs were requested
 * @is_project: whether @directory is the job's project, so that its input folders get outputs too
 * @lacks_folder: whether one of the job's folders was moved, removed or replaced
 * @paths: (element-type utf8): for each #InfExportNote, the job paths that it applies to
 * @reasons: maps job paths to their #InfExportReason
 * @folders: the folders that got outputs; see inf_output_folders_add()
 * @n_delivered: how many files and links the user has at their own paths; likewise
 *   @delivered_bytes
 * @deleted: (element-type utf8): the outputs of earlier jobs that were deleted, as in the job
 * @not_deleted: (element-type utf8): the other files that the job deleted
 * @disabled_links: (element-type InfLinkView): the links that the destination has in that form
 * @enabled_links: (element-type InfLinkView): the links that the user named, and that now work
 * @withholds_data: whether any withheld output is neither a script nor hidden
 * @first_beside: (nullable): the name that the first %INF_EXPORT_CONFLICT output got
 * @error: (nullable): why the first %INF_EXPORT_FAILED output could not be written
 */
typedef struct
{
  char *name;
  char *job_id;
  char *directory;
  char *backup_directory;
  gboolean is_partial;
  gboolean is_project;
  gboolean lacks_folder;
  GPtrArray *paths[INF_EXPORT_N_NOTES];
  GHashTable *reasons;
  GHashTable *folders;
  guint n_delivered;
  guint64 delivered_bytes;
  GPtrArray *deleted;
  GPtrArray *not_deleted;
  GPtrArray *disabled_links;
  GPtrArray *enabled_links;
  gboolean withholds_data;
  char *first_beside;
  GError *error;
} InfExportSummary;

InfExportSummary *inf_export_summary_new (const char *name, const char *directory,
                                          const char *backup_directory);
void inf_export_summary_free (InfExportSummary *report);

void inf_export_links_add (GPtrArray *links, const char *job_path, const char *target);
void inf_export_links_add_output (GPtrArray *links, const InfTreeEntry *link);
const char *inf_export_get_shown_path (const char *job_path);

void inf_export_summary_add (InfExportSummary *report, const char *job_path, InfExportNote note,
                             InfExportReason reason);
InfExportReason inf_export_summary_get_reason (const InfExportSummary *report,
                                               const char *job_path);
void inf_export_summary_set_offered (InfExportSummary *report, GHashTable *job_paths);
gboolean inf_export_summary_is_complete (const InfExportSummary *report);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfExportSummary, inf_export_summary_free)
