#include "grid/submit/task/inf-line-answers.h"

#include "grid/submit/task/inf-unit.h"
#include "libinfinity/views/inf-sheet.h"

#include <string.h>

/* Finds the answers in the last line of a program's output. */

#define MAX_UNIT_BYTES 16
#define BARE_NAME "answer"

/* Matches "NAME = VALUE" and "NAME: NUMBER", also in JSON. */
#define NAME_PATTERN "([^\\s=:,;{}\"'(\\[][^\\s=:,;{}\"']*+)[\"']?"
#define SIGN_PATTERN "(=|:(?=\\s*[-+.]*(?:\\d|(?i:nan|inf))))"
/* Digits that continue a number belong to its value, which is then a text. Otherwise "1,234",
 * "1 234" and "1 x 10^3" would all pass for 1. A dash between spaces separates answers, and a word
 * before an equals sign is the next name. */
#define JOINT_PATTERN "(?<=\\d)(?:'|\\s*+[*/^+x×·eE]?\\s*+)(?=[-+]?\\d[^\\s=,;]*+(?!=))"
/* "1 min 30 s" is a text too. */
#define DURATION_PATTERN "\\d+ ?(?:d|h|min)(?: \\d[\\d.]* ?(?:h|min|ms|s))+\\b"
#define VALUE_PATTERN                                                                              \
  "[\"']?(" DURATION_PATTERN "|(?:[^\\s=,;\"')}\\]]|,(?=\\d)|" JOINT_PATTERN ")++)"
#define ANSWER_PATTERN NAME_PATTERN "\\s*" SIGN_PATTERN "\\s*" VALUE_PATTERN

enum
{
  NAME_GROUP = 1,
  SIGN_GROUP,
  VALUE_GROUP,
};

/* A part of the line. */
typedef struct
{
  const char *start;
  const char *end;
} Span;

typedef struct
{
  Span name;
  Span value;
  char sign;
} Match;

static char *
dup_span (Span span)
{
  return g_strndup (span.start, (gsize)(span.end - span.start));
}

/* Returns: whether @word joins the parts of a sentence, and so is neither a unit nor a name */
static gboolean
is_filler (const char *word)
{
  static const char *const fillers[]
      = { "a",  "after", "and", "at",   "but", "for", "from", "gives", "has",  "in",  "is",
          "of", "on",    "or",  "over", "so",  "the", "to",   "was",   "when", "with" };

  for (guint i = 0; i < G_N_ELEMENTS (fillers); i++)
    if (g_ascii_strcasecmp (word, fillers[i]) == 0)
      return TRUE;
  return FALSE;
}

static gboolean
starts_with_letter (const char *text)
{
  return g_unichar_isalpha (g_utf8_get_char (text));
}

static gboolean
has_letter (const char *text)
{
  for (const char *c = text; *c; c = g_utf8_next_char (c))
    if (starts_with_letter (c))
      return TRUE;
  return FALSE;
}

/* Removes the full stop of a sentence. */
static void
trim_stops (char *text)
{
  for (gsize length = strlen (text); length > 0 && text[length - 1] == '.'; length--)
    text[length - 1] = '\0';
}

/* C prints "-nan". Without its sign it needs no apostrophe, so its column stays numeric. */
static const char *
skip_sign_of_nan (const char *text)
{
  return g_ascii_strcasecmp (text, "-nan") == 0 ? text + 1 : text;
}

static gboolean
is_number (const char *text)
{
  return inf_sheet_is_number (skip_sign_of_nan (text));
}

/* Ends a @value such as "900ms" or "88%" after its number.
 *
 * Returns: (transfer full) (nullable): the unit */
static char *
cut_unit (char *value)
{
  char *end;

  if (is_number (value))
    return NULL;
  g_ascii_strtod (value, &end);
  g_autofree char *number = g_strndup (value, (gsize)(end - value));
  /* "3K" and "7B" are usually counts. */
  gboolean is_count = g_str_equal (end, "K") || g_str_equal (end, "B");
  if (!is_number (number) || !inf_unit_is_known (end) || is_count)
    return NULL;
  char *unit = g_strdup (end);
  *end = '\0';
  return unit;
}

/* Returns: the end of "+/- 0.1" at @text, or @text */
static const char *
skip_uncertainty (const char *text)
{
  static const char *const signs[] = { "+/-", "+-", "±" };
  char *end;

  for (guint i = 0; i < G_N_ELEMENTS (signs); i++)
    if (g_str_has_prefix (text, signs[i]))
      {
        g_ascii_strtod (text + strlen (signs[i]), &end);
        return end + strspn (end, " ");
      }
  return text;
}

