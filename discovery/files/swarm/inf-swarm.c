#include "discovery/files/swarm/inf-swarm.h"

#include "common/inf-error.h"
#include "common/inf-sparse.h"
#include "discovery/files/swarm/inf-chunk-download.h"
#include "discovery/files/swarm/inf-swarm-plan.h"

/* The first holder's list is the one to go by. A holder goes through these states; a fellow is
 * SENDING from the start, and has no second try:
 *
 *   WAITING ─▶ OPENING ─▶ LISTED ── the same list ──▶ JOINING ── a seat ──▶ SENDING
 *      ▲                   │  ▲
 *      │      another list ▼  │ it has sent the chunk in dispute: its list is the one from now on
 *      │                  DISPUTING
 *      └── from all: the link broke                  from all: it refused, lied or stood still ─▶
 * OUT */

#define TICK_MS 500
#define RATE_TICKS 10
#define SAVE_TICKS 4
#define RETRY_US (2 * G_USEC_PER_SEC)
#define REPORT_TIMEOUT_MS 10000

typedef enum
{
  SOURCE_WAITING,
  SOURCE_OPENING,
  SOURCE_LISTED,
  SOURCE_DISPUTING,
  SOURCE_JOINING,
  SOURCE_SENDING,
  SOURCE_OUT,
} SourceState;

typedef struct
{
  InfSwarm *swarm;
  InfEndpoint *endpoint;
  gboolean is_holder;
  SourceState state;
  InfChunkDownload *download; /* NULL while WAITING or OUT */
  InfSwarmSource *planned;    /* NULL unless SENDING */
  GBytes *list;               /* a holder's; NULL until it has answered once */
  guint64 data_bytes;         /* what it says is no hole */
  gint64 retry_us;
  gint64 heard_us; /* or when it was asked, after being idle */
  guint n_arrived;
} Source;

struct _InfSwarm
{
  const InfSwarmContext *context; /* NULL once it is freed */
  InfObject object;
  gboolean is_resumable;
  GPtrArray *sources;
  GBytes *list;        /* NULL before */
  InfPartial *partial; /* NULL before */
  InfSwarmPlan *plan;  /* NULL until the disk is ready for the list */
  InfPartialOffer offer;
  gboolean is_saving;
  GError *problem; /* with the holder that failed last */
  guint timer;
  gint64 moved_us;
  guint n_ticks; /* of this plan */
  guint64 tick_bytes[RATE_TICKS];
  guint64 rate;
};

static void advance_swarm (InfSwarm *self);
static void on_news (const InfChunkNews *news, gpointer user_data);

static void
end_swarm (InfSwarm *self, const GError *error)
{
  self->context->ended (self, error, self->context->user_data);
}

static void
swarm_clear (gpointer data)
{
  InfSwarm *self = data;

  g_clear_pointer (&self->list, g_bytes_unref);
  g_clear_error (&self->problem);
}

/* Sources */

static const InfPeerId *
get_peer_id (const Source *source)
{
  return inf_endpoint_get_peer_id (source->endpoint);
}

static void
close_source (Source *source, SourceState state)
{
  if (source->planned)
    inf_swarm_plan_remove_source (source->swarm->plan, g_steal_pointer (&source->planned));
  g_clear_pointer (&source->download, inf_chunk_download_close);
  source->state = state;
}

static void
source_free (gpointer data)
{
  Source *source = data;

  close_source (source, SOURCE_OUT);
  inf_endpoint_unref (source->endpoint);
  g_clear_pointer (&source->list, g_bytes_unref);
  g_free (source);
}

/* Returns %NULL where the peer is such a source already, and not out. */
static Source *
add_source (InfSwarm *self, InfEndpoint *endpoint, gboolean is_holder)
{
  for (guint i = 0; i < self->sources->len; i++)
    {
      Source *known = self->sources->pdata[i];
      if (known->is_holder == is_holder
          && inf_peer_id_equal (get_peer_id (known), inf_endpoint_get_peer_id (endpoint)))
        return known->state == SOURCE_OUT ? known : NULL;
    }
  Source *source = g_new0 (Source, 1);
  source->swarm = self;
  source->endpoint = inf_endpoint_ref (endpoint);
  source->is_holder = is_holder;
  g_ptr_array_add (self->sources, source);
  return source;
}

