#include "grid/runtime/folder/inf-folder-readahead.h"

/* The kernel reads ahead by only 128 KiB, and only root can raise that limit. The kernel's
 * requests are predictable, though: each has the same size as the previous request and starts
 * where that request ended. Such a sequence is called a run. The longer a run gets, the more
 * requests are prefetched. */

#define MAX_RUNS 64
/* All other requests queue behind prefetches, so stop prefetching when the network is slow. */
#define MAX_DELAY_US (G_USEC_PER_SEC / 2)

/* One read request to the server; reference-counted. */
typedef struct
{
  guint64 unique;
  guint32 size_bytes;
  gint64 sent_us;
  guint64 kernel_unique; /* id of the kernel's request for this data; 0 if none yet */
  gboolean has_reply;
  int result;
  void *body;
} Piece;

/* A series of consecutive reads of one file. Ranks that read the same file share its cached
 * pages, so the series can continue through a different file handle. */
typedef struct
{
  guint64 node_id;
  guint64 handle_id; /* the open file whose F_SETLEASE keeps @pieces valid */
  guint64 offset;    /* where the kernel's next read is expected to start */
  guint32 size_bytes;
  guint64 n_requests;
  GQueue pieces; /* of Piece: the prefetched reads from @offset on */
} Run;

struct _InfFolderReadahead
{
  GPtrArray *runs;  /* of Run, least recently used first */
  GQueue in_flight; /* of Piece: sent to the server, oldest first */
  guint64 n_sent;
  InfFolderSendFunc to_server;
  InfFolderReplyFunc reply;
  gpointer user_data;
};

static void
piece_clear (gpointer piece)
{
  g_free (((Piece *)piece)->body);
}

static void
piece_unref (gpointer piece)
{
  g_rc_box_release_full (piece, piece_clear);
}

static void
run_free (gpointer run)
{
  g_queue_clear_full (&((Run *)run)->pieces, piece_unref);
  g_free (run);
}

/**
 * inf_folder_readahead_new:
 * @to_server: sends read requests; their ids are odd, because the kernel uses the even ids
 * @reply: receives the replies for the kernel
 *
 * Returns: (transfer full): the read-ahead state
 */
InfFolderReadahead *
inf_folder_readahead_new (InfFolderSendFunc to_server, InfFolderReplyFunc reply, gpointer user_data)
{
  InfFolderReadahead *self = g_new0 (InfFolderReadahead, 1);

  self->runs = g_ptr_array_new_with_free_func (run_free);
  self->to_server = to_server;
  self->reply = reply;
  self->user_data = user_data;
  return self;
}

void
inf_folder_readahead_free (InfFolderReadahead *readahead)
{
  g_ptr_array_unref (readahead->runs);
  g_queue_clear_full (&readahead->in_flight, piece_unref);
  g_free (readahead);
}

/* Removes and returns the series of consecutive reads (Run) that the request continues, or
 * creates a new series. */
static Run *
steal_run (InfFolderReadahead *self, guint64 node_id, const struct fuse_read_in *in)
{
  const Run fresh = { .node_id = node_id, .offset = in->offset, .size_bytes = in->size };

  for (guint i = self->runs->len; i-- > 0;)
    {
      const Run *run = self->runs->pdata[i];
      if (run->node_id == node_id && run->offset == in->offset && run->size_bytes == in->size)
        return g_ptr_array_steal_index (self->runs, i);
    }
  inf_folder_readahead_forget (self, in->fh);
  if (self->runs->len == MAX_RUNS)
    g_ptr_array_remove_index (self->runs, 0);
  return g_memdup2 (&fresh, sizeof fresh);
}

static gsize
count_ahead_bytes (const Run *run)
{
  return (gsize)run->pieces.length * run->size_bytes;
}

