#pragma once

#include "grid/inf-job-context.h"
#include "grid/standby/inf-object-set.h"

gboolean inf_unexported_store (const InfJobContext *context, const char *name, GBytes *snapshot,
                               InfStorePins *pins, InfObjectSet *objects, InfObject *ret_list,
                               GError **error);
