#pragma once

/* Shared by infinityd and the static helpers in the sandbox, so it must not use GLib. */

#include "common/inf-step-wire.h"
#include "grid/software/inf-launch-paths.h"

#include <stdint.h>

#define INF_STEP_PATH "/infinity/step"
#define INF_TEE_PATH "/infinity/tee"
#define INF_MPI_LIBRARY_PATH "/infinity/mpi.so"
#define INF_TEE_LOG_PATH "/infinity/log"
/* A FIFO. A plain job that has failed writes the Unix time in microseconds of its last file there,
 * then a space and the file's path. See inf-last-file.h. */
#define INF_LAST_FILE_PATH "/infinity/last-file"
#define INF_LAST_FILE_MAX_BYTES 199

#define INF_STEP_HOST_FILE INF_STEP_DIR "/hosts"
#define INF_STEP_SESSION_DIR INF_STEP_DIR "/session"
/* Followed by the number of a launch, exists once one of its ranks has called a launcher. */
#define INF_STEP_MARKER_FILE INF_STEP_DIR "/launcher-called"
/* Exists on the host that runs a job script. */
#define INF_STEP_SCRIPT_FILE INF_STEP_DIR "/script"
/* The InfStepRankRecord items of this host. While a rank runs, it holds a read lock on the byte
 * whose offset is the number of its launch. */
#define INF_STEP_RANKS_FILE INF_STEP_DIR "/ranks"

/* Set on all hosts of a workflow, to the first step id of this attempt. */
#define INF_STEP_WORKFLOW_VARIABLE "INFINITY_WORKFLOW"
/* In a workflow's working directory: its steps, once the command has exited. If an attempt finds
 * this file, it runs the unfinished steps instead of the command. */
#define INF_STEP_QUEUE_FILE ".infinity-steps"
/* A workflow's queue reports each changed step in the job's standard output, in one line:
 *
 *   @infinity step POSITION ID STATE STATUS MICROSECONDS␤HOSTS␤NAME␤ERROR LINE␤ERROR LINE…
 *
 * POSITION counts the steps from 0, and STATE is that of an array task. After a failure, "AGE AGE
 * PATH" follows MICROSECONDS: how long before the end the step wrote its last error line and its
 * last file, and that file if it is known. After a success, the lines are its last output. */
#define INF_STEP_REPORT_SEPARATOR "␤"
#define INF_STEP_MAX_QUEUED 1000000
/* In a workflow's step: the lines of its host file, separated by commas, and its private files. */
#define INF_STEP_HOSTS_VARIABLE "INFINITY_STEP_HOSTS"
#define INF_STEP_DIR_VARIABLE "INFINITY_STEP_DIR"
/* The job's name in commands such as `infinity job extend`. */
#define INF_STEP_JOB_NAME_VARIABLE "INFINITY_JOB_NAME"

/* The absolute path from a job script's --chdir. */
#define INF_STEP_CHDIR_VARIABLE "INFINITY_CHDIR"
/* The value of its --signal. */
#define INF_STEP_SIGNAL_VARIABLE "INFINITY_SIGNAL"
/* The microseconds from the script's start until its SIGTERM. */
#define INF_STEP_LIMIT_VARIABLE "INFINITY_LIMIT_US"
/* If set, the job's controls are one line with the current value of that limit. */
#define INF_STEP_EXTENSIBLE_VARIABLE "INFINITY_EXTENSIBLE"
/* For scontrol and squeue: the time limit that a script or step has requested, or 0 for none, and
 * the absolute paths of the script and its output files. */
#define INF_STEP_REQUESTED_LIMIT_VARIABLE "INFINITY_REQUESTED_LIMIT_S"
#define INF_STEP_SCRIPT_PATH_VARIABLE "INFINITY_SCRIPT_PATH"
#define INF_STEP_OUTPUT_PATH_VARIABLE "INFINITY_SCRIPT_OUTPUT"
#define INF_STEP_ERROR_PATH_VARIABLE "INFINITY_SCRIPT_ERROR"
/* The numbers of all of the job's cards, such as "0,1". */
#define INF_STEP_GPUS_VARIABLE "INFINITY_JOB_GPUS"
/* If set, srun and sbatch ignore requests for GPUs. */
#define INF_STEP_IGNORE_GPUS_VARIABLE "INFINITY_IGNORE_GPUS"

