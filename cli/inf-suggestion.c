#include "cli/inf-suggestion.h"

#include <string.h>

#define NO_MATCH G_MAXSIZE
#define ABBREVIATION (NO_MATCH - 1)

/* Counts the insertions, deletions, substitutions and swaps of adjacent characters that turn @a
 * into @b (the optimal string alignment distance). */
static gsize
count_edits (const char *a, const char *b)
{
  gsize n_rows = strlen (a) + 1, n_columns = strlen (b) + 1;
  g_autofree gsize *table = g_new (gsize, n_rows * n_columns);

  for (gsize i = 0; i < n_rows; i++)
    for (gsize j = 0; j < n_columns; j++)
      {
        gsize *cell = table + i * n_columns + j;

        if (i == 0 || j == 0)
          {
            *cell = i + j;
            continue;
          }
        const gsize *above = cell - n_columns;
        *cell = MIN (MIN (*above, cell[-1]) + 1, above[-1] + (a[i - 1] != b[j - 1]));
        if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
          *cell = MIN (*cell, *(above - n_columns - 2) + 1);
      }
  return table[n_rows * n_columns - 1];
}

/* Checks whether @typed is @name with letters left out, such as "rm" for "remove". */
static gboolean
is_abbreviation (const char *typed, const char *name)
{
  if (*typed != *name)
    return FALSE;
  for (; *typed && *name; name++)
    if (*typed == *name)
      typed++;
  return !*typed;
}

/* Returns how much @typed differs from @name. A lower value means more similar. */
static gsize
get_distance (const char *typed, const char *name)
{
  gsize n_edits = count_edits (typed, name);

  if (n_edits <= (strlen (typed) < 6 ? 1 : 2))
    return n_edits;
  return is_abbreviation (typed, name) ? ABBREVIATION : NO_MATCH;
}

/**
 * inf_suggestion_find:
 * @names: (element-type utf8): the valid names; only the last word of each is compared
 *
 * Returns: (transfer full) (element-type utf8): the names that are most similar to @typed, in
 *   their original order; empty if none is similar
 */
GPtrArray *
inf_suggestion_find (const char *typed, GPtrArray *names)
{
  GPtrArray *found = g_ptr_array_new_with_free_func (g_free);
  g_autofree char *lower = g_ascii_strdown (typed, -1);
  gsize best = ABBREVIATION;

  for (guint i = 0; strlen (lower) > 1 && i < names->len; i++)
    {
      const char *name = names->pdata[i], *space = strrchr (name, ' ');
      gsize distance = get_distance (lower, space ? space + 1 : name);

      if (distance > best || g_ptr_array_find_with_equal_func (found, name, g_str_equal, NULL))
        continue;
      if (distance < best)
        g_ptr_array_set_size (found, 0);
      best = distance;
      g_ptr_array_add (found, g_strdup (name));
    }
  return found;
}

/**
 * inf_suggestion_format:
 * @prefix: text to put before each suggestion
 *
 * Returns: (transfer full): the end of an error message, such as "; did you mean 'a' or 'b'?", or
 *   "" if there are no @suggestions
 */
char *
inf_suggestion_format (const char *prefix, GPtrArray *suggestions)
{
  GString *text = g_string_new (NULL);

  for (guint i = 0; i < suggestions->len; i++)
    {
      gboolean is_last = i + 1 == suggestions->len;
      const char *separator = is_last ? " or " : ", ";

      g_string_append_printf (text, "%s'%s%s'%s", i == 0 ? "; did you mean " : separator, prefix,
                              (char *)suggestions->pdata[i], is_last ? "?" : "");
    }
  return g_string_free (text, FALSE);
}
