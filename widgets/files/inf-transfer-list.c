#include "widgets/files/inf-transfer-list.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "libinfinity/client/inf-copy-op.h"
#include "widgets/inf-file-prompt.h"

#include <glib/gi18n.h>

#define MAX_ENDED 50

/**
 * InfTransferList:
 *
 * The node's downloads and this app's file operations as #InfTransferItem objects, newest first.
 * The list belongs to the #InfService, so transfers do not depend on a page or a window.
 *
 * Emits "state-changed" with an item that is new or has a new state, and "error" with the message
 * of a failed request that has no item.
 */
struct _InfTransferList
{
  InfKeyedList parent_instance;

  InfService *service;    /* weak pointer */
  GHashTable *operations; /* id → running InfCopyOp */
};

G_DEFINE_FINAL_TYPE (InfTransferList, inf_transfer_list, INF_TYPE_KEYED_LIST)

static guint state_changed_signal, error_signal;

static void
announce (InfTransferList *self, InfTransferItem *item)
{
  g_signal_emit (self, state_changed_signal, 0, item);
  inf_transfer_list_trim (self, MAX_ENDED);
}

static void
on_transfer_changed (InfTransferList *self, GVariant *info)
{
  InfTransferItem *item = inf_keyed_list_find_item (INF_KEYED_LIST (self), info);
  int old_state = item ? (int)item->view.state : -1;

  item = inf_keyed_list_update (INF_KEYED_LIST (self), info, INF_LIST_FIRST);
  if (item && (int)item->view.state != old_state)
    announce (self, item);
}

static void
on_transfers_listed (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfTransferList) self = user_data;
  g_autoptr (GVariant) all = NULL;

  if (!inf_dbus_files1_call_list_transfers_finish (INF_DBUS_FILES1 (proxy), &all, result, NULL))
    return;
  /* Only offers are announced, because they still need a response. */
  for (gsize i = g_variant_n_children (all); i > 0; i--)
    {
      g_autoptr (GVariant) info = g_variant_get_child_value (all, i - 1);
      gboolean is_new = !inf_keyed_list_find_item (INF_KEYED_LIST (self), info);
      InfTransferItem *item = inf_keyed_list_update (INF_KEYED_LIST (self), info, INF_LIST_FIRST);

      if (is_new && item && item->is_offer)
        announce (self, item);
    }
}

static void
set_progress (InfTransferItem *item, guint64 done_bytes, guint64 total_bytes)
{
  item->view.received_bytes = done_bytes;
  item->view.size_bytes = total_bytes;
  inf_item_update (item, NULL);
}

static void
end (InfTransferItem *item, InfTransferState state, const char *message)
{
  InfTransferView view = item->view;

  view.state = state;
  view.message = message;
  inf_item_set_record (item, &view);
}

static void
on_send_progress (InfTransferList *self, const char *id, guint64 sent_bytes, guint64 total_bytes)
{
  InfTransferItem *item = inf_keyed_list_find (INF_KEYED_LIST (self), id);

  if (!item || !g_hash_table_contains (self->operations, id))
    return;
  gboolean was_waiting = item->is_waiting;
  item->is_sent = TRUE;
  set_progress (item, sent_bytes, total_bytes);
  if (item->is_waiting != was_waiting)
    announce (self, item);
}

static void
on_service_state (InfTransferList *self)
{
  InfDBusFiles1 *files = inf_service_get_files (self->service);

  /* A restarted infinityd reuses the ids of downloads. Operations end with their own error. */
  for (guint i = g_list_model_get_n_items (G_LIST_MODEL (self)); i > 0; i--)
    {
      g_autoptr (InfTransferItem) item = g_list_model_get_item (G_LIST_MODEL (self), i - 1);

      if (item->kind != INF_TRANSFER_KIND_DOWNLOAD)
        continue;
      /* Withdraw the toast and notification of an offer. */
      end (item, INF_TRANSFER_CANCELLED, NULL);
      g_signal_emit (self, state_changed_signal, 0, item);
      inf_keyed_list_remove (INF_KEYED_LIST (self), item->view.id);
    }
  if (inf_service_get_state (self->service) != INF_SERVICE_UP)
    return;
  g_signal_connect_object (files, "transfer-changed", G_CALLBACK (on_transfer_changed), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (files, "send-progress", G_CALLBACK (on_send_progress), self,
                           G_CONNECT_SWAPPED);
  inf_dbus_files1_call_list_transfers (files, NULL, on_transfers_listed, g_object_ref (self));
}

static void
inf_transfer_list_finalize (GObject *object)
{
  InfTransferList *self = INF_TRANSFER_LIST (object);

  g_clear_weak_pointer (&self->service);
  g_hash_table_unref (self->operations);
  G_OBJECT_CLASS (inf_transfer_list_parent_class)->finalize (object);
}

static void
inf_transfer_list_class_init (InfTransferListClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_transfer_list_finalize;
  state_changed_signal = g_signal_new ("state-changed", INF_TYPE_TRANSFER_LIST, G_SIGNAL_RUN_LAST,
                                       0, NULL, NULL, NULL, G_TYPE_NONE, 1, INF_TYPE_TRANSFER_ITEM);
  error_signal = g_signal_new ("error", INF_TYPE_TRANSFER_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                               NULL, G_TYPE_NONE, 1, G_TYPE_STRING);
}

static void
inf_transfer_list_init (InfTransferList *self)
{
  self->operations = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, g_object_unref);
  inf_keyed_list_set_up (INF_KEYED_LIST (self), INF_TYPE_TRANSFER_ITEM, "id", inf_transfer_item_new,
                         inf_item_update);
}

