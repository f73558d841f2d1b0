#pragma once

#include <glib.h>

char *inf_rpm_find_database (void);
gboolean inf_rpm_export (const char *dir, GError **error);
