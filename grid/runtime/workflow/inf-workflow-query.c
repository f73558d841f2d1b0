#include "grid/runtime/workflow/inf-workflow-query.h"

#include "common/inf-slurm-table.h"
#include "grid/runtime/slurm/inf-script-info.h"
#include "grid/runtime/slurm/inf-script-timer.h"
#include "grid/runtime/slurm/inf-step-request.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-error.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* squeue, sacct, sinfo, scancel and `scontrol requeue`, which run in the queue process. Outside a
 * workflow, squeue runs by itself, and lists only its own job. The options and formats are in
 * common/inf-slurm-query.c and common/inf-slurm-table.c. */

static const InfSlurmState states[] = {
  [INF_QUEUED_PENDING] = INF_SLURM_PENDING,     [INF_QUEUED_RUNNING] = INF_SLURM_RUNNING,
  [INF_QUEUED_COMPLETED] = INF_SLURM_COMPLETED, [INF_QUEUED_CANCELLED] = INF_SLURM_CANCELLED,
  [INF_QUEUED_FAILED] = INF_SLURM_FAILED,       [INF_QUEUED_TIMEOUT] = INF_SLURM_TIMEOUT,
};

typedef struct
{
  InfSlurmQuery query;
  FILE *out;
  bool *is_selected; /* by position in the queue; NULL if the query has no ids */
  bool has_known_id;
} Request;

/* Returns a row that has only the ids of @step. */
static InfSlurmRow
identify_step (const InfQueuedStep *step)
{
  bool is_task = step->submission->options.array != NULL;

  return (InfSlurmRow){
    .id = step->submission->id, .job_id = step->job_id, .is_task = is_task, .index = step->index
  };
}

/* Returns: (transfer none): ID or ID_INDEX, valid until the next call of this file */
const char *
inf_workflow_query_format_id (const InfQueuedStep *step)
{
  InfSlurmRow row = identify_step (step);

  return inf_slurm_format_id (&row);
}

static void
describe_times (const InfQueuedStep *step, InfSlurmRow *row)
{
  uint64_t limit_s = step->submission->options.limit_s;
  long long job_left_us = inf_script_timer_get_left_us ();
  time_t now_s = inf_step_now_us () / 1000000;
  time_t end_s = step->state == INF_QUEUED_RUNNING ? now_s : step->end_s;

  row->elapsed_s = step->start_s != 0 && end_s != 0 ? end_s - step->start_s : 0;
  row->limit_s = limit_s > 0 ? (long long)limit_s : INF_SLURM_UNLIMITED;
  row->left_s = limit_s > 0 ? row->limit_s - row->elapsed_s : INF_SLURM_UNLIMITED;
  /* A running step also ends with its job. */
  if (step->state == INF_QUEUED_RUNNING && job_left_us != INF_SCRIPT_NEVER)
    row->left_s = MIN (row->left_s, job_left_us / 1000000);
  /* The clock of an earlier attempt may be ahead of this one. */
  if (inf_queued_step_has_ended (step))
    row->age_s = llabs (now_s - step->end_s);
}

static InfSlurmRow
describe_step (const InfQueuedStep *step)
{
  const InfSlurmOptions *options = &step->submission->options;
  InfSlurmRow row = identify_step (step);

  row.name = options->name;
  row.user = inf_script_info_get_text ("SLURM_JOB_USER");
  row.state = states[step->state];
  row.reason = inf_queued_step_get_reason (step);
  row.has_started = step->start_s != 0;
  row.nodes = step->nodes;
  row.n_nodes = step->nodes ? inf_step_count_items (step->nodes) : options->min_nodes;
  row.n_cpus = step->n_slots > 0 ? step->n_slots : options->n_ranks * options->cpus_per_rank;
  row.status = step->status;
  row.signal = step->signal;
  describe_times (step, &row);
  return row;
}

static void
select_id (Request *request, const char *id_text)
{
  unsigned first_id;
  unsigned n_steps = inf_workflow_queue_find (id_text, &first_id);

  /* Slurm knows the id even if the array lacks that index. */
  if (n_steps == 0 && inf_workflow_queue_get ((unsigned)strtoul (id_text, NULL, 10)))
    request->has_known_id = true;
  for (unsigned i = 0; i < n_steps; i++)
    {
      InfSlurmRow row = describe_step (inf_workflow_queue_get (first_id + i));

      request->is_selected[first_id - inf_workflow_queue_get_totals ()->first_id + i] = true;
      request->has_known_id |= inf_slurm_query_remembers (&request->query, &row);
    }
}

static void
select_ids (Request *request)
{
  unsigned n_steps = inf_workflow_queue_get_totals ()->n_steps;

  if (!request->query.selects_ids)
    return;
  request->is_selected = inf_step_need (calloc (n_steps + 1, sizeof *request->is_selected));
  for (unsigned i = 0; i < request->query.n_ids; i++)
    select_id (request, request->query.ids[i]);
}

