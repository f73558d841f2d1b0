#include "results/inf-result-merger.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-export-session.h"
#include "results/inf-merge-journal.h"
#include "results/inf-output-filter.h"
#include "results/inf-output-folders.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"
#include "results/inf-results-private.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <unistd.h>

/* A merge writes a change's files into the result, syncs them, and commits them with a record in
 * the journal. Until then it can be repeated, because it decides by the journal and appends at the
 * recorded size. The outputs that have changed are then exported like those of any result.
 *
 *   merged ──▶ DUE ──▶ EXPORTED
 *     │         │ withheld or failed
 *     └──────▶ DEFERRED, until the job ends
 */

/* An export rewrites a file that has grown, and the list of all such files. To keep the total work
 * linear, a large file must grow by a fraction of its size, and only so many are kept up to date.
 */
#define LARGE_FILE_BYTES (256 * 1024)
#define GROWTH_DIVISOR 16
#define MAX_GROWING_FILES 1000

/* In a record's removals, this starts a path in the result, as opposed to a job path. */
#define RESULT_PATH_MARK "/"

/* In place of the attempt of a removal, this says that it counts in all later ones. */
#define EVERY_ATTEMPT G_MAXUINT

typedef InfResultManifestOutput Output;

struct _InfResultMerger
{
  InfResults *results;
  InfMergeJob job;             /* only while the result is open */
  InfResultManifest *manifest; /* its inputs are only those at the paths of outputs */
  int dir_fd;                  /* -1 while the result is closed */
  int journal_fd;              /* -1 while the result is closed; holds the lock */

  /* What the journal has, besides the files of @manifest. */
  guint64 journal_bytes;    /* how much of it has been applied */
  guint sequence;           /* of the last merged change, or 0 */
  guint failed_attempt;     /* the attempt of that change if it has failed, or 0 */
  GHashTable *hosts;        /* InfPeerId → InfResultManifestHost, with its last statement */
  GHashTable *removed;      /* an input that the job has removed → the attempt that did */
  GHashTable *dropped;      /* path → the exported #InfObject of an output that is gone */
  GHashTable *changed;      /* the set of the paths of outputs that are uncommitted or due */
  guint n_recorded_missing; /* how many of the manifest's missing files it has */
  guint n_growing;          /* how many outputs were created by appending to them */

  /* The merge in progress. */
  const InfChange *change;
  GHashTable *writers; /* job path → the change's InfFileWriters */
  GStrvBuilder *gone;  /* its removals, as in #InfMergeRecord */
  GHashTable *reread;  /* the set of the local files for which is_reread() was true */
  GPtrArray *spares;   /* the paths of the outputs that may give way; NULL until they are needed */
  gboolean has_dropped_spare;
};

static void
free_host (gpointer data)
{
  InfResultManifestHost *host = data;

  g_free (host->name);
  g_bytes_unref (host->statement);
  g_free (host);
}

InfResultMerger *
inf_result_merger_new (InfResults *results)
{
  InfResultMerger *self = g_new0 (InfResultMerger, 1);

  self->results = inf_results_ref (results);
  self->manifest = inf_record_new (&inf_result_manifest_type);
  self->dir_fd = -1;
  self->journal_fd = -1;
  self->hosts = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, free_host);
  self->removed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->dropped = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  self->changed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->writers = g_hash_table_new (g_str_hash, g_str_equal);
  self->gone = g_strv_builder_new ();
  self->reread = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  return self;
}

void
inf_result_merger_free (InfResultMerger *self)
{
  inf_result_merger_close (self);
  inf_results_unref (self->results);
  inf_record_unref (self->manifest);
  g_hash_table_unref (self->hosts);
  g_hash_table_unref (self->removed);
  g_hash_table_unref (self->dropped);
  g_hash_table_unref (self->changed);
  g_hash_table_unref (self->writers);
  g_strv_builder_unref (self->gone);
  g_hash_table_unref (self->reread);
  g_clear_pointer (&self->spares, g_ptr_array_unref);
  g_free (self);
}

/* Copies the fields that both a manifest and a record have. */
#define COPY_TOTALS(to, from)                                                                      \
  G_STMT_START                                                                                     \
  {                                                                                                \
    (to)->n_missing = (from)->n_missing;                                                           \
    (to)->n_temporary = (from)->n_temporary;                                                       \
    (to)->n_harmless = (from)->n_harmless;                                                         \
    (to)->has_match = (from)->has_match;                                                           \
    (to)->creating_attempt = (from)->creating_attempt;                                             \
  }                                                                                                \
  G_STMT_END

static gboolean
is_open (InfResultMerger *self)
{
  return self->dir_fd >= 0 && self->journal_fd >= 0;
}

/* Returns: (transfer none): a record's @removal without its RESULT_PATH_MARK, if it has one */
static const char *
skip_mark (const char *removal)
{
  if (g_str_has_prefix (removal, RESULT_PATH_MARK))
    return removal + strlen (RESULT_PATH_MARK);
  return removal;
}

static void
note_host (InfResultMerger *self, const InfMergeRecord *record)
{
  InfResultManifestHost *host = g_new0 (InfResultManifestHost, 1);

  host->peer_id = record->host;
  host->name = g_strdup (record->host_name);
  host->statement = g_bytes_ref (record->statement);
  g_hash_table_replace (self->hosts, &host->peer_id, host);
}

/* Updates the bookkeeping for a @record that is in the journal, and whose files the manifest has.
 */
static void
note_record (InfResultMerger *self, const InfMergeRecord *record)
{
  if (record->sequence > 0)
    {
      self->sequence = record->sequence;
      self->failed_attempt = record->kind == INF_CHANGE_FAILED ? record->attempt : 0;
    }
  if (record->statement)
    note_host (self, record);
  for (char **removal = record->removed; *removal; removal++)
    g_hash_table_insert (self->removed, g_strdup (skip_mark (*removal)),
                         GUINT_TO_POINTER (record->attempt));
  for (char **removal = record->final_removals; *removal; removal++)
    g_hash_table_insert (self->removed, g_strdup (*removal), GUINT_TO_POINTER (EVERY_ATTEMPT));
  for (guint i = 0; i < record->outputs->len; i++)
    {
      const Output *output = record->outputs->pdata[i];

      if (output->merge.state == INF_OUTPUT_DUE)
        g_hash_table_add (self->changed, g_strdup (output->entry.path));
      else
        g_hash_table_remove (self->changed, output->entry.path);
    }
  self->n_recorded_missing = self->manifest->missing->len;
}

static Output *
find (InfResultMerger *self, const char *path)
{
  return (Output *)inf_tree_lookup (self->manifest->outputs, path);
}

/* Returns: (transfer full): the path in the result that a record's @removal refers to */
static char *
locate_removal (const char *removal)
{
  if (g_str_has_prefix (removal, RESULT_PATH_MARK))
    return g_strdup (skip_mark (removal));
  return inf_result_path_from_job_path (removal);
}

/* Takes the output at @path, if there is one, out of the manifest. Its file stays. */
static void
drop_output (InfResultMerger *self, const char *path)
{
  const Output *output = find (self, path);

  if (!output)
    return;
  g_hash_table_insert (self->dropped, g_strdup (path),
                       g_memdup2 (&output->merge.exported, sizeof (InfObject)));
  g_hash_table_remove (self->changed, path);
  g_ptr_array_remove_index (self->manifest->outputs,
                            inf_tree_search (self->manifest->outputs, path));
}

/* Call this before each change. If @attempt repeats a failed program, the files that could not be
 * downloaded from that one are no loss. */
