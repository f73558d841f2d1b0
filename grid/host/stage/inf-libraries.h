#pragma once

#include <glib.h>

const char *inf_libraries_find_missing (char **names);
