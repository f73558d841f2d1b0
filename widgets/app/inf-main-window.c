#include "widgets/app/inf-main-window.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-paths.h"
#include "widgets/app/inf-gate.h"
#include "widgets/app/inf-invite-window.h"
#include "widgets/app/inf-leave-dialog.h"
#include "widgets/app/inf-sharing-switch.h"
#include "widgets/app/inf-warnings-window.h"
#include "widgets/chat/inf-chat-page.h"
#include "widgets/files/inf-files-page.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-adaptive.h"
#include "widgets/inf-closures.h"
#include "widgets/inf-credits-button.h"
#include "widgets/inf-toast.h"
#include "widgets/log/inf-log-window.h"

#include <glib/gi18n.h>

#define FRAME_TIMEOUT_MS 2000

/**
 * InfMainWindow:
 *
 * The frame of both apps: the header bar, the sidebar, toasts and the common actions. A subclass
 * sets the properties "pages" and "menu" in its template. An #InfGate hides the pages until the
 * user is signed in.
 *
 * The header bar shows the visible page's "title" and "subtitle" properties, if it has them and the
 * title is not empty.
 *
 * GTK leaves the widgets of a minimized window mapped. This window unmaps them, so that a widget
 * that stops its timers when it is unmapped needs no other check. Wayland does not report
 * minimizing, but stops the frame clock: after drawing, an inactive window therefore requests one
 * more frame, and counts as minimized while that frame is overdue.
 */
typedef struct
{
  InfService *service;
  AdwViewStack *pages;
  GSignalGroup *page_signals; /* follows the visible page */
  GtkWidget *saved_focus;     /* weak pointer; set while the window is minimized */
  guint frame_timeout_id;
  gboolean awaits_frame;

  InfNodeStatus *status;
  AdwToastOverlay *toasts;
  InfAdaptive *adaptive;
  AdwHeaderBar *header;
  AdwWindowTitle *title;
  GtkMenuButton *menu_button;
  InfCreditsButton *balance;
  InfGate *gate;
  AdwFlap *flap;
  GtkWidget *sidebar;
  GtkWidget *banner;
  GtkWidget *node_controls;
  GtkSwitch *sharing_switch;
} InfMainWindowPrivate;

enum
{
  PROP_0,
  PROP_PAGES,
  PROP_MENU,
  PROP_READY,
  PROP_NARROW,
  N_PROPS
};

static GParamSpec *props[N_PROPS];

G_DEFINE_ABSTRACT_TYPE_WITH_PRIVATE (InfMainWindow, inf_main_window, ADW_TYPE_APPLICATION_WINDOW)

static InfMainWindowPrivate *
get_private (gpointer self)
{
  return inf_main_window_get_instance_private (self);
}

static void
update_title (InfMainWindow *self)
{
  InfMainWindowPrivate *private = get_private (self);
  GtkWidget *page = adw_view_stack_get_visible_child (private->pages);
  const char *app_name = gtk_window_get_title (GTK_WINDOW (self));
  g_autofree char *title = NULL;
  g_autofree char *subtitle = NULL;

  if (!page || !inf_main_window_is_ready (self))
    {
      g_object_set (private->title, "title", app_name, "subtitle", "", NULL);
      return;
    }
  if (g_object_class_find_property (G_OBJECT_GET_CLASS (page), "subtitle"))
    g_object_get (page, "title", &title, "subtitle", &subtitle, NULL);
  if (title && *title && !inf_main_window_is_narrow (self))
    g_object_set (private->title, "title", title, "subtitle", subtitle ? subtitle : "", NULL);
  else
    g_object_set (private->title, "title",
                  adw_view_stack_page_get_title (adw_view_stack_get_page (private->pages, page)),
                  "subtitle", inf_main_window_is_narrow (self) ? "" : app_name, NULL);
}

static void
update_sign_out (InfMainWindow *self)
{
  InfDBusIdentity1 *identity = inf_service_get_identity (get_private (self)->service);

  inf_main_window_enable_action (self, "sign-out",
                                 inf_main_window_is_ready (self) && identity
                                     && inf_dbus_identity1_get_sealed (identity));
}

