#include "discovery/files/swarm/inf-swarm-plan.h"

#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/swarm/inf-seating.h"

/*   missing ──▶ asked for ──▶ here
 *      ▲         │    ▲
 *      └─────────┤    │ it is overdue, and an idle source has it: asked for once more
 *   source gone  └────┘
 *
 * A source is asked for the chunk that the fewest fellows have (Cohen 2003, "Incentives build
 * robustness in BitTorrent", section 2.4). A holder's front seats each begin with another eighth of
 * the chunks, so that it sends about one copy. */

/* A source has what it sends in this time still to send, within bounds. More would keep a rare
 * chunk waiting. */
#define AHEAD_US (20 * 1000)
#define MIN_AHEAD_BYTES (INF_CHUNK_BYTES / 4)
#define MAX_ASKED 8
/* A chunk is overdue after so many times what an idle source would take. */
#define OVERDUE_FACTOR 4
#define MIN_OVERDUE_US G_USEC_PER_SEC
#define MAX_CANDIDATES 256

typedef struct
{
  guint n_fellows; /* that have it */
  guint n_asked;
  gint64 asked_us;
} Chunk;

struct _InfSwarmSource
{
  gpointer data;
  guint8 *has;     /* of each chunk; NULL: a holder */
  guint n_useful;  /* chunks that it has, that are missing and asked of nobody */
  guint seat;      /* at a holder */
  guint cursor;    /* where find_own_share() goes on */
  GQueue asked;    /* of indices */
  gsize got_bytes; /* of the first of them */
  gint64 began_us; /* with that */
  gint64 chunk_us; /* how long one takes; 0 before the first */
};

struct _InfSwarmPlan
{
  guint64 size_bytes;
  guint n_chunks;
  Chunk *chunks;
  guint8 *is_here;
  guint64 here_bytes;
  GPtrArray *sources;
  GRand *random;
  gint64 fed_us; /* a second later with each chunk from a fellow or to a front seat */
};

static void
source_free (gpointer data)
{
  InfSwarmSource *source = data;

  g_queue_clear (&source->asked);
  g_free (source->has);
  g_free (source);
}

/**
 * inf_swarm_plan_new:
 * @size_bytes: the length of a chunked object
 * @is_here: (nullable): a byte for each chunk, not 0 where it is here already
 * @seed: for its choices among equals
 * @now_us: monotonic time, as everywhere below
 */
InfSwarmPlan *
inf_swarm_plan_new (guint64 size_bytes, const guint8 *is_here, guint32 seed, gint64 now_us)
{
  InfSwarmPlan *plan = g_new0 (InfSwarmPlan, 1);

  plan->size_bytes = size_bytes;
  plan->n_chunks = inf_chunk_count (size_bytes);
  plan->chunks = g_new0 (Chunk, plan->n_chunks);
  plan->is_here = is_here ? g_memdup2 (is_here, plan->n_chunks) : g_malloc0 (plan->n_chunks);
  plan->sources = g_ptr_array_new_with_free_func (source_free);
  plan->random = g_rand_new_with_seed (seed);
  plan->fed_us = now_us;
  for (guint i = 0; i < plan->n_chunks; i++)
    plan->here_bytes += plan->is_here[i] ? inf_chunk_get_size (size_bytes, i) : 0;
  return plan;
}

void
inf_swarm_plan_free (InfSwarmPlan *plan)
{
  if (!plan)
    return;
  g_ptr_array_unref (plan->sources);
  g_rand_free (plan->random);
  g_free (plan->is_here);
  g_free (plan->chunks);
  g_free (plan);
}

static gboolean
has_chunk (const InfSwarmSource *source, guint index)
{
  return !source->has || source->has[index];
}

static gboolean
is_unasked (const InfSwarmPlan *plan, guint index)
{
  return !plan->is_here[index] && plan->chunks[index].n_asked == 0;
}

static gboolean
is_back_seat (const InfSwarmSource *source)
{
  return source->seat >= INF_FRONT_SEATS;
}

static void
count_asked (InfSwarmPlan *plan, guint index, int change)
{
  gboolean was_unasked = is_unasked (plan, index);

  plan->chunks[index].n_asked += change;
  for (guint i = 0; i < plan->sources->len; i++)
    {
      InfSwarmSource *source = plan->sources->pdata[i];
      if (has_chunk (source, index))
        source->n_useful += is_unasked (plan, index) - was_unasked;
    }
}

