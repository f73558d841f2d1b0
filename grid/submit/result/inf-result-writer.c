#include "grid/submit/result/inf-result-writer.h"

#include "common/inf-blocking.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "discovery/identity/inf-signed.h"
#include "grid/lease/inf-lease-outputs.h"
#include "grid/submit/inputs/inf-snapshot.h"
#include "grid/submit/result/inf-delivery.h"
#include "grid/submit/result/inf-parts.h"
#include "grid/submit/result/inf-pins.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-array-result.h"
#include "results/inf-merge-journal.h"
#include "results/inf-output-filter.h"
#include "results/inf-result-file.h"
#include "results/inf-result-notice.h"
#include "results/inf-result-path.h"

#include <string.h>
#include <unistd.h>

/* The manifest has the signed lists of only this many hosts of earlier attempts, to limit its size.
 */
#define MAX_EARLIER_STATEMENTS 256
/* A host can name any path, so it must not be able to suggest a long list to send. */
#define MAX_NAMED_MISSED_PATHS 3

/* Builds a job's result from the output files of its hosts. Each host's file list is saved in
 * the job store when it arrives, so a killed node can resume. When the job is otherwise
 * finished, the files are added to the result in host order, starting with the host of rank 0. */
struct _InfResultWriter
{
  InfResults *results;
  InfStore *store;
  InfJobStore *job_store;
  InfJobPins *pins;
  GHashTable *arrays; /* job id → InfArrayResult, between two merges */
};

/**
 * inf_result_writer_new:
 * @store: (transfer none): the file store. Its unused files must not have been removed yet, because
 *   they may be job outputs from before a restart
 *
 * Returns: (transfer full): a new writer
 */
InfResultWriter *
inf_result_writer_new (InfResults *results, InfStore *store, InfJobStore *job_store)
{
  InfResultWriter *writer = g_rc_box_new0 (InfResultWriter);

  writer->results = inf_results_ref (results);
  writer->store = inf_store_ref (store);
  writer->job_store = inf_job_store_ref (job_store);
  writer->pins = inf_job_pins_new (store, job_store);
  writer->arrays = g_hash_table_new_full (g_str_hash, g_str_equal, g_free,
                                          (GDestroyNotify)inf_array_result_free);
  return writer;
}

static void
clear (gpointer data)
{
  InfResultWriter *writer = data;

  g_hash_table_unref (writer->arrays);
  inf_job_pins_free (writer->pins);
  inf_results_unref (writer->results);
  inf_store_unref (writer->store);
  inf_job_store_unref (writer->job_store);
}

void
inf_result_writer_free (InfResultWriter *writer)
{
  if (writer)
    g_rc_box_release_full (writer, clear);
}

/* Lists the output that each host delivered (one #InfJobPart per host) in @run_number. */
static GPtrArray *
list_parts (InfResultWriter *self, InfRun *run, guint run_number, GError **error)
{
  GPtrArray *parts = inf_job_store_list_parts (self->job_store, run->id_text, error);

  for (guint i = 0; parts && i < parts->len;)
    if (((InfJobPart *)parts->pdata[i])->run_number != run_number)
      g_ptr_array_remove_index (parts, i);
    else
      i++;
  return parts;
}

/* Returns: (nullable): the outputs of @host, or else the last copy of its checkpoint files */
static const InfJobPart *
part_of (GPtrArray *parts, const InfPeerId *host)
{
  const InfJobPart *found = NULL;

  for (guint i = 0; i < parts->len; i++)
    if (inf_peer_id_equal (&((InfJobPart *)parts->pdata[i])->host, host)
        && (!found || found->kind == INF_JOB_PART_COPY))
      found = parts->pdata[i];
  return found;
}

/* Takes ownership of the pins that keep a new job's input files in the store. The pins outlast the
 * session and, while the job needs them, a restart. %NULL releases the files. */
void
inf_result_writer_set_inputs (InfResultWriter *self, InfRun *run, InfStorePins *pins)
{
  inf_job_pins_set_inputs (self->pins, run, pins);
}

/* Deletes the recorded output files from the store. */
void
inf_result_writer_release_outputs (InfResultWriter *self, InfRun *run)
{
  inf_job_pins_release_parts (self->pins, run);
}

/* Frees the files of earlier attempts that later ones have replaced. */
void
inf_result_writer_prune_outputs (InfResultWriter *self, InfRun *run)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GPtrArray) parts
      = inf_job_parts_prune (self->job_store, run, &error)
            ? inf_job_store_list_parts (self->job_store, run->id_text, &error)
            : NULL;

  if (!parts)
    {
      g_message ("cannot free the old checkpoints of job %s: %s", run->job->name, error->message);
      return;
    }
  inf_job_pins_replace_parts (self->pins, run, parts);
}

/* Returns: whether the outputs of @host were added since the job last chose hosts */
gboolean
inf_result_writer_has_outputs (InfResultWriter *self, InfRun *run, const InfJobHost *host)
{
  if (!inf_job_pins_has_outputs (self->pins, run))
    return FALSE;
  g_autoptr (GPtrArray) parts = list_parts (self, run, run->number, NULL);
  const InfJobPart *part = parts ? part_of (parts, &host->peer_id) : NULL;
  return part && part->kind != INF_JOB_PART_COPY;
}

