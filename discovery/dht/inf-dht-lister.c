#include "discovery/dht/inf-dht-lister.h"

/* The first round asks two replicas of each shard. If one fails, is not current or is not
 * confirmed, the next rounds ask all five. */
#define MAX_ROUNDS 4

/* A replica can sign new keys forever. This limits its full pages of keys that no other replica
 * has. The refill is slower than the slowest page, so every listing ends. */
static const InfRate unconfirmed_page_rate = { .per_s = 1.0 / 600, .burst = 32 };

struct _InfDhtLister
{
  InfDhtContext *context;
  GHashTable *listings; /* a set */
};

typedef struct
{
  InfDhtLister *lister;
  char *prefix;
  char *after;
  InfDhtPageFunc func;
  gpointer user_data;
  guint n_rounds;
  guint n_pending;
  GHashTable *parts; /* InfDhtPeer → Part, of the current round */
  GPtrArray *failed; /* of InfDhtPeer */
} Listing;

/* The share of one peer. */
typedef struct
{
  Listing *listing;
  InfDhtPeer *peer;
  InfDhtShardSet shards;
  InfDhtListReply *reply;
  const char *last_key; /* of a full reply, which more keys may follow; otherwise NULL */
} Part;

/* The result of a round. */
typedef struct
{
  GHashTable *n_senders; /* header → how many peers have sent it */
  GHashTable *decoded;   /* header → InfDhtItem */
  GTree *newest;         /* key → InfDhtItem */
  const char *limit;     /* the last key that every part covers; NULL if they cover all */
  InfDhtShardSet covered;
  gboolean has_failure;
  gboolean is_truncated; /* the further keys of a peer are ignored */
  gboolean is_current;
  gboolean is_stale;
} Merge;

static void
page_clear (gpointer page)
{
  g_array_unref (((InfDhtPage *)page)->keys);
  g_free (((InfDhtPage *)page)->next);
}

InfDhtPage *
inf_dht_page_ref (InfDhtPage *page)
{
  return g_rc_box_acquire (page);
}

void
inf_dht_page_unref (InfDhtPage *page)
{
  g_rc_box_release_full (page, page_clear);
}

static void
listed_key_clear (gpointer listed)
{
  g_free (((InfDhtListedKey *)listed)->key);
}

static void
part_free (gpointer part)
{
  inf_record_unref (((Part *)part)->reply);
  g_free (part);
}

static void
listing_free (gpointer data)
{
  Listing *listing = data;

  if (listing->func)
    {
      g_autoptr (GError) error = g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE,
                                                      "this node is disconnecting from the grid");

      listing->func (NULL, error, listing->user_data);
    }
  g_hash_table_unref (listing->parts);
  g_ptr_array_unref (listing->failed);
  g_free (listing->prefix);
  g_free (listing->after);
  g_free (listing);
}

static GBytes *
get_header (const Part *part, guint i)
{
  return ((InfDhtCopy *)part->reply->items->pdata[i])->header;
}

static void
count_senders (gpointer peer, gpointer data, gpointer user_data)
{
  const Part *part = data;
  Merge *merge = user_data;
  g_autoptr (GHashTable) counted = g_hash_table_new (g_bytes_hash, g_bytes_equal);

  for (guint i = 0; part->reply && i < part->reply->items->len; i++)
    {
      GBytes *header = get_header (part, i);
      guint n_senders = GPOINTER_TO_UINT (g_hash_table_lookup (merge->n_senders, header));

      if (g_hash_table_add (counted, header))
        g_hash_table_insert (merge->n_senders, header, GUINT_TO_POINTER (n_senders + 1));
    }
}

/* Signatures are slow to check. One lying replica cannot forge a header that two have sent.
 *
 * Returns: (transfer none) (nullable): the item */
static InfDhtItem *
decode_header (Merge *merge, InfDhtContext *context, GBytes *header)
{
  InfDhtItem *item = g_hash_table_lookup (merge->decoded, header);
  guint n_senders = GPOINTER_TO_UINT (g_hash_table_lookup (merge->n_senders, header));

  if (!item)
    {
      item = inf_dht_item_decode (context->signer, header, n_senders < 2, NULL);
      if (item)
        g_hash_table_insert (merge->decoded, header, item);
    }
  return item;
}

