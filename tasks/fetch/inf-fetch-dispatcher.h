#pragma once

#include "tasks/fetch/inf-fetch-list.h"
#include "tasks/fetch/inf-fetch-options.h"
#include "tasks/inf-builtin-context.h"

/* Assigns URLs to ranks. It runs on rank 0. */
typedef struct InfFetchDispatcher InfFetchDispatcher;

InfFetchDispatcher *inf_fetch_dispatcher_new (const InfBuiltinContext *task,
                                              const InfFetchOptions *options, InfFetchList *list);
bool inf_fetch_dispatcher_step (InfFetchDispatcher *dispatcher);
bool inf_fetch_dispatcher_is_done (const InfFetchDispatcher *dispatcher);
void inf_fetch_dispatcher_free (InfFetchDispatcher *dispatcher);
