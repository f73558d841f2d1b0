#include "client-app/submit/inf-job-draft.h"

#include "client-app/submit/inf-job-field.h"
#include "common/inf-activation.h"
#include "common/inf-batch-script.h"
#include "common/inf-error.h"
#include "common/inf-host-slots.h"
#include "common/inf-job-folder.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

#define DEFAULT_MINUTES "60"
#define DEFAULT_CHECKPOINT_MINUTES "15"

G_DEFINE_FINAL_TYPE (InfJobDraft, inf_job_draft, INF_TYPE_ITEM)

static guint edited_signal;
static guint script_chosen_signal;

/* Every field of the job spec is a setting, whose text is converted by inf-job-field.c, except
 * these. */
static const char *const not_settings[]
    = { "program",     "kind",     "inputs",   "all-slots",    "replace",
        "working-dir", "home-dir", "activate", "software-env", "tool-env",
        "needs-stdin", "attached", NULL };
/* The settings that are left out for programs other than the user's own. */
static const char *const own_settings[] = { "with", "image", "no-software", NULL };
/* The settings that only a job script makes. They have no rows, and end with that script. */
static const char *const script_settings[]
    = { "batch",  "output-file", "error-file", "memory-per-slot-bytes",
        "export", "exclusive",   "step-slots", NULL };
/* The summary names these settings or leaves them out, and counts the others. */
static const char *const basic_settings[] = { "args",
                                              "nodes",
                                              "slots",
                                              "ranks",
                                              "time-limit-us",
                                              "retries",
                                              "internet",
                                              "checkpoint-interval-us",
                                              NULL };

static const InfField derived[] = {
  { "task", INF_STRING (InfJobDraft, task) },
  { "is-own", INF_BOOLEAN (InfJobDraft, is_own) },
  { "activates", INF_BOOLEAN (InfJobDraft, activates) },
  { "has-arguments", INF_BOOLEAN (InfJobDraft, has_arguments) },
  { "takes-files", INF_BOOLEAN (InfJobDraft, takes_files) },
  { "takes-folders", INF_BOOLEAN (InfJobDraft, takes_folders) },
  { "has-inputs", INF_BOOLEAN (InfJobDraft, has_inputs) },
  { "generates-input", INF_BOOLEAN (InfJobDraft, generates_input) },
  { "use-generator", INF_STRING (InfJobDraft, use_generator) },
  { "lacks-stdin", INF_BOOLEAN (InfJobDraft, lacks_stdin) },
  { "summary", INF_STRING (InfJobDraft, summary) },
  { "script-status", INF_STRING (InfJobDraft, script_status) },
};

static void
set_value (InfJobDraft *self, const char *field, const char *text)
{
  g_hash_table_insert (self->values, g_strdup (field), g_strdup (text));
}

static guint
get_number (InfJobDraft *self, const char *field)
{
  return g_ascii_strtoull (inf_job_draft_get (self, field), NULL, 10);
}

static gboolean
has_setting (InfJobDraft *self, const char *field)
{
  return *inf_job_draft_get (self, field) && !g_strv_contains (not_settings, field)
         && (!g_strv_contains (own_settings, field) || g_str_equal (self->id, "own"));
}

static gboolean
is_script (InfJobDraft *self)
{
  return inf_job_field_is_on (inf_job_draft_get (self, "batch"));
}

static void
forget_script (InfJobDraft *self)
{
  for (guint i = 0; script_settings[i]; i++)
    g_hash_table_remove (self->values, script_settings[i]);
  g_clear_pointer (&self->script_problem, g_free);
  g_clear_pointer (&self->script_notice, g_free);
}

static gboolean
activates_software (InfJobDraft *self)
{
  return g_str_equal (self->id, "own") && !*inf_job_draft_get (self, "image")
         && !inf_job_field_is_on (inf_job_draft_get (self, "no-software"));
}

static guint
count_inputs (InfJobDraft *self)
{
  return g_list_model_get_n_items (G_LIST_MODEL (self->inputs));
}

/* Returns (transfer none) the input at @index, or %NULL. */
static InfInputFile *
get_input (InfJobDraft *self, guint index)
{
  g_autoptr (InfInputFile) input = g_list_model_get_item (G_LIST_MODEL (self->inputs), index);

  return input;
}

