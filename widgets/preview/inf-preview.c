#include "widgets/preview/inf-preview.h"

#include "widgets/inf-accessible.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/inf-ui-format.h"
#include "widgets/log/inf-log-buffer.h"
#include "widgets/preview/inf-csv-view.h"
#include "widgets/preview/inf-picture.h"

#include <glib/gi18n.h>

/**
 * InfPreview:
 *
 * Previews an untrusted output file as text, a table, a number or an image. Only the start of a
 * long text or table is read.
 */
struct _InfPreview
{
  AdwBin parent_instance;

  char *path;
  char *name;
  GCancellable *cancellable; /* cancels loading the file; NULL when not loading */
  InfPreviewLoad *load;
  GtkStack *stack;
  InfLogBuffer *buffer;
  GtkPicture *picture;
  AdwStatusPage *message;
  GtkLabel *summary;
  AdwBin *table;
  GtkWidget *notice;
  GtkLabel *omission;
  GtkWidget *open;
};

G_DEFINE_FINAL_TYPE (InfPreview, inf_preview, ADW_TYPE_BIN)

static char *
describe_number (guint64 n_digits)
{
  g_autofree char *number = g_strdup_printf ("%'" G_GUINT64_FORMAT, n_digits);

  /* Translators: the length of a number stored in a file; %s is a count */
  return g_strdup_printf (ngettext ("%s digit", "%s digits", (gulong)n_digits), number);
}

static char *
describe_file (InfPreview *self)
{
  if (self->load->picture)
    /* Translators: width and height of an image */
    return g_strdup_printf (_ ("%d × %d pixels"), self->load->width, self->load->height);
  if (self->load->kind == INF_PREVIEW_NUMBER)
    return describe_number (self->load->n_digits);
  return NULL;
}

static void
update_footer (InfPreview *self)
{
  guint64 size_bytes = inf_untrusted_file_get_size (self->load->file);
  g_autofree char *size = inf_ui_format_size (size_bytes);
  g_autofree char *contents = describe_file (self);
  g_autofree char *text = contents ? g_strdup_printf ("%s · %s", contents, size) : g_strdup (size);

  gtk_label_set_text (self->summary, text);
}

static void
show_message (InfPreview *self, const char *icon, const char *title, const char *description)
{
  g_autofree char *escaped = g_markup_escape_text (description, -1);

  adw_status_page_set_icon_name (self->message, icon);
  adw_status_page_set_title (self->message, title);
  adw_status_page_set_description (self->message, escaped);
  gtk_stack_set_visible_child_name (self->stack, "message");
}

static void
show_text (InfPreview *self)
{
  gsize size_bytes, n_shown = 0;
  const guint8 *head = g_bytes_get_data (self->load->head, &size_bytes);

  /* Leave space for split lines, so that the buffer does not drop the start. */
  for (gsize n_lines = size_bytes / INF_LOG_MAX_LINE_BYTES;
       n_shown < size_bytes && n_lines < INF_LOG_MAX_LINES; n_shown++)
    n_lines += head[n_shown] == '\n';
  inf_log_buffer_append (self->buffer, head, n_shown);
  gtk_widget_set_visible (self->notice, n_shown < inf_untrusted_file_get_size (self->load->file)
                                            || inf_log_buffer_is_truncated (self->buffer));
  gtk_stack_set_visible_child_name (self->stack, "text");
}

/* Returns: (transfer full): a line for each way in which @csv differs from its file */
static char *
describe_omissions (const InfCsv *csv)
{
  g_autofree char *n_rows = inf_ui_format_count (csv->rows->len);
  GString *text = g_string_new (NULL);

  if (csv->lacks_rows)
    g_string_append_printf (text,
                            ngettext ("Only the first %s row is shown",
                                      "Only the first %s rows are shown", csv->rows->len),
                            n_rows);
  if (csv->lacks_columns)
    g_string_append_printf (g_string_append_c (text, '\n'),
                            _ ("Only the first %u columns are shown"), csv->n_columns);
  if (csv->lacks_text)
    g_string_append_printf (text, "\n%s", _ ("Long cells are shortened"));
  return g_strchug (g_string_free (text, FALSE));
}

