#include "grid/submit/task/inf-task-csv.h"

#include "common/inf-sanitize.h"

#include <string.h>

#define CHUNK_BYTES 65536

/* Matches "NAME = VALUE" and "NAME: NUMBER", also in JSON. */
#define NAME_PATTERN "([^\\s=:,;{}\"'(\\[][^\\s=:,;{}\"']*+)[\"']?"
/* Digits that continue a number belong to its value, which is then a text. Otherwise "1,234",
 * "1 234" and "1 x 10^3" would all pass for 1. A dash between spaces separates answers, and a word
 * before an equals sign is the next name. */
#define JOINT_PATTERN "(?<=\\d)(?:'|\\s*+[*/^+x×·eE]?\\s*+)(?=[-+]?\\d[^\\s=,;]*+(?!=))"
#define VALUE_PATTERN "[\"']?((?:[^\\s=,;\"')}\\]]|,(?=\\d)|" JOINT_PATTERN ")++)"
#define ANSWER_PATTERN NAME_PATTERN "\\s*(=|:(?=\\s*[-+.]*\\d))\\s*" VALUE_PATTERN

typedef struct
{
  guint index;
  InfArrayTaskState state;
  gint64 run_us;
  const char *value;
  const char *host;
  const char *error;
  const char *output;
} Row;

typedef struct
{
  char *name;
  const char **cells; /* one for each row, or NULL */
} Column;

/* The columns that the rows' texts have named, in the order of their first use. */
typedef struct
{
  GArray *columns;
  guint max_columns;
} Group;

struct _InfTaskCsv
{
  GArray *rows;
  GStringChunk *texts;
  gboolean splits_values;
  Group words;
  Group answers;
  gboolean has_errors;
  gboolean has_outputs; /* that are more than bare numbers, or may have lost answers */
};

static void
clear_column (gpointer data)
{
  Column *column = data;

  g_free (column->name);
  g_free (column->cells);
}

static Group
new_group (guint max_columns)
{
  GArray *columns = g_array_new (FALSE, FALSE, sizeof (Column));

  g_array_set_clear_func (columns, clear_column);
  return (Group){ columns, max_columns };
}

/* @splits_values: whether the values are lines, whose words get columns */
InfTaskCsv *
inf_task_csv_new (gboolean splits_values)
{
  InfTaskCsv *self = g_new0 (InfTaskCsv, 1);

  self->rows = g_array_new (FALSE, FALSE, sizeof (Row));
  self->texts = g_string_chunk_new (CHUNK_BYTES);
  self->splits_values = splits_values;
  self->words = new_group (INF_TASK_CSV_MAX_WORDS);
  self->answers = new_group (INF_TASK_CSV_MAX_ANSWERS);
  return self;
}

void
inf_task_csv_free (InfTaskCsv *self)
{
  g_array_unref (self->rows);
  g_string_chunk_free (self->texts);
  g_array_unref (self->words.columns);
  g_array_unref (self->answers.columns);
  g_free (self);
}

/* Returns: (transfer none): a printable copy of the untrusted @text (nullable) */
static const char *
save_text (InfTaskCsv *self, const char *text)
{
  if (!text || !*text)
    return "";

  g_autofree char *line = inf_sanitize_line (text, -1, G_MAXSIZE);
  return g_string_chunk_insert (self->texts, line);
}

static const char *
save_error (InfTaskCsv *self, const InfArrayTaskView *task)
{
  if (task->state != INF_ARRAY_TASK_FAILED)
    return "";
  if (task->reason && *task->reason)
    return save_text (self, task->reason);

  g_autofree char *status = g_strdup_printf ("exit status %d", task->exit_status);
  return save_text (self, status);
}

/* Appends a row. This only copies, so that the main thread can call it for many tasks. */
void
inf_task_csv_add (InfTaskCsv *self, const InfArrayTaskView *task)
{
  const Row row = {
    .index = task->index,
    .state = task->state,
    .run_us = task->run_us,
    .value = save_text (self, task->value),
    .host = save_text (self, task->host),
    .error = save_error (self, task),
    .output = save_text (self, task->answer),
  };

  self->has_errors |= *row.error != '\0';
  g_array_append_val (self->rows, row);
}

static gboolean
is_number (const char *text)
{
  char *end;

  if (!*text || text[strspn (text, G_CSET_DIGITS "+-.eE")])
    return FALSE;
  g_ascii_strtod (text, &end);
  return *end == '\0';
}

