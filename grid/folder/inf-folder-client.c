#include "grid/folder/inf-folder-client.h"

#include "grid/folder/inf-folder-fd.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* Most messages pass through; the kernel checks an answer as it does those of any user's file
 * system. What the server could do harm with stays here: the mount's features, the flags of open
 * files, notifications, and how long a killed process waits.
 *
 * Nothing here may wait for the kernel, which may be waiting for the server. In particular it is
 * never told to drop pages: that waits for reads under way, and not even SIGKILL ends it. */

/* Linux 6.6: FUSE_DIRECT_IO_ALLOW_MMAP, in the second word of flags */
#define MAPS_UNCACHED (1 << 4)
#define FEATURES                                                                                   \
  (FUSE_ASYNC_READ | FUSE_POSIX_LOCKS | FUSE_FLOCK_LOCKS | FUSE_ATOMIC_O_TRUNC | FUSE_BIG_WRITES   \
   | FUSE_AUTO_INVAL_DATA | FUSE_DO_READDIRPLUS | FUSE_PARALLEL_DIROPS | FUSE_MAX_PAGES            \
   | FUSE_INIT_EXT)
#define MAX_BACKGROUND 256
/* The numbers from here on are the kernel's own. */
#define FIRST_INTERNAL_ERRNO 512
/* close() waits for its locks to go, but an exiting process takes no more signals. */
#define FLUSH_US G_USEC_PER_SEC

typedef struct
{
  guint64 unique;
  guint32 opcode;
  guint64 node_id;
  gint64 deadline_us;   /* 0 without */
  gboolean is_given_up; /* the kernel has had its answer */
} Pending;

/* This host's copy of a staged input that is open. It is mapped so that the kernel copies it once.
 */
typedef struct
{
  guint64 handle_id;
  GMappedFile *content;
} Copy;

struct _InfFolderClient
{
  int inputs_fd;
  gboolean has_one_rank;
  InfFolderHello hello;
  gboolean has_greeted;
  GHashTable *pending;      /* by unique */
  gint64 next_deadline_us;  /* none of them is earlier */
  GHashTable *copies;       /* by handle */
  GHashTable *locked_nodes; /* a set: where closing may have locks to drop */
  InfFolderSendFunc to_kernel;
  InfFolderSendFunc to_server;
  gpointer user_data;
};

static void
copy_free (gpointer data)
{
  Copy *copy = data;

  g_mapped_file_unref (copy->content);
  g_free (copy);
}

/**
 * inf_folder_client_new:
 * @inputs_fd: the directory with this host's copies of the staged inputs; borrowed
 * @has_one_rank: whether no more than one rank uses the mount
 * @to_kernel: takes messages for /dev/fuse
 * @to_server: takes those for the server; none before a process needs it
 * @user_data: for both
 *
 * Returns: (transfer full): a client
 */
InfFolderClient *
inf_folder_client_new (int inputs_fd, gboolean has_one_rank, InfFolderSendFunc to_kernel,
                       InfFolderSendFunc to_server, gpointer user_data)
{
  InfFolderClient *self = g_new0 (InfFolderClient, 1);

  self->inputs_fd = inputs_fd;
  self->has_one_rank = has_one_rank;
  self->hello.version = INF_FOLDER_VERSION;
  self->pending = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, g_free);
  self->next_deadline_us = G_MAXINT64;
  self->copies = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, copy_free);
  self->locked_nodes = g_hash_table_new_full (g_int64_hash, g_int64_equal, g_free, NULL);
  self->to_kernel = to_kernel;
  self->to_server = to_server;
  self->user_data = user_data;
  return self;
}

void
inf_folder_client_free (InfFolderClient *client)
{
  if (!client)
    return;
  g_hash_table_unref (client->pending);
  g_hash_table_unref (client->copies);
  g_hash_table_unref (client->locked_nodes);
  g_free (client);
}

static void
answer_kernel (InfFolderClient *self, guint64 unique, int result, const void *body)
{
  inf_folder_send_answer (self->to_kernel, self->user_data, unique, result, body);
}

