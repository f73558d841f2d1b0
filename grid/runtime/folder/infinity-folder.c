/* infinity-folder is the server and the client of a job's shared folder. infinity-sandbox starts
 * it in bubblewrap, in the host's job directory.
 *
 *   infinity-folder server
 *       descriptor 0 comes from inf_folder_listen(), 1 from inf_folder_inputs_survey()
 *   infinity-folder client ADDRESS [--one-rank]
 *       descriptor 0 comes from inf_folder_mount(); /proc must be that of the mounting process
 *
 * Exit status: 0 if the other end disconnected, 1 on failure, 2 for a usage error, or
 * INF_FOLDER_EXIT_PROTOCOL_ERROR. */

#include "grid/runtime/folder/inf-folder-client.h"
#include "grid/runtime/folder/inf-folder-fd.h"
#include "grid/runtime/folder/inf-folder-mount.h"
#include "grid/runtime/folder/inf-folder-server.h"
#include "grid/runtime/folder/inf-folder-stream.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define DEVICE_FD STDIN_FILENO
#define LISTENING_FD STDIN_FILENO
#define SURVEY_FD STDOUT_FILENO
/* More than the maximum number of hosts in a job. */
#define MAX_CLIENTS 256
/* The limit on data queued for the server. It exceeds the total size of the writes that all
 * threads of a job can have pending at once. */
#define MAX_UNSENT_BYTES (1536u << 20)

static void
send_to_client (const void *head, gsize head_bytes, const void *body, gsize body_bytes,
                gpointer stream)
{
  inf_folder_stream_send (stream, head, head_bytes, body, body_bytes);
  while (inf_folder_stream_get_unsent_bytes (stream) > 0)
    inf_folder_stream_flush (stream);
}

static gboolean
on_client_message (const guint8 *data, gsize size_bytes, gpointer server)
{
  return inf_folder_server_handle_request (server, data, size_bytes);
}

static int
watch_signal (int number)
{
  sigset_t signals;

  sigemptyset (&signals);
  sigaddset (&signals, number);
  sigprocmask (SIG_BLOCK, &signals, NULL);
  return signalfd (-1, &signals, SFD_NONBLOCK);
}

/* Serves one client. This runs in a separate process, so that a client that stops reading cannot
 * block the other clients. */
static int
serve_client (int root_fd, InfFolderInputs *inputs, int socket_fd)
{
  struct signalfd_siginfo signal_info;
  eventfd_t n_events;
  int signal_fd = watch_signal (SIGIO);
  int event_fd = eventfd (0, EFD_NONBLOCK);

  if (signal_fd < 0 || event_fd < 0)
    return 1;

  g_autoptr (InfFolderStream) stream = inf_folder_stream_new (socket_fd);
  g_autoptr (InfFolderServer) server
      = inf_folder_server_new (root_fd, inputs, event_fd, send_to_client, stream);
  for (;;)
    {
      struct pollfd fds[] = { { signal_fd, POLLIN }, { event_fd, POLLIN }, { socket_fd, POLLIN } };

      poll (fds, G_N_ELEMENTS (fds), inf_folder_server_expire (server));
      if (fds[0].revents && read (signal_fd, &signal_info, sizeof signal_info) > 0)
        inf_folder_server_recall (server);
      if (fds[1].revents && eventfd_read (event_fd, &n_events) == 0)
        inf_folder_server_resume (server);
      if (fds[2].revents && inf_folder_stream_receive (stream, on_client_message, server) < 0)
        return 0;
    }
}

/* Reaps the per-client server processes that have exited. Returns whether they all ended because
 * their client disconnected. Any other exit is this host's fault and must not be blamed on the
 * job's program. */
static gboolean
reap_servers (guint *n_clients)
{
  int status = 0;

  while (status == 0 && waitpid (-1, &status, WNOHANG) > 0)
    (*n_clients)--;
  return status == 0;
}

static int
run_server (int root_fd)
{
  g_autoptr (InfFolderInputs) inputs = inf_folder_inputs_new (SURVEY_FD);
  int signal_fd = watch_signal (SIGCHLD);
  struct signalfd_siginfo signal_info;
  guint n_clients = 0;

  umask (0); /* The client's kernel has already applied the umask. */
  signal (SIGXFSZ, SIG_IGN);
  for (;;)
    {
      struct pollfd fds[] = { { signal_fd, POLLIN }, { LISTENING_FD, POLLIN } };

      poll (fds, G_N_ELEMENTS (fds), -1);
      if (read (signal_fd, &signal_info, sizeof signal_info) > 0 && !reap_servers (&n_clients))
        return 1;
      if (!fds[1].revents)
        continue;
      g_auto (InfFolderFd) fd = accept (LISTENING_FD, NULL, NULL);
      if (fd < 0 && errno != ECONNABORTED && errno != EINTR)
        return 1;
      pid_t pid = fd >= 0 && n_clients < MAX_CLIENTS ? fork () : -1;
      if (pid == 0)
        _exit (serve_client (root_fd, inputs, fd));
      n_clients += pid > 0;
    }
}

