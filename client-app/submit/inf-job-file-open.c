#include "client-app/submit/inf-job-file-open.h"

#include "client-app/submit/inf-path-dialog.h"
#include "common/inf-sanitize.h"
#include "libinfinity/spec/inf-job-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-script.h"
#include "libinfinity/spec/inf-path-review.h"

#include <glib/gi18n.h>

typedef struct
{
  char *path;
  char *folder;
  gboolean may_ask;
  InfJobSpec *spec;
  char *notice;
  char **risky_paths; /* those that need confirmation, escaped */
  char **uses;        /* what the job does with each of them */
} Opening;

static void
opening_free (gpointer data)
{
  Opening *opening = data;

  g_free (opening->path);
  g_free (opening->folder);
  g_free (opening->notice);
  inf_record_unref (opening->spec);
  g_strfreev (opening->risky_paths);
  g_strfreev (opening->uses);
  g_free (opening);
}

static InfJobSpec *
read_job (const char *path, const char *folder, char **ret_notice, GError **error)
{
  if (g_str_has_suffix (path, INF_JOB_FILE_SUFFIX) || !inf_job_script_recognize (path))
    return inf_job_paths_read_file (path, error);
  g_autoptr (InfJobSpec) spec = inf_record_new (&inf_job_spec_type);
  inf_set_string (&spec->program, g_strdup (path));
  spec->working_dir = g_strdup (folder);
  return inf_job_script_apply (spec, path, ret_notice, error) ? g_steal_pointer (&spec) : NULL;
}

/* A job script's project is covered by the question of inf_offer_dialog_begin(). */
static gboolean
is_project_of_script (const InfJobSpec *spec, const InfJobPath *path)
{
  g_autofree char *project = inf_path_resolve (inf_job_spec_get_project_dir (spec));

  return spec->gets_named_files && spec->is_project_implied && g_str_equal (path->path, project);
}

static void
read_and_review (GTask *task, gpointer source, gpointer data, GCancellable *cancellable)
{
  Opening *opening = data;
  GError *error = NULL;
  g_autoptr (GStrvBuilder) risky_paths = g_strv_builder_new ();
  g_autoptr (GStrvBuilder) uses = g_strv_builder_new ();

  opening->spec = read_job (opening->path, opening->folder, &opening->notice, &error);
  if (!opening->spec)
    {
      g_task_return_error (task, error);
      return;
    }
  /* A script in a subfolder may use the whole project, like one at the top. */
  g_autofree char *top
      = opening->folder ? g_build_filename (opening->folder, "script", NULL) : NULL;
  g_autoptr (GPtrArray) paths = inf_job_paths_list (top ?: opening->path, opening->spec, NULL);
  for (guint i = 0; i < paths->len; i++)
    {
      const InfJobPath *path = paths->pdata[i];

      if (path->risk == INF_JOB_PATH_SAFE || is_project_of_script (opening->spec, path))
        continue;
      g_autofree char *shown = inf_sanitize_path (path->path);

      g_strv_builder_add (risky_paths, shown);
      g_strv_builder_add (uses, path->is_destination ? _ ("The job writes here")
                                                     : _ ("The job sends this"));
    }
  opening->risky_paths = g_strv_builder_end (risky_paths);
  opening->uses = g_strv_builder_end (uses);
  g_task_return_boolean (task, TRUE);
}

static void
on_answered (gboolean is_approved, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;

  if (is_approved)
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_new_error (task, G_IO_ERROR, G_IO_ERROR_CANCELLED, "not confirmed");
}

static void
confirm_paths (GTask *task, GtkWindow *window, const Opening *opening)
{
  const InfPathQuestion question = {
    .heading = _ ("Allow Access to These Files?"),
    .body = _ ("This job file uses paths that may not belong to it. The owners of other nodes can "
               "read every file that a job sends."),
    .verb = _ ("_Allow"),
    .paths = opening->risky_paths,
    .notes = opening->uses,
  };

  inf_path_dialog_ask (window, &question, on_answered, g_object_ref (task));
}

static void
on_reviewed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Opening *opening = g_task_get_task_data (task);
  GtkRoot *root = gtk_widget_get_root (g_task_get_source_object (task));
  GError *error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    g_task_return_error (task, error);
  else if (!root)
    g_task_return_new_error (task, G_IO_ERROR, G_IO_ERROR_CANCELLED, "the window was closed");
  else if (opening->risky_paths[0] && !opening->may_ask)
    g_task_return_new_error (task, G_IO_ERROR, G_IO_ERROR_PERMISSION_DENIED, "%s",
                             _ ("This script uses paths that need your approval. Click its project "
                                "under Recent Projects."));
  else if (opening->risky_paths[0])
    confirm_paths (task, GTK_WINDOW (root), opening);
  else
    g_task_return_boolean (task, TRUE);
}

/**
 * inf_job_file_open_async:
 * @folder: (nullable): where a job script starts, instead of in its own folder
 * @may_ask: %FALSE to fail instead of asking, for a file that the user has not just chosen
 *
 * Reads an untrusted job file or job script. If it uses paths that may be private, asks the user
 * first.
 */
void
inf_job_file_open_async (GtkWidget *parent, const char *path, const char *folder, gboolean may_ask,
                         GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (parent, NULL, callback, user_data);
  g_autoptr (GTask) review = g_task_new (NULL, NULL, on_reviewed, task);
  Opening *opening = g_new (Opening, 1);

  *opening = (Opening){ .path = g_strdup (path), .folder = g_strdup (folder), .may_ask = may_ask };
  g_task_set_task_data (task, opening, opening_free);
  g_task_set_task_data (review, opening, NULL);
  g_task_run_in_thread (review, read_and_review);
}

/* Returns (transfer full) the job specification. Fails with %G_IO_ERROR_CANCELLED if the user did
 * not confirm. @ret_notice gets a sentence about the ignored directives of a job script, or NULL.
 */
InfJobSpec *
inf_job_file_open_finish (GAsyncResult *result, char **ret_notice, GError **error)
{
  Opening *opening = g_task_get_task_data (G_TASK (result));

  if (!g_task_propagate_boolean (G_TASK (result), error))
    return NULL;
  *ret_notice = g_strdup (opening->notice);
  return inf_record_ref (opening->spec);
}
