#include "grid/runtime/step/inf-step-shell.h"

#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-text.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* MPI launchers give their remote shell a line such as
 *
 *   PATH=/opt/mpi/bin:$PATH ; export PATH ; /opt/mpi/bin/orted -mca ess "env"
 *
 * A container image may have no shell, so lines of this form are run directly: assignments and
 * exports, followed by one command. Any other line goes to /bin/sh. */

#define MAX_WORDS 4096
#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define BLANKS " \t"
/* Only a real shell can interpret these characters. */
#define SPECIAL_IN_DOUBLE_QUOTES "\\`"
#define SPECIAL_WITHOUT_QUOTES "\\`$|&<>(){}*?[~#!\n"

/* Returns the length of the variable name that @text starts with, or 0. */
static size_t
measure_name (const char *text)
{
  return isdigit ((unsigned char)*text) ? 0 : strspn (text, NAME_CHARACTERS);
}

static bool
is_assignment (const char *text)
{
  size_t length = measure_name (text);

  return length > 0 && text[length] == '=';
}

/* Expands NAME, {NAME} or {NAME:-} after a "$". Returns the rest of the line, or NULL. */
static const char *
expand_variable (const char *text, FILE *word)
{
  bool has_braces = *text == '{';
  const char *start = has_braces ? text + 1 : text;
  size_t length = measure_name (start);
  const char *rest = start + length;

  if (length == 0)
    return NULL;

  char *name = inf_step_need (strndup (start, length));
  fputs (getenv (name) ?: "", word);
  free (name);

  if (!has_braces)
    return rest;
  if (inf_step_has_prefix (rest, ":-"))
    rest += strlen (":-");
  return *rest == '}' ? rest + 1 : NULL;
}

/* @quote: the character that has opened the current quotes, or NUL */
static bool
needs_shell (char c, char quote)
{
  if (quote == '\'')
    return false;
  if (quote == '"')
    return strchr (SPECIAL_IN_DOUBLE_QUOTES, c) != NULL;
  return strchr (SPECIAL_WITHOUT_QUOTES, c) != NULL;
}

/* Writes the first word of @text to @word, without its quotes and with its variables expanded.
 * Returns the rest of the line, or NULL if the word needs a real shell. */
static const char *
expand_word (const char *text, FILE *word)
{
  bool is_value = is_assignment (text);
  char quote = '\0';

  while (*text != '\0')
    {
      char c = *text;
      bool is_quoted = quote != '\0';
      /* A shell would split an unquoted variable into words, except in an assignment. */
      bool may_expand = quote == '"' || (!is_quoted && is_value);

      if (!is_quoted && strchr (BLANKS ";", c))
        break;
      text++;
      if (c == quote)
        quote = '\0';
      else if (!is_quoted && (c == '"' || c == '\''))
        quote = c;
      else if (c == '$' && may_expand)
        {
          text = expand_variable (text, word);
          if (!text)
            return NULL;
        }
      else if (needs_shell (c, quote))
        return NULL;
      else
        fputc (c, word);
    }
  return quote == '\0' ? text : NULL;
}

/* Reads one word and advances @line. Returns NULL if the word needs a real shell. */
static char *
read_word (const char **line)
{
  char *word = NULL;
  size_t size_bytes;
  FILE *stream = inf_step_need (open_memstream (&word, &size_bytes));
  const char *rest = expand_word (*line, stream);

  if (fclose (stream) != 0 || !rest)
    {
      free (word);
      return NULL;
    }
  *line = rest;
  return word;
}

/* Applies the line's assignments and fills in @argv. Returns false if the line needs a real
 * shell. */
static bool
parse_line (const char *line, char *argv[MAX_WORDS])
{
  bool is_in_export = false;
  size_t n_words = 0;

  for (;;)
    {
      bool is_in_command = n_words > 0;

      line += strspn (line, BLANKS);
      if (*line == '\0')
        break;
      if (*line == ';')
        {
          if (is_in_command)
            return false;
          is_in_export = false;
          line++;
          continue;
        }
      if (n_words + 1 >= MAX_WORDS)
        return false;

      bool sets_variable = !is_in_command && is_assignment (line);
      char *word = read_word (&line);
      if (!word)
        return false;
      /* Every assignment is exported, so the names after "export" are skipped. */
      if (sets_variable)
        putenv (word);
      else if (!is_in_command && strcmp (word, "export") == 0)
        is_in_export = true;
      else if (!is_in_export)
        argv[n_words++] = word;
    }
  argv[n_words] = NULL;
  return n_words > 0;
}

static char **
copy_environment (void)
{
  size_t size_bytes = ((size_t)inf_step_count_strings (environ) + 1) * sizeof *environ;
  char **copy = inf_step_need (malloc (size_bytes));

  memcpy (copy, environ, size_bytes);
  return copy;
}

/* Replaces this process with the shell command @line. Returns an exit status if that fails. */
int
inf_step_shell_exec (const char *line)
{
  static char *argv[MAX_WORDS];
  char **original_env = copy_environment ();
  bool is_simple = parse_line (line, argv);

  if (is_simple)
    execvp (argv[0], argv);
  int command_errno = errno;
  /* A command that was not found may be built into the shell. */
  execle ("/bin/sh", "sh", "-c", line, (char *)NULL, original_env);
  if (is_simple)
    errno = command_errno;
  inf_step_fail ("cannot run '%s'", is_simple ? argv[0] : "/bin/sh");
  return INF_STEP_EXIT_NOT_FOUND;
}
