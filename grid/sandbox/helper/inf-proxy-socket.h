#pragma once

#include <glib.h>

int inf_proxy_socket_new (GError **error);
