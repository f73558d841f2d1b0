#include "tasks/inf-builtin-memory.h"

#include <stdio.h>
#include <stdlib.h>

/**
 * inf_builtin_realloc:
 * @memory: (nullable): from inf_builtin_alloc()
 * @n: the number of elements, at least 1
 *
 * Resizes an array. Like GMP, it exits if memory runs out, because the task cannot continue without
 * this rank. mpiexec then ends the other ranks.
 *
 * Returns: (transfer full): the array; release it with free()
 */
void *
inf_builtin_realloc (void *memory, size_t n, size_t size_bytes)
{
  void *resized = reallocarray (memory, n, size_bytes);

  if (!resized)
    {
      fprintf (stderr, "cannot allocate %zu elements of %zu bytes; use more hosts or more memory\n",
               n, size_bytes);
      exit (EXIT_FAILURE);
    }
  return resized;
}

void *
inf_builtin_alloc (size_t n, size_t size_bytes)
{
  return inf_builtin_realloc (NULL, n, size_bytes);
}
