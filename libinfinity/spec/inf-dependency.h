#pragma once

#include <glib.h>

char **inf_dependency_parse (const char *text, GError **error);
const char *inf_dependency_get_job (const char *dependency);
gboolean inf_dependency_is_met (const char *dependency, gboolean has_succeeded);
