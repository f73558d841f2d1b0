#include "grid/detect/inf-script-survey.h"

#include "common/inf-hint.h"
#include "grid/detect/inf-place-set.h"
#include "grid/detect/script/inf-pattern.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-script.h"

#include <string.h>

#define LAUNCHER "^(mpirun|mpiexec|srun)(\\.(openmpi|mpich|hydra))?$"
#define FOREIGN_LAUNCHER "^(salloc|ibrun|aprun)$"
#define QUERY "^(--?version|-V|--help|-h)$"

typedef struct
{
  InfScriptSurvey *survey;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  InfInputNames *names; /* NULL, like @places, until a script other than the program is found */
  InfPlaceSet *places;
} Reader;

static bool
is_program (const InfJobSpec *spec, const char *real)
{
  for (guint i = 0; i <= spec->commands->len; i++)
    {
      g_autofree char *program = inf_path_resolve (inf_job_spec_get_program (spec, i));

      if (g_str_equal (program, real))
        return true;
    }
  return false;
}

static bool
may_read (const char *real, gpointer user_data)
{
  Reader *reader = user_data;
  const InfJobSpec *spec = reader->spec;

  if (is_program (spec, real))
    return true;
  if (spec->no_project && !inf_job_spec_sends_path (spec, reader->findings, real))
    return false;
  if (!reader->places)
    {
      reader->names = inf_input_names_new (spec, reader->findings, NULL);
      reader->places = inf_place_set_new (spec, reader->findings, reader->names);
    }
  return inf_place_set_has (reader->places, INF_PLACE_KIND_DATA, real);
}

/* @file: (nullable) */
static void
note_use (InfScriptUse *use, const char *name, const char *file)
{
  if (use->name || !name)
    return;
  use->name = g_utf8_make_valid (name, -1);
  use->file = file ? g_utf8_make_valid (basename (file), -1) : NULL;
}

/* A script that relaunches itself with "mpirun $0" skips the call when it runs as a rank. */
static bool
names_own_script (const InfJobCall *call)
{
  const char *own
      = inf_shell_variables_get_likely (inf_shell_get_variables (call->shell), INF_SHELL_SCRIPT);

  return *own == '/' && g_strv_contains ((const char *const *)call->argv, own);
}

static void
note_command (Reader *reader, const InfJobCall *call)
{
  InfScriptSurvey *self = reader->survey;
  const char *name = inf_job_call_get_name (call);
  const char *file = call->command->file;

  if (call->argv[1] && inf_pattern_matches (QUERY, call->argv[1]))
    return;
  if (g_str_equal (name, "sbatch"))
    note_use (&self->sbatch, name, file);
  else if (inf_pattern_matches (FOREIGN_LAUNCHER, name))
    note_use (&self->foreign_launcher, name, file);
  else if (inf_pattern_matches (LAUNCHER, name) && !names_own_script (call))
    {
      note_use (&self->launcher, name, file);
      inf_launcher_use_add_call (&self->launches, reader->spec, call);
    }
}

static void
on_call (const InfJobCall *call, gpointer user_data)
{
  Reader *reader = user_data;
  InfScriptSurvey *self = reader->survey;

  if (call->command->kind != INF_SHELL_PROGRAM)
    return;
  if (call->kind == INF_CALL_SCRIPT && call->depth == 0)
    {
      note_use (&self->directive, inf_job_script_find_marker (call->text), call->script);
      note_use (&self->foreign_directive, inf_job_script_find_foreign_marker (call->text),
                call->script);
    }
  if (call->kind == INF_CALL_UNSENT_SCRIPT && !self->unsent_script
      && !inf_path_is_in_system (call->script))
    self->unsent_script = g_utf8_make_valid (call->script, -1);
  if (call->is_read_by_shell && g_utf8_validate (call->script, -1, NULL))
    g_hash_table_add (self->shell_scripts, g_strdup (basename (call->script)));
  note_command (reader, call);
  inf_container_use_add_call (&self->container, reader->spec, call);
}

/* Reads the job's programs and the scripts that they run, as far as the job gets them. Blocks.
 * @findings: has the user's answers */
InfScriptSurvey *
inf_script_survey_new (const InfJobSpec *spec, const InfJobFindings *findings)
{
  static const InfJobCallFuncs funcs = { may_read, on_call };
  InfScriptSurvey *self = g_new0 (InfScriptSurvey, 1);
  Reader reader = { self, spec, findings };

  self->launches.problems = inf_script_problems_new ();
  self->launches.doubts = inf_script_problems_new ();
  self->shell_scripts = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  inf_container_use_init (&self->container);
  self->is_complete = inf_job_calls_walk (spec, NULL, &funcs, &reader);
  g_clear_pointer (&reader.places, inf_place_set_free);
  g_clear_pointer (&reader.names, inf_input_names_free);
  return self;
}

void
inf_script_survey_free (InfScriptSurvey *self)
{
  InfScriptUse *uses[] = { &self->directive, &self->foreign_directive, &self->launcher,
                           &self->foreign_launcher, &self->sbatch };

  for (guint i = 0; i < G_N_ELEMENTS (uses); i++)
    {
      g_free (uses[i]->name);
      g_free (uses[i]->file);
    }
  g_ptr_array_unref (self->launches.problems);
  g_ptr_array_unref (self->launches.doubts);
  inf_container_use_clear (&self->container);
  g_free (self->unsent_script);
  g_hash_table_unref (self->shell_scripts);
  g_free (self);
}