static void
notify_server (InfFolderClient *self, guint32 opcode, const void *body, gsize body_bytes)
{
  struct fuse_in_header header = { .len = sizeof header + body_bytes, .opcode = opcode };

  self->to_server (&header, sizeof header, body, body_bytes, self->user_data);
}

/* The next read asks for them, and drops the pages itself if the file has changed. */
static void
invalidate_attributes (InfFolderClient *self, guint64 node_id)
{
  struct fuse_notify_inval_inode_out body = { .ino = node_id, .off = -1 };
  struct fuse_out_header header = { sizeof header + sizeof body, FUSE_NOTIFY_INVAL_INODE };

  self->to_kernel (&header, sizeof header, &body, sizeof body, self->user_data);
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
  /* A kernel ignores attributes that arrive while another process writes to the file, and reads old
   * pages then. Between ranks that read, change and write under locks, that would lose data. */
  if (!out.flags2)
    self->hello.caching
        = INF_FOLDER_CACHES_READ_ONLY | (self->has_one_rank ? INF_FOLDER_CACHES_READ_WRITE : 0);
  answer_kernel (self, unique, sizeof out, &out);
}

/* Returns: whether there is a copy to answer from */
static gboolean
read_copy (InfFolderClient *self, const InfFolderRequest *request)
{
  const struct fuse_read_in *in = &request->in.read;
  const Copy *copy = g_hash_table_lookup (self->copies, &in->fh);

  if (!copy)
    return FALSE;
  gsize size_bytes = g_mapped_file_get_length (copy->content);
  if (in->offset >= size_bytes)
    answer_kernel (self, request->header.unique, 0, NULL);
  else
    answer_kernel (self, request->header.unique, (int)MIN (in->size, size_bytes - in->offset),
                   g_mapped_file_get_contents (copy->content) + in->offset);
  return TRUE;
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
 * inf_folder_client_take_request:
 * @client: a client
 * @data: one message of the kernel's
 * @size_bytes: its length
 * @now_us: monotonic
 */
void
inf_folder_client_take_request (InfFolderClient *client, const guint8 *data, gsize size_bytes,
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
          && !g_hash_table_contains (client->locked_nodes, &header->nodeid)))
    {
      answer_kernel (client, header->unique, problem, NULL);
      return;
    }
  if (header->opcode == FUSE_READ && read_copy (client, &request))
    return;

  if (inf_folder_request_wants_answer (&request))
    {
      Pending *pending = g_new (Pending, 1);
      *pending = (Pending){ header->unique, header->opcode, header->nodeid };
      g_hash_table_replace (client->pending, &pending->unique, pending);
    }
  if (header->opcode == FUSE_INTERRUPT)
    set_deadline (client, request.in.interrupt.unique, now_us + INF_FOLDER_INTERRUPTED_US);
  else if (header->opcode == FUSE_FLUSH)
    set_deadline (client, header->unique, now_us + FLUSH_US);
  else if (header->opcode == FUSE_RELEASE)
    g_hash_table_remove (client->copies, &request.in.release.fh);
  else if (header->opcode == FUSE_SETLK || header->opcode == FUSE_SETLKW)
    g_hash_table_add (client->locked_nodes, g_memdup2 (&header->nodeid, sizeof header->nodeid));

  if (!client->has_greeted)
    notify_server (client, FUSE_INIT, &client->hello, sizeof client->hello);
  client->has_greeted = TRUE;
  client->to_server (data, size_bytes, NULL, 0, client->user_data);
}

/* Without a copy, the server is asked for the bytes. */
static void
open_copy (InfFolderClient *self, guint64 handle_id, const char *text, gsize text_bytes)
{
  g_autofree char *path = g_strndup (text, text_bytes);
  g_auto (InfFolderFd) found = inf_folder_fd_find (self->inputs_fd, path);
  g_auto (InfFolderFd) fd = inf_folder_fd_reopen (found, O_RDONLY);
  GMappedFile *content = fd >= 0 ? g_mapped_file_new_from_fd (fd, FALSE, NULL) : NULL;

  if (!content)
    return;
  Copy *copy = g_memdup2 (&(Copy){ handle_id, content }, sizeof *copy);
  g_hash_table_replace (self->copies, &copy->handle_id, copy);
}

