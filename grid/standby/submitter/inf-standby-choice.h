#pragma once

#include "grid/inf-job-context.h"
#include "grid/standby/inf-standby-protocol.h"

/* @n_jobs: how many of the jobs it may hold */
typedef struct
{
  InfPeerId id;
  guint n_jobs;
  InfStandbyOffer offer;
} InfStandbyCandidate;

void inf_standby_choose_async (InfJobContext *context, GArray *candidates,
                               GCancellable *cancellable, GAsyncReadyCallback callback,
                               gpointer user_data);
InfStandbyCandidate *inf_standby_choose_finish (GAsyncResult *result);
