#include "discovery/link/mux/inf-link-replay.h"

#include "common/inf-error.h"
#include "common/inf-little-endian.h"

/* Frames are assembled in the blocks from which they are sent, so holding them costs no copy.
 *
 *   discarded │ sent, not acknowledged │ not sent │
 *       acknowledged_bytes         sent_bytes   total_bytes */

#define BLOCK_BYTES (2 * INF_LINK_CHUNK_BYTES)
#define COUNT_BYTES 8
/* A link that only carries short calls reuses the start of one block, which saves memory. */
#define MAX_MOVED_BYTES 2048

typedef struct
{
  GList link;
  guint64 offset; /* of @data in the outgoing stream */
  gsize size_bytes;
  guint8 data[BLOCK_BYTES];
} Block;

struct _InfLinkReplay
{
  GQueue blocks; /* oldest first; never empty */
  GQueue spares;
  guint64 acknowledged_bytes, sent_bytes, total_bytes;
  guint64 received_bytes;
  /* The counts that start a replacement connection, and how many of their bytes remain. */
  guint8 own_count[COUNT_BYTES], peer_count[COUNT_BYTES];
  gsize own_count_left, peer_count_left;
};

static Block *
add_block (InfLinkReplay *self)
{
  Block *block = self->spares.head ? g_queue_pop_head_link (&self->spares)->data : g_new (Block, 1);

  block->link = (GList){ .data = block };
  block->offset = self->total_bytes;
  block->size_bytes = 0;
  g_queue_push_tail_link (&self->blocks, &block->link);
  return block;
}

static void
free_blocks (GQueue *blocks)
{
  while (blocks->head)
    g_free (g_queue_pop_head_link (blocks)->data);
}

InfLinkReplay *
inf_link_replay_new (void)
{
  InfLinkReplay *self = g_new0 (InfLinkReplay, 1);

  add_block (self);
  return self;
}

void
inf_link_replay_free (InfLinkReplay *self)
{
  free_blocks (&self->blocks);
  free_blocks (&self->spares);
  g_free (self);
}

/* This is not done when an acknowledgment arrives, because the caller may be sending from a block
 * at that time. */
static void
discard_acknowledged (InfLinkReplay *self)
{
  guint64 start = MIN (self->acknowledged_bytes, self->sent_bytes);
  Block *first = self->blocks.head->data;

  while (self->blocks.length > 1 && first->offset + first->size_bytes <= start)
    {
      g_queue_push_head_link (&self->spares, g_queue_pop_head_link (&self->blocks));
      first = self->blocks.head->data;
    }
  if (self->blocks.length == 1 && start > first->offset
      && self->total_bytes - start <= MAX_MOVED_BYTES)
    {
      first->size_bytes = self->total_bytes - start;
      memmove (first->data, first->data + (start - first->offset), first->size_bytes);
      first->offset = start;
    }
}

/**
 * inf_link_replay_reserve:
 *
 * Returns: (transfer none): space for the next %INF_LINK_CHUNK_BYTES outgoing bytes. Call
 *   inf_link_replay_commit() after filling it.
 */
guint8 *
inf_link_replay_reserve (InfLinkReplay *self)
{
  discard_acknowledged (self);
  Block *last = self->blocks.tail->data;
  if (BLOCK_BYTES - last->size_bytes < INF_LINK_CHUNK_BYTES)
    last = add_block (self);
  return last->data + last->size_bytes;
}

void
inf_link_replay_commit (InfLinkReplay *self, gsize size_bytes)
{
  Block *last = self->blocks.tail->data;

  g_assert (size_bytes <= BLOCK_BYTES - last->size_bytes);
  last->size_bytes += size_bytes;
  self->total_bytes += size_bytes;
}

/**
 * inf_link_replay_peek:
 * @ret_data: (out) (optional): the next bytes to send. They stay valid while input is processed,
 *   until inf_link_replay_reserve(), inf_link_replay_trim() or inf_link_replay_resume().
 *
 * Returns: the length of @ret_data, or 0 if there is nothing to send now
 */
