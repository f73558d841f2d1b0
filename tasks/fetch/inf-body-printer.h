#pragma once

#include "tasks/fetch/inf-body-store.h"
#include "tasks/inf-task.h"

bool inf_body_printer_print (const InfTask *task, InfBodyStore *store, size_t n_urls,
                             InfTaskError *error);
