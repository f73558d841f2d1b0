#include "results/inf-array-result.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-export-session.h"
#include "results/inf-file-writers.h"
#include "results/inf-merge-journal.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"
#include "results/inf-results-private.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* A merge writes a batch's files into the result, syncs them, and commits them with a record in the
 * journal. Until then it can be repeated, because it decides by the journal and appends at the
 * recorded size. The outputs that have changed are then exported like those of any result.
 *
 *   merged ──▶ DUE ──▶ EXPORTED
 *     │         │ withheld or failed
 *     └──────▶ DEFERRED, until the array ends
 */

/* An export rewrites a file that has grown, and the list of all such files. To keep the total work
 * linear, a large file must grow by a fraction of its size, and only so many are kept up to date.
 */
#define LARGE_FILE_BYTES (256 * 1024)
#define GROWTH_DIVISOR 16
#define MAX_GROWING_FILES 1000

/* The batch number of a record that no merge has caused. */
#define NO_BATCH 0
/* In a record's removals, this starts a path in the result, as opposed to a job path. */
#define RESULT_PATH_MARK "/"

typedef InfResultManifestOutput Output;

struct _InfArrayResult
{
  InfResults *results;
  const InfJobSpec *spec;
  InfResultManifest *manifest; /* its inputs are only those at the paths of outputs */
  int dir_fd;                  /* -1 while the result is closed */
  int journal_fd;              /* -1 while the result is closed; holds the lock */
  guint64 journal_bytes;       /* how much of the journal has been applied to @manifest */
  GHashTable *batches;         /* number → how far it is merged; see get_progress() */
  GHashTable *removed;         /* the set of inputs that batches have removed */
  GHashTable *dropped;      /* path → the exported #InfObject of an output that a batch removed */
  GHashTable *changed;      /* the set of the paths of outputs that are uncommitted or due */
  GHashTable *writers;      /* job path → InfFileWriters, for the batch that is being merged */
  GHashTable *reread;       /* the set of the local files whose outputs that batch has replaced */
  GStrvBuilder *gone;       /* the uncommitted removals, as in #InfMergeRecord */
  guint n_recorded_missing; /* how many of the manifest's missing files the journal has */
  guint n_growing;          /* how many outputs were created by appending to them */
  guint n_tasks;            /* of the current merge, as in #InfMergeRecord */
};

InfArrayResult *
inf_array_result_new (InfResults *results)
{
  InfArrayResult *self = g_new0 (InfArrayResult, 1);

  self->results = inf_results_ref (results);
  self->manifest = inf_record_new (&inf_result_manifest_type);
  self->dir_fd = -1;
  self->journal_fd = -1;
  self->batches = g_hash_table_new (NULL, NULL);
  self->removed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->dropped = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  self->changed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->writers = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, inf_record_unref);
  self->reread = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->gone = g_strv_builder_new ();
  return self;
}

