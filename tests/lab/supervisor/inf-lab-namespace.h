#pragma once

#include <glib.h>

gboolean inf_lab_namespace_enter (GError **error);
GPid inf_lab_namespace_fork_host (void);
int inf_lab_namespace_new_network (GError **error);