/* The number of the launcher call that a process belongs to. */
#define INF_STEP_LAUNCH_VARIABLE "INFINITY_RUN"
/* ADDRESS:PORT of the srun that collects a task's output. */
#define INF_STEP_OUTPUT_VARIABLE "INFINITY_OUTPUT"
/* Set for the tasks of "srun --unbuffered", whose standard output is a terminal. */
#define INF_STEP_UNBUFFERED_VARIABLE "SLURM_UNBUFFEREDIO"

/* Notices on a job script's standard error, which must not be taken for the program's error. */
#define INF_STEP_RANK_NOTICE "srun: task "
#define INF_STEP_MODULE_NOTICE                                                                     \
  "module: ignored, because the job uses the software of the submitting node"
/* ADDRESS:PORT of the launcher's supervisor, to which a failed rank connects. */
#define INF_STEP_SUPERVISOR_VARIABLE "INFINITY_SUPERVISOR"
/* If set, a failed rank then waits. It hides its failure from the launcher if it receives a byte.
 */
#define INF_STEP_INDEPENDENT_VARIABLE "INFINITY_INDEPENDENT"
/* The ranks' OMP_NUM_THREADS in a job script, unless the user has chosen one. */
#define INF_STEP_THREADS_VARIABLE "INFINITY_RANK_THREADS"
/* The script's own initial OMP_NUM_THREADS. A rank that inherits it gets the above instead. */
#define INF_STEP_SCRIPT_THREADS_VARIABLE "INFINITY_SCRIPT_THREADS"
/* If set, a job script's mpirun may use more slots than the job has tasks, even without -n. */
#define INF_STEP_ALL_SLOTS_VARIABLE "INFINITY_ALL_SLOTS"
/* Set for a job's only process: the widths of the terminals for its standard output and error,
 * separated by a space. 0 selects a pipe. */
#define INF_STEP_COLUMNS_VARIABLE "INFINITY_COLUMNS"
/* The real mpiexec, for a job script's commands. */
#define INF_STEP_LAUNCHER_VARIABLE "INFINITY_LAUNCHER"
/* Only in INF_STEP_SETUP: the text of INF_STEP_FUNCTIONS_FILE. */
#define INF_STEP_FUNCTIONS_VARIABLE "INFINITY_FUNCTIONS"
/* Holds OMPI_MCA_schizo while a job script runs. */
#define INF_STEP_SCHIZO_VARIABLE "INFINITY_SCHIZO"
/* The name of the processes that run launchers. They and their helpers get no SIGTERM. */
#define INF_STEP_LAUNCHER_NAME "infinity-launch"

/* A name for the first host that mpiexec does not recognize as its own. If the host file starts
 * with it, the first host runs a step server too, and a comment line gives the host's address. */
#define INF_STEP_FIRST_HOST_ALIAS "first-host"
#define INF_STEP_FIRST_HOST_ADDRESS "10.77.0.2"

#define INF_STEP_PORT 7851
#define INF_STEP_QUEUE_PORT 7855
#define INF_STEP_MAX_FRAME_BYTES (2 * 1024 * 1024)

/* Added to the exit status, 128 + N, of a rank that signal N has killed. */
#define INF_STEP_SIGNALED 256

/* @value: the rank's exit status if it @has_exited, otherwise the number of ranks in its launch
 * @pmix_port: the port of Open MPI's daemon, to which MPI_Init() connects; or 0 */
typedef struct
{
  uint32_t launch;
  uint32_t has_exited;
  uint32_t value;
  uint32_t pmix_port;
} InfStepRankRecord;