/* Finds an input by its local path, or else by its name in the job. */
static InfInputFile *
find_input (InfJobDraft *self, const char *path, const char *name)
{
  for (guint i = 0; i < count_inputs (self); i++)
    if (path ? g_str_equal (get_input (self, i)->path, path)
             : g_str_equal (get_input (self, i)->name, name))
      return get_input (self, i);
  return NULL;
}

static const InfTaskParameter *
find_parameter (InfJobDraft *self, const char *field)
{
  const InfTask *task = inf_job_draft_get_task (self);

  return task && g_str_has_prefix (field, "parameter:")
             ? inf_task_find_parameter (task, strchr (field, ':') + 1)
             : NULL;
}

/* Takes @message. An empty field is not marked, so @field may be %NULL. */
static void
add_error (InfJobDraft *self, const char *field, char *message)
{
  if (!self->problem)
    self->problem = g_strdup (message);
  if (field)
    g_hash_table_insert (self->errors, g_strdup (field), message);
  else
    g_free (message);
}

/* Sets the field of @spec that is called @name. Returns FALSE if its text is empty or invalid. */
static gboolean
write_field (InfJobDraft *self, const char *name, InfJobSpec *spec)
{
  const InfField *field = inf_record_find_field (&inf_job_spec_type, name);
  const char *text = inf_job_draft_get (self, name);
  g_autoptr (GError) error = NULL;
  char *message = NULL;
  g_autoptr (GVariant) value = *text ? inf_job_field_parse (field, text, &message) : NULL;

  if (value && !inf_field_set (field, spec, g_variant_take_ref (value), &error))
    message = g_strdup_printf ("“%s” %s", name, error->message);
  if (message)
    add_error (self, name, message);
  return value && !message;
}

static void
write_parameter (InfJobDraft *self, const InfTaskParameter *parameter, GStrvBuilder *args,
                 InfJobSpec *spec)
{
  const char *text = inf_job_draft_get (self, parameter->id);
  gboolean is_switch = parameter->type == INF_TASK_BOOLEAN;
  char *error = NULL;

  if (inf_job_draft_is_excluded (self, parameter->id))
    return;
  if (!*text && parameter->is_required)
    /* Translators: %s is the name of an empty form field */
    add_error (self, NULL, g_strdup_printf (_ ("“%s” is required."), parameter->title));
  if (is_switch ? !inf_job_field_is_on (text) : !*text)
    return;
  g_autofree char *argument = inf_job_field_parse_parameter (parameter, text, &error);
  if (!argument)
    {
      add_error (self, parameter->id, error);
      return;
    }
  if (parameter->type == INF_TASK_FILE && parameter != inf_job_draft_get_task (self)->input)
    {
      g_autofree char *name = g_path_get_basename (text);

      inf_job_spec_add_input (spec, name, text);
      g_free (argument);
      argument = g_strconcat (parameter->file_prefix, name, NULL);
    }
  if (*parameter->option)
    g_strv_builder_add (args, parameter->option);
  if (!is_switch)
    g_strv_builder_add (args, argument);
}

/* Returns whether all inputs have been checked. */
static gboolean
write_inputs (InfJobDraft *self, InfJobSpec *spec)
{
  for (guint i = 0; i < count_inputs (self); i++)
    {
      InfInputFile *input = get_input (self, i);

      if (!input->is_checked)
        return FALSE;
      if (input->error)
        add_error (self, NULL, g_strdup (input->error));
      inf_job_spec_add_input (spec, input->name, input->path);
    }
  return TRUE;
}

static void
write_program (InfJobDraft *self, InfJobSpec *spec)
{
  g_auto (GStrv) parts = g_strsplit (self->id, ":", 2);

  spec->has_kind = inf_enum_from_name (inf_program_kind_names, parts[0], &spec->kind);
  if (parts[1])
    inf_set_string (&spec->program, g_strdup (parts[1]));
  else if (!write_field (self, "program", spec))
    add_error (self, NULL, g_strdup (_ ("Select a program to run.")));

  /* infinityd reports a missing program when the job is submitted. */
  const char *path = parts[1] ? "" : inf_job_draft_get (self, "program");
  if (self->script_problem)
    add_error (self, "program", g_strdup (self->script_problem));
  else if (*path != '/' && strchr (path, '/'))
    add_error (self, "program", g_strdup (_ ("Enter a name or a full path.")));
  else if (*path == '/' && !is_script (self) && g_file_test (path, G_FILE_TEST_EXISTS)
           && !g_file_test (path, G_FILE_TEST_IS_EXECUTABLE))
    add_error (self, "program", g_strdup (_ ("This file is not executable.")));
}

