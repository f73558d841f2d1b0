#include "grid/standby/submitter/inf-run-check.h"

#include "common/inf-fd.h"
#include "common/inf-sanitize.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/lease/inf-tree-download.h"
#include "grid/submit/array/inf-array-inputs.h"
#include "grid/submit/array/inf-array.h"
#include "libinfinity/spec/inf-array-range.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-result-file.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

/* A file of the run may differ from this node's in these ways:
 *
 *  - It has the same lines in another order, or fewer: other jobs have appended to it. The run's
 *    outputs are rebased.
 *  - It is from the copy, and the user has changed it since. The run's version is saved as a
 *    claim, so that an export cannot take the user's new file for the one that the job has read.
 *  - It comes from a run that does not count here. Then neither does this one.
 *
 * In each case it must have all that the job's predecessors have written to it.
 *
 * A claim never becomes the input of another run. The standby must send every file that differs, so
 * a hash in its list cannot name one of this node's own files. */

#define MAX_NAME_BYTES 200
#define MAX_COMPARED_LINES 16000000
#define MAX_COMPARED_BYTES ((guint64)1 << 30)

/* A job whose outputs are in the user's folders. */
typedef struct
{
  char *name;
  char *destination;
  InfResultManifest *result; /* NULL until it is needed, or if it cannot be read */
} Writer;

typedef struct
{
  InfRunCheck results;
  InfJobContext *context;
  InfTreeDownload *download;
  InfObject list;
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint first_attempt;
  GBytes *encoded;
  char *project;
  bool is_dependent;
  bool accepts_older;
  GPtrArray *predecessors; /* of Writer */
  GPtrArray *others;       /* likewise */
  InfFileList *inputs;     /* of the run */
  InfFileList *last_claim; /* about an earlier run of the job, or NULL */
  GPtrArray *paths;        /* in which they differ; borrowed from the two lists */
} Check;

static void
writer_free (gpointer data)
{
  g_autofree Writer *self = data;

  g_free (self->name);
  g_free (self->destination);
  inf_record_unref (self->result);
}

static void
check_free (gpointer data)
{
  g_autofree Check *self = data;

  g_ptr_array_unref (self->paths);
  g_clear_pointer (&self->inputs, inf_file_list_unref);
  g_clear_pointer (&self->last_claim, inf_file_list_unref);
  g_ptr_array_unref (self->others);
  g_ptr_array_unref (self->predecessors);
  g_free (self->project);
  g_bytes_unref (self->encoded);
  g_object_unref (self->download);
  g_ptr_array_unref (self->results.older);
  g_ptr_array_unref (self->results.rebases);
  inf_store_pins_free (self->results.pins);
  inf_record_unref (self->results.with_claim);
  inf_record_unref (self->results.snapshot);
  inf_job_context_unref (self->context);
}

static bool
is_same (const InfTreeEntry *one, const InfTreeEntry *other)
{
  if (!one || !other)
    return (one ?: other)->kind == INF_ENTRY_DIRECTORY;
  return one->kind == other->kind && inf_object_equal (&one->object, &other->object)
         && g_strcmp0 (one->target, other->target) == 0;
}

static int
compare_paths (gconstpointer a, gconstpointer b)
{
  return strcmp (*(const char *const *)a, *(const char *const *)b);
}

