#include "grid/submit/task/inf-job-parameters.h"

#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/views/inf-sheet.h"

#include <string.h>

/* Names the arguments and variables of several jobs, so that those with the same meaning share a
 * column:
 *
 *   python3 sim.py --gamma 0.1 out.txt      command, gamma, arg_1
 *   python3 sim.py {gamma} {omega}          a sweep names the arguments of all jobs of its command
 *   GAMMA=0.1                               joins "gamma", if another job has that
 */

#define COMMAND_NAME "command"
#define FLAG_TEXT "yes"

/* A sweep's argument, such as "out/{gamma}.txt". */
typedef struct
{
  char *name;
  char *prefix;
  char *suffix;
} Alias;

typedef struct
{
  const GPtrArray *specs;
  GPtrArray *jobs;     /* for each spec, an array of InfJobParameter */
  GHashTable *aliases; /* from dup_alias_key() to an Alias */
  GHashTable *names;   /* from the lowercase name of each argument to its name */
} Comparison;

static void
clear_parameter (gpointer data)
{
  InfJobParameter *parameter = data;

  g_free (parameter->name);
  g_free (parameter->text);
}

static void
free_alias (gpointer data)
{
  Alias *alias = data;

  g_free (alias->name);
  g_free (alias->prefix);
  g_free (alias->suffix);
  g_free (alias);
}

static InfJobParameter *
get_parameter (const GArray *parameters, guint index)
{
  return &g_array_index (parameters, InfJobParameter, index);
}

static InfJobParameter *
find_parameter (const GArray *parameters, const char *name)
{
  for (guint i = 0; i < parameters->len; i++)
    if (g_str_equal (get_parameter (parameters, i)->name, name))
      return get_parameter (parameters, i);
  return NULL;
}

static void
add_parameter (GArray *parameters, const char *name, const char *text, gboolean is_variable)
{
  const InfJobParameter parameter
      = { .name = g_strdup (name), .text = g_strdup (text), .is_variable = is_variable };

  g_array_append_val (parameters, parameter);
}

/* Returns: whether @text looks like a secret, as the value of an option or a variable @name */
gboolean
inf_job_parameters_is_secret (const char *name, const char *text)
{
  g_autofree char *variable = g_strdelimit (g_strdup (name), "-.", '_');
  g_autofree char *entry = g_strconcat (variable, "=", text, NULL);

  if (inf_environment_is_secret (entry))
    return TRUE;
  /* A header, as in "Authorization: Bearer …". */
  const char *colon = strstr (text, ": ");
  if (!colon)
    return FALSE;
  g_autofree char *header = g_strdup (text);
  header[colon - text] = '=';
  return inf_environment_is_secret (header);
}

static gboolean
is_option (const char *word)
{
  return word[0] == '-' && word[strspn (word, "-")] != '\0' && !inf_sheet_is_number (word);
}

/* Calls @func for "rate=0.1", "--rate=0.1", "--rate 0.1", and for each other word. */
void
inf_job_parameters_read_words (char **words, InfWordFunc func, gpointer user_data)
{
  guint position = 1;

  for (char **word = words; *word; word++, position++)
    {
      const char *name = *word + strspn (*word, "-");
      gsize length = strcspn (name, "=");
      /* Code and addresses have equals signs too. */
      gboolean is_assignment = length > 0 && name[length] && strcspn (name, " :\n") > length;

      if (is_assignment)
        {
          g_autofree char *before = g_strndup (name, length);

          func (before, name + length + 1, position, user_data);
        }
      else if (is_option (*word) && word[1] && !is_option (word[1]))
        {
          word++;
          func (name, *word, position, user_data);
        }
      else
        func (NULL, *word, position, user_data);
    }
}

typedef struct
{
  GArray *parameters;
  guint n_unnamed;
} Arguments;

/* Only unnamed words are counted, so that a further option does not shift them. */
static void
add_argument (const char *name, const char *text, guint position, gpointer user_data)
{
  Arguments *arguments = user_data;

  if (name)
    {
      add_parameter (arguments->parameters, name, text, FALSE);
      return;
    }
  if (is_option (text))
    {
      add_parameter (arguments->parameters, text + strspn (text, "-"), FLAG_TEXT, FALSE);
      return;
    }
  arguments->n_unnamed++;
  g_autofree char *numbered = g_strdup_printf ("arg_%u", arguments->n_unnamed);
  add_parameter (arguments->parameters, numbered, text, FALSE);
}

