#pragma once

#include <glib.h>

/* Reads scripts in any language, and finds the paths that they name. */

/* As for the job scripts of Slurm. */
#define INF_SCRIPT_MAX_MIB 4

char *inf_script_text_read (const char *path);
char *inf_script_text_read_raw (const char *path);
bool inf_script_text_is_too_long (const char *path);
gboolean inf_script_text_is_shell (const char *text);
gboolean inf_script_text_is_shell_file (const char *text, const char *path);
char **inf_script_text_find_paths (const char *text, gboolean counts_words);