/* Returns: the end of the factors with negative powers at @text, as in " h-1" or " m^-2 s^-1" */
static const char *
skip_inverse_units (const char *text)
{
  if (*text != ' ' || !g_ascii_isalpha (text[1]))
    return text;
  const char *power = text + 1 + strspn (text + 1, G_CSET_a_2_z G_CSET_A_2_Z);
  power += *power == '^';
  gboolean is_inverse = *power == '-' && g_ascii_isdigit (power[1]) && !g_ascii_isalnum (power[2]);
  return is_inverse ? skip_inverse_units (power + 2) : text;
}

/* Returns: whether @word is a sign, or a unit of science that a sentence has no other use for */
static gboolean
is_plain_unit (const char *word)
{
  static const char *const words[]
      = { "Ha", "Ry", "Hartree", "Bohr", "Å", "bar", "atm", "mol", "dB", "rad", "deg", NULL };

  return inf_unit_is_known (word) || g_strv_contains (words, word)
         || g_unichar_type (g_utf8_get_char (word)) == G_UNICODE_CURRENCY_SYMBOL;
}

/* Reads the unit at the start of the @gap between a number and the next name, and removes it from
 * @gap. An unknown word right before that name is a part of the name instead.
 *
 * Returns: (transfer full) (nullable): the unit */
static char *
take_unit (Span *gap, gboolean is_before_name)
{
  const char *start = skip_uncertainty (gap->start + strspn (gap->start, " "));

  if (*start == '(' || *start == '[')
    start++;
  const char *end = start + strcspn (start, " ,;:\"')]}");
  if (skip_inverse_units (end) <= gap->end)
    end = skip_inverse_units (end);
  if (start == gap->start || end == start || end > gap->end || end - start > MAX_UNIT_BYTES)
    return NULL;

  g_autofree char *unit = dup_span ((Span){ start, end });
  gboolean touches_name = is_before_name && end + strspn (end, " ") == gap->end;
  trim_stops (unit);
  gboolean is_word = starts_with_letter (unit) || g_str_has_prefix (unit, "°");
  /* A name in a sentence has no slash, as in "kcal/mol". */
  gboolean may_be_name = touches_name && !strpbrk (unit, "/^") && !g_str_has_prefix (unit, "°");
  if (!is_plain_unit (unit) && (!is_word || may_be_name || is_filler (unit)))
    return NULL;
  gap->start = end;
  return g_steal_pointer (&unit);
}

/* Returns: (transfer full) (nullable): the word of letters that ends @gap, before one space */
static char *
dup_first_word_of_name (Span gap)
{
  if (gap.end - gap.start < 2 || gap.end[-1] != ' ')
    return NULL;
  const char *end = gap.end - 1;
  const char *start = end;

  while (start > gap.start && starts_with_letter (g_utf8_prev_char (start)))
    start = g_utf8_prev_char (start);
  gboolean is_whole = start == gap.start || strchr (" ,;:{(\"'", start[-1]);
  return start < end && is_whole ? dup_span ((Span){ start, end }) : NULL;
}

static gboolean
has_word (const char *text, const char *word)
{
  for (const char *at = strstr (text, word); at; at = strstr (at + 1, word))
    if ((at == text || !g_ascii_isalpha (at[-1])) && !g_ascii_isalpha (at[strlen (word)]))
      return TRUE;
  return FALSE;
}

/* Returns: (transfer full): the name of @match, with the word before it as in "mean_energy" */
static char *
dup_name (const Match *match, Span gap, const char *task_value)
{
  g_autofree char *name = dup_span (match->name);
  g_autofree char *first = dup_first_word_of_name (gap);

  /* A task that prints its own value first would otherwise get a column of its own. */
  if (!first || is_filler (first) || has_word (task_value, first))
    return g_steal_pointer (&name);
  return g_strconcat (first, "_", name, NULL);
}

static Span
fetch_span (const GMatchInfo *info, int group)
{
  const char *line = g_match_info_get_string (info);
  int start;
  int end;

  g_match_info_fetch_pos (info, group, &start, &end);
  return (Span){ line + start, line + end };
}

static gpointer
compile_pattern (gpointer data)
{
  return g_regex_new (ANSWER_PATTERN, G_REGEX_OPTIMIZE, 0, NULL);
}

/* Returns: (transfer full): each #Match in @line */
static GArray *
list_matches (const char *line)
{
  static GOnce once = G_ONCE_INIT;
  GArray *matches = g_array_new (FALSE, FALSE, sizeof (Match));
  g_autoptr (GMatchInfo) info = NULL;

  g_regex_match (g_once (&once, compile_pattern, NULL), line, 0, &info);
  for (; g_match_info_matches (info); g_match_info_next (info, NULL))
    {
      const Match match = { .name = fetch_span (info, NAME_GROUP),
                            .value = fetch_span (info, VALUE_GROUP),
                            .sign = *fetch_span (info, SIGN_GROUP).start };

      g_array_append_val (matches, match);
    }
  return matches;
}

