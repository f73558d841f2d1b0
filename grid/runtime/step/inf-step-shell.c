#include "grid/runtime/step/inf-step-shell.h"

#include "grid/runtime/step/inf-step-frame.h"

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
  size_t length = measure_name (text + has_braces);
  char *name = strndup (text + has_braces, length);
  const char *value = name ? getenv (name) : NULL;
  const char *rest = text + has_braces + length;

  free (name);
  fputs (value ? value : "", word);
  if (has_braces && strncmp (rest, ":-", 2) == 0)
    rest += 2;
  if (length == 0 || (has_braces && *rest++ != '}'))
    return NULL;
  return rest;
}

/* Reads one word and advances @line. Returns NULL if the word needs a real shell. */
static char *
read_word (const char **line)
{
  const char *next = *line;
  bool is_value = is_assignment (next);
  char *word = NULL, quote = 0;
  size_t size_bytes;
  FILE *stream = inf_step_need (open_memstream (&word, &size_bytes));

  while (next && *next && (quote || !strchr (" \t;", *next)))
    {
      char c = *next++;

      if (c == quote)
        quote = 0;
      else if (!quote && (c == '"' || c == '\''))
        quote = c;
      /* A shell would split an unquoted variable into words, except in an assignment. */
      else if (c == '$' && (quote == '"' || (!quote && is_value)))
        next = expand_variable (next, stream);
      else if (quote != '\'' && strchr (quote ? "\\`" : "\\`$|&<>(){}*?[~#!\n", c))
        next = NULL;
      else
        fputc (c, stream);
    }
  if (fclose (stream) != 0 || !next || quote)
    {
      free (word);
      return NULL;
    }
  *line = next;
  return word;
}

/* Applies the line's assignments and fills in @argv. Returns false if the line needs a real
 * shell. */
static bool
parse_line (const char *line, char *argv[MAX_WORDS])
{
  bool is_export = false;
  size_t n_words = 0;

  while (*(line += strspn (line, " \t")))
    {
      if (*line == ';' && n_words > 0)
        return false;
      if (*line == ';')
        {
          is_export = false;
          line++;
          continue;
        }
      bool sets_variable = n_words == 0 && is_assignment (line);
      char *word = n_words + 1 < MAX_WORDS ? read_word (&line) : NULL;
      if (!word)
        return false;
      if (sets_variable)
        putenv (word);
      else if (is_export || (n_words == 0 && strcmp (word, "export") == 0))
        is_export = true;
      else
        argv[n_words++] = word;
    }
  argv[n_words] = NULL;
  return n_words > 0;
}

static char **
copy_environment (void)
{
  size_t size_bytes = ((size_t)inf_step_count_strings (environ) + 1) * sizeof *environ;

  return memcpy (inf_step_need (malloc (size_bytes)), environ, size_bytes);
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
  int saved = errno;
  /* A command that was not found may be built into the shell. */
  execle ("/bin/sh", "sh", "-c", line, (char *)NULL, original_env);
  if (is_simple)
    errno = saved;
  inf_step_fail ("cannot run '%s'", is_simple ? argv[0] : "/bin/sh");
  return INF_STEP_EXIT_NOT_FOUND;
}
