#pragma once

#include "grid/software/inf-software.h"
#include "grid/submit/lease/inf-lease-clients.h"
#include "grid/submit/run/inf-job-streams.h"

/**
 * InfJobProgram:
 *
 * Manages the program of a run from its launch to its exit.
 */
#define INF_TYPE_JOB_PROGRAM (inf_job_program_get_type ())
G_DECLARE_FINAL_TYPE (InfJobProgram, inf_job_program, INF, JOB_PROGRAM, GObject)

InfJobProgram *inf_job_program_new (InfLeaseClients *hosts, InfJobStreams *streams);

InfJobNetMember *inf_job_program_get_net_member (InfJobProgram *self);

void inf_job_program_prepare (InfJobProgram *self, InfSoftware *software, gboolean needs_mpi);
void inf_job_program_launch (InfJobProgram *self);
void inf_job_program_attach (InfJobProgram *self);
void inf_job_program_terminate (InfJobProgram *self, const InfJobAction *action);
void inf_job_program_stop (InfJobProgram *self);
void inf_job_program_reset (InfJobProgram *self);
