#pragma once

#include <glib.h>

char **inf_unsent_arguments_list (GVariant *spec, const char *local_dir);
