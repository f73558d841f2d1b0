#include "tasks/inf-mpi-wait.h"
#include "tasks/inf-output-file.h"
#include "tasks/integers/inf-integer-builtin.h"
#include "tasks/integers/inf-integer-source.h"
#include "tasks/integers/inf-mpi-integer.h"
#include "tasks/integers/inf-product.h"
#include "tasks/integers/inf-rank-decimal.h"

/* Computes the product into rank 0's @value, and returns an upper bound on its length in bits.
 * Collective. */
static size_t
multiply (const InfBuiltinContext *task, InfProduct *product, mpz_t value)
{
  int is_zero = product->is_zero;
  uint64_t n_bits;
  MPI_Request request;

  MPI_Allreduce (MPI_IN_PLACE, &is_zero, 1, MPI_INT, MPI_LOR, task->comm);
  if (is_zero)
    {
      mpz_set_ui (value, 0);
      return 1;
    }
  InfBuiltinPhase phase
      = inf_builtin_context_begin_phase (task, 0.02, 0.3, "multiplying on each rank");
  inf_product_get (product, &phase, value);
  n_bits = mpz_sizeinbase (value, 2);
  MPI_Iallreduce (MPI_IN_PLACE, &n_bits, 1, MPI_UINT64_T, MPI_SUM, task->comm, &request);
  inf_mpi_wait (&request);
  inf_builtin_context_progress (task, 0.3, "combining partial products");
  inf_mpi_reduce_integer (value, mpz_mul, task->comm);
  return n_bits;
}

/* Writes the product, which is in rank 0's @value. Collective. */
static bool
write_product (const InfBuiltinContext *task, InfOutputFile *file, mpz_t value, size_t max_bits,
               const InfIntegerOptions *options, uint64_t n_integers, InfBuiltinError *error)
{
  InfShortDecimal result;

  inf_builtin_context_progress (task, 0.4, "preparing the conversion to decimal");
  inf_rank_decimal_write (task, value, max_bits, file, &result, error);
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
      size_t max_bits = multiply (task, &product, value);
      write_product (task, &file, value, max_bits, options, n_integers, error);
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
