#include "widgets/chat/inf-chat-transcript.h"

#include "widgets/chat/inf-chat-format.h"
#include "widgets/chat/inf-chat-line.h"

#include <glib/gi18n.h>

/* Consecutive messages from one author within this interval share a header. */
#define GROUP_INTERVAL_US (5 * 60 * G_USEC_PER_SEC)
#define AVATAR_PX 24
/* The view scrolls to new messages if it is within this distance of the bottom. */
#define NEAR_END_PX 24

/**
 * InfChatTranscript:
 *
 * The messages of a room, newest at the bottom. It scrolls to new messages unless the user has
 * scrolled up.
 */
struct _InfChatTranscript
{
  AdwBin parent_instance;

  GtkListBox *list;
  GtkAdjustment *adjustment;
  gboolean follows; /* the view is at the bottom and tracks new messages */
  guint follow_id;
};

G_DEFINE_FINAL_TYPE (InfChatTranscript, inf_chat_transcript, ADW_TYPE_BIN)

static char *
name_author (const InfChatLineInfo *info)
{
  if (!info->is_own)
    return g_strdup (info->author);
  /* Translators: shown as the author of the user's own chat messages */
  return g_strdup (C_ ("author", "You"));
}

/* Returns the caption of a direct message, or "" for other messages (transfer full). */
static char *
name_audience (const InfChatLineInfo *info)
{
  if (!g_str_equal (info->kind, "direct-message"))
    return g_strdup ("");
  if (!info->is_own)
    return g_strdup (_ ("Direct message to you"));
  /* Translators: caption of a chat message; %s is the recipient's name */
  return g_strdup_printf (_ ("Direct message to %s"), info->target);
}

static GtkWidget *
make_caption (const char *text)
{
  GtkWidget *label = gtk_label_new (text);

  gtk_widget_add_css_class (label, "caption");
  gtk_widget_add_css_class (label, "dim-label");
  return label;
}

static GtkWidget *
make_mark (gboolean is_pending)
{
  const char *name = is_pending ? _ ("Sending") : _ ("Delivered");
  GtkWidget *mark = gtk_image_new_from_icon_name (is_pending ? "content-loading-symbolic"
                                                             : "object-select-symbolic");

  gtk_widget_set_valign (mark, GTK_ALIGN_END);
  gtk_widget_add_css_class (mark, "dim-label");
  gtk_widget_set_tooltip_text (mark, name);
  gtk_accessible_update_property (GTK_ACCESSIBLE (mark), GTK_ACCESSIBLE_PROPERTY_LABEL, name, -1);
  return mark;
}

static GtkWidget *
make_text (const char *text)
{
  GtkWidget *label = gtk_label_new (NULL);
  g_autofree char *markup = inf_chat_format_markup (text);

  gtk_label_set_markup (GTK_LABEL (label), markup);
  gtk_label_set_xalign (GTK_LABEL (label), 0);
  gtk_label_set_wrap (GTK_LABEL (label), TRUE);
  gtk_label_set_wrap_mode (GTK_LABEL (label), PANGO_WRAP_WORD_CHAR);
  gtk_label_set_selectable (GTK_LABEL (label), TRUE);
  gtk_widget_set_hexpand (label, TRUE);
  return label;
}

/* Expands a truncated message. */
static void
on_show_all (GtkWidget *button, gpointer label)
{
  InfChatLine *line = g_object_get_data (G_OBJECT (button), "line");
  g_autofree char *markup = inf_chat_format_markup (inf_chat_line_get_info (line)->text);

  gtk_label_set_markup (label, markup);
  gtk_widget_set_visible (button, FALSE);
}

