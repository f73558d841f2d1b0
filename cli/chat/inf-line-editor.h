#pragma once

#include <glib.h>

/**
 * InfLineEditor:
 *
 * A line that somebody writes on a terminal in raw mode: bytes go in, lines come out. It draws
 * nothing and waits for nothing, so that others may use the terminal meanwhile.
 */
typedef struct _InfLineEditor InfLineEditor;

/**
 * InfLineKey:
 * @INF_LINE_NOTHING: more bytes are needed
 * @INF_LINE_CHANGED: there is something else to be drawn
 * @INF_LINE_ENTERED: inf_line_editor_take() has a line
 * @INF_LINE_LEFT: Ctrl+C, or Ctrl+D in an empty line
 */
typedef enum
{
  INF_LINE_NOTHING,
  INF_LINE_CHANGED,
  INF_LINE_ENTERED,
  INF_LINE_LEFT,
} InfLineKey;

InfLineEditor *inf_line_editor_new (gsize max_size_bytes);
void inf_line_editor_free (InfLineEditor *editor);

InfLineKey inf_line_editor_feed (InfLineEditor *editor, guint8 byte);
void inf_line_editor_pause (InfLineEditor *editor);
char *inf_line_editor_take (InfLineEditor *editor);
const char *inf_line_editor_get_text (InfLineEditor *editor);
char *inf_line_editor_render (InfLineEditor *editor, gsize width, gsize *ret_cursor);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLineEditor, inf_line_editor_free)
