#pragma once

#include "libinfinity/client/inf-client.h"

void inf_idle_warning_print (InfDBusHost1 *host, GVariant *policy);
void inf_idle_warning_print_if_guest (GVariant *policy);
