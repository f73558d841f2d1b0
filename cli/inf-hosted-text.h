#pragma once

#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/host/inf-host-views.h"
#include "libinfinity/views/inf-lease-view.h"

char *inf_hosted_text_format_sharing (const InfSharingView *view);
char *inf_hosted_text_format_state (gconstpointer lease);
void inf_hosted_text_print_jobs (InfDBusHost1 *host, gboolean is_suspended_only);
