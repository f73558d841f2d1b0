#pragma once

#include <glib.h>

gboolean inf_launcher_options_include (const char *second_previous, const char *previous,
                                       const char *word);
