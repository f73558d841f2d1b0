#include "client-app/files/inf-file-row.h"

#include "client-app/files/inf-file-labels.h"

#include <glib/gi18n.h>

/**
 * InfFileRow:
 *
 * A row for a local or remote file. Its buttons activate "files.copy-hash", "files.save",
 * "files.remove" and "files.get" with the file's hash.
 */
struct _InfFileRow
{
  GtkBox parent_instance;

  InfFileItem *item;
  GtkLabel *name;
  GtkLabel *details;
  GtkWidget *copy;
  GtkWidget *save;
  GtkWidget *remove;
  GtkWidget *get;
};

G_DEFINE_FINAL_TYPE (InfFileRow, inf_file_row, GTK_TYPE_BOX)

/* Sets the tooltip and accessible name. Takes ownership of @text. */
static void
name_button (GtkWidget *button, char *text)
{
  gtk_widget_set_tooltip_text (button, text);
  gtk_accessible_update_property (GTK_ACCESSIBLE (button), GTK_ACCESSIBLE_PROPERTY_LABEL, text, -1);
  g_free (text);
}

static void
show_file (InfFileRow *self)
{
  const InfFileDetails *details = inf_file_item_get_details (self->item);
  g_autofree char *name = inf_file_labels_name (details->name, details->sha256);
  g_autofree char *text = inf_file_labels_subtitle (details, g_get_real_time ());
  GtkWidget *buttons[] = { self->copy, self->save, self->remove, self->get };
  gboolean is_local = details->n_sources == 0;

  gtk_label_set_text (self->name, name);
  gtk_label_set_text (self->details, text);
  /* Translators: %s is a file name */
  name_button (self->copy, g_strdup_printf (_ ("Copy Hash of %s"), name));
  name_button (self->save, g_strdup_printf (_ ("Save %s"), name));
  /* Translators: %s is a file name */
  name_button (self->remove, g_strdup_printf (_ ("Remove %s"), name));
  /* Translators: %s is a file name */
  name_button (self->get, g_strdup_printf (_ ("Download %s"), name));
  gtk_widget_set_visible (self->save, is_local);
  gtk_widget_set_visible (self->remove, is_local);
  gtk_widget_set_visible (self->get, !is_local);
  for (guint i = 0; i < G_N_ELEMENTS (buttons); i++)
    gtk_actionable_set_action_target (GTK_ACTIONABLE (buttons[i]), "s", details->sha256);
}

static GtkWidget *
add_button (InfFileRow *self, const char *icon, const char *action)
{
  GtkWidget *button = gtk_button_new_from_icon_name (icon);

  gtk_widget_set_valign (button, GTK_ALIGN_CENTER);
  gtk_widget_add_css_class (button, "flat");
  gtk_actionable_set_action_target (GTK_ACTIONABLE (button), "s", "");
  gtk_actionable_set_action_name (GTK_ACTIONABLE (button), action);
  gtk_box_append (GTK_BOX (self), button);
  return button;
}

static void
inf_file_row_dispose (GObject *object)
{
  inf_file_row_set_item (INF_FILE_ROW (object), NULL);
  G_OBJECT_CLASS (inf_file_row_parent_class)->dispose (object);
}

static void
inf_file_row_class_init (InfFileRowClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_file_row_dispose;
}

static void
inf_file_row_init (InfFileRow *self)
{
  GtkWidget *names = gtk_box_new (GTK_ORIENTATION_VERTICAL, 3);

  self->name = GTK_LABEL (gtk_label_new (NULL));
  gtk_label_set_xalign (self->name, 0);
  gtk_label_set_ellipsize (self->name, PANGO_ELLIPSIZE_MIDDLE);
  self->details = GTK_LABEL (gtk_label_new (NULL));
  gtk_label_set_xalign (self->details, 0);
  gtk_label_set_ellipsize (self->details, PANGO_ELLIPSIZE_END);
  gtk_widget_add_css_class (GTK_WIDGET (self->details), "dim-label");
  gtk_widget_add_css_class (GTK_WIDGET (self->details), "caption");
  gtk_widget_set_hexpand (names, TRUE);
  gtk_box_append (GTK_BOX (names), GTK_WIDGET (self->name));
  gtk_box_append (GTK_BOX (names), GTK_WIDGET (self->details));
  gtk_box_append (GTK_BOX (self), names);
  self->copy = add_button (self, "edit-copy-symbolic", "files.copy-hash");
  self->save = add_button (self, "document-save-symbolic", "files.save");
  self->remove = add_button (self, "user-trash-symbolic", "files.remove");
  self->get = add_button (self, "folder-download-symbolic", "files.get");
}

GtkWidget *
inf_file_row_new (void)
{
  return g_object_new (INF_TYPE_FILE_ROW, NULL);
}

/* Shows @item in this row. @item may be %NULL. */
void
inf_file_row_set_item (InfFileRow *self, InfFileItem *item)
{
  if (self->item)
    g_signal_handlers_disconnect_by_data (self->item, self);
  g_set_object (&self->item, item);
  if (!item)
    return;
  g_signal_connect_swapped (item, "changed", G_CALLBACK (show_file), self);
  show_file (self);
}
