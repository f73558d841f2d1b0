/* Word expansion, after POSIX.1-2017, XCU 2.6, with the arrays of bash. Patterns for file names
 * and braces stay as they are. */

#include "grid/detect/script/inf-shell-expansion.h"

#include "grid/detect/script/inf-pattern.h"
#include "grid/detect/script/inf-shell.h"
#include "libinfinity/spec/inf-shell-lexer.h"

#include <fnmatch.h>
#include <string.h>

#define MAX_COMBINATIONS (INF_SHELL_MAX_VALUES + 2)
#define MAX_FIELDS 4096
/* The work that a field causes for the filters. */
#define FIELD_BYTES 256
#define MAX_DEPTH 16
#define MAX_MATCHED_BYTES 512
#define NAME_CHARACTERS G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "_"
#define ASSIGNMENT "^([A-Za-z_]\\w*)(\\[[^]]*\\])?(\\+?)="
/* The groups are the name, the index, the operator and its word. */
#define BRACED "(?s)^(\\w+|[@*])(?:\\[([^]]*)\\])?(:?[-=+?]|%%?|##?|$)(.*)"
/* The job sets these, so their defaults don't apply. */
#define JOB_VARIABLE "^(SLURM_(?!TMPDIR)|OMPI_COMM_|PMIX?_|INFINITY_VALUE$|HOSTNAME$|RANDOM$)"

typedef enum
{
  QUOTING_NONE,
  QUOTING_ASSIGNMENT, /* quotes count, but no value is split */
  QUOTING_DOUBLE,
  QUOTING_DOCUMENT, /* as in double quotes, which are ordinary characters here */
} Quoting;

typedef struct
{
  guint index;
  guint n_values;
} Choice;

static const char *expand_text (InfShellExpander *self, const char *at, Quoting quoting,
                                GString *result);

void
inf_shell_expander_clear (InfShellExpander *self)
{
  g_clear_pointer (&self->choices, g_array_unref);
  g_clear_pointer (&self->chosen, g_hash_table_unref);
}

/* @has_combinations: without them, a variable with several values is unknown */
void
inf_shell_expander_begin (InfShellExpander *self, bool has_combinations)
{
  inf_shell_expander_clear (self);
  self->choices = g_array_new (FALSE, FALSE, sizeof (Choice));
  self->chosen = g_hash_table_new_full (NULL, NULL, inf_shell_values_unref, NULL);
  self->n_combinations = has_combinations ? 1 : MAX_COMBINATIONS;
  self->has_read_variable = false;
  self->has_choice = false;
  self->has_alternative = false;
}

/* The choices form a tree, which is walked depth first. Returns: whether there is another leaf */
bool
inf_shell_expander_next (InfShellExpander *self)
{
  g_hash_table_remove_all (self->chosen);
  self->n_combinations++;
  while (self->choices->len > 0 && self->n_combinations <= MAX_COMBINATIONS)
    {
      Choice *last = &g_array_index (self->choices, Choice, self->choices->len - 1);

      last->index++;
      if (last->index < last->n_values)
        return true;
      g_array_set_size (self->choices, self->choices->len - 1);
    }
  return false;
}

/* Returns: (nullable): the one of @values that this combination has. The last combination has none,
 *   and so stands for all that were not tried */
static const char *
choose (InfShellExpander *self, InfShellValues *values)
{
  gpointer known;

  if (values->texts->len == 1)
    return values->texts->pdata[0];
  self->has_choice = true;
  self->has_alternative |= !values->are_all_used;
  if (self->n_combinations == MAX_COMBINATIONS)
    return NULL;
  if (g_hash_table_lookup_extended (self->chosen, values, NULL, &known))
    return known;

  guint position = g_hash_table_size (self->chosen);
  const Choice first = { 0, values->texts->len };
  if (position == self->choices->len)
    g_array_append_val (self->choices, first);
  guint index = g_array_index (self->choices, Choice, position).index;
  char *text = values->texts->pdata[MIN (index, values->texts->len - 1)];
  g_hash_table_insert (self->chosen, inf_shell_values_ref (values), text);
  return text;
}

/* Returns: (nullable): the value of @name in this combination, or %NULL if it is not set */
const char *
inf_shell_expander_get (InfShellExpander *self, const char *name)
{
  InfShellValues *values = inf_shell_variables_get (self->variables, name)
                               ?: inf_shell_variables_get (self->fallbacks, name);

  if (!values)
    return NULL;
  const char *text = choose (self, values) ?: INF_SHELL_UNKNOWN_OUTPUT;
  self->n_bytes += strlen (text);
  return text;
}

