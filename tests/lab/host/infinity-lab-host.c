#include "tests/lab/host/inf-lab-init.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The init process of a lab host. The supervisor starts it with sockets on descriptors 3 and 4. */
int
main (int argc, char **argv)
{
  if (getpid () != 1)
    {
      fputs ("infinity-lab-host is an internal program; see 'infinity lab --help'\n", stderr);
      return 2;
    }
  return inf_lab_init_run (3, 4);
}
