#pragma once

#include <glib.h>

gboolean inf_environment_is_variable (const char *text);
