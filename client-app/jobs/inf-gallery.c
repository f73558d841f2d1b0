#include "client-app/jobs/inf-gallery.h"

#include "client-app/jobs/inf-output-item.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/inf-ui-format.h"
#include "widgets/preview/inf-preview.h"

#include <glib/gi18n.h>

#define TILES_PER_PAGE 48
#define ROWS_PER_PAGE 10
#define TILE_PIXELS 84
#define ONLY_TILE_PIXELS 300
#define VIEWER_FRACTION 0.9 /* of the main window */

/**
 * InfGallery:
 *
 * The files of an #InfJobResult: thumbnails for images, rows for other files, and a window that
 * shows one of them. A running job that is not an array gets a tile only for its newest image,
 * because each one must be downloaded from a host.
 *
 * Only the current page has widgets, and one thumbnail is decoded at a time. This bounds the time
 * and memory that any number of untrusted images can take.
 */
struct _InfGallery
{
  GtkBox parent_instance;

  InfJobResult *result;
  GPtrArray *matches;     /* the files that pass the filter */
  GPtrArray *cells;       /* of Cell: the tiles, then the rows */
  GCancellable *decoding; /* NULL unless a thumbnail is being decoded */
  InfOutputItem *viewed;
  InfOutputItem *saved; /* the file that the chooser is open for */

  GtkLabel *heading;
  GtkWidget *pager;
  GtkEditable *filter;
  GtkAdjustment *page;
  GtkFlowBox *tiles;
  GtkListBox *rows;
  GtkWindow *viewer;
  AdwBin *preview;
};

G_DEFINE_FINAL_TYPE (InfGallery, inf_gallery, GTK_TYPE_BOX)

/* A tile or a row. It is kept while its file is on the page, so that it keeps the focus. */
typedef struct
{
  InfGallery *gallery;
  InfOutputItem *file;
  GtkWidget *widget;
  int pixels; /* the size of a tile; 0 for a row */
  GtkImage *image;
  GtkLabel *caption;
  enum
  {
    THUMBNAIL_STALE,
    THUMBNAIL_DECODING,
    THUMBNAIL_CURRENT,
  } thumbnail;
} Cell;

static void
cell_free (gpointer cell)
{
  g_object_unref (((Cell *)cell)->file);
  g_free (cell);
}

/* Only running jobs can have files with the same name on several hosts. */
static gboolean
is_same_file (gconstpointer a, gconstpointer b)
{
  const InfOutputItem *one = a, *other = b;

  return g_str_equal (one->view->name, other->view->name)
         && (!one->jobs || !other->jobs || g_str_equal (one->view->host, other->view->host));
}

static gboolean
is_same_version (const InfOutputItem *one, const InfOutputItem *other)
{
  return is_same_file (one, other) && one->view->size_bytes == other->view->size_bytes
         && one->view->modified_unix == other->view->modified_unix;
}

/* Output files come from other people's nodes, so they open in the app's own viewer. */
static void
view_file (InfGallery *self, InfOutputItem *file)
{
  GtkWidget *root = GTK_WIDGET (gtk_widget_get_root (GTK_WIDGET (self)));
  const char *task = file->view->task;
  g_autofree char *title = g_strjoin (" · ", file->view->name, *task ? task : NULL, NULL);

  g_set_object (&self->viewed, file);
  adw_bin_set_child (self->preview,
                     inf_preview_new (file, inf_output_item_open,
                                      file->jobs ? NULL : file->location, file->view->name));
  gtk_window_set_title (self->viewer, title);
  gtk_window_set_transient_for (self->viewer, GTK_WINDOW (root));
  if (!gtk_widget_get_visible (GTK_WIDGET (self->viewer)))
    gtk_window_set_default_size (self->viewer, gtk_widget_get_width (root) * VIEWER_FRACTION,
                                 gtk_widget_get_height (root) * VIEWER_FRACTION);
  gtk_window_present (self->viewer);
}

static void
view_neighbor (InfGallery *self, int step)
{
  guint n_files = self->matches->len, position = 0;

  g_ptr_array_find_with_equal_func (self->matches, self->viewed, is_same_file, &position);
  if (n_files > 0)
    view_file (self, self->matches->pdata[(position + n_files + step) % n_files]);
}