static gboolean
put_part (InfResultWriter *self, InfRun *run, const InfJobHost *host, InfJobPartKind kind,
          InfFileList *outputs, GBytes *statement, GError **error)
{
  g_autoptr (GBytes) encoded = inf_file_list_encode (outputs);
  const InfJobPart part = { .job_id = (char *)run->id_text,
                            .host = host->peer_id,
                            .run_number = run->number,
                            .outputs = encoded,
                            .statement = statement,
                            .kind = kind };

  if (!inf_job_store_put_part (self->job_store, &part, error))
    return FALSE;
  inf_job_pins_add_part (self->pins, &part, outputs);
  g_autoptr (GError) problem = NULL;
  if (inf_job_spec_resumes (run->job->spec) && outputs->files->len > 0
      && !inf_job_parts_review (self->job_store, run, &problem))
    g_message ("cannot compare the checkpoints of job %s: %s", run->job->name, problem->message);
  return TRUE;
}

static InfJobPartKind
classify_outputs (const InfJobSpec *spec, const InfFileList *outputs, GBytes *statement)
{
  gboolean has_checkpoint = FALSE;

  /* An older copy of some files would not match a workflow's record of its finished steps. */
  if (spec->is_workflow)
    return INF_JOB_PART_COMPLETE;
  for (guint i = 0; i < outputs->files->len; i++)
    has_checkpoint
        |= inf_job_spec_is_checkpoint_file (spec, ((InfTreeEntry *)outputs->files->pdata[i])->path);
  for (guint i = 0; i < outputs->removed->len; i++)
    has_checkpoint |= inf_job_spec_is_checkpoint_file (spec, outputs->removed->pdata[i]);
  if (!has_checkpoint)
    return INF_JOB_PART_PLAIN;
  g_autoptr (InfLeaseOutputs) stated = inf_signed_decode (&inf_lease_outputs_type, statement, NULL);
  return stated && !stated->is_interrupted ? INF_JOB_PART_COMPLETE : INF_JOB_PART_INTERRUPTED;
}

/* Records a host's output files, which are verified objects in the store, and its signed list of
 * them. They survive a crash, so the host can delete its copy. Hosts are added in any order. */
gboolean
inf_result_writer_add_outputs (InfResultWriter *self, InfRun *run, const InfJobHost *host,
                               InfFileList *outputs, GBytes *statement, GError **error)
{
  return put_part (self, run, host, classify_outputs (run->job->spec, outputs, statement), outputs,
                   statement, error);
}

/* Likewise records a copy of the checkpoint files, in place of the run's last. */
gboolean
inf_result_writer_set_checkpoint (InfResultWriter *self, InfRun *run, InfFileList *files,
                                  GBytes *statement, GError **error)
{
  return put_part (self, run, run->hosts->pdata[0], INF_JOB_PART_COPY, files, statement, error);
}

/* Likewise records a checkpoint of a batch. @part has an #InfCheckpointRunNumber. */
gboolean
inf_result_writer_keep_tasks (InfResultWriter *self, const InfJobPart *part, GError **error)
{
  g_autoptr (InfFileList) outputs = inf_file_list_decode (part->outputs, error);

  if (!outputs || !inf_job_store_put_part (self->job_store, part, error))
    return FALSE;
  inf_job_pins_add_part (self->pins, part, outputs);
  return TRUE;
}

/* Returns: (transfer full) (nullable): the part of the first host in @run_number */
InfJobPart *
inf_result_writer_find_part (InfResultWriter *self, InfRun *batch, guint run_number)
{
  g_autoptr (GPtrArray) parts = list_parts (self, batch, run_number, NULL);

  for (guint i = 0; parts && i < parts->len; i++)
    if (inf_run_get_host (batch, &((InfJobPart *)parts->pdata[i])->host) == batch->hosts->pdata[0])
      return g_ptr_array_steal_index (parts, i);
  return NULL;
}

/* The job lacks the user's PATH if it brings no software, so that of infinityd counts too. */
static char **
list_search_path (const InfJobSpec *spec)
{
  const char *paths[] = { g_environ_getenv (spec->env, "PATH"),
                          g_environ_getenv (spec->software_env, "PATH"), g_getenv ("PATH") };
  g_autoptr (GString) all = g_string_new (NULL);

  for (guint i = 0; i < G_N_ELEMENTS (paths); i++)
    if (paths[i] && g_utf8_validate (paths[i], -1, NULL))
      g_string_append_printf (all, "%s%s", all->len > 0 ? ":" : "", paths[i]);
  return g_strsplit (all->str, ":", -1);
}

static InfResultManifest *
describe_job (InfJob *job)
{
  const InfJobSpec *spec = job->spec;
  const InfJobFindings *findings = job->findings;
  InfJobState state = inf_job_get_end_state (job);
  InfResultManifest *manifest = inf_result_manifest_new (
      job->id_text, job->name, inf_job_state_to_text (state), spec->program);

  manifest->reason = state == INF_JOB_DONE ? NULL : g_strdup (job->reason);
  manifest->summary = g_strdup (job->run.summary);
  if (inf_object_is_known (&findings->program))
    manifest->program_sha256 = inf_sha256_to_hex (findings->program.id.bytes);
  inf_set_strv (&manifest->args, g_strdupv (spec->args));
  manifest->start_folder
      = spec->project_dir ? g_strdup (inf_job_spec_get_start_folder (spec)) : NULL;
  manifest->git_head = g_strdup (findings->git_head);
  inf_set_strv (&manifest->output_patterns, g_strdupv (spec->outputs));
  inf_set_strv (&manifest->checkpoint_patterns, g_strdupv (spec->checkpoint_files));
  inf_set_strv (&manifest->log_patterns, inf_job_spec_list_log_patterns (spec));
  inf_set_strv (&manifest->search_path, list_search_path (spec));
  manifest->attempt = job->attempt;
  manifest->n_merged_outputs = job->n_merged_outputs;
  manifest->is_array = inf_job_is_array (job);
  manifest->is_workflow = spec->is_workflow;
  manifest->has_script_outputs = spec->has_script_outputs;
  manifest->n_earlier_results = manifest->is_array ? 0 : job->n_earlier_results;
  manifest->nodes = job->run.hosts->len;
  manifest->slots = spec->slots;
  manifest->submitted_unix_us = job->submitted_unix_us;
  manifest->started_unix_us = job->state_times[INF_JOB_RUNNING].began_unix_us;
  manifest->ended_unix_us = job->ended_unix_us;
  manifest->spent_ucredits = inf_job_get_spent_ucredits (job);
  return manifest;
}

