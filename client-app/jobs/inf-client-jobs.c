#include "client-app/jobs/inf-client-jobs.h"

#include "client-app/jobs/inf-actions.h"
#include "client-app/jobs/inf-job-groups.h"
#include "client-app/jobs/inf-job-page.h"
#include "client-app/jobs/inf-project-item.h"
#include "client-app/jobs/inf-project-page.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-list-view.h"

#include <glib/gi18n.h>

/**
 * InfClientJobs:
 *
 * The My Jobs page: the list of jobs and projects, an #InfProjectPage or an #InfJobPage. While one
 * of those is open, the properties `title` and `subtitle` describe it for the header bar.
 */
struct _InfClientJobs
{
  AdwBin parent_instance;

  InfClientModel *model;
  GSettings *settings;
  InfJobActions *actions;
  InfJobGroups *groups;
  InfProjectItem *project;      /* the open one, which may be below the open job; nullable */
  InfProjectPage *project_page; /* likewise */
  char *search_text;            /* case-folded; NULL if empty */
  char *open_id;    /* the job to show, which may not be listed yet; NULL for the list */
  InfJobPage *page; /* nullable */
  GtkWidget *popover;
  gboolean is_narrow;

  GtkStack *stack;
  GtkWidget *offline;
  GtkWidget *search_bar;
  GtkEditable *search;
  GtkDropDown *state;
  GtkCustomFilter *filter;
  GtkSortListModel *sorted;
  GListModel *filtered;
  GtkSingleSelection *selection;
  GtkWidget *view;
  AdwStatusPage *problem;
  AdwBin *job_bin;
  AdwBin *project_bin;
  GMenuModel *row_menu;
};

enum
{
  PROP_TITLE = 1,
  PROP_SUBTITLE
};

G_DEFINE_FINAL_TYPE (InfClientJobs, inf_client_jobs, ADW_TYPE_BIN)

static gboolean
matches (gpointer item, gpointer user_data)
{
  /* The drop-down list has all jobs, active jobs, and then the final states. */
  InfClientJobs *self = user_data;
  InfJobItem *job = item;
  guint selected = gtk_drop_down_get_selected (self->state);

  if ((selected == 1 && !job->is_active)
      || (selected > 1 && (job->view.state != INF_JOB_DONE + selected - 2 || job->is_incomplete)))
    return FALSE;
  return !self->search_text || inf_job_item_matches (job, self->search_text);
}

static void
notify_titles (InfClientJobs *self)
{
  g_object_notify (G_OBJECT (self), "title");
  g_object_notify (G_OBJECT (self), "subtitle");
}

/* Returns: (transfer none) (nullable): the job that is open or selected */
static InfJobItem *
get_current_job (InfClientJobs *self)
{
  gpointer row = gtk_single_selection_get_selected_item (self->selection);

  if (self->page)
    return inf_job_page_get_job (self->page);
  if (self->project_page)
    return inf_project_page_get_job (self->project_page);
  return INF_IS_JOB_ITEM (row) ? row : NULL;
}

static void
update_actions (InfClientJobs *self)
{
  if (self->actions)
    inf_job_actions_set_job (self->actions, get_current_job (self));
}

/* Each job gets a new page, so that nothing carries over, such as the scroll position. */
static void
set_open_job (InfClientJobs *self, InfJobItem *job)
{
  if (job == (self->page ? inf_job_page_get_job (self->page) : NULL))
    return;
  self->page = job ? inf_job_page_new (self->model, job) : NULL;
  adw_bin_set_child (self->job_bin, GTK_WIDGET (self->page));
  if (job)
    {
      inf_job_page_set_narrow (self->page, self->is_narrow);
      if (self->project)
        inf_job_page_return_to_table (self->page);
      g_signal_connect_object (inf_job_page_get_details (self->page), "notify::title",
                               G_CALLBACK (notify_titles), self, G_CONNECT_SWAPPED);
      g_signal_connect_object (inf_job_page_get_details (self->page), "notify::subtitle",
                               G_CALLBACK (notify_titles), self, G_CONNECT_SWAPPED);
    }
  update_actions (self);
  notify_titles (self);
}

