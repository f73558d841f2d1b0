#include "client-app/submit/inf-job-file-open.h"

#include "libinfinity/spec/inf-job-file.h"
#include "libinfinity/spec/inf-job-script.h"
#include "libinfinity/views/inf-notices.h"

typedef struct
{
  char *path;
  char *folder;
  GPtrArray *notices;
} Opening;

static void
opening_free (gpointer data)
{
  Opening *opening = data;

  g_free (opening->path);
  g_free (opening->folder);
  g_clear_pointer (&opening->notices, g_ptr_array_unref);
  g_free (opening);
}

static InfJobSpec *
read_job (const char *path, const char *folder, GPtrArray *notices, GError **error)
{
  if (g_str_has_suffix (path, INF_JOB_FILE_SUFFIX)
      || inf_job_script_classify (path) == INF_SCRIPT_NONE)
    return inf_job_file_read (path, error);
  g_autoptr (InfJobSpec) spec = inf_record_new (&inf_job_spec_type);
  inf_set_string (&spec->program, g_strdup (path));
  spec->working_dir = g_strdup (folder);
  return inf_job_script_apply (spec, path, notices, error) ? g_steal_pointer (&spec) : NULL;
}

static void
read_in_thread (GTask *task, gpointer source, gpointer data, GCancellable *cancellable)
{
  Opening *opening = data;
  GError *error = NULL;

  opening->notices = inf_record_list_new ();
  InfJobSpec *spec = read_job (opening->path, opening->folder, opening->notices, &error);

  if (spec)
    g_task_return_pointer (task, spec, inf_record_unref);
  else
    g_task_return_error (task, error);
}

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  GError *error = NULL;
  InfJobSpec *spec = g_task_propagate_pointer (G_TASK (result), &error);

  if (spec)
    g_task_return_pointer (task, spec, inf_record_unref);
  else
    g_task_return_error (task, error);
}

/**
 * inf_job_file_open_async:
 * @folder: (nullable): where a job script starts, instead of in its own folder
 *
 * Reads an untrusted job file or job script. infinityd asks about its paths at submission.
 */
void
inf_job_file_open_async (GtkWidget *parent, const char *path, const char *folder,
                         GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (parent, NULL, callback, user_data);
  /* A thread must not hold the last reference to a widget. */
  g_autoptr (GTask) reading = g_task_new (NULL, NULL, on_read, task);
  Opening *opening = g_new (Opening, 1);

  *opening = (Opening){ .path = g_strdup (path), .folder = g_strdup (folder) };
  g_task_set_task_data (task, opening, opening_free);
  g_task_set_task_data (reading, opening, NULL);
  g_task_run_in_thread (reading, read_in_thread);
}

/* Returns (transfer full) the job specification. @ret_notice gets a sentence about the ignored
 * directives of a job script, or NULL. */
InfJobSpec *
inf_job_file_open_finish (GAsyncResult *result, char **ret_notice, GError **error)
{
  Opening *opening = g_task_get_task_data (G_TASK (result));
  InfJobSpec *spec = g_task_propagate_pointer (G_TASK (result), error);

  if (spec)
    *ret_notice = inf_notices_find_topic (opening->notices, INF_TOPIC_SUBMISSION)
                      ? inf_notices_explain (opening->notices, INF_TOPIC_SUBMISSION,
                                             INF_CAUSE_STYLE_SENTENCE)
                      : NULL;
  return spec;
}
