#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/seal/inf-sealed-socket.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SUPPORTED_FLAGS (MSG_DONTWAIT | MSG_NOSIGNAL)

/* Returns false if there is no memory. */
bool
inf_sealed_socket_open (InfSealedSocket *self, int fd, const InfAead *aead, const InfSealKeys *keys)
{
  pthread_mutex_lock (&self->writer_lock);
  pthread_mutex_lock (&self->reader_lock);
  self->fd = fd;
  self->send_errno = 0;
  self->is_open = inf_seal_writer_start (&self->writer, aead, keys->send)
                  && inf_seal_reader_start (&self->reader, aead, keys->receive);
  pthread_mutex_unlock (&self->reader_lock);
  pthread_mutex_unlock (&self->writer_lock);
  return self->is_open;
}

/* A thread could be cancelled in send() or recv(), and would then keep its lock. */
static ssize_t
call_kernel (InfSealedSocket *self, long number, struct iovec buffer, long flags)
{
  return INF_NEXT (syscall) (number, (long)self->fd, buffer.iov_base, buffer.iov_len, flags, NULL,
                             NULL);
}

static ssize_t
send_records (InfSealedSocket *self, InfSealCursor data, int flags)
{
  size_t offered_bytes = data.left_bytes;

  if (self->send_errno != 0)
    {
      errno = self->send_errno;
      return -1;
    }
  if (!inf_seal_writer_is_continued_by (&self->writer, data))
    return INF_SEALED_BYTE_CHANGED;
  while (data.left_bytes > 0)
    {
      struct iovec unsent = inf_seal_writer_prepare (&self->writer, &data);
      ssize_t sent_bytes = call_kernel (self, SYS_sendto, unsent, flags);

      if (sent_bytes < 0 && errno != EAGAIN && errno != EINTR)
        {
          self->send_errno = errno;
          return -1;
        }
      if (sent_bytes < 0)
        break;
      inf_seal_writer_advance (&self->writer, &data, sent_bytes);
    }
  return data.left_bytes < offered_bytes ? (ssize_t)(offered_bytes - data.left_bytes) : -1;
}

static ssize_t
receive_records (InfSealedSocket *self, InfSealCursor space, int flags)
{
  size_t wanted_bytes = space.left_bytes;
  bool is_drained = false;

  while (inf_seal_reader_deliver (&self->reader, &space))
    {
      ssize_t delivered_bytes = (ssize_t)(wanted_bytes - space.left_bytes);

      if (delivered_bytes > 0 && is_drained)
        return delivered_bytes;
      struct iovec buffer = inf_seal_reader_prepare (&self->reader, space.left_bytes);
      if (buffer.iov_len == 0)
        return delivered_bytes;

      ssize_t received_bytes
          = call_kernel (self, SYS_recvfrom, buffer, delivered_bytes > 0 ? MSG_DONTWAIT : flags);
      bool has_ended = received_bytes == 0 || (received_bytes < 0 && errno == ECONNRESET);
      if (has_ended && delivered_bytes == 0 && inf_seal_reader_is_within_record (&self->reader))
        return INF_SEALED_INCOMPLETE;
      if (received_bytes <= 0)
        return delivered_bytes > 0 ? delivered_bytes : received_bytes;
      inf_seal_reader_advance (&self->reader, received_bytes);
      is_drained = (size_t)received_bytes < buffer.iov_len;
    }
  return INF_SEALED_DAMAGED;
}

static ssize_t
transfer (InfSealedSocket *self, pthread_mutex_t *lock, typeof (send_records) *function,
          InfSealCursor cursor, int flags)
{
  if (!self->is_open || (flags & ~SUPPORTED_FLAGS))
    {
      errno = self->is_open ? EOPNOTSUPP : EPERM;
      return -1;
    }
  if (cursor.left_bytes == 0)
    return 0;
  pthread_mutex_lock (lock);
  ssize_t result = function (self, cursor, flags);
  pthread_mutex_unlock (lock);
  return result;
}

/* Like sendmsg(). After a short write or an error, the next call must continue the same data. */
ssize_t
inf_sealed_socket_send (InfSealedSocket *self, InfSealCursor data, int flags)
{
  return transfer (self, &self->writer_lock, send_records, data, flags);
}

/* Like recvmsg(). A readable socket may give EAGAIN, if only part of a record has arrived. */
ssize_t
inf_sealed_socket_receive (InfSealedSocket *self, InfSealCursor space, int flags)
{
  return transfer (self, &self->reader_lock, receive_records, space, flags);
}
