#include "widgets/app/inf-leave-dialog.h"

#include "widgets/inf-message-dialog.h"

#include <adwaita.h>
#include <glib/gi18n.h>

static void
on_response (AdwMessageDialog *dialog, const char *response, gpointer user_data)
{
  InfLeaveFunc leave = g_object_get_data (G_OBJECT (dialog), "leave");

  if (!g_str_equal (response, "cancel"))
    leave (user_data, response);
}

/**
 * inf_leave_confirm:
 * @body: describes the running jobs and the effect of stopping them
 * @leave: called unless the user cancels or @window is destroyed first
 *
 * Asks whether to finish or stop running jobs before disconnecting or signing out.
 */
void
inf_leave_confirm (GtkWindow *window, const char *heading, const char *body, InfLeaveFunc leave)
{
  AdwMessageDialog *dialog = inf_message_dialog_new (window, heading, body);

  g_object_set_data (G_OBJECT (dialog), "leave", leave);
  adw_message_dialog_add_responses (dialog, "cancel", _ ("_Cancel"), "stop", _ ("_Stop Now"),
                                    "finish", _ ("_Let Jobs Finish"), NULL);
  adw_message_dialog_set_response_appearance (dialog, "stop", ADW_RESPONSE_DESTRUCTIVE);
  adw_message_dialog_set_response_appearance (dialog, "finish", ADW_RESPONSE_SUGGESTED);
  adw_message_dialog_set_default_response (dialog, "finish");
  adw_message_dialog_set_close_response (dialog, "cancel");
  g_signal_connect_object (dialog, "response", G_CALLBACK (on_response), window, 0);
  gtk_window_present (GTK_WINDOW (dialog));
}
