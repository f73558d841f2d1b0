#include "client-app/submit/inf-submission-private.h"

#include "client-app/submit/inf-size-text.h"
#include "common/inf-environment.h"

#include <glib/gi18n.h>
#include <string.h>

/* Applies infinityd's rules for a job to the form, so that each mistake shows at its field before
 * the job is submitted. */

#define MAX_NAME_BYTES 255
#define MAX_PATTERN_BYTES 4096

/* Returns: whether it can be a file's name in the job's folder, and a result's */
gboolean
inf_submission_is_safe_name (const char *name)
{
  if (!*name || *name == '.' || *name == '-' || strlen (name) > MAX_NAME_BYTES
      || !g_utf8_validate (name, -1, NULL))
    return FALSE;
  for (const char *c = name; *c; c = g_utf8_next_char (c))
    if (*c == '/' || *c == '\\' || !g_unichar_isprint (g_utf8_get_char (c)))
      return FALSE;
  return TRUE;
}

/* Returns: whether an input can lie there in the job's folder, "." being that itself */
gboolean
inf_submission_is_safe_place (const char *place)
{
  g_auto (GStrv) names = g_strsplit (place, "/", -1);

  for (char **name = names; *name; name++)
    if (!inf_submission_is_safe_name (*name + (**name == '.')))
      return g_str_equal (place, ".");
  return names[0] != NULL;
}

/**
 * inf_submission_split:
 * @text: words between spaces; quotes keep them together
 * @ret_words: (out) (transfer full): the words
 *
 * Returns: whether all quotes are closed
 */
gboolean
inf_submission_split (const char *text, char ***ret_words)
{
  g_autoptr (GError) error = NULL;

  if (g_shell_parse_argv (text, NULL, ret_words, &error))
    return TRUE;
  if (!g_error_matches (error, G_SHELL_ERROR, G_SHELL_ERROR_EMPTY_STRING))
    return FALSE;
  *ret_words = g_new0 (char *, 1);
  return TRUE;
}

/**
 * inf_submission_parse_commands:
 * @text: "-n N PROGRAM ARGUMENT…", several with ":" between them; a ":" that no "-n" follows is an
 *   argument
 *
 * Returns: (transfer full) (nullable): them as `a(usas)`; %NULL when it is something else
 */
GVariant *
inf_submission_parse_commands (const char *text)
{
  g_auto (GVariantBuilder) commands = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(usas)"));
  g_auto (GStrv) words = NULL;

  if (!inf_submission_split (text, &words))
    return NULL;
  for (char **word = words; *word; word += *word != NULL)
    {
      guint64 ranks;
      guint n = 3;

      if (g_strv_length (word) < n || !g_str_equal (word[0], "-n")
          || !g_ascii_string_to_unsigned (word[1], 10, 1, G_MAXINT32, &ranks, NULL))
        return NULL;
      while (word[n] && !(g_str_equal (word[n], ":") && g_strcmp0 (word[n + 1], "-n") == 0))
        n++;
      g_variant_builder_add (&commands, "(us@as)", (guint32)ranks, word[2],
                             g_variant_new_strv ((const char *const *)word + 3, n - 3));
      word += n;
    }
  return g_variant_ref_sink (g_variant_builder_end (&commands));
}

static gboolean
is_plain (const char *word)
{
  return *word
         && strspn (word, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "-_=+./:,@%") == strlen (word);
}

/* Returns: (transfer full): a text that inf_submission_split() makes the same words of */
char *
inf_submission_join (char **words)
{
  GString *text = g_string_new (NULL);

  for (char **word = words; *word; word++)
    {
      g_autofree char *quoted = is_plain (*word) ? g_strdup (*word) : g_shell_quote (*word);
      g_string_append_printf (text, "%s%s", text->len ? " " : "", quoted);
    }
  return g_string_free (text, FALSE);
}