static gboolean
take_opened (InfFolderClient *self, const Pending *pending, const guint8 *body, gsize body_bytes)
{
  gsize entry_bytes = pending->opcode == FUSE_CREATE ? sizeof (struct fuse_entry_out) : 0;
  struct fuse_open_out opened;
  gsize answer_bytes = entry_bytes + sizeof opened;

  if (body_bytes < answer_bytes)
    return FALSE;
  memcpy (&opened, body + entry_bytes, sizeof opened);
  if (opened.open_flags & ~(FOPEN_DIRECT_IO | FOPEN_KEEP_CACHE))
    return FALSE;
  if (pending->opcode == FUSE_OPEN)
    {
      /* They may be those of a listing, or of an earlier lease. */
      invalidate_attributes (self, pending->node_id);
      if (body_bytes > answer_bytes)
        open_copy (self, opened.fh, (const char *)body + answer_bytes, body_bytes - answer_bytes);
    }
  answer_kernel (self, pending->unique, (int)answer_bytes, body);
  return TRUE;
}

static gboolean
take_recall (InfFolderClient *self, const guint8 *body, gsize body_bytes)
{
  InfFolderRecall recall;

  if (body_bytes != sizeof recall)
    return FALSE;
  memcpy (&recall, body, sizeof recall);
  g_hash_table_remove (self->copies, &recall.handle_id);
  invalidate_attributes (self, recall.node_id);
  notify_server (self, FUSE_NOTIFY_REPLY, &recall, sizeof recall);
  return TRUE;
}

/**
 * inf_folder_client_take_answer:
 * @client: a client
 * @data: one message, from anyone
 * @size_bytes: its length, at most %INF_FOLDER_MAX_MESSAGE_BYTES
 *
 * Returns: whether the server keeps to the protocol
 */
gboolean
inf_folder_client_take_answer (InfFolderClient *client, const guint8 *data, gsize size_bytes)
{
  g_autofree Pending *pending = NULL;
  struct fuse_out_header header;

  if (size_bytes < sizeof header)
    return FALSE;
  memcpy (&header, data, sizeof header);
  const guint8 *body = data + sizeof header;
  gsize body_bytes = size_bytes - sizeof header;
  if (header.error > 0 || header.error <= -FIRST_INTERNAL_ERRNO || (header.error && body_bytes > 0))
    return FALSE;
  if (header.unique == 0)
    return take_recall (client, body, body_bytes);
  if (!g_hash_table_steal_extended (client->pending, &header.unique, NULL, (gpointer *)&pending))
    return FALSE;
  if (pending->is_given_up)
    return TRUE;
  if (!header.error
      && (pending->opcode == FUSE_OPEN || pending->opcode == FUSE_CREATE
          || pending->opcode == FUSE_OPENDIR))
    return take_opened (client, pending, body, body_bytes);
  answer_kernel (client, header.unique, header.error ? header.error : (int)body_bytes, body);
  return TRUE;
}

/* The server may still carry it out. Programs repeat a call after EINTR, which is wrong for those
 * that can't be done twice. */
static int
result_when_given_up (guint32 opcode)
{
  return opcode == FUSE_FLUSH ? 0 : opcode == FUSE_WRITE ? -EIO : -EINTR;
}

/**
 * inf_folder_client_expire:
 * @client: a client
 * @now_us: monotonic
 *
 * Answers in the server's place where a process must not wait for it any longer.
 *
 * Returns: in how many ms it is due again, -1 for never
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
          if (pending->deadline_us == 0 || pending->is_given_up)
            continue;
          pending->is_given_up = pending->deadline_us <= now_us;
          if (pending->is_given_up)
            answer_kernel (client, pending->unique, result_when_given_up (pending->opcode), NULL);
          else
            client->next_deadline_us = MIN (client->next_deadline_us, pending->deadline_us);
        }
    }
  if (client->next_deadline_us == G_MAXINT64)
    return -1;
  return (int)((client->next_deadline_us - now_us) / 1000 + 1);
}