static void
open_source (Source *source)
{
  InfSwarm *self = source->swarm;
  const InfChunkRequest request
      = { self->object, !source->is_holder, self->offer.ticket, self->offer.holder };

  source->download
      = inf_chunk_download_open (self->context->links, self->context->traffic, source->endpoint,
                                 &request, source->is_holder ? NULL : self->list, on_news, source);
  source->heard_us = g_get_monotonic_time ();
  source->state = source->is_holder ? SOURCE_OPENING : SOURCE_SENDING;
  if (!source->is_holder)
    source->planned = inf_swarm_plan_add_source (self->plan, FALSE, source);
}

static void
fail_source (Source *source, const GError *error)
{
  InfSwarm *self = source->swarm;
  g_autofree char *name = inf_peer_id_to_short (get_peer_id (source));
  gboolean may_return = source->list && inf_error_is_unreachable (error);

  if (g_error_matches (error, INF_ERROR, INF_ERROR_CORRUPT))
    {
      g_autoptr (GBytes) report = inf_file_id_encode (INF_KIND_FILE_DAMAGED, &self->object.id);
      g_message ("%s is avoided as a source of files: %s", name, error->message);
      g_hash_table_add (self->context->marked, inf_peer_id_copy (get_peer_id (source)));
      inf_links_call_async (self->context->links, source->endpoint, INF_METHOD_FILES_DAMAGED,
                            report, REPORT_TIMEOUT_MS, NULL, NULL, NULL);
    }
  if (source->is_holder)
    {
      g_clear_error (&self->problem);
      g_propagate_prefixed_error (&self->problem, g_error_copy (error), "%s: ", name);
    }
  source->retry_us = g_get_monotonic_time () + RETRY_US;
  close_source (source, may_return ? SOURCE_WAITING : SOURCE_OUT);
}

/* Opens channels to waiting holders, to marked ones only for want of others. Those that trickle do
 * not count. */
static void
open_holders (InfSwarm *self, gboolean takes_marked)
{
  gboolean trickles = (gint64)self->n_ticks * TICK_MS * 1000 > INF_FETCH_TRIAL_US
                      && self->rate < INF_FETCH_TRICKLE_BYTES;
  guint n_open = 0;

  for (guint i = 0; i < self->sources->len && !trickles; i++)
    {
      const Source *source = self->sources->pdata[i];
      n_open += source->is_holder && source->download;
    }
  for (guint i = 0; i < self->sources->len && n_open < (takes_marked ? 1 : INF_SWARM_MAX_SOURCES);
       i++)
    {
      Source *source = self->sources->pdata[i];
      if (source->state != SOURCE_WAITING || source->retry_us > g_get_monotonic_time ()
          || (!takes_marked && g_hash_table_contains (self->context->marked, get_peer_id (source))))
        continue;
      open_source (source);
      n_open++;
    }
}

/* Takes on the fellows that a holder names, in the place of those that it names no longer. */
static void
take_fellows (InfSwarm *self, const InfSeat *seat)
{
  guint n_others = 0;

  for (guint i = self->sources->len; i > 0; i--)
    {
      const Source *source = self->sources->pdata[i - 1];
      if (!source->is_holder
          && (source->state == SOURCE_OUT
              || (!inf_seat_has_fellow (seat, get_peer_id (source))
                  && ++n_others + seat->n_fellows > INF_MAX_FELLOWS)))
        g_ptr_array_remove_index (self->sources, i - 1);
    }
  for (guint i = 0; i < seat->n_fellows; i++)
    {
      g_autoptr (InfEndpoint) endpoint
          = self->context->locate (&seat->fellows[i], self->context->user_data);
      Source *fellow = NULL;

      if (endpoint && !g_hash_table_contains (self->context->marked, &seat->fellows[i]))
        fellow = add_source (self, endpoint, FALSE);
      if (fellow)
        open_source (fellow);
    }
}

/* The disk, in a thread */

typedef enum
{
  DISK_PREPARE,
  DISK_SAVE,
  DISK_FINISH,
  DISK_LEAVE,
} DiskStep;

typedef struct
{
  DiskStep step;
  InfSwarm *swarm;
  InfStore *store;
  InfPartial *partial;
  gboolean is_resumable;
  guint64 data_bytes;
  guint8 *is_here;
  GError *error;
} DiskWork;

