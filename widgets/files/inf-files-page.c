#include "widgets/files/inf-files-page.h"

#include "common/inf-hint.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-peer-view.h"
#include "widgets/files/inf-file-browser.h"
#include "widgets/files/inf-send-file.h"
#include "widgets/files/inf-transfer-list.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/inf-list-view.h"
#include "widgets/inf-message-dialog.h"
#include "widgets/inf-toast.h"

#include <glib/gi18n.h>

/* The position of the first peer in the drop-down, after All Nodes and This Node. */
#define FIRST_PEER 2

/**
 * InfFilesPage:
 *
 * Lists the grid's shared files and this node's transfers. It reports transfers in the window's
 * #AdwToastOverlay, even while another page is visible. The property `n-offers` counts the offered
 * files that wait for a response.
 */
struct _InfFilesPage
{
  AdwBin parent_instance;

  InfService *service;
  InfTransferList *transfers; /* owned by @service */
  InfFileBrowser *browser;
  GListStore *nodes; /* GtkStringObject: a name, with the node's id as the data "id" */
  GtkDropDown *node_choice;
  GtkEditable *search;
  GtkWidget *share_button;
  GtkWidget *stack;
  GtkListView *file_view;
  GtkListView *transfer_view;
  GtkNoSelection *file_selection;
  GtkNoSelection *transfer_selection;
};

enum
{
  PROP_N_OFFERS = 1
};

G_DEFINE_FINAL_TYPE (InfFilesPage, inf_files_page, ADW_TYPE_BIN)

/* Returns (transfer full) the toast, which is already shown. */
static AdwToast *
add_toast (InfFilesPage *self, const char *text, const char *button)
{
  GtkWidget *overlay = gtk_widget_get_ancestor (GTK_WIDGET (self), ADW_TYPE_TOAST_OVERLAY);
  g_autofree char *markup = g_markup_escape_text (text, -1);
  AdwToast *toast = adw_toast_new (markup);

  adw_toast_set_button_label (toast, button);
  adw_toast_set_priority (toast, ADW_TOAST_PRIORITY_HIGH);
  if (overlay)
    inf_toast_show (ADW_TOAST_OVERLAY (overlay), g_object_ref (toast));
  return toast;
}

static void
show_message (InfFilesPage *self, const char *text)
{
  g_object_unref (add_toast (self, text, NULL));
}

static void
show_error (InfFilesPage *self, GError *error)
{
  inf_hint_remove_from_error (error);
  show_message (self, error->message);
}

static void
on_transfers_changed (InfFilesPage *self)
{
  g_object_notify (G_OBJECT (self), "n-offers");
  gtk_widget_action_set_enabled (
      GTK_WIDGET (self), "files.clear",
      inf_transfer_list_count (self->transfers, INF_TRANSFER_DONE, INF_TRANSFER_CANCELLED) > 0);
}

static void
on_transfer_state_changed (InfFilesPage *self, InfTransferItem *item)
{
  const char *name = item->title;
  g_autofree char *text = NULL;

  on_transfers_changed (self);
  if (gtk_widget_get_mapped (GTK_WIDGET (self)))
    return;
  if (item->is_offer)
    /* Translators: node name, file name */
    text = g_strdup_printf (_ ("%s wants to send you “%s”"), item->view.from, name);
  else if (item->kind == INF_TRANSFER_KIND_DOWNLOAD && !*item->view.to)
    return; /* a withdrawn offer, or a download from the command line */
  else if (item->is_waiting || item->view.state == INF_TRANSFER_DONE
           || item->view.state == INF_TRANSFER_FAILED)
    text = g_strdup_printf ("%s: %s", name, item->status);
  else
    return;

  g_autoptr (AdwToast) toast = add_toast (self, text, _ ("_View"));
  adw_toast_set_action_target (toast, "s", "files");
  adw_toast_set_action_name (toast, "win.show-page");
  /* The toast would cover the transfer on the page. */
  g_signal_connect_object (self, "map", G_CALLBACK (adw_toast_dismiss), toast, G_CONNECT_SWAPPED);
  /* The next state makes the toast untrue. */
  g_signal_connect_object (item, item->is_waiting ? "notify::is-waiting" : "notify::state",
                           G_CALLBACK (adw_toast_dismiss), toast, G_CONNECT_SWAPPED);
}

static const char *
get_node_id (gpointer node)
{
  return g_object_get_data (node, "id");
}

