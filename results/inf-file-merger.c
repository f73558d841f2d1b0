#include "results/inf-file-merger.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-parallel.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-export-session.h"
#include "results/inf-old-attempts.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"
#include "results/inf-results-private.h"

#include <string.h>
#include <unistd.h>

/* An export rewrites a file that has grown, and the list of all such files. To keep the total work
 * linear, a large file must grow by a fraction of its size, and only so many are kept up to date.
 */
#define LARGE_FILE_BYTES (256 * 1024)
#define GROWTH_DIVISOR 16
#define MAX_GROWING_FILES 1000

typedef InfResultManifestOutput Output;

/* A file that inf_file_merger_copy_ahead() has tried to write. */
typedef struct
{
  const InfTreeEntry *file;
  InfOutputVersion version;
  gint64 ctime_ns; /* 0 if it is not written */
} EarlyCopy;

struct _InfFileMerger
{
  InfResultDraft *draft;
  const InfMergeJob *job;
  InfResultManifest *manifest;
  const InfChange *change;
  GHashTable *writers;  /* job path → the change's InfFileWriters */
  GHashTable *reread;   /* the set of the local files for which is_reread() was true */
  GArray *early_copies; /* of EarlyCopy */
  GHashTable *copied;   /* a file of the change → its successful EarlyCopy */
};

/* The arguments must outlive the result. */
InfFileMerger *
inf_file_merger_new (InfResultDraft *draft, const InfMergeJob *job, const InfChange *change)
{
  InfFileMerger *self = g_new0 (InfFileMerger, 1);

  self->draft = draft;
  self->job = job;
  self->manifest = job->manifest;
  self->change = change;
  self->writers = g_hash_table_new (g_str_hash, g_str_equal);
  self->reread = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->early_copies = g_array_new (FALSE, FALSE, sizeof (EarlyCopy));
  self->copied = g_hash_table_new (NULL, NULL);
  for (guint i = 0; i < change->writers->len; i++)
    {
      InfFileWriters *file = change->writers->pdata[i];

      g_hash_table_insert (self->writers, file->path, file);
    }
  return self;
}

void
inf_file_merger_free (InfFileMerger *self)
{
  g_hash_table_unref (self->writers);
  g_hash_table_unref (self->reread);
  g_hash_table_unref (self->copied);
  g_array_unref (self->early_copies);
  g_free (self);
}

/* Returns whether @output matches the output patterns of @job. */
bool
inf_merge_job_wants (const InfMergeJob *job, const InfResultManifestOutput *output)
{
  return inf_job_spec_wants_output (job->spec, inf_result_path_get_job_path (output->entry.path));
}

/* Returns whether the changed @output may be exported before the job ends. */
static gboolean
may_export_early (InfFileMerger *self, const Output *output)
{
  /* Each export of a conflicting file would leave another copy beside it. */
  if (output->merge.note == INF_EXPORT_CONFLICT)
    return FALSE;
  return self->job->exports_early && self->job->spec->to && inf_merge_job_wants (self->job, output);
}

/* Schedules @output for the next commit.
 * @must_defer: whether exporting it before the job ends would cost too much */
