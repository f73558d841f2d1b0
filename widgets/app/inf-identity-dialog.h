#pragma once

#include <gtk/gtk.h>

/**
 * InfIdentityDialogFunc:
 * @owner: who asked
 * @bytes: (nullable): what the file holds
 * @passphrase: (nullable): what seals it
 * @problem: (nullable): instead of both, why there is nothing
 *
 * Not called when the person changes their mind.
 */
typedef void (*InfIdentityDialogFunc) (gpointer owner, GBytes *bytes, const char *passphrase,
                                       const char *problem);

/**
 * InfIdentityDialogDone:
 * @owner: who asked
 * @problem: (nullable): why it is not stored
 */
typedef void (*InfIdentityDialogDone) (gpointer owner, const char *problem);

void inf_identity_dialog_open (GtkWindow *parent, InfIdentityDialogFunc func, GObject *owner);
void inf_identity_dialog_save (GtkWindow *parent, GBytes *bytes, const char *name,
                               InfIdentityDialogDone done, GObject *owner);
