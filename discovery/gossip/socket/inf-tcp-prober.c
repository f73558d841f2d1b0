#include "discovery/gossip/socket/inf-tcp-prober.h"

#include <errno.h>
#include <glib-unix.h>
#include <sys/socket.h>
#include <unistd.h>

/* A probe makes up to N_TRIES connection attempts, TRY_MS apart. The kernel would retransmit a
 * lost SYN only after a second, which is too late for the failure detector. Many attempts are
 * needed because about ten nodes probe a peer whose process is stopped but still listening, and
 * any of them that cannot connect reports the peer as failed. */
#define TRY_MS 150
#define N_TRIES 6

/* The limit on concurrent probes. Needing more would mean a network outage, which is detected
 * without TCP probes. */
#define MAX_PENDING 32

typedef struct
{
  int fd;
  GSource *writable;
} Try;

typedef struct
{
  InfTcpProber *prober;
  InfPeerId peer;
  InfAddress address;
  Try tries[N_TRIES]; /* earlier attempts stay open for late replies */
  guint n_tries;
  GSource *timer;
} TcpProbe;

struct _InfTcpProber
{
  GMainContext *context;
  InfTcpProberFunc func;
  gpointer data;
  GPtrArray *pending; /* TcpProbe: the probes in progress */
};

static void
end_try (Try *try)
{
  if (try->writable)
    g_source_destroy (try->writable);
  g_clear_pointer (&try->writable, g_source_unref);
  if (try->fd >= 0)
    close (try->fd);
}

static void
tcp_probe_free (gpointer data)
{
  TcpProbe *tcp_probe = data;

  for (guint i = 0; i < tcp_probe->n_tries; i++)
    end_try (&tcp_probe->tries[i]);
  g_source_destroy (tcp_probe->timer);
  g_source_unref (tcp_probe->timer);
  g_free (tcp_probe);
}

/**
 * inf_tcp_prober_new:
 * @context: (nullable): the context in which @func is called
 * @func: called once per probe, unless the prober is freed first; it may free the prober
 *
 * Returns: (transfer full): a new prober
 */
InfTcpProber *
inf_tcp_prober_new (GMainContext *context, InfTcpProberFunc func, gpointer data)
{
  InfTcpProber *prober = g_new0 (InfTcpProber, 1);

  prober->context = context;
  prober->func = func;
  prober->data = data;
  prober->pending = g_ptr_array_new_with_free_func (tcp_probe_free);
  return prober;
}

void
inf_tcp_prober_free (InfTcpProber *prober)
{
  if (!prober)
    return;
  g_ptr_array_unref (prober->pending);
  g_free (prober);
}

static InfSwimTcpProbe
result_from_errno (int error)
{
  if (error == 0)
    return INF_SWIM_TCP_PROBE_CONNECTED;
  return error == ECONNREFUSED ? INF_SWIM_TCP_PROBE_REFUSED : INF_SWIM_TCP_PROBE_NO_RESPONSE;
}

static void
finish_probe (TcpProbe *tcp_probe, InfSwimTcpProbe result)
{
  InfTcpProber *prober = tcp_probe->prober;
  const InfPeerId peer = tcp_probe->peer;
  const InfAddress address = tcp_probe->address;

  g_ptr_array_remove_fast (prober->pending, tcp_probe);
  prober->func (&peer, &address, result, prober->data);
}

static gboolean
on_connected (int fd, GIOCondition condition, gpointer data)
{
  int error = 0;
  socklen_t size = sizeof error;

  getsockopt (fd, SOL_SOCKET, SO_ERROR, &error, &size);
  finish_probe (data, result_from_errno (error));
  return G_SOURCE_REMOVE;
}

/* Starts one connection attempt and returns 0 or an errno value. After EINPROGRESS,
 * on_connected() reports the result. */
static int
try_once (TcpProbe *tcp_probe)
{
  /* Close with a reset, which avoids the shutdown handshake and the TIME_WAIT state. */
  const struct linger none = { .l_onoff = 1 };
  Try *try = &tcp_probe->tries[tcp_probe->n_tries++];
  struct sockaddr_storage name;
  socklen_t name_size = inf_address_to_sockaddr (&tcp_probe->address, &name);

  try->fd = socket (name.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (try->fd < 0)
    return errno;
  setsockopt (try->fd, SOL_SOCKET, SO_LINGER, &none, sizeof none);
  if (connect (try->fd, (struct sockaddr *)&name, name_size) == 0)
    return 0;
  if (errno != EINPROGRESS)
    return errno;
  try->writable = g_unix_fd_source_new (try->fd, G_IO_OUT);
  g_source_set_callback (try->writable, G_SOURCE_FUNC (on_connected), tcp_probe, NULL);
  g_source_attach (try->writable, tcp_probe->prober->context);
  return EINPROGRESS;
}

static gboolean
on_timeout (gpointer data)
{
  TcpProbe *tcp_probe = data;
  int error = tcp_probe->n_tries < N_TRIES ? try_once (tcp_probe) : ETIMEDOUT;

  if (error == EINPROGRESS)
    return G_SOURCE_CONTINUE;
  finish_probe (tcp_probe, result_from_errno (error));
  return G_SOURCE_REMOVE;
}

/**
 * inf_tcp_prober_start:
 *
 * Starts a probe of @address. The callback may run before this function returns.
 */
void
inf_tcp_prober_start (InfTcpProber *prober, const InfPeerId *peer, const InfAddress *address)
{
  if (prober->pending->len >= MAX_PENDING)
    return;
  TcpProbe *tcp_probe = g_new0 (TcpProbe, 1);
  tcp_probe->prober = prober;
  tcp_probe->peer = *peer;
  tcp_probe->address = *address;
  tcp_probe->timer = g_timeout_source_new (TRY_MS);
  g_source_set_callback (tcp_probe->timer, on_timeout, tcp_probe, NULL);
  g_source_attach (tcp_probe->timer, prober->context);
  g_ptr_array_add (prober->pending, tcp_probe);
  int error = try_once (tcp_probe);
  if (error != EINPROGRESS)
    finish_probe (tcp_probe, result_from_errno (error));
}
