#include "daemon/ops/inf-ops.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"

static InfDht *
require_dht (InfNode *node, GError **error)
{
  return inf_view_require_grid (node, error) ? inf_node_get_dht (node) : NULL;
}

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
  return inf_error_set (
      error, INF_ERROR_DENIED,
      "cannot write '%s': only the job's submitter can, and only while the job runs", key);
}

/* Checks that this node's clients may change @key. They may delete the keys of finished jobs. */
static gboolean
may_write (InfNode *node, const char *key, gboolean deletes, GError **error)
{
  if (g_str_has_prefix (key, "user/") || g_str_has_prefix (key, "peer/")
      || !inf_dht_key_check (key, NULL))
    return TRUE; /* the DHT does the remaining checks */
  if (g_str_has_prefix (key, "job/"))
    return deletes || may_write_job (node, key, error);
  return inf_error_set (error, INF_ERROR_DENIED,
                        "the key '%s' is reserved for Infinity; use a key that starts with user/ "
                        "or with peer/ and this node's id",
                        key);
}

static void
on_entry (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  op->data = &entry;
  if (inf_dht_finish (result, &entry, &error))
    inf_op_set_value (op, g_variant_new ("(@ay@a{sv})", inf_wire_variant_from_bytes (entry.value),
                                         inf_view_describe_entry (op->node, &entry)));
  inf_op_return (op, NULL, error);
}

/* While the transport's callback runs, `op->data` is the #InfDhtEntry. */
void
inf_ops_get_key (InfOp *op, const char *key, GError **error)
{
  InfDht *dht = require_dht (op->node, error);

  if (dht)
    inf_dht_get_async (dht, key, on_entry, op);
}

/* Like inf_ops_get_key(), once the entry's version differs from @version. */
void
inf_ops_watch_key (InfOp *op, const char *key, guint64 version, GError **error)
{
  InfDht *dht = require_dht (op->node, error);

  if (dht)
    inf_dht_watch_async (dht, key, version, op->cancellable, on_entry, op);
}

static void
on_put (GObject *source, GAsyncResult *result, gpointer op)
{
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  inf_dht_finish (result, &entry, &error);
  inf_op_return (op, g_variant_new_uint64 (entry.version), error);
}

/* @if_version: (nullable): the version that the entry must have */
void
inf_ops_put_key (InfOp *op, const char *key, GBytes *value, guint ttl_s, const guint64 *if_version,
                 GError **error)
{
  InfDht *dht = require_dht (op->node, error);

  if (dht && may_write (op->node, key, FALSE, error))
    inf_dht_write_async (
        dht, &(InfDhtWrite){ key, value, ttl_s, !!if_version, if_version ? *if_version : 0 },
        on_put, op);
}

static void
on_deleted (GObject *source, GAsyncResult *result, gpointer op)
{
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  inf_dht_finish (result, &entry, &error);
  inf_op_return (op, NULL, error);
}

void
inf_ops_delete_key (InfOp *op, const char *key, const guint64 *if_version, GError **error)
{
  InfDht *dht = require_dht (op->node, error);

  if (dht && may_write (op->node, key, TRUE, error))
    inf_dht_write_async (dht,
                         &(InfDhtWrite){ key, NULL, 0, !!if_version, if_version ? *if_version : 0 },
                         on_deleted, op);
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer op)
{
  GError *error = NULL;
  g_autoptr (InfDhtPage) page = inf_dht_list_finish (result, &error);

  if (page)
    inf_op_set_value (
        op, g_variant_new ("(@aa{sv}s)", inf_view_list_keys (page), page->next ? page->next : ""));
  inf_op_return (op, NULL, error);
}

void
inf_ops_list_keys (InfOp *op, const char *prefix, const char *after, GError **error)
{
  InfDht *dht = require_dht (op->node, error);

  if (dht)
    inf_dht_list_async (dht, prefix, after, on_listed, op);
}

static GVariant *
describe_replica (InfNode *node, const InfPeerId *id)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (inf_node_get_gossip (node), id);
  g_autofree char *text = inf_peer_id_to_text (id);

  g_variant_dict_insert (&dict, "id", "s", text);
  g_variant_dict_insert (&dict, "name", "s", info ? info->name : "");
  g_variant_dict_insert (&dict, "alive", "b",
                         info && (info->is_self || info->state == INF_PEER_ALIVE));
  return g_variant_dict_end (&dict);
}

GVariant *
inf_ops_list_replicas (InfNode *node, const char *key, GError **error)
{
  InfDht *dht = require_dht (node, error);
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (!dht || !inf_dht_key_check (key, error))
    return NULL;
  g_autoptr (GArray) replicas = inf_dht_list_replicas (dht, key);
  for (guint i = 0; i < replicas->len; i++)
    g_variant_builder_add_value (&builder,
                                 describe_replica (node, &g_array_index (replicas, InfPeerId, i)));
  return g_variant_builder_end (&builder);
}

GVariant *
inf_ops_get_dht_stats (InfNode *node, GError **error)
{
  InfDht *dht = require_dht (node, error);

  return dht ? inf_view_describe_dht (dht) : NULL;
}
