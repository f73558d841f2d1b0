#include "daemon/api/ops/inf-ops.h"

#include "common/inf-base32.h"
#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-hint.h"
#include "common/inf-picture-name.h"
#include "common/inf-wire.h"
#include "daemon/node/inf-node-grid.h"
#include "discovery/identity/inf-node-name.h"
#include "grid/host/collect/inf-live-files.h"
#include "grid/submit/collect/inf-host-files.h"
#include "grid/submit/inf-job-retry.h"
#include "grid/submit/inf-job-submission.h"
#include "grid/submit/inf-task-browser.h"
#include "grid/submit/inputs/inf-approvals.h"
#include "grid/submit/inputs/inf-file-choice.h"
#include "grid/submit/inputs/inf-held-spec.h"
#include "grid/submit/inputs/inf-script-reading.h"
#include "grid/submit/inputs/inf-variable-choice.h"
#include "grid/submit/job/inf-defaults.h"
#include "grid/submit/job/inf-job-status.h"
#include "grid/submit/plan/inf-job-planner.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-array-parameters.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-host-slots.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-result-index.h"
#include "results/inf-result-merger.h"
#include "results/inf-result-path.h"

#include <gio/gunixfdlist.h>

#define MAX_LISTED 1000
#define JOBS_PER_PAGE 20

/* Replaces the abbreviated ids in a host list with full ids, which no name can imitate later. With
 * @binds_names, also replaces the names of current members, which another node can take after a
 * removal. Other names stay, because such a node may join while the job is queued. */
static gboolean
expand_ids (const InfMembership *membership, char **entries, gboolean binds_names, GError **error)
{
  g_autoptr (GHashTable) seen
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);

  for (char **entry = entries; *entry; entry++)
    {
      g_autoptr (GError) reason = NULL;
      guint slots;
      g_autofree char *text = inf_host_slots_parse (*entry, &slots);
      InfPeerId id;

      if (!inf_node_name_resolve (membership, text, &id, &reason))
        {
          if (inf_error_is_not_found (reason))
            continue;
          g_propagate_error (error, g_steal_pointer (&reason));
          return FALSE;
        }
      if (!g_hash_table_add (seen, inf_peer_id_copy (&id)))
        return inf_error_set (error, INF_ERROR_INVALID, "host '%s' is listed twice", text);
      g_autofree char *full = inf_peer_id_to_text (&id);
      const InfMember *member = inf_membership_lookup (membership, &id);
      if (inf_base32_is_abbreviation (text, full) || (binds_names && member && !member->is_removed))
        inf_set_string (entry, g_strconcat (full, *entry + strlen (text), NULL));
    }
  return TRUE;
}

/* After a typo, the job could run on the very host that the user meant to exclude. */
static gboolean
check_excluded (const InfMembership *membership, const InfJobSpec *spec, GError **error)
{
  for (char **name = spec->excluded; *name; name++)
    {
      InfPeerId id;

      if (g_strv_contains ((const char *const *)spec->cluster_nodes, *name))
        continue;
      gboolean is_known = inf_node_name_resolve (membership, *name, &id, NULL);
      if (!is_known || !inf_membership_lookup (membership, &id))
        return inf_error_set (
            error, INF_ERROR_INVALID,
            "cannot exclude '%s': no member of the grid has this name or id" INF_HINT
            "run 'infinity grid members' for a list",
            *name);
    }
  return TRUE;
}

/* Like inf_job_spec_complete(), and expands the ids of hosts. @node must have a grid. */
static gboolean
complete_spec (InfNode *node, InfJobSpec *spec, GError **error)
{
  const InfMembership *membership = inf_node_get_account (node)->membership;

  return inf_job_spec_complete (spec, inf_node_get_builtins (node), error)
         && expand_ids (membership, spec->hosts, TRUE, error)
         && expand_ids (membership, spec->excluded, FALSE, error)
         && check_excluded (membership, spec, error);
}

/* Decodes a job spec. A node without a grid creates its own.
 *
 * Returns: (transfer full) (nullable): the spec, which is not complete yet */
InfJobSpec *
inf_ops_read_spec (InfNode *node, GVariant *dictionary, GError **error)
{
  return inf_node_ensure_grid (node, error) ? inf_job_spec_from_dictionary (dictionary, error)
                                            : NULL;
}

