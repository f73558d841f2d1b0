#include "results/inf-change-merge.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-file-merger.h"
#include "results/inf-old-attempts.h"
#include "results/inf-output-filter.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

/* Chooses the files of a change that fit into the result, and lists the others as missing. */

/* A file up to this size is not opened to count its holes. */
#define BLOCK_BYTES 4096

typedef InfResultManifestOutput Output;

typedef struct
{
  InfResults *results;
  InfResultDraft *draft;
  const InfMergeJob *job;
  InfResultManifest *manifest;
  const InfChange *change;
  InfFileMerger *files;
  GPtrArray *spares; /* the paths of the outputs that may give way; NULL until they are needed */
  gboolean has_dropped_spare;
} ChangeMerge;

static void
add_missing (ChangeMerge *self, const char *path, InfMissingReason reason)
{
  inf_result_manifest_add_missing (self->manifest, path, &self->change->host, reason);
}

static gboolean
is_spare (ChangeMerge *self, const char *path)
{
  return inf_result_folders_is_spare (self->manifest->folders, inf_result_path_get_job_path (path));
}

/* Reports that a scratch file does not fit into the result, which is no loss. One is enough. */
static void
note_dropped_spare (ChangeMerge *self, const char *path)
{
  InfResultManifest *manifest = self->manifest;
  const char *shown = inf_export_get_shown_path (inf_result_path_get_job_path (path));

  if (self->has_dropped_spare)
    return;
  self->has_dropped_spare = TRUE;
  add_missing (self, shown, INF_MISSING_TEMPORARY);
  manifest->n_temporary++;
  manifest->n_harmless++;
}

/* Removes a scratch file from the full result, if it has one. */
static void
drop_spare (ChangeMerge *self)
{
  const InfTree *outputs = self->manifest->outputs;

  if (!self->spares)
    {
      self->spares = g_ptr_array_new_with_free_func (g_free);
      for (guint i = 0; i < outputs->len; i++)
        if (is_spare (self, inf_tree_get (outputs, i)->path))
          g_ptr_array_add (self->spares, g_strdup (inf_tree_get (outputs, i)->path));
    }
  while (self->spares->len > 0)
    {
      g_autofree char *path = g_ptr_array_steal_index (self->spares, self->spares->len - 1);
      const Output *output = inf_result_draft_find (self->draft, path);

      if (!output)
        continue;
      note_dropped_spare (self, path);
      inf_result_draft_unlink (self->draft, output);
      inf_result_draft_unlist (self->draft, output);
      return;
    }
}

static gboolean
is_full (ChangeMerge *self)
{
  return self->manifest->outputs->len >= INF_RESULT_MANIFEST_MAX_OUTPUTS;
}

/* A merge is repeated until it succeeds, so a bad file is left out instead of failing it. */
static gboolean
add_or_leave_out (ChangeMerge *self, const InfTreeEntry *file, GError **error)
{
  g_autoptr (GError) local = NULL;

  if (is_full (self) && is_spare (self, file->path))
    {
      note_dropped_spare (self, file->path);
      return TRUE;
    }
  if (is_full (self))
    drop_spare (self);

  if (is_full (self))
    add_missing (self, file->path, INF_MISSING_MANY);
  else if (inf_file_merger_add (self->files, file, &local))
    return TRUE;
  else if (local->code == INF_ERROR_CORRUPT || local->code == INF_ERROR_NOT_FOUND)
    add_missing (self, file->path, INF_MISSING_UNREADABLE);
  else if (local->code != INF_ERROR_INVALID)
    return inf_error_set (error, local->code, "%s", local->message);
  /* A valid target can be too long once the link is disabled. */
  else if (file->kind == INF_ENTRY_LINK)
    add_missing (self, file->path, INF_MISSING_LINK);
  else
    add_missing (self, file->path, INF_MISSING_NAME);
  return TRUE;
}

