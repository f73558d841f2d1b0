#pragma once

#include "grid/standby/inf-job-copy.h"

void inf_guest_extension_serve (InfJobContext *context, InfLease *standby_lease,
                                const InfLeaseName *name, InfRpcCall *call);
