#include "widgets/log/inf-log-buffer.h"

#include "common/inf-log-sanitizer.h"

/* Limits the text and its style changes, so that there are fewer lines if they are long. */
#define MAX_BYTES (2 * 1024 * 1024)
/* Text in further styles is shown plain, because every tag slows GTK down. */
#define MAX_TAGS 512
#define UPDATE_INTERVAL_MS 16
#define UPDATE_SLICE_US 8000
/* Below drawing, so that GTK lays out new text before the next frame, but above its measuring. */
#define UPDATE_PRIORITY (GDK_PRIORITY_REDRAW + 1)

typedef struct
{
  GString *text;
  GArray *runs; /* of InfLogRun; they cover the text */
} Line;

/**
 * InfLogBuffer:
 *
 * A text buffer with the last lines of a program's output, in its terminal colors. Output is first
 * queued, and then inserted a little at a time, so most of a flood never reaches GTK. Emits
 * "updated" after each such step.
 */
struct _InfLogBuffer
{
  GtkTextBuffer parent_instance;

  InfLogSanitizer sanitizer;
  GQueue lines;     /* of Line; the last one has not ended, and may be empty */
  gsize size_bytes; /* of the lines that have ended */
  guint n_inserted; /* the lines at the start of the queue that are completely in the buffer */
  guint n_stale;    /* the lines at the start of the buffer that are no longer in the queue */
  gboolean is_truncated;
  guint update_id;
};

G_DEFINE_FINAL_TYPE (InfLogBuffer, inf_log_buffer, GTK_TYPE_TEXT_BUFFER)

static guint updated_signal;

static Line *
line_new (void)
{
  Line *line = g_new (Line, 1);

  *line = (Line){ g_string_new (NULL), g_array_new (FALSE, FALSE, sizeof (InfLogRun)) };
  return line;
}

static void
line_free (gpointer data)
{
  Line *line = data;

  g_string_free (line->text, TRUE);
  g_array_unref (line->runs);
  g_free (line);
}

static gsize
line_get_size (const Line *line)
{
  return line->text->len + line->runs->len * sizeof (InfLogRun);
}

static void
set_color (GtkTextTag *tag, const char *property, guint32 color)
{
  g_autofree char *text = color ? g_strdup_printf ("#%06x", color & 0xFFFFFF) : NULL;

  g_object_set (tag, property, text, NULL);
}

/* Returns: (transfer none) (nullable): the tag for @style */
static GtkTextTag *
ensure_tag (GtkTextBuffer *buffer, const InfLogStyle *style)
{
  GtkTextTagTable *table = gtk_text_buffer_get_tag_table (buffer);
  guint32 foreground = inf_log_style_choose_foreground (style);

  if (!foreground && !style->effects)
    return NULL;
  g_autofree char *name
      = g_strdup_printf ("%x %x %x", foreground, style->background, style->effects);
  GtkTextTag *tag = gtk_text_tag_table_lookup (table, name);
  if (tag || gtk_text_tag_table_get_size (table) >= MAX_TAGS)
    return tag;

  tag = gtk_text_buffer_create_tag (buffer, name, NULL);
  gtk_text_tag_set_priority (tag, 0); /* below the highlights of a search */
  set_color (tag, "foreground", foreground);
  set_color (tag, "background", style->background);
  if (style->effects & 1u << INF_LOG_BOLD)
    g_object_set (tag, "weight", PANGO_WEIGHT_BOLD, NULL);
  if (style->effects & 1u << INF_LOG_FAINT && !foreground)
    g_object_set (tag, "foreground", "gray", NULL);
  if (style->effects & 1u << INF_LOG_ITALIC)
    g_object_set (tag, "style", PANGO_STYLE_ITALIC, NULL);
  if (style->effects & 1u << INF_LOG_UNDERLINED)
    g_object_set (tag, "underline", PANGO_UNDERLINE_SINGLE, NULL);
  return tag;
}

static void
insert_line (GtkTextBuffer *buffer, GtkTextIter *at, const Line *line)
{
  for (guint i = 0; i < line->runs->len; i++)
    {
      const InfLogRun *run = &g_array_index (line->runs, InfLogRun, i);
      gsize end = i + 1 < line->runs->len ? run[1].start : line->text->len;

      gtk_text_buffer_insert_with_tags (
          buffer, at, line->text->str + run->start, (int)(end - run->start),
          gtk_text_tag_table_lookup (gtk_text_buffer_get_tag_table (buffer), "no-hyphens"),
          ensure_tag (buffer, &run->style), NULL);
    }
}

static gboolean
on_update (gpointer user_data)
{
  InfLogBuffer *self = user_data;
  GtkTextBuffer *buffer = user_data;
  GList *next = g_queue_peek_nth_link (&self->lines, self->n_inserted);
  GtkTextIter start, end;

  gtk_text_buffer_get_start_iter (buffer, &start);
  gtk_text_buffer_get_iter_at_line (buffer, &end, (int)self->n_stale);
  gtk_text_buffer_delete (buffer, &start, &end);
  self->n_stale = 0;

  /* The last line may have grown or been overwritten. */
  gtk_text_buffer_get_iter_at_line (buffer, &start, (int)self->n_inserted);
  gtk_text_buffer_get_end_iter (buffer, &end);
  gtk_text_buffer_delete (buffer, &start, &end);

  gint64 deadline_us = g_get_monotonic_time () + UPDATE_SLICE_US;
  for (; next->next && g_get_monotonic_time () < deadline_us; next = next->next)
    {
      insert_line (buffer, &end, next->data);
      gtk_text_buffer_insert (buffer, &end, "\n", 1);
      self->n_inserted++;
    }
  if (!next->next)
    {
      insert_line (buffer, &end, next->data);
      self->update_id = 0;
    }
  g_signal_emit (self, updated_signal, 0);
  return self->update_id != 0;
}

