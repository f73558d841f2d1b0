#include "tasks/integers/inf-integer-builtin.h"

#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define GROUPED_SIZE sizeof "18,446,744,073,709,551,615"

/* Returns whether rank 0's standard input has data, waiting for its first byte or its end.
 * Collective. */
static bool
has_standard_input (const InfBuiltinContext *task)
{
  struct pollfd input = { .fd = STDIN_FILENO, .events = POLLIN };
  int size_bytes = 0;

  if (task->rank == 0 && !isatty (STDIN_FILENO))
    {
      while (poll (&input, 1, -1) < 0 && errno == EINTR)
        continue;
      ioctl (STDIN_FILENO, FIONREAD, &size_bytes);
    }
  MPI_Bcast (&size_bytes, 1, MPI_INT, 0, task->comm);
  return size_bytes != 0;
}

/**
 * inf_integer_builtin_main:
 * @name: the program's name
 * @result_name: the name of the result in the help, such as "sum"
 *
 * Implements main() for the integer tasks.
 *
 * Returns: the exit status, an #InfBuiltinStatus
 */
int
inf_integer_builtin_main (int argc, char **argv, const char *name, const char *result_name,
                          const char *default_output, InfIntegerBuiltinRun run)
{
  InfBuiltinContext task;
  InfIntegerOptions options = { .output = default_output };
  InfBuiltinError error = { .status = INF_BUILTIN_OK };

  inf_integer_options_parse (argc, argv, default_output, &options, &error);
  if (options.help || options.version)
    {
      if (inf_builtin_context_is_first_process () && options.help)
        inf_integer_options_print_help (name, result_name, default_output);
      else if (inf_builtin_context_is_first_process ())
        printf ("%s %s\n", name, INF_VERSION);
      return INF_BUILTIN_OK;
    }
  inf_builtin_context_start (&task, name, &argc, &argv);
  if (error.status == INF_BUILTIN_OK && !options.input && !options.is_generated
      && has_standard_input (&task))
    options.input = "-";
  if (error.status == INF_BUILTIN_OK)
    run (&task, &options, &error);
  return inf_builtin_context_finish (&task, &error);
}

/* Formats @number with thousands separators. */
static void
group_digits (uint64_t number, char ret_text[GROUPED_SIZE])
{
  char digits[GROUPED_SIZE];
  int length = snprintf (digits, sizeof digits, "%" PRIu64, number);

  for (int i = 0; i < length; i++)
    {
      if (i > 0 && (length - i) % 3 == 0)
        *ret_text++ = ',';
      *ret_text++ = digits[i];
    }
  *ret_text = '\0';
}

static void
print_answer (const InfBuiltinContext *task, const InfIntegerOptions *options, const char *noun,
              uint64_t n_integers, const InfShortDecimal *result)
{
  char value[INF_SHORT_DECIMAL_TEXT_SIZE], label[INF_BUILTIN_MESSAGE_SIZE];
  char integers[GROUPED_SIZE], digits[GROUPED_SIZE], note[2 * GROUPED_SIZE] = "";

  group_digits (n_integers, integers);
  group_digits (result->n_digits, digits);
  if (!inf_short_decimal_format (result, value))
    snprintf (note, sizeof note, " (%s digits)", digits);
  snprintf (label, sizeof label, "%s of %s %sinteger%s%s", noun, integers,
            options->input ? "" : "random ", n_integers == 1 ? "" : "s", note);
  inf_builtin_context_answer (task, value, label);
}

/**
 * inf_integer_builtin_summarize:
 * @verb: the operation in the past tense, such as "added"
 * @noun: the capitalized name of the result, such as "Sum"
 * @result: valid on rank 0
 *
 * Prints the task's answer and summary lines.
 */
void
inf_integer_builtin_summarize (const InfBuiltinContext *task, const InfIntegerOptions *options,
                               const char *verb, const char *noun, uint64_t n_integers,
                               const InfShortDecimal *result)
{
  uint64_t n_digits = result->n_digits;
  char text[INF_BUILTIN_MESSAGE_SIZE];

  print_answer (task, options, noun, n_integers, result);
  snprintf (text, sizeof text,
            "%s %" PRIu64 " %sinteger%s on %d rank%s in %.4f s: %" PRIu64 " digit%s in %.256s",
            verb, n_integers, options->input ? "" : "random ", n_integers == 1 ? "" : "s",
            task->n_ranks, task->n_ranks == 1 ? "" : "s", inf_builtin_context_elapsed_s (task),
            n_digits, n_digits == 1 ? "" : "s", options->output);
  inf_builtin_context_summarize (task, text);
}