void
inf_array_result_free (InfArrayResult *self)
{
  inf_array_result_close (self);
  inf_results_unref (self->results);
  inf_record_unref (self->manifest);
  g_hash_table_unref (self->batches);
  g_hash_table_unref (self->removed);
  g_hash_table_unref (self->dropped);
  g_hash_table_unref (self->changed);
  g_hash_table_unref (self->writers);
  g_hash_table_unref (self->reread);
  g_strv_builder_unref (self->gone);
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
is_open (InfArrayResult *self)
{
  return self->dir_fd >= 0 && self->journal_fd >= 0;
}

/* @writers: (nullable) (element-type InfFileWriters): of the next batch to be merged */
void
inf_array_result_set_writers (InfArrayResult *self, const GPtrArray *writers)
{
  g_hash_table_remove_all (self->writers);
  for (guint i = 0; writers && i < writers->len; i++)
    {
      InfFileWriters *file = writers->pdata[i];

      g_hash_table_replace (self->writers, file->path, inf_record_ref (file));
    }
}

/* Returns: (transfer none): a record's @removal without its RESULT_PATH_MARK, if it has one */
static const char *
skip_mark (const char *removal)
{
  if (g_str_has_prefix (removal, RESULT_PATH_MARK))
    return removal + strlen (RESULT_PATH_MARK);
  return removal;
}

/* Returns a number that orders the merges of one batch: each checkpoint has more tasks than the one
 * before, and the final outputs come last.
 * @n_tasks: as in #InfMergeRecord */
static guint
get_progress (guint n_tasks)
{
  return n_tasks == INF_MERGE_FINAL_OUTPUTS ? G_MAXUINT : n_tasks;
}

/* Updates the bookkeeping for a @record that is in the journal, and whose files the manifest has.
 */
static void
note_record (InfArrayResult *self, const InfMergeRecord *record)
{
  g_hash_table_insert (self->batches, GUINT_TO_POINTER (record->batch),
                       GUINT_TO_POINTER (get_progress (record->n_tasks)));
  for (char **removal = record->removed; *removal; removal++)
    g_hash_table_add (self->removed, g_strdup (skip_mark (*removal)));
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
find (InfArrayResult *self, const char *path)
{
  return (Output *)inf_tree_lookup (self->manifest->outputs, path);
}

/* Returns: (transfer full): the path in the result that a record's @removal refers to */
static char *
locate_removal (const char *removal)
{
  if (g_str_has_prefix (removal, RESULT_PATH_MARK))
    return g_strdup (skip_mark (removal));
  return inf_result_path_for_array (removal);
}

/* Takes the output at @path, if there is one, out of the manifest. Its file stays. */
static void
drop_output (InfArrayResult *self, const char *path)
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

/* Repeats the changes of a @record that was read from the journal. */
static void
apply_record (InfArrayResult *self, const InfMergeRecord *record)
{
  InfResultManifest *manifest = self->manifest;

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
      if (record->batch != NO_BATCH)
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
replay (InfArrayResult *self, GError **error)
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
open_files (InfArrayResult *self, const char *name, GError **error)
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

/* Reads the result @name into a new object, which cannot be opened afterwards.
 * Returns: (transfer none) (nullable): its outputs, with their #InfResultMergeState */
InfTree *
inf_array_result_read (InfArrayResult *self, const char *name, GError **error)
{
  if (!open_files (self, name, error) || !replay (self, error))
    return NULL;
  return self->manifest->outputs;
}

/* Opens and locks the result's folder, which is created if necessary. Removing manifest.json marks
 * the result as unfinished. */
static gboolean
open_unfinished (InfArrayResult *self, GError **error)
{
  const char *name = self->manifest->job_name;
  g_autofree char *folder = inf_results_get_path (self->results, name);

  if (g_mkdir_with_parents (folder, 0700) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", folder);
  if (!open_files (self, name, error))
    return FALSE;
  unlinkat (self->dir_fd, INF_RESULTS_MANIFEST, 0);
  return TRUE;
}

/* Gives the new manifest the totals and files of @before, which was used for the previous merge.
 * Only the newer records of the journal then have to be replayed. */
static void
take_over_manifest (InfArrayResult *self, const InfResultManifest *before)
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

/**
 * inf_array_result_open:
 * @manifest: describes the array, and receives the files and totals of the merged batches
 * @spec: must stay valid until inf_array_result_close()
 *
 * Creates or locks the result. A finished one becomes unfinished again.
 */
gboolean
inf_array_result_open (InfArrayResult *self, InfResultManifest *manifest, const InfJobSpec *spec,
                       GError **error)
{
  g_autoptr (InfResultManifest) before = self->manifest;

  g_assert (self->dir_fd < 0 && self->journal_fd < 0);
  self->manifest = inf_record_ref (manifest);
  self->spec = spec;
  if (!open_unfinished (self, error))
    return FALSE;
  take_over_manifest (self, before);
  return replay (self, error);
}

/* Unlocks the result. The object keeps its list of files for the next batch. */
void
inf_array_result_close (InfArrayResult *self)
{
  inf_fd_clear (&self->journal_fd);
  inf_fd_clear (&self->dir_fd);
}

/* Starts to merge batch @number up to @n_tasks, which is as in #InfMergeRecord. Returns %FALSE if
 * that is done already. */
gboolean
inf_array_result_begin (InfArrayResult *self, guint number, guint n_tasks)
{
  gpointer progress = g_hash_table_lookup (self->batches, GUINT_TO_POINTER (number));

  g_assert (is_open (self));
  self->n_tasks = n_tasks;
  return GPOINTER_TO_UINT (progress) < get_progress (n_tasks);
}

static gboolean
is_wanted (InfArrayResult *self, const Output *output)
{
  return inf_job_spec_wants_output (self->spec, inf_result_path_get_job_path (output->entry.path));
}

/* Returns whether the changed @output may be exported before the array ends. */
static gboolean
may_export_early (InfArrayResult *self, const Output *output)
{
  /* Each export of a conflicting file would leave another copy beside it. */
  if (output->merge.note == INF_EXPORT_CONFLICT)
    return FALSE;
  return self->spec->to && is_wanted (self, output);
}

/* Schedules @output for the next commit.
 * @must_defer: whether exporting it before the array ends would cost too much */
static void
mark_changed (InfArrayResult *self, Output *output, gboolean must_defer)
{
  gboolean is_due = !must_defer && may_export_early (self, output);

  output->merge.attempt = self->manifest->attempt;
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

/* Returns: (transfer full): the path of @job_path in the user's folder */
static char *
locate (InfArrayResult *self, const char *job_path)
{
  return inf_job_path_to_absolute (inf_job_spec_get_project_dir (self->spec), job_path);
}

/* Returns whether @job_path is in a folder such as "runs/1" that was not sent. Programs take the
 * first free number, so such a folder has unrelated data in each batch. */
static gboolean
is_in_new_numbered_folder (InfArrayResult *self, const char *job_path)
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
is_safe_to_overwrite (InfArrayResult *self, const char *job_path, gboolean are_reads_known)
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
  return g_strdup_printf (INF_RESULT_PATH_ATTEMPT "%u/%s", output->merge.attempt,
                          inf_result_path_get_job_path (output->entry.path));
}

/* Keeps the file of an earlier attempt. It is no longer an output, so it is not exported. */
static gboolean
back_up (InfArrayResult *self, const Output *output, GError **error)
{
  g_autofree char *path = get_backup_path (output);

  /* An interrupted merge may have moved the file already, or the user may have deleted it. */
  if (inf_result_file_exists (self->dir_fd, path)
      || !inf_result_file_exists (self->dir_fd, output->entry.path))
    return TRUE;
  return inf_result_file_move (self->dir_fd, output->entry.path, self->dir_fd, path, error);
}

static void
unlink_output (InfArrayResult *self, const Output *output)
{
  int flags = output->entry.kind == INF_ENTRY_DIRECTORY ? AT_REMOVEDIR : 0;

  inf_result_file_unlink (self->dir_fd, output->entry.path, flags);
}

/* Returns: (transfer full): where the conflicting version of @job_path from @host is kept */
static char *
get_own_copy_path (const InfResultManifestHost *host, const char *job_path)
{
  return g_strconcat (INF_RESULT_PATH_PREFIX, host->name, "/", job_path, NULL);
}

/* Deletes the conflicting version of @job_path from an earlier checkpoint of the batch. */
static void
remove_own_copy (InfArrayResult *self, const char *job_path)
{
  g_autofree char *path = get_own_copy_path (self->manifest->hosts->pdata[0], job_path);
  const Output *copy = find (self, path);

  if (!copy)
    return;
  unlink_output (self, copy);
  drop_output (self, path);

  g_autofree char *removal = g_strconcat (RESULT_PATH_MARK, path, NULL);
  g_strv_builder_add (self->gone, removal);
}

/**
 * inf_array_result_remove:
 * @input: a file that the batch started with and removed
 *
 * Deletes any earlier output that @input came from. Call it before adding the batch's files.
 *
 * Returns: %FALSE if another batch has written the file. The removal must not be committed then
 */
gboolean
inf_array_result_remove (InfArrayResult *self, const InfTreeEntry *input)
{
  g_autofree char *path = inf_result_path_for_array (input->path);
  const Output *output = find (self, path);

  g_assert (is_open (self));
  remove_own_copy (self, input->path);
  if (!output)
    return TRUE;
  if (!inf_result_file_equal (&output->entry, input)
      || output->entry.mtime_unix_ns > input->mtime_unix_ns)
    return FALSE;
  unlink_output (self, output);
  drop_output (self, path);
  return TRUE;
}

/* Returns whether an entry of another type keeps @file from being written at @path. */
static gboolean
is_obstructed (InfArrayResult *self, const InfTreeEntry *file, const char *path)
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

/* One file of a batch on its way into the result. */
typedef struct
{
  /* These are the arguments of inf_array_result_add(). */
  const InfResultManifestHost *host;
  const InfTreeEntry *file;
  const InfTreeEntry *input;
  const InfTreeEntry *previous;
  int fd;
  gboolean is_verified;

  const char *path;       /* where the file belongs in the result */
  Output *old;            /* the output that is there, or NULL; invalid once the file replaces it */
  const Output *own_copy; /* the conflicting version from the batch's last checkpoint, or NULL */
  InfOutputVersion version;
  gboolean has_lines;   /* the file only adds lines to what get_base() returns */
  gboolean follows_own; /* @old is from the batch's last checkpoint */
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
is_redundant (InfArrayResult *self, const Addition *addition)
{
  const InfTreeEntry *file = addition->file;
  gboolean is_current = addition->old && addition->old->merge.attempt == self->manifest->attempt;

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
  /* After a checkpoint, only lines that continue the merged ones can be added. */
  if (addition->own_copy || previous->kind != INF_ENTRY_FILE)
    return FALSE;
  return inf_result_file_starts_with (addition->fd, &previous->object);
}

static gboolean
follows_own_checkpoint (const Addition *addition)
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
is_reread (InfArrayResult *self, const Addition *addition)
{
  const Output *old = addition->old;
  struct stat info;

  if (!has_counterpart (addition) || old->merge.attempt == self->manifest->attempt)
    return FALSE;
  if (old->merge.state != INF_OUTPUT_EXPORTED || !self->spec->to
      || !inf_result_folders_is_project_path (self->manifest->folders, self->spec->to))
    return FALSE;
  if (addition->input)
    return TRUE;

  /* The user has either deleted the file, or does not send it. */
  g_autofree char *local = inf_job_path_to_absolute (self->spec->to, addition->file->path);
  return lstat (local, &info) != 0;
}

/* Returns what inf_output_rule_decide() makes of the file and its counterpart.
 * @old_fd: the counterpart's file. It is -1 unless the batch has lines to append */
static InfMeetingOutcome
compare_with_existing (InfArrayResult *self, const Addition *addition, int old_fd)
{
  const Output *old = addition->old;
  const InfTreeEntry *input = addition->input;
  /* The task runner does not watch the separate folders of a batch's other hosts. */
  gboolean are_reads_known = addition->host == self->manifest->hosts->pdata[0];
  InfMeeting meeting = {
    .input = input,
    .output = addition->version,
    .other.mode = old->entry.write_mode,
    .is_equal = inf_result_file_equal (&old->entry, addition->file),
    .saw_other = inf_result_file_equal (&old->entry, input),
    .is_retry
    = old->merge.is_only_from_failed_tasks && old->merge.attempt < self->manifest->attempt,
    .is_one_array = TRUE,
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

/* Decides what happens to a file whose path in the result is taken.
 * @old_fd: as for compare_with_existing() */
static InfMeetingOutcome
choose_outcome (InfArrayResult *self, const Addition *addition, int old_fd)
{
  if (!has_counterpart (addition))
    return INF_MEETING_CONFLICT;
  if (addition->follows_own || addition->is_reread)
    return INF_MEETING_REPLACE;

  InfMeetingOutcome outcome = compare_with_existing (self, addition, old_fd);
  if (!addition->own_copy)
    return outcome;
  /* A file that was set aside at an earlier checkpoint stays there. */
  if (outcome == INF_MEETING_KEEP_IN_RESULT || outcome == INF_MEETING_SAME)
    return INF_MEETING_KEEP_IN_RESULT;
  return INF_MEETING_CONFLICT;
}

/* Adds the tasks that wrote the file to @merge. */
static void
note_writers (InfArrayResult *self, const Addition *addition, InfResultMergeState *merge)
{
  const InfFileWriters *writers = g_hash_table_lookup (self->writers, addition->file->path);

  if (writers && writers->has_failed)
    merge->has_failed_writer = TRUE;
  if (!writers || writers->has_finished)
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
append_lines (InfArrayResult *self, const Addition *addition, int old_fd, GError **error)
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
keep_identical (InfArrayResult *self, const Addition *addition, gboolean may_have_lost_update)
{
  InfResultMergeState *merge = &addition->old->merge;

  if (may_have_lost_update)
    {
      merge->may_have_lost_update = TRUE;
      merge->is_shared = TRUE;
    }
  note_writers (self, addition, merge);
  g_hash_table_add (self->changed, g_strdup (addition->path));
}

/* Returns whether the file has kept some of its counterpart's content. */
static gboolean
builds_on_old (const Addition *addition, gboolean continues_old)
{
  if (addition->file->write_mode == INF_WRITE_REPLACED || addition->fd < 0)
    return FALSE;
  return continues_old || inf_result_file_starts_with (addition->fd, &addition->old->entry.object);
}

/* Makes the version that the batch started with the one that an export may replace. */
static void
set_input (InfArrayResult *self, const Addition *addition)
{
  inf_result_manifest_remove_input (self->manifest, addition->file->path);
  if (addition->input && addition->input->kind != INF_ENTRY_DIRECTORY)
    inf_result_manifest_add_input (self->manifest, addition->input);
}

/* Prepares for the file to replace its counterpart. If the file continues the counterpart, this
 * combines the write modes of both in @addition. Otherwise it backs up the counterpart, whose
 * content would be lost. Sets @ret_merge to the state of the new output. */
static gboolean
prepare_replacement (InfArrayResult *self, Addition *addition, InfResultMergeState *ret_merge,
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
  if (old->merge.attempt < self->manifest->attempt && !addition->has_lines)
    merge.needs_backup = TRUE;

  if (continues_old && !addition->is_reread)
    {
      if (old->entry.object.size_bytes > 0)
        addition->version.mode
            = inf_output_rule_chain (old->entry.write_mode, addition->version.mode);
      *ret_merge = merge;
      return TRUE;
    }

  if (!is_equal && !back_up (self, old, error))
    return FALSE;
  merge.replaces_attempt |= !is_equal;
  set_input (self, addition);
  if (addition->is_reread)
    {
      g_autofree char *local = locate (self, addition->file->path);

      g_hash_table_add (self->reread, inf_path_resolve (local));
    }
  *ret_merge = merge;
  return TRUE;
}

/* Returns the state of an output at a path that has none. */
static InfResultMergeState
get_initial_state (InfArrayResult *self, const char *path)
{
  /* The destination may still have a version that a batch has removed from the result. */
  const InfObject *exported = g_hash_table_lookup (self->dropped, path);
  /* note_writers() clears this unless only failed tasks wrote the file. */
  InfResultMergeState merge = { .is_only_from_failed_tasks = TRUE };

  if (exported)
    merge.exported = *exported;
  return merge;
}

static Output *
write_output (InfArrayResult *self, const Addition *addition, const char *path, GError **error)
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
write_in_place (InfArrayResult *self, const Addition *addition, InfResultMergeState merge,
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
write_aside (InfArrayResult *self, const Addition *addition, gboolean stays_in_result,
             GError **error)
{
  const InfTreeEntry *file = addition->file;
  const Output *own_copy = addition->own_copy;
  InfResultMergeState merge = { 0 };
  g_autofree char *aside = NULL;

  if (own_copy)
    {
      merge = own_copy->merge;
      aside = g_strdup (own_copy->entry.path);
      if (own_copy->entry.kind != file->kind)
        remove_own_copy (self, file->path);
    }
  else
    aside = inf_result_path_choose_aside (self->manifest, addition->host, file->path);

  /* With this code, the caller skips the file. Repeating the merge would not help, and would let
   * one host block the whole array. */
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
write_in_place_or_aside (InfArrayResult *self, const Addition *addition, InfResultMergeState merge,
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
merge_file (InfArrayResult *self, Addition *addition, GError **error)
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

/**
 * inf_array_result_add:
 * @host: its name must be unique to the batch
 * @input: (nullable): the version of @file that the batch started with
 * @previous: (nullable): the version in the batch's last merged checkpoint
 *
 * Like inf_results_add(), but inf_output_rule_decide() says how @file meets an earlier output.
 */
gboolean
inf_array_result_add (InfArrayResult *self, const InfResultManifestHost *host,
                      const InfTreeEntry *file, const InfTreeEntry *input,
                      const InfTreeEntry *previous, int fd, gboolean is_verified, GError **error)
{
  g_autofree char *path = inf_result_path_for_array (file->path);
  g_autofree char *own_copy_path = get_own_copy_path (host, file->path);
  Addition addition = {
    .host = host,
    .file = file,
    .input = input,
    .previous = previous,
    .fd = fd,
    .is_verified = is_verified,
    .path = path,
    .old = find (self, path),
    .own_copy = previous ? find (self, own_copy_path) : NULL,
  };

  g_assert (is_open (self));
  /* The report is only about the folder of the first host, whose files come first. */
  if (host != self->manifest->hosts->pdata[0])
    inf_array_result_set_writers (self, NULL);
  if (is_redundant (self, &addition))
    return TRUE;

  addition.version = examine (fd, file, input);
  addition.has_lines = only_adds_lines (&addition);
  addition.follows_own = follows_own_checkpoint (&addition);
  addition.is_reread = is_reread (self, &addition);
  return merge_file (self, &addition, error);
}

/* Returns: (transfer container): the outputs that are uncommitted or due, sorted by path */
static InfTree *
list_changed (InfArrayResult *self)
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
list_input (InfArrayResult *self, const char *job_path, GPtrArray *inputs)
{
  InfTreeEntry *input = inf_tree_lookup (self->manifest->inputs, job_path);

  if (input)
    g_ptr_array_add (inputs, input);
}

/* Commits the state of @outputs, and the removals of batch @number, to the journal. */
static gboolean
write_record (InfArrayResult *self, guint number, InfTree *outputs, char **removed, GError **error)
{
  const InfResultManifest *manifest = self->manifest;
  g_autoptr (GPtrArray) inputs = g_ptr_array_new ();
  g_autoptr (GPtrArray) missing = g_ptr_array_new ();
  InfMergeRecord record = {
    .batch = number,
    .outputs = outputs,
    .inputs = inputs,
    .missing = missing,
    .removed = removed,
    .n_tasks = self->n_tasks,
  };

  g_assert (is_open (self));
  if (number != NO_BATCH)
    for (guint i = 0; i < outputs->len; i++)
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

/* Commits a change to @outputs that is not part of a merge. */
static gboolean
record_outputs (InfArrayResult *self, InfTree *outputs, GError **error)
{
  char *no_removals[] = { NULL };

  if (outputs->len == 0)
    return TRUE;
  return write_record (self, NO_BATCH, outputs, no_removals, error);
}

/* Creates the array's destination if it is missing, unless it is the project. The journal records
 * that, so that the exports of all batches treat it as a new directory. */
static void
create_destination (InfArrayResult *self)
{
  const char *to = self->spec->to;

  if (!to || inf_result_folders_is_project_path (self->manifest->folders, to))
    return;
  if (g_file_test (to, G_FILE_TEST_EXISTS))
    return;
  if (g_mkdir_with_parents (to, 0777) == 0)
    self->manifest->creating_attempt = self->manifest->attempt;
}

/* The lines that earlier attempts have appended to the files in #InfArrayResult.reread are inputs
 * now, unless the user has removed them. No export may count them as delivered. */
static gboolean
forget_appended_lines (InfArrayResult *self, GError **error)
{
  const InfExportRequest request = { .to_dir = self->spec->to };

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

/* Makes the added files durable. @removed is the set of inputs that batch @number removed. */
gboolean
inf_array_result_commit (InfArrayResult *self, guint number, GHashTable *removed, GError **error)
{
  g_autoptr (InfTree) outputs = list_changed (self);
  g_autofree const char **inputs = (const char **)g_hash_table_get_keys_as_array (removed, NULL);

  g_strv_builder_addv (self->gone, inputs);
  g_auto (GStrv) paths = g_strv_builder_end (self->gone);
  create_destination (self);
  if (!forget_appended_lines (self, error) || !inf_result_file_sync (self->dir_fd, outputs, error))
    return FALSE;
  return write_record (self, number, outputs, paths, error);
}

/* Hashes the appended files among @outputs, copies all to any destination, and commits their new
 * state. */
static gboolean
export_outputs (InfArrayResult *self, InfTree *outputs, InfExportReport **report, GError **error)
{
  for (guint i = 0; i < outputs->len; i++)
    {
      InfTreeEntry *entry = outputs->pdata[i];

      if (entry->kind != INF_ENTRY_FILE || inf_object_is_known (&entry->object))
        continue;
      if (!inf_result_file_rehash (self->dir_fd, entry, error))
        return FALSE;
    }
  if (self->spec->to)
    {
      inf_export_report_free (*report);
      *report = inf_results_export_merged (self->results, self->manifest, outputs, self->spec->to,
                                           self->spec->replaces);
    }
  return record_outputs (self, outputs, error);
}

/**
 * inf_array_result_export:
 * @report: (inout) (nullable): is replaced if there was something to export
 * @error: is not set for a problem with the destination
 *
 * Copies the committed outputs that are due to the array's destination.
 */
gboolean
inf_array_result_export (InfArrayResult *self, InfExportReport **report, GError **error)
{
  g_autoptr (InfTree) outputs = list_changed (self);

  if (outputs->len == 0)
    return TRUE;
  return export_outputs (self, outputs, report, error);
}

/* Deletes the files that match no output pattern. They were merged before any file had a match, in
 * case the patterns were mistyped. */
static void
drop_unwanted (InfArrayResult *self)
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

/* Adds the notes of the outputs that earlier batches have @exported to @report. */
static void
add_earlier_notes (InfExportReport *report, const InfTree *exported)
{
  for (guint i = 0; i < exported->len; i++)
    {
      const Output *output = exported->pdata[i];
      const char *job_path = inf_result_path_get_job_path (output->entry.path);

      if (output->merge.note != INF_EXPORT_NO_NOTE)
        g_ptr_array_add (report->paths[output->merge.note], g_strdup (job_path));
      /* The exported version is unknown if the user had the same link already. */
      if (output->entry.kind == INF_ENTRY_LINK && inf_object_is_known (&output->merge.exported))
        inf_export_links_add_output (report->disabled_links, &output->entry);
    }
}

/* Adds the delivered version of @path to the inputs, if one batch's output was delivered before
 * another batch removed it. The deletion can then be repeated in the destination. */
static void
add_removed_output_as_input (InfArrayResult *self, const char *path)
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
  inf_array_result_add_input (self, &input);
}

/**
 * inf_array_result_complete:
 * @report: (inout) (nullable): is replaced by one for all batches, if the array has a destination
 * @removed: a set that receives the inputs that batches removed
 *
 * Exports the remaining outputs, and prepares the manifest for inf_results_finish(). The object
 * cannot be opened again.
 */
gboolean
inf_array_result_complete (InfArrayResult *self, InfExportReport **report, GHashTable *removed,
                           GError **error)
{
  g_autoptr (InfTree) rest = g_ptr_array_new ();
  g_autoptr (InfTree) exported = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer path;

  g_assert (is_open (self));
  if (self->manifest->has_match)
    drop_unwanted (self);
  for (guint i = 0; i < self->manifest->outputs->len; i++)
    {
      Output *output = self->manifest->outputs->pdata[i];

      if (output->merge.state == INF_OUTPUT_EXPORTED)
        g_ptr_array_add (exported, output);
      else if (self->spec->to || !inf_object_is_known (&output->entry.object))
        g_ptr_array_add (rest, output);
    }

  /* Even an export of no files creates the report, which the notes and the deletions need. */
  gboolean needs_report = exported->len > 0 || g_hash_table_size (self->removed) > 0;
  if (rest->len > 0 || needs_report)
    {
      if (!export_outputs (self, rest, report, error))
        return FALSE;
    }
  if (*report)
    add_earlier_notes (*report, exported);

  g_hash_table_iter_init (&iter, self->removed);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    {
      g_hash_table_add (removed, g_strdup (path));
      add_removed_output_as_input (self, path);
    }
  return TRUE;
}

/* Adds a file of the array's snapshot to the manifest's inputs, unless the result has an output at
 * its path, or the inputs have no room for it. */
void
inf_array_result_add_input (InfArrayResult *self, const InfTreeEntry *input)
{
  g_autofree char *path = inf_result_path_for_array (input->path);
  InfTree *inputs = self->manifest->inputs;
  /* The inputs must stay a valid tree too, so they get the same check as outputs. */
  const InfResultManifest inputs_as_outputs = { .outputs = inputs };

  if (find (self, path) || inputs->len >= INF_FILE_LIST_MAX_FILES)
    return;
  if (inf_result_path_is_free (&inputs_as_outputs, input->path))
    inf_result_manifest_add_input (self->manifest, input);
}
