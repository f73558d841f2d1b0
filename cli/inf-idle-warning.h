#pragma once

#include "libinfinity/client/inf-client.h"

void inf_idle_warning_print (InfDBusHost1 *host, GVariant *policy);
