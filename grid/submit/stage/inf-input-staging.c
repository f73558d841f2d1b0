#include "grid/submit/stage/inf-input-staging.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "grid/submit/job/inf-sent-files.h"
#include "grid/submit/stage/inf-copy-watch.h"
#include "grid/submit/stage/inf-staged-files.h"
#include "grid/submit/stage/inf-tree-upload.h"

#include <string.h>

/* How often to retry copying the inputs while the local disk is full. Retries stop after
 * MAX_DISK_WAIT_US, which is before the hosts would end their idle leases. */
#define RETRY_MS inf_clock_scale_timeout (2000)
#define MAX_DISK_WAIT_US (45 * G_TIME_SPAN_SECOND)

struct _InfInputStaging
{
  GObject parent;

  InfRunDriver *driver;
  InfLeaseClients *hosts;
  InfSoftware *software;          /* NULL if the job has none */
  InfCopyWatch *watch;            /* exists while this node hashes or packs files */
  InfStagedFiles *staged;         /* the files for hosts to download; NULL until hashed */
  InfTreeUpload *input_upload;    /* exists while hosts are staging */
  InfTreeUpload *software_upload; /* likewise, if there is @software */
};

G_DEFINE_FINAL_TYPE (InfInputStaging, inf_input_staging, G_TYPE_OBJECT)

static void
inf_input_staging_finalize (GObject *object)
{
  InfInputStaging *self = INF_INPUT_STAGING (object);

  inf_input_staging_stop_sending (self);
  g_clear_pointer (&self->staged, inf_staged_files_free);
  inf_record_unref (self->software);
  g_object_unref (self->hosts);
  g_object_unref (self->driver);
  G_OBJECT_CLASS (inf_input_staging_parent_class)->finalize (object);
}

static void
inf_input_staging_class_init (InfInputStagingClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_input_staging_finalize;
}

static void
inf_input_staging_init (InfInputStaging *self)
{
}

/* Stops hashing and packing, and removes the packs. */
void
inf_input_staging_stop_sending (InfInputStaging *self)
{
  g_clear_pointer (&self->watch, inf_copy_watch_free);
  g_clear_object (&self->input_upload);
  g_clear_object (&self->software_upload);
}

/* No host is at fault. */
static void
on_upload_failed (InfTreeUpload *upload, const GError *error, InfInputStaging *self)
{
  if (upload == self->input_upload || upload == self->software_upload)
    inf_run_driver_reply (self->driver, INF_JOB_EVENT_STAGE_FAILED, NULL, error);
}

/**
 * inf_input_staging_serve_pack:
 * @self: (nullable): the staging of the job that @request names
 * @call: (transfer full): a `job.pack` call from any peer
 */
void
inf_input_staging_serve_pack (InfInputStaging *self, InfRpcCall *call,
                              const InfPackRequest *request)
{
  InfTreeUpload *upload = NULL;

  if (self)
    upload = request->kind == INF_PACK_INPUTS ? self->input_upload : self->software_upload;
  if (upload)
    inf_tree_upload_serve (upload, call);
  else
    inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "the job is not sending its files");
}

static void
note_sent_files (InfInputStaging *self, const InfPeerId *host)
{
  InfSentFiles *sent = inf_job_store_get_sent_files (self->driver->job_store);
  g_autoptr (InfFileSample) inputs = inf_file_sample_new ();
  gint64 now_unix_us = g_get_real_time ();

  if (self->software_upload)
    inf_sent_files_note_software (sent, host, self->software->manifest->entries,
                                  inf_tree_upload_get_requested (self->software_upload, host),
                                  now_unix_us);
  inf_file_sample_add (inputs, &self->driver->job->findings->program);
  inf_file_sample_add_tree (inputs, self->staged->files->files);
  inf_sent_files_note_data (sent, host, inputs, now_unix_us);
}

static void
on_staged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfInputStaging) self = user_data;
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  g_autoptr (GError) error = NULL;
  gboolean is_staged = inf_lease_client_call_finish (client, result, &error);

  if (is_staged)
    note_sent_files (self, inf_lease_client_get_host_id (client));
  /* Later jobs would reuse a damaged copy in this node's cache, and fail too. */
  if (g_error_matches (error, INF_ERROR, INF_ERROR_CORRUPT) && self->staged)
    inf_store_pins_mark_unverified (self->staged->pins);
  inf_run_driver_reply (self->driver, is_staged ? INF_JOB_EVENT_STAGED : INF_JOB_EVENT_STAGE_FAILED,
                        inf_lease_client_get_host_id (client), error);
}

