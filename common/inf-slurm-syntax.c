#include "common/inf-slurm-syntax.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define MAX_TIME_FIELD 999999999
#define DEFAULT_SIGNAL_LEAD_S 60
/* One exbibyte, which keeps sums of sizes from overflowing. */
#define MAX_MEMORY_BYTES 0x1p60

typedef enum
{
  DAYS,
  HOURS,
  MINUTES,
  SECONDS,
  N_TIME_UNITS,
} TimeUnit;

static const struct
{
  char letter;    /* as in "1d2h" */
  char separator; /* before the next unit, as in "1-2:30" */
  uint64_t seconds;
} time_units[N_TIME_UNITS] = {
  [DAYS] = { 'd', '-', 86400 },
  [HOURS] = { 'h', ':', 3600 },
  [MINUTES] = { 'm', ':', 60 },
  [SECONDS] = { 's', ':', 1 },
};

/* One item of --array, such as "10-20:2". */
typedef struct
{
  unsigned first;
  unsigned last;
  unsigned stride;
} Span;

static bool
is_digit (char character)
{
  return character >= '0' && character <= '9';
}

/* Advances @text if it starts with @expected. Returns whether it did. */
static bool
skip (const char **text, char expected)
{
  if (**text != expected)
    return false;
  (*text)++;
  return true;
}

/* Reads a decimal number below 2^31, and advances @text. */
bool
inf_slurm_read_number (const char **text, unsigned *ret_number)
{
  char *end;

  if (!is_digit (**text))
    return false;
  unsigned long long number = strtoull (*text, &end, 10);
  if (number > INF_SLURM_MAX_INDEX)
    return false;
  *text = end;
  *ret_number = (unsigned)number;
  return true;
}

/* In Slurm's notation, the separators decide what the first number means. */
static TimeUnit
find_first_unit (const char *text)
{
  bool has_two_colons = strchr (text, ':') != strrchr (text, ':');

  if (strchr (text, '-'))
    return DAYS;
  return has_two_colons ? HOURS : MINUTES;
}

static bool
parse_time_with_separators (const char *text, uint64_t *ret_seconds)
{
  uint64_t seconds = 0;

  for (TimeUnit unit = find_first_unit (text); unit < N_TIME_UNITS; unit++)
    {
      unsigned number;

      if (!inf_slurm_read_number (&text, &number) || number > MAX_TIME_FIELD)
        return false;
      seconds += number * time_units[unit].seconds;
      if (*text == '\0')
        {
          *ret_seconds = seconds;
          return true;
        }
      if (!skip (&text, time_units[unit].separator))
        return false;
    }
  return false;
}

static bool
parse_time_with_letters (const char *text, uint64_t *ret_seconds)
{
  uint64_t seconds = 0;

  do
    {
      TimeUnit unit = DAYS;
      unsigned number;

      if (!inf_slurm_read_number (&text, &number))
        return false;
      while (unit < N_TIME_UNITS && time_units[unit].letter != *text)
        unit++;
      if (unit == N_TIME_UNITS)
        return false;
      seconds += number * time_units[unit].seconds;
      text++;
    }
  while (*text != '\0');
  *ret_seconds = seconds;
  return true;
}

/* @text: M, M:S, H:M:S, D-H, D-H:M or D-H:M:S as in Slurm, or numbers with units such as 1h30m */
bool
inf_slurm_parse_time (const char *text, uint64_t *ret_seconds)
{
  return parse_time_with_separators (text, ret_seconds)
         || parse_time_with_letters (text, ret_seconds);
}

/* Reads a number such as "1.5". strtod() would expect the decimal point of the user's language. */
static bool
read_decimal (const char **text, double *ret_number)
{
  double number = 0;

  if (!is_digit (**text))
    return false;
  for (; is_digit (**text); (*text)++)
    number = number * 10 + (**text - '0');
  if (skip (text, '.'))
    for (double weight = 0.1; is_digit (**text); (*text)++)
      {
        number += weight * (**text - '0');
        weight /= 10;
      }
  *ret_number = number;
  return true;
}