/**
 * inf_swarm_plan_add_source:
 * @is_holder: whether it has every chunk; else it has what inf_swarm_plan_offer() says
 * @data: (not nullable): what inf_swarm_plan_next() calls it
 */
InfSwarmSource *
inf_swarm_plan_add_source (InfSwarmPlan *plan, gboolean is_holder, gpointer data)
{
  InfSwarmSource *source = g_new0 (InfSwarmSource, 1);

  source->data = data;
  source->has = is_holder ? NULL : g_malloc0 (plan->n_chunks);
  for (guint i = 0; is_holder && i < plan->n_chunks; i++)
    source->n_useful += is_unasked (plan, i);
  g_ptr_array_add (plan->sources, source);
  return source;
}

/* Frees @source; others are asked for what it still owed. */
void
inf_swarm_plan_remove_source (InfSwarmPlan *plan, InfSwarmSource *source)
{
  for (GList *asked = source->asked.head; asked; asked = asked->next)
    count_asked (plan, GPOINTER_TO_UINT (asked->data), -1);
  for (guint i = 0; source->has && i < plan->n_chunks; i++)
    plan->chunks[i].n_fellows -= source->has[i];
  g_ptr_array_remove (plan->sources, source);
}

/* @holder has given this node the seat of that number. */
void
inf_swarm_source_set_seat (InfSwarmSource *holder, guint number)
{
  holder->seat = number;
}

/* @fellow says that it has chunk @index. */
void
inf_swarm_plan_offer (InfSwarmPlan *plan, InfSwarmSource *fellow, guint index)
{
  if (has_chunk (fellow, index))
    return;
  fellow->has[index] = TRUE;
  fellow->n_useful += is_unasked (plan, index);
  plan->chunks[index].n_fellows++;
}

/* @got_bytes have come of the chunk that @source is sending. */
void
inf_swarm_source_moved (InfSwarmSource *source, gsize got_bytes)
{
  source->got_bytes = got_bytes;
}

/**
 * inf_swarm_plan_arrived:
 * @source: one that is asked; the chunk that it was sending has passed and is written
 * @now_us: the time
 *
 * Returns: whether that chunk is new
 */
gboolean
inf_swarm_plan_arrived (InfSwarmPlan *plan, InfSwarmSource *source, gint64 now_us)
{
  guint index = GPOINTER_TO_UINT (g_queue_pop_head (&source->asked));
  gint64 took_us = MAX (now_us - source->began_us, 1);

  source->chunk_us = source->chunk_us ? (3 * source->chunk_us + took_us) / 4 : took_us;
  source->began_us = now_us;
  source->got_bytes = 0;
  plan->chunks[index].n_asked--;
  if (plan->is_here[index])
    return FALSE;
  plan->is_here[index] = TRUE;
  plan->here_bytes += inf_chunk_get_size (plan->size_bytes, index);
  if (!is_back_seat (source))
    plan->fed_us
        = MIN (MAX (plan->fed_us, now_us - 2 * INF_SWARM_HUNGER_US) + G_USEC_PER_SEC, now_us);
  return TRUE;
}

static gboolean
wants_more_work (const InfSwarmSource *source)
{
  gint64 owed_bytes = (gint64)source->asked.length * INF_CHUNK_BYTES - (gint64)source->got_bytes;
  gint64 ahead_bytes = source->chunk_us ? (gint64)INF_CHUNK_BYTES * AHEAD_US / source->chunk_us : 0;

  return source->asked.length < MAX_ASKED && owed_bytes <= MAX (ahead_bytes, MIN_AHEAD_BYTES);
}

/* What this node is to bring into the swarm: every eighth chunk; alone, all in order, as disks like
 * it. */
static gboolean
find_own_share (const InfSwarmPlan *plan, InfSwarmSource *holder, gboolean is_alone,
                guint *ret_index)
{
  for (; holder->cursor < plan->n_chunks; holder->cursor++)
    if ((is_alone || holder->cursor % INF_FRONT_SEATS == holder->seat)
        && is_unasked (plan, holder->cursor) && plan->chunks[holder->cursor].n_fellows == 0)
      {
        *ret_index = holder->cursor;
        return TRUE;
      }
  return FALSE;
}

