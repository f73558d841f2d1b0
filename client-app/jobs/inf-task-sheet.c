#include "client-app/jobs/inf-task-sheet.h"

#include "client-app/jobs/inf-sheet-layout.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/views/inf-sheet.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/inf-message-dialog.h"

#include <glib/gi18n.h>

/* A large table is loaded less often, so that this takes a small part of the time. */
#define PAUSE_FACTOR 4
#define MIN_PAUSE_MS 300
#define MAX_PAUSE_MS 5000

/**
 * InfTaskSheet:
 *
 * The CSV table of an array's tasks, a workflow's steps or a project's jobs. Emits "loaded" after
 * each attempt to load it.
 */
struct _InfTaskSheet
{
  GObject parent_instance;

  InfService *service;
  InfJobItem *job;  /* NULL for a project */
  InfJobList *jobs; /* NULL for a job, like @project */
  char *project;
  InfCsv *table; /* or NULL */
  InfSheetLayout layout;
  char *problem; /* or NULL */

  GCancellable *cancellable;
  char *version;     /* of the last request; see dup_version() */
  gint64 started_us; /* of the request in progress, or 0 */
  guint pause_id;

  GtkWidget *parent; /* of the download; weak */
  GFile *destination;
};

G_DEFINE_FINAL_TYPE (InfTaskSheet, inf_task_sheet, G_TYPE_OBJECT)

static void
append_version (GString *version, const InfJobView *job)
{
  const InfArrayView *tasks = inf_job_view_get_tasks (job);

  g_string_append_printf (version, "%s %d %u", job->id, job->state, job->attempt);
  if (tasks)
    g_string_append_printf (version, " %u %u %u %u %u %u", tasks->n_tasks, tasks->n_running,
                            tasks->n_done, tasks->n_failed, tasks->n_cancelled, tasks->n_discarded);
}

/* Returns: (transfer full): a text that changes when the table does */
static char *
dup_version (InfTaskSheet *self)
{
  GString *version = g_string_new (NULL);

  if (self->job)
    append_version (version, &self->job->view);
  for (guint i = 0; self->jobs && i < g_list_model_get_n_items (G_LIST_MODEL (self->jobs)); i++)
    {
      g_autoptr (InfJobItem) job = g_list_model_get_item (G_LIST_MODEL (self->jobs), i);

      if (!job->is_removed && inf_path_is_within (job->view.project, self->project))
        append_version (version, &job->view);
    }
  return g_string_free (version, FALSE);
}

static void
end_pause (gpointer user_data)
{
  InfTaskSheet *self = user_data;

  self->pause_id = 0;
  inf_task_sheet_refresh (self);
}

/* @error: (nullable) */
static void
end_request (InfTaskSheet *self, GError *error)
{
  gint64 taken_ms = (g_get_monotonic_time () - self->started_us) / G_TIME_SPAN_MILLISECOND;

  self->started_us = 0;
  g_clear_pointer (&self->problem, g_free);
  if (error)
    {
      g_dbus_error_strip_remote_error (error);
      self->problem = g_strdup (error->message);
      /* The job's next change retries. */
      g_clear_pointer (&self->version, g_free);
    }
  else
    self->pause_id = g_timeout_add_once (
        (guint)CLAMP (PAUSE_FACTOR * taken_ms, MIN_PAUSE_MS, MAX_PAUSE_MS), end_pause, self);
  g_signal_emit_by_name (self, "loaded");
}

typedef struct
{
  InfCsv *table; /* NULL if it has no rows */
  InfSheetLayout layout;
} Parsed;

static void
parsed_free (Parsed *parsed)
{
  g_clear_pointer (&parsed->table, inf_csv_unref);
  g_free (parsed);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Parsed, parsed_free)

static void
parse_in_thread (GTask *task, gpointer source, gpointer bytes, GCancellable *cancellable)
{
  Parsed *parsed = g_new0 (Parsed, 1);

  parsed->table = inf_csv_parse_table (bytes);
  if (parsed->table)
    inf_sheet_layout_init (&parsed->layout, parsed->table);
  g_task_return_pointer (task, parsed, (GDestroyNotify)parsed_free);
}

static void
on_parsed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfTaskSheet *self = user_data;
  g_autoptr (Parsed) parsed = g_task_propagate_pointer (G_TASK (result), NULL);

  /* The only error is that the sheet was destroyed. */
  if (!parsed)
    return;
  g_clear_pointer (&self->table, inf_csv_unref);
  self->table = g_steal_pointer (&parsed->table);
  self->layout = parsed->layout;
  end_request (self, NULL);
}

static void
open_async (InfTaskSheet *self, InfDBusJobs1 *jobs, GCancellable *cancellable,
            GAsyncReadyCallback callback)
{
  if (self->job)
    inf_dbus_jobs1_call_open_task_table (jobs, self->job->view.id, "", NULL, cancellable, callback,
                                         self);
  else
    inf_dbus_jobs1_call_open_table (jobs, self->project, (const char *[]){ NULL }, "",
                                    inf_sheet_format_names[INF_SHEET_CSV], NULL, cancellable,
                                    callback, self);
}

/* Returns: (transfer full) (nullable): the CSV text. Both methods have the same reply */
static GBytes *
open_finish (GObject *jobs, GAsyncResult *result, GError **error)
{
  g_autoptr (GUnixFDList) files = NULL;
  g_autoptr (GVariant) reply
      = g_dbus_proxy_call_with_unix_fd_list_finish (G_DBUS_PROXY (jobs), &files, result, error);

  return reply ? inf_reply_map_file (files, error) : NULL;
}

