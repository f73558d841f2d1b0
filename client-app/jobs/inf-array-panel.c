#include "client-app/jobs/inf-array-panel.h"

#include "client-app/jobs/inf-array-map.h"
#include "client-app/jobs/inf-task-sheet.h"
#include "libinfinity/client/inf-reply.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-ui-format.h"
#include "widgets/log/inf-log-view.h"
#include "widgets/preview/inf-csv-view.h"

#include <glib/gi18n.h>

#define MAX_TABLE_HEIGHT 240
#define NO_TASK GTK_INVALID_LIST_POSITION

/**
 * InfArrayPanel:
 *
 * The tasks of an array or the steps of a workflow: a map, their table with a plot of their
 * answers, and the output of the selected one. Emits "loaded" when it shows a new table.
 */
struct _InfArrayPanel
{
  GtkBox parent_instance;

  InfService *service;
  InfJobItem *job;
  InfTaskSheet *sheet;
  gboolean is_narrow;
  gboolean is_user_choice; /* if not, the selection follows the most common error */

  InfArrayTaskView *task; /* the selected one, or NULL until it is loaded */
  GCancellable *listing;  /* set while it is being loaded */
  GCancellable *reading;  /* set while its output is being read */
  guint64 log_bytes;

  GtkLabel *heading;
  GtkWidget *overview;
  InfArrayMap *map;
  GtkFlowBox *legend;
  GtkLabel *scale;
  InfCsvView *table;
  GtkWidget *advice;
  GtkLabel *problem;
  GtkWidget *output;
  GtkLabel *status;
  GtkWidget *next_failed;
  InfLogView *log;
};

G_DEFINE_FINAL_TYPE (InfArrayPanel, inf_array_panel, GTK_TYPE_BOX)

static void read_log (InfArrayPanel *self);

static const char *
get_state_label (InfArrayTaskState state)
{
  return inf_state_get_label (inf_array_task_state_names[state]);
}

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
  guint position = inf_csv_view_get_selected (self->table);

  inf_array_map_set (self->map, get_tasks (self)->map,
                     position == NO_TASK ? -1 : (int)(position / get_group_size (self)));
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
  inf_dbus_jobs1_call_read_task_log (jobs, self->job->view.id, self->task->index, self->log_bytes,
                                     self->reading, on_log_read, self);
}

