#pragma once

#include "libinfinity/client/inf-client.h"

char *inf_gpu_text_format_cards (InfDBusHost1 *host);
void inf_gpu_text_print_status (InfDBusHost1 *host);
gboolean inf_gpu_text_run_test (InfDBusHost1 *host, gboolean needs_all, GError **error);