static void
prepare_partial (DiskWork *work)
{
  const InfSwarm *self = work->swarm;

  if (work->partial)
    inf_partial_set_list (work->partial, self->list, &work->error);
  else
    work->partial = inf_partial_open (work->store, &self->object, self->list, work->is_resumable,
                                      &work->error);
  if (work->error)
    return;
  guint64 here_bytes = inf_sparse_count_data (inf_partial_get_fd (work->partial));
  inf_store_has_room (work->store, self->object.size_bytes,
                      work->data_bytes - MIN (here_bytes, work->data_bytes), &work->error);
  work->is_here = inf_partial_dup_here (work->partial);
}

static void
use_disk_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  DiskWork *work = task_data;

  if (work->step == DISK_PREPARE)
    prepare_partial (work);
  else
    {
      if (work->step == DISK_FINISH)
        inf_partial_finish (work->partial, &work->error);
      else
        inf_partial_save (work->partial);
      g_clear_pointer (&work->partial, inf_partial_unref);
    }
  g_task_return_boolean (task, TRUE);
}

static void
begin_plan (InfSwarm *self, const guint8 *is_here)
{
  self->plan = inf_swarm_plan_new (self->object.size_bytes, is_here, g_random_int (),
                                   g_get_monotonic_time ());
  g_bytes_unref (self->list);
  self->list = g_bytes_ref (inf_partial_get_list (self->partial));
  self->n_ticks = 0;
  self->tick_bytes[0] = inf_swarm_plan_count_bytes (self->plan);
  self->offer.object = self->object;
  self->offer.fd = inf_partial_get_fd (self->partial);
  self->offer.is_here = inf_swarm_plan_get_here (self->plan);
  inf_sha256_of_data (g_bytes_get_data (self->list, NULL), g_bytes_get_size (self->list),
                      self->offer.ticket.bytes);
  inf_file_server_offer (self->context->server, &self->offer);
  advance_swarm (self);
}

static void
on_disk_done (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree DiskWork *work = user_data;
  InfSwarm *self = work->swarm;

  if (work->step == DISK_SAVE)
    self->is_saving = FALSE;
  else if (!self->context && work->step == DISK_FINISH)
    inf_store_remove_unneeded (work->store, &self->object.id, NULL);
  else if (self->context && (work->error || work->step == DISK_FINISH))
    end_swarm (self, work->error);
  else if (self->context)
    {
      self->partial = g_steal_pointer (&work->partial);
      begin_plan (self, work->is_here);
    }
  inf_partial_unref (work->partial);
  inf_store_unref (work->store);
  g_clear_error (&work->error);
  g_free (work->is_here);
  g_rc_box_release_full (self, swarm_clear);
}

/* To prepare or to leave, the thread takes the partial object along. */
static void
use_disk (InfSwarm *self, DiskStep step, guint64 data_bytes)
{
  DiskWork *work = g_new0 (DiskWork, 1);
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_disk_done, work);

  work->step = step;
  work->swarm = g_rc_box_acquire (self);
  work->store = inf_store_ref (self->context->store);
  work->partial = step == DISK_PREPARE || step == DISK_LEAVE ? g_steal_pointer (&self->partial)
                                                             : inf_partial_ref (self->partial);
  work->is_resumable = self->is_resumable;
  work->data_bytes = data_bytes;
  g_task_set_task_data (task, work, NULL);
  g_task_run_in_thread (task, use_disk_in_thread);
}

/* What happens */

/* @holder's list is the first, or has proved the one before false. */
static void
adopt_list (InfSwarm *self, Source *holder)
{
  g_autoptr (GError) lie = g_error_new_literal (
      INF_ERROR, INF_ERROR_CORRUPT, "its list of chunks does not lead to the file's hash");

  holder->state = SOURCE_LISTED;
  for (guint i = 0; i < self->sources->len; i++)
    {
      Source *source = self->sources->pdata[i];
      if (!source->is_holder)
        close_source (source, SOURCE_OUT);
      else if (source->state == SOURCE_JOINING || source->state == SOURCE_SENDING)
        fail_source (source, lie);
      else if (source->state == SOURCE_DISPUTING)
        close_source (source, SOURCE_WAITING);
    }
  inf_file_server_withdraw (self->context->server, &self->offer, FALSE);
  g_clear_pointer (&self->plan, inf_swarm_plan_free);
  g_clear_pointer (&self->list, g_bytes_unref);
  self->list = g_bytes_ref (holder->list);
  self->offer.holder = *get_peer_id (holder);
  use_disk (self, DISK_PREPARE, holder->data_bytes);
}

