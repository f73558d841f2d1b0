#include "client-app/jobs/inf-array-panel.h"

#include "client-app/jobs/inf-array-map.h"
#include "client-app/jobs/inf-task-columns.h"
#include "client-app/jobs/inf-task-list.h"
#include "libinfinity/client/inf-reply.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-list-view.h"
#include "widgets/inf-ui-format.h"
#include "widgets/log/inf-log-view.h"
#include "widgets/plot/inf-plot.h"

#include <glib/gi18n.h>
#include <string.h>

/**
 * InfArrayPanel:
 *
 * The tasks of an array or the steps of a workflow: a map, a plot of their answers, a table, and
 * the output of the selected one. Emits "plotted" when it has received the answers.
 */
struct _InfArrayPanel
{
  GtkBox parent_instance;

  InfService *service;
  InfJobItem *job;
  InfTaskList *list;
  InfTaskItem *task;       /* the selected one, or NULL */
  gboolean is_user_choice; /* if not, the selection follows the most common error */

  GCancellable *searching; /* set while the candidates are being listed */
  guint first_candidate;
  gboolean seeks_failure; /* the search continues in the next group if no candidate has failed */

  GCancellable *reading; /* set while the task's output is being read */
  guint64 log_bytes;

  GCancellable *plotting; /* set while the answers are being listed */
  guint n_plotted;        /* the tasks that were done at that request */

  GtkLabel *heading;
  InfArrayMap *map;
  GtkFlowBox *legend;
  GtkLabel *scale;
  GtkWidget *figure;
  InfPlot *plot;
  GtkColumnView *table;
  GtkSingleSelection *selection;
  GtkLabel *problem;
  GtkWidget *output;
  GtkLabel *status;
  GtkWidget *next_failed;
  InfLogView *log;
};

G_DEFINE_FINAL_TYPE (InfArrayPanel, inf_array_panel, GTK_TYPE_BOX)

static void search (InfArrayPanel *self, guint position, guint n_candidates);
static void read_log (InfArrayPanel *self);
static void update_plot (InfArrayPanel *self);

static const InfArrayView *
get_tasks (InfArrayPanel *self)
{
  return inf_job_view_get_tasks (&self->job->view);
}

static guint
get_group_size (InfArrayPanel *self)
{
  return MAX (get_tasks (self)->group_size, 1);
}

static void
cancel (GCancellable **request)
{
  g_cancellable_cancel (*request);
  g_clear_object (request);
}

static void
update_map (InfArrayPanel *self)
{
  inf_array_map_set (self->map, get_tasks (self)->map,
                     self->task ? (int)(self->task->position / get_group_size (self)) : -1);
}

/* @message: (nullable): why the tasks could not be listed */
static void
show_problem (InfArrayPanel *self, const char *message)
{
  g_autofree char *text = NULL;

  if (message)
    text = g_strdup_printf (_ ("Could not update the table: %s"), message);
  gtk_label_set_text (self->problem, text ? text : "");
  gtk_widget_set_visible (GTK_WIDGET (self->problem), text != NULL);
}

static void
on_log_read (GObject *jobs, GAsyncResult *result, gpointer user_data)
{
  InfArrayPanel *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) data = NULL;

  inf_dbus_jobs1_call_read_task_log_finish (INF_DBUS_JOBS1 (jobs), &data, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->reading);
  if (data && g_variant_get_size (data) > 0)
    {
      inf_log_view_append (self->log, g_variant_get_data (data), g_variant_get_size (data));
      self->log_bytes += g_variant_get_size (data);
      read_log (self);
      return;
    }
  if (error)
    g_dbus_error_strip_remote_error (error);
  inf_log_view_set_loading (self->log, FALSE);
  inf_log_view_set_error (self->log, error ? error->message : NULL);
}

static void
read_log (InfArrayPanel *self)
{
  InfDBusJobs1 *jobs = inf_service_get_jobs (self->service);

  if (!jobs || self->reading)
    return;
  self->reading = g_cancellable_new ();
  inf_dbus_jobs1_call_read_task_log (jobs, self->job->view.id, self->task->view->index,
                                     self->log_bytes, self->reading, on_log_read, self);
}

