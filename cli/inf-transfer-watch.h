#pragma once

#include "libinfinity/inf-client.h"

GVariant *inf_transfer_watch (InfClient *client, InfDBusFiles1 *files, const char *transfer,
                              gboolean shows_progress, int *ret_signal, GError **error);
