#pragma once

#include <glib.h>

#define INF_SANDBOX_MAX_MESSAGE_BYTES (128 * 1024)
#define INF_SANDBOX_MAX_MESSAGE_FDS 3

/**
 * InfSandboxMessageKind:
 * @INF_SANDBOX_CONFIGURE: d → s, first and only once: the configuration
 * @INF_SANDBOX_READY: s → d: the namespaces and network are set up; carries the proxy socket
 * @INF_SANDBOX_SYN: s → d: an #InfTcpSyn; a process is waiting in connect()
 * @INF_SANDBOX_REFUSE: d → s: an #InfTcpSyn; refuse that connection
 * @INF_SANDBOX_CONNECT: d → s: request id, source participant, source port, local port; connect to
 *   a process that is listening or waiting in connect()
 * @INF_SANDBOX_CONNECTED: s → d: request id, whether it was refused, error or ""; carries the
 *   socket
 * @INF_SANDBOX_EXEC: d → s: request id, argv, environment, directory; carries the three standard
 *   streams
 * @INF_SANDBOX_EXITED: s → d: request id, wait status, startup error or ""
 * @INF_SANDBOX_KILL: d → s: request id of the command to kill
 * @INF_SANDBOX_FAILED: s → d, last: a one-line reason why the sandbox is ending
 * @INF_SANDBOX_STOP: d → s, last: kill everything
 * @INF_SANDBOX_TERMINATE: d → s: send SIGTERM to the program
 * @INF_SANDBOX_TERMINATED: s → d: all signaled processes have exited, so the rest may be killed
 * @INF_SANDBOX_DISCARDED: s → d, on exit, even after FAILED: the files left in /tmp and /dev/shm
 *
 * The messages between infinityd (d) and infinity-sandbox (s). Each is one datagram on a
 * SOCK_SEQPACKET socket. The values are wire message kinds, and inf_sandbox_message_type() gives
 * the type of each body.
 */
typedef enum
{
  INF_SANDBOX_CONFIGURE = 130,
  INF_SANDBOX_READY,
  INF_SANDBOX_SYN,
  INF_SANDBOX_REFUSE,
  INF_SANDBOX_CONNECT,
  INF_SANDBOX_CONNECTED,
  INF_SANDBOX_EXEC,
  INF_SANDBOX_EXITED,
  INF_SANDBOX_KILL,
  INF_SANDBOX_FAILED,
  INF_SANDBOX_STOP,
  INF_SANDBOX_TERMINATE,
  INF_SANDBOX_TERMINATED,
  INF_SANDBOX_DISCARDED,
} InfSandboxMessageKind;

typedef struct
{
  InfSandboxMessageKind kind;
  GVariant *body;
  int fds[INF_SANDBOX_MAX_MESSAGE_FDS];
  guint n_fds;
} InfSandboxMessage;

const GVariantType *inf_sandbox_message_type (InfSandboxMessageKind kind);

InfSandboxMessage *inf_sandbox_message_new (InfSandboxMessageKind kind, GVariant *body);
InfSandboxMessage *inf_sandbox_message_from_bytes (GBytes *bytes, GError **error);
void inf_sandbox_message_add_fd (InfSandboxMessage *message, int fd);
int inf_sandbox_message_steal_fd (InfSandboxMessage *message, guint i);
void inf_sandbox_message_free (InfSandboxMessage *message);

gboolean inf_sandbox_message_send (InfSandboxMessage *message, int socket_fd, GError **error);
InfSandboxMessage *inf_sandbox_message_receive (int socket_fd, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSandboxMessage, inf_sandbox_message_free)