static void
show_table_or_text (InfPreview *self)
{
  GBytes *head = self->load->head;
  gboolean is_whole = g_bytes_get_size (head) >= inf_untrusted_file_get_size (self->load->file);
  g_autoptr (InfCsv) csv = inf_csv_parse (self->name, head, is_whole);

  if (!csv)
    {
      show_text (self);
      return;
    }
  g_autofree char *omissions = describe_omissions (csv);
  gtk_label_set_text (self->omission, omissions);
  gtk_widget_set_visible (self->notice, *omissions != '\0');
  adw_bin_set_child (self->table, inf_csv_view_new (csv));
  gtk_stack_set_visible_child_name (self->stack, "table");
}

static void
show_picture (InfPreview *self)
{
  g_autoptr (GdkTexture) texture = NULL;
  /* Translators: read by screen readers; %s is a file name */
  g_autofree char *spoken = g_strdup_printf (_ ("Image %s"), self->name);

  if (!self->load->picture)
    {
      show_message (self, "image-missing-symbolic", _ ("Could Not Display Image"),
                    self->load->problem);
      return;
    }
  texture = gdk_texture_new_for_pixbuf (self->load->picture);
  gtk_picture_set_paintable (self->picture, GDK_PAINTABLE (texture));
  gtk_picture_set_alternative_text (self->picture, spoken);
  gtk_stack_set_visible_child_name (self->stack, "picture");
}

static void
show_loaded (InfPreview *self)
{
  switch (self->load->kind)
    {
    case INF_PREVIEW_NUMBER:
    case INF_PREVIEW_TEXT:
      show_table_or_text (self);
      break;
    case INF_PREVIEW_PICTURE:
      show_picture (self);
      break;
    case INF_PREVIEW_EMPTY:
      show_message (self, "text-x-generic-symbolic", _ ("Empty File"),
                    _ ("This file has no content"));
      break;
    case INF_PREVIEW_BINARY:
    default:
      show_message (self, "application-x-executable-symbolic", _ ("No Preview"),
                    _ ("Only text files and supported images can be previewed"));
    }
  update_footer (self);
}

static void
on_loaded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  InfPreviewLoad *load = inf_preview_load_finish (result, &error);
  InfPreview *self;

  /* The widget was destroyed. */
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  self = user_data;
  g_clear_object (&self->cancellable);
  self->load = load;
  if (load)
    show_loaded (self);
  else
    show_message (self, "dialog-warning-symbolic", _ ("Could Not Open File"), error->message);
}

static void
on_open (InfPreview *self)
{
  inf_file_prompt_open_as_text (GTK_WIDGET (self), self->path);
}

static void
inf_preview_dispose (GObject *object)
{
  InfPreview *self = INF_PREVIEW (object);

  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_pointer (&self->load, inf_preview_load_free);
  g_clear_pointer (&self->path, g_free);
  g_clear_pointer (&self->name, g_free);
  G_OBJECT_CLASS (inf_preview_parent_class)->dispose (object);
}

static void
inf_preview_class_init (InfPreviewClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_preview_dispose;
  g_type_ensure (INF_TYPE_LOG_BUFFER);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-preview.ui");
  gtk_widget_class_bind_template_child (widget_class, InfPreview, stack);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, buffer);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, picture);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, message);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, table);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, notice);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, omission);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, open);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, summary);
  gtk_widget_class_bind_template_callback (widget_class, on_open);
}

static void
inf_preview_init (InfPreview *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
}

/* Previews the file with the untrusted path @name, relative to @directory. That is %NULL if
 * the file is not on this node. */
GtkWidget *
inf_preview_new (gpointer source, InfPreviewOpenFunc open_file, const char *directory,
                 const char *name)
{
  InfPreview *self = g_object_new (INF_TYPE_PREVIEW, NULL);

  self->path = directory ? g_build_filename (directory, name, NULL) : NULL;
  gtk_widget_set_visible (self->open, directory != NULL);
  self->name = g_strdup (name);
  self->cancellable = g_cancellable_new ();
  inf_preview_load_async (source, open_file, INF_PICTURE_MAX_SIDE, self->cancellable, on_loaded,
                          self);
  return GTK_WIDGET (self);
}
