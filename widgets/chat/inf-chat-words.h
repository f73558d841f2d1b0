#pragma once

#include <glib.h>

char *inf_chat_words_clean (const char *text);
char *inf_chat_words_markup (const char *text);
char *inf_chat_words_excerpt (const char *text);
char *inf_chat_words_order (const char *verb, const char *name, const char *whom, const char *why);
char *inf_chat_words_people (const char *const *names);
char *inf_chat_words_time (gint64 time_unix_us, gint64 now_unix_us);
