#include "grid/submit/lease/inf-lease-client-private.h"

#include "common/inf-error.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/lease/inf-tree-download.h"
#include "grid/submit/job/inf-job.h"
#include "grid/submit/result/inf-rebase.h"
#include "results/inf-output-filter.h"

#include <string.h>

/* How long to wait for the other hosts' lists of output files. This must be well below the job's
 * timeout for downloading outputs. */
#define OTHER_LISTS_TIMEOUT_US (30 * G_USEC_PER_SEC)
#define OTHER_LISTS_POLL_MS 10

/* The state of downloading one host's output files. The steps are to request the list of
 * outputs, download the list if it is too large for the reply, and download the wanted files.
 *
 * If no output pattern matches on any host, all files are wanted. If no pattern matches on this
 * host, the download therefore waits for the other hosts' lists. If those lists are late, all of
 * this host's files are downloaded, and unwanted files are dropped when the result is written. */
typedef struct
{
  InfPeerId host_id;
  InfStore *store;
  InfTreeDownload *download;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  GPtrArray *rebases;
  gboolean must_sync;
  InfLeaseOutputs *outputs; /* the host's reply */
  GPtrArray *all_clients;   /* InfLeaseClient for each of the job's hosts */
  gint64 deadline_us;       /* monotonic time limit for other hosts' lists */
  gboolean is_running;      /* the files are a savepoint of a running batch */
  GBytes *statement;
  InfStorePins *synced;
  gboolean has_match;
  InfFileList *wanted;    /* files to download; NULL until chosen */
  InfFileList *unmatched; /* files to download if no host has a match, or NULL */
} Collect;

static void
collect_free (Collect *collect)
{
  g_bytes_unref (collect->statement);
  inf_store_pins_free (collect->synced);
  inf_job_spec_unref (collect->spec);
  inf_job_findings_unref (collect->findings);
  g_ptr_array_unref (collect->rebases);
  inf_record_unref (collect->outputs);
  g_ptr_array_unref (collect->all_clients);
  inf_file_list_unref (collect->wanted);
  inf_file_list_unref (collect->unmatched);
  g_clear_object (&collect->download);
  inf_store_unref (collect->store);
  g_free (collect);
}

static void
on_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Collect *collect = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;

  if (inf_tree_download_run_finish (result, &error))
    {
      g_task_return_pointer (task, g_steal_pointer (&collect->wanted),
                             (GDestroyNotify)inf_file_list_unref);
      return;
    }
  g_task_return_error (task, g_steal_pointer (&error));
}

static void
on_progress (const InfFetchProgress *movement, gpointer user_data)
{
  const InfLeaseProgress progress = { movement->got_bytes, movement->size_bytes, movement->rate };

  inf_lease_client_set_progress (g_task_get_source_object (user_data), &progress);
}

/* Doesn't report an oversized list as TOO_LARGE. The caller would take that to mean a full local
 * disk, and wait for space. */
