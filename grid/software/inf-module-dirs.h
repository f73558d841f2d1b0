#pragma once

#include <glib.h>

/* Module directories are the directories in /usr where interpreters look for modules, and
 * /usr/local. A job never sees the host's copies, so an import that was not detected fails instead
 * of finding another version. */

gboolean inf_path_is_in_module_dir (const char *path);
char **inf_list_local_module_dirs (void);
