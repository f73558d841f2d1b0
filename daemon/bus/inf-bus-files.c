#include "daemon/bus/inf-bus-views.h"

#include "daemon/inf-node-grid.h"
#include "common/inf-error.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-store-pins.h"
#include "inf-dbus.h"

#define RECENT_UPLOAD_US (2 * G_USEC_PER_SEC)
#define OFFER_WATCH_MS 250

static GVariant *
describe_transfer (const InfTransfer *transfer)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autofree char *id = g_strdup_printf ("%u", transfer->id);
  g_autofree char *hex = inf_sha256_to_hex (transfer->object.bytes);
  g_autofree char *from_id = inf_peer_id_to_text (&transfer->from_id);

  g_variant_dict_insert (&dict, "id", "s", id);
  g_variant_dict_insert (&dict, "sha256", "s", hex);
  g_variant_dict_insert (&dict, "name", "s", transfer->name);
  g_variant_dict_insert (&dict, "size", "t", transfer->size_bytes);
  g_variant_dict_insert (&dict, "received", "t", transfer->got_bytes);
  g_variant_dict_insert (&dict, "rate", "t", transfer->rate);
  g_variant_dict_insert (&dict, "sources", "u", transfer->n_sources);
  g_variant_dict_insert (&dict, "from", "s", transfer->from);
  g_variant_dict_insert (&dict, "from-id", "s", *transfer->from ? from_id : "");
  g_variant_dict_insert (&dict, "state", "s", inf_transfer_state_to_text (transfer->state));
  g_variant_dict_insert (&dict, "message", "s",
                         transfer->state == INF_TRANSFER_FAILED ? transfer->message : "");
  g_variant_dict_insert (&dict, "to", "s", transfer->to ? transfer->to : "");
  g_variant_dict_insert (&dict, "started-unix", "x", transfer->started_unix_us);
  g_variant_dict_insert (&dict, "ended-unix", "x", transfer->ended_unix_us);
  return g_variant_dict_end (&dict);
}

static gboolean
handle_list (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  inf_dbus_files1_complete_list (skeleton, invocation, inf_view_list_files (node));
  return TRUE;
}

static void
emit_file_added (InfDBusFiles1 *skeleton, InfNode *node, const InfObjectId *id)
{
  InfStoreObject object;

  if (inf_store_stat (inf_node_get_storage (node)->store, id, &object))
    inf_dbus_files1_emit_file_added (skeleton, inf_view_describe_file (node, &object));
}

/* The state of a worker thread that copies a file into or out of the node's file store and
 * hashes it. */
typedef struct
{
  InfDBusFiles1 *skeleton;
  InfNode *node;
  GDBusMethodInvocation *invocation;
  InfStore *store;
  InfCopy *copy;
  char *path;
  InfObjectId id;
} Copying;

/* Takes ownership of @copy. */
static Copying *
copying_new (InfDBusFiles1 *skeleton, InfNode *node, GDBusMethodInvocation *invocation,
             const char *path, InfCopy *copy)
{
  Copying *copying = g_new0 (Copying, 1);

  copying->skeleton = g_object_ref (skeleton);
  copying->node = g_object_ref (node);
  copying->invocation = invocation;
  copying->store = inf_store_ref (inf_node_get_storage (node)->store);
  copying->copy = copy;
  copying->path = g_strdup (path);
  return copying;
}

static void
copying_free (Copying *copying)
{
  inf_copy_tracker_end (inf_node_get_storage (copying->node)->copies, copying->copy);
  g_object_unref (copying->skeleton);
  g_object_unref (copying->node);
  inf_store_unref (copying->store);
  g_free (copying->path);
  g_free (copying);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Copying, copying_free)

static void
copy_in_thread (Copying *copying, GTaskThreadFunc func, GAsyncReadyCallback callback)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, copying);

  g_task_set_task_data (task, copying, NULL);
  g_task_run_in_thread (task, func);
}

static gboolean
require_absolute (GDBusMethodInvocation *invocation, const char *path)
{
  if (g_path_is_absolute (path))
    return TRUE;
  g_dbus_method_invocation_return_error (invocation, INF_ERROR, INF_ERROR_INVALID,
                                         "'%s' is not an absolute path", path);
  return FALSE;
}