static const char *
choose_view (InfClientJobs *self, InfJobList *jobs)
{
  if (self->page)
    return "job";
  if (self->project && !self->open_id)
    return "project";
  if (!self->open_id && g_list_model_get_n_items (G_LIST_MODEL (jobs)) > 0)
    return g_list_model_get_n_items (G_LIST_MODEL (self->selection)) > 0 ? "list" : "no-match";
  if (inf_job_list_get_error (jobs))
    return "problem";
  if (!inf_job_list_is_loaded (jobs))
    return "loading";
  return self->open_id ? "not-found" : "empty";
}

static void
update_view (InfClientJobs *self)
{
  if (!self->model)
    return;

  InfJobList *jobs = inf_client_model_get_jobs (self->model);
  InfJobItem *job
      = self->open_id ? inf_keyed_list_find (INF_KEYED_LIST (jobs), self->open_id) : NULL;
  const char *problem = inf_job_list_get_error (jobs);
  g_autofree char *markup = problem ? g_markup_escape_text (problem, -1) : NULL;
  const char *view;

  /* Return to the list when the open job is removed. */
  if (!job && self->page)
    g_clear_pointer (&self->open_id, g_free);
  set_open_job (self, job);
  view = choose_view (self, jobs);
  adw_status_page_set_description (self->problem, markup);
  gtk_stack_set_visible_child_name (self->stack, view);
  gtk_widget_set_visible (self->search_bar,
                          g_str_equal (view, "list") || g_str_equal (view, "no-match"));
}

static void
on_loaded (InfClientJobs *self, InfJobList *jobs)
{
  update_view (self);
  if (inf_job_list_get_error (jobs) && g_list_model_get_n_items (G_LIST_MODEL (jobs)) > 0)
    inf_client_model_show_toast (self->model, inf_job_list_get_error (jobs));
}

static void
refilter (InfClientJobs *self)
{
  const char *text = gtk_editable_get_text (self->search);

  g_free (self->search_text);
  self->search_text = *text ? g_utf8_casefold (text, -1) : NULL;
  gtk_filter_changed (GTK_FILTER (self->filter), GTK_FILTER_CHANGE_DIFFERENT);
  if (self->groups)
    inf_job_groups_set_flat (self->groups, *text || gtk_drop_down_get_selected (self->state) > 0);
  update_view (self);
}

static void
clear_filters (InfClientJobs *self)
{
  gtk_editable_set_text (self->search, "");
  gtk_drop_down_set_selected (self->state, 0);
}

static void
open_job (InfClientJobs *self, const char *id)
{
  inf_set_string (&self->open_id, g_strdup (id));
  set_open_job (self,
                inf_keyed_list_find (INF_KEYED_LIST (inf_client_model_get_jobs (self->model)), id));
  update_view (self);
  if (self->page)
    gtk_widget_child_focus (GTK_WIDGET (self->page), GTK_DIR_TAB_FORWARD);
}

static void
on_table_row_activated (InfClientJobs *self)
{
  open_job (self, inf_project_page_get_job (self->project_page)->view.id);
}

/* @project: (nullable) */
static void
set_open_project (InfClientJobs *self, InfProjectItem *project)
{
  if (!g_set_object (&self->project, project))
    return;
  self->project_page = project ? inf_project_page_new (self->model, self->settings,
                                                       inf_project_item_get_folder (project))
                               : NULL;
  adw_bin_set_child (self->project_bin, GTK_WIDGET (self->project_page));
  if (project)
    {
      inf_project_page_set_narrow (self->project_page, self->is_narrow);
      g_signal_connect_object (self->project_page, "selected", G_CALLBACK (update_actions), self,
                               G_CONNECT_SWAPPED);
      g_signal_connect_object (self->project_page, "job-activated",
                               G_CALLBACK (on_table_row_activated), self, G_CONNECT_SWAPPED);
    }
  update_actions (self);
  notify_titles (self);
}

static void
on_row_activated (InfClientJobs *self, guint position)
{
  g_autoptr (GObject) row = g_list_model_get_item (G_LIST_MODEL (self->selection), position);

  if (INF_IS_JOB_ITEM (row))
    {
      open_job (self, INF_JOB_ITEM (row)->view.id);
      return;
    }
  if (!*inf_project_item_get_folder (INF_PROJECT_ITEM (row)))
    return;
  set_open_project (self, INF_PROJECT_ITEM (row));
  update_view (self);
  gtk_widget_child_focus (GTK_WIDGET (self->project_page), GTK_DIR_TAB_FORWARD);
}

