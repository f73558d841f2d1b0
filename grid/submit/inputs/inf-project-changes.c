#include "grid/submit/inputs/inf-project-changes.h"

#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-export-summary.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

#include <fcntl.h>

/* A retry reads the project as it is. This file finds out what has changed there since the job last
 * read it, apart from the job's own outputs. The user hears of those changes, and they take
 * precedence over the outputs that carry over. */

#define MAX_LISTED 100

typedef struct
{
  const InfJobSpec *spec;
  const InfTree *outputs; /* of the job's result, or NULL if that is gone */
  const char *project_dir;
  const InfTree *before; /* the project when the job last read it */
  const InfTree *now;
  GHashTable *delivered; /* job path → the output that was exported there since then */
} Comparison;

/* Returns: (transfer full): a table for #Comparison.delivered */
static GHashTable *
list_delivered (const InfJobSpec *spec, const InfTree *outputs, guint first_attempt)
{
  GHashTable *delivered = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; spec->to && outputs && i < outputs->len; i++)
    {
      InfResultManifestOutput *output = outputs->pdata[i];

      if (output->merge.state != INF_OUTPUT_EXPORTED || output->merge.attempt < first_attempt)
        continue;
      const char *job_path = inf_result_path_get_job_path (output->entry.path);
      const char *path = inf_result_path_is_reserved (job_path) ? job_path : output->entry.path;
      g_autofree char *local = inf_job_path_to_absolute (spec->to, path);
      g_hash_table_insert (delivered,
                           inf_job_path_from_absolute (inf_job_spec_get_project_dir (spec), local),
                           output);
    }
  return delivered;
}

static gboolean
exists_in_project (const Comparison *self, const char *path)
{
  g_autofree char *local = inf_job_path_to_absolute (self->project_dir, path);
  struct stat info;

  return lstat (local, &info) == 0;
}

/* Returns whether the project differs at @path from what the job found or put there. */
static gboolean
has_changed (const Comparison *self, const char *path)
{
  const InfTreeEntry *now = inf_tree_lookup (self->now, path);
  const InfTreeEntry *before = inf_tree_lookup (self->before, path);
  const InfTreeEntry *delivered = g_hash_table_lookup (self->delivered, path);

  if (now && delivered)
    return !inf_result_file_equal (now, delivered);
  if (now)
    return !inf_result_file_equal (now, before) || now->mode != before->mode;
  /* Ignored and hidden outputs are not sent, and a folder is listed only while it is empty. */
  if (delivered || (before && before->kind == INF_ENTRY_DIRECTORY))
    return !exists_in_project (self, path);
  return before != NULL;
}

static int
compare_paths (gconstpointer a, gconstpointer b)
{
  return g_strcmp0 (*(const char *const *)a, *(const char *const *)b);
}

/* @paths: (element-type utf8): receives each path that has changed, once and sorted */
static void
list_changed (const Comparison *self, GPtrArray *paths)
{
  g_autoptr (GHashTable) known = g_hash_table_new (g_str_hash, g_str_equal);
  GHashTableIter iter;
  gpointer path;

  for (guint i = 0; i < self->now->len; i++)
    g_hash_table_add (known, (char *)inf_tree_get (self->now, i)->path);
  for (guint i = 0; i < self->before->len; i++)
    g_hash_table_add (known, (char *)inf_tree_get (self->before, i)->path);
  g_hash_table_iter_init (&iter, self->delivered);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    g_hash_table_add (known, path);

  g_hash_table_iter_init (&iter, known);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    if (has_changed (self, path))
      g_ptr_array_add (paths, path);
  g_ptr_array_sort (paths, compare_paths);
}

