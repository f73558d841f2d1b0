#pragma once

#include "libinfinity/client/inf-client.h"

InfClient *inf_daemon_connection_open (GError **error);
InfClient *inf_daemon_connection_get (void);
void inf_daemon_connection_close (void);
