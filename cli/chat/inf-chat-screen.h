#pragma once

#include <glib.h>

/**
 * InfChatScreen:
 *
 * The interactive chat display. Incoming messages scroll above the input line. A process can have
 * only one, because it controls the terminal.
 */
typedef struct _InfChatScreen InfChatScreen;

/**
 * InfChatScreenFunc:
 * @line is the entered line, "" while the user is typing, or NULL if the user wants to quit.
 */
typedef void (*InfChatScreenFunc) (const char *line, gpointer user_data);

InfChatScreen *inf_chat_screen_new (InfChatScreenFunc func, gpointer user_data);
void inf_chat_screen_free (InfChatScreen *screen);

void inf_chat_screen_print (InfChatScreen *screen, const char *text);
void inf_chat_screen_set_status (InfChatScreen *screen, const char *status);
