#include "grid/submit/inf-job-runner-private.h"

#include "common/inf-error.h"

/* What a job's driver sees of the hosts' files while the program runs. */

/* A question to the hosts, and what came of it so far. */
typedef struct
{
  char *host; /* its name; "" for any */
  char *path;
  guint64 offset;
  guint next; /* of the job's hosts, to be asked for the file */
  guint n_pending;
  GVariantBuilder files;
  GError *error; /* the first */
} Look;

static void
look_free (gpointer data)
{
  Look *look = data;

  g_variant_builder_clear (&look->files);
  g_clear_error (&look->error);
  g_free (look->host);
  g_free (look->path);
  g_free (look);
}

static GTask *
look_new (InfJobRunner *self, const char *host, const char *path, guint64 offset,
          GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (self, self->cancellable, callback, user_data);
  Look *look = g_new0 (Look, 1);

  look->host = g_strdup (inf_job_get_spec (self->job)->separate_folders ? host : "");
  look->path = g_strdup (path);
  look->offset = offset;
  g_variant_builder_init (&look->files, G_VARIANT_TYPE ("a(sts)"));
  g_task_set_task_data (task, look, look_free);
  return task;
}

/* Returns: (nullable): who can be asked about @host; %NULL before there is a lease, and where its
 * /job is another host's */
static InfLeaseClient *
find_client (InfJobRunner *self, const InfJobHost *host)
{
  InfLeaseClient *client = inf_job_runner_get_client (self, &host->peer_id);

  if (!inf_job_get_spec (self->job)->separate_folders
      && host != inf_job_get_hosts (self->job)->pdata[0])
    return NULL;
  return client && inf_lease_client_get_lease (client) && !host->is_lost ? client : NULL;
}

static void
return_problem (GTask *task)
{
  Look *look = g_task_get_task_data (task);

  if (!look->error)
    look->error = g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND, "the job has no files on hosts now");
  g_task_return_error (task, g_steal_pointer (&look->error));
}

/* Keeps the first error, with the name of its host. */
static void
note_error (Look *look, InfLeaseClient *client, const GError *error)
{
  if (!look->error)
    look->error = g_error_new (error->domain, error->code, "%s: %s",
                               inf_lease_client_get_host_name (client), error->message);
}

static void
add_files (Look *look, GBytes *bytes, const char *host_name, GError **error)
{
  g_autoptr (InfFileList) list = inf_file_list_decode (bytes, error);

  for (guint i = 0; list && i < list->files->len; i++)
    {
      const InfListedFile *file = list->files->pdata[i];
      g_variant_builder_add (&look->files, "(sts)", file->path, file->object.size_bytes, host_name);
    }
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  g_autoptr (GTask) task = user_data;
  Look *look = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) bytes = inf_lease_client_look_finish (client, result, &error);

  if (bytes)
    add_files (look, bytes, inf_lease_client_get_host_name (client), &error);
  if (error)
    note_error (look, client, error);
  if (--look->n_pending > 0)
    return;
  if (look->error)
    return_problem (task);
  else
    g_task_return_pointer (task, g_variant_ref_sink (g_variant_builder_end (&look->files)),
                           (GDestroyNotify)g_variant_unref);
}

/**
 * inf_job_runner_list_files_async:
 * @callback: when all hosts have said what lies in /job
 * @user_data: for @callback
 */
void
inf_job_runner_list_files_async (InfJobRunner *runner, GAsyncReadyCallback callback,
                                 gpointer user_data)
{
  GPtrArray *hosts = inf_job_get_hosts (runner->job);
  g_autoptr (GTask) task = look_new (runner, "", "", 0, callback, user_data);
  Look *look = g_task_get_task_data (task);

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfLeaseClient *client = find_client (runner, host);
      if (!client)
        continue;
      look->n_pending++;
      inf_lease_client_look_async (client, "", 0, runner->cancellable, on_listed,
                                   g_object_ref (task));
    }
  if (look->n_pending == 0)
    return_problem (task);
}

/* Returns: (transfer full) (nullable): (path, size, host) of each file, `a(sts)` */
GVariant *
inf_job_runner_list_files_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

static void ask_next (GTask *task);

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Look *look = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;
  GBytes *bytes = inf_lease_client_look_finish (INF_LEASE_CLIENT (source), result, &error);

  if (bytes)
    {
      g_task_return_pointer (task, bytes, (GDestroyNotify)g_bytes_unref);
      return;
    }
  note_error (look, INF_LEASE_CLIENT (source), error);
  ask_next (g_steal_pointer (&task));
}

/* The hosts are asked one after the other, rank 0's first. @task: (transfer full) */
static void
ask_next (GTask *task)
{
  g_autoptr (GTask) owned = task;
  InfJobRunner *self = g_task_get_source_object (task);
  Look *look = g_task_get_task_data (task);
  GPtrArray *hosts = inf_job_get_hosts (self->job);

  while (look->next < hosts->len)
    {
      const InfJobHost *host = hosts->pdata[look->next++];
      InfLeaseClient *client = find_client (self, host);
      if (!client || (*look->host && !g_str_equal (look->host, host->name)))
        continue;
      inf_lease_client_look_async (client, look->path, look->offset, self->cancellable, on_read,
                                   g_steal_pointer (&owned));
      return;
    }
  return_problem (task);
}

/**
 * inf_job_runner_read_file_async:
 * @host: a host's name; "" for the first that has the file
 * @path: a file in /job
 * @offset: where to begin
 * @callback: when a part of it is here
 * @user_data: for @callback
 */
void
inf_job_runner_read_file_async (InfJobRunner *runner, const char *host, const char *path,
                                guint64 offset, GAsyncReadyCallback callback, gpointer user_data)
{
  ask_next (look_new (runner, host, path, offset, callback, user_data));
}

/* Returns: (transfer full) (nullable): the next part; none at the end of the file */
GBytes *
inf_job_runner_read_file_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