static void
forget_failed_downloads (InfResultMerger *self, guint attempt)
{
  InfResultManifest *manifest = self->manifest;

  if (self->failed_attempt == 0 || attempt <= self->failed_attempt)
    return;
  g_ptr_array_set_size (manifest->missing, 0);
  manifest->n_missing = 0;
  manifest->n_temporary = 0;
  manifest->n_harmless = 0;
  self->n_recorded_missing = 0;
}

/* Repeats the updates of a @record that was read from the journal. */
static void
apply_record (InfResultMerger *self, const InfMergeRecord *record)
{
  InfResultManifest *manifest = self->manifest;

  forget_failed_downloads (self, record->attempt);
  for (char **removal = record->removed; *removal; removal++)
    {
      g_autofree char *path = locate_removal (*removal);

      drop_output (self, path);
    }
  for (guint i = 0; i < record->outputs->len; i++)
    {
      const Output *output = record->outputs->pdata[i];
      Output *added = inf_result_manifest_add_output (manifest, &output->entry, &output->host);

      added->merge = output->merge;
      inf_set_string (&added->task, g_strdup (output->task));
      added->stays_in_result = output->stays_in_result;
      if (record->sequence > 0)
        inf_result_manifest_remove_input (manifest,
                                          inf_result_path_get_job_path (output->entry.path));
    }
  for (guint i = 0; i < record->inputs->len; i++)
    inf_result_manifest_add_input (manifest, record->inputs->pdata[i]);
  for (guint i = 0; i < record->missing->len; i++)
    g_ptr_array_add (manifest->missing, inf_record_ref (record->missing->pdata[i]));
  COPY_TOTALS (manifest, record);
  note_record (self, record);
}

/* Applies the records of the journal that this object has not seen yet. */
static gboolean
replay (InfResultMerger *self, GError **error)
{
  InfResultManifest *manifest = self->manifest;
  guint n_damaged = 0;

  g_assert (is_open (self));
  for (;;)
    {
      g_autoptr (InfMergeRecord) record = NULL;
      g_autoptr (GError) local = NULL;

      if (!inf_merge_journal_read (self->journal_fd, &self->journal_bytes, &record, &local))
        {
          if (local->code != INF_ERROR_CORRUPT)
            return inf_error_set (error, local->code, "%s", local->message);
          n_damaged++;
          continue;
        }
      if (!record)
        break;
      apply_record (self, record);
    }
  manifest->n_missing += n_damaged;
  /* The journal is empty if the result is new, or if the user has deleted it. All outputs that the
   * job has counted as merged are lost then. The harmless files are always part of n_missing. */
  if (self->journal_bytes == 0)
    {
      guint n_lost = manifest->n_merged_outputs;

      manifest->n_missing = manifest->n_harmless + n_lost;
    }
  return TRUE;
}

/* Opens the folder of the result @name, and locks its journal. */
static gboolean
open_files (InfResultMerger *self, const char *name, GError **error)
{
  self->dir_fd = inf_results_open_folder (self->results, name, error);
  if (self->dir_fd < 0)
    return FALSE;
  self->journal_fd = inf_merge_journal_open (self->dir_fd, error);
  return self->journal_fd >= 0;
}

static void
share_list (GPtrArray **to, GPtrArray *from)
{
  g_ptr_array_unref (*to);
  *to = g_ptr_array_ref (from);
}

/**
 * inf_result_merger_read:
 * @self: a new object, which cannot be opened afterwards
 *
 * Reads the journal of the result @name, which need not be finished.
 *
 * Returns: (transfer none) (nullable) (element-type InfResultManifestOutput): its outputs
 */
const InfTree *
inf_result_merger_read (InfResultMerger *self, const char *name, GError **error)
{
  gboolean is_read = open_files (self, name, error) && replay (self, error);

  inf_result_merger_close (self);
  return is_read ? self->manifest->outputs : NULL;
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
  g_autoptr (InfResultMerger) self = inf_result_merger_new (results);

  if (!manifest || !inf_result_merger_read (self, name, error))
    return NULL;
  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      Output *output = manifest->outputs->pdata[i];
      const Output *merged = find (self, output->entry.path);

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
  g_autoptr (InfResultMerger) self = inf_result_merger_new (results);
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();
  GHashTableIter iter;
  gpointer path, attempt;

  inf_result_merger_read (self, name, NULL);
  g_hash_table_iter_init (&iter, self->removed);
  while (g_hash_table_iter_next (&iter, &path, &attempt))
    if (GPOINTER_TO_UINT (attempt) == EVERY_ATTEMPT)
      g_strv_builder_add (paths, path);
  return g_strv_builder_end (paths);
}

