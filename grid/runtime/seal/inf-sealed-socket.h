#pragma once

#include "grid/runtime/seal/inf-seal-reader.h"
#include "grid/runtime/seal/inf-seal-writer.h"

#include <pthread.h>
#include <sys/types.h>

/* Results besides those of send() and recv(). The caller must not let the program continue. */
enum
{
  INF_SEALED_DAMAGED = -2,     /* a record was changed, repeated, reordered or left out */
  INF_SEALED_INCOMPLETE = -3,  /* the connection ended within a record */
  INF_SEALED_BYTE_CHANGED = -4 /* the program did not offer the held-back byte again */
};

/**
 * InfSealedSocket:
 *
 * Sends and receives records on a stream socket, for any number of threads. It starts as zeros,
 * which mean that it is not open and fails with EPERM. It can be opened again and again.
 */
typedef struct
{
  _Atomic bool is_open;
  int fd;
  pthread_mutex_t writer_lock;
  InfSealWriter writer;
  int send_errno; /* why a record can never be finished, or 0 */
  pthread_mutex_t reader_lock;
  InfSealReader reader;
} InfSealedSocket;

[[nodiscard]] bool inf_sealed_socket_open (InfSealedSocket *socket, int fd, const InfAead *aead,
                                           const InfSealKeys *keys);
ssize_t inf_sealed_socket_send (InfSealedSocket *socket, InfSealCursor data, int flags);
ssize_t inf_sealed_socket_receive (InfSealedSocket *socket, InfSealCursor space, int flags);
