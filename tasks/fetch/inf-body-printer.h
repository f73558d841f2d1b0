#pragma once

#include "tasks/fetch/inf-body-store.h"
#include "tasks/inf-builtin-context.h"

bool inf_body_printer_print (const InfBuiltinContext *task, InfBodyStore *store, size_t n_urls,
                             InfBuiltinError *error);
