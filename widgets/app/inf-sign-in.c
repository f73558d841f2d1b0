#include "widgets/app/inf-sign-in.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-identity-view.h"
#include "widgets/app/inf-identity-dialog.h"
#include "widgets/app/inf-keyring.h"
#include "widgets/app/inf-login-start.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

#define MIN_PASSPHRASE_CHARS 8
#define INVITE_PREFIX "infinity:"

/* A D-Bus call that adds this node to a grid. */
typedef struct
{
  GDBusProxy *proxy;
  const char *method;
  GVariant *arguments;
  const char *page;
  const char *busy_text;
} JoinCall;

/**
 * InfSignIn:
 *
 * The sign-in flow: create, import or unlock an identity, or take back one that was moved to
 * another machine. A node without a grid then gets one of its own, so that it can run jobs at once.
 * The pages for joining appear on request, and for a copy of another node.
 *
 *   register ──┬──▶ (signed in) ──▶ grid ──▶ share ──▶ (signed in)
 *   unlock ────┘
 *
 * The "share" page confirms the call that makes the node a member of a grid, because a member
 * accepts jobs by default.
 *
 * Each step shows the "busy" page during its D-Bus call and returns with an error if it fails.
 */
struct _InfSignIn
{
  AdwBin parent_instance;

  InfService *service;
  GCancellable *cancellable; /* cancels the pending D-Bus call; NULL if there is none */
  const char *pending_page;  /* the page that started the last call */
  const char *pending_method;
  gboolean is_joining; /* the "grid" page was requested */
  char *secret;        /* passphrase to save in the keyring if correct, or NULL */
  guint countdown_id;
  JoinCall *join_call; /* waits for the answer on the "share" page, or NULL */

  GtkStack *stack;
  GtkEditable *name;
  GtkEditable *new_passphrase;
  GtkEditable *confirmation;
  GtkWidget *remember_new_row;
  GtkSwitch *remember_new;
  GtkLabel *register_problem;
  GtkWidget *register_;
  AdwAvatar *avatar;
  GtkLabel *unlock_title;
  GtkLabel *unlock_text;
  GtkWidget *unlock_group;
  GtkEditable *passphrase;
  GtkSwitch *remember;
  GtkLabel *unlock_problem;
  GtkButton *unlock;
  GtkWidget *grid_box;
  GtkLabel *grid_title;
  GtkLabel *grid_text;
  GtkWidget *keep_identity;
  GtkEditable *invite;
  GtkWidget *join;
  GtkLabel *grid_problem;
  GtkSwitch *login;
  GtkLabel *share_title;
  GtkButton *accept;
  GtkWidget *decline;
  GtkLabel *share_problem;
  GtkLabel *busy_text;
};

G_DEFINE_FINAL_TYPE (InfSignIn, inf_sign_in, ADW_TYPE_BIN)

static void
join_call_free (JoinCall *call)
{
  g_object_unref (call->proxy);
  g_variant_unref (call->arguments);
  g_free (call);
}

static const char *
get_identity_state (InfService *service)
{
  InfDBusIdentity1 *identity = inf_service_get_identity (service);
  const char *state = identity ? inf_dbus_identity1_get_state (identity) : NULL;

  return state ? state : "";
}

static gboolean
is_without_grid (InfService *service)
{
  InfDBusNode1 *node = inf_service_get_node (service);
  const char *name = node ? inf_dbus_node1_get_grid_name (node) : NULL;

  return name && !*name;
}

static gboolean
has_node_state (InfService *service, const char *state)
{
  InfDBusNode1 *node = inf_service_get_node (service);

  return node && g_strcmp0 (inf_dbus_node1_get_state (node), state) == 0;
}

/* Returns whether the node lacks an unlocked identity of its own or a grid. */
static gboolean
needs_setup (InfService *service)
{
  const char *state = get_identity_state (service);

  if (g_str_equal (state, "unregistered") || g_str_equal (state, "locked")
      || g_str_equal (state, "moved"))
    return TRUE;
  return is_without_grid (service) || has_node_state (service, "cloned");
}

