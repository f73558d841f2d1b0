#include "client-app/submit/inf-client-submit.h"

#include "client-app/submit/inf-plan-watch.h"
#include "client-app/submit/inf-submit-call.h"
#include "client-app/submit/inf-submit-form.h"
#include "common/inf-job-file.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

#define LAST_JOB "last-job"

/**
 * InfClientSubmit:
 *
 * What to run, on how many computers and for how long, and what that costs. The page joins an
 * #InfSubmitForm to an #InfPlanWatch, opens and saves job files, and submits the job.
 *
 * Signal "changed": inf_client_submit_can_run() may have changed.
 */
struct _InfClientSubmit
{
  AdwBin parent_instance;

  GtkStack *stack;
  AdwStatusPage *problem;
  GtkWidget *stdin_warning;
  InfFormRow *what;
  AdwPreferencesGroup *parameters_group;
  AdwPreferencesGroup *inputs_group;
  AdwExpanderRow *more;
  InfPlanBar *bar;
  GtkFileChooserNative *chooser;

  InfClientModel *model;
  GSettings *settings;
  InfSubmitForm *form;
  InfPlanWatch *plan;    /* NULL until there is a model */
  GCancellable *loading; /* of what there is to run */
  guint n_peers;
  GVariant *pending;     /* a specification that waits for the tasks */
  InfCopyOp *submitting; /* NULL unless a job is being submitted */
};

G_DEFINE_FINAL_TYPE (InfClientSubmit, inf_client_submit, ADW_TYPE_BIN)

/* Whether the tasks have arrived, and the form is on show. */
static gboolean
has_form (InfClientSubmit *self)
{
  return inf_submit_form_get_submission (self->form) != NULL;
}

static void
refresh_plan (InfClientSubmit *self)
{
  if (!self->submitting)
    inf_plan_watch_refresh (self->plan);
}

static void
on_plan_changed (gpointer user_data)
{
  g_signal_emit_by_name (user_data, "changed");
}

static void
check_and_plan (gpointer user_data)
{
  InfClientSubmit *self = user_data;
  const char *title = NULL;
  g_autofree char *reason = NULL;
  g_autoptr (GVariant) spec = inf_submit_form_check (self->form, &title, &reason);

  if (!spec)
    {
      inf_plan_watch_set_problem (self->plan, title, reason);
      return;
    }
  inf_plan_watch_set_spec (self->plan, spec, inf_submit_form_get_submission (self->form)->waits);
  refresh_plan (self);
}

/* What is run is what the form begins with the next time. */
static void
remember_job (InfClientSubmit *self)
{
  g_autofree char *text = inf_job_file_format (inf_plan_watch_get_spec (self->plan), "/");

  g_settings_set_string (self->settings, LAST_JOB, text);
}

/* Returns: (transfer full) (nullable): what was run last */
static GVariant *
recall_job (InfClientSubmit *self)
{
  g_autofree char *text = g_settings_get_string (self->settings, LAST_JOB);

  return inf_job_file_parse (text, strlen (text), "/", NULL);
}

/* The first time, the form is as it was left. */
static void
show_form (InfClientSubmit *self)
{
  g_autoptr (GVariant) spec = g_steal_pointer (&self->pending);

  if (!spec && !has_form (self))
    spec = recall_job (self);
  inf_submit_form_show (self->form, spec);
  gtk_stack_set_visible_child_name (self->stack, "form");
}

static void
on_tasks (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientSubmit) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) tasks = NULL;

  inf_dbus_jobs1_call_list_tasks_finish (INF_DBUS_JOBS1 (source), &tasks, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  if (error)
    {
      g_dbus_error_strip_remote_error (error);
      adw_status_page_set_description (self->problem, error->message);
      gtk_stack_set_visible_child_name (self->stack, "problem");
      return;
    }
  inf_submit_form_set_tasks (self->form, tasks);
  show_form (self);
}

/* Programs that others offer are one more thing to run: without them the form does as well. */
static void
on_peers (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientSubmit) self = user_data;
  g_autoptr (GVariant) peers = NULL;

  if (inf_dbus_node1_call_list_peers_finish (INF_DBUS_NODE1 (source), &peers, result, NULL))
    inf_submit_form_set_peers (self->form, peers);
}

static void
list_offers (InfClientSubmit *self)
{
  InfDBusNode1 *node = inf_service_get_node (inf_client_model_get_service (self->model));

  self->n_peers = inf_dbus_node1_get_peers_alive (node);
  inf_dbus_node1_call_list_peers (node, self->loading, on_peers, g_object_ref (self));
}

