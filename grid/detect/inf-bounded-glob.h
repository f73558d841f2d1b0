#pragma once

#include <glib.h>

char **inf_bounded_glob (const char *pattern, gsize *bytes_left);