static void
mark_changed (InfFileMerger *self, Output *output, gboolean must_defer)
{
  gboolean is_due = !must_defer && may_export_early (self, output);

  output->merge.attempt = self->change->attempt;
  output->merge.run_number = self->change->run_number;
  output->merge.state = is_due ? INF_OUTPUT_DUE : INF_OUTPUT_DEFERRED;
  inf_result_draft_mark_changed (self->draft, output->entry.path);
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
is_in_new_numbered_folder (InfFileMerger *self, const char *job_path)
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
is_safe_to_overwrite (InfFileMerger *self, const char *job_path, gboolean are_reads_known)
{
  if (inf_job_patterns_match (self->manifest->log_patterns, job_path))
    return TRUE;
  if (inf_tree_lookup (self->manifest->inputs, job_path))
    return are_reads_known;
  return !is_in_new_numbered_folder (self, job_path);
}

/* Returns: (nullable): the conflicting version of @job_path from the run's last change */
static const Output *
find_own_copy (InfFileMerger *self, const char *job_path)
{
  g_autofree char *path
      = g_strconcat (INF_RESULT_PATH_PREFIX, self->change->host_name, "/", job_path, NULL);
  const Output *copy = inf_result_draft_find (self->draft, path);

  return copy && copy->merge.run_number == self->change->run_number ? copy : NULL;
}

static void
remove_own_copy (InfFileMerger *self, const char *job_path)
{
  const Output *copy = find_own_copy (self, job_path);

  if (!copy)
    return;
  inf_result_draft_unlink (self->draft, copy);
  inf_result_draft_unlist (self->draft, copy);
}

static gboolean
is_from_earlier_attempt (InfFileMerger *self, const Output *output)
{
  return output->merge.attempt < self->change->attempt;
}

static gboolean
was_delivered_earlier (InfFileMerger *self, const Output *output)
{
  return self->job->spec->to && is_from_earlier_attempt (self, output)
         && output->merge.state == INF_OUTPUT_EXPORTED;
}

static gboolean
was_delivered_to_project (InfFileMerger *self, const Output *output)
{
  return was_delivered_earlier (self, output)
         && inf_result_folders_is_project_path (self->manifest->folders, self->job->spec->to);
}

/* Applies the run's removal of @job_path. It counts only if the run had the file, and no other run
 * has written that since. */
gboolean
inf_file_merger_remove (InfFileMerger *self, const char *job_path, GError **error)
{
  const InfTreeEntry *input = inf_tree_lookup (self->change->inputs->files, job_path);
  const InfTreeEntry *last = inf_tree_lookup (self->change->previous->files, job_path) ?: input;
  g_autofree char *path = inf_result_path_from_job_path (job_path);

  if (!last)
    return TRUE;
  /* The job's snapshot may lose the file, but the deletion in the project needs its version. */
  if (input && last->kind != INF_ENTRY_DIRECTORY)
    inf_result_draft_add_input (self->draft, last);
  remove_own_copy (self, job_path);

  const Output *output = inf_result_draft_find (self->draft, path);
  if (output && was_delivered_to_project (self, output))
    {
      if (!inf_result_draft_back_up (self->draft, output, error))
        return FALSE;
      inf_result_draft_drop (self->draft, path);
      inf_result_manifest_remove_input (self->manifest, job_path);
      if (last->kind != INF_ENTRY_DIRECTORY)
        inf_result_draft_add_input (self->draft, last);
    }
  else if (output)
    {
      if (!inf_result_file_equal (&output->entry, last)
          || output->entry.mtime_unix_ns > last->mtime_unix_ns)
        return TRUE;
      inf_result_draft_unlink (self->draft, output);
      inf_result_draft_drop (self->draft, path);
    }
  inf_result_draft_mark_removed (self->draft, job_path);
  return TRUE;
}

/* Returns whether an entry of another type keeps @file from being written at @path. */
static gboolean
is_obstructed (InfFileMerger *self, const InfTreeEntry *file, const char *path)
{
  struct stat info;
  gboolean is_reachable = inf_tree_stat (inf_result_draft_get_fd (self->draft), path, &info);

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
  const EarlyCopy *early_copy; /* stands for @fd, or is NULL */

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
is_redundant (InfFileMerger *self, const Addition *addition)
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
is_reread (InfFileMerger *self, const Addition *addition)
{
  struct stat info;

  if (!has_counterpart (addition) || !was_delivered_earlier (self, addition->old))
    return FALSE;
  if (addition->input)
    return was_delivered_to_project (self, addition->old);

  /* The user has either deleted the file, or does not send it. */
  g_autofree char *local = inf_job_path_to_absolute (self->job->spec->to, addition->file->path);
  return lstat (local, &info) != 0;
}

/* Returns what inf_output_rule_decide() makes of the file and its counterpart.
 * @old_fd: the counterpart's file. It is -1 unless the file has lines to append */
static InfMeetingOutcome
compare_with_existing (InfFileMerger *self, const Addition *addition, int old_fd)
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
    .is_protected = inf_job_spec_is_checkpoint_file (self->job->spec, addition->file->path),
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
meets_other_host (InfFileMerger *self, const Addition *addition)
{
  if (self->change->is_first_host)
    return FALSE;
  return !addition->old || addition->old->merge.run_number == self->change->run_number;
}

/* Returns whether the counterpart can stand for the file. A link with the same target may still
 * mean another file, if its host's version of that was set aside. */
static gboolean
is_duplicate (InfFileMerger *self, const Addition *addition)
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
choose_outcome (InfFileMerger *self, const Addition *addition, int old_fd)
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
note_writers (InfFileMerger *self, const Addition *addition, InfResultMergeState *merge)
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
append_lines (InfFileMerger *self, const Addition *addition, int old_fd, GError **error)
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
keep_identical (InfFileMerger *self, const Addition *addition, gboolean may_have_lost_update)
{
  InfResultMergeState *merge = &addition->old->merge;

  if (may_have_lost_update)
    {
      merge->may_have_lost_update = TRUE;
      merge->is_shared = TRUE;
    }
  note_writers (self, addition, merge);
  merge->run_number = self->change->run_number;
  inf_result_draft_mark_changed (self->draft, addition->path);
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
set_input (InfFileMerger *self, const Addition *addition)
{
  inf_result_manifest_remove_input (self->manifest, addition->file->path);
  if (addition->input && addition->input->kind != INF_ENTRY_DIRECTORY)
    inf_result_manifest_add_input (self->manifest, addition->input);
}

/* Prepares for the file to replace its counterpart. If the file continues the counterpart, this
 * combines the write modes of both in @addition. Otherwise it backs up the counterpart, whose
 * content would be lost. Sets @ret_merge to the state of the new output. */
static gboolean
prepare_replacement (InfFileMerger *self, Addition *addition, InfResultMergeState *ret_merge,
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
        return inf_result_draft_back_up (self->draft, old, error);
      return TRUE;
    }

  if (!is_equal && !inf_result_draft_back_up (self->draft, old, error))
    return FALSE;
  gboolean only_appends = addition->is_reread && addition->has_lines;
  merge.replaces_attempt |= !is_equal && !old->merge.is_interrupted && !only_appends;
  set_input (self, addition);
  if (addition->is_reread)
    {
      g_autofree char *local = inf_job_path_to_absolute (self->job->spec->to, addition->file->path);

      g_hash_table_add (self->reread, inf_path_resolve (local));
    }
  *ret_merge = merge;
  return TRUE;
}

/* Returns the state of an output at a path that has none. */
static InfResultMergeState
get_initial_state (InfFileMerger *self, const char *path)
{
  /* The destination may still have a version that the job has removed from the result. */
  const InfObject *exported = inf_result_draft_find_dropped (self->draft, path);
  /* note_writers() clears this unless only failed tasks wrote the file. */
  InfResultMergeState merge = { .is_only_from_failed_tasks = TRUE };

  if (exported)
    merge.exported = *exported;
  return merge;
}

static Output *
write_output (InfFileMerger *self, const Addition *addition, const char *path, GError **error)
{
  const InfFileWriters *writers = g_hash_table_lookup (self->writers, addition->file->path);
  Output *output;

  if (addition->early_copy)
    {
      g_assert (g_str_equal (path, addition->file->path));
      output = inf_result_manifest_add_output (self->manifest, addition->file,
                                               &addition->host->peer_id);
      output->verified_ctime_ns = addition->early_copy->ctime_ns;
    }
  else
    output
        = inf_results_write (inf_result_draft_get_fd (self->draft), self->manifest, addition->host,
                             addition->file, path, addition->fd, addition->is_verified, error);
  if (output && writers)
    inf_set_string (&output->task, g_strdup (writers->task));
  return output;
}

/* Writes the file at its own path, with the state @merge. That replaces any counterpart. */
static gboolean
write_in_place (InfFileMerger *self, const Addition *addition, InfResultMergeState merge,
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
      guint n_growing = inf_result_draft_count_growing (self->draft);

      must_defer = n_growing >= MAX_GROWING_FILES;
    }
  mark_changed (self, added, must_defer);
  return TRUE;
}

/* Writes the file into the folder of its host, because its own path is taken. */
static gboolean
write_aside (InfFileMerger *self, const Addition *addition, gboolean stays_in_result,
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
write_in_place_or_aside (InfFileMerger *self, const Addition *addition, InfResultMergeState merge,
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
merge_file (InfFileMerger *self, Addition *addition, GError **error)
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
    old_fd = inf_result_file_truncate (inf_result_draft_get_fd (self->draft), &addition->old->entry,
                                       &local);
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

/* Returns whether @file will become an output at its own path, whatever else the change has. */
static gboolean
is_plainly_new (InfFileMerger *self, const InfTreeEntry *file)
{
  g_autofree char *path = inf_result_path_from_job_path (file->path);

  if (file->kind != INF_ENTRY_FILE || inf_tree_lookup (self->change->previous->files, file->path))
    return FALSE;
  return g_str_equal (path, file->path) && inf_job_path_is_safe (path)
         && inf_result_path_is_free (self->manifest, path);
}

/* After an error, inf_file_merger_add() tries again and reports it. */
static gboolean
copy_early (guint index, gpointer data, GError **error)
{
  InfFileMerger *self = data;
  EarlyCopy *copy = &g_array_index (self->early_copies, EarlyCopy, index);
  const InfTreeEntry *file = copy->file;
  int dir_fd = inf_result_draft_get_fd (self->draft);
  gboolean is_verified = FALSE;
  inf_autofd int fd
      = self->job->open_content (&file->object, &is_verified, self->job->user_data, NULL);
  struct stat written;

  if (fd < 0)
    return TRUE;
  const InfTreeSource source
      = { .fd = fd, .verified_ctime_ns = is_verified ? inf_fd_get_ctime_ns (fd) : 0 };
  copy->version = examine (fd, file, inf_tree_lookup (self->change->inputs->files, file->path));
  if (inf_tree_write (dir_fd, INF_TREE_RESULT, file, &source, NULL)
      && inf_tree_stat (dir_fd, file->path, &written))
    copy->ctime_ns = inf_file_time_from_timespec (&written.st_ctim);
  return TRUE;
}

/* Writes those of @files that meet no output, which several threads can do at once. Call this once,
 * after the removals, and then inf_file_merger_add() for each of @files. */
void
inf_file_merger_copy_ahead (InfFileMerger *self, const GPtrArray *files)
{
  g_assert (self->early_copies->len == 0);
  for (guint i = 0; i < files->len; i++)
    {
      const EarlyCopy copy = { .file = files->pdata[i] };

      if (is_plainly_new (self, copy.file))
        g_array_append_val (self->early_copies, copy);
    }
  inf_parallel_for (self->early_copies->len, copy_early, self, NULL);
  for (guint i = 0; i < self->early_copies->len; i++)
    {
      EarlyCopy *copy = &g_array_index (self->early_copies, EarlyCopy, i);

      if (copy->ctime_ns != 0)
        g_hash_table_insert (self->copied, (gpointer)copy->file, copy);
    }
}

/* Verifies @file, and copies it into the result unless that has it already.
 * @error: as for inf_results_write() */
gboolean
inf_file_merger_add (InfFileMerger *self, const InfTreeEntry *file, GError **error)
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
    .early_copy = g_hash_table_lookup (self->copied, file),
    .path = path,
  };

  if (change->attempt > 1
      && !inf_old_attempts_retire_obstacles (self->draft, self->manifest->outputs, change, file,
                                             path, error))
    return FALSE;
  addition.old = inf_result_draft_find (self->draft, path);
  if (is_redundant (self, &addition))
    return TRUE;
  if (file->kind == INF_ENTRY_FILE && !addition.early_copy)
    {
      fd = self->job->open_content (&file->object, &addition.is_verified, self->job->user_data,
                                    error);
      if (fd < 0)
        {
          g_prefix_error (error, "%s: ", file->path);
          return FALSE;
        }
    }
  addition.fd = fd;
  addition.own_copy = addition.previous ? find_own_copy (self, file->path) : NULL;
  addition.version
      = addition.early_copy ? addition.early_copy->version : examine (fd, file, addition.input);
  addition.has_lines = only_adds_lines (&addition);
  addition.follows_own = follows_own_savepoint (&addition);
  addition.is_reread = is_reread (self, &addition);
  return merge_file (self, &addition, error);
}

/* The lines that earlier attempts have appended to files that the retry has read
 * again are inputs now, unless the user has removed them. No export may count them as delivered. */
gboolean
inf_file_merger_forget_appended_lines (InfFileMerger *self, InfResults *results, GError **error)
{
  const InfExportRequest request = { .to_dir = self->job->spec->to };

  if (g_hash_table_size (self->reread) == 0)
    return TRUE;
  g_autoptr (InfExportSession) session
      = inf_export_session_open (results, self->manifest, &request, error);
  if (!session)
    return FALSE;
  inf_append_journal_forget (session->journal, self->reread);
  return inf_append_journal_save (session->journal, error);
}