/* Returns: (transfer full) (nullable): the element at @index of a list */
static char *
dup_element (const char *list, guint64 index)
{
  for (; index > 0 && list; index--)
    list = strchr (list, INF_SHELL_SEPARATOR[0]) ? strchr (list, INF_SHELL_SEPARATOR[0]) + 1 : NULL;
  return list ? g_strndup (list, strcspn (list, INF_SHELL_SEPARATOR)) : NULL;
}

static char *
dup_argument (InfShellExpander *self, const char *name)
{
  const char *args = inf_shell_expander_get (self, INF_SHELL_ARGS);

  if (strstr (args, "${" INF_SHELL_ARGS "}") || g_str_equal (args, INF_SHELL_UNKNOWN_OUTPUT))
    return g_strconcat ("$", name, NULL);
  return dup_element (args, g_ascii_strtoull (name, NULL, 10) - 1) ?: g_strdup ("");
}

/* @index: the source of an array's subscript, or ""
 * Returns: (transfer full) (nullable): the parameter's value, or %NULL if it is not set */
static char *
dup_parameter (InfShellExpander *self, const char *name, const char *index)
{
  g_autoptr (GString) number = g_string_new (NULL);

  self->has_read_variable = true;
  if (*name == '@' || *name == '*')
    return g_strdup (inf_shell_expander_get (self, INF_SHELL_ARGS));
  if (*name >= '1' && *name <= '9')
    return dup_argument (self, name);

  const char *value
      = inf_shell_expander_get (self, g_str_equal (name, "PWD") ? INF_SHELL_DIR : name);
  if (!value)
    return inf_pattern_matches (JOB_VARIABLE, name) ? g_strdup_printf ("${%s}", name) : NULL;
  if (*index == '@' || *index == '*')
    return g_strdup (value);
  expand_text (self, index, QUOTING_DOUBLE, number);
  if (number->str[strspn (number->str, G_CSET_DIGITS)])
    return g_strdup_printf ("${%s}", name);
  return dup_element (value, g_ascii_strtoull (number->str, NULL, 10)) ?: g_strdup ("");
}

/* @sign: "%", "%%", "#" or "##" */
static char *
remove_match (const char *value, const char *sign, const char *pattern)
{
  gsize length = strlen (value);
  bool is_suffix = *sign == '%';

  for (gsize i = 0; i <= length; i++)
    {
      gsize n_removed = sign[1] ? length - i : i;
      g_autofree char *part = g_strndup (is_suffix ? value + length - n_removed : value, n_removed);

      if (fnmatch (pattern, part, 0) == 0)
        return g_strndup (is_suffix ? value : value + n_removed, length - n_removed);
    }
  return g_strdup (value);
}

static void
append_value (GString *result, const char *value, Quoting quoting)
{
  gsize start = result->len;

  g_string_append (result, value);
  if (quoting == QUOTING_NONE)
    g_strdelimit (result->str + start, " \t\n", INF_SHELL_SEPARATOR[0]);
}

/* @value: (nullable): that of @name
 * Returns: (transfer full) (nullable): the result of an operator that removes a pattern */
static char *
apply_pattern (InfShellExpander *self, const char *value, const char *sign, const char *word)
{
  g_autoptr (GString) pattern = g_string_new (NULL);

  expand_text (self, word, QUOTING_ASSIGNMENT, pattern);
  /* Matching takes longer with each star. */
  bool is_simple = inf_pattern_matches ("^[^*$]*(\\*[^*$]*){0,2}$", pattern->str);
  if (!value || !is_simple || strlen (value) + pattern->len > MAX_MATCHED_BYTES)
    return NULL;
  self->n_bytes += strlen (value) * strlen (value);
  return remove_match (value, sign, pattern->str);
}

/* @inner: the text between the braces of "${…}" */
static void
expand_braced (InfShellExpander *self, const char *inner, Quoting quoting, GString *result)
{
  g_autoptr (GMatchInfo) match = NULL;
  g_autoptr (GString) unused = g_string_new (NULL);

  if (!g_regex_match (inf_pattern_get (BRACED), inner, 0, &match))
    {
      /* It may still substitute a command. */
      expand_text (self, inner, QUOTING_DOCUMENT, unused);
      g_string_append (result, INF_SHELL_UNKNOWN_OUTPUT);
      return;
    }
  g_autofree char *name = g_match_info_fetch (match, 1);
  g_autofree char *index = g_match_info_fetch (match, 2);
  g_autofree char *sign = g_match_info_fetch (match, 3);
  g_autofree char *word = g_match_info_fetch (match, 4);
  g_autofree char *value = dup_parameter (self, name, index);
  bool is_set = value && (*value || (*sign != ':' && !g_ascii_isdigit (*name)));
  char action = sign[*sign == ':' ? 1 : 0];
  bool uses_word = action == '+' ? is_set : !is_set && (action == '-' || action == '=');
  gsize start = result->len;

  if (action == '%' || action == '#')
    inf_set_string (&value, apply_pattern (self, value, sign, word));
  else
    expand_text (self, word, quoting == QUOTING_NONE ? quoting : QUOTING_ASSIGNMENT,
                 uses_word ? result : unused);

  if (uses_word && action == '=')
    inf_shell_variables_set (self->variables, name, result->str + start);
  if (uses_word || action == '+')
    return;
  if (value)
    append_value (result, value, quoting);
  else
    g_string_append_printf (result, "${%s}", name);
}

