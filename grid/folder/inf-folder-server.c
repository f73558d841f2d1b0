#include "grid/folder/inf-folder-server.h"

#include "grid/folder/inf-folder-operation.h"

#include <string.h>

/* Requests are answered in their order, but for those that have to wait for another process:
 *
 *   taken ──▶ performed ──▶ answered
 *               │    ▲
 *      obstacle ▼    │ gone, or the request is interrupted
 *               parked
 */

#define MAX_NODES (1 << 20)
#define MAX_PARKED 256
#define EXPIRY_MS 250

typedef struct
{
  InfFolderRequest request;
  char *name; /* of the request; none that can wait has two, or data */
  InfFolderWait *wait;
} Parked;

struct _InfFolderServer
{
  InfFolderOperation blank; /* what all operations have in common */
  gboolean is_greeted;
  GPtrArray *parked;
  int event_fd;
  InfFolderSendFunc send;
  gpointer user_data;
};

static void
parked_free (Parked *parked)
{
  g_clear_pointer (&parked->wait, inf_folder_wait_free);
  g_free (parked->name);
  g_free (parked);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Parked, parked_free)

/**
 * inf_folder_server_new:
 * @root_fd: the folder; borrowed
 * @inputs: what the client has copies of; borrowed
 * @event_fd: an eventfd, raised when inf_folder_server_resume() is due; borrowed
 * @send: takes messages for the client
 * @user_data: for @send
 *
 * Returns: (transfer full): a server; freeing it frees the client's locks and leases
 */
InfFolderServer *
inf_folder_server_new (int root_fd, InfFolderInputs *inputs, int event_fd, InfFolderSendFunc send,
                       gpointer user_data)
{
  InfFolderServer *self = g_new0 (InfFolderServer, 1);

  self->blank.handles = inf_folder_handles_new ();
  self->blank.nodes = inf_folder_nodes_new (root_fd, self->blank.handles, MAX_NODES);
  self->blank.inputs = inputs;
  self->blank.answer = g_malloc (INF_FOLDER_MAX_DATA_BYTES);
  self->blank.obstacle.fd = -EBADF;
  self->parked = g_ptr_array_new_with_free_func ((GDestroyNotify)parked_free);
  self->event_fd = event_fd;
  self->send = send;
  self->user_data = user_data;
  return self;
}

void
inf_folder_server_free (InfFolderServer *server)
{
  if (!server)
    return;
  g_ptr_array_unref (server->parked);
  inf_folder_handles_free (server->blank.handles);
  inf_folder_nodes_free (server->blank.nodes);
  g_free (server->blank.answer);
  g_free (server);
}

static gboolean
park (InfFolderServer *self, const InfFolderRequest *request, const InfFolderObstacle *obstacle)
{
  InfFolderWait *wait
      = self->parked->len < MAX_PARKED ? inf_folder_wait_new (obstacle, self->event_fd) : NULL;

  if (!wait)
    return FALSE;
  Parked parked = { *request, g_strdup (request->names[0]), wait };
  parked.request.names[0] = parked.name;
  g_ptr_array_add (self->parked, g_memdup2 (&parked, sizeof parked));
  return TRUE;
}

static void
answer_or_park (InfFolderServer *self, const InfFolderRequest *request, gboolean is_interrupted)
{
  InfFolderOperation operation = self->blank;

  operation.request = request;
  int result = inf_folder_operation_perform (&operation);
  if (result == -EINPROGRESS && is_interrupted)
    result = -EINTR;
  else if (result == -EINPROGRESS && !park (self, request, &operation.obstacle))
    result = -ENOLCK;
  inf_folder_fd_clear (&operation.obstacle.fd);
  if (result != -EINPROGRESS)
    inf_folder_send_answer (self->send, self->user_data, request->header.unique, result,
                            operation.answer);
}

/* Only locks are given up for a signal: programs don't expect open() to be. */
static void
interrupt_parked (InfFolderServer *self, guint64 unique)
{
  for (guint i = 0; i < self->parked->len; i++)
    {
      const Parked *each = self->parked->pdata[i];
      if (each->request.header.unique != unique || each->request.header.opcode != FUSE_SETLKW)
        continue;
      g_autoptr (Parked) parked = g_ptr_array_steal_index (self->parked, i);
      g_clear_pointer (&parked->wait, inf_folder_wait_free);
      /* It may have got its lock at the last moment. */
      answer_or_park (self, &parked->request, TRUE);
      return;
    }
}

