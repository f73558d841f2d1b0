#include "widgets/app/inf-settings-window.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "libinfinity/views/inf-identity-view.h"
#include "widgets/app/inf-identity-dialog.h"
#include "widgets/app/inf-invite-window.h"
#include "widgets/app/inf-keyring.h"
#include "widgets/app/inf-login-start.h"
#include "widgets/inf-message-dialog.h"
#include "widgets/inf-toast.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

#define MIN_PASSPHRASE_CHARS 8

/**
 * InfSettingsWindow:
 *
 * The preferences window. It shows the groups that the app adds, followed by the identity and grid
 * actions that both apps share.
 */
struct _InfSettingsWindow
{
  AdwWindow parent_instance;

  InfService *service;
  AdwToastOverlay *toasts;
  AdwPreferencesPage *page;
  AdwPreferencesGroup *startup_group;
  GtkSwitch *login;
  AdwPreferencesGroup *identity_group;
  AdwPreferencesGroup *grid_group;
  AdwActionRow *node_row;
  GtkWidget *passphrase;
  GtkWidget *forget;
  GtkWidget *export;
  GtkWidget *move;
  AdwActionRow *grid;
  gboolean is_moving; /* exporting to move the identity, not to back it up */
};

G_DEFINE_FINAL_TYPE (InfSettingsWindow, inf_settings_window, ADW_TYPE_WINDOW)

static InfDBusIdentity1 *
get_identity (InfSettingsWindow *self)
{
  return inf_service_get_identity (self->service);
}

static void
show_toast (InfSettingsWindow *self, const char *message)
{
  g_autofree char *escaped = g_markup_escape_text (message, -1);

  inf_toast_show (self->toasts, adw_toast_new (escaped));
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfSettingsWindow) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (source), result, &error);

  if (reply || !self->service)
    return;
  inf_hint_remove_from_error (error);
  show_toast (self, error->message);
}

/* Calls @method and shows any error. @proxy is %NULL if infinityd is not running. A floating
 * @arguments is consumed. */
static void
call (InfSettingsWindow *self, gpointer proxy, const char *method, GVariant *arguments)
{
  if (proxy)
    g_dbus_proxy_call (proxy, method, arguments, G_DBUS_CALL_FLAGS_NONE, -1, NULL, on_reply,
                       g_object_ref (self));
  else if (arguments)
    g_variant_unref (g_variant_ref_sink (arguments));
}

/* Clears the focus before the dialog closes. Otherwise the focused entry would outlive its row,
 * which libadwaita 1.2 still accesses. */
static void
drop_focus (AdwMessageDialog *dialog, const char *response, gpointer user_data)
{
  gtk_window_set_focus (GTK_WINDOW (dialog), NULL);
}

/* Adds one password entry per title to @dialog. */
static void
add_entries (AdwMessageDialog *dialog, const char *const *titles)
{
  GtkWidget *list = gtk_list_box_new ();

  gtk_list_box_set_selection_mode (GTK_LIST_BOX (list), GTK_SELECTION_NONE);
  gtk_widget_add_css_class (list, "boxed-list");
  for (guint i = 0; titles[i]; i++)
    {
      GtkWidget *row = adw_password_entry_row_new ();
      adw_preferences_row_set_title (ADW_PREFERENCES_ROW (row), titles[i]);
      gtk_list_box_append (GTK_LIST_BOX (list), row);
    }
  gtk_accessible_update_property (GTK_ACCESSIBLE (list), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Passphrases"), -1);
  adw_message_dialog_set_extra_child (dialog, list);
  g_signal_connect (dialog, "response", G_CALLBACK (drop_focus), NULL);
}

static const char *
get_entry (AdwMessageDialog *dialog, int index)
{
  GtkListBox *list = GTK_LIST_BOX (adw_message_dialog_get_extra_child (dialog));

  return gtk_editable_get_text (GTK_EDITABLE (gtk_list_box_get_row_at_index (list, index)));
}

static void
on_passphrase_response (AdwMessageDialog *dialog, const char *response, gpointer user_data)
{
  InfSettingsWindow *self = user_data;
  gboolean is_sealed = inf_dbus_identity1_get_sealed (get_identity (self));
  const char *old_passphrase = is_sealed ? get_entry (dialog, 0) : "";
  const char *new_passphrase = get_entry (dialog, is_sealed ? 1 : 0);
  const char *confirmation = get_entry (dialog, is_sealed ? 2 : 1);

  if (!g_str_equal (new_passphrase, confirmation))
    show_toast (self, _ ("The passphrases do not match"));
  else if (*new_passphrase && g_utf8_strlen (new_passphrase, -1) < MIN_PASSPHRASE_CHARS)
    show_toast (self, _ ("The passphrase must be at least 8 characters long"));
  else
    call (self, get_identity (self), "ChangePassphrase",
          g_variant_new ("(ss)", old_passphrase, new_passphrase));
}

static void
on_passphrase_activated (InfSettingsWindow *self)
{
  const char *const titles[]
      = { _ ("Current Passphrase"), _ ("New Passphrase"), _ ("Confirm New Passphrase"), NULL };
  gboolean is_sealed = inf_dbus_identity1_get_sealed (get_identity (self));
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      GTK_WINDOW (self), _ ("Change Passphrase"),
      _ ("With a passphrase, this node stays off the grid after a restart until you sign in. Leave "
         "the new passphrase empty to use none."),
      _ ("C_hange"), ADW_RESPONSE_SUGGESTED);

  add_entries (dialog, is_sealed ? titles : titles + 1);
  g_signal_connect_object (dialog, "response::confirm", G_CALLBACK (on_passphrase_response), self,
                           0);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_forgotten (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfSettingsWindow) self = user_data;
  g_autoptr (GError) error = NULL;
  gboolean was_stored = secret_password_clear_finish (result, &error);

  if (!self->service)
    return;
  if (error)
    show_toast (self, error->message);
  else
    show_toast (self, was_stored ? _ ("Passphrase removed from the keyring")
                                 : _ ("No passphrase is saved in the keyring"));
}

