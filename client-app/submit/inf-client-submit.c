#include "client-app/submit/inf-client-submit.h"

#include "client-app/submit/inf-builtin-tiles.h"
#include "client-app/submit/inf-files-row.h"
#include "client-app/submit/inf-form-row.h"
#include "client-app/submit/inf-job-file-open.h"
#include "client-app/submit/inf-offer-dialog.h"
#include "client-app/submit/inf-offer-text.h"
#include "client-app/submit/inf-planner.h"
#include "client-app/submit/inf-program-guess.h"
#include "client-app/submit/inf-recent-projects.h"
#include "client-app/submit/inf-software-row.h"
#include "client-app/submit/inf-submit-call.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "libinfinity/spec/inf-job-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-script.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/views/inf-script-view.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-closures.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

/**
 * InfClientSubmit:
 *
 * The New Job page. Its template binds to an #InfJobDraft and an #InfPlanSummary. The page passes
 * the draft's job to an #InfPlanner, opens and saves job files, and submits the job.
 *
 * Emits "changed" when inf_client_submit_can_run() may have changed.
 */
struct _InfClientSubmit
{
  AdwBin parent_instance;

  InfJobDraft *draft;
  InfPlanSummary *plan;
  GtkStack *stack;
  AdwStatusPage *error_page;
  GtkFlowBox *recents;
  InfBuiltinTiles *tiles;
  GtkListBox *parameter_list;
  InfSoftwareRow *software_row;
  InfFilesRow *files_row;
  GtkListBox *input_list;
  GtkListBox *generator_list;
  GtkWidget *choose_button;
  GtkWidget *input_area;
  AdwBin *task_input;    /* the parent of @input_area for a built-in task */
  AdwBin *program_input; /* and that for a program, under Advanced */
  AdwExpanderRow *advanced;
  InfFormRow *run_row;
  InfFormRow *hosts_row;
  GtkWidget *gpus;
  GtkWidget *options;
  GtkListBox *option_list;
  GtkLabel *files_label;
  GtkLabel *unsent_label;
  GtkLabel *software_label;
  GtkWidget *refusal;
  GtkLabel *refusal_label;
  GtkButton *run_button;

  InfClientModel *model;
  GSettings *settings;
  InfPlanner *planner;
  GCancellable *loading;      /* NULL while infinityd is not running */
  InfJobSpec *pending;        /* a specification to load once the built-ins are known */
  char *pending_notice;       /* about its job script, or NULL */
  InfCopyOp *submitting;      /* NULL unless a job is being submitted, or asked about */
  InfJobSpec *submitted_spec; /* that job */
  InfJobForm *submitted_form; /* the form of that job */
  gboolean runs_when_planned; /* Run was pressed before the plan or the preview arrived */
};

G_DEFINE_FINAL_TYPE (InfClientSubmit, inf_client_submit, ADW_TYPE_BIN)

static gboolean
has_builtins (InfClientSubmit *self)
{
  return *self->draft->builtin != '\0';
}

static void
update_software (InfClientSubmit *self)
{
  gboolean is_shown = gtk_widget_get_mapped (GTK_WIDGET (self)) && self->model
                      && inf_client_model_is_up (self->model) && self->draft->is_program;

  if (self->model)
    inf_software_row_set_request (self->software_row, inf_client_model_get_service (self->model),
                                  is_shown ? inf_job_draft_get_spec (self->draft) : NULL);
}

static void
set_runs_when_planned (InfClientSubmit *self, gboolean runs)
{
  const char *action = self->plan->text.queues ? _ ("_Queue Job") : _ ("_Run");

  self->runs_when_planned = runs;
  gtk_button_set_label (self->run_button, runs ? _ ("Starting…") : action);
}

static void
cancel_pending_run (InfClientSubmit *self)
{
  if (!self->runs_when_planned || !self->model)
    return;
  set_runs_when_planned (self, FALSE);
  inf_client_model_show_toast (self->model, _ ("The job was not started"));
}

static void
update_planner (InfClientSubmit *self)
{
  cancel_pending_run (self);
  update_software (self);
  if (self->planner)
    inf_planner_set_active (self->planner,
                            gtk_widget_get_mapped (GTK_WIDGET (self)) && !self->submitting);
}

static void
on_plan_changed (InfClientSubmit *self)
{
  gboolean runs_now = self->runs_when_planned && !self->plan->text.is_outdated;

  set_runs_when_planned (self, self->runs_when_planned && !runs_now);
  g_signal_emit_by_name (self, "changed");
  if (runs_now)
    inf_client_submit_run (self);
}

/* The preview is otherwise kept while the job stays the same. */
static void
reload_preview (InfClientSubmit *self)
{
  inf_software_row_set_request (self->software_row, inf_client_model_get_service (self->model),
                                NULL);
  update_software (self);
}

static void
on_withdrawn (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientSubmit) self = user_data;
  g_autoptr (GError) error = NULL;

  inf_dbus_jobs1_call_remove_places_finish (INF_DBUS_JOBS1 (source), result, &error);
  if (!self->model)
    return;
  if (error)
    inf_client_model_show_error (self->model, error);
  else
    inf_client_model_show_toast (self->model, _ ("Answer withdrawn"));
  reload_preview (self);
}

