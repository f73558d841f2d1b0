#include "client-app/submit/inf-draft.h"

#include "client-app/submit/inf-draft-field.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-array-range.h"
#include "libinfinity/spec/inf-host-slots.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-script.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-sweep.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

#define DEFAULT_MINUTES "60"
#define DEFAULT_WORKFLOW_MINUTES "1440"

G_DEFINE_FINAL_TYPE (InfJobDraft, inf_job_draft, INF_TYPE_ITEM)

static guint edited_signal;
static guint script_chosen_signal;

/* Every field of the job spec is a setting, whose text is converted by inf-draft-field.c, except
 * these. */
static const char *const not_settings[]
    = { "program",     "kind",         "inputs",          "all-slots",    "replace",
        "working-dir", "home-dir",     "activate",        "software-env", "tool-env",
        "needs-stdin", "attached",     "workflow",        "strict-umask", "withheld-env",
        "umask",       "search-paths", "parameter-names", "rows",         NULL };
/* A loaded job keeps these, which say who chose its files. The user can neither see nor reset them.
 */
static const char *const kept_settings[]
    = { "implied-project",  "named-files",    "no-project",  "never-asks",
        "script-variables", "script-outputs", "project-dir", "job-file",
        "own-paths",        "cluster-nodes",  NULL };
/* The settings that are not advanced. */
static const char *const basic_settings[]
    = { "args", "nodes",         "batch",       "step-slots",     "image-from-script",
        "gpus", "gpus-per-rank", "ignore-gpus", "ranks-per-node", NULL };
/* The fields that name a path, besides the inputs and a task's parameters. */
static const char *const path_fields[]
    = { "program", "activate", "to", "each", "each-line", "each-row", NULL };
/* The choices of "run" that make an array. See uses_array_field(). */
static const char *const array_fields[]
    = { "array", "each", "each-line", "sweep", "each-row", NULL };
/* The advanced settings that have a row: for every job, for programs, and for built-in tasks. */
static const char *const common_rows[]
    = { "slots",   "memory-bytes", "hosts", "time-limit-us", "max-price-ucredits",
        "retries", "name",         NULL };
static const char *const program_rows[] = { "ranks", "env", "internet", NULL };
static const char *const builtin_rows[] = { "to", NULL };
/* The summary gives the values of these rows, and counts the others. */
static const char *const summarized_rows[]
    = { "slots", "ranks", "time-limit-us", "retries", "internet", NULL };

static const InfField derived[] = {
  { "task", INF_STRING (InfJobDraft, builtin) },
  { "is-own", INF_BOOLEAN (InfJobDraft, is_own) },
  { "activates", INF_BOOLEAN (InfJobDraft, activates) },
  { "has-arguments", INF_BOOLEAN (InfJobDraft, has_arguments) },
  { "can-repeat", INF_BOOLEAN (InfJobDraft, can_repeat) },
  { "asks-nodes", INF_BOOLEAN (InfJobDraft, asks_nodes) },
  { "asks-ranks", INF_BOOLEAN (InfJobDraft, asks_ranks) },
  { "nodes-title", INF_STRING (InfJobDraft, nodes_title) },
  { "takes-files", INF_BOOLEAN (InfJobDraft, takes_files) },
  { "is-program", INF_BOOLEAN (InfJobDraft, is_program) },
  { "can-reset", INF_BOOLEAN (InfJobDraft, can_reset) },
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
  g_hash_table_insert (self->form->values, g_strdup (field), g_strdup (text));
}

static guint
get_number (InfJobDraft *self, const char *field)
{
  return g_ascii_strtoull (inf_job_draft_get (self, field), NULL, 10);
}

static gboolean
has_advanced_setting (InfJobDraft *self, const char *field)
{
  return g_hash_table_contains (self->form->values, field) && !g_strv_contains (not_settings, field)
         && !g_strv_contains (kept_settings, field) && !g_strv_contains (basic_settings, field)
         && !inf_job_draft_is_array_field (field);
}

/* Returns whether @field makes the job an array. */
gboolean
inf_job_draft_is_array_field (const char *field)
{
  return g_strv_contains (array_fields, field);
}

static gboolean
is_array (InfJobDraft *self)
{
  return inf_job_draft_is_array_field (inf_job_draft_get (self, "run"));
}

static gboolean
runs_as (InfJobDraft *self, const char *choice)
{
  return g_str_equal (inf_job_draft_get (self, "run"), choice);
}

static gboolean
spans_nodes (InfJobDraft *self)
{
  return runs_as (self, "mpi") || runs_as (self, "workflow");
}

/* Besides the chosen field, a loaded job keeps the numbers that select among its files or lines. */
static gboolean
uses_array_field (InfJobDraft *self, const char *field)
{
  return runs_as (self, field)
         || (is_array (self) && g_str_equal (field, inf_job_draft_get (self, "run-also")));
}

static gboolean
is_script (InfJobDraft *self)
{
  return inf_job_field_is_on (inf_job_draft_get (self, "batch"));
}

static gboolean
activates_software (InfJobDraft *self)
{
  return g_str_equal (self->id, "own") && !*inf_job_draft_get (self, "image")
         && !inf_job_field_is_on (inf_job_draft_get (self, "no-software"));
}

/* Returns whether repeating the built-in task could do harm, as with a POST request. */
static gboolean
has_side_effects (InfJobDraft *self)
{
  const InfBuiltin *builtin = inf_job_draft_get_builtin (self);
  g_auto (GStrv) args = NULL;

  for (guint i = 0; builtin && i < builtin->parameters->len; i++)
    {
      const InfBuiltinParameter *parameter = builtin->parameters->pdata[i];
      const char *text = inf_job_draft_get (self, parameter->id);

      if (parameter->has_side_effects && !g_str_equal (text, parameter->initial))
        return TRUE;
    }
  return builtin && g_shell_parse_argv (inf_job_draft_get (self, "args"), NULL, &args, NULL)
         && inf_builtin_has_side_effects (builtin, args);
}

static guint
count_inputs (InfJobDraft *self)
{
  return g_list_model_get_n_items (G_LIST_MODEL (self->form->inputs));
}

/* Returns (transfer none) the input at @index, or %NULL. */
static InfInputItem *
get_input (InfJobDraft *self, guint index)
{
  g_autoptr (InfInputItem) input = g_list_model_get_item (G_LIST_MODEL (self->form->inputs), index);

  return input;
}

/* Finds an input by its local path, or else by its name in the job. */
static InfInputItem *
find_input (InfJobDraft *self, const char *path, const char *name)
{
  for (guint i = 0; i < count_inputs (self); i++)
    if (path ? g_str_equal (get_input (self, i)->path, path)
             : g_str_equal (get_input (self, i)->name, name))
      return get_input (self, i);
  return NULL;
}

