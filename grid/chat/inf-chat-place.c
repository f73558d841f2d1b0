#include "grid/chat/inf-chat-place.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-name.h"
#include "grid/chat/inf-chat-frame.h"

#include <string.h>

/* charter and people (name, way, since) of each room */
#define TYPE G_VARIANT_TYPE ("a(aya(syx))")
#define MAX_SIZE_BYTES (1024 * 1024)
#define ASK_TIMEOUT_MS 3000
#define MAX_ASKED_AT_ONCE 32
/* Once the room is found, others have so long to say that they serve it too. */
#define GRACE_MS 200
/* The writer of such a key serves the room, or did so last. */
#define KEY_PREFIX "service/chat/"
#define KEY_TTL_S (365 * 24 * 3600)
/* The table and the node that it names have so long before everybody is asked. */
#define HEAD_START_MS 1000

static void
seen_free (gpointer data)
{
  g_free (((InfChatSeen *)data)->name);
  g_free (data);
}

InfChatSeen *
inf_chat_seen_new (const char *name, InfChatWay way, gint64 since_unix_us)
{
  InfChatSeen *seen = g_new (InfChatSeen, 1);

  *seen = (InfChatSeen){ g_strdup (name), way, since_unix_us };
  return seen;
}

/**
 * inf_chat_place_new:
 * @charter: a room
 *
 * Returns: (transfer full): the room with nobody in it, and without its server
 */
InfChatPlace *
inf_chat_place_new (InfChatCharter *charter)
{
  InfChatPlace *place = g_new0 (InfChatPlace, 1);

  place->charter = inf_chat_charter_ref (charter);
  place->people = g_ptr_array_new_with_free_func (seen_free);
  return place;
}

void
inf_chat_place_free (InfChatPlace *place)
{
  if (!place)
    return;
  inf_chat_charter_unref (place->charter);
  g_ptr_array_unref (place->people);
  g_clear_pointer (&place->server, inf_endpoint_unref);
  g_free (place->server_name);
  g_free (place);
}

/* One room may be served twice after a network fell apart, and two rooms may have one name. */
gboolean
inf_chat_place_is_better (const InfChatPlace *place, const InfChatPlace *other)
{
  int order = memcmp (place->charter->id, other->charter->id, sizeof place->charter->id);

  if (order != 0)
    return place->charter->founded_unix_us != other->charter->founded_unix_us
               ? place->charter->founded_unix_us < other->charter->founded_unix_us
               : order < 0;
  if (place->people->len != other->people->len)
    return place->people->len > other->people->len;
  return inf_peer_id_compare (inf_endpoint_get_peer_id (place->server),
                              inf_endpoint_get_peer_id (other->server))
         < 0;
}

/**
 * inf_chat_places_choose:
 * @places: (element-type InfChatPlace): where rooms are open
 * @name: (nullable): a room's name; %NULL for any
 *
 * Returns: (transfer none) (nullable): where to go, which is the same for all who ask: the room
 * that was founded first, and the server with most people
 */
InfChatPlace *
inf_chat_places_choose (GPtrArray *places, const char *name)
{
  InfChatPlace *best = NULL;

  for (guint i = 0; i < places->len; i++)
    {
      InfChatPlace *place = places->pdata[i];
      if ((!name || g_str_equal (place->charter->name, name))
          && (!best || inf_chat_place_is_better (place, best)))
        best = place;
    }
  return best;
}

GBytes *
inf_chat_places_encode (GPtrArray *places)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, TYPE);
  for (guint i = 0; i < places->len; i++)
    {
      const InfChatPlace *place = places->pdata[i];
      g_variant_builder_open (&builder, G_VARIANT_TYPE ("(aya(syx))"));
      g_variant_builder_add_value (&builder, inf_wire_variant_from_bytes (place->charter->bytes));
      g_variant_builder_open (&builder, G_VARIANT_TYPE ("a(syx)"));
      for (guint k = 0; k < place->people->len; k++)
        {
          const InfChatSeen *seen = place->people->pdata[k];
          g_variant_builder_add (&builder, "(syx)", seen->name, (guint8)seen->way,
                                 seen->since_unix_us);
        }
      g_variant_builder_close (&builder);
      g_variant_builder_close (&builder);
    }
  return inf_wire_encode (INF_CHAT_KIND_ROOMS, g_variant_builder_end (&builder));
}

