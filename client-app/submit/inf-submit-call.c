#include "client-app/submit/inf-submit-call.h"

#include "common/inf-display.h"
#include "common/inf-error.h"

#include <glib/gi18n.h>

/* A toast has one line. */
/**
 * inf_submit_call_begin:
 * @model: infinityd must be running
 * @done: passes its reply and error to inf_submit_call_report()
 *
 * Submits a job. infinityd replies after it has copied the input files.
 *
 * Returns: (transfer full): the progress of that copy
 */
InfCopyOp *
inf_submit_call_begin (InfClientModel *model, const InfJobSpec *spec, InfCopyOpDone done,
                       gpointer user_data)
{
  InfService *service = inf_client_model_get_service (model);
  InfCopyOp *copy = inf_copy_op_new (service);

  inf_copy_op_begin (
      copy, inf_service_get_jobs (service), "Submit",
      g_variant_new ("(@a{sv}s)", inf_job_spec_to_dictionary (spec), inf_copy_op_get_id (copy)),
      done, user_data);
  return copy;
}

/**
 * inf_submit_call_report:
 * @reply: (nullable): of Jobs1.Submit
 * @error: (nullable): why there is no reply
 *
 * Shows the error, or the inputs that were skipped.
 *
 * Returns: (transfer none) (nullable): the new job's id
 */
const char *
inf_submit_call_report (InfClientModel *model, GVariant *reply, GError *error)
{
  g_autofree const char **paths = NULL;
  const char *id;
  guint n_skipped;

  if (!reply)
    {
      if (!g_error_matches (error, INF_ERROR, INF_ERROR_CANCELLED))
        inf_client_model_show_error (model, error);
      return NULL;
    }
  g_variant_get (reply, "(&s^a&su)", &id, &paths, &n_skipped);
  g_autofree char *names = inf_display_names ((const char *const *)paths, n_skipped);
  if (*names)
    {
      g_autofree char *message = g_strdup_printf (
          ngettext ("Skipped %u input: %s", "Skipped %u inputs: %s", n_skipped), n_skipped, names);
      inf_client_model_show_toast (model, message);
    }
  return id;
}