/* A client's connections to the kernel and the server. */
typedef struct
{
  struct sockaddr_in server;
  int socket_fd;
  gboolean has_dialed;
  InfFolderStream *stream;
  gboolean is_reply_rejected; /* the kernel rejected a reply as invalid */
} Transport;

static void
send_to_kernel (const void *head, gsize head_bytes, const void *body, gsize body_bytes,
                gpointer user_data)
{
  const struct iovec parts[] = { { (void *)head, head_bytes }, { (void *)body, body_bytes } };
  Transport *transport = user_data;

  if (writev (DEVICE_FD, parts, G_N_ELEMENTS (parts)) < 0 && errno == EINVAL)
    transport->is_reply_rejected = TRUE;
}

/* Sends a message to the server, connecting on first use. The server's sandbox on the first host
 * may start after this sandbox, but always before any rank runs. */
static void
send_to_server (const void *head, gsize head_bytes, const void *body, gsize body_bytes,
                gpointer user_data)
{
  Transport *transport = user_data;

  if (!transport->has_dialed) /* The next receive reports any failure. */
    connect (transport->socket_fd, (struct sockaddr *)&transport->server, sizeof transport->server);
  transport->has_dialed = TRUE;
  inf_folder_stream_send (transport->stream, head, head_bytes, body, body_bytes);
}

/* Returns whether thread @pid is being killed. The kernel turns a fatal signal into a pending
 * SIGKILL for each thread of the process. */
static gboolean
is_thread_killed (guint32 pid, gpointer user_data)
{
  static const char *const masks[] = { "\nSigPnd:", "\nShdPnd:" };
  g_autofree char *path = g_strdup_printf ("/proc/%u/status", pid);
  g_autofree char *status = NULL;

  if (!g_file_get_contents (path, &status, NULL, NULL))
    return TRUE;
  for (guint i = 0; i < G_N_ELEMENTS (masks); i++)
    {
      const char *found = strstr (status, masks[i]);
      if (found && (g_ascii_strtoull (found + strlen (masks[i]), NULL, 16) & (1 << (SIGKILL - 1))))
        return TRUE;
    }
  return FALSE;
}

static gboolean
on_server_message (const guint8 *data, gsize size_bytes, gpointer client)
{
  return inf_folder_client_handle_reply (client, data, size_bytes);
}

/* Forwards between the kernel and the server until either disconnects. After this function
 * returns, all operations on the mount fail with ENOTCONN. */
static int
run_client (int inputs_fd, struct in_addr address, gboolean has_one_rank)
{
  static const InfFolderClientFuncs funcs = { send_to_kernel, send_to_server, is_thread_killed };
  Transport transport = { .server = { AF_INET, htons (INF_FOLDER_PORT), address },
                          .socket_fd = socket (AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0) };
  if (transport.socket_fd < 0)
    return 1;

  g_autoptr (InfFolderStream) stream = transport.stream
      = inf_folder_stream_new (transport.socket_fd);
  g_autoptr (InfFolderClient) client
      = inf_folder_client_new (inputs_fd, has_one_rank, &funcs, &transport);
  g_autofree guint8 *request = g_malloc (INF_FOLDER_MAX_MESSAGE_BYTES);
  for (;;)
    {
      gsize unsent_bytes = inf_folder_stream_get_unsent_bytes (stream);
      struct pollfd fds[] = { { DEVICE_FD, POLLIN },
                              { transport.socket_fd, POLLIN | (unsent_bytes > 0 ? POLLOUT : 0) } };

      if (transport.is_reply_rejected || unsent_bytes > MAX_UNSENT_BYTES)
        return INF_FOLDER_EXIT_PROTOCOL_ERROR;
      poll (fds, transport.has_dialed ? 2 : 1,
            inf_folder_client_expire (client, g_get_monotonic_time ()));
      if (fds[1].revents & POLLOUT)
        inf_folder_stream_flush (stream);
      int problem = fds[1].revents & ~POLLOUT
                        ? inf_folder_stream_receive (stream, on_server_message, client)
                        : 0;
      if (problem)
        return problem == -EPROTO ? INF_FOLDER_EXIT_PROTOCOL_ERROR : 0;

      gssize n = fds[0].revents ? read (DEVICE_FD, request, INF_FOLDER_MAX_MESSAGE_BYTES) : 0;
      if (n > 0)
        inf_folder_client_handle_request (client, request, (gsize)n, g_get_monotonic_time ());
      else if (n < 0 && errno != EAGAIN && errno != EINTR && errno != ENOENT)
        return errno == ENODEV ? 0 : 1;
    }
}

int
main (int argc, char **argv)
{
  int dir_fd = open (".", O_PATH | O_DIRECTORY);
  gboolean has_one_rank = argc == 4 && g_str_equal (argv[3], "--one-rank");
  struct in_addr address;

  if (dir_fd < 0)
    return 1;
  if (argc == 2 && g_str_equal (argv[1], "server"))
    return run_server (dir_fd);
  if ((argc == 3 || has_one_rank) && g_str_equal (argv[1], "client")
      && inet_pton (AF_INET, argv[2], &address) == 1)
    return run_client (dir_fd, address, has_one_rank);
  g_printerr ("usage: infinity-folder server | client ADDRESS [--one-rank]\n"
              "This program is started by infinity-sandbox.\n");
  return 2;
}
