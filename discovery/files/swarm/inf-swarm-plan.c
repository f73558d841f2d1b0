#include "discovery/files/swarm/inf-swarm-plan.h"

#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/swarm/inf-tracker.h"

/* States of a chunk:
 *
 *   missing ──▶ requested ──▶ present
 *      ▲         │    ▲
 *      └─────────┤    │ overdue: also requested from an idle source
 *   source gone  └────┘
 *
 * Chunks are requested rarest first (Cohen 2003, "Incentives build robustness in BitTorrent",
 * section 2.4). Each leecher with one of the seeder's eight upload slots starts with a different
 * eighth of the chunks, so the seeder uploads about one copy in total.
 *
 * The leechers finish their shares at about the same time, before they hear of each other's last
 * chunks. Requesting those from the seeder would cost it several more copies of a small object, so
 * they wait for their neighbors first. */

/* Requests are pipelined to keep a source busy for this long, within the limits below. A deeper
 * pipeline would delay rare chunks. */
#define AHEAD_US (20 * 1000)
#define MIN_AHEAD_BYTES (INF_CHUNK_BYTES / 4)
#define MAX_PIPELINED 8
/* A chunk is overdue after this multiple of the time that an idle source would need. */
#define OVERDUE_FACTOR 4
#define MIN_OVERDUE_US G_USEC_PER_SEC
#define MAX_CANDIDATES 256
#define MAX_SMALL_CHUNKS (4 * INF_UPLOAD_SLOTS)

typedef struct
{
  guint n_neighbors; /* number of downloading peers that have the chunk */
  guint n_requests;
  gint64 requested_us;
} Chunk;

struct _InfSwarmSource
{
  gpointer data;
  guint8 *has; /* per chunk, whether the peer has it; NULL if seeder */
  /* How many of this peer's chunks are missing here and have not been requested yet. */
  guint n_useful;
  guint position;    /* our place in this seeder's upload queue */
  guint cursor;      /* where find_own_share() resumes */
  GQueue requested;  /* of chunk indices */
  gsize got_bytes;   /* bytes received of the requested chunks */
  gint64 started_us; /* when the current chunk started */
  gint64 chunk_us;   /* average time per chunk; 0 until one has arrived */
};

struct _InfSwarmPlan
{
  guint64 size_bytes;
  guint n_chunks;
  Chunk *chunks;
  guint8 *is_present;
  guint64 present_bytes;
  GPtrArray *sources;
  GRand *random;
  /* Detects when this node gets chunks too slowly; see INF_SWARM_STARVATION_US. Each new chunk
   * moves this time forward by one second, but not past the current time. Chunks from a seeder
   * at which this node has no upload slot do not count. */
  gint64 supplied_until_us;
  gint64 arrived_us; /* when the last chunk arrived, or the download started */
};

static void
source_free (gpointer data)
{
  InfSwarmSource *source = data;

  g_queue_clear (&source->requested);
  g_free (source->has);
  g_free (source);
}

/**
 * inf_swarm_plan_new:
 * @size_bytes: the size of the object to download
 * @is_present: (nullable): one byte per chunk, nonzero if the chunk is already present
 * @seed: the random seed for breaking ties
 * @now_us: monotonic time, as in all functions below
 */
InfSwarmPlan *
inf_swarm_plan_new (guint64 size_bytes, const guint8 *is_present, guint32 seed, gint64 now_us)
{
  InfSwarmPlan *plan = g_new0 (InfSwarmPlan, 1);

  plan->size_bytes = size_bytes;
  plan->n_chunks = inf_chunk_count (size_bytes);
  plan->chunks = g_new0 (Chunk, plan->n_chunks);
  plan->is_present
      = is_present ? g_memdup2 (is_present, plan->n_chunks) : g_malloc0 (plan->n_chunks);
  plan->sources = g_ptr_array_new_with_free_func (source_free);
  plan->random = g_rand_new_with_seed (seed);
  plan->supplied_until_us = now_us;
  plan->arrived_us = now_us;
  for (guint i = 0; i < plan->n_chunks; i++)
    plan->present_bytes += plan->is_present[i] ? inf_chunk_get_size (size_bytes, i) : 0;
  return plan;
}

void
inf_swarm_plan_free (InfSwarmPlan *plan)
{
  if (!plan)
    return;
  g_ptr_array_unref (plan->sources);
  g_rand_free (plan->random);
  g_free (plan->is_present);
  g_free (plan->chunks);
  g_free (plan);
}

