#include "common/inf-slurm-syntax.h"

#include <stdlib.h>
#include <string.h>

/* The syntax of sbatch(1). The static infinity-step uses it too, so it must not use GLib. */

/* Copies the next word of a directive to @word, which must be as large as @line, and advances
 * @line. Unlike in a shell, nothing is expanded, and a "#" within a word starts a comment. Returns
 * false if a quote is not closed. */
bool
inf_slurm_read_word (const char **line, char *word)
{
  const char *at = *line;
  char quote = '\0';

  for (; *at && (quote || at == *line || !strchr (" \t#", *at)); at++)
    if (*at == '\\' && at[1])
      *word++ = *++at;
    else if (quote ? *at == quote : *at == '"' || *at == '\'')
      quote = quote ? '\0' : *at;
    else
      *word++ = *at;
  *word = '\0';
  at += strspn (at, " \t");
  *line = *at == '#' ? "" : at;
  return !quote;
}

static bool
read_number (const char **text, unsigned *ret_number)
{
  if (**text < '0' || **text > '9')
    return false;
  unsigned long long number = strtoull (*text, (char **)text, 10);
  *ret_number = (unsigned)number;
  return number <= INT32_MAX;
}

static bool
skip (const char **text, char expected)
{
  return **text == expected && (*text)++;
}

/* @text: M, M:S, H:M:S, D-H, D-H:M or D-H:M:S */
bool
inf_slurm_parse_time (const char *text, uint64_t *ret_seconds)
{
  static const uint64_t unit_seconds[] = { 86400, 3600, 60, 1 };
  unsigned unit = strchr (text, '-') ? 0 : strchr (text, ':') != strrchr (text, ':') ? 1 : 2;
  uint64_t seconds = 0;

  for (unsigned number; unit < 4 && read_number (&text, &number) && number < 1000000000; unit++)
    {
      seconds += number * unit_seconds[unit];
      if (!*text)
        *ret_seconds = seconds;
      if (!skip (&text, unit == 0 ? '-' : ':'))
        return !*text;
    }
  return false;
}

static int
compare_indices (const void *a, const void *b)
{
  return *(const int *)a - *(const int *)b;
}

/**
 * inf_slurm_parse_range:
 * @text: as for --array, such as "1,3,10-20:2%4"
 * @ret_indices: (out): ascending and without repetitions; free() it, even after a failure
 *
 * Returns: the number of indices; 0 if @text is invalid, and above @max_indices if it has too many
 */
unsigned
inf_slurm_parse_range (const char *text, unsigned max_indices, uint32_t **ret_indices,
                       unsigned *ret_max_running)
{
  bool has_brackets = skip (&text, '[');
  unsigned n = 0, n_unique = 0;
  uint32_t *all = *ret_indices = NULL;

  do
    {
      unsigned first, step = 1;

      if (!read_number (&text, &first))
        return 0;
      unsigned last = first;
      if (skip (&text, '-')
          && !(read_number (&text, &last) && last >= first
               && (!skip (&text, ':') || (read_number (&text, &step) && step > 0))))
        return 0;
      if ((last - first) / step >= max_indices - n
          || !(all = realloc (all, (n + (last - first) / step + 1) * sizeof *all)))
        return max_indices + 1;
      *ret_indices = all;
      for (unsigned index = first; index <= last; index += step)
        all[n++] = index;
    }
  while (skip (&text, ','));
  if ((has_brackets && !skip (&text, ']'))
      || (skip (&text, '%') && !read_number (&text, ret_max_running)) || *text)
    return 0;
  qsort (all, n, sizeof *all, compare_indices);
  for (unsigned i = 0; i < n; i++)
    if (n_unique == 0 || all[i] != all[n_unique - 1])
      all[n_unique++] = all[i];
  return n_unique;
}
