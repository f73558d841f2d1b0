#include "discovery/files/inf-fetch-plan.h"

#include "common/inf-error.h"

/* An item is an object that has not arrived yet. Several wants can share an item. A request asks
 * one source for a sequence of items. Each item is in zero, one or two requests:
 *
 *   waiting ──request──▶ requested ──arrived──▶ present
 *      ▲                  │   ▲
 *      │ the source       │   │ the slower request is cancelled
 *      │ failed           ▼   │
 *      └───────────── requested twice (the first source is slow)
 *
 * A slow source therefore cannot delay a want for long, and partial data is kept until a faster
 * source is found. Each source is tried once per item. A want fails when one of its items has no
 * source left.
 *
 * Large objects are fetched in chunks instead; see swarm/. */

#define WINDOW_US (5 * G_USEC_PER_SEC)

typedef struct
{
  guint id;
  GPtrArray *items;   /* of Item */
  GPtrArray *sources; /* of InfPeerId, owned by the plan */
  guint n_missing;
  guint64 size_bytes;
  const InfPeerId *last_source; /* peer that sent the latest item, or NULL */
} Want;

typedef struct
{
  InfObject object;
  GPtrArray *wants; /* of Want: the callers' sets that need this object */
  GSList *tried;    /* of InfPeerId, owned by the plan */
  guint n_requests;
  gboolean is_present;
  GError *failure; /* error from the last peer that failed, or NULL */
} Item;

typedef struct
{
  gint64 at_us;
  guint64 position_bytes;
} Mark;

typedef struct _Request Request;

struct _Request
{
  guint id;
  const InfPeerId *source;
  GPtrArray *items;       /* of Item, in transfer order */
  Request *rival;         /* competing request for the same items, or NULL */
  guint64 position_bytes; /* bytes received, across all items */
  gint64 started_us;
  gint64 active_us;
  Mark marks[2]; /* progress samples for the rate, oldest first */
};

struct _InfFetchPlan
{
  GHashTable *items;   /* InfObject → Item, for missing objects */
  GHashTable *sources; /* set of InfPeerId; never shrinks, so pointers stay valid */
  GPtrArray *wants;
  GPtrArray *requests;
  GQueue actions; /* of InfFetchAction */
  guint last_id;
  gint64 now_us;
  InfFetchNameFunc dup_name;
  gpointer user_data;
};

static void
want_free (gpointer data)
{
  Want *want = data;

  g_ptr_array_unref (want->items);
  g_ptr_array_unref (want->sources);
  g_free (want);
}

static void
item_clear (gpointer data)
{
  Item *item = data;

  g_ptr_array_unref (item->wants);
  g_slist_free (item->tried);
  g_clear_error (&item->failure);
}

static void
item_unref (gpointer item)
{
  g_rc_box_release_full (item, item_clear);
}

static void
request_free (gpointer data)
{
  Request *request = data;

  g_ptr_array_unref (request->items);
  g_free (request);
}

void
inf_fetch_action_free (InfFetchAction *action)
{
  if (!action)
    return;
  g_clear_pointer (&action->objects, g_array_unref);
  g_clear_error (&action->error);
  g_free (action);
}

InfFetchPlan *
inf_fetch_plan_new (InfFetchNameFunc dup_name, gpointer user_data)
{
  InfFetchPlan *plan = g_new0 (InfFetchPlan, 1);

  plan->dup_name = dup_name;
  plan->user_data = user_data;
  /* The id is the first member of InfObject, so its hash function works here. */
  plan->items = g_hash_table_new_full (inf_object_hash, inf_object_equal, NULL, item_unref);
  plan->sources = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  plan->wants = g_ptr_array_new_with_free_func (want_free);
  plan->requests = g_ptr_array_new_with_free_func (request_free);
  g_queue_init (&plan->actions);
  return plan;
}

void
inf_fetch_plan_free (InfFetchPlan *plan)
{
  if (!plan)
    return;
  g_queue_clear_full (&plan->actions, (GDestroyNotify)inf_fetch_action_free);
  g_ptr_array_unref (plan->requests);
  g_ptr_array_unref (plan->wants);
  g_hash_table_unref (plan->items);
  g_hash_table_unref (plan->sources);
  g_free (plan);
}

static InfFetchAction *
push_action (InfFetchPlan *plan, InfFetchActionType type)
{
  InfFetchAction *action = g_new0 (InfFetchAction, 1);

  action->type = type;
  g_queue_push_tail (&plan->actions, action);
  return action;
}

