#include "client-app/submit/inf-draft-field.h"

#include "client-app/submit/inf-size-text.h"
#include "common/record/inf-field-text.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

/* Converts between the text of a form field and a field of the job spec, according to the field's
 * type and unit. Only syntax is checked here. infinityd validates the job when it plans it. */

#define MINUTE_US (G_GUINT64_CONSTANT (60) * G_USEC_PER_SEC)
#define QUOTED "('[^']*'|\"(\\\\.|[^\"\\\\])*\"|\\\\.)"
/* Matches a "~" that stands for the home folder, skipping quoted text. */
#define TILDE QUOTED "(*SKIP)(*FAIL)|(?<![^\\s=])~(?=/)"

static gpointer
fail (char **ret_error, const char *message)
{
  *ret_error = g_strdup (message);
  return NULL;
}

/* Returns whether @text is the value of a switch that is on. */
gboolean
inf_job_field_is_on (const char *text)
{
  return *text && !g_str_equal (text, "false");
}

/* Returns %NULL if a quotation mark is not closed. */
static char **
split_arguments (const char *text)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GRegex) tilde = g_regex_new (TILDE, 0, 0, NULL);
  g_autofree char *home = g_shell_quote (g_get_home_dir ());
  g_autofree char *expanded = g_regex_replace_literal (tilde, text, -1, 0, home, 0, NULL);
  char **arguments;

  if (g_shell_parse_argv (expanded ?: text, NULL, &arguments, &error))
    return arguments;
  return error->code == G_SHELL_ERROR_EMPTY_STRING ? g_new0 (char *, 1) : NULL;
}

static void
append_argument (GString *text, const char *argument)
{
  gboolean is_plain
      = *argument
        && !argument[strspn (argument, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "-_=+./:,@%*{}")];
  g_autofree char *quoted = is_plain ? g_strdup (argument) : g_shell_quote (argument);

  g_string_append_printf (text, "%s%s", text->len ? " " : "", quoted);
}