/* Everything that the worker thread needs to write one result. */
typedef struct
{
  InfResults *results;
  InfStore *store;
  InfResultManifest *manifest;
  GBytes *inputs;          /* encoded list of the input files; NULL if it was lost */
  GPtrArray *parts;        /* of InfJobPart: each host's output, last attempt */
  GPtrArray *earlier;      /* of InfJobPart: output of earlier attempts, added last */
  GHashTable *run_numbers; /* path → last run that wrote or removed the file */
  char *log;               /* the path of the log; NULL if the program never ran */
  char *to;                /* the folder to copy the outputs to, or NULL */
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  InfJobSnapshot *snapshot; /* decoded from @inputs, or NULL */
  InfArrayResult *array;    /* NULL unless the job is an array */
  guint batch;              /* the number of the batch to merge, or 0 */
  guint n_tasks;            /* as in #InfMergeRecord */
  InfJobPart *merged;       /* the batch's last merged checkpoint, or NULL */
  InfFileList *base;        /* decoded from @merged */
  GHashTable *removed;      /* the set of paths that the job removed */
  InfExportReport *report;  /* of the copy to @to */
  GError *export_error;
  gboolean is_at_limit; /* a limit has stopped the program */
  gboolean has_lost_data;
  gboolean has_conflict; /* between the tasks of an array */
  GString *notice;
  char **missed_paths; /* as in #InfRun */
} Writing;

static void
writing_free (gpointer data)
{
  Writing *writing = data;

  inf_record_unref (writing->manifest);
  g_clear_pointer (&writing->inputs, g_bytes_unref);
  g_clear_pointer (&writing->snapshot, inf_record_unref);
  g_clear_pointer (&writing->array, inf_array_result_free);
  g_clear_pointer (&writing->merged, inf_job_part_free);
  inf_file_list_unref (writing->base);
  g_strfreev (writing->missed_paths);
  g_hash_table_unref (writing->removed);
  g_ptr_array_unref (writing->parts);
  g_ptr_array_unref (writing->earlier);
  g_hash_table_unref (writing->run_numbers);
  inf_store_unref (writing->store);
  inf_results_unref (writing->results);
  g_free (writing->log);
  g_free (writing->to);
  inf_export_report_free (writing->report);
  g_clear_error (&writing->export_error);
  inf_job_spec_unref (writing->spec);
  inf_job_findings_unref (writing->findings);
  g_string_free (writing->notice, TRUE);
  g_free (writing);
}

static const InfTreeEntry *
find_input (const Writing *writing, const char *path)
{
  return writing->snapshot ? inf_tree_lookup (writing->snapshot->files->files, path) : NULL;
}

static const InfTreeEntry *
find_merged (const Writing *writing, const char *path)
{
  return writing->base ? inf_tree_lookup (writing->base->files, path) : NULL;
}

static gboolean
add_output (Writing *writing, const InfResultManifestHost *host, const InfTreeEntry *file,
            GError **error)
{
  guint64 size;
  inf_autofd int fd = -1;

  if (file->kind == INF_ENTRY_FILE
      && (fd = inf_store_open_object (writing->store, &file->object.id, &size, error)) < 0)
    {
      g_prefix_error (error, "%s: ", file->path);
      return FALSE;
    }
  gboolean is_verified = fd >= 0 && inf_store_is_verified (writing->store, &file->object.id, fd);
  if (writing->array)
    return inf_array_result_add (writing->array, host, file, find_input (writing, file->path),
                                 find_merged (writing, file->path), fd, is_verified, error);
  return inf_results_add (writing->results, writing->manifest->job_name, writing->manifest, host,
                          file, fd, is_verified, error);
}

/* Returns whether the result can do without @file, which could not be added. */
static gboolean
may_leave_out (const Writing *writing, const InfTreeEntry *file, const GError *error)
{
  /* A valid target can be too long once the link is disabled. */
  if (file->kind == INF_ENTRY_LINK && error->code == INF_ERROR_INVALID)
    return TRUE;
  /* A merge is repeated until it succeeds, so one bad file must not fail it. */
  return writing->array
         && (error->code == INF_ERROR_INVALID || error->code == INF_ERROR_CORRUPT
             || error->code == INF_ERROR_NOT_FOUND);
}