static void
on_withdraw (InfClientSubmit *self, const char *path)
{
  const InfJobSpec *spec = inf_job_draft_get_spec (self->draft);
  const char *const paths[] = { path, NULL };

  if (!spec || !inf_client_model_is_up (self->model))
    return;
  gtk_widget_grab_focus (GTK_WIDGET (self->advanced));
  inf_dbus_jobs1_call_remove_places (
      inf_service_get_jobs (inf_client_model_get_service (self->model)),
      inf_job_spec_get_answers_owner (spec), paths, inf_client_model_get_cancellable (self->model),
      on_withdrawn, g_object_ref (self));
}

/* Returns: (transfer full) (nullable): a text such as "~/heat (3 files, 1 KiB)" */
static char *
describe_files (const InfJobSpec *spec, const InfPreviewView *preview)
{
  const char *project = inf_job_spec_get_project_dir (spec);
  guint64 size_bytes = 0;
  guint n_files = 0;

  for (guint i = 0; i < preview->inputs->len; i++)
    {
      const InfInputView *input = preview->inputs->pdata[i];

      /* A program from another folder, such as an interpreter, is not one of the project's files.
       */
      if (g_str_equal (input->path, spec->program) && !inf_path_is_within (input->path, project))
        continue;
      n_files += input->n_files;
      size_bytes += input->size_bytes;
    }
  if (n_files == 0)
    return NULL;
  g_autofree char *amount = inf_offer_text_format_amount (n_files, size_bytes);
  g_autofree char *path = inf_offer_text_format_path (project);

  if (!inf_job_spec_has_input (spec, project))
    return g_steal_pointer (&amount);
  return g_strdup_printf ("%s (%s)", path, amount);
}

/* Returns: (transfer full) (nullable): "Sends ~/heat (3 files, 1 KiB) and 12 MiB of software" */
static char *
describe_sent (const InfJobSpec *spec, const InfPreviewView *preview)
{
  g_autofree char *files = describe_files (spec, preview);
  g_autofree char *size = inf_ui_format_size (preview->software.size_bytes);

  if (!preview->has_software)
    return files ? g_strdup_printf (_ ("Sends %s"), files) : NULL;
  if (!files)
    return g_strdup_printf (_ ("Sends %s of software"), size);
  /* Translators: a text such as “~/heat (3 files, 1 KiB)”, and a size */
  return g_strdup_printf (_ ("Sends %s and %s of software"), files, size);
}

static void
on_preview_changed (InfClientSubmit *self)
{
  const InfPreviewView *preview = inf_software_row_get_preview (self->software_row);
  gboolean is_pending = inf_software_row_is_pending (self->software_row);
  const char *unsent = preview ? preview->unsent[0] : NULL;
  const InfJobSpec *spec = inf_job_draft_get_spec (self->draft);
  g_autofree char *files = spec && preview ? describe_sent (spec, preview) : NULL;
  g_autofree char *warning
      /* Translators: %s is a file name */
      = g_strdup_printf (_ ("“%s” is not sent. Add it if the program reads it."), unsent ?: "");

  inf_files_row_set_preview (self->files_row, preview);
  gboolean sends_history = spec && inf_project_folder_sends_history (spec);
  if (sends_history)
    inf_set_string (&warning, g_strjoin ("\n", _ ("“.git” sends the project’s whole history."),
                                         unsent ? warning : NULL, NULL));
  g_object_set (self->files_label, "label", is_pending ? _ ("Checking files…") : files, "visible",
                is_pending || files, NULL);
  g_object_set (self->unsent_label, "label", warning, "visible", unsent || sends_history, NULL);
  /* The row is under Advanced, where nobody would look. */
  const char *problem = inf_software_row_get_problem (self->software_row);
  g_object_set (self->software_label, "label", problem, "visible", problem != NULL, NULL);
  /* The user must see the warning before the job runs. */
  self->runs_when_planned &= !unsent && !sends_history;
  if (preview && !self->draft->form->is_loaded)
    inf_job_draft_set (self->draft, "suggested-run", preview->uses_mpi ? "mpi" : "once");
  on_plan_changed (self);
}

static GtkWidget *
find_invalid_row (GtkWidget *widget)
{
  GtkWidget *row = NULL;

  if (INF_IS_FORM_ROW (widget))
    return gtk_widget_has_css_class (widget, "error") ? widget : NULL;
  for (GtkWidget *child = gtk_widget_get_first_child (widget); child && !row;
       child = gtk_widget_get_next_sibling (child))
    row = find_invalid_row (child);
  return row;
}

static void on_script_chosen (InfClientSubmit *self);