static void
on_job_changed (InfClientJobs *self, InfJobItem *job)
{
  if (self->groups)
    inf_job_groups_update_job (self->groups, job);
}

/* Opens the menu of the selected row, which is the row under the pointer, at a point of @widget. */
static void
show_row_menu (InfClientJobs *self, GtkWidget *widget, double x, double y)
{
  if (!get_current_job (self)
      || !gtk_widget_translate_coordinates (widget, GTK_WIDGET (self), x, y, &x, &y))
    return;
  if (!self->popover)
    {
      self->popover = gtk_popover_menu_new_from_model (self->row_menu);
      gtk_popover_set_has_arrow (GTK_POPOVER (self->popover), FALSE);
      gtk_widget_set_halign (self->popover, GTK_ALIGN_START);
      gtk_widget_set_parent (self->popover, GTK_WIDGET (self));
    }
  gtk_popover_set_pointing_to (GTK_POPOVER (self->popover), &(GdkRectangle){ x, y, 1, 1 });
  gtk_popover_popup (GTK_POPOVER (self->popover));
}

static void
on_secondary_click (InfClientJobs *self, int n_press, double x, double y)
{
  show_row_menu (self, self->view, x, y);
}

static void
activate_menu (GtkWidget *widget, const char *action, GVariant *parameter)
{
  GtkWidget *row = gtk_root_get_focus (gtk_widget_get_root (widget));

  if (row)
    show_row_menu (INF_CLIENT_JOBS (widget), row, 0, gtk_widget_get_height (row));
}

static void
activate_back (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfClientJobs *self = INF_CLIENT_JOBS (widget);

  if (!self->open_id)
    set_open_project (self, NULL);
  g_clear_pointer (&self->open_id, g_free);
  update_view (self);
  if (self->project_page)
    gtk_widget_child_focus (GTK_WIDGET (self->project_page), GTK_DIR_TAB_FORWARD);
  else
    gtk_widget_grab_focus (self->view);
}

static void
reload (InfClientJobs *self)
{
  inf_job_list_reload (inf_client_model_get_jobs (self->model));
  update_view (self);
}

static void
on_model_changed (InfClientJobs *self)
{
  InfDBusNode1 *node = inf_service_get_node (inf_client_model_get_service (self->model));

  gtk_widget_set_visible (self->offline,
                          node && g_strcmp0 (inf_dbus_node1_get_state (node), "offline") == 0);
}

static void
connect_node (InfClientJobs *self)
{
  inf_client_model_connect (self->model);
}

static gboolean
is_job (GtkListItem *row, GObject *item)
{
  return INF_IS_JOB_ITEM (item);
}

static gboolean
is_project (GtkListItem *row, GObject *item)
{
  return INF_IS_PROJECT_ITEM (item);
}

static void
inf_client_jobs_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  InfClientJobs *self = INF_CLIENT_JOBS (object);

  if (self->page)
    g_object_get_property (inf_job_page_get_details (self->page), pspec->name, value);
  else if (self->project)
    g_object_get_property (G_OBJECT (self->project), pspec->name, value);
  else
    g_value_set_string (value, "");
}

static void
inf_client_jobs_dispose (GObject *object)
{
  InfClientJobs *self = INF_CLIENT_JOBS (object);

  self->page = NULL;
  self->project_page = NULL;
  g_clear_object (&self->project);
  g_clear_object (&self->groups);
  g_clear_object (&self->settings);
  g_clear_object (&self->model);
  g_clear_object (&self->actions);
  if (self->sorted)
    gtk_sort_list_model_set_model (g_steal_pointer (&self->sorted), NULL);
  g_clear_pointer (&self->popover, gtk_widget_unparent);
  g_clear_pointer (&self->search_text, g_free);
  g_clear_pointer (&self->open_id, g_free);
  G_OBJECT_CLASS (inf_client_jobs_parent_class)->dispose (object);
}

