#include "client-app/jobs/inf-output-view.h"

#include "widgets/preview/inf-preview.h"

#include <glib/gi18n.h>

#define MAX_COLUMNS 8
#define MAX_HEIGHT_PIXELS 480
#define TILE_PIXELS 84
#define ONLY_TILE_PIXELS 300

#define INF_TYPE_OUTPUT_CELL (inf_output_cell_get_type ())
G_DECLARE_FINAL_TYPE (InfOutputCell, inf_output_cell, INF, OUTPUT_CELL, GObject)

/* The place of a file in the list. It outlasts the versions of that file, so that an update keeps
 * the focus, the scroll position and the thumbnail. */
struct _InfOutputCell
{
  GObject parent_instance;

  InfOutputItem *file;
  InfOutputItem *decoded; /* (nullable): the version that the thumbnail shows */
};

G_DEFINE_FINAL_TYPE (InfOutputCell, inf_output_cell, G_TYPE_OBJECT)

static void
inf_output_cell_finalize (GObject *object)
{
  g_clear_object (&INF_OUTPUT_CELL (object)->file);
  g_clear_object (&INF_OUTPUT_CELL (object)->decoded);
  G_OBJECT_CLASS (inf_output_cell_parent_class)->finalize (object);
}

static void
inf_output_cell_class_init (InfOutputCellClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_output_cell_finalize;
}

static void
inf_output_cell_init (InfOutputCell *self)
{
}

/**
 * InfOutputView:
 *
 * A scrolling list of output files, as tiles or as rows. It is as high as its files, up to a limit.
 * Emits "open" and "save" with an #InfOutputItem.
 *
 * Only the files near the visible ones have widgets. Only visible tiles are decoded, one at a time.
 * This bounds the time and memory that any number of untrusted images can take.
 */
struct _InfOutputView
{
  GtkWidget parent_instance;

  GListStore *cells;
  GtkWidget *scroller;
  GtkWidget *list;        /* a GtkGridView or a GtkListView */
  GHashTable *bound;      /* InfOutputCell to its Widgets */
  GCancellable *decoding; /* NULL unless a thumbnail is being decoded */
  InfOutputCell *decoding_cell;
};

G_DEFINE_FINAL_TYPE (InfOutputView, inf_output_view, GTK_TYPE_WIDGET)

/* A tile or a row, which the list reuses for other files as it scrolls. */
typedef struct
{
  InfOutputView *view;
  InfOutputCell *cell;
  GtkWidget *button;
  GtkLabel *title;
  GtkLabel *subtitle; /* NULL in a tile */
  GtkImage *image;    /* NULL in a row */
} Widgets;

static guint
count_cells (InfOutputView *self)
{
  return g_list_model_get_n_items (G_LIST_MODEL (self->cells));
}

/* Returns: (transfer none) (nullable) */
static InfOutputCell *
get_cell (InfOutputView *self, guint position)
{
  g_autoptr (InfOutputCell) cell = g_list_model_get_item (G_LIST_MODEL (self->cells), position);

  return cell;
}

static gboolean
needs_decoding (const Widgets *widgets)
{
  const InfOutputItem *file = widgets->cell->file, *decoded = widgets->cell->decoded;

  if (!widgets->image || !gtk_widget_get_mapped (widgets->button))
    return FALSE;
  return !decoded || inf_output_item_compare (file, decoded) != 0
         || file->view->size_bytes != decoded->view->size_bytes
         || file->view->modified_unix != decoded->view->modified_unix;
}

static void decode_next (InfOutputView *self);

