#include "widgets/files/inf-file-browser.h"

#include "common/inf-hint.h"
#include "libinfinity/client/inf-keyed-list.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-file-view.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <gtk/gtk.h>

#define HASH_LENGTH 64
#define MAX_TERM_BYTES 511

/**
 * InfFileBrowser:
 *
 * The shared folders and files of one node or of all nodes that match a search text. The files of
 * jobs are private and never listed. It sends requests only while it is active.
 */
struct _InfFileBrowser
{
  InfItem parent_instance;

  InfService *service;
  InfKeyedList *folders;
  InfKeyedList *files;
  GtkFilter *filter; /* owned by @items */
  GListModel *items;
  gboolean is_active;
  GCancellable *cancellable; /* cancels the calls of the last refresh */
  GCancellable *search_cancellable;
  guint poll_id; /* set while infinityd is indexing folders */

  char *node, *node_name;
  char *text, *folded_text;
  char *list_error, *search_error;
  gboolean is_connected, is_loaded, is_truncated;

  gboolean is_searching;
  char *page;
  char *status_title;
  char *status_markup;
  char *notice;
  gboolean has_notice;
};

G_DEFINE_FINAL_TYPE (InfFileBrowser, inf_file_browser, INF_TYPE_ITEM)

static gboolean
shows_node (InfFileBrowser *self, const char *node)
{
  return g_str_equal (self->node, node);
}

/* Returns why files are missing, or NULL. */
static const char *
get_error (InfFileBrowser *self)
{
  if (self->list_error || shows_node (self, INF_FILE_BROWSER_THIS_NODE))
    return self->list_error;
  return self->is_connected ? self->search_error
                            : _ ("Connect this node to see the files of other nodes");
}

static char *
format_status_markup (InfFileBrowser *self)
{
  if (get_error (self))
    return g_markup_escape_text (get_error (self), -1);
  if (*self->text)
    return g_strdup (_ ("Try part of a file or folder name, or a SHA-256 hash"));
  if (shows_node (self, INF_FILE_BROWSER_ALL_NODES)
      || shows_node (self, INF_FILE_BROWSER_THIS_NODE))
    return g_strdup (_ ("Drop a file or folder here to share it with the grid"));
  /* Translators: %s is a node name */
  return g_markup_printf_escaped (_ ("%s does not share any files"), self->node_name);
}

static void
derive (gpointer item)
{
  InfFileBrowser *self = item;
  const char *error = get_error (self);
  gboolean has_items = g_list_model_get_n_items (self->items) > 0;
  gboolean is_loading = !error && (!self->is_loaded || self->is_searching);

  self->page = g_strdup (has_items ? "list" : is_loading ? "loading" : "status");
  if (error)
    self->status_title = g_strdup (self->is_connected ? _ ("Could Not List Files") : _ ("Offline"));
  else
    self->status_title = g_strdup (*self->text ? _ ("No Files Found") : _ ("No Shared Files"));
  self->status_markup = format_status_markup (self);
  self->has_notice = has_items && (error || self->is_truncated);
  if (self->has_notice)
    self->notice = g_strdup (
        error ? error : _ ("Not all files are listed. To find others, search for part of a name."));
}

static const InfField fields[] = {
  { "searching", INF_BOOLEAN (InfFileBrowser, is_searching) },
  { "page", INF_STRING (InfFileBrowser, page), .initial_text = "loading",
    .help = "loading, list or status" },
  { "status-title", INF_STRING (InfFileBrowser, status_title) },
  { "status-markup", INF_STRING (InfFileBrowser, status_markup) },
  { "notice", INF_STRING (InfFileBrowser, notice) },
  { "has-notice", INF_BOOLEAN (InfFileBrowser, has_notice) },
};

static gboolean
is_shown (gpointer item, gpointer user_data)
{
  InfFileBrowser *self = user_data;
  InfFileItem *file = item;
  gboolean is_local = file->is_folder || file->can_save, is_remote = file->row.n_sources > 0;

  if (file->is_removing || (*self->folded_text && !inf_file_item_matches (file, self->folded_text)))
    return FALSE;
  if (shows_node (self, INF_FILE_BROWSER_ALL_NODES))
    return is_local || is_remote;
  return shows_node (self, INF_FILE_BROWSER_THIS_NODE) ? is_local : is_remote;
}

static void
refilter (InfFileBrowser *self)
{
  gtk_filter_changed (self->filter, GTK_FILTER_CHANGE_DIFFERENT);
}

