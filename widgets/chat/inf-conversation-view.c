#include "widgets/chat/inf-conversation-view.h"

#include "widgets/chat/inf-chat-format.h"
#include "widgets/chat/inf-chat-person.h"
#include "widgets/chat/inf-chat-transcript.h"
#include "widgets/inf-accessible.h"

#include <glib/gi18n.h>

#define TYPE_INTERVAL_US (2 * G_USEC_PER_SEC)

/**
 * InfConversationView:
 *
 * Shows one room: its messages, its members and the message entry. It emits "closed" when the user
 * goes back to the room list.
 */
struct _InfConversationView
{
  AdwBin parent_instance;

  InfConversationList *list;
  InfConversation *conversation;
  char *target; /* id of the direct message's recipient, or NULL */
  gint64 typing_sent_us;
  GtkWindow *window; /* the toplevel window; NULL while unmapped */

  GtkLabel *room;
  GtkLabel *status;
  GtkMenuButton *people_button;
  GtkListBox *people;
  GtkWidget *notice;
  GtkLabel *problem;
  GtkWidget *rejoin;
  GtkStack *stack;
  InfChatTranscript *lines;
  GtkWidget *target_bar;
  GtkLabel *target_label;
  GtkEditable *entry;
};

G_DEFINE_FINAL_TYPE (InfConversationView, inf_conversation_view, ADW_TYPE_BIN)

static const char *
choose_page (InfConversationView *self)
{
  GListModel *lines = inf_conversation_get_lines (self->conversation);

  if (g_list_model_get_n_items (lines))
    return "lines";
  if (inf_conversation_get_state (self->conversation) == INF_CONVERSATION_ENTERING)
    return "entering";
  return "empty";
}

/* Returns the subtitle: the member that is typing, or else the list of members (transfer full). */
static char *
describe_people (InfConversation *conversation)
{
  GListModel *people = inf_conversation_get_people (conversation);
  const char *typing = inf_conversation_get_typing (conversation);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  if (typing)
    /* Translators: %s is the name of a member of a chat room */
    return g_strdup_printf (_ ("%s is typing…"), typing);
  if (inf_conversation_get_state (conversation) != INF_CONVERSATION_IN)
    return g_strdup ("");
  for (guint i = 0; i < g_list_model_get_n_items (people); i++)
    {
      g_autoptr (InfChatPerson) person = g_list_model_get_item (people, i);
      g_strv_builder_add (builder, inf_chat_person_get_name (person));
    }
  g_auto (GStrv) names = g_strv_builder_end (builder);
  return inf_chat_format_people ((const char *const *)names);
}

static void
show_conversation (InfConversationView *self)
{
  InfConversationState state = inf_conversation_get_state (self->conversation);
  g_autofree char *status = describe_people (self->conversation);
  const char *problem = inf_conversation_get_problem (self->conversation);
  gboolean is_over = state == INF_CONVERSATION_ENDED || state == INF_CONVERSATION_AWAY;

  gtk_label_set_text (self->room, inf_conversation_get_room (self->conversation));
  gtk_label_set_text (self->status, status);
  gtk_widget_set_visible (GTK_WIDGET (self->status), *status != '\0');
  gtk_widget_set_visible (self->notice, is_over || problem);
  gtk_label_set_text (self->problem, problem ? problem : _ ("You have left this room."));
  gtk_widget_set_visible (self->rejoin, is_over);
  gtk_widget_set_sensitive (GTK_WIDGET (self->people_button), state == INF_CONVERSATION_IN);
  gtk_stack_set_visible_child_name (self->stack, choose_page (self));
  gtk_widget_action_set_enabled (GTK_WIDGET (self), "chat.leave", !is_over);
  gtk_widget_action_set_enabled (GTK_WIDGET (self), "chat.close",
                                 !is_over && inf_conversation_is_serving (self->conversation));
  gtk_widget_action_set_enabled (GTK_WIDGET (self), "chat.send",
                                 state == INF_CONVERSATION_IN || state == INF_CONVERSATION_LOST);
}

/* Marks the room as read while it is visible in the active window. */
static void
update_read (InfConversationView *self)
{
  gboolean is_seen = self->window && gtk_window_is_active (self->window)
                     && gtk_widget_get_mapped (GTK_WIDGET (self));

  if (self->conversation)
    inf_conversation_set_read (self->conversation, is_seen);
}

