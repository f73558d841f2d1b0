#pragma once

#include "libinfinity/views/inf-array-view.h"
#include "libinfinity/views/inf-cause.h"
#include "libinfinity/views/inf-job-state.h"
#include "libinfinity/views/inf-network-use.h"
#include "libinfinity/views/inf-notice-list-view.h"
#include "libinfinity/views/inf-notices.h"
#include "libinfinity/views/inf-progress-line.h"
#include "libinfinity/views/inf-software-view.h"

/* The most jobs in one call of Jobs1.RemoveMany. */
#define INF_JOBS_MAX_REMOVED 100

/* A job's use of one host. */
typedef struct
{
  const char *id;
  const char *name;
  const char *address;
  guint slots;
  guint cores;
  guint64 price;
  guint64 spent;
  gint64 cpu_milli;
  gboolean is_idle;
  gint64 memory_used_bytes;
  gint64 network_bytes_s;
  InfNetworkUse network;
  gint64 run_us;
  gint64 paid_us;
} InfUsageView;

typedef struct
{
  const char *host;
  guint64 spent;
} InfHostCostView;

typedef struct
{
  InfJobState state;
  gint64 begin_unix;
  gint64 end_unix;
} InfStateTimesView;

/* Whether a job's outputs have reached the user. */
typedef enum
{
  INF_DELIVERY_COMPLETE,
  INF_DELIVERY_WITHHELD,
  INF_DELIVERY_INCOMPLETE,
} InfDelivery;

/* What keeps an active job from going on. Screens show it in place of the state. */
typedef enum
{
  INF_JOB_CONDITION_NONE,
  INF_JOB_CONDITION_SUSPENDED,
  INF_JOB_CONDITION_UNREACHABLE,
  INF_JOB_CONDITION_CANCELLING,
} InfJobCondition;

extern const char *const inf_job_condition_names[]; /* ends with NULL */

/* A job that this node has submitted. */
typedef struct
{
  const char *id;
  const char *name;
  const char *program;
  InfJobState state;
  InfJobCondition condition;
  const char *reason;
  const char *unusable_hosts;
  InfCause *cause; /* NULL if there is none, or if it is unknown */
  InfRemedy remedy;
  InfCause *restart_cause; /* likewise */
  const char *failure;
  double progress;
  const char *progress_text;
  double transfer_progress;
  gboolean is_blocked;
  const char *summary;
  const char *answer;
  const char *answer_label;
  int exit_status;
  guint n_nodes;
  char **hosts;
  GPtrArray *usage; /* of InfUsageView */
  const char *network;
  gboolean is_unencrypted;
  guint64 price;
  guint64 spent;
  GPtrArray *host_costs; /* of InfHostCostView */
  guint64 worst_case;
  guint64 time_limit_us;
  gint64 elapsed_us;
  gint64 kept_us;
  gint64 earlier_us;
  gint64 suspended_us;
  gboolean is_near_time_limit;
  gboolean can_extend;
  gboolean can_retry;
  guint64 prepaid_us;
  gint64 paid_until_unix;
  InfSoftwareView software;
  gboolean has_software;
  InfArrayView array;
  gboolean is_array;
  InfStepCounts workflow;
  gboolean is_workflow;
  InfArrayView steps;
  gint64 submitted_unix;
  gint64 started_unix;
  gint64 finished_unix;
  GPtrArray *state_times; /* of InfStateTimesView */
  guint attempt;
  gint64 checkpoint_unix;
  const char *checkpoint_text;
  const char *result;
  const char *save_error;
  const char *to;
  const char *copied_to;
  char **output_folders;
  guint n_output_folders;
  GPtrArray *notices;
  const char *outcome_text;
  GPtrArray *notice_lists; /* of InfNoticeListView */
  const char *submission_text;
  char **unsent_variables;
  const char *slurm_job_id;
  InfDelivery delivery;
  guint n_delivered;
  guint64 delivered_bytes;
  guint n_offered;
  gboolean awaits_answer;
  guint64 log_bytes;
  char **skipped;
  guint n_skipped;
  guint n_skipped_named;
  char **missed_paths;
  char **missed_software;
  guint64 divided_bytes;
  gboolean is_refreshed;
  char **changed;
  guint n_changed;
  char **failed_outputs;
  guint n_failed_outputs;
  const char *command;
  const char *folder;
  gboolean uses_mpi;
  guint64 cpu_us;
  guint64 reserved_cpu_us;
  guint n_cores;
  guint n_gpus;
  const char *gpu_model;
  guint64 peak_memory_bytes;
  guint64 memory_limit_bytes;
  const char *git_head;
  const char *project;
} InfJobView;

/* A file of a running job. */
typedef struct
{
  const char *name;
  guint64 size_bytes;
  const char *host;
  gint64 modified_unix;
  const char *task;
} InfJobFileView;

extern const InfRecordType inf_usage_view_type, inf_host_cost_view_type, inf_state_times_view_type,
    inf_job_view_type, inf_job_summary_type, inf_job_file_view_type;

const InfArrayView *inf_job_view_get_tasks (const InfJobView *job);
char *inf_job_view_describe_failed_outputs (const InfJobView *job);
char *inf_job_view_describe_workflow (const InfJobView *job);
const char *inf_job_view_get_state_name (const InfJobView *job);
gint64 inf_job_view_get_attempt_us (const InfJobView *job);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobView, inf_record_unref)
