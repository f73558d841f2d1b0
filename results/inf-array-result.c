#include "results/inf-array-result.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-merge-journal.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"
#include "results/inf-results-private.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/sendfile.h>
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

#define NO_ROWS G_MAXUINT64

typedef InfResultManifestOutput Output;

struct _InfArrayResult
{
  InfResults *results;
  const InfJobSpec *spec;
  InfResultManifest *manifest; /* its inputs are only those at the paths of outputs */
  int dir_fd;
  int journal_fd;
  guint64 journal_bytes;
  GHashTable *batches;   /* number → how many of its tasks are merged */
  GHashTable *removed;   /* the set of inputs that batches have removed */
  GHashTable *dropped;   /* path → the exported #InfObject of an output that a batch removed */
  GHashTable *changed;   /* the set of the paths of outputs that are uncommitted or due */
  GHashTable *failed;    /* path → each #InfOutputPart that a failed task appended */
  GPtrArray *new_failed; /* those that are uncommitted */
  GHashTable *reported; /* path in the sandbox → each #InfOutputPart in the report of the batch */
  GStrvBuilder *gone;   /* uncommitted removals; a leading slash marks a path in the result */
  guint n_recorded_missing;
  guint n_growing;
  guint n_tasks; /* see #InfMergeRecord */
};

InfArrayResult *
inf_array_result_new (InfResults *results)
{
  InfArrayResult *self = g_new0 (InfArrayResult, 1);

  self->results = inf_results_ref (results);
  self->manifest = inf_record_new (&inf_result_manifest_type);
  self->dir_fd = self->journal_fd = -1;
  self->batches = g_hash_table_new (NULL, NULL);
  self->removed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->dropped = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  self->changed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->failed
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_ptr_array_unref);
  self->reported = g_hash_table_new_similar (self->failed);
  self->new_failed = inf_record_list_new ();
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
  g_hash_table_unref (self->failed);
  g_hash_table_unref (self->reported);
  g_ptr_array_unref (self->new_failed);
  g_strv_builder_unref (self->gone);
  g_free (self);
}

/* Both a manifest and a record have these fields. */
#define COPY_TOTALS(to, from)                                                                      \
  ((to)->n_missing = (from)->n_missing, (to)->n_scratch = (from)->n_scratch,                       \
   (to)->n_harmless = (from)->n_harmless, (to)->has_match = (from)->has_match,                     \
   (to)->creating_attempt = (from)->creating_attempt)

static void
add_part (GHashTable *table, InfOutputPart *part, gboolean is_first)
{
  if (is_first || !g_hash_table_contains (table, part->path))
    g_hash_table_insert (table, g_strdup (part->path), inf_record_list_new ());
  g_ptr_array_add (g_hash_table_lookup (table, part->path), inf_record_ref (part));
}

/* Sets the untrusted @parts (nullable) that the next batch to be merged has reported. */
void
inf_array_result_set_parts (InfArrayResult *self, const GPtrArray *parts)
{
  g_hash_table_remove_all (self->reported);
  for (guint i = 0; parts && i < parts->len; i++)
    add_part (self->reported, parts->pdata[i], FALSE);
}

static void
note_batch (InfArrayResult *self, const InfMergeRecord *record)
{
  g_hash_table_insert (self->batches, GUINT_TO_POINTER (record->batch),
                       GUINT_TO_POINTER (record->n_tasks ?: G_MAXUINT));
  for (char **path = record->removed; *path; path++)
    g_hash_table_add (self->removed, g_strdup (*path + (**path == '/')));
  for (guint i = 0; i < record->outputs->len; i++)
    {
      const Output *output = record->outputs->pdata[i];

      if (output->merge.state == INF_OUTPUT_DUE)
        g_hash_table_add (self->changed, g_strdup (output->entry.path));
      else
        g_hash_table_remove (self->changed, output->entry.path);
    }
  for (guint i = 0; i < record->failed->len; i++)
    add_part (self->failed, record->failed->pdata[i],
              ((InfOutputPart *)record->failed->pdata[i])->index == 0);
  g_ptr_array_set_size (self->new_failed, 0);
  self->n_recorded_missing = self->manifest->missing->len;
}

static Output *
find (InfArrayResult *self, const char *path)
{
  return (Output *)inf_tree_lookup (self->manifest->outputs, path);
}

