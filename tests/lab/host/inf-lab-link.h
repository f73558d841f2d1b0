#pragma once

#include <glib.h>

gboolean inf_lab_link_up (const char *interface, GError **error);
gboolean inf_lab_link_configure (const char *interface, const char *address, GError **error);
gboolean inf_lab_link_add_address (const char *interface, guint number, const char *address,
                                   GError **error);
gboolean inf_lab_link_add_gateway (const char *interface, const char *address, GError **error);
