#pragma once

#include "libinfinity/inf-client.h"

int inf_chat_talk (InfClient *client, const char *room, gboolean is_json, GError **error);
