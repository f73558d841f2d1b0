#include "client-app/jobs/inf-array-panel.h"

#include "client-app/jobs/inf-array-map.h"
#include "libinfinity/client/inf-reply.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-ui-format.h"
#include "widgets/log/inf-log-view.h"

#include <glib/gi18n.h>
#include <string.h>

/**
 * InfArrayPanel:
 *
 * The map of an array's tasks, with the state and the output of the chosen one.
 */
struct _InfArrayPanel
{
  GtkBox parent_instance;

  InfService *service;
  InfJobItem *job;
  int position;           /* of the chosen task, or of the first candidate; -1 for none */
  gboolean seeks_failure; /* the search continues in the next group if no candidate has failed */
  InfArrayTaskView *task; /* the task that is shown, or NULL */
  guint64 log_bytes;
  GCancellable *loading; /* set while a request is pending */
  gboolean is_stale;     /* the array has changed since that request */

  InfArrayMap *map;
  GtkFlowBox *legend;
  GtkLabel *scale;
  GtkLabel *status;
  GtkWidget *next_failed;
  InfLogView *log;
};

G_DEFINE_FINAL_TYPE (InfArrayPanel, inf_array_panel, GTK_TYPE_BOX)

static const char *const state_labels[] = {
  [INF_ARRAY_TASK_QUEUED] = N_ ("Waiting"),      [INF_ARRAY_TASK_RUNNING] = N_ ("Running"),
  [INF_ARRAY_TASK_DONE] = N_ ("Finished"),       [INF_ARRAY_TASK_FAILED] = N_ ("Failed"),
  [INF_ARRAY_TASK_CANCELLED] = N_ ("Cancelled"),
};

static void choose (InfArrayPanel *self, int position, int n_candidates);
static void read_log (InfArrayPanel *self, GObject *jobs);

static int
get_group_size (InfArrayPanel *self)
{
  return (int)MAX (self->job->view.array.group_size, 1);
}

static void
update_map (InfArrayPanel *self)
{
  inf_array_map_set (self->map, self->job->view.array.map,
                     self->position < 0 ? -1 : self->position / get_group_size (self));
}

static void
finish_loading (InfArrayPanel *self, GError *error)
{
  g_clear_object (&self->loading);
  if (error)
    g_dbus_error_strip_remote_error (error);
  inf_log_view_set_loading (self->log, FALSE);
  inf_log_view_set_error (self->log, error ? error->message : NULL);
  if (self->is_stale)
    choose (self, self->position, 1);
}

static void
on_log_read (GObject *jobs, GAsyncResult *result, gpointer user_data)
{
  InfArrayPanel *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) data = NULL;

  if (inf_dbus_jobs1_call_read_task_log_finish (INF_DBUS_JOBS1 (jobs), &data, result, &error)
      && g_variant_get_size (data) > 0)
    {
      inf_log_view_append (self->log, g_variant_get_data (data), g_variant_get_size (data));
      self->log_bytes += g_variant_get_size (data);
      read_log (self, jobs);
    }
  else if (!g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    finish_loading (self, error);
}

static void
read_log (InfArrayPanel *self, GObject *jobs)
{
  inf_dbus_jobs1_call_read_task_log (INF_DBUS_JOBS1 (jobs), self->job->view.id, self->task->index,
                                     self->log_bytes, self->loading, on_log_read, self);
}

/* "Task 7 · data/x.fa · Failed · exit status 1 · elm · 4 s" */
static char *
describe_task (const InfArrayTaskView *task)
{
  g_autofree char *status = g_strdup_printf (_ ("exit status %d"), task->exit_status);
  g_autofree char *time = inf_ui_format_run_time (task->run_us);
  /* A screen reader would repeat the text every second if it had the time of a running task. */
  const char *parts[] = { task->value,
                          _ (state_labels[task->state]),
                          task->exit_status > 0 ? status : "",
                          task->reason,
                          task->host,
                          task->exit_status >= 0 ? time : "" };
  GString *text = g_string_new (NULL);

  g_string_printf (text, _ ("Task %u"), task->index);
  for (guint i = 0; i < G_N_ELEMENTS (parts); i++)
    if (*parts[i])
      g_string_append_printf (text, " · %s", parts[i]);
  return g_string_free (text, FALSE);
}

static void
show_task (InfArrayPanel *self, InfArrayTaskView *task)
{
  g_autoptr (InfArrayTaskView) before = self->task;
  g_autofree char *text = describe_task (task);

  self->task = inf_record_ref (task);
  if (before && g_str_equal (text, gtk_label_get_text (self->status)))
    return;
  gtk_label_set_text (self->status, text);
  gtk_accessible_update_property (GTK_ACCESSIBLE (self->map), GTK_ACCESSIBLE_PROPERTY_LABEL, text,
                                  -1);
  self->log_bytes = 0;
  inf_log_view_clear (self->log);
  inf_log_view_set_loading (self->log, TRUE);
  inf_log_view_set_empty (
      self->log, task->state < INF_ARRAY_TASK_DONE ? _ ("No Output Yet") : _ ("No Output"), NULL);
}

/* Chooses the first failed task from @position on, or else from the start. */
static void
find_failure (InfArrayPanel *self, int position)
{
  const char *map = self->job->view.array.map;
  int size = get_group_size (self), n_skipped = position % size;
  const char *start = map + MIN ((gsize)(position / size), strlen (map));
  const char *found = strchr (start, 'f') ?: strchr (map, 'f');

  if (!found)
    return;
  if (found != start)
    n_skipped = 0;
  choose (self, (int)(found - map) * size + n_skipped, size - n_skipped);
  self->seeks_failure = n_skipped > 0;
}

