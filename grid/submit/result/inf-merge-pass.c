#include "grid/submit/result/inf-merge-pass.h"

#include "grid/submit/inputs/inf-offer-rules.h"
#include "grid/submit/job/inf-job-status.h"
#include "grid/submit/result/inf-job-delivery.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-export-notices.h"
#include "results/inf-export-rules.h"
#include "results/inf-output-folders.h"
#include "results/inf-result-path.h"

#include <string.h>

#define MAX_APPENDED_OUTPUTS 100
#define MAX_FAILED_OUTPUTS 100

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

static void
describe_hosts (const InfJob *job, InfResultManifest *manifest)
{
  g_autoptr (GPtrArray) hosts = inf_job_list_paid_hosts (job);

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfResultManifestHost *entry
          = inf_result_manifest_add_host (manifest, &host->peer_id, host->name);

      entry->slots = host->slots;
      entry->spent_ucredits = inf_job_get_spent_on_ucredits (job, &host->peer_id);
    }
}

/* Returns: (transfer full): the manifest of @job, without its files */
InfResultManifest *
inf_merge_pass_describe_job (const InfJob *job)
{
  const InfJobSpec *spec = job->spec;
  const InfJobFindings *findings = job->findings;
  g_autoptr (GPtrArray) hosts = inf_job_list_hosts (job);
  InfJobState state = inf_job_get_end_state (job);
  InfResultManifest *manifest = inf_result_manifest_new (
      job->id_text, job->name, inf_job_state_to_text (state), spec->program);

  manifest->reason = state == INF_JOB_DONE ? NULL : inf_job_explain_cause (job->cause);
  manifest->summary = g_strdup (job->ending.program.summary);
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
  manifest->is_workflow = spec->is_workflow;
  manifest->has_script_outputs = spec->has_script_outputs;
  manifest->has_job_file_destination = spec->to && !inf_job_spec_is_own_path (spec, spec->to);
  manifest->has_umask = spec->has_umask;
  manifest->umask = spec->umask;
  manifest->nodes = hosts->len;
  manifest->slots = spec->slots;
  manifest->submitted_unix_us = job->submitted_unix_us;
  manifest->started_unix_us = job->state_times[INF_JOB_RUNNING].began_unix_us;
  manifest->ended_unix_us = job->ended_unix_us;
  manifest->spent_ucredits = inf_job_get_spent_ucredits (job);
  describe_hosts (job, manifest);
  return manifest;
}

static int
open_content (const InfObject *object, gboolean *ret_is_verified, gpointer store, GError **error)
{
  guint64 size_bytes;
  int fd = inf_store_open_object (store, &object->id, &size_bytes, error);

  if (fd >= 0 && ret_is_verified)
    *ret_is_verified = inf_store_is_verified (store, &object->id, fd);
  return fd;
}

/* Reports the hosts whose output files were not downloaded, as after a cancellation. If a host is
 * at fault, the job's reason already says so. */
static void
add_abandoned_outputs (GPtrArray *notices, const InfJob *job)
{
  g_autoptr (GPtrArray) hosts = inf_job_list_hosts (job);
  g_autoptr (GPtrArray) abandoned = g_ptr_array_new ();

  if (job->ending.run_number == 0 || !job->cause || *job->cause->host)
    return;
  for (guint i = 0; i < hosts->len && (i == 0 || job->spec->separate_folders); i++)
    {
      const InfJobHost *host = hosts->pdata[i];

      if (host->run_us > 0 && !host->has_sent_outputs)
        g_ptr_array_add (abandoned, host->name);
    }
  inf_notices_add_with_paths (notices, &(InfCause){ INF_CAUSE_ABANDONED_HOSTS },
                              (const char *const *)abandoned->pdata, abandoned->len);
}

/* Returns: (transfer full): the spec that decides where the outputs of @job go */
static const InfJobSpec *
dup_spec (const InfJob *job)
{
  if (!job->is_salvaged)
    return inf_job_spec_ref (job->spec);
  InfJobSpec *spec = inf_job_spec_copy (job->spec);
  g_clear_pointer (&spec->to, g_free);
  return spec;
}

/**
 * inf_merge_pass_new:
 * @snapshot: (nullable): the job's encoded #InfJobSnapshot
 * @is_final: whether @job has ended, so that the pass completes its result
 *
 * Returns: (transfer full): a pass that lacks its merger
 */