static void
on_inspected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfClientSubmit *self = g_task_get_source_object (task);
  const InfJobSpec *spec = g_task_get_task_data (task);
  g_autoptr (GVariant) reply = NULL;

  /* The plan shows any error. */
  inf_dbus_jobs1_call_inspect_finish (INF_DBUS_JOBS1 (source), &reply, result, NULL);
  g_task_return_boolean (task, TRUE);
  if (!reply || !self->model || spec != inf_job_draft_get_spec (self->draft))
    return;
  g_autoptr (InfScriptView) script = inf_record_from_variant (&inf_script_view_type, reply, NULL);
  if (!script)
    return;
  if (script->calls_sbatch && !inf_job_spec_is_array (spec))
    inf_job_draft_set (self->draft, "run", "workflow");
  /* Opening a job file's program as a script would give it the rights of a typed command. */
  else if (script->is_script && !spec->is_script && !spec->job_file)
    on_script_chosen (self);
}

/* A command that calls sbatch can only run as a workflow, and one that calls mpirun only as a job
 * script. */
static void
inspect_command (InfClientSubmit *self)
{
  const InfJobSpec *spec = inf_job_draft_get_spec (self->draft);

  if (!spec || spec->is_workflow || !self->draft->is_own || !self->model)
    return;
  InfDBusJobs1 *jobs = inf_service_get_jobs (inf_client_model_get_service (self->model));
  if (!jobs)
    return;
  GTask *task = g_task_new (self, NULL, NULL, NULL);
  g_task_set_task_data (task, inf_record_ref ((gpointer)spec), inf_record_unref);
  inf_dbus_jobs1_call_inspect (jobs, inf_job_spec_to_dictionary (spec), NULL, on_inspected, task);
}

/* Once the draft has a count, its row stays while the user edits it. */
static void
update_gpus_row (InfClientSubmit *self)
{
  gboolean has_count = *inf_job_draft_get (self->draft, "gpus") != '\0';

  gtk_widget_set_visible (self->gpus,
                          has_count || (self->draft->is_program && self->plan->has_gpus));
}

static void
on_draft_edited (InfClientSubmit *self)
{
  const char *problem = inf_job_draft_get_problem (self->draft);

  if (!self->planner)
    return;
  gtk_widget_set_visible (self->refusal, FALSE);
  cancel_pending_run (self);
  inf_planner_set_request (self->planner, inf_job_draft_get_spec (self->draft));
  update_software (self);
  update_gpus_row (self);
  inspect_command (self);
  if (!problem)
    return;
  GtkWidget *row = find_invalid_row (GTK_WIDGET (self));
  g_autofree char *detail
      /* Translators: field name, error message */
      = row ? g_strdup_printf (_ ("%s: %s"),
                               adw_preferences_row_get_title (ADW_PREFERENCES_ROW (row)),
                               adw_action_row_get_subtitle (ADW_ACTION_ROW (row)))
            : g_strdup (problem);
  inf_plan_summary_set_message (self->plan, _ ("The job is not ready"), detail, "");
  GtkWidget *expander = row ? gtk_widget_get_ancestor (row, ADW_TYPE_EXPANDER_ROW) : NULL;
  if (expander)
    adw_expander_row_set_expanded (ADW_EXPANDER_ROW (expander), TRUE);
}

static void
on_remove_clicked (GtkWidget *button, InfClientSubmit *self)
{
  gtk_widget_grab_focus (self->choose_button);
  inf_job_draft_remove_input (self->draft, g_object_get_data (G_OBJECT (button), "input"));
}

static GtkWidget *
create_input_row (gpointer input, gpointer self)
{
  /* A job script sends its whole folder, which is "." in the job. */
  g_autofree char *name = g_str_equal (INF_INPUT_ITEM (input)->name, ".")
                              ? g_filename_display_basename (INF_INPUT_ITEM (input)->path)
                              : g_strdup (INF_INPUT_ITEM (input)->name);
  g_autofree char *path = inf_display_path (INF_INPUT_ITEM (input)->path);
  g_autofree char *removal = g_strdup_printf (_ ("Remove %s"), name);
  GtkWidget *row
      = g_object_new (ADW_TYPE_ACTION_ROW, "use-markup", FALSE, "tooltip-text", path, NULL);
  GtkWidget *button
      = g_object_new (GTK_TYPE_BUTTON, "label", _ ("Remove"), "valign", GTK_ALIGN_CENTER, NULL);

  adw_preferences_row_set_title (ADW_PREFERENCES_ROW (row), name);
  g_object_bind_property (input, "description", row, "subtitle", G_BINDING_SYNC_CREATE);
  gtk_accessible_reset_relation (GTK_ACCESSIBLE (button), GTK_ACCESSIBLE_RELATION_LABELLED_BY);
  gtk_accessible_update_property (GTK_ACCESSIBLE (button), GTK_ACCESSIBLE_PROPERTY_LABEL, removal,
                                  -1);
  g_object_set_data_full (G_OBJECT (button), "input", g_object_ref (input), g_object_unref);
  g_signal_connect (button, "clicked", G_CALLBACK (on_remove_clicked), self);
  adw_action_row_add_suffix (ADW_ACTION_ROW (row), button);
  return row;
}

/* A built-in task is about its input, but a program usually finds its files in its project. */
static void
place_input_area (InfClientSubmit *self, gboolean is_program)
{
  g_autoptr (GtkWidget) area = g_object_ref (self->input_area);

  adw_bin_set_child (ADW_BIN (gtk_widget_get_parent (area)), NULL);
  adw_bin_set_child (is_program ? self->program_input : self->task_input, area);
}