/* "Task 7 · data/x.fa · Failed · exit status 1 · elm · 4 s" */
static char *
describe_task (InfArrayPanel *self)
{
  const InfArrayTaskView *task = self->task->view;
  g_autofree char *status = g_strdup_printf (_ ("exit status %d"), task->exit_status);
  g_autofree char *reason = inf_task_item_explain (self->task);
  g_autofree char *time = inf_ui_format_run_time (task->run_us);
  g_autofree char *index = g_strdup_printf ("%u", task->index);
  gboolean is_step = self->job->view.is_workflow;
  /* The output below has the program's own error. A screen reader would repeat the text every
   * second if it had the time of a running task. */
  const char *parts[] = { is_step ? "" : task->value,
                          inf_task_state_get_label (task->state),
                          task->exit_status > 0 ? status : "",
                          inf_cause_is (task->cause, INF_CAUSE_EXITED) ? "" : reason,
                          task->host,
                          task->exit_status >= 0 ? time : "" };
  GString *text = g_string_new (NULL);

  if (is_step)
    g_string_printf (text, _ ("Step %s"), *task->value ? task->value : index);
  else
    g_string_printf (text, _ ("Task %u"), task->index);
  for (guint i = 0; i < G_N_ELEMENTS (parts); i++)
    if (*parts[i])
      g_string_append_printf (text, " · %s", parts[i]);
  return g_string_free (text, FALSE);
}

static void
reset_output (InfArrayPanel *self, const char *status)
{
  cancel (&self->reading);
  self->log_bytes = 0;
  gtk_label_set_text (self->status, status);
  inf_log_view_clear (self->log);
  inf_log_view_set_loading (self->log, self->task != NULL);
  gtk_widget_set_visible (GTK_WIDGET (self->log), self->task != NULL);
}

static void
show_task (InfArrayPanel *self)
{
  g_autofree char *text = describe_task (self);
  gboolean has_ended = self->task->view->state >= INF_ARRAY_TASK_DONE;

  if (!g_str_equal (text, gtk_label_get_text (self->status)))
    {
      reset_output (self, text);
      gtk_accessible_update_property (GTK_ACCESSIBLE (self->map), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                      text, -1);
      inf_log_view_set_empty (self->log, has_ended ? _ ("No Output") : _ ("No Output Yet"), NULL);
    }
  read_log (self);
}

static void
show_selection (InfArrayPanel *self)
{
  update_map (self);
  if (!self->task)
    reset_output (self, self->job->view.is_workflow ? _ ("Select a step to see its output")
                                                    : _ ("Select a task to see its output"));
  else if (!self->task->view)
    reset_output (self, "");
  else
    show_task (self);
}

static void
on_selected (InfArrayPanel *self)
{
  InfTaskItem *task = gtk_single_selection_get_selected_item (self->selection);

  if (task == self->task)
    return;
  cancel (&self->searching);
  if (self->task)
    g_signal_handlers_disconnect_by_func (self->task, show_task, self);
  g_set_object (&self->task, task);
  if (task)
    g_signal_connect_object (task, "loaded", G_CALLBACK (show_task), self, G_CONNECT_SWAPPED);
  self->is_user_choice = TRUE;
  show_selection (self);
}

static gboolean
scroll_to_selection (GtkWidget *widget, GdkFrameClock *clock, gpointer user_data)
{
  InfArrayPanel *self = INF_ARRAY_PANEL (widget);
  /* GTK 4.8 has the action only on the list inside a column view. */
  GtkWidget *rows = gtk_widget_get_last_child (GTK_WIDGET (self->table));

  if (self->task)
    gtk_widget_activate_action (rows, "list.scroll-to-item", "u", self->task->position);
  return G_SOURCE_REMOVE;
}

/* A table that has no height yet cannot scroll to a row. */
static void
on_table_resized (GtkWidget *self)
{
  gtk_widget_add_tick_callback (self, scroll_to_selection, NULL, NULL);
}

/* @position may be %GTK_INVALID_LIST_POSITION. */
static void
select_task (InfArrayPanel *self, guint position, gboolean is_user_choice)
{
  gboolean is_new = position != gtk_single_selection_get_selected (self->selection);

  gtk_single_selection_set_selected (self->selection, position);
  self->is_user_choice = is_user_choice;
  if (is_new || is_user_choice)
    scroll_to_selection (GTK_WIDGET (self), NULL, NULL);
}