/* Opens and locks the result's folder, which is created if necessary. */
static gboolean
create_files (InfResultMerger *self, GError **error)
{
  const char *name = self->manifest->job_name;
  g_autofree char *folder = inf_results_get_path (self->results, name);

  if (g_mkdir_with_parents (folder, 0700) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", folder);
  return open_files (self, name, error);
}

/* Removes manifest.json, unless it lists outputs that the journal lacks. The journal of an earlier
 * release cannot be read, so that manifest is the only record of its result. */
static gboolean
mark_unfinished (InfResultMerger *self, GError **error)
{
  const char *name = self->manifest->job_name;
  g_autoptr (InfResultManifest) old
      = self->sequence == 0 ? inf_results_load (self->results, name, NULL) : NULL;

  if (old && old->outputs->len > 0)
    return inf_error_set (error, INF_ERROR_EXISTS, "a result named '%s' already exists", name);
  unlinkat (self->dir_fd, INF_RESULTS_MANIFEST, 0);
  return TRUE;
}

/* Gives the new manifest the totals and files of @before, which was used for the previous merge.
 * Only the newer records of the journal then have to be replayed. */
static void
take_over_manifest (InfResultMerger *self, const InfResultManifest *before)
{
  InfResultManifest *manifest = self->manifest;
  gboolean has_journal_shrunk
      = (guint64)lseek (self->journal_fd, 0, SEEK_END) < self->journal_bytes;

  COPY_TOTALS (manifest, before);
  if (has_journal_shrunk)
    {
      /* The user has deleted the folder, so the earlier files are gone. */
      self->journal_bytes = 0;
      self->n_recorded_missing = 0;
      g_hash_table_remove_all (self->changed);
      return;
    }
  share_list (&manifest->outputs, before->outputs);
  share_list (&manifest->inputs, before->inputs);
  share_list (&manifest->missing, before->missing);
}

/* Creates or locks the result. A finished one becomes unfinished again. The members of @job must
 * stay valid until inf_result_merger_close(), which must be called even after an error. */
gboolean
inf_result_merger_open (InfResultMerger *self, const InfMergeJob *job, GError **error)
{
  g_autoptr (InfResultManifest) before = self->manifest;

  g_assert (self->dir_fd < 0 && self->journal_fd < 0);
  self->job = *job;
  self->manifest = inf_record_ref (job->manifest);
  if (!create_files (self, error))
    return FALSE;
  take_over_manifest (self, before);
  return replay (self, error) && mark_unfinished (self, error);
}

/* Unlocks the result. The object keeps its list of files for the next change. */
void
inf_result_merger_close (InfResultMerger *self)
{
  inf_fd_clear (&self->journal_fd);
  inf_fd_clear (&self->dir_fd);
}

static gboolean
is_wanted (InfResultMerger *self, const Output *output)
{
  return inf_job_spec_wants_output (self->job.spec,
                                    inf_result_path_get_job_path (output->entry.path));
}

/* Returns whether the changed @output may be exported before the job ends. */
static gboolean
may_export_early (InfResultMerger *self, const Output *output)
{
  /* Each export of a conflicting file would leave another copy beside it. */
  if (output->merge.note == INF_EXPORT_CONFLICT)
    return FALSE;
  return self->job.exports_early && self->job.spec->to && is_wanted (self, output);
}

/* Schedules @output for the next commit.
 * @must_defer: whether exporting it before the job ends would cost too much */
static void
mark_changed (InfResultMerger *self, Output *output, gboolean must_defer)
{
  gboolean is_due = !must_defer && may_export_early (self, output);

  output->merge.attempt = self->change->attempt;
  output->merge.run_number = self->change->run_number;
  output->merge.state = is_due ? INF_OUTPUT_DUE : INF_OUTPUT_DEFERRED;
  g_hash_table_add (self->changed, g_strdup (output->entry.path));
}

static gboolean
has_content (int fd, const InfObject *content)
{
  if ((guint64)lseek (fd, 0, SEEK_END) != content->size_bytes)
    return FALSE;
  return inf_result_file_starts_with (fd, content);
}

/* Like inf_result_file_examine(), but also checks that @fd has the content of @entry. */
static InfOutputVersion
examine (int fd, const InfTreeEntry *entry, const InfTreeEntry *input)
{
  /* A link can only be replaced. */
  InfWriteMode mode = entry->target ? INF_WRITE_REPLACED : entry->write_mode;
  InfOutputVersion version = inf_result_file_examine (fd, mode, input);

  if (version.growth != INF_GROWTH_NONE && !has_content (fd, &entry->object))
    version.growth = INF_GROWTH_NONE;
  return version;
}

/* Returns whether @job_path is in a folder such as "runs/1" that was not sent. Programs take the
 * first free number, so such a folder has unrelated data in each batch. */
static gboolean
is_in_new_numbered_folder (InfResultMerger *self, const char *job_path)
{
  const InfResultFolder *input = inf_result_folders_find_input (self->manifest->folders, job_path);
  const char *below = inf_result_folder_get_below (input, job_path);

  if (!input && inf_job_path_is_outside (job_path))
    return FALSE;
  for (const char *slash = strchr (below, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *folder = g_strndup (job_path, (gsize)(slash - job_path));

      gboolean ends_in_digit = g_ascii_isdigit (slash[-1]);
      if (ends_in_digit && !g_strv_contains ((const char **)self->manifest->sent_paths, folder))
        return TRUE;
    }
  return FALSE;
}

/* Returns whether one version of @job_path is enough, if tasks have only replaced it.
 * @are_reads_known: whether the file would count as updated if a task had read it first */
static gboolean
is_safe_to_overwrite (InfResultMerger *self, const char *job_path, gboolean are_reads_known)
{
  if (inf_job_patterns_match (self->manifest->log_patterns, job_path))
    return TRUE;
  if (inf_tree_lookup (self->manifest->inputs, job_path))
    return are_reads_known;
  return !is_in_new_numbered_folder (self, job_path);
}

/* Returns: (transfer full): where @output is kept when a later attempt replaces it */
static char *
get_backup_path (const Output *output)
{
  const char *path = output->entry.path;

  if (g_str_has_prefix (path, INF_RESULT_PATH_TASKS))
    path = inf_result_path_get_job_path (path);
  return g_strdup_printf (INF_RESULT_PATH_ATTEMPT "%u/%s", output->merge.attempt, path);
}

/* Keeps the file of an earlier attempt. It is no longer an output, so it is not exported. */
static gboolean
back_up (InfResultMerger *self, const Output *output, GError **error)
{
  g_autofree char *path = get_backup_path (output);

  /* An interrupted merge may have moved the file already, or the user may have deleted it. */
  if (inf_result_file_exists (self->dir_fd, path)
      || !inf_result_file_exists (self->dir_fd, output->entry.path))
    return TRUE;
  return inf_result_file_move (self->dir_fd, output->entry.path, self->dir_fd, path, error);
}

static void
unlink_output (InfResultMerger *self, const Output *output)
{
  int flags = output->entry.kind == INF_ENTRY_DIRECTORY ? AT_REMOVEDIR : 0;

  inf_result_file_unlink (self->dir_fd, output->entry.path, flags);
}

/* Returns: (nullable): the conflicting version of @job_path from the run's last change */
static const Output *
find_own_copy (InfResultMerger *self, const char *job_path)
{
  g_autofree char *path
      = g_strconcat (INF_RESULT_PATH_PREFIX, self->change->host_name, "/", job_path, NULL);
  const Output *copy = find (self, path);

  return copy && copy->merge.run_number == self->change->run_number ? copy : NULL;
}

/* Takes an output out of the result's list, although the job has not removed it. */
static void
unlist_output (InfResultMerger *self, const Output *output)
{
  g_autofree char *removal = g_strconcat (RESULT_PATH_MARK, output->entry.path, NULL);

  drop_output (self, skip_mark (removal));
  g_strv_builder_add (self->gone, removal);
}

static void
remove_own_copy (InfResultMerger *self, const char *job_path)
{
  const Output *copy = find_own_copy (self, job_path);

  if (!copy)
    return;
  unlink_output (self, copy);
  unlist_output (self, copy);
}

static gboolean
is_from_earlier_attempt (InfResultMerger *self, const Output *output)
{
  return output->merge.attempt < self->change->attempt;
}

static gboolean
was_delivered_earlier (InfResultMerger *self, const Output *output)
{
  return self->job.spec->to && is_from_earlier_attempt (self, output)
         && output->merge.state == INF_OUTPUT_EXPORTED;
}

static gboolean
was_delivered_to_project (InfResultMerger *self, const Output *output)
{
  return was_delivered_earlier (self, output)
         && inf_result_folders_is_project_path (self->manifest->folders, self->job.spec->to);
}

/* Returns whether an earlier attempt has left @output without finishing its work on it. */
static gboolean
is_left_unfinished (InfResultMerger *self, const Output *output)
{
  return is_from_earlier_attempt (self, output)
         && (output->merge.is_interrupted || output->merge.is_only_from_failed_tasks);
}

/* Backs up @output, and removes the folders in the result that this leaves empty. */
static gboolean
retire (InfResultMerger *self, const Output *output, GError **error)
{
  g_autofree char *folder = g_strdup (output->entry.path);

  if (!back_up (self, output, error))
    return FALSE;
  unlist_output (self, output);
  for (char *slash; (slash = strrchr (folder, '/'));)
    {
      *slash = '\0';
      inf_result_file_unlink (self->dir_fd, folder, AT_REMOVEDIR);
    }
  return TRUE;
}

/* Retires the unfinished outputs that are in the way of @file at @path, because one of the two
 * needs a folder where the other has a file. */
static gboolean
retire_obstacles (InfResultMerger *self, const InfTreeEntry *file, const char *path, GError **error)
{
  const InfTree *outputs = self->manifest->outputs;
  gboolean is_folder = file->kind == INF_ENTRY_DIRECTORY;
  g_autofree char *below = g_strconcat (path, "/", NULL);

  for (const char *slash = strchr (below, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *prefix = g_strndup (below, (gsize)(slash - below));
      const Output *output = find (self, prefix);
      gboolean needs_folder = is_folder || slash[1] != '\0';

      if (output && (output->entry.kind == INF_ENTRY_DIRECTORY) != needs_folder
          && is_left_unfinished (self, output) && !retire (self, output, error))
        return FALSE;
    }

  guint index = inf_tree_search (outputs, below);
  while (!is_folder && index < outputs->len
         && g_str_has_prefix (inf_tree_get (outputs, index)->path, below))
    {
      if (!is_left_unfinished (self, outputs->pdata[index]))
        break;
      if (!retire (self, outputs->pdata[index], error))
        return FALSE;
    }
  return TRUE;
}

/* Backs up the versions of the change's files that the other hosts of an unfinished attempt have
 * left in their folders. */
static gboolean
retire_other_versions (InfResultMerger *self, GError **error)
{
  const InfTree *outputs = self->manifest->outputs;
  guint index = inf_tree_search (outputs, INF_RESULT_PATH_PREFIX);

  while (index < outputs->len
         && g_str_has_prefix (inf_tree_get (outputs, index)->path, INF_RESULT_PATH_PREFIX))
    {
      const Output *output = outputs->pdata[index];
      const char *path = output->entry.path;

      if (!is_left_unfinished (self, output) || g_str_has_prefix (path, INF_RESULT_PATH_TASKS)
          || !inf_tree_lookup (self->change->files->files, inf_result_path_get_job_path (path)))
        {
          index++;
          continue;
        }
      if (!retire (self, output, error))
        return FALSE;
    }
  return TRUE;
}

/* Adds @input to the manifest's inputs, unless the result has an output at its path, or the inputs
 * have no space for it. */
static void
add_input (InfResultMerger *self, const InfTreeEntry *input)
{
  g_autofree char *path = inf_result_path_from_job_path (input->path);
  InfTree *inputs = self->manifest->inputs;
  /* The inputs must stay a valid tree too, so they get the same check as outputs. */
  const InfResultManifest inputs_as_outputs = { .outputs = inputs };

  if (find (self, path) || inputs->len >= INF_FILE_LIST_MAX_FILES)
    return;
  if (inf_result_path_is_free (&inputs_as_outputs, input->path))
    inf_result_manifest_add_input (self->manifest, input);
}

/* Applies the run's removal of @job_path. It counts only if the run had the file, and no other run
 * has written that since. */
static gboolean
merge_removal (InfResultMerger *self, const char *job_path, GError **error)
{
  const InfTreeEntry *input = inf_tree_lookup (self->change->inputs->files, job_path);
  const InfTreeEntry *last = inf_tree_lookup (self->change->previous->files, job_path) ?: input;
  g_autofree char *path = inf_result_path_from_job_path (job_path);

  if (!last)
    return TRUE;
  /* The job's snapshot may lose the file, but the deletion in the project needs its version. */
  if (input && last->kind != INF_ENTRY_DIRECTORY)
    add_input (self, last);
  remove_own_copy (self, job_path);

  const Output *output = find (self, path);
  if (output && was_delivered_to_project (self, output))
    {
      if (!back_up (self, output, error))
        return FALSE;
      drop_output (self, path);
      inf_result_manifest_remove_input (self->manifest, job_path);
      if (last->kind != INF_ENTRY_DIRECTORY)
        add_input (self, last);
    }
  else if (output)
    {
      if (!inf_result_file_equal (&output->entry, last)
          || output->entry.mtime_unix_ns > last->mtime_unix_ns)
        return TRUE;
      unlink_output (self, output);
      drop_output (self, path);
    }
  g_strv_builder_add (self->gone, job_path);
  return TRUE;
}

/* Returns whether an entry of another type keeps @file from being written at @path. */
static gboolean
is_obstructed (InfResultMerger *self, const InfTreeEntry *file, const char *path)
{
  struct stat info;
  gboolean is_reachable = inf_tree_stat (self->dir_fd, path, &info);

  if (!is_reachable)
    return TRUE;
  if (info.st_mode == 0)
    return FALSE;
  if (file->kind == INF_ENTRY_DIRECTORY)
    return !S_ISDIR (info.st_mode);
  return S_ISDIR (info.st_mode);
}

/* One file of a change on its way into the result. */
typedef struct
{
  const InfResultManifestHost *host;
  const InfTreeEntry *file;
  const InfTreeEntry *input;    /* the version that the run started with, or NULL */
  const InfTreeEntry *previous; /* the version at the run's last change, or NULL */
  int fd;                       /* the content of a regular file, or -1 */
  gboolean is_verified;

  const char *path;       /* where the file belongs in the result */
  Output *old;            /* the output that is there, or NULL; invalid once the file replaces it */
  const Output *own_copy; /* the conflicting version from the run's last change, or NULL */
  InfOutputVersion version;
  gboolean has_lines;   /* the file only adds lines to what get_base() returns */
  gboolean follows_own; /* @old is from the run's last change */
  gboolean is_reread;   /* see is_reread() */
} Addition;

/* Returns: (nullable): the version of the file whose content the result has accounted for */
static const InfTreeEntry *
get_base (const Addition *addition)
{
  return addition->previous ? addition->previous : addition->input;
}

static guint64
get_base_bytes (const Addition *addition)
{
  const InfTreeEntry *base = get_base (addition);

  return base ? base->object.size_bytes : 0;
}

/* Returns whether the result has an output of the same kind at the file's path. Files and links are
 * of one kind, because a link arrives as a file if its batch has also written the target. */
static gboolean
has_counterpart (const Addition *addition)
{
  if (!addition->old)
    return FALSE;
  return (addition->old->entry.kind == INF_ENTRY_DIRECTORY)
         == (addition->file->kind == INF_ENTRY_DIRECTORY);
}

/* Returns whether the file adds nothing to the result. */
static gboolean
is_redundant (InfResultMerger *self, const Addition *addition)
{
  const InfTreeEntry *file = addition->file;
  gboolean is_current = addition->old && addition->old->merge.attempt == self->change->attempt;

  if (is_current && !addition->previous && inf_result_file_equal (file, addition->input))
    return TRUE;
  if (file->kind != INF_ENTRY_DIRECTORY)
    return FALSE;
  return has_counterpart (addition)
         || inf_result_manifest_has_below (self->manifest, addition->path);
}

static gboolean
only_adds_lines (const Addition *addition)
{
  const InfTreeEntry *previous = addition->previous;

  if (!inf_output_rule_is_appended (addition->version, addition->input))
    return FALSE;
  if (!previous)
    return TRUE;
  /* After a savepoint, only lines that continue the merged ones can be added. */
  if (addition->own_copy || previous->kind != INF_ENTRY_FILE)
    return FALSE;
  return inf_result_file_starts_with (addition->fd, &previous->object);
}

static gboolean
follows_own_savepoint (const Addition *addition)
{
  const Output *old = addition->old;

  if (!has_counterpart (addition) || addition->own_copy)
    return FALSE;
  /* If another batch wrote the same content, the output is no longer only this batch's. */
  return inf_result_file_equal (&old->entry, addition->previous) && !old->merge.is_shared;
}

/* Returns whether the retry has found @old in the project, as the user or other jobs have left it.
 * The new file then starts from there, like that of a new job. */
static gboolean
is_reread (InfResultMerger *self, const Addition *addition)
{
  struct stat info;

  if (!has_counterpart (addition) || !was_delivered_earlier (self, addition->old))
    return FALSE;
  if (addition->input)
    return was_delivered_to_project (self, addition->old);

  /* The user has either deleted the file, or does not send it. */
  g_autofree char *local = inf_job_path_to_absolute (self->job.spec->to, addition->file->path);
  return lstat (local, &info) != 0;
}

/* Returns what inf_output_rule_decide() makes of the file and its counterpart.
 * @old_fd: the counterpart's file. It is -1 unless the file has lines to append */
static InfMeetingOutcome
compare_with_existing (InfResultMerger *self, const Addition *addition, int old_fd)
{
  const Output *old = addition->old;
  const InfTreeEntry *input = addition->input;
  /* Nothing watches the reads in the separate folders of the other hosts. */
  gboolean are_reads_known = self->change->is_first_host;
  InfMeeting meeting = {
    .input = input,
    .output = addition->version,
    .other.mode = old->entry.write_mode,
    .is_equal = inf_result_file_equal (&old->entry, addition->file),
    .saw_other = inf_result_file_equal (&old->entry, input),
    .is_retry = old->merge.is_only_from_failed_tasks && is_from_earlier_attempt (self, old),
    .is_one_job = TRUE,
    .is_protected = inf_job_spec_is_checkpoint_file (self->job.spec, addition->file->path),
    .is_safe_to_overwrite = is_safe_to_overwrite (self, addition->file->path, are_reads_known),
  };

  /* Appending lines clears an output's hash. Such a file was examined at that time, so only its
   * start has to be compared with the input. */
  gboolean is_old_open = old_fd >= 0;
  gboolean was_appended_to = is_old_open && !inf_object_is_known (&old->entry.object);
  if (!was_appended_to)
    meeting.other = examine (old_fd, &old->entry, input);
  else if (!input || inf_result_file_starts_with (old_fd, &input->object))
    meeting.other.growth = INF_GROWTH_LINES;
  return inf_output_rule_decide (&meeting);
}

/* Returns whether the file's path is taken by another host of its run, which had its own folder. */
static gboolean
meets_other_host (InfResultMerger *self, const Addition *addition)
{
  if (self->change->is_first_host)
    return FALSE;
  return !addition->old || addition->old->merge.run_number == self->change->run_number;
}

/* Returns whether the counterpart can stand for the file. A link with the same target may still
 * mean another file, if its host's version of that was set aside. */
static gboolean
is_duplicate (InfResultMerger *self, const Addition *addition)
{
  InfTreeEntry stored = *addition->file;
  g_autofree char *target = NULL;

  if (stored.target)
    target = inf_result_path_retarget (self->manifest, addition->host, &stored, addition->path);
  stored.target = target;
  return inf_result_file_equal (&addition->old->entry, &stored);
}

/* Decides what happens to a file whose path in the result is taken.
 * @old_fd: as for compare_with_existing() */
static InfMeetingOutcome
choose_outcome (InfResultMerger *self, const Addition *addition, int old_fd)
{
  if (!has_counterpart (addition))
    return INF_MEETING_CONFLICT;
  if (addition->follows_own || addition->is_reread)
    return INF_MEETING_REPLACE;
  if (addition->old->merge.is_interrupted && is_from_earlier_attempt (self, addition->old))
    return INF_MEETING_REPLACE;

  InfMeetingOutcome outcome = compare_with_existing (self, addition, old_fd);
  if (meets_other_host (self, addition) && outcome != INF_MEETING_APPEND)
    return is_duplicate (self, addition) ? INF_MEETING_SAME : INF_MEETING_CONFLICT;
  if (!addition->own_copy)
    return outcome;
  /* A file that was set aside at an earlier savepoint stays there. */
  if (outcome == INF_MEETING_KEEP_IN_RESULT || outcome == INF_MEETING_SAME)
    return INF_MEETING_KEEP_IN_RESULT;
  return INF_MEETING_CONFLICT;
}

/* Adds the tasks that wrote the file to @merge. */
static void
note_writers (InfResultMerger *self, const Addition *addition, InfResultMergeState *merge)
{
  const InfFileWriters *writers = g_hash_table_lookup (self->writers, addition->file->path);
  InfChangeKind kind = self->change->kind;
  gboolean has_failed = writers ? writers->has_failed : kind == INF_CHANGE_FAILED;
  gboolean has_finished = writers ? writers->has_finished : kind != INF_CHANGE_FAILED;

  merge->is_interrupted = kind == INF_CHANGE_INTERRUPTED;
  if (has_failed)
    merge->has_failed_writer = TRUE;
  if (has_finished)
    merge->is_only_from_failed_tasks = FALSE;
}

/* Returns whether an appended file of @size_bytes has grown too little to be worth another
 * export. */
static gboolean
has_grown_little (guint64 size_bytes, guint64 exported_bytes)
{
  return size_bytes > LARGE_FILE_BYTES
         && size_bytes - exported_bytes < exported_bytes / GROWTH_DIVISOR;
}

/* Appends the file's new lines to its counterpart, which is open as @old_fd. */
static gboolean
append_lines (InfResultMerger *self, const Addition *addition, int old_fd, GError **error)
{
  const InfTreeEntry *file = addition->file;
  Output *output = addition->old;
  InfResultMergeState *merge = &output->merge;
  guint64 offset = get_base_bytes (addition);
  guint64 old_bytes = output->entry.object.size_bytes;
  guint64 new_bytes = old_bytes + file->object.size_bytes - offset;
  gboolean both_have_lines = old_bytes > offset && file->object.size_bytes > offset;

  g_assert (old_fd >= 0 && addition->has_lines);
  /* The warning about a header applies only if every part so far has had it. */
  if (both_have_lines && offset == 0 && (!merge->is_combined || merge->repeats_header))
    merge->repeats_header = inf_result_file_repeats_header (addition->fd, old_fd);
  if (both_have_lines)
    merge->is_combined = TRUE;
  if (!inf_result_file_append (old_fd, addition->fd, offset, output->entry.path, error))
    return FALSE;
  note_writers (self, addition, merge);

  /* Hashing the file after each batch would take quadratic time, so that waits for the export. */
  output->entry.object = (InfObject){ .size_bytes = new_bytes };
  output->entry.mtime_unix_ns = MAX (output->entry.mtime_unix_ns, file->mtime_unix_ns);
  output->verified_ctime_ns = 0;
  mark_changed (self, output, has_grown_little (new_bytes, merge->exported.size_bytes));
  return TRUE;
}

/* Keeps the counterpart, which has the same content as the file. */
static void
keep_identical (InfResultMerger *self, const Addition *addition, gboolean may_have_lost_update)
{
  InfResultMergeState *merge = &addition->old->merge;

  if (may_have_lost_update)
    {
      merge->may_have_lost_update = TRUE;
      merge->is_shared = TRUE;
    }
  note_writers (self, addition, merge);
  merge->run_number = self->change->run_number;
  g_hash_table_add (self->changed, g_strdup (addition->path));
}

/* Returns whether the file has kept some of its counterpart's content. */
static gboolean
builds_on_old (const Addition *addition, gboolean continues_old)
{
  if (addition->file->write_mode == INF_WRITE_REPLACED || addition->fd < 0)
    return FALSE;
  /* Other jobs may have put their lines between those of the earlier attempt. */
  if (addition->is_reread)
    return addition->input != NULL;
  return continues_old || inf_result_file_starts_with (addition->fd, &addition->old->entry.object);
}

/* Makes the version that the run started with the one that an export may replace. */
static void
set_input (InfResultMerger *self, const Addition *addition)
{
  inf_result_manifest_remove_input (self->manifest, addition->file->path);
  if (addition->input && addition->input->kind != INF_ENTRY_DIRECTORY)
    inf_result_manifest_add_input (self->manifest, addition->input);
}

/* Prepares for the file to replace its counterpart. If the file continues the counterpart, this
 * combines the write modes of both in @addition. Otherwise it backs up the counterpart, whose
 * content would be lost. Sets @ret_merge to the state of the new output. */
static gboolean
prepare_replacement (InfResultMerger *self, Addition *addition, InfResultMergeState *ret_merge,
                     GError **error)
{
  const Output *old = addition->old;
  gboolean old_is_input = inf_result_file_equal (&old->entry, addition->input);
  gboolean is_equal = inf_result_file_equal (&old->entry, addition->file);
  gboolean continues_old = addition->follows_own || old_is_input;
  InfResultMergeState merge = old->merge;

  if (!builds_on_old (addition, continues_old))
    {
      merge.has_failed_writer = FALSE;
      merge.is_only_from_failed_tasks = TRUE;
    }
  /* The export will replace a file that was not merely on its way to this version. */
  if (is_from_earlier_attempt (self, old) && !addition->has_lines)
    merge.needs_backup = TRUE;

  if (continues_old && !addition->is_reread)
    {
      if (old->entry.object.size_bytes > 0)
        addition->version.mode
            = inf_output_rule_chain (old->entry.write_mode, addition->version.mode);
      *ret_merge = merge;
      /* No export backs up a version that only the result has. */
      gboolean is_only_copy = is_from_earlier_attempt (self, old) && !old->merge.is_interrupted
                              && old->merge.state != INF_OUTPUT_EXPORTED;
      if (is_only_copy && !is_equal && !addition->has_lines)
        return back_up (self, old, error);
      return TRUE;
    }

  if (!is_equal && !back_up (self, old, error))
    return FALSE;
  gboolean only_appends = addition->is_reread && addition->has_lines;
  merge.replaces_attempt |= !is_equal && !old->merge.is_interrupted && !only_appends;
  set_input (self, addition);
  if (addition->is_reread)
    {
      g_autofree char *local = inf_job_path_to_absolute (self->job.spec->to, addition->file->path);

      g_hash_table_add (self->reread, inf_path_resolve (local));
    }
  *ret_merge = merge;
  return TRUE;
}

/* Returns the state of an output at a path that has none. */
static InfResultMergeState
get_initial_state (InfResultMerger *self, const char *path)
{
  /* The destination may still have a version that the job has removed from the result. */
  const InfObject *exported = g_hash_table_lookup (self->dropped, path);
  /* note_writers() clears this unless only failed tasks wrote the file. */
  InfResultMergeState merge = { .is_only_from_failed_tasks = TRUE };

  if (exported)
    merge.exported = *exported;
  return merge;
}

static Output *
write_output (InfResultMerger *self, const Addition *addition, const char *path, GError **error)
{
  const InfFileWriters *writers = g_hash_table_lookup (self->writers, addition->file->path);
  Output *output = inf_results_write (self->dir_fd, self->manifest, addition->host, addition->file,
                                      path, addition->fd, addition->is_verified, error);

  if (output && writers)
    inf_set_string (&output->task, g_strdup (writers->task));
  return output;
}

/* Writes the file at its own path, with the state @merge. That replaces any counterpart. */
static gboolean
write_in_place (InfResultMerger *self, const Addition *addition, InfResultMergeState merge,
                GError **error)
{
  gboolean is_new = addition->old == NULL;
  gboolean must_defer = FALSE;
  Output *added = write_output (self, addition, addition->path, error);

  if (!added)
    return FALSE;
  note_writers (self, addition, &merge);
  if (addition->own_copy)
    remove_own_copy (self, addition->file->path);
  added->merge = merge;
  added->entry.write_mode = addition->version.mode;

  if (is_new && addition->input)
    set_input (self, addition);
  if (is_new && addition->has_lines)
    {
      must_defer = self->n_growing >= MAX_GROWING_FILES;
      self->n_growing++;
    }
  mark_changed (self, added, must_defer);
  return TRUE;
}

/* Writes the file into the folder of its host, because its own path is taken. */
static gboolean
write_aside (InfResultMerger *self, const Addition *addition, gboolean stays_in_result,
             GError **error)
{
  const InfTreeEntry *file = addition->file;
  const Output *own_copy = addition->own_copy;
  g_autofree char *aside = NULL;
  InfResultMergeState merge;

  if (own_copy)
    {
      merge = own_copy->merge;
      aside = g_strdup (own_copy->entry.path);
      if (own_copy->entry.kind != file->kind)
        remove_own_copy (self, file->path);
    }
  else
    {
      aside = inf_result_path_choose_aside (self->manifest, addition->host, file->path);
      merge = get_initial_state (self, aside);
    }
  merge.is_conflict = !stays_in_result && !meets_other_host (self, addition);
  note_writers (self, addition, &merge);

  /* With this code, the caller skips the file. Repeating the merge would not help, and would let
   * one host block the whole job. */
  if (is_obstructed (self, file, aside))
    return inf_error_set (error, INF_ERROR_INVALID, "another output is in the way of '%s'", aside);
  Output *added = write_output (self, addition, aside, error);
  if (!added)
    return FALSE;
  added->merge = merge;
  added->stays_in_result = stays_in_result;
  mark_changed (self, added, stays_in_result);
  return TRUE;
}

static gboolean
write_in_place_or_aside (InfResultMerger *self, const Addition *addition, InfResultMergeState merge,
                         GError **error)
{
  g_autoptr (GError) local = NULL;

  if (write_in_place (self, addition, merge, &local))
    return TRUE;
  /* A file of an interrupted merge may be in the way, which makes this one a conflict too. */
  if (is_obstructed (self, addition->file, addition->path))
    return write_aside (self, addition, FALSE, error);
  return inf_error_set (error, local->code, "%s", local->message);
}

static gboolean
merge_file (InfResultMerger *self, Addition *addition, GError **error)
{
  g_autoptr (GError) local = NULL;
  inf_autofd int old_fd = -1;
  InfResultMergeState merge;

  if (inf_result_path_is_free (self->manifest, addition->path))
    {
      g_assert (addition->old == NULL);
      merge = get_initial_state (self, addition->path);
      return write_in_place_or_aside (self, addition, merge, error);
    }

  /* Truncating the counterpart drops the lines of an interrupted merge. */
  if (has_counterpart (addition) && addition->has_lines && !addition->is_reread)
    old_fd = inf_result_file_truncate (self->dir_fd, &addition->old->entry, &local);
  if (local)
    return inf_error_set (error, INF_ERROR_FAILED, "%s", local->message);

  InfMeetingOutcome outcome = choose_outcome (self, addition, old_fd);
  switch (outcome)
    {
    case INF_MEETING_APPEND:
      return append_lines (self, addition, old_fd, error);
    case INF_MEETING_SAME:
    case INF_MEETING_MAY_HAVE_LOST_UPDATE:
      keep_identical (self, addition, outcome == INF_MEETING_MAY_HAVE_LOST_UPDATE);
      return TRUE;
    case INF_MEETING_REPLACE:
      if (!prepare_replacement (self, addition, &merge, error))
        return FALSE;
      return write_in_place_or_aside (self, addition, merge, error);
    case INF_MEETING_KEEP_IN_RESULT:
    case INF_MEETING_CONFLICT:
      return write_aside (self, addition, outcome == INF_MEETING_KEEP_IN_RESULT, error);
    }
  g_assert_not_reached ();
}

/* Verifies @file, and copies it into the result unless that has it already.
 * @error: as for inf_results_write() */
static gboolean
add_file (InfResultMerger *self, const InfTreeEntry *file, GError **error)
{
  const InfChange *change = self->change;
  const InfResultManifestHost host = { .peer_id = change->host, .name = change->host_name };
  g_autofree char *path = inf_result_path_from_job_path (file->path);
  inf_autofd int fd = -1;
  Addition addition = {
    .host = &host,
    .file = file,
    .input = inf_tree_lookup (change->inputs->files, file->path),
    .previous = inf_tree_lookup (change->previous->files, file->path),
    .path = path,
  };

  if (change->attempt > 1 && !retire_obstacles (self, file, path, error))
    return FALSE;
  addition.old = find (self, path);
  if (is_redundant (self, &addition))
    return TRUE;
  if (file->kind == INF_ENTRY_FILE)
    {
      fd = self->job.open_content (&file->object, &addition.is_verified, self->job.user_data,
                                   error);
      if (fd < 0)
        {
          g_prefix_error (error, "%s: ", file->path);
          return FALSE;
        }
    }
  addition.fd = fd;
  addition.own_copy = addition.previous ? find_own_copy (self, file->path) : NULL;
  addition.version = examine (fd, file, addition.input);
  addition.has_lines = only_adds_lines (&addition);
  addition.follows_own = follows_own_savepoint (&addition);
  addition.is_reread = is_reread (self, &addition);
  return merge_file (self, &addition, error);
}

static void
add_missing (InfResultMerger *self, const char *path, InfMissingReason reason)
{
  inf_result_manifest_add_missing (self->manifest, path, &self->change->host, reason);
}

static gboolean
is_spare (InfResultMerger *self, const char *path)
{
  return inf_result_folders_is_spare (self->manifest->folders, inf_result_path_get_job_path (path));
}

/* Reports that a scratch file does not fit into the result, which is no loss. One is enough. */
static void
note_dropped_spare (InfResultMerger *self, const char *path)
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
drop_spare (InfResultMerger *self)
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
      const Output *output = find (self, path);

      if (!output)
        continue;
      note_dropped_spare (self, path);
      unlink_output (self, output);
      unlist_output (self, output);
      return;
    }
}

static gboolean
is_full (InfResultMerger *self)
{
  return self->manifest->outputs->len >= INF_RESULT_MANIFEST_MAX_OUTPUTS;
}

/* A merge is repeated until it succeeds, so a bad file is left out instead of failing it. */
static gboolean
add_or_leave_out (InfResultMerger *self, const InfTreeEntry *file, GError **error)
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
  else if (add_file (self, file, &local))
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
merge_missing (InfResultMerger *self, const InfFileList *outputs)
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
      manifest->n_temporary += self->job.spec->is_script && is_temporary;
      manifest->n_harmless += is_harmless;
    }
  manifest->n_missing += MIN (outputs->n_missing - outputs->missing->len, G_MAXUINT32);
}

