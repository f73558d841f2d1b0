#include "discovery/files/swarm/inf-swarm.h"

#include "common/inf-error.h"
#include "common/inf-sparse.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/swarm/inf-chunk-download.h"
#include "discovery/files/swarm/inf-swarm-plan.h"

/* The swarm uses the chunk list of the first seeder that replies. A seeder goes through the
 * states below. A leecher starts in SENDING and is not retried.
 *
 *   WAITING ─▶ OPENING ─▶ LISTED ── same list ──▶ JOINING ── assignment ──▶ SENDING
 *                          │  ▲
 *           different list ▼  │ it sent the disputed chunk, so its list is adopted
 *                        DISPUTING
 *
 * From any state, a seeder returns to WAITING if the link fails, and goes to OUT if it refuses,
 * sends invalid data or stalls. */

#define TICK_MS 500
#define RATE_TICKS 10
#define SAVE_TICKS 4
#define RETRY_US (2 * G_USEC_PER_SEC)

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
  InfPeerId peer_id;
  gboolean is_seeder;
  SourceState state;
  InfChunkDownload *download; /* channel to the peer; NULL while WAITING or OUT */
  InfSwarmSource *planned;    /* the peer's entry in the plan; set while SENDING */
  GBytes *list;               /* chunk hashes from this seeder, or NULL */
  guint64 data_bytes;         /* object size without holes, as this peer claims */
  gint64 retry_us;
  gint64 last_data_us; /* when data last arrived, or requests resumed */
  guint n_arrived;
} Source;

struct _InfSwarm
{
  const InfSwarmContext *context; /* NULL after inf_swarm_free() */
  InfObject object;
  gboolean is_resumable;
  GPtrArray *sources;
  GBytes *list;        /* NULL until a seeder has sent the chunk hashes */
  InfPartial *partial; /* NULL until a seeder has sent the chunk hashes */
  InfSwarmPlan *plan;  /* picks chunks; NULL until the partial file is ready */
  InfPartialOffer offer;
  gboolean is_saving;
  GError *failure; /* error from the last seeder that failed */
  guint timer;
  gint64 active_us;
  guint n_ticks; /* timer ticks since @plan was created */
  guint64 tick_bytes[RATE_TICKS];
  guint64 rate;
};

static void advance_swarm (InfSwarm *self);
static void on_chunk_event (const InfChunkEvent *event, gpointer user_data);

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
  g_clear_error (&self->failure);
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
  g_clear_pointer (&source->list, g_bytes_unref);
  g_free (source);
}

/* Returns the entry for a peer to download from, or %NULL if the peer is already in use in the
 * same role (seeder or leecher). */
static Source *
add_source (InfSwarm *self, const InfPeerId *peer_id, gboolean is_seeder)
{
  for (guint i = 0; i < self->sources->len; i++)
    {
      Source *known = self->sources->pdata[i];
      if (known->is_seeder == is_seeder && inf_peer_id_equal (&known->peer_id, peer_id))
        return known->state == SOURCE_OUT ? known : NULL;
    }
  Source *source = g_new0 (Source, 1);
  source->swarm = self;
  source->peer_id = *peer_id;
  source->is_seeder = is_seeder;
  g_ptr_array_add (self->sources, source);
  return source;
}

static void
open_source (Source *source)
{
  InfSwarm *self = source->swarm;
  const InfChunkRequest request
      = { self->object, !source->is_seeder, self->offer.ticket, self->offer.seeder };

  source->download = inf_chunk_download_open (
      self->context->links, self->context->traffic, &source->peer_id, &request,
      source->is_seeder ? NULL : self->list, on_chunk_event, source);
  source->last_data_us = g_get_monotonic_time ();
  source->state = source->is_seeder ? SOURCE_OPENING : SOURCE_SENDING;
  if (!source->is_seeder)
    source->planned = inf_swarm_plan_add_source (self->plan, FALSE, source);
}