/* Selects the first failed task from @position on, or else from the start. */
static void
find_failure (InfArrayPanel *self, guint position)
{
  const char *map = get_tasks (self)->map;
  guint size = get_group_size (self), n_skipped = position % size;
  const char *start = map + MIN (position / size, strlen (map));
  const char *found = strchr (start, 'f') ?: strchr (map, 'f');

  if (!found)
    return;
  if (found != start)
    n_skipped = 0;
  search (self, (guint)(found - map) * size + n_skipped, size - n_skipped);
  self->seeks_failure = n_skipped > 0;
}

static void
on_candidates_listed (GObject *jobs, GAsyncResult *result, gpointer user_data)
{
  InfArrayPanel *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = NULL;

  inf_dbus_jobs1_call_list_array_tasks_finish (INF_DBUS_JOBS1 (jobs), NULL, &reply, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->searching);

  g_autoptr (GPtrArray) tasks
      = reply ? inf_reply_decode_list (&inf_array_task_view_type, reply) : NULL;
  guint size = get_group_size (self);
  for (guint i = 0; tasks && i < tasks->len; i++)
    if (((InfArrayTaskView *)tasks->pdata[i])->state == INF_ARRAY_TASK_FAILED)
      {
        select_task (self, self->first_candidate + i, TRUE);
        return;
      }
  if (self->seeks_failure)
    find_failure (self, (self->first_candidate / size + 1) * size);
  else
    select_task (self, self->first_candidate, TRUE);
}

/* Selects the first failed task of the @n_candidates from @position on, or else the first one. */
static void
search (InfArrayPanel *self, guint position, guint n_candidates)
{
  InfDBusJobs1 *jobs = inf_service_get_jobs (self->service);

  cancel (&self->searching);
  if (!jobs)
    return;
  self->searching = g_cancellable_new ();
  self->first_candidate = position;
  self->seeks_failure = FALSE;
  inf_dbus_jobs1_call_list_array_tasks (jobs, self->job->view.id, "", position, n_candidates,
                                        self->searching, on_candidates_listed, self);
}

static void
on_cell_chosen (InfArrayPanel *self, int cell)
{
  guint size = get_group_size (self);

  select_task (self, cell * size, TRUE);
  if (size > 1 && get_tasks (self)->map[cell] == 'f')
    search (self, cell * size, size);
}

static void
on_next_failed (InfArrayPanel *self)
{
  find_failure (self, self->task ? self->task->position + 1 : 0);
}

static void
on_answers_listed (GObject *jobs, GAsyncResult *result, gpointer user_data)
{
  InfArrayPanel *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = NULL;
  gsize n_points;

  inf_dbus_jobs1_call_list_answers_finish (INF_DBUS_JOBS1 (jobs), &reply, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->plotting);
  if (error)
    {
      /* The next update retries. The table reports a lasting error. */
      self->n_plotted = G_MAXUINT;
      return;
    }

  const InfPlotPoint *points = g_variant_get_fixed_array (reply, &n_points, sizeof *points);
  inf_plot_set_points (self->plot, points, n_points, FALSE);
  gtk_widget_set_visible (self->figure, n_points > 0);
  g_signal_emit_by_name (self, "plotted");
  update_plot (self);
}

static void
update_plot (InfArrayPanel *self)
{
  InfDBusJobs1 *jobs = inf_service_get_jobs (self->service);
  guint n_done = self->job->view.array.n_done;

  if (!jobs || self->plotting || n_done == self->n_plotted)
    return;
  self->n_plotted = n_done;
  self->plotting = g_cancellable_new ();
  inf_dbus_jobs1_call_list_answers (jobs, self->job->view.id, self->plotting, on_answers_listed,
                                    self);
}