/* Completes the @spec of the user's own program: activates its environment and finds it there. */
static void
write_software (InfJobDraft *self, InfJobSpec *spec)
{
  const char *program = inf_job_draft_get (self, "program");
  const char *prefix = inf_job_draft_get (self, "activate");
  g_autoptr (GError) error = NULL;

  if (inf_job_field_is_on (inf_job_draft_get (self, "no-software"))
      && *inf_job_draft_get (self, "image"))
    add_error (self, "image", g_strdup (_ ("Remove the image to use the nodes’ software.")));
  if (!activates_software (self))
    {
      if (*inf_job_draft_get (self, "with"))
        add_error (
            self, "with",
            g_strdup (_ ("Software cannot be added to an image or to the nodes’ software.")));
      if (!strchr (program, '/')
          || (*inf_job_draft_get (self, "image") && inf_activation_is_image_path (program)))
        spec->kind = INF_PROGRAM_INSTALLED;
      if (!inf_activation_pass_variables (spec, (const char *const *)self->environment, &error))
        add_error (self, "env", g_strdup (error->message));
      return;
    }
  if (!*prefix)
    spec->activate = g_strdup (""); /* none, not even the one that is active */
  else if (!write_field (self, "activate", spec))
    return;
  if (!inf_activation_put (spec, (const char *const *)self->environment, &error))
    add_error (self, error->code == INF_ERROR_DENIED ? "env" : "activate",
               g_strdup (error->message));
  else if (*program && !inf_activation_resolve_programs (spec, NULL))
    {
      g_autofree char *first = strchr (program, '/')
                                   ? g_strdup (program)
                                   : inf_activation_find_program (spec, program, NULL);

      add_error (self, first ? "commands" : "program",
                 g_strdup (_ ("Program not found. Check its name and the environment.")));
    }
}

static InfJobSpec *
build_spec (InfJobDraft *self)
{
  const InfTask *task = inf_job_draft_get_task (self);
  g_autoptr (InfJobSpec) spec = inf_record_new (&inf_job_spec_type);
  g_autoptr (GStrvBuilder) args = g_strv_builder_new ();
  g_autoptr (GError) error = NULL;

  write_program (self, spec);
  gboolean is_checked = (task && !task->input) || write_inputs (self, spec);
  for (guint i = 0; task && i < task->parameters->len; i++)
    write_parameter (self, task->parameters->pdata[i], args, spec);
  /* infinityd has other defaults for these fields than the form shows. */
  spec->has_nodes = spec->has_retries = spec->has_internet = TRUE;
  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    if (has_setting (self, inf_job_spec_type.fields[i].name))
      write_field (self, inf_job_spec_type.fields[i].name, spec);
  if (!task)
    inf_job_spec_set_dirs (spec, inf_job_draft_get (self, "working-dir"));
  if (g_str_equal (self->id, "own"))
    write_software (self, spec);
  if (*inf_job_draft_get (self, "commands") && spec->ranks == 0)
    add_error (self, "ranks", g_strdup (_ ("Enter the number of processes.")));
  spec->all_slots = spec->slots == 0 && spec->ranks == 0
                    && inf_host_slots_count ((const char *const *)spec->hosts) == 0;
  g_strv_builder_addv (args, (const char **)spec->args);
  inf_set_strv (&spec->args, g_strv_builder_end (args));
  if (!self->problem && !inf_record_validate (&inf_job_spec_type, spec, &error))
    add_error (self, NULL, g_strdup (error->message));
  return is_checked && !self->problem ? g_steal_pointer (&spec) : NULL;
}

static void
append_count (GString *text, const char *format, guint count)
{
  g_autofree char *number = g_strdup_printf ("%u", count);

  if (count == 0)
    return;
  g_string_append (text, " · ");
  g_string_append (text, format);
  g_string_replace (text, "%u", number, 1);
}