/* Returns whether @self must be shown instead of the app's pages. The signal "changed" follows it.
 */
gboolean
inf_sign_in_is_needed (InfSignIn *self)
{
  return self->is_joining || needs_setup (self->service);
}

/* Returns %FALSE if the node is known to be in a grid that it must leave first. */
static gboolean
can_join (InfService *service)
{
  if (inf_service_get_state (service) != INF_SERVICE_UP || needs_setup (service))
    return TRUE;
  g_autoptr (InfConnectionView) detail
      = inf_client_read_connection (inf_service_get_node (service));
  return g_strcmp0 (detail->reason, "alone") == 0;
}

static const char *
choose_page (InfSignIn *self)
{
  const char *state = get_identity_state (self->service);

  if (self->cancellable)
    return "busy";
  if (self->join_call)
    return "share";
  if (g_str_equal (state, "unregistered"))
    return "register";
  if (g_str_equal (state, "locked") || g_str_equal (state, "moved"))
    return "unlock";
  return self->is_joining || has_node_state (self->service, "cloned") ? "grid" : "busy";
}

static GtkLabel *
get_problem_label (InfSignIn *self, const char *page)
{
  if (g_strcmp0 (page, "register") == 0)
    return self->register_problem;
  if (g_strcmp0 (page, "unlock") == 0)
    return self->unlock_problem;
  if (g_strcmp0 (page, "share") == 0)
    return self->share_problem;
  return self->grid_problem;
}

static void
show_problem (InfSignIn *self, const char *page, const char *problem)
{
  GtkLabel *label = get_problem_label (self, page);

  gtk_label_set_text (label, problem ? problem : "");
  gtk_widget_set_visible (GTK_WIDGET (label), problem != NULL);
}

/* Returns a validation error for the new passphrase, or %NULL. */
static const char *
validate_passphrase (InfSignIn *self)
{
  const char *passphrase = gtk_editable_get_text (self->new_passphrase);
  const char *confirmation = gtk_editable_get_text (self->confirmation);

  if (*passphrase && g_utf8_strlen (passphrase, -1) < MIN_PASSPHRASE_CHARS)
    return _ ("The passphrase must be at least 8 characters long.");
  if (*confirmation && !g_str_has_prefix (passphrase, confirmation))
    return _ ("The passphrases do not match.");
  return NULL;
}

static gboolean
can_register (InfSignIn *self)
{
  const char *passphrase = gtk_editable_get_text (self->new_passphrase);

  return *gtk_editable_get_text (self->name) && !validate_passphrase (self)
         && g_str_equal (passphrase, gtk_editable_get_text (self->confirmation));
}

/* Returns the number of seconds until infinityd accepts another unlock attempt. */
static gint64
get_wait_s (InfSignIn *self)
{
  InfDBusIdentity1 *identity = inf_service_get_identity (self->service);
  gint64 left_us = identity ? inf_dbus_identity1_get_retry_unix (identity) - g_get_real_time () : 0;

  return left_us > 0 ? (left_us + G_USEC_PER_SEC - 1) / G_USEC_PER_SEC : 0;
}

static gboolean
can_unlock (InfSignIn *self)
{
  return (*gtk_editable_get_text (self->passphrase) || !gtk_widget_get_visible (self->unlock_group))
         && get_wait_s (self) == 0;
}

static void
update_buttons (InfSignIn *self)
{
  gtk_widget_set_sensitive (self->register_, can_register (self));
  gtk_widget_set_sensitive (GTK_WIDGET (self->unlock), can_unlock (self));
  gtk_widget_set_sensitive (self->join, *gtk_editable_get_text (self->invite) != '\0');
}

static void
on_edited (InfSignIn *self)
{
  const char *page = gtk_stack_get_visible_child_name (self->stack);
  gboolean has_passphrase = *gtk_editable_get_text (self->new_passphrase)
                            || *gtk_editable_get_text (self->confirmation);

  gtk_widget_set_visible (GTK_WIDGET (self->confirmation), has_passphrase);
  gtk_widget_set_visible (self->remember_new_row, has_passphrase);
  show_problem (self, "register", validate_passphrase (self));
  if (g_strcmp0 (page, "grid") == 0)
    show_problem (self, page, NULL);
  update_buttons (self);
}

