#include "tests/lab/inf-lab-message.h"

#include "common/inf-error.h"
#include "common/record/inf-field-filename.h"
#include "tests/lab/inf-lab.h"

#include <errno.h>
#include <gio/gio.h>
#include <glib-unix.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static const InfField request_fields[] = {
  { "verb", INF_STRING (InfLabRequest, verb) },
  { "host", INF_UINT32 (InfLabRequest, host) },
  { "other", INF_UINT32 (InfLabRequest, other) },
  { "value", INF_DOUBLE (InfLabRequest, value) },
  { "kind", INF_STRING (InfLabRequest, kind), .flags = INF_FIELD_NULLABLE },
};
const InfRecordType inf_lab_request_type
    = { "lab request", INF_FIELDS (InfLabRequest, request_fields) };

static const InfField config_fields[] = {
  { "index", INF_UINT32 (InfLabHostConfig, index) },
  { "name", INF_STRING (InfLabHostConfig, name) },
  { "directory", INF_FILENAME (InfLabHostConfig, dir) },
  { "etc-hosts", INF_FILENAME (InfLabHostConfig, etc_hosts) },
  { "bare-directory", INF_FILENAME (InfLabHostConfig, bare_dir), .flags = INF_FIELD_NULLABLE },
  { "share", INF_FILENAMES (InfLabHostConfig, share) },
  { "router", INF_UINT32 (InfLabHostConfig, router) },
  { "outside", INF_FILENAMES (InfLabHostConfig, outside) },
};
const InfRecordType inf_lab_host_config_type
    = { "lab host configuration", INF_FIELDS (InfLabHostConfig, config_fields),
        .max_size_bytes = INF_SOCKET_MESSAGE_MAX_SIZE_BYTES };

static const InfField exec_fields[] = {
  { "argv", INF_FILENAMES (InfLabExec, argv), .min = 1 },
  { "environment", INF_FILENAMES (InfLabExec, env) },
  { "overrides", INF_FILENAMES (InfLabExec, overrides) },
  { "directory", INF_FILENAME (InfLabExec, cwd), .flags = INF_FIELD_NULLABLE },
  { "terminal", INF_BOOLEAN (InfLabExec, terminal) },
};
const InfRecordType inf_lab_exec_type = { "lab command", INF_FIELDS (InfLabExec, exec_fields),
                                          .max_size_bytes = INF_SOCKET_MESSAGE_MAX_SIZE_BYTES };

static const InfField signal_fields[] = {
  { "number", INF_INT32 (InfLabSignal, number) },
  { "group", INF_BOOLEAN (InfLabSignal, is_for_group) },
};
const InfRecordType inf_lab_signal_type
    = { "lab signal", INF_FIELDS (InfLabSignal, signal_fields) };

/* The names are the keys in `infinity lab status --json`. */
static const InfField status_fields[] = {
  { "name", INF_STRING (InfLabHostStatus, name), .flags = INF_FIELD_NULLABLE },
  { "address", INF_STRING (InfLabHostStatus, address), .flags = INF_FIELD_NULLABLE },
  { "up", INF_BOOLEAN (InfLabHostStatus, up) },
  { "cut", INF_BOOLEAN (InfLabHostStatus, cut) },
  { "loss_percent", INF_DOUBLE (InfLabHostStatus, loss_percent) },
  { "rate_mbit", INF_DOUBLE (InfLabHostStatus, rate_mbit) },
  { "delay_ms", INF_DOUBLE (InfLabHostStatus, delay_ms) },
  { "pid", INF_INT32 (InfLabHostStatus, pid) },
  { "infinity_home", INF_STRING (InfLabHostStatus, infinity_home), .flags = INF_FIELD_NULLABLE },
};
const InfRecordType inf_lab_host_status_type
    = { "lab host status", INF_FIELDS (InfLabHostStatus, status_fields) };

static const InfField reply_fields[] = {
  { "problem", INF_FILENAME (InfLabReply, problem), .flags = INF_FIELD_NULLABLE },
  { "value", INF_INT32 (InfLabReply, value) },
  { "hosts", INF_LIST (InfLabReply, hosts, inf_lab_host_status_type) },
};
const InfRecordType inf_lab_reply_type = { "lab reply", INF_FIELDS (InfLabReply, reply_fields),
                                           .max_size_bytes = INF_SOCKET_MESSAGE_MAX_SIZE_BYTES };

static gboolean
set_unreachable (GError **error, const GError *cause)
{
  return inf_error_set (error, INF_ERROR_UNREACHABLE, "lost the connection to the lab: %s",
                        cause->message);
}

/**
 * inf_lab_message_send:
 * @streams: (nullable): as for inf_socket_message_add_streams()
 * @error: %INF_ERROR_TOO_LARGE, or %INF_ERROR_UNREACHABLE if the other end is closed
 */