static gboolean
is_valid_part (const Part *part, Merge *merge)
{
  const Listing *listing = part->listing;
  const char *previous = listing->after;

  for (guint i = 0; part->reply && i < part->reply->items->len; i++)
    {
      const InfDhtItem *item
          = decode_header (merge, listing->lister->context, get_header (part, i));

      if (!item || !g_str_has_prefix (item->key, listing->prefix)
          || strcmp (item->key, previous) <= 0)
        return FALSE;
      previous = item->key;
    }
  return part->reply != NULL;
}

static void
merge_part (gpointer peer, gpointer data, gpointer user_data)
{
  Part *part = data;
  Merge *merge = user_data;
  gint64 now_unix_us = inf_dht_peers_get_grid_time (part->listing->lister->context->peers);

  if (!is_valid_part (part, merge))
    {
      g_ptr_array_add (part->listing->failed, peer);
      merge->has_failure = TRUE;
      return;
    }
  for (guint i = 0; i < part->reply->items->len; i++)
    {
      InfDhtItem *item = g_hash_table_lookup (merge->decoded, get_header (part, i));

      if (item->version <= now_unix_us + INF_DHT_MAX_CLOCK_SKEW_US
          && inf_dht_item_supersedes (item, g_tree_lookup (merge->newest, item->key)))
        g_tree_replace (merge->newest, item->key, item);
      if (i + 1 == INF_DHT_LIST_MAX_ITEMS)
        part->last_key = item->key;
    }
  inf_dht_shard_set_add_all (&merge->covered, &part->shards);
  merge->is_current &= part->reply->is_current;
  merge->is_stale &= part->reply->is_stale;
}

/* Returns: (nullable): the full part that ends first. All other parts cover its range of keys. */
static Part *
find_limiting_part (Listing *listing)
{
  GHashTableIter iter;
  Part *part, *first = NULL;

  g_hash_table_iter_init (&iter, listing->parts);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&part))
    if (part->last_key && (!first || strcmp (part->last_key, first->last_key) < 0))
      first = part;
  return first;
}

/* Returns: whether other replicas have sent at least half of the items of @part too */
static gboolean
is_confirmed (const Part *part, const Merge *merge)
{
  guint n_confirmed = 0;

  for (guint i = 0; i < part->reply->items->len; i++)
    n_confirmed
        += GPOINTER_TO_UINT (g_hash_table_lookup (merge->n_senders, get_header (part, i))) > 1;
  return part->peer->is_self || 2 * n_confirmed >= part->reply->items->len;
}

static void
choose_limit (Listing *listing, Merge *merge)
{
  gint64 now_us = inf_dht_port_get_monotonic_time (&listing->lister->context->port);
  Part *part;

  while (
      (part = find_limiting_part (listing)) && !is_confirmed (part, merge)
      && !inf_rate_limiter_take (&part->peer->unconfirmed_pages, unconfirmed_page_rate, 1, now_us))
    {
      part->last_key = NULL;
      merge->is_truncated = TRUE;
    }
  merge->limit = part ? part->last_key : NULL;
}

static InfDhtPage *
make_page (InfDhtContext *context, const Merge *merge)
{
  InfDhtPage *page = g_rc_box_new0 (InfDhtPage);
  gint64 now_unix_us = inf_dht_peers_get_grid_time (context->peers);
  const char *limit = merge->limit;

  page->keys = g_array_new (FALSE, FALSE, sizeof (InfDhtListedKey));
  g_array_set_clear_func (page->keys, listed_key_clear);
  for (GTreeNode *node = g_tree_node_first (merge->newest); node; node = g_tree_node_next (node))
    {
      const InfDhtItem *item = g_tree_node_value (node);

      if (limit && strcmp (item->key, limit) > 0)
        break;
      if (inf_dht_item_is_live (item, now_unix_us))
        g_array_append_val (page->keys, ((InfDhtListedKey){ g_strdup (item->key), item->version }));
      if (page->keys->len == INF_DHT_PAGE_MAX_KEYS)
        limit = item->key;
    }
  page->next = g_strdup (limit);
  page->is_incomplete = merge->is_stale || merge->is_truncated;
  for (guint shard = 0; shard < INF_DHT_N_SHARDS && !page->is_incomplete; shard++)
    page->is_incomplete = !inf_dht_shard_set_contains (&merge->covered, shard)
                          || inf_dht_peers_are_replicas_offline (context->peers, shard);
  return page;
}

static void begin_round (Listing *listing);

