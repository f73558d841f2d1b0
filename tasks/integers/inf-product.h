#pragma once

#include "tasks/inf-builtin-phase.h"
#include "tasks/integers/inf-integer-parser.h"

/* Accumulates factors for an exact product. */
typedef struct
{
  mpz_t *leaves; /* partial products of similar size; the last is still growing */
  size_t n_leaves;
  size_t leaves_size;
  bool is_negative;
  bool is_zero;
} InfProduct;

void inf_product_init (InfProduct *product);
void inf_product_clear (InfProduct *product);
void inf_product_get (InfProduct *product, InfBuiltinPhase *phase, mpz_t ret_value);
InfIntegerSink inf_product_sink (InfProduct *product);