/* Adds the output files of one host to the result, and appends their #InfFileList to @lists. */
static gboolean
add_outputs (Writing *writing, const InfResultManifestHost *host, const InfJobPart *part,
             GPtrArray *lists, GError **error)
{
  InfResultManifest *manifest = writing->manifest;
  g_autoptr (InfFileList) downloaded = inf_job_part_decode (part, writing->spec, error);

  if (!downloaded)
    return FALSE;
  InfFileList *outputs = inf_output_filter_apply (writing->spec, writing->findings, downloaded,
                                                  writing->manifest->has_match);
  g_ptr_array_add (lists, outputs);
  for (guint i = 0; i < outputs->missing->len; i++)
    {
      const InfMissingFile *file = outputs->missing->pdata[i];
      gboolean is_harmless = file->reason == INF_MISSING_TEMPORARY
                             || file->reason == INF_MISSING_SPECIAL
                             || file->reason == INF_MISSING_LINK;

      if (manifest->is_workflow && is_harmless
          && (file->reason == INF_MISSING_TEMPORARY || inf_workflow_file_classify (file->path)))
        continue;
      inf_result_manifest_add_missing (manifest, file->path, &host->peer_id,
                                       inf_missing_reason_to_text (file->reason));
      manifest->n_temporary += writing->spec->is_script && file->reason == INF_MISSING_TEMPORARY;
      manifest->n_harmless += is_harmless;
    }
  manifest->n_missing += MIN (outputs->n_missing - outputs->missing->len, G_MAXUINT32);
  inf_file_list_note_removals (outputs, part->run_number, writing->run_numbers);
  g_autoptr (GPtrArray) files = inf_result_path_order_links_last (outputs);
  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];
      g_autoptr (GError) local = NULL;

      if (inf_workflow_file_is_queue (file->path))
        continue;
      if (GPOINTER_TO_UINT (g_hash_table_lookup (writing->run_numbers, file->path))
          > part->run_number)
        {
          InfTreeEntry *later = inf_tree_lookup (manifest->outputs, file->path);

          if (later && inf_job_spec_carries_over (writing->spec, file->path))
            later->write_mode = inf_output_rule_chain (file->write_mode, later->write_mode);
          continue;
        }
      g_hash_table_insert (writing->run_numbers, g_strdup (file->path),
                           GUINT_TO_POINTER (part->run_number));
      if (manifest->outputs->len >= INF_RESULT_MANIFEST_MAX_OUTPUTS)
        inf_result_manifest_add_missing (manifest, file->path, &host->peer_id,
                                         inf_missing_reason_to_text (INF_MISSING_MANY));
      else if (!add_output (writing, host, file, &local))
        {
          if (!may_leave_out (writing, file, local))
            {
              g_propagate_error (error, g_steal_pointer (&local));
              return FALSE;
            }
          InfMissingReason reason = INF_MISSING_UNREADABLE;
          if (local->code == INF_ERROR_INVALID)
            reason = file->kind == INF_ENTRY_LINK ? INF_MISSING_LINK : INF_MISSING_NAME;
          inf_result_manifest_add_missing (manifest, file->path, &host->peer_id,
                                           inf_missing_reason_to_text (reason));
        }
    }
  return TRUE;
}

/* Returns whether the result already exists, because the node was killed right after writing it.
 * The result of an earlier attempt is renamed instead. */
static gboolean
is_written (Writing *writing)
{
  g_autoptr (InfResultManifest) found
      = inf_results_load (writing->results, writing->manifest->job_name, NULL);

  if (!found || !g_str_equal (found->job_id, writing->manifest->job_id))
    return FALSE;
  if (found->attempt != writing->manifest->attempt)
    {
      inf_results_supersede (writing->results, found);
      return FALSE;
    }
  inf_record_unref (writing->manifest);
  writing->manifest = g_steal_pointer (&found);
  return TRUE;
}

/* A lost input list is ignored, so that the outputs are still saved. */
static void
read_snapshot (Writing *writing)
{
  const InfJobSnapshot *snapshot = writing->snapshot
      = writing->inputs ? inf_job_snapshot_decode (writing->inputs, NULL) : NULL;

  if (!snapshot)
    return;
  g_ptr_array_unref (writing->manifest->folders);
  writing->manifest->folders = g_ptr_array_ref (snapshot->folders);
  inf_set_strv (&writing->manifest->hidden_names, g_strdupv (snapshot->hidden_names));
  inf_set_strv (&writing->manifest->shell_scripts, g_strdupv (snapshot->shell_scripts));
  inf_set_strv (&writing->manifest->sent_paths, g_strdupv (snapshot->sent_paths));
  inf_set_strv (&writing->manifest->software_changes, g_strdupv (snapshot->software_changes));
  if (*snapshot->program_path)
    writing->manifest->program_path = g_strdup (snapshot->program_path);
}

/* Lists the inputs that the job changed, removed or copied, and the stamps of its caches. */
static void
add_inputs (Writing *writing)
{
  g_autoptr (GHashTable) changed = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GHashTable) contents = g_hash_table_new (inf_object_hash, inf_object_equal);

  for (guint i = 0; i < writing->manifest->outputs->len; i++)
    {
      const char *path = inf_tree_get (writing->manifest->outputs, i)->path;

      g_hash_table_add (contents, &inf_tree_get (writing->manifest->outputs, i)->object);
      g_hash_table_add (changed, (char *)path);
      g_hash_table_add (changed, (char *)inf_result_path_get_job_path (path));
    }
  for (guint i = 0; writing->snapshot && i < writing->snapshot->files->files->len; i++)
    {
      const InfTreeEntry *file = writing->snapshot->files->files->pdata[i];

      if (file->kind == INF_ENTRY_DIRECTORY
          || !(g_hash_table_contains (changed, file->path)
               || g_hash_table_contains (writing->removed, file->path)
               || inf_tools_match (INF_TOOL_CACHE_STAMPS, basename (file->path))
               || (file->object.size_bytes > 0 && g_hash_table_remove (contents, &file->object))))
        continue;
      if (writing->array)
        inf_array_result_add_input (writing->array, file);
      else
        inf_result_manifest_add_input (writing->manifest, file);
    }
}