/* Returns: (transfer none): "de_AT", "" for English */
static const char *
get_language (void)
{
  const char *const *names = g_get_language_names ();

  while (*names && strpbrk (*names, ".@"))
    names++;
  return *names && !g_str_equal (*names, "C") ? *names : "";
}

static void
load_programs (InfClientSubmit *self)
{
  InfService *service = inf_client_model_get_service (self->model);

  if (!has_form (self))
    gtk_stack_set_visible_child_name (self->stack, "loading");
  self->loading = g_cancellable_new ();
  inf_dbus_jobs1_call_list_tasks (inf_service_get_jobs (service), get_language (), self->loading,
                                  on_tasks, g_object_ref (self));
  list_offers (self);
}

static void
go_down (InfClientSubmit *self)
{
  if (!self->loading)
    return;
  g_cancellable_cancel (self->loading);
  g_clear_object (&self->loading);
  inf_plan_watch_stop (self->plan);
}

static void
on_again_clicked (InfClientSubmit *self)
{
  go_down (self);
  if (inf_client_model_is_up (self->model))
    load_programs (self);
}

/* The node, its account, or infinityd itself. */
static void
on_model_changed (InfClientSubmit *self)
{
  InfDBusNode1 *node = inf_service_get_node (inf_client_model_get_service (self->model));

  if (!inf_client_model_is_up (self->model))
    go_down (self);
  else if (!self->loading)
    load_programs (self);
  else if (inf_dbus_node1_get_peers_alive (node) != self->n_peers)
    list_offers (self);
  if (has_form (self) && gtk_widget_get_mapped (GTK_WIDGET (self)))
    refresh_plan (self);
}

static void
on_connected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientSubmit) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_node1_call_connect_finish (INF_DBUS_NODE1 (source), result, &error) && self->model)
    inf_client_model_show_error (self->model, error);
}

/* Does what the button below the plan says. */
static void
on_remedy (InfClientSubmit *self)
{
  InfDBusNode1 *node = inf_service_get_node (inf_client_model_get_service (self->model));
  const char *value;
  const char *field = inf_plan_watch_get_remedy (self->plan, &value);

  if (self->submitting)
    inf_copy_op_cancel (self->submitting);
  if (self->submitting || !field)
    return;
  if (!*field)
    {
      if (node)
        inf_dbus_node1_call_connect (node, inf_client_model_get_cancellable (self->model),
                                     on_connected, g_object_ref (self));
      return;
    }
  inf_submit_form_set_field (self->form, field, value);
}

static GtkWindow *
get_window (InfClientSubmit *self)
{
  return GTK_WINDOW (gtk_widget_get_root (GTK_WIDGET (self)));
}

static void
make_chooser (InfClientSubmit *self, const char *title, GtkFileChooserAction action,
              const char *accept, GCallback on_response)
{
  g_clear_object (&self->chooser);
  self->chooser
      = gtk_file_chooser_native_new (title, get_window (self), action, accept, _ ("_Cancel"));
  gtk_native_dialog_set_modal (GTK_NATIVE_DIALOG (self->chooser), TRUE);
  g_signal_connect_object (self->chooser, "response", on_response, self, G_CONNECT_SWAPPED);
}

static void
add_file (InfClientSubmit *self, GFile *file)
{
  g_autofree char *path = g_file_get_path (file);

  if (path && has_form (self))
    inf_submit_form_place_file (self->form, path);
  else
    inf_client_model_show_toast (self->model, _ ("Only local files can be used as input"));
}

static void
on_inputs_chosen (InfClientSubmit *self, int response)
{
  g_autoptr (GListModel) files = NULL;

  if (response == GTK_RESPONSE_ACCEPT)
    files = gtk_file_chooser_get_files (GTK_FILE_CHOOSER (self->chooser));
  g_clear_object (&self->chooser);
  for (guint i = 0; files && i < g_list_model_get_n_items (files); i++)
    {
      g_autoptr (GFile) file = g_list_model_get_item (files, i);
      add_file (self, file);
    }
}

static void
on_add_clicked (InfClientSubmit *self)
{
  make_chooser (self, _ ("Add Files"), GTK_FILE_CHOOSER_ACTION_OPEN, _ ("_Add"),
                G_CALLBACK (on_inputs_chosen));
  gtk_file_chooser_set_select_multiple (GTK_FILE_CHOOSER (self->chooser), TRUE);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (self->chooser));
}

