#include "widgets/preview/inf-preview.h"

#include "widgets/inf-accessible.h"
#include "widgets/inf-ui-format.h"
#include "widgets/preview/inf-row-model.h"
#include "widgets/preview/inf-preview-load.h"

#include <glib/gi18n.h>

#define MIN_COLUMNS 20
#define MAX_COLUMNS 100
#define COLUMNS_STEP 10
/* Horizontal space taken by margins, spacing and the scrollbar. */
#define MARGIN_PX 60

/**
 * InfPreview:
 *
 * Previews an untrusted output file as text, a number or an image. Text files of any size open
 * immediately, because only the visible part is read.
 */
struct _InfPreview
{
  AdwBin parent_instance;

  char *directory;
  char *name;
  GCancellable *cancellable; /* cancels loading the file; NULL when not loading */
  InfPreviewLoad *load;
  InfRowModel *rows;
  guint columns;
  guint fit_id;
  GtkStack *stack;
  GtkListView *view;
  GtkScrolledWindow *scrolled;
  GtkPicture *picture;
  AdwStatusPage *message;
  GtkWidget *footer;
  GtkLabel *summary;
  GtkWidget *changed;
  GtkWidget *navigation;
  GtkEntry *position;
};

G_DEFINE_FINAL_TYPE (InfPreview, inf_preview, ADW_TYPE_BIN)

/* Returns the width in characters of the column that shows each row's position in the file, or 0
 * if that column is hidden. */
static int
count_position_digits (InfPreview *self)
{
  g_autofree char *last = NULL;

  if (!self->load || !inf_row_model_is_unbroken (self->load->file, self->load->head))
    return 0;
  last = g_strdup_printf ("%'" G_GUINT64_FORMAT, inf_untrusted_file_get_size (self->load->file));
  return (int)g_utf8_strlen (last, -1);
}

static void
on_setup (GtkSignalListItemFactory *factory, GtkListItem *list_item, gpointer user_data)
{
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 12);
  GtkWidget *position = gtk_label_new (NULL);
  GtkWidget *text = gtk_label_new (NULL);

  gtk_label_set_xalign (GTK_LABEL (position), 1);
  gtk_widget_add_css_class (position, "dim-label");
  gtk_widget_add_css_class (position, "numeric");
  gtk_label_set_xalign (GTK_LABEL (text), 0);
  gtk_label_set_single_line_mode (GTK_LABEL (text), TRUE);
  gtk_widget_add_css_class (text, "monospace");
  gtk_box_append (GTK_BOX (box), position);
  gtk_box_append (GTK_BOX (box), text);
  gtk_list_item_set_activatable (list_item, FALSE);
  gtk_list_item_set_child (list_item, box);
}

static void
on_bind (GtkSignalListItemFactory *factory, GtkListItem *list_item, gpointer user_data)
{
  InfPreview *self = user_data;
  GtkWidget *position = gtk_widget_get_first_child (gtk_list_item_get_child (list_item));
  GtkWidget *text = gtk_widget_get_next_sibling (position);
  gboolean is_unbroken
      = self->rows && inf_row_model_is_unbroken (self->load->file, self->load->head);
  g_autofree char *digits = NULL;

  gtk_label_set_text (GTK_LABEL (text),
                      gtk_string_object_get_string (gtk_list_item_get_item (list_item)));
  gtk_widget_set_visible (position, is_unbroken);
  gtk_label_set_width_chars (GTK_LABEL (position), count_position_digits (self));
  if (!is_unbroken)
    return;
  digits = g_strdup_printf ("%'" G_GUINT64_FORMAT,
                            (guint64)gtk_list_item_get_position (list_item) * self->columns + 1);
  gtk_label_set_text (GTK_LABEL (position), digits);
}

/* Returns the number of bytes that fit in a row, rounded down to a multiple of COLUMNS_STEP. */
static guint
count_columns (InfPreview *self)
{
  g_autoptr (PangoLayout) layout = gtk_widget_create_pango_layout (GTK_WIDGET (self->view), "0");
  g_autoptr (PangoAttrList) attributes = pango_attr_list_new ();
  int digit_px = 0;
  int available_px = gtk_widget_get_width (GTK_WIDGET (self)) - MARGIN_PX;
  int n_columns;

  pango_attr_list_insert (attributes, pango_attr_family_new ("monospace"));
  pango_layout_set_attributes (layout, attributes);
  pango_layout_get_pixel_size (layout, &digit_px, NULL);
  n_columns = available_px / MAX (digit_px, 1);
  n_columns -= count_position_digits (self);
  n_columns -= n_columns % COLUMNS_STEP;
  return (guint)CLAMP (n_columns, MIN_COLUMNS, MAX_COLUMNS);
}