static gboolean
has_match (const Writing *writing)
{
  for (guint i = 0; writing->spec->outputs[0] && i < writing->parts->len; i++)
    {
      const InfJobPart *part = writing->parts->pdata[i];
      g_autoptr (InfFileList) outputs = inf_file_list_decode (part->outputs, NULL);

      if (outputs && part == part_of (writing->parts, &part->host)
          && inf_output_filter_has_match (writing->spec, outputs))
        return TRUE;
    }
  for (guint i = 0;
       writing->spec->outputs[0] && writing->spec->requeue && i < writing->earlier->len; i++)
    {
      g_autoptr (InfFileList) outputs
          = inf_job_part_decode (writing->earlier->pdata[i], writing->spec, NULL);

      if (outputs && inf_output_filter_has_match (writing->spec, outputs))
        return TRUE;
    }
  return FALSE;
}

/* Returns: (nullable): the outputs of the host at @index in the manifest */
static const InfJobPart *
get_part (const Writing *writing, guint index)
{
  const GPtrArray *hosts = writing->manifest->hosts;
  guint n_last = hosts->len - writing->earlier->len;

  return index < n_last
             ? part_of (writing->parts, &((InfResultManifestHost *)hosts->pdata[index])->peer_id)
             : writing->earlier->pdata[index - n_last];
}

/* The store has equal files, such as hard links, only once. The result has a copy for each name. */
static guint64
count_space (const Writing *writing)
{
  g_autoptr (GHashTable) seen = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  guint64 total_bytes = 0, size_bytes;

  for (guint i = 0; i < writing->manifest->hosts->len; i++)
    {
      const InfJobPart *part = get_part (writing, i);
      g_autoptr (InfFileList) all = part ? inf_job_part_decode (part, writing->spec, NULL) : NULL;
      g_autoptr (InfFileList) wanted
          = all ? inf_output_filter_apply (writing->spec, writing->findings, all,
                                           writing->manifest->has_match)
                : NULL;

      for (guint k = 0; wanted && k < wanted->files->len; k++)
        {
          const InfTreeEntry *file = wanted->files->pdata[k];
          g_autofree char *hash = inf_sha256_to_hex (file->object.id.bytes);

          if (file->kind != INF_ENTRY_FILE
              || !g_hash_table_add (seen, g_strconcat (hash, file->path, NULL)))
            continue;
          inf_autofd int fd
              = inf_store_open_object (writing->store, &file->object.id, &size_bytes, NULL);
          total_bytes += inf_result_file_count_space (fd);
        }
    }
  return total_bytes;
}

static gboolean
fill_result (Writing *writing, GError **error)
{
  InfResultManifest *manifest = writing->manifest;
  g_autoptr (GPtrArray) lists
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_file_list_unref);

  for (guint i = 0; i < manifest->hosts->len; i++)
    {
      const InfResultManifestHost *host = manifest->hosts->pdata[i];
      const InfJobPart *part = get_part (writing, i);
      if (part && !add_outputs (writing, host, part, lists, error))
        return FALSE;
    }
  /* Restore the folders' modification times. Go in reverse, so that the times from the first
   * host of the last attempt win. */
  for (guint i = lists->len; i-- > 0;)
    inf_results_set_parent_times (writing->results, manifest->job_name, lists->pdata[i]);
  return TRUE;
}

static gboolean
finish_result (Writing *writing, GError **error)
{
  InfResultManifest *manifest = writing->manifest;
  g_autoptr (GList) paths
      = g_list_sort (g_hash_table_get_keys (writing->removed), (GCompareFunc)g_strcmp0);
  g_autoptr (GStrvBuilder) removed = g_strv_builder_new ();

  add_inputs (writing);
  for (GList *link = paths; link; link = link->next)
    g_strv_builder_add (removed, link->data);
  inf_set_strv (&manifest->removed, g_strv_builder_end (removed));
  if (writing->log
      && !inf_results_add_log (writing->results, manifest->job_name, writing->log, error))
    return FALSE;
  return inf_results_finish (writing->results, manifest->job_name, manifest, error);
}

static gboolean
write_result (Writing *writing, GError **error)
{
  if (is_written (writing))
    return TRUE;
  const char *name = writing->manifest->job_name;
  g_autofree char *path = inf_results_prepare (writing->results, name, error);
  if (!path)
    return FALSE;
  if (inf_result_file_check_space (path, count_space (writing), error)
      && fill_result (writing, error) && finish_result (writing, error))
    return TRUE;
  /* Remove the partial result, which is useless and takes up disk space. */
  inf_results_remove (writing->results, name, NULL);
  return FALSE;
}

/* Adds the inputs that the job removed in @parts to its set. A retry gets the original
 * inputs again, so only the checkpoint files stay removed after an earlier attempt. */
static void
list_removed (const Writing *writing, const GPtrArray *parts)
{
  for (guint i = 0; i < parts->len; i++)
    {
      g_autoptr (InfFileList) list = inf_job_part_decode (parts->pdata[i], writing->spec, NULL);

      for (guint k = 0; list && k < list->removed->len; k++)
        if ((find_input (writing, list->removed->pdata[k])
             || find_merged (writing, list->removed->pdata[k]))
            && (parts == writing->parts
                || inf_job_spec_carries_over (writing->spec, list->removed->pdata[k])))
          g_hash_table_add (writing->removed, g_strdup (list->removed->pdata[k]));
    }
}