/* "Task 7 · data/x.fa · Failed · exit status 1 · elm · 4 s" */
static char *
describe_task (InfArrayPanel *self)
{
  const InfArrayTaskView *task = self->task;
  g_autofree char *status = g_strdup_printf (_ ("exit status %d"), task->exit_status);
  g_autofree char *reason = inf_cause_explain (task->cause, INF_CAUSE_STYLE_SENTENCE);
  g_autofree char *time = inf_ui_format_run_time (task->run_us);
  g_autofree char *index = g_strdup_printf ("%u", task->index);
  gboolean is_step = self->job->view.is_workflow;
  /* The output below has the program's own error. A screen reader would repeat the text every
   * second if it had the time of a running task. */
  const char *parts[] = { is_step ? "" : task->value,
                          get_state_label (task->state),
                          task->exit_status > 0 ? status : "",
                          inf_cause_is (task->cause, INF_CAUSE_EXITED) ? "" : reason ?: task->reason,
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
  gboolean has_selection = inf_csv_view_get_selected (self->table) != NO_TASK;

  cancel (&self->reading);
  self->log_bytes = 0;
  gtk_label_set_text (self->status, status);
  inf_log_view_clear (self->log);
  inf_log_view_set_loading (self->log, has_selection);
  gtk_widget_set_visible (GTK_WIDGET (self->log), has_selection);
}

static void
show_task (InfArrayPanel *self)
{
  g_autofree char *text = describe_task (self);
  gboolean has_ended = self->task->state >= INF_ARRAY_TASK_DONE;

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
on_task_listed (GObject *jobs, GAsyncResult *result, gpointer user_data)
{
  InfArrayPanel *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = NULL;

  inf_dbus_jobs1_call_list_array_tasks_finish (INF_DBUS_JOBS1 (jobs), NULL, &reply, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->listing);
  if (error)
    {
      g_dbus_error_strip_remote_error (error);
      inf_log_view_set_loading (self->log, FALSE);
      inf_log_view_set_error (self->log, error->message);
      return;
    }

  g_autoptr (GPtrArray) tasks = inf_reply_decode_list (&inf_array_task_view_type, reply);
  if (tasks->len == 0)
    return;
  inf_record_unref (self->task);
  self->task = inf_record_ref (tasks->pdata[0]);
  show_task (self);
}

static void
load_task (InfArrayPanel *self)
{
  InfDBusJobs1 *jobs = inf_service_get_jobs (self->service);
  guint position = inf_csv_view_get_selected (self->table);

  if (!jobs || self->listing || position == NO_TASK)
    return;
  self->listing = g_cancellable_new ();
  inf_dbus_jobs1_call_list_array_tasks (jobs, self->job->view.id, "", position, 1, self->listing,
                                        on_task_listed, self);
}

static void
show_selection (InfArrayPanel *self)
{
  const char *prompt = self->job->view.is_workflow ? _ ("Select a step to see its output")
                                                   : _ ("Select a task to see its output");

  cancel (&self->listing);
  g_clear_pointer (&self->task, inf_record_unref);
  update_map (self);
  reset_output (self, inf_csv_view_get_selected (self->table) == NO_TASK ? prompt : "");
  load_task (self);
}

static void
on_selected (InfArrayPanel *self)
{
  self->is_user_choice = TRUE;
  show_selection (self);
}

/* The plot and the table can fill the window. */
static void
scroll_to_output (InfArrayPanel *self)
{
  GtkViewport *viewport = GTK_VIEWPORT (gtk_widget_get_ancestor (self->output, GTK_TYPE_VIEWPORT));
  graphene_rect_t bounds;
  int height;

  if (!gtk_widget_compute_bounds (self->output, gtk_viewport_get_child (viewport), &bounds))
    return;
  /* The log may have just appeared, and have no size yet. */
  gtk_widget_measure (self->output, GTK_ORIENTATION_VERTICAL, (int)bounds.size.width, &height, NULL,
                      NULL, NULL);
  gtk_adjustment_clamp_page (gtk_scrollable_get_vadjustment (GTK_SCROLLABLE (viewport)),
                             bounds.origin.y, bounds.origin.y + height);
}

/* Returns: the position of the first failed task from @start to before @end, or %NO_TASK */
static guint
find_failure (InfArrayPanel *self, guint start, guint end)
{
  const InfCsv *table = inf_task_sheet_get_table (self->sheet);

  if (!table)
    return NO_TASK;
  guint state = inf_csv_find_column (table, "state");
  for (guint row = start; row < MIN (end, table->rows->len); row++)
    if (g_str_equal (inf_csv_get_cell (table, row, state), "failed"))
      return row;
  return NO_TASK;
}

static void
on_cell_chosen (InfArrayPanel *self, int cell)
{
  guint size = get_group_size (self), start = cell * size;
  guint failed = find_failure (self, start, start + size);

  inf_csv_view_select (self->table, failed == NO_TASK ? start : failed);
}

static void
on_next_failed (InfArrayPanel *self)
{
  guint selected = inf_csv_view_get_selected (self->table);
  guint later = selected == NO_TASK ? NO_TASK : find_failure (self, selected + 1, G_MAXUINT);

  inf_csv_view_select (self->table, later == NO_TASK ? find_failure (self, 0, G_MAXUINT) : later);
}

static void
on_download (InfArrayPanel *self)
{
  inf_task_sheet_download (self->sheet, GTK_WIDGET (self));
}

static void
select_common_error (InfArrayPanel *self)
{
  const InfArrayView *tasks = get_tasks (self);
  guint position = tasks->n_errors > 0 ? tasks->error_position : NO_TASK;

  if (self->is_user_choice || position == inf_csv_view_get_selected (self->table))
    return;
  inf_csv_view_select (self->table, position);
  self->is_user_choice = FALSE;
}

static void
show_table (InfArrayPanel *self, InfCsv *table)
{
  const InfCsvLayout *layout = inf_task_sheet_get_layout (self->sheet, self->is_narrow);
  gboolean expects_answers = !self->job->view.is_workflow && get_tasks (self)->n_done > 0;

  inf_csv_view_set_table (self->table, table, layout);
  gtk_widget_set_visible (self->advice, expects_answers && layout->y == INF_CSV_NO_COLUMN);
  select_common_error (self);
}

static void
on_loaded (InfArrayPanel *self)
{
  InfCsv *table = inf_task_sheet_get_table (self->sheet);
  const char *problem = inf_task_sheet_get_problem (self->sheet);
  g_autofree char *text = g_strdup_printf (_ ("Could not update the table: %s"), problem ?: "");

  gtk_label_set_text (self->problem, text);
  gtk_widget_set_visible (GTK_WIDGET (self->problem), problem != NULL);
  if (!table || problem || !get_tasks (self))
    return;
  show_table (self, table);
  g_signal_emit_by_name (self, "loaded");
}

static void
update (InfArrayPanel *self)
{
  const InfArrayView *tasks = get_tasks (self);

  if (!tasks || self->job->is_removed)
    return;
  g_autofree char *scale = g_strdup_printf (
      ngettext ("%u task per square", "%u tasks per square", tasks->group_size), tasks->group_size);
  gboolean has_failures = tasks->n_failed > 0;

  inf_task_sheet_refresh (self->sheet);
  update_map (self);
  gtk_label_set_text (self->scale, scale);
  gtk_widget_set_visible (GTK_WIDGET (self->scale), tasks->group_size > 1);
  gtk_widget_set_visible (self->overview, self->job->is_active || has_failures);
  gtk_widget_set_visible (self->next_failed, has_failures);
  /* After a failure, its output matters more than the table. */
  gtk_box_reorder_child_after (GTK_BOX (self), self->output,
                               has_failures ? self->overview : GTK_WIDGET (self->problem));
  select_common_error (self);
  load_task (self);
}

static void
inf_array_panel_dispose (GObject *object)
{
  InfArrayPanel *self = INF_ARRAY_PANEL (object);

  cancel (&self->listing);
  cancel (&self->reading);
  g_clear_pointer (&self->task, inf_record_unref);
  g_clear_object (&self->sheet);
  g_clear_object (&self->service);
  g_clear_object (&self->job);
  G_OBJECT_CLASS (inf_array_panel_parent_class)->dispose (object);
}

static void
inf_array_panel_class_init (InfArrayPanelClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_array_panel_dispose;
  g_signal_new ("loaded", INF_TYPE_ARRAY_PANEL, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
  g_type_ensure (INF_TYPE_CSV_VIEW);
  g_type_ensure (INF_TYPE_ARRAY_MAP);
  g_type_ensure (INF_TYPE_LOG_VIEW);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-array-panel.ui");
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, map);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, legend);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, scale);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, heading);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, overview);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, advice);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, output);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, table);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, problem);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, status);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, next_failed);
  gtk_widget_class_bind_template_child (widget_class, InfArrayPanel, log);
  gtk_widget_class_bind_template_callback (widget_class, on_cell_chosen);
  gtk_widget_class_bind_template_callback (widget_class, on_selected);
  gtk_widget_class_bind_template_callback (widget_class, on_next_failed);
  gtk_widget_class_bind_template_callback (widget_class, on_download);
  gtk_widget_class_bind_template_callback (widget_class, scroll_to_output);
}