/* A request to plan, preview or submit a job. */
typedef struct
{
  InfJobSpec *spec;
  InfOpStepFunc then; /* called once the spec is complete */
  InfJobStdin *in;
  gboolean needs_stdin;
  InfDescribeJobFunc describe;
  InfPreviewView *view;
  InfBuiltin *builtin; /* NULL for another program */
  InfInputCheck inputs;
  InfJobContext *context;
  InfJobFindings *findings;
  const char *state_dir;
} Request;

static void
request_free (gpointer data)
{
  Request *request = data;

  inf_record_unref (request->spec);
  inf_record_unref (request->findings);
  g_clear_pointer (&request->in, inf_job_stdin_free);
  inf_record_unref (request->view);
  inf_record_unref (request->builtin);
  inf_record_unref (request->inputs.refusal);
  g_free (request->inputs.first_file);
  g_clear_pointer (&request->context, inf_job_context_unref);
  g_free (request);
}

/* A client that plans a command with sbatch may still make it a workflow. */
static gboolean
read_script (InfOp *op, GError **error)
{
  Request *request = op->data;
  g_autoptr (InfScriptView) script = inf_script_reading_apply (request->spec, request->state_dir,
                                                               request->findings->notices, error);

  if (!script)
    return FALSE;
  if (*script->refusal && (request->describe || !script->calls_sbatch))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, script->refusal);
      return FALSE;
    }
  inf_variable_choice_apply (request->spec, request->state_dir);
  return TRUE;
}

/* A plan omits the count after an error, which the submission reports. */
static void
count_inputs (Request *request)
{
  g_autoptr (InfJobSpec) existing = inf_held_spec_dup_existing (request->spec);
  g_autoptr (GError) ignored = NULL;

  inf_file_choice_count (existing, request->findings, request->context, &request->inputs, &ignored);
}

static void
warn_of_undeclared (Request *request, const char *task_value)
{
  g_autofree char *name = inf_array_parameters_find_undeclared (request->spec, task_value);

  if (name)
    inf_notices_add (request->findings->notices,
                     &(InfCause){ INF_CAUSE_UNDECLARED_PLACEHOLDER, .other = name });
}

static gboolean
check_inputs (InfOp *op, GError **error)
{
  Request *request = op->data;
  InfInputCheck *inputs = &request->inputs;
  gboolean is_submission = request->describe != NULL;

  if (inf_job_spec_is_array (request->spec) && request->in)
    return inf_error_set (error, INF_ERROR_INVALID, "an array cannot read standard input");
  if (inf_held_spec_lists_tasks_later (request->spec))
    {
      /* The plan describes one task. */
      request->findings->n_tasks = 1;
    }
  else if (inf_job_spec_is_array (request->spec))
    {
      g_autoptr (GPtrArray) values = inf_array_list_values (request->spec, error);

      if (!values || !inf_array_count_tasks (request->spec, request->findings, values->len, error))
        return FALSE;
      if ((request->spec->each || request->spec->each_row) && !request->spec->array)
        inputs->first_file = g_utf8_make_valid (values->pdata[0], -1);
      if (inf_job_spec_has_parameters (request->spec))
        warn_of_undeclared (request, values->pdata[0]);
    }
  if (request->builtin)
    inf_input_check_builtin (inputs, request->spec, request->findings, request->builtin);
  else if (!is_submission)
    count_inputs (request);
  g_autofree char *refusal = inf_cause_explain (inputs->refusal, INF_CAUSE_STYLE_MESSAGE);
  if (is_submission && refusal)
    return inf_error_set (error, INF_ERROR_INVALID, "%s", refusal);
  return TRUE;
}

static gboolean
answer_request (InfOp *op, GError **error)
{
  return inf_view_require_grid (op->node, error) && ((Request *)op->data)->then (op, error);
}

static gboolean
continue_request (InfOp *op, GError **error)
{
  Request *request = op->data;
  InfJobSpec *spec = request->spec;
  gboolean fits_limit_to_hosts = spec->is_workflow && !spec->has_time_limit;

  /* The node may have disconnected in the meantime. */
  if (!inf_view_require_grid (op->node, error) || !complete_spec (op->node, spec, error))
    return FALSE;
  if (spec->notifies && !*inf_node_get_settings (op->node)->notify_command)
    inf_notices_add (request->findings->notices, &(InfCause){ INF_CAUSE_NO_NOTIFY_COMMAND });
  if (spec->kind == INF_PROGRAM_BUILTIN)
    request->builtin = inf_record_ref (
        (InfBuiltin *)inf_builtin_catalog_find (inf_node_get_builtins (op->node), spec->program));
  request->context = inf_job_context_ref (inf_node_get_context (op->node));
  if (fits_limit_to_hosts)
    spec->time_limit_us = inf_job_planner_fit_time_limit (request->context, spec, request->findings,
                                                          spec->time_limit_us);
  inf_op_run_in_thread (op, check_inputs, answer_request);
  return TRUE;
}

