#include "libinfinity/views/inf-array-view.h"

const char *const inf_array_task_state_names[]
    = { "queued", "running", "done", "failed", "cancelled", NULL };

static const InfField array_fields[] = {
  { "tasks", INF_UINT32 (InfArrayView, n_tasks),
    .help = "The number of tasks; 0 until a dependent array has listed its files or lines" },
  { "running", INF_UINT32 (InfArrayView, n_running), .help = "How many are running" },
  { "done", INF_UINT32 (InfArrayView, n_done),
    .help = "How many have succeeded. It falls if a host is lost before it delivers the results" },
  { "failed", INF_UINT32 (InfArrayView, n_failed), .help = "How many have failed" },
  { "cancelled", INF_UINT32 (InfArrayView, n_cancelled), .help = "How many were cancelled" },
  { "left-us", INF_INT64 (InfArrayView, left_us), .initial = -1, .unit = INF_UNIT_MICROSECONDS,
    .help = "The estimated time left; -1 if unknown" },
  { "map", INF_STRING (InfArrayView, map), .max = INF_ARRAY_MAX_MAP_LENGTH,
    .help = "For each group of tasks, the first letter of the first of these states that one of "
            "them has: failed, running, queued, cancelled, done" },
  { "group-size", INF_UINT32 (InfArrayView, group_size), .initial = 1,
    .help = "The number of tasks in each group of `map`" },
  { "discarded", INF_UINT32 (InfArrayView, n_discarded),
    .help = "How many times a task was interrupted, or its result was not used" },
  { "discarded-us", INF_INT64 (InfArrayView, discarded_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The running time of those tasks, as far as it is known" },
  { "error", INF_CAUSE (InfArrayView, error),
    .help = "The most common cause among the failed tasks, or that of the first failed step" },
  { "error-count", INF_UINT32 (InfArrayView, n_errors), .help = "How many tasks have that cause" },
  { "error-index", INF_UINT32 (InfArrayView, error_index), .help = "The index of the first one" },
  { "error-position", INF_UINT32 (InfArrayView, error_position),
    .help = "Its position in the list of all tasks, from 0" },
};
const InfRecordType inf_array_view_type
    = { "array", INF_FIELDS (InfArrayView, array_fields), INF_RECORD_DICTIONARY };

static const InfField task_fields[] = {
  { "index", INF_UINT32 (InfArrayTaskView, index),
    .help = "The task's SLURM_ARRAY_TASK_ID, or a step's job id" },
  { "value", INF_STRING (InfArrayTaskView, value),
    .help = "Its file, line or decimal, a step's name, or empty" },
  { "state", INF_ENUM (InfArrayTaskView, state, inf_array_task_state_names) },
  { "host", INF_STRING (InfArrayTaskView, host), .help = "The name of its first host, or empty" },
  { "run-us", INF_INT64 (InfArrayTaskView, run_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "How long it has run" },
  { "exit-status", INF_INT32 (InfArrayTaskView, exit_status), .initial = -1,
    .help = "Its exit status; -1 until it exits" },
  { "answer", INF_STRING (InfArrayTaskView, answer),
    .help = "If it is done, its `@infinity answer`, or else its last line of output" },
  { "reason", INF_STRING (InfArrayTaskView, reason), .help = "Why it has failed, or empty" },
  { "cause", INF_SHOWN_CAUSE (InfArrayTaskView, cause), .help = "The same, machine-readable" },
};
const InfRecordType inf_array_task_view_type
    = { "array task", INF_FIELDS (InfArrayTaskView, task_fields), INF_RECORD_DICTIONARY };