static GError *
as_list_error (GError *error)
{
  if (g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
    error->code = INF_ERROR_INVALID;
  return error;
}

/* Selects the output files to download. */
static gboolean
choose (gpointer data, InfCopy *copy, GError **ret_error)
{
  Collect *collect = data;
  GError *error = NULL;
  g_autoptr (InfFileList) all
      = inf_object_is_known (&collect->outputs->list)
            ? inf_stored_list_get (collect->store, &collect->outputs->list, &error)
            : inf_file_list_ref (collect->outputs->files);

  if (!all)
    {
      g_propagate_error (ret_error, as_list_error (error));
      return FALSE;
    }
  collect->has_match = inf_output_filter_has_match (collect->spec, all);
  /* Until all outputs are here, the job can still be requeued, and then needs every file. */
  collect->wanted
      = inf_output_filter_apply (collect->spec, collect->findings, all, !collect->spec->requeue);
  if (collect->spec->outputs[0] && !collect->has_match
      && (collect->wanted->files->len < all->files->len
          || collect->wanted->n_missing < all->n_missing))
    collect->unmatched = inf_output_filter_apply (collect->spec, collect->findings, all, FALSE);
  return TRUE;
}

static gboolean
finish_files (gpointer data, InfCopy *copy, GError **error)
{
  Collect *collect = data;

  collect->synced = inf_tree_download_steal_pins (collect->download);
  /* A peer must send every object that it could not download, even if this node has it. */
  inf_store_pins_grant (collect->synced, &collect->host_id);
  if (!inf_rebase_outputs (collect->rebases, collect->wanted->files, collect->store,
                           collect->synced, error))
    return FALSE;
  return !collect->must_sync || inf_store_pins_sync (collect->synced, error);
}

static gboolean
fetch_when_decided (gpointer user_data)
{
  GTask *task = user_data;
  Collect *collect = g_task_get_task_data (task);
  gboolean all_have_listed = TRUE, any_has_match = FALSE;

  if (g_task_return_error_if_cancelled (task))
    return G_SOURCE_REMOVE;
  for (guint i = 0; i < collect->all_clients->len; i++)
    {
      const InfLeaseClient *client = collect->all_clients->pdata[i];
      all_have_listed &= client->has_listed;
      any_has_match |= client->has_match;
    }
  if (collect->unmatched && !any_has_match)
    {
      if (!all_have_listed && g_get_monotonic_time () < collect->deadline_us)
        return G_SOURCE_CONTINUE;
      inf_file_list_unref (collect->wanted);
      collect->wanted = g_steal_pointer (&collect->unmatched);
    }
  gboolean is_refused = FALSE;
  g_signal_emit_by_name (g_task_get_source_object (task), "refuses-outputs", collect->wanted->files,
                         &is_refused);
  if (is_refused)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_TOO_LARGE, "no space for the outputs");
      return G_SOURCE_REMOVE;
    }
  if (!collect->is_running)
    inf_tree_download_watch (collect->download, on_progress, task);
  inf_tree_download_add_tree (collect->download, collect->wanted->files);
  gboolean has_more_work = collect->must_sync || collect->rebases->len > 0;
  inf_tree_download_run_async (collect->download, has_more_work ? finish_files : NULL,
                               g_task_get_cancellable (task), on_fetched, g_object_ref (task));
  return G_SOURCE_REMOVE;
}

static void
on_chosen (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfLeaseClient *self = g_task_get_source_object (task);
  Collect *collect = g_task_get_task_data (task);
  GError *error = NULL;

  self->has_listed = TRUE;
  self->has_match = collect->has_match;
  collect->deadline_us = g_get_monotonic_time () + OTHER_LISTS_TIMEOUT_US;
  if (!inf_tree_download_run_finish (result, &error))
    g_task_return_error (task, error);
  else if (fetch_when_decided (task) == G_SOURCE_CONTINUE)
    g_timeout_add_full (G_PRIORITY_DEFAULT, OTHER_LISTS_POLL_MS, fetch_when_decided,
                        g_steal_pointer (&task), g_object_unref);
}

static void
on_outputs (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfLeaseClient *self = g_task_get_source_object (task);
  Collect *collect = g_task_get_task_data (task);
  g_autoptr (InfLeaseData) reply = NULL;
  GError *error = NULL;

  if (!collect->is_running)
    inf_lease_client_stop_polling (self);
  if (!inf_lease_client_take_reply (task, result, &reply))
    return;
  collect->outputs = inf_lease_outputs_verify (reply->data, &self->host_key, &error);
  if (!collect->outputs)
    {
      g_task_return_error (task, as_list_error (error));
      return;
    }
  /* The keeper may have changed since the call began. */
  collect->host_id = *inf_lease_client_get_source_id (self);
  collect->download = inf_tree_download_new (self->context->files, collect->store,
                                             &collect->host_id, NULL, collect);
  GBytes **statement = collect->is_running ? &collect->statement : &self->statement;
  g_bytes_unref (*statement);
  *statement = g_bytes_ref (reply->data);
  if (inf_object_is_known (&collect->outputs->list))
    inf_tree_download_add (collect->download, &collect->outputs->list);
  inf_tree_download_run_async (collect->download, choose, g_task_get_cancellable (task), on_chosen,
                               g_object_ref (task));
}

