#include "client-app/files/inf-files-model.h"

#include "libinfinity/inf-keyed-list.h"

/* The minimum length of a grid-wide search. Shorter prefixes match too many files. */
#define MIN_SEARCH_CHARS 2

/**
 * InfFilesModel:
 *
 * The node's local files, its transfers, and the results of a grid-wide search. Emits "changed"
 * when loading finishes or fails, and when infinityd stops.
 */
struct _InfFilesModel
{
  GObject parent_instance;

  InfService *service;
  GCancellable *cancellable; /* cancels all pending calls when infinityd stops */
  InfKeyedList *files;
  InfKeyedList *transfers;
  gboolean is_loaded;
  char *problem;

  InfKeyedList *found;              /* search results from other nodes */
  GCancellable *search_cancellable; /* cancels the running search; NULL if there is none */
};

enum
{
  CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

G_DEFINE_FINAL_TYPE (InfFilesModel, inf_files_model, G_TYPE_OBJECT)

static void
emit_changed (InfFilesModel *self)
{
  g_signal_emit (self, signals[CHANGED], 0);
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfFilesModel) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) files = NULL;

  inf_dbus_files1_call_list_finish (INF_DBUS_FILES1 (source), &files, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  if (error)
    {
      g_dbus_error_strip_remote_error (error);
      self->problem = g_strdup (error->message);
    }
  else
    {
      inf_keyed_list_update_all (self->files, files, INF_LIST_FIRST);
      self->is_loaded = TRUE;
    }
  emit_changed (self);
}

static void
on_transfers (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfFilesModel) self = user_data;
  g_autoptr (GVariant) transfers = NULL;

  /* Errors are ignored, because the file list is still valid without the transfers. */
  if (!inf_dbus_files1_call_list_transfers_finish (INF_DBUS_FILES1 (source), &transfers, result,
                                                   NULL)
      || !self->service)
    return;
  inf_keyed_list_update_all (self->transfers, transfers, INF_LIST_FIRST);
  emit_changed (self);
}

static void
on_file_added (InfDBusFiles1 *files, GVariant *file, gpointer user_data)
{
  InfFilesModel *self = user_data;
  InfFileItem *item = inf_keyed_list_update (self->files, file, INF_LIST_FIRST);

  /* The file is local now, so remove it from the search results. */
  if (item)
    inf_keyed_list_remove (self->found, inf_file_item_get_details (item)->sha256);
  emit_changed (self);
}

static void
on_file_removed (InfDBusFiles1 *files, const char *sha256, gpointer user_data)
{
  InfFilesModel *self = user_data;

  inf_keyed_list_remove (self->files, sha256);
  emit_changed (self);
}

static void
on_transfer_changed (InfDBusFiles1 *files, GVariant *transfer, gpointer user_data)
{
  inf_files_model_update_transfer (user_data, transfer);
}

static void
on_service_state (InfFilesModel *self)
{
  InfDBusFiles1 *files = inf_service_get_files (self->service);
  gboolean is_up = inf_service_get_state (self->service) == INF_SERVICE_UP && files;

  if (is_up && !self->cancellable)
    {
      self->cancellable = g_cancellable_new ();
      g_signal_connect_object (files, "file-added", G_CALLBACK (on_file_added), self, 0);
      g_signal_connect_object (files, "file-removed", G_CALLBACK (on_file_removed), self, 0);
      g_signal_connect_object (files, "transfer-changed", G_CALLBACK (on_transfer_changed), self,
                               0);
      inf_files_model_reload (self);
    }
  else if (!is_up && self->cancellable)
    {
      g_cancellable_cancel (self->cancellable);
      g_clear_object (&self->cancellable);
      inf_keyed_list_replace (self->files, NULL);
      inf_keyed_list_replace (self->found, NULL);
      inf_keyed_list_replace (self->transfers, NULL);
      g_clear_pointer (&self->problem, g_free);
      self->is_loaded = FALSE;
      emit_changed (self);
    }
}

/* @found is the `aa{sv}` reply of Files1.Search, nearest source first. */
static void
add_results (InfFilesModel *self, GVariant *found)
{
  for (gsize i = 0; i < g_variant_n_children (found); i++)
    {
      g_autoptr (GVariant) file = g_variant_get_child_value (found, i);
      const char *sha256 = "", *guest_address = "";
      g_variant_lookup (file, "sha256", "&s", &sha256);
      g_variant_lookup (file, "guest-address", "&s", &guest_address);
      InfFileItem *known = inf_keyed_list_find (self->found, sha256);
      /* Skip files that are already local. Also skip files of guests (outside programs that
       * registered over HTTP), which infinityd cannot download. */
      if (*guest_address || inf_keyed_list_find (self->files, sha256))
        continue;
      if (known)
        inf_file_item_add_source (known);
      else
        inf_keyed_list_update (self->found, file, INF_LIST_LAST);
    }
}