InfMergePass *
inf_merge_pass_new (InfResults *results, InfStore *store, const InfJob *job, GBytes *snapshot,
                    GPtrArray *changes, gboolean is_final)
{
  InfMergePass *self = g_new0 (InfMergePass, 1);

  self->changes = g_ptr_array_ref (changes);
  self->results = inf_results_ref (results);
  self->store = inf_store_ref (store);
  self->job = (InfMergeJob){
    .manifest = inf_merge_pass_describe_job (job),
    .spec = dup_spec (job),
    .findings = inf_job_findings_ref (job->findings),
    .exports_early = inf_job_is_array (job),
    .open_content = open_content,
    .user_data = store,
  };
  self->is_final = is_final;
  self->encoded_snapshot = snapshot ? g_bytes_ref (snapshot) : NULL;
  for (guint i = job->past_hosts->len; i-- > 0;)
    {
      const InfJobHost *host = job->past_hosts->pdata[i];

      if (host->run_number == job->ending.run_number)
        memcpy (self->lease_id, host->lease_id, sizeof self->lease_id);
    }
  self->log_path = g_strdup (job->log.path);
  self->is_at_limit
      = inf_job_get_end_state (job) == INF_JOB_FAILED
        && (job->ending.is_over_limit || inf_cause_is (job->cause, INF_CAUSE_TIME_LIMIT));
  self->notices = inf_record_list_new ();
  self->missed_paths = g_strdupv (job->misses.paths);
  self->offered = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  inf_notices_add_with_paths (self->notices, &(InfCause){ INF_CAUSE_NOT_FOUND },
                              (const char *const *)job->misses.not_found,
                              g_strv_length (job->misses.not_found));
  add_abandoned_outputs (self->notices, job);
  return self;
}

void
inf_merge_pass_free (gpointer pass)
{
  InfMergePass *self = pass;

  g_ptr_array_unref (self->changes);
  g_clear_pointer (&self->merger, inf_result_merger_free);
  inf_results_unref (self->results);
  inf_store_unref (self->store);
  inf_record_unref (self->job.manifest);
  inf_job_spec_unref (self->job.spec);
  inf_job_findings_unref (self->job.findings);
  g_bytes_unref (self->encoded_snapshot);
  inf_record_unref (self->snapshot);
  g_free (self->log_path);
  inf_export_summary_free (self->report);
  g_ptr_array_unref (self->notices);
  g_strfreev (self->unsent_folders);
  g_strfreev (self->missed_paths);
  g_hash_table_unref (self->offered);
  g_free (self->state_dir);
  g_free (self);
}

/* A lost input list is ignored, so that the outputs are still saved. */
static void
read_snapshot (InfMergePass *self)
{
  InfResultManifest *manifest = self->job.manifest;

  if (self->encoded_snapshot)
    self->snapshot = inf_job_snapshot_decode (self->encoded_snapshot, NULL);
  const InfJobSnapshot *snapshot = self->snapshot;
  if (!snapshot)
    return;
  inf_job_snapshot_apply_claim (self->snapshot, self->lease_id);
  g_ptr_array_unref (manifest->folders);
  manifest->folders = g_ptr_array_ref (snapshot->folders);
  inf_set_strv (&manifest->hidden_names, g_strdupv (snapshot->hidden_names));
  inf_set_strv (&manifest->shell_scripts, g_strdupv (snapshot->shell_scripts));
  inf_set_strv (&manifest->sent_paths, g_strdupv (snapshot->sent_paths));
  inf_set_strv (&manifest->software_changes, g_strdupv (snapshot->software_changes));
  if (*snapshot->program_path)
    manifest->program_path = g_strdup (snapshot->program_path);
}

/* Programs look for a file before they create it, and after they have deleted it. */
static gboolean
is_jobs_own (const InfMergePass *self, const char *path)
{
  g_autofree char *job_path
      = inf_job_path_from_absolute (inf_job_spec_get_project_dir (self->job.spec), path);

  return (self->snapshot && inf_tree_lookup (self->snapshot->files->files, job_path))
         || inf_result_manifest_find_output (self->job.manifest, job_path)
         || inf_result_manifest_has_below (self->job.manifest, job_path);
}

static gboolean
has_path_below (char **paths, const char *folder)
{
  for (; *paths; paths++)
    if (!g_str_equal (*paths, folder) && inf_path_is_within (*paths, folder))
      return TRUE;
  return FALSE;
}

/* Reduces the missed paths to those that the user could send. */
static void
choose_missed_paths (InfMergePass *self)
{
  g_autoptr (GStrvBuilder) chosen = g_strv_builder_new ();

  for (char **path = self->missed_paths; *path; path++)
    if (!is_jobs_own (self, *path) && !has_path_below (self->missed_paths, *path))
      g_strv_builder_add (chosen, *path);
  inf_set_strv (&self->missed_paths, g_strv_builder_end (chosen));
}