static GtkWidget *
make_message (InfChatLine *line)
{
  const InfChatLineInfo *info = inf_chat_line_get_info (line);
  g_autofree char *excerpt = inf_chat_format_excerpt (info->text);
  g_autofree char *audience = name_audience (info);
  GtkWidget *column = gtk_box_new (GTK_ORIENTATION_VERTICAL, 3);
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 6);
  GtkWidget *text = make_text (excerpt ? excerpt : info->text);

  if (*audience)
    {
      GtkWidget *caption = make_caption (audience);
      gtk_widget_set_halign (caption, GTK_ALIGN_START);
      gtk_box_append (GTK_BOX (column), caption);
    }
  gtk_box_append (GTK_BOX (column), text);
  if (excerpt)
    {
      GtkWidget *button = gtk_button_new_with_mnemonic (_ ("_Show All"));
      gtk_widget_set_halign (button, GTK_ALIGN_START);
      g_object_set_data_full (G_OBJECT (button), "line", g_object_ref (line), g_object_unref);
      g_signal_connect_object (button, "clicked", G_CALLBACK (on_show_all), text, 0);
      gtk_box_append (GTK_BOX (column), button);
    }
  gtk_box_append (GTK_BOX (box), column);
  if (info->is_own)
    gtk_box_append (GTK_BOX (box), make_mark (info->is_pending));
  return box;
}

static GtkWidget *
make_row (gpointer item, gpointer user_data)
{
  const InfChatLineInfo *info = inf_chat_line_get_info (item);
  gboolean is_status = g_str_equal (info->kind, "status");
  GtkWidget *row = gtk_list_box_row_new ();
  g_autofree char *author = name_author (info);
  g_autofree char *spoken
      = is_status ? g_strdup (info->text) : g_strdup_printf ("%s: %s", author, info->text);
  GtkWidget *child = is_status ? make_caption (info->text) : make_message (item);

  if (is_status)
    {
      gtk_label_set_wrap (GTK_LABEL (child), TRUE);
      gtk_label_set_wrap_mode (GTK_LABEL (child), PANGO_WRAP_WORD_CHAR);
    }
  gtk_list_box_row_set_child (GTK_LIST_BOX_ROW (row), child);
  gtk_list_box_row_set_activatable (GTK_LIST_BOX_ROW (row), FALSE);
  gtk_accessible_update_property (GTK_ACCESSIBLE (row), GTK_ACCESSIBLE_PROPERTY_LABEL, spoken, -1);
  g_object_set_data_full (G_OBJECT (row), "line", g_object_ref (item), g_object_unref);
  return row;
}

static const InfChatLineInfo *
get_info (GtkListBoxRow *row)
{
  return inf_chat_line_get_info (g_object_get_data (G_OBJECT (row), "line"));
}

/* Returns whether @info belongs under the same header as the previous message, @before. */
static gboolean
is_same_group (const InfChatLineInfo *before, const InfChatLineInfo *info)
{
  gboolean is_same
      = before->is_own ? info->is_own : g_str_equal (before->author_id, info->author_id);

  return is_same && ABS (info->time_unix_us - before->time_unix_us) < GROUP_INTERVAL_US;
}

/* Shows the author and time above the first message of a group. */
static void
update_header (GtkListBoxRow *row, GtkListBoxRow *before, gpointer user_data)
{
  const InfChatLineInfo *info = get_info (row);

  if (g_str_equal (info->kind, "status") || (before && is_same_group (get_info (before), info)))
    {
      gtk_list_box_row_set_header (row, NULL);
      return;
    }
  if (gtk_list_box_row_get_header (row))
    return;
  g_autofree char *author = name_author (info);
  g_autofree char *time = inf_chat_format_time (info->time_unix_us, g_get_real_time ());
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 6);
  /* The node's name has its own label, so that a long display name cannot hide it. */
  gboolean has_node
      = !info->is_own && *info->display_name && g_str_has_prefix (author, info->display_name);
  const char *shown = has_node ? info->display_name : author;
  GtkWidget *name = gtk_label_new (shown);
  gtk_widget_add_css_class (name, "heading");
  gtk_label_set_ellipsize (GTK_LABEL (name), PANGO_ELLIPSIZE_END);
  gtk_widget_add_css_class (box, "chat-author");
  gtk_box_append (GTK_BOX (box), adw_avatar_new (AVATAR_PX, shown, TRUE));
  gtk_box_append (GTK_BOX (box), name);
  if (has_node)
    {
      GtkWidget *node = gtk_label_new (g_strchug (author + strlen (shown)));
      gtk_label_set_ellipsize (GTK_LABEL (node), PANGO_ELLIPSIZE_MIDDLE);
      gtk_box_append (GTK_BOX (box), node);
    }
  gtk_box_append (GTK_BOX (box), make_caption (time));
  gtk_list_box_row_set_header (row, box);
}

