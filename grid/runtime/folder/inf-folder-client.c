#include "grid/runtime/folder/inf-folder-client.h"

#include "grid/runtime/folder/inf-folder-fd.h"
#include "grid/runtime/folder/inf-folder-readahead.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* Most FUSE messages pass through unchanged, because the kernel validates replies as it does for
 * any FUSE file system. The client retains control of everything that the server could abuse:
 * mount features, open flags, notifications, and how long a killed process waits.
 *
 * This code must never block on the kernel, which may be waiting for the server. In particular,
 * the client never invalidates cached pages, because invalidation waits for pending reads and
 * even SIGKILL cannot interrupt it. */

/* FUSE_DIRECT_IO_ALLOW_MMAP, new in Linux 6.6. This bit of the second flags word allows mmap()
 * on uncached files. */
#define MAPS_UNCACHED (1 << 4)
#define FEATURES                                                                                   \
  (FUSE_ASYNC_READ | FUSE_POSIX_LOCKS | FUSE_FLOCK_LOCKS | FUSE_ATOMIC_O_TRUNC | FUSE_BIG_WRITES   \
   | FUSE_AUTO_INVAL_DATA | FUSE_DO_READDIRPLUS | FUSE_PARALLEL_DIROPS | FUSE_MAX_PAGES            \
   | FUSE_INIT_EXT)
#define MAX_BACKGROUND 256
/* Error numbers from 512 up are internal to the kernel. */
#define FIRST_INTERNAL_ERRNO 512

typedef struct
{
  guint64 unique;
  guint32 opcode;
  guint64 node_id;
  guint32 pid;
  gint64 deadline_us;    /* when to stop waiting for the server, or 0 for never */
  gboolean is_abandoned; /* timed out; this client answered the FUSE request itself */
} Pending;

/* An open file on which the server holds a file lease (F_SETLEASE). The file cannot change until
 * the server has notified this client (a recall). */
typedef struct
{
  guint64 handle_id;
  InfFolderFd copy_fd; /* this host's copy, if the file is one of the job's inputs */
} Leased;

/* An open file through which a process has requested a lock. */
typedef struct
{
  guint64 handle_id;
  guint64 node_id;
} Locker;

struct _InfFolderClient
{
  int inputs_fd;
  gboolean has_one_rank;
  InfFolderHello hello;
  gboolean has_greeted;
  GHashTable *pending;     /* requests that await the server's reply, by FUSE request id */
  gint64 next_deadline_us; /* no pending request times out before this time */
  GHashTable *leased;      /* keyed by FUSE file handle */
  GHashTable *lockers;     /* keyed by FUSE file handle */
  InfFolderReadahead *readahead;
  void *buffer; /* for reading this host's copies of input files */
  InfFolderClientFuncs funcs;
  gpointer user_data;
};

static void
leased_free (gpointer data)
{
  Leased *leased = data;

  inf_folder_fd_clear (&leased->copy_fd);
  g_free (leased);
}

static void
reply_to_kernel (InfFolderClient *self, guint64 unique, int result, const void *body)
{
  inf_folder_send_reply (self->funcs.to_kernel, self->user_data, unique, result, body);
}

static void
finish_pending (guint64 unique, int result, const void *body, gpointer user_data)
{
  InfFolderClient *self = user_data;
  const Pending *pending = g_hash_table_lookup (self->pending, &unique);

  if (pending && !pending->is_abandoned)
    reply_to_kernel (self, unique, result, body);
  g_hash_table_remove (self->pending, &unique);
}

static void
greet_and_send (const void *head, gsize head_bytes, const void *body, gsize body_bytes,
                gpointer user_data)
{
  InfFolderClient *self = user_data;
  struct fuse_in_header header = { sizeof header + sizeof self->hello, FUSE_INIT };

  if (!self->has_greeted)
    self->funcs.to_server (&header, sizeof header, &self->hello, sizeof self->hello,
                           self->user_data);
  self->has_greeted = TRUE;
  self->funcs.to_server (head, head_bytes, body, body_bytes, self->user_data);
}

/**
 * inf_folder_client_new:
 * @inputs_fd: the directory with this host's copies of the job's input files; borrowed
 * @has_one_rank: whether at most one rank uses the mount
 * @funcs: the callbacks; the structure is copied
 *
 * Returns: (transfer full): the client
 */
