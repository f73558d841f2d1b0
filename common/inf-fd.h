#pragma once

#include <glib.h>

gboolean inf_fd_write_all (int fd, const void *data, gsize size_bytes);
gboolean inf_fd_pwrite_all (int fd, const void *data, gsize size_bytes, guint64 offset);
