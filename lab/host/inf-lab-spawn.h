#pragma once

#include <glib.h>

GPid inf_lab_spawn (const char *host, GVariant *request, const int fds[3], int *ret_errno);