static char *
summarize (InfJobDraft *self)
{
  guint minutes = get_number (self, "time-limit-us"), hours = minutes / 60;
  g_autofree char *limit = minutes % 60 == 0
                               ? g_strdup_printf (ngettext ("%u hour", "%u hours", hours), hours)
                               : inf_ui_format_duration ((gint64)minutes * 60 * G_USEC_PER_SEC);
  guint retries = get_number (self, "retries"), slots = get_number (self, "slots");
  guint ranks = get_number (self, "ranks"), n_others = 0;
  GString *text = g_string_new (NULL);

  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    n_others += has_setting (self, inf_job_spec_type.fields[i].name)
                && !g_strv_contains (basic_settings, inf_job_spec_type.fields[i].name)
                && !g_strv_contains (script_settings, inf_job_spec_type.fields[i].name);
  /* Translators: %s is a duration */
  g_string_printf (text, _ ("Time limit %s"), limit);
  if (retries == 0)
    g_string_append_printf (text, " · %s", _ ("no retries"));
  append_count (text, ngettext ("%u retry", "%u retries", retries), retries);
  append_count (text, ngettext ("%u slot per node", "%u slots per node", slots), slots);
  append_count (text, ngettext ("%u process", "%u processes", ranks), ranks);
  if (inf_job_field_is_on (inf_job_draft_get (self, "internet")))
    g_string_append_printf (text, " · %s", _ ("internet access"));
  append_count (text, ngettext ("%u other setting", "%u other settings", n_others), n_others);
  return g_string_free (text, FALSE);
}

static void
derive (gpointer item)
{
  InfJobDraft *self = item;
  const InfTask *task = inf_job_draft_get_task (self);

  self->task = g_strdup (self->id);
  self->is_own = g_str_equal (self->id, "own");
  self->activates = activates_software (self);
  /* Once shown, the row for a task's extra arguments stays while the user edits it. */
  self->has_arguments = !task || g_hash_table_contains (self->values, "args");
  self->takes_files = !task || task->input;
  self->takes_folders = !task;
  self->has_inputs = count_inputs (self) > 0;
  if (task && task->generator && inf_job_draft_is_excluded (self, task->generator->id))
    /* Translators: a button; %s is a field name, such as “Random Integers” */
    self->use_generator = g_strdup_printf (_ ("Use %s"), task->generator->title);
  self->generates_input = task && task->generator && !self->use_generator;
  self->summary = summarize (self);
  if (is_script (self))
    self->script_status
        = g_strjoin ("\n",
                     _ ("This job script runs once, on the first node. Its directives have been "
                        "copied to the settings below."),
                     self->script_notice, NULL);
}

static void
update (InfJobDraft *self)
{
  if (!*self->id)
    return;
  g_hash_table_remove_all (self->errors);
  g_clear_pointer (&self->problem, g_free);
  g_clear_pointer (&self->spec, inf_record_unref);
  self->spec = build_spec (self);
  inf_item_update (self, NULL);
  g_signal_emit (self, edited_signal, 0);
}

static void
on_input_checked (InfJobDraft *self)
{
  for (guint i = count_inputs (self); i > 0; i--)
    if (!get_input (self, i - 1)->is_checked)
      return;
  update (self);
}

static void
append_input (InfJobDraft *self, const char *name, const char *path)
{
  g_autoptr (InfInputFile) input = inf_input_file_new (name, path);

  g_signal_connect_object (input, "notify::checked", G_CALLBACK (on_input_checked), self,
                           G_CONNECT_SWAPPED);
  g_list_store_append (self->inputs, input);
}

static void
remove_input (InfJobDraft *self, InfInputFile *input)
{
  guint index;

  inf_input_file_cancel (input);
  if (g_list_store_find (self->inputs, input, &index))
    g_list_store_remove (self->inputs, index);
}

static void
remove_all_inputs (InfJobDraft *self)
{
  for (guint i = 0; i < count_inputs (self); i++)
    inf_input_file_cancel (get_input (self, i));
  g_list_store_remove_all (self->inputs);
}

/* Makes the first input the main input of the task. */
static void
connect_input (InfJobDraft *self)
{
  const InfTask *task = inf_job_draft_get_task (self);
  InfInputFile *first = get_input (self, 0);

  if (task && task->input)
    set_value (self, task->input->id, first ? first->name : "");
}