static gboolean
find_differences (gpointer data, InfCopy *copy, GError **error)
{
  Check *self = data;
  InfJobSnapshot *snapshot = self->results.snapshot
      = inf_job_snapshot_decode (self->encoded, error);

  self->inputs = snapshot ? inf_stored_list_get (self->context->store, &self->list, error) : NULL;
  if (!self->inputs)
    return FALSE;
  self->last_claim = inf_job_snapshot_list_claim (snapshot);
  if (self->last_claim)
    g_ptr_array_sort (self->last_claim->removed, compare_paths);
  const InfTree *own = snapshot->files->files, *theirs = self->inputs->files;
  for (guint i = 0; i < theirs->len; i++)
    {
      const InfTreeEntry *entry = theirs->pdata[i];

      if (g_str_equal (entry->path, snapshot->program_path)
          || is_same (entry, inf_tree_lookup (own, entry->path)))
        continue;
      g_ptr_array_add (self->paths, (char *)entry->path);
      if (entry->kind == INF_ENTRY_FILE)
        inf_tree_download_add (self->download, &entry->object);
    }
  for (guint i = 0; i < own->len; i++)
    {
      const InfTreeEntry *entry = own->pdata[i];

      if (entry->kind != INF_ENTRY_DIRECTORY && !inf_tree_lookup (theirs, entry->path))
        g_ptr_array_add (self->paths, (char *)entry->path);
    }
  return TRUE;
}

/* Adds the FNV-1a hash of each line of @text to @hashes, until that is full. */
static void
hash_lines (GBytes *text, GArray *hashes)
{
  const guint64 basis = 0xcbf29ce484222325;
  gsize size_bytes;
  const guint8 *bytes = g_bytes_get_data (text, &size_bytes);
  guint64 hash = basis;

  for (gsize i = 0; i < size_bytes && hashes->len < MAX_COMPARED_LINES; i++)
    {
      hash = (hash ^ bytes[i]) * 0x100000001b3;
      if (bytes[i] != '\n' && i + 1 < size_bytes)
        continue;
      g_array_append_val (hashes, hash);
      hash = basis;
    }
}

static int
compare_hashes (gconstpointer a, gconstpointer b)
{
  guint64 one = *(const guint64 *)a, other = *(const guint64 *)b;

  return one < other ? -1 : one > other;
}

/* Returns whether @all has each hash of @some at least as often. Sorts both. */
static bool
contains_lines (GArray *all, GArray *some)
{
  guint n_found = 0;

  g_array_sort (all, compare_hashes);
  g_array_sort (some, compare_hashes);
  for (guint i = 0; i < all->len && n_found < some->len; i++)
    if (g_array_index (all, guint64, i) == g_array_index (some, guint64, n_found))
      n_found++;
  return n_found == some->len;
}

/* Returns: (transfer full) (nullable): the hashes of the lines of @entry (nullable) */
static GArray *
read_lines (const Check *self, const InfTreeEntry *entry)
{
  if (!entry || entry->kind != INF_ENTRY_FILE || entry->object.size_bytes > MAX_COMPARED_BYTES)
    return NULL;
  g_autoptr (GBytes) text = inf_stored_bytes_get (self->context->store, &entry->object, NULL);
  if (!text)
    return NULL;
  g_autoptr (GArray) hashes = g_array_new (FALSE, FALSE, sizeof (guint64));
  hash_lines (text, hashes);
  return hashes->len < MAX_COMPARED_LINES ? g_steal_pointer (&hashes) : NULL;
}

