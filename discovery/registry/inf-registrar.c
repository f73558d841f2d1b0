#include "discovery/registry/inf-registrar.h"

#include "common/inf-error.h"

/* For how many terms a member may ask a second, and all together: the second number keeps this
 * node's main loop free. What is beyond gets no answer, and is asked again a moment later; so the
 * allowance comes back bit by bit, or the search would give up and find nothing. */
#define TERMS_PER_S 500
#define ALL_TERMS_PER_S 4000

struct _InfRegistrar
{
  InfResourceTable *table;
  GHashTable *heard_us; /* InfPeerId → gint64: when a member last said something */

  GHashTable *booked_us; /* InfPeerId → gint64: until when it has used up its allowance */
  gint64 all_booked_us;  /* likewise, all together */
  gint64 last_booked_us; /* the latest of the members' */
};

/**
 * inf_registrar_new:
 * @table: (transfer none): where it puts what is registered; outlives the registrar
 *
 * Returns: (transfer full): a registrar with which nobody has registered
 */
InfRegistrar *
inf_registrar_new (InfResourceTable *table)
{
  InfRegistrar *registrar = g_new0 (InfRegistrar, 1);

  registrar->table = table;
  registrar->heard_us = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  registrar->booked_us
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  return registrar;
}

void
inf_registrar_free (InfRegistrar *registrar)
{
  if (!registrar)
    return;
  g_hash_table_unref (registrar->heard_us);
  g_hash_table_unref (registrar->booked_us);
  g_free (registrar);
}

/**
 * inf_registrar_take:
 * @from: a member that is alive
 * @update: what it says
 * @now_us: the time
 * @ret_n_registered: (out): how much of it is registered then
 * @error: #INF_ERROR_TOO_LARGE when there is no room, #INF_ERROR_INVALID for what another shares;
 *   what it registered before is gone then
 */
gboolean
inf_registrar_take (InfRegistrar *registrar, const InfPeerId *from, const InfRegistryUpdate *update,
                    gint64 now_us, guint *ret_n_registered, GError **error)
{
  if (update->is_anew)
    inf_resource_table_drop (registrar->table, from);
  g_hash_table_replace (registrar->heard_us, inf_peer_id_copy (from),
                        g_memdup2 (&now_us, sizeof now_us));
  for (guint i = 0; i < update->gone->len; i++)
    {
      const InfResource *resource = update->gone->pdata[i];
      if (inf_peer_id_equal (&resource->peer, from))
        inf_resource_table_take (registrar->table, resource);
    }
  for (guint i = 0; i < update->shared->len; i++)
    {
      InfResource *resource = update->shared->pdata[i];
      if (!inf_peer_id_equal (&resource->peer, from))
        g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                             "members register what they share themselves");
      else if (!inf_resource_table_put (registrar->table, resource))
        g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                     "no room here for more than %u resources, %u of one member",
                     INF_RESOURCE_TABLE_MAX, INF_RESOURCE_TABLE_MAX_OF_PEER);
      else
        continue;
      inf_registrar_forget (registrar, from);
      return FALSE;
    }
  *ret_n_registered = inf_resource_table_count (registrar->table, from);
  return TRUE;
}

/**
 * inf_registrar_forget:
 * @id: a member that is gone, with all that it had registered
 */
void
inf_registrar_forget (InfRegistrar *registrar, const InfPeerId *id)
{
  if (g_hash_table_remove (registrar->heard_us, id))
    inf_resource_table_drop (registrar->table, id);
}

/**
 * inf_registrar_forget_unheard:
 * @before_us: forgets who has said nothing since; %G_MAXINT64 for everybody
 */
void
inf_registrar_forget_unheard (InfRegistrar *registrar, gint64 before_us)
{
  GHashTableIter iter;
  gpointer id, heard_us;

  g_hash_table_iter_init (&iter, registrar->heard_us);
  while (g_hash_table_iter_next (&iter, &id, &heard_us))
    if (*(gint64 *)heard_us < before_us)
      {
        inf_resource_table_drop (registrar->table, id);
        g_hash_table_iter_remove (&iter);
      }
}

static gboolean
may_ask (InfRegistrar *registrar, const InfPeerId *from, guint n_terms, gint64 now_us)
{
  if (now_us >= registrar->last_booked_us)
    g_hash_table_remove_all (registrar->booked_us);
  const gint64 *booked_us = g_hash_table_lookup (registrar->booked_us, from);
  gint64 own_us
      = MAX (booked_us ? *booked_us : 0, now_us) + n_terms * G_TIME_SPAN_SECOND / TERMS_PER_S;
  gint64 all_us
      = MAX (registrar->all_booked_us, now_us) + n_terms * G_TIME_SPAN_SECOND / ALL_TERMS_PER_S;

  if (MAX (own_us, all_us) > now_us + G_TIME_SPAN_SECOND)
    return FALSE;
  g_hash_table_replace (registrar->booked_us, inf_peer_id_copy (from),
                        g_memdup2 (&own_us, sizeof own_us));
  registrar->all_booked_us = all_us;
  registrar->last_booked_us = MAX (registrar->last_booked_us, own_us);
  return TRUE;
}

/**
 * inf_registrar_find:
 * @from: a member that searches
 * @terms: (array zero-terminated=1): what it looks for
 * @now_us: the time
 * @ret_has_more: (out): whether more is known than fits an answer
 *
 * Returns: (transfer full) (element-type InfResource) (nullable): what is known of it; %NULL for
 *   whoever asks too much, and gets no answer
 */
GPtrArray *
inf_registrar_find (InfRegistrar *registrar, const InfPeerId *from, const char *const *terms,
                    gint64 now_us, gboolean *ret_has_more)
{
  if (!may_ask (registrar, from, g_strv_length ((char **)terms), now_us))
    return NULL;
  return inf_resource_table_find (registrar->table, terms, INF_SEARCH_MAX_FOUND, ret_has_more);
}
