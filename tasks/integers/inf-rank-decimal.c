#include "tasks/integers/inf-rank-decimal.h"

#include "tasks/inf-builtin-memory.h"
#include "tasks/inf-mpi-wait.h"
#include "tasks/integers/inf-mpi-integer.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* Parallel decimal conversion. Every rank produces the same number of digits, d, and rank 0 has
 * the most significant ones. To split an integer N among the ranks first to last - 1, rank first
 * divides it by 10^(d * (last - middle)):
 *
 *   quotient:  stays on rank first, for ranks first to middle - 1
 *   remainder: goes to rank middle, for ranks middle to last - 1
 *
 * This repeats until each rank has its own part, which GMP converts. */

/* For integers of up to this many bits, rank 0 does the whole conversion. Sending parts to other
 * ranks would take longer than it saves. */
#define SHORT_BITS ((size_t)1 << 18)
/* The size limit of one message of text. */
#define TEXT_PIECE_BYTES ((size_t)1 << 24)
/* GMP reports no progress, so each rank converts its part in this many pieces. */
#define N_PIECES 8

/* Moves the last @n_digits digits of @value to @ret_low. */
static void
split (mpz_t value, size_t n_digits, mpz_t ret_low)
{
  mpz_ui_pow_ui (ret_low, 10, n_digits);
  mpz_tdiv_qr (value, ret_low, value, ret_low);
}

/* Splits rank 0's @value so that each rank's @value holds its own @n_digits digits. */
static void
spread (const InfBuiltinContext *task, mpz_t value, size_t n_digits)
{
  int first = 0, last = task->n_ranks;
  mpz_t low;

  mpz_init (low);
  while (last - first > 1)
    {
      int middle = first + (last - first + 1) / 2;

      if (task->rank == first)
        {
          split (value, n_digits * (size_t)(last - middle), low);
          inf_mpi_send_integer (low, middle, task->comm);
        }
      else if (task->rank == middle)
        inf_mpi_receive_integer (value, first, task->comm);
      if (task->rank < middle)
        last = middle;
      else
        first = middle;
    }
  mpz_clear (low);
}

/* Writes @value as exactly @n_digits digits, with leading zeros and no NUL. These are the pieces
 * @first to @last - 1 of this rank's part. Overwrites @value. */
static void
convert (mpz_t value, size_t n_digits, int first, int last, InfBuiltinPhase *phase, char *ret_text)
{
  size_t n_high = n_digits - n_digits / 2;
  mpz_t low;

  if (last - first == 1)
    {
      char *text = mpz_get_str (NULL, 10, value);
      size_t length = mpz_sgn (value) != 0 ? strlen (text) : 0;

      memset (ret_text, '0', n_digits - length);
      memcpy (ret_text + n_digits - length, text, length);
      free (text);
      inf_builtin_phase_advance (phase, (double)last / N_PIECES);
      return;
    }
  mpz_init (low);
  split (value, n_digits / 2, low);
  convert (value, n_high, first, (first + last) / 2, phase, ret_text);
  convert (low, n_digits / 2, (first + last) / 2, last, phase, ret_text + n_high);
  mpz_clear (low);
}

typedef struct
{
  InfOutputFile *file;
  InfBuiltinError *error;
  InfShortDecimal written; /* digits written so far, excluding leading zeros */
} Writer;

static void
write_digits (Writer *writer, const char *text, size_t size)
{
  if (writer->written.n_digits == 0)
    while (size > 0 && *text == '0')
      {
        text++;
        size--;
      }
  inf_short_decimal_append (&writer->written, text, size);
  if (writer->error->status == INF_BUILTIN_OK)
    inf_output_file_write (writer->file, text, size, writer->error);
}

/* Collects the digits of all ranks on rank 0, which writes them in rank order. */
static void
gather_text (const InfBuiltinContext *task, Writer *writer, char *text, size_t n_digits)
{
  if (task->rank == 0)
    write_digits (writer, text, n_digits);
  for (int rank = 1; rank < task->n_ranks; rank++)
    for (size_t done = 0; done < n_digits; done += TEXT_PIECE_BYTES)
      {
        size_t left = n_digits - done;
        int size = (int)(left < TEXT_PIECE_BYTES ? left : TEXT_PIECE_BYTES);
        MPI_Request request = MPI_REQUEST_NULL;

        if (task->rank == rank)
          MPI_Isend (text + done, size, MPI_BYTE, 0, INF_MPI_TAG_TEXT, task->comm, &request);
        else if (task->rank == 0)
          MPI_Irecv (text, size, MPI_BYTE, rank, INF_MPI_TAG_TEXT, task->comm, &request);
        inf_mpi_wait (&request);
        if (task->rank == 0)
          write_digits (writer, text, (size_t)size);
      }
}

static void
convert_together (const InfBuiltinContext *task, mpz_t value, size_t max_digits, Writer *writer)
{
  size_t n_digits = max_digits / (size_t)task->n_ranks + 1;
  char *text = inf_builtin_alloc (n_digits, 1);

  inf_builtin_context_progress (task, 0.42, "splitting the result among the ranks");
  spread (task, value, n_digits);
  InfBuiltinPhase phase
      = inf_builtin_context_begin_phase (task, 0.65, 0.98, "converting to decimal");
  convert (value, n_digits, 0, N_PIECES, &phase, text);
  inf_builtin_context_progress (task, 0.98, "writing");
  gather_text (task, writer, text, n_digits);
  free (text);
}

static void
convert_alone (const mpz_t value, Writer *writer)
{
  char *text = mpz_get_str (NULL, 10, value);

  write_digits (writer, text, strlen (text));
  free (text);
}

/**
 * inf_rank_decimal_write:
 * @value: the integer, on rank 0; overwritten
 * @max_bits: an upper bound on its length in bits, the same on all ranks
 * @file: an open file on rank 0
 * @ret_written: (out): the abbreviated integer, on rank 0
 * @error: (inout): set on rank 0 only, if writing fails
 *
 * Writes @value in decimal, followed by a newline. Collective.
 */
bool
inf_rank_decimal_write (const InfBuiltinContext *task, mpz_t value, size_t max_bits,
                        InfOutputFile *file, InfShortDecimal *ret_written, InfBuiltinError *error)
{
  Writer writer = { .file = file, .error = error, .written.is_negative = mpz_sgn (value) < 0 };
  /* log10 (2) < 0.30103 */
  size_t max_digits = (size_t)((unsigned __int128)max_bits * 30103 / 100000) + 1;

  if (task->rank == 0 && mpz_sgn (value) < 0)
    inf_output_file_write (file, "-", 1, error);
  mpz_abs (value, value);
  if (max_bits > SHORT_BITS)
    convert_together (task, value, max_digits, &writer);
  else if (task->rank == 0)
    convert_alone (value, &writer);
  if (task->rank == 0 && writer.written.n_digits == 0)
    {
      inf_short_decimal_append (&writer.written, "0", 1);
      inf_output_file_write (file, "0", 1, error);
    }
  if (task->rank == 0)
    inf_output_file_write (file, "\n", 1, error);
  *ret_written = writer.written;
  return error->status == INF_BUILTIN_OK;
}
