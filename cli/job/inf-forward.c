#include "cli/job/inf-forward.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-exit.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-step-channel.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <glib-unix.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

/* Each connection has a thread. Further ones wait, which leaves channels for `job exec`. */
#define MAX_CONNECTIONS 200
#define POLL_MS 500

/* Never freed, because the threads run until the process exits. */
static InfDBusJobs1 *jobs;
static InfJobView *job;
static char *port;

/* Takes @address, which is NULL if the connection has been reset. */
static void
store_address (GSocketAddress *address, __be32 *ret_ip, __be16 *ret_port)
{
  if (!address)
    return;
  GInetAddress *ip = g_inet_socket_address_get_address (G_INET_SOCKET_ADDRESS (address));
  memcpy (ret_ip, g_inet_address_to_bytes (ip), g_inet_address_get_native_size (ip));
  *ret_port = g_htons (g_inet_socket_address_get_port (G_INET_SOCKET_ADDRESS (address)));
  g_object_unref (address);
}

/* Looks up the owner of the socket at the other end; see sock_diag(7). */
static gboolean
is_from_this_user (GSocket *accepted)
{
  inf_autofd int fd = socket (AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  struct
  {
    struct nlmsghdr header;
    union
    {
      struct inet_diag_req_v2 query;
      struct inet_diag_msg found;
    };
  } message = { { NLMSG_LENGTH (sizeof message.query), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST },
                .query = { g_socket_get_family (accepted), IPPROTO_TCP,
                           .id.idiag_cookie = { INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE } } };
  struct inet_diag_sockid *id = &message.query.id;

  store_address (g_socket_get_remote_address (accepted, NULL), id->idiag_src, &id->idiag_sport);
  store_address (g_socket_get_local_address (accepted, NULL), id->idiag_dst, &id->idiag_dport);
  /* A closed socket has no inode and appears as root's. For one that is gone, the kernel may return
   * a listener on its port. */
  return send (fd, &message, message.header.nlmsg_len, 0) > 0
         && recv (fd, &message, sizeof message, 0) == sizeof message
         && message.header.nlmsg_type == SOCK_DIAG_BY_FAMILY && message.found.idiag_inode != 0
         && message.found.idiag_state != TCP_LISTEN && message.found.idiag_uid == geteuid ();
}

static gboolean
on_output (InfJobChannel *channel, gboolean is_error, const guint8 *data, gsize size_bytes)
{
  int fd = g_socket_get_fd (channel->user_data);

  return size_bytes > 0 ? inf_fd_write_all (fd, data, size_bytes) : shutdown (fd, SHUT_WR) == 0;
}

/* Returns whether the connection has ended normally. */
static gboolean
forward (GSocket *accepted)
{
  InfJobChannel channel = { g_socket_get_fd (accepted), on_output, .user_data = accepted };
  g_autoptr (GError) error = NULL;

  while (!inf_job_channel_open (&channel, jobs, job->id, &error))
    {
      if (!g_error_matches (error, INF_ERROR, INF_ERROR_BUSY))
        {
          g_dbus_error_strip_remote_error (error);
          inf_terminal_message ("Cannot forward a connection: %s", error->message);
          return FALSE;
        }
      g_clear_error (&error);
      g_usleep (POLL_MS * 1000);
    }
  inf_job_channel_queue (&channel, INF_STEP_ENV, "", 0);
  inf_job_channel_queue (&channel, INF_STEP_CONNECT, port, strlen (port));
  int status = inf_job_channel_run (&channel, NULL);
  if (status > 0)
    inf_terminal_message ("Nothing is listening on port %s on the first host of job %s.", port,
                          job->name);
  return status == 0;
}

static gboolean
serve_in_thread (GSocketService *service, GSocketConnection *connection, GObject *source,
                 gpointer user_data)
{
  GSocket *accepted = g_socket_connection_get_socket (connection);
  int fd = g_socket_get_fd (accepted);

  g_unix_set_fd_nonblocking (fd, FALSE, NULL);
  g_socket_set_option (accepted, IPPROTO_TCP, TCP_NODELAY, 1, NULL);
  if (!is_from_this_user (accepted))
    inf_terminal_message ("Refused a connection that is another user's or already closed.");
  /* Without a reset, the client could take a part of the data for the whole. */
  else if (!forward (accepted))
    setsockopt (fd, SOL_SOCKET, SO_LINGER, &(struct linger){ 1 }, sizeof (struct linger));
  return TRUE;
}

/* IPv6 may be off. But if another program has the port there, "localhost" would lead to it. */
static gboolean
listen_on (GSocketListener *listener, const char *ip, guint local_port, GError **error)
{
  g_autoptr (GSocketAddress) address = g_inet_socket_address_new_from_string (ip, local_port);
  g_autoptr (GError) cause = NULL;

  if (g_socket_listener_add_address (listener, address, G_SOCKET_TYPE_STREAM, G_SOCKET_PROTOCOL_TCP,
                                     NULL, NULL, &cause))
    return TRUE;
  gboolean is_used = g_error_matches (cause, G_IO_ERROR, G_IO_ERROR_ADDRESS_IN_USE);
  if (!is_used && strchr (ip, ':'))
    return TRUE;
  return inf_error_set (error, INF_ERROR_FAILED,
                        "cannot listen on local port %u: %s; choose another with LOCAL:%s",
                        local_port, is_used ? "it is in use" : cause->message, port);
}

static int
wait_for_end (guint local_port, GError **error)
{
  g_autoptr (GMainLoop) loop = g_main_loop_new (NULL, FALSE);
  gboolean was_suspended = FALSE;

  for (int was_running = -1;; g_main_loop_run (loop))
    {
      g_autoptr (InfJobView) now = inf_client_fetch_job (jobs, job->id, error);

      if (g_error_matches (*error, G_IO_ERROR, G_IO_ERROR_CLOSED))
        g_prefix_error (error, "infinityd has stopped: ");
      if (!now)
        return INF_EXIT_FAILURE;
      if (now->state >= INF_JOB_DONE)
        break;
      if (now->state == INF_JOB_RUNNING && was_running != TRUE)
        inf_terminal_message ("Forwarding localhost:%u to port %s of job %s. Press Ctrl+C to stop.",
                              local_port, port, job->name);
      if (now->state < INF_JOB_RUNNING && was_running != FALSE)
        inf_terminal_message ("Waiting for job %s to start…", job->name);
      gboolean is_suspended = inf_cause_is_suspension (now->cause);
      if (is_suspended && !was_suspended)
        inf_terminal_message ("Job %s is %s. Connections wait until it resumes.", job->name,
                              now->reason);
      was_suspended = is_suspended;
      was_running = now->state >= INF_JOB_RUNNING;
      g_timeout_add_once (POLL_MS, (GSourceOnceFunc)g_main_loop_quit, loop);
    }
  inf_terminal_message ("Job %s has ended.", job->name);
  return INF_EXIT_SUCCESS;
}

/* Runs `infinity job forward`. */
int
inf_job_forward_run (char **arguments, GError **error)
{
  g_auto (GStrv) ports = g_strsplit (arguments[1], ":", 2);
  guint64 local_port;

  if (!ports[0] || !g_ascii_string_to_unsigned (ports[0], 10, 1, G_MAXUINT16, &local_port, NULL)
      || (ports[1] && !g_ascii_string_to_unsigned (ports[1], 10, 1, G_MAXUINT16, NULL, NULL)))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "invalid port '%s': expected PORT or LOCAL:PORT, from 1 to 65535", arguments[1]);
      return INF_EXIT_USAGE;
    }
  port = g_strdup (ports[1] ?: ports[0]);
  g_set_object (&jobs, inf_client_get_jobs (inf_daemon_connection_open (error), error));
  if (!jobs)
    return INF_EXIT_FAILURE;
  job = inf_client_fetch_job (jobs, arguments[0], error);
  if (!job)
    return INF_EXIT_FAILURE;
  if (job->state >= INF_JOB_DONE || job->is_array)
    {
      inf_error_set (error, INF_ERROR_INVALID, "cannot connect to job %s, because it %s", job->name,
                     job->state >= INF_JOB_DONE ? "has finished" : "is an array");
      return INF_EXIT_FAILURE;
    }
  g_autoptr (GSocketListener) listener
      = G_SOCKET_LISTENER (g_threaded_socket_service_new (MAX_CONNECTIONS));
  g_socket_listener_set_backlog (listener, SOMAXCONN);
  g_signal_connect (listener, "run", G_CALLBACK (serve_in_thread), NULL);
  if (!listen_on (listener, "127.0.0.1", local_port, error)
      || !listen_on (listener, "::1", local_port, error))
    return INF_EXIT_FAILURE;
  return wait_for_end (local_port, error);
}
