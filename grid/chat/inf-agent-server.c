#include "grid/chat/inf-agent-server.h"

#include "grid/chat/inf-sandbox-listener.h"
#include "common/inf-error.h"
#include "grid/chat/inf-agent-protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <glib/gstdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define SOCKET_NAME "socket"
#define BACKLOG 64
/* Twice the number of agents that mpiexec starts at once (plm_rsh_num_concurrent). */
#define MAX_CALLS 1024

struct _InfAgentServer
{
  GObject parent_instance;

  char *dir;
  int listen_fd;
  GSource *listening;
  GMainContext *context;
  GPtrArray *calls; /* of InfAgentCall: the calls without a reply */
  InfAgentFunc func;
  gpointer user_data;
  GDestroyNotify destroy;
};

G_DEFINE_FINAL_TYPE (InfAgentServer, inf_agent_server, G_TYPE_OBJECT)

static void
inf_agent_server_dispose (GObject *object)
{
  InfAgentServer *self = INF_AGENT_SERVER (object);

  inf_agent_server_stop (self);
  if (self->destroy)
    g_clear_pointer (&self->user_data, self->destroy);
  self->destroy = NULL;
  G_OBJECT_CLASS (inf_agent_server_parent_class)->dispose (object);
}

static void
inf_agent_server_finalize (GObject *object)
{
  InfAgentServer *self = INF_AGENT_SERVER (object);

  g_ptr_array_unref (self->calls);
  g_clear_pointer (&self->context, g_main_context_unref);
  g_free (self->dir);
  G_OBJECT_CLASS (inf_agent_server_parent_class)->finalize (object);
}

static void
inf_agent_server_class_init (InfAgentServerClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->dispose = inf_agent_server_dispose;
  object_class->finalize = inf_agent_server_finalize;
}

static void
inf_agent_server_init (InfAgentServer *self)
{
  self->listen_fd = -1;
  self->calls = g_ptr_array_new_with_free_func (g_object_unref);
}

static void
on_call_received (InfAgentCall *call, gpointer user_data)
{
  InfAgentServer *self = user_data;

  self->func (call, self->user_data);
}

static void
on_call_finished (InfAgentCall *call, gpointer user_data)
{
  InfAgentServer *self = user_data;

  g_ptr_array_remove_fast (self->calls, call);
}

static gboolean
on_connection (int fd, GIOCondition condition, gpointer user_data)
{
  g_autoptr (InfAgentServer) self = g_object_ref (user_data);
  int connection = accept4 (fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

  if (connection < 0)
    return G_SOURCE_CONTINUE;
  if (self->calls->len >= MAX_CALLS)
    {
      close (connection);
      return G_SOURCE_CONTINUE;
    }
  InfAgentCall *call
      = inf_agent_call_new (connection, self->context, on_call_received, on_call_finished, self);
  g_ptr_array_add (self->calls, call);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_agent_server_new:
 * @dir: an existing directory for the socket and nothing else, in a place that only this user can
 *   reach; see inf_sandbox_config_set_agent_dir()
 * @func: called in this thread's main context for every agent
 * @destroy: (nullable): frees @user_data
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): a listening server
 */
InfAgentServer *
inf_agent_server_new (const char *dir, InfAgentFunc func, gpointer user_data,
                      GDestroyNotify destroy, GError **error)
{
  int fd = inf_sandbox_listener_open (dir, SOCKET_NAME, SOCK_SEQPACKET, BACKLOG, error);
  InfAgentServer *self;

  if (fd < 0)
    return NULL;
  self = g_object_new (INF_TYPE_AGENT_SERVER, NULL);
  self->dir = g_strdup (dir);
  self->func = func;
  self->user_data = user_data;
  self->destroy = destroy;
  self->listen_fd = fd;
  self->context = g_main_context_ref_thread_default ();
  self->listening = g_unix_fd_source_new (fd, G_IO_IN);
  g_source_set_callback (self->listening, G_SOURCE_FUNC (on_connection), self, NULL);
  g_source_attach (self->listening, self->context);
  return self;
}

/**
 * inf_agent_server_stop:
 *
 * Stops listening. Waiting agents exit with status 255, and their calls do not emit `cancelled`.
 */
void
inf_agent_server_stop (InfAgentServer *self)
{
  if (self->listen_fd < 0)
    return;
  g_source_destroy (self->listening);
  g_clear_pointer (&self->listening, g_source_unref);
  close (self->listen_fd);
  self->listen_fd = -1;
  g_autofree char *path = g_build_filename (self->dir, SOCKET_NAME, NULL);
  g_unlink (path);
  for (guint i = 0; i < self->calls->len; i++)
    inf_agent_call_abandon (g_ptr_array_index (self->calls, i));
  g_ptr_array_set_size (self->calls, 0);
}
