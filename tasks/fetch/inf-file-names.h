#pragma once

#include "tasks/fetch/inf-fetch-list.h"

void inf_file_names_assign (InfFetchList *list);
