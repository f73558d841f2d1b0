#include "tests/lab/host/inf-lab-init.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The init process of a lab host. The supervisor starts it with sockets on descriptors 3 and 4. */
int
main (int argc, char **argv)
{
  if (argc == 2 && strcmp (argv[1], "--version") == 0)
    {
      puts ("infinity-lab-host");
      return 0;
    }
  if (getpid () != 1)
    {
      fputs ("infinity-lab-host is an internal program; see 'infinity lab --help'\n", stderr);
      return 2;
    }
  return inf_lab_init_run (3, 4);
}
