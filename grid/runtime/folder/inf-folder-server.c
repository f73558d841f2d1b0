#include "grid/runtime/folder/inf-folder-server.h"

#include "grid/runtime/folder/inf-folder-operation.h"

#include <string.h>

/* Requests get their replies in order, unless they must wait for another process:
 *
 *   received ──▶ performed ──▶ replied
 *                  │    ▲
 *          blocked ▼    │ unblocked or interrupted
 *                  parked */

#define MAX_NODES (1 << 20)
#define MAX_PARKED 256
#define EXPIRY_MS 250

typedef struct
{
  InfFolderRequest request;
  char *name; /* a copy of the request's name, its only variable-size part */
  InfFolderWait *wait;
} Parked;

struct _InfFolderServer
{
  InfFolderOperation blank; /* template, copied for each request that is executed */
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
 * @root_fd: the folder to serve; borrowed
 * @inputs: the files of which the client has local copies; borrowed
 * @event_fd: an eventfd that is signaled when inf_folder_server_resume() should be called; borrowed
 * @send: sends a message to the client
 *
 * Returns: (transfer full): the server; freeing it releases the client's locks and file leases
 *   (F_SETLEASE)
 */
InfFolderServer *
inf_folder_server_new (int root_fd, InfFolderInputs *inputs, int event_fd, InfFolderSendFunc send,
                       gpointer user_data)
{
  InfFolderServer *self = g_new0 (InfFolderServer, 1);

  self->blank.handles = inf_folder_handles_new ();
  self->blank.nodes = inf_folder_nodes_new (root_fd, self->blank.handles, MAX_NODES);
  self->blank.inputs = inputs;
  self->blank.reply = g_malloc (INF_FOLDER_MAX_DATA_BYTES);
  self->blank.blocker.fd = -EBADF;
  self->parked = g_ptr_array_new_with_free_func ((GDestroyNotify)parked_free);
  self->event_fd = event_fd;
  self->send = send;
  self->user_data = user_data;
  return self;
}

void
inf_folder_server_free (InfFolderServer *server)
{
  g_ptr_array_unref (server->parked);
  inf_folder_handles_free (server->blank.handles);
  inf_folder_nodes_free (server->blank.nodes);
  g_free (server->blank.reply);
  g_free (server);
}

static gboolean
park (InfFolderServer *self, const InfFolderRequest *request, const InfFolderBlocker *blocker)
{
  InfFolderWait *wait
      = self->parked->len < MAX_PARKED ? inf_folder_wait_new (blocker, self->event_fd) : NULL;

  if (!wait)
    return FALSE;
  Parked parked = { *request, g_strdup (request->names[0]), wait };
  parked.request.names[0] = parked.name;
  g_ptr_array_add (self->parked, g_memdup2 (&parked, sizeof parked));
  return TRUE;
}

static void
reply_or_park (InfFolderServer *self, const InfFolderRequest *request, gboolean is_interrupted)
{
  InfFolderOperation operation = self->blank;

  operation.request = request;
  int result = inf_folder_operation_perform (&operation);
  if (result == -EINPROGRESS && is_interrupted)
    result = -EINTR;
  else if (result == -EINPROGRESS && !park (self, request, &operation.blocker))
    result = -ENOLCK;
  inf_folder_fd_clear (&operation.blocker.fd);
  if (result != -EINPROGRESS)
    inf_folder_send_reply (self->send, self->user_data, request->header.unique, result,
                           operation.reply);
}

/* Only lock requests can be interrupted, because programs do not expect EINTR from open(). */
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
      /* Try the request once more, because the waiting thread may have acquired the lock just
       * before it was interrupted. */
      reply_or_park (self, &parked->request, TRUE);
      return;
    }
}

static void
release_lease (InfFolderServer *self, const InfFolderRecall *recall)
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
 * inf_folder_server_handle_request:
 * @data: one untrusted message
 *
 * Returns: %FALSE if the client violated the protocol
 */
gboolean
inf_folder_server_handle_request (InfFolderServer *server, const guint8 *data, gsize size_bytes)
{
  InfFolderRequest request;
  int problem = inf_folder_request_decode (&request, data, size_bytes);

  if (problem == -EPROTO || (request.header.opcode == FUSE_INIT) == server->is_greeted)
    return FALSE;
  if (problem)
    {
      inf_folder_send_reply (server->send, server->user_data, request.header.unique, problem, NULL);
      return TRUE;
    }
  switch (request.header.opcode)
    {
    case FUSE_INIT:
      server->is_greeted = TRUE;
      server->blank.caching = request.in.hello.caching;
      return request.in.hello.version == INF_FOLDER_VERSION;
    case FUSE_NOTIFY_REPLY:
      release_lease (server, &request.in.recall);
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
      reply_or_park (server, &request, FALSE);
    }
  return TRUE;
}

/* Retries the waiting requests that are no longer blocked by a lock or a file lease
 * (F_SETLEASE). */
void
inf_folder_server_resume (InfFolderServer *server)
{
  for (guint i = server->parked->len; i-- > 0;)
    if (inf_folder_wait_is_over (((Parked *)server->parked->pdata[i])->wait))
      {
        g_autoptr (Parked) parked = g_ptr_array_steal_index (server->parked, i);
        reply_or_park (server, &parked->request, FALSE);
      }
}

/* Notifies the client of each file that a process is waiting to write to, and that the client's
 * file lease (F_SETLEASE) still protects. */
void
inf_folder_server_recall (InfFolderServer *server)
{
  g_autoptr (GArray) recalls = inf_folder_handles_recall (server->blank.handles);

  for (guint i = 0; i < recalls->len; i++)
    {
      const InfFolderRecall *recall = &g_array_index (recalls, InfFolderRecall, i);

      inf_folder_nodes_note_recall (server->blank.nodes, recall->node_id);
      inf_folder_send_reply (server->send, server->user_data, 0, sizeof *recall, recall);
    }
}

/* Closes files that were kept open briefly after a lookup. Returns the delay until the next call
 * in milliseconds, or -1 if no call is needed. */
int
inf_folder_server_expire (InfFolderServer *server)
{
  return inf_folder_nodes_expire_pins (server->blank.nodes) ? EXPIRY_MS : -1;
}
