/* usage: signalled-append FILE
 * Appends to FILE many times, under frequent signals whose handler does not restart calls. */
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

static void
on_alarm (int number)
{
}

int
main (int argc, char **argv)
{
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = on_alarm }, NULL);
  ualarm (200, 200);
  for (int i = 0; i < 50000; i++)
    {
      FILE *file = fopen (argv[1], "a");

      if (!file || fputs ("x\n", file) < 0 || fclose (file) != 0)
        return 1;
    }
  return 0;
}