static void
drop_output (InfArrayResult *self, const char *job_path)
{
  g_autofree char *path
      = *job_path == '/' ? g_strdup (job_path + 1) : inf_result_path_for_array (job_path);
  const Output *output = find (self, path);

  if (!output)
    return;
  g_hash_table_insert (self->dropped, g_strdup (path),
                       g_memdup2 (&output->merge.exported, sizeof (InfObject)));
  g_hash_table_remove (self->changed, path);
  g_ptr_array_remove_index (self->manifest->outputs,
                            inf_tree_search (self->manifest->outputs, path));
}

static gboolean
replay (InfArrayResult *self, GError **error)
{
  InfResultManifest *manifest = self->manifest;
  guint n_damaged = 0;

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
      for (char **path = record->removed; *path; path++)
        drop_output (self, *path);
      for (guint i = 0; i < record->outputs->len; i++)
        {
          const Output *output = record->outputs->pdata[i];
          Output *added = inf_result_manifest_add_output (manifest, &output->entry, &output->host);

          added->merge = output->merge;
          added->is_spare = output->is_spare;
        }
      for (guint i = 0; i < record->inputs->len; i++)
        inf_result_manifest_add_input (manifest, record->inputs->pdata[i]);
      for (guint i = 0; i < record->missing->len; i++)
        g_ptr_array_add (manifest->missing, inf_record_ref (record->missing->pdata[i]));
      COPY_TOTALS (manifest, record);
      note_batch (self, record);
    }
  manifest->n_missing += n_damaged;
  /* Without a journal, any outputs that were merged before are lost. */
  if (self->journal_bytes == 0)
    manifest->n_missing = manifest->n_harmless + manifest->n_merged_outputs;
  return TRUE;
}

static void
share_list (GPtrArray **to, GPtrArray *from)
{
  g_ptr_array_unref (*to);
  *to = g_ptr_array_ref (from);
}

/* Reads the finished result @name into a new object, which cannot be opened afterwards.
 * Returns: (transfer none) (nullable): its outputs, with their #InfResultMergeState */
InfTree *
inf_array_result_read (InfArrayResult *self, const char *name, GError **error)
{
  if ((self->dir_fd = inf_results_open_folder (self->results, name, error)) < 0
      || (self->journal_fd = inf_merge_journal_open (self->dir_fd, error)) < 0)
    return NULL;
  return replay (self, error) ? self->manifest->outputs : NULL;
}

/* Writes @output to the empty file @fd, without the parts that failed tasks have appended.
 * @path: the file in the result that has its content */
gboolean
inf_array_result_copy_finished (InfArrayResult *self, const InfResultManifestOutput *output,
                                const char *path, int fd, GError **error)
{
  const GPtrArray *parts = g_hash_table_lookup (self->failed, output->entry.path);
  guint n_parts = parts ? parts->len : 0;
  inf_autofd int from_fd = inf_result_file_open (self->dir_fd, path, error);
  const InfOutputPart last = { .start = output->entry.object.size_bytes };
  off_t offset = 0;

  for (guint i = 0; from_fd >= 0 && i <= n_parts; i++)
    {
      InfOutputPart part = i < n_parts ? *(InfOutputPart *)parts->pdata[i] : last;

      for (errno = ENODATA; (guint64)offset < part.start;)
        if (sendfile (fd, from_fd, &offset, part.start - (guint64)offset) <= 0)
          return inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot copy '%s'",
                                      path);
      offset = MAX (offset, (off_t)part.end);
    }
  return from_fd >= 0;
}

