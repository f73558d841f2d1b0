#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* With a sign, this is the longest value of an "@infinity answer" line. */
#define INF_SHORT_DECIMAL_MAX_DIGITS 63
#define INF_SHORT_DECIMAL_END_DIGITS 6
#define INF_SHORT_DECIMAL_TEXT_SIZE (INF_SHORT_DECIMAL_MAX_DIGITS + 2)

/* The first and last digits of an integer of any length, for display. Initialize it with zeros. */
typedef struct
{
  bool is_negative;
  uint64_t n_digits;
  char first[INF_SHORT_DECIMAL_MAX_DIGITS + 1];
  char last[INF_SHORT_DECIMAL_END_DIGITS];
} InfShortDecimal;

void inf_short_decimal_append (InfShortDecimal *decimal, const char *digits, size_t n_digits);
bool inf_short_decimal_format (const InfShortDecimal *decimal,
                               char ret_text[INF_SHORT_DECIMAL_TEXT_SIZE]);
