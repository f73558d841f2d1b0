#pragma once

#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "grid/runtime/sandbox/inf-sandbox-message.h"

/**
 * InfSocketGuard:
 *
 * A thread of the helper that makes a job's socket calls for it, so that the job can hold direct
 * sockets. It lasts as long as the process. Call these functions from the main thread.
 */
typedef struct _InfSocketGuard InfSocketGuard;

InfSocketGuard *inf_socket_guard_new (const InfSandboxConfig *config, int control_fd,
                                      GError **error);
gboolean inf_socket_guard_enter (InfSocketGuard *guard, GError **error);

gboolean inf_socket_guard_expect (InfSocketGuard *guard, const InfSandboxConnect *request, int fd,
                                  GError **error);
void inf_socket_guard_withdraw (InfSocketGuard *guard, guint request_id);
void inf_socket_guard_forget (InfSocketGuard *guard, GBytes *cookies);