/* Returns: (transfer full): the folders that a remedy can offer to send */
static char **
choose_unsent_folders (const InfMergePass *self)
{
  g_auto (GStrv) folders = inf_output_folders_find_unsent (self->report, self->job.manifest);
  g_autoptr (GStrvBuilder) chosen = g_strv_builder_new ();

  for (char **folder = folders; *folder; folder++)
    {
      const InfMention mention = { *folder, INF_NAMED_BY_HOST };

      if (inf_mention_may_be_offered (&mention, *folder, self->job.spec, self->job.findings))
        g_strv_builder_add (chosen, *folder);
    }
  return g_strv_builder_end (chosen);
}

/* Finds the outputs that the user will be asked about, and marks them in the report. After an
 * error, they are reported like the others outside the job's folders. */
static void
find_offered (InfMergePass *self)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfOutputOffer) offer = inf_job_delivery_make_offer (
      self->results, self->state_dir, self->job.manifest, self->job.spec, NULL, &error);

  if (!offer)
    {
      g_message ("%s", error->message);
      return;
    }
  const GPtrArray *files = inf_output_offer_get_view (offer)->files;
  for (guint i = 0; i < files->len; i++)
    {
      const InfOfferedOutputView *file = files->pdata[i];

      g_hash_table_add (self->offered, g_strconcat (INF_JOB_FOLDER_OUTSIDE, file->path, NULL));
    }
  if (self->report)
    inf_export_summary_set_offered (self->report, self->offered);
}

/* Warns of the files that did not carry over from a lost attempt. */
static void
add_lost_attempts (InfMergePass *self)
{
  const InfJobSpec *spec = self->job.spec;

  if (!self->snapshot || !self->snapshot->has_lost_run || !spec->checkpoint_files[0])
    return;
  InfCauseCode code = spec->requeue ? INF_CAUSE_REQUEUED_ATTEMPTS_LOST : INF_CAUSE_ATTEMPTS_LOST;
  inf_notices_add (self->notices, &(InfCause){ code, .found = self->job.manifest->attempt });
}

static void
add_notices (InfMergePass *self)
{
  const InfResultManifest *manifest = self->job.manifest;
  g_autofree char *folder = inf_results_get_path (self->results, manifest->job_name);

  add_lost_attempts (self);
  self->has_lost_data = manifest->n_missing > manifest->n_harmless;
  inf_result_notice_add_missing (self->notices, manifest);
  inf_result_notice_add_renamed (self->notices, manifest);
  inf_result_notice_add_patterns (self->notices, manifest);
  if (!self->job.spec->to)
    inf_result_notice_add_unexported (self->notices, manifest, folder, self->offered);
  if (self->is_at_limit)
    inf_result_notice_add_limit (self->notices, manifest);
  self->has_conflict = inf_result_notice_add_merged (self->notices, manifest, folder);
}

/* The result is complete without its notices, so their loss does not fail the job. */
static void
save_notices (InfMergePass *self)
{
  g_autoptr (GPtrArray) all = inf_record_list_new ();
  g_autoptr (GError) error = NULL;

  if (self->snapshot)
    inf_job_snapshot_add_notices (self->snapshot, all);
  inf_notices_add_all (all, self->notices);
  if (self->report)
    inf_export_notices_add (all, self->report);
  if (!inf_results_save_notices (self->results, self->job.manifest->job_name, all, &error))
    g_message ("%s", error->message);
}

static gboolean
complete_result (InfMergePass *self, GError **error)
{
  const InfResultManifest *manifest = self->job.manifest;
  g_autoptr (InfFileList) project
      = self->snapshot ? inf_job_snapshot_list_project (self->snapshot) : inf_file_list_new ();
  const InfTree *inputs = self->snapshot ? self->snapshot->files->files : project->files;

  if (!inf_result_merger_complete (self->merger, project->files, inputs, &self->report, error))
    return FALSE;
  if (self->log_path
      && !inf_results_add_log (self->results, manifest->job_name, self->log_path, error))
    return FALSE;
  if (!inf_results_finish (self->results, manifest->job_name, manifest, error))
    return FALSE;

  find_offered (self);
  if (self->report)
    {
      inf_results_apply_deletions (self->results, manifest, self->report);
      self->unsent_folders = choose_unsent_folders (self);
    }
  choose_missed_paths (self);
  add_notices (self);
  save_notices (self);
  return TRUE;
}

static gboolean
merge_changes (InfMergePass *self, GError **error)
{
  /* An interrupted export must end before its files change again. */
  if (!inf_result_merger_export (self->merger, &self->report, error))
    return FALSE;
  for (guint i = 0; i < self->changes->len; i++)
    if (!inf_result_merger_merge (self->merger, self->changes->pdata[i], error))
      return FALSE;
  return inf_result_merger_export (self->merger, &self->report, error);
}

