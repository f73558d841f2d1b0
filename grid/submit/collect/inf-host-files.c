#include "grid/submit/collect/inf-host-files.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/views/inf-job-view.h"

/* Lists and reads the job's files on the hosts while the program is running. */

/* A request to the hosts, and its results so far. */
typedef struct
{
  InfPeerId *host; /* the host to ask, or NULL for any host */
  char *path;
  guint64 offset;
  guint next; /* the index of the next host to try */
  guint n_pending;
  GPtrArray *files; /* InfJobFileView */
  GError *error;    /* the first error */
} FileRequest;

static void
file_request_free (gpointer data)
{
  FileRequest *request = data;

  g_ptr_array_unref (request->files);
  g_clear_error (&request->error);
  g_free (request->host);
  g_free (request->path);
  g_free (request);
}

static GTask *
file_request_new (InfLeaseClients *self, const InfPeerId *host, const char *path, guint64 offset,
                  GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (self, self->driver->cancellable, callback, user_data);
  FileRequest *request = g_new0 (FileRequest, 1);

  request->host
      = host && self->driver->job->spec->separate_folders ? inf_peer_id_copy (host) : NULL;
  request->path = inf_job_spec_to_job_path (self->driver->job->spec, path);
  request->offset = offset;
  request->files = inf_record_list_new ();
  g_task_set_task_data (task, request, file_request_free);
  return task;
}

/* Returns: (nullable): the client for @host, or %NULL if it has no lease, is lost, or mounts
 *   the folder of another host */
static InfLeaseClient *
find_client (InfLeaseClients *self, const InfJobHost *host)
{
  InfLeaseClient *client = inf_lease_clients_get_client (self, host);

  if (!self->driver->job->spec->separate_folders && host != self->driver->run->hosts->pdata[0])
    return NULL;
  return client && inf_lease_client_get_lease (client) && host->contact == INF_JOB_CONTACT_OK
             ? client
             : NULL;
}

static void
return_error (GTask *task)
{
  FileRequest *request = g_task_get_task_data (task);

  if (!request->error)
    request->error = g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND,
                                  "the job currently has no files on any host");
  g_task_return_error (task, g_steal_pointer (&request->error));
}

/* Records the first error, prefixed with the host's name. */
static void
note_error (FileRequest *request, InfLeaseClient *client, const GError *error)
{
  if (!request->error)
    request->error = g_error_new (error->domain, error->code, "%s: %s",
                                  inf_lease_client_get_host_name (client), error->message);
}

static void
add_files (FileRequest *request, GBytes *bytes, const char *host_name, GError **error)
{
  g_autoptr (InfFileList) list = inf_file_list_decode (bytes, error);

  for (guint i = 0; list && i < list->files->len; i++)
    {
      const InfTreeEntry *file = list->files->pdata[i];
      const InfJobFileView view
          = { file->path, file->object.size_bytes, host_name, file->mtime_unix_ns / 1000 };

      g_ptr_array_add (request->files, inf_record_copy (&inf_job_file_view_type, &view));
    }
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  g_autoptr (GTask) task = user_data;
  FileRequest *request = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) bytes = inf_lease_client_read_finish (client, result, &error);

  if (bytes)
    add_files (request, bytes, inf_lease_client_get_host_name (client), &error);
  if (error)
    note_error (request, client, error);
  if (--request->n_pending > 0)
    return;
  if (request->error)
    return_error (task);
  else
    g_task_return_pointer (
        task,
        g_variant_ref_sink (inf_record_list_to_variant (&inf_job_file_view_type, request->files)),
        (GDestroyNotify)g_variant_unref);
}

/**
 * inf_host_files_list_async:
 *
 * Lists the job's files on all hosts.
 */
void
inf_host_files_list_async (InfLeaseClients *self, GAsyncReadyCallback callback, gpointer user_data)
{
  GPtrArray *hosts = self->driver->run->hosts;
  g_autoptr (GTask) task = file_request_new (self, NULL, "", 0, callback, user_data);
  FileRequest *request = g_task_get_task_data (task);

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = find_client (self, host);
      if (!client)
        continue;
      request->n_pending++;
      inf_lease_client_read_async (client, "", 0, self->driver->cancellable, on_listed,
                                   g_object_ref (task));
    }
  if (request->n_pending == 0)
    return_error (task);
}

/* Returns: (transfer full) (nullable): a list of #InfJobFileView */
GVariant *
inf_host_files_list_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

static void try_next_host (GTask *task);

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  FileRequest *request = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) bytes
      = inf_lease_client_read_finish (INF_LEASE_CLIENT (source), result, &error);

  if (bytes)
    {
      g_task_return_pointer (task, g_steal_pointer (&bytes), (GDestroyNotify)g_bytes_unref);
      return;
    }
  note_error (request, INF_LEASE_CLIENT (source), error);
  try_next_host (g_steal_pointer (&task));
}

/* Asks the next host for the file. Hosts are tried in order, starting with the host of rank 0.
 * Takes ownership of @task. */
static void
try_next_host (GTask *task)
{
  g_autoptr (GTask) owned = task;
  InfLeaseClients *self = g_task_get_source_object (task);
  FileRequest *request = g_task_get_task_data (task);
  GPtrArray *hosts = self->driver->run->hosts;

  while (request->next < hosts->len)
    {
      const InfJobHost *host = hosts->pdata[request->next++];
      InfLeaseClient *client = find_client (self, host);
      if (!client || (request->host && !inf_peer_id_equal (request->host, &host->peer_id)))
        continue;
      inf_lease_client_read_async (client, request->path, request->offset,
                                   self->driver->cancellable, on_read, g_steal_pointer (&owned));
      return;
    }
  return_error (task);
}

/**
 * inf_host_files_read_async:
 * @host: (nullable): %NULL for the first host that has the file
 * @path: as for inf_job_spec_to_job_path()
 *
 * Reads one chunk of a file, starting at @offset.
 */
void
inf_host_files_read_async (InfLeaseClients *self, const InfPeerId *host, const char *path,
                           guint64 offset, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = file_request_new (self, host, path, offset, callback, user_data);
  const FileRequest *request = g_task_get_task_data (task);

  if (inf_job_path_is_safe (request->path))
    try_next_host (g_steal_pointer (&task));
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_NOT_FOUND,
                             "no file '%s' in the job's folder", path);
}

/* Returns: (transfer full) (nullable): the chunk, which is empty at the end of the file */
GBytes *
inf_host_files_read_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