/* Any of the rarest, each as likely, so that fellows seldom choose the same. */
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
      if (!has_chunk (source, index) || !is_unasked (plan, index))
        continue;
      n_left--;
      if (plan->chunks[index].n_fellows < fewest)
        n_rarest = 0;
      fewest = MIN (fewest, plan->chunks[index].n_fellows);
      if (plan->chunks[index].n_fellows == fewest)
        rarest[n_rarest++] = index;
    }
  *ret_index = rarest[g_rand_int (plan->random) % n_rarest];
  return TRUE;
}

static gboolean
find_overdue (const InfSwarmPlan *plan, const InfSwarmSource *idle, gint64 now_us, guint *ret_index)
{
  gint64 patience_us = MAX (OVERDUE_FACTOR * idle->chunk_us, MIN_OVERDUE_US);

  for (guint i = 0; i < plan->sources->len; i++)
    for (GList *asked = ((InfSwarmSource *)plan->sources->pdata[i])->asked.tail; asked;
         asked = asked->prev)
      {
        guint index = GPOINTER_TO_UINT (asked->data);
        const Chunk *chunk = &plan->chunks[index];
        if (plan->is_here[index] || !has_chunk (idle, index)
            || now_us - chunk->asked_us < patience_us * chunk->n_asked * chunk->n_asked)
          continue;
        *ret_index = index;
        return TRUE;
      }
  return FALSE;
}

/**
 * inf_swarm_plan_next:
 * @now_us: the time
 * @ret_index: (out): the chunk to ask for
 *
 * To be called after every event, and every second, until it gives %NULL.
 *
 * Returns: (nullable): the data of the source to ask
 */
gpointer
inf_swarm_plan_next (InfSwarmPlan *plan, gint64 now_us, guint *ret_index)
{
  guint n_busy = 0, n_back = 0, n_fellows = 0, index;

  for (guint i = 0; i < plan->sources->len; i++)
    {
      const InfSwarmSource *source = plan->sources->pdata[i];
      n_busy += inf_swarm_source_is_asked (source);
      n_back += is_back_seat (source);
      n_fellows += source->has != NULL;
    }
  gboolean is_hungry = n_back == plan->sources->len || now_us - plan->fed_us >= INF_SWARM_HUNGER_US;
  for (guint i = 0; i < plan->sources->len; i++)
    {
      InfSwarmSource *source = plan->sources->pdata[i];
      gboolean is_idle = !inf_swarm_source_is_asked (source);

      if (!wants_more_work (source)
          || (!is_hungry
              && (is_back_seat (source) || (is_idle && n_busy >= INF_SWARM_MAX_SOURCES))))
        continue;
      gboolean is_found = (!source->has && find_own_share (plan, source, n_fellows == 0, &index))
                          || find_rarest (plan, source, &index)
                          || (is_idle && find_overdue (plan, source, now_us, &index));
      if (!is_found)
        continue;
      if (is_idle)
        source->began_us = now_us;
      g_queue_push_tail (&source->asked, GUINT_TO_POINTER (index));
      count_asked (plan, index, 1);
      plan->chunks[index].asked_us = now_us;
      *ret_index = index;
      return source->data;
    }
  return NULL;
}

gboolean
inf_swarm_plan_is_complete (const InfSwarmPlan *plan)
{
  return plan->here_bytes == plan->size_bytes;
}

/* Returns: (transfer none): a byte for each chunk, not 0 where it is here */
const guint8 *
inf_swarm_plan_get_here (const InfSwarmPlan *plan)
{
  return plan->is_here;
}

/* Returns: how much has come, with what has of the chunks that are under way */
guint64
inf_swarm_plan_count_bytes (const InfSwarmPlan *plan)
{
  guint64 got_bytes = plan->here_bytes;

  for (guint i = 0; i < plan->sources->len; i++)
    {
      InfSwarmSource *source = plan->sources->pdata[i];
      guint index = GPOINTER_TO_UINT (g_queue_peek_head (&source->asked));
      if (inf_swarm_source_is_asked (source) && !plan->is_here[index])
        got_bytes += source->got_bytes / plan->chunks[index].n_asked;
    }
  return got_bytes;
}

gboolean
inf_swarm_source_is_asked (const InfSwarmSource *source)
{
  return source->asked.length > 0;
}