static void
on_screen (InfMainWindow *self)
{
  update_title (self);
  update_sign_out (self);
  if (inf_main_window_is_ready (self) && !inf_main_window_is_narrow (self))
    gtk_widget_child_focus (get_private (self)->sidebar, GTK_DIR_TAB_FORWARD);
  g_object_notify_by_pspec (G_OBJECT (self), props[PROP_READY]);
}

/* In a narrow window, the title and the balance need the space of Minimize and Maximize. */
static void
update_window_buttons (InfMainWindow *self)
{
  g_autoptr (GString) layout = NULL;
  g_autofree char *setting = NULL;

  g_object_get (gtk_widget_get_settings (GTK_WIDGET (self)), "gtk-decoration-layout", &setting,
                NULL);
  layout = g_string_new (setting);
  g_string_replace (layout, "minimize", "", 0);
  g_string_replace (layout, "maximize", "", 0);
  adw_header_bar_set_decoration_layout (get_private (self)->header,
                                        inf_main_window_is_narrow (self) ? layout->str : NULL);
}

static void
on_narrow (InfMainWindow *self)
{
  adw_flap_set_fold_policy (get_private (self)->flap, inf_main_window_is_narrow (self)
                                                          ? ADW_FLAP_FOLD_POLICY_ALWAYS
                                                          : ADW_FLAP_FOLD_POLICY_NEVER);
  (inf_main_window_is_narrow (self) ? gtk_widget_add_css_class : gtk_widget_remove_css_class) (
      GTK_WIDGET (get_private (self)->header), "narrow");
  update_window_buttons (self);
  update_title (self);
  g_object_notify_by_pspec (G_OBJECT (self), props[PROP_NARROW]);
}

static void
on_sidebar_revealed (InfMainWindow *self)
{
  InfMainWindowPrivate *private = get_private (self);
  gboolean is_revealed = adw_flap_get_reveal_flap (private->flap);

  gtk_accessible_update_state (GTK_ACCESSIBLE (adw_flap_get_flap (private->flap)),
                               GTK_ACCESSIBLE_STATE_HIDDEN, !is_revealed, -1);
  if (is_revealed && adw_flap_get_folded (private->flap))
    gtk_widget_child_focus (private->sidebar, GTK_DIR_TAB_FORWARD);
}

static void
close_folded_sidebar (InfMainWindow *self)
{
  AdwFlap *flap = get_private (self)->flap;

  if (adw_flap_get_folded (flap))
    adw_flap_set_reveal_flap (flap, FALSE);
}

static void
on_sidebar_activated (InfMainWindow *self)
{
  close_folded_sidebar (self);
  g_signal_emit_by_name (self, "page-activated", inf_main_window_get_page (self));
}

static void
on_serious_warning (InfMainWindow *self)
{
  InfMainWindowPrivate *private = get_private (self);

  gtk_widget_set_visible (private->banner, *private->status->serious_warning != '\0');
}

static void
dismiss_banner (InfMainWindow *self)
{
  gtk_widget_set_visible (get_private (self)->banner, FALSE);
}

static void
on_connected (GObject *node, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfMainWindow) self = user_data;
  g_autoptr (GError) error = NULL;

  if (inf_dbus_node1_call_connect_finish (INF_DBUS_NODE1 (node), result, &error)
      || !get_private (self)->service)
    return;
  inf_hint_remove_from_error (error);
  inf_main_window_show_toast (self, error->message);
}

static void
on_connect_clicked (InfMainWindow *self)
{
  InfDBusNode1 *node = inf_service_get_node (get_private (self)->service);

  if (node)
    inf_dbus_node1_call_connect (node, NULL, on_connected, g_object_ref (self));
}

