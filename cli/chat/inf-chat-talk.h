#pragma once

#include "libinfinity/inf-client.h"

G_BEGIN_DECLS

int inf_chat_talk (InfClient *client, const char *room, gboolean is_json, GError **error);

G_END_DECLS