static void
on_decoded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOutputView *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfPreviewLoad) load = inf_preview_load_finish (result, &error);
  g_autoptr (GdkTexture) texture
      = load && load->picture ? gdk_texture_new_for_pixbuf (load->picture) : NULL;

  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_autoptr (InfOutputCell) cell = g_steal_pointer (&self->decoding_cell);
  Widgets *widgets = g_hash_table_lookup (self->bound, cell);

  g_clear_object (&self->decoding);
  if (widgets)
    {
      g_set_object (&cell->decoded, INF_OUTPUT_ITEM (source));
      if (texture)
        gtk_image_set_from_paintable (widgets->image, GDK_PAINTABLE (texture));
      /* A running job may have written only half of its next image. */
      else if (!cell->file->jobs || !gtk_image_get_paintable (widgets->image))
        gtk_image_set_from_icon_name (widgets->image, "image-missing-symbolic");
    }
  decode_next (self);
}

static void
decode_next (InfOutputView *self)
{
  GHashTableIter iter;
  Widgets *widgets, *first = NULL;

  if (self->decoding)
    return;
  g_hash_table_iter_init (&iter, self->bound);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&widgets))
    if (needs_decoding (widgets)
        && (!first || inf_output_item_compare (widgets->cell->file, first->cell->file) < 0))
      first = widgets;
  if (!first)
    return;
  int pixels = gtk_image_get_pixel_size (first->image) * gtk_widget_get_scale_factor (self->list);
  self->decoding = g_cancellable_new ();
  self->decoding_cell = g_object_ref (first->cell);
  inf_preview_load_async (first->cell->file, inf_output_item_open, pixels, self->decoding,
                          on_decoded, self);
}

static void
on_open_clicked (Widgets *widgets)
{
  g_signal_emit_by_name (widgets->view, "open", widgets->cell->file);
}

static void
on_save_clicked (Widgets *widgets)
{
  g_signal_emit_by_name (widgets->view, "save", widgets->cell->file);
}

static void
on_activate (InfOutputView *self, guint position)
{
  g_signal_emit_by_name (self, "open", get_cell (self, position)->file);
}

/* Returns: (transfer none): the widgets of @item, with a button that has @top above @bottom */
static Widgets *
create_widgets (InfOutputView *self, GtkListItem *item, gpointer top, gpointer bottom)
{
  Widgets *widgets = g_new0 (Widgets, 1);
  GtkBox *box = GTK_BOX (gtk_box_new (GTK_ORIENTATION_VERTICAL, 3));

  gtk_box_append (box, top);
  gtk_box_append (box, bottom);
  widgets->view = self;
  widgets->button = g_object_new (GTK_TYPE_BUTTON, "child", box, "has-frame", FALSE, NULL);
  g_signal_connect_swapped (widgets->button, "clicked", G_CALLBACK (on_open_clicked), widgets);
  g_object_set_data_full (G_OBJECT (item), "widgets", widgets, g_free);
  return widgets;
}

static void
set_up_tile (InfOutputView *self, GtkListItem *item)
{
  GtkImage *image = g_object_new (GTK_TYPE_IMAGE, "halign", GTK_ALIGN_CENTER, "overflow",
                                  GTK_OVERFLOW_HIDDEN, NULL);
  GtkLabel *title = g_object_new (GTK_TYPE_LABEL, "ellipsize", PANGO_ELLIPSIZE_START,
                                  "max-width-chars", 1, "single-line-mode", TRUE, NULL);
  Widgets *widgets = create_widgets (self, item, image, title);

  widgets->image = image;
  widgets->title = title;
  g_signal_connect_swapped (widgets->button, "map", G_CALLBACK (decode_next), self);
  gtk_list_item_set_child (item, widgets->button);
}

static GtkLabel *
create_row_label (void)
{
  return g_object_new (GTK_TYPE_LABEL, "xalign", 0.0, "ellipsize", PANGO_ELLIPSIZE_MIDDLE,
                       "single-line-mode", TRUE, NULL);
}

