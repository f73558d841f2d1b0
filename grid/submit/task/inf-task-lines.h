#pragma once

#include <glib.h>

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
char *inf_task_lines_finish (InfTaskLines *self, guint exit_status);

char *inf_task_line_shorten (const char *line);
guint inf_task_line_hash_error (const char *line);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTaskLines, inf_task_lines_free)
