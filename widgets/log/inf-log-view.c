#include "widgets/log/inf-log-view.h"

#include "widgets/inf-accessible.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/log/inf-log-buffer.h"

#include <glib/gi18n.h>

/* New output is searched at most this often. */
#define SEARCH_INTERVAL_MS 250
/* The number of matches that are highlighted on each side of the current one. */
#define MAX_HIGHLIGHTS 200

/**
 * InfLogView:
 *
 * Displays the end of a log, with search and an option to follow new output. The caller supplies
 * the text in chunks.
 */
struct _InfLogView
{
  AdwBin parent_instance;

  InfLogBuffer *buffer;
  GtkTextMark *end;
  GtkTextMark *top;   /* the first visible text */
  GtkTextMark *match; /* the start of the current match, if @has_match */
  gboolean has_match;
  guint search_id;
  guint follow_id;
  guint reveal_id;
  gboolean is_loading;
  char *problem;
  char *path;
  GtkStack *stack;
  AdwStatusPage *empty;
  AdwStatusPage *failure;
  GtkSearchEntry *search;
  GtkLabel *count;
  GtkWidget *previous;
  GtkWidget *next;
  GtkToggleButton *follow;
  GtkWidget *notice;
  GtkWidget *open;
  GtkAdjustment *adjustment;
  GtkTextView *text;
};

G_DEFINE_FINAL_TYPE (InfLogView, inf_log_view, ADW_TYPE_BIN)

static void
show_page (InfLogView *self)
{
  gboolean is_empty = inf_log_buffer_is_empty (self->buffer);
  const char *page = !is_empty          ? "log"
                     : self->problem    ? "problem"
                     : self->is_loading ? "loading"
                                        : "empty";

  gtk_stack_set_visible_child_name (self->stack, page);
  gtk_widget_set_sensitive (GTK_WIDGET (self->search), !is_empty);
  gtk_widget_set_sensitive (GTK_WIDGET (self->follow), !is_empty);
}

static gboolean
scroll_to_end (gpointer user_data)
{
  InfLogView *self = user_data;

  self->follow_id = 0;
  if (gtk_toggle_button_get_active (self->follow))
    gtk_adjustment_set_value (self->adjustment, gtk_adjustment_get_upper (self->adjustment));
  return G_SOURCE_REMOVE;
}

/* GTK measures lines in the background, which moves the end. It would undo a scroll from here. */
static void
on_height_changed (InfLogView *self)
{
  if (!self->follow_id)
    self->follow_id = g_idle_add_full (G_PRIORITY_HIGH_IDLE, scroll_to_end, self, NULL);
}

static void
stop_following (InfLogView *self, const GdkRectangle *visible)
{
  GtkTextIter middle;

  gtk_toggle_button_set_active (self->follow, FALSE);
  /* GTK may have queued a scroll to the end. Replace it with one that goes nowhere. */
  gtk_text_view_get_iter_at_location (self->text, &middle, 0, visible->y + visible->height / 2);
  GtkTextMark *mark
      = gtk_text_buffer_create_mark (GTK_TEXT_BUFFER (self->buffer), NULL, &middle, TRUE);
  gtk_text_view_scroll_mark_onscreen (self->text, mark);
  gtk_text_buffer_delete_mark (GTK_TEXT_BUFFER (self->buffer), mark);
}

/* Starts following at the end, and stops when the user scrolls up. The position in pixels doesn't
 * tell, because it also falls when old lines are dropped. A move that comes with a change
 * of height is GTK's own. */
static void
on_scrolled (InfLogView *self)
{
  GtkTextBuffer *buffer = GTK_TEXT_BUFFER (self->buffer);
  GtkTextIter top, earlier_top;
  GdkRectangle visible;

  gtk_text_view_get_visible_rect (self->text, &visible);
  gtk_text_view_get_iter_at_location (self->text, &top, 0, visible.y);
  gtk_text_buffer_get_iter_at_mark (buffer, &earlier_top, self->top);
  gtk_text_buffer_move_mark (buffer, self->top, &top);
  if (gtk_adjustment_get_value (self->adjustment) + gtk_adjustment_get_page_size (self->adjustment)
      >= gtk_adjustment_get_upper (self->adjustment) - 1)
    {
      if (!self->has_match)
        gtk_toggle_button_set_active (self->follow, TRUE);
    }
  else if (gtk_text_iter_compare (&top, &earlier_top) < 0 && !self->follow_id
           && gtk_toggle_button_get_active (self->follow))
    stop_following (self, &visible);
}