/* The parameters that a task needs are in view. The others are under Task Options. */
static void
create_rows (InfClientSubmit *self)
{
  const InfBuiltin *builtin = inf_job_draft_get_builtin (self->draft);
  GtkListBox *lists[] = { self->parameter_list, self->generator_list, self->option_list };
  GtkListBoxRow *row;

  for (guint i = 0; i < G_N_ELEMENTS (lists); i++)
    {
      while ((row = gtk_list_box_get_row_at_index (lists[i], 0)))
        gtk_list_box_remove (lists[i], GTK_WIDGET (row));
    }
  for (guint i = 0; builtin && i < builtin->parameters->len; i++)
    {
      const InfBuiltinParameter *parameter = builtin->parameters->pdata[i];
      GtkListBox *list = parameter == builtin->generator                 ? self->generator_list
                         : parameter->is_required || !*parameter->option ? self->parameter_list
                                                                         : self->option_list;

      if (parameter != builtin->input)
        gtk_list_box_append (list, inf_form_row_new_for_parameter (self->draft, parameter));
    }
  gtk_widget_set_visible (GTK_WIDGET (self->parameter_list),
                          gtk_list_box_get_row_at_index (self->parameter_list, 0) != NULL);
  gtk_widget_set_visible (self->options,
                          gtk_list_box_get_row_at_index (self->option_list, 0) != NULL);
  place_input_area (self, !builtin);
  gtk_list_box_bind_model (self->input_list, G_LIST_MODEL (self->draft->form->inputs),
                           create_input_row, self, NULL);
}

static void
open_last_project (InfClientSubmit *self)
{
  g_autoptr (GVariant) project = inf_recent_projects_dup_last (self->settings);

  if (project)
    inf_job_draft_load_project (self->draft, project);
}

static void
on_builtins_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientSubmit) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = NULL;
  g_autoptr (GPtrArray) builtins = NULL;

  if (inf_dbus_jobs1_call_list_tasks_finish (INF_DBUS_JOBS1 (source), &reply, result, &error))
    builtins = inf_record_list_from_variant (&inf_builtin_type, reply, &error);
  if (!builtins)
    {
      if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
        return;
      inf_hint_remove_from_error (error);
      g_autofree char *markup = g_markup_escape_text (error->message, -1);
      adw_status_page_set_description (self->error_page, markup);
      gtk_stack_set_visible_child_name (self->stack, "error");
      return;
    }
  g_autoptr (InfJobSpec) spec = g_steal_pointer (&self->pending);
  gboolean is_reload = has_builtins (self);

  inf_job_draft_set_builtins (self->draft, builtins);
  inf_builtin_tiles_set_builtins (self->tiles, builtins);
  if (is_reload)
    create_rows (self);
  if (spec)
    inf_job_draft_load (self->draft, spec, self->pending_notice);
  else if (!is_reload)
    open_last_project (self);
  gtk_stack_set_visible_child_name (self->stack, "form");
}

/* Returns a name such as "de_AT", or "" for English. */
static const char *
get_language (void)
{
  const char *const *names = g_get_language_names ();

  while (*names && strpbrk (*names, ".@"))
    names++;
  return *names && !g_str_equal (*names, "C") ? *names : "";
}

static void
cancel_loading (InfClientSubmit *self)
{
  g_cancellable_cancel (self->loading);
  g_clear_object (&self->loading);
}

static void
on_model_changed (InfClientSubmit *self)
{
  update_software (self);
  if (!inf_client_model_is_up (self->model))
    cancel_loading (self);
  else if (!self->loading)
    {
      if (!has_builtins (self))
        gtk_stack_set_visible_child_name (self->stack, "loading");
      self->loading = g_cancellable_new ();
      inf_dbus_jobs1_call_list_tasks (
          inf_service_get_jobs (inf_client_model_get_service (self->model)), get_language (),
          self->loading, on_builtins_listed, g_object_ref (self));
    }
}

static void
on_retry_clicked (InfClientSubmit *self)
{
  cancel_loading (self);
  on_model_changed (self);
}

static void
on_plan_button_clicked (InfClientSubmit *self)
{
  GVariant *settings = self->plan->text.button_settings;

  if (self->submitting)
    inf_copy_op_cancel (self->submitting);
  else if (settings && g_variant_n_children (settings) > 0)
    inf_job_draft_apply (self->draft, settings);
  else if (self->plan->text.invites)
    gtk_widget_activate_action (GTK_WIDGET (self), "win.invite", NULL);
  else
    inf_client_model_connect (self->model);
}

static void
add_input (gpointer page, GFile *file)
{
  InfClientSubmit *self = page;
  const char *path = g_file_peek_path (file);

  if (!path)
    inf_client_model_show_toast (self->model, _ ("Only local files can be used as input"));
  else if (!g_utf8_validate (path, -1, NULL))
    inf_client_model_show_toast (self->model,
                                 _ ("This file name is not allowed in a job. Rename the file."));
  else if (!self->draft->takes_files)
    inf_client_model_show_toast (self->model, _ ("This task takes no input file"));
  else if (self->draft->is_program && !self->draft->form->is_loaded
           && !*inf_job_draft_get (self->draft, "folder") && g_file_test (path, G_FILE_TEST_IS_DIR))
    inf_job_draft_set (self->draft, "folder", path);
  else
    {
      inf_job_draft_add_input (self->draft, path);
      if (self->draft->is_program)
        adw_expander_row_set_expanded (self->advanced, TRUE);
    }
}