/* Puts @text into the first column of @name that is free in @row. A full @group drops it. */
static void
set_cell (InfTaskCsv *self, Group *group, guint row, const char *name, const char *text)
{
  Column *column = NULL;

  for (guint i = 0; !column && i < group->columns->len; i++)
    {
      Column *candidate = &g_array_index (group->columns, Column, i);

      if (!candidate->cells[row] && g_str_equal (candidate->name, name))
        column = candidate;
    }
  if (!column && group->columns->len == group->max_columns)
    return;
  if (!column)
    {
      const Column added = { g_strdup (name), g_new0 (const char *, self->rows->len) };

      g_array_append_val (group->columns, added);
      column = &g_array_index (group->columns, Column, group->columns->len - 1);
    }
  column->cells[row] = g_string_chunk_insert (self->texts, text);
}

static gboolean
is_option (const char *word)
{
  return word[0] == '-' && word[strspn (word, "-")] != '\0' && !is_number (word);
}

/* "rate=0.1" and "--rate 0.1" name their column. Other words are known by their position. */
static void
find_words (InfTaskCsv *self, guint row, char **words)
{
  gboolean is_only_word = words[0] && !words[1];
  guint position = 1;

  for (char **word = words; *word; word++, position++)
    {
      const char *name = *word + strspn (*word, "-");
      const char *equals = strchr (name, '=');

      if (equals && equals > name)
        {
          g_autofree char *before = g_strndup (name, (gsize)(equals - name));

          set_cell (self, &self->words, row, before, equals + 1);
        }
      else if (is_option (*word) && word[1] && !is_option (word[1]))
        {
          word++;
          set_cell (self, &self->words, row, name, *word);
        }
      else if (!is_only_word)
        {
          g_autofree char *numbered = g_strdup_printf ("value_%u", position);

          set_cell (self, &self->words, row, numbered, *word);
        }
    }
}

static gboolean
has_letter (const char *text)
{
  for (const char *c = text; *c; c = g_utf8_next_char (c))
    if (g_unichar_isalpha (g_utf8_get_char (c)))
      return TRUE;
  return FALSE;
}

/* Removes the full stop of a sentence, and a percent sign. */
static void
trim_value (char *text)
{
  for (gsize length = strlen (text); length > 0 && strchr ("%.", text[length - 1]); length--)
    text[length - 1] = '\0';
}

/* C prints "-nan". Without its sign it needs no apostrophe, so its column stays numeric. */
static const char *
skip_sign_of_nan (const char *text)
{
  return g_ascii_strcasecmp (text, "-nan") == 0 ? text + 1 : text;
}

static void
find_named_answers (InfTaskCsv *self, guint row, const GRegex *pattern, const char *line)
{
  g_autoptr (GMatchInfo) match = NULL;

  g_regex_match (pattern, line, 0, &match);
  for (; g_match_info_matches (match); g_match_info_next (match, NULL))
    {
      g_autofree char *name = g_match_info_fetch (match, 1);
      g_autofree char *sign = g_match_info_fetch (match, 2);
      g_autofree char *value = g_match_info_fetch (match, 3);

      trim_value (value);
      /* Ordinary sentences have colons too. */
      if (has_letter (name) && (*sign == '=' || is_number (value)))
        set_cell (self, &self->answers, row, name, skip_sign_of_nan (value));
    }
}

/* Returns: whether @line has nothing but numbers */
static gboolean
find_bare_answers (InfTaskCsv *self, guint row, const char *line)
{
  g_auto (GStrv) words = g_strsplit (line, " ", -1);

  for (char **word = words; *word; word++)
    if (**word && !is_number (*word))
      return FALSE;
  for (char **word = words; *word; word++)
    if (**word)
      set_cell (self, &self->answers, row, "answer", *word);
  return TRUE;
}

static void
find_columns (InfTaskCsv *self)
{
  g_autoptr (GRegex) answer = g_regex_new (ANSWER_PATTERN, G_REGEX_OPTIMIZE, 0, NULL);
  g_autoptr (GRegex) separator = g_regex_new (" *, *| +", G_REGEX_OPTIMIZE, 0, NULL);

  for (guint i = 0; i < self->rows->len; i++)
    {
      const Row *row = &g_array_index (self->rows, Row, i);

      if (self->splits_values)
        {
          g_auto (GStrv) words = g_regex_split (separator, row->value, 0);

          find_words (self, i, words);
        }
      if (find_bare_answers (self, i, row->output))
        continue;
      find_named_answers (self, i, answer, row->output);
      self->has_outputs = TRUE;
    }
  /* Answers may have been dropped. */
  self->has_outputs |= self->answers.columns->len == self->answers.max_columns;
}