static gboolean
count_down (gpointer user_data)
{
  InfSignIn *self = user_data;
  gint64 wait_s = get_wait_s (self);
  g_autofree char *wait = inf_ui_format_duration (wait_s * G_USEC_PER_SEC);
  /* Translators: %s is a duration */
  g_autofree char *problem
      = g_strdup_printf (_ ("Too many failed attempts. Try again in %s."), wait);

  update_buttons (self);
  show_problem (self, "unlock", wait_s ? problem : NULL);
  if (wait_s)
    return G_SOURCE_CONTINUE;
  self->countdown_id = 0;
  return G_SOURCE_REMOVE;
}

static void
show_unlock (InfSignIn *self)
{
  InfDBusIdentity1 *identity = inf_service_get_identity (self->service);
  gboolean is_moved = g_str_equal (get_identity_state (self->service), "moved");
  const char *name = identity ? inf_dbus_identity1_get_name (identity) : NULL;

  gtk_widget_set_visible (self->unlock_group,
                          !is_moved || inf_dbus_identity1_get_sealed (identity));
  adw_avatar_set_text (self->avatar, name);
  gtk_label_set_text (self->unlock_title, name && *name ? name : _ ("Welcome Back"));
  gtk_label_set_text (
      self->unlock_text,
      is_moved ? _ (
          "This identity was moved to another node. Stop using it there before you reclaim it.")
               : _ ("Enter your passphrase to sign in. Until then, this node is off the grid."));
  gtk_button_set_label (self->unlock, is_moved ? _ ("_Reclaim Identity") : _ ("_Sign In"));
  if (get_wait_s (self) && !self->countdown_id && gtk_widget_get_mapped (GTK_WIDGET (self)))
    {
      self->countdown_id = g_timeout_add_seconds (1, count_down, self);
      count_down (self);
    }
}

static void
show_grid (InfSignIn *self)
{
  gboolean is_copy = has_node_state (self->service, "cloned");

  gtk_label_set_text (self->grid_title, is_copy ? _ ("This Node Is a Copy") : _ ("Join a Grid"));
  gtk_label_set_text (
      self->grid_text,
      is_copy ? _ (
          "Another node has the same identity, so this one has disconnected. Join with a new "
          "identity, which has no passphrase. Keep this identity only if the other node is gone.")
              : _ ("A grid is a group of nodes that run each other’s jobs."));
  gtk_button_set_label (GTK_BUTTON (self->join), is_copy ? _ ("_Join as New Node") : _ ("_Join"));
  gtk_widget_set_visible (self->keep_identity, is_copy);
}

static gboolean
focus_entry (GtkEditable *row)
{
  return gtk_widget_grab_focus (GTK_WIDGET (gtk_editable_get_delegate (row)));
}

/* Focuses the control that the visible page needs next. */
static gboolean
inf_sign_in_grab_focus (GtkWidget *widget)
{
  InfSignIn *self = INF_SIGN_IN (widget);
  const char *page = gtk_stack_get_visible_child_name (self->stack);

  if (g_str_equal (page, "unlock"))
    return gtk_widget_get_visible (self->unlock_group)
               ? focus_entry (self->passphrase)
               : gtk_widget_grab_focus (GTK_WIDGET (self->unlock));
  if (g_str_equal (page, "grid"))
    return focus_entry (self->invite);
  if (g_str_equal (page, "share"))
    return gtk_widget_grab_focus (self->decline);
  if (g_str_equal (page, "busy"))
    return gtk_widget_grab_focus (gtk_stack_get_visible_child (self->stack));
  if (!*gtk_editable_get_text (self->name))
    return focus_entry (self->name);
  if (g_utf8_strlen (gtk_editable_get_text (self->new_passphrase), -1) < MIN_PASSPHRASE_CHARS)
    return focus_entry (self->new_passphrase);
  return focus_entry (self->confirmation);
}

static void call_node (InfSignIn *self, gpointer proxy, const char *method, GVariant *arguments,
                       const char *page, const char *text);