static void
view_previous (InfGallery *self)
{
  view_neighbor (self, -1);
}

static void
view_next (InfGallery *self)
{
  view_neighbor (self, 1);
}

static gboolean
on_viewer_key (InfGallery *self, guint key)
{
  if (key != GDK_KEY_Left && key != GDK_KEY_Right)
    return FALSE;
  view_neighbor (self, key == GDK_KEY_Left ? -1 : 1);
  return TRUE;
}

static void
on_destination_chosen (gpointer self, GFile *target)
{
  inf_output_item_save (INF_GALLERY (self)->saved, INF_GALLERY (self)->result->model, target);
}

static void
save_file (InfGallery *self, InfOutputItem *file)
{
  const char *name = file->view->name;

  if (self->result->has_files)
    {
      gtk_widget_activate_action (GTK_WIDGET (self), "result.download-file", "(s)", name);
      return;
    }
  GtkFileChooser *chooser
      = inf_file_prompt_new (self, GTK_WIDGET (self), name, GTK_FILE_CHOOSER_ACTION_SAVE,
                             _ ("_Save"), on_destination_chosen);
  g_set_object (&self->saved, file);
  gtk_file_chooser_set_current_name (chooser, basename (name));
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

static void
save_viewed (InfGallery *self)
{
  save_file (self, self->viewed);
}

static void
save_cell (Cell *cell)
{
  save_file (cell->gallery, cell->file);
}

static void
view_cell (Cell *cell)
{
  view_file (cell->gallery, cell->file);
}

static void decode_next (InfGallery *self);

static void
on_decoded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfGallery *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfPreviewLoad) load = inf_preview_load_finish (result, &error);
  g_autoptr (GdkTexture) texture
      = load && load->picture ? gdk_texture_new_for_pixbuf (load->picture) : NULL;

  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->decoding);
  for (guint i = 0; i < self->cells->len; i++)
    {
      Cell *cell = self->cells->pdata[i];

      if (cell->thumbnail != THUMBNAIL_DECODING)
        continue;
      cell->thumbnail = is_same_version (cell->file, INF_OUTPUT_ITEM (source)) ? THUMBNAIL_CURRENT
                                                                               : THUMBNAIL_STALE;
      if (texture)
        gtk_image_set_from_paintable (cell->image, GDK_PAINTABLE (texture));
      /* A running job may have written only half of its next image. */
      else if (!cell->file->jobs || !gtk_image_get_paintable (cell->image))
        gtk_image_set_from_icon_name (cell->image, "image-missing-symbolic");
    }
  decode_next (self);
}

static void
decode_next (InfGallery *self)
{
  for (guint i = 0; !self->decoding && i < self->cells->len; i++)
    {
      Cell *cell = self->cells->pdata[i];

      if (!cell->image || cell->thumbnail != THUMBNAIL_STALE)
        continue;
      cell->thumbnail = THUMBNAIL_DECODING;
      self->decoding = g_cancellable_new ();
      inf_preview_load_async (cell->file, inf_output_item_open,
                              cell->pixels * gtk_widget_get_scale_factor (cell->widget),
                              self->decoding, on_decoded, self);
    }
}

static void
create_tile (Cell *cell, int position)
{
  GtkBox *box = GTK_BOX (gtk_box_new (GTK_ORIENTATION_VERTICAL, 3));

  cell->image = g_object_new (GTK_TYPE_IMAGE, "pixel-size", cell->pixels, "halign",
                              GTK_ALIGN_CENTER, "overflow", GTK_OVERFLOW_HIDDEN, NULL);
  cell->caption = g_object_new (GTK_TYPE_LABEL, "ellipsize", PANGO_ELLIPSIZE_START,
                                "max-width-chars", 1, NULL);
  gtk_box_append (box, GTK_WIDGET (cell->image));
  gtk_box_append (box, GTK_WIDGET (cell->caption));
  cell->widget = g_object_new (GTK_TYPE_BUTTON, "child", box, "has-frame", FALSE, NULL);
  g_signal_connect_swapped (cell->widget, "clicked", G_CALLBACK (view_cell), cell);
  gtk_flow_box_insert (cell->gallery->tiles, cell->widget, position);
  gtk_widget_set_focusable (gtk_widget_get_parent (cell->widget), FALSE);
}