static double
get_end (InfChatTranscript *self)
{
  return gtk_adjustment_get_upper (self->adjustment)
         - gtk_adjustment_get_page_size (self->adjustment);
}

static void
on_scrolled (InfChatTranscript *self)
{
  self->follows = gtk_adjustment_get_value (self->adjustment) >= get_end (self) - NEAR_END_PX;
}

static gboolean
follow (gpointer user_data)
{
  InfChatTranscript *self = user_data;

  self->follow_id = 0;
  gtk_adjustment_set_value (self->adjustment, get_end (self));
  return G_SOURCE_REMOVE;
}

/* Keeps the view at the bottom. This handler runs during size allocation, when the viewport
 * cannot be scrolled, so it scrolls from an idle callback. */
static void
on_resized (InfChatTranscript *self)
{
  if (self->follows && !self->follow_id)
    self->follow_id = g_idle_add_full (G_PRIORITY_HIGH_IDLE, follow, self, NULL);
}

/* Makes Tab visit only the latest message and its children. GtkListBox would stop at every row.
 * The arrow keys reach the other messages. */
static gboolean
inf_chat_transcript_focus (GtkWidget *widget, GtkDirectionType direction)
{
  InfChatTranscript *self = INF_CHAT_TRANSCRIPT (widget);
  GtkWidget *row = gtk_widget_get_focus_child (GTK_WIDGET (self->list));

  if (direction != GTK_DIR_TAB_FORWARD && direction != GTK_DIR_TAB_BACKWARD)
    return GTK_WIDGET_CLASS (inf_chat_transcript_parent_class)->focus (widget, direction);
  if (row)
    return gtk_widget_child_focus (row, direction);
  row = gtk_widget_get_last_child (GTK_WIDGET (self->list));
  return row && gtk_widget_grab_focus (row);
}

static void
inf_chat_transcript_dispose (GObject *object)
{
  g_clear_handle_id (&INF_CHAT_TRANSCRIPT (object)->follow_id, g_source_remove);
  G_OBJECT_CLASS (inf_chat_transcript_parent_class)->dispose (object);
}

static void
inf_chat_transcript_class_init (InfChatTranscriptClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_chat_transcript_dispose;
  GTK_WIDGET_CLASS (klass)->focus = inf_chat_transcript_focus;
}

static void
inf_chat_transcript_init (InfChatTranscript *self)
{
  GtkWidget *scrolled = gtk_scrolled_window_new ();

  self->follows = TRUE;
  self->list = GTK_LIST_BOX (gtk_list_box_new ());
  gtk_list_box_set_selection_mode (self->list, GTK_SELECTION_NONE);
  gtk_list_box_set_header_func (self->list, update_header, NULL, NULL);
  gtk_widget_add_css_class (GTK_WIDGET (self->list), "chat");
  gtk_widget_set_valign (GTK_WIDGET (self->list), GTK_ALIGN_END);
  gtk_accessible_update_property (GTK_ACCESSIBLE (self->list), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Messages"), -1);
  gtk_scrolled_window_set_policy (GTK_SCROLLED_WINDOW (scrolled), GTK_POLICY_NEVER,
                                  GTK_POLICY_AUTOMATIC);
  gtk_scrolled_window_set_child (GTK_SCROLLED_WINDOW (scrolled), GTK_WIDGET (self->list));
  adw_bin_set_child (ADW_BIN (self), scrolled);
  self->adjustment = gtk_scrolled_window_get_vadjustment (GTK_SCROLLED_WINDOW (scrolled));
  g_signal_connect_object (self->adjustment, "value-changed", G_CALLBACK (on_scrolled), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (self->adjustment, "changed", G_CALLBACK (on_resized), self,
                           G_CONNECT_SWAPPED);
}

/* @lines is a model of InfChatLine, or NULL. */
void
inf_chat_transcript_set_model (InfChatTranscript *self, GListModel *lines)
{
  self->follows = TRUE;
  gtk_list_box_bind_model (self->list, lines, make_row, NULL, NULL);
}
