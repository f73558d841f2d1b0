#include "client-app/jobs/inf-live-file-group.h"

#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-job-view.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

#define MAX_ROWS 30

/**
 * InfLiveFileGroup:
 *
 * The files on the hosts of a running job, each with a button that saves it. They are
 * listed on request.
 */
struct _InfLiveFileGroup
{
  AdwPreferencesGroup parent_instance;
  InfClientModel *model;
  char *id;              /* NULL while no job runs */
  GCancellable *listing; /* NULL until the files are requested */
  GPtrArray *files;      /* of InfJobFileView; NULL until the hosts have replied */
  GPtrArray *rows;
  GtkWidget *filter;
  GVariant *chosen; /* the file that the chooser is open for: (host, name) */
};

G_DEFINE_FINAL_TYPE (InfLiveFileGroup, inf_live_file_group, ADW_TYPE_PREFERENCES_GROUP)

/* A download, which runs in a thread. */
typedef struct
{
  InfDBusJobs1 *jobs;
  char *id;
  char *host;
  char *name;
  GFile *target;
} FileCopy;

static void
file_copy_free (gpointer data)
{
  FileCopy *copy = data;

  g_object_unref (copy->jobs);
  g_object_unref (copy->target);
  g_free (copy->id);
  g_free (copy->host);
  g_free (copy->name);
  g_free (copy);
}

static gboolean
copy_parts (const FileCopy *copy, GOutputStream *stream, GCancellable *cancellable, GError **error)
{
  for (guint64 offset = 0;;)
    {
      g_autoptr (GVariant) part = NULL;

      if (!inf_dbus_jobs1_call_read_file_sync (copy->jobs, copy->id, copy->host, copy->name, offset,
                                               &part, cancellable, error))
        return FALSE;
      if (g_variant_get_size (part) == 0)
        return g_output_stream_close (stream, cancellable, error);
      if (!g_output_stream_write_all (stream, g_variant_get_data (part), g_variant_get_size (part),
                                      NULL, cancellable, error))
        return FALSE;
      offset += g_variant_get_size (part);
    }
}

static void
save_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const FileCopy *copy = task_data;
  gboolean existed = g_file_query_exists (copy->target, NULL);
  GError *error = NULL;
  g_autoptr (GFileOutputStream) stream
      = g_file_replace (copy->target, NULL, FALSE, G_FILE_CREATE_NONE, cancellable, &error);

  if (stream && !copy_parts (copy, G_OUTPUT_STREAM (stream), cancellable, &error))
    {
      /* A cancelled close keeps the original file. */
      g_autoptr (GCancellable) cancelled = g_cancellable_new ();

      g_cancellable_cancel (cancelled);
      g_output_stream_close (G_OUTPUT_STREAM (stream), cancelled, NULL);
      if (!existed)
        g_file_delete (copy->target, NULL, NULL);
    }
  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_boolean (task, TRUE);
}

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientModel) model = user_data;
  g_autoptr (GError) error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    inf_client_model_show_toast (model, _ ("Saved a snapshot of the file"));
  else
    inf_client_model_show_error (model, error);
}

static InfDBusJobs1 *
get_jobs (InfLiveFileGroup *self)
{
  if (!self->id || !inf_client_model_is_up (self->model))
    return NULL;
  return inf_service_get_jobs (inf_client_model_get_service (self->model));
}

/* Copies the file @name on @host to @target, and shows the outcome in a toast. */
void
inf_live_file_group_save (InfLiveFileGroup *self, const char *host, const char *name, GFile *target)
{
  if (!get_jobs (self))
    return;
  FileCopy copy = { g_object_ref (get_jobs (self)), g_strdup (self->id), g_strdup (host),
                    g_strdup (name), g_object_ref (target) };
  g_autoptr (GTask) task = g_task_new (NULL, inf_client_model_get_cancellable (self->model),
                                       on_saved, g_object_ref (self->model));
  g_task_set_task_data (task, g_memdup2 (&copy, sizeof copy), file_copy_free);
  g_task_run_in_thread (task, save_in_thread);
}

static void
close_chooser (InfLiveFileGroup *self)
{
  inf_file_prompt_close (self);
  g_clear_pointer (&self->chosen, g_variant_unref);
}

static void
on_destination_chosen (gpointer self, GFile *target)
{
  const char *host, *name;

  g_variant_get (INF_LIVE_FILE_GROUP (self)->chosen, "(&s&s)", &host, &name);
  inf_live_file_group_save (self, host, name, target);
}

