#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/inf-job-context.h"
#include "grid/job/inf-job.h"
#include "grid/lease/inf-lease-outputs.h"
#include "grid/lease/inf-software-request.h"
#include "grid/software/inf-software.h"
#include "grid/submit/inf-job-stdin.h"
#include "grid/submit/plan/inf-plan.h"

#include <glib-object.h>

#define INF_TYPE_JOB_RUNNER (inf_job_runner_get_type ())
G_DECLARE_FINAL_TYPE (InfJobRunner, inf_job_runner, INF, JOB_RUNNER, GObject)

/**
 * InfJobResultStore:
 * @hold_inputs: takes ownership of the pins that keep a new job's input files in the store. The
 *   pins outlast the session and, while the job is unfinished, a restart
 * @release_inputs: frees those pins
 * @has_outputs: returns whether @add_outputs was called for @host since the job last chose hosts
 * @add_outputs: records a host's output files, which are verified objects in the store, and its
 *   signed list of them. The host deletes its copy afterwards. Hosts are added in any order
 * @save: builds the result from the recorded outputs. The task (transfer full) returns %TRUE when
 *   the result is on disk, or an error
 * @release_outputs: deletes the output files of a job whose result was not saved
 * @has_result: returns whether a result with this job name exists
 *
 * The interface that turns a job's output files into a saved result. Recorded outputs must survive
 * a crash.
 */
typedef struct
{
  void (*hold_inputs) (InfJob *job, InfStorePins *pins, gpointer user_data);
  void (*release_inputs) (InfJob *job, gpointer user_data);
  gboolean (*has_outputs) (InfJob *job, const InfJobHost *host, gpointer user_data);
  gboolean (*add_outputs) (InfJob *job, const InfJobHost *host, InfFileList *outputs,
                           GBytes *statement, gpointer user_data, GError **error);
  void (*save) (InfJob *job, GTask *task, gpointer user_data);
  void (*release_outputs) (InfJob *job, gpointer user_data);
  gboolean (*has_result) (const char *name, gpointer user_data);
  gpointer user_data;
} InfJobResultStore;

/**
 * InfJobRunner:
 *
 * Performs the actions of a job's state machine and feeds the results back as events.
 *
 * Signals:
 * `changed`: something other than the log changed; at most ten times a second, except for state
 * changes
 * `log-grew`: at most ten times a second
 * `slots-changed`: the job needs, acquired or released slots
 * `hosts-unreachable` (InfPeerId *one, InfPeerId *other): two of its hosts cannot reach each other
 * `finished`: the job reached its final state; emitted once
 */

InfJobRunner *inf_job_runner_new (InfJobContext *context, InfJob *job,
                                  const InfJobResultStore *result_store);

void inf_job_runner_take_stdin (InfJobRunner *runner, InfJobStdin *in);

InfJob *inf_job_runner_get_job (InfJobRunner *runner);
gint64 inf_job_runner_get_time_in_state_us (InfJobRunner *runner);
guint64 inf_job_runner_get_log_size_bytes (InfJobRunner *runner);
char *inf_job_runner_dup_log_path (const InfJobContext *context, const InfJob *job);

void inf_job_runner_list_files_async (InfJobRunner *runner, GAsyncReadyCallback callback,
                                      gpointer user_data);
GVariant *inf_job_runner_list_files_finish (GAsyncResult *result, GError **error);
void inf_job_runner_read_file_async (InfJobRunner *runner, const char *host, const char *path,
                                     guint64 offset, GAsyncReadyCallback callback,
                                     gpointer user_data);
GBytes *inf_job_runner_read_file_finish (GAsyncResult *result, GError **error);

void inf_job_runner_serve_software (InfJobRunner *runner, InfLinkCall *call,
                                    const InfSoftwareRequest *request);

gboolean inf_job_runner_tolerates_outage (InfJobRunner *runner);
gboolean inf_job_runner_wants_hosts (InfJobRunner *runner);
gboolean inf_job_runner_holds_slots (InfJobRunner *runner, const InfJobHost *host);
void inf_job_runner_follow_plan (InfJobRunner *runner, InfPlan *plan);

void inf_job_runner_begin (InfJobRunner *runner, InfJobEventType type);
void inf_job_runner_cancel (InfJobRunner *runner, const char *reason);
gboolean inf_job_runner_is_waiting (InfJobRunner *runner);
void inf_job_runner_node_stopping (InfJobRunner *runner, const char *reason);
void inf_job_runner_suspend (InfJobRunner *runner);
void inf_job_runner_hosts_changed (InfJobRunner *runner);
void inf_job_runner_host_lost (InfJobRunner *runner, const InfPeerId *peer_id, gboolean is_dead,
                               const char *detail);
