#include "results/inf-results-private.h"

#include "common/inf-parallel.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-export-plan.h"
#include "results/inf-export-writer.h"
#include "results/inf-output-folders.h"
#include "results/inf-result-file.h"

#include <glib/gstdio.h>

/* Copies a result to the user's directories. An #InfExportPlan chooses the directory of each
 * output. In each directory, an #InfExportExaminer decides about the outputs, and an
 * #InfExportWriter writes them. */

/* The export to one directory. */
typedef struct
{
  InfExportSession *session;
  InfDestination *destination;
  InfExportExaminer *examiner;
  InfExportWriter *writer;      /* NULL if the directory could not be opened */
  _Atomic guint64 needed_bytes; /* the disk space for the outputs that are to be written */
} Export;

static Export *
export_new (InfExportSession *session, InfDestination *destination)
{
  Export *export = g_new0 (Export, 1);

  export->session = session;
  export->destination = destination;
  export->examiner = inf_export_examiner_new (session, destination);
  if (destination->fd >= 0)
    export->writer = inf_export_writer_new (session, destination, export->examiner);
  return export;
}

static void
export_free (gpointer data)
{
  Export *export = data;

  g_clear_pointer (&export->writer, inf_export_writer_free);
  inf_export_examiner_free (export->examiner);
  g_free (export);
}

static gboolean
decide_item (guint index, gpointer data, GError **error)
{
  Export *export = data;
  InfExportItem *item = export->destination->items->pdata[index];
  InfCopy *copy = export->session->request.copy;
  guint64 space_bytes = inf_export_examiner_read_output (export->examiner, item);

  inf_export_examiner_decide (export->examiner, item, copy);
  if (!inf_export_item_is_to_be_written (item))
    return TRUE;
  inf_copy_expect (copy, item->output.entry.object.size_bytes);
  /* New lines are copied again, from the staged file. */
  export->needed_bytes += item->decision.is_in_place ? 2 * space_bytes : space_bytes;
  return TRUE;
}

/* Decides about all outputs for the directory, and writes them. */
static gboolean
export_files (Export *export, GError **error)
{
  const InfDestination *destination = export->destination;
  InfCopy *copy = export->session->request.copy;
  g_autoptr (GPtrArray) to_write = g_ptr_array_new ();

  inf_parallel_for (destination->items->len, decide_item, export, NULL);
  for (guint i = 0; i < destination->items->len; i++)
    if (inf_export_item_is_to_be_written (destination->items->pdata[i]))
      g_ptr_array_add (to_write, destination->items->pdata[i]);
  /* A comparison of two files that was cancelled has wrongly found a conflict. */
  if (!inf_copy_advance (copy, 0, error))
    return FALSE;
  if (!inf_result_file_check_space (destination->real_directory, export->needed_bytes, error))
    return FALSE;
  return inf_export_writer_write_files (export->writer, to_write, error);
}

/* Marks the outputs for a directory that cannot be used as failed. Those that the rules would have
 * kept in the result anyway get their usual note instead. */
static void
fail_export (Export *export)
{
  const InfDestination *destination = export->destination;
  InfExportSummary *report = export->session->report;
  gboolean is_gone = destination->fd < 0;

  g_assert (destination->error != NULL);
  for (guint i = 0; i < destination->items->len; i++)
    {
      InfExportItem *item = destination->items->pdata[i];

      /* Otherwise export_files() has read the output. */
      if (is_gone)
        inf_export_examiner_read_output (export->examiner, item);
      item->facts.local = INF_LOCAL_BLOCKED;
      item->decision = inf_export_decide (&item->facts);
      if (item->decision.note != INF_EXPORT_BLOCKED)
        continue;
      inf_export_item_fail (item, report, g_error_copy (destination->error));
      if (is_gone)
        report->lacks_folder = TRUE;
    }
}

/* Returns whether the destination has an output with this @note at its own path. */
static gboolean
means_delivered (InfExportNote note)
{
  return note <= INF_EXPORT_NOT_EXECUTABLE;
}

/* Returns whether an earlier export of this job has replaced a file of the user's with the output.
 */
static bool
has_replaced_original (const InfResultMergeState *merge)
{
  return merge->note == INF_EXPORT_REPLACED && !merge->is_routine;
}

static bool
is_routine (InfExportNote note, InfExportReason reason)
{
  return note == INF_EXPORT_NO_NOTE || note == INF_EXPORT_APPENDED || reason == INF_REASON_ROUTINE;
}

