#pragma once

#include "libinfinity/client/inf-client.h"

int inf_chat_console (const char *room, gboolean is_json, GError **error);
