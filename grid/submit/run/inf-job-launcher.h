#pragma once

#include "grid/software/inf-software.h"
#include "grid/submit/driver/inf-run-driver.h"
#include "grid/submit/job/inf-job.h"
#include "grid/submit/lease/inf-lease-client.h"

#include <gio/gio.h>

#define INF_TYPE_JOB_LAUNCHER (inf_job_launcher_get_type ())
G_DECLARE_FINAL_TYPE (InfJobLauncher, inf_job_launcher, INF, JOB_LAUNCHER, GObject)

/**
 * InfJobLauncher:
 *
 * Runs one attempt of a job: the job's command on the first host, and a step server on each of the
 * others. A channel to each host carries the command. The output and the exit status come from the
 * hosts' spools.
 *
 * Signals:
 *
 * `output` (GBytes *data, gboolean is_error): the program wrote to standard output or, if is_error
 * is set, to standard error
 *
 * `timed` (const InfSpoolFrame *frame): an untrusted %INF_SPOOL_TIME or %INF_SPOOL_LAST_FILE
 *
 * `output-lost`: the host has dropped some of that output
 *
 * `event` (const InfJobEvent *event): all hosts have started, or one host failed or was lost
 */

InfJobLauncher *inf_job_launcher_new (InfRunDriver *driver, InfSoftware *software,
                                      gboolean needs_mpi);

void inf_job_launcher_run_async (InfJobLauncher *launcher, GPtrArray *clients, gboolean has_stdin,
                                 GAsyncReadyCallback callback, gpointer user_data);
void inf_job_launcher_attach_async (InfJobLauncher *launcher, GPtrArray *clients,
                                    GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_job_launcher_run_finish (InfJobLauncher *launcher, GAsyncResult *result,
                                      int *ret_wait_status, GError **error);

gboolean inf_job_launcher_has_lost_host (InfJobLauncher *launcher);
void inf_job_launcher_stop (InfJobLauncher *launcher);
void inf_job_launcher_detach (InfJobLauncher *launcher);