/* @request: its members are consumed */
static void
set_request (InfOp *op, Request request)
{
  request.findings = inf_job_findings_new ();
  request.state_dir = inf_node_get_storage (op->node)->state_dir;
  op->data = inf_op_own (op, g_memdup2 (&request, sizeof request), request_free);
}

static gboolean
return_plan (InfOp *op, GError **error)
{
  const Request *request = op->data;
  const InfJobSpec *spec = request->spec;
  const InfJobFindings *findings = request->findings;
  g_autoptr (InfPlan) plan = inf_job_queue_plan (inf_node_get_jobs (op->node), spec, findings);

  inf_op_return (op, inf_view_describe_plan (plan, spec, findings, &request->inputs), NULL);
  return TRUE;
}

void
inf_ops_plan (InfOp *op, GVariant *dictionary, GError **error)
{
  InfJobSpec *spec = inf_ops_read_spec (op->node, dictionary, error);

  set_request (op, (Request){ spec, return_plan });
  if (spec)
    inf_op_run_in_thread (op, read_script, continue_request);
}

static gboolean
inspect (InfOp *op, GError **error)
{
  const Request *request = op->data;
  g_autoptr (InfScriptView) script
      = inf_script_reading_apply (request->spec, request->state_dir, NULL, error);

  return script && inf_op_set_value (op, inf_record_to_variant (&inf_script_view_type, script));
}

void
inf_ops_inspect (InfOp *op, GVariant *dictionary, GError **error)
{
  InfJobSpec *spec = inf_job_spec_from_dictionary (dictionary, error);

  set_request (op, (Request){ spec });
  if (spec)
    inf_op_run_in_thread (op, inspect, NULL);
}

/* Begins a copy that is cancelled if the client disconnects. Otherwise a killed client would leave
 * a job that costs credits without the user knowing. */
static gboolean
begin_cancellable_copy (InfOp *op, const char *copy_id, GError **error)
{
  if (!inf_op_begin_copy (op, copy_id, error))
    return FALSE;
  g_signal_connect_swapped (op->cancellable, "cancelled", G_CALLBACK (inf_copy_cancel), op->copy);
  return TRUE;
}

static gboolean
preview_in_thread (InfOp *op, GError **error)
{
  Request *preview = op->data;
  g_autoptr (InfJobSpec) existing = inf_held_spec_dup_existing (preview->spec);

  preview->view
      = inf_view_describe_preview (existing, preview->findings, preview->context, op->copy, error);
  return preview->view != NULL;
}

/* Adds the plan last, because it needs the software's architecture. */
static gboolean
return_preview (InfOp *op, GError **error)
{
  const Request *preview = op->data;
  const InfJobSpec *spec = preview->spec;
  InfJobFindings *findings = preview->findings;
  InfPreviewView *view = preview->view;

  /* The node may have disconnected in the meantime. */
  if (!inf_view_require_grid (op->node, error))
    return FALSE;
  if (view->has_software)
    inf_job_findings_set_software (
        findings, inf_record_to_variant (&inf_software_view_type, &view->software));
  g_autoptr (InfPlan) plan = inf_job_queue_plan (inf_node_get_jobs (op->node), spec, findings);
  if (!inf_record_update (&inf_plan_view_type, &view->plan,
                          inf_view_describe_plan (plan, spec, findings, &preview->inputs), error))
    return FALSE;
  inf_op_return (op, inf_record_to_variant (&inf_preview_view_type, view), NULL);
  return TRUE;
}

static gboolean
start_preview (InfOp *op, GError **error)
{
  const Request *preview = op->data;

  inf_job_queue_find_predecessors (inf_node_get_jobs (op->node), preview->spec, preview->findings);
  inf_op_run_in_thread (op, preview_in_thread, return_preview);
  return TRUE;
}

void
inf_ops_preview (InfOp *op, GVariant *dictionary, const char *copy_id, GError **error)
{
  InfJobSpec *spec = inf_ops_read_spec (op->node, dictionary, error);

  set_request (op, (Request){ spec, start_preview });
  if (spec && begin_cancellable_copy (op, copy_id, error))
    inf_op_run_in_thread (op, read_script, continue_request);
}