static void
request_next_piece (InfFolderReadahead *self, Run *run, gint64 now_us)
{
  Piece *piece = g_rc_box_new (Piece);
  struct fuse_read_in in
      = { run->handle_id, run->offset + count_ahead_bytes (run), run->size_bytes };
  struct fuse_in_header header
      = { sizeof header + sizeof in, FUSE_READ, 2 * self->n_sent++ + 1, run->node_id };

  *piece = (Piece){ .unique = header.unique, .size_bytes = in.size, .sent_us = now_us };
  g_queue_push_tail (&run->pieces, piece);
  g_queue_push_tail (&self->in_flight, g_rc_box_acquire (piece));
  self->to_server (&header, sizeof header, &in, sizeof in, self->user_data);
}

/* Returns whether to prefetch one more block. If a reader stops or seeks, the wasted data is at
 * most half of what the reader has read. */
static gboolean
may_prefetch (InfFolderReadahead *self, const Run *run, gint64 now_us)
{
  const Piece *oldest = g_queue_peek_head (&self->in_flight);
  gsize all_bytes = 0;

  for (guint i = 0; i < self->runs->len; i++)
    all_bytes += count_ahead_bytes (self->runs->pdata[i]);
  return run->pieces.length < run->n_requests / 2
         && count_ahead_bytes (run) < INF_FOLDER_AHEAD_BYTES
         && all_bytes < INF_FOLDER_ALL_AHEAD_BYTES
         && (!oldest || now_us - oldest->sent_us < MAX_DELAY_US);
}

/**
 * inf_folder_readahead_read:
 * @request: the kernel's FUSE_READ for a file that a file lease (F_SETLEASE) protects; the reply
 *   may be immediate or later
 * @now_us: monotonic time
 */
void
inf_folder_readahead_read (InfFolderReadahead *readahead, const InfFolderRequest *request,
                           gint64 now_us)
{
  Run *run = steal_run (readahead, request->header.nodeid, &request->in.read);

  g_ptr_array_add (readahead->runs, run);
  run->handle_id = request->in.read.fh;
  if (run->pieces.length == 0)
    request_next_piece (readahead, run, now_us);

  Piece *piece = g_queue_pop_head (&run->pieces);
  piece->kernel_unique = request->header.unique;
  if (piece->has_reply)
    readahead->reply (piece->kernel_unique, piece->result, piece->body, readahead->user_data);
  piece_unref (piece);
  run->offset += run->size_bytes;
  run->n_requests++;
  /* Send up to two requests: one replaces the piece just used, and one extends the read-ahead.
   * Growing this slowly lets a slow network be detected before many requests are queued. */
  for (guint i = 0; i < 2 && may_prefetch (readahead, run, now_us); i++)
    request_next_piece (readahead, run, now_us);
}

/**
 * inf_folder_readahead_handle_reply:
 * @unique: the untrusted request id in the server's reply
 * @result: the length of @body, or a negative errno
 *
 * Returns: whether this is the expected reply
 */
gboolean
inf_folder_readahead_handle_reply (InfFolderReadahead *readahead, guint64 unique, int result,
                                   const void *body)
{
  Piece *piece = g_queue_peek_head (&readahead->in_flight);

  if (!piece || piece->unique != unique || result > (int)piece->size_bytes)
    return FALSE;
  piece->has_reply = TRUE;
  piece->result = result;
  if (piece->kernel_unique != 0)
    readahead->reply (piece->kernel_unique, result, body, readahead->user_data);
  else
    piece->body = g_memdup2 (body, (gsize)MAX (result, 0));
  piece_unref (g_queue_pop_head (&readahead->in_flight));
  return TRUE;
}

/**
 * inf_folder_readahead_forget:
 *
 * Drops the prefetched data of an open file that is being closed or is about to change. Pending
 * kernel requests still get their replies.
 */
void
inf_folder_readahead_forget (InfFolderReadahead *readahead, guint64 handle_id)
{
  for (guint i = readahead->runs->len; i-- > 0;)
    if (((Run *)readahead->runs->pdata[i])->handle_id == handle_id)
      g_ptr_array_remove_index (readahead->runs, i);
}
