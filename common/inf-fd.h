#pragma once

#include <glib.h>

gboolean inf_fd_write_all (int fd, const void *data, gsize size_bytes);
gboolean inf_fd_pwrite_all (int fd, const void *data, gsize size_bytes, guint64 offset);
gboolean inf_fd_sync_path (const char *path);
void inf_fd_clear (int *fd);

/* Closes a descriptor at the end of its scope, like g_autofd in GLib 2.76. Initialize the variable,
 * and pass it on with g_steal_fd(). */
#define inf_autofd __attribute__ ((cleanup (inf_fd_clear)))
