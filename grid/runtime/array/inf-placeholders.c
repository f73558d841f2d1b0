#include "grid/runtime/array/inf-placeholders.h"

#include "grid/runtime/step/inf-step-frame.h"

#include <stdlib.h>
#include <string.h>

/* Replaces {}, {.}, {/}, {/.} and {#} in the arguments of an array task, as GNU parallel does. */

#define N_FORMS 5
#define MAX_DEPTH 64
#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./+-"
#define VARIABLE "INFINITY_VALUE_%d"

static const char *const forms[N_FORMS] = { "{}", "{.}", "{/}", "{/.}", "{#}" };

/* Returns the index of the placeholder that @text starts with, or -1. ${#} is the shell's. */
static int
find_form (const char *text, char previous)
{
  for (int i = 0; *text == '{' && i < N_FORMS; i++)
    if (strncmp (text, forms[i], strlen (forms[i])) == 0)
      return previous == '$' && text[1] == '#' ? -1 : i;
  return -1;
}

static bool
is_shell (const char *word)
{
  return inf_step_is_listed ("sh,bash,dash,ash,ksh,zsh", basename (word), strlen (basename (word)));
}

/* Returns the index of the command string of `sh -c`, or 0. The shell may follow a wrapper such as
 * env. */
static size_t
find_shell_code (char *const *words, size_t n_words, size_t prefix_bytes)
{
  bool follows_shell = false, has_code = false;

  for (size_t i = 0; i < n_words; i++)
    {
      const char *word = words[i] + prefix_bytes;
      bool is_option = follows_shell && (*word == '-' || *word == '+');

      if (!is_option && has_code)
        return i;
      if (!is_option)
        follows_shell = is_shell (word);
      else if (word[1] == '-')
        i += strcmp (word, "--rcfile") == 0 || strcmp (word, "--init-file") == 0;
      else
        {
          has_code |= strchr (word, 'c') != NULL;
          i += strpbrk (word, "oO") != NULL;
        }
    }
  return 0;
}

static bool
is_plain (const char *value)
{
  return *value && !value[strspn (value, PLAIN_CHARACTERS)];
}

typedef struct
{
  const char *start, *end;
  bool is_quoted;
} HereDocument;

/* If @at opens a here-document, writes that without quotes, which would disable variables. Returns
 * the length of what it has replaced. */
static size_t
open_here_document (const char *at, HereDocument *document, FILE *stream)
{
  size_t n_before = 2 + strspn (at + 2, "- "), n_quotes = strspn (at + n_before, "'\"\\");
  const char *name = at + n_before + n_quotes;
  size_t length = strspn (name, PLAIN_CHARACTERS);

  for (const char *line = name; length > 0 && (line = strchr (line, '\n'));)
    {
      line += 1 + (at[2] == '-' ? strspn (line + 1, "\t") : 0);
      if (strcspn (line, "\n") != length || strncmp (line, name, length) != 0)
        continue;
      *document = (HereDocument){ strchr (name, '\n') + 1, line, n_quotes > 0 };
      fprintf (stream, "%.*s%.*s", (int)n_before, at, (int)length, name);
      return n_before + n_quotes + length + (n_quotes > 0 && name[length] == name[-1]);
    }
  return 0;
}

/* Values with special characters are inserted as variables, so this shell does not parse them.
 * Code that evaluates its arguments still can: a nested `sh -c`, eval, or arithmetic in bash. */
static void
put_shell_code (const char *code, char *const values[N_FORMS], FILE *stream)
{
  char closers[MAX_DEPTH] = ""; /* the characters that end the open quotes, brackets and comments */
  size_t depth = 0, length;
  HereDocument document = { code, code };

  for (int i = 0; i < N_FORMS; i++)
    if (!is_plain (values[i]) && strstr (code, forms[i]))
      {
        fprintf (stream, "export " VARIABLE "=", i);
        inf_step_put_quoted (values[i], stream);
        fputs ("; ", stream);
      }
  for (const char *at = code; *at; at++)
    {
      bool is_in_document = at >= document.start && at < document.end;
      char closer = is_in_document ? '"' : closers[depth], previous = at > code ? at[-1] : ' ';
      int form = find_form (at, previous);

      if (form >= 0)
        {
          if (is_plain (values[form]))
            fputs (values[form], stream);
          else
            fprintf (stream,
                     closer == '"'    ? "${" VARIABLE "}"
                     : closer == '\'' ? "'\"${" VARIABLE "}\"'"
                                      : "\"${" VARIABLE "}\"",
                     form);
          at += strlen (forms[form]) - 1;
          continue;
        }
      if ((!closer || closer == ')') && previous != '<' && strncmp (at, "<<", 2) == 0
          && at >= document.end && (length = open_here_document (at, &document, stream)) > 0)
        {
          at += length - 1;
          continue;
        }
      if (is_in_document && document.is_quoted && strchr ("$`\\", *at))
        fputc ('\\', stream);
      fputc (*at, stream);
      if (is_in_document)
        continue;
      if (*at == closer)
        depth--;
      else if (closer == '\'' || closer == '\n' || depth + 1 == MAX_DEPTH)
        continue;
      else if (*at == '\\' && at[1])
        fputc (*++at, stream);
      else if (*at == '(' && (closer != '"' || previous == '$'))
        closers[++depth] = ')';
      else if (*at == '"' || *at == '`' || (*at == '\'' && closer != '"'))
        closers[++depth] = *at;
      else if (*at == '#' && closer != '"' && strchr (" \t\n;", previous))
        closers[++depth] = '\n';
    }
}

static void
put_word (const char *word, char *const values[N_FORMS], FILE *stream)
{
  const char *start = word;

  for (int form; *word; word += form < 0 ? 1 : strlen (forms[form]))
    if ((form = find_form (word, word > start ? word[-1] : ' ')) < 0)
      fputc (*word, stream);
    else
      fputs (values[form], stream);
}

/**
 * inf_placeholders_expand:
 * @command: a program and its arguments, up to %NULL or the first word without @prefix
 * @is_line: whether @value is a line of a file, which `sh -c {}` runs as a command
 * @expanded: receives a new string at the index of each argument that may have a placeholder
 */
void
inf_placeholders_expand (char *const *command, const char *prefix, const char *number,
                         const char *value, bool is_line, char **expanded)
{
  const char *dot = strrchr (basename (value), '.');
  char *stem = inf_step_need (strndup (value, dot ? (size_t)(dot - value) : strlen (value)));
  char *const values[N_FORMS]
      = { (char *)value, stem, basename (value), basename (stem), (char *)number };
  size_t n_words = 0, prefix_bytes = strlen (prefix), size_bytes;

  while (command[n_words] && strncmp (command[n_words], prefix, prefix_bytes) == 0)
    n_words++;
  size_t code = find_shell_code (command, n_words, prefix_bytes);
  for (size_t i = 1; i < n_words; i++)
    {
      const char *word = command[i] + prefix_bytes;

      if (!strchr (word, '{'))
        continue;
      FILE *stream = inf_step_need (open_memstream (&expanded[i], &size_bytes));
      fputs (prefix, stream);
      if (i == code && !(is_line && strcmp (word, "{}") == 0))
        put_shell_code (word, values, stream);
      else
        put_word (word, values, stream);
      inf_step_need (fclose (stream) == 0 ? expanded[i] : NULL);
    }
  free (stem);
}