static gboolean
read_people (InfChatPlace *place, GVariant *people)
{
  GVariantIter iter;
  const char *name;
  gint64 since_unix_us;
  guint8 way;

  if (g_variant_n_children (people) > INF_CHAT_MAX_GUESTS)
    return FALSE;
  g_variant_iter_init (&iter, people);
  while (g_variant_iter_next (&iter, "(&syx)", &name, &way, &since_unix_us))
    {
      if (!inf_name_is_valid (name))
        return FALSE;
      g_ptr_array_add (
          place->people,
          inf_chat_seen_new (name, way == INF_CHAT_BY_MPI ? way : INF_CHAT_BY_LINK, since_unix_us));
    }
  return TRUE;
}

/**
 * inf_chat_places_decode:
 * @bytes: from a peer
 * @grid: whose rooms they have to be
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CORRUPT
 *
 * Returns: (transfer full) (element-type InfChatPlace) (nullable): rooms, without their server
 */
GPtrArray *
inf_chat_places_decode (GBytes *bytes, const InfGridId *grid, GError **error)
{
  g_autoptr (GPtrArray) places
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_chat_place_free);
  g_autoptr (GVariant) list
      = inf_wire_decode (bytes, INF_CHAT_KIND_ROOMS, TYPE, MAX_SIZE_BYTES, error);

  if (!list)
    return NULL;
  for (gsize i = 0; i < MIN (g_variant_n_children (list), INF_CHAT_MAX_ROOMS); i++)
    {
      g_autoptr (GVariant) room = g_variant_get_child_value (list, i);
      g_autoptr (GVariant) field = g_variant_get_child_value (room, 0);
      g_autoptr (GVariant) people = g_variant_get_child_value (room, 1);
      g_autoptr (GBytes) charter_bytes = inf_wire_bytes_from_variant (field);
      g_autoptr (InfChatCharter) charter = inf_chat_charter_from_bytes (charter_bytes, grid, error);
      if (!charter)
        return NULL;
      InfChatPlace *place = inf_chat_place_new (charter);
      g_ptr_array_add (places, place);
      if (read_people (place, people))
        continue;
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "a room with people that can't be");
      return NULL;
    }
  return g_steal_pointer (&places);
}

/* Finding rooms: at the node that the table names, else at all members that are there */

typedef struct
{
  InfJobContext *context;
  InfGridId grid;
  char *name;         /* NULL for all rooms */
  GPtrArray *waiting; /* of InfPeerInfo: to be asked */
  GPtrArray *places;
  GCancellable *cancellable; /* of the questions under way */
  guint n_asked;
  guint n_silent; /* who gave no answer that can be read */
  guint timer;
  guint head_start; /* a timer; 0 once everybody is asked */
  gboolean is_over;
} Search;

typedef struct
{
  GTask *task;
  InfEndpoint *server;
  char *name;
} Question;

static void
search_free (gpointer data)
{
  Search *search = data;

  inf_job_context_unref (search->context);
  g_free (search->name);
  g_ptr_array_unref (search->waiting);
  g_clear_pointer (&search->places, g_ptr_array_unref);
  g_object_unref (search->cancellable);
  g_free (search);
}

static void
finish_search (GTask *task)
{
  Search *search = g_task_get_task_data (task);

  if (search->is_over)
    return;
  search->is_over = TRUE;
  g_clear_handle_id (&search->timer, g_source_remove);
  g_clear_handle_id (&search->head_start, g_source_remove);
  g_task_return_pointer (task, g_steal_pointer (&search->places),
                         (GDestroyNotify)g_ptr_array_unref);
  g_cancellable_cancel (search->cancellable);
}

static gboolean
on_grace_over (gpointer user_data)
{
  Search *search = g_task_get_task_data (user_data);

  search->timer = 0;
  finish_search (user_data);
  return G_SOURCE_REMOVE;
}

static void ask_next (GTask *task);

static gboolean
is_there (const InfPeerInfo *info)
{
  return info->is_self || info->state == INF_PEER_ALIVE || info->state == INF_PEER_SUSPECT;
}

static gboolean
ask_everybody (gpointer user_data)
{
  Search *search = g_task_get_task_data (user_data);
  g_autoptr (GPtrArray) peers = inf_gossip_list (search->context->gossip);

  g_clear_handle_id (&search->head_start, g_source_remove);
  for (guint i = 0; i < peers->len; i++)
    if (is_there (peers->pdata[i]))
      g_ptr_array_add (search->waiting, inf_peer_info_ref (peers->pdata[i]));
  ask_next (user_data);
  return G_SOURCE_REMOVE;
}

static void
take_places (Search *search, Question *question, GPtrArray *places)
{
  while (places->len > 0)
    {
      InfChatPlace *place = g_ptr_array_steal_index (places, 0);
      place->server = inf_endpoint_ref (question->server);
      place->server_name = g_strdup (question->name);
      g_ptr_array_add (search->places, place);
    }
}