/* Adds the files that the host has left out of @outputs to the manifest. */
static void
merge_missing (ChangeMerge *self, const InfFileList *outputs)
{
  InfResultManifest *manifest = self->manifest;

  for (guint i = 0; i < outputs->missing->len; i++)
    {
      const InfMissingFile *file = outputs->missing->pdata[i];
      gboolean is_temporary = file->reason == INF_MISSING_TEMPORARY;
      gboolean is_harmless
          = is_temporary || file->reason == INF_MISSING_SPECIAL || file->reason == INF_MISSING_LINK;

      if (manifest->is_workflow && is_harmless
          && (is_temporary || inf_workflow_file_classify (file->path)))
        continue;
      add_missing (self, file->path, file->reason);
      manifest->n_temporary += self->job->spec->is_script && is_temporary;
      manifest->n_harmless += is_harmless;
    }
  manifest->n_missing += MIN (outputs->n_missing - outputs->missing->len, G_MAXUINT32);
}

/* The store has equal files, such as hard links, only once. The result has a copy for each name. */
static gboolean
check_space (ChangeMerge *self, const InfTree *files, GError **error)
{
  g_autofree char *folder = inf_results_get_path (self->results, self->manifest->job_name);
  guint64 total_bytes = 0;

  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];
      const Output *old = inf_result_draft_find (self->draft, file->path);

      if (file->kind != INF_ENTRY_FILE || (old && inf_result_file_equal (&old->entry, file)))
        continue;
      if (file->object.size_bytes <= BLOCK_BYTES)
        {
          total_bytes += file->object.size_bytes > 0 ? BLOCK_BYTES : 0;
          continue;
        }
      inf_autofd int fd = self->job->open_content (&file->object, NULL, self->job->user_data, NULL);
      total_bytes += inf_result_file_count_space (fd);
    }
  return inf_result_file_check_space (folder, total_bytes, error);
}

/* Sets the folders of @outputs to their modification times on the host. */
static void
set_parent_times (ChangeMerge *self, const InfFileList *outputs)
{
  GHashTableIter iter;
  gpointer path, mtime_unix_ns;

  g_hash_table_iter_init (&iter, outputs->parent_times);
  while (g_hash_table_iter_next (&iter, &path, &mtime_unix_ns))
    inf_tree_set_directory_time (inf_result_draft_get_fd (self->draft), path,
                                 *(gint64 *)mtime_unix_ns);
}

/* @outputs: those of the change's files that the job has asked for */
static gboolean
merge_files (ChangeMerge *self, const InfFileList *outputs, GError **error)
{
  g_autoptr (GPtrArray) ordered = inf_result_path_order_links_last (outputs);
  g_autoptr (GPtrArray) files = g_ptr_array_new ();

  for (guint i = 0; i < ordered->len; i++)
    if (!inf_workflow_file_is_queue (inf_tree_get (ordered, i)->path))
      g_ptr_array_add (files, ordered->pdata[i]);
  if (!check_space (self, outputs->files, error)
      || !inf_old_attempts_retire_versions (self->draft, self->manifest->outputs, self->change,
                                            error))
    return FALSE;
  for (guint i = 0; i < outputs->removed->len; i++)
    if (!inf_file_merger_remove (self->files, outputs->removed->pdata[i], error))
      return FALSE;
  merge_missing (self, outputs);
  if (self->manifest->outputs->len + files->len <= INF_RESULT_MANIFEST_MAX_OUTPUTS)
    inf_file_merger_copy_ahead (self->files, files);
  for (guint i = 0; i < files->len; i++)
    if (!add_or_leave_out (self, files->pdata[i], error))
      return FALSE;
  set_parent_times (self, outputs);
  return TRUE;
}

/* Adds @change to the open @draft, and commits it. See inf_result_merger_merge(). */
gboolean
inf_change_merge (const InfChange *change, InfResults *results, InfResultDraft *draft,
                  const InfMergeJob *job, GError **error)
{
  InfResultManifest *manifest = job->manifest;

  if (!inf_result_draft_begin (draft, change))
    return TRUE;
  g_autoptr (InfFileMerger) files = inf_file_merger_new (draft, job, change);
  ChangeMerge self = {
    .results = results,
    .draft = draft,
    .job = job,
    .manifest = manifest,
    .change = change,
    .files = files,
  };

  manifest->has_match |= inf_output_filter_has_match (job->spec, change->files);
  g_autoptr (InfFileList) wanted
      = inf_output_filter_apply (job->spec, job->findings, change->files, manifest->has_match);
  gboolean is_merged = merge_files (&self, wanted, error);

  g_clear_pointer (&self.spares, g_ptr_array_unref);
  if (!is_merged || !inf_file_merger_forget_appended_lines (files, results, error))
    return FALSE;
  return inf_result_draft_commit (draft, change, error);
}