static void
fail_source (Source *source, const GError *error)
{
  InfSwarm *self = source->swarm;
  g_autofree char *name = inf_links_dup_peer_name (self->context->links, &source->peer_id);
  gboolean may_return = source->list && inf_error_is_unreachable (error);

  if (g_error_matches (error, INF_ERROR, INF_ERROR_CORRUPT))
    {
      g_message ("avoiding %s as a download source: %s", name, error->message);
      g_hash_table_add (self->context->suspects, inf_peer_id_copy (&source->peer_id));
      inf_rpc_call_async (self->context->links, &source->peer_id, &inf_files_damaged_method,
                          &self->object.id, NULL, NULL, NULL);
    }
  if (source->is_seeder)
    {
      g_clear_error (&self->failure);
      g_propagate_prefixed_error (&self->failure, g_error_copy (error), "%s: ", name);
    }
  source->retry_us = g_get_monotonic_time () + RETRY_US;
  close_source (source, may_return ? SOURCE_WAITING : SOURCE_OUT);
}

/* Opens channels to seeders that are waiting to be used, up to INF_SWARM_MAX_SOURCES. Peers that
 * have sent corrupt data (suspects) are used only if no other seeder is open. If the download is
 * slow, channels that are already open do not count toward the limit. */
static void
open_seeders (InfSwarm *self, gboolean allows_suspects)
{
  gboolean is_slow = (gint64)self->n_ticks * TICK_MS * 1000 > INF_FETCH_TRIAL_US
                     && self->rate < INF_FETCH_MIN_RATE;
  guint n_open = 0;

  for (guint i = 0; i < self->sources->len && !is_slow; i++)
    {
      const Source *source = self->sources->pdata[i];
      n_open += source->is_seeder && source->download;
    }
  for (guint i = 0;
       i < self->sources->len && n_open < (allows_suspects ? 1 : INF_SWARM_MAX_SOURCES); i++)
    {
      Source *source = self->sources->pdata[i];
      if (source->state != SOURCE_WAITING || source->retry_us > g_get_monotonic_time ()
          || (!allows_suspects
              && g_hash_table_contains (self->context->suspects, &source->peer_id)))
        continue;
      open_source (source);
      n_open++;
    }
}

/* Connects to the other downloading peers (neighbors) that a seeder has named in @assignment.
 * Earlier neighbors that are no longer listed are dropped to make room. */
static void
update_neighbors (InfSwarm *self, const InfSwarmAssignment *assignment)
{
  guint n_others = 0;

  for (guint i = self->sources->len; i > 0; i--)
    {
      const Source *source = self->sources->pdata[i - 1];
      if (!source->is_seeder
          && (source->state == SOURCE_OUT
              || (!inf_swarm_assignment_has_neighbor (assignment, &source->peer_id)
                  && ++n_others + assignment->n_neighbors > INF_MAX_NEIGHBORS)))
        g_ptr_array_remove_index (self->sources, i - 1);
    }
  for (guint i = 0; i < assignment->n_neighbors; i++)
    {
      const InfPeerId *peer_id = &assignment->neighbors[i];
      Source *leecher = NULL;

      if (self->context->is_alive (peer_id, self->context->user_data)
          && !g_hash_table_contains (self->context->suspects, peer_id))
        leecher = add_source (self, peer_id, FALSE);
      if (leecher)
        open_source (leecher);
    }
}

/* The disk operations of a chunked download. Each runs in a worker thread. */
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
  guint8 *is_present;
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
  guint64 present_bytes = inf_sparse_count_data (inf_partial_get_fd (work->partial));
  inf_store_has_space (work->store, self->object.size_bytes,
                       work->data_bytes - MIN (present_bytes, work->data_bytes), &work->error);
  work->is_present = inf_partial_dup_present (work->partial);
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
begin_plan (InfSwarm *self, const guint8 *is_present)
{
  self->plan = inf_swarm_plan_new (self->object.size_bytes, is_present, g_random_int (),
                                   g_get_monotonic_time ());
  g_bytes_unref (self->list);
  self->list = g_bytes_ref (inf_partial_get_list (self->partial));
  self->n_ticks = 0;
  self->tick_bytes[0] = inf_swarm_plan_count_bytes (self->plan);
  self->offer.object = self->object;
  self->offer.fd = inf_partial_get_fd (self->partial);
  self->offer.is_present = inf_swarm_plan_get_present (self->plan);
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
      begin_plan (self, work->is_present);
    }
  inf_partial_unref (work->partial);
  inf_store_unref (work->store);
  g_clear_error (&work->error);
  g_free (work->is_present);
  g_rc_box_release_full (self, swarm_clear);
}