/* Adds what @predecessor has written to the local @path to @hashes. Returns whether it has. */
static bool
read_output (const Check *self, const Writer *predecessor, const char *path, GArray *hashes)
{
  g_autofree char *job_path = inf_job_path_from_absolute (predecessor->destination, path);
  const InfResultManifest *result = predecessor->result;
  const InfTreeEntry *output = result ? inf_tree_lookup (result->outputs, job_path) : NULL;

  if (!output || output->kind != INF_ENTRY_FILE)
    return false;
  const InfTreeEntry *input = inf_tree_lookup (result->inputs, job_path);
  g_autofree char *folder = inf_results_get_path (self->context->results, predecessor->name);
  inf_autofd int folder_fd = open (folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  inf_autofd int fd = inf_result_file_open (folder_fd, job_path, NULL);
  if (fd < 0)
    return true;

  InfOutputVersion version = inf_result_file_examine (fd, output->write_mode, input);
  bool is_appended = inf_output_rule_is_appended (version, input);
  g_autoptr (GBytes) text
      = inf_result_file_map (fd, is_appended && input ? input->object.size_bytes : 0, NULL);
  if (!is_appended)
    g_array_set_size (hashes, 0);
  if (text)
    hash_lines (text, hashes);
  return true;
}

/* Returns: (transfer full) (nullable): the lines that the predecessors have left in the job's
 * @path, or %NULL if none of them has written it */
static GArray *
read_outputs (const Check *self, const char *path)
{
  g_autofree char *local = inf_job_path_to_absolute (self->project, path);
  g_autoptr (GArray) hashes = g_array_new (FALSE, FALSE, sizeof (guint64));
  bool is_output = false;

  for (guint i = 0; i < self->predecessors->len; i++)
    is_output |= read_output (self, self->predecessors->pdata[i], local, hashes);
  return is_output ? g_steal_pointer (&hashes) : NULL;
}

/* Returns whether another job of the handback has written the job's @path, so that a difference is
 * not the user's doing. */
static bool
is_from_job (const Check *self, const char *path)
{
  g_autofree char *local = inf_job_path_to_absolute (self->project, path);

  for (guint i = 0; i < self->others->len; i++)
    {
      Writer *other = self->others->pdata[i];
      g_autofree char *job_path = inf_job_path_from_absolute (other->destination, local);

      if (!other->result)
        other->result = inf_results_load (self->context->results, other->name, NULL);
      if (other->result && inf_tree_lookup (other->result->outputs, job_path))
        return true;
    }
  return false;
}

/* Returns whether an earlier run that counts has had @entry (nullable) at @path too. */
static bool
was_claimed (const Check *self, const char *path, const InfTreeEntry *entry)
{
  const InfFileList *claim = self->last_claim;

  if (!claim)
    return false;
  if (!entry)
    return claim->removed->len > 0
           && bsearch (&path, claim->removed->pdata, claim->removed->len, sizeof path,
                       compare_paths);
  const InfTreeEntry *claimed = inf_tree_lookup (claim->files, path);
  return claimed && is_same (claimed, entry);
}

/* Returns whether the difference at @path is acceptable, and notes what it takes. */
static bool
reconcile (Check *self, const char *path, InfFileList *delta)
{
  InfRunCheck *results = &self->results;
  const InfTreeEntry *theirs = inf_tree_lookup (self->inputs->files, path);
  const InfTreeEntry *own = inf_tree_lookup (results->snapshot->files->files, path);

  if (theirs && inf_array_inputs_is_unsent (theirs))
    {
      inf_tree_add (delta->files, theirs);
      return true;
    }
  g_autoptr (GArray) required = read_outputs (self, path);
  g_autoptr (GArray) their_lines = read_lines (self, theirs);
  if (required && !(their_lines && contains_lines (their_lines, required)))
    return false;

  bool accepts_older = self->accepts_older || was_claimed (self, path, theirs);
  bool is_from_run = theirs && theirs->write_mode != INF_WRITE_UNKNOWN;
  bool is_older
      = theirs && !is_from_run && !required && self->is_dependent && !is_from_job (self, path);
  if (is_older)
    g_ptr_array_add (results->older, g_strdup (path));
  g_autoptr (GArray) own_lines = their_lines ? read_lines (self, own) : NULL;
  /* An order that the user has chosen must not be overwritten. */
  bool is_reordered = is_older && accepts_older && own_lines && own_lines->len == their_lines->len;
  if (own_lines && !is_reordered && contains_lines (own_lines, their_lines))
    {
      const InfRebase rebase
          = { (char *)path, theirs->object, own->object, own_lines->len > their_lines->len };

      inf_record_list_add (results->rebases, &inf_rebase_type, &rebase);
      return true;
    }

  /* A standby passes on more of the predecessors' outputs than a scan of the project would. */
  bool is_spare = !own && required;
  if (!is_spare && (is_from_run || !accepts_older))
    return false;
  if (theirs)
    inf_tree_add (delta->files, theirs);
  else
    g_ptr_array_add (delta->removed, g_strdup (path));
  return true;
}

static int
compare_ends (gconstpointer a, gconstpointer b)
{
  const InfResultManifest *one = (*(Writer *const *)a)->result;
  const InfResultManifest *other = (*(Writer *const *)b)->result;
  gint64 one_us = one ? one->ended_unix_us : 0, other_us = other ? other->ended_unix_us : 0;

  return one_us < other_us ? -1 : one_us > other_us;
}

static void
load_results (Check *self)
{
  for (guint i = 0; i < self->predecessors->len; i++)
    {
      Writer *predecessor = self->predecessors->pdata[i];

      predecessor->result = inf_results_load (self->context->results, predecessor->name, NULL);
    }
  g_ptr_array_sort (self->predecessors, compare_ends);
}

static gboolean
refuse (const char *path, GError **error)
{
  g_autofree char *name = inf_sanitize_line (path, -1, MAX_NAME_BYTES);

  return inf_error_set (error, INF_ERROR_EXPIRED, "it has had another version of '%s'", name);
}

/* Gives the results' two snapshots the files in @delta, each in its way. */
static gboolean
add_claim (Check *self, InfFileList *delta, GError **error)
{
  InfJobSnapshot *snapshot = self->results.snapshot;

  g_bytes_unref (snapshot->claim);
  snapshot->claim = inf_file_list_encode (delta);
  memcpy (snapshot->claim_lease_id, self->lease_id, sizeof self->lease_id);
  g_autoptr (GBytes) encoded = inf_job_snapshot_encode (snapshot);
  self->results.with_claim = inf_job_snapshot_decode (encoded, NULL);
  if (!self->results.with_claim || !inf_job_snapshot_apply_claim (snapshot, self->lease_id))
    return inf_error_set (error, INF_ERROR_INVALID, "its list of inputs is invalid");
  return TRUE;
}

static gboolean
judge (gpointer data, InfCopy *copy, GError **error)
{
  Check *self = data;
  InfRunCheck *results = &self->results;
  InfJobSnapshot *snapshot = results->snapshot;
  const InfTreeEntry *program = inf_tree_lookup (self->inputs->files, snapshot->program_path);
  g_autoptr (InfFileList) delta = inf_file_list_new ();

  if (snapshot->first_attempt != self->first_attempt)
    return inf_error_set (error, INF_ERROR_EXPIRED, "it is from before a retry");
  bool has_other_program = program && self->is_dependent
                           && !inf_object_equal (&program->object, snapshot->programs->pdata[0]);
  if (self->paths->len > 0 || has_other_program)
    load_results (self);
  for (guint i = 0; i < self->paths->len; i++)
    if (!reconcile (self, self->paths->pdata[i], delta))
      return refuse (self->paths->pdata[i], error);
  if (has_other_program)
    {
      g_autoptr (GArray) rebuilt = read_outputs (self, program->path);

      if (rebuilt)
        return refuse (program->path, error);
      g_ptr_array_add (results->older, g_strdup (program->path));
    }

  bool is_changed = delta->files->len > 0 || delta->removed->len > 0;
  if (is_changed && !add_claim (self, delta, error))
    return FALSE;
  if (snapshot->files->files->len > INF_FILE_LIST_MAX_FILES)
    return inf_error_set (error, INF_ERROR_INVALID, "it has had too many files");
  results->pins = inf_tree_download_steal_pins (self->download);
  return !is_changed || inf_store_pins_sync (results->pins, error);
}

static void
on_step_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Check *self = g_task_get_task_data (task);
  GError *error = NULL;

  if (!inf_tree_download_run_finish (result, &error))
    g_task_return_error (task, error);
  else if (self->encoded)
    {
      g_clear_pointer (&self->encoded, g_bytes_unref);
      inf_tree_download_run_async (self->download, judge, g_task_get_cancellable (task),
                                   on_step_ended, g_object_ref (task));
    }
  else
    g_task_return_boolean (task, TRUE);
}