/* The store has equal files, such as hard links, only once. The result has a copy for each name. */
static gboolean
check_space (InfResultMerger *self, const InfTree *files, GError **error)
{
  g_autofree char *folder = inf_results_get_path (self->results, self->manifest->job_name);
  guint64 total_bytes = 0;

  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];
      const Output *old = find (self, file->path);

      if (file->kind != INF_ENTRY_FILE || (old && inf_result_file_equal (&old->entry, file)))
        continue;
      inf_autofd int fd = self->job.open_content (&file->object, NULL, self->job.user_data, NULL);
      total_bytes += inf_result_file_count_space (fd);
    }
  return inf_result_file_check_space (folder, total_bytes, error);
}

/* Sets the folders of @outputs to their modification times on the host. */
static void
set_parent_times (InfResultMerger *self, const InfFileList *outputs)
{
  GHashTableIter iter;
  gpointer path, mtime_unix_ns;

  g_hash_table_iter_init (&iter, outputs->parent_times);
  while (g_hash_table_iter_next (&iter, &path, &mtime_unix_ns))
    inf_tree_set_directory_time (self->dir_fd, path, *(gint64 *)mtime_unix_ns);
}

/* @outputs: those of the change's files that the job has asked for */
static gboolean
merge_files (InfResultMerger *self, const InfFileList *outputs, GError **error)
{
  g_autoptr (GPtrArray) files = inf_result_path_order_links_last (outputs);

  if (!check_space (self, outputs->files, error) || !retire_other_versions (self, error))
    return FALSE;
  for (guint i = 0; i < outputs->removed->len; i++)
    if (!merge_removal (self, outputs->removed->pdata[i], error))
      return FALSE;
  merge_missing (self, outputs);
  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];

      if (!inf_workflow_file_is_queue (file->path) && !add_or_leave_out (self, file, error))
        return FALSE;
    }
  set_parent_times (self, outputs);
  return TRUE;
}

