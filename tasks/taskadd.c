#include "tasks/inf-output-file.h"
#include "tasks/integers/inf-integer-builtin.h"
#include "tasks/integers/inf-integer-source.h"
#include "tasks/integers/inf-mpi-integer.h"
#include "tasks/integers/inf-sum.h"

#include <stdlib.h>
#include <string.h>

/* Writes the sum to the output file on rank 0, and tells all ranks whether that succeeded.
 * Collective. */
static bool
write_sum (const InfBuiltinContext *task, InfOutputFile *file, const mpz_t total,
           const InfIntegerOptions *options, uint64_t n_integers, InfBuiltinError *error)
{
  InfShortDecimal result = { .is_negative = mpz_sgn (total) < 0 };

  if (task->rank == 0)
    {
      char *text = mpz_get_str (NULL, 10, total);
      size_t size = strlen (text);

      inf_short_decimal_append (&result, text + result.is_negative, size - result.is_negative);
      text[size] = '\n'; /* replaces the NUL, which is not needed */
      if (inf_output_file_write (file, text, size + 1, error))
        inf_output_file_commit (file, error);
      free (text);
    }
  if (!inf_builtin_context_agree (task, error))
    return false;
  inf_integer_builtin_summarize (task, options, "added", "Sum", n_integers, &result);
  return true;
}

static bool
add_integers (const InfBuiltinContext *task, const InfIntegerOptions *options,
              InfBuiltinError *error)
{
  InfOutputFile file = { .fd = -1 };
  InfSum sum;
  InfIntegerSink sink;
  uint64_t n_integers;
  mpz_t total;

  inf_sum_init (&sum);
  mpz_init (total);
  sink = inf_sum_sink (&sum);
  if (task->rank == 0)
    inf_output_file_open (&file, options->output, error);
  if (inf_builtin_context_agree (task, error)
      && inf_integer_source_feed (task, options, &sink, 0.98, &n_integers, error))
    {
      inf_sum_get (&sum, total);
      inf_builtin_context_progress (task, 0.98, "combining partial sums");
      inf_mpi_sum_integers (total, task->comm);
      write_sum (task, &file, total, options, n_integers, error);
    }
  inf_output_file_discard (&file);
  inf_sum_clear (&sum);
  mpz_clear (total);
  return error->status == INF_BUILTIN_OK;
}

int
main (int argc, char **argv)
{
  return inf_integer_builtin_main (argc, argv, "taskadd", "sum", "sum.txt", add_integers);
}