static void
set_up_row (InfOutputView *self, GtkListItem *item)
{
  GtkLabel *title = create_row_label (), *subtitle = create_row_label ();
  Widgets *widgets = create_widgets (self, item, title, subtitle);
  GtkWidget *row = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 0);
  GtkWidget *save
      = g_object_new (GTK_TYPE_BUTTON, "icon-name", "document-save-symbolic", "has-frame", FALSE,
                      "valign", GTK_ALIGN_CENTER, "tooltip-text", _ ("Save File"), NULL);

  widgets->title = title;
  widgets->subtitle = subtitle;
  gtk_widget_add_css_class (GTK_WIDGET (subtitle), "caption");
  gtk_widget_add_css_class (GTK_WIDGET (subtitle), "dim-label");
  gtk_widget_set_hexpand (widgets->button, TRUE);
  gtk_accessible_update_property (GTK_ACCESSIBLE (save), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Save File"), -1);
  g_signal_connect_swapped (save, "clicked", G_CALLBACK (on_save_clicked), widgets);
  gtk_box_append (GTK_BOX (row), widgets->button);
  gtk_box_append (GTK_BOX (row), save);
  gtk_list_item_set_child (item, row);
}

static void
fill (Widgets *widgets)
{
  InfOutputItem *file = widgets->cell->file;
  const char *name = file->view->name;
  g_autofree char *description = inf_output_item_describe (file);
  g_autofree char *tooltip = g_strconcat (name, "\n", description, NULL);

  gtk_widget_set_tooltip_text (widgets->button, tooltip);
  gtk_accessible_update_property (GTK_ACCESSIBLE (widgets->button), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  name, -1);
  if (!widgets->image)
    {
      gtk_label_set_text (widgets->title, name);
      gtk_label_set_text (widgets->subtitle, description);
      return;
    }
  int pixels = count_cells (widgets->view) == 1 ? ONLY_TILE_PIXELS : TILE_PIXELS;
  if (gtk_image_get_pixel_size (widgets->image) != pixels)
    g_clear_object (&widgets->cell->decoded);
  gtk_image_set_pixel_size (widgets->image, pixels);
  gtk_label_set_text (widgets->title, *file->view->task ? file->view->task : basename (name));
}

static void
on_bind (InfOutputView *self, GtkListItem *item)
{
  Widgets *widgets = g_object_get_data (G_OBJECT (item), "widgets");

  widgets->cell = gtk_list_item_get_item (item);
  g_hash_table_insert (self->bound, widgets->cell, widgets);
  fill (widgets);
  if (needs_decoding (widgets))
    decode_next (self);
}

static void
on_unbind (InfOutputView *self, GtkListItem *item)
{
  Widgets *widgets = g_object_get_data (G_OBJECT (item), "widgets");

  /* The cell may already have its next widgets. */
  if (g_hash_table_lookup (self->bound, widgets->cell) == widgets)
    g_hash_table_remove (self->bound, widgets->cell);
  g_clear_object (&widgets->cell->decoded);
  if (widgets->image)
    gtk_image_clear (widgets->image);
}

static GtkSizeRequestMode
inf_output_view_get_request_mode (GtkWidget *widget)
{
  return GTK_SIZE_REQUEST_HEIGHT_FOR_WIDTH;
}

/* A scrolled window does not know how high its list is for a given width. */
static void
inf_output_view_measure (GtkWidget *widget, GtkOrientation orientation, int for_size, int *minimum,
                         int *natural, int *minimum_baseline, int *natural_baseline)
{
  InfOutputView *self = INF_OUTPUT_VIEW (widget);
  GtkWidget *item = gtk_widget_get_first_child (self->list);
  int item_width, item_height, n_columns = 1;

  gtk_widget_measure (self->scroller, orientation, -1, minimum, natural, NULL, NULL);
  if (orientation == GTK_ORIENTATION_HORIZONTAL || !item)
    return;
  gtk_widget_measure (item, GTK_ORIENTATION_HORIZONTAL, -1, &item_width, NULL, NULL, NULL);
  gtk_widget_measure (item, GTK_ORIENTATION_VERTICAL, -1, &item_height, NULL, NULL, NULL);
  if (GTK_IS_GRID_VIEW (self->list))
    n_columns = for_size < 0 ? MAX_COLUMNS : CLAMP (for_size / MAX (item_width, 1), 1, MAX_COLUMNS);
  gint64 n_lines = (count_cells (self) + n_columns - 1) / n_columns;
  int height = MIN (n_lines * item_height, MAX_HEIGHT_PIXELS);
  *minimum = MAX (*minimum, height);
  *natural = *minimum;
}

