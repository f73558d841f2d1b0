#pragma once

#include "libinfinity/views/inf-cause.h"

#define INF_ARRAY_MAX_MAP_LENGTH 1000

typedef enum
{
  INF_ARRAY_TASK_QUEUED,
  INF_ARRAY_TASK_RUNNING,
  INF_ARRAY_TASK_DONE,
  INF_ARRAY_TASK_FAILED,
  INF_ARRAY_TASK_CANCELLED,
} InfArrayTaskState;

/* The progress of a job array, or of the steps of a workflow. */
typedef struct
{
  guint n_tasks;
  guint n_running;
  guint n_done;
  guint n_failed;
  guint n_cancelled;
  gint64 left_us;
  char *map;
  guint group_size;
  guint n_discarded;
  gint64 discarded_us;
  InfCause *error; /* or NULL */
  guint n_errors;
  guint error_index;
  guint error_position;
} InfArrayView;

typedef struct
{
  guint index;
  const char *value;
  InfArrayTaskState state;
  const char *host;
  gint64 run_us;
  int exit_status;
  const char *answer;
  const char *reason;
  InfCause *cause; /* or NULL */
} InfArrayTaskView;

extern const char *const inf_array_task_state_names[]; /* ends with NULL */
extern const InfRecordType inf_array_view_type, inf_array_task_view_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfArrayTaskView, inf_record_unref)