static void
set_target (InfConversationView *self, const char *id, const char *name)
{
  /* Translators: shown above the chat entry; %s is the recipient's name */
  g_autofree char *text = name ? g_strdup_printf (_ ("Sending only to %s"), name) : NULL;

  inf_set_string (&self->target, g_strdup (id));
  gtk_label_set_text (self->target_label, text ? text : "");
  gtk_widget_set_visible (self->target_bar, id != NULL);
}

/* Adds an icon button to @row. Takes ownership of @text, which becomes the tooltip. */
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
  const char *id = inf_chat_person_get_id (item), *name = inf_chat_person_get_name (item);
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 6);
  GtkWidget *label = gtk_label_new (name);
  GtkWidget *row = gtk_list_box_row_new ();
  g_autofree char *short_name = g_strndup (name, strcspn (name, "("));

  gtk_label_set_xalign (GTK_LABEL (label), 0);
  /* An ellipsis could hide the node's name. */
  gtk_label_set_wrap (GTK_LABEL (label), TRUE);
  gtk_label_set_wrap_mode (GTK_LABEL (label), PANGO_WRAP_WORD_CHAR);
  gtk_label_set_width_chars (GTK_LABEL (label), 12);
  gtk_widget_set_hexpand (label, TRUE);
  gtk_box_append (GTK_BOX (box), adw_avatar_new (24, g_strchomp (short_name), TRUE));
  gtk_box_append (GTK_BOX (box), label);
  /* Translators: %s is the name of a member of a chat room */
  add_button (box, "mail-unread-symbolic", g_strdup_printf (_ ("Send Direct Message to %s"), name),
              "chat.send-to-member", g_variant_new ("(ss)", id, name));
  gtk_list_box_row_set_child (GTK_LIST_BOX_ROW (row), box);
  gtk_list_box_row_set_activatable (GTK_LIST_BOX_ROW (row), FALSE);
  gtk_accessible_update_property (GTK_ACCESSIBLE (row), GTK_ACCESSIBLE_PROPERTY_LABEL, name, -1);
  return row;
}

static void
on_text_changed (InfConversationView *self)
{
  gint64 now_us = g_get_monotonic_time ();

  if (!self->conversation || !*gtk_editable_get_text (self->entry) || self->target
      || now_us - self->typing_sent_us < TYPE_INTERVAL_US)
    return;
  self->typing_sent_us = now_us;
  inf_conversation_list_notify_typing (self->list, self->conversation);
}

static void
do_send (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfConversationView *self = INF_CONVERSATION_VIEW (widget);
  g_autofree char *text = g_strdup (gtk_editable_get_text (self->entry));

  if (!*g_strstrip (text))
    return;
  /* Clear the entry before sending, because the text is put back if the message is refused. */
  gtk_editable_set_text (self->entry, "");
  inf_conversation_list_send (self->list, self->conversation, self->target ? self->target : "",
                              text);
}

static void
on_activated (InfConversationView *self)
{
  gtk_widget_activate_action (GTK_WIDGET (self), "chat.send", NULL);
}

/* Puts a refused message back into the entry for editing, unless the user has started another. */
static void
on_refused (InfConversation *conversation, const char *text, gpointer user_data)
{
  InfConversationView *self = user_data;

  if (!*gtk_editable_get_text (self->entry))
    gtk_editable_set_text (self->entry, text);
}

static void
do_send_to_member (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfConversationView *self = INF_CONVERSATION_VIEW (widget);
  const char *id, *name;

  g_variant_get (parameter, "(&s&s)", &id, &name);
  gtk_menu_button_popdown (self->people_button);
  set_target (self, id, name);
  inf_conversation_view_focus_entry (self);
}

static void
do_send_to_room (GtkWidget *widget, const char *action, GVariant *parameter)
{
  set_target (INF_CONVERSATION_VIEW (widget), NULL, NULL);
  inf_conversation_view_focus_entry (INF_CONVERSATION_VIEW (widget));
}

static void
do_back (GtkWidget *widget, const char *action, GVariant *parameter)
{
  g_signal_emit_by_name (widget, "closed");
}

static void
do_enter (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfConversationView *self = INF_CONVERSATION_VIEW (widget);

  inf_conversation_list_enter (self->list, self->conversation);
}

