#include "results/inf-file-writers.h"

static const InfField fields[] = {
  { "path", INF_STRING (InfFileWriters, path) },
  { "failed", INF_BOOLEAN (InfFileWriters, has_failed) },
  { "finished", INF_BOOLEAN (InfFileWriters, has_finished) },
  { "task", INF_STRING (InfFileWriters, task), .flags = INF_FIELD_NULLABLE },
};

const InfRecordType inf_file_writers_type = { "file writers", INF_FIELDS (InfFileWriters, fields) };
