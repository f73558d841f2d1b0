#pragma once

#include <gio/gio.h>

G_BEGIN_DECLS

gboolean inf_namespaces_enter (GError **error);
gboolean inf_namespaces_drop_capabilities (guint32 kept, GError **error);

G_END_DECLS