static void
on_choose_file_clicked (InfClientSubmit *self)
{
  GtkFileChooser *chooser
      = inf_file_prompt_new (self, GTK_WIDGET (self), _ ("Input File"),
                             GTK_FILE_CHOOSER_ACTION_OPEN, _ ("_Select"), add_input);

  gtk_file_chooser_set_select_multiple (chooser, !inf_job_draft_get_builtin (self->draft));
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

static void
on_choose_folder_clicked (InfClientSubmit *self)
{
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (
      inf_file_prompt_new (self, GTK_WIDGET (self), _ ("Input Folder"),
                           GTK_FILE_CHOOSER_ACTION_SELECT_FOLDER, _ ("_Select"), add_input)));
}

static void
on_generate_clicked (InfClientSubmit *self)
{
  gtk_widget_grab_focus (self->choose_button);
  inf_job_draft_clear_inputs (self->draft);
}

static void
on_script_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfClientSubmit *self = INF_CLIENT_SUBMIT (source);
  g_autofree char *path = user_data;
  g_autoptr (GError) error = NULL;
  g_autofree char *notice = NULL;
  g_autoptr (InfJobSpec) spec = inf_job_file_open_finish (result, &notice, &error);
  g_autofree char *program = self->model ? inf_job_draft_dup_program (self->draft) : NULL;

  /* The user may have chosen another program meanwhile. */
  if (g_strcmp0 (path, program) != 0)
    return;
  if (spec)
    inf_job_draft_load_script (self->draft, spec, notice);
  else
    inf_job_draft_hold_script (self->draft, path, error->message);
}

/* Fills in the form from the directives of the job script at @path. A script from outside the
 * project folder brings its own folder. */
static void
open_script (InfClientSubmit *self, const char *path)
{
  g_autofree char *folder = g_strdup (inf_job_draft_get (self->draft, "folder"));
  gboolean is_in_project = *folder && inf_path_is_within (path, folder);

  inf_job_draft_hold_script (self->draft, path, _ ("Reading the job script…"));
  inf_job_file_open_async (GTK_WIDGET (self), path, is_in_project ? folder : NULL, on_script_read,
                           g_strdup (path));
}

static void
on_script_chosen (InfClientSubmit *self)
{
  g_autofree char *path = inf_job_draft_dup_program (self->draft);

  open_script (self, path);
}

static void
guess_in_thread (GTask *task, gpointer source, gpointer folder, GCancellable *cancellable)
{
  g_task_return_pointer (task, inf_program_guess_command (folder), g_free);
}

static void
on_guessed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientSubmit) self = user_data;
  g_autofree char *command = g_task_propagate_pointer (G_TASK (result), NULL);
  const char *folder = g_task_get_task_data (G_TASK (result));

  if (command && self->model && !*inf_job_draft_get (self->draft, "command")
      && g_str_equal (folder, inf_job_draft_get (self->draft, "folder")))
    {
      if (inf_program_guess_is_workflow (command))
        inf_job_draft_set (self->draft, "run", "workflow");
      inf_job_draft_suggest_command (self->draft, command);
    }
}

static void
on_folder_chosen (InfClientSubmit *self)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_guessed, g_object_ref (self));

  g_task_set_task_data (task, g_strdup (inf_job_draft_get (self->draft, "folder")), g_free);
  g_task_run_in_thread (task, guess_in_thread);
}

static void
open_project (GtkWidget *widget, const char *action, GVariant *project)
{
  InfClientSubmit *self = INF_CLIENT_SUBMIT (widget);
  GtkWidget *scroller
      = gtk_widget_get_ancestor (GTK_WIDGET (self->recents), GTK_TYPE_SCROLLED_WINDOW);

  inf_job_draft_load_project (self->draft, project);
  /* The projects are below the form that they fill in. */
  gtk_adjustment_set_value (gtk_scrolled_window_get_vadjustment (GTK_SCROLLED_WINDOW (scroller)),
                            0);
}

/* A script that is dropped on a program is an input of that program, but replaces a script. */
static gboolean
is_wanted_script (InfClientSubmit *self, const char *path)
{
  return !(self->draft->is_own && *inf_job_draft_get (self->draft, "program")
           && !*inf_job_draft_get (self->draft, "batch"))
         && g_utf8_validate (path, -1, NULL)
         && inf_job_script_classify (path) == INF_SCRIPT_WITH_DIRECTIVES;
}

static gboolean
is_wanted_program (InfClientSubmit *self, const char *path)
{
  return self->draft->is_own && !*inf_job_draft_get (self->draft, "program")
         && g_file_test (path, G_FILE_TEST_IS_REGULAR)
         && (g_file_test (path, G_FILE_TEST_IS_EXECUTABLE)
             || inf_job_draft_find_interpreter (path));
}