static void
on_add_folder_clicked (InfClientSubmit *self)
{
  make_chooser (self, _ ("Add Folder"), GTK_FILE_CHOOSER_ACTION_SELECT_FOLDER, _ ("_Add"),
                G_CALLBACK (on_inputs_chosen));
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (self->chooser));
}

static gboolean
on_drop (GtkDropTarget *target, const GValue *value, double x, double y, gpointer user_data)
{
  GSList *files = g_value_get_boxed (value);

  for (GSList *l = files; l; l = l->next)
    inf_client_submit_take_file (user_data, l->data);
  return files != NULL;
}

static void
inf_client_submit_map (GtkWidget *widget)
{
  InfClientSubmit *self = INF_CLIENT_SUBMIT (widget);

  GTK_WIDGET_CLASS (inf_client_submit_parent_class)->map (widget);
  if (has_form (self))
    refresh_plan (self);
}

static void
inf_client_submit_dispose (GObject *object)
{
  InfClientSubmit *self = INF_CLIENT_SUBMIT (object);

  if (self->model)
    {
      g_signal_handlers_disconnect_by_data (self->model, self);
      go_down (self);
      inf_plan_watch_stop (self->plan);
    }
  g_clear_object (&self->chooser);
  g_clear_object (&self->model);
  g_clear_object (&self->settings);
  G_OBJECT_CLASS (inf_client_submit_parent_class)->dispose (object);
}

static void
inf_client_submit_finalize (GObject *object)
{
  InfClientSubmit *self = INF_CLIENT_SUBMIT (object);

  g_clear_pointer (&self->pending, g_variant_unref);
  g_clear_pointer (&self->plan, inf_plan_watch_free);
  inf_submit_form_free (self->form);
  G_OBJECT_CLASS (inf_client_submit_parent_class)->finalize (object);
}

static void
inf_client_submit_class_init (InfClientSubmitClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_client_submit_dispose;
  G_OBJECT_CLASS (klass)->finalize = inf_client_submit_finalize;
  widget_class->map = inf_client_submit_map;
  g_signal_new ("changed", INF_TYPE_CLIENT_SUBMIT, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_type_ensure (INF_TYPE_FORM_ROW);
  g_type_ensure (INF_TYPE_PLAN_BAR);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-client-submit.ui");
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, stack);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, problem);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, stdin_warning);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, what);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, parameters_group);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, inputs_group);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, more);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, bar);
  gtk_widget_class_bind_template_callback (widget_class, on_again_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_add_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_add_folder_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_remedy);
}

static void
inf_client_submit_init (InfClientSubmit *self)
{
  GtkDropTarget *target = gtk_drop_target_new (GDK_TYPE_FILE_LIST, GDK_ACTION_COPY);

  gtk_widget_init_template (GTK_WIDGET (self));
  const InfSubmitFormWidgets widgets = {
    .root = GTK_WIDGET (self),
    .what = self->what,
    .parameters_group = self->parameters_group,
    .inputs_group = self->inputs_group,
    .more = self->more,
  };
  self->form = inf_submit_form_new (&widgets, check_and_plan, self);
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  inf_accessible_name_inner (GTK_WIDGET (self->more), GTK_TYPE_SWITCH, _ ("Advanced"));
  g_signal_connect (target, "drop", G_CALLBACK (on_drop), self);
  gtk_widget_add_controller (GTK_WIDGET (self), GTK_EVENT_CONTROLLER (target));
}

/**
 * inf_client_submit_set_model:
 * @self: a page that has none yet
 * @model: what it asks
 * @settings: the app's own, where the form is remembered
 */
void
inf_client_submit_set_model (InfClientSubmit *self, InfClientModel *model, GSettings *settings)
{
  g_return_if_fail (!self->model);

  self->model = g_object_ref (model);
  self->settings = g_object_ref (settings);
  self->plan = inf_plan_watch_new (model, self->bar, on_plan_changed, self);
  g_signal_connect_swapped (model, "changed", G_CALLBACK (on_model_changed), self);
  on_model_changed (self);
}

/* Returns: whether Run would do something */
gboolean
inf_client_submit_can_run (InfClientSubmit *self)
{
  return self->plan && inf_plan_watch_can_run (self->plan) && !self->submitting;
}

/**
 * inf_client_submit_take_spec:
 * @spec: a job's specification, `a{sv}`, from anyone
 *
 * Fills in the form with it, so that it can be looked at, changed and run; now, or as soon as it is
 * known what there is to run.
 */
