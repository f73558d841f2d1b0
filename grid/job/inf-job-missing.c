#include "grid/job/inf-job-private.h"

#include "common/inf-sanitize.h"

/* The part of the state machine that retries a job with the software that its output reports as
 * missing. The search is the last phase of SETTLING, so that no host waits for it. */

#define SEARCH_IDLE_TIMEOUT_US (120 * G_USEC_PER_SEC)
#define MAX_FIRST_REASON_BYTES 400

/**
 * inf_job_can_add_software:
 *
 * Returns: whether the attempt ended within its first minute, and the job has a software retry left
 */
gboolean
inf_job_can_add_software (const InfJob *job)
{
  return job->n_software_retries < INF_JOB_MAX_SOFTWARE_RETRIES && job->hosts->len > 0
         && ((InfJobHost *)job->hosts->pdata[0])->run_us <= INF_JOB_MAX_SOFTWARE_RUN_US;
}

/* @missing: (nullable) */
void
inf_job_set_missing (InfJob *job, const char *const *missing)
{
  g_strfreev (job->missing);
  job->missing = missing ? g_strdupv ((char **)missing) : g_new0 (char *, 1);
}

/* Adds a field to the machine-readable reason. Consumes a floating @value. */
static void
extend_cause (InfJob *job, const char *key, GVariant *value)
{
  g_autoptr (GVariantDict) dict = g_variant_dict_new (job->cause);

  g_variant_dict_insert_value (dict, key, value);
  inf_job_set_cause (job, g_variant_dict_end (dict));
}

/* Records the reports of a program that has exited by itself. */
void
inf_job_note_missing (InfJob *job, const char *const *missing)
{
  if (!missing || !missing[0] || !inf_job_spec_can_add_software (job->spec))
    return;
  inf_job_set_missing (job, missing);
  if (job->cause)
    extend_cause (job, "missing", g_variant_new_strv (missing, -1));
}

/* Returns: whether the attempt's outcome depends on a search, which has then been started */
gboolean
inf_job_transition_find_software (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  job->is_finding_software
      = job->missing[0]
        && (job->outcome == INF_JOB_OUTCOME_DONE || job->outcome == INF_JOB_OUTCOME_FAILED);
  if (!job->is_finding_software)
    {
      inf_job_set_missing (job, NULL);
      return FALSE;
    }
  inf_job_transition_enter (transition, INF_JOB_SETTLING, SEARCH_IDLE_TIMEOUT_US);
  inf_job_transition_act (transition, INF_JOB_ACTION_FIND_SOFTWARE);
  return TRUE;
}

static void
software_added (InfJob *job, const InfJobEvent *event)
{
  g_autoptr (GStrvBuilder) added = g_strv_builder_new ();

  g_strv_builder_addv (added, (const char **)job->added);
  if (event->missing)
    g_strv_builder_addv (added, (const char **)event->missing);
  g_strfreev (job->added);
  job->added = g_strv_builder_end (added);
  job->n_software_retries++;
  job->outcome = INF_JOB_OUTCOME_RETRY;
  inf_job_set_reason (job, INF_ERROR_JOB_FAILED, event->text,
                      inf_job_cause_of_host ("missing-software", NULL, event->text));
}

/* @advice: (nullable)
 * @is_result_wrong: whether the program would have found the software on this node */
static void
software_not_added (InfJob *job, const char *advice, gboolean is_result_wrong)
{
  if (advice && job->outcome == INF_JOB_OUTCOME_FAILED)
    {
      g_autofree char *first
          = inf_sanitize_line (job->reason ? job->reason : "", -1, MAX_FIRST_REASON_BYTES);
      g_autofree char *reason = g_strdup_printf ("%s; %s", first, advice);

      inf_job_set_reason (job, job->error_code, reason, job->cause);
      extend_cause (job, "detail", g_variant_new_take_string (g_utf8_make_valid (advice, -1)));
    }
  else if (advice && is_result_wrong)
    {
      g_autofree char *reason = g_strconcat (
          "the program exited with status 0, but its result may be wrong: ", advice, NULL);

      job->outcome = INF_JOB_OUTCOME_FAILED;
      inf_job_set_reason (job, INF_ERROR_JOB_FAILED, reason,
                          inf_job_cause_of_host ("missing-software", NULL, advice));
    }
}

/* Returns: whether the search has ended */
gboolean
inf_job_transition_in_finding_software (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  switch (event->type)
    {
    case INF_JOB_EVENT_SOFTWARE_ADDED:
      software_added (job, event);
      break;
    case INF_JOB_EVENT_SOFTWARE_NOT_ADDED:
      software_not_added (job, event->text, event->flag);
      break;
    case INF_JOB_EVENT_TICK:
      software_not_added (job, "timed out searching for missing software; add it with --with",
                          TRUE);
      break;
    case INF_JOB_EVENT_TRANSFER_PROGRESS:
      inf_job_transition_note_progress (transition, event, SEARCH_IDLE_TIMEOUT_US);
      return FALSE;
    default:
      return FALSE;
    }
  inf_job_set_missing (job, NULL);
  return TRUE;
}
