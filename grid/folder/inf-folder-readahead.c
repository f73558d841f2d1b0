#include "grid/folder/inf-folder-readahead.h"

/* The kernel reads ahead by 128 KiB, and only root can raise that. But its requests are easy to
 * foresee: each is as large as the last, and begins where that ended. Such a series is a run. The
 * longer it gets, the more of its next requests are made early. */

#define MAX_RUNS 64
/* All else waits behind what was asked for early, which a slow network must not pile up. */
#define MAX_DELAY_US (G_USEC_PER_SEC / 2)

/* One request to the server; reference-counted. */
typedef struct
{
  guint64 unique;
  guint32 size_bytes;
  gint64 asked_us;
  guint64 kernel_unique; /* 0 until the kernel asks for it */
  gboolean is_answered;
  int result;
  void *body;
} Piece;

/* Ranks that read a file together share its pages, so a run may pass from handle to handle. */
typedef struct
{
  guint64 node_id;
  guint64 handle_id; /* whose lease keeps the pieces true */
  guint64 offset;    /* of the kernel's next request */
  guint32 size_bytes;
  guint64 n_requests;
  GQueue pieces; /* from that offset on */
} Run;

struct _InfFolderReadahead
{
  GPtrArray *runs;   /* the least recently used first */
  GQueue unanswered; /* pieces, in the order in which the server answers */
  guint64 n_asked;
  InfFolderSendFunc to_server;
  InfFolderAnswerFunc answer;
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
 * @to_server: takes requests, whose numbers are odd; the kernel's are even
 * @answer: takes the answers for the kernel
 * @user_data: for both
 *
 * Returns: (transfer full): a read-ahead
 */
InfFolderReadahead *
inf_folder_readahead_new (InfFolderSendFunc to_server, InfFolderAnswerFunc answer,
                          gpointer user_data)
{
  InfFolderReadahead *self = g_new0 (InfFolderReadahead, 1);

  self->runs = g_ptr_array_new_with_free_func (run_free);
  self->to_server = to_server;
  self->answer = answer;
  self->user_data = user_data;
  return self;
}

void
inf_folder_readahead_free (InfFolderReadahead *readahead)
{
  g_ptr_array_unref (readahead->runs);
  g_queue_clear_full (&readahead->unanswered, piece_unref);
  g_free (readahead);
}

/* Returns: (transfer full): the run that the request continues, or a new one */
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
ask_for_next_piece (InfFolderReadahead *self, Run *run, gint64 now_us)
{
  Piece *piece = g_rc_box_new (Piece);
  struct fuse_read_in in
      = { run->handle_id, run->offset + count_ahead_bytes (run), run->size_bytes };
  struct fuse_in_header header
      = { sizeof header + sizeof in, FUSE_READ, 2 * self->n_asked++ + 1, run->node_id };

  *piece = (Piece){ .unique = header.unique, .size_bytes = in.size, .asked_us = now_us };
  g_queue_push_tail (&run->pieces, piece);
  g_queue_push_tail (&self->unanswered, g_rc_box_acquire (piece));
  self->to_server (&header, sizeof header, &in, sizeof in, self->user_data);
}

/* A reader that stops or jumps wastes half of what it has read, at most. */
static gboolean
may_ask_early (InfFolderReadahead *self, const Run *run, gint64 now_us)
{
  const Piece *oldest = g_queue_peek_head (&self->unanswered);
  gsize all_bytes = 0;

  for (guint i = 0; i < self->runs->len; i++)
    all_bytes += count_ahead_bytes (self->runs->pdata[i]);
  return run->pieces.length < run->n_requests / 2
         && count_ahead_bytes (run) < INF_FOLDER_AHEAD_BYTES
         && all_bytes < INF_FOLDER_ALL_AHEAD_BYTES
         && (!oldest || now_us - oldest->asked_us < MAX_DELAY_US);
}

/**
 * inf_folder_readahead_read:
 * @readahead: a read-ahead
 * @request: a FUSE_READ of the kernel's, for a handle with a lease; answered now or later
 * @now_us: monotonic
 */
void
inf_folder_readahead_read (InfFolderReadahead *readahead, const InfFolderRequest *request,
                           gint64 now_us)
{
  Run *run = steal_run (readahead, request->header.nodeid, &request->in.read);

  g_ptr_array_add (readahead->runs, run);
  run->handle_id = request->in.read.fh;
  if (run->pieces.length == 0)
    ask_for_next_piece (readahead, run, now_us);

  Piece *piece = g_queue_pop_head (&run->pieces);
  piece->kernel_unique = request->header.unique;
  if (piece->is_answered)
    readahead->answer (piece->kernel_unique, piece->result, piece->body, readahead->user_data);
  piece_unref (piece);
  run->offset += run->size_bytes;
  run->n_requests++;
  /* One more than was taken, so that a delay shows before much has piled up. */
  for (guint i = 0; i < 2 && may_ask_early (readahead, run, now_us); i++)
    ask_for_next_piece (readahead, run, now_us);
}

/**
 * inf_folder_readahead_take_answer:
 * @readahead: a read-ahead
 * @unique: from anyone
 * @result: the length of @body, or a negative errno
 * @body: what the server has read
 *
 * Returns: whether that is the answer that it waits for
 */
gboolean
inf_folder_readahead_take_answer (InfFolderReadahead *readahead, guint64 unique, int result,
                                  const void *body)
{
  Piece *piece = g_queue_peek_head (&readahead->unanswered);

  if (!piece || piece->unique != unique || result > (int)piece->size_bytes)
    return FALSE;
  piece->is_answered = TRUE;
  piece->result = result;
  if (piece->kernel_unique != 0)
    readahead->answer (piece->kernel_unique, result, body, readahead->user_data);
  else
    piece->body = g_memdup2 (body, (gsize)MAX (result, 0));
  piece_unref (g_queue_pop_head (&readahead->unanswered));
  return TRUE;
}

/**
 * inf_folder_readahead_forget:
 * @readahead: a read-ahead
 * @handle_id: one whose lease ends
 *
 * Drops what was asked for early. What the kernel waits for is still answered.
 */
void
inf_folder_readahead_forget (InfFolderReadahead *readahead, guint64 handle_id)
{
  for (guint i = readahead->runs->len; i-- > 0;)
    if (((Run *)readahead->runs->pdata[i])->handle_id == handle_id)
      g_ptr_array_remove_index (readahead->runs, i);
}
