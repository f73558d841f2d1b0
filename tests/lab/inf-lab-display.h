#pragma once

#include <glib.h>

void inf_lab_display_add_sockets (GPtrArray *paths);
char **inf_lab_display_prepare (const char *home);
