#pragma once

#include "client-app/inf-client-model.h"
#include "libinfinity/client/inf-copy-op.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <gtk/gtk.h>

/* @is_approved: whether a yes was saved, so that the caller should try again. Otherwise, the user
 *   has cancelled or has seen the error */
typedef void (*InfOfferDialogDone) (gboolean is_approved, gpointer user_data);

gboolean inf_offer_dialog_is_needed (const GError *error);
InfCopyOp *inf_offer_dialog_begin (GtkWidget *parent, InfClientModel *model, const InfJobSpec *spec,
                                   InfOfferDialogDone done, gpointer user_data);
void inf_offer_dialog_begin_missing (GtkWidget *parent, InfClientModel *model,
                                     const InfJobSpec *spec, const char *id,
                                     InfOfferDialogDone done, gpointer user_data);
