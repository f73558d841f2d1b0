#pragma once

#include "grid/runtime/mpi/inf-epilogue.h"
#include "libinfinity/views/inf-cause.h"

/* The longest answer or error that is kept for a task or a step. */
#define INF_TASK_LINE_MAX_BYTES 200

/**
 * InfTaskLines:
 *
 * Finds the one line that sums up a task, in its untrusted output.
 */
typedef struct _InfTaskLines InfTaskLines;

InfTaskLines *inf_task_lines_new (void);
void inf_task_lines_free (InfTaskLines *self);
void inf_task_lines_add (InfTaskLines *self, const char *text, gsize size_bytes, gboolean is_error);
InfEpilogue *inf_task_lines_get_epilogue (InfTaskLines *self);
char *inf_task_lines_finish (InfTaskLines *self, guint exit_status);

char *inf_task_line_for_failure (const InfEpilogue *epilogue, guint exit_status);
void inf_task_line_fill_cause (const char *line, InfCause *cause);
char *inf_task_line_format_reason (const char *line);
char *inf_task_line_shorten (const char *line);
guint inf_task_line_hash_error (const char *line);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTaskLines, inf_task_lines_free)
