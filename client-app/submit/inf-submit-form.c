#include "client-app/submit/inf-submit-form.h"

#include "client-app/submit/inf-program-offers.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <glib/gstdio.h>
#include <string.h>

struct _InfSubmitForm
{
  InfSubmitFormWidgets widgets;
  GHashTable *rows;          /* field to row, not owned */
  GPtrArray *parameter_rows; /* not owned */
  GPtrArray *input_rows;     /* not owned */

  GPtrArray *tasks;          /* InfTaskInfo; NULL until they are known */
  GPtrArray *offers;         /* InfProgramOffer */
  InfSubmission *submission; /* NULL until the form is first shown */

  InfSubmitFormEdited edited;
  gpointer user_data;
};

static void list_inputs (InfSubmitForm *self);

static const char *const kinds[] = {
  [INF_TASK_FILE] = "file", [INF_TASK_INTEGER] = "text",  [INF_TASK_SIZE] = "text",
  [INF_TASK_TEXT] = "text", [INF_TASK_CHOICE] = "choice", [INF_TASK_BOOLEAN] = "switch",
};

/* Returns: (transfer none) (nullable): the task that the form is of */
static const InfTaskInfo *
get_task (InfSubmitForm *self)
{
  return self->submission && self->tasks ? inf_submission_find_task (self->submission, self->tasks)
                                         : NULL;
}

static void
add_choice (GPtrArray *values, GPtrArray *titles, const char *kind, const char *name, char *title)
{
  g_ptr_array_add (values, *name ? g_strconcat (kind, ":", name, NULL) : g_strdup (kind));
  g_ptr_array_add (titles, title);
}

/* A program that nobody offers any more stays what was asked for; the plan says that it is not
 * there. */
static void
add_installed (InfSubmitForm *self, GPtrArray *values, GPtrArray *titles)
{
  gboolean is_there = self->submission->kind != INF_SUBMISSION_INSTALLED;

  for (guint i = 0; i < self->offers->len; i++)
    {
      const InfProgramOffer *offer = self->offers->pdata[i];

      is_there |= g_str_equal (offer->name, self->submission->program);
      add_choice (values, titles, "installed", offer->name,
                  /* Translators: a program, and how many nodes have it */
                  g_strdup_printf (ngettext ("%s (on %u node)", "%s (on %u nodes)", offer->n_hosts),
                                   offer->name, offer->n_hosts));
    }
  if (!is_there)
    add_choice (values, titles, "installed", self->submission->program,
                /* Translators: a program */
                g_strdup_printf (_ ("%s (not available on any node)"), self->submission->program));
}

/* Offers what there is to run; not while one is being chosen from the same list. */
static void
list_programs (InfSubmitForm *self)
{
  g_autoptr (GPtrArray) values = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) titles = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i < self->tasks->len; i++)
    {
      const InfTaskInfo *task = self->tasks->pdata[i];
      add_choice (values, titles, "builtin", task->name, g_strdup (task->title));
    }
  if (self->submission->kind == INF_SUBMISSION_TASK && !get_task (self))
    add_choice (values, titles, "builtin", self->submission->program,
                /* Translators: the name of a task */
                g_strdup_printf (_ ("%s (unknown task)"), self->submission->program));
  add_choice (values, titles, "own", "", g_strdup (_ ("Custom Program")));
  add_installed (self, values, titles);
  g_ptr_array_add (values, NULL);
  g_ptr_array_add (titles, NULL);
  inf_form_row_set_choices (self->widgets.what, (const char *const *)values->pdata,
                            (const char *const *)titles->pdata);
}

static void
on_row_changed (InfFormRow *row, gpointer user_data)
{
  InfSubmitForm *self = user_data;

  inf_submission_set_field (self->submission, inf_form_row_get_field (row),
                            inf_form_row_get_value (row));
  self->edited (self->user_data);
}