static Want *
find_want (const InfFetchPlan *plan, guint id)
{
  for (guint i = 0; i < plan->wants->len; i++)
    if (((Want *)plan->wants->pdata[i])->id == id)
      return plan->wants->pdata[i];
  return NULL;
}

static Request *
find_request (const InfFetchPlan *plan, guint id)
{
  for (guint i = 0; i < plan->requests->len; i++)
    if (((Request *)plan->requests->pdata[i])->id == id)
      return plan->requests->pdata[i];
  return NULL;
}

static Item *
need_item (InfFetchPlan *plan, const InfObject *object)
{
  Item *item = g_hash_table_lookup (plan->items, object);

  if (item)
    return item;
  item = g_rc_box_new0 (Item);
  item->object = *object;
  item->wants = g_ptr_array_new ();
  g_hash_table_insert (plan->items, &item->object, item);
  return item;
}

/**
 * inf_fetch_plan_want:
 * @objects: (array length=n_objects): the missing objects; duplicates are allowed
 * @source: a peer that claims to have all of them
 *
 * Adds a set of objects to download (a "want").
 *
 * Returns: the id of the set, valid until #INF_FETCH_DONE, #INF_FETCH_FAILED or
 *   inf_fetch_plan_drop()
 */
guint
inf_fetch_plan_want (InfFetchPlan *plan, const InfObject *objects, guint n_objects,
                     const InfPeerId *source)
{
  Want *want = g_new0 (Want, 1);

  want->id = ++plan->last_id;
  want->items = g_ptr_array_new_with_free_func (item_unref);
  want->sources = g_ptr_array_new ();
  for (guint i = 0; i < n_objects; i++)
    {
      Item *item = need_item (plan, &objects[i]);
      if (item->wants->len > 0 && item->wants->pdata[item->wants->len - 1] == want)
        continue;
      g_ptr_array_add (item->wants, want);
      g_ptr_array_add (want->items, g_rc_box_acquire (item));
      want->size_bytes += item->object.size_bytes;
    }
  want->n_missing = want->items->len;
  g_ptr_array_add (plan->wants, want);
  inf_fetch_plan_add_source (plan, want->id, source);
  return want->id;
}

/**
 * inf_fetch_plan_add_source:
 * @want: a set of wanted objects, from inf_fetch_plan_want()
 *
 * Adds a peer that claims to have all objects of @want. Does nothing if @want has ended.
 */
void
inf_fetch_plan_add_source (InfFetchPlan *plan, guint want, const InfPeerId *source)
{
  Want *found = find_want (plan, want);
  const InfPeerId *known = g_hash_table_lookup (plan->sources, source);

  if (!found)
    return;
  if (!known)
    {
      known = g_memdup2 (source, sizeof *source);
      g_hash_table_add (plan->sources, (gpointer)known);
    }
  if (!g_ptr_array_find (found->sources, known, NULL))
    g_ptr_array_add (found->sources, (gpointer)known);
}

static void
forget_want (InfFetchPlan *plan, Want *want)
{
  for (guint i = 0; i < want->items->len; i++)
    {
      Item *item = want->items->pdata[i];
      g_ptr_array_remove_fast (item->wants, want);
      if (item->wants->len == 0 && !item->is_present)
        g_hash_table_remove (plan->items, &item->object);
    }
  g_ptr_array_remove (plan->wants, want);
}

void
inf_fetch_plan_drop (InfFetchPlan *plan, guint want)
{
  Want *found = find_want (plan, want);

  if (found)
    forget_want (plan, found);
}

static gboolean
is_missing (const Item *item)
{
  return !item->is_present && item->wants->len > 0;
}

/* Removes a request, so that its items can be requested from other sources. */
static void
forget_request (InfFetchPlan *plan, Request *request, const GError *error)
{
  for (guint i = 0; i < request->items->len; i++)
    {
      Item *item = request->items->pdata[i];
      item->n_requests--;
      if (item->is_present || !error)
        continue;
      g_clear_error (&item->failure);
      item->failure = g_error_copy (error);
    }
  if (request->rival)
    request->rival->rival = NULL;
  g_ptr_array_remove (plan->requests, request);
}

static void
stop_request (InfFetchPlan *plan, Request *request, const GError *error)
{
  push_action (plan, INF_FETCH_STOP)->request = request->id;
  forget_request (plan, request, error);
}

/**
 * inf_fetch_plan_set_position:
 * @position_bytes: the bytes received so far, across all of the request's objects
 * @now_us: monotonic time
 *
 * Records the progress of a request. Does nothing if the request has ended.
 */
