#pragma once

#include <glib.h>

G_BEGIN_DECLS

char *inf_chat_text_of_event (GVariant *event, gint64 now_unix_us);

G_END_DECLS