gboolean
inf_lab_message_send (int fd, const InfRecordType *type, gconstpointer record, const int *streams,
                      GError **error)
{
  g_autoptr (InfSocketMessage) message = inf_socket_message_new (type, record);
  g_autoptr (GError) local = NULL;

  if (g_bytes_get_size (message->bytes) > INF_SOCKET_MESSAGE_MAX_SIZE_BYTES)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "the command line and environment are too large: %zu bytes, limit %d",
                          g_bytes_get_size (message->bytes), INF_SOCKET_MESSAGE_MAX_SIZE_BYTES);
  if (streams && !inf_socket_message_add_streams (message, streams, error))
    return FALSE;
  return inf_socket_message_send (message, fd, &local) || set_unreachable (error, local);
}

/* Sends an #InfLabReply for @failure, which may be %NULL. Returns whether the other end is open. */
gboolean
inf_lab_message_send_result (int fd, const GError *failure)
{
  const InfLabReply reply = { failure ? failure->message : NULL, failure ? failure->code : 0 };

  return inf_lab_message_send (fd, &inf_lab_reply_type, &reply, NULL, NULL);
}

static gboolean
wait_readable (int fd, int timeout_ms, GError **error)
{
  gint64 deadline_us = g_get_monotonic_time () + (gint64)timeout_ms * 1000;

  while (TRUE)
    {
      struct pollfd poll_fd = { fd, POLLIN, 0 };
      gint64 left_ms = (deadline_us - g_get_monotonic_time () + 999) / 1000;
      int n = poll (&poll_fd, 1, timeout_ms < 0 ? -1 : (int)MAX (left_ms, 0));

      if (n > 0)
        return TRUE;
      if (n == 0)
        return inf_error_set (error, INF_ERROR_TIMED_OUT, "the lab did not respond within %d ms",
                              timeout_ms);
      if (errno != EINTR)
        return inf_error_set_errno (error, INF_ERROR_FAILED, "poll");
    }
}

/**
 * inf_lab_message_receive_any:
 * @types: (array zero-terminated=1): the expected messages
 * @timeout_ms: negative to wait forever
 * @error: %INF_ERROR_UNREACHABLE at end of stream, %INF_ERROR_TIMED_OUT, or %INF_ERROR_INVALID
 *
 * Returns: (transfer full) (nullable): the next message
 */
InfSocketMessage *
inf_lab_message_receive_any (int fd, const InfRecordType *const *types, int timeout_ms,
                             GError **error)
{
  g_autoptr (GError) local = NULL;
  InfSocketMessage *message = wait_readable (fd, timeout_ms, &local)
                                  ? inf_socket_message_receive (fd, types, &local)
                                  : NULL;

  if (local && local->domain == G_IO_ERROR)
    set_unreachable (error, local);
  else if (local)
    g_propagate_error (error, g_steal_pointer (&local));
  return message;
}

/* Like inf_lab_message_receive_any(), but returns only the record, which the caller owns. */
gpointer
inf_lab_message_receive (int fd, const InfRecordType *type, int timeout_ms, GError **error)
{
  g_autoptr (InfSocketMessage) message = inf_lab_message_receive_any (
      fd, (const InfRecordType *[]){ type, NULL }, timeout_ms, error);

  return message ? inf_record_ref (message->record) : NULL;
}

static int
unix_socket (const char *path, struct sockaddr_un *ret_address, GError **error)
{
  int fd;

  *ret_address = (struct sockaddr_un){ .sun_family = AF_UNIX };
  if (strlen (path) >= sizeof ret_address->sun_path)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "socket path '%s' is too long; set INFINITY_LAB_DIR to a shorter path", path);
      return -1;
    }
  strcpy (ret_address->sun_path, path);
  fd = socket (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (fd < 0)
    inf_error_set_errno (error, INF_ERROR_FAILED, "socket");
  return fd;
}

/**
 * inf_lab_message_connect:
 *
 * Returns: a socket connected to @path, or -1 with %INF_ERROR_UNREACHABLE
 */
int
inf_lab_message_connect (const char *path, GError **error)
{
  struct sockaddr_un address;
  int fd = unix_socket (path, &address, error);

  if (fd < 0)
    return -1;
  if (connect (fd, (struct sockaddr *)&address, sizeof address) == 0)
    return fd;
  inf_error_set_errno (error, INF_ERROR_UNREACHABLE, "cannot connect to '%s'", path);
  close (fd);
  return -1;
}

/**
 * inf_lab_message_listen:
 *
 * Creates a socket at @path, replacing any existing file.
 *
 * Returns: a listening, non-blocking socket, or -1
 */
int
inf_lab_message_listen (const char *path, GError **error)
{
  struct sockaddr_un address;
  int fd = unix_socket (path, &address, error);

  if (fd < 0)
    return -1;
  unlink (path);
  if (bind (fd, (struct sockaddr *)&address, sizeof address) == 0 && listen (fd, 128) == 0
      && g_unix_set_fd_nonblocking (fd, TRUE, error))
    return fd;
  if (error && !*error)
    inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
  close (fd);
  return -1;
}
