#pragma once

#include <gio/gio.h>

GPtrArray *inf_http_listen (const char *address, guint16 *port, GError **error);
