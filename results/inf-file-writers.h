#pragma once

#include "common/record/inf-record.h"

/**
 * InfFileWriters:
 * @path: the job path of an output
 * @has_failed: whether a task that failed has written it
 * @has_finished: whether a task that succeeded has written it
 * @task: (nullable): the value of the only task that wrote it, if it is a picture
 *
 * Which tasks wrote a file, according to an untrusted host. A file without such a record counts as
 * the work of finished tasks.
 */
typedef struct
{
  char *path;
  gboolean has_failed;
  gboolean has_finished;
  char *task;
} InfFileWriters;

extern const InfRecordType inf_file_writers_type;
