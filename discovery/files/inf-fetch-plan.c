#include "discovery/files/inf-fetch-plan.h"

#include "common/inf-error.h"

/*   want ──has──▶ items ◀──asks for── request ──of──▶ source ◀──has── want
 *
 * An item is an object that is not here yet; several may want it. A request asks one source for
 * some items in order; an item is in no request, in one, or in two:
 *
 *   waiting ──ask──▶ asked for ──arrived──▶ here
 *      ▲              │   ▲
 *      │ the source   │   │ the slower of the two is given up
 *      │ failed       ▼   │
 *      └─────────── asked for twice: the first source trickles, and another has it too
 *
 * So a source that trickles holds up nobody for long, and what did arrive of an object is not
 * thrown away before there is something better. Each source is asked for an item once. A want fails
 * when no source is left for one of its items.
 *
 * Large objects take another way, in chunks: swarm/. */

#define WINDOW_US (5 * G_USEC_PER_SEC)

typedef struct
{
  guint id;
  GPtrArray *items;   /* of Item */
  GPtrArray *sources; /* of InfPeerId, the plan's */
  guint n_missing;
  guint64 size_bytes;
  const InfPeerId *last_source; /* of what arrived last; NULL before */
} Want;

typedef struct
{
  InfObject object;
  GPtrArray *wants; /* of Want */
  GSList *tried;    /* of InfPeerId, the plan's: who was asked for it */
  guint n_requests;
  gboolean is_here;
  GError *problem; /* with the source that failed last; NULL before */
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
  GPtrArray *items;       /* of Item, in the order in which they come */
  Request *rival;         /* asks another source for the same; NULL without */
  guint64 position_bytes; /* in all items together */
  gint64 began_us;
  gint64 moved_us;
  Mark marks[2]; /* the first is one to two windows old */
};

struct _InfFetchPlan
{
  GHashTable *items;   /* InfObject → Item: what is wanted and not here */
  GHashTable *sources; /* a set of InfPeerId: all there ever were, so that pointers to them hold */
  GPtrArray *wants;
  GPtrArray *requests;
  GQueue actions; /* of InfFetchAction */
  guint last_id;
  gint64 now_us;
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
  g_clear_error (&item->problem);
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
inf_fetch_plan_new (void)
{
  InfFetchPlan *plan = g_new0 (InfFetchPlan, 1);

  /* an InfObject begins with its id */
  plan->items = g_hash_table_new_full (inf_object_id_hash, inf_object_equal, NULL, item_unref);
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
 * @objects: (array length=n_objects): what is wanted and not here; one may be in it twice
 * @n_objects: how many
 * @source: a peer that has all of them, or says so
 *
 * Returns: the want's number; it ends with #INF_FETCH_DONE, #INF_FETCH_FAILED or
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
  inf_fetch_plan_offer (plan, want->id, source);
  return want->id;
}

/**
 * inf_fetch_plan_offer:
 * @want: a want; nothing happens when it is over
 * @source: another peer that has every object of it, or says so
 */
void
inf_fetch_plan_offer (InfFetchPlan *plan, guint want, const InfPeerId *source)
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
      if (item->wants->len == 0 && !item->is_here)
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
  return !item->is_here && item->wants->len > 0;
}