static const InfBuiltinParameter *
find_parameter (InfJobDraft *self, const char *field)
{
  const InfBuiltin *builtin = inf_job_draft_get_builtin (self);

  return builtin && g_str_has_prefix (field, "parameter:")
             ? inf_builtin_find_parameter (builtin, strchr (field, ':') + 1)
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
write_parameter (InfJobDraft *self, const InfBuiltinParameter *parameter, GStrvBuilder *args,
                 InfJobSpec *spec)
{
  const char *text = inf_job_draft_get (self, parameter->id);
  gboolean is_switch = parameter->type == INF_BUILTIN_BOOLEAN;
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
  if (parameter->type == INF_BUILTIN_FILE && parameter != inf_job_draft_get_builtin (self)->input)
    {
      g_autofree char *name = g_path_get_basename (text);

      inf_job_spec_add_input (spec, name, text);
      inf_set_string (&argument, g_strconcat (parameter->file_prefix, name, NULL));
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
  const char *folder = inf_job_draft_get (self, "folder");

  for (guint i = 0; i < count_inputs (self); i++)
    {
      InfInputItem *input = get_input (self, i);

      if (!input->is_checked)
        return FALSE;
      if (input->error)
        add_error (self, NULL, g_strdup (input->error));
      /* The project folder may have been selected after the input. */
      g_autofree char *name = *folder && !self->form->is_loaded
                                  ? inf_job_folder_name_input (folder, input->path)
                                  : NULL;
      inf_job_spec_add_input (spec, name ?: input->name, input->path);
    }
  return TRUE;
}

/* Returns the program that runs @path if it has no execute permission, or %NULL. */
const char *
inf_job_draft_find_interpreter (const char *path)
{
  if (g_str_has_suffix (path, ".py"))
    return "python3";
  return g_str_has_suffix (path, ".sh") || g_str_has_suffix (path, ".bash") ? "bash" : NULL;
}

static void
write_interpreter (InfJobDraft *self, const char *path, GStrvBuilder *args, InfJobSpec *spec)
{
  const char *folder = inf_job_draft_get (self, "folder");
  g_autofree char *name = inf_job_folder_name_input (inf_job_spec_get_working_dir (spec), path);
  const char *interpreter = inf_job_draft_find_interpreter (path);

  /* The path of a program in an image is not that of a local file. */
  if (interpreter && !*inf_job_draft_get (self, "image"))
    inf_set_string (&spec->program, g_strdup (interpreter));
  else
    add_error (self, "program", g_strdup (_ ("This file is not executable.")));
  g_strv_builder_add (args, name);
  if (!(*folder && inf_path_is_within (path, folder)) && !find_input (self, path, NULL))
    inf_job_spec_add_input (spec, name, path);
}

/* infinityd reports a missing program when it looks for the job's software. */
static void
write_program (InfJobDraft *self, GStrvBuilder *args, InfJobSpec *spec)
{
  g_auto (GStrv) parts = g_strsplit (self->id, ":", 2);
  g_autofree char *path = inf_job_draft_dup_program (self);

  spec->has_kind = inf_enum_from_name (inf_program_kind_names, parts[0], &spec->kind);
  inf_set_string (&spec->program, g_utf8_make_valid (parts[1] ?: path, -1));
  if (!*spec->program)
    add_error (self, NULL, g_strdup (_ ("Enter a command to run.")));
  else if (!g_utf8_validate (path, -1, NULL))
    add_error (self, "program",
               g_strdup (_ ("This file name is not allowed in a job. Rename the file.")));
  else if (inf_job_field_needs_shell (inf_job_draft_get (self, "command")))
    add_error (self, "program",
               g_strdup (_ ("Pipes, redirections and variables need a shell: sh -c '…'")));
  else if (self->form->script_problem)
    add_error (self, "program", g_strdup (self->form->script_problem));
  else if (*path != '/' && strchr (path, '/'))
    add_error (self, "program", g_strdup (_ ("Select a project folder, or enter a full path.")));
  else if (*path == '/' && !is_script (self) && g_file_test (path, G_FILE_TEST_EXISTS)
           && !g_file_test (path, G_FILE_TEST_IS_EXECUTABLE))
    write_interpreter (self, path, args, spec);
}

/* Completes the @spec of the user's own program: activates its environment and finds it there. */
static void
write_software (InfJobDraft *self, InfJobSpec *spec)
{
  const char *program = spec->program;
  const char *prefix = inf_job_draft_get (self, "activate");
  g_autoptr (GError) error = NULL;

  if (!activates_software (self))
    {
      if (!strchr (program, '/') || (spec->image && inf_activation_is_image_path (program)))
        spec->kind = INF_PROGRAM_INSTALLED;
      if (!inf_activation_pass_variables (spec, (const char *const *)self->form->environment,
                                          &error))
        add_error (self, "env", inf_hint_remove (error->message));
      return;
    }
  if (!*prefix)
    spec->activate = g_strdup (""); /* none, not even the one that is active */
  else if (!write_field (self, "activate", spec))
    return;
  if (!inf_activation_put (spec, (const char *const *)self->form->environment, &error))
    add_error (self, error->code == INF_ERROR_DENIED ? "env" : "activate",
               inf_hint_remove (error->message));
  else if (*program && !inf_activation_resolve_programs (spec, NULL))
    add_error (self, strchr (spec->program, '/') ? NULL : "program",
               g_strdup (_ ("Program not found. Check its name and the environment.")));
}

static const char *
get_array_prompt (InfJobDraft *self)
{
  if (runs_as (self, "each-line"))
    return _ ("Select a text file with a line for each task.");
  if (runs_as (self, "each-row"))
    return _ ("Select a table with a row for each task.");
  if (runs_as (self, "sweep"))
    return _ ("Enter the parameters and their values.");
  return _ ("Enter the files or numbers to run the program for.");
}

static char *
explain_sweep_error (const GError *error)
{
  if (g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
    return g_strdup (_ ("There are too many combinations. Use fewer values."));
  return g_strdup (_ ("Give each parameter its own name and its values, such as mass=1,2,5 or "
                      "mass=0.1-1.0:0.1. Put spaces only between parameters."));
}

static void
write_array (InfJobDraft *self, InfJobSpec *spec)
{
  const char *field = inf_job_draft_get (self, "run");
  g_auto (InfArrayRange) range = { 0 };
  g_autoptr (GError) error = NULL;

  if (uses_array_field (self, "array"))
    write_field (self, "array", spec);
  if (!write_field (self, field, spec) || !inf_job_spec_is_array (spec))
    add_error (self, NULL, g_strdup (get_array_prompt (self)));
  else if (spec->array
           && !inf_array_range_parse_or_all (&range, spec->array, runs_as (self, "array") ? 0 : 1,
                                             NULL))
    add_error (self, "array",
               g_strdup (_ ("Enter numbers such as 1,5,9, a range such as 1-100, or a range and "
                            "its step such as 0.1-1.0:0.1.")));
  else if (spec->sweep[0] && !inf_sweep_check (spec->sweep, &error))
    add_error (self, field, explain_sweep_error (error));
  else if (spec->each && *spec->each != '/' && !*inf_job_draft_get (self, "folder")
           && !*inf_job_draft_get (self, "working-dir"))
    add_error (self, field, g_strdup (_ ("Select a project folder, or enter a full path.")));
}

static void
write_project (InfJobDraft *self, InfJobSpec *spec)
{
  /* The folder decides on the project again, also for a loaded job. */
  if (*inf_job_draft_get (self, "folder"))
    {
      spec->gets_named_files = FALSE;
      inf_project_folder_apply (spec, TRUE);
    }
  /* The user may have removed it from the inputs. */
  if (!inf_job_spec_has_input (spec, inf_job_spec_get_project_dir (spec)))
    spec->is_project_implied = FALSE;
}

/* Returns whether the user has changed @field since the form was loaded for a job file. */
static gboolean
is_edited (InfJobDraft *self, const char *field)
{
  const char *loaded = g_hash_table_lookup (self->form->file_values, field);

  return !g_str_equal (inf_job_draft_get (self, field), loaded ?: "");
}

/* Records the paths that the user has put into the form of a job file. */
static void
write_own_paths (InfJobDraft *self, InfJobSpec *spec)
{
  const InfBuiltin *builtin = inf_job_draft_get_builtin (self);

  for (const char *const *field = path_fields; *field; field++)
    {
      g_autofree char *path = g_str_equal (*field, "program")
                                  ? inf_job_draft_dup_program (self)
                                  : g_strdup (inf_job_draft_get (self, *field));
      gboolean is_path = *path == '/' || (*path && g_str_equal (*field, "each"));

      if (is_path && is_edited (self, *field) && g_utf8_validate (path, -1, NULL))
        inf_job_spec_add_own_path (spec, path);
    }
  for (guint i = 0; builtin && i < builtin->parameters->len; i++)
    {
      const InfBuiltinParameter *parameter = builtin->parameters->pdata[i];
      const char *path = inf_job_draft_get (self, parameter->id);

      if (parameter->type == INF_BUILTIN_FILE && parameter != builtin->input
          && is_edited (self, parameter->id) && inf_job_spec_has_input (spec, path))
        inf_job_spec_add_own_path (spec, path);
    }
  for (guint i = 0; i < count_inputs (self); i++)
    if (get_input (self, i)->is_chosen)
      inf_job_spec_add_own_path (spec, get_input (self, i)->path);
}

static InfJobSpec *
build_spec (InfJobDraft *self)
{
  const InfBuiltin *builtin = inf_job_draft_get_builtin (self);
  g_autoptr (InfJobSpec) spec = inf_record_new (&inf_job_spec_type);
  g_autoptr (GStrvBuilder) args = g_strv_builder_new ();
  g_autoptr (GError) error = NULL;
  const char *folder = inf_job_draft_get (self, "folder");

  if (!builtin)
    inf_job_spec_set_dirs (spec, *folder ? folder : inf_job_draft_get (self, "working-dir"));
  if (*folder && !spec->working_dir)
    add_error (self, "folder", g_strdup (_ ("A job cannot run in this folder.")));
  write_program (self, args, spec);
  gboolean is_checked = (builtin && !builtin->input) || write_inputs (self, spec);
  for (guint i = 0; builtin && i < builtin->parameters->len; i++)
    write_parameter (self, builtin->parameters->pdata[i], args, spec);
  /* infinityd has other defaults for these fields than the form shows. */
  spec->has_nodes = TRUE;
  spec->has_retries = TRUE;
  spec->has_internet = TRUE;
  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    if (!g_strv_contains (not_settings, inf_job_spec_type.fields[i].name)
        && !inf_job_draft_is_array_field (inf_job_spec_type.fields[i].name))
      write_field (self, inf_job_spec_type.fields[i].name, spec);
  spec->is_workflow = runs_as (self, "workflow");
  /* infinityd lowers this default to what the hosts allow. */
  if (spec->is_workflow && spec->time_limit_us == INF_JOB_SPEC_DEFAULT_WORKFLOW_TIME_US)
    spec->has_time_limit = FALSE;
  if (is_array (self))
    write_array (self, spec);
  if (spec->job_file)
    write_own_paths (self, spec);
  if (g_str_equal (self->id, "own"))
    write_software (self, spec);
  if (*inf_job_draft_get (self, "commands") && spec->ranks == 0)
    add_error (self, "ranks", g_strdup (_ ("Enter the number of processes.")));
  spec->all_slots = spec->slots == 0 && spec->ranks == 0
                    && inf_host_slots_count ((const char *const *)spec->hosts) == 0;
  if (runs_as (self, "once") && spec->all_slots)
    add_error (self, "slots", g_strdup (_ ("Enter the number of cores for the process.")));
  else if (runs_as (self, "once") && spec->slots != 1)
    spec->ranks = 1;
  g_strv_builder_addv (args, (const char **)spec->args);
  inf_set_strv (&spec->args, g_strv_builder_end (args));
  write_project (self, spec);
  if (!self->problem && !inf_record_validate (&inf_job_spec_type, spec, &error))
    add_error (self, NULL, inf_hint_remove (error->message));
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
  g_autoptr (GString) hidden = g_string_new (NULL);

  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    {
      const InfField *field = &inf_job_spec_type.fields[i];

      if (!has_advanced_setting (self, field->name) || !*inf_job_draft_get (self, field->name))
        continue;
      if (g_strv_contains (common_rows, field->name)
          || g_strv_contains (self->is_program ? program_rows : builtin_rows, field->name))
        n_others += !g_strv_contains (summarized_rows, field->name);
      else
        g_string_append_printf (hidden, "%s%s", hidden->len ? ", " : "", field->key ?: field->name);
    }
  /* Translators: %s is a duration */
  g_string_printf (text, is_array (self) ? _ ("Time limit %s per task") : _ ("Time limit %s"),
                   limit);
  if (retries == 0)
    g_string_append_printf (text, " · %s", _ ("no retries"));
  append_count (text, ngettext ("%u retry", "%u retries", retries), retries);
  append_count (text, ngettext ("%u core per node", "%u cores per node", slots), slots);
  append_count (text, ngettext ("%u process", "%u processes", ranks), ranks);
  if (inf_job_field_is_on (inf_job_draft_get (self, "internet")))
    g_string_append_printf (text, " · %s", _ ("internet access"));
  guint n_inputs = self->is_program ? count_inputs (self) : 0;
  append_count (text, ngettext ("%u input", "%u inputs", n_inputs), n_inputs);
  append_count (text, ngettext ("%u other setting", "%u other settings", n_others), n_others);
  if (hidden->len > 0)
    /* Translators: %s is a list of keys of a job file */
    g_string_append_printf (g_string_append_c (text, '\n'), _ ("Also set for this job: %s"),
                            hidden->str);
  return g_string_free (text, FALSE);
}

static void
derive (gpointer item)
{
  InfJobDraft *self = item;
  const InfBuiltin *builtin = inf_job_draft_get_builtin (self);

  self->builtin = g_strdup (self->id);
  self->is_own = g_str_equal (self->id, "own");
  self->activates = activates_software (self);
  /* Once shown, the row for a task's extra arguments stays while the user edits it. */
  self->has_arguments = !builtin || g_hash_table_contains (self->form->values, "args");
  self->can_repeat = !builtin || g_hash_table_contains (self->form->values, "run");
  /* A job file can give each task of an array several nodes. */
  self->asks_nodes = spans_nodes (self) || get_number (self, "nodes") > 1;
  self->asks_ranks = !builtin && !runs_as (self, "once");
  self->nodes_title = g_strdup (is_array (self) ? _ ("Nodes per Task") : _ ("Number of Nodes"));
  self->takes_files = !builtin || builtin->input;
  self->is_program = !builtin;
  self->lacks_stdin = g_hash_table_contains (self->form->values, "needs-stdin");
  self->can_reset = FALSE;
  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    self->can_reset |= has_advanced_setting (self, inf_job_spec_type.fields[i].name);
  self->has_inputs = count_inputs (self) > 0;
  if (builtin && builtin->generator && inf_job_draft_is_excluded (self, builtin->generator->id))
    /* Translators: a button; %s is a field name, such as “Random Integers” */
    self->use_generator = g_strdup_printf (_ ("Use %s"), builtin->generator->title);
  self->generates_input = builtin && builtin->generator && !self->use_generator;
  self->summary = summarize (self);
  if (runs_as (self, "workflow"))
    self->script_status = g_strdup (_ ("The command runs once. The steps that it submits with "
                                       "sbatch share the cores of all nodes."));
  else if (is_script (self))
    self->script_status = g_strjoin (
        "\n",
        is_array (self)
            ? _ ("This job script runs once for each task. Its directives have "
                 "been copied to the settings.")
            : _ ("This job script runs once, on the first node. Its directives have been "
                 "copied to the settings below."),
        self->form->ignored_directives, NULL);
}

/* Rewrites "command" only if its meaning has changed, because the user may be typing it. */
static void
update_command (InfJobDraft *self)
{
  const char *program = inf_job_draft_get (self, "program");
  const char *args = inf_job_draft_get (self, "args"), *typed_args;
  g_autofree char *typed
      = inf_job_field_split_command (inf_job_draft_get (self, "command"), &typed_args);
  g_autofree char *command = inf_job_field_join_command (program, args);

  if (!g_str_equal (typed, program) || !g_str_equal (typed_args, args))
    set_value (self, "command", command);
}

/* A job that runs on processors keeps nothing of its request for cards. */
static void
update_gpus (InfJobDraft *self)
{
  if (!inf_job_field_is_on (inf_job_draft_get (self, "ignore-gpus")))
    return;
  set_value (self, "gpus", "0");
  g_hash_table_remove (self->form->values, "gpus-per-rank");
  g_hash_table_remove (self->form->values, "gpu-memory-bytes");
  g_hash_table_remove (self->form->values, "gpu-type");
}

static void
update (InfJobDraft *self)
{
  if (!*self->id)
    return;
  update_gpus (self);
  update_command (self);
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
  g_autoptr (InfInputItem) input = inf_input_item_new (name, path);

  g_signal_connect_object (input, "notify::checked", G_CALLBACK (on_input_checked), self,
                           G_CONNECT_SWAPPED);
  g_list_store_append (self->form->inputs, input);
}

static void
remove_input (InfJobDraft *self, InfInputItem *input)
{
  guint index;

  g_cancellable_cancel (input->cancellable);
  if (g_list_store_find (self->form->inputs, input, &index))
    g_list_store_remove (self->form->inputs, index);
}

static void
remove_all_inputs (InfJobForm *form)
{
  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (form->inputs)); i++)
    {
      g_autoptr (InfInputItem) input = g_list_model_get_item (G_LIST_MODEL (form->inputs), i);

      g_cancellable_cancel (input->cancellable);
    }
  g_list_store_remove_all (form->inputs);
}

static void
clear_form (InfJobForm *form)
{
  g_hash_table_remove_all (form->values);
  g_hash_table_remove_all (form->file_values);
  remove_all_inputs (form);
  inf_set_strv (&form->environment, g_get_environ ());
  g_clear_pointer (&form->script_problem, g_free);
  g_clear_pointer (&form->ignored_directives, g_free);
  g_clear_pointer (&form->loaded_program, g_free);
  form->is_loaded = FALSE;
}

static void
free_form (InfJobForm *form)
{
  clear_form (form);
  g_hash_table_unref (form->values);
  g_hash_table_unref (form->file_values);
  g_object_unref (form->inputs);
  g_strfreev (form->environment);
  g_free (form);
}

/* Takes @id. */
static void
select_form (InfJobDraft *self, char *id)
{
  inf_set_string (&self->id, id);
  self->form = g_hash_table_lookup (self->forms, id);
  if (self->form)
    return;
  self->form = g_new (InfJobForm, 1);
  *self->form = (InfJobForm){ g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free),
                              g_list_store_new (INF_TYPE_INPUT_ITEM), g_get_environ () };
  self->form->file_values = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  g_hash_table_insert (self->forms, g_strdup (id), self->form);
}

