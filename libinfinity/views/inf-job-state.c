#include "libinfinity/views/inf-job-state.h"

#include <glib/gi18n.h>

const char *const inf_job_state_names[] = {
  "queued",     "planning", "leasing", "staging", "checking", "launching", "running",
  "collecting", "settling", "saving",  "done",    "failed",   "cancelled", NULL,
};

G_STATIC_ASSERT (G_N_ELEMENTS (inf_job_state_names) == INF_JOB_N_STATES + 1);

const char *
inf_job_state_to_text (InfJobState state)
{
  g_return_val_if_fail ((guint)state < INF_JOB_N_STATES, NULL);
  return inf_job_state_names[state];
}

/**
 * inf_state_get_label:
 * @name: infinityd's word for the state or condition of a job, a task or a lease
 *
 * Returns: the same word as the apps show it: capitalized, and translated
 */
const char *
inf_state_get_label (const char *name)
{
  static const char *const labels[] = {
    /* Translators: this and the next words are the states of a job, a task or a lease */
    NC_ ("state", "Queued"),     NC_ ("state", "Planning"),   NC_ ("state", "Leasing"),
    NC_ ("state", "Staging"),    NC_ ("state", "Checking"),   NC_ ("state", "Launching"),
    NC_ ("state", "Running"),    NC_ ("state", "Collecting"), NC_ ("state", "Settling"),
    NC_ ("state", "Saving"),     NC_ ("state", "Done"),       NC_ ("state", "Failed"),
    NC_ ("state", "Cancelled"),  NC_ ("state", "Suspended"),  NC_ ("state", "Unreachable"),
    NC_ ("state", "Cancelling"), NC_ ("state", "Leased"),     NC_ ("state", "Ready"),
    NC_ ("state", "Stopped"),    NC_ ("state", "Closed"),
  };

  for (guint i = 0; i < G_N_ELEMENTS (labels); i++)
    if (g_ascii_strcasecmp (labels[i], name) == 0)
      return g_dpgettext2 (NULL, "state", labels[i]);
  g_return_val_if_reached (name);
}