static void
update (InfArrayPanel *self)
{
  const InfArrayView *tasks = get_tasks (self);

  if (!tasks || self->job->is_removed)
    return;
  g_autofree char *scale = g_strdup_printf (
      ngettext ("%u task per square", "%u tasks per square", tasks->group_size), tasks->group_size);

  inf_task_list_refresh (self->list, tasks->n_tasks);
  update_map (self);
  update_plot (self);
  gtk_label_set_text (self->scale, tasks->group_size > 1 ? scale : "");
  gtk_widget_set_visible (self->next_failed, tasks->n_failed > 0);
  /* After a failure, its output matters more than the table. */
  gtk_box_reorder_child_after (GTK_BOX (self), self->output,
                               tasks->n_failed > 0 ? gtk_widget_get_parent (self->figure)
                                                   : GTK_WIDGET (self->problem));
  if (!self->is_user_choice)
    select_task (self, tasks->n_errors > 0 ? tasks->error_position : GTK_INVALID_LIST_POSITION,
                 FALSE);
}

static void
inf_array_panel_dispose (GObject *object)
{
  InfArrayPanel *self = INF_ARRAY_PANEL (object);

  cancel (&self->searching);
  cancel (&self->reading);
  cancel (&self->plotting);
  if (self->list)
    g_signal_handlers_disconnect_by_data (self->selection, self);
  g_clear_object (&self->task);
  g_clear_object (&self->list);
  g_clear_object (&self->service);
  g_clear_object (&self->job);
  G_OBJECT_CLASS (inf_array_panel_parent_class)->dispose (object);
}

static void
inf_array_panel_class_init (InfArrayPanelClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_array_panel_dispose;
  g_signal_new ("plotted", INF_TYPE_ARRAY_PANEL, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_type_ensure (INF_TYPE_PLOT);
  g_type_ensure (INF_TYPE_ARRAY_MAP);
  g_type_ensure (INF_TYPE_LOG_VIEW);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-array-panel.ui");
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, map);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, legend);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, scale);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, heading);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, figure);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, plot);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, output);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, table);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, selection);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, problem);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, status);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, next_failed);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, log);
  gtk_widget_class_bind_template_callback (widget_class, on_cell_chosen);
  gtk_widget_class_bind_template_callback (widget_class, on_selected);
  gtk_widget_class_bind_template_callback (widget_class, on_next_failed);
}

static void
inf_array_panel_init (InfArrayPanel *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_list_view_skip_on_tab (GTK_WIDGET (self->table));
  g_signal_connect_object (gtk_scrollable_get_vadjustment (GTK_SCROLLABLE (self->table)),
                           "notify::page-size", G_CALLBACK (on_table_resized), self,
                           G_CONNECT_SWAPPED);
  for (guint i = 0; inf_array_task_state_names[i]; i++)
    {
      GtkWidget *entry = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 6);
      GtkWidget *sample = inf_accessible_new_hidden (INF_TYPE_ARRAY_MAP);

      inf_array_map_set (INF_ARRAY_MAP (sample), (char[]){ *inf_array_task_state_names[i], 0 }, -1);
      gtk_widget_set_valign (sample, GTK_ALIGN_CENTER);
      gtk_box_append (GTK_BOX (entry), sample);
      gtk_box_append (GTK_BOX (entry), gtk_label_new (inf_task_state_get_label (i)));
      gtk_flow_box_append (self->legend, entry);
      gtk_widget_set_focusable (gtk_widget_get_parent (entry), FALSE);
    }
}

/* @job must be an array or a workflow. */
GtkWidget *
inf_array_panel_new (InfService *service, InfJobItem *job)
{
  InfArrayPanel *self = g_object_new (INF_TYPE_ARRAY_PANEL, NULL);

  self->service = g_object_ref (service);
  self->job = g_object_ref (job);
  self->list = inf_task_list_new (service, job->view.id);
  gtk_label_set_text (self->heading, job->view.is_workflow ? _ ("Steps") : _ ("Tasks"));
  inf_task_columns_add (self->table, job->view.is_workflow ? _ ("Step") : _ ("Value"));
  gtk_single_selection_set_model (self->selection, G_LIST_MODEL (self->list));
  show_selection (self);
  g_signal_connect_object (self->list, "replied", G_CALLBACK (show_problem), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (update), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (job, "changed", G_CALLBACK (update), self, G_CONNECT_SWAPPED);
  update (self);
  return GTK_WIDGET (self);
}

/* Returns whether the panel shows a plot or a failed task. */
gboolean
inf_array_panel_has_findings (InfArrayPanel *self)
{
  const InfArrayView *tasks = get_tasks (self);

  return gtk_widget_get_visible (self->figure) || (tasks && tasks->n_failed > 0);
}