gsize
inf_link_replay_peek (InfLinkReplay *self, const guint8 **ret_data)
{
  const guint8 *data = self->own_count + COUNT_BYTES - self->own_count_left;
  gsize size = self->own_count_left;

  if (size == 0 && self->peer_count_left == 0 && self->sent_bytes < self->total_bytes)
    {
      const Block *block = self->blocks.tail->data;

      while (block->offset > self->sent_bytes)
        block = block->link.prev->data;
      data = block->data + (self->sent_bytes - block->offset);
      size = block->offset + block->size_bytes - self->sent_bytes;
    }
  if (ret_data)
    *ret_data = data;
  return size;
}

/* Records that the first @size_bytes from inf_link_replay_peek() were passed to the connection. */
void
inf_link_replay_advance (InfLinkReplay *self, gsize size_bytes)
{
  if (self->own_count_left > 0)
    self->own_count_left -= size_bytes;
  else
    self->sent_bytes += size_bytes;
}

/**
 * inf_link_replay_acknowledge:
 * @count_bytes: the untrusted number of bytes that the peer has received
 * @error: #INF_ERROR_INVALID if there never were that many
 *
 * An outdated count is ignored, because a replacement connection repeats acknowledgments.
 */
gboolean
inf_link_replay_acknowledge (InfLinkReplay *self, guint64 count_bytes, GError **error)
{
  if (count_bytes > self->total_bytes)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "link protocol violation: the peer acknowledged data that was not sent");
  self->acknowledged_bytes = MAX (self->acknowledged_bytes, count_bytes);
  return TRUE;
}

/* Returns: the number of outgoing bytes that must still be held, including unsent ones */
guint64
inf_link_replay_get_unacknowledged_bytes (InfLinkReplay *self)
{
  return self->total_bytes - MIN (self->acknowledged_bytes, self->sent_bytes);
}

/* Frees the memory that acknowledged bytes occupied, which is otherwise reused. */
void
inf_link_replay_trim (InfLinkReplay *self)
{
  discard_acknowledged (self);
  free_blocks (&self->spares);
}

static gboolean
rewind_to (InfLinkReplay *self, guint64 count_bytes, GError **error)
{
  if (count_bytes < self->acknowledged_bytes)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "link protocol violation: the peer requested data that it acknowledged");
  if (!inf_link_replay_acknowledge (self, count_bytes, error))
    return FALSE;
  self->sent_bytes = count_bytes;
  return TRUE;
}

/**
 * inf_link_replay_receive:
 * @data: (inout): the next untrusted bytes from the connection; set to those that belong to frames
 * @size_bytes: (inout): the length of @data
 * @error: #INF_ERROR_INVALID if the link cannot continue from the peer's count
 */
gboolean
inf_link_replay_receive (InfLinkReplay *self, const guint8 **data, gsize *size_bytes,
                         GError **error)
{
  gsize n = MIN (self->peer_count_left, *size_bytes);

  if (n > 0)
    {
      memcpy (self->peer_count + COUNT_BYTES - self->peer_count_left, *data, n);
      self->peer_count_left -= n;
      *data += n;
      *size_bytes -= n;
      if (self->peer_count_left == 0
          && !rewind_to (self, inf_le_read (self->peer_count, COUNT_BYTES), error))
        return FALSE;
    }
  self->received_bytes += *size_bytes;
  return TRUE;
}

guint64
inf_link_replay_get_received_bytes (InfLinkReplay *self)
{
  return self->received_bytes;
}

/* Starts a replacement connection. No more input from earlier connections may follow. */
void
inf_link_replay_resume (InfLinkReplay *self)
{
  inf_le_write (self->own_count, COUNT_BYTES, self->received_bytes);
  self->own_count_left = COUNT_BYTES;
  self->peer_count_left = COUNT_BYTES;
}

/* Returns: whether the peer's count has yet to arrive on the replacement connection */
gboolean
inf_link_replay_is_resuming (InfLinkReplay *self)
{
  return self->peer_count_left > 0;
}