/* Makes the first input the main input of the task. */
static void
connect_input (InfJobDraft *self)
{
  const InfBuiltin *builtin = inf_job_draft_get_builtin (self);
  InfInputItem *first = get_input (self, 0);

  if (builtin && builtin->input)
    set_value (self, builtin->input->id, first ? first->name : "");
}

static void
inf_job_draft_finalize (GObject *object)
{
  InfJobDraft *self = INF_JOB_DRAFT (object);

  g_ptr_array_unref (self->builtins);
  g_hash_table_unref (self->forms);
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
  g_signal_new ("folder-chosen", INF_TYPE_JOB_DRAFT, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  script_chosen_signal = g_signal_new ("script-chosen", INF_TYPE_JOB_DRAFT, G_SIGNAL_RUN_LAST, 0,
                                       NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_job_draft_init (InfJobDraft *self)
{
  self->builtins = g_ptr_array_new ();
  self->forms = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)free_form);
  self->errors = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  select_form (self, g_strdup (""));
}

/* @builtins is an array of #InfBuiltin. The first call selects the first task. */
void
inf_job_draft_set_builtins (InfJobDraft *self, GPtrArray *builtins)
{
  g_ptr_array_unref (self->builtins);
  self->builtins = g_ptr_array_ref (builtins);
  if (*self->id)
    update (self);
  else
    inf_job_draft_select (self, builtins->len ? ((InfBuiltin *)builtins->pdata[0])->id : "own");
}

/* @id is "builtin:NAME", "installed:NAME" or "own". Each has its own form. */
void
inf_job_draft_select (InfJobDraft *self, const char *id)
{
  if (g_str_equal (self->id, id))
    return;
  /* A script that is still being read would never be loaded. */
  if (self->form->script_problem)
    clear_form (self->form);
  select_form (self, g_strdup (id));
  update (self);
}

/* Returns (transfer none) the selected built-in task, or %NULL for any other program. */
const InfBuiltin *
inf_job_draft_get_builtin (InfJobDraft *self)
{
  return g_str_has_prefix (self->id, "builtin:")
             ? inf_builtin_find (self->builtins, strchr (self->id, ':') + 1)
             : NULL;
}

/* Returns (transfer none) the text of @field, or its default. */
const char *
inf_job_draft_get (InfJobDraft *self, const char *field)
{
  const char *text = g_hash_table_lookup (self->form->values, field);
  const InfBuiltinParameter *parameter = find_parameter (self, field);
  const InfBuiltin *builtin = inf_job_draft_get_builtin (self);

  if (text)
    return text;
  if (parameter)
    return parameter->initial;
  if (g_str_equal (field, "activate"))
    return inf_activation_get_prefix ((const char *const *)self->form->environment) ?: "";
  if (g_str_equal (field, "internet") && builtin && builtin->uses_internet)
    return "*";
  if (g_str_equal (field, "run"))
    return builtin ? "mpi" : inf_job_draft_get (self, "suggested-run");
  if (g_str_equal (field, "suggested-run"))
    return "once";
  /* A job with GPUs runs on one node. */
  if (g_str_equal (field, "nodes") && get_number (self, "gpus") > 0)
    return "1";
  /* One process needs only one core, and an array fills the grid with such tasks. */
  if ((g_str_equal (field, "nodes") || g_str_equal (field, "slots")) && !spans_nodes (self)
      && get_number (self, "ranks") == 0 && !strchr (inf_job_draft_get (self, "hosts"), ':'))
    return "1";
  if (g_str_equal (field, "retries") && !has_side_effects (self))
    return G_STRINGIFY (INF_JOB_SPEC_DEFAULT_RETRIES);
  if (g_str_equal (field, "time-limit-us"))
    return runs_as (self, "workflow") ? DEFAULT_WORKFLOW_MINUTES : DEFAULT_MINUTES;
  return "";
}

/* Returns (transfer full) the path that "program" refers to, or else its text. */
char *
inf_job_draft_dup_program (InfJobDraft *self)
{
  const char *text = inf_job_draft_get (self, "program");
  const char *folder = inf_job_draft_get (self, "folder");

  if (*text && self->form->loaded_program)
    return g_strdup (self->form->loaded_program);
  if (g_str_has_prefix (text, "~/"))
    return g_canonicalize_filename (text + 2, g_get_home_dir ());
  g_autofree char *path = *folder ? g_canonicalize_filename (text, folder) : NULL;
  return g_strdup (
      path && (strchr (text, '/') || g_file_test (path, G_FILE_TEST_IS_REGULAR)) ? path : text);
}

static void
set_program (InfJobDraft *self, const char *text)
{
  g_autofree char *folder = g_strdup (inf_job_draft_get (self, "folder"));

  if (is_script (self))
    clear_form (self->form);
  g_clear_pointer (&self->form->loaded_program, g_free);
  g_clear_pointer (&self->form->script_problem, g_free);
  set_value (self, "folder", folder);
  set_value (self, "program", text);
}

/* Returns whether the program has changed. */
static gboolean
set_command (InfJobDraft *self, const char *text)
{
  const char *args;
  g_autofree char *program = inf_job_field_split_command (text, &args);
  gboolean is_new = !g_str_equal (program, inf_job_draft_get (self, "program"));

  if (is_new)
    set_program (self, program);
  set_value (self, "args", args);
  set_value (self, "command", text);
  return is_new;
}

static void
check_for_script (InfJobDraft *self)
{
  g_autofree char *program = inf_job_draft_dup_program (self);

  if (*program == '/' && !runs_as (self, "workflow")
      && inf_job_script_classify (program) == INF_SCRIPT_WITH_DIRECTIVES)
    g_signal_emit (self, script_chosen_signal, 0);
}

/* Passes the number of a task as its last argument, unless the command uses it already. Unlike a
 * file, it is not passed by default, because job scripts and other programs read a variable. */
static void
add_number (InfJobDraft *self)
{
  const char *args = inf_job_draft_get (self, "args");
  gboolean has_command = !self->is_own || *inf_job_draft_get (self, "program");

  if (!self->is_program || !has_command || is_script (self) || inf_job_field_uses_number (args))
    return;
  g_autofree char *with_number = g_strconcat (args, *args ? " " : "", "{}", NULL);
  set_value (self, "args-without-number", args);
  set_value (self, "args", with_number);
}

/* Undoes add_number(), unless the user has edited the arguments since. */
static void
remove_number (InfJobDraft *self)
{
  const char *before = g_hash_table_lookup (self->form->values, "args-without-number");

  if (!before)
    return;
  g_autofree char *with_number = g_strconcat (before, *before ? " " : "", "{}", NULL);
  if (g_str_equal (inf_job_draft_get (self, "args"), with_number))
    set_value (self, "args", before);
  g_hash_table_remove (self->form->values, "args-without-number");
}

/* Sets a command that the user has not typed. */
void
inf_job_draft_suggest_command (InfJobDraft *self, const char *command)
{
  set_command (self, command);
  if (runs_as (self, "array"))
    add_number (self);
  update (self);
  check_for_script (self);
}

/* Another project folder starts a new job, and so does another program after a job script. */
void
inf_job_draft_set (InfJobDraft *self, const char *field, const char *text)
{
  if (g_str_equal (inf_job_draft_get (self, field), text))
    return;
  gboolean is_folder = g_str_equal (field, "folder"), is_program = g_str_equal (field, "program");
  g_autofree char *run = g_strdup (inf_job_draft_get (self, "run"));

  if (is_folder && (self->form->is_loaded || *inf_job_draft_get (self, field)))
    clear_form (self->form);
  if (is_program)
    set_program (self, text);
  else if (g_str_equal (field, "command"))
    is_program = set_command (self, text);
  else
    set_value (self, field, text);
  /* As on the command line, a count of 0 also overrides what the job's scripts request. */
  if (g_str_equal (field, "gpus"))
    set_value (self, "ignore-gpus", get_number (self, "gpus") == 0 ? "true" : "");
  if (g_str_equal (field, "run"))
    remove_number (self);
  if (g_str_equal (field, "run") && runs_as (self, "array"))
    add_number (self);
  /* The counts belong to the earlier choice, but an array repeats a loaded job as it is. */
  if (!runs_as (self, run) && !(is_array (self) && self->form->is_loaded))
    {
      g_hash_table_remove (self->form->values, "nodes");
      g_hash_table_remove (self->form->values, "ranks");
    }
  update (self);
  if (is_folder && *text && self->is_own && !*inf_job_draft_get (self, "program"))
    g_signal_emit_by_name (self, "folder-chosen");
  else if (is_folder || is_program)
    check_for_script (self);
}

/* Sets the fields in @settings, an `a{sv}` with keys of a job spec. */
void
inf_job_draft_apply (InfJobDraft *self, GVariant *settings)
{
  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    {
      const InfField *field = &inf_job_spec_type.fields[i];
      g_autoptr (GVariant) value = g_variant_lookup_value (settings, field->name, NULL);
      g_autofree char *text = value ? inf_job_field_format (field, value) : NULL;

      if (text)
        set_value (self, field->name, text);
    }
  update (self);
}

/* Restores the defaults of the advanced settings, including those that have no row. */
void
inf_job_draft_reset_advanced (InfJobDraft *self)
{
  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    if (has_advanced_setting (self, inf_job_spec_type.fields[i].name))
      g_hash_table_remove (self->form->values, inf_job_spec_type.fields[i].name);
  update (self);
}

/* Empties @form, which need not be the selected one. */
void
inf_job_draft_clear (InfJobDraft *self, InfJobForm *form)
{
  clear_form (form);
  update (self);
}

/* Makes the job script at @path the program, but blocks the job with @problem until the script is
 * loaded or another program is chosen. */
void
inf_job_draft_hold_script (InfJobDraft *self, const char *path, const char *problem)
{
  inf_job_draft_select (self, "own");
  g_autofree char *current = inf_job_draft_dup_program (self);
  if (!g_str_equal (current, path))
    set_program (self, path);
  inf_set_string (&self->form->script_problem, inf_hint_remove (problem));
  update (self);
}

/* Returns (transfer none) why the text of @field is invalid, or %NULL. */
const char *
inf_job_draft_get_error (InfJobDraft *self, const char *field)
{
  if (self->is_own && g_str_equal (field, "command"))
    return inf_job_draft_get_error (self, "program") ?: inf_job_draft_get_error (self, "args");
  return g_hash_table_lookup (self->errors, field);
}

/* Returns whether @field is left out because it conflicts with another. */
gboolean
inf_job_draft_is_excluded (InfJobDraft *self, const char *field)
{
  const InfBuiltinParameter *parameter = find_parameter (self, field);
  g_autofree char *other_field
      = g_strconcat ("parameter:", parameter ? parameter->excludes : "", NULL);
  const InfBuiltinParameter *other = find_parameter (self, other_field);
  const char *text = inf_job_draft_get (self, other_field);

  if (inf_job_draft_is_array_field (field))
    return !uses_array_field (self, field);
  return other && *text && !g_str_equal (text, other->initial);
}

/* @path is absolute, and in UTF-8. A built-in task reads one file, so @path replaces it. Without
 * a project folder, the job starts in the folder that contains the first input. */
void
inf_job_draft_add_input (InfJobDraft *self, const char *path)
{
  g_autofree char *folder = g_path_get_dirname (path);
  const char *project = inf_job_draft_get (self, "folder");

  if (inf_job_draft_get_builtin (self))
    remove_all_inputs (self->form);
  gboolean keeps_working_dir
      = self->is_program && self->form->is_loaded && *inf_job_draft_get (self, "working-dir");
  if (*project || (count_inputs (self) == 0 && !keeps_working_dir))
    set_value (self, "working-dir", *project ? project : folder);
  const char *working_dir = inf_job_draft_get (self, "working-dir");
  g_autofree char *name = inf_job_folder_name_input (*working_dir ? working_dir : folder, path);
  if (!find_input (self, path, NULL))
    append_input (self, name, path);
  find_input (self, path, NULL)->is_chosen = TRUE;
  connect_input (self);
  update (self);
}

void
inf_job_draft_remove_input (InfJobDraft *self, InfInputItem *input)
{
  remove_input (self, input);
  connect_input (self);
  update (self);
}

void
inf_job_draft_clear_inputs (InfJobDraft *self)
{
  remove_all_inputs (self->form);
  connect_input (self);
  update (self);
}

static char *
read_id (InfJobDraft *self, const InfJobSpec *spec)
{
  if (spec->has_kind ? spec->kind == INF_PROGRAM_BUILTIN
                     : inf_builtin_find (self->builtins, spec->program) != NULL)
    return g_strconcat ("builtin:", spec->program, NULL);
  if (spec->kind == INF_PROGRAM_INSTALLED && !spec->image)
    return g_strconcat ("installed:", spec->program, NULL);
  return g_strdup ("own");
}

/* Returns how many of @args are the option of @parameter and its value, or 0. */
static guint
match_parameter (const InfBuiltinParameter *parameter, char **args, const char **ret_value)
{
  gboolean is_short
      = *parameter->short_option && g_str_has_prefix (args[0], parameter->short_option);
  const char *option = is_short ? parameter->short_option : parameter->option;

  if (!g_str_has_prefix (args[0], option))
    return 0;
  const char *rest = args[0] + strlen (option);
  if (!*option)
    *ret_value = *rest == '-' ? NULL : rest;
  else if (parameter->type == INF_BUILTIN_BOOLEAN)
    *ret_value = *rest ? NULL : "true";
  else if (*rest && is_short)
    *ret_value = rest;
  else if (*rest)
    *ret_value = *rest == '=' ? rest + 1 : NULL;
  else
    {
      *ret_value = args[1];
      return *ret_value ? 2 : 0;
    }
  return *ret_value ? 1 : 0;
}

/* Returns whether the field of @parameter took the argument @value. A field takes only the first
 * value of a repeated option. */
static gboolean
read_parameter (InfJobDraft *self, const InfBuiltinParameter *parameter, const char *value)
{
  const char *file = inf_builtin_parameter_get_file (parameter, value);

  if (g_hash_table_contains (self->form->values, parameter->id)
      || (parameter->type == INF_BUILTIN_FILE) != (file != NULL))
    return FALSE;
  if (!file || parameter == inf_job_draft_get_builtin (self)->input)
    {
      set_value (self, parameter->id, value);
      return TRUE;
    }
  /* An argument alone must never cause a file to be sent; only inputs are asked about. */
  InfInputItem *input = find_input (self, NULL, file);
  if (!input)
    return FALSE;
  set_value (self, parameter->id, input->path);
  remove_input (self, input);
  return TRUE;
}

/* Moves the arguments that belong to a parameter of @builtin to its field. */
static void
read_builtin_arguments (InfJobDraft *self, const InfBuiltin *builtin, const InfJobSpec *spec)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("as"));
  for (char **next = spec->args; *next;)
    {
      gboolean is_taken = FALSE;
      guint n_words = 1;

      for (guint i = 0; !is_taken && i < builtin->parameters->len; i++)
        {
          const char *value;
          guint n_matched = match_parameter (builtin->parameters->pdata[i], next, &value);

          n_words = MAX (n_words, n_matched);
          is_taken = n_matched > 0 && read_parameter (self, builtin->parameters->pdata[i], value);
        }
      for (; n_words > 0; n_words--, next++)
        if (!is_taken)
          g_variant_builder_add (&builder, "s", *next);
    }
  g_autoptr (GVariant) others = g_variant_ref_sink (g_variant_builder_end (&builder));
  g_autofree char *text
      = inf_job_field_format (inf_record_find_field (&inf_job_spec_type, "args"), others);
  g_hash_table_remove (self->form->values, "args");
  if (*text)
    set_value (self, "args", text);
  /* As in infinityd, an input that no argument names is the main input. */
  else if (builtin->input && !g_hash_table_contains (self->form->values, builtin->input->id)
           && !(builtin->generator
                && g_hash_table_contains (self->form->values, builtin->generator->id)))
    connect_input (self);
}