static void
on_items_changed (InfFileBrowser *self)
{
  inf_item_update (self, NULL);
}

/* Returns FALSE if the call was cancelled, in which case the browser may no longer exist. */
static gboolean
finish_call (GObject *proxy, GAsyncResult *result, GVariant **ret_reply, char **ret_message)
{
  g_autoptr (GError) error = NULL;

  *ret_reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (proxy), result, &error);
  if (error)
    inf_hint_remove_from_error (error);
  *ret_message = error ? g_strdup (error->message) : NULL;
  return !g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED);
}

/* The search results that have the same hash. */
typedef struct
{
  const InfFindingView *nearest;
  GHashTable *peers; /* set of the ids of other nodes and the addresses of guests */
  GString *names;
  gboolean is_local;
  gboolean is_on_node;
} Match;

static void
match_free (gpointer data)
{
  Match *match = data;

  g_hash_table_unref (match->peers);
  g_string_free (match->names, TRUE);
  g_free (match);
}

/* Groups a list of #InfFindingView by hash, and appends the hashes to @order. The strings
 * belong to @found. */
static GHashTable *
group_results (InfFileBrowser *self, const GPtrArray *found, GPtrArray *order)
{
  GHashTable *matches = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, match_free);
  gboolean is_any_node = shows_node (self, INF_FILE_BROWSER_ALL_NODES);
  gboolean is_this_node = shows_node (self, INF_FILE_BROWSER_THIS_NODE);

  for (guint i = 0; found && i < found->len; i++)
    {
      const InfFindingView *result = found->pdata[i];
      gboolean is_guest = *result->guest_address != '\0';

      if (!is_any_node
          && (is_guest || !(is_this_node ? result->is_local : shows_node (self, result->peer))))
        continue;
      Match *match = g_hash_table_lookup (matches, result->sha256);
      if (!match)
        {
          match = g_new0 (Match, 1);
          match->nearest = result;
          match->peers = g_hash_table_new (g_str_hash, g_str_equal);
          match->names = g_string_new (NULL);
          g_hash_table_insert (matches, (gpointer)result->sha256, match);
          g_ptr_array_add (order, (gpointer)result->sha256);
        }
      g_string_append_printf (match->names, "/%s%s%s\n", result->folder, *result->folder ? "/" : "",
                              result->name);
      match->is_on_node |= !is_guest;
      match->is_local |= result->is_local;
      if (!result->is_local)
        g_hash_table_add (match->peers,
                          (gpointer)(is_guest ? result->guest_address : result->peer));
    }
  return matches;
}

/* Replaces the previous search results. @found may be NULL. */
static void
set_results (InfFileBrowser *self, const GPtrArray *found)
{
  g_autoptr (GPtrArray) order = g_ptr_array_new ();
  g_autoptr (GHashTable) matches = group_results (self, found, order);
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = g_list_model_get_n_items (G_LIST_MODEL (self->files)); i > 0; i--)
    {
      g_autoptr (InfFileItem) item = g_list_model_get_item (G_LIST_MODEL (self->files), i - 1);
      const char *sha256 = item->row.sha256;

      if (g_hash_table_contains (matches, sha256))
        continue;
      if (!item->row.is_shared)
        inf_keyed_list_remove (self->files, sha256);
      else
        item->row.n_sources = 0;
    }
  for (guint i = 0; i < order->len; i++)
    {
      const Match *match = g_hash_table_lookup (matches, order->pdata[i]);
      InfFileItem *item = inf_keyed_list_find (self->files, order->pdata[i]);
      InfFileRow row = item ? item->row : (InfFileRow){ .sha256 = order->pdata[i] };

      if (!row.is_shared)
        {
          row.name = match->nearest->name;
          row.folder = match->nearest->folder;
          row.size_bytes = match->nearest->size_bytes;
          row.is_size_unknown = *match->nearest->guest_address && row.size_bytes == 0;
        }
      row.is_only_on_guests = !match->is_on_node;
      row.is_local = match->is_local;
      row.n_sources = g_hash_table_size (match->peers);
      g_autofree char *guest
          = g_strdup_printf ("%s (%s)", match->nearest->guest, match->nearest->guest_address);
      row.peer_name = *match->nearest->guest_address ? guest : match->nearest->peer_name;
      row.all_names = match->names->str;
      g_variant_builder_add_value (&builder, inf_record_to_variant (&inf_file_row_type, &row));
    }
  g_autoptr (GVariant) files = g_variant_ref_sink (g_variant_builder_end (&builder));
  inf_keyed_list_update_all (self->files, files, INF_LIST_LAST);
  refilter (self);
}

