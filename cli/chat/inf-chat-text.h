#pragma once

#include "libinfinity/views/inf-chat-view.h"

char *inf_chat_text_of_event (GVariant *event, gint64 now_unix_us);