typedef struct
{
  const char *state_dir;
  InfJobSpec *spec;
  const GPtrArray *offers;
} Approval;

static gboolean
save_approval (InfOp *op, GError **error)
{
  const Approval *approval = op->data;

  /* As for Preview, a job script's project may be known only after this. */
  g_autoptr (InfScriptView) script
      = inf_script_reading_apply (approval->spec, approval->state_dir, NULL, error);
  if (!script)
    return FALSE;
  return inf_approvals_add (approval->state_dir, inf_job_spec_get_answers_owner (approval->spec),
                            approval->offers, error);
}

void
inf_ops_approve (InfOp *op, GVariant *dictionary, GVariant *list, GError **error)
{
  InfJobSpec *spec = inf_ops_read_spec (op->node, dictionary, error);

  if (!spec)
    return;
  inf_op_own (op, spec, inf_record_unref);
  GPtrArray *offers = inf_record_list_from_variant (&inf_offer_view_type, list, error);
  if (!offers)
    return;
  inf_op_own (op, offers, (GDestroyNotify)g_ptr_array_unref);

  const Approval approval = { inf_node_get_storage (op->node)->state_dir, spec, offers };
  inf_op_set_data (op, &approval, sizeof approval);
  inf_op_run_in_thread (op, save_approval, NULL);
}

static void
on_submission_saved (gboolean is_saved, gpointer op)
{
  GError *error = NULL;

  if (!is_saved)
    inf_error_set (&error, INF_ERROR_FAILED,
                   "cannot save the job to disk; check the free disk space and daemon.log");
  inf_op_return (op, NULL, error);
}

/* Cancels the job of a killed 'infinity run'. A job that is already ending is left alone, because
 * it would lose its grace period or its outputs. */
static void
on_client_closed (GObject *client, gboolean has_vanished, GError *error, const char *id)
{
  InfNode *node = g_object_get_data (client, "node");
  g_autoptr (InfJob) job = has_vanished ? inf_ops_find_job (node, id, NULL) : NULL;
  g_auto (InfJobStatus) status = { 0 };

  if (!job || !job->spec->is_attached)
    return;
  inf_job_status_init (&status, job, g_get_real_time ());
  if (status.outcome == INF_JOB_OUTCOME_NONE || status.outcome >= INF_JOB_OUTCOME_RETRY)
    inf_job_queue_cancel_async (inf_node_get_jobs (node), job, INF_CAUSE_COMMAND_KILLED, NULL,
                                NULL);
}

static void
cancel_with_client (InfOp *op, InfJob *job)
{
  GClosure *closure = g_cclosure_new (G_CALLBACK (on_client_closed), g_strdup (job->id_text),
                                      (GClosureNotify)G_CALLBACK (g_free));

  g_object_set_data (op->client, "node", op->node);
  g_object_watch_closure (G_OBJECT (op->node), closure);
  g_signal_connect_closure (op->client, "closed", closure, FALSE);
  if (g_cancellable_is_cancelled (op->cancellable))
    on_client_closed (op->client, TRUE, NULL, job->id_text);
}

static void
on_submitted (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  const Request *request = op->data;
  GError *error = NULL;
  g_autoptr (InfJob) job = inf_job_submit_finish (result, &error);

  if (!job)
    {
      inf_op_return (op, NULL, error);
      return;
    }
  if (request->spec && job->spec->is_attached && op->client)
    cancel_with_client (op, job);
  inf_op_set_value (op, request->describe (op->node, job));
  inf_db_when_saved (on_submission_saved, op);
}

static gboolean
start_submission (InfOp *op, GError **error)
{
  Request *request = op->data;

  request->spec->needs_stdin = request->needs_stdin;
  inf_job_submit_async (inf_node_get_jobs (op->node), request->spec, request->findings,
                        g_steal_pointer (&request->in), op->copy, on_submitted, op);
  return TRUE;
}

/**
 * inf_ops_submit:
 * @spec: the client's spec, which this function completes
 * @in: (transfer full) (nullable): the job's standard input
 * @needs_stdin: whether the job fails if @in is lost
 * @describe: makes the result from the job
 *
 * Completes only after the job is synced to disk, so that it survives a power failure.
 */
void
inf_ops_submit (InfOp *op, InfJobSpec *spec, InfJobStdin *in, gboolean needs_stdin,
                const char *copy_id, InfDescribeJobFunc describe, GError **error)
{
  set_request (op, (Request){ inf_record_ref (spec), start_submission, in, needs_stdin, describe });
  if (begin_cancellable_copy (op, copy_id, error))
    inf_op_run_in_thread (op, read_script, continue_request);
}

