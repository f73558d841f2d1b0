#include "client-app/jobs/inf-project-page.h"

#include "client-app/jobs/inf-diff-window.h"
#include "client-app/jobs/inf-task-sheet.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-ui-format.h"
#include "widgets/preview/inf-csv-view.h"

#include <glib/gi18n.h>

#define AXES_KEY "plot-axes"
#define MAX_REMEMBERED_PROJECTS 100
#define MAX_COMPARED_JOBS 30

/**
 * InfProjectPage:
 *
 * The table of a project's jobs and tasks, below its plot. Emits "selected" when another row is
 * selected, and "job-activated" when the user wants to see the job of that row.
 */
struct _InfProjectPage
{
  AdwBin parent_instance;

  InfClientModel *model;
  GSettings *settings;
  char *folder;
  InfTaskSheet *sheet;
  gboolean is_narrow;

  GtkLabel *name;
  GtkWidget *search;
  GtkMenuButton *sort_button;
  GtkStack *stack;
  AdwStatusPage *failure;
  GtkLabel *problem;
  InfCsvView *table;
  GtkWidget *advice;
  GtkLabel *status;
  GtkWidget *open;
  GtkMenuButton *compare;
};

G_DEFINE_FINAL_TYPE (InfProjectPage, inf_project_page, ADW_TYPE_BIN)

/* Returns: (transfer none) (nullable): the job of the selected row */
InfJobItem *
inf_project_page_get_job (InfProjectPage *self)
{
  GListModel *jobs = G_LIST_MODEL (inf_client_model_get_jobs (self->model));
  const char *name = inf_csv_view_get_selected_cell (self->table, "job");

  for (guint i = 0; name && i < g_list_model_get_n_items (jobs); i++)
    {
      g_autoptr (InfJobItem) job = g_list_model_get_item (jobs, i);

      if (g_str_equal (job->view.name, name))
        return job;
    }
  return NULL;
}

static void
update_status (InfProjectPage *self)
{
  const char *name = inf_csv_view_get_selected_cell (self->table, "name");
  guint n_rows = inf_csv_view_count_rows (self->table);
  g_autofree char *number = inf_ui_format_count (n_rows);
  g_autofree char *count = g_strdup_printf (ngettext ("%s row", "%s rows", n_rows), number);

  gtk_label_set_text (self->status, name ? name : count);
  gtk_widget_set_sensitive (self->open, name != NULL);
  gtk_widget_set_sensitive (GTK_WIDGET (self->compare), name != NULL);
}

static void
on_selected (InfProjectPage *self)
{
  update_status (self);
  g_signal_emit_by_name (self, "selected");
}

static void
on_open (InfProjectPage *self)
{
  if (inf_project_page_get_job (self))
    g_signal_emit_by_name (self, "job-activated");
}

static void
on_search_changed (InfProjectPage *self)
{
  inf_csv_view_search (self->table, gtk_editable_get_text (GTK_EDITABLE (self->search)));
}

static void
on_download (InfProjectPage *self)
{
  inf_task_sheet_download (self->sheet, GTK_WIDGET (self));
}

static void
on_retry (InfProjectPage *self)
{
  inf_task_sheet_refresh (self->sheet);
}

/* The titles of a column view cannot have the focus in GTK 4.8, so a menu also sorts. */
static void
fill_sort_menu (GtkMenuButton *button, gpointer user_data)
{
  InfProjectPage *self = user_data;
  g_autoptr (GMenu) menu = g_menu_new ();
  const InfCsv *table = inf_task_sheet_get_table (self->sheet);
  const InfCsvLayout *layout = inf_task_sheet_get_layout (self->sheet, self->is_narrow);

  for (guint i = 0; table && i < layout->n_columns; i++)
    {
      guint column = layout->columns[i];
      g_autoptr (GString) label = g_string_new (table->columns[column].label);

      /* One underscore would mark an access key. */
      g_string_replace (label, "_", "__", 0);
      g_autoptr (GMenuItem) item = g_menu_item_new (label->str, NULL);
      g_menu_item_set_action_and_target (item, "project.sort", "s",
                                         inf_csv_get_title (table, column));
      g_menu_append_item (menu, item);
    }
  gtk_menu_button_set_menu_model (button, G_MENU_MODEL (menu));
}

