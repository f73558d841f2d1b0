#pragma once

#include <glib.h>

char *inf_lab_programs_find_build_tree (void);
char *inf_lab_programs_find (const char *program);
char **inf_lab_programs_add_admin_path (char **env);