/* Returns: (transfer container): the outputs that are uncommitted or due, sorted by path */
static InfTree *
list_changed (InfResultMerger *self)
{
  InfTree *outputs = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer path;

  g_hash_table_iter_init (&iter, self->changed);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    {
      Output *output = find (self, path);

      g_assert (output != NULL);
      g_ptr_array_add (outputs, output);
    }
  inf_tree_sort (outputs);
  return outputs;
}

/* Appends the submitted version of @job_path to @inputs, if there is one. */
static void
list_input (InfResultMerger *self, const char *job_path, GPtrArray *inputs)
{
  InfTreeEntry *input = inf_tree_lookup (self->manifest->inputs, job_path);

  if (input)
    g_ptr_array_add (inputs, input);
}

/* Returns: (transfer full): the value of #InfMergeRecord.final_removals. Only the first host knows
 *   which task has removed a file */
static char **
select_final_removals (InfResultMerger *self, const InfChange *change, char **removed)
{
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();

  if (!change || !change->is_first_host || change->kind != INF_CHANGE_FINISHED)
    return g_strv_builder_end (paths);
  for (char **removal = removed; *removal; removal++)
    if (!g_str_has_prefix (*removal, RESULT_PATH_MARK)
        && !g_hash_table_contains (self->writers, *removal))
      g_strv_builder_add (paths, *removal);
  return g_strv_builder_end (paths);
}

