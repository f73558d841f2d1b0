#pragma once

#include "common/inf-resource-use.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "grid/runtime/sandbox/inf-tcp-syn.h"
#include "grid/runtime/seal/inf-seal-protocol.h"
#include "libinfinity/views/inf-cause.h"

#include <gio/gio.h>

#define INF_TYPE_SANDBOX (inf_sandbox_get_type ())
G_DECLARE_FINAL_TYPE (InfSandbox, inf_sandbox, INF, SANDBOX, GObject)

/**
 * InfSandbox:
 *
 * The daemon's handle for an `infinity-sandbox` process, which runs this node's part of one job.
 * Use the handle only from the main context that started it.
 *
 * Signals:
 * `ended` (InfCause *cause): all processes in the sandbox have ended. @cause is NULL after
 * inf_sandbox_stop_async(), and otherwise one line, such as "over its memory limit: 612 of 512
 * MiB".
 * `dial` (InfSocketMessage *message): an #InfSandboxDial has arrived, with one descriptor.
 * `damaged`: a rank has received a damaged record on a direct socket.
 */

/* One end of a direct socket. */
typedef struct
{
  int fd;
  InfSealKeys keys;
} InfDirectEnd;

/**
 * InfSandboxConnectFunc:
 *
 * Called when a process in the sandbox connects to another sandbox of the job, and again every few
 * seconds until the connection is accepted or refused.
 *
 * To refuse, call inf_sandbox_refuse(). To accept, call inf_sandbox_connect_async() from the peer's
 * port to the process's own port.
 */
typedef void (*InfSandboxConnectFunc) (InfSandbox *sandbox, const InfTcpSyn *syn,
                                       gpointer user_data);

/**
 * InfSandboxProxyFunc:
 * @fd: (transfer full): the socket for the job's internet proxy. It is non-blocking, listens on
 *   %INF_SANDBOX_PROXY_ADDRESS, port %INF_SANDBOX_PROXY_PORT, and is reachable only from this
 *   sandbox
 */
typedef void (*InfSandboxProxyFunc) (InfSandbox *sandbox, int fd, gpointer user_data);

InfSandbox *inf_sandbox_new (InfSandboxConfig *config);

gboolean inf_sandbox_is_running (InfSandbox *sandbox);
gboolean inf_sandbox_is_over_limit (InfSandbox *sandbox);
gboolean inf_sandbox_has_opened_device (InfSandbox *sandbox);
int inf_sandbox_get_overlay_fd (InfSandbox *self);
gint64 inf_sandbox_get_pid (InfSandbox *sandbox);
const char *const *inf_sandbox_get_discarded (InfSandbox *sandbox);
GBytes *inf_sandbox_dup_lookups (InfSandbox *sandbox);
InfResourceUse inf_sandbox_get_resource_use (InfSandbox *sandbox);
void inf_sandbox_set_connect_func (InfSandbox *sandbox, InfSandboxConnectFunc func,
                                   gpointer user_data);

void inf_sandbox_set_proxy_func (InfSandbox *sandbox, InfSandboxProxyFunc func, gpointer user_data);

void inf_sandbox_start_async (InfSandbox *sandbox, GCancellable *cancellable,
                              GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_sandbox_start_finish (InfSandbox *sandbox, GAsyncResult *result, GError **error);

void inf_sandbox_refuse (InfSandbox *sandbox, const InfTcpSyn *syn);
void inf_sandbox_connect_async (InfSandbox *sandbox, guint src_index, guint src_port,
                                guint dst_port, const InfDirectEnd *direct,
                                GAsyncReadyCallback callback, gpointer user_data);
int inf_sandbox_connect_finish (InfSandbox *sandbox, GAsyncResult *result, GError **error);
void inf_sandbox_report_sockets (InfSandbox *sandbox, guint64 buffer_bytes, GBytes *closed);

void inf_sandbox_exec_async (InfSandbox *sandbox, const char *const *argv, const char *cwd,
                             const int fds[3], GCancellable *cancellable,
                             GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_sandbox_exec_finish (InfSandbox *sandbox, GAsyncResult *result, int *ret_wait_status,
                                  GError **error);

void inf_sandbox_set_frozen (InfSandbox *sandbox, gboolean is_frozen);
void inf_sandbox_terminate_async (InfSandbox *sandbox, GAsyncReadyCallback callback,
                                  gpointer user_data);

void inf_sandbox_stop_async (InfSandbox *sandbox, GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_sandbox_stop_finish (InfSandbox *sandbox, GAsyncResult *result, GError **error);