static void
update_sign_in (InfSignIn *self)
{
  const char *page;

  if (!self->cancellable && !can_join (self->service))
    self->is_joining = FALSE;
  g_signal_emit_by_name (self, "changed");
  if (inf_service_get_state (self->service) != INF_SERVICE_UP)
    return;
  if (!self->is_joining && is_without_grid (self->service)
      && has_node_state (self->service, "no-grid"))
    call_node (self, inf_service_get_node (self->service), "EnsureGrid", g_variant_new ("()"),
               "grid", _ ("Signing in…"));
  page = choose_page (self);
  show_unlock (self);
  show_grid (self);
  update_buttons (self);
  if (g_str_equal (page, gtk_stack_get_visible_child_name (self->stack)))
    return;
  gtk_stack_set_visible_child_name (self->stack, page);
  if (gtk_widget_get_mapped (GTK_WIDGET (self)) && inf_sign_in_is_needed (self))
    gtk_widget_grab_focus (GTK_WIDGET (self));
}

static void
on_remembered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  /* Sign-in has succeeded, so a keyring error is only logged. */
  if (!secret_password_store_finish (result, &error))
    g_message ("cannot save the passphrase in the keyring: %s", error->message);
}

/* Saves the accepted passphrase in the keyring once the peer ID is known. After a new identity
 * is created, the ID can arrive later than the D-Bus reply. */
static void
remember_secret (InfSignIn *self)
{
  InfDBusIdentity1 *identity = inf_service_get_identity (self->service);
  const char *peer_id = identity ? inf_dbus_identity1_get_peer_id (identity) : NULL;

  if (!self->secret || self->cancellable || !peer_id || !*peer_id)
    return;
  secret_password_store (&inf_keyring_schema, SECRET_COLLECTION_DEFAULT, _ ("Infinity passphrase"),
                         self->secret, NULL, on_remembered, NULL, "peer-id", peer_id, NULL);
  g_clear_pointer (&self->secret, g_free);
}

static void
clear_passphrases (InfSignIn *self)
{
  gtk_editable_set_text (self->new_passphrase, "");
  gtk_editable_set_text (self->confirmation, "");
  gtk_editable_set_text (self->passphrase, "");
}

static const char *
describe_error (const char *page, const char *method, GError *error)
{
  gboolean resolves = g_str_equal (method, "ResolveInvite");

  if (resolves && g_error_matches (error, INF_ERROR, INF_ERROR_INVALID))
    return _ ("This is not a valid invite.");
  if (resolves && g_error_matches (error, INF_ERROR, INF_ERROR_UNREACHABLE))
    return _ (
        "No node replied. The code may be mistyped, used or expired, or the inviting node may be "
        "offline or behind a firewall. If it is on another network, enter CODE@ADDRESS.");
  /* When unlocking or importing, "denied" means a wrong passphrase. */
  if (g_strcmp0 (page, "grid") != 0 && g_strcmp0 (page, "share") != 0
      && g_error_matches (error, INF_ERROR, INF_ERROR_DENIED))
    return _ ("Incorrect passphrase.");
  inf_hint_remove_from_error (error);
  return error->message;
}

/* Shows the "share" page, which makes @call if the user agrees. Its strings must be static. */
static void
confirm (InfSignIn *self, JoinCall call, const char *title, const char *accept, const char *decline)
{
  g_object_ref (call.proxy);
  g_variant_ref_sink (call.arguments);
  g_clear_pointer (&self->join_call, join_call_free);
  self->join_call = g_memdup2 (&call, sizeof call);
  gtk_label_set_text (self->share_title, title);
  gtk_button_set_label (self->accept, accept);
  gtk_button_set_label (GTK_BUTTON (self->decline), decline);
  show_problem (self, "share", NULL);
  update_sign_in (self);
}

