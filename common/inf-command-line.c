#include "common/inf-command-line.h"

#include <string.h>

/**
 * inf_command_line_hide:
 * @argv: (array zero-terminated=1): the arguments of main()
 * @n_visible: the number of words at the start that are no secret
 *
 * Erases the other words from /proc/PID/cmdline, which all users can read. Words that start with a
 * dash stay. Call this before anything that can wait.
 *
 * Returns: (transfer full): the original arguments
 */
char **
inf_command_line_hide (char **argv, guint n_visible)
{
  char **original = g_strdupv (argv);

  for (guint i = 0; argv[i]; i++)
    if (i >= n_visible && argv[i][0] != '-')
      explicit_bzero (argv[i], strlen (argv[i]));
  return original;
}