static void
end_line (InfLogBuffer *self)
{
  self->size_bytes += line_get_size (self->lines.tail->data);
  while (self->lines.length > INF_LOG_MAX_LINES || self->size_bytes > MAX_BYTES)
    {
      self->size_bytes -= line_get_size (self->lines.head->data);
      line_free (g_queue_pop_head (&self->lines));
      self->is_truncated = TRUE;
      if (self->n_inserted > 0)
        {
          self->n_inserted--;
          self->n_stale++;
        }
    }
  g_queue_push_tail (&self->lines, line_new ());
}

/* Queues sanitized text that has a single style. */
static void
add_text (InfLogBuffer *self, const char *text, const char *end, const InfLogStyle *style)
{
  while (text < end)
    {
      Line *line = self->lines.tail->data;
      const InfLogRun run = { (guint32)line->text->len, *style };
      const char *start = text;

      while (text < end && *text != '\n' && *text != '\r'
             && run.start + (text - start) < INF_LOG_MAX_LINE_BYTES)
        text = g_utf8_next_char (text);
      if (text > start)
        g_array_append_val (line->runs, run);
      g_string_append_len (line->text, start, text - start);
      if (text == end)
        return;
      if (*text == '\r')
        {
          g_string_truncate (line->text, 0);
          g_array_set_size (line->runs, 0);
        }
      else
        end_line (self);
      if (*text == '\r' || *text == '\n')
        text++;
    }
}

static void
inf_log_buffer_finalize (GObject *object)
{
  InfLogBuffer *self = INF_LOG_BUFFER (object);

  g_clear_handle_id (&self->update_id, g_source_remove);
  g_queue_clear_full (&self->lines, line_free);
  G_OBJECT_CLASS (inf_log_buffer_parent_class)->finalize (object);
}

static void
inf_log_buffer_constructed (GObject *object)
{
  G_OBJECT_CLASS (inf_log_buffer_parent_class)->constructed (object);
  gtk_text_buffer_set_enable_undo (GTK_TEXT_BUFFER (object), FALSE);
  /* A hyphen in a wrapped line would look like output. */
  gtk_text_buffer_create_tag (GTK_TEXT_BUFFER (object), "no-hyphens", "insert-hyphens", FALSE,
                              NULL);
}

static void
inf_log_buffer_class_init (InfLogBufferClass *klass)
{
  G_OBJECT_CLASS (klass)->constructed = inf_log_buffer_constructed;
  G_OBJECT_CLASS (klass)->finalize = inf_log_buffer_finalize;
  updated_signal = g_signal_new ("updated", INF_TYPE_LOG_BUFFER, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                 NULL, G_TYPE_NONE, 0);
}

static void
inf_log_buffer_init (InfLogBuffer *self)
{
  g_queue_push_tail (&self->lines, line_new ());
}

/* Appends untrusted output, which may end in the middle of a line or character. */
void
inf_log_buffer_append (InfLogBuffer *self, const guint8 *data, gsize size_bytes)
{
  g_autoptr (GString) text = g_string_new (NULL);
  g_autoptr (GArray) runs = g_array_new (FALSE, FALSE, sizeof (InfLogRun));
  InfLogRun run = { 0, self->sanitizer.style };

  inf_log_sanitizer_feed (&self->sanitizer, data, size_bytes, text, runs);
  for (guint i = 0; i < runs->len; i++)
    {
      const InfLogRun *next = &g_array_index (runs, InfLogRun, i);

      add_text (self, text->str + run.start, text->str + next->start, &run.style);
      run = *next;
    }
  add_text (self, text->str + run.start, text->str + text->len, &run.style);
  if (!self->update_id)
    self->update_id
        = g_timeout_add_full (UPDATE_PRIORITY, UPDATE_INTERVAL_MS, on_update, self, NULL);
}

void
inf_log_buffer_clear (InfLogBuffer *self)
{
  g_queue_clear_full (&self->lines, line_free);
  g_queue_push_tail (&self->lines, line_new ());
  self->sanitizer = (InfLogSanitizer){ 0 };
  self->size_bytes = 0;
  self->n_inserted = 0;
  self->n_stale = 0;
  self->is_truncated = FALSE;
  gtk_text_buffer_set_text (GTK_TEXT_BUFFER (self), "", 0);
  g_signal_emit (self, updated_signal, 0);
}

/* Returns whether there is no text, either queued or inserted. */
gboolean
inf_log_buffer_is_empty (InfLogBuffer *self)
{
  return self->lines.length == 1 && line_get_size (self->lines.head->data) == 0;
}

/* Returns whether lines were dropped from the start. */
gboolean
inf_log_buffer_is_truncated (InfLogBuffer *self)
{
  return self->is_truncated;
}
