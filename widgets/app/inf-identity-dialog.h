#pragma once

#include <gtk/gtk.h>

/**
 * InfIdentityDialogFunc:
 * @bytes: (nullable): the contents of the file
 * @passphrase: (nullable): the passphrase that the user entered
 * @problem: (nullable): an error message, in which case @bytes and @passphrase are %NULL
 *
 * Not called if the user cancels.
 */
typedef void (*InfIdentityDialogFunc) (gpointer owner, GBytes *bytes, const char *passphrase,
                                       const char *problem);

/**
 * InfIdentityDialogDone:
 * @problem: (nullable): an error message, or %NULL on success
 */
typedef void (*InfIdentityDialogDone) (gpointer owner, const char *problem);

void inf_identity_dialog_open (GtkWindow *parent, InfIdentityDialogFunc func, GObject *owner);
void inf_identity_dialog_save (GtkWindow *parent, GBytes *bytes, const char *name,
                               InfIdentityDialogDone done, GObject *owner);