static void
on_opened (GObject *jobs, GAsyncResult *result, gpointer user_data)
{
  InfTaskSheet *self = user_data;
  g_autoptr (GError) error = NULL;
  GBytes *bytes = open_finish (jobs, result, &error);

  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  if (!bytes)
    {
      end_request (self, error);
      return;
    }
  g_autoptr (GTask) task = g_task_new (NULL, self->cancellable, on_parsed, self);
  g_task_set_task_data (task, bytes, (GDestroyNotify)g_bytes_unref);
  g_task_run_in_thread (task, parse_in_thread);
}

/* Loads the table soon, if a job has changed. */
void
inf_task_sheet_refresh (InfTaskSheet *self)
{
  InfDBusJobs1 *jobs = inf_service_get_jobs (self->service);
  gboolean has_rows
      = !self->job || (inf_job_view_get_tasks (&self->job->view) && !self->job->is_removed);

  if (!jobs || !has_rows || self->started_us != 0 || self->pause_id != 0)
    return;
  g_autofree char *version = dup_version (self);
  if (g_strcmp0 (version, self->version) == 0)
    return;
  inf_set_string (&self->version, g_steal_pointer (&version));
  self->started_us = g_get_monotonic_time ();
  open_async (self, jobs, self->cancellable, on_opened);
}

/* Returns: (transfer none) (nullable): the last table that was loaded */
InfCsv *
inf_task_sheet_get_table (InfTaskSheet *self)
{
  return self->table;
}

/* Returns: (transfer none): how to show that table */
const InfCsvLayout *
inf_task_sheet_get_layout (InfTaskSheet *self, gboolean is_narrow)
{
  return is_narrow ? &self->layout.narrow : &self->layout.wide;
}

/* Returns: (nullable): why the last attempt has failed */
const char *
inf_task_sheet_get_problem (InfTaskSheet *self)
{
  return self->problem;
}

static void
on_downloaded (GObject *jobs, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfTaskSheet) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) bytes = open_finish (jobs, result, &error);

  if (!self->parent)
    return;
  if (bytes)
    {
      inf_file_prompt_save_bytes (self->parent, self->destination, bytes);
      return;
    }
  g_dbus_error_strip_remote_error (error);
  inf_message_dialog_show (GTK_WINDOW (self->parent), _ ("Could Not Save File"), error->message);
}

/* The table on the screen may be a few seconds old, so this requests a new one. */
static void
on_destination_chosen (gpointer user_data, GFile *file)
{
  InfTaskSheet *self = user_data;
  InfDBusJobs1 *jobs = inf_service_get_jobs (self->service);

  g_set_object (&self->destination, file);
  if (jobs)
    open_async (g_object_ref (self), jobs, NULL, on_downloaded);
  else if (self->parent)
    inf_message_dialog_show (GTK_WINDOW (self->parent), _ ("Could Not Save File"),
                             _ ("Infinity Is Not Running"));
}

/* Lets the user save the table. */
void
inf_task_sheet_download (InfTaskSheet *self, GtkWidget *parent)
{
  g_autofree char *base
      = self->job ? g_strdup (self->job->view.name) : g_path_get_basename (self->project);
  g_autofree char *name = g_strconcat (base, ".csv", NULL);
  GtkFileChooser *chooser
      = inf_file_prompt_new (self, parent, _ ("Save Table"), GTK_FILE_CHOOSER_ACTION_SAVE,
                             _ ("_Save"), on_destination_chosen);

  g_set_weak_pointer (&self->parent, GTK_WIDGET (gtk_widget_get_root (parent)));
  gtk_file_chooser_set_current_name (chooser, name);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

static void
inf_task_sheet_finalize (GObject *object)
{
  InfTaskSheet *self = INF_TASK_SHEET (object);

  g_cancellable_cancel (self->cancellable);
  g_object_unref (self->cancellable);
  g_clear_handle_id (&self->pause_id, g_source_remove);
  g_clear_pointer (&self->table, inf_csv_unref);
  g_clear_weak_pointer (&self->parent);
  g_clear_object (&self->destination);
  g_object_unref (self->service);
  g_clear_object (&self->job);
  g_clear_object (&self->jobs);
  g_free (self->project);
  g_free (self->problem);
  g_free (self->version);
  G_OBJECT_CLASS (inf_task_sheet_parent_class)->finalize (object);
}

static void
inf_task_sheet_class_init (InfTaskSheetClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_task_sheet_finalize;
  g_signal_new ("loaded", INF_TYPE_TASK_SHEET, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
}

static void
inf_task_sheet_init (InfTaskSheet *self)
{
  self->cancellable = g_cancellable_new ();
}

InfTaskSheet *
inf_task_sheet_new (InfService *service, InfJobItem *job)
{
  InfTaskSheet *self = g_object_new (INF_TYPE_TASK_SHEET, NULL);

  self->service = g_object_ref (service);
  self->job = g_object_ref (job);
  return self;
}

/* Returns: (transfer full): a sheet that refreshes itself when @jobs change */
InfTaskSheet *
inf_task_sheet_new_for_project (InfService *service, InfJobList *jobs, const char *folder)
{
  static const char *const signals[] = { "items-changed", "job-changed", "loaded" };
  InfTaskSheet *self = g_object_new (INF_TYPE_TASK_SHEET, NULL);

  self->service = g_object_ref (service);
  self->jobs = g_object_ref (jobs);
  self->project = g_strdup (folder);
  for (guint i = 0; i < G_N_ELEMENTS (signals); i++)
    g_signal_connect_object (jobs, signals[i], G_CALLBACK (inf_task_sheet_refresh), self,
                             G_CONNECT_SWAPPED);
  return self;
}
