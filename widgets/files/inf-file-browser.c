#include "widgets/files/inf-file-browser.h"

#include "libinfinity/inf-keyed-list.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <gtk/gtk.h>

#define HASH_LENGTH 64
#define MAX_TERM_BYTES 255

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
};

G_DEFINE_FINAL_TYPE (InfFileBrowser, inf_file_browser, INF_TYPE_ITEM)

static gboolean
shows_node (gpointer self, const char *node)
{
  return g_str_equal (inf_item_get_string (self, "node"), node);
}

/* Returns why the files of other nodes are missing, or "". */
static const char *
get_search_problem (InfItem *record)
{
  if (shows_node (record, INF_FILE_BROWSER_THIS_NODE))
    return "";
  if (!inf_item_get_boolean (record, "connected"))
    return _ ("Connect this node to see the files of other nodes");
  return inf_item_get_string (record, "search-error");
}

static const char *
get_error (InfItem *record)
{
  const char *error = inf_item_get_string (record, "list-error");

  return *error ? error : get_search_problem (record);
}

static GVariant *
derive_page (InfItem *record)
{
  if (inf_item_get_integer (record, "n-items") > 0)
    return g_variant_new_string ("list");
  if (!*get_error (record)
      && (!inf_item_get_boolean (record, "loaded") || inf_item_get_boolean (record, "searching")))
    return g_variant_new_string ("loading");
  return g_variant_new_string ("status");
}

static GVariant *
derive_status_title (InfItem *record)
{
  if (*get_error (record))
    return g_variant_new_string (
        inf_item_get_boolean (record, "connected") ? _ ("Could Not List Files") : _ ("Offline"));
  return g_variant_new_string (*inf_item_get_string (record, "text") ? _ ("No Files Found")
                                                                     : _ ("No Shared Files"));
}

static GVariant *
derive_status_markup (InfItem *record)
{
  if (*get_error (record))
    return g_variant_new_take_string (g_markup_escape_text (get_error (record), -1));
  if (*inf_item_get_string (record, "text"))
    return g_variant_new_string (_ ("Try the start of a file name, or a SHA-256 hash"));
  if (shows_node (record, INF_FILE_BROWSER_ALL_NODES)
      || shows_node (record, INF_FILE_BROWSER_THIS_NODE))
    return g_variant_new_string (_ ("Drop a file or folder here to share it with the grid"));
  /* Translators: %s is a node name */
  return g_variant_new_take_string (g_markup_printf_escaped (
      _ ("%s does not share any files"), inf_item_get_string (record, "node-name")));
}

static GVariant *
derive_notice (InfItem *record)
{
  if (inf_item_get_integer (record, "n-items") == 0)
    return g_variant_new_string ("");
  if (!*get_error (record) && inf_item_get_boolean (record, "truncated"))
    return g_variant_new_string (
        _ ("Not all files are listed. To find others, search for the start of a name."));
  return g_variant_new_string (get_error (record));
}

static GVariant *
derive_has_notice (InfItem *record)
{
  return g_variant_new_boolean (*inf_item_get_string (record, "notice") != '\0');
}

static const InfItemField fields[] = {
  { "node", "s" },
  { "node-name", "s" },
  { "text", "s" },
  { "folded-text", "s" },
  { "connected", "b", "true" },
  { "loaded", "b" },
  { "list-error", "s" },
  { "searching", "b" },
  { "search-error", "s" },
  { "truncated", "b" },
  { "n-items", "u" },
  { "page", "s", .derive = derive_page }, /* "loading", "list" or "status" */
  { "status-title", "s", .derive = derive_status_title },
  { "status-markup", "s", .derive = derive_status_markup },
  { "notice", "s", .derive = derive_notice },
  { "has-notice", "b", .derive = derive_has_notice },
};