/* Commits the state of @outputs to the journal.
 * @change: (nullable): the one that was merged, and that has @removed these paths */
static gboolean
write_record (InfResultMerger *self, const InfChange *change, InfTree *outputs, char **removed,
              GError **error)
{
  const InfResultManifest *manifest = self->manifest;
  g_autoptr (GPtrArray) inputs = g_ptr_array_new ();
  g_autoptr (GPtrArray) missing = g_ptr_array_new ();
  g_auto (GStrv) final_removals = select_final_removals (self, change, removed);
  InfMergeRecord record = {
    .outputs = outputs,
    .inputs = inputs,
    .missing = missing,
    .removed = removed,
    .final_removals = final_removals,
  };

  g_assert (is_open (self));
  if (change)
    {
      record.sequence = change->sequence;
      record.attempt = change->attempt;
      record.kind = change->kind;
      record.host = change->host;
      record.host_name = change->host_name;
      record.statement = change->statement;
    }
  for (guint i = 0; change && i < outputs->len; i++)
    list_input (self, inf_result_path_get_job_path (inf_tree_get (outputs, i)->path), inputs);
  for (char **removal = removed; *removal; removal++)
    list_input (self, *removal, inputs);
  for (guint i = self->n_recorded_missing; i < manifest->missing->len; i++)
    g_ptr_array_add (missing, manifest->missing->pdata[i]);
  COPY_TOTALS (&record, manifest);

  if (!inf_merge_journal_write (self->journal_fd, &self->journal_bytes, &record, error))
    return FALSE;
  note_record (self, &record);
  return TRUE;
}