/* Updates the state of an output after an export.
 * @entry: the output as it is in the destination */
static void
note_export (InfResultMergeState *merge, const InfTreeEntry *entry, InfExportNote note,
             InfExportReason reason)
{
  /* That a file was replaced is still worth reporting after later changes. */
  bool keeps_note = has_replaced_original (merge)
                        ? is_routine (note, reason)
                        : note == INF_EXPORT_NO_NOTE && means_delivered (merge->note);

  if (!keeps_note)
    {
      merge->note = note;
      merge->is_routine = reason == INF_REASON_ROUTINE;
    }
  if (!means_delivered (note))
    {
      merge->state = INF_OUTPUT_DEFERRED;
      return;
    }
  merge->state = INF_OUTPUT_EXPORTED;
  merge->exported = entry->target ? inf_result_file_hash_target (entry->target) : entry->object;
}

/* Records what the next merge needs to know about the local file of @item. */
static void
update_merge_state (Export *export, const InfExportItem *item)
{
  InfResultMergeState *merge = item->merge;

  if (item->decision.reason == INF_REASON_DISPENSABLE)
    {
      merge->state = INF_OUTPUT_DEFERRED;
      return;
    }
  note_export (merge, &item->output.entry, item->decision.note, item->decision.reason);
  if (item->decision.note == INF_EXPORT_REPLACED)
    merge->needs_backup = FALSE;
  if (item->facts.local != INF_LOCAL_SAME || item->facts.local_is_superseded)
    return;

  /* The file was there before the job, so a later change cannot simply continue it. */
  merge->needs_backup = TRUE;
  if (inf_export_examiner_is_unsent_own_file (export->examiner, item))
    merge->exported = (InfObject){ 0 };
}

/* Returns: (transfer full): the absolute path that the enabled link @item leads to */
static char *
follow_link (const InfDestination *destination, const InfExportItem *item)
{
  g_autofree char *path = inf_destination_locate (destination, item->output.entry.path);
  g_autofree char *target = inf_link_get_destination (path, item->output.entry.target);

  return inf_path_resolve (target);
}

/* Reports the link @item, which the destination has. */
static void
report_link (Export *export, const InfExportItem *item)
{
  InfExportSummary *report = export->session->report;

  if (item->decision.enables_link)
    {
      g_autofree char *real = follow_link (export->destination, item);

      inf_export_links_add (report->enabled_links, item->facts.path, real);
    }
  else if (inf_export_item_is_to_be_written (item) || item->facts.local_is_disabled_link)
    inf_export_links_add (report->disabled_links, item->facts.path, item->linked_path);
}

static void
report_item (Export *export, const InfExportItem *item)
{
  InfExportSummary *report = export->session->report;
  gboolean equals_input
      = item->input && inf_object_equal (&item->input->object, &item->output.entry.object);
  gboolean is_in_place
      = item->decision.action != INF_EXPORT_ACTION_NONE || item->facts.local == INF_LOCAL_SAME;

  if (has_replaced_original (item->merge)
      && is_routine (item->decision.note, item->decision.reason))
    inf_export_summary_add (report, item->facts.path, INF_EXPORT_REPLACED, INF_REASON_USUAL);
  else
    inf_export_summary_add (report, item->facts.path, item->decision.note, item->decision.reason);
  if (is_in_place && means_delivered (item->decision.note))
    inf_output_folders_add (report, &export->session->manifest, item->facts.path,
                            &item->output.entry);
  if (item->facts.kind == INF_ENTRY_LINK && means_delivered (item->decision.note))
    report_link (export, item);
  if (item->decision.withholds_data)
    report->withholds_data = TRUE;
  if (item->decision.may_have_lost_update && !equals_input)
    item->merge->may_have_lost_update = TRUE;
  if (export->session->request.merged_outputs)
    update_merge_state (export, item);
}

static void
finish_export (Export *export)
{
  const InfDestination *destination = export->destination;

  if (!destination->error)
    inf_export_writer_set_times (export->writer);
  for (guint i = 0; i < destination->items->len; i++)
    report_item (export, destination->items->pdata[i]);
}

