#pragma once

#include <gio/gio.h>

gboolean inf_seccomp_write (int fd, gboolean polls_memory, GError **error);
