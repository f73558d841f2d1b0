#include "client-app/jobs/inf-diff-window.h"

#include "common/inf-hint.h"
#include "libinfinity/views/inf-difference-view.h"

#include <glib/gi18n.h>

/* GTK lays out long texts slowly. */
#define MAX_LINES 20000

/**
 * InfDiffWindow:
 *
 * Shows how two jobs differ, from Jobs1.Diff.
 */
struct _InfDiffWindow
{
  AdwWindow parent_instance;

  char *names[2];

  GtkStack *stack;
  AdwStatusPage *status;
  GtkTextView *view;
};

G_DEFINE_FINAL_TYPE (InfDiffWindow, inf_diff_window, ADW_TYPE_WINDOW)

/* @tag: (nullable) */
static void
append_line (GtkTextBuffer *buffer, const char *line, const char *tag)
{
  g_autofree char *text = g_strconcat (line, "\n", NULL);
  GtkTextIter end;

  gtk_text_buffer_get_end_iter (buffer, &end);
  gtk_text_buffer_insert_with_tags_by_name (buffer, &end, text, -1, tag, NULL);
}

static const char *
choose_tag (const char *line)
{
  if (*line == '-')
    return "removed";
  if (*line == '+')
    return "added";
  return *line == '@' ? "position" : NULL;
}

static void
show_differences (InfDiffWindow *self, const GPtrArray *differences)
{
  GtkTextBuffer *buffer = gtk_text_view_get_buffer (self->view);
  g_autofree char *first = g_strconcat ("-", self->names[0], NULL);
  g_autofree char *second = g_strconcat ("+", self->names[1], NULL);

  append_line (buffer, first, "removed");
  append_line (buffer, second, "added");
  for (guint i = 0; i < differences->len; i++)
    {
      const InfDifferenceView *difference = differences->pdata[i];
      g_autofree char *heading = inf_difference_view_format_heading (difference);
      g_auto (GStrv) lines = g_strsplit (difference->lines, "\n", -1);
      bool fits = gtk_text_buffer_get_line_count (buffer) + g_strv_length (lines) < MAX_LINES;

      append_line (buffer, heading, "heading");
      if (!fits)
        append_line (buffer, _ ("Too many lines to show"), "position");
      for (char **line = lines; fits && *line && line[1]; line++)
        append_line (buffer, *line, choose_tag (*line));
    }
  gtk_stack_set_visible_child_name (self->stack, "text");
}

static void
show_status (InfDiffWindow *self, const char *title, const char *description)
{
  g_autofree char *markup = g_markup_escape_text (description, -1);

  adw_status_page_set_title (self->status, title);
  adw_status_page_set_description (self->status, markup);
  gtk_stack_set_visible_child_name (self->stack, "status");
}

static void
on_compared (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfDiffWindow) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) list = NULL;

  inf_dbus_jobs1_call_diff_finish (INF_DBUS_JOBS1 (source), &list, result, &error);
  if (!gtk_widget_get_visible (GTK_WIDGET (self)))
    return;
  g_autoptr (GPtrArray) differences
      = list ? inf_record_list_from_variant (&inf_difference_view_type, list, &error) : NULL;
  if (!differences)
    {
      inf_hint_remove_from_error (error);
      show_status (self, _ ("Could Not Compare Jobs"), error->message);
    }
  else if (differences->len == 0)
    show_status (self, _ ("No Differences"),
                 _ ("The jobs have the same command, variables, software and code. "
                    "Data files are not compared."));
  else
    show_differences (self, differences);
}

static void
inf_diff_window_finalize (GObject *object)
{
  InfDiffWindow *self = INF_DIFF_WINDOW (object);

  g_free (self->names[0]);
  g_free (self->names[1]);
  G_OBJECT_CLASS (inf_diff_window_parent_class)->finalize (object);
}

static void
inf_diff_window_class_init (InfDiffWindowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_diff_window_finalize;
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_Escape, 0, "window.close", NULL);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-diff-window.ui");
  gtk_widget_class_bind_template_child (widget_class, InfDiffWindow, stack);
  gtk_widget_class_bind_template_child (widget_class, InfDiffWindow, status);
  gtk_widget_class_bind_template_child (widget_class, InfDiffWindow, view);
}

/* The colors are translucent, so that they suit the light and the dark style. */
static void
inf_diff_window_init (InfDiffWindow *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));

  GtkTextBuffer *buffer = gtk_text_view_get_buffer (self->view);
  gtk_text_buffer_create_tag (buffer, "heading", "weight", PANGO_WEIGHT_BOLD, "pixels-above-lines",
                              18, "pixels-below-lines", 4, NULL);
  gtk_text_buffer_create_tag (buffer, "removed", "paragraph-background", "rgba(224,27,36,0.2)",
                              NULL);
  gtk_text_buffer_create_tag (buffer, "added", "paragraph-background", "rgba(46,194,126,0.2)",
                              NULL);
  gtk_text_buffer_create_tag (buffer, "position", "style", PANGO_STYLE_ITALIC, NULL);
}

void
inf_diff_window_show (GtkWidget *parent, InfDBusJobs1 *jobs, const char *first, const char *second)
{
  /* Translators: these are the names of two jobs */
  g_autofree char *title = g_strdup_printf (_ ("%s and %s"), first, second);
  InfDiffWindow *self = g_object_new (INF_TYPE_DIFF_WINDOW, "title", title, "transient-for",
                                      gtk_widget_get_root (parent), NULL);

  self->names[0] = g_strdup (first);
  self->names[1] = g_strdup (second);
  gtk_window_set_default_size (
      GTK_WINDOW (self),
      MIN (760, gtk_widget_get_width (GTK_WIDGET (gtk_widget_get_root (parent)))), 520);
  gtk_window_present (GTK_WINDOW (self));
  inf_dbus_jobs1_call_diff (jobs, first, second, NULL, on_compared, g_object_ref (self));
}
