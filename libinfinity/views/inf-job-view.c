#include "libinfinity/views/inf-job-view.h"

#include "common/inf-display.h"

#include <glib/gi18n.h>

static const InfField usage_fields[] = {
  { "id", INF_STRING (InfUsageView, id), .help = "The host's peer id" },
  { "name", INF_STRING (InfUsageView, name), .help = "Its name" },
  { "address", INF_STRING (InfUsageView, address), .help = "Its IP address, or empty" },
  { "slots", INF_UINT32 (InfUsageView, slots), .help = "The number of slots leased" },
  { "cores", INF_UINT32 (InfUsageView, cores), .help = "The number of cores of the machine" },
  { "price", INF_UINT64 (InfUsageView, price), .unit = INF_UNIT_MICROCREDITS,
    .help = "What the job pays it per second, averaged over all attempts" },
  { "spent", INF_UINT64 (InfUsageView, spent), .unit = INF_UNIT_MICROCREDITS,
    .help = "Its cost over all attempts" },
  { "cpu-milli", INF_INT64 (InfUsageView, cpu_milli), .initial = -1,
    .help = "The cores that the job uses there, times 1000; -1 if unknown or not running" },
  { "idle", INF_BOOLEAN (InfUsageView, is_idle),
    .help = "Whether the running job has had almost no processor time there for a minute" },
  { "memory-used", INF_INT64 (InfUsageView, memory_used_bytes), .initial = -1,
    .unit = INF_UNIT_BYTES,
    .help = "The memory that the job uses there; -1 if unknown or not running" },
  { "network-rate", INF_INT64 (InfUsageView, network_bytes_s), .initial = -1,
    .unit = INF_UNIT_BYTES_PER_SECOND,
    .help = "The traffic to and from the job's other hosts; -1 if unknown" },
  { "direct-sockets", INF_BOOLEAN (InfUsageView, network.has_direct),
    .help = "Whether a rank there has used a direct socket" },
  { "forward-reason", INF_ENUM (InfUsageView, network.reason, inf_forward_reason_names),
    .help = "Why connections were forwarded" },
  { "run-us", INF_INT64 (InfUsageView, run_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "How long the program has run in the last attempt" },
  { "paid-us", INF_INT64 (InfUsageView, paid_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The running time that `spent` pays for" },
};
const InfRecordType inf_usage_view_type
    = { "job usage", INF_FIELDS (InfUsageView, usage_fields), INF_RECORD_DICTIONARY };

static const InfField host_cost_fields[] = {
  { "host", INF_STRING (InfHostCostView, host), .help = "The host's name" },
  { "spent", INF_UINT64 (InfHostCostView, spent), .unit = INF_UNIT_MICROCREDITS },
};
const InfRecordType inf_host_cost_view_type
    = { "host cost", INF_FIELDS (InfHostCostView, host_cost_fields) };

static const InfField state_times_fields[] = {
  { "step", INF_ENUM (InfStateTimesView, state, inf_job_state_names) },
  { "begin-unix", INF_INT64 (InfStateTimesView, begin_unix), .unit = INF_UNIT_UNIX_MICROSECONDS },
  { "end-unix", INF_INT64 (InfStateTimesView, end_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "0 while the state lasts" },
};
const InfRecordType inf_state_times_view_type
    = { "job step", INF_FIELDS (InfStateTimesView, state_times_fields) };

static const char *const delivery_names[] = { "complete", "withheld", "incomplete", NULL };

const char *const inf_job_condition_names[]
    = { "", "suspended", "unreachable", "cancelling", NULL };

static const InfField job_fields[] = {
  { "id", INF_STRING (InfJobView, id), .help = "The full job id" },
  { "name", INF_STRING (InfJobView, name), .help = "The name of the job and of its result" },
  { "program", INF_STRING (InfJobView, program), .help = "The program that it runs" },
  { "state", INF_ENUM (InfJobView, state, inf_job_state_names) },
  { "condition", INF_ENUM (InfJobView, condition, inf_job_condition_names),
    .help = "What keeps an active job from going on, or empty. Screens show it as the state" },
  { "reason", INF_STRING (InfJobView, reason),
    .help = "Why it is waiting or has failed, or empty" },
  { "unusable-hosts", INF_STRING (InfJobView, unusable_hosts),
    .help = "The details of `reason`: up to three hosts that the job cannot use, one per line" },
  { "cause", INF_SHOWN_CAUSE (InfJobView, cause),
    .help = "The machine-readable reason: 'code', and keys that depend on it; may be empty" },
  { "remedy", INF_RECORD (InfJobView, remedy, inf_remedy_type),
    .help = "The one thing that the user can do about the job" },
  { "restart-cause", INF_SHOWN_CAUSE (InfJobView, restart_cause),
    .help = "Why an active job has started another attempt by itself; may be empty" },
  { "failure", INF_STRING (InfJobView, failure),
    .help = "The error name of a failed or cancelled job, or empty" },
  { "progress", INF_DOUBLE (InfJobView, progress), .initial = -1, .help = "0 to 1; -1 if unknown" },
  { "progress-text", INF_STRING (InfJobView, progress_text),
    .help = "The program's progress message, or the progress of its file transfers" },
  { "transfer-progress", INF_DOUBLE (InfJobView, transfer_progress), .initial = -1,
    .help = "0 to 1 while software, inputs or outputs are transferred; otherwise -1" },
  { "blocked", INF_BOOLEAN (InfJobView, is_blocked),
    .help = "Whether 'progress-text' instead says what the job is waiting for, such as an "
            "unreachable host or a full disk" },
  { "summary", INF_STRING (InfJobView, summary), .help = "The program's last summary line" },
  { "answer", INF_STRING (InfJobView, answer),
    .help = "The short result that the program reported, such as '5050', or empty" },
  { "answer-label", INF_STRING (InfJobView, answer_label),
    .help = "Its description, such as 'Sum of 100 integers', or empty" },
  { "exit-status", INF_INT32 (InfJobView, exit_status), .initial = -1,
    .help = "The program's exit status; -1 until it exits" },
  { "nodes", INF_UINT32 (InfJobView, n_nodes), .help = "The number of hosts requested" },
  { "hosts", INF_STRV (InfJobView, hosts),
    .help = "The host names, starting with the host of rank 0" },
  { "usage", INF_LIST (InfJobView, usage, inf_usage_view_type),
    .help = "The hosts of the current or last attempt, in the same order. It changes about once a "
            "second while the job runs" },
  { "network", INF_STRING (InfJobView, network),
    .help = "How ranks on different hosts are connected and why, or empty" },
  { "unencrypted", INF_BOOLEAN (InfJobView, is_unencrypted),
    .help = "Whether it was submitted with `--unencrypted`" },
  { "price", INF_UINT64 (InfJobView, price), .unit = INF_UNIT_MICROCREDITS,
    .help = "The price per second of all its hosts; 0 until they are leased" },
  { "spent", INF_UINT64 (InfJobView, spent), .unit = INF_UNIT_MICROCREDITS,
    .help = "The cost so far" },
  { "host-spent", INF_LIST (InfJobView, host_costs, inf_host_cost_view_type),
    .help = "The cost per host, over all attempts" },
  { "worst-case", INF_UINT64 (InfJobView, worst_case), .unit = INF_UNIT_MICROCREDITS,
    .help = "The maximum cost of all attempts, as accepted at submission" },
  { "time-limit-us", INF_UINT64 (InfJobView, time_limit_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "How long the program may run, including `kept-us`" },
  { "elapsed-us", INF_INT64 (InfJobView, elapsed_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The job's duration: its running time in all attempts; 0 if it has never run" },
  { "kept-us", INF_INT64 (InfJobView, kept_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The running time of ended attempts that checkpoints have kept" },
  { "earlier-us", INF_INT64 (InfJobView, earlier_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The running time of all attempts before the current or last one" },
  { "suspended-us", INF_INT64 (InfJobView, suspended_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "How long the current or last attempt has been suspended" },
  { "near-time-limit", INF_BOOLEAN (InfJobView, is_near_time_limit),
    .help = "Whether the program is in the last fifth, and the last hour, of its time limit" },
  { "can-retry", INF_BOOLEAN (InfJobView, can_retry),
    .help = "Whether the user can retry the job, or saving its result, now" },
  { "can-extend", INF_BOOLEAN (InfJobView, can_extend),
    .help = "Whether the time limit can still be raised" },
  { "prepaid-us", INF_UINT64 (InfJobView, prepaid_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "How long the program may run while this node is away" },
  { "paid-until-unix", INF_INT64 (InfJobView, paid_until_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When a running job stops unless it is topped up; 0 if it is paid in full" },
  { "slurm-job-id", INF_STRING (InfJobView, slurm_job_id),
    .help = "The SLURM_JOB_ID of a job script, or empty" },
  { "software", INF_RECORD (InfJobView, software, inf_software_view_type),
    INF_PRESENCE (InfJobView, has_software),
    .help = "Missing if the job uses the hosts' software" },
  { "array", INF_RECORD (InfJobView, array, inf_array_view_type),
    INF_PRESENCE (InfJobView, is_array), .help = "Missing unless the job is an array" },
  { "workflow", INF_RECORD (InfJobView, workflow, inf_step_counts_type),
    INF_PRESENCE (InfJobView, is_workflow), .help = "Missing unless the job is a workflow" },
  { "workflow-steps", INF_RECORD (InfJobView, steps, inf_array_view_type),
    INF_PRESENCE (InfJobView, is_workflow), .help = "Its steps, counted like an array's tasks" },
  { "submitted-unix", INF_INT64 (InfJobView, submitted_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When it was submitted" },
  { "started-unix", INF_INT64 (InfJobView, started_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When the program started, or 0" },
  { "finished-unix", INF_INT64 (InfJobView, finished_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When the job finished, or 0" },
  { "steps", INF_LIST (InfJobView, state_times, inf_state_times_view_type),
    .help = "The states so far" },
  { "attempt", INF_UINT32 (InfJobView, attempt), .initial = 1,
    .help = "The current attempt, from 1" },
  { "checkpoint-unix", INF_INT64 (InfJobView, checkpoint_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When the latest checkpoint that this node has was copied, or 0" },
  { "checkpoint-warning", INF_STRING (InfJobView, checkpoint_text),
    .help = "Why the checkpoint is incomplete or out of date, or empty" },
  { "result", INF_STRING (InfJobView, result),
    .help = "The result directory, or empty until it exists" },
  { "save-error", INF_STRING (InfJobView, save_error),
    .help = "Why the result could not be saved, or empty" },
  { "to", INF_STRING (InfJobView, to),
    .help = "The directory to copy the output files to, or empty" },
  { "copied-to", INF_STRING (InfJobView, copied_to),
    .help = "The same directory once all output files are copied; otherwise empty" },
  { "output-folders", INF_STRV (InfJobView, output_folders),
    .help = "The first 100 folders that got the output files; the result directory if the copy "
            "failed or delivered none" },
  { "output-folder-count", INF_UINT32 (InfJobView, n_output_folders),
    .help = "The number of all such folders" },
  { "unsent-variables", INF_STRV (InfJobView, unsent_variables), .flags = INF_FIELD_OPTIONAL,
    .help = "The user's variables that the job's code reads, but that need `-x`, such as secrets" },
  { "script-notice", INF_STRING (InfJobView, submission_text),
    .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE,
    .help = "The directives that were ignored or changed, and warnings about the command" },
  { "notices", INF_NOTICES (InfJobView, notices),
    .help = "What else the user should know, each like 'cause' but with a 'severity'. Each has at "
            "most three 'paths'" },
  { "notice", INF_STRING (InfJobView, outcome_text),
    .help = "Those about its outcome and its files, in English, one per line" },
  { "notice-lists", INF_LIST (InfJobView, notice_lists, inf_notice_list_view_type),
    .max = G_MAXINT32, .flags = INF_FIELD_OPTIONAL,
    .help = "The whole lists behind its messages, once it has a result; empty in a list of jobs "
            "and in events" },
  { "delivery", INF_ENUM (InfJobView, delivery, delivery_names),
    .help = "Whether outputs were withheld from 'to' for safety, or were lost or could not be "
            "copied there" },
  { "delivered-count", INF_UINT32 (InfJobView, n_delivered),
    .help = "The number of files and links that were copied to 'output-folders'" },
  { "delivered-bytes", INF_UINT64 (InfJobView, delivered_bytes), .unit = INF_UNIT_BYTES,
    .help = "Their size" },
  { "offered-count", INF_UINT32 (InfJobView, n_offered),
    .help = "The number of outputs outside the job's folders that a yes would deliver. They count "
            "as withheld" },
  { "awaits-answer", INF_BOOLEAN (InfJobView, awaits_answer),
    .help = "Whether the user has yet to say yes or no to those" },
  { "log-bytes", INF_UINT64 (InfJobView, log_bytes), .unit = INF_UNIT_BYTES,
    .help = "The size of the log" },
  { "skipped", INF_STRV (InfJobView, skipped),
    .help = "The first 100 entries of input folders that were not sent" },
  { "skipped-count", INF_UINT32 (InfJobView, n_skipped), .help = "The number of all such entries" },
  { "skipped-visible", INF_UINT32 (InfJobView, n_skipped_named),
    .help = "How many of them the command or a script names; they come first" },
  { "missed-paths", INF_STRV (InfJobView, missed_paths), .flags = INF_FIELD_OPTIONAL,
    .help = "Up to 64 paths that this node has and did not send, and that the finished job "
            "looked for, according to its hosts" },
  { "missed-software", INF_STRV (InfJobView, missed_software), .flags = INF_FIELD_OPTIONAL,
    .help = "Likewise, commands, headers and libraries. A job may not need them" },
  { "divided-bytes", INF_UINT64 (InfJobView, divided_bytes), .unit = INF_UNIT_BYTES,
    .flags = INF_FIELD_OPTIONAL,
    .help = "The size of the matches of `--each`, if each task gets only its own" },
  { "refreshed", INF_BOOLEAN (InfJobView, is_refreshed), .flags = INF_FIELD_OPTIONAL,
    .help = "Whether the user's last retry has read the input files again" },
  { "changed", INF_STRV (InfJobView, changed), .flags = INF_FIELD_OPTIONAL,
    .help = "The first 100 inputs that were then new, changed or removed" },
  { "changed-count", INF_UINT32 (InfJobView, n_changed), .flags = INF_FIELD_OPTIONAL,
    .help = "The number of all such inputs" },
  { "failed-outputs", INF_STRV (InfJobView, failed_outputs), .flags = INF_FIELD_OPTIONAL,
    .help
    = "The first 100 files that failed tasks wrote or appended to, once an attempt has ended" },
  { "failed-output-count", INF_UINT32 (InfJobView, n_failed_outputs), .flags = INF_FIELD_OPTIONAL,
    .help = "The number of all such files" },
  { "command", INF_STRING (InfJobView, command), .help = "The command line, quoted for a shell" },
  { "folder", INF_STRING (InfJobView, folder), .help = "The folder that it was submitted from" },
  { "uses-mpi", INF_BOOLEAN (InfJobView, uses_mpi), .help = "Whether its processes may use MPI" },
  { "cpu-us", INF_UINT64 (InfJobView, cpu_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The CPU time that its hosts have reported, for all attempts and tasks" },
  { "reserved-cpu-us", INF_UINT64 (InfJobView, reserved_cpu_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The running time of each lease times its slots, in total" },
  { "cores", INF_UINT32 (InfJobView, n_cores),
    .help = "The slots of its last attempt; 0 for an array" },
  { "peak-memory-bytes", INF_UINT64 (InfJobView, peak_memory_bytes), .unit = INF_UNIT_BYTES,
    .help = "The most memory that one lease has used; 0 if unknown" },
  { "memory-limit-bytes", INF_UINT64 (InfJobView, memory_limit_bytes), .unit = INF_UNIT_BYTES,
    .help = "The memory limit of that lease; 0 if unknown" },
  { "gpus", INF_UINT32 (InfJobView, n_gpus), .flags = INF_FIELD_OPTIONAL,
    .help = "The cards of the job, or of each task; missing if none" },
  { "gpu-model", INF_STRING (InfJobView, gpu_model), .flags = INF_FIELD_OPTIONAL,
    .help = "Their model on its last host; missing until it has one" },
  { "git-head", INF_STRING (InfJobView, git_head), .flags = INF_FIELD_OPTIONAL,
    .help = "Git's HEAD at submission; the files may have had uncommitted changes" },
  { "project", INF_STRING (InfJobView, project), .flags = INF_FIELD_OPTIONAL,
    .help = "The folder of its project, or else `folder`; missing if it has no folder" },
};
const InfRecordType inf_job_view_type
    = { "job", INF_FIELDS (InfJobView, job_fields), INF_RECORD_DICTIONARY };

static const InfField summary_fields[] = {
  { "id", INF_STRING (InfJobView, id) },
  { "name", INF_STRING (InfJobView, name) },
  { "state", INF_ENUM (InfJobView, state, inf_job_state_names) },
  { "condition", INF_ENUM (InfJobView, condition, inf_job_condition_names) },
  { "reason", INF_STRING (InfJobView, reason) },
  { "cause", INF_CAUSE (InfJobView, cause) },
  { "restart-cause", INF_CAUSE (InfJobView, restart_cause) },
  { "progress", INF_DOUBLE (InfJobView, progress) },
  { "progress-text", INF_STRING (InfJobView, progress_text) },
  { "blocked", INF_BOOLEAN (InfJobView, is_blocked) },
  { "hosts", INF_STRV (InfJobView, hosts) },
  { "elapsed-us", INF_INT64 (InfJobView, elapsed_us) },
  { "finished-unix", INF_INT64 (InfJobView, finished_unix) },
  { "array", INF_BOOLEAN (InfJobView, is_array) },
  { "tasks", INF_UINT32 (InfJobView, array.n_tasks) },
  { "done-tasks", INF_UINT32 (InfJobView, array.n_done) },
  { "failed-tasks", INF_UINT32 (InfJobView, array.n_failed) },
  { "steps", INF_UINT32 (InfJobView, workflow.n_steps) },
  { "ended-steps", INF_UINT32 (InfJobView, workflow.n_ended) },
  { "failed-steps", INF_UINT32 (InfJobView, workflow.n_failed) },
  { "delivery", INF_ENUM (InfJobView, delivery, delivery_names) },
  { "awaits-answer", INF_BOOLEAN (InfJobView, awaits_answer) },
};

/* What a list of jobs shows by default. All other members of a decoded #InfJobView are zero. */
const InfRecordType inf_job_summary_type
    = { "job summary", INF_FIELDS (InfJobView, summary_fields), .max_size_bytes = 64 << 20 };

static const InfField job_file_fields[] = {
  { "name", INF_STRING (InfJobFileView, name) },
  { "size-bytes", INF_UINT64 (InfJobFileView, size_bytes), .unit = INF_UNIT_BYTES },
  { "host", INF_STRING (InfJobFileView, host) },
  { "modified-unix", INF_INT64 (InfJobFileView, modified_unix),
    .unit = INF_UNIT_UNIX_MICROSECONDS },
  { "task", INF_STRING (InfJobFileView, task), .flags = INF_FIELD_OPTIONAL,
    .help = "For a picture, the value of the array task that wrote it" },
};
const InfRecordType inf_job_file_view_type
    = { "job file entry", INF_FIELDS (InfJobFileView, job_file_fields) };

/* Returns: the state as screens show it */
const char *
inf_job_view_get_state_name (const InfJobView *job)
{
  if (job->condition != INF_JOB_CONDITION_NONE)
    return inf_job_condition_names[job->condition];
  return inf_job_state_to_text (job->state);
}

/* Returns: the running time of the current or last attempt */
gint64
inf_job_view_get_attempt_us (const InfJobView *job)
{
  return job->elapsed_us - job->earlier_us;
}

/* Returns: (nullable): the tasks of an array or the steps of a workflow; %NULL for other jobs */
const InfArrayView *
inf_job_view_get_tasks (const InfJobView *job)
{
  if (job->is_array)
    return &job->array;
  return job->is_workflow ? &job->steps : NULL;
}

/* Returns: (transfer full) (nullable): the warning for a job that has just been retried. Its file
 *   names come from hosts, and are not escaped */
char *
inf_job_view_describe_failed_outputs (const InfJobView *job)
{
  guint n_files = job->n_failed_outputs;

  if (n_files == 0)
    return NULL;
  g_autofree char *names = inf_display_names ((const char *const *)job->failed_outputs, n_files);
  return g_strdup_printf (
      ngettext ("The program wrote to %u file before it failed or was stopped. "
                "It stays as it is: %s",
                "The program wrote to %u files before it failed or was stopped. "
                "They stay as they are: %s",
                n_files),
      n_files, names);
}

/* Returns: (transfer full): the steps and restarts of a workflow, or "". The outcome warns that a
 *   restart does not undo appended rows */
char *
inf_job_view_describe_workflow (const InfJobView *job)
{
  guint n_restarts = job->is_workflow ? job->attempt - 1 : 0;
  g_autofree char *ended = inf_step_counts_describe (&job->workflow, n_restarts);
  g_autofree char *cancelled = g_strdup_printf (_ ("%u cancelled"), job->steps.n_cancelled);
  g_autofree char *counts
      = g_strjoin (", ", ended, job->steps.n_cancelled > 0 ? cancelled : NULL, NULL);

  if (n_restarts == 0 || job->state < INF_JOB_DONE)
    return g_steal_pointer (&counts);
  return g_strdup_printf (_ ("%s (steps may have appended to files twice)"), counts);
}