static void
stage_one (InfInputStaging *self, GPtrArray *participants, const InfJobHost *host)
{
  InfLeaseClient *client = inf_lease_clients_get_client (self->hosts, host);
  const InfJobSpec *spec = self->driver->job->spec;
  const char *user
      = g_environ_getenv (spec->env, "USER") ?: g_environ_getenv (spec->software_env, "USER");
  InfLeasePrepare prepare;

  inf_store_pins_grant (self->staged->pins, &host->peer_id);
  /* All fields are borrowed, so this struct must not be cleared. */
  memset (&prepare, 0, sizeof prepare);
  memcpy (prepare.lease_id, host->lease_id, sizeof prepare.lease_id);
  memcpy (prepare.job_id, self->driver->run->public_id, sizeof prepare.job_id);
  g_autofree char *name = g_path_get_basename (spec->program);
  prepare.participants = participants;
  prepare.own_index = host->index;
  prepare.program_kind = spec->kind;
  prepare.program_name = name;
  prepare.program_path = self->staged->program_path;
  prepare.working_dir = (char *)inf_job_spec_get_project_dir (spec);
  prepare.home_dir = spec->home_dir;
  prepare.user = user && inf_lease_prepare_is_user_name (user) ? (char *)user : NULL;
  prepare.shared_paths = self->staged->shared_paths;
  prepare.program = self->driver->job->findings->program;
  prepare.program_mtime_unix_ns = self->staged->program_mtime_unix_ns;
  prepare.files = self->staged->files;
  prepare.mounts_inputs = self->staged->mounts_inputs;
  prepare.list = self->staged->list;
  prepare.manifest = self->staged->manifest;
  prepare.memory_bytes = inf_job_spec_get_memory_bytes (spec, host->slots);
  g_auto (GStrv) log_patterns = inf_job_spec_list_log_patterns (spec);
  prepare.output_patterns = spec->outputs;
  prepare.log_patterns = log_patterns;
  prepare.checkpoint_files = spec->checkpoint_files;
  prepare.checkpoint_interval_us = spec->checkpoint_interval_us;
  prepare.time_limit_us = (guint64)self->driver->run->limit_us;
  prepare.streams_output = spec->is_attached;
  prepare.is_unencrypted = spec->is_unencrypted;
  prepare.shares_folder = !spec->separate_folders && self->driver->run->hosts->len > 1;
  inf_lease_client_prepare_async (client, &prepare, self->driver->cancellable, on_staged,
                                  g_object_ref (self));
}

/* If @error is a full disk that the job can wait for, marks the job as blocked and returns %TRUE.
 */
static gboolean
wait_for_space (InfInputStaging *self, const GError *error)
{
  if (!g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE)
      || !inf_run_driver_is_at (self->driver, INF_JOB_STAGING)
      || !inf_job_waits_for_hosts (self->driver->job)
      || inf_run_driver_get_time_in_state_us (self->driver) >= MAX_DISK_WAIT_US)
    return FALSE;
  g_autofree char *text = g_strdup_printf ("this node's disk is full: %s", error->message);
  inf_run_driver_handle (self->driver,
                         &(InfJobEvent){ .type = INF_JOB_EVENT_BLOCKED, .reason = text });
  return TRUE;
}

static InfTreeUpload *
start_upload (InfInputStaging *self, InfTree *tree, InfSoftware *software)
{
  const InfPackFiles files = { tree, self->driver->context->store, software };
  InfTreeUpload *upload = inf_tree_upload_new (&files, self->watch->copy);
  const GPtrArray *hosts = self->driver->run->hosts;

  g_signal_connect_object (upload, "failed", G_CALLBACK (on_upload_failed), self, 0);
  g_signal_connect_object (upload, "should-retry", G_CALLBACK (wait_for_space), self,
                           G_CONNECT_SWAPPED);
  for (guint i = 0; i < hosts->len; i++)
    inf_tree_upload_add_host (upload, &((InfJobHost *)hosts->pdata[i])->peer_id);
  return upload;
}

static void
send_files (InfInputStaging *self)
{
  g_autoptr (GPtrArray) participants = inf_lease_clients_list_participants (self->hosts);
  GPtrArray *hosts = self->driver->run->hosts;

  self->watch = inf_copy_watch_new (self->hosts, "packing files");
  self->input_upload = start_upload (self, self->staged->packable, NULL);
  if (self->software)
    self->software_upload = start_upload (self, self->software->manifest->entries, self->software);
  for (guint i = 0; i < hosts->len; i++)
    stage_one (self, participants, hosts->pdata[i]);
}