/* Returns the position of a node in the drop-down. Inserts it by name if it is missing. */
static guint
ensure_node (InfFilesPage *self, const char *id, const char *name)
{
  guint n_nodes = g_list_model_get_n_items (G_LIST_MODEL (self->nodes));
  guint position = MIN (n_nodes, FIRST_PEER);

  for (guint i = 0; i < n_nodes; i++)
    {
      g_autoptr (GtkStringObject) other = g_list_model_get_item (G_LIST_MODEL (self->nodes), i);

      if (g_str_equal (get_node_id (other), id))
        return i;
      if (i >= FIRST_PEER && g_strcmp0 (gtk_string_object_get_string (other), name) < 0)
        position = i + 1;
    }
  g_autoptr (GtkStringObject) node = gtk_string_object_new (name);
  g_object_set_data_full (G_OBJECT (node), "id", g_strdup (id), g_free);
  g_list_store_insert (self->nodes, position, node);
  return position;
}

static void
on_peers_listed (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfFilesPage) self = user_data;
  g_autoptr (GHashTable) online = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GVariant) reply = NULL;
  g_autoptr (GPtrArray) peers = NULL;

  if (!inf_dbus_node1_call_list_peers_finish (INF_DBUS_NODE1 (proxy), &reply, result, NULL)
      || !self->service)
    return;
  peers = inf_reply_decode_list (&inf_peer_view_type, reply);
  if (!peers)
    return;
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerView *peer = peers->pdata[i];

      if (peer->state != INF_PEER_STATUS_SELF && peer->state < INF_PEER_STATUS_AWAY
          && g_hash_table_add (online, g_strdup (peer->id)))
        ensure_node (self, peer->id, peer->name);
    }
  for (guint i = g_list_model_get_n_items (G_LIST_MODEL (self->nodes)); i > FIRST_PEER; i--)
    {
      g_autoptr (GObject) node = g_list_model_get_item (G_LIST_MODEL (self->nodes), i - 1);
      if (!g_hash_table_contains (online, get_node_id (node))
          && node != gtk_drop_down_get_selected_item (self->node_choice))
        g_list_store_remove (self->nodes, i - 1);
    }
  gtk_widget_action_set_enabled (GTK_WIDGET (self), "files.send", g_hash_table_size (online) > 0);
}

/* Runs after every search, so that the drop-down is as current as the list. */
static void
load_nodes (InfFilesPage *self)
{
  InfDBusNode1 *node = self->service ? inf_service_get_node (self->service) : NULL;

  if (node && gtk_widget_get_mapped (GTK_WIDGET (self))
      && !inf_file_browser_is_searching (self->browser))
    inf_dbus_node1_call_list_peers (node, NULL, on_peers_listed, g_object_ref (self));
}

static void
on_node_chosen (InfFilesPage *self)
{
  GtkStringObject *node = gtk_drop_down_get_selected_item (self->node_choice);

  if (node && self->service)
    inf_file_browser_set_node (self->browser, get_node_id (node),
                               gtk_string_object_get_string (node));
}

static void
on_search_changed (InfFilesPage *self)
{
  inf_file_browser_set_text (self->browser, gtk_editable_get_text (self->search));
}

static void
on_sharing_set (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfFilesPage) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_files1_call_set_shared_finish (INF_DBUS_FILES1 (proxy), result, &error))
    show_error (self, error);
  else if (self->service)
    inf_file_browser_refresh (self->browser);
}

static void
set_folder_shared (InfFilesPage *self, const char *path, gboolean is_shared)
{
  InfDBusFiles1 *files = inf_service_get_files (self->service);

  if (files)
    inf_dbus_files1_call_set_shared (files, path, is_shared, NULL, on_sharing_set,
                                     g_object_ref (self));
}

/* Returns the path of @file, or reports that infinityd cannot use it and returns NULL. */
static const char *
require_path (InfFilesPage *self, GFile *file)
{
  const char *path = g_file_peek_path (file);

  if (path && g_utf8_validate (path, -1, NULL))
    return path;
  show_message (self, _ ("Choose a local file whose path is valid UTF-8"));
  return NULL;
}

static void
share (InfFilesPage *self, GFile *file)
{
  const char *path = require_path (self, file);

  if (path && g_file_test (path, G_FILE_TEST_IS_DIR))
    set_folder_shared (self, path, TRUE);
  else if (path)
    inf_transfer_list_add (self->transfers, path);
}

static gboolean
on_drop (InfFilesPage *self, const GValue *value)
{
  g_autoptr (GSList) files = gdk_file_list_get_files (g_value_get_boxed (value));

  for (GSList *at = files; at; at = at->next)
    share (self, at->data);
  return TRUE;
}