/* Returns the bytes in a unit such as "G", "gb" or "GiB", or 0 if @text is not a unit. */
static uint64_t
parse_memory_unit (const char *text)
{
  static const char *const prefixes[] = { "K", "M", "G", "T", NULL };
  uint64_t size_bytes = 1;

  if (*text == '\0')
    return 1024 * 1024;
  if (strcasecmp (text, "B") == 0)
    return 1;
  const char *suffix = text + 1;
  if (*suffix != '\0' && strcasecmp (suffix, "B") != 0 && strcasecmp (suffix, "iB") != 0)
    return 0;
  for (const char *const *prefix = prefixes; *prefix; prefix++)
    {
      size_bytes *= 1024;
      if (strncasecmp (text, *prefix, 1) == 0)
        return size_bytes;
    }
  return 0;
}

/* @text: a number of MiB, or a size with a unit such as "1.5G" */
bool
inf_slurm_parse_memory (const char *text, uint64_t *ret_size_bytes)
{
  double number;

  if (!read_decimal (&text, &number))
    return false;
  uint64_t unit_bytes = parse_memory_unit (text);
  double size_bytes = number * (double)unit_bytes;
  if (unit_bytes == 0 || size_bytes > MAX_MEMORY_BYTES)
    return false;
  *ret_size_bytes = (uint64_t)size_bytes;
  return true;
}

/* Reads a signal such as "USR1", "SIGUSR1" or "10", up to an "@". */
static bool
read_signal (const char **text, int *ret_number)
{
  unsigned number;

  if (inf_slurm_read_number (text, &number))
    {
      *ret_number = (int)number;
      return number > 0 && number <= SIGSYS;
    }
  if (strncasecmp (*text, "SIG", strlen ("SIG")) == 0)
    *text += strlen ("SIG");
  size_t length = strcspn (*text, "@");
  for (int candidate = 1; candidate <= SIGSYS; candidate++)
    {
      const char *name = sigabbrev_np (candidate);

      if (name && strlen (name) == length && strncasecmp (*text, name, length) == 0)
        {
          *text += length;
          *ret_number = candidate;
          return true;
        }
    }
  return false;
}

/* @text: [FLAGS:]SIGNAL[@SECONDS]. The flag B selects the script. R concerns Slurm's reservations,
 * and is ignored. */
bool
inf_slurm_parse_signal (const char *text, InfSlurmSignal *ret_signal)
{
  InfSlurmSignal parsed = { .lead_s = DEFAULT_SIGNAL_LEAD_S };
  size_t n_flags = strspn (text, "BRbr");

  if (n_flags > 0 && text[n_flags] == ':')
    {
      parsed.is_for_script = strcspn (text, "Bb") < n_flags;
      text += n_flags + strlen (":");
    }
  if (!read_signal (&text, &parsed.number))
    return false;
  if (skip (&text, '@') && !inf_slurm_read_number (&text, &parsed.lead_s))
    return false;
  if (*text != '\0')
    return false;
  *ret_signal = parsed;
  return true;
}

