#pragma once

#include "libinfinity/client/inf-client.h"

InfClient *inf_daemon_connection_open (GError **error);
void inf_daemon_connection_close (void);