static gboolean remove_failed_rows (InfArrayResult *self, GError **error);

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
  g_autofree char *folder = inf_results_get_path (self->results, manifest->job_name);
  g_autoptr (InfResultManifest) before = self->manifest;

  self->manifest = inf_record_ref (manifest);
  self->spec = spec;
  if (g_mkdir_with_parents (folder, 0700) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", folder);
  gboolean is_first = self->journal_bytes == 0;
  if ((self->dir_fd = inf_results_open_folder (self->results, manifest->job_name, error)) < 0
      || (self->journal_fd = inf_merge_journal_open (self->dir_fd, error)) < 0)
    return FALSE;
  unlinkat (self->dir_fd, INF_RESULTS_MANIFEST, 0);
  COPY_TOTALS (manifest, before);
  if ((guint64)lseek (self->journal_fd, 0, SEEK_END) < self->journal_bytes)
    {
      /* The user has deleted the folder. */
      self->journal_bytes = self->n_recorded_missing = 0;
      g_hash_table_remove_all (self->changed);
    }
  else
    {
      share_list (&manifest->outputs, before->outputs);
      share_list (&manifest->inputs, before->inputs);
      share_list (&manifest->missing, before->missing);
    }
  return replay (self, error) && (!is_first || remove_failed_rows (self, error));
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
  self->n_tasks = n_tasks;
  return GPOINTER_TO_UINT (g_hash_table_lookup (self->batches, GUINT_TO_POINTER (number)))
         < (n_tasks ?: G_MAXUINT);
}

static gboolean
is_wanted (InfArrayResult *self, const Output *output)
{
  return inf_job_spec_wants_output (self->spec, inf_result_path_get_job_path (output->entry.path));
}

/* @can_wait: whether exporting it now would cost too much */
static void
mark_changed (InfArrayResult *self, Output *output, gboolean can_wait)
{
  /* Each export of a conflicting file would leave another copy beside it. */
  gboolean is_due = self->spec->to && !can_wait && output->merge.note != INF_EXPORT_CONFLICT
                    && is_wanted (self, output);

  output->merge.attempt = self->manifest->attempt;
  output->merge.state = is_due ? INF_OUTPUT_DUE : INF_OUTPUT_DEFERRED;
  g_hash_table_add (self->changed, g_strdup (output->entry.path));
}

/* Like inf_result_file_examine(), but also checks that @fd has the content of @entry. */
static InfOutputVersion
examine (int fd, const InfTreeEntry *entry, const InfTreeEntry *input)
{
  /* A link can only be replaced. */
  InfOutputVersion version
      = inf_result_file_examine (fd, entry->target ? INF_WRITE_REPLACED : entry->write_mode, input);

  if (version.growth != INF_GROWTH_NONE
      && ((guint64)lseek (fd, 0, SEEK_END) != entry->object.size_bytes
          || !inf_result_file_starts_with (fd, &entry->object)))
    version.growth = INF_GROWTH_NONE;
  return version;
}

/* Returns: (transfer full): the path of @job_path in the user's folder */
static char *
locate (InfArrayResult *self, const char *job_path)
{
  return inf_job_path_to_absolute (inf_job_spec_get_project_dir (self->spec), job_path);
}

/* Programs take the first free name such as "runs/1", so each slot has a different run in it. */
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

      if (g_ascii_isdigit (slash[-1])
          && !g_strv_contains ((const char **)self->manifest->sent_paths, folder))
        return TRUE;
    }
  return FALSE;
}

/* Returns whether tasks can replace @job_path without losing data that they may have read first. */
static gboolean
is_scratch (InfArrayResult *self, const char *job_path)
{
  const InfTreeEntry *submitted = inf_tree_lookup (self->manifest->inputs, job_path);
  g_autofree char *place = locate (self, job_path);

  if (inf_job_patterns_match (self->manifest->log_patterns, job_path))
    return TRUE;
  if (!submitted)
    return !is_in_new_numbered_folder (self, job_path);
  return inf_provenance_is_scratch (inf_results_get_provenance (self->results), place,
                                    &submitted->object);
}

/* @old_fd: the file of @old, or -1 if nothing can be appended to it */
static InfMeetingOutcome
meet (InfArrayResult *self, const Output *old, int old_fd, const InfTreeEntry *file,
      InfOutputVersion version, const InfTreeEntry *input)
{
  const InfResultManifest *manifest = self->manifest;
  InfMeeting meeting = {
    .input = input,
    .output = version,
    .other.mode = old->entry.write_mode,
    .is_equal = inf_result_file_equal (&old->entry, file),
    .saw_other = inf_result_file_equal (&old->entry, input),
    .is_retry = old->merge.is_replaceable && old->merge.attempt < manifest->attempt,
    .is_one_array = TRUE,
    .is_scratch = is_scratch (self, file->path),
  };

  /* A file without a hash has passed the full check before. */
  if (old_fd < 0 || inf_object_is_known (&old->entry.object))
    meeting.other = examine (old_fd, &old->entry, input);
  else if (!input || inf_result_file_starts_with (old_fd, &input->object))
    meeting.other.growth = INF_GROWTH_LINES;
  return inf_output_rule_decide (&meeting);
}

