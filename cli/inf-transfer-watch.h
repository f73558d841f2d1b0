#pragma once

#include "libinfinity/inf-client.h"

GVariant *inf_transfer_watch (InfDBusFiles1 *files, const char *transfer, gboolean shows_progress,
                              int *ret_signal, GError **error);