static gboolean
is_shown (gpointer item, gpointer self)
{
  const char *folded = inf_item_get_string (self, "folded-text");
  gboolean is_local = inf_file_item_is_local (item);
  gboolean is_remote = inf_item_get_integer (item, "sources") > 0;

  if (inf_item_get_boolean (item, "removing") || (*folded && !inf_file_item_matches (item, folded)))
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
  inf_item_set (self, "n-items", g_variant_new_uint32 (g_list_model_get_n_items (self->items)));
}

/* Returns FALSE if the call was cancelled, in which case the browser may no longer exist. */
static gboolean
finish_call (GObject *proxy, GAsyncResult *result, GVariant **ret_reply, char **ret_message)
{
  g_autoptr (GError) error = NULL;

  *ret_reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (proxy), result, &error);
  if (error)
    g_dbus_error_strip_remote_error (error);
  *ret_message = g_strdup (error ? error->message : "");
  return !g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED);
}

/* The search results that have the same hash. */
typedef struct
{
  GVariant *nearest;
  GHashTable *peers; /* set of the ids of other nodes */
  GString *names;
  gboolean is_local;
} Match;

static void
match_free (gpointer data)
{
  Match *match = data;

  g_variant_unref (match->nearest);
  g_hash_table_unref (match->peers);
  g_string_free (match->names, TRUE);
  g_free (match);
}

/* Groups the `aa{sv}` of Files1.Search by hash, and appends the hashes to @order. The strings
 * belong to @found. */
static GHashTable *
group_results (InfFileBrowser *self, GVariant *found, GPtrArray *order)
{
  GHashTable *matches = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, match_free);
  gboolean is_any_node = shows_node (self, INF_FILE_BROWSER_ALL_NODES);
  gboolean is_this_node = shows_node (self, INF_FILE_BROWSER_THIS_NODE);

  for (gsize i = 0; found && i < g_variant_n_children (found); i++)
    {
      g_autoptr (GVariant) result = g_variant_get_child_value (found, i);
      const char *sha256 = "", *name = "", *peer = "", *guest_address = "";
      gboolean is_local = FALSE;

      g_variant_lookup (result, "sha256", "&s", &sha256);
      g_variant_lookup (result, "name", "&s", &name);
      g_variant_lookup (result, "peer", "&s", &peer);
      g_variant_lookup (result, "guest-address", "&s", &guest_address);
      g_variant_lookup (result, "local", "b", &is_local);
      /* infinityd cannot download from HTTP guests. */
      if (*guest_address || !(is_any_node || (is_this_node ? is_local : shows_node (self, peer))))
        continue;
      Match *match = g_hash_table_lookup (matches, sha256);
      if (!match)
        {
          match = g_new0 (Match, 1);
          match->nearest = g_variant_ref (result);
          match->peers = g_hash_table_new (g_str_hash, g_str_equal);
          match->names = g_string_new (NULL);
          g_hash_table_insert (matches, (gpointer)sha256, match);
          g_ptr_array_add (order, (gpointer)sha256);
        }
      g_string_append_printf (match->names, "%s\n", name);
      match->is_local |= is_local;
      if (!is_local)
        g_hash_table_add (match->peers, (gpointer)peer);
    }
  return matches;
}

