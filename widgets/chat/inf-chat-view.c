#include "widgets/chat/inf-chat-view.h"

#include "widgets/chat/inf-chat-transcript.h"
#include "widgets/chat/inf-chat-person.h"
#include "widgets/chat/inf-chat-words.h"
#include "widgets/inf-accessible.h"

#include <glib/gi18n.h>

#define TYPE_INTERVAL_US (2 * G_USEC_PER_SEC)

/**
 * InfChatView:
 *
 * One room: what is said, who is there, and a line to write in. Signals: "closed" when its owner
 * wants to see the other rooms.
 */
struct _InfChatView
{
  AdwBin parent_instance;

  InfConversationList *list;
  InfConversation *conversation;
  char *whom; /* the id of whom alone the next message is for; NULL: all */
  gint64 told_typing_us;
  GCancellable *searching;
  const char *search_page; /* with what was found; NULL while nothing is looked for */
  GtkWindow *window;       /* that it is in while it can be seen */

  AdwToastOverlay *toasts;
  GtkLabel *room;
  GtkLabel *status;
  GtkMenuButton *people_button;
  GtkListBox *people;
  GtkToggleButton *search_button;
  GtkWidget *search_bar;
  GtkSearchEntry *search;
  GtkWidget *notice;
  GtkLabel *problem;
  GtkWidget *again;
  GtkStack *stack;
  InfChatTranscript *lines;
  InfChatTranscript *found;
  GtkWidget *whom_bar;
  GtkLabel *whom_label;
  GtkEditable *entry;
};

enum
{
  CLOSED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

G_DEFINE_FINAL_TYPE (InfChatView, inf_chat_view, ADW_TYPE_BIN)

/* What there is to see */

static const char *
choose_page (InfChatView *self)
{
  GListModel *lines = inf_conversation_get_lines (self->conversation);

  if (self->search_page)
    return self->search_page;
  if (g_list_model_get_n_items (lines))
    return "lines";
  if (inf_conversation_get_state (self->conversation) == INF_CONVERSATION_ENTERING)
    return "entering";
  return "empty";
}

/* Returns: (transfer full): who is there, or who writes now */
static char *
describe_people (InfConversation *conversation)
{
  GListModel *people = inf_conversation_get_people (conversation);
  const char *typing = inf_conversation_get_typing (conversation);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  if (typing)
    /* Translators: in a chat; a name */
    return g_strdup_printf (_ ("%s is writing…"), typing);
  if (inf_conversation_get_state (conversation) != INF_CONVERSATION_IN)
    return g_strdup ("");
  for (guint i = 0; i < g_list_model_get_n_items (people); i++)
    {
      g_autoptr (InfChatPerson) person = g_list_model_get_item (people, i);
      g_strv_builder_add (builder, inf_chat_person_get_name (person));
    }
  g_auto (GStrv) names = g_strv_builder_end (builder);
  return inf_chat_words_people ((const char *const *)names);
}

static void
show_conversation (InfChatView *self)
{
  InfConversationState state = inf_conversation_get_state (self->conversation);
  g_autofree char *status = describe_people (self->conversation);
  const char *problem = inf_conversation_get_problem (self->conversation);
  gboolean is_over = state == INF_CONVERSATION_OVER || state == INF_CONVERSATION_AWAY;

  gtk_label_set_text (self->room, inf_conversation_get_room (self->conversation));
  gtk_label_set_text (self->status, status);
  gtk_widget_set_visible (GTK_WIDGET (self->status), *status != '\0');
  gtk_widget_set_visible (self->notice, is_over || problem);
  gtk_label_set_text (self->problem, problem ? problem : _ ("You have left this room."));
  gtk_widget_set_visible (self->again, is_over);
  gtk_widget_set_sensitive (GTK_WIDGET (self->people_button), state == INF_CONVERSATION_IN);
  gtk_stack_set_visible_child_name (self->stack, choose_page (self));
  gtk_widget_action_set_enabled (GTK_WIDGET (self), "chat.leave", !is_over);
  gtk_widget_action_set_enabled (GTK_WIDGET (self), "chat.close", !is_over);
  gtk_widget_action_set_enabled (GTK_WIDGET (self), "chat.send",
                                 state == INF_CONVERSATION_IN || state == INF_CONVERSATION_LOST);
}

/* It is read while it can be seen, in the window that somebody uses. */
static void
update_read (InfChatView *self)
{
  gboolean is_seen = self->window && gtk_window_is_active (self->window)
                     && gtk_widget_get_mapped (GTK_WIDGET (self));

  if (self->conversation)
    inf_conversation_set_read (self->conversation, is_seen);
}

/* People */

static void
set_whom (InfChatView *self, const char *id, const char *name)
{
  /* Translators: in a chat; the name of who alone will read what is being written */
  g_autofree char *text = name ? g_strdup_printf (_ ("Only to %s"), name) : NULL;

  g_free (self->whom);
  self->whom = g_strdup (id);
  gtk_label_set_text (self->whom_label, text ? text : "");
  gtk_widget_set_visible (self->whom_bar, id != NULL);
}

/* @text: (transfer full): what it does */
static void
add_button (GtkWidget *row, const char *icon, char *text, const char *action, GVariant *target)
{
  GtkWidget *button = gtk_button_new_from_icon_name (icon);

  gtk_widget_add_css_class (button, "flat");
  gtk_widget_set_tooltip_text (button, text);
  gtk_accessible_update_property (GTK_ACCESSIBLE (button), GTK_ACCESSIBLE_PROPERTY_LABEL, text, -1);
  gtk_actionable_set_action_target_value (GTK_ACTIONABLE (button), target);
  gtk_actionable_set_action_name (GTK_ACTIONABLE (button), action);
  gtk_box_append (GTK_BOX (row), button);
  g_free (text);
}

static GtkWidget *
make_person (gpointer item, gpointer user_data)
{
  InfChatView *self = user_data;
  const char *id = inf_chat_person_get_id (item), *name = inf_chat_person_get_name (item);
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 6);
  GtkWidget *label = gtk_label_new (name);
  GtkWidget *row = gtk_list_box_row_new ();

