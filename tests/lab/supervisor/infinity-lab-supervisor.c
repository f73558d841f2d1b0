#include "tests/lab/supervisor/inf-lab-supervisor.h"

#include <stdio.h>
#include <string.h>

/* Usage: infinity-lab-supervisor NAME HOSTS keep|owned bare|full [SHARED-PATH…] -- [NAME=ADDRESS…]
 *
 * The lab library starts this program with a socket on descriptor 3 for the startup report. */
int
main (int argc, char **argv)
{
  guint64 n_hosts;
  int end = 5;

  while (end < argc && strcmp (argv[end], "--") != 0)
    end++;
  if (end >= argc || !g_ascii_string_to_unsigned (argv[2], 10, 1, 1000, &n_hosts, NULL))
    {
      fputs ("infinity-lab-supervisor is an internal program; use 'infinity lab start'\n", stderr);
      return 2;
    }
  argv[end] = NULL;
  return inf_lab_supervisor_run (argv[1], (guint)n_hosts, strcmp (argv[3], "keep") == 0,
                                 strcmp (argv[4], "bare") == 0, (const char *const *)argv + 5,
                                 (const char *const *)argv + end + 1, 3);
}