/* Returns: (transfer full): the programs and arguments of @spec, or the words of its `sh -c` */
static char **
list_words (const InfJobSpec *spec)
{
  static const char *const shells[] = { "sh", "bash", "dash", "zsh", NULL };
  g_autoptr (GStrvBuilder) words = g_strv_builder_new ();

  for (guint i = 0; i <= spec->commands->len; i++)
    {
      const char *program = basename (inf_job_spec_get_program (spec, i));
      char **args = inf_job_spec_get_args (spec, i);
      g_auto (GStrv) code = NULL;

      if (g_strv_contains (shells, program) && args[0] && args[1] && g_str_equal (args[0], "-c"))
        g_shell_parse_argv (args[1], NULL, &code, NULL);
      g_strv_builder_add (words, program);
      if (code)
        g_strv_builder_addv (words, (const char **)code);
      g_strv_builder_addv (words, (const char **)(code ? args + 2 : args));
    }
  return g_strv_builder_end (words);
}

/* Returns: the position of "sim.py" in "python3 -u sim.py", or 0 if the program gets no script */
static guint
find_script (char **words)
{
  if (inf_tools_match (INF_TOOL_CODE, words[0]))
    return 0;
  for (guint i = 1; words[i] && !strpbrk (words[i], "={"); i++)
    if (inf_tools_match (INF_TOOL_CODE, words[i]))
      return i;
  return 0;
}

/* Returns: (transfer full): the command, and then the arguments */
static GArray *
list_arguments (const InfJobSpec *spec)
{
  Arguments arguments = { .parameters = g_array_new (FALSE, FALSE, sizeof (InfJobParameter)) };
  g_auto (GStrv) words = list_words (spec);
  guint script = find_script (words);
  const char *path = script > 0 ? words[script] : NULL;
  g_autofree char *command
      = g_strjoin (" ", words[0], path && g_str_has_prefix (path, "./") ? path + 2 : path, NULL);

  g_array_set_clear_func (arguments.parameters, clear_parameter);
  add_parameter (arguments.parameters, COMMAND_NAME, command, FALSE);
  inf_job_parameters_read_words (words + script + 1, add_argument, &arguments);
  if (script > 1)
    {
      g_autofree char **options = g_memdup2 (words, (script + 1) * sizeof *words);

      options[script] = NULL;
      inf_job_parameters_read_words (options + 1, add_argument, &arguments);
    }
  return arguments.parameters;
}

/* Returns: (transfer full): a text that is the same for an argument in all jobs of a command */
static char *
dup_alias_key (const GArray *parameters, const InfJobParameter *argument)
{
  return g_strconcat (get_parameter (parameters, 0)->text, "\n", argument->name, NULL);
}

/* Returns: how many parameters of the sweep @text has. @alias gets the last one */
static guint
find_placeholders (const char *const *names, const char *text, Alias *alias)
{
  guint n_found = 0;

  for (; *names; names++)
    {
      g_autofree char *placeholder = g_strconcat ("{", *names, "}", NULL);
      const char *at = strstr (text, placeholder);

      if (!at || (at > text && at[-1] == '$'))
        continue;
      inf_set_string (&alias->name, g_strdup (*names));
      inf_set_string (&alias->prefix, g_strndup (text, (gsize)(at - text)));
      inf_set_string (&alias->suffix, g_strdup (at + strlen (placeholder)));
      n_found++;
    }
  return n_found;
}

/* Removes the arguments that a sweep fills in, because its tasks have those values by name. */
static void
take_aliases (Comparison *self, const InfJobSpec *spec, GArray *parameters)
{
  const char *const *names = inf_job_spec_get_parameter_names (spec);

  for (guint i = parameters->len - 1; *names && i > 0; i--)
    {
      Alias *alias = g_new0 (Alias, 1);
      guint n_found = find_placeholders (names, get_parameter (parameters, i)->text, alias);

      if (n_found == 1)
        g_hash_table_insert (self->aliases,
                             dup_alias_key (parameters, get_parameter (parameters, i)), alias);
      else
        free_alias (alias);
      if (n_found > 0)
        g_array_remove_index (parameters, i);
    }
  for (; *names; names++)
    g_hash_table_insert (self->names, g_ascii_strdown (*names, -1), g_strdup (*names));
}