/**
 * inf_submission_parse_price:
 * @text: credits an hour, as typed; a comma counts as a point
 * @ret_ucredits: (out): micro-credits a second
 *
 * Returns: whether it is a price above nothing
 */
gboolean
inf_submission_parse_price (const char *text, guint64 *ret_ucredits)
{
  g_autofree char *number = g_strdelimit (g_strdup (text), ",", '.');
  char *end;
  double credits;

  g_strstrip (number);
  if (!g_ascii_isdigit (*number) || g_ascii_tolower (number[1]) == 'x')
    return FALSE;
  credits = g_ascii_strtod (number, &end);
  if (*end || !(credits > 0) || credits > 1e9)
    return FALSE;
  *ret_ucredits = MAX ((guint64)(credits * 1e6 / 3600 + 0.5), 1);
  return TRUE;
}

/* Returns: (transfer full): credits an hour, exactly: four decimals hold 3600 millionths */
char *
inf_submission_format_price (guint64 ucredits)
{
  char buffer[G_ASCII_DTOSTR_BUF_SIZE];

  return g_strdup (g_ascii_formatd (buffer, sizeof buffer, "%.10g", (double)ucredits * 3600 / 1e6));
}

static char *
describe_range (const InfTaskParameter *parameter)
{
  g_autofree char *least = g_strdup_printf ("%" G_GINT64_FORMAT, parameter->minimum);
  g_autofree char *most = g_strdup_printf ("%" G_GINT64_FORMAT, parameter->maximum);
  gboolean is_bounded = parameter->maximum < G_MAXINT64;

  if (parameter->minimum == G_MININT64 && !is_bounded)
    return g_strdup (_ ("Enter a whole number."));
  if (!is_bounded)
    /* Translators: %s is the minimum value */
    return g_strdup_printf (_ ("Enter a whole number of at least %s."), least);
  return g_strdup_printf (_ ("Enter a whole number from %s to %s."), least, most);
}

static char *
check_size (const InfTaskParameter *parameter, const char *value)
{
  g_autofree char *least = NULL;
  g_autofree char *most = NULL;
  guint64 size_bytes;

  if (!inf_size_text_parse (value, &size_bytes))
    return g_strdup (_ ("Enter a size, such as 512 MiB."));
  if ((gint64)size_bytes >= parameter->minimum && (gint64)size_bytes <= parameter->maximum)
    return NULL;
  least = g_format_size_full ((guint64)MAX (parameter->minimum, 0), G_FORMAT_SIZE_IEC_UNITS);
  most = g_format_size_full ((guint64)MAX (parameter->maximum, 0), G_FORMAT_SIZE_IEC_UNITS);
  return g_strdup_printf (_ ("Enter a size from %s to %s."), least, most);
}

/**
 * inf_submission_check_value:
 * @value: what was typed for it, not ""
 *
 * Returns: (transfer full) (nullable): what is wrong with it
 */
char *
inf_submission_check_value (const InfTaskParameter *parameter, const char *value)
{
  g_autofree char *name = NULL;
  gint64 number;

  switch (parameter->type)
    {
    case INF_TASK_INTEGER:
      return g_ascii_string_to_signed (value, 10, parameter->minimum, parameter->maximum, &number,
                                       NULL)
                 ? NULL
                 : describe_range (parameter);
    case INF_TASK_SIZE:
      return check_size (parameter, value);
    case INF_TASK_FILE:
      name = g_path_get_basename (value);
      return g_path_is_absolute (value) && inf_submission_is_safe_name (name)
                 ? NULL
                 : g_strdup (_ ("This file name is not allowed in a job. Rename the file."));
    case INF_TASK_CHOICE:
      return g_strv_contains ((const char *const *)parameter->values, value)
                 ? NULL
                 : g_strdup (_ ("Select an option from the list."));
    default:
      return NULL;
    }
}