static void
on_searched (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  InfFileBrowser *self = user_data;
  g_autoptr (GVariant) reply = NULL, rows = NULL;
  g_autofree char *message = NULL;

  if (!finish_call (proxy, result, &reply, &message))
    return;
  self->is_truncated = FALSE;
  if (reply)
    g_variant_get (reply, "(@aa{sv}b)", &rows, &self->is_truncated);
  g_autoptr (GPtrArray) found = rows ? inf_reply_decode_list (&inf_finding_view_type, rows) : NULL;
  set_results (self, found);
  self->is_searching = FALSE;
  inf_set_string (&self->search_error, g_steal_pointer (&message));
  inf_item_update (self, NULL);
}

static void
renew (GCancellable **cancellable)
{
  g_cancellable_cancel (*cancellable);
  g_clear_object (cancellable);
  *cancellable = g_cancellable_new ();
}

static void
search (InfFileBrowser *self)
{
  InfDBusFiles1 *files = self->is_active ? inf_service_get_files (self->service) : NULL;
  const char *text = self->text;
  const char *node = self->node;

  renew (&self->search_cancellable);
  self->is_searching = files && self->is_connected;
  inf_item_update (self, NULL);
  if (!self->is_searching)
    return;
  if (shows_node (self, INF_FILE_BROWSER_THIS_NODE))
    node = inf_dbus_identity1_get_peer_id (inf_service_get_identity (self->service));

  /* List the node's files too, because matches on other nodes can fill the response. */
  g_autofree char *listing = *node ? g_strconcat ("/member/", node, NULL) : g_strdup ("/all");
  const char *terms[] = { text, listing, NULL };
  gboolean has_text = *text && strlen (text) <= MAX_TERM_BYTES;
  inf_dbus_files1_call_search (files, has_text ? terms : terms + 1, self->search_cancellable,
                               on_searched, self);
}

/* Job files are not shared. Files in shared folders can be too many to list, so they appear only as
 * search results. */
static gboolean
is_listed (GVariant *value)
{
  g_autoptr (InfFileView) file = inf_reply_decode (&inf_file_view_type, value);

  return file && file->is_shared && !file->is_in_folder;
}

static void
on_listed (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  InfFileBrowser *self = user_data;
  g_autoptr (GVariant) reply = NULL;
  g_autofree char *message = NULL;
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (!finish_call (proxy, result, &reply, &message))
    return;
  g_autoptr (GVariant) all = reply ? g_variant_get_child_value (reply, 0) : NULL;
  for (gsize i = 0; all && i < g_variant_n_children (all); i++)
    {
      g_autoptr (GVariant) file = g_variant_get_child_value (all, i);
      if (is_listed (file))
        g_variant_builder_add_value (&builder, file);
    }
  g_autoptr (GVariant) files = g_variant_ref_sink (g_variant_builder_end (&builder));
  inf_keyed_list_update_all (self->files, files, INF_LIST_FIRST);
  refilter (self);
  self->is_loaded = reply != NULL;
  inf_set_string (&self->list_error, g_steal_pointer (&message));
  inf_item_update (self, NULL);
}

static void
on_file_added (InfFileBrowser *self, GVariant *file)
{
  if (!is_listed (file))
    return;
  inf_keyed_list_update (self->files, file, INF_LIST_FIRST);
  refilter (self);
}

static void
on_file_removed (InfFileBrowser *self, const char *sha256)
{
  InfFileItem *item = inf_keyed_list_find (self->files, sha256);

  if (!item || item->row.n_sources == 0)
    {
      inf_keyed_list_remove (self->files, sha256);
      return;
    }
  InfFileRow row = item->row;
  row.is_shared = FALSE;
  row.is_local = FALSE;
  inf_item_set_record (item, &row);
  refilter (self);
}

/* infinityd counts the files of all folders together. */
static char *
format_folder_state (const InfFoldersView *sharing)
{
  guint n_files = sharing->n_files, n_skipped = sharing->n_skipped;
  g_autofree char *left = inf_ui_format_size (sharing->left_bytes);
  GString *text = g_string_new (NULL);

  if (sharing->is_busy)
    /* Translators: %s is a size */
    g_string_printf (text, sharing->left_bytes ? _ ("Indexing, %s left") : _ ("Indexing…"), left);
  else if (g_strv_length (sharing->paths) == 1)
    g_string_printf (text, ngettext ("Sharing %u file", "Sharing %u files", n_files), n_files);
  else
    g_string_printf (text, ngettext ("%u file in all folders", "%u files in all folders", n_files),
                     n_files);
  if (!sharing->is_busy && n_skipped > 0)
    g_string_append_printf (text, ngettext (", %u skipped", ", %u skipped", n_skipped), n_skipped);
  return g_string_free (text, FALSE);
}