/* @at: points to "$" or a backquote
 * Returns: the character after the expansion */
static const char *
expand_dollar (InfShellExpander *self, const char *at, Quoting quoting, GString *result)
{
  gsize length = inf_shell_measure_expansion (at);

  self->n_bytes += length;
  if (length == 0)
    {
      bool is_special = at[1] && strchr (G_CSET_DIGITS "@*", at[1]);
      g_autofree char *name = g_strndup (at + 1, is_special ? 1 : strspn (at + 1, NAME_CHARACTERS));
      g_autofree char *value = *name ? dup_parameter (self, name, "") : NULL;

      if (value)
        append_value (result, value, quoting);
      else
        g_string_append_printf (result, "$%s", name);
      return at + 1 + strlen (name);
    }

  gsize n_opening = *at == '`' ? 1 : 2;
  g_autofree char *inner = g_strndup (at + n_opening, MAX (length, n_opening + 1) - n_opening - 1);
  g_autofree char *output = NULL;
  if (g_str_has_prefix (at, "${"))
    {
      expand_braced (self, inner, quoting, result);
      return at + length;
    }
  if (g_str_has_prefix (at, "$(("))
    g_free (inf_shell_expand_document (self, inner));
  else
    output = self->substitute (inner, self->user_data);
  append_value (result, output ?: INF_SHELL_UNKNOWN_OUTPUT, quoting);
  return at + length;
}

/* Many programs expand a tilde after these characters, where the shell does not. */
static bool
is_home (const char *at, const char *start)
{
  bool may_start = at == start || at[-1] == ':' || at[-1] == '=';

  return *at == '~' && may_start && (at[1] == '/' || at[1] == '\0');
}

/* @at: points behind the opening quote */
static const char *
append_single_quoted (const char *at, bool has_escapes, GString *result)
{
  for (; *at && *at != '\''; at++)
    {
      if (has_escapes && *at == '\\' && at[1])
        {
          g_string_append_c (result, *at);
          at++;
        }
      g_string_append_c (result, *at);
    }
  return *at ? at + 1 : at;
}

/* Returns: the character after the text, which a quote ends if it is in double quotes */
static const char *
expand_text (InfShellExpander *self, const char *at, Quoting quoting, GString *result)
{
  const char *start = at;
  bool is_quoted = quoting == QUOTING_DOUBLE || quoting == QUOTING_DOCUMENT;

  self->depth++;
  while (*at && !(quoting == QUOTING_DOUBLE && *at == '"'))
    if (self->depth > MAX_DEPTH || self->n_bytes > self->max_bytes)
      {
        g_string_append (result, INF_SHELL_UNKNOWN_OUTPUT);
        at += strlen (at);
      }
    else if (*at == '\\' && at[1] && (!is_quoted || strchr ("$`\"\\\n", at[1])))
      {
        g_string_append_len (result, at + 1, at[1] == '\n' ? 0 : 1);
        at += 2;
      }
    else if (!is_quoted && (*at == '\'' || g_str_has_prefix (at, "$'")))
      at = append_single_quoted (strchr (at, '\'') + 1, *at == '$', result);
    else if (!is_quoted && *at == '"')
      at = expand_text (self, at + 1, QUOTING_DOUBLE, result);
    else if (*at == '$' || *at == '`')
      at = expand_dollar (self, at, quoting, result);
    else if (!is_quoted && is_home (at, start))
      {
        g_string_append (result, inf_shell_expander_get (self, "HOME"));
        at++;
      }
    else
      {
        g_string_append_c (result, *at);
        at++;
      }
  self->depth--;
  return *at ? at + 1 : at;
}

/* Returns: (transfer full): the here-document @text, expanded */
char *
inf_shell_expand_document (InfShellExpander *self, const char *text)
{
  GString *result = g_string_new (NULL);

  expand_text (self, text, QUOTING_DOCUMENT, result);
  self->n_bytes += result->len;
  return g_string_free (result, FALSE);
}