static void
inf_job_draft_finalize (GObject *object)
{
  InfJobDraft *self = INF_JOB_DRAFT (object);

  remove_all_inputs (self);
  g_object_unref (self->inputs);
  g_strfreev (self->environment);
  g_free (self->script_problem);
  g_free (self->script_notice);
  g_ptr_array_unref (self->tasks);
  g_hash_table_unref (self->values);
  g_hash_table_unref (self->errors);
  g_clear_pointer (&self->spec, inf_record_unref);
  g_free (self->problem);
  g_free (self->id);
  G_OBJECT_CLASS (inf_job_draft_parent_class)->finalize (object);
}

static void
inf_job_draft_class_init (InfJobDraftClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_draft_finalize;
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
  edited_signal = g_signal_new ("edited", INF_TYPE_JOB_DRAFT, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                NULL, G_TYPE_NONE, 0);
  script_chosen_signal = g_signal_new ("script-chosen", INF_TYPE_JOB_DRAFT, G_SIGNAL_RUN_LAST, 0,
                                       NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_job_draft_init (InfJobDraft *self)
{
  self->tasks = g_ptr_array_new ();
  self->id = g_strdup ("");
  self->values = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  self->errors = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  self->inputs = g_list_store_new (INF_TYPE_INPUT_FILE);
  self->environment = g_get_environ ();
}

/* @tasks is an array of #InfTask. The first call selects the first task. */
void
inf_job_draft_set_tasks (InfJobDraft *self, GPtrArray *tasks)
{
  g_ptr_array_unref (self->tasks);
  self->tasks = g_ptr_array_ref (tasks);
  if (*self->id)
    update (self);
  else
    inf_job_draft_select (self, tasks->len ? ((InfTask *)tasks->pdata[0])->id : "own");
}

/* @id is "builtin:NAME", "installed:NAME" or "own". Inputs and general settings stay. */
void
inf_job_draft_select (InfJobDraft *self, const char *id)
{
  if (g_str_equal (self->id, id))
    return;
  g_free (self->id);
  self->id = g_strdup (id);
  const InfTask *task = inf_job_draft_get_task (self);
  /* The script's directives must be read again if it is to run after all. */
  if (is_script (self) || self->script_problem)
    g_hash_table_remove (self->values, "program");
  forget_script (self);
  g_hash_table_remove (self->values, "args");
  g_hash_table_remove (self->values, "commands");
  set_value (self, "internet", task && task->uses_internet ? "true" : "");
  connect_input (self);
  update (self);
}

/* Returns (transfer none) the selected built-in task, or %NULL for any other program. */
const InfTask *
inf_job_draft_get_task (InfJobDraft *self)
{
  return g_str_has_prefix (self->id, "builtin:")
             ? inf_task_find (self->tasks, strchr (self->id, ':') + 1)
             : NULL;
}

/* Returns (transfer none) the text of @field, or its default. */
const char *
inf_job_draft_get (InfJobDraft *self, const char *field)
{
  const char *text = g_hash_table_lookup (self->values, field);
  const InfTaskParameter *parameter = find_parameter (self, field);

  if (text)
    return text;
  if (parameter)
    return parameter->initial;
  if (g_str_equal (field, "activate"))
    return inf_activation_get_prefix ((const char *const *)self->environment) ?: "";
  if (g_str_equal (field, "checkpoint-interval-us"))
    return DEFAULT_CHECKPOINT_MINUTES;
  return g_str_equal (field, "time-limit-us") ? DEFAULT_MINUTES : "";
}

void
inf_job_draft_set (InfJobDraft *self, const char *field, const char *text)
{
  if (g_str_equal (inf_job_draft_get (self, field), text))
    return;
  gboolean is_program = g_str_equal (field, "program");
  set_value (self, field, text);
  if (is_program)
    forget_script (self);
  update (self);
  if (is_program && *text == '/' && inf_batch_script_is_script (text))
    g_signal_emit (self, script_chosen_signal, 0);
}

/* Makes the job script at @path the program, but blocks the job with @problem until the script is
 * loaded or another program is chosen. */
void
inf_job_draft_hold_script (InfJobDraft *self, const char *path, const char *problem)
{
  inf_job_draft_select (self, "own");
  set_value (self, "program", path);
  forget_script (self);
  self->script_problem = g_strdup (problem);
  update (self);
}

/* Returns (transfer none) why the text of @field is invalid, or %NULL. */
const char *
inf_job_draft_get_error (InfJobDraft *self, const char *field)
{
  return g_hash_table_lookup (self->errors, field);
}

/* Returns whether @field is a parameter that is left out because it conflicts with another. */
gboolean
inf_job_draft_is_excluded (InfJobDraft *self, const char *field)
{
  const InfTaskParameter *parameter = find_parameter (self, field);
  g_autofree char *other_field
      = g_strconcat ("parameter:", parameter ? parameter->excludes : "", NULL);
  const InfTaskParameter *other = find_parameter (self, other_field);
  const char *text = inf_job_draft_get (self, other_field);

  return other && *text && !g_str_equal (text, other->initial);
}

/* Returns (transfer none) a list of #InfInputFile. */
GListModel *
inf_job_draft_get_inputs (InfJobDraft *self)
{
  return G_LIST_MODEL (self->inputs);
}

/* @path is absolute, and in UTF-8. A built-in task reads one file, so @path replaces it. The job
 * starts in the folder that contains the first input. */
void
inf_job_draft_add_input (InfJobDraft *self, const char *path)
{
  g_autofree char *folder = g_path_get_dirname (path);

  if (inf_job_draft_get_task (self))
    remove_all_inputs (self);
  if (count_inputs (self) == 0)
    set_value (self, "working-dir", folder);
  const char *working_dir = inf_job_draft_get (self, "working-dir");
  g_autofree char *name = inf_job_folder_name_input (*working_dir ? working_dir : folder, path);
  if (!find_input (self, path, NULL))
    append_input (self, name, path);
  connect_input (self);
  update (self);
}

void
inf_job_draft_remove_input (InfJobDraft *self, InfInputFile *input)
{
  remove_input (self, input);
  connect_input (self);
  update (self);
}

void
inf_job_draft_clear_inputs (InfJobDraft *self)
{
  remove_all_inputs (self);
  connect_input (self);
  update (self);
}

static char *
read_id (InfJobDraft *self, const InfJobSpec *spec)
{
  if (spec->has_kind ? spec->kind == INF_PROGRAM_BUILTIN
                     : inf_task_find (self->tasks, spec->program) != NULL)
    return g_strconcat ("builtin:", spec->program, NULL);
  if (spec->kind == INF_PROGRAM_INSTALLED && !spec->image)
    return g_strconcat ("installed:", spec->program, NULL);
  set_value (self, "program", spec->program);
  return g_strdup ("own");
}

/* Returns how many of @args are the option of @parameter and its value, or 0. */
static guint
match_parameter (const InfTaskParameter *parameter, char **args, const char **ret_value)
{
  gboolean is_short
      = *parameter->short_option && g_str_has_prefix (args[0], parameter->short_option);
  const char *option = is_short ? parameter->short_option : parameter->option;

  if (!g_str_has_prefix (args[0], option))
    return 0;
  const char *rest = args[0] + strlen (option);
  if (!*option)
    *ret_value = *rest == '-' ? NULL : rest;
  else if (parameter->type == INF_TASK_BOOLEAN)
    *ret_value = *rest ? NULL : "true";
  else if (*rest)
    *ret_value = is_short ? rest : *rest == '=' ? rest + 1 : NULL;
  else
    return (*ret_value = args[1]) ? 2 : 0;
  return *ret_value ? 1 : 0;
}

/* Returns whether the field of @parameter took the argument @value. A field takes only the first
 * value of a repeated option. */
static gboolean
read_parameter (InfJobDraft *self, const InfTaskParameter *parameter, const char *value)
{
  const char *file = inf_task_parameter_get_file (parameter, value);

  if (g_hash_table_contains (self->values, parameter->id)
      || (parameter->type == INF_TASK_FILE) != (file != NULL))
    return FALSE;
  if (!file || parameter == inf_job_draft_get_task (self)->input)
    {
      set_value (self, parameter->id, value);
      return TRUE;
    }
  /* An argument alone must never cause a file to be sent; only inputs are reviewed. */
  InfInputFile *input = find_input (self, NULL, file);
  if (!input)
    return FALSE;
  set_value (self, parameter->id, input->path);
  remove_input (self, input);
  return TRUE;
}

/* Moves the arguments that belong to a parameter of @task to its field. */
static void
read_task_arguments (InfJobDraft *self, const InfTask *task, const InfJobSpec *spec)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("as"));
  for (char **next = spec->args; *next;)
    {
      gboolean is_taken = FALSE;
      guint n_words = 1;

      for (guint i = 0; !is_taken && i < task->parameters->len; i++)
        {
          const char *value;
          guint n_matched = match_parameter (task->parameters->pdata[i], next, &value);

          n_words = MAX (n_words, n_matched);
          is_taken = n_matched > 0 && read_parameter (self, task->parameters->pdata[i], value);
        }
      for (; n_words > 0; n_words--, next++)
        if (!is_taken)
          g_variant_builder_add (&builder, "s", *next);
    }
  g_autoptr (GVariant) others = g_variant_ref_sink (g_variant_builder_end (&builder));
  g_autofree char *text
      = inf_job_field_format (inf_record_find_field (&inf_job_spec_type, "args"), others);
  g_hash_table_remove (self->values, "args");
  if (*text)
    set_value (self, "args", text);
  /* As in infinityd, an input that no argument names is the main input. */
  else if (task->input && !g_hash_table_contains (self->values, task->input->id)
           && !(task->generator && g_hash_table_contains (self->values, task->generator->id)))
    connect_input (self);
}