/* Returns whether the job's destination still has @version of the output at @job_path. */
static gboolean
is_at_destination (const Comparison *self, const char *job_path, const InfTreeEntry *version)
{
  g_autofree char *local = inf_job_path_to_absolute (self->spec->to, job_path);
  g_autofree char *folder = g_path_get_dirname (local);
  g_autofree char *name = g_path_get_basename (local);
  inf_autofd int folder_fd = open (folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  InfTreeEntry expected = *version;

  expected.path = name;
  return inf_result_file_check (folder_fd, &expected, NULL) == INF_RESULT_VERIFIED;
}

/* Returns whether the retry gets the earlier output @file, although the project does not send it.
 * What the user has done with the delivered file decides. */
static gboolean
may_carry (const Comparison *self, const InfTreeEntry *file)
{
  g_autofree char *path = inf_result_path_from_job_path (file->path);
  gboolean is_checkpoint = inf_job_spec_is_checkpoint_file (self->spec, file->path);

  if (!self->spec->to)
    return TRUE;
  /* Only the result says which files were delivered. Comparing any others would let a host test
   * its guesses about the user's files. */
  if (!self->outputs)
    return FALSE;

  const InfResultManifestOutput *output = (gconstpointer)inf_tree_lookup (self->outputs, path);
  if (!output)
    return is_checkpoint || !inf_tree_lookup (self->now, file->path);
  /* The export has refused it. A job that resumes needs it, but not in place of the user's file. */
  if (output->merge.state != INF_OUTPUT_EXPORTED)
    return is_checkpoint
           || (inf_job_spec_resumes (self->spec) && !inf_tree_lookup (self->now, file->path));
  /* The last complete checkpoint stands in for a half-written one that was delivered. Otherwise a
   * difference means that @file lacks what other hosts have added. */
  if (!is_checkpoint && !inf_result_file_equal (file, &output->entry))
    return FALSE;
  return is_at_destination (self, file->path, &output->entry);
}

/* @files: what the job's next run would have started with
 * @is_modified: whether anything in the project has changed
 * Returns: (transfer full): the outputs and removals among @files that the project lacks */
static InfFileList *
list_carried (const Comparison *self, const InfFileList *files, gboolean is_modified)
{
  InfFileList *carried = inf_file_list_new ();

  for (guint i = 0; i < files->files->len; i++)
    {
      const InfTreeEntry *file = files->files->pdata[i];

      if (inf_result_file_equal (file, inf_tree_lookup (self->before, file->path))
          || inf_result_file_equal (file, inf_tree_lookup (self->now, file->path))
          || has_changed (self, file->path) || !may_carry (self, file))
        continue;
      /* A workflow's queue has the old scripts of its steps, so its command must run again. */
      if (is_modified && inf_workflow_file_is_queue (file->path))
        continue;
      inf_tree_add (carried->files, file);
      inf_file_list_copy_parent_times (carried, files, file->path);
    }
  /* A job that has not succeeded deletes nothing in the project, but may resume without a file. */
  for (guint i = 0; i < self->before->len; i++)
    {
      const char *path = inf_tree_get (self->before, i)->path;

      if (inf_job_spec_carries_over (self->spec, path) && !inf_tree_lookup (files->files, path)
          && !has_changed (self, path))
        g_ptr_array_add (carried->removed, g_strdup (path));
    }
  return carried;
}

/* Adds the @removals of successful tasks to @carried, if the array's next batch would have started
 * without those @files too. */
static void
carry_removals (const Comparison *self, char **removals, const InfTree *files, InfFileList *carried)
{
  for (char **path = removals; path && *path; path++)
    if (inf_tree_lookup (self->before, *path) && !inf_tree_lookup (files, *path)
        && !has_changed (self, *path))
      g_ptr_array_add (carried->removed, g_strdup (*path));
}

/* Takes the files that the user has deleted out of the job's failed outputs. */
static void
drop_deleted_outputs (const InfJobSpec *spec, const InfTree *inputs, InfJobFindings *findings)
{
  g_autoptr (GStrvBuilder) left = g_strv_builder_new ();

  for (char **path = findings->failed_outputs; *path; path++)
    {
      g_autofree char *local = spec->to ? inf_job_path_to_absolute (spec->to, *path) : NULL;

      if (!local || inf_tree_lookup (inputs, *path) || g_file_test (local, G_FILE_TEST_EXISTS))
        g_strv_builder_add (left, *path);
      else
        findings->n_failed_outputs--;
    }
  inf_set_strv (&findings->failed_outputs, g_strv_builder_end (left));
}

/**
 * inf_project_changes_find:
 * @snapshot: of the project as it is now. It receives the outputs that @old has carried over,
 *   except at the paths that have changed
 * @old: the job's previous snapshot
 * @outputs: (nullable) (element-type InfResultManifestOutput): the job's result, with the state of
 *   each output
 * @removals: (nullable): see inf_result_merger_list_final_removals()
 * @findings: receives the first of the changed files, and their number. It loses the failed
 *   outputs that are gone
 *
 * Blocks.
 */
void
inf_project_changes_find (InfJobSnapshot *snapshot, const InfJobSnapshot *old,
                          const InfJobSpec *spec, const InfTree *outputs, char **removals,
                          InfJobFindings *findings)
{
  g_autoptr (GHashTable) delivered = list_delivered (spec, outputs, old->first_attempt);
  g_autoptr (InfFileList) before = inf_job_snapshot_list_project (old);
  g_autoptr (GPtrArray) changed = g_ptr_array_new_null_terminated (1, NULL, TRUE);
  const Comparison comparison = {
    .spec = spec,
    .outputs = outputs,
    .project_dir = inf_job_spec_get_project_dir (spec),
    .before = before->files,
    .now = snapshot->files->files,
    .delivered = delivered,
  };

  inf_tree_sort (snapshot->files->files);
  if (!inf_object_equal (old->programs->pdata[0], snapshot->programs->pdata[0]))
    g_ptr_array_add (changed, snapshot->program_path);
  list_changed (&comparison, changed);
  for (guint i = 0; i < changed->len; i++)
    changed->pdata[i] = (char *)inf_export_get_shown_path (changed->pdata[i]);
  inf_notices_add_with_paths (snapshot->notices, &(InfCause){ INF_CAUSE_CHANGED_INPUTS },
                              (const char *const *)changed->pdata, changed->len);
  findings->n_changed = changed->len;
  g_ptr_array_set_size (changed, (int)MIN (changed->len, MAX_LISTED));
  inf_set_strv (&findings->changed, g_strdupv ((char **)changed->pdata));

  g_autoptr (InfFileList) carried = list_carried (&comparison, old->files, findings->n_changed > 0);
  carry_removals (&comparison, removals, old->files->files, carried);
  if (carried->files->len + carried->removed->len > 0)
    inf_job_snapshot_add_outputs (snapshot, carried);
  drop_deleted_outputs (spec, snapshot->files->files, findings);
}