/* Returns (transfer none) the list of @service, which is created on first use. */
InfTransferList *
inf_transfer_list_get (InfService *service)
{
  InfTransferList *self = g_object_get_data (G_OBJECT (service), "inf-transfer-list");

  if (self)
    return self;
  self = g_object_new (INF_TYPE_TRANSFER_LIST, NULL);
  g_set_weak_pointer (&self->service, service);
  g_object_set_data_full (G_OBJECT (service), "inf-transfer-list", self, g_object_unref);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (on_service_state), self,
                           G_CONNECT_SWAPPED);
  on_service_state (self);
  return self;
}

/* Emits "error" and returns NULL if infinityd is not running. */
static InfDBusFiles1 *
require_files (InfTransferList *self)
{
  InfDBusFiles1 *files = self->service ? inf_service_get_files (self->service) : NULL;

  if (!files)
    g_signal_emit (self, error_signal, 0, _ ("The Infinity service is not running"));
  return files;
}

static void
on_copy_progress (InfCopyOp *op, InfTransferList *self)
{
  InfTransferItem *item = inf_keyed_list_find (INF_KEYED_LIST (self), inf_copy_op_get_id (op));

  if (item && item->is_running && !item->is_sent)
    set_progress (item, inf_copy_op_get_done_bytes (op), inf_copy_op_get_total_bytes (op));
}

static void
on_operation_ended (InfCopyOp *op, GVariant *reply, GError *error, gpointer user_data)
{
  g_autoptr (InfTransferList) self = user_data;
  InfTransferItem *item = inf_keyed_list_find (INF_KEYED_LIST (self), inf_copy_op_get_id (op));

  if (error)
    end (item, inf_error_is_cancelled (error) ? INF_TRANSFER_CANCELLED : INF_TRANSFER_FAILED,
         error->message);
  else
    end (item, INF_TRANSFER_DONE, NULL);
  announce (self, item);
  g_hash_table_remove (self->operations, inf_copy_op_get_id (op));
  if (g_application_get_default ())
    g_application_release (g_application_get_default ());
}

/* Calls the method for @kind with the strings @first, @second (unless it is NULL) and the
 * operation's id. */
static void
begin_operation (InfTransferList *self, InfTransferKind kind, const char *first, const char *second,
                 const char *peer_name)
{
  InfDBusFiles1 *files = require_files (self);
  gboolean is_save = kind == INF_TRANSFER_KIND_SAVE;
  const char *method = is_save ? "Save" : kind == INF_TRANSFER_KIND_SEND ? "Send" : "Add";
  const char *path = is_save ? second : first;

  if (!files)
    return;
  if (!g_utf8_validate (path, -1, NULL))
    {
      g_signal_emit (self, error_signal, 0, _ ("The file’s path is not valid UTF-8"));
      return;
    }
  InfCopyOp *op = inf_copy_op_new (self->service);
  const char *id = inf_copy_op_get_id (op);
  g_autofree char *name = g_path_get_basename (path);
  const InfTransferView view = { .id = id,
                                 .name = name,
                                 .from = peer_name,
                                 .to = is_save ? path : NULL,
                                 .state = INF_TRANSFER_FETCHING };
  g_autoptr (GVariant) info
      = g_variant_ref_sink (inf_record_to_variant (&inf_transfer_view_type, &view));
  InfTransferItem *item = inf_keyed_list_update (INF_KEYED_LIST (self), info, INF_LIST_FIRST);

  g_hash_table_insert (self->operations, (gpointer)id, op);
  g_signal_connect_object (op, "changed", G_CALLBACK (on_copy_progress), self, 0);
  item->kind = kind;
  inf_item_update (item, NULL);
  announce (self, item);
  /* infinityd withdraws an offer when the app exits, so keep running if the window is closed. */
  if (g_application_get_default ())
    g_application_hold (g_application_get_default ());
  inf_copy_op_begin (op, files, method,
                     second ? g_variant_new ("(sss)", first, second, id)
                            : g_variant_new ("(ss)", first, id),
                     on_operation_ended, g_object_ref (self));
}

