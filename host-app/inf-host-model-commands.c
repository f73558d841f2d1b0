#include "host-app/inf-host-model-private.h"

/* Commands to infinityd. Their results arrive through the "changed" and "failed" signals. */

void
inf_host_model_connect (InfHostModel *self)
{
  inf_host_model_call (self, inf_service_get_node (inf_host_model_get_service (self)), "Connect",
                       NULL);
}

/* @mode is "finish" or "stop" to decide what happens to running jobs, or "" if there are none. */
void
inf_host_model_disconnect (InfHostModel *self, const char *mode)
{
  inf_host_model_call (self, inf_service_get_node (inf_host_model_get_service (self)), "Disconnect",
                       g_variant_new ("(s)", mode));
}

/* Pauses sharing. @until is "time" to pause for @seconds, "tomorrow", or "resumed" to pause
 * until the owner resumes. */
void
inf_host_model_pause (InfHostModel *self, const char *until, guint seconds)
{
  inf_host_model_call (self, inf_service_get_host (inf_host_model_get_service (self)), "Pause",
                       g_variant_new ("(sus)", until, seconds, ""));
}

void
inf_host_model_resume (InfHostModel *self)
{
  inf_host_model_call (self, inf_service_get_host (inf_host_model_get_service (self)), "Resume",
                       NULL);
}

/**
 * inf_host_model_set_rule:
 *
 * Sets one key of the sharing policy. @value must have the key's type and is consumed if floating.
 */
void
inf_host_model_set_rule (InfHostModel *self, const char *key, GVariant *value)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);

  g_variant_dict_insert_value (&dict, key, value);
  inf_host_model_call (self, inf_service_get_host (inf_host_model_get_service (self)), "SetPolicy",
                       g_variant_new ("(@a{sv})", g_variant_dict_end (&dict)));
}

void
inf_host_model_stop_lease (InfHostModel *self, const char *id)
{
  inf_host_model_call (self, inf_service_get_host (inf_host_model_get_service (self)), "StopLease",
                       g_variant_new ("(s)", id));
}

/* Answers a submitter's request to run a job. @response is "accept", "decline", or "always" to
 * accept this submitter's future jobs too. */
void
inf_host_model_respond (InfHostModel *self, const char *request, const char *response)
{
  inf_host_model_call (self, inf_service_get_host (inf_host_model_get_service (self)),
                       "RespondToRequest", g_variant_new ("(ss)", request, response));
}

/* Disconnects and locks the identity. @mode is "finish" or "stop" to decide what happens to
 * running jobs, or "" if there are none. */
void
inf_host_model_sign_out (InfHostModel *self, const char *mode)
{
  inf_host_model_call (self, inf_service_get_identity (inf_host_model_get_service (self)), "Lock",
                       g_variant_new ("(s)", mode));
}