/* Fails only if the chosen directory can get no file, which leaves all directories unchanged. */
static gboolean
run_exports (InfExportSession *session, InfExportPlan *plan, GError **error)
{
  const GPtrArray *destinations = inf_export_plan_get_destinations (plan);
  g_autoptr (GPtrArray) exports = g_ptr_array_new_with_free_func (export_free);
  InfDestination *chosen = destinations->pdata[0];
  Export *first = export_new (session, chosen);

  g_ptr_array_add (exports, first);
  if (!chosen->error && inf_export_examiner_is_new_directory (first->examiner))
    inf_export_session_apply_umask (session, chosen->fd, ".");
  if (chosen->error)
    fail_export (first);
  else if (!export_files (first, error))
    {
      if (chosen->is_new)
        g_rmdir (session->report->directory);
      return FALSE;
    }

  for (guint i = 1; i < destinations->len; i++)
    {
      InfDestination *input_folder = destinations->pdata[i];

      if (input_folder->items->len == 0)
        continue;
      Export *export = export_new (session, input_folder);
      g_ptr_array_add (exports, export);
      if (!input_folder->error)
        export_files (export, &input_folder->error);
      if (input_folder->error)
        fail_export (export);
    }

  for (guint i = 0; i < exports->len; i++)
    finish_export (exports->pdata[i]);
  return TRUE;
}

static InfExportSummary *
export_result (InfResults *results, const InfResultManifest *manifest,
               const InfExportRequest *request, GError **error)
{
  g_autoptr (InfExportSession) session
      = inf_export_session_open (results, manifest, request, error);

  if (!session)
    return NULL;
  g_autoptr (InfExportPlan) plan = inf_export_plan_new (session, error);
  if (!plan || !run_exports (session, plan, error))
    return NULL;
  return g_steal_pointer (&session->report);
}

/**
 * inf_results_export:
 * @name: a job's name
 * @outputs: (nullable) (array zero-terminated=1): the job paths to copy; %NULL or empty for
 *   all. Naming an output consents to it, and enables a link, as inf_export_decide() describes
 * @to_dir: the destination directory, created if it does not exist. If it is the job's project,
 *   the outputs in the job's input folders return to those
 * @force: whether to overwrite files that differ. A program or script is overwritten only if it is
 *   also named explicitly.
 * @copy: (nullable): receives the progress
 * @error: #INF_ERROR_NOT_FOUND for an unknown output; #INF_ERROR_CORRUPT if an output has changed
 *   since the job; #INF_ERROR_CANCELLED by @copy; #INF_ERROR_TOO_LARGE if the disk is full;
 *   #INF_ERROR_FAILED; or as for inf_results_load()
 *
 * Copies and verifies outputs. Follows no symbolic link below @to_dir. Blocks. On error, no output
 * was written.
 *
 * Returns: (transfer full) (nullable): a report of what was replaced or left out
 */
InfExportSummary *
inf_results_export (InfResults *results, const char *name, const char *const *outputs,
                    const char *to_dir, gboolean force, InfCopy *copy, GError **error)
{
  g_autoptr (InfResultManifest) manifest = inf_results_load (results, name, error);
  const InfExportRequest request
      = { .to_dir = to_dir, .force = force, .names = outputs, .copy = copy };

  if (!manifest)
    return NULL;

  InfExportSummary *report = export_result (results, manifest, &request, error);
  if (report && !report->is_partial)
    inf_results_apply_deletions (results, manifest, report);
  return report;
}

/**
 * inf_results_export_merged:
 * @manifest: of an unfinished result
 * @outputs: those of its outputs that are to be copied
 *
 * Like inf_results_export(), but hashes only the files that have changed since they were merged,
 * and updates their #InfResultMergeState. Deletes nothing. If @to_dir is the name of the job's
 * project, no other folder of that name gets the outputs.
 *
 * Returns: (transfer full): the report, which also has any error
 */
InfExportSummary *
inf_results_export_merged (InfResults *results, const InfResultManifest *manifest, InfTree *outputs,
                           const char *to_dir, gboolean force)
{
  const InfExportRequest request = { .to_dir = to_dir, .force = force, .merged_outputs = outputs };
  GError *error = NULL;
  InfExportSummary *report = export_result (results, manifest, &request, &error);

  if (report)
    return report;
  report = inf_results_new_summary (results, manifest->job_name, to_dir);
  report->error = error;
  for (guint i = 0; i < outputs->len; i++)
    {
      InfResultManifestOutput *output = outputs->pdata[i];

      g_ptr_array_add (report->paths[INF_EXPORT_FAILED], g_strdup (output->entry.path));
      note_export (&output->merge, &output->entry, INF_EXPORT_FAILED, INF_REASON_USUAL);
    }
  return report;
}