static gboolean
has_chunk (const InfSwarmSource *source, guint index)
{
  return !source->has || source->has[index];
}

static gboolean
is_unrequested (const InfSwarmPlan *plan, guint index)
{
  return !plan->is_present[index] && plan->chunks[index].n_requests == 0;
}

static gboolean
is_choked (const InfSwarmSource *source)
{
  return source->position >= INF_UPLOAD_SLOTS;
}

static void
count_requests (InfSwarmPlan *plan, guint index, int change)
{
  gboolean was_unrequested = is_unrequested (plan, index);

  plan->chunks[index].n_requests += change;
  for (guint i = 0; i < plan->sources->len; i++)
    {
      InfSwarmSource *source = plan->sources->pdata[i];
      if (has_chunk (source, index))
        source->n_useful += is_unrequested (plan, index) - was_unrequested;
    }
}

/**
 * inf_swarm_plan_add_source:
 * @is_seeder: whether the peer has every chunk; otherwise, report its chunks with
 *   inf_swarm_plan_have()
 * @data: (not nullable): identifies the peer in the result of inf_swarm_plan_next()
 *
 * Adds a peer to download from.
 */
InfSwarmSource *
inf_swarm_plan_add_source (InfSwarmPlan *plan, gboolean is_seeder, gpointer data)
{
  InfSwarmSource *source = g_new0 (InfSwarmSource, 1);

  source->data = data;
  source->has = is_seeder ? NULL : g_malloc0 (plan->n_chunks);
  for (guint i = 0; is_seeder && i < plan->n_chunks; i++)
    source->n_useful += is_unrequested (plan, i);
  g_ptr_array_add (plan->sources, source);
  return source;
}

/* Frees @source. Its outstanding chunks will be requested from other sources. */
void
inf_swarm_plan_remove_source (InfSwarmPlan *plan, InfSwarmSource *source)
{
  for (GList *requested = source->requested.head; requested; requested = requested->next)
    count_requests (plan, GPOINTER_TO_UINT (requested->data), -1);
  for (guint i = 0; source->has && i < plan->n_chunks; i++)
    plan->chunks[i].n_neighbors -= source->has[i];
  g_ptr_array_remove (plan->sources, source);
}

/* Records this node's position in the upload queue of @seeder. Only the first %INF_UPLOAD_SLOTS
 * peers normally download from the seeder. */
void
inf_swarm_source_set_position (InfSwarmSource *seeder, guint number)
{
  seeder->position = number;
}

/* Records that @leecher has announced chunk @index. */
void
inf_swarm_plan_have (InfSwarmPlan *plan, InfSwarmSource *leecher, guint index)
{
  if (has_chunk (leecher, index))
    return;
  leecher->has[index] = TRUE;
  leecher->n_useful += is_unrequested (plan, index);
  plan->chunks[index].n_neighbors++;
}

/* Records that @got_bytes of the outstanding chunks from @source are received, but not verified. */
void
inf_swarm_source_set_progress (InfSwarmSource *source, gsize got_bytes)
{
  source->got_bytes = got_bytes;
}

/**
 * inf_swarm_plan_arrived:
 *
 * Records that the oldest outstanding chunk from @source is verified and written.
 *
 * Returns: whether the chunk is new
 */
gboolean
inf_swarm_plan_arrived (InfSwarmPlan *plan, InfSwarmSource *source, gint64 now_us)
{
  guint index = GPOINTER_TO_UINT (g_queue_pop_head (&source->requested));
  gint64 took_us = MAX (now_us - source->started_us, 1);

  source->chunk_us = source->chunk_us ? (3 * source->chunk_us + took_us) / 4 : took_us;
  source->started_us = now_us;
  source->got_bytes -= MIN (source->got_bytes, INF_CHUNK_BYTES);
  plan->chunks[index].n_requests--;
  if (plan->is_present[index])
    return FALSE;
  plan->is_present[index] = TRUE;
  plan->arrived_us = now_us;
  plan->present_bytes += inf_chunk_get_size (plan->size_bytes, index);
  if (!is_choked (source))
    plan->supplied_until_us
        = MIN (MAX (plan->supplied_until_us, now_us - 2 * INF_SWARM_STARVATION_US) + G_USEC_PER_SEC,
               now_us);
  return TRUE;
}