/* Returns whether selecting the working directory of @spec as the project folder has the same
 * effect. That is never so for a job file, which has no project. */
static gboolean
has_project_folder (const InfJobSpec *spec)
{
  return spec->working_dir && !spec->job_file && spec->gets_named_files
         && inf_job_spec_may_ask (spec)
         && inf_job_spec_has_input (spec, inf_job_spec_get_project_dir (spec));
}

/* Returns whether the project folder brings @input. As a row, it would count as named by the user,
 * and be sent without a question. */
static gboolean
is_implied_input (const InfJobSpec *spec, const InfJobInput *input)
{
  gboolean is_project = g_strcmp0 (input->path, inf_job_spec_get_project_dir (spec)) == 0;
  gboolean is_working_dir = g_strcmp0 (input->path, spec->working_dir) == 0
                            && g_strcmp0 (input->name, INF_JOB_INPUT_TOP) == 0;

  return spec->is_project_implied && (is_project || is_working_dir);
}

/* A submitted job's @patterns are relative to its project, but the form's to its folder. */
static void
make_patterns_absolute (char **patterns, const char *project)
{
  for (; *patterns; patterns++)
    if (**patterns != '*' && **patterns != '/')
      inf_set_string (patterns, inf_job_path_to_absolute (project, *patterns));
}

