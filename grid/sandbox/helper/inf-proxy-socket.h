#pragma once

#include <glib.h>

G_BEGIN_DECLS

int inf_proxy_socket_new (GError **error);

G_END_DECLS
