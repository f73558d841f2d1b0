#pragma once

#include "libinfinity/spec/inf-task.h"

#define INF_TASK_FORM_MAX_SIZE_BYTES 65536

InfTask *inf_task_form_parse (const char *name, const char *data, gsize size_bytes,
                              const char *language, GError **error);