static void
on_destination_chosen (gpointer page, GFile *file)
{
  InfFilesPage *self = page;

  if (require_path (self, file))
    inf_transfer_list_save (self->transfers, g_object_get_data (page, "sha256"),
                            g_file_peek_path (file));
}

static void
save_copy (GtkWidget *self, InfFileItem *to_save)
{
  GtkFileChooser *chooser
      = inf_file_prompt_new (self, self, _ ("Save a Copy"), GTK_FILE_CHOOSER_ACTION_SAVE,
                             _ ("_Save"), on_destination_chosen);

  g_object_set_data_full (G_OBJECT (self), "sha256", g_strdup (to_save->row.sha256), g_free);
  gtk_file_chooser_set_current_name (chooser, to_save->title);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

static void
do_share (GtkWidget *self, const char *action, GVariant *parameter)
{
  gboolean is_folder = g_str_equal (action, "files.share-folder");
  GtkFileChooser *chooser = inf_file_prompt_new_full (
      self, self, is_folder ? _ ("Share Folder") : _ ("Share Files"),
      is_folder ? GTK_FILE_CHOOSER_ACTION_SELECT_FOLDER : GTK_FILE_CHOOSER_ACTION_OPEN,
      _ ("_Share"), (InfFilePromptFunc)share, TRUE);

  gtk_file_chooser_set_select_multiple (chooser, !is_folder);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

static void
on_receiver_chosen (AdwMessageDialog *dialog, const char *response, InfFilesPage *self)
{
  GtkStringObject *node = gtk_drop_down_get_selected_item (
      GTK_DROP_DOWN (adw_message_dialog_get_extra_child (dialog)));

  if (node)
    inf_send_file_choose (GTK_WIDGET (self), self->service, get_node_id (node),
                          gtk_string_object_get_string (node));
}

static void
do_send (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfFilesPage *self = INF_FILES_PAGE (widget);
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      GTK_WINDOW (gtk_widget_get_root (widget)), _ ("Send File"),
      _ ("The file is sent only to the selected node, after its owner accepts it."),
      _ ("Choose _File…"), ADW_RESPONSE_SUGGESTED);
  GtkSliceListModel *peers
      = gtk_slice_list_model_new (G_LIST_MODEL (g_object_ref (self->nodes)), FIRST_PEER, G_MAXINT);
  GtkWidget *choice = gtk_drop_down_new (
      G_LIST_MODEL (peers), gtk_expression_ref (gtk_drop_down_get_expression (self->node_choice)));
  guint selected = gtk_drop_down_get_selected (self->node_choice);

  g_object_set (choice, "enable-search", TRUE, "selected", MAX (selected, FIRST_PEER) - FIRST_PEER,
                NULL);
  gtk_accessible_update_property (GTK_ACCESSIBLE (choice), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Receiving Node"), -1);
  inf_accessible_name_inner (choice, GTK_TYPE_TOGGLE_BUTTON, _ ("Receiving Node"));
  adw_message_dialog_set_extra_child (dialog, choice);
  g_signal_connect_object (dialog, "response::confirm", G_CALLBACK (on_receiver_chosen), self, 0);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_removed (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GObject) toast = user_data;
  InfFilesPage *self = g_object_get_data (toast, "page");
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_files1_call_remove_finish (INF_DBUS_FILES1 (proxy), result, &error))
    show_error (self, error);
  if (self->service)
    inf_file_browser_set_removing (self->browser, g_object_get_data (toast, "sha256"), FALSE);
}

static void
on_undo_expired (GObject *toast, InfFilesPage *self)
{
  InfDBusFiles1 *files = self->service ? inf_service_get_files (self->service) : NULL;

  if (files)
    inf_dbus_files1_call_remove (files, g_object_get_data (toast, "sha256"), NULL, on_removed,
                                 g_object_ref (toast));
}

static void
on_undo (GObject *toast, InfFilesPage *self)
{
  g_signal_handlers_disconnect_by_func (toast, on_undo_expired, self);
  inf_file_browser_set_removing (self->browser, g_object_get_data (toast, "sha256"), FALSE);
}

/* Removal is permanent, so the file is only hidden until the Undo toast is dismissed. */
static void
remove_file (InfFilesPage *self, InfFileItem *file, const char *sha256)
{
  /* Translators: %s is a file name */
  g_autofree char *text = g_strdup_printf (_ ("Removed %s"), file->title);
  g_autoptr (AdwToast) toast = add_toast (self, text, _ ("_Undo"));

  /* Closing the window dismisses the toast, and the page must outlive that. */
  g_object_set_data_full (G_OBJECT (toast), "page", g_object_ref (self), g_object_unref);
  g_object_set_data_full (G_OBJECT (toast), "sha256", g_strdup (sha256), g_free);
  g_signal_connect_object (toast, "button-clicked", G_CALLBACK (on_undo), self, 0);
  g_signal_connect_object (toast, "dismissed", G_CALLBACK (on_undo_expired), self, 0);
  inf_file_browser_set_removing (self->browser, sha256, TRUE);
}

static void
do_file_action (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfFilesPage *self = INF_FILES_PAGE (widget);
  g_autofree char *key = NULL;

  g_variant_get (parameter, "(s)", &key);
  InfFileItem *file = inf_file_browser_find (self->browser, key);
  if (g_str_equal (action, "files.unshare"))
    set_folder_shared (self, key, FALSE);
  else if (g_str_equal (action, "files.copy-hash"))
    {
      gdk_clipboard_set_text (gtk_widget_get_clipboard (widget), key);
      show_message (self, _ ("Hash copied to clipboard"));
    }
  else if (file && g_str_equal (action, "files.download"))
    inf_transfer_list_download (self->transfers, key, file->row.name);
  else if (file && g_str_equal (action, "files.save"))
    save_copy (widget, file);
  else if (file)
    remove_file (self, file, key);
}

static void
do_transfer_action (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfFilesPage *self = INF_FILES_PAGE (widget);
  g_autofree char *id = NULL;

  g_variant_get (parameter, "(s)", &id);
  InfTransferItem *item = inf_keyed_list_find (INF_KEYED_LIST (self->transfers), id);
  if (g_str_equal (action, "files.accept"))
    inf_transfer_list_accept (self->transfers, id);
  else if (g_str_equal (action, "files.cancel"))
    inf_transfer_list_cancel (self->transfers, id);
  else if (item)
    {
      g_autofree char *folder = g_path_get_dirname (item->view.to);
      g_autofree char *uri = g_filename_to_uri (folder, NULL, NULL);

      gtk_show_uri (GTK_WINDOW (gtk_widget_get_root (widget)), uri, GDK_CURRENT_TIME);
    }
}

static void
do_clear (GtkWidget *widget, const char *action, GVariant *parameter)
{
  inf_transfer_list_trim (INF_FILES_PAGE (widget)->transfers, 0);
}

static void
do_refresh (GtkWidget *widget, const char *action, GVariant *parameter)
{
  inf_file_browser_refresh (INF_FILES_PAGE (widget)->browser);
}

static void
on_mapped_changed (InfFilesPage *self)
{
  if (!self->service)
    return;
  inf_file_browser_set_active (self->browser, gtk_widget_get_mapped (GTK_WIDGET (self)));
  load_nodes (self);
}

static void
inf_files_page_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  InfFilesPage *self = INF_FILES_PAGE (object);

  g_value_set_uint (value, self->service ? inf_transfer_list_count (
                               self->transfers, INF_TRANSFER_OFFERED, INF_TRANSFER_OFFERED)
                                         : 0);
}