static void
on_forget_activated (InfSettingsWindow *self)
{
  secret_password_clear (&inf_keyring_schema, NULL, on_forgotten, g_object_ref (self), "peer-id",
                         inf_dbus_identity1_get_peer_id (get_identity (self)), NULL);
}

static void
on_saved (gpointer owner, const char *problem)
{
  InfSettingsWindow *self = owner;

  if (self->service)
    show_toast (self, problem ? problem : _ ("Identity exported"));
}

static void
on_exported (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfSettingsWindow) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) data = NULL;
  g_autoptr (GBytes) bytes = NULL;
  g_autofree char *name = NULL;

  inf_dbus_identity1_call_export_finish (INF_DBUS_IDENTITY1 (source), &data, result, &error);
  if (!self->service)
    return;
  if (!data)
    {
      inf_hint_remove_from_error (error);
      show_toast (self, error->message);
      return;
    }
  bytes = g_variant_get_data_as_bytes (data);
  name = g_strconcat (inf_dbus_identity1_get_name (INF_DBUS_IDENTITY1 (source)),
                      ".infinity-identity", NULL);
  inf_identity_dialog_save (GTK_WINDOW (self), bytes, name, on_saved, G_OBJECT (self));
}

static void
on_export_response (AdwMessageDialog *dialog, const char *response, gpointer user_data)
{
  InfSettingsWindow *self = user_data;
  const InfExportOptions options = { self->is_moving };

  if (!get_identity (self))
    return;
  inf_dbus_identity1_call_export (get_identity (self), get_entry (dialog, 0),
                                  inf_record_to_variant (&inf_export_options_type, &options), NULL,
                                  on_exported, g_object_ref (self));
}

static void
prompt_for_export (InfSettingsWindow *self, gboolean is_moving)
{
  const char *const titles[] = { _ ("Passphrase"), NULL };
  gboolean is_sealed = inf_dbus_identity1_get_sealed (get_identity (self));
  const char *body = is_sealed
                         ? _ ("Enter your passphrase. It will also protect the exported file.")
                         : _ ("Choose a passphrase to protect the exported file.");
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      GTK_WINDOW (self), is_moving ? _ ("Move Identity") : _ ("Export Identity"), body,
      is_moving ? _ ("_Move") : _ ("_Export"),
      is_moving ? ADW_RESPONSE_DESTRUCTIVE : ADW_RESPONSE_SUGGESTED);

  self->is_moving = is_moving;
  add_entries (dialog, titles);
  adw_message_dialog_set_default_response (dialog, "confirm");
  g_signal_connect_object (dialog, "response::confirm", G_CALLBACK (on_export_response), self, 0);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_export_activated (InfSettingsWindow *self)
{
  prompt_for_export (self, FALSE);
}

static void
on_move_activated (InfSettingsWindow *self)
{
  prompt_for_export (self, TRUE);
}

static void
on_invite_activated (InfSettingsWindow *self)
{
  inf_invite_window_show (GTK_WINDOW (self), self->service);
}

static void
on_force_leave_response (AdwMessageDialog *dialog, const char *response, gpointer user_data)
{
  InfSettingsWindow *self = user_data;

  call (self, inf_service_get_node (self->service), "LeaveGrid", g_variant_new ("(b)", TRUE));
}

static void
on_left (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfSettingsWindow) self = user_data;
  g_autoptr (GError) error = NULL;

  if (inf_dbus_node1_call_leave_grid_finish (INF_DBUS_NODE1 (source), result, &error)
      || !self->service)
    return;
  inf_hint_remove_from_error (error);
  if (!g_error_matches (error, INF_ERROR, INF_ERROR_NEEDS_APPROVAL))
    {
      show_toast (self, error->message);
      return;
    }
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      GTK_WINDOW (self), _ ("Leave Without Handing Over Data?"),
      _ ("No other node could receive this node’s part of the distributed hash table. "
         "Its keys may be lost."),
      _ ("_Leave"), ADW_RESPONSE_DESTRUCTIVE);
  g_signal_connect_object (dialog, "response::confirm", G_CALLBACK (on_force_leave_response), self,
                           0);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_leave_response (AdwMessageDialog *dialog, const char *response, gpointer user_data)
{
  InfSettingsWindow *self = user_data;
  InfDBusNode1 *node = inf_service_get_node (self->service);

  if (node)
    inf_dbus_node1_call_leave_grid (node, FALSE, NULL, on_left, g_object_ref (self));
}

