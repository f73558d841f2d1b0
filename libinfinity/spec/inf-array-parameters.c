#include "libinfinity/spec/inf-array-parameters.h"

#include "common/inf-error.h"
#include "common/inf-parameter-text.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-sweep.h"

#include <string.h>

/* The named values of an array with --sweep or --each-row, and their placeholders. Of the unnamed
 * placeholders, such an array has only {#}. */

#define NUMBER_PLACEHOLDER "{#}"
/* Shorter names, such as x and y, differ by one letter on purpose. */
#define MIN_MISSPELLED_BYTES 4

/**
 * inf_parameter_find_braces:
 * @from: where to start in @word
 * @ret_length: (out): the length of NAME
 *
 * Returns: (nullable): the next {NAME} that could be a placeholder, whether or not NAME is declared
 */
const char *
inf_parameter_find_braces (const char *word, const char *from, gsize *ret_length)
{
  for (const char *at = strchr (from, '{'); at; at = strchr (at + 1, '{'))
    {
      gsize length = strcspn (at + 1, "{}");
      bool is_variable = at > word && at[-1] == '$';

      if (length == 0 || at[1 + length] != '}' || is_variable)
        continue;
      if (g_str_has_prefix (at, NUMBER_PLACEHOLDER))
        continue;
      *ret_length = length;
      return at;
    }
  return NULL;
}

/* Returns whether @written is @name, but for its case and perhaps one typing error. */
bool
inf_parameter_name_is_similar (const char *written, const char *name)
{
  bool may_differ = MIN (strlen (written), strlen (name)) >= MIN_MISSPELLED_BYTES;
  const char *a = written;
  const char *b = name;

  while (*a && g_ascii_tolower (*a) == g_ascii_tolower (*b))
    {
      a++;
      b++;
    }
  if (!*a && !*b)
    return true;
  if (!may_differ)
    return false;

  bool has_extra = *a && g_ascii_strcasecmp (a + 1, b) == 0;
  bool lacks_one = *b && g_ascii_strcasecmp (a, b + 1) == 0;
  bool has_other = *a && *b && g_ascii_strcasecmp (a + 1, b + 1) == 0;
  bool is_swapped
      = *a && *b && a[0] == b[1] && a[1] == b[0] && g_ascii_strcasecmp (a + 2, b + 2) == 0;
  return has_extra || lacks_one || has_other || is_swapped;
}

/* Returns: (transfer full): the arguments of all programs */
char **
inf_array_parameters_list_args (const InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) args = g_strv_builder_new ();

  for (guint i = 0; i <= spec->commands->len; i++)
    g_strv_builder_addv (args, (const char **)inf_job_spec_get_args (spec, i));
  return g_strv_builder_end (args);
}

static bool
is_named (char **args, const char *name)
{
  for (char **arg = args; *arg; arg++)
    for (const char *at = strchr (*arg, '{'); at; at = strchr (at + 1, '{'))
      if (inf_parameter_text_is_placeholder (at, at > *arg ? at[-1] : ' ', name))
        return true;
  return false;
}

/* Replaces what a client has sent in the derived fields. If the command names none of a sweep's
 * parameters, they become its last arguments. */
void
inf_array_parameters_complete (InfJobSpec *spec)
{
  g_auto (GStrv) args = inf_array_parameters_list_args (spec);
  g_autoptr (GStrvBuilder) completed = g_strv_builder_new ();

  inf_set_strv (&spec->parameter_names, inf_sweep_list_names (spec->sweep));
  inf_set_strv (&spec->rows, g_new0 (char *, 1));
  spec->n_rows = 0;

  g_strv_builder_addv (completed, (const char **)spec->args);
  for (char **name = spec->parameter_names; *name; name++)
    {
      g_autofree char *placeholder = g_strconcat ("{", *name, "}", NULL);

      if (is_named (args, *name))
        return;
      g_strv_builder_add (completed, placeholder);
    }
  inf_set_strv (&spec->args, g_strv_builder_end (completed));
}

/* An argument with spaces may be code, in which {} is common. */
static gboolean
check_unnamed (const char *arg, GError **error)
{
  if (strchr (arg, ' '))
    return TRUE;
  for (const char *at = inf_array_find_placeholder (arg); at;
       at = inf_array_find_placeholder (at + 1))
    if (!g_str_has_prefix (at, NUMBER_PLACEHOLDER))
      return inf_error_set (error, INF_ERROR_INVALID,
                            "'%s' does not say which value it means; write {NAME} for a "
                            "parameter or a column, or {#} for the task's number",
                            arg);
  return TRUE;
}

/* Checks a job with parameters, as far as that needs no file. Fails like inf_sweep_check(). */
gboolean
inf_array_parameters_check (const InfJobSpec *spec, GError **error)
{
  g_auto (GStrv) args = inf_array_parameters_list_args (spec);
  g_auto (GStrv) names = inf_sweep_list_names (spec->sweep);
  const char *unused = NULL;
  bool has_used = false;

  if (spec->sweep[0] && !inf_sweep_check (spec->sweep, error))
    return FALSE;
  for (char **arg = args; *arg; arg++)
    if (!check_unnamed (*arg, error))
      return FALSE;
  for (char **name = names; *name; name++)
    if (is_named (args, *name))
      has_used = true;
    else
      unused = *name;
  if (has_used && unused)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the command does not use the parameter '%s'; add {%s} to it", unused,
                          unused);
  return TRUE;
}