static void hash_files (InfInputStaging *self);

static void
retry_hashing (gpointer user_data)
{
  g_autoptr (InfInputStaging) self = user_data;

  if (inf_run_driver_is_at (self->driver, INF_JOB_STAGING))
    hash_files (self);
}

static void
on_hashed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfInputStaging) self = user_data;
  g_autoptr (GError) error = NULL;

  g_clear_pointer (&self->watch, inf_copy_watch_free);
  if (!inf_run_driver_is_at (self->driver, INF_JOB_STAGING))
    return;
  self->staged = inf_staged_files_hash_finish (result, &error);
  if (self->staged && inf_object_is_known (&self->staged->builtin))
    inf_job_set_program (self->driver->job, &self->staged->builtin);
  if (self->staged)
    send_files (self);
  else if (wait_for_space (self, error))
    g_timeout_add_once (RETRY_MS, retry_hashing, g_object_ref (self));
  else
    inf_run_driver_reply (self->driver, INF_JOB_EVENT_STAGE_FAILED, NULL, error);
}

static void
hash_files (InfInputStaging *self)
{
  InfJobContext *context = self->driver->context;
  InfRun *run = self->driver->run;
  GError *error = NULL;
  g_autoptr (GBytes) snapshot = NULL;

  if (inf_result_writer_prepare_run (self->driver->result_writer, self->driver->job, &error))
    snapshot = inf_job_store_get_inputs (self->driver->job_store, run->id_text, &error);
  if (!snapshot)
    {
      inf_run_driver_reply_later (self->driver, INF_JOB_EVENT_STAGE_FAILED, NULL, error);
      return;
    }
  self->watch = inf_copy_watch_new (self->hosts, "reading files");
  inf_staged_files_hash_async (context, run->job->spec, snapshot, self->watch->copy,
                               self->driver->cancellable, on_hashed, g_object_ref (self));
}

/**
 * inf_input_staging_start:
 * @software: (nullable): the job's environment
 *
 * Performs %INF_JOB_ACTION_STAGE.
 */
InfInputStaging *
inf_input_staging_start (InfLeaseClients *hosts, InfSoftware *software)
{
  InfInputStaging *self = g_object_new (INF_TYPE_INPUT_STAGING, NULL);

  self->driver = g_object_ref (hosts->driver);
  self->hosts = g_object_ref (hosts);
  self->software = software ? inf_record_ref (software) : NULL;
  hash_files (self);
  return self;
}

static void
report_unreachable (InfInputStaging *self, const InfPeerId *host, const InfLeaseChecked *checked)
{
  const InfJobHost *other = inf_peer_id_equal (&checked->unreachable, host)
                                ? NULL
                                : inf_run_get_host (self->driver->run, &checked->unreachable);
  g_autofree char *prefix
      = g_strdup_printf ("cannot reach %s: ", other ? other->name : "the submitter");
  g_autofree char *text = g_strconcat (g_str_has_prefix (checked->reason, prefix) ? "" : prefix,
                                       checked->reason, NULL);
  InfJobEvent event
      = { INF_JOB_EVENT_CHECK_FAILED, host, .failure = { INF_ERROR_UNREACHABLE, text } };

  if (other)
    event = (InfJobEvent){ INF_JOB_EVENT_HOSTS_PARTITIONED, host,
                           .partition = { &checked->unreachable, text } };
  inf_run_driver_handle (self->driver, &event);
}

static void
on_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfInputStaging) self = user_data;
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  const InfPeerId *host = inf_lease_client_get_host_id (client);
  g_autoptr (GError) error = NULL;
  const InfLeaseChecked *checked = inf_lease_client_check_finish (client, result, &error);

  if (checked && checked->has_unreachable)
    report_unreachable (self, host, checked);
  else
    inf_run_driver_reply (
        self->driver, checked ? INF_JOB_EVENT_CHECKED : INF_JOB_EVENT_CHECK_FAILED, host, error);
}

/* Performs %INF_JOB_ACTION_CHECK. */
void
inf_input_staging_check (InfInputStaging *self, const InfJobAction *action)
{
  for (guint i = 0; i < action->hosts->len; i++)
    inf_lease_client_check_async (
        inf_lease_clients_get_client (self->hosts, action->hosts->pdata[i]),
        self->driver->cancellable, on_checked, g_object_ref (self));
}