static void
inf_output_view_size_allocate (GtkWidget *widget, int width, int height, int baseline)
{
  gtk_widget_allocate (INF_OUTPUT_VIEW (widget)->scroller, width, height, baseline, NULL);
}

/* Tab leaves the list instead of visiting thousands of files, and the arrow keys move within it.
 * Unlike with inf_list_view_skip_on_tab(), Tab still reaches the Save button of the current row. */
static gboolean
inf_output_view_focus (GtkWidget *widget, GtkDirectionType direction)
{
  GtkWidget *list = INF_OUTPUT_VIEW (widget)->list;
  GtkWidget *item = gtk_widget_get_focus_child (list);
  gboolean is_tab = direction == GTK_DIR_TAB_FORWARD || direction == GTK_DIR_TAB_BACKWARD;

  return gtk_widget_child_focus (item && is_tab ? item : list, direction);
}

static void
inf_output_view_dispose (GObject *object)
{
  InfOutputView *self = INF_OUTPUT_VIEW (object);

  g_clear_pointer (&self->scroller, gtk_widget_unparent);
  g_cancellable_cancel (self->decoding);
  g_clear_object (&self->decoding);
  g_clear_object (&self->decoding_cell);
  g_clear_object (&self->cells);
  g_clear_pointer (&self->bound, g_hash_table_unref);
  G_OBJECT_CLASS (inf_output_view_parent_class)->dispose (object);
}

static void
inf_output_view_class_init (InfOutputViewClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_output_view_dispose;
  widget_class->get_request_mode = inf_output_view_get_request_mode;
  widget_class->measure = inf_output_view_measure;
  widget_class->size_allocate = inf_output_view_size_allocate;
  widget_class->focus = inf_output_view_focus;
  g_signal_new ("open", INF_TYPE_OUTPUT_VIEW, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                1, INF_TYPE_OUTPUT_ITEM);
  g_signal_new ("save", INF_TYPE_OUTPUT_VIEW, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                1, INF_TYPE_OUTPUT_ITEM);
}

static void
inf_output_view_init (InfOutputView *self)
{
  self->cells = g_list_store_new (INF_TYPE_OUTPUT_CELL);
  self->bound = g_hash_table_new (NULL, NULL);
  self->scroller
      = g_object_new (GTK_TYPE_SCROLLED_WINDOW, "hscrollbar-policy", GTK_POLICY_NEVER, NULL);
  gtk_widget_set_parent (self->scroller, GTK_WIDGET (self));
}

