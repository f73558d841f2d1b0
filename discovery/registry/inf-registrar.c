#include "discovery/registry/inf-registrar.h"

#include "common/inf-error.h"
#include "common/inf-rate-limiter.h"

/* Rate limits for incoming searches, in search terms per second, for one node and for all nodes
 * together. The total limit keeps the main loop responsive. Excess queries are dropped and the
 * sender retries them shortly. */
static const InfRate node_rate = { .per_s = 500, .burst = 500 };
static const InfRate total_rate = { .per_s = 4000, .burst = 4000 };
/* Searching this many bytes of names counts as one more term. */
#define TERM_COST_BYTES (256 * 1024)

struct _InfRegistrar
{
  InfResourceTable *table;
  GHashTable *last_update_us; /* InfPeerId → gint64: when the node last sent an update */

  GHashTable *limiters; /* InfPeerId → InfRateLimiter */
  gint64 all_full_us;   /* when all of @limiters are full again, and can be dropped */
  InfRateLimiter total;
};

/**
 * inf_registrar_new:
 * @table: (transfer none): stores the files that other nodes register; must outlive the registrar
 *
 * Returns: (transfer full): a new registrar
 */
InfRegistrar *
inf_registrar_new (InfResourceTable *table)
{
  InfRegistrar *registrar = g_new0 (InfRegistrar, 1);

  registrar->table = table;
  registrar->last_update_us
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  registrar->limiters = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  return registrar;
}

void
inf_registrar_free (InfRegistrar *registrar)
{
  if (!registrar)
    return;
  g_hash_table_unref (registrar->last_update_us);
  g_hash_table_unref (registrar->limiters);
  g_free (registrar);
}

static InfResource *
copy_for_peer (const InfResource *received, const InfPeerId *peer)
{
  InfResource draft = *received;

  draft.peer = *peer;
  return inf_resource_new (&draft);
}

/**
 * inf_registrar_apply_update:
 * @from: the live node that sent @update
 * @ret_n_registered: (out): the number of files now registered for @from
 * @error: #INF_ERROR_TOO_LARGE if the index is full
 *
 * Applies a change to the list of files that @from shares. On failure, all files of @from are
 * removed from the index.
 */
gboolean
inf_registrar_apply_update (InfRegistrar *registrar, const InfPeerId *from,
                            const InfRegistryUpdate *update, gint64 now_us, guint *ret_n_registered,
                            GError **error)
{
  if (update->is_reset)
    inf_resource_table_drop (registrar->table, from);
  g_hash_table_replace (registrar->last_update_us, inf_peer_id_copy (from),
                        g_memdup2 (&now_us, sizeof now_us));
  for (guint i = 0; i < update->gone->len; i++)
    {
      g_autoptr (InfResource) resource = copy_for_peer (update->gone->pdata[i], from);
      inf_resource_table_remove (registrar->table, resource);
    }
  for (guint i = 0; i < update->shared->len; i++)
    {
      g_autoptr (InfResource) resource = copy_for_peer (update->shared->pdata[i], from);
      if (inf_resource_table_put (registrar->table, resource))
        continue;
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "the registry is full (the limit is %u files in total and %u per node)",
                   INF_RESOURCE_TABLE_MAX, INF_RESOURCE_TABLE_MAX_OF_PEER);
      inf_registrar_remove_member (registrar, from);
      return FALSE;
    }
  *ret_n_registered = inf_resource_table_count (registrar->table, from);
  return TRUE;
}

/**
 * inf_registrar_remove_member:
 *
 * Removes all shared files that the node @id has registered.
 */
void
inf_registrar_remove_member (InfRegistrar *registrar, const InfPeerId *id)
{
  if (g_hash_table_remove (registrar->last_update_us, id))
    inf_resource_table_drop (registrar->table, id);
}

/**
 * inf_registrar_expire:
 *
 * Removes the shared files of all nodes whose last update arrived before @before_us. Pass
 * %G_MAXINT64 to remove the files of every node that has registered.
 */
void
inf_registrar_expire (InfRegistrar *registrar, gint64 before_us)
{
  GHashTableIter iter;
  gpointer id, last_update_us;

  g_hash_table_iter_init (&iter, registrar->last_update_us);
  while (g_hash_table_iter_next (&iter, &id, &last_update_us))
    if (*(gint64 *)last_update_us < before_us)
      {
        inf_resource_table_drop (registrar->table, id);
        g_hash_table_iter_remove (&iter);
      }
}

static gboolean
check_rate_limit (InfRegistrar *registrar, const InfPeerId *from, guint n_terms, gint64 now_us)
{
  if (now_us >= registrar->all_full_us)
    g_hash_table_remove_all (registrar->limiters);
  const InfRateLimiter *known = g_hash_table_lookup (registrar->limiters, from);
  InfRateLimiter own = known ? *known : (InfRateLimiter){ 0 };

  if (!inf_rate_limiter_take (&own, node_rate, n_terms, now_us)
      || !inf_rate_limiter_take (&registrar->total, total_rate, n_terms, now_us))
    return FALSE;
  g_hash_table_replace (registrar->limiters, inf_peer_id_copy (from), g_memdup2 (&own, sizeof own));
  registrar->all_full_us = MAX (registrar->all_full_us, own.full_us);
  return TRUE;
}

/**
 * inf_registrar_find:
 * @from: the node that sent the query
 * @terms: (array zero-terminated=1): the search terms
 * @ret_has_more: (out): whether there are more matches than fit in a response
 *
 * Returns: (transfer full) (element-type InfResource) (nullable): the matches, or %NULL if a rate
 *   limit is exceeded and the query should be dropped
 */
GPtrArray *
inf_registrar_find (InfRegistrar *registrar, const InfPeerId *from, const char *const *terms,
                    gint64 now_us, gboolean *ret_has_more)
{
  gsize cost = inf_resource_table_estimate_cost (registrar->table, terms) / TERM_COST_BYTES;

  if (!check_rate_limit (registrar, from, g_strv_length ((char **)terms) + (guint)cost, now_us))
    return NULL;
  return inf_resource_table_find (registrar->table, terms, INF_SEARCH_MAX_FOUND, ret_has_more);
}