/* An empty part stands for changes that a retry cannot undo. */
static void
add_failed (InfArrayResult *self, InfResultMergeState *merge, const char *path, guint64 start,
            guint64 end)
{
  inf_record_list_add (self->new_failed, &inf_output_part_type,
                       &(InfOutputPart){ (char *)path, merge->n_failed_parts++, start, end });
}

/* Records in @merge what failed tasks have done to @file.
 * @from: where its new rows begin, or NO_ROWS
 * @to: where they begin in the result's file
 * @updated_fd: its content, or -1 if tasks have only appended to it */
static void
mark_failures (InfArrayResult *self, InfResultMergeState *merge, const InfTreeEntry *file,
               guint64 from, guint64 to, int updated_fd)
{
  g_autofree char *place = locate (self, file->path),
                  *path = inf_result_path_for_array (file->path);
  const GPtrArray *parts = g_hash_table_lookup (self->reported, place);
  gboolean is_partial = FALSE;

  for (guint i = 0; parts && i < parts->len; i++)
    {
      const InfOutputPart *part = parts->pdata[i];

      if (self->n_tasks > 0 && part->index >= self->n_tasks)
        break;
      is_partial = part->is_partial;
      /* The task that created an updated table has also written its header. */
      gboolean is_rows = updated_fd < 0
                         || (part->start > 0 && part->start < part->end
                             && inf_result_file_is_line_start (updated_fd, part->start)
                             && inf_result_file_is_line_start (updated_fd, part->end));
      if (is_rows && from <= part->start && part->start < part->end
          && part->end <= file->object.size_bytes)
        add_failed (self, merge, path, part->start - from + to, part->end - from + to);
      else if (file->kind == INF_ENTRY_FILE && part->start + part->end > 0
               && (from == NO_ROWS ? merge->n_failed_parts == 0 : !is_rows && from <= part->start))
        add_failed (self, merge, path, 0, 0);
    }
  merge->is_replaceable &= is_partial;
}

static gboolean
append_rows (InfArrayResult *self, Output *output, int table_fd, const InfTreeEntry *file,
             const InfTreeEntry *input, int fd, GError **error)
{
  InfTreeEntry *entry = &output->entry;
  InfResultMergeState *merge = &output->merge;
  guint64 offset = input ? input->object.size_bytes : 0;
  guint64 size_bytes = entry->object.size_bytes + file->object.size_bytes - offset;
  guint64 exported_bytes = merge->exported.size_bytes;

  if (entry->object.size_bytes > offset && file->object.size_bytes > offset)
    {
      if (offset == 0)
        merge->repeats_header = (merge->repeats_header || !merge->is_combined)
                                && inf_result_file_repeats_header (fd, table_fd);
      merge->is_combined = TRUE;
    }
  if (!inf_result_file_append (table_fd, fd, offset, entry->path, error))
    return FALSE;
  mark_failures (self, merge, file, offset, entry->object.size_bytes, -1);
  entry->object = (InfObject){ .size_bytes = size_bytes };
  entry->mtime_unix_ns = MAX (entry->mtime_unix_ns, file->mtime_unix_ns);
  output->verified_ctime_ns = 0;
  mark_changed (self, output,
                size_bytes > LARGE_FILE_BYTES
                    && size_bytes - exported_bytes < exported_bytes / GROWTH_DIVISOR);
  return TRUE;
}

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
  struct stat info;

  inf_tree_stat (self->dir_fd, path, &info);
  if (info.st_mode != 0)
    return TRUE;
  inf_tree_stat (self->dir_fd, output->entry.path, &info);
  return info.st_mode == 0
         || inf_result_file_move (self->dir_fd, output->entry.path, self->dir_fd, path, error);
}

static void
unlink_output (InfArrayResult *self, const Output *output)
{
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (self->dir_fd, output->entry.path, 0, &name);

  if (parent >= 0)
    unlinkat (parent, name, output->entry.kind == INF_ENTRY_DIRECTORY ? AT_REMOVEDIR : 0);
}