static char *
describe_number (guint64 n_digits)
{
  g_autofree char *number = g_strdup_printf ("%'" G_GUINT64_FORMAT, n_digits);

  /* Translators: the length of a number stored in a file; %s is a count */
  return g_strdup_printf (ngettext ("%s digit", "%s digits", (gulong)n_digits), number);
}

static char *
describe_lines (InfPreview *self)
{
  guint n_rows = g_list_model_get_n_items (G_LIST_MODEL (self->rows));
  g_autofree char *number = g_strdup_printf ("%'u", n_rows);

  if (inf_row_model_is_unbroken (self->load->file, self->load->head))
    return g_strdup (_ ("One long line"));
  if (!inf_row_model_is_complete (self->rows))
    return g_strdup (_ ("Counting rows…"));
  if (inf_row_model_is_full (self->rows))
    /* Translators: shown when a preview is truncated; %s is a count */
    return g_strdup_printf (_ ("First %s rows"), number);
  return g_strdup_printf (ngettext ("%s row", "%s rows", n_rows), number);
}

static char *
describe_file (InfPreview *self)
{
  if (self->load->picture)
    /* Translators: width and height of an image */
    return g_strdup_printf (_ ("%d × %d pixels"), self->load->width, self->load->height);
  if (self->load->kind == INF_PREVIEW_NUMBER)
    return describe_number (self->load->n_digits);
  return self->rows ? describe_lines (self) : NULL;
}

static void
update_footer (InfPreview *self)
{
  guint64 size_bytes = self->load ? inf_untrusted_file_get_size (self->load->file) : 0;
  g_autofree char *size = inf_ui_format_size (size_bytes);
  g_autofree char *contents = self->load ? describe_file (self) : NULL;
  g_autofree char *text = contents ? g_strdup_printf ("%s · %s", contents, size) : g_strdup (size);

  gtk_widget_set_visible (self->footer, self->load != NULL);
  gtk_label_set_text (self->summary, text);
  gtk_widget_set_visible (self->navigation, self->rows != NULL);
  gtk_widget_set_visible (GTK_WIDGET (self->position),
                          self->rows
                              && inf_row_model_is_unbroken (self->load->file, self->load->head));
  gtk_widget_set_visible (self->changed,
                          self->load && inf_untrusted_file_has_changed (self->load->file));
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
show_rows (InfPreview *self)
{
  g_autoptr (GtkNoSelection) selection = NULL;

  self->columns = count_columns (self);
  g_clear_object (&self->rows);
  self->rows = inf_row_model_new (self->load->file, self->load->head, self->columns);
  g_signal_connect_object (self->rows, "complete", G_CALLBACK (update_footer), self,
                           G_CONNECT_SWAPPED);
  selection = gtk_no_selection_new (G_LIST_MODEL (g_object_ref (self->rows)));
  gtk_list_view_set_model (self->view, GTK_SELECTION_MODEL (selection));
  gtk_stack_set_visible_child_name (self->stack, "rows");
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
      show_rows (self);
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

  /* Another file was selected, or the widget was destroyed. */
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
reset (InfPreview *self)
{
  if (self->cancellable)
    g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_pointer (&self->load, inf_preview_load_free);
  if (self->view)
    {
      gtk_list_view_set_model (self->view, NULL);
      gtk_picture_set_paintable (self->picture, NULL);
      gtk_editable_set_text (GTK_EDITABLE (self->position), "");
    }
  g_clear_object (&self->rows);
}

static void
reload (InfPreview *self)
{
  reset (self);
  update_footer (self);
  self->cancellable = g_cancellable_new ();
  gtk_stack_set_visible_child_name (self->stack, "loading");
  inf_preview_load_async (self->directory, self->name, self->cancellable, on_loaded, self);
}

static void
scroll_to (InfPreview *self, guint row)
{
  gtk_widget_activate_action (GTK_WIDGET (self->view), "list.scroll-to-item", "u", row);
}

static void
on_first (InfPreview *self)
{
  scroll_to (self, 0);
}

static void
on_last (InfPreview *self)
{
  guint n_rows = g_list_model_get_n_items (G_LIST_MODEL (self->rows));

  if (n_rows)
    scroll_to (self, n_rows - 1);
}

/* Scrolls to the byte position, counted from 1, that the user typed. Digit separators are
 * ignored. */
static void
on_position_activated (InfPreview *self)
{
  guint n_rows = g_list_model_get_n_items (G_LIST_MODEL (self->rows));
  guint64 position = 0;

  for (const char *at = gtk_editable_get_text (GTK_EDITABLE (self->position)); *at; at++)
    if (g_ascii_isdigit (*at) && position < G_MAXUINT64 / 100)
      position = position * 10 + (guint64)(*at - '0');
  if (position && n_rows)
    scroll_to (self, (guint)MIN ((position - 1) / self->columns, n_rows - 1));
}

static void
on_scrolled (InfPreview *self)
{
  if (self->load && !gtk_widget_get_visible (self->changed))
    update_footer (self);
}

static gboolean
fit (gpointer user_data)
{
  InfPreview *self = user_data;

  self->fit_id = 0;
  if (self->rows && count_columns (self) != self->columns)
    {
      show_rows (self);
      update_footer (self);
    }
  return G_SOURCE_REMOVE;
}

/* Rewraps the text for the new width from an idle callback, because the list model cannot be
 * replaced during size allocation. */
static void
on_width_changed (InfPreview *self)
{
  if (self->rows && !self->fit_id && count_columns (self) != self->columns)
    self->fit_id = g_idle_add (fit, self);
}

static void
inf_preview_css_changed (GtkWidget *widget, GtkCssStyleChange *change)
{
  GTK_WIDGET_CLASS (inf_preview_parent_class)->css_changed (widget, change);
  /* The font size may have changed. */
  on_width_changed (INF_PREVIEW (widget));
}

static void
inf_preview_dispose (GObject *object)
{
  InfPreview *self = INF_PREVIEW (object);

  g_clear_handle_id (&self->fit_id, g_source_remove);
  if (self->scrolled)
    {
      g_signal_handlers_disconnect_by_data (gtk_scrolled_window_get_vadjustment (self->scrolled),
                                            self);
      g_signal_handlers_disconnect_by_data (gtk_scrolled_window_get_hadjustment (self->scrolled),
                                            self);
    }
  reset (self);
  g_clear_pointer (&self->directory, g_free);
  g_clear_pointer (&self->name, g_free);
  self->scrolled = NULL;
  self->view = NULL;
  G_OBJECT_CLASS (inf_preview_parent_class)->dispose (object);
}

static void
inf_preview_class_init (InfPreviewClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_preview_dispose;
  widget_class->css_changed = inf_preview_css_changed;
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-preview.ui");
  gtk_widget_class_bind_template_child (widget_class, InfPreview, stack);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, view);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, scrolled);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, picture);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, message);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, footer);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, summary);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, changed);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, navigation);
  gtk_widget_class_bind_template_child (widget_class, InfPreview, position);
  gtk_widget_class_bind_template_callback (widget_class, reload);
  gtk_widget_class_bind_template_callback (widget_class, on_first);
  gtk_widget_class_bind_template_callback (widget_class, on_last);
  gtk_widget_class_bind_template_callback (widget_class, on_position_activated);
}

