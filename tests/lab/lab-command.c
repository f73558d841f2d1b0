#include "cli/commands/inf-cmd-lab.h"

#include <locale.h>

/* Runs `infinity lab …` as a standalone program, without the other commands. */
int
main (int argc, char **argv)
{
  setlocale (LC_ALL, "");
  return inf_cmd_lab (argc, argv);
}
