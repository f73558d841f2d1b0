#pragma once

#include <gio/gio.h>

gboolean inf_seccomp_write (int fd, gboolean memory_is_accounted, GError **error);
