#include "widgets/inf-message-dialog.h"

#define MIN_WIDTH 100 /* label width in pixels; wider than any glyph */

static void
wrap_labels (GtkWidget *widget)
{
  if (GTK_IS_LABEL (widget))
    g_object_set (widget, "wrap", TRUE, "wrap-mode", PANGO_WRAP_WORD_CHAR, "width-request",
                  MIN_WIDTH, NULL);
  for (GtkWidget *child = gtk_widget_get_first_child (widget); child;
       child = gtk_widget_get_next_sibling (child))
    wrap_labels (child);
}

/**
 * inf_message_dialog_new:
 *
 * Like adw_message_dialog_new(), with a workaround for libadwaita 1.7. That version has two heading
 * labels in different font sizes, and measures each at the minimum width of the other. If those
 * widths differ, GTK logs dozens of warnings per dialog.
 *
 * Returns: (transfer none): an #AdwMessageDialog
 */
GtkWidget *
inf_message_dialog_new (GtkWindow *parent, const char *heading, const char *body)
{
  GtkWidget *dialog = adw_message_dialog_new (parent, heading, body);

  wrap_labels (dialog);
  return dialog;
}
