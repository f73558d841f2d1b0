#pragma once

#include "discovery/files/inf-store.h"
#include "grid/inf-job-context.h"
#include "grid/software/inf-software.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <gio/gio.h>

gboolean inf_job_needs_check (const InfJobSpec *spec, InfSoftware *software, GError **error);
void inf_job_needs_find_async (const InfJobSpec *spec, const InfJobFindings *findings,
                               InfJobContext *context, GBytes *snapshot,
                               GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_job_needs_find_finish (GAsyncResult *result, gboolean *ret_needs_mpi,
                                    gboolean *ret_uses_mpi, InfSoftware **ret_software,
                                    GError **error);