static void
on_answered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Question *question = user_data;
  g_autoptr (GTask) task = question->task;
  Search *search = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply = inf_links_call_finish (INF_LINKS (source), result, &error);
  g_autoptr (GPtrArray) places
      = reply ? inf_chat_places_decode (reply, &search->grid, &error) : NULL;

  search->n_asked--;
  if (places && !search->is_over)
    take_places (search, question, places);
  else if (!search->is_over)
    {
      search->n_silent++;
      g_debug ("chat: %s: %s", question->name, error->message);
    }
  inf_endpoint_unref (question->server);
  g_free (question->name);
  if (search->is_over)
    return;
  if (search->name && !search->timer && inf_chat_places_choose (search->places, search->name))
    search->timer = g_timeout_add_full (G_PRIORITY_DEFAULT, GRACE_MS, on_grace_over,
                                        g_object_ref (task), g_object_unref);
  ask_next (task);
}

static void
ask_next (GTask *task)
{
  Search *search = g_task_get_task_data (task);

  while (search->waiting->len > 0 && search->n_asked < MAX_ASKED_AT_ONCE)
    {
      g_autoptr (InfPeerInfo) info = g_ptr_array_steal_index_fast (search->waiting, 0);
      Question *question = g_new (Question, 1);
      *question = (Question){ g_object_ref (task),
                              inf_endpoint_new (&info->id, (const char *const *)info->addresses),
                              g_strdup (info->name) };
      search->n_asked++;
      inf_links_call_async (search->context->links, question->server, INF_METHOD_CHAT_ROOMS, NULL,
                            ASK_TIMEOUT_MS, search->cancellable, on_answered, question);
    }
  if (search->n_asked > 0)
    return;
  if (search->head_start && !inf_chat_places_choose (search->places, search->name))
    ask_everybody (task);
  else
    finish_search (task);
}

static void
on_table_answered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Search *search = g_task_get_task_data (task);
  g_auto (InfDhtEntry) entry = { 0 };
  g_autoptr (InfPeerInfo) server = NULL;

  if (inf_dht_finish (result, &entry, NULL) && entry.item.value)
    server = inf_gossip_lookup (search->context->gossip, &entry.item.writer);
  if (!search->head_start)
    return;
  if (server && is_there (server))
    g_ptr_array_add (search->waiting, g_steal_pointer (&server));
  ask_next (task);
}

/**
 * inf_chat_announce:
 * @table: the grid's table
 * @name: a room that this node serves
 *
 * Says so in the table, if that can be written; the room is found without it too.
 */
void
inf_chat_announce (InfDht *table, const char *name)
{
  g_autofree char *key = g_strconcat (KEY_PREFIX, name, NULL);
  g_autoptr (GBytes) nothing = g_bytes_new (NULL, 0);

  inf_dht_put_async (table, key, nothing, KEY_TTL_S, NULL, NULL, NULL, NULL);
}

/**
 * inf_chat_find_async:
 * @context: what nodes work with
 * @table: (nullable): with a @name, where to look first
 * @name: (nullable): a room's name: the search ends soon after it was found; %NULL for all rooms
 * @callback: when it is over, after some seconds at most
 * @user_data: for @callback
 *
 * Unless @table leads to the room, asks every member that is there, this node too.
 */
void
inf_chat_find_async (InfJobContext *context, InfDht *table, const InfGridId *grid, const char *name,
                     GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  Search *search = g_new0 (Search, 1);

  search->context = inf_job_context_ref (context);
  search->grid = *grid;
  search->name = g_strdup (name);
  search->waiting = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_peer_info_unref);
  search->places = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_chat_place_free);
  search->cancellable = g_cancellable_new ();
  g_task_set_task_data (task, search, search_free);
  if (!table)
    {
      ask_everybody (task);
      return;
    }
  g_autofree char *key = g_strconcat (KEY_PREFIX, name, NULL);
  search->head_start = g_timeout_add_full (G_PRIORITY_DEFAULT, HEAD_START_MS, ask_everybody,
                                           g_object_ref (task), g_object_unref);
  inf_dht_get_async (table, key, FALSE, search->cancellable, on_table_answered,
                     g_object_ref (task));
}

/**
 * inf_chat_find_finish:
 * @ret_is_sure: (out) (optional): whether all have answered, so that there is no other room
 *
 * Returns: (transfer full) (element-type InfChatPlace): where rooms are open
 */
GPtrArray *
inf_chat_find_finish (GAsyncResult *result, gboolean *ret_is_sure)
{
  const Search *search = g_task_get_task_data (G_TASK (result));

  if (ret_is_sure)
    *ret_is_sure = search->n_silent == 0;
  return g_task_propagate_pointer (G_TASK (result), NULL);
}
