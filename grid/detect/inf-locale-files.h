#pragma once

#include <glib.h>

void inf_locale_files_list (char **env, GHashTable *paths);