void
inf_client_submit_take_spec (InfClientSubmit *self, GVariant *spec)
{
  g_clear_pointer (&self->pending, g_variant_unref);
  self->pending = g_variant_ref_sink (spec);
  gtk_widget_set_visible (self->stdin_warning, g_variant_lookup (spec, "needs-stdin", "b", NULL));
  if (has_form (self))
    show_form (self);
}

static void
on_submitted (InfCopyOp *copying, GVariant *reply, GError *error, gpointer user_data)
{
  g_autoptr (InfClientSubmit) self = user_data;

  g_signal_handlers_disconnect_by_data (copying, self);
  g_clear_object (&self->submitting);
  if (!self->model)
    return;
  const char *id = inf_submit_call_report (self->model, reply, error);
  if (id)
    {
      gtk_widget_set_visible (self->stdin_warning, FALSE);
      gtk_widget_activate_action (GTK_WIDGET (self), "win.show-job", "s", id);
    }
  check_and_plan (self);
}

static void
on_copy_progress (InfCopyOp *copying, InfClientSubmit *self)
{
  g_autofree char *done = inf_ui_format_size (inf_copy_op_get_done_bytes (copying));
  g_autofree char *total = inf_ui_format_size (inf_copy_op_get_total_bytes (copying));
  g_autofree char *amount = g_strdup_printf (_ ("%s of %s"), done, total);

  if (!self->model)
    return;
  inf_plan_bar_show_trouble (self->bar, _ ("Copying input files"), amount, _ ("Cancel"));
  inf_plan_bar_set_busy (self->bar, TRUE);
}

/**
 * inf_client_submit_run:
 *
 * Submits what the form holds, if it can run, and shows the job.
 */
void
inf_client_submit_run (InfClientSubmit *self)
{
  InfDBusJobs1 *jobs = inf_service_get_jobs (inf_client_model_get_service (self->model));

  if (!inf_client_submit_can_run (self) || !jobs || !inf_plan_watch_get_spec (self->plan))
    return;
  remember_job (self);
  inf_plan_watch_stop (self->plan);
  self->submitting = inf_submit_call_begin (self->model, inf_plan_watch_get_spec (self->plan),
                                            on_submitted, g_object_ref (self));
  g_signal_connect (self->submitting, "changed", G_CALLBACK (on_copy_progress), self);
  inf_plan_bar_set_busy (self->bar, TRUE);
  g_signal_emit_by_name (self, "changed");
}

/**
 * inf_client_submit_take_file:
 * @file: a file that was dropped
 *
 * Puts it where it belongs: a job file fills in the form; another is the program or the file that
 * is still missing, else one more input.
 */
void
inf_client_submit_take_file (InfClientSubmit *self, GFile *file)
{
  g_autofree char *path = g_file_get_path (file);

  if (path && has_form (self) && g_str_has_suffix (path, INF_JOB_FILE_SUFFIX))
    inf_client_submit_open_job_file (self, file);
  else
    add_file (self, file);
}

typedef struct
{
  InfClientSubmit *self;
  GFile *file;
  GInputStream *stream;
  char *data;
} Opening;

static void
opening_free (Opening *opening)
{
  g_object_unref (opening->self);
  g_object_unref (opening->file);
  g_clear_object (&opening->stream);
  g_free (opening->data);
  g_free (opening);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Opening, opening_free)

static void
take_job_file (Opening *opening, gsize length, GError **error)
{
  g_autoptr (GFile) folder = g_file_get_parent (opening->file);
  g_autofree char *path = folder ? g_file_get_path (folder) : NULL;
  g_autofree char *name = g_file_get_basename (opening->file);
  g_autofree char *shown = g_filename_display_name (name);
  g_autofree char *said = NULL;
  g_autoptr (GVariant) spec = inf_job_file_parse (opening->data, length, path ? path : "/", error);

  if (!spec)
    return;
  inf_client_submit_take_spec (opening->self, spec);
  /* Translators: %s is a file name */
  said = g_strdup_printf (_ ("Opened %s. Review its input files before running it."), shown);
  inf_client_model_show_toast (opening->self->model, said);
}

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Opening) opening = user_data;
  g_autoptr (GError) error = NULL;
  gsize length = 0;

  g_input_stream_read_all_finish (G_INPUT_STREAM (source), result, &length, &error);
  if (!opening->self->model)
    return;
  if (!error)
    take_job_file (opening, length, &error);
  if (error)
    inf_client_model_show_error (opening->self->model, error);
}