static void
do_leave (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfConversationView *self = INF_CONVERSATION_VIEW (widget);

  inf_conversation_list_leave (self->list, self->conversation);
  g_signal_emit_by_name (self, "closed");
}

static void
do_close (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfConversationView *self = INF_CONVERSATION_VIEW (widget);

  inf_conversation_list_close (self->list, self->conversation);
}

static void
inf_conversation_view_map (GtkWidget *widget)
{
  InfConversationView *self = INF_CONVERSATION_VIEW (widget);

  GTK_WIDGET_CLASS (inf_conversation_view_parent_class)->map (widget);
  self->window = GTK_WINDOW (gtk_widget_get_root (widget));
  g_signal_connect_object (self->window, "notify::is-active", G_CALLBACK (update_read), self,
                           G_CONNECT_SWAPPED);
  update_read (self);
}

static void
inf_conversation_view_unmap (GtkWidget *widget)
{
  InfConversationView *self = INF_CONVERSATION_VIEW (widget);

  g_signal_handlers_disconnect_by_func (self->window, update_read, self);
  self->window = NULL;
  GTK_WIDGET_CLASS (inf_conversation_view_parent_class)->unmap (widget);
  update_read (self);
}

static void
inf_conversation_view_dispose (GObject *object)
{
  InfConversationView *self = INF_CONVERSATION_VIEW (object);

  inf_conversation_view_set_conversation (self, NULL, NULL);
  g_clear_pointer (&self->target, g_free);
  G_OBJECT_CLASS (inf_conversation_view_parent_class)->dispose (object);
}

static void
inf_conversation_view_class_init (InfConversationViewClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_conversation_view_dispose;
  widget_class->map = inf_conversation_view_map;
  widget_class->unmap = inf_conversation_view_unmap;
  g_signal_new ("closed", INF_TYPE_CONVERSATION_VIEW, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_type_ensure (INF_TYPE_CHAT_TRANSCRIPT);
  gtk_widget_class_set_template_from_resource (
      widget_class, "/org/infinitygrid/widgets/inf-conversation-view.ui");
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, room);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, status);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, people_button);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, people);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, notice);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, problem);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, rejoin);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, stack);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, lines);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, target_bar);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, target_label);
  gtk_widget_class_bind_template_child (widget_class, InfConversationView, entry);
  gtk_widget_class_bind_template_callback (widget_class, on_text_changed);
  gtk_widget_class_bind_template_callback (widget_class, on_activated);
  gtk_widget_class_install_action (widget_class, "chat.back", NULL, do_back);
  gtk_widget_class_install_action (widget_class, "chat.enter", NULL, do_enter);
  gtk_widget_class_install_action (widget_class, "chat.leave", NULL, do_leave);
  gtk_widget_class_install_action (widget_class, "chat.close", NULL, do_close);
  gtk_widget_class_install_action (widget_class, "chat.send", NULL, do_send);
  gtk_widget_class_install_action (widget_class, "chat.send-to-member", "(ss)", do_send_to_member);
  gtk_widget_class_install_action (widget_class, "chat.send-to-room", NULL, do_send_to_room);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_Left, GDK_ALT_MASK, "chat.back", NULL);
}

static void
inf_conversation_view_init (InfConversationView *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
}

/**
 * inf_conversation_view_set_conversation:
 *
 * Shows @conversation, which belongs to @list. Both may be NULL.
 */
void
inf_conversation_view_set_conversation (InfConversationView *self, InfConversationList *list,
                                        InfConversation *conversation)
{
  if (self->conversation == conversation)
    return;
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
  gtk_editable_set_text (self->entry, "");
  set_target (self, NULL, NULL);
  gtk_list_box_bind_model (self->people, inf_conversation_get_people (conversation), make_person,
                           NULL, NULL);
  inf_chat_transcript_set_model (self->lines, inf_conversation_get_lines (conversation));
  show_conversation (self);
  update_read (self);
}

InfConversation *
inf_conversation_view_get_conversation (InfConversationView *self)
{
  return self->conversation;
}

/* Focuses the message entry. */
void
inf_conversation_view_focus_entry (InfConversationView *self)
{
  gtk_widget_grab_focus (GTK_WIDGET (self->entry));
}
