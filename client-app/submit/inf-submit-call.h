#pragma once

#include "client-app/inf-client-model.h"
#include "libinfinity/client/inf-copy-op.h"
#include "libinfinity/spec/inf-job-spec.h"

InfCopyOp *inf_submit_call_begin (InfClientModel *model, const InfJobSpec *spec, InfCopyOpDone done,
                                  gpointer user_data);
const char *inf_submit_call_report (InfClientModel *model, GVariant *reply, GError *error);
