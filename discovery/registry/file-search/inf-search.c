#include "discovery/registry/file-search/inf-search.h"

#include "discovery/registry/inf-registry-messages.h"

/* Supernodes are asked first, by one multicast where that reaches them; then, if they don't know
 * something of each term, members. As a datagram may be lost, whoever says nothing is asked again
 * after a while, and after twice as long each time. */
typedef enum
{
  ROUND_SUPERNODES,
  ROUND_MEMBERS,
  N_ROUNDS,
} Round;

#define PATIENCE_US (100 * G_TIME_SPAN_MILLISECOND)
static const guint max_asked[N_ROUNDS] = { [ROUND_SUPERNODES] = 4, [ROUND_MEMBERS] = 3 };

typedef struct
{
  InfPeerId id;
  Round round;
  gboolean hears_multicast;
  gboolean has_answered;
} Peer;

struct _InfSearch
{
  char **terms;
  GArray *peers;     /* of Peer */
  GHashTable *found; /* set of InfResource */
  guint known;       /* a bit for each term that something was found for */
  gboolean has_more;

  Round round;
  guint n_asked;  /* how often in this round */
  gint64 next_us; /* when to ask again, or to give up */
};

G_STATIC_ASSERT (INF_SEARCH_MAX_TERMS < 32);

static guint
hash_resource (gconstpointer resource)
{
  return inf_object_id_hash (&((const InfResource *)resource)->id);
}

static gboolean
is_same_resource (gconstpointer a, gconstpointer b)
{
  const InfResource *one = a, *other = b;

  return inf_object_id_equal (&one->id, &other->id) && inf_peer_id_equal (&one->peer, &other->peer)
         && g_str_equal (one->address, other->address);
}

/**
 * inf_search_new:
 * @terms: (array zero-terminated=1): as inf_search_check_terms() takes them
 *
 * Returns: (transfer full): a search that nobody has been asked for
 */
InfSearch *
inf_search_new (const char *const *terms)
{
  InfSearch *search = g_new0 (InfSearch, 1);

  search->terms = g_strdupv ((char **)terms);
  search->peers = g_array_new (FALSE, FALSE, sizeof (Peer));
  search->found = g_hash_table_new_full (hash_resource, is_same_resource,
                                         (GDestroyNotify)inf_resource_unref, NULL);
  return search;
}

void
inf_search_free (InfSearch *search)
{
  if (!search)
    return;
  g_strfreev (search->terms);
  g_array_unref (search->peers);
  g_hash_table_unref (search->found);
  g_free (search);
}

/**
 * inf_search_add_peer:
 * @search: a new search
 * @id: whom it can ask
 * @is_supernode: whether that is one
 * @hears_multicast: whether a multicast is worth a try
 */
void
inf_search_add_peer (InfSearch *search, const InfPeerId *id, gboolean is_supernode,
                     gboolean hears_multicast)
{
  const Peer peer = {
    .id = *id,
    .round = is_supernode ? ROUND_SUPERNODES : ROUND_MEMBERS,
    .hears_multicast = is_supernode && hears_multicast,
  };

  g_array_append_val (search->peers, peer);
}

/**
 * inf_search_add_found:
 * @found: (element-type InfResource): what somebody knows; what was not asked for is passed over
 * @has_more: whether they know more than that
 */
void
inf_search_add_found (InfSearch *search, GPtrArray *found, gboolean has_more)
{
  search->has_more |= has_more;
  for (guint i = 0; i < found->len; i++)
    {
      InfResource *resource = found->pdata[i];
      guint matches = 0;
      for (guint j = 0; search->terms[j]; j++)
        matches |= inf_resource_matches (resource, search->terms[j]) ? 1u << j : 0;
      search->known |= matches;
      if (matches && g_hash_table_size (search->found) < INF_SEARCH_MAX_TOLD)
        g_hash_table_add (search->found, inf_resource_ref (resource));
      else if (matches && !g_hash_table_contains (search->found, resource))
        search->has_more = TRUE;
    }
}

