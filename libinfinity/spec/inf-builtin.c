#include "libinfinity/spec/inf-builtin.h"

#include <string.h>

#define MAX_CHOICES 64

const char *const inf_builtin_parameter_type_names[]
    = { "file", "integer", "size", "text", "choice", "boolean", NULL };

static const InfField choice_fields[] = {
  { "value", INF_STRING (InfBuiltinChoice, value) },
  { "title", INF_STRING (InfBuiltinChoice, title), .key = "Name" },
};

const InfRecordType inf_builtin_choice_type
    = { "task choice", INF_FIELDS (InfBuiltinChoice, choice_fields) };

static const InfField parameter_fields[] = {
  { "name", INF_STRING (InfBuiltinParameter, name), .help = "unique within the task" },
  { "title", INF_STRING (InfBuiltinParameter, title), .key = "Name", .help = "the label" },
  { "description", INF_STRING (InfBuiltinParameter, description), .key = "Comment",
    .help = "help text, or \"\"" },
  { "type", INF_ENUM (InfBuiltinParameter, type, inf_builtin_parameter_type_names),
    .initial = INF_BUILTIN_TEXT, .key = "Type" },
  { "required", INF_BOOLEAN (InfBuiltinParameter, is_required), .key = "Required",
    .help = "whether it must be given" },
  { "default", INF_STRING (InfBuiltinParameter, initial), .key = "Default",
    .help = "the default as a user would type it, or \"\"" },
  { "minimum", INF_INT64 (InfBuiltinParameter, minimum), .min = G_MININT64, .initial = G_MININT64,
    .key = "Minimum", .help = "the lowest integer or size" },
  { "maximum", INF_INT64 (InfBuiltinParameter, maximum), .min = G_MININT64, .initial = G_MAXINT64,
    .key = "Maximum", .help = "the highest integer or size" },
  { "choices", INF_LIST (InfBuiltinParameter, choices, inf_builtin_choice_type), .max = MAX_CHOICES,
    .help = "the values and labels of a choice" },
  { "option", INF_STRING (InfBuiltinParameter, option), .key = "Option",
    .help
    = "the argument that precedes the value, or \"\". A true boolean passes only the option" },
  { "short-option", INF_STRING (InfBuiltinParameter, short_option), .key = "ShortOption",
    .help = "such as `-H`, or \"\"" },
  { "file-prefix", INF_STRING (InfBuiltinParameter, file_prefix), .key = "FilePrefix",
    .help = "marks a value as a file name, or \"\"" },
  { "side-effects", INF_BOOLEAN (InfBuiltinParameter, has_side_effects), .key = "SideEffects",
    .help = "whether it turns default retries off" },
  { "excludes", INF_STRING (InfBuiltinParameter, excludes), .key = "Excludes",
    .help = "a parameter that cannot be combined with this one, or \"\"" },
  { "pattern", INF_STRING (InfBuiltinParameter, pattern), .key = "Pattern",
    .help = "a regular expression for the start of the main input, or \"\"" },
  { "output-bytes", INF_UINT32 (InfBuiltinParameter, output_bytes), .key = "OutputBytes",
    .help = "the output that it causes per byte of the main input, or per generated item" },
};

static void
clear_parameter (gpointer record)
{
  g_free (((InfBuiltinParameter *)record)->id);
}

const InfRecordType inf_builtin_parameter_type
    = { "task parameter", INF_FIELDS (InfBuiltinParameter, parameter_fields),
        .form = INF_RECORD_DICTIONARY, .clear = clear_parameter };

static const InfField builtin_fields[] = {
  { "name", INF_STRING (InfBuiltin, name), .help = "the program name" },
  { "title", INF_STRING (InfBuiltin, title), .key = "Name",
    .help = "the display name, translated if possible" },
  { "description", INF_STRING (InfBuiltin, description), .key = "Comment",
    .help = "one or two sentences" },
  { "icon", INF_STRING (InfBuiltin, icon), .key = "Icon",
    .help = "the name of a symbolic icon, or \"\"" },
  { "internet", INF_BOOLEAN (InfBuiltin, uses_internet), .key = "Internet",
    .help = "whether its jobs request internet access by default" },
  { "parameters", INF_LIST (InfBuiltin, parameters, inf_builtin_parameter_type),
    .max = INF_BUILTIN_MAX_PARAMETERS, .help = "the fields of its form, in order" },
};

static gboolean
excludes_input (const InfBuiltin *builtin, const InfBuiltinParameter *parameter)
{
  return builtin->input && *parameter->excludes
         && g_str_equal (parameter->excludes, builtin->input->name);
}

/* A form can switch to such a parameter without the user typing anything. */
static gboolean
can_generate_input (const InfBuiltin *builtin, const InfBuiltinParameter *parameter)
{
  return *parameter->initial && excludes_input (builtin, parameter);
}

