#include "results/inf-result-draft.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "results/inf-merge-journal.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"
#include "results/inf-results-private.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* In a record's removals, this starts a path in the result, as opposed to a job path. */
#define RESULT_PATH_MARK "/"

/* In place of the attempt of a removal, this says that it counts in all later ones. */
#define EVERY_ATTEMPT G_MAXUINT

typedef InfResultManifestOutput Output;

struct _InfResultDraft
{
  InfResults *results;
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

  GStrvBuilder *gone; /* the uncommitted removals, as in #InfMergeRecord */
};

static void
free_host (gpointer data)
{
  InfResultManifestHost *host = data;

  g_free (host->name);
  g_bytes_unref (host->statement);
  g_free (host);
}

InfResultDraft *
inf_result_draft_new (InfResults *results)
{
  InfResultDraft *self = g_new0 (InfResultDraft, 1);

  self->results = inf_results_ref (results);
  self->manifest = inf_record_new (&inf_result_manifest_type);
  self->dir_fd = -1;
  self->journal_fd = -1;
  self->hosts = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, free_host);
  self->removed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->dropped = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  self->changed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->gone = g_strv_builder_new ();
  return self;
}

void
inf_result_draft_free (InfResultDraft *self)
{
  inf_result_draft_close (self);
  inf_results_unref (self->results);
  inf_record_unref (self->manifest);
  g_hash_table_unref (self->hosts);
  g_hash_table_unref (self->removed);
  g_hash_table_unref (self->dropped);
  g_hash_table_unref (self->changed);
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
is_open (InfResultDraft *self)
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
note_host (InfResultDraft *self, const InfMergeRecord *record)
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
note_record (InfResultDraft *self, const InfMergeRecord *record)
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

/* Returns: (transfer none) (nullable): the output at @path in the result */
InfResultManifestOutput *
inf_result_draft_find (InfResultDraft *self, const char *path)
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
void
inf_result_draft_drop (InfResultDraft *self, const char *path)
{
  const Output *output = inf_result_draft_find (self, path);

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
forget_failed_downloads (InfResultDraft *self, guint attempt)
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
apply_record (InfResultDraft *self, const InfMergeRecord *record)
{
  InfResultManifest *manifest = self->manifest;

  forget_failed_downloads (self, record->attempt);
  for (char **removal = record->removed; *removal; removal++)
    {
      g_autofree char *path = locate_removal (*removal);

      inf_result_draft_drop (self, path);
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
replay (InfResultDraft *self, GError **error)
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
open_files (InfResultDraft *self, const char *name, GError **error)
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
 * inf_result_draft_read:
 * @self: a new object, which cannot be opened afterwards
 *
 * Reads the journal of the result @name, which need not be finished.
 *
 * Returns: (transfer none) (nullable) (element-type InfResultManifestOutput): its outputs
 */
const InfTree *
inf_result_draft_read (InfResultDraft *self, const char *name, GError **error)
{
  gboolean is_read = open_files (self, name, error) && replay (self, error);

  inf_result_draft_close (self);
  return is_read ? self->manifest->outputs : NULL;
}

/* Returns: (transfer full): the job paths that successful array tasks have removed */
char **
inf_result_draft_list_final_removals (InfResultDraft *self)
{
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();
  GHashTableIter iter;
  gpointer path, attempt;

  g_hash_table_iter_init (&iter, self->removed);
  while (g_hash_table_iter_next (&iter, &path, &attempt))
    if (GPOINTER_TO_UINT (attempt) == EVERY_ATTEMPT)
      g_strv_builder_add (paths, path);
  return g_strv_builder_end (paths);
}

/* Opens and locks the result's folder, which is created if necessary. */
static gboolean
create_files (InfResultDraft *self, GError **error)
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
mark_unfinished (InfResultDraft *self, GError **error)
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
take_over_manifest (InfResultDraft *self, const InfResultManifest *before)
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

/* Creates or locks the result. A finished one becomes unfinished again. @manifest describes the
 * job, and receives the files and totals. Close @self even after an error. */
gboolean
inf_result_draft_open (InfResultDraft *self, InfResultManifest *manifest, GError **error)
{
  g_autoptr (InfResultManifest) before = self->manifest;

  g_assert (self->dir_fd < 0 && self->journal_fd < 0);
  self->manifest = inf_record_ref (manifest);
  if (!create_files (self, error))
    return FALSE;
  take_over_manifest (self, before);
  return replay (self, error) && mark_unfinished (self, error);
}

/* Unlocks the result. The object keeps its list of files for the next change. */
void
inf_result_draft_close (InfResultDraft *self)
{
  inf_fd_clear (&self->journal_fd);
  inf_fd_clear (&self->dir_fd);
}

/* Returns whether any change has been merged. */
bool
inf_result_draft_has_changes (InfResultDraft *self)
{
  return self->sequence > 0;
}

/* Starts the merge of @change, which inf_result_draft_commit() ends.
 * Returns: false if the result has the change already */
bool
inf_result_draft_begin (InfResultDraft *self, const InfChange *change)
{
  g_assert (is_open (self));
  if (change->sequence <= self->sequence)
    return false;
  forget_failed_downloads (self, change->attempt);
  return true;
}

/* Returns: the descriptor of the open result's folder */
int
inf_result_draft_get_fd (InfResultDraft *self)
{
  g_assert (is_open (self));
  return self->dir_fd;
}

/* Returns: (transfer none) (nullable): the exported version of an output that is gone from @path */
const InfObject *
inf_result_draft_find_dropped (InfResultDraft *self, const char *path)
{
  return g_hash_table_lookup (self->dropped, path);
}

/* Includes the output at @path in the next commit. */
void
inf_result_draft_mark_changed (InfResultDraft *self, const char *path)
{
  g_hash_table_add (self->changed, g_strdup (path));
}

/* Includes the job's removal of @job_path in the next commit. */
void
inf_result_draft_mark_removed (InfResultDraft *self, const char *job_path)
{
  g_strv_builder_add (self->gone, job_path);
}

/* Counts an output that was created by appending to it.
 * Returns: how many there were before */
guint
inf_result_draft_count_growing (InfResultDraft *self)
{
  return self->n_growing++;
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
gboolean
inf_result_draft_back_up (InfResultDraft *self, const Output *output, GError **error)
{
  g_autofree char *path = get_backup_path (output);

  /* An interrupted merge may have moved the file already, or the user may have deleted it. */
  if (inf_result_file_exists (self->dir_fd, path)
      || !inf_result_file_exists (self->dir_fd, output->entry.path))
    return TRUE;
  return inf_result_file_move (self->dir_fd, output->entry.path, self->dir_fd, path, error);
}

/* Deletes the file of @output, which stays in the manifest. */
void
inf_result_draft_unlink (InfResultDraft *self, const Output *output)
{
  int flags = output->entry.kind == INF_ENTRY_DIRECTORY ? AT_REMOVEDIR : 0;

  inf_result_file_unlink (self->dir_fd, output->entry.path, flags);
}

/* Takes an output out of the result's list, although the job has not removed it. */
void
inf_result_draft_unlist (InfResultDraft *self, const Output *output)
{
  g_autofree char *removal = g_strconcat (RESULT_PATH_MARK, output->entry.path, NULL);

  inf_result_draft_drop (self, skip_mark (removal));
  g_strv_builder_add (self->gone, removal);
}

/* Adds @input to the manifest's inputs, unless the result has an output at its path, or the inputs
 * have no space for it. */
void
inf_result_draft_add_input (InfResultDraft *self, const InfTreeEntry *input)
{
  g_autofree char *path = inf_result_path_from_job_path (input->path);
  InfTree *inputs = self->manifest->inputs;
  /* The inputs must stay a valid tree too, so they get the same check as outputs. */
  const InfResultManifest inputs_as_outputs = { .outputs = inputs };

  if (inf_result_draft_find (self, path) || inputs->len >= INF_FILE_LIST_MAX_FILES)
    return;
  if (inf_result_path_is_free (&inputs_as_outputs, input->path))
    inf_result_manifest_add_input (self->manifest, input);
}

/* Returns: (transfer container): the outputs that are uncommitted or due, sorted by path */
InfTree *
inf_result_draft_list_changed (InfResultDraft *self)
{
  InfTree *outputs = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer path;

  g_hash_table_iter_init (&iter, self->changed);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    {
      Output *output = inf_result_draft_find (self, path);

      g_assert (output != NULL);
      g_ptr_array_add (outputs, output);
    }
  inf_tree_sort (outputs);
  return outputs;
}

/* Appends the submitted version of @job_path to @inputs, if there is one. */
static void
list_input (InfResultDraft *self, const char *job_path, GPtrArray *inputs)
{
  InfTreeEntry *input = inf_tree_lookup (self->manifest->inputs, job_path);

  if (input)
    g_ptr_array_add (inputs, input);
}

/* Returns: (transfer full): the value of #InfMergeRecord.final_removals. Only the first host knows
 *   which task has removed a file */
static char **
select_final_removals (const InfChange *change, char **removed)
{
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();
  g_autoptr (GHashTable) written = g_hash_table_new (g_str_hash, g_str_equal);

  if (!change || !change->is_first_host || change->kind != INF_CHANGE_FINISHED)
    return g_strv_builder_end (paths);
  for (guint i = 0; i < change->writers->len; i++)
    g_hash_table_add (written, ((InfFileWriters *)change->writers->pdata[i])->path);
  for (char **removal = removed; *removal; removal++)
    if (!g_str_has_prefix (*removal, RESULT_PATH_MARK)
        && !g_hash_table_contains (written, *removal))
      g_strv_builder_add (paths, *removal);
  return g_strv_builder_end (paths);
}

/* Commits the state of @outputs to the journal.
 * @change: (nullable): the one that was merged, and that has @removed these paths */
static gboolean
write_record (InfResultDraft *self, const InfChange *change, InfTree *outputs, char **removed,
              GError **error)
{
  const InfResultManifest *manifest = self->manifest;
  g_autoptr (GPtrArray) inputs = g_ptr_array_new ();
  g_autoptr (GPtrArray) missing = g_ptr_array_new ();
  g_auto (GStrv) final_removals = select_final_removals (change, removed);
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
gboolean
inf_result_draft_record (InfResultDraft *self, InfTree *outputs, GError **error)
{
  char *no_removals[] = { NULL };

  return write_record (self, NULL, outputs, no_removals, error);
}

/* Makes the merge of @change durable. */
gboolean
inf_result_draft_commit (InfResultDraft *self, const InfChange *change, GError **error)
{
  g_autoptr (InfTree) outputs = inf_result_draft_list_changed (self);
  g_auto (GStrv) removed = g_strv_builder_end (self->gone);

  if (!inf_result_file_sync (self->dir_fd, outputs, error))
    return FALSE;
  return write_record (self, change, outputs, removed, error);
}

/* Adds the delivered version of @path to the inputs, if that output was delivered before the job
 * removed it. The deletion can then be repeated in the destination. */
static void
add_removed_output_as_input (InfResultDraft *self, const char *path)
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
  inf_result_draft_add_input (self, &input);
}

/* Lists the inputs that the job has removed in the manifest.
 * @inputs: those that the last attempt got */
void
inf_result_draft_list_removed (InfResultDraft *self, const InfTree *inputs)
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

static gboolean
has_peer_id (gconstpointer host, gconstpointer peer_id)
{
  return inf_peer_id_equal (&((const InfResultManifestHost *)host)->peer_id, peer_id);
}

/* Gives each host in the manifest its statement, and adds the hosts that it lacks. */
void
inf_result_draft_list_hosts (InfResultDraft *self)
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