static void
give_up_lease (InfFolderServer *self, const InfFolderRecall *recall)
{
  InfFolderHandle *handle
      = inf_folder_handles_find (self->blank.handles, recall->node_id, recall->handle_id);

  if (!handle)
    return;
  fcntl (handle->fd, F_SETLEASE, F_UNLCK);
  handle->lease = INF_FOLDER_UNLEASED;
}

static void
close_handle (InfFolderServer *self, guint64 node_id, guint64 handle_id)
{
  InfFolderHandle *handle = inf_folder_handles_find (self->blank.handles, node_id, handle_id);

  if (handle)
    inf_folder_handles_remove (self->blank.handles, handle);
}

static void
forget_batch (InfFolderServer *self, const InfFolderRequest *request)
{
  struct fuse_forget_one each;

  for (gsize i = 0; i < request->in.batch_forget.count; i++)
    {
      memcpy (&each, request->data + i * sizeof each, sizeof each);
      inf_folder_nodes_forget (self->blank.nodes, each.nodeid, each.nlookup);
    }
}

/**
 * inf_folder_server_take:
 * @data: one message, from anyone
 *
 * Returns: whether the client keeps to the protocol
 */
gboolean
inf_folder_server_take (InfFolderServer *server, const guint8 *data, gsize size_bytes)
{
  InfFolderRequest request;
  int problem = inf_folder_request_decode (&request, data, size_bytes);

  if (problem == -EPROTO || (request.header.opcode == FUSE_INIT) == server->is_greeted)
    return FALSE;
  if (problem)
    {
      inf_folder_send_answer (server->send, server->user_data, request.header.unique, problem,
                              NULL);
      return TRUE;
    }
  switch (request.header.opcode)
    {
    case FUSE_INIT:
      server->is_greeted = TRUE;
      server->blank.caching = request.in.hello.caching;
      return request.in.hello.version == INF_FOLDER_VERSION;
    case FUSE_NOTIFY_REPLY:
      give_up_lease (server, &request.in.recall);
      break;
    case FUSE_INTERRUPT:
      interrupt_parked (server, request.in.interrupt.unique);
      break;
    case FUSE_RELEASE:
    case FUSE_RELEASEDIR:
      close_handle (server, request.header.nodeid, request.in.release.fh);
      break;
    case FUSE_FORGET:
      inf_folder_nodes_forget (server->blank.nodes, request.header.nodeid,
                               request.in.forget.nlookup);
      break;
    case FUSE_BATCH_FORGET:
      forget_batch (server, &request);
      break;
    default:
      answer_or_park (server, &request, FALSE);
    }
  return TRUE;
}

/* Goes on with the requests whose obstacle is gone. */
void
inf_folder_server_resume (InfFolderServer *server)
{
  for (guint i = server->parked->len; i-- > 0;)
    if (inf_folder_wait_is_over (((Parked *)server->parked->pdata[i])->wait))
      {
        g_autoptr (Parked) parked = g_ptr_array_steal_index (server->parked, i);
        answer_or_park (server, &parked->request, FALSE);
      }
}

/* Tells the client of each leased file that somebody waits to write to. */
void
inf_folder_server_recall (InfFolderServer *server)
{
  g_autoptr (GArray) recalls = inf_folder_handles_recall (server->blank.handles);

  for (guint i = 0; i < recalls->len; i++)
    {
      const InfFolderRecall *recall = &g_array_index (recalls, InfFolderRecall, i);

      inf_folder_nodes_note_recall (server->blank.nodes, recall->node_id);
      inf_folder_send_answer (server->send, server->user_data, 0, sizeof *recall, recall);
    }
}

/* Lets go of what is kept for a moment only. Returns: in how many ms it is due again, -1 for never
 */
int
inf_folder_server_expire (InfFolderServer *server)
{
  return inf_folder_nodes_expire_pins (server->blank.nodes) ? EXPIRY_MS : -1;
}