/* @reply is from Node1.ResolveInvite. */
static void
confirm_invite (InfSignIn *self, GDBusProxy *node, GVariant *reply)
{
  const char *token, *grid, *inviter;

  g_variant_get (reply, "(&s&s&s)", &token, &grid, &inviter);
  /* Translators: the name of a grid, and the name of a node */
  g_autofree char *title = *inviter
                               ? g_strdup_printf (_ ("Join “%s”, Invited by %s?"), grid, inviter)
                               : g_strdup_printf (_ ("Join “%s”?"), grid);
  const JoinCall call = { node, "JoinGrid", g_variant_new ("(ssb)", token, "", FALSE), "grid",
                          _ ("Joining the grid…") };
  confirm (self, call, title, _ ("Join and _Share"), _ ("_Join Without Sharing"));
}

static void
on_done (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfSignIn) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (source), result, &error);
  const char *page = self->pending_page, *method = self->pending_method;

  if (!self->service)
    return;
  g_clear_object (&self->cancellable);
  if (reply && self->join_call)
    {
      JoinCall *call = g_steal_pointer (&self->join_call);

      call_node (self, call->proxy, call->method, call->arguments, call->page, call->busy_text);
      join_call_free (call);
      return;
    }
  if (reply && g_str_equal (method, "ResolveInvite"))
    confirm_invite (self, G_DBUS_PROXY (source), reply);
  else if (reply && g_str_equal (method, "JoinGrid"))
    self->is_joining = FALSE;
  else if (!reply && g_str_equal (method, "EnsureGrid"))
    self->is_joining = TRUE; /* Show the error instead of retrying forever. */
  clear_passphrases (self);
  if (reply)
    remember_secret (self);
  else
    g_clear_pointer (&self->secret, g_free);
  update_sign_in (self);
  if (error && !g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED) && !self->countdown_id)
    show_problem (self, page, describe_error (page, method, error));
}

static void
call_node (InfSignIn *self, gpointer proxy, const char *method, GVariant *arguments,
           const char *page, const char *text)
{
  if (!proxy || self->cancellable)
    {
      g_variant_unref (g_variant_ref_sink (arguments));
      return;
    }
  self->cancellable = g_cancellable_new ();
  self->pending_page = page;
  self->pending_method = method;
  gtk_label_set_text (self->busy_text, text);
  show_problem (self, page, NULL);
  g_dbus_proxy_call (proxy, method, arguments, G_DBUS_CALL_FLAGS_NONE, -1, self->cancellable,
                     on_done, g_object_ref (self));
  update_sign_in (self);
}

static void
on_sharing_chosen (InfSignIn *self, GtkWidget *button)
{
  gboolean is_shared = button != self->decline;
  g_autoptr (GError) error = NULL;

  if (is_shared && !inf_login_start_set (gtk_switch_get_active (self->login), &error))
    show_problem (self, "share", error->message);
  else if (self->join_call)
    call_node (self, inf_service_get_host (self->service), "SetPolicy",
               g_variant_new_parsed ("({'hosting': <%b>},)", is_shared), "share",
               self->join_call->busy_text);
}

static void
on_back_clicked (InfSignIn *self)
{
  if (!self->join_call)
    self->is_joining = FALSE;
  g_clear_pointer (&self->join_call, join_call_free);
  update_sign_in (self);
}

static void
on_register_clicked (InfSignIn *self)
{
  const char *passphrase = gtk_editable_get_text (self->new_passphrase);

  if (!can_register (self))
    {
      gtk_widget_grab_focus (GTK_WIDGET (self));
      return;
    }
  if (*passphrase && gtk_switch_get_active (self->remember_new))
    self->secret = g_strdup (passphrase);
  call_node (self, inf_service_get_identity (self->service), "Register",
             g_variant_new ("(ss)", gtk_editable_get_text (self->name), passphrase), "register",
             _ ("Registering…"));
}

static void
on_unlock_clicked (InfSignIn *self)
{
  const char *passphrase = gtk_editable_get_text (self->passphrase);
  gboolean is_moved = g_str_equal (get_identity_state (self->service), "moved");
  const InfUnlockOptions options = { is_moved };

  if (!can_unlock (self))
    return;
  if (gtk_switch_get_active (self->remember))
    self->secret = g_strdup (passphrase);
  call_node (self, inf_service_get_identity (self->service), "Unlock",
             g_variant_new ("(s@a{sv})", passphrase,
                            inf_record_to_variant (&inf_unlock_options_type, &options)),
             "unlock", _ ("Signing in…"));
}

