#pragma once

#include <glib.h>

gboolean inf_slurm_folder_add_to_path (const char *const *commands, GError **error);
void inf_slurm_folder_remove_from_path (void);
char *inf_slurm_folder_save_script (const char *name, const char *text, GError **error);
void inf_slurm_folder_remove_old_scripts (void);
int inf_slurm_folder_lock (void);
