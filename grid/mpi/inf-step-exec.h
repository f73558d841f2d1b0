#pragma once

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Like execvp(), but searches the working directory after PATH, as Slurm and Open MPI do. */
static inline void
inf_step_exec (char **argv)
{
  char path[NAME_MAX + sizeof "./"];

  execvp (argv[0], argv);
  int saved = errno;
  if (!strchr (argv[0], '/') && snprintf (path, sizeof path, "./%s", argv[0]) < (int)sizeof path)
    execvp (path, argv);
  if (errno == ENOENT)
    errno = saved;
}