static gboolean
derive_members (gpointer record, GError **error)
{
  InfBuiltin *builtin = record;

  builtin->id = g_strconcat ("builtin:", builtin->name, NULL);
  for (guint i = 0; i < builtin->parameters->len; i++)
    {
      InfBuiltinParameter *parameter = builtin->parameters->pdata[i];

      parameter->id = g_strconcat ("parameter:", parameter->name, NULL);
      if (!builtin->input && parameter->type == INF_BUILTIN_FILE)
        builtin->input = parameter;
      else if (!builtin->generator && can_generate_input (builtin, parameter))
        builtin->generator = parameter;
    }
  return TRUE;
}

static void
clear_builtin (gpointer record)
{
  InfBuiltin *builtin = record;

  g_free (builtin->checkpoint_files);
  g_free (builtin->id);
}

const InfRecordType inf_builtin_type
    = { "task", INF_FIELDS (InfBuiltin, builtin_fields), .form = INF_RECORD_DICTIONARY,
        .check = derive_members, .clear = clear_builtin };

/* Returns: (transfer none) (nullable): the #InfBuiltin in @builtins that is called @name */
InfBuiltin *
inf_builtin_find (const GPtrArray *builtins, const char *name)
{
  for (guint i = 0; i < builtins->len; i++)
    if (g_str_equal (((InfBuiltin *)builtins->pdata[i])->name, name))
      return builtins->pdata[i];
  return NULL;
}

/* Returns: (transfer none) (nullable) */
const InfBuiltinParameter *
inf_builtin_find_parameter (const InfBuiltin *builtin, const char *name)
{
  for (guint i = 0; i < builtin->parameters->len; i++)
    if (g_str_equal (((InfBuiltinParameter *)builtin->parameters->pdata[i])->name, name))
      return builtin->parameters->pdata[i];
  return NULL;
}

/* Returns: whether @option is the long or the short option of @parameter */
gboolean
inf_builtin_parameter_has_option (const InfBuiltinParameter *parameter, const char *option)
{
  return *option
         && (g_str_equal (parameter->option, option)
             || g_str_equal (parameter->short_option, option));
}

/* Returns: (transfer none) (nullable): the file that the argument @value of @parameter names */
const char *
inf_builtin_parameter_get_file (const InfBuiltinParameter *parameter, const char *value)
{
  gboolean may_name_file = parameter->type == INF_BUILTIN_FILE || *parameter->file_prefix;

  if (!value || !may_name_file || !g_str_has_prefix (value, parameter->file_prefix))
    return NULL;
  return value + strlen (parameter->file_prefix);
}

static gboolean
has_letter (const InfBuiltinParameter *parameter, char letter)
{
  if (*parameter->short_option)
    return parameter->short_option[1] == letter;
  return g_str_has_prefix (parameter->option, "--") && parameter->option[2] == letter;
}

static gboolean
is_option (const char *word)
{
  return word[0] == '-' && word[1] != '\0';
}

static gboolean
is_long_option (const char *word)
{
  return g_str_has_prefix (word, "--");
}

static gboolean
is_option_of (const InfBuiltinParameter *parameter, const char *word)
{
  if (!is_long_option (word))
    return has_letter (parameter, word[1]);
  if (g_str_equal (word, "--"))
    return FALSE;
  return strncmp (parameter->option, word, strcspn (word, "=")) == 0;
}

/* Returns the parameter that getopt would match @word to: by its long option, an abbreviation, or
 * its short option, which defaults to the first letter. */
static const InfBuiltinParameter *
match_option (const InfBuiltin *builtin, const char *word)
{
  for (guint i = 0; i < builtin->parameters->len; i++)
    {
      const InfBuiltinParameter *parameter = builtin->parameters->pdata[i];

      if (is_option_of (parameter, word))
        return parameter;
    }
  return NULL;
}

/* Returns: (nullable): the value in "--name=VALUE" or "-nVALUE" */
static const char *
get_attached_value (const char *word)
{
  const char *equals = strchr (word, '=');

  if (word[1] == '-')
    return equals ? equals + 1 : NULL;
  return word[2] ? word + 2 : NULL;
}

/* Finds the parameter that the option @word sets. Short options can be combined, as in "-Od DATA".
 * The result is then that of the first letter that takes a value, or else of the last.
 *
 * @ret_value: (out) (nullable): the value that is attached to the option */
static const InfBuiltinParameter *
match_word (const InfBuiltin *builtin, const char *word, const char **ret_value)
{
  if (is_long_option (word))
    {
      *ret_value = get_attached_value (word);
      return match_option (builtin, word);
    }
  for (const char *letter = word + 1;; letter++)
    {
      const char option[] = { '-', *letter, '\0' };
      const InfBuiltinParameter *parameter = match_option (builtin, option);
      gboolean is_last = letter[1] == '\0';

      *ret_value = is_last ? NULL : letter + 1;
      if (!parameter || parameter->type != INF_BUILTIN_BOOLEAN || is_last)
        return parameter;
    }
}

/* Returns the next parameter that an option in @args sets, and advances @args past it.
 *
 * @ret_value: (out) (nullable): its value */
