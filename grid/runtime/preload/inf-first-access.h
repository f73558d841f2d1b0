#pragma once

#include "grid/runtime/preload/inf-lookup-table.h"

#include <stdbool.h>

typedef enum
{
  INF_ACCESS_READ,
  INF_ACCESS_CHECK, /* whether the file exists; it did not */
  INF_ACCESS_REPLACE,
} InfAccess;

void inf_first_access_note_path (int dir, const char *path, InfAccess access, const char *root);
void inf_first_access_note_open (int fd, int dir, const char *path, int flags, const char *root);

void inf_first_access_start_task (void);
bool inf_first_access_may_be_read (const char *path);
bool inf_first_access_is_replacement (const char *path);
