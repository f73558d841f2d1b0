#pragma once

#include "grid/software/inf-software.h"
#include "grid/submit/lease/inf-lease-clients.h"
#include "grid/submit/run/inf-log-file.h"
#include "grid/submit/run/inf-stdin.h"
#include "grid/submit/task/inf-step-table.h"

/**
 * InfJobProgram:
 *
 * Manages a job's program from launch to exit, including its log and its standard input.
 */
#define INF_TYPE_JOB_PROGRAM (inf_job_program_get_type ())
G_DECLARE_FINAL_TYPE (InfJobProgram, inf_job_program, INF, JOB_PROGRAM, GObject)

InfJobProgram *inf_job_program_new (InfJobHosts *hosts, const char *log_path, InfJobStdin *in);

void inf_job_program_announce (InfJobProgram *self, const char *message);
InfJobLog *inf_job_program_get_log (InfJobProgram *self);
InfStepTable *inf_job_program_get_steps (InfJobProgram *self);
InfJobNetMember *inf_job_program_get_net_member (InfJobProgram *self);
gboolean inf_job_program_can_repeat_stdin (InfJobProgram *self);
guint64 inf_job_program_get_log_size_bytes (InfJobProgram *self);
void inf_job_program_close_stdin (InfJobProgram *self);

void inf_job_program_prepare (InfJobProgram *self, InfSoftware *software, gboolean needs_mpi);
void inf_job_program_launch (InfJobProgram *self);
void inf_job_program_attach (InfJobProgram *self);
void inf_job_program_terminate (InfJobProgram *self, const InfJobAction *action);
void inf_job_program_stop (InfJobProgram *self);
void inf_job_program_reset (InfJobProgram *self);
