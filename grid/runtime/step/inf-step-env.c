#include "grid/runtime/step/inf-step-env.h"

#include "grid/runtime/mpi/inf-step-protocol.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Changes the environment variables of this process. */

void
inf_step_set_number (const char *variable, unsigned number)
{
  char text[16];

  snprintf (text, sizeof text, "%u", number);
  setenv (variable, text, 1);
}

static void
remove_entries (const char *prefix, size_t length)
{
  size_t n_kept = 0;

  for (char **entry = environ; *entry; entry++)
    if (strncmp (*entry, prefix, length) != 0)
      environ[n_kept++] = *entry;
  environ[n_kept] = NULL;
}

/* Removes each NAME=VALUE entry that starts with one of @prefixes, which are separated by spaces. A
 * prefix that ends with "=" matches only one variable. */
void
inf_step_unset_variables (const char *prefixes)
{
  const char *prefix = prefixes;

  while (*prefix != '\0')
    {
      size_t length = strcspn (prefix, " ");

      if (length > 0)
        remove_entries (prefix, length);
      prefix += length;
      prefix += strspn (prefix, " ");
    }
}

/* Appends infinity-mpi.so to LD_PRELOAD. */
void
inf_step_preload_mpi_fixes (void)
{
  const char *others = getenv ("LD_PRELOAD");
  char *entry;

  /* The user's libraries stay first, as sanitizers require. */
  if (!others)
    setenv ("LD_PRELOAD", INF_MPI_LIBRARY_PATH, 1);
  else if (asprintf (&entry, "LD_PRELOAD=%s:" INF_MPI_LIBRARY_PATH, others) > 0)
    putenv (entry);
}