InfFolderClient *
inf_folder_client_new (int inputs_fd, gboolean has_one_rank, const InfFolderClientFuncs *funcs,
                       gpointer user_data)
{
  InfFolderClient *self = g_new0 (InfFolderClient, 1);

  self->inputs_fd = inputs_fd;
  self->has_one_rank = has_one_rank;
  self->hello.version = INF_FOLDER_VERSION;
  self->pending = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, g_free);
  self->next_deadline_us = G_MAXINT64;
  self->leased = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, leased_free);
  self->lockers = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, g_free);
  self->readahead = inf_folder_readahead_new (greet_and_send, finish_pending, self);
  self->buffer = g_malloc (INF_FOLDER_MAX_DATA_BYTES);
  self->funcs = *funcs;
  self->user_data = user_data;
  return self;
}

void
inf_folder_client_free (InfFolderClient *client)
{
  if (!client)
    return;
  g_hash_table_unref (client->pending);
  g_hash_table_unref (client->leased);
  g_hash_table_unref (client->lockers);
  inf_folder_readahead_free (client->readahead);
  g_free (client->buffer);
  g_free (client);
}

static void
notify_server (InfFolderClient *self, guint32 opcode, guint64 node_id, const void *body,
               gsize body_bytes)
{
  struct fuse_in_header header = { sizeof header + body_bytes, opcode, .nodeid = node_id };

  greet_and_send (&header, sizeof header, body, body_bytes, self);
}

/* Makes the kernel discard its cached attributes of a file. The next read fetches the attributes
 * again, and the kernel then drops the cached pages if the file has changed. */
static void
invalidate_attributes (InfFolderClient *self, guint64 node_id)
{
  struct fuse_notify_inval_inode_out body = { .ino = node_id, .off = -1 };
  struct fuse_out_header header = { sizeof header + sizeof body, FUSE_NOTIFY_INVAL_INODE };

  self->funcs.to_kernel (&header, sizeof header, &body, sizeof body, self->user_data);
}

static void
agree_on_features (InfFolderClient *self, guint64 unique, const guint8 *body, gsize body_bytes)
{
  struct fuse_init_in in = { 0 };

  memcpy (&in, body, MIN (body_bytes, sizeof in));
  struct fuse_init_out out = {
    .major = FUSE_KERNEL_VERSION,
    .minor = INF_FOLDER_FUSE_MINOR,
    .max_readahead = in.max_readahead,
    .flags = in.flags & FEATURES,
    .flags2 = in.flags2 & MAPS_UNCACHED,
    .max_background = MAX_BACKGROUND,
    .congestion_threshold = MAX_BACKGROUND,
    .max_write = INF_FOLDER_MAX_DATA_BYTES,
    .max_pages = INF_FOLDER_MAX_DATA_BYTES / getpagesize (),
    .time_gran = 1,
  };
  /* Without MAPS_UNCACHED, mmap() works only on files that use the page cache. Writable files
   * are cached only if one rank uses the mount. With several ranks, the kernel ignores new
   * attributes that arrive while another process is writing to the file, and then reads stale
   * pages. Ranks that read, modify and write under a lock would lose data. */
  if (!out.flags2)
    self->hello.caching
        = INF_FOLDER_CACHES_READ_ONLY | (self->has_one_rank ? INF_FOLDER_CACHES_READ_WRITE : 0);
  reply_to_kernel (self, unique, sizeof out, &out);
}

/* Handles a read from a file that a file lease (F_SETLEASE) protects from changes, using the
 * local copy or read-ahead. Returns FALSE if the file has no such lease. */
static gboolean
read_leased (InfFolderClient *self, const InfFolderRequest *request, gint64 now_us)
{
  const struct fuse_read_in *in = &request->in.read;
  const Leased *leased = g_hash_table_lookup (self->leased, &in->fh);

  if (!leased)
    return FALSE;
  if (leased->copy_fd >= 0)
    {
      gssize n = pread (leased->copy_fd, self->buffer, in->size, (off_t)in->offset);
      finish_pending (request->header.unique, inf_folder_result (n), self->buffer, self);
    }
  else
    inf_folder_readahead_read (self->readahead, request, now_us);
  return TRUE;
}

static void
forget_lease (InfFolderClient *self, guint64 handle_id)
{
  g_hash_table_remove (self->leased, &handle_id);
  inf_folder_readahead_forget (self->readahead, handle_id);
}

static void
add_locker (InfFolderClient *self, guint64 handle_id, guint64 node_id)
{
  Locker *locker = g_memdup2 (&(Locker){ handle_id, node_id }, sizeof *locker);

  g_hash_table_replace (self->lockers, &locker->handle_id, locker);
}