/* Unlike g_utf8_casefold(), this preserves the number of characters. */
static char *
to_lowercase (const char *text)
{
  GString *lower = g_string_sized_new (strlen (text));

  for (; *text; text = g_utf8_next_char (text))
    if ((guchar)*text < 0x80)
      g_string_append_c (lower, g_ascii_tolower (*text));
    else
      g_string_append_unichar (lower, g_unichar_tolower (g_utf8_get_char (text)));
  return g_string_free (lower, FALSE);
}

/* Returns the character offsets of all matches. gtk_text_iter_forward_search() is too slow to count
 * them. */
static GArray *
find_matches (GtkTextBuffer *buffer, const char *query)
{
  GArray *matches = g_array_new (FALSE, FALSE, sizeof (int));
  GtkTextIter start, end;
  int offset = 0;

  if (!*query)
    return matches;
  gtk_text_buffer_get_bounds (buffer, &start, &end);
  g_autofree char *text = gtk_text_buffer_get_text (buffer, &start, &end, TRUE);
  g_autofree char *haystack = to_lowercase (text);
  g_autofree char *needle = to_lowercase (query);
  gsize needle_bytes = strlen (needle);
  for (const char *at = haystack, *next = at; *at; at = g_utf8_next_char (at), offset++)
    if (at >= next && *at == *needle && strncmp (at, needle, needle_bytes) == 0)
      {
        g_array_append_val (matches, offset);
        next = at + needle_bytes;
      }
  return matches;
}

static void
highlight (InfLogView *self, GArray *matches, guint current, int n_characters)
{
  GtkTextBuffer *buffer = GTK_TEXT_BUFFER (self->buffer);
  GtkTextIter start, end;

  gtk_text_buffer_get_bounds (buffer, &start, &end);
  gtk_text_buffer_remove_tag_by_name (buffer, "match", &start, &end);
  gtk_text_buffer_remove_tag_by_name (buffer, "current", &start, &end);
  for (guint i = current - MIN (current, MAX_HIGHLIGHTS);
       i < MIN (matches->len, current + MAX_HIGHLIGHTS); i++)
    {
      gtk_text_buffer_get_iter_at_offset (buffer, &start, g_array_index (matches, int, i));
      end = start;
      gtk_text_iter_forward_chars (&end, n_characters);
      gtk_text_buffer_apply_tag_by_name (buffer, i == current ? "current" : "match", &start, &end);
      if (i == current)
        gtk_text_buffer_move_mark (buffer, self->match, &start);
    }
}

/* Searches the log, and moves the current match by @step, which is -1, 0 or 1. */
static void
update_matches (InfLogView *self, int step)
{
  const char *query = gtk_editable_get_text (GTK_EDITABLE (self->search));
  g_autoptr (GArray) matches = find_matches (GTK_TEXT_BUFFER (self->buffer), query);
  guint current = 0;

  if (self->has_match && matches->len > 0)
    {
      GtkTextIter iter;

      gtk_text_buffer_get_iter_at_mark (GTK_TEXT_BUFFER (self->buffer), &iter, self->match);
      while (current < matches->len
             && g_array_index (matches, int, current) < gtk_text_iter_get_offset (&iter))
        current++;
      current = (current + matches->len + (guint)step) % matches->len;
    }
  self->has_match = matches->len > 0;
  highlight (self, matches, current, (int)g_utf8_strlen (query, -1));

  /* Translators: position of the current search match, total number of matches */
  g_autofree char *count = g_strdup_printf (_ ("%'u of %'u"), current + 1, matches->len);
  gtk_label_set_text (self->count, self->has_match ? count : _ ("No matches"));
  gtk_widget_set_visible (GTK_WIDGET (self->count), *query != '\0');
  gtk_widget_set_sensitive (self->previous, self->has_match);
  gtk_widget_set_sensitive (self->next, self->has_match);
  if (*query && !self->has_match)
    gtk_widget_add_css_class (GTK_WIDGET (self->search), "error");
  else
    gtk_widget_remove_css_class (GTK_WIDGET (self->search), "error");
}