static void
copy_outputs (Writing *writing)
{
  if (!writing->array)
    writing->report = inf_results_export_new (writing->results, writing->manifest, writing->to,
                                              writing->spec->replaces, &writing->export_error);
  if (writing->report)
    inf_results_apply_deletions (writing->results, writing->manifest, writing->report);
}

static gboolean
has_changes (const Writing *writing)
{
  for (guint i = 0; i < writing->parts->len; i++)
    {
      g_autoptr (InfFileList) list
          = inf_job_part_decode (writing->parts->pdata[i], writing->spec, NULL);

      if (!list || list->files->len > 0 || list->removed->len > 0 || list->n_missing > 0)
        return TRUE;
    }
  return FALSE;
}

/* Returns: whether the removal of @path does not count */
static gboolean
apply_removal (gpointer path, gpointer value, gpointer user_data)
{
  Writing *writing = user_data;
  const InfTreeEntry *input = find_merged (writing, path) ?: find_input (writing, path);

  /* The array's own snapshot may lose the file, but later jobs need to know its version. */
  if (input->kind != INF_ENTRY_DIRECTORY && find_input (writing, path))
    inf_array_result_add_input (writing->array, input);
  return !inf_array_result_remove (writing->array, input);
}

static gboolean
merge_outputs (Writing *writing, GError **error)
{
  InfArrayResult *array = writing->array;
  InfJobPart *part
      = writing->merged ? (InfJobPart *)part_of (writing->parts, &writing->merged->host) : NULL;

  read_snapshot (writing);
  if (part)
    {
      writing->base = inf_file_list_decode (writing->merged->outputs, error);
      if (!writing->base
          || !inf_job_part_subtract (part, writing->base,
                                     writing->snapshot ? writing->snapshot->files->files : NULL,
                                     error))
        return FALSE;
    }
  /* An interrupted export must end before its files change again. */
  if (!inf_array_result_open (array, writing->manifest, writing->spec, error)
      || !inf_array_result_export (array, &writing->report, error))
    return FALSE;
  if (!inf_array_result_begin (array, writing->batch, writing->n_tasks))
    return TRUE;
  writing->manifest->has_match |= has_match (writing);
  list_removed (writing, writing->parts);
  g_hash_table_foreach_remove (writing->removed, apply_removal, writing);
  g_autofree char *path = inf_results_get_path (writing->results, writing->manifest->job_name);
  return inf_result_file_check_space (path, count_space (writing), error)
         && fill_result (writing, error)
         && inf_array_result_commit (array, writing->batch, writing->removed, error)
         && inf_array_result_export (array, &writing->report, error);
}

static void
merge_in_thread (gpointer data, GError **error)
{
  Writing *writing = data;

  if (writing->merged || has_changes (writing))
    merge_outputs (writing, error);

  inf_array_result_close (writing->array);
}

static gboolean
complete_array (Writing *writing, GError **error)
{
  gboolean ok = inf_array_result_open (writing->array, writing->manifest, writing->spec, error);

  if (ok)
    ok = inf_array_result_complete (writing->array, &writing->report, writing->removed, error);
  if (ok)
    ok = finish_result (writing, error);
  inf_array_result_close (writing->array);
  return ok;
}

/* Programs look for a file before they create it, and after they have deleted it. */
static gboolean
is_jobs_own (const Writing *writing, const char *path)
{
  g_autofree char *job_path
      = inf_job_path_from_absolute (inf_job_spec_get_project_dir (writing->spec), path);

  return find_input (writing, job_path)
         || inf_result_manifest_find_output (writing->manifest, job_path)
         || inf_result_manifest_has_below (writing->manifest, job_path);
}

static gboolean
has_path_below (char **paths, const char *folder)
{
  for (; *paths; paths++)
    if (!g_str_equal (*paths, folder) && inf_path_is_within (*paths, folder))
      return TRUE;
  return FALSE;
}

/* Reduces the missed paths to those that the outcome names. */
static void
choose_missed_paths (Writing *writing)
{
  g_autoptr (GStrvBuilder) chosen = g_strv_builder_new ();
  guint n_chosen = 0;

  for (char **path = writing->missed_paths; *path && n_chosen < MAX_NAMED_MISSED_PATHS; path++)
    {
      if (is_jobs_own (writing, *path) || has_path_below (writing->missed_paths, *path))
        continue;
      g_strv_builder_add (chosen, *path);
      n_chosen++;
    }
  inf_set_strv (&writing->missed_paths, g_strv_builder_end (chosen));
}

static void
write_in_thread (gpointer data, GError **error)
{
  Writing *writing = data;

  writing->manifest->has_match = has_match (writing);
  read_snapshot (writing);
  list_removed (writing, writing->parts);
  list_removed (writing, writing->earlier);
  if (writing->array ? complete_array (writing, error) : write_result (writing, error))
    {
      writing->has_lost_data = writing->manifest->n_missing > writing->manifest->n_harmless;
      inf_result_notice_add_missing (writing->notice, writing->manifest, writing->has_lost_data);
      inf_result_notice_add_patterns (writing->notice, writing->manifest);
      choose_missed_paths (writing);
      if (writing->to)
        copy_outputs (writing);
      else
        inf_result_notice_add_unexported (writing->notice, writing->manifest);
      g_autofree char *folder
          = inf_results_get_path (writing->results, writing->manifest->job_name);
      if (writing->is_at_limit)
        inf_result_notice_add_limit (writing->notice, writing->manifest);
      writing->has_conflict
          = inf_result_notice_add_merged (writing->notice, writing->manifest, folder);
    }
  else
    g_prefix_error (error, "cannot save the result of %s: ", writing->manifest->job_name);
}