static gboolean
is_locker_of (gpointer key, gpointer locker, gpointer node_id)
{
  return ((Locker *)locker)->node_id == *(guint64 *)node_id;
}

static void
set_deadline (InfFolderClient *self, guint64 unique, gint64 deadline_us)
{
  Pending *pending = g_hash_table_lookup (self->pending, &unique);

  if (!pending || pending->deadline_us != 0)
    return;
  pending->deadline_us = deadline_us;
  self->next_deadline_us = MIN (self->next_deadline_us, deadline_us);
}

/**
 * inf_folder_client_handle_request:
 * @data: one message from the kernel
 * @now_us: monotonic time
 */
void
inf_folder_client_handle_request (InfFolderClient *client, const guint8 *data, gsize size_bytes,
                                  gint64 now_us)
{
  InfFolderRequest request;
  int problem = inf_folder_request_decode (&request, data, size_bytes);
  const struct fuse_in_header *header = &request.header;

  if (header->opcode == FUSE_INIT)
    {
      agree_on_features (client, header->unique, data + sizeof *header,
                         size_bytes - sizeof *header);
      return;
    }
  if (problem
      || (header->opcode == FUSE_FLUSH
          && !g_hash_table_find (client->lockers, is_locker_of, &request.header.nodeid)))
    {
      reply_to_kernel (client, header->unique, problem, NULL);
      return;
    }

  if (inf_folder_request_wants_reply (&request))
    {
      Pending *pending = g_new (Pending, 1);
      *pending = (Pending){ header->unique, header->opcode, header->nodeid, header->pid };
      g_hash_table_replace (client->pending, &pending->unique, pending);
    }
  switch (header->opcode)
    {
    case FUSE_READ:
      if (read_leased (client, &request, now_us))
        return;
      break;
    case FUSE_INTERRUPT:
      set_deadline (client, request.in.interrupt.unique, now_us + INF_FOLDER_INTERRUPT_TIMEOUT_US);
      break;
    case FUSE_FLUSH:
      /* Limit the wait for the server: close() waits for the file's locks to be released, and an
       * exiting process cannot be interrupted. */
      set_deadline (client, header->unique, now_us + INF_FOLDER_INTERRUPT_TIMEOUT_US);
      break;
    case FUSE_SETLK:
    case FUSE_SETLKW:
      add_locker (client, request.in.lock.fh, header->nodeid);
      break;
    case FUSE_RELEASE:
    case FUSE_RELEASEDIR:
      forget_lease (client, request.in.release.fh);
      g_hash_table_remove (client->lockers, &request.in.release.fh);
      reply_to_kernel (client, header->unique, 0, NULL);
      break;
    default:
      break;
    }
  greet_and_send (data, size_bytes, NULL, 0, client);
}

/* Records that a file lease (F_SETLEASE) protects the open file @handle_id from changes. @text
 * is the path of this host's copy of the file. If there is no copy, reads go to the server. */
static void
add_leased (InfFolderClient *self, guint64 handle_id, const char *text, gsize text_bytes)
{
  g_autofree char *path = g_strndup (text, text_bytes);
  g_auto (InfFolderFd) found = inf_folder_fd_find (self->inputs_fd, path);
  Leased *leased = g_new (Leased, 1);

  *leased = (Leased){ handle_id, inf_folder_fd_reopen (found, O_RDONLY) };
  g_hash_table_replace (self->leased, &leased->handle_id, leased);
}

static gboolean
handle_opened (InfFolderClient *self, const Pending *pending, const guint8 *body, gsize body_bytes)
{
  struct
  {
    struct fuse_entry_out entry;
    struct fuse_open_out file;
  } opened = { .entry.nodeid = pending->node_id };
  gboolean has_entry = pending->opcode == FUSE_CREATE;
  void *reply = has_entry ? (void *)&opened : &opened.file;
  gsize reply_bytes = has_entry ? sizeof opened : sizeof opened.file;

  if (body_bytes < reply_bytes)
    return FALSE;
  memcpy (reply, body, reply_bytes);
  if (opened.file.open_flags & ~(FOPEN_DIRECT_IO | FOPEN_KEEP_CACHE | INF_FOLDER_OPEN_LEASED))
    return FALSE;

  if (pending->is_abandoned) /* The open timed out, so release the file now. */
    notify_server (self, FUSE_RELEASE, opened.entry.nodeid,
                   &(struct fuse_release_in){ opened.file.fh }, sizeof (struct fuse_release_in));
  else if (opened.file.open_flags & INF_FOLDER_OPEN_LEASED)
    add_leased (self, opened.file.fh, (const char *)body + reply_bytes, body_bytes - reply_bytes);
  opened.file.open_flags &= ~INF_FOLDER_OPEN_LEASED;
  /* The kernel's cached attributes may be stale: they can come from a directory listing or from
   * an earlier open of the file. */
  if (pending->opcode == FUSE_OPEN)
    invalidate_attributes (self, pending->node_id);
  finish_pending (pending->unique, (int)reply_bytes, reply, self);
  return TRUE;
}