static void
on_keep_identity_clicked (InfSignIn *self)
{
  call_node (self, inf_service_get_node (self->service), "Connect", g_variant_new ("()"), "grid",
             _ ("Connecting…"));
}

static void
on_join_clicked (InfSignIn *self)
{
  g_autofree char *invite = inf_sign_in_find_invite (gtk_editable_get_text (self->invite));

  if (*invite)
    call_node (self, inf_service_get_node (self->service), "ResolveInvite",
               g_variant_new ("(s)", invite), "grid", _ ("Looking for the grid…"));
}

static void
on_cancel_clicked (InfSignIn *self)
{
  g_cancellable_cancel (self->cancellable);
}

static void
on_pasted (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfSignIn) self = user_data;
  g_autofree char *text = gdk_clipboard_read_text_finish (GDK_CLIPBOARD (source), result, NULL);

  if (self->service && text)
    inf_sign_in_set_invite (self, text);
}

static void
on_paste_clicked (InfSignIn *self)
{
  gdk_clipboard_read_text_async (gtk_widget_get_clipboard (GTK_WIDGET (self)), NULL, on_pasted,
                                 g_object_ref (self));
}

static gboolean
on_dropped (GtkDropTarget *target, const GValue *value, double x, double y, gpointer user_data)
{
  inf_sign_in_set_invite (user_data, g_value_get_string (value));
  return TRUE;
}

static void
on_imported (gpointer owner, GBytes *bytes, const char *passphrase, const char *problem)
{
  InfSignIn *self = owner;
  GVariant *data;

  if (!self->service || self->cancellable || !inf_service_get_identity (self->service))
    return;
  if (problem)
    {
      show_problem (self, "register", problem);
      return;
    }
  data = g_variant_new_from_bytes (G_VARIANT_TYPE_BYTESTRING, bytes, TRUE);
  const JoinCall call
      = { G_DBUS_PROXY (inf_service_get_identity (self->service)), "Import",
          g_variant_new ("(@ays)", data, passphrase), "register", _ ("Importing the identity…") };
  confirm (self, call, _ ("Share This Node?"), _ ("_Share"), _ ("_Don’t Share"));
}

static void
on_import_clicked (InfSignIn *self)
{
  inf_identity_dialog_open (GTK_WINDOW (gtk_widget_get_root (GTK_WIDGET (self))), on_imported,
                            G_OBJECT (self));
}

static void
on_node_changed (InfSignIn *self)
{
  if (inf_service_get_state (self->service) != INF_SERVICE_UP
      || (!self->cancellable && !(can_join (self->service) && inf_sign_in_is_needed (self))))
    g_clear_pointer (&self->join_call, join_call_free);
  update_sign_in (self);
  remember_secret (self);
}

static void
inf_sign_in_map (GtkWidget *widget)
{
  InfSignIn *self = INF_SIGN_IN (widget);

  GTK_WIDGET_CLASS (inf_sign_in_parent_class)->map (widget);
  if (self->service)
    update_sign_in (self);
  gtk_widget_grab_focus (widget);
}

static void
inf_sign_in_unmap (GtkWidget *widget)
{
  InfSignIn *self = INF_SIGN_IN (widget);

  if (self->countdown_id)
    show_problem (self, "unlock", NULL);
  g_clear_handle_id (&self->countdown_id, g_source_remove);
  GTK_WIDGET_CLASS (inf_sign_in_parent_class)->unmap (widget);
}

static void
inf_sign_in_dispose (GObject *object)
{
  InfSignIn *self = INF_SIGN_IN (object);

  if (self->service)
    g_signal_handlers_disconnect_by_data (self->service, self);
  g_clear_handle_id (&self->countdown_id, g_source_remove);
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_object (&self->service);
  g_clear_pointer (&self->join_call, join_call_free);
  g_clear_pointer (&self->secret, g_free);
  G_OBJECT_CLASS (inf_sign_in_parent_class)->dispose (object);
}

