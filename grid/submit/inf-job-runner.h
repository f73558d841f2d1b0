#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/inf-job-context.h"
#include "grid/job/inf-job.h"
#include "grid/lease/inf-lease-outputs.h"
#include "grid/submit/inf-job-stdin.h"
#include "grid/submit/plan/inf-plan.h"

#include <glib-object.h>

#define INF_TYPE_JOB_RUNNER (inf_job_runner_get_type ())
G_DECLARE_FINAL_TYPE (InfJobRunner, inf_job_runner, INF, JOB_RUNNER, GObject)

/**
 * InfJobKeeper:
 * @hold_inputs: takes the pins (transfer full) of a new job's snapshot. They outlast the session
 * and, for a job that has not ended, a restart
 * @release_inputs: frees them
 * @has: whether @take has had what @host brought home in the job's present round
 * @take: writes down what @host's part of the job left behind: outputs, of which the files are
 *   verified objects in the store, and the host's signed list of them. The host forgets it after
 *   that. Hosts come in any order
 * @keep: makes the result of all that, for a job that nothing else is to be done for. The task
 *   (transfer full) returns %TRUE when the disk has it, or why it can't be written
 * @has_result: whether a result with this job name exists
 * @user_data: for all
 *
 * Who makes results of what jobs leave behind. It has to know after a crash what it was given.
 */
typedef struct
{
  void (*hold_inputs) (InfJob *job, InfStorePins *pins, gpointer user_data);
  void (*release_inputs) (InfJob *job, gpointer user_data);
  gboolean (*has) (InfJob *job, const InfJobHost *host, gpointer user_data);
  gboolean (*take) (InfJob *job, const InfJobHost *host, InfFileList *outputs, GBytes *statement,
                    gpointer user_data, GError **error);
  void (*keep) (InfJob *job, GTask *task, gpointer user_data);
  gboolean (*has_result) (const char *name, gpointer user_data);
  gpointer user_data;
} InfJobKeeper;

/**
 * InfJobRunner:
 *
 * Takes the actions that a job's core orders, and tells it what came of them.
 *
 * Signals:
 * `changed`: anything of the job but its log; ten times a second at most, but for new states
 * `log-grew`: as often
 * `slots-changed`: the job wants slots, has got them, or needs them no more
 * `hosts-apart` (InfPeerId *one, InfPeerId *other): two of its hosts can't reach each other
 * `finished`: the job is in its final state; once
 */

InfJobRunner *inf_job_runner_new (InfJobContext *context, InfJob *job, const InfJobKeeper *keeper);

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

gboolean inf_job_runner_bears_silence (InfJobRunner *runner);
gboolean inf_job_runner_wants_hosts (InfJobRunner *runner);
gboolean inf_job_runner_holds_slots (InfJobRunner *runner, const InfJobHost *host);
void inf_job_runner_follow_plan (InfJobRunner *runner, InfPlan *plan);

void inf_job_runner_begin (InfJobRunner *runner, InfJobEventType type);
void inf_job_runner_cancel (InfJobRunner *runner, const char *reason);
gboolean inf_job_runner_is_waiting (InfJobRunner *runner);
void inf_job_runner_node_stops (InfJobRunner *runner, const char *how);
void inf_job_runner_rest (InfJobRunner *runner);
void inf_job_runner_hosts_changed (InfJobRunner *runner);
void inf_job_runner_host_lost (InfJobRunner *runner, const InfPeerId *peer_id, gboolean is_dead,
                               const char *how);