/**
 * inf_lease_client_collect_async:
 * @client: a client whose host has stopped the job
 * @run: that of the lease; its job selects the wanted outputs
 * @all_clients: (element-type InfLeaseClient) (nullable): all of the job's clients that are
 *   collecting; %NULL to get the last savepoint of a batch that keeps running
 * @cancellable: (nullable)
 *
 * Downloads the wanted output files into the store. They stay pinned as long as the #GAsyncResult
 * exists.
 */
void
inf_lease_client_collect_async (InfLeaseClient *client, const InfRun *run, GPtrArray *all_clients,
                                GCancellable *cancellable, GAsyncReadyCallback callback,
                                gpointer user_data)
{
  GTask *task = g_task_new (client, cancellable, callback, user_data);
  Collect *collect = g_new0 (Collect, 1);

  collect->store = inf_store_ref (client->context->store);
  collect->spec = inf_job_spec_ref (run->job->spec);
  collect->findings = inf_job_findings_ref (run->job->findings);
  collect->rebases = g_ptr_array_ref (run->rebases);
  collect->all_clients = all_clients ? g_ptr_array_ref (all_clients) : g_ptr_array_new ();
  collect->is_running = !all_clients;
  collect->must_sync = collect->is_running || inf_job_context_is_guest (client->context);
  g_task_set_task_data (task, collect, (GDestroyNotify)collect_free);
  if (all_clients)
    inf_lease_client_start_polling (client);
  inf_lease_client_call (task,
                         all_clients ? &inf_method_lease_outputs : &inf_method_lease_savepoint,
                         inf_lease_client_get_lease_id (client), on_outputs);
}

/**
 * inf_lease_client_collect_finish:
 * @error: the host's refusal, #INF_ERROR_CORRUPT, or a link or store error
 *
 * Returns: (transfer full) (nullable): the downloaded files, and those that the host could not
 *   provide
 */
InfFileList *
inf_lease_client_collect_finish (InfLeaseClient *client, GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

/* Returns: (transfer none): the signed #InfLeaseOutputs of a savepoint that was downloaded */
GBytes *
inf_lease_client_get_savepoint (GAsyncResult *result)
{
  return ((Collect *)g_task_get_task_data (G_TASK (result)))->statement;
}

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  g_autoptr (InfLeaseData) reply = NULL;

  if (inf_lease_client_take_reply (task, result, &reply))
    g_task_return_pointer (task, g_bytes_ref (reply->data), (GDestroyNotify)g_bytes_unref);
}

/**
 * inf_lease_client_read_async:
 * @client: a client whose host has received the input files
 * @path: a job path, or "" for the list of files
 * @cancellable: (nullable)
 *
 * Reads a chunk of a file at @offset, or lists the files, while the program is running.
 */
void
inf_lease_client_read_async (InfLeaseClient *client, const char *path, guint64 offset,
                             GCancellable *cancellable, GAsyncReadyCallback callback,
                             gpointer user_data)
{
  InfLeaseBrowse request = { .path = (char *)path, .offset = offset };

  memcpy (request.lease_id, inf_lease_client_get_lease_id (client), sizeof request.lease_id);
  inf_lease_client_call (g_task_new (client, cancellable, callback, user_data),
                         &inf_method_lease_browse, &request, on_read);
}

/* Reads the paths that the job has not found. Finish with inf_lease_client_read_finish(). */
void
inf_lease_client_read_lookups_async (InfLeaseClient *client, GCancellable *cancellable,
                                     GAsyncReadyCallback callback, gpointer user_data)
{
  inf_lease_client_call (g_task_new (client, cancellable, callback, user_data),
                         &inf_method_lease_lookups, inf_lease_client_get_lease_id (client),
                         on_read);
}

GBytes *
inf_lease_client_read_finish (InfLeaseClient *client, GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

/**
 * inf_lease_client_get_statement:
 *
 * Returns: (transfer none) (nullable): the host's signed list of outputs, or %NULL until it has
 *   been received
 */
GBytes *
inf_lease_client_get_statement (InfLeaseClient *client)
{
  return client->statement;
}