/* Copies a local file into the node's store and shares it. */
void
inf_transfer_list_add (InfTransferList *self, const char *path)
{
  begin_operation (self, INF_TRANSFER_KIND_ADD, path, NULL, "");
}

/* Copies a stored file to @path. */
void
inf_transfer_list_save (InfTransferList *self, const char *sha256, const char *path)
{
  begin_operation (self, INF_TRANSFER_KIND_SAVE, sha256, path, "");
}

/* Offers a local file to one node. */
void
inf_transfer_list_send (InfTransferList *self, const char *path, const char *peer_id,
                        const char *peer_name)
{
  begin_operation (self, INF_TRANSFER_KIND_SEND, path, peer_id, peer_name);
}

static void
on_reply (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfTransferList) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (proxy), result, &error);

  if (reply)
    return;
  inf_hint_remove_from_error (error);
  g_signal_emit (self, error_signal, 0, error->message);
}

static gboolean
is_path_taken (InfTransferList *self, const char *path)
{
  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (self)); i++)
    {
      g_autoptr (InfTransferItem) item = g_list_model_get_item (G_LIST_MODEL (self), i);
      if (item->is_running && g_str_equal (item->view.to, path))
        return TRUE;
    }
  return g_file_test (path, G_FILE_TEST_EXISTS);
}

/* Returns an unused path in the Downloads folder, such as "mesh (2).tar.gz". */
static char *
choose_download_path (InfTransferList *self, const char *name)
{
  const char *folder = inf_file_prompt_get_downloads ();
  g_autofree char *base = g_path_get_basename (name);

  /* A peer chose the name. It must not create a hidden file such as ~/.bash_profile. */
  if (*base == '.')
    *base = '_';
  int stem_length = (int)strcspn (base, ".");
  char *path = g_build_filename (folder, base, NULL);
  for (guint i = 2; is_path_taken (self, path); i++)
    inf_set_string (&path, g_strdup_printf ("%s/%.*s (%u)%s", folder, stem_length, base, i,
                                            base + stem_length));
  return path;
}

/* Downloads a shared file to the Downloads folder. @name may be "". */
void
inf_transfer_list_download (InfTransferList *self, const char *sha256, const char *name)
{
  InfDBusFiles1 *files = require_files (self);
  g_autofree char *path = choose_download_path (self, *name ? name : sha256);

  if (files)
    inf_dbus_files1_call_fetch (files, sha256, name, path, NULL, on_reply, g_object_ref (self));
}

/* Downloads an offered file to the Downloads folder. */
void
inf_transfer_list_accept (InfTransferList *self, const char *id)
{
  InfTransferItem *item = inf_keyed_list_find (INF_KEYED_LIST (self), id);
  InfDBusFiles1 *files = require_files (self);

  if (!files || !item)
    return;
  g_autofree char *path = choose_download_path (self, item->title);
  inf_dbus_files1_call_accept (files, id, path, NULL, on_reply, g_object_ref (self));
}

/* Cancels a transfer or declines an offer. */
void
inf_transfer_list_cancel (InfTransferList *self, const char *id)
{
  InfCopyOp *op = g_hash_table_lookup (self->operations, id);
  InfDBusFiles1 *files = require_files (self);

  if (op)
    inf_copy_op_cancel (op);
  else if (files)
    inf_dbus_files1_call_cancel_transfer (files, id, NULL, on_reply, g_object_ref (self));
}

/* Removes the oldest ended transfers until at most @n_kept are left. */
void
inf_transfer_list_trim (InfTransferList *self, guint n_kept)
{
  guint n_ended = inf_transfer_list_count (self, INF_TRANSFER_DONE, INF_TRANSFER_CANCELLED);

  for (guint i = g_list_model_get_n_items (G_LIST_MODEL (self)); n_ended > n_kept; i--)
    {
      g_autoptr (InfTransferItem) item = g_list_model_get_item (G_LIST_MODEL (self), i - 1);

      if (!item->has_ended)
        continue;
      inf_keyed_list_remove (INF_KEYED_LIST (self), item->view.id);
      n_ended--;
    }
}

/* Returns the number of items whose state is between @first and @last. */
guint
inf_transfer_list_count (InfTransferList *self, InfTransferState first, InfTransferState last)
{
  guint n = 0;

  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (self)); i++)
    {
      g_autoptr (InfTransferItem) item = g_list_model_get_item (G_LIST_MODEL (self), i);
      n += item->view.state >= first && item->view.state <= last;
    }
  return n;
}