/* What need not be chosen can be left open. */
static void
set_choices (InfFormRow *row, const InfTaskParameter *parameter)
{
  g_autoptr (GPtrArray) values = g_ptr_array_new ();
  g_autoptr (GPtrArray) titles = g_ptr_array_new ();

  if (!*parameter->initial)
    {
      g_ptr_array_add (values, (gpointer) "");
      /* Translators: no option is selected */
      g_ptr_array_add (titles, (gpointer)_ ("None"));
    }
  for (guint i = 0; parameter->values[i]; i++)
    {
      g_ptr_array_add (values, parameter->values[i]);
      g_ptr_array_add (titles, parameter->value_titles[i]);
    }
  g_ptr_array_add (values, NULL);
  g_ptr_array_add (titles, NULL);
  inf_form_row_set_choices (row, (const char *const *)values->pdata,
                            (const char *const *)titles->pdata);
}

static void
add_parameter (InfSubmitForm *self, const InfTaskParameter *parameter)
{
  g_autofree char *field = g_strconcat ("parameter:", parameter->name, NULL);
  GtkWidget *row
      = inf_form_row_new (field, kinds[parameter->type], parameter->title, parameter->description);

  if (parameter->type == INF_TASK_CHOICE)
    set_choices (INF_FORM_ROW (row), parameter);
  g_signal_connect (row, "changed", G_CALLBACK (on_row_changed), self);
  g_hash_table_insert (self->rows, g_steal_pointer (&field), row);
  g_ptr_array_add (self->parameter_rows, row);
  adw_preferences_group_add (self->widgets.parameters_group, row);
}

static void
remove_parameters (InfSubmitForm *self)
{
  for (guint i = 0; i < self->parameter_rows->len; i++)
    {
      InfFormRow *row = self->parameter_rows->pdata[i];
      g_hash_table_remove (self->rows, inf_form_row_get_field (row));
      adw_preferences_group_remove (self->widgets.parameters_group, GTK_WIDGET (row));
    }
  g_ptr_array_set_size (self->parameter_rows, 0);
}

static void
show_row (InfSubmitForm *self, const char *field, gboolean is_visible)
{
  gtk_widget_set_visible (g_hash_table_lookup (self->rows, field), is_visible);
}

static gboolean
has_rows_of (InfSubmitForm *self, const InfTaskInfo *task)
{
  guint n_parameters = task ? task->parameters->len : 0;

  if (self->parameter_rows->len != n_parameters)
    return FALSE;
  for (guint i = 0; i < n_parameters; i++)
    {
      const InfTaskParameter *parameter = task->parameters->pdata[i];
      const char *field = inf_form_row_get_field (self->parameter_rows->pdata[i]);
      if (!g_str_equal (field + strlen ("parameter:"), parameter->name))
        return FALSE;
    }
  return g_strcmp0 (adw_preferences_group_get_description (self->widgets.parameters_group),
                    task ? task->description : NULL)
         == 0;
}

/* Makes the rows that the program of the form takes. */
static void
build_rows (InfSubmitForm *self)
{
  const InfTaskInfo *task = get_task (self);

  show_row (self, "program", self->submission->kind == INF_SUBMISSION_OWN);
  show_row (self, "arguments", !task || *self->submission->arguments);
  /* a job file may name some, and nothing is sent unseen */
  show_row (self, "commands",
            self->submission->kind == INF_SUBMISSION_OWN || *self->submission->commands);
  gtk_widget_set_visible (GTK_WIDGET (self->widgets.parameters_group), task != NULL);
  /* rows that stay keep the cursor */
  if (has_rows_of (self, task))
    return;
  remove_parameters (self);
  adw_preferences_group_set_description (self->widgets.parameters_group,
                                         task ? task->description : NULL);
  for (guint i = 0; task && i < task->parameters->len; i++)
    add_parameter (self, task->parameters->pdata[i]);
}