static void
append_elements (InfShellExpander *self, const char *sources, GString *value)
{
  g_auto (GStrv) elements = g_strsplit (sources, INF_SHELL_SEPARATOR, -1);
  g_autoptr (GPtrArray) fields = g_ptr_array_new_with_free_func (g_free);

  for (char **element = elements; *element; element++)
    inf_shell_expand_word (self, *element, fields);
  for (guint i = 0; i < fields->len; i++)
    g_string_append_printf (value, "%s%s", value->len > 0 ? INF_SHELL_SEPARATOR : "",
                            (char *)fields->pdata[i]);
}

/* Returns: (transfer full): NAME=VALUE, with the whole new value of the variable */
static char *
expand_assignment (InfShellExpander *self, const char *source, const GMatchInfo *match)
{
  g_autofree char *name = g_match_info_fetch (match, 1);
  g_autofree char *index = g_match_info_fetch (match, 2);
  g_autofree char *plus = g_match_info_fetch (match, 3);
  g_autofree char *head = g_match_info_fetch (match, 0);
  const char *rest = source + strlen (head);
  g_autoptr (GString) value = g_string_new (*plus ? inf_shell_expander_get (self, name) : NULL);
  gsize start = value->len;

  if (*rest == INF_SHELL_SEPARATOR[0])
    append_elements (self, rest + 1, value);
  else
    {
      expand_text (self, rest, QUOTING_ASSIGNMENT, value);
      g_strdelimit (value->str + start, INF_SHELL_SEPARATOR, ' ');
    }
  self->n_bytes += value->len;
  if (*index)
    return g_strdup_printf ("%s=${%s}" INF_SHELL_SEPARATOR "%s", name, name, value->str);
  return g_strconcat (name, "=", value->str, NULL);
}

/* Appends the fields that a shell would make of the word @source. */
void
inf_shell_expand_word (InfShellExpander *self, const char *source, GPtrArray *fields)
{
  g_autoptr (GMatchInfo) match = NULL;
  g_autoptr (GString) result = g_string_new (NULL);
  guint n_before = fields->len;

  if (strchr (source, '=') && g_regex_match (inf_pattern_get (ASSIGNMENT), source, 0, &match))
    {
      g_ptr_array_add (fields, expand_assignment (self, source, match));
      return;
    }
  expand_text (self, source, QUOTING_NONE, result);
  self->n_bytes += result->len;
  g_auto (GStrv) parts = g_strsplit (result->str, INF_SHELL_SEPARATOR, MAX_FIELDS);
  for (char **part = parts; *part && fields->len < MAX_FIELDS; part++)
    if (**part)
      g_ptr_array_add (fields, g_strdup (*part));
  self->n_bytes += FIELD_BYTES * (fields->len - n_before);
  if (fields->len == n_before && strpbrk (source, "\"'") && !strchr (source, '@'))
    g_ptr_array_add (fields, g_strdup (""));
}

static char *
predict_basename (const char *path, const char *suffix)
{
  char *name = g_path_get_basename (path);

  if (suffix && g_str_has_suffix (name, suffix))
    name[strlen (name) - strlen (suffix)] = '\0';
  return name;
}

/**
 * inf_shell_predict_output:
 * @argv: a command, which is not empty
 *
 * Knows the commands with which scripts compute paths. Links are not resolved.
 *
 * Returns: (transfer full) (nullable): what the command prints, without the final newline
 */
char *
inf_shell_predict_output (char **argv, const char *dir, const char *user)
{
  g_autofree char *line = g_strjoinv (" ", argv);
  char **operands = argv + 1;

  while (*operands && **operands == '-')
    operands++;
  if (g_str_equal (*argv, "pwd"))
    return g_strdup (dir);
  if (inf_pattern_matches ("^(whoami|id -(un|nu|u -n))$", line))
    return g_strdup (user);
  if (!*operands)
    return NULL;
  /* The name stands for the program that PATH has. */
  if (inf_pattern_matches ("^(which|command -v|type -[pP]) \\S+$", line))
    return g_strdup (*operands);
  if (!inf_shell_word_is_known (strrchr (*operands, '/') ?: *operands))
    return NULL;
  /* An array's placeholder may stand for a path in any folder. */
  if (g_str_equal (*argv, "dirname"))
    return g_str_equal (*operands, "{}") ? NULL : g_path_get_dirname (*operands);
  if (g_str_equal (*argv, "basename") && operands == argv + 1)
    return predict_basename (operands[0], operands[1]);
  bool is_located = **operands == '/' || (*dir == '/' && inf_shell_word_is_known (*operands));
  if (is_located && inf_pattern_matches ("^(realpath( -[ems])?|readlink -[efm])( --)? [^-]", line))
    return g_canonicalize_filename (*operands, *dir == '/' ? dir : "/");
  return NULL;
}

bool
inf_shell_word_is_known (const char *word)
{
  return !strpbrk (word, "$`");
}
