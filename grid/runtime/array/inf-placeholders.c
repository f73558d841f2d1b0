#include "grid/runtime/array/inf-placeholders.h"

#include "common/inf-parameter-text.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-text.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Replaces {}, {.}, {/}, {/.} and {#} in the arguments of an array task, as GNU parallel does.
 * A task with parameters has {NAME} and {#} instead. */

#define MAX_DEPTH 64
#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./+-"
/* The shell variable that holds the value of a form, by its index. */
#define VARIABLE "INFINITY_VALUE_%d"

/* The placeholders of a task. Each name is the text between the braces. */
typedef struct
{
  InfParameter items[INF_PARAMETER_TEXT_MAX_PARAMETERS + 1];
  int n_items;
  bool has_names;
} Forms;

/* A position in shell code, and the constructs that are open there. */
typedef struct
{
  const char *code;
  const char *at;
  /* The characters that end the open quotes, brackets and comments. The first is always NUL. */
  char closers[MAX_DEPTH];
  size_t depth;
  /* The text of the last here-document that was opened. */
  const char *document_start;
  const char *document_end;
  bool is_document_quoted;
} Scanner;

/* Returns the character before @at, or a space at the @start of the text. */
static char
get_previous (const char *start, const char *at)
{
  return at > start ? at[-1] : ' ';
}

/* Returns the index of the placeholder that @text starts with, or -1. */
static int
find_form (const Forms *forms, const char *text, char previous)
{
  if (*text != '{')
    return -1;
  /* ${#} is the shell's number of arguments, and ${NAME} its variable. ${} is nothing to it. */
  if (!forms->has_names && text[1] != '#')
    previous = ' ';
  for (int i = 0; i < forms->n_items; i++)
    if (inf_parameter_text_is_placeholder (text, previous, forms->items[i].name))
      return i;
  return -1;
}

static size_t
measure_form (const InfParameter *form)
{
  return strlen (form->name) + strlen ("{}");
}

static bool
has_form (const char *code, const InfParameter *form)
{
  for (const char *at = strchr (code, '{'); at; at = strchr (at + 1, '{'))
    if (inf_parameter_text_is_placeholder (at, ' ', form->name))
      return true;
  return false;
}

static bool
is_shell (const char *word)
{
  const char *name = basename (word);

  return inf_step_is_listed ("sh,bash,dash,ash,ksh,zsh", name, strlen (name));
}

/* Returns whether the word after a shell's @option is its value, as in "-eo pipefail". */
static bool
takes_value (const char *option)
{
  if (option[1] == '-')
    return strcmp (option, "--rcfile") == 0 || strcmp (option, "--init-file") == 0;
  return strpbrk (option, "oO") != NULL;
}

/* Returns the index of the command string of `sh -c`, or 0. The shell may follow a wrapper such as
 * env. */
static size_t
find_shell_code (char *const *words, size_t n_words, size_t prefix_bytes)
{
  bool follows_shell = false;
  bool has_c_option = false;

  for (size_t i = 0; i < n_words; i++)
    {
      const char *word = words[i] + prefix_bytes;
      bool is_option = follows_shell && (*word == '-' || *word == '+');

      if (!is_option)
        {
          if (has_c_option)
            return i;
          follows_shell = is_shell (word);
          continue;
        }
      if (word[1] != '-' && strchr (word, 'c'))
        has_c_option = true;
      if (takes_value (word))
        i++;
    }
  return 0;
}

/* Returns whether @value means the same to a shell with and without quotes. */
static bool
is_plain (const char *value)
{
  size_t length = strlen (value);

  return length > 0 && strspn (value, PLAIN_CHARACTERS) == length;
}

/* Returns the later line that has only the first @length bytes of @delimiter, or NULL. */
static const char *
find_delimiter_line (const char *delimiter, size_t length, bool skips_tabs)
{
  const char *line = delimiter;

  while ((line = strchr (line, '\n')))
    {
      line++;
      if (skips_tabs)
        line += strspn (line, "\t");
      if (strcspn (line, "\n") == length && strncmp (line, delimiter, length) == 0)
        return line;
    }
  return NULL;
}

/* If the scanner is at an operator such as <<'END', writes that without its quotes, which would
 * disable variables, and moves past it. Returns whether it has. */
static bool
open_here_document (Scanner *self, FILE *stream)
{
  const char *at = self->at;
  char closer = self->closers[self->depth];
  bool is_in_command = (closer == '\0' || closer == ')') && at >= self->document_end;

  /* Bash's <<< is another operator. */
  if (!is_in_command || !inf_step_has_prefix (at, "<<") || get_previous (self->code, at) == '<')
    return false;

  size_t operator_length = strlen ("<<") + strspn (at + strlen ("<<"), "- ");
  size_t n_quotes = strspn (at + operator_length, "'\"\\");
  const char *delimiter = at + operator_length + n_quotes;
  size_t length = strspn (delimiter, PLAIN_CHARACTERS);
  if (length == 0)
    return false;
  const char *end = find_delimiter_line (delimiter, length, inf_step_has_prefix (at, "<<-"));
  if (!end)
    return false;

  fprintf (stream, "%.*s%.*s", (int)operator_length, at, (int)length, delimiter);
  self->document_start = strchr (delimiter, '\n') + 1;
  self->document_end = end;
  self->is_document_quoted = n_quotes > 0;
  self->at = delimiter + length;
  bool is_at_closing_quote = n_quotes > 0 && *self->at == delimiter[-1];
  if (is_at_closing_quote)
    self->at++;
  return true;
}

static bool
is_in_document (const Scanner *self)
{
  return self->at >= self->document_start && self->at < self->document_end;
}

/* Writes the value of a placeholder, so that it is one word whatever quotes are open. */
static void
put_value (const Scanner *self, int form, const char *value, FILE *stream)
{
  char closer = self->closers[self->depth];

  if (is_plain (value))
    fputs (value, stream);
  else if (is_in_document (self) || closer == '"')
    fprintf (stream, "${" VARIABLE "}", form);
  else if (closer == '\'')
    fprintf (stream, "'\"${" VARIABLE "}\"'", form);
  else
    fprintf (stream, "\"${" VARIABLE "}\"", form);
}

/* Returns the character that ends the construct which @c opens, or NUL if it opens none. */
static char
find_closer (char c, char previous, bool is_in_double_quotes)
{
  if (c == '"' || c == '`')
    return c;
  if (c == '(' && previous == '$')
    return ')';
  if (is_in_double_quotes)
    return '\0';
  if (c == '(')
    return ')';
  if (c == '\'')
    return c;
  if (c == '#' && strchr (" \t\n;", previous))
    return '\n';
  return '\0';
}

/* Copies one character of a here-document. One that was quoted has lost its quotes, so its special
 * characters need a backslash. */
static void
copy_from_document (Scanner *self, FILE *stream)
{
  if (self->is_document_quoted && strchr ("$`\\", *self->at))
    fputc ('\\', stream);
  fputc (*self->at, stream);
  self->at++;
}

/* Copies one character or escape sequence, and notes what it opens or closes. */
static void
copy_from_code (Scanner *self, FILE *stream)
{
  char c = *self->at;
  char previous = get_previous (self->code, self->at);
  char closer = self->closers[self->depth];
  bool is_literal = closer == '\'' || closer == '\n';

  fputc (c, stream);
  self->at++;
  if (c == closer)
    {
      assert (self->depth > 0);
      self->depth--;
      return;
    }
  if (is_literal || self->depth + 1 == MAX_DEPTH)
    return;
  if (c == '\\' && *self->at != '\0')
    {
      fputc (*self->at, stream);
      self->at++;
      return;
    }

  char new_closer = find_closer (c, previous, closer == '"');
  if (new_closer != '\0')
    {
      self->depth++;
      self->closers[self->depth] = new_closer;
    }
}

/* Values with special characters are inserted as variables, so this shell does not parse them.
 * Code that evaluates its arguments still can: a nested `sh -c`, eval, or arithmetic in bash. */
static void
put_shell_code (const char *code, const Forms *forms, FILE *stream)
{
  Scanner scanner = { .code = code, .at = code, .document_start = code, .document_end = code };

  for (int i = 0; i < forms->n_items; i++)
    if (!is_plain (forms->items[i].value) && has_form (code, &forms->items[i]))
      {
        fprintf (stream, "export " VARIABLE "=", i);
        inf_step_put_quoted (forms->items[i].value, stream);
        fputs ("; ", stream);
      }

  while (*scanner.at != '\0')
    {
      int form = find_form (forms, scanner.at, get_previous (code, scanner.at));

      if (form >= 0)
        {
          put_value (&scanner, form, forms->items[form].value, stream);
          scanner.at += measure_form (&forms->items[form]);
        }
      else if (is_in_document (&scanner))
        copy_from_document (&scanner, stream);
      else if (!open_here_document (&scanner, stream))
        copy_from_code (&scanner, stream);
    }
}

static void
put_word (const char *word, const Forms *forms, FILE *stream)
{
  const char *at = word;

  while (*at != '\0')
    {
      int form = find_form (forms, at, get_previous (word, at));

      if (form >= 0)
        {
          fputs (forms->items[form].value, stream);
          at += measure_form (&forms->items[form]);
        }
      else
        {
          fputc (*at, stream);
          at++;
        }
    }
}

/* @stem: a copy of @value, which loses its extension */
static Forms
list_unnamed_forms (const char *value, char *stem, const char *number)
{
  char *dot = strrchr (basename (stem), '.');

  if (dot)
    *dot = '\0';
  return (Forms){ .items = { { "", value },
                             { ".", stem },
                             { "/", basename (value) },
                             { "/.", basename (stem) },
                             { "#", number } },
                  .n_items = 5 };
}

/* @text: the task's value, which is overwritten */
static Forms
list_named_forms (char *text, const char *number)
{
  Forms forms = { .items = { { "#", number } }, .has_names = true };
  InfParameters parameters;

  inf_parameter_text_split (text, &parameters);
  memcpy (forms.items + 1, parameters.items, parameters.n_items * sizeof *parameters.items);
  forms.n_items = 1 + (int)parameters.n_items;
  return forms;
}

/**
 * inf_placeholders_expand:
 * @command: a program and its arguments, up to %NULL or the first word without @prefix
 * @expanded: receives a new string at the index of each argument that may have a placeholder
 */
void
inf_placeholders_expand (char *const *command, const char *prefix, const char *number,
                         const char *value, InfBatchValues kind, char **expanded)
{
  char *buffer = inf_step_need (strdup (value));
  Forms forms = kind == INF_BATCH_VALUES_PARAMETERS ? list_named_forms (buffer, number)
                                                    : list_unnamed_forms (value, buffer, number);
  size_t prefix_bytes = strlen (prefix);
  size_t n_words = 0;

  while (command[n_words] && strncmp (command[n_words], prefix, prefix_bytes) == 0)
    n_words++;
  size_t code = find_shell_code (command, n_words, prefix_bytes);
  for (size_t i = 1; i < n_words; i++)
    {
      const char *word = command[i] + prefix_bytes;
      bool is_command_line = kind == INF_BATCH_VALUES_LINES && strcmp (word, "{}") == 0;
      size_t size_bytes;

      if (!strchr (word, '{'))
        continue;
      FILE *stream = inf_step_need (open_memstream (&expanded[i], &size_bytes));
      fputs (prefix, stream);
      if (i == code && !is_command_line)
        put_shell_code (word, &forms, stream);
      else
        put_word (word, &forms, stream);
      if (fclose (stream) != 0)
        expanded[i] = NULL;
      inf_step_need (expanded[i]);
    }
  free (buffer);
}