/* Deletes the conflicting version of @job_path from an earlier checkpoint of the batch. */
static void
remove_own_copy (InfArrayResult *self, const char *job_path)
{
  const InfResultManifestHost *host = self->manifest->hosts->pdata[0];
  g_autofree char *path = g_strconcat ("/" INF_RESULT_PATH_PREFIX, host->name, "/", job_path, NULL);

  if (!find (self, path + 1))
    return;
  unlink_output (self, find (self, path + 1));
  drop_output (self, path);
  g_strv_builder_add (self->gone, path);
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

  remove_own_copy (self, input->path);
  if (!output || !inf_result_file_equal (&output->entry, input)
      || output->entry.mtime_unix_ns > input->mtime_unix_ns)
    return !output;
  unlink_output (self, output);
  drop_output (self, input->path);
  return TRUE;
}

/* Returns whether @input is the user's edit of @old, which an earlier attempt has delivered. */
static gboolean
is_edited (InfArrayResult *self, const Output *old, const InfTreeEntry *input)
{
  if (!input || old->merge.attempt == self->manifest->attempt || !self->spec->to
      || !inf_object_is_known (&old->merge.exported) || old->merge.note == INF_EXPORT_CONFLICT
      || inf_object_equal (&input->object, &old->merge.exported)
      || inf_result_file_equal (input, inf_tree_lookup (self->manifest->inputs, input->path)))
    return FALSE;
  const InfResultFolder *folder
      = inf_result_folders_find_input (self->manifest->folders, input->path);
  inf_autofd int to_fd = open (folder ? folder->path : self->spec->to, O_PATH | O_CLOEXEC);
  InfTreeEntry local = *input;
  local.path = inf_result_folder_get_below (folder, input->path);
  return inf_result_file_check (to_fd, &local, NULL) == INF_RESULT_VERIFIED;
}