/* Replaces the previous search results. @found may be NULL. */
static void
set_results (InfFileBrowser *self, GVariant *found)
{
  g_autoptr (GPtrArray) order = g_ptr_array_new ();
  g_autoptr (GHashTable) matches = group_results (self, found, order);
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = g_list_model_get_n_items (G_LIST_MODEL (self->files)); i > 0; i--)
    {
      g_autoptr (InfFileItem) item = g_list_model_get_item (G_LIST_MODEL (self->files), i - 1);
      const char *sha256 = inf_item_get_string (item, "sha256");

      if (g_hash_table_contains (matches, sha256))
        continue;
      if (!inf_item_get_boolean (item, "shared"))
        inf_keyed_list_remove (self->files, sha256);
      else if (inf_item_get_integer (item, "sources") > 0)
        inf_item_set (item, "sources", g_variant_new_uint32 (0));
    }
  for (guint i = 0; i < order->len; i++)
    {
      const Match *match = g_hash_table_lookup (matches, order->pdata[i]);
      InfFileItem *item = inf_keyed_list_find (self->files, order->pdata[i]);
      g_autoptr (GVariantDict) dict = g_variant_dict_new (match->nearest);

      if (item && inf_item_get_boolean (item, "shared"))
        {
          g_variant_dict_remove (dict, "name");
          g_variant_dict_remove (dict, "size");
        }
      g_variant_dict_insert (dict, "local", "b", match->is_local);
      g_variant_dict_insert (dict, "sources", "u", g_hash_table_size (match->peers));
      g_variant_dict_insert (dict, "all-names", "s", match->names->str);
      g_variant_builder_add_value (&builder, g_variant_dict_end (dict));
    }
  g_autoptr (GVariant) files = g_variant_ref_sink (g_variant_builder_end (&builder));
  inf_keyed_list_update_all (self->files, files, INF_LIST_LAST);
  refilter (self);
}

static void
on_searched (GObject *proxy, GAsyncResult *result, gpointer self)
{
  g_autoptr (GVariant) reply = NULL, found = NULL;
  g_autofree char *message = NULL;
  gboolean is_truncated = FALSE;

  if (!finish_call (proxy, result, &reply, &message))
    return;
  if (reply)
    g_variant_get (reply, "(@aa{sv}b)", &found, &is_truncated);
  set_results (self, found);
  inf_item_update (
      self, g_variant_new_parsed ("{'searching': <false>, 'search-error': <%s>, 'truncated': <%b>}",
                                  message, is_truncated));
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
  const char *text = inf_item_get_string (self, "text");
  const char *node = inf_item_get_string (self, "node");
  gboolean is_possible = files && inf_item_get_boolean (self, "connected");

  renew (&self->search_cancellable);
  inf_item_set (self, "searching", g_variant_new_boolean (is_possible));
  if (!is_possible)
    return;
  if (shows_node (self, INF_FILE_BROWSER_THIS_NODE))
    node = inf_dbus_identity1_get_peer_id (inf_service_get_identity (self->service));

  /* infinityd matches only the start of a name. Listing the node's files too lets the filter find
   * other parts of their names. */
  g_autofree char *listing = *node ? g_strconcat ("/member/", node, NULL) : g_strdup ("/all");
  const char *terms[] = { text, listing, NULL };
  gboolean has_text = *text && strlen (text) <= MAX_TERM_BYTES;
  inf_dbus_files1_call_search (files, has_text ? terms : terms + 1, self->search_cancellable,
                               on_searched, self);
}

/* Job files are not shared. Files in shared folders can be too many to list, so they appear only as
 * search results. */
static gboolean
is_listed (GVariant *file)
{
  gboolean is_shared = FALSE, is_in_folder = FALSE;

  g_variant_lookup (file, "shared", "b", &is_shared);
  g_variant_lookup (file, "in-folder", "b", &is_in_folder);
  return is_shared && !is_in_folder;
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
  inf_item_update (
      self, g_variant_new_parsed ("{'loaded': <%b>, 'list-error': <%s>}", reply != NULL, message));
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

  if (!item || inf_item_get_integer (item, "sources") == 0)
    {
      inf_keyed_list_remove (self->files, sha256);
      return;
    }
  inf_item_update (item, g_variant_new_parsed ("{'shared': <false>, 'local': <false>}"));
  refilter (self);
}