static void
inf_array_panel_init (InfArrayPanel *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  for (guint i = 0; inf_array_task_state_names[i]; i++)
    {
      GtkWidget *entry = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 6);
      GtkWidget *sample = inf_accessible_new_hidden (INF_TYPE_ARRAY_MAP);

      inf_array_map_set (INF_ARRAY_MAP (sample), (char[]){ *inf_array_task_state_names[i], 0 }, -1);
      gtk_widget_set_valign (sample, GTK_ALIGN_CENTER);
      gtk_box_append (GTK_BOX (entry), sample);
      gtk_box_append (GTK_BOX (entry), gtk_label_new (get_state_label (i)));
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
  self->sheet = inf_task_sheet_new (service, job);
  gtk_label_set_text (self->heading, job->view.is_workflow ? _ ("Steps") : _ ("Tasks"));
  inf_csv_view_embed (self->table, MAX_TABLE_HEIGHT, gtk_label_get_text (self->heading));
  show_selection (self);
  g_signal_connect_object (self->sheet, "loaded", G_CALLBACK (on_loaded), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (update), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (job, "changed", G_CALLBACK (update), self, G_CONNECT_SWAPPED);
  update (self);
  return GTK_WIDGET (self);
}

gboolean
inf_array_panel_has_plot (InfArrayPanel *self)
{
  return inf_csv_view_has_plot (self->table);
}

/* A narrow table has the answers first. */
void
inf_array_panel_set_narrow (InfArrayPanel *self, gboolean is_narrow)
{
  InfCsv *table = inf_task_sheet_get_table (self->sheet);

  if (is_narrow == self->is_narrow)
    return;
  self->is_narrow = is_narrow;
  if (table && get_tasks (self))
    show_table (self, table);
}
