#include "results/inf-result-merger.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"
#include "results/inf-change-merge.h"
#include "results/inf-file-merger.h"
#include "results/inf-output-folders.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"
#include "results/inf-results-private.h"

#include <glib/gstdio.h>
#include <string.h>

/* A merge writes a change's files into the result, syncs them, and commits them with a record in
 * the journal. Until then it can be repeated, because it decides by the journal and appends at the
 * recorded size. The outputs that have changed are then exported like those of any result.
 *
 *   merged ──▶ DUE ──▶ EXPORTED
 *     │         │ withheld or failed
 *     └──────▶ DEFERRED, until the job ends
 */

typedef InfResultManifestOutput Output;

struct _InfResultMerger
{
  InfResults *results;
  InfResultDraft *draft;
  InfMergeJob job; /* only while the result is open */
};

InfResultMerger *
inf_result_merger_new (InfResults *results)
{
  InfResultMerger *self = g_new0 (InfResultMerger, 1);

  self->results = inf_results_ref (results);
  self->draft = inf_result_draft_new (results);
  return self;
}

void
inf_result_merger_free (InfResultMerger *self)
{
  inf_result_draft_free (self->draft);
  inf_results_unref (self->results);
  g_free (self);
}

/* Like inf_result_draft_read(). */
const InfTree *
inf_result_merger_read (InfResultMerger *self, const char *name, GError **error)
{
  return inf_result_draft_read (self->draft, name, error);
}

/**
 * inf_result_merger_load:
 * @error: as for inf_results_load()
 *
 * Returns: (transfer full) (nullable): the manifest of the finished result @name, with the
 *   #InfResultMergeState of each output
 */
InfResultManifest *
inf_result_merger_load (InfResults *results, const char *name, GError **error)
{
  g_autoptr (InfResultManifest) manifest = inf_results_load (results, name, error);
  g_autoptr (InfResultDraft) draft = inf_result_draft_new (results);

  if (!manifest || !inf_result_draft_read (draft, name, error))
    return NULL;
  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      Output *output = manifest->outputs->pdata[i];
      const Output *merged = inf_result_draft_find (draft, output->entry.path);

      if (merged)
        output->merge = merged->merge;
    }
  return g_steal_pointer (&manifest);
}

/* Returns: (transfer full): the job paths that successful tasks of the array @name have removed;
 *   none if its result cannot be read */
char **
inf_result_merger_list_final_removals (InfResults *results, const char *name)
{
  g_autoptr (InfResultDraft) draft = inf_result_draft_new (results);

  inf_result_draft_read (draft, name, NULL);
  return inf_result_draft_list_final_removals (draft);
}

/* Creates or locks the result. A finished one becomes unfinished again. The members of @job must
 * stay valid until inf_result_merger_close(), which must be called even after an error. */
gboolean
inf_result_merger_open (InfResultMerger *self, const InfMergeJob *job, GError **error)
{
  self->job = *job;
  return inf_result_draft_open (self->draft, job->manifest, error);
}

/* Unlocks the result. The object keeps its list of files for the next change. */
void
inf_result_merger_close (InfResultMerger *self)
{
  inf_result_draft_close (self->draft);
}

/**
 * inf_result_merger_merge:
 * @change: its sequence must be higher than those of the job's earlier changes
 * @error: #INF_ERROR_TOO_LARGE if the disk is full, or #INF_ERROR_FAILED
 *
 * Adds @change to the result, unless that is done already. If its file meets an earlier output,
 * inf_output_rule_decide() says what happens. A file that is damaged or has an unsafe name is
 * listed as missing.
 */
gboolean
inf_result_merger_merge (InfResultMerger *self, const InfChange *change, GError **error)
{
  return inf_change_merge (change, self->results, self->draft, &self->job, error);
}

/* A destination in the project must not be created in a folder that has taken its name. */
static gboolean
may_create (InfResultMerger *self, const char *to)
{
  const InfResultFolder *project = inf_result_folders_get_project (self->job.manifest->folders);

  if (!project || !inf_path_is_within (to, project->path))
    return TRUE;
  return inf_result_folder_is_at (project, project->path);
}