/* Returns: (transfer full): the parameters of a sweep that fill an argument such as --token */
char **
inf_job_parameters_list_secret_names (const InfJobSpec *spec)
{
  const char *const *names = inf_job_spec_get_parameter_names (spec);
  g_autoptr (GArray) arguments = names[0] ? list_arguments (spec) : NULL;
  g_autoptr (GStrvBuilder) secret = g_strv_builder_new ();

  for (; *names; names++)
    for (guint i = 1; i < arguments->len; i++)
      {
        const InfJobParameter *argument = get_parameter (arguments, i);
        g_autofree char *placeholder = g_strconcat ("{", *names, "}", NULL);

        if (strstr (argument->text, placeholder)
            && inf_job_parameters_is_secret (argument->name, argument->text))
          g_strv_builder_add (secret, *names);
      }
  return g_strv_builder_end (secret);
}

/* Keeps one argument with a placeholder such as {}. The others follow from the same value. */
static void
keep_one_template (GArray *parameters)
{
  guint kept = 0;

  for (guint i = 1; i < parameters->len; i++)
    {
      InfJobParameter *parameter = get_parameter (parameters, i);

      if (!inf_array_find_placeholder (parameter->text))
        continue;
      parameter->kind = INF_JOB_PARAMETER_TEMPLATE;
      if (kept == 0 || g_str_equal (parameter->text, "{}"))
        kept = i;
    }
  for (guint i = parameters->len - 1; i > 0; i--)
    if (i != kept && get_parameter (parameters, i)->kind == INF_JOB_PARAMETER_TEMPLATE)
      g_array_remove_index (parameters, i);
}

/* Returns: (transfer full) (nullable): what the placeholder of @alias stands for in @text */
static char *
match_alias (const Alias *alias, const char *text)
{
  gsize fixed_bytes = strlen (alias->prefix) + strlen (alias->suffix);

  if (strlen (text) < fixed_bytes || !g_str_has_prefix (text, alias->prefix)
      || !g_str_has_suffix (text, alias->suffix))
    return NULL;
  return g_strndup (text + strlen (alias->prefix), strlen (text) - fixed_bytes);
}

static void
apply_aliases (Comparison *self, const InfJobSpec *spec, GArray *parameters)
{
  const char *const *own_names = inf_job_spec_get_parameter_names (spec);

  for (guint i = 1; i < parameters->len; i++)
    {
      InfJobParameter *parameter = get_parameter (parameters, i);
      g_autofree char *key = dup_alias_key (parameters, parameter);
      const Alias *alias = g_hash_table_lookup (self->aliases, key);
      g_autofree char *text = alias ? match_alias (alias, parameter->text) : NULL;

      /* Another name must not reveal a secret. */
      if (!text || g_strv_contains (own_names, alias->name)
          || inf_job_parameters_is_secret (parameter->name, parameter->text))
        continue;
      const InfJobParameter *other = find_parameter (parameters, alias->name);
      if (!other || other == parameter)
        {
          inf_set_string (&parameter->name, g_strdup (alias->name));
          inf_set_string (&parameter->text, g_steal_pointer (&text));
        }
      else if (g_str_equal (other->text, text))
        {
          g_array_remove_index (parameters, i);
          i--;
        }
    }
  for (guint i = 1; i < parameters->len; i++)
    {
      const char *name = get_parameter (parameters, i)->name;

      g_hash_table_insert (self->names, g_ascii_strdown (name, -1), g_strdup (name));
    }
}

static void
add_variable (Comparison *self, const InfJobSpec *spec, GArray *parameters, const char *entry)
{
  g_autofree char *name = g_strndup (entry, strcspn (entry, "="));
  g_autofree char *lowercase = g_ascii_strdown (name, -1);
  const char *shared = g_hash_table_lookup (self->names, lowercase);
  gboolean is_free = shared && !find_parameter (parameters, shared)
                     && !g_strv_contains (inf_job_spec_get_parameter_names (spec), shared);

  if (entry[strlen (name)] == '=' && !g_str_equal (name, "PWD"))
    add_parameter (parameters, is_free ? shared : name, entry + strlen (name) + 1, !is_free);
}

