#include "grid/runtime/mpi/inf-thread-count.h"

static guint
find_in (const char *line)
{
  g_auto (GStrv) args = NULL;

  g_assert_true (g_shell_parse_argv (line, NULL, &args, NULL));
  return inf_thread_count_find ((const char *const *)args);
}

static void
test_finds_common_spellings (void)
{
  g_assert_cmpuint (find_in ("mdrun -ntomp 2 -deffnm md"), ==, 2);
  g_assert_cmpuint (find_in ("-sf omp -pk omp 3 -in in.melt"), ==, 3);
  g_assert_cmpuint (find_in ("--num-threads=4"), ==, 4);
  g_assert_cmpuint (find_in ("input nThreads=16"), ==, 16);
  g_assert_cmpuint (find_in ("-c 'gmx mdrun -ntomp 5'"), ==, 5);
}

static void
test_ignores_other_numbers (void)
{
  g_assert_cmpuint (find_in ("--threads-per-block 256"), ==, 0);
  g_assert_cmpuint (find_in ("--comp 2 -nt 100"), ==, 0);
  g_assert_cmpuint (find_in ("-ntomp 0"), ==, 0);
  g_assert_cmpuint (find_in ("--threads 2.txt"), ==, 0);
  g_assert_cmpuint (find_in ("--threads 99999999999"), ==, 0);
  g_assert_cmpuint (inf_thread_count_find ((const char *[]){ NULL }), ==, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/thread-count/finds-common-spellings", test_finds_common_spellings);
  g_test_add_func ("/thread-count/ignores-other-numbers", test_ignores_other_numbers);
  return g_test_run ();
}