/* Returns whether an entry of another type keeps @file from being written at @path. */
static gboolean
is_obstructed (InfArrayResult *self, const InfTreeEntry *file, const char *path)
{
  struct stat info;

  return !inf_tree_stat (self->dir_fd, path, &info)
         || (info.st_mode != 0 && S_ISDIR (info.st_mode) != (file->kind == INF_ENTRY_DIRECTORY));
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
  InfResultManifest *manifest = self->manifest;
  g_autofree char *path = inf_result_path_for_array (file->path);
  Output *old = find (self, path), *added = NULL;
  gboolean is_alike = old && old->entry.kind == file->kind;
  InfOutputVersion version = examine (fd, file, input);
  gboolean has_rows = inf_output_rule_is_appended (version, input);
  const InfObject *exported = g_hash_table_lookup (self->dropped, path);
  InfResultMergeState merge = old ? old->merge : (InfResultMergeState){ 0 };
  g_autoptr (GError) local = NULL;

  g_autofree char *own_path
      = g_strconcat (INF_RESULT_PATH_PREFIX, host->name, "/", file->path, NULL);
  const Output *own = previous ? find (self, own_path) : NULL;
  gboolean follows_own
      = is_alike && !own && inf_result_file_equal (&old->entry, previous) && !merge.is_repeated;

  /* The report is only about the folder of the first host, whose files come first. */
  if (host != manifest->hosts->pdata[0])
    g_hash_table_remove_all (self->reported);
  /* Only rows that continue the merged ones can be added. */
  if (has_rows && previous
      && (own || previous->kind != INF_ENTRY_FILE
          || !inf_result_file_starts_with (fd, &previous->object)))
    has_rows = FALSE;
  if ((old && inf_result_file_equal (file, input) && !previous)
      || (file->kind == INF_ENTRY_DIRECTORY
          && (is_alike || inf_result_manifest_has_below (manifest, path))))
    return TRUE;
  /* This drops the rows of an interrupted merge. */
  inf_autofd int table_fd
      = is_alike && has_rows ? inf_result_file_truncate (self->dir_fd, &old->entry, &local) : -1;
  if (local)
    return inf_error_set (error, INF_ERROR_FAILED, "%s", local->message);
  gboolean follows_edit = is_alike && !previous && is_edited (self, old, input);
  InfMeetingOutcome outcome
      = is_alike ? meet (self, old, table_fd, file, version, input) : INF_MEETING_CONFLICT;
  if (follows_own || follows_edit)
    outcome = INF_MEETING_REPLACE;
  else if (own && outcome != INF_MEETING_SPARE)
    outcome = outcome == INF_MEETING_SAME ? INF_MEETING_SPARE : INF_MEETING_CONFLICT;
  if (outcome == INF_MEETING_APPEND)
    return append_rows (self, old, table_fd, file, previous ?: input, fd, error);
  if (outcome == INF_MEETING_SAME || outcome == INF_MEETING_REPEATED)
    {
      old->merge.is_repeated |= outcome == INF_MEETING_REPEATED;
      mark_failures (self, &old->merge, file, NO_ROWS, 0, -1);
      g_hash_table_add (self->changed, g_strdup (path));
      return TRUE;
    }
  gboolean replaces = outcome == INF_MEETING_REPLACE;
  if (replaces && !follows_own && !inf_result_file_equal (&old->entry, input)
      && !inf_result_file_equal (&old->entry, file))
    {
      if (!back_up (self, old, error))
        return FALSE;
      merge.replaces_attempt = TRUE;
    }
  else if (replaces && old->entry.object.size_bytes > 0)
    version.mode = inf_output_rule_chain (old->entry.write_mode, version.mode);
  /* A task may have read the earlier attempt's file, and then the result has no copy of it. */
  if (replaces && !has_rows && old->merge.attempt < manifest->attempt
      && inf_result_file_equal (&old->entry, input))
    merge.needs_backup = TRUE;
  if (!old && exported)
    merge.exported = *exported;
  merge.is_replaceable |= !old;
  if (replaces || inf_result_path_is_free (manifest, path))
    added = inf_results_write (self->dir_fd, manifest, host, file, path, fd, is_verified, &local);
  if (added)
    {
      const InfTreeEntry *base = previous ?: input;
      gboolean has_grown = has_rows
                           || (file->write_mode == INF_WRITE_UPDATED
                               && inf_result_file_examine (fd, INF_WRITE_APPENDED, base).growth
                                      == INF_GROWTH_LINES);
      guint64 start = !has_grown ? NO_ROWS : base ? base->object.size_bytes : 0;

      if (!has_grown && merge.n_failed_parts > 0)
        {
          merge.n_failed_parts = 0;
          add_failed (self, &merge, path, 0, 0);
        }
      mark_failures (self, &merge, file, start, start, has_rows ? -1 : fd);
      if (own)
        remove_own_copy (self, file->path);
      added->merge = merge;
      added->entry.write_mode = version.mode;
      if ((!replaces || follows_edit) && input && input->kind != INF_ENTRY_DIRECTORY)
        inf_result_manifest_add_input (manifest, input);
      mark_changed (self, added, has_rows && !replaces && self->n_growing++ >= MAX_GROWING_FILES);
      return TRUE;
    }
  /* A file of an interrupted merge may be in the way, which makes this one a conflict too. */
  if (local && !is_obstructed (self, file, path))
    return inf_error_set (error, local->code, "%s", local->message);
  merge = own ? own->merge : (InfResultMergeState){ 0 };
  g_autofree char *aside
      = own ? g_strdup (own_path) : inf_result_path_choose_aside (manifest, host, file->path);
  if (own && own->entry.kind != file->kind)
    remove_own_copy (self, file->path);
  /* Repeating the merge would not help, and would let one host block the whole array. */
  if (is_obstructed (self, file, aside))
    return inf_error_set (error, INF_ERROR_INVALID, "another output is in the way of '%s'", aside);
  added = inf_results_write (self->dir_fd, manifest, host, file, aside, fd, is_verified, error);
  if (!added)
    return FALSE;
  added->merge = merge;
  added->is_spare = outcome == INF_MEETING_SPARE;
  mark_changed (self, added, added->is_spare);
  return TRUE;
}

/* Returns: (transfer container) */
static InfTree *
list_changed (InfArrayResult *self)
{
  InfTree *outputs = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer path;

  for (g_hash_table_iter_init (&iter, self->changed); g_hash_table_iter_next (&iter, &path, NULL);)
    g_ptr_array_add (outputs, find (self, path));
  inf_tree_sort (outputs);
  return outputs;
}