static gboolean
on_drop (InfClientSubmit *self, const GValue *value)
{
  GSList *files = g_value_get_boxed (value);

  if (!files || !has_builtins (self))
    return FALSE;
  if (files->next && inf_job_draft_get_builtin (self->draft))
    {
      inf_client_model_show_toast (self->model, _ ("Drop one file at a time for this task"));
      return FALSE;
    }
  for (; files; files = files->next)
    {
      const char *path = g_file_peek_path (files->data);

      if (path && g_str_has_suffix (path, INF_JOB_FILE_SUFFIX))
        inf_client_submit_open_job_file (self, files->data);
      else if (path && is_wanted_script (self, path))
        open_script (self, path);
      else if (path && is_wanted_program (self, path))
        inf_job_draft_set (self->draft, "program", path);
      else
        add_input (self, files->data);
    }
  return TRUE;
}

static void
inf_client_submit_dispose (GObject *object)
{
  InfClientSubmit *self = INF_CLIENT_SUBMIT (object);

  if (self->model)
    g_signal_handlers_disconnect_by_data (self->model, self);
  cancel_loading (self);
  g_clear_object (&self->planner);
  g_clear_object (&self->model);
  g_clear_object (&self->settings);
  g_clear_pointer (&self->pending, inf_record_unref);
  g_clear_pointer (&self->pending_notice, g_free);
  g_clear_pointer (&self->submitted_spec, inf_record_unref);
  G_OBJECT_CLASS (inf_client_submit_parent_class)->dispose (object);
}

static void
inf_client_submit_class_init (InfClientSubmitClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_client_submit_dispose;
  g_signal_new ("changed", INF_TYPE_CLIENT_SUBMIT, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_type_ensure (GDK_TYPE_FILE_LIST);
  g_type_ensure (INF_TYPE_FILES_ROW);
  g_type_ensure (INF_TYPE_FORM_ROW);
  g_type_ensure (INF_TYPE_JOB_DRAFT);
  g_type_ensure (INF_TYPE_PLAN_SUMMARY);
  g_type_ensure (INF_TYPE_SOFTWARE_ROW);
  g_type_ensure (INF_TYPE_BUILTIN_TILES);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-client-submit.ui");
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, draft);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, plan);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, stack);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, error_page);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, recents);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, tiles);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, parameter_list);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, software_row);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, files_row);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, input_list);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, generator_list);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, choose_button);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, advanced);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, option_list);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, run_row);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, hosts_row);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, gpus);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, options);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, files_label);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, unsent_label);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, run_button);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, input_area);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, task_input);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, program_input);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, software_label);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, refusal);
  gtk_widget_class_bind_template_child (widget_class, InfClientSubmit, refusal_label);
  inf_closures_bind (widget_class);
  gtk_widget_class_bind_template_callback (widget_class, inf_job_draft_reset_advanced);
  gtk_widget_class_bind_template_callback (widget_class, on_preview_changed);
  gtk_widget_class_bind_template_callback (widget_class, create_rows);
  gtk_widget_class_bind_template_callback (widget_class, on_choose_file_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_choose_folder_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_draft_edited);
  gtk_widget_class_bind_template_callback (widget_class, on_drop);
  gtk_widget_class_bind_template_callback (widget_class, on_generate_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_plan_button_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_plan_changed);
  gtk_widget_class_bind_template_callback (widget_class, on_retry_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_script_chosen);
  gtk_widget_class_bind_template_callback (widget_class, on_withdraw);
  gtk_widget_class_bind_template_callback (widget_class, update_planner);
  gtk_widget_class_bind_template_callback (widget_class, on_folder_chosen);
  gtk_widget_class_install_action (widget_class, "project.open", "a{ss}", open_project);
}

static void
inf_client_submit_init (InfClientSubmit *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_plan_summary_set_message (self->plan, _ ("Looking for nodes…"), "", "");
  inf_builtin_tiles_set_draft (self->tiles, self->draft);
  inf_form_row_add_choice (self->run_row, "once", _ ("Once"));
  inf_form_row_add_choice (self->run_row, "mpi", _ ("In Parallel (MPI)"));
  inf_form_row_add_choice (self->run_row, "each", _ ("For Each File"));
  inf_form_row_add_choice (self->run_row, "array", _ ("For Each Number"));
  inf_form_row_add_choice (self->run_row, "each-line", _ ("For Each Line"));
  inf_form_row_add_choice (self->run_row, "each-row", _ ("For Each Row"));
  inf_form_row_add_choice (self->run_row, "sweep", _ ("As a Sweep"));
  inf_form_row_add_choice (self->run_row, "workflow", _ ("As a Workflow"));
  g_object_set (self->run_row, "draft", self->draft, NULL);
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  inf_accessible_name_inner (GTK_WIDGET (self->advanced), GTK_TYPE_SWITCH, _ ("Advanced"));
  inf_accessible_name_inner (self->options, GTK_TYPE_SWITCH, _ ("Task Options"));
}