  gtk_label_set_xalign (GTK_LABEL (label), 0);
  gtk_label_set_ellipsize (GTK_LABEL (label), PANGO_ELLIPSIZE_END);
  gtk_widget_set_hexpand (label, TRUE);
  gtk_box_append (GTK_BOX (box), adw_avatar_new (24, name, TRUE));
  gtk_box_append (GTK_BOX (box), label);
  /* Translators: in a chat; a name */
  add_button (box, "mail-unread-symbolic", g_strdup_printf (_ ("Write only to %s"), name),
              "chat.tell", g_variant_new ("(ss)", id, name));
  if (inf_conversation_is_founder (self->conversation))
    {
      gboolean is_muted = inf_conversation_is_muted (self->conversation, id);
      add_button (box, is_muted ? "audio-volume-high-symbolic" : "audio-volume-muted-symbolic",
                  /* Translators: in a chat; a name */
                  g_strdup_printf (is_muted ? _ ("Let %s write again") : _ ("Mute %s"), name),
                  "chat.order", g_variant_new ("(sss)", is_muted ? "unmuted" : "muted", id, name));
      add_button (box, "user-trash-symbolic",
                  /* Translators: in a chat; a name */
                  g_strdup_printf (_ ("Remove %s from the room"), name), "chat.order",
                  g_variant_new ("(sss)", "removed", id, name));
    }
  gtk_list_box_row_set_child (GTK_LIST_BOX_ROW (row), box);
  gtk_list_box_row_set_activatable (GTK_LIST_BOX_ROW (row), FALSE);
  gtk_accessible_update_property (GTK_ACCESSIBLE (row), GTK_ACCESSIBLE_PROPERTY_LABEL, name, -1);
  return row;
}

/* What can be done with somebody is as it is when the list is opened. */
static void
on_people_shown (InfChatView *self)
{
  if (self->conversation)
    gtk_list_box_bind_model (self->people, inf_conversation_get_people (self->conversation),
                             make_person, self, NULL);
}

/* Searching */

static void
on_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GListModel) found = inf_conversation_list_search_finish (result, &error);
  InfChatView *self = user_data;

  /* somebody types on, or the view is gone */
  if (!found && g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  inf_chat_transcript_set_model (self->found, found);
  self->search_page = found && g_list_model_get_n_items (found) ? "found" : "nothing-found";
  show_conversation (self);
}

static void
stop_searching (InfChatView *self)
{
  g_cancellable_cancel (self->searching);
  g_clear_object (&self->searching);
}

static void
on_search_changed (InfChatView *self)
{
  const char *text = gtk_editable_get_text (GTK_EDITABLE (self->search));

  stop_searching (self);
  if (!self->conversation)
    return;
  if (!*text || !gtk_toggle_button_get_active (self->search_button))
    {
      self->search_page = NULL;
      show_conversation (self);
      return;
    }
  self->searching = g_cancellable_new ();
  inf_conversation_list_search_async (self->list, self->conversation, text, self->searching,
                                      on_found, self);
}