static char *
name_what (InfSubmitForm *self)
{
  static const char *const names[] = { "builtin:", "own", "installed:" };
  gboolean is_own = self->submission->kind == INF_SUBMISSION_OWN;

  return g_strconcat (names[self->submission->kind], is_own ? "" : self->submission->program, NULL);
}

/* Shows in the rows what the form holds. */
static void
fill_rows (InfSubmitForm *self)
{
  const InfTaskInfo *task = get_task (self);
  g_autofree char *what = name_what (self);
  GHashTableIter iter;
  gpointer field, row;

  g_hash_table_iter_init (&iter, self->rows);
  while (g_hash_table_iter_next (&iter, &field, &row))
    {
      g_autofree char *text = inf_submission_get_field (self->submission, field);
      if (text)
        inf_form_row_set_value (row, text);
    }
  for (guint i = 0; task && i < task->parameters->len; i++)
    inf_form_row_set_value (
        self->parameter_rows->pdata[i],
        inf_submission_get_value (self->submission, task->parameters->pdata[i]));
  inf_form_row_set_value (self->widgets.what, what);
  list_inputs (self);
}

static const InfSubmissionProblem *
find_problem (GPtrArray *problems, const char *field)
{
  for (guint i = 0; i < problems->len; i++)
    {
      const InfSubmissionProblem *problem = problems->pdata[i];
      if (g_str_equal (problem->field, field))
        return problem;
    }
  return NULL;
}

static void
mark_inputs (InfSubmitForm *self, const InfSubmissionProblem *problem)
{
  GtkWidget *group = GTK_WIDGET (self->widgets.inputs_group);

  adw_preferences_group_set_description (
      self->widgets.inputs_group,
      problem ? problem->reason : _ ("Add or drop files here to copy them to every node"));
  if (problem)
    gtk_widget_add_css_class (group, "wrong");
  else
    gtk_widget_remove_css_class (group, "wrong");
}

/* What is only missing is no reproach: the plan says what to fill in. */
static void
mark_rows (InfSubmitForm *self, GPtrArray *problems)
{
  const InfTaskInfo *task = get_task (self);
  GHashTableIter iter;
  gpointer field, row;

  g_hash_table_iter_init (&iter, self->rows);
  while (g_hash_table_iter_next (&iter, &field, &row))
    {
      const InfSubmissionProblem *problem = find_problem (problems, field);
      inf_form_row_mark (row, problem && !problem->is_missing ? problem->reason : NULL);
    }
  for (guint i = 0; task && i < task->parameters->len; i++)
    gtk_widget_set_sensitive (
        self->parameter_rows->pdata[i],
        !inf_submission_is_unused (self->submission, task, task->parameters->pdata[i]));
  mark_inputs (self, find_problem (problems, "inputs"));
}

static void
on_remove_clicked (GtkButton *button, gpointer user_data)
{
  InfSubmitForm *self = user_data;
  guint index = GPOINTER_TO_UINT (g_object_get_data (G_OBJECT (button), "index"));

  g_ptr_array_remove_index (self->submission->inputs, index);
  list_inputs (self);
  self->edited (self->user_data);
}

static char *
describe_input (const InfSubmissionInput *input)
{
  g_autofree char *shown = g_filename_display_name (input->path);
  g_autofree char *size = NULL;
  GStatBuf info;

  if (g_stat (input->path, &info) != 0 || S_ISDIR (info.st_mode))
    return g_steal_pointer (&shown);
  size = inf_ui_format_size ((guint64)info.st_size);
  return g_strdup_printf ("%s · %s", size, shown);
}

