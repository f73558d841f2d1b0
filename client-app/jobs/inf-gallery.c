#include "client-app/jobs/inf-gallery.h"

#include "client-app/jobs/inf-output-view.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/inf-ui-format.h"
#include "widgets/preview/inf-preview.h"

#include <glib/gi18n.h>

#define MAX_FILES_WITHOUT_FILTER 10
#define VIEWER_FRACTION 0.9 /* of the main window */

/**
 * InfGallery:
 *
 * The files of an #InfJobResult: thumbnails for images, rows for other files, and a window that
 * shows one of them. A running job that is not an array gets a tile only for its newest image,
 * because each one must be downloaded from a host.
 */
struct _InfGallery
{
  GtkBox parent_instance;

  InfJobResult *result;
  GPtrArray *matches; /* the files that pass the filter */
  InfOutputItem *viewed;
  InfOutputItem *saved; /* the file that the chooser is open for */

  GtkLabel *heading;
  GtkEditable *filter;
  InfOutputView *tiles;
  InfOutputView *rows;
  GtkWindow *viewer; /* NULL while it is closed; see do_help() in inf-application.c */
  AdwBin *preview;
};

G_DEFINE_FINAL_TYPE (InfGallery, inf_gallery, GTK_TYPE_BOX)

static gboolean
is_same_file (gconstpointer a, gconstpointer b)
{
  return inf_output_item_compare (a, b) == 0;
}

static void create_viewer (InfGallery *self);

/* Output files come from other people's nodes, so they open in the app's own viewer. */
static void
view_file (InfGallery *self, InfOutputItem *file)
{
  GtkWidget *root = GTK_WIDGET (gtk_widget_get_root (GTK_WIDGET (self)));
  const char *task = file->view->task;
  g_autofree char *title = g_strjoin (" · ", file->view->name, *task ? task : NULL, NULL);

  if (!self->viewer)
    create_viewer (self);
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

static gboolean
on_viewer_closed (InfGallery *self)
{
  self->viewer = NULL;
  self->preview = NULL;
  return FALSE;
}

static void
create_viewer (InfGallery *self)
{
  g_autoptr (GtkBuilder) builder = gtk_builder_new ();
  GtkBuilderScope *scope = gtk_builder_get_scope (builder);
  g_autoptr (GError) error = NULL;

  gtk_builder_cscope_add_callback (scope, view_previous);
  gtk_builder_cscope_add_callback (scope, view_next);
  gtk_builder_cscope_add_callback (scope, save_viewed);
  gtk_builder_cscope_add_callback (scope, on_viewer_key);
  gtk_builder_cscope_add_callback (scope, on_viewer_closed);
  gtk_builder_set_current_object (builder, G_OBJECT (self));
  gtk_builder_add_from_resource (builder, "/org/infinitygrid/Client/inf-gallery-viewer.ui", &error);
  g_assert_no_error (error);
  self->viewer = GTK_WINDOW (gtk_builder_get_object (builder, "viewer"));
  self->preview = ADW_BIN (gtk_builder_get_object (builder, "preview"));
}

static void
update (InfGallery *self)
{
  const GPtrArray *all = self->result->files;
  const char *wanted = gtk_editable_get_text (self->filter);
  g_autoptr (GPtrArray) images = g_ptr_array_new ();
  g_autoptr (GPtrArray) others = g_ptr_array_new ();
  InfOutputItem *newest = NULL;

  g_ptr_array_set_size (self->matches, 0);
  for (guint i = 0; i < all->len; i++)
    {
      InfOutputItem *file = all->pdata[i];

      if (!strstr (file->view->name, wanted))
        continue;
      g_ptr_array_add (self->matches, g_object_ref (file));
      g_ptr_array_add (file->is_image ? images : others, file);
      if (file->is_image && file->jobs && !self->result->job->view.is_array
          && (!newest || file->view->modified_unix >= newest->view->modified_unix))
        newest = file;
    }
  if (newest)
    {
      g_ptr_array_set_size (images, 0);
      g_ptr_array_add (images, newest);
    }
  inf_output_view_set_files (self->tiles, images);
  inf_output_view_set_files (self->rows, others);

  g_autofree char *count = inf_ui_format_count (self->matches->len);
  g_autofree char *heading = g_strdup_printf (
      ngettext ("Results · %s file", "Results · %s files", self->matches->len), count);
  gtk_label_set_text (self->heading, heading);
  gtk_widget_set_visible (GTK_WIDGET (self), all->len > 0);
  gtk_widget_set_visible (GTK_WIDGET (self->filter),
                          all->len > MAX_FILES_WITHOUT_FILTER || *wanted);
  if (!self->result->job->is_active)
    inf_file_prompt_close (self);
}

static void
on_filter_changed (InfGallery *self)
{
  g_autoptr (GPtrArray) none = g_ptr_array_new ();

  /* Starts at the top, and is faster than removing thousands of scattered files. */
  inf_output_view_set_files (self->tiles, none);
  inf_output_view_set_files (self->rows, none);
  update (self);
}

static void
inf_gallery_dispose (GObject *object)
{
  InfGallery *self = INF_GALLERY (object);

  g_clear_pointer (&self->viewer, gtk_window_destroy);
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
  gtk_widget_class_bind_template_child (widget_class, InfGallery, filter);
  gtk_widget_class_bind_template_callback (widget_class, on_filter_changed);
}

static InfOutputView *
append_view (InfGallery *self, InfOutputView *view)
{
  g_signal_connect_swapped (view, "open", G_CALLBACK (view_file), self);
  g_signal_connect_swapped (view, "save", G_CALLBACK (save_file), self);
  gtk_box_append (GTK_BOX (self), GTK_WIDGET (view));
  return view;
}

static void
inf_gallery_init (InfGallery *self)
{
  self->matches = g_ptr_array_new_with_free_func (g_object_unref);
  gtk_widget_init_template (GTK_WIDGET (self));
  /* Two lists, so that thousands of images don't hide a table. */
  self->tiles = append_view (self, inf_output_view_new_tiles ());
  self->rows = append_view (self, inf_output_view_new_rows ());
}

/* Must be called once, before @result is loaded. */
void
inf_gallery_set_result (InfGallery *self, InfJobResult *result)
{
  self->result = g_object_ref (result);
  g_signal_connect_object (result, "files-changed", G_CALLBACK (update), self, G_CONNECT_SWAPPED);
}
