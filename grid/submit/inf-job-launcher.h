#pragma once

#include "grid/job/inf-job.h"
#include "grid/mpi/inf-agent-server.h"
#include "grid/mpi/inf-open-mpi.h"
#include "grid/sandbox/inf-sandbox.h"

#include <gio/gio.h>

#define INF_TYPE_JOB_LAUNCHER (inf_job_launcher_get_type ())
G_DECLARE_FINAL_TYPE (InfJobLauncher, inf_job_launcher, INF, JOB_LAUNCHER, GObject)

/**
 * InfJobLauncher:
 *
 * Runs `mpiexec` for one attempt of a job, in its own sandbox on the submitter. That sandbox is
 * node 1 in the job's virtual network. A single process that does not use MPI needs neither
 * `mpiexec` nor this sandbox.
 *
 * Signals:
 *
 * `output` (GBytes *data, gboolean is_error): the program wrote to standard output or, if is_error
 * is set, to standard error
 */

InfJobLauncher *inf_job_launcher_new (InfJob *job, const InfOpenMpi *mpi, const char *work_dir,
                                      gboolean is_alone);

InfSandbox *inf_job_launcher_get_sandbox (InfJobLauncher *launcher);

void inf_job_launcher_prepare_async (InfJobLauncher *launcher, InfAgentFunc agent_func,
                                     gpointer agent_data, GCancellable *cancellable,
                                     GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_job_launcher_prepare_finish (InfJobLauncher *launcher, GAsyncResult *result,
                                          GError **error);

void inf_job_launcher_run_async (InfJobLauncher *launcher, int stdin_fd, GCancellable *cancellable,
                                 GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_job_launcher_run_finish (InfJobLauncher *launcher, GAsyncResult *result,
                                      int *ret_wait_status, GError **error);

void inf_job_launcher_stop_async (InfJobLauncher *launcher, GAsyncReadyCallback callback,
                                  gpointer user_data);
gboolean inf_job_launcher_stop_finish (InfJobLauncher *launcher, GAsyncResult *result,
                                       GError **error);
void inf_job_launcher_send_stdin_by_network (InfJobLauncher *launcher);
