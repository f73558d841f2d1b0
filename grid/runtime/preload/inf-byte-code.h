#pragma once

#include <limits.h>

/* Python saves the byte code of a module in the folder __pycache__ beside it. A job's software is
 * read-only, so these functions move what Python adds there to the job's cache. PYTHONPYCACHEPREFIX
 * would do that too, but Python then ignores the byte code that the software has. It would also
 * keep that of the user's own modules, whose edits Python can miss. */

/* The space for a path in the job's cache. */
typedef struct
{
  char path[64 + NAME_MAX];
} InfByteCodePath;

const char *inf_byte_code_redirect (const char *path, int flags, InfByteCodePath *buffer);
