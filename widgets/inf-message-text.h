#pragma once

#include <glib.h>

char *inf_message_text_adapt (const char *message);
void inf_message_text_adapt_error (GError *error);
