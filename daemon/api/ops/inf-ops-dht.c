#include "daemon/api/ops/inf-ops.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"

static InfDht *
require_dht (InfNode *node, GError **error)
{
  return inf_view_require_grid (node, error) ? inf_node_get_dht (node) : NULL;
}

/* Checks a write to a key under "job/ID/". Only the job's submitter may write these
 * keys, and only until the job finishes. */
static gboolean
may_write_job (InfNode *node, const char *key, GError **error)
{
  const char *id = key + strlen ("job/");
  g_autofree char *text = g_strndup (id, strcspn (id, "/"));
  g_autoptr (InfJob) job = inf_job_store_get (inf_node_get_storage (node)->job_store, text, NULL);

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
  const InfSession *session = inf_connector_get_session (inf_node_get_connector (node));

  if (!inf_dht_key_check (key, error))
    return FALSE;
  if (session && session->network->is_removed)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "cannot write '%s': this node was removed from the grid", key);
  if (inf_dht_key_is_reserved (key))
    return inf_error_set (
        error, INF_ERROR_DENIED,
        "cannot write '%s': keys that start with '%.*s/' are reserved for Infinity", key,
        (int)strcspn (key, "/"), key);
  return !inf_dht_key_is_of_job (key) || deletes || may_write_job (node, key, error);
}

static void
on_entry (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  if (inf_dht_finish (result, &entry, &error))
    inf_op_set_value (op, g_variant_new ("(@ay@a{sv})", inf_wire_variant_from_bytes (entry.value),
                                         inf_view_describe_entry (op->node, &entry)));
  inf_op_return (op, NULL, error);
}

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

/* @value: (nullable): %NULL deletes the key */
static void
write_key (InfOp *op, const char *key, GBytes *value, const InfDhtWriteOptions *options,
           GAsyncReadyCallback callback, GError **error)
{
  InfDht *dht = require_dht (op->node, error);
  const InfDhtWrite write = {
    .key = key,
    .value = value,
    .ttl_s = options->ttl_s,
    .is_conditional = options->is_conditional,
    .if_version = options->if_version,
    .expires_unix_us = options->expires_unix,
  };

  if (dht && may_write (op->node, key, value == NULL, error))
    inf_dht_write_async (dht, &write, callback, op);
}

void
inf_ops_put_key (InfOp *op, const char *key, GBytes *value, const InfDhtWriteOptions *options,
                 GError **error)
{
  write_key (op, key, value, options, on_put, error);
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
inf_ops_delete_key (InfOp *op, const char *key, const InfDhtWriteOptions *options, GError **error)
{
  write_key (op, key, NULL, options, on_deleted, error);
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer op)
{
  GError *error = NULL;
  g_autoptr (InfDhtPage) page = inf_dht_list_finish (result, &error);

  if (page)
    inf_op_set_value (op, inf_view_list_keys (page));
  inf_op_return (op, NULL, error);
}

void
inf_ops_list_keys (InfOp *op, const char *prefix, const char *after, GError **error)
{
  InfDht *dht = require_dht (op->node, error);

  if (dht)
    inf_dht_list_async (dht, prefix, after, on_listed, op);
}

GVariant *
inf_ops_list_replicas (InfNode *node, const char *key, GError **error)
{
  return require_dht (node, error) && inf_dht_key_check (key, error)
             ? inf_view_list_replicas (node, key)
             : NULL;
}

GVariant *
inf_ops_get_dht_stats (InfNode *node, GError **error)
{
  return require_dht (node, error) ? inf_view_describe_dht (node) : NULL;
}