static void
advance_swarm (InfSwarm *self)
{
  gboolean has_hope = FALSE;
  Source *asked;
  guint index;

  if (self->plan && inf_swarm_plan_is_complete (self->plan))
    {
      g_clear_handle_id (&self->timer, g_source_remove);
      for (guint i = 0; i < self->sources->len; i++)
        close_source (self->sources->pdata[i], SOURCE_OUT);
      use_disk (self, DISK_FINISH, 0);
      return;
    }
  for (guint i = 0; i < self->sources->len; i++)
    {
      Source *source = self->sources->pdata[i];

      has_hope |= source->state != SOURCE_OUT;
      if (source->state == SOURCE_LISTED
          || (source->planned && !inf_swarm_source_is_asked (source->planned)))
        source->heard_us = g_get_monotonic_time ();
      if (source->state != SOURCE_LISTED || !self->plan)
        continue;
      source->state = g_bytes_equal (source->list, self->list) ? SOURCE_JOINING : SOURCE_DISPUTING;
      if (source->state == SOURCE_JOINING)
        inf_chunk_download_join (source->download);
      else
        inf_chunk_download_ask (source->download,
                                inf_chunk_list_find_dispute (source->list, self->list), NULL);
    }
  while (self->plan && (asked = inf_swarm_plan_next (self->plan, g_get_monotonic_time (), &index)))
    inf_chunk_download_ask (asked->download, index, self->partial);
  if (!has_hope)
    {
      g_autoptr (GError) problem = g_steal_pointer (&self->problem);
      end_swarm (self, problem);
    }
}

static void
on_news (const InfChunkNews *news, gpointer user_data)
{
  Source *source = user_data;
  InfSwarm *self = source->swarm;
  gint64 now_us = g_get_monotonic_time ();

  switch (news->type)
    {
    case INF_CHUNK_NEWS_LIST:
      g_clear_pointer (&source->list, g_bytes_unref);
      source->list = g_bytes_ref (news->list);
      source->data_bytes = (guint64)news->number * INF_CHUNK_BYTES;
      source->state = SOURCE_LISTED;
      if (!self->list)
        adopt_list (self, source);
      break;
    case INF_CHUNK_NEWS_SEAT:
      if (source->state == SOURCE_JOINING)
        source->planned = inf_swarm_plan_add_source (self->plan, TRUE, source);
      if (!source->planned)
        break;
      source->state = SOURCE_SENDING;
      inf_swarm_source_set_seat (source->planned, news->seat.number);
      take_fellows (self, &news->seat);
      break;
    case INF_CHUNK_NEWS_HAVE:
      inf_swarm_plan_offer (self->plan, source->planned, news->number);
      break;
    case INF_CHUNK_NEWS_MOVED:
      self->moved_us = source->heard_us = now_us;
      if (source->planned)
        inf_swarm_source_moved (source->planned, news->number);
      break;
    case INF_CHUNK_NEWS_ARRIVED:
      self->moved_us = source->heard_us = now_us;
      source->n_arrived++;
      if (source->state == SOURCE_DISPUTING)
        adopt_list (self, source);
      else if (inf_swarm_plan_arrived (self->plan, source->planned, now_us))
        inf_file_server_announce (self->context->server, &self->offer, news->number);
      break;
    case INF_CHUNK_NEWS_ENDED:
      fail_source (source, news->error);
      break;
    case INF_CHUNK_NEWS_UNWRITTEN:
      end_swarm (self, news->error);
      return;
    }
  advance_swarm (self);
}

static void
measure_rate (InfSwarm *self)
{
  guint64 got_bytes = inf_swarm_plan_count_bytes (self->plan);
  guint span = MIN (self->n_ticks, RATE_TICKS);
  guint64 before_bytes = self->tick_bytes[(self->n_ticks - span) % RATE_TICKS];

  self->rate = (got_bytes - MIN (before_bytes, got_bytes)) * 1000 / (span * TICK_MS);
  self->tick_bytes[self->n_ticks % RATE_TICKS] = got_bytes;
}

