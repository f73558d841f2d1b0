#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The exit status of a task, which mpiexec passes on. 65, 69 and 74 are EX_DATAERR,
 * EX_UNAVAILABLE and EX_IOERR from sysexits.h. */
typedef enum
{
  INF_TASK_OK = 0,
  INF_TASK_USAGE = 2,
  INF_TASK_BAD_DATA = 65,
  INF_TASK_UNAVAILABLE = 69,
  INF_TASK_IO = 74,
} InfTaskStatus;

#define INF_TASK_MESSAGE_SIZE 512

typedef struct
{
  InfTaskStatus status;
  char message[INF_TASK_MESSAGE_SIZE];
} InfTaskError;

bool inf_task_error_set (InfTaskError *error, InfTaskStatus status, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
