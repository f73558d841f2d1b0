#include "discovery/registry/file-search/inf-search.h"

#include "common/inf-backoff.h"
#include "discovery/registry/inf-registry-messages.h"

/* A search has two rounds. It first queries the supernodes, which index the grid's shared files,
 * by multicast where possible. If a term still has no match, it then queries other nodes.
 * Datagrams can be lost, so queries are retried with exponential backoff. */
typedef enum
{
  ROUND_SUPERNODES,
  ROUND_MEMBERS,
  N_ROUNDS,
} Round;

static const InfBackoff backoff
    = { .first_us = 100 * G_TIME_SPAN_MILLISECOND, .factor = 2, .max_us = G_TIME_SPAN_MINUTE };
static const guint max_attempts[N_ROUNDS] = { [ROUND_SUPERNODES] = 4, [ROUND_MEMBERS] = 3 };

typedef struct
{
  InfPeerId id;
  Round round;
  gboolean receives_multicast;
  gboolean has_responded;
} Peer;

struct _InfSearch
{
  char **terms;
  GArray *peers;       /* Peer: the nodes to query */
  GHashTable *found;   /* set of InfResource: the matching files so far */
  guint matched_terms; /* bit mask of the terms that have a match */
  gboolean has_more;

  Round round;
  guint n_attempts; /* the number of attempts in this round */
  gint64 next_us;   /* when to resend the query or stop waiting */
};

G_STATIC_ASSERT (INF_SEARCH_MAX_TERMS < 32);

static guint
hash_resource (gconstpointer data)
{
  const InfResource *resource = data;

  return inf_object_id_hash (&resource->id) ^ g_str_hash (resource->name);
}

static gboolean
is_same_resource (gconstpointer a, gconstpointer b)
{
  const InfResource *one = a, *other = b;

  return inf_object_id_equal (&one->id, &other->id) && inf_peer_id_equal (&one->peer, &other->peer)
         && g_str_equal (one->address, other->address) && g_str_equal (one->name, other->name);
}

/**
 * inf_search_new:
 * @terms: (array zero-terminated=1): must pass inf_search_check_terms()
 *
 * Returns: (transfer full): a search that has not started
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
 * @receives_multicast: whether multicast is expected to reach the peer
 *
 * Adds a peer to query. Call this before the search starts.
 */
void
inf_search_add_peer (InfSearch *search, const InfPeerId *id, gboolean is_supernode,
                     gboolean receives_multicast)
{
  const Peer peer = {
    .id = *id,
    .round = is_supernode ? ROUND_SUPERNODES : ROUND_MEMBERS,
    .receives_multicast = is_supernode && receives_multicast,
  };

  g_array_append_val (search->peers, peer);
}

/**
 * inf_search_add_found:
 * @found: (element-type InfResource): files to add to the results; files that match no term are
 *   ignored
 * @has_more: whether @found was truncated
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
      search->matched_terms |= matches;
      if (matches && g_hash_table_size (search->found) < INF_SEARCH_MAX_RESULTS)
        g_hash_table_add (search->found, inf_resource_ref (resource));
      else if (matches && !g_hash_table_contains (search->found, resource))
        search->has_more = TRUE;
    }
}

/**
 * inf_search_handle_response:
 * @from: the sender; duplicate responses and those from peers that were not queried are ignored
 * @found: (element-type InfResource): the files in the response
 * @has_more: whether @found was truncated
 *
 * Returns: whether the peer responded only after a retry, which suggests that multicast does not
 *   reach it
 */
gboolean
inf_search_handle_response (InfSearch *search, const InfPeerId *from, GPtrArray *found,
                            gboolean has_more)
{
  for (guint i = 0; i < search->peers->len; i++)
    {
      Peer *peer = &g_array_index (search->peers, Peer, i);
      if (!inf_peer_id_equal (&peer->id, from) || peer->round > search->round
          || peer->has_responded)
        continue;
      peer->has_responded = TRUE;
      inf_search_add_found (search, found, has_more);
      return peer->receives_multicast && search->n_attempts > 1;
    }
  return FALSE;
}

static void
query_pending_peers (InfSearch *search, gint64 now_us, GArray *to, gboolean *ret_is_multicast)
{
  guint n_listening = 0;

  for (guint i = 0; i < search->peers->len && search->n_attempts == 0; i++)
    {
      const Peer *peer = &g_array_index (search->peers, Peer, i);
      n_listening += peer->round == search->round && peer->receives_multicast;
    }
  *ret_is_multicast = n_listening > 1;
  for (guint i = 0; i < search->peers->len; i++)
    {
      const Peer *peer = &g_array_index (search->peers, Peer, i);
      if (peer->round == search->round && !peer->has_responded
          && !(*ret_is_multicast && peer->receives_multicast))
        g_array_append_val (to, peer->id);
    }
  search->next_us = now_us + inf_backoff_get_delay_us (&backoff, search->n_attempts++);
}

static gboolean
is_waiting (const InfSearch *search)
{
  for (guint i = 0; i < search->peers->len; i++)
    {
      const Peer *peer = &g_array_index (search->peers, Peer, i);
      if (peer->round == search->round && !peer->has_responded)
        return TRUE;
    }
  return FALSE;
}

/**
 * inf_search_advance:
 * @to: (element-type InfPeerId): receives the peers to query by unicast now
 * @ret_is_multicast: (out): whether to also send a multicast query to the supernodes
 *
 * Returns: %FALSE if the search has finished
 */
gboolean
inf_search_advance (InfSearch *search, gint64 now_us, GArray *to, gboolean *ret_is_multicast)
{
  const guint all = (1u << g_strv_length (search->terms)) - 1;

  *ret_is_multicast = FALSE;
  for (; search->round < N_ROUNDS; search->round++, search->n_attempts = 0, search->next_us = 0)
    {
      gboolean has_time
          = search->n_attempts < max_attempts[search->round] || now_us < search->next_us;
      if (is_waiting (search) && has_time)
        {
          if (now_us >= search->next_us)
            query_pending_peers (search, now_us, to, ret_is_multicast);
          return TRUE;
        }
      if (search->matched_terms == all)
        return FALSE;
    }
  return FALSE;
}

/* Returns: (transfer full) (element-type InfPeerId): the recipients of the multicast query */
GArray *
inf_search_list_listeners (const InfSearch *search)
{
  GArray *ids = g_array_new (FALSE, FALSE, sizeof (InfPeerId));

  for (guint i = 0; i < search->peers->len; i++)
    if (g_array_index (search->peers, Peer, i).receives_multicast)
      g_array_append_val (ids, g_array_index (search->peers, Peer, i).id);
  return ids;
}

/**
 * inf_search_get_deadline_us:
 *
 * Returns: the time at which to call inf_search_advance() if no response arrives first; valid only
 *   while the search is running
 */
gint64
inf_search_get_deadline_us (const InfSearch *search)
{
  return search->next_us;
}

/**
 * inf_search_get_found:
 * @ret_has_more: (out): whether the results were truncated
 *
 * Returns: (transfer container) (element-type InfResource): the results, which @search owns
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
