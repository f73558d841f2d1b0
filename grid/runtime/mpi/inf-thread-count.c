#include "grid/runtime/mpi/inf-thread-count.h"

#include <stdlib.h>

/* A word that means "number of threads", followed by the number: "-ntomp 2", "--num-threads=2",
 * "-pk omp 2", "nthreads=2". Options such as "--threads-per-block" do not match. */
#define WORD_START "(?:^|\\s)-{0,2}"
#define THREADS_NAME "(?:(?:n|num|max|omp|openmp|cpu)[-_]?)*threads?"
#define OPENMP_NAME "(?:nt?)?omp|openmp"
#define COUNT "(?:=|\\s+)([1-9][0-9]{0,2})(?:\\s|$)"
#define PATTERN WORD_START "(?:" THREADS_NAME "|" OPENMP_NAME ")" COUNT

/**
 * inf_thread_count_find:
 * @args: (array zero-terminated=1): a program's arguments, which may contain a shell command
 *
 * Finds a thread count on a command line. Some programs refuse to run if `OMP_NUM_THREADS` differs
 * from it, and others silently prefer the variable.
 *
 * Returns: the count, or 0 if there is none
 */
guint
inf_thread_count_find (const char *const *args)
{
  g_autoptr (GRegex) regex = g_regex_new (PATTERN, G_REGEX_CASELESS | G_REGEX_RAW, 0, NULL);
  g_autofree char *line = g_strjoinv (" ", (char **)args);
  g_autoptr (GMatchInfo) match = NULL;

  if (!g_regex_match (regex, line, 0, &match))
    return 0;
  g_autofree char *number = g_match_info_fetch (match, 1);
  return (guint)atoi (number);
}
