#pragma once

#include <glib.h>

char *inf_host_slots_parse (const char *entry, guint *ret_slots);
gboolean inf_host_slots_lookup (const char *const *entries, const char *name, guint *ret_slots);
guint inf_host_slots_count (const char *const *entries);
