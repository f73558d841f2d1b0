#pragma once

#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-file-view.h"

InfTransferView *inf_transfer_watch (InfDBusFiles1 *files, const char *transfer,
                                     gboolean shows_progress, int *ret_signal, GError **error);
