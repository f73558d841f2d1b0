#pragma once

#include <gmp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Longer integers are rejected, because one rank would have to hold them whole. */
#define INF_INTEGER_MAX_DIGITS ((size_t)1 << 25)

/* Callbacks that receive parsed integers, in no particular order. Each integer goes to a
 * callback whose type can hold it. */
typedef struct
{
  void (*add_words) (void *data, const int64_t *values, size_t n);
  void (*add_big) (void *data, const mpz_t value);
  void *data;
} InfIntegerSink;

/* The result of inf_integers_parse(). */
typedef struct
{
  uint64_t n_integers;
  uint64_t n_newlines; /* newlines parsed, up to the first invalid token if any */
  size_t bad_offset;   /* offset of the first invalid token, if there is one */
  char problem[160];   /* the error message, or empty */
} InfIntegerParse;

bool inf_integers_parse (const char *text, size_t size_bytes, const InfIntegerSink *sink,
                         InfIntegerParse *parse);
bool inf_integer_is_space (char c);
