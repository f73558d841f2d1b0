#pragma once

#include <glib.h>

/**
 * InfChatScreen:
 *
 * A terminal on which somebody writes while messages arrive: these scroll by above the line that is
 * being written. There is one a process, as there is one terminal.
 */
typedef struct _InfChatScreen InfChatScreen;

/**
 * InfChatScreenFunc:
 * @line: (nullable): what was entered; "" when something is being written; %NULL: whoever sits
 * there wants to leave
 */
typedef void (*InfChatScreenFunc) (const char *line, gpointer user_data);

InfChatScreen *inf_chat_screen_new (InfChatScreenFunc func, gpointer user_data);
void inf_chat_screen_free (InfChatScreen *screen);

void inf_chat_screen_print (InfChatScreen *screen, const char *text);
void inf_chat_screen_set_status (InfChatScreen *screen, const char *status);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatScreen, inf_chat_screen_free)