static void
set_content_shown (InfMainWindow *self, gboolean is_shown)
{
  InfMainWindowPrivate *private = get_private (self);
  GtkWidget *content = GTK_WIDGET (private->toasts);

  if (!private->service || is_shown == gtk_widget_get_child_visible (content))
    return;
  if (!is_shown)
    g_set_weak_pointer (&private->saved_focus, gtk_root_get_focus (GTK_ROOT (self)));
  gtk_widget_set_child_visible (content, is_shown);
  if (is_shown && private->saved_focus && gtk_widget_get_mapped (private->saved_focus))
    gtk_root_set_focus (GTK_ROOT (self), private->saved_focus);
}

static void
on_surface_state (InfMainWindow *self, GParamSpec *pspec, GdkToplevel *surface)
{
  set_content_shown (self, !(gdk_toplevel_get_state (surface) & GDK_TOPLEVEL_STATE_MINIMIZED));
}

static gboolean
on_frame_timeout (gpointer self)
{
  InfMainWindowPrivate *private = get_private (self);
  GdkFrameClock *clock = gtk_widget_get_frame_clock (self);

  /* A screen reader may be using the active window while the screen is off. */
  if (clock && !gtk_window_is_active (self))
    {
      if (!private->awaits_frame)
        {
          private->awaits_frame = TRUE;
          gdk_frame_clock_request_phase (clock, GDK_FRAME_CLOCK_PHASE_BEFORE_PAINT);
          return G_SOURCE_CONTINUE;
        }
      set_content_shown (self, FALSE);
    }
  private->frame_timeout_id = 0;
  return G_SOURCE_REMOVE;
}

static void
on_frame (InfMainWindow *self)
{
  InfMainWindowPrivate *private = get_private (self);

  set_content_shown (self, TRUE);
  if (private->awaits_frame)
    g_clear_handle_id (&private->frame_timeout_id, g_source_remove);
  else if (private->service && !private->frame_timeout_id
           && !gtk_window_is_active (GTK_WINDOW (self)))
  private->frame_timeout_id
      = g_timeout_add_full (G_PRIORITY_LOW, FRAME_TIMEOUT_MS, on_frame_timeout, self, NULL);
  private->awaits_frame = FALSE;
}

static void
inf_main_window_realize (GtkWidget *widget)
{
  GTK_WIDGET_CLASS (inf_main_window_parent_class)->realize (widget);
  g_signal_connect_object (gtk_native_get_surface (GTK_NATIVE (widget)), "notify::state",
                           G_CALLBACK (on_surface_state), widget, G_CONNECT_SWAPPED);
  if (g_str_equal (G_OBJECT_TYPE_NAME (gtk_widget_get_display (widget)), "GdkWaylandDisplay"))
    g_signal_connect_object (gtk_widget_get_frame_clock (widget), "before-paint",
                             G_CALLBACK (on_frame), widget, G_CONNECT_SWAPPED);
}

static void
do_show_page (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  inf_main_window_show_page (self, g_variant_get_string (parameter, NULL));
}

static void
do_show_nth_page (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  g_autoptr (GtkSelectionModel) pages = adw_view_stack_get_pages (get_private (self)->pages);
  guint position = (guint)g_variant_get_int32 (parameter);

  if (position >= g_list_model_get_n_items (G_LIST_MODEL (pages)))
    return;
  gtk_selection_model_select_item (pages, position, TRUE);
  close_folded_sidebar (self);
}

static void
do_show_room (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  inf_main_window_show_page (self, "chat");
  inf_chat_page_show_room (
      INF_CHAT_PAGE (adw_view_stack_get_visible_child (get_private (self)->pages)),
      g_variant_get_string (parameter, NULL));
}

static void
do_browse_files (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  GtkWidget *page = adw_view_stack_get_child_by_name (get_private (self)->pages, "files");
  const char *peer_id, *peer_name;

  g_variant_get (parameter, "(&s&s)", &peer_id, &peer_name);
  inf_files_page_browse (INF_FILES_PAGE (page), peer_id, peer_name);
  inf_main_window_show_page (self, "files");
}