static void
on_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Opening) opening = user_data;
  g_autoptr (GError) error = NULL;
  GFileInputStream *stream = g_file_read_finish (G_FILE (source), result, &error);

  if (!opening->self->model)
    return;
  if (!stream)
    {
      inf_client_model_show_error (opening->self->model, error);
      return;
    }
  opening->stream = G_INPUT_STREAM (stream);
  /* one more than is taken tells that it is too long */
  opening->data = g_malloc (INF_JOB_FILE_MAX_BYTES + 1);
  g_input_stream_read_all_async (opening->stream, opening->data, INF_JOB_FILE_MAX_BYTES + 1,
                                 G_PRIORITY_DEFAULT, NULL, on_read, opening);
  g_steal_pointer (&opening);
}

/**
 * inf_client_submit_open_job_file:
 * @file: a job file, from anyone
 *
 * Fills in the form with it; or says what is wrong with it.
 */
void
inf_client_submit_open_job_file (InfClientSubmit *self, GFile *file)
{
  Opening *opening = g_new0 (Opening, 1);

  opening->self = g_object_ref (self);
  opening->file = g_object_ref (file);
  g_file_read_async (file, G_PRIORITY_DEFAULT, NULL, on_opened, opening);
}

static void
add_filter (InfClientSubmit *self)
{
  g_autoptr (GtkFileFilter) filter = gtk_file_filter_new ();

  gtk_file_filter_set_name (filter, _ ("Job Files"));
  gtk_file_filter_add_pattern (filter, "*" INF_JOB_FILE_SUFFIX);
  gtk_file_chooser_add_filter (GTK_FILE_CHOOSER (self->chooser), filter);
}

static void
on_job_file_chosen (InfClientSubmit *self, int response)
{
  g_autoptr (GFile) file = NULL;

  if (response == GTK_RESPONSE_ACCEPT)
    file = gtk_file_chooser_get_file (GTK_FILE_CHOOSER (self->chooser));
  g_clear_object (&self->chooser);
  if (file)
    inf_client_submit_open_job_file (self, file);
}

void
inf_client_submit_choose_job_file (InfClientSubmit *self)
{
  make_chooser (self, _ ("Open Job File"), GTK_FILE_CHOOSER_ACTION_OPEN, _ ("_Open"),
                G_CALLBACK (on_job_file_chosen));
  add_filter (self);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (self->chooser));
}

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientSubmit) self = user_data;
  g_autoptr (GError) error = NULL;

  g_file_replace_contents_finish (G_FILE (source), result, NULL, &error);
  if (!self->model)
    return;
  if (error)
    inf_client_model_show_error (self->model, error);
  else
    inf_client_model_show_toast (self->model, _ ("Job file saved"));
}

static void
write_job_file (InfClientSubmit *self, GFile *file)
{
  g_autoptr (GFile) folder = g_file_get_parent (file);
  g_autofree char *path = folder ? g_file_get_path (folder) : NULL;
  g_autofree char *text
      = inf_job_file_format (inf_plan_watch_get_spec (self->plan), path ? path : "/");
  g_autoptr (GBytes) bytes = g_bytes_new (text, strlen (text));

  g_file_replace_contents_bytes_async (file, bytes, NULL, FALSE, G_FILE_CREATE_NONE, NULL, on_saved,
                                       g_object_ref (self));
}

static void
on_place_chosen (InfClientSubmit *self, int response)
{
  g_autoptr (GFile) file = NULL;

  if (response == GTK_RESPONSE_ACCEPT)
    file = gtk_file_chooser_get_file (GTK_FILE_CHOOSER (self->chooser));
  g_clear_object (&self->chooser);
  if (file && inf_plan_watch_get_spec (self->plan))
    write_job_file (self, file);
}

void
inf_client_submit_save_job_file (InfClientSubmit *self)
{
  const InfSubmission *submission = inf_submit_form_get_submission (self->form);
  g_autofree char *base = NULL;
  g_autofree char *name = NULL;

  if (!inf_plan_watch_get_spec (self->plan))
    {
      inf_client_model_show_toast (self->model, _ ("Complete the form before saving it"));
      return;
    }
  base
      = *submission->name ? g_strdup (submission->name) : g_path_get_basename (submission->program);
  name = g_strconcat (base, INF_JOB_FILE_SUFFIX, NULL);
  make_chooser (self, _ ("Save as Job File"), GTK_FILE_CHOOSER_ACTION_SAVE, _ ("_Save"),
                G_CALLBACK (on_place_chosen));
  add_filter (self);
  gtk_file_chooser_set_current_name (GTK_FILE_CHOOSER (self->chooser), name);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (self->chooser));
}