/* Returns: (transfer full) (nullable): the job that a client names with @text */
InfJob *
inf_ops_find_job (InfNode *node, const char *text, GError **error)
{
  return inf_view_require_grid (node, error)
             ? inf_job_queue_get (inf_node_get_jobs (node), text, error)
             : NULL;
}

GVariant *
inf_ops_get_job (InfNode *node, const char *text, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (node, text, error);

  return job ? inf_view_describe_job_in_full (node, job) : NULL;
}

typedef struct
{
  const char *name;
  GVariant *info;
} Summary;

/* A job has no result until it ends, and the user may remove or damage it. */
static gboolean
count_outputs (InfOp *op, GError **error)
{
  const Summary *summary = op->data;
  g_autoptr (InfResultIndex) index
      = inf_result_index_open (inf_node_get_storage (op->node)->results, summary->name, NULL);
  const InfResultTotals totals
      = index ? inf_result_index_get_totals (index) : (InfResultTotals){ 0 };

  return inf_op_set_value (op, g_variant_new ("(@a{sv}but)", summary->info, index != NULL,
                                              (guint32)totals.n_outputs, totals.size_bytes));
}

void
inf_ops_summarize_job (InfOp *op, const char *text, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, error);

  if (!job)
    return;
  GVariant *info = g_variant_ref_sink (inf_view_describe_job (op->node, job));
  const Summary summary = {
    .name = inf_op_own (op, g_strdup (job->name), g_free),
    .info = inf_op_own (op, info, (GDestroyNotify)g_variant_unref),
  };
  inf_op_set_data (op, &summary, sizeof summary);
  inf_op_run_in_thread (op, count_outputs, NULL);
}

typedef struct
{
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  const InfJobView *job;
} MissingPaths;

static gboolean
offer_missing (InfOp *op, GError **error)
{
  const MissingPaths *missing = op->data;
  const InfRemedy *remedy = &missing->job->remedy;

  if (!inf_remedy_sends_more (remedy))
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "job %s has missed no path",
                          missing->job->name);
  g_autoptr (GPtrArray) offers
      = inf_file_choice_offer_missing (remedy, missing->spec, missing->findings, error);
  if (!offers)
    {
      g_prefix_error (error, "cannot repeat job %s: ", missing->job->name);
      return FALSE;
    }
  if (offers->len == 0)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "job %s lacks no path that can be sent",
                          missing->job->name);
  return inf_op_set_value (op, inf_record_list_to_variant (&inf_offer_view_type, offers));
}

void
inf_ops_list_missing (InfOp *op, const char *text, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, error);

  if (!job)
    return;
  g_autoptr (GVariant) info = g_variant_ref_sink (inf_view_describe_job (op->node, job));
  InfJobView *view = inf_record_from_variant (&inf_job_view_type, info, error);
  if (!view)
    return;
  const MissingPaths missing = {
    .spec = inf_op_own (op, (gpointer)inf_job_spec_ref (job->spec), inf_record_unref),
    .findings = inf_op_own (op, (gpointer)inf_job_findings_ref (job->findings), inf_record_unref),
    .job = inf_op_own (op, view, inf_record_unref),
  };
  inf_op_set_data (op, &missing, sizeof missing);
  inf_op_run_in_thread (op, offer_missing, NULL);
}

void
inf_ops_cancel_job (InfOp *op, const char *text, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, error);

  if (job)
    inf_job_queue_cancel_async (inf_node_get_jobs (op->node), job, INF_CAUSE_NONE, inf_op_on_done,
                                op);
}

/* Starts another attempt, and returns the job once that is on disk. */
void
inf_ops_retry_job (InfOp *op, const char *text, GVariant *dictionary, const char *copy_id,
                   GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, error);
  g_autoptr (InfJobLimits) limits
      = job ? inf_record_from_variant (&inf_job_limits_type, dictionary, error) : NULL;

  set_request (op, (Request){ .describe = inf_view_describe_job });
  if (limits && begin_cancellable_copy (op, copy_id, error))
    inf_job_retry_async (inf_node_get_jobs (op->node), job, limits, op->copy, on_submitted, op);
}

static void
on_extended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  GError *error = NULL;

  if (inf_job_extender_extend_finish (result, &error))
    inf_op_return (op, inf_view_describe_job (op->node, op->data), NULL);
  else
    inf_op_return (op, NULL, error);
}

