#pragma once

#include <glib.h>

gboolean inf_terminal_is_stdout (void);
gboolean inf_terminal_is_stderr (void);
gsize inf_terminal_get_width (int fd);
gboolean inf_terminal_wants_color (void);

gboolean inf_terminal_confirm (const char *question);
void inf_terminal_print (const char *text);
gboolean inf_terminal_write (const void *data, gsize size_bytes);
gboolean inf_terminal_flush (void);
void inf_terminal_message (const char *format, ...) G_GNUC_PRINTF (1, 2);
void inf_terminal_message_wrapped (const char *text);
