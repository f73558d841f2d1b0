#include "grid/submit/stage/inf-retry-inputs.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-array-result.h"
#include "results/inf-result-backup.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

#include <fcntl.h>

/* When the user retries a job, the project has both the user's fixes and the job's own outputs.
 * Outputs that the user has not edited go back to their state in the old snapshot. If an array's
 * tasks ran one after another, that snapshot has their files, so those of failed tasks are undone.
 */

#define MAX_CHANGED 100

typedef struct
{
  const InfJobSpec *spec;
  const InfJobContext *context;
  InfStorePins *pins;
  const InfTree *old, *current;
  InfArrayResult *array;
  InfFileList *reverted;
  GHashTable *paths; /* the set of the paths in @reverted */
} Retry;

/* @entry: (nullable): what the retry finds at @path. Only the first call for a path counts */
static void
revert (Retry *self, const char *path, const InfTreeEntry *entry)
{
  if (!g_hash_table_add (self->paths, g_strdup (path)))
    return;
  if (entry)
    inf_tree_add (self->reverted->files, entry);
  else
    g_ptr_array_add (self->reverted->removed, g_strdup (path));
}

/* Reverts @entry to the content of @fd. */
static gboolean
revert_to_file (Retry *self, InfTreeEntry entry, int fd, GError **error)
{
  if (!inf_store_add_fd (self->context->store, fd, NULL, &entry.object.id, &entry.object.size_bytes,
                         error))
    return FALSE;
  inf_store_pins_take (self->pins, &entry.object.id);
  revert (self, entry.path, &entry);
  return TRUE;
}

/* Reverts to the version that the export has saved, unless the store still has it. */
static gboolean
revert_to_input (Retry *self, const InfResultManifest *result, const InfTreeEntry *old,
                 const InfTreeEntry *input, GError **error)
{
  g_autofree char *folder = inf_results_get_path (self->context->results, result->job_name);
  inf_autofd int result_fd = open (folder, O_PATH | O_CLOEXEC);
  g_autofree char *saved = inf_result_backup_find (result_fd, input);
  g_autofree char *backup = g_build_filename (folder, saved, NULL);
  g_autofree char *stored = inf_store_get_path (self->context->store, &input->object.id);
  inf_autofd int fd
      = open (inf_store_owns (self->context->store, &input->object.id) ? stored : backup,
              O_RDONLY | O_CLOEXEC);

  if (fd < 0)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "it has changed its input '%s'; restore that file", input->path);
  return revert_to_file (
      self, (InfTreeEntry){ input->path, .mode = old->mode, .mtime_unix_ns = input->mtime_unix_ns },
      fd, error);
}

/* Returns whether @current is the table that @output appended to, with the rows of other jobs. */
static gboolean
has_only_grown (Retry *self, const InfTreeEntry *current, const InfTreeEntry *output,
                const InfTreeEntry *input)
{
  guint64 size_bytes;

  if (!current || output->write_mode != INF_WRITE_APPENDED
      || current->object.size_bytes <= output->object.size_bytes)
    return FALSE;
  inf_autofd int fd
      = inf_store_open_object (self->context->store, &current->object.id, &size_bytes, NULL);
  return fd < 0 || inf_result_file_starts_with (fd, &(input ?: output)->object);
}

static gboolean
revert_output (Retry *self, const InfResultManifest *result, const InfResultManifestOutput *output,
               GError **error)
{
  const char *project = inf_job_spec_get_project_dir (self->spec);
  const char *job_path = inf_result_path_get_job_path (output->entry.path);
  const char *path = inf_result_path_is_reserved (job_path) ? job_path : output->entry.path;
  g_autofree char *local = inf_job_path_to_absolute (self->spec->to ?: project, path);
  g_autofree char *copy = inf_job_path_from_absolute (project, local);
  const InfTreeEntry *current = inf_tree_lookup (self->current, path);
  const InfTreeEntry *old = inf_tree_lookup (self->old, path);
  const InfTreeEntry *input = inf_tree_lookup (result->inputs, path);

  if (!g_str_equal (copy, path)
      && inf_result_file_equal (inf_tree_lookup (self->current, copy), &output->entry))
    revert (self, copy, NULL);
  if (g_hash_table_contains (self->paths, path))
    return TRUE;
  if (current && !inf_result_file_equal (current, &output->entry)
      && !inf_result_file_equal (current, input) && !inf_result_file_equal (current, old)
      && !(g_str_equal (copy, path) && has_only_grown (self, current, &output->entry, input)))
    return TRUE;
  if (old && old->kind == INF_ENTRY_FILE && !inf_result_file_equal (old, input)
      && output->merge.n_failed_parts > 0 && !output->merge.is_only_from_failed_tasks)
    {
      char *temporary = NULL;
      inf_autofd int fd = inf_store_create_temporary (self->context->store, &temporary, error);

      if (fd < 0)
        return FALSE;
      gboolean ok
          = inf_array_result_copy_finished (self->array, output, output->entry.path, fd, error)
            && revert_to_file (self, *old, fd, error);
      inf_store_discard (self->context->store, temporary);
      return ok;
    }
  /* The store lacks inputs that were too large to copy. */
  if (old && input && input->kind == INF_ENTRY_FILE
      && (output->merge.is_only_from_failed_tasks
          || !inf_store_owns (self->context->store, &old->object.id)))
    return inf_result_file_equal (current, input)
           || revert_to_input (self, result, old, input, error);
  revert (self, path, output->merge.is_only_from_failed_tasks ? input : old);
  return TRUE;
}

