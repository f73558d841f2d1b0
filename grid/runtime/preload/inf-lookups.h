#pragma once

#include "grid/runtime/preload/inf-lookup-table.h"

#include <stdbool.h>

InfLookupTable *inf_lookups_get_table (void);
bool inf_lookups_is_in_any (const char *path, const char *const *dirs);
bool inf_lookups_make_absolute (int dir, const char *path,
                                char ret_path[static INF_LOOKUP_MAX_PATH_BYTES]);

void inf_lookups_note_failure (int dir, const char *path);
void inf_lookups_note_failed_creation (int dir, const char *path);
void inf_lookups_note_failed_command (const char *name);
void inf_lookups_note_failed_host (const char *name);
void inf_lookups_note_successful_task (void);
