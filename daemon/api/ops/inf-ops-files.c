#include "daemon/api/ops/inf-ops.h"

#include "common/inf-error.h"
#include "daemon/node/inf-node-grid.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-store-pins.h"

#define OFFER_WATCH_MS 250

/* A file that a thread copies into or out of the node's file store. */
typedef struct
{
  const char *path;
  InfObjectId id;
} Copying;

static gboolean
require_absolute (const char *path, GError **error)
{
  if (!g_path_is_absolute (path))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not an absolute path", path);
  return TRUE;
}

/* On success, the file is pinned. */
static gboolean
add_in_thread (InfOp *op, GError **error)
{
  InfStore *store = inf_node_get_storage (op->node)->store;
  Copying *copying = op->data;

  if (!inf_store_add_file (store, copying->path, op->copy, &copying->id, NULL, error))
    return FALSE;
  if (inf_store_sync (store, &copying->id, error))
    return TRUE;
  inf_store_unpin (store, &copying->id);
  return FALSE;
}

static gboolean
wait_saved_in_thread (InfOp *op, GError **error)
{
  return inf_owner_files_wait_saved (inf_node_get_storage (op->node)->owner_files, error);
}

static gboolean
list_added_file (InfOp *op, GError **error)
{
  const InfStorage *storage = inf_node_get_storage (op->node);
  const Copying *copying = op->data;
  g_autofree char *base = g_path_get_basename (copying->path);
  gboolean is_added
      = inf_owner_files_put (storage->owner_files, &copying->id,
                             inf_file_name_is_safe (base) ? base : "", g_get_real_time (), error);

  inf_store_unpin (storage->store, &copying->id);
  if (!is_added)
    return FALSE;
  g_signal_emit_by_name (op->node, "file-added", &copying->id);
  inf_op_set_value (op, g_variant_new_take_string (inf_sha256_to_hex (copying->id.bytes)));
  inf_op_run_in_thread (op, wait_saved_in_thread, NULL);
  return TRUE;
}

void
inf_ops_add_file (InfOp *op, const char *path, const char *copy_id, GError **error)
{
  inf_op_set_data (op, &(Copying){ path }, sizeof (Copying));
  if (require_absolute (path, error) && inf_op_begin_copy (op, copy_id, error))
    inf_op_run_in_thread (op, add_in_thread, list_added_file);
}

static gboolean
save_in_thread (InfOp *op, GError **error)
{
  const Copying *copying = op->data;

  return inf_store_save (inf_node_get_storage (op->node)->store, &copying->id, copying->path,
                         op->copy, error);
}

void
inf_ops_save_file (InfOp *op, const char *file, const char *path, const char *copy_id,
                   GError **error)
{
  Copying *copying = inf_op_set_data (op, &(Copying){ path }, sizeof *copying);

  if (require_absolute (path, error)
      && inf_owner_files_find (inf_node_get_storage (op->node)->owner_files, file, &copying->id,
                               error)
      && inf_op_begin_copy (op, copy_id, error))
    inf_op_run_in_thread (op, save_in_thread, NULL);
}

static gboolean
remove_file (InfNode *node, const char *file, GError **error)
{
  const InfStorage *storage = inf_node_get_storage (node);
  InfObjectId id;

  if (!inf_owner_files_find (storage->owner_files, file, &id, error))
    return FALSE;
  inf_shared_folders_rescan (storage->folders);
  return inf_owner_files_lookup (storage->owner_files, &id)
             ? inf_owner_files_remove (storage->owner_files, &id, error)
             : inf_store_remove_unneeded (storage->store, &id, error);
}

void
inf_ops_remove_file (InfOp *op, const char *file, GError **error)
{
  if (remove_file (op->node, file, error))
    inf_op_run_in_thread (op, wait_saved_in_thread, NULL);
}

void
inf_ops_set_shared (InfOp *op, const char *path, gboolean is_shared, GError **error)
{
  if (require_absolute (path, error))
    inf_shared_folders_set_async (inf_node_get_storage (op->node)->folders, path, is_shared,
                                  inf_op_on_done, op);
}

/* A file sent to one peer. It is copied into the store, made readable for that peer, and offered
 * until the peer responds. */