static gboolean
reveal_match (gpointer user_data)
{
  InfLogView *self = user_data;

  self->reveal_id = 0;
  if (!gtk_toggle_button_get_active (self->follow))
    gtk_text_view_scroll_to_mark (self->text, self->match, 0.2, FALSE, 0, 0);
  return G_SOURCE_REMOVE;
}

static void
step_to_match (InfLogView *self, int step)
{
  update_matches (self, step);
  if (!self->has_match)
    return;
  gtk_toggle_button_set_active (self->follow, FALSE);
  g_clear_handle_id (&self->reveal_id, g_source_remove);
  reveal_match (self);
  /* Measuring lines interrupts the scrolling, so repeat it when GTK has measured all of them. */
  self->reveal_id = g_idle_add (reveal_match, self);
}

static gboolean
on_search_due (gpointer user_data)
{
  InfLogView *self = user_data;

  self->search_id = 0;
  update_matches (self, 0);
  return G_SOURCE_REMOVE;
}

static void
on_buffer_updated (InfLogView *self)
{
  /* This makes GTK measure the last lines first. */
  if (gtk_toggle_button_get_active (self->follow))
    gtk_text_view_scroll_to_mark (self->text, self->end, 0, FALSE, 0, 0);
  if (!self->search_id && *gtk_editable_get_text (GTK_EDITABLE (self->search)))
    self->search_id = g_timeout_add (SEARCH_INTERVAL_MS, on_search_due, self);
}

static void
on_open (InfLogView *self)
{
  inf_file_prompt_open_as_text (GTK_WIDGET (self), self->path);
}

static void
on_search_changed (InfLogView *self)
{
  self->has_match = FALSE;
  step_to_match (self, 0);
}

static void
on_next (InfLogView *self)
{
  step_to_match (self, 1);
}

static void
on_previous (InfLogView *self)
{
  step_to_match (self, -1);
}

static void
on_stop_search (InfLogView *self)
{
  gtk_editable_set_text (GTK_EDITABLE (self->search), "");
  gtk_widget_grab_focus (GTK_WIDGET (self->text));
}

static void
inf_log_view_dispose (GObject *object)
{
  InfLogView *self = INF_LOG_VIEW (object);

  g_clear_handle_id (&self->search_id, g_source_remove);
  g_clear_handle_id (&self->follow_id, g_source_remove);
  g_clear_handle_id (&self->reveal_id, g_source_remove);
  if (self->buffer)
    {
      g_signal_handlers_disconnect_by_data (self->buffer, self);
      g_signal_handlers_disconnect_by_data (self->adjustment, self);
    }
  self->buffer = NULL;
  G_OBJECT_CLASS (inf_log_view_parent_class)->dispose (object);
}

static void
inf_log_view_finalize (GObject *object)
{
  InfLogView *self = INF_LOG_VIEW (object);

  g_free (self->path);
  g_free (self->problem);
  G_OBJECT_CLASS (inf_log_view_parent_class)->finalize (object);
}

static void
inf_log_view_class_init (InfLogViewClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_log_view_dispose;
  G_OBJECT_CLASS (klass)->finalize = inf_log_view_finalize;
  g_type_ensure (INF_TYPE_LOG_BUFFER);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-log-view.ui");
  gtk_widget_class_bind_template_child (widget_class, InfLogView, stack);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, empty);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, failure);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, search);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, count);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, previous);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, next);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, follow);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, notice);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, open);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, text);
  gtk_widget_class_bind_template_child (widget_class, InfLogView, buffer);
  gtk_widget_class_bind_template_callback (widget_class, on_open);
  gtk_widget_class_bind_template_callback (widget_class, on_search_changed);
  gtk_widget_class_bind_template_callback (widget_class, on_next);
  gtk_widget_class_bind_template_callback (widget_class, on_previous);
  gtk_widget_class_bind_template_callback (widget_class, on_stop_search);
}

