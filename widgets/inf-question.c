#include "widgets/inf-question.h"

#define LEAST_WIDTH 100 /* pixels; more than any letter has */

static void
wrap_labels (GtkWidget *widget)
{
  if (GTK_IS_LABEL (widget))
    g_object_set (widget, "wrap", TRUE, "wrap-mode", PANGO_WRAP_WORD_CHAR, "width-request",
                  LEAST_WIDTH, NULL);
  for (GtkWidget *child = gtk_widget_get_first_child (widget); child;
       child = gtk_widget_get_next_sibling (child))
    wrap_labels (child);
}

/**
 * inf_question_new:
 *
 * As adw_message_dialog_new(). libadwaita 1.7 keeps the heading in two sizes, and measures
 * each for the least width of the other; where those differ, GTK warns dozens of times a dialog.
 *
 * Returns: (transfer none): an #AdwMessageDialog
 */
GtkWidget *
inf_question_new (GtkWindow *parent, const char *heading, const char *body)
{
  GtkWidget *dialog = adw_message_dialog_new (parent, heading, body);

  wrap_labels (dialog);
  return dialog;
}
