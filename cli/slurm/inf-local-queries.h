#pragma once

#include <glib.h>

gboolean inf_local_query_run (const char *command, char **args, GError **error);
gboolean inf_local_scontrol_run (char **args, GError **error);