static const InfBuiltinParameter *
next_option (const InfBuiltin *builtin, char ***args, const char **ret_value)
{
  while (**args)
    {
      const char *word = **args;

      (*args)++;
      if (!is_option (word))
        continue;

      const InfBuiltinParameter *parameter = match_word (builtin, word, ret_value);
      if (!parameter)
        continue;
      if (parameter->type == INF_BUILTIN_BOOLEAN)
        *ret_value = NULL;
      else if (!*ret_value && **args)
        {
          *ret_value = **args;
          (*args)++;
        }
      return parameter;
    }
  return NULL;
}

/* Returns: whether @args make the task do something that must not be repeated by a retry */
gboolean
inf_builtin_has_side_effects (const InfBuiltin *builtin, char **args)
{
  const InfBuiltinParameter *parameter;
  const char *value;

  while ((parameter = next_option (builtin, &args, &value)))
    if (parameter->has_side_effects)
      return TRUE;
  return FALSE;
}

/* Returns: whether an option in @args other than the main input reads the file @name */
gboolean
inf_builtin_names_file (const InfBuiltin *builtin, char **args, const char *name)
{
  const InfBuiltinParameter *parameter;
  const char *value;

  while ((parameter = next_option (builtin, &args, &value)))
    if (parameter != builtin->input
        && g_strcmp0 (inf_builtin_parameter_get_file (parameter, value), name) == 0)
      return TRUE;
  return FALSE;
}

/* Returns: roughly how many bytes @builtin writes, given @args and the size of its main input */
guint64
inf_builtin_estimate_output (const InfBuiltin *builtin, char **args, guint64 input_bytes)
{
  guint64 n_items = input_bytes;
  guint64 item_bytes = input_bytes > 0 ? builtin->input->output_bytes : 0;
  guint64 total;
  const InfBuiltinParameter *parameter;
  const char *value;

  while ((parameter = next_option (builtin, &args, &value)))
    {
      if (parameter == builtin->generator && value)
        g_ascii_string_to_unsigned (value, 10, 0, G_MAXUINT64, &n_items, NULL);
      if (parameter != builtin->input)
        item_bytes += parameter->output_bytes;
    }
  return g_uint64_checked_mul (&total, n_items, item_bytes) ? total : G_MAXUINT64;
}

static InfBuiltinSource
get_source_of_file (const char *name, const char **ret_file)
{
  if (ret_file)
    *ret_file = name;
  return g_strcmp0 (name, "-") == 0 ? INF_BUILTIN_SOURCE_STDIN : INF_BUILTIN_SOURCE_FILE;
}

/**
 * inf_builtin_find_source:
 * @args: (array zero-terminated=1): its arguments
 * @ret_file: (out) (optional) (nullable): the name for %INF_BUILTIN_SOURCE_FILE
 */
InfBuiltinSource
inf_builtin_find_source (const InfBuiltin *builtin, char **args, const char **ret_file)
{
  const InfBuiltinParameter *input = builtin->input;
  InfBuiltinSource source = input ? INF_BUILTIN_SOURCE_MISSING : INF_BUILTIN_SOURCE_OTHER;
  const char *operand = NULL;

  if (inf_builtin_names_file (builtin, args, "-"))
    return INF_BUILTIN_SOURCE_STDIN;
  for (; input && *args; args++)
    {
      /* Keep scanning after a non-option argument, because a later option can still select
       * standard input, as in "URL --input -". */
      if (!is_option (*args))
        {
          if (!operand || g_str_equal (*args, "-"))
            operand = *args;
          continue;
        }

      const InfBuiltinParameter *parameter = match_option (builtin, *args);
      const char *value = get_attached_value (*args);
      gboolean has_next = !value && args[1];

      if (!parameter)
        {
          source = INF_BUILTIN_SOURCE_UNKNOWN;
          /* The next word may be its value. */
          if (has_next && *args[1] != '-')
            args++;
          continue;
        }
      if (has_next && parameter->type != INF_BUILTIN_BOOLEAN)
        {
          args++;
          value = *args;
        }
      if (parameter == input)
        return get_source_of_file (value, ret_file);
      if (!operand && excludes_input (builtin, parameter))
        return INF_BUILTIN_SOURCE_OTHER;
    }
  return operand ? get_source_of_file (operand, ret_file) : source;
}

/**
 * inf_builtin_add_input:
 * @args: (array zero-terminated=1): the task's arguments, which name no input yet
 *   (%INF_BUILTIN_SOURCE_MISSING)
 * @name: an input's name, or "-" for standard input
 *
 * Returns: (transfer full): a copy of @args with @name added as the main input
 */
char **
inf_builtin_add_input (const InfBuiltin *builtin, char **args, const char *name)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  if (*builtin->input->option)
    g_strv_builder_add (builder, builtin->input->option);
  g_strv_builder_add (builder, name);
  g_strv_builder_addv (builder, (const char **)args);
  return g_strv_builder_end (builder);
}
