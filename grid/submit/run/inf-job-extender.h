#pragma once

#include "grid/submit/lease/inf-lease-clients.h"

#define INF_TYPE_JOB_EXTENDER (inf_job_extender_get_type ())
G_DECLARE_FINAL_TYPE (InfJobExtender, inf_job_extender, INF, JOB_EXTENDER, GObject)

/**
 * InfJobExtender:
 *
 * Raises the time limit of a plain job.
 */

InfJobExtender *inf_job_extender_new (InfJobDriver *driver);
void inf_job_extender_set_hosts (InfJobExtender *self, InfLeaseClients *hosts);
void inf_job_extender_extend_async (InfJobExtender *self, guint64 extra_us,
                                    GCancellable *cancellable, GAsyncReadyCallback callback,
                                    gpointer user_data);
gboolean inf_job_extender_extend_finish (GAsyncResult *result, GError **error);