/* The outputs of a cancelled job were not delivered, so nothing may be built on them. */
static void
add_writer (GPtrArray *writers, const InfJob *job)
{
  if (job->is_salvaged || !job->spec->to)
    return;
  const Writer writer = { g_strdup (job->name), g_canonicalize_filename (job->spec->to, "/") };
  g_ptr_array_add (writers, g_memdup2 (&writer, sizeof writer));
}

static void
list_writers (Check *self, InfJobQueue *queue, const InfJob *job, const GPtrArray *returned)
{
  for (char **name = job->findings->predecessors; *name; name++)
    {
      g_autoptr (InfJob) earlier
          = g_str_equal (*name, job->name) ? NULL : inf_job_queue_get (queue, *name, NULL);

      if (earlier)
        add_writer (self->predecessors, earlier);
    }
  for (guint i = 0; self->is_dependent && i < returned->len; i++)
    if (returned->pdata[i] != job)
      add_writer (self->others, returned->pdata[i]);
}

/* Otherwise a difference comes from the job's own earlier runs, which the new one must continue. */
static bool
may_have_older_files (InfJobQueue *queue, const InfJob *job)
{
  InfArray *array = inf_job_queue_lookup_array (queue, job);
  const InfTaskTable *table = array ? inf_array_get_table (array) : NULL;

  if (table && table->range.max_running != 1)
    return true;
  return job->spec->after[0] && job->n_runs == 0 && job->tasks.n_batches == 0;
}