static void
on_search_toggled (InfChatView *self)
{
  gboolean is_on = gtk_toggle_button_get_active (self->search_button);

  gtk_widget_set_visible (self->search_bar, is_on);
  if (is_on)
    gtk_widget_grab_focus (GTK_WIDGET (self->search));
  else
    gtk_editable_set_text (GTK_EDITABLE (self->search), "");
  on_search_changed (self);
}

static void
on_search_stopped (InfChatView *self)
{
  gtk_toggle_button_set_active (self->search_button, FALSE);
}

/* Writing */

static void
on_text_changed (InfChatView *self)
{
  gint64 now_us = g_get_monotonic_time ();

  if (!self->conversation || !*gtk_editable_get_text (self->entry) || self->whom
      || now_us - self->told_typing_us < TYPE_INTERVAL_US)
    return;
  self->told_typing_us = now_us;
  inf_conversation_list_type (self->list, self->conversation);
}

static void
do_send (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfChatView *self = INF_CHAT_VIEW (widget);
  g_autofree char *text = g_strdup (gtk_editable_get_text (self->entry));

  if (!*g_strstrip (text))
    return;
  /* empty before it can come back */
  gtk_editable_set_text (self->entry, "");
  inf_conversation_list_say (self->list, self->conversation, self->whom ? "told" : "said",
                             self->whom ? self->whom : "", text);
}

static void
on_activated (InfChatView *self)
{
  gtk_widget_activate_action (GTK_WIDGET (self), "chat.send", NULL);
}

/* What was not taken can be mended and sent again, unless something else is being written. */
static void
on_refused (InfConversation *conversation, const char *text, gpointer user_data)
{
  InfChatView *self = user_data;

  if (!*gtk_editable_get_text (self->entry))
    gtk_editable_set_text (self->entry, text);
}

static void
do_tell (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfChatView *self = INF_CHAT_VIEW (widget);
  const char *id, *name;

  g_variant_get (parameter, "(&s&s)", &id, &name);
  gtk_menu_button_popdown (self->people_button);
  set_whom (self, id, name);
  inf_chat_view_write (self);
}

static void
do_tell_all (GtkWidget *widget, const char *action, GVariant *parameter)
{
  set_whom (INF_CHAT_VIEW (widget), NULL, NULL);
  inf_chat_view_write (INF_CHAT_VIEW (widget));
}

/* Nobody who is not there can be chosen any more, to let them in again. */
static void
offer_undo (InfChatView *self, const char *id, const char *name)
{
  /* Translators: in a chat; a name */
  g_autofree char *text = g_strdup_printf (_ ("Removed %s from the room"), name);
  g_autofree char *escaped = g_markup_escape_text (text, -1);
  AdwToast *toast = adw_toast_new (escaped);

  adw_toast_set_button_label (toast, _ ("_Undo"));
  adw_toast_set_action_name (toast, "chat.order");
  adw_toast_set_action_target_value (toast, g_variant_new ("(sss)", "readmitted", id, name));
  adw_toast_overlay_add_toast (self->toasts, toast);
}

static void
do_order (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfChatView *self = INF_CHAT_VIEW (widget);
  const char *verb, *id, *name;

  g_variant_get (parameter, "(&s&s&s)", &verb, &id, &name);
  gtk_menu_button_popdown (self->people_button);
  inf_conversation_list_say (self->list, self->conversation, verb, id, "");
  if (g_str_equal (verb, "removed"))
    offer_undo (self, id, name);
}

/* Coming and going */

static void
do_back (GtkWidget *widget, const char *action, GVariant *parameter)
{
  g_signal_emit (widget, signals[CLOSED], 0);
}

static void
do_enter (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfChatView *self = INF_CHAT_VIEW (widget);

  inf_conversation_list_enter (self->list, self->conversation);
}

static void
do_leave (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfChatView *self = INF_CHAT_VIEW (widget);

  inf_conversation_list_leave (self->list, self->conversation);
  g_signal_emit (self, signals[CLOSED], 0);
}

static void
do_close (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfChatView *self = INF_CHAT_VIEW (widget);

  inf_conversation_list_close (self->list, self->conversation);
}

static void
inf_chat_view_map (GtkWidget *widget)
{
  InfChatView *self = INF_CHAT_VIEW (widget);

  GTK_WIDGET_CLASS (inf_chat_view_parent_class)->map (widget);
  self->window = GTK_WINDOW (gtk_widget_get_root (widget));
  g_signal_connect_object (self->window, "notify::is-active", G_CALLBACK (update_read), self,
                           G_CONNECT_SWAPPED);
  update_read (self);
}

