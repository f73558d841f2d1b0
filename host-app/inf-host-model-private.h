#pragma once

#include "host-app/inf-host-model.h"

void inf_host_model_call (InfHostModel *self, gpointer proxy, const char *method,
                          GVariant *arguments);