static void
inf_files_page_dispose (GObject *object)
{
  InfFilesPage *self = INF_FILES_PAGE (object);

  if (self->service)
    g_signal_handlers_disconnect_by_data (self->transfers, self);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_files_page_parent_class)->dispose (object);
}

static void
inf_files_page_class_init (InfFilesPageClass *klass)
{
  static const struct
  {
    const char *name, *parameter;
    GtkWidgetActionActivateFunc activate;
  } actions[] = {
    { "files.share-files", NULL, do_share },
    { "files.share-folder", NULL, do_share },
    { "files.send", NULL, do_send },
    { "files.refresh", NULL, do_refresh },
    { "files.clear", NULL, do_clear },
    { "files.copy-hash", "(s)", do_file_action },
    { "files.download", "(s)", do_file_action },
    { "files.save", "(s)", do_file_action },
    { "files.remove", "(s)", do_file_action },
    { "files.unshare", "(s)", do_file_action },
    { "files.accept", "(s)", do_transfer_action },
    { "files.cancel", "(s)", do_transfer_action },
    { "files.open-folder", "(s)", do_transfer_action },
  };
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  object_class->get_property = inf_files_page_get_property;
  object_class->dispose = inf_files_page_dispose;
  g_object_class_install_property (object_class, PROP_N_OFFERS,
                                   g_param_spec_uint ("n-offers", NULL, NULL, 0, G_MAXUINT, 0,
                                                      G_PARAM_READABLE | G_PARAM_STATIC_STRINGS));
  for (guint i = 0; i < G_N_ELEMENTS (actions); i++)
    gtk_widget_class_install_action (widget_class, actions[i].name, actions[i].parameter,
                                     actions[i].activate);
  g_type_ensure (INF_TYPE_FILE_BROWSER);
  g_type_ensure (INF_TYPE_FILE_ITEM);
  g_type_ensure (INF_TYPE_TRANSFER_ITEM);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-files-page.ui");
  gtk_widget_class_bind_template_child (widget_class, InfFilesPage, browser);
  gtk_widget_class_bind_template_child (widget_class, InfFilesPage, nodes);
  gtk_widget_class_bind_template_child (widget_class, InfFilesPage, node_choice);
  gtk_widget_class_bind_template_child (widget_class, InfFilesPage, search);
  gtk_widget_class_bind_template_child (widget_class, InfFilesPage, stack);
  gtk_widget_class_bind_template_child (widget_class, InfFilesPage, share_button);
  gtk_widget_class_bind_template_child (widget_class, InfFilesPage, file_view);
  gtk_widget_class_bind_template_child (widget_class, InfFilesPage, transfer_view);
  gtk_widget_class_bind_template_child (widget_class, InfFilesPage, file_selection);
  gtk_widget_class_bind_template_child (widget_class, InfFilesPage, transfer_selection);
  gtk_widget_class_bind_template_callback (widget_class, on_node_chosen);
  gtk_widget_class_bind_template_callback (widget_class, on_search_changed);
}

