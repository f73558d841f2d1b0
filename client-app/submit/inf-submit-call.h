#pragma once

#include "client-app/files/inf-copying.h"
#include "client-app/inf-client-model.h"

InfCopying *inf_submit_call_begin (InfClientModel *model, GVariant *spec, InfCopyingDone done,
                                   gpointer user_data);
const char *inf_submit_call_report (InfClientModel *model, GVariant *reply, GError *error);
