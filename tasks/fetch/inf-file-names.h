#pragma once

#include "tasks/fetch/inf-fetch-list.h"

/* A folder of their own keeps downloads from replacing the inputs or the other outputs. */
#define INF_FETCH_FOLDER "files"

void inf_file_names_reserve (InfFetchList *list, const char *name, size_t length);
void inf_file_names_assign (InfFetchList *list);