static void
bind_children (GtkWidgetClass *widget_class)
{
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, stack);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, name);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, new_passphrase);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, confirmation);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, remember_new_row);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, remember_new);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, register_problem);
  gtk_widget_class_bind_template_child_full (widget_class, "register", FALSE,
                                             G_STRUCT_OFFSET (InfSignIn, register_));
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, avatar);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, unlock_title);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, unlock_text);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, unlock_group);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, passphrase);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, remember);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, unlock_problem);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, unlock);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, grid_box);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, grid_title);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, grid_text);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, keep_identity);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, invite);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, join);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, share_title);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, accept);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, grid_problem);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, login);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, decline);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, share_problem);
  gtk_widget_class_bind_template_child (widget_class, InfSignIn, busy_text);
}

static void
inf_sign_in_class_init (InfSignInClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_sign_in_dispose;
  widget_class->grab_focus = inf_sign_in_grab_focus;
  widget_class->map = inf_sign_in_map;
  widget_class->unmap = inf_sign_in_unmap;
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-sign-in.ui");
  bind_children (widget_class);
  gtk_widget_class_bind_template_callback (widget_class, on_edited);
  gtk_widget_class_bind_template_callback (widget_class, on_register_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_unlock_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_import_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_paste_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_join_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_keep_identity_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_cancel_clicked);
  gtk_widget_class_bind_template_callback (widget_class, on_sharing_chosen);
  gtk_widget_class_bind_template_callback (widget_class, on_back_clicked);
  g_signal_new ("changed", INF_TYPE_SIGN_IN, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
}

static void
inf_sign_in_init (InfSignIn *self)
{
  GtkDropTarget *target = gtk_drop_target_new (G_TYPE_STRING, GDK_ACTION_COPY);

  gtk_widget_init_template (GTK_WIDGET (self));
  GtkWidget *passphrases[] = { GTK_WIDGET (self->new_passphrase), GTK_WIDGET (self->confirmation),
                               GTK_WIDGET (self->passphrase) };

  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  for (guint i = 0; i < G_N_ELEMENTS (passphrases); i++)
    inf_accessible_name_inner (passphrases[i], GTK_TYPE_BUTTON, _ ("Show Passphrase"));
  gtk_editable_set_text (self->name, g_get_host_name ());
  g_signal_connect (target, "drop", G_CALLBACK (on_dropped), self);
  gtk_widget_add_controller (self->grid_box, GTK_EVENT_CONTROLLER (target));
}

/**
 * inf_sign_in_set_service:
 *
 * Sets the connection to infinityd, through which the user signs in. Must be called only once.
 */
void
inf_sign_in_set_service (InfSignIn *self, InfService *service)
{
  g_return_if_fail (!self->service);

  self->service = g_object_ref (service);
  g_signal_connect_swapped (service, "node-changed", G_CALLBACK (on_node_changed), self);
  on_node_changed (self);
}

/**
 * inf_sign_in_find_invite:
 *
 * Extracts an invite link from pasted or dropped text, which may contain other words.
 *
 * Returns: (transfer full): the link; without one, the trimmed text, which may be a code
 */
char *
inf_sign_in_find_invite (const char *text)
{
  const char *begin = strstr (text, INVITE_PREFIX);
  gsize length;

  if (!begin)
    return g_strstrip (g_strdup (text));
  begin += strlen (INVITE_PREFIX);
  /* Some programs turn "infinity:" into "infinity://". */
  while (*begin == '/')
    begin++;
  length = strspn (begin, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~=");
  return g_strdup_printf (INVITE_PREFIX "%.*s", (int)length, begin);
}

/**
 * inf_sign_in_set_invite:
 *
 * Opens the page for joining, with the invite found in @text. The user must still press Join.
 *
 * Returns: %FALSE if the node must leave its grid first
 */
gboolean
inf_sign_in_set_invite (InfSignIn *self, const char *text)
{
  g_autofree char *invite = inf_sign_in_find_invite (text);

  gtk_editable_set_text (self->invite, invite);
  show_problem (self, "grid", NULL);
  self->is_joining = TRUE;
  update_sign_in (self);
  return self->is_joining;
}
