#include "tasks/integers/inf-integer-parser.h"

#include "tasks/inf-builtin-memory.h"

#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The most decimal digits that always fit into 64 unsigned bits. */
#define WORD_DIGITS 19

/**
 * inf_integer_is_space:
 *
 * Returns: whether @c is white space in the C locale, regardless of the current locale
 */
bool
inf_integer_is_space (char c)
{
  return c == ' ' || (c >= '\t' && c <= '\r');
}

/* Returns false unless @text starts with eight digits. Combines them in pairs, three times, within
 * one word (Lemire, "Number Parsing at a Gigabyte per Second", 2021). */
static bool
append_eight_digits (const char *text, uint64_t *value)
{
  uint64_t word;

  memcpy (&word, text, sizeof word);
  word = le64toh (word) ^ 0x3030303030303030;
  if ((word | (word + 0x0606060606060606)) & 0xf0f0f0f0f0f0f0f0)
    return false;
  word = (word * 10 + (word >> 8)) & 0x00ff00ff00ff00ff;
  word = (word * 100 + (word >> 16)) & 0x0000ffff0000ffff;
  *value = *value * 100000000 + (uint32_t)(word * 10000 + (word >> 32));
  return true;
}

static void
add_big (const InfIntegerSink *sink, const char *digits, size_t n, bool negative)
{
  char *copy = inf_builtin_alloc (n + 1, 1);
  mpz_t value;

  memcpy (copy, digits, n);
  copy[n] = '\0';
  mpz_init_set_str (value, copy, 10);
  free (copy);
  if (negative)
    mpz_neg (value, value);
  sink->add_big (sink->data, value);
  mpz_clear (value);
}

/* Writes a shortened copy of the token at @found, with unprintable bytes escaped. */
static void
describe_found (const char *found, const char *end, char *ret_text, size_t size)
{
  size_t at = 0;
  int shown = 0;

  for (; found < end && !inf_integer_is_space (*found) && shown < 24; found++, shown++)
    {
      unsigned char c = (unsigned char)*found;

      if (c >= 0x20 && c < 0x7f)
        at += (size_t)snprintf (ret_text + at, size - at, "%c", c);
      else
        at += (size_t)snprintf (ret_text + at, size - at, "\\x%02x", c);
    }
  if (found < end && !inf_integer_is_space (*found))
    snprintf (ret_text + at, size - at, "...");
}

static void
set_problem (InfIntegerParse *parse, const char *token, const char *end)
{
  char found[120];

  describe_found (token, end, found, sizeof found);
  snprintf (parse->problem, sizeof parse->problem, "expected an integer, found '%s'", found);
}

/* Passes @token to @sink. Returns the end of the integer, or NULL if the token is invalid. */
static const char *
parse_token (const InfIntegerSink *sink, const char *token, const char *end, InfIntegerParse *parse)
{
  bool negative = *token == '-';
  const char *digits = token + (*token == '-' || *token == '+');
  const char *p = digits;
  uint64_t value = 0; /* wraps around if the integer is long */

  while (end - p >= 8 && append_eight_digits (p, &value))
    p += 8;
  for (; p < end && *p >= '0' && *p <= '9'; p++)
    value = value * 10 + (unsigned)(*p - '0');
  if (p == digits || (p < end && !inf_integer_is_space (*p)))
    {
      set_problem (parse, token, end);
      return NULL;
    }
  if ((size_t)(p - digits) > INF_INTEGER_MAX_DIGITS)
    {
      snprintf (parse->problem, sizeof parse->problem,
                "expected integers of at most %zu digits, found a longer one",
                INF_INTEGER_MAX_DIGITS);
      return NULL;
    }
  if (p - digits <= WORD_DIGITS && value <= INT64_MAX)
    sink->add_words (sink->data, &(int64_t){ negative ? -(int64_t)value : (int64_t)value }, 1);
  else
    add_big (sink, digits, (size_t)(p - digits), negative);
  return p;
}

/**
 * inf_integers_parse:
 * @text: decimal integers with optional signs, separated by white space
 * @size_bytes: the length of @text, whose end also ends the last integer
 * @parse: (out): the counts and any error
 *
 * Parses integers into @sink. It stops at the first invalid token, and @sink may already have the
 * integers before it.
 *
 * Returns: whether all of @text was valid
 */
bool
inf_integers_parse (const char *text, size_t size_bytes, const InfIntegerSink *sink,
                    InfIntegerParse *parse)
{
  const char *p = text, *end = text + size_bytes;

  *parse = (InfIntegerParse){ .n_integers = 0 };
  for (;; parse->n_integers++)
    {
      while (p < end && inf_integer_is_space (*p))
        parse->n_newlines += *p++ == '\n';
      if (p == end)
        return true;
      parse->bad_offset = (size_t)(p - text);
      p = parse_token (sink, p, end, parse);
      if (!p)
        return false;
    }
}