static void
do_toggle_sidebar (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  AdwFlap *flap = get_private (self)->flap;

  if (adw_flap_get_folded (flap))
    adw_flap_set_reveal_flap (flap, !adw_flap_get_reveal_flap (flap));
}

static void
do_show_warnings (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  inf_warnings_window_show (self, get_private (self)->status);
}

static void
do_invite (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  inf_invite_window_show (self, get_private (self)->service);
}

static void
do_join (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  inf_main_window_open_invite (self, "");
}

static void
do_show_log (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  g_autofree char *state_dir = inf_paths_state_dir ();
  g_autofree char *path = g_build_filename (state_dir, "daemon.log", NULL);

  inf_log_window_show (self, _ ("Service Log"), path);
}

static void sign_out (gpointer self, const char *mode);

static void
on_signed_out (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfMainWindow) self = user_data;
  g_autoptr (GError) error = NULL;

  if (inf_dbus_identity1_call_lock_finish (INF_DBUS_IDENTITY1 (source), result, &error)
      || !get_private (self)->service)
    return;
  inf_hint_remove_from_error (error);
  if (g_error_matches (error, INF_ERROR, INF_ERROR_REFUSED))
    inf_leave_confirm (GTK_WINDOW (self), _ ("Sign Out While Jobs Are Running?"), error->message,
                       sign_out);
  else
    inf_main_window_show_toast (self, error->message);
}

/* @mode is "finish" or "stop" to decide what happens to running jobs. With "", infinityd refuses if
 * any job is running, and on_signed_out() prompts the user. */
static void
sign_out (gpointer self, const char *mode)
{
  InfDBusIdentity1 *identity = inf_service_get_identity (get_private (self)->service);

  if (identity)
    inf_dbus_identity1_call_lock (identity, mode, NULL, on_signed_out, g_object_ref (self));
}

static void
do_sign_out (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  sign_out (self, "");
}

static void
do_close (GSimpleAction *action, GVariant *parameter, gpointer self)
{
  gtk_window_close (self);
}

static const GActionEntry window_actions[] = {
  { "close", do_close },
  { "show-log", do_show_log },
  { "sign-out", do_sign_out },
};

static const GActionEntry page_actions[] = {
  { "browse-files", do_browse_files, "(ss)" }, { "invite", do_invite },
  { "show-nth-page", do_show_nth_page, "i" },  { "show-page", do_show_page, "s" },
  { "show-room", do_show_room, "s" },          { "show-warnings", do_show_warnings },
  { "toggle-sidebar", do_toggle_sidebar },     { "join", do_join },
};

static void
inf_main_window_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  switch (id)
    {
    case PROP_READY:
      g_value_set_boolean (value, inf_main_window_is_ready (INF_MAIN_WINDOW (object)));
      break;
    case PROP_NARROW:
      g_value_set_boolean (value, inf_main_window_is_narrow (INF_MAIN_WINDOW (object)));
      break;
    default:
      G_OBJECT_WARN_INVALID_PROPERTY_ID (object, id, pspec);
    }
}

static void
inf_main_window_set_property (GObject *object, guint id, const GValue *value, GParamSpec *pspec)
{
  InfMainWindowPrivate *private = get_private (object);

  switch (id)
    {
    case PROP_PAGES:
      private
      ->pages = g_value_get_object (value);
      gtk_widget_set_vexpand (GTK_WIDGET (private->pages), TRUE);
      gtk_box_append (GTK_BOX (adw_flap_get_content (private->flap)), GTK_WIDGET (private->pages));
      break;
    case PROP_MENU:
      gtk_menu_button_set_menu_model (private->menu_button, g_value_get_object (value));
      break;
    default:
      G_OBJECT_WARN_INVALID_PROPERTY_ID (object, id, pspec);
    }
}