static void
check_program (const InfSubmission *self, GPtrArray *problems)
{
  g_autofree char *base = g_path_get_basename (self->program);

  if (!*self->program)
    inf_submission_problems_add (problems, "program", TRUE,
                                 self->kind == INF_SUBMISSION_OWN ? _ ("Select a program to run.")
                                                                  : _ ("Select a task to run."));
  else if (self->kind == INF_SUBMISSION_OWN && !g_path_is_absolute (self->program))
    inf_submission_problems_add (problems, "program", FALSE,
                                 _ ("The program must be a local file."));
  else if (!inf_submission_is_safe_name (base))
    inf_submission_problems_add (problems, "program", FALSE,
                                 _ ("This file name is not allowed in a job. Rename the file."));
}

static void
check_words (const char *text, const char *field, guint max_words, gsize max_bytes,
             GPtrArray *problems)
{
  g_auto (GStrv) words = NULL;

  if (!inf_submission_split (text, &words))
    inf_submission_problems_add (problems, field, FALSE,
                                 _ ("A closing quotation mark is missing."));
  else if (g_strv_length (words) > max_words || strlen (text) > max_bytes)
    inf_submission_problems_add (problems, field, FALSE,
                                 _ ("This value is too long or has too many items."));
}

static void
check_environment (const char *text, GPtrArray *problems)
{
  g_auto (GStrv) words = NULL;

  check_words (text, "environment", INF_SUBMISSION_MAX_ARGS, 65536, problems);
  inf_submission_split (text, &words);
  for (char **word = words; word && *word; word++)
    if (!inf_environment_is_variable (*word))
      {
        g_autofree char *reason
            = g_strdup_printf (_ ("“%s” is not in the form NAME=VALUE."), *word);
        inf_submission_problems_add (problems, "environment", FALSE, reason);
        return;
      }
}

/* Checks all but a task's parameters and the inputs, which are looked at as they are used. */
void
inf_submission_check (const InfSubmission *self, GPtrArray *problems)
{
  guint64 memory_bytes;
  guint64 price_ucredits;

  check_program (self, problems);
  check_words (self->arguments, "arguments", INF_SUBMISSION_MAX_ARGS, 65536, problems);
  check_environment (self->environment, problems);
  check_words (self->outputs, "outputs", INF_SUBMISSION_MAX_OUTPUTS, MAX_PATTERN_BYTES, problems);
  check_words (self->checkpoint_files, "checkpoint-files", INF_SUBMISSION_MAX_OUTPUTS,
               MAX_PATTERN_BYTES, problems);
  check_words (self->puts, "put", INF_SUBMISSION_MAX_OUTPUTS, 65536, problems);
  check_words (self->hosts, "hosts", INF_SUBMISSION_MAX_NODES, 65536, problems);
  check_words (self->exclude, "exclude", INF_SUBMISSION_MAX_NODES, 65536, problems);
  g_autoptr (GVariant) commands = inf_submission_parse_commands (self->commands);
  if (!commands)
    inf_submission_problems_add (
        problems, "commands", FALSE,
        _ ("Start each entry with -n, the number of processes, and a program."));
  else if (self->ranks == 0
           && (g_variant_n_children (commands) > 0 || self->nodes == 0 || self->slots == 0))
    inf_submission_problems_add (problems, "ranks", FALSE, _ ("Enter the number of processes."));
  if (*self->memory && !inf_size_text_parse (self->memory, &memory_bytes))
    inf_submission_problems_add (problems, "memory", FALSE, _ ("Enter a size, such as 512 MiB."));
  if (*self->max_price && !inf_submission_parse_price (self->max_price, &price_ucredits))
    inf_submission_problems_add (
        problems, "max-price", FALSE,
        _ ("Enter a price greater than zero, or leave empty for no limit."));
  if (*self->name && !inf_submission_is_safe_name (self->name))
    inf_submission_problems_add (problems, "name", FALSE,
                                 _ ("The name cannot contain “/” or start with “.” or “-”."));
  if (*self->to && !g_path_is_absolute (self->to))
    inf_submission_problems_add (problems, "to", FALSE, _ ("Select a local folder."));
}