/**
 * inf_search_take_answer:
 * @from: who answers; whoever was not asked is not heard
 * @found: (element-type InfResource): what they know
 * @has_more: whether they know more than that
 *
 * Returns: whether a multicast seems to have missed them, as they were asked again
 */
gboolean
inf_search_take_answer (InfSearch *search, const InfPeerId *from, GPtrArray *found,
                        gboolean has_more)
{
  for (guint i = 0; i < search->peers->len; i++)
    {
      Peer *peer = &g_array_index (search->peers, Peer, i);
      if (!inf_peer_id_equal (&peer->id, from) || peer->round > search->round || peer->has_answered)
        continue;
      peer->has_answered = TRUE;
      inf_search_add_found (search, found, has_more);
      return peer->hears_multicast && search->n_asked > 1;
    }
  return FALSE;
}

static void
ask_silent_peers (InfSearch *search, gint64 now_us, GArray *to, gboolean *ret_is_multicast)
{
  guint n_listening = 0;

  for (guint i = 0; i < search->peers->len && search->n_asked == 0; i++)
    {
      const Peer *peer = &g_array_index (search->peers, Peer, i);
      n_listening += peer->round == search->round && peer->hears_multicast;
    }
  *ret_is_multicast = n_listening > 1;
  for (guint i = 0; i < search->peers->len; i++)
    {
      const Peer *peer = &g_array_index (search->peers, Peer, i);
      if (peer->round == search->round && !peer->has_answered
          && !(*ret_is_multicast && peer->hears_multicast))
        g_array_append_val (to, peer->id);
    }
  search->next_us = now_us + (PATIENCE_US << search->n_asked);
  search->n_asked++;
}

static gboolean
is_waiting (const InfSearch *search)
{
  for (guint i = 0; i < search->peers->len; i++)
    {
      const Peer *peer = &g_array_index (search->peers, Peer, i);
      if (peer->round == search->round && !peer->has_answered)
        return TRUE;
    }
  return FALSE;
}

/**
 * inf_search_go_on:
 * @now_us: the time
 * @to: (element-type InfPeerId): where to add whom to ask now
 * @ret_is_multicast: (out): whether to call out to all supernodes too
 *
 * Returns: whether it is not over yet
 */
gboolean
inf_search_go_on (InfSearch *search, gint64 now_us, GArray *to, gboolean *ret_is_multicast)
{
  const guint all = (1u << g_strv_length (search->terms)) - 1;

  *ret_is_multicast = FALSE;
  for (; search->round < N_ROUNDS; search->round++, search->n_asked = 0, search->next_us = 0)
    {
      gboolean has_time = search->n_asked < max_asked[search->round] || now_us < search->next_us;
      if (is_waiting (search) && has_time)
        {
          if (now_us >= search->next_us)
            ask_silent_peers (search, now_us, to, ret_is_multicast);
          return TRUE;
        }
      if (search->known == all)
        return FALSE;
    }
  return FALSE;
}

/* Returns: (transfer full) (element-type InfPeerId): whom its multicast is for */
GArray *
inf_search_list_listeners (const InfSearch *search)
{
  GArray *ids = g_array_new (FALSE, FALSE, sizeof (InfPeerId));

  for (guint i = 0; i < search->peers->len; i++)
    if (g_array_index (search->peers, Peer, i).hears_multicast)
      g_array_append_val (ids, g_array_index (search->peers, Peer, i).id);
  return ids;
}

/**
 * inf_search_get_deadline_us:
 * @search: a search that is not over
 *
 * Returns: when to call inf_search_go_on(), if no answer comes before
 */
gint64
inf_search_get_deadline_us (const InfSearch *search)
{
  return search->next_us;
}

/**
 * inf_search_get_found:
 * @ret_has_more: (out): whether there is more than that
 *
 * Returns: (transfer container) (element-type InfResource): what was found, while there is @search
 */
GPtrArray *
inf_search_get_found (const InfSearch *search, gboolean *ret_has_more)
{
  GPtrArray *list = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer resource;

  *ret_has_more = search->has_more;
  g_hash_table_iter_init (&iter, search->found);
  while (g_hash_table_iter_next (&iter, &resource, NULL))
    g_ptr_array_add (list, resource);
  return list;
}