void
inf_fetch_plan_set_position (InfFetchPlan *plan, guint request, guint64 position_bytes,
                             gint64 now_us)
{
  Request *found = find_request (plan, request);

  if (!found)
    return;
  if (position_bytes != found->position_bytes)
    found->active_us = now_us;
  found->position_bytes = position_bytes;
  if (now_us - found->marks[1].at_us < WINDOW_US)
    return;
  found->marks[0] = found->marks[1];
  found->marks[1] = (Mark){ now_us, position_bytes };
}

/**
 * inf_fetch_plan_arrived:
 *
 * Records that object @index of the request has arrived and is verified.
 *
 * Returns: whether the object is still wanted
 */
gboolean
inf_fetch_plan_arrived (InfFetchPlan *plan, guint request, guint index)
{
  Request *found = find_request (plan, request);
  Item *item = found ? found->items->pdata[index] : NULL;

  if (!item || !is_missing (item))
    return item && item->is_present;
  item->is_present = TRUE;
  for (guint i = 0; i < item->wants->len; i++)
    {
      Want *want = item->wants->pdata[i];
      want->n_missing--;
      want->last_source = found->source;
    }
  g_hash_table_remove (plan->items, &item->object);
  return TRUE;
}

/**
 * inf_fetch_plan_missed:
 *
 * Records that the source lacks object @index of the request, or sent wrong data for it.
 */
void
inf_fetch_plan_missed (InfFetchPlan *plan, guint request, guint index, const GError *error)
{
  Request *found = find_request (plan, request);
  Item *item = found ? found->items->pdata[index] : NULL;

  if (!item || item->is_present)
    return;
  g_clear_error (&item->failure);
  item->failure = g_error_copy (error);
}

/**
 * inf_fetch_plan_ended:
 * @error: (nullable): the error for all objects that did not arrive; %NULL if each object's error
 *   was reported separately
 *
 * Records that a download request has ended.
 */
void
inf_fetch_plan_ended (InfFetchPlan *plan, guint request, const GError *error)
{
  Request *found = find_request (plan, request);

  if (found)
    forget_request (plan, found, error);
}

static guint64
get_rate (const Request *request, gint64 now_us)
{
  gint64 passed_us = now_us - request->marks[0].at_us;
  guint64 received_bytes = request->position_bytes - request->marks[0].position_bytes;

  return passed_us > 0 ? (guint64)((double)received_bytes * G_USEC_PER_SEC / (double)passed_us) : 0;
}

static guint64
count_left (const Request *request)
{
  guint64 size_bytes = 0;

  for (guint i = 0; i < request->items->len; i++)
    size_bytes += ((Item *)request->items->pdata[i])->object.size_bytes;
  return size_bytes - MIN (request->position_bytes, size_bytes);
}

static void
begin_request (InfFetchPlan *plan, const InfPeerId *source, GPtrArray *items, Request *rival)
{
  InfFetchAction *action = push_action (plan, INF_FETCH_REQUEST);
  Request *request = g_new0 (Request, 1);

  request->id = action->request = ++plan->last_id;
  request->source = source;
  request->items = items;
  request->started_us = request->active_us = plan->now_us;
  request->marks[0].at_us = request->marks[1].at_us = plan->now_us;
  request->rival = rival;
  if (rival)
    rival->rival = request;
  g_ptr_array_add (plan->requests, request);

  action->source = *source;
  action->objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
  for (guint i = 0; i < items->len; i++)
    g_array_append_val (action->objects, ((Item *)items->pdata[i])->object);
}

static void
add_to_request (GPtrArray *items, Item *item, const InfPeerId *source)
{
  item->n_requests++;
  item->tried = g_slist_prepend (item->tried, (gpointer)source);
  g_ptr_array_add (items, g_rc_box_acquire (item));
}

static gboolean
can_request (const InfFetchPlan *plan, const InfPeerId *source)
{
  guint limit
      = plan->requests->len < INF_FETCH_MANY_REQUESTS ? INF_FETCH_MAX_REQUESTS_PER_SOURCE : 1;
  guint n = 0;

  for (guint i = 0; i < plan->requests->len; i++)
    n += ((Request *)plan->requests->pdata[i])->source == source;
  return n < limit;
}

/* Requests from the peer @source the missing objects that are not being downloaded and that it
 * has not been asked for yet. Small objects are batched, because each request costs a round
 * trip. Returns whether a request was made. */
