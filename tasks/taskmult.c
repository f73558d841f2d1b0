#include "tasks/inf-output-file.h"
#include "tasks/integers/inf-decimal.h"
#include "tasks/integers/inf-integer-builtin.h"
#include "tasks/integers/inf-integer-source.h"
#include "tasks/integers/inf-mpi-integer.h"
#include "tasks/integers/inf-product.h"

/* Each rank multiplies its own factors. Pairs of ranks then multiply their partial products, until
 * rank 0 has the result. All products are decimals (see inf-decimal.h), so it can write that at
 * once. */

#define GROUPS_PER_WRITE 512

/* Multiplies @value by that of the rank @helper, which does half of the work. */
static void
multiply_with_helper (const InfBuiltinContext *task, mpz_t value, int helper)
{
  mpz_t other;

  mpz_init (other);
  inf_mpi_receive_integer (other, helper, task->comm);
  inf_mpi_send_integer (value, helper, task->comm);
  mpz_mul (value, value, other);
  inf_mpi_receive_integer (other, helper, task->comm);
  inf_decimal_finish_product (value, other);
  mpz_clear (other);
}

/* The other side of multiply_with_helper(). */
static void
help_to_multiply (const InfBuiltinContext *task, const mpz_t value, int leader)
{
  mpz_t other, minus;

  mpz_inits (other, minus, NULL);
  inf_mpi_send_integer (value, leader, task->comm);
  inf_mpi_receive_integer (other, leader, task->comm);
  inf_decimal_multiply_alternating (minus, value, other);
  inf_mpi_send_integer (minus, leader, task->comm);
  mpz_clears (other, minus, NULL);
}

/* Computes the product into rank 0's @value. Collective. */
static void
multiply (const InfBuiltinContext *task, InfProduct *product, mpz_t value)
{
  int is_zero = product->is_zero;

  MPI_Allreduce (MPI_IN_PLACE, &is_zero, 1, MPI_INT, MPI_LOR, task->comm);
  if (is_zero)
    {
      mpz_set_ui (value, 0);
      return;
    }
  InfBuiltinPhase phase
      = inf_builtin_context_begin_phase (task, 0.02, 0.75, "multiplying on each rank");
  inf_product_get (product, &phase, value);
  inf_builtin_context_progress (task, 0.75, "combining partial products");
  for (int step = 1; step < task->n_ranks; step *= 2)
    {
      if (task->rank % (2 * step) == step)
        {
          help_to_multiply (task, value, task->rank - step);
          return;
        }
      if (task->rank + step < task->n_ranks)
        multiply_with_helper (task, value, task->rank + step);
    }
}

/* Writes the decimal @value and a newline, and adds its sign and digits to @written. */
static void
write_decimal (InfOutputFile *file, const mpz_t value, InfShortDecimal *written,
               InfBuiltinError *error)
{
  char text[GROUPS_PER_WRITE * INF_DECIMAL_GROUP_DIGITS];
  size_t n_groups_left = inf_decimal_count_groups (value);

  written->is_negative = mpz_sgn (value) < 0;
  if (written->is_negative)
    inf_output_file_write (file, "-", 1, error);
  while (n_groups_left > 0 && error->status == INF_BUILTIN_OK)
    {
      size_t start = 0, end = 0;

      for (; n_groups_left > 0 && end < sizeof text; end += INF_DECIMAL_GROUP_DIGITS)
        {
          n_groups_left--;
          inf_decimal_format_group (value, n_groups_left, text + end);
        }
      /* Skip the leading zeros, except for the only digit of 0. */
      while (written->n_digits == 0 && start < end - 1 && text[start] == '0')
        start++;
      inf_short_decimal_append (written, text + start, end - start);
      inf_output_file_write (file, text + start, end - start, error);
    }
  if (error->status == INF_BUILTIN_OK)
    inf_output_file_write (file, "\n", 1, error);
}

/* Writes the product, which is in rank 0's @value. Collective. */
static bool
write_product (const InfBuiltinContext *task, InfOutputFile *file, const mpz_t value,
               const InfIntegerOptions *options, uint64_t n_integers, InfBuiltinError *error)
{
  InfShortDecimal result = { 0 };

  inf_builtin_context_progress (task, 0.95, "writing");
  if (task->rank == 0)
    write_decimal (file, value, &result, error);
  if (task->rank == 0 && error->status == INF_BUILTIN_OK)
    inf_output_file_commit (file, error);
  if (!inf_builtin_context_agree (task, error))
    return false;
  inf_integer_builtin_summarize (task, options, "multiplied", "Product", n_integers, &result);
  return true;
}

static bool
multiply_integers (const InfBuiltinContext *task, const InfIntegerOptions *options,
                   InfBuiltinError *error)
{
  InfOutputFile file = { .fd = -1 };
  InfProduct product;
  InfIntegerSink sink;
  uint64_t n_integers;
  mpz_t value;

  inf_product_init (&product);
  mpz_init (value);
  sink = inf_product_sink (&product);
  if (task->rank == 0)
    inf_output_file_open (&file, options->output, error);
  if (inf_builtin_context_agree (task, error)
      && inf_integer_source_feed (task, options, &sink, 0.02, &n_integers, error))
    {
      multiply (task, &product, value);
      write_product (task, &file, value, options, n_integers, error);
    }
  inf_output_file_discard (&file);
  inf_product_clear (&product);
  mpz_clear (value);
  return error->status == INF_BUILTIN_OK;
}

int
main (int argc, char **argv)
{
  return inf_integer_builtin_main (argc, argv, "taskmult", "product", "product.txt",
                                   multiply_integers);
}