/* Its items are free for others. */
static void
forget_request (InfFetchPlan *plan, Request *request, const GError *error)
{
  for (guint i = 0; i < request->items->len; i++)
    {
      Item *item = request->items->pdata[i];
      item->n_requests--;
      if (item->is_here || !error)
        continue;
      g_clear_error (&item->problem);
      item->problem = g_error_copy (error);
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
 * inf_fetch_plan_moved:
 * @request: a request; nothing happens when it is over
 * @position_bytes: how far it is in its objects, as if they came one after the other without end
 * @now_us: monotonic time
 */
void
inf_fetch_plan_moved (InfFetchPlan *plan, guint request, guint64 position_bytes, gint64 now_us)
{
  Request *found = find_request (plan, request);

  if (!found)
    return;
  if (position_bytes != found->position_bytes)
    found->moved_us = now_us;
  found->position_bytes = position_bytes;
  if (now_us - found->marks[1].at_us < WINDOW_US)
    return;
  found->marks[0] = found->marks[1];
  found->marks[1] = (Mark){ now_us, position_bytes };
}

/**
 * inf_fetch_plan_arrived:
 * @index: which of its objects is here, verified
 *
 * Returns: whether anybody still wants it
 */
gboolean
inf_fetch_plan_arrived (InfFetchPlan *plan, guint request, guint index)
{
  Request *found = find_request (plan, request);
  Item *item = found ? found->items->pdata[index] : NULL;

  if (!item || !is_missing (item))
    return item && item->is_here;
  item->is_here = TRUE;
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
 * @index: which of its objects the source does not have, or sent something else for
 * @error: what is wrong
 */
void
inf_fetch_plan_missed (InfFetchPlan *plan, guint request, guint index, const GError *error)
{
  Request *found = find_request (plan, request);
  Item *item = found ? found->items->pdata[index] : NULL;

  if (!item || item->is_here)
    return;
  g_clear_error (&item->problem);
  item->problem = g_error_copy (error);
}

/**
 * inf_fetch_plan_ended:
 * @request: a request of which nothing more comes
 * @error: (nullable): what is wrong with all that did not arrive; %NULL when each was told of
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
  guint64 came_bytes = request->position_bytes - request->marks[0].position_bytes;

  return passed_us > 0 ? (guint64)((double)came_bytes * G_USEC_PER_SEC / (double)passed_us) : 0;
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
  InfFetchAction *action = push_action (plan, INF_FETCH_ASK);
  Request *request = g_new0 (Request, 1);

  request->id = action->request = ++plan->last_id;
  request->source = source;
  request->items = items;
  request->began_us = request->moved_us = plan->now_us;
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
has_room (const InfFetchPlan *plan, const InfPeerId *source)
{
  guint limit = plan->requests->len < INF_FETCH_MANY_REQUESTS ? INF_FETCH_MAX_REQUESTS_OF_ONE : 1;
  guint n = 0;

  for (guint i = 0; i < plan->requests->len; i++)
    n += ((Request *)plan->requests->pdata[i])->source == source;
  return n < limit;
}

/* Asks @source for what waits and was not asked of it before: one large object, or many small ones
 * together, as each request takes a round trip. Returns whether there was anything. */
static gboolean
ask_source (InfFetchPlan *plan, const InfPeerId *source)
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
ask_all (InfFetchPlan *plan)
{
  for (guint w = 0; w < plan->wants->len; w++)
    {
      Want *want = plan->wants->pdata[w];
      for (guint s = 0; s < want->sources->len; s++)
        while (has_room (plan, want->sources->pdata[s])
               && ask_source (plan, want->sources->pdata[s]))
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

/* Another source for what @request brings too slowly, if there is one. */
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

/* Returns whether @request would take longer for the rest than its rival, the newer one. */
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
  g_autofree char *source = inf_peer_id_to_short (request->source);
  g_autoptr (GError) error
      = g_error_new (INF_ERROR, INF_ERROR_TIMED_OUT, "%s sends too slowly", source);

  stop_request (plan, request, error);
}

/* Gives up what nobody needs, what stands still, and the slower of two; finds somebody else where
 * something trickles. */
static void
review (InfFetchPlan *plan, Request *request)
{
  gint64 now_us = plan->now_us;
  gboolean is_needed = FALSE;

  for (guint i = 0; i < request->items->len && !is_needed; i++)
    is_needed = is_missing (request->items->pdata[i]);
  if (!is_needed)
    stop_request (plan, request, NULL);
  else if (now_us - request->moved_us >= INF_FETCH_IDLE_US)
    {
      g_autofree char *source = inf_peer_id_to_short (request->source);
      g_autoptr (GError) error = g_error_new (INF_ERROR, INF_ERROR_TIMED_OUT,
                                              "%s sent nothing for %d s; the transfer was given up",
                                              source, (int)(INF_FETCH_IDLE_US / G_USEC_PER_SEC));
      stop_request (plan, request, error);
    }
  else if (now_us - request->began_us < INF_FETCH_TRIAL_US)
    return;
  else if (request->rival)
    {
      Request *older = request->rival;
      if (older->id < request->id)
        stop_slower (plan, is_slower (older, now_us) ? older : request);
    }
  else if (get_rate (request, now_us) < INF_FETCH_TRICKLE_BYTES)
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
is_hopeless (const Item *item)
{
  if (item->is_here || item->n_requests > 0)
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
  const Item *hopeless = NULL;

  for (guint i = 0; i < want->items->len && !hopeless; i++)
    if (is_hopeless (want->items->pdata[i]))
      hopeless = want->items->pdata[i];
  if (want->n_missing > 0 && !hopeless)
    return;
  InfFetchAction *action
      = push_action (plan, want->n_missing == 0 ? INF_FETCH_DONE : INF_FETCH_FAILED);
  action->want = want->id;
  if (want->last_source)
    action->source = *want->last_source;
  if (want->n_missing > 0)
    action->error = hopeless->problem
                        ? g_error_copy (hopeless->problem)
                        : g_error_new_literal (INF_ERROR, INF_ERROR_NOT_FOUND, "nobody has it");
  forget_want (plan, want);
}

/**
 * inf_fetch_plan_next:
 * @now_us: monotonic time
 *
 * Returns: (transfer full) (nullable): what is to be done next; to be called after every event, and
 *   every second while anything is under way, until it gives %NULL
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
      ask_all (plan);
    }
  return g_queue_pop_head (&plan->actions);
}

/* How much of what @want waits for has come with @request. */
static guint64
count_came (const Request *request, const Want *want)
{
  guint64 begin_bytes = 0, came_bytes = 0;

  for (guint i = 0; i < request->items->len && begin_bytes < request->position_bytes; i++)
    {
      const Item *item = request->items->pdata[i];
      if (!item->is_here && g_ptr_array_find (item->wants, want, NULL))
        came_bytes += MIN (request->position_bytes - begin_bytes, item->object.size_bytes);
      begin_bytes += item->object.size_bytes;
    }
  return came_bytes;
}

/**
 * inf_fetch_plan_look:
 * @ret_movement: (out): how far it is, as of the last time that anything was told; left alone when
 *   the want is over
 *
 * Returns: whether it is under way
 */
gboolean
inf_fetch_plan_look (const InfFetchPlan *plan, guint want, InfMovement *ret_movement)
{
  const Want *found = find_want (plan, want);
  InfMovement movement = { 0 };
  guint64 best_rate = 0;

  if (!found)
    return FALSE;
  movement.size_bytes = movement.got_bytes = found->size_bytes;
  for (guint i = 0; i < found->items->len; i++)
    {
      const Item *item = found->items->pdata[i];
      movement.got_bytes -= item->is_here ? 0 : item->object.size_bytes;
    }
  for (guint i = 0; i < plan->requests->len; i++)
    {
      const Request *request = plan->requests->pdata[i];
      guint64 came_bytes = count_came (request, found);
      guint64 rival_bytes = request->rival ? count_came (request->rival, found) : 0;
      /* of two that bring the same, the one that is further counts */
      if (came_bytes == 0 || rival_bytes > came_bytes
          || (rival_bytes == came_bytes && request->rival->id < request->id))
        continue;
      guint64 rate = get_rate (request, MAX (plan->now_us, request->moved_us));
      movement.got_bytes += came_bytes;
      movement.rate += rate;
      movement.n_sources = 1;
      if (rate >= best_rate)
        movement.source = *request->source;
      best_rate = MAX (rate, best_rate);
    }
  *ret_movement = movement;
  return TRUE;
}
