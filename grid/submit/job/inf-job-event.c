#include "grid/submit/job/inf-job-event.h"

static const char *const action_texts[] = {
  "lease",      "stage",         "check",        "launch",  "start-meter", "attach",
  "stop-meter", "terminate",     "stop-program", "collect", "settle",      "release",
  "abandon",    "find-software", "end-run",      "plan",    "save",        "finished",
};

G_STATIC_ASSERT (G_N_ELEMENTS (action_texts) == INF_JOB_ACTION_FINISHED + 1);

/**
 * inf_job_action_new:
 *
 * Returns: (transfer full): an action with an empty list of hosts
 */
InfJobAction *
inf_job_action_new (InfJobActionType type)
{
  InfJobAction *action = g_new0 (InfJobAction, 1);

  action->type = type;
  action->hosts = inf_record_list_new ();
  return action;
}

void
inf_job_action_free (InfJobAction *action)
{
  if (!action)
    return;
  g_ptr_array_unref (action->hosts);
  g_free (action);
}

const char *
inf_job_action_type_to_text (InfJobActionType type)
{
  g_return_val_if_fail ((guint)type < G_N_ELEMENTS (action_texts), NULL);
  return action_texts[type];
}

/* Returns whether #InfJobEvent.failure is set. */
gboolean
inf_job_event_is_failure (const InfJobEvent *event)
{
  return event->type >= INF_JOB_EVENT_PROGRAM_INCOMPATIBLE;
}

/**
 * inf_job_event_code_for:
 *
 * Returns: the code of @error, or %INF_ERROR_FAILED if its domain is not %INF_ERROR
 */
InfError
inf_job_event_code_for (const GError *error)
{
  return error->domain == INF_ERROR ? (InfError)error->code : INF_ERROR_FAILED;
}
