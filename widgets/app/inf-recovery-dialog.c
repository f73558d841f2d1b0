#include "widgets/app/inf-recovery-dialog.h"

#include "widgets/inf-message-dialog.h"

#include <glib/gi18n.h>

static void
on_copy_clicked (GtkButton *button, GtkLabel *key)
{
  gdk_clipboard_set_text (gtk_widget_get_clipboard (GTK_WIDGET (button)), gtk_label_get_text (key));
}

/* Pressing Escape by habit must not lose the key. */
static gboolean
on_key_pressed (GtkEventControllerKey *controller, guint key)
{
  return key == GDK_KEY_Escape;
}

static void
on_saved (GtkWidget *parent)
{
  gtk_widget_activate_action (parent, "win.invite", NULL);
}

/* Shows the recovery key of a new grid, which the app does not store, and then the Invite dialog.
 */
void
inf_recovery_dialog_show (GtkWindow *parent, const char *recovery_key)
{
  AdwMessageDialog *dialog = inf_message_dialog_new (
      parent, _ ("Save the Recovery Key"),
      _ ("You need this key if an administrator’s node is lost or stolen. Keep it secret, and not "
         "on this node. It will not be shown again."));
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_VERTICAL, 12);
  GtkWidget *key = g_object_new (GTK_TYPE_LABEL, "label", recovery_key, "selectable", TRUE, "wrap",
                                 TRUE, "max-width-chars", 25, "justify", GTK_JUSTIFY_CENTER, NULL);
  GtkWidget *copy = gtk_button_new_with_mnemonic (_ ("_Copy Key"));
  GtkEventController *keys = gtk_event_controller_key_new ();

  gtk_widget_add_css_class (key, "monospace");
  gtk_widget_set_halign (copy, GTK_ALIGN_CENTER);
  g_signal_connect (copy, "clicked", G_CALLBACK (on_copy_clicked), key);
  gtk_box_append (GTK_BOX (box), key);
  gtk_box_append (GTK_BOX (box), copy);
  adw_message_dialog_set_extra_child (dialog, box);
  adw_message_dialog_add_response (dialog, "close", _ ("I _Saved the Key"));
  g_signal_connect_object (dialog, "response", G_CALLBACK (on_saved), parent, G_CONNECT_SWAPPED);
  gtk_event_controller_set_propagation_phase (keys, GTK_PHASE_CAPTURE);
  g_signal_connect (keys, "key-pressed", G_CALLBACK (on_key_pressed), NULL);
  gtk_widget_add_controller (GTK_WIDGET (dialog), keys);
  gtk_window_set_focus (GTK_WINDOW (dialog), copy);
  gtk_window_present (GTK_WINDOW (dialog));
}
