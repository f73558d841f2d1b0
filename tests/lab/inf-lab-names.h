#pragma once

#include <glib.h>

char *inf_lab_names_host (guint index);
guint inf_lab_names_find (const char *name, guint n_hosts);
char *inf_lab_names_address (guint index);
char *inf_lab_names_mac (guint index);
char *inf_lab_names_etc_hosts (guint n_hosts, const char *const *outside);
gboolean inf_lab_names_is_outside (const char *text);
gboolean inf_lab_names_is_routed (const char *address);
gboolean inf_lab_names_is_valid_lab (const char *name);