static void
count_spares (InfMergePass *self)
{
  const InfResultManifest *manifest = self->job.manifest;

  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const char *path = inf_tree_get (manifest->outputs, i)->path;

      if (inf_result_folders_is_spare (manifest->folders, inf_result_path_get_job_path (path)))
        self->n_spares++;
    }
}

/* Does the work of the #InfMergePass. Blocks. */
void
inf_merge_pass_run (gpointer pass, GError **error)
{
  InfMergePass *self = pass;

  read_snapshot (self);
  gboolean is_merged
      = inf_result_merger_open (self->merger, &self->job, error) && merge_changes (self, error);
  if (is_merged && self->is_final)
    complete_result (self, error);
  count_spares (self);
  inf_result_merger_close (self->merger);
}

/* The job keeps these names for a retry, because the user may remove the result before that. */
static void
note_failed_outputs (InfJob *job, const InfResultManifest *manifest)
{
  g_autoptr (GPtrArray) paths = inf_result_notice_list_failed (manifest);
  g_autoptr (InfJobFindings) findings = inf_job_findings_copy (job->findings);
  g_autoptr (GStrvBuilder) first = g_strv_builder_new ();

  for (guint i = 0; i < MIN (paths->len, MAX_FAILED_OUTPUTS); i++)
    g_strv_builder_add (first, paths->pdata[i]);
  inf_set_strv (&findings->failed_outputs, g_strv_builder_end (first));
  findings->n_failed_outputs = paths->len;
  inf_job_set_findings (job, findings);
}

/* Returns: (transfer full): the value of #InfJobDelivery.appended */
static char **
list_appended (const InfMergePass *self)
{
  const InfResultManifest *manifest = self->job.manifest;
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();
  guint n_paths = 0;

  for (guint i = 0; self->report && i < manifest->outputs->len; i++)
    {
      const InfResultManifestOutput *output = manifest->outputs->pdata[i];
      const char *job_path = inf_result_path_get_job_path (output->entry.path);
      gboolean is_appended
          = output->entry.write_mode == INF_WRITE_APPENDED || output->merge.is_combined;

      if (!is_appended || output->merge.state != INF_OUTPUT_EXPORTED)
        continue;
      if (inf_export_is_bookkeeping (job_path)
          || inf_job_patterns_match (manifest->log_patterns, job_path))
        continue;
      g_strv_builder_add (paths, inf_export_get_shown_path (job_path));
      n_paths++;
      if (n_paths == MAX_APPENDED_OUTPUTS)
        break;
    }
  return g_strv_builder_end (paths);
}

/* Returns whether the result has a file that is worth pointing the user to. */
static gboolean
has_outputs (const InfMergePass *self)
{
  const InfResultManifest *manifest = self->job.manifest;

  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfTreeEntry *output = inf_tree_get (manifest->outputs, i);
      const char *job_path = inf_result_path_get_job_path (output->path);

      if (output->kind == INF_ENTRY_DIRECTORY || inf_export_is_bookkeeping (job_path))
        continue;
      if (self->report
          && inf_export_summary_get_reason (self->report, job_path) == INF_REASON_DISPENSABLE)
        continue;
      if (!inf_result_folders_is_tool_state (manifest->folders, job_path))
        return TRUE;
    }
  return FALSE;
}

/* Tells @job what the successful pass has delivered. */
void
inf_merge_pass_update_job (const InfMergePass *self, InfJob *job)
{
  const InfResultManifest *manifest = self->job.manifest;
  /* Scratch files give way to other outputs, so they don't count toward an array's limit. */
  guint64 n_outputs
      = manifest->outputs->len - self->n_spares + manifest->n_missing - manifest->n_harmless;

  inf_job_set_merged_outputs (job, (guint)MIN (n_outputs, G_MAXINT));
  if (!self->is_final)
    {
      if (self->report)
        inf_job_delivery_update_early (self->report, job);
      return;
    }

  inf_notices_add_abridged (job->notices, self->notices);
  if (job->log.is_truncated)
    inf_notices_add (job->notices, &(InfCause){ INF_CAUSE_LOG_TRUNCATED });
  inf_set_strv (&job->misses.paths, g_strdupv (self->missed_paths));
  note_failed_outputs (job, manifest);
  inf_set_strv (&job->delivery.appended, list_appended (self));
  inf_job_delivery_set_losses (job, self->report, self->has_lost_data, self->has_conflict);
  inf_job_delivery_set_folders (job, has_outputs (self), self->unsent_folders);
  inf_job_delivery_set_offered (job, g_hash_table_size (self->offered));
  if (self->report)
    inf_job_delivery_update (self->report, job, TRUE);
  if (job->is_salvaged && job->delivery.has_outputs)
    inf_job_delivery_withhold_all (job);
}
