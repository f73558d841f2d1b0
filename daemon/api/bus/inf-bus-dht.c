#include "daemon/api/bus/inf-bus-views.h"

#include "common/inf-wire.h"

static void
handle_put (InfOp *op, const char *key, GVariant *value, GVariant *dictionary, GError **error)
{
  g_autoptr (GBytes) bytes = inf_wire_bytes_from_variant (value);
  g_autoptr (InfDhtWriteOptions) options
      = inf_record_from_variant (&inf_dht_put_options_type, dictionary, error);

  if (options)
    inf_ops_put_key (op, key, bytes, options, error);
}

static void
handle_delete (InfOp *op, const char *key, GVariant *dictionary, GError **error)
{
  g_autoptr (InfDhtWriteOptions) options
      = inf_record_from_variant (&inf_dht_delete_options_type, dictionary, error);

  if (options)
    inf_ops_delete_key (op, key, options, error);
}

static const InfBusMethod methods[] = {
  { "Get", G_CALLBACK (inf_ops_get_key), INF_BUS_OP },
  { "Put", G_CALLBACK (handle_put), INF_BUS_OP },
  { "Delete", G_CALLBACK (handle_delete), INF_BUS_OP },
  { "Watch", G_CALLBACK (inf_ops_watch_key), INF_BUS_OP },
  { "List", G_CALLBACK (inf_ops_list_keys), INF_BUS_OP },
  { "ListReplicas", G_CALLBACK (inf_ops_list_replicas) },
  { "Stats", G_CALLBACK (inf_ops_get_dht_stats) },
  { NULL },
};

GDBusInterfaceSkeleton *
inf_bus_dht_new (InfNode *node)
{
  InfDBusDht1 *skeleton = inf_dbus_dht1_skeleton_new ();

  inf_bus_add_methods (skeleton, methods, node, NULL);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