/* Must be called once. */
void
inf_client_submit_set_model (InfClientSubmit *self, InfClientModel *model, GSettings *settings)
{
  g_return_if_fail (!self->model);

  self->model = g_object_ref (model);
  self->settings = g_object_ref (settings);
  inf_recent_projects_bind (settings, self->recents);
  self->planner = inf_planner_new (model, self->plan);
  g_signal_connect_object (self->planner, "hosts-changed", G_CALLBACK (inf_builtin_tiles_set_hosts),
                           self->tiles, G_CONNECT_SWAPPED);
  g_signal_connect_object (self->planner, "hosts-changed", G_CALLBACK (inf_form_row_set_hosts),
                           self->hosts_row, G_CONNECT_SWAPPED);
  g_signal_connect_object (self->planner, "hosts-changed", G_CALLBACK (update_gpus_row), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_swapped (model, "changed", G_CALLBACK (on_model_changed), self);
  on_model_changed (self);
  update_planner (self);
}

gboolean
inf_client_submit_can_run (InfClientSubmit *self)
{
  return self->plan->text.can_run && !self->submitting;
}

/* @notice: as for inf_job_draft_load() */
static void
load_spec (InfClientSubmit *self, InfJobSpec *spec, const char *notice)
{
  g_clear_pointer (&self->pending, inf_record_unref);
  if (has_builtins (self))
    {
      inf_job_draft_load (self->draft, spec, notice);
      return;
    }
  self->pending = inf_record_ref (spec);
  inf_set_string (&self->pending_notice, g_strdup (notice));
}

/* Fills in the form from a job specification, as soon as the built-ins are known. */
void
inf_client_submit_load_spec (InfClientSubmit *self, InfJobSpec *spec)
{
  load_spec (self, spec, NULL);
}

static void
on_copy_progress (InfCopyOp *copy, InfClientSubmit *self)
{
  g_autofree char *done = inf_ui_format_size (inf_copy_op_get_done_bytes (copy));
  g_autofree char *total = inf_ui_format_size (inf_copy_op_get_total_bytes (copy));
  g_autofree char *amount = g_strdup_printf (_ ("%s of %s"), done, total);

  if (self->model)
    inf_plan_summary_set_message (self->plan, _ ("Preparing files"), amount, _ ("Cancel"));
}

/* Takes @copy, which is the next step of a submission. */
static void
begin_step (InfClientSubmit *self, InfCopyOp *copy, const char *title)
{
  self->submitting = copy;
  gtk_widget_set_visible (self->refusal, FALSE);
  g_signal_connect (copy, "changed", G_CALLBACK (on_copy_progress), self);
  update_planner (self);
  inf_plan_summary_set_message (self->plan, title, "", _ ("Cancel"));
}

static void
end_step (InfClientSubmit *self)
{
  g_signal_handlers_disconnect_by_data (self->submitting, self);
  g_clear_object (&self->submitting);
}

/* @id: (nullable): of the new job */
static void
end_submission (InfClientSubmit *self, const char *id)
{
  inf_plan_summary_set_message (self->plan, _ ("Looking for nodes…"), "", "");
  on_draft_edited (self);
  if (id && self->submitted_form->is_loaded)
    inf_job_draft_clear (self->draft, self->submitted_form);
  if (id)
    gtk_widget_activate_action (GTK_WIDGET (self), "win.show-job", "s", id);
  update_planner (self);
}

/* Shows why the job was not submitted in place of the plan, until the next edit or attempt. */
static void
show_refusal (InfClientSubmit *self, GError *error)
{
  inf_hint_remove_from_error (error);
  gtk_label_set_text (self->refusal_label, error->message);
  gtk_widget_set_visible (self->refusal, TRUE);
}

static void call_submit (InfClientSubmit *self);

static void
on_answered (gboolean is_approved, gpointer user_data)
{
  g_autoptr (InfClientSubmit) self = user_data;

  end_step (self);
  if (!self->model)
    return;
  if (is_approved && inf_client_model_is_up (self->model))
    {
      call_submit (self);
      reload_preview (self);
    }
  else
    end_submission (self, NULL);
}

static void
on_submitted (InfCopyOp *copy, GVariant *reply, GError *error, gpointer user_data)
{
  g_autoptr (InfClientSubmit) self = user_data;

  end_step (self);
  if (!self->model)
    return;
  if (inf_offer_dialog_is_needed (error) && inf_client_model_is_up (self->model))
    {
      InfCopyOp *question = inf_offer_dialog_begin (
          GTK_WIDGET (self), self->model, self->submitted_spec, on_answered, g_object_ref (self));

      begin_step (self, question, _ ("Checking files…"));
    }
  else if (error && !inf_error_is_cancelled (error))
    {
      end_submission (self, NULL);
      show_refusal (self, error);
    }
  else
    end_submission (self, inf_submit_call_report (self->model, reply, error));
}

static void
call_submit (InfClientSubmit *self)
{
  InfCopyOp *copy = inf_submit_call_begin (self->model, self->submitted_spec, on_submitted,
                                           g_object_ref (self));

  begin_step (self, copy, _ ("Submitting the job…"));
}

static void
submit (InfClientSubmit *self)
{
  if (!self->model || !inf_client_model_is_up (self->model))
    return;
  g_autoptr (InfJobSpec) spec
      = inf_record_copy (&inf_job_spec_type, inf_planner_get_spec (self->planner));
  GVariant *project = inf_job_draft_save_project (self->draft);

  if (project)
    inf_recent_projects_add (self->settings, project);
  spec->wait_for_hosts |= self->plan->text.queues;
  spec->no_wait &= !self->plan->text.queues;
  spec->has_max_cost = !self->plan->text.lists_tasks_later;
  spec->max_cost_ucredits = self->plan->text.max_cost_ucredits;
  self->submitted_form = self->draft->form;
  inf_record_unref (self->submitted_spec);
  self->submitted_spec = g_steal_pointer (&spec);
  call_submit (self);
}

/* Submits the job if it can run, and then opens its page. After an edit, waits for the new plan. */
void
inf_client_submit_run (InfClientSubmit *self)
{
  if (!inf_client_submit_can_run (self))
    return;
  if (self->plan->text.is_outdated || inf_software_row_is_pending (self->software_row))
    set_runs_when_planned (self, TRUE);
  else
    submit (self);
}

static void
on_job_file_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfClientSubmit *self = INF_CLIENT_SUBMIT (source);
  g_autofree char *name = user_data;
  g_autoptr (GError) error = NULL;
  g_autofree char *notice = NULL;
  g_autoptr (InfJobSpec) spec = inf_job_file_open_finish (result, &notice, &error);
  /* Translators: %s is a file name */
  g_autofree char *message = g_strdup_printf (_ ("Opened %s"), name);

  if (!self->model)
    return;
  if (!spec)
    {
      inf_client_model_show_error (self->model, error);
      return;
    }
  load_spec (self, spec, notice);
  inf_client_model_show_toast (self->model, message);
}

