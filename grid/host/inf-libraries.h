#pragma once

#include <glib.h>

G_BEGIN_DECLS

const char *inf_libraries_find_missing (char **names);

G_END_DECLS