/* Commits an update of @outputs that is not part of a merge. */
static gboolean
record_outputs (InfResultMerger *self, InfTree *outputs, GError **error)
{
  char *no_removals[] = { NULL };

  return write_record (self, NULL, outputs, no_removals, error);
}

/* The lines that earlier attempts have appended to the files in #InfResultMerger.reread are inputs
 * now, unless the user has removed them. No export may count them as delivered. */
static gboolean
forget_appended_lines (InfResultMerger *self, GError **error)
{
  const InfExportRequest request = { .to_dir = self->job.spec->to };

  if (g_hash_table_size (self->reread) == 0)
    return TRUE;
  g_autoptr (InfExportSession) session
      = inf_export_session_open (self->results, self->manifest, &request, error);
  if (!session)
    return FALSE;
  inf_append_journal_forget (session->journal, self->reread);
  g_hash_table_remove_all (self->reread);
  return inf_append_journal_save (session->journal, error);
}

/* Makes the merge of the current change durable. */
static gboolean
commit (InfResultMerger *self, GError **error)
{
  g_autoptr (InfTree) outputs = list_changed (self);
  g_auto (GStrv) removed = g_strv_builder_end (self->gone);

  if (!forget_appended_lines (self, error) || !inf_result_file_sync (self->dir_fd, outputs, error))
    return FALSE;
  return write_record (self, self->change, outputs, removed, error);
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
  const InfMergeJob *job = &self->job;

  g_assert (is_open (self));
  if (change->sequence <= self->sequence)
    return TRUE;
  self->change = change;
  g_clear_pointer (&self->spares, g_ptr_array_unref);
  self->has_dropped_spare = FALSE;
  g_hash_table_remove_all (self->writers);
  for (guint i = 0; i < change->writers->len; i++)
    {
      InfFileWriters *file = change->writers->pdata[i];

      g_hash_table_insert (self->writers, file->path, file);
    }
  forget_failed_downloads (self, change->attempt);

  self->manifest->has_match |= inf_output_filter_has_match (job->spec, change->files);
  g_autoptr (InfFileList) wanted = inf_output_filter_apply (job->spec, job->findings, change->files,
                                                            self->manifest->has_match);
  return merge_files (self, wanted, error) && commit (self, error);
}