/* Adds @extra_us to the job's time limit, and returns the job. */
void
inf_ops_extend_job (InfOp *op, const char *text, guint64 extra_us, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, error);
  InfActiveJob *active
      = job ? inf_job_queue_find_active (inf_node_get_jobs (op->node), job, error) : NULL;

  if (!active)
    return;
  op->data = inf_op_own (op, g_steal_pointer (&job), inf_record_unref);
  inf_job_extender_extend_async (active->extender, extra_us, op->cancellable, on_extended, op);
}

/* Returns: (transfer full) (nullable): the path of the job's log, which may not exist yet */
char *
inf_ops_find_job_log (InfNode *node, const char *text, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (node, text, error);

  return job ? inf_job_streams_dup_log_path (inf_node_get_context (node), job->id_text) : NULL;
}

static InfJobRunner *
find_runner (InfNode *node, const char *text, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (node, text, error);
  InfActiveJob *active
      = job ? inf_job_queue_find_active (inf_node_get_jobs (node), job, error) : NULL;
  InfJobRunner *runner = active ? inf_active_job_get_runner (active) : NULL;

  if (active && !runner)
    inf_error_set (error, INF_ERROR_NOT_FOUND, "the job currently has no files on any host");
  return runner;
}

/* A request for the files that a running array has merged into its result so far. */
typedef struct
{
  InfResults *results;
  const char *name;
  const char *folder;
  const char *file; /* NULL for the list */
  guint64 offset;
} ArrayFiles;

/* Returns whether @path in a result is Infinity's own file, such as the log. */
static gboolean
is_own_file (const char *path)
{
  return inf_result_path_is_reserved (path) && !g_str_has_prefix (path, INF_RESULT_PATH_PREFIX);
}

static gboolean
has_picture (const InfFileList *list)
{
  for (guint i = 0; i < list->files->len; i++)
    {
      const InfTreeEntry *file = list->files->pdata[i];

      if (inf_is_picture_name (file->path))
        return TRUE;
    }
  return FALSE;
}

static gboolean
list_array_files (InfOp *op, GError **error)
{
  const ArrayFiles *request = op->data;
  /* The folder does not exist until the first batch has ended. */
  g_autoptr (GBytes) bytes = inf_live_files_list (request->folder, "/", NULL);
  g_autoptr (InfFileList) list = bytes ? inf_file_list_decode (bytes, error) : inf_file_list_new ();
  g_autoptr (GPtrArray) views = inf_record_list_new ();
  g_autoptr (InfResultMerger) merger = inf_result_merger_new (request->results);
  /* The journal only adds the labels of pictures, so the list does not depend on it. */
  const InfTree *merged
      = list && has_picture (list) ? inf_result_merger_read (merger, request->name, NULL) : NULL;

  for (guint i = 0; list && i < list->files->len; i++)
    {
      const InfTreeEntry *file = list->files->pdata[i];
      const InfResultManifestOutput *output
          = merged ? (gconstpointer)inf_tree_lookup (merged, file->path) : NULL;
      const InfJobFileView view = { file->path, file->object.size_bytes, "",
                                    file->mtime_unix_ns / 1000, output ? output->task : NULL };

      if (!is_own_file (file->path))
        inf_record_list_add (views, &inf_job_file_view_type, &view);
    }
  return list && inf_op_set_value (op, inf_record_list_to_variant (&inf_job_file_view_type, views));
}

static gboolean
read_array_file (InfOp *op, GError **error)
{
  const ArrayFiles *request = op->data;
  g_autofree char *moved
      = is_own_file (request->file) ? inf_result_path_from_job_path (request->file) : NULL;
  g_autoptr (GBytes) bytes
      = inf_live_files_read (request->folder, "/", moved ?: request->file, request->offset, error);

  return bytes && inf_op_set_value (op, inf_wire_variant_from_bytes (bytes));
}

/* Returns %FALSE, and leaves @op alone, unless the job is a running array. */
static gboolean
serve_array_files (InfOp *op, const char *text, const char *file, guint64 offset)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, NULL);

  if (!job || !inf_job_is_array (job) || inf_job_is_finished (job))
    return FALSE;
  InfResults *results = inf_node_get_storage (op->node)->results;
  const ArrayFiles request = {
    .results = inf_op_own (op, inf_results_ref (results), (GDestroyNotify)inf_results_unref),
    .name = inf_op_own (op, g_strdup (job->name), g_free),
    .folder = inf_op_own (op, inf_results_get_path (results, job->name), g_free),
    .file = file,
    .offset = offset,
  };

  inf_op_set_data (op, &request, sizeof request);
  inf_op_run_in_thread (op, file ? read_array_file : list_array_files, NULL);
  return TRUE;
}

