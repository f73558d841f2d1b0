#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The exit status of a task, which mpiexec passes on. 65, 69 and 74 are EX_DATAERR,
 * EX_UNAVAILABLE and EX_IOERR from sysexits.h. */
typedef enum
{
  INF_BUILTIN_OK = 0,
  INF_BUILTIN_USAGE = 2,
  INF_BUILTIN_BAD_DATA = 65,
  INF_BUILTIN_UNAVAILABLE = 69,
  INF_BUILTIN_IO = 74,
} InfBuiltinStatus;

#define INF_BUILTIN_MESSAGE_SIZE 512

typedef struct
{
  InfBuiltinStatus status;
  char message[INF_BUILTIN_MESSAGE_SIZE];
} InfBuiltinError;

bool inf_builtin_error_set (InfBuiltinError *error, InfBuiltinStatus status, const char *format,
                            ...) __attribute__ ((format (printf, 3, 4)));