static void
inf_files_page_init (InfFilesPage *self)
{
  GtkDropTarget *target = gtk_drop_target_new (GDK_TYPE_FILE_LIST, GDK_ACTION_COPY);

  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (self->stack);
  inf_accessible_name_inner (GTK_WIDGET (self->node_choice), GTK_TYPE_TOGGLE_BUTTON,
                             _ ("Show Files Of"));
  inf_accessible_name_inner (self->share_button, GTK_TYPE_TOGGLE_BUTTON, _ ("Share"));
  ensure_node (self, INF_FILE_BROWSER_ALL_NODES, _ ("All Nodes"));
  ensure_node (self, INF_FILE_BROWSER_THIS_NODE, _ ("This Node"));
  gtk_no_selection_set_model (self->file_selection, inf_file_browser_get_items (self->browser));
  g_object_bind_property (self->browser, "page", self->stack, "visible-child-name",
                          G_BINDING_SYNC_CREATE);
  inf_list_view_show_new_rows (self->file_view);
  inf_list_view_show_new_rows (self->transfer_view);
  g_signal_connect_object (self->browser, "notify::searching", G_CALLBACK (load_nodes), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_after (self, "map", G_CALLBACK (on_mapped_changed), NULL);
  g_signal_connect_after (self, "unmap", G_CALLBACK (on_mapped_changed), NULL);
  g_signal_connect_swapped (target, "drop", G_CALLBACK (on_drop), self);
  gtk_widget_add_controller (GTK_WIDGET (self), GTK_EVENT_CONTROLLER (target));
  gtk_widget_action_set_enabled (GTK_WIDGET (self), "files.send", FALSE);
}

/* Must be called once, before the page is shown. */
void
inf_files_page_set_service (InfFilesPage *self, InfService *service)
{
  self->service = g_object_ref (service);
  self->transfers = inf_transfer_list_get (service);
  inf_file_browser_set_service (self->browser, service);
  gtk_no_selection_set_model (self->transfer_selection, G_LIST_MODEL (self->transfers));
  g_signal_connect_swapped (self->transfers, "items-changed", G_CALLBACK (on_transfers_changed),
                            self);
  g_signal_connect_swapped (self->transfers, "state-changed",
                            G_CALLBACK (on_transfer_state_changed), self);
  g_signal_connect_swapped (self->transfers, "error", G_CALLBACK (show_message), self);
  on_transfers_changed (self);
}

/* Lists the files of one node, which may be this node. */
void
inf_files_page_browse (InfFilesPage *self, const char *peer_id, const char *peer_name)
{
  InfDBusIdentity1 *identity = inf_service_get_identity (self->service);

  if (identity && g_strcmp0 (inf_dbus_identity1_get_peer_id (identity), peer_id) == 0)
    peer_id = INF_FILE_BROWSER_THIS_NODE;
  gtk_editable_set_text (self->search, "");
  gtk_drop_down_set_selected (self->node_choice, ensure_node (self, peer_id, peer_name));
}

/* Focuses the search entry. */
void
inf_files_page_search (InfFilesPage *self)
{
  gtk_widget_grab_focus (GTK_WIDGET (self->search));
}