/* Returns the step at @position in the queue, or NULL if the query's filters exclude it. */
static InfQueuedStep *
get_matching_step (const Request *request, unsigned position, InfSlurmRow *ret_row)
{
  if (request->is_selected && !request->is_selected[position])
    return NULL;
  InfQueuedStep *step
      = inf_workflow_queue_get (inf_workflow_queue_get_totals ()->first_id + position);
  *ret_row = describe_step (step);
  return inf_slurm_query_matches (&request->query, ret_row) ? step : NULL;
}

static bool
cancel_steps (const Request *request, InfStepCancelFunc cancel)
{
  if (!inf_slurm_query_has_filter (&request->query))
    {
      fputs ("no step was given", request->out);
      return false;
    }
  for (unsigned i = 0; i < inf_workflow_queue_get_totals ()->n_steps; i++)
    {
      InfSlurmRow row;
      InfQueuedStep *step = get_matching_step (request, i, &row);

      if (step)
        cancel (step, false);
    }
  return true;
}

static bool
requeue_steps (const Request *request, InfStepCancelFunc cancel)
{
  bool is_found = false;

  for (unsigned i = 0; request->is_selected && i < inf_workflow_queue_get_totals ()->n_steps; i++)
    {
      InfSlurmRow row;
      InfQueuedStep *step = get_matching_step (request, i, &row);

      if (!step || step->state != INF_QUEUED_RUNNING)
        continue;
      cancel (step, true);
      is_found = true;
    }
  if (!is_found)
    fputs ("Infinity can requeue only a running step", request->out);
  return is_found;
}

static void
print_rows (const Request *request, const InfSlurmTable *table)
{
  InfSlurmRow row = { .nodes = inf_script_info_get_text ("SLURM_JOB_NODELIST") };

  if (request->query.command == INF_SLURM_SINFO)
    {
      row.n_nodes = inf_step_count_items (row.nodes);
      inf_slurm_table_print_row (table, &row);
      return;
    }
  for (unsigned i = 0; i < inf_workflow_queue_get_totals ()->n_steps; i++)
    if (get_matching_step (request, i, &row))
      inf_slurm_table_print_row (table, &row);
}

static bool
print_table (Request *request)
{
  if (inf_slurm_query_needs_known_id (&request->query) && !request->has_known_id)
    {
      fputs (INF_SLURM_UNKNOWN_ID_TEXT, request->out);
      return false;
    }
  InfSlurmTable *table = inf_slurm_table_begin (&request->query, request->out);
  if (!table)
    {
      fputs (request->query.problem, request->out);
      return false;
    }
  print_rows (request, table);
  inf_slurm_table_free (table);
  return true;
}

static bool
run_request (Request *request, char **argv, InfStepCancelFunc cancel)
{
  if (!inf_slurm_query_read (&request->query, argv[0], argv + 1))
    {
      fputs (request->query.problem, request->out);
      return false;
    }
  select_ids (request);
  if (request->query.command == INF_SLURM_SCANCEL)
    return cancel_steps (request, cancel);
  if (request->query.command == INF_SLURM_REQUEUE)
    return requeue_steps (request, cancel);
  return print_table (request);
}

/* @frame: the command's name and arguments. If this returns false, @out has only the reason. */
bool
inf_workflow_query_run (const InfStepFrame *frame, InfStepCancelFunc cancel, FILE *out)
{
  Request request = { .out = out };
  char **argv = inf_step_frame_split (frame);
  bool is_done = argv[0] && run_request (&request, argv, cancel);

  inf_slurm_query_clear (&request.query);
  free (request.is_selected);
  free (argv);
  return is_done;
}

static bool
selects_own_job (const InfSlurmQuery *query)
{
  for (unsigned i = 0; i < query->n_ids; i++)
    if (inf_script_info_has_id (query->ids[i]))
      return true;
  return !query->selects_ids;
}

/* Runs the squeue of a job that is not a workflow. A script may end with such a report, so an
 * unsupported option only gets a notice. @args: without argv[0] */
void
inf_workflow_query_list_own_job (char **args)
{
  InfSlurmRow row = inf_script_info_describe (NULL);
  InfSlurmQuery query;
  bool is_read = inf_slurm_query_read (&query, "squeue", args);
  InfSlurmTable *table = is_read ? inf_slurm_table_begin (&query, stdout) : NULL;

  errno = 0;
  if (!table)
    inf_step_fail ("%s", query.problem);
  else if (selects_own_job (&query) && inf_slurm_query_matches (&query, &row))
    inf_slurm_table_print_row (table, &row);
  inf_slurm_table_free (table);
  inf_slurm_query_clear (&query);
}