static gboolean
revert_result (Retry *self, const InfResultManifest *result, GError **error)
{
  const InfTree *outputs = result->is_array
                               ? inf_array_result_read (self->array, result->job_name, error)
                               : result->outputs;

  for (guint i = 0; outputs && i < outputs->len; i++)
    if (!revert_output (self, result, outputs->pdata[i], error))
      return FALSE;
  for (char **path = result->removed; *path; path++)
    {
      const InfTreeEntry *old = inf_tree_lookup (self->old, *path);

      if (old && !inf_tree_lookup (self->current, *path)
          && (old->kind != INF_ENTRY_FILE
              || inf_store_owns (self->context->store, &old->object.id)))
        revert (self, *path, old);
    }
  return outputs != NULL;
}

/* Adds to @changed the user's changes, and refuses those that would be lost. */
static gboolean
list_changes (Retry *self, const InfResultManifest *result, GPtrArray *changed, GError **error)
{
  for (guint i = 0; i < self->current->len; i++)
    {
      const InfTreeEntry *file = self->current->pdata[i];
      const InfTreeEntry *old = inf_tree_lookup (self->old, file->path);

      if (g_hash_table_contains (self->paths, file->path)
          || (inf_result_file_equal (file, old) && file->mode == old->mode))
        continue;
      if (result && inf_job_spec_carries_over (self->spec, file->path)
          && inf_result_manifest_find_output (result, file->path))
        return inf_error_set (
            error, INF_ERROR_INVALID,
            "it would resume from its own version of '%s', which you have changed; submit it again",
            file->path);
      g_ptr_array_add (changed, (char *)file->path);
    }
  for (guint i = 0; i < self->old->len; i++)
    {
      const InfTreeEntry *file = self->old->pdata[i];

      /* A folder that was empty is not listed while it has outputs. */
      if (file->kind == INF_ENTRY_DIRECTORY && !inf_tree_lookup (self->current, file->path))
        revert (self, file->path, file);
      if (!g_hash_table_contains (self->paths, file->path)
          && !inf_tree_lookup (self->current, file->path))
        g_ptr_array_add (changed, (char *)file->path);
    }
  return TRUE;
}

/**
 * inf_retry_inputs_revert:
 * @snapshot: of the project as it is now
 * @old: the previous snapshot of the job
 * @result: (nullable): its last result
 * @findings: receives the list of changed inputs
 * @pins: receives the files that @snapshot gains
 *
 * Takes the job's own changes out of @snapshot. Blocks.
 */
gboolean
inf_retry_inputs_revert (InfJobSnapshot *snapshot, const InfJobSnapshot *old,
                         const InfJobSpec *spec, InfJobFindings *findings,
                         const InfResultManifest *result, const InfJobContext *context,
                         InfStorePins *pins, GError **error)
{
  g_autoptr (GPtrArray) earlier
      = result ? inf_results_load_superseded (context->results, result) : NULL;
  g_autoptr (InfArrayResult) array = inf_array_result_new (context->results);
  g_autoptr (InfFileList) reverted = inf_file_list_new ();
  g_autoptr (GHashTable) paths = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GPtrArray) changed = g_ptr_array_new_null_terminated (1, NULL, TRUE);
  Retry self
      = { spec, context, pins, old->files->files, snapshot->files->files, array, reverted, paths };

  inf_tree_sort (snapshot->files->files);
  for (guint i = 0; result && i <= earlier->len; i++)
    if (!revert_result (&self, i == 0 ? result : earlier->pdata[i - 1], error))
      return FALSE;
  if (!inf_object_equal (old->programs->pdata[0], snapshot->programs->pdata[0]))
    g_ptr_array_add (changed, snapshot->program_path);
  if (!list_changes (&self, result, changed, error))
    return FALSE;
  findings->n_changed = changed->len;
  g_ptr_array_set_size (changed, (int)MIN (changed->len, MAX_CHANGED));
  inf_set_strv (&findings->changed, g_strdupv ((char **)changed->pdata));
  inf_job_snapshot_add_outputs (snapshot, reverted);
  inf_job_snapshot_pin (snapshot, pins);
  return inf_store_pins_sync (pins, error);
}