/* Returns: (transfer full): @spec without what inf_project_folder_apply() will add again */
static InfJobSpec *
dup_without_project (const InfJobSpec *spec)
{
  InfJobSpec *copy = inf_record_copy (&inf_job_spec_type, spec);
  const char *project = inf_job_spec_get_project_dir (spec);

  for (guint i = copy->inputs->len; i-- > 0;)
    if (is_implied_input (spec, copy->inputs->pdata[i]))
      g_ptr_array_remove_index (copy->inputs, i);
  if (g_strcmp0 (spec->to, project) == 0)
    g_clear_pointer (&copy->to, g_free);
  if (spec->project_dir)
    {
      make_patterns_absolute (copy->outputs, project);
      make_patterns_absolute (copy->checkpoint_files, project);
    }
  g_clear_pointer (&copy->project_dir, g_free);
  copy->is_project_implied = FALSE;
  copy->gets_named_files = FALSE;
  return copy;
}

/* Returns the program's bare name if the job's environment finds it by that, or else its path.
 * With the name, selecting another environment also selects its interpreter. */
static const char *
shorten_program (const InfJobSpec *spec)
{
  g_autoptr (InfJobSpec) copy = inf_record_copy (&inf_job_spec_type, spec);

  inf_set_string (&copy->program, g_strdup (basename (spec->program)));
  return spec->software_env[0] && (!spec->is_script || spec->is_workflow)
                 && inf_activation_is_used (spec) && inf_activation_resolve_programs (copy, NULL)
                 && g_str_equal (copy->program, spec->program)
             ? basename (spec->program)
             : spec->program;
}