static void
on_files_listed (GObject *source, GAsyncResult *result, gpointer op)
{
  GError *error = NULL;
  GVariant *files = inf_host_files_list_finish (result, &error);

  inf_op_return (op, files, error);
}

void
inf_ops_list_job_files (InfOp *op, const char *text, GError **error)
{
  if (serve_array_files (op, text, NULL, 0))
    return;
  InfJobRunner *runner = find_runner (op->node, text, error);

  if (runner)
    inf_host_files_list_async (runner->hosts, on_files_listed, op);
}

static void
on_file_read (GObject *source, GAsyncResult *result, gpointer op)
{
  GError *error = NULL;
  g_autoptr (GBytes) bytes = inf_host_files_read_finish (result, &error);

  inf_op_return (op, bytes ? inf_wire_variant_from_bytes (bytes) : NULL, error);
}

void
inf_ops_read_job_file (InfOp *op, const char *text, const char *host, const char *file,
                       guint64 offset, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, NULL);

  /* As in Git, a path starts at the top of the project, unless it starts with "./" or "../". */
  if (job && g_str_has_prefix (file, "./"))
    {
      const char *start = inf_job_spec_get_start_folder (job->spec);

      file = inf_op_own (op, g_build_filename (start, file + 2, NULL), g_free);
    }
  if (serve_array_files (op, text, file, offset))
    return;
  InfJobRunner *runner = find_runner (op->node, text, error);
  InfPeerId id;

  if (runner
      && (!*host
          || inf_node_name_resolve (inf_node_get_account (op->node)->membership, host, &id, error)))
    inf_host_files_read_async (runner->hosts, *host ? &id : NULL, file, offset, on_file_read, op);
}

static InfTaskBrowser *
get_task_browser (InfNode *node)
{
  return inf_job_queue_get_task_browser (inf_node_get_jobs (node));
}

static void
add_task_view (const InfArrayTaskView *task, gpointer builder)
{
  g_variant_builder_add_value (builder, inf_record_to_variant (&inf_array_task_view_type, task));
}

void
inf_ops_list_array_tasks (InfOp *op, const char *text, const char *state, guint offset, guint limit,
                          GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, error);
  g_autoptr (GVariantBuilder) tasks = g_variant_builder_new (G_VARIANT_TYPE ("aa{sv}"));
  InfTaskQuery query = { state, offset, MIN (limit, MAX_LISTED), add_task_view, tasks };

  if (job && inf_task_query_check_state (state, error)
      && inf_task_browser_query (get_task_browser (op->node), job, &query, error))
    inf_op_return (op, g_variant_new ("(uaa{sv})", query.n_matching, tasks), NULL);
}

GVariant *
inf_ops_read_task_log (InfNode *node, const char *text, guint index, guint64 offset, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (node, text, error);
  g_autoptr (GBytes) bytes
      = job ? inf_task_browser_read_log (get_task_browser (node), job, index, offset, error) : NULL;

  return bytes ? inf_wire_variant_from_bytes (bytes) : NULL;
}

void
inf_ops_cancel_tasks (InfOp *op, const char *text, const char *indices, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, error);

  if (job && inf_task_browser_cancel (get_task_browser (op->node), job, indices, error))
    inf_db_when_saved (on_submission_saved, op);
}

/* Jobs are listed in pages, because 1000 at once would block the main loop for too long. */
typedef struct
{
  gboolean has_total;     /* whether the result starts with @total */
  InfRecordType type;     /* the fields to return */
  gboolean has_summaries; /* instead of dictionaries of those fields */
  guint total;
  InfJobRows *rows; /* the selected jobs; NULL if the node is not connected */
  guint next;
  GVariantBuilder *builder;
} Listing;

static void
add_row (InfNode *node, Listing *listing, guint index)
{
  InfJobQueue *jobs = inf_node_get_jobs (node);

  if (listing->has_summaries)
    {
      g_autoptr (GBytes) summary = inf_view_summarize_job (jobs, listing->rows, index);

      if (summary)
        g_variant_builder_add_value (listing->builder, inf_wire_variant_from_bytes (summary));
      return;
    }
  g_autoptr (InfJob) job = inf_job_queue_read (jobs, listing->rows, index);
  if (job)
    g_variant_builder_add_value (listing->builder,
                                 inf_view_describe_job_in_part (node, job, &listing->type));
}

