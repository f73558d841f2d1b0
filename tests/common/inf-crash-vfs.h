#pragma once

#include <glib.h>

void inf_crash_vfs_install (guint crash_at, guint32 seed);