/* The main thread's state for a result that is being written. */
typedef struct
{
  InfResultWriter *writer;
  InfJob *job;
  GTask *task;
  GError *error;
} Saving;

static void
finish_saving (Saving *saving)
{
  if (saving->error)
    g_task_return_error (saving->task, saving->error);
  else
    g_task_return_boolean (saving->task, TRUE);
  inf_record_unref (saving->job);
  g_object_unref (saving->task);
  inf_result_writer_free (saving->writer);
  g_free (saving);
}

static void
set_delivery (InfJob *job, const Writing *writing)
{
  inf_job_delivery_set_losses (job, writing->report, writing->has_lost_data, writing->has_conflict);
  if (writing->report)
    inf_job_delivery_update (writing->report, job, TRUE);
  else if (writing->export_error)
    inf_job_delivery_fail (job, writing->export_error);
}

static void
on_written (GObject *source, GAsyncResult *result, gpointer user_data)
{
  const Writing *writing = g_task_get_task_data (G_TASK (result));
  Saving *saving = user_data;
  gboolean is_log_truncated = saving->job->run.log.is_truncated;

  if (g_task_propagate_boolean (G_TASK (result), &saving->error))
    {
      if (is_log_truncated)
        inf_result_notice_add (
            writing->notice,
            "Error: some of the program's printed output was lost, because the "
            "log reached 256 MiB or could not be written. Write large output to a file.");
      inf_run_set_notice (&saving->job->run,
                          writing->notice->len > 0 ? writing->notice->str : NULL);
      inf_run_set_missed_paths (&saving->job->run, writing->missed_paths);
      set_delivery (saving->job, writing);
    }
  finish_saving (saving);
}

static void
on_merged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Writing *writing = g_task_get_task_data (G_TASK (result));
  Saving *saving = user_data;

  if (g_task_propagate_boolean (G_TASK (result), &saving->error))
    {
      const InfResultManifest *manifest = writing->manifest;
      guint64 n_outputs = manifest->outputs->len + manifest->n_missing - manifest->n_harmless;

      inf_job_set_merged_outputs (saving->job,
                                  (guint)CLAMP (n_outputs, manifest->n_merged_outputs, G_MAXINT));
      g_task_set_task_data (saving->task, g_ptr_array_ref (writing->parts),
                            (GDestroyNotify)g_ptr_array_unref);
      g_hash_table_insert (saving->writer->arrays, g_strdup (saving->job->id_text),
                           g_steal_pointer (&writing->array));
      if (writing->report)
        inf_job_delivery_update_array (writing->report, saving->job);
    }
  finish_saving (saving);
}

static void
describe_hosts (InfRun *run, Writing *writing)
{
  GPtrArray *hosts = run->hosts;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      const InfJobPart *part = part_of (writing->parts, &host->peer_id);
      /* The name is that of the folder for conflicting files. */
      g_autofree char *numbered = g_strdup_printf ("%s-%u", host->name, writing->batch);
      if (!inf_job_name_is_safe (numbered))
        inf_set_string (&numbered, g_strdup_printf ("host-%u", writing->batch));
      InfResultManifestHost *entry = inf_result_manifest_add_host (
          writing->manifest, &host->peer_id, writing->batch ? numbered : host->name);
      entry->slots = host->slots;
      entry->spent_ucredits = writing->array && !writing->batch
                                  ? inf_job_get_spent_on_ucredits (run->job, &host->peer_id)
                                  : host->spent_ucredits;
      entry->statement = part ? g_bytes_ref (part->statement) : NULL;
    }
}

static void
describe_earlier_host (InfJob *job, GPtrArray *parts, guint index, InfResultManifest *manifest)
{
  const InfJobPart *part = parts->pdata[index],
                   *before = index > 0 ? parts->pdata[index - 1] : NULL;
  /* A first host has two parts if its copy of the checkpoint is used. */
  gboolean is_repeated = before && before->run_number == part->run_number
                         && inf_peer_id_equal (&before->host, &part->host);
  const InfJobHost *host = inf_job_part_find_host (part, job->past_hosts);
  g_autofree char *id = inf_peer_id_to_short (&part->host);
  InfResultManifestHost *entry
      = inf_result_manifest_add_host (manifest, &part->host, host ? host->name : id);

  entry->slots = host ? host->slots : 0;
  entry->spent_ucredits = host && !is_repeated ? host->spent_ucredits : 0;
  entry->statement = index < MAX_EARLIER_STATEMENTS ? g_bytes_ref (part->statement) : NULL;
}

/* Reports the hosts whose output files were not downloaded, as after a cancellation. If a host is
 * at fault, the job's reason already says so. */
static void
report_abandoned_outputs (InfJob *job, Writing *writing)
{
  if (writing->array || !job->cause || *job->cause->host)
    return;
  for (guint i = 0; i < job->run.hosts->len && (i == 0 || job->spec->separate_folders); i++)
    {
      const InfJobHost *host = job->run.hosts->pdata[i];
      const InfJobPart *part = part_of (writing->parts, &host->peer_id);

      if (host->run_us > 0 && (!part || part->kind == INF_JOB_PART_COPY))
        inf_result_notice_add (writing->notice,
                               "Warning: the output files on %s were not downloaded and are lost, "
                               "even if the program had finished.",
                               host->name);
    }
}

