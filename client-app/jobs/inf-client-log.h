#pragma once

#include "libinfinity/client/inf-service.h"
#include "widgets/log/inf-log-view.h"

typedef struct _InfClientLog InfClientLog;

InfClientLog *inf_client_log_new (InfService *service, const char *job, guint64 size_bytes,
                                  InfLogView *view, GtkLabel *banner_label);
void inf_client_log_free (InfClientLog *self);