typedef struct
{
  Copying copying; /* first, for add_in_thread() */
  const char *copy_id;
  InfSendProgressFunc progress;
  InfLinks *links;
  InfPeerInfo *peer;
  guint64 size_bytes; /* 0 until the file is offered */
  guint64 sent_bytes;
} Sending;

static gboolean
watch_sending (gpointer user_data)
{
  InfOp *op = user_data;
  Sending *sending = op->data;
  const InfJobContext *context = inf_node_get_context (op->node);

  if (!inf_copy_advance (op->copy, 0, NULL))
    g_cancellable_cancel (op->cancellable);
  else if (sending->size_bytes > 0 && context && context->files)
    {
      guint64 sent_bytes
          = inf_files_get_sent_bytes (context->files, &sending->peer->id, &sending->copying.id);
      if (sent_bytes > sending->sent_bytes && sent_bytes <= sending->size_bytes)
        {
          sending->sent_bytes = sent_bytes;
          sending->progress (op, sending->copy_id, sent_bytes, sending->size_bytes);
        }
    }
  return G_SOURCE_CONTINUE;
}

static void
on_offer_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  GError *error = NULL;

  inf_rpc_call_finish (result, NULL, &error);
  if (inf_error_is_cancelled (error))
    {
      g_clear_error (&error);
      inf_error_set (&error, INF_ERROR_CANCELLED, "the offer was withdrawn");
    }
  g_prefix_error (&error, "cannot send to %s: ", ((Sending *)op->data)->peer->name);
  inf_op_return (op, NULL, error);
}

static gboolean
offer_file (InfOp *op, GError **error)
{
  InfStore *store = inf_node_get_storage (op->node)->store;
  InfStorePins *pins
      = inf_op_own (op, inf_store_pins_new (store), (GDestroyNotify)inf_store_pins_free);
  Sending *sending = op->data;
  const InfObjectId *id = &sending->copying.id;
  g_autofree char *name = g_path_get_basename (sending->copying.path);
  InfStoreObject stored = { 0 };

  inf_store_pins_take (pins, id);
  inf_store_pins_grant (pins, &sending->peer->id);
  inf_store_stat (store, id, &stored);
  sending->size_bytes = stored.size_bytes;
  sending->progress (op, sending->copy_id, 0, stored.size_bytes);
  const InfFileOffer offer = { { *id, stored.size_bytes }, name };
  inf_rpc_call_async (sending->links, &sending->peer->id, &inf_files_offer_method, &offer,
                      op->cancellable, on_offer_reply, op);
  return TRUE;
}

static gboolean
add_to_send_in_thread (InfOp *op, GError **error)
{
  if (add_in_thread (op, error))
    return TRUE;
  g_prefix_error (error, "cannot send to %s: ", ((Sending *)op->data)->peer->name);
  return FALSE;
}

/* @progress: called when the file is offered, and while the peer downloads it */
void
inf_ops_send_file (InfOp *op, const char *path, const char *peer_text, const char *copy_id,
                   InfSendProgressFunc progress, GError **error)
{
  const InfJobContext *context = inf_node_get_context (op->node);
  g_autofree char *name = g_path_get_basename (path);
  InfPeerInfo *peer;

  if (!require_absolute (path, error))
    return;
  peer = inf_node_find_peer (op->node, peer_text, error);
  if (!peer)
    return;
  inf_op_own (op, peer, (GDestroyNotify)inf_peer_info_unref);
  if (peer->is_self)
    inf_error_set (error, INF_ERROR_INVALID, "cannot send a file to %s: that is this node",
                   peer->name);
  else if (!inf_file_name_is_safe (name))
    inf_error_set (
        error, INF_ERROR_INVALID,
        "cannot send '%s': the name is hidden or has unprintable characters; rename the file",
        name);
  else if (inf_traffic_check_month (inf_files_get_traffic (context->files), error)
           && inf_op_begin_copy (op, copy_id, error))
    {
      InfLinks *links = inf_op_own (op, g_object_ref (context->links), g_object_unref);
      inf_op_set_data (op, &(Sending){ { path }, copy_id, progress, links, peer },
                       sizeof (Sending));
      inf_op_add_timeout (op, OFFER_WATCH_MS, watch_sending);
      inf_op_run_in_thread (op, add_to_send_in_thread, offer_file);
    }
}