static gboolean
on_tick (gpointer user_data)
{
  InfSwarm *self = user_data;
  gint64 long_ago_us = g_get_monotonic_time () - INF_FETCH_IDLE_US;
  g_autoptr (GError) silence = g_error_new (INF_ERROR, INF_ERROR_TIMED_OUT,
                                            "nothing came for %d s; the transfer was given up",
                                            (int)(INF_FETCH_IDLE_US / G_USEC_PER_SEC));

  if (self->moved_us < long_ago_us)
    {
      if (self->problem)
        g_prefix_error (&silence, "%s; ", self->problem->message);
      end_swarm (self, silence);
      return G_SOURCE_REMOVE;
    }
  for (guint i = 0; i < self->sources->len; i++)
    {
      Source *source = self->sources->pdata[i];
      if (source->download && source->heard_us < long_ago_us)
        fail_source (source, silence);
    }
  open_holders (self, FALSE);
  open_holders (self, TRUE);
  self->n_ticks++;
  if (self->plan)
    measure_rate (self);
  if (self->plan && self->is_resumable && !self->is_saving && self->n_ticks % SAVE_TICKS == 0)
    {
      self->is_saving = TRUE;
      use_disk (self, DISK_SAVE, 0);
    }
  advance_swarm (self);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_swarm_new:
 * @context: (transfer none): what it works with
 * @object: a chunked object, which the caller has pinned
 *
 * Returns: (transfer full): a swarm, which is to get a holder at once
 */
InfSwarm *
inf_swarm_new (const InfSwarmContext *context, const InfObject *object)
{
  InfSwarm *self = g_rc_box_new0 (InfSwarm);

  self->context = context;
  self->object = *object;
  self->sources = g_ptr_array_new_with_free_func (source_free);
  self->moved_us = g_get_monotonic_time ();
  self->timer = g_timeout_add (TICK_MS, on_tick, self);
  return self;
}

/* Gives it up, if it has not ended. */
void
inf_swarm_free (InfSwarm *swarm)
{
  g_clear_handle_id (&swarm->timer, g_source_remove);
  inf_file_server_withdraw (swarm->context->server, &swarm->offer,
                            swarm->plan && inf_swarm_plan_is_complete (swarm->plan));
  g_ptr_array_unref (swarm->sources);
  inf_swarm_plan_free (swarm->plan);
  if (swarm->partial)
    use_disk (swarm, DISK_LEAVE, 0);
  swarm->context = NULL;
  g_rc_box_release_full (swarm, swarm_clear);
}

const InfObject *
inf_swarm_get_object (const InfSwarm *swarm)
{
  return &swarm->object;
}

/* Says how far it is; its source is the one that has sent most. */
void
inf_swarm_look (const InfSwarm *swarm, InfMovement *ret_movement)
{
  InfMovement movement = { .size_bytes = swarm->object.size_bytes, .rate = swarm->rate };
  guint most = 0;

  if (swarm->plan)
    movement.got_bytes = inf_swarm_plan_count_bytes (swarm->plan);
  for (guint i = 0; i < swarm->sources->len; i++)
    {
      const Source *source = swarm->sources->pdata[i];
      gboolean is_asked = source->planned && inf_swarm_source_is_asked (source->planned);

      movement.n_sources += is_asked;
      if (source->n_arrived + is_asked > most)
        movement.source = *get_peer_id (source);
      most = MAX (most, source->n_arrived + is_asked);
    }
  *ret_movement = movement;
}

/* @holder has all of the object, as far as is known. */
void
inf_swarm_add_holder (InfSwarm *swarm, InfEndpoint *holder)
{
  /* without a timer, every chunk is here */
  Source *source = swarm->timer ? add_source (swarm, holder, TRUE) : NULL;

  if (!source)
    return;
  source->state = SOURCE_WAITING;
  open_holders (swarm, FALSE);
}

/* What has come stays on the disk for a later swarm. Counts only before a holder has answered. */
void
inf_swarm_make_resumable (InfSwarm *swarm)
{
  swarm->is_resumable = TRUE;
}
