#include "daemon/views/inf-views.h"

#include "common/inf-error.h"

/* Checks a write to a hash table key under "job/ID/". Only the job's submitter may write these
 * keys, and only until the job finishes. */
static gboolean
may_write_job (InfNode *node, const char *key, GError **error)
{
  const char *id = key + strlen ("job/");
  g_autofree char *text = g_strndup (id, strcspn (id, "/"));
  InfJobContext *context = inf_node_get_context (node);
  g_autoptr (InfJob) job = context ? inf_job_store_get (context->job_store, text, NULL) : NULL;

  if (job && g_str_equal (job->id_text, text) && !inf_job_is_finished (job))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
               "cannot write '%s': only the job's submitter can, and only while the job runs", key);
  return FALSE;
}

/**
 * inf_view_may_write_key:
 * @deletes: whether the change is a deletion, which is also allowed for keys of finished jobs
 * @error: #INF_ERROR_DENIED
 *
 * Returns: whether this node's clients may change @key
 */
gboolean
inf_view_may_write_key (InfNode *node, const char *key, gboolean deletes, GError **error)
{
  if (g_str_has_prefix (key, "user/") || g_str_has_prefix (key, "peer/")
      || !inf_dht_key_check (key, NULL))
    return TRUE; /* the DHT does the remaining checks */
  if (g_str_has_prefix (key, "job/"))
    return deletes || may_write_job (node, key, error);
  g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
               "the key '%s' is reserved for Infinity; use a key that starts with user/ or with "
               "peer/ and this node's id",
               key);
  return FALSE;
}

GVariant *
inf_view_describe_entry (InfNode *node, const InfDhtEntry *entry)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  const InfDhtItem *item = &entry->item;
  g_autofree char *writer = item->value ? inf_peer_id_to_text (&item->writer) : g_strdup ("");
  g_autofree char *name
      = item->value ? inf_view_get_peer_name (node, &item->writer) : g_strdup ("");

  g_variant_dict_insert (&dict, "version", "t", entry->version);
  g_variant_dict_insert (&dict, "writer", "s", writer);
  g_variant_dict_insert (&dict, "writer-name", "s", name);
  g_variant_dict_insert (&dict, "written-unix", "x", item->written_unix_us);
  g_variant_dict_insert (&dict, "ttl-s", "u", item->ttl_s);
  g_variant_dict_insert (&dict, "stale", "b", entry->is_stale);
  return g_variant_dict_end (&dict);
}

GVariant *
inf_view_list_keys (const InfDhtPage *page)
{
  GVariantBuilder keys = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = 0; i < page->keys->len; i++)
    {
      const InfDhtListed *listed = &g_array_index (page->keys, InfDhtListed, i);
      g_variant_builder_add_parsed (&keys, "{'key': <%s>, 'version': <%t>}", listed->key,
                                    listed->version);
    }
  return g_variant_builder_end (&keys);
}

GVariant *
inf_view_describe_table (InfDht *table)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  InfDhtStats stats;

  inf_dht_get_stats (table, &stats);
  g_variant_dict_insert (&dict, "epoch", "t", stats.epoch);
  g_variant_dict_insert (&dict, "members", "u", stats.n_members);
  g_variant_dict_insert (&dict, "member", "b", stats.is_member);
  g_variant_dict_insert (&dict, "shards", "u", stats.n_shards);
  g_variant_dict_insert (&dict, "ready", "u", stats.n_ready);
  g_variant_dict_insert (&dict, "keys", "u", stats.n_keys);
  g_variant_dict_insert (&dict, "used", "t", stats.used_bytes);
  return g_variant_dict_end (&dict);
}
