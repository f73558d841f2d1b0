#pragma once

#include "grid/runtime/mpi/inf-step-protocol.h"

#include <sys/stat.h>

/* The file that a program has written last. If the program fails silently, the reason is usually
 * in there. */
typedef struct
{
  long long written_unix_us;
  char path[INF_LAST_FILE_MAX_BYTES + 1]; /* in the working directory; empty if there is none */
} InfLastFile;

void inf_last_file_begin (void);
void inf_last_file_ignore (int fd);
void inf_last_file_consider (const char *path, const struct stat *info);
const InfLastFile *inf_last_file_get (void);
const InfLastFile *inf_last_file_find (void);
void inf_last_file_report (void);