/* Replaces the contents with @spec, an untrusted job specification. The tasks must be set. */
void
inf_job_draft_load (InfJobDraft *self, const InfJobSpec *spec)
{
  g_hash_table_remove_all (self->values);
  forget_script (self);
  self->script_notice = g_strdup (spec->script_notice);
  remove_all_inputs (self);
  g_free (self->id);
  self->id = read_id (self, spec);
  inf_set_strv (&self->environment,
                spec->software_env[0] ? g_strdupv (spec->software_env) : g_get_environ ());
  /* The user may switch such a job to this machine's software. */
  if (!inf_activation_is_used (spec) && g_getenv ("PATH"))
    self->environment = g_environ_setenv (self->environment, "PATH", g_getenv ("PATH"), FALSE);
  if (spec->activate)
    set_value (self, "activate", spec->activate);
  if (spec->working_dir)
    set_value (self, "working-dir", spec->working_dir);
  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    {
      const InfField *field = &inf_job_spec_type.fields[i];

      if (g_strv_contains (not_settings, field->name))
        continue;
      g_autoptr (GVariant) value = inf_field_get (field, spec);
      g_autofree char *text = inf_job_field_format (field, value);
      if (*text)
        set_value (self, field->name, text);
    }
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      append_input (self, input->name ?: "", input->path ?: "");
    }

  const InfTask *task = inf_job_draft_get_task (self);
  /* Without a number of processes, omitted counts mean 1, as on the command line. */
  if (spec->ranks == 0 && inf_host_slots_count ((const char *const *)spec->hosts) == 0)
    {
      if (!spec->all_slots && spec->slots == 0)
        set_value (self, "slots", "1");
      if (!spec->has_nodes && !spec->hosts[0] && !(task && task->uses_all_nodes))
        set_value (self, "nodes", "1");
    }
  /* The form shows this only for the user's own program, which must not inherit it. */
  if (!g_str_equal (self->id, "own"))
    g_hash_table_remove (self->values, "no-software");
  if (task)
    {
      read_task_arguments (self, task, spec);
      /* Tasks always have separate folders; a program selected later must not inherit that. */
      g_hash_table_remove (self->values, "separate-folders");
      if (task->uses_internet && !spec->has_internet)
        set_value (self, "internet", "true");
    }
  self->lacks_stdin = spec->needs_stdin;
  update (self);
}

/**
 * inf_job_draft_get_spec:
 *
 * Without "ranks", a value of 0 for "nodes" leaves the choice to #InfPlanner.
 *
 * Returns: (transfer none) (nullable): the job specification; %NULL if there is a problem, or while
 *   inputs are being checked
 */
InfJobSpec *
inf_job_draft_get_spec (InfJobDraft *self)
{
  return self->spec;
}

/* Returns (transfer none) a sentence about the first invalid or missing value, or %NULL. */
const char *
inf_job_draft_get_problem (InfJobDraft *self)
{
  return self->problem;
}
