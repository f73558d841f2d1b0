#pragma once

#include "libinfinity/client/inf-client.h"

InfClient *inf_connection_open (GError **error);
void inf_connection_close (void);
