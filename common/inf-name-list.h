#pragma once

#include <glib.h>

#define INF_NAME_LIST_MAX_BYTES 512
#define INF_NAME_LIST_ALL "*"

char *inf_name_list_parse (const char *text, GError **error);
gboolean inf_name_list_is_valid (const char *list);

gboolean inf_name_list_has_all (const char *list);
gboolean inf_name_list_has (const char *list, const char *name);
char *inf_name_list_find_missing (const char *list, const char *wanted);
