#pragma once

#include "tasks/inf-builtin-error.h"

#include <stdbool.h>
#include <stddef.h>

#define INF_OUTPUT_FILE_PATH_SIZE 4096

/* An output file that is created atomically: it gets its name only when it is complete. */
typedef struct
{
  int fd;
  bool is_nameless;
  char path[INF_OUTPUT_FILE_PATH_SIZE];
  char temporary[INF_OUTPUT_FILE_PATH_SIZE];
} InfOutputFile;

bool inf_output_file_open (InfOutputFile *file, const char *path, InfBuiltinError *error);
bool inf_output_file_write (InfOutputFile *file, const char *data, size_t size_bytes,
                            InfBuiltinError *error);
bool inf_output_file_commit (InfOutputFile *file, InfBuiltinError *error);
void inf_output_file_discard (InfOutputFile *file);
void inf_output_file_discard_all_on_signals (void);

bool inf_write_all (int fd, const void *data, size_t size_bytes);