static gboolean
describe_page (gpointer user_data)
{
  InfOp *op = user_data;
  Listing *listing = op->data;
  InfJobQueue *jobs = inf_node_get_jobs (op->node);
  guint n_rows = listing->rows ? inf_job_rows_get_n (listing->rows) : 0;
  guint end = MIN (listing->next + JOBS_PER_PAGE, n_rows);

  if (!jobs && listing->next < n_rows)
    {
      inf_op_return (op, NULL,
                     g_error_new_literal (INF_ERROR, INF_ERROR_REFUSED,
                                          "cannot list all jobs: the node has disconnected"));
      return G_SOURCE_REMOVE;
    }
  for (; listing->next < end; listing->next++)
    add_row (op->node, listing, listing->next);
  if (listing->next < n_rows)
    return G_SOURCE_CONTINUE;
  GVariant *list = g_variant_builder_end (listing->builder);
  inf_op_return (op, listing->has_total ? g_variant_new ("(u*)", listing->total, list) : list,
                 NULL);
  return G_SOURCE_REMOVE;
}

/* A node that is not in a grid returns an empty list, not an error, so that status commands work.
 */
static void
list_jobs (InfOp *op, const char *filter, guint offset, guint limit, Listing form, GError **error)
{
  InfJobQueue *jobs = inf_node_get_jobs (op->node);
  Listing *listing = inf_op_set_data (op, &form, sizeof form);
  gboolean is_pattern = inf_job_name_is_pattern (filter);

  if (!is_pattern && !g_str_equal (filter, INF_JOB_FILTER_ALL)
      && !g_str_equal (filter, INF_JOB_FILTER_ACTIVE)
      && !g_str_equal (filter, INF_JOB_FILTER_UNDELIVERED)
      && !g_strv_contains (inf_job_state_names, filter))
    {
      inf_error_set (error, INF_ERROR_INVALID, "unknown job state '%s'", filter);
      return;
    }
  if (jobs)
    {
      limit = MIN (limit, MAX_LISTED);
      if (is_pattern)
        listing->rows = inf_job_store_select_matching (inf_job_queue_get_store (jobs), filter,
                                                       offset, limit, &listing->total, error);
      else
        listing->rows = inf_job_queue_select (jobs, filter, offset, limit, &listing->total, error);
      if (!listing->rows)
        return;
    }
  inf_op_own (op, listing->rows, (GDestroyNotify)inf_job_rows_free);
  const char *signature = form.has_summaries ? "aay" : "aa{sv}";
  listing->builder = inf_op_own (op, g_variant_builder_new (G_VARIANT_TYPE (signature)),
                                 (GDestroyNotify)g_variant_builder_unref);
  inf_op_add_timeout (op, 0, describe_page);
}

void
inf_ops_list_jobs (InfOp *op, const char *filter, GError **error)
{
  list_jobs (op, filter, 0, G_MAXUINT, (Listing){ FALSE, inf_job_view_type }, error);
}

void
inf_ops_list_job_range (InfOp *op, const char *filter, guint offset, guint limit, GError **error)
{
  list_jobs (op, filter, offset, limit, (Listing){ TRUE, inf_job_view_type }, error);
}

void
inf_ops_list_job_summaries (InfOp *op, const char *filter, guint offset, guint limit,
                            GError **error)
{
  list_jobs (op, filter, offset, limit, (Listing){ TRUE, .has_summaries = TRUE }, error);
}

/* Most of the time for a long list goes into sending each key, so defaults are left out too. */
void
inf_ops_list_job_fields (InfOp *op, const char *filter, guint offset, guint limit,
                         const char *const *keys, GError **error)
{
  InfField *fields = inf_op_own (op, g_new (InfField, inf_job_view_type.n_fields), g_free);
  InfRecordType type = inf_job_view_type;

  type.fields = fields;
  type.n_fields = 0;
  for (guint i = 0; i < inf_job_view_type.n_fields; i++)
    if (g_strv_contains (keys, inf_job_view_type.fields[i].name))
      {
        fields[type.n_fields] = inf_job_view_type.fields[i];
        fields[type.n_fields].flags |= INF_FIELD_OPTIONAL;
        type.n_fields++;
      }
  list_jobs (op, filter, offset, limit, (Listing){ TRUE, type }, error);
}