static void
choose_destination (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfLiveFileGroup *self = INF_LIVE_FILE_GROUP (widget);
  const char *name;

  g_variant_get (parameter, "(&s&s)", NULL, &name);
  g_autofree char *base = g_path_get_basename (name);
  close_chooser (self);
  self->chosen = g_variant_ref (parameter);
  GtkFileChooser *chooser = inf_file_prompt_new (self, widget, name, GTK_FILE_CHOOSER_ACTION_SAVE,
                                                 _ ("_Save"), on_destination_chosen);
  gtk_file_chooser_set_current_name (chooser, base);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

static GtkWidget *
make_button (const char *icon, const char *label)
{
  GtkWidget *button = gtk_button_new_from_icon_name (icon);

  gtk_widget_set_valign (button, GTK_ALIGN_CENTER);
  gtk_widget_add_css_class (button, "flat");
  gtk_widget_set_tooltip_text (button, label);
  gtk_accessible_update_property (GTK_ACCESSIBLE (button), GTK_ACCESSIBLE_PROPERTY_LABEL, label,
                                  -1);
  return button;
}

static void
add_row (InfLiveFileGroup *self, const char *name, guint64 size_bytes, const char *host)
{
  g_autofree char *size = inf_ui_format_size (size_bytes);
  g_autofree char *origin = g_strdup_printf (_ ("%s from %s"), size, host);
  g_autofree char *label = g_strdup_printf (_ ("Save %s"), name);
  GtkWidget *button = make_button ("document-save-symbolic", label);
  GtkWidget *row = adw_action_row_new ();

  adw_preferences_row_set_use_markup (ADW_PREFERENCES_ROW (row), FALSE);
  adw_preferences_row_set_title (ADW_PREFERENCES_ROW (row), name);
  adw_action_row_set_subtitle (ADW_ACTION_ROW (row), origin);
  gtk_actionable_set_action_target (GTK_ACTIONABLE (button), "(ss)", host, name);
  gtk_actionable_set_action_name (GTK_ACTIONABLE (button), "job-files.save");
  adw_action_row_add_suffix (ADW_ACTION_ROW (row), button);
  adw_preferences_group_add (ADW_PREFERENCES_GROUP (self), row);
  g_ptr_array_add (self->rows, row);
}

static void
show_files (InfLiveFileGroup *self)
{
  AdwPreferencesGroup *group = ADW_PREFERENCES_GROUP (self);
  guint n_files = self->files ? self->files->len : 0;
  const char *wanted
      = n_files > MAX_ROWS ? gtk_editable_get_text (GTK_EDITABLE (self->filter)) : "";

  while (self->rows->len > 0)
    adw_preferences_group_remove (group, g_ptr_array_steal_index (self->rows, 0));
  /* A hidden row would leave the frame of an empty list. */
  if (n_files > MAX_ROWS && !gtk_widget_get_parent (self->filter))
    adw_preferences_group_add (group, self->filter);
  else if (n_files <= MAX_ROWS && gtk_widget_get_parent (self->filter))
    adw_preferences_group_remove (group, self->filter);
  for (guint i = 0; i < n_files && self->rows->len < MAX_ROWS; i++)
    {
      const InfJobFileView *file = self->files->pdata[i];

      if (strstr (file->name, wanted))
        add_row (self, file->name, file->size_bytes, file->host);
    }
  g_autofree char *count = g_strdup_printf (_ ("%'u of %'u"), self->rows->len, n_files);
  if (!self->files)
    adw_preferences_group_set_description (
        group, _ ("Files that the running job has written on its hosts"));
  else
    adw_preferences_group_set_description (group, n_files > 0 ? count : _ ("None yet"));
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) files = NULL;

  inf_dbus_jobs1_call_list_files_finish (INF_DBUS_JOBS1 (source), &files, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  InfLiveFileGroup *self = user_data;
  if (error)
    inf_client_model_show_error (self->model, error);
  self->files = files ? inf_reply_decode_list (&inf_job_file_view_type, files) : NULL;
  show_files (self);
}

static void
clear_files (InfLiveFileGroup *self)
{
  g_cancellable_cancel (self->listing);
  g_clear_object (&self->listing);
  g_clear_pointer (&self->files, g_ptr_array_unref);
}

static void
list_files (InfLiveFileGroup *self)
{
  if (!get_jobs (self))
    return;
  clear_files (self);
  self->listing = g_cancellable_new ();
  adw_preferences_group_set_description (ADW_PREFERENCES_GROUP (self), _ ("Loading files…"));
  inf_dbus_jobs1_call_list_files (get_jobs (self), self->id, self->listing, on_listed, self);
}

static void
inf_live_file_group_dispose (GObject *object)
{
  InfLiveFileGroup *self = INF_LIVE_FILE_GROUP (object);

  clear_files (self);
  close_chooser (self);
  g_clear_pointer (&self->id, g_free);
  g_clear_pointer (&self->rows, g_ptr_array_unref);
  g_clear_object (&self->filter);
  g_clear_object (&self->model);
  G_OBJECT_CLASS (inf_live_file_group_parent_class)->dispose (object);
}

static void
inf_live_file_group_class_init (InfLiveFileGroupClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_live_file_group_dispose;
  gtk_widget_class_install_action (GTK_WIDGET_CLASS (klass), "job-files.save", "(ss)",
                                   choose_destination);
}

static void
inf_live_file_group_init (InfLiveFileGroup *self)
{
  AdwPreferencesGroup *group = ADW_PREFERENCES_GROUP (self);
  GtkWidget *button = make_button ("view-refresh-symbolic", _ ("List Files"));

  self->rows = g_ptr_array_new ();
  self->filter
      = g_object_ref_sink (g_object_new (ADW_TYPE_ENTRY_ROW, "title", _ ("Filter by Name"), NULL));
  g_signal_connect_swapped (self->filter, "changed", G_CALLBACK (show_files), self);
  g_signal_connect_swapped (button, "clicked", G_CALLBACK (list_files), self);
  adw_preferences_group_set_title (group, _ ("Live Files"));
  adw_preferences_group_set_header_suffix (group, button);
}

/* @id: (nullable): the ID of a running job; %NULL hides the group */
void
inf_live_file_group_set_job (InfLiveFileGroup *self, InfClientModel *model, const char *id)
{
  gtk_widget_set_visible (GTK_WIDGET (self), id != NULL);
  if (g_strcmp0 (self->id, id) == 0)
    return;
  g_set_object (&self->model, model);
  g_free (self->id);
  self->id = g_strdup (id);
  close_chooser (self);
  clear_files (self);
  show_files (self);
}