static InfOutputView *
create_view (GtkWidget *list, GCallback set_up, const char *label)
{
  InfOutputView *self = g_object_new (INF_TYPE_OUTPUT_VIEW, "visible", FALSE, NULL);
  g_autoptr (GtkListItemFactory) factory = gtk_signal_list_item_factory_new ();
  g_autoptr (GtkNoSelection) model
      = gtk_no_selection_new (G_LIST_MODEL (g_object_ref (self->cells)));

  self->list = list;
  g_signal_connect_object (factory, "setup", set_up, self, G_CONNECT_SWAPPED);
  g_signal_connect_object (factory, "bind", G_CALLBACK (on_bind), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (factory, "unbind", G_CALLBACK (on_unbind), self, G_CONNECT_SWAPPED);
  g_signal_connect_swapped (list, "activate", G_CALLBACK (on_activate), self);
  g_object_set (list, "factory", factory, "model", model, NULL);
  gtk_accessible_update_property (GTK_ACCESSIBLE (list), GTK_ACCESSIBLE_PROPERTY_LABEL, label, -1);
  gtk_scrolled_window_set_child (GTK_SCROLLED_WINDOW (self->scroller), list);
  return self;
}

InfOutputView *
inf_output_view_new_tiles (void)
{
  GtkWidget *list = g_object_new (GTK_TYPE_GRID_VIEW, "max-columns", MAX_COLUMNS, NULL);

  gtk_widget_add_css_class (list, "thumbnails");
  return create_view (list, G_CALLBACK (set_up_tile), _ ("Images"));
}

InfOutputView *
inf_output_view_new_rows (void)
{
  GtkWidget *list = g_object_new (GTK_TYPE_LIST_VIEW, NULL);
  InfOutputView *self = create_view (list, G_CALLBACK (set_up_row), _ ("Output files"));

  gtk_widget_add_css_class (list, "output-files");
  gtk_widget_add_css_class (GTK_WIDGET (self), "card");
  gtk_widget_set_overflow (GTK_WIDGET (self), GTK_OVERFLOW_HIDDEN);
  return self;
}

/* Changes the cells to @files, with one splice for each run of differences. */
static void
merge_files (InfOutputView *self, const GPtrArray *files)
{
  g_autoptr (GPtrArray) added = g_ptr_array_new_with_free_func (g_object_unref);
  guint position = 0, n_removed = 0;

  for (guint i = 0; i < files->len; i++)
    {
      InfOutputItem *file = files->pdata[i];
      InfOutputCell *cell = get_cell (self, position + n_removed);

      while (cell && inf_output_item_compare (cell->file, file) < 0)
        {
          n_removed++;
          cell = get_cell (self, position + n_removed);
        }
      if (cell && inf_output_item_compare (cell->file, file) == 0)
        {
          if (n_removed > 0 || added->len > 0)
            g_list_store_splice (self->cells, position, n_removed, added->pdata, added->len);
          position += added->len + 1;
          n_removed = 0;
          g_ptr_array_set_size (added, 0);
        }
      else
        {
          cell = g_object_new (INF_TYPE_OUTPUT_CELL, NULL);
          g_ptr_array_add (added, cell);
        }
      g_set_object (&cell->file, file);
    }
  g_list_store_splice (self->cells, position, count_cells (self) - position, added->pdata,
                       added->len);
}

/* GTK 4.8 keeps the focus on a removed widget, and crashes when it later moves to a label. */
static void
drop_removed_focus (InfOutputView *self)
{
  GtkRoot *root = gtk_widget_get_root (GTK_WIDGET (self));
  GtkWidget *focus = root ? gtk_root_get_focus (root) : NULL;

  if (focus && !gtk_widget_get_root (focus))
    gtk_root_set_focus (root, NULL);
}

/* @files: of #InfOutputItem, in the order of inf_output_item_compare() */
void
inf_output_view_set_files (InfOutputView *self, const GPtrArray *files)
{
  GHashTableIter iter;
  gpointer widgets;

  /* The only tile shows its old image until the next one is decoded. */
  if (files->len == 1 && count_cells (self) == 1)
    g_set_object (&get_cell (self, 0)->file, files->pdata[0]);
  else
    merge_files (self, files);
  drop_removed_focus (self);
  if (GTK_IS_GRID_VIEW (self->list))
    gtk_grid_view_set_max_columns (GTK_GRID_VIEW (self->list), files->len == 1 ? 1 : MAX_COLUMNS);
  g_hash_table_iter_init (&iter, self->bound);
  while (g_hash_table_iter_next (&iter, NULL, &widgets))
    fill (widgets);
  gtk_widget_set_visible (GTK_WIDGET (self), files->len > 0);
  decode_next (self);
}