static void
inf_preview_init (InfPreview *self)
{
  g_autoptr (GtkListItemFactory) factory = gtk_signal_list_item_factory_new ();

  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  g_signal_connect (factory, "setup", G_CALLBACK (on_setup), NULL);
  g_signal_connect (factory, "bind", G_CALLBACK (on_bind), self);
  gtk_list_view_set_factory (self->view, factory);
  g_signal_connect_swapped (gtk_scrolled_window_get_vadjustment (self->scrolled), "notify::value",
                            G_CALLBACK (on_scrolled), self);
  g_signal_connect_swapped (gtk_scrolled_window_get_hadjustment (self->scrolled),
                            "notify::page-size", G_CALLBACK (on_width_changed), self);
}

GtkWidget *
inf_preview_new (void)
{
  return g_object_new (INF_TYPE_PREVIEW, NULL);
}

/**
 * inf_preview_show_file:
 *
 * Previews the file with the untrusted path @name, relative to @directory.
 */
void
inf_preview_show_file (InfPreview *self, const char *directory, const char *name)
{
  if (g_strcmp0 (self->directory, directory) == 0 && g_strcmp0 (self->name, name) == 0)
    return;
  g_free (self->directory);
  g_free (self->name);
  self->directory = g_strdup (directory);
  self->name = g_strdup (name);
  reload (self);
}

void
inf_preview_clear (InfPreview *self)
{
  reset (self);
  g_clear_pointer (&self->directory, g_free);
  g_clear_pointer (&self->name, g_free);
  gtk_stack_set_visible_child_name (self->stack, "nothing");
  update_footer (self);
}
