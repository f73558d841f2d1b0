#pragma once

#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "grid/runtime/step/inf-last-file.h"

#include <stdbool.h>
#include <stddef.h>

void inf_task_report_open (InfBatchState *state, bool is_from_launcher);
void inf_task_report_add_data (const char *kind, const char *data, size_t size_bytes);
void inf_task_report_add (const char *format, ...) __attribute__ ((format (printf, 1, 2)));
bool inf_task_report_read_output (int fd, bool is_error);
void inf_task_report_add_last_file (const InfLastFile *file);
void inf_task_report_add_message (const char *text);
bool inf_task_report_end_output (void);
void inf_task_report_flush (void);
bool inf_task_report_is_full (void);