static gboolean
write_record (InfArrayResult *self, guint number, InfTree *outputs, char **removed, GError **error)
{
  const InfResultManifest *manifest = self->manifest;
  g_autoptr (GPtrArray) inputs = g_ptr_array_new ();
  g_autoptr (GPtrArray) missing = g_ptr_array_new ();
  InfMergeRecord record = {
    number, outputs, inputs, missing, removed, .n_tasks = self->n_tasks, .failed = self->new_failed
  };

  for (guint i = 0; number > 0 && i < outputs->len; i++)
    {
      InfTreeEntry *input = inf_tree_lookup (
          manifest->inputs, inf_result_path_get_job_path (inf_tree_get (outputs, i)->path));

      if (input)
        g_ptr_array_add (inputs, input);
    }
  for (; removed && *removed; removed++)
    {
      InfTreeEntry *input = inf_tree_lookup (manifest->inputs, *removed);

      if (input)
        g_ptr_array_add (inputs, input);
    }
  for (guint i = self->n_recorded_missing; i < manifest->missing->len; i++)
    g_ptr_array_add (missing, manifest->missing->pdata[i]);
  COPY_TOTALS (&record, manifest);
  if (!inf_merge_journal_write (self->journal_fd, &self->journal_bytes, &record, error))
    return FALSE;
  note_batch (self, &record);
  return TRUE;
}

/* A retry runs the failed tasks again, so their rows must go. Each file is rebuilt from its backup,
 * which can be repeated after a crash. */
static gboolean
remove_failed_rows (InfArrayResult *self, GError **error)
{
  g_autoptr (InfTree) tables = g_ptr_array_new ();

  for (guint i = 0; i < self->manifest->outputs->len; i++)
    {
      Output *output = self->manifest->outputs->pdata[i];
      const char *name;

      if (output->merge.n_failed_parts == 0 || output->merge.attempt == self->manifest->attempt
          || (self->manifest->has_match && !is_wanted (self, output)))
        continue;
      const GPtrArray *parts = g_hash_table_lookup (self->failed, output->entry.path);
      guint n_empty = 0;
      for (guint k = 0; parts && k < parts->len; k++)
        n_empty += ((InfOutputPart *)parts->pdata[k])->end == 0;
      /* A retried task may read what it wrote before it failed. */
      gboolean is_rewritten
          = output->entry.write_mode == INF_WRITE_REPLACED
            && is_scratch (self, inf_result_path_get_job_path (output->entry.path))
            && !g_str_has_suffix (self->spec->array ?: "", "%1");
      gboolean stays_partial = n_empty > 0 && !output->merge.is_replaceable && !is_rewritten;
      if (!parts || n_empty == parts->len)
        {
          output->merge.n_failed_parts = stays_partial ? n_empty : 0;
          continue;
        }
      g_autofree char *backup = get_backup_path (output);
      if (!back_up (self, output, error))
        return FALSE;
      /* A file that the user has deleted from the result is left to fail verification. */
      if (faccessat (self->dir_fd, backup, F_OK, 0) != 0)
        continue;
      inf_autofd int parent = inf_tree_open_parent (self->dir_fd, output->entry.path, 0, &name);
      inf_autofd int fd
          = parent < 0 ? -1
                       : openat (parent, name,
                                 O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0666);
      if (fd < 0)
        return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write '%s'",
                                    output->entry.path);
      if (!inf_array_result_copy_finished (self, output, backup, fd, error))
        return FALSE;
      output->entry.object = (InfObject){ .size_bytes = (guint64)lseek (fd, 0, SEEK_END) };
      output->merge.n_failed_parts = 0;
      if (stays_partial)
        add_failed (self, &output->merge, output->entry.path, 0, 0);
      output->merge.state = INF_OUTPUT_DEFERRED;
      g_ptr_array_add (tables, output);
    }
  return tables->len == 0
         || (inf_result_file_sync (self->dir_fd, tables, error)
             && write_record (self, 0, tables, (char *[]){ NULL }, error));
}