/* Runs the disk operation @step in a thread. For DISK_PREPARE and DISK_LEAVE, the thread takes
 * over self->partial. */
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

/* Switches to the chunk hashes that @seeder sent. Either they are the first to arrive, or
 * @seeder has proved the previous list wrong. */
static void
adopt_list (InfSwarm *self, Source *seeder)
{
  g_autoptr (GError) bad_list = g_error_new_literal (
      INF_ERROR, INF_ERROR_CORRUPT, "the chunk list does not match the file's hash");

  seeder->state = SOURCE_LISTED;
  for (guint i = 0; i < self->sources->len; i++)
    {
      Source *source = self->sources->pdata[i];
      if (!source->is_seeder)
        close_source (source, SOURCE_OUT);
      else if (source->state == SOURCE_JOINING || source->state == SOURCE_SENDING)
        fail_source (source, bad_list);
      else if (source->state == SOURCE_DISPUTING)
        close_source (source, SOURCE_WAITING);
    }
  inf_file_server_withdraw (self->context->server, &self->offer, FALSE);
  g_clear_pointer (&self->plan, inf_swarm_plan_free);
  g_clear_pointer (&self->list, g_bytes_unref);
  self->list = g_bytes_ref (seeder->list);
  self->offer.seeder = seeder->peer_id;
  use_disk (self, DISK_PREPARE, seeder->data_bytes);
}

static void
advance_swarm (InfSwarm *self)
{
  gboolean has_source = FALSE;
  Source *requested;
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

      has_source |= source->state != SOURCE_OUT;
      if (source->state == SOURCE_LISTED
          || (source->planned && !inf_swarm_source_is_busy (source->planned)))
        source->last_data_us = g_get_monotonic_time ();
      if (source->state != SOURCE_LISTED || !self->plan)
        continue;
      source->state = g_bytes_equal (source->list, self->list) ? SOURCE_JOINING : SOURCE_DISPUTING;
      if (source->state == SOURCE_JOINING)
        inf_chunk_download_join (source->download);
      else
        inf_chunk_download_request (source->download,
                                    inf_chunk_list_find_dispute (source->list, self->list), NULL);
    }
  while (self->plan
         && (requested = inf_swarm_plan_next (self->plan, g_get_monotonic_time (), &index)))
    inf_chunk_download_request (requested->download, index, self->partial);
  if (!has_source)
    {
      g_autoptr (GError) failure = g_steal_pointer (&self->failure);
      end_swarm (self, failure);
    }
}