static gboolean
request_from_source (InfFetchPlan *plan, const InfPeerId *source)
{
  g_autoptr (GPtrArray) items = g_ptr_array_new_with_free_func (item_unref);
  guint64 size_bytes = 0;

  for (guint w = 0; w < plan->wants->len; w++)
    {
      Want *want = plan->wants->pdata[w];
      if (!g_ptr_array_find (want->sources, source, NULL))
        continue;
      for (guint i = 0; i < want->items->len; i++)
        {
          Item *item = want->items->pdata[i];
          if (items->len == INF_FILE_REQUEST_MAX_OBJECTS || size_bytes >= INF_FETCH_MAX_BATCH_BYTES)
            break;
          if (!is_missing (item) || item->n_requests > 0 || g_slist_find (item->tried, source))
            continue;
          add_to_request (items, item, source);
          size_bytes += item->object.size_bytes;
        }
    }
  if (items->len == 0)
    return FALSE;
  begin_request (plan, source, g_steal_pointer (&items), NULL);
  return TRUE;
}

static void
request_all (InfFetchPlan *plan)
{
  for (guint w = 0; w < plan->wants->len; w++)
    {
      Want *want = plan->wants->pdata[w];
      for (guint s = 0; s < want->sources->len; s++)
        while (can_request (plan, want->sources->pdata[s])
               && request_from_source (plan, want->sources->pdata[s]))
          ;
    }
}

static gboolean
could_serve (const InfFetchPlan *plan, const Request *request, const InfPeerId *source)
{
  for (guint i = 0; i < request->items->len; i++)
    {
      const Item *item = request->items->pdata[i];
      gboolean has_it = FALSE;

      if (!is_missing (item))
        continue;
      for (guint w = 0; w < item->wants->len && !has_it; w++)
        has_it = g_ptr_array_find (((Want *)item->wants->pdata[w])->sources, source, NULL);
      if (!has_it || g_slist_find (item->tried, (gpointer)source))
        return FALSE;
    }
  return TRUE;
}

/* Requests the objects of a slow request from a second peer too, if another peer has them. */
static void
begin_rival (InfFetchPlan *plan, Request *request)
{
  GHashTableIter iter;
  gpointer source;

  g_hash_table_iter_init (&iter, plan->sources);
  while (g_hash_table_iter_next (&iter, &source, NULL))
    {
      if (!could_serve (plan, request, source))
        continue;
      GPtrArray *items = g_ptr_array_new_with_free_func (item_unref);
      for (guint i = 0; i < request->items->len; i++)
        if (is_missing (request->items->pdata[i]))
          add_to_request (items, request->items->pdata[i], source);
      begin_request (plan, source, items, request);
      return;
    }
}

/* Returns whether @request would finish later than the newer request for the same objects (its
 * rival). */
static gboolean
is_slower (const Request *request, gint64 now_us)
{
  const Request *rival = request->rival;

  return (double)count_left (request) * (double)get_rate (rival, now_us)
         > (double)count_left (rival) * (double)get_rate (request, now_us);
}

static void
stop_slower (InfFetchPlan *plan, Request *request)
{
  g_autofree char *source = plan->dup_name (request->source, plan->user_data);
  g_autoptr (GError) error
      = g_error_new (INF_ERROR, INF_ERROR_TIMED_OUT, "the download from %s is too slow", source);

  stop_request (plan, request, error);
}

/* Cancels a request that is unneeded, stalled, or the slower of two requests for the same
 * objects. If a request is merely slow, starts a competing one at another peer. */
static void
review (InfFetchPlan *plan, Request *request)
{
  gint64 now_us = plan->now_us;
  gboolean is_needed = FALSE;

  for (guint i = 0; i < request->items->len && !is_needed; i++)
    is_needed = is_missing (request->items->pdata[i]);
  if (!is_needed)
    stop_request (plan, request, NULL);
  else if (now_us - request->active_us >= INF_FETCH_IDLE_TIMEOUT_US)
    {
      g_autofree char *source = plan->dup_name (request->source, plan->user_data);
      g_autoptr (GError) error = g_error_new (
          INF_ERROR, INF_ERROR_TIMED_OUT, "the download from %s timed out: no data for %d s",
          source, (int)(INF_FETCH_IDLE_TIMEOUT_US / G_USEC_PER_SEC));
      stop_request (plan, request, error);
    }
  else if (now_us - request->started_us < INF_FETCH_TRIAL_US)
    return;
  else if (request->rival)
    {
      Request *older = request->rival;
      if (older->id < request->id)
        stop_slower (plan, is_slower (older, now_us) ? older : request);
    }
  else if (get_rate (request, now_us) < INF_FETCH_MIN_RATE)
    begin_rival (plan, request);
}

