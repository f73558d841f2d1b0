#include "daemon/api/bus/inf-bus-views.h"

#define INTERFACE "org.infinitygrid.Copies1"

static void
handle_cancel (InfOp *op, const char *id, GError **error)
{
  if (inf_copy_tracker_cancel (inf_node_get_storage (op->node)->copies, op->client, id, error))
    inf_op_return (op, NULL, NULL);
}

static const InfBusMethod methods[] = {
  { "Cancel", G_CALLBACK (handle_cancel), INF_BUS_OP },
  { NULL },
};

/* Sends the progress signal only to the client that started the copy, because two clients may
 * use the same copy id. */
static void
on_progress (InfCopyTracker *copies, gpointer client, const char *id, guint64 done_bytes,
             guint64 total_bytes, GDBusInterfaceSkeleton *skeleton)
{
  if (g_dbus_interface_skeleton_has_connection (skeleton, client))
    g_dbus_connection_emit_signal (client, NULL, INF_BUS_OBJECT_PATH, INTERFACE, "Progress",
                                   g_variant_new ("(stt)", id, done_bytes, total_bytes), NULL);
}

GDBusInterfaceSkeleton *
inf_bus_copies_new (InfNode *node)
{
  InfDBusCopies1 *skeleton = inf_dbus_copies1_skeleton_new ();

  inf_bus_add_methods (skeleton, methods, node, NULL);
  g_signal_connect_object (inf_node_get_storage (node)->copies, "progress",
                           G_CALLBACK (on_progress), skeleton, 0);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