static gboolean
wants_more_work (const InfSwarmSource *source)
{
  gint64 owed_bytes
      = (gint64)source->requested.length * INF_CHUNK_BYTES - (gint64)source->got_bytes;
  gint64 ahead_bytes = source->chunk_us ? (gint64)INF_CHUNK_BYTES * AHEAD_US / source->chunk_us : 0;

  return source->requested.length < MAX_PIPELINED
         && owed_bytes <= MAX (ahead_bytes, MIN_AHEAD_BYTES);
}

/* Finds the next chunk that this node should download from the seeder and pass on to its
 * neighbors. That is every eighth chunk, offset by this node's position in the seeder's queue. A
 * node without neighbors takes all chunks in order, for sequential disk access. */
static gboolean
find_own_share (const InfSwarmPlan *plan, InfSwarmSource *seeder, gboolean is_alone,
                guint *ret_index)
{
  for (; seeder->cursor < plan->n_chunks; seeder->cursor++)
    if ((is_alone || seeder->cursor % INF_UPLOAD_SLOTS == seeder->position)
        && is_unrequested (plan, seeder->cursor) && plan->chunks[seeder->cursor].n_neighbors == 0)
      {
        *ret_index = seeder->cursor;
        return TRUE;
      }
  return FALSE;
}

/* Finds a chunk of a small object to request from its only seeder. The chunks of this node's upload
 * slot come first. Those of the vacant slots are divided among this node and its neighbors,
 * starting with the last slot, because more leechers may be about to join. */
static gboolean
find_small_share (const InfSwarmPlan *plan, const InfSwarmSource *seeder, guint n_neighbors,
                  guint *ret_index)
{
  guint n_shares = MIN (n_neighbors + 1, INF_UPLOAD_SLOTS);

  for (guint i = 0; i <= INF_UPLOAD_SLOTS - n_shares; i++)
    {
      gboolean is_own = i == 0;

      for (guint index = is_own ? seeder->position : INF_UPLOAD_SLOTS - i; index < plan->n_chunks;
           index += INF_UPLOAD_SLOTS)
        if ((is_own || index % n_shares == seeder->position % n_shares)
            && is_unrequested (plan, index) && plan->chunks[index].n_neighbors == 0)
          {
            *ret_index = index;
            return TRUE;
          }
    }
  return FALSE;
}

/* Picks one of the rarest chunks at random, so that leechers seldom pick the same one. */
static gboolean
find_rarest (InfSwarmPlan *plan, const InfSwarmSource *source, guint *ret_index)
{
  guint rarest[MAX_CANDIDATES], n_rarest = 0, fewest = G_MAXUINT;
  guint n_left = MIN (source->n_useful, MAX_CANDIDATES);

  if (n_left == 0)
    return FALSE;
  for (guint index = g_rand_int (plan->random) % plan->n_chunks; n_left > 0;
       index = (index + 1) % plan->n_chunks)
    {
      if (!has_chunk (source, index) || !is_unrequested (plan, index))
        continue;
      n_left--;
      if (plan->chunks[index].n_neighbors < fewest)
        n_rarest = 0;
      fewest = MIN (fewest, plan->chunks[index].n_neighbors);
      if (plan->chunks[index].n_neighbors == fewest)
        rarest[n_rarest++] = index;
    }
  *ret_index = rarest[g_rand_int (plan->random) % n_rarest];
  return TRUE;
}

/* Returns whether @source has sent so much of chunk @index that a second download would be
 * pointless, because the rest should take less than @timeout_us. */
static gboolean
is_about_to_arrive (const InfSwarmSource *source, guint index, gint64 timeout_us, gint64 now_us)
{
  gint64 elapsed_us = now_us - source->started_us, got_bytes = (gint64)source->got_bytes;

  /* The limit on the elapsed time catches a source that stalls near the end. */
  return index == GPOINTER_TO_UINT (source->requested.head->data) && got_bytes > 0
         && elapsed_us < OVERDUE_FACTOR * timeout_us
         && elapsed_us * ((gint64)INF_CHUNK_BYTES - got_bytes) / got_bytes < timeout_us;
}

