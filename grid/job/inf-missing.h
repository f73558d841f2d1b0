#pragma once

#include <glib.h>

#define INF_MISSING_MAX_NAME_BYTES 100

typedef enum
{
  INF_MISSING_COMMAND,
  INF_MISSING_LIBRARY,
  INF_MISSING_PYTHON_MODULE,
  INF_MISSING_R_PACKAGE,
  INF_MISSING_PERL_MODULE,
} InfMissingKind;

/**
 * InfMissing:
 * @name: such as "awk", "libz.so.1", "scipy.linalg" or "List::Util". Never a path: it has only
 *   ASCII letters, digits and "_.+-:", and no ".."
 *
 * Software that a job's output reports as missing. A host wrote that output, so it may be a lie.
 */
typedef struct
{
  InfMissingKind kind;
  char name[INF_MISSING_MAX_NAME_BYTES + 1];
} InfMissing;
