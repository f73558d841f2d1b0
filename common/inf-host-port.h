#pragma once

#include <glib.h>

gboolean inf_host_port_is_valid (const char *text);
char *inf_host_port_complete (const char *text, guint16 default_port);
