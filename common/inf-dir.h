#pragma once

#include <dirent.h>
#include <glib.h>

DIR *inf_dir_open (int parent_fd, const char *name);
struct dirent *inf_dir_read (DIR *dir);
gboolean inf_dir_has_entry (const char *dir, const char *name);
gboolean inf_dir_has_marker (const char *dir, const char *marker);
gboolean inf_dir_has_marker_at (int dir_fd, const char *marker);
char *inf_dir_identify (int dir_fd, const char *path);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (DIR, closedir)
