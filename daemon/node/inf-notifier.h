#pragma once

#include "grid/submit/inf-job-queue.h"
#include "libinfinity/views/host/inf-settings.h"

#define INF_TYPE_NOTIFIER (inf_notifier_get_type ())
G_DECLARE_FINAL_TYPE (InfNotifier, inf_notifier, INF, NOTIFIER, GObject)

InfNotifier *inf_notifier_new (InfJobQueue *jobs, const InfSettings *settings,
                               const char *state_dir);
void inf_notifier_stop (InfNotifier *self);