static void
on_leave_activated (InfSettingsWindow *self)
{
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      GTK_WINDOW (self), _ ("Leave Grid?"),
      _ ("This node will lose its membership and the credits it has earned in this "
         "grid. You will need a new invite to rejoin."),
      _ ("_Leave"), ADW_RESPONSE_DESTRUCTIVE);

  g_signal_connect_object (dialog, "response::confirm", G_CALLBACK (on_leave_response), self, 0);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_login_switched (InfSettingsWindow *self)
{
  g_autoptr (GError) error = NULL;

  if (!inf_login_start_set (gtk_switch_get_active (self->login), &error))
    show_toast (self, error->message);
}

static void
show_settings (InfSettingsWindow *self)
{
  InfDBusIdentity1 *identity = get_identity (self);
  InfDBusNode1 *node = inf_service_get_node (self->service);
  GtkWidget *identity_rows[] = { self->passphrase, self->export, self->move };
  const char *grid = node ? inf_dbus_node1_get_grid_name (node) : NULL;
  gboolean is_member = grid && *grid;

  for (guint i = 0; i < G_N_ELEMENTS (identity_rows); i++)
    gtk_widget_set_sensitive (identity_rows[i], identity != NULL);
  gtk_widget_set_visible (self->forget, identity && inf_dbus_identity1_get_sealed (identity));
  /* The grid is unknown while the identity is locked. */
  gtk_widget_set_visible (GTK_WIDGET (self->grid_group), is_member);
  adw_action_row_set_subtitle (self->grid, is_member ? grid : "");
  if (identity && inf_dbus_identity1_get_peer_id (identity))
    {
      g_autofree char *id = inf_ui_format_short_id (inf_dbus_identity1_get_peer_id (identity));
      g_autofree char *text
          = g_strdup_printf ("%s · %s", inf_dbus_identity1_get_name (identity), id);
      adw_action_row_set_subtitle (self->node_row, text);
    }
}

static void
inf_settings_window_dispose (GObject *object)
{
  InfSettingsWindow *self = INF_SETTINGS_WINDOW (object);

  if (self->service)
    g_signal_handlers_disconnect_by_data (self->service, self);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_settings_window_parent_class)->dispose (object);
}

static void
inf_settings_window_class_init (InfSettingsWindowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_settings_window_dispose;
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-settings-window.ui");
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, toasts);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, page);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, startup_group);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, login);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, identity_group);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, grid_group);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, node_row);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, passphrase);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, forget);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, export);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, move);
  gtk_widget_class_bind_template_child (widget_class, InfSettingsWindow, grid);
  gtk_widget_class_bind_template_callback (widget_class, on_passphrase_activated);
  gtk_widget_class_bind_template_callback (widget_class, on_forget_activated);
  gtk_widget_class_bind_template_callback (widget_class, on_export_activated);
  gtk_widget_class_bind_template_callback (widget_class, on_move_activated);
  gtk_widget_class_bind_template_callback (widget_class, on_invite_activated);
  gtk_widget_class_bind_template_callback (widget_class, on_leave_activated);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_Escape, 0, "window.close", NULL);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_w, GDK_CONTROL_MASK, "window.close",
                                       NULL);
}

static void
inf_settings_window_init (InfSettingsWindow *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  gtk_switch_set_active (self->login, inf_login_start_is_enabled ());
  g_signal_connect_swapped (self->login, "notify::active", G_CALLBACK (on_login_switched), self);
}

/**
 * inf_settings_window_new:
 *
 * Returns (transfer none) a window that is not yet shown. @parent may be %NULL.
 */
InfSettingsWindow *
inf_settings_window_new (GtkWindow *parent, InfService *service)
{
  InfSettingsWindow *self = g_object_new (INF_TYPE_SETTINGS_WINDOW, "transient-for", parent, NULL);

  self->service = g_object_ref (service);
  g_signal_connect_swapped (service, "node-changed", G_CALLBACK (show_settings), self);
  show_settings (self);
  return self;
}

/* Adds a group of preferences that only this app has. */
void
inf_settings_window_add (InfSettingsWindow *self, AdwPreferencesGroup *group)
{
  adw_preferences_page_add (self->page, group);
}

/* Adds the preferences that both apps have, and presents the window. */
void
inf_settings_window_show (InfSettingsWindow *self)
{
  adw_preferences_page_add (self->page, self->startup_group);
  adw_preferences_page_add (self->page, self->identity_group);
  adw_preferences_page_add (self->page, self->grid_group);
  gtk_window_present (GTK_WINDOW (self));
}