/* @job: an active one that could adopt @run, which is from @standby
 * @returned: (element-type InfJob): all jobs of the handback */
void
inf_run_check_async (InfJobQueue *queue, InfJob *job, const InfSharedRun *run,
                     const InfPeerId *standby, const GPtrArray *returned, GCancellable *cancellable,
                     GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, cancellable, callback, user_data);
  InfJobContext *context = inf_job_queue_get_context (queue);
  Check *self = g_new (Check, 1);
  GError *error = NULL;

  *self = (Check){ .results.rebases = inf_record_list_new (),
                   .results.older = g_ptr_array_new_with_free_func (g_free),
                   .context = inf_job_context_ref (context),
                   .download
                   = inf_tree_download_new (context->files, context->store, standby, NULL, self),
                   .list = run->inputs,
                   .first_attempt = run->first_attempt,
                   .project = g_strdup (inf_job_spec_get_project_dir (job->spec)),
                   .is_dependent = job->spec->after[0] != NULL,
                   .accepts_older = may_have_older_files (queue, job),
                   .predecessors = g_ptr_array_new_with_free_func (writer_free),
                   .others = g_ptr_array_new_with_free_func (writer_free),
                   .paths = g_ptr_array_new () };
  memcpy (self->lease_id, inf_shared_run_get_terms (run, 0)->lease_id, sizeof self->lease_id);
  g_task_set_task_data (task, self, check_free);
  if (!inf_object_is_known (&run->inputs) || run->inputs.size_bytes > INF_FILE_LIST_MAX_SIZE_BYTES)
    inf_error_set (&error, INF_ERROR_INVALID, "the standby has no list of the run's inputs");
  else if (inf_result_writer_prepare_run (inf_job_queue_get_result_writer (queue), job, &error))
    self->encoded
        = inf_job_store_get_inputs (inf_job_queue_get_store (queue), job->id_text, &error);
  if (error)
    {
      g_task_return_error (task, error);
      return;
    }
  list_writers (self, queue, job, returned);
  inf_tree_download_add (self->download, &self->list);
  inf_tree_download_run_async (self->download, find_differences, cancellable, on_step_ended,
                               g_steal_pointer (&task));
}

/* Returns: (transfer none) (nullable): the outcome, which belongs to @result */
const InfRunCheck *
inf_run_check_finish (GAsyncResult *result, GError **error)
{
  Check *self = g_task_get_task_data (G_TASK (result));

  return g_task_propagate_boolean (G_TASK (result), error) ? &self->results : NULL;
}
