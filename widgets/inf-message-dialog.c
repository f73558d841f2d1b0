#include "widgets/inf-message-dialog.h"

#include <glib/gi18n.h>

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
 * Returns: (transfer none): the dialog
 */
AdwMessageDialog *
inf_message_dialog_new (GtkWindow *parent, const char *heading, const char *body)
{
  GtkWidget *dialog = adw_message_dialog_new (parent, heading, body);

  wrap_labels (dialog);
  return ADW_MESSAGE_DIALOG (dialog);
}

/* Returns (transfer none) a dialog with the responses "cancel" and "confirm", whose label is @verb.
 * Enter confirms, unless that is destructive. */
AdwMessageDialog *
inf_message_dialog_new_question (GtkWindow *parent, const char *heading, const char *body,
                                 const char *verb, AdwResponseAppearance appearance)
{
  AdwMessageDialog *dialog = inf_message_dialog_new (parent, heading, body);

  adw_message_dialog_add_responses (dialog, "cancel", _ ("_Cancel"), "confirm", verb, NULL);
  adw_message_dialog_set_response_appearance (dialog, "confirm", appearance);
  adw_message_dialog_set_default_response (
      dialog, appearance == ADW_RESPONSE_DESTRUCTIVE ? "cancel" : "confirm");
  adw_message_dialog_set_close_response (dialog, "cancel");
  return dialog;
}

/* Shows a dialog whose only response is Close. */
void
inf_message_dialog_show (GtkWindow *parent, const char *heading, const char *body)
{
  AdwMessageDialog *dialog = inf_message_dialog_new (parent, heading, body);

  adw_message_dialog_add_response (dialog, "close", _ ("_Close"));
  gtk_window_present (GTK_WINDOW (dialog));
}