/* Makes the added files durable. @removed is the set of inputs that batch @number removed. */
gboolean
inf_array_result_commit (InfArrayResult *self, guint number, GHashTable *removed, GError **error)
{
  g_autoptr (InfTree) outputs = list_changed (self);
  g_autofree const char **inputs = (const char **)g_hash_table_get_keys_as_array (removed, NULL);

  g_strv_builder_addv (self->gone, inputs);
  g_auto (GStrv) paths = g_strv_builder_end (self->gone);
  gboolean may_create
      = self->spec->to
        && !inf_result_folders_is_project_path (self->manifest->folders, self->spec->to);
  if (may_create && !g_file_test (self->spec->to, G_FILE_TEST_EXISTS)
      && g_mkdir_with_parents (self->spec->to, 0777) == 0)
    self->manifest->creating_attempt = self->manifest->attempt;
  return inf_result_file_sync (self->dir_fd, outputs, error)
         && write_record (self, number, outputs, paths, error);
}

static gboolean
export_outputs (InfArrayResult *self, InfTree *outputs, InfExportReport **report, GError **error)
{
  for (guint i = 0; i < outputs->len; i++)
    {
      InfTreeEntry *entry = outputs->pdata[i];

      if (entry->kind == INF_ENTRY_FILE && !inf_object_is_known (&entry->object)
          && !inf_result_file_rehash (self->dir_fd, entry, error))
        return FALSE;
    }
  if (self->spec->to)
    {
      inf_export_report_free (*report);
      *report = inf_results_export_merged (self->results, self->manifest, outputs, self->spec->to,
                                           self->spec->replaces);
    }
  return outputs->len == 0 || write_record (self, 0, outputs, (char *[]){ NULL }, error);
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

  return outputs->len == 0 || export_outputs (self, outputs, report, error);
}

/* Batches keep all files until one has a match, in case the output patterns are mistyped. */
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

/* A file such as log.lammps is an input of the next run, whose tasks will replace it again. */
static gboolean
record_scratch (InfArrayResult *self, GError **error)
{
  for (guint i = 0; i < self->manifest->outputs->len; i++)
    {
      const Output *output = self->manifest->outputs->pdata[i];
      const char *job_path = inf_result_path_get_job_path (output->entry.path);
      g_autofree char *path = inf_result_path_for_array (job_path);
      g_autofree char *place = locate (self, job_path);
      const Output *chosen = output->is_spare ? find (self, path) : NULL;

      if (chosen
          && !inf_provenance_add_scratch (inf_results_get_provenance (self->results), place,
                                          &chosen->entry.object, error))
        return FALSE;
    }
  return TRUE;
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
  if (rest->len + exported->len + g_hash_table_size (self->removed) > 0
      && !export_outputs (self, rest, report, error))
    return FALSE;
  for (guint i = 0; *report && i < exported->len; i++)
    {
      const Output *output = exported->pdata[i];

      if (output->merge.note != INF_EXPORT_NO_NOTE)
        g_ptr_array_add ((*report)->paths[output->merge.note],
                         g_strdup (inf_result_path_get_job_path (output->entry.path)));
    }
  for (g_hash_table_iter_init (&iter, self->removed); g_hash_table_iter_next (&iter, &path, NULL);)
    {
      const InfObject *copy = g_hash_table_lookup (self->dropped, path);

      g_hash_table_add (removed, g_strdup (path));
      if (!copy || !inf_object_is_known (copy) || inf_tree_lookup (self->manifest->inputs, path))
        continue;
      /* One batch's output was delivered before it became the input that another removed. A host
       * wrote it, so it must fail inf_output_rule_is_submitted(). */
      const InfTreeEntry input = { .path = path,
                                   .object = *copy,
                                   .mtime_unix_ns = g_get_real_time () * 1000,
                                   .write_mode = INF_WRITE_UPDATED };
      inf_array_result_add_input (self, &input);
    }
  return record_scratch (self, error);
}

/* Adds a file of the array's snapshot to the manifest, unless a batch has put it there. */
void
inf_array_result_add_input (InfArrayResult *self, const InfTreeEntry *input)
{
  g_autofree char *path = inf_result_path_for_array (input->path);

  if (!find (self, path) && self->manifest->inputs->len < INF_FILE_LIST_MAX_FILES
      && inf_result_path_is_free (&(InfResultManifest){ .outputs = self->manifest->inputs },
                                  input->path))
    inf_result_manifest_add_input (self->manifest, input);
}
