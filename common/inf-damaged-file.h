#pragma once

#include <glib.h>

/* A damaged state file is renamed to NAME.damaged-DATE-TIME, so that the node can start without it.
 * The user is warned for as long as that file exists. */

gboolean inf_damaged_file_quarantine (const char *path, const char *reason, GError **error);
gboolean inf_damaged_file_exists (const char *state_dir, const char *name);
char **inf_damaged_file_list_warnings (const char *state_dir);