static void load_folders (InfFileBrowser *self);

static gboolean
on_poll (gpointer self)
{
  load_folders (self);
  return G_SOURCE_CONTINUE;
}

static void
on_folders_loaded (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  InfFileBrowser *self = user_data;
  g_autoptr (GVariant) reply = NULL;
  g_autofree char *message = NULL;

  if (!finish_call (proxy, result, &reply, &message) || !reply)
    return;
  g_autoptr (GVariant) value = g_variant_get_child_value (reply, 0);
  g_autoptr (InfFoldersView) sharing = inf_reply_decode (&inf_folders_view_type, value);
  if (!sharing)
    return;

  const char *const *paths = (const char *const *)sharing->paths;
  g_autofree char *state = format_folder_state (sharing);
  for (guint i = g_list_model_get_n_items (G_LIST_MODEL (self->folders)); i > 0; i--)
    {
      g_autoptr (InfFileItem) item = g_list_model_get_item (G_LIST_MODEL (self->folders), i - 1);
      if (!g_strv_contains (paths, item->row.path))
        inf_keyed_list_remove (self->folders, item->row.path);
    }
  for (guint i = 0; paths[i]; i++)
    {
      const InfFileRow row = { .path = paths[i], .folder_state = state };
      g_autoptr (GVariant) folder
          = g_variant_ref_sink (inf_record_to_variant (&inf_file_row_type, &row));
      inf_keyed_list_update (self->folders, folder, INF_LIST_FIRST);
    }

  /* Indexing has no signal. When it ends, the search finds the folders' files. */
  if (sharing->is_busy && !self->poll_id)
    self->poll_id = g_timeout_add_seconds (1, on_poll, self);
  else if (!sharing->is_busy && self->poll_id)
    {
      g_clear_handle_id (&self->poll_id, g_source_remove);
      search (self);
    }
}

static void
load_folders (InfFileBrowser *self)
{
  inf_dbus_files1_call_get_sharing (inf_service_get_files (self->service), self->cancellable,
                                    on_folders_loaded, self);
}

/* Reloads everything that infinityd does not report with a signal. */
void
inf_file_browser_refresh (InfFileBrowser *self)
{
  InfDBusFiles1 *files = self->is_active ? inf_service_get_files (self->service) : NULL;

  renew (&self->cancellable);
  g_clear_handle_id (&self->poll_id, g_source_remove);
  if (files)
    {
      const char *state = inf_dbus_node1_get_state (inf_service_get_node (self->service));

      self->is_connected = g_strcmp0 (state, "connected") == 0;
      if (!self->is_connected)
        set_results (self, NULL);
      if (!self->is_loaded)
        inf_dbus_files1_call_list (files, self->cancellable, on_listed, self);
      load_folders (self);
    }
  search (self);
}

static void
on_service_state (InfFileBrowser *self)
{
  InfDBusFiles1 *files = inf_service_get_files (self->service);

  self->is_loaded = FALSE;
  g_clear_pointer (&self->list_error, g_free);
  inf_keyed_list_replace (self->folders, NULL);
  inf_keyed_list_replace (self->files, NULL);
  if (inf_service_get_state (self->service) == INF_SERVICE_UP)
    {
      g_signal_connect_object (files, "file-added", G_CALLBACK (on_file_added), self,
                               G_CONNECT_SWAPPED);
      g_signal_connect_object (files, "file-removed", G_CALLBACK (on_file_removed), self,
                               G_CONNECT_SWAPPED);
      g_signal_connect_object (inf_service_get_node (self->service), "notify::state",
                               G_CALLBACK (inf_file_browser_refresh), self, G_CONNECT_SWAPPED);
    }
  inf_file_browser_refresh (self);
}

