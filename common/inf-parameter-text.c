#include "common/inf-parameter-text.h"

#include <stdlib.h>
#include <string.h>

/* A task of --sweep or --each-row has one text as its value, like any other array task:
 *
 *   mass=0.5 name='O''Brien, J'
 *
 * Users read it in lists of tasks, and the task runner decodes it. The runner cannot link GLib. */

#define NEEDS_QUOTES " \t\n='"

/* Returns: the end of what was written at @out */
static char *
write_word (char *out, const char *word)
{
  if (*word && !strpbrk (word, NEEDS_QUOTES))
    return stpcpy (out, word);
  *out++ = '\'';
  for (const char *at = word; *at; at++)
    {
      if (*at == '\'')
        *out++ = '\'';
      *out++ = *at;
    }
  *out++ = '\'';
  return out;
}

/* Returns: (transfer full): the text for @parameters, for free() or g_free() */
char *
inf_parameter_text_join (const InfParameters *parameters)
{
  size_t max_bytes = 1;

  for (size_t i = 0; i < parameters->n_items; i++)
    max_bytes += 2 * (strlen (parameters->items[i].name) + strlen (parameters->items[i].value))
                 + strlen (" ''=''");
  char *text = malloc (max_bytes);
  if (!text)
    abort ();

  char *out = text;
  for (size_t i = 0; i < parameters->n_items; i++)
    {
      if (i > 0)
        *out++ = ' ';
      out = write_word (out, parameters->items[i].name);
      *out++ = '=';
      out = write_word (out, parameters->items[i].value);
    }
  *out = '\0';
  return text;
}

/* Decodes the word at @word in place, up to @end or the end of the text.
 * Returns: the start of the next word */
static char *
decode_word (char *word, char end)
{
  char *out = word;
  char *at = word;
  bool is_quoted = false;

  for (; *at && (is_quoted || *at != end); at++)
    {
      if (*at != '\'')
        *out++ = *at;
      else if (is_quoted && at[1] == '\'')
        *out++ = *at++;
      else
        is_quoted = !is_quoted;
    }
  char *next = *at ? at + 1 : at;
  *out = '\0';
  return next;
}

/**
 * inf_parameter_text_split:
 * @text: untrusted; it is overwritten with the names and values
 * @parameters: (out caller-allocates): points into @text
 */
void
inf_parameter_text_split (char *text, InfParameters *parameters)
{
  char *name = text;

  parameters->n_items = 0;
  while (*name && parameters->n_items < INF_PARAMETER_TEXT_MAX_PARAMETERS)
    {
      char *value = decode_word (name, '=');

      parameters->items[parameters->n_items] = (InfParameter){ name, value };
      parameters->n_items++;
      name = decode_word (value, ' ');
    }
}

/* Returns whether @text starts with {@name}. After a @previous "$", that is a shell's variable. */
bool
inf_parameter_text_is_placeholder (const char *text, char previous, const char *name)
{
  if (*text != '{' || previous == '$')
    return false;
  size_t length = strlen (name);
  return strncmp (text + 1, name, length) == 0 && text[1 + length] == '}';
}
