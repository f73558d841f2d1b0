#include "tasks/integers/inf-integer-parser.h"

#include "tasks/inf-task-memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH_SIZE 1024
/* The most decimal digits that always fit into 64 unsigned bits and into 127 bits. */
#define WORD_DIGITS 19
#define WIDE_DIGITS 38

typedef struct
{
  const InfIntegerSink *sink;
  uint64_t n_integers; /* integers already passed to the callbacks in @sink */
  size_t n_batch;
  int64_t batch[BATCH_SIZE];
} Batcher;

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

static bool
is_digit (char c)
{
  return c >= '0' && c <= '9';
}

static uint64_t
load_8 (const char *text)
{
  uint64_t word;

  memcpy (&word, text, sizeof word);
  return word;
}

/* Returns 0 if all eight characters of @word are digits. Otherwise the lowest set bit is in the
 * first non-digit. */
static inline uint64_t
find_non_digits_8 (uint64_t word)
{
  const uint64_t high_nibbles = UINT64_C (0xf0f0f0f0f0f0f0f0);
  const uint64_t threes = UINT64_C (0x3030303030303030);
  const uint64_t sixes = UINT64_C (0x0606060606060606);

  /* Adding 6 to a byte of 0xfa or above can carry into later bytes. That is harmless, because
   * such a byte is itself a non-digit and comes first. */
  return ((word & high_nibbles) ^ threes) | (((word + sixes) & high_nibbles) ^ threes);
}

/* Returns the number of leading digits at @text, up to 24. The loads are at fixed offsets, so
 * the processor can issue them in parallel. */
static inline unsigned
count_digits (const char *text)
{
  uint64_t non_digits = find_non_digits_8 (load_8 (text));
  unsigned n = 0;

  if (!non_digits)
    {
      n = 8;
      non_digits = find_non_digits_8 (load_8 (text + 8));
    }
  if (!non_digits)
    {
      n = 16;
      non_digits = find_non_digits_8 (load_8 (text + 16));
    }
  return non_digits ? n + (unsigned)__builtin_ctzll (non_digits) / 8 : 24;
}

/* Returns the value of the eight digits in @word, the first in the lowest byte. It combines
 * digits into pairs, then fours, then all eight. */
static inline uint64_t
value_of_8 (uint64_t word)
{
  word = (word & UINT64_C (0x0f0f0f0f0f0f0f0f)) * (10 * 256 + 1) >> 8;
  word = (word & UINT64_C (0x00ff00ff00ff00ff)) * (100 * 65536 + 1) >> 16;
  return (word & UINT64_C (0x0000ffff0000ffff)) * (UINT64_C (10000) << 32 | 1) >> 32;
}

/* Returns the value of the first @n digits, 1 to 8. The shift pads them with leading zeros. */
static inline uint64_t
value_of_head (const char *text, unsigned n)
{
  return value_of_8 (load_8 (text) << 8 * (8 - n));
}

/* Returns the value of @n digits, 1 to WORD_DIGITS. */
static inline uint64_t
value_of_word (const char *text, unsigned n)
{
  const uint64_t ten_to_8 = 100000000;

  if (n <= 8)
    return value_of_head (text, n);
  if (n <= 16)
    return value_of_head (text, n - 8) * ten_to_8 + value_of_8 (load_8 (text + n - 8));
  return (value_of_head (text, n - 16) * ten_to_8 + value_of_8 (load_8 (text + n - 16))) * ten_to_8
         + value_of_8 (load_8 (text + n - 8));
}

static void
flush (Batcher *batcher)
{
  if (batcher->n_batch > 0)
    batcher->sink->add_words (batcher->sink->data, batcher->batch, batcher->n_batch);
  batcher->n_integers += batcher->n_batch;
  batcher->n_batch = 0;
}

static void
add_word (Batcher *batcher, int64_t value)
{
  batcher->batch[batcher->n_batch++] = value;
  if (batcher->n_batch == BATCH_SIZE)
    flush (batcher);
}

static void
add_wide (Batcher *batcher, const char *digits, size_t n, bool negative)
{
  InfUnsignedWide value = 0;

  for (size_t i = 0; i < n; i++)
    value = value * 10 + (unsigned)(digits[i] - '0');
  if (value <= INT64_MAX)
    add_word (batcher, negative ? -(int64_t)value : (int64_t)value);
  else
    {
      batcher->sink->add_wide (batcher->sink->data, negative ? -(InfWide)value : (InfWide)value);
      batcher->n_integers++;
    }
}

