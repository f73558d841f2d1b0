#pragma once

#include <glib.h>

char **inf_command_line_hide (char **argv, guint n_visible);