static void
add_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Copying *copying = task_data;
  GError *error = NULL;

  if (!inf_store_add_file (copying->store, copying->path, copying->copy, &copying->id, NULL,
                           &error))
    g_task_return_error (task, error);
  else if (inf_store_sync (copying->store, &copying->id, &error))
    g_task_return_boolean (task, TRUE);
  else
    {
      inf_store_unpin (copying->store, &copying->id);
      g_task_return_error (task, error);
    }
}

static void
on_added (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Copying) copying = user_data;
  g_autofree char *base = g_path_get_basename (copying->path);
  const char *name = inf_file_name_is_safe (base) ? base : "";
  g_autofree char *hex = NULL;
  GError *error = NULL;
  gboolean is_stored = g_task_propagate_boolean (G_TASK (result), &error);
  gboolean is_added = is_stored
                      && inf_owner_files_put (inf_node_get_storage (copying->node)->owner_files,
                                              &copying->id, name, g_get_real_time (), &error);

  if (is_stored)
    inf_store_unpin (copying->store, &copying->id);
  if (!is_added)
    {
      g_dbus_method_invocation_take_error (copying->invocation, error);
      return;
    }
  emit_file_added (copying->skeleton, copying->node, &copying->id);
  hex = inf_sha256_to_hex (copying->id.bytes);
  inf_dbus_files1_complete_add (copying->skeleton, copying->invocation, hex);
}

static gboolean
handle_add (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, const char *path,
            const char *copy_id, InfNode *node)
{
  InfCopy *copy;

  if (require_absolute (invocation, path)
      && (copy = inf_bus_begin_copy (node, invocation, copy_id)) != NULL)
    copy_in_thread (copying_new (skeleton, node, invocation, path, copy), add_in_thread, on_added);
  return TRUE;
}

static gboolean
handle_list_transfers (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  g_autoptr (GPtrArray) transfers
      = inf_transfer_queue_list (inf_node_get_storage (node)->transfers);
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < transfers->len; i++)
    g_variant_builder_add_value (&builder, describe_transfer (transfers->pdata[i]));
  inf_dbus_files1_complete_list_transfers (skeleton, invocation, g_variant_builder_end (&builder));
  return TRUE;
}

static gboolean
handle_list_recipients (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  const InfJobContext *context = inf_node_get_context (node);
  g_autoptr (GPtrArray) peers = context ? inf_gossip_list (context->gossip) : NULL;
  g_autoptr (GPtrArray) ids = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; peers && i < peers->len; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];
      gint64 served_us = inf_files_get_served_us (context->files, &peer->id);

      if (served_us && g_get_monotonic_time () - served_us < RECENT_UPLOAD_US)
        g_ptr_array_add (ids, inf_peer_id_to_text (&peer->id));
    }
  g_ptr_array_add (ids, NULL);
  inf_dbus_files1_complete_list_recipients (skeleton, invocation, (const char **)ids->pdata);
  return TRUE;
}