static void
activate_sort (GtkWidget *widget, const char *action, GVariant *parameter)
{
  inf_csv_view_sort (INF_PROJECT_PAGE (widget)->table, g_variant_get_string (parameter, NULL));
}

/* Offers the other jobs of the table in its present order, so a search narrows the choice. */
static void
fill_compare_menu (GtkMenuButton *button, gpointer user_data)
{
  InfProjectPage *self = user_data;
  g_autoptr (GMenu) menu = g_menu_new ();
  g_auto (GStrv) names = inf_csv_view_list_values (self->table, "job", MAX_COMPARED_JOBS + 1);
  const char *selected = inf_csv_view_get_selected_cell (self->table, "job");

  for (char **name = names; *name; name++)
    {
      g_autoptr (GString) label = g_string_new (*name);

      if (g_strcmp0 (*name, selected) == 0)
        continue;
      g_string_replace (label, "_", "__", 0);
      g_autoptr (GMenuItem) item = g_menu_item_new (label->str, NULL);
      g_menu_item_set_action_and_target (item, "project.compare", "s", *name);
      g_menu_append_item (menu, item);
    }
  if (g_menu_model_get_n_items (G_MENU_MODEL (menu)) == 0)
    g_menu_append (menu, _ ("No Other Jobs"), "project.none");
  gtk_menu_button_set_menu_model (button, G_MENU_MODEL (menu));
}

static void
activate_compare (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfProjectPage *self = INF_PROJECT_PAGE (widget);
  InfDBusJobs1 *jobs = inf_service_get_jobs (inf_client_model_get_service (self->model));
  const char *selected = inf_csv_view_get_selected_cell (self->table, "job");

  if (jobs && selected)
    inf_diff_window_show (widget, jobs, g_variant_get_string (parameter, NULL), selected);
}

/* The most recent project comes first. */
static void
save_axes (InfProjectPage *self)
{
  g_autoptr (GVariant) old = g_settings_get_value (self->settings, AXES_KEY);
  g_auto (GVariantBuilder) all = G_VARIANT_BUILDER_INIT (g_variant_get_type (old));

  g_variant_builder_add (&all, "{s@" INF_CSV_PLOT_AXES_TYPE "}", self->folder,
                         inf_csv_plot_get_axes (inf_csv_view_get_plot (self->table)));
  for (gsize i = 0; i < MIN (g_variant_n_children (old), MAX_REMEMBERED_PROJECTS - 1); i++)
    {
      g_autoptr (GVariant) entry = g_variant_get_child_value (old, i);
      const char *folder;

      g_variant_get_child (entry, 0, "&s", &folder);
      if (!g_str_equal (folder, self->folder))
        g_variant_builder_add_value (&all, entry);
    }
  g_settings_set_value (self->settings, AXES_KEY, g_variant_builder_end (&all));
}

static void
restore_axes (InfProjectPage *self)
{
  g_autoptr (GVariant) all = g_settings_get_value (self->settings, AXES_KEY);
  g_autoptr (GVariant) axes = g_variant_lookup_value (all, self->folder, NULL);

  if (axes)
    inf_csv_plot_set_axes (inf_csv_view_get_plot (self->table), axes);
}

static void
show_table (InfProjectPage *self)
{
  InfCsv *table = inf_task_sheet_get_table (self->sheet);
  const InfCsvLayout *layout = inf_task_sheet_get_layout (self->sheet, self->is_narrow);

  if (!table)
    return;
  inf_csv_view_set_table (self->table, table, layout);
  gtk_widget_set_visible (self->advice, layout->y == INF_CSV_NO_COLUMN);
}