static void
inf_client_jobs_class_init (InfClientJobsClass *klass)
{
  const GParamFlags flags = G_PARAM_READABLE | G_PARAM_STATIC_STRINGS;
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  object_class->get_property = inf_client_jobs_get_property;
  object_class->dispose = inf_client_jobs_dispose;
  g_object_class_install_property (object_class, PROP_TITLE,
                                   g_param_spec_string ("title", NULL, NULL, "", flags));
  g_object_class_install_property (object_class, PROP_SUBTITLE,
                                   g_param_spec_string ("subtitle", NULL, NULL, "", flags));

  g_type_ensure (INF_TYPE_JOB_ITEM);
  g_type_ensure (INF_TYPE_PROJECT_ITEM);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-client-jobs.ui");
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, stack);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, offline);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, search_bar);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, search);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, state);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, filter);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, sorted);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, selection);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, view);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, problem);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, job_bin);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, project_bin);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, filtered);
  gtk_widget_class_bind_template_child (widget_class, InfClientJobs, row_menu);
  gtk_widget_class_bind_template_callback (widget_class, refilter);
  gtk_widget_class_bind_template_callback (widget_class, clear_filters);
  gtk_widget_class_bind_template_callback (widget_class, update_actions);
  gtk_widget_class_bind_template_callback (widget_class, on_row_activated);
  gtk_widget_class_bind_template_callback (widget_class, on_secondary_click);
  gtk_widget_class_bind_template_callback (widget_class, reload);
  gtk_widget_class_bind_template_callback (widget_class, connect_node);
  gtk_widget_class_bind_template_callback (widget_class, is_job);
  gtk_widget_class_bind_template_callback (widget_class, is_project);

  gtk_widget_class_install_action (widget_class, "jobs.back", NULL, activate_back);
  gtk_widget_class_install_action (widget_class, "jobs.menu", NULL, activate_menu);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_Left, GDK_ALT_MASK, "jobs.back", NULL);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_r, GDK_CONTROL_MASK, "job.run-again",
                                       NULL);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_d, GDK_CONTROL_MASK, "job.edit", NULL);
}

static void
inf_client_jobs_init (InfClientJobs *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  inf_accessible_name_inner (GTK_WIDGET (self->state), GTK_TYPE_TOGGLE_BUTTON,
                             _ ("Filter jobs by state"));
  gtk_custom_filter_set_filter_func (self->filter, matches, self, NULL);
}

void
inf_client_jobs_set_model (InfClientJobs *self, InfClientModel *model, GSettings *settings)
{
  InfJobList *jobs = inf_client_model_get_jobs (model);

  self->model = g_object_ref (model);
  self->actions = inf_job_actions_new (GTK_WIDGET (self), model);
  self->settings = g_object_ref (settings);
  gtk_sort_list_model_set_model (self->sorted, G_LIST_MODEL (jobs));
  self->groups = inf_job_groups_new (self->filtered);
  gtk_single_selection_set_model (self->selection, inf_job_groups_get_rows (self->groups));
  g_signal_connect_object (jobs, "job-changed", G_CALLBACK (on_job_changed), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (model, "changed", G_CALLBACK (on_model_changed), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (jobs, "items-changed", G_CALLBACK (update_view), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (jobs, "loaded", G_CALLBACK (on_loaded), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (jobs, "job-ended", G_CALLBACK (refilter), self, G_CONNECT_SWAPPED);
  inf_list_view_show_new_rows (GTK_LIST_VIEW (self->view));
  on_model_changed (self);
  update_view (self);
}

/* Opens the page of a job, as soon as the job is listed. @id must be a full ID. */
void
inf_client_jobs_show_job (InfClientJobs *self, const char *id)
{
  set_open_project (self, NULL);
  open_job (self, id);
}

/* Focuses the search entry of the open job's output, of the open table, or of the list. */
void
inf_client_jobs_search (InfClientJobs *self)
{
  if (self->page)
    inf_job_page_search (self->page);
  else if (self->project_page)
    inf_project_page_search (self->project_page);
  else
    gtk_widget_grab_focus (GTK_WIDGET (self->search));
}

void
inf_client_jobs_set_narrow (InfClientJobs *self, gboolean is_narrow)
{
  self->is_narrow = is_narrow;
  if (self->page)
    inf_job_page_set_narrow (self->page, is_narrow);
  if (self->project_page)
    inf_project_page_set_narrow (self->project_page, is_narrow);
}