/* Creates the job's destination if it is missing, unless it is the project. The journal records
 * that, so that all exports of this attempt treat it as a new directory. */
static gboolean
create_destination (InfResultMerger *self, GError **error)
{
  const char *to = self->job.spec->to;
  g_autoptr (InfTree) none = g_ptr_array_new ();

  if (inf_result_folders_is_project_path (self->job.manifest->folders, to))
    return TRUE;
  /* The export reports why a destination cannot be created. */
  if (g_file_test (to, G_FILE_TEST_EXISTS) || !may_create (self, to)
      || g_mkdir_with_parents (to, 0777) != 0)
    return TRUE;
  self->job.manifest->creating_attempt = self->job.manifest->attempt;
  return inf_result_draft_record (self->draft, none, error);
}

/* Removes the destination that an export has created in vain, if it is still empty. */
static gboolean
remove_destination (InfResultMerger *self, GError **error)
{
  g_autoptr (InfTree) none = g_ptr_array_new ();

  if (self->job.manifest->creating_attempt != self->job.manifest->attempt
      || g_rmdir (self->job.spec->to) != 0)
    return TRUE;
  self->job.manifest->creating_attempt = 0;
  return inf_result_draft_record (self->draft, none, error);
}

/* Hashes the appended files among @outputs, copies all to any destination, and commits their new
 * state. */
static gboolean
export_outputs (InfResultMerger *self, InfTree *outputs, InfExportSummary **report, GError **error)
{
  for (guint i = 0; i < outputs->len; i++)
    {
      InfTreeEntry *entry = outputs->pdata[i];

      if (entry->kind != INF_ENTRY_FILE || inf_object_is_known (&entry->object))
        continue;
      if (!inf_result_file_rehash (inf_result_draft_get_fd (self->draft), entry, error))
        return FALSE;
    }
  if (self->job.spec->to)
    {
      if (!create_destination (self, error))
        return FALSE;
      inf_export_summary_free (*report);
      *report = inf_results_export_merged (self->results, self->job.manifest, outputs,
                                           self->job.spec->to, self->job.spec->replaces);
      if (!inf_export_summary_is_complete (*report) && !remove_destination (self, error))
        return FALSE;
    }
  return outputs->len == 0 || inf_result_draft_record (self->draft, outputs, error);
}

/**
 * inf_result_merger_export:
 * @report: (inout) (nullable): is replaced if there was something to export
 * @error: is not set for a problem with the destination
 *
 * Copies the committed outputs that are due to the job's destination.
 */
gboolean
inf_result_merger_export (InfResultMerger *self, InfExportSummary **report, GError **error)
{
  g_autoptr (InfTree) outputs = inf_result_draft_list_changed (self->draft);

  if (outputs->len == 0)
    return TRUE;
  return export_outputs (self, outputs, report, error);
}

/* Deletes the files that match no output pattern. They were merged before any file had a match, in
 * case the patterns were mistyped. */
static void
drop_unwanted (InfResultMerger *self)
{
  g_autoptr (InfTree) wanted = inf_record_list_new ();

  for (guint i = 0; i < self->job.manifest->outputs->len; i++)
    {
      Output *output = self->job.manifest->outputs->pdata[i];

      if (inf_merge_job_wants (&self->job, output) || output->merge.state == INF_OUTPUT_EXPORTED)
        g_ptr_array_add (wanted, inf_record_ref (output));
      else
        inf_result_draft_unlink (self->draft, output);
    }
  g_ptr_array_unref (self->job.manifest->outputs);
  self->job.manifest->outputs = g_steal_pointer (&wanted);
}