/* Moves the unit of "Time (ms): 900" out of the name.
 *
 * Returns: (transfer full) (nullable): the unit */
static char *
take_unit_from_name (Match *match, const char *line)
{
  const char *open = memrchr (line, '(', (gsize)(match->name.end - line));

  if (!open || open + 1 != match->name.start || match->name.end[-1] != ')' || open == line)
    return NULL;
  g_autofree char *unit = dup_span ((Span){ match->name.start, match->name.end - 1 });
  g_autofree char *word = dup_first_word_of_name ((Span){ line, open });
  if (!word || !is_plain_unit (unit))
    return NULL;
  match->name = (Span){ open - 1 - strlen (word), open - 1 };
  return g_steal_pointer (&unit);
}

static void
find_named_answers (const char *line, const char *task_value, InfLineAnswerFunc func,
                    gpointer user_data)
{
  g_autoptr (GArray) matches = list_matches (line);
  const char *position = line;

  for (guint i = 0; i < matches->len; i++)
    {
      Match *match = &g_array_index (matches, Match, i);
      g_autofree char *named_unit = take_unit_from_name (match, position);
      gboolean is_last = i + 1 == matches->len;
      Span gap = { match->value.end, is_last ? line + strlen (line) : match[1].name.start };
      g_autofree char *name = dup_name (match, (Span){ position, match->name.start }, task_value);
      g_autofree char *last_word = dup_span (match->name);
      g_autofree char *value = dup_span (match->value);

      trim_stops (value);
      g_autofree char *unit = cut_unit (value);
      if (!unit && is_number (value))
        unit = take_unit (&gap, !is_last);
      position = gap.start;
      /* Ordinary sentences have colons too. */
      if (has_letter (last_word) && (match->sign == '=' || is_number (value)))
        func (&(InfLineAnswer){ name, skip_sign_of_nan (value), unit ?: named_unit }, user_data);
    }
}

/* R numbers each line that it prints, as in "[1] 0.53". */
static const char *
skip_r_index (const char *line)
{
  if (*line != '[' || !g_ascii_isdigit (line[1]))
    return line;
  const char *end = line + 1 + strspn (line + 1, G_CSET_DIGITS);
  return g_str_has_prefix (end, "] ") ? end + 1 + strspn (end + 1, " ") : line;
}

/* Returns: whether @line has nothing but numbers, each of which may have a known unit */
static gboolean
find_bare_answers (const char *line, InfLineAnswerFunc func, gpointer user_data)
{
  if (strpbrk (line, "=:"))
    return FALSE;
  g_auto (GStrv) words = g_strsplit (line, " ", -1);
  g_autoptr (GPtrArray) units = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GArray) answers = g_array_new (FALSE, FALSE, sizeof (InfLineAnswer));

  for (char **word = words; *word; word++)
    {
      const char *value = *word;

      if (!*value)
        continue;
      char *unit = cut_unit (*word);
      if (!is_number (value))
        return FALSE;
      if (!unit && word[1] && is_plain_unit (word[1]))
        {
          word++;
          unit = g_strdup (*word);
        }
      const InfLineAnswer answer = { BARE_NAME, skip_sign_of_nan (value), unit };
      g_array_append_val (answers, answer);
      g_ptr_array_add (units, unit);
    }
  for (guint i = 0; i < answers->len; i++)
    func (&g_array_index (answers, InfLineAnswer, i), user_data);
  return TRUE;
}

/**
 * inf_line_answers_parse:
 * @line: untrusted, but printable UTF-8
 * @task_value: the file or line of the task that has printed it, or ""
 *
 * Calls @func for each answer. Any thread may call this.
 *
 * Returns: whether the answers say all that @line does
 */
gboolean
inf_line_answers_parse (const char *line, const char *task_value, InfLineAnswerFunc func,
                        gpointer user_data)
{
  const char *rest = skip_r_index (line);

  if (!*rest || find_bare_answers (rest, func, user_data))
    return TRUE;
  find_named_answers (rest, task_value, func, user_data);
  return FALSE;
}

/* Returns: (transfer full): the first word of an `@infinity answer`, and the @label (nullable)
 *   after it if that starts with a unit */
char *
inf_line_answers_from_report (const char *answer, const char *label)
{
  g_autofree char *unit = label ? g_strndup (label, strcspn (label, " ,;")) : NULL;
  /* "A prime number" has no amperes. */
  gboolean has_unit = unit && inf_unit_is_known (unit) && !g_str_has_prefix (label, "A ");

  return g_strjoin (" ", answer, has_unit ? unit : NULL, NULL);
}