static bool
is_declared (const InfParameters *parameters, const char *braces)
{
  for (gsize i = 0; i < parameters->n_items; i++)
    if (inf_parameter_text_is_placeholder (braces, ' ', parameters->items[i].name))
      return true;
  return false;
}

/* Returns: (transfer full) (nullable): a {NAME} that the user may have meant as a placeholder, but
 *   that is not in @task_value. An argument with spaces may be code, and does not count */
char *
inf_array_parameters_find_undeclared (const InfJobSpec *spec, const char *task_value)
{
  g_auto (GStrv) args = inf_array_parameters_list_args (spec);
  g_autofree char *decoded = g_strdup (task_value);
  InfParameters parameters;
  gsize length;

  inf_parameter_text_split (decoded, &parameters);
  for (char **arg = args; *arg; arg++)
    {
      if (strchr (*arg, ' '))
        continue;
      for (const char *at = inf_parameter_find_braces (*arg, *arg, &length); at;
           at = inf_parameter_find_braces (*arg, at + 1, &length))
        if (g_ascii_isalpha (at[1]) && !is_declared (&parameters, at))
          return g_strndup (at, length + strlen ("{}"));
    }
  return NULL;
}

/* Makes a spec with `each_row` remember the @task_values (nullable) of its snapshot, because the
 * file may change. */
void
inf_array_parameters_set_rows (InfJobSpec *spec, GBytes *task_values)
{
  g_autoptr (GStrvBuilder) rows = g_strv_builder_new ();
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();
  InfParameters parameters;
  gsize size_bytes;

  if (!spec->each_row || !task_values)
    return;
  const char *values = g_bytes_get_data (task_values, &size_bytes);
  for (const char *at = values; at < values + size_bytes; at += strlen (at) + 1)
    g_strv_builder_add (rows, at);
  inf_set_strv (&spec->rows, g_strv_builder_end (rows));
  spec->n_rows = g_strv_length (spec->rows);

  g_autofree char *first = g_strdup (values);
  inf_parameter_text_split (first, &parameters);
  for (gsize i = 0; i < parameters.n_items; i++)
    g_strv_builder_add (names, parameters.items[i].name);
  inf_set_strv (&spec->parameter_names, g_strv_builder_end (names));
}

/* Returns: (transfer full): @arg with the parameters in @task_value, and @number for {#} */
char *
inf_array_parameters_expand (const char *arg, const char *task_value, guint number)
{
  g_autofree char *decoded = g_strdup (task_value);
  GString *text = g_string_new (NULL);
  InfParameters parameters;

  inf_parameter_text_split (decoded, &parameters);
  for (const char *at = arg; *at; at++)
    {
      char previous = at > arg ? at[-1] : ' ';
      const InfParameter *found = NULL;

      for (gsize i = 0; i < parameters.n_items; i++)
        if (inf_parameter_text_is_placeholder (at, previous, parameters.items[i].name))
          found = &parameters.items[i];
      if (found)
        g_string_append (text, found->value);
      else if (inf_parameter_text_is_placeholder (at, previous, "#"))
        g_string_append_printf (text, "%u", number);
      else
        {
          g_string_append_c (text, *at);
          continue;
        }
      at += strlen (found ? found->name : "#") + 1;
    }
  return g_string_free (text, FALSE);
}

/* Returns: (transfer none): the parameters of --sweep, or the columns of --each-row that the
 *   command names. Those are known only once infinityd has read the file */
const char *const *
inf_job_spec_get_parameter_names (const InfJobSpec *spec)
{
  return (const char *const *)spec->parameter_names;
}

/**
 * inf_job_spec_dup_parameter_values:
 * @spec: for --each-row, as infinityd stores it. Clients don't get the rows
 * @task_index: the task's number minus 1. That is not its position if --array selects tasks
 *
 * Returns: (transfer full): a value for each name, as the user wrote it; "" if there is no such
 * task
 */
char **
inf_job_spec_dup_parameter_values (const InfJobSpec *spec, guint task_index)
{
  guint n_names = g_strv_length (spec->parameter_names);
  char **values = g_new0 (char *, n_names + 1);
  g_autofree char *text = NULL;
  InfParameters parameters = { .n_items = 0 };

  if (spec->sweep[0])
    text = inf_sweep_dup_value (spec->sweep, task_index);
  else if (task_index < spec->n_rows)
    text = g_strdup (spec->rows[task_index]);
  if (text)
    inf_parameter_text_split (text, &parameters);
  for (guint i = 0; i < n_names; i++)
    values[i] = g_strdup (i < parameters.n_items ? parameters.items[i].value : "");
  return values;
}