static void
add_variables (Comparison *self, const InfJobSpec *spec, GArray *parameters)
{
  for (char **entry = spec->env; *entry; entry++)
    add_variable (self, spec, parameters, *entry);
  for (char **entry = spec->software_env; *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));

      if (!g_environ_getenv (spec->env, name))
        add_variable (self, spec, parameters, *entry);
    }
}

static char *
dup_assignment (const InfJobParameter *parameter)
{
  return g_strconcat (parameter->name, "=", parameter->text, NULL);
}

/* Returns: (transfer full): for each NAME=VALUE, the number of jobs that have it */
static GHashTable *
count_assignments (const GPtrArray *jobs)
{
  GHashTable *counts = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; i < jobs->len; i++)
    {
      const GArray *parameters = jobs->pdata[i];

      for (guint j = 0; j < parameters->len; j++)
        {
          const InfJobParameter *parameter = get_parameter (parameters, j);
          gboolean is_repeated = !parameter->is_variable
                                 && find_parameter (parameters, parameter->name) != parameter;

          if (is_repeated)
            continue;
          char *key = dup_assignment (parameter);
          guint count = GPOINTER_TO_UINT (g_hash_table_lookup (counts, key));
          g_hash_table_insert (counts, key, GUINT_TO_POINTER (count + 1));
        }
    }
  return counts;
}

/* A built-in task gets no variables from the shell. That alone makes no variable differ. */
static guint
count_jobs_with_shell (const GPtrArray *specs)
{
  guint n_jobs = 0;

  for (guint i = 0; i < specs->len; i++)
    if (((const InfJobSpec *)specs->pdata[i])->software_env[0])
      n_jobs++;
  return n_jobs;
}

static void
keep_differences (Comparison *self)
{
  g_autoptr (GHashTable) counts = count_assignments (self->jobs);
  guint n_with_shell = count_jobs_with_shell (self->specs);

  for (guint i = 0; i < self->jobs->len; i++)
    {
      const InfJobSpec *spec = self->specs->pdata[i];
      GArray *parameters = self->jobs->pdata[i];

      for (guint j = parameters->len; j > 0; j--)
        {
          InfJobParameter *parameter = get_parameter (parameters, j - 1);
          g_autofree char *key = dup_assignment (parameter);
          guint count = GPOINTER_TO_UINT (g_hash_table_lookup (counts, key));
          gboolean is_from_shell
              = parameter->is_variable && !g_environ_getenv (spec->env, parameter->name);
          gboolean is_common = count >= (is_from_shell ? n_with_shell : self->jobs->len);

          if (is_common && parameter->kind == INF_JOB_PARAMETER_LITERAL)
            g_array_remove_index (parameters, j - 1);
          else if (inf_job_parameters_is_secret (parameter->name, parameter->text))
            inf_set_string (&parameter->text, g_strdup (INF_JOB_PARAMETER_HIDDEN));
        }
    }
}

/**
 * inf_job_parameters_compare:
 * @specs: (element-type InfJobSpec)
 * @findings: (element-type InfJobFindings): for each of @specs
 *
 * Finds the arguments and variables that are not the same in all jobs. The parameters of a sweep
 * are not among them. Any thread may call this.
 *
 * Returns: (transfer full): for each job, a #GArray of #InfJobParameter
 */
GPtrArray *
inf_job_parameters_compare (const GPtrArray *specs, const GPtrArray *findings)
{
  g_autoptr (GHashTable) aliases
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, free_alias);
  g_autoptr (GHashTable) names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  GPtrArray *jobs = g_ptr_array_new_with_free_func ((GDestroyNotify)g_array_unref);
  Comparison self = { specs, jobs, aliases, names };

  for (guint i = 0; i < specs->len; i++)
    {
      GArray *parameters = list_arguments (specs->pdata[i]);

      take_aliases (&self, specs->pdata[i], parameters);
      if (((const InfJobFindings *)findings->pdata[i])->n_tasks > 0)
        keep_one_template (parameters);
      g_ptr_array_add (jobs, parameters);
    }
  for (guint i = 0; i < specs->len; i++)
    apply_aliases (&self, specs->pdata[i], jobs->pdata[i]);
  for (guint i = 0; i < specs->len; i++)
    add_variables (&self, specs->pdata[i], jobs->pdata[i]);
  keep_differences (&self);
  return jobs;
}