static void
on_listed (GObject *jobs, GAsyncResult *result, gpointer user_data)
{
  InfArrayPanel *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = NULL;
  guint i = 0;

  inf_dbus_jobs1_call_list_array_tasks_finish (INF_DBUS_JOBS1 (jobs), NULL, &reply, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_autoptr (GPtrArray) tasks
      = reply ? inf_reply_decode_list (&inf_array_task_view_type, reply) : NULL;
  guint n_tasks = tasks ? tasks->len : 0;
  int size = get_group_size (self);

  while (i < n_tasks && ((InfArrayTaskView *)tasks->pdata[i])->state != INF_ARRAY_TASK_FAILED)
    i++;
  if (i == n_tasks && self->seeks_failure && strchr (self->job->view.array.map, 'f'))
    find_failure (self, (self->position / size + 1) * size);
  else if (n_tasks == 0)
    finish_loading (self, error);
  else
    {
      i = i < n_tasks ? i : 0;
      self->position += (int)i;
      show_task (self, tasks->pdata[i]);
      read_log (self, jobs);
    }
}

/* Shows the first failed task of the @n_candidates from @position on, or else the first of them. */
static void
choose (InfArrayPanel *self, int position, int n_candidates)
{
  InfDBusJobs1 *jobs = inf_service_get_jobs (self->service);

  g_cancellable_cancel (self->loading);
  g_clear_object (&self->loading);
  if (!jobs)
    return;
  self->loading = g_cancellable_new ();
  self->position = position;
  self->is_stale = FALSE;
  self->seeks_failure = FALSE;
  update_map (self);
  gtk_widget_set_visible (GTK_WIDGET (self->log), TRUE);
  inf_dbus_jobs1_call_list_array_tasks (jobs, self->job->view.id, "", position, n_candidates,
                                        self->loading, on_listed, self);
}

static void
on_cell_chosen (InfArrayPanel *self, int cell)
{
  choose (self, cell * get_group_size (self), get_group_size (self));
}

static void
on_previous (InfArrayPanel *self)
{
  choose (self, (self->position > 0 ? self->position : (int)self->job->view.array.n_tasks) - 1, 1);
}

static void
on_next (InfArrayPanel *self)
{
  choose (self, (self->position + 1) % (int)MAX (self->job->view.array.n_tasks, 1), 1);
}

static void
on_next_failed (InfArrayPanel *self)
{
  find_failure (self, self->position + 1);
}

static void
update (InfArrayPanel *self)
{
  const InfArrayView *array = &self->job->view.array;
  g_autofree char *scale = g_strdup_printf (
      ngettext ("%u task per square", "%u tasks per square", array->group_size), array->group_size);

  update_map (self);
  gtk_label_set_text (self->scale, array->group_size > 1 ? scale : "");
  gtk_widget_set_visible (self->next_failed, array->n_failed > 0);
  if (self->loading)
    self->is_stale = TRUE;
  else if (self->position >= 0)
    choose (self, self->position, 1);
  else if (!self->job->is_active)
    find_failure (self, 0);
}

static void
inf_array_panel_dispose (GObject *object)
{
  InfArrayPanel *self = INF_ARRAY_PANEL (object);

  g_cancellable_cancel (self->loading);
  g_clear_object (&self->loading);
  g_clear_object (&self->service);
  g_clear_object (&self->job);
  g_clear_pointer (&self->task, inf_record_unref);
  G_OBJECT_CLASS (inf_array_panel_parent_class)->dispose (object);
}

static void
inf_array_panel_class_init (InfArrayPanelClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_array_panel_dispose;
  g_type_ensure (INF_TYPE_ARRAY_MAP);
  g_type_ensure (INF_TYPE_LOG_VIEW);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-array-panel.ui");
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, map);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, legend);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, scale);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, status);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, next_failed);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, log);
  gtk_widget_class_bind_template_callback (widget_class, on_cell_chosen);
  gtk_widget_class_bind_template_callback (widget_class, on_previous);
  gtk_widget_class_bind_template_callback (widget_class, on_next);
  gtk_widget_class_bind_template_callback (widget_class, on_next_failed);
}

static void
inf_array_panel_init (InfArrayPanel *self)
{
  self->position = -1;
  gtk_widget_init_template (GTK_WIDGET (self));
  for (guint i = 0; i < G_N_ELEMENTS (state_labels); i++)
    {
      GtkWidget *entry = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 6);
      GtkWidget *sample = inf_accessible_new_hidden (INF_TYPE_ARRAY_MAP);

      inf_array_map_set (INF_ARRAY_MAP (sample), (char[]){ *inf_array_task_state_names[i], 0 }, -1);
      gtk_widget_set_valign (sample, GTK_ALIGN_CENTER);
      gtk_box_append (GTK_BOX (entry), sample);
      gtk_box_append (GTK_BOX (entry), gtk_label_new (_ (state_labels[i])));
      gtk_flow_box_append (self->legend, entry);
      gtk_widget_set_focusable (gtk_widget_get_parent (entry), FALSE);
    }
}

/* @job must be an array. */
GtkWidget *
inf_array_panel_new (InfService *service, InfJobItem *job)
{
  InfArrayPanel *self = g_object_new (INF_TYPE_ARRAY_PANEL, NULL);

  self->service = g_object_ref (service);
  self->job = g_object_ref (job);
  g_signal_connect_object (job, "changed", G_CALLBACK (update), self, G_CONNECT_SWAPPED);
  update (self);
  return GTK_WIDGET (self);
}
