#pragma once

#include <glib.h>

char *inf_chat_format_clean (const char *text);
char *inf_chat_format_markup (const char *text);
char *inf_chat_format_excerpt (const char *text);
char *inf_chat_format_people (const char *const *names);
char *inf_chat_format_time (gint64 time_unix_us, gint64 now_unix_us);
