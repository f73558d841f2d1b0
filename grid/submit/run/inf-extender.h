#pragma once

#include "grid/submit/run/inf-program.h"

#define INF_TYPE_JOB_EXTENDER (inf_job_extender_get_type ())
G_DECLARE_FINAL_TYPE (InfJobExtender, inf_job_extender, INF, JOB_EXTENDER, GObject)

/**
 * InfJobExtender:
 *
 * Raises a job's time limit, and writes a warning to its log when the limit is near.
 */

InfJobExtender *inf_job_extender_new (InfJobHosts *hosts, InfJobProgram *program);
void inf_job_extender_extend_async (InfJobExtender *self, guint64 extra_us,
                                    GCancellable *cancellable, GAsyncReadyCallback callback,
                                    gpointer user_data);
gboolean inf_job_extender_extend_finish (GAsyncResult *result, GError **error);