static bool
is_variable_name (const char *name, size_t length)
{
  static const char allowed[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

  return length > 0 && !is_digit (*name) && strspn (name, allowed) >= length;
}

/* Returns the closing quote if all of the item's @value is quoted, and otherwise NULL. */
static const char *
find_closing_quote (const char *value)
{
  if (*value != '"' && *value != '\'')
    return NULL;
  const char *quote = strchr (value + 1, *value);
  if (!quote)
    return NULL;
  bool ends_item = quote[1] == ',' || quote[1] == '\0';
  return ends_item ? quote : NULL;
}

/**
 * inf_slurm_read_export_item:
 * @list: (inout): the rest of a value of --export, such as "ALL,A='b,c'"
 * @item: (out): NAME or NAME=VALUE, without the quotes. It must be as large as @list
 *
 * Returns: whether the name is valid. @list advances either way
 */
bool
inf_slurm_read_export_item (const char **list, char *item)
{
  const char *start = *list;
  size_t name_length = strcspn (start, "=,");
  const char *end = start + strcspn (start, ",");
  const char *quote = NULL;

  if (start[name_length] == '=')
    quote = find_closing_quote (start + name_length + 1);
  if (quote)
    {
      const char *value = start + name_length + strlen ("='");

      item = mempcpy (item, start, name_length + 1);
      item = mempcpy (item, value, (size_t)(quote - value));
      end = quote + 1;
    }
  else
    item = mempcpy (item, start, (size_t)(end - start));
  *item = '\0';
  *list = end;
  skip (list, ',');
  return is_variable_name (start, name_length);
}

/* Reads FIRST, FIRST-LAST or FIRST-LAST:STRIDE. */
static bool
read_span (const char **text, Span *span)
{
  if (!inf_slurm_read_number (text, &span->first))
    return false;
  span->last = span->first;
  span->stride = 1;
  if (!skip (text, '-'))
    return true;
  if (!inf_slurm_read_number (text, &span->last))
    return false;
  if (skip (text, ':') && !inf_slurm_read_number (text, &span->stride))
    return false;
  return span->last >= span->first && span->stride > 0;
}

static int
compare_indices (const void *a, const void *b)
{
  return *(const int *)a - *(const int *)b;
}

/* Sorts @indices and removes repetitions. Returns how many remain. */
static unsigned
sort_unique (uint32_t *indices, unsigned n_indices)
{
  unsigned n_unique = 0;

  qsort (indices, n_indices, sizeof *indices, compare_indices);
  for (unsigned i = 0; i < n_indices; i++)
    if (n_unique == 0 || indices[i] != indices[n_unique - 1])
      indices[n_unique++] = indices[i];
  return n_unique;
}

/**
 * inf_slurm_parse_range:
 * @text: as for --array, such as "1,3,10-20:2%4"
 * @ret_indices: (out): ascending and without repetitions; free() it, even after a failure
 * @ret_max_running: (out): the number after "%"; unchanged without one
 *
 * Returns: the number of indices; 0 if @text is invalid, and above @max_indices if it has too many
 */
unsigned
inf_slurm_parse_range (const char *text, unsigned max_indices, uint32_t **ret_indices,
                       unsigned *ret_max_running)
{
  bool has_brackets = skip (&text, '[');
  unsigned n_indices = 0;

  *ret_indices = NULL;
  do
    {
      Span span;

      if (!read_span (&text, &span))
        return 0;
      unsigned n_added = (span.last - span.first) / span.stride + 1;
      if (n_added > max_indices - n_indices)
        return max_indices + 1;
      uint32_t *indices = reallocarray (*ret_indices, n_indices + n_added, sizeof *indices);
      if (!indices)
        return max_indices + 1;
      *ret_indices = indices;
      for (unsigned i = 0; i < n_added; i++)
        indices[n_indices++] = span.first + i * span.stride;
    }
  while (skip (&text, ','));

  if (has_brackets && !skip (&text, ']'))
    return 0;
  if (skip (&text, '%') && !inf_slurm_read_number (&text, ret_max_running))
    return 0;
  if (*text != '\0')
    return 0;
  return sort_unique (*ret_indices, n_indices);
}

/* Returns whether @range is invalid because a number is above %INF_SLURM_MAX_INDEX. */
bool
inf_slurm_has_large_number (const char *range)
{
  const char *at = range;
  unsigned number;

  while (*at)
    if (!is_digit (*at))
      at++;
    else if (!inf_slurm_read_number (&at, &number))
      return true;
  return false;
}

/* Returns the SLURM_ARRAY_TASK_STEP of a valid @range: its first stride, or 1 if it has none. */
unsigned
inf_slurm_find_stride (const char *range)
{
  const char *colon = strchr (range, ':');

  return colon ? (unsigned)strtoul (colon + 1, NULL, 10) : 1;
}
