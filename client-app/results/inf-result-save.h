#pragma once

#include "client-app/files/inf-copy-op.h"

#include <gtk/gtk.h>

/**
 * InfResultSaveDone:
 * @owner: who asked
 * @place: (nullable): the file or folder where it is now
 * @error: (nullable): why it is not there; %INF_ERROR_CANCELLED when that was wanted
 *
 * Both are %NULL if a dialog reports the outcome. Called again if the person chooses to overwrite
 * files. Not called when the person changes their mind.
 */
typedef void (*InfResultSaveDone) (gpointer owner, const char *place, GError *error);

/**
 * InfResultSaveBegun:
 * @owner: who asked
 * @copying: how far it is; until it is done
 *
 * Called when a place was chosen, and infinityd is at work.
 */
typedef void (*InfResultSaveBegun) (gpointer owner, InfCopyOp *copying);

void inf_result_save_outputs (GtkWidget *owner, InfService *service, const char *result,
                              const char *const *outputs, InfResultSaveBegun begun,
                              InfResultSaveDone done);
void inf_result_save_archive (GtkWidget *owner, InfService *service, const char *result,
                              const char *ending, InfResultSaveBegun begun, InfResultSaveDone done);