static void
remember_file_values (InfJobDraft *self)
{
  GHashTableIter iter;
  gpointer field, text;

  set_value (self, "activate", inf_job_draft_get (self, "activate"));
  g_hash_table_iter_init (&iter, self->form->values);
  while (g_hash_table_iter_next (&iter, &field, &text))
    g_hash_table_insert (self->form->file_values, g_strdup (field), g_strdup (text));
}

static void
read_spec (InfJobDraft *self, const InfJobSpec *given, const char *notice)
{
  select_form (self, read_id (self, given));
  g_autoptr (InfJobSpec) defaults = inf_record_new (&inf_job_spec_type);
  const InfBuiltin *builtin = inf_job_draft_get_builtin (self);
  gboolean has_folder = !builtin && has_project_folder (given);
  g_autoptr (InfJobSpec) stripped = has_folder ? dup_without_project (given) : NULL;
  const InfJobSpec *spec = stripped ?: given;
  const char *below = has_folder ? inf_path_get_below (spec->program, spec->working_dir) : NULL;
  const char *program = has_folder && !below ? shorten_program (spec) : spec->program;
  g_autofree char *shown = below ? g_strconcat ("./", below, NULL) : g_strdup (program);

  clear_form (self->form);
  self->form->is_loaded = TRUE;
  if (!builtin)
    set_value (self, "run", "mpi");
  self->form->loaded_program = g_strdup (program);
  self->form->ignored_directives = g_strdup (notice);
  if (g_str_equal (self->id, "own"))
    set_value (self, "program", shown);
  if (spec->software_env[0])
    inf_set_strv (&self->form->environment, g_strdupv (spec->software_env));
  /* The user may switch such a job to this machine's software. */
  if (!inf_activation_is_used (spec) && g_getenv ("PATH"))
    self->form->environment
        = g_environ_setenv (self->form->environment, "PATH", g_getenv ("PATH"), FALSE);
  if (spec->activate)
    set_value (self, "activate", spec->activate);
  if (spec->working_dir)
    set_value (self, has_folder ? "folder" : "working-dir", spec->working_dir);
  if (spec->has_time_limit)
    defaults->time_limit_us = inf_job_spec_get_default_time_limit (spec);
  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    {
      const InfField *field = &inf_job_spec_type.fields[i];

      if (g_strv_contains (not_settings, field->name))
        continue;
      g_autoptr (GVariant) value = inf_field_get (field, spec);
      g_autoptr (GVariant) initial = inf_field_get (field, defaults);
      g_autofree char *text = inf_job_field_format (field, value);
      if (!g_variant_equal (value, initial))
        set_value (self, field->name, text);
      if (*text && inf_job_draft_is_array_field (field->name))
        set_value (self, "run", field->name);
    }
  if (spec->array && (spec->each || spec->each_line || inf_job_spec_has_parameters (spec)))
    set_value (self, "run-also", "array");
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      append_input (self, input->name ?: "", input->path ?: "");
    }

  /* Without a number of processes, omitted counts mean 1, as on the command line. */
  if (spec->ranks == 0 && inf_host_slots_count ((const char *const *)spec->hosts) == 0)
    {
      if (!spec->all_slots && spec->slots == 0)
        set_value (self, "slots", "1");
      if (spec->all_slots && is_array (self))
        set_value (self, "slots", "");
      if (!spec->has_nodes && !spec->hosts[0])
        set_value (self, "nodes", "1");
    }
  if (!builtin && !is_array (self) && spec->commands->len == 0 && spec->nodes <= 1
      && (spec->ranks ?: get_number (self, "nodes") * get_number (self, "slots")) == 1)
    set_value (self, "run", "once");
  if (spec->is_workflow)
    {
      set_value (self, "run", "workflow");
      /* infinityd sets these for every workflow. */
      g_hash_table_remove (self->form->values, "batch");
      g_hash_table_remove (self->form->values, "requeue");
    }
  if (builtin)
    {
      read_builtin_arguments (self, builtin, spec);
      /* This is the default for tasks, so it needs no mention. */
      g_hash_table_remove (self->form->values, "separate-folders");
      if (builtin->uses_internet && spec->has_internet)
        set_value (self, "internet", spec->internet ?: "");
    }
  /* Unlike in the spec, 0 is not the default in the form. */
  if (spec->has_retries && spec->retries == 0)
    set_value (self, "retries", "0");
  else if (spec->retries == INF_JOB_SPEC_DEFAULT_RETRIES && !has_side_effects (self))
    g_hash_table_remove (self->form->values, "retries");
  if (spec->needs_stdin)
    set_value (self, "needs-stdin", "true");
  if (spec->job_file)
    remember_file_values (self);
}