static void
review_all (InfFetchPlan *plan)
{
  g_autoptr (GArray) ids = g_array_new (FALSE, FALSE, sizeof (guint));

  for (guint i = 0; i < plan->requests->len; i++)
    g_array_append_val (ids, ((Request *)plan->requests->pdata[i])->id);
  for (guint i = 0; i < ids->len; i++)
    {
      Request *request = find_request (plan, g_array_index (ids, guint, i));
      if (request)
        review (plan, request);
    }
}

static gboolean
is_unavailable (const Item *item)
{
  if (item->is_present || item->n_requests > 0)
    return FALSE;
  for (guint w = 0; w < item->wants->len; w++)
    {
      const Want *want = item->wants->pdata[w];
      for (guint s = 0; s < want->sources->len; s++)
        if (!g_slist_find (item->tried, want->sources->pdata[s]))
          return FALSE;
    }
  return TRUE;
}

static void
finish_want (InfFetchPlan *plan, Want *want)
{
  const Item *unavailable = NULL;

  for (guint i = 0; i < want->items->len && !unavailable; i++)
    if (is_unavailable (want->items->pdata[i]))
      unavailable = want->items->pdata[i];
  if (want->n_missing > 0 && !unavailable)
    return;
  InfFetchAction *action
      = push_action (plan, want->n_missing == 0 ? INF_FETCH_DONE : INF_FETCH_FAILED);
  action->want = want->id;
  if (want->last_source)
    action->source = *want->last_source;
  if (want->n_missing > 0)
    action->error = unavailable->failure ? g_error_copy (unavailable->failure)
                                         : g_error_new_literal (INF_ERROR, INF_ERROR_NOT_FOUND,
                                                                "no peer has the file");
  forget_want (plan, want);
}

/**
 * inf_fetch_plan_next:
 * @now_us: monotonic time
 *
 * Call this until it returns %NULL after every event, and once per second while requests are
 * active.
 *
 * Returns: (transfer full) (nullable): the next action
 */
InfFetchAction *
inf_fetch_plan_next (InfFetchPlan *plan, gint64 now_us)
{
  plan->now_us = now_us;
  if (g_queue_is_empty (&plan->actions))
    {
      for (guint i = plan->wants->len; i > 0; i--)
        finish_want (plan, plan->wants->pdata[i - 1]);
      review_all (plan);
      request_all (plan);
    }
  return g_queue_pop_head (&plan->actions);
}

/* Returns how many bytes @request has received so far of the objects that @want is still
 * missing. */
static guint64
count_received (const Request *request, const Want *want)
{
  guint64 begin_bytes = 0, received_bytes = 0;

  for (guint i = 0; i < request->items->len && begin_bytes < request->position_bytes; i++)
    {
      const Item *item = request->items->pdata[i];
      if (!item->is_present && g_ptr_array_find (item->wants, want, NULL))
        received_bytes += MIN (request->position_bytes - begin_bytes, item->object.size_bytes);
      begin_bytes += item->object.size_bytes;
    }
  return received_bytes;
}

/**
 * inf_fetch_plan_get_progress:
 * @want: a set of wanted objects, from inf_fetch_plan_want()
 * @ret_progress: (out): the progress as of the last event; unchanged if @want has ended
 *
 * Returns: whether @want is still being downloaded
 */
gboolean
inf_fetch_plan_get_progress (const InfFetchPlan *plan, guint want, InfFetchProgress *ret_progress)
{
  const Want *found = find_want (plan, want);
  InfFetchProgress progress = { 0 };
  guint64 best_rate = 0;

  if (!found)
    return FALSE;
  progress.size_bytes = progress.got_bytes = found->size_bytes;
  for (guint i = 0; i < found->items->len; i++)
    {
      const Item *item = found->items->pdata[i];
      progress.got_bytes -= item->is_present ? 0 : item->object.size_bytes;
    }
  for (guint i = 0; i < plan->requests->len; i++)
    {
      const Request *request = plan->requests->pdata[i];
      guint64 received_bytes = count_received (request, found);
      guint64 rival_bytes = request->rival ? count_received (request->rival, found) : 0;
      /* If two requests compete for the same objects, count only the one that is further ahead. */
      if (received_bytes == 0 || rival_bytes > received_bytes
          || (rival_bytes == received_bytes && request->rival->id < request->id))
        continue;
      guint64 rate = get_rate (request, MAX (plan->now_us, request->active_us));
      progress.got_bytes += received_bytes;
      progress.rate += rate;
      progress.n_sources = 1;
      if (rate >= best_rate)
        progress.source = *request->source;
      best_rate = MAX (rate, best_rate);
    }
  *ret_progress = progress;
  return TRUE;
}
