#include "tasks/integers/inf-short-decimal.h"

#include <stdio.h>
#include <string.h>

/* Appends less significant digits. */
void
inf_short_decimal_append (InfShortDecimal *decimal, const char *digits, size_t n_digits)
{
  size_t n_last = n_digits < sizeof decimal->last ? n_digits : sizeof decimal->last;
  size_t n_older = sizeof decimal->last - n_last;

  for (size_t i = 0; i < n_digits && decimal->n_digits + i < INF_SHORT_DECIMAL_MAX_DIGITS; i++)
    decimal->first[decimal->n_digits + i] = digits[i];
  memmove (decimal->last, decimal->last + n_last, n_older);
  memcpy (decimal->last + n_older, digits + n_digits - n_last, n_last);
  decimal->n_digits += n_digits;
}

/**
 * inf_short_decimal_format:
 * @ret_text: (out): the integer, or its ends, as in "-123456…654321"
 *
 * Returns: whether @ret_text has all digits
 */
bool
inf_short_decimal_format (const InfShortDecimal *decimal,
                          char ret_text[INF_SHORT_DECIMAL_TEXT_SIZE])
{
  const char *sign = decimal->is_negative ? "-" : "";
  bool is_complete = decimal->n_digits <= INF_SHORT_DECIMAL_MAX_DIGITS;

  if (is_complete)
    snprintf (ret_text, INF_SHORT_DECIMAL_TEXT_SIZE, "%s%s", sign, decimal->first);
  else
    snprintf (ret_text, INF_SHORT_DECIMAL_TEXT_SIZE, "%s%.*s…%.*s", sign,
              INF_SHORT_DECIMAL_END_DIGITS, decimal->first, INF_SHORT_DECIMAL_END_DIGITS,
              decimal->last);
  return is_complete;
}