/* A destination in the project must not be created in a folder that has taken its name. */
static gboolean
may_create (InfResultMerger *self, const char *to)
{
  const InfResultFolder *project = inf_result_folders_get_project (self->manifest->folders);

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

  if (inf_result_folders_is_project_path (self->manifest->folders, to))
    return TRUE;
  /* The export reports why a destination cannot be created. */
  if (g_file_test (to, G_FILE_TEST_EXISTS) || !may_create (self, to)
      || g_mkdir_with_parents (to, 0777) != 0)
    return TRUE;
  self->manifest->creating_attempt = self->manifest->attempt;
  return record_outputs (self, none, error);
}

/* Removes the destination that an export has created in vain, if it is still empty. */
static gboolean
remove_destination (InfResultMerger *self, GError **error)
{
  g_autoptr (InfTree) none = g_ptr_array_new ();

  if (self->manifest->creating_attempt != self->manifest->attempt
      || g_rmdir (self->job.spec->to) != 0)
    return TRUE;
  self->manifest->creating_attempt = 0;
  return record_outputs (self, none, error);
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
      if (!inf_result_file_rehash (self->dir_fd, entry, error))
        return FALSE;
    }
  if (self->job.spec->to)
    {
      if (!create_destination (self, error))
        return FALSE;
      inf_export_summary_free (*report);
      *report = inf_results_export_merged (self->results, self->manifest, outputs,
                                           self->job.spec->to, self->job.spec->replaces);
      if (!inf_export_summary_is_complete (*report) && !remove_destination (self, error))
        return FALSE;
    }
  return outputs->len == 0 || record_outputs (self, outputs, error);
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
  g_autoptr (InfTree) outputs = list_changed (self);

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

  for (guint i = 0; i < self->manifest->outputs->len; i++)
    {
      Output *output = self->manifest->outputs->pdata[i];

      if (is_wanted (self, output) || output->merge.state == INF_OUTPUT_EXPORTED)
        g_ptr_array_add (wanted, inf_record_ref (output));
      else
        unlink_output (self, output);
    }
  share_list (&self->manifest->outputs, wanted);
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
        inf_output_folders_add (report, self->manifest, job_path, &output->entry);
      /* The exported version is unknown if the user had the same link already. */
      if (output->entry.kind == INF_ENTRY_LINK && inf_object_is_known (&output->merge.exported))
        inf_export_links_add_output (report->disabled_links, &output->entry);
    }
}

/* Adds the delivered version of @path to the inputs, if that output was delivered before the job
 * removed it. The deletion can then be repeated in the destination. */
static void
add_removed_output_as_input (InfResultMerger *self, const char *path)
{
  const InfObject *delivered = g_hash_table_lookup (self->dropped, path);

  if (!delivered || !inf_object_is_known (delivered))
    return;
  if (inf_tree_lookup (self->manifest->inputs, path))
    return;

  const InfTreeEntry input = {
    .path = path,
    .object = *delivered,
    .mtime_unix_ns = g_get_real_time () * 1000,
    /* A host wrote the file, so it must fail inf_output_rule_is_submitted(). */
    .write_mode = INF_WRITE_UPDATED,
  };
  add_input (self, &input);
}

/* Lists the inputs that the job has removed in the manifest.
 * @inputs: as for inf_result_merger_complete() */
static void
list_removed (InfResultMerger *self, const InfTree *inputs)
{
  g_autoptr (GList) paths
      = g_list_sort (g_hash_table_get_keys (self->removed), (GCompareFunc)g_strcmp0);
  g_autoptr (GStrvBuilder) removed = g_strv_builder_new ();

  for (GList *link = paths; link; link = link->next)
    {
      guint attempt = GPOINTER_TO_UINT (g_hash_table_lookup (self->removed, link->data));

      /* The last attempt got the file again, and did not remove it. */
      if (attempt < self->manifest->attempt && inf_tree_lookup (inputs, link->data))
        continue;
      g_strv_builder_add (removed, link->data);
      add_removed_output_as_input (self, link->data);
    }
  inf_set_strv (&self->manifest->removed, g_strv_builder_end (removed));
}

/* Adds the files of @project that the job has copied to the manifest's inputs, and the stamps of
 * its caches. The export's rules need those too. */
static void
list_related_inputs (InfResultMerger *self, const InfTree *project)
{
  g_autoptr (GHashTable) contents = g_hash_table_new (inf_object_hash, inf_object_equal);

  for (guint i = 0; i < self->manifest->outputs->len; i++)
    g_hash_table_add (contents, &inf_tree_get (self->manifest->outputs, i)->object);
  for (guint i = 0; i < project->len; i++)
    {
      const InfTreeEntry *file = project->pdata[i];

      if (file->kind == INF_ENTRY_DIRECTORY)
        continue;
      gboolean is_copied
          = file->object.size_bytes > 0 && g_hash_table_remove (contents, &file->object);
      if (is_copied || inf_tools_match (INF_TOOL_CACHE_STAMPS, basename (file->path)))
        add_input (self, file);
    }
}

static gboolean
has_peer_id (gconstpointer host, gconstpointer peer_id)
{
  return inf_peer_id_equal (&((const InfResultManifestHost *)host)->peer_id, peer_id);
}

/* Gives each host in the manifest its statement, and adds the hosts that it lacks. */
static void
list_hosts (InfResultMerger *self)
{
  GPtrArray *listed = self->manifest->hosts;
  const InfResultManifestHost *host;
  GHashTableIter iter;

  g_hash_table_iter_init (&iter, self->hosts);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&host))
    {
      InfResultManifestHost *entry;
      guint index;

      if (g_ptr_array_find_with_equal_func (listed, &host->peer_id, has_peer_id, &index))
        entry = listed->pdata[index];
      else
        entry = inf_result_manifest_add_host (self->manifest, &host->peer_id, host->name);
      entry->statement = g_bytes_ref (host->statement);
    }
}

/* Returns whether only a failed program of an earlier attempt wrote @output, and the export refused
 * it. The user was told then, and it must not fail the retry. */
static gboolean
was_refused_earlier (InfResultMerger *self, const Output *output)
{
  const InfResultMergeState *merge = &output->merge;

  if (!merge->is_only_from_failed_tasks || merge->attempt >= self->manifest->attempt)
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

  g_assert (is_open (self));
  if (self->sequence == 0)
    return TRUE;
  if (self->manifest->has_match)
    drop_unwanted (self);
  list_removed (self, inputs);
  list_related_inputs (self, project);
  list_hosts (self);

  for (guint i = 0; i < self->manifest->outputs->len; i++)
    {
      Output *output = self->manifest->outputs->pdata[i];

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