/* Selects the form for the untrusted @spec, and replaces its contents. The built-ins must be set.
 * @notice: (nullable): about the ignored directives of its job script */
void
inf_job_draft_load (InfJobDraft *self, const InfJobSpec *spec, const char *notice)
{
  read_spec (self, spec, notice);
  update (self);
}

/* Loads the @spec of the job script that the command names, and keeps the command as typed. */
void
inf_job_draft_load_script (InfJobDraft *self, const InfJobSpec *spec, const char *notice)
{
  /* A job script gets its number from a variable. */
  remove_number (self);
  update_command (self);
  g_autofree char *program = g_strdup (inf_job_draft_get (self, "program"));
  g_autofree char *command = g_strdup (inf_job_draft_get (self, "command"));

  read_spec (self, spec, notice);
  set_value (self, "program", program);
  set_command (self, command);
  update (self);
}

/* Returns (transfer floating) the form as an `a{ss}` of its fields and of "input:NAME" for each
 * input, or %NULL without a project folder. A job script's settings are left to its directives. */
GVariant *
inf_job_draft_save_project (InfJobDraft *self)
{
  static const char *const of_one_job[] = { "max-cost-ucredits", "after", "needs-stdin", NULL };
  GVariantBuilder project = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a{ss}"));
  GHashTableIter iter;
  gpointer field, text;

  if (!self->is_own || !*inf_job_draft_get (self, "folder"))
    return NULL;
  set_value (self, "activate", inf_job_draft_get (self, "activate"));
  g_hash_table_iter_init (&iter, self->form->values);
  while (g_hash_table_iter_next (&iter, &field, &text))
    if (g_utf8_validate (text, -1, NULL)
        && (is_script (self) ? g_str_equal (field, "folder") || g_str_equal (field, "command")
                                   || (g_str_equal (field, "run") && runs_as (self, "workflow"))
                             : !g_strv_contains (of_one_job, field)))
      g_variant_builder_add (&project, "{ss}", field, text);
  for (guint i = 0; i < count_inputs (self); i++)
    {
      g_autofree char *key = g_strconcat ("input:", get_input (self, i)->name, NULL);

      g_variant_builder_add (&project, "{ss}", key, get_input (self, i)->path);
    }
  return g_variant_builder_end (&project);
}

/* The inverse of inf_job_draft_save_project(). */
void
inf_job_draft_load_project (InfJobDraft *self, GVariant *project)
{
  const char *field, *text;
  GVariantIter iter;

  select_form (self, g_strdup ("own"));
  clear_form (self->form);
  g_variant_iter_init (&iter, project);
  while (g_variant_iter_next (&iter, "{&s&s}", &field, &text))
    if (g_str_has_prefix (field, "input:"))
      append_input (self, strchr (field, ':') + 1, text);
    else if (g_str_equal (field, "command"))
      set_command (self, text);
    else
      set_value (self, field, text);
  update (self);
  check_for_script (self);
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