static void
inf_log_view_init (InfLogView *self)
{
  GtkTextIter start;

  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));

  GtkTextBuffer *buffer = GTK_TEXT_BUFFER (self->buffer);
  gtk_text_buffer_get_start_iter (buffer, &start);
  self->end = gtk_text_buffer_create_mark (buffer, NULL, &start, FALSE);
  self->top = gtk_text_buffer_create_mark (buffer, NULL, &start, TRUE);
  self->match = gtk_text_buffer_create_mark (buffer, NULL, &start, TRUE);
  /* Black on yellow and on orange works in any theme. */
  gtk_text_buffer_create_tag (buffer, "match", "foreground", "black", "background", "#f6d32d",
                              NULL);
  gtk_text_buffer_create_tag (buffer, "current", "foreground", "black", "background", "#ff7800",
                              NULL);

  self->adjustment = gtk_scrollable_get_vadjustment (GTK_SCROLLABLE (self->text));
  g_signal_connect_swapped (self->adjustment, "changed", G_CALLBACK (on_height_changed), self);
  g_signal_connect_swapped (self->adjustment, "value-changed", G_CALLBACK (on_scrolled), self);
  g_signal_connect_swapped (self->follow, "toggled", G_CALLBACK (on_height_changed), self);
  g_signal_connect_swapped (buffer, "updated", G_CALLBACK (on_buffer_updated), self);
  show_page (self);
  update_matches (self, 0);
}

/**
 * inf_log_view_append:
 *
 * Appends a chunk, which may end in the middle of a line or character. Pass at most a few hundred
 * KiB at a time to keep the main loop responsive.
 */
void
inf_log_view_append (InfLogView *self, const guint8 *data, gsize size_bytes)
{
  inf_log_buffer_append (self->buffer, data, size_bytes);
  if (inf_log_buffer_is_truncated (self->buffer))
    inf_log_view_mark_truncated (self);
  show_page (self);
}

/* Clears the log but not the search text. */
void
inf_log_view_clear (InfLogView *self)
{
  inf_log_buffer_clear (self->buffer);
  inf_log_view_set_path (self, NULL);
  gtk_widget_set_visible (self->notice, FALSE);
  gtk_toggle_button_set_active (self->follow, TRUE);
  show_page (self);
}

/* Sets the placeholder that is shown while the log is empty. */
void
inf_log_view_set_empty (InfLogView *self, const char *title, const char *description)
{
  adw_status_page_set_title (self->empty, title);
  adw_status_page_set_description (self->empty, description);
}

/* While @is_loading is set, an empty log shows a spinner. */
void
inf_log_view_set_loading (InfLogView *self, gboolean is_loading)
{
  self->is_loading = is_loading;
  show_page (self);
}

/* Sets an error message to show while the log is empty. %NULL clears it. */
void
inf_log_view_set_error (InfLogView *self, const char *problem)
{
  g_autofree char *escaped = problem ? g_markup_escape_text (problem, -1) : NULL;

  g_free (self->problem);
  self->problem = g_strdup (problem);
  adw_status_page_set_description (self->failure, escaped);
  show_page (self);
}

/* Shows that the start of the log is left out. */
void
inf_log_view_mark_truncated (InfLogView *self)
{
  gtk_widget_set_visible (self->notice, TRUE);
}

/* Sets the file that has the whole log, for the Open File button. @path may be %NULL. */
void
inf_log_view_set_path (InfLogView *self, const char *path)
{
  g_free (self->path);
  self->path = g_strdup (path);
  gtk_widget_set_visible (self->open, path != NULL);
}

/* Focuses the search entry. */
void
inf_log_view_search (InfLogView *self)
{
  gtk_widget_grab_focus (GTK_WIDGET (self->search));
}
