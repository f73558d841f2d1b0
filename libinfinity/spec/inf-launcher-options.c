#include "libinfinity/spec/inf-launcher-options.h"

/* The options of srun and mpirun whose values, in the next words, could be taken for the program.
 */
#define HAS_TWO_VALUES "^--?([go]?mca|pmixmca|prtemca|g?env)$"
#define HAS_VALUE                                                                                  \
  HAS_TWO_VALUES "|^-[ADJNceimnoptwx]$|^--?(bind-to|map-by|rank-by|wdir|chdir|cpu.bind|np|ntasks|" \
                 "ntasks-per-node|cpus-per-task|distribution|error|export|hint|job-name|mem|mpi|"  \
                 "nodes|output)$"
#define OPTION_OR_NUMBER "^(-|[0-9]+$)"

/* Returns: whether @word, in a call of srun or mpirun, is an option or the value of one */
gboolean
inf_launcher_options_include (const char *second_previous, const char *previous, const char *word)
{
  return g_regex_match_simple (OPTION_OR_NUMBER, word, G_REGEX_RAW, 0)
         || g_regex_match_simple (HAS_VALUE, previous, G_REGEX_RAW, 0)
         || g_regex_match_simple (HAS_TWO_VALUES, second_previous, G_REGEX_RAW, 0);
}