/* Returns (transfer full) the first word of @text, unquoted. @ret_args points to the rest. */
char *
inf_job_field_split_command (const char *text, const char **ret_args)
{
  g_autoptr (GRegex) regex = g_regex_new ("(" QUOTED "|[^ \t])+", G_REGEX_RAW, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;
  int start = 0, end = 0;

  if (g_regex_match (regex, text, 0, &match))
    g_match_info_fetch_pos (match, 0, &start, &end);
  g_autofree char *word = g_strndup (text + start, end - start);
  *ret_args = text + end + strspn (text + end, " \t");
  return g_shell_unquote (word, NULL) ?: g_strdup (word);
}

/* The inverse of inf_job_field_split_command(). Returns "" without a @program. */
char *
inf_job_field_join_command (const char *program, const char *args)
{
  GString *text = g_string_new (NULL);

  if (*program)
    append_argument (text, program);
  if (*program && *args)
    g_string_append_printf (text, " %s", args);
  return g_string_free (text, FALSE);
}

/* Returns whether @text has an operator or a variable that only a shell would interpret. */
gboolean
inf_job_field_needs_shell (const char *text)
{
  return g_regex_match_simple (QUOTED "(*SKIP)(*FAIL)|[|&;<>$`]", text, G_REGEX_RAW, 0);
}

static GVariant *
parse_price (const char *text)
{
  g_autofree char *number = g_strstrip (g_strdelimit (g_strdup (text), ",", '.'));
  char *end;
  double credits = g_ascii_strtod (number, &end);

  if (number[strspn (number, G_CSET_DIGITS ".")] || *end || credits <= 0 || credits > 1e9)
    return NULL;
  return g_variant_new_uint64 (MAX ((guint64)(credits * 1e6 + 0.5), 1));
}

/**
 * inf_job_field_parse:
 * @text: not empty
 * @ret_error: (out): on failure, a translated sentence
 *
 * Returns: (nullable): the value for the job specification; pass it to g_variant_take_ref()
 */
GVariant *
inf_job_field_parse (const InfField *field, const char *text, char **ret_error)
{
  g_auto (GStrv) arguments = NULL;
  guint64 size_bytes;

  if (!g_utf8_validate (text, -1, NULL))
    return fail (ret_error, _ ("This file name is not allowed in a job. Rename the file."));
  if (field->type == &inf_field_strv)
    {
      arguments = split_arguments (text);
      if (!arguments)
        return fail (ret_error, _ ("A closing quotation mark is missing."));
      return g_variant_new ("^as", arguments);
    }
  /* No row edits such a field, so the text is from inf_job_field_format(). */
  if (field->record)
    return g_variant_parse (NULL, text, NULL, NULL, NULL);
  if (field->type == &inf_field_boolean)
    return g_variant_new_boolean (inf_job_field_is_on (text));
  /* This switch can also hold a list of domains. */
  if (field->offset == offsetof (InfJobSpec, internet))
    return g_variant_new_string (g_str_equal (text, "true")   ? "*"
                                 : inf_job_field_is_on (text) ? text
                                                              : "");
  if (*field->type->signature == 's')
    return g_variant_new_string (text);
  if (field->unit == INF_UNIT_MICROCREDITS)
    return parse_price (text)
               ?: fail (ret_error,
                        _ ("Enter a price greater than zero, or leave empty for the default."));
  if (field->offset == offsetof (InfJobSpec, time_limit_us))
    return g_variant_new_uint64 (g_ascii_strtoull (text, NULL, 10) * MINUTE_US);
  if (field->unit == INF_UNIT_BYTES)
    return inf_size_text_parse (text, &size_bytes)
               ? g_variant_new_uint64 (size_bytes)
               : fail (ret_error, _ ("Enter a size, such as 512 MiB."));

  g_autoptr (GError) error = NULL;
  return inf_field_parse_integer (field, text, &error) ?: fail (ret_error, error->message);
}

/**
 * inf_job_field_format:
 * @value: of the type of @field
 *
 * The inverse of inf_job_field_parse(), except that the time limit is rounded up to minutes.
 *
 * Returns: (transfer full): "" if @value is zero
 */
char *
inf_job_field_format (const InfField *field, GVariant *value)
{
  guint64 number = field->type == &inf_field_uint64 ? g_variant_get_uint64 (value) : 0;
  char buffer[G_ASCII_DTOSTR_BUF_SIZE];

  if (field->record)
    return g_variant_print (value, TRUE);
  if (field->type == &inf_field_strv)
    {
      g_autofree const char **arguments = g_variant_get_strv (value, NULL);
      GString *text = g_string_new (NULL);

      for (const char **argument = arguments; *argument; argument++)
        append_argument (text, *argument);
      return g_string_free (text, FALSE);
    }
  if (*field->type->signature == 's')
    return g_variant_dup_string (value, NULL);
  if (number > 0 && field->offset == offsetof (InfJobSpec, time_limit_us))
    return g_strdup_printf ("%" G_GUINT64_FORMAT, (number - 1) / MINUTE_US + 1);
  if (number > 0 && field->unit == INF_UNIT_BYTES)
    return inf_size_text_format (number);
  if (number > 0 && field->unit == INF_UNIT_MICROCREDITS)
    {
      g_ascii_formatd (buffer, sizeof buffer, "%.6f", number / 1e6);
      for (char *last = buffer + strlen (buffer) - 1; *last == '0'; last--)
        *last = '\0';
      return g_strndup (buffer, strlen (buffer) - g_str_has_suffix (buffer, "."));
    }
  g_autofree char *text = g_variant_print (value, FALSE);
  return g_strdup (g_str_equal (text, "0") || g_str_equal (text, "false") ? "" : text);
}

static char *
describe_range (const InfBuiltinParameter *parameter)
{
  gboolean is_size = parameter->type == INF_BUILTIN_SIZE;
  g_autofree char *least = is_size ? inf_size_text_format (MAX (parameter->minimum, 0))
                                   : g_strdup_printf ("%" G_GINT64_FORMAT, parameter->minimum);
  g_autofree char *most = is_size ? inf_size_text_format (MAX (parameter->maximum, 0))
                                  : g_strdup_printf ("%" G_GINT64_FORMAT, parameter->maximum);

  if (parameter->maximum < G_MAXINT64)
    return g_strdup_printf (is_size ? _ ("Enter a size from %s to %s.")
                                    : _ ("Enter a whole number from %s to %s."),
                            least, most);
  if (parameter->minimum == G_MININT64 && !is_size)
    return g_strdup (_ ("Enter a whole number."));
  return g_strdup_printf (is_size ? _ ("Enter a size of at least %s.")
                                  : _ ("Enter a whole number of at least %s."),
                          least);
}

/* Accepts "1,000,000" only as the apps show it, so that "1,5" is not taken for 15. */
static char *
ungroup_digits (const char *text)
{
  g_autoptr (GString) digits = g_string_new (NULL);

  for (const char *c = text; *c; c++)
    if (g_ascii_isdigit (*c) || *c == '-')
      g_string_append_c (digits, *c);
  g_autofree char *grouped = inf_ui_format_integer (digits->str);

  return g_strdup (g_str_equal (grouped, text) ? digits->str : text);
}

/**
 * inf_job_field_parse_parameter:
 * @text: not empty
 * @ret_error: (out): on failure, a translated sentence
 *
 * Returns: (transfer full) (nullable): the argument for the task
 */
char *
inf_job_field_parse_parameter (const InfBuiltinParameter *parameter, const char *text,
                               char **ret_error)
{
  gboolean is_valid = TRUE;
  guint64 size_bytes;

  if (!g_utf8_validate (text, -1, NULL))
    return fail (ret_error, _ ("This file name is not allowed in a job. Rename the file."));
  if (parameter->type == INF_BUILTIN_SIZE)
    {
      if (!inf_size_text_parse (text, &size_bytes))
        return fail (ret_error, _ ("Enter a size, such as 512 MiB."));
      is_valid
          = (gint64)size_bytes >= parameter->minimum && (gint64)size_bytes <= parameter->maximum;
      if (is_valid)
        return g_strdup_printf ("%" G_GUINT64_FORMAT, size_bytes);
    }
  else if (parameter->type == INF_BUILTIN_INTEGER)
    {
      g_autofree char *digits = ungroup_digits (text);

      is_valid = g_ascii_string_to_signed (digits, 10, parameter->minimum, parameter->maximum, NULL,
                                           NULL);
      if (is_valid)
        return g_steal_pointer (&digits);
    }
  if (is_valid)
    return g_strdup (text);
  *ret_error = describe_range (parameter);
  return NULL;
}

/* Returns whether the arguments @text pass a task's number to its program. */
gboolean
inf_job_field_uses_number (const char *text)
{
  return inf_array_find_placeholder (text) || strstr (text, "SLURM_ARRAY_TASK_ID");
}
