#pragma once

#include <glib.h>

/**
 * InfLineEditor:
 *
 * A line editor for a terminal in raw mode. The caller feeds it bytes and takes completed lines. It
 * neither draws nor blocks, so the caller can print other output at any time.
 */
typedef struct _InfLineEditor InfLineEditor;

/**
 * InfLineKey:
 * @INF_LINE_NOTHING: nothing changed, or more bytes are needed
 * @INF_LINE_CHANGED: the line must be redrawn
 * @INF_LINE_ENTERED: a line is ready for inf_line_editor_take()
 * @INF_LINE_QUIT: Ctrl+C, or Ctrl+D on an empty line
 */
typedef enum
{
  INF_LINE_NOTHING,
  INF_LINE_CHANGED,
  INF_LINE_ENTERED,
  INF_LINE_QUIT,
} InfLineKey;

InfLineEditor *inf_line_editor_new (gsize max_size_bytes);
void inf_line_editor_free (InfLineEditor *editor);

InfLineKey inf_line_editor_feed (InfLineEditor *editor, guint8 byte);
void inf_line_editor_pause (InfLineEditor *editor);
char *inf_line_editor_take (InfLineEditor *editor);
const char *inf_line_editor_get_text (InfLineEditor *editor);
char *inf_line_editor_render (InfLineEditor *editor, gsize width, gsize *ret_cursor);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLineEditor, inf_line_editor_free)
