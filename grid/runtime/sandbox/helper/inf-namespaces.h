#pragma once

#include <gio/gio.h>

gboolean inf_namespaces_enter (GError **error);
gboolean inf_namespaces_drop_capabilities (guint32 retained, GError **error);
void inf_namespaces_randomize_pids (pid_t member);
