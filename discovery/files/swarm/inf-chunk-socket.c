#include "discovery/files/swarm/inf-chunk-socket.h"

#include "common/inf-error.h"

#include <errno.h>
#include <sys/socket.h>

/**
 * inf_chunk_socket_open:
 * @ret_splice: (out) (transfer full): the end of the socket pair to attach to the link channel
 * @error: #INF_ERROR_FAILED if the process is out of descriptors
 *
 * Returns: (transfer full): the end for the upload or download thread, or -1 on failure
 */
int
inf_chunk_socket_open (InfSplice *ret_splice, GError **error)
{
  const int buffer_bytes = INF_CHUNK_BYTES;
  int fds[2];

  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create a socket pair");
      return -1;
    }
  /* Buffer a whole chunk, so that the link stays busy while the thread hashes or waits for a
   * CPU. */
  for (guint i = 0; i < G_N_ELEMENTS (fds); i++)
    setsockopt (fds[i], SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof buffer_bytes);
  *ret_splice = (InfSplice){ .in_fd = fds[1], .out_fd = fds[1] };
  return fds[0];
}

gboolean
inf_chunk_socket_read (int fd, void *ret_data, gsize n_bytes)
{
  for (gsize done = 0; done < n_bytes;)
    {
      gssize n = recv (fd, (guint8 *)ret_data + done, n_bytes - done, 0);
      if (n == 0 || (n < 0 && errno != EINTR))
        return FALSE;
      done += (gsize)MAX (n, 0);
    }
  return TRUE;
}

gboolean
inf_chunk_socket_write (int fd, const void *data, gsize n_bytes)
{
  for (gsize done = 0; done < n_bytes;)
    {
      gssize n = send (fd, (const guint8 *)data + done, n_bytes - done, MSG_NOSIGNAL);
      if (n < 0 && errno != EINTR)
        return FALSE;
      done += (gsize)MAX (n, 0);
    }
  return TRUE;
}

gboolean
inf_chunk_socket_write_head (int fd, InfChunkFrameType type, guint number, gsize body_bytes)
{
  guint8 head[INF_CHUNK_FRAME_BYTES];

  inf_chunk_frame_encode (&(InfChunkFrame){ type, number, (guint32)body_bytes }, head);
  return inf_chunk_socket_write (fd, head, sizeof head);
}