/* See OWASP, "CSV Injection". Some spreadsheets also accept the wide forms. */
static gboolean
starts_formula (const char *text)
{
  while (*text == '"' || g_unichar_isspace (g_utf8_get_char (text)))
    text = g_utf8_next_char (text);
  gunichar first = g_utf8_get_char (text);

  return first != 0 && g_utf8_strchr ("=+-@＝＋－＠", -1, first) != NULL;
}

/* Appends a comma and the printable @text (nullable), as in RFC 4180. An apostrophe keeps a text
 * from being a formula. In many countries, spreadsheets also start a cell at a semicolon. */
static void
append_cell (GString *csv, const char *text)
{
  g_string_append_c (csv, ',');
  if (!text)
    return;
  if (is_number (text))
    {
      g_string_append (csv, text);
      return;
    }

  const char *quote = strpbrk (text, ",;\"") ? "\"" : "";
  g_string_append (csv, quote);
  for (const char *c = text; *c; c++)
    {
      gboolean starts_cell = c == text || c[-1] == ';';

      if (starts_cell && starts_formula (c))
        g_string_append_c (csv, '\'');
      if (*c == '"')
        g_string_append_c (csv, '"');
      g_string_append_c (csv, *c);
    }
  g_string_append (csv, quote);
}

/* @taken: the names that other columns have */
static void
append_names (GString *csv, const Group *group, GHashTable *taken)
{
  for (guint i = 0; i < group->columns->len; i++)
    {
      const char *name = g_array_index (group->columns, Column, i).name;
      char *unique = g_strdup (name);

      for (guint n = 2; g_hash_table_contains (taken, unique); n++)
        {
          g_free (unique);
          unique = g_strdup_printf ("%s_%u", name, n);
        }
      append_cell (csv, unique);
      g_hash_table_add (taken, unique);
    }
}

static void
append_header (InfTaskCsv *self, GString *csv)
{
  static const char *const fixed[]
      = { "task", "value", "state", "time_s", "host", "failure", "output" };
  g_autoptr (GHashTable) taken = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; i < G_N_ELEMENTS (fixed); i++)
    g_hash_table_add (taken, g_strdup (fixed[i]));
  g_string_append (csv, "task,value");
  append_names (csv, &self->words, taken);
  g_string_append (csv, ",state");
  append_names (csv, &self->answers, taken);
  g_string_append (csv, ",time_s,host");
  if (self->has_errors)
    g_string_append (csv, ",failure");
  if (self->has_outputs)
    g_string_append (csv, ",output");
  g_string_append_c (csv, '\n');
}

static void
append_cells (GString *csv, const Group *group, guint row)
{
  for (guint i = 0; i < group->columns->len; i++)
    append_cell (csv, g_array_index (group->columns, Column, i).cells[row]);
}

static void
append_row (InfTaskCsv *self, GString *csv, guint position)
{
  const Row *row = &g_array_index (self->rows, Row, position);
  gboolean has_ended = row->state == INF_ARRAY_TASK_DONE || row->state == INF_ARRAY_TASK_FAILED;
  char index[G_ASCII_DTOSTR_BUF_SIZE];
  char seconds[G_ASCII_DTOSTR_BUF_SIZE];

  g_snprintf (index, sizeof index, "%u", row->index);
  g_ascii_formatd (seconds, sizeof seconds, "%.3f", (double)row->run_us / G_USEC_PER_SEC);

  g_string_append (csv, index);
  append_cell (csv, *row->value ? row->value : index);
  append_cells (csv, &self->words, position);
  append_cell (csv, inf_array_task_state_names[row->state]);
  append_cells (csv, &self->answers, position);
  append_cell (csv, has_ended ? seconds : NULL);
  append_cell (csv, row->host);
  if (self->has_errors)
    append_cell (csv, row->error);
  if (self->has_outputs)
    append_cell (csv, row->output);
  g_string_append_c (csv, '\n');
}

/**
 * inf_task_csv_finish:
 *
 * Call this once, after the last row. It is slow for many rows, and any thread may call it.
 *
 * Returns: (transfer full): the header and the rows, as printable UTF-8
 */
GBytes *
inf_task_csv_finish (InfTaskCsv *self)
{
  GString *csv = g_string_new (NULL);

  find_columns (self);
  append_header (self, csv);
  for (guint i = 0; i < self->rows->len; i++)
    append_row (self, csv, i);
  return g_string_free_to_bytes (csv);
}
