#pragma once

#include <glib.h>

char *inf_work_tree_find (const char *dir);
char *inf_work_tree_read_head (const char *dir, char **ret_branch);
char *inf_work_tree_dup_objects_dir (const char *top);
