#pragma once

#include "libinfinity/inf-client.h"

void inf_port_report_print (InfDBusNode1 *node);
