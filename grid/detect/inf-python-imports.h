#pragma once

#include <glib.h>

/* Marks an import that doesn't run when its module is imported, such as one in a function. */
#define INF_PYTHON_IMPORT_DEFERRED '?'

void inf_python_list_imports (const char *source, GPtrArray *imports);
