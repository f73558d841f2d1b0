#include "grid/runtime/step/inf-step-text.h"

#include <stdio.h>
#include <string.h>

bool
inf_step_has_prefix (const char *text, const char *prefix)
{
  return strncmp (text, prefix, strlen (prefix)) == 0;
}

/* Returns whether the comma-separated @list has the first @length bytes of @name as an item. Of an
 * item such as NAME=VALUE, only the name is compared. @list may be NULL. */
bool
inf_step_is_listed (const char *list, const char *name, size_t length)
{
  const char *item = list;

  while (item)
    {
      const char *comma = strchr (item, ',');

      if (strcspn (item, ",=") == length && strncmp (item, name, length) == 0)
        return true;
      item = comma ? comma + 1 : NULL;
    }
  return false;
}

/* @strings: (array zero-terminated=1) */
int
inf_step_count_strings (char **strings)
{
  int n = 0;

  while (strings[n])
    n++;
  return n;
}

/* Writes @word quoted for a shell, and a space. */
void
inf_step_put_quoted (const char *word, FILE *stream)
{
  fputc ('\'', stream);
  for (const char *c = word; *c != '\0'; c++)
    {
      /* A single quote cannot be escaped inside single quotes, so it goes in double ones. */
      if (*c == '\'')
        fputs ("'\"'\"'", stream);
      else
        fputc (*c, stream);
    }
  fputs ("' ", stream);
}