static gboolean
find_overdue (const InfSwarmPlan *plan, const InfSwarmSource *idle, gint64 now_us, guint *ret_index)
{
  gint64 timeout_us = MAX (OVERDUE_FACTOR * idle->chunk_us, MIN_OVERDUE_US);

  for (guint i = 0; i < plan->sources->len; i++)
    for (GList *requested = ((InfSwarmSource *)plan->sources->pdata[i])->requested.tail; requested;
         requested = requested->prev)
      {
        guint index = GPOINTER_TO_UINT (requested->data);
        const Chunk *chunk = &plan->chunks[index];
        if (plan->is_present[index] || !has_chunk (idle, index)
            || now_us - chunk->requested_us < timeout_us * chunk->n_requests * chunk->n_requests
            || is_about_to_arrive (plan->sources->pdata[i], index, timeout_us, now_us))
          continue;
        *ret_index = index;
        return TRUE;
      }
  return FALSE;
}

/* Neighbors count as stalled once no chunk has arrived for as long as one from @seeder takes. */
static gboolean
should_wait_for_neighbors (const InfSwarmPlan *plan, const InfSwarmSource *seeder, gint64 now_us)
{
  return inf_swarm_source_is_busy (seeder)
         || now_us - plan->arrived_us < (seeder->chunk_us ? seeder->chunk_us : MIN_OVERDUE_US);
}

/**
 * inf_swarm_plan_next:
 * @ret_index: (out): the chunk to request
 *
 * Call this until it returns %NULL after every event, and once per second.
 *
 * Returns: (nullable): the peer to request the chunk from, as the @data that was passed to
 *   inf_swarm_plan_add_source()
 */
gpointer
inf_swarm_plan_next (InfSwarmPlan *plan, gint64 now_us, guint *ret_index)
{
  guint n_busy = 0, n_choked = 0, n_neighbors = 0, index;

  for (guint i = 0; i < plan->sources->len; i++)
    {
      const InfSwarmSource *source = plan->sources->pdata[i];
      n_busy += inf_swarm_source_is_busy (source);
      n_choked += is_choked (source);
      n_neighbors += source->has != NULL;
    }
  gboolean is_starved = n_choked == plan->sources->len
                        || now_us - plan->supplied_until_us >= INF_SWARM_STARVATION_US;
  gboolean spares_seeder = plan->n_chunks <= MAX_SMALL_CHUNKS && !is_starved && n_neighbors > 0
                           && n_neighbors + 1 == plan->sources->len;
  for (guint i = 0; i < plan->sources->len; i++)
    {
      InfSwarmSource *source = plan->sources->pdata[i];
      gboolean is_idle = !inf_swarm_source_is_busy (source);

      if (!wants_more_work (source)
          || (!is_starved && (is_choked (source) || (is_idle && n_busy >= INF_SWARM_MAX_SOURCES))))
        continue;
      gboolean is_found;
      if (spares_seeder && !source->has && should_wait_for_neighbors (plan, source, now_us))
        is_found = find_small_share (plan, source, n_neighbors, &index);
      else
        is_found = (!source->has && find_own_share (plan, source, n_neighbors == 0, &index))
                   || find_rarest (plan, source, &index)
                   || (is_idle && find_overdue (plan, source, now_us, &index));
      if (!is_found)
        continue;
      if (is_idle)
        source->started_us = now_us;
      g_queue_push_tail (&source->requested, GUINT_TO_POINTER (index));
      count_requests (plan, index, 1);
      plan->chunks[index].requested_us = now_us;
      *ret_index = index;
      return source->data;
    }
  return NULL;
}

gboolean
inf_swarm_plan_is_complete (const InfSwarmPlan *plan)
{
  return plan->present_bytes == plan->size_bytes;
}

/* Returns: (transfer none): one byte per chunk, nonzero if the chunk is present */
const guint8 *
inf_swarm_plan_get_present (const InfSwarmPlan *plan)
{
  return plan->is_present;
}

/* Returns: the bytes received, including incomplete chunks */
guint64
inf_swarm_plan_count_bytes (const InfSwarmPlan *plan)
{
  guint64 got_bytes = plan->present_bytes;

  for (guint i = 0; i < plan->sources->len; i++)
    {
      InfSwarmSource *source = plan->sources->pdata[i];
      guint index = GPOINTER_TO_UINT (g_queue_peek_head (&source->requested));
      if (inf_swarm_source_is_busy (source) && !plan->is_present[index])
        got_bytes += MIN (source->got_bytes, inf_chunk_get_size (plan->size_bytes, index))
                     / plan->chunks[index].n_requests;
    }
  return got_bytes;
}

gboolean
inf_swarm_source_is_busy (const InfSwarmSource *source)
{
  return source->requested.length > 0;
}
