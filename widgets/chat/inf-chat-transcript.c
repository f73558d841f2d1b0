#include "widgets/chat/inf-chat-transcript.h"

#include "widgets/chat/inf-chat-line.h"
#include "widgets/chat/inf-chat-words.h"

#include <glib/gi18n.h>

/* What one person writes within that time stands under one name. */
#define TOGETHER_US (5 * 60 * G_USEC_PER_SEC)
#define AVATAR_PX 24
/* Who is nearer to the end follows it. */
#define NEAR_END_PX 24

/**
 * InfChatTranscript:
 *
 * What was written in a room, the latest at the bottom, where it stays unless somebody reads
 * further up.
 */
struct _InfChatTranscript
{
  AdwBin parent_instance;

  GtkListBox *list;
  GtkAdjustment *adjustment;
  gboolean follows; /* the end is seen */
  guint follow_id;
};

G_DEFINE_FINAL_TYPE (InfChatTranscript, inf_chat_transcript, ADW_TYPE_BIN)

static char *
name_author (const InfChatFacts *facts)
{
  if (!facts->is_own)
    return g_strdup (facts->author);
  /* Translators: who has written something in a chat */
  return g_strdup (C_ ("author", "You"));
}

/* Returns: (transfer full): to whom alone it was written, "" for all */
static char *
name_audience (const InfChatFacts *facts)
{
  if (!g_str_equal (facts->kind, "told"))
    return g_strdup ("");
  if (!facts->is_own)
    return g_strdup (_ ("only to you"));
  /* Translators: in a chat; the name of who can read it */
  return g_strdup_printf (_ ("only to %s"), facts->whom);
}

static GtkWidget *
make_caption (const char *text)
{
  GtkWidget *label = gtk_label_new (text);

  gtk_widget_add_css_class (label, "caption");
  gtk_widget_add_css_class (label, "dim-label");
  return label;
}

static void
show_mark (InfChatLine *line, gpointer image)
{
  const InfChatFacts *facts = inf_chat_line_get_facts (line);
  static const char *const icons[] = { "content-loading-symbolic", NULL, "object-select-symbolic" };
  static const char *const names[]
      = { N_ ("Waits for the room"), NULL, N_ ("Everybody here has it") };
  const char *name = names[facts->mark] ? _ (names[facts->mark]) : "";

  gtk_image_set_from_icon_name (image, icons[facts->mark]);
  gtk_widget_set_tooltip_text (image, *name ? name : NULL);
  gtk_accessible_update_property (GTK_ACCESSIBLE (image), GTK_ACCESSIBLE_PROPERTY_LABEL, name, -1);
}

static GtkWidget *
make_text (const char *text)
{
  GtkWidget *label = gtk_label_new (NULL);
  g_autofree char *markup = inf_chat_words_markup (text);

  gtk_label_set_markup (GTK_LABEL (label), markup);
  gtk_label_set_xalign (GTK_LABEL (label), 0);
  gtk_label_set_wrap (GTK_LABEL (label), TRUE);
  gtk_label_set_wrap_mode (GTK_LABEL (label), PANGO_WRAP_WORD_CHAR);
  gtk_label_set_selectable (GTK_LABEL (label), TRUE);
  gtk_widget_set_hexpand (label, TRUE);
  return label;
}

/* The rest of a long message. */
static void
on_show_all (GtkWidget *button, gpointer label)
{
  InfChatLine *line = g_object_get_data (G_OBJECT (button), "line");
  g_autofree char *markup = inf_chat_words_markup (inf_chat_line_get_facts (line)->text);

  gtk_label_set_markup (label, markup);
  gtk_widget_set_visible (button, FALSE);
}

static GtkWidget *
make_message (InfChatLine *line)
{
  const InfChatFacts *facts = inf_chat_line_get_facts (line);
  g_autofree char *excerpt = inf_chat_words_excerpt (facts->text);
  g_autofree char *audience = name_audience (facts);
  GtkWidget *column = gtk_box_new (GTK_ORIENTATION_VERTICAL, 3);
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 6);
  GtkWidget *text = make_text (excerpt ? excerpt : facts->text);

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
  if (facts->is_own)
    {
      GtkWidget *mark = gtk_image_new ();
      gtk_widget_set_valign (mark, GTK_ALIGN_END);
      gtk_widget_add_css_class (mark, "dim-label");
      g_signal_connect_object (line, "changed", G_CALLBACK (show_mark), mark, 0);
      show_mark (line, mark);
      gtk_box_append (GTK_BOX (box), mark);
    }
  return box;
}

static GtkWidget *
make_row (gpointer item, gpointer user_data)
{
  const InfChatFacts *facts = inf_chat_line_get_facts (item);
  gboolean is_news = g_str_equal (facts->kind, "news");
  GtkWidget *row = gtk_list_box_row_new ();
  g_autofree char *author = name_author (facts);
  g_autofree char *spoken
      = is_news ? g_strdup (facts->text) : g_strdup_printf ("%s: %s", author, facts->text);
  GtkWidget *child = is_news ? make_caption (facts->text) : make_message (item);

  if (is_news)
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

static const InfChatFacts *
get_facts (GtkListBoxRow *row)
{
  return inf_chat_line_get_facts (g_object_get_data (G_OBJECT (row), "line"));
}

/* Whether the name above @before is also over @facts */
static gboolean
goes_on (const InfChatFacts *before, const InfChatFacts *facts)
{
  gboolean is_same
      = before->is_own ? facts->is_own : g_str_equal (before->author_id, facts->author_id);

  return is_same && ABS (facts->time_unix_us - before->time_unix_us) < TOGETHER_US;
}

/* Who writes, and when, above the first of several messages */
static void
update_header (GtkListBoxRow *row, GtkListBoxRow *before, gpointer user_data)
{
  const InfChatFacts *facts = get_facts (row);

  if (g_str_equal (facts->kind, "news") || (before && goes_on (get_facts (before), facts)))
    {
      gtk_list_box_row_set_header (row, NULL);
      return;
    }
  if (gtk_list_box_row_get_header (row))
    return;
  g_autofree char *author = name_author (facts);
  g_autofree char *time = inf_chat_words_time (facts->time_unix_us, g_get_real_time ());
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 6);
  GtkWidget *name = gtk_label_new (author);
  gtk_widget_add_css_class (name, "heading");
  gtk_label_set_ellipsize (GTK_LABEL (name), PANGO_ELLIPSIZE_END);
  gtk_widget_add_css_class (box, "chat-author");
  gtk_box_append (GTK_BOX (box), adw_avatar_new (AVATAR_PX, author, TRUE));
  gtk_box_append (GTK_BOX (box), name);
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

/* This comes while sizes are allocated, when a viewport can't be moved yet. */
static void
on_resized (InfChatTranscript *self)
{
  if (self->follows && !self->follow_id)
    self->follow_id = g_idle_add_full (G_PRIORITY_HIGH_IDLE, follow, self, NULL);
}

/* Tab goes to the latest message, to what is in it, and out; the arrow keys go to the others. A
 * list box would have Tab go through all. */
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

/* @lines: (nullable): #InfChatLine */
void
inf_chat_transcript_set_model (InfChatTranscript *self, GListModel *lines)
{
  self->follows = TRUE;
  gtk_list_box_bind_model (self->list, lines, make_row, NULL, NULL);
}
