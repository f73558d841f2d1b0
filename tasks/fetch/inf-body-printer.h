#pragma once

#include "tasks/fetch/inf-body-store.h"
#include "tasks/inf-task-context.h"

bool inf_body_printer_print (const InfTaskContext *task, InfBodyStore *store, size_t n_urls,
                             InfTaskError *error);