static InfArrayResult *
take_array (InfResultWriter *self, InfJob *job)
{
  g_autofree gpointer key = NULL;
  gpointer array;

  return g_hash_table_steal_extended (self->arrays, job->id_text, &key, &array)
             ? array
             : inf_array_result_new (self->results);
}

/* Writes the result in a thread, because copying and hashing can take a long time.
 * @source: the run that has the outputs */
static void
start_writing (InfResultWriter *self, InfJob *job, InfRun *source, guint n_tasks, GTask *task)
{
  gboolean is_array = inf_job_is_array (job);
  GError *error = NULL;
  guint run_number = n_tasks == INF_MERGE_FINAL_OUTPUTS ? source->number : INF_RUN_NUMBER_ACCEPTED;
  g_autoptr (GPtrArray) parts = list_parts (self, source, run_number, &error);
  GPtrArray *earlier = !parts ? NULL
                       : is_array
                           ? g_ptr_array_new ()
                           : inf_job_store_list_earlier_parts (self->job_store, &job->run, &error);

  if (!earlier)
    {
      g_task_return_error (task, error);
      g_object_unref (task);
      return;
    }
  Writing *writing = g_new0 (Writing, 1);
  writing->results = inf_results_ref (self->results);
  writing->store = inf_store_ref (self->store);
  writing->manifest = describe_job (job);
  writing->inputs = inf_job_store_get_inputs (self->job_store, source->id_text, NULL);
  writing->array = is_array ? take_array (self, job) : NULL;
  writing->batch = source->batch.number;
  writing->n_tasks = n_tasks;
  writing->merged
      = writing->batch ? inf_result_writer_find_part (self, source, INF_RUN_NUMBER_MERGED) : NULL;
  writing->removed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  writing->parts = g_ptr_array_ref (parts);
  writing->earlier = earlier;
  writing->run_numbers = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  writing->log = g_strdup (job->run.log.path);
  writing->to = is_array || parts->len + earlier->len > 0 ? g_strdup (job->spec->to) : NULL;
  writing->spec = inf_job_spec_ref (job->spec);
  writing->findings = inf_job_findings_ref (job->findings);
  writing->notice = g_string_new (job->run.notice);
  writing->missed_paths = g_strdupv (job->run.missed_paths);
  writing->is_at_limit
      = !is_array && inf_job_get_end_state (job) == INF_JOB_FAILED
        && (job->run.is_over_limit || inf_cause_is (job->cause, INF_CAUSE_TIME_LIMIT));
  report_abandoned_outputs (job, writing);
  if (earlier->len > 0 && !job->spec->requeue)
    inf_result_notice_add (writing->notice,
                           "Warning: the job took %u attempts. Only checkpoint files were carried "
                           "over, so other files may lack the output of earlier attempts.",
                           job->attempt);
  else if (earlier->len > 0 && job->spec->checkpoint_files[0])
    inf_result_notice_add (writing->notice,
                           "Warning: the job took %u attempts. Only checkpoint files survive a "
                           "lost host, so other files may lack the output of earlier attempts.",
                           job->attempt);
  describe_hosts (source, writing);
  for (guint i = 0; i < earlier->len; i++)
    describe_earlier_host (job, earlier, i, writing->manifest);

  Saving *saving = g_new0 (Saving, 1);
  saving->writer = g_rc_box_acquire (self);
  saving->job = inf_record_ref (job);
  saving->task = task;
  inf_blocking_run (source == &job->run ? write_in_thread : merge_in_thread, writing, writing_free,
                    source == &job->run ? on_written : on_merged, saving);
}

/* Builds the result from the recorded outputs. @task (transfer full) returns %TRUE when the result
 * is on disk, or an error. */
void
inf_result_writer_save (InfResultWriter *self, InfJob *job, GTask *task)
{
  start_writing (self, job, &job->run, 0, task);
}

/* Adds the recorded outputs of @batch to its array's result and destination. @task is as for
 * inf_result_writer_save(). An array has one merge at a time, and repeats it after a crash or an
 * error.
 * @n_tasks: those of the accepted checkpoint, to merge that; or %INF_MERGE_FINAL_OUTPUTS
 * @writers: (element-type InfFileWriters): from the batch's report
 * @task: on success, its data is a #GPtrArray with an #InfJobPart for each host's changes */
void
inf_result_writer_merge (InfResultWriter *self, InfJob *array, InfRun *batch, guint n_tasks,
                         const GPtrArray *writers, GTask *task)
{
  InfArrayResult *result = take_array (self, array);

  inf_array_result_set_writers (result, writers);
  g_hash_table_insert (self->arrays, g_strdup (array->id_text), result);
  start_writing (self, array, batch, n_tasks, task);
}

gboolean
inf_result_writer_has_result (InfResultWriter *self, const char *name)
{
  g_autofree char *path = inf_results_get_path (self->results, name);

  return g_file_test (path, G_FILE_TEST_EXISTS);
}

/* Returns: (transfer full) (element-type InfObjectId): the files that finished jobs keep in the
 *   store, possibly with repetitions */
GArray *
inf_result_writer_list_retained (InfResultWriter *writer)
{
  return inf_job_pins_list_retained (writer->pins);
}
