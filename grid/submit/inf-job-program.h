#pragma once

#include "grid/software/inf-software.h"
#include "grid/submit/inf-job-log.h"
#include "grid/submit/inf-job-notifier.h"
#include "grid/submit/inf-job-stdin.h"
#include "grid/submit/inf-lease-client.h"

/**
 * InfJobProgram:
 *
 * Manages a job's program from launch to exit, including its log and its standard input.
 */
typedef struct _InfJobProgram InfJobProgram;

/**
 * InfJobProgramFuncs:
 * @handle: passes an event to the job
 * @get_client: returns the lease client for one of the job's current hosts, or %NULL
 * @need_client: like @get_client, but also restores a lease from before a node restart
 * @get_cancellable: returns the cancellable for new calls
 */
typedef struct
{
  void (*handle) (gpointer owner, const InfJobEvent *event);
  InfLeaseClient *(*get_client) (gpointer owner, const InfPeerId *host);
  InfLeaseClient *(*need_client) (gpointer owner, const InfJobHost *host);
  GCancellable *(*get_cancellable) (gpointer owner);
} InfJobProgramFuncs;

InfJobProgram *inf_job_program_new (InfJobContext *context, InfJob *job, InfJobNotifier *notifier,
                                    const InfJobProgramFuncs *funcs, GObject *owner);
void inf_job_program_free (InfJobProgram *self);

InfJobLog *inf_job_program_get_log (InfJobProgram *self);
gboolean inf_job_program_can_repeat_stdin (InfJobProgram *self);
guint64 inf_job_program_get_log_size_bytes (InfJobProgram *self);
gboolean inf_job_program_open_log (InfJobProgram *self, const char *path, GError **error);
void inf_job_program_take_stdin (InfJobProgram *self, InfJobStdin *in);

void inf_job_program_prepare (InfJobProgram *self, GPtrArray *participants, InfSoftware *software,
                              gboolean needs_mpi);
void inf_job_program_launch (InfJobProgram *self);
void inf_job_program_terminate (InfJobProgram *self, const InfJobAction *action);
void inf_job_program_stop (InfJobProgram *self);
void inf_job_program_drop_launcher (InfJobProgram *self);
void inf_job_program_reset (InfJobProgram *self);
