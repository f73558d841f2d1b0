#include "widgets/app/inf-identity-dialog.h"

#include "widgets/inf-message-dialog.h"

#include <adwaita.h>
#include <glib/gi18n.h>

#define MAX_BYTES (64 * 1024 * 1024)

/* File dialogs for importing and exporting an identity. */

typedef struct
{
  GtkWindow *parent; /* weak pointer, may be NULL */
  GObject *owner;
  InfIdentityDialogFunc func;
  InfIdentityDialogDone done;
  GBytes *bytes;
} Request;

static Request *
request_new (GtkWindow *parent, GObject *owner)
{
  Request *request = g_new0 (Request, 1);

  g_set_weak_pointer (&request->parent, parent);
  request->owner = g_object_ref (owner);
  return request;
}

static void
request_free (gpointer data)
{
  Request *request = data;

  g_clear_weak_pointer (&request->parent);
  g_object_unref (request->owner);
  g_clear_pointer (&request->bytes, g_bytes_unref);
  g_free (request);
}

static void
on_passphrase (AdwMessageDialog *dialog, const char *response, gpointer user_data)
{
  Request *request = user_data;
  GtkWidget *entry = adw_message_dialog_get_extra_child (dialog);

  /* Clear the focus before the dialog closes. Otherwise GTK 4.8 keeps the focused text widget
   * alive, and then accesses its destroyed parent entry. */
  gtk_window_set_focus (GTK_WINDOW (dialog), NULL);
  if (g_str_equal (response, "confirm"))
    request->func (request->owner, request->bytes, gtk_editable_get_text (GTK_EDITABLE (entry)),
                   NULL);
  request_free (request);
}

static void
prompt_for_passphrase (Request *request)
{
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      request->parent, _ ("Enter Passphrase"),
      _ ("The identity file is protected by a passphrase."), _ ("_Import"), ADW_RESPONSE_SUGGESTED);
  GtkWidget *entry = gtk_password_entry_new ();

  g_object_set (entry, "show-peek-icon", TRUE, "activates-default", TRUE, NULL);
  gtk_accessible_update_property (GTK_ACCESSIBLE (entry), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Passphrase"), -1);
  adw_message_dialog_set_extra_child (dialog, entry);
  g_signal_connect (dialog, "response", G_CALLBACK (on_passphrase), request);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_loaded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Request *request = user_data;
  g_autoptr (GError) error = NULL;

  request->bytes = g_file_load_bytes_finish (G_FILE (source), result, NULL, &error);
  if (request->bytes && g_bytes_get_size (request->bytes) <= MAX_BYTES)
    {
      prompt_for_passphrase (request);
      return;
    }
  request->func (request->owner, NULL, NULL,
                 error ? error->message : _ ("This file is too large to be an identity file."));
  request_free (request);
}

static void
on_opened (GtkNativeDialog *chooser, int response, gpointer user_data)
{
  g_autoptr (GFile) file = gtk_file_chooser_get_file (GTK_FILE_CHOOSER (chooser));

  if (response == GTK_RESPONSE_ACCEPT && file)
    g_file_load_bytes_async (file, NULL, on_loaded, user_data);
  else
    request_free (user_data);
  g_object_unref (chooser);
}

/**
 * inf_identity_dialog_open:
 *
 * Prompts for an identity file and its passphrase, then calls @func. Holds a reference to @owner
 * until then.
 */
void
inf_identity_dialog_open (GtkWindow *parent, InfIdentityDialogFunc func, GObject *owner)
{
  Request *request = request_new (parent, owner);
  GtkFileChooserNative *chooser = gtk_file_chooser_native_new (
      _ ("Import Identity"), parent, GTK_FILE_CHOOSER_ACTION_OPEN, _ ("_Open"), _ ("_Cancel"));

  request->func = func;
  gtk_native_dialog_set_modal (GTK_NATIVE_DIALOG (chooser), TRUE);
  g_signal_connect (chooser, "response", G_CALLBACK (on_opened), request);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

static void
on_stored (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Request *request = user_data;
  g_autoptr (GError) error = NULL;

  g_file_replace_contents_finish (G_FILE (source), result, NULL, &error);
  request->done (request->owner, error ? error->message : NULL);
  request_free (request);
}

static void
on_destination_chosen (GtkNativeDialog *chooser, int response, gpointer user_data)
{
  Request *request = user_data;
  g_autoptr (GFile) file = gtk_file_chooser_get_file (GTK_FILE_CHOOSER (chooser));

  /* The file is encrypted, but other users should still not be able to read it. */
  if (response == GTK_RESPONSE_ACCEPT && file)
    g_file_replace_contents_bytes_async (file, request->bytes, NULL, FALSE, G_FILE_CREATE_PRIVATE,
                                         NULL, on_stored, request);
  else
    request_free (request);
  g_object_unref (chooser);
}

/**
 * inf_identity_dialog_save:
 * @bytes: an exported identity
 * @name: the suggested file name
 * @done: called with the result, unless the user cancels
 * @owner: referenced until then
 *
 * Prompts for a destination and saves the identity there, readable only by the user.
 */
void
inf_identity_dialog_save (GtkWindow *parent, GBytes *bytes, const char *name,
                          InfIdentityDialogDone done, GObject *owner)
{
  Request *request = request_new (parent, owner);
  GtkFileChooserNative *chooser = gtk_file_chooser_native_new (
      _ ("Export Identity"), parent, GTK_FILE_CHOOSER_ACTION_SAVE, _ ("_Save"), _ ("_Cancel"));

  request->bytes = g_bytes_ref (bytes);
  request->done = done;
  gtk_file_chooser_set_current_name (GTK_FILE_CHOOSER (chooser), name);
  gtk_native_dialog_set_modal (GTK_NATIVE_DIALOG (chooser), TRUE);
  g_signal_connect (chooser, "response", G_CALLBACK (on_destination_chosen), request);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}