static void
end_round (Listing *listing)
{
  g_autoptr (GHashTable) n_senders = g_hash_table_new (g_bytes_hash, g_bytes_equal);
  g_autoptr (GHashTable) decoded
      = g_hash_table_new_full (g_bytes_hash, g_bytes_equal, NULL, inf_record_unref);
  g_autoptr (GTree) newest = g_tree_new ((GCompareFunc)strcmp);
  Merge merge = { n_senders, decoded, newest, .is_current = TRUE, .is_stale = TRUE };

  g_hash_table_foreach (listing->parts, count_senders, &merge);
  g_hash_table_foreach (listing->parts, merge_part, &merge);
  const Part *limiting = find_limiting_part (listing);
  gboolean is_certain = merge.is_current && (!limiting || is_confirmed (limiting, &merge));
  if (listing->n_rounds < MAX_ROUNDS
      && (merge.has_failure || (listing->n_rounds == 1 && !is_certain)))
    {
      begin_round (listing);
      return;
    }
  choose_limit (listing, &merge);
  g_autoptr (InfDhtPage) page = make_page (listing->lister->context, &merge);
  g_steal_pointer (&listing->func) (page, NULL, listing->user_data);
  g_hash_table_remove (listing->lister->listings, listing);
}

static void
on_reply (gpointer reply, gpointer data)
{
  Part *part = data;

  if (reply)
    part->reply = inf_record_ref (reply);
  else
    inf_dht_peers_set_reachable (part->listing->lister->context->peers, part->peer, FALSE);
  if (--part->listing->n_pending == 0)
    end_round (part->listing);
}

static void
assign_shard (Listing *listing, guint shard)
{
  const GPtrArray *order = inf_dht_peers_get_order (listing->lister->context->peers, shard);
  guint n_replicas = listing->n_rounds == 1 ? INF_DHT_QUORUM : INF_DHT_N_REPLICAS;

  for (guint i = 0; i < order->len && n_replicas > 0; i++)
    {
      InfDhtPeer *peer = order->pdata[i];
      Part *part = g_hash_table_lookup (listing->parts, peer);

      if (peer->is_unreachable || g_ptr_array_find (listing->failed, peer, NULL))
        continue;
      if (!part)
        {
          part = g_memdup2 (&(Part){ listing, peer }, sizeof *part);
          g_hash_table_insert (listing->parts, peer, part);
        }
      inf_dht_shard_set_add (&part->shards, shard);
      n_replicas -= inf_dht_peer_is_usable (peer);
    }
}

static void
send_part (gpointer peer, gpointer data, gpointer user_data)
{
  Part *part = data;
  const InfDhtPort *port = &part->listing->lister->context->port;
  const InfDhtListRequest request = { part->shards, part->listing->prefix, part->listing->after };

  port->call (&part->peer->id, &inf_dht_list_method, &request, on_reply, part, port->user_data);
}

static void
begin_round (Listing *listing)
{
  listing->n_rounds++;
  g_hash_table_remove_all (listing->parts);
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    assign_shard (listing, shard);
  listing->n_pending = g_hash_table_size (listing->parts);
  g_hash_table_foreach (listing->parts, send_part, NULL);
  if (listing->n_pending == 0)
    end_round (listing);
}

/* @prefix and @after may be empty. */
void
inf_dht_lister_list (InfDhtLister *self, const char *prefix, const char *after, InfDhtPageFunc func,
                     gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  if ((*prefix && !inf_dht_key_check (prefix, &error))
      || (*after && !inf_dht_key_check (after, &error)))
    {
      func (NULL, error, user_data);
      return;
    }
  Listing *listing = g_new0 (Listing, 1);
  *listing = (Listing){ self, g_strdup (prefix), g_strdup (after), func, user_data };
  listing->parts = g_hash_table_new_full (NULL, NULL, NULL, part_free);
  listing->failed = g_ptr_array_new ();
  g_hash_table_add (self->listings, listing);
  begin_round (listing);
}

InfDhtLister *
inf_dht_lister_new (InfDhtContext *context)
{
  InfDhtLister *self = g_new0 (InfDhtLister, 1);

  self->context = context;
  self->listings = g_hash_table_new_full (NULL, NULL, listing_free, NULL);
  return self;
}

/* Fails the running listings with #INF_ERROR_UNREACHABLE. */
void
inf_dht_lister_free (InfDhtLister *self)
{
  g_hash_table_unref (self->listings);
  g_free (self);
}