static void
on_chunk_event (const InfChunkEvent *event, gpointer user_data)
{
  Source *source = user_data;
  InfSwarm *self = source->swarm;
  gint64 now_us = g_get_monotonic_time ();

  switch (event->type)
    {
    case INF_CHUNK_EVENT_LIST:
      g_clear_pointer (&source->list, g_bytes_unref);
      source->list = g_bytes_ref (event->list);
      source->data_bytes = (guint64)event->number * INF_CHUNK_BYTES;
      source->state = SOURCE_LISTED;
      if (!self->list)
        adopt_list (self, source);
      break;
    case INF_CHUNK_EVENT_ASSIGN:
      if (source->state == SOURCE_JOINING)
        source->planned = inf_swarm_plan_add_source (self->plan, TRUE, source);
      if (!source->planned)
        break;
      source->state = SOURCE_SENDING;
      inf_swarm_source_set_position (source->planned, event->assignment.number);
      update_neighbors (self, &event->assignment);
      break;
    case INF_CHUNK_EVENT_HAVE:
      inf_swarm_plan_have (self->plan, source->planned, event->number);
      break;
    case INF_CHUNK_EVENT_PROGRESS:
      self->active_us = now_us;
      source->last_data_us = now_us;
      if (source->planned)
        inf_swarm_source_set_progress (source->planned, event->number);
      break;
    case INF_CHUNK_EVENT_ARRIVED:
      self->active_us = now_us;
      source->last_data_us = now_us;
      source->n_arrived++;
      if (source->state == SOURCE_DISPUTING)
        adopt_list (self, source);
      else if (inf_swarm_plan_arrived (self->plan, source->planned, now_us))
        inf_file_server_announce (self->context->server, &self->offer, event->number);
      break;
    case INF_CHUNK_EVENT_ENDED:
      fail_source (source, event->error);
      break;
    case INF_CHUNK_EVENT_WRITE_FAILED:
      end_swarm (self, event->error);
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
  gint64 long_ago_us = g_get_monotonic_time () - INF_FETCH_IDLE_TIMEOUT_US;
  g_autoptr (GError) idle_timeout
      = g_error_new (INF_ERROR, INF_ERROR_TIMED_OUT, "the download timed out: no data for %d s",
                     (int)(INF_FETCH_IDLE_TIMEOUT_US / G_USEC_PER_SEC));

  if (self->active_us < long_ago_us)
    {
      if (self->failure)
        g_prefix_error (&idle_timeout, "%s; ", self->failure->message);
      end_swarm (self, idle_timeout);
      return G_SOURCE_REMOVE;
    }
  for (guint i = 0; i < self->sources->len; i++)
    {
      Source *source = self->sources->pdata[i];
      if (source->download && source->last_data_us < long_ago_us)
        fail_source (source, idle_timeout);
    }
  open_seeders (self, FALSE);
  open_seeders (self, TRUE);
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
 * @context: (transfer none): the state shared by the node's downloads
 * @object: the large object to download; the caller must hold an inf_store_pin() on it
 *
 * Returns: (transfer full): a new download; call inf_swarm_add_seeder() on it immediately
 */
InfSwarm *
inf_swarm_new (const InfSwarmContext *context, const InfObject *object)
{
  InfSwarm *self = g_rc_box_new0 (InfSwarm);

  self->context = context;
  self->object = *object;
  self->sources = g_ptr_array_new_with_free_func (source_free);
  self->active_us = g_get_monotonic_time ();
  self->timer = g_timeout_add (TICK_MS, on_tick, self);
  return self;
}

/* Frees the swarm, and cancels the download if it is still running. */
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

/* Gets the progress. The reported source is the peer that has sent the most chunks. */
void
inf_swarm_get_progress (const InfSwarm *swarm, InfFetchProgress *ret_progress)
{
  InfFetchProgress progress = { .size_bytes = swarm->object.size_bytes, .rate = swarm->rate };
  guint most = 0;

  if (swarm->plan)
    progress.got_bytes = inf_swarm_plan_count_bytes (swarm->plan);
  for (guint i = 0; i < swarm->sources->len; i++)
    {
      const Source *source = swarm->sources->pdata[i];
      gboolean is_busy = source->planned && inf_swarm_source_is_busy (source->planned);

      progress.n_sources += is_busy;
      if (source->n_arrived + is_busy > most)
        progress.source = source->peer_id;
      most = MAX (most, source->n_arrived + is_busy);
    }
  *ret_progress = progress;
}

/* Adds a peer that is expected to have the whole object. */
void
inf_swarm_add_seeder (InfSwarm *swarm, const InfPeerId *seeder)
{
  /* Without a timer, all chunks have already arrived and no further source is needed. */
  Source *source = swarm->timer ? add_source (swarm, seeder, TRUE) : NULL;

  if (!source)
    return;
  source->state = SOURCE_WAITING;
  open_seeders (swarm, FALSE);
}

/* Keeps partial data on disk, so that a later download of the object can resume. Has no effect
 * once a seeder has replied. */
void
inf_swarm_make_resumable (InfSwarm *swarm)
{
  swarm->is_resumable = TRUE;
}
