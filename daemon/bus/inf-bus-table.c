#include "daemon/bus/inf-bus-views.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "inf-dbus.h"

/* Returns a new cancellable that is cancelled when the caller disconnects. */
static GCancellable *
watch_client (GDBusMethodInvocation *invocation)
{
  GCancellable *cancellable = g_cancellable_new ();

  g_signal_connect_object (g_dbus_method_invocation_get_connection (invocation), "closed",
                           G_CALLBACK (g_cancellable_cancel), cancellable, G_CONNECT_SWAPPED);
  return cancellable;
}

typedef struct
{
  InfNode *node;
  GDBusMethodInvocation *invocation;
} Query;

static Query *
query_new (InfNode *node, GDBusMethodInvocation *invocation)
{
  Query *query = g_new0 (Query, 1);

  query->node = node;
  query->invocation = invocation;
  return query;
}

static void
on_entry (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Query *query = user_data;
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  if (inf_dht_finish (result, &entry, &error))
    g_dbus_method_invocation_return_value (
        query->invocation,
        g_variant_new ("(@ay@a{sv})", inf_wire_variant_from_bytes (entry.item.value),
                       inf_view_describe_entry (query->node, &entry)));
  else
    g_dbus_method_invocation_take_error (query->invocation, error);
}

static void
on_put (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  if (inf_dht_finish (result, &entry, &error))
    g_dbus_method_invocation_return_value (invocation, g_variant_new ("(t)", entry.version));
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static void
on_deleted (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  if (inf_dht_finish (result, &entry, &error))
    g_dbus_method_invocation_return_value (invocation, NULL);
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

/* Returns the distributed hash table, or %NULL after completing @invocation with an error. */
static InfDht *
require_table (InfNode *node, GDBusMethodInvocation *invocation)
{
  return inf_bus_require_grid (node, invocation) ? inf_node_get_table (node) : NULL;
}

static InfDht *
require_writable (InfNode *node, GDBusMethodInvocation *invocation, const char *key,
                  gboolean deletes)
{
  InfDht *table = require_table (node, invocation);
  GError *error = NULL;

  if (!table || inf_view_may_write_key (node, key, deletes, &error))
    return table;
  g_dbus_method_invocation_take_error (invocation, error);
  return NULL;
}

static gboolean
handle_get (InfDBusTable1 *skeleton, GDBusMethodInvocation *invocation, const char *key,
            GVariant *options, InfNode *node)
{
  InfDht *table = require_table (node, invocation);
  gboolean is_local = FALSE;

  if (!table)
    return TRUE;
  g_variant_lookup (options, "local", "b", &is_local);
  inf_dht_get_async (table, key, is_local, NULL, on_entry, query_new (node, invocation));
  return TRUE;
}

static gboolean
handle_watch (InfDBusTable1 *skeleton, GDBusMethodInvocation *invocation, const char *key,
              guint64 version, InfNode *node)
{
  InfDht *table = require_table (node, invocation);

  if (!table)
    return TRUE;
  g_autoptr (GCancellable) cancellable = watch_client (invocation);
  inf_dht_watch_async (table, key, version, cancellable, on_entry, query_new (node, invocation));
  return TRUE;
}

static gboolean
handle_put (InfDBusTable1 *skeleton, GDBusMethodInvocation *invocation, const char *key,
            GVariant *value, GVariant *options, InfNode *node)
{
  InfDht *table = require_writable (node, invocation, key, FALSE);
  g_autoptr (GBytes) bytes = inf_wire_bytes_from_variant (value);
  guint64 version;
  guint32 ttl_s = 0;

  if (!table)
    return TRUE;
  g_variant_lookup (options, "ttl-s", "u", &ttl_s);
  gboolean is_conditional = g_variant_lookup (options, "if-version", "t", &version);
  inf_dht_put_async (table, key, bytes, ttl_s, is_conditional ? &version : NULL, NULL, on_put,
                     invocation);
  return TRUE;
}

static gboolean
handle_delete (InfDBusTable1 *skeleton, GDBusMethodInvocation *invocation, const char *key,
               GVariant *options, InfNode *node)
{
  InfDht *table = require_writable (node, invocation, key, TRUE);
  guint64 version;

  if (!table)
    return TRUE;
  gboolean is_conditional = g_variant_lookup (options, "if-version", "t", &version);
  inf_dht_delete_async (table, key, is_conditional ? &version : NULL, NULL, on_deleted, invocation);
  return TRUE;
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer invocation)
{
  GError *error = NULL;
  g_autoptr (InfDhtPage) page = inf_dht_list_finish (result, &error);

  if (page)
    g_dbus_method_invocation_return_value (
        invocation,
        g_variant_new ("(@aa{sv}s)", inf_view_list_keys (page), page->next ? page->next : ""));
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_list (InfDBusTable1 *skeleton, GDBusMethodInvocation *invocation, const char *prefix,
             const char *after, InfNode *node)
{
  InfDht *table = require_table (node, invocation);

  if (table)
    inf_dht_list_async (table, prefix, after, on_listed, invocation);
  return TRUE;
}

static void
on_recovered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Query *query = user_data;
  GError *error = NULL;
  g_autofree InfDhtRecovery *recovery = inf_dht_recover_finish (result, &error);

  if (!recovery)
    {
      g_dbus_method_invocation_take_error (query->invocation, error);
      return;
    }
  g_auto (GStrv) missing = g_new0 (char *, recovery->n_missing + 1);
  for (guint i = 0; i < recovery->n_missing; i++)
    missing[i] = inf_view_get_peer_name (query->node, &recovery->missing[i]);
  g_dbus_method_invocation_return_value (
      query->invocation, g_variant_new ("(^asuu)", missing, recovery->n_behind, recovery->n_lost));
}

static gboolean
handle_recover (InfDBusTable1 *skeleton, GDBusMethodInvocation *invocation, gboolean is_confirmed,
                InfNode *node)
{
  InfDht *table = require_table (node, invocation);

  if (table)
    inf_dht_recover_async (table, is_confirmed, on_recovered, query_new (node, invocation));
  return TRUE;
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

static gboolean
handle_list_replicas (InfDBusTable1 *skeleton, GDBusMethodInvocation *invocation, const char *key,
                      InfNode *node)
{
  InfDht *table = require_table (node, invocation);
  GError *error = NULL;
  InfPeerId replicas[3];
  GVariantBuilder builder;

  if (!table)
    return TRUE;
  if (!inf_dht_key_check (key, &error))
    {
      g_dbus_method_invocation_take_error (invocation, error);
      return TRUE;
    }
  guint n = inf_dht_find_owners (table, key, replicas);
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < n; i++)
    g_variant_builder_add_value (&builder, describe_replica (node, &replicas[i]));
  inf_dbus_table1_complete_list_replicas (skeleton, invocation, g_variant_builder_end (&builder));
  return TRUE;
}

static gboolean
handle_stats (InfDBusTable1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  InfDht *table = require_table (node, invocation);

  if (table)
    inf_dbus_table1_complete_stats (skeleton, invocation, inf_view_describe_table (table));
  return TRUE;
}

GDBusInterfaceSkeleton *
inf_bus_table_new (InfNode *node)
{
  InfDBusTable1 *skeleton = inf_dbus_table1_skeleton_new ();

  g_signal_connect (skeleton, "handle-get", G_CALLBACK (handle_get), node);
  g_signal_connect (skeleton, "handle-put", G_CALLBACK (handle_put), node);
  g_signal_connect (skeleton, "handle-delete", G_CALLBACK (handle_delete), node);
  g_signal_connect (skeleton, "handle-watch", G_CALLBACK (handle_watch), node);
  g_signal_connect (skeleton, "handle-list", G_CALLBACK (handle_list), node);
  g_signal_connect (skeleton, "handle-recover", G_CALLBACK (handle_recover), node);
  g_signal_connect (skeleton, "handle-list-replicas", G_CALLBACK (handle_list_replicas), node);
  g_signal_connect (skeleton, "handle-stats", G_CALLBACK (handle_stats), node);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