static void
on_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfFilesModel) self = user_data;
  g_autoptr (GVariant) found = NULL;
  g_autoptr (GError) error = NULL;

  /* Errors are treated as no results. The search fails if the node is not in a grid. */
  inf_dbus_files1_call_search_finish (INF_DBUS_FILES1 (source), &found, NULL, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->search_cancellable);
  if (found)
    add_results (self, found);
  emit_changed (self);
}

/**
 * inf_files_model_search:
 *
 * Searches the grid for names or hashes that start with @text. "" clears the results.
 */
void
inf_files_model_search (InfFilesModel *self, const char *text)
{
  InfDBusFiles1 *files = inf_service_get_files (self->service);
  const char *terms[] = { text, NULL };

  g_cancellable_cancel (self->search_cancellable);
  g_clear_object (&self->search_cancellable);
  inf_keyed_list_replace (self->found, NULL);
  if (!files || g_utf8_strlen (text, -1) < MIN_SEARCH_CHARS)
    return;
  self->search_cancellable = g_cancellable_new ();
  inf_dbus_files1_call_search (files, terms, self->search_cancellable, on_found,
                               g_object_ref (self));
}

gboolean
inf_files_model_is_searching (InfFilesModel *self)
{
  return self->search_cancellable != NULL;
}

/* Returns (transfer none) the search results as a list of #InfFileItem. */
GListModel *
inf_files_model_get_results (InfFilesModel *self)
{
  return G_LIST_MODEL (self->found);
}

static void
inf_files_model_dispose (GObject *object)
{
  InfFilesModel *self = INF_FILES_MODEL (object);

  if (self->service)
    g_signal_handlers_disconnect_by_data (self->service, self);
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_cancellable_cancel (self->search_cancellable);
  g_clear_object (&self->search_cancellable);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_files_model_parent_class)->dispose (object);
}

static void
inf_files_model_finalize (GObject *object)
{
  InfFilesModel *self = INF_FILES_MODEL (object);

  g_object_unref (self->files);
  g_object_unref (self->found);
  g_object_unref (self->transfers);
  g_free (self->problem);
  G_OBJECT_CLASS (inf_files_model_parent_class)->finalize (object);
}

static void
inf_files_model_class_init (InfFilesModelClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_files_model_dispose;
  G_OBJECT_CLASS (klass)->finalize = inf_files_model_finalize;

  signals[CHANGED] = g_signal_new ("changed", INF_TYPE_FILES_MODEL, G_SIGNAL_RUN_LAST, 0, NULL,
                                   NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_files_model_init (InfFilesModel *self)
{
  self->files = inf_keyed_list_new (INF_TYPE_FILE_ITEM, "sha256", (InfItemNewFunc)inf_file_item_new,
                                    (InfItemUpdateFunc)inf_file_item_update);
  self->found
      = inf_keyed_list_new (INF_TYPE_FILE_ITEM, "sha256", (InfItemNewFunc)inf_file_item_new, NULL);
  self->transfers
      = inf_keyed_list_new (INF_TYPE_TRANSFER_ITEM, "id", (InfItemNewFunc)inf_transfer_item_new,
                            (InfItemUpdateFunc)inf_transfer_item_update);
}

/* Creates a model that follows @service, including across restarts of infinityd. */
InfFilesModel *
inf_files_model_new (InfService *service)
{
  InfFilesModel *self = g_object_new (INF_TYPE_FILES_MODEL, NULL);

  self->service = g_object_ref (service);
  g_signal_connect_swapped (service, "notify::state", G_CALLBACK (on_service_state), self);
  on_service_state (self);
  return self;
}

gboolean
inf_files_model_is_loaded (InfFilesModel *self)
{
  return self->is_loaded;
}

/* Returns the error message if loading failed, or %NULL. */
const char *
inf_files_model_get_error (InfFilesModel *self)
{
  return self->problem;
}

/* Returns (transfer none) a list of #InfFileItem, newest first. */
GListModel *
inf_files_model_get_files (InfFilesModel *self)
{
  return G_LIST_MODEL (self->files);
}

/* Returns (transfer none) a list of #InfTransferItem, newest first. */
GListModel *
inf_files_model_get_transfers (InfFilesModel *self)
{
  return G_LIST_MODEL (self->transfers);
}

/* Adds or updates a transfer from an `a{sv}` in the format of Files1. */
void
inf_files_model_update_transfer (InfFilesModel *self, GVariant *transfer)
{
  inf_keyed_list_update (self->transfers, transfer, INF_LIST_FIRST);
}

void
inf_files_model_drop_transfer (InfFilesModel *self, const char *id)
{
  inf_keyed_list_remove (self->transfers, id);
}

/* Reloads both lists, to retry after an error or to pick up changes that have no signal. */
void
inf_files_model_reload (InfFilesModel *self)
{
  InfDBusFiles1 *files = inf_service_get_files (self->service);

  g_clear_pointer (&self->problem, g_free);
  if (files && self->cancellable)
    {
      inf_dbus_files1_call_list (files, self->cancellable, on_listed, g_object_ref (self));
      inf_dbus_files1_call_list_transfers (files, self->cancellable, on_transfers,
                                           g_object_ref (self));
    }
  emit_changed (self);
}