static gboolean
handle_cancel_transfer (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation,
                        const char *text, InfNode *node)
{
  GError *error = NULL;
  guint64 id;

  /* No transfer has id 0, so invalid text is reported as not found. */
  if (!g_ascii_string_to_unsigned (text, 10, 0, G_MAXUINT, &id, NULL))
    id = 0;
  if (inf_transfer_queue_cancel (inf_node_get_storage (node)->transfers, (guint)id, &error))
    inf_dbus_files1_complete_cancel_transfer (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

/* Completes @invocation with an error if there is no such file. */
static gboolean
find_file (InfNode *node, GDBusMethodInvocation *invocation, const char *text, InfObjectId *ret_id)
{
  GError *error = NULL;

  if (inf_owner_files_find (inf_node_get_storage (node)->owner_files, text, ret_id, &error))
    return TRUE;
  g_dbus_method_invocation_take_error (invocation, error);
  return FALSE;
}

static void
save_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Copying *copying = task_data;
  GError *error = NULL;

  if (inf_store_save (copying->store, &copying->id, copying->path, copying->copy, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Copying) copying = user_data;
  GError *error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    inf_dbus_files1_complete_save (copying->skeleton, copying->invocation);
  else
    g_dbus_method_invocation_take_error (copying->invocation, error);
}

static gboolean
handle_save (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, const char *file,
             const char *path, const char *copy_id, InfNode *node)
{
  Copying *copying;
  InfCopy *copy;
  InfObjectId id;

  if (!require_absolute (invocation, path) || !find_file (node, invocation, file, &id)
      || !(copy = inf_bus_begin_copy (node, invocation, copy_id)))
    return TRUE;
  copying = copying_new (skeleton, node, invocation, path, copy);
  copying->id = id;
  copy_in_thread (copying, save_in_thread, on_saved);
  return TRUE;
}

static gboolean
handle_remove (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, const char *file,
               InfNode *node)
{
  InfOwnerFiles *owner_files = inf_node_get_storage (node)->owner_files;
  GError *error = NULL;
  InfObjectId id;

  if (!find_file (node, invocation, file, &id))
    return TRUE;
  inf_shared_folders_rescan (inf_node_get_storage (node)->folders);
  if (inf_owner_files_lookup (owner_files, &id)
          ? inf_owner_files_remove (owner_files, &id, &error)
          : inf_store_remove_unneeded (inf_node_get_storage (node)->store, &id, &error))
    inf_dbus_files1_complete_remove (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static void
on_shared (GObject *source, GAsyncResult *result, gpointer invocation)
{
  GError *error = NULL;

  if (inf_shared_folders_set_finish (result, &error))
    g_dbus_method_invocation_return_value (invocation, NULL);
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_set_shared (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, const char *path,
                   gboolean is_shared, InfNode *node)
{
  if (require_absolute (invocation, path))
    inf_shared_folders_set_async (inf_node_get_storage (node)->folders, path, is_shared, on_shared,
                                  invocation);
  return TRUE;
}

static gboolean
handle_get_sharing (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  InfSharingState state;

  inf_shared_folders_get_state (inf_node_get_storage (node)->folders, &state);
  g_variant_dict_insert (&dict, "paths", "^as", state.roots);
  g_variant_dict_insert (&dict, "files", "u", state.n_files);
  g_variant_dict_insert (&dict, "skipped", "u", state.n_skipped);
  g_variant_dict_insert (&dict, "busy", "b", state.is_busy);
  g_variant_dict_insert (&dict, "to-hash", "t", state.left_bytes);
  inf_dbus_files1_complete_get_sharing (skeleton, invocation, g_variant_dict_end (&dict));
  return TRUE;
}

typedef struct
{
  Copying *copying;
  guint n_files;
  GArray *suspects; /* of InfObjectId: files not yet found to be intact */
} Checking;

static void
check_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Checking *checking = task_data;

  for (guint i = checking->suspects->len; i > 0; i--)
    {
      const InfObjectId *id = &g_array_index (checking->suspects, InfObjectId, i - 1);
      g_autoptr (GError) error = NULL;

      if (inf_store_check (checking->copying->store, id, checking->copying->copy, &error))
        g_array_remove_index_fast (checking->suspects, i - 1);
      else if (!inf_error_is_not_found (error)
               && !g_error_matches (error, INF_ERROR, INF_ERROR_CORRUPT))
        {
          g_task_return_error (task, g_steal_pointer (&error));
          return;
        }
    }
  g_task_return_boolean (task, TRUE);
}

static void
on_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Checking *checking = user_data;
  g_autoptr (Copying) copying = checking->copying;
  g_autoptr (GArray) damaged = checking->suspects;
  g_autoptr (GPtrArray) names = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  InfOwnerFiles *owner_files = inf_node_get_storage (copying->node)->owner_files;
  GError *error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    {
      g_dbus_method_invocation_take_error (copying->invocation, error);
      return;
    }
  for (guint i = 0; i < damaged->len; i++)
    {
      const InfObjectId *id = &g_array_index (damaged, InfObjectId, i);
      const InfOwnerFile *file = inf_owner_files_lookup (owner_files, id);
      if (!file || inf_store_has (copying->store, id))
        continue;
      g_ptr_array_add (names, *file->name ? g_strdup (file->name) : inf_sha256_to_hex (id->bytes));
      if (file->is_in_folder)
        inf_owner_files_hide (owner_files, id);
      else
        inf_owner_files_remove (owner_files, id, NULL);
    }
  inf_dbus_files1_complete_check (copying->skeleton, copying->invocation, checking->n_files,
                                  (const char *const *)names->pdata);
}

static gboolean
handle_check (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, const char *copy_id,
              InfNode *node)
{
  g_autoptr (GPtrArray) files = inf_owner_files_list (inf_node_get_storage (node)->owner_files);
  InfCopy *copy = inf_bus_begin_copy (node, invocation, copy_id);

  if (!copy)
    return TRUE;
  Checking *checking = g_new0 (Checking, 1);
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_checked, checking);
  checking->copying = copying_new (skeleton, node, invocation, NULL, copy);
  checking->n_files = files->len;
  checking->suspects = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
  for (guint i = 0; i < files->len; i++)
    {
      const InfOwnerFile *file = files->pdata[i];
      g_array_append_val (checking->suspects, file->id);
      inf_copy_expect (copy, file->size_bytes);
    }
  g_task_set_task_data (task, checking, NULL);
  g_task_run_in_thread (task, check_in_thread);
  return TRUE;
}

/* A file sent to one peer. It is copied into the store, made readable for that peer, and offered
 * until the peer responds. */
typedef struct
{
  Copying *copying;
  InfLinks *links;
  InfPeerInfo *peer;
  InfStorePins *pins;
  GCancellable *cancellable;
  guint timer;
  char *copy_id;
  guint64 size_bytes; /* 0 until the file is offered */
  guint64 sent_bytes;
} Sending;

/* Takes ownership of @error, which is %NULL on success. */
static void
end_sending (Sending *sending, GError *error)
{
  g_autoptr (Copying) copying = sending->copying;
  g_autoptr (InfPeerInfo) peer = sending->peer;

  if (error)
    {
      g_prefix_error (&error, "cannot send to %s: ", peer->name);
      g_dbus_method_invocation_take_error (copying->invocation, error);
    }
  else
    inf_dbus_files1_complete_send (copying->skeleton, copying->invocation);
  g_source_remove (sending->timer);
  g_object_unref (sending->cancellable);
  g_object_unref (sending->links);
  inf_store_pins_free (sending->pins);
  g_free (sending->copy_id);
  g_free (sending);
}

static void
emit_send_progress (Sending *sending)
{
  if (*sending->copy_id)
    g_dbus_connection_emit_signal (
        g_dbus_method_invocation_get_connection (sending->copying->invocation), NULL,
        INF_BUS_OBJECT_PATH, inf_dbus_files1_interface_info ()->name, "SendProgress",
        g_variant_new ("(stt)", sending->copy_id, sending->sent_bytes, sending->size_bytes), NULL);
}

static gboolean
watch_sending (gpointer user_data)
{
  Sending *sending = user_data;
  const InfJobContext *context = inf_node_get_context (sending->copying->node);

  if (!inf_copy_advance (sending->copying->copy, 0, NULL)
      || g_dbus_connection_is_closed (
          g_dbus_method_invocation_get_connection (sending->copying->invocation)))
    g_cancellable_cancel (sending->cancellable);
  else if (sending->size_bytes > 0 && context && context->files)
    {
      guint64 sent_bytes
          = inf_files_get_sent_bytes (context->files, &sending->peer->id, &sending->copying->id);
      if (sent_bytes > sending->sent_bytes && sent_bytes <= sending->size_bytes)
        {
          sending->sent_bytes = sent_bytes;
          emit_send_progress (sending);
        }
    }
  return G_SOURCE_CONTINUE;
}

static void
on_offer_reply (GObject *source, GAsyncResult *result, gpointer sending)
{
  GError *error = NULL;

  inf_rpc_call_finish (result, NULL, &error);
  if (inf_error_is_cancelled (error))
    {
      g_clear_error (&error);
      g_set_error_literal (&error, INF_ERROR, INF_ERROR_CANCELLED, "the offer was withdrawn");
    }
  end_sending (sending, error);
}

static void
on_added_to_send (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Sending *sending = user_data;
  const Copying *copying = sending->copying;
  g_autofree char *name = g_path_get_basename (copying->path);
  InfStoreObject stored = { 0 };
  GError *error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    {
      end_sending (sending, error);
      return;
    }
  inf_store_pins_take (sending->pins, &copying->id);
  inf_store_pins_grant (sending->pins, &sending->peer->id);
  inf_store_stat (copying->store, &copying->id, &stored);
  sending->size_bytes = stored.size_bytes;
  emit_send_progress (sending);
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (&sending->peer->id, (const char *const *)sending->peer->addresses);
  const InfFileOffer offer = { { copying->id, stored.size_bytes }, name };
  inf_rpc_call_async (sending->links, endpoint, &inf_files_offer_method, &offer,
                      sending->cancellable, on_offer_reply, sending);
}

static gboolean
handle_send (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, const char *path,
             const char *peer_text, const char *copy_id, InfNode *node)
{
  g_autofree char *name = g_path_get_basename (path);
  GError *error = NULL;
  InfCopy *copy;

  if (!require_absolute (invocation, path) || !inf_bus_require_grid (node, invocation))
    return TRUE;
  const InfJobContext *context = inf_node_get_context (node);
  g_autoptr (InfPeerInfo) peer = inf_node_find_peer (node, peer_text, &error);
  if (peer && peer->is_self)
    g_set_error (&error, INF_ERROR, INF_ERROR_INVALID,
                 "cannot send a file to %s: that is this node", peer->name);
  else if (peer && !inf_file_name_is_safe (name))
    g_set_error (
        &error, INF_ERROR, INF_ERROR_INVALID,
        "cannot send '%s': the name is hidden or has unprintable characters; rename the file",
        name);
  if (error || !inf_traffic_check_month (inf_files_get_traffic (context->files), &error))
    g_dbus_method_invocation_take_error (invocation, error);
  else if ((copy = inf_bus_begin_copy (node, invocation, copy_id)))
    {
      Sending *sending = g_new0 (Sending, 1);
      g_autoptr (GTask) task = g_task_new (NULL, NULL, on_added_to_send, sending);
      sending->copying = copying_new (skeleton, node, invocation, path, copy);
      sending->copy_id = g_strdup (copy_id);
      sending->links = g_object_ref (context->links);
      sending->peer = g_steal_pointer (&peer);
      sending->pins = inf_store_pins_new (context->store);
      sending->cancellable = g_cancellable_new ();
      sending->timer = g_timeout_add (OFFER_WATCH_MS, watch_sending, sending);
      g_task_set_task_data (task, sending->copying, NULL);
      g_task_run_in_thread (task, add_in_thread);
    }
  return TRUE;
}

static gboolean
handle_accept (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, const char *text,
               const char *to, InfNode *node)
{
  GError *error = NULL;
  guint64 id = 0;

  g_ascii_string_to_unsigned (text, 10, 0, G_MAXUINT, &id, NULL);
  if (inf_transfer_queue_accept (inf_node_get_storage (node)->transfers, (guint)id, to, &error))
    inf_dbus_files1_complete_accept (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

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
on_arrived (InfTransferQueue *transfers, const InfObjectId *id, gpointer user_data)
{
  emit_file_added (user_data, g_object_get_data (user_data, "node"), id);
}

static void
on_transfer_changed (InfTransferQueue *transfers, const InfTransfer *transfer, gpointer user_data)
{
  inf_dbus_files1_emit_transfer_changed (user_data, describe_transfer (transfer));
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
  g_signal_connect (skeleton, "handle-list", G_CALLBACK (handle_list), node);
  g_signal_connect (skeleton, "handle-add", G_CALLBACK (handle_add), node);
  g_signal_connect (skeleton, "handle-list-transfers", G_CALLBACK (handle_list_transfers), node);
  g_signal_connect (skeleton, "handle-list-recipients", G_CALLBACK (handle_list_recipients), node);
  g_signal_connect (skeleton, "handle-cancel-transfer", G_CALLBACK (handle_cancel_transfer), node);
  g_signal_connect (skeleton, "handle-save", G_CALLBACK (handle_save), node);
  g_signal_connect (skeleton, "handle-remove", G_CALLBACK (handle_remove), node);
  g_signal_connect (skeleton, "handle-set-shared", G_CALLBACK (handle_set_shared), node);
  g_signal_connect (skeleton, "handle-get-sharing", G_CALLBACK (handle_get_sharing), node);
  g_signal_connect (skeleton, "handle-check", G_CALLBACK (handle_check), node);
  g_signal_connect (skeleton, "handle-send", G_CALLBACK (handle_send), node);
  g_signal_connect (skeleton, "handle-accept", G_CALLBACK (handle_accept), node);
  inf_bus_search_watch (node, G_DBUS_INTERFACE_SKELETON (skeleton));
  g_signal_connect_object (transfers, "changed", G_CALLBACK (on_transfer_changed), skeleton, 0);
  g_signal_connect_object (transfers, "arrived", G_CALLBACK (on_arrived), skeleton, 0);
  g_signal_connect_object (node, "state-changed", G_CALLBACK (watch_uploads), skeleton, 0);
  watch_uploads (node, skeleton);
  inf_store_set_changed (store, on_store_changed, skeleton);
  g_object_set_data_full (G_OBJECT (skeleton), "store", inf_store_ref (store), stop_watching);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
