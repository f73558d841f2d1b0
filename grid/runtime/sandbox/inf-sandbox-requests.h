#pragma once

#include "grid/runtime/sandbox/inf-sandbox-message.h"

/* The requests that are waiting for a reply from an infinity-sandbox process. */
typedef struct _InfSandboxRequests InfSandboxRequests;

InfSandboxRequests *inf_sandbox_requests_new (void);
void inf_sandbox_requests_free (InfSandboxRequests *requests);

void inf_sandbox_requests_add_command (InfSandboxRequests *requests, guint id, GTask *task);
void inf_sandbox_requests_add_connection (InfSandboxRequests *requests, guint id, GTask *task,
                                          GMainContext *context);
gboolean inf_sandbox_requests_complete (InfSandboxRequests *requests, InfSocketMessage *message);
void inf_sandbox_requests_fail_all (InfSandboxRequests *requests, const GError *error);
