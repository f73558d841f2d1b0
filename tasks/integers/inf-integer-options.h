#pragma once

#include "tasks/inf-builtin-error.h"

#include <stdbool.h>
#include <stdint.h>

typedef struct
{
  const char *input; /* input file; "-" for standard input, NULL if not given */
  const char *output;
  const char *write_input; /* file to save the random integers in, or NULL */
  uint64_t n_generated;
  uint64_t seed;
  bool is_generated; /* whether an option asked for random integers */
  bool help;
  bool version;
} InfIntegerOptions;

bool inf_integer_options_parse (int argc, char **argv, const char *default_output,
                                InfIntegerOptions *ret_options, InfBuiltinError *error);
void inf_integer_options_print_help (const char *name, const char *result_name,
                                     const char *default_output);