static void
inf_main_window_dispose (GObject *object)
{
  InfMainWindowPrivate *private = get_private (object);

  if (private->service)
    {
      g_signal_handlers_disconnect_by_data (private->service, object);
      g_signal_handlers_disconnect_by_data (private->status, object);
      g_signal_handlers_disconnect_by_data (private->gate, object);
      g_signal_handlers_disconnect_by_data (private->pages, object);
      g_signal_group_set_target (private->page_signals, NULL);
    }
  g_clear_handle_id (&private->frame_timeout_id, g_source_remove);
  g_clear_weak_pointer (&private->saved_focus);
  g_clear_object (&private->page_signals);
  g_clear_object (&private->service);
  G_OBJECT_CLASS (inf_main_window_parent_class)->dispose (object);
}

static void
inf_main_window_class_init (InfMainWindowClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  object_class->dispose = inf_main_window_dispose;
  object_class->get_property = inf_main_window_get_property;
  object_class->set_property = inf_main_window_set_property;
  widget_class->realize = inf_main_window_realize;

  props[PROP_PAGES] = g_param_spec_object ("pages", NULL, NULL, ADW_TYPE_VIEW_STACK,
                                           G_PARAM_WRITABLE | G_PARAM_STATIC_STRINGS);
  props[PROP_MENU] = g_param_spec_object ("menu", NULL, NULL, G_TYPE_MENU_MODEL,
                                          G_PARAM_WRITABLE | G_PARAM_STATIC_STRINGS);
  props[PROP_READY] = g_param_spec_boolean ("ready", NULL, NULL, FALSE,
                                            G_PARAM_READABLE | G_PARAM_STATIC_STRINGS);
  props[PROP_NARROW] = g_param_spec_boolean ("narrow", NULL, NULL, FALSE,
                                             G_PARAM_READABLE | G_PARAM_STATIC_STRINGS);
  g_object_class_install_properties (object_class, N_PROPS, props);

  g_type_ensure (INF_TYPE_NODE_STATUS);
  g_type_ensure (INF_TYPE_CREDITS_BUTTON);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-main-window.ui");
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, toasts);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, adaptive);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, title);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, header);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, menu_button);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, balance);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, gate);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, flap);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, sidebar);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, status);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, banner);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, node_controls);
  gtk_widget_class_bind_template_child_private (widget_class, InfMainWindow, sharing_switch);
  inf_closures_bind (widget_class);
  gtk_widget_class_bind_template_callback (widget_class, dismiss_banner);
  gtk_widget_class_bind_template_callback (widget_class, on_connect_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_serious_warning);
  gtk_widget_class_bind_template_callback (widget_class, on_sidebar_activated);
  gtk_widget_class_bind_template_callback (widget_class, on_narrow);
  gtk_widget_class_bind_template_callback (widget_class, on_sidebar_revealed);

  /* The user clicked the named page in the sidebar, even if it was already visible. */
  g_signal_new ("page-activated", INF_TYPE_MAIN_WINDOW, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_STRING);
}

static void
inf_main_window_init (InfMainWindow *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  g_action_map_add_action_entries (G_ACTION_MAP (self), window_actions,
                                   G_N_ELEMENTS (window_actions), self);
  inf_main_window_add_page_actions (self, page_actions, G_N_ELEMENTS (page_actions));
}

static void
on_visible_page (InfMainWindow *self)
{
  InfMainWindowPrivate *private = get_private (self);

  g_signal_group_set_target (private->page_signals,
                             adw_view_stack_get_visible_child (private->pages));
  update_title (self);
}