static void
add_big (Batcher *batcher, const char *digits, size_t n, bool negative)
{
  char *copy = inf_task_alloc (n + 1, 1);
  mpz_t value;

  memcpy (copy, digits, n);
  copy[n] = '\0';
  mpz_init_set_str (value, copy, 10);
  free (copy);
  if (negative)
    mpz_neg (value, value);
  batcher->sink->add_big (batcher->sink->data, value);
  batcher->n_integers++;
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

/* The slow path, for tokens that parse_word() rejects. Returns the end of the integer, or NULL
 * if the token is invalid. */
static const char *
parse_long (Batcher *batcher, const char *token, const char *end, InfIntegerParse *parse)
{
  bool negative = *token == '-';
  const char *digits = token + (*token == '-' || *token == '+');
  const char *p = digits;

  while (p < end && is_digit (*p))
    p++;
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
  while (p - digits > 1 && *digits == '0')
    digits++;
  if (p - digits <= WIDE_DIGITS)
    add_wide (batcher, digits, (size_t)(p - digits), negative);
  else
    add_big (batcher, digits, (size_t)(p - digits), negative);
  return p;
}

/* Classifies the first character of a token. A table is faster than branches, because signs are
 * unpredictable. */
enum
{
  FIRST_DIGIT = 1,
  FIRST_SIGN = 2,
};
static const uint8_t firsts[256] = {
  ['0'] = FIRST_DIGIT, ['1'] = FIRST_DIGIT, ['2'] = FIRST_DIGIT, ['3'] = FIRST_DIGIT,
  ['4'] = FIRST_DIGIT, ['5'] = FIRST_DIGIT, ['6'] = FIRST_DIGIT, ['7'] = FIRST_DIGIT,
  ['8'] = FIRST_DIGIT, ['9'] = FIRST_DIGIT, ['+'] = FIRST_SIGN,  ['-'] = FIRST_SIGN,
};

/* The fast path, for integers of up to 64 bits. Returns the end of the integer, or NULL if the
 * slow path is needed. The end is found without first testing for a sign. This is faster,
 * because the processor cannot start on the next integer until it knows that position. */
static inline const char *
parse_word (const char *token, int64_t *ret_value)
{
  const char *after = token + 1 + count_digits (token + 1);
  uint8_t first = firsts[(uint8_t)*token];
  const char *digits = token + first / FIRST_SIGN;
  unsigned n = (unsigned)(after - digits);
  uint64_t value;

  if (first == 0 || n - 1 >= WORD_DIGITS || !inf_integer_is_space (*after))
    return NULL;
  value = value_of_word (digits, n);
  if (value > INT64_MAX)
    return NULL;
  *ret_value = *token == '-' ? -(int64_t)value : (int64_t)value;
  return after;
}

/* Parses up to @end, or up to the first invalid token, which it returns. A newline and a NUL
 * follow @end as sentinels, so the inner loops need no bounds checks. */
static const char *
parse_all (Batcher *batcher, const char *p, const char *end, InfIntegerParse *parse)
{
  uint64_t n_newlines = 0;
  const char *token = NULL;

  while (p)
    {
      while (inf_integer_is_space (*p))
        n_newlines += *p++ == '\n';
      token = p;
      if (p >= end)
        {
          n_newlines--; /* do not count the newline added after the text */
          break;
        }
      p = parse_word (token, &batcher->batch[batcher->n_batch]);
      if (p)
        batcher->n_batch++;
      else
        p = parse_long (batcher, token, end, parse);
      if (batcher->n_batch == BATCH_SIZE)
        flush (batcher);
    }
  parse->n_newlines = n_newlines;
  return token;
}

/**
 * inf_integers_parse:
 * @text: decimal integers with optional signs, separated by white space; the parser writes to the
 *   %INF_INTEGER_PARSER_SLACK bytes that must follow it
 * @size_bytes: the length of @text, whose end also ends the last integer
 * @parse: (out): the counts and any error
 *
 * Parses integers into @sink. It stops at the first invalid token, and @sink may already have the
 * integers before it.
 *
 * Returns: whether all of @text was valid
 */
bool
inf_integers_parse (char *text, size_t size_bytes, const InfIntegerSink *sink,
                    InfIntegerParse *parse)
{
  char *end = text + size_bytes;
  const char *stopped;
  Batcher batcher;

  /* Do not zero the whole struct, because the batch is large. */
  batcher.sink = sink;
  batcher.n_integers = 0;
  batcher.n_batch = 0;
  end[0] = '\n';
  memset (end + 1, 0, INF_INTEGER_PARSER_SLACK - 1);
  parse->problem[0] = '\0';
  stopped = parse_all (&batcher, text, end, parse);
  flush (&batcher);
  parse->n_integers = batcher.n_integers;
  parse->bad_offset = (size_t)(stopped - text);
  return parse->problem[0] == '\0';
}