/* @sharing is the reply of Files1.GetSharing, which counts the files of all folders together. */
static char *
format_folder_state (GVariant *sharing, guint n_folders, gboolean is_busy)
{
  guint n_files = 0, n_skipped = 0;
  guint64 left_bytes = 0;
  GString *text = g_string_new (NULL);

  g_variant_lookup (sharing, "files", "u", &n_files);
  g_variant_lookup (sharing, "skipped", "u", &n_skipped);
  g_variant_lookup (sharing, "to-hash", "t", &left_bytes);
  g_autofree char *left = inf_ui_format_size (left_bytes);
  if (is_busy)
    /* Translators: %s is a size */
    g_string_printf (text, left_bytes ? _ ("Indexing, %s left") : _ ("Indexing…"), left);
  else if (n_folders == 1)
    g_string_printf (text, ngettext ("Sharing %u file", "Sharing %u files", n_files), n_files);
  else
    g_string_printf (text, ngettext ("%u file in all folders", "%u files in all folders", n_files),
                     n_files);
  if (!is_busy && n_skipped > 0)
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
  g_autofree const char **paths = NULL;
  gboolean is_busy = FALSE;

  if (!finish_call (proxy, result, &reply, &message) || !reply)
    return;
  g_autoptr (GVariant) sharing = g_variant_get_child_value (reply, 0);
  if (!g_variant_lookup (sharing, "paths", "^a&s", &paths))
    return;
  g_variant_lookup (sharing, "busy", "b", &is_busy);

  g_autofree char *state = format_folder_state (sharing, g_strv_length ((char **)paths), is_busy);
  for (guint i = g_list_model_get_n_items (G_LIST_MODEL (self->folders)); i > 0; i--)
    {
      g_autoptr (InfFileItem) item = g_list_model_get_item (G_LIST_MODEL (self->folders), i - 1);
      if (!g_strv_contains (paths, inf_item_get_string (item, "path")))
        inf_keyed_list_remove (self->folders, inf_item_get_string (item, "path"));
    }
  for (guint i = 0; paths[i]; i++)
    {
      g_autoptr (GVariant) folder = g_variant_ref_sink (
          g_variant_new_parsed ("{'path': <%s>, 'folder-state': <%s>}", paths[i], state));
      inf_keyed_list_update (self->folders, folder, INF_LIST_FIRST);
    }

  /* Indexing has no signal. When it ends, the search finds the folders' files. */
  if (is_busy && !self->poll_id)
    self->poll_id = g_timeout_add_seconds (1, on_poll, self);
  else if (!is_busy && self->poll_id)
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
      gboolean is_connected = g_strcmp0 (state, "connected") == 0;

      inf_item_set (self, "connected", g_variant_new_boolean (is_connected));
      if (!is_connected)
        set_results (self, NULL);
      if (!inf_item_get_boolean (self, "loaded"))
        inf_dbus_files1_call_list (files, self->cancellable, on_listed, self);
      load_folders (self);
    }
  search (self);
}

static void
on_service_state (InfFileBrowser *self)
{
  InfDBusFiles1 *files = inf_service_get_files (self->service);

  inf_item_update (self, g_variant_new_parsed ("{'loaded': <false>, 'list-error': <''>}"));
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
  gtk_filter_list_model_set_model (GTK_FILTER_LIST_MODEL (self->items), NULL);
  g_object_unref (self->items);
  g_object_unref (self->folders);
  g_object_unref (self->files);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_file_browser_parent_class)->finalize (object);
}

static void
inf_file_browser_class_init (InfFileBrowserClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_file_browser_finalize;
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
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
  inf_item_update (self, NULL);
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
  inf_item_update (self, g_variant_new_parsed ("{'node': <%s>, 'node-name': <%s>,"
                                               " 'truncated': <false>, 'search-error': <''>}",
                                               node, name));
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
  g_autofree char *folded = g_utf8_casefold (term, -1);
  inf_item_update (self,
                   g_variant_new_parsed ("{'text': <%s>, 'folded-text': <%s>}", term, folded));
  search (self);
  refilter (self);
}

/* Hides a file while its removal can be undone, or shows it again. */
void
inf_file_browser_set_removing (InfFileBrowser *self, const char *sha256, gboolean is_removing)
{
  InfFileItem *item = inf_file_browser_find (self, sha256);

  if (item)
    inf_item_set (item, "removing", g_variant_new_boolean (is_removing));
  refilter (self);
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
