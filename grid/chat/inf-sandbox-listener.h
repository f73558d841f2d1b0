#pragma once

#include <glib.h>

int inf_sandbox_listener_open (const char *dir, const char *name, int type, int backlog,
                               GError **error);