static void
create_row (Cell *cell, int position)
{
  GtkWidget *button
      = g_object_new (GTK_TYPE_BUTTON, "icon-name", "document-save-symbolic", "has-frame", FALSE,
                      "valign", GTK_ALIGN_CENTER, "tooltip-text", _ ("Save File"), NULL);

  gtk_accessible_update_property (GTK_ACCESSIBLE (button), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Save File"), -1);
  cell->widget = g_object_new (ADW_TYPE_ACTION_ROW, "use-markup", FALSE, "activatable", TRUE, NULL);
  adw_action_row_add_suffix (ADW_ACTION_ROW (cell->widget), button);
  g_signal_connect_swapped (button, "clicked", G_CALLBACK (save_cell), cell);
  g_signal_connect_swapped (cell->widget, "activated", G_CALLBACK (view_cell), cell);
  gtk_list_box_insert (cell->gallery->rows, cell->widget, position);
}

static void
fill_cell (Cell *cell, InfOutputItem *file)
{
  const char *name = file->view->name;
  g_autofree char *description = inf_output_item_describe (file);
  g_autofree char *tooltip = g_strconcat (name, "\n", description, NULL);

  if (cell->thumbnail == THUMBNAIL_CURRENT && !is_same_version (cell->file, file))
    cell->thumbnail = THUMBNAIL_STALE;
  g_set_object (&cell->file, file);
  if (!cell->image)
    {
      g_object_set (cell->widget, "title", name, "subtitle", description, NULL);
      return;
    }
  gtk_label_set_text (cell->caption, *file->view->task ? file->view->task : basename (name));
  gtk_widget_set_tooltip_text (cell->widget, tooltip);
  gtk_accessible_update_property (GTK_ACCESSIBLE (cell->widget), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  name, -1);
}

/* @files: those of the page, starting with @n_tiles images */
static void
show_files (InfGallery *self, GPtrArray *files, guint n_tiles)
{
  int pixels = n_tiles == 1 ? ONLY_TILE_PIXELS : TILE_PIXELS;
  Cell *kept[TILES_PER_PAGE + ROWS_PER_PAGE] = { NULL };

  while (self->cells->len > 0)
    {
      Cell *cell = g_ptr_array_steal_index (self->cells, 0);
      guint i = 0;
      /* The only tile shows its old image until the next one is decoded. */
      gboolean is_shown = cell->pixels == ONLY_TILE_PIXELS
                          || g_ptr_array_find_with_equal_func (files, cell->file, is_same_file, &i);

      if (is_shown && !kept[i] && (!cell->image || cell->pixels == pixels))
        {
          kept[i] = cell;
          continue;
        }
      if (cell->image)
        gtk_flow_box_remove (self->tiles, cell->widget);
      else
        gtk_list_box_remove (self->rows, cell->widget);
      cell_free (cell);
    }
  for (guint i = 0; i < files->len; i++)
    {
      Cell *cell = kept[i] ?: g_new0 (Cell, 1);

      cell->gallery = self;
      cell->pixels = i < n_tiles ? pixels : 0;
      if (!kept[i] && i < n_tiles)
        create_tile (cell, i);
      else if (!kept[i])
        create_row (cell, i - n_tiles);
      fill_cell (cell, files->pdata[i]);
      g_ptr_array_add (self->cells, cell);
    }
  gtk_widget_set_visible (GTK_WIDGET (self->tiles), n_tiles > 0);
  gtk_widget_set_visible (GTK_WIDGET (self->rows), files->len > n_tiles);
  decode_next (self);
}

static void
update (InfGallery *self)
{
  const GPtrArray *all = self->result->files;
  const char *wanted = gtk_editable_get_text (self->filter);
  g_autoptr (GPtrArray) files = g_ptr_array_new ();
  InfOutputItem *newest = NULL;
  guint n_images = 0;

  g_ptr_array_set_size (self->matches, 0);
  for (guint i = 0; i < all->len; i++)
    {
      InfOutputItem *file = all->pdata[i];

      if (!strstr (file->view->name, wanted))
        continue;
      g_ptr_array_add (self->matches, g_object_ref (file));
      n_images += file->is_image;
      if (file->is_image && file->jobs && !self->result->job->view.is_array
          && (!newest || file->view->modified_unix >= newest->view->modified_unix))
        newest = file;
    }

  /* Each page has both kinds, so that thousands of images don't hide a table. */
  guint n_tiles = newest ? 1 : n_images, n_rows = self->matches->len - n_images;
  guint last_page
      = MAX ((MAX (n_tiles, 1) - 1) / TILES_PER_PAGE, (MAX (n_rows, 1) - 1) / ROWS_PER_PAGE);
  guint page = MIN (gtk_adjustment_get_value (self->page) - 1, last_page);
  for (guint i = page * TILES_PER_PAGE; i < MIN (n_tiles, (page + 1) * TILES_PER_PAGE); i++)
    g_ptr_array_add (files, newest ?: self->matches->pdata[i]);
  n_tiles = files->len;
  for (guint i = page * ROWS_PER_PAGE; i < MIN (n_rows, (page + 1) * ROWS_PER_PAGE); i++)
    g_ptr_array_add (files, self->matches->pdata[n_images + i]);
  show_files (self, files, n_tiles);

  g_autofree char *count = inf_ui_format_count (self->matches->len);
  g_autofree char *heading = g_strdup_printf (
      ngettext ("Results · %s file", "Results · %s files", self->matches->len), count);
  gtk_label_set_text (self->heading, heading);
  gtk_widget_set_visible (GTK_WIDGET (self), all->len > 0);
  gtk_widget_set_visible (self->pager, last_page > 0 || *wanted);
  gtk_adjustment_set_upper (self->page, last_page + 1);
  gtk_adjustment_set_value (self->page, page + 1);
  if (!self->result->job->is_active)
    inf_file_prompt_close (self);
}

static void
inf_gallery_dispose (GObject *object)
{
  InfGallery *self = INF_GALLERY (object);

  g_cancellable_cancel (self->decoding);
  g_clear_object (&self->decoding);
  g_clear_pointer (&self->viewer, gtk_window_destroy);
  g_clear_pointer (&self->cells, g_ptr_array_unref);
  g_clear_pointer (&self->matches, g_ptr_array_unref);
  g_clear_object (&self->viewed);
  g_clear_object (&self->saved);
  g_clear_object (&self->result);
  G_OBJECT_CLASS (inf_gallery_parent_class)->dispose (object);
}

static void
inf_gallery_class_init (InfGalleryClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_gallery_dispose;
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-gallery.ui");
  gtk_widget_class_bind_template_child (widget_class, InfGallery, heading);
  gtk_widget_class_bind_template_child (widget_class, InfGallery, pager);
  gtk_widget_class_bind_template_child (widget_class, InfGallery, filter);
  gtk_widget_class_bind_template_child (widget_class, InfGallery, page);
  gtk_widget_class_bind_template_child (widget_class, InfGallery, tiles);
  gtk_widget_class_bind_template_child (widget_class, InfGallery, rows);
  gtk_widget_class_bind_template_child (widget_class, InfGallery, viewer);
  gtk_widget_class_bind_template_child (widget_class, InfGallery, preview);
  gtk_widget_class_bind_template_callback (widget_class, update);
  gtk_widget_class_bind_template_callback (widget_class, view_previous);
  gtk_widget_class_bind_template_callback (widget_class, view_next);
  gtk_widget_class_bind_template_callback (widget_class, on_viewer_key);
  gtk_widget_class_bind_template_callback (widget_class, save_viewed);
}

static void
inf_gallery_init (InfGallery *self)
{
  self->matches = g_ptr_array_new_with_free_func (g_object_unref);
  self->cells = g_ptr_array_new_with_free_func (cell_free);
  gtk_widget_init_template (GTK_WIDGET (self));
}

/* Must be called once, before @result is loaded. */
void
inf_gallery_set_result (InfGallery *self, InfJobResult *result)
{
  self->result = g_object_ref (result);
  g_signal_connect_object (result, "files-changed", G_CALLBACK (update), self, G_CONNECT_SWAPPED);
}