static GtkWidget *
make_input_row (InfSubmitForm *self, guint index)
{
  const InfSubmissionInput *input = self->submission->inputs->pdata[index];
  GtkWidget *row = adw_action_row_new ();
  GtkWidget *button = gtk_button_new_from_icon_name ("edit-clear-symbolic");
  g_autofree char *removal = g_strdup_printf (_ ("Remove %s"), input->name);
  g_autofree char *description = describe_input (input);

  adw_preferences_row_set_use_markup (ADW_PREFERENCES_ROW (row), FALSE);
  adw_preferences_row_set_title (ADW_PREFERENCES_ROW (row), input->name);
  adw_action_row_set_subtitle (ADW_ACTION_ROW (row), description);
  gtk_widget_set_valign (button, GTK_ALIGN_CENTER);
  gtk_widget_add_css_class (button, "flat");
  gtk_widget_set_tooltip_text (button, _ ("Remove"));
  gtk_accessible_update_property (GTK_ACCESSIBLE (button), GTK_ACCESSIBLE_PROPERTY_LABEL, removal,
                                  -1);
  g_object_set_data (G_OBJECT (button), "index", GUINT_TO_POINTER (index));
  g_signal_connect (button, "clicked", G_CALLBACK (on_remove_clicked), self);
  adw_action_row_add_suffix (ADW_ACTION_ROW (row), button);
  return row;
}

static void
list_inputs (InfSubmitForm *self)
{
  for (guint i = 0; i < self->input_rows->len; i++)
    adw_preferences_group_remove (self->widgets.inputs_group, self->input_rows->pdata[i]);
  g_ptr_array_set_size (self->input_rows, 0);
  for (guint i = 0; i < self->submission->inputs->len; i++)
    {
      GtkWidget *row = make_input_row (self, i);
      adw_preferences_group_add (self->widgets.inputs_group, row);
      g_ptr_array_add (self->input_rows, row);
    }
}

static void
set_what (InfSubmission *form, const char *what, GPtrArray *tasks)
{
  const char *colon = strchr (what, ':');
  const InfTaskInfo *task;

  form->kind = g_str_has_prefix (what, "builtin:")     ? INF_SUBMISSION_TASK
               : g_str_has_prefix (what, "installed:") ? INF_SUBMISSION_INSTALLED
                                                       : INF_SUBMISSION_OWN;
  inf_submission_set_field (form, "program", colon ? colon + 1 : "");
  /* what one program was told means something else to another */
  inf_submission_set_field (form, "arguments", "");
  task = inf_submission_find_task (form, tasks);
  inf_submission_set_field (form, "internet", task && task->uses_internet ? "true" : "false");
}

static void
on_what_changed (InfSubmitForm *self)
{
  set_what (self->submission, inf_form_row_get_value (self->widgets.what), self->tasks);
  build_rows (self);
  fill_rows (self);
  self->edited (self->user_data);
}

/* Finds the rows of the template by what they fill in. */
static void
collect_rows (InfSubmitForm *self, GtkWidget *widget)
{
  if (INF_IS_FORM_ROW (widget))
    g_hash_table_insert (self->rows, g_strdup (inf_form_row_get_field (INF_FORM_ROW (widget))),
                         widget);
  if (INF_IS_FORM_ROW (widget) && INF_FORM_ROW (widget) != self->widgets.what)
    g_signal_connect (widget, "changed", G_CALLBACK (on_row_changed), self);
  for (GtkWidget *child = gtk_widget_get_first_child (widget); child;
       child = gtk_widget_get_next_sibling (child))
    collect_rows (self, child);
}

static char *
find_field_of (InfSubmitForm *self, const char *path)
{
  const InfTaskInfo *task = get_task (self);

  for (guint i = 0; task && i < task->parameters->len; i++)
    {
      const InfTaskParameter *parameter = task->parameters->pdata[i];
      if (g_str_equal (inf_submission_get_value (self->submission, parameter), path))
        return g_strconcat ("parameter:", parameter->name, NULL);
    }
  return g_strdup ("inputs");
}