/* Connects the window to infinityd. A subclass calls this once, after it has set up its pages. */
void
inf_main_window_start (InfMainWindow *self, InfService *service, GSettings *settings)
{
  InfMainWindowPrivate *private = get_private (self);

  private->service = g_object_ref (service);
  g_settings_bind (settings, "window-width", self, "default-width", G_SETTINGS_BIND_DEFAULT);
  g_settings_bind (settings, "window-height", self, "default-height", G_SETTINGS_BIND_DEFAULT);

  g_object_set (private->sidebar, "stack", private->pages, NULL);
  inf_accessible_follow_stack (GTK_WIDGET (private->pages));
  private->page_signals = g_signal_group_new (GTK_TYPE_WIDGET);
  g_signal_group_connect_swapped (private->page_signals, "notify::title", G_CALLBACK (update_title),
                                  self);
  g_signal_group_connect_swapped (private->page_signals, "notify::subtitle",
                                  G_CALLBACK (update_title), self);
  g_signal_connect_swapped (private->pages, "notify::visible-child", G_CALLBACK (on_visible_page),
                            self);
  on_visible_page (self);

  g_signal_connect_swapped (private->gate, "notify::page", G_CALLBACK (on_screen), self);
  inf_node_status_follow (private->status, service);
  inf_gate_set_service (private->gate, service);
  inf_credits_button_set_service (private->balance, service);
  gtk_actionable_set_action_target (
      GTK_ACTIONABLE (private->balance), "s",
      adw_view_stack_get_child_by_name (private->pages, "credits") ? "credits" : "history");
  gtk_actionable_set_action_name (GTK_ACTIONABLE (private->balance), "win.show-page");
  g_signal_connect_swapped (service, "node-changed", G_CALLBACK (update_sign_out), self);
  update_sign_out (self);
}

/* For an app without pages about hosting: adds a sharing switch and a Connect button to the
 * sidebar. Call it after inf_main_window_start(). */
void
inf_main_window_add_node_controls (InfMainWindow *self)
{
  InfMainWindowPrivate *private = get_private (self);

  inf_sharing_switch_bind (private->sharing_switch, private->service);
  gtk_widget_set_visible (private->node_controls, TRUE);
}

/* Adds window actions that are enabled only while the pages are shown. */
void
inf_main_window_add_page_actions (InfMainWindow *self, const GActionEntry *entries, guint n_entries)
{
  g_action_map_add_action_entries (G_ACTION_MAP (self), entries, (int)n_entries, self);
  for (guint i = 0; i < n_entries; i++)
    g_object_bind_property (self, "ready",
                            g_action_map_lookup_action (G_ACTION_MAP (self), entries[i].name),
                            "enabled", G_BINDING_SYNC_CREATE);
}

void
inf_main_window_enable_action (InfMainWindow *self, const char *name, gboolean is_enabled)
{
  GAction *action = g_action_map_lookup_action (G_ACTION_MAP (self), name);

  g_simple_action_set_enabled (G_SIMPLE_ACTION (action), is_enabled);
}

/* Returns "service" (infinityd is not running), "sign-in" or "main". */
const char *
inf_main_window_get_screen (InfMainWindow *self)
{
  return inf_gate_get_page (get_private (self)->gate);
}

/* Returns whether the pages are shown: the user is signed in and the node is in a grid. */
gboolean
inf_main_window_is_ready (InfMainWindow *self)
{
  return get_private (self)->service && g_str_equal (inf_main_window_get_screen (self), "main");
}

gboolean
inf_main_window_is_narrow (InfMainWindow *self)
{
  InfAdaptive *adaptive = get_private (self)->adaptive;

  return adaptive && inf_adaptive_is_narrow (adaptive);
}

/* Returns the name of the selected page. */
const char *
inf_main_window_get_page (InfMainWindow *self)
{
  return adw_view_stack_get_visible_child_name (get_private (self)->pages);
}

void
inf_main_window_show_page (InfMainWindow *self, const char *name)
{
  adw_view_stack_set_visible_child_name (get_private (self)->pages, name);
  close_folded_sidebar (self);
}

/* @message is plain text. */
void
inf_main_window_show_toast (InfMainWindow *self, const char *message)
{
  g_autofree char *escaped = g_markup_escape_text (message, -1);

  inf_toast_show (get_private (self)->toasts, adw_toast_new (escaped));
}

/* Opens the page for joining with an invite, unless the node must leave its grid first. */
void
inf_main_window_open_invite (InfMainWindow *self, const char *text)
{
  if (!inf_gate_open_invite (get_private (self)->gate, text))
    inf_main_window_show_toast (self, _ ("Leave the current grid before joining another one"));
}