static void
inf_file_browser_finalize (GObject *object)
{
  InfFileBrowser *self = INF_FILE_BROWSER (object);

  g_cancellable_cancel (self->cancellable);
  g_cancellable_cancel (self->search_cancellable);
  g_clear_object (&self->cancellable);
  g_clear_object (&self->search_cancellable);
  g_clear_handle_id (&self->poll_id, g_source_remove);
  g_signal_handlers_disconnect_by_data (self->items, self);
  gtk_filter_list_model_set_model (GTK_FILTER_LIST_MODEL (self->items), NULL);
  g_object_unref (self->items);
  g_object_unref (self->folders);
  g_object_unref (self->files);
  g_clear_object (&self->service);
  g_free (self->node);
  g_free (self->node_name);
  g_free (self->text);
  g_free (self->folded_text);
  g_free (self->list_error);
  g_free (self->search_error);
  G_OBJECT_CLASS (inf_file_browser_parent_class)->finalize (object);
}

static void
inf_file_browser_class_init (InfFileBrowserClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_file_browser_finalize;
  inf_item_class_set_derived (klass, fields, G_N_ELEMENTS (fields), derive);
}

static void
inf_file_browser_init (InfFileBrowser *self)
{
  GListStore *lists = g_list_store_new (G_TYPE_LIST_MODEL);

  self->folders
      = inf_keyed_list_new (INF_TYPE_FILE_ITEM, "path", inf_file_item_new, inf_item_update);
  self->files
      = inf_keyed_list_new (INF_TYPE_FILE_ITEM, "sha256", inf_file_item_new, inf_item_update);
  g_list_store_append (lists, self->folders);
  g_list_store_append (lists, self->files);
  self->filter = GTK_FILTER (gtk_custom_filter_new (is_shown, self, NULL));
  self->items = G_LIST_MODEL (gtk_filter_list_model_new (
      G_LIST_MODEL (gtk_flatten_list_model_new (G_LIST_MODEL (lists))), self->filter));
  g_signal_connect_object (self->items, "items-changed", G_CALLBACK (on_items_changed), self,
                           G_CONNECT_SWAPPED);
  self->node = g_strdup (INF_FILE_BROWSER_ALL_NODES);
  self->text = g_strdup ("");
  self->folded_text = g_strdup ("");
  self->is_connected = TRUE;
}

/* Must be called once, before the browser becomes active. */
void
inf_file_browser_set_service (InfFileBrowser *self, InfService *service)
{
  self->service = g_object_ref (service);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (on_service_state), self,
                           G_CONNECT_SWAPPED);
  on_service_state (self);
}

void
inf_file_browser_set_active (InfFileBrowser *self, gboolean is_active)
{
  self->is_active = is_active;
  inf_file_browser_refresh (self);
}

/* @node is a full peer id, %INF_FILE_BROWSER_ALL_NODES or %INF_FILE_BROWSER_THIS_NODE. */
void
inf_file_browser_set_node (InfFileBrowser *self, const char *node, const char *name)
{
  if (shows_node (self, node))
    return;
  inf_set_string (&self->node, g_strdup (node));
  inf_set_string (&self->node_name, g_strdup (name));
  g_clear_pointer (&self->search_error, g_free);
  self->is_truncated = FALSE;
  search (self);
  set_results (self, NULL);
}

/* Searches for @text. A line of `sha256sum` output stands for its hash. */
void
inf_file_browser_set_text (InfFileBrowser *self, const char *text)
{
  g_autofree char *term = g_strstrip (g_strdup (text));

  if (strspn (term, "0123456789abcdefABCDEF") == HASH_LENGTH && term[HASH_LENGTH] == ' ')
    term[HASH_LENGTH] = '\0';
  inf_set_string (&self->folded_text, inf_file_item_fold (term));
  inf_set_string (&self->text, g_steal_pointer (&term));
  search (self);
  refilter (self);
}

/* Hides a file while its removal can be undone, or shows it again. */
void
inf_file_browser_set_removing (InfFileBrowser *self, const char *sha256, gboolean is_removing)
{
  InfFileItem *item = inf_file_browser_find (self, sha256);

  if (item)
    item->is_removing = is_removing;
  refilter (self);
}

gboolean
inf_file_browser_is_searching (InfFileBrowser *self)
{
  return self->is_searching;
}

/* Returns (transfer none) the #InfFileItem objects to show: folders first, then files. */
GListModel *
inf_file_browser_get_items (InfFileBrowser *self)
{
  return self->items;
}

/* Returns (transfer none) the file with this hash, or %NULL. */
InfFileItem *
inf_file_browser_find (InfFileBrowser *self, const char *sha256)
{
  return inf_keyed_list_find (self->files, sha256);
}