static void
inf_chat_view_unmap (GtkWidget *widget)
{
  InfChatView *self = INF_CHAT_VIEW (widget);

  g_signal_handlers_disconnect_by_func (self->window, update_read, self);
  self->window = NULL;
  GTK_WIDGET_CLASS (inf_chat_view_parent_class)->unmap (widget);
  update_read (self);
}

static void
inf_chat_view_dispose (GObject *object)
{
  InfChatView *self = INF_CHAT_VIEW (object);

  inf_chat_view_set_conversation (self, NULL, NULL);
  g_clear_pointer (&self->whom, g_free);
  G_OBJECT_CLASS (inf_chat_view_parent_class)->dispose (object);
}

static void
inf_chat_view_class_init (InfChatViewClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_chat_view_dispose;
  widget_class->map = inf_chat_view_map;
  widget_class->unmap = inf_chat_view_unmap;
  signals[CLOSED] = g_signal_new ("closed", INF_TYPE_CHAT_VIEW, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                  NULL, G_TYPE_NONE, 0);
  g_type_ensure (INF_TYPE_CHAT_TRANSCRIPT);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-chat-view.ui");
  gtk_widget_class_bind_template_child (widget_class, InfChatView, toasts);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, room);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, status);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, people_button);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, people);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, search_button);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, search_bar);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, search);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, notice);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, problem);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, again);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, stack);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, lines);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, found);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, whom_bar);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, whom_label);
  gtk_widget_class_bind_template_child (widget_class, InfChatView, entry);
  gtk_widget_class_bind_template_callback (widget_class, on_people_shown);
  gtk_widget_class_bind_template_callback (widget_class, on_search_changed);
  gtk_widget_class_bind_template_callback (widget_class, on_search_toggled);
  gtk_widget_class_bind_template_callback (widget_class, on_search_stopped);
  gtk_widget_class_bind_template_callback (widget_class, on_text_changed);
  gtk_widget_class_bind_template_callback (widget_class, on_activated);
  gtk_widget_class_install_action (widget_class, "chat.back", NULL, do_back);
  gtk_widget_class_install_action (widget_class, "chat.enter", NULL, do_enter);
  gtk_widget_class_install_action (widget_class, "chat.leave", NULL, do_leave);
  gtk_widget_class_install_action (widget_class, "chat.close", NULL, do_close);
  gtk_widget_class_install_action (widget_class, "chat.send", NULL, do_send);
  gtk_widget_class_install_action (widget_class, "chat.tell", "(ss)", do_tell);
  gtk_widget_class_install_action (widget_class, "chat.tell-all", NULL, do_tell_all);
  gtk_widget_class_install_action (widget_class, "chat.order", "(sss)", do_order);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_Left, GDK_ALT_MASK, "chat.back", NULL);
}

static void
inf_chat_view_init (InfChatView *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
}

/**
 * inf_chat_view_set_conversation:
 * @list: (nullable): whose it is
 * @conversation: (nullable): what it shows from now on
 */
void
inf_chat_view_set_conversation (InfChatView *self, InfConversationList *list,
                                InfConversation *conversation)
{
  if (self->conversation == conversation)
    return;
  stop_searching (self);
  if (self->conversation)
    {
      inf_conversation_set_read (self->conversation, FALSE);
      g_signal_handlers_disconnect_by_data (self->conversation, self);
    }
  g_set_object (&self->conversation, conversation);
  g_set_object (&self->list, list);
  if (!conversation)
    return;
  g_signal_connect_object (conversation, "changed", G_CALLBACK (show_conversation), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (conversation, "refused", G_CALLBACK (on_refused), self, 0);
  gtk_toggle_button_set_active (self->search_button, FALSE);
  gtk_editable_set_text (self->entry, "");
  set_whom (self, NULL, NULL);
  inf_chat_transcript_set_model (self->lines, inf_conversation_get_lines (conversation));
  show_conversation (self);
  update_read (self);
}

/* Returns: (transfer none) (nullable): what it shows */
InfConversation *
inf_chat_view_get_conversation (InfChatView *self)
{
  return self->conversation;
}

/* Puts the cursor where one writes. */
void
inf_chat_view_write (InfChatView *self)
{
  gtk_widget_grab_focus (GTK_WIDGET (self->entry));
}

/* Puts the cursor where one searches. */
void
inf_chat_view_search (InfChatView *self)
{
  gtk_toggle_button_set_active (self->search_button, TRUE);
  gtk_widget_grab_focus (GTK_WIDGET (self->search));
}