/* Adds the notes of the outputs that were @exported earlier to @report. */
static void
add_earlier_notes (InfResultMerger *self, InfExportSummary *report, const InfTree *exported)
{
  for (guint i = 0; i < exported->len; i++)
    {
      const Output *output = exported->pdata[i];
      const char *job_path = inf_result_path_get_job_path (output->entry.path);

      if (output->merge.note != INF_EXPORT_NO_NOTE)
        inf_export_summary_add (report, job_path, output->merge.note,
                                output->merge.is_routine ? INF_REASON_ROUTINE : INF_REASON_USUAL);
      if (!output->stays_in_result)
        inf_output_folders_add (report, self->job.manifest, job_path, &output->entry);
      /* The exported version is unknown if the user had the same link already. */
      if (output->entry.kind == INF_ENTRY_LINK && inf_object_is_known (&output->merge.exported))
        inf_export_links_add_output (report->disabled_links, &output->entry);
    }
}

/* Adds the files of @project that the job has copied to the manifest's inputs, and the stamps of
 * its caches. The export's rules need those too. */
static void
list_related_inputs (InfResultMerger *self, const InfTree *project)
{
  g_autoptr (GHashTable) contents = g_hash_table_new (inf_object_hash, inf_object_equal);

  for (guint i = 0; i < self->job.manifest->outputs->len; i++)
    g_hash_table_add (contents, &inf_tree_get (self->job.manifest->outputs, i)->object);
  for (guint i = 0; i < project->len; i++)
    {
      const InfTreeEntry *file = project->pdata[i];

      if (file->kind == INF_ENTRY_DIRECTORY)
        continue;
      gboolean is_copied
          = file->object.size_bytes > 0 && g_hash_table_remove (contents, &file->object);
      if (is_copied || inf_tools_match (INF_TOOL_CACHE_STAMPS, basename (file->path)))
        inf_result_draft_add_input (self->draft, file);
    }
}

/* Returns whether only a failed program of an earlier attempt wrote @output, and the export refused
 * it. The user was told then, and it must not fail the retry. */
static gboolean
was_refused_earlier (InfResultMerger *self, const Output *output)
{
  const InfResultMergeState *merge = &output->merge;

  if (!merge->is_only_from_failed_tasks || merge->attempt >= self->job.manifest->attempt)
    return FALSE;
  return merge->state != INF_OUTPUT_EXPORTED && merge->note != INF_EXPORT_NO_NOTE
         && merge->note != INF_EXPORT_FAILED;
}

/**
 * inf_result_merger_complete:
 * @project: the files that the job last read from the project
 * @inputs: those with the outputs that have carried over
 * @report: (inout) (nullable): is replaced by one for all outputs, if the job has a destination and
 *   any changes
 *
 * Exports the remaining outputs, and prepares the manifest for inf_results_finish(). The object
 * cannot be opened again.
 */
gboolean
inf_result_merger_complete (InfResultMerger *self, const InfTree *project, const InfTree *inputs,
                            InfExportSummary **report, GError **error)
{
  g_autoptr (InfTree) rest = g_ptr_array_new ();
  g_autoptr (InfTree) exported = g_ptr_array_new ();

  if (!inf_result_draft_has_changes (self->draft))
    return TRUE;
  if (self->job.manifest->has_match)
    drop_unwanted (self);
  inf_result_draft_list_removed (self->draft, inputs);
  list_related_inputs (self, project);
  inf_result_draft_list_hosts (self->draft);

  for (guint i = 0; i < self->job.manifest->outputs->len; i++)
    {
      Output *output = self->job.manifest->outputs->pdata[i];

      if (was_refused_earlier (self, output))
        continue;
      if (output->merge.state == INF_OUTPUT_EXPORTED)
        g_ptr_array_add (exported, output);
      else if (self->job.spec->to || !inf_object_is_known (&output->entry.object))
        g_ptr_array_add (rest, output);
    }
  /* Even an export of no files creates the report, which the notes and the deletions need. */
  if (!export_outputs (self, rest, report, error))
    return FALSE;
  if (*report)
    add_earlier_notes (self, *report, exported);
  return TRUE;
}