/* Returns: whether the job's program must run as a job script, if it is a script at all */
bool
inf_script_survey_finds_job_script (const InfScriptSurvey *self)
{
  return self->directive.name || self->launcher.name || self->container.is_used;
}

/* Gives the job of a job script the slots of its largest call, and the image that it names. */
void
inf_script_survey_apply (const InfScriptSurvey *self, InfJobSpec *spec)
{
  spec->step_slots = self->launches.step_slots;
  if (spec->image || !self->container.image)
    return;
  spec->image = g_strdup (self->container.image);
  spec->is_image_from_script = TRUE;
}

static void
add_all (InfScriptProblems *problems, const InfScriptProblems *others)
{
  for (guint i = 0; i < others->len; i++)
    inf_script_problems_add (problems, "%s", (char *)others->pdata[i]);
}

static void
check_container (const InfScriptSurvey *self, const InfJobSpec *spec, InfScriptProblems *problems)
{
  const InfContainerUse *use = &self->container;

  if (!spec->is_script || (!spec->image && !use->image && use->problems->len == 0))
    inf_script_problems_add (problems,
                             "Apptainer cannot run in this job; make the image the job's own, or "
                             "submit a script that calls Apptainer" INF_HINT
                             "use 'infinity run --image IMAGE COMMAND'");
  else if (!self->is_complete)
    inf_script_problems_add (problems, "'%s' is too long, or runs too many other scripts",
                             basename (spec->program));
  else
    add_all (problems, use->problems);
}

/* Returns: (transfer full): the job's command, for the user's shell in the working directory */
static char *
format_command (const InfJobSpec *spec)
{
  const char *below = inf_path_get_below (spec->program, inf_job_spec_get_working_dir (spec));
  g_autofree char *program = below ? g_strconcat ("./", below, NULL) : g_strdup (spec->program);
  GString *command = g_string_new (NULL);
  g_autofree char *quoted = inf_hint_quote (program);

  /* sbatch needs no execute permission, but a shell does. */
  if (*spec->program == '/' && !g_file_test (spec->program, G_FILE_TEST_IS_EXECUTABLE))
    g_string_append (command, "bash ");
  g_string_append (command, quoted);
  for (char **arg = spec->args; *arg; arg++)
    {
      inf_set_string (&quoted, inf_hint_quote (*arg));
      g_string_append_printf (command, " %s", quoted);
    }
  return g_string_free (command, FALSE);
}

static void
check_sbatch (const InfScriptSurvey *self, const InfJobSpec *spec, InfScriptProblems *problems)
{
  const char *file = self->sbatch.file ?: basename (spec->program);
  g_autofree char *command = format_command (spec);
  const char *script = g_str_has_prefix (command, "bash ") ? command + strlen ("bash ") : command;

  if (self->directive.name)
    inf_script_problems_add (problems,
                             "'%s' calls sbatch, which works only in a workflow" INF_HINT
                             "add --workflow, as in: infinity submit --workflow %s",
                             file, script);
  else
    inf_script_problems_add (
        problems,
        "'%s' calls sbatch, which works only in a workflow" INF_HINT
        "add --workflow; or, to run it here, outside any sandbox, and submit each of its "
        "jobs, use: infinity slurm %s",
        file, command);
}

/* For a program that runs as the ranks. */
static void
check_ranks (const InfScriptSurvey *self, InfScriptProblems *problems)
{
  g_autofree char *quoted = inf_hint_quote (self->directive.file ?: "");

  if (self->directive.name)
    inf_script_problems_add (problems,
                             "the %s lines of '%s' would be ignored; name the script as the job's "
                             "only program" INF_HINT "run: infinity submit %s",
                             self->directive.name, self->directive.file, quoted);
  else if (self->launcher.name || self->foreign_launcher.name)
    inf_script_problems_add (problems,
                             "%s cannot run in this job, because Infinity starts its ranks; run "
                             "the program itself, or submit a script with #SBATCH lines" INF_HINT
                             "use 'infinity run -n RANKS PROGRAM'",
                             self->launcher.name ?: self->foreign_launcher.name);
}

/* @may_get_more: whether a question may still add scripts to the job
 * Returns: (transfer full): all reasons why the job's directives and commands would not work */
InfScriptProblems *
inf_script_survey_list_problems (const InfScriptSurvey *self, const InfJobSpec *spec,
                                 bool may_get_more)
{
  InfScriptProblems *problems = inf_script_problems_new ();
  bool has_foreign_launcher = self->foreign_launcher.name && self->foreign_launcher.file;
  bool has_foreign_directive = self->foreign_directive.name && !self->directive.name;
  bool needs_workflow = self->sbatch.name && !spec->is_workflow;

  if (self->container.is_used && !(may_get_more && spec->is_script && self->unsent_script))
    check_container (self, spec, problems);
  if (needs_workflow)
    check_sbatch (self, spec, problems);
  if (has_foreign_launcher)
    inf_script_problems_add (problems,
                             "'%s' calls %s, which cannot run inside a job; start ranks with srun "
                             "or mpirun" INF_HINT "start further jobs with 'infinity submit'",
                             self->foreign_launcher.file, self->foreign_launcher.name);
  if (has_foreign_directive)
    inf_script_problems_add (problems,
                             "'%s' has %s lines, which Infinity does not read; replace them with "
                             "#SBATCH lines",
                             self->foreign_directive.file, self->foreign_directive.name);
  if (spec->is_script)
    add_all (problems, self->launches.problems);
  else if (!spec->is_workflow && problems->len == 0)
    check_ranks (self, problems);
  return problems;
}
