#include "daemon/api/bus/inf-bus-views.h"

#include "discovery/files/inf-store-watch.h"

static void
emit_file_added (InfDBusFiles1 *skeleton, InfNode *node, const InfObjectId *id)
{
  InfStore *store = inf_node_get_storage (node)->store;
  InfStoreObject object;

  if (!inf_store_stat (store, id, &object))
    return;
  inf_store_watch (store, id);
  inf_dbus_files1_emit_file_added (skeleton, inf_view_describe_file (node, &object));
}

/* No transfer has id 0, so invalid text is reported as not found. */
static guint
parse_transfer_id (const char *text)
{
  guint64 id = 0;

  g_ascii_string_to_unsigned (text, 10, 0, G_MAXUINT, &id, NULL);
  return (guint)id;
}

static gboolean
handle_cancel_transfer (InfNode *node, const char *id, GError **error)
{
  return inf_transfer_queue_cancel (inf_node_get_storage (node)->transfers, parse_transfer_id (id),
                                    error);
}

static gboolean
handle_accept (InfNode *node, const char *id, const char *to, GError **error)
{
  return inf_transfer_queue_accept (inf_node_get_storage (node)->transfers, parse_transfer_id (id),
                                    to, error);
}

static void
emit_send_progress (InfOp *op, const char *copy_id, guint64 sent_bytes, guint64 size_bytes)
{
  if (*copy_id)
    g_dbus_connection_emit_signal (op->client, NULL, INF_BUS_OBJECT_PATH,
                                   inf_dbus_files1_interface_info ()->name, "SendProgress",
                                   g_variant_new ("(stt)", copy_id, sent_bytes, size_bytes), NULL);
}

static void
handle_send (InfOp *op, const char *path, const char *peer, const char *copy_id, GError **error)
{
  inf_ops_send_file (op, path, peer, copy_id, emit_send_progress, error);
}

static const InfBusMethod methods[] = {
  { "List", G_CALLBACK (inf_view_list_files) },
  { "Add", G_CALLBACK (inf_ops_add_file), INF_BUS_OP },
  { "Search", G_CALLBACK (inf_ops_search), INF_BUS_OP },
  { "ListShared", G_CALLBACK (inf_ops_list_shared), INF_BUS_OP },
  { "Fetch", G_CALLBACK (inf_ops_fetch), INF_BUS_OP },
  { "SetShared", G_CALLBACK (inf_ops_set_shared), INF_BUS_OP },
  { "GetSharing", G_CALLBACK (inf_view_describe_shared_folders) },
  { "Send", G_CALLBACK (handle_send), INF_BUS_OP },
  { "Accept", G_CALLBACK (handle_accept) },
  { "ListTransfers", G_CALLBACK (inf_view_list_transfers) },
  { "ListRecipients", G_CALLBACK (inf_view_list_recipients) },
  { "CancelTransfer", G_CALLBACK (handle_cancel_transfer) },
  { "Save", G_CALLBACK (inf_ops_save_file), INF_BUS_OP },
  { "Remove", G_CALLBACK (inf_ops_remove_file), INF_BUS_OP },
  { NULL },
};

static void
on_store_changed (const InfObjectId *id, gboolean is_here, gpointer user_data)
{
  InfDBusFiles1 *skeleton = user_data;
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);

  if (is_here)
    emit_file_added (skeleton, g_object_get_data (G_OBJECT (skeleton), "node"), id);
  else
    inf_dbus_files1_emit_file_removed (skeleton, hex);
}

static void
on_arrived (GObject *source, const InfObjectId *id, gpointer user_data)
{
  emit_file_added (user_data, g_object_get_data (user_data, "node"), id);
}

static void
on_transfer_changed (InfTransferQueue *transfers, const InfTransfer *transfer, gpointer user_data)
{
  inf_dbus_files1_emit_transfer_changed (user_data, inf_view_describe_transfer (transfer));
}

/* Each session has its own InfFiles. */
static void
watch_uploads (InfNode *node, InfDBusFiles1 *skeleton)
{
  const InfJobContext *context = inf_node_get_context (node);

  if (!context)
    return;
  g_signal_handlers_disconnect_by_data (context->files, skeleton);
  g_signal_connect_object (context->files, "upload-started",
                           G_CALLBACK (inf_dbus_files1_emit_upload_started), skeleton,
                           G_CONNECT_SWAPPED);
}

static void
watch_owner_files (const InfStorage *storage)
{
  g_autoptr (GPtrArray) files = inf_owner_files_list (storage->owner_files);

  for (guint i = 0; i < files->len; i++)
    inf_store_watch (storage->store, &((const InfOwnerFile *)files->pdata[i])->id);
}

static void
stop_watching (gpointer store)
{
  inf_store_set_changed (store, NULL, NULL);
  inf_store_unref (store);
}

GDBusInterfaceSkeleton *
inf_bus_files_new (InfNode *node)
{
  InfDBusFiles1 *skeleton = inf_dbus_files1_skeleton_new ();
  InfTransferQueue *transfers = inf_node_get_storage (node)->transfers;
  InfStore *store = inf_node_get_storage (node)->store;

  g_object_set_data (G_OBJECT (skeleton), "node", node);
  inf_bus_add_methods (skeleton, methods, node, NULL);
  g_signal_connect_object (transfers, "changed", G_CALLBACK (on_transfer_changed), skeleton, 0);
  g_signal_connect_object (transfers, "arrived", G_CALLBACK (on_arrived), skeleton, 0);
  g_signal_connect_object (node, "file-added", G_CALLBACK (on_arrived), skeleton, 0);
  g_signal_connect_object (node, "state-changed", G_CALLBACK (watch_uploads), skeleton, 0);
  watch_uploads (node, skeleton);
  watch_owner_files (inf_node_get_storage (node));
  inf_store_set_changed (store, on_store_changed, skeleton);
  g_object_set_data_full (G_OBJECT (skeleton), "store", inf_store_ref (store), stop_watching);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