static void
on_loaded (InfProjectPage *self)
{
  const char *problem = inf_task_sheet_get_problem (self->sheet);
  g_autofree char *markup = g_markup_escape_text (problem ? problem : "", -1);
  g_autofree char *text
      = g_strdup_printf (_ ("Could not update the table: %s"), problem ? problem : "");

  adw_status_page_set_description (self->failure, markup);
  gtk_label_set_text (self->problem, text);
  gtk_widget_set_visible (GTK_WIDGET (self->problem), problem != NULL);
  if (inf_task_sheet_get_table (self->sheet))
    gtk_stack_set_visible_child_name (self->stack, "table");
  else
    gtk_stack_set_visible_child_name (self->stack, problem ? "failure" : "empty");
  if (!problem)
    show_table (self);
}

static void
inf_project_page_dispose (GObject *object)
{
  InfProjectPage *self = INF_PROJECT_PAGE (object);

  g_clear_object (&self->sheet);
  G_OBJECT_CLASS (inf_project_page_parent_class)->dispose (object);
  g_clear_object (&self->model);
  g_clear_object (&self->settings);
  g_clear_pointer (&self->folder, g_free);
}

static void
inf_project_page_class_init (InfProjectPageClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_project_page_dispose;
  g_signal_new ("selected", INF_TYPE_PROJECT_PAGE, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_signal_new ("job-activated", INF_TYPE_PROJECT_PAGE, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_type_ensure (INF_TYPE_CSV_VIEW);
  gtk_widget_class_install_action (widget_class, "project.sort", "s", activate_sort);
  gtk_widget_class_install_action (widget_class, "project.compare", "s", activate_compare);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-project-page.ui");
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, name);
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, search);
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, sort_button);
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, stack);
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, failure);
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, problem);
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, table);
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, advice);
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, status);
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, open);
  gtk_widget_class_bind_template_child (widget_class, InfProjectPage, compare);
  gtk_widget_class_bind_template_callback (widget_class, on_selected);
  gtk_widget_class_bind_template_callback (widget_class, on_open);
  gtk_widget_class_bind_template_callback (widget_class, on_search_changed);
  gtk_widget_class_bind_template_callback (widget_class, on_download);
  gtk_widget_class_bind_template_callback (widget_class, on_retry);
  gtk_widget_class_bind_template_callback (widget_class, update_status);
}

static void
inf_project_page_init (InfProjectPage *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  gtk_menu_button_set_create_popup_func (self->sort_button, fill_sort_menu, self, NULL);
  gtk_menu_button_set_create_popup_func (self->compare, fill_compare_menu, self, NULL);
}

InfProjectPage *
inf_project_page_new (InfClientModel *model, GSettings *settings, const char *folder)
{
  InfProjectPage *self = g_object_new (INF_TYPE_PROJECT_PAGE, NULL);
  g_autofree char *name = g_filename_display_basename (folder);

  self->model = g_object_ref (model);
  self->settings = g_object_ref (settings);
  self->folder = g_strdup (folder);
  self->sheet = inf_task_sheet_new_for_project (inf_client_model_get_service (model),
                                                inf_client_model_get_jobs (model), folder);
  gtk_label_set_text (self->name, name);
  inf_csv_view_fill_page (self->table, _ ("Jobs"));
  restore_axes (self);
  g_signal_connect_object (inf_csv_view_get_plot (self->table), "axes-chosen",
                           G_CALLBACK (save_axes), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (self->sheet, "loaded", G_CALLBACK (on_loaded), self, G_CONNECT_SWAPPED);
  inf_task_sheet_refresh (self->sheet);
  return self;
}

void
inf_project_page_search (InfProjectPage *self)
{
  gtk_widget_grab_focus (self->search);
}

void
inf_project_page_set_narrow (InfProjectPage *self, gboolean is_narrow)
{
  self->is_narrow = is_narrow;
  /* A wide header bar has the name. */
  gtk_widget_set_visible (GTK_WIDGET (self->name), is_narrow);
  show_table (self);
}