/* Fills in the form from an untrusted job file. */
void
inf_client_submit_open_job_file (InfClientSubmit *self, GFile *file)
{
  const char *path = g_file_peek_path (file);

  if (path && g_utf8_validate (path, -1, NULL))
    inf_job_file_open_async (GTK_WIDGET (self), path, NULL, on_job_file_opened,
                             g_path_get_basename (path));
  else
    inf_client_model_show_toast (self->model, _ ("Copy the job file to a local folder first"));
}

static void
show_job_file_chooser (GtkFileChooser *chooser)
{
  static const char *const script_patterns[] = { "*.sh", "*.slurm", "*.sbatch" };
  g_autoptr (GtkFileFilter) filter = gtk_file_filter_new ();

  gtk_file_filter_set_name (filter, _ ("Job Files"));
  gtk_file_filter_add_pattern (filter, "*" INF_JOB_FILE_SUFFIX);
  if (gtk_file_chooser_get_action (chooser) == GTK_FILE_CHOOSER_ACTION_OPEN)
    for (guint i = 0; i < G_N_ELEMENTS (script_patterns); i++)
      gtk_file_filter_add_pattern (filter, script_patterns[i]);
  gtk_file_chooser_add_filter (chooser, filter);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

void
inf_client_submit_choose_job_file (InfClientSubmit *self)
{
  show_job_file_chooser (inf_file_prompt_new (self, GTK_WIDGET (self), _ ("Open Job File"),
                                              GTK_FILE_CHOOSER_ACTION_OPEN, _ ("_Open"),
                                              (InfFilePromptFunc)inf_client_submit_open_job_file));
}

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientModel) model = user_data;
  g_autoptr (GError) error = NULL;

  if (g_file_replace_contents_finish (G_FILE (source), result, NULL, &error))
    inf_client_model_show_toast (model, _ ("Job file saved"));
  else
    inf_client_model_show_error (model, error);
}

static void
write_job_file (gpointer page, GFile *file)
{
  InfClientSubmit *self = page;
  const InfJobSpec *spec = inf_planner_get_spec (self->planner);
  g_autofree char *folder
      = g_path_get_dirname (g_file_peek_path (file) ? g_file_peek_path (file) : "/");

  if (!spec)
    return;
  char *text = inf_job_file_format (spec, folder);
  g_autoptr (GBytes) bytes = g_bytes_new_take (text, strlen (text));
  g_file_replace_contents_bytes_async (file, bytes, NULL, FALSE, G_FILE_CREATE_NONE, NULL, on_saved,
                                       g_object_ref (self->model));
}

void
inf_client_submit_save_job_file (InfClientSubmit *self)
{
  const InfJobSpec *spec = inf_planner_get_spec (self->planner);

  if (!spec)
    {
      inf_client_model_show_toast (self->model, _ ("Complete the form before saving it"));
      return;
    }
  g_autofree char *base = g_path_get_basename (spec->name ?: spec->program);
  g_autofree char *name = g_strconcat (base, INF_JOB_FILE_SUFFIX, NULL);
  GtkFileChooser *chooser
      = inf_file_prompt_new (self, GTK_WIDGET (self), _ ("Save as Job File"),
                             GTK_FILE_CHOOSER_ACTION_SAVE, _ ("_Save"), write_job_file);
  gtk_file_chooser_set_current_name (chooser, name);
  show_job_file_chooser (chooser);
}