/* A home has keys and passwords, which are not for strangers. */
static gboolean
holds_home (const char *path)
{
  g_autofree char *real = realpath (path, NULL), *real_home = realpath (g_get_home_dir (), NULL);
  g_autoptr (GFile) folder = g_file_new_for_path (real ? real : path);
  g_autoptr (GFile) home = g_file_new_for_path (real_home ? real_home : g_get_home_dir ());

  return g_file_equal (home, folder) || g_file_has_prefix (home, folder);
}

/* A file may have gone since it was chosen. */
static void
check_files (InfSubmitForm *self, GVariant *spec, GPtrArray *problems)
{
  g_autoptr (GVariant) inputs = g_variant_lookup_value (spec, "inputs", G_VARIANT_TYPE ("a(ss)"));

  if (self->submission->kind == INF_SUBMISSION_OWN
      && !g_file_test (self->submission->program, G_FILE_TEST_IS_REGULAR))
    inf_submission_problems_add (problems, "program", FALSE, _ ("This file does not exist."));
  else if (self->submission->kind == INF_SUBMISSION_OWN
           && !g_file_test (self->submission->program, G_FILE_TEST_IS_EXECUTABLE))
    inf_submission_problems_add (problems, "program", FALSE, _ ("This file is not executable."));
  for (gsize i = 0; i < g_variant_n_children (inputs); i++)
    {
      const char *path;
      g_autofree char *field = NULL;
      g_autofree char *reason = NULL;

      g_variant_get_child (inputs, i, "(&s&s)", NULL, &path);
      gboolean is_folder = g_file_test (path, G_FILE_TEST_IS_DIR);
      if (is_folder ? !holds_home (path) : g_file_test (path, G_FILE_TEST_IS_REGULAR))
        continue;
      field = find_field_of (self, path);
      reason = is_folder ? g_strdup_printf (
                   _ ("“%s” contains your entire home folder. Select a smaller folder."), path)
                         : g_strdup_printf (_ ("The file “%s” does not exist."), path);
      inf_submission_problems_add (problems, field, FALSE, reason);
    }
}

static void
show_submission (InfSubmitForm *self)
{
  list_programs (self);
  build_rows (self);
  fill_rows (self);
}

/**
 * inf_submit_form_new:
 * @widgets: copied; the form must live as long as they do
 * @edited: called after every change to the submission
 */
InfSubmitForm *
inf_submit_form_new (const InfSubmitFormWidgets *widgets, InfSubmitFormEdited edited,
                     gpointer user_data)
{
  InfSubmitForm *self = g_new0 (InfSubmitForm, 1);

  self->widgets = *widgets;
  self->rows = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->parameter_rows = g_ptr_array_new ();
  self->input_rows = g_ptr_array_new ();
  self->offers = g_ptr_array_new ();
  self->edited = edited;
  self->user_data = user_data;
  collect_rows (self, widgets->root);
  g_signal_connect_swapped (widgets->what, "changed", G_CALLBACK (on_what_changed), self);
  return self;
}

void
inf_submit_form_free (InfSubmitForm *self)
{
  g_hash_table_unref (self->rows);
  g_ptr_array_unref (self->parameter_rows);
  g_ptr_array_unref (self->input_rows);
  g_clear_pointer (&self->tasks, g_ptr_array_unref);
  g_ptr_array_unref (self->offers);
  inf_submission_free (self->submission);
  g_free (self);
}

/**
 * inf_submit_form_get_submission:
 *
 * Returns: (nullable): what is filled in; %NULL before inf_submit_form_show()
 */
const InfSubmission *
inf_submit_form_get_submission (InfSubmitForm *self)
{
  return self->submission;
}

/**
 * inf_submit_form_set_tasks:
 * @tasks: the answer to Jobs1.ListTasks; call inf_submit_form_show() next
 */
void
inf_submit_form_set_tasks (InfSubmitForm *self, GVariant *tasks)
{
  g_clear_pointer (&self->tasks, g_ptr_array_unref);
  self->tasks = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_task_info_free);
  for (gsize i = 0; i < g_variant_n_children (tasks); i++)
    {
      g_autoptr (GVariant) task = g_variant_get_child_value (tasks, i);
      g_ptr_array_add (self->tasks, inf_task_info_new (task));
    }
}

