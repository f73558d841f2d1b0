#pragma once

#include "libinfinity/inf-client.h"

G_BEGIN_DECLS

void inf_port_report_print (InfDBusNode1 *node);

G_END_DECLS
