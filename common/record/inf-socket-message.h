#pragma once

#include "common/record/inf-message.h"

/* The most that a type's `max_size_bytes` may be. It is close to the default socket send buffer. */
#define INF_SOCKET_MESSAGE_MAX_SIZE_BYTES (192 * 1024)
#define INF_SOCKET_MESSAGE_MAX_FDS 3

/**
 * InfSocketMessage:
 * @bytes: the encoded record
 * @record: the decoded record of a received message; %NULL in a message to send
 * @fds: owned by the message; -1 if stolen
 *
 * A record and some file descriptors, as one datagram on a SOCK_SEQPACKET socket.
 */
typedef struct
{
  const InfRecordType *type;
  GBytes *bytes;
  gpointer record;
  int fds[INF_SOCKET_MESSAGE_MAX_FDS];
  guint n_fds;
} InfSocketMessage;

InfSocketMessage *inf_socket_message_new (const InfRecordType *type, gconstpointer record);
void inf_socket_message_free (InfSocketMessage *message);

void inf_socket_message_add_fd (InfSocketMessage *message, int fd);
gboolean inf_socket_message_add_streams (InfSocketMessage *message, const int fds[3],
                                         GError **error);
int inf_socket_message_steal_fd (InfSocketMessage *message);

gboolean inf_socket_message_send (InfSocketMessage *message, int socket_fd, GError **error);
gboolean inf_socket_message_flush (GQueue *messages, int socket_fd);
InfSocketMessage *inf_socket_message_receive (int socket_fd, const InfRecordType *const *types,
                                              GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSocketMessage, inf_socket_message_free)