/**
 * inf_submit_form_set_peers:
 * @peers: the answer to Node1.ListPeers, for the programs that they offer
 */
void
inf_submit_form_set_peers (InfSubmitForm *self, GVariant *peers)
{
  g_ptr_array_unref (self->offers);
  self->offers = inf_program_offers_collect (peers);
  if (self->submission)
    show_submission (self);
}

/**
 * inf_submit_form_show:
 * @self: a form that has its tasks
 * @spec: (nullable): the job to fill in; %NULL keeps what is there, or begins with the first task
 */
void
inf_submit_form_show (InfSubmitForm *self, GVariant *spec)
{
  if (spec)
    {
      inf_submission_free (self->submission);
      self->submission = inf_submission_from_spec (spec, self->tasks);
    }
  else if (!self->submission)
    {
      const InfTaskInfo *first = self->tasks->len ? self->tasks->pdata[0] : NULL;

      self->submission = inf_submission_new ();
      self->submission->kind = first ? INF_SUBMISSION_TASK : INF_SUBMISSION_OWN;
      inf_submission_set_field (self->submission, "program", first ? first->name : "");
    }
  show_submission (self);
  self->edited (self->user_data);
}

/**
 * inf_submit_form_set_field:
 *
 * As inf_submission_set_field(), and shows the result.
 */
void
inf_submit_form_set_field (InfSubmitForm *self, const char *field, const char *text)
{
  inf_submission_set_field (self->submission, field, text);
  fill_rows (self);
  self->edited (self->user_data);
}

/**
 * inf_submit_form_place_file:
 * @path: becomes the program or a file that is still missing, else one more input
 */
void
inf_submit_form_place_file (InfSubmitForm *self, const char *path)
{
  g_autofree char *field = NULL;

  if (!g_file_test (path, G_FILE_TEST_IS_DIR))
    field = inf_submission_place_file (self->submission, get_task (self),
                                       g_file_test (path, G_FILE_TEST_IS_EXECUTABLE));
  if (field)
    inf_submission_set_field (self->submission, field, path);
  else
    inf_submission_add_input (self->submission, path);
  fill_rows (self);
  self->edited (self->user_data);
}

/**
 * inf_submit_form_check:
 * @ret_title: (out) (transfer none): on failure, a heading for the first problem
 * @ret_reason: (out): on failure, that problem
 *
 * Marks the rows that are wrong, and unfolds the first.
 *
 * Returns: (transfer full) (nullable): the specification, if nothing is wrong or missing
 */
GVariant *
inf_submit_form_check (InfSubmitForm *self, const char **ret_title, char **ret_reason)
{
  g_autoptr (GPtrArray) problems = inf_submission_problems_new ();
  g_autoptr (GVariant) spec = inf_submission_to_spec (self->submission, get_task (self), problems);

  if (spec)
    check_files (self, spec, problems);
  mark_rows (self, problems);
  if (problems->len == 0)
    return g_steal_pointer (&spec);

  const InfSubmissionProblem *problem = problems->pdata[0];
  gpointer row = problem->is_missing ? NULL : g_hash_table_lookup (self->rows, problem->field);
  *ret_title
      = problem->is_missing ? _ ("Required information is missing") : _ ("A setting is invalid");
  if (row)
    /* Translators: field name, error message */
    *ret_reason
        = g_strdup_printf (_ ("%s: %s"), adw_preferences_row_get_title (row), problem->reason);
  else
    *ret_reason = g_strdup (problem->reason);
  if (row && gtk_widget_is_ancestor (row, GTK_WIDGET (self->widgets.more)))
    adw_expander_row_set_expanded (self->widgets.more, TRUE);
  return NULL;
}