static gboolean
handle_recall (InfFolderClient *self, const guint8 *body, gsize body_bytes)
{
  InfFolderRecall recall;

  if (body_bytes != sizeof recall)
    return FALSE;
  memcpy (&recall, body, sizeof recall);
  forget_lease (self, recall.handle_id);
  invalidate_attributes (self, recall.node_id);
  notify_server (self, FUSE_NOTIFY_REPLY, 0, &recall, sizeof recall);
  return TRUE;
}

/**
 * inf_folder_client_handle_reply:
 * @data: one untrusted message
 * @size_bytes: at most %INF_FOLDER_MAX_MESSAGE_BYTES
 *
 * Returns: %FALSE if the server violated the protocol
 */
gboolean
inf_folder_client_handle_reply (InfFolderClient *client, const guint8 *data, gsize size_bytes)
{
  struct fuse_out_header header;

  if (size_bytes < sizeof header)
    return FALSE;
  memcpy (&header, data, sizeof header);
  const guint8 *body = data + sizeof header;
  gsize body_bytes = size_bytes - sizeof header;
  if (header.error > 0 || header.error <= -FIRST_INTERNAL_ERRNO || (header.error && body_bytes > 0))
    return FALSE;
  if (header.unique == 0)
    return handle_recall (client, body, body_bytes);

  int result = header.error ? header.error : (int)body_bytes;
  const Pending *pending = g_hash_table_lookup (client->pending, &header.unique);
  if (!pending)
    return inf_folder_readahead_handle_reply (client->readahead, header.unique, result, body);
  if (!header.error
      && (pending->opcode == FUSE_OPEN || pending->opcode == FUSE_CREATE
          || pending->opcode == FUSE_OPENDIR))
    return handle_opened (client, pending, body, body_bytes);
  finish_pending (header.unique, result, body, client);
  return TRUE;
}

/* Handles a FUSE request that the server has not answered by its deadline. The server may still
 * execute the request, so failure is reported only to a process that is being killed. For other
 * processes the deadline is extended, because the kernel sends FUSE_INTERRUPT only for the first
 * signal, and a fatal signal may follow. */
static void
abandon_or_extend (InfFolderClient *self, Pending *pending, gint64 now_us)
{
  gboolean is_flush = pending->opcode == FUSE_FLUSH;

  pending->is_abandoned = is_flush || self->funcs.is_killed (pending->pid, self->user_data);
  if (pending->is_abandoned)
    reply_to_kernel (self, pending->unique, is_flush ? 0 : -EINTR, NULL);
  else
    pending->deadline_us = now_us + INF_FOLDER_INTERRUPT_TIMEOUT_US;
}

/**
 * inf_folder_client_expire:
 * @now_us: monotonic time
 *
 * Answers timed-out FUSE requests in place of the server, so that a process that was killed or is
 * closing a file stops waiting.
 *
 * Returns: the delay until the next call in milliseconds, or -1 if none is needed
 */
int
inf_folder_client_expire (InfFolderClient *client, gint64 now_us)
{
  GHashTableIter iter;
  Pending *pending;

  if (now_us >= client->next_deadline_us)
    {
      client->next_deadline_us = G_MAXINT64;
      g_hash_table_iter_init (&iter, client->pending);
      while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&pending))
        {
          if (pending->deadline_us == 0 || pending->is_abandoned)
            continue;
          if (pending->deadline_us <= now_us)
            abandon_or_extend (client, pending, now_us);
          if (!pending->is_abandoned)
            client->next_deadline_us = MIN (client->next_deadline_us, pending->deadline_us);
        }
    }
  if (client->next_deadline_us == G_MAXINT64)
    return -1;
  return (int)((client->next_deadline_us - now_us) / 1000 + 1);
}
